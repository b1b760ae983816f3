/* How sends end, and what happens when handles end while something is under way: no callback is lost, nobody waits for himself. */
#include "sdk/core/routes.h"
#include "sdk/core/server.h"
#include "sdk/producer/producer.h"

#include "unit/sdk/two_brokers.h"

#include <sys/wait.h>

/* ---- sends ---- */

/* Also the last try has time for an answer. On a busy machine that may take longer once. */
static void a_refused_message_is_surely_not_stored(void **state)
{
    crocket_message *m = crocket_message_new("T", "hello", 5);
    int sure = 0;
    at_a[0] = (struct canned_answer){REQ_SEND_MESSAGE_V2, .response = RESP_SYSTEM_BUSY, .remark = "busy"};
    begin(b.address);
    crocket_set(client, "sendMsgTimeout", "300", NULL);
    make_producer();
    crocket_message_set_queue(m, crocket_queue_of("T", "a", 0));
    for (int i = 0; i < 10 && !sure; i++) {
        assert_false(crocket_send(producer, m, &err));
        sure = crocket_error_code(err) == RESP_SYSTEM_BUSY && !crocket_error_is_unsure(err);
    }
    assert_true(sure);
    crocket_message_free(m);
}

static void busy_brokers_get_time(void **state)
{
    crocket_message *m = crocket_message_new("T", "hello", 5);
    at_a[0] = at_b[0] = (struct canned_answer){REQ_SEND_MESSAGE_V2, .response = RESP_SYSTEM_BUSY, .remark = "busy"};
    begin(b.address);
    crocket_set(client, "sendMsgTimeout", "300", NULL);
    make_producer();
    int64_t before = clock_mono_ms();
    assert_false(crocket_send(producer, m, &err));
    assert_true(clock_mono_ms() - before >= 200);
    crocket_message_free(m);
}

static void who_lacks_the_permission_hears_it_at_once(void **state)
{
    crocket_message *m = crocket_message_new("T", "hello", 5);
    at_a[0] = at_b[0] = (struct canned_answer){REQ_SEND_MESSAGE_V2, .response = RESP_NO_PERMISSION, .remark = "no"};
    begin(b.address);
    crocket_set(client, "sendMsgTimeout", "60000", NULL);
    make_producer();
    crocket_message_set_queue(m, crocket_queue_of("T", "a", 0));
    assert_false(crocket_send(producer, m, &err));
    crocket_message_set_queue(m, NULL);
    assert_false(crocket_send(producer, m, &err));
    assert_int_equal(crocket_error_cause(err), CROCKET_DENIED);
    crocket_message_free(m);
    assert_int_equal(count(&a, "310 a=shop") + count(&b, "310 a=shop"), 3); /* the second time both */
}

static int64_t time_of_request(int64_t timeout_ms)
{
    crocket_message *m = crocket_message_new("T", "hello", 5);
    int64_t before = clock_mono_ms();
    assert_null(crocket_request(producer, m, timeout_ms, &err));
    crocket_message_free(m);
    return clock_mono_ms() - before;
}

/* On a busy machine it may take longer once. */
static void a_request_ends_in_time_when_name_servers_hang(void **state)
{
    char silent[64];
    int fd = hang_at(silent);
    begin(b.address);
    crocket_set(client, "namesrvAddr", silent, NULL);
    make_producer();
    assert_true(time_of_request(100) < 2000 || time_of_request(100) < 2000 || time_of_request(100) < 2000);
    close(fd);
}

static void the_longest_time_out_is_not_over_at_once(void **state)
{
    crocket_message *m = crocket_message_new("T", "hello", 5);
    stores(at_a);
    at_a[0].delay_ms = 100;
    begin(b.address);
    make_producer();
    crocket_message_set_queue(m, crocket_queue_of("T", "a", 0));
    assert_true(crocket_send_async(producer, m, NULL, NULL, &err));
    assert_true(crocket_flush(producer, INT64_MAX, &err));
    crocket_message_free(m);
}

