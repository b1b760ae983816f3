/* Writes what a round of the timer's thread has decided: messages that are due go to their own topic, copies for the next
 * stage to the timer topic, entries to the wheel, and discards to their journal. */
#include "broker/timer/timer_int.h"

#include "base/javahash.h"
#include "base/log.h"
#include "broker/loop/put_batch.h"
#include "broker/loop/undelivered.h"
#include "broker/topic/topic_manager.h"
#include "os/clock.h"
#include "store/deletion.h"

#include <assert.h>

/* ---- discards ---- */

enum timer_outcome timer_discard(struct timer *t, struct discard d)
{
    assert(!t->follows); /* only the broker that delivers a message may give it up */
    d.kind = DISCARD_TIMED;
    d.topic = STR_LIT(TIMER_TOPIC);
    return discard_pass(t->b, &d) ? TIMER_PASSED : TIMER_WAITS;
}

enum timer_outcome timer_discard_message(struct timer *t, const struct timer_message *m, enum discard_reason reason,
                                         const char *detail)
{
    int64_t at = m->v.m.queue_offset;
    struct discard d = {.reason = reason, .from = at, .to = at + 1, .detail = str_from(detail)};
    undelivered_describe(&d, &m->v);
    return timer_discard(t, d);
}

bool timer_topic_was_deleted(const struct timer *t, const struct timer_message *m)
{
    return store_deleted_at(t->b->store, m->real_topic) > m->v.m.physical_offset;
}

enum timer_outcome timer_pass_deleted(struct timer *t, const struct timer_message *m)
{
    return timer_discard_message(t, m, DISCARD_DELETED, "its topic was deleted");
}

/* ---- messages ---- */

/* Builds the properties of a message that leaves the wheel, with the times when it entered and left. As in Java,
 * REAL_TOPIC and REAL_QID are kept. */
static void stamp(struct timer *t, const struct timer_message *m, int64_t enqueue_ms, int32_t rolls)
{
    static const struct str replaced[] = {
        {MSG_PROP_TIMER_ENQUEUE_MS, sizeof MSG_PROP_TIMER_ENQUEUE_MS - 1},
        {MSG_PROP_TIMER_DEQUEUE_MS, sizeof MSG_PROP_TIMER_DEQUEUE_MS - 1},
        {MSG_PROP_TIMER_ROLL_TIMES, sizeof MSG_PROP_TIMER_ROLL_TIMES - 1},
        {TIMER_PROP_STAGE, sizeof TIMER_PROP_STAGE - 1},
        {TIMER_PROP_REPLACES, sizeof TIMER_PROP_REPLACES - 1},
    };
    struct buf *out = &t->properties;
    buf_clear(out);
    if (m->stamped)
        msg_properties_without(out, m->v.m.properties, replaced, sizeof replaced / sizeof replaced[0]);
    else
        buf_add_str(out, msg_properties_own(m->v.m.properties));
    msg_properties_end(out);
    msg_property_add_i64(out, STR_LIT(MSG_PROP_TIMER_ENQUEUE_MS), enqueue_ms);
    msg_property_add_i64(out, STR_LIT(MSG_PROP_TIMER_DEQUEUE_MS), clock_wall_ms());
    if (rolls > 0)
        msg_property_add_i64(out, STR_LIT(MSG_PROP_TIMER_ROLL_TIMES), rolls);
}

static struct topic *topic_of(struct timer *t, struct str name)
{
    if (t->last_topic == NULL || !str_eq(t->last_topic->name, name) || atomic_load(&t->last_topic->deleted))
        t->last_topic = topic_find(t->b->topics, name);
    return t->last_topic;
}

