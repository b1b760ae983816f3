/*
 * Consumers that crash, hang, lose their connection, come back, renew and sign off, in an order that a seed draws. Whatever
 * happens, each message is either acknowledged, or a dead letter after exactly the number of attempts that its group allows;
 * nobody gets a message that another consumer still has; and what was acknowledged never comes again.
 *
 *   deliveries [SEEDS [FIRST]]     that many seeds
 *   deliveries --share SEEDS       the share of them that tests run (tests/share.h)
 *   deliveries --seed N            one, telling what happens
 *   deliveries --cases             single cases (run_batches, cases.h)
 */
#include "cases.h"
#include "day.h"

#include "base/log.h"
#include "broker/admin/balance.h"
#include "broker/group/subscription_group.h"
#include "serve/grpc/clients/clients.h"
#include "share.h"
#include <time.h>

enum {
    SEEDS = 100,
    STEPS = 40,
    IDLE_MS = 120000,
    QUIET_ROUNDS = 3,
};

static void heartbeat(struct day *d)
{
    const struct pb_resource group = day_group(d);
    const struct pb_heartbeat_request rq = {.group = &group};
    for (int i = 0; i < CONSUMERS; i++) {
        struct one *o = &d->consumers[i];
        if (o->hangs)
            continue;
        (void)one_status(d, o, consumer_call(&o->c, "Heartbeat", &pb_heartbeat_request_type, &rq, true),
                         &pb_status_response_type);
        if (d->kind == LITE) /* else the subscription ends */
            one_subscribe_lite(d, o);
    }
}

/* ---- how consumers leave ---- */

/* From when on others may get what the consumer has. */
static void let_go(struct day *d, struct one *o, int64_t at_ms)
{
    for (int i = 0; i < o->count; i++) {
        struct message *m = &d->messages[o->held[i].id];
        if (has_last_delivery(d, &o->held[i]) && at_ms < m->free_ms)
            m->free_ms = at_ms;
    }
}

static void crash(struct day *d, struct one *o)
{
    SAY(&d->s.w, "%s crashes", o->c.id);
    consumer_disconnect(&o->c);
    let_go(d, o, clock_mono_ms() + CLIENT_AWAY_MS);
    server_turn(&d->s);
    one_begin(d, o);
}

/* It is back before anybody else may have its messages. Like some SDKs, it may do without telemetry from then on. */
static void come_back(struct day *d, struct one *o)
{
    char id[32];
    int64_t now = clock_mono_ms();
    snprintf(id, sizeof id, "%s", o->c.id);
    SAY(&d->s.w, "%s loses its connection", id);
    consumer_disconnect(&o->c);
    for (int i = 0; i < o->count; i++) {
        const struct held *h = &o->held[i];
        struct message *m = &d->messages[h->id];
        bool may_be_lost = h->got_ms >= o->asked_ms && now - h->got_ms < LOST_MS;
        if (h->renewed && may_be_lost && has_last_delivery(d, h))
            m->free_ms = h->got_ms + GRPC_RENEWED_MS;
    }
    server_pass(&d->s, (int64_t)dice(&d->s.w, CLIENT_AWAY_MS - 2500));
    if (dice(&d->s.w, 2)) {
        o->has_no_telemetry = false;
        one_sign_on(d, o, id);
        return;
    }
    o->has_no_telemetry = true;
    consumer_connect(&o->c, &d->s, id);
    heartbeat(d);
}

static void sign_off(struct day *d, struct one *o)
{
    const struct pb_resource group = day_group(d);
    const struct pb_notify_client_termination_request rq = {.group = &group};
    int code = one_status(
        d, o, consumer_call(&o->c, "NotifyClientTermination", &pb_notify_client_termination_request_type, &rq, true),
        &pb_status_response_type);
    SAY(&d->s.w, "%s signs off: %d", o->c.id, code);
    CHECK(&d->s.w, code == PB_OK, "a consumer cannot sign off: %d", code);
    let_go(d, o, clock_mono_ms());
    consumer_disconnect(&o->c);
    one_begin(d, o);
}

