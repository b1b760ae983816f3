#include "store/census.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/array.h"
#include "base/map_value.h"
#include "base/minmax.h"
#include "message/multi_dispatch.h"
#include "message/topic_names.h"
#include "store/around.h"
#include "store/deletion.h"
#include "store/store_int.h"

enum {
    COARSE = 8,
    FINE_SAMPLES = 50,       /* the newest ones */
    ORIGIN_SAMPLES = 8,      /* of the copies of a queue of retries or dead letters */
    WAITS_MS = 60000,        /* for how long a half message or the copy of a popped one is taken to wait */
    ANEW_PARTS = 70,         /* of the disk: what one log may have twice, because it was stored anew ahead of time */
    HIDDEN_LEAST_PARTS = 32, /* of the log */
    USUAL_RECORD = 256,      /* bytes, for a queue that has no entry in memory */
};

struct log_sample {
    int64_t offset, time;
    char topic[DERIVED_NAME_MAX + 1];   /* for which it counts: that of its producer */
    const struct cq *queue, *read_from; /* they differ for a message of a lite topic */
    int64_t queue_offset, read_offset;
    int64_t due_ms; /* for a message that waits; otherwise 0 */
    /* As of the last census. */
    bool is_in_closed_file;
    bool is_cleared; /* it is not due, but the broker has stored it anew */
    enum stored_as state;
};

/* ---- sampling ---- */

/* Returns the topic from which a retry or dead letter came, and otherwise `topic`, in which the message is or will be. */
static struct str origin_of(struct store *s, struct str topic, struct str properties)
{
    if (!topic_is_derived(topic))
        return topic;
    struct str origin = msg_property(properties, STR_LIT(MSG_PROP_RETRY_TOPIC));
    if (origin.len)
        return origin;
    for (struct str group = STR_NULL; retry_topic_next_split(topic, &group, &origin) != POP_NORMAL;)
        if (store_queue(s, origin, 0, false))
            return origin;
    return topic;
}

static void count_for(struct log_sample *x, struct store *s, struct str topic, struct str properties)
{
    snprintf(x->topic, sizeof x->topic, "%.*s", STR_ARG(origin_of(s, topic, properties)));
}

static struct log_sample sample_of(struct store *s, const struct msg *m)
{
    const struct cq *q = store_queue(s, m->topic, m->queue_id, false);
    struct log_sample out = {m->physical_offset, m->store_time, "", q, q, m->queue_offset, m->queue_offset};
    count_for(&out, s, m->topic, m->properties);
    struct msg_multi multi;
    struct str light, parent, name;
    int64_t offset;
    if (msg_multi_begin(&multi, m->topic, m->properties) && msg_multi_queue(&multi, &light, &offset) &&
        msg_lite_parse(light, &parent, &name)) {
        out.read_from = store_queue(s, light, MSG_LMQ_QUEUE_ID, false);
        out.read_offset = offset;
    }
    cq_keep(out.queue);
    cq_keep(out.read_from);
    struct msg_view popped;
    if (str_starts(m->topic, STR_LIT(REVIVE_LOG_PREFIX)) &&
        msg_decode((const uint8_t *)m->body.ptr, m->body.len, &popped) == MSG_OK) {
        count_for(&out, s, popped.m.topic, popped.m.properties);
        out.due_ms = m->store_time + WAITS_MS;
    }
    if (!topic_holds_waiting(m->topic))
        return out;
    int64_t delay = store_delay_of(s, m->topic, m->properties);
    count_for(&out, s, msg_property(m->properties, STR_LIT(MSG_PROP_REAL_TOPIC)), m->properties);
    out.due_ms = m->store_time + (delay < 0 ? WAITS_MS : delay);
    if (str_eqz(m->topic, TIMER_TOPIC))
        (void)str_to_i64(msg_property(m->properties, STR_LIT(MSG_PROP_TIMER_OUT_MS)), &out.due_ms);
    return out;
}

