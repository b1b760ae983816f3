/*
 * The time of the last consumed message is its store time. If the message does not exist any more, the time is 0, or -1
 * in time spans.
 */
#include "broker/admin/consume_progress.h"

#include "base/map.h"
#include "broker/admin/blocked_queue.h"
#include "broker/admin/group_position.h"
#include "broker/admin/topic_admin.h"
#include "broker/admin/unread_queues.h"
#include "broker/broker_int.h"
#include "broker/counts/stats.h"
#include "broker/counts/trends.h"
#include "broker/group/subscription_group.h"
#include "broker/loop/read_hold.h"
#include "broker/offset/consumer_offset.h"
#include "broker/offset/offset_holdings.h"
#include "broker/offset/queue_offset.h"
#include "broker/topic/topic_manager.h"
#include "message/multi_dispatch.h"
#include "message/topic_names.h"
#include "model/mirrored.h"
#include "os/clock.h"

static bool no_memory(struct str group, struct refusal *no)
{
    return refuse(no, REFUSED_SYSTEM_ERROR, "out of memory for the progress of group %.*s", STR_ARG(group));
}

/* ---- offsets ---- */

static int64_t waits_ms(struct broker *b, struct str topic, int32_t queue_id, int64_t offset)
{
    int64_t ms = queue_message_time_near(b, topic, queue_id, offset);
    return ms > 0 ? clock_wall_ms() - ms : 0;
}

static struct queue_progress queue_progress(struct broker *b, struct str group, struct message_queue queue,
                                            struct str blocker_id, struct arena *a)
{
    const struct group_position p = group_position_now(b, group, queue.topic, queue.id);
    const struct topic *t = topic_settings(b->topics, queue.topic);
    int64_t ms = p.at.consumed > 0 ? queue_message_time(b, queue.topic, queue.id, p.at.consumed - 1) : 0;
    return (struct queue_progress){
        .queue = queue,
        .at = p.at,
        .expired = p.expired,
        .consumed_ms = ms > 0 ? ms : 0,
        .reserved_ms = t && t->retention_ms > 0 ? t->retention_ms : 0,
        .waits_ms = waits_ms(b, queue.topic, queue.id, p.oldest),
        .of_static =
            topic_mapping_of(b->topics, queue.topic) && offset_query(b->offsets, group, queue.topic, queue.id) < 0,
        .blocker = queue_blocker(b, group, p.lag.messages ? p.queue : NULL, blocker_id, a),
    };
}

static double group_tps(struct broker *b, struct arena *a, struct str group, struct str topic)
{
    const char *key = arena_printf(a, "%.*s@%.*s", STR_ARG(topic), STR_ARG(group));
    return key ? stats_tps(b->stats, STATS_GROUP_GET_NUMS, str_from(key)) : 0;
}

/* The progress of one group while it is measured. The functions return false if out of memory. */
struct measuring {
    struct broker *b;
    struct arena *a;
    struct group_progress *out;
    struct str blocker_id;
    struct str *known; /* topics in which the group has offsets, without lite topics */
    size_t known_count;
    struct lite_parent_sum *lite;
};

/* The lite topics of one parent. */
struct lite_parent_sum {
    struct lite_parent_sum *next;
    struct queue_progress sum;
    /* The message that comes first in the commit log is the oldest, so only that one is read. */
    struct cq *oldest_queue;
    int64_t oldest, oldest_place;
};

static struct lite_parent_sum *lite_sum_of(const struct measuring *m, struct str parent)
{
    struct lite_parent_sum *s = m->lite;
    while (s && !str_eq(s->sum.queue.topic, parent))
        s = s->next;
    return s;
}

