/*
 * Consuming by pop: the broker assigns queues, often all of them to each member, and hides a message while a member
 * works on it. So a member that hangs delays no other, and this client needs no offsets. Each message is acknowledged
 * by its handle. A message that failed is hidden longer each time, and finally becomes a dead letter.
 *
 * An open pop cannot be taken back, and may bring messages at any time. So it waits at the broker only while this member
 * has plenty of room (intake.h). Otherwise a notification waits there, which takes nothing, and a pop follows when there
 * is room for it.
 *
 * Each queue has one such request. A pop brings at most 32 messages, so from a backlog extra pops are open beside it. Those
 * do not wait at the broker: none is left when the backlog ends, or when it finds its queue locked by another pop.
 */
#include "sdk/consumer/consumer.h"

#include "base/log.h"
#include "base/minmax.h"
#include "message/delay_level.h"
#include "message/pop_handle.h"
#include "os/clock.h"
#include "wire/remoting/headers/headers_client.h"
#include <stdlib.h>

enum {
    WAIT_MS = 15000, /* time for which a pop may wait at the broker */
    ANSWER_MS = 25000,
    BATCH_MAX = 32,
    POPS_MAX = 16,       /* open for one queue */
    RESERVED_MS = 1000,  /* a broker that does not respond keeps room from the others for so long */
    WAITED_MS = 50,      /* a notification that took so long has waited for a message, and does not spin */
    TRANSFER_MS = 3000,  /* a response should take no longer, since renewals wait behind it */
    SMALL_BYTES = 16384, /* the time of such a response says nothing about the link */
};

/* ---- requests about a popped message ---- */

/* Where messages were popped. */
struct pop_source {
    struct server *server;
    const char *broker_name;
    struct str group, topic;
    int64_t timeout_ms;
};

/* Fills in the header of a request that acknowledges a popped message or hides it longer. Returns false if the handle
 * is invalid. */
static bool write_place(struct str group, struct str handle, struct str topic, struct ack_req *out,
                        struct buf *real_topic)
{
    struct pop_handle h;
    if (!pop_handle_parse(handle, &h) || h.queue_id < 0)
        return false;
    *out = (struct ack_req){.consumer_group = group, .extra_info = handle, .queue_id = h.queue_id, .offset = h.offset};
    if (h.kind == POP_NORMAL)
        buf_add_str(real_topic, topic);
    else
        pop_retry_topic(real_topic, topic, group, h.kind);
    out->topic = buf_str(real_topic);
    return buf_ok(real_topic);
}

/* Ignores the answer: if the request failed, the message is delivered again. */
static void hidden(void *core, const struct rem_command *answer, const char *why)
{
    core_count_awaited(core, -1);
}

/* Sends the result for a message, as a call of `owner`. */
static void ask_source(const struct pop_source *to, struct str handle, struct lease_result result, struct list *owner,
                       call_fn *fn, void *arg)
{
    struct buf real = {0};
    struct ack_req a;
    if (write_place(to->group, handle, to->topic, &a, &real)) {
        const struct change_invisible_req change = {.consumer_group = a.consumer_group,
                                                    .topic = a.topic,
                                                    .queue_id = a.queue_id,
                                                    .extra_info = a.extra_info,
                                                    .offset = a.offset,
                                                    .invisible_time = result.hide_ms,
                                                    .suspend = result.is_free,
                                                    .failure_reason = str_from(result.reason)};
        const struct question ack = {REQ_ACK_MESSAGE, &ack_req_schema, &a, STR_NULL, to->broker_name};
        const struct question hide = {REQ_CHANGE_MESSAGE_INVISIBLETIME, &change_invisible_req_schema, &change, STR_NULL,
                                      to->broker_name};
        call_server(owner, to->server, result.hide_ms ? &hide : &ack, to->timeout_ms, fn, arg);
    } else {
        fn(arg, NULL, "its receipt handle cannot be read");
    }
    buf_free(&real);
}

/* Hides a message for another time. A client that ends waits for the response. */
static void hide_at(const struct pop_source *to, struct str handle, struct lease_result result)
{
    if (to->server == NULL)
        return;
    core_count_awaited(to->server->core, 1);
    ask_source(to, handle, result, NULL, hidden, to->server->core);
}

static const struct lease_result GIVEN_BACK = {GIVE_BACK_MS, .is_free = true};

/* ---- fetching ---- */

/* Finds the offset at which the pop began in a message's queue. Without startOffsetInfo it is that of the first message
 * from there. */
