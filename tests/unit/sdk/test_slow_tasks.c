/* A consumer that pops slow tasks: how many it holds, how it keeps them hidden, and what costs an attempt. */
#include "unit/sdk/simulated_brokers.h"

#include "message/pop_handle.h"

enum { TASKS_MAX = 4000, OPEN_MAX = 64, SECOND_MS = 1000, HOUR_MS = 3600 * SECOND_MS };

struct task {
    int group; /* of its broker: 0 is a, 1 is b */
    enum { READY, HIDDEN, ACKED, DEAD } state;
    int64_t pop_time, due_ms; /* of its checkpoint */
    bool is_free;
    int32_t retries;
    char reason[128], noted[128]; /* of the message, and of its checkpoint */
};

/* Brokers a and b, with one queue of topic T2 each. */
static struct {
    struct task tasks[TASKS_MAX];
    int count, pops, notifications, changes, wrong_handles;
    struct waiting {
        int fd, opaque, group, most; /* most 0: a notification */
        int64_t invisible_ms, until_ms;
    } waiting[OPEN_MAX];
    int waiting_count;
    bool is_java;             /* knows neither "suspend" nor reasons */
    bool lacks_notifications; /* as Java's proxy */
    bool b_hangs;
} broker;

static crocket_consumer *k;
static crocket_message *held[OPEN_MAX]; /* what the application has */
static int held_count, runs;

/* ---- the brokers ---- */

static void add_tasks(int group, int count)
{
    while (count--)
        broker.tasks[broker.count++] = (struct task){.group = group};
}

static int count_in(int state, int group)
{
    int n = 0;
    for (int i = 0; i < broker.count; i++)
        n += (int)broker.tasks[i].state == state && (group < 0 || broker.tasks[i].group == group);
    return n;
}

static void add_record(struct buf *out, int number)
{
    const struct task *t = &broker.tasks[number];
    struct buf properties = {0};
    if (*t->reason)
        msg_property_add(&properties, STR_LIT(CROCKET_FAILURE_REASON), str_from(t->reason));
    const struct msg m = {.topic = STR_LIT("T2"),
                          .body = STR_LIT("task"),
                          .properties = buf_str(&properties),
                          .queue_offset = number,
                          .physical_offset = number,
                          .reconsume_times = t->retries,
                          .born_host.addr_len = 4,
                          .store_host.addr_len = 4};
    uint8_t *at = buf_extend(out, msg_record_size(&m));
    msg_encode(at, &m);
    msg_patch(at, number, number, 0);
    buf_free(&properties);
}

static void respond_with_tasks(const struct waiting *w, int ready)
{
    struct rem_frame f;
    int left = ready < w->most ? ready : w->most;
    int64_t now = clock_wall_ms();
    rem_frame_begin(&f, &sim.connections[connection_of(w->fd)].out, RESP_SUCCESS);
    rem_frame_i64(&f, "popTime", now);
    rem_frame_i64(&f, "invisibleTime", w->invisible_ms);
    rem_frame_i64(&f, "reviveQid", 0);
    rem_frame_i64(&f, "restNum", ready - left);
    rem_frame_header_end(&f, REM_FLAG_RESPONSE, w->opaque, STR_NULL);
    for (struct task *t = broker.tasks; left; t++) {
        if (t->state != READY || t->group != w->group)
            continue;
        t->state = HIDDEN;
        t->pop_time = now;
        t->due_ms = now + w->invisible_ms;
        t->is_free = false;
        *t->noted = '\0';
        add_record(f.out, (int)(t - broker.tasks));
        left--;
    }
    rem_frame_finish(&f, 0);
}

/* Returns false if the request goes on waiting. */
static bool serve_waiting(const struct waiting *w)
{
    const struct rem_command r = {.opaque = w->opaque};
    int ready = count_in(READY, w->group);
    if (connection_of(w->fd) == CONNECTIONS)
        return true;
    if (ready == 0 && clock_wall_ms() < w->until_ms)
        return false;
    if (w->most == 0)
        respond(w->fd, &r, RESP_SUCCESS, ready ? "\"hasMsg\":\"true\"" : "\"hasMsg\":\"false\"", "");
    else if (ready)
        respond_with_tasks(w, ready);
    else
        respond(w->fd, &r, RESP_POLLING_TIMEOUT, "", "");
    return true;
}

