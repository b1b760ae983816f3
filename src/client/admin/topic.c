/*
 * Most functions send one request. Two take several steps, and undo nothing after an error:
 * - rmq_update_topics sends many requests before it waits for the first answer;
 * - rmq_delete_topic asks the masters, then every name server, and deletes the order configuration last.
 */
#include "client/admin/topic.h"

#include "client/admin/group.h"
#include "client/admin/namesrv.h"
#include "client/admin/pages.h"
#include "client/admin/pinned.h"
#include "client/change.h"
#include "client/client_int.h"
#include "client/failover.h"
#include "message/topic_names.h"
#include "model/attribute_times.h"
#include "model/json_fields.h"
#include "model/queue_places.h"
#include "model/topic_retention.h"
#include "wire/remoting/headers/headers_admin.h"
#include "wire/remoting/headers/headers_namesrv.h"
#include <errno.h>

/* Java's and older brokers know no units. Returns the changes as they are when out of memory. */
static struct str with_plain_times(struct arena *a, struct str changes)
{
    struct buf text = {0};
    bool differs = false;
    for (struct str rest = changes, one; changes.len && str_split(&rest, ',', &one);) {
        struct str value = one, key;
        str_split(&value, '=', &key);
        struct str plain = attribute_time_plain(a, str_trim(key), value);
        buf_printf(&text, "%s%.*s%.*s", text.len ? "," : "", (int)(one.len - value.len), one.ptr, STR_ARG(plain));
        differs |= plain.ptr != value.ptr;
    }
    const struct str kept = differs ? buf_keep(&text, a) : STR_NULL;
    buf_free(&text);
    return str_is_null(kept) ? changes : kept;
}

static int post_update(struct rmq_client *c, const char *address, const void *items, size_t i, int32_t *opaque,
                       struct err *err)
{
    const struct rmq_topic_change *t = (const struct rmq_topic_change *)items + i;
    const struct topic_config *config = &t->config;
    return rmq_post(c, address,
                    REQUEST(REQ_UPDATE_AND_CREATE_TOPIC, create_topic_req, .topic = config->name,
                            .default_topic = STR_LIT(TOPIC_DEFAULT), .read_queue_nums = config->read_queue_nums,
                            .write_queue_nums = config->write_queue_nums, .perm = config->perm,
                            .topic_filter_type = str_from(topic_filter_type_name(config->filter_type)),
                            .topic_sys_flag = config->topic_sys_flag, .order = config->order,
                            .attributes = with_plain_times(&c->arena, t->attributes)),
                    opaque, err);
}

static struct str without_reserve_mark(struct arena *a, struct str attributes)
{
    struct buf text = {0};
    for (struct str one; attributes.len && str_split(&attributes, ',', &one);)
        if (!str_starts(one, STR_LIT("+" RESERVE_APPLIED "=")))
            buf_printf(&text, "%s%.*s", text.len ? "," : "", STR_ARG(one));
    return text.len ? buf_keep(&text, a) : STR_NULL;
}

/* Leaves out the change of an attribute that the broker has refused, if the attribute already is as requested. Returns
 * whether it has. */
static bool drop_made_change(struct rmq_client *c, const char *address, struct rmq_topic_change *t,
                             const struct err *refusal)
{
    struct str name = rmq_refused_attribute(refusal), rest = t->attributes, change;
    struct topic_config now;
    struct buf others = {0};
    bool is_made = false;
    if (str_is_null(name) || rmq_topic_config(c, address, t->config.name, &now, IGNORED))
        return false;
    while (str_item(&rest, ',', &change)) {
        struct str value = str_skip(change, 1), key, present = topic_attribute_get(&now, name);
        if (str_split(&value, '=', &key) && str_eq(key, name) &&
            (change.ptr[0] == '-' ? str_is_null(present)
                                  : str_eq(present, attribute_time_plain(&c->arena, key, value))))
            is_made = true;
        else
            buf_printf(&others, "%s%.*s", others.len ? "," : "", STR_ARG(change));
    }
    bool is_empty = buf_ok(&others) && others.len == 0;
    t->attributes = buf_keep(&others, &c->arena);
    return is_made && (is_empty || !str_is_null(t->attributes));
}

