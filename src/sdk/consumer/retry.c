/*
 * A failed message is sent back to its broker. The broker delivers it to the group again after growing delays, and
 * finally makes it a dead letter. If that broker does not answer or refuses, the message is sent to the group's retry
 * topic on another one. If no broker takes it, this member handles it again, or pops it again.
 *
 * Sending back names a message by its offset in the commit log. That of a static topic's message may be one of a broker
 * that the queue has left since, and mean another message at the present one. So those always go to the retry topic.
 */
#include "sdk/consumer/consumer.h"

#include "base/log.h"
#include "message/failure_reason.h"
#include "message/multi_dispatch.h"
#include "model/logic_queue.h"
#include "wire/remoting/headers/headers_client.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

enum { ANSWER_MS = 5000, HERE_MS = 5000, FIRST_LEVEL = 3 };

static void end(struct held_message *h, bool taken)
{
    struct process_queue *q = h->q;
    assert(h->state == HELD_BUSY && q->busy > 0);
    q->busy--;
    if (taken)
        count_one(&q->k->counts.sent_back);
    if (!taken && q->pop)
        pop_forget(h);
    else if (taken || h->stale || q->leaving)
        handle_ended(h, taken);
    else
        handle_in(h, HERE_MS);
}

/* Returns the message whose properties a retry gets. */
static const crocket_message *source_of(const struct held_message *h)
{
    return h->original ? h->original : h->m;
}

/* ---- the number and the delays of retries ---- */

void retry_rule_take(crocket_consumer *k, const struct rem_command *response)
{
    struct str rule = rem_ext(response, RETRY_RULE_FIELD);
    if (rule.len >= sizeof k->retry_rule) /* the last delay that fits repeats */
        for (rule.len = sizeof k->retry_rule - 1; rule.len && rule.ptr[rule.len] != '/';)
            rule.len--;
    k->retry_rule[str_put(&(char *){k->retry_rule}, rule).len] = '\0';
}

int64_t retry_left(const struct held_message *h, int32_t usual)
{
    int32_t most = h->q->k->part.conf.maxReconsumeTimes;
    most = most < 0 ? retry_rule_times(str_from(h->q->k->retry_rule)) : most;
    most = most < 0 ? usual : most;
    return most < 0 ? INT64_MAX : (int64_t)most - h->m->reconsume_times;
}

int64_t retry_delay_ms(const struct held_message *h, int64_t usual)
{
    int64_t ms = retry_rule_delay_ms(str_from(h->q->k->retry_rule), msg_retries_plus(h->m->reconsume_times, 1));
    return ms < 0 ? usual : ms ? ms : 1;
}

/* A broker takes RETRIES_OF_CLIENTS for a default, so it gets another number with the same effect. */
static int32_t retries_for_broker(const struct held_message *h)
{
    int32_t most = h->q->k->part.conf.maxReconsumeTimes;
    return most != RETRIES_OF_CLIENTS ? most : source_of(h)->reconsume_times >= most ? most - 1 : most + 1;
}

/* ---- sending to any broker ---- */

/* Returns whether the group's offset may pass the message. */
static bool is_taken(const struct rem_command *answer)
{
    return answer && rem_status_is_safe(rem_send_status(answer->code));
}

static void bury_again(struct net_loop *l, struct net_timer *t)
{
    retry_bury(LIST_ENTRY(t, struct held_message, again));
}

static void sent(void *arg, const struct rem_command *answer, const char *why)
{
    struct held_message *h = arg;
    if (is_taken(answer) || h->compression == 0 || h->stale || h->q->leaving) {
        end(h, is_taken(answer));
        return;
    }
    h->q->busy--;
    h->state = HELD_WAITING; /* the timer keeps it from the application */
    h->again.fn = bury_again;
    net_timer_set(consumer_loop(h->q->k), &h->again, HERE_MS);
}

/* Returns the id that the message had when it was received: a handler that sends it again gives it a new one. */
static const char *id_of(const struct held_message *h)
{
    return crocket_message_get(source_of(h), MSG_PROP_UNIQ_KEY);
}