static void look(void)
{
    for (struct task *t = broker.tasks; t < broker.tasks + broker.count; t++) {
        if (t->state != HIDDEN || t->due_ms > clock_wall_ms())
            continue;
        t->state = READY;
        t->retries += !t->is_free;
        if (*t->noted)
            strcpy(t->reason, t->noted);
    }
    for (int i = broker.waiting_count; i-- > 0;)
        if (serve_waiting(&broker.waiting[i]))
            broker.waiting[i] = broker.waiting[--broker.waiting_count];
}

static void begin_waiting(int fd, const struct rem_command *r, int group)
{
    bool pops = r->code == REQ_POP_MESSAGE;
    const struct waiting w = {fd,
                              r->opaque,
                              group,
                              pops ? number_in(r, "maxMsgNums") : 0,
                              pops ? number_in(r, "invisibleTime") : 0,
                              clock_wall_ms() + number_in(r, "pollTime")};
    broker.pops += pops;
    broker.notifications += !pops;
    assert_true(broker.waiting_count < OPEN_MAX);
    if (!serve_waiting(&w))
        broker.waiting[broker.waiting_count++] = w;
}

/* A real broker accepts an outdated handle, and then delivers the message once more. */
static void settle(int fd, const struct rem_command *r)
{
    struct task *t = &broker.tasks[number_in(r, "offset")];
    struct pop_handle handle;
    char fields[100] = "";
    assert_true(pop_handle_parse(rem_ext(r, "extraInfo"), &handle));
    if (t->state != HIDDEN || handle.pop_time != t->pop_time) {
        broker.wrong_handles++;
    } else if (r->code == REQ_ACK_MESSAGE) {
        t->state = ACKED;
    } else {
        broker.changes++;
        t->pop_time = clock_wall_ms() + 1;
        t->due_ms = clock_wall_ms() + number_in(r, "invisibleTime");
        t->is_free = !broker.is_java && str_eqz(rem_ext(r, "suspend"), "true");
        struct str reason = broker.is_java ? STR_NULL : rem_ext(r, "failureReason");
        snprintf(t->noted, sizeof t->noted, "%.*s", STR_ARG(reason));
        snprintf(fields, sizeof fields, "\"popTime\":\"%lld\",\"invisibleTime\":\"%d\",\"reviveQid\":\"0\"",
                 (long long)t->pop_time, number_in(r, "invisibleTime"));
    }
    respond(fd, r, RESP_SUCCESS, fields, "");
}

static void serve_consumer(int fd, const struct rem_command *r)
{
    int group = fd && sim.connections[connection_of(fd)].port >= 20;
    if (fd == 0 || (group && broker.b_hangs))
        return;
    if (r->code == REQ_BATCH_ACK_MESSAGE || (r->code == REQ_NOTIFICATION && broker.lacks_notifications)) {
        respond(fd, r, RESP_REQUEST_CODE_NOT_SUPPORTED, "", "");
    } else if (r->code == REQ_POP_MESSAGE || r->code == REQ_NOTIFICATION) {
        begin_waiting(fd, r, group);
    } else if (r->code == REQ_ACK_MESSAGE || r->code == REQ_CHANGE_MESSAGE_INVISIBLETIME) {
        settle(fd, r);
    } else {
        if (r->code == REQ_CONSUMER_SEND_MSG_BACK)
            broker.tasks[number_in(r, "offset")].state = DEAD;
        respond(fd, r, RESP_SUCCESS, "", "");
    }
}

/* ---- the application ---- */

static enum crocket_result keep(void *arg, crocket_message *m)
{
    assert_true(held_count < OPEN_MAX);
    held[held_count++] = crocket_message_keep(m);
    runs++;
    return CROCKET_CONSUME_PENDING;
}

static void finish(enum crocket_result result)
{
    assert_true(held_count > 0);
    crocket_message *m = held[0];
    memmove(held, held + 1, (size_t)--held_count * sizeof *held);
    crocket_consumed(k, m, result);
    crocket_message_free(m);
}

static void pass_in_steps(int64_t ms, int64_t step_ms)
{
    for (int64_t until = clock_wall_ms() + ms; clock_wall_ms() < until; now_ns += step_ms * 1000000) {
        look();
        crocket_run(client);
    }
}

