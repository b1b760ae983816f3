/* How many messages pulls ask for: more from a backlog, but within the consumer's limits. */
#include "unit/canned_server.h"

#include "base/codec/deflate.h"
#include "message/message.h"
#include "sdk/consumer/consumer.h"
#include "unit/moving_clock.h"
#include "unit/patience.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

enum { RESPONSES = 4, LARGE_BODY = 20000 };

static const char route[] = "{'brokerDatas':[{'brokerAddrs':{'0':'HERE'},'brokerName':'b','cluster':'C'}],"
                            "'queueDatas':[{'brokerName':'b','perm':6,'readQueueNums':1,'writeQueueNums':1}]}";

static struct canned_server server;
static struct canned_answer answers[RESPONSES + 6];
static struct response {
    char having[40], fields[100];
    struct buf records;
} responses[RESPONSES];
static size_t n_responses;
static crocket_client *client;
static crocket_consumer *k;

/* The pull at offset `from` gets the messages up to `to`, of a queue that ends at `end`. */
static void responds(int from, int to, int end, bool compressed)
{
    static const char zeros[LARGE_BODY];
    struct response *r = &responses[n_responses];
    struct buf body = {0};
    assert_true(deflate_zlib(1, str_make(zeros, sizeof zeros), &body));
    for (int offset = from; offset < to; offset++) {
        const struct msg m = {.topic = STR_LIT("T"),
                              .body = buf_str(&body),
                              .sys_flag = compressed ? MSG_FLAG_COMPRESSED : 0,
                              .queue_offset = offset,
                              .born_host.addr_len = 4,
                              .store_host.addr_len = 4};
        msg_encode(buf_extend(&r->records, msg_record_size(&m)), &m);
    }
    buf_free(&body);
    snprintf(r->having, sizeof r->having, "queueOffset=%d ", from);
    snprintf(r->fields, sizeof r->fields, "suggestWhichBrokerId=0 minOffset=0 maxOffset=%d nextBeginOffset=%d", end,
             to);
    answers[n_responses++] =
        (struct canned_answer){REQ_PULL_MESSAGE, r->having, .fields = r->fields, .raw = buf_str(&r->records)};
}

/* The pull at offset `from` gets `batches` compressed batches of `each` messages, of which the first begins at `base`. */
static void responds_with_batches(int from, int base, int batches, int each, size_t size, bool is_damaged)
{
    static const char zeros[LARGE_BODY];
    struct response *r = &responses[n_responses];
    struct buf entries = {0}, body = {0}, properties = {0};
    responds(from, from, 0, false);
    for (int i = 0; i < each; i++)
        msg_batch_add(&entries, i, str_make(zeros, size), STR_LIT("TAGS\1red\2"));
    assert_true(deflate_zlib(1, buf_str(&entries), &body));
    buf_printf(&properties, "TAGS\1red\2CLUSTER\1C\2INNER_NUM\1%d\2", each);
    for (int i = 0; i < batches; i++) {
        const struct msg m = {.topic = STR_LIT("T"),
                              .body = str_make((const char *)body.data, body.len - 5 * is_damaged),
                              .properties = buf_str(&properties),
                              .sys_flag = MSG_FLAG_COMPRESSED | MSG_FLAG_INNER_BATCH | MSG_FLAG_NEED_UNWRAP,
                              .queue_offset = base + i * each,
                              .born_host.addr_len = 4,
                              .store_host.addr_len = 4};
        msg_encode(buf_extend(&r->records, msg_record_size(&m)), &m);
    }
    snprintf(r->fields, sizeof r->fields, "suggestWhichBrokerId=0 minOffset=0 maxOffset=99999 nextBeginOffset=%d",
             base + batches * each);
    answers[n_responses - 1].raw = buf_str(&r->records);
    buf_free(&entries);
    buf_free(&body);
    buf_free(&properties);
}