static void write_properties(const struct held_message *h, int32_t times, int32_t most, struct buf *out)
{
    static const char *const ours[] = {MSG_PROP_ORIGIN_MESSAGE_ID, MSG_PROP_RETRY_TOPIC,    "RECONSUME_TIME",
                                       "MAX_RECONSUME_TIMES",      MSG_PROP_TRAN_MSG,       MSG_PROP_DELAY,
                                       MSG_PROP_TIMER_DELIVER_MS,  MSG_PROP_TIMER_DELAY_MS, MSG_PROP_POP_CK,
                                       MSG_PROP_FIRST_POP_TIME,    MSG_PROP_MULTI_DISPATCH, MSG_PROP_MULTI_OFFSET};
    const crocket_message *m = source_of(h);
    const char *name, *value, *origin = crocket_message_get(m, MSG_PROP_ORIGIN_MESSAGE_ID);
    for (size_t at = 0; crocket_message_next(m, &at, &name, &value);) {
        bool own = false;
        for (size_t i = 0; i < sizeof ours / sizeof ours[0]; i++)
            own |= strcmp(name, ours[i]) == 0;
        if (!own)
            msg_property_add(out, str_from(name), str_from(value));
    }
    msg_property_add(out, STR_LIT(MSG_PROP_ORIGIN_MESSAGE_ID), str_from(origin ? origin : id_of(h)));
    msg_property_add(out, STR_LIT(MSG_PROP_RETRY_TOPIC), str_from(m->topic));
    msg_property_add_i64(out, STR_LIT("RECONSUME_TIME"), times);
    if (most >= 0)
        msg_property_add_i64(out, STR_LIT("MAX_RECONSUME_TIMES"), most);
    msg_property_add_i64(out, STR_LIT(MSG_PROP_DELAY),
                         h->level > 0 ? h->level : msg_retries_plus(m->reconsume_times, FIRST_LEVEL));
    failure_reason_set(out, str_from(h->reason));
}

/* Chooses a broker other than the one that has the message, if possible. */
static const struct core_broker *choose(const struct process_queue *q, const struct route *r)
{
    const struct core_broker *own = broker_with(q->k->part.core, q->queue);
    for (size_t i = 0; r && i < r->to_count; i++)
        if (r->to[i].broker != own && broker_server(r->to[i].broker, ROUTE_MASTER_ID))
            return r->to[i].broker;
    return own;
}

static void send_anywhere(struct held_message *h, call_fn *fn)
{
    const crocket_consumer *k = h->q->k;
    const crocket_message *m = source_of(h);
    int32_t times = msg_retries_plus(m->reconsume_times, 1), most = h->level < 0 ? 0 : retries_for_broker(h);
    struct buf topic = {0}, properties = {0};
    buf_add_lit(&topic, RETRY_PREFIX);
    buf_add_str(&topic, k->data.group);
    write_properties(h, times, most, &properties);
    const struct core_broker *to = choose(h->q, route_now(k->part.core, buf_str(&topic)));
    const struct send_req header = {
        .producer_group = STR_LIT("CLIENT_INNER_PRODUCER"),
        .topic = buf_str(&topic),
        .default_topic = str_from(k->part.conf.createTopicKey),
        .default_topic_queue_nums = 1,
        .queue_id = -1,
        .sys_flag = (m->sys_flag & MSG_FLAG_MULTI_TAGS) | h->compression,
        .born_timestamp = m->born_ms,
        .flag = m->flag,
        .properties = buf_str(&properties),
        .reconsume_times = times,
        .max_reconsume_times = most,
        .logical = true,
        .bname = to ? str_from(to->name) : STR_NULL,
    };
    call_server(NULL, to ? broker_server(to, ROUTE_MASTER_ID) : NULL,
                &(struct question){REQ_SEND_MESSAGE_V2, &send_req_v2_schema, &header, str_make(h->m->body, h->m->size)},
                ANSWER_MS, fn, h);
    buf_free(&topic);
    buf_free(&properties);
}

