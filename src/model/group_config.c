/*
 * groupRetryPolicy, subscriptionDataSet and the members that this version does not know are kept as JSON texts, and
 * written again unchanged.
 */
#include "model/group_config.h"

#include "model/json_fields.h"
#include <stdlib.h>

/* ---- comparing ---- */

struct str group_attribute(const struct group_config *g, struct str name)
{
    for (size_t i = 0; i < g->attribute_count; i++)
        if (str_eq(g->attributes[i].key, name))
            return g->attributes[i].value;
    return STR_NULL;
}

static struct str lacking_in(const struct group_config *g, const struct group_config *of)
{
    for (size_t i = 0; i < of->attribute_count; i++) {
        const struct str name = of->attributes[i].key, value = group_attribute(g, name);
        if (str_is_null(value) || !str_eq(value, of->attributes[i].value))
            return name;
    }
    return STR_NULL;
}

struct str group_attribute_differing(const struct group_config *a, const struct group_config *b)
{
    struct str name = lacking_in(b, a);
    return str_is_null(name) ? lacking_in(a, b) : name;
}

bool group_has_retry_policy(const struct group_config *g)
{
    return g->retry_policy.len && !str_eqz(g->retry_policy, "{\"type\":\"CUSTOMIZED\"}");
}

bool group_config_is_default(const struct group_config *g)
{
    const struct group_config fresh = GROUP_CONFIG_DEFAULT(g->name);
    return !g->consume_orderly && g->retry_max_times == fresh.retry_max_times && !group_has_retry_policy(g) &&
           g->attribute_count == 0;
}

/* ---- copying ---- */

struct group_config *group_config_copy(struct arena *arena, const struct group_config *c)
{
    size_t list = c->attribute_count * sizeof *c->attributes;
    size_t text = c->name.len + c->retry_policy.len + c->subscriptions.len + c->others.len;
    for (size_t i = 0; i < c->attribute_count; i++)
        text += c->attributes[i].key.len + c->attributes[i].value.len;
    size_t size = sizeof *c + list + text;
    struct group_config *copy = arena ? arena_alloc(arena, size) : malloc(size);
    if (copy == NULL)
        return NULL;
    struct kv_pair *attributes = (struct kv_pair *)(copy + 1);
    char *at = (char *)(attributes + c->attribute_count);
    *copy = *c;
    copy->name = str_put(&at, c->name);
    copy->attributes = attributes;
    for (size_t i = 0; i < c->attribute_count; i++)
        attributes[i] = (struct kv_pair){str_put(&at, c->attributes[i].key), str_put(&at, c->attributes[i].value)};
    copy->retry_policy = str_put(&at, c->retry_policy);
    copy->subscriptions = str_put(&at, c->subscriptions);
    copy->others = str_put(&at, c->others);
    return copy;
}

/* ---- reading ---- */

static bool is_known(struct str key, bool ignores_case)
{
    static const char *const names[] = {
        "attributes",
        "brokerId",
        "consumeBroadcastEnable",
        "consumeEnable",
        "consumeFromMinEnable",
        "consumeMessageOrderly",
        "consumeTimeoutMinute",
        "groupName",
        "groupRetryPolicy",
        "groupSysFlag",
        "notifyConsumerIdsChangedEnable",
        "retryMaxTimes",
        "retryPolicyForPulls",
        "retryQueueNums",
        "subscriptionDataSet",
        "whichBrokerWhenConsumeSlowly",
    };
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++)
        if (ignores_case ? str_ieq(key, str_from(names[i])) : str_eqz(key, names[i]))
            return true;
    return false;
}

/* Moves a finished text to the arena. Returns false when out of memory. */
static bool keep_text(struct arena *arena, struct buf *text, struct str *out)
{
    *out = buf_ok(text) ? arena_str(arena, buf_str(text)) : STR_NULL;
    buf_free(text);
    return out->ptr != NULL;
}

static bool read_text(struct arena *arena, const struct json *json, struct str *out)
{
    struct buf text = {0};
    if (json == NULL || json->kind == JSON_NULL)
        return true;
    struct jw w = jw_to(&text);
    jw_node(&w, json);
    return keep_text(arena, &text, out);
}

static bool read_others(struct arena *arena, const struct json *json, struct str *out)
{
    struct buf text = {0};
    bool any = false;
    struct jw w = jw_to(&text);
    jw_begin_object(&w);
    JSON_EACH(member, json) {
        if (is_known(json_text(member->key), json->ignores_case) || member->kind == JSON_NULL)
            continue;
        jw_key(&w, json_text(member->key));
        jw_node(&w, member);
        any = true;
    }
    jw_end_object(&w);
    if (any)
        return keep_text(arena, &text, out);
    buf_free(&text);
    return true;
}

