#include "broker/admin/trash_waiting.h"

#include "broker/broker_int.h"
#include "broker/discard/discard.h"
#include "broker/ha/replicas.h"
#include "broker/offset/consumer_offset.h"
#include "broker/pop/retry_copy.h"
#include "broker/topic/topic_floor.h"
#include "message/first_time.h"
#include "store/deletion.h"

enum { BATCH_MAX = 256, BATCH_BYTES = 4 << 20 };

struct waiting_return {
    struct broker *b;
    struct str topic;
    int64_t deleted_at;
    struct put_batch *batch;
    size_t bytes; /* in the batch */
    struct buf record;
    int64_t failed;
};

enum returned { RETURNED, NOT_WANTED, FAILED };

/* A pop goes to the group's retry topic, as it would have. The others wait again. */
static enum returned add(struct waiting_return *w, const struct discard *d, struct cq *q, int64_t offset)
{
    struct broker *b = w->b;
    struct msg_view v;
    buf_clear(&w->record);
    if (q == NULL || store_read_stored(b->store, q, offset, &w->record, &v) != READ_FOUND)
        return FAILED;
    w->bytes += v.size;
    int64_t at = v.m.physical_offset;
    if (at > w->deleted_at || at < store_deleted_at(b->store, w->topic))
        return NOT_WANTED;
    if (d->kind == DISCARD_POPPED) {
        const struct topic *t = topic_find(b->topics, d->topic);
        if (t && topic_purge_covers(topic_limits_of(b->topics, t).purge, at, msg_first_time(&v.m)))
            return NOT_WANTED;
        struct cq *to = retry_queue_of(b, d->group, w->topic, true);
        return to && retry_copy_add(b, w->batch, &v.m, STR_NULL, to) == PUT_OK ? RETURNED : FAILED;
    }
    if (!str_eq(msg_property(v.m.properties, STR_LIT(MSG_PROP_REAL_TOPIC)), w->topic))
        return NOT_WANTED;
    struct store_msg put = {v.m, q, msg_tags_code(v.m.properties), .accepted = true};
    put.m.store_host = b->store_host;
    return put_batch_add(w->batch, &put, NULL) == PUT_OK ? RETURNED : FAILED;
}

/* The journal calls them recovered only when the copies would survive a failover. */
static void commit(struct waiting_return *w, struct discard *added)
{
    struct broker *b = w->b;
    w->bytes = 0;
    if (added->from == added->to)
        return;
    const struct put_outcome put = broker_put_batch(w->batch);
    if (put.failed_at == SIZE_MAX && store_wait_flushed(b->store, put.end) && replicas_await(b->replicas, put.end))
        discard_recovered(b, added);
    else
        w->failed += added->to - added->from;
}

static bool is_of_topic(const struct waiting_return *w, const struct discard_record *r)
{
    const struct discard *d = &r->what;
    if (r->scope != DISCARD_OF_RANGE || r->state == DISCARD_RECOVERED || d->reason != DISCARD_DELETED)
        return false;
    if (d->kind == DISCARD_PLAIN || !str_eq(d->real_topic, w->topic))
        return false;
    if (d->kind != DISCARD_POPPED)
        return true;
    /* Its offsets must not be those of an earlier topic. The group may have been deleted, too. */
    int64_t since = str_eq(d->topic, w->topic) ? w->deleted_at : store_deleted_at(w->b->store, d->topic);
    return r->incarnation >= since && offset_exists(w->b->offsets, d->group, w->topic);
}

static void restore_range(void *arg, const struct discard_record *r)
{
    struct waiting_return *w = arg;
    if (!is_of_topic(w, r))
        return;
    struct cq *q = store_queue(w->b->store, r->what.topic, r->what.queue_id, false);
    struct discard added = r->what;
    added.to = added.from;
    for (int64_t offset = r->what.from; offset < r->what.to; offset++) {
        enum returned result = w->batch ? add(w, &r->what, q, offset) : FAILED;
        added.to += result == RETURNED;
        w->failed += result == FAILED;
        if (result == RETURNED && added.to - added.from < BATCH_MAX && w->bytes < BATCH_BYTES)
            continue;
        commit(w, &added);
        added.from = added.to = offset + 1;
    }
    commit(w, &added);
}

int64_t trash_restore_waiting(struct broker *b, const struct trash_label *label)
{
    struct waiting_return w = {b, str_from(label->topic), label->log_offset, put_batch_new(b)};
    w.failed += !discard_each(b, restore_range, &w);
    if (w.batch)
        put_batch_free(w.batch);
    buf_free(&w.record);
    return w.failed;
}
