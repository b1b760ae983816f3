#include "broker/offset/offset_resets.h"

#include "base/log.h"
#include "broker/offset/consumer_offset_int.h"
#include "broker/offset/offset_holdings.h"
#include "os/clock.h"

#include <assert.h>

/* Programs that keep their own offsets may never obey, and Java's broker tells them only once. */
enum { TOLD_MOST = 16 };
enum {
    WAIT_MS = 300000, /* how long a reset waits for a handler, or for a commit that is not stale */
    HOLD_MS = 30000,  /* how long messages are held back for such a commit: some consumers make none */
};

static const struct pending_reset no_reset = {RESET_NONE};
static const char *const names[] = {[RESET_TO] = "to", [RESET_LIMIT] = "limit", [RESET_REPLAY] = "replay"};

static void set_reset(struct offset_manager *m, struct offset_locked at, struct pending_reset to)
{
    struct offset_queue *q = at.queue;
    const struct pending_reset old = offset_reset_of(q);
    if (old.kind == to.kind && old.offset == to.offset && old.stale_from == to.stale_from &&
        old.stale_to == to.stale_to)
        return;
    assert(old.kind == RESET_NONE || offset_any_reset(m)); /* pulls ignore a reset that is not counted */
    atomic_fetch_add(&m->resets, (to.kind != RESET_NONE) - (old.kind != RESET_NONE));
    q->reset_kind = to.kind;
    q->reset_offset = to.offset;
    q->stale_from = to.stale_from;
    q->stale_to = to.stale_to;
    if (old.kind != to.kind || old.offset != to.offset)
        q->told = 0;
    if (to.kind == RESET_TO || to.kind == RESET_REPLAY)
        q->moved_ms = clock_mono_ms(); /* the waits count from here */
    if (q->committed != NONE && change_order_add(&at.shard->order, &at.entry->mark))
        atomic_fetch_add(&m->changes, 1);
}

/* ---- setting ---- */

/* before: the offset that the group had, or NONE. */
static void reset_to(struct offset_manager *m, struct str group, struct str topic, int32_t queue_id, int64_t offset,
                     int64_t before)
{
    const struct offset_locked at = offset_lock_queue(m, group, topic, queue_id, true);
    if (at.queue) {
        struct pending_reset to = {RESET_TO, offset, .stale_to = at.queue->stale_to};
        if (at.queue->reset_kind == RESET_TO && at.queue->stale_from > before + 1) /* the consumer has not moved yet */
            before = at.queue->stale_from;
        if (before != NONE)
            to.stale_from = before > offset ? before : offset + 1;
        set_reset(m, at, to);
        at.queue->told = 0; /* also if the same reset is pending */
        at.queue->settled_ms = clock_mono_ms() + RESET_SPREAD_MS;
    }
    offset_unlock(&at);
    atomic_fetch_add(&m->rewinds, 1);
}

void offset_reset(struct offset_manager *m, struct str group, struct str topic, int32_t queue_id, int64_t offset)
{
    int64_t before = offset_query(m, group, topic, queue_id);
    offset_commit(m, group, topic, queue_id, offset);
    reset_to(m, group, topic, queue_id, offset, before);
}

bool offset_skip(struct offset_manager *m, struct str group, struct str topic, int32_t queue_id, int64_t from,
                 int64_t to)
{
    const struct offset_locked at = offset_lock_queue(m, group, topic, queue_id, false);
    const bool moves = at.queue && at.queue->committed == from && at.queue->reset_kind != RESET_TO;
    if (moves) {
        at.queue->committed = to;
        set_reset(m, at, (struct pending_reset){RESET_TO, to});
    }
    offset_unlock(&at);
    return moves;
}

void offset_start_over(struct offset_manager *m, struct str group, struct str topic, int32_t queue_id)
{
    reset_to(m, group, topic, queue_id, 0, NONE);
}

void offset_limit_first(struct offset_manager *m, struct str group, struct str topic, int32_t queue_id, int64_t offset)
{
    const struct offset_locked at = offset_lock_queue(m, group, topic, queue_id, true);
    if (at.queue && at.queue->committed == NONE && at.queue->reset_kind != RESET_TO)
        set_reset(m, at, (struct pending_reset){RESET_LIMIT, offset});
    offset_unlock(&at);
}