static int update_topics(struct rmq_client *c, const char *address, const struct rmq_topic_change *t, size_t count,
                         struct err *err)
{
    size_t before = rmq_repetitions(c);
    int rc = rmq_ask_many(c, address, REQ_UPDATE_AND_CREATE_TOPIC, post_update, t, count, err);
    if (rc == 0 || !rmq_may_be_repeated(c, before) || str_is_null(rmq_refused_attribute(err)))
        return rc;
    for (size_t i = 0; i < count; i++) {
        struct rmq_topic_change rest = t[i];
        while (rmq_ask_many(c, address, REQ_UPDATE_AND_CREATE_TOPIC, post_update, &rest, 1, err))
            if (!drop_made_change(c, address, &rest, err))
                return -1;
    }
    return 0;
}

int rmq_update_topics(struct rmq_client *c, const char *address, const struct rmq_topic_change *t, size_t count,
                      struct err *err)
{
    int rc = update_topics(c, address, t, count, err);
    if (rc == 0 || !rmq_has_remark(err, REMARK_UNKNOWN_ATTRIBUTE) || !rmq_has_remark(err, REMARK_NO_RESERVE_MARK))
        return rc;
    /* An older broker, where reserve.time has only one meaning. */
    struct rmq_topic_change *plain = arena_alloc(&c->arena, count * sizeof *plain);
    for (size_t i = 0; plain && i < count; i++)
        plain[i] = (struct rmq_topic_change){t[i].config, without_reserve_mark(&c->arena, t[i].attributes)};
    return plain ? update_topics(c, address, plain, count, err) : rmq_no_memory(err);
}

int rmq_topic_config(struct rmq_client *c, const char *address, struct str topic, struct topic_config *out,
                     struct err *err)
{
    const struct json *json = rmq_ask_json(c, address, REQUEST(REQ_GET_TOPIC_CONFIG, topic_req, .topic = topic), err);
    if (json == NULL)
        return -1;
    return topic_config_read(&c->arena, json, out) ? 0 : rmq_unreadable(err, address, "topic configuration");
}

bool rmq_topic_is_paused(const struct topic_config *t)
{
    return !(t->perm & TOPIC_PERM_WRITE) && topic_attribute_get(t, STR_LIT(LEAVING_SINCE)).len == 0;
}

int rmq_routed_topic_config(struct rmq_client *c, const struct topic_route *r, struct str topic,
                            struct topic_config *out, struct err *err)
{
    int rc = err_set(err, ENOENT, "no broker has topic %.*s", STR_ARG(topic));
    for (size_t i = 0; rc && i < r->broker_count; i++) {
        struct str address = broker_data_select(&r->brokers[i]);
        if (str_is_null(address))
            continue;
        const char *at = arena_strz(&c->arena, address);
        rc = at ? rmq_topic_config(c, at, topic, out, err) : rmq_no_memory(err);
    }
    return rc;
}

static struct str topic_of_page(const struct json *item)
{
    return json_str(json_get(item, "config"), "topicName");
}

/* Reads the topics in pages. The result has no mappings and no version. */
static int paged_topic_configs(struct rmq_client *c, const char *address, struct topic_config_wrapper *out,
                               struct err *err)
{
    const struct json **items;
    size_t n;
    if (rmq_all_pages(c, address, REQ_GET_TOPIC_CHANGES, topic_of_page, &items, &n, err))
        return -1;
    *out = (struct topic_config_wrapper){.topics = arena_alloc(&c->arena, (n + 1) * sizeof *out->topics)};
    if (out->topics == NULL)
        return rmq_no_memory(err);
    for (size_t i = 0; i < n; i++)
        if (!topic_config_read(&c->arena, json_get(items[i], "config"), &out->topics[out->topic_count++]))
            return rmq_unreadable(err, address, "topic table");
    return 0;
}

int rmq_topic_configs(struct rmq_client *c, const char *address, struct topic_config_wrapper *out, struct err *err)
{
    struct err why;
    const struct json *json = rmq_ask_json(c, address, REQUEST_BODY(REQ_GET_ALL_TOPIC_CONFIG, STR_NULL), err);
    if (json == NULL)
        return rmq_may_be_too_large(err) ? paged_topic_configs(c, address, out, &why) : -1;
    return topic_config_wrapper_read(&c->arena, json, out) ? 0 : rmq_unreadable(err, address, "topic table");
}

/* Returns system topics. Name servers list those named after clusters and brokers; brokers list all other system
 * topics. */
