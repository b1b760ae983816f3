#include "broker/ha/unconfirmed.h"

#include "broker/access/master_lease.h"
#include "broker/broker_int.h"
#include "broker/ha/replicas_int.h"
#include "os/clock.h"

/* Returns whether only members of the in-sync set lack the message that the group can do without. A majority of copies
 * protects nothing, since an election does not compare the logs of replicas in sync. So the message is safe only if this
 * broker stays master. */
static bool has_enough_copies(struct replicas *rs, int64_t end, int64_t stored_ms)
{
    size_t copies = 1, least = (size_t)rs->b->store_conf->minInSyncReplicas;
    for (const struct replica *r = rs->first; r; r = r->next)
        copies += r->has >= end && replicas_is_member(rs, r->id);
    if (rs->sure < 2 || rs->sure < least || copies < least)
        return false;
    /* A confirmation from the first half of the wait may have passed the link just before it was cut. */
    return copies == rs->n_members || master_lease_confirmed_since(rs->b, (stored_ms + clock_mono_ms()) / 2);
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
