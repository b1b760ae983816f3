/*
 * For messages that are not in memory, a reader thread loads their pages with store_warm, then a task on the event
 * loop reads the messages. If the pages have been evicted in the meantime, they are loaded again.
 */
#include "broker/loop/queue_read.h"

#include "broker/discard/discard_consumers.h"
#include "broker/lane_records/lane_read.h"
#include "broker/loop/broker_loop.h"
#include "broker/loop/read_hold.h"
#include "broker/offset/offset_reads.h"
#include "store/read/singles.h"
#include <limits.h>

enum {
    COLD_TRIES = 3,
    FAR_MS = 5000,    /* how long tiered storage may take to answer, even if the client waits for less */
    PAUSES_MS = 2000, /* how long a read is repeated, even if the client waits for less */
    PAUSE_MS_MAX = 100,
    /* Limits for loading messages that a filter has to read: it reads more messages than it selects. */
    FILTER_COUNT = 1024,
    FILTER_BYTES = 4 << 20,
};

/* ---- running again ---- */

static void dropped(struct loop_waiter *w)
{
    struct queue_read *q = LIST_ENTRY(w, struct queue_read, waiter);
    net_timer_cancel(q->bl->loop, &q->timer);
    list_del(&q->room.node);
    q->ops->drop(q);
}

static void run_again(struct broker_loop *bl, struct loop_waiter *w)
{
    struct queue_read *q = LIST_ENTRY(w, struct queue_read, waiter);
    net_timer_cancel(bl->loop, &q->timer);
    list_del(&q->room.node);
    q->hold = (struct read_hold){0};
    (bl->broker->store && q->ops->alive(q) ? q->ops->run : q->ops->drop)(q);
}

static void posted(struct net_loop *loop, struct net_task *t)
{
    struct queue_read *q = LIST_ENTRY(t, struct queue_read, task);
    run_again(q->bl, &q->waiter);
}

static void end_wait(struct queue_read *q, bool timed_out)
{
    if (q->leave == NULL)
        list_del(&q->waiter.node);
    else if (!q->leave(q))
        return;
    q->timed_out = timed_out && !read_is_held(q);
    q->woken = !q->timed_out;
    run_again(q->bl, &q->waiter);
}

static void time_is_up(struct net_loop *loop, struct net_timer *t)
{
    end_wait(LIST_ENTRY(t, struct queue_read, timer), true);
}

static void has_room(struct net_room_wait *w)
{
    end_wait(LIST_ENTRY(w, struct queue_read, room), false);
}

void queue_read_init(struct queue_read *q, const struct read_ops *ops)
{
    q->ops = ops;
    q->lane = NULL;
    q->waiter = (struct loop_waiter){.wake = run_again, .drop = dropped};
    q->timer.fn = time_is_up;
    q->task.fn = posted;
    q->room.fn = has_room;
    list_init(&q->room.node);
}

void queue_read_wait(struct queue_read *q, struct list *before, int64_t ms, read_leave_fn *leave)
{
    q->leave = leave;
    q->paused_ms = 0;
    list_add_tail(before, &q->waiter.node);
    net_timer_set(q->bl->loop, &q->timer, ms);
}

void queue_read_wake(struct queue_read *q)
{
    end_wait(q, false);
}

void queue_read_post(struct queue_read *q)
{
    net_loop_post(q->bl->loop, &q->task);
}

bool queue_read_refuse_at_stop(struct refusal *no)
{
    return refuse(no, REFUSED_SERVICE_NOT_AVAILABLE, "this broker is stopping: try again");
}

void queue_reads_drop(struct list *reads)
{
    LIST_POP_EACH(w, reads, struct loop_waiter, node)
    dropped(w);
}

/* ---- messages that are not in memory ---- */

static void warm(struct work *w)
{
    struct queue_read *q = LIST_ENTRY(w, struct queue_read, work);
    /* the filter needs the messages, not only the entries of the consume queue */
    bool has_batches = store_may_hold_batches(q->queue);
    bool records =
        q->filter.data != NULL || q->filter.others || q->lane || (has_batches && message_filter_of(&q->filter));
    store_filter_fn by_entry = q->lane || has_batches ? NULL : message_filter_of(&q->filter);
    struct store *store = q->bl->broker->store;
    struct store_span ahead = store_warm(store, q->queue, q->offset, records ? FILTER_COUNT : q->max_count,
                                         records ? FILTER_BYTES : q->max_bytes, by_entry, &q->filter);
    cq_release(q->queue);
    queue_read_post(q);
    store_read_ahead(store, ahead);
}

struct workers *cold_readers_new(unsigned threads, struct err *err)
{
    return workers_new("cold-read", threads, UINT_MAX, err);
}

/* A pop looks at all its queues again, so only this one is held up. */
void queue_read_pause_at(struct queue_read *q, struct cq *from, int64_t offset)
{
    if (q->is_cold && !q->is_paused && q->queue != from) /* a pop that has to wait for another queue, too */
        return;
    q->queue = from;
    q->offset = offset;
    q->tries = 0;
    q->is_cold = q->is_paused = true;
}

static void note_cold(struct queue_read *q, struct cq *from, int64_t offset, const struct get_result *out)
{
    /* The filter has refused all messages before the first one that is not in memory, so they need not be read
     * again. */
    int64_t cold = out->next_offset > offset ? out->next_offset : offset;
    if (out->unreadable) {
        queue_read_pause_at(q, from, cold);
        return;
    }
    if (q->queue != from || q->offset != cold)
        q->tries = 0;
    q->queue = from;
    q->offset = cold;
    q->is_cold = true;
    q->is_far = out->far;
    q->is_paused = false;
}