/* Programs that make a producer for each message would fill one queue otherwise. */
static void producers_begin_with_any_queue(void **state)
{
    crocket_message *m = crocket_message_new("T", "hello", 5);
    stores(at_a);
    stores(at_b);
    begin(b.address);
    for (int i = 0; i < 30; i++) {
        make_producer();
        assert_true(crocket_send(producer, m, &err));
        crocket_producer_free(producer);
    }
    producer = NULL;
    crocket_message_free(m);
    int first = count(&a, " e=0 "), second = count(&a, " e=1 ");
    assert_true(first > 0 || second > 0);
    assert_true(first < 30);
}

struct small_send {
    struct gate *gate;
    pthread_t thread;
};

static void *enter(void *arg)
{
    const struct small_send *s = arg;
    uint32_t generation;
    return gate_enter(s->gate, producer->part.core, 10, PATIENCE_MS, &generation) ? arg : NULL;
}

static int waiting(struct gate *g)
{
    int n = 0;
    pthread_mutex_lock(&g->lock);
    for (const struct list *l = g->waiting.next; l != &g->waiting; l = l->next)
        n++;
    pthread_mutex_unlock(&g->lock);
    return n;
}

static void a_large_message_makes_room_for_several_small_ones(void **state)
{
    enum { SMALL = 3 };
    struct small_send sends[SMALL];
    struct gate g;
    void *entered;
    uint32_t generation;
    begin(b.address);
    make_producer();
    gate_init(&g, 10, 100);
    assert_int_equal(gate_enter(&g, producer->part.core, 100, 0, &generation), 1);
    for (int i = 0; i < SMALL; i++) {
        sends[i].gate = &g;
        assert_int_equal(pthread_create(&sends[i].thread, NULL, enter, &sends[i]), 0);
    }
    AWAIT(waiting(&g) == SMALL);
    gate_leave(&g, generation, 100);
    for (int i = 0; i < SMALL; i++) {
        assert_int_equal(pthread_join(sends[i].thread, &entered), 0);
        assert_non_null(entered);
    }
    gate_free(&g);
}

static void small_messages_cannot_keep_a_large_one_out(void **state)
{
    struct gate g;
    uint32_t generation;
    begin(b.address);
    make_producer();
    gate_init(&g, 10, 100);
    assert_int_equal(gate_enter(&g, producer->part.core, 50, 0, &generation), 1);
    assert_int_equal(gate_enter(&g, producer->part.core, 80, 0, &generation), 0);
    assert_int_equal(gate_enter(&g, producer->part.core, 80, 10, &generation), 2);
    assert_int_equal(gate_enter(&g, producer->part.core, 1, 0, &generation), 0);
    gate_free(&g);
}

/* ---- flushes and slow callbacks ---- */

static atomic_int results, failures;
static atomic_bool has_flushed;

static void send_to_a(crocket_done_fn *tell)
{
    crocket_message *m = crocket_message_new("T", "hello", 5);
    crocket_message_set_queue(m, crocket_queue_of("T", "a", 0));
    failures += !crocket_send_async(producer, m, tell, NULL, NULL);
    crocket_message_free(m);
}

static void send_the_next(void *arg, crocket_message *m, const crocket_error *e)
{
    if (!has_flushed)
        send_to_a(send_the_next);
    results++;
}

static void a_flush_waits_only_for_earlier_sends(void **state)
{
    stores(at_a);
    at_a[0].delay_ms = 5;
    begin(b.address);
    make_producer();
    results = failures = 0;
    has_flushed = false;
    send_to_a(send_the_next);
    bool ok = crocket_flush(producer, PATIENCE_MS, &err);
    int told = results;
    has_flushed = true;
    assert_true(ok);
    assert_true(told >= 1);
}

static void count_stored(void *const *args, size_t count)
{
    for (size_t i = 0; i < count; i++)
        atomic_fetch_add((atomic_int *)args[i], 1);
}

