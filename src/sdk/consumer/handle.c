/*
 * The event loop passes a message to a thread that calls the handler, and gets it back with the handler's result.
 * Finished messages are pushed on a lock-free stack: only the first one wakes the loop, which then takes all of them.
 *
 * crocket_consumed may be called at any time, even before the handler has returned CROCKET_CONSUME_PENDING.
 * message->said tells which of the two threads, the caller's or the handler's, is the second one to finish: that one
 * returns the message to the loop.
 */
#include "sdk/consumer/consumer.h"

#include "base/log.h"
#include "base/minmax.h"
#include "message/delay_level.h"
#include "os/clock.h"
#include "sdk/consumer/keys.h"

#include <assert.h>
#include <stdlib.h>

enum said {
    SAID_NOTHING,
    SAID_SUCCESS = 1 + CROCKET_CONSUME_SUCCESS,
    SAID_LATER = 1 + CROCKET_RECONSUME_LATER,
    SAID_PENDING = 1 + CROCKET_CONSUME_PENDING,
    SAID_NOT_HANDLED = 1 + CROCKET_NOT_HANDLED,
    SAID_NO_MORE, /* later calls of crocket_consumed have no effect */
};
enum { SKIPPED = -1 };   /* result if the handler was not called */
enum { WITHDRAWN = -1 }; /* in place of begun_ms */
enum { AFTER_MOST_MS = 24 * 60 * 60 * 1000 };

static _Thread_local bool inside, ready;

bool in_handler(void)
{
    return inside;
}

/* ---- calling handlers, and results from any thread ---- */

/* Returns messages to the loop, which are linked from `top` to `bottom`. */
static void finished(struct held_message *top, struct held_message *bottom)
{
    crocket_consumer *k = top->q->k;
    struct held_message *first = atomic_load(&k->finished);
    do
        bottom->next = first;
    while (!atomic_compare_exchange_weak(&k->finished, &first, top));
    if (first == NULL)
        core_post(k->part.core, &k->take);
}

/* Notes the result, unless the message has one. Returns whether the caller has to return the message to the loop. */
static bool say(crocket_message *m, enum crocket_result result)
{
    int said = atomic_load(&m->said);
    while (said == SAID_NOTHING || said == SAID_PENDING)
        if (atomic_compare_exchange_weak(&m->said, &said, (int)result + 1))
            return said == SAID_PENDING;
    return false;
}

static int run_handler(const crocket_consumer *k, crocket_message *m)
{
    enum crocket_result result = k->fn(k->arg, m);
    if (!k->part.conf.explicitAck)
        return (int)result;
    if (result != CROCKET_CONSUME_SUCCESS && result != CROCKET_CONSUME_PENDING)
        say(m, CROCKET_RECONSUME_LATER);
    return CROCKET_CONSUME_PENDING;
}

/* The first messages of many keys can wait for a thread for longer than the lock of their queue lasts. */
static bool has_lost_lock(const struct process_queue *q, int64_t now_ms)
{
    return q->keys && !q->k->broadcast && now_ms >= atomic_load(&q->lock_end_ms);
}

static inline void call_handler(struct held_message *h, int64_t now_ms)
{
    crocket_consumer *k = h->q->k;
    bool outer = inside;
    h->result = SKIPPED;
    if (!atomic_load(&h->skip) && !has_lost_lock(h->q, now_ms) &&
        atomic_compare_exchange_strong(&h->begun_ms, &(int64_t){0}, now_ms)) {
        inside = true;
        h->result = run_handler(k, h->m);
        inside = outer;
    }
    finished(h, h);
}

static void prepare_thread(const crocket_consumer *k)
{
    if (!ready)
        pthread_sigmask(SIG_SETMASK, &k->signals, NULL);
    ready = true;
}

static void run_work(struct work *w)
{
    struct held_message *h = LIST_ENTRY(w, struct held_message, run.work);
    prepare_thread(h->q->k);
    call_handler(h, clock_mono_ms());
}

static void run_callback(struct core_callback *cb)
{
    call_handler(LIST_ENTRY(cb, struct held_message, run.callback), clock_mono_ms());
}

void crocket_consumed(crocket_consumer *k, crocket_message *m, enum crocket_result result)
{
    if (result == CROCKET_CONSUME_PENDING)
        return;
    if (result != CROCKET_CONSUME_SUCCESS && atomic_load(&m->said) == SAID_NOTHING && k->way == BY_POLL)
        poll_take_back(k, m);
    if (say(m, result))
        finished(m->held, m->held);
}