static bool find_start(const struct rem_command *answer, const struct msg *m, struct pop_handle *h)
{
    struct str starts = rem_ext(answer, "startOffsetInfo");
    struct msg_view v;
    if (starts.len)
        return pop_start_of(starts, h->kind, h->queue_id, &h->start_offset);
    for (struct str rest = answer->body; rest.len && msg_decode((const uint8_t *)rest.ptr, rest.len, &v) == MSG_OK;
         rest = str_skip(rest, v.size)) {
        h->start_offset = v.m.queue_offset;
        if (v.m.queue_id == m->queue_id && str_eq(v.m.topic, m->topic))
            return true;
    }
    return false;
}

bool pop_read_times(const struct rem_command *answer, struct pop_handle *out)
{
    return str_to_i64(rem_ext(answer, "popTime"), &out->pop_time) &&
           str_to_i64(rem_ext(answer, "invisibleTime"), &out->invisible_ms) &&
           str_to_i32(rem_ext(answer, "reviveQid"), &out->revive_queue);
}

/* Fills in the receipt handle of a popped message from the header of the answer, and the message's queue and offset. */
static bool make_handle(const struct rem_command *answer, struct str broker_name, const struct msg *m,
                        struct pop_handle *out)
{
    *out = (struct pop_handle){
        .broker_name = broker_name, .kind = pop_kind_of(m->topic), .queue_id = m->queue_id, .offset = m->queue_offset};
    return pop_read_times(answer, out) && find_start(answer, m, out);
}

/* Writes the receipt handle of a popped message: messages of retry topics contain it, for others it is built from the
 * answer. Returns false if there is none. */
static bool write_handle(const struct rem_command *answer, const char *broker_name, const struct msg *m,
                         struct buf *out)
{
    struct str own = msg_property(m->properties, STR_LIT(MSG_PROP_POP_CK));
    struct pop_handle h;
    if (own.len)
        buf_add_str(out, own);
    else if (make_handle(answer, str_from(broker_name), m, &h))
        pop_handle_write(out, &h);
    return out->len && buf_ok(out);
}

static void take_message(struct process_queue *q, const struct rem_command *answer, const struct msg *m)
{
    struct buf text = {0};
    if (write_handle(answer, q->queue->broker_name, m, &text))
        pull_take_message(q, m, buf_str(&text));
    else
        LOG_LIMITED(
            LOG_WARN, "consumer",
            "message %lld of topic %s comes again later: the response of broker %s has no receipt handle for it",
            (long long)m->queue_offset, q->queue->topic, q->queue->broker_name);
    buf_free(&text);
}

static int32_t pop_size(const struct process_queue *q)
{
    int32_t wanted = q->k->part.conf.pullBatchSize;
    return wanted && wanted < BATCH_MAX ? wanted : BATCH_MAX;
}

/* While the broker has more messages, a full response allows two pops and a shorter one allows one. So the open pops
 * double in each round trip, and each that brings nothing is one less. Large responses allow none, since those to other
 * requests would wait behind them. */
static void add_credit(struct process_queue *q, const struct rem_command *answer, int32_t messages)
{
    int64_t rest, size = pop_size(q);
    if (!str_to_i64(rem_ext(answer, "restNum"), &rest) || rest <= 0 || messages == 0 || answer->body.len > PULL_BYTES) {
        q->pop_credit = 0;
        return;
    }
    int most = rest < POPS_MAX * size ? (int)((rest + size - 1) / size) : POPS_MAX;
    int credit = q->pop_credit + (messages < size ? 1 : 2);
    q->pop_credit = credit < most ? credit : most;
}

static void take_response(struct process_queue *q, const struct rem_command *answer)
{
    struct str body = answer->body;
    int32_t messages = 0;
    retry_rule_take(q->k, answer);
    for (struct msg_view v; body.len && msg_decode((const uint8_t *)body.ptr, body.len, &v) == MSG_OK; messages++) {
        body = str_skip(body, v.size);
        take_message(q, answer, &v.m);
    }
    add_credit(q, answer, messages);
    q->is_drained = str_eqz(rem_ext(answer, "restNum"), "0");
}

static void measure_link(struct process_queue *q, struct str body)
{
    int64_t messages = 0;
    struct msg_view v;
    for (struct str rest = body; rest.len && msg_decode((const uint8_t *)rest.ptr, rest.len, &v) == MSG_OK; messages++)
        rest = str_skip(rest, v.size);
    int64_t took_ms = max_i64(clock_mono_ms() - q->pulled_ms, 1);
    int64_t room = body.len <= SMALL_BYTES ? BATCH_MAX : messages * TRANSFER_MS / took_ms;
    q->link_room = (int32_t)max_i64(min_i64(room, BATCH_MAX), 1);
}

/* On a slow link, the time of many large messages would be over before they arrive. A worker begins with one. */
static int32_t size_for_link(const struct process_queue *q)
{
    if (q->link_room)
        return (int32_t)min_i64(pop_size(q), q->link_room);
    return q->k->part.conf.popRenewLimit ? 1 : pop_size(q);
}

