/* What ranges mean for a base group: where it begins, what a reset repeats, and how long a range is needed. */
#include "broker/lane/lanes_int.h"

#include "broker/saved/confirmed.h"
#include "store/deletion.h"

enum {
    RANGES_KEPT = 128, /* beyond this number, ranges that only explain are dropped */
    RESET_MS = 2000,   /* in which replicas have to confirm the record of a reset */
};

/* ---- where it begins ---- */

bool lane_leaves_rest(const struct lane_range *r)
{
    return r->rule.percent < 100 || r->rule.property.len || r->expression.len;
}

/* A lane may be the first to read a topic. What it leaves to the base group must not count as older than that group. */
void lane_note_base_starts(struct lanes *l)
{
    struct broker *b = l->b;
    for (const struct lane_range *r = l->ranges.items; r && r < l->ranges.items + l->ranges.count; r++)
        if (r->since_ms && lane_leaves_rest(r) && !offset_exists(b->offsets, r->base, r->topic) &&
            store_group_deleted_at(b->store, r->base) < r->from && store_deleted_at(b->store, r->topic) < r->from)
            offset_note_start(b->offsets, r->base, r->topic, r->since_ms);
}

/* ---- a reset ---- */

/* Call with lanes.step_lock held. */
static bool save_reset(struct lanes *l, struct str base, struct str topic, struct arena *a)
{
    if (!lane_ranges_load(l) || !lane_ranges_are_current(l, store_queue(l->b->store, STR_LIT(LANE_TOPIC), 0, false)))
        return false;
    struct lane_range *ranges = arena_alloc(a, (l->ranges.count + 1) * sizeof *ranges);
    bool changed = false;
    for (size_t i = 0; ranges && i < l->ranges.count; i++) {
        struct lane_range *r = &ranges[i];
        *r = l->ranges.items[i];
        if (r->passed || !str_eq(r->base, base) || !str_eq(r->topic, topic))
            continue;
        if (r->to == LANE_OPEN)
            r->reset_at = LANE_HERE;
        else
            r->passed = true;
        changed = true;
    }
    if (!changed)
        return ranges != NULL;
    return lane_ranges_save(l, ranges, l->ranges.count) && progress_await(l->b, l->ranges.log_end, RESET_MS);
}

static bool may_have_lanes(struct broker *b, struct str group)
{
    const struct cq *records = store_queue(b->store, STR_LIT(LANE_TOPIC), 0, false);
    if (records == NULL || cq_next(records) == 0)
        return false;
    pthread_rwlock_rdlock(&b->lanes->ranges_lock);
    bool may = !lane_ranges_are_current(b->lanes, records);
    for (size_t i = 0; i < b->lanes->ranges.count; i++)
        may |= str_eq(b->lanes->ranges.items[i].base, group);
    pthread_rwlock_unlock(&b->lanes->ranges_lock);
    return may;
}

bool lane_before_reset(struct broker *b, struct str group, struct str topic, struct refusal *no)
{
    struct lanes *l = b->lanes;
    struct arena a = {0};
    if (!broker_is_master(b) || !may_have_lanes(b, group))
        return true;
    atomic_fetch_add(&l->resets_waiting, 1);
    pthread_mutex_lock(&l->step_lock);
    atomic_fetch_sub(&l->resets_waiting, 1);
    bool saved = save_reset(l, group, topic, &a);
    pthread_mutex_unlock(&l->step_lock);
    arena_free(&a);
    return saved || refuse(no, REFUSED_SYSTEM_BUSY,
                           "group %.*s is not reset: the log cannot record yet that it repeats the messages of its "
                           "lanes. Try again",
                           STR_ARG(group));
}

/* ---- ranges that are over ---- */

static bool base_has_passed(struct lane_step *s, const struct lane_range *r)
{
    struct cq **all = lane_queues(s->b, r->topic, &s->arena);
    for (struct cq **q = all; q && *q; q++) {
        int64_t at = offset_query(s->b->offsets, r->base, r->topic, cq_id(*q));
        at = at > cq_min(*q) ? at : cq_min(*q);
        if (at < cq_next(*q) && store_place_of(s->b->store, *q, at) < r->to)
            return false;
    }
    return all != NULL;
}

/* When a lane is deleted, its ranges are all that says where its retries go. */
static bool is_needed_for_retries(struct lane_step *s, size_t i)
{
    for (size_t later = i + 1; later < s->count; later++)
        if (str_eq(s->ranges[later].lane, s->ranges[i].lane))
            return false;
    return !lane_is_empty(s->b, s->ranges[i].lane);
}

/* They are also all that says after a restart that the base group had lanes, which the mirror has to know while the group has
 * not consumed what they have left (mirror/mirror_offsets.c). */
static bool is_needed_for_mirror(struct lane_step *s, size_t i)
{
    struct str base = s->ranges[i].base;
    char name[RETRY_TOPIC_SIZE];
    for (size_t later = i + 1; later < s->count; later++)
        if (str_eq(s->ranges[later].base, base))
            return false;
    return group_known(s->b->groups, base) &&
           lane_count_queued(s->b, base, retry_topic_name(name, base, STR_NULL, POP_NORMAL), &s->arena) > 0;
}

void lane_drop_old_ranges(struct lane_step *s)
{
    size_t kept = 0;
    for (size_t i = 0; i < s->count; i++) {
        struct lane_range r = s->ranges[i];
        if (r.finished && !r.passed && (!lane_range_is_withheld(s->l, &r) || base_has_passed(s, &r)))
            s->changed = r.passed = true;
        bool old = r.to < store_log_begin(s->b->store) || s->count - (i - kept) > RANGES_KEPT;
        if (r.finished && r.passed && old && !is_needed_for_retries(s, i) && !is_needed_for_mirror(s, i))
            s->changed = true;
        else
            s->ranges[kept++] = r;
    }
    s->count = kept;
}
