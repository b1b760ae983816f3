/*
 * Steps of a change of topics:
 *   1. Check all topics, and the caller's permissions. A refusal changes nothing.
 *   2. Change the topics. In new queues of a topic, existing groups begin with the first message. Deleting a topic also
 *      deletes its offsets, its statistics and, if so configured, its retry topics.
 *   3. After an update, wait until the name servers know the change, unless they are slow.
 *   4. Wait until the change is saved (kept.h).
 *
 * If the disk fails, the caller gets the error, but the change stays in effect.
 */
#include "broker/admin/topic_admin.h"

#include "base/log.h"
#include "broker/admin/new_queues.h"
#include "broker/admin/retention_change.h"
#include "broker/admin/topic_deletion.h"
#include "broker/admin/topic_size.h"
#include "broker/broker_int.h"
#include "broker/client/consumer_manager.h"
#include "broker/counts/counts.h"
#include "broker/counts/stats.h"
#include "broker/ha/kept.h"
#include "broker/ha/long_lived.h"
#include "broker/lane/lanes.h"
#include "broker/lite/lite.h"
#include "broker/loop/broker_loop.h"
#include "broker/loop/wait_list.h"
#include "broker/offset/consumer_offset.h"
#include "broker/offset/queue_offset.h"
#include "broker/topic/topic_floor.h"
#include "broker/topic/topic_manager.h"
#include "message/multi_dispatch.h"
#include "message/topic_names.h"
#include "model/attributes.h"
#include "model/mirrored.h"
#include "model/topic_retention.h"
#include "os/clock.h"
#include "store/deletion.h"
#include <errno.h>

/* ---- changing ---- */

static bool check_system(struct broker *b, struct str name, struct refusal *no)
{
    return !b->conf->validateSystemTopicWhenUpdateTopic || !topic_is_system(b->topics, name) ||
           refuse(no, REFUSED_INVALID_PARAMETER, "The topic[%.*s] is conflict with system topic.", STR_ARG(name));
}

static bool check_update(struct broker *b, const struct topic_config *t, struct refusal *no)
{
    const char *why = name_illegal(t->name, topic_name_max(t->name));
    /* Only a broker may create %RETRY%GROUP+TOPIC, but an administrator may change it. */
    if (why && !(pop_kind_of(t->name) == POP_RETRY_V2 && topic_find(b->topics, t->name)))
        return refuse(no, REFUSED_INVALID_PARAMETER, "The specified topic %s [%.*s]", why, STR_ARG(t->name));
    if (!check_system(b, t->name, no))
        return false;
    if (t->perm < 0 || t->perm >= PERM_PRIORITY)
        return refuse(no, REFUSED_INVALID_PARAMETER, "topicPermission value: %d is invalid.", t->perm);
    for (size_t i = 0; i < t->attribute_count && !b->conf->enableMixedMessageType; i++)
        if (str_eqz(t->attributes[i].key, "+message.type") && str_eqz(t->attributes[i].value, "MIXED"))
            return refuse(no, REFUSED_INVALID_PARAMETER, "MIXED message type is not supported.");
    if (topic_is_system(b->topics, t->name) && topic_attribute_get(t, STR_LIT("+" EXPIRE_AFTER)).len)
        return refuse(no, REFUSED_INVALID_PARAMETER,
                      "the system topic %.*s cannot have a retention of its own: it goes by fileReservedTime",
                      STR_ARG(t->name));
    for (size_t i = 0; i < t->attribute_count; i++)
        if (str_eqz(t->attributes[i].key, "+message.type") && str_eqz(t->attributes[i].value, "LITE") && !b->lite)
            return lite_is_on(b, no);
    return true;
}

/* The attributes of mirrors name servers that name servers, proxies and tools then connect to, and send clients to. So
 * only an administrator of the cluster may change them. */