void crocket_ack(crocket_consumer *k, crocket_message *m)
{
    crocket_consumed(k, m, CROCKET_CONSUME_SUCCESS);
}

void crocket_ack_many(crocket_consumer *k, crocket_message *const *messages, size_t count)
{
    struct held_message *top = NULL, *bottom = NULL;
    while (count--) {
        if (!say(messages[count], CROCKET_CONSUME_SUCCESS))
            continue;
        struct held_message *h = messages[count]->held;
        h->next = top;
        top = h;
        bottom = bottom ? bottom : h;
    }
    if (top)
        finished(top, bottom);
}

/* ---- handlers that need the lock of a binding ---- */

static void run_spare(struct work *w);

/* Unlocks the mutex, and sees to it that a thread comes for the messages that wait. */
static void leave_waiting(crocket_consumer *k)
{
    struct waiting_messages *w = &k->waiting;
    bool needs_spare = w->first && !w->has_spare;
    w->has_spare |= needs_spare;
    pthread_mutex_unlock(&w->mutex);
    if (needs_spare) {
        w->spare.run = run_spare;
        workers_add(k->workers, &w->spare);
    }
}

static void add_waiting(crocket_consumer *k, struct work *message)
{
    struct waiting_messages *w = &k->waiting;
    message->next = NULL;
    pthread_mutex_lock(&w->mutex);
    *(w->first ? &w->last->next : &w->first) = message;
    w->last = message;
    leave_waiting(k);
}

/* was_spare: this thread has just got the lock. Returns NULL if no message waits. */
static struct held_message *take_waiting(crocket_consumer *k, bool was_spare)
{
    struct waiting_messages *w = &k->waiting;
    pthread_mutex_lock(&w->mutex);
    struct held_message *h = w->first ? LIST_ENTRY(w->first, struct held_message, run.work) : NULL;
    if (h && (w->first = w->first->next)) {
        message_prefetch(LIST_ENTRY(w->first, struct held_message, run.work)->m, h->m);
        __builtin_prefetch(w->first->next);
    }
    if (was_spare)
        w->has_spare = false;
    leave_waiting(k);
    return h;
}

/* Begins handlers for up to a millisecond: the application's other threads need the lock too. */
static void run_waiting(void *consumer)
{
    int64_t now_ms = clock_mono_ms();
    for (struct held_message *h = take_waiting(consumer, true); h; h = take_waiting(consumer, false)) {
        call_handler(h, now_ms);
        if (clock_mono_ms() != now_ms)
            return;
    }
}

static void run_spare(struct work *w)
{
    crocket_consumer *k = LIST_ENTRY(w, crocket_consumer, waiting.spare);
    prepare_thread(k);
    k->waiting.with_lock(run_waiting, k);
}

/* ---- messages before and after handling, on the event loop ---- */

void handle(struct held_message *h)
{
    assert(h->state == HELD_WAITING && !h->stale); /* no two handlers have it, and it is the turn of its key */
    crocket_consumer *k = h->q->k;
    h->state = HELD_BUSY;
    h->q->busy++;
    h->m->held = h;
    atomic_store(&h->m->said, SAID_NOTHING);
    atomic_store(&h->begun_ms, 0);
    if (k->workers == NULL) {
        h->run.callback.fn = run_callback;
        core_call_back(k->part.core, &h->run.callback);
    } else if (k->waiting.with_lock) {
        add_waiting(k, &h->run.work);
    } else {
        h->run.work.run = run_work;
        workers_add(k->workers, &h->run.work);
    }
}

void handle_arrived(struct held_message *h)
{
    if (h->q->pop) {
        intake_add(h);
    } else if (h->q->keys) {
        keys_add(h);
        handle_first_of_key(h);
    } else if (h->q->k->way == BY_HANDLER && !h->q->k->in_order) {
        handle(h);
    }
}

bool handle_withdraw(struct held_message *h)
{
    return atomic_compare_exchange_strong(&h->begun_ms, &(int64_t){0}, WITHDRAWN);
}

void handle_elsewhere(struct held_message *h)
{
    h->state = HELD_PENDING;
    h->m->held = h;
    atomic_store(&h->m->said, SAID_PENDING);
}

void handle_by_poll(struct held_message *h)
{
    atomic_store(&h->m->said, SAID_NOTHING);
}

void handle_first_of_key(struct held_message *h)
{
    struct process_queue *q = h->q;
    if (q->k->way != BY_HANDLER || q->leaving || h->state != HELD_WAITING || h->again.heap_index)
        return;
    if (q->k->broadcast || lock_holds(q))
        handle(h);
    else
        q->awaits_lock = true;
}

