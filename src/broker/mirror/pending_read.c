/*
 * Lists pending messages for a mirror. What waits for a time lies in the timer topic, the queues of the delay levels and the
 * due queues; these are read together in the order of the log, so that one log offset says where to go on. A message that
 * moves from one of them to another gets a higher offset, and so cannot be missed.
 */
#include "broker/mirror/pending_int.h"

#include "base/array.h"
#include "broker/offset/consumer_offset.h"
#include "broker/pop/pop_in_flight.h"
#include "broker/schedule/schedule.h"
#include "broker/timer/timer.h"
#include "broker/transaction/transaction.h"
#include "message/delay_level.h"
#include "message/failure_reason.h"
#include "message/topic_names.h"
#include "os/clock.h"
#include "store/deletion.h"
#include "store/queue/queue.h"
#include "store/read/query.h"
#include <stdlib.h>

enum {
    PAGE_BYTES = 512 << 10, /* an event loop copies the page */
    PAGE_RECORDS = 2048,
    PAGE_EXAMINED = 50000,
    VISIBLE_MS = 2000, /* how long the newest records are waited for */
};

/* A queue in which messages wait. */
struct waiting_queue {
    struct cq *q;
    enum { OF_TIMERS, OF_LEVEL, OF_DUE } kind;
    int64_t offset, end;
    struct store_entry head; /* the entry at `offset` */
};

struct pending_reader {
    struct broker *b;
    const struct pending_read *args;
    struct map topics;
    struct buf *records, properties, topic;
    struct pending_page *page;
    size_t count;
    struct waiting_queue *queues;
    size_t queue_count, queue_cap;
    struct timer_goal delivered;
    struct store_window window;
};

bool mirror_check_caller(const struct broker *b, const struct caller *c, struct refusal *no)
{
    return caller_may(c, MAY_GET, RESOURCE_CLUSTER, STR_NULL, no) &&
           (broker_role(b) == BROKER_MASTER ||
            refuse(no, REFUSED_SLAVE_NOT_AVAILABLE, "this broker is not the master of %s", b->conf->brokerName));
}

bool pending_check(const struct broker *b, const struct caller *c, struct refusal *no)
{
    return mirror_check_caller(b, c, no) &&
           ((b->timer && b->store_conf->messageIndexEnable) ||
            refuse(no, REFUSED_REQUEST_CODE_NOT_SUPPORTED, "broker %s has %s=false", b->conf->brokerName,
                   b->timer ? "messageIndexEnable" : "timerWheelEnable"));
}

bool pending_topics(struct broker *b, const struct caller *c, struct str list, struct map *topics, struct refusal *no)
{
    for (struct str name; str_item(&list, ',', &name);) {
        if (!caller_may(c, MAY_SUB, RESOURCE_TOPIC, name, no))
            return false;
        struct topic *t = topic_find(b->topics, name);
        if (t && !t->system && !topic_is_derived(name) && !map_put(topics, name, t, NULL))
            return refuse(no, REFUSED_SYSTEM_BUSY, "out of memory for the topics of a mirror");
    }
    return true;
}

static bool is_full(const struct pending_reader *r)
{
    return r->count >= PAGE_RECORDS || r->records->len >= PAGE_BYTES;
}

/* Adds a record with r->properties. */
static void add(struct pending_reader *r, struct msg m)
{
    m.properties = buf_str(&r->properties);
    r->records->failed |= !buf_ok(&r->properties);
    pending_add_record(r->records, &m);
    r->count++;
}

/* Adds a message whose topic and store time are set. */
static void add_waiting(struct pending_reader *r, struct msg m)
{
    m.queue_id = topic_is_derived(m.topic) && pending_queue_of(&m) < 0 ? 0 : pending_queue_of(&m);
    buf_clear(&r->properties);
    pending_unpack(&r->properties, &m);
    if (m.queue_id >= 0)
        add(r, m);
}

static bool is_wanted(const struct pending_reader *r, const struct msg *m)
{
    struct str topic = pending_topic_of(m, STR_NULL);
    return map_get(&r->topics, topic) && store_deleted_at(r->b->store, topic) <= m->physical_offset &&
           store_deleted_at(r->b->store, m->topic) <= m->physical_offset;
}

/* ---- what waits for a time ---- */

static bool read_entry(const struct pending_reader *r, struct cq *q, int64_t offset, struct store_entry *e)
{
    size_t n;
    enum read_verdict found = store_entries(r->b->store, q, offset, e, 1, &n);
    if (found != READ_FOUND)
        e->physical_offset = -1;
    return !read_must_wait(found);
}

