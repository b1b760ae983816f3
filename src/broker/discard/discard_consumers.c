#include "broker/discard/discard_consumers.h"

#include "base/array.h"
#include "base/minmax.h"
#include "broker/broker_int.h"
#include "broker/discard/discard.h"
#include "broker/discard/discard_int.h"
#include "broker/offset/consumer_offset.h"
#include "broker/topic/topic_manager.h"
#include "message/multi_dispatch.h"
#include "message/topic_names.h"
#include "model/retention.h"
#include <stdlib.h>

enum {
    RESET_MS = 10000, /* time in which a tool commits the offsets of a reset */
    HOUR_MS = 3600 * 1000,
};

#define DISK_WAS_FULL "the disk was full (cleanFileForciblyEnable)"

static bool is_compacted(const struct broker *b, struct str topic)
{
    const struct topic *t = topic_settings(b->topics, topic);
    return t && atomic_load(&t->compacted);
}

/* ---- consumers ---- */

/* A group without an offset is new, and has missed nothing. But all of its retries are meant for it. */
static int64_t committed_offset(struct broker *b, struct str group, struct str topic, int32_t queue_id)
{
    int64_t committed = offset_query(b->offsets, group, topic, queue_id);
    return committed < 0 && retry_topic_is_of_pulls(topic, group) ? 0 : committed;
}

struct last_deleted {
    int64_t log_begin;
    bool forced;
    int64_t expired_ms; /* when it was deleted with nothing waiting in it; 0: it was not */
    bool was_early;     /* that was to make room */
};

static void find_last_deleted(void *arg, const struct discard_record *r)
{
    struct last_deleted *l = arg;
    if (r->what.log_offset >= l->log_begin || r->what.log_offset + r->what.log_size < l->log_begin)
        return;
    l->forced |= r->what.reason == DISCARD_FORCED;
    if (discard_is_routine(r)) {
        l->expired_ms = r->last_ms;
        l->was_early = str_eqz(r->what.detail, DISCARD_FILES_EARLY);
    }
}

/* What the journal says of the log file that was deleted last. */
static struct last_deleted last_deleted(struct broker *b)
{
    struct last_deleted last = {store_log_begin(b->store)};
    discard_each_in(b, STR_LIT(""), STR_LIT(""), 0, find_last_deleted, &last);
    return last;
}

const char *discard_why_hidden(const struct cq *q, int64_t offset)
{
    return q == NULL || offset >= cq_floor(q) || offset < 0 ? NULL
           : offset < cq_purged(q)                          ? DISCARD_PURGED
                                                            : DISCARD_TOO_OLD;
}

bool discard_log_expired_before(struct broker *b, int64_t time_ms)
{
    struct last_deleted last = last_deleted(b);
    return !last.forced && last.expired_ms && last.expired_ms < time_ms;
}

static void pass_forced(void *from, const struct discard_record *r)
{
    int64_t *offset = from;
    if (r->what.reason == DISCARD_FORCED && r->what.from <= *offset && *offset < r->what.to)
        *offset = r->what.to;
}

/* Says why the messages of a range are gone. A queue does not know in which files they were, so the file that was deleted last
 * stands for them: if that one went early, they may have too, unless they would have expired by now. */
static void explain_gone(struct broker *b, const struct cq *q, struct discard *d)
{
    const char *hidden = discard_why_hidden(q, d->from);
    const struct last_deleted last = last_deleted(b);
    const struct topic *t = topic_settings(b->topics, d->topic);
    int64_t log_ms = (int64_t)b->store_conf->fileReservedTime * HOUR_MS;
    bool has_copies = b->tier || (t && (t->dlq || atomic_load(&t->retention_ms) > log_ms));
    if (!hidden && !has_copies && last.was_early && !retention_may_go(log_ms, last.expired_ms, clock_wall_ms())) {
        d->reason = DISCARD_FORCED;
        d->detail = STR_LIT(DISK_WAS_FULL);
        return;
    }
    /* Those that were recorded when they were deleted for room are left out. */
    discard_each_in(b, d->topic, d->group, d->queue_id, pass_forced, &d->from);
    d->reason = DISCARD_EXPIRED;
    d->detail = hidden ? str_from(hidden) : STR_NULL;
    if (!hidden && last.forced)
        d->detail = STR_LIT("maybe early: the last log file was deleted because the disk was full");
}

