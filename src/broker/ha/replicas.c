/*
 * Computes which messages are safe, that is, copied by enough replicas. The replicas report what they have.
 *
 * 1. A replica reports how far it has the log. Its entry in the list of replicas is updated.
 * 2. replicas_count_locked evaluates all replicas that count: connected slaves that keep up or, under a controller, the members of
 *    the in-sync set.
 * 3. If more of the log is safe than before, the event loops answer the sends that waited for it.
 *
 * A member without a report delays all sends until the controller has removed it from the set: it could be elected, and
 * must not lack any message then. With fewer members than minInSyncReplicas no message is safe, and new sends are
 * refused.
 */
#include "broker/ha/replicas_int.h"

#include "base/json/json.h"
#include "broker/access/master_lease.h"
#include "broker/access/rebuilding.h"
#include "broker/broker_int.h"
#include "broker/counts/counts.h"
#include "broker/ha/digest.h"
#include "broker/loop/broker_loop.h"
#include "model/refusal.h"
#include "os/clock.h"
#include "os/deadline.h"
#include "os/thread.h"
#include "store/replica.h"
#include <assert.h>
#include <pthread.h>
#include <stdlib.h>

enum { MEASURE_MS = 1000, AWAIT_LOOK_MS = 10 };

/* ---- which messages are safe ---- */

static int falling(const void *a, const void *b)
{
    int64_t x = *(const int64_t *)a, y = *(const int64_t *)b;
    return (x < y) - (x > y);
}

bool replica_keeps_up(const struct replicas *rs, const struct replica *r)
{
    return !r->learner && r->has >= 0 && store_log_end(rs->b->store) - r->has < rs->b->store_conf->haMaxGapNotInSync;
}

/* Returns the offset up to which at least `need` of n replicas have the log. has: end of each replica's log. */
static int64_t nth(int64_t *has, size_t n, size_t need)
{
    if (need == 0)
        return INT64_MAX;
    if (need > n)
        return -1;
    qsort(has, n, sizeof *has, falling);
    return has[need - 1];
}

/* Returns how many copies a message needs if `there` exist, the master's included. */
static size_t copies_needed(const struct broker *b, size_t there)
{
    const struct store_conf *c = b->store_conf;
    size_t all = (size_t)c->inSyncReplicas, least = (size_t)c->minInSyncReplicas;
    if (!b->conf->enableSlaveActingMaster || !c->enableAutoInSyncReplicas || all <= there)
        return all;
    return there > least ? there : least;
}

/* Computes the safe end of the log without a controller. With inSyncReplicas=1 no slave has to have a message; but a
 * SYNC_MASTER still waits for one slave while one is connected. */
static int64_t count_slaves(struct replicas *rs)
{
    const struct store_conf *c = rs->b->store_conf;
    int64_t has[REPLICAS_MAX];
    size_t n = 0;
    for (const struct replica *r = rs->first; r && n < REPLICAS_MAX; r = r->next)
        if (replica_keeps_up(rs, r))
            has[n++] = r->has;
    atomic_store(&rs->in_sync, (unsigned)n + 1);
    if (!broker_is_sync_master(rs->b))
        return INT64_MAX;
    return nth(has, n, c->inSyncReplicas > 1 ? copies_needed(rs->b, n + 1) - 1 : n > 0);
}

struct replica *replica_find(struct replicas *rs, int64_t id)
{
    assert(mutex_is_locked(&rs->lock));
    struct replica *r = rs->first;
    while (r && r->id != id)
        r = r->next;
    return r;
}

/* Collects the end of the log of each other member of the in-sync set. A member without a connection counts as 0, which
 * delays all sends until the controller has removed it from the set. Returns the number of these members; *all: offset
 * up to which all of them have the log, INT64_MAX if there are none. */
