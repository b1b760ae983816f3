/* The guarantee of order in docs/c-client.md, under seeded random faults. Arguments: the first seed, and how many. */
#include "unit/sdk/simulated_brokers.h"

enum { MESSAGES = 400, FEW = 4, SEQUENCES = FEW + 20, SEEDS = 200 };

static struct sent {
    int sequence;
    bool ended, failed, unsure, safe;
    int64_t offset;
    char text[480];
} sent[MESSAGES + 1]; /* by number, from 1 on */

static struct {
    int submitted, ended; /* numbers of the last such messages */
    int doomed;           /* the last one that was submitted before a failure was reported */
} sequences[SEQUENCES];

static int seed, first_seed = 1, seeds = SEEDS;

#define CHECK(holds, number)                                                                                           \
    do {                                                                                                               \
        if (!(holds))                                                                                                  \
            fail_msg("seed %d, message %d: %s", seed, number, #holds);                                                 \
    } while (0)

static void note(void *arg, crocket_message *m, const crocket_error *why)
{
    struct sent *s = arg;
    int number = (int)(s - sent);
    s->ended = true;
    s->failed = why != NULL;
    s->unsure = why && crocket_error_is_unsure(why);
    s->safe = why == NULL && crocket_message_status(m) == CROCKET_SEND_OK;
    s->offset = crocket_message_offset(m);
    snprintf(s->text, sizeof s->text, "%s", why ? crocket_error_text(why) : "");
    CHECK(number > sequences[s->sequence].ended, number);
    sequences[s->sequence].ended = number;
    if (number <= sequences[s->sequence].doomed)
        CHECK(!s->safe, number);
    else if (!s->safe)
        sequences[s->sequence].doomed = sequences[s->sequence].submitted;
}

/* Sequences 0 and 1 have sharding keys, 2 is a chosen queue, 3 a lite topic. The others have keys of one queue. */
static crocket_message *of_sequence(int sequence, int number, size_t size)
{
    crocket_message *m = numbered("T8", number, size);
    if (sequence < 2)
        crocket_message_set(m, CROCKET_SHARDING_KEY, sequence ? "order-17" : "order-12");
    else if (sequence == 2)
        crocket_message_set_queue(m, crocket_queue_of("T8", "b", 1));
    else if (sequence == 3)
        crocket_message_set(m, CROCKET_LITE_TOPIC, "chat");
    else /* the hash is 32 times the letter */
        crocket_message_set(m, CROCKET_SHARDING_KEY, (char[]){(char)('A' + sequence), (char)('A' + sequence), 0});
    return m;
}

static void submit(int number, int sequence, crocket_message *m)
{
    sent[number].sequence = sequence;
    sequences[sequence].submitted = number;
    assert_true(crocket_send_async(producer, m, note, &sent[number], NULL));
    crocket_message_free(m);
}

static void begin_order(const char *const *settings)
{
    memset(sent, 0, sizeof sent);
    memset(sequences, 0, sizeof sequences);
    begin((uint64_t)seed, settings);
}

static void check_store(void)
{
    int queues[SEQUENCES] = {0}, newest[SEQUENCES] = {0};
    bool seen[MESSAGES + 1] = {0}, at_its_offset[MESSAGES + 1] = {0};
    for (size_t i = 0; i < sim.record_count; i++) {
        const struct record *r = &sim.records[i];
        const struct sent *s = &sent[r->number];
        CHECK(queues[s->sequence] == 0 || queues[s->sequence] == 1 + r->queue, r->number);
        queues[s->sequence] = 1 + r->queue;
        CHECK(!s->failed || s->unsure, r->number);
        at_its_offset[r->number] |= r->offset == s->offset;
        if (seen[r->number] || s->failed)
            continue;
        seen[r->number] = true;
        CHECK(r->number > newest[s->sequence], r->number);
        newest[s->sequence] = r->number;
    }
    for (int number = 1; number <= MESSAGES; number++)
        CHECK(!sent[number].ended || sent[number].failed || at_its_offset[number], number);
}

/* A master goes, and some time later the other server of its group takes over. */
static void change_masters(void)
{
    static int next[2];
    int group = below(2);
    if (sim.masters[group] == NO_MASTER) {
        sim.masters[group] = next[group];
    } else if (below(10) == 0) {
        next[group] = sim.masters[group] ^ 1;
        sim.masters[group] = below(3) ? NO_MASTER : next[group];
        sim.hangs = below(2);
    }
}

static void check_seeds(bool is_stream)
{
    static const char *const settings[][3] = {
        {NULL}, {NULL}, {"sendMsgTimeout", "30000"}, {"autoBatch", "false"}, {"retryTimesWhenSendFailed", "0"}};
    int safe = 0, failed = 0, packs = 0, mixed = 0, batches = 0;
    for (seed = first_seed; seed < first_seed + seeds; seed++) {
        begin_order(settings[seed % 5]);
        sim.fault_percent = 1 + below(15);
        sim.is_stream = is_stream;
        sim.refuses_batches = seed % 7 == 0;
        sim.distance_us = seed % 3 ? 0 : 2000;
        for (int number = 1; number <= MESSAGES; number++) {
            int sequence = below(seed % 2 ? FEW : SEQUENCES);
            crocket_message *m = of_sequence(sequence, below(300) ? number : -1, below(10) ? 10 : 5000);
            if (below(20) == 0)
                crocket_message_set(m, "TRACE_CONTEXT", "x"); /* leaves alone */
            if (is_stream && number / 100 % 2)
                crocket_message_set_number(m, CROCKET_TAG, number / 30);
            submit(number, sequence, m);
            if (below(15))
                continue;
            change_masters();
            pass_us(below(4) ? below(2000) : below(600) * 1000);
        }
        flush();
        pass_us(1000);
        check_store();
        for (int number = 1; number <= MESSAGES; number++) {
            CHECK(sent[number].ended, number);
            safe += sent[number].safe;
            failed += sent[number].failed;
        }
        packs += sim.packs;
        batches += sim.batches;
        mixed += sim.mixed;
        end();
    }
    print_message("%d safe, %d failed, %d packs, %d mixed, %d batches\n", safe, failed, packs, mixed, batches);
    assert_true(is_stream ? seeds < SEEDS || batches > seeds : batches == 0);
    assert_true(seeds < SEEDS || (safe > seeds * MESSAGES / 4 && failed > 0 && packs > seeds && mixed > seeds));
}

static void random_faults_keep_the_order(void **state)
{
    check_seeds(false);
}

static void random_faults_keep_the_order_in_a_stream_topic(void **state)
{
    check_seeds(true);
}

static void those_behind_a_refused_message_fail_and_name_it(void **state)
{
    begin_order(NULL);
    for (int number = 1; number <= 20; number++)
        submit(number, number <= 15 ? 0 : 1, of_sequence(number <= 15 ? 0 : 1, number == 10 ? -1 : number, 10));
    flush();
    for (int number = 1; number <= 20; number++)
        assert_int_equal(sent[number].failed, number >= 10 && number <= 15);
    assert_non_null(strstr(sent[15].text, "must not pass message"));
    assert_false(sent[15].unsure);
    /* The application knows, so it decides how to go on. */
    submit(21, 0, of_sequence(0, 21, 10));
    flush();
    assert_true(sent[21].safe);
    check_store();
    end();
}

static void with_the_setting_nothing_passes_until_a_flush(void **state)
{
    begin_order((const char *const[]){"stopUntilFlush", "true", NULL});
    for (int number = 1; number <= 12; number++) {
        if (number == 11)
            flush();
        submit(number, number == 7, of_sequence(number == 7, number == 3 || number == 12 ? -1 : number, 10));
        pass_us(5000);
        assert_true(sent[number].ended);
        assert_int_equal(sent[number].safe, number < 3 || number == 7 || number == 11);
    }
    end(); /* with a key that is stopped */
}

static void a_long_sequence_does_not_time_out(void **state)
{
    begin_order(NULL);
    sim.latency_us = 40000;
    for (int number = 1; number <= MESSAGES; number++)
        submit(number, 3, of_sequence(3, number, 10));
    flush();
    for (int number = 1; number <= MESSAGES; number++)
        assert_true(sent[number].safe);
    check_store();
    end();
}

static void a_sequence_needs_few_requests(void **state)
{
    for (size_t size = 10; size < 10000; size *= 500) { /* the large ones are compressed */
        begin_order(NULL);
        for (int number = 1; number <= MESSAGES; number++)
            submit(number, 0, of_sequence(0, number, size));
        flush();
        assert_int_equal(sim.record_count, MESSAGES);
        assert_int_equal(sim.requests, 1 + (MESSAGES + 127) / 128);
        check_store();
        end();
    }
}

/* ---- different keys in one request ---- */

enum { KEYS = SEQUENCES - FEW };

/* Submits messages with the keys of one queue in turn. The broker refuses the one with the number `bad`. */
static void submit_keys(int first, int last, int bad)
{
    for (int number = first; number <= last; number++)
        submit(number, FEW + number % KEYS, of_sequence(FEW + number % KEYS, number == bad ? -1 : number, 10));
}

/* Keys are mixed once the broker has stored one, and while many messages are in flight: 2 to 20 remain so for long. */
static void begin_mixing(const char *const *settings)
{
    begin_order(settings);
    submit_keys(1, 1, 0);
    flush();
    sim.distance_us = 100000000;
    for (int number = 2; number <= 20; number++)
        submit(number, 3, of_sequence(3, number, 10));
    pass_us(1000);
    sim.distance_us = sim.requests = 0;
}

static void keys_of_one_queue_share_a_request(void **state)
{
    begin_mixing(NULL);
    submit_keys(21, 120, 0);
    flush();
    assert_int_equal(sim.requests, 1);
    for (int number = 21; number <= 120; number++)
        assert_true(sent[number].safe);
    check_store();
    end();
}

static void each_fault_of_a_mixed_request_keeps_the_order(void **state)
{
    for (enum fault fault = BUSY; fault < FAULTS; fault++) {
        begin_mixing(NULL);
        sim.next_fault = fault;
        submit_keys(21, MESSAGES, 0);
        flush();
        assert_true(sim.mixed > 0);
        for (int number = 21; number <= MESSAGES; number++)
            assert_int_equal(sent[number].safe, fault == BUSY || fault == CLOSES_BEFORE || fault == CLOSES_AFTER);
        check_store();
        end();
    }
}

static void a_refused_message_stops_only_its_key(void **state)
{
    begin_mixing(NULL);
    submit_keys(21, 120, 70);
    flush();
    assert_int_equal(sim.mixed, 1);
    for (int number = 21; number <= 120; number++) {
        assert_int_equal(sent[number].safe, number < 70 || number % KEYS != 70 % KEYS);
        assert_false(sent[number].unsure);
    }
    check_store();
    end();
}

static void keys_wait_only_briefly_for_a_lost_request_of_others(void **state)
{
    begin_mixing(NULL);
    sim.next_fault = SILENT_BEFORE;
    submit_keys(21, 25, 0);
    pass_us(1000);
    submit_keys(26, 30, 0);
    pass_us(1010000);
    assert_int_equal(sim.mixed, 2);
    for (int number = 21; number <= 30; number++)
        assert_int_equal(sent[number].safe, number > 25);
    end();
}

/* The end of the first request lets a waiting pack connect again, before the second one learns of its own end. */
static void all_requests_of_a_broken_connection_are_unsure(void **state)
{
    begin_mixing((const char *const[]){"retryTimesWhenSendFailed", "0", NULL});
    sim.next_fault = SILENT_BEFORE;
    submit_keys(21, 25, 0);
    pass_us(1000);
    sim.next_fault = CLOSES_AFTER;
    crocket_message *m = numbered("T8", 26, 10);
    crocket_message_set_queue(m, crocket_queue_of("T8", "a", 1));
    submit(26, 2, m);
    submit_keys(27, 30, 0);
    flush();
    assert_true(sent[26].unsure);
    check_store();
    end();
}

/* The old connection closes or stays silent, and no new one can be opened. */
static void requests_before_go_away_are_unsure(void **state)
{
    for (int closes = 0; closes < 2; closes++) {
        begin_mixing((const char *const[]){"retryTimesWhenSendFailed", "0", NULL});
        sim.next_fault = SILENT_AFTER;
        submit_keys(21, 25, 0);
        pass_us(1000);
        sim.goes_away = true;
        for (int number = 26; number <= 27; number++) {
            crocket_message *m = numbered("T8", number, 10);
            crocket_message_set_queue(m, crocket_queue_of("T8", "a", 1));
            submit(number, 2, m);
            pass_us(1000);
        }
        for (int i = 0; closes && i < CONNECTIONS; i++)
            hang_up(sim.connections[i].fd);
        flush();
        check_store();
        assert_true(sent[21].unsure);
        assert_true(sent[27].failed && !sent[27].unsure);
        end();
    }
}

static void a_proxy_that_wants_one_key_refuses_only_once(void **state)
{
    begin_mixing((const char *const[]){"retryTimesWhenSendFailed", "0", NULL});
    sim.wants_key = true;
    submit_keys(21, 120, 0);
    pass_us(5000);
    assert_int_equal(sim.requests, 1 + KEYS);
    submit_keys(121, MESSAGES, 0);
    flush();
    assert_int_equal(sim.refused, 1);
    for (int number = 21; number <= MESSAGES; number++)
        assert_true(sent[number].safe);
    check_store();
    end();
}

/* ---- lines ---- */

static void a_line_returns_after_a_refusal(void **state)
{
    begin_mixing(NULL);
    sim.next_fault = BUSY;
    submit_keys(21, 60, 0);
    pass_us(2000);
    submit_keys(61, MESSAGES, 0); /* their keys have sequences, which wait for their retries */
    pass_us(2000);
    assert_int_equal(sim.requests, 1);
    pass_us(30000);
    assert_int_equal(sim.requests, 1 + KEYS + 1);
    for (int number = 21; number <= MESSAGES; number++)
        assert_true(sent[number].safe);
    check_store();
    end();
}

static void a_stop_reaches_the_messages_in_a_line(void **state)
{
    for (int until_flush = 0; until_flush < 2; until_flush++) {
        begin_mixing((const char *const[]){"stopUntilFlush", until_flush ? "true" : "false", NULL});
        submit_keys(21, 60, 30);
        pass_us(100);
        submit_keys(61, MESSAGES, 0);
        flush();
        for (int number = 21; number <= MESSAGES; number++)
            assert_int_equal(sent[number].safe, number < 30 || number % KEYS != 30 % KEYS);
        check_store();
        end();
    }
}

/* The hash of "5" is 53, so the key moves from queue 5 to queue 1. */
static void a_key_that_moves_does_not_pass_its_line(void **state)
{
    begin_order((const char *const[]){"pollNameServerInterval", "1000", "sendElsewhereAfter", "0", NULL});
    for (int number = 1; number <= MESSAGES; number++) {
        crocket_message *m = numbered("T8", number, 10);
        crocket_message_set(m, CROCKET_SHARDING_KEY, "5");
        submit(number, 0, m);
        if (number == 1)
            flush();
        if (number != 100)
            continue;
        sim.distance_us = 2000000;
        sim.lacks_b = true;
        pass_us(1100000);
        sim.distance_us = 0;
    }
    flush();
    assert_int_equal(sim.record_count, MESSAGES);
    assert_int_equal(sim.records[MESSAGES - 1].queue, 1);
    for (int i = 0; i < MESSAGES; i++)
        assert_int_equal(sim.records[i].number, i + 1);
    end();
}

/* ---- synchronous sends ---- */

static void a_synchronous_send_waits_behind_others_within_its_time(void **state)
{
    const crocket_error *err;
    begin_order(NULL);
    sim.latency_us = 40000;
    for (int number = 1; number <= 10; number++)
        submit(number, 3, of_sequence(3, number, 10));
    crocket_message *m = of_sequence(3, 11, 10);
    assert_true(crocket_send(producer, m, &err));
    assert_int_equal(crocket_message_offset(m), 10);
    for (int number = 12; number <= MESSAGES; number++)
        submit(number, 3, of_sequence(3, number, 10));
    int64_t began = clock_mono_ms();
    assert_false(crocket_send(producer, m, &err));
    assert_in_range(clock_mono_ms() - began, 2999, 3050);
    assert_false(crocket_error_is_unsure(err));
    flush();
    assert_int_equal(sim.record_count, MESSAGES);
    crocket_message_free(m);
    end();
}

/* Returns the queue that the key gets, on both brokers together; -1: the send fails. */
static int queue_of_key(const char *key)
{
    crocket_message *m = numbered("T8", 1, 10);
    crocket_message_set(m, CROCKET_SHARDING_KEY, key);
    bool stored = crocket_send(producer, m, NULL);
    crocket_message_free(m);
    return stored ? sim.records[sim.record_count - 1].queue : -1;
}

/* The hashes of "1" and "5" are 49 and 53. */
static void keys_stay_while_a_broker_restarts(void **state)
{
    begin_order(NULL);
    assert_int_equal(queue_of_key("5"), 5);
    for (int restart = 0; restart < 2; restart++) {
        sim.lacks_b = true;
        sim.masters[1] = NO_MASTER;
        for (int i = 0; i < 5; i++)
            assert_int_equal(queue_of_key("5"), -1);
        assert_int_equal(queue_of_key("1"), 1);
        sim.masters[1] = 20;
        sim.lacks_b = false;
        assert_int_equal(queue_of_key("5"), 5);
    }
    /* It does not return. */
    int64_t began = clock_mono_ms();
    sim.lacks_b = true;
    sim.masters[1] = NO_MASTER;
    while (queue_of_key("5") < 0)
        ;
    assert_in_range(clock_mono_ms() - began, 120000, 125000);
    end();
}

static void keys_stay_while_a_slave_acts_for_its_master(void **state)
{
    begin_order((const char *const[]){"pollNameServerInterval", "1000", NULL});
    assert_int_equal(queue_of_key("5"), 5);
    sim.masters[1] = NO_MASTER;
    sim.b_is_read_only = true;
    for (int i = 0; i < 6; i++) {
        sim.slave_acts = i >= 2;
        assert_int_equal(queue_of_key("5"), -1);
    }
    sim.masters[1] = 20;
    sim.slave_acts = sim.b_is_read_only = false;
    pass_us(1100000);
    assert_int_equal(queue_of_key("5"), 5);
    sim.b_is_read_only = true; /* with its own master, it is being drained */
    pass_us(1100000);
    assert_int_equal(queue_of_key("5"), 1);
    end();
}

static void keys_move_when_a_running_broker_has_lost_the_topic(void **state)
{
    begin_order((const char *const[]){"pollNameServerInterval", "1000", NULL});
    assert_int_equal(queue_of_key("5"), 5);
    sim.lacks_b = true;
    pass_us(1100000);
    assert_int_equal(queue_of_key("5"), 1);
    end();
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(random_faults_keep_the_order),
        cmocka_unit_test(random_faults_keep_the_order_in_a_stream_topic),
        cmocka_unit_test(those_behind_a_refused_message_fail_and_name_it),
        cmocka_unit_test(with_the_setting_nothing_passes_until_a_flush),
        cmocka_unit_test(keys_stay_while_a_broker_restarts),
        cmocka_unit_test(keys_stay_while_a_slave_acts_for_its_master),
        cmocka_unit_test(keys_move_when_a_running_broker_has_lost_the_topic),
        cmocka_unit_test(a_long_sequence_does_not_time_out),
        cmocka_unit_test(a_sequence_needs_few_requests),
        cmocka_unit_test(keys_of_one_queue_share_a_request),
        cmocka_unit_test(each_fault_of_a_mixed_request_keeps_the_order),
        cmocka_unit_test(a_refused_message_stops_only_its_key),
        cmocka_unit_test(keys_wait_only_briefly_for_a_lost_request_of_others),
        cmocka_unit_test(all_requests_of_a_broken_connection_are_unsure),
        cmocka_unit_test(requests_before_go_away_are_unsure),
        cmocka_unit_test(a_proxy_that_wants_one_key_refuses_only_once),
        cmocka_unit_test(a_line_returns_after_a_refusal),
        cmocka_unit_test(a_stop_reaches_the_messages_in_a_line),
        cmocka_unit_test(a_key_that_moves_does_not_pass_its_line),
        cmocka_unit_test(a_synchronous_send_waits_behind_others_within_its_time),
    };
    if (argc > 1) {
        first_seed = atoi(argv[1]);
        seeds = argc > 2 ? atoi(argv[2]) : 1;
    }
    return cmocka_run_group_tests(tests, NULL, NULL);
}
