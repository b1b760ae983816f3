#include "broker/pop/ack_record.h"

#include "broker/counts/stats.h"
#include "broker/pop/pop_int.h"
#include "broker/pop/pop_revive.h"
#include "os/clock.h"
#include <assert.h>
#include <stdlib.h>

enum {
    /* An acknowledgement looks for its record among this many of the newest, so that its cost has a limit. */
    SEARCHED_RECORDS = 64,
    /* Enough for 80,000 records a second, as the revive thread reads ten times a second. Each takes about 800 bytes. */
    WRITTEN_SLOTS = 8192,
};

struct ack_record {
    struct loop_waiter waiter; /* in broker_loop.acks, until the end of the round */
    struct loop_put put;
    int32_t revive_queue;
    struct pop_queue *queue;        /* NULL: the group has not popped from it */
    int64_t log_offset, store_time; /* identify the stored record */
    size_t request_count;
    struct loop_put *requests[POP_MAX_MESSAGES];
    struct pop_acks acks;
    char names[];
};

/* ---- records that are in the log ---- */

struct written_acks {
    _Atomic(struct ack_record *) slots[WRITTEN_SLOTS];
};

/* Puts r, which may be NULL, into the slot of a record of the revive log. The caller owns the one that was there. */
static struct ack_record *exchange(struct written_acks *all, int32_t revive_queue, int64_t queue_offset,
                                   struct ack_record *r)
{
    /* The eight queues of the default grow evenly, so each has an eighth of the slots to itself. */
    uint64_t slot = (uint64_t)queue_offset * 8 + (uint64_t)revive_queue;
    return atomic_exchange(&all->slots[slot % WRITTEN_SLOTS], r);
}

struct written_acks *written_acks_new(void)
{
    return calloc(1, sizeof(struct written_acks));
}

void written_acks_clear(struct written_acks *all)
{
    for (size_t i = 0; i < WRITTEN_SLOTS; i++)
        if (atomic_load(&all->slots[i]))
            free(atomic_exchange(&all->slots[i], NULL));
}

void written_acks_free(struct written_acks *all)
{
    if (all)
        written_acks_clear(all);
    free(all);
}

bool written_acks_take(struct written_acks *all, const struct msg *m, struct arena *a, struct pop_acks *out)
{
    struct ack_record *r = exchange(all, m->queue_id, m->queue_offset, NULL);
    bool found = r && r->log_offset == m->physical_offset && r->store_time == m->store_time;
    if (found) {
        *out = r->acks;
        out->key.topic = arena_str(a, out->key.topic);
        out->key.group = arena_str(a, out->key.group);
        out->key.broker_name = arena_str(a, out->key.broker_name);
        out->key.invisible_ms = 0;
    }
    free(r);
    return found && !a->failed;
}

/* Returns whether parsing the record would give the same key: JSON changes bytes that are not UTF-8, and a blank broker name
 * stands for this broker's. Names that the broker knows also limit the memory that a client can occupy. */
static bool is_read_as_written(const struct broker *b, const struct ack_record *r)
{
    const struct pop_key *k = &r->acks.key;
    return r->queue && str_eqz(k->broker_name, b->conf->brokerName) && str_not_utf8(k->broker_name) < 0 &&
           str_not_utf8(k->topic) < 0 && str_not_utf8(k->group) < 0;
}

/* ---- storing a record ---- */

static void stored(struct broker_loop *bl, struct loop_put *put, const struct put_result *result)
{
    struct ack_record *r = LIST_ENTRY(put, struct ack_record, put);
    for (size_t i = 0; i < r->request_count; i++)
        r->requests[i]->done(bl, r->requests[i], result);
    if (result->status == PUT_OK && result->physical_offsets && is_read_as_written(bl->broker, r)) {
        r->log_offset = result->physical_offsets[0];
        r->store_time = result->store_time;
        r = exchange(bl->broker->pop->written, r->revive_queue, result->queue_offset, r);
    }
    free(r);
}