bool discard_pass_gap(struct broker *b, struct str group, const struct cq *q, const struct read_gap *gap)
{
    struct discard d = {.reason = gap->why == READ_DAMAGED ? DISCARD_DAMAGED : DISCARD_EXPIRED,
                        .topic = cq_topic(q),
                        .queue_id = cq_id(q),
                        .from = max_i64(gap->from, 0),
                        .to = gap->to,
                        .group = group,
                        .log_offset = gap->log_offset,
                        .log_size = gap->log_offset >= 0};
    if (d.reason == DISCARD_EXPIRED) {
        /* Tools only look at messages. A group without an offset that asks for the first message is a new one; one that
         * asks for a later message keeps its offsets itself. What lies before the committed offset is consumed. */
        int64_t committed = group.len ? committed_offset(b, group, d.topic, d.queue_id) : -1;
        if (group.len == 0 || (committed < 0 && d.from == 0) || is_compacted(b, d.topic))
            return true;
        d.from = max_i64(d.from, committed);
        explain_gone(b, q, &d);
    }
    return d.from >= d.to || discard_pass(b, &d);
}

/* How ranges are recorded: discard_order_add, or on an event loop discard_note. */
typedef void note_fn(struct broker *b, const struct discard *d);

/* Records the messages from a group's offset up to another one. Those that are gone already have expired. */
static void note_unread(struct broker *b, struct discard d, int64_t until, note_fn *note)
{
    const struct cq *q = store_queue(b->store, d.topic, d.queue_id, false);
    if (q == NULL || d.from < 0)
        return;
    struct discard gone = d;
    gone.to = min_i64(until, cq_min(q));
    if (gone.from < gone.to)
        explain_gone(b, q, &gone);
    if (gone.from < gone.to && !is_compacted(b, d.topic))
        note(b, &gone);
    d.from = max_i64(d.from, cq_min(q));
    d.to = min_i64(until, cq_max(q));
    if (d.from < d.to)
        note(b, &d);
}

static void note_reset(struct broker *b, struct discard d, int64_t offset, note_fn *note)
{
    d.reason = DISCARD_SKIPPED;
    d.from = committed_offset(b, d.group, d.topic, d.queue_id);
    if (offset < 0)
        return;
    if (offset >= d.from) {
        note_unread(b, d, offset, note);
        return;
    }
    d.to = d.from;
    d.from = offset;
    discard_recovered(b, &d);
}

static uint64_t reset_hash(struct str group, struct str topic)
{
    return str_hash(group) * 31 + str_hash(topic);
}

void discard_expect_reset(struct broker *b, struct str group, struct str topic)
{
    atomic_store(&b->discards->reset_of, reset_hash(group, topic));
    atomic_store(&b->discards->reset_until_ms, clock_mono_ms() + RESET_MS);
}

static bool is_reset(struct discards *j, struct str group, struct str topic)
{
    int64_t until = atomic_load_explicit(&j->reset_until_ms, memory_order_relaxed);
    return until && clock_mono_ms() < until && atomic_load(&j->reset_of) == reset_hash(group, topic);
}

void discard_before_commit(struct broker *b, struct str group, struct str topic, int32_t queue_id, const struct cq *q,
                           int64_t offset)
{
    if (__builtin_expect(is_reset(b->discards, group, topic), 0)) {
        note_reset(b, (struct discard){.topic = topic, .queue_id = queue_id, .group = group}, offset, discard_note);
        return;
    }
    int64_t min = q ? cq_min(q) : 0, before = min > 0 ? committed_offset(b, group, topic, queue_id) : -1;
    if (__builtin_expect(before < 0 || before >= min, 1) || is_compacted(b, topic))
        return;
    /* Without a stored offset the consumer has begun to pull wherever the queue began. */
    bool has_offset = offset_query(b->offsets, group, topic, queue_id) >= 0;
    struct discard d = {.topic = topic,
                        .queue_id = queue_id,
                        .from = has_offset ? max_i64(before, offset_query_pull(b->offsets, group, topic, queue_id)) : 0,
                        .to = min_i64(offset, min),
                        .group = group};
    explain_gone(b, q, &d);
    /* The log of a slave may begin later than that of the master, which has delivered these messages. */
    if (d.from < d.to && broker_leads(b))
        discard_note(b, &d);
}

/* ---- operators ---- */

