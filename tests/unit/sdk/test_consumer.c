/* The rules of consumers: who gets which queue, what is fetched, and which offset is saved. */
#include "unit/canned_server.h"

#include "message/message.h"
#include "message/multi_dispatch.h"
#include "model/assignment.h"
#include "os/clock.h"
#include "sdk/consumer/consumer.h"
#include "sources.h"
#include "unit/patience.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>
#include <poll.h>

/* ---- sharing ---- */

/* "0,1,2", or "-" for none */
static void expect_share(const struct assigned_queue *mine, size_t n, const char *text)
{
    char got[1000] = "";
    size_t len = 0;
    for (size_t i = 0; i < n; i++)
        len += (size_t)snprintf(got + len, sizeof got - len, "%s%d", i ? "," : "", mine[i].queue_id);
    assert_string_equal(n ? got : "-", text);
}

static void queues_are_shared_as_java_does(void **state)
{
    struct assigned_queue all[100], mine[100];
    char line[2000];
    int lines = 0;
    FILE *f = fopen(source_file("tests/harness/data/assignment.tsv"), "r");
    assert_non_null(f);
    for (size_t i = 0; i < 100; i++)
        all[i] = (struct assigned_queue){STR_LIT("b"), (int32_t)i};
    while (fgets(line, sizeof line, f)) {
        char *rest, *name = strtok_r(line, " \t\n", &rest);
        if (*name == '#')
            continue;
        enum assignment_strategy s = assignment_strategy_of(str_from(name));
        size_t queues = strtoul(strtok_r(NULL, " \t\n", &rest), NULL, 10);
        size_t members = strtoul(strtok_r(NULL, " \t\n", &rest), NULL, 10);
        for (size_t me = 0; me < members; me++)
            expect_share(mine, assign_pull(s, all, queues, me, members, mine), strtok_r(NULL, " \t\n", &rest));
        lines++;
    }
    fclose(f);
    assert_int_equal(lines, 30);
}

/* ---- subscriptions ---- */

static bool wants(const char *tags, const char *tag)
{
    struct buf properties = {0};
    struct consumer_subscription *s = subscription_new(STR_LIT("T"), tags, false, NULL);
    assert_non_null(s);
    if (tag)
        msg_property_add(&properties, STR_LIT("TAGS"), str_from(tag));
    bool yes = subscription_wants(s, buf_str(&properties));
    buf_free(&properties);
    subscription_free(s);
    return yes;
}

static void tags_are_compared_completely(void **state)
{
    const crocket_error *err;
    assert_true(wants("*", NULL));
    assert_true(wants("", "a"));
    assert_true(wants(" a || b||c ", "b"));
    assert_false(wants("a || b", "a || b"));
    assert_false(wants("a", NULL));
    assert_false(wants("Aa", "BB")); /* the same hash code */
    assert_null(subscription_new(STR_LIT("T"), "||", false, &err));
    assert_int_equal(crocket_error_cause(err), CROCKET_INVALID);
    assert_null(subscription_new(STR_LIT("T"), " ", true, &err));
    assert_null(subscription_new(STR_LIT(""), "*", false, &err));
}

/* ---- process queues ---- */

static struct held_message *hold(struct process_queue *q, int64_t offset, size_t size)
{
    struct held_message *h = calloc(1, sizeof *h);
    char *body = calloc(1, size);
    h->m = crocket_message_new("T", body, size);
    h->m->queue_offset = offset;
    process_queue_add(q, h);
    q->next_offset = offset + 1;
    free(body);
    return h;
}

static void let_go(struct process_queue *q, struct held_message *h)
{
    process_queue_remove(q, h);
    crocket_message_free(h->m);
    free(h);
}

static void the_first_message_that_is_not_consumed_is_saved(void **state)
{
    struct process_queue q = {0};
    process_queue_init(&q);
    assert_int_equal(process_queue_offset(&q), -1);
    struct held_message *a = hold(&q, 5, 1), *b = hold(&q, 6, 1), *c = hold(&q, 9, 1);
    q.next_offset = 20; /* messages that nobody wants follow */
    let_go(&q, b);
    assert_int_equal(process_queue_offset(&q), 5);
    let_go(&q, a);
    assert_int_equal(process_queue_offset(&q), 9);
    let_go(&q, c);
    assert_int_equal(process_queue_offset(&q), 20);
    assert_int_equal(q.bytes, 0);
}

static void too_much_stops_the_pulls(void **state)
{
    const struct queue_limits limits = {3, 100, 10};
    struct process_queue q = {0};
    process_queue_init(&q);
    struct held_message *first = hold(&q, 0, 1), *far = hold(&q, 10, 1);
    assert_false(process_queue_is_full(&q, &limits));
    let_go(&q, far);
    far = hold(&q, 11, 1);
    assert_true(process_queue_is_full(&q, &limits)); /* the span */
    assert_false(process_queue_is_full(&q, &(struct queue_limits){3, 100, 0}));
    let_go(&q, first);
    struct held_message *large = hold(&q, 12, 99);
    assert_false(process_queue_is_full(&q, &limits));
    let_go(&q, large);
    large = hold(&q, 12, 100);
    assert_true(process_queue_is_full(&q, &limits)); /* the size */
    let_go(&q, large);
    struct held_message *more[3];
    for (int i = 0; i < 3; i++) {
        assert_false(process_queue_is_full(&q, &limits));
        more[i] = hold(&q, 12 + i, 1);
    }
    assert_true(process_queue_is_full(&q, &limits)); /* the number */
    for (int i = 0; i < 3; i++)
        let_go(&q, more[i]);
    let_go(&q, far);
}

/* ---- with a server ---- */

static const char route[] = "{'brokerDatas':[{'brokerAddrs':{'0':'HERE'},'brokerName':'b','cluster':'C'}],"
                            "'queueDatas':[{'brokerName':'b','perm':6,'readQueueNums':1,'writeQueueNums':1}]}";
#define PLACE(next) "suggestWhichBrokerId=0 minOffset=0 maxOffset=9 nextBeginOffset=" next

static void write_record_having(struct buf *out, const char *body, int64_t offset, const char *properties)
{
    const struct msg m = {.topic = STR_LIT("T"),
                          .body = str_from(body),
                          .properties = str_from(properties),
                          .queue_offset = offset,
                          .born_host.addr_len = 4,
                          .store_host.addr_len = 4};
    size_t at = out->len;
    buf_extend(out, msg_record_size(&m));
    msg_encode(out->data + at, &m);
    msg_patch(out->data + at, offset, 0, 1);
}

static void write_record(struct buf *out, const char *body, int64_t offset)
{
    write_record_having(out, body, offset, NULL);
}

static bool poll_one(crocket_consumer *k, const char *body)
{
    crocket_message *m;
    const crocket_error *err;
    if (crocket_poll(k, &m, 1, 5000, &err) != 1)
        return false;
    bool same = strcmp(crocket_message_body(m, NULL), body) == 0;
    crocket_message_free(m);
    return same;
}

/* The group was at 1, whose message the broker has deleted since. In the end the broker is gone. */
static void a_consumer_follows_its_broker_and_outlives_it(void **state)
{
    struct canned_server s;
    struct buf records = {0};
    write_record(&records, "four", 4);
    write_record(&records, "five", 5);
    const struct canned_answer answers[] = {
        {REQ_GET_ROUTEINFO_BY_TOPIC, .body = route},
        {REQ_QUERY_CONSUMER_OFFSET, .fields = "offset=1"},
        {REQ_UPDATE_CONSUMER_OFFSET},
        {REQ_PULL_MESSAGE, "queueOffset=1 ", .response = RESP_PULL_OFFSET_MOVED, .fields = PLACE("4")},
        {REQ_PULL_MESSAGE, "queueOffset=4 ", .fields = PLACE("6"), .raw = buf_str(&records)},
        {REQ_PULL_MESSAGE, .response = RESP_PULL_NOT_FOUND, .fields = PLACE("6")},
    };
    const crocket_error *err;
    const crocket_queue *q = crocket_queue_of("T", "b", 0);
    canned_start(&s, answers, sizeof answers / sizeof answers[0]);
    crocket_client *client = crocket_client_new();
    crocket_set(client, "namesrvAddr", s.address, NULL);
    crocket_set(client, "mqClientApiTimeout", "500", NULL);
    crocket_consumer *k = crocket_consumer_new(client, "g", &err);
    crocket_log(CROCKET_ERROR, NULL, NULL);
    assert_true(crocket_assign(k, &q, 1, &err));
    assert_true(poll_one(k, "four"));
    assert_true(crocket_commit_offsets(k, &err));
    assert_true(poll_one(k, "five"));
    assert_non_null(strstr(canned_stop(&s), "commitOffset=5"));
    assert_false(crocket_commit_offsets(k, &err));
    assert_true(crocket_error_is_temporary(err));
    crocket_consumer_free(k);
    crocket_client_free(client);
    buf_free(&s.asked);
    buf_free(&records);
}

static bool is_readable(int fd, int ms)
{
    struct pollfd p = {.fd = fd, .events = POLLIN};
    return poll(&p, 1, ms) == 1;
}

