/*
 * Transactions behind a proxy. Brokers ask producers about undecided half messages, and know the producers by their
 * heartbeats. So the proxy registers as a producer of every topic to which its clients send transactions, and forwards
 * each question to one of them.
 */
#include "base/json/json.h"
#include "base/list.h"
#include "base/need.h"
#include "broker/client/clients.h"
#include "broker/client/consumer_manager.h"
#include "broker/topic/topic_manager.h"
#include "model/heartbeat.h"
#include "serve/proxy/proxy_int.h"
#include "wire/remoting/codes.h"
#include "wire/remoting/headers/headers_client.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum { TICK_MS = 1000, HEARTBEAT_MS = 15000, LAG_MS = 5000 };

struct proxy_checks {
    struct proxy *proxy;
    /* Runs on the first event loop, whose connections the brokers use to ask about transactions. */
    struct net_timer timer;
    int64_t told_ms;    /* time of the last heartbeats to the brokers */
    atomic_bool wanted; /* clients have sent half messages since the last heartbeats */
    char client_id[64];
};

/* ---- heartbeats to the brokers ---- */

static void heard(void *arg, const struct rem_command *answer, enum rem_lost lost, const char *why)
{
    /* Failures are ignored, as the next heartbeat follows soon. */
}

static bool takes_transactions(const struct proxy *p, struct str topic)
{
    const struct topic *t = topic_find(p->cluster.topics, topic);
    int messages = t ? atomic_load(&t->messages) : TOPIC_NORMAL;
    return messages == TOPIC_TRANSACTION || messages == TOPIC_MIXED;
}

static void tell(const struct proxy_checks *k, struct str topic, const struct place *to)
{
    struct buf body = {0};
    struct jw w = jw_to(&body);
    heartbeat_write(&w,
                    &(struct heartbeat){.client_id = str_from(k->client_id), .producers = &topic, .producer_count = 1});
    const struct proxy_ask ask = {.to = to, .code = REQ_HEART_BEAT, .body = buf_str(&body)};
    if (buf_ok(&body))
        ask_broker(k->proxy, k->proxy->pool.loops[0], &ask, heard, NULL);
    buf_free(&body);
}

static void tell_all(const struct proxy_checks *k)
{
    struct arena a = {0};
    struct str *groups;
    size_t n, places;
    producer_groups(k->proxy->producers, &a, &groups, &n);
    for (size_t i = 0; i < n; i++) {
        if (!takes_transactions(k->proxy, groups[i]))
            continue;
        const struct place **to = metadata_masters(k->proxy->metadata, groups[i], &a, &places);
        for (size_t j = 0; j < places; j++)
            tell(k, groups[i], to[j]);
    }
    arena_free(&a);
}

static void tick(struct net_loop *loop, struct net_timer *t)
{
    struct proxy_checks *k = LIST_ENTRY(t, struct proxy_checks, timer);
    int64_t now = net_loop_now_ms(loop), since = now - k->told_ms;
    if (since >= HEARTBEAT_MS || (since >= LAG_MS && atomic_load(&k->wanted))) {
        atomic_store(&k->wanted, false);
        k->told_ms = now;
        tell_all(k);
    }
    net_timer_set(loop, t, TICK_MS);
}

void proxy_checks_wanted(struct proxy_checks *k)
{
    if (!atomic_load_explicit(&k->wanted, memory_order_relaxed))
        atomic_store(&k->wanted, true);
}

bool proxy_heartbeat(const struct grpc_cluster *g, const struct caller *c, const struct heartbeat *h,
                     struct refusal *no)
{
    const struct consumer_client client = client_calling(c, h->client_id);
    for (size_t i = 0; i < h->consumer_count; i++) {
        if (!caller_may(c, MAY_SUB, RESOURCE_GROUP, h->consumers[i].group, no))
            return false;
        for (size_t j = 0; j < h->consumers[i].sub_count; j++)
            if (!caller_may(c, MAY_SUB, RESOURCE_TOPIC, h->consumers[i].subs[j].topic, no))
                return false;
    }
    /* A producer is not refused for one of its topics, as that would stop its sends to the others. */
    for (size_t i = 0; i < h->producer_count; i++)
        if (caller_has(c, MAY_PUB, RESOURCE_TOPIC, h->producers[i]))
            producer_register(proxy_of(g)->producers, h->producers[i], &client);
        else
            producer_unregister(proxy_of(g)->producers, h->producers[i], h->client_id, c->conn);
    return true;
}

void proxy_gone(const struct grpc_cluster *g, struct net_ref stream)
{
    producer_conn_closed(proxy_of(g)->producers, stream);
}

/* ---- questions of brokers about half messages ---- */