/* ---- obeying ---- */

bool offset_any_reset(const struct offset_manager *m)
{
    return atomic_load_explicit(&m->resets, memory_order_relaxed) > 0;
}

uint64_t offset_rewinds(const struct offset_manager *m)
{
    return atomic_load(&m->rewinds);
}

int64_t offset_settled_ms(struct offset_manager *m, struct str group, struct str topic, int32_t queue_id)
{
    const struct offset_locked at = offset_lock_queue(m, group, topic, queue_id, false);
    const int64_t ms = at.queue ? at.queue->settled_ms : 0;
    offset_unlock(&at);
    return ms;
}

static bool is_within(const struct offset_queue *q, int64_t ms)
{
    return clock_mono_ms() - q->moved_ms < ms;
}

/* Returns no queue if that has no reset. */
static struct offset_locked lock_reset(struct offset_manager *m, struct str group, struct str topic, int32_t queue_id)
{
    struct offset_locked at = {0};
    if (offset_any_reset(m))
        at = offset_lock_queue(m, group, topic, queue_id, false);
    if (at.queue && at.queue->reset_kind == RESET_REPLAY &&
        (at.queue->committed > at.queue->reset_offset || !is_within(at.queue, WAIT_MS)))
        set_reset(m, at, no_reset);
    if (at.queue && at.queue->reset_kind == RESET_NONE)
        at.queue = NULL;
    return at;
}

struct pending_reset offset_see_reset(struct offset_manager *m, struct str group, struct str topic, int32_t queue_id)
{
    const struct offset_locked at = lock_reset(m, group, topic, queue_id);
    const struct pending_reset reset =
        at.queue && at.queue->reset_kind != RESET_REPLAY ? offset_reset_of(at.queue) : no_reset;
    offset_unlock(&at);
    return reset;
}

bool offset_has_reset(struct offset_manager *m, struct str group, struct str topic, int32_t queue_id, int64_t to)
{
    const struct offset_locked at = lock_reset(m, group, topic, queue_id);
    const bool has = at.queue && offset_reset_forbids(at.queue, to);
    offset_unlock(&at);
    return has;
}

bool offset_reset_is_untold(struct offset_manager *m, struct str group, struct str topic, int32_t queue_id)
{
    const struct offset_locked at = lock_reset(m, group, topic, queue_id);
    const bool is_untold = at.queue && at.queue->reset_kind != RESET_REPLAY && at.queue->told == 0;
    offset_unlock(&at);
    return is_untold;
}

int64_t offset_replay_end(struct offset_manager *m, struct str group, struct str topic, int32_t queue_id,
                          bool has_filter)
{
    const struct offset_locked at = lock_reset(m, group, topic, queue_id);
    const struct offset_queue *q = at.queue;
    int64_t end = INT64_MAX;
    /* A read with a filter may end anywhere, so it gets only the first message. */
    if (q && q->reset_kind == RESET_REPLAY && q->stale_from > q->reset_offset + 1 && is_within(q, HOLD_MS))
        end = has_filter ? q->reset_offset + 1 : q->stale_from - 1;
    offset_unlock(&at);
    return end;
}

enum reset_taken offset_take_reset(struct offset_manager *m, struct str group, struct str topic, int32_t queue_id,
                                   int64_t held, int64_t *offset)
{
    const struct offset_locked at = lock_reset(m, group, topic, queue_id);
    const struct offset_queue *q = at.queue;
    enum reset_taken taken = RESET_ABSENT;
    if (q && q->reset_kind == RESET_TO) {
        /* Only an operator's reset has stale_from. */
        taken = q->stale_from && q->reset_offset <= held && is_within(q, WAIT_MS) ? RESET_WAITS : RESET_TAKEN;
        *offset = q->reset_offset;
    }
    if (q && taken != RESET_WAITS)
        set_reset(m, at, no_reset);
    offset_unlock(&at);
    return taken;
}

