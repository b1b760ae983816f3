/*
 * A crash costs each message that the process holds an attempt, so the count alone does not show which one is to blame.
 * A message that is about to run out of attempts that way therefore runs alone in its process, and the broker notes
 * that first. Only a message that comes back with this note becomes a dead letter without a result. RocketMQ's brokers
 * keep no such note.
 *
 * An application that keeps messages may be waiting for a full batch, which looks the same as slow work. So a lone run
 * holds it up only for a limited time, which doubles with each further attempt until slow work fits into it.
 */
#include "sdk/consumer/intake.h"

#include "base/log.h"
#include "base/minmax.h"
#include "message/attempts.h"
#include "os/clock.h"
#include "sdk/consumer/alone.h"
#include "sdk/consumer/consumer.h"

#include <assert.h>

enum {
    SECOND_MS = 1000,
    UNLIMITED = INT32_MAX,
    BATCH = 32,
    TURN_MS = 50,  /* how often a member looks whether it still has to wait for the others of its process */
    PATIENCE = 10, /* of a first lone run, in multiples of popInvisibleTime */
    DOUBLINGS_MAX = 20,
};

static void go_on_now(struct net_loop *l, struct net_timer *t)
{
    intake_go_on(LIST_ENTRY(t, crocket_consumer, intake.go_on));
}

void intake_init(struct intake *in)
{
    list_init(&in->waiting);
    list_init(&in->hungry);
    in->go_on.fn = go_on_now;
    alone_init();
}

void intake_end(crocket_consumer *k)
{
    struct intake *in = &k->intake;
    net_timer_cancel(consumer_loop(k), &in->go_on);
    alone_count_running(-in->counted);
    in->counted = 0;
    alone_count_filling(-(int64_t)in->is_filling);
    in->is_filling = false;
    alone_end_turn(in);
}

/* ---- how many ---- */

/* Returns how many messages were finished quickly in the last second. */
static int64_t pace(const crocket_consumer *k)
{
    const struct intake *in = &k->intake;
    int64_t now_ms = net_loop_now_ms(consumer_loop(k)), age = now_ms / SECOND_MS - in->second;
    int64_t overlap_ms = SECOND_MS - now_ms % SECOND_MS;
    if (age == 0)
        return in->quick + in->quick_before * overlap_ms / SECOND_MS;
    return age == 1 ? in->quick * overlap_ms / SECOND_MS : 0;
}

static void count_quick(struct intake *in, int64_t now_ms)
{
    int64_t second = now_ms / SECOND_MS;
    if (second != in->second) {
        in->quick_before = second == in->second + 1 ? in->quick : 0;
        in->quick = 0;
        in->second = second;
    }
    in->quick++;
}

static int64_t in_hand(const struct intake *in)
{
    return in->leases[LEASE_HANDLING] + in->leases[LEASE_PENDING];
}

/* Returns how many messages the application can work on at a time. Nothing is known of one that polls without a limit. */
static int64_t places(const crocket_consumer *k)
{
    if (k->intake.at_once)
        return k->intake.at_once;
    if (k->way != BY_HANDLER)
        return UNLIMITED;
    return (k->workers ? k->part.conf.consumeThreadMax : 1) + k->intake.leases[LEASE_PENDING];
}

/* An application that keeps messages without a limit may report no result until it has a full batch, so nothing can wait
 * for it. */
static bool can_run_alone(const crocket_consumer *k)
{
    bool keeps_messages = k->way != BY_HANDLER || k->part.conf.explicitAck || k->intake.has_pending;
    return k->intake.at_once || !keeps_messages;
}

/* Returns whether another consumer of the process runs a message alone, or waits to. */
static bool stands_back(const crocket_consumer *k)
{
    const struct intake *turn = alone_turn();
    return turn && turn != &k->intake && can_run_alone(k);
}

/* Returns how many more messages this member should hold; less than 0 if it holds too many. */
static int64_t room(const crocket_consumer *k)
{
    const struct intake *in = &k->intake;
    int64_t held = in->leases[LEASE_WAITING] + in_hand(in) + in->leases[LEASE_OVERDUE];
    if (in->alone)
        return 1 - held;
    return stands_back(k) ? -held : places(k) + pace(k) - held;
}

bool intake_has_surplus(const crocket_consumer *k)
{
    return room(k) < 0;
}

bool intake_has_plenty(const crocket_consumer *k, int64_t messages)
{
    return (places(k) == UNLIMITED || pace(k) >= messages) && room(k) - k->intake.reserved >= messages;
}

/* A member that has messages in stock waits until a pop is worth its request. */
static int64_t room_for_pop(const crocket_consumer *k)
{
    int64_t free = room(k) - k->intake.reserved;
    return free > 0 && free >= min_i64(pace(k) / 2, BATCH) ? free : 0;
}

int32_t intake_reserve(struct process_queue *q, int32_t most)
{
    struct intake *in = &q->k->intake;
    assert(q->reserved == 0);
    if (list_empty(&q->hungry))
        list_add_tail(&in->hungry, &q->hungry);
    if (in->hungry.next == &q->hungry)
        q->reserved = (int32_t)min_i64(room_for_pop(q->k), most);
    if (q->reserved)
        list_del(&q->hungry);
    in->reserved += q->reserved;
    return q->reserved;
}

