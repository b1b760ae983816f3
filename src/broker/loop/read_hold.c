#include "broker/loop/read_hold.h"

#include "broker/client/member_filters.h"
#include "broker/lane_records/lane_read.h"
#include "broker/loop/broker_loop.h"
#include "broker/loop/consume_rate.h"
#include "broker/loop/consume_window.h"
#include "broker/loop/handover.h"
#include "broker/loop/wait_list.h"

enum { LATELY_MS = 3000, OTHERS_AGAIN_MS = 250 };

static const struct {
    hold_rule *check;
    hold_result *done;
} rules[HOLD_REASONS] = {
    [HOLD_HANDOVER] = {handover_check, handover_done},
    [HOLD_WINDOW] = {consume_window_check, consume_window_done},
    [HOLD_RATE] = {consume_rate_check, consume_rate_done},
};

/* A pop may meet several rules in its queues. If it waits for the disk, it runs again anyway. */
static void note_hold(struct queue_read *q, enum hold_reason reason, const struct hold_verdict *v)
{
    if (q->is_cold && !read_is_held(q))
        return;
    if (!read_is_held(q) || v->again_ms < q->hold.again_ms)
        q->hold.again_ms = v->again_ms;
    q->hold.reasons |= 1u << reason;
    q->hold.wants_commit = v->wants_commit;
    q->is_cold = true;
    atomic_store_explicit(&q->group->held_ms[reason], clock_mono_ms(), memory_order_relaxed);
}

/* A lane also pays the rate of its base group. Between two calls of this, the read counts as one of that group. */
static void swap_with_base(struct queue_read *q)
{
    struct group *group = q->group;
    uint32_t paid = q->hold.paid;
    q->group = q->hold.base;
    q->hold.paid = q->hold.base_paid;
    q->hold.base = group;
    q->hold.base_paid = paid;
}

static struct group *base_with_rate(struct broker *b, const struct group *g, const struct lane_reader *reader)
{
    struct group *base = lane_limiting_group(b, g, reader);
    return base && (atomic_load(&base->holds) >> HOLD_RATE & 1) ? base : NULL;
}

static void check_base(struct queue_read *q, struct cq *from, int64_t offset, struct hold_verdict *v)
{
    swap_with_base(q);
    consume_rate_check(q, from, offset, v);
    if (v->count == 0)
        note_hold(q, HOLD_RATE, v);
    swap_with_base(q);
    if (v->count)
        return;
    note_hold(q, HOLD_RATE, v);
    if (q->hold.rules >> HOLD_RATE & 1) /* gives back what the lane has paid for its own rate */
        consume_rate_done(q, from, offset, &(struct get_result){.status = GET_COLD});
}

bool read_hold_check(struct queue_read *q, struct cq *from, int64_t offset, uint32_t *count, struct get_result *out)
{
    struct hold_verdict v = {*count};
    q->hold.rules = q->peeks ? 0 : atomic_load(&q->group->holds);
    q->filter.met_wanted = false;
    if (!q->peeks && message_filter_of(&q->filter))
        member_filters_guard(q->bl->broker->member_filters, q->group, q->topic, &q->filter);
    for (enum hold_reason reason = HOLD_NONE + 1; reason < HOLD_REASONS && v.count; reason++) {
        if ((q->hold.rules >> reason & 1) && rules[reason].check)
            rules[reason].check(q, from, offset, &v);
        if (v.count == 0)
            note_hold(q, reason, &v);
    }
    q->hold.base = q->lane && !q->peeks ? base_with_rate(q->bl->broker, q->group, q->lane) : NULL;
    if (q->hold.base && v.count)
        check_base(q, from, offset, &v);
    if (v.count == 0)
        *out = (struct get_result){GET_COLD, offset, cq_min(from), cq_max(from), .gap.why = READ_FOUND};
    *count = v.count;
    return v.count > 0;
}

