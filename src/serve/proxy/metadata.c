/*
 * Cache of topics, groups and users. An entry for one of them is called a fact. How a request gets it:
 *
 *   1. metadata_ready returns whether the fact is fresh; then the request is served at once.
 *   2. Otherwise a worker calls metadata_renew. The first worker fetches the fact from a name server or from the
 *      brokers. Others use the stale fact meanwhile, for 5 s at most.
 *   3. keep() replaces the old fact.
 *
 * If no server answers, the stale fact stays in use, and a later request tries again. The answer that something does
 * not exist is valid for a second, as it may have been created.
 */
#include "serve/proxy/metadata.h"

#include "base/log.h"
#include "base/map.h"
#include "base/need.h"
#include "broker/access/access.h"
#include "broker/group/subscription_group.h"
#include "broker/topic/topic_manager.h"
#include "client/admin/access.h"
#include "client/admin/broker.h"
#include "client/admin/group.h"
#include "client/admin/topic.h"
#include "client/peers.h"
#include "os/clock.h"
#include "os/thread.h"
#include "wire/remoting/codes.h"

#include <errno.h>
#include <pthread.h>
#include <stdlib.h>

enum {
    TIMEOUT_MS = 3000,
    FRESH_MS = 20000,
    ABSENT_MS = 1000, /* how long it is cached that a topic, group or user does not exist, as it may be created soon */
    RENEWING_MS = 5000, /* time limit for one thread to fetch an entry again while requests use the stale one */
    ABSENT_MAX = 10000, /* most entries for names that do not exist, as clients can ask for any name */
};

/* The queues of a topic on one broker. */
struct broker_queues {
    const struct known_broker *broker;
    int32_t writable, readable;
};

struct fact {
    _Atomic int64_t fresh_until_ms, renewing_until_ms; /* monotonic times */
    struct err err;                                    /* why the data could not be fetched; code 0: it was fetched */
    struct str route;                                  /* route of a topic as JSON, malloc'd */
    bool is_provisional;                               /* a broker did not answer, or has no master yet */
    struct broker_queues *members;
    size_t member_count;
};

struct cluster_metadata {
    const char *namesrv;
    struct topic_manager *topics;
    struct group_manager *groups;
    struct access *users;
    pthread_rwlock_t lock;
    struct map facts[METADATA_KINDS]; /* for each enum metadata_kind: struct fact by name */
    int absent[METADATA_KINDS];       /* number of entries for names that do not exist, since these were last removed */
    struct peers *peers;
    atomic_uint turn;
};

/* ---- list of brokers ---- */

struct brokers *metadata_brokers(const struct cluster_metadata *m)
{
    return peers_brokers(m->peers);
}

static int find_brokers(const struct cluster_metadata *m, struct rmq_client *c, struct err *err)
{
    int n = brokers_find(metadata_brokers(m), c, err);
    return n ? n : err_set(err, EIO, "the name server knows no broker");
}

int metadata_find_brokers(struct cluster_metadata *m, struct err *err)
{
    struct peer *peer = peers_take(m->peers, m->namesrv, err);
    int n = peer ? find_brokers(m, &peer->client, err) : -1;
    peers_give(m->peers, peer, PEER_ANSWERED);
    return n > 0 ? 0 : -1;
}

const struct place *metadata_master(struct cluster_metadata *m, struct str broker_name, struct refusal *no)
{
    const struct known_broker *b = brokers_get(metadata_brokers(m), broker_name);
    const struct place *p = b ? atomic_load(&b->master) : NULL;
    if (b == NULL)
        refuse(no, REFUSED_SYSTEM_ERROR, "the proxy knows no broker named '%.*s'", STR_ARG(broker_name));
    else if (p == NULL)
        refuse(no, REFUSED_SYSTEM_ERROR, "broker '%.*s' has no master now", STR_ARG(broker_name));
    return p;
}

/* ---- fetching cache entries ---- */