/* Moves w->offset close to the first entry that is asked for. One without a log offset counts as asked for. */
static bool seek(const struct pending_reader *r, struct waiting_queue *w)
{
    struct store_entry e;
    int64_t at;
    if (r->args->from < 0) {
        if (store_offset_by_time(r->b->store, w->q, r->args->since_ms, false, &at) != READ_FOUND)
            return false;
        w->offset = at > w->offset ? at : w->offset;
        return true;
    }
    for (int64_t high = w->end, step = 1; r->args->from && w->offset < high; step *= step < high ? 8 : 1) {
        at = step < (high - w->offset) / 2 ? high - step : w->offset + (high - w->offset) / 2;
        if (!read_entry(r, w->q, at, &e))
            return false;
        if (e.physical_offset >= 0 && e.physical_offset < r->args->from)
            w->offset = at + 1;
        else
            high = at;
    }
    return true;
}

/* Reads the next entry that is asked for. */
static bool read_head(const struct pending_reader *r, struct waiting_queue *w)
{
    for (; w->offset < w->end; w->offset++) {
        if (!read_entry(r, w->q, w->offset, &w->head))
            return false;
        if (w->head.physical_offset >= 0 && w->head.physical_offset >= r->args->from)
            break;
    }
    return true;
}

static bool add_queue(struct pending_reader *r, struct waiting_queue w)
{
    if (w.q == NULL)
        return true;
    w.offset = w.offset > cq_min(w.q) ? w.offset : cq_min(w.q);
    w.end = cq_next(w.q);
    for (int64_t until = clock_mono_ms() + VISIBLE_MS; cq_max(w.q) < w.end; thread_sleep_ms(1))
        if (clock_mono_ms() > until)
            return false;
    if (w.offset < w.end && (!seek(r, &w) || !read_head(r, &w)))
        return false;
    if (!ARRAY_ROOM(r->queues, &r->queue_cap, r->queue_count + 1))
        return false;
    r->queues[r->queue_count] = w;
    r->queue_count += w.offset < w.end;
    return true;
}

static bool find_queues(struct pending_reader *r)
{
    struct broker *b = r->b;
    bool ok = add_queue(r, (struct waiting_queue){store_queue(b->store, STR_LIT(TIMER_TOPIC), 0, false)});
    for (int level = 1; ok && level <= DELAY_LEVELS_MAX; level++) {
        struct waiting_queue w = {store_queue(b->store, STR_LIT(SCHEDULE_TOPIC), level - 1, false), OF_LEVEL};
        if (w.q)
            schedule_progress(b->schedule, level, &w.offset, &w.end);
        ok = add_queue(r, w);
    }
    for (struct map_slot *s = NULL; ok && r->args->kinds & PENDING_TIMED && (s = map_next(&r->topics, s));) {
        struct waiting_queue w = {store_queue(b->store, s->key, MIRROR_DUE_QUEUE, false), OF_DUE};
        if (w.q)
            w.offset = offset_query(b->offsets, STR_LIT(MIRROR_LATE_GROUP), s->key, MIRROR_DUE_QUEUE);
        ok = add_queue(r, w);
    }
    return ok;
}

/* Sets topic and delivery time. Returns false if the message waits no more. */
static bool still_waits(const struct pending_reader *r, const struct waiting_queue *w, struct msg *m)
{
    int64_t out_ms;
    bool timed = str_to_i64(msg_property(m->properties, STR_LIT(MSG_PROP_TIMER_OUT_MS)), &out_ms) && out_ms >= 0;
    if (w->kind == OF_DUE) {
        m->store_time = timed ? out_ms : m->store_time;
        return true;
    }
    m->topic = msg_property(m->properties, STR_LIT(MSG_PROP_REAL_TOPIC));
    if (w->kind == OF_LEVEL) {
        m->store_time = schedule_due_ms(r->b->schedule, cq_id(w->q) + 1, &w->head, m->store_time);
        return true;
    }
    m->store_time = out_ms;
    /* The other region may have the message of a recall, whose time has passed while no mirror ran. */
    return timed && (w->offset >= r->delivered.queue_offset || out_ms >= r->delivered.read_ms ||
                     msg_property(m->properties, STR_LIT(MSG_PROP_TIMER_DEL_UNIQKEY)).len);
}

static bool take_head(struct pending_reader *r, struct waiting_queue *w)
{
    struct msg_view v;
    enum read_verdict found = store_read_next(r->b->store, w->head.physical_offset, &r->window, &v);
    if (read_must_wait(found))
        return false;
    if (found == READ_FOUND && still_waits(r, w, &v.m) && is_wanted(r, &v.m) &&
        r->args->kinds & (topic_is_derived(v.m.topic) ? PENDING_RETRY : PENDING_TIMED) &&
        !(r->args->own && pending_is_copy(&v.m)))
        add_waiting(r, v.m);
    w->offset++;
    return read_head(r, w);
}