/* Returns NULL if each flush has waited for the results of its own thread. */
static void *send_and_flush(void *stored)
{
    for (int sent = 0; sent < 600;) {
        crocket_message *m = crocket_message_new("T", "hello", 5);
        bool is_begun = crocket_try_send(producer, m, count_stored, NULL, stored);
        crocket_message_free(m);
        if (!is_begun)
            return stored;
        if (++sent % 20 == 0 &&
            !(crocket_flush(producer, PATIENCE_MS, NULL) && atomic_load((atomic_int *)stored) == sent))
            return stored;
    }
    return NULL;
}

/* The results of several generations are reported together. */
static void threads_flush_side_by_side(void **state)
{
    enum { THREADS = 4 };
    static atomic_int stored[THREADS];
    pthread_t all[THREADS];
    int wrong = 0;
    stores(at_a);
    stores(at_b);
    begin(b.address);
    crocket_set(client, "sendMsgTimeout", "60000", NULL);
    crocket_set(client, "autoBatch", "false", NULL);
    make_producer();
    for (int i = 0; i < THREADS; i++)
        assert_int_equal(pthread_create(&all[i], NULL, send_and_flush, &stored[i]), 0);
    for (int i = 0; i < THREADS; i++) {
        void *result;
        pthread_join(all[i], &result);
        wrong += result != NULL;
    }
    assert_int_equal(wrong, 0);
}

static void take_long(void *arg, crocket_message *m, const crocket_error *e)
{
    results += crocket_in_callback();
    usleep(600000);
}

static void a_send_waits_for_a_slow_callback(void **state)
{
    stores(at_a);
    begin(b.address);
    crocket_set(client, "sendMsgTimeout", "200", NULL);
    crocket_set(client, "backPressureForAsyncSendNum", "1", NULL);
    make_producer();
    results = failures = 0;
    send_to_a(take_long);
    AWAIT(results == 1);
    assert_false(crocket_in_callback());
    send_to_a(NULL);
    assert_int_equal(results, 1);
    assert_int_equal(failures, 0);
}

/* ---- one way ---- */

static void a_one_way_message_leaves_before_its_producer(void **state)
{
    crocket_message *m = crocket_message_new("T", "hello", 5);
    begin(b.address);
    crocket_message_set_queue(m, crocket_queue_of("T", "b", 0));
    for (int i = 0; i < 20; i++) {
        make_producer();
        assert_true(crocket_send_oneway(producer, m, &err));
        crocket_producer_free(producer);
        crocket_client_free(client); /* so that the next one has to connect */
        client = crocket_client_new();
        crocket_set(client, "namesrvAddr", a.address, NULL);
    }
    producer = NULL;
    crocket_message_free(m);
    assert_int_equal(count(&b, "310 a=shop"), 20);
}

/* Looking it up takes some ms, in which nothing can be sent there. */
static void a_one_way_message_waits_for_the_name_of_its_broker(void **state)
{
    crocket_message *m = crocket_message_new("T", "one way", 7), *next = crocket_message_new("T", "next", 4);
    char named[64];
    snprintf(named, sizeof named, "localhost%s", strchr(b.address, ':'));
    stores(at_b);
    begin(named);
    make_producer();
    crocket_message_set_queue(m, crocket_queue_of("T", "b", 0));
    crocket_message_set_queue(next, crocket_queue_of("T", "b", 0));
    assert_true(crocket_send_oneway(producer, m, &err));
    assert_true(crocket_flush(producer, PATIENCE_MS, &err));
    assert_true(
        crocket_send(producer, next, &err)); /* on the same connection: the broker has read the first one then */
    crocket_message_free(m);
    crocket_message_free(next);
    assert_int_equal(count(&b, "{one way}"), 1);
}

