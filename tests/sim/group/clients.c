#include "clients.h"

#include "broker/loop/broker_loop.h"
#include "broker/pull/pull.h"
#include "broker/send/send.h"
#include "store/queue/consumequeue.h"
#include <errno.h>

enum {
    MESSAGES = 20000,
    PRODUCERS = 3,
    CONSUMERS = 2,
    PAUSE_MS = 40,
    PATIENCE_MS = 3000,
    POLL_MS = 2500,
    EPOCHS = 1000
};

static struct message {
    int32_t queue;
    int64_t offset; /* -1: nobody was told */
    bool acknowledged;
    unsigned found; /* by how many replicas */
} messages[MESSAGES];
static int32_t sent, expired;
static size_t acknowledged, reads;
static struct {
    int32_t message; /* 1 + its number; 0: nobody was told */
    size_t machine;  /* by whom, and when */
    const char *by;
    int64_t at;
} seen[QUEUES][MESSAGES]; /* by offset */
static int64_t seen_end[QUEUES];
static size_t master_of[EPOCHS]; /* 1 + the machine that acknowledged in it */
static bool stopped, paused;
static uint64_t rest_ms = PAUSE_MS;

static const struct net_address no_peer;
static const struct caller somebody = {.peer = &no_peer};

/* Whoever is told that a message stands there may count on it from then on. */
static void told(const struct machine *m, const char *by, int32_t queue, int64_t offset, int32_t n)
{
    CHECK(queue >= 0 && queue < QUEUES && offset >= 0 && offset < MESSAGES && n >= 0 && n < sent,
          "%s of broker %zu speaks of message %d at offset %" PRId64 " of queue %d", by, m->number, n, offset, queue);
    CHECK(seen[queue][offset].message == 0 || seen[queue][offset].message == n + 1,
          "%s of broker %zu has message %d at offset %" PRId64
          " of queue %d, %s of broker %zu had message %d at %" PRId64 " ms",
          by, m->number, n, offset, queue, seen[queue][offset].by, seen[queue][offset].machine,
          seen[queue][offset].message - 1, seen[queue][offset].at / MS);
    CHECK(messages[n].offset < 0 || messages[n].offset == offset,
          "%s of broker %zu has message %d at offset %" PRId64 " of queue %d, others at %" PRId64, by, m->number, n,
          offset, queue, messages[n].offset);
    if (seen[queue][offset].message == 0) {
        seen[queue][offset].message = n + 1;
        seen[queue][offset].machine = m->number;
        seen[queue][offset].by = by;
        seen[queue][offset].at = sim_now();
    }
    messages[n].offset = offset;
    if (offset >= seen_end[queue])
        seen_end[queue] = offset + 1;
}

/* ---- a request on its way ---- */

struct request {
    struct net_task task; /* on the broker's event loop */
    void (*fn)(struct request *r, struct broker_loop *bl);
    struct machine *machine;
    unsigned boot;
    struct broker *broker;
    bool *busy; /* of who asks; cleared with the answer */
};

static void on_loop(struct net_loop *loop, struct net_task *t)
{
    struct request *r = LIST_ENTRY(t, struct request, task);
    r->fn(r, broker_loop_of(r->broker, loop));
}

static void arrive(void *arg)
{
    struct request *r = arg;
    r->broker = r->machine->broker;
    if (r->broker == NULL || r->machine->boots != r->boot)
        return;
    r->task.fn = on_loop;
    net_loop_post(r->broker->pool->loops[0], &r->task);
}

static void ask(struct request *r, struct machine *m, void (*fn)(struct request *r, struct broker_loop *bl))
{
    r->machine = m;
    r->boot = m->boots;
    r->fn = fn;
    sim_after(network_delay(), arrive, r);
}

static struct machine *any_broker(void)
{
    return &world.machines[CONTROLLERS + sim_random(BROKERS)];
}

/* ---- producers ---- */

static struct producer {
    struct machine *master; /* as far as it knows */
    struct sending *now;    /* NULL: nothing is under way */
    int64_t until;
} producers[PRODUCERS];

struct sending {
    struct request request;
    struct send_op op;
    struct producer *producer;
    int32_t n, epoch; /* in which it was taken: a master that steps down answers later */
    char body[32];
};

static void answered(struct sending *s, bool good)
{
    if (s->producer->now != s)
        return;
    s->producer->now = NULL;
    if (!good)
        s->producer->master = any_broker();
}