void offset_drop_reset(struct offset_manager *m, struct str group, struct str topic, int32_t queue_id)
{
    offset_take_reset(m, group, topic, queue_id, NONE, &(int64_t){0});
}

/* A consumer at the new offset may still have earlier messages, whose offset it would commit later. */
static bool obeys(const struct offset_queue *q, const struct reset_pull *p)
{
    if (q->reset_kind == RESET_LIMIT)
        return p->offset <= q->reset_offset;
    if (p->offset != q->reset_offset)
        return false;
    return p->offset == 0 || (p->backlog == BACKLOG_UNKNOWN ? q->told > 0 : p->backlog == BACKLOG_NONE);
}

static struct pending_reset reset_for_pull(struct offset_manager *m, struct offset_locked at,
                                           const struct reset_pull *p)
{
    struct offset_queue *q = at.queue;
    struct pending_reset next = offset_reset_of(q);
    if (next.kind == RESET_REPLAY) {
        if (!p->is_lite)
            set_reset(m, at, no_reset);
        return no_reset;
    }
    if (p->is_lite && next.stale_from && p->offset > next.stale_to) {
        next.stale_to = p->offset;
        set_reset(m, at, next);
    }
    const bool is_obeyed = obeys(q, p);
    if (!is_obeyed && (p->has_waited || q->told < TOLD_MOST)) {
        q->told += q->told == 0 || !p->has_waited;
        return offset_reset_of(q);
    }
    if (!is_obeyed)
        LOG_LIMITED(LOG_WARN, "broker",
                    "group %.*s ignores its reset to offset %lld of topic %.*s queue %d, and goes on at %lld",
                    STR_ARG(offset_entry_group(at.entry)), (long long)q->reset_offset,
                    STR_ARG(offset_entry_topic(at.entry)), q->queue_id, (long long)p->offset);
    next.kind = RESET_REPLAY;
    const bool replays = is_obeyed && p->is_lite && next.stale_from && next.stale_to >= next.stale_from;
    if (!p->has_waited)
        set_reset(m, at, replays ? next : no_reset);
    return no_reset;
}

struct pending_reset offset_reset_for_pull(struct offset_manager *m, struct str group, struct str topic,
                                           int32_t queue_id, const struct reset_pull *p)
{
    const struct offset_locked at = lock_reset(m, group, topic, queue_id);
    const struct pending_reset reset = at.queue ? reset_for_pull(m, at, p) : no_reset;
    offset_unlock(&at);
    return reset;
}

/* ---- after a loss ---- */

struct setting_back {
    struct offset_manager *m;
    bool lost;
    int64_t (*end)(void *arg, struct str topic, int32_t queue_id);
    void *arg;
    bool any; /* an offset was changed */
};

static void set_back_queue(struct setting_back *b, struct offset_locked at, int64_t end, bool is_group)
{
    struct offset_queue *q = at.queue;
    if ((q->reset_kind == RESET_NONE || q->reset_kind == RESET_REPLAY) && b->lost && is_group)
        set_reset(b->m, at, (struct pending_reset){RESET_LIMIT, end});
    else if (q->reset_kind != RESET_NONE && q->reset_offset > end)
        set_reset(b->m, at, (struct pending_reset){q->reset_kind, end});
    if (q->committed <= end)
        return;
    if (is_group)
        LOG_LIMITED(
            LOG_WARN, "broker",
            "group %.*s had consumed topic %.*s queue %d up to %lld, but the queue ends at %lld: continuing there",
            STR_ARG(offset_entry_group(at.entry)), STR_ARG(offset_entry_topic(at.entry)), q->queue_id,
            (long long)q->committed, (long long)end);
    q->committed = end;
    change_order_add(&at.shard->order, &at.entry->mark);
    b->any = true;
}

static void set_back_entry(void *arg, struct shard *s, struct offset_entry *e)
{
    struct setting_back *b = arg;
    const enum offset_mark mark = offset_mark_of(offset_entry_group(e), &(struct str){0});
    if (mark >= MARK_LAPSED) /* their numbers are no offsets */
        return;
    for (struct offset_queue *q = e->queues; q < e->queues + e->count; q++) {
        int64_t end = q->committed != NONE ? b->end(b->arg, offset_entry_topic(e), q->queue_id) : NONE;
        if (end != NONE)
            set_back_queue(b, (struct offset_locked){s, e, q}, end, mark == MARK_NONE);
    }
}

