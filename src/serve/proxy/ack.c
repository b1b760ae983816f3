/* Sends acknowledgements, changes of invisible times and dead letters to the broker of the message. */
#include "serve/proxy/proxy_int.h"

#include "message/pop_handle.h"
#include "wire/remoting/codes.h"
#include "wire/remoting/headers/headers_client.h"

#include <stdlib.h>

/* Additional time-out for changes of the invisible time. Without the answer the new handle of the message is unknown,
 * so it could not be acknowledged and would be delivered again. */
enum { CHANGE_MS = 10000 };

struct acking {
    struct proxy *proxy;
    struct pop_ack_op *op;
    const struct place *to;
};

static void acked(void *arg, const struct rem_command *answer, enum rem_lost lost, const char *why)
{
    struct acking *k = arg;
    struct change_invisible_resp h = {0};
    struct pop_ack_result r = {0};
    struct refusal no;
    const char *bad;
    if (answer == NULL || answer->code != RESP_SUCCESS) {
        ask_refused(k->proxy, k->to, answer, why, &no);
        r.refusal = &no;
    } else if (rem_schema_decode(&change_invisible_resp_schema, answer, &h,
                                 /* False for answers to acknowledgements, which do not have these header fields. */
                                 &bad)) {
        r.pop_time = h.pop_time;
        r.invisible_ms = h.invisible_time;
        r.revive_queue = h.revive_queue;
    }
    k->op->done(NULL, k->op, &r);
    free(k);
}

/* Writes the receipt handle in the format of RocketMQ's clients. */
static struct buf handle_of(const struct popped_message *m)
{
    struct buf text = {0};
    const struct pop_handle h = {m->key.start_offset, m->key.pop_time,           m->invisible_ms, m->revive_queue,
                                 m->key.broker_name,  pop_kind_of(m->key.topic), m->key.queue_id, m->offset};
    pop_handle_write(&text, &h);
    return text;
}

static bool start(const struct grpc_cluster *g, struct net_loop *loop, const struct popped_message *m,
                  struct proxy_ask *ask, struct pop_ack_op *op, struct refusal *no)
{
    struct proxy *p = proxy_of(g);
    ask->to = metadata_master(p->metadata, m->key.broker_name, no);
    struct acking *k = ask->to ? calloc(1, sizeof *k) : NULL;
    if (k == NULL)
        return ask->to ? refuse(no, REFUSED_SYSTEM_BUSY, "out of memory for an acknowledgement") : false;
    *k = (struct acking){p, op, ask->to};
    ask_broker(p, loop, ask, acked, k);
    return true;
}

bool proxy_ack(const struct grpc_cluster *g, struct net_loop *loop, const struct caller *c,
               const struct popped_message *m, struct pop_ack_op *op, struct refusal *no)
{
    struct buf handle = handle_of(m);
    bool ok = start(g, loop, m,
                    PROXY_ASK(NULL, c, REQ_ACK_MESSAGE, ack_req, .consumer_group = m->key.group, .topic = m->key.topic,
                              .queue_id = m->key.queue_id, .extra_info = buf_str(&handle), .offset = m->offset,
                              .lite_topic = m->lite_topic),
                    op, no);
    buf_free(&handle);
    return ok;
}

bool proxy_change_invisible(const struct grpc_cluster *g, struct net_loop *loop, const struct caller *c,
                            const struct popped_message *m, int64_t invisible_ms, bool suspend, struct pop_ack_op *op,
                            struct refusal *no)
{
    struct buf handle = handle_of(m);
    struct proxy_ask *ask =
        PROXY_ASK(NULL, c, REQ_CHANGE_MESSAGE_INVISIBLETIME, change_invisible_req, .consumer_group = m->key.group,
                  .topic = m->key.topic, .queue_id = m->key.queue_id, .extra_info = buf_str(&handle),
                  .offset = m->offset, .lite_topic = m->lite_topic, .invisible_time = invisible_ms, .suspend = suspend);
    ask->wait_ms = CHANGE_MS;
    bool ok = start(g, loop, m, ask, op, no);
    buf_free(&handle);
    return ok;
}

bool proxy_send_back(const struct grpc_cluster *g, const struct caller *c, struct str broker_name,
                     const struct send_back_args *a, struct refusal *no)
{
    struct proxy *p = proxy_of(g);
    const struct place *to = metadata_master(p->metadata, broker_name, no);
    return to && ask_and_wait(p,
                              PROXY_ASK(to, c, REQ_CONSUMER_SEND_MSG_BACK, send_back_req, .offset = a->physical_offset,
                                        .group = a->group, .delay_level = a->delay_level, .origin_topic = a->stored_in,
                                        .unit_mode = a->unit_mode,
                                        .max_reconsume_times = a->max_reconsume_times ? a->max_reconsume_times : -1),
                              NULL, NULL, NULL, no);
}