/* An event loop waits for the descriptor, and polls without waiting. */
static void a_descriptor_shows_that_there_are_messages(void **state)
{
    struct canned_server s;
    struct buf records = {0};
    write_record(&records, "zero", 0);
    write_record(&records, "one", 1);
    const struct canned_answer answers[] = {
        {REQ_GET_ROUTEINFO_BY_TOPIC, .body = route},
        {REQ_QUERY_CONSUMER_OFFSET, .fields = "offset=0"},
        {REQ_PULL_MESSAGE, "queueOffset=0 ", .fields = PLACE("2"), .raw = buf_str(&records), .delay_ms = 300},
        {REQ_PULL_MESSAGE, .silent = true},
    };
    const crocket_error *err;
    const crocket_queue *q = crocket_queue_of("T", "b", 0);
    crocket_message *m;
    int times = 0;
    canned_start(&s, answers, sizeof answers / sizeof answers[0]);
    crocket_client *client = crocket_client_new();
    crocket_set(client, "namesrvAddr", s.address, NULL);
    crocket_consumer *k = crocket_consumer_new(client, "g", &err);
    assert_true(crocket_assign(k, &q, 1, &err));
    int fd = crocket_poll_fd(k, &err);
    assert_true(fd >= 0);
    assert_int_equal(crocket_poll_fd(k, &err), fd);
    for (int got = 0; got < 2;) {
        assert_true(is_readable(fd, 5000));
        if (crocket_poll(k, &m, 1, 0, &err)) {
            crocket_message_free(m);
            got++;
        }
        assert_true(times++ < 10);
    }
    assert_int_equal(crocket_poll(k, &m, 1, 0, &err), 0);
    assert_false(is_readable(fd, 50));
    canned_stop(&s);
    crocket_consumer_free(k);
    crocket_client_free(client);
    buf_free(&s.asked);
    buf_free(&records);
}

static void a_poll_may_wait_for_ever(void **state)
{
    struct canned_server s;
    struct buf records = {0};
    write_record(&records, "zero", 0);
    const struct canned_answer answers[] = {
        {REQ_GET_ROUTEINFO_BY_TOPIC, .body = route},
        {REQ_QUERY_CONSUMER_OFFSET, .fields = "offset=0"},
        {REQ_PULL_MESSAGE, "queueOffset=0 ", .fields = PLACE("1"), .raw = buf_str(&records), .delay_ms = 100},
        {REQ_PULL_MESSAGE, .silent = true},
    };
    const crocket_error *err;
    const crocket_queue *q = crocket_queue_of("T", "b", 0);
    crocket_message *m;
    canned_start(&s, answers, sizeof answers / sizeof answers[0]);
    crocket_client *client = crocket_client_new();
    crocket_set(client, "namesrvAddr", s.address, NULL);
    crocket_consumer *k = crocket_consumer_new(client, "g", &err);
    assert_true(crocket_assign(k, &q, 1, &err));
    assert_int_equal(crocket_poll(k, &m, 1, INT64_MAX, &err), 1);
    crocket_message_free(m);
    canned_stop(&s);
    crocket_consumer_free(k);
    crocket_client_free(client);
    buf_free(&s.asked);
    buf_free(&records);
}

static crocket_consumer *new_consumer(crocket_client *client, const struct canned_server *s)
{
    const crocket_error *err;
    crocket_set(client, "namesrvAddr", s->address, NULL);
    crocket_set(client, "mqClientApiTimeout", "500", NULL);
    crocket_set(client, "consumeFromWhere", "CONSUME_FROM_FIRST_OFFSET", NULL);
    crocket_log(CROCKET_ERROR, NULL, NULL);
    crocket_consumer *k = crocket_consumer_new(client, "g", &err);
    assert_non_null(k);
    return k;
}

static void end(crocket_consumer *k, crocket_client *client, struct canned_server *s, struct buf *records)
{
    crocket_consumer_free(k);
    crocket_client_free(client);
    buf_free(&s->asked);
    buf_free(records);
}

/* Returns the offset that is saved when the application has polled three messages, and the first one is still open. */
static long saved_with_an_open_message(bool taken)
{
    struct canned_server s;
    struct buf records = {0};
    write_record(&records, "one", 1);
    write_record(&records, "two", 2);
    write_record(&records, "three", 3);
    const struct canned_answer answers[] = {
        {REQ_GET_ROUTEINFO_BY_TOPIC, .body = route},
        {REQ_QUERY_CONSUMER_OFFSET, .fields = "offset=0"},
        {REQ_UPDATE_CONSUMER_OFFSET},
        {REQ_PULL_MESSAGE, "queueOffset=0 ", .fields = PLACE("4"), .raw = buf_str(&records)},
        {REQ_PULL_MESSAGE, .silent = true},
    };
    const crocket_queue *q = crocket_queue_of("T", "b", 0);
    crocket_message *first = NULL;
    canned_start(&s, answers, sizeof answers / sizeof answers[0]);
    crocket_client *client = crocket_client_new();
    crocket_set(client, "suspendCurrentQueueTimeMillis", "30000", NULL);
    crocket_consumer *k = new_consumer(client, &s);
    assert_true(crocket_assign(k, &q, 1, NULL));
    if (taken)
        first = crocket_take(k, 5000, NULL);
    else if (crocket_poll(k, &first, 1, 5000, NULL))
        crocket_consumed(k, first, CROCKET_RECONSUME_LATER);
    assert_non_null(first);
    assert_true(poll_one(k, "two") && poll_one(k, "three"));
    assert_true(crocket_commit_offsets(k, NULL));
    const char *saved = strstr(strstr(canned_stop(&s), "\n15 "), "commitOffset=");
    long offset = strtol(saved + strlen("commitOffset="), NULL, 10);
    end(k, client, &s, &records);
    crocket_message_free(first);
    return offset;
}

static void polls_confirm_neither_taken_nor_failed_messages(void **state)
{
    assert_int_equal(saved_with_an_open_message(true), 1);
    assert_int_equal(saved_with_an_open_message(false), 1);
}

static void only_acknowledged_messages_are_saved(void **state)
{
    struct canned_server s;
    struct buf records = {0};
    write_record(&records, "one", 1);
    write_record(&records, "two", 2);
    write_record(&records, "five", 5);
    const struct canned_answer answers[] = {
        {REQ_GET_ROUTEINFO_BY_TOPIC, .body = route},
        {REQ_QUERY_CONSUMER_OFFSET, .fields = "offset=0"},
        {REQ_UPDATE_CONSUMER_OFFSET},
        {REQ_PULL_MESSAGE, "queueOffset=0 ", .fields = PLACE("6"), .raw = buf_str(&records)},
        {REQ_PULL_MESSAGE, .silent = true},
    };
    const crocket_queue *q = crocket_queue_of("T", "b", 0);
    crocket_message *m[3], *again;
    canned_start(&s, answers, sizeof answers / sizeof answers[0]);
    crocket_client *client = crocket_client_new();
    crocket_set(client, "explicitAck", "true", NULL);
    crocket_set(client, "suspendCurrentQueueTimeMillis", "30000", NULL);
    crocket_consumer *k = new_consumer(client, &s);
    assert_true(crocket_assign(k, &q, 1, NULL));
    assert_int_equal(crocket_poll(k, m, 3, 5000, NULL), 3);
    crocket_consumed(k, m[0], CROCKET_NOT_HANDLED);
    assert_int_equal(crocket_poll(k, &again, 1, 5000, NULL), 1);
    assert_int_equal(crocket_message_offset(again), 1);
    assert_int_equal(crocket_message_reconsume_times(again), 0);
    assert_true(crocket_commit_offsets(k, NULL));
    crocket_consumed(k, m[2], CROCKET_RECONSUME_LATER);
    crocket_ack_many(k, m + 1, 2); /* the first result of a message stands */
    assert_int_equal(consumer_position(k, q), 1);
    crocket_ack(k, again);
    crocket_consumer_free(k);
    const char *first = strstr(canned_stop(&s), "commitOffset=1 ");
    assert_true(first && strstr(first, "commitOffset=5 ") && !strstr(first, "commitOffset=6 "));
    end(NULL, client, &s, &records);
    crocket_message_free(again);
    for (size_t i = 0; i < 3; i++)
        crocket_message_free(m[i]);
}

static void polled_messages_follow_a_failed_one_again_in_order(void **state)
{
    struct canned_server s;
    struct buf records = {0};
    write_record(&records, "one", 1);
    size_t first = records.len;
    write_record(&records, "two", 2);
    const struct canned_answer answers[] = {
        {REQ_GET_ROUTEINFO_BY_TOPIC, .body = route},
        {REQ_LOCK_BATCH_MQ, .body = "{'lockOKMQSet':[{'brokerName':'b','queueId':0,'topic':'T'}]}"},
        {REQ_QUERY_CONSUMER_OFFSET, .fields = "offset=0"},
        {REQ_UPDATE_CONSUMER_OFFSET},
        {REQ_PULL_MESSAGE, "queueOffset=0 ", .fields = PLACE("3"), .raw = buf_str(&records)},
        {REQ_PULL_MESSAGE, "queueOffset=2 ", .fields = PLACE("3"), .raw = str_skip(buf_str(&records), first)},
        {REQ_PULL_MESSAGE, .silent = true},
    };
    const crocket_queue *q = crocket_queue_of("T", "b", 0);
    crocket_message *m[2];
    canned_start(&s, answers, sizeof answers / sizeof answers[0]);
    crocket_client *client = crocket_client_new();
    crocket_set(client, "orderly", "true", NULL);
    crocket_set(client, "suspendCurrentQueueTimeMillis", "10", NULL);
    crocket_consumer *k = new_consumer(client, &s);
    assert_true(crocket_assign(k, &q, 1, NULL));
    assert_int_equal(crocket_poll(k, m, 2, 5000, NULL), 2);
    crocket_consumed(k, m[0], CROCKET_RECONSUME_LATER);
    assert_true(poll_one(k, "one") && poll_one(k, "two"));
    crocket_consumer_free(k);
    canned_stop(&s);
    end(NULL, client, &s, &records);
    crocket_message_free(m[0]);
    crocket_message_free(m[1]);
}

