/*
 * Results of a pull. If the requested offset is outside the queue, the answer has the offset where the client should
 * continue. Messages refused by a filter are skipped in any case, so that the client does not ask for them again.
 */
#include "broker/client/consumer_manager.h"
#include "broker/counts/stats.h"
#include "broker/group/consume_check.h"
#include "broker/group/subscription_group.h"
#include "broker/offset/consumer_offset.h"
#include "broker/offset/offset_holdings.h"
#include "broker/offset/queue_offset.h"
#include "broker/pull/pull_int.h"
#include "broker/topic/topic_manager.h"

static void finish_pull(struct pull_op *op, const struct pull_result *r)
{
    message_filter_done(&op->read.filter);
    op->face->done(op->read.bl, op, r);
}

void pull_drop(struct pull_op *op)
{
    finish_pull(op, NULL);
}

/* Returns the id of the broker from which the consumer should pull next. */
static int64_t suggest_broker(const struct pull_op *op, const struct get_result *r)
{
    const struct broker *b = op->read.bl->broker;
    const uint8_t *first = r->status == GET_FOUND ? r->ranges[0].map : NULL;
    if (!b->conf->slaveReadEnable || op->needs_master)
        return 0;
    /* Messages of a compaction topic have offsets in the compaction log, which do not tell their age. */
    bool slow = first && !atomic_load_explicit(&op->topic->compacted, memory_order_relaxed) &&
                !store_log_is_near(b->store, (int64_t)get_be64(first + MSG_POS_PHYSICAL_OFFSET));
    return slow ? op->group->which_broker_when_slow : op->group->broker_id;
}

static struct pull_result result_of(const struct pull_op *op, enum pull_status status, const char *reason,
                                    const struct get_result *r)
{
    return (struct pull_result){
        .status = status,
        .reason = reason,
        .next_offset = r->next_offset,
        .min_offset = r->min_offset,
        .max_offset = r->max_offset,
        .suggest_broker = suggest_broker(op, r),
        .topic_sys_flag = atomic_load_explicit(&op->topic->sys_flag, memory_order_relaxed),
        .group_sys_flag = op->group_sys_flag,
        .retry_rule = group_retry_rule(op->group),
    };
}

/* Only a master notes it, since replicas report no marks. In the other topics the mark would decide nothing. */
static void note_fetched(const struct pull_op *op, int64_t next)
{
    struct broker *b = op->read.bl->broker;
    const struct topic *t = op->topic;
    if (broker_is_master(b) && !t->system && !t->dlq && offset_has_start_time(t->name) &&
        !group_is_system(op->group->name))
        offset_note_fetched(b->offsets, t->name, cq_id(op->queue), next);
}

void pull_note(const struct pull_op *op, int64_t next)
{
    if (op->peeks)
        return;
    int64_t committed =
        offset_commit_pull(op->read.bl->broker->offsets, op->group->name, op->topic->name, cq_id(op->queue), next);
    if (__builtin_expect(committed < 0 || next - committed > UNCOMMITTED_MESSAGES, 0) && next > op->first_offset)
        note_fetched(op, next);
}

void pull_found(struct pull_op *op, const struct get_result *get)
{
    struct pull_result r = result_of(op, PULL_FOUND, "FOUND", get);
    r.count = get->count;
    r.bytes = get->bytes;
    r.ranges = get->ranges;
    r.range_count = get->n_ranges;
    pull_note(op, r.next_offset);
    const bool of_tools = group_is_of_tools(op->group);
    if (of_tools || !op->peeks) { /* a group whose name a tool borrows has fetched nothing */
        if (!of_tools)            /* dashboards show this total as messages consumed */
            stats_add(op->read.bl->gets, r.count);
        stats_add(op->got_nums, r.count);
        stats_add(op->got_size, r.bytes);
    }
    finish_pull(op, &r);
}

/* Returns where a consumer continues whose queue has lost the messages from `end` on. It drops what it has fetched and not
 * consumed, so it must get that again. Without an offset it has consumed nothing, and where it began is lost. */
static int64_t after_loss(const struct pull_op *op, const struct pull_args *a, int64_t end)
{
    struct offset_manager *offsets = op->read.bl->broker->offsets;
    int64_t consumed =
        a && a->commit ? a->commit_offset : offset_query(offsets, op->group->name, op->topic->name, cq_id(op->queue));
    consumed = consumed < 0 ? cq_min(op->queue) : consumed;
    return consumed < end ? consumed : end;
}

/* Push consumers get beyond the end only if the queue has lost messages. Others may ask for any offset, and keep what they
 * have fetched. */
static bool has_lost_end(const struct pull_op *op, const struct get_result *get)
{
    struct consumer_group_info info;
    return get->status == GET_OFFSET_OVERFLOW_BADLY && !op->peeks && atomic_load(&op->topic->mapping) == NULL &&
           consumer_group_live(op->read.bl->broker->consumers, op->group->name, &info) &&
           info.type == CONSUME_PASSIVELY && info.model == MODEL_CLUSTERING;
}