static bool add_lite_topic(struct measuring *m, struct str parent, struct str queue)
{
    const struct group_position p = group_position_now(m->b, m->out->group, queue, MSG_LMQ_QUEUE_ID);
    struct lite_parent_sum *s = lite_sum_of(m, parent);
    if (s == NULL) {
        if ((s = arena_alloc(m->a, sizeof *s)) == NULL)
            return false;
        *s = (struct lite_parent_sum){m->lite,
                                      .sum.queue = {parent, str_from(m->b->conf->brokerName), LITE_TOPICS_QUEUE}};
        m->lite = s;
    }
    s->sum.at.end += p.at.end;
    s->sum.at.consumed += p.at.end - p.lag.messages;
    s->sum.at.delivered += p.at.end - p.lag.ready;
    s->sum.expired += p.queue ? p.expired : 0;
    if (p.oldest >= p.at.end)
        return true;
    int64_t place = store_place_of(m->b->store, p.queue, p.oldest);
    if (s->oldest_queue == NULL || place < s->oldest_place)
        *s = (struct lite_parent_sum){s->next, s->sum, p.queue, p.oldest, place};
    return true;
}

/* Finds the topics in which the group has offsets, and adds up the lite topics among them. */
static bool find_known(struct measuring *m)
{
    size_t n;
    offset_topics_of(m->b->offsets, m->out->group, m->a, &m->known, &n);
    for (size_t i = 0; i < n; i++) {
        struct str parent, name;
        if (!m->b->store_conf->enableLmq || !msg_lite_parse(m->known[i], &parent, &name))
            m->known[m->known_count++] = m->known[i];
        else if (!add_lite_topic(m, parent, m->known[i]))
            return false;
    }
    return true;
}

/* Makes room for the known topics, and `more`. */
static bool make_room(struct measuring *m, size_t more)
{
    for (const struct lite_parent_sum *s = m->lite; s; s = s->next)
        more++;
    m->out->topics = arena_alloc(m->a, (m->known_count + more + 1) * sizeof *m->out->topics);
    return m->out->topics != NULL;
}

static struct topic_progress *new_topic(struct measuring *m, struct str topic)
{
    struct topic_progress *t = &m->out->topics[m->out->topic_count++];
    *t = (struct topic_progress){.topic = topic,
                                 .tps = group_tps(m->b, m->a, m->out->group, topic),
                                 .trend = trends_get(stats_trends(m->b->stats), m->out->group, topic)};
    t->trend.held_by = group_held_by(m->b, m->out->group);
    return t;
}

static bool add_topic(struct measuring *m, struct str topic, int queues)
{
    struct topic_progress *t = new_topic(m, topic);
    t->queues = arena_alloc(m->a, ((size_t)queues + 1) * sizeof *t->queues);
    for (int i = 0; t->queues && i < queues; i++)
        t->queues[t->queue_count++] =
            queue_progress(m->b, m->out->group, (struct message_queue){topic, str_from(m->b->conf->brokerName), i},
                           m->blocker_id, m->a);
    return t->queues != NULL;
}

static void add_parent(struct measuring *m, struct lite_parent_sum *s)
{
    struct topic_progress *t = new_topic(m, s->sum.queue.topic);
    if (s->oldest_queue)
        s->sum.waits_ms = waits_ms(m->b, cq_topic(s->oldest_queue), MSG_LMQ_QUEUE_ID, s->oldest);
    t->queues = &s->sum;
    t->queue_count = 1;
}

/* Adds the topics in which the group has offsets, as far as they exist and `wanted` is true for them. */
static bool add_known(struct measuring *m, bool (*wanted)(const struct topic *t))
{
    if (!find_known(m) || !make_room(m, 0))
        return false;
    for (size_t i = 0; i < m->known_count; i++) {
        const struct topic *t =
            group_consumes(m->b, m->out->group, m->known[i]) ? topic_find(m->b->topics, m->known[i]) : NULL;
        if (t && wanted(t) && !add_topic(m, m->known[i], t->read_queues))
            return false;
    }
    for (struct lite_parent_sum *s = m->lite; s; s = s->next) {
        const struct topic *t = topic_find(m->b->topics, s->sum.queue.topic);
        if (t && wanted(t))
            add_parent(m, s);
    }
    return true;
}