static void begin_retry(struct held_message *h, int32_t level)
{
    h->state = HELD_BUSY;
    h->level = level;
    h->q->busy++;
}

void retry_bury(struct held_message *h)
{
    begin_retry(h, -1);
    send_anywhere(h, sent);
}

/* ---- sending back to the broker that has the message ---- */

static bool is_of_static_topic(const struct held_message *h)
{
    return logic_queue_is_broker(str_from(h->q->queue->broker_name));
}

static void ask_back(struct held_message *h, const char *id, call_fn *fn)
{
    const crocket_consumer *k = h->q->k;
    call_server(NULL, queue_server(h->q, false, ROUTE_MASTER_ID),
                QUESTION_OF(h->q->queue, REQ_CONSUMER_SEND_MSG_BACK, send_back_req, .offset = h->m->physical_offset,
                            .group = k->data.group, .delay_level = h->level, .origin_msg_id = str_from(id),
                            .origin_topic = str_from(h->m->topic), .max_reconsume_times = retries_for_broker(h),
                            .failure_reason = str_from(h->reason)),
                ANSWER_MS, fn, h);
}

static void taken_back(void *arg, const struct rem_command *answer, const char *why)
{
    struct held_message *h = arg;
    if (answer && answer->code == RESP_SUCCESS)
        end(h, true);
    else
        send_anywhere(h, sent);
}

void retry_send_back(struct held_message *h, int32_t level)
{
    begin_retry(h, level);
    if (is_of_static_topic(h))
        send_anywhere(h, sent);
    else
        ask_back(h, id_of(h), taken_back);
}

/* ---- taking a message from a handler that runs for too long ---- */

static void take_over(struct held_message *h);

static void take_over_again(struct net_loop *l, struct net_timer *t)
{
    take_over(LIST_ENTRY(t, struct held_message, again));
}

static void taken_over(void *arg, const struct rem_command *answer, const char *why)
{
    struct held_message *h = arg;
    bool taken = is_taken(answer);
    if (taken || h->stale || h->q->leaving) {
        end(h, taken);
        return;
    }
    h->q->busy--;
    h->state = HELD_WAITING;
    h->again.fn = take_over_again;
    net_timer_set(consumer_loop(h->q->k), &h->again, HERE_MS);
}

/* Sends the message back without reading its properties, as the handler may be changing them. */
static void take_over(struct held_message *h)
{
    char in_batch[24]; /* the broker takes this as the message with that queue offset */
    snprintf(in_batch, sizeof in_batch, "@%lld", (long long)h->offset);
    begin_retry(h, FIRST_LEVEL);
    if (is_of_static_topic(h))
        send_anywhere(h, taken_over);
    else
        ask_back(h, h->is_of_batch ? in_batch : h->m->offset_id, taken_over);
}

void retry_overdue(struct process_queue *q, int64_t now_ms)
{
    const struct client_conf *conf = &q->k->part.conf;
    struct held_message *h = list_empty(&q->held) ? NULL : LIST_ENTRY(q->held.next, struct held_message, node);
    int64_t begun = h ? atomic_load(&h->begun_ms) : 0;
    if (begun == 0 || now_ms - begun <= (int64_t)conf->consumeTimeout * 60000)
        return;
    struct held_message *other = calloc(1, sizeof *other);
    if (other == NULL)
        return;
    LOG_LIMITED(
        LOG_WARN, "consumer",
        "group %s has not acknowledged a message for %d minutes: message %lld of queue %d of topic %s is delivered again",
        q->k->part.group, (int)conf->consumeTimeout, (long long)h->offset, q->queue->id, q->queue->topic);
    other->m = crocket_message_keep(h->m);
    other->original = h->original ? crocket_message_keep(h->original) : NULL;
    other->offset = h->offset;
    other->open = h->open;
    other->is_of_batch = h->is_of_batch;
    other->reason = str_dupz(STR_LIT("the consumer has reported no result within consumeTimeout"));
    held_drop(h);
    process_queue_add_first(q, other);
    take_over(other);
}
