/*
 * Stores of earlier versions open as they were left: messages, topics, groups and progress are there, and what waited for
 * its time or its producer continues. tests/harness/data/store-format-1/README.md tells what is in the store.
 */
#include "base/conf/properties.h"
#include "broker/admin/message_query.h"
#include "broker/client/client_face.h"
#include "broker/client/clients.h"
#include "broker/group/subscription_group.h"
#include "broker/offset/consumer_offset.h"
#include "broker/pop/assignment.h"
#include "broker/transaction/transaction.h"
#include "store/offline/check.h"

#include "sources.h"
#include "unit/service/bare_pull.h"
#include "unit/service/bare_send.h"

#include <time.h>

#define DATA "tests/harness/data/store-format-1/"

/* ---- the clock: a day after the store was made, so that all delays are over, however wrong this machine's is ---- */

enum { DAY_MS = 86400000 };
static int64_t wall_begin, mono_begin;

int64_t clock_mono_ns(void)
{
    struct timespec ts;
    clock_gettime(CLOCK_MONOTONIC, &ts);
    return (int64_t)ts.tv_sec * 1000000000 + ts.tv_nsec;
}

int64_t clock_mono_ms(void)
{
    return clock_mono_ns() / 1000000;
}

int64_t clock_wall_ms(void)
{
    return wall_begin + clock_mono_ms() - mono_begin;
}

/* ---- the store ---- */

static struct arena arena; /* of one test */
static char store_dir[300];

static struct str text_of(const char *path)
{
    size_t n;
    unsigned char *bytes = file_bytes(path, &n);
    if (bytes == NULL)
        fail_msg("cannot read %s", path);
    struct str text = arena_str(&arena, str_make(bytes, n));
    free(bytes);
    return text;
}

static struct str list_of(const char *name)
{
    char path[300];
    snprintf(path, sizeof path, "%s/%s", bare.dir.path, name);
    return text_of(path);
}

static void set(struct str key, struct str value)
{
    struct err err;
    int r = conf_find(&broker_conf_table, key) ? conf_set(&broker_conf_table, &bare.conf, key, value, &err)
                                               : conf_set(&store_conf_table, &bare.store_conf, key, value, &err);
    if (r)
        fail_msg("%s", err.text);
}

static int setup(void **state)
{
    struct properties p;
    struct err err;
    char command[600];
    broker_settings_make(&bare.dir, &bare.conf, &bare.store_conf, NULL);
    assert_int_equal(properties_parse(&arena, text_of(source_file(DATA "broker.properties")), &p, &err), 0);
    for (size_t i = 0; i < p.count; i++)
        set(p.items[i].key, p.items[i].value);
    /* Asked often, and never given up before the test answers. */
    set(STR_LIT("transactionCheckInterval"), STR_LIT("50"));
    set(STR_LIT("transactionCheckMax"), STR_LIT("1000000"));
    snprintf(command, sizeof command, "cd '%s' && '%s' -E tar xf '%s%s'", bare.dir.path, cmake_program(),
             source_file(DATA), (const char *)*state);
    assert_int_equal(system(command), 0);
    struct str messages = list_of("messages"), first;
    assert_true(str_split(&messages, '\n', &first));
    mono_begin = clock_mono_ms();
    wall_begin = json_i64(json_parse(&arena, first, &err), "storeTimestamp", 0) + DAY_MS;
    return 0;
}

static int teardown(void **state)
{
    broker_settings_remove(&bare.dir, &bare.conf, &bare.store_conf);
    arena_free(&arena);
    return 0;
}

/* ---- messages, against what the old version printed of them ---- */

static void expect_same(const struct json *old, const struct msg *m)
{
    const char *what = NULL;
    struct str properties = m->properties, name, value;
    size_t n = 0;
    if (!str_eq(m->topic, json_str(old, "topic")) || m->queue_id != json_i64(old, "queueId", -1) ||
        m->queue_offset != json_i64(old, "queueOffset", -1) || m->physical_offset != json_i64(old, "offset", -1))
        what = "place";
    else if (!str_eq(m->body, json_str(old, "body")))
        what = "body";
    else if (m->flag != json_i64(old, "flag", -1) || m->sys_flag != json_i64(old, "sysFlag", -1) ||
             m->born_time != json_i64(old, "bornTimestamp", -1) || m->store_time != json_i64(old, "storeTimestamp", -1))
        what = "flags or times";
    for (; msg_property_next(&properties, &name, &value); n++)
        if (!str_eq(json_str(json_get(old, "properties"), arena_str(&arena, name).ptr), value))
            what = "properties";
    if (what || n != json_get(old, "properties")->count)
        fail_msg("another %s than before: %.*s", what ? what : "number of properties", STR_ARG(old->text));
}

static bool finds(const struct message_query *q, int64_t offset)
{
    struct buf records = {0};
    struct index_reach end;
    struct refusal no;
    struct msg_view v;
    bool found = false;
    if (messages_query(bare.b, &bare_caller, q, &records, &end, &no))
        for (struct str rest = buf_str(&records); rest.len; rest = str_skip(rest, v.size)) {
            assert_int_equal(msg_decode((const uint8_t *)rest.ptr, rest.len, &v), MSG_OK);
            found |= v.m.physical_offset == offset;
        }
    buf_free(&records);
    return found;
}

