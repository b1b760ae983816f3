/* How many pops a consumer has open: several from a backlog, one when it is idle, and never more than it has room for. */
#include "unit/sdk/simulated_brokers.h"

enum {
    TRIP_US = 5000, /* on average, so responses overtake each other */
    BACKLOG = 1000000,
    POP = 32,
    TAKEN_MOST = 1024,
    HIDDEN_MOST = 96 + POP, /* by default */
};

/* Broker a, which has the only queue of topic T1. */
static struct {
    int64_t end, popped, given_back;
    int pops, long_polls; /* long_polls: those that have found nothing, and wait for ever */
    size_t body_size;
    int locked_percent; /* of the pops that do not wait: they find their queue locked, as on Java's broker */
    bool lacks_rest;
} broker;
static crocket_consumer *k;
static int64_t consumed;

static void respond_with_messages(int fd, const struct rem_command *pop, int64_t count)
{
    static const char body[10000];
    struct rem_frame f;
    rem_frame_begin(&f, &sim.connections[connection_of(fd)].out, RESP_SUCCESS);
    rem_frame_i64(&f, "popTime", clock_wall_ms());
    rem_frame_i64(&f, "invisibleTime", number_in(pop, "invisibleTime"));
    rem_frame_i64(&f, "reviveQid", 0);
    if (!broker.lacks_rest)
        rem_frame_i64(&f, "restNum", broker.end - broker.popped - count);
    rem_frame_header_end(&f, REM_FLAG_RESPONSE, pop->opaque, STR_NULL);
    while (count--) {
        const struct msg m = {.topic = STR_LIT("T1"),
                              .body = str_make(body, broker.body_size),
                              .queue_offset = broker.popped++,
                              .born_host.addr_len = 4,
                              .store_host.addr_len = 4};
        msg_encode(buf_extend(f.out, msg_record_size(&m)), &m);
    }
    rem_frame_finish(&f, 0);
}

static void serve_pop(int fd, const struct rem_command *pop)
{
    int64_t rest = broker.end - broker.popped, most = number_in(pop, "maxMsgNums");
    bool waits = number_in(pop, "pollTime") > 0;
    broker.pops++;
    if (rest && (waits || below(100) >= broker.locked_percent))
        respond_with_messages(fd, pop, rest < most ? rest : most);
    else if (waits)
        broker.long_polls++;
    else
        respond(fd, pop, RESP_POLLING_TIMEOUT, "", "");
}

static void serve_consumer(int fd, const struct rem_command *r)
{
    broker.given_back += r->code == REQ_CHANGE_MESSAGE_INVISIBLETIME;
    if (r->code != REQ_POP_MESSAGE)
        respond(fd, r, RESP_SUCCESS, "", "");
    else if (fd)
        serve_pop(fd, r);
}

static void start(const char *key, const char *value)
{
    begin(1, (const char *[]){"popConsumer", "true", key, value, NULL});
    sim.latency_us = TRIP_US;
    sim.serve_consumer = serve_consumer;
    memset(&broker, 0, sizeof broker);
    broker.end = BACKLOG;
    consumed = 0;
    k = crocket_consumer_new(client, "g", NULL);
    assert_true(crocket_subscribe(k, "T1", "*", NULL));
}

static int stop(void **state)
{
    crocket_consumer_free(k);
    end();
    return 0;
}

static void consume_some(size_t most)
{
    crocket_message *m[TAKEN_MOST];
    size_t n = crocket_take_many(k, m, most, 0, NULL);
    crocket_ack_many(k, m, n);
    for (size_t i = 0; i < n; i++, consumed++)
        crocket_message_free(m[i]);
}

/* Consumes all that arrives. Returns the messages in a round trip. */
static int64_t consume_for(int trips)
{
    int64_t before = consumed;
    for (int64_t until = now_ns + INT64_C(1000) * trips * TRIP_US; now_ns < until; pass_us(100))
        consume_some(TAKEN_MOST);
    return (consumed - before) / trips;
}

static void warm_up(void)
{
    for (int trips = 0; consume_for(1) == 0; trips++)
        assert_true(trips < 1000);
    consume_for(6);
}

static void a_round_trip_brings_as_many_as_there_is_room_for(void **state)
{
    static const struct {
        const char *key, *value;
        int messages;
    } cases[] = {
        {NULL, NULL, HIDDEN_MOST},
        {"popThresholdForQueue", "0", POP},
        {"popThresholdForQueue", "65535", 16 * POP},
        {"pullBatchSize", "2", 16 * 2},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        start(cases[i].key, cases[i].value);
        warm_up();
        assert_in_range(consume_for(20), cases[i].messages * 85 / 100, cases[i].messages * 115 / 100);
        stop(NULL);
    }
}