static void store(struct broker_loop *bl, struct loop_waiter *w)
{
    struct ack_record *r = LIST_ENTRY(w, struct ack_record, waiter);
    struct broker *b = bl->broker;
    struct pop_loop *pl = pop_loop_of(bl);
    const struct pop_key *k = &r->acks.key;
    enum put_status status = PUT_UNKNOWN_ERROR;
    struct msg m;
    assert(r->request_count > 0 && r->request_count <= r->acks.count && r->acks.count <= POP_MAX_MESSAGES);
    pop_acks_record(&r->acks, r->acks.count > 1, clock_wall_ms(), &pl->body, &pl->properties, &m);
    if (buf_ok(&pl->body) && buf_ok(&pl->properties))
        status = pop_log_add(bl, r->revive_queue, k, k->pop_time + k->invisible_ms, &m, &r->put);
    if (broker_acts(b)) /* the checkpoint may be in the log of the dead master */
        pop_revive_acked(b->revive, &r->acks);
    if (status != PUT_OK)
        stored(bl, &r->put, &(struct put_result){.status = status});
}

static void drop(struct loop_waiter *w)
{
    free(LIST_ENTRY(w, struct ack_record, waiter));
}

/* ---- collecting the acknowledgements of a round ---- */

static bool belongs(const struct ack_record *r, const struct popped_messages *m)
{
    const struct pop_key *a = &r->acks.key, *b = &m->key;
    return a->start_offset == b->start_offset && a->queue_id == b->queue_id && a->pop_time == b->pop_time &&
           a->invisible_ms == b->invisible_ms && r->revive_queue == m->revive_queue && str_eq(a->topic, b->topic) &&
           str_eq(a->group, b->group) && str_eq(a->broker_name, b->broker_name);
}

static struct ack_record *find_record(struct broker_loop *bl, const struct popped_messages *m)
{
    struct list *at = bl->acks.prev;
    for (int i = 0; i < SEARCHED_RECORDS && at != &bl->acks; i++, at = at->prev) {
        struct ack_record *r = LIST_ENTRY(at, struct ack_record, waiter.node);
        if (belongs(r, m) && r->acks.count + m->count <= POP_MAX_MESSAGES)
            return r;
    }
    return NULL;
}

static struct ack_record *new_record(struct broker_loop *bl, const struct popped_messages *m)
{
    const struct pop_key *k = &m->key;
    struct ack_record *r = malloc(sizeof *r + k->topic.len + k->group.len + k->broker_name.len);
    if (r == NULL)
        return NULL;
    *r = (struct ack_record){
        .waiter = {.wake = store, .drop = drop},
        .put.done = stored,
        .revive_queue = m->revive_queue,
        .queue = pop_table_queue(bl->broker->pop->table, k->topic, k->group, k->queue_id),
        .acks.key = *k,
    };
    char *at = r->names;
    r->acks.key.topic = str_put(&at, k->topic);
    r->acks.key.group = str_put(&at, k->group);
    r->acks.key.broker_name = str_put(&at, k->broker_name);
    list_add_tail(&bl->acks, &r->waiter.node);
    return r;
}

static void count(struct broker *b, struct pop_queue *q, int64_t n)
{
    stats_add(b->pop->acks, n);
    if (q == NULL)
        return;
    pop_count(b, q->group, POP_ACK_NUMS, n);
    atomic_fetch_sub_explicit(&q->inflight, n, memory_order_relaxed);
}

bool ack_record_add(struct broker_loop *bl, const struct popped_messages *m, struct loop_put *p)
{
    assert(m->count > 0 && m->count <= POP_MAX_MESSAGES);
    struct ack_record *r = find_record(bl, m);
    if (r == NULL && (r = new_record(bl, m)) == NULL)
        return false;
    for (size_t i = 0; i < m->count; i++)
        r->acks.offset[r->acks.count++] = m->offset[i];
    r->requests[r->request_count++] = p;
    count(bl->broker, r->queue, (int64_t)m->count);
    return true;
}
