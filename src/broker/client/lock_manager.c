/*
 * A client gets a lock if the lock is free, if the client has it already, which renews it, or if the owner has not
 * renewed it in time. An expired lock stays in the table until another client takes it, or locks_expire.
 *
 * Renewals write no entry, so the next master has to count a lock as just renewed. A lock whose owner is gone would then last
 * through any number of failovers. So one that is overdue, at half its life, gets an entry with its age, and its next renewal
 * writes one too. Clients renew after a third.
 */
#include "broker/client/lock_manager.h"

#include "base/log.h"
#include "base/map_value.h"
#include "os/clock.h"
#include "os/thread.h"
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>

enum { KEY_MAX = 1024 };

struct queue_lock {
    char *client_id;
    int64_t since_ms;        /* monotonic time when the owner last locked or renewed */
    int64_t taken_ms;        /* the same without renewals */
    int64_t paused_until_ms; /* the owner is busy with a request to reset the queue */
    bool is_given;           /* false: it is only reserved, or recorded as overdue */
};

struct lock_manager {
    pthread_mutex_t lock;
    struct map groups; /* name -> struct map of queue key -> struct queue_lock */
    int64_t max_live_ms;
    _Atomic int64_t lost_ms, *next_version;
};

struct lock_manager *lock_manager_new(int64_t max_live_ms, _Atomic int64_t *next_version)
{
    struct lock_manager *m = calloc(1, sizeof *m);
    if (m == NULL)
        return NULL;
    mutex_init_adaptive(&m->lock);
    m->max_live_ms = max_live_ms;
    m->next_version = next_version;
    locks_lost(m);
    return m;
}

void locks_lost(struct lock_manager *m)
{
    atomic_store(&m->lost_ms, clock_mono_ms());
}

static void free_lock(void *value)
{
    struct queue_lock *l = value;
    free(l->client_id);
    free(l);
}

static void free_group(void *value)
{
    map_free(value, free_lock);
    free(value);
}

void lock_manager_free(struct lock_manager *m)
{
    if (m == NULL)
        return;
    map_free(&m->groups, free_group);
    pthread_mutex_destroy(&m->lock);
    free(m);
}

/* Builds the key "id@topic@broker"; null if it is too long for any existing queue. */
static struct str queue_key(char text[KEY_MAX], const struct message_queue *q)
{
    int n = snprintf(text, KEY_MAX, "%d@%.*s@%.*s", q->id, STR_ARG(q->topic), STR_ARG(q->broker_name));
    return n < 0 || n >= KEY_MAX ? STR_NULL : str_make(text, (size_t)n);
}

static bool expired(const struct lock_manager *m, const struct queue_lock *l)
{
    return clock_mono_ms() - l->since_ms > m->max_live_ms;
}

bool lock_is_overdue(const struct lock_manager *m, int64_t age_ms)
{
    return age_ms > m->max_live_ms / 2;
}

/* ---- call with the lock held ---- */

static struct queue_lock *find(const struct lock_manager *m, struct str group, struct str key)
{
    const struct map *g = key.ptr ? map_get(&m->groups, group) : NULL;
    return g ? map_get(g, key) : NULL;
}

static enum lock_state state_for(const struct lock_manager *m, const struct queue_lock *l, struct str client_id)
{
    if (l == NULL || expired(m, l)) /* also for its owner: the last snapshot may have left it out */
        return LOCK_AVAILABLE;
    if (!str_eqz(client_id, l->client_id))
        return LOCK_TAKEN;
    return l->is_given ? LOCK_OWN : LOCK_AVAILABLE;
}

/* Reserves the lock for the client. Returns NULL if out of memory. */
static struct queue_lock *put(struct lock_manager *m, struct str group, struct str key, struct str client_id)
{
    char *id = str_dupz(client_id);
    struct map *g = id ? map_value(&m->groups, group, sizeof *g) : NULL;
    struct queue_lock *l = g ? map_value(g, key, sizeof *l) : NULL;
    if (l == NULL) {
        free(id);
        return NULL;
    }
    free(l->client_id);
    *l = (struct queue_lock){id, clock_mono_ms(), clock_mono_ms()};
    return l;
}

/* l NULL: the lock is free. */
static void write_lock(struct lock_manager *m, struct str group, struct str key, struct queue_lock *l, struct buf *out)
{
    struct jw w = jw_to(out);
    jw_begin_object(&w);
    jw_members(&w, JW("lock", key), JW("group", group), JW("v", atomic_fetch_add(m->next_version, 1)));
    if (l) {
        int64_t age_ms = clock_mono_ms() - l->since_ms;
        l->is_given &= !lock_is_overdue(m, age_ms);
        jw_members(&w, JW("client", str_from(l->client_id)), JW("age", age_ms));
    }
    jw_end_object(&w);
    buf_add_byte(out, '\n');
}

static void release(struct lock_manager *m, struct str group, struct str key, struct buf *changes)
{
    struct map *g = map_get(&m->groups, group);
    write_lock(m, group, key, NULL, changes);
    free_lock(map_del(g, key));
    if (g->count == 0)
        free_group(map_del(&m->groups, group));
}

/* ---- one lock ---- */

enum lock_state lock_renew(struct lock_manager *m, const struct lock_claim *c)
{
    char text[KEY_MAX];
    struct str key = queue_key(text, &c->queue);
    pthread_mutex_lock(&m->lock);
    struct queue_lock *l = find(m, c->group, key);
    enum lock_state state = key.ptr ? state_for(m, l, c->client_id) : LOCK_TAKEN;
    if (l && state == LOCK_OWN)
        l->since_ms = clock_mono_ms();
    pthread_mutex_unlock(&m->lock);
    return state;
}

