/* Sending by calls of the services: one message, batches, delays, refusals and what consumers send back. */
#include "broker/admin/group_admin.h"
#include "broker/counts/stats.h"
#include "broker/send/send_back.h"
#include "model/topic_queue_mapping.h"

#include "unit/service/bare_send.h"

static int setup(void **state)
{
    bare_start((const char *const[]){"messageDelayLevel", "1s 1h", "maxMessageSize", "1000", "mappedFileSizeCommitLog",
                                     "16777216", NULL});
    bare_topic("T");
    return 0;
}

static void expect_refused(struct sender *s, enum refusal_code code, const char *part)
{
    on_loop(bare_send_start, s);
    assert_false(s->started);
    assert_int_equal(s->done, 0);
    assert_int_equal(s->no.code, code);
    if (!strstr(s->no.text, part))
        fail_msg("'%s' is not in: %s", part, s->no.text);
}

static void a_message_is_stored_as_it_was_sent(void **state)
{
    struct buf record = {0};
    struct sender one = bare_send("one", "TAGS\1red\2KEYS\1k"), two = bare_send("two", "");
    assert_int_equal(one.ids, 1);
    assert_int_equal(one.queue_offset, 0);
    assert_int_equal(two.queue_offset, 1);
    struct msg m = bare_stored("T", 0, 0, &record);
    assert_true(str_eqz(m.body, "one"));
    assert_true(str_eqz(msg_property(m.properties, STR_LIT(MSG_PROP_TAGS)), "red"));
    assert_true(str_eqz(msg_property(m.properties, STR_LIT(MSG_PROP_KEYS)), "k"));
    assert_int_equal(m.physical_offset, one.log_offset);
    bare_expect_body("T", 1, "two");
    buf_free(&record);
}

struct copies {
    struct sender sender;
    struct send_copies_args args;
};

static void copies_start(struct broker_loop *bl, void *arg)
{
    struct copies *c = arg;
    c->sender.op.done = bare_sent;
    c->sender.started = send_copies(bl, &bare_caller, &c->args, &c->sender.op, &c->sender.no);
}

static enum refusal_code copy(const char *topic, int64_t queue_offset, struct str records)
{
    struct copies c = {.args = {str_from(topic), 0, queue_offset, records}};
    on_loop(copies_start, &c);
    if (c.sender.started)
        TURN_UNTIL(c.sender.done);
    send_op_free(&c.sender.op);
    return c.sender.started ? c.sender.refused : c.sender.no.code;
}

/* Copies keep the times and the sender of the originals, wait for nothing, and can be repeated without harm. */
static void copies_are_stored_once(void **state)
{
    struct buf records = {0}, record = {0};
    const struct msg m = {.topic = STR_LIT("U"),
                          .body = STR_LIT("one"),
                          .properties = STR_LIT("TAGS\1red\2DELAY\0012\2_SYS_MSG_PRIORITY_\0013\2"),
                          .queue_id = 7,
                          .flag = 5,
                          .born_time = 1234,
                          .born_host = {.addr = {10, 0, 0, 1}, .addr_len = 4, .port = 99},
                          .store_host = {.addr_len = 4}};
    size_t size = msg_record_size(&m);
    for (int i = 0; i < 2; i++)
        msg_encode(buf_extend(&records, size), &m);
    assert_int_equal(copy("T", 1, buf_str(&records)), REFUSED_ILLEGAL_OPERATION);
    assert_int_equal(copy("T", 0, buf_str(&records)), REFUSED_NOT);
    assert_int_equal(copy("T", 0, buf_str(&records)), REFUSED_ILLEGAL_OPERATION);
    assert_int_equal(copy("T", 2, str_make(records.data, records.len - 1)), REFUSED_MESSAGE_ILLEGAL);
    assert_int_equal(copy("T", 2, STR_LIT("")), REFUSED_MESSAGE_ILLEGAL);
    assert_int_equal(copy("none", 0, buf_str(&records)), REFUSED_TOPIC_NOT_EXIST);
    assert_int_equal(copy("SCHEDULE_TOPIC_XXXX", 0, buf_str(&records)), REFUSED_NO_PERMISSION);
    assert_int_equal(bare_count("T", 0), 2);
    struct msg stored = bare_stored("T", 0, 1, &record);
    assert_true(str_eq(stored.body, m.body));
    assert_true(str_eq(msg_properties_own(stored.properties), m.properties));
    assert_true(str_eqz(stored.topic, "T"));
    assert_int_equal(stored.flag, 5);
    assert_int_equal(stored.born_time, 1234);
    assert_int_equal(stored.born_host.port, 99);
    buf_free(&records);
    buf_free(&record);
}

