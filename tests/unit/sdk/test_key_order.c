/* orderly=key, with members whose handlers fail, and that come, go and crash as a seed says. SEEDS=N tries more of them. */
#include "unit/sdk/simulated_brokers.h"

#include "base/json/json.h"
#include "wire/remoting/codes.h"

enum {
    QUEUES = 2, /* of topic T2: one on each broker */
    MESSAGES = 600,
    KEYS = 12, /* key 0 stands for messages without one */
    MEMBERS = 3,
    SPAN = 100,
    PULL = 32,
    LOCK_MS = 60000,
};

static struct queue {
    int key[MESSAGES];
    bool is_done[MESSAGES];
    int64_t committed;
    struct member *owner;
    int64_t locked_ms;
    struct key_state {
        bool is_running;
        int64_t last_done; /* since the queue got its owner; -1: none */
    } keys[KEYS];
} queues[QUEUES];

static struct member {
    crocket_client *client; /* NULL: it does not run */
    crocket_consumer *k;
    char id[100];
    bool is_gone; /* it has crashed, so nothing that it does has an effect */
    crocket_message *running[QUEUES * KEYS];
    int running_count;
} members[MEMBERS];

static struct member *member_at[CONNECTIONS], *driven;
static bool polls, stalls;
static int64_t silent_until_ms; /* requests for locks get no response */
static int frozen_key, most_at_once, repeats;

/* ---- the brokers ---- */

static void commit(struct queue *q, int64_t offset)
{
    for (int64_t i = 0; i < offset; i++)
        assert_true(q->is_done[i]);
    q->committed = offset;
}

static void serve_pull(int fd, const struct rem_command *r, struct queue *q)
{
    int64_t from = number_in(r, "queueOffset"), end = from + number_in(r, "maxMsgNums");
    struct rem_frame f;
    if (number_in(r, "sysFlag") & PULL_COMMIT)
        commit(q, number_in(r, "commitOffset"));
    if (from == MESSAGES)
        return;
    end = end < MESSAGES ? end : MESSAGES;
    rem_frame_begin(&f, &sim.connections[connection_of(fd)].out, RESP_SUCCESS);
    rem_frame_i64(&f, "suggestWhichBrokerId", 0);
    rem_frame_i64(&f, "nextBeginOffset", end);
    rem_frame_i64(&f, "minOffset", 0);
    rem_frame_i64(&f, "maxOffset", MESSAGES);
    rem_frame_header_end(&f, REM_FLAG_RESPONSE, r->opaque, STR_NULL);
    for (int64_t i = from; i < end; i++) {
        struct buf properties = {0};
        if (q->key[i])
            msg_property_add_i64(&properties, STR_LIT(MSG_PROP_SHARDING_KEY), q->key[i]);
        const struct msg m = {.topic = STR_LIT("T2"),
                              .body = STR_LIT("step"),
                              .properties = buf_str(&properties),
                              .queue_offset = i,
                              .born_host.addr_len = 4,
                              .store_host.addr_len = 4};
        msg_encode(buf_extend(f.out, msg_record_size(&m)), &m);
        buf_free(&properties);
    }
    rem_frame_finish(&f, 0);
}

static void serve_lock(int fd, const struct rem_command *r, struct queue *q, struct member *m)
{
    char body[200] = "{\"lockOKMQSet\":[]}";
    if (clock_mono_ms() < silent_until_ms)
        return;
    if (q->owner == NULL || q->owner == m || clock_mono_ms() - q->locked_ms >= LOCK_MS) {
        q->owner = m;
        q->locked_ms = clock_mono_ms();
        snprintf(body, sizeof body, "{\"lockOKMQSet\":[{\"brokerName\":\"%c\",\"queueId\":0,\"topic\":\"T2\"}]}",
                 (int)('a' + (q - queues)));
    }
    respond(fd, r, RESP_SUCCESS, "", body);
}

/* A new owner begins: from here on, each key has to go through its messages once more, without a gap. */
static void serve_offset(int fd, const struct rem_command *r, struct queue *q)
{
    char fields[50];
    for (int key = 0; key < KEYS; key++) {
        assert_false(q->keys[key].is_running);
        q->keys[key].last_done = q->committed - 1;
    }
    snprintf(fields, sizeof fields, "\"offset\":\"%lld\"", (long long)q->committed);
    respond(fd, r, RESP_SUCCESS, fields, "");
}

static void serve_members(int fd, const struct rem_command *r)
{
    struct buf body = {0};
    struct jw w = jw_to(&body);
    jw_begin_object(&w);
    jw_karray(&w, "consumerIdList");
    for (struct member *m = members; m < members + MEMBERS; m++)
        if (m->client && !m->is_gone && *m->id)
            jw_str(&w, str_from(m->id));
    jw_end_array(&w);
    jw_end_object(&w);
    buf_add_byte(&body, '\0');
    respond(fd, r, RESP_SUCCESS, "", (const char *)body.data);
    buf_free(&body);
}

