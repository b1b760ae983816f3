/* Messages that may go to any queue: packing changes neither the load of the queues nor a message's time limit, and costs
 * no round trip. */
#include "unit/sdk/simulated_brokers.h"

#include "wire/remoting/send_flags.h"

enum { TOPICS = 5, EACH = 10000 };
static const char *const topics[TOPICS] = {"T1", "T8", "U8", "T5", "T64"};
static int got[TOPICS][QUEUES_MAX];

static void count(void *queues, crocket_message *m, const crocket_error *why)
{
    const crocket_queue *q = crocket_message_queue(m);
    assert_null(why);
    int on_a = (queues_of(str_from(crocket_message_topic(m))) + 1) / 2;
    ((int *)queues)[crocket_queue_id(q) + (*crocket_queue_broker_name(q) == 'b' ? on_a : 0)]++;
}

static void submit(int topic, size_t size)
{
    crocket_message *m = numbered(topics[topic], 1, size);
    while (!crocket_send_async(producer, m, count, got[topic], NULL))
        pass_us(100); /* too many are in flight */
    crocket_message_free(m);
}

static void assert_even(int topic, int percent)
{
    int least = INT32_MAX, most = 0;
    for (int q = 0; q < queues_of(str_from(topics[topic])); q++) {
        least = got[topic][q] < least ? got[topic][q] : least;
        most = got[topic][q] > most ? got[topic][q] : most;
    }
    if (least == 0 || (most - least) * 100 > least * percent)
        fail_msg("the queues of %s have from %d to %d messages", topics[topic], least, most);
}

static void any_mix_of_topics_and_bursts_is_even(void **state)
{
    static const int longest[] = {1, 8, 100, 3000};
    for (int seed = 0; seed < 5; seed++) {
        int left[TOPICS] = {EACH / 10, EACH, EACH, EACH, EACH};
        memset(got, 0, sizeof got);
        begin((uint64_t)seed, seed == 4 ? (const char *const[]){"autoBatch", "false", NULL} : NULL);
        for (int turn = 0, all = 4 * EACH + EACH / 10; all > 0; turn++) {
            int topic = seed % 2 ? below(TOPICS) : turn % TOPICS;
            for (int n = 1 + below(longest[seed % 4]); n > 0 && left[topic] > 0; n--, left[topic]--, all--)
                submit(topic, below(200) ? 10 : 5000);
            pass_us(below(3) && seed % 4 < 3 && turn % 50 ? 0 : below(2000));
        }
        flush();
        assert_int_equal(sim.packs > 0, seed != 4);
        for (int topic = 0; topic < TOPICS; topic++)
            assert_even(topic, 20);
        for (int burst = 0; burst < 20; burst++) {
            memset(got, 0, sizeof got);
            for (int i = 0; i < 100; i++)
                submit(1, 10);
            flush();
            assert_even(1, 100);
        }
        end();
    }
}

static int64_t submitted_ms[200];
static int timed_out;

static void in_its_time(void *submitted, crocket_message *m, const crocket_error *why)
{
    assert_non_null(why);
    assert_int_equal(crocket_error_cause(why), CROCKET_TIMED_OUT);
    assert_in_range(clock_mono_ms() - *(int64_t *)submitted, 999, 1010);
    timed_out++;
}

/* They wait in packs behind unanswered ones, and are in flight together with later ones. */
static void each_message_keeps_its_time_limit(void **state)
{
    begin(1, (const char *const[]){"sendMsgTimeout", "1000", NULL});
    submit(0, 10);
    flush();
    sim.latency_us = 100000000;
    for (int i = 0; i < 200; i++) {
        crocket_message *m = numbered("T1", 1, 10);
        submitted_ms[i] = clock_mono_ms();
        assert_true(crocket_send_async(producer, m, in_its_time, &submitted_ms[i], NULL));
        crocket_message_free(m);
        pass_us(i % 10 == 9 ? 150000 : 0);
    }
    flush();
    assert_int_equal(timed_out, 200);
    end();
}

static void note_end(void *end, crocket_message *m, const crocket_error *why)
{
    *(int *)end = why ? -1 : 1;
}

/* A proxy's reports keep a send waiting. It gets that time back for a retry, unless the broker has let it time out. */
static void a_proxy_tells_a_slow_link_from_a_silent_broker(void **state)
{
    for (int is_silent = 0; is_silent < 2; is_silent++) {
        int ended = 0, proxy = 0;
        begin(1, NULL);
        sim.next_fault = SILENT_BEFORE;
        crocket_message *m = numbered("T1", 1, 10);
        assert_true(crocket_send_async(producer, m, note_end, &ended, NULL));
        crocket_message_free(m);
        pass_us(5000);
        const struct rem_command sent = {.opaque = request.opaque};
        while (sim.connections[proxy].port != sim.masters[0])
            proxy++;
        for (int i = 0; i < 10; i++) {
            struct rem_frame f;
            rem_frame_begin(&f, &sim.connections[proxy].out, RESP_SEND_PROGRESS);
            rem_frame_header_end(&f, REM_FLAG_RESPONSE, i % 2 ? sent.opaque : 0, STR_NULL); /* numbers wrap around */
            rem_frame_finish(&f, 0);
            pass_us(500000);
        }
        assert_int_equal(ended, 0);
        respond(sim.connections[proxy].fd, &sent, RESP_SYSTEM_ERROR,
                is_silent ? "\"" SEND_WAS_UNANSWERED "\":\"true\"" : "", "");
        flush();
        assert_int_equal(ended, is_silent ? -1 : 1);
        assert_int_equal(sim.requests, is_silent ? 1 : 2);
        end();
    }
}

