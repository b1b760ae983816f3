#include "sdk/consumer/pop_acks.h"

#include "base/codec/base64.h"
#include "base/json/json.h"
#include "message/pop_handle.h"
#include "model/logic_queue.h"
#include "sdk/consumer/consumer.h"
#include "wire/remoting/codes.h"

enum { OFFSET_BITS = 64 };

/* ---- requests ---- */

static void write_pop(struct jw *w, const struct process_queue *q, const struct acked_pop *p)
{
    struct buf text = {0};
    char bits[OFFSET_BITS / 8];
    for (size_t i = 0; i < sizeof bits; i++)
        bits[i] = (char)(p->offsets >> 8 * i & 0xff);
    base64_add(&text, str_make(bits, sizeof bits));
    jw_object(w, JW("c", q->k->data.group), JW("t", q->queue->topic), JW("r", "0"), JW("so", p->start_offset),
              JW("q", p->queue_id), JW("rq", p->revive_queue), JW("pt", p->pop_time), JW("it", p->invisible_ms),
              JW("b", buf_ok(&text) ? buf_str(&text) : STR_LIT("")));
    buf_free(&text);
}

/* If the request fails, its messages are delivered again, as after a single acknowledgement. */
static void send_batch(struct process_queue *q, call_fn *answered)
{
    struct buf body = {0};
    struct jw w = jw_to(&body);
    jw_begin_object(&w);
    jw_kstr(&w, "brokerName", q->queue->name.broker_name);
    jw_karray(&w, "acks");
    for (size_t i = 0; i < q->acks.count; i++)
        write_pop(&w, q, &q->acks.pops[i]);
    jw_end_array(&w);
    jw_end_object(&w);
    q->acks.count = 0;
    const struct question batch = {REQ_BATCH_ACK_MESSAGE, .body = buf_str(&body), .broker = q->queue->broker_name};
    struct server *master = buf_ok(&body) ? queue_server(q, false, ROUTE_MASTER_ID) : NULL;
    call_server(&q->acks.calls, master, &batch, q->k->part.conf.mqClientApiTimeout, answered, q);
    buf_free(&body);
}

void acks_flush(struct process_queue *q)
{
    if (q->acks.count)
        send_batch(q, acks_answered);
}

void acks_answered(void *queue, const struct rem_command *answer, const char *why)
{
    struct process_queue *q = queue;
    bool failed = answer == NULL || answer->code != RESP_SUCCESS;
    if (failed)
        q->k->acks_failed++;
    acks_flush(q);
    if (failed && q->acks.batches == BATCHES_WORK) /* the queue may have another master now */
        q->acks.batches = BATCHES_UNKNOWN;
    if (!list_empty(&q->k->savers))
        savers_wake(q->k);
}

void acks_forget(struct process_queue *q)
{
    bool is_awaited = calls_have_mark(&q->acks.calls, INT64_MAX);
    calls_forget(&q->acks.calls);
    if (is_awaited) {
        q->k->acks_failed++;
        savers_wake(q->k);
    }
}

/* A broker that knows the request says that an empty one has no message. */
static void empty_batch_answered(void *queue, const struct rem_command *answer, const char *why)
{
    struct process_queue *q = queue;
    if (answer == NULL)
        q->acks.batches = BATCHES_UNKNOWN;
    else
        q->acks.batches = answer->code == RESP_NO_MESSAGE ? BATCHES_WORK : BATCHES_REFUSED;
    savers_wake(q->k);
}

/* ---- collecting ---- */

/* Retries and static topics have handles that name another topic or broker. */
static bool fits_batch(const struct process_queue *q, const struct pop_handle *h)
{
    struct str broker_name = q->queue->name.broker_name;
    return h->kind == POP_NORMAL && h->queue_id >= 0 && h->start_offset >= 0 && h->offset >= h->start_offset &&
           h->offset - h->start_offset < OFFSET_BITS && str_eq(h->broker_name, broker_name) &&
           !logic_queue_is_broker(broker_name);
}

static bool is_same_pop(const struct acked_pop *p, const struct pop_handle *h)
{
    return p->start_offset == h->start_offset && p->pop_time == h->pop_time && p->queue_id == h->queue_id &&
           p->revive_queue == h->revive_queue && p->invisible_ms == h->invisible_ms;
}

static struct acked_pop *pop_of(struct process_queue *q, const struct pop_handle *h)
{
    struct waiting_acks *a = &q->acks;
    for (size_t i = a->count; i-- > 0;)
        if (is_same_pop(&a->pops[i], h))
            return &a->pops[i];
    if (a->count == ACKED_POPS_MAX)
        acks_flush(q);
    if (list_empty(&a->calls)) /* that request has failed at once, so no response would send this one */
        return NULL;
    a->pops[a->count] = (struct acked_pop){h->start_offset, h->pop_time, h->invisible_ms, h->revive_queue, h->queue_id};
    return &a->pops[a->count++];
}

bool acks_keep(struct process_queue *q, struct str handle)
{
    struct waiting_acks *a = &q->acks;
    struct pop_handle h;
    if (list_empty(&a->calls))
        return false;
    if (a->batches == BATCHES_UNKNOWN) {
        a->batches = BATCHES_ASKED;
        send_batch(q, empty_batch_answered);
    }
    bool fits = a->batches == BATCHES_WORK && pop_handle_parse(handle, &h) && fits_batch(q, &h);
    struct acked_pop *p = fits ? pop_of(q, &h) : NULL;
    if (p)
        p->offsets |= (uint64_t)1 << (h.offset - h.start_offset);
    return p != NULL;
}
