#include "broker/admin/redeliver.h"

#include "base/log.h"
#include "base/map.h"
#include "broker/broker_int.h"
#include "broker/discard/discard.h"
#include "broker/loop/put.h"
#include "broker/saved/confirmed.h"
#include "broker/topic/topic_manager.h"
#include "os/clock.h"
#include "store/read/tier_hook.h"

enum { REQUEST_MS = 1000 /* a request that has stored something ends after this time */ };

struct redelivery {
    struct broker *b;
    struct redelivered *out;
    struct refusal *no;
    bool failed;
    int64_t until_ms;
    struct map stored; /* keys: log offsets of the records stored again; several groups may have missed one */
    struct buf record;
};

/* An old value would replace a newer one in a compaction topic, and a static topic may continue on another broker. */
static bool may_append(struct broker *b, struct str topic)
{
    const struct topic *t = topic_find(b->topics, topic);
    return t == NULL || (!atomic_load(&t->compacted) && atomic_load(&t->mapping) == NULL);
}

static bool store_again(struct redelivery *r, const struct msg_view *v)
{
    struct store *s = r->b->store;
    const int64_t place[] = {v->m.physical_offset, v->m.queue_offset}; /* the messages of a batch share a record */
    struct str key = str_make((const char *)place, sizeof place);
    struct store_msg put = {.m = v->m, .queue = store_queue(s, v->m.topic, v->m.queue_id, true), .accepted = true};
    struct store_entry e;
    if (map_get(&r->stored, key))
        return true;
    if (put.queue == NULL || !store_entry_of(s, put.queue, v, &e) || !map_put(&r->stored, key, r, NULL))
        return put_refuse(r->b, PUT_UNKNOWN_ERROR, r->no);
    put.m.store_host = r->b->store_host;
    put.tags_code = e.tags_code;
    enum put_status status = store_put_unsynced(s, &put, NULL); /* note_recovered waits */
    r->out->stored += status == PUT_OK;
    return status == PUT_OK || put_refuse(r->b, status, r->no);
}

/* Ends the finding for the messages [from, to), once their new records are as safe as a send. */
static bool note_recovered(struct redelivery *r, struct discard d, int64_t from, int64_t to)
{
    struct broker *b = r->b;
    if (from == to)
        return true;
    if (!progress_await(b, store_log_end(b->store), b->store_conf->slaveTimeout))
        return refuse(
            r->no, REFUSED_SYSTEM_ERROR,
            "the messages are stored again, but the replicas have not confirmed that; repeat it when they are in sync");
    d.from = from;
    d.to = to;
    discard_recovered(b, &d);
    return true;
}

static bool has_time(struct redelivery *r)
{
    r->out->more |= r->out->stored > 0 && clock_mono_ms() > r->until_ms;
    return !r->out->more;
}

static bool redeliver_range(struct redelivery *r, struct cq *q, const struct discard *d)
{
    int64_t from = d->from, at = from;
    for (; at < d->to && has_time(r); at++) {
        struct msg_view v;
        buf_clear(&r->record);
        bool found = store_read_message(r->b->store, q, at, &r->record, &v) == READ_FOUND;
        if (found && store_again(r, &v))
            continue;
        if (!note_recovered(r, *d, from, at) || found)
            return false;
        r->out->unreadable++;
        from = at + 1;
    }
    return note_recovered(r, *d, from, at);
}

static void redeliver_record(void *arg, const struct discard_record *record)
{
    struct redelivery *r = arg;
    const struct discard *d = &record->what;
    if (r->failed || d->reason != DISCARD_DAMAGED || record->state == DISCARD_RECOVERED ||
        record->scope != DISCARD_OF_RANGE || record->incarnation != discard_incarnation(r->b, d->topic))
        return;
    struct cq *q = store_queue(r->b->store, d->topic, d->queue_id, false);
    if (q == NULL || d->from == d->to)
        r->out->unreadable += record->count;
    else if (!may_append(r->b, d->topic))
        r->out->refused += record->count;
    else
        r->failed = !redeliver_range(r, q, d);
}

bool redeliver_damaged(struct broker *b, const struct caller *c, struct redelivered *out, struct refusal *no)
{
    struct redelivery r = {.b = b, .out = out, .no = no, .until_ms = clock_mono_ms() + REQUEST_MS};
    *out = (struct redelivered){0};
    if (!caller_may(c, MAY_UPDATE, RESOURCE_CLUSTER, STR_NULL, no))
        return false;
    if (broker_is_slave(b))
        return refuse(no, REFUSED_SLAVE_NOT_AVAILABLE, "this broker is a slave: ask its master");
    bool listed = discard_each(b, redeliver_record, &r);
    map_free(&r.stored, NULL);
    buf_free(&r.record);
    if (out->stored)
        LOG(LOG_INFO, "broker", "stored %lld messages again that had been passed as damaged", (long long)out->stored);
    return listed ? !r.failed : refuse(no, REFUSED_SYSTEM_ERROR, "out of memory for the discard journal");
}