static void pass_ms(int64_t ms)
{
    pass_in_steps(ms, ms <= SECOND_MS ? 1 : 20);
}

static void prepare(const char *renew_limit, size_t at_once)
{
    begin(1, (const char *[]){"popConsumer", "true", "popInvisibleTime", "30000", "maxReconsumeTimes", "2",
                              "popRenewLimit", renew_limit, NULL});
    sim.serve_consumer = serve_consumer;
    sim.serves_all = true;
    memset(&broker, 0, sizeof broker);
    held_count = runs = 0;
    k = crocket_consumer_new(client, "g", NULL);
    assert_true(crocket_subscribe(k, "T2", "*", NULL));
    crocket_set_at_once(k, at_once);
}

static void consume(void)
{
    assert_true(crocket_consume(k, keep, NULL, NULL));
    pass_ms(SECOND_MS);
}

static void start_worker(size_t at_once, int tasks)
{
    prepare("3600000", at_once);
    add_tasks(0, tasks);
    consume();
}

static int stop(void **state)
{
    crocket_consumer_free(k);
    while (held_count)
        crocket_message_free(held[--held_count]);
    end();
    return 0;
}

/* ---- how many it holds ---- */

static void one_at_a_time_takes_from_each_broker_in_turn(void **state)
{
    prepare("3600000", 1);
    add_tasks(0, 10);
    add_tasks(1, 10);
    consume();
    for (int i = 0; i < 10; i++) {
        pass_ms(2 * SECOND_MS);
        assert_int_equal(count_in(HIDDEN, -1), 1);
        finish(CROCKET_CONSUME_SUCCESS);
    }
    pass_ms(100);
    assert_int_equal(count_in(ACKED, 0), 5);
    assert_int_equal(count_in(ACKED, 1), 5);
    assert_int_equal(broker.changes, 0);
}

static void a_busy_worker_leaves_new_tasks_to_others(void **state)
{
    start_worker(1, 0);
    add_tasks(0, 1);
    pass_ms(30);
    assert_int_equal(held_count, 1);
    add_tasks(1, 1);
    pass_ms(60 * SECOND_MS);
    assert_int_equal(count_in(READY, 1), 1);
    assert_true(broker.pops + broker.notifications < 20);
    finish(CROCKET_CONSUME_SUCCESS);
    pass_ms(30);
    assert_int_equal(held_count, 1);
}

static void an_idle_or_silent_broker_keeps_no_place(void **state)
{
    for (int way = 0; way < 3; way++) {
        prepare("3600000", 4);
        broker.b_hangs = way == 1;
        broker.lacks_notifications = way == 2;
        consume();
        add_tasks(0, 10);
        pass_ms(3 * SECOND_MS);
        assert_int_equal(held_count, 4);
        assert_int_equal(count_in(HIDDEN, -1), 4);
        stop(NULL);
    }
}

static void a_surplus_goes_back_without_an_attempt(void **state)
{
    start_worker(1, 100);
    for (int i = 0; i < 20; i++) {
        finish(CROCKET_CONSUME_SUCCESS);
        pass_ms(10);
    }
    assert_true(count_in(HIDDEN, -1) > 5);
    pass_ms(6 * SECOND_MS); /* this task is slow */
    assert_int_equal(count_in(HIDDEN, -1), 1);
    for (int i = 0; i < broker.count; i++)
        assert_int_equal(broker.tasks[i].retries, 0);
}

static enum crocket_result succeed(void *arg, crocket_message *m)
{
    return CROCKET_CONSUME_SUCCESS;
}

static void fast_tasks_come_in_full_pops(void **state)
{
    prepare("3600000", 1);
    add_tasks(0, TASKS_MAX);
    assert_true(crocket_consume(k, succeed, NULL, NULL));
    pass_ms(SECOND_MS);
    assert_int_equal(count_in(ACKED, -1), TASKS_MAX);
    assert_true(broker.pops + broker.notifications < TASKS_MAX / 32 + 20);
    assert_int_equal(broker.changes, 0);
}