static void sample_log(struct log_samples *l, struct store *s, int64_t disk_size)
{
    struct buf record = {0};
    int64_t stride = disk_size / CENSUS_SAMPLES + 1, end = clog_max(s->log);
    if (llabs(stride - l->stride) > stride / 8 || l->next > end) /* the disk was resized, or the log was cut */
        *l = (struct log_samples){l->items, .cap = l->cap, .stride = stride};
    l->next = max_i64(l->next, max_i64(clog_min(s->log), end - disk_size));
    for (; l->next + l->stride <= end && ARRAY_ROOM(l->items, &l->cap, l->n + 1); l->next += l->stride) {
        struct msg_view v;
        /* Old files are not in memory, and the disk is busy: there one read stands for several samples. */
        bool is_coarse = end - l->next > l->stride * FINE_SAMPLES;
        /* Equal distances could always hit the same message of a pattern, or the first records of a log. */
        uint64_t span = (uint64_t)l->stride * (is_coarse ? COARSE : 1);
        uint64_t jitter = (((uint64_t)l->next + 1) * UINT64_C(0x9E3779B97F4A7C15) >> 24) % span;
        if (is_coarse && l->n % COARSE) {
            l->items[l->n] = l->items[l->n - 1];
            l->n++;
        } else if (store_record_around(s, l->next + (int64_t)jitter, &record, &v)) {
            l->items[l->n++] = sample_of(s, &v.m);
        }
    }
    buf_free(&record);
    if (l->n > CENSUS_SAMPLES) {
        memmove(l->items, l->items + l->n - CENSUS_SAMPLES, CENSUS_SAMPLES * sizeof *l->items);
        l->n = CENSUS_SAMPLES;
    }
}

/* ---- counting ---- */

/* The copies of a queue of retries or dead letters that are still owed. */
struct failed_copies {
    const struct cq *q;
    int64_t from, to, bytes;
};

struct census_count {
    struct census *census;
    struct store *store;
    int64_t stride;
    struct map sampled; /* the topics that the samples have met */
    struct map failed;  /* address of a queue -> struct failed_copies */
};

/* Returns NULL when out of memory, and the census then counts as missing. */
static struct holding *holding_of(struct census_count *c, struct str topic)
{
    struct holding *t = map_value(&c->census->topics, topic, sizeof *t);
    if (t == NULL)
        c->census->offsets = OFFSETS_UNKNOWN;
    return t;
}

/* is_closed: the bytes can be deleted. */
static void add(struct census_count *c, struct str topic, enum stored_as state, int64_t bytes, bool is_closed)
{
    if (state == STORED_SPARE) {
        c->census->spare += is_closed ? bytes : 0;
        return;
    }
    struct holding *t = holding_of(c, topic);
    if (t == NULL)
        return;
    if (state == STORED_UNREAD) {
        t->unread += bytes;
    } else if (state == STORED_WAITING) {
        t->waiting += bytes;
    } else if (state == STORED_PROMISED) {
        t->promised += bytes;
    } else {
        t->read += bytes;
        t->freeable += is_closed ? bytes : 0;
    }
}

static void add_failed(struct census_count *c, struct str origin, int64_t bytes)
{
    struct holding *t = holding_of(c, origin);
    if (t)
        t->failed += bytes;
}

static void add_copies(void *counting, const struct kept_copies *k)
{
    struct census_count *c = counting;
    bool has_failed = k->state == STORED_UNREAD && topic_is_derived(k->topic);
    const struct cq *q = has_failed ? store_queue(c->store, k->topic, k->queue_id, false) : NULL;
    struct failed_copies *f = q ? map_value(&c->failed, str_make(&q, sizeof(const struct cq *)), sizeof *f) : NULL;
    if (f)
        *f = (struct failed_copies){q, f->q ? min_i64(f->from, k->from) : k->from, max_i64(f->to, k->to),
                                    f->bytes + k->bytes};
    else
        add(c, k->topic, k->state, k->bytes, true);
}

/* A part does not say from which topics its retries and dead letters came, so some of them are read. That is left out for
 * queues that are too small to matter. */
static void add_failed_copies(struct census_count *c, const struct failed_copies *f)
{
    struct cq *q = store_queue(c->store, cq_topic(f->q), cq_id(f->q), false);
    struct buf record = {0};
    for (int i = 0; i < ORIGIN_SAMPLES; i++) {
        struct msg_view v;
        int64_t offset = f->from + (f->to - f->from) * i / ORIGIN_SAMPLES;
        buf_clear(&record);
        bool is_read = f->bytes >= c->stride && store_read_message(c->store, q, offset, &record, &v) == READ_FOUND;
        add_failed(c, is_read ? origin_of(c->store, v.m.topic, v.m.properties) : cq_topic(q),
                   f->bytes / ORIGIN_SAMPLES);
    }
    buf_free(&record);
}

static bool is_hidden(struct store *s, const struct log_sample *x)
{
    return x->queue == NULL || x->queue_offset < cq_floor(x->queue) ||
           store_deleted_at(s, cq_topic(x->queue)) > x->offset;
}

