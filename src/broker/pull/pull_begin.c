/* The first pull of a group in a queue in which it has no offset. */
#include "broker/client/consumer_manager.h"
#include "broker/group/subscription_group.h"
#include "broker/lane_records/lane_read.h"
#include "broker/offset/consumer_offset.h"
#include "broker/offset/group_start.h"
#include "broker/offset/offset_reads.h"
#include "broker/pop_records/pop_log.h"
#include "broker/pull/pull_int.h"
#include "broker/topic/topic_manager.h"
#include "os/clock.h"

enum { AGAIN_MS = 60000 }; /* time within which every running consumer pulls again */

static bool is_first(const struct broker *b, const struct pull_op *op)
{
    return offset_query_pull(b->offsets, op->group->name, op->topic->name, cq_id(op->queue)) < 0 &&
           op->first_offset >= 0 && op->first_offset <= cq_next(op->queue) && !atomic_load(&op->topic->mapping) &&
           !broker_is_slave(b);
}

/* Shortly after a start or a change of master, a consumer may have its offset from the former master. */
static bool may_have_asked_before(const struct broker *b, const struct pull_op *op)
{
    return op->first_offset > 0 && clock_mono_ms() - atomic_load(&b->master_since_ms) < AGAIN_MS &&
           !offset_was_asked(b->offsets, op->group->name, op->queue);
}

/* Consumers that broadcast, and clients of the old pull API, manage their offsets themselves. Only a heartbeat says
 * whether a lite consumer broadcasts; until then `assumed` counts. */
static bool commits_here(const struct broker *b, const struct pull_op *op, bool lite, bool assumed)
{
    struct consumer_group_info info;
    if (!consumer_group_live(b->consumers, op->group->name, &info))
        return lite && assumed;
    return info.model == MODEL_CLUSTERING && (info.type == CONSUME_PASSIVELY || lite);
}

/* The limit that an offset request sets for the first pull is only in memory (offsets.c), so a new master derives it again. */
bool pull_awaits_start(struct pull_op *op, const struct pull_args *a)
{
    struct broker *b = op->read.bl->broker;
    if (a->commit || a->peeks || !b->conf->useServerSideResetOffset || !may_have_asked_before(b, op))
        return false;
    if (!is_first(b, op) || !commits_here(b, op, a->lite, true))
        return false;
    int64_t owed = group_start_of_pull(b, op->group->name, op->queue);
    if (owed == START_PENDING)
        pull_tell_to_repeat(op);
    else if (owed < op->first_offset)
        offset_limit_first(b->offsets, op->group->name, op->topic->name, cq_id(op->queue), owed);
    return owed == START_PENDING;
}

void pull_commit(const struct pull_op *op, int64_t offset)
{
    struct broker_loop *bl = op->read.bl;
    if (atomic_load_explicit(&op->group->is_lane, memory_order_relaxed) &&
        lane_ignores_commit(bl->broker, op->group->name, op->queue, offset))
        return;
    group_start_claim(bl->broker, op->group->name, op->topic, CLAIM_LATER);
    bool was_first = offset_commit(bl->broker->offsets, op->group->name, op->topic->name, cq_id(op->queue), offset);
    if (was_first && offset_has_start_time(op->topic->name) && !group_is_system(op->group->name))
        pop_log_first_pull(bl, op->read.group, op->queue, offset);
}

/* Otherwise a consumer that takes over the queue before the group's first commit would begin at the end again, and miss
 * the messages stored since. */
void pull_note_begin(const struct pull_op *op, bool lite)
{
    struct broker *b = op->read.bl->broker;
    /* The group may be an old one whose last offset was lost. */
    if (!is_first(b, op) || may_have_asked_before(b, op))
        return;
    /* A consumer that has asked for its offset does not broadcast. */
    if (!commits_here(b, op, lite, offset_was_asked(b->offsets, op->group->name, op->queue)))
        return;
    /* A group that begins "with the first message" has not missed those that expired before it existed. */
    pull_commit(op, op->first_offset ? op->first_offset : cq_min(op->queue));
    offset_note_begin(b->offsets, op->group->name, op->queue, cq_within(op->queue, op->first_offset));
}
