#include "store/digest.h"

#include <errno.h>

#include "store/compacted.h"
#include "store/store_int.h"

/* Returns the end of the log at a moment when all its records have their entries. */
static int64_t entered_end(struct store *s)
{
    pthread_mutex_lock(&s->append.lock);
    int64_t end = clog_max(s->log);
    pthread_mutex_unlock(&s->append.lock);
    return end;
}

void store_digest_range(struct store *s, struct log_range *range)
{
    int64_t end = entered_end(s), min = clog_min(s->log), last = cq_set_digest_begin(s->queues);
    range->end = range->end < end ? range->end : end;
    range->begin = range->begin > min ? range->begin : min;
    /* Otherwise replicas whose logs begin at different offsets would make each digest look at all queues. */
    if (last > range->begin && last <= range->end)
        range->begin = last;
}

/* Called before and after the queues are read: retention may run meanwhile. */
static int check_range(struct store *s, const struct log_range *range, struct err *err)
{
    if (store_rebuilding(s))
        return err_set(err, EAGAIN, "the consume queues are being rebuilt");
    if (range->begin < clog_min(s->log) || range->begin > range->end || range->end > entered_end(s))
        return err_set(err, EAGAIN, "the commit log does not have the range that is compared");
    return 0;
}

static int cannot_read(int r, struct err *err)
{
    return err_sys(err, -r, "cannot read the bounds of a consume queue");
}

static void add_compacted(void *arg, struct cq *q)
{
    struct store_digest *d = arg;
    struct compacted_state state;
    /* A negative number keeps the term apart from those of bounds. */
    if (store_compacted_state(q, &state))
        d->sums[cq_bucket(q)] += cq_digest_term(q, -state.from, state.doubtful);
}

int store_digest(struct store *s, bool all, struct store_digest *d, struct err *err)
{
    *d = (struct store_digest){.range = d->range};
    if (check_range(s, &d->range, err))
        return -1;
    int r = cq_set_digest(s->queues, &d->range, all, d->sums, &d->examined);
    if (r == 0)
        r = cq_set_digest(s->batches, &d->range, all, d->sums, &d->examined);
    if (r)
        return cannot_read(r, err);
    store_each_compacted(s, add_compacted, d);
    return check_range(s, &d->range, err);
}

/* ---- single queues ---- */

static int describe(struct cq *q, const struct log_range *range, struct queue_digest *out)
{
    struct compacted_state state = {.from = -1};
    (void)store_compacted_state(q, &state);
    *out = (struct queue_digest){.topic = cq_topic(q), .id = cq_id(q), .from = state.from, .doubtful = state.doubtful};
    int r = cq_bounds_in(q, range, &out->bounds);
    out->log_end = cq_last_end(q);
    return r;
}

int store_queue_digest(struct store *s, const struct log_range *range, struct str topic, int32_t id,
                       struct queue_digest *out, struct err *err)
{
    struct cq *q = store_queue(s, topic, id, false);
    *out = (struct queue_digest){.topic = topic, .id = id, .from = -1};
    int r = q ? describe(q, range, out) : 0;
    return r ? cannot_read(r, err) : range->begin < clog_min(s->log) ? check_range(s, range, err) : 0;
}

struct bucket_listing {
    const struct log_range *range;
    unsigned bucket;
    void (*fn)(void *arg, const struct queue_digest *q);
    void *arg;
    int error;
};

static void list_queue(void *arg, struct cq *q)
{
    struct bucket_listing *l = arg;
    struct queue_digest d;
    if (l->error || cq_next(q) == 0 || cq_bucket(q) != l->bucket)
        return;
    l->error = describe(q, l->range, &d);
    if (l->error == 0)
        l->fn(l->arg, &d);
}

int store_each_queue_digest(struct store *s, const struct log_range *range, unsigned bucket,
                            void (*fn)(void *arg, const struct queue_digest *q), void *arg, struct err *err)
{
    struct bucket_listing l = {.range = range, .bucket = bucket, .fn = fn, .arg = arg};
    if (check_range(s, range, err))
        return -1;
    store_each_queue(s, list_queue, &l);
    return l.error ? cannot_read(l.error, err) : check_range(s, range, err);
}

int store_continue_queue(struct store *s, const struct queue_digest *other)
{
    int64_t log_min = clog_min(s->log), log_end = other->log_end ? other->log_end : log_min;
    /* Nobody reads the record, so its size only has to be possible. */
    const struct store_entry e = {.physical_offset = log_end - MSG_FIXED_V4,
                                  .size = MSG_FIXED_V4,
                                  .messages = 1,
                                  .queue_offset = other->bounds.end - 1};
    if (log_end > log_min || other->bounds.begin != other->bounds.end || !cq_entry_valid(&e) || other->id < 0 ||
        e.queue_offset > INT64_MAX / 64 || !store_topic_ok(other->topic))
        return -EEXIST;
    struct cq *q = store_borrow_queue(s, other->topic, other->id);
    return q ? cq_continue_behind(q, &e) : -ENOMEM;
}
