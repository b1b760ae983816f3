/*
 * Acknowledgements of popped messages, and changes of their invisible time. An acknowledgement goes into a record of the
 * revive log, which it may share with others (ack_record.h). op->records is the number of the request's records that are
 * not stored yet, plus one while records are being added, so that done() is called once, after the last record. With
 * synchronous flush done() is called only after the records are on the disk. Changing the invisible time of a message
 * takes two records: a checkpoint for this message alone and, once that is stored, its acknowledgement in the old
 * checkpoint. So there is always a checkpoint for the message.
 *
 * For an ordered pop the acknowledgement is recorded in the queue's pop_order, the group's offset moves, and pops that
 * wait for the queue are woken. The request waits for the record of that grant: if a failover lost it, the queue would be
 * blocked for the rest of the invisible time.
 *
 * If a record cannot be added or appended, every request in it fails. In a batch the other acknowledgements are still
 * valid.
 */
#include "broker/pop/pop_ack.h"

#include "broker/counts/stats.h"
#include "broker/grant/grant_log.h"
#include "broker/group/consume_check.h"
#include "broker/lite/lite_pop.h"
#include "broker/loop/put.h"
#include "broker/offset/consumer_offset.h"
#include "broker/pop/ack_record.h"
#include "broker/pop/pop_int.h"
#include "broker/pop/pop_leases.h"
#include "message/failure_reason.h"
#include "model/times.h"
#include "os/clock.h"
#include <assert.h>
#include <stdlib.h>

/* ---- storing records in the revive log ---- */

static void end(struct broker_loop *bl, struct pop_ack_op *op)
{
    assert(op->records == 0); /* the consumer is answered only when all its records have a result */
    struct pop_ack_result r = {0};
    struct refusal no;
    if (op->failure == PUT_OK) {
        r = op->result;
    } else {
        put_refuse(bl->broker, op->failure, &no);
        r.refusal = &no;
    }
    op->done(bl, op, &r);
}

static void durable(struct broker_loop *bl, struct loop_put *put, bool flushed)
{
    end(bl, LIST_ENTRY(put, struct pop_ack_op, put));
}

static void record_done(struct broker_loop *bl, struct pop_ack_op *op)
{
    assert(op->records > 0);
    if (--op->records > 0)
        return;
    struct store *store = bl->broker->store; /* NULL: the broker is closed */
    if (store && store_sync_flush(store) && store_flushed(store) < op->log_end)
        broker_loop_park(bl, &op->put, op->log_end);
    else
        end(bl, op);
}

static void appended(struct broker_loop *bl, struct loop_put *put, const struct put_result *r)
{
    struct pop_ack_op *op = LIST_ENTRY(put, struct pop_ack_op, put);
    if (r->status != PUT_OK)
        op->failure = r->status;
    else if (r->end_offset > op->log_end)
        op->log_end = r->end_offset;
    record_done(bl, op);
}

/* Prepares `op` before acknowledgement records are added to the log. op->records counts the unfinished ones. It begins
 * at 1, so that the operation cannot end before the caller has added the last record and calls record_done. */
static void begin_ack(struct pop_ack_op *op)
{
    op->put = (struct loop_put){.done = appended, .durable = durable};
    op->records = 1;
    op->failure = PUT_OK;
    op->log_end = 0;
    op->result = (struct pop_ack_result){0};
}

static void add_acks(struct broker_loop *bl, struct pop_ack_op *op, const struct popped_messages *m)
{
    assert(op->records > 0 && m->revive_queue != POP_ORDER_QUEUE);
    if (ack_record_add(bl, m, &op->put))
        op->records++;
    else
        op->failure = PUT_UNKNOWN_ERROR;
}

static void add_ack(struct broker_loop *bl, struct pop_ack_op *op, const struct popped_message *m)
{
    struct popped_messages one = {m->key, m->revive_queue, &m->offset, 1};
    one.key.invisible_ms = m->invisible_ms;
    add_acks(bl, op, &one);
}

/* ---- ordered pops ---- */

static void await_grants(struct broker_loop *bl, struct pop_ack_op *op)
{
    op->records += grant_await(bl, &op->put);
}

