/*
 * A pop goes through lite_client.ready, the lite topics that may have messages for its client:
 *
 *   1. Take the next lite topic off the list. Skip it if the group still has messages of it in flight.
 *   2. Copy its messages into the answer and record them as in flight, until the pop has as many as it wants.
 *   3. If there are messages, answer when the record of that grant is safe. If not, the pop waits in the client's list
 *      until a lite topic is ready, or until the consumer is about to stop waiting. The pops of a client may be on any
 *      loop, so that list needs the lock.
 *
 * Messages that cannot be recorded as in flight, for lack of memory, are left out of the answer.
 */
#include "broker/lite/lite_int.h"

#include "broker/counts/stats.h"
#include "broker/grant/grant_log.h"
#include "broker/group/consume_check.h"
#include "broker/group/subscription_group.h"
#include "broker/loop/put.h"
#include "broker/loop/read_hold.h"
#include "broker/loop/start_records.h"
#include "broker/offset/consumer_offset.h"
#include "broker/offset/queue_offset.h"
#include "broker/pop_records/pop_log.h"
#include "message/multi_dispatch.h"
#include "os/clock.h"
#include "os/mapping.h"

enum {
    TOO_LATE_MS = 500,
    STARTS_MAX = 128, /* lite topics that one run passes while the group's first offset in them is not safe */
    START_TURN_MS = 100,
};

static void end_found(struct pop_op *p)
{
    struct broker *b = p->bl->broker;
    const struct pop_found found = {
        .count = p->count,
        .offset = p->offset,
        .consumed = p->consumed,
        .records = buf_str(&p->body),
    };
    struct pop_result r = pop_result_of(p);
    r.found = &found;
    r.found_count = 1;
    stats_add(stats_item_of(b->stats, STATS_GROUP_GET_NUMS, p->topic->name, p->group_name), p->count);
    stats_add(stats_item_of(b->stats, STATS_GROUP_GET_SIZE, p->topic->name, p->group_name), (int64_t)p->body.len);
    stats_add(p->bl->gets, p->count);
    pop_end(p, &r);
}

/* No consumer gets the message, so it is visible again, and that is no retry. */
static void take_back(struct lite *l, const struct pop_op *p, struct str queue, int64_t offset)
{
    struct lite_topic *t = map_get(&l->topics, queue);
    struct lite_flight *f = t ? lite_flight_of(l, t, p->group_name) : NULL;
    if (f == NULL)
        return;
    pop_order_set_visible(&f->order, offset, p->pop_time, p->pop_time, true);
    lite_flight_changed(p->bl, f);
    lite_mark_ready(l, t, p->group_name);
}

static void take_all_back(struct pop_op *p)
{
    struct lite *l = p->bl->broker->lite;
    struct buf queue = {0};
    struct msg_view v;
    pthread_mutex_lock(&l->lock);
    for (size_t at = 0, i = 0; i < p->count && msg_decode(p->body.data + at, p->body.len - at, &v) == MSG_OK;
         at += v.size) {
        buf_clear(&queue);
        msg_lite_queue(&queue, p->topic->name, msg_property(v.m.properties, STR_LIT(MSG_PROP_LITE_TOPIC)));
        take_back(l, p, buf_str(&queue), p->offset[i++]);
    }
    pthread_mutex_unlock(&l->lock);
    buf_free(&queue);
}

static void end_unconfirmed(struct pop_op *p, enum put_status status)
{
    struct pop_result r = pop_result_of(p);
    struct refusal no;
    take_all_back(p);
    put_refuse(p->bl->broker, status, &no);
    r.refusal = &no;
    pop_end(p, &r);
}

static void granted(struct broker_loop *bl, struct loop_put *put, const struct put_result *r)
{
    struct pop_op *p = LIST_ENTRY(put, struct pop_op, put);
    if (bl->broker->store == NULL) { /* the broker is closed */
        pop_end(p, NULL);
    } else if (!p->face->alive(p)) {
        take_all_back(p);
        pop_end(p, NULL);
    } else if (r->status == PUT_OK) {
        end_found(p);
    } else {
        end_unconfirmed(p, r->status);
    }
}

/* ---- one lite topic ---- */

