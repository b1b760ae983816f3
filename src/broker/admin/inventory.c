/*
 * The inventory follows the way of a message, so that one which moves meanwhile is found at its next station:
 *
 *   1. Half messages. A commit stores a delayed message, or one in its queue.
 *   2. Delayed messages, which go to their queues.
 *   3. The queues of the topics. Who is owed which message there is the rule of retention (ha/claims.h).
 *   4. Retry topics, and then pops. A pop that is not acknowledged becomes a retry again, so redelivery pauses for this step.
 */
#include "broker/admin/inventory.h"

#include "base/array.h"
#include "base/map.h"
#include "base/minmax.h"
#include "broker/broker_int.h"
#include "broker/client/consumer_manager.h"
#include "broker/ha/claims.h"
#include "broker/ha/long_lived.h"
#include "broker/lane/lanes.h"
#include "broker/loop/broker_loop.h"
#include "broker/offset/consumer_offset.h"
#include "broker/offset/queue_offset.h"
#include "broker/pop/pop_int.h"
#include "broker/pop/pop_revive.h"
#include "broker/topic/topic_manager.h"
#include "message/multi_dispatch.h"
#include "message/topic_names.h"
#include "os/clock.h"

#include <stdlib.h>

/* What the claims say about one queue. */
struct claimed {
    int64_t held;    /* the lowest offset that somebody is still owed; INT64_MAX: nobody holds the queue */
    int64_t fetched; /* the messages below it are read, if nobody holds the queue */
    struct str group;
};

struct queue_search {
    struct inventory *c;
    struct map claimed; /* address of a queue -> struct claimed */
    struct cq **queues;
    size_t count, cap;
    bool failed;
};

static bool is_lite_parent(struct broker *b, struct str name)
{
    const struct topic *t = topic_settings(b->topics, name);
    return t && atomic_load(&t->messages) == TOPIC_LITE;
}

static bool broadcasts(struct broker *b, struct str group)
{
    struct consumer_group_info info;
    return consumer_group_live(b->consumers, group, &info) && info.model == MODEL_BROADCASTING;
}

static size_t find_broadcasters(struct inventory *c, struct str topic, struct str **groups)
{
    size_t all, n = 0;
    consumer_groups_of_topic(c->b->consumers, topic, c->arena, groups, &all);
    for (size_t i = 0; i < all; i++)
        if (broadcasts(c->b, (*groups)[i]))
            (*groups)[n++] = (*groups)[i];
    return n;
}

/* ---- claims ---- */

static struct str address_of(const struct cq *const *q)
{
    return str_make((const char *)q, sizeof(struct cq *));
}

static void note_claim(void *arg, const struct claim *claim)
{
    struct queue_search *s = arg;
    struct broker *b = s->c->b;
    struct claimed *k = map_get(&s->claimed, address_of(&claim->q));
    if (k == NULL) {
        k = arena_alloc(s->c->arena, sizeof *k);
        if (k == NULL || !map_put(&s->claimed, address_of(&claim->q), k, NULL)) {
            s->failed = true;
            return;
        }
        *k = (struct claimed){INT64_MAX};
    }
    int64_t offset = claim->offset;
    if (claim->kind == CLAIM_FETCHED)
        k->fetched = max_i64(k->fetched, offset);
    if (claim->kind != CLAIM_HOLDS || offset >= k->held || (claim->group.len && broadcasts(b, claim->group)))
        return;
    /* A lane is owed only its own messages. The offset passes those that are proven to be foreign. */
    struct cq *q = store_queue(b->store, cq_topic(claim->q), cq_id(claim->q), false);
    if (q && claim->group.len && offset < cq_max(q))
        (void)lane_count_foreign(b, claim->group, q, &offset, cq_max(q));
    if (offset >= k->held)
        return;
    k->held = offset;
    k->group = offset < cq_next(claim->q) ? arena_str(s->c->arena, claim->group) : STR_NULL;
}

static void note_queue(void *arg, struct cq *q)
{
    struct queue_search *s = arg;
    if (cq_next(q) <= cq_min(q))
        return;
    if (ARRAY_ROOM(s->queues, &s->cap, s->count + 1))
        s->queues[s->count++] = q;
    else
        s->failed = true;
}

