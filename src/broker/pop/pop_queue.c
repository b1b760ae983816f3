/*
 * State of the queues that are popped. An event loop pops a queue with these calls:
 *
 *   pop_queue_enter   reserves the queue for this loop; loops that were refused are woken when it is free again
 *   pop_queue_put     called for each checkpoint that is sent to the log
 *   pop_queue_done    called for each checkpoint that is in the log; after the last one the group's offset can
 *                     be committed
 *   pop_queue_leave   frees the queue, unless checkpoints are still being stored
 *
 * If a checkpoint cannot be stored, the next pop begins at its start again, so that no message is skipped.
 */
#include "broker/pop/pop_queue.h"

#include "base/map.h"
#include "broker/loop/wait_list.h"
#include "os/thread.h"
#include <assert.h>
#include <stdlib.h>

enum { QUEUES_MAX = 65536 };

struct pop_table {
    pthread_rwlock_t lock;
    struct map groups; /* topic@group -> struct pop_group * */
    struct broker *broker;
};

struct pop_table *pop_table_new(struct broker *b)
{
    struct pop_table *t = calloc(1, sizeof *t);
    if (t == NULL)
        return NULL;
    t->broker = b;
    rwlock_init(&t->lock);
    return t;
}

static void queue_free(struct pop_queue *q)
{
    if (q == NULL)
        return;
    pop_order_clear(&q->order);
    pthread_mutex_destroy(&q->lock);
    free(q);
}

static void group_free(void *arg)
{
    struct pop_group *g = arg;
    for (int32_t i = 0; i < g->queue_count; i++)
        queue_free(g->queues[i]);
    free(g->more_idle);
    pthread_mutex_destroy(&g->lock);
    free(g->queues);
    free((char *)(uintptr_t)g->topic.ptr);
    free((char *)(uintptr_t)g->group.ptr);
    free(g);
}

void pop_table_free(struct pop_table *t)
{
    if (t == NULL)
        return;
    map_free(&t->groups, group_free);
    pthread_rwlock_destroy(&t->lock);
    free(t);
}

static struct pop_group *group_new(struct pop_table *t, struct str topic, struct str group)
{
    struct pop_group *g = calloc(1, sizeof *g);
    if (g == NULL)
        return NULL;
    g->kind = pop_kind_of(topic);
    g->topic = (struct str){str_dupz(topic), topic.len};
    g->group = (struct str){str_dupz(group), group.len};
    mutex_init_adaptive(&g->lock);
    if (g->kind == POP_NORMAL)
        g->holds = wait_lists_new(t->broker);
    if (g->topic.ptr && g->group.ptr && (g->holds || g->kind != POP_NORMAL))
        return g;
    group_free(g);
    return NULL;
}

static struct pop_group *add_group(struct pop_table *t, struct str key, struct str topic, struct str group)
{
    struct pop_group *g = map_get(&t->groups, key);
    if (g || (g = group_new(t, topic, group)) == NULL)
        return g;
    if (map_put(&t->groups, key, g, NULL))
        return g;
    group_free(g);
    return NULL;
}

static struct pop_group *add_retry(struct pop_table *t, struct str topic, struct str group, enum pop_kind kind)
{
    struct buf name = {0};
    char text[1024];
    pop_retry_topic(&name, topic, group, kind);
    struct str key = str_pair(text, sizeof text, buf_str(&name), '@', group);
    struct pop_group *g = buf_ok(&name) && key.len ? add_group(t, key, buf_str(&name), group) : NULL;
    buf_free(&name);
    return g;
}

struct pop_group *pop_table_group(struct pop_table *t, struct str topic, struct str group, bool create)
{
    char text[1024];
    struct str key = str_pair(text, sizeof text, topic, '@', group);
    if (str_is_null(key)) /* names that are too long cannot belong to an existing topic or group */
        return NULL;
    pthread_rwlock_rdlock(&t->lock);
    struct pop_group *g = map_get(&t->groups, key);
    pthread_rwlock_unlock(&t->lock);
    if (g || !create)
        return g;
    pthread_rwlock_wrlock(&t->lock);
    /* The retry groups come first: whoever finds the group counts on them. */
    bool normal = pop_kind_of(topic) == POP_NORMAL;
    struct pop_group *v2 = normal ? add_retry(t, topic, group, POP_RETRY_V2) : NULL;
    struct pop_group *v1 = v2 ? add_retry(t, topic, group, POP_RETRY_V1) : NULL;
    g = v1 || !normal ? add_group(t, key, topic, group) : NULL;
    if (g && v1 && g->retry[POP_RETRY_V1] == NULL) {
        g->retry[POP_RETRY_V2] = v2;
        g->retry[POP_RETRY_V1] = v1;
    }
    pthread_rwlock_unlock(&t->lock);
    return g;
}

static bool grow(struct pop_group *g, int32_t queue_id)
{
    int32_t want = g->queue_count ? g->queue_count : 8;
    while (want <= queue_id)
        want *= 2;
    if (want > 64 && atomic_load(&g->more_idle) == NULL) {
        _Atomic uint64_t *more = calloc(QUEUES_MAX / 64, sizeof *more);
        if (more == NULL)
            return false;
        atomic_store(&g->more_idle, more);
    }
    struct pop_queue **grown = realloc(g->queues, (size_t)want * sizeof *grown);
    if (grown == NULL)
        return false;
    memset(grown + g->queue_count, 0, (size_t)(want - g->queue_count) * sizeof *grown);
    g->queues = grown;
    g->queue_count = want;
    return true;
}