static enum put_status add(struct timer *t, const struct timer_message *m, struct str to, int32_t queue_id,
                           struct str properties, size_t index)
{
    struct broker *b = t->b;
    struct store_msg put = {.m = m->v.m, .tags_code = m->tags.len ? java_hash(m->tags) : 0, .accepted = true};
    struct topic *topic = topic_of(t, to);
    put.m.topic = to;
    put.m.queue_id = queue_id;
    put.m.properties = properties;
    put.m.prepared_transaction_offset = 0;
    put.queue = topic ? topic_queue(b->topics, topic, queue_id) : NULL;
    /* As in Java, the message is stored even if its topic has fewer queues now, or is unknown. */
    if (put.queue == NULL)
        put.queue = store_queue(b->store, to, queue_id, true);
    if (put.queue == NULL || !buf_ok(&t->properties))
        return PUT_UNKNOWN_ERROR;
    enum put_status status = put_batch_add(t->batch, &put, (void *)(uintptr_t)index);
    if (status != PUT_OK)
        return status;
    t->round.bytes += m->v.size;
    if (topic)
        topic_count_put(b->stats, topic, 1, m->v.size);
    return PUT_OK;
}

static bool has_destination(const struct timer_message *m)
{
    struct str topic = m->real_topic;
    return topic.len > 0 && topic.len <= UINT8_MAX && memchr(topic.ptr, '/', topic.len) == NULL && m->real_qid >= 0 &&
           m->real_qid < TOPIC_MAX_QUEUES;
}

enum timer_outcome timer_put_due(struct timer *t, const struct timer_message *m, int64_t enqueue_ms,
                                 enum timer_event event, size_t index)
{
    assert(!t->follows); /* its master delivers the message too */
    if (m->delete_key.len)
        return TIMER_PASSED; /* a recall that is read after the delivery time has no effect */
    if (!has_destination(m))
        return timer_discard_message(t, m, DISCARD_REFUSED, "its topic or queue is missing or invalid");
    if (timer_topic_was_deleted(t, m))
        return timer_pass_deleted(t, m);
    int32_t queue_id = topic_open_queue(t->b->topics, m->real_topic, m->real_qid);
    stamp(t, m, enqueue_ms, m->rolls);
    enum put_status status = add(t, m, m->real_topic, queue_id, buf_str(&t->properties), index);
    /* The properties did fit without the times. */
    if (status == PUT_MESSAGE_ILLEGAL || status == PUT_PROPERTIES_SIZE_EXCEEDED)
        status = add(t, m, m->real_topic, queue_id, m->v.m.properties, index);
    if (status == PUT_MESSAGE_ILLEGAL || status == PUT_PROPERTIES_SIZE_EXCEEDED)
        return timer_discard_message(t, m, DISCARD_REFUSED, "the store rejects it");
    if (status != PUT_OK)
        return TIMER_FAILED;
    timer_tally_add(t, m, event, index);
    return TIMER_PASSED;
}

enum put_status timer_put_anew(struct timer *t, const struct timer_message *m, int64_t enqueue_ms, int64_t stage_ms,
                               bool replaces, size_t index)
{
    stamp(t, m, enqueue_ms, m->rolls + 1);
    msg_property_add_i64(&t->properties, STR_LIT(TIMER_PROP_STAGE), stage_ms);
    if (replaces)
        msg_property_add_i64(&t->properties, STR_LIT(TIMER_PROP_REPLACES), m->v.m.physical_offset);
    return add(t, m, STR_LIT(TIMER_TOPIC), 0, buf_str(&t->properties), index);
}

void timer_put_entry(struct timer *t, const struct timer_entry *e, size_t index)
{
    struct timer_round *r = &t->round;
    assert(r->n < TIMER_BATCH && (r->n == 0 || r->at[r->n - 1] < index)); /* a failure cuts the round by this order */
    r->at[r->n] = index;
    r->entries[r->n++] = *e;
}

/* ---- statistics of a round ---- */

static const struct {
    int8_t waiting; /* change of the topic's number of waiting messages */
    bool in, out, delivered;
} events[] = {
    [TIMER_CAME_IN] = {1, true},
    [TIMER_TOOK_BACK] = {-1, true},
    [TIMER_CAME_LATE] = {0, true, true, true},
    [TIMER_DELIVERED] = {-1, false, true, true},
    [TIMER_ROLLED] = {-1, false, true},
    [TIMER_RECALL_ROLLED] = {1, false, true},
    [TIMER_LEFT] = {-1},
};