static void read_store(struct queue_read *q, struct cq *from, int64_t offset, uint32_t max_count,
                       enum batches_taken takes, struct get_result *out)
{
    struct message_filter *f = &q->filter;
    const struct singles_request rq = {.q = from,
                                       .offset = offset,
                                       .max_count = max_count,
                                       .max_bytes = q->max_bytes,
                                       .filter = message_filter_of(f),
                                       .filter_arg = f,
                                       .filters_by_tag = f->others == NULL && message_filter_is_tag(f),
                                       .takes = takes};
    store_get_singles(q->bl->broker->store, &rq, q->tries >= COLD_TRIES, out);
    if (__builtin_expect(out->status == GET_COLD, 0))
        note_cold(q, from, offset, out);
}

static void read_lane(struct queue_read *q, struct cq *from, int64_t offset, uint32_t max_count, struct get_result *out)
{
    if (!lane_get(q->bl->broker, q->lane, &q->filter, from, offset, max_count, q->max_bytes, q->tries >= COLD_TRIES,
                  out)) {
        out->status = GET_COLD;
        out->unreadable = true;
    }
    if (out->status == GET_COLD)
        note_cold(q, from, offset, out);
}

void queue_read(struct queue_read *q, struct cq *from, int64_t offset, uint32_t max_count, struct get_result *out)
{
    uint32_t max_bytes = q->max_bytes;
    if (__builtin_expect(net_output_is_short(), 0) && !read_hold_check_room(q, from, offset, out))
        return;
    if (__builtin_expect(q->tries >= COLD_TRIES, 0) && max_count > STORE_GET_FEW)
        max_count = STORE_GET_FEW; /* the loop may have to wait for each */
    uintptr_t rules =
        atomic_load_explicit(&q->group->holds, memory_order_relaxed) | (uintptr_t)q->lane | (uintptr_t)q->filter.others;
    if (__builtin_expect(rules == 0, 1)) {
        read_store(q, from, offset, max_count, q->takes, out);
    } else if (read_hold_check(q, from, offset, &max_count, out)) {
        if (q->lane)
            read_lane(q, from, offset, max_count, out);
        else /* a whole batch would exceed the group's rate or window */
            read_store(q, from, offset, max_count, TAKES_NO_BATCHES, out);
        read_hold_done(q, from, offset, out);
        read_hold_for_others(q, from, offset, out);
    }
    q->max_bytes = max_bytes;
}

void queue_read_pass(struct queue_read *q, struct str group, struct cq *from, struct get_result *r)
{
    if (__builtin_expect(r->gap.why == READ_FOUND, 1) || discard_pass_gap(q->bl->broker, group, from, &r->gap))
        return;
    r->status = GET_COLD;
    r->next_offset = r->gap.from;
    queue_read_pause_at(q, from, r->gap.from);
}

void queue_read_note(const struct queue_read *q, struct str group, const struct cq *from, int64_t offset,
                     const struct get_result *r)
{
    const struct message_filter *f = &q->filter;
    bool has_read = r->status == GET_FOUND || r->status == GET_NO_MATCHED_MESSAGE || r->status == GET_COLD;
    /* What a filter server selects is not known here, and the filter of a retry depends on its original topic. */
    if (!has_read || r->next_offset <= offset || r->gap.why != READ_FOUND || f->of_topic ||
        (f->subscription && f->subscription->class_filter))
        return;
    struct offset_reads read = {offset, r->next_offset, .is_sql = !message_filter_is_tag(f)};
    if (!message_filter_wants_all(f))
        read.expression = !read.is_sql ? f->subscription->expression : f->data ? f->data->expression : STR_NULL;
    offset_note_read(q->bl->broker->offsets, group, from, &read);
}

/* The pauses grow, so that a read that waits for long costs little. */
static bool pause_read(struct queue_read *q, int64_t now, int64_t wait_ms)
{
    q->paused_ms = q->paused_ms ? q->paused_ms : now;
    int64_t waited = now - q->paused_ms, pause = 1 + waited / 8;
    q->is_paused = false;
    if (waited >= PAUSES_MS && waited + PAUSE_MS_MAX >= wait_ms)
        return false;
    broker_loop_pause(q->bl, &q->waiter, pause < PAUSE_MS_MAX ? pause : PAUSE_MS_MAX);
    return true;
}

bool queue_read_later(struct queue_read *q, int64_t wait_ms)
{
    struct broker *b = q->bl->broker;
    int64_t now = net_loop_now_ms(q->bl->loop);
    if (q->is_paused)
        return pause_read(q, now, wait_ms);
    if (q->is_far && q->far_until_ms == 0)
        q->far_until_ms = now + (wait_ms > FAR_MS ? wait_ms : FAR_MS);
    if (q->is_far && now >= q->far_until_ms)
        return false;
    q->tries += !q->is_far;
    q->work.run = warm;
    cq_retain(q->queue);
    if (workers_add(q->is_far && b->far ? b->far : b->cold, &q->work))
        return true;
    cq_release(q->queue);
    return false;
}

void cold_readers_free(struct workers *readers)
{
    for (struct work *w; readers && (w = workers_take(readers));) {
        struct queue_read *q = LIST_ENTRY(w, struct queue_read, work);
        q->ops->drop(q);
    }
    workers_free(readers);
}