/* ---- a day ---- */

static void pass(struct day *d, int64_t ms)
{
    for (; ms > 0; ms -= 20000) {
        heartbeat(d);
        server_pass(&d->s, ms < 20000 ? ms : 20000);
    }
}

/* The process stands still. After two minutes the server closes the connection. */
static void hang(struct day *d, struct one *o)
{
    SAY(&d->s.w, "%s hangs", o->c.id);
    let_go(d, o, clock_mono_ms() + (o->has_no_telemetry ? CLIENT_AWAY_MS : IDLE_MS - 1000));
    o->hangs = true;
    pass(d, IDLE_MS + 40000);
    consumer_disconnect(&o->c);
    one_begin(d, o);
}

static void step(struct day *d)
{
    struct world *w = &d->s.w;
    struct one *o = &d->consumers[dice(w, CONSUMERS)];
    int i = one_pick(d, o);
    heartbeat(d);
    switch (dice(w, 16)) {
    case 0:
        crash(d, o);
        break;
    case 1:
        come_back(d, o);
        break;
    case 2:
        sign_off(d, o);
        break;
    case 3:
        if (dice(w, 4) == 0)
            hang(d, o);
        break;
    case 4:
    case 5:
        pass(d, 1 + (int64_t)dice(w, 100000));
        break;
    case 6:
        pass(d, 1 + (int64_t)dice(w, 3000));
        break;
    case 7:
        if (i >= 0)
            one_acknowledge(d, o, i);
        break;
    case 8:
        if (i >= 0)
            one_put_off(d, o, i);
        break;
    case 9:
        if (i >= 0)
            one_bury(d, o, i);
        break;
    default:
        if (o->count < HELD_MAX / 2)
            one_receive(d, o, dice(w, 4) != 0);
        break;
    }
}

static void set_up(struct day *d)
{
    static const char *const types[] = {"NORMAL", "FIFO", "LITE"};
    const struct kv_pair type = {STR_LIT("message.type"), str_from(types[d->kind])};
    const struct kv_pair bind = {STR_LIT("lite.bind.topic"), str_from(day_topics[LITE])};
    struct topic_config t = TOPIC_CONFIG_DEFAULT(str_from(day_topics[d->kind]));
    struct group_config g = GROUP_CONFIG_DEFAULT(str_from(day_groups[d->kind]));
    struct err err;
    t.attributes = &type;
    t.attribute_count = 1;
    t.read_queue_nums = t.write_queue_nums = 1;
    g.retry_max_times = d->attempts - 1;
    g.consume_orderly = d->kind == ORDERED;
    g.attributes = &bind;
    g.attribute_count = d->kind == LITE;
    CHECK(&d->s.w, topic_put(d->s.w.b->topics, &t, &err) && group_put(d->s.w.b->groups, &g, &err), "%s", err.text);
}

static void send_all(struct day *d, struct one *o)
{
    const struct pb_resource topic = day_topic(d);
    for (int i = 0; i < MESSAGES; i++) {
        char id[40], body[8];
        snprintf(id, sizeof id, "message-%d", i);
        snprintf(body, sizeof body, "%d", i);
        const struct pb_system_properties p = {
            .message_id = str_from(id),
            .message_type = d->kind == ORDERED ? PB_TYPE_FIFO
                            : d->kind == LITE  ? PB_TYPE_LITE
                                               : PB_TYPE_NORMAL,
            .message_group = d->kind == ORDERED ? STR_LIT("g") : STR_NULL,
            .lite_topic = d->kind == LITE ? str_from(day_lite_topics[i % 2]) : STR_NULL,
        };
        const struct pb_message m = {.topic = &topic, .system_properties = &p, .body = str_from(body)};
        const struct pb_send_message_request rq = {.messages = {1, &m}};
        int code = one_status(d, o, consumer_call(&o->c, "SendMessage", &pb_send_message_request_type, &rq, true),
                              &pb_send_message_response_type);
        CHECK(&d->s.w, code == PB_OK, "a message is refused with %d", code);
    }
}