static int system_topics(struct rmq_client *c, const char *address, int32_t code, struct topic_list *out,
                         struct err *err)
{
    const struct json *json = rmq_ask_json(c, address, REQUEST_BODY(code, STR_NULL), err);
    if (json == NULL)
        return -1;
    return topic_list_read(&c->arena, json, out) ? 0 : rmq_unreadable(err, address, "list of system topics");
}

int rmq_broker_system_topics(struct rmq_client *c, const char *address, struct str **topics, size_t *count,
                             struct err *err)
{
    struct topic_list all = {0};
    int rc = system_topics(c, address, REQ_GET_SYSTEM_TOPIC_LIST_FROM_BROKER, &all, err);
    *topics = all.topics;
    *count = all.topic_count;
    return rc;
}

int rmq_user_topic_configs(struct rmq_client *c, const char *address, bool special, struct topic_config_wrapper *out,
                           struct err *err)
{
    struct topic_list system;
    size_t n = 0;
    if (system_topics(c, address, REQ_GET_SYSTEM_TOPIC_LIST_FROM_BROKER, &system, err) ||
        rmq_topic_configs(c, address, out, err))
        return -1;
    for (size_t i = 0; i < out->topic_count; i++)
        if (!str_among(system.topics, system.topic_count, out->topics[i].name) &&
            (special || !topic_is_derived(out->topics[i].name)))
            out->topics[n++] = out->topics[i];
    out->topic_count = n;
    return 0;
}

int rmq_user_topics(struct rmq_client *c, struct str **topics, size_t *count, struct err *err)
{
    struct topic_list of_namesrv, of_broker = {0};
    struct rmq_brokers masters;
    size_t n = 0;
    int rc = -1;
    if (rmq_topics(c, topics, count, err) ||
        system_topics(c, NULL, REQ_GET_SYSTEM_TOPIC_LIST_FROM_NS, &of_namesrv, err) ||
        rmq_masters(c, NULL, &masters, err))
        return -1;
    for (size_t i = 0; rc && i < masters.count; i++)
        rc = system_topics(c, masters.items[i].address, REQ_GET_SYSTEM_TOPIC_LIST_FROM_BROKER, &of_broker, err);
    /* The broker that was asked does not know the system topics that are named after the others. */
    for (size_t i = 0; i < *count; i++)
        if (!topic_is_derived((*topics)[i]) && !str_starts((*topics)[i], STR_LIT(SYSTEM_TOPIC_PREFIX)) &&
            !str_among(of_namesrv.topics, of_namesrv.topic_count, (*topics)[i]) &&
            !str_among(of_broker.topics, of_broker.topic_count, (*topics)[i]))
            (*topics)[n++] = (*topics)[i];
    *count = n;
    return rc;
}

int rmq_delete_topic(struct rmq_client *c, const char *cluster, struct str topic, struct err *err)
{
    struct rmq_brokers masters;
    return rmq_masters(c, cluster, &masters, err) ? -1 : rmq_delete_topic_at(c, cluster, &masters, topic, err);
}

int rmq_delete_topic_at(struct rmq_client *c, const char *cluster, const struct rmq_brokers *masters, struct str topic,
                        struct err *err)
{
    struct rmq_tally t = {0};
    for (const struct rmq_broker *b = masters->items; b < masters->items + masters->count; b++)
        rmq_tally(c, &t, b,
                  rmq_ask(c, b->address, REQUEST(REQ_DELETE_TOPIC_IN_BROKER, topic_req, .topic = topic), NULL, &t.why));
    if (rmq_tally_end(&t, err)) /* a running broker that keeps the topic needs its route */
        return -1;
    int rc = rmq_delete_route(c, cluster, topic, err);
    return rmq_unpin(c, cluster, topic, rc ? IGNORED : err) ? -1 : rc;
}

int rmq_check_retries_are_own(struct rmq_client *c, const char *cluster, struct str group, struct err *why)
{
    const struct str retry = rmq_retry_topic(c, group);
    struct rmq_brokers masters;
    struct str *readers = NULL;
    size_t n = 0;
    if (str_find(group, STR_LIT("_")) < 0)
        return 0;
    int rc = rmq_masters(c, cluster, &masters, why);
    for (size_t i = 0; rc == 0 && i < masters.count; i++)
        rc = rmq_add_topic_groups(c, masters.items[i].address, retry, &readers, &n, why);
    for (struct str other = STR_NULL, popped; rc == 0 && retry_topic_next_split(retry, &other, &popped) != POP_NORMAL;)
        if (str_among(readers, n, other))
            rc = err_set(why, EBUSY, "group %.*s uses it for its retries of topic %.*s", STR_ARG(other),
                         STR_ARG(popped));
    return rc;
}