/* Finds the queues of a topic, or of all, that have messages, and then their claims: a new queue must not seem unclaimed. */
static void search(struct queue_search *s, struct str topic)
{
    struct broker *b = s->c->b;
    if (topic.ptr)
        store_each_queue_of(b->store, topic, note_queue, s);
    else
        store_each_queue(b->store, note_queue, s);
    s->failed |= claims_of_offsets(b, topic, note_claim, s) != OFFSETS_KNOWN;
}

static struct claimed claims_on(const struct queue_search *s, const struct cq *q)
{
    const struct claimed *k = map_get(&s->claimed, address_of(&q));
    return k ? *k : (struct claimed){INT64_MAX};
}

static bool end_search(struct queue_search *s)
{
    map_free(&s->claimed, NULL);
    free(s->queues);
    return !s->failed;
}

/* ---- the queues of topics ---- */

/* Finds the first message that is within its retention, and when the last one's ends (0: never). */
static bool find_kept(struct broker *b, struct cq *q, int64_t kept_ms, int64_t *from, int64_t *until_ms)
{
    const int64_t now_ms = clock_wall_ms(), min = cq_min(q), end = cq_next(q);
    const int64_t stored_ms = queue_message_time(b, cq_topic(q), cq_id(q), end - 1);
    const int64_t last_ms = stored_ms > 0 ? stored_ms : now_ms; /* it may not be visible yet */
    *from = min;
    *until_ms = kept_ms < RETENTION_FOR_EVER ? last_ms + kept_ms : 0;
    if (retention_may_go(kept_ms, last_ms, now_ms)) {
        *from = end;
        return true;
    }
    const int64_t cutoff_ms = retention_cutoff(kept_ms, now_ms);
    if (cutoff_ms > 0 && store_offset_by_time(b->store, q, cutoff_ms, false, from) != READ_FOUND)
        return false;
    *from = min_i64(max_i64(*from, min), end - 1);
    return true;
}

static void add_kept(struct inventory *c, struct cq *q, enum remains_kind kind, int64_t from, int64_t to,
                     struct remains_part p)
{
    struct kept_range *range = from < to ? arena_alloc(c->arena, sizeof *range) : NULL;
    if (range == NULL)
        return;
    *range = (struct kept_range){c->kept, q, from};
    c->kept = range;
    p.messages = to - from;
    remains_add(&c->remains, kind, p);
}

static bool has_promise(const struct topic *t, const struct retention_defaults *d)
{
    /* That the table lacks a topic is no proof that it was deleted, and a compaction topic keeps its keys for good. */
    if (t == NULL || atomic_load(&t->compacted))
        return true;
    return retention_own_ms((struct retention_terms){atomic_load(&t->retention_ms), atomic_load(&t->reserve_hours)},
                            d) >= 0;
}

/* parent: the topic whose retention counts. The messages of a lite topic are in its parent's queues, too. */
static bool count_queue(struct inventory *c, struct cq *q, struct str parent, struct claimed k)
{
    struct broker *b = c->b;
    const struct topic *t = topic_settings(b->topics, parent);
    const struct retention_defaults defaults = long_lived_defaults(b);
    const int64_t end = cq_next(q), held = min_i64(max_i64(k.held, cq_min(q)), end);
    const bool is_dead = topic_is_dead_letter(parent), is_lite = msg_is_lmq(cq_topic(q));
    const int64_t kept_ms =
        t && atomic_load(&t->compacted) ? RETENTION_FOR_EVER : long_lived_kept_ms(b, parent, &defaults);
    struct remains_part p = {.topic = arena_str(c->arena, parent)};
    struct str *groups;
    int64_t from;
    if (!is_dead)
        remains_add(&c->remains, REMAINS_UNREAD, (struct remains_part){end - held, 0, p.topic, k.group});
    if (msg_is_lmq(parent)) /* its messages count in the topic to which they were sent */
        return true;
    if (!find_kept(b, q, kept_ms, &from, &p.until_ms))
        return false;
    const bool is_broadcast = !is_lite && from < end && find_broadcasters(c, parent, &groups) > 0;
    if (is_broadcast)
        remains_add(&c->remains, REMAINS_BROADCAST, (struct remains_part){end - from, p.until_ms, p.topic, groups[0]});
    if (has_promise(t, &defaults)) {
        if (!is_lite)
            add_kept(c, q, REMAINS_RETAINED, from, end, p);
        return true;
    }
    if (is_dead) /* those that were not resent stay for good */
        add_kept(c, q, REMAINS_RETAINED, held, end, (struct remains_part){.topic = p.topic});
    int64_t read = held;
    if (k.held == INT64_MAX && !is_broadcast && !is_dead && (is_lite || !is_lite_parent(b, parent)))
        read = min_i64(max_i64(k.fetched, from), end);
    remains_add(&c->remains, REMAINS_UNCLAIMED, (struct remains_part){held - read, p.until_ms, p.topic});
    if (!is_lite)
        add_kept(c, q, REMAINS_READ, from, read, p);
    return true;
}

