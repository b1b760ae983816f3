/* Traces have RocketMQ's format: fields end with 0x01, records with 0x02. The keys of a trace are the ids and keys of
 * its messages. */
#include "sdk/producer/producer.h"

#include "os/clock.h"

#include <inttypes.h>
#include <stdlib.h>

enum { RECORDS = 20, BYTES = 100000, KEY_BYTES = 10000, WAIT_MS = 1000, SEND_MS = 5000 };

enum trace_kind { NORMAL = 0, HALF = 1, DELAYED = 3, ORDERED = 4 };

struct trace {
    crocket_producer *p;
    struct buf records, keys;
    int count;
    struct net_timer timer;
};

static void sent(struct send *s)
{
    crocket_producer *p = s->p;
    uint32_t generation = s->generation;
    send_free(s);
    producer_let_go(p, generation, 0);
}

void trace_flush(struct trace *t)
{
    crocket_producer *p = t->p;
    net_timer_cancel(core_loop(p->part.core), &t->timer);
    if (t->count == 0)
        return;
    crocket_message *m = buf_ok(&t->records) && buf_ok(&t->keys)
                             ? crocket_message_new(p->part.conf.traceTopic, t->records.data, t->records.len)
                             : NULL;
    struct send *s = NULL;
    if (m && message_put(m, CROCKET_KEYS, buf_str(&t->keys)))
        s = send_new(p, m, SEND_MS, NULL);
    crocket_message_free(m);
    buf_clear(&t->records);
    buf_clear(&t->keys);
    t->count = 0;
    if (s == NULL)
        return;
    s->is_trace = true;
    s->done = sent;
    gate_enter(&p->gate, p->part.core, 0, -1, &s->generation);
    send_begin(s);
}

static void flush_in_time(struct net_loop *l, struct net_timer *timer)
{
    trace_flush(LIST_ENTRY(timer, struct trace, timer));
}

struct trace *trace_new(crocket_producer *p)
{
    struct trace *t = calloc(1, sizeof *t);
    if (t) {
        t->p = p;
        t->timer.fn = flush_in_time;
    }
    return t;
}

void trace_free(struct trace *t)
{
    if (t == NULL)
        return;
    buf_free(&t->records);
    buf_free(&t->keys);
    free(t);
}

static enum trace_kind kind_of(const struct send *s)
{
    if (s->sys_flag & MSG_FLAG_TRANSACTION_PREPARED)
        return HALF;
    if (crocket_message_get(s->m, CROCKET_DELAY_LEVEL) || crocket_message_get(s->m, CROCKET_DELAY_MS) ||
        crocket_message_get(s->m, CROCKET_DELIVER_AT_MS))
        return DELAYED;
    return s->fixed ? ORDERED : NORMAL;
}

static const char *or_nothing(const char *text)
{
    return text ? text : "";
}

static void add_key(struct trace *t, const char *key)
{
    if (key && *key)
        buf_printf(&t->keys, "%s%s", t->keys.len ? " " : "", key);
}

/* Returns whether the collected records have to be sent now, as another one might exceed the size limit of a message or
 * of its properties. */
static bool is_full(const struct trace *t)
{
    return t->count >= RECORDS || t->records.len > BYTES || t->keys.len > KEY_BYTES ||
           t->records.len > (size_t)t->p->part.conf.maxMessageSize / 2;
}

void trace_sent(struct trace *t, const struct send *s)
{
    const crocket_message *m = s->m;
    int64_t took_ms = (clock_mono_ns() / 1000 - s->begun_us) / 1000;
    if (s->is_trace || m->is_batch)
        return;
    buf_printf(&t->records,
               "Pub\x01%" PRId64 "\x01"
               "DefaultRegion\x01%s\x01%s\x01%s\x01%s\x01%s\x01%s\x01%zu\x01%" PRId64 "\x01%d\x01%s\x01%s\x02",
               m->born_ms, t->p->part.group, m->topic, m->id, or_nothing(crocket_message_get(m, CROCKET_TAG)),
               or_nothing(crocket_message_get(m, CROCKET_KEYS)), s->last ? s->last->address : "", m->size, took_ms,
               kind_of(s), m->offset_id, s->why ? "false" : "true");
    add_key(t, m->id);
    add_key(t, crocket_message_get(m, CROCKET_KEYS));
    t->count++;
    if (is_full(t))
        trace_flush(t);
    else if (t->timer.heap_index == 0)
        net_timer_set(core_loop(t->p->part.core), &t->timer, WAIT_MS);
}
