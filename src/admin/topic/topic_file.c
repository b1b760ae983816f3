#include "admin/topic/topic_file.h"

#include "admin/list_values.h"
#include "base/need.h"
#include "model/attribute_copy.h"
#include "model/topic_retention.h"

#include <errno.h>

/* Converts attributes {"a":"b"} to the format of the request: "+a=b". */
static struct str attributes_text(struct arena *arena, const struct topic_config *t, bool exported)
{
    struct buf text = {0};
    attributes_write_copy(&text, t->attributes, t->attribute_count);
    if (exported && topic_reserve_is_unapplied(t) && !topic_attribute_get(t, STR_LIT(RESERVE_APPLIED)).len)
        buf_add_lit(&text, ",+" RESERVE_APPLIED "=" RESERVE_UNCHANGED);
    return text.len ? buf_keep(&text, arena) : STR_NULL;
}

static int parse_json(struct arena *arena, struct str text, struct rmq_topic_change **out, size_t *count,
                      struct err *err)
{
    const struct json *list = json_parse(arena, text, err);
    if (list == NULL)
        return -1;
    bool exported = list->kind == JSON_OBJECT && json_get(list, "topicConfigTable");
    if (list->kind == JSON_OBJECT)
        list = json_get(list, exported ? "topicConfigTable" : "topicConfigList");
    if (list_check_values(list, "topicName", "readQueueNums,writeQueueNums,perm,topicSysFlag", "order", err))
        return -1;
    *out = need(arena_calloc(arena, ((list ? list->count : 0) + 1) * sizeof **out));
    JSON_EACH(item, list) {
        struct rmq_topic_change *t = &(*out)[(*count)++];
        if (!topic_config_read(arena, item, &t->config) || t->config.name.len == 0)
            return err_set(err, EINVAL, "entry %zu of the list has no topicName", *count);
        t->attributes = attributes_text(arena, &t->config, exported);
    }
    return 0;
}

static int parse_lines(struct arena *arena, struct str text, struct rmq_topic_change **out, size_t *count,
                       struct err *err)
{
    size_t lines = 1, number = 0;
    struct str rest = text, line;
    for (size_t i = 0; i < text.len; i++)
        lines += text.ptr[i] == '\n';
    *out = need(arena_calloc(arena, lines * sizeof **out));
    while (str_split(&rest, '\n', &line)) {
        struct str words = line, name = str_word(&words), second = str_word(&words), third = str_word(&words);
        int32_t queues = TOPIC_NEW_QUEUES, perm = TOPIC_PERM_READ | TOPIC_PERM_WRITE;
        number++;
        if (name.len == 0 || name.ptr[0] == '#')
            continue;
        if ((second.len && !str_to_i32(second, &queues)) || (third.len && !str_to_i32(third, &perm)))
            return err_set(err, EINVAL, "line %zu is not NAME [QUEUES [PERM]]: %.*s", number, STR_ARG(str_trim(line)));
        struct rmq_topic_change *t = &(*out)[(*count)++];
        t->config = TOPIC_CONFIG_DEFAULT(name);
        t->config.read_queue_nums = t->config.write_queue_nums = queues;
        t->config.perm = perm;
    }
    return 0;
}

int topic_file_parse(struct arena *arena, struct str text, struct rmq_topic_change **out, size_t *count,
                     struct err *err)
{
    text = str_trim(text);
    *count = 0;
    bool is_json = text.len && (text.ptr[0] == '[' || text.ptr[0] == '{');
    if ((is_json ? parse_json : parse_lines)(arena, text, out, count, err))
        return -1;
    return *count ? 0 : err_set(err, EINVAL, "it contains no topics");
}