static void free_fact(void *value)
{
    struct fact *f = value;
    free((void *)(uintptr_t)f->route.ptr);
    free(f->members);
    free(f);
}

/* Removes the cache entries of names that do not exist. The caller holds the lock. */
static void forget_absent(struct map *facts)
{
    struct map there = {0};
    for (struct map_slot *s = NULL; (s = map_next(facts, s));) {
        struct fact *f = s->value;
        if (f->err.code || !map_put(&there, s->key, f, NULL))
            free_fact(f);
    }
    map_free(facts, NULL);
    *facts = there;
}

/* Returns whether a server has answered that the name does not exist. After other errors that is unknown. */
static bool is_absent(const struct fact *f)
{
    return f->err.code == RESP_TOPIC_NOT_EXIST || f->err.code == RESP_SUBSCRIPTION_GROUP_NOT_EXIST ||
           f->err.code == ENOENT;
}

static void keep(struct cluster_metadata *m, enum metadata_kind kind, struct str name, struct fact *f)
{
    void *old = NULL;
    atomic_store(&f->fresh_until_ms, clock_mono_ms() + (f->err.code || f->is_provisional ? ABSENT_MS : FRESH_MS));
    pthread_rwlock_wrlock(&m->lock);
    m->absent[kind] += f->err.code != 0;
    if (m->absent[kind] > ABSENT_MAX) {
        forget_absent(&m->facts[kind]);
        m->absent[kind] = 0;
    }
    const struct fact *known = map_get(&m->facts[kind], name);
    /* If no server has answered, the stale cache entry is kept. */
    bool put = (f->err.code == 0 || is_absent(f) || known == NULL || known->err.code) &&
               map_put(&m->facts[kind], name, f, &old);
    pthread_rwlock_unlock(&m->lock);
    if (old || !put)
        free_fact(old ? old : f);
}

/* Reads the brokers of a route, sorted by name, so that all proxies choose the same queue for a message group. */
static int take_brokers(struct cluster_metadata *m, struct topic_route *r, struct fact *f, struct err *err)
{
    qsort(r->queues, r->queue_count, sizeof *r->queues, str_order);
    f->members = calloc(r->queue_count + 1, sizeof *f->members);
    for (size_t i = 0; f->members && i < r->queue_count; i++) {
        const struct queue_data *q = &r->queues[i];
        const struct broker_data *d = broker_data_find(r->brokers, r->broker_count, q->broker_name);
        const struct known_broker *b = d ? brokers_learn(metadata_brokers(m), d) : NULL;
        f->is_provisional |= b && atomic_load(&b->master) == NULL;
        if (b)
            f->members[f->member_count++] = (struct broker_queues){
                .broker = b,
                .writable = q->perm & TOPIC_PERM_WRITE ? q->write_queue_nums : 0,
                .readable = q->perm & TOPIC_PERM_READ ? q->read_queue_nums : 0,
            };
    }
    return f->members ? 0 : err_set(err, ENOMEM, "out of memory for a route");
}

static int32_t queues_of(const struct fact *f)
{
    int32_t n = 0;
    for (size_t i = 0; i < f->member_count; i++)
        n += f->members[i].writable;
    return n;
}

/* Reads the message type of a topic and its number of queues on each broker, which the gRPC handlers check. */
static int take_config(struct cluster_metadata *m, struct rmq_client *c, struct str topic, const struct topic_route *r,
                       const struct fact *f, struct err *err)
{
    struct topic_config config = TOPIC_CONFIG_DEFAULT(topic);
    struct err older; /* brokers before 5.0 have no message types */
    if (rmq_routed_topic_config(c, r, topic, &config, &older))
        config = TOPIC_CONFIG_DEFAULT(topic);
    int32_t queues = queues_of(f);
    config.name = topic;
    config.read_queue_nums = config.write_queue_nums = queues ? queues : 1;
    return topic_put(m->topics, &config, err) ? 0 : -1;
}