static void what_its_broker_deletes_is_consumed_if_it_is_here(void **state)
{
    struct canned_server s;
    struct buf one = {0}, four = {0};
    write_record(&one, "one", 1);
    write_record(&four, "four", 4);
    const struct canned_answer answers[] = {
        {REQ_GET_ROUTEINFO_BY_TOPIC, .body = route},
        {REQ_QUERY_CONSUMER_OFFSET, .fields = "offset=1"},
        {REQ_PULL_MESSAGE, "queueOffset=1 ", .fields = PLACE("2"), .raw = buf_str(&one)},
        {REQ_PULL_MESSAGE, "queueOffset=2 ", .response = RESP_PULL_OFFSET_MOVED, .fields = PLACE("4")},
        {REQ_PULL_MESSAGE, "queueOffset=4 ", .fields = PLACE("5"), .raw = buf_str(&four)},
        {REQ_PULL_MESSAGE, .response = RESP_PULL_NOT_FOUND, .fields = PLACE("5")},
    };
    const crocket_error *err;
    const crocket_queue *q = crocket_queue_of("T", "b", 0);
    canned_start(&s, answers, sizeof answers / sizeof answers[0]);
    crocket_client *client = crocket_client_new();
    crocket_consumer *k = new_consumer(client, &s);
    assert_true(crocket_assign(k, &q, 1, &err));
    AWAIT(k->counts.received == 2);
    assert_int_equal(consumer_position(k, q), 1);
    assert_true(poll_one(k, "one"));
    assert_true(poll_one(k, "four"));
    canned_stop(&s);
    end(k, client, &s, &one);
    buf_free(&four);
}

static void what_was_fetched_comes_although_the_queue_has_lost_its_end(void **state)
{
    struct canned_server s;
    struct buf one = {0};
    write_record(&one, "one", 1);
    const struct canned_answer answers[] = {
        {REQ_GET_ROUTEINFO_BY_TOPIC, .body = route},
        {REQ_QUERY_CONSUMER_OFFSET, .fields = "offset=1"},
        {REQ_PULL_MESSAGE, "queueOffset=1 ", .fields = PLACE("12"), .raw = buf_str(&one), .times = 1},
        {REQ_PULL_MESSAGE, "queueOffset=12 ", .response = RESP_PULL_OFFSET_MOVED, .fields = PLACE("9")},
        {REQ_PULL_MESSAGE, "queueOffset=1 ", .fields = PLACE("9"), .raw = buf_str(&one)},
        {REQ_PULL_MESSAGE, .response = RESP_PULL_NOT_FOUND, .fields = PLACE("9")},
    };
    const crocket_error *err;
    const crocket_queue *q = crocket_queue_of("T", "b", 0);
    canned_start(&s, answers, sizeof answers / sizeof answers[0]);
    crocket_client *client = crocket_client_new();
    crocket_consumer *k = new_consumer(client, &s);
    assert_true(crocket_assign(k, &q, 1, &err));
    AWAIT(k->counts.received == 2);
    assert_true(poll_one(k, "one"));
    canned_stop(&s);
    end(k, client, &s, &one);
}

static void give_up_queues(void *consumer)
{
    usleep(100000);
    crocket_assign(consumer, NULL, 0, NULL);
}

static void a_queue_may_leave_while_somebody_waits_for_its_offset(void **state)
{
    struct canned_server s;
    struct buf records = {0};
    write_record(&records, "one", 1);
    const struct canned_answer answers[] = {
        {REQ_GET_ROUTEINFO_BY_TOPIC, .body = route},
        {REQ_QUERY_CONSUMER_OFFSET, .fields = "offset=1"},
        {REQ_UPDATE_CONSUMER_OFFSET, .silent = true},
        {REQ_PULL_MESSAGE, "queueOffset=1 ", .fields = PLACE("2"), .raw = buf_str(&records)},
        {REQ_PULL_MESSAGE, .silent = true},
    };
    struct thread other = {0};
    const crocket_error *err;
    const crocket_queue *q = crocket_queue_of("T", "b", 0);
    canned_start(&s, answers, sizeof answers / sizeof answers[0]);
    crocket_client *client = crocket_client_new();
    crocket_consumer *k = new_consumer(client, &s);
    assert_true(crocket_assign(k, &q, 1, &err));
    assert_true(poll_one(k, "one"));
    thread_start(&other, "other", give_up_queues, k);
    crocket_commit_offsets(k, &err);
    thread_join(&other);
    canned_stop(&s);
    end(k, client, &s, &records);
}

static void offsets_are_not_saved_for_longer_than_the_time_out(void **state)
{
    struct canned_server s;
    struct buf records = {0};
    write_record(&records, "one", 1);
    const struct canned_answer answers[] = {
        {REQ_GET_ROUTEINFO_BY_TOPIC, .body = route},
        {REQ_QUERY_CONSUMER_OFFSET, .fields = "offset=1"},
        {REQ_UPDATE_CONSUMER_OFFSET, .silent = true},
        {REQ_PULL_MESSAGE, "queueOffset=1 ", .fields = PLACE("2"), .raw = buf_str(&records)},
        {REQ_PULL_MESSAGE, .silent = true},
    };
    const crocket_error *err;
    const crocket_queue *q = crocket_queue_of("T", "b", 0);
    int times = 0;
    canned_start(&s, answers, sizeof answers / sizeof answers[0]);
    crocket_client *client = crocket_client_new();
    crocket_set(client, "persistConsumerOffsetInterval", "600000", NULL);
    crocket_consumer *k = new_consumer(client, &s);
    assert_true(crocket_assign(k, &q, 1, &err));
    assert_true(poll_one(k, "one"));
    assert_false(crocket_commit_offsets(k, &err));
    for (const char *at = canned_stop(&s); (at = strstr(at, "commitOffset=2")); at++)
        times++;
    assert_int_equal(times, 1);
    end(k, client, &s, &records);
}

/* One client may make parts for several clusters. */
static void a_consumer_stays_in_its_cluster(void **state)
{
    struct canned_server s;
    const struct canned_answer answers[] = {
        {REQ_GET_ROUTEINFO_BY_TOPIC, .body = route},
        {REQ_QUERY_CONSUMER_OFFSET, .fields = "offset=1"},
        {REQ_GET_MIN_OFFSET, .fields = "offset=5"},
        {REQ_PULL_MESSAGE, .silent = true},
    };
    const crocket_error *err;
    const crocket_queue *q = crocket_queue_of("T", "b", 0);
    canned_start(&s, answers, sizeof answers / sizeof answers[0]);
    crocket_client *client = crocket_client_new();
    crocket_consumer *k = new_consumer(client, &s);
    assert_true(crocket_assign(k, &q, 1, &err));
    crocket_set(client, "namesrvAddr", "127.0.0.1:1", NULL);
    assert_true(crocket_seek(k, q, CROCKET_BEGIN, &err));
    assert_int_equal(consumer_position(k, q), 5);
    canned_stop(&s);
    end(k, client, &s, &(struct buf){0});
}

static atomic_int begun;
static atomic_bool go_on;

static enum crocket_result hang(void *arg, crocket_message *m)
{
    for (begun++; !go_on;)
        usleep(1000);
    return CROCKET_CONSUME_SUCCESS;
}

static void a_queue_that_returns_does_not_wait_for_handlers(void **state)
{
    struct canned_server s;
    struct buf records = {0};
    write_record(&records, "zero", 0);
    const struct canned_answer answers[] = {
        {REQ_GET_ROUTEINFO_BY_TOPIC, .body = route},
        {REQ_PULL_MESSAGE, "queueOffset=0 ", .fields = PLACE("1"), .raw = buf_str(&records)},
        {REQ_PULL_MESSAGE, .silent = true},
    };
    const crocket_error *err;
    canned_start(&s, answers, sizeof answers / sizeof answers[0]);
    crocket_client *client = crocket_client_new();
    crocket_set(client, "messageModel", "BROADCASTING", NULL);
    crocket_consumer *k = new_consumer(client, &s);
    begun = 0;
    go_on = false;
    assert_true(crocket_subscribe(k, "T", "*", &err) && crocket_consume(k, hang, NULL, &err));
    AWAIT(begun == 1);
    assert_int_equal(begun, 1);
    crocket_unsubscribe(k, "T");
    assert_true(crocket_subscribe(k, "T", "*", &err));
    AWAIT(begun == 2);
    assert_int_equal(begun, 2);
    go_on = true;
    canned_stop(&s);
    end(k, client, &s, &records);
}

static void look_at_pull(struct core *c, void *consumer)
{
    const crocket_consumer *k = consumer;
    go_on = !list_empty(&k->queues) && LIST_ENTRY(k->queues.next, struct process_queue, node)->pulling;
}

static void nothing_comes_during_a_pause(void **state)
{
    struct canned_server s;
    struct buf records = {0};
    write_record(&records, "zero", 0);
    const struct canned_answer answers[] = {
        {REQ_GET_ROUTEINFO_BY_TOPIC, .body = route},
        {REQ_PULL_MESSAGE, "queueOffset=0 ", .fields = PLACE("1"), .raw = buf_str(&records), .delay_ms = 1000},
        {REQ_PULL_MESSAGE, .silent = true},
    };
    const crocket_error *err;
    canned_start(&s, answers, sizeof answers / sizeof answers[0]);
    crocket_client *client = crocket_client_new();
    crocket_set(client, "messageModel", "BROADCASTING", NULL);
    crocket_consumer *k = new_consumer(client, &s);
    begun = 0;
    go_on = false;
    assert_true(crocket_subscribe(k, "T", "*", &err) && crocket_consume(k, hang, NULL, &err));
    AWAIT((core_visit(k->part.core, look_at_pull, k), go_on));
    crocket_pause(k, NULL);
    usleep(1500000); /* the answer has come */
    assert_int_equal(begun, 0);
    crocket_resume(k, NULL);
    AWAIT(begun == 1);
    assert_int_equal(begun, 1);
    canned_stop(&s);
    end(k, client, &s, &records);
}