void proxy_asked(void *proxy, struct net_conn *c, struct rem_command *request, const uint8_t *frame, size_t len)
{
    const struct proxy *p = proxy;
    struct check_transaction_req h;
    struct client_ref to;
    struct msg_view half;
    const char *bad;
    if (request->code == REQ_NOTIFY_UNSUBSCRIBE_LITE)
        proxy_lite_taken(p, request);
    if (request->code != REQ_CHECK_TRANSACTION_STATE ||
        !rem_schema_decode(&check_transaction_req_schema, request, &h, &bad) ||
        msg_decode((const uint8_t *)request->body.ptr, request->body.len, &half) != MSG_OK)
        return;
    /* If the half message was stored again, the transaction can be ended only with its newest offsets. */
    half.m.physical_offset = h.commit_log_offset;
    half.m.queue_offset = h.tran_state_table_offset;
    struct str group = msg_property(half.m.properties, STR_LIT(MSG_PROP_PGROUP));
    /* The groups here are topics. A producer of the older protocol may have given its group the name of a foreign one. */
    bool of_topic = str_eq(group, msg_property(half.m.properties, STR_LIT(MSG_PROP_REAL_TOPIC)));
    if (of_topic && producer_pick(p->producers, group, NULL, &to) && to.face)
        to.face->check_transaction(to.conn, &(struct transaction_question){&half.m, h.bname});
}

/* ---- committing and rolling back ---- */

/* Finds the broker of a transaction id that contains only an address. The client can write any address there, so it has
 * to be in the topic's route. */
static const struct place *broker_at(struct proxy *p, struct str topic, const struct msg_host *host, struct refusal *no)
{
    char text[64];
    struct str address = str_make(text, msg_host_format(host, text));
    struct arena a = {0};
    struct topic_route r = {0};
    struct err err;
    const struct place *to = NULL;
    size_t count = metadata_route(p->metadata, topic, &a, &r, &err) ? 0 : r.broker_count;
    refuse(no, REFUSED_SYSTEM_ERROR, "the transaction is of the broker at %.*s, which does not have topic %.*s",
           STR_ARG(address), STR_ARG(topic));
    for (size_t i = 0; i < count; i++) {
        bool has = count == 1; /* whose route may have a host name */
        for (size_t j = 0; j < r.brokers[i].addr_count; j++)
            has |= str_eq(r.brokers[i].addrs[j].addr, address);
        if (has)
            to = metadata_master(p->metadata, r.brokers[i].broker_name, no);
    }
    arena_free(&a);
    return to;
}

bool proxy_end_transaction(const struct grpc_cluster *g, const struct caller *c, const struct half_message *half,
                           const struct transaction_end *e, struct refusal *no)
{
    /* An undecided result is not sent: the broker would not answer, and asks about the transaction again in any
     * case. */
    if (e->decision == TRANSACTION_UNDECIDED)
        return true;
    static const int32_t decisions[] = {
        [TRANSACTION_UNDECIDED] = 0,
        [TRANSACTION_COMMIT] = MSG_FLAG_TRANSACTION_COMMIT,
        [TRANSACTION_ROLLBACK] = MSG_FLAG_TRANSACTION_ROLLBACK,
    };
    struct proxy *p = proxy_of(g);
    char id[MSG_ID_MAX];
    /* The broker's address may have changed, so it is looked up by name. */
    const struct place *to = half->broker_name.len ? metadata_master(p->metadata, half->broker_name, no)
                                                   : broker_at(p, e->producer_group, &half->stored_at, no);
    return to &&
           ask_and_wait(p,
                        PROXY_ASK(to, c, REQ_END_TRANSACTION, end_transaction_req, .topic = e->producer_group,
                                  .producer_group = e->producer_group, .tran_state_table_offset = e->queue_offset,
                                  .commit_log_offset = e->physical_offset, .commit_or_rollback = decisions[e->decision],
                                  .from_transaction_check = e->from_check,
                                  .msg_id = e->message_id.len
                                                ? e->message_id
                                                : str_make(id, msg_id_format(id, &half->stored_at, e->physical_offset)),
                                  .transaction_id = e->message_id.len ? e->message_id : STR_NULL),
                        NULL, NULL, NULL, no);
}

/* ---- creating and freeing ---- */

struct proxy_checks *proxy_checks_new(struct proxy *p)
{
    struct proxy_checks *k = need(calloc(1, sizeof *k));
    k->proxy = p;
    k->timer.fn = tick;
    snprintf(k->client_id, sizeof k->client_id, "crocket-proxy@%ld", (long)getpid());
    return k;
}

void proxy_checks_start(struct proxy_checks *k)
{
    net_timer_set(k->proxy->pool.loops[0], &k->timer, TICK_MS);
}

void proxy_checks_free(struct proxy_checks *k)
{
    free(k);
}