/* Unlike in Java, it does not matter whether the first message is still in memory. Each new lite topic lacks an offset, so
 * a flood in another topic would make a subscriber skip messages. */
static int64_t first_offset(struct broker *b, struct cq *q)
{
    return b->conf->initPopOffsetByCheckMsgInMem && cq_min(q) == 0 ? 0 : queue_last_offset(b, q);
}

/* Returns the offset at which the group continues. If the group has no offset or its offset was reset, the messages
 * that it had popped are forgotten. */
static int64_t begin_of(struct lite *l, const struct pop_op *p, struct lite_topic *t, struct cq *q)
{
    struct offset_manager *offsets = l->b->offsets;
    int64_t offset = offset_query(offsets, p->group_name, t->queue, MSG_LMQ_QUEUE_ID);
    struct lite_flight *f = lite_flight_of(l, t, p->group_name);
    int64_t held = f && offset >= 0 ? pop_order_held(&f->order, pop_attempt(p), p->pop_time) : -1;
    enum reset_taken reset = offset_take_reset(offsets, p->group_name, t->queue, MSG_LMQ_QUEUE_ID, held, &offset);
    if (offset >= 0 && reset != RESET_TAKEN) /* what a reset waits for also blocks the pop */
        return offset;
    if (f) {
        pop_order_clear(&f->order);
        lite_flight_changed(p->bl, f);
        lite_flight_end(l, f);
    }
    if (reset != RESET_TAKEN)
        offset = pop_first_offset(p->bl, p->read.group, q, first_offset(l->b, q));
    offset_commit(offsets, p->group_name, t->queue, MSG_LMQ_QUEUE_ID, offset);
    return offset;
}

/* Copies the messages found to the answer, and their offsets in the lite topic. Returns their number. */
static uint32_t copy(struct pop_op *p, const struct get_result *r, struct str queue, int64_t *offsets)
{
    uint32_t n = 0, most = p->max_count - p->count, mark = mapping_mark();
    for (uint32_t i = 0; i < r->n_ranges; i++) {
        const struct store_range *range = &r->ranges[i];
        struct msg_view v;
        for (uint32_t at = 0; at < range->len && n < most; at += v.size) {
            if (msg_decode(range->map + at, range->len - at, &v) != MSG_OK)
                break;
            offsets[n++] = msg_multi_offset(v.m.topic, v.m.properties, queue);
            buf_add(&p->body, range->map + at, v.size);
        }
    }
    return mapping_intact(mark) ? n : 0;
}

/* Adds the messages found to the answer. After a message that is delivered again there may be some that the group has
 * already acknowledged: they are left out. */
static void take_messages(struct lite *l, struct pop_op *p, struct lite_topic *t, const struct get_result *r,
                          int64_t start)
{
    int64_t *offsets = p->offset + p->count;
    size_t before = p->body.len;
    struct lite_flight *f = lite_flight_get(l, t, p->group_name);
    uint32_t n = f ? copy(p, r, t->queue, offsets) : 0, acked = n ? pop_order_acked(&f->order, start, offsets, n) : 0;
    if (n == 0 || !buf_ok(&p->body) ||
        !pop_order_popped(&f->order, pop_attempt(p), p->pop_time, p->invisible_ms, p->pop_time, offsets, n, acked)) {
        p->body.len = before;
        return;
    }
    for (uint32_t i = 0; i < n; i++)
        if (!(acked >> i & 1))
            p->consumed[p->count++] = f->order.consumed[i];
    if (acked)
        pop_order_leave_out(acked, &p->body, before, offsets, n);
    pop_reserve(p);
    lite_flight_due(l, f, p->pop_time + p->invisible_ms);
    lite_flight_changed(p->bl, f);
}

static bool is_off(enum get_status s)
{
    return s == GET_OFFSET_TOO_SMALL || s == GET_OFFSET_OVERFLOW_BADLY || s == GET_OFFSET_FOUND_NULL ||
           s == GET_NO_MATCHED_MESSAGE || s == GET_MESSAGE_WAS_REMOVING;
}

static void read_topic(struct pop_op *p, struct cq *q, int64_t offset, struct get_result *r)
{
    queue_read(&p->read, q, offset, p->max_count - p->count, r);
    queue_read_note(&p->read, p->group_name, q, offset, r);
    queue_read_pass(&p->read, p->group_name, q, r);
}