static enum crocket_result send_again(void *producer, crocket_message *m)
{
    begun += crocket_send(producer, m, NULL);
    while (!go_on)
        usleep(1000);
    return CROCKET_CONSUME_SUCCESS;
}

/* It gets another place in another queue, but the group has not consumed it where it was. */
static void a_handler_may_send_its_message_again(void **state)
{
    struct canned_server s;
    struct buf records = {0};
    write_record_having(&records, "zero", 0,
                        "UNIQ_KEY\x01"
                        "FORMER\x02TRAN_MSG\x01true\x02"
                        "color\x01red\x02");
    const struct canned_answer answers[] = {
        {REQ_GET_ROUTEINFO_BY_TOPIC, .body = route},
        {REQ_SEND_MESSAGE_V2, .fields = "msgId=7F00000100002A9F0000000000000005 queueId=0 queueOffset=7"},
        {REQ_PULL_MESSAGE, "queueOffset=0 ", .fields = PLACE("1"), .raw = buf_str(&records)},
        {REQ_PULL_MESSAGE, .silent = true},
    };
    const crocket_error *err;
    canned_start(&s, answers, sizeof answers / sizeof answers[0]);
    crocket_client *client = crocket_client_new();
    crocket_set(client, "messageModel", "BROADCASTING", NULL);
    crocket_consumer *k = new_consumer(client, &s);
    crocket_producer *p = crocket_producer_new(client, "p", &err);
    begun = 0;
    go_on = false;
    assert_true(crocket_subscribe(k, "T", "*", &err) && crocket_consume(k, send_again, p, &err));
    AWAIT(begun == 1);
    assert_int_equal(begun, 1);
    assert_int_equal(consumer_position(k, crocket_queue_of("T", "b", 0)), 0);
    go_on = true;
    crocket_producer_free(p);
    const char *asked = canned_stop(&s);
    assert_non_null(strstr(asked, "color\x01red"));
    assert_null(strstr(asked, "FORMER"));
    assert_null(strstr(asked, "TRAN_MSG"));
    end(k, client, &s, &records);
}

static void who_cannot_choose_queues_leaves_that_to_the_members(void **state)
{
    struct canned_server s;
    struct buf records = {0};
    char members[200];
    write_record(&records, "zero", 0);
    const struct canned_answer answers[] = {
        {REQ_GET_ROUTEINFO_BY_TOPIC, "topic=T", .body = route},
        {REQ_QUERY_ASSIGNMENT, .response = RESP_REQUEST_CODE_NOT_SUPPORTED},
        {REQ_GET_CONSUMER_LIST_BY_GROUP, .body = members},
        {REQ_QUERY_CONSUMER_OFFSET, .fields = "offset=0"},
        {REQ_UPDATE_CONSUMER_OFFSET},
        {REQ_HEART_BEAT},
        {REQ_PULL_MESSAGE, "queueOffset=0 ", .fields = PLACE("1"), .raw = buf_str(&records)},
        {REQ_PULL_MESSAGE, .silent = true},
    };
    const crocket_error *err;
    canned_start(&s, answers, sizeof answers / sizeof answers[0]);
    crocket_client *client = crocket_client_new();
    crocket_set(client, "clientRebalance", "false", NULL);
    crocket_consumer *k = new_consumer(client, &s);
    snprintf(members, sizeof members, "{'consumerIdList':['%.*s']}", STR_ARG(core_client_id(k->part.core)));
    assert_true(crocket_subscribe(k, "T", "*", &err));
    assert_true(poll_one(k, "zero"));
    crocket_consumer_free(k);
    canned_stop(&s);
    end(NULL, client, &s, &records);
}

/* The periodic rebalance comes after 20 s, and the poll waits for 5 s. */
static void a_queue_that_a_new_route_brings_is_read_at_once(void **state)
{
    static const char wider[] = "{'brokerDatas':[{'brokerAddrs':{'0':'HERE'},'brokerName':'b','cluster':'C'}],"
                                "'queueDatas':[{'brokerName':'b','perm':6,'readQueueNums':2,'writeQueueNums':2}]}";
    struct canned_server s;
    struct buf records = {0};
    char members[200];
    write_record(&records, "zero", 0);
    const struct canned_answer answers[] = {
        {REQ_GET_ROUTEINFO_BY_TOPIC, "topic=T", .body = route, .times = 5},
        {REQ_GET_ROUTEINFO_BY_TOPIC, "topic=T", .body = wider},
        {REQ_GET_ROUTEINFO_BY_TOPIC, .body = route},
        {REQ_GET_CONSUMER_LIST_BY_GROUP, .body = members},
        {REQ_QUERY_CONSUMER_OFFSET, .fields = "offset=0"},
        {REQ_UPDATE_CONSUMER_OFFSET},
        {REQ_HEART_BEAT},
        {REQ_PULL_MESSAGE, "queueId=1 ", .fields = PLACE("1"), .raw = buf_str(&records), .times = 1},
        {REQ_PULL_MESSAGE, .silent = true},
    };
    const crocket_error *err;
    canned_start(&s, answers, sizeof answers / sizeof answers[0]);
    crocket_client *client = crocket_client_new();
    crocket_set(client, "pollNameServerInterval", "100", NULL);
    crocket_consumer *k = new_consumer(client, &s);
    snprintf(members, sizeof members, "{'consumerIdList':['%.*s']}", STR_ARG(core_client_id(k->part.core)));
    assert_true(crocket_subscribe(k, "T", "*", &err));
    assert_true(poll_one(k, "zero"));
    crocket_consumer_free(k);
    canned_stop(&s);
    end(NULL, client, &s, &records);
}

static void look_later(struct core *c, void *consumer)
{
    crocket_consumer *k = consumer;
    for (struct list *n = k->queues.next; n != &k->queues; n = n->next)
        retry_overdue(LIST_ENTRY(n, struct process_queue, node), clock_mono_ms() + 15 * 60000 + 1);
}

static void a_handler_that_takes_too_long_does_not_hold_up_the_offset(void **state)
{
    struct canned_server s;
    struct buf records = {0};
    char members[200];
    write_record(&records, "zero", 0);
    const struct canned_answer answers[] = {
        {REQ_GET_ROUTEINFO_BY_TOPIC, "topic=T", .body = route},
        {REQ_GET_CONSUMER_LIST_BY_GROUP, .body = members},
        {REQ_QUERY_CONSUMER_OFFSET, .fields = "offset=0"},
        {REQ_UPDATE_CONSUMER_OFFSET},
        {REQ_HEART_BEAT},
        {REQ_CONSUMER_SEND_MSG_BACK},
        {REQ_PULL_MESSAGE, "queueOffset=0 ", .fields = PLACE("1"), .raw = buf_str(&records)},
        {REQ_PULL_MESSAGE, .silent = true},
    };
    const crocket_error *err;
    const crocket_queue *q = crocket_queue_of("T", "b", 0);
    canned_start(&s, answers, sizeof answers / sizeof answers[0]);
    crocket_client *client = crocket_client_new();
    crocket_consumer *k = new_consumer(client, &s);
    snprintf(members, sizeof members, "{'consumerIdList':['%.*s']}", STR_ARG(core_client_id(k->part.core)));
    begun = 0;
    go_on = false;
    assert_true(crocket_subscribe(k, "T", "*", &err) && crocket_consume(k, hang, NULL, &err));
    AWAIT(begun == 1);
    assert_int_equal(begun, 1);
    assert_int_equal(consumer_position(k, q), 0);
    core_visit(k->part.core, look_later, k);
    AWAIT(consumer_position(k, q) == 1);
    assert_int_equal(consumer_position(k, q), 1);
    go_on = true;
    crocket_consumer_free(k);
    const char *asked = canned_stop(&s);
    assert_non_null(strstr(asked, "delayLevel=3"));
    assert_non_null(strstr(asked, "commitOffset=1"));
    end(NULL, client, &s, &records);
}

static void a_message_that_is_never_acknowledged_does_not_hold_up_the_offset(void **state)
{
    struct canned_server s;
    struct buf records = {0};
    char members[200];
    write_record(&records, "zero", 0);
    const struct canned_answer answers[] = {
        {REQ_GET_ROUTEINFO_BY_TOPIC, "topic=T", .body = route},
        {REQ_GET_CONSUMER_LIST_BY_GROUP, .body = members},
        {REQ_QUERY_CONSUMER_OFFSET, .fields = "offset=0"},
        {REQ_UPDATE_CONSUMER_OFFSET},
        {REQ_HEART_BEAT},
        {REQ_CONSUMER_SEND_MSG_BACK},
        {REQ_PULL_MESSAGE, "queueOffset=0 ", .fields = PLACE("1"), .raw = buf_str(&records)},
        {REQ_PULL_MESSAGE, .silent = true},
    };
    const crocket_queue *q = crocket_queue_of("T", "b", 0);
    canned_start(&s, answers, sizeof answers / sizeof answers[0]);
    crocket_client *client = crocket_client_new();
    crocket_set(client, "explicitAck", "true", NULL);
    crocket_set(client, "pollRetryTopic", "true", NULL);
    crocket_consumer *k = new_consumer(client, &s);
    snprintf(members, sizeof members, "{'consumerIdList':['%.*s']}", STR_ARG(core_client_id(k->part.core)));
    assert_true(crocket_subscribe(k, "T", "*", NULL) && poll_one(k, "zero"));
    assert_int_equal(consumer_position(k, q), 0);
    core_visit(k->part.core, look_later, k);
    AWAIT(consumer_position(k, q) == 1);
    crocket_consumer_free(k);
    assert_non_null(strstr(canned_stop(&s), "failureReason=the consumer has reported no result"));
    end(NULL, client, &s, &records);
}

