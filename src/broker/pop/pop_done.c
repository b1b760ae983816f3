/*
 * The last steps of a pop: its checkpoints are added to the batch that the event loop appends at the end of its round.
 * When they are in the log, the group's offset moves, and then the consumer gets its messages. Ordered pops have no
 * checkpoints: their messages in flight (pop_order.h) are a grant, for whose record they wait.
 */
#include "broker/counts/stats.h"
#include "broker/grant/grant_log.h"
#include "broker/group/subscription_group.h"
#include "broker/loop/put.h"
#include "broker/offset/consumer_offset.h"
#include "broker/pop/pop_int.h"
#include "broker/pop/pop_leases.h"
#include "os/clock.h"
#include <assert.h>
#include <stdlib.h>

static void end_failed(struct pop_op *p)
{
    struct pop_result r = pop_result_of(p);
    struct refusal no;
    put_refuse(p->bl->broker, p->failure, &no);
    r.refusal = &no;
    pop_end(p, &r);
}

/* Sends the messages whose checkpoints are in the log. */
static void end_found(struct pop_op *p)
{
    struct broker_loop *bl = p->bl;
    struct pop_group *g = p->group;
    struct pop_result r = pop_result_of(p);
    r.retry_rule = group_retry_rule(atomic_load(&g->config));
    struct pop_found found[POP_MAX_MESSAGES];
    uint32_t count = 0;
    for (uint32_t i = 0; i < p->part_count; i++) {
        const struct pop_part *part = &p->parts[i];
        if (part->failed)
            continue;
        found[r.found_count++] = (struct pop_found){
            .kind = part->queue->group->kind,
            .queue_id = part->queue->id,
            .start_offset = part->start,
            .count = part->count,
            .offset = p->offset + part->first,
            .consumed = p->order ? p->consumed + part->first : NULL,
            .records = str_make(p->body.data + part->body_at, part->body_len),
        };
        count += part->count;
    }
    assert(count == p->count || p->failure != PUT_OK); /* only a failure keeps taken messages from the consumer */
    r.found = found;
    if (count == 0) {
        end_failed(p);
    } else {
        stats_add(bl->gets, count);
        pop_end(p, &r);
    }
    /* The remaining messages can go to other waiting pops. */
    if (r.rest > 0)
        wait_lists_wake(g->holds, UINT64_C(1) << net_loop_id(bl->loop));
}

/* A checkpoint may wait for the disk and the replicas beyond a deletion. Its offset would skip messages of the next topic
 * of that name, or for the next group. */
static void commit_offset(struct broker *b, const struct pop_queue *q, int64_t offset)
{
    const struct pop_group *g = q->group;
    if (pop_is_outdated(b, q) || offset_has_reset(b->offsets, g->group, g->topic, q->id, offset))
        return;
    offset_commit(b->offsets, g->group, g->topic, q->id, offset);
    if (pop_is_outdated(b, q)) /* by another thread, just now */
        offset_commit(b->offsets, g->group, g->topic, q->id, 0);
}

/* Completes the pop when all checkpoints are in the log or have failed. */
static void finish_pop(struct pop_op *p)
{
    assert(!p->order); /* the offset of an ordered pop moves only with acknowledgements */
    struct broker *b = p->bl->broker;
    for (uint32_t i = 0; i < p->part_count; i++) {
        struct pop_part *part = &p->parts[i];
        struct pop_queue *q = part->queue;
        int64_t commit;
        assert(q->owner == (int)net_loop_id(p->bl->loop));
        if (!part->failed)
            atomic_fetch_add_explicit(&q->inflight, part->count, memory_order_relaxed);
        if (pop_queue_done(q, !part->failed, part->start, &commit))
            commit_offset(b, q, commit);
        wait_lists_wake(p->group->holds, pop_queue_leave(q));
    }
    end_found(p);
}

static void durable(struct broker_loop *bl, struct loop_put *put, bool flushed)
{
    struct pop_op *p = LIST_ENTRY(put, struct pop_op, put);
    /* The pop was still waiting for the disk when the broker was freed. Waiting pops are freed as well, so none is
     * woken. */
    if (bl->broker->store == NULL)
        pop_end(p, NULL);
    else
        finish_pop(p);
}

