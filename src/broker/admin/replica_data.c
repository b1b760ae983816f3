#include "broker/admin/replica_data.h"

#include "broker/broker_int.h"
#include "broker/ha/log_identity.h"
#include "broker/ha/record_head.h"
#include "broker/ha/replicas.h"
#include "broker/ha/trash_copies.h"
#include "os/mapping.h"
#include "store/floor.h"
#include "store/queue/consumequeue.h"
#include "store/read/listed.h"

enum { PIECE_BYTES = 1 << 20, PIECE_MESSAGES = 1024 };

static bool not_now(struct refusal *no, const char *why)
{
    return refuse(no, REFUSED_SERVICE_NOT_AVAILABLE, "%s", why);
}

/* ---- digests ---- */

bool replica_digest(struct broker *b, const struct caller *c, struct log_range range, int64_t due_after_ms, bool all,
                    struct jw *w, struct refusal *no)
{
    struct err err;
    if (!caller_may(c, MAY_GET, RESOURCE_CLUSTER, STR_NULL, no))
        return false;
    store_digest_range(b->store, &range);
    struct digest d = {.store.range = range, .due_after_ms = due_after_ms > 0 ? due_after_ms : 0};
    if (digest_make(b, all, &d, &err))
        return not_now(no, err.text);
    digest_write(w, &d);
    return true;
}

bool replica_contents(struct broker *b, const struct caller *c, const struct log_range *range, struct jw *w,
                      struct refusal *no)
{
    struct log_contents contents;
    /* The caller is believed that a record begins there, and a checksum gives away a short message. */
    if (!caller_may(c, MAY_UPDATE, RESOURCE_CLUSTER, STR_NULL, no) ||
        !caller_may(c, MAY_GET, RESOURCE_TOPIC, STR_NULL, no))
        return false;
    enum read_verdict verdict = store_digest_contents(b->store, range, &contents);
    if (verdict != READ_FOUND)
        return refuse(no, REFUSED_SERVICE_NOT_AVAILABLE, "the message at log offset %lld %s", (long long)contents.end,
                      read_verdict_text(verdict));
    log_contents_write(w, &contents);
    return true;
}

static void write_queue(void *w, const struct queue_digest *q)
{
    queue_digest_write(w, q);
}

bool replica_queues(struct broker *b, const struct caller *c, const struct log_range *range, int32_t bucket,
                    struct jw *w, struct refusal *no)
{
    struct err err;
    if (!caller_may(c, MAY_GET, RESOURCE_CLUSTER, STR_NULL, no) ||
        !caller_may(c, MAY_LIST, RESOURCE_TOPIC, STR_NULL, no))
        return false;
    jw_begin_array(w);
    if (store_each_queue_digest(b->store, range, (unsigned)bucket, write_queue, w, &err))
        return not_now(no, err.text);
    jw_end_array(w);
    return true;
}

bool replica_report(struct broker *b, const struct caller *c, int64_t id, bool fetches, bool differs,
                    struct refusal *no)
{
    if (!caller_may(c, MAY_UPDATE, RESOURCE_CLUSTER, STR_NULL, no))
        return false;
    replica_fetches(b->replicas, id, fetches);
    if (differs)
        digest_is_due(b);
    return true;
}

/* ---- records ---- */

static bool may_read(const struct caller *c, struct str topic, struct refusal *no)
{
    return caller_may(c, MAY_GET, RESOURCE_CLUSTER, STR_NULL, no) &&
           (str_is_null(topic) || caller_may(c, MAY_GET, RESOURCE_TOPIC, topic, no));
}

bool replica_record_head(struct broker *b, const struct caller *c, int64_t offset, struct jw *w, struct refusal *no)
{
    struct record_head head = {.offset = offset};
    struct err err;
    if (!may_read(c, STR_NULL, no))
        return false;
    if (record_head_at(b->store, &head, &err))
        return not_now(no, err.text);
    jw_begin_object(w);
    log_identity_write(b, w);
    jw_members(w, JW("checksum", head.checksum), JW("logBegin", store_log_begin(b->store)));
    jw_end_object(w);
    return true;
}