static void one_way_messages_do_not_pile_up(void **state)
{
    enum { SIZE = 1000000, MOST = 100 };
    char *body = calloc(1, SIZE), silent[64];
    crocket_message *m = crocket_message_new("T", body, SIZE);
    int fd = hang_at(silent), sent = 0;
    bool left = true;
    begin(silent);
    crocket_set(client, "compressMsgBodyOverHowmuch", "100000000", NULL);
    crocket_set(client, "sendMsgTimeout", "3000", NULL);
    make_producer();
    crocket_message_set_queue(m, crocket_queue_of("T", "b", 0));
    for (; sent < MOST && left; sent++) {
        assert_true(crocket_send_oneway(producer, m, &err));
        left = crocket_flush(producer, 500, &err);
    }
    assert_true(sent < MOST); /* what the sockets hold */
    crocket_message_free(m);
    free(body);
    crocket_producer_free(producer); /* waits no longer than a send may take */
    producer = NULL;
    close(fd);
}

/* ---- handles that end ---- */

static atomic_int done;

static void free_producer(void *arg, crocket_message *m, const crocket_error *e)
{
    if (atomic_fetch_add(&done, 1) == 0)
        crocket_producer_free(producer);
}

/* Of this process. */
static int threads(void)
{
    char line[200];
    int n = 0;
    FILE *f = fopen("/proc/self/status", "r");
    while (f && fgets(line, sizeof line, f))
        sscanf(line, "Threads: %d", &n);
    if (f)
        fclose(f);
    return n;
}

/* Topic Traces is on a alone. */
static void begin_with_traces(const char *second)
{
    stores(at_a);
    at_a[1] = (struct canned_answer){
        REQ_GET_ROUTEINFO_BY_TOPIC, "topic=Traces",
        .body = "{'brokerDatas':[{'brokerAddrs':{'0':'HERE'},'brokerName':'a','cluster':'C'}],"
                "'queueDatas':[{'brokerName':'a','perm':6,'readQueueNums':2,'writeQueueNums':2}]}"};
    begin(second);
    crocket_set(client, "enableTrace", "true", NULL);
    crocket_set(client, "traceTopic", "Traces", NULL);
}

static void traces_respect_the_largest_message(void **state)
{
    crocket_message *m = crocket_message_new("T", "hello", 5);
    stores(at_b);
    begin_with_traces(b.address);
    crocket_set(client, "maxMessageSize", "1000", NULL);
    make_producer();
    for (int i = 0; i < 40; i++)
        assert_true(crocket_send(producer, m, &err));
    crocket_message_free(m);
    crocket_producer_free(producer);
    producer = NULL;
    assert_int_equal(count(&a, "Pub\x01"), 40);
}

/* The second message ends after the producer was freed, and its trace is sent as well. */
static void traces_survive_their_producer(void **state)
{
    crocket_message *m[2];
    char silent[64];
    int fd = hang_at(silent);
    begin_with_traces(silent);
    int before = threads();
    crocket_set(client, "sendMsgTimeout", "1000", NULL);
    make_producer();
    atomic_store(&done, 0);
    for (int i = 0; i < 2; i++) {
        m[i] = crocket_message_new("T", "hello", 5);
        crocket_message_set_queue(m[i], crocket_queue_of("T", i ? "b" : "a", 0));
    }
    for (int i = 0; i < 2; i++)
        assert_true(crocket_send_async(producer, m[i], free_producer, NULL, &err));
    AWAIT(atomic_load(&done) == 2);
    producer = NULL;
    for (int i = 0; i < 2; i++)
        crocket_message_free(m[i]);
    crocket_client_free(client);
    client = NULL;
    AWAIT(threads() == before); /* all is done */
    assert_int_equal(count(&a, "Pub\x01"), 2);
    close(fd);
}

static crocket_producer *both[2];

/* Each frees the producer whose callback the other one is. */
static void free_other(void *arg, crocket_message *m, const crocket_error *e)
{
    atomic_fetch_add(&done, 1);
    AWAIT(atomic_load(&done) >= 2);
    crocket_producer_free(*(crocket_producer **)arg);
    atomic_fetch_add(&done, 1);
}

