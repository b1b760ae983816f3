/*
 * There are two ways to reset offsets:
 *   1. With useServerSideResetOffset they are set on the broker, and waiting pulls are woken to continue from there.
 *   2. Otherwise the new offsets are sent to all connected clients of the group, which set them.
 *
 * Sending them to clients is refused if the group lacks an offset in one of the queues, if no client is connected, or
 * if one of the clients is too old to know the request. No client gets new offsets then.
 */
#include "broker/admin/offset_admin.h"

#include "base/minmax.h"
#include "broker/admin/group_position.h"
#include "broker/admin/reset_notice.h"
#include "broker/broker_int.h"
#include "broker/client/consumer_manager.h"
#include "broker/discard/discard_consumers.h"
#include "broker/group/consume_check.h"
#include "broker/group/subscription_group.h"
#include "broker/ha/kept.h"
#include "broker/lane/lanes.h"
#include "broker/lite/lite.h"
#include "broker/loop/wait_list.h"
#include "broker/offset/consumer_offset.h"
#include "broker/offset/group_start.h"
#include "broker/offset/queue_offset.h"
#include "broker/topic/topic_manager.h"
#include "message/topic_names.h"
#include "model/mirrored.h"

enum { CLIENT_KNOWS_RESET = 27 /* V3_0_7_SNAPSHOT */ };

/* ---- reset ---- */

static bool offset_at(struct broker *b, const struct reset_args *args, int32_t queue_id, int64_t *offset,
                      struct refusal *no)
{
    *offset = queue_max_offset(b, args->topic, queue_id);
    return args->timestamp < 0 || queue_offset_by_time(b, args->topic, queue_id, args->timestamp, false, offset, no);
}

static bool check_range(struct broker *b, const struct reset_args *args, struct refusal *no)
{
    int64_t min = queue_min_offset(b, args->topic, args->queue_id);
    int64_t max = queue_max_offset(b, args->topic, args->queue_id);
    return (args->offset >= min && args->offset <= max + 1) ||
           refuse(no, REFUSED_SYSTEM_ERROR, "Target offset %lld not in consume queue range [%lld-%lld]",
                  (long long)args->offset, (long long)min, (long long)max);
}

/* Refuses changes of offsets on a slave, which copies its master's offsets every few seconds. */
static bool check_role(const struct broker *b, const char *what, struct refusal *no)
{
    return broker_is_master(b) ||
           refuse(no, REFUSED_SYSTEM_ERROR, "Can not %s offset in slave broker: ask its master", what);
}

/* A group that reads lite topics has its offsets in those. Offsets in their parent would move nothing, and would stay as a
 * lag that nobody consumes. */
static bool check_not_lite_parent(struct broker *b, const struct reset_args *args, struct arena *a, struct refusal *no)
{
    const struct group_config *g = group_config_of(b->groups, args->group, a);
    if (g == NULL || !str_eq(group_attribute(g, STR_LIT("lite.bind.topic")), args->topic))
        return true;
    return refuse(no, REFUSED_ILLEGAL_OPERATION,
                  "group %.*s reads the lite topics of %.*s, and has no position in that topic itself. "
                  "Lite topics cannot be reset from here: leave this step out",
                  STR_ARG(args->group), STR_ARG(args->topic));
}

/* Limits the new offset to the end offset of the queue. As in Java, end offset + 1 is accepted, too; a group with that
 * offset skips the next message. Messages that consumers cannot see yet count: a new master may hide all of them. */
static int64_t until_end(struct broker *b, const struct reset_args *args)
{
    int64_t end = queue_max_offset(b, args->topic, args->queue_id);
    const struct cq *q = store_queue(b->store, args->topic, args->queue_id, false);
    return args->offset < end || (q && args->offset <= cq_next(q)) ? args->offset : end;
}

static void note_start(struct broker *b, const struct reset_args *args)
{
    if (args->queue_id < 0 && args->timestamp >= 0)
        offset_note_start(b->offsets, args->group, args->topic, args->timestamp ? args->timestamp : 1);
}

/* Records the messages that the new offsets skip, and the time from which on the group reads. */
static bool record_reset(struct broker *b, const struct reset_args *args, const struct queue_offset *queues, size_t n,
                         struct refusal *no)
{
    if (!lane_before_reset(b, args->group, args->topic, no))
        return false;
    for (size_t i = 0; i < n; i++)
        discard_reset(b, args->group, args->topic, queues[i].queue.id, queues[i].offset);
    if (!discard_order_is_kept(b, no))
        return false;
    note_start(b, args);
    return true;
}