static struct pop_queue *queue_new(struct pop_group *g, int32_t queue_id)
{
    struct pop_queue *q = calloc(1, sizeof *q);
    if (q == NULL)
        return NULL;
    q->group = g;
    q->id = queue_id;
    q->owner = -1;
    mutex_init_adaptive(&q->lock);
    return q;
}

struct pop_queue *pop_group_queue(struct pop_group *g, int32_t queue_id, bool create)
{
    struct pop_queue *q = NULL;
    if (queue_id < 0 || queue_id >= QUEUES_MAX)
        return NULL;
    pthread_mutex_lock(&g->lock);
    if (queue_id < g->queue_count)
        q = g->queues[queue_id];
    if (q == NULL && create && (queue_id < g->queue_count || grow(g, queue_id)))
        q = g->queues[queue_id] = queue_new(g, queue_id);
    pthread_mutex_unlock(&g->lock);
    return q;
}

struct pop_queue *pop_table_queue(struct pop_table *t, struct str topic, struct str group, int32_t queue_id)
{
    struct pop_group *g = pop_table_group(t, topic, group, false);
    return g ? pop_group_queue(g, queue_id, false) : NULL;
}

void pop_table_each(struct pop_table *t, void (*fn)(void *arg, struct pop_queue *q), void *arg)
{
    pthread_rwlock_rdlock(&t->lock);
    for (struct map_slot *s = NULL; (s = map_next(&t->groups, s));) {
        struct pop_group *g = s->value;
        pthread_mutex_lock(&g->lock);
        for (int32_t i = 0; i < g->queue_count; i++)
            if (g->queues[i])
                fn(arg, g->queues[i]);
        pthread_mutex_unlock(&g->lock);
    }
    pthread_rwlock_unlock(&t->lock);
}

/* ---- idle queues ---- */

_Atomic uint64_t *pop_idle_word(struct pop_group *g, int32_t queue_id)
{
    _Atomic uint64_t *more = g->more_idle;
    return queue_id < 64 ? &g->idle : more && queue_id < QUEUES_MAX ? &more[queue_id / 64] : NULL;
}

int32_t pop_group_next(struct pop_group *g, int32_t first, int32_t end)
{
    for (; first < end; first = (first | 63) + 1) {
        _Atomic uint64_t *word = pop_idle_word(g, first);
        uint64_t others = word ? ~atomic_load(word) >> first % 64 : 1;
        if (others)
            return first + __builtin_ctzll(others);
    }
    return end;
}

void pop_group_refresh(struct pop_group *g, uint64_t rewinds)
{
    if (atomic_load(&g->rewinds) == rewinds)
        return;
    for (enum pop_kind kind = POP_NORMAL; kind <= POP_RETRY_V2; kind++) {
        _Atomic uint64_t *word;
        for (int32_t id = 0; (word = pop_idle_word(kind == POP_NORMAL ? g : g->retry[kind], id)); id += 64)
            atomic_store(word, 0);
    }
    atomic_store(&g->rewinds, rewinds);
}

/* ---- reserving a queue ---- */

bool pop_queue_enter(struct pop_queue *q, unsigned loop)
{
    pthread_mutex_lock(&q->lock);
    bool free_for_us = q->owner < 0 || q->owner == (int)loop;
    if (free_for_us)
        q->owner = (int)loop;
    else
        q->refused |= UINT64_C(1) << loop;
    pthread_mutex_unlock(&q->lock);
    return free_for_us;
}

int64_t pop_queue_start(struct pop_queue *q, int64_t committed)
{
    pthread_mutex_lock(&q->lock);
    int64_t start = q->pending && q->next > committed ? q->next : committed;
    pthread_mutex_unlock(&q->lock);
    return start;
}

void pop_queue_put(struct pop_queue *q, int64_t next)
{
    pthread_mutex_lock(&q->lock);
    assert(q->owner >= 0); /* two loops would deliver the same messages */
    q->pending++;
    q->next = next;
    pthread_mutex_unlock(&q->lock);
}

bool pop_queue_skip(struct pop_queue *q, int64_t next)
{
    pthread_mutex_lock(&q->lock);
    bool idle = q->pending == 0;
    if (!idle)
        q->next = next;
    pthread_mutex_unlock(&q->lock);
    return idle;
}

bool pop_queue_done(struct pop_queue *q, bool ok, int64_t start, int64_t *commit)
{
    pthread_mutex_lock(&q->lock);
    assert(q->pending > 0 && q->owner >= 0); /* the offset moves only after the last checkpoint */
    if (!ok && start < q->next)
        q->next = start;
    bool last = --q->pending == 0;
    *commit = q->next;
    pthread_mutex_unlock(&q->lock);
    return last;
}

uint64_t pop_queue_leave(struct pop_queue *q)
{
    uint64_t wake = 0;
    pthread_mutex_lock(&q->lock);
    if (q->pending == 0) {
        q->owner = -1;
        wake = q->refused;
        q->refused = 0;
    }
    pthread_mutex_unlock(&q->lock);
    return wake;
}