static void note_pulling(struct core *c, void *has_pulled)
{
    *(bool *)has_pulled = !list_empty(&k->queues) && LIST_ENTRY(k->queues.next, struct process_queue, node)->pulled_ms;
}

static void new_client(void)
{
    size_t n = n_responses;
    answers[n++] = (struct canned_answer){REQ_GET_ROUTEINFO_BY_TOPIC, .body = route};
    answers[n++] = (struct canned_answer){REQ_QUERY_CONSUMER_OFFSET, .fields = "offset=0"};
    answers[n++] = (struct canned_answer){REQ_UPDATE_CONSUMER_OFFSET};
    answers[n++] = (struct canned_answer){REQ_GET_MIN_OFFSET, .fields = "offset=0"};
    answers[n++] = (struct canned_answer){REQ_HEART_BEAT};
    answers[n++] = (struct canned_answer){REQ_PULL_MESSAGE, .silent = true};
    canned_start(&server, answers, n);
    client = crocket_client_new();
    assert_true(crocket_set(client, "namesrvAddr", server.address, NULL));
}

static void await_first_pull(void)
{
    bool has_pulled = false;
    for (int ms = 0; ms < PATIENCE_MS && !has_pulled; ms++) { /* the start needs timers */
        clock_forward(1);
        usleep(1000);
        core_visit(k->part.core, note_pulling, &has_pulled);
    }
    assert_true(has_pulled);
}

static void start(const char *key, const char *value)
{
    const crocket_queue *q = crocket_queue_of("T", "b", 0);
    new_client();
    assert_true(crocket_set(client, key, value, NULL));
    k = crocket_consumer_new(client, "g", NULL);
    assert_true(crocket_assign(k, &q, 1, NULL));
    assert_int_equal(crocket_poll(k, NULL, 0, 0, NULL), 0);
    await_first_pull();
}

static void do_nothing(struct core *c, void *arg)
{
}

/* The clock is held, so that no response counts as slow. */
static void await_received(int64_t count)
{
    for (int ms = 0; ms < PATIENCE_MS && k->counts.received < count; ms++)
        usleep(1000);
    core_visit(k->part.core, do_nothing, NULL); /* waits until the loop has taken the whole response */
    assert_int_equal(k->counts.received, count);
}

static void poll_some(int count)
{
    for (crocket_message *m; count-- > 0; crocket_message_free(m))
        assert_int_equal(crocket_poll(k, &m, 1, 0, NULL), 1);
}

static void end_consumer(void)
{
    clock_hold(false);
    crocket_consumer_free(k);
    crocket_client_free(client);
    canned_stop(&server);
}

/* Returns how many messages the pull at the offset has asked for; 0: there was none. */
static long asked_at(int offset)
{
    char text[60];
    int len = snprintf(text, sizeof text, "queueOffset=%d maxMsgNums=", offset);
    const char *at = strstr((const char *)server.asked.data, text);
    return at ? strtol(at + len, NULL, 10) : 0;
}

static int setup(void **state)
{
    n_responses = 0;
    clock_hold(true);
    return 0;
}

static int teardown(void **state)
{
    clock_hold(false);
    for (size_t i = 0; i < RESPONSES; i++)
        buf_free(&responses[i].records);
    buf_free(&server.asked);
    return 0;
}

static void a_backlog_is_pulled_as_far_as_there_is_room(void **state)
{
    responds(0, 32, 9000, false);
    responds(32, 232, 9000, false);
    responds(232, 240, 250, false);
    responds(240, 250, 250, false);
    start("pullThresholdForQueue", "200");
    await_received(232);
    poll_some(132);
    await_received(250);
    end_consumer();
    assert_int_equal(asked_at(0), 32);
    assert_int_equal(asked_at(32), 200);
    assert_int_equal(asked_at(232), 132); /* it has waited until half of the queue was free */
    assert_int_equal(asked_at(240), 32);  /* it has caught up */
}

