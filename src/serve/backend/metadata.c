/*
 * Cache of topics, groups and users. How a request gets it:
 *
 *   1. metadata_ready returns whether the entry is fresh; then the request is served at once.
 *   2. Otherwise a worker calls metadata_renew. The first worker fetches the entry from a name server or from the
 *      brokers. Others use the stale entry meanwhile, for 5 s at most.
 *   3. keep() replaces the old entry.
 *
 * If no server answers, the stale entry stays in use, and a later request tries again. The answer that something does
 * not exist is valid for a second, as it may have been created.
 */
#include "serve/backend/metadata_int.h"

#include "broker/group/subscription_group.h"
#include "client/members.h"
#include "os/clock.h"
#include "os/thread.h"

#include <stdlib.h>

enum {
    TIMEOUT_MS = 3000,
    FRESH_MS = 20000,
    ABSENT_MS = 1000, /* how long it is cached that a topic, group or user does not exist, as it may be created soon */
    RENEWING_MS = 5000, /* time limit for one thread to fetch an entry again while requests use the stale one */
    RETURN_MS = 60000,  /* time after a broker's start in which missing ones are taken to be starting, too */
    SLOW_MS = 500,      /* a refused connection fails sooner */
    SILENT_MS = 60000,
    ABSENT_MAX = 10000, /* most entries for names that do not exist, as clients can ask for any name */
};

struct str metadata_namesrv(const struct cluster_metadata *m)
{
    return str_from(m->conf ? m->conf->namesrvAddr : m->namesrv);
}

struct peers *metadata_peers(const struct cluster_metadata *m)
{
    return m->peers;
}

static struct peer *take_client(const struct cluster_metadata *m, struct err *err)
{
    struct str namesrv = metadata_namesrv(m);
    if (!str_blank(namesrv))
        return peers_take(m->peers, namesrv.ptr, err);
    err_fill(err, EIO, "this server has no name server: namesrvAddr sets one");
    return NULL;
}

/* ---- list of brokers ---- */

struct brokers *metadata_brokers(const struct cluster_metadata *m)
{
    return peers_brokers(m->peers);
}

int metadata_list_brokers(const struct cluster_metadata *m, struct rmq_client *c, struct err *err)
{
    int n = brokers_find(metadata_brokers(m), c, err);
    return n ? n : err_set(err, EIO, "the name server knows no broker");
}

int metadata_find_brokers(struct cluster_metadata *m, struct err *err)
{
    struct peer *peer = take_client(m, err);
    int n = peer ? metadata_list_brokers(m, &peer->client, err) : -1;
    peers_give(m->peers, peer, PEER_ANSWERED);
    return n > 0 ? 0 : -1;
}

const struct place *metadata_master(struct cluster_metadata *m, struct str broker_name, struct refusal *no)
{
    const struct known_broker *b = brokers_get(metadata_brokers(m), broker_name);
    const struct place *p = b ? atomic_load(&b->master) : NULL;
    if (b == NULL)
        refuse(no, REFUSED_SYSTEM_ERROR, "the %s knows no broker named '%.*s'", m->conf ? "broker" : "proxy",
               STR_ARG(broker_name));
    else if (p == NULL)
        refuse(no, REFUSED_SYSTEM_ERROR, "broker '%.*s' has no master now", STR_ARG(broker_name));
    return p;
}

/* ---- fetching cache entries ---- */

static void free_entry(void *value)
{
    struct metadata_entry *f = value;
    free((void *)(uintptr_t)f->route.ptr);
    free(f->members);
    free(f->pinned);
    free(f);
}

/* Removes the cache entries of names that do not exist. The caller holds the lock. */
static void forget_absent(struct map *entries)
{
    struct map there = {0};
    for (struct map_slot *s = NULL; (s = map_next(entries, s));) {
        struct metadata_entry *f = s->value;
        if (f->err.code || !map_put(&there, s->key, f, NULL))
            free_entry(f);
    }
    map_free(entries, NULL);
    *entries = there;
}

