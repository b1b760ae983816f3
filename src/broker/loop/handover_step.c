/*
 * The phases of a hand-over, when members have joined, left or been retired:
 *
 *   steady     the list stays as it is, until all brokers of the group have seen the same change
 *   draining   pulls get nothing, so the members finish what they have. Each pull brings the newest offset
 *   settling   all brokers are drained, or handover.limit has passed. The new list is shown, and once all brokers show
 *              it, the members are notified. Pulls get messages again when the members have divided the queues
 *
 * Members ask any broker for the list, and two different lists leave queues without an owner. So each broker follows at once
 * one that is ahead (handover_others.c). When in doubt they all come back to the list of the connected members: a
 * retirement ends unless all brokers have it, and nothing is held back unless all take part.
 *
 * While the members stay the same, nothing depends on the other brokers, so they are not asked.
 */
#include "broker/loop/handover_int.h"

#include "base/log.h"
#include "base/map_value.h"
#include "broker/client/clients.h"
#include "broker/counts/own_troubles.h"
#include "broker/loop/wait_list.h"
#include "broker/offset/consumer_offset.h"
#include "broker/topic/topic_manager.h"
#include <stdio.h>
#include <stdlib.h>

enum {
    BUSY_MS = 100, /* between the steps of a hand-over. After one of them, reads that had begun have ended */
    IDLE_MS = 1000,
    ASK_MS = 5000,    /* between requests to a broker that has had an obstacle for NEW_MS */
    NEW_MS = 35000,   /* time in which clients find a new master */
    SETTLE_MS = 1500, /* Java's clients divide the queues at most once a second */
    DIVIDE_MS = 1000, /* time for that after a member has got the list. Java's pull a new queue after half of it */
    TAKEN_MS = 500,   /* a queue has one owner when no other member has pulled it for so long */
    SETTLE_MAX_MS = 6000,
    SHARE = 3,          /* hand-overs take at most one part of so many of the time, */
    SAVINGS_MS = 60000, /* but what was not used in this time counts as well */
};

/* ---- what is in work ---- */

/* What a new master stores while nobody pulls a queue is not given out, so the end of such a queue is noted once. */
static const struct puller *puller_of(struct handover *h, const struct cq *q, int64_t now)
{
    struct puller *p = map_get(&h->pullers, KEY_OF(q));
    if (p == NULL && now - h->since_ms < NEW_MS && (p = map_value(&h->pullers, KEY_OF(q), sizeof *p)))
        *p = (struct puller){.given_end = cq_max(q), .is_unknown = true};
    return p;
}

/* Returns how many messages of the queue are given out and not committed, at most. *by: who has them; NULL: unknown. */
static int64_t in_queue(struct broker *b, struct handover *h, struct str topic, const struct cq *q, int64_t now,
                        struct known_member **by)
{
    const struct puller *p = puller_of(h, q, now);
    int64_t given = p && p->given_end < cq_max(q) ? p->given_end : cq_max(q);
    int64_t committed = offset_query(b->offsets, h->group->name, topic, cq_id(q));
    *by = p ? map_get(&h->by_conn, KEY_OF(p->conn)) : NULL;
    /* What a member had that has left will never be committed. A queue that nobody has pulled here may have been pulled
     * from the former master, which also forwards pulls. */
    bool is_held = *by || (p && now - p->last_ms < IDLE_MS) || ((!p || p->is_unknown) && now - h->since_ms < NEW_MS);
    committed = committed < 0 ? cq_min(q) : committed;
    return is_held && given > committed ? given - committed : 0;
}

/* Returns how many messages are in work. Sets `unfinished` of the listed members. Wakes waiting pulls, so that they
 * come again with their offsets. */
static int64_t in_work(struct broker *b, struct handover *h, int64_t now, struct arena *a)
{
    struct str *topics;
    size_t n = handover_topics(b, h, a, &topics);
    int64_t all = 0, of_anyone = 0;
    EACH_MEMBER(m, h)
        m->is.unfinished = m->is.listed ? 0 : m->is.unfinished;
    for (size_t i = 0; i < n; i++) {
        const struct topic *t = topic_find(b->topics, topics[i]);
        for (int32_t id = 0; t && id < t->read_queues; id++) {
            struct cq *q = store_queue(b->store, t->name, id, false);
            struct known_member *by = NULL;
            int64_t count = q ? in_queue(b, h, t->name, q, now, &by) : 0;
            if (by && !by->is.listed && by->is.retired)
                continue; /* it was taken out with these, and is not waited for again */
            *(by && by->is.listed ? &by->is.unfinished : &of_anyone) += count;
            all += count;
            if (q && h->phase == HANDOVER_DRAINING)
                arrival_wake(q);
        }
    }
    EACH_MEMBER(m, h)
        m->is.unfinished += m->is.listed ? of_anyone : 0;
    return all;
}

