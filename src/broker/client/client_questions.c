/*
 * Operators' requests to clients. The consumer manager knows how to reach a client. The server of the client's protocol
 * sends the request, and calls back with the answer on any thread.
 *
 * A client that is not connected, or whose version does not know the request, is refused at once. If a single client
 * does not answer in time, the operation (struct client_op) ends with a refusal. If all clients of a group were asked,
 * the operation (struct consumer_status_op) ends with the last callback, and has the answers that arrived.
 */
#include "broker/client/client_questions.h"

#include "broker/access/named_record.h"
#include "broker/broker_int.h"
#include "broker/client/consumer_manager.h"
#include "broker/group/subscription_group.h"
#include "broker/topic/topic_manager.h"
#include <stdio.h>

/* Oldest client versions that know the requests of operators. */
enum {
    ANSWERS_STATUS = 27,    /* clients answer consumer_status since V3_0_7_SNAPSHOT */
    ANSWERS_OPERATORS = 60, /* clients answer all other requests of operators since V3_1_8_SNAPSHOT */
};

/* ---- one client ---- */

static bool find_client(struct broker *b, struct str group, struct str client_id, struct client_op *op,
                        struct client_ref *to, struct refusal *no)
{
    struct arena a = {0};
    struct consumer_client client;
    bool found = consumer_find(b->consumers, group, client_id, &client, &a) && client.face;
    arena_free(&a);
    if (!found)
        return refuse(no, REFUSED_SYSTEM_ERROR, "The Consumer <%.*s> <%.*s> not online", STR_ARG(group),
                      STR_ARG(client_id));
    if (client.version < ANSWERS_OPERATORS)
        return refuse(no, REFUSED_SYSTEM_ERROR,
                      "The Consumer <%.*s> Version <%d> too low to finish, please upgrade it to V3_1_8_SNAPSHOT",
                      STR_ARG(client_id), client.version);
    *to = (struct client_ref){client.conn, client.face};
    snprintf(op->who, sizeof op->who, "consumer <%.*s> <%.*s>", STR_ARG(group), STR_ARG(client_id));
    return true;
}

void client_op_answered(void *arg, const struct client_answer *answer)
{
    struct client_op *op = arg;
    struct refusal no;
    if (answer->outcome == CLIENT_ANSWERED || answer->outcome == CLIENT_REFUSED) {
        op->done(op, answer, NULL);
        return;
    }
    bool late = answer->outcome == CLIENT_TIMED_OUT;
    refuse(&no, late ? REFUSED_CONSUME_MSG_TIMEOUT : REFUSED_SYSTEM_ERROR, "%s %s: %.*s", op->who,
           late ? "Timeout" : "Exception", STR_ARG(answer->text));
    op->done(op, NULL, &no);
}

bool client_running_info(struct broker *b, const struct caller *c, const struct running_info_question *q,
                         struct client_op *op, struct refusal *no)
{
    struct client_ref to;
    if (!caller_may(c, MAY_GET, RESOURCE_GROUP, q->group, no) || !find_client(b, q->group, q->client_id, op, &to, no))
        return false;
    to.face->running_info(to.conn, q, client_op_answered, op);
    return true;
}

static bool read_message(struct broker *b, const struct caller *c, struct str id, struct buf *record,
                         struct refusal *no)
{
    struct msg_host host;
    struct msg_view view;
    int64_t offset;
    if (str_is_null(id) || !msg_id_parse(id, &host, &offset) ||
        named_record_read(b->store, c, offset, record, &view) != READ_FOUND)
        return refuse(no, REFUSED_SYSTEM_ERROR, "there is no message with the id <%.*s> on this broker", STR_ARG(id));
    if (!caller_may(c, MAY_SUB, RESOURCE_TOPIC, view.m.topic, no))
        return false;
    /* The consumer's handler would get all messages of the batch as one body. */
    return !(view.m.sys_flag & MSG_FLAG_INNER_BATCH) ||
           refuse(no, REFUSED_ILLEGAL_OPERATION,
                  "the id <%.*s> names a whole batch; reset the group to have its messages consumed again",
                  STR_ARG(id));
}