/* Sets the offsets on the broker: of one queue to an offset or a time, or of all queues to a time. */
static bool reset_here(struct broker *b, const struct reset_args *args, struct queue_offset *queues, size_t n,
                       struct arena *a, struct refusal *no)
{
    bool one = args->queue_id >= 0, by_offset = one && args->offset != -1;
    struct queue_offset *busy = arena_alloc(a, (n + 1) * sizeof *busy);
    size_t busy_count = 0;
    if (!check_role(b, "reset", no))
        return false;
    if (busy == NULL)
        return refuse(no, REFUSED_SYSTEM_ERROR, "out of memory for %zu queues", n);
    if (n == 0)
        return refuse(no, REFUSED_SYSTEM_ERROR, "No queues to reset.");
    if (by_offset && !check_range(b, args, no))
        return false;
    for (size_t i = 0; i < n; i++) {
        int32_t id = one ? args->queue_id : (int32_t)i;
        queues[i].queue.id = id;
        if (by_offset)
            queues[i].offset = until_end(b, args);
        else if (!offset_at(b, args, id, &queues[i].offset, no))
            return false;
    }
    if (!record_reset(b, args, queues, n, no))
        return false;
    offset_note_operator(b->offsets, args->group, args->topic);
    for (size_t i = 0; i < n; i++) {
        if (reset_may_need_notice(b, args->group, &queues[i].queue))
            busy[busy_count++] = queues[i];
        offset_reset(b->offsets, args->group, args->topic, queues[i].queue.id, queues[i].offset);
        struct cq *q = store_queue(b->store, args->topic, queues[i].queue.id, false);
        if (q) {
            arrival_wake(q);
            lite_arrived(b->lite, q);
        }
    }
    reset_notify_holders(b, args->group, busy, busy_count);
    return positions_are_kept(b, no);
}

/* Chooses the offsets to send to clients. As in Java, a queue is moved forward only with is_force. */
static bool choose_for_clients(struct broker *b, const struct reset_args *args, struct queue_offset *queues, size_t n,
                               struct refusal *no)
{
    for (size_t i = 0; i < n; i++) {
        int64_t now = offset_query(b->offsets, args->group, args->topic, (int32_t)i);
        if (now < 0)
            return refuse(no, REFUSED_SYSTEM_ERROR, "THe consumer group <%.*s> not exist", STR_ARG(args->group));
        int64_t wanted;
        if (!offset_at(b, args, (int32_t)i, &wanted, no))
            return false;
        queues[i].queue.id = (int32_t)i;
        queues[i].offset = args->is_force || wanted < now ? wanted : now;
    }
    return true;
}

static bool check_clients(const struct reset_args *args, const struct consumer_client *clients, size_t n,
                          struct refusal *no)
{
    if (n == 0)
        return refuse(no, REFUSED_CONSUMER_NOT_ONLINE,
                      "Consumer not online, so can not reset offset, Group: %.*s Topic: %.*s Timestamp: %lld",
                      STR_ARG(args->group), STR_ARG(args->topic), (long long)args->timestamp);
    for (size_t i = 0; i < n; i++)
        if (clients[i].version < CLIENT_KNOWS_RESET)
            return refuse(no, REFUSED_SYSTEM_ERROR, "the client does not support this feature. version=%d",
                          clients[i].version);
    return true;
}

static bool reset_in_clients(struct broker *b, const struct caller *c, const struct reset_args *args,
                             struct queue_offset *queues, size_t n, struct refusal *no)
{
    struct arena a = {0};
    struct consumer_client *clients;
    size_t n_clients;
    if (!choose_for_clients(b, args, queues, n, no))
        return false;
    struct offsets_told told = {
        .group = args->group,
        .topic = args->topic,
        .timestamp = args->timestamp,
        .offset = args->offset,
        .is_force = args->is_force,
        .queues = queues,
        .queue_count = n,
        .tool_language = c->language,
    };
    consumer_clients(b->consumers, args->group, &a, &clients, &n_clients);
    bool known = check_clients(args, clients, n_clients, no) && record_reset(b, args, queues, n, no);
    /* The tool then commits the offsets itself. */
    if (n_clients == 0 && lane_before_reset(b, args->group, args->topic, no))
        discard_expect_reset(b, args->group, args->topic);
    if (known)
        offset_note_operator(b->offsets, args->group, args->topic);
    for (size_t i = 0; known && i < n_clients; i++) {
        told.language = clients[i].language;
        if (clients[i].face)
            clients[i].face->reset_offsets(clients[i].conn, &told);
    }
    arena_free(&a);
    return known;
}

