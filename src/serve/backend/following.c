/* Which master this replica follows, whether it responds, and so which requests forward.c sends to it. */
#include "serve/backend/backend_int.h"

#include "client/admin/broker.h"
#include "client/peers.h"

static void set_master(struct backend *be, const char *address, enum following following)
{
    const struct place *to = brokers_place(metadata_brokers(be->metadata), str_from(address));
    atomic_store(&be->master, to); /* NULL without memory: requests that need the master fail */
    atomic_store(&be->following, following);
}

/* Requests that wait already go to this broker's own port. */
void backend_follow(struct backend *be, const char *master)
{
    backend_master_responds(be);
    if (master == NULL)
        broker_serve_alone(be->broker);
    set_master(be, master ? master : broker_address(be->broker), master ? FOLLOWS_ELECTED : FOLLOWS_NOBODY);
}

void backend_await_master(struct backend *be)
{
    set_master(be, broker_address(be->broker), broker_epochs(be->broker) ? FOLLOWS_ELECTED : FOLLOWS_UNKNOWN);
}

void backend_stop_awaiting(struct backend *be)
{
    if (atomic_load(&be->following) == FOLLOWS_UNKNOWN)
        broker_serve_alone(be->broker);
    atomic_compare_exchange_strong(&be->following, &(enum following){FOLLOWS_UNKNOWN}, FOLLOWS_NOBODY);
}

const struct place *following_elected(const struct backend *be)
{
    const struct place *at = atomic_load(&be->following) == FOLLOWS_ELECTED ? atomic_load(&be->master) : NULL;
    return at && !str_eqz(at->address, broker_address(be->broker)) ? at : NULL;
}

void backend_follow_fixed(struct backend *be, const char *master)
{
    set_master(be, master, FOLLOWS_FIXED);
}

void backend_master_responds(struct backend *be)
{
    atomic_store(&be->master_is_unreachable, false);
}

void following_lose_master(struct backend *be)
{
    if (!atomic_load(&be->master_is_unreachable))
        broker_serve_alone(be->broker);
    atomic_store(&be->master_is_unreachable, true);
}

/* A failure of replication alone is no evidence: the master may still grant locks and hand out messages. */
void backend_check_master(struct backend *be)
{
    struct err err;
    struct rmq_ha_status status;
    const struct place *master = atomic_load(&be->master);
    if (master == NULL || atomic_load(&be->master_is_unreachable))
        return;
    struct peer *peer = peers_take(be->peers, be->conf->namesrvAddr, &err);
    const char *address = peer ? arena_strz(&peer->client.arena, master->address) : NULL;
    bool is_silent = address && rmq_ha_status(&peer->client, address, &status, &err) && rmq_is_lost(&err);
    peers_give(be->peers, peer, is_silent ? PEER_SILENT : PEER_ANSWERED);
    if (is_silent)
        following_lose_master(be);
}

bool backend_goes_to_master(struct backend *be, enum rem_forwarded kind)
{
    enum following following = atomic_load_explicit(&be->following, memory_order_acquire);
    if (__builtin_expect(following == FOLLOWS_NOBODY, 1) || kind == REM_FORWARDED_NEVER)
        return false;
    if (kind != REM_FORWARDED_IF_ANSWERED)
        return following == FOLLOWS_ELECTED || kind == REM_FORWARDED_FOR_GROUP;
    if (broker_acts(be->broker))
        return false;
    if (!atomic_load(&be->master_is_unreachable))
        return true;
    forwarder_probe_master(be->forwarder);
    return false;
}

bool backend_refuses_forwarded(const struct backend *be, enum rem_forwarded kind)
{
    enum following following = atomic_load(&be->following);
    if (following != FOLLOWS_NOBODY)
        return following != FOLLOWS_FIXED || kind == REM_FORWARDED_FOR_GROUP;
    /* A slave under a controller may be about to become the master. */
    return kind != REM_FORWARDED_NEVER && broker_epochs(be->broker) && broker_role(be->broker) != BROKER_MASTER;
}