/* Returns the index of the topic in timer_tally.topics, SIZE_MAX if the array or the memory is full. */
static size_t tally_topic(struct timer *t, struct str topic)
{
    struct timer_tally *y = &t->tally;
    for (size_t i = y->n_topics; i-- > 0;)
        if (str_eq(str_make(y->names.data + y->topics[i].at, y->topics[i].len), topic))
            return i;
    if (y->n_topics == sizeof y->topics / sizeof y->topics[0])
        return SIZE_MAX;
    y->topics[y->n_topics].at = y->names.len;
    buf_add_str(&y->names, topic);
    if (!buf_ok(&y->names))
        return SIZE_MAX;
    y->topics[y->n_topics].len = topic.len;
    y->topics[y->n_topics].waiting = 0;
    y->topics[y->n_topics].in = counts_of(t->b->counts, COUNT_TIMER_IN, &topic);
    y->topics[y->n_topics].out = counts_of(t->b->counts, COUNT_TIMER_OUT, &topic);
    return y->n_topics++;
}

void timer_tally_add(struct timer *t, const struct timer_message *m, enum timer_event event, size_t index)
{
    struct timer_tally *y = &t->tally;
    size_t i = tally_topic(t, m->real_topic);
    if (i == SIZE_MAX || y->n_items == TIMER_BATCH) {
        topic_counts_add(t->metrics, m->real_topic, events[event].waiting);
        return;
    }
    y->items[y->n_items].index = (uint32_t)index;
    y->items[y->n_items].topic = (uint8_t)i;
    y->items[y->n_items].event = (uint8_t)event;
    y->items[y->n_items].due_ms = m->out_ms;
    y->items[y->n_items++].born_ms = m->v.m.born_time;
}

/* Counts the events of the messages whose index is below `below`, and clears the list of events. */
static void tally_apply(struct timer *t, size_t below)
{
    struct timer_tally *y = &t->tally;
    int64_t now = y->n_items ? clock_wall_ms() : 0;
    if (y->late == NULL)
        y->late = counts_of(t->b->counts, COUNT_LATE, &STR_LIT("time"));
    for (size_t i = 0; i < y->n_items; i++) {
        uint8_t event = y->items[i].event, topic = y->items[i].topic;
        int64_t due = y->items[i].due_ms;
        if (y->items[i].index >= below)
            continue;
        y->topics[topic].waiting += events[event].waiting;
        if (events[event].in)
            spread_add(y->topics[topic].in, (due - y->items[i].born_ms) / 1000, 1);
        if (events[event].out)
            spread_add(y->topics[topic].out, 0, 1);
        if (events[event].delivered)
            spread_add(y->late, now - due, 1);
    }
    for (size_t i = 0; i < y->n_topics; i++)
        if (y->topics[i].waiting)
            topic_counts_add(t->metrics, str_make(y->names.data + y->topics[i].at, y->topics[i].len),
                             y->topics[i].waiting);
    y->n_topics = y->n_items = 0;
    buf_clear(&y->names);
}

/* ---- the end of a round ---- */

static size_t commit_messages(struct timer *t, size_t n)
{
    struct put_outcome o = broker_put_batch(t->batch);
    timers_rely_on(t->files, o.end);
    t->dequeued += (int64_t)o.stored;
    if (o.failed_at >= n)
        return n;
    LOG_LIMITED(LOG_WARN, "broker",
                "cannot deliver all timed messages now, trying again: %zu of this round were stored", o.stored);
    return o.failed_at;
}

size_t timer_put_commit(struct timer *t, int64_t write_ms, size_t n)
{
    assert(mutex_is_locked(&t->stepping));
    struct timer_round *r = &t->round;
    n = commit_messages(t, n);
    while (r->n && r->at[r->n - 1] >= n)
        r->n--;
    int64_t in = timers_add(t->files, write_ms, r->entries, r->n);
    size_t done = in < 0 ? 0 : (size_t)in;
    if (done < r->n) {
        LOG_LIMITED(LOG_ERROR, "broker", "cannot write the timer log: %s; trying again",
                    in < 0 ? strerror((int)-in) : "the disk is full");
        n = r->at[done];
    }
    r->n = r->bytes = 0;
    tally_apply(t, n);
    return n;
}