static void a_batch_becomes_messages(void **state)
{
    struct buf body = {0};
    msg_batch_add(&body, 0, STR_LIT("one"), STR_LIT("TAGS\1red"));
    msg_batch_add(&body, 0, STR_LIT("two"), STR_LIT("TAGS\1green"));
    struct sender s = sender("", ""), cut = sender("", "");
    s.args.batch = cut.args.batch = true;
    s.args.body = buf_str(&body);
    cut.args.body = str_make(body.data, body.len - 1);
    bare_expect_sent(&s);
    assert_int_equal(s.ids, 2);
    assert_int_equal(s.queue_offset, 0);
    bare_expect_body("T", 0, "one");
    bare_expect_body("T", 1, "two");
    expect_refused(&cut, REFUSED_MESSAGE_ILLEGAL, "the batch for topic T is malformed");
    assert_int_equal(bare_count("T", 0), 2);
    buf_free(&body);
}

/* Consumers that drop repeated ids would drop all but one of them otherwise. */
static void messages_of_a_batch_have_their_own_properties(void **state)
{
    enum { MANY = 30000 };
    struct buf body = {0}, record = {0};
    for (int i = 0; i < MANY; i++) {
        char properties[40];
        snprintf(properties, sizeof properties, "UNIQ_KEY\1ID%d", i);
        msg_batch_add(&body, 0, STR_LIT("x"), str_from(properties));
    }
    bare.store_conf.maxMessageSize = 4 << 20;
    struct sender s = sender("", "UNIQ_KEY\1BATCH\2WAIT\1true");
    s.args.batch = true;
    s.args.body = buf_str(&body);
    bare_expect_sent(&s);
    assert_int_equal(s.ids, MANY);
    struct msg m = bare_stored("T", 0, 1, &record);
    assert_true(str_eqz(msg_property(m.properties, STR_LIT("UNIQ_KEY")), "ID1"));
    m = bare_stored("T", 0, MANY - 1, &record);
    assert_true(str_eqz(msg_property(m.properties, STR_LIT("UNIQ_KEY")), "ID29999"));
    buf_free(&record);
    buf_free(&body);
}

/* Java's consumers write no trace of a message without MSG_REGION. A client may have added it, rightly or not. */
static void messages_of_a_batch_are_stamped_as_single_ones(void **state)
{
    struct buf body = {0}, single = {0}, record = {0};
    struct sender one = sender("x", "UNIQ_KEY\1ID"), batch = sender("", "");
    bare_expect_sent(&one);
    struct str stamped = msg_properties_own(bare_stored("T", 0, 0, &single).properties);
    assert_true(msg_property(stamped, STR_LIT("MSG_REGION")).len > 0);
    msg_batch_add(&body, 0, STR_LIT("x"), STR_LIT("UNIQ_KEY\1ID"));
    msg_batch_add(&body, 0, STR_LIT("x"), stamped);
    msg_batch_add(&body, 0, STR_LIT("x"), STR_LIT("UNIQ_KEY\1ID\2MSG_REGION\1other\2"));
    msg_batch_add_stamped(&body, 0, STR_LIT("x"), STR_LIT("CLUSTER\1other\2"), stamped);
    batch.args.batch = true;
    batch.args.body = buf_str(&body);
    bare_expect_sent(&batch);
    for (int offset = 1; offset <= 4; offset++)
        assert_true(str_eq(msg_properties_own(bare_stored("T", 0, offset, &record).properties), stamped));
    buf_free(&single);
    buf_free(&record);
    buf_free(&body);
}

