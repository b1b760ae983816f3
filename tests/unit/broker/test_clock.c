/* A clock that is set ahead and back while the broker runs. The functions here take the place of those in os/clock.c. */
#include "broker/timer/timer.h"
#include "os/clock.h"
#include "wheel/timer_checkpoint.h"

#include "unit/broker/one_broker.h"
#include "unit/broker/pretend_role.h"

#include <time.h>

enum { HOUR_MS = 3600 * 1000 };

static _Atomic int64_t ahead_ms;

int64_t clock_mono_ns(void)
{
    struct timespec t;
    clock_gettime(CLOCK_MONOTONIC, &t);
    return (int64_t)t.tv_sec * 1000000000 + t.tv_nsec;
}

int64_t clock_mono_ms(void)
{
    return clock_mono_ns() / 1000000;
}

int64_t clock_wall_ms(void)
{
    struct timespec t;
    clock_gettime(CLOCK_REALTIME, &t);
    return (int64_t)t.tv_sec * 1000 + t.tv_nsec / 1000000 + ahead_ms;
}

static int setup(void **state)
{
    ahead_ms = 0;
    start_broker((const char *const[]){"timerPrecisionMs", "100", "messageDelayLevel", "1s 2s",
                                       "flushDelayOffsetInterval", "100", NULL});
    make_topic(c, "T", "1");
    return 0;
}

static struct timer_progress progress(void)
{
    struct timer_progress p;
    usleep(1000);
    timer_progress(f.b->timer, &p);
    return p;
}

/* Everything before this time is delivered. */
static int64_t delivered_to(void)
{
    uint8_t bytes[TIMER_CHECKPOINT_SIZE];
    struct tcheck_java check;
    usleep(1000);
    timer_checkpoint(f.b->timer, bytes);
    tcheck_decode(&check, bytes);
    return check.read_ms;
}

/* ---- retention of a topic ---- */

static void test_minutes_ahead_expire_nothing(void **state)
{
    assert_int_equal(ASK(c, REQ_UPDATE_AND_CREATE_TOPIC, "topic", "T", "defaultTopic", "TBW102", "readQueueNums", "1",
                         "writeQueueNums", "1", "perm", "6", "topicFilterType", "SINGLE_TAG", "attributes",
                         "+expire.after=60"),
                     RESP_SUCCESS);
    send_message(c, "T", "0", "", "young");
    usleep(100000); /* the first round of the floors has seen the right clock */
    ahead_ms = 5 * 60000;
    usleep(1100000);
    assert_int_equal(cq_min(queue("T", 0)), 0);
}

/* So it is for a replica: its own clock is right whenever it looks, and that of the master has gone back. */
static void test_a_master_that_is_behind_expires_nothing(void **state)
{
    assert_int_equal(ASK(c, REQ_UPDATE_AND_CREATE_TOPIC, "topic", "U", "defaultTopic", "TBW102", "readQueueNums", "1",
                         "writeQueueNums", "1", "perm", "6", "topicFilterType", "SINGLE_TAG", "attributes",
                         "+expire.after=60"),
                     RESP_SUCCESS);
    send_message(c, "T", "0", "", "by the right clock");
    usleep(600000);
    ahead_ms = -HOUR_MS;
    send_message(c, "U", "0", "", "young");
    ahead_ms = 0;
    usleep(1100000);
    assert_true(message("U", 0, 0).store_time < clock_wall_ms() - HOUR_MS);
    assert_int_equal(cq_min(queue("U", 0)), 0);
}

/* ---- messages with a delivery time ---- */

static void expect_delay(int64_t wanted)
{
    int64_t begin = clock_mono_ms(), n = count("T", 0);
    send_message(c, "T", "0", "TIMER_DELAY_MS\0011500\2", "later");
    wait_for("T", 0, n + 1);
    assert_true(clock_mono_ms() - begin >= wanted);
}

static void test_delay_after_hours_ahead(void **state)
{
    send_message(c, "T", "0", "TIMER_DELAY_SEC\00160\2", "early by the right clock");
    ahead_ms = 8 * HOUR_MS;
    wait_for("T", 0, 1);
    while (delivered_to() < clock_wall_ms() - 1000)
        ;
    ahead_ms = 0;
    expect_delay(1500);
    assert_int_equal(count("T", 0), 2);
}