static bool may_set_mirror(struct broker *b, const struct caller *c, const struct topic_config *t, struct refusal *no)
{
    struct arena a = {0};
    struct topic_config now;
    bool changes = false;
    for (size_t i = 0; !changes && i < t->attribute_count; i++) {
        const struct kv_pair *p = &t->attributes[i];
        bool sets = str_starts(p->key, STR_LIT("+"));
        struct str key = str_skip(p->key, sets || str_starts(p->key, STR_LIT("-")));
        changes = str_starts(key, STR_LIT("mirror.")) && !(sets && topic_config_of(b->topics, t->name, &a, &now) &&
                                                           str_eq(topic_attribute_get(&now, key), p->value));
    }
    arena_free(&a);
    return !changes || caller_may(c, MAY_UPDATE, RESOURCE_CLUSTER, STR_NULL, no);
}

static bool no_memory(struct refusal *no)
{
    return refuse(no, REFUSED_SYSTEM_ERROR, "out of memory for the topics");
}

static bool update(struct broker *b, const struct caller *c, struct arena *a, struct topic_config *configs, size_t n,
                   bool joins, struct refusal *no)
{
    struct err err;
    for (size_t i = 0; i < n; i++)
        if (!caller_may(c, MAY_CREATE, RESOURCE_TOPIC, configs[i].name, no) || !may_set_mirror(b, c, &configs[i], no) ||
            !check_update(b, &configs[i], no))
            return false;
    struct start_inquiry asked = {0};
    bool begun = false;
    if ((joins && !new_topics_begin(b, a, configs, n, &asked, &begun)) || !new_queues_begin(b, configs, n, &begun))
        return no_memory(no);
    int r = topic_put_many(b->topics, configs, n, &err);
    new_topics_added(b, &asked);
    if (r < 0)
        return refuse(no, err.code == EAGAIN ? REFUSED_SYSTEM_BUSY : REFUSED_SYSTEM_ERROR, "%s", err.text);
    bool placed = false, closed = false;
    for (size_t i = 0; i < n; i++) {
        const struct topic *t = topic_find(b->topics, configs[i].name);
        closed |= t && atomic_load(&t->mirror_role) == MIRROR_CLOSED;
        if (t && atomic_load(&t->places)) {
            placed = true;
            /* Waiting pulls have to check whether their queue has moved to another broker. */
            topic_wake_consumers(b, configs[i].name);
        }
    }
    /* Other brokers will forward messages to these queues, so this broker must not forget them in a crash. */
    if (placed && topic_sync(b->topics, &err))
        return refuse(no, REFUSED_SYSTEM_ERROR, "%s", err.text);
    /* Waits for sends in progress: the administrator's next request asks for the end offset of a moved or closed queue. */
    if (placed || closed)
        broker_loops_settle(b);
    topic_wait_known(b->topics);
    return begun ? positions_are_kept(b, no) : change_is_kept(b, no);
}

/* The result is valid only if arena_ok(a). */
static struct topic_config *as_changes(struct broker *b, struct arena *a, const struct topic_config *configs, size_t n)
{
    struct topic_config *out = arena_alloc(a, (n + 1) * sizeof *out);
    for (size_t i = 0; out && i < n; i++) {
        struct topic_config now;
        bool exists = configs[i].attribute_count && topic_config_of(b->topics, configs[i].name, a, &now);
        struct attributes changes = attributes_requested(
            a, exists ? (struct attributes){now.attributes, now.attribute_count} : (struct attributes){0},
            (struct attributes){configs[i].attributes, configs[i].attribute_count});
        if (topic_attribute_get(&configs[i], STR_LIT(RESERVE_TIME)).len) /* without a sign: a copy */
            changes = with_reserve_unchanged(a, changes);
        out[i] = configs[i];
        out[i].attributes = changes.pairs;
        out[i].attribute_count = changes.count;
    }
    return out;
}

