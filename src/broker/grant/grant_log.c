#include "broker/grant/grant_log.h"

#include "broker/access/master_lease.h"
#include "broker/loop/own_record.h"
#include "broker/loop/record_safety.h"
#include <assert.h>
#include <stdlib.h>

enum { RECORD_BYTES = 64 << 10 };

struct grant_log *grant_log_new(void)
{
    struct grant_log *g = calloc(1, sizeof *g);
    if (g)
        pthread_mutex_init(&g->lock, NULL);
    return g;
}

void grant_log_free(struct grant_log *g)
{
    if (g == NULL)
        return;
    for (size_t i = 0; i < NET_MAX_LOOPS; i++) {
        buf_free(&g->rounds[i].entries);
        buf_free(&g->rounds[i].body);
    }
    pthread_mutex_destroy(&g->lock);
    free(g);
}

bool grant_log_takes(struct broker *b)
{
    if (atomic_load(&b->grants->is_on) && broker_is_master(b) && store_not_writable(b->store) == NULL)
        return true;
    atomic_store(&b->grants->is_behind, true);
    return false;
}

bool grants_are_known(const struct broker *b, struct refusal *no)
{
    return broker_leads(b) || !atomic_load(&b->grants->is_unread) ||
           refuse(no, REFUSED_SYSTEM_BUSY,
                  "the master of %s is down, and this replica is reading its locks and ordered pops: try again in 1 s",
                  b->conf->brokerName);
}

struct grant_head grant_log_head(const struct grant_log *g)
{
    int64_t from = atomic_load(&g->from); /* first: it moves only after grants_since */
    return (struct grant_head){from, atomic_load(&g->grants_since), atomic_load(&g->offsets_since)};
}

bool grant_must_wait(const struct broker *b, int64_t end)
{
    if (broker_is_slave(b)) /* it has stepped down since */
        return broker_safe_end(b) < end;
    if (record_safety(b, end) == RECORD_DONE)
        return false;
    /* Without the lease the missing replicas may have a new master. */
    return !replicas_are_missing(b) || !master_lease_holds(b);
}

/* ---- entries become records ---- */

/* Moves as many entries to `body` as fit into a record. One that fits into none stays in memory only. */
static void fill(const struct broker *b, struct str *entries, struct buf *body)
{
    size_t most = (size_t)b->store_conf->mappedFileSizeCommitLog / 2;
    most = most < RECORD_BYTES ? most : RECORD_BYTES;
    while (entries->len) {
        const char *end = memchr(entries->ptr, '\n', entries->len);
        size_t len = end ? (size_t)(end - entries->ptr) + 1 : entries->len;
        if (len <= most / 2 && body->len + len > most)
            return;
        if (len <= most / 2)
            buf_add(body, entries->ptr, len);
        *entries = str_skip(*entries, len);
    }
}

/* Adds one record to the batch, and takes its entries off `entries`. */
static bool add_record(struct broker *b, struct store_batch *batch, const struct grant_head *head, struct str *entries,
                       struct buf *body, void *user)
{
    buf_clear(body);
    grant_head_write(head, body);
    fill(b, entries, body);
    return buf_ok(body) && own_record_add(b, batch, STR_LIT(GRANT_TOPIC), buf_str(body), user);
}

static void note_result(void *arg, void *user, const struct put_result *r)
{
    *(struct put_result *)arg = *r;
}

bool grant_log_append(struct broker *b, const struct grant_head *head, const struct buf *entries, int64_t *end)
{
    struct store_batch *batch = buf_ok(entries) ? store_batch_new(b->store) : NULL;
    struct str rest = buf_str(entries);
    struct buf body = {0};
    struct put_result r;
    do {
        r = (struct put_result){.status = PUT_UNKNOWN_ERROR};
        if (batch && add_record(b, batch, head, &rest, &body, NULL))
            store_batch_commit(batch, note_result, &r);
    } while (r.status == PUT_OK && rest.len);
    store_batch_free(batch);
    buf_free(&body);
    *end = r.end_offset;
    if (r.status != PUT_OK)
        atomic_store(&b->grants->is_behind, true);
    return r.status == PUT_OK;
}

/* ---- on event loops ---- */

/* The records of a round, from the batch until their requests have ended. */
struct round_records {
    struct loop_put put;
    struct loop_put *requests;
    unsigned in_batch;
    int64_t end; /* of the last one that was stored; 0: none */
};

static void end_requests(struct broker_loop *bl, struct loop_put *first, enum put_status status)
{
    for (struct loop_put *p = first, *next; p; p = next) {
        next = p->next;
        p->done(bl, p, &(struct put_result){.status = status});
    }
}

static void end_wait(struct broker_loop *bl, struct loop_put *put, bool safe)
{
    struct round_records *r = LIST_ENTRY(put, struct round_records, put);
    bool given = safe || (bl->broker->store && !grant_must_wait(bl->broker, r->end));
    end_requests(bl, r->requests, given ? PUT_OK : PUT_FLUSH_SLAVE_TIMEOUT);
    free(r);
}

static void appended(struct broker_loop *bl, struct loop_put *put, const struct put_result *result)
{
    struct round_records *r = LIST_ENTRY(put, struct round_records, put);
    assert(r->in_batch > 0); /* the requests end once, after the last record */
    if (result->status == PUT_OK)
        r->end = result->end_offset;
    else
        atomic_store(&bl->broker->grants->is_behind, true);
    if (--r->in_batch > 0)
        return;
    if (r->requests && r->end && grant_must_wait(bl->broker, r->end))
        broker_loop_park(bl, put, r->end);
    else
        end_wait(bl, put, true);
}

static void end_round(struct broker_loop *bl, struct loop_waiter *w)
{
    struct grant_round *round = LIST_ENTRY(w, struct grant_round, waiter);
    struct round_records *r = buf_ok(&round->entries) ? malloc(sizeof *r) : NULL;
    struct loop_put *requests = round->first;
    const struct grant_head head = grant_log_head(bl->broker->grants);
    struct str rest = buf_str(&round->entries);
    bool added = r != NULL;
    if (r)
        *r = (struct round_records){{.done = appended, .durable = end_wait}, requests};
    while (added && rest.len && (added = add_record(bl->broker, bl->batch, &head, &rest, &round->body, &r->put)))
        r->in_batch++;
    if (!added)
        atomic_store(&bl->broker->grants->is_behind, true);
    round->last = NULL;
    if (r && r->in_batch)
        return;
    free(r);
    end_requests(bl, requests, PUT_OK);
}

static void drop_round(struct loop_waiter *w)
{
}

struct buf *grant_entries(struct broker_loop *bl)
{
    struct grant_round *round = &bl->broker->grants->rounds[net_loop_id(bl->loop)];
    if (round->last)
        return &round->entries;
    if (!grant_log_takes(bl->broker))
        return NULL;
    buf_clear(&round->entries);
    round->first = NULL;
    round->last = &round->first;
    round->waiter = (struct loop_waiter){end_round, drop_round};
    list_add_tail(&bl->acks, &round->waiter.node);
    return &round->entries;
}

bool grant_await(struct broker_loop *bl, struct loop_put *p)
{
    struct grant_round *round = &bl->broker->grants->rounds[net_loop_id(bl->loop)];
    if (round->last == NULL)
        return false;
    p->next = NULL;
    *round->last = p;
    round->last = &p->next;
    return true;
}