static void appended(struct broker_loop *bl, struct loop_put *put, const struct put_result *r)
{
    struct broker *b = bl->broker;
    struct pop_op *p = LIST_ENTRY(put, struct pop_op, put);
    while (p->parts[p->done].failed) /* skips parts whose checkpoint could not be added to the batch */
        p->done++;
    assert(p->done < p->part_count);
    struct pop_part *part = &p->parts[p->done++];
    if (r->status != PUT_OK) {
        part->failed = true;
        p->failure = r->status;
    } else {
        p->log_end = r->end_offset;
        stats_add(b->pop->checkpoints, 1);
        pop_count(b, part->queue->group, POP_CK_NUMS, 1);
    }
    for (uint32_t i = p->done; i < p->part_count; i++)
        if (!p->parts[i].failed)
            return;
    if (store_sync_flush(b->store) && store_flushed(b->store) < p->log_end)
        broker_loop_park(bl, put, p->log_end);
    else
        finish_pop(p);
}

static enum put_status put_checkpoint(struct pop_op *p, const struct pop_part *part)
{
    assert(part->count > 0 && part->first + part->count <= p->count);
    struct broker *b = p->bl->broker;
    struct pop_loop *pl = pop_loop_of(p->bl);
    const struct pop_group *g = part->queue->group;
    struct pop_checkpoint c = {
        .key =
            {
                .topic = g->topic,
                .group = g->group,
                .broker_name = str_from(b->conf->brokerName),
                .queue_id = part->queue->id,
                .start_offset = part->start,
                .pop_time = p->pop_time,
            },
        .invisible_ms = p->invisible_ms,
        .count = part->count,
    };
    struct msg m;
    for (uint32_t i = 0; i < part->count; i++)
        c.diff[i] = (int32_t)(p->offset[part->first + i] - part->start);
    pop_checkpoint_record(&c, clock_wall_ms(), &pl->body, &pl->properties, &m);
    if (!buf_ok(&pl->body) || !buf_ok(&pl->properties))
        return PUT_UNKNOWN_ERROR;
    return pop_log_add(p->bl, p->revive_queue, &c.key, pop_checkpoint_due(&c), &m, &p->put);
}

/* No consumer gets the messages, so they are visible again, and that is no retry. */
static void take_back(struct pop_op *p, struct pop_part *part)
{
    struct pop_queue *q = part->queue;
    pthread_mutex_lock(&q->lock);
    for (uint32_t i = 0; i < part->count; i++)
        pop_order_set_visible(&q->order, p->offset[part->first + i], p->pop_time, p->pop_time, true);
    pthread_mutex_unlock(&q->lock);
    part->failed = true;
    pop_lease_changed(p->bl, q);
    wait_lists_wake(p->group->holds, ALL_LOOPS);
}

static void granted(struct broker_loop *bl, struct loop_put *put, const struct put_result *r)
{
    struct pop_op *p = LIST_ENTRY(put, struct pop_op, put);
    if (bl->broker->store == NULL) { /* as in durable() */
        pop_end(p, NULL);
        return;
    }
    p->failure = r->status;
    bool is_wanted = p->face->alive(p); /* the consumer, or a replica that forwards for it, may have gone meanwhile */
    for (uint32_t i = 0; (r->status != PUT_OK || !is_wanted) && i < p->part_count; i++)
        take_back(p, &p->parts[i]);
    if (is_wanted)
        end_found(p);
    else
        pop_end(p, NULL);
}

void pop_put_checkpoints(struct pop_op *p)
{
    assert(p->part_count > 0 && p->done == 0); /* results are matched with the parts by their order */
    bool any = false;
    if (p->order) {
        p->put.done = granted;
        if (!grant_await(p->bl, &p->put))
            end_found(p);
        return;
    }
    p->put.done = appended;
    p->put.durable = durable;
    for (uint32_t i = 0; i < p->part_count; i++) {
        enum put_status status = put_checkpoint(p, &p->parts[i]);
        p->parts[i].failed = status != PUT_OK;
        if (status != PUT_OK)
            p->failure = status;
        else
            any = true;
    }
    if (!any)
        finish_pop(p);
}