static bool update_counted(struct broker *b, const struct caller *c, const struct topic_config *configs, size_t n,
                           bool joins, struct refusal *no)
{
    int64_t began = clock_mono_ms();
    struct arena a = {0};
    uint64_t extensions = topic_limits_extensions();
    struct topic_config *changes = as_changes(b, &a, configs, n);
    bool done = changes != NULL;
    for (size_t i = 0; done && arena_ok(&a) && i < n; i++)
        done = retention_may_change(b, c, &a, &changes[i], no);
    done = arena_ok(&a) ? done && update(b, c, &a, changes, n, joins, no) : no_memory(no);
    arena_free(&a);
    if (topic_limits_extensions() != extensions) /* before the response, or a consumer could still skip them */
        long_lived_refresh(b);
    for (size_t i = 0; done && i < n; i++) {
        struct topic *t = topic_find(b->topics, configs[i].name);
        if (t)
            new_topic_changed(t, &configs[i]);
    }
    bool is_system = n && topic_is_system(b->topics, configs[0].name);
    count_value(b->counts, COUNT_TOPIC_MADE, clock_mono_ms() - began, 1, str_from(done ? "success" : "failure"),
                str_from(is_system ? "true" : "false"));
    return done;
}

bool topics_update(struct broker *b, const struct caller *c, const struct topic_config *configs, size_t n,
                   struct refusal *no)
{
    return update_counted(b, c, configs, n, false, no);
}

bool topics_update_in_cluster(struct broker *b, const struct caller *c, const struct topic_config *configs, size_t n,
                              struct refusal *no)
{
    return update_counted(b, c, configs, n, true, no);
}

static void wake(void *b, struct cq *q)
{
    arrival_wake(q);
}

void topic_wake_consumers(struct broker *b, struct str name)
{
    store_each_queue_of(b->store, name, wake, b);
}

bool topics_remove(struct broker *b, const struct caller *c, const struct str *names, size_t n, struct refusal *no)
{
    for (size_t i = 0; i < n; i++) {
        if (!caller_may(c, MAY_DELETE, RESOURCE_TOPIC, names[i], no))
            return false;
        if (str_blank(names[i]))
            return refuse(no, REFUSED_INVALID_PARAMETER, "The specified topic is blank.");
        if (!check_system(b, names[i], no) || !lane_may_delete_topic(b, names[i], no))
            return false;
    }
    if (!topics_delete(b, names, n, no))
        return false;
    /* Offsets are saved, too: if the deleted ones came back after a crash, consumers of a new topic of the same name
     * would skip its first messages. */
    return positions_are_kept(b, no);
}

/* That the table lacks a topic is no proof that it was deleted: the table may be lost. So only empty queues go. */
static bool is_used(void *arg, struct str name)
{
    struct broker *b = arg;
    if (msg_is_lmq(name) || topic_find(b->topics, name) != NULL || topic_is_system(b->topics, name))
        return true;
    if (!store_topic_holds_messages(b->store, name))
        return false;
    LOG_LIMITED(LOG_WARN, "broker",
                "topic %.*s has messages but no configuration, and stays: updateTopic makes them readable, deleteTopic "
                "deletes them",
                STR_ARG(name));
    return true;
}

bool unused_queues_clean(struct broker *b, const struct caller *c, struct refusal *no)
{
    if (!caller_may(c, MAY_UPDATE, RESOURCE_SERVER, STR_NULL, no))
        return false;
    if (broker_is_master(b)) /* a slave follows the records of its master */
        store_clean_unused_queues(b->store, is_used, b);
    return true;
}

/* ---- configurations ---- */

bool topic_config_get(struct broker *b, const struct caller *c, struct str name, struct arena *a,
                      struct topic_config *out, struct refusal *no)
{
    if (!caller_may(c, MAY_GET, RESOURCE_TOPIC, name, no))
        return false;
    return topic_config_of(b->topics, name, a, out) ||
           refuse(no, REFUSED_TOPIC_NOT_EXIST, "No topic in this broker. topic: %.*s", STR_ARG(name));
}

bool topics_list(struct broker *b, const struct caller *c, struct arena *a, struct topic_config_wrapper *out,
                 struct refusal *no)
{
    if (!caller_may(c, MAY_LIST, RESOURCE_TOPIC, STR_NULL, no))
        return false;
    *out = (struct topic_config_wrapper){.data_version = topic_version(b->topics)};
    out->topics = topic_config_all(b->topics, a, &out->topic_count);
    out->mapping_details = topic_mapping_all(b->topics, a, &out->mapping_detail_count, &out->mapping_data_version);
    return (out->topics && out->mapping_details) || no_memory(no);
}