/* Acknowledges a message of an ordered pop. Returns false if the message is not in flight for this group. */
static bool ack_ordered(struct broker *b, const struct pop_key *k, int64_t offset)
{
    int64_t first = offset_query(b->offsets, k->group, k->topic, k->queue_id);
    /* Each pop sets an offset. Without one the message may be of a deleted topic, and its offset that of a new message. */
    if (first < 0 || offset < first)
        return true;
    struct pop_group *g = pop_table_group(b->pop->table, k->topic, k->group, true);
    struct pop_queue *q = g ? pop_group_queue(g, k->queue_id, true) : NULL;
    if (q == NULL)
        return false;
    pthread_mutex_lock(&q->lock);
    /* The last master may have left no record of the pop. Messages before this one may still be in flight, and committing
     * its offset would skip them. So nothing is committed, and the message will be popped again. */
    if (!q->order.known && offset > first) {
        pthread_mutex_unlock(&q->lock);
        return true;
    }
    int64_t next = pop_order_ack(&q->order, offset, k->pop_time);
    if (next >= 0 && !offset_has_reset(b->offsets, k->group, k->topic, k->queue_id, next))
        offset_commit(b->offsets, k->group, k->topic, k->queue_id, next);
    pthread_mutex_unlock(&q->lock);
    if (next < 0)
        return next != POP_ORDER_ILLEGAL;
    pop_wake_group(b, k->topic, k->group);
    return true;
}

static bool renew_ordered(struct broker *b, const struct popped_message *m)
{
    struct pop_queue *q = pop_table_queue(b->pop->table, m->key.topic, m->key.group, m->key.queue_id);
    if (q == NULL)
        return pop_order_renew(NULL, m, clock_wall_ms());
    pthread_mutex_lock(&q->lock);
    bool is_valid = pop_order_renew(&q->order, m, clock_wall_ms());
    pthread_mutex_unlock(&q->lock);
    return is_valid;
}

/* Also if nothing has changed: the request may be repeated because the record of the first one was not confirmed. */
static void record_ordered(struct broker_loop *bl, const struct pop_key *k)
{
    struct pop_queue *q = pop_table_queue(bl->broker->pop->table, k->topic, k->group, k->queue_id);
    if (q)
        pop_lease_changed(bl, q);
}

/* ---- checks of a request ---- */

bool pop_message_exists(struct broker_loop *bl, struct str topic, int32_t queue_id, int64_t offset, bool end,
                        struct refusal *no)
{
    struct topic *t = broker_loop_topic(bl, topic);
    if (!consume_check_topic(t, topic, no) || !consume_check_queue(t, queue_id, REFUSED_MESSAGE_ILLEGAL, no))
        return false;
    struct cq *q = topic_queue(bl->broker->topics, t, queue_id);
    int64_t min = q ? cq_stored_min(q) : 0, max = q ? cq_max(q) : 0;
    return (offset >= min && (offset < max || (end && offset == max))) ||
           refuse(no, REFUSED_NO_MESSAGE, "offset is illegal, key:%s@%d, commit:%lld, store:%lld~%lld", t->name.ptr,
                  queue_id, (long long)offset, (long long)min, (long long)max);
}

static bool check_times(const struct pop_key *k, int64_t invisible_ms, struct refusal *no)
{
    return time_check("the pop time in the receipt handle", k->pop_time, no) &&
           time_check("the invisible time in the receipt handle", invisible_ms, no);
}

static bool is_revive_queue(const struct broker *b, int32_t id)
{
    return id == POP_ORDER_QUEUE || (id >= 0 && id < b->conf->reviveQueueNum);
}

static bool check_message(struct broker_loop *bl, const struct popped_message *m, bool end, struct refusal *no)
{
    return pop_message_exists(bl, m->key.topic, m->key.queue_id, m->offset, end, no) &&
           (is_revive_queue(bl->broker, m->revive_queue) ||
            refuse(no, REFUSED_MESSAGE_ILLEGAL, "there is no revive queue %d", m->revive_queue)) &&
           (m->revive_queue != POP_ORDER_QUEUE || grants_are_known(bl->broker, no));
}

/* Ends a request about an ordered or lite pop. */
static bool end_with_grants(struct broker_loop *bl, struct pop_ack_op *op, const struct pop_ack_result *r)
{
    begin_ack(op);
    if (r)
        op->result = *r;
    await_grants(bl, op);
    record_done(bl, op);
    return true;
}

/* ---- acknowledging ---- */