static void a_set_size_holds(void **state)
{
    responds(0, 32, 9000, false);
    responds(32, 64, 9000, false);
    start("pullBatchSize", "32");
    await_received(64);
    end_consumer();
    assert_int_equal(asked_at(32), 32);
}

static void the_span_limits_a_pull(void **state)
{
    responds(0, 32, 9000, false);
    responds(32, 64, 9000, false);
    start("consumeConcurrentlyMaxSpan", "50");
    await_received(64);
    end_consumer();
    assert_int_equal(asked_at(32), 50 - 31 + 32);
}

static void an_application_that_keeps_its_messages_gets_more(void **state)
{
    crocket_message *kept[232];
    responds(0, 32, 9000, false);
    responds(32, 232, 9000, false);
    responds(232, 272, 9000, false);
    start("pullThresholdForQueue", "200");
    await_received(232);
    assert_int_equal(crocket_take_many(k, kept, 232, 0, NULL), 232);
    crocket_ack_many(k, kept, 40);
    await_received(272);
    for (int i = 0; i < 232; i++) {
        crocket_ack(k, kept[i]);
        crocket_message_free(kept[i]);
    }
    end_consumer();
}

/* Begins when the queue is full. Consumes the first messages, and keeps the others. */
static enum crocket_result keep_most(void *arg, crocket_message *m)
{
    while (k->counts.full == 0)
        usleep(1000);
    if (crocket_message_offset(m) < 40)
        return CROCKET_CONSUME_SUCCESS;
    while (k->counts.consumed < 40)
        usleep(1000);
    return CROCKET_CONSUME_PENDING;
}

static void a_handler_that_keeps_its_messages_gets_more(void **state)
{
    responds(0, 32, 9000, false);
    responds(32, 232, 9000, false);
    responds(232, 272, 9000, false);
    new_client();
    crocket_set(client, "messageModel", "BROADCASTING", NULL);
    crocket_set(client, "consumeFromWhere", "CONSUME_FROM_FIRST_OFFSET", NULL);
    crocket_set(client, "consumeThreadMax", "1", NULL);
    crocket_set(client, "pullThresholdForQueue", "200", NULL);
    k = crocket_consumer_new(client, "g", NULL);
    assert_true(crocket_subscribe(k, "T", "*", NULL) && crocket_consume(k, keep_most, NULL, NULL));
    await_first_pull();
    await_received(272);
    end_consumer();
}

static void compressed_messages_stay_within_the_memory(void **state)
{
    enum { FITTING = ((1 << 20) + PULL_BYTES) / LARGE_BODY + 1 };
    responds(0, 32, 9000, true);
    responds(32, 1000, 9000, true);
    responds(FITTING, FITTING + 1, 9000, true);
    start("pullThresholdSizeForQueue", "1");
    await_received(FITTING);
    poll_some(FITTING);
    await_received(FITTING + 1); /* the rest is not skipped */
    end_consumer();
}

static void note_sizes(struct core *c, void *sizes)
{
    struct process_queue *q = LIST_ENTRY(k->queues.next, struct process_queue, node);
    struct server *s = q->server;
    int32_t *out = sizes;
    out[0] = s->large_pulls;
    out[1] = pull_size(q, s);
    server_heard(s, 100); /* as after a send */
    out[2] = pull_size(q, s);
    s->pace.heard_us = 0;
    s->large_pulls += 15;
    out[3] = pull_size(q, s);
    s->large_pulls -= 15;
}

static void large_pulls_leave_room_on_their_connection(void **state)
{
    int32_t sizes[4];
    responds(0, 32, 9000, false);
    start("autoCommit", "true");
    await_received(32);
    core_visit(k->part.core, note_sizes, sizes);
    end_consumer();
    assert_memory_equal(sizes, ((int32_t[]){1, 1000, 32, 32}), sizeof sizes);
}