/* After a crash the index is behind the log for a moment. */
static void expect_found_by_key(const struct json *old, struct str key, bool unique)
{
    const struct message_query q = {
        .topic = json_str(old, "topic"), .key = key, .unique = unique, .end_ms = INT64_MAX, .max = 64};
    bool found = false;
    TURN_UNTIL((found = finds(&q, json_i64(old, "offset", -1))));
    if (!found)
        fail_msg("not found by its key %.*s: %.*s", STR_ARG(key), STR_ARG(old->text));
}

static void expect_message(const struct json *old)
{
    struct buf record = {0};
    struct msg_host host;
    struct msg_view v;
    struct refusal no;
    int64_t at;
    const char *topic = arena_str(&arena, json_str(old, "topic")).ptr;
    struct msg m = bare_stored(topic, (int32_t)json_i64(old, "queueId", -1), json_i64(old, "queueOffset", -1), &record);
    expect_same(old, &m);

    buf_clear(&record);
    assert_true(msg_id_parse(json_str(old, "msgId"), &host, &at));
    assert_true(message_view(bare.b, &bare_caller, at, false, &record, &no));
    assert_int_equal(msg_decode(record.data, record.len, &v), MSG_OK);
    expect_same(old, &v.m);

    struct str keys = json_str(json_get(old, "properties"), MSG_PROP_KEYS), key;
    while (str_split(&keys, ' ', &key))
        expect_found_by_key(old, key, false);
    key = json_str(json_get(old, "properties"), MSG_PROP_UNIQ_KEY);
    if (key.len)
        expect_found_by_key(old, key, true);
    buf_free(&record);
}

/* Every message of the list. */
static void expect_messages(const char *list)
{
    struct err err;
    size_t n = 0;
    struct str rest = list_of(list);
    for (struct str line; str_split(&rest, '\n', &line) && line.len; n++) {
        const struct json *old = json_parse(&arena, line, &err);
        assert_non_null(old);
        if (!str_eqz(json_str(old, "topic"), "Gone"))
            expect_message(old);
    }
    assert_true(n >= 110);
}

/* ---- everything else ---- */

static void expect_topics(void)
{
    static const struct {
        const char *name;
        int read, write, perm;
        bool order, compacted;
    } topics[] = {
        {"Orders", 3, 3, 6}, {"Closed", 1, 2, 4}, {"Ordered", 1, 1, 6, true}, {"Prices", 1, 1, 6, false, true},
        {"Jobs", 2, 2, 6},   {"TBW102", 8, 8, 7},
    };
    for (size_t i = 0; i < sizeof topics / sizeof topics[0]; i++) {
        struct topic *t = topic_find(bare.b->topics, str_from(topics[i].name));
        if (t == NULL || t->read_queues != topics[i].read || t->write_queues != topics[i].write ||
            t->perm != topics[i].perm || t->order != topics[i].order || t->compacted != topics[i].compacted)
            fail_msg("topic %s is not there, or another one than before", topics[i].name);
    }
    assert_null(topic_find(bare.b->topics, STR_LIT("Gone")));
}

static void expect_groups(void)
{
    struct group *billing = group_known(bare.b->groups, STR_LIT("billing")),
                 *paused = group_known(bare.b->groups, STR_LIT("paused"));
    assert_true(billing && billing->retry_max_times == 3 && billing->retry_queue_nums == 2);
    assert_true(billing->consume_enable && billing->consume_broadcast_enable);
    assert_true(paused && !paused->consume_enable && !paused->consume_broadcast_enable);
    assert_null(group_known(bare.b->groups, STR_LIT("gone")));

    struct group_request_mode *modes;
    struct refusal no;
    size_t n;
    assert_true(request_mode_all(bare.b, &bare_caller, &arena, &modes, &n, &no));
    assert_int_equal(n, 1);
    assert_true(str_eqz(modes[0].topic, "Jobs") && str_eqz(modes[0].group, "workers"));
    assert_true(modes[0].mode == REQUEST_MODE_POP && modes[0].pop_share == 4);
}

static void expect_progress(void)
{
    static const struct {
        const char *group, *topic;
        int32_t queue_id;
        int64_t offset;
    } offsets[] = {
        {"billing", "Orders", 0, 11},  {"billing", "Orders", 1, 10},   {"billing", "Orders", 2, 10},
        {"reporting", "Orders", 1, 4}, {"reporting", "Orders", 0, -1}, {"workers", "Jobs", 0, 5},
        {"workers", "Jobs", 1, 5},
    };
    for (size_t i = 0; i < sizeof offsets / sizeof offsets[0]; i++)
        assert_int_equal(
            offset_query(bare.b->offsets, str_from(offsets[i].group), str_from(offsets[i].topic), offsets[i].queue_id),
            offsets[i].offset);
}