bool pop_ack(struct broker_loop *bl, const struct caller *c, const struct popped_message *m, struct pop_ack_op *op,
             struct refusal *no)
{
    net_assert_on_loop(bl->loop);
    if (!consume_may(bl->broker, c, MAY_SUB, m->key.topic, m->key.group, no) ||
        !check_times(&m->key, m->invisible_ms, no) || !time_check("renewTime", m->renew_ms, no))
        return false;
    if (m->lite_topic.len)
        return lite_ack(bl, m, no) && end_with_grants(bl, op, NULL);
    if (!check_message(bl, m, true, no))
        return false;
    if (m->revive_queue == POP_ORDER_QUEUE) {
        if ((m->renew_ms && !renew_ordered(bl->broker, m)) || !ack_ordered(bl->broker, &m->key, m->offset))
            return refuse(no, REFUSED_MESSAGE_ILLEGAL, "offset is illegal, commit:%lld", (long long)m->offset);
        record_ordered(bl, &m->key);
        return end_with_grants(bl, op, NULL);
    }
    begin_ack(op);
    add_ack(bl, op, m);
    record_done(bl, op);
    return true;
}

/* Adds the acknowledgements of one pop from one queue. Returns false if any of them is invalid. */
static bool ack_messages(struct broker_loop *bl, struct pop_ack_op *op, const struct popped_messages *m)
{
    struct broker *b = bl->broker;
    if (m->key.topic.len == 0 || m->key.group.len == 0)
        return false;
    struct topic *t = broker_loop_topic(bl, m->key.topic);
    struct cq *q = t && m->key.queue_id >= 0 && m->key.queue_id < TOPIC_MAX_QUEUES
                       ? store_queue(b->store, t->name, m->key.queue_id, false)
                       : NULL;
    int64_t offsets[POP_MAX_MESSAGES];
    struct popped_messages valid = {m->key, m->revive_queue, offsets, 0};
    bool ordered = m->revive_queue == POP_ORDER_QUEUE, ok = true;
    if (q == NULL || !is_revive_queue(b, m->revive_queue))
        return true;
    for (size_t i = 0; i < m->count && i < POP_MAX_MESSAGES; i++) {
        int64_t offset = m->offset[i];
        if (offset < cq_stored_min(q) || offset > cq_max(q))
            continue;
        if (ordered)
            ok &= ack_ordered(b, &m->key, offset);
        else
            offsets[valid.count++] = offset;
    }
    if (ordered)
        record_ordered(bl, &m->key);
    if (valid.count > 0)
        add_acks(bl, op, &valid);
    return ok;
}

bool pop_ack_batch(struct broker_loop *bl, const struct caller *c, const struct popped_messages *batch, size_t n,
                   struct pop_ack_op *op, struct refusal *no)
{
    net_assert_on_loop(bl->loop);
    for (size_t i = 0; i < n; i++)
        if (!consume_may(bl->broker, c, MAY_SUB, batch[i].key.topic, batch[i].key.group, no) ||
            !check_times(&batch[i].key, batch[i].key.invisible_ms, no) ||
            (batch[i].revive_queue == POP_ORDER_QUEUE && !grants_are_known(bl->broker, no)))
            return false;
    if (n == 0)
        return refuse(no, REFUSED_NO_MESSAGE, NULL);
    bool any_ordered = false;
    begin_ack(op);
    for (size_t i = 0; i < n; i++) {
        any_ordered |= batch[i].revive_queue == POP_ORDER_QUEUE;
        if (!ack_messages(bl, op, &batch[i]))
            op->failure = PUT_MESSAGE_ILLEGAL;
    }
    if (any_ordered)
        await_grants(bl, op);
    record_done(bl, op);
    return true;
}

/* ---- changing the invisible time ---- */

static void change_ordered(struct broker_loop *bl, const struct popped_message *m, int64_t invisible_ms, bool suspend,
                           struct pop_ack_result *out)
{
    struct broker *b = bl->broker;
    const struct pop_key *k = &m->key;
    struct pop_queue *q = pop_table_queue(b->pop->table, k->topic, k->group, k->queue_id);
    if (m->offset < offset_query(b->offsets, k->group, k->topic, k->queue_id))
        return;
    int64_t visible = clock_wall_ms() + invisible_ms;
    if (q) {
        pthread_mutex_lock(&q->lock);
        pop_order_set_visible(&q->order, m->offset, k->pop_time, visible, suspend);
        pop_order_set_failure(&q->order, m->offset, k->pop_time, m->reason);
        pthread_mutex_unlock(&q->lock);
        pop_lease_changed(bl, q);
        pop_wake_group(b, k->topic, k->group);
    }
    *out = (struct pop_ack_result){
        .pop_time = k->pop_time,
        .invisible_ms = visible - k->pop_time,
        .revive_queue = POP_ORDER_QUEUE,
    };
}

