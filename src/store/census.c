#include "store/census.h"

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
    WAITS_MS = 60000,        /* for how long a half message or the copy of a popped one is taken to wait */
    ANEW_PARTS = 70,         /* of the disk: what one log may have twice, because it was stored anew ahead of time */
    HIDDEN_LEAST_PARTS = 32, /* of the log */
    USUAL_RECORD = 256,      /* bytes, for a queue that has no entry in memory */
};

struct log_sample {
    int64_t offset, time;
    uint64_t topic;                     /* hash; for a message that waits, of the topic for which it does */
    const struct cq *queue, *read_from; /* they differ for a message of a lite topic */
    int64_t queue_offset, read_offset;
    int64_t due_ms; /* for a message that waits; otherwise 0 */
    bool is_copy;   /* the broker has stored it anew */
    /* As of the last census. */
    bool is_in_closed_file;
    bool is_cleared; /* it is not due, but the broker has stored it anew or discarded it */
    enum stored_as state;
};

/* ---- sampling ---- */

static struct log_sample sample_of(struct store *s, const struct msg *m)
{
    const struct cq *q = store_queue(s, m->topic, m->queue_id, false);
    struct log_sample out = {m->physical_offset, m->store_time,  str_hash(m->topic), q, q,
                             m->queue_offset,    m->queue_offset};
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
        out.topic = str_hash(popped.m.topic);
        out.due_ms = m->store_time + WAITS_MS;
        out.is_copy = true;
    }
    if (!topic_holds_waiting(m->topic))
        return out;
    int64_t delay = store_delay_of(s, m->topic, m->properties);
    out.topic = str_hash(msg_property(m->properties, STR_LIT(MSG_PROP_REAL_TOPIC)));
    out.due_ms = m->store_time + (delay < 0 ? WAITS_MS : delay);
    if (str_eqz(m->topic, TIMER_TOPIC))
        (void)str_to_i64(msg_property(m->properties, STR_LIT(MSG_PROP_TIMER_OUT_MS)), &out.due_ms);
    out.is_copy = msg_property(m->properties, STR_LIT(MSG_PROP_TIMER_ROLL_TIMES)).len ||
                  msg_property(m->properties, STR_LIT(MSG_PROP_PREPARED_OFFSET)).len;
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
        /* Equal distances could always hit the same message of a pattern. */
        uint64_t jitter = ((uint64_t)l->next * UINT64_C(0x9E3779B97F4A7C15) >> 24) % (uint64_t)l->stride;
        /* Old files are not in memory, and the disk is busy: there one read stands for several samples. */
        if (end - l->next > l->stride * CENSUS_NEWEST && l->n % COARSE) {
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

struct holding *census_find(const struct map *topics, uint64_t hash)
{
    return map_get(topics, str_make(&hash, sizeof hash));
}

/* is_closed: the bytes can be deleted. */
static void add(struct census *c, uint64_t topic, enum stored_as state, int64_t bytes, int64_t time, bool is_closed)
{
    if (state == STORED_SPARE) {
        c->spare += is_closed ? bytes : 0;
        return;
    }
    struct holding *t = map_value(&c->topics, str_make(&topic, sizeof topic), sizeof *t);
    if (t == NULL) {
        c->offsets = OFFSETS_UNKNOWN;
        return;
    }
    t->stored += bytes;
    if (state == STORED_READ) {
        t->read += is_closed ? bytes : 0;
        return;
    }
    t->held += bytes;
    t->backlog += state == STORED_UNREAD ? bytes : 0;
    t->waiting += state == STORED_WAITING ? bytes : 0;
    t->byte_ms += (double)bytes * (double)max_i64(c->now_ms - time, 0);
}

static void add_copies(void *census, struct str topic, enum stored_as state, int64_t bytes, int64_t time)
{
    add(census, str_hash(topic), state, bytes, time, true);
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
    return k && x->read_from ? k->state_of(k->arg, x->read_from, x->read_offset) : STORED_SPARE;
}

struct unsampled {
    struct census *census;
    const struct map *sampled;
    int64_t stride;
};

/* Thousands of topics that the samples miss must not all count as small. */
static void add_unsampled(void *arg, struct cq *q)
{
    const struct unsampled *u = arg;
    struct store_entry last = {.size = USUAL_RECORD};
    uint64_t hash = str_hash(cq_topic(q));
    int64_t entries = cq_end(q) - cq_first(q);
    if (entries <= 0 || msg_is_lmq(cq_topic(q)) || map_get(u->sampled, str_make(&hash, sizeof hash)))
        return;
    (void)cq_read(q, cq_end(q) - 1, &last, 1, false);
    add(u->census, hash, STORED_READ, min_i64(entries * max_i64(last.size, 0), u->stride), 0, false);
}

void census_take(struct census *c, struct log_samples *l, struct store *s, int64_t disk_size)
{
    const struct store_keeper *k = s->cleaner.keeper;
    struct map sampled = {0};
    int closed = 0, hidden = 0;
    sample_log(l, s, disk_size);
    int64_t end = clog_max(s->log), open_file = end - end % clog_segment_size(s->log);
    int64_t cleared = s->cleaner.cleared - s->cleaner.cleared % clog_segment_size(s->log);
    *c = (struct census){.now_ms = s->fs->now_ms(s->fs), .offsets = k ? k->update_offsets(k->arg) : OFFSETS_KNOWN};
    for (size_t i = l->n; i-- > 0;) {
        struct log_sample *x = &l->items[i];
        x->is_in_closed_file = x->offset >= clog_min(s->log) && x->offset < open_file;
        x->is_cleared = x->due_ms > c->now_ms && x->offset < cleared;
        x->state = state_of(s, x, c->now_ms);
        add(c, x->topic, x->state, l->stride, x->time, x->is_in_closed_file);
        if (x->offset >= clog_min(s->log))
            (void)map_put(&sampled, str_make(&x->topic, sizeof x->topic), x, NULL);
        closed += x->is_in_closed_file;
        hidden += x->is_in_closed_file && is_hidden(s, x);
        if (!x->is_copy && x->time > c->now_ms - ROOM_NEWEST_MS && c->n_newest < CENSUS_NEWEST)
            c->newest[c->n_newest++] = (struct new_sample){x->time, l->stride, x->topic};
    }
    c->has_hidden = hidden * HIDDEN_LEAST_PARTS > closed;
    if (k) {
        store_each_queue(s, add_unsampled, &(struct unsampled){c, &sampled, l->stride});
        k->each_copy(k->arg, add_copies, c);
    }
    map_free(&sampled, NULL);
}

/* ---- what a verdict means for the log ---- */

static bool goes_with_its_file(const struct log_sample *x, const struct map *judged, unsigned keep, bool discards)
{
    const struct holding *t = census_find(judged, x->topic);
    if (x->state == STORED_WAITING || x->is_cleared)
        return discards && t && t->loses_waiting;
    if (x->state == STORED_SPARE || t == NULL)
        return x->state == STORED_SPARE;
    if (t->pays && keep & KEEP_NO_PAYER)
        return true;
    return x->state == STORED_READ && !(t->is_small && keep & KEEP_SMALL);
}

/* What was stored anew does not count as freed, or storing anew would be a reason to go on with it. */
struct log_prospect census_prospect(const struct log_samples *l, const struct map *judged, unsigned keep, bool discards)
{
    struct log_prospect p = {.clear_limit = INT64_MAX};
    int closed = 0, freed = 0, anew = 0;
    for (const struct log_sample *x = l->items; l->n && x < l->items + l->n; x++) {
        if (!x->is_in_closed_file)
            continue;
        closed++;
        p.has_cleared |= x->is_cleared;
        if (goes_with_its_file(x, judged, keep, discards))
            freed++;
        else if ((x->state == STORED_WAITING || x->is_cleared) && anew++ == CENSUS_SAMPLES / ANEW_PARTS)
            p.clear_limit = x->offset;
    }
    p.makes_room = freed * ROOM_ANEW_PER_FREED > anew || closed == 0; /* a short log is worth a try */
    return p;
}