bool offsets_reset(struct broker *b, const struct caller *c, const struct reset_args *args, struct arena *a,
                   struct queue_offset **queues, size_t *n, struct refusal *no)
{
    if (!caller_may(c, MAY_UPDATE, RESOURCE_TOPIC, args->topic, no) ||
        !caller_may(c, MAY_UPDATE, RESOURCE_GROUP, args->group, no) || !lane_may_set_offsets(b, args->group, no))
        return false;
    const struct topic *t = topic_find(b->topics, args->topic);
    if (t == NULL)
        return refuse(no, REFUSED_TOPIC_NOT_EXIST, "Topic %.*s does not exist", STR_ARG(args->topic));
    if (!check_not_lite_parent(b, args, a, no))
        return false;
    bool here = b->conf->useServerSideResetOffset;
    if (here && group_known(b->groups, args->group) == NULL)
        return refuse(no, REFUSED_SUBSCRIPTION_GROUP_NOT_EXIST, "Group %.*s does not exist", STR_ARG(args->group));
    *n = !here ? (size_t)t->write_queues : args->queue_id >= 0 ? 1 : (size_t)t->read_queues;
    *queues = arena_alloc(a, (*n + 1) * sizeof **queues);
    if (*queues == NULL)
        return refuse(no, REFUSED_SYSTEM_ERROR, "out of memory for %zu queues", *n);
    for (size_t i = 0; i < *n; i++)
        (*queues)[i].queue = (struct message_queue){.topic = args->topic, .broker_name = str_from(b->conf->brokerName)};
    return here ? reset_here(b, args, *queues, *n, a, no) : reset_in_clients(b, c, args, *queues, *n, no);
}

/* ---- first offsets ---- */

bool offsets_set_first(struct broker *b, const struct caller *c, const struct reset_args *args, struct arena *a,
                       struct refusal *no)
{
    if (!consume_may(b, c, MAY_SUB | MAY_UPDATE, args->topic, args->group, no) || !check_role(b, "set", no) ||
        !lane_may_set_offsets(b, args->group, no))
        return false;
    const struct topic *t = topic_find(b->topics, args->topic);
    if (t == NULL)
        return refuse(no, REFUSED_TOPIC_NOT_EXIST, "Topic %.*s does not exist", STR_ARG(args->topic));
    if (!check_not_lite_parent(b, args, a, no))
        return false;
    if (atomic_load(&t->mapping) || atomic_load(&t->places) || !mirror_delivers(atomic_load(&t->mirror_role)))
        return refuse(
            no, REFUSED_ILLEGAL_OPERATION,
            "other brokers may have offsets of group %.*s for these queues of topic %.*s: use crocket reset group",
            STR_ARG(args->group), STR_ARG(args->topic));
    const int32_t n = atomic_load(&t->read_queues);
    int64_t *offsets = arena_calloc(a, ((size_t)n + 1) * sizeof *offsets);
    if (offsets == NULL)
        return refuse(no, REFUSED_SYSTEM_ERROR, "out of memory for %d queues", n);
    group_start_claim(b, args->group, t, CLAIM_LATER);
    for (int32_t id = 0; id < n; id++) {
        const struct cq *q = store_queue(b->store, args->topic, id, false);
        if (q == NULL)
            continue;
        if (!offset_at(b, args, id, &offsets[id], no))
            return false;
        offsets[id] = cq_within(q, min_i64(offsets[id], group_start_offset(b, args->group, q)));
    }
    note_start(b, args);
    for (int32_t id = 0; id < n; id++)
        offset_commit_first(b->offsets, args->group, args->topic, id, offsets[id]);
    return positions_are_kept(b, no);
}

/* ---- clone ---- */