static size_t measure_members(struct replicas *rs, int64_t has[REPLICAS_MAX], int64_t *all)
{
    size_t n = 0;
    *all = INT64_MAX;
    for (size_t i = 0; i < rs->n_members; i++) {
        if (rs->members[i] == rs->self)
            continue;
        const struct replica *r = replica_find(rs, rs->members[i]);
        has[n] = r && r->has >= 0 ? r->has : 0;
        *all = has[n] < *all ? has[n] : *all;
        n++;
    }
    return n;
}

static int64_t count_members(struct replicas *rs)
{
    const struct store_conf *c = rs->b->store_conf;
    int64_t has[REPLICAS_MAX], all;
    size_t n = measure_members(rs, has, &all);
    atomic_store(&rs->in_sync, (unsigned)rs->sure);
    /* With 0 as the result no message is safe, and sends that already wait are refused, too. */
    if ((int)rs->sure < c->minInSyncReplicas)
        return 0;
    store_confirm(rs->b->store, all);
    size_t wanted = (size_t)c->inSyncReplicas - 1;
    return c->allAckInSyncStateSet || n <= wanted ? all : nth(has, n, wanted);
}

bool replicas_are_fewer_than_wanted(const struct replicas *rs)
{
    const struct store_conf *c = rs->b->store_conf;
    int there = (int)atomic_load(&rs->in_sync);
    return rs->b->epochs && !c->allAckInSyncStateSet && there > 1 && there < c->inSyncReplicas;
}

/* Updates and returns broker.promised. Call with the lock held, like the functions below. */
static int64_t promised(struct replicas *rs)
{
    assert(mutex_is_locked(&rs->lock));
    int64_t have = atomic_load(&rs->b->copied), end = store_log_end(rs->b->store);
    have = have < end ? have : end;
    if (have > atomic_load_explicit(&rs->b->promised, memory_order_relaxed))
        atomic_store_explicit(&rs->b->promised, have, memory_order_release);
    return atomic_load_explicit(&rs->b->promised, memory_order_relaxed);
}

void replicas_count_locked(struct replicas *rs)
{
    assert(mutex_is_locked(&rs->lock));
    int64_t before = atomic_load_explicit(&rs->b->copied, memory_order_relaxed);
    int64_t now = rs->n_members ? count_members(rs) : count_slaves(rs);
    if (now == before)
        return;
    promised(rs);
    atomic_store(&rs->b->copied, now);
    pthread_cond_broadcast(&rs->counted);
    for (unsigned i = 0; i < rs->b->pool->count; i++)
        if (rs->b->loops[i])
            broker_loop_flushed(rs->b->loops[i]);
}

void replicas_recount(struct replicas *rs)
{
    pthread_mutex_lock(&rs->lock);
    replicas_count_locked(rs);
    pthread_mutex_unlock(&rs->lock);
}

int64_t replicas_have(const struct replicas *rs)
{
    return atomic_load(&rs->b->copied);
}

bool replicas_await(struct replicas *rs, int64_t offset)
{
    if (broker_safe_end(rs->b) >= offset)
        return true;
    int64_t until = clock_mono_ms() + rs->b->store_conf->slaveTimeout;
    pthread_mutex_lock(&rs->lock);
    while (broker_safe_end(rs->b) < offset && clock_mono_ms() < until) {
        /* A former master hears from the next one instead, which does not signal. */
        struct timespec look = deadline_in(CLOCK_MONOTONIC, AWAIT_LOOK_MS);
        pthread_cond_timedwait(&rs->counted, &rs->lock, &look);
    }
    pthread_mutex_unlock(&rs->lock);
    return broker_safe_end(rs->b) >= offset;
}

void replicas_whole_again(struct replicas *rs)
{
    atomic_store(&rs->whole_again, true);
}

bool replicas_may_have_more(const struct replicas *rs)
{
    const struct broker *b = rs->b;
    struct refusal no;
    bool in_sync = broker_is_master(b) && replicas_agree(b, &no) && store_confirmed(b->store) > 0;
    return !in_sync && !atomic_load(&rs->whole_again);
}