static enum stored_as state_of(struct store *s, const struct log_sample *x, int64_t now_ms)
{
    const struct store_keeper *k = s->cleaner.keeper;
    if (x->offset < clog_min(s->log) || is_hidden(s, x))
        return STORED_SPARE;
    if (x->due_ms)
        return x->due_ms > now_ms && !x->is_cleared ? STORED_WAITING : STORED_SPARE;
    return k && x->read_from ? k->state_of(k->arg, x->read_from, x->read_offset, x->time) : STORED_SPARE;
}

/* Thousands of topics that the samples miss must not all count as small. */
static void add_unsampled(void *arg, struct cq *q)
{
    struct census_count *c = arg;
    struct store_entry last = {.size = USUAL_RECORD};
    int64_t entries = cq_end(q) - cq_first(q);
    if (entries <= 0 || msg_is_lmq(cq_topic(q)) || map_get(&c->sampled, cq_topic(q)))
        return;
    (void)cq_read(q, cq_end(q) - 1, &last, 1, false);
    add(c, cq_topic(q), STORED_READ, min_i64(entries * max_i64(last.size, 0), c->stride), false);
}

static void add_sample(struct census_count *c, struct log_sample *x)
{
    const struct str topic = str_from(x->topic);
    if (x->state == STORED_UNREAD && topic_is_derived(cq_topic(x->queue)))
        add_failed(c, topic, c->stride);
    else
        add(c, topic, x->state, c->stride, x->is_in_closed_file);
    if (x->offset >= clog_min(c->store->log))
        (void)map_put(&c->sampled, topic, x, NULL);
}

void census_take(struct census *c, struct log_samples *l, struct store *s, int64_t disk_size)
{
    const struct store_keeper *k = s->cleaner.keeper;
    int closed = 0, hidden = 0;
    sample_log(l, s, disk_size);
    struct census_count counting = {c, s, l->stride};
    int64_t now_ms = s->fs->now_ms(s->fs), end = clog_max(s->log), open_file = end - end % clog_segment_size(s->log);
    int64_t cleared = s->cleaner.cleared - s->cleaner.cleared % clog_segment_size(s->log);
    *c = (struct census){.offsets = k ? k->update_offsets(k->arg) : OFFSETS_KNOWN};
    for (size_t i = 0; i < l->n; i++) {
        struct log_sample *x = &l->items[i];
        x->is_in_closed_file = x->offset >= clog_min(s->log) && x->offset < open_file;
        x->is_cleared = x->due_ms > now_ms && x->offset < cleared;
        x->state = state_of(s, x, now_ms);
        add_sample(&counting, x);
        closed += x->is_in_closed_file;
        hidden += x->is_in_closed_file && is_hidden(s, x);
    }
    c->has_hidden = hidden * HIDDEN_LEAST_PARTS > closed;
    if (k) {
        store_each_queue(s, add_unsampled, &counting);
        k->each_copy(k->arg, add_copies, &counting);
    }
    for (struct map_slot *slot = NULL; (slot = map_next(&counting.failed, slot));)
        add_failed_copies(&counting, slot->value);
    map_free(&counting.sampled, NULL);
    map_free(&counting.failed, free);
}

/* ---- what a verdict means for the log ---- */

static bool goes_with_its_file(const struct log_sample *x, const struct map *judged, bool keeps_small)
{
    if (x->state != STORED_READ)
        return x->state == STORED_SPARE && !x->is_cleared;
    const struct holding *t = map_get(judged, str_from(x->topic));
    return t && !(t->is_small && keeps_small);
}

/* What was stored anew does not count as freed, or storing anew would be a reason to go on with it. */
struct log_prospect census_prospect(const struct log_samples *l, const struct map *judged, bool keeps_small)
{
    struct log_prospect p = {.clear_limit = INT64_MAX};
    int closed = 0, freed = 0, anew = 0;
    for (const struct log_sample *x = l->items; l->n && x < l->items + l->n; x++) {
        if (!x->is_in_closed_file)
            continue;
        closed++;
        p.has_cleared |= x->is_cleared;
        if (goes_with_its_file(x, judged, keeps_small))
            freed++;
        else if ((x->state == STORED_WAITING || x->is_cleared) && anew++ == CENSUS_SAMPLES / ANEW_PARTS)
            p.clear_limit = x->offset;
    }
    p.makes_room = freed * ROOM_ANEW_PER_FREED > anew || closed == 0; /* a short log is worth a try */
    return p;
}
