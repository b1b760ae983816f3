/*
 * Sends messages that an acting slave must not store to masters of other groups (broker/loop/put_batch.h). The name servers
 * are asked in the background which one accepts messages of the topic, so the first message of a topic waits a moment.
 */
#include "serve/backend/backend_int.h"

#include "broker/loop/put_batch.h"
#include "message/pending.h"
#include "model/mirrored.h"
#include <stdio.h>
#include <stdlib.h>

enum {
    LOOKUP_MS = 2000, /* how long a message waits until the name servers have answered */
    AGAIN_MS = 10,
};

/* One message. */
struct escaping {
    struct send_op op;
    struct net_timer again;
    struct backend *backend;
    struct net_loop *loop;
    struct broker_loop *bl;
    struct escape *escape;
    int64_t until_ms;
};

static void end(struct escaping *l, bool stored)
{
    struct escape *e = l->escape;
    struct broker_loop *bl = l->bl;
    send_op_free(&l->op);
    free(l);
    e->done(bl, e, stored);
}

static void sent(struct broker_loop *bl, struct send_op *op, const struct send_result *r)
{
    enum refusal_code no = r->refusal ? r->refusal->code : REFUSED_NOT;
    LIST_ENTRY(op, struct escaping, op)->escape->unwanted =
        no == REFUSED_TOPIC_NOT_EXIST || no == REFUSED_NO_PERMISSION || no == REFUSED_MESSAGE_ILLEGAL;
    end(LIST_ENTRY(op, struct escaping, op), rem_is_stored(code_of_refusal(no)) && !r->is_at_risk);
}

/* Finds a broker that accepts messages of the topic. If no other broker has it, takes one that creates topics. If there is
 * none either, the revive topic, which all brokers have, shows whether there is another master at all. */
static enum lookup find(const struct escaping *l, struct str *broker)
{
    const struct broker_conf *conf = l->backend->conf;
    struct cluster_metadata *m = l->backend->metadata;
    int32_t queues;
    char revive[300];
    if (l->escape->home) {
        /* Under this name the name servers may still list this slave. */
        bool is_slave = broker_is_slave(l->backend->broker);
        *broker = is_slave ? STR_NULL : str_from(conf->brokerName);
        return LOOKUP_FOUND;
    }
    enum lookup found = metadata_other_writer(m, l->escape->with, true, broker, &queues);
    if (found == LOOKUP_UNKNOWN)
        found = metadata_other_writer(m, STR_LIT(TOPIC_DEFAULT), true, broker, &queues);
    if (found != LOOKUP_UNKNOWN)
        return found;
    snprintf(revive, sizeof revive, REVIVE_LOG_PREFIX "%s", conf->brokerClusterName);
    found = metadata_other_writer(m, str_from(revive), true, broker, &queues);
    l->escape->unwanted = found == LOOKUP_FOUND;
    return l->escape->unwanted ? LOOKUP_UNKNOWN : found;
}

static void send_to(struct escaping *l, struct str broker)
{
    const struct msg *m = &l->escape->m;
    const struct caller c = {.client = &m->born_host};
    const struct send_args a = {
        .topic = m->topic,
        .default_topic = STR_LIT(TOPIC_DEFAULT),
        .default_topic_queue_nums = 4,
        .properties = m->properties,
        .body = m->body,
        .queue = {l->escape->queue_id, QUEUE_OF_BROKER},
        .flag = m->flag,
        .sys_flag = m->sys_flag & ~(MSG_FLAG_BORNHOST_V6 | MSG_FLAG_STOREHOST_V6),
        .reconsume_times = m->reconsume_times,
        /* The group's limit was applied when the message was first stored for a retry. */
        .max_reconsume_times = INT32_MAX,
        .born_time = m->born_time,
    };
    struct refusal why, no;
    refuse(&why, REFUSED_SERVICE_NOT_AVAILABLE, "the other master is not known any more");
    why.holder = (struct queue_holder){broker, l->escape->queue_id};
    l->op.done = sent;
    if (!send_remote(l->backend, l->loop, &c, &a, &why, &l->op, &no))
        end(l, false);
}

struct due_copy {
    struct forwarded forwarded;
    struct escaping *escaping;
};

static void copied(struct forwarded *f, const struct forward_result *r)
{
    end(LIST_ENTRY(f, struct due_copy, forwarded)->escaping, r->response && rem_is_stored(r->response->code));
}

/* A send cannot reach the due queue, and would be delivered whatever the other region has done with the message. */
static void copy_to_due(struct escaping *l, struct str broker)
{
    const struct msg *m = &l->escape->m;
    struct remote_call *call = REMOTE_CALL(STR_NULL, NULL, REQ_COPY_MESSAGES, copy_messages_req, .topic = m->topic,
                                           .queue_id = m->queue_id, .queue_offset = COPY_ANYWHERE);
    struct refusal why, no;
    struct buf record = {0};
    pending_add_record(&record, m);
    call->body = buf_str(&record);
    struct due_copy *c = buf_ok(&record) ? remote_new(l->backend, sizeof *c, call, &no) : NULL;
    buf_free(&record);
    refuse(&why, REFUSED_SERVICE_NOT_AVAILABLE, "the master is not known any more");
    why.holder = (struct queue_holder){broker, -1};
    if (c && forward_to_owner(&c->forwarded, &why)) {
        c->escaping = l;
        c->forwarded.done = copied;
        forward_start(&c->forwarded, l->loop);
        return;
    }
    if (c)
        forward_free(&c->forwarded);
    end(l, false);
}

static void try(struct escaping *l)
{
    struct str broker;
    enum lookup found = find(l, &broker);
    if (found == LOOKUP_FOUND && l->escape->home && l->escape->to_due)
        copy_to_due(l, broker);
    else if (found == LOOKUP_FOUND)
        send_to(l, broker);
    else if (found == LOOKUP_PENDING && net_loop_now_ms(l->loop) < l->until_ms)
        net_timer_set(l->loop, &l->again, AGAIN_MS);
    else
        end(l, false);
}

static void try_again(struct net_loop *loop, struct net_timer *t)
{
    try(LIST_ENTRY(t, struct escaping, again));
}

void escape_send(void *backend, struct broker_loop *bl, struct escape *e)
{
    struct escaping *l = calloc(1, sizeof *l);
    if (l == NULL) {
        e->done(bl, e, false);
        return;
    }
    l->backend = backend;
    l->loop = broker_loop_net(bl);
    l->bl = bl;
    l->escape = e;
    l->again.fn = try_again;
    l->until_ms = net_loop_now_ms(l->loop) + LOOKUP_MS;
    try(l);
}