int64_t replicas_promised(struct replicas *rs)
{
    pthread_mutex_lock(&rs->lock);
    int64_t offset = promised(rs);
    pthread_mutex_unlock(&rs->lock);
    return offset;
}

/* Returns whether replicas are about to connect or to join. Sends wait for them. */
static bool awaits(const struct replicas *rs)
{
    int64_t now = clock_mono_ms();
    return now < atomic_load(&rs->expect_until_ms) || now < atomic_load(&rs->join_until_ms);
}

bool replicas_enough(const struct replicas *rs, struct refusal *no)
{
    int least = rs->b->store_conf->minInSyncReplicas;
    unsigned there = atomic_load_explicit(&rs->in_sync, memory_order_relaxed);
    if (__builtin_expect(least <= 1 || there >= (unsigned)least, 1))
        return true;
    if (awaits(rs))
        return true;
    /* With this refusal code, a broker that has forwarded a send to this one tries again. */
    if (broker_is_slave(rs->b))
        return refuse(no, REFUSED_SERVICE_NOT_AVAILABLE, "this broker is a slave: messages go to its master");
    return refuse(no, REFUSED_SYSTEM_ERROR,
                  "the number of in-sync replicas is not enough: %u of %d (minInSyncReplicas)", there, least);
}

bool replicas_can_copy(const struct replicas *rs, struct refusal *no)
{
    const struct broker *b = rs->b;
    bool lacks_slaves = b->epochs == NULL && replicas_have(rs) < 0;
    bool would_fail = b->conf->failUnconfirmedSends && (lacks_slaves || replicas_are_fewer_than_wanted(rs));
    if (!would_fail && !(lacks_slaves && b->conf->enableSlaveActingMaster))
        return true;
    unsigned there = atomic_load(&rs->in_sync);
    return refuse(no, REFUSED_SYSTEM_ERROR, "the number of in-sync replicas is not enough: %u of %zu (inSyncReplicas)",
                  there, copies_needed(b, there));
}

/* ---- coming and going ---- */

struct replicas *replicas_new(struct broker *b)
{
    struct replicas *rs = calloc(1, sizeof *rs);
    if (rs == NULL || (rs->digest = digest_state_new()) == NULL) {
        free(rs);
        return NULL;
    }
    rs->b = b;
    rs->former = REPLICA_NO_ID;
    atomic_store(&rs->tables, FIRST_TABLES);
    rs->times = counts_of(b->counts, COUNT_REPLICATED, NULL);
    pthread_mutex_init(&rs->lock, NULL);
    pthread_condattr_t attr;
    pthread_condattr_init(&attr);
    pthread_condattr_setclock(&attr, CLOCK_MONOTONIC);
    pthread_cond_init(&rs->counted, &attr);
    pthread_condattr_destroy(&attr);
    replicas_recount(rs);
    return rs;
}

void replicas_end(struct replicas *rs)
{
    if (rs == NULL)
        return;
    assert(rs->first == NULL);
    digest_state_free(rs->digest);
    pthread_mutex_destroy(&rs->lock);
    pthread_cond_destroy(&rs->counted);
    free(rs);
}

static bool unlink_replica(struct replicas *rs, const struct replica *r)
{
    assert(mutex_is_locked(&rs->lock));
    struct replica **at = &rs->first;
    while (*at && *at != r)
        at = &(*at)->next;
    if (*at == NULL)
        return false;
    *at = r->next;
    atomic_fetch_sub(&rs->count, 1);
    return true;
}

/* Removes an older connection of the same replica: that machine may have lost power, and with it the end of its log,
 * while the old connection still seems to exist. Returns false if a newer connection has joined already. */
static bool replaces_former(struct replicas *rs, const struct replica *r)
{
    struct replica *former = r->id == REPLICA_NO_ID ? NULL : replica_find(rs, r->id);
    if (former && former->since_ns > r->since_ns)
        return false;
    if (former)
        unlink_replica(rs, former);
    return true;
}

