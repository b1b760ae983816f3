/*
 * Each queue has one open pull, which waits at the broker until there are messages. After the answer the next pull
 * follows at once, unless too many fetched messages are not consumed yet. In that case pulling continues when
 * there is room again (pull_size.c).
 */
#include "sdk/consumer/consumer.h"

#include "base/codec/deflate.h"
#include "base/log.h"
#include "message/inner_batch.h"
#include "model/logic_queue.h"
#include "net/page.h"
#include "os/clock.h"
#include "sdk/blocks.h"
#include "wire/remoting/codes.h"
#include "wire/remoting/headers/headers_client.h"

#include <assert.h>
#include <stdlib.h>

enum {
    WAIT_MS = 15000, /* time for which a pull may wait at the broker */
    ANSWER_MS = 30000,
    SLOW_MS = 500, /* after a pull that took so long, the next one is not large */
    IDLE_MOST = 3, /* successive empty answers that came at once, after which the client pauses */
    IDLE_MS = 100,
    BATCH_AT_ONCE = 1024,  /* so many messages of a batch are taken even by a full queue */
    TELL_MS = 1000,        /* least time between two log lines about failed pulls */
    TELL_AGAIN_MS = 60000, /* the same while no queue that failed has recovered */
};

void pull_failed(struct process_queue *q, const char *why)
{
    crocket_consumer *k = q->k;
    int64_t now = clock_mono_ms();
    bool failed_before = q->pause_ms != 0;
    if (k->told_ms == 0 || now - k->told_ms >= (failed_before ? TELL_AGAIN_MS : TELL_MS)) {
        k->told_ms = now;
        LOG(LOG_WARN, "consumer", "group %s gets no messages of topic %s from broker %s now, trying again: %s",
            k->part.group, q->queue->topic, q->queue->broker_name, why);
    }
    queue_try_later(q);
}

/* ---- messages ---- */

/* Returns the topic that the application has subscribed to, also for a message from the group's retry topic. */
static struct str topic_of(const struct process_queue *q, const struct msg *m)
{
    struct str topic = q->topic->is_retry ? msg_property(m->properties, STR_LIT(MSG_PROP_RETRY_TOPIC)) : STR_NULL;
    return q->pop ? str_from(q->queue->topic) : topic.len ? topic : m->topic;
}

/* Keeps what a retry of a static topic's message needs, as the handler may change the message. Returns false when out
 * of memory. */
static bool keep_original(const struct process_queue *q, struct msg m, struct held_message *h)
{
    struct str broker_name = q->queue->name.broker_name;
    if (!q->k->retries || !logic_queue_is_broker(broker_name))
        return true;
    m.body = STR_LIT("");
    m.sys_flag &= ~MSG_COMPRESSION_BITS;
    h->original = message_received(&m, broker_name, NULL);
    return h->original != NULL;
}

/* Takes a message whose body cannot be decompressed. The application never sees it: it becomes a dead letter as it is,
 * since another client may be able to read it. A broadcast has no dead letters. Returns false when out of memory. */
static bool take_unreadable(struct process_queue *q, struct msg m, struct str pop_handle)
{
    LOG_LIMITED(LOG_ERROR, "consumer", "the body of message %lld of queue %d of topic %s cannot be decompressed: %s",
                (long long)m.queue_offset, q->queue->id, q->queue->topic,
                q->k->broadcast ? "it is skipped" : "it becomes a dead letter");
    if (q->k->broadcast)
        return true;
    struct held_message *h = held_new();
    int32_t compression = m.sys_flag & MSG_COMPRESSION_BITS;
    m.sys_flag &= ~MSG_COMPRESSION_BITS;
    if (h == NULL || (h->m = message_received(&m, str_from(q->queue->broker_name), NULL)) == NULL) {
        block_free(h, sizeof *h);
        return false;
    }
    if (q->pop)
        message_put(h->m, MSG_PROP_POP_CK, pop_handle);
    h->compression = compression;
    h->come_ms = clock_mono_ms();
    process_queue_add(q, h);
    retry_bury(h);
    return true;
}

static bool take_message(struct process_queue *q, const struct msg *r, struct str pop_handle, bool is_of_batch)
{
    struct msg m = *r;
    if (!subscription_wants(q->topic, m.properties)) {
        if (q->pop)
            pop_acknowledge_unwanted(q, pop_handle);
        return true;
    }
    m.topic = topic_of(q, r);
    const crocket_queue *queue = q->pop ? queue_of(m.topic, q->queue->name.broker_name, m.queue_id) : q->queue;
    struct held_message *h = held_new();
    /* pop.c decodes a record more than once, and the messages of a batch are not in the response. */
    struct page *page = q->pop || is_of_batch ? NULL : net_loop_page(consumer_loop(q->k));
    bool damaged = false;
    crocket_message *message = h && keep_original(q, m, h) ? message_delivered(&m, queue, page, &damaged) : NULL;
    if (message == NULL) {
        crocket_message_free(h ? h->original : NULL);
        block_free(h, sizeof *h);
        return damaged && take_unreadable(q, m, pop_handle);
    }
    if (q->pop)
        message_put(message, MSG_PROP_POP_CK, pop_handle);
    h->m = message;
    h->is_of_batch = is_of_batch;
    h->come_ms = net_loop_now_ms(consumer_loop(q->k));
    process_queue_add(q, h);
    count_one(&q->k->counts.received);
    handle_arrived(h);
    return true;
}