bool system_topics_list(struct broker *b, const struct caller *c, struct arena *a, struct str **names, size_t *n,
                        struct refusal *no)
{
    static const char *const reserved[] = {TRACE_TOPIC, TRANSACTION_DISCARD_TOPIC, "CHECKPOINT_TOPIC"};
    enum { RESERVED = sizeof reserved / sizeof reserved[0] };
    struct str *all;
    size_t count, kept = 0;
    if (!caller_may(c, MAY_LIST, RESOURCE_TOPIC, STR_NULL, no))
        return false;
    topic_names(b->topics, a, &all, &count);
    *names = all ? arena_alloc(a, (count + RESERVED) * sizeof **names) : NULL;
    if (*names == NULL)
        return no_memory(no);
    for (size_t i = 0; i < count; i++)
        if (topic_is_system(b->topics, all[i]))
            (*names)[kept++] = all[i];
    for (size_t i = 0; i < RESERVED; i++)
        if (topic_find(b->topics, str_from(reserved[i])) == NULL)
            (*names)[kept++] = str_from(reserved[i]);
    *n = kept;
    return true;
}

/* ---- state ---- */

struct topic *topic_require(struct broker *b, struct str name, struct refusal *no)
{
    struct topic *t = topic_find(b->topics, name);
    if (t == NULL)
        refuse(no, REFUSED_TOPIC_NOT_EXIST, "topic[%.*s] not exist", STR_ARG(name));
    return t;
}

bool topic_state(struct broker *b, const struct caller *c, struct str name, struct arena *a, struct topic_state *out,
                 struct refusal *no)
{
    if (!caller_may(c, MAY_GET, RESOURCE_TOPIC, name, no))
        return false;
    struct topic *t = topic_require(b, name, no);
    if (t == NULL)
        return false;
    int queues = t->read_queues > t->write_queues ? t->read_queues : t->write_queues;
    *out =
        (struct topic_state){.queue_count = (size_t)queues, .put_tps = stats_tps(b->stats, STATS_TOPIC_PUT_NUMS, name)};
    out->queues = arena_alloc(a, (out->queue_count + 1) * sizeof *out->queues);
    if (out->queues == NULL)
        return refuse(no, REFUSED_SYSTEM_ERROR, "out of memory for %d queues", queues);
    for (int i = 0; i < queues; i++) {
        int64_t max = queue_max_offset(b, name, i);
        out->queues[i] = (struct topic_queue_state){
            .queue = {t->name, str_from(b->conf->brokerName), i},
            .min_offset = queue_min_offset(b, name, i),
            .max_offset = max,
            .updated_ms = max > 0 ? queue_message_time(b, name, i, max - 1) : 0,
        };
    }
    struct topic_size size = topic_size(b, t);
    out->bytes = size.bytes;
    out->last_hour_bytes = size.last_hour;
    return true;
}

bool topic_consumers(struct broker *b, const struct caller *c, struct str name, struct arena *a, struct str **groups,
                     size_t *n, struct refusal *no)
{
    struct str *live, *known;
    size_t n_live, n_known;
    if (!caller_may(c, MAY_GET, RESOURCE_TOPIC, name, no))
        return false;
    consumer_groups_of_topic(b->consumers, name, a, &live, &n_live);
    offset_groups_of(b->offsets, name, a, &known, &n_known);
    *groups = arena_alloc(a, (n_live + n_known + 1) * sizeof **groups);
    if (*groups == NULL)
        return refuse(no, REFUSED_SYSTEM_ERROR, "out of memory for the groups of topic %.*s", STR_ARG(name));
    *n = 0;
    for (size_t i = 0; i < n_live; i++)
        (*groups)[(*n)++] = live[i];
    for (size_t i = 0; i < n_known; i++)
        if (!consumer_subscribes(b->consumers, known[i], name))
            (*groups)[(*n)++] = known[i];
    return true;
}