/* ---- requests in flight, and round trips ---- */

static void begin_at(int distance_us, int topic)
{
    begin(1, NULL);
    sim.distance_us = distance_us;
    for (int i = 0; i < 8; i++)
        submit(topic, 10);
    flush();
    sim.requests = 0;
}

static void only_a_far_broker_has_several_packs_in_flight(void **state)
{
    enum { ALONE = 8 }; /* the first messages are not packed */
    for (int far = 0; far < 2; far++) {
        begin_at(far * 40000, 0);
        sim.distance_us = 40000;
        for (int i = 1; i <= 100; i++) {
            submit(0, 10);
            pass_us(i % 10 ? 0 : 200);
        }
        assert_int_equal(sim.pending_count, ALONE + (far ? 8 : 1));
        pass_us(6000);
        assert_int_equal(sim.pending_count, ALONE + (far ? 9 : 1));
        end();
    }
}

static struct {
    int in_flight;
    int64_t waited_ns; /* by all messages together, once none is in flight */
} window;

static void leaves_window(void *arg, crocket_message *m, const crocket_error *why)
{
    assert_null(why);
    window.in_flight--;
    window.waited_ns += now_ns;
}

/* The application is no faster than the event loop: it submits `step` messages in each round, of 10 us. */
static void send_with_window(int messages, int size, int step)
{
    window.waited_ns = 0;
    for (; messages || window.in_flight; now_ns += 10000) {
        for (int i = 0; i < step && messages && window.in_flight < size; i++, messages--, window.in_flight++) {
            crocket_message *m = numbered("T8", 1, 10);
            window.waited_ns -= now_ns;
            assert_true(crocket_send_async(producer, m, leaves_window, NULL, NULL));
            crocket_message_free(m);
        }
        crocket_run(client);
    }
}

/* A replicated send needs two round trips, here of 2 ms. */
static void packs_cost_no_round_trip(void **state)
{
    begin_at(4000 - 50, 1);
    sim.latency_us = 50;
    send_with_window(EACH, 128, 5);
    int64_t hundredths = window.waited_ns / EACH / 20000;
    print_message("%d hundredths of a round trip, %d requests\n", (int)hundredths, sim.requests);
    assert_in_range(hundredths, 200, 210);
    end();
}

static void a_steady_stream_is_packed(void **state)
{
    begin_at(4000, 1);
    send_with_window(EACH, EACH, 1);
    print_message("%d requests\n", sim.requests);
    assert_in_range(sim.requests, 1, EACH / 5);
    end();
}

/* Returns how often a message is stored whose response takes much longer than usual. */
static size_t copies_of(size_t size, int response_ms)
{
    static const char body[2 << 20];
    enum { USUAL = 40 };
    begin(1, (const char *const[]){"compressMsgBodyOverHowmuch", "16777216", NULL});
    for (int i = 0; i <= USUAL; i++) {
        crocket_message *m = crocket_message_new("T8", body, i < USUAL ? 10 : size);
        sim.distance_us = i < USUAL ? 0 : response_ms * 1000;
        assert_true(crocket_send(producer, m, NULL));
        crocket_message_free(m);
    }
    pass_us(1000000);
    size_t copies = sim.record_count - USUAL;
    end();
    return copies;
}

static void a_large_message_is_not_sent_twice_for_taking_longer(void **state)
{
    assert_int_equal(copies_of(10, 300), 2);
    assert_int_equal(copies_of(2 << 20, 300), 1);
    assert_int_equal(copies_of(2 << 20, 600), 2); /* the broker is silent */
}

static void many_topics_in_turn_share_requests(void **state)
{
    enum { MANY = 520, ROUNDS = 200 };
    static int of_topic[MANY][8];
    begin(1, NULL);
    sim.distance_us = 2000;
    for (int i = 0; i < MANY * ROUNDS; i++) {
        char topic[16];
        snprintf(topic, sizeof topic, "%c%0*d", "Aa"[i % 2] + i % MANY / 2 % 26, 1 + i % MANY / 52, 8);
        crocket_message *m = numbered(topic, 1, 10);
        while (!crocket_send_async(producer, m, count, of_topic[i % MANY], NULL))
            pass_us(100);
        crocket_message_free(m);
        if (i % 100 == 0)
            pass_us(100);
    }
    flush();
    print_message("%d requests\n", sim.requests);
    assert_in_range(sim.requests, 1, MANY * ROUNDS / 4);
    for (int topic = 0; topic < MANY; topic++)
        for (int queue = 0; queue < 8; queue++)
            assert_in_range(of_topic[topic][queue], ROUNDS / 8 / 2, ROUNDS / 8 * 2);
    end();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_large_message_is_not_sent_twice_for_taking_longer),
        cmocka_unit_test(any_mix_of_topics_and_bursts_is_even),
        cmocka_unit_test(each_message_keeps_its_time_limit),
        cmocka_unit_test(only_a_far_broker_has_several_packs_in_flight),
        cmocka_unit_test(packs_cost_no_round_trip),
        cmocka_unit_test(a_proxy_tells_a_slow_link_from_a_silent_broker),
        cmocka_unit_test(many_topics_in_turn_share_requests),
        cmocka_unit_test(a_steady_stream_is_packed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
