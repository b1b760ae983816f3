/* Writes the parts of a log file that is about to be deleted. The queues say where the records are, so no others are read. */
#include "tier/retained_int.h"

#include "base/array.h"
#include "os/mapping.h"
#include "store/queue/bounds.h"
#include "store/queue/consumequeue.h"
#include "store/replica.h"
#include "tier/part_build.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>

enum {
    /* A part has the records that begin in such a range of a file: fewer than PART_RECORDS, and the same range on all
     * replicas, so that one's part can take the place of another's. */
    RANGE = 128 << 20,
    AT_ONCE = 256,
};

struct saved_queue {
    struct cq *q;
    int64_t next; /* queue offset of the first message that is not in a part yet */
};

struct file_saving {
    struct retained *r;
    struct store *store;
    int64_t file; /* log offset at which the file begins */
    struct saved_queue *queues;
    size_t n, cap;
    bool no_memory;
    struct store_range mapped; /* the file */
    struct buf copy;
    struct part_build *part;
    uint64_t bytes; /* of its records */
};

/* A queue that has retained messages goes on, also if its topic is missing from the table: it would get a hole. */
static void choose_queue(void *arg, struct cq *q)
{
    struct file_saving *v = arg;
    struct row row;
    if (cq_last_end(q) <= v->file || cq_compacted(q))
        return;
    if (catalogue_find(v->r->t->catalogue, cq_topic(q), cq_id(q), 0, &row))
        part_release(row.part);
    else if (!v->r->host.outlives_log(v->r->host.arg, cq_topic(q)))
        return;
    if (ARRAY_ROOM(v->queues, &v->cap, v->n + 1))
        v->queues[v->n++] = (struct saved_queue){q};
    else
        v->no_memory = true;
}

/* store_read restores a damaged record if there is a copy. Only one that is beyond help is left out. */
static enum read_verdict add_record(struct file_saving *v, int64_t offset)
{
    struct msg_view m;
    buf_clear(&v->copy);
    enum read_verdict verdict = store_read(v->store, offset, &v->copy, &m);
    if (verdict != READ_FOUND)
        return read_must_wait(verdict) ? verdict : READ_FOUND;
    size_t at = (size_t)(offset - v->file);
    if (at + m.size > v->mapped.len || memcmp(v->mapped.map + at, v->copy.data, m.size) != 0 ||
        msg_decode(v->mapped.map + at, m.size, &m) != MSG_OK ||
        part_build_add(v->part, v->mapped.map + at, &m) != PART_ADDED)
        return READ_UNREADABLE;
    v->bytes += m.size;
    return READ_FOUND;
}

/* Adds the queue's records up to the end of the range. store_entries checks and repairs the entries; a search by log
 * offset could be misled by a damaged one. */
static enum read_verdict add_queue(struct file_saving *v, struct saved_queue *s, const struct log_range *range)
{
    struct store_entry e[AT_ONCE];
    enum read_verdict verdict = READ_FOUND;
    for (size_t n, want = 1; verdict == READ_FOUND; want = AT_ONCE) {
        if (s->next < cq_log_min(s->q))
            s->next = cq_log_min(s->q);
        if (s->next < cq_min(s->q)) /* purged, or older than the topic's retention */
            s->next = cq_min(s->q);
        if (s->next >= cq_next(s->q))
            break;
        verdict = store_entries(v->store, s->q, s->next, e, want, &n);
        for (size_t i = 0; verdict == READ_FOUND && i < n; i++) {
            if (e[i].physical_offset >= range->end)
                return READ_FOUND;
            if (e[i].physical_offset >= range->begin)
                verdict = add_record(v, e[i].physical_offset);
            s->next = e[i].queue_offset + e[i].messages;
        }
    }
    /* Messages that are hidden, because replicas lack them, do not matter if they are in later files. */
    struct cq_bounds in;
    return verdict == READ_NOT_YET && cq_bounds_in(s->q, range, &in) == 0 && in.end <= s->next ? READ_FOUND : verdict;
}

static int save_range(struct file_saving *v, const struct log_range *range, struct err *err)
{
    uint32_t mark = mapping_mark();
    v->bytes = 0;
    if ((v->part = part_build_new(v->mapped.map, range->begin, store_earliest_time(v->store))) == NULL)
        return err_set(err, ENOMEM, "out of memory for a part of the log");
    int r = 0;
    for (size_t i = 0; r == 0 && i < v->n; i++) {
        enum read_verdict verdict = add_queue(v, &v->queues[i], range);
        if (verdict != READ_FOUND || !mapping_intact(mark))
            r = err_set(err, verdict == READ_NOT_YET ? EAGAIN : EIO, "a message of topic %.*s in it %s",
                        STR_ARG(cq_topic(v->queues[i].q)),
                        read_verdict_text(verdict == READ_FOUND ? READ_UNREADABLE : verdict));
    }
    int32_t generation = r == 0 && v->bytes ? retained_generation(v->r, range->begin, v->bytes) : -1;
    if (generation >= 0 && (r = retained_activate(v->r, err)) == 0)
        r = part_build_end(v->part, range->end)
                ? tier_put_part(v->r->t, v->part, range->begin, range->end, generation, err)
                : err_set(err, ENOMEM, "out of memory for a part of the log");
    part_build_free(v->part);
    return r;
}

int retained_save(struct retained *r, int64_t from, int64_t to, struct err *err)
{
    struct file_saving v = {.r = r, .store = r->t->store, .file = from};
    store_each_queue(v.store, choose_queue, &v);
    int result = v.no_memory ? err_set(err, ENOMEM, "out of memory for the queues of a part") : 0;
    if (result == 0 && v.n && store_copy(v.store, from, (uint32_t)(to - from), true, &v.mapped) != COPY_FOUND)
        result = err_set(err, EIO, "the commit log cannot be read at offset %" PRId64, from);
    else if (result == 0 && v.n) {
        store_trim_queues(v.store);
        for (int64_t at = from; result == 0 && at < to; at += RANGE)
            result = save_range(&v, &(struct log_range){at, to - at < RANGE ? to : at + RANGE}, err);
        store_range_release(&v.mapped);
    }
    free(v.queues);
    buf_free(&v.copy);
    return result;
}