/* Of each key of the compaction topic the newest message is left, and some that were not compacted yet. */
static void expect_prices(void)
{
    struct puller p = {.topic = STR_LIT("Prices")};
    int n = 0, newest = 0;
    struct msg_view v;
    while (bare_pull(&p))
        n += (int)p.count;
    for (struct str rest = buf_str(&p.records); rest.len; rest = str_skip(rest, v.size)) {
        assert_int_equal(msg_decode((const uint8_t *)rest.ptr, rest.len, &v), MSG_OK);
        newest += str_starts(v.m.body, STR_LIT("price 36 ")) || str_starts(v.m.body, STR_LIT("price 37 ")) ||
                  str_starts(v.m.body, STR_LIT("price 38 ")) || str_starts(v.m.body, STR_LIT("price 39 "));
    }
    assert_int_equal(newest, 4);
    assert_true(n < 40);
    buf_free(&p.records);
}

static void expect_all(const char *list)
{
    expect_messages(list);
    expect_topics();
    expect_groups();
    expect_progress();
    expect_prices();
    bare_expect_body("%LMQ%left", 0, "for light queues");
    bare_expect_body("%LMQ%right", 0, "for light queues");
}

/* ---- what waited ---- */

static struct transaction_end answer;
static atomic_bool asked;

/* On the thread that searches. */
static void take_question(struct net_ref to, const struct transaction_question *q)
{
    if (atomic_load(&asked))
        return;
    answer = (struct transaction_end){
        .producer_group = STR_LIT("payers"),
        .physical_offset = q->half->physical_offset,
        .queue_offset = q->half->queue_offset,
        .decision = TRANSACTION_COMMIT,
        .from_check = true,
    };
    atomic_store(&asked, true);
}

static void expect_undecided(void)
{
    static const struct client_face face = {.check_transaction = take_question};
    const struct caller producer = {.peer = &bare_peer, .face = &face};
    struct str group = STR_LIT("payers");
    const struct heartbeat h = {.client_id = STR_LIT("c"), .producers = &group, .producer_count = 1};
    struct refusal no;
    bool again;
    atomic_store(&asked, false);
    assert_int_equal(bare_count("Paid", 0), 4);
    assert_true(client_heartbeat(bare.b, &producer, &h, &again, &no));
    TURN_UNTIL(atomic_load(&asked));
    assert_true(atomic_load(&asked));
    assert_true(transaction_end(bare.b, &producer, &answer, &no));
    bare_expect_body("Paid", 4, "undecided");
}

/* In either order. */
static void expect_delivered(void)
{
    struct buf record = {0};
    TURN_UNTIL(bare_count("Later", 0) == 4);
    assert_int_equal(bare_count("Later", 0), 4);
    bool first = str_eqz(bare_stored("Later", 0, 2, &record).body, "by level");
    bare_expect_body("Later", 2, first ? "by level" : "by time");
    bare_expect_body("Later", 3, first ? "by time" : "by level");
    buf_free(&record);
}

/* ---- both stores ---- */

static void take_finding(void *arg, const struct store_finding *f)
{
    if (f->problem)
        fail_msg("%s: %s: %s", f->part, f->where, f->text);
}

static void expect_whole(void)
{
    const struct store_check_options o = {
        .dir = store_dir,
        .index_slots = bare.store_conf.maxHashSlotNum,
        .index_entries = bare.store_conf.maxIndexNum,
        .finding = take_finding,
    };
    struct store_report report = {0};
    struct err err;
    if (store_check(fs_real(), &o, &report, &err))
        fail_msg("%s", err.text);
}

static void open_twice(const char *name, const char *list, int64_t orders)
{
    snprintf(store_dir, sizeof store_dir, "%s/%s", bare.dir.path, name);
    set(STR_LIT("storePathRootDir"), str_from(store_dir));
    expect_whole();
    bare_open();
    expect_all(list);
    expect_delivered();
    expect_undecided();
    struct sender s = sender("new", "");
    s.args.topic = STR_LIT("Orders");
    s.args.queue.id = 2;
    bare_expect_sent(&s);
    assert_int_equal(s.queue_offset, orders);
    bare_close();
    expect_whole();

    bare_open();
    expect_all(list);
    expect_delivered();
    bare_expect_body("Paid", 4, "undecided");
    assert_int_equal(bare_count("Paid", 0), 5);
    assert_int_equal(bare_count("Orders", 2), orders + 1);
    bare_close();
}

static void a_store_that_was_stopped_opens(void **state)
{
    open_twice("stopped", "messages", 10);
}

static void a_store_whose_broker_died_opens(void **state)
{
    open_twice("killed", "messages.killed", 11);
}

int main(void)
{
#define T(f, archive) cmocka_unit_test_prestate_setup_teardown(f, setup, teardown, (void *)(uintptr_t)(archive))
    const struct CMUnitTest tests[] = {
        T(a_store_that_was_stopped_opens, "store.tar.xz"),
        T(a_store_whose_broker_died_opens, "store.tar.xz"),
        T(a_store_that_was_stopped_opens, "store-14847ec.tar.xz"),
        T(a_store_whose_broker_died_opens, "store-14847ec.tar.xz"),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
