/* What a master writes about grants without a request: snapshots, expired locks, and that an offset was moved back. */
#include "broker/life/grants.h"

#include "broker/client/lock_manager.h"
#include "broker/grant/grant_log.h"
#include "broker/lite/lite_leases.h"
#include "broker/offset/consumer_offset.h"
#include "broker/pop/pop_leases.h"

enum {
    /* A snapshot is due after this many entries and four times its own, so it adds little to what is written. */
    ENTRIES_MIN = 20000,
    EXPIRE_EVERY_MS = 5000,
    COPIED_MS = 2000, /* time in which replicas copy an offset */
};

static int64_t next_record(const struct broker *b)
{
    const struct cq *q = store_queue(b->store, STR_LIT(GRANT_TOPIC), 0, false);
    return q ? cq_next(q) : 0;
}

/* Earlier records are still read until their offsets have been saved and copied. */
static void move_from(struct broker *b, int64_t snapshot_from)
{
    struct grant_term *t = &b->grants->term;
    if (clock_mono_ms() - t->next_from_ms < b->conf->flushConsumerOffsetInterval + COPIED_MS)
        return;
    atomic_store(&b->grants->from, t->next_from);
    t->next_from = snapshot_from;
    t->next_from_ms = clock_mono_ms();
}

/* The snapshot counts from the head that follows its entries. */
static void write_snapshot(struct broker *b, bool is_last)
{
    struct grant_log *g = b->grants;
    struct grant_head head = grant_log_head(g);
    struct buf entries = {0};
    atomic_store(&g->is_behind, false);
    int64_t from = next_record(b), since = atomic_load(&g->next_version), end = 0;
    locks_write(b->locks, &entries);
    pop_leases_write(b, &entries);
    lite_flights_write(b->lite, &entries);
    int64_t count = atomic_load(&g->next_version) - since;
    /* One that reaches into the next file is repeated there, unless it is so large that this might never end. */
    bool is_small = entries.len < (size_t)b->store_conf->mappedFileSizeCommitLog / 4;
    int64_t begin = store_log_end(b->store);
    bool is_empty = entries.len == 0 && buf_ok(&entries);
    bool stored = is_empty || grant_log_append(b, &head, &entries, &end);
    buf_free(&entries);
    head.grants_since = since;
    head.is_last = is_last;
    if (is_last) /* they are saved next, and another release may change them */
        head.offsets_since = since + count;
    /* A log without records needs none that says so. */
    if (!stored || (next_record(b) > 0 && !grant_log_append(b, &head, &entries, &end)))
        return;
    atomic_store(&g->grants_since, since);
    g->term.snapshot_entries = count;
    g->term.snapshot_at = is_small ? begin : end;
    move_from(b, from);
}

static bool snapshot_is_due(const struct broker *b)
{
    const struct grant_log *g = b->grants;
    int64_t entries = atomic_load(&g->next_version) - atomic_load(&g->grants_since);
    int64_t file = b->store_conf->mappedFileSizeCommitLog;
    if (atomic_load(&g->is_behind) || entries >= ENTRIES_MIN + 5 * g->term.snapshot_entries)
        return true;
    return entries > 0 && store_log_end(b->store) / file > g->term.snapshot_at / file;
}

/* Any offset may be the one that was moved back. For the others a crash in the next seconds only repeats messages. */
static bool drop_offsets_after_rewind(struct broker *b)
{
    struct grant_log *g = b->grants;
    uint64_t rewinds = offset_rewinds(b->offsets);
    if (rewinds == g->term.rewinds)
        return false;
    g->term.rewinds = rewinds;
    int64_t version = atomic_load(&g->next_version);
    return atomic_exchange(&g->offsets_since, version) != version && next_record(b) > 0;
}

static void step(struct broker *b)
{
    struct grant_log *g = b->grants;
    struct buf expired = {0};
    int64_t end;
    g->term.has_begun = true;
    /* Otherwise the next master would count them as just renewed. */
    if (clock_due(clock_mono_ms(), &g->term.next_expiry_ms, EXPIRE_EVERY_MS))
        locks_expire(b->locks, &expired);
    bool changed = drop_offsets_after_rewind(b) || expired.len || !buf_ok(&expired);
    const struct grant_head head = grant_log_head(g);
    if (snapshot_is_due(b))
        write_snapshot(b, false);
    else if (changed)
        grant_log_append(b, &head, &expired, &end);
    buf_free(&expired);
}

void grants_step(struct broker *b)
{
    pthread_mutex_lock(&b->grants->lock);
    if (grant_log_takes(b))
        step(b);
    pthread_mutex_unlock(&b->grants->lock);
}

void grants_continue(struct broker *b)
{
    atomic_store(&b->grants->is_behind, true);
    grants_step(b);
}

void grants_close(struct broker *b)
{
    if (!b->grants->term.has_begun)
        return;
    if (b->epochs)
        grants_step(b);
    else if (grant_log_takes(b))
        write_snapshot(b, true);
}
