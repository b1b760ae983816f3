#include "broker/life/claim_upkeep.h"

#include "base/log.h"
#include "broker/admin/temporary_groups.h"
#include "broker/broker_int.h"
#include "broker/client/consumer_manager.h"
#include "broker/client/member_filters.h"
#include "broker/discard/discard.h"
#include "broker/group/subscription_group.h"
#include "broker/ha/claims.h"
#include "broker/offset/offset_holdings.h"
#include "broker/topic/topic_floor.h"
#include "message/topic_names.h"
#include "store/age_clock.h"
#include <stdlib.h>

enum { HOUR_MS = 3600 * 1000, UNCOMMITTED_MS = 10 * 60 * 1000 };

/* The trash can bring back the offsets of a deleted group, so its mark outlives them. */
#define DELETED_MS (INT64_C(90) * 24 * HOUR_MS)

static bool is_ordinary(struct broker *b, const struct offset_holding *h)
{
    return offset_has_start_time(h->topic) && !topic_is_dead_letter(h->topic) && !group_is_system(h->group) &&
           !group_is_lane(b->groups, h->group);
}

/* ---- groups that have lapsed before the upgrade ---- */

/* Otherwise this log may merely begin later than those of the other replicas. */
static bool log_has_expired(struct broker *b, int64_t now)
{
    struct buf record = {0};
    struct msg_view v;
    int64_t begin = store_log_begin(b->store), kept_ms = (int64_t)b->store_conf->fileReservedTime * HOUR_MS;
    bool is_old = store_read(b->store, begin, &record, &v) == READ_FOUND && now - v.m.store_time > kept_ms;
    buf_free(&record);
    return is_old || discard_has_expired(b, begin - 1);
}

static bool has_own_rules(struct broker *b, const struct topic *t)
{
    return t->system || atomic_load(&t->compacted) || atomic_load(&t->retention_ms) >= 0 ||
           atomic_load(&t->reserve_hours) != TOPIC_RESERVE_DEFAULT || topic_limits_of(b->topics, t).purge.log_end > 0;
}

/* Returns whether the group's next message in the queue has expired. */
static bool is_behind(struct broker *b, const struct topic *t, const struct held_queue *held, struct cq *q)
{
    int64_t time;
    return q && held->committed >= 0 && held->committed < cq_stored_min(q) &&
           held->queue_id < atomic_load(&t->read_queues) &&
           store_time_of(b->store, q, held->committed, &time) == READ_EXPIRED;
}

/* A group that has read a message which is still stored has been running lately, whatever it has missed in other queues. */
static bool has_lapsed(struct broker *b, const struct topic *t, const struct offset_holding *h)
{
    bool any = false;
    for (const struct held_queue *held = h->queues; held < h->queues + h->count; held++) {
        struct cq *q = store_queue(b->store, h->topic, held->queue_id, false);
        if (q && held->committed > cq_stored_min(q))
            return false;
        any = any || is_behind(b, t, held, q);
    }
    return any;
}

static void mark_lapsed(struct broker *b, const struct topic *t, const struct offset_holding *h)
{
    for (const struct held_queue *held = h->queues; held < h->queues + h->count; held++) {
        struct cq *q = store_queue(b->store, h->topic, held->queue_id, false);
        if (is_behind(b, t, held, q))
            discard_note(b, &(struct discard){DISCARD_EXPIRED, DISCARD_PLAIN, h->topic, held->queue_id, held->committed,
                                              cq_stored_min(q), h->group, .detail = STR_LIT(CLAIM_LAPSED_DETAIL)});
    }
    offset_set_mark(b->offsets, MARK_LAPSED, h->topic, h->group, h->sum);
    LOG(LOG_WARN, "broker",
        "group %.*s has fallen behind expired messages of topic %.*s, and holds none until it reads again",
        STR_ARG(h->group), STR_ARG(h->topic));
}

/* Happens once for a replica group, as soon as its log has lost files. From then on no message expires that a group holds, so
 * a group can fall behind only by the wish of an operator, which does not end its claim. */
static void find_lapsed(struct broker *b, const struct offset_holding *all)
{
    int64_t now;
    if (store_log_begin(b->store) == 0 || offset_mark(b->offsets, MARK_JUDGED, STR_NULL, STR_NULL) >= 0 ||
        !store_age_now(b->store, &now))
        return;
    for (const struct offset_holding *h = log_has_expired(b, now) ? all : NULL; h; h = h->next) {
        const struct topic *t = is_ordinary(b, h) ? topic_find(b->topics, h->topic) : NULL;
        if (t && !has_own_rules(b, t) && !claims_group_reads(b, h) && has_lapsed(b, t, h))
            mark_lapsed(b, t, h);
    }
    offset_set_mark(b->offsets, MARK_JUDGED, STR_NULL, STR_NULL, 1);
}