void pull_not_found(struct pull_op *op, const struct get_result *get)
{
    static const struct {
        enum pull_status status;
        const char *reason;
    } by_status[] = {
        [GET_NO_MATCHED_MESSAGE] = {PULL_RETRY_IMMEDIATELY, "NO_MATCHED_MESSAGE"},
        [GET_MESSAGE_WAS_REMOVING] = {PULL_RETRY_IMMEDIATELY, "MESSAGE_WAS_REMOVING"},
        [GET_OFFSET_FOUND_NULL] = {PULL_NOT_FOUND, "OFFSET_FOUND_NULL"},
        [GET_OFFSET_OVERFLOW_BADLY] = {PULL_OFFSET_MOVED, "OFFSET_OVERFLOW_BADLY"},
        [GET_OFFSET_OVERFLOW_ONE] = {PULL_NOT_FOUND, "OFFSET_OVERFLOW_ONE"},
        [GET_OFFSET_TOO_SMALL] = {PULL_OFFSET_MOVED, "OFFSET_TOO_SMALL"},
        [GET_NO_MATCHED_LOGIC_QUEUE] = {PULL_NOT_FOUND, "NO_MATCHED_LOGIC_QUEUE"},
        [GET_NO_MESSAGE_IN_QUEUE] = {PULL_NOT_FOUND, "NO_MESSAGE_IN_QUEUE"},
    };
    enum pull_status status = by_status[get->status].status;
    if (pull_is_no_queue(get->status) && op->first_offset != 0)
        status = PULL_OFFSET_MOVED;
    if (status == PULL_OFFSET_MOVED && pull_is_behind_master(op->read.bl->broker))
        status = PULL_RETRY_IMMEDIATELY;
    /* While the pull waited, messages arrived that its filter refuses. The client can continue after them. */
    if (status == PULL_NOT_FOUND && op->offset > op->first_offset)
        status = PULL_RETRY_IMMEDIATELY;
    struct pull_result r = result_of(op, status, by_status[get->status].reason, get);
    if (status == PULL_OFFSET_MOVED && has_lost_end(op, get))
        r.next_offset = after_loss(op, NULL, r.next_offset);
    /* The consumer of a static topic may have to continue in the next segment, but not before it has the messages of
     * this one that are not durable yet. */
    if (__builtin_expect(atomic_load_explicit(&op->topic->mapping, memory_order_relaxed) != NULL, 0))
        r.max_offset = cq_next(op->queue);
    pull_note(op, r.next_offset);
    finish_pull(op, &r);
}

bool pull_tell_reset(struct pull_op *op, const struct pull_args *a)
{
    struct broker *b = op->read.bl->broker;
    struct str group = op->group->name, topic = op->topic->name;
    if (op->peeks || !offset_any_reset(b->offsets))
        return false;
    if (!b->conf->useServerSideResetOffset) { /* it would count when the key is set, long after the group has gone on */
        offset_drop_reset(b->offsets, group, topic, cq_id(op->queue));
        return false;
    }
    struct reset_pull pull = {.offset = op->first_offset, .has_waited = a == NULL, .is_lite = op->commits_late};
    if (a && a->commit)
        pull.backlog = a->commit_offset == a->offset ? BACKLOG_NONE : BACKLOG_SOME;
    const struct pending_reset reset = offset_reset_for_pull(b->offsets, group, topic, cq_id(op->queue), &pull);
    if (reset.kind == RESET_NONE) {
        /* If this pull got messages, the reset would set the next one back. */
        bool stays = pull.has_waited && offset_see_reset(b->offsets, group, topic, cq_id(op->queue)).kind != RESET_NONE;
        if (stays)
            pull_tell_to_repeat(op);
        return stays;
    }
    /* Without an offset the group has not begun here: offset_limit_first. */
    bool is_loss = reset.kind == RESET_LIMIT && offset_query(b->offsets, group, topic, cq_id(op->queue)) >= 0;
    const struct pull_result r = {
        .status = PULL_OFFSET_RESET,
        .reason = "OFFSET_RESET",
        .next_offset = is_loss ? after_loss(op, a, reset.offset) : reset.offset,
        .min_offset = cq_min(op->queue),
        .max_offset = cq_max(op->queue),
    };
    finish_pull(op, &r);
    return true;
}

void pull_tell_to_repeat(struct pull_op *op)
{
    struct refusal no;
    struct pull_result r = {
        .status = PULL_RETRY_IMMEDIATELY,
        .reason = "NO_MATCHED_MESSAGE",
        .next_offset = op->offset,
        .min_offset = cq_min(op->queue),
        .max_offset = cq_next(op->queue),
    };
    if (atomic_load(&op->read.bl->broker->is_stopping)) {
        queue_read_refuse_at_stop(&no);
        r.refusal = &no;
    }
    finish_pull(op, &r);
}

bool pull_tell_to_ask(struct pull_op *op)
{
    bool moved = op->segment.at && op->segment.mapping != atomic_load(&op->topic->mapping);
    if (!moved && consume_rights(op->read.bl->broker) == op->read.rights)
        return false;
    pull_tell_to_repeat(op);
    return true;
}