static void note_id(struct member *m, struct str heartbeat)
{
    struct arena a = {0};
    struct str id = json_str(json_parse(&a, arena_str(&a, heartbeat), NULL), "clientID");
    snprintf(m->id, sizeof m->id, "%.*s", STR_ARG(id));
    arena_free(&a);
}

/* Connections that have been opened since the last call are those of the member that has run. */
static void note_connections(void)
{
    for (int i = 0; i < CONNECTIONS; i++)
        if (sim.connections[i].fd == 0)
            member_at[i] = NULL;
        else if (member_at[i] == NULL)
            member_at[i] = driven;
}

static void serve_consumer(int fd, const struct rem_command *r)
{
    note_connections();
    struct member *m = fd ? member_at[connection_of(fd)] : NULL;
    if (m == NULL || m->is_gone) {
        respond(fd, r, RESP_SUCCESS, "", "");
        return;
    }
    struct queue *q = &queues[sim.connections[connection_of(fd)].port >= 20];
    if (r->code == REQ_PULL_MESSAGE) {
        serve_pull(fd, r, q);
    } else if (r->code == REQ_LOCK_BATCH_MQ) {
        serve_lock(fd, r, q, m);
    } else if (r->code == REQ_QUERY_CONSUMER_OFFSET) {
        serve_offset(fd, r, q);
    } else if (r->code == REQ_GET_CONSUMER_LIST_BY_GROUP) {
        serve_members(fd, r);
    } else {
        if (r->code == REQ_HEART_BEAT)
            note_id(m, r->body);
        if (r->code == REQ_UPDATE_CONSUMER_OFFSET)
            commit(q, number_in(r, "commitOffset"));
        if (r->code == REQ_UNLOCK_BATCH_MQ && q->owner == m)
            q->owner = NULL;
        respond(fd, r, RESP_SUCCESS, "", "");
    }
}

/* ---- the members ---- */

static struct queue *queue_with(const crocket_message *message)
{
    return &queues[*crocket_queue_broker_name(crocket_message_queue(message)) - 'a'];
}

static struct key_state *state_of(const crocket_message *message)
{
    struct queue *q = queue_with(message);
    return &q->keys[q->key[crocket_message_offset(message)]];
}

static enum crocket_result begin_step(void *member, crocket_message *message)
{
    struct member *m = member;
    struct queue *q = queue_with(message);
    struct key_state *key = state_of(message);
    int64_t offset = crocket_message_offset(message), expected = key->last_done + 1;
    if (m->is_gone)
        return CROCKET_CONSUME_PENDING;
    while (expected < MESSAGES && q->key[expected] != q->key[offset])
        expected++;
    assert_ptr_equal(q->owner, m);
    assert_true(clock_mono_ms() - q->locked_ms <= LOCK_MS / 2);
    assert_false(key->is_running);
    assert_int_equal(offset, expected);
    int64_t first_open = 0;
    while (first_open < offset && q->is_done[first_open])
        first_open++;
    assert_true(offset - first_open <= SPAN + PULL);
    key->is_running = true;
    m->running[m->running_count++] = crocket_message_keep(message);
    if (stalls) { /* once, while the first messages of other keys wait for this thread */
        now_ns += INT64_C(1000000) * (LOCK_MS * 2 / 3);
        silent_until_ms = clock_mono_ms() + 5000;
    }
    stalls = false;
    most_at_once = m->running_count > most_at_once ? m->running_count : most_at_once;
    return CROCKET_CONSUME_PENDING;
}

static crocket_message *take_running(struct member *m, int i)
{
    crocket_message *message = m->running[i];
    m->running[i] = m->running[--m->running_count];
    state_of(message)->is_running = false;
    return message;
}

static void end_step(struct member *m, int failure_percent)
{
    crocket_message *message = take_running(m, below(m->running_count));
    struct queue *q = queue_with(message);
    int64_t offset = crocket_message_offset(message);
    bool fails = q->key[offset] == frozen_key || below(100) < failure_percent;
    if (!fails) {
        repeats += q->is_done[offset];
        q->is_done[offset] = true;
        state_of(message)->last_done = offset;
    }
    crocket_consumed(m->k, message, fails ? CROCKET_RECONSUME_LATER : CROCKET_CONSUME_SUCCESS);
    crocket_message_free(message);
}

