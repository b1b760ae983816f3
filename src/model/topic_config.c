#include "model/topic_config.h"

#include "model/json_fields.h"
#include <stdlib.h>

static const char *const filter_types[] = {"SINGLE_TAG", "MULTI_TAG"};

const char *topic_filter_type_name(enum topic_filter_type type)
{
    return filter_types[type];
}

enum topic_filter_type topic_filter_type_parse(struct str name)
{
    return str_eqz(name, filter_types[TOPIC_FILTER_MULTI_TAG]) ? TOPIC_FILTER_MULTI_TAG : TOPIC_FILTER_SINGLE_TAG;
}

struct str topic_attribute_get(const struct topic_config *c, struct str key)
{
    for (size_t i = 0; i < c->attribute_count; i++)
        if (str_eq(c->attributes[i].key, key))
            return c->attributes[i].value;
    return STR_NULL;
}

bool topic_has_key_hash(const struct topic_config *c)
{
    return topic_attribute_get(c, STR_LIT(KEY_HASH)).len > 0;
}

bool topic_is_stream(const struct topic_config *c)
{
    return topic_attribute_get(c, STR_LIT(TOPIC_STREAM)).len > 0;
}

bool topic_config_eq(const struct topic_config *a, const struct topic_config *b)
{
    if (!str_eq(a->name, b->name) || a->read_queue_nums != b->read_queue_nums ||
        a->write_queue_nums != b->write_queue_nums || a->perm != b->perm || a->topic_sys_flag != b->topic_sys_flag ||
        a->filter_type != b->filter_type || a->order != b->order || a->attribute_count != b->attribute_count)
        return false;
    for (size_t i = 0; i < a->attribute_count; i++) {
        struct str other = topic_attribute_get(b, a->attributes[i].key);
        if (str_is_null(other) || !str_eq(other, a->attributes[i].value))
            return false;
    }
    return true;
}

struct topic_config *topic_config_copy(const struct topic_config *c)
{
    size_t text = c->name.len, list = c->attribute_count * sizeof *c->attributes;
    for (size_t i = 0; i < c->attribute_count; i++)
        text += c->attributes[i].key.len + c->attributes[i].value.len;
    struct topic_config *copy = malloc(sizeof *copy + list + text);
    if (copy == NULL)
        return NULL;
    struct kv_pair *attributes = (struct kv_pair *)(copy + 1);
    char *at = (char *)(attributes + c->attribute_count);
    *copy = *c;
    copy->name = str_put(&at, c->name);
    copy->attributes = attributes;
    for (size_t i = 0; i < c->attribute_count; i++) {
        attributes[i].key = str_put(&at, c->attributes[i].key);
        attributes[i].value = str_put(&at, c->attributes[i].value);
    }
    return copy;
}

bool topic_config_read(struct arena *arena, const struct json *json, struct topic_config *out)
{
    *out = (struct topic_config){
        .name = json_str(json, "topicName"),
        .read_queue_nums = body_i32(json, "readQueueNums", 16),
        .write_queue_nums = body_i32(json, "writeQueueNums", 16),
        .perm = body_i32(json, "perm", TOPIC_PERM_READ | TOPIC_PERM_WRITE),
        .topic_sys_flag = body_i32(json, "topicSysFlag", 0),
        .filter_type = topic_filter_type_parse(json_str(json, "topicFilterType")),
        .order = json_bool(json, "order", false),
    };
    return body_is_object(json) &&
           body_read_pairs(arena, json_get(json, "attributes"), &out->attributes, &out->attribute_count);
}

static void write_attributes(struct jw *w, const struct topic_config *c)
{
    jw_begin_object(w);
    body_write_pairs(w, c->attributes, c->attribute_count);
    jw_end_object(w);
}

void topic_config_write(struct jw *w, const struct topic_config *c)
{
    topic_config_write_mapped(w, c, NULL);
}

void topic_config_write_mapped(struct jw *w, const struct topic_config *c, const struct topic_queue_mapping *mapping)
{
    jw_begin_object(w);
    jw_key(w, STR_LIT("attributes"));
    write_attributes(w, c);
    if (mapping) {
        jw_key(w, STR_LIT("mappingDetail"));
        topic_queue_mapping_detail_write(w, mapping, true);
    }
    jw_members(w, JW_BOOL("order", c->order), JW("perm", c->perm), JW("readQueueNums", c->read_queue_nums),
               JW("topicFilterType", topic_filter_type_name(c->filter_type)), JW("topicName", c->name),
               JW("topicSysFlag", c->topic_sys_flag), JW("writeQueueNums", c->write_queue_nums));
    jw_end_object(w);
}

bool topic_config_read_line(struct arena *arena, struct str line, struct topic_config *out)
{
    struct str read_nums, write_nums, perm, filter_type;
    *out = (struct topic_config){0};
    if (!str_split(&line, ' ', &out->name) || !str_split(&line, ' ', &read_nums) ||
        !str_split(&line, ' ', &write_nums) || !str_split(&line, ' ', &perm) || !str_split(&line, ' ', &filter_type))
        return false;
    if (!str_to_i32(read_nums, &out->read_queue_nums) || !str_to_i32(write_nums, &out->write_queue_nums) ||
        !str_to_i32(perm, &out->perm))
        return false;
    out->filter_type = topic_filter_type_parse(filter_type);
    if (str_blank(line))
        return true;
    /* Ignore unreadable attributes: a route needs only the rest of the line. */
    return body_read_pairs(arena, json_parse(arena, line, NULL), &out->attributes, &out->attribute_count);
}

void topic_config_write_line(struct buf *out, const struct topic_config *c)
{
    buf_add_str(out, c->name);
    buf_printf(out, " %d %d %d %s ", c->read_queue_nums, c->write_queue_nums, c->perm,
               topic_filter_type_name(c->filter_type));
    struct jw w = jw_to(out);
    write_attributes(&w, c);
}