static void send_done(struct broker_loop *bl, struct send_op *op, const struct send_result *r)
{
    struct sending *s = LIST_ENTRY(op, struct sending, op);
    const struct machine *m = s->request.machine;
    int32_t epoch = s->epoch;
    if (r->refusal == NULL) {
        CHECK(epoch > 0 && epoch < EPOCHS, "broker %zu acknowledges in epoch %d", m->number, epoch);
        CHECK(master_of[epoch] == 0 || master_of[epoch] == m->number + 1,
              "brokers %zu and %zu both acknowledge in epoch %d", master_of[epoch] - 1, m->number, epoch);
        master_of[epoch] = m->number + 1;
        told(m, "an answer", r->queue_id, r->queue_offset, s->n);
        messages[s->n].acknowledged = true;
        acknowledged++;
    }
    answered(s, r->refusal == NULL);
}

static void send_now(struct request *r, struct broker_loop *bl)
{
    struct sending *s = LIST_ENTRY(r, struct sending, request);
    struct refusal no;
    const struct send_args a = {.topic = STR_LIT(TOPIC),
                                .body = str_from(s->body),
                                .properties = STR_LIT("UNIQ_KEY\x01u\x02"),
                                .queue.id = messages[s->n].queue};
    s->op.done = send_done;
    s->epoch = broker_epoch(bl->broker);
    if (!send_start(bl, &somebody, &a, &s->op, &no))
        answered(s, false);
}

static void produce(void *arg)
{
    struct producer *p = arg;
    sim_after((1 + (int64_t)sim_random(rest_ms)) * MS, produce, p);
    if (p->now && sim_now() >= p->until) {
        p->now = NULL;
        p->master = any_broker();
    }
    if (p->now || stopped || paused || sent == MESSAGES)
        return;
    struct sending *s = calloc(1, sizeof *s);
    s->producer = p;
    s->n = sent++;
    messages[s->n] = (struct message){.queue = (int32_t)sim_random(QUEUES), .offset = -1};
    snprintf(s->body, sizeof s->body, "%d %.*s", s->n, (int)sim_random(20), "....................");
    p->now = s;
    p->until = sim_now() + PATIENCE_MS * MS;
    ask(&s->request, p->master, send_now);
}

static void foreign_done(struct broker_loop *bl, struct send_op *op, const struct send_result *r)
{
}

static void send_foreign(struct request *r, struct broker_loop *bl)
{
    struct sending *s = LIST_ENTRY(r, struct sending, request);
    const struct send_args a = {
        .topic = STR_LIT(TOPIC), .body = STR_LIT("-1 "), .properties = STR_LIT("UNIQ_KEY\x01u\x02")};
    struct refusal no;
    s->op.done = foreign_done;
    if (!send_start(bl, &somebody, &a, &s->op, &no))
        free(s);
}

void clients_send_foreign(struct machine *m)
{
    if (m->for_servers == NULL)
        return;
    struct sending *s = calloc(1, sizeof *s);
    s->request = (struct request){.task.fn = on_loop, .fn = send_foreign, .broker = m->for_servers};
    net_loop_post(m->for_servers->pool->loops[0], &s->request.task);
}

/* ---- consumers ---- */

struct pulling {
    struct request request;
    struct pull_op op;
    int32_t queue;
};

static void read_records(const struct machine *m, const char *by, int32_t queue, const struct store_range *ranges,
                         size_t count, void (*fn)(const struct machine *m, int32_t n))
{
    for (size_t i = 0; i < count; i++) {
        struct msg_view v;
        for (uint32_t at = 0; at < ranges[i].len; at += v.size) {
            CHECK(msg_decode(ranges[i].map + at, ranges[i].len - at, &v) == MSG_OK && msg_crc_ok(&v),
                  "%s of broker %zu is no message", by, m->number);
            int32_t n = atoi(v.m.body.ptr);
            if (fn)
                fn(m, n);
            told(m, by, queue, v.m.queue_offset, n);
        }
    }
}

static void pull_done(struct broker_loop *bl, struct pull_op *op, const struct pull_result *r)
{
    struct pulling *p = LIST_ENTRY(op, struct pulling, op);
    if (r && r->status == PULL_FOUND) {
        read_records(p->request.machine, "a consumer", p->queue, r->ranges, r->range_count, NULL);
        reads++;
    }
    CHECK(r == NULL || r->status != PULL_OFFSET_MOVED || r->next_offset == p->op.first_offset ||
              (r->next_offset > p->op.first_offset && seen[p->queue][r->next_offset - 1].message <= expired),
          "a consumer was at %" PRId64 " of queue %d, and broker %zu sends it to %" PRId64, p->op.first_offset,
          p->queue, p->request.machine->number, r->next_offset);
    free(p);
}