static void join(struct member *m)
{
    static const char *const settings[][2] = {{"namesrvAddr", "127.0.0.1:1"},
                                              {"orderly", "key"},
                                              {"consumeConcurrentlyMaxSpan", "100"},
                                              {"explicitAck", "true"}};
    *m = (struct member){crocket_client_new()};
    driven = m;
    for (size_t i = 0; i < sizeof settings / sizeof settings[0]; i++)
        assert_true(crocket_set(m->client, settings[i][0], settings[i][1], NULL));
    assert_true(crocket_fd(m->client, NULL) >= 0);
    m->k = crocket_consumer_new(m->client, "billing", NULL);
    assert_true(crocket_subscribe(m->k, "T2", "*", NULL));
    assert_true(polls || crocket_consume(m->k, begin_step, m, NULL));
    note_connections();
}

/* The lock of a crashed member stays until its time is over. */
static void leave(struct member *m, bool crashes)
{
    static struct member dead;
    driven = m;
    m->is_gone = crashes;
    for (struct queue *q = queues; crashes && q < queues + QUEUES; q++)
        q->owner = q->owner == m ? &dead : q->owner;
    crocket_consumer_free(m->k);
    while (m->running_count)
        crocket_message_free(take_running(m, 0));
    crocket_client_free(m->client);
    m->client = NULL;
    serve();
    note_connections();
}

static void step(int failure_percent, int64_t ms)
{
    for (struct member *m = members; m < members + MEMBERS; m++) {
        if (m->client == NULL)
            continue;
        driven = m;
        crocket_run(m->client);
        for (crocket_message *message; polls && (message = crocket_take(m->k, 0, NULL));) {
            begin_step(m, message);
            crocket_message_free(message);
        }
        if (m->running_count)
            end_step(m, failure_percent);
        note_connections();
    }
    now_ns += ms * 1000000;
}

static void start(uint64_t seed)
{
    begin(seed, NULL);
    sim.serve_consumer = serve_consumer;
    sim.serves_all = sim.keeps_order = true;
    sim.latency_us = 1;
    memset(queues, 0, sizeof queues);
    memset(member_at, 0, sizeof member_at);
    for (struct queue *q = queues; q < queues + QUEUES; q++)
        for (int i = 0; i < MESSAGES; i++)
            q->key[i] = below(KEYS);
    polls = seed % 2 == 0;
    frozen_key = -1;
    most_at_once = 0;
    join(&members[0]);
}

static void finish_all(void)
{
    for (int i = 0; queues[0].committed < MESSAGES || queues[1].committed < MESSAGES; i++) {
        assert_true(i < 20000);
        step(0, 50);
    }
    for (struct member *m = members; m < members + MEMBERS; m++)
        if (m->client)
            leave(m, false);
    end();
}

static void a_failing_key_holds_up_only_itself_within_the_span(void **state)
{
    for (uint64_t seed = 1; seed <= 2; seed++) {
        start(seed);
        frozen_key = queues[0].key[0] = queues[1].key[0] = seed == 1 ? 0 : KEYS - 1;
        for (int i = 1; i < MESSAGES; i++) /* in the second queue nothing waits behind the failing message */
            queues[1].key[i] = queues[1].key[i] == frozen_key ? 1 : queues[1].key[i];
        for (int i = 0; i < 2000; i++)
            step(0, 20);
        for (struct queue *q = queues; q < queues + QUEUES; q++) {
            for (int i = 0; i < SPAN; i++)
                assert_int_equal(q->is_done[i], q->key[i] != frozen_key);
            assert_int_equal(q->committed, 0);
        }
        assert_true(most_at_once > KEYS);
        frozen_key = -1;
        finish_all();
    }
}

static void no_handler_begins_on_an_old_lock(void **state)
{
    start(1);
    stalls = true;
    finish_all();
}

static void keys_keep_their_order_through_failures_rebalances_and_crashes(void **state)
{
    uint64_t seeds = getenv("SEEDS") ? strtoull(getenv("SEEDS"), NULL, 10) : 10;
    repeats = 0;
    for (uint64_t seed = 1; seed <= seeds; seed++) {
        print_message("seed %llu\n", (unsigned long long)seed);
        start(seed);
        for (int i = 0; i < 2500; i++) {
            struct member *m = &members[below(MEMBERS)];
            bool changes = below(150) == 0;
            if (changes && m->client)
                leave(m, below(2));
            else if (changes)
                join(m);
            step(20, 200);
        }
        if (members[0].client == NULL)
            join(&members[0]);
        finish_all();
    }
    assert_true(repeats > 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_failing_key_holds_up_only_itself_within_the_span),
        cmocka_unit_test(no_handler_begins_on_an_old_lock),
        cmocka_unit_test(keys_keep_their_order_through_failures_rebalances_and_crashes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
