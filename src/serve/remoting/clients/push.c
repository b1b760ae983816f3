/*
 * Sends requests of the broker to its clients. Any thread may do that: header fields and body are copied, and sent on
 * the event loop of the client's connection, where the answer is passed to a callback.
 */
#include "serve/remoting/broker_face_int.h"

#include "broker/transaction/transaction.h"
#include "wire/remoting/call.h"
#include "wire/remoting/headers/headers_admin.h"
#include "wire/remoting/headers/headers_client.h"
#include <stdio.h>
#include <stdlib.h>

enum {
    OPERATOR_TIMEOUT_MS = 10000,
    REPLY_TIMEOUT_MS = 10000,
    STATUS_TIMEOUT_MS = 5000,
};

/* ---- sending requests to clients ---- */

struct push {
    struct net_task task;
    struct net_ref to;
    struct rem_frame frame; /* header fields of the request */
    struct rem_copy request;
    int64_t timeout_ms;
    rem_done_fn done; /* NULL: a one-way request */
    void *arg;
};

static void push_end(struct push *p, enum rem_lost lost, const char *why)
{
    if (lost && p->done)
        p->done(p->arg, NULL, lost, why);
    buf_free(&p->request.text);
    free(p);
}

static void write_out(struct net_loop *loop, struct net_task *t)
{
    struct push *p = LIST_ENTRY(t, struct push, task);
    struct rem_call call;
    if (!rem_call_begin(&call, p->to, p->request.code, p->done == NULL)) {
        push_end(p, REM_CLOSED, "the connection is closed");
        return;
    }
    rem_frame_fields(&call.frame, rem_copy_fields(&p->request));
    rem_call_send(&call, rem_copy_body(&p->request), p->timeout_ms, p->done, p->arg);
    push_end(p, REM_ANSWERED, NULL);
}

/* Begins a request to a client. Returns NULL if memory runs out; push_send accepts this, and reports the failure. */
static struct push *push_new(struct net_ref to, int32_t code)
{
    struct push *p = calloc(1, sizeof *p);
    if (p == NULL)
        return NULL;
    p->task.fn = write_out;
    p->to = to;
    rem_copy_begin(&p->request, &p->frame, code);
    return p;
}

/* Sends a request to a client. `done` is called exactly once, on the event loop of the connection, unless memory ran
 * out. */
static void push_send(struct push *p, struct str body, int64_t timeout_ms, rem_done_fn done, void *arg)
{
    if (p == NULL) {
        if (done)
            done(arg, NULL, REM_NO_MEMORY, "out of memory");
        return;
    }
    p->timeout_ms = timeout_ms;
    p->done = done;
    p->arg = arg;
    if (rem_copy_end(&p->request, body))
        net_loop_post(p->to.loop, &p->task);
    else
        push_end(p, REM_NO_MEMORY, "out of memory");
}

static void push_notice(struct net_ref to, int32_t code, const struct rem_schema *schema, const void *header,
                        struct str body)
{
    struct push *p = push_new(to, code);
    if (p)
        rem_schema_write(schema, header, &p->frame);
    push_send(p, body, 0, NULL, NULL);
}

void face_write_field(struct rem_frame *f, const struct client_field *field)
{
    char name[128];
    for (size_t i = 0; i < field->name.len; i++)
        if ((unsigned char)field->name.ptr[i] < ' ' || field->name.ptr[i] == '"' || field->name.ptr[i] == '\\')
            return;
    if (field->name.len == 0 || field->name.len >= sizeof name)
        return;
    snprintf(name, sizeof name, "%.*s", STR_ARG(field->name));
    rem_frame_str(f, name, field->value);
}

/* ---- requests that clients do not answer ---- */

/* A notice that the members of a group have changed. It is smaller than a struct push, because there are many: when
 * the consumers of a large group start, each one is notified of every other. */
