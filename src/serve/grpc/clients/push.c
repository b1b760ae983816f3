/* Commands from the broker to SDK clients, sent on their telemetry streams. */
#include "base/json/json.h"
#include "base/list.h"
#include "os/clock.h"
#include "os/host.h"
#include "serve/grpc/clients/clients.h"
#include "serve/grpc/face_int.h"
#include <stdio.h>
#include <stdlib.h>

enum { ANSWER_MS = 10000 };

/* ---- commands without an answer ---- */

static void reset_offsets(struct net_ref to, const struct offsets_told *told)
{
}

static void ask_for_decision(struct net_ref to, const struct transaction_question *q, struct str space)
{
    const struct msg *half = q->half;
    const struct msg_view view = {.m = *half};
    const struct message_delivery d = {
        .space = space,
        .topic = space.len ? str_skip(half->topic, space.len + 1) : half->topic,
        .offset = half->queue_offset,
        .attempt = 1,
    };
    struct arena a = {0};
    struct buf transaction_id = {0};
    char id[MSG_ID_MAX];
    transaction_id_write(&transaction_id, str_make(id, msg_id_format(id, &half->store_host, half->physical_offset)),
                         half->queue_offset, q->broker_name, true);
    const struct pb_recover_orphaned_transaction command = {
        .message = message_out(&a, &view, &d),
        .transaction_id = buf_str(&transaction_id),
    };
    if (command.message)
        grpc_write(
            to, &pb_telemetry_command_type,
            &(struct pb_telemetry_command){.status = &status_ok, .recover_orphaned_transaction_command = &command});
    buf_free(&transaction_id);
    arena_free(&a);
}

static void check_transaction(struct net_ref to, const struct transaction_question *q)
{
    ask_for_decision(to, q, STR_NULL);
}

/* Sends the topic and its namespace as separate fields, because the client's transaction checker knows the topic
 * without a namespace. Some SDKs end the transaction with the names that they get here. */
static void check_transaction_in_namespace(struct net_ref to, const struct transaction_question *q)
{
    struct str rest = q->half->topic, space;
    bool has = str_split(&rest, '%', &space) && rest.len;
    ask_for_decision(to, q, has ? space : STR_NULL);
}

static void unsubscribe_lite(struct net_ref to, struct str client_id, struct str group, struct str lite_topic)
{
    const struct pb_notify_unsubscribe_lite command = {lite_topic};
    grpc_write(to, &pb_telemetry_command_type,
               &(struct pb_telemetry_command){.status = &status_ok, .notify_unsubscribe_lite_command = &command});
}

/* ---- commands that the client answers ---- */

struct telemetry_question {
    struct list node;
    struct net_task task;
    struct net_timer timer;
    struct net_ref to;
    client_done_fn done;
    void *arg;
    struct clients *clients; /* NULL until the command is sent */
    int64_t asked_ms;
    char nonce[24];
    struct buf command; /* encoded command, which the loop of the stream sends */
};

static void end_question(struct telemetry_question *q, const struct client_answer *answer)
{
    q->done(q->arg, answer);
    buf_free(&q->command);
    free(q);
}

static void tell_lost(struct telemetry_question *q, enum client_outcome outcome, const char *why)
{
    end_question(q, &(struct client_answer){.outcome = outcome, .text = str_from(why)});
}

static void too_late(struct net_loop *loop, struct net_timer *t)
{
    struct telemetry_question *q = LIST_ENTRY(t, struct telemetry_question, timer);
    if (clients_forget_question(q->clients, &q->node))
        tell_lost(q, CLIENT_TIMED_OUT, "the client has not answered within 10 seconds");
}

static void ask(struct net_loop *loop, struct net_task *task)
{
    struct telemetry_question *q = LIST_ENTRY(task, struct telemetry_question, task);
    struct grpc_face *f = grpc_role(q->to);
    if (f == NULL) {
        tell_lost(q, CLIENT_LOST, "the client is gone");
        return;
    }
    q->clients = f->clients;
    q->asked_ms = clock_mono_ms();
    clients_keep_question(q->clients, &q->node);
    q->timer.fn = too_late;
    net_timer_set(loop, &q->timer, ANSWER_MS);
    grpc_write_bytes(q->to, buf_str(&q->command));
}

static struct telemetry_question *new_question(struct net_ref to, client_done_fn done, void *arg)
{
    uint64_t nonce; /* any client may answer, so others must not guess it */
    struct telemetry_question *q = calloc(1, sizeof *q);
    if (q == NULL) {
        done(arg, &(struct client_answer){.outcome = CLIENT_LOST, .text = STR_LIT("out of memory")});
        return NULL;
    }
    *q = (struct telemetry_question){.task.fn = ask, .to = to, .done = done, .arg = arg};
    list_init(&q->node);
    host_random(&nonce, sizeof nonce);
    snprintf(q->nonce, sizeof q->nonce, "%llx", (unsigned long long)nonce);
    return q;
}

static void send_question(struct telemetry_question *q, const struct pb_telemetry_command *command)
{
    pb_write(&pb_telemetry_command_type, command, &q->command);
    net_loop_post(q->to.loop, &q->task);
}