static enum crocket_result give_back(void *arg, crocket_message *m)
{
    crocket_message_set_reason(m, "no\ncard");
    return CROCKET_RECONSUME_LATER;
}

static void a_message_that_its_broker_does_not_take_back_is_sent_as_a_retry(void **state)
{
    struct canned_server s;
    struct buf records = {0};
    char members[200];
    write_record(&records, "zero", 0);
    const struct canned_answer answers[] = {
        {REQ_GET_ROUTEINFO_BY_TOPIC, .body = route},
        {REQ_GET_CONSUMER_LIST_BY_GROUP, .body = members},
        {REQ_QUERY_CONSUMER_OFFSET, .fields = "offset=0"},
        {REQ_UPDATE_CONSUMER_OFFSET},
        {REQ_HEART_BEAT},
        {REQ_CONSUMER_SEND_MSG_BACK, .response = RESP_SYSTEM_ERROR},
        {REQ_SEND_MESSAGE_V2, .fields = "msgId=7F00000100002A9F0000000000000005 queueId=0 queueOffset=7"},
        {REQ_PULL_MESSAGE, "topic=T queueId=0 queueOffset=0 ", .fields = PLACE("1"), .raw = buf_str(&records)},
        {REQ_PULL_MESSAGE, .silent = true},
    };
    const crocket_error *err;
    const crocket_queue *q = crocket_queue_of("T", "b", 0);
    canned_start(&s, answers, sizeof answers / sizeof answers[0]);
    crocket_client *client = crocket_client_new();
    crocket_consumer *k = new_consumer(client, &s);
    snprintf(members, sizeof members, "{'consumerIdList':['%.*s']}", STR_ARG(core_client_id(k->part.core)));
    assert_true(crocket_subscribe(k, "T", "*", &err) && crocket_consume(k, give_back, NULL, &err));
    AWAIT(consumer_position(k, q) == 1);
    assert_int_equal(consumer_position(k, q), 1);
    crocket_consumer_free(k);
    const char *asked = canned_stop(&s);
    assert_non_null(strstr(asked, "%RETRY%"));
    assert_non_null(strstr(asked, "RECONSUME_TIME\x01"
                                  "1\x02"));
    assert_non_null(strstr(asked, "failureReason=no card"));
    assert_non_null(strstr(asked, CROCKET_FAILURE_REASON "\x01no card\x02"));
    end(NULL, client, &s, &records);
}

/* The first copy is not replicated in time, so the offset waits for the second one. */
static void a_body_that_cannot_be_decompressed_becomes_a_dead_letter(void **state)
{
    struct canned_server s;
    struct buf records = {0};
    write_record(&records, "no zlib", 0);
    records.data[39] |= MSG_FLAG_COMPRESSED; /* the last byte of the system flag */
    write_record(&records, "one", 1);
    const struct canned_answer answers[] = {
        {REQ_GET_ROUTEINFO_BY_TOPIC, .body = route},
        {REQ_QUERY_CONSUMER_OFFSET, .fields = "offset=0"},
        {REQ_UPDATE_CONSUMER_OFFSET},
        {REQ_SEND_MESSAGE_V2, .response = RESP_FLUSH_SLAVE_TIMEOUT, .times = 1},
        {REQ_SEND_MESSAGE_V2},
        {REQ_PULL_MESSAGE, "queueOffset=0 ", .fields = PLACE("2"), .raw = buf_str(&records)},
        {REQ_PULL_MESSAGE, .silent = true},
    };
    const crocket_queue *q = crocket_queue_of("T", "b", 0);
    crocket_message *m;
    canned_start(&s, answers, sizeof answers / sizeof answers[0]);
    crocket_client *client = crocket_client_new();
    crocket_consumer *k = new_consumer(client, &s);
    assert_true(crocket_assign(k, &q, 1, NULL));
    assert_true(poll_one(k, "one"));
    assert_int_equal(crocket_poll(k, &m, 1, 300, NULL), 0);
    assert_int_equal(consumer_position(k, q), 0);
    AWAIT(crocket_poll(k, &m, 1, 10, NULL) || consumer_position(k, q) == 2);
    assert_int_equal(consumer_position(k, q), 2);
    crocket_consumer_free(k);
    const char *copy = strstr(canned_stop(&s), "b=%RETRY%");
    assert_non_null(copy);
    assert_true(strstr(copy, " f=1 ") && strstr(copy, " l=0 ") && strstr(copy, "{no zlib}"));
    end(NULL, client, &s, &records);
}

/* ---- the fields of responses ---- */

static const char static_route[] =
    "{'brokerDatas':[{'brokerAddrs':{'0':'HERE'},'brokerName':'b','cluster':'C'}],"
    "'queueDatas':[{'brokerName':'b','perm':6,'readQueueNums':1,'writeQueueNums':1}],'topicQueueMappingByBroker':"
    "{'b':{'bname':'b','currIdMap':{'0':0},'epoch':1,'scope':'__global__','topic':'T','totalQueues':1}}}";
#define STATIC_QUEUE crocket_queue_of("T", "__syslo__global__", 0)

static void offsets_of_a_static_topic_are_those_of_the_whole_queue(void **state)
{
    struct canned_server s;
    struct buf records = {0};
    write_record(&records, "first", 0);
    write_record(&records, "second", 1);
    const struct canned_answer answers[] = {
        {REQ_GET_ROUTEINFO_BY_TOPIC, .body = static_route},
        {REQ_QUERY_CONSUMER_OFFSET, .fields = "offset=10000"},
        {REQ_UPDATE_CONSUMER_OFFSET},
        {REQ_PULL_MESSAGE, "queueOffset=10000 ", .fields = PLACE("10002") " offsetDelta=10000",
         .raw = buf_str(&records)},
        {REQ_PULL_MESSAGE, .silent = true},
    };
    const crocket_queue *q = STATIC_QUEUE;
    crocket_message *m;
    canned_start(&s, answers, sizeof answers / sizeof answers[0]);
    crocket_client *client = crocket_client_new();
    crocket_consumer *k = new_consumer(client, &s);
    assert_true(crocket_assign(k, &q, 1, NULL));
    assert_int_equal(crocket_poll(k, &m, 1, 30000, NULL), 1);
    assert_int_equal(crocket_message_offset(m), 10000);
    crocket_message_free(m);
    assert_true(crocket_commit_offsets(k, NULL));
    assert_non_null(strstr(canned_stop(&s), "commitOffset=10001"));
    end(k, client, &s, &records);
}

static void a_popping_consumer_shares_the_queues_of_a_static_topic(void **state)
{
    struct canned_server s;
    struct buf records = {0};
    const struct canned_answer answers[] = {
        {REQ_GET_ROUTEINFO_BY_TOPIC, "topic=T", .body = static_route},
        {REQ_HEART_BEAT},
        {REQ_GET_CONSUMER_LIST_BY_GROUP, .silent = true, .times = 1},
    };
    crocket_message *none;
    canned_start(&s, answers, sizeof answers / sizeof answers[0]);
    crocket_client *client = crocket_client_new();
    crocket_set(client, "popConsumer", "true", NULL);
    crocket_consumer *k = new_consumer(client, &s);
    assert_true(crocket_subscribe(k, "T", "*", NULL));
    assert_int_equal(crocket_poll(k, &none, 1, 0, NULL), 0);
    AWAIT(__atomic_load_n(&s.given[2], __ATOMIC_RELAXED));
    assert_int_equal(crocket_assignment(k, NULL, 0), 0);
    canned_stop(&s);
    end(k, client, &s, &records);
}

/* Gives one message of a static topic to a handler; NULL: polls and fails it. Checks that its retry is a copy with the delay level. */
static void expect_retry_as_copy(crocket_consume_fn *handler, const char *level)
{
    struct canned_server s;
    struct buf records = {0};
    char members[200];
    write_record_having(&records, "zero", 0, "mine\x01kept\x02" MSG_PROP_MULTI_DISPATCH "\x01%LMQ%a\x02");
    const struct canned_answer answers[] = {
        {REQ_GET_ROUTEINFO_BY_TOPIC, "topic=T", .body = static_route},
        {REQ_GET_CONSUMER_LIST_BY_GROUP, .body = members},
        {REQ_QUERY_CONSUMER_OFFSET, .fields = "offset=0"},
        {REQ_UPDATE_CONSUMER_OFFSET},
        {REQ_HEART_BEAT},
        {REQ_CONSUMER_SEND_MSG_BACK}, /* as a broker that has another message at that offset of its log */
        {REQ_SEND_MESSAGE_V2, .fields = "msgId=7F00000100002A9F0000000000000005 queueId=0 queueOffset=7"},
        {REQ_PULL_MESSAGE, "queueOffset=0 ", .fields = PLACE("1"), .raw = buf_str(&records)},
        {REQ_PULL_MESSAGE, .silent = true},
    };
    canned_start(&s, answers, sizeof answers / sizeof answers[0]);
    crocket_client *client = crocket_client_new();
    crocket_set(client, "pollRetryTopic", "true", NULL);
    crocket_consumer *k = new_consumer(client, &s);
    snprintf(members, sizeof members, "{'consumerIdList':['%.*s']}", STR_ARG(core_client_id(k->part.core)));
    begun = 0;
    go_on = false;
    assert_true(crocket_subscribe(k, "T", "*", NULL) && (handler == NULL || crocket_consume(k, handler, NULL, NULL)));
    if (handler == NULL) {
        crocket_message *m = crocket_take(k, 30000, NULL);
        assert_non_null(m);
        crocket_consumed(k, m, CROCKET_RECONSUME_LATER);
        crocket_message_free(m);
        AWAIT(k->counts.sent_back == 1);
    }
    if (handler == hang) {
        AWAIT(begun == 1);
        core_visit(k->part.core, look_later, k);
    }
    AWAIT(consumer_position(k, STATIC_QUEUE) == 1);
    go_on = true;
    crocket_consumer_free(k);
    const char *asked = canned_stop(&s);
    assert_null(strstr(asked, "delayLevel="));
    assert_non_null(strstr(asked, "{zero}"));
    assert_non_null(strstr(asked, "mine\x01kept\x02"));
    assert_non_null(strstr(asked, level));
    assert_null(strstr(asked, "%LMQ%")); /* the light queue has got the message already */
    end(NULL, client, &s, &records);
}