static bool pull_alive(struct pull_op *op)
{
    return true;
}

static void pull_now(struct request *r, struct broker_loop *bl)
{
    static const struct pull_face face = {pull_done, pull_alive};
    struct pulling *p = LIST_ENTRY(r, struct pulling, request);
    struct refusal no;
    int64_t back = (int64_t)sim_random(20), end = seen_end[p->queue];
    const struct pull_args a = {.group = STR_LIT("G"),
                                .topic = STR_LIT(TOPIC),
                                .queue.id = p->queue,
                                .offset = end > back ? end - back : 0,
                                .max_count = 32,
                                .suspend = true,
                                .suspend_ms = POLL_MS,
                                .has_expression = true,
                                .expression = STR_LIT("*")};
    p->op.face = &face;
    if (!pull_start(bl, &somebody, &a, &p->op, &no))
        free(p);
}

static void consume(void *arg)
{
    struct pulling *p = calloc(1, sizeof *p);
    sim_after((1 + (int64_t)sim_random(PAUSE_MS)) * MS, consume, arg);
    p->queue = (int32_t)sim_random(QUEUES);
    ask(&p->request, any_broker(), pull_now);
}

void clients_start(void)
{
    for (size_t i = 0; i < PRODUCERS; i++) {
        producers[i].master = any_broker();
        sim_after(0, produce, &producers[i]);
    }
    for (size_t i = 0; i < CONSUMERS; i++)
        sim_after(0, consume, NULL);
}

void clients_rest(int64_t most_ms)
{
    rest_ms = (uint64_t)most_ms;
}

void clients_expire(void)
{
    expired = sent;
}

void clients_stop(void)
{
    stopped = true;
}

void clients_pause(bool pauses)
{
    paused = pauses;
}

void clients_route(struct machine *master)
{
    for (struct producer *p = producers; p < producers + PRODUCERS; p++)
        if (p->master != master)
            *p = (struct producer){.master = master};
}

/* ---- the end ---- */

size_t clients_reads(void)
{
    return reads;
}

size_t clients_acknowledged(void)
{
    return acknowledged;
}

static void found(const struct machine *m, int32_t n)
{
    unsigned bit = 1u << m->number;
    CHECK(n >= 0 && n < sent, "broker %zu has a message that nobody sent", m->number);
    CHECK((messages[n].found & bit) == 0, "broker %zu has message %d twice", m->number, n);
    messages[n].found |= bit;
}

void clients_check(struct machine *m)
{
    struct store *s = broker_store(m->broker);
    for (int32_t q = 0; q < QUEUES; q++) {
        struct cq *cq = store_queue(s, STR_LIT(TOPIC), q, false);
        int64_t at = cq && expired ? cq_log_min(cq) : 0, end = cq ? cq_max(cq) : 0;
        CHECK(end >= seen_end[q],
              "queue %d of broker %zu ends at %" PRId64 ", but clients were told of offset %" PRId64, q, m->number, end,
              seen_end[q] - 1);
        while (at < end) {
            struct get_result r;
            store_get(s, cq, at, 32, 1 << 20, NULL, NULL, true, &r);
            /* Retention may be running. Whether a missing message was allowed to expire is checked afterwards. */
            bool has_expired = expired && r.status == GET_MESSAGE_WAS_REMOVING && r.gap.why == READ_EXPIRED;
            CHECK((r.status == GET_FOUND || has_expired) && r.next_offset > at,
                  "offset %" PRId64 " of queue %d of broker %zu cannot be read: %d", at, q, m->number, r.status);
            read_records(m, "the log", q, r.ranges, r.n_ranges, found);
            at = r.next_offset;
            store_release(s, &r);
        }
    }
}

void clients_check_all(void)
{
    unsigned all = ((1u << BROKERS) - 1) << CONTROLLERS;
    for (int32_t n = expired; n < sent; n++) {
        const struct message *m = &messages[n];
        CHECK(m->found == all || !m->acknowledged, "message %d was acknowledged and is lost", n);
        CHECK(m->found == all || m->found == 0, "not all replicas have message %d", n);
    }
}