static bool is_result(const struct rem_command *answer)
{
    return answer && (answer->code == RESP_SUCCESS || answer->code == RESP_POLLING_TIMEOUT ||
                      answer->code == RESP_PULL_NOT_FOUND);
}

static void popped(void *arg, const struct rem_command *answer, const char *why)
{
    struct process_queue *q = arg;
    q->pulling = false;
    intake_release(q);
    if (answer && answer->code == RESP_SUCCESS) {
        pull_answered(q, true);
        measure_link(q, answer->body);
        take_response(q, answer);
    } else if (is_result(answer)) {
        pull_answered(q, false);
        q->is_drained = true;
        q->lacks_notifications = false; /* it is asked again from time to time */
    } else {
        q->pop_credit = 0;
        if (answer)
            pull_refused(q, answer);
        else
            pull_failed(q, why);
    }
    q->hidden_ms = 0;
    intake_go_on(q->k);
    pull_next(q);
}

/* A pop follows whatever the response says: it reports failures, and finds messages that a notification overlooks. */
static void notified(void *arg, const struct rem_command *answer, const char *why)
{
    struct process_queue *q = arg;
    q->pulling = false;
    if (answer == NULL) {
        pull_failed(q, why);
        return;
    }
    q->lacks_notifications = answer->code != RESP_SUCCESS || rem_ext(answer, "hasMsg").len == 0;
    q->is_drained = q->lacks_notifications;
    if (clock_mono_ms() - q->pulled_ms >= WAITED_MS)
        q->idle = 0;
    pull_next(q);
}

/* Only the long poll reports a failure and pauses, or one lost connection would double the pause several times. */
static void popped_extra(void *arg, const struct rem_command *answer, const char *why)
{
    struct process_queue *q = arg;
    q->extra_pops--;
    core_count_awaited(q->k->part.core, -1);
    if (answer && answer->code == RESP_SUCCESS) {
        take_response(q, answer);
        intake_go_on(q->k);
    } else if (!is_result(answer)) {
        q->pop_credit = 0;
    }
    pull_next(q);
}

/* A pop cannot be taken back: it waits at the broker even when its consumer has left. Without this its messages would stay
 * hidden for the whole invisible time. */
static void popped_for_nobody(void *source, const struct rem_command *answer, const char *why)
{
    const struct pop_source *from = source;
    struct str body = answer && answer->code == RESP_SUCCESS ? answer->body : STR_NULL;
    for (struct msg_view v; body.len && msg_decode((const uint8_t *)body.ptr, body.len, &v) == MSG_OK;
         body = str_skip(body, v.size)) {
        struct buf handle = {0};
        if (write_handle(answer, from->broker_name, &v.m, &handle))
            hide_at(from, buf_str(&handle), GIVEN_BACK);
        buf_free(&handle);
    }
}

/* Its response comes at once, so a client that ends waits for it. */
static void popped_extra_for_nobody(void *source, const struct rem_command *answer, const char *why)
{
    const struct pop_source *from = source;
    popped_for_nobody(source, answer, why);
    core_count_awaited(from->server->core, -1);
}

/* Returns a source with copies of the names, in one block; NULL if out of memory. */
static struct pop_source *copy_source(const struct process_queue *q, struct server *s)
{
    struct str group = q->k->data.group, topic = str_from(q->queue->topic), broker = str_from(q->queue->broker_name);
    struct pop_source *copy = calloc(1, sizeof *copy + group.len + topic.len + broker.len + 1);
    if (copy == NULL)
        return NULL;
    char *at = (char *)(copy + 1);
    *copy = (struct pop_source){.server = s, .timeout_ms = q->k->part.conf.mqClientApiTimeout};
    copy->group = str_put(&at, group);
    copy->topic = str_put(&at, topic);
    copy->broker_name = str_put(&at, broker).ptr;
    return copy;
}

/* Java's brokers and older releases take every mode but the first for the end of the queue. */
static int32_t init_mode_of(const struct client_conf *conf)
{
    enum { FROM_MIN, FROM_MAX, FROM_NAMED_MAX };
    if (conf->consumeFromWhere == CONSUME_FROM_FIRST)
        return FROM_MIN;
    return conf->names_start ? FROM_NAMED_MAX : FROM_MAX;
}

static void send_pop(struct process_queue *q, int32_t size, int64_t wait_ms, call_fn *answered, call_fn *late)
{
    const struct client_conf *conf = &q->k->part.conf;
    if (q->pop_credit)
        q->pop_credit--;
    call_server_or(&q->calls, q->server,
                   QUESTION_OF(q->queue, REQ_POP_MESSAGE, pop_req, .consumer_group = q->k->data.group,
                               .topic = str_from(q->queue->topic), .queue_id = q->queue->id, .max_msg_nums = size,
                               .invisible_time = conf->popInvisibleTime, .poll_time = wait_ms,
                               .born_time = clock_wall_ms(), .init_mode = init_mode_of(conf),
                               .exp_type = q->topic->data.type, .exp = q->topic->data.expression),
                   ANSWER_MS, answered, q, late, copy_source(q, q->server));
}