bool handover_awaits_pulls(struct broker *b, struct handover *h, int64_t now_ms, struct arena *a)
{
    struct str *topics = NULL;
    size_t n = now_ms - h->since_ms < NEW_MS ? handover_topics(b, h, a, &topics) : 0;
    bool awaits = false;
    for (size_t i = 0; i < n; i++) {
        const struct topic *t = topic_find(b->topics, topics[i]);
        for (int32_t id = 0; t && id < t->read_queues; id++) {
            const struct cq *q = store_queue(b->store, t->name, id, false);
            const struct puller *p = q ? puller_of(h, q, now_ms) : NULL;
            struct known_member *by;
            awaits |= p && p->last_ms == 0 && in_queue(b, h, t->name, q, now_ms, &by) > 0;
        }
    }
    return awaits;
}

/* ---- phases ---- */

static void notify(struct broker *b, struct handover *h, int64_t now, struct arena *a)
{
    struct consumer_client *clients;
    size_t n;
    consumer_clients(b->consumers, h->group->name, a, &clients, &n);
    for (size_t i = 0; i < n; i++)
        tell_consumer_ids_changed(b, h->group->name, &clients[i]);
    h->told = arena_ok(a);
    h->resume_ms = now + SETTLE_MS;
}

static void show(struct broker *b, struct handover *h, int64_t now, struct arena *a)
{
    int64_t left = in_work(b, h, now, a);
    EACH_MEMBER(m, h) {
        m->is.listed = handover_wants(&m->is);
        m->is.has_asked = false;
    }
    h->listed_ms = now;
    h->told = h->all_same_list = false;
    if (h->phase == HANDOVER_STEADY) {
        notify(b, h, now, a);
        return;
    }
    h->phase = HANDOVER_SETTLING;
    LOG(left ? LOG_WARN : LOG_INFO, "broker",
        "group %.*s hands its queues over after %lld ms, with %lld messages in work", STR_ARG(h->group->name),
        (long long)(now - h->began_ms), (long long)left);
}

static void resume(struct handover *h, int64_t now)
{
    int64_t earliest = h->began_ms - SAVINGS_MS;
    if (h->phase != HANDOVER_STEADY)
        h->rested_ms = (h->rested_ms > earliest ? h->rested_ms : earliest) + SHARE * (now - h->began_ms);
    h->phase = HANDOVER_STEADY;
    h->drained = false;
}

/* A change waits while the group has used its share of the time, but not one that has left queues without an owner. */
static void be_steady(struct broker *b, struct handover *h, const struct others *o, int64_t now, struct arena *a)
{
    const struct tally t = handover_tally(h);
    int64_t limit = h->group->handover_limit_ms;
    if (t.changing == 0 || o->agree)
        h->agreed_ms = now;
    if (t.changing && o->agree && (o->draining || now >= h->rested_ms)) {
        h->phase = HANDOVER_DRAINING;
        h->began_ms = now;
        h->hold_until_ms = now + limit + SETTLE_MAX_MS;
    } else if (now - h->agreed_ms >= limit || (t.gone && o->agree)) {
        show(b, h, now, a);
    }
}

static void drain(struct broker *b, struct handover *h, const struct others *o, int64_t now, struct arena *a)
{
    h->drained = in_work(b, h, now, a) == 0 && arena_ok(a) && now - h->began_ms >= BUSY_MS;
    if (handover_tally(h).changing == 0)
        resume(h, now);
    else if ((h->drained && o->agree && o->drained) || now - h->began_ms >= h->group->handover_limit_ms)
        show(b, h, now, a);
}

/* Members divide one topic after the other, so one that has asked for the list may still have its former queues. Then
 * it and the new owner take turns in pulling them. */
static void settle(struct broker *b, struct handover *h, const struct others *o, int64_t now, struct arena *a)
{
    if (!h->told && (o->same_list || now - h->listed_ms >= IDLE_MS))
        notify(b, h, now, a);
    if (handover_tally(h).not_asked && h->resume_ms < now + DIVIDE_MS)
        h->resume_ms = now + DIVIDE_MS;
    bool divided = now >= h->resume_ms && now - h->taken_ms >= TAKEN_MS;
    if (h->told && (divided || now - h->listed_ms >= SETTLE_MAX_MS))
        resume(h, now);
}

static void advance(struct broker *b, struct handover *h, const struct others *o, int64_t now, struct arena *a)
{
    static void (*const phases[HANDOVER_PHASES])(struct broker *, struct handover *, const struct others *, int64_t,
                                                 struct arena *) = {be_steady, drain, settle};
    struct tally t = handover_tally(h);
    bool is_off = h->obstacle[0] != 0;
    if (is_off || (t.wanted + t.listed == 0 && now - h->listed_ms >= HANDOVER_ALL_RETIRED_MS)) {
        EACH_MEMBER(m, h)
            handover_end_retirement(h, m, is_off ? h->obstacle : "the group has no other consumer");
        resume(h, now);
        t = handover_tally(h);
    }
    if ((t.changing && (is_off || o->ahead || t.gone == t.listed)) || (is_off && !h->told))
        show(b, h, now, a);
    else
        phases[h->phase](b, h, o, now, a);
}