static int fetch_topic(struct cluster_metadata *m, struct rmq_client *c, struct str topic, struct fact *f)
{
    struct topic_route route;
    struct buf text = {0};
    if (rmq_route(c, topic, &route, &f->err) || take_brokers(m, &route, f, &f->err) ||
        take_config(m, c, topic, &route, f, &f->err))
        return -1;
    struct jw w = jw_to(&text);
    topic_route_write(&w, &route, true);
    char *copy = buf_ok(&text) ? str_dupz(buf_str(&text)) : NULL;
    f->route = str_make(copy, copy ? text.len : 0);
    buf_free(&text);
    return copy ? 0 : err_set(&f->err, ENOMEM, "out of memory for a route");
}

/* Returns an address of each broker; NULL with err if there is none. */
static const struct place **readers(struct cluster_metadata *m, struct rmq_client *c, size_t *n, struct err *err)
{
    const struct place **all = brokers_readers(metadata_brokers(m), &c->arena, n);
    if (*n == 0 && find_brokers(m, c, err) < 0)
        return NULL;
    if (*n == 0)
        all = brokers_readers(metadata_brokers(m), &c->arena, n);
    err_set(err, EIO, "the proxy has found no broker yet");
    return *n ? all : NULL;
}

/* Returns how much a broker's settings of a group count: a FIFO group's most, and the defaults least. */
static int weight_of(const struct group_config *g)
{
    return g->consume_orderly ? 2 : !group_config_is_default(g);
}

/* A broker that was added later lacks the group, or has created it with the defaults. Those would make a FIFO group
 * consume out of order, so they count only if no broker has other settings, and a group is FIFO if one broker says so. */
static int fetch_group(struct cluster_metadata *m, struct rmq_client *c, struct str group, struct fact *f)
{
    size_t n;
    const struct place **all = readers(m, c, &n, &f->err);
    struct group_config config;
    bool found = false, all_answered = true;
    for (size_t i = 0; all && i < n && !(found && config.consume_orderly); i++) {
        struct kv_table members;
        const struct json *typed;
        struct group_config one;
        if (place_is_avoided(all[i]) && (found || i + 1 < n)) {
            all_answered = false;
        } else if (rmq_group_config(c, all[i]->address.ptr, group, &members, &typed, &f->err)) {
            all_answered &= !(rmq_remedy(&f->err) & REM_OTHER_BROKER) || is_absent(f);
            if (rmq_is_lost(&f->err))
                metadata_doubt(m, all[i]);
        } else if (group_config_read(&c->arena, typed, &one) && (!found || weight_of(&one) > weight_of(&config))) {
            config = one;
            found = true;
        }
    }
    if (!found)
        return all_answered ? -1 : err_set(&f->err, EIO, "no broker that answers has group %.*s", STR_ARG(group));
    f->is_provisional = !all_answered && !config.consume_orderly;
    const struct group_config *known = f->is_provisional ? group_config_of(m->groups, group, &c->arena) : NULL;
    return (known && weight_of(known) > weight_of(&config)) || group_put(m->groups, &config, &f->err) ? 0 : -1;
}

struct user_answer {
    struct user_info user;
    struct acl_info acl;
    bool found;
};

static bool is_on(struct str config, const char *key)
{
    return str_ieq(rmq_config_value(config, key), STR_LIT("true"));
}