static void keep(struct cluster_metadata *m, enum metadata_kind kind, struct str name, struct metadata_entry *f)
{
    void *old = NULL;
    atomic_store(&f->fresh_until_ms, clock_mono_ms() + (f->err.code || f->is_provisional ? ABSENT_MS : FRESH_MS));
    atomic_store(&f->wanted_ms, clock_mono_ms());
    pthread_rwlock_wrlock(&m->lock);
    m->absent[kind] += f->err.code != 0;
    if (m->absent[kind] > ABSENT_MAX) {
        forget_absent(&m->entries[kind]);
        m->absent[kind] = 0;
    }
    const struct metadata_entry *known = map_get(&m->entries[kind], name);
    bool is_overtaken = f->is_early && is_absent(f) && known && !known->is_early;
    /* If no server has answered, the stale cache entry is kept. */
    bool put = !is_overtaken && (f->err.code == 0 || is_absent(f) || known == NULL || known->err.code) &&
               map_put(&m->entries[kind], name, f, &old);
    pthread_rwlock_unlock(&m->lock);
    if (old || !put)
        free_entry(old ? old : f);
}

static void note_silence(struct cluster_metadata *m, const struct err *outcome, int64_t began_ms)
{
    const int64_t now = clock_mono_ms();
    const bool is_silent = outcome->code && rmq_is_lost(outcome) && now - began_ms >= SLOW_MS;
    atomic_store(&m->silent_until_ms, is_silent ? now + SILENT_MS : 0);
}

void metadata_fetch(struct cluster_metadata *m, enum metadata_kind kind, struct str name)
{
    struct metadata_entry *f = calloc(1, sizeof *f);
    if (f == NULL)
        return;
    f->is_early = m->conf && !atomic_load(&m->knows_all);
    const int64_t began_ms = clock_mono_ms();
    struct peer *peer = take_client(m, &f->err);
    if (peer == NULL || metadata_fill(m, &peer->client, kind, name, f)) {
        if (f->err.code == 0)
            f->err.code = EIO;
    } else {
        f->err.code = 0;
    }
    peers_give(m->peers, peer, PEER_ANSWERED);
    if (kind == METADATA_TOPIC)
        note_silence(m, &f->err, began_ms);
    keep(m, kind, name, f);
}

/* Returns whether all other replica groups that the name server remembers have a master. */
static bool have_others_registered(const struct cluster_metadata *m)
{
    struct rmq_members members;
    struct err err;
    struct peer *peer = take_client(m, &err);
    bool all = peer && rmq_members(&peer->client, NULL, &members, &err) == 0;
    for (size_t i = 0; all && i < members.count; i++)
        all = members.groups[i].master || str_eqz(members.groups[i].name, m->conf->brokerName);
    peers_give(m->peers, peer, PEER_ANSWERED);
    return all;
}

void metadata_fetch_route(struct cluster_metadata *m, struct str topic)
{
    metadata_fetch(m, METADATA_TOPIC, topic);
    if (!metadata_route_may_come(m, topic) ||
        (clock_mono_ms() - m->started_ms < RETURN_MS && !have_others_registered(m)))
        return;
    atomic_store(&m->knows_all, true);
    metadata_fetch(m, METADATA_TOPIC, topic); /* the last one may have registered in between */
}

bool metadata_route_may_come(struct cluster_metadata *m, struct str topic)
{
    pthread_rwlock_rdlock(&m->lock);
    const struct metadata_entry *f = map_get(&m->entries[METADATA_TOPIC], topic);
    bool may = f && is_absent(f) && f->is_early;
    pthread_rwlock_unlock(&m->lock);
    return may;
}

/* Returns whether a stale cache entry may be used while it is fetched again. If it says that the name does not exist,
 * it may not: the name may have been created since. */
static bool may_be_stale(const struct metadata_entry *f, int64_t now)
{
    return f->err.code == 0 && now < atomic_load_explicit(&f->renewing_until_ms, memory_order_relaxed);
}

bool metadata_ready(struct cluster_metadata *m, enum metadata_kind kind, struct str name)
{
    int64_t now = clock_mono_ms();
    pthread_rwlock_rdlock(&m->lock);
    const struct metadata_entry *f = map_get(&m->entries[kind], name);
    bool ready = f && (now < atomic_load_explicit(&f->fresh_until_ms, memory_order_relaxed) || may_be_stale(f, now));
    pthread_rwlock_unlock(&m->lock);
    return ready || (kind == METADATA_TOPIC && metadata_keeps_route(m, name));
}