static void running_info(struct net_ref to, const struct running_info_question *about, client_done_fn done, void *arg)
{
    struct telemetry_question *q = new_question(to, done, arg);
    if (q == NULL)
        return;
    const struct pb_nonce nonce = {str_from(q->nonce)};
    send_question(q, &(struct pb_telemetry_command){.status = &status_ok, .print_thread_stack_trace_command = &nonce});
}

static void consume_directly(struct net_ref to, const struct consume_question *about, client_done_fn done, void *arg)
{
    struct telemetry_question *q = new_question(to, done, arg);
    struct arena a = {0};
    struct msg_view m;
    if (q == NULL)
        return;
    if (msg_decode((const uint8_t *)about->record.ptr, about->record.len, &m) != MSG_OK) {
        tell_lost(q, CLIENT_LOST, "the message cannot be read");
        return;
    }
    const struct message_delivery d = {.topic = about->topic, .offset = m.m.queue_offset, .attempt = 1};
    const struct pb_verify_message_command command = {str_from(q->nonce), message_out(&a, &m, &d)};
    send_question(q, &(struct pb_telemetry_command){.status = &status_ok, .verify_message_command = &command});
    arena_free(&a);
}

/* ---- answers of clients ---- */

static struct str nonce_of(const struct pb_telemetry_command *c)
{
    return c->thread_stack_trace ? c->thread_stack_trace->nonce : c->verify_message_result->nonce;
}

static bool is_question(struct list *node, const void *command)
{
    const struct telemetry_question *q = LIST_ENTRY(node, const struct telemetry_question, node);
    return str_eqz(nonce_of(command), q->nonce);
}

/* Returns the name that Remoting clients use for this result. */
static const char *outcome_of(int32_t code)
{
    return code == PB_OK ? "CR_SUCCESS" : code == PB_MESSAGE_CORRUPTED ? "CR_RETURN_NULL" : "CR_LATER";
}

void client_has_answered(struct grpc_face *f, const struct pb_telemetry_command *command)
{
    struct list *node = clients_find_question(f->clients, is_question, command);
    struct buf body = {0};
    if (node == NULL)
        return; /* the command has already timed out */
    struct telemetry_question *q = LIST_ENTRY(node, struct telemetry_question, node);
    net_timer_cancel(q->to.loop, &q->timer);
    struct jw w = jw_to(&body);
    jw_begin_object(&w);
    if (command->thread_stack_trace) {
        jw_kstr(&w, "jstack", command->thread_stack_trace->thread_stack_trace);
    } else {
        jw_members(&w, JW_BOOL("autoCommit", true),
                   JW("consumeResult", outcome_of(command->status ? command->status->code : PB_OK)),
                   JW_BOOL("order", false), JW("remark", command->status ? command->status->message : STR_LIT("")),
                   JW("spentTimeMills", clock_mono_ms() - q->asked_ms));
    }
    jw_end_object(&w);
    end_question(q, &(struct client_answer){.outcome = CLIENT_ANSWERED, .extra.body = buf_str(&body)});
    buf_free(&body);
}

static bool is_on_stream(struct list *node, const void *stream)
{
    return net_ref_eq(LIST_ENTRY(node, const struct telemetry_question, node)->to, *(const struct net_ref *)stream);
}

void client_cannot_answer(struct grpc_face *f, struct net_ref stream)
{
    for (struct list *node; (node = clients_find_question(f->clients, is_on_stream, &stream));) {
        struct telemetry_question *q = LIST_ENTRY(node, struct telemetry_question, node);
        net_timer_cancel(q->to.loop, &q->timer);
        tell_lost(q, CLIENT_LOST, "the client is gone");
    }
}

/* A client that hangs does not close its side of the stream. */
static void end_on_loop(void *unused, const void *ref)
{
    const struct net_ref *stream = ref;
    void *face = net_loop_current() ? grpc_role(*stream) : NULL;
    if (face == NULL)
        return;
    telemetry_closed(face, *stream, true);
    grpc_end(*stream, GRPC_UNAVAILABLE, "no heartbeat has come for this stream");
}

/* Its connection may still carry calls: heartbeats renew only the newest stream of a client. */
static void end_stream(struct net_ref to)
{
    net_loop_tell(to.loop, end_on_loop, NULL, &to, sizeof to);
}

/* ---- commands that SDKs do not support ---- */

static void push_reply(struct net_ref to, const struct reply_push *reply, client_done_fn done, void *arg)
{
    done(arg,
         &(struct client_answer){.outcome = CLIENT_LOST, .text = STR_LIT("SDKs that use gRPC do not support replies")});
}

static void consumer_status(struct net_ref to, struct str group, struct str topic, consumer_status_fn done, void *arg)
{
    done(arg, NULL);
}

#define CLIENT_FACE(transaction_check)                                                                                 \
    {                                                                                                                  \
        .protocol = "grpc_v2", .check_transaction = transaction_check, .reset_offsets = reset_offsets,                 \
        .unsubscribe_lite = unsubscribe_lite, .push_reply = push_reply, .running_info = running_info,                  \
        .consume_directly = consume_directly, .consumer_status = consumer_status, .end_stream = end_stream,            \
    }
const struct client_face grpc_client_face = CLIENT_FACE(check_transaction);
const struct client_face grpc_namespace_face = CLIENT_FACE(check_transaction_in_namespace);