static enum crocket_result give_back_for_level_7(void *arg, crocket_message *m)
{
    crocket_message_set_number(m, CROCKET_DELAY_LEVEL, 7);
    return CROCKET_RECONSUME_LATER;
}

static void a_message_of_a_static_topic_is_not_sent_back_by_its_offset(void **state)
{
    expect_retry_as_copy(give_back_for_level_7, "DELAY\0017\002");
    expect_retry_as_copy(NULL, "DELAY\0013\002");
    expect_retry_as_copy(hang, "DELAY\0013\002");
}

static void what_cannot_be_read_is_pulled_again(void **state)
{
    struct canned_server s;
    struct buf records = {0};
    write_record(&records, "zero", 0);
    size_t second = records.len;
    write_record(&records, "one", 1);
    const struct canned_answer answers[] = {
        {REQ_GET_ROUTEINFO_BY_TOPIC, .body = route},
        {REQ_QUERY_CONSUMER_OFFSET, .fields = "offset=0"},
        {REQ_UPDATE_CONSUMER_OFFSET},
        {REQ_PULL_MESSAGE, "queueOffset=0 ", .fields = PLACE("2"),
         .raw = str_make((char *)records.data, records.len - 1)},
        {REQ_PULL_MESSAGE, "queueOffset=1 ", .fields = PLACE("2"), .raw = str_skip(buf_str(&records), second)},
        {REQ_PULL_MESSAGE, .silent = true},
    };
    const crocket_queue *q = crocket_queue_of("T", "b", 0);
    canned_start(&s, answers, sizeof answers / sizeof answers[0]);
    crocket_client *client = crocket_client_new();
    crocket_consumer *k = new_consumer(client, &s);
    assert_true(crocket_assign(k, &q, 1, NULL));
    assert_true(poll_one(k, "zero"));
    assert_true(poll_one(k, "one"));
    canned_stop(&s);
    end(k, client, &s, &records);
}

/* Java's servers answer -1 for "none": the group is new, and the queue's end is not known yet. */
static void an_offset_below_zero_does_not_stop_a_queue(void **state)
{
    struct canned_server s;
    const struct canned_answer answers[] = {
        {REQ_GET_ROUTEINFO_BY_TOPIC, .body = route},
        {REQ_QUERY_CONSUMER_OFFSET, .fields = "offset=-1"},
        {REQ_GET_MAX_OFFSET, .fields = "offset=-1", .times = 1},
        {REQ_GET_MAX_OFFSET, .fields = "offset=4"},
        {REQ_UPDATE_CONSUMER_OFFSET},
        {REQ_PULL_MESSAGE, .silent = true},
    };
    const crocket_queue *q = crocket_queue_of("T", "b", 0);
    canned_start(&s, answers, sizeof answers / sizeof answers[0]);
    crocket_client *client = crocket_client_new();
    crocket_set(client, "namesrvAddr", s.address, NULL);
    crocket_consumer *k = crocket_consumer_new(client, "g", NULL);
    assert_true(crocket_assign(k, &q, 1, NULL));
    AWAIT(consumer_position(k, q) == 4);
    assert_int_equal(consumer_position(k, q), 4);
    crocket_consumer_free(k);
    canned_stop(&s);
    end(NULL, client, &s, &(struct buf){0});
}

static void tell_reset(struct core *c, void *body)
{
    struct rem_command request = {.body = str_from(body), .n_ext = 1};
    request.ext[0].key = STR_LIT("group");
    request.ext[0].value = STR_LIT("g");
    reset_asked(&(struct core_asked){.core = c, .request = &request, .oneway = true});
}

static void offsets_are_reset_by_a_map_and_by_a_list(void **state)
{
    struct canned_server s;
    char members[200];
    char map[] = "{\"offsetTable\":{{\"brokerName\":\"b\",\"queueId\":0,\"topic\":\"T\"}:3}}";
    char list[] = "{\"offsetTable\":[{\"brokerName\":\"b\",\"offset\":5,\"queueId\":0,\"topic\":\"T\"},"
                  "{\"brokerName\":\"b\",\"offset\":6,\"queueId\":1,\"topic\":\"T\"}]}";
    const struct canned_answer answers[] = {
        {REQ_GET_ROUTEINFO_BY_TOPIC, "topic=T", .body = route},
        {REQ_GET_CONSUMER_LIST_BY_GROUP, .body = members},
        {REQ_QUERY_CONSUMER_OFFSET, .fields = "offset=9"},
        {REQ_UPDATE_CONSUMER_OFFSET},
        {REQ_HEART_BEAT},
        {REQ_PULL_MESSAGE, .silent = true},
    };
    const crocket_queue *q = crocket_queue_of("T", "b", 0);
    canned_start(&s, answers, sizeof answers / sizeof answers[0]);
    crocket_client *client = crocket_client_new();
    crocket_consumer *k = new_consumer(client, &s);
    snprintf(members, sizeof members, "{'consumerIdList':['%.*s']}", STR_ARG(core_client_id(k->part.core)));
    assert_true(crocket_subscribe(k, "T", "*", NULL) && crocket_consume(k, give_back, NULL, NULL));
    AWAIT(consumer_position(k, q) == 9);
    core_visit(k->part.core, tell_reset, map);
    assert_int_equal(consumer_position(k, q), 3);
    core_visit(k->part.core, tell_reset, list);
    assert_int_equal(consumer_position(k, q), 5);
    crocket_consumer_free(k);
    canned_stop(&s);
    end(NULL, client, &s, &(struct buf){0});
}

/* After the messages, the broker answers each pop at once, as Java's does if the client's clock is behind. */
static void pops_need_no_start_offsets_and_do_not_spin(void **state)
{
    struct canned_server s;
    struct buf records = {0};
    write_record(&records, "four", 4);
    write_record(&records, "five", 5);
    const struct canned_answer answers[] = {
        {REQ_GET_ROUTEINFO_BY_TOPIC, "topic=T", .body = route},
        {REQ_HEART_BEAT},
        {REQ_ACK_MESSAGE},
        {REQ_POP_MESSAGE, .fields = "popTime=77 invisibleTime=60000 reviveQid=1", .raw = buf_str(&records), .times = 1},
        {REQ_POP_MESSAGE, .response = RESP_POLLING_TIMEOUT},
    };
    int pops = 0;
    crocket_message *none;
    canned_start(&s, answers, sizeof answers / sizeof answers[0]);
    crocket_client *client = crocket_client_new();
    crocket_set(client, "popConsumer", "true", NULL);
    crocket_consumer *k = new_consumer(client, &s);
    int64_t began = clock_mono_ms();
    assert_true(crocket_subscribe(k, "T", "*", NULL));
    assert_true(poll_one(k, "four") && poll_one(k, "five"));
    assert_int_equal(crocket_poll(k, &none, 1, 500, NULL), 0);
    crocket_consumer_free(k);
    const char *asked = canned_stop(&s);
    assert_non_null(strstr(asked, "extraInfo=4 77 60000 1 0 b 0 5"));
    for (const char *at = asked; (at = strstr(at, "pollTime=")); at++)
        pops++;
    assert_in_range(pops, 2, 10 + (clock_mono_ms() - began) / 50);
    end(NULL, client, &s, &records);
}

enum { POPPED = 12 };

static void commit_in_vain(void *consumer)
{
    assert_false(crocket_commit_offsets(consumer, NULL));
}

/* Pops the offsets 4 to 15, and acknowledges 4 and 5, then 6, 7, 9 and 15. Returns the requests. */
static const char *acknowledge_in_two_groups(struct canned_server *s, int32_t response_to_batches)
{
    static struct canned_answer answers[7];
    struct buf records = {0};
    crocket_message *m[POPPED];
    for (int i = 0; i < POPPED; i++)
        write_record(&records, "popped", 4 + i);
    const struct canned_answer rows[] = {
        {REQ_GET_ROUTEINFO_BY_TOPIC, "topic=T", .body = route},
        {REQ_HEART_BEAT},
        {REQ_ACK_MESSAGE, .silent = true, .times = POPPED},
        {REQ_BATCH_ACK_MESSAGE, .response = response_to_batches, .times = 2},
        {REQ_POP_MESSAGE, .fields = "popTime=77 invisibleTime=600000 reviveQid=1", .raw = buf_str(&records),
         .times = 1},
        {REQ_POP_MESSAGE, .silent = true},
        {REQ_QUERY_CONSUMER_OFFSET, .fields = "offset=1"},
    };
    memcpy(answers, rows, sizeof rows);
    canned_start(s, answers, sizeof answers / sizeof answers[0]);
    crocket_client *client = crocket_client_new();
    crocket_set(client, "popConsumer", "true", NULL);
    crocket_set(client, "namesrvAddr", s->address, NULL);
    crocket_set(client, "mqClientApiTimeout", "600000", NULL);
    crocket_consumer *k = crocket_consumer_new(client, "g", NULL);
    assert_true(crocket_subscribe(k, "T", "*", NULL));
    assert_int_equal(crocket_take_many(k, m, POPPED, 60000, NULL), POPPED);
    crocket_ack_many(k, m, 2);
    AWAIT(__atomic_load_n(&s->given[3], __ATOMIC_RELAXED));
    /* Its response comes behind that to the empty batch. */
    assert_int_equal(crocket_committed(k, crocket_queue_of("T", "b", 0), NULL), 1);
    crocket_ack_many(k, (crocket_message *[]){m[2], m[3], m[5], m[11]}, 4);
    /* The commit sends those that wait, and then waits for responses until the connection closes. */
    struct thread committer = {0};
    assert_int_equal(thread_start(&committer, "committer", commit_in_vain, k), 0);
    AWAIT(__atomic_load_n(&s->given[3], __ATOMIC_RELAXED) == 2 || __atomic_load_n(&s->given[2], __ATOMIC_RELAXED) == 6);
    const char *asked = canned_stop(s);
    thread_join(&committer);
    for (int i = 0; i < POPPED; i++)
        crocket_message_free(m[i]);
    crocket_consumer_free(k);
    crocket_client_free(client);
    buf_free(&records);
    return asked;
}