/* What a send hook adds to a whole batch counts for each message, as its trace or its tag; the batch comes first. */
static void properties_of_a_batch_belong_to_each_message(void **state)
{
    struct buf body = {0}, record = {0};
    msg_batch_add(&body, 0, STR_LIT("one"),
                  STR_LIT("UNIQ_KEY\1ID1\2own\1"
                          "1\2TAGS\1red"));
    msg_batch_add(&body, 0, STR_LIT("two"), STR_LIT(""));
    /* Some clients leave out these four bytes in the size of an entry, which Java does not read. */
    body.data[3] -= 4;
    struct sender s = sender("", "TAGS\1blue\2traceparent\1"
                                 "00-1\2UNIQ_KEY\1BATCH");
    s.args.batch = true;
    s.args.body = buf_str(&body);
    bare_expect_sent(&s);
    struct msg m = bare_stored("T", 0, 0, &record);
    assert_true(str_eqz(msg_property(m.properties, STR_LIT("TAGS")), "blue"));
    assert_true(str_eqz(msg_property(m.properties, STR_LIT("traceparent")), "00-1"));
    assert_true(str_eqz(msg_property(m.properties, STR_LIT("UNIQ_KEY")), "ID1"));
    assert_true(str_eqz(msg_property(m.properties, STR_LIT("own")), "1"));
    m = bare_stored("T", 0, 1, &record);
    assert_true(str_eqz(msg_property(m.properties, STR_LIT("traceparent")), "00-1"));
    buf_clear(&body);
    struct buf much = {0};
    buf_add_lit(&much, "long\1");
    while (much.len < 20000)
        buf_add_byte(&much, 'x');
    msg_batch_add(&body, 0, STR_LIT("three"), buf_str(&much));
    struct sender both = sender("", "");
    bare.store_conf.maxMessageSize = 4 << 20;
    much.data[0] = 'L';
    both.args.properties = buf_str(&much);
    both.args.batch = true;
    both.args.body = buf_str(&body);
    expect_refused(&both, REFUSED_MESSAGE_ILLEGAL, "more than 32767");
    buf_free(&much);
    buf_free(&record);
    buf_free(&body);
}

static void a_new_topic_is_made_like_its_pattern(void **state)
{
    struct sender s = sender("one", "");
    s.args.topic = STR_LIT("New");
    s.args.queue.id = 3;
    bare_expect_sent(&s);
    assert_int_equal(bare_count("New", 3), 1);
}

static void a_message_can_wait_for_its_time(void **state)
{
    struct sender level = bare_send("by level", "DELAY\1"
                                                "1");
    assert_int_equal(level.queue_offset, 0);
    assert_int_equal(bare_count("T", 0), 0);
    assert_int_equal(bare_count("SCHEDULE_TOPIC_XXXX", 0), 1);
    clock_forward(1000);
    TURN_UNTIL(bare_count("T", 0) == 1);
    bare_expect_body("T", 0, "by level");
    assert_true(bare_send("by time", "TIMER_DELAY_MS\1"
                                     "1000")
                    .recallable);
    assert_int_equal(bare_count("T", 0), 1);
    clock_forward(1000);
    TURN_UNTIL(bare_count("T", 0) == 2);
    bare_expect_body("T", 1, "by time");
}

