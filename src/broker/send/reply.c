/*
 * Replies of the request-reply pattern. A reply is stored first, if storeReplyMessageEnable is set, and then pushed to
 * the producer that has sent the request, whose client id is in the property REPLY_TO_CLIENT. The two steps are
 * independent: a reply that could not be stored is logged and still pushed. If the producer is gone or refuses the
 * reply, the reply stays stored, and the result has the reason why it was not pushed.
 */
#include "broker/send/reply.h"

#include "base/log.h"
#include "broker/client/client_face.h"
#include "broker/client/consumer_manager.h"
#include "broker/send/send_int.h"
#include "os/clock.h"
#include <stdio.h>

static void finish_reply(struct reply_op *op, const char *failure)
{
    op->done(op, &(struct reply_result){
                     .failure = failure,
                     .stored = op->stored,
                     .message_id = str_make(op->id, op->id_len),
                     .queue_id = op->queue_id,
                     .queue_offset = op->queue_offset,
                 });
}

/* ---- pushing ---- */

static void pushed(void *arg, const struct client_answer *answer)
{
    struct reply_op *op = arg;
    char text[320];
    snprintf(text, sizeof text, "push reply message to %sfail. %.*s", op->requester,
             STR_ARG(answer->outcome == CLIENT_REFUSED ? STR_LIT("The client refused it.") : answer->text));
    finish_reply(op, answer->outcome == CLIENT_ANSWERED ? NULL : text);
}

static void push(struct broker *b, const struct caller *c, const struct send_args *a, const struct topic *t,
                 struct str producer_group, struct buf *properties, struct reply_op *op)
{
    char born[64];
    struct str requester = msg_property(a->properties, STR_LIT(MSG_PROP_REPLY_TO_CLIENT));
    struct client_ref to;
    if (str_is_null(requester)) {
        finish_reply(op, "reply message properties[REPLY_TO_CLIENT] is null");
        return;
    }
    snprintf(op->requester, sizeof op->requester, "%.*s", STR_ARG(requester));
    /* Requesters need no permission for the cluster's topic of replies. Those in other topics are not for everybody. */
    const struct producer_need need = {b->access, MAY_PUB | MAY_SUB, t->name};
    if (!producer_of_client(b->producers, requester, t->system ? NULL : &need, &to) || to.face == NULL) {
        char text[320];
        snprintf(text, sizeof text, "push reply message fail, channel of <%s> not found.", op->requester);
        finish_reply(op, text);
        return;
    }
    int64_t now = clock_wall_ms();
    msg_property_add_i64(properties, STR_LIT(MSG_PROP_PUSH_REPLY_TIME), now);
    struct msg m = {
        .topic = a->topic,
        .body = a->body,
        .properties = buf_str(properties),
        .queue_id = a->queue.id,
        .flag = a->flag,
        .sys_flag = a->sys_flag,
        .reconsume_times = a->reconsume_times,
        .born_time = a->born_time,
        .store_time = now,
    };
    struct reply_push push = {
        .m = &m,
        .producer_group = producer_group,
        .default_topic = a->default_topic,
        .default_topic_queue_nums = a->default_topic_queue_nums,
        .unit_mode = a->unit_mode,
        .born_host = str_make(born, net_address_format(c->peer, born)),
        .store_host = str_from(b->address),
    };
    to.face->push_reply(to.conn, &push, pushed, op);
}

/* ---- storing ---- */

static void store(struct broker *b, const struct caller *c, const struct send_args *a, struct topic *t,
                  struct str properties, struct reply_op *op)
{
    struct put_result result;
    struct msg m = send_message(b, c, a, t, op->queue_id);
    m.properties = properties;
    enum put_status status = broker_put(b, t, &m, &result);
    if (status == PUT_OK || status == PUT_FLUSH_DISK_TIMEOUT) {
        op->stored = true;
        op->queue_offset = result.queue_offset;
        op->id_len = msg_id_format(op->id, &b->store_host, result.end_offset - result.bytes);
    } else {
        struct refusal why;
        put_refuse(b, status, &why);
        LOG_LIMITED(LOG_WARN, "broker", "a reply in topic %.*s was not stored: %s", STR_ARG(t->name), why.text);
    }
}

bool reply_start(struct broker *b, const struct caller *c, const struct send_args *a, struct str producer_group,
                 struct reply_op *op, struct refusal *no)
{
    if (!send_may(c, a->topic, no) || !send_may_dispatch(b, c, a->topic, a->properties, no))
        return false;
    struct topic *t = send_check_topic(b, topic_find(b->topics, a->topic), a, no);
    int32_t queue_id = a->queue.id;
    if (t == NULL || !send_check_queue(t, c, (uint32_t)(clock_mono_ns() / 1000), &queue_id, no))
        return false;
    op->stored = false;
    op->id_len = 0;
    op->queue_id = queue_id;
    op->queue_offset = 0;
    struct buf properties = {0};
    buf_add_str(&properties, a->properties);
    msg_properties_end(&properties);
    msg_property_add(&properties, STR_LIT(MSG_PROP_MSG_REGION), str_from(b->conf->regionId));
    msg_property_add(&properties, STR_LIT(MSG_PROP_TRACE_ON), b->conf->traceOn ? STR_LIT("true") : STR_LIT("false"));
    if (!buf_ok(&properties)) {
        buf_free(&properties);
        return refuse(no, REFUSED_SYSTEM_BUSY, "[OVERLOAD]system busy, out of memory for a reply");
    }
    if (b->conf->storeReplyMessageEnable)
        store(b, c, a, t, buf_str(&properties), op);
    push(b, c, a, t, producer_group, &properties, op);
    buf_free(&properties);
    return true;
}