static void callbacks_do_not_wait_for_each_other(void **state)
{
    crocket_message *m[2];
    stores(at_a);
    stores(at_b);
    begin(b.address);
    atomic_store(&done, 0);
    for (int i = 0; i < 2; i++) {
        crocket_set(client, "unitName", i ? "one" : "two", NULL); /* so that they share no threads */
        both[i] = crocket_producer_new(client, "shop", &err);
        m[i] = crocket_message_new("T", "hello", 5);
    }
    for (int i = 0; i < 2; i++)
        assert_true(crocket_send_async(both[i], m[i], free_other, &both[!i], &err));
    AWAIT(atomic_load(&done) == 4);
    assert_int_equal(atomic_load(&done), 4);
    for (int i = 0; i < 2; i++)
        crocket_message_free(m[i]);
}

static void free_all(void *arg, crocket_message *m, const crocket_error *e)
{
    crocket_producer_free(producer);
    crocket_client_free(client);
    producer = NULL;
    client = NULL;
}

static void a_callback_may_free_the_client_that_runs_it(void **state)
{
    crocket_message *m = crocket_message_new("T", "hello", 5);
    stores(at_a);
    stores(at_b);
    begin(b.address);
    struct pollfd p = {.fd = crocket_fd(client, &err), .events = POLLIN};
    make_producer();
    assert_true(crocket_send_async(producer, m, free_all, NULL, &err));
    crocket_message_free(m);
    while (client) {
        assert_true(poll(&p, 1, PATIENCE_MS) > 0);
        crocket_run(client);
    }
}

static void a_driven_client_has_no_threads(void **state)
{
    const crocket_queue *q;
    begin(b.address);
    int before = threads();
    assert_int_equal(crocket_queues(client, "T", CROCKET_FOR_SENDING, &q, 1, &err), 3);
    assert_true(threads() > before);
    assert_true(crocket_fd(client, &err) >= 0);
    AWAIT(threads() == before);
    assert_int_equal(threads(), before);
}

/* ---- forks ---- */

static atomic_bool stopping;

static void *make_queues(void *arg)
{
    while (!atomic_load(&stopping))
        crocket_queue_of("T", "a", 1);
    return NULL;
}

/* Whatever the parent's other threads are doing. */
static void a_child_is_not_held_up(void **state)
{
    pthread_t busy;
    int status, hung = 0;
    begin(b.address);
    make_producer();
    atomic_store(&stopping, false);
    pthread_create(&busy, NULL, make_queues, NULL);
    for (int i = 0; i < 300 && !hung; i++) {
        pid_t child = fork();
        if (child == 0) {
            alarm(20);
            crocket_queue_of("T", "a", 1);
            _exit(0);
        }
        waitpid(child, &status, 0);
        hung = status != 0;
    }
    atomic_store(&stopping, true);
    pthread_join(busy, NULL);
    assert_int_equal(hung, 0);
}

/* Connections of this process to a server. */
static int connections_to(const struct canned_server *s)
{
    int n = 0;
    for (int fd = 0; fd < 256; fd++) {
        struct sockaddr_in peer;
        socklen_t len = sizeof peer;
        char text[64];
        if (getpeername(fd, (struct sockaddr *)&peer, &len) == 0) {
            snprintf(text, sizeof text, "127.0.0.1:%d", ntohs(peer.sin_port));
            n += strcmp(text, s->address) == 0;
        }
    }
    return n;
}

/* Or its servers would not notice when the parent ends. */
static void a_child_leaves_the_connections_to_its_parent(void **state)
{
    crocket_message *m = crocket_message_new("T", "hello", 5);
    int status;
    stores(at_a);
    stores(at_b);
    begin(b.address);
    make_producer();
    crocket_message_set_queue(m, crocket_queue_of("T", "a", 0));
    assert_true(crocket_send(producer, m, &err));
    assert_true(connections_to(&a) > 0);
    pid_t child = fork();
    if (child == 0)
        _exit(connections_to(&a));
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
    assert_true(crocket_send(producer, m, &err));
    crocket_message_free(m);
    assert_int_equal(count(&a, "310 a=shop"), 2);
}