static void pop_from(struct lite *l, struct pop_op *p, struct lite_topic *t, struct cq *q, int64_t offset)
{
    struct broker *b = l->b;
    struct get_result r;
    int64_t until;
    struct lite_flight *f = lite_flight_of(l, t, p->group_name);
    if (f && pop_order_blocked(&f->order, pop_attempt(p), p->invisible_ms, p->pop_time, &until))
        return;
    read_topic(p, q, offset, &r);
    /* One gap may follow another. What a filter refuses is passed only once, as that may take long. */
    for (bool first = true; is_off(r.status) && r.next_offset != offset && (first || r.gap.why != READ_FOUND);
         first = false) {
        offset = r.next_offset;
        store_release(b->store, &r);
        offset_commit(b->offsets, p->group_name, t->queue, MSG_LMQ_QUEUE_ID, offset);
        read_topic(p, q, offset, &r);
    }
    if (r.status == GET_FOUND && p->count && p->body.len + r.bytes > POP_BYTES_MAX)
        p->is_full = true;
    else if (r.status == GET_FOUND)
        take_messages(l, p, t, &r, offset);
    store_release(b->store, &r);
}

/* Returns false if the group cannot begin there yet. */
static bool pop_topic(struct lite *l, struct pop_op *p, struct lite_topic *t)
{
    struct cq *q = store_queue(l->b->store, t->queue, MSG_LMQ_QUEUE_ID, false);
    if (q == NULL)
        return true;
    int64_t offset = begin_of(l, p, t, q);
    if (start_record_is_pending(l->b, &p->read, q))
        return false;
    pop_from(l, p, t, q, offset);
    return true;
}

/* ---- a run ---- */

/* Pops from the lite topics that may have messages for the client. A lite topic stays in the client's list of these if
 * its messages have to be read from the disk, do not fit into the answer, or the group cannot begin there yet. */
static void look_at_client(struct lite *l, struct pop_op *p, struct lite_client *c)
{
    struct lite_link *starting[STARTS_MAX];
    size_t n = 0;
    while (p->count < p->max_count && !p->read.is_cold && !p->is_full && n < STARTS_MAX && !list_empty(&c->ready)) {
        struct lite_link *k = LIST_ENTRY(list_pop(&c->ready), struct lite_link, ready);
        if (!pop_topic(l, p, k->topic))
            starting[n++] = k;
        else if (read_is_held(&p->read)) /* it keeps its turn */
            list_add_tail(c->ready.next, &k->ready);
        else if (p->read.is_cold || p->is_full)
            list_add_tail(&c->ready, &k->ready);
    }
    if (n && !p->read.is_cold)
        queue_read_pause_at(&p->read, NULL, 0);
    p->start_is_unsafe = n > 0;
    /* They keep their turn, but not for long: the group may have begun those behind them. */
    bool is_late = p->read.paused_ms && net_loop_now_ms(p->bl->loop) - p->read.paused_ms > START_TURN_MS;
    struct list *before = is_late ? &c->ready : c->ready.next;
    for (size_t i = 0; i < n; i++)
        list_add_tail(before, &starting[i]->ready);
}

static bool leave(struct queue_read *q)
{
    struct pop_op *p = LIST_ENTRY(q, struct pop_op, read);
    struct lite *l = p->bl->broker->lite;
    pthread_mutex_lock(&l->lock);
    bool waited = pop_leave(q);
    struct lite_client *c = waited ? lite_client_find(l, p->group_name, pop_client(p)) : NULL;
    if (c)
        lite_client_settle(l, c);
    pthread_mutex_unlock(&l->lock);
    return waited;
}

