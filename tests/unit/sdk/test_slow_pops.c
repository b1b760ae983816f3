/* A consumer that pops large tasks over a link of 1 Mbit/s. */
#include "unit/sdk/simulated_brokers.h"

#include "base/minmax.h"
#include "message/pop_handle.h"

enum { TASKS = 12, AT_ONCE = 4, STEP_MS = 20, BYTES_PER_MS = 125, SECOND_MS = 1000, INVISIBLE_MS = 30 * SECOND_MS };

/* Broker a, with the one queue of topic T1. */
static struct {
    struct task {
        int64_t pop_time, first_hidden_ms; /* first_hidden_ms: from the pop to the first renewal */
        bool is_acked;
    } tasks[TASKS];
    size_t task_size;
    bool trickles; /* each task is the last one so far, and there are no notifications, so pops wait for the next */
    int popped, largest_pop;
    int fd;
    struct buf link; /* responses on their way */
} broker;

static crocket_consumer *k;
static struct {
    crocket_message *m;
    int64_t begun_ms;
} runs[TASKS];
static int run_count;

static void add_record(struct buf *out, int number)
{
    static const char body[3 << 20];
    const struct msg m = {.topic = STR_LIT("T1"),
                          .body = {body, broker.task_size},
                          .queue_offset = number,
                          .born_host.addr_len = 4,
                          .store_host.addr_len = 4};
    uint8_t *at = buf_extend(out, msg_record_size(&m));
    msg_encode(at, &m);
    msg_patch(at, number, number, 0);
}

static void respond_with_tasks(const struct rem_command *r, int count)
{
    struct rem_frame f;
    int64_t now = clock_wall_ms();
    rem_frame_begin(&f, &broker.link, RESP_SUCCESS);
    rem_frame_i64(&f, "popTime", now);
    rem_frame_i64(&f, "invisibleTime", INVISIBLE_MS);
    rem_frame_i64(&f, "reviveQid", 0);
    rem_frame_i64(&f, "restNum", broker.trickles ? 0 : TASKS - broker.popped - count);
    rem_frame_header_end(&f, REM_FLAG_RESPONSE, r->opaque, STR_NULL);
    for (int i = 0; i < count; i++) {
        broker.tasks[broker.popped].pop_time = now;
        add_record(f.out, broker.popped++);
    }
    rem_frame_finish(&f, 0);
}

/* Each request must come in time, and with the newest receipt handle. */
static struct task *task_of(const struct rem_command *r)
{
    struct task *t = &broker.tasks[number_in(r, "offset")];
    struct pop_handle handle;
    assert_true(pop_handle_parse(rem_ext(r, "extraInfo"), &handle));
    assert_int_equal(handle.pop_time, t->pop_time);
    assert_true(clock_wall_ms() - t->pop_time < INVISIBLE_MS);
    return t;
}

static void serve_consumer(int fd, const struct rem_command *r)
{
    struct rem_frame f;
    bool pops = r->code == REQ_POP_MESSAGE;
    if (fd == 0 || (r->code == REQ_NOTIFICATION && !broker.trickles) || (pops && broker.popped == TASKS))
        return;
    assert_true(broker.fd == 0 || broker.fd == fd);
    broker.fd = fd;
    if (pops && str_eqz(rem_ext(r, "topic"), "T1")) {
        int most = number_in(r, "maxMsgNums");
        broker.largest_pop = (int)max_i64(broker.largest_pop, most);
        respond_with_tasks(r, (int)min_i64(most, TASKS - broker.popped));
        return;
    }
    bool is_unknown = r->code == REQ_BATCH_ACK_MESSAGE || r->code == REQ_NOTIFICATION;
    rem_frame_begin(&f, &broker.link, is_unknown ? RESP_REQUEST_CODE_NOT_SUPPORTED : RESP_SUCCESS);
    if (r->code == REQ_ACK_MESSAGE) {
        task_of(r)->is_acked = true;
    } else if (r->code == REQ_CHANGE_MESSAGE_INVISIBLETIME) {
        struct task *t = task_of(r);
        if (t->first_hidden_ms == 0)
            t->first_hidden_ms = clock_wall_ms() - t->pop_time;
        t->pop_time = clock_wall_ms();
        rem_frame_i64(&f, "popTime", t->pop_time);
        rem_frame_i64(&f, "invisibleTime", INVISIBLE_MS);
        rem_frame_i64(&f, "reviveQid", 0);
    }
    rem_frame_header_end(&f, REM_FLAG_RESPONSE, r->opaque, STR_NULL);
    rem_frame_finish(&f, 0);
}