static void a_slow_connection_gets_usual_pulls(void **state)
{
    responds(0, 32, 9000, false);
    responds(32, 64, 9000, false);
    answers[0].delay_ms = 600;
    clock_hold(false);
    start("mqClientApiTimeout", "60000");
    await_received(64);
    end_consumer();
    assert_int_equal(asked_at(32), 32);
}

#define T(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

/* ---- compressed batches ---- */

static void a_batch_is_taken_from_the_pulled_offset_on(void **state)
{
    responds(0, 5, 9000, false);
    responds_with_batches(5, 0, 2, 10, 600, false);
    start("pullThresholdForQueue", "200");
    await_received(20);
    poll_some(5);
    for (int offset = 5; offset < 20; offset++) {
        crocket_message *m;
        size_t size;
        assert_int_equal(crocket_poll(k, &m, 1, 0, NULL), 1);
        assert_int_equal(crocket_message_offset(m), offset);
        assert_int_equal(crocket_message_flag(m), offset % 10);
        assert_non_null(crocket_message_body(m, &size));
        assert_int_equal(size, 600);
        assert_string_equal(crocket_message_get(m, "CLUSTER"), "C");
        assert_null(crocket_message_get(m, "INNER_NUM"));
        assert_true(crocket_message_set(m, CROCKET_TAG, "blue")); /* the batch has the old one, too */
        assert_string_equal(crocket_message_get(m, CROCKET_TAG), "blue");
        assert_string_equal(crocket_message_get(m, "CLUSTER"), "C");
        crocket_message_free(m);
    }
    end_consumer();
}

static void batches_that_expand_stay_within_the_size_limit(void **state)
{
    responds_with_batches(0, 0, 10, 40, LARGE_BODY, false);
    responds_with_batches(80, 80, 1, 40, 1, false);
    start("pullThresholdSizeForQueue", "1");
    await_received(80);
    poll_some(80);
    assert_int_equal(crocket_poll(k, NULL, 0, 0, NULL), 0);
    await_received(120);
    end_consumer();
}

static void a_full_queue_leaves_the_rest_of_a_long_batch(void **state)
{
    responds_with_batches(0, 0, 1, 1500, 1, false);
    responds_with_batches(1024, 0, 1, 1500, 1, false);
    start("pullThresholdForQueue", "200");
    await_received(1024);
    poll_some(1024);
    await_received(1500);
    end_consumer();
}

static void the_broker_is_asked_to_unpack_what_the_client_cannot(void **state)
{
    char unpacks[60];
    responds_with_batches(0, 0, 1, 10, 1, true);
    snprintf(unpacks, sizeof unpacks, "sysFlag=%d ", PULL_SUSPEND | PULL_SUBSCRIPTION | PULL_UNPACKS);
    answers[0].having = unpacks;
    responds(0, 10, 10, false);
    start("pullThresholdForQueue", "200");
    for (int ms = 0; ms < PATIENCE_MS && k->counts.received < 10; ms++) { /* a failed pull is followed by a pause */
        clock_forward(1);
        usleep(1000);
    }
    await_received(10);
    end_consumer();
    assert_true(strstr((const char *)server.asked.data, unpacks) || !deflate_can(DEFLATE_ZSTD));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(a_backlog_is_pulled_as_far_as_there_is_room),
        T(a_set_size_holds),
        T(the_span_limits_a_pull),
        T(an_application_that_keeps_its_messages_gets_more),
        T(a_handler_that_keeps_its_messages_gets_more),
        T(compressed_messages_stay_within_the_memory),
        T(large_pulls_leave_room_on_their_connection),
        T(a_slow_connection_gets_usual_pulls),
        T(a_batch_is_taken_from_the_pulled_offset_on),
        T(batches_that_expand_stay_within_the_size_limit),
        T(a_full_queue_leaves_the_rest_of_a_long_batch),
        T(the_broker_is_asked_to_unpack_what_the_client_cannot),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