bool pull_take_message(struct process_queue *q, const struct msg *r, struct str pop_handle)
{
    return take_message(q, r, pop_handle, false);
}

/* Takes the next message of the queue, so that after a later failure the pulls continue behind it. Returns NULL, or why
 * that is not possible. */
static const char *take_next(struct process_queue *q, const struct msg *m, bool is_of_batch)
{
    if (!take_message(q, m, STR_NULL, is_of_batch))
        return "out of memory";
    q->next_offset = m->queue_offset + 1;
    return NULL;
}

/* Unpacks a record with several messages, and takes those from next_offset on. A small record can have very many, so it
 * stops early if the queue is full. Returns as take_next does. */
static const char *take_batch(struct process_queue *q, const struct msg *r)
{
    struct inner_batch b;
    struct buf properties = {0};
    struct msg m;
    const char *why = NULL;
    enum inner_result result = inner_batch_open(r, INNER_READ_MAX, &b);
    if (result == INNER_NO_MEMORY)
        return "out of memory";
    if (result != INNER_OK) {
        q->broker_unpacks = true; /* it may have the library, or a sound copy */
        return "a batch in the broker's response cannot be read";
    }
    const int64_t first = q->next_offset > r->queue_offset ? q->next_offset - r->queue_offset : 0;
    for (int64_t i = first; why == NULL && i < b.count; i++) {
        if (i - first >= BATCH_AT_ONCE && process_queue_is_full(q, &q->k->limits))
            break;
        why = inner_batch_message(&b, r, (int32_t)i, &properties, &m) ? take_next(q, &m, true) : "out of memory";
    }
    buf_free(&properties);
    inner_batch_free(&b);
    return why;
}

/* Takes the messages of a response, and continues at `next`. Returns NULL, or why that is not possible. What is not taken
 * is not skipped, but pulled again. */
static const char *take_messages(struct process_queue *q, const struct rem_command *answer, int64_t next)
{
    enum { BATCH = MSG_FLAG_INNER_BATCH | MSG_FLAG_NEED_UNWRAP };
    struct str body = answer->body, given = rem_ext(answer, "offsetDelta");
    struct msg_view v = {0};
    int64_t from = q->next_offset;
    int64_t delta = 0; /* records of a static topic have the offsets of their segment, not of the whole queue */
    const char *why = given.len && !str_to_i64(given, &delta) ? "its offsetDelta is not a number" : NULL;
    for (int64_t taken = 0; why == NULL && body.len; body = str_skip(body, v.size), taken++) {
        if (pull_has_overflowed(q, taken) && q->next_offset > from)
            return NULL;
        if (msg_decode((const uint8_t *)body.ptr, body.len, &v) != MSG_OK ||
            __builtin_add_overflow(v.m.queue_offset, delta, &v.m.queue_offset) || v.m.queue_offset > INT64_MAX / 2)
            return "a message in the broker's response cannot be read";
        const bool is_batch = (v.m.sys_flag & BATCH) == BATCH;
        why = is_batch ? take_batch(q, &v.m) : take_next(q, &v.m, false);
        /* The size of a response says nothing about what its batches expand to. The rest is pulled again, also that of
         * a batch at which take_batch has stopped. */
        if (is_batch && why == NULL && q->next_offset > from && process_queue_is_full(q, &q->k->limits))
            return NULL;
    }
    if (why == NULL)
        q->next_offset = next;
    return why;
}

/* ---- answers ---- */

/* Continues at an offset that the broker has chosen. If it skips some offsets, messages that were fetched before are
 * still consumed. */
static void moved(struct process_queue *q, int64_t offset)
{
    /* The queue has lost its end. Messages before it that were fetched and not consumed yet are fetched again. */
    int64_t consumed = offset_now(q);
    if (q->next_offset > q->end_offset && offset < q->next_offset && consumed >= 0 && consumed < offset)
        offset = consumed;
    LOG_LIMITED(LOG_WARN, "consumer",
                "group %s continues at offset %lld of queue %d of topic %s, not %lld, because the broker says so",
                q->k->part.group, (long long)offset, q->queue->id, q->queue->topic, (long long)q->next_offset);
    if (offset > q->next_offset) {
        q->next_offset = offset;
        pull_next(q);
    } else {
        queue_restart(q, offset);
    }
}

void pull_answered(struct process_queue *q, bool progress)
{
    bool soon = !progress && clock_mono_ms() - q->pulled_ms < WAIT_MS / 2;
    q->pause_ms = 0;
    q->idle = soon ? q->idle + 1 : 0;
    if (q->idle > IDLE_MOST)
        queue_go_on_in(q, IDLE_MS);
}