static bool read_timed(struct pending_reader *r)
{
    r->delivered = timer_delivered(r->b->timer);
    if (!find_queues(r))
        return false;
    for (int examined = 0;; examined++) {
        struct waiting_queue *first = NULL;
        for (struct waiting_queue *w = r->queues; w && w < r->queues + r->queue_count; w++)
            if (w->offset < w->end && (first == NULL || w->head.physical_offset < first->head.physical_offset))
                first = w;
        if (first == NULL || first->head.physical_offset >= r->page->next)
            return true;
        if (is_full(r) || examined == PAGE_EXAMINED) {
            r->page->next = first->head.physical_offset;
            return r->page->more = true;
        }
        if (!take_head(r, first))
            return false;
    }
}

/* ---- pops in flight, and open transactions ---- */

static bool is_popped_from(void *arg, const struct pop_key *k)
{
    const struct pending_reader *r = arg;
    return map_get(&r->topics, pop_normal_topic(k->topic, k->group));
}

/* Returns whether there is room for what is at this log offset. Otherwise the next page begins there. */
static bool has_room(struct pending_reader *r, int64_t log_offset)
{
    if (!is_full(r))
        return true;
    r->page->next = log_offset;
    r->page->more = true;
    return false;
}

static void add_popped(struct pending_reader *r, const struct pop_checkpoint *c, struct msg m)
{
    const struct pop_key *k = &c->key;
    const struct str topic = pop_normal_topic(k->topic, k->group), mark = STR_LIT(PENDING_PROP_RETRY);
    const struct topic *t = map_get(&r->topics, topic);
    buf_clear(&r->topic);
    pop_retry_topic(&r->topic, topic, k->group, r->b->conf->enableRetryTopicV2 ? POP_RETRY_V2 : POP_RETRY_V1);
    m.topic = buf_str(&r->topic);
    m.queue_id = atomic_load(&t->messages) == TOPIC_PRIORITY ? k->queue_id : 0;
    m.reconsume_times = msg_retries_plus(m.reconsume_times, !c->suspended);
    m.store_time = k->pop_time + c->invisible_ms;
    buf_clear(&r->properties);
    msg_properties_without(&r->properties, msg_properties_own(m.properties), &mark, 1);
    failure_reason_set(&r->properties, c->reason);
    pending_mark_retry(&r->properties, m.reconsume_times, m.store_time, topic);
    if (str_is_null(msg_property(m.properties, STR_LIT(MSG_PROP_FIRST_POP_TIME))))
        msg_property_add_i64(&r->properties, STR_LIT(MSG_PROP_FIRST_POP_TIME), k->pop_time);
    r->records->failed |= !buf_ok(&r->topic);
    add(r, m);
}

static bool read_popped(struct pending_reader *r)
{
    struct pops_in_flight all;
    struct buf record = {0};
    bool ok = pops_in_flight_list(r->b, is_popped_from, r, &all);
    for (size_t i = 0; ok && i < all.count; i++) {
        const struct pop_in_flight *o = &all.items[i];
        if (o->log_offset < r->args->from)
            continue;
        if (!has_room(r, o->log_offset))
            break;
        for (uint32_t k = 0; ok && k < o->c.count; k++) {
            struct msg_view v;
            enum read_verdict found = pop_in_flight_read(r->b, o, k, &record, &v);
            ok = !read_must_wait(found);
            if (found == READ_FOUND)
                add_popped(r, &o->c, v.m);
        }
    }
    pops_in_flight_free(&all);
    buf_free(&record);
    return ok;
}

static bool add_half(void *arg, const struct msg_view *half)
{
    struct pending_reader *r = arg;
    struct msg m = half->m;
    m.topic = msg_property(m.properties, STR_LIT(MSG_PROP_REAL_TOPIC));
    if (m.physical_offset < r->args->from || !is_wanted(r, &m))
        return true;
    if (!has_room(r, m.physical_offset))
        return false;
    add_waiting(r, m);
    return true;
}

static bool read_kinds(struct pending_reader *r)
{
    return r->args->kinds == PENDING_POPPED ? read_popped(r)
           : r->args->kinds == PENDING_HALF ? transactions_each_open(r->b->transactions, add_half, r)
                                            : read_timed(r);
}

bool pending_read(struct broker *b, const struct caller *c, const struct pending_read *args, struct buf *records,
                  struct pending_page *page, struct refusal *no)
{
    struct pending_reader r = {.b = b, .args = args, .records = records, .page = page};
    bool ok = pending_check(b, c, no) && pending_topics(b, c, args->topics, &r.topics, no);
    *page = (struct pending_page){.now_ms = clock_wall_ms()};
    if (ok)
        page->next = store_queued_end(b->store);
    if (ok && r.topics.count && (!read_kinds(&r) || !buf_ok(records)))
        ok = refuse(no, REFUSED_SYSTEM_BUSY, "the waiting messages of broker %s cannot be read now; try again",
                    b->conf->brokerName);
    map_free(&r.topics, NULL);
    buf_free(&r.properties);
    buf_free(&r.topic);
    store_window_free(&r.window);
    free(r.queues);
    return ok;
}
