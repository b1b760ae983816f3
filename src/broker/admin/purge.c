#include "broker/admin/purge.h"

#include "base/log.h"
#include "broker/admin/balance.h"
#include "broker/admin/topic_admin.h"
#include "broker/broker_int.h"
#include "broker/client/consumer_manager.h"
#include "broker/discard/discard_consumers.h"
#include "broker/ha/kept.h"
#include "broker/ha/replicas.h"
#include "broker/offset/consumer_offset.h"
#include "broker/pop/pop_in_flight.h"
#include "broker/topic/topic_floor.h"
#include "message/topic_names.h"
#include "os/thread.h"
#include "store/read/query.h"

enum { AHEAD_MS = 600000 /* by how much the clock of a tool or another region may be ahead */ };

static pthread_mutex_t purging = PTHREAD_MUTEX_INITIALIZER; /* a purge begins with the last one */

struct purging {
    struct broker *b;
    struct floor_rule rule;
    struct str *groups;
    size_t group_count;
    struct purge_counts *out;
    struct str ends; /* of the order */
    bool unread, too_far;
};

const char *purge_obstacle(struct broker *b, struct str topic, struct arena *a)
{
    const struct topic *t = topic_settings(b->topics, topic);
    struct topic_config config;
    if (t == NULL || t->system || !topic_config_of(b->topics, topic, a, &config))
        return "it is a system topic or a light message queue";
    return topic_floor_obstacle(&config);
}

static bool check(struct broker *b, const struct topic *t, const struct purge_order *order, struct arena *a,
                  struct refusal *no)
{
    const char *why = purge_obstacle(b, t->name, a);
    if (why)
        return refuse(no, REFUSED_INVALID_PARAMETER, "topic %s cannot be purged: %s", t->name.ptr, why);
    if (order->before_ms < 0 || order->before_ms > clock_wall_ms() + AHEAD_MS)
        return refuse(no, REFUSED_INVALID_PARAMETER,
                      "topic %s is not purged: the time is in the future. Leave it out to purge all that is stored",
                      t->name.ptr);
    return broker_is_master(b) ||
           refuse(no, REFUSED_SYSTEM_ERROR, "topic %s is not purged: broker %s has no master at the moment",
                  t->name.ptr, b->conf->brokerName);
}

/* Returns a purge that includes the last one. Later messages have a later time: a mirror goes by that. */
static struct topic_purge next_purge(struct broker *b, struct topic_purge last, const struct purge_order *order)
{
    const int64_t before_ms = order->before_ms;
    int64_t now = clock_wall_ms(), newest = store_last_time(b->store);
    int64_t time = before_ms ? before_ms - 1 : now > newest ? now : newest;
    if (before_ms && time <= last.time_ms)
        return last;
    thread_sleep_ms(2);
    int64_t end = store_queued_end(b->store);
    if (before_ms && order->log_end > 0 && order->log_end < end)
        end = order->log_end > last.log_end ? order->log_end : last.log_end;
    return (struct topic_purge){end, time > last.time_ms ? time : last.time_ms};
}

static int64_t end_of(struct str ends, int32_t queue_id)
{
    int32_t id;
    int64_t end;
    for (struct str one, text; str_split(&ends, ',', &one);)
        if (str_split(&one, ':', &text) && str_to_i32(text, &id) && id == queue_id && str_to_i64(one, &end))
            return end;
    return 0;
}

static void count(void *arg, struct cq *q)
{
    struct purging *p = arg;
    int64_t floor, min = cq_min(q);
    p->unread |= !store_floor_of_purge(p->b->store, q, p->rule.purge, &floor);
    floor = floor > min ? floor : min;
    p->too_far |= p->ends.len && floor > min && floor > end_of(p->ends, cq_id(q));
    p->out->purged += floor - min;
    p->out->left += cq_max(q) - floor;
}