int rmq_delete_group_topics(struct rmq_client *c, const char *cluster, struct str group, struct err *kept,
                            struct err *err)
{
    int rc = 0;
    if (rmq_check_retries_are_own(c, cluster, group, kept) == 0) {
        *kept = (struct err){0};
        rc = rmq_delete_topic(c, cluster, rmq_retry_topic(c, group), err);
    }
    return rmq_delete_topic(c, cluster, rmq_dead_letter_topic(c, group), rc ? IGNORED : err) ? -1 : rc;
}

/* ---- offsets and groups, from brokers ---- */

static int add_ranges(struct rmq_client *c, const struct json *map, struct rmq_topic_stats *out, struct err *err)
{
    struct queue_member *members;
    size_t n;
    if (rmq_queue_map(c, map, &members, &n, err))
        return -1;
    struct rmq_queue_range *all = rmq_grow(c, out->queues, out->count, n, sizeof *all, err);
    if (all == NULL)
        return -1;
    out->queues = all;
    for (size_t i = 0; i < n; i++) {
        const struct rmq_queue_range q = {members[i].queue, json_i64(members[i].value, "minOffset", 0),
                                          json_i64(members[i].value, "maxOffset", 0),
                                          json_i64(members[i].value, "lastUpdateTimestamp", 0)};
        all[out->count++] = q;
        out->stored += q.max_offset - q.min_offset;
        out->updated_ms = q.updated_ms > out->updated_ms ? q.updated_ms : out->updated_ms;
    }
    return 0;
}

void rmq_add_bytes(int64_t *sum, int64_t bytes)
{
    if (bytes < 0 || *sum < 0 || __builtin_add_overflow(*sum, bytes, sum))
        *sum = -1;
}

int rmq_topic_stats(struct rmq_client *c, const struct rmq_brokers *brokers, struct str topic,
                    struct rmq_topic_stats *out, struct err *err)
{
    *out = (struct rmq_topic_stats){0};
    for (size_t i = 0; i < brokers->count; i++) {
        const struct json *json = rmq_ask_json(c, brokers->items[i].address,
                                               REQUEST(REQ_GET_TOPIC_STATS_INFO, topic_req, .topic = topic), err);
        int64_t before = out->stored;
        if (json == NULL || add_ranges(c, json_get(json, "offsetTable"), out, err))
            return -1;
        out->put_tps += json_double(json, "topicPutTps", 0);
        int64_t absent = out->stored > before ? -1 : 0;
        rmq_add_bytes(&out->bytes, json_i64(json, "storedBytes", absent));
        rmq_add_bytes(&out->last_hour_bytes, json_i64(json, "storedBytesLastHour", absent));
    }
    rmq_sort_by_queue(out->queues, out->count, sizeof *out->queues);
    return 0;
}

int rmq_add_topic_groups(struct rmq_client *c, const char *address, struct str topic, struct str **groups,
                         size_t *count, struct err *err)
{
    struct str *here;
    size_t n;
    const struct json *json =
        rmq_ask_json(c, address, REQUEST(REQ_QUERY_TOPIC_CONSUME_BY_WHO, topic_req, .topic = topic), err);
    if (json == NULL)
        return -1;
    if (!body_read_texts(&c->arena, json_get(json, "groupList"), &here, &n))
        return rmq_no_memory(err);
    struct str *all = rmq_grow(c, *groups, *count, n, sizeof *all, err);
    if (all == NULL)
        return -1;
    *groups = all;
    for (size_t i = 0; i < n; i++)
        if (!str_among(all, *count, here[i]))
            all[(*count)++] = here[i];
    return 0;
}

int rmq_topic_groups(struct rmq_client *c, struct str topic, struct str **groups, size_t *count, struct err *err)
{
    struct rmq_brokers brokers;
    bool answered = false;
    *groups = NULL;
    *count = 0;
    if (rmq_topic_brokers(c, topic, &brokers, err))
        return -1;
    /* Ask all brokers: if no consumer is connected, only brokers where the group has consumed know it. */
    for (size_t i = 0; i < brokers.count; i++)
        answered |= rmq_add_topic_groups(c, brokers.items[i].address, topic, groups, count, err) == 0;
    return answered || brokers.count == 0 ? 0 : -1;
}
