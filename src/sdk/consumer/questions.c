/*
 * Requests of operators, which the broker passes on: reset offsets, return offsets and statistics, and handle one
 * message now. The answers have the format of Java's clients, which tools can read.
 */
#include "sdk/consumer/consumer.h"

#include "model/message_queue.h"
#include "os/clock.h"

#include <stdlib.h>

static crocket_consumer *find_consumer(const struct core_asked *a, const char *field)
{
    struct core_member *m = core_find_member(a->core, rem_ext(a->request, field), true, NULL);
    if (m)
        return LIST_ENTRY(m, crocket_consumer, member);
    core_answer(a, RESP_SYSTEM_ERROR, STR_LIT("this client has no consumer of that group"), STR_NULL);
    return NULL;
}

static void answer_json(const struct core_asked *a, struct buf *body)
{
    if (buf_ok(body))
        core_answer(a, RESP_SUCCESS, STR_NULL, buf_str(body));
    else
        core_answer(a, RESP_SYSTEM_ERROR, STR_LIT("out of memory"), STR_NULL);
    buf_free(body);
}

/* ---- offsets ---- */

static void reset_queue(crocket_consumer *k, struct message_queue m, int64_t offset)
{
    LIST_EACH(q, &k->queues, struct process_queue, node) {
        if (q->pop || offset < 0 || message_queue_order(&m, &q->queue->name) != 0)
            continue;
        queue_restart(q, offset);
        offset_save(q);
    }
}

/* The offsets are a map from queues, or a list if the broker takes this client for one in C++. */
void reset_asked(const struct core_asked *a)
{
    crocket_consumer *k = find_consumer(a, "group");
    struct arena arena = {0};
    const struct json *json = k ? json_parse(&arena, arena_str(&arena, a->request->body), NULL) : NULL;
    JSON_EACH(one, json_get(json, "offsetTable")) {
        const struct json *key = json_key_object(&arena, one);
        if (key)
            reset_queue(k, message_queue_read(key), json_int(one, -1));
        else
            reset_queue(k, message_queue_read(one), json_i64(one, "offset", -1));
    }
    arena_free(&arena);
}

void status_asked(const struct core_asked *a)
{
    const crocket_consumer *k = find_consumer(a, "group");
    struct str topic = rem_ext(a->request, "topic");
    struct buf body = {0};
    if (k == NULL)
        return;
    struct jw w = jw_to(&body);
    jw_begin_object(&w);
    jw_kobject(&w, "messageQueueTable");
    LIST_EACH(q, &k->queues, struct process_queue, node) {
        if (offset_now(q) < 0 || (topic.len && !str_eqz(topic, q->queue->topic)))
            continue;
        message_queue_write_key(&w, &q->queue->name);
        jw_i64(&w, offset_now(q));
    }
    jw_end_object(&w);
    jw_end_object(&w);
    answer_json(a, &body);
}

/* ---- running info ---- */

static void write_queue(struct jw *w, const struct process_queue *q)
{
    int64_t wall = clock_wall_ms() - clock_mono_ms();
    message_queue_write_key(w, &q->queue->name);
    jw_begin_object(w);
    if (q->pop) {
        jw_members(w, JW("waitAckCount", q->count), JW_BOOL("droped", false),
                   JW("lastPopTimestamp", wall + q->pulled_ms));
    } else {
        int64_t first = q->count ? LIST_ENTRY(q->held.next, struct held_message, node)->offset : 0;
        int64_t last = q->count ? LIST_ENTRY(q->held.prev, struct held_message, node)->offset : 0;
        jw_members(w, JW("commitOffset", offset_now(q)), JW("cachedMsgMinOffset", first),
                   JW("cachedMsgMaxOffset", last), JW("cachedMsgCount", q->count),
                   JW("cachedMsgSizeInMiB", q->bytes >> 20), JW_BOOL("locked", q->locked),
                   JW("lastLockTimestamp", q->locked ? wall + q->locked_ms : 0), JW_BOOL("droped", false),
                   JW("lastPullTimestamp", wall + q->pulled_ms), JW("lastConsumeTimestamp", wall + q->consumed_ms));
    }
    jw_end_object(w);
}