bool read_hold_check_room(struct queue_read *q, struct cq *from, int64_t offset, struct get_result *out)
{
    uint32_t room = offset < cq_max(from) ? net_output_room(q->conn) : UINT32_MAX;
    if (room == 0) {
        note_hold(q, HOLD_NONE, &(struct hold_verdict){.again_ms = INT32_MAX});
        *out = (struct get_result){GET_COLD, offset, cq_min(from), cq_max(from), .gap.why = READ_FOUND};
    } else if (room < q->max_bytes) {
        q->max_bytes = room;
    }
    return room > 0;
}

void read_hold_done(struct queue_read *q, struct cq *from, int64_t offset, const struct get_result *r)
{
    for (enum hold_reason reason = HOLD_NONE + 1; reason < HOLD_REASONS; reason++)
        if ((q->hold.rules >> reason & 1) && rules[reason].done)
            rules[reason].done(q, from, offset, r);
    if (q->hold.base) {
        swap_with_base(q);
        consume_rate_done(q, from, offset, r);
        swap_with_base(q);
    }
    q->hold.has_read |= r->status == GET_FOUND || r->status == GET_COLD;
    if (r->status == GET_COLD)
        q->hold.reasons = 0;
}

void read_hold_for_others(struct queue_read *q, struct cq *from, int64_t offset, struct get_result *r)
{
    if (!(q->hold.rules >> HOLD_FILTERS & 1))
        return;
    filter_waits_note(q->bl->broker->member_filters,
                      &(struct guarded_read){q->group, q->topic, from, q->conn, &q->filter, r->next_offset});
    if (!q->filter.met_wanted || r->status == GET_FOUND || r->next_offset > offset)
        return;
    if (q->is_pull) {
        r->status = GET_COLD;
        note_hold(q, HOLD_FILTERS, &(struct hold_verdict){.again_ms = OTHERS_AGAIN_MS});
    } else {
        atomic_store_explicit(&q->group->held_ms[HOLD_FILTERS], clock_mono_ms(), memory_order_relaxed);
    }
}

int64_t read_end_of_messages(int64_t offset, const struct get_result *r)
{
    const struct store_range *last = &r->ranges[r->n_ranges - 1];
    int64_t end = offset + r->count;
    struct msg_view v;
    for (uint32_t at = 0; end < r->next_offset && at < last->len; at += v.size) {
        if (last->map == NULL || msg_decode(last->map + at, last->len - at, &v) != MSG_OK)
            return r->next_offset;
        end = v.m.queue_offset < end ? end : v.m.queue_offset + 1;
    }
    return end;
}

static void leave_rates(struct queue_read *q)
{
    if (q->hold.rules >> HOLD_RATE & 1)
        consume_rate_leave(q);
    if (q->hold.base) {
        swap_with_base(q);
        consume_rate_leave(q);
        swap_with_base(q);
    }
}

bool read_hold_wait(struct queue_read *q, int64_t left_ms)
{
    struct wait_lists *held = q->bl->broker->held;
    if (left_ms <= 0) {
        if (q->hold.reasons >> HOLD_RATE & 1)
            leave_rates(q);
        return false;
    }
    q->takes_any = false;
    if (read_lacks_room(q))
        net_output_wait(q->conn, &q->room);
    wait_lists_arm(held, q->bl);
    queue_read_wait(q, wait_lists_here(held, q->bl), q->hold.again_ms < left_ms ? q->hold.again_ms : left_ms, NULL);
    return true;
}

enum hold_reason group_held_by(struct broker *b, struct str group)
{
    const struct group *g = group_known(b->groups, group);
    enum hold_reason reason = g ? HOLD_REASONS - 1 : HOLD_NONE;
    unsigned on = g ? atomic_load(&g->holds) | (base_with_rate(b, g, NULL) ? 1u << HOLD_RATE : 0) : 0;
    while (reason > HOLD_NONE &&
           !((on >> reason & 1) && clock_mono_ms() - atomic_load(&g->held_ms[reason]) < LATELY_MS))
        reason--;
    return reason;
}
