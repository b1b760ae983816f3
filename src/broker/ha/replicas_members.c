/*
 * Keeps the in-sync set that the controller has agreed to, and says which one the master wants. Replicas join when they have
 * caught up. Each member delays all sends, so one that is slow, silent while others copy, or unable to write leaves
 * if enough remain.
 */
#include "broker/ha/replicas_int.h"

#include "base/log.h"
#include "broker/broker_int.h"
#include "os/clock.h"
#include "os/thread.h"
#include "store/disk_watch.h"
#include "store/replica.h"
#include <assert.h>
#include <inttypes.h>
#include <stdio.h>

enum {
    EXPECT_MS = 2000,
    STALL_MS = 300,
    ALONE_MS = 200, /* time for which sends must have waited for one replica alone before it counts as stalled */
    COPY_OLD_NS = 1000000000,
    COPY_STUCK_US = 500000,
    NAMED_OLD_MS = 10000,
    OWN_DISK_MS = 1000,   /* a wait for its disk from which on the master may itself be why its replicas are silent */
    FIRST_COPY_MS = 2000, /* time that a member of the in-sync set has for its first copy of the tables */
    FIRST_DIGEST_MS =
        30000,         /* time that a replica has for its first comparison, before it counts as one without digests */
    ROUTES_MS = 40000, /* time after which clients no longer use old routes: Java's ask for new ones every 30 s */
};

/* Logs the in-sync set, for operators who wonder why sends wait. */
static void tell_members(const struct replicas *rs)
{
    char text[REPLICAS_MAX * 21 + 1] = "";
    size_t at = 0;
    for (size_t i = 0; i < rs->n_members; i++)
        at += (size_t)snprintf(text + at, sizeof text - at, " %" PRId64, rs->members[i]);
    LOG(LOG_INFO, "ha", "in sync of %s are the replicas%s", rs->b->conf->brokerName, text);
}

void replicas_set_members(struct replicas *rs, int64_t self, const int64_t *ids, size_t n)
{
    replicas_await_members(rs, self, ids, n, n);
}

void replicas_await_members(struct replicas *rs, int64_t self, const int64_t *ids, size_t n, size_t sure)
{
    assert(n <= REPLICAS_MAX);
    pthread_mutex_lock(&rs->lock);
    bool same = n == rs->n_members && memcmp(ids, rs->members, n * sizeof *ids) == 0;
    rs->self = self;
    memcpy(rs->members, ids, n * sizeof *ids);
    rs->n_members = n;
    if ((int)rs->sure >= rs->b->store_conf->minInSyncReplicas && (int)sure < rs->b->store_conf->minInSyncReplicas)
        atomic_store(&rs->join_until_ms, clock_mono_ms() + EXPECT_MS);
    rs->sure = sure;
    if (!same)
        tell_members(rs);
    replicas_count_locked(rs);
    pthread_mutex_unlock(&rs->lock);
}

bool replicas_these_have(struct replicas *rs, const int64_t *ids, size_t n, int64_t offset)
{
    bool have = true;
    pthread_mutex_lock(&rs->lock);
    for (size_t i = 0; i < n && have; i++) {
        const struct replica *r = replica_find(rs, ids[i]);
        have = ids[i] == rs->self || (r && r->has >= offset);
    }
    pthread_mutex_unlock(&rs->lock);
    return have;
}

bool replicas_have_all(struct replicas *rs)
{
    bool have = true;
    pthread_mutex_lock(&rs->lock);
    for (const struct replica *r = rs->first; r && have; r = r->next)
        have = !replica_keeps_up(rs, r) || r->has >= store_log_end(rs->b->store);
    pthread_mutex_unlock(&rs->lock);
    return have;
}

bool replicas_are_near(struct replicas *rs)
{
    int64_t late = clock_mono_ms() - rs->b->conf->controllerHeartBeatTimeoutMills;
    bool near = true;
    pthread_mutex_lock(&rs->lock);
    for (size_t i = 0; i < rs->n_members && near; i++) {
        const struct replica *r = replica_find(rs, rs->members[i]);
        near = rs->members[i] == rs->self || (r && r->caught_up_ms >= late && r->steady_ms < late);
    }
    pthread_mutex_unlock(&rs->lock);
    return near;
}

void replicas_expect(struct replicas *rs, int64_t former)
{
    pthread_mutex_lock(&rs->lock);
    rs->former = former;
    pthread_mutex_unlock(&rs->lock);
    atomic_store(&rs->expect_until_ms, clock_mono_ms() + EXPECT_MS);
}

/* Removes all members from the in-sync set. On this former master broker_safe_end then depends on the store alone, and
 * the whole log counts as safe. */
void replicas_follow(struct replicas *rs)
{
    pthread_mutex_lock(&rs->lock);
    rs->n_members = rs->slow.count = rs->sick.count = 0;
    replicas_count_locked(rs);
    pthread_mutex_unlock(&rs->lock);
}