/* A handler gets each key's message when its turn comes. So the queue is searched only if its lock was missing then. */
static void handle_keys(struct process_queue *q)
{
    if (q->k->way == BY_POLL && q->count) {
        poll_serve(q->k);
    } else if (q->awaits_lock && lock_holds(q)) {
        q->awaits_lock = false;
        LIST_EACH(h, &q->held, struct held_message, node) {
            handle_first_of_key(h);
        }
    }
}

void handle_next(struct process_queue *q)
{
    crocket_consumer *k = q->k;
    if (q->keys) {
        handle_keys(q);
        return;
    }
    if (!k->in_order || q->busy || q->leaving || list_empty(&q->held) || (!k->broadcast && !lock_holds(q)))
        return;
    struct held_message *h = LIST_ENTRY(q->held.next, struct held_message, node);
    if (h->state != HELD_WAITING || h->again.heap_index)
        return;
    if (k->way == BY_POLL)
        poll_serve(k);
    else
        handle(h);
}

bool handle_give_up(struct held_message *h)
{
    int pending = SAID_PENDING;
    return atomic_compare_exchange_strong(&h->m->said, &pending, SAID_NO_MORE) || pending == SAID_NO_MORE;
}

static void handle_again(struct net_loop *l, struct net_timer *t)
{
    struct held_message *h = LIST_ENTRY(t, struct held_message, again);
    if (h->q->k->way == BY_POLL)
        poll_serve(h->q->k);
    else if (h->q->keys)
        handle_first_of_key(h);
    else if (h->q->k->in_order)
        handle_next(h->q);
    else
        handle(h);
}

void handle_in(struct held_message *h, int64_t ms)
{
    h->state = HELD_WAITING;
    h->again.fn = handle_again;
    net_timer_set(consumer_loop(h->q->k), &h->again, ms);
}

void handle_ended(struct held_message *h, bool consumed)
{
    struct process_queue *q = h->q;
    q->consumed_ms = net_loop_now_ms(consumer_loop(q->k));
    if (consumed && q->pop)
        lease_end(h, (struct lease_result){0});
    if (h->stale) {
        held_free(h);
    } else if (consumed) {
        process_queue_remove(q, h);
        held_free(h);
    } else {
        h->state = HELD_WAITING;
        q->awaits_lock = q->keys != NULL; /* see has_lost_lock */
    }
    if (q->leaving) {
        queue_leave_on(q);
        return;
    }
    handle_next(q);
    if (q->full || q->pop_credit)
        pull_next(q);
}

/* In an ordered queue, what the application has fetched behind a message that comes again has to follow that once more. */
static void keep_order(struct held_message *h)
{
    if (orders_whole_queues(h->q->k) && h->q->given > h->offset)
        queue_restart_behind(h);
}

/* Keeps a failed message, to handle it again after a pause. An ordered queue or key waits for that. */
static void suspend(struct held_message *h, int32_t level, int64_t after_ms)
{
    const struct client_conf *conf = &h->q->k->part.conf;
    if (level >= 0)
        keep_order(h);
    if (level < 0 || retry_left(h, -1) <= 0) {
        retry_bury(h);
        return;
    }
    enum { DEFAULT_MS = 1000 };
    int64_t ms = conf->suspendCurrentQueueTimeMillis;
    if (after_ms)
        ms = after_ms;
    else if (ms == DEFAULT_MS)
        ms = retry_delay_ms(h, ms);
    handle_in(h, ms);
    h->m->reconsume_times = msg_retries_plus(h->m->reconsume_times, 1);
}

/* Returns the delay that the application has chosen for this retry, or 0. */
static int64_t take_chosen_delay(crocket_message *m)
{
    int64_t ms;
    if (!str_to_i64(str_from(crocket_message_get(m, CROCKET_RETRY_AFTER_MS)), &ms))
        return 0;
    message_put(m, CROCKET_RETRY_AFTER_MS, STR_NULL);
    return min_i64(max_i64(ms, 1), AFTER_MOST_MS);
}

/* A message that is sent back can only wait for a delay level. */
static int32_t level_of_at_least(int64_t ms)
{
    int32_t level = 1;
    while (level < DELAY_LEVELS && delay_level_default_ms(level) < ms)
        level++;
    return level;
}