static void a_priority_is_a_queue(void **state)
{
    struct buf record = {0};
    atomic_store(&topic_find(bare.b->topics, STR_LIT("T"))->write_queues, 3);
    atomic_store(&topic_find(bare.b->topics, STR_LIT("T"))->read_queues, 3);
    assert_int_equal(bare_send("some", "_SYS_MSG_PRIORITY_\1"
                                       "1")
                         .queue_id,
                     1);
    assert_int_equal(bare_send("most", "_SYS_MSG_PRIORITY_\1"
                                       "7")
                         .queue_id,
                     2);
    assert_int_equal(bare_send("ordered", "_SYS_MSG_PRIORITY_\1"
                                          "1\2__SHARDINGKEY\1k")
                         .queue_id,
                     0);
    struct msg m = bare_stored("T", 0, 0, &record);
    assert_true(str_is_null(msg_property(m.properties, STR_LIT(MSG_PROP_PRIORITY))));
    assert_true(str_eqz(msg_property(m.properties, STR_LIT(MSG_PROP_SHARDING_KEY)), "k"));
    buf_free(&record);
}

static void light_queues_can_be_limited(void **state)
{
    struct sender one = sender("x", "INNER_MULTI_DISPATCH\1%LMQ%a"), two = sender("x", "INNER_MULTI_DISPATCH\1%LMQ%b");
    bare_stop();
    bare_start((const char *const[]){"enableLmq", "true", "enableMultiDispatch", "true", "enableLmqQuota", "true",
                                     "maxLmqConsumeQueueNum", "1", NULL});
    bare_topic("T");
    bare_expect_sent(&one);
    expect_refused(&two, REFUSED_LMQ_QUOTA_EXCEEDED, "lmq consume queue num exceeded");
    one.done = 0;
    bare_expect_sent(&one);
}

static void bad_sends_are_refused(void **state)
{
    char text[2000] = {0};
    memset(text, 'x', sizeof text - 1);
    struct sender unknown = sender("x", ""), queue = sender("x", ""), empty = sender("", ""), system = sender("x", ""),
                  level = sender("x", "DELAY\1soon"), closed = sender("x", ""), large = sender(text, "");
    unknown.args.topic = STR_LIT("Nowhere");
    unknown.args.default_topic = STR_NULL;
    expect_refused(&unknown, REFUSED_TOPIC_NOT_EXIST, "topic[Nowhere] not exist");
    queue.args.queue.id = 1;
    expect_refused(&queue, REFUSED_INVALID_PARAMETER, "queueId[1] is illegal");
    expect_refused(&empty, REFUSED_SYSTEM_ERROR, "has no body");
    system.args.topic = STR_LIT("SCHEDULE_TOPIC_XXXX");
    expect_refused(&system, REFUSED_NO_PERMISSION, "Sending message to topic[SCHEDULE_TOPIC_XXXX] is forbidden");
    expect_refused(&level, REFUSED_SYSTEM_ERROR, "'soon'");
    expect_refused(&large, REFUSED_MESSAGE_ILLEGAL, "msg body length limit 1000B");
    bare.conf.brokerPermission = PERM_READ;
    atomic_store(&topic_find(bare.b->topics, STR_LIT("T"))->order, true);
    expect_refused(&closed, REFUSED_NO_PERMISSION, "sending message is forbidden (brokerPermission=");
    assert_int_equal(bare_count("T", 0), 0);
}

static void what_consumers_send_back_comes_again_or_is_buried(void **state)
{
    struct refusal no;
    struct buf record = {0};
    struct sender s = bare_send("one", "");
    struct send_back_args again = {.group = STR_LIT("G"),
                                   .physical_offset = s.log_offset,
                                   .delay_level = 1,
                                   .max_reconsume_times = -1},
                          bury = again, nothing = again;
    assert_true(send_back(bare.b, &bare_caller, &again, &no));
    clock_forward(1000);
    TURN_UNTIL(bare_count("%RETRY%G", 0) == 1);
    struct msg m = bare_stored("%RETRY%G", 0, 0, &record);
    assert_true(str_eqz(m.body, "one"));
    assert_int_equal(m.reconsume_times, 1);
    assert_true(str_eqz(msg_property(m.properties, STR_LIT(MSG_PROP_RETRY_TOPIC)), "T"));
    bury.delay_level = -1;
    assert_true(send_back(bare.b, &bare_caller, &bury, &no));
    bare_expect_body("%DLQ%G", 0, "one");
    nothing.physical_offset = 1;
    assert_false(send_back(bare.b, &bare_caller, &nothing, &no));
    assert_int_equal(no.code, REFUSED_SYSTEM_ERROR);
    buf_free(&record);
}