/* Reads a user and the policies. If the broker checks no permissions, the user gets a policy that allows everything. */
static int read_user(struct rmq_client *c, const char *at, struct str name, struct user_answer *u, struct err *err)
{
    static const struct str all = STR_LIT("All");
    static const struct policy_entry entry = {
        .resource = STR_LIT("*"), .actions = &all, .action_count = 1, .decision = STR_LIT("Allow")};
    static const struct policy everything = {STR_LIT("Custom"), &entry, 1};
    struct str config, subject = str_from(arena_printf(&c->arena, "User:%.*s", STR_ARG(name)));
    bool has_policies;
    u->acl = (struct acl_info){subject, &everything, 1};
    if (rmq_user(c, at, name, &u->user, &u->found, err))
        return -1;
    if (!u->found || str_ieq(u->user.type, STR_LIT("Super")))
        return 0;
    if (rmq_broker_config(c, at, &config, err))
        return -1;
    if (!is_on(config, "authorizationEnabled") && !is_on(config, "aclEnable"))
        return 0;
    if (rmq_acl(c, at, subject, &u->acl, &has_policies, err))
        return -1;
    if (!has_policies)
        u->acl = (struct acl_info){.subject = subject};
    return 0;
}

/* Reads a user from the first broker that answers, as users are the same on all. Policies are collected from all: those
 * for a topic may be only on its brokers, which check again. */
static int ask_user(struct cluster_metadata *m, struct rmq_client *c, struct str name, struct user_answer *u,
                    struct err *err)
{
    size_t n;
    const struct place **all = readers(m, c, &n, err);
    bool answered = false;
    for (size_t i = 0; all && i < n; i++) {
        struct user_answer one;
        if (place_is_avoided(all[i]) && (answered || i + 1 < n))
            continue;
        if (read_user(c, all[i]->address.ptr, name, &one, err)) {
            if (rmq_is_lost(err))
                metadata_doubt(m, all[i]);
            if (!answered && !(rmq_remedy(err) & REM_OTHER_BROKER))
                return -1;
        } else if (!answered) {
            *u = one;
            answered = true;
            if (!u->found || str_ieq(u->user.type, STR_LIT("Super")))
                return 0;
        } else if (one.found && !str_ieq(one.user.type, STR_LIT("Super"))) {
            need_ok(acl_add_missing(&c->arena, &u->acl, &one.acl));
        }
    }
    return answered ? 0 : -1;
}

/* Reads a user with the secret, which brokers send only to a super user. */
static int fetch_user(struct cluster_metadata *m, struct rmq_client *c, struct str name, struct fact *f)
{
    struct user_answer u;
    if (ask_user(m, c, name, &u, &f->err)) {
        LOG_LIMITED(LOG_ERROR, "proxy", "cannot ask the brokers for a user: %s", f->err.text);
        return -1;
    }
    if (!u.found) {
        access_forget(m->users, name);
        return err_set(&f->err, ENOENT, "there is no user %.*s", STR_ARG(name));
    }
    if (u.user.password.len == 0) {
        LOG_LIMITED(LOG_ERROR, "proxy",
                    "the brokers do not send the secret of user %.*s to this proxy: give it the keys of a super user",
                    STR_ARG(name));
        return err_set(&f->err, EPERM, "the secret of %.*s is not known", STR_ARG(name));
    }
    return access_learn(m->users, &u.user, &u.acl) ? 0 : err_set(&f->err, ENOMEM, "out of memory for a user");
}

void metadata_fetch(struct cluster_metadata *m, enum metadata_kind kind, struct str name)
{
    static int (*const fetch[])(struct cluster_metadata *, struct rmq_client *, struct str,
                                struct fact *) = {fetch_topic, fetch_group, fetch_user};
    struct fact *f = calloc(1, sizeof *f);
    if (f == NULL)
        return;
    struct peer *peer = peers_take(m->peers, m->namesrv, &f->err);
    if (peer == NULL || fetch[kind](m, &peer->client, name, f)) {
        if (f->err.code == 0)
            f->err.code = EIO;
    } else {
        f->err.code = 0;
    }
    peers_give(m->peers, peer, PEER_ANSWERED);
    keep(m, kind, name, f);
}

/* Returns whether a stale cache entry may be used while it is fetched again. If it says that the name does not exist,
 * it may not: the name may have been created since. */
static bool may_be_stale(const struct fact *f, int64_t now)
{
    return f->err.code == 0 && now < atomic_load_explicit(&f->renewing_until_ms, memory_order_relaxed);
}