bool offsets_clone(struct broker *b, const struct caller *c, struct str from_group, struct str to_group,
                   struct str topic, bool even_unsubscribed, struct refusal *no)
{
    struct arena a = {0};
    struct str *topics = &topic;
    size_t n = 1;
    if ((!str_blank(topic) && !caller_may(c, MAY_UPDATE, RESOURCE_TOPIC, topic, no)) ||
        !caller_may(c, MAY_UPDATE, RESOURCE_GROUP, to_group, no) ||
        !caller_may(c, MAY_GET | MAY_UPDATE, RESOURCE_GROUP, from_group, no) || !check_role(b, "clone", no) ||
        !lane_may_set_offsets(b, to_group, no))
        return false;
    if (group_known(b->groups, to_group) == NULL)
        return refuse(no, REFUSED_SUBSCRIPTION_GROUP_NOT_EXIST, "Group %.*s does not exist", STR_ARG(to_group));
    if (str_blank(topic))
        offset_topics_of(b->offsets, from_group, &a, &topics, &n);
    size_t chosen = 0;
    bool ok = true;
    for (size_t i = 0; i < n; i++)
        if (topic_find(b->topics, topics[i]) && (even_unsubscribed || group_consumes(b, from_group, topics[i])))
            topics[chosen++] = topics[i];
    for (size_t i = 0; ok && str_blank(topic) && i < chosen; i++)
        ok = pop_kind_of(topics[i]) != POP_NORMAL || caller_may(c, MAY_UPDATE, RESOURCE_TOPIC, topics[i], no);
    for (size_t i = 0; ok && i < chosen; i++)
        ok = lane_before_reset(b, to_group, topics[i], no) && discard_clone(b, from_group, to_group, topics[i], no);
    ok = ok && discard_order_is_kept(b, no);
    for (size_t i = 0; ok && i < chosen; i++) {
        offset_note_operator(b->offsets, to_group, topics[i]);
        offset_clone(b->offsets, from_group, to_group, topics[i]);
    }
    arena_free(&a);
    return ok && positions_are_kept(b, no);
}

/* ---- compare ---- */

struct least {
    struct broker *b;
    struct str topic;
    int64_t *offsets;
    int32_t queues;
};

static void take_least(void *arg, int32_t queue_id, int64_t offset)
{
    struct least *l = arg;
    if (queue_id < 0 || queue_id >= l->queues || offset < queue_min_offset(l->b, l->topic, queue_id))
        return;
    if (l->offsets[queue_id] < 0 || offset < l->offsets[queue_id])
        l->offsets[queue_id] = offset;
}

static void mark_behind(void *arg, int32_t queue_id, int64_t offset)
{
    struct least *l = arg;
    if (queue_id >= 0 && queue_id < l->queues && l->offsets[queue_id] > offset)
        l->offsets[queue_id] = INT64_MAX;
}

/* Unlike Java's broker, does not delete the offsets of the groups in left_out. */
bool offsets_least(struct broker *b, const struct caller *c, const struct least_args *args, struct arena *a,
                   int64_t **offsets, size_t *n, struct refusal *no)
{
    struct least l = {b, args->topic, NULL, 0};
    struct str *groups;
    size_t n_groups;
    if (!caller_may(c, MAY_GET, RESOURCE_TOPIC, args->topic, no) ||
        !caller_may(c, MAY_GET, RESOURCE_GROUP, args->compared_group, no))
        return false;
    const struct topic *t = topic_find(b->topics, args->topic);
    if (t)
        l.queues = t->read_queues > t->write_queues ? t->read_queues : t->write_queues;
    l.offsets = arena_alloc(a, ((size_t)l.queues + 1) * sizeof *l.offsets);
    if (l.offsets == NULL)
        return refuse(no, REFUSED_SYSTEM_ERROR, "out of memory for %d queues", l.queues);
    for (int32_t i = 0; i < l.queues; i++)
        l.offsets[i] = -1;
    offset_groups_of(b->offsets, args->topic, a, &groups, &n_groups);
    for (size_t i = 0; i < n_groups; i++)
        if (!str_among(args->left_out, args->left_out_count, groups[i]))
            offset_each(b->offsets, groups[i], args->topic, take_least, &l);
    offset_each(b->offsets, args->compared_group, args->topic, mark_behind, &l);
    *offsets = l.offsets;
    *n = (size_t)l.queues;
    return true;
}