static void polls_return_no_more_than_at_once(void **state)
{
    prepare("3600000", 3);
    add_tasks(0, 5);
    add_tasks(1, 5);
    for (int i = 0; i < 60; i++, pass_ms(2 * SECOND_MS))
        held_count += (int)crocket_take_many(k, held + held_count, 32, 0, NULL);
    assert_int_equal(held_count, 3);
    assert_int_equal(count_in(HIDDEN, -1), 3);
    finish(CROCKET_NOT_HANDLED);
    pass_ms(3 * SECOND_MS);
    assert_int_equal(count_in(HIDDEN, -1), 3);
    for (int i = 0; i < broker.count; i++)
        assert_int_equal(broker.tasks[i].retries, 0);
}

/* ---- keeping it hidden ---- */

static void a_task_stays_hidden_up_to_the_limit(void **state)
{
    start_worker(2, 1);
    pass_in_steps(HOUR_MS - 10 * SECOND_MS, 200);
    assert_int_equal(runs, 1);
    assert_in_range(broker.changes, 300, 360);
    assert_true(broker.tasks[0].due_ms <= clock_wall_ms() + 30 * SECOND_MS);
    pass_ms(15 * SECOND_MS);
    assert_int_equal(runs, 2);
    assert_int_equal(broker.tasks[0].retries, 1);
    assert_int_equal(broker.wrong_handles, 0);
}

static void a_plain_consumer_has_the_invisible_time_from_its_handler_on(void **state)
{
    prepare("0", 1);
    broker.lacks_notifications = true; /* so the second task is popped too early */
    consume();
    add_tasks(0, 1);
    add_tasks(1, 1);
    pass_ms(1800);
    assert_int_equal(count_in(HIDDEN, -1), 2);
    finish(CROCKET_CONSUME_SUCCESS);
    pass_ms(29500);
    assert_int_equal(count_in(HIDDEN, -1), 1);
    assert_int_equal(broker.tasks[0].retries + broker.tasks[1].retries, 0);
    pass_ms(3 * SECOND_MS);
    assert_int_equal(runs, 3);
}

static void a_result_during_a_renewal_uses_the_new_handle(void **state)
{
    static const enum crocket_result results[] = {CROCKET_CONSUME_SUCCESS, CROCKET_RECONSUME_LATER,
                                                  CROCKET_NOT_HANDLED};
    for (size_t i = 0; i < sizeof results / sizeof results[0]; i++) {
        start_worker(1, 1);
        pass_ms(8 * SECOND_MS);
        sim.distance_us = 2500000;
        pass_ms(2 * SECOND_MS);
        pass_ms(100);
        assert_int_equal(broker.changes, 0);
        sim.distance_us = 0;
        finish(results[i]);
        pass_ms(20 * SECOND_MS);
        assert_true(broker.changes > 0);
        assert_int_equal(broker.wrong_handles, 0);
        assert_int_equal(broker.tasks[0].state, i == 0 ? ACKED : HIDDEN);
        assert_int_equal(broker.tasks[0].retries, i == 1);
        assert_int_equal(runs, i == 0 ? 1 : 2);
        stop(NULL);
    }
}

static void a_failover_repeats_no_task(void **state)
{
    for (int way = 0; way < 4; way++) {
        start_worker(2, 1);
        pass_ms(8 * SECOND_MS);
        sim.hangs = way & 1;
        sim.masters[0] = NO_MASTER;
        if (way & 2)
            finish(CROCKET_CONSUME_SUCCESS);
        pass_ms(8 * SECOND_MS);
        sim.masters[0] = 11;
        pass_ms(60 * SECOND_MS);
        assert_int_equal(runs, 1);
        assert_int_equal(broker.tasks[0].state, way & 2 ? ACKED : HIDDEN);
        stop(NULL);
    }
}

/* ---- attempts ---- */

static void a_handler_chooses_its_delay(void **state)
{
    start_worker(1, 1);
    assert_true(crocket_message_set_number(held[0], CROCKET_RETRY_AFTER_MS, 45000));
    finish(CROCKET_RECONSUME_LATER);
    pass_ms(44800);
    assert_int_equal(runs, 1);
    pass_ms(400);
    assert_int_equal(crocket_message_reconsume_times(held[0]), 1);
}