void discard_reset(struct broker *b, struct str group, struct str topic, int32_t queue_id, int64_t offset)
{
    note_reset(b, (struct discard){.topic = topic, .queue_id = queue_id, .group = group}, offset, discard_order_add);
}

bool discard_order_is_kept(struct broker *b, struct refusal *no)
{
    struct err err;
    if (!discard_order_end(b->discards, 0))
        return refuse(no, REFUSED_SYSTEM_ERROR, "nothing is changed: out of memory for the discard journal");
    return discards_save(b->discards, &err) == 0 ||
           refuse(
               no, REFUSED_SYSTEM_ERROR,
               "nothing is changed, as the discard journal cannot record the unread messages: %s. Repeat it when the disk works",
               err.text);
}

struct queue_cursors {
    struct offset_row_queue *queues;
    size_t count, cap;
    bool failed;
};

static void add_queue(void *arg, int32_t queue_id, int64_t offset)
{
    struct queue_cursors *row = arg;
    if (ARRAY_ROOM(row->queues, &row->cap, row->count + 1))
        row->queues[row->count++] = (struct offset_row_queue){queue_id, offset};
    else
        row->failed = true;
}

bool discard_clone(struct broker *b, struct str from_group, struct str group, struct str topic, struct refusal *no)
{
    struct queue_cursors row = {0};
    offset_each(b->offsets, from_group, topic, add_queue, &row);
    for (size_t i = 0; i < row.count && !row.failed; i++)
        discard_reset(b, group, topic, row.queues[i].queue_id, row.queues[i].committed);
    free(row.queues);
    return !row.failed ||
           refuse(no, REFUSED_SYSTEM_ERROR, "out of memory for the offsets of group %.*s", STR_ARG(from_group));
}

/* Records what d.group has not consumed of d.topic. */
static bool note_rest_of_group(struct broker *b, struct discard d)
{
    struct queue_cursors row = {0};
    offset_each(b->offsets, d.group, d.topic, add_queue, &row);
    for (size_t i = 0; i < row.count; i++) {
        d.queue_id = row.queues[i].queue_id;
        d.from = row.queues[i].committed;
        note_unread(b, d, INT64_MAX, discard_order_add);
    }
    free(row.queues);
    return !row.failed;
}

static void add_first_offset(void *row, struct cq *q)
{
    add_queue(row, cq_id(q), cq_min(q));
}

bool discard_unread(struct broker *b, struct str topic, enum discard_reason reason, const char *detail)
{
    struct discard d = {.reason = reason, .topic = topic, .detail = str_from(detail)};
    struct arena a = {0};
    struct queue_cursors unread = {0};
    struct str *groups;
    size_t n;
    offset_groups_of(b->offsets, topic, &a, &groups, &n);
    bool ok = groups != NULL;
    for (size_t i = 0; ok && i < n; i++) {
        d.group = groups[i];
        ok = note_rest_of_group(b, d);
    }
    if (ok && n == 0) /* a topic that no group has read is unread as a whole */
        store_each_queue_of(b->store, topic, add_first_offset, &unread);
    for (size_t i = 0; i < unread.count; i++) {
        d.queue_id = unread.queues[i].queue_id;
        d.from = unread.queues[i].committed;
        note_unread(b, d, INT64_MAX, discard_order_add);
    }
    free(unread.queues);
    arena_free(&a);
    return ok && !unread.failed;
}

struct lite_topics {
    struct str parent;
    struct buf names; /* each with a NUL behind it */
};

static void add_lite_topic(void *arg, struct cq *q)
{
    struct lite_topics *all = arg;
    struct str parent, name;
    if (cq_next(q) > 0 && msg_lite_parse(cq_topic(q), &parent, &name) && str_eq(parent, all->parent)) {
        buf_add_str(&all->names, cq_topic(q));
        buf_add_byte(&all->names, '\0');
    }
}

