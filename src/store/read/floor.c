/* Searches for floors, and keeps reads above them. */
#include "store/floor.h"

#include "message/first_time.h"
#include "store/queue/floor.h"
#include "store/read/older_int.h"
#include "store/read/query.h"
#include "store/read/read_int.h"

#include <assert.h>

void store_get(struct store *s, struct cq *q, int64_t offset, uint32_t max_count, uint32_t max_bytes,
               store_filter_fn filter, void *filter_arg, bool may_block, struct get_result *out)
{
    const struct cq_floor *f = q ? cq_floor_of(q) : NULL;
    if (__builtin_expect(f == NULL, 1)) {
        store_get_stored(s, q, offset, max_count, max_bytes, filter, filter_arg, may_block, out);
        return;
    }
    /* In this order: a search ends the doubt after it has raised the floor, and a longer time lowers it under doubt. */
    int64_t doubt = atomic_load(&f->doubt), purged = atomic_load(&f->purged), floor = cq_floor(q);
    doubt = doubt ? doubt : atomic_load(&f->doubt);
    if (floor > 0 && offset < floor) {
        memset(out, 0, offsetof(struct get_result, ranges));
        out->next_offset = offset;
        store_name_gap(out, offset, READ_EXPIRED, purged > 0 && offset < purged ? purged : floor, -1);
        out->max_offset = cq_max(q);
    } else {
        store_get_stored(s, q, offset, max_count, max_bytes, filter, filter_arg, may_block, out);
    }
    if (doubt && out->status == GET_FOUND && (int64_t)get_be64(out->ranges[0].map + MSG_POS_PHYSICAL_OFFSET) < doubt) {
        store_release(s, out);
        out->count = out->bytes = 0;
        out->status = GET_COLD;
        out->unreadable = true;
        out->next_offset = offset;
    }
    out->min_offset = cq_min(q);
}

/* ---- searching ---- */

struct floor_search {
    struct store *s;
    struct cq *q;
    const struct topic_purge *purge; /* NULL: it looks for expired messages */
    int64_t expired_ms, log_end;
    int64_t low, high; /* the floor is in [low, high] */
    int64_t floor;     /* offset behind the last message that was seen to be hidden; 0: none was */
    int64_t kept_ms;   /* store time of the first message that was seen to stay; 0: none was */
};

static enum read_verdict judge(const struct floor_search *c, int64_t offset, struct store_entry *e, bool *hidden)
{
    struct buf record = {0};
    struct msg_view v;
    enum read_verdict verdict = store_time_entry(c->s, c->q, offset, e);
    *hidden = verdict == READ_FOUND && e->physical_offset < (c->purge ? c->purge->log_end : c->log_end) &&
              (c->purge || e->store_time < c->expired_ms);
    if (!*hidden || c->purge == NULL)
        return verdict;
    verdict = store_read(c->s, e->physical_offset, &record, &v);
    *hidden = verdict == READ_FOUND && topic_purge_covers(*c->purge, e->physical_offset, msg_first_time(&v.m));
    buf_free(&record);
    return verdict;
}

/* Retained messages have holes, where a purge or a shorter retention kept some from being saved. */
static bool is_in_hole(const struct floor_search *c, int64_t offset, enum read_verdict verdict)
{
    return verdict == READ_EXPIRED && offset >= cq_stored_min(c->q);
}

static int64_t end_of_hole(const struct floor_search *c, int64_t offset)
{
    struct get_result r;
    store_get_stored(c->s, c->q, offset, 1, 1, NULL, NULL, true, &r);
    store_release(c->s, &r);
    return r.count == 0 && r.gap.to > offset ? r.gap.to : offset + 1;
}

/* Looks at one message. A damaged or missing one is hidden only if the next intact one is. False: it cannot be read
 * now. */
static bool narrow(struct floor_search *c, int64_t offset)
{
    assert(offset >= c->low && offset < c->high);
    struct store_entry e;
    bool hidden;
    int64_t at = offset;
    enum read_verdict verdict = judge(c, at, &e, &hidden);
    while (verdict == READ_DAMAGED || is_in_hole(c, at, verdict)) {
        at = verdict == READ_DAMAGED ? at + 1 : end_of_hole(c, at);
        if (at >= c->high) {
            c->high = offset;
            return true;
        }
        verdict = judge(c, at, &e, &hidden);
    }
    if (read_must_wait(verdict))
        return false;
    if (hidden || verdict == READ_EXPIRED) {
        c->low = at + 1;
        c->floor = hidden ? c->low : c->floor;
    } else {
        c->high = offset;
        c->kept_ms = verdict == READ_FOUND ? e.store_time : c->kept_ms;
    }
    return true;
}

/* Begins with small steps: a floor moves little, and a message that was stored under a wrong clock must not take younger
 * ones in front of it along. Tiered storage is asked only if the log's first message stays. */