static void a_last_attempt_runs_alone(void **state)
{
    start_worker(4, 2);
    add_tasks(1, 1);
    broker.tasks[2].retries = 2;
    pass_ms(SECOND_MS);
    add_tasks(0, 5);
    pass_ms(100 * SECOND_MS);
    assert_int_equal(runs, 2);
    finish(CROCKET_CONSUME_SUCCESS);
    finish(CROCKET_CONSUME_SUCCESS);
    pass_ms(100 * SECOND_MS);
    assert_int_equal(runs, 3);
    assert_int_equal(crocket_message_offset(held[0]), 2);
    assert_int_equal(crocket_message_reconsume_times(held[0]), 2);
    assert_int_equal(count_in(HIDDEN, -1), 1);
    finish(CROCKET_CONSUME_SUCCESS);
    pass_ms(100);
    assert_int_equal(held_count, 4);
}

static int count_noted(void)
{
    int n = 0;
    for (int i = 0; i < broker.count; i++)
        n += broker.tasks[i].state == HIDDEN && *broker.tasks[i].noted;
    return n;
}

static crocket_consumer *owners[TASKS_MAX];

static enum crocket_result keep_for(void *consumer, crocket_message *m)
{
    owners[crocket_message_offset(m)] = consumer;
    return keep(NULL, m);
}

static void finish_at_owner(void)
{
    crocket_consumer *first = k;
    assert_true(held_count > 0);
    k = owners[crocket_message_offset(held[0])];
    finish(CROCKET_CONSUME_SUCCESS);
    k = first;
}

static void alone_holds_for_all_consumers_of_a_process(void **state)
{
    prepare("3600000", 1);
    add_tasks(0, 1);
    assert_true(crocket_consume(k, keep_for, k, NULL));
    pass_ms(SECOND_MS);
    crocket_consumer *others[2];
    for (int i = 0; i < 2; i++) { /* each gets a last attempt, while the first consumer is busy */
        add_tasks(0, 1);
        broker.tasks[1 + i].retries = 2;
        others[i] = crocket_consumer_new(client, i ? "h" : "i", NULL);
        assert_true(crocket_subscribe(others[i], "T2", "*", NULL));
        crocket_set_at_once(others[i], 1);
        assert_true(crocket_consume(others[i], keep_for, others[i], NULL));
        pass_ms(2 * SECOND_MS);
    }
    add_tasks(0, 5);
    for (int turn = 0; turn < 3; turn++) {
        pass_ms(60 * SECOND_MS);
        assert_int_equal(held_count, 1);
        assert_int_equal(crocket_message_offset(held[0]), turn);
        assert_int_equal(crocket_message_reconsume_times(held[0]), turn ? 2 : 0);
        assert_int_equal(count_noted(), turn > 0);
        finish_at_owner();
    }
    pass_ms(200);
    assert_int_equal(held_count, 3);
    crocket_consumer_free(others[0]);
    crocket_consumer_free(others[1]);
}

static void reported_failures_do_not_run_alone(void **state)
{
    prepare("3600000", 4);
    add_tasks(0, 4);
    for (int i = 0; i < 4; i++)
        broker.tasks[i] = (struct task){.retries = 2, .reason = "the database is down"};
    consume();
    assert_int_equal(held_count, 4);
}

static void a_failure_without_a_reason_is_no_crash(void **state)
{
    prepare("3600000", 4);
    add_tasks(0, 4);
    for (int i = 0; i < 4; i++)
        broker.tasks[i].retries = 1;
    consume();
    for (int i = 0; i < 4; i++) {
        assert_true(crocket_message_set_number(held[0], CROCKET_RETRY_AFTER_MS, 1000));
        finish(CROCKET_RECONSUME_LATER);
    }
    pass_ms(3 * SECOND_MS);
    assert_int_equal(held_count, 4);
}

static void polls_without_a_limit_fill_their_batch_after_crashes(void **state)
{
    prepare("0", 0);
    add_tasks(0, 10);
    broker.tasks[3].retries = 2;
    broker.tasks[6].retries = 3;
    for (int i = 0; i < 5; i++, pass_ms(SECOND_MS))
        held_count += (int)crocket_take_many(k, held + held_count, 1 + (size_t)i, 0, NULL);
    assert_int_equal(held_count, 10);
    for (int i = 0; i < broker.count; i++)
        assert_string_equal(broker.tasks[i].noted, "");
}

static void handlers_without_a_limit_fill_their_batch_after_crashes(void **state)
{
    prepare("0", 0);
    add_tasks(0, 10);
    broker.tasks[3].retries = 2;
    broker.tasks[6].retries = 3;
    consume();
    assert_int_equal(held_count, 10);
}