/* Running consumers pass the floor themselves. The others would seem to lag once the log has expired. */
static void hide(void *arg, struct cq *q)
{
    struct purging *p = arg;
    struct broker *b = p->b;
    p->unread |= !store_floor_update(b->store, q, &p->rule, true);
    int64_t floor = cq_purged(q);
    for (const struct str *g = p->groups; g < p->groups + p->group_count; g++) {
        int64_t committed = offset_query(b->offsets, *g, cq_topic(q), cq_id(q));
        if (committed < 0 || committed >= floor || consumer_group_live(b->consumers, *g, NULL))
            continue;
        discard_reset(b, *g, cq_topic(q), cq_id(q), floor);
        offset_commit(b->offsets, *g, cq_topic(q), cq_id(q), floor);
    }
}

static bool purge(struct purging *p, const struct topic *t, const struct purge_order *order, bool only_counts,
                  struct refusal *no)
{
    struct broker *b = p->b;
    struct err err;
    const struct topic_purge next = next_purge(b, topic_limits_of(b->topics, t).purge, order);
    /* So the log keeps its length, and all that is purged is visible to the count. */
    if (!store_wait_flushed(b->store, next.log_end) || !replicas_await(b->replicas, next.log_end))
        return refuse(no, REFUSED_SYSTEM_BUSY,
                      "topic %s is not purged: the disk or the replicas lack the newest messages. Try again later",
                      t->name.ptr);
    p->rule.purge = next;
    p->out->before_ms = next.time_ms + 1;
    p->out->log_end = next.log_end;
    topic_each_floor(b->topics, t, count, p);
    if (p->unread)
        return refuse(no, REFUSED_SYSTEM_ERROR,
                      "topic %s is not purged: its messages cannot be read now. Try again later", t->name.ptr);
    if (p->too_far)
        return refuse(no, REFUSED_SYSTEM_ERROR,
                      "topic %s is not purged: other messages of that time would go too. They are new or damaged, or "
                      "in a queue that cannot be read",
                      t->name.ptr);
    if (only_counts)
        return true;
    if (topic_set_purge(b->topics, t->name, next, &err) || topic_sync(b->topics, &err))
        return refuse(no, REFUSED_SYSTEM_ERROR, "%s", err.text);
    const struct topic_limits limits = topic_limits_of(b->topics, t);
    p->rule = (struct floor_rule){limits.version, limits.purge, -1};
    topic_each_floor(b->topics, t, hide, p);
    topic_wake_consumers(b, t->name); /* an ordered pop may wait behind a purged message */
    LOG(LOG_INFO, "broker", "purged %lld messages of topic %s", (long long)p->out->purged, t->name.ptr);
    return discard_order_is_kept(b, no) && positions_are_kept(b, no);
}

static bool is_of_topic(void *topic, const struct pop_key *k)
{
    return !k->elsewhere && str_eq(pop_normal_topic(k->topic, k->group), *(const struct str *)topic);
}

/* Counts the retries of pops that are not in a retry topic yet. */
static int64_t invisible_retries(struct broker *b, struct str topic)
{
    struct pops_in_flight all;
    int64_t n = 0;
    if (pops_in_flight_list(b, is_of_topic, &topic, &all))
        for (size_t i = 0; i < all.count; i++)
            n += all.items[i].c.again ? all.items[i].c.count - (uint32_t)__builtin_popcount(all.items[i].c.acked) : 0;
    pops_in_flight_free(&all);
    return n;
}

bool topic_purge(struct broker *b, const struct caller *c, const struct purge_order *order, bool only_counts,
                 struct purge_counts *out, struct refusal *no)
{
    struct arena a = {0};
    struct purging p = {b, .out = out, .ends = order->ends};
    *out = (struct purge_counts){0};
    if (!caller_may(c, only_counts ? MAY_GET : MAY_DELETE, RESOURCE_TOPIC, order->topic, no))
        return false;
    const struct topic *t = topic_require(b, order->topic, no);
    bool done = t && check(b, t, order, &a, no);
    if (done) {
        offset_groups_of(b->offsets, t->name, &a, &p.groups, &p.group_count);
        pthread_mutex_lock(&purging);
        done = purge(&p, t, order, only_counts, no);
        pthread_mutex_unlock(&purging);
        out->retries = invisible_retries(b, t->name);
        for (size_t i = 0; i < p.group_count; i++)
            out->retries += group_open_retries(b, p.groups[i], t->name);
        out->delayed = timed_messages(b, t->name);
    }
    arena_free(&a);
    return done;
}