/* The first start after the clock was right again. */
static void test_delay_after_restart(void **state)
{
    ahead_ms = 8 * HOUR_MS;
    send_message(c, "T", "0", "TIMER_DELAY_MS\001200\2", "x");
    wait_for("T", 0, 1);
    end_broker();
    ahead_ms = 0;
    run_broker();
    expect_delay(1500);
}

static void follow(int64_t read_ms, int64_t queue_offset)
{
    uint8_t bytes[TIMER_CHECKPOINT_SIZE];
    tcheck_encode(&(struct tcheck_java){.read_ms = read_ms, .master_queue_offset = queue_offset}, bytes);
    assert_true(timer_follow(f.b->timer, str_make(bytes, sizeof bytes)));
}

/* A slave keeps what its master has still to deliver, and does not take it for delivered. */
static void test_slave_of_a_master_that_was_ahead(void **state)
{
    f.store_conf.timerStopEnqueue = true;
    send_message(c, "T", "0", "TIMER_DELAY_SEC\001600\2", "later");
    pretend_role(f.b, ROLE_SLAVE);
    follow(clock_wall_ms() + HOUR_MS, 0);
    while (delivered_to() < clock_wall_ms() + 1000)
        ;
    f.store_conf.timerStopEnqueue = false;
    follow(clock_wall_ms(), 1);
    while (progress().offset_behind > 0)
        ;
    assert_int_equal(progress().waiting, 1);
    pretend_role(f.b, ROLE_ASYNC_MASTER);
}

/* ---- delay levels ---- */

/* Otherwise a crash in the next hour would deliver all of them again. */
static void test_progress_is_saved(void **state)
{
    char path[400];
    size_t n;
    bool saved = false;
    ahead_ms = -HOUR_MS;
    send_message(c, "T", "0", "DELAY\0011\2", "x");
    wait_for("T", 0, 1);
    snprintf(path, sizeof path, "%s/config/delayOffset.json", f.dir.path);
    for (int i = 0; i < 300 && !saved; i++) {
        char *text = (char *)file_bytes(path, &n);
        saved = text && strstr(text, "{1:1\n");
        free(text);
        usleep(20000);
    }
    assert_true(saved);
}

/* ---- pops ---- */

static struct msg pop(const char *topic)
{
    struct msg_view v;
    int32_t code = ASK(c, REQ_POP_MESSAGE, "consumerGroup", "G", "topic", topic, "queueId", "-1", "maxMsgNums", "1",
                       "invisibleTime", "300", "pollTime", "10000", "bornTime", "0", "initMode", "0", "exp", "*",
                       "expType", "TAG", "order", "false");
    assert_int_equal(code, RESP_SUCCESS);
    assert_int_equal(msg_decode((const uint8_t *)c->answer.body.ptr, c->answer.body.len, &v), MSG_OK);
    return v.m;
}

/* What nobody acknowledges is given to somebody else. */
static void test_pops_come_back(void **state)
{
    static const char *const topics[] = {"T", "U"};
    make_group(c, "G");
    make_topic(c, "U", "1");
    for (int i = 0; i < 2; i++) {
        ahead_ms = i == 0 ? 8 * HOUR_MS : 0;
        send_message(c, topics[i], "0", "", "x");
        assert_int_equal(pop(topics[i]).reconsume_times, 0);
        assert_int_equal(pop(topics[i]).reconsume_times, 1);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_minutes_ahead_expire_nothing, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_master_that_is_behind_expires_nothing, setup, teardown),
        cmocka_unit_test_setup_teardown(test_delay_after_hours_ahead, setup, teardown),
        cmocka_unit_test_setup_teardown(test_delay_after_restart, setup, teardown),
        cmocka_unit_test_setup_teardown(test_slave_of_a_master_that_was_ahead, setup, teardown),
        cmocka_unit_test_setup_teardown(test_progress_is_saved, setup, teardown),
        cmocka_unit_test_setup_teardown(test_pops_come_back, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
