/*
 * Messages are consumed in order if only one member has a queue at a time. The queue's broker decides which one: it
 * locks the queue for a member for 60 s. The member renews the lock every 20 s, and stops consuming after 30 s without
 * an answer.
 */
#include "sdk/consumer/consumer.h"

#include "model/message_queue.h"
#include "os/clock.h"

enum {
    RENEW_MS = 20000,
    AGAIN_MS = 500, /* pause while another member has the lock */
    VALID_MS = 30000,
    BROKER_MS = 60000,
};

static void write_body(const struct process_queue *q, struct buf *out)
{
    struct jw w = jw_to(out);
    queue_locks_begin(&w, core_client_id(q->k->part.core), q->k->data.group);
    message_queue_write(&w, &q->queue->name);
    queue_locks_end(&w);
}

static bool is_granted(const struct process_queue *q, struct str body)
{
    struct arena a = {0};
    const struct json *list = json_get(json_parse(&a, arena_str(&a, body), NULL), "lockOKMQSet");
    bool granted = false;
    JSON_EACH(one, list) {
        struct message_queue m = message_queue_read(one);
        granted |= message_queue_order(&m, &q->queue->name) == 0;
    }
    arena_free(&a);
    return granted;
}

bool lock_holds(const struct process_queue *q)
{
    return q->locked && clock_mono_ms() - q->locked_ms < VALID_MS;
}

/* Drops fetched messages after the lock was lost, as another member may have consumed them, and requests the saved
 * offset again. */
static void begin_anew(struct process_queue *q)
{
    q->locked = false;
    if (q->leaving)
        q->unsaved = true; /* the queue's offset must not be saved any more */
    else
        queue_restart(q, -1);
}

static void granted(struct process_queue *q)
{
    int64_t now = clock_mono_ms();
    if (q->locked && now - q->locked_ms >= BROKER_MS)
        begin_anew(q);
    q->locked = true;
    q->locked_ms = q->asked_ms; /* count from the request, so that the lock expires here earlier than at the broker */
    atomic_store(&q->lock_end_ms, q->locked_ms + VALID_MS);
    if (q->leaving)
        return;
    if (q->next_offset < 0) {
        if (q->again.heap_index == 0 && list_empty(&q->calls))
            offset_find(q);
        return;
    }
    handle_next(q);
    pull_next(q);
}

static void answered(void *arg, const struct rem_command *answer, const char *why)
{
    struct process_queue *q = arg;
    bool told = answer && answer->code == RESP_SUCCESS;
    q->locking = false;
    if (told && is_granted(q, answer->body)) {
        granted(q);
    } else {
        if (told && q->locked)
            begin_anew(q);
        net_timer_set(consumer_loop(q->k), &q->renew, AGAIN_MS);
    }
    if (q->leaving)
        queue_leave_on(q);
}

static void renew(struct net_loop *l, struct net_timer *t)
{
    lock_take(LIST_ENTRY(t, struct process_queue, renew));
}

void lock_take(struct process_queue *q)
{
    struct buf body = {0};
    q->renew.fn = renew;
    net_timer_set(consumer_loop(q->k), &q->renew, RENEW_MS);
    if (q->locking)
        return;
    q->locking = true;
    q->asked_ms = clock_mono_ms();
    write_body(q, &body);
    call_server(NULL, queue_server(q, false, ROUTE_MASTER_ID),
                &(struct question){REQ_LOCK_BATCH_MQ, NULL, NULL, buf_str(&body)}, q->k->part.conf.mqClientApiTimeout,
                answered, q);
    buf_free(&body);
}

void lock_give(struct process_queue *q)
{
    struct server *s = queue_server(q, false, ROUTE_MASTER_ID);
    struct buf body = {0};
    q->locked = false;
    write_body(q, &body);
    if (s)
        server_ask(s, &(struct question){REQ_UNLOCK_BATCH_MQ, NULL, NULL, buf_str(&body)}, 0, NULL, NULL);
    buf_free(&body);
}