static enum crocket_result count_message(void *arg, crocket_message *m)
{
    consumed++;
    return CROCKET_CONSUME_SUCCESS;
}

static void a_handler_gets_as_many(void **state)
{
    start(NULL, NULL);
    assert_true(crocket_consume(k, count_message, NULL, NULL));
    for (int trips = 0; consumed < 500; pass_us(TRIP_US))
        assert_true(++trips < 1000);
    consumed = 0;
    for (int i = 0; i < 200; i++)
        pass_us(TRIP_US / 10);
    assert_true(consumed / 20 > HIDDEN_MOST * 85 / 100);
}

static void a_slow_consumer_hides_no_more_than_with_one_pop(void **state)
{
    int64_t most = 0;
    start(NULL, NULL);
    warm_up();
    for (int i = 0; i < 100; i++) {
        pass_us(below(3) * TRIP_US);
        most = broker.popped - consumed > most ? broker.popped - consumed : most;
        consume_some((size_t)below(50));
    }
    assert_int_equal(most, HIDDEN_MOST);
}

static void one_long_poll_is_left_after_a_backlog(void **state)
{
    start(NULL, NULL);
    broker.end = 40 * POP;
    warm_up();
    consume_for(30);
    assert_int_equal(consumed, broker.end);
    assert_int_equal(broker.long_polls, 1);
    assert_in_range(broker.pops, 41, 44);
}

static void pops_that_find_nothing_neither_spin_nor_slow_it_down(void **state)
{
    start(NULL, NULL);
    broker.locked_percent = 100;
    warm_up();
    assert_true(consume_for(20) > POP * 85 / 100);
    assert_true(broker.pops <= 2 * broker.popped / POP + 1);
    broker.locked_percent = 25;
    assert_true(consume_for(20) > 2 * POP);
}

static void one_pop_is_open_if_responses_are_large_or_tell_of_no_backlog(void **state)
{
    start(NULL, NULL);
    broker.lacks_rest = true;
    warm_up();
    assert_in_range(consume_for(10), POP / 2, POP * 3 / 2);
    broker.lacks_rest = false;
    broker.body_size = 10000;
    assert_in_range(consume_for(10), POP / 2, POP * 3 / 2);
}

static void a_pause_keeps_what_the_open_pops_bring(void **state)
{
    start(NULL, NULL);
    warm_up();
    crocket_pause(k, NULL);
    assert_int_equal(consume_for(5), 0);
    assert_in_range(broker.popped - consumed, 2 * POP, HIDDEN_MOST);
    crocket_resume(k, NULL);
    assert_true(consume_for(10) > 3 * POP);
    broker.end = broker.popped;
    consume_for(3);
    assert_int_equal(consumed, broker.end);
}

static void assert_given_back(void)
{
    assert_true(broker.given_back >= 2 * POP);
    assert_int_equal(consumed + broker.given_back, broker.popped);
}

static void a_client_that_ends_gives_back_what_its_pops_bring(void **state)
{
    start(NULL, NULL);
    warm_up();
    stop(NULL);
    assert_given_back();
}

static void a_queue_that_leaves_gives_back_what_its_pops_bring(void **state)
{
    start(NULL, NULL);
    warm_up();
    crocket_unsubscribe(k, "T1");
    pass_us(5 * TRIP_US);
    assert_given_back();
}

static void pops_at_a_former_master_take_no_room(void **state)
{
    for (int hangs = 0; hangs < 2; hangs++) {
        start(NULL, NULL);
        warm_up();
        sim.hangs = hangs;
        sim.masters[0] = 11;
        consume_for(3);
        pass_us(10000000); /* less than a pop waits for its response */
        assert_true(consume_for(10) > 3 * POP);
        stop(NULL);
    }
}

#define T(name) cmocka_unit_test_teardown(name, stop)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_round_trip_brings_as_many_as_there_is_room_for),
        T(a_handler_gets_as_many),
        T(a_slow_consumer_hides_no_more_than_with_one_pop),
        T(one_long_poll_is_left_after_a_backlog),
        T(pops_that_find_nothing_neither_spin_nor_slow_it_down),
        T(one_pop_is_open_if_responses_are_large_or_tell_of_no_backlog),
        T(a_pause_keeps_what_the_open_pops_bring),
        cmocka_unit_test(a_client_that_ends_gives_back_what_its_pops_bring),
        T(a_queue_that_leaves_gives_back_what_its_pops_bring),
        cmocka_unit_test(pops_at_a_former_master_take_no_room),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