/* A notification ends as soon as there may be messages for the client, which it takes with its next pop. */
static void run_pop(struct pop_op *p)
{
    struct lite *l = p->bl->broker->lite;
    enum refusal_code why = REFUSED_SYSTEM_BUSY;
    bool ready = false;
    p->pop_time = clock_wall_ms();
    p->count = 0;
    p->read.is_cold = p->is_full = p->start_is_unsafe = false;
    buf_clear(&p->body);
    pthread_mutex_lock(&l->lock);
    struct lite_client *c = lite_client_get(l, p->group_name, pop_client(p), p->topic->name);
    if (c) {
        c->asked_ms = p->pop_time;
        if (!p->notice)
            look_at_client(l, p, c);
        if (p->count)
            c->popped_ms = p->pop_time;
        ready = p->notice && !list_empty(&c->ready);
        why =
            ready || p->count || p->read.is_cold ? REFUSED_NOT : pop_wait(p, &c->pops, &l->waiting, &c->waiting, leave);
        lite_wake(l, c); /* for messages that did not fit into this pop */
        lite_client_settle(l, c);
    }
    pthread_mutex_unlock(&l->lock);
    if (why != REFUSED_NOT) {
        pop_end_empty(p, why);
    } else if (p->count) {
        p->put.done = granted;
        if (!grant_await(p->bl, &p->put))
            end_found(p);
    } else if (p->read.is_cold) {
        pop_read_later(p);
    } else if (ready) {
        struct pop_result r = pop_result_of(p);
        pop_end(p, &r);
    }
}

/* ---- checks, in the order of Java's broker ---- */

static bool check_pop(struct broker *b, const struct pop_args *a, int64_t now, int64_t born, struct pop_op *op,
                      struct refusal *no)
{
    if (now - born - a->poll_ms > TOO_LATE_MS)
        return refuse(no, REFUSED_POLLING_TIMEOUT, "the broker[%s] pop message is timeout too much",
                      b->conf->brokerIP1);
    if (!(b->conf->brokerPermission & PERM_READ))
        return refuse(no, REFUSED_NO_PERMISSION, "the broker[%s] pop message is forbidden (brokerPermission=%d)",
                      b->conf->brokerIP1, b->conf->brokerPermission);
    if (a->max_count > POP_MAX_MESSAGES)
        return refuse(no, REFUSED_INVALID_PARAMETER, "the broker[%s] pop message's num is greater than %d",
                      b->conf->brokerIP1, POP_MAX_MESSAGES);
    struct topic *t = topic_find(b->topics, a->topic);
    if (!pop_check_owner(b, t, a, no))
        return false;
    if (!(atomic_load(&t->perm) & PERM_READ))
        return refuse(no, REFUSED_NO_PERMISSION, "the topic [%s] peeking message is forbidden", t->name.ptr);
    if (atomic_load(&t->messages) != TOPIC_LITE)
        return refuse(no, REFUSED_INVALID_PARAMETER, "the topic [%s] message type not match: it is not LITE",
                      t->name.ptr);
    struct group *g = consume_check_group(b, a->group, no);
    if (g == NULL)
        return false;
    op->topic = t;
    op->group_name = g->name;
    op->read.group = g;
    return group_is_bound(b->groups, a->group, a->topic) ||
           refuse(no, REFUSED_INVALID_PARAMETER, "subscription bind topic not match, %.*s", STR_ARG(a->group));
}

static bool begin(struct broker_loop *bl, const struct caller *c, const struct pop_args *a, struct pop_op *op,
                  bool notice, struct refusal *no)
{
    int64_t now = clock_wall_ms(), born = a->born_time ? a->born_time : now;
    net_assert_on_loop(bl->loop);
    op->read.rights = consume_rights(bl->broker);
    op->read.conn = c->conn;
    if (!consume_may(bl->broker, c, MAY_SUB, a->topic, a->group, no) || !pop_check_times(a, no) ||
        !check_pop(bl->broker, a, now, born, op, no) || !lite_is_on(bl->broker, no) ||
        !pop_op_begin(op, bl, a, born, run_pop, no))
        return false;
    op->order = true;
    op->revive_queue = POP_ORDER_QUEUE;
    op->notice = notice;
    run_pop(op);
    return true;
}

bool lite_pop_start(struct broker_loop *bl, const struct caller *c, const struct pop_args *a, struct pop_op *op,
                    struct refusal *no)
{
    return begin(bl, c, a, op, false, no);
}

bool lite_pop_notify(struct broker_loop *bl, const struct caller *c, const struct pop_args *a, struct pop_op *op,
                     struct refusal *no)
{
    return begin(bl, c, a, op, true, no);
}
