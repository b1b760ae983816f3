#include "server/cluster/clients.h"

#include "base/need.h"
#include "client/admin/topic.h"
#include "client/message/pull.h"
#include "client/message/send.h"
#include "os/clock.h"
#include "server/fault/packer.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>

enum { TIMEOUT_MS = 2000, PAUSE_MS = 5, FAILED_MS = 50, BATCH = 32, BODY_SIZE = 300 };

static const char clients_topic[] = "cluster";

/* One client's way to the cluster: a connection that failed is given up, and another name server asked. */
struct way {
    char *const *namesrvs;
    struct rmq_client client;
    unsigned namesrv;
    struct err err;
};

static int way_open(struct way *w)
{
    w->client = (struct rmq_client){0};
    return rmq_init(&w->client, w->namesrvs[w->namesrv % MACHINES], TIMEOUT_MS, &w->err);
}

static void way_change(struct way *w)
{
    rmq_free(&w->client);
    w->namesrv++;
    thread_sleep_ms(FAILED_MS);
    way_open(w);
}

static void group_name(int group, char out[16])
{
    snprintf(out, 16, "broker-%c", (char)('a' + group));
}

/* The address of a replica of the group; replica 0: of its master only. False: the name server does not know it. */
static bool find_broker(struct way *w, int group, unsigned replica, char out[64])
{
    struct topic_route route;
    char name[16];
    group_name(group, name);
    if (rmq_route(&w->client, str_from(clients_topic), &route, &w->err))
        return false;
    struct str address = STR_NULL;
    for (size_t i = 0; i < route.broker_count; i++) {
        const struct broker_data *b = &route.brokers[i];
        if (str_eqz(b->broker_name, name) && b->addr_count)
            address = replica ? b->addrs[replica % b->addr_count].addr : broker_data_master(b);
    }
    snprintf(out, 64, "%.*s", STR_ARG(address));
    rmq_forget(&w->client);
    return out[0] != '\0';
}

static bool is_over(const struct clients *c)
{
    return __atomic_load_n(&c->stop, __ATOMIC_ACQUIRE);
}

/* ---- producers ---- */

static void note_ack(struct clients *c, int group, int64_t sent_ms)
{
    struct pulse *p = &c->pulse;
    int64_t now = clock_mono_ms();
    pthread_mutex_lock(&c->lock);
    if (sent_ms >= p->marked) {
        p->first[group] = p->first[group] ? p->first[group] : now;
        p->pause[group] = now - p->last[group] > p->pause[group] ? now - p->last[group] : p->pause[group];
        p->last[group] = now;
    }
    pthread_mutex_unlock(&c->lock);
}

static void make_body(char body[BODY_SIZE], int producer, int number)
{
    memset(body, 'x', BODY_SIZE);
    body[snprintf(body, BODY_SIZE, "%d:%d:", producer, number)] = 'x';
}

static bool send_one(struct clients *c, struct way *w, int producer, int number, const char *address)
{
    char name[16], body[BODY_SIZE];
    int group = producer % GROUPS;
    struct rmq_queue to = {str_from(clients_topic), STR_NULL, address, number % QUEUES};
    struct rmq_sent place;
    group_name(group, name);
    to.broker_name = str_from(name);
    make_body(body, producer, number);
    const struct rmq_message m = {.group = "cluster_producers", .body = str_make(body, sizeof body)};
    int64_t now = clock_mono_ms();
    fprintf(c->history, "send %d %d %s %d\n", producer, number, name, to.id);
    if (rmq_send(&w->client, &to, &m, &place, &w->err))
        return false;
    /* Every other status leaves it open whether the message stays. */
    if (strcmp(place.status, "SEND_OK") != 0)
        return true;
    fprintf(c->history, "ack %d %d %s %d %" PRId64 "\n", producer, number, name, place.queue_id, place.queue_offset);
    note_ack(c, group, now);
    return true;
}

static void run_producer(void *arg)
{
    struct client_thread *t = arg;
    struct way w = {.namesrvs = t->all->namesrvs, .namesrv = (unsigned)t->index};
    char address[64] = "";
    way_open(&w);
    for (int number = 0; !is_over(t->all);) {
        if ((address[0] || find_broker(&w, t->index % GROUPS, 0, address)) &&
            send_one(t->all, &w, t->index, number++, address)) {
            thread_sleep_ms(PAUSE_MS);
            continue;
        }
        address[0] = '\0';
        way_change(&w);
    }
    rmq_free(&w.client);
}