struct notice {
    struct net_task task;
    struct net_ref to;
    size_t len;
    char group[];
};

static void send_notice(struct net_loop *loop, struct net_task *task)
{
    struct notice *n = LIST_ENTRY(task, struct notice, task);
    struct rem_call call;
    if (rem_call_begin(&call, n->to, REQ_NOTIFY_CONSUMER_IDS_CHANGED, true)) {
        rem_frame_str(&call.frame, "consumerGroup", str_make(n->group, n->len));
        rem_call_send(&call, STR_NULL, 0, NULL, NULL);
    }
    free(n);
}

static void consumer_ids_changed(struct net_ref to, struct str group)
{
    struct notice *n = malloc(sizeof *n + group.len);
    if (n == NULL)
        return;
    *n = (struct notice){.task = {.fn = send_notice}, .to = to, .len = group.len};
    memcpy(n->group, group.ptr, group.len);
    net_loop_post(to.loop, &n->task);
}

static void check_transaction(struct net_ref to, const struct transaction_question *q)
{
    char id[56];
    const struct msg *m = q->half;
    struct str key = msg_property(m->properties, STR_LIT(MSG_PROP_UNIQ_KEY));
    struct check_transaction_req header = {
        .topic = STR_LIT(TRANSACTION_HALF_TOPIC),
        .tran_state_table_offset = m->queue_offset,
        .commit_log_offset = m->physical_offset,
        .msg_id = key,
        .transaction_id = key,
        .offset_msg_id = str_make(id, msg_id_format(id, &m->store_host, m->physical_offset)),
        .bname = q->broker_name,
    };
    struct buf record = {0};
    uint8_t *at = buf_extend(&record, msg_record_size(m));
    if (at) {
        msg_encode(at, m);
        msg_patch(at, m->queue_offset, m->physical_offset, m->store_time);
        push_notice(to, REQ_CHECK_TRANSACTION_STATE, &check_transaction_req_schema, &header, buf_str(&record));
    }
    buf_free(&record);
}

static void write_offset_map(struct jw *w, const struct queue_offset *queues, size_t n)
{
    jw_begin_object(w);
    jw_key(w, STR_LIT("offsetTable"));
    queue_offsets_write(w, queues, n);
    jw_end_object(w);
}

/* Writes offsets as a list for C++ clients. Other clients read a map. */
static void write_offset_list(struct jw *w, const struct queue_offset *queues, size_t n)
{
    jw_begin_object(w);
    jw_karray(w, "offsetTable");
    for (size_t i = 0; i < n; i++)
        jw_object(w, JW("brokerName", queues[i].queue.broker_name), JW("offset", queues[i].offset),
                  JW("queueId", queues[i].queue.id), JW("topic", queues[i].queue.topic));
    jw_end_array(w);
    jw_end_object(w);
}

static void reset_offsets(struct net_ref to, const struct offsets_told *told)
{
    struct buf body = {0};
    struct jw w = jw_to(&body);
    /* As in RocketMQ, a tool can say that clients are in C++; those that are in Java know better. */
    if (told->language == REM_LANG_CPP || (told->tool_language == REM_LANG_CPP && told->language != REM_LANG_JAVA))
        write_offset_list(&w, told->queues, told->queue_count);
    else
        write_offset_map(&w, told->queues, told->queue_count);
    const struct reset_offset_req header = {
        .group = told->group,
        .topic = told->topic,
        .queue_id = -1,
        .offset = told->offset,
        .timestamp = told->timestamp,
        .is_force = told->is_force,
    };
    if (buf_ok(&body))
        push_notice(to, REQ_RESET_CONSUMER_CLIENT_OFFSET, &reset_offset_req_schema, &header, buf_str(&body));
    buf_free(&body);
}

/* Go's client obeys after 10 s. With a second request meanwhile, it would consume the queue twice at once. */
static int64_t reset_pause_ms(uint8_t language)
{
    return language == REM_LANG_GO ? 10000 : 0;
}