/* ---- steps ---- */

static bool is_busy(const struct handover *h)
{
    return h->phase != HANDOVER_STEADY || handover_tally(h).changing;
}

/* Steps are due at multiples of their period, so that those of all groups share their requests. */
static void rest(struct handover *h, int64_t now, int64_t period_ms)
{
    h->due_ms = now - now % period_ms + period_ms;
}

static void finish_step(struct broker *b, struct handover *h, const struct others *o, int64_t now, struct arena *a)
{
    h->all_agree = o->agree && handover_tally(h).changing;
    h->all_same_list = o->same_list;
    advance(b, h, o, now, a);
    rest(h, now, is_busy(h) ? BUSY_MS : IDLE_MS);
}

/* Returns what the other brokers have to be asked before the step can be finished; NULL: nothing is left to do. */
static struct handover_inquiry *begin_step(struct broker *b, struct handover *h, const char *own, int64_t now,
                                           struct arena *a, struct arena *kept)
{
    rest(h, now, BUSY_MS); /* if memory is short */
    if (!handover_refresh(b, h, now, a))
        return NULL;
    const struct tally t = handover_tally(h);
    bool asks_all = h->must_ask || is_busy(h) || t.retired;
    bool asks_blamed = h->blamed[0] && (h->silent_ms || now - h->changed_ms < NEW_MS || now - h->asked_ms >= ASK_MS);
    if (own || t.connected == 0) {
        snprintf(h->obstacle, sizeof h->obstacle, "%s", own ? own : "");
        h->is_hearsay = h->must_ask = true; /* handover_get finds it anew */
    } else if (asks_all || asks_blamed) {
        struct handover_inquiry *q = arena_alloc(kept, sizeof *q);
        if (q)
            *q = (struct handover_inquiry){.handover = h, .whom = asks_all ? ASKS_ALL : ASKS_BLAMED};
        return q;
    }
    finish_step(b, h, &(struct others){0}, now, a);
    if (own) { /* when that ends, this broker begins like a new master */
        h->since_ms = 0;
        map_clear(&h->pullers, free);
        map_clear(&h->topics, NULL);
    }
    return NULL;
}

static void take_steps(struct broker *b, handover_ask_fn *ask, void *arg)
{
    struct arena a = {0}, kept = {0};
    struct handover_inquiry *all = NULL;
    int64_t now = clock_mono_ms();
    for (struct handover *h = b->handovers->first; h; h = h->next) {
        if (atomic_exchange(&h->changed, false)) {
            h->must_ask = true;
            h->changed_ms = now;
        } else if (now < h->due_ms) {
            continue;
        }
        const char *own = handover_own_obstacle(b, h->group);
        pthread_mutex_lock(&h->lock);
        struct handover_inquiry *q = begin_step(b, h, own, now, &a, &kept);
        pthread_mutex_unlock(&h->lock);
        arena_reset(&a);
        if (q) {
            q->next = all;
            all = q;
        }
    }
    for (const struct handover_inquiry *q = handover_inquire(b, all, ask, arg, &kept) ? all : NULL; q; q = q->next) {
        struct handover *h = q->handover;
        pthread_mutex_lock(&h->lock);
        h->asked_ms = now = clock_mono_ms();
        h->must_ask = false;
        const struct others o = handover_judge(q, now);
        finish_step(b, h, &o, now, &a);
        pthread_mutex_unlock(&h->lock);
        arena_reset(&a);
    }
    arena_free(&a);
    arena_free(&kept);
}

static void find_notes(struct broker *b, struct handover *h, struct arena *a, const char **off, const char **retired)
{
    pthread_mutex_lock(&h->lock);
    if (h->obstacle[0] && h->members.count && h->group->handover_limit_ms && !broker_is_slave(b))
        *off = arena_printf(a, "group %.*s: %s", STR_ARG(h->group->name), h->obstacle);
    EACH_MEMBER(m, h)
        if (m->is.retired && m->is.connected)
            *retired = arena_printf(a, "%.*s of group %.*s", STR_ARG(m->is.id), STR_ARG(h->group->name));
    pthread_mutex_unlock(&h->lock);
}

int64_t handovers_step(struct broker *b, handover_ask_fn *ask, void *arg)
{
    struct arena notes = {0};
    const char *off = NULL, *retired = NULL;
    take_steps(b, ask, arg);
    int64_t next = clock_mono_ms() + IDLE_MS;
    for (struct handover *h = b->handovers->first; h; h = h->next) {
        find_notes(b, h, &notes, &off, &retired);
        next = h->due_ms < next ? h->due_ms : next;
    }
    own_trouble(b, TROUBLE_HANDOVER_OFF, off);
    own_trouble(b, TROUBLE_CONSUMER_RETIRED, retired);
    arena_free(&notes);
    next -= clock_mono_ms();
    return next > 0 ? next : 0;
}