bool client_consume_directly(struct broker *b, const struct caller *c, const struct consume_question *q,
                             struct client_op *op, struct refusal *no)
{
    struct client_ref to;
    struct buf record = {0};
    if (!caller_may(c, MAY_SUB, RESOURCE_GROUP, q->group, no))
        return false;
    bool ok = read_message(b, c, q->msg_id, &record, no) && find_client(b, q->group, q->client_id, op, &to, no);
    if (ok) {
        const struct topic *t = str_blank(q->topic) ? NULL : topic_find(b->topics, q->topic);
        const struct group *g = group_known(b->groups, q->group);
        struct consume_question whole = *q;
        whole.broker_name = str_from(b->conf->brokerName);
        whole.record = buf_str(&record);
        whole.topic_known = t != NULL;
        whole.topic_sys_flag = t ? t->sys_flag : 0;
        whole.group_known = g != NULL;
        whole.group_sys_flag = g ? g->sys_flag : 0;
        to.face->consume_directly(to.conn, &whole, client_op_answered, op);
    }
    buf_free(&record);
    return ok;
}

/* ---- the clients of a group ---- */

/* A client that was asked for its offsets. Answers arrive on several threads; the last one completes `op`. */
struct asked_client {
    struct consumer_status_op *op;
    struct str client_id;
};

static void finish_one(struct consumer_status_op *op)
{
    pthread_mutex_lock(&op->lock);
    bool last = --op->waiting == 0;
    pthread_mutex_unlock(&op->lock);
    if (!last)
        return;
    struct arena a = op->arena;
    pthread_mutex_destroy(&op->lock);
    op->done(op, op->clients, op->count);
    arena_free(&a);
}

static bool copy_queues(struct arena *a, const struct consumer_status *from, struct consumer_status *to)
{
    struct queue_offset *queues = arena_alloc(a, (from->queue_count + 1) * sizeof *queues);
    for (size_t i = 0; queues && i < from->queue_count; i++) {
        queues[i] = from->queues[i];
        queues[i].queue.topic = arena_str(a, queues[i].queue.topic);
        queues[i].queue.broker_name = arena_str(a, queues[i].queue.broker_name);
    }
    *to = (struct consumer_status){queues, from->queue_count};
    return queues != NULL;
}

static void status_came(void *arg, const struct consumer_status *status)
{
    const struct asked_client *one = arg;
    struct consumer_status_op *op = one->op;
    pthread_mutex_lock(&op->lock);
    struct client_queues *to = &op->clients[op->count];
    to->client_id = one->client_id;
    if (status && copy_queues(&op->arena, status, &to->status))
        op->count++;
    pthread_mutex_unlock(&op->lock);
    finish_one(op);
}

static bool all_answer(const struct consumer_client *clients, size_t n, struct str group, struct refusal *no)
{
    if (n == 0)
        return refuse(no, REFUSED_SYSTEM_ERROR, "No Any Consumer online in the consumer group: [%.*s]", STR_ARG(group));
    for (size_t i = 0; i < n; i++)
        if (clients[i].version < ANSWERS_STATUS)
            return refuse(no, REFUSED_SYSTEM_ERROR, "the client does not support this feature. version=%d",
                          clients[i].version);
    return true;
}

bool client_consumer_status(struct broker *b, const struct caller *c, struct str group, struct str topic,
                            struct str client_id, struct consumer_status_op *op, struct refusal *no)
{
    struct consumer_client *clients;
    size_t n;
    if (!caller_may(c, MAY_GET, RESOURCE_TOPIC, topic, no) || !caller_may(c, MAY_GET, RESOURCE_GROUP, group, no))
        return false;
    op->arena = (struct arena){0};
    op->count = 0;
    consumer_clients(b->consumers, group, &op->arena, &clients, &n);
    bool ok = all_answer(clients, n, group, no);
    struct asked_client *asked = ok ? arena_alloc(&op->arena, n * sizeof *asked) : NULL;
    op->clients = ok ? arena_alloc(&op->arena, n * sizeof *op->clients) : NULL;
    if (ok && (asked == NULL || op->clients == NULL))
        ok = refuse(no, REFUSED_SYSTEM_ERROR, "out of memory for the consumers' status");
    if (!ok) {
        arena_free(&op->arena);
        return false;
    }
    pthread_mutex_init(&op->lock, NULL);
    op->waiting = 1 + (unsigned)n; /* n answers, and 1 so that the operation cannot end before all requests are sent */
    for (size_t i = 0; i < n; i++) {
        asked[i] = (struct asked_client){op, clients[i].client_id};
        if (clients[i].face && (str_blank(client_id) || str_eq(client_id, clients[i].client_id)))
            clients[i].face->consumer_status(clients[i].conn, group, topic, status_came, &asked[i]);
        else
            finish_one(op);
    }
    finish_one(op);
    return true;
}
