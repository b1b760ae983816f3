#include "broker/grant/queue_locks.h"

#include "broker/access/master_lease.h"
#include "broker/client/lock_manager.h"
#include "broker/grant/grant_log.h"
#include "broker/group/consume_check.h"
#include "broker/ha/replicas.h"

static bool may_hold(struct broker *b, const struct caller *c, const struct lock_request *rq, struct refusal *no)
{
    for (size_t i = 0; c->user && i < rq->n; i++)
        if (!consume_may(b, c, MAY_SUB, rq->queues[i].topic, rq->group, no))
            return false;
    return caller_may(c, MAY_SUB, RESOURCE_GROUP, rq->group, no) && grants_are_known(b, no);
}

static struct lock_claim claim_of(const struct lock_request *rq, size_t i)
{
    return (struct lock_claim){rq->group, rq->client_id, rq->queues[i]};
}

/* Appends and frees the entries. Returns the log offset behind them, or 0 if nothing was stored. */
static int64_t append(struct broker *b, struct buf *entries)
{
    const struct grant_head head = grant_log_head(b->grants);
    int64_t end = 0;
    bool any = entries->len || !buf_ok(entries);
    bool stored = any && grant_log_takes(b) && grant_log_append(b, &head, entries, &end);
    buf_free(entries);
    return stored ? end : 0;
}

static bool becomes_safe(struct broker *b, int64_t end)
{
    if (end == 0) /* the next master may have copied the locks by now */
        return master_lease_holds(b);
    if (!grant_must_wait(b, end))
        return true;
    if (store_sync_flush(b->store) && !store_wait_flushed(b->store, end))
        return false;
    return replicas_await(b->replicas, end) || !grant_must_wait(b, end);
}

/* If the record does not become safe, the locks stay reserved for this client, as if the response had been lost. */
static void take_free_locks(struct broker *b, const struct lock_request *rq)
{
    struct buf entries = {0};
    for (size_t i = 0; i < rq->n; i++) {
        const struct lock_claim claim = claim_of(rq, i);
        lock_reserve(b->locks, &claim, &entries);
    }
    if (!becomes_safe(b, append(b, &entries)))
        return;
    for (size_t i = 0; i < rq->n; i++) {
        const struct lock_claim claim = claim_of(rq, i);
        lock_confirm(b->locks, &claim);
    }
}

static size_t count_renewing(struct broker *b, const struct lock_request *rq, size_t *available)
{
    size_t own = 0;
    *available = 0;
    for (size_t i = 0; i < rq->n; i++) {
        const struct lock_claim claim = claim_of(rq, i);
        enum lock_state state = lock_renew(b->locks, &claim);
        own += state == LOCK_OWN;
        *available += state == LOCK_AVAILABLE;
    }
    return own;
}

static void keep_own(struct broker *b, struct lock_request *rq)
{
    size_t own = 0;
    for (size_t i = 0; i < rq->n; i++) {
        const struct lock_claim claim = claim_of(rq, i);
        if (lock_renew(b->locks, &claim) == LOCK_OWN)
            rq->queues[own++] = claim.queue;
    }
    rq->n = own;
}

enum locking queues_lock(struct broker *b, struct broker_loop *bl, const struct caller *c, struct lock_request *rq,
                         struct refusal *no)
{
    size_t available;
    if (!may_hold(b, c, rq, no) || (!master_lease_holds(b) && !master_grants_locks(b, no)))
        return LOCKING_REFUSED;
    /* The owners go on while a new master waits for the lease of the former one. */
    if (count_renewing(b, rq, &available) == rq->n && rq->n > 0)
        return LOCKING_DONE;
    if (!master_grants_locks(b, no))
        return LOCKING_REFUSED;
    if (available && bl)
        return LOCKING_BLOCKS;
    if (available)
        take_free_locks(b, rq);
    keep_own(b, rq);
    return LOCKING_DONE;
}

/* It does not wait: if a failover loses the record, the locks expire. */
bool queues_unlock(struct broker *b, struct broker_loop *bl, const struct caller *c, const struct lock_request *rq,
                   struct refusal *no)
{
    struct buf own = {0};
    if (!may_hold(b, c, rq, no))
        return false;
    struct buf *of_round = bl ? grant_entries(bl) : NULL;
    for (size_t i = 0; i < rq->n; i++) {
        const struct lock_claim claim = claim_of(rq, i);
        lock_release(b->locks, &claim, of_round ? of_round : &own);
    }
    if (bl == NULL)
        append(b, &own);
    buf_free(&own);
    return true;
}