static bool count_topics(struct inventory *c)
{
    struct broker *b = c->b;
    struct queue_search s = {c};
    search(&s, c->topic.ptr && !is_lite_parent(b, c->topic) ? c->topic : STR_NULL);
    for (size_t i = 0; i < s.count && !s.failed; i++) {
        struct str name = cq_topic(s.queues[i]), parent, lite;
        if (msg_lite_parse(name, &parent, &lite))
            name = parent;
        if ((c->topic.ptr && !str_eq(name, c->topic)) || topic_is_retry(name) || claims_count_as_read(b, name))
            continue;
        s.failed = !count_queue(c, s.queues[i], name, claims_on(&s, s.queues[i]));
    }
    return end_search(&s);
}

/* ---- retries ---- */

/* A group has one retry topic for all that it pulls, and one for each topic that it pops. */
static void search_retries(struct queue_search *s)
{
    struct inventory *c = s->c;
    struct str *known, *live, group;
    size_t n_known, n_live;
    char name[RETRY_TOPIC_SIZE];
    offset_groups_of(c->b->offsets, c->topic, c->arena, &known, &n_known);
    consumer_groups_of_topic(c->b->consumers, c->topic, c->arena, &live, &n_live);
    for (size_t i = 0; i < n_known; i++)
        search(s, retry_topic_name(name, known[i], STR_NULL, POP_NORMAL));
    for (size_t i = 0; i < n_live; i++)
        if (!str_among(known, n_known, live[i]))
            search(s, retry_topic_name(name, live[i], STR_NULL, POP_NORMAL));
    for (const struct topic *t = NULL; (t = topic_next_retry(c->b->topics, c->topic, t, &group));)
        search(s, t->name);
}

static bool count_retries(struct inventory *c)
{
    struct queue_search s = {c};
    if (c->topic.ptr)
        search_retries(&s);
    else
        search(&s, STR_NULL);
    for (size_t i = 0; i < s.count && !s.failed; i++) {
        struct cq *q = s.queues[i];
        const struct claimed k = claims_on(&s, q);
        const int64_t from = max_i64(k.held, cq_min(q));
        struct remains_part p = {cq_next(q) - from};
        if (!topic_is_retry(cq_topic(q)) || p.messages <= 0)
            continue;
        if (c->topic.ptr && !str_eq(pop_normal_topic(cq_topic(q), k.group), c->topic))
            s.failed = !inventory_queue(c, q, from, &p);
        p.topic = c->topic.ptr ? c->topic : cq_topic(q);
        p.group = k.group;
        remains_add(&c->remains, REMAINS_RETRIES, p);
    }
    return end_search(&s);
}

static bool count_failed(struct inventory *c)
{
    pop_revive_hold(c->b->revive);
    bool ok = count_retries(c) && inventory_popped(c);
    /* The retries of a closed lane move to its base group, which may have been counted before it. */
    if (ok && c->remains.of[REMAINS_RETRIES].messages == 0)
        ok = count_retries(c);
    pop_revive_release(c->b->revive);
    return ok;
}

bool inventory_take(struct inventory *c, struct refusal *no)
{
    struct broker *b = c->b;
    if (!broker_is_master(b))
        return refuse(no, REFUSED_SYSTEM_ERROR, "this broker is a slave: ask its master");
    if (c->topic.ptr)
        c->broadcaster_count = find_broadcasters(c, c->topic, &c->broadcasters);
    bool ok = b->pop && b->pop->revive_topic && lanes_are_known(b->lanes) && inventory_half(c);
    broker_loops_settle(b); /* a commit may be in the batch of a loop */
    ok = ok && inventory_delayed(c) && count_topics(c) && count_failed(c);
    return (ok && arena_ok(c->arena)) ||
           refuse(no, REFUSED_SYSTEM_BUSY,
                  "%s cannot count its messages now, as some cannot be read or are not confirmed; try again",
                  b->conf->brokerName);
}