void pull_refused(struct process_queue *q, const struct rem_command *answer)
{
    crocket_error why;
    error_refused(&why, q->queue->broker_name, answer);
    if (answer->code == RESP_SUBSCRIPTION_NOT_EXIST || answer->code == RESP_SUBSCRIPTION_NOT_LATEST ||
        answer->code == RESP_FILTER_DATA_NOT_EXIST || answer->code == RESP_FILTER_DATA_NOT_LATEST)
        core_tell(q->k->part.core); /* the broker does not know the subscriptions yet */
    pull_failed(q, why.text);
}

void pull_went_on(struct process_queue *q)
{
    if (q->k->way == BY_HANDLER)
        handle_next(q);
    else
        poll_serve(q->k);
    pull_next(q);
}

static void pulled(void *arg, const struct rem_command *answer, const char *why)
{
    struct process_queue *q = arg;
    struct pull_resp place;
    const char *bad;
    assert(q->pulling); /* the response to a cancelled pull would bring messages of the former offset */
    q->pulling = false;
    q->is_slow = clock_mono_ms() - q->pulled_ms >= SLOW_MS;
    if (answer == NULL) {
        pull_failed(q, why);
        return;
    }
    if ((answer->code != RESP_SUCCESS && answer->code != RESP_PULL_NOT_FOUND &&
         answer->code != RESP_PULL_RETRY_IMMEDIATELY && answer->code != RESP_PULL_OFFSET_MOVED) ||
        !rem_schema_decode(&pull_resp_schema, answer, &place, &bad)) {
        pull_refused(q, answer);
        return;
    }
    q->broker_id = place.suggest_which_broker_id;
    q->end_offset = place.max_offset;
    if (answer->code == RESP_PULL_OFFSET_MOVED) {
        q->pause_ms = 0;
        moved(q, place.next_begin_offset);
        return;
    }
    retry_rule_take(q->k, answer);
    bool progress = place.next_begin_offset != q->next_offset;
    const char *trouble = NULL;
    if (answer->code == RESP_SUCCESS)
        trouble = take_messages(q, answer, place.next_begin_offset);
    else
        q->next_offset = place.next_begin_offset;
    if (trouble)
        pull_failed(q, trouble);
    else
        pull_answered(q, progress);
    pull_went_on(q);
}

/* ---- requests ---- */

static void pull(struct process_queue *q, struct server *s)
{
    assert(!q->pulling && q->next_offset >= 0); /* two open pulls would bring the same messages */
    const crocket_consumer *k = q->k;
    int64_t offset = offset_now(q);
    /* Before the first response, 0 only stands for the oldest message. Later the group's window counts from it. */
    bool commit = !k->broadcast && offset >= 0 && q->next_offset > 0 && s == queue_server(q, false, ROUTE_MASTER_ID);
    bool tell = k->way != BY_HANDLER; /* the broker may not have the subscription from a heartbeat yet */
    bool unpacks = !q->broker_unpacks && deflate_can(DEFLATE_ZSTD);
    int32_t count = pull_size(q, s);
    q->pulling = true;
    q->server = s;
    q->pulled_ms = clock_mono_ms();
    call_server_counted(&q->calls, s,
                        QUESTION(REQ_PULL_MESSAGE, pull_req, .consumer_group = k->data.group,
                                 .topic = str_from(q->queue->topic), .queue_id = q->queue->id,
                                 .queue_offset = q->next_offset, .max_msg_nums = count, .max_msg_bytes = PULL_BYTES,
                                 .sys_flag = PULL_SUSPEND | (commit ? PULL_COMMIT : 0) |
                                             (tell ? PULL_SUBSCRIPTION : 0) | (unpacks ? PULL_UNPACKS : 0),
                                 .commit_offset = commit ? offset : 0, .suspend_timeout = WAIT_MS,
                                 .subscription = tell ? q->topic->data.expression : STR_NULL,
                                 .sub_version = q->topic->data.version, .expression_type = q->topic->data.type,
                                 .request_source = -1, .logical = true, .bname = str_from(q->queue->broker_name)),
                        ANSWER_MS, pulled, q, count > PULL_USUAL ? &s->large_pulls : NULL);
}

void pull_cancel(struct process_queue *q)
{
    calls_forget(&q->calls);
    q->pulling = false;
    q->extra_pops = q->pop_credit = 0;
    intake_release(q);
}

void pull_next(struct process_queue *q)
{
    crocket_consumer *k = q->k;
    if (q->pulling && q->pop_credit == 0)
        return;
    if (q->leaving || (!q->pop && q->next_offset < 0) || q->again.heap_index || q->paused || k->paused)
        return;
    if (k->in_order && !k->broadcast && !lock_holds(q))
        return;
    if (process_queue_is_full(q, q->pop ? &k->pop_limits : &k->limits)) {
        if (!q->full)
            count_one(&k->counts.full);
        q->full = true;
        return;
    }
    if (pull_waits_for_room(q))
        return;
    q->full = false;
    if (q->pop && !pop_has_room(q))
        return;
    struct server *s = queue_server(q, !q->pop, q->broker_id);
    if (s && q->pop)
        pop(q, s);
    else if (s)
        pull(q, s);
    else
        pull_failed(q, "the name servers know no address of it now");
}