/* Reserves the fetching of a cache entry for this thread. Returns false if another thread is already fetching it. */
static bool claim(struct cluster_metadata *m, enum metadata_kind kind, struct str name)
{
    int64_t now = clock_mono_ms();
    pthread_rwlock_rdlock(&m->lock);
    struct metadata_entry *f = map_get(&m->entries[kind], name);
    int64_t until = f ? atomic_load(&f->renewing_until_ms) : 0;
    bool mine = f == NULL || f->err.code ||
                (until <= now && atomic_compare_exchange_strong(&f->renewing_until_ms, &until, now + RENEWING_MS));
    pthread_rwlock_unlock(&m->lock);
    return mine;
}

void metadata_renew(struct cluster_metadata *m, enum metadata_kind kind, struct str name)
{
    if (!metadata_ready(m, kind, name) && claim(m, kind, name))
        metadata_fetch(m, kind, name);
}

bool metadata_is_absent(struct cluster_metadata *m, struct str topic)
{
    pthread_rwlock_rdlock(&m->lock);
    const struct metadata_entry *f = map_get(&m->entries[METADATA_TOPIC], topic);
    bool is = f && is_absent(f);
    pthread_rwlock_unlock(&m->lock);
    return is;
}

const struct group *metadata_group(const struct cluster_metadata *m, struct str group)
{
    return group_known(m->groups, group);
}

bool metadata_knows_group(struct cluster_metadata *m, struct str group, struct refusal *no)
{
    pthread_rwlock_rdlock(&m->lock);
    const struct metadata_entry *f = map_get(&m->entries[METADATA_GROUP], group);
    bool known = f == NULL || f->err.code == 0 || is_absent(f) ||
                 refuse(no, REFUSED_SYSTEM_ERROR, "the proxy does not know yet whether group %.*s is FIFO: %s",
                        STR_ARG(group), f->err.text);
    pthread_rwlock_unlock(&m->lock);
    return known;
}

void metadata_suspect(struct cluster_metadata *m, const struct place *at)
{
    int64_t now = clock_mono_ms();
    place_failed(at);
    if (m->conf) /* a broker fetches routes whenever it needs them */
        return;
    metadata_suspect_broker(m, STR_LIT(""));
    pthread_rwlock_rdlock(&m->lock);
    for (struct map_slot *s = NULL; (s = map_next(&m->entries[METADATA_TOPIC], s));) {
        struct metadata_entry *f = s->value;
        if (atomic_load(&f->fresh_until_ms) > now + ABSENT_MS)
            atomic_store(&f->fresh_until_ms, now + ABSENT_MS);
    }
    pthread_rwlock_unlock(&m->lock);
}

/* ---- creating and freeing ---- */

static struct cluster_metadata *new_cache(int64_t timeout_ms)
{
    struct cluster_metadata *m = calloc(1, sizeof *m);
    if (m == NULL || (m->peers = peers_new(timeout_ms)) == NULL) {
        free(m);
        return NULL;
    }
    rwlock_init(&m->lock);
    pthread_mutex_init(&m->wanted_lock, NULL);
    repeater_init(&m->thread);
    return m;
}

struct cluster_metadata *metadata_new(const char *namesrv, struct topic_manager *topics, struct group_manager *groups,
                                      struct access *users)
{
    struct cluster_metadata *m = new_cache(TIMEOUT_MS);
    if (m == NULL)
        return NULL;
    m->namesrv = namesrv;
    m->topics = topics;
    m->groups = groups;
    m->users = users;
    return m;
}

struct cluster_metadata *metadata_of_broker(const struct broker_conf *conf)
{
    struct cluster_metadata *m = new_cache(conf->forwardTimeout);
    if (m == NULL || (m->groups = group_manager_new(NULL, NULL)) == NULL) {
        metadata_free(m);
        return NULL;
    }
    m->conf = conf;
    m->started_ms = clock_mono_ms();
    return m;
}

void metadata_stop(struct cluster_metadata *m)
{
    repeater_stop(&m->thread);
}

void metadata_free(struct cluster_metadata *m)
{
    if (m == NULL)
        return;
    repeater_free(&m->thread);
    map_free(&m->wanted_topics, NULL);
    map_free(&m->partners, free);
    pthread_mutex_destroy(&m->wanted_lock);
    for (int i = 0; i < METADATA_KINDS; i++)
        map_free(&m->entries[i], free_entry);
    if (m->conf)
        group_manager_free(m->groups);
    peers_free(m->peers);
    pthread_rwlock_destroy(&m->lock);
    free(m);
}