/* ---- consumers that never commit ---- */

/* The broker itself commits the first offsets of a consumer that may commit later (pull/pull_begin.c). One that stores its
 * offsets elsewhere, as Flink does, goes far beyond them and never moves them. */
static bool never_commits(struct broker *b, const struct offset_holding *h)
{
    struct consumer_group_info info;
    bool is_far = false;
    for (const struct held_queue *q = h->queues; q < h->queues + h->count; q++) {
        if (q->has_moved)
            return false;
        is_far |= q->committed >= 0 && q->pulled - q->committed > UNCOMMITTED_MESSAGES &&
                  clock_mono_ms() - q->moved_ms >= UNCOMMITTED_MS;
    }
    return is_far && !h->by_operator && is_ordinary(b, h) &&
           !(consumer_group_live(b->consumers, h->group, &info) && info.type != CONSUME_ACTIVELY);
}

static void mark_uncommitted(struct broker *b, const struct offset_holding *h)
{
    if (offset_mark(b->offsets, MARK_UNCOMMITTED, h->topic, h->group) == h->sum)
        return;
    offset_set_mark(b->offsets, MARK_UNCOMMITTED, h->topic, h->group, h->sum);
    LOG(LOG_INFO, "broker", "group %.*s fetches topic %.*s without committing, and holds no messages until it commits",
        STR_ARG(h->group), STR_ARG(h->topic));
}

/* ---- outdated marks ---- */

static void add_offset(void *sum, int32_t queue_id, int64_t offset)
{
    if (__builtin_add_overflow(*(int64_t *)sum, offset, (int64_t *)sum))
        *(int64_t *)sum = INT64_MAX;
}

static bool is_outdated(struct broker *b, const struct offset_holding *mark, struct arena *a)
{
    struct str group, *topics;
    size_t n;
    int64_t sum = 0;
    enum offset_mark kind = offset_mark_of(mark->group, &group);
    if (kind == MARK_FILTER)
        return filter_mark_is_outdated(b->member_filters, group);
    if (kind == MARK_DELETED && group_known(b->groups, group))
        return true;
    if (kind == MARK_DELETED && clock_wall_ms() - mark->sum > DELETED_MS) {
        offset_topics_of(b->offsets, group, a, &topics, &n);
        return n == 0 && arena_ok(a);
    }
    if (kind != MARK_LAPSED && kind != MARK_UNCOMMITTED)
        return false;
    offset_each(b->offsets, group, mark->topic, add_offset, &sum);
    return sum != mark->sum || !offset_exists(b->offsets, group, mark->topic) ||
           (kind == MARK_UNCOMMITTED && offset_is_by_operator(b->offsets, group, mark->topic)) ||
           (kind == MARK_LAPSED && offset_was_pulled(b->offsets, group, mark->topic));
}

/* ---- rounds ---- */

void claim_upkeep_step(struct claim_upkeep *k, struct broker *b)
{
    int64_t since_ms = atomic_load(&b->master_since_ms);
    if (broker_role(b) != BROKER_MASTER || broker_waits(b))
        return;
    if (k->next_ms == 0 || k->master_since_ms != since_ms) {
        claim_upkeep_end(k);
        *k = (struct claim_upkeep){since_ms, since_ms + CLAIM_UPKEEP_MS};
    }
    if (!clock_due(clock_mono_ms(), &k->next_ms, CLAIM_UPKEEP_MS))
        return;
    struct arena a = {0};
    const struct offset_holding *all = offset_holdings(b->offsets, STR_NULL, &a);
    if (arena_ok(&a)) {
        for (const struct offset_holding *h = all; h; h = h->next) {
            if (is_outdated(b, h, &a))
                offset_delete(b->offsets, h->group, h->topic);
            else if (never_commits(b, h))
                mark_uncommitted(b, h);
        }
        find_lapsed(b, all);
        temporary_groups_expire(b, all, &k->temporary);
    }
    arena_free(&a);
}

void claim_upkeep_end(struct claim_upkeep *k)
{
    map_free(&k->temporary, free);
    k->temporary = (struct map){0};
}