static void acknowledgements_behind_one_in_flight_share_a_request(void **state)
{
    struct canned_server s;
    const char *asked = acknowledge_in_two_groups(&s, RESP_NO_MESSAGE);
    assert_non_null(strstr(asked, "extraInfo=4 77 600000 1 0 b 0 4"));
    assert_non_null(strstr(asked, "extraInfo=4 77 600000 1 0 b 0 5"));
    /* The bits 2, 3, 5 and 11. */
    assert_non_null(strstr(asked, "\"t\":\"T\",\"r\":\"0\",\"so\":4,\"q\":0,\"rq\":1,\"pt\":77,\"it\":600000,"
                                  "\"b\":\"LAgAAAAAAAA=\"}]}"));
    assert_null(strstr(asked, "extraInfo=4 77 600000 1 0 b 0 6"));
    buf_free(&s.asked);
}

static void a_commit_reports_a_failed_acknowledgement_once(void **state)
{
    struct canned_server s;
    struct buf records = {0};
    const crocket_error *err;
    crocket_message *m[3];
    for (int i = 0; i < 3; i++)
        write_record(&records, "popped", 4 + i);
    const struct canned_answer answers[] = {
        {REQ_GET_ROUTEINFO_BY_TOPIC, "topic=T", .body = route},
        {REQ_HEART_BEAT},
        {REQ_ACK_MESSAGE, .response = RESP_SYSTEM_ERROR, .times = 2, .delay_ms = 50},
        {REQ_ACK_MESSAGE, .times = 1},
        {REQ_POP_MESSAGE, .fields = "popTime=77 invisibleTime=600000 reviveQid=1", .raw = buf_str(&records),
         .times = 1},
        {REQ_POP_MESSAGE, .silent = true},
        {REQ_QUERY_CONSUMER_OFFSET, .fields = "offset=1"},
    };
    canned_start(&s, answers, sizeof answers / sizeof answers[0]);
    crocket_client *client = crocket_client_new();
    crocket_set(client, "popConsumer", "true", NULL);
    crocket_set(client, "namesrvAddr", s.address, NULL);
    crocket_set(client, "mqClientApiTimeout", "600000", NULL);
    crocket_consumer *k = crocket_consumer_new(client, "g", NULL);
    assert_true(crocket_subscribe(k, "T", "*", NULL));
    assert_int_equal(crocket_take_many(k, m, 3, 60000, NULL), 3);

    crocket_ack_many(k, &m[0], 1); /* fails during the commit */
    assert_false(crocket_commit_offsets(k, &err));
    assert_true(crocket_error_is_temporary(err));
    assert_true(crocket_commit_offsets(k, NULL));

    crocket_ack_many(k, &m[1], 1); /* fails before the commit: the query is answered behind it */
    AWAIT(__atomic_load_n(&s.given[2], __ATOMIC_RELAXED) == 2);
    assert_int_equal(crocket_committed(k, crocket_queue_of("T", "b", 0), NULL), 1);
    assert_false(crocket_commit_offsets(k, NULL));

    crocket_ack_many(k, &m[2], 1);
    assert_true(crocket_commit_offsets(k, NULL));
    assert_int_equal(__atomic_load_n(&s.given[3], __ATOMIC_RELAXED), 1);
    for (int i = 0; i < 3; i++)
        crocket_message_free(m[i]);
    crocket_consumer_free(k);
    crocket_client_free(client);
    canned_stop(&s);
    buf_free(&s.asked);
    buf_free(&records);
}

static void a_broker_without_batches_gets_single_acknowledgements(void **state)
{
    struct canned_server s;
    const char *asked = acknowledge_in_two_groups(&s, RESP_REQUEST_CODE_NOT_SUPPORTED);
    assert_non_null(strstr(asked, "extraInfo=4 77 600000 1 0 b 0 6"));
    assert_non_null(strstr(asked, "extraInfo=4 77 600000 1 0 b 0 15"));
    assert_null(strstr(asked, "\"so\""));
    buf_free(&s.asked);
}

static void what_is_popped_after_the_consumer_has_ended_is_given_back(void **state)
{
    struct canned_server s;
    struct buf records = {0};
    write_record(&records, "four", 4);
    const struct canned_answer answers[] = {
        {REQ_GET_ROUTEINFO_BY_TOPIC, "topic=T", .body = route},
        {REQ_HEART_BEAT},
        {REQ_ACK_MESSAGE},
        {REQ_UNREGISTER_CLIENT},
        {REQ_CHANGE_MESSAGE_INVISIBLETIME, .times = 1},
        {REQ_POP_MESSAGE, .fields = "popTime=77 invisibleTime=60000 reviveQid=1", .raw = buf_str(&records), .times = 1},
        {REQ_POP_MESSAGE, .fields = "popTime=88 invisibleTime=60000 reviveQid=1", .raw = buf_str(&records),
         .delay_ms = 300, .times = 1},
        {REQ_POP_MESSAGE, .silent = true},
    };
    canned_start(&s, answers, sizeof answers / sizeof answers[0]);
    crocket_client *client = crocket_client_new();
    crocket_set(client, "popConsumer", "true", NULL);
    crocket_consumer *k = new_consumer(client, &s);
    crocket_consumer *other =
        crocket_consumer_new(client, "other", NULL); /* keeps the connection, however late the response */
    assert_true(crocket_subscribe(k, "T", "*", NULL));
    assert_true(poll_one(k, "four"));
    AWAIT(__atomic_load_n(&s.given[6], __ATOMIC_RELAXED)); /* the second pop is in flight */
    crocket_consumer_free(k);
    AWAIT(__atomic_load_n(&s.given[4], __ATOMIC_RELAXED));
    crocket_consumer_free(other);
    assert_non_null(strstr(canned_stop(&s), "extraInfo=4 88 60000 1 0 b 0 4 offset=4 invisibleTime=1000"));
    end(NULL, client, &s, &records);
}

/* Java's broker has no start for a new group in an empty queue. The first message comes before the client has asked for the queue's end. */
static void the_first_message_of_a_queue_is_not_missed(void **state)
{
    struct canned_server s;
    struct buf records = {0};
    write_record(&records, "zero", 0);
    const struct canned_answer answers[] = {
        {REQ_GET_ROUTEINFO_BY_TOPIC, .body = route},
        {REQ_QUERY_CONSUMER_OFFSET, .response = RESP_QUERY_NOT_FOUND, .times = 1},
        {REQ_GET_MAX_OFFSET, .fields = "offset=1"},
        {REQ_QUERY_CONSUMER_OFFSET, .fields = "offset=0"},
        {REQ_PULL_MESSAGE, "queueOffset=0 ", .fields = PLACE("1"), .raw = buf_str(&records)},
        {REQ_PULL_MESSAGE, .silent = true},
    };
    const crocket_error *err;
    const crocket_queue *q = crocket_queue_of("T", "b", 0);
    canned_start(&s, answers, sizeof answers / sizeof answers[0]);
    crocket_client *client = crocket_client_new();
    crocket_set(client, "namesrvAddr", s.address, NULL);
    crocket_consumer *k = crocket_consumer_new(client, "g", &err);
    assert_true(crocket_assign(k, &q, 1, &err));
    assert_true(poll_one(k, "zero"));
    canned_stop(&s);
    end(k, client, &s, &records);
}

/* Otherwise the group would have no place there, and begin at the end when it comes back later. */
static void a_group_that_waits_at_an_empty_queue_saves_that(void **state)
{
    struct canned_server s;
    const struct canned_answer answers[] = {
        {REQ_GET_ROUTEINFO_BY_TOPIC, .body = route},
        {REQ_QUERY_CONSUMER_OFFSET, .fields = "offset=0"},
        {REQ_UPDATE_CONSUMER_OFFSET},
        {REQ_PULL_MESSAGE, .silent = true},
    };
    const crocket_error *err;
    const crocket_queue *q = crocket_queue_of("T", "b", 0);
    canned_start(&s, answers, sizeof answers / sizeof answers[0]);
    crocket_client *client = crocket_client_new();
    crocket_consumer *k = new_consumer(client, &s);
    assert_true(crocket_assign(k, &q, 1, &err));
    AWAIT(consumer_position(k, q) == 0);
    assert_true(crocket_commit_offsets(k, &err));
    assert_non_null(strstr(canned_stop(&s), "commitOffset=0"));
    end(k, client, &s, &(struct buf){0});
}

static atomic_int lines;

static void count_line(void *arg, enum crocket_level level, const char *text)
{
    lines += strstr(text, "gets no messages") != NULL;
}