static bool search(struct floor_search *c, int64_t from, bool far)
{
    int64_t stored = cq_stored_min(c->q), in_log = cq_log_min(c->q);
    c->low = from > stored ? from : stored;
    c->high = cq_max(c->q);
    if (c->low < in_log && in_log < c->high && !narrow(c, in_log))
        return false;
    if (c->low < c->high && older_has(c->s, c->q, c->low) && !far)
        return false;
    for (int64_t step = 0; c->low < c->high; step = step < INT32_MAX ? step * 2 + 1 : step) {
        int64_t half = (c->high - c->low) / 2;
        if (!narrow(c, c->low + (step < half ? step : half)))
            return false;
    }
    assert(c->floor <= c->low); /* a floor hides no message that the search has not passed */
    return true;
}

bool store_floor_of_purge(struct store *s, struct cq *q, struct topic_purge purge, int64_t *floor)
{
    struct floor_search c = {s, q, &purge};
    bool found = search(&c, 0, true);
    *floor = c.floor;
    return found;
}

/* ---- updating ---- */

static void take_version(struct cq_floor *f, uint32_t version)
{
    if (version > f->state.version)
        f->state = (struct floor_state){.version = version, .resets = f->state.resets + 1};
}

bool store_floor_doubt(struct cq *q, uint32_t version, int64_t log_offset, bool is_longer)
{
    struct cq_floor *f = cq_floor_make(q);
    if (f == NULL) /* hidden messages can be read until store_floor_update has the memory */
        return true;
    pthread_mutex_lock(&f->lock);
    bool is_new = version > f->state.version;
    if (is_new)
        f->doubt = log_offset;
    if (is_new && is_longer)
        f->expired = 0;
    take_version(f, version);
    pthread_mutex_unlock(&f->lock);
    return is_new;
}

/* Returns whether the messages could be read. The result is final once the queue has all that the purge covers. */
static bool find_purged(struct store *s, struct cq *q, const struct floor_rule *rule, bool far, struct floor_state *st,
                        int64_t *purged)
{
    struct floor_search c = {s, q, &rule->purge};
    bool complete = store_queued_end(s) >= rule->purge.log_end && !store_rebuilding(s) && cq_max(q) == cq_next(q);
    if (rule->purge.log_end && !search(&c, 0, far))
        return false;
    *purged = c.floor;
    st->purge_known = rule->purge.log_end == 0 || complete || c.kept_ms;
    return true;
}

static bool find_expired(struct store *s, struct cq *q, const struct floor_rule *rule, bool far, struct floor_state *st,
                         int64_t *expired)
{
    struct floor_search c = {s, q, .expired_ms = rule->expired_ms, .log_end = rule->log_end};
    int64_t known = st->expiry_known ? *expired : 0;
    if (rule->expired_ms > st->oldest_ms && !search(&c, known, far))
        return false;
    *expired = c.floor > known ? c.floor : known;
    st->oldest_ms = rule->expired_ms > st->oldest_ms ? c.kept_ms : st->oldest_ms;
    st->expiry_known = true;
    return true;
}

bool store_floor_update(struct store *s, struct cq *q, const struct floor_rule *rule, bool far)
{
    struct cq_floor *f = cq_floor_make(q);
    if (f == NULL)
        return false;
    pthread_mutex_lock(&f->lock);
    take_version(f, rule->version);
    struct floor_state st = f->state;
    int64_t purged = f->purged, expired = f->expired, stored = cq_stored_min(q);
    pthread_mutex_unlock(&f->lock);
    if (st.version != rule->version)
        return true;
    if (stored < st.stored_min)
        st = (struct floor_state){.version = st.version, .resets = st.resets};
    st.stored_min = stored;
    bool read = st.purge_known || find_purged(s, q, rule, far, &st, &purged);
    read &= rule->expired_ms < 0 || find_expired(s, q, rule, far, &st, &expired);
    pthread_mutex_lock(&f->lock);
    if (f->state.resets == st.resets) {
        f->state = st;
        f->purged = purged;
        f->expired = expired;
        f->doubt = st.purge_known ? 0 : rule->purge.log_end;
    }
    pthread_mutex_unlock(&f->lock);
    return read;
}

int64_t store_floor_oldest(struct cq *q)
{
    struct cq_floor *f = cq_floor_of(q);
    if (f == NULL)
        return -1;
    pthread_mutex_lock(&f->lock);
    const struct floor_state st = f->state;
    pthread_mutex_unlock(&f->lock);
    if (!st.purge_known)
        return -1;
    return cq_min(q) >= cq_next(q) ? INT64_MAX : st.oldest_ms;
}

static _Atomic uint64_t outdated;

void store_floors_outdate(void)
{
    atomic_fetch_add(&outdated, 1);
}

uint64_t store_floors_outdated(void)
{
    return atomic_load(&outdated);
}