bool group_config_read(struct arena *arena, const struct json *json, struct group_config *out)
{
    *out = (struct group_config){
        .name = json_str(json, "groupName"),
        .consume_enable = json_bool(json, "consumeEnable", true),
        .consume_from_min_enable = json_bool(json, "consumeFromMinEnable", true),
        .consume_broadcast_enable = json_bool(json, "consumeBroadcastEnable", true),
        .consume_orderly = json_bool(json, "consumeMessageOrderly", false),
        .notify_ids_changed = json_bool(json, "notifyConsumerIdsChangedEnable", true),
        .retry_queue_nums = body_i32(json, "retryQueueNums", 1),
        .retry_max_times = body_i32(json, "retryMaxTimes", 16),
        .sys_flag = body_i32(json, "groupSysFlag", 0),
        .consume_timeout_minute = body_i32(json, "consumeTimeoutMinute", 15),
        .broker_id = json_i64(json, "brokerId", 0),
        .which_broker_when_slow = json_i64(json, "whichBrokerWhenConsumeSlowly", 1),
        .policy_for_pulls = json_bool(json, "retryPolicyForPulls", false),
    };
    return body_is_object(json) &&
           body_read_pairs(arena, json_get(json, "attributes"), &out->attributes, &out->attribute_count) &&
           read_text(arena, json_get(json, "groupRetryPolicy"), &out->retry_policy) &&
           read_text(arena, json_get(json, "subscriptionDataSet"), &out->subscriptions) &&
           read_others(arena, json, &out->others);
}

/* ---- writing ---- */

/* Writes a JSON text. It is parsed first, so that it gets the format of the surrounding JSON: on one line, or one
 * member a line. */
static void write_text(struct jw *w, struct arena *arena, const char *key, struct str text)
{
    const struct json *json = str_is_null(text) ? NULL : json_parse(arena, text, NULL);
    if (json == NULL)
        return;
    jw_key(w, str_from(key));
    jw_node(w, json);
}

/* Writes the members sorted by name, as Java does. */
void group_config_write(struct jw *w, const struct group_config *c)
{
    struct arena a = {0};
    jw_begin_object(w);
    jw_kobject(w, "attributes");
    body_write_pairs(w, c->attributes, c->attribute_count);
    jw_end_object(w);
    jw_members(w, JW("brokerId", c->broker_id), JW_BOOL("consumeBroadcastEnable", c->consume_broadcast_enable),
               JW_BOOL("consumeEnable", c->consume_enable), JW_BOOL("consumeFromMinEnable", c->consume_from_min_enable),
               JW_BOOL("consumeMessageOrderly", c->consume_orderly),
               JW("consumeTimeoutMinute", c->consume_timeout_minute), JW("groupName", c->name));
    if (str_is_null(c->retry_policy)) {
        jw_kobject(w, "groupRetryPolicy");
        jw_kstr(w, "type", STR_LIT("CUSTOMIZED"));
        jw_end_object(w);
    }
    write_text(w, &a, "groupRetryPolicy", c->retry_policy);
    jw_members(w, JW("groupSysFlag", c->sys_flag), JW_BOOL("notifyConsumerIdsChangedEnable", c->notify_ids_changed),
               JW("retryMaxTimes", c->retry_max_times), JW("retryQueueNums", c->retry_queue_nums));
    write_text(w, &a, "subscriptionDataSet", c->subscriptions);
    jw_ki64(w, "whichBrokerWhenConsumeSlowly", c->which_broker_when_slow);
    if (c->policy_for_pulls) /* here, where older releases write it as an unknown member */
        jw_kbool(w, "retryPolicyForPulls", true);
    JSON_EACH(member, str_is_null(c->others) ? NULL : json_parse(&a, c->others, NULL)) {
        jw_key(w, json_text(member->key));
        jw_node(w, member);
    }
    jw_end_object(w);
    arena_free(&a);
}

void group_config_tables_write(struct jw *w, const struct group_config_wrapper *t)
{
    jw_kobject(w, "forbiddenTable");
    for (size_t i = 0; i < t->forbidden_count; i++) {
        const struct group_forbidden *f = &t->forbidden[i];
        if (i == 0 || !str_eq(f->group, f[-1].group)) {
            jw_key(w, f->group);
            jw_begin_object(w);
        }
        jw_key(w, f->topic);
        jw_i64(w, f->bits);
        if (i + 1 == t->forbidden_count || !str_eq(f->group, f[1].group))
            jw_end_object(w);
    }
    jw_end_object(w);
    jw_kobject(w, "subscriptionGroupTable");
    for (size_t i = 0; i < t->group_count; i++) {
        jw_key(w, t->groups[i].name);
        group_config_write(w, &t->groups[i]);
    }
    jw_end_object(w);
}

void group_config_wrapper_write(struct jw *w, const struct group_config_wrapper *t)
{
    jw_begin_object(w);
    jw_key(w, STR_LIT("dataVersion"));
    data_version_write(w, &t->data_version);
    group_config_tables_write(w, t);
    jw_end_object(w);
}
