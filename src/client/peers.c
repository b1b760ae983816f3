/*
 * Clients that callers have returned wait in `idle`, with their connections open. Brokers are looked up in one table
 * (brokers.h). Name servers are asked only about brokers that are missing in this table, or that did not answer the
 * last time.
 *
 * If a broker did not answer, further requests to it fail at once for REST_MS, so that the few threads that send
 * requests do not all wait for it.
 */
#include "client/peers.h"

#include "base/map_value.h"
#include "client/client_int.h"
#include "client/sync_client.h"
#include "os/clock.h"
#include "wire/remoting/signature.h"
#include <assert.h>
#include <errno.h>
#include <pthread.h>
#include <stdlib.h>

enum { REST_MS = 2000, IDLE_MAX = 16, SILENT_MAX = 1024 };

struct peers {
    int64_t timeout_ms;
    const _Atomic int64_t *cluster_id;
    struct brokers *brokers;
    struct probe *probe; /* NULL: the clients are not impatient */
    pthread_mutex_t lock;
    struct map silent; /* server -> int64_t: until which monotonic time */
    struct peer *idle;
    size_t idle_count;
    atomic_size_t lent, first_namesrv;
};

struct peers *peers_new(int64_t timeout_ms)
{
    struct peers *p = calloc(1, sizeof *p);
    if (p == NULL || (p->brokers = brokers_new()) == NULL) {
        free(p);
        return NULL;
    }
    p->timeout_ms = timeout_ms;
    pthread_mutex_init(&p->lock, NULL);
    return p;
}

struct peers *peers_new_impatient(int64_t timeout_ms)
{
    struct peers *p = peers_new(timeout_ms);
    if (p && (p->probe = rmq_probe_new_shared(timeout_ms)) == NULL) {
        peers_free(p);
        return NULL;
    }
    return p;
}

void peers_keep_to_cluster(struct peers *p, const _Atomic int64_t *id)
{
    p->cluster_id = id;
}

struct brokers *peers_brokers(const struct peers *p)
{
    return p->brokers;
}

static void free_peer(struct peer *peer)
{
    rmq_free(&peer->client);
    free(peer);
}

void peers_free(struct peers *p)
{
    if (p == NULL)
        return;
    assert(atomic_load(&p->lent) == 0);
    for (struct peer *peer = p->idle, *next; peer; peer = next) {
        next = peer->next;
        free_peer(peer);
    }
    rmq_probe_end(p->probe);
    brokers_free(p->brokers);
    map_free(&p->silent, free);
    pthread_mutex_destroy(&p->lock);
    free(p);
}

/* Takes an idle client, preferably one that is connected to this broker. Returns NULL if none is idle. */
static struct peer *take_idle(struct peers *p, const struct place *at)
{
    pthread_mutex_lock(&p->lock);
    struct peer **link = &p->idle;
    while (*link && (*link)->at != at)
        link = &(*link)->next;
    link = *link ? link : &p->idle;
    struct peer *peer = *link;
    if (peer) {
        *link = peer->next;
        p->idle_count--;
    }
    pthread_mutex_unlock(&p->lock);
    return peer;
}

/* Takes a client, or creates one. broker and at: the broker to ask and its address, or NULL. */
static struct peer *take_peer(struct peers *p, const char *namesrv, const struct known_broker *broker,
                              const struct place *at, struct err *err)
{
    struct peer *peer = take_idle(p, at);
    if (peer == NULL && (peer = calloc(1, sizeof *peer)) && rmq_init(&peer->client, namesrv, p->timeout_ms, err)) {
        free(peer);
        peer = NULL;
    }
    if (peer == NULL) {
        err_set(err, ENOMEM, "out of memory for asking another server");
        return NULL;
    }
    if (p->probe && peer->client.probe == NULL)
        rmq_probe_share(&peer->client, p->probe);
    atomic_fetch_add(&p->lent, 1);
    peer->client.namesrv = namesrv;
    peer->client.cluster_id = p->cluster_id;
    rmq_wait_for(&peer->client, p->timeout_ms);
    sync_client_sign_as(peer->client.connections, rem_own_signer());
    sync_client_share_start(peer->client.connections, &p->first_namesrv);
    peer->broker = broker;
    peer->at = at;
    peer->address = at ? at->address.ptr : NULL;
    return peer;
}

struct peer *peers_take(struct peers *p, const char *namesrv, struct err *err)
{
    return take_peer(p, namesrv, NULL, NULL, err);
}

static int find_brokers(struct peers *p, const char *namesrv, struct err *err)
{
    if (str_blank(str_from(namesrv)))
        return err_set(err, ENOENT, "there is no name server to ask for its address");
    struct peer *peer = peers_take(p, namesrv, err);
    int found = peer ? brokers_find(p->brokers, &peer->client, err) : -1;
    peers_give(p, peer, PEER_ANSWERED);
    return found;
}

struct peer *peers_take_broker(struct peers *p, const char *namesrv, struct str name, struct err *err)
{
    const struct known_broker *k = brokers_get(p->brokers, name);
    const struct place *at = k ? atomic_load(&k->last) : NULL;
    if (at && place_failed_within(at, REST_MS)) {
        err_set(err, ETIMEDOUT, "it did not answer a moment ago");
        return NULL;
    }
    if (at == NULL || atomic_load(&k->doubted)) {
        if (find_brokers(p, namesrv, err) < 0)
            return NULL;
        k = brokers_get(p->brokers, name);
        at = k ? atomic_load(&k->last) : NULL;
    }
    if (at)
        return take_peer(p, namesrv, k, at, err);
    err_set(err, ENOENT, "the name servers know no broker %.*s", STR_ARG(name));
    return NULL;
}

void peers_give(struct peers *p, struct peer *peer, enum peer_end end)
{
    if (peer == NULL)
        return;
    if (peer->broker && end != PEER_ANSWERED)
        broker_doubt(peer->broker);
    if (peer->at && end == PEER_SILENT)
        place_failed(peer->at);
    rmq_forget(&peer->client);
    pthread_mutex_lock(&p->lock);
    bool keep = end != PEER_SILENT && p->idle_count < IDLE_MAX;
    if (keep) {
        peer->next = p->idle;
        p->idle = peer;
        p->idle_count++;
    }
    pthread_mutex_unlock(&p->lock);
    if (!keep)
        free_peer(peer);
    atomic_fetch_sub(&p->lent, 1);
}

void peers_note_silent(struct peers *p, struct str server, int64_t ms)
{
    pthread_mutex_lock(&p->lock);
    if (p->silent.count >= SILENT_MAX) /* addresses come and go; forgetting one costs a single wait */
        map_clear(&p->silent, free);
    int64_t *until = map_value(&p->silent, server, sizeof *until);
    if (until)
        *until = clock_mono_ms() + ms;
    pthread_mutex_unlock(&p->lock);
}

bool peers_is_silent(struct peers *p, struct str server)
{
    pthread_mutex_lock(&p->lock);
    const int64_t *until = map_get(&p->silent, server);
    bool is_silent = until && clock_mono_ms() < *until;
    pthread_mutex_unlock(&p->lock);
    return is_silent;
}