static void each_dead_letter_counts_once(void **state)
{
    const struct send_back_args back = {
        .group = STR_LIT("G"), .physical_offset = bare_send("one", "").log_offset, .delay_level = -1};
    static const struct {
        const char *topic;
        int32_t attempts;
        int64_t total;
    } sends[] = {{"%RETRY%G", 1, 1}, {"%RETRY%G", 100, 2}, {"%DLQ%G", 100, 2} /* a tool copies one */};
    assert_true(send_back(bare.b, &bare_caller, &back, &(struct refusal){0}));
    for (size_t i = 0; i < sizeof sends / sizeof sends[0]; i++) {
        struct sender s = sender("two", "RETRY_TOPIC\1T\2");
        s.args.topic = str_from(sends[i].topic);
        s.args.reconsume_times = sends[i].attempts;
        bare_expect_sent(&s);
        assert_int_equal(stats_total(bare.b->stats, STATS_DLQ_PUT_NUMS, STR_LIT("T@G")), sends[i].total);
    }
}

/* The others must not come again. */
static void one_message_of_a_batch_is_taken_back(void **state)
{
    struct topic_config c = TOPIC_CONFIG_DEFAULT(STR_LIT("B"));
    struct kv_pair kind = {STR_LIT("queue.type"), STR_LIT("BatchCQ")};
    struct buf body = {0};
    struct refusal no;
    struct err err;
    c.attributes = &kind;
    c.attribute_count = 1;
    assert_non_null(topic_put(bare.b->topics, &c, &err));
    msg_batch_add(&body, 0, STR_LIT("good"), STR_LIT("UNIQ_KEY\1good"));
    msg_batch_add(&body, 0, STR_LIT("bad"), STR_LIT("UNIQ_KEY\1bad"));
    struct sender s = sender("", "UNIQ_KEY\1batch");
    s.args.topic = c.name;
    s.args.body = buf_str(&body);
    s.args.batch = true;
    bare_expect_sent(&s);
    struct send_back_args back = {.group = STR_LIT("G"), .physical_offset = s.log_offset, .delay_level = -1};
    const char *const unclear[] = {"", "batch", "other", "@2", "@-1"}, *const of_bad[] = {"bad", "@1"};
    for (size_t i = 0; i < sizeof unclear / sizeof unclear[0]; i++) {
        back.id = str_from(unclear[i]);
        assert_false(send_back(bare.b, &bare_caller, &back, &no));
        assert_non_null(strstr(no.text, "no single message"));
    }
    for (int64_t i = 0; i < 2; i++) {
        struct msg_view v;
        back.id = str_from(of_bad[i]);
        assert_true(send_back(bare.b, &bare_caller, &back, &no));
        struct cq *dead = store_queue(bare.b->store, STR_LIT("%DLQ%G"), 0, false);
        assert_int_equal(cq_next(dead), i + 1);
        buf_clear(&body);
        assert_int_equal(store_read_message(bare.b->store, dead, i, &body, &v), READ_FOUND);
        assert_true(str_eqz(v.m.body, "bad"));
    }
    buf_free(&body);
}

