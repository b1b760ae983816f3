/*
 * The queues of lite topics, which are freed when they are empty and unused: there may be millions of short-lived names.
 * They have a table of their own, so that a search for another queue never touches their memory.
 *
 * A queue becomes a candidate when it is created, deleted, or released while empty. Each call of cq_set_reclaim takes it
 * one step further, and between two steps lies a grace period (os/grace.h):
 *
 *   LITE_USED -> LITE_IDLE   It is empty, nobody retains it, and background work is done with it. A thread that has found
 *                            it earlier may still append. One that finds it from now on makes it LITE_USED again.
 *   LITE_IDLE -> LITE_GONE   All that still holds, so nobody can append. It leaves the table, and its name gets a new queue.
 *   LITE_GONE -> freed       Searches and walks that passed it in the table have ended.
 *
 * Nothing on the disk changes: a freed queue is absent as it would be after a restart.
 */
#include "store/queue/consumequeue_int.h"

#include "base/log.h"
#include "message/multi_dispatch.h"
#include "os/grace.h"
#include "store/queue/floor.h"

#include <assert.h>
#include <stdlib.h>

#define KEPT (UINT64_C(1) << 63) /* in refs: a reference that never ends */

bool cq_is_lite_name(const struct cq_set *set, struct str topic)
{
    struct str parent, name;
    return set->entry_size == CQ_ENTRY_SIZE && msg_lite_parse(topic, &parent, &name);
}

/* ---- candidates; call with set->create held ---- */

static void push(struct cq_lite **list, struct cq_lite *l)
{
    l->next = *list;
    *list = l;
}

static void add_candidate(struct cq_lite *l)
{
    if (atomic_load(&l->state) == LITE_GONE)
        return;
    atomic_store(&l->state, LITE_USED);
    if (!l->is_candidate)
        push(&l->q.set->lites.candidates, l);
    l->is_candidate = true;
}

/* ---- finding and creating ---- */

struct cq *cq_lite_find(struct cq_set *set, uint32_t hash, struct str topic, int32_t id)
{
    if (!cq_lites_enter(set))
        return NULL;
    return cq_table_find(&set->lites.tables, hash, topic, id);
}

bool cq_lites_enter(const struct cq_set *set)
{
    if (atomic_load(&set->lites.tables.newest) == NULL)
        return false;
    grace_enter();
    return true;
}

bool cq_lite_claim(struct cq *q)
{
    enum lite_state state = atomic_load(&cq_lite_of(q)->state);
    if (state == LITE_IDLE)
        atomic_compare_exchange_strong(&cq_lite_of(q)->state, &state, LITE_USED);
    return state != LITE_GONE;
}

struct cq *cq_lite_create(struct cq_set *set, uint32_t hash, struct str topic, int32_t id)
{
    if (atomic_load(&set->lites.tables.newest) == NULL && !cq_tables_init(&set->lites.tables))
        return NULL;
    struct cq *q = cq_lite_find(set, hash, topic, id); /* another thread may have created it meanwhile */
    if (q) {
        add_candidate(cq_lite_of(q));
        return q;
    }
    struct cq_lite *l = calloc(1, sizeof *l + topic.len + 1);
    if (l == NULL)
        return NULL;
    memcpy(l->name, topic.ptr, topic.len);
    cq_init(&l->q, set, str_make(l->name, topic.len), id);
    l->q.hash = hash;
    l->q.is_lite = true;
    if (!cq_table_add(&set->lites.tables, &l->q)) {
        free(l);
        return NULL;
    }
    set->created++;
    add_candidate(l);
    return &l->q;
}

/* ---- holding ---- */

void cq_borrow(const struct cq *q)
{
    if (q->is_lite)
        grace_enter();
}

void cq_keep(const struct cq *q)
{
    if (q && q->is_lite)
        atomic_fetch_or(&cq_lite_of(q)->refs, KEPT);
}

void cq_retain(const struct cq *q)
{
    if (q->is_lite)
        atomic_fetch_add(&cq_lite_of(q)->refs, 1);
}

void cq_release(const struct cq *q)
{
    if (!q->is_lite)
        return;
    struct cq_set *set = q->set;
    pthread_mutex_lock(&set->create);
    uint64_t before = atomic_fetch_sub(&cq_lite_of(q)->refs, 1);
    assert((before & ~KEPT) > 0);
    if (before == 1 && cq_end(q) == 0)
        add_candidate(cq_lite_of(q));
    pthread_mutex_unlock(&set->create);
}