/* One consumer is left, and does its work. */
static void finish(struct day *d)
{
    struct one *o = &d->consumers[0];
    for (int i = 1; i < CONSUMERS; i++)
        crash(d, &d->consumers[i]);
    for (int quiet = 0, rounds = 0; quiet < QUIET_ROUNDS; quiet++, rounds++) {
        CHECK(&d->s.w, rounds < 100, "there is no end of messages");
        one_receive(d, o, true);
        while (o->count) {
            one_acknowledge(d, o, one_pick(d, o));
            quiet = -1;
        }
        pass(d, 60000);
    }
}

static int64_t dead_letters(const struct day *d)
{
    char name[32];
    snprintf(name, sizeof name, "%%DLQ%%%s", day_groups[d->kind]);
    const struct cq *q = store_queue(d->s.w.b->store, str_from(name), 0, false);
    return q ? cq_max(q) : 0;
}

/* The broker's balance of the group against what its consumers know. */
static void balance(struct day *d)
{
    static const struct net_address nobody;
    struct balance b;
    struct refusal no;
    int acked = 0;
    server_pass(&d->s, 2000); /* the broker learns a little later what is in its log */
    CHECK(&d->s.w,
          group_balance(d->s.w.b, &(const struct caller){.peer = &nobody}, str_from(day_groups[d->kind]), STR_NULL, &b,
                        &no),
          "no balance: %s", no.text);
    for (int i = 0; i < MESSAGES; i++)
        acked += d->messages[i].acked;
    SAY(&d->s.w,
        "%" PRId64 " stored, %" PRId64 " consumed, %" PRId64 " in work, %" PRId64 " retries, %" PRId64 " dead, %" PRId64
        " unread",
        b.stored, b.consumed, b.in_work, b.retries, b.dead, b.unread);
    CHECK(&d->s.w, b.stored == MESSAGES && b.consumed + b.in_work + b.retries + b.dead + b.unread == MESSAGES,
          "the balance of %d messages does not add up", MESSAGES);
    CHECK(&d->s.w, b.consumed == acked && b.dead == dead_letters(d),
          "%d messages are acknowledged and %" PRId64 " dead, the broker says %" PRId64 " and %" PRId64, acked,
          dead_letters(d), b.consumed, b.dead);
}

static void judge(struct day *d)
{
    int dead = 0;
    for (int i = 0; i < MESSAGES; i++) {
        const struct message *m = &d->messages[i];
        dead += !m->acked;
        CHECK(&d->s.w, m->acked || m->deliveries == d->attempts, "message %d is lost after %d of %d attempts", i,
              m->deliveries, d->attempts);
    }
    CHECK(&d->s.w, dead_letters(d) == dead, "%d messages were not consumed, and there are %" PRId64 " dead letters",
          dead, dead_letters(d));
    SAY(&d->s.w, "%d consumed, %d dead letters", MESSAGES - dead, dead);
}

static void begin(struct day *d)
{
    set_up(d);
    for (int i = 0; i < CONSUMERS; i++)
        one_begin(d, &d->consumers[i]);
    one_receive(d, &d->consumers[0], true); /* a new group begins at the end */
    send_all(d, &d->consumers[0]);
}

static void end(struct day *d)
{
    for (int i = 0; i < CONSUMERS; i++)
        consumer_disconnect(&d->consumers[i].c);
    server_stop(&d->s);
}

static void run_seed(uint64_t seed, bool verbose)
{
    static struct day d;
    d = (struct day){.kind = (enum kind)(seed % KINDS)};
    server_start(&d.s, seed, verbose);
    d.attempts = 1 + (int)dice(&d.s.w, 4);
    begin(&d);
    for (int i = 0; i < STEPS; i++)
        step(&d);
    balance(&d);
    finish(&d);
    judge(&d);
    balance(&d);
    end(&d);
}

/* ---- batches that outlive their server ---- */

static void restart(struct day *d)
{
    for (int i = 0; i < CONSUMERS; i++)
        consumer_disconnect(&d->consumers[i].c);
    server_restart(&d->s);
    for (int i = 0; i < CONSUMERS; i++) {
        char id[32];
        snprintf(id, sizeof id, "%s", d->consumers[i].c.id);
        one_sign_on(d, &d->consumers[i], id);
    }
}

