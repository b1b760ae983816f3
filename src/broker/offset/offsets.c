#include "broker/offset/offsets.h"

#include "broker/access/master_lease.h"
#include "broker/access/rebuilding.h"
#include "broker/broker_int.h"
#include "broker/client/consumer_manager.h"
#include "broker/discard/discard_consumers.h"
#include "broker/group/consume_check.h"
#include "broker/group/subscription_group.h"
#include "broker/lane_records/lane_read.h"
#include "broker/offset/consumer_offset.h"
#include "broker/offset/group_start.h"
#include "broker/offset/offset_reads.h"
#include "broker/offset/queue_offset.h"
#include "broker/topic/topic_manager.h"

/* Returns whether the consumer can be told the offset that its group is owed: it would not choose an earlier one. Only push
 * consumers say what they would choose. Others are set back by their first pull, if the broker resets offsets. */
static bool takes_owed(struct broker *b, const struct offset_place *p)
{
    struct consumer_group_info info;
    if (!p->may_choose_any && consumer_group_live(b->consumers, p->group, &info) && info.type == CONSUME_PASSIVELY)
        return str_starts(info.from_where, STR_LIT("CONSUME_FROM_LAST_OFFSET"));
    return !b->conf->useServerSideResetOffset;
}

static enum first_claim claim_of(struct broker *b, const struct offset_place *p)
{
    struct consumer_group_info info;
    if (p->wish != WISH_UNSAID)
        return p->wish == WISH_NAMED ? CLAIM_LATER : CLAIM_FIRST;
    if (consumer_group_live(b->consumers, p->group, &info) && str_eqz(info.from_where, "CONSUME_FROM_TIMESTAMP"))
        return CLAIM_LATER;
    return CLAIM_FIRST;
}

/* Returns whether the consumer of a first group may have a start time, which shows only if it is left to choose. */
static bool may_have_time(struct broker *b, const struct offset_place *p)
{
    return p->wish == WISH_UNSAID && !p->may_choose_any && group_start_is_oldest(b, p->group, p->topic) &&
           group_start_is_unsaid(b, p->group, p->topic);
}

/* Returns where a group without an offset begins, START_PENDING, or START_ANYWHERE if the consumer may choose. If it had to
 * find the end of an empty queue itself, it would miss the messages stored until then. */
static int64_t first_offset(struct broker *b, const struct offset_place *p)
{
    const struct topic *t = topic_find(b->topics, p->topic);
    int64_t end = queue_max_offset(b, p->topic, p->queue_id), min = queue_min_offset(b, p->topic, p->queue_id);
    struct cq *q = store_queue(b->store, p->topic, p->queue_id, false);
    if (t == NULL || p->queue_id >= t->read_queues)
        return START_ANYWHERE;
    offset_note_asked(b->offsets, p->group, p->topic, p->queue_id);
    group_start_claim(b, p->group, t, claim_of(b, p));
    if (q == NULL || min == end || queue_is_young(b, q))
        return min;
    int64_t owed = group_start_offset(b, p->group, q);
    if (owed == START_PENDING || owed == START_ANYWHERE || takes_owed(b, p))
        return owed;
    if (owed <= min && !may_have_time(b, p))
        return owed;
    if (b->conf->useServerSideResetOffset)
        offset_limit_first(b->offsets, p->group, p->topic, p->queue_id, owed);
    return START_ANYWHERE;
}

bool consumer_offset_get(struct broker *b, const struct caller *c, const struct offset_place *p, bool zero_if_new,
                         int64_t *offset, struct refusal *no)
{
    if (!consume_may(b, c, MAY_SUB | MAY_GET, p->topic, p->group, no))
        return false;
    *offset = offset_query(b->offsets, p->group, p->topic, p->queue_id);
    if (*offset >= 0)
        return true;
    /* Where a new group begins depends on the first and last offsets of the queue, which are unknown while queues are
     * being rebuilt. */
    if (!broker_whole_queues(b, no))
        return false;
    *offset = lane_first_offset(b, p->group, p->topic, store_queue(b->store, p->topic, p->queue_id, false));
    if (*offset >= 0)
        return true;
    if (!zero_if_new)
        return refuse(no, REFUSED_QUERY_NOT_FOUND, "Not found, do not set to zero, maybe this group boot first");
    *offset = first_offset(b, p);
    if (*offset == START_PENDING)
        return refuse(no, REFUSED_SYSTEM_BUSY, "other brokers may know the group") || owned_by(no, OWNER_SEGMENTS);
    return *offset != START_ANYWHERE ||
           refuse(no, REFUSED_QUERY_NOT_FOUND, "Not found, V3_0_6_SNAPSHOT maybe this group consumer boot first");
}