static void write_queues(struct jw *w, const crocket_consumer *k, const char *name, bool pop)
{
    jw_kobject(w, name);
    for (struct list *n = k->queues.next; n != &k->queues; n = n->next)
        if (LIST_ENTRY(n, struct process_queue, node)->pop == pop)
            write_queue(w, LIST_ENTRY(n, struct process_queue, node));
    jw_end_object(w);
}

void running_info_asked(const struct core_asked *a)
{
    const crocket_consumer *k = find_consumer(a, "consumerGroup");
    struct buf body = {0}, threads = {0}, begun = {0};
    if (k == NULL)
        return;
    buf_printf(&threads, "%d", (int)k->part.conf.consumeThreadMax);
    buf_add_i64(&begun, k->begun_ms);
    struct jw w = jw_to(&body);
    jw_begin_object(&w);
    write_queues(&w, k, "mqPopTable", true);
    write_queues(&w, k, "mqTable", false);
    jw_kobject(&w, "properties");
    jw_members(&w, JW("PROP_CLIENT_LANGUAGE", str_from(k->part.conf.language)),
               JW("PROP_CLIENT_VERSION", crocket_version()),
               JW("PROP_CONSUMEORDERLY", k->in_order ? STR_LIT("true") : STR_LIT("false")),
               JW("PROP_CONSUMER_START_TIMESTAMP", buf_str(&begun)),
               JW("PROP_CONSUME_TYPE",
                  k->data.type == CONSUME_ACTIVELY ? STR_LIT("CONSUME_ACTIVELY") : STR_LIT("CONSUME_PASSIVELY")),
               JW("PROP_THREADPOOL_CORE_SIZE", buf_str(&threads)));
    jw_end_object(&w);
    jw_kobject(&w, "statusTable");
    jw_end_object(&w);
    jw_karray(&w, "subscriptionSet");
    for (size_t i = 0; i < k->data.sub_count; i++)
        subscription_data_write(&w, &k->data.subs[i]);
    jw_end_array(&w);
    jw_kobject(&w, "userConsumerInfo");
    jw_end_object(&w);
    jw_end_object(&w);
    buf_free(&threads);
    buf_free(&begun);
    answer_json(a, &body);
}

/* ---- handling a single message for an operator ---- */

/* Decodes the message of the request, as if it came from a queue. Returns NULL if it is malformed, or when out of
 * memory. */
static crocket_message *read_message(const crocket_consumer *k, const struct core_asked *a)
{
    struct str record = a->request->body;
    struct msg_view v;
    if (msg_decode((const uint8_t *)record.ptr, record.len, &v) != MSG_OK)
        return NULL;
    struct str topic = msg_property(v.m.properties, STR_LIT(MSG_PROP_RETRY_TOPIC));
    if (topic.len && topic_is_retry(v.m.topic))
        v.m.topic = topic;
    return message_received(&v.m, rem_ext(a->request, "brokerName"), NULL);
}

void consume_asked(const struct core_asked *a)
{
    crocket_consumer *k = find_consumer(a, "consumerGroup");
    if (k == NULL)
        return;
    if (k->way != BY_HANDLER || k->ending) {
        core_answer(a, RESP_SYSTEM_ERROR, STR_LIT("this consumer has no handler, or is ending"), STR_NULL);
        return;
    }
    crocket_message *m = read_message(k, a);
    if (m && queue_for_one(k, m, a))
        return;
    crocket_message_free(m);
    core_answer(a, RESP_SYSTEM_ERROR, STR_LIT("the message cannot be read, or out of memory"), STR_NULL);
}

void consume_answer(const struct held_message *h, enum crocket_result result)
{
    struct buf body = {0};
    struct jw w = jw_to(&body);
    jw_object(&w, JW_BOOL("order", h->q->k->in_order), JW_BOOL("autoCommit", true),
              JW("consumeResult", result == CROCKET_CONSUME_SUCCESS ? STR_LIT("CR_SUCCESS") : STR_LIT("CR_LATER")),
              JW("spentTimeMills", clock_mono_ms() - atomic_load(&h->begun_ms)));
    answer_json(h->q->asked, &body);
}