/* Another member asks for messages all the time. */
static void rival_asks(struct day *d, int64_t ms)
{
    for (int64_t until = clock_mono_ms() + ms; clock_mono_ms() < until;) {
        heartbeat(d);
        one_receive(d, &d->consumers[1], true);
    }
}

static void acknowledge_id(struct day *d, struct one *o, int id)
{
    for (int i = 0; i < o->count; i++)
        if (o->held[i].id == id)
            one_acknowledge(d, o, i);
}

/* The batch takes longer than the invisible time, and the server has lost its renewals. The holder stops before its end. */
static void a_batch_is_kept_while_its_holder_works(struct day *d)
{
    struct one *o = &d->consumers[0];
    one_receive(d, o, true);
    restart(d);
    for (int id = 0; id < MESSAGES - 2; id += 2) { /* one of each lite topic */
        rival_asks(d, 45000);
        acknowledge_id(d, o, id);
        acknowledge_id(d, o, id + 1);
    }
    let_go(d, o, clock_mono_ms() + GRPC_RENEWED_MS - 1000);
    rival_asks(d, GRPC_RENEWED_MS + POLL_MS);
    CHECK(&d->s.w, o->count == 2 && d->consumers[1].count == 2, "the rest of the batch does not come again");
    one_acknowledge(d, o, one_pick(d, o)); /* has to be refused */
}

static void a_simple_consumer_has_the_time_that_it_chose(struct day *d)
{
    struct one *o = &d->consumers[0];
    one_receive(d, o, false);
    pass(d, INVISIBLE_MS - 2000);
    acknowledge_id(d, o, 0);
    rival_asks(d, 2 * POLL_MS);
    CHECK(&d->s.w, d->consumers[1].count == MESSAGES - 1, "an acknowledgement has extended the invisible time");
}

static void what_is_put_off_is_not_renewed(struct day *d)
{
    struct one *o = &d->consumers[0];
    one_receive(d, o, true);
    const struct held first = o->held[0];
    o->held[0] = o->held[--o->count];
    while (o->count)
        one_put_off(d, o, 0);
    o->held[o->count++] = first;
    one_acknowledge(d, o, 0);
    rival_asks(d, 30000);
    CHECK(&d->s.w, d->consumers[1].count == MESSAGES - 1, "messages that were put off come late");
}

static void run_batches(void)
{
    static void (*const cases[])(struct day * d) = {
        a_batch_is_kept_while_its_holder_works,
        a_simple_consumer_has_the_time_that_it_chose,
        what_is_put_off_is_not_renewed,
    };
    static struct day d;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++)
        for (enum kind kind = ORDERED; kind <= LITE; kind++) {
            d = (struct day){.kind = kind, .attempts = 4};
            server_start(&d.s, i * KINDS + kind, false);
            begin(&d);
            cases[i](&d);
            end(&d);
        }
}

int main(int argc, char **argv)
{
    setvbuf(stdout, NULL, _IOLBF, 0);
    if (argc == 3 && strcmp(argv[1], "--seed") == 0) {
        log_set_level(LOG_WARN);
        run_seed(strtoull(argv[2], NULL, 10), true);
        return 0;
    }
    bool share = argc > 1 && strcmp(argv[1], "--share") == 0;
    argc -= share;
    argv += share;
    uint64_t n = argc > 1 ? strtoull(argv[1], NULL, 10) : SEEDS, first = argc > 2 ? strtoull(argv[2], NULL, 10) : 1;
    n = share ? share_of((unsigned)n) : n;
    log_set_fd(-1);
    if (argc == 2 && strcmp(argv[1], "--cases") == 0) {
        run_batches();
        run_cases();
        return 0;
    }
    for (uint64_t seed = first; seed < first + n; seed++)
        run_seed(seed, false);
    printf("%" PRIu64 " seeds: every message was consumed, or is a dead letter after its last attempt\n", n);
    return 0;
}