static void pack_some(struct client_thread *t, crocket_producer *packer, int first)
{
    crocket_message *messages[PACKER_BURST];
    bool stored[PACKER_BURST];
    char body[BODY_SIZE];
    for (int i = 0; i < PACKER_BURST; i++) {
        make_body(body, t->index, first + i);
        messages[i] = need(crocket_message_new(clients_topic, body, sizeof body));
        fprintf(t->all->history, "pack %d %d\n", t->index, first + i);
    }
    packer_send(packer, messages, stored);
    for (int i = 0; i < PACKER_BURST; i++) {
        const crocket_queue *q = crocket_message_queue(messages[i]);
        if (stored[i])
            fprintf(t->all->history, "ack %d %d %s %d %" PRId64 "\n", t->index, first + i, crocket_queue_broker_name(q),
                    crocket_queue_id(q), crocket_message_offset(messages[i]));
        crocket_message_free(messages[i]);
    }
}

static void run_packer(void *arg)
{
    struct client_thread *t = arg;
    char *const *all = t->all->namesrvs;
    char namesrv[200];
    snprintf(namesrv, sizeof namesrv, "%s;%s;%s", all[0], all[1], all[2]);
    crocket_producer *packer = need(packer_new(namesrv));
    for (int number = 0; !is_over(t->all); number += PACKER_BURST) {
        pack_some(t, packer, number);
        thread_sleep_ms(FAILED_MS);
    }
    crocket_producer_free(packer);
}

/* ---- consumers ---- */

/* Whose message it is; -1 -1: nobody's. */
static void tell_message(const struct msg_view *m, int *writer, int *number)
{
    char text[32];
    snprintf(text, sizeof text, "%.*s", (int)(m->m.body.len < 31 ? m->m.body.len : 31), m->m.body.ptr);
    if (m->m.body.len != BODY_SIZE || !msg_crc_ok(m) || sscanf(text, "%d:%d:", writer, number) != 2)
        *writer = *number = -1;
}

/* Reads once from *next on. 1: there was something. 0: nothing. -1: no answer, or a refusal. */
static int read_some(struct clients *c, struct way *w, const char *what, int reader, const struct rmq_queue *q,
                     int64_t *next)
{
    const struct rmq_pull p = {.group = "cluster_consumers", .offset = *next, .max_messages = BATCH};
    struct rmq_pulled got;
    struct msg_view m;
    int writer, number;
    if (rmq_pull(&w->client, q, &p, &got, &w->err))
        return -1;
    if (got.code == RESP_PULL_OFFSET_MOVED && got.next_offset != *next)
        fprintf(c->history, "moved %d %.*s %d %" PRId64 "\n", reader, STR_ARG(q->broker_name), q->id, got.next_offset);
    if (got.code != RESP_SUCCESS)
        return 0;
    while (rmq_next_message(&got.body, &m)) {
        tell_message(&m, &writer, &number);
        fprintf(c->history, "%s %d %.*s %d %" PRId64 " %d %d\n", what, reader, STR_ARG(q->broker_name), q->id,
                m.m.queue_offset, writer, number);
        *next = m.m.queue_offset + 1;
    }
    return 1;
}

static void run_consumer(void *arg)
{
    struct client_thread *t = arg;
    struct way w = {.namesrvs = t->all->namesrvs, .namesrv = (unsigned)t->index};
    int64_t next[GROUPS][QUEUES] = {0};
    unsigned turn = 0;
    way_open(&w);
    while (!is_over(t->all)) {
        int group = (int)(turn++ % GROUPS);
        char address[64], name[16];
        bool failed = !find_broker(&w, group, t->index ? turn / GROUPS + 1 : 0, address);
        group_name(group, name);
        for (int id = 0; !failed && id < QUEUES; id++) {
            const struct rmq_queue q = {str_from(clients_topic), str_from(name), address, id};
            failed = read_some(t->all, &w, "read", t->index, &q, &next[group][id]) < 0;
        }
        if (failed)
            way_change(&w);
        thread_sleep_ms(PAUSE_MS);
    }
    rmq_free(&w.client);
}

/* ---- all of them ---- */

void clients_begin(struct clients *c)
{
    pthread_mutex_init(&c->lock, NULL);
    clients_mark(c);
    for (int i = 0; i < PRODUCERS; i++) {
        c->producers[i] = (struct client_thread){.all = c, .index = i};
        thread_start(&c->producers[i].thread, "producer", run_producer, &c->producers[i]);
    }
    c->packer = (struct client_thread){.all = c, .index = PRODUCERS};
    thread_start(&c->packer.thread, "packer", run_packer, &c->packer);
    for (int i = 0; i < CONSUMERS; i++) {
        c->consumers[i] = (struct client_thread){.all = c, .index = i};
        thread_start(&c->consumers[i].thread, "consumer", run_consumer, &c->consumers[i]);
    }
}