bool pop_has_room(const struct process_queue *q)
{
    int64_t open = q->pulling + q->extra_pops;
    return open < POPS_MAX && q->count + open * pop_size(q) <= q->k->pop_limits.messages;
}

static void send_notification(struct process_queue *q)
{
    call_server(&q->calls, q->server,
                QUESTION_OF(q->queue, REQ_NOTIFICATION, notification_req, .consumer_group = q->k->data.group,
                            .topic = str_from(q->queue->topic), .queue_id = q->queue->id, .poll_time = WAIT_MS,
                            .born_time = clock_wall_ms(), .exp_type = q->topic->data.type,
                            .exp = q->topic->data.expression),
                ANSWER_MS, notified, q);
}

static void ask_for_messages(struct process_queue *q)
{
    int32_t size = pop_size(q);
    bool has_plenty = intake_has_plenty(q->k, q->k->intake.queues * size);
    bool notifies = !has_plenty && q->is_drained && !q->lacks_notifications;
    if (!has_plenty && !notifies && (size = intake_reserve(q, size_for_link(q))) == 0)
        return;
    q->pulling = true;
    q->pulled_ms = clock_mono_ms();
    q->hidden_ms = 0;
    if (notifies) {
        send_notification(q);
    } else if (has_plenty || q->is_drained) {
        intake_release(q); /* an idle broker must not keep room from a busy one; a surplus is given back */
        send_pop(q, size, WAIT_MS, popped, popped_for_nobody);
    } else {
        q->hidden_ms = q->pulled_ms;
        send_pop(q, size, 0, popped, popped_for_nobody);
    }
}

void pop(struct process_queue *q, struct server *s)
{
    if (s != q->server) /* the former master may never respond */
        pull_cancel(q);
    q->server = s;
    if (!q->pulling)
        ask_for_messages(q);
    while (q->pop_credit && pop_has_room(q) && intake_has_plenty(q->k, (q->extra_pops + 1) * BATCH_MAX)) {
        q->extra_pops++;
        core_count_awaited(s->core, 1);
        send_pop(q, pop_size(q), 0, popped_extra, popped_extra_for_nobody);
    }
}

void pop_look(struct process_queue *q, int64_t now_ms)
{
    intake_look(q->k, now_ms);
    leases_look(q, now_ms);
    if (q->leaving) {
        queue_leave_soon(q);
        return;
    }
    if (now_ms - q->pulled_ms >= RESERVED_MS)
        intake_release(q);
    if ((q->full || q->pop_credit) && q->again.heap_index == 0)
        queue_go_on_in(q, 0);
}

/* ---- results ---- */

static struct pop_source source_of(const struct process_queue *q)
{
    return (struct pop_source){queue_server(q, false, ROUTE_MASTER_ID), q->queue->broker_name, q->k->data.group,
                               str_from(q->queue->topic), q->k->part.conf.mqClientApiTimeout};
}

void pop_ask(struct process_queue *q, struct str handle, struct lease_result result, call_fn *fn, void *arg)
{
    const struct pop_source to = source_of(q);
    ask_source(&to, handle, result, NULL, fn, arg);
}

void pop_tell(struct process_queue *q, struct str handle, struct lease_result result)
{
    if (result.hide_ms == 0 && acks_keep(q, handle))
        return;
    const struct pop_source to = source_of(q);
    if (result.hide_ms)
        hide_at(&to, handle, result);
    else
        ask_source(&to, handle, result, &q->acks.calls, acks_answered, q);
}

void pop_acknowledge_unwanted(struct process_queue *q, struct str handle)
{
    pop_tell(q, handle, (struct lease_result){0});
}

void pop_give_back(struct held_message *h)
{
    lease_end(h, GIVEN_BACK);
}

void pop_forget(struct held_message *h)
{
    if (!h->stale)
        process_queue_remove(h->q, h);
    h->stale = true;
    handle_ended(h, false);
}

void pop_failed(struct held_message *h, int32_t level, int64_t after_ms)
{
    enum { FIRST_LEVEL = 3 };
    if (level < 0 || retry_left(h, POP_RETRIES) <= 0) {
        retry_send_back(h, -1);
        return;
    }
    int64_t ms = after_ms;
    if (ms == 0 && level)
        ms = delay_level_default_ms(level);
    else if (ms == 0)
        ms = retry_delay_ms(h, delay_level_default_ms(msg_retries_plus(h->m->reconsume_times, FIRST_LEVEL)));
    lease_end(h, (struct lease_result){ms, .reason = h->reason});
    pop_forget(h);
}