bool discard_topic_unread(struct broker *b, struct str topic, struct refusal *no)
{
    static const char detail[] = DISCARD_TOPIC_DELETED;
    const struct topic *t = topic_settings(b->topics, topic);
    struct lite_topics lite = {topic};
    /* The messages of a lite parent are consumed from its lite topics. */
    if (t && atomic_load(&t->messages) == TOPIC_LITE)
        store_each_queue(b->store, add_lite_topic, &lite);
    bool ok = buf_ok(&lite.names) && (lite.names.len || discard_unread(b, topic, DISCARD_DELETED, detail));
    for (struct str rest = buf_str(&lite.names), name; ok && str_split(&rest, '\0', &name) && name.len;)
        ok = discard_unread(b, name, DISCARD_DELETED, detail);
    buf_free(&lite.names);
    return ok ? discard_order_is_kept(b, no)
              : refuse(no, REFUSED_SYSTEM_ERROR, "out of memory for the offsets of topic %.*s", STR_ARG(topic));
}

bool discard_group_unread(struct broker *b, struct str group, struct str only, struct refusal *no)
{
    struct arena a = {0};
    struct str *topics;
    size_t n;
    const struct str detail =
        str_from(str_is_null(only) ? "the group was deleted" : "the group was deleted from this topic");
    offset_topics_of(b->offsets, group, &a, &topics, &n);
    bool ok = topics != NULL;
    for (size_t i = 0; ok && i < n; i++)
        if (str_is_null(only) || str_eq(only, topics[i]))
            ok = note_rest_of_group(
                b, (struct discard){.reason = DISCARD_DELETED, .topic = topics[i], .group = group, .detail = detail});
    arena_free(&a);
    return ok ? discard_order_is_kept(b, no)
              : refuse(no, REFUSED_SYSTEM_ERROR, "out of memory for the offsets of group %.*s", STR_ARG(group));
}

/* ---- accounting ---- */

struct missed_count {
    struct missed_messages totals;
    int64_t below;
    struct missed_range {
        int64_t from, to;
        bool expired;
    } * spans;
    size_t count, cap;
};

static void count_record(void *arg, const struct discard_record *r)
{
    struct missed_count *c = arg;
    const struct discard *d = &r->what;
    bool expired = d->reason == DISCARD_EXPIRED;
    int64_t *total = expired ? &c->totals.expired : &c->totals.discarded;
    /* What was unread when the group was deleted says nothing about a new group of that name. */
    if (r->state == DISCARD_RECOVERED || d->reason == DISCARD_DELETED)
        return;
    if (d->from == d->to)
        *total += r->count;
    else if (d->from < c->below && ARRAY_ROOM(c->spans, &c->cap, c->count + 1))
        c->spans[c->count++] = (struct missed_range){d->from, min_i64(d->to, c->below), expired};
    else if (d->from < c->below)
        *total += min_i64(d->to, c->below) - d->from;
}

struct missed_messages discard_missed(struct broker *b, struct str group, struct str topic, int32_t queue_id,
                                      int64_t below)
{
    struct missed_count c = {.below = below};
    int64_t counted = 0; /* offset up to which messages are counted: one may be recorded for several reasons */
    discard_order_each_in(b, topic, group, queue_id, count_record, &c);
    discard_each_in(b, topic, group, queue_id, count_record, &c);
    if (c.count > 1)
        qsort(c.spans, c.count, sizeof *c.spans, i64_order);
    for (const struct missed_range *s = c.spans; c.count && s < c.spans + c.count; s++) {
        *(s->expired ? &c.totals.expired : &c.totals.discarded) += max_i64(s->to - max_i64(s->from, counted), 0);
        counted = max_i64(counted, s->to);
    }
    free(c.spans);
    return c.totals;
}

static void find_shared_total(void *found, const struct discard_record *r)
{
    const struct discard *d = &r->what;
    *(bool *)found |= d->group.len == 0 && r->count && d->reason != DISCARD_DELETED && r->state != DISCARD_RECOVERED;
}

bool discard_missed_is_incomplete(struct broker *b, struct str group, struct str topic)
{
    bool found = false;
    discard_each_total(b, topic, group, find_shared_total, &found);
    return found;
}

struct lost_waiting {
    struct str topic;
    int64_t count;
};

static void count_lost_waiting(void *arg, const struct discard_record *r)
{
    struct lost_waiting *d = arg;
    if (r->state != DISCARD_RECOVERED && (r->what.kind == DISCARD_DELAYED || r->what.kind == DISCARD_TIMED) &&
        str_eq(r->what.real_topic, d->topic))
        d->count += r->count;
}

int64_t discard_missed_waiting(struct broker *b, struct str topic)
{
    struct lost_waiting d = {topic};
    discard_scan(b, count_lost_waiting, &d);
    return d.count;
}