void intake_release(struct process_queue *q)
{
    q->k->intake.reserved -= q->reserved;
    q->reserved = 0;
}

/* ---- messages that run alone ---- */

static void count_running(crocket_consumer *k)
{
    struct intake *in = &k->intake;
    int64_t running = can_run_alone(k) ? in_hand(in) : 0;
    if (running != in->counted)
        alone_count_running(running - in->counted);
    in->counted = running;
    bool is_filling = in->leases[LEASE_PENDING] > 0 && in_hand(in) < in->at_once;
    if (is_filling != in->is_filling)
        alone_count_filling(is_filling ? 1 : -1);
    in->is_filling = is_filling;
}

static bool is_process_clear_for(const struct intake *in)
{
    return alone_turn() == in && in_hand(in) == 0 && !alone_is_any_running();
}

static void end_alone(struct intake *in)
{
    alone_end_turn(in);
    in->alone = NULL;
    in->note = ALONE_UNNOTED;
}

static void choose_alone(struct intake *in)
{
    end_alone(in);
    in->alone_ms = clock_mono_ms();
    for (struct list *n = in->waiting.next; in->suspects && !in->alone && n != &in->waiting; n = n->next)
        if (LIST_ENTRY(n, struct lease, node)->runs_alone)
            in->alone = LIST_ENTRY(n, struct lease, node);
}

/* Returns whether crashes may have brought the message to its last attempt. If handlers have reported why it fails, it
 * runs beside others, and gets one more attempt alone if that one has no result. */
static bool must_run_alone(const struct held_message *h)
{
    int64_t left = retry_left(h, POP_RETRIES);
    bool has_reason = crocket_message_get(h->m, CROCKET_FAILURE_REASON) && !lease_has_run_alone(h->m);
    return left < 0 || (left == 0 && !has_reason);
}

bool intake_awaits_others(const struct lease *l)
{
    const struct intake *in = &l->q->k->intake;
    return l == in->alone && l->stage == LEASE_WAITING && !is_process_clear_for(in);
}

/* All suspects run beside the others, or each of them would hold up the same batch again. */
static void let_batch_fill(crocket_consumer *k)
{
    struct intake *in = &k->intake;
    LOG_LIMITED(
        LOG_WARN, "consumer",
        "group %s has waited %lld s to run a message alone after a crash, and now runs it beside others: report "
        "each result without waiting for further messages",
        k->part.group, (long long)(clock_mono_ms() - in->alone_ms) / SECOND_MS);
    in->alone->runs_alone = false;
    LIST_EACH(l, &in->waiting, struct lease, node)
        l->runs_alone = false;
    in->suspects = 0;
    in->lets_fill = true;
    end_alone(in);
    net_timer_set(consumer_loop(k), &in->go_on, 0);
}

void intake_noted(const struct lease *l, bool ok)
{
    crocket_consumer *k = l->q->k;
    struct intake *in = &k->intake;
    if (l != in->alone)
        return;
    if (in->note == ALONE_REVOKING && ok) {
        let_batch_fill(k);
        return;
    }
    if (in->note == ALONE_NOTING)
        in->alone_ms = clock_mono_ms();
    /* Without the note, after a failure, the message merely gets another attempt. */
    if (in->note == ALONE_NOTING || in->note == ALONE_REVOKING)
        in->note = ALONE_NOTED;
    if (l->stage == LEASE_WAITING)
        net_timer_set(consumer_loop(k), &in->go_on, 0);
}

static int64_t patience_ms(const struct lease *l)
{
    int64_t extra_attempts = max_i64(-retry_left(l->h, POP_RETRIES), 0);
    return (int64_t)l->q->k->part.conf.popInvisibleTime * PATIENCE << min_i64(extra_attempts, DOUBLINGS_MAX);
}

void intake_look(crocket_consumer *k, int64_t now_ms)
{
    struct intake *in = &k->intake;
    if (in->alone == NULL || in->alone->is_asking || !alone_is_any_filling() ||
        now_ms - in->alone_ms < patience_ms(in->alone))
        return;
    if (in->note == ALONE_UNNOTED) {
        let_batch_fill(k);
    } else { /* the note goes first, or the message would be blamed for a neighbour's crash */
        in->note = ALONE_REVOKING;
        lease_note_alone(in->alone, false);
    }
}

/* ---- messages ---- */

void intake_move(struct lease *l, enum lease_stage to)
{
    struct intake *in = &l->q->k->intake;
    if (l->stage != LEASE_DONE)
        in->leases[l->stage]--;
    assert(l->stage == LEASE_DONE || in->leases[l->stage] >= 0);
    if (to != LEASE_DONE)
        in->leases[to]++;
    in->has_pending |= to == LEASE_PENDING;
    l->stage = to;
    count_running(l->q->k);
    list_del(&l->node);
    if (to == LEASE_WAITING)
        list_add_tail(&in->waiting, &l->node);
    if (in->alone && !can_run_alone(l->q->k)) /* a handler has kept a message for the first time */
        end_alone(in);
    if (l->runs_alone && (to >= LEASE_OVERDUE || !can_run_alone(l->q->k))) {
        l->runs_alone = false;
        in->suspects--;
        if (l == in->alone)
            choose_alone(in);
    }
}

