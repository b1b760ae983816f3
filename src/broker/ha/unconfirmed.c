#include "broker/ha/unconfirmed.h"

#include "broker/access/master_lease.h"
#include "broker/broker_int.h"
#include "broker/ha/replicas_int.h"

/* Returns whether only members of the in-sync set lack the message that the group can do without. */
static bool has_enough_copies(struct replicas *rs, int64_t end, int64_t stored_ms)
{
    size_t copies = 1, least = (size_t)rs->b->store_conf->minInSyncReplicas;
    for (const struct replica *r = rs->first; r; r = r->next)
        copies += r->has >= end && replicas_is_member(rs, r->id);
    if (rs->n_members < 2 || copies < least)
        return false;
    /* The lost replica's machine may have led the controllers, so these cases do not wait for their word. */
    if (copies == rs->n_members || (least > 1 && copies > rs->n_members / 2))
        return true;
    return master_lease_confirmed_since(rs->b, stored_ms); /* otherwise it may be this broker that is cut off */
}

bool unconfirmed_is_at_risk(const struct broker *b, int64_t end, int64_t stored_ms)
{
    if (b->epochs == NULL || !b->conf->failUnconfirmedSends)
        return false;
    pthread_mutex_lock(&b->replicas->lock);
    bool is_kept = broker_is_master(b) && has_enough_copies(b->replicas, end, stored_ms);
    pthread_mutex_unlock(&b->replicas->lock);
    return !is_kept;
}

void unconfirmed_note_status(const struct broker *b, int64_t end)
{
    pthread_mutex_lock(&b->replicas->lock);
    if (end > b->replicas->status_end)
        b->replicas->status_end = end;
    pthread_mutex_unlock(&b->replicas->lock);
}

int64_t unconfirmed_status_end(const struct broker *b)
{
    return b->replicas->status_end;
}