static void poll_for_ms(int64_t ms)
{
    for (; ms > 0; ms -= SECOND_MS, pass_in_steps(SECOND_MS, 50))
        held_count += (int)crocket_take_many(k, held + held_count, 32, 0, NULL);
}

/* The application reports nothing before it has four messages. The suspects come first, or after two others. */
static void a_worker_fills_its_batch_after_crashes(void **state)
{
    for (int others = 0; others <= 2; others += 2) {
        prepare("3600000", 4);
        add_tasks(0, others);
        poll_for_ms(3 * SECOND_MS);
        add_tasks(0, 8);
        for (int i = others; i < others + 5; i++)
            broker.tasks[i].retries = 2;
        poll_for_ms(290 * SECOND_MS);
        assert_int_equal(held_count, others ? others : 1);
        poll_for_ms(20 * SECOND_MS);
        assert_int_equal(held_count, 4);
        assert_int_equal(count_noted(), 0);
        assert_int_equal(broker.wrong_handles, 0);
        while (held_count)
            finish(CROCKET_CONSUME_SUCCESS);
        poll_for_ms(10 * SECOND_MS);
        assert_int_equal(count_noted(), 1); /* the next suspect runs alone again */
        stop(NULL);
    }
}

static void a_slow_task_gets_a_longer_lone_run_with_each_attempt(void **state)
{
    prepare("3600000", 4);
    add_tasks(0, 5);
    broker.tasks[0].retries = 4;
    poll_for_ms(1190 * SECOND_MS);
    assert_true(held_count == 1 && count_noted() == 1);
    poll_for_ms(20 * SECOND_MS);
    assert_true(held_count == 4 && count_noted() == 0);
}

/* The first consumer hangs instead of dying: its messages come back all the same. */
static void only_what_ran_alone_dies_without_a_result(void **state)
{
    for (int is_java = 0; is_java < 2; is_java++) {
        prepare("0", 4);
        broker.is_java = is_java;
        add_tasks(0, 1);
        broker.tasks[0].retries = 7; /* as a neighbour of crashes */
        consume();
        assert_int_equal(runs, 1);
        pass_ms(35 * SECOND_MS);
        assert_int_equal(runs, is_java ? 2 : 1);
        assert_int_equal(broker.tasks[0].state, is_java ? HIDDEN : DEAD);
        stop(NULL);
    }
}

static void a_stop_costs_no_attempt(void **state)
{
    start_worker(4, 10);
    stop(NULL);
    now_ns += INT64_C(2000000000);
    broker.waiting_count = 0;
    look();
    assert_int_equal(count_in(READY, -1), 10);
    for (int i = 0; i < broker.count; i++)
        assert_int_equal(broker.tasks[i].retries, 0);
}

#define T(name) cmocka_unit_test_teardown(name, stop)

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(one_at_a_time_takes_from_each_broker_in_turn),
        T(a_busy_worker_leaves_new_tasks_to_others),
        cmocka_unit_test(an_idle_or_silent_broker_keeps_no_place),
        T(a_surplus_goes_back_without_an_attempt),
        T(fast_tasks_come_in_full_pops),
        T(polls_return_no_more_than_at_once),
        T(a_task_stays_hidden_up_to_the_limit),
        T(a_plain_consumer_has_the_invisible_time_from_its_handler_on),
        cmocka_unit_test(a_result_during_a_renewal_uses_the_new_handle),
        cmocka_unit_test(a_failover_repeats_no_task),
        T(a_handler_chooses_its_delay),
        T(a_last_attempt_runs_alone),
        T(alone_holds_for_all_consumers_of_a_process),
        T(reported_failures_do_not_run_alone),
        T(a_failure_without_a_reason_is_no_crash),
        T(polls_without_a_limit_fill_their_batch_after_crashes),
        T(handlers_without_a_limit_fill_their_batch_after_crashes),
        cmocka_unit_test(a_worker_fills_its_batch_after_crashes),
        T(a_slow_task_gets_a_longer_lone_run_with_each_attempt),
        cmocka_unit_test(only_what_ran_alone_dies_without_a_result),
        cmocka_unit_test(a_stop_costs_no_attempt),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