bool metadata_ready(struct cluster_metadata *m, enum metadata_kind kind, struct str name)
{
    int64_t now = clock_mono_ms();
    pthread_rwlock_rdlock(&m->lock);
    const struct fact *f = map_get(&m->facts[kind], name);
    bool ready = f && (now < atomic_load_explicit(&f->fresh_until_ms, memory_order_relaxed) || may_be_stale(f, now));
    pthread_rwlock_unlock(&m->lock);
    return ready;
}

/* Reserves the fetching of a cache entry for this thread. Returns false if another thread is already fetching it. */
static bool claim(struct cluster_metadata *m, enum metadata_kind kind, struct str name)
{
    int64_t now = clock_mono_ms();
    pthread_rwlock_rdlock(&m->lock);
    struct fact *f = map_get(&m->facts[kind], name);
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

bool metadata_knows_group(struct cluster_metadata *m, struct str group, struct refusal *no)
{
    pthread_rwlock_rdlock(&m->lock);
    const struct fact *f = map_get(&m->facts[METADATA_GROUP], group);
    bool known = f == NULL || f->err.code == 0 || is_absent(f) ||
                 refuse(no, REFUSED_SYSTEM_ERROR, "the proxy does not know yet whether group %.*s is FIFO: %s",
                        STR_ARG(group), f->err.text);
    pthread_rwlock_unlock(&m->lock);
    return known;
}

void metadata_doubt(struct cluster_metadata *m, const struct place *at)
{
    int64_t now = clock_mono_ms();
    place_failed(at);
    pthread_rwlock_rdlock(&m->lock);
    for (struct map_slot *s = NULL; (s = map_next(&m->facts[METADATA_TOPIC], s));) {
        struct fact *f = s->value;
        if (atomic_load(&f->fresh_until_ms) > now + ABSENT_MS)
            atomic_store(&f->fresh_until_ms, now + ABSENT_MS);
    }
    pthread_rwlock_unlock(&m->lock);
}

/* ---- routes of topics ---- */

/* Returns the cache entry of a topic, or NULL with err. The caller holds the lock. */
static const struct fact *topic_fact(struct cluster_metadata *m, struct str topic, struct err *err)
{
    const struct fact *f = map_get(&m->facts[METADATA_TOPIC], topic);
    if (f && f->err.code == 0)
        return f;
    if (f)
        *err = f->err;
    else
        err_set(err, EIO, "the route of topic %.*s is not known yet", STR_ARG(topic));
    return NULL;
}

int metadata_route(struct cluster_metadata *m, struct str topic, struct arena *a, struct topic_route *out,
                   struct err *err)
{
    pthread_rwlock_rdlock(&m->lock);
    const struct fact *f = topic_fact(m, topic, err);
    struct str text = f ? arena_str(a, f->route) : STR_NULL;
    pthread_rwlock_unlock(&m->lock);
    if (f == NULL)
        return -1;
    const struct json *json = str_is_null(text) ? NULL : json_parse(a, text, NULL);
    return json && topic_route_read(a, json, out) ? 0 : err_set(err, ENOMEM, "out of memory for a route");
}

static bool takes_messages(const struct broker_queues *m)
{
    return m->writable > 0 && atomic_load(&m->broker->master);
}

/* Chooses one of the brokers that accept messages of a topic, each in turn. Skips brokers that did not answer lately,
 * if there is another one. */
static const struct known_broker *in_turn(const struct fact *f, unsigned turn)
{
    const struct known_broker *any = NULL;
    for (size_t i = 0; i < f->member_count; i++) {
        const struct broker_queues *m = &f->members[(turn + i) % f->member_count];
        if (!takes_messages(m))
            continue;
        if (!place_is_avoided(atomic_load(&m->broker->master)))
            return m->broker;
        any = any ? any : m->broker;
    }
    return any;
}

/* Finds a queue by its number among the queues of all brokers. Returns its broker, and sets *queue_id to its id there.
 * Returns NULL if the topic has fewer queues now. */
static const struct known_broker *with_queue(const struct fact *f, int32_t *queue_id)
{
    for (size_t i = 0; i < f->member_count; i++) {
        if (*queue_id < f->members[i].writable)
            return f->members[i].broker;
        *queue_id -= f->members[i].writable;
    }
    *queue_id = -1;
    return NULL;
}

const struct known_broker *metadata_choose(struct cluster_metadata *m, struct str topic, int32_t *queue_id,
                                           struct refusal *no)
{
    struct err err = {0};
    const struct known_broker *b = NULL;
    pthread_rwlock_rdlock(&m->lock);
    const struct fact *f = topic_fact(m, topic, &err);
    bool known = f != NULL;
    if (f && *queue_id >= 0)
        b = with_queue(f, queue_id);
    if (f && b == NULL)
        b = in_turn(f, atomic_fetch_add(&m->turn, 1));
    pthread_rwlock_unlock(&m->lock);
    if (b && atomic_load(&b->master))
        return b;
    if (b)
        refuse(no, REFUSED_SYSTEM_ERROR, "broker '%.*s' has no master now", STR_ARG(b->name));
    else if (known)
        refuse(no, REFUSED_NO_PERMISSION, "no broker takes messages of topic %.*s", STR_ARG(topic));
    else
        refuse(no, err.code == RESP_TOPIC_NOT_EXIST ? REFUSED_TOPIC_NOT_EXIST : REFUSED_SYSTEM_ERROR, "%s", err.text);
    return NULL;
}

struct str metadata_reading(struct cluster_metadata *m, struct str topic, struct str broker_name)
{
    const struct known_broker *asked = brokers_get(metadata_brokers(m), broker_name), *other = NULL;
    struct err err;
    if (asked && atomic_load(&asked->master))
        return asked->name;
    pthread_rwlock_rdlock(&m->lock);
    const struct fact *f = topic_fact(m, topic, &err);
    unsigned turn = f ? atomic_fetch_add(&m->turn, 1) : 0;
    for (size_t i = 0; f && other == NULL && i < f->member_count; i++) {
        const struct broker_queues *one = &f->members[(turn + i) % f->member_count];
        if (one->readable > 0 && atomic_load(&one->broker->master))
            other = one->broker;
    }
    pthread_rwlock_unlock(&m->lock);
    return other ? other->name : STR_NULL;
}

const struct place **metadata_masters(struct cluster_metadata *m, struct str topic, struct arena *a, size_t *n)
{
    const struct place **all = NULL;
    struct err err;
    *n = 0;
    pthread_rwlock_rdlock(&m->lock);
    const struct fact *f = topic_fact(m, topic, &err);
    if (f && (all = arena_alloc(a, (f->member_count + 1) * sizeof *all)))
        for (size_t i = 0; i < f->member_count; i++)
            *n += (all[*n] = atomic_load(&f->members[i].broker->master)) != NULL;
    pthread_rwlock_unlock(&m->lock);
    return all;
}

/* ---- creating and freeing ---- */

struct cluster_metadata *metadata_new(const char *namesrv, struct topic_manager *topics, struct group_manager *groups,
                                      struct access *users)
{
    struct cluster_metadata *m = need(calloc(1, sizeof *m));
    m->namesrv = namesrv;
    m->topics = topics;
    m->groups = groups;
    m->users = users;
    m->peers = peers_new(TIMEOUT_MS);
    rwlock_init(&m->lock);
    return m;
}

void metadata_free(struct cluster_metadata *m)
{
    if (m == NULL)
        return;
    for (int i = 0; i < METADATA_KINDS; i++)
        map_free(&m->facts[i], free_fact);
    peers_free(m->peers);
    pthread_rwlock_destroy(&m->lock);
    free(m);
}