/* Where the number of threads enforces the limit, messages queue for a thread, which then needs no help from the loop. */
static bool has_free_place(const crocket_consumer *k)
{
    const struct intake *in = &k->intake;
    bool threads_limit = k->way == BY_HANDLER && !in->has_pending && k->part.conf.consumeThreadMax <= in->at_once;
    return in->at_once == 0 || threads_limit || in_hand(in) < in->at_once;
}

bool intake_may_begin(const struct lease *l)
{
    const struct intake *in = &l->q->k->intake;
    if (l->stage != LEASE_WAITING)
        return false;
    if (in->alone)
        return l == in->alone && in->note == ALONE_NOTED;
    return !stands_back(l->q->k) && has_free_place(l->q->k);
}

void intake_add(struct held_message *h)
{
    struct intake *in = &h->q->k->intake;
    if (!lease_begin(h)) {
        held_drop(h); /* it comes again */
        return;
    }
    /* A dead letter brings along the attempts of its former group. */
    bool is_retry = h->m->reconsume_times > 0 && !topic_is_dead_letter(str_from(h->m->topic));
    if (is_retry && retry_left(h, POP_RETRIES) < 0 && lease_has_run_alone(h->m)) {
        retry_send_back(h, DELAY_LEVEL_UNTRIED);
        return;
    }
    intake_move(h->lease, LEASE_WAITING);
    if (is_retry && !in->lets_fill && can_run_alone(h->q->k) && must_run_alone(h)) {
        h->lease->runs_alone = true;
        in->suspects++;
        if (in->alone == NULL)
            choose_alone(in);
    }
}

void intake_finish(struct held_message *h)
{
    struct lease *l = h->lease;
    crocket_consumer *k = h->q->k;
    int64_t now_ms = net_loop_now_ms(consumer_loop(k));
    if (k->way == BY_HANDLER)
        l->begun_ms = max_i64(atomic_load(&h->begun_ms), 0);
    if (l->begun_ms && now_ms - l->begun_ms < SECOND_MS)
        count_quick(&k->intake, now_ms);
    k->intake.alone_ms = now_ms;
    k->intake.lets_fill = false;
    intake_move(l, LEASE_DONE);
}

static struct lease *next_to_begin(const struct intake *in)
{
    if (list_empty(&in->waiting))
        return NULL;
    struct lease *l = in->alone ? in->alone : LIST_ENTRY(in->waiting.next, struct lease, node);
    return intake_may_begin(l) ? l : NULL;
}

/* The other consumers may run on other event loops, and do not wake this one. */
static void take_turns(crocket_consumer *k)
{
    struct intake *in = &k->intake;
    bool wants_turn = in->alone && in->note == ALONE_UNNOTED;
    if (wants_turn)
        alone_take_turn(in);
    if (wants_turn && is_process_clear_for(in) && !in->alone->is_asking) {
        in->note = ALONE_NOTING;
        lease_note_alone(in->alone, true);
    } else if ((wants_turn || (in->queues && stands_back(k))) && !k->ending) {
        net_timer_set(consumer_loop(k), &in->go_on, TURN_MS);
    }
}

void intake_go_on(crocket_consumer *k)
{
    struct intake *in = &k->intake;
    take_turns(k);
    for (struct lease *l; k->way == BY_HANDLER && (l = next_to_begin(in));) {
        intake_move(l, LEASE_HANDLING);
        handle(l->h);
    }
    if (k->way == BY_POLL && next_to_begin(in))
        poll_serve(k);
    while (!list_empty(&in->hungry) && room_for_pop(k) > 0) {
        struct process_queue *q = LIST_ENTRY(in->hungry.next, struct process_queue, hungry);
        pull_next(q);
        list_del(&q->hungry); /* if it has not popped, whatever hinders it calls pull_next later */
    }
}

/* ---- functions of the interface ---- */

struct limiting {
    crocket_consumer *k;
    size_t at_once;
};

static void set_at_once(struct core *c, void *arg)
{
    const struct limiting *a = arg;
    a->k->intake.at_once = a->at_once < UNLIMITED ? (int64_t)a->at_once : UNLIMITED;
    count_running(a->k);
    intake_go_on(a->k);
}

void crocket_set_at_once(crocket_consumer *k, size_t messages)
{
    if (cores_usable(k->part.share, NULL))
        core_visit(k->part.core, set_at_once, &(struct limiting){k, messages});
}

static void note_crash(struct core *c, void *consumer)
{
    crocket_consumer *k = consumer;
    k->intake.has_crashed = true;
}

void crocket_consumer_crashed(crocket_consumer *k)
{
    if (cores_usable(k->part.share, NULL))
        core_visit(k->part.core, note_crash, k);
}