/* A change whose new checkpoint is not stored yet. */
struct pending_change {
    struct loop_put put;
    struct pop_ack_op *op;
    struct popped_message old;
    char names[];
};

static struct pending_change *pending_change_new(struct pop_ack_op *op, const struct popped_message *m)
{
    const struct pop_key *k = &m->key;
    struct pending_change *ch = malloc(sizeof *ch + k->topic.len + k->group.len + k->broker_name.len);
    if (ch == NULL)
        return NULL;
    *ch = (struct pending_change){.op = op, .old = {*k, m->revive_queue, m->invisible_ms, m->offset}};
    char *at = ch->names;
    ch->old.key.topic = str_put(&at, k->topic);
    ch->old.key.group = str_put(&at, k->group);
    ch->old.key.broker_name = str_put(&at, k->broker_name);
    return ch;
}

static void close_old_checkpoint(struct broker_loop *bl, struct loop_put *put, const struct put_result *r)
{
    struct pending_change *ch = LIST_ENTRY(put, struct pending_change, put);
    const struct pop_key *k = &ch->old.key;
    if (r->status == PUT_OK) {
        struct pop_queue *q = pop_table_queue(bl->broker->pop->table, k->topic, k->group, k->queue_id);
        if (q) /* the message stays in flight: its acknowledgement below is only that of the old checkpoint */
            atomic_fetch_add_explicit(&q->inflight, 1, memory_order_relaxed);
        stats_add(bl->broker->pop->checkpoints, 1);
        add_ack(bl, ch->op, &ch->old);
    }
    appended(bl, &ch->op->put, r);
    free(ch);
}

static void add_checkpoint(struct broker_loop *bl, struct pop_ack_op *op, const struct popped_message *old,
                           const struct pop_checkpoint *c)
{
    assert(c->key.pop_time > old->key.pop_time); /* with the same key, closing the old one would close both */
    struct pop_loop *pl = pop_loop_of(bl);
    struct pending_change *ch = pending_change_new(op, old);
    enum put_status status = PUT_UNKNOWN_ERROR;
    struct msg m;
    pop_checkpoint_record(c, c->key.pop_time, &pl->body, &pl->properties, &m);
    if (ch && buf_ok(&pl->body) && buf_ok(&pl->properties)) {
        ch->put.done = close_old_checkpoint;
        status = pop_log_add(bl, old->revive_queue, &c->key, pop_checkpoint_due(c), &m, &ch->put);
    }
    if (status == PUT_OK) {
        op->records++;
    } else {
        op->failure = status;
        free(ch);
    }
}

static void change(struct broker_loop *bl, const struct popped_message *m, int64_t invisible_ms, bool suspend,
                   struct pop_ack_op *op)
{
    int64_t now = clock_wall_ms();
    struct pop_checkpoint c = {
        .key = m->key, .invisible_ms = invisible_ms, .suspended = suspend, .again = true, .count = 1};
    char reason[FAILURE_REASON_MAX];
    c.reason = failure_reason_text(m->reason, reason);
    /* The new checkpoint needs another pop time than the old one: with the same key, the acknowledgement would close
     * both. */
    if (now <= m->key.pop_time)
        now = m->key.pop_time + 1;
    c.key.start_offset = m->offset;
    c.key.pop_time = now;
    op->result = (struct pop_ack_result){
        .pop_time = now,
        .invisible_ms = invisible_ms,
        .revive_queue = m->revive_queue,
    };
    add_checkpoint(bl, op, m, &c);
}

bool pop_change_invisible(struct broker_loop *bl, const struct caller *c, const struct popped_message *m,
                          int64_t invisible_ms, bool suspend, struct pop_ack_op *op, struct refusal *no)
{
    struct pop_ack_result changed = {0};
    net_assert_on_loop(bl->loop);
    if (!consume_may(bl->broker, c, MAY_SUB, m->key.topic, m->key.group, no) ||
        !check_times(&m->key, m->invisible_ms, no) || !time_check("invisibleTime", invisible_ms, no))
        return false;
    if (m->lite_topic.len)
        return lite_change_invisible(bl, m, invisible_ms, suspend, &changed, no) && end_with_grants(bl, op, &changed);
    if (!check_message(bl, m, false, no))
        return false;
    if (m->revive_queue == POP_ORDER_QUEUE) {
        change_ordered(bl, m, invisible_ms, suspend, &changed);
        return end_with_grants(bl, op, &changed);
    }
    begin_ack(op);
    change(bl, m, invisible_ms, suspend, op);
    record_done(bl, op);
    return true;
}