void cq_lite_emptied(struct cq *q)
{
    if (!q->is_lite)
        return;
    pthread_mutex_lock(&q->set->create);
    add_candidate(cq_lite_of(q));
    pthread_mutex_unlock(&q->set->create);
}

/* ---- freeing; the caller holds set->work ---- */

static void lock_queues(struct cq_set *set)
{
    pthread_mutex_lock(&set->io);
    pthread_mutex_lock(&set->create);
}

static void unlock_queues(struct cq_set *set)
{
    pthread_mutex_unlock(&set->create);
    pthread_mutex_unlock(&set->io);
}

/* The references are read first: their holder may append, and then release the queue. */
static bool is_needed(const struct cq_lite *l)
{
    const struct cq *q = &l->q;
    return atomic_load(&l->refs) > 0 || cq_end(q) > 0 || (cq_has_files(q) && !q->purge) ||
           atomic_load(&q->older_min) != INT64_MAX;
}

static bool has_background_work(const struct cq *q)
{
    return q->purge || q->watched || (atomic_load(&q->flags) & CQ_DIRTY);
}

static void step_candidate(struct cq_lite *l)
{
    struct cq_lites *all = &l->q.set->lites;
    enum lite_state idle = LITE_IDLE;
    if (is_needed(l)) {
        atomic_store(&l->state, LITE_USED);
        l->is_candidate = false;
    } else if (has_background_work(&l->q)) {
        atomic_store(&l->state, LITE_USED);
        push(&all->candidates, l);
    } else if (atomic_compare_exchange_strong(&l->state, &idle, LITE_GONE)) {
        cq_table_remove(&all->tables, &l->q);
        push(&all->gone, l);
    } else {
        atomic_store(&l->state, LITE_IDLE);
        push(&all->candidates, l);
    }
}

static void free_lite(void *arg, struct cq *q)
{
    cq_tail_free(q);
    cq_floor_free(q);
    free(cq_lite_of(q));
}

/* A walk may have met the queue before it was gone, and retained it or deleted it once more. Returns whether it
 * is freed. */
static bool step_gone(struct cq_lite *l)
{
    struct cq *q = &l->q;
    struct cq_set *set = q->set;
    assert(cq_end(q) == 0); /* nobody would find these messages */
    lock_queues(set);
    bool stays = is_needed(l) || has_background_work(q);
    unlock_queues(set);
    if (stays) {
        push(&set->lites.gone, l);
        return false;
    }
    assert(q->user == NULL && cq_compacted(q) == NULL); /* who sets these has kept the queue */
    cq_digest_forget(q);
    pthread_mutex_lock(&set->check_lock);
    cq_checked_free(q);
    pthread_mutex_unlock(&set->check_lock);
    free_lite(NULL, q);
    return true;
}

static void step_all(struct cq_set *set)
{
    struct cq_lites *all = &set->lites;
    struct cq_lite *gone = all->gone, *next;
    size_t freed = 0;
    all->gone = NULL;
    cq_tables_free_outdated(&all->tables);
    lock_queues(set);
    cq_retired_free(set); /* chunks point to their queues; those that are gone have no readers now */
    struct cq_lite *candidates = all->candidates;
    all->candidates = NULL;
    unlock_queues(set);
    for (struct cq_lite *l = gone; l; l = next) {
        next = l->next;
        freed += step_gone(l);
    }
    if (freed)
        LOG(LOG_DEBUG, "store", "freed %zu queues of lite topics", freed);
    for (struct cq_lite *l = candidates; l; l = next) {
        next = l->next;
        lock_queues(set);
        step_candidate(l);
        unlock_queues(set);
    }
    pthread_mutex_lock(&set->create);
    cq_tables_tidy(&all->tables);
    pthread_mutex_unlock(&set->create);
    all->period = grace_begin();
}

bool cq_set_reclaim(struct cq_set *set)
{
    if (atomic_load(&set->lites.tables.newest) == NULL)
        return false;
    pthread_mutex_lock(&set->work);
    bool steps = grace_is_over(set->lites.period);
    if (steps)
        step_all(set);
    pthread_mutex_unlock(&set->work);
    return steps;
}

void cq_lites_free(struct cq_set *set)
{
    struct cq_lites *all = &set->lites;
    for (struct cq_lite *l; (l = all->gone);) {
        all->gone = l->next;
        free_lite(NULL, &l->q);
    }
    cq_tables_free(&all->tables, free_lite);
}