static void unsubscribe_lite(struct net_ref to, struct str client_id, struct str group, struct str lite_topic)
{
    push_notice(to, REQ_NOTIFY_UNSUBSCRIBE_LITE, &unsubscribe_lite_req_schema,
                &(struct unsubscribe_lite_req){lite_topic, group, client_id}, STR_NULL);
}

/* ---- requests that clients answer ---- */

struct client_question {
    client_done_fn done;
    void *arg;
};

static void tell_lost(client_done_fn done, void *arg, enum client_outcome outcome, const char *why)
{
    done(arg, &(struct client_answer){.outcome = outcome, .text = str_from(why)});
}

/* Creates a request that a client has to answer. If memory runs out, calls `done` with an error and returns NULL. */
static struct client_question *question_new(client_done_fn done, void *arg)
{
    struct client_question *q = malloc(sizeof *q);
    if (q)
        *q = (struct client_question){done, arg};
    else
        tell_lost(done, arg, CLIENT_LOST, "out of memory");
    return q;
}

static void client_answered(void *arg, const struct rem_command *response, enum rem_lost lost, const char *why)
{
    struct client_question *q = arg;
    struct client_field fields[REM_MAX_EXT];
    if (response == NULL) {
        tell_lost(q->done, q->arg, lost == REM_TIMED_OUT ? CLIENT_TIMED_OUT : CLIENT_LOST, why);
        free(q);
        return;
    }
    for (uint32_t i = 0; i < response->n_ext; i++)
        fields[i] = (struct client_field){response->ext[i].key, response->ext[i].value};
    q->done(q->arg, &(struct client_answer){
                        .outcome = response->code == RESP_SUCCESS ? CLIENT_ANSWERED : CLIENT_REFUSED,
                        .code = refusal_of_code(response->code),
                        .text = response->remark,
                        .extra = {fields, response->n_ext, response->body},
                    });
    free(q);
}

static void push_reply(struct net_ref to, const struct reply_push *reply, client_done_fn done, void *arg)
{
    struct client_question *q = question_new(done, arg);
    const struct msg *m = reply->m;
    if (q == NULL)
        return;
    struct push *p = push_new(to, REQ_PUSH_REPLY_MESSAGE_TO_CLIENT);
    const struct push_reply_req header = {
        .producer_group = reply->producer_group,
        .topic = m->topic,
        .default_topic = reply->default_topic,
        .default_topic_queue_nums = reply->default_topic_queue_nums,
        .queue_id = m->queue_id,
        .sys_flag = m->sys_flag,
        .born_timestamp = m->born_time,
        .flag = m->flag,
        .properties = m->properties,
        .reconsume_times = m->reconsume_times,
        .unit_mode = reply->unit_mode,
        .born_host = reply->born_host,
        .store_host = reply->store_host,
        .store_timestamp = m->store_time,
    };
    if (p)
        rem_schema_write(&push_reply_req_schema, &header, &p->frame);
    push_send(p, m->body, REPLY_TIMEOUT_MS, client_answered, q);
}

/* Sends an operator's request to a client, with the header fields of the broker and those of the operator's request
 * that the broker does not set. */
static void push_question(struct net_ref to, int32_t code, const struct client_field *own, size_t count,
                          const struct client_extra *extra, struct str body, struct client_question *q)
{
    struct push *p = push_new(to, code);
    for (size_t i = 0; p && i < count; i++)
        face_write_field(&p->frame, &own[i]);
    for (size_t i = 0; p && i < extra->field_count; i++) {
        bool given = false;
        for (size_t k = 0; k < count; k++)
            given |= !str_is_null(own[k].value) && str_eq(own[k].name, extra->fields[i].name);
        if (!given)
            face_write_field(&p->frame, &extra->fields[i]);
    }
    push_send(p, body, OPERATOR_TIMEOUT_MS, client_answered, q);
}