void offset_set_back(struct offset_manager *m, bool lost, int64_t (*end)(void *arg, struct str topic, int32_t queue_id),
                     void *arg)
{
    struct setting_back b = {m, lost, end, arg, false};
    offset_each_entry(m, set_back_entry, &b);
    atomic_fetch_add(&m->rewinds, 1);
    if (b.any)
        offset_count_commit(m);
}

void offset_drop_limits(struct offset_manager *m, struct str group, struct str topic)
{
    struct offset_locked at = {0};
    at.shard = offset_lock_entry(m, group, topic, false, &at.entry);
    for (size_t i = 0; at.entry && i < at.entry->count; i++) {
        at.queue = &at.entry->queues[i];
        if (at.queue->reset_kind == RESET_LIMIT && at.queue->committed != NONE)
            set_reset(m, at, no_reset);
    }
    offset_unlock(&at);
}

/* ---- in files and pages ---- */

static bool is_saved(const struct offset_queue *q)
{
    return q->reset_kind != RESET_NONE && q->committed != NONE;
}

void offset_write_resets(struct jw *w, struct str key, const struct offset_entry *e)
{
    bool any = false;
    for (const struct offset_queue *q = e->queues; q < e->queues + e->count; q++) {
        if (!is_saved(q))
            continue;
        if (!any) {
            jw_key(w, key);
            jw_begin_object(w);
        }
        any = true;
        jw_key_i64(w, q->queue_id, true);
        jw_begin_object(w);
        jw_ki64(w, names[q->reset_kind], q->reset_offset);
        if (q->stale_from)
            jw_members(w, JW("staleFrom", q->stale_from), JW("staleTo", q->stale_to));
        jw_end_object(w);
    }
    if (any)
        jw_end_object(w);
}

static struct pending_reset read_reset(const struct json *member)
{
    for (enum reset_kind kind = RESET_TO; kind <= RESET_REPLAY; kind++)
        if (json_i64(member, names[kind], NONE) >= 0)
            return (struct pending_reset){kind, json_i64(member, names[kind], NONE), json_i64(member, "staleFrom", 0),
                                          json_i64(member, "staleTo", 0)};
    return no_reset;
}

/* Both lists are sorted by queue. */
static void drop_unlisted(struct offset_manager *m, struct str group, struct str topic, const struct json *resets)
{
    struct offset_entry *e = NULL;
    struct shard *s = offset_lock_entry(m, group, topic, false, &e);
    const struct json *next = resets ? resets->first : NULL;
    for (size_t i = 0; e && i < e->count; i++) {
        while (next && json_int(next->key, NONE) < e->queues[i].queue_id)
            next = next->next;
        if (next == NULL || json_int(next->key, NONE) != e->queues[i].queue_id)
            set_reset(m, (struct offset_locked){s, e, &e->queues[i]}, no_reset);
    }
    offset_unlock(&(struct offset_locked){s});
}

void offset_copy_resets(struct offset_manager *m, struct str key, const struct json *resets)
{
    struct str topic, group;
    resets = resets && resets->kind == JSON_OBJECT ? resets : NULL;
    if ((resets == NULL && !offset_any_reset(m)) || !msg_split_topic_group(key, &topic, &group))
        return;
    drop_unlisted(m, group, topic, resets);
    JSON_EACH(member, resets) {
        const struct pending_reset reset = read_reset(member);
        const struct offset_locked at = offset_lock_queue(m, group, topic, (int32_t)json_int(member->key, NONE), true);
        if (at.queue && reset.kind == RESET_TO && at.queue->reset_kind != RESET_TO)
            at.queue->settled_ms = clock_mono_ms() + RESET_SPREAD_MS;
        if (at.queue)
            set_reset(m, at, reset);
        offset_unlock(&at);
    }
}