/* ---- brokers that are gone ---- */

static atomic_int routes_of_b;
static atomic_bool b_given_up;

static void look_at_b(struct core *c, void *arg)
{
    const struct core_broker *broker = broker_find(c, STR_LIT("b"));
    struct server *s = broker_server(broker, ROUTE_MASTER_ID);
    routes_of_b = broker->routes;
    b_given_up = s->given_up;
    if (broker->routes == 0)
        s->pace.probes = SERVER_PROBES_MOST; /* some minutes later */
}

static void who_is_in_no_route_and_does_not_answer_is_given_up(void **state)
{
    static const char only_a[] = "{'brokerDatas':[{'brokerAddrs':{'0':'HERE'},'brokerName':'a','cluster':'C'}],"
                                 "'queueDatas':[{'brokerName':'a','perm':6,'readQueueNums':2,'writeQueueNums':2}]}";
    const struct canned_answer answers[] = {{REQ_GET_ROUTEINFO_BY_TOPIC, .body = only_a}, {REQ_HEART_BEAT}};
    struct canned_server later;
    char names[200];
    crocket_message *m = crocket_message_new("T", "hello", 5);
    canned_start(&later, answers, 2);
    stores(at_b);
    begin(b.address);
    snprintf(names, sizeof names, "%s;%s", a.address, later.address);
    crocket_set(client, "namesrvAddr", names, NULL);
    crocket_set(client, "pollNameServerInterval", "50", NULL);
    crocket_set(client, "heartbeatBrokerInterval", "50", NULL);
    make_producer();
    crocket_message_set_queue(m, crocket_queue_of("T", "b", 0));
    assert_true(crocket_send(producer, m, &err));
    struct core *core = producer->part.core;
    core_visit(core, look_at_b, NULL);
    assert_int_equal(routes_of_b, 1);
    count(&a, "-"); /* it is gone from its port, so the other name server is asked */
    AWAIT((core_visit(core, look_at_b, NULL), routes_of_b == 0));
    assert_int_equal(routes_of_b, 0);
    assert_false(b_given_up); /* it answers */
    count(&b, "-");
    AWAIT((core_visit(core, look_at_b, NULL), b_given_up));
    assert_true(b_given_up);
    crocket_message_free(m);
    canned_stop(&later);
    buf_free(&later.asked);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_refused_message_is_surely_not_stored),
        TEST(busy_brokers_get_time),
        TEST(who_lacks_the_permission_hears_it_at_once),
        TEST(a_request_ends_in_time_when_name_servers_hang),
        TEST(the_longest_time_out_is_not_over_at_once),
        TEST(producers_begin_with_any_queue),
        TEST(a_large_message_makes_room_for_several_small_ones),
        TEST(small_messages_cannot_keep_a_large_one_out),
        TEST(a_flush_waits_only_for_earlier_sends),
        TEST(threads_flush_side_by_side),
        TEST(a_send_waits_for_a_slow_callback),
        TEST(a_one_way_message_leaves_before_its_producer),
        TEST(a_one_way_message_waits_for_the_name_of_its_broker),
        TEST(one_way_messages_do_not_pile_up),
        TEST(traces_respect_the_largest_message),
        TEST(traces_survive_their_producer),
        TEST(a_callback_may_free_the_client_that_runs_it),
        TEST(a_driven_client_has_no_threads),
        TEST(a_child_is_not_held_up),
        TEST(a_child_leaves_the_connections_to_its_parent),
        TEST(callbacks_do_not_wait_for_each_other),
        TEST(who_is_in_no_route_and_does_not_answer_is_given_up),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