static void carry(void)
{
    size_t n = (size_t)min_i64((int64_t)broker.link.len, STEP_MS * BYTES_PER_MS);
    if (n == 0)
        return;
    assert_true(connection_of(broker.fd) < CONNECTIONS);
    buf_add(&sim.connections[connection_of(broker.fd)].out, broker.link.data, n);
    memmove(broker.link.data, broker.link.data + n, broker.link.len -= n);
}

static enum crocket_result keep(void *arg, crocket_message *m)
{
    assert_true(run_count < TASKS);
    runs[run_count].m = crocket_message_keep(m);
    runs[run_count++].begun_ms = clock_wall_ms();
    return CROCKET_CONSUME_PENDING;
}

static void finish_after(int64_t task_ms)
{
    for (int i = 0; i < run_count; i++) {
        if (runs[i].m == NULL || clock_wall_ms() - runs[i].begun_ms < task_ms)
            continue;
        crocket_consumed(k, runs[i].m, CROCKET_CONSUME_SUCCESS);
        crocket_message_free(runs[i].m);
        runs[i].m = NULL;
    }
}

static bool are_all_acked(void)
{
    for (int i = 0; i < TASKS; i++)
        if (!broker.tasks[i].is_acked)
            return false;
    return broker.link.len == 0;
}

/* Runs all tasks, each for 20 s. */
static void work(size_t task_size, bool trickles)
{
    begin(1, (const char *[]){"popConsumer", "true", "popInvisibleTime", "30000", "popRenewLimit", "3600000", NULL});
    sim.serve_consumer = serve_consumer;
    sim.serves_all = sim.lacks_b = true;
    memset(&broker, 0, sizeof broker);
    broker.task_size = task_size;
    broker.trickles = trickles;
    run_count = 0;
    k = crocket_consumer_new(client, "g", NULL);
    assert_true(crocket_subscribe(k, "T1", "*", NULL));
    crocket_set_at_once(k, AT_ONCE);
    assert_true(crocket_consume(k, keep, NULL, NULL));
    for (int64_t until = clock_wall_ms() + 400 * SECOND_MS; !are_all_acked(); now_ns += STEP_MS * INT64_C(1000000)) {
        assert_true(clock_wall_ms() < until);
        carry();
        crocket_run(client);
        finish_after(20 * SECOND_MS);
    }
    assert_int_equal(run_count, TASKS);
    crocket_consumer_free(k);
    end();
    buf_free(&broker.link);
}

static void large_tasks_come_one_by_one_and_count_from_their_pop(void **state)
{
    work(300000, false);
    assert_int_equal(broker.largest_pop, 1);
    assert_in_range(broker.tasks[0].first_hidden_ms, INVISIBLE_MS / 3 - SECOND_MS,
                    INVISIBLE_MS / 3 + 3 * SECOND_MS / 2);
}

static void small_tasks_come_together(void **state)
{
    work(100, false);
    assert_true(broker.largest_pop > 1);
}

static void a_renewal_waits_behind_a_large_response(void **state)
{
    work(1 << 20, false);
}

static void a_task_from_a_waiting_pop_counts_from_its_first_bytes(void **state)
{
    work((size_t)INVISIBLE_MS * 3 / 4 * BYTES_PER_MS, true);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(large_tasks_come_one_by_one_and_count_from_their_pop),
        cmocka_unit_test(small_tasks_come_together),
        cmocka_unit_test(a_renewal_waits_behind_a_large_response),
        cmocka_unit_test(a_task_from_a_waiting_pop_counts_from_its_first_bytes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