void clients_end(struct clients *c)
{
    __atomic_store_n(&c->stop, true, __ATOMIC_RELEASE);
    for (int i = 0; i < PRODUCERS; i++)
        thread_join(&c->producers[i].thread);
    thread_join(&c->packer.thread);
    for (int i = 0; i < CONSUMERS; i++)
        thread_join(&c->consumers[i].thread);
}

void clients_mark(struct clients *c)
{
    int64_t now = clock_mono_ms();
    pthread_mutex_lock(&c->lock);
    c->pulse = (struct pulse){.marked = now};
    for (int g = 0; g < GROUPS; g++)
        c->pulse.last[g] = now;
    pthread_mutex_unlock(&c->lock);
}

struct pulse clients_pulse(struct clients *c)
{
    pthread_mutex_lock(&c->lock);
    struct pulse p = c->pulse;
    pthread_mutex_unlock(&c->lock);
    return p;
}

/* ---- at the end ---- */

static int read_queue(struct clients *c, struct way *w, int replica, const struct rmq_queue *q, int64_t until,
                      struct err *err)
{
    int64_t next = 0, end;
    int r;
    while ((r = read_some(c, w, "stored", replica, q, &next)) != 0) {
        /* A broker that has reopened after the last hand-over asks its readers to try again. */
        if (r < 0 && (w->err.code != ERR_RESP(SYSTEM_BUSY) || clock_mono_ms() > until))
            break;
        if (r < 0)
            thread_sleep_ms(FAILED_MS);
    }
    if (r < 0 || rmq_max_offset(&w->client, q, &end, &w->err)) {
        *err = w->err;
        return -1;
    }
    fprintf(c->history, "end %d %.*s %d %" PRId64 "\n", replica, STR_ARG(q->broker_name), q->id, end);
    return 0;
}

/* Waits until the replica has what its master has. */
static int wait_for_copy(struct way *w, const struct rmq_queue *q, const char *master, int64_t until, struct err *err)
{
    struct rmq_queue original = *q;
    int64_t end, copied;
    original.address = master;
    for (;;) {
        if (rmq_max_offset(&w->client, &original, &end, &w->err) == 0 &&
            rmq_max_offset(&w->client, q, &copied, &w->err) == 0 && end == copied)
            return 0;
        if (clock_mono_ms() > until)
            return err_set(err, ETIMEDOUT,
                           "%.*s queue %d ends at %" PRId64 " at its master %s, but at %" PRId64 " at the replica %s",
                           STR_ARG(q->broker_name), q->id, end, master, copied, q->address);
        thread_sleep_ms(FAILED_MS);
    }
}

/* A broker that has just handed over its group is missing for a moment, and would not be read. */
static int wait_for_full_route(struct way *w, struct topic_route *route, int64_t until)
{
    for (;; thread_sleep_ms(FAILED_MS)) {
        size_t whole = 0;
        if (rmq_route(&w->client, str_from(clients_topic), route, &w->err))
            return -1;
        for (const struct broker_data *b = route->brokers; b < route->brokers + route->broker_count; b++)
            whole += b->addr_count == MACHINES && !str_is_null(broker_data_master(b));
        if (whole == GROUPS)
            return 0;
        if (clock_mono_ms() > until)
            return err_set(&w->err, ETIMEDOUT, "in the end only %zu groups have a master and all replicas", whole);
    }
}

int clients_read_all(struct clients *c, int64_t timeout_ms, struct err *err)
{
    struct way w = {.namesrvs = c->namesrvs};
    struct topic_route route;
    int64_t until = clock_mono_ms() + timeout_ms;
    int r = way_open(&w) || wait_for_full_route(&w, &route, until) ? -1 : 0;
    if (r)
        *err = w.err;
    for (size_t b = 0; r == 0 && b < route.broker_count; b++)
        for (size_t i = 0; r == 0 && i < route.brokers[b].addr_count; i++)
            for (int id = 0; r == 0 && id < QUEUES; id++) {
                char address[64], master[64];
                snprintf(address, sizeof address, "%.*s", STR_ARG(route.brokers[b].addrs[i].addr));
                snprintf(master, sizeof master, "%.*s", STR_ARG(broker_data_master(&route.brokers[b])));
                const struct rmq_queue q = {str_from(clients_topic), route.brokers[b].broker_name, address, id};
                r = wait_for_copy(&w, &q, master, until, err) || read_queue(c, &w, (int)i, &q, until, err) ? -1 : 0;
            }
    rmq_free(&w.client);
    return r;
}
