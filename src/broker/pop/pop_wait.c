/*
 * What a pop does when it finds nothing. It has the store report the next message of each queue that it has visited, and
 * marks those as idle that its group has consumed to the end: pops skip them until a message arrives, or an offset is
 * moved back. Then it waits in its group's list (loop/wait_list.h), and runs again
 *
 *   when a message arrives in one of these queues, or is revived;
 *   when another loop has finished with a queue that this pop found busy;
 *   when the messages that block an ordered queue are acknowledged or visible again;
 *   after POP_AGAIN_MS, if there were messages that it could not take;
 *   shortly before its consumer stops waiting.
 */
#include "broker/client/member_filters.h"
#include "broker/lite/lite.h"
#include "broker/offset/consumer_offset.h"
#include "broker/pop/pop_int.h"
#include "os/clock.h"
#include "store/read/singles.h"

void pop_wait_begin(struct pop_op *p)
{
    if (p->expires)
        wait_lists_arm(p->group->holds, p->bl);
    p->rewinds = offset_rewinds(p->bl->broker->offsets);
    pop_group_refresh(p->group, p->rewinds);
}

void pop_again_soon(struct pop_op *p)
{
    if (p->pop_time + POP_AGAIN_MS < p->free_at)
        p->free_at = p->pop_time + POP_AGAIN_MS;
}

void pop_watch(struct pop_op *p, struct pop_queue *pq, struct cq *q, int64_t end, bool consumed)
{
    struct broker *b = p->bl->broker;
    _Atomic uint64_t *word = pop_idle_word(pq->group, pq->id);
    uint64_t bit = UINT64_C(1) << pq->id % 64;
    if (atomic_load(&pq->followed) != q) {
        if (!arrival_follow(b, q, p->group->holds, word, bit)) {
            pop_again_soon(p);
            return;
        }
        atomic_store(&pq->followed, q);
    }
    if (consumed)
        atomic_fetch_or(word, bit);
    store_queue_wait(q, net_loop_id(p->bl->loop));
    /* What has changed since the visit began would not clear the mark. */
    if (cq_max(q) != end || (consumed && offset_rewinds(b->offsets) != p->rewinds))
        arrival_wake(q);
}

/* While the members differ, a pop gets nothing from behind a message that it has to leave to another one. */
static bool wants_next(struct broker *b, struct pop_op *p, struct cq *q, int64_t start)
{
    struct message_filter *f = &p->read.filter;
    struct get_result r;
    f->met_wanted = false;
    store_get_singles(b->store, &(struct singles_request){q, start, 1, 1, message_filter_fn, f}, false, &r);
    store_release(b->store, &r);
    if (!f->met_wanted || r.status == GET_FOUND)
        return r.status != GET_NO_MATCHED_MESSAGE || r.next_offset < r.max_offset;
    filter_waits_note(b->member_filters,
                      &(struct guarded_read){p->read.group, p->read.topic, q, p->read.conn, f, r.next_offset});
    pop_again_soon(p);
    return false;
}

/* Returns whether the notification's filter selects any message from `start` on. The filter is not checked for retry
 * topics, whose messages have passed it before, nor if there are too many messages or they are not in memory: the
 * result is then true. */
static bool wants_any(struct broker *b, struct pop_op *p, const struct pop_group *g, struct cq *q, int64_t start)
{
    member_filters_guard(b->member_filters, p->read.group, p->read.topic, &p->read.filter);
    if (p->read.filter.others && !message_filter_wants_all(&p->read.filter))
        return wants_next(b, p, q, start);
    struct message_filter filter = p->read.filter;
    struct get_result r;
    if (g->kind != POP_NORMAL || message_filter_wants_all(&filter) ||
        cq_max(q) - start >= b->conf->maxMessageFilterNumForNotification)
        return true;
    store_get_singles(b->store, &(struct singles_request){q, start, 1, 1, message_filter_fn, &filter}, false, &r);
    bool any = r.status != GET_NO_MATCHED_MESSAGE || (store_may_hold_batches(q) && r.next_offset < r.max_offset);
    store_release(b->store, &r);
    return any;
}

bool pop_would_find(struct pop_op *p, struct pop_queue *pq, struct cq *q)
{
    struct broker *b = p->bl->broker;
    const struct pop_group *g = pq->group;
    int64_t offset = offset_query(b->offsets, g->group, g->topic, pq->id);
    if (offset < 0)
        offset = cq_min(q);
    if (!p->order)
        offset = pop_queue_start(pq, offset);
    return !(p->order ? pop_is_blocked(p, pq, q, clock_wall_ms()) : pop_stopped(b, pq)) && cq_max(q) > offset &&
           wants_any(b, p, g, q, offset);
}

void pop_wait_for_messages(struct pop_op *p)
{
    struct pop_group *g = p->group;
    struct list *list = wait_lists_here(g->holds, p->bl);
    if (p->rest > 0 && p->advanced && pop_time_left(p) > 0) { /* the filter has not seen all messages yet */
        queue_read_post(&p->read);
        return;
    }
    if (p->rest > 0)
        pop_again_soon(p);
    struct pop_queue *one = p->queue_id < 0 ? NULL : pop_group_queue(g, p->queue_id, true);
    atomic_int *same = p->notice ? NULL : one ? &one->waiting : &g->waiting;
    p->read.takes_any = p->queue_id < 0 && !p->order && !p->notice && p->free_at == INT64_MAX;
    /* Notifications come first, or a pop would take their messages. */
    enum refusal_code why = pop_wait(p, p->notice ? list->next : list, &p->bl->broker->pop->waiting, same, pop_leave);
    if (why != REFUSED_NOT)
        pop_end_empty(p, why);
}

void pop_wake_group(struct broker *b, struct str topic, struct str group)
{
    struct pop_group *g = pop_table_group(b->pop->table, pop_normal_topic(topic, group), group, false);
    if (g && g->holds)
        wait_lists_wake(g->holds, ALL_LOOPS);
}

void pops_wake_all(struct broker *b)
{
    wait_lists_wake_all(b);
    lite_wake_all(b->lite);
}