void replica_join(struct replicas *rs, struct replica *r)
{
    assert(r->grown);
    r->has = -1;
    r->has_reported = false;
    r->ready_ms = r->heard_ms = r->regular_ms = 0;
    r->caught_up_ms = r->measured_ms = r->bytes_per_second = r->timed_end = r->tables = r->took_us = 0;
    r->least_us = INT64_MAX;
    r->took_ns = r->timed_alone_ms = 0;
    r->in_sync_ms = r->joined_ms = clock_mono_ms();
    pthread_mutex_lock(&rs->lock);
    if (replaces_former(rs, r)) {
        r->next = rs->first;
        rs->first = r;
        atomic_fetch_add(&rs->count, 1);
        replicas_count_locked(rs);
    }
    pthread_mutex_unlock(&rs->lock);
}

void replica_leave(struct replicas *rs, struct replica *r)
{
    pthread_mutex_lock(&rs->lock);
    if (unlink_replica(rs, r))
        replicas_count_locked(rs);
    pthread_mutex_unlock(&rs->lock);
}

/* Starts to measure how long the replica takes to copy the newest message, unless a measurement is running. */
static void begin_timing(const struct replicas *rs, struct replica *r)
{
    if (r->timed_end || r->has < 0 || r->has >= store_log_end(rs->b->store) || atomic_load(&r->mode) == REPLICA_RESTS)
        return;
    r->timed_end = store_log_end(rs->b->store);
    r->timed_ns = clock_mono_ns();
    r->timed_alone_ms = 0;
}

static void end_timing(const struct replicas *rs, struct replica *r)
{
    if (r->timed_end == 0 || r->has < r->timed_end)
        return;
    int64_t now = clock_mono_ns(), took = (now - r->timed_ns) / 1000;
    spread_add(rs->times, took, 1);
    r->least_us = took < r->least_us ? took : r->least_us;
    r->took_us += (took - r->least_us - r->took_us) / 8;
    r->took_ns = now;
    r->timed_end = 0;
    begin_timing(rs, r); /* starts the next measurement, if messages were stored meanwhile */
}

static void measure(struct replica *r, int64_t now)
{
    if (r->measured_ms && now - r->measured_ms < MEASURE_MS)
        return;
    if (r->measured_ms)
        r->bytes_per_second = (r->has - r->measured_has) * 1000 / (now - r->measured_ms);
    r->measured_ms = now;
    r->measured_has = r->has;
}

/* The next master is a member of the in-sync set, unless that is too small. So there is none while all of them report.
 * Reports after a pause do not count yet, as they may have waited in a socket all that time. */
static void renew_lease(struct replicas *rs, struct replica *reporter, int64_t now)
{
    int64_t lease_ms = master_lease_ms(rs->b->lease), oldest = now;
    if (reporter->heard_ms == 0 || now - reporter->heard_ms > lease_ms)
        reporter->regular_ms = now;
    reporter->heard_ms = now;
    if (rs->sure < 2 || (int)rs->sure < rs->b->store_conf->minInSyncReplicas)
        return;
    for (size_t i = 0; i < rs->n_members; i++) {
        if (rs->members[i] == rs->self)
            continue;
        const struct replica *r = replica_find(rs, rs->members[i]);
        if (r == NULL || r->heard_ms - r->regular_ms < lease_ms)
            return;
        oldest = r->heard_ms < oldest ? r->heard_ms : oldest;
    }
    master_lease_renew(rs->b->lease, oldest);
}

void replica_note_report(struct replicas *rs, struct replica *r, int64_t offset, int64_t now)
{
    if (rs->b->lease)
        renew_lease(rs, r, now);
    if (r->caught_up_ms == 0 ? offset >= store_log_end(rs->b->store) : offset >= r->end_then) {
        /* The report may have waited in this machine's socket while the machine was suspended, so it does not prove
         * that the replica kept up all the time. */
        if (now - r->caught_up_ms > rs->b->conf->controllerHeartBeatTimeoutMills)
            r->steady_ms = now;
        r->caught_up_ms = now;
    }
    r->end_then = store_log_end(rs->b->store);
}

