/*
 * Transactions behind a proxy. Brokers ask producers about undecided half messages, and know the producers by their
 * heartbeats. So the proxy registers as a producer of every topic to which its clients send transactions, and forwards
 * each question to one of them.
 */
#include "serve/backend/backend_int.h"

#include "base/json/json.h"
#include "broker/client/clients.h"
#include "broker/client/consumer_manager.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum { TICK_MS = 1000, HEARTBEAT_MS = 15000, LAG_MS = 5000 };

struct proxy_producers {
    struct backend *backend;
    struct producer_manager *clients;
    /* Runs on the first event loop, whose connections the brokers use to ask about transactions. */
    struct net_timer timer;
    int64_t told_ms;    /* time of the last heartbeats to the brokers */
    atomic_bool wanted; /* clients have sent half messages since the last heartbeats */
    char client_id[64];
};

/* ---- heartbeats to the brokers ---- */

static void heard(struct forwarded *f, const struct forward_result *r)
{
    /* Failures are ignored, as the next heartbeat follows soon. */
}

static bool takes_transactions(const struct backend *be, struct str topic)
{
    const struct topic *t = topic_find(be->topics, topic);
    int messages = t ? atomic_load(&t->messages) : TOPIC_NORMAL;
    return messages == TOPIC_TRANSACTION || messages == TOPIC_MIXED;
}

static void tell(const struct proxy_producers *k, struct str topic, const struct place *to)
{
    struct buf body = {0};
    struct jw w = jw_to(&body);
    heartbeat_write(&w,
                    &(struct heartbeat){.client_id = str_from(k->client_id), .producers = &topic, .producer_count = 1});
    const struct remote_call call = {.to = to, .code = REQ_HEART_BEAT, .body = buf_str(&body)};
    struct refusal no;
    struct forwarded *f = buf_ok(&body) ? remote_new(k->backend, sizeof *f, &call, &no) : NULL;
    if (f) {
        f->done = heard;
        forward_start(f, k->backend->pool->loops[0]);
    }
    buf_free(&body);
}

static void tell_all(const struct proxy_producers *k)
{
    struct arena a = {0};
    struct str *groups;
    size_t n, places;
    producer_groups(k->clients, &a, &groups, &n);
    for (size_t i = 0; i < n; i++) {
        if (!takes_transactions(k->backend, groups[i]))
            continue;
        const struct place **to = metadata_masters(k->backend->metadata, groups[i], &a, &places);
        for (size_t j = 0; j < places; j++)
            tell(k, groups[i], to[j]);
    }
    arena_free(&a);
}

static void tick(struct net_loop *loop, struct net_timer *t)
{
    struct proxy_producers *k = LIST_ENTRY(t, struct proxy_producers, timer);
    int64_t now = net_loop_now_ms(loop), since = now - k->told_ms;
    if (since >= HEARTBEAT_MS || (since >= LAG_MS && atomic_load(&k->wanted))) {
        atomic_store(&k->wanted, false);
        k->told_ms = now;
        tell_all(k);
    }
    net_timer_set(loop, t, TICK_MS);
}

void proxy_producers_wanted(struct proxy_producers *k)
{
    if (!atomic_load_explicit(&k->wanted, memory_order_relaxed))
        atomic_store(&k->wanted, true);
}

bool proxy_heartbeat(struct proxy_producers *k, const struct caller *c, const struct heartbeat *h, struct refusal *no)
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
            producer_register(k->clients, h->producers[i], &client);
        else
            producer_unregister(k->clients, h->producers[i], h->client_id, c->conn);
    return true;
}

void proxy_client_gone(struct proxy_producers *k, struct net_ref conn)
{
    producer_conn_closed(k->clients, conn);
}

/* ---- questions of brokers about half messages ---- */

bool transaction_question_read(const struct rem_command *request, struct msg_view *half, struct transaction_question *q)
{
    struct check_transaction_req h;
    const char *bad;
    if (!rem_schema_decode(&check_transaction_req_schema, request, &h, &bad) ||
        msg_decode((const uint8_t *)request->body.ptr, request->body.len, half) != MSG_OK)
        return false;
    /* If the half message was stored again, the transaction can be ended only with its newest offsets. */
    half->m.physical_offset = h.commit_log_offset;
    half->m.queue_offset = h.tran_state_table_offset;
    *q = (struct transaction_question){&half->m, h.bname};
    return true;
}

void proxy_check_transaction(const struct proxy_producers *k, const struct rem_command *request)
{
    struct transaction_question q;
    struct client_ref to;
    struct msg_view half;
    if (!transaction_question_read(request, &half, &q))
        return;
    struct str group = msg_property(half.m.properties, STR_LIT(MSG_PROP_PGROUP));
    /* The groups here are topics. A producer of the older protocol may have given its group the name of a foreign one. */
    bool of_topic = str_eq(group, msg_property(half.m.properties, STR_LIT(MSG_PROP_REAL_TOPIC)));
    if (of_topic && producer_pick(k->clients, group, NULL, &to) && to.face)
        to.face->check_transaction(to.conn, &q);
}

/* ---- creating and freeing ---- */

struct proxy_producers *proxy_producers_new(struct backend *be)
{
    struct proxy_producers *k = calloc(1, sizeof *k);
    if (k == NULL || (k->clients = producer_manager_new()) == NULL) {
        free(k);
        return NULL;
    }
    k->backend = be;
    k->timer.fn = tick;
    snprintf(k->client_id, sizeof k->client_id, "crocket-proxy@%ld", (long)getpid());
    return k;
}

void proxy_producers_start(struct proxy_producers *k)
{
    net_timer_set(k->backend->pool->loops[0], &k->timer, TICK_MS);
}

void proxy_producers_free(struct proxy_producers *k)
{
    if (k)
        producer_manager_free(k->clients);
    free(k);
}
