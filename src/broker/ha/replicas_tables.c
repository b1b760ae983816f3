/* Tells which replicas have a version of the master's topics, groups and users. A change is confirmed when they have it. */
#include "broker/ha/replicas_int.h"

#include "broker/broker_int.h"
#include "os/clock.h"

int64_t replicas_tables(const struct replicas *rs)
{
    return atomic_load(&rs->tables);
}

/* Returns whether the in-sync set has fewer members than minInSyncReplicas: no message is safe then, and another broker
 * may already be master. Call with the lock held. */
static bool lacks_members(const struct replicas *rs)
{
    return rs->n_members && (int)rs->sure < rs->b->store_conf->minInSyncReplicas;
}

int64_t replicas_tables_changed(struct replicas *rs)
{
    pthread_mutex_lock(&rs->lock);
    int64_t version = atomic_fetch_add(&rs->tables, 1) + 1;
    for (struct replica *r = rs->first; r; r = r->next)
        r->grown(r);
    bool alone = rs->first == NULL && rs->n_members <= 1 && !lacks_members(rs);
    pthread_mutex_unlock(&rs->lock);
    return alone ? 0 : version;
}

void replica_has_tables(struct replicas *rs, struct replica *r, int64_t version)
{
    pthread_mutex_lock(&rs->lock);
    r->tells_tables = true;
    r->tables = version;
    /* While the tables change all the time, the replica sends no other reports. */
    if (r->has >= 0)
        replica_note_report(rs, r, r->has, clock_mono_ms());
    pthread_mutex_unlock(&rs->lock);
}

static bool lacks_tables(const struct replica *r, int64_t version)
{
    return r->tells_tables && r->tables < version;
}

bool replica_has_no_tables(const struct replica *r)
{
    return lacks_tables(r, FIRST_TABLES);
}

/* Returns whether all these members have at least this version of the master's tables. False if one of them is not
 * connected, since it may be elected all the same. Call with the lock held. */
static bool members_have_tables(struct replicas *rs, const int64_t *ids, size_t n, int64_t version)
{
    bool have = true;
    for (size_t i = 0; i < n && have; i++) {
        const struct replica *r = replica_find(rs, ids[i]);
        have = ids[i] == rs->self || (r && !lacks_tables(r, version));
    }
    return have;
}

bool replicas_these_have_tables(struct replicas *rs, const int64_t *ids, size_t n, int64_t version)
{
    pthread_mutex_lock(&rs->lock);
    bool have = members_have_tables(rs, ids, n, version);
    pthread_mutex_unlock(&rs->lock);
    return have;
}

bool replicas_have_tables(struct replicas *rs, int64_t version)
{
    pthread_mutex_lock(&rs->lock);
    bool have = !lacks_members(rs) && members_have_tables(rs, rs->members, rs->n_members, version);
    for (const struct replica *r = rs->first; r && have && rs->n_members == 0; r = r->next)
        have = !replica_keeps_up(rs, r) || replica_has_no_tables(r) || !lacks_tables(r, version);
    pthread_mutex_unlock(&rs->lock);
    return have;
}