void replica_has(struct replicas *rs, struct replica *r, int64_t offset)
{
    int64_t now = clock_mono_ms();
    pthread_mutex_lock(&rs->lock);
    replica_note_report(rs, r, offset, now);
    r->has = offset;
    end_timing(rs, r);
    measure(r, now);
    replicas_count_locked(rs);
    pthread_mutex_unlock(&rs->lock);
}

void replicas_grown(struct replicas *rs)
{
    if (atomic_load(&rs->count) == 0)
        return;
    pthread_mutex_lock(&rs->lock);
    for (struct replica *r = rs->first; r; r = r->next) {
        begin_timing(rs, r);
        r->grown(r);
    }
    pthread_mutex_unlock(&rs->lock);
}

/* ---- for operators ---- */

size_t replicas_progress(struct replicas *rs, struct replica_progress out[REPLICAS_MAX])
{
    size_t n = 0;
    pthread_mutex_lock(&rs->lock);
    int64_t end = store_log_end(rs->b->store);
    for (const struct replica *r = rs->first; r && n < REPLICAS_MAX; r = r->next, n++) {
        memcpy(out[n].address, r->address, sizeof r->address);
        out[n].behind = r->has < 0 ? end : r->has < end ? end - r->has : 0;
        out[n].in_sync = rs->n_members ? replicas_is_member(rs, r->id) : replica_keeps_up(rs, r);
        out[n].slow = replica_is_among(rs->slow.ids, rs->slow.count, r->id);
    }
    pthread_mutex_unlock(&rs->lock);
    return n;
}

int64_t replicas_in_sync(struct replicas *rs)
{
    struct replica_progress all[REPLICAS_MAX];
    size_t n = replicas_progress(rs, all);
    int64_t copies = 1;
    for (size_t i = 0; i < n; i++)
        copies += all[i].in_sync;
    return copies;
}

void replicas_set_known(struct replicas *rs, int64_t count)
{
    atomic_store(&rs->known, count);
}

int64_t replicas_known(const struct replicas *rs)
{
    return atomic_load(&rs->known);
}

void replicas_set_usual(struct replicas *rs, int64_t count)
{
    atomic_store(&rs->usual, count);
}

int64_t replicas_known_or_usual(const struct replicas *rs)
{
    int64_t known = replicas_known(rs);
    return known ? known : atomic_load(&rs->usual);
}

int64_t replicas_learners(struct replicas *rs)
{
    int64_t count = 0;
    pthread_mutex_lock(&rs->lock);
    for (const struct replica *r = rs->first; r; r = r->next)
        count += r->learner;
    pthread_mutex_unlock(&rs->lock);
    return count;
}

void replicas_write_status(struct replicas *rs, struct jw *w)
{
    int64_t end = store_log_end(rs->b->store), in_sync = 0;
    pthread_mutex_lock(&rs->lock);
    jw_karray(w, "haConnectionInfo");
    for (const struct replica *r = rs->first; r; r = r->next) {
        bool ok = rs->n_members ? replicas_is_member(rs, r->id) : replica_keeps_up(rs, r);
        in_sync += ok;
        jw_object(w, JW("addr", r->address), JW("diff", r->has < 0 ? end : end - r->has), JW_BOOL("inSync", ok),
                  JW("slaveAckOffset", r->has), JW("transferFromWhere", r->has),
                  JW("transferredByteInSecond", r->bytes_per_second));
    }
    jw_end_array(w);
    jw_ki64(w, "inSyncSlaveNums", in_sync);
    jw_ki64(w, "tablesVersion", replicas_tables(rs)); /* Crocket only, as the next one */
    if (awaits(rs))
        jw_members(w, JW_BOOL("awaitsReplicas", true));
    pthread_mutex_unlock(&rs->lock);
}