/* It is asked again and again. */
static void a_broker_that_refuses_is_reported_once(void **state)
{
    struct canned_server s;
    const struct canned_answer answers[] = {
        {REQ_GET_ROUTEINFO_BY_TOPIC, .body = route},
        {REQ_QUERY_CONSUMER_OFFSET, .fields = "offset=0"},
        {REQ_PULL_MESSAGE, .response = RESP_SYSTEM_ERROR},
    };
    const crocket_error *err;
    const crocket_queue *q = crocket_queue_of("T", "b", 0);
    canned_start(&s, answers, sizeof answers / sizeof answers[0]);
    crocket_client *client = crocket_client_new();
    crocket_consumer *k = new_consumer(client, &s);
    crocket_log(CROCKET_WARN, count_line, NULL);
    assert_true(crocket_assign(k, &q, 1, &err));
    AWAIT(lines);
    usleep(2500000);
    assert_int_equal(lines, 1);
    crocket_log(CROCKET_ERROR, NULL, NULL);
    canned_stop(&s);
    end(k, client, &s, &(struct buf){0});
}

/* Between two ends of a line: the text is there. */
static bool line_has(const char *line, const char *text)
{
    const char *at = strstr(line, text);
    return at && at < line + strcspn(line, "\n");
}

/* Consumers of a process share one heartbeat, which a broker refuses as a whole. */
static void a_consumer_without_a_permission_does_not_stop_others(void **state)
{
    struct canned_server s;
    bool both = false, alone = false;
    const struct canned_answer answers[] = {
        {REQ_GET_ROUTEINFO_BY_TOPIC, .body = route},
        {REQ_HEART_BEAT, "forbidden", .response = RESP_NO_PERMISSION},
        {REQ_HEART_BEAT},
    };
    const crocket_error *err;
    canned_start(&s, answers, sizeof answers / sizeof answers[0]);
    crocket_client *client = crocket_client_new();
    crocket_consumer *one = new_consumer(client, &s), *other = crocket_consumer_new(client, "forbidden", &err);
    assert_ptr_equal(one->part.core, other->part.core);
    assert_true(crocket_subscribe(one, "T", "*", &err) && crocket_subscribe(other, "T", "*", &err));
    crocket_message *m;
    assert_int_equal(crocket_poll(one, &m, 1, 300, &err), 0);
    assert_int_equal(crocket_poll(other, &m, 1, 300, &err), 0);
    for (const char *line = canned_stop(&s); line; line = strchr(line, '\n') ? strchr(line, '\n') + 1 : NULL) {
        both |= line_has(line, "\"forbidden\"") && line_has(line, "\"g\"");
        alone |= both && !line_has(line, "\"forbidden\"") && line_has(line, "\"g\"");
    }
    assert_true(both);
    assert_true(alone);
    crocket_consumer_free(other);
    end(one, client, &s, &(struct buf){0});
}

static void poll_at_once(void *consumer)
{
    crocket_message *m;
    const crocket_error *err;
    begun++;
    while (begun < 2)
        ;
    assert_int_equal(crocket_poll(consumer, &m, 1, 0, &err), 0);
    if (err)
        go_on = false;
}

static void several_threads_may_begin_to_poll(void **state)
{
    const crocket_error *err;
    crocket_client *client = crocket_client_new();
    crocket_set(client, "namesrvAddr", "127.0.0.1:1", NULL);
    go_on = true;
    for (int i = 0; i < 200; i++) {
        struct thread other = {0};
        crocket_consumer *k = crocket_consumer_new(client, "g", &err);
        begun = 0;
        thread_start(&other, "other", poll_at_once, k);
        poll_at_once(k);
        thread_join(&other);
        crocket_consumer_free(k);
    }
    assert_true(go_on);
    crocket_client_free(client);
}

/* Brokers tell the members of a group apart by their client ids. */
struct look_at_end {
    const crocket_consumer *k;
    bool ending;
};

static void look_at_end(struct core *c, void *arg)
{
    struct look_at_end *l = arg;
    l->ending = l->k->ending;
}

static enum crocket_result fail_at_the_end(void *consumer, crocket_message *m)
{
    struct look_at_end l = {.k = consumer};
    for (begun = 1; !l.ending; usleep(1000))
        core_visit(l.k->part.core, look_at_end, &l);
    return CROCKET_RECONSUME_LATER;
}

static void what_fails_while_its_consumer_ends_is_sent_back(void **state)
{
    struct canned_server s;
    struct buf records = {0};
    char members[200];
    write_record(&records, "zero", 0);
    const struct canned_answer answers[] = {
        {REQ_GET_ROUTEINFO_BY_TOPIC, "topic=T", .body = route},
        {REQ_GET_CONSUMER_LIST_BY_GROUP, .body = members},
        {REQ_QUERY_CONSUMER_OFFSET, .fields = "offset=0"},
        {REQ_UPDATE_CONSUMER_OFFSET},
        {REQ_HEART_BEAT},
        {REQ_CONSUMER_SEND_MSG_BACK},
        {REQ_PULL_MESSAGE, "queueOffset=0 ", .fields = PLACE("1"), .raw = buf_str(&records)},
        {REQ_PULL_MESSAGE, .silent = true},
    };
    const crocket_error *err;
    canned_start(&s, answers, sizeof answers / sizeof answers[0]);
    crocket_client *client = crocket_client_new();
    crocket_consumer *k = new_consumer(client, &s);
    snprintf(members, sizeof members, "{'consumerIdList':['%.*s']}", STR_ARG(core_client_id(k->part.core)));
    begun = 0;
    assert_true(crocket_subscribe(k, "T", "*", &err) && crocket_consume(k, fail_at_the_end, k, &err));
    AWAIT(begun == 1);
    assert_int_equal(begun, 1);
    crocket_consumer_free(k);
    const char *asked = canned_stop(&s);
    assert_non_null(strstr(asked, "delayLevel=0"));
    assert_non_null(strstr(asked, "commitOffset=1"));
    end(NULL, client, &s, &records);
}

static void members_with_one_instance_name_are_two(void **state)
{
    const crocket_error *err;
    crocket_client *client = crocket_client_new();
    crocket_set(client, "namesrvAddr", "127.0.0.1:1", NULL);
    crocket_set(client, "instanceName", "shop", NULL);
    crocket_consumer *a = crocket_consumer_new(client, "g", &err), *b = crocket_consumer_new(client, "g", &err);
    assert_non_null(a);
    assert_non_null(b);
    assert_false(str_eq(core_client_id(a->part.core), core_client_id(b->part.core)));
    crocket_consumer_free(a);
    crocket_consumer_free(b);
    crocket_client_free(client);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(queues_are_shared_as_java_does),
        cmocka_unit_test(tags_are_compared_completely),
        cmocka_unit_test(the_first_message_that_is_not_consumed_is_saved),
        cmocka_unit_test(too_much_stops_the_pulls),
        cmocka_unit_test(a_consumer_follows_its_broker_and_outlives_it),
        cmocka_unit_test(a_descriptor_shows_that_there_are_messages),
        cmocka_unit_test(a_poll_may_wait_for_ever),
        cmocka_unit_test(polls_confirm_neither_taken_nor_failed_messages),
        cmocka_unit_test(only_acknowledged_messages_are_saved),
        cmocka_unit_test(polled_messages_follow_a_failed_one_again_in_order),
        cmocka_unit_test(what_was_fetched_comes_although_the_queue_has_lost_its_end),
        cmocka_unit_test(what_its_broker_deletes_is_consumed_if_it_is_here),
        cmocka_unit_test(a_queue_may_leave_while_somebody_waits_for_its_offset),
        cmocka_unit_test(offsets_are_not_saved_for_longer_than_the_time_out),
        cmocka_unit_test(a_consumer_stays_in_its_cluster),
        cmocka_unit_test(a_queue_that_returns_does_not_wait_for_handlers),
        cmocka_unit_test(nothing_comes_during_a_pause),
        cmocka_unit_test(a_handler_may_send_its_message_again),
        cmocka_unit_test(who_cannot_choose_queues_leaves_that_to_the_members),
        cmocka_unit_test(a_queue_that_a_new_route_brings_is_read_at_once),
        cmocka_unit_test(a_handler_that_takes_too_long_does_not_hold_up_the_offset),
        cmocka_unit_test(a_message_that_is_never_acknowledged_does_not_hold_up_the_offset),
        cmocka_unit_test(a_message_that_its_broker_does_not_take_back_is_sent_as_a_retry),
        cmocka_unit_test(a_body_that_cannot_be_decompressed_becomes_a_dead_letter),
        cmocka_unit_test(what_fails_while_its_consumer_ends_is_sent_back),
        cmocka_unit_test(offsets_of_a_static_topic_are_those_of_the_whole_queue),
        cmocka_unit_test(a_popping_consumer_shares_the_queues_of_a_static_topic),
        cmocka_unit_test(a_message_of_a_static_topic_is_not_sent_back_by_its_offset),
        cmocka_unit_test(what_cannot_be_read_is_pulled_again),
        cmocka_unit_test(an_offset_below_zero_does_not_stop_a_queue),
        cmocka_unit_test(offsets_are_reset_by_a_map_and_by_a_list),
        cmocka_unit_test(what_is_popped_after_the_consumer_has_ended_is_given_back),
        cmocka_unit_test(a_commit_reports_a_failed_acknowledgement_once),
        cmocka_unit_test(pops_need_no_start_offsets_and_do_not_spin),
        cmocka_unit_test(acknowledgements_behind_one_in_flight_share_a_request),
        cmocka_unit_test(a_broker_without_batches_gets_single_acknowledgements),
        cmocka_unit_test(the_first_message_of_a_queue_is_not_missed),
        cmocka_unit_test(a_group_that_waits_at_an_empty_queue_saves_that),
        cmocka_unit_test(a_broker_that_refuses_is_reported_once),
        cmocka_unit_test(a_consumer_without_a_permission_does_not_stop_others),
        cmocka_unit_test(several_threads_may_begin_to_poll),
        cmocka_unit_test(members_with_one_instance_name_are_two),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