bool replica_is_among(const int64_t *ids, size_t n, int64_t id)
{
    for (size_t i = 0; i < n; i++)
        if (ids[i] == id)
            return true;
    return false;
}

bool replicas_is_member(const struct replicas *rs, int64_t id)
{
    return replica_is_among(rs->members, rs->n_members, id);
}

static void set_named(struct replicas *rs, struct named_replicas *list, const int64_t *ids, size_t n)
{
    assert(n <= REPLICAS_MAX);
    pthread_mutex_lock(&rs->lock);
    memcpy(list->ids, ids, n * sizeof *ids);
    list->count = n;
    list->named_ms = clock_mono_ms();
    pthread_mutex_unlock(&rs->lock);
}

static bool is_named(const struct named_replicas *list, int64_t id, int64_t now)
{
    return now - list->named_ms < NAMED_OLD_MS && replica_is_among(list->ids, list->count, id);
}

void replicas_spare(struct replicas *rs, const int64_t *ids, size_t n)
{
    set_named(rs, &rs->slow, ids, n);
}

void replicas_shed(struct replicas *rs, const int64_t *ids, size_t n)
{
    set_named(rs, &rs->sick, ids, n);
}

/* Returns 0 with a single replica: it would be unknown whether the replica or the master is slow. */
int64_t replicas_copy_ms(struct replicas *rs)
{
    int64_t now = clock_mono_ns(), least = INT64_MAX;
    int count = 0;
    pthread_mutex_lock(&rs->lock);
    for (const struct replica *r = rs->first; r; r = r->next) {
        int64_t waits = r->timed_end ? (now - r->timed_ns) / 1000 : 0;
        /* After COPY_STUCK_US a wait is no longer caused by a lost packet, which TCP would have sent again by then. */
        int64_t took = waits > COPY_STUCK_US ? waits : now - r->took_ns > COPY_OLD_NS ? 0 : r->took_us;
        if (r->has < 0 || !replicas_is_member(rs, r->id))
            continue;
        least = took < least ? took : least;
        count++;
    }
    pthread_mutex_unlock(&rs->lock);
    return count < 2 ? 0 : least / 1000;
}

static bool is_silent(const struct replica *r)
{
    return r->timed_end && clock_mono_ns() - r->timed_ns >= (int64_t)STALL_MS * 1000000;
}

/* Returns whether sends wait for this member alone, because other members have had the messages for a while. If no
 * member has them, the master itself may be the cause. */
static bool holds_up(const struct replicas *rs, struct replica *r, int64_t now)
{
    if (r->timed_end == 0)
        return false;
    for (const struct replica *other = rs->first; other && r->timed_alone_ms == 0; other = other->next)
        if (other != r && replicas_is_member(rs, other->id) && other->has >= r->timed_end)
            r->timed_alone_ms = now;
    return is_silent(r) && r->timed_alone_ms && now - r->timed_alone_ms >= ALONE_MS;
}

/* Returns whether the member should leave the in-sync set: it was reported as slow, delays sends now, or has done so
 * recently. */
static bool is_burden(struct replicas *rs, int64_t id, int64_t now)
{
    struct replica *r = replica_find(rs, id);
    if (r && replicas_is_member(rs, id) && holds_up(rs, r, now))
        stalls_add(&rs->stalls, id, now);
    return is_named(&rs->slow, id, now) || stalls_rests(&rs->stalls, id, now);
}

/* Returns how many members the in-sync set must keep when slow ones are removed. */
static size_t least_members(const struct replicas *rs)
{
    int32_t least = rs->b->store_conf->minInSyncReplicas;
    return least < 2 ? 2 : (size_t)least;
}

/* Returns whether administrators' changes wait for the member's first copy of all tables, which takes long if there are
 * many topics and offsets. */
static bool holds_up_changes(struct replicas *rs, int64_t id, int64_t now)
{
    const struct replica *r = replica_find(rs, id);
    return r && replica_has_no_tables(r) && now - r->joined_ms >= FIRST_COPY_MS;
}

static bool is_slow(struct replicas *rs, int64_t id, int64_t now)
{
    return holds_up_changes(rs, id, now) || (rs->b->store_conf->allAckInSyncStateSet && is_burden(rs, id, now));
}

static bool is_sick(struct replicas *rs, int64_t id, int64_t now)
{
    return is_named(&rs->sick, id, now);
}

/* Removes members for which `leaves` holds from the list `ids`, as long as `least` remain. New members are at its end and
 * are removed first, so that the in-sync set does not change if some of them have to remain. */
static size_t remove_members(struct replicas *rs, int64_t *ids, size_t n, size_t least,
                             bool (*leaves)(struct replicas *rs, int64_t id, int64_t now), int64_t now)
{
    for (size_t i = n; i > 0 && n > least; i--) {
        if (ids[i - 1] == rs->self || !leaves(rs, ids[i - 1], now))
            continue;
        memmove(&ids[i - 1], &ids[i], (n - i) * sizeof *ids);
        n--;
    }
    return n;
}