static void a_group_may_retry_without_end(void **state)
{
    struct group_config c = GROUP_CONFIG_DEFAULT(STR_LIT("G"));
    struct refusal no;
    struct sender s = bare_send("one", "");
    struct send_back_args again = {
        .group = c.name, .physical_offset = s.log_offset, .delay_level = 1, .max_reconsume_times = -1};
    c.retry_max_times = -1;
    assert_true(groups_update(bare.b, &bare_caller, &c, 1, &no));
    assert_true(send_back(bare.b, &bare_caller, &again, &no));
    /* The consumer sends the message to the retry topic by itself: the second door. */
    struct sender retry = sender("two", "");
    retry.args.topic = STR_LIT("%RETRY%G");
    retry.args.reconsume_times = 100;
    bare_expect_sent(&retry);
    clock_forward(1000);
    TURN_UNTIL(bare_count("%RETRY%G", 0) == 2);
    assert_int_equal(bare_count("%RETRY%G", 0), 2);
    assert_null(topic_find(bare.b->topics, STR_LIT("%DLQ%G")));
}

static void only_the_message_that_is_meant_is_retried(void **state)
{
    static const struct {
        const char *topic, *id;
        bool right;
    } rows[] = {
        {"T", "KEY1", true},  {"T", NULL, true},    {"", "", true},
        {"U", "KEY1", false}, {"T", "KEY2", false}, {"T", "7F00000100002A9F0000000000000000", false},
    };
    struct refusal no;
    struct sender other = bare_send("zero", ""), s = bare_send("one", MSG_PROP_UNIQ_KEY "\001KEY1\002");
    assert_true(other.log_offset < s.log_offset);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct send_back_args again = {.group = STR_LIT("G"),
                                             .physical_offset = s.log_offset,
                                             .delay_level = 1,
                                             .max_reconsume_times = -1,
                                             .stored_in = str_from(rows[i].topic),
                                             .id = str_from(rows[i].id)};
        if (send_back(bare.b, &bare_caller, &again, &no) != rows[i].right)
            fail_msg("row %zu", i);
    }
    assert_non_null(strstr(no.text, "look message by offset failed"));
}

/* The queue of a static topic is on another broker now. */
static void messages_for_a_moved_queue_are_not_stored(void **state)
{
    struct logic_queue_item there = {
        .bname = STR_LIT("broker-b"), .end_offset = -1, .time_of_start = -1, .time_of_end = -1};
    struct hosted_queue queue = {0, &there, 1};
    const struct topic_queue_mapping mapping = {.topic = STR_LIT("T"),
                                                .scope = STR_LIT(MAPPING_SCOPE_GLOBAL),
                                                .bname = str_from(bare.b->conf->brokerName),
                                                .total_queues = 1,
                                                .epoch = 1,
                                                .hosted = &queue,
                                                .hosted_count = 1};
    struct sender plain = sender("x", ""), half = sender("x", "TRAN_MSG\1true\2PGROUP\1p");
    struct err err;
    half.args.sys_flag = MSG_FLAG_TRANSACTION_PREPARED;
    assert_int_equal(topic_mapping_put(bare.b->topics, &mapping, (struct mapping_change){.force = true}, &err), 0);
    expect_refused(&half, REFUSED_NOT_LEADER_FOR_QUEUE, "");
    expect_refused(&plain, REFUSED_NOT_LEADER_FOR_QUEUE, "");
    assert_int_equal(store_log_end(bare.b->store), 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, bare_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_message_is_stored_as_it_was_sent),
        TEST(copies_are_stored_once),
        TEST(a_batch_becomes_messages),
        TEST(messages_of_a_batch_have_their_own_properties),
        TEST(messages_of_a_batch_are_stamped_as_single_ones),
        TEST(properties_of_a_batch_belong_to_each_message),
        TEST(a_new_topic_is_made_like_its_pattern),
        TEST(a_message_can_wait_for_its_time),
        TEST(a_priority_is_a_queue),
        TEST(light_queues_can_be_limited),
        TEST(bad_sends_are_refused),
        TEST(what_consumers_send_back_comes_again_or_is_buried),
        TEST(each_dead_letter_counts_once),
        TEST(one_message_of_a_batch_is_taken_back),
        TEST(a_group_may_retry_without_end),
        TEST(only_the_message_that_is_meant_is_retried),
        TEST(messages_for_a_moved_queue_are_not_stored),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