static bool add_named_topic(struct measuring *m, const struct progress_args *args, struct str topic)
{
    const struct topic *t =
        args->even_unsubscribed || group_consumes(m->b, args->group, topic) ? topic_find(m->b->topics, topic) : NULL;
    int32_t end = args->even_unsubscribed && args->whole_lag ? unread_queues_end(m->b, topic) : 0;
    return t == NULL || add_topic(m, topic, end ? end : t->read_queues);
}

static bool add_named(struct measuring *m, const struct progress_args *args)
{
    if ((args->whole_lag && !find_known(m)) || !make_room(m, args->topic_count))
        return false;
    for (size_t i = 0; i < args->topic_count; i++) {
        struct lite_parent_sum *s = lite_sum_of(m, args->topics[i]);
        if (s)
            add_parent(m, s);
        else if (!add_named_topic(m, args, args->topics[i]))
            return false;
    }
    for (size_t i = 0; i < m->known_count; i++) {
        struct str popped = pop_normal_topic(m->known[i], args->group);
        if (!str_eq(popped, m->known[i]) && str_among(args->topics, args->topic_count, popped) &&
            !add_named_topic(m, args, m->known[i]))
            return false;
    }
    return true;
}

/* Nobody can consume a standby, so a group has no lag there. */
static bool is_at_home(const struct topic *t)
{
    return atomic_load(&t->mirror_role) != MIRROR_STANDBY;
}

static bool list_elsewhere(struct measuring *m)
{
    struct group_progress *g = m->out;
    g->elsewhere = arena_alloc(m->a, (m->known_count + 1) * sizeof *g->elsewhere);
    for (size_t i = 0; g->elsewhere && i < m->known_count; i++) {
        const struct topic *t = topic_find(m->b->topics, m->known[i]);
        if (t && !is_at_home(t))
            g->elsewhere[g->elsewhere_count++] = m->known[i];
    }
    return g->elsewhere != NULL;
}

bool consume_progress(struct broker *b, const struct caller *c, const struct progress_args *args, struct arena *a,
                      struct group_progress *out, struct refusal *no)
{
    struct measuring m = {.b = b, .a = a, .out = out, .blocker_id = args->blocker_id};
    *out = (struct group_progress){.group = args->group, .has_trends = trends_are_known(stats_trends(b->stats))};
    out->is_deleted = offset_group_is_deleted(b->offsets, b->groups, args->group);
    for (size_t i = 0; args->topics && i < args->topic_count; i++)
        if (!caller_may(c, MAY_GET, RESOURCE_TOPIC, args->topics[i], no))
            return false;
    if (!caller_may(c, MAY_GET, RESOURCE_GROUP, args->group, no))
        return false;
    return (args->topics ? add_named(&m, args) : add_known(&m, is_at_home) && list_elsewhere(&m)) ||
           no_memory(args->group, no);
}

/* ---- all groups ---- */

static bool is_any(const struct topic *t)
{
    return true;
}

static bool is_ordered(const struct topic *t)
{
    return atomic_load(&t->order);
}

static bool measure_each(struct broker *b, const struct str *groups, size_t n, bool (*wanted)(const struct topic *t),
                         struct arena *a, struct group_progress **out, struct refusal *no)
{
    *out = arena_alloc(a, (n + 1) * sizeof **out);
    if (*out == NULL)
        return refuse(no, REFUSED_SYSTEM_ERROR, "out of memory for the progress of %zu groups", n);
    for (size_t i = 0; i < n; i++) {
        struct measuring m = {.b = b, .a = a, .out = &(*out)[i]};
        *m.out = (struct group_progress){.group = groups[i]};
        if (!add_known(&m, wanted))
            return no_memory(groups[i], no);
    }
    return true;
}