/* Those that cannot write go first: a slow member only delays sends and changes, but with a sick one they fail. */
static size_t spare(struct replicas *rs, int64_t *ids, size_t n, int64_t now)
{
    int32_t min_in_sync = rs->b->store_conf->minInSyncReplicas;
    size_t least = min_in_sync < 1 ? 1 : (size_t)min_in_sync;
    size_t kept = remove_members(rs, ids, n, least, is_sick, now);
    kept = remove_members(rs, ids, kept, least_members(rs), is_slow, now);
    assert(kept == n || kept >= least);
    assert(replica_is_among(ids, kept, rs->self) || !replicas_is_member(rs, rs->self));
    return kept;
}

/* Returns whether the replica can join the in-sync set: it is so close that sends would not wait for it for long. */
static bool is_ready(const struct replicas *rs, const struct replica *r, int64_t late)
{
    return !r->learner && !replicas_is_member(rs, r->id) && r->caught_up_ms && r->caught_up_ms >= late &&
           !is_silent(r) && !replica_has_no_tables(r);
}

void replica_fetches(struct replicas *rs, int64_t id, bool fetches)
{
    pthread_mutex_lock(&rs->lock);
    struct replica *r = replica_find(rs, id);
    if (r) {
        r->fetches = fetches;
        r->has_reported = true;
    }
    pthread_mutex_unlock(&rs->lock);
}

static bool still_fetches(const struct replica *r, int64_t now)
{
    return r->fetches && (r->has_reported || now - r->ready_ms < FIRST_DIGEST_MS);
}

/* Adds the replicas that can join to the n members in `ids`, and returns their new number. */
static size_t admit(struct replicas *rs, int64_t *ids, size_t n, int64_t now, int64_t late)
{
    for (struct replica *r = rs->first; r && n < REPLICAS_MAX; r = r->next) {
        if (r->ready_ms == 0 && is_ready(rs, r, late))
            r->ready_ms = now;
        if (is_ready(rs, r, late) && !still_fetches(r, now))
            ids[n++] = r->id;
    }
    /* An incomplete replica is better than refused sends. Once it knows what it lacks, it is also better than none that can
     * take over. */
    for (const struct replica *r = rs->first; r && n < least_members(rs) && n < REPLICAS_MAX; r = r->next)
        if (is_ready(rs, r, late) && still_fetches(r, now) &&
            (r->has_reported || (int)n < rs->b->store_conf->minInSyncReplicas))
            ids[n++] = r->id;
    return n;
}

static enum replica_mode mode_of(const struct replicas *rs, const struct replica *r, int64_t now)
{
    if (!is_named(&rs->slow, r->id, now) || replicas_is_member(rs, r->id) || rs->n_members < least_members(rs) ||
        now - r->in_sync_ms >= ROUTES_MS)
        return REPLICA_COPIES;
    return r->id == rs->former ? REPLICA_YIELDS : REPLICA_RESTS;
}

/* Updates how each replica gets the log. One that has rested continues. */
static void set_modes(struct replicas *rs, int64_t now)
{
    assert(mutex_is_locked(&rs->lock));
    for (struct replica *r = rs->first; r; r = r->next) {
        if (replicas_is_member(rs, r->id))
            r->in_sync_ms = now;
        enum replica_mode mode = mode_of(rs, r, now);
        if (mode == REPLICA_RESTS)
            r->timed_end = 0;
        if ((int)mode != atomic_exchange(&r->mode, mode))
            r->grown(r);
    }
}

/* Lists the members that keep up. If those are too few while the master waits for its own disk, all stay: the master may
 * have to step aside, and needs one in the set to take over. */
static size_t list_kept(struct replicas *rs, int64_t *ids, int64_t now, int64_t late)
{
    bool expected = now < atomic_load(&rs->expect_until_ms);
    struct disk_facts disk;
    size_t n = 0;
    for (size_t i = 0; i < rs->n_members; i++) {
        const struct replica *r = replica_find(rs, rs->members[i]);
        if (rs->members[i] == rs->self || expected || (r && r->caught_up_ms && r->caught_up_ms >= late))
            ids[n++] = rs->members[i];
    }
    store_disk_facts(rs->b->store, &disk);
    if (n >= least_members(rs) || disk.wait_ms < OWN_DISK_MS)
        return n;
    memcpy(ids, rs->members, rs->n_members * sizeof *ids);
    return rs->n_members;
}

size_t replicas_wish(struct replicas *rs, int64_t ids[REPLICAS_MAX], bool *changed)
{
    int64_t now = clock_mono_ms(), late = now - rs->b->store_conf->haMaxTimeSlaveNotCatchup;
    pthread_mutex_lock(&rs->lock);
    size_t n = list_kept(rs, ids, now, late);
    n = admit(rs, ids, n, now, late);
    n = spare(rs, ids, n, now);
    *changed = n != rs->n_members;
    for (size_t i = 0; i < n; i++)
        *changed |= !replicas_is_member(rs, ids[i]);
    set_modes(rs, now);
    pthread_mutex_unlock(&rs->lock);
    return n;
}
