/* Sends each message to the next of the brokers that have its topic. Messages of a message group or lite topic always
 * go to the same queue. */
#include "broker/topic/topic_manager.h"
#include "serve/proxy/proxy_int.h"
#include "serve/remoting/answer.h"
#include "wire/remoting/codes.h"
#include "wire/remoting/headers/headers_client.h"

#include <stdlib.h>

/* State of a message that was sent to a broker, until the answer arrives. */
struct sending {
    struct proxy *proxy;
    struct send_op *op;
    const struct place *to;
};

static void sent(void *arg, const struct rem_command *answer, enum rem_lost lost, const char *why)
{
    struct sending *s = arg;
    struct refusal no;
    struct send_result r = {0};
    if (answer == NULL || answer->code != RESP_SUCCESS) {
        ask_refused(s->proxy, s->to, answer, why, &no);
        r.refusal = &no;
    }
    if (answer)
        (void)face_sent(answer, &r);
    s->op->done(NULL, s->op, &r);
    free(s);
}

bool proxy_send(const struct grpc_cluster *g, struct net_loop *loop, const struct caller *c, const struct send_args *a,
                struct send_op *op, struct str *broker_name, struct refusal *no)
{
    struct proxy *p = proxy_of(g);
    int32_t queue_id = a->queue.id;
    const struct known_broker *broker = metadata_choose(p->metadata, a->topic, &queue_id, no);
    const struct place *to = broker ? metadata_master(p->metadata, broker->name, no) : NULL;
    struct sending *s = to ? calloc(1, sizeof *s) : NULL;
    if (s == NULL)
        return to ? refuse(no, REFUSED_SYSTEM_BUSY, "out of memory for a send") : false;
    *s = (struct sending){p, op, to};
    *broker_name = broker->name;
    if (a->sys_flag & MSG_FLAG_TRANSACTION_PREPARED) {
        op->half_of = topic_find(g->topics, a->topic);
        proxy_checks_wanted(p->checks);
    }
    struct send_req header = face_send_header(a);
    header.queue_id = queue_id;
    ask_broker(p, loop,
               &(struct proxy_ask){
                   .to = to,
                   .caller = c,
                   .code = REQ_SEND_MESSAGE_V2,
                   .schema = &send_req_v2_schema,
                   .header = &header,
                   .body = a->body,
               },
               sent, s);
    return true;
}

bool proxy_recall(const struct grpc_cluster *g, const struct caller *c, const struct recall_args *args, struct arena *a,
                  struct str *id, struct refusal *no)
{
    struct proxy *p = proxy_of(g);
    if (str_is_null(args->broker))
        return refuse(no, REFUSED_ILLEGAL_OPERATION, "recall failed, the handle is invalid");
    const struct place *to = metadata_master(p->metadata, args->broker, no);
    return to &&
           ask_and_wait(p,
                        PROXY_ASK(to, c, REQ_RECALL_MESSAGE, recall_message_req, .producer_group = args->producer_group,
                                  .topic = args->topic, .recall_handle = args->handle),
                        "msgId", a, id, no);
}