static void running_info(struct net_ref to, const struct running_info_question *about, client_done_fn done, void *arg)
{
    const struct client_field own[] = {
        {STR_LIT("consumerGroup"), about->group},
        {STR_LIT("clientId"), about->client_id},
        {STR_LIT("jstackEnable"), about->jstack ? STR_LIT("true") : STR_NULL},
    };
    struct client_question *q = question_new(done, arg);
    if (q)
        push_question(to, REQ_GET_CONSUMER_RUNNING_INFO, own, sizeof own / sizeof own[0], &about->extra,
                      about->extra.body, q);
}

static void consume_directly(struct net_ref to, const struct consume_question *about, client_done_fn done, void *arg)
{
    char topic_flag[24], group_flag[24];
    struct str topic = str_make(topic_flag, fmt_i64(topic_flag, about->topic_sys_flag));
    struct str group = str_make(group_flag, fmt_i64(group_flag, about->group_sys_flag));
    const struct client_field own[] = {
        {STR_LIT("consumerGroup"), about->group},
        {STR_LIT("clientId"), about->client_id},
        {STR_LIT("msgId"), about->msg_id},
        {STR_LIT("topic"), about->topic},
        {STR_LIT("brokerName"), about->broker_name},
        {STR_LIT("topicSysFlag"), about->topic_known ? topic : STR_NULL},
        {STR_LIT("groupSysFlag"), about->group_known ? group : STR_NULL},
    };
    struct client_question *q = question_new(done, arg);
    if (q)
        push_question(to, REQ_CONSUME_MESSAGE_DIRECTLY, own, sizeof own / sizeof own[0], &about->extra, about->record,
                      q);
}

/* ---- requests for the offsets of a consumer ---- */

struct status_question {
    consumer_status_fn done;
    void *arg;
};

static void status_came(void *arg, const struct rem_command *response, enum rem_lost lost, const char *why)
{
    struct status_question *q = arg;
    struct arena a = {0};
    struct queue_offset *queues;
    size_t n;
    const struct json *body = response && response->code == RESP_SUCCESS ? json_parse(&a, response->body, NULL) : NULL;
    if (body && queue_offsets_read(&a, json_get(body, "messageQueueTable"), &queues, &n))
        q->done(q->arg, &(struct consumer_status){queues, n});
    else
        q->done(q->arg, NULL);
    arena_free(&a);
    free(q);
}

static void consumer_status(struct net_ref to, struct str group, struct str topic, consumer_status_fn done, void *arg)
{
    struct status_question *q = malloc(sizeof *q);
    if (q == NULL) {
        done(arg, NULL);
        return;
    }
    *q = (struct status_question){done, arg};
    struct push *p = push_new(to, REQ_GET_CONSUMER_STATUS_FROM_CLIENT);
    if (p)
        rem_schema_write(&consumer_status_req_schema, &(struct consumer_status_req){.topic = topic, .group = group},
                         &p->frame);
    push_send(p, STR_NULL, STATUS_TIMEOUT_MS, status_came, q);
}

const struct client_face remoting_client_face = {
    .protocol = "remoting",
    .consumer_ids_changed = consumer_ids_changed,
    .check_transaction = check_transaction,
    .reset_offsets = reset_offsets,
    .reset_pause_ms = reset_pause_ms,
    .unsubscribe_lite = unsubscribe_lite,
    .push_reply = push_reply,
    .running_info = running_info,
    .consume_directly = consume_directly,
    .consumer_status = consumer_status,
};

const struct client_face relayed_sdk_face = {
    .protocol = "grpc_v2",
    .check_transaction = check_transaction,
    .reset_offsets = reset_offsets,
    .unsubscribe_lite = unsubscribe_lite,
    .push_reply = push_reply,
    .running_info = running_info,
    .consume_directly = consume_directly,
    .consumer_status = consumer_status,
};