void lock_reserve(struct lock_manager *m, const struct lock_claim *c, struct buf *changes)
{
    char text[KEY_MAX];
    struct str key = queue_key(text, &c->queue);
    pthread_mutex_lock(&m->lock);
    struct queue_lock *l = find(m, c->group, key);
    bool available = key.ptr && state_for(m, l, c->client_id) == LOCK_AVAILABLE;
    if (available && l && !str_eqz(c->client_id, l->client_id))
        LOG(LOG_INFO, "broker", "group %.*s: client %.*s takes over the expired lock of %s on topic %.*s queue %d",
            STR_ARG(c->group), STR_ARG(c->client_id), l->client_id, STR_ARG(c->queue.topic), c->queue.id);
    if (available && (l = put(m, c->group, key, c->client_id)))
        write_lock(m, c->group, key, l, changes);
    pthread_mutex_unlock(&m->lock);
}

void lock_confirm(struct lock_manager *m, const struct lock_claim *c)
{
    char text[KEY_MAX];
    pthread_mutex_lock(&m->lock);
    struct queue_lock *l = find(m, c->group, queue_key(text, &c->queue));
    if (l && str_eqz(c->client_id, l->client_id))
        l->is_given = true;
    pthread_mutex_unlock(&m->lock);
}

void lock_release(struct lock_manager *m, const struct lock_claim *c, struct buf *changes)
{
    char text[KEY_MAX];
    struct str key = queue_key(text, &c->queue);
    pthread_mutex_lock(&m->lock);
    const struct queue_lock *l = find(m, c->group, key);
    if (l && str_eqz(c->client_id, l->client_id))
        release(m, c->group, key, changes);
    pthread_mutex_unlock(&m->lock);
}

struct str lock_holder(struct lock_manager *m, struct str group, const struct message_queue *q, struct arena *a,
                       int64_t *held_ms)
{
    char text[KEY_MAX];
    pthread_mutex_lock(&m->lock);
    const struct queue_lock *l = find(m, group, queue_key(text, q));
    struct str holder = l && !expired(m, l) ? arena_str(a, str_from(l->client_id)) : STR_NULL;
    *held_ms = l ? clock_mono_ms() - l->taken_ms : 0;
    pthread_mutex_unlock(&m->lock);
    return holder;
}

bool lock_begin_pause(struct lock_manager *m, struct str group, const struct message_queue *q, int64_t ms)
{
    char text[KEY_MAX];
    const int64_t now = clock_mono_ms();
    pthread_mutex_lock(&m->lock);
    struct queue_lock *l = find(m, group, queue_key(text, q));
    const bool begins = l && l->paused_until_ms <= now;
    if (begins)
        l->paused_until_ms = now + ms;
    pthread_mutex_unlock(&m->lock);
    return begins;
}

/* ---- all locks ---- */

bool lock_any_held(struct lock_manager *m, struct str group)
{
    bool held = false;
    pthread_mutex_lock(&m->lock);
    const struct map *g = map_get(&m->groups, group);
    for (struct map_slot *s = NULL; g && !held && (s = map_next(g, s));)
        held = !expired(m, s->value);
    pthread_mutex_unlock(&m->lock);
    return held;
}

bool lock_maybe_held(struct lock_manager *m, struct str group)
{
    return clock_mono_ms() - atomic_load(&m->lost_ms) < m->max_live_ms || lock_any_held(m, group);
}

void locks_write(struct lock_manager *m, struct buf *out)
{
    pthread_mutex_lock(&m->lock);
    for (struct map_slot *g = NULL; (g = map_next(&m->groups, g));)
        for (struct map_slot *s = NULL; (s = map_next(g->value, s));)
            if (!expired(m, s->value))
                write_lock(m, g->key, s->key, s->value, out);
    pthread_mutex_unlock(&m->lock);
}

bool locks_take(struct lock_manager *m, const struct json *line, int64_t age_ms)
{
    if (age_ms > m->max_live_ms)
        return true;
    pthread_mutex_lock(&m->lock);
    struct queue_lock *l = put(m, json_str(line, "group"), json_str(line, "lock"), json_str(line, "client"));
    if (l) {
        l->since_ms -= age_ms > 0 ? age_ms : 0;
        l->is_given = !lock_is_overdue(m, age_ms);
    }
    pthread_mutex_unlock(&m->lock);
    return l != NULL;
}

struct expired_lock {
    struct expired_lock *next;
    struct str group, key;
};

void locks_expire(struct lock_manager *m, struct buf *changes)
{
    struct arena a = {0};
    struct expired_lock *first = NULL, *e;
    pthread_mutex_lock(&m->lock);
    for (struct map_slot *g = NULL; (g = map_next(&m->groups, g));)
        for (struct map_slot *s = NULL; (s = map_next(g->value, s));) {
            struct queue_lock *l = s->value;
            if (expired(m, l) && (e = arena_alloc(&a, sizeof *e))) {
                *e = (struct expired_lock){first, arena_str(&a, g->key), arena_str(&a, s->key)};
                first = e;
            } else if (l->is_given && lock_is_overdue(m, clock_mono_ms() - l->since_ms)) {
                write_lock(m, g->key, s->key, l, changes);
            }
        }
    for (e = first; e && arena_ok(&a); e = e->next)
        release(m, e->group, e->key, changes);
    pthread_mutex_unlock(&m->lock);
    arena_free(&a);
}

void locks_drop(struct lock_manager *m)
{
    pthread_mutex_lock(&m->lock);
    map_free(&m->groups, free_group);
    m->groups = (struct map){0};
    pthread_mutex_unlock(&m->lock);
}
