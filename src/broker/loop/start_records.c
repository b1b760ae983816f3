#include "broker/loop/start_records.h"

#include "broker/loop/broker_loop.h"
#include "broker/loop/record_safety.h"
#include <stdlib.h>

enum { FORGET_AT_ONCE = 8 };

enum start_stage { START_IN_BATCH, START_STORED, START_NOT_STORED };

struct start_key {
    const struct group *group;
    const struct cq *queue; /* only compared */
};

struct start_record {
    struct loop_put put;
    struct list node;
    struct start_key key;
    struct group *group;
    int64_t master_since_ms;
    _Atomic enum start_stage stage;
    int64_t end; /* in the log; set before the stage is START_STORED */
};

struct start_records {
    pthread_mutex_t lock;
    struct map latest; /* by start_key: a group may be deleted and begin again */
    struct list all;   /* owns them; the oldest first */
};

struct start_records *start_records_new(void)
{
    struct start_records *s = calloc(1, sizeof *s);
    if (s == NULL)
        return NULL;
    pthread_mutex_init(&s->lock, NULL);
    list_init(&s->all);
    return s;
}

void start_records_free(struct start_records *s)
{
    if (s == NULL)
        return;
    map_free(&s->latest, NULL);
    LIST_POP_EACH(r, &s->all, struct start_record, node)
    free(r);
    pthread_mutex_destroy(&s->lock);
    free(s);
}

static struct str key_of(const struct start_key *k)
{
    return str_make(k, sizeof *k);
}

static enum record_safety state_of(const struct broker *b, const struct start_record *r)
{
    enum start_stage stage = atomic_load(&r->stage);
    if (stage == START_IN_BATCH)
        return RECORD_AWAITED;
    if (stage == START_NOT_STORED || broker_is_slave(b) || r->master_since_ms != atomic_load(&b->master_since_ms))
        return RECORD_DONE;
    return record_safety(b, r->end);
}

/* ---- call with the lock held ---- */

static void forget(struct start_records *s, struct start_record *r)
{
    if (map_get(&s->latest, key_of(&r->key)) == r)
        map_del(&s->latest, key_of(&r->key));
    list_del(&r->node);
    atomic_fetch_sub(&r->group->start_records, 1);
    free(r);
}

/* A group may never read that queue again. */
static void forget_oldest(struct broker *b)
{
    struct start_records *s = b->start_records;
    unsigned left = FORGET_AT_ONCE;
    LIST_EACH_SAFE(r, &s->all, struct start_record, node) {
        if (left-- == 0 || state_of(b, r) != RECORD_DONE)
            break;
        forget(s, r);
    }
}

/* ---- requests ---- */

static void appended(struct broker_loop *bl, struct loop_put *put, const struct put_result *r)
{
    struct start_record *record = LIST_ENTRY(put, struct start_record, put);
    record->end = r->end_offset;
    atomic_store(&record->stage, r->status == PUT_OK ? START_STORED : START_NOT_STORED);
}

static void ignore_result(struct broker_loop *bl, struct loop_put *put, const struct put_result *r)
{
}

/* Returns NULL when out of memory. */
static struct start_record *remember(struct broker *b, struct group *g, const struct cq *q)
{
    struct start_records *s = b->start_records;
    struct start_record *r = malloc(sizeof *r);
    if (r == NULL)
        return NULL;
    *r = (struct start_record){.put.done = appended,
                               .key = {g, q},
                               .group = g,
                               .master_since_ms = atomic_load(&b->master_since_ms),
                               .stage = START_IN_BATCH};
    pthread_mutex_lock(&s->lock);
    forget_oldest(b);
    (void)map_put(&s->latest, key_of(&r->key), r, NULL);
    list_add_tail(&s->all, &r->node);
    atomic_fetch_add(&g->start_records, 1);
    pthread_mutex_unlock(&s->lock);
    return r;
}

void start_record_add(struct broker_loop *bl, struct group *g, const struct cq *q, const struct store_msg *record)
{
    static struct loop_put unawaited = {.done = ignore_result};
    struct start_record *r = broker_safe_end(bl->broker) == INT64_MAX ? NULL : remember(bl->broker, g, q);
    if (store_batch_add(bl->batch, record, r ? &r->put : &unawaited) != PUT_OK && r)
        atomic_store(&r->stage, START_NOT_STORED);
}

/* A consumer that pulls knows its offset, so it can read the backlog of a master that has no replicas. */
bool start_record_lookup(struct broker *b, const struct queue_read *read, const struct cq *q)
{
    struct start_records *s = b->start_records;
    pthread_mutex_lock(&s->lock);
    forget_oldest(b);
    struct start_record *r = map_get(&s->latest, key_of(&(struct start_key){read->group, q}));
    enum record_safety state = r ? state_of(b, r) : RECORD_DONE;
    if (r && state == RECORD_DONE)
        forget(s, r);
    pthread_mutex_unlock(&s->lock);
    return state == RECORD_AWAITED || (state == RECORD_NO_REPLICAS && !read->is_pull);
}