static void failed(struct held_message *h)
{
    crocket_consumer *k = h->q->k;
    int32_t level = 0; /* the broker chooses the delay */
    str_to_i32(str_from(crocket_message_get(h->m, CROCKET_DELAY_LEVEL)), &level);
    int64_t after_ms = take_chosen_delay(h->m);
    if (after_ms && level >= 0)
        level = level_of_at_least(after_ms);
    char *reason = atomic_exchange(&h->m->reason, NULL);
    if (reason) {
        free(h->reason);
        h->reason = reason;
    }
    if (h->q->pop && (h->reason == NULL || *h->reason == '\0')) { /* a retry without a reason is taken for a crash */
        free(h->reason);
        h->reason = strdup("the consumer reported a failure");
    }
    count_one(&k->counts.failed);
    if (k->in_order || (k->way == BY_POLL && !k->retries && !h->q->pop)) {
        suspend(h, level, after_ms);
    } else if (k->broadcast) {
        LOG_LIMITED(LOG_WARN, "consumer",
                    "group %s has not consumed message %s, which is not delivered again: it is a broadcast",
                    k->part.group, crocket_message_id(h->m));
        handle_ended(h, true);
    } else if (h->q->pop) {
        pop_failed(h, level, after_ms);
    } else {
        retry_send_back(h, level);
    }
}

static void put_back(struct held_message *h)
{
    crocket_consumer *k = h->q->k;
    keep_order(h);
    if (h->lease) {
        h->lease->begun_ms = 0;
        intake_move(h->lease, LEASE_WAITING);
    }
    handle_ended(h, false);
    poll_serve(k);
}

/* Ends a popped message that the application has not consumed. One that was only interrupted while it polled gets the
 * message again at once. Otherwise another member may have more time for it. */
static void not_consumed_by_pop(struct held_message *h, int result)
{
    const crocket_consumer *k = h->q->k;
    if (result != CROCKET_NOT_HANDLED && result != SKIPPED) {
        failed(h);
    } else if (k->way == BY_POLL && k->intake.at_once == 0 && !h->q->leaving) {
        put_back(h);
    } else {
        pop_give_back(h);
        pop_forget(h);
    }
}

/* Reads the handler's result, or the one from crocket_consumed. Returns false if the application will report it
 * later. */
static bool hear(struct held_message *h, int *result)
{
    struct process_queue *q = h->q;
    int nothing = SAID_NOTHING;
    *result = h->result;
    if (h->state == HELD_PENDING) {
        *result = atomic_load(&h->m->said) - 1;
        q->busy -= h->stale; /* held_let_go has counted the message if it is stale */
        return true;
    }
    assert(h->state == HELD_BUSY && q->busy > 0); /* at 0 the queue may go to another member */
    q->busy--;
    if (h->result != CROCKET_CONSUME_PENDING) {
        atomic_store(&h->m->said, SAID_NO_MORE);
        return true;
    }
    if (atomic_compare_exchange_strong(&h->m->said, &nothing, SAID_PENDING)) {
        h->state = HELD_PENDING;
        return false;
    }
    *result = nothing - 1;
    return true;
}

static void take_handled(struct held_message *h)
{
    struct process_queue *q = h->q;
    int result;
    if (!hear(h, &result)) {
        if (h->lease && !h->stale) {
            h->lease->begun_ms = atomic_load(&h->begun_ms);
            intake_move(h->lease, LEASE_PENDING);
        }
        if (h->stale)
            held_let_go(h);
        if (q->leaving)
            queue_leave_on(q);
        else if (q->full) /* the application may wait for more messages: see pull_waits_for_room */
            pull_next(q);
        return;
    }
    if (q->asked && result != SKIPPED)
        consume_answer(h, result);
    if (h->lease)
        intake_finish(h);
    atomic_store(&h->begun_ms, 0);
    if (result == CROCKET_CONSUME_SUCCESS)
        count_one(&q->k->counts.consumed);
    /* A consumer that ends still sends back what has failed, so that the attempt counts. */
    bool left = q->leaving && (!q->k->ending || q->k->in_order || q->asked);
    if (q->pop && result != CROCKET_CONSUME_SUCCESS && !h->stale)
        not_consumed_by_pop(h, result);
    else if (result == CROCKET_CONSUME_SUCCESS || h->stale || left || result == SKIPPED)
        handle_ended(h, result == CROCKET_CONSUME_SUCCESS);
    else if (result == CROCKET_NOT_HANDLED && q->k->way == BY_POLL)
        put_back(h);
    else
        failed(h);
}

void handle_take_finished(struct net_loop *l, struct net_task *t)
{
    crocket_consumer *k = LIST_ENTRY(t, crocket_consumer, take);
    struct held_message *h = atomic_exchange(&k->finished, NULL), *next;
    for (; h; h = next) {
        next = h->next;
        take_handled(h);
    }
    intake_go_on(k);
}