static bool is_member(struct broker *b, const struct caller *c, struct str group, struct arena *a)
{
    struct consumer_client *members;
    size_t n;
    consumer_clients(b->consumers, group, a, &members, &n);
    for (size_t i = 0; i < n; i++)
        if (net_ref_eq(members[i].conn, c->conn))
            return true;
    return false;
}

void consumer_offset_note_search(struct broker *b, const struct caller *c, struct str topic, int32_t queue_id)
{
    struct arena a = {0};
    struct str *groups;
    size_t n;
    if (!offset_any_reset(b->offsets))
        return;
    offset_groups_of(b->offsets, topic, &a, &groups, &n);
    for (size_t i = 0; i < n; i++)
        if (offset_query(b->offsets, groups[i], topic, queue_id) < 0 && group_start_is_oldest(b, groups[i], topic) &&
            is_member(b, c, groups[i], &a))
            offset_drop_reset(b->offsets, groups[i], topic, queue_id);
    arena_free(&a);
}

static bool may_commit(struct broker *b, const struct caller *c, const struct offset_place *p, int64_t offset,
                       struct refusal *no)
{
    if (!consume_may(b, c, MAY_SUB | MAY_UPDATE, p->topic, p->group, no))
        return false;
    if (group_known(b->groups, p->group) == NULL)
        return refuse(no, REFUSED_SUBSCRIPTION_GROUP_NOT_EXIST, "Group %.*s not exist!", STR_ARG(p->group));
    if (topic_find(b->topics, p->topic) == NULL)
        return refuse(no, REFUSED_TOPIC_NOT_EXIST, "Topic %.*s not exist!", STR_ARG(p->topic));
    if (p->queue_id == INT32_MIN)
        return refuse(no, REFUSED_INVALID_PARAMETER, "QueueId is null, topic is %.*s", STR_ARG(p->topic));
    if (offset == INT64_MIN)
        return refuse(no, REFUSED_INVALID_PARAMETER, "Offset is null, topic is %.*s", STR_ARG(p->topic));
    if (b->conf->useServerSideResetOffset && offset_has_reset(b->offsets, p->group, p->topic, p->queue_id, offset))
        return refuse(no, REFUSED_NOT, "Offset has been previously reset");
    return true;
}

bool consumer_offset_update(struct broker *b, const struct caller *c, const struct offset_place *p, int64_t offset,
                            struct refusal *no)
{
    if (!may_commit(b, c, p, offset, no))
        return false;
    /* A slave reports its commits to the master, but what a master has is replaced by the offsets of its successor. */
    if (!master_lease_holds(b) && broker_is_master(b))
        return refuse(
            no, REFUSED_SYSTEM_BUSY,
            "this broker takes no commits, as another one may be the master of %s: try again with a new route",
            b->conf->brokerName);
    struct cq *q = store_queue(b->store, p->topic, p->queue_id, false);
    if (lane_ignores_commit(b, p->group, q, offset))
        return true;
    group_start_claim(b, p->group, topic_find(b->topics, p->topic), CLAIM_LATER);
    discard_before_commit(b, p->group, p->topic, p->queue_id, q, offset);
    offset_commit(b->offsets, p->group, p->topic, p->queue_id, offset);
    if (b->epochs && broker_is_slave(b)) /* it may have had this offset since it was master */
        offset_make_own(b->offsets, &(struct own_offset){p->group, p->topic, p->queue_id, offset});
    return true;
}

static bool advance(struct broker *b, const struct caller *c, const struct offset_place *p, int64_t offset,
                    struct refusal *no)
{
    if (!may_commit(b, c, p, offset, no) || !broker_whole_queues(b, no))
        return false;
    const struct cq *q = store_queue(b->store, p->topic, p->queue_id, false);
    int64_t end = q && cq_next(q) > 0 ? cq_next(q) : 0;
    if (offset > end)
        return refuse(no, REFUSED_INVALID_PARAMETER, "queue %d of topic %.*s ends at %lld", p->queue_id,
                      STR_ARG(p->topic), (long long)end);
    offset_advance(b->offsets, p->group, p->topic, p->queue_id, offset);
    return true;
}

/* Refuses an offset beyond the end of the queue. Such an offset means that this broker has lost messages; the group
 * would skip as many new ones. The slave that has sent a refused offset copies the valid one. */
bool consumer_offset_advance(struct broker *b, const struct caller *c, const struct offset_place *p, int64_t offset,
                             struct refusal *no)
{
    bool done = advance(b, c, p, offset, no);
    if (!done)
        offset_tell_again(b->offsets, p->group, p->topic);
    return done;
}