bool consume_progress_all(struct broker *b, const struct caller *c, bool only_ordered_topics, struct arena *a,
                          struct group_progress **out, size_t *n, struct refusal *no)
{
    struct str *groups;
    if (!caller_may(c, MAY_GET, RESOURCE_CLUSTER, STR_NULL, no))
        return false;
    group_names(b->groups, a, &groups, n);
    return measure_each(b, groups, *n, only_ordered_topics ? is_ordered : is_any, a, out, no);
}

struct unconfigured_search {
    struct broker *b;
    struct map found;
    bool failed;
};

static bool note_unconfigured(void *arg, const struct offset_row *row)
{
    struct unconfigured_search *s = arg;
    if (!msg_is_lmq(row->group) && group_known(s->b->groups, row->group) == NULL && !group_is_system(row->group))
        s->failed = !map_put(&s->found, row->group, s, NULL);
    return !s->failed;
}

bool consume_progress_unconfigured(struct broker *b, const struct caller *c, struct arena *a,
                                   struct group_progress **out, size_t *n, struct refusal *no)
{
    struct unconfigured_search s = {.b = b};
    if (!caller_may(c, MAY_GET, RESOURCE_CLUSTER, STR_NULL, no))
        return false;
    offset_each_row(b->offsets, note_unconfigured, &s);
    struct str *groups = arena_alloc(a, (s.found.count + 1) * sizeof *groups);
    *n = 0;
    for (struct map_slot *slot = NULL; groups && (slot = map_next(&s.found, slot));)
        s.failed |= str_is_null(groups[(*n)++] = arena_str(a, slot->key));
    map_free(&s.found, NULL);
    if (groups == NULL || s.failed)
        return refuse(no, REFUSED_SYSTEM_ERROR, "out of memory for the groups that have only offsets");
    return measure_each(b, groups, *n, is_any, a, out, no);
}

bool new_dead_letters(struct broker *b, struct arena *a, struct stats_count **out, size_t *n)
{
    *out = stats_hour_counts(b->stats, STATS_DLQ_PUT_NUMS, a, n);
    return *out != NULL;
}

/* ---- points in time ---- */

static struct queue_time_span time_span(struct broker *b, struct str group, struct message_queue queue)
{
    int64_t first = queue_min_offset(b, queue.topic, queue.id), end = queue_max_offset(b, queue.topic, queue.id);
    int64_t consumed = offset_query(b->offsets, group, queue.topic, queue.id);
    struct queue_time_span span = {
        .queue = queue,
        .first_ms = queue_message_time(b, queue.topic, queue.id, first),
        .last_ms = queue_message_time(b, queue.topic, queue.id, end - 1),
    };
    span.consumed_ms = consumed > 0 ? queue_message_time(b, queue.topic, queue.id, consumed - 1) : span.first_ms;
    if (consumed < end) {
        int64_t next_ms = queue_message_time(b, queue.topic, queue.id, consumed < 0 ? first : consumed);
        span.delay_ms = next_ms > 0 ? clock_wall_ms() - next_ms : 0;
    }
    return span;
}

bool consume_time_spans(struct broker *b, const struct caller *c, struct str group, struct str topic, struct arena *a,
                        struct queue_time_span **out, size_t *n, struct refusal *no)
{
    if (!caller_may(c, MAY_GET, RESOURCE_TOPIC, topic, no) || !caller_may(c, MAY_GET, RESOURCE_GROUP, group, no))
        return false;
    const struct topic *t = topic_require(b, topic, no);
    if (t == NULL)
        return false;
    *n = (size_t)t->write_queues;
    *out = arena_alloc(a, (*n + 1) * sizeof **out);
    if (*out == NULL)
        return refuse(no, REFUSED_SYSTEM_ERROR, "out of memory for %zu queues", *n);
    for (size_t i = 0; i < *n; i++)
        (*out)[i] = time_span(b, group, (struct message_queue){topic, str_from(b->conf->brokerName), (int32_t)i});
    return true;
}