static size_t bytes_of(const struct replica_piece *p)
{
    return p->max_bytes > 0 && p->max_bytes < PIECE_BYTES ? (size_t)p->max_bytes : PIECE_BYTES;
}

static bool no_queue(const struct replica_piece *p, struct refusal *no)
{
    return refuse(no, REFUSED_TOPIC_NOT_EXIST, "this broker has no queue %d of topic %.*s", p->queue_id,
                  STR_ARG(p->topic));
}

bool replica_compacted(struct broker *b, const struct caller *c, struct replica_piece *p, struct buf *out,
                       struct refusal *no)
{
    struct err err;
    if (!may_read(c, p->topic, no))
        return false;
    struct cq *q = store_queue(b->store, p->topic, p->queue_id, false);
    if (q == NULL || !b->store_conf->enableCompaction)
        return no_queue(p, no);
    p->next = p->offset > 0 ? p->offset : 0;
    return store_compacted_export(q, &p->next, bytes_of(p), out, &p->state, &err) == 0 || not_now(no, err.text);
}

static bool one_record(struct broker *b, const struct caller *c, int64_t offset, struct buf *out, struct refusal *no)
{
    struct msg_view v;
    /* Before its log this broker would ask a replica in turn. */
    enum read_verdict verdict =
        offset < store_log_begin(b->store) ? READ_EXPIRED : store_read_named(b->store, offset, out, &v);
    if (read_must_wait(verdict))
        return refuse(no, REFUSED_SERVICE_NOT_AVAILABLE, "the message %s", read_verdict_text(verdict));
    if (verdict != READ_FOUND)
        buf_clear(out);
    return verdict != READ_FOUND || may_read(c, v.m.topic, no);
}

/* Appends what one read finds. False: there is nothing more for now. */
static bool add_records(struct broker *b, struct cq *q, struct replica_piece *p, struct buf *out)
{
    struct get_result r;
    size_t before = out->len;
    store_get_stored(b->store, q, p->next, PIECE_MESSAGES, (uint32_t)bytes_of(p), NULL, NULL, true, &r);
    bool more = r.status == GET_FOUND || r.status == GET_NO_MATCHED_MESSAGE || r.gap.why == READ_DAMAGED;
    for (uint32_t i = 0; i < r.n_ranges && more; i++)
        more = mapping_copy(out, r.ranges[i].map, r.ranges[i].len);
    more = more && r.next_offset > p->next;
    if (more)
        p->next = r.next_offset;
    else
        out->len = before;
    store_release(b->store, &r);
    return more;
}

bool replica_records(struct broker *b, const struct caller *c, struct replica_piece *p, struct buf *out,
                     struct refusal *no)
{
    if (!may_read(c, p->topic, no))
        return false;
    if (str_is_null(p->topic))
        return one_record(b, c, p->offset, out, no);
    struct cq *q = store_queue(b->store, p->topic, p->queue_id, false);
    if (q == NULL)
        return no_queue(p, no);
    if (p->time >= 0 && store_offset_by_time(b->store, q, p->time, false, &p->offset) != READ_FOUND)
        return not_now(no, "the times of the messages cannot be read");
    p->state.from = cq_log_min(q);
    p->next = p->offset > p->state.from ? p->offset : p->state.from;
    while (out->len < bytes_of(p) && add_records(b, q, p, out))
        continue;
    return buf_ok(out) || not_now(no, "out of memory for messages");
}

bool replica_retained(struct broker *b, const struct caller *c, struct str part, int64_t offset, struct buf *out,
                      struct refusal *no)
{
    struct err err;
    if (!may_read(c, STR_NULL, no) || !caller_may(c, MAY_GET, RESOURCE_TOPIC, STR_NULL, no))
        return false;
    return b->retained == NULL || trash_copies_export(b, part, offset, PIECE_BYTES, out, &err) == 0 ||
           not_now(no, err.text);
}
