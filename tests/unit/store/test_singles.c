/* A batch that is stored as one record is read as single messages, and is unpacked once for all of them. */
#include "unit/store/store_fixture.h"

#include "base/codec/deflate.h"
#include "store/read/singles.h"
#include "store/store_int.h"

enum { MESSAGES = 100, BATCH_FLAGS = MSG_FLAG_INNER_BATCH | MSG_FLAG_NEED_UNWRAP };

static struct fixture f;

static bool is_batch_topic(void *arg, struct str topic)
{
    return true;
}

static int setup(void **state)
{
    fixture_make(&f);
    f.events.batch_topic = is_batch_topic;
    fixture_open(&f, false);
    return 0;
}

static int teardown(void **state)
{
    fixture_free(&f);
    return 0;
}

static struct cq *queue(void)
{
    return store_queue(f.s, STR_LIT("B"), 0, true);
}

static void put(struct str body, int32_t sys_flag, int32_t messages)
{
    char properties[64];
    snprintf(properties, sizeof properties, messages ? "UNIQ_KEY\1batch\2INNER_NUM\1%d\2" : "UNIQ_KEY\1one\2",
             messages);
    struct store_msg m = fixture_msg(f.s, "B", 0, body, str_from(properties));
    struct put_result r;
    m.m.sys_flag = sys_flag;
    m.batch_messages = messages;
    assert_int_equal(store_put(f.s, &m, &r), PUT_OK);
}

/* The body of each message is its queue offset. */
static void put_batch(bool compressed)
{
    struct buf entries = {0}, packed = {0};
    for (int i = 0; i < MESSAGES; i++) {
        char body[24];
        snprintf(body, sizeof body, "%" PRId64, cq_next(queue()) + i);
        msg_batch_add(&entries, i, str_from(body), STR_LIT(""));
    }
    assert_true(deflate_zlib(1, buf_str(&entries), &packed));
    put(buf_str(compressed ? &packed : &entries), BATCH_FLAGS | (compressed ? MSG_FLAG_COMPRESSED : 0), MESSAGES);
    buf_free(&entries);
    buf_free(&packed);
}

/* Reads to the end of the queue, and expects the messages whose offsets are multiples of `step`. */
static void expect(struct singles_request rq, int step)
{
    int64_t wanted = rq.offset, named;
    while (rq.offset < cq_max(rq.q)) {
        struct get_result r;
        struct msg_view v;
        uint32_t count = 0;
        store_get_singles(f.s, &rq, true, &r);
        assert_true(r.next_offset > rq.offset && r.count <= rq.max_count);
        for (uint32_t i = 0; i < r.n_ranges; i++) {
            for (uint32_t at = 0; at < r.ranges[i].len; at += v.size, count++, wanted += step) {
                assert_int_equal(msg_decode(r.ranges[i].map + at, r.ranges[i].len - at, &v), MSG_OK);
                assert_true(msg_body_crc_ok(&v) && str_to_i64(v.m.body, &named));
                assert_int_equal(v.m.sys_flag, 0);
                assert_int_equal(v.m.queue_offset, wanted);
                assert_int_equal(named, wanted);
            }
        }
        assert_int_equal(count, r.count);
        rq.offset = r.next_offset;
        store_release(f.s, &r);
    }
    assert_true(wanted >= cq_max(rq.q));
}

/* Changes the body of the first record in the log. */
static void damage_first_batch(void)
{
    char path[FS_PATH_SIZE];
    clog_file_path(f.s->log, 0, path, sizeof path);
    file_patch(path, MSG_FIXED_V4 + 10, "damage", 6);
}

static void small_reads_unpack_a_batch_once(void **state)
{
    put_batch(true);
    put(STR_LIT("100"), 0, 0);
    put_batch(false);
    expect((struct singles_request){queue(), 7, 32, 1 << 20}, 1);
    damage_first_batch(); /* a read that looked at its body again would fail */
    expect((struct singles_request){queue(), 0, 1, 1 << 20}, 1);
    expect((struct singles_request){queue(), 0, 1000, 300}, 1);
}

static void a_damaged_batch_gets_no_new_checksums(void **state)
{
    struct buf record = {0};
    struct msg_view v;
    put_batch(false);
    damage_first_batch();
    assert_int_not_equal(store_read_message(f.s, queue(), 0, &record, &v), READ_FOUND);
    buf_free(&record);
}

static enum filter_verdict every_seventh(void *arg, const struct store_entry *e, const struct msg_view *record)
{
    int64_t number;
    if (record == NULL)
        return FILTER_NEED_RECORD;
    assert_true(str_to_i64(record->m.body, &number));
    assert_int_equal(e->queue_offset, number);
    if (arg && number == *(const int64_t *)arg)
        return FILTER_LATER;
    return number % 7 ? FILTER_NO : FILTER_YES;
}

static void a_filter_sees_each_message(void **state)
{
    int64_t stop = 10;
    struct get_result r;
    put_batch(false);
    put_batch(true);
    expect((struct singles_request){queue(), 0, 3, 1 << 20, every_seventh, .takes = TAKES_PLAIN_BATCHES}, 7);
    store_get_singles(f.s, &(struct singles_request){queue(), 8, 3, 1 << 20, every_seventh, &stop}, true, &r);
    assert_int_equal(r.status, GET_NO_MATCHED_MESSAGE);
    assert_int_equal(r.next_offset, stop);
    store_release(f.s, &r);
}

static void a_reader_that_unpacks_gets_the_log_itself(void **state)
{
    struct get_result r;
    put_batch(false);
    put_batch(true);
    store_get_singles(f.s, &(struct singles_request){queue(), 0, 32, 1 << 20, .takes = TAKES_PLAIN_BATCHES}, true, &r);
    assert_int_equal(r.count, MESSAGES);
    assert_true(r.ranges[0].fd >= 0);
    store_release(f.s, &r);
    expect((struct singles_request){queue(), MESSAGES, 32, 1 << 20, .takes = TAKES_PLAIN_BATCHES}, 1);
}

static void a_compressed_batch_stays_whole_only_from_its_beginning(void **state)
{
    struct get_result r;
    put_batch(true);
    store_get_singles(f.s, &(struct singles_request){queue(), 0, 32, 1 << 20, .takes = TAKES_ALL_BATCHES}, true, &r);
    assert_int_equal(r.count, MESSAGES);
    assert_true(r.ranges[0].fd >= 0);
    store_release(f.s, &r);
    expect((struct singles_request){queue(), 1, 32, 1 << 20, .takes = TAKES_ALL_BATCHES}, 1);
}

static void each_message_has_a_lasting_id(void **state)
{
    const int64_t offsets[] = {41, 42, 42};
    struct buf records[3] = {0};
    struct str ids[3];
    put_batch(true);
    for (int i = 0; i < 3; i++) {
        struct msg_view v;
        assert_int_equal(store_read_message(f.s, queue(), offsets[i], &records[i], &v), READ_FOUND);
        assert_int_equal(v.m.flag, offsets[i]);
        ids[i] = msg_property(v.m.properties, STR_LIT(MSG_PROP_UNIQ_KEY));
        assert_int_equal(ids[i].len, 32);
        fixture_close(&f);
        fixture_open(&f, false);
    }
    assert_true(!str_eq(ids[0], ids[1]) && str_eq(ids[1], ids[2]));
    for (int i = 0; i < 3; i++)
        buf_free(&records[i]);
}

static void a_property_of_the_batch_replaces_that_of_a_message(void **state)
{
    struct buf entries = {0}, record = {0};
    struct msg_view v;
    struct put_result r;
    msg_batch_add(&entries, 0, STR_LIT("0"), STR_LIT("UNIQ_KEY\1id\2TAGS\1own\2"));
    struct store_msg m = fixture_msg(f.s, "B", 0, buf_str(&entries), STR_LIT("INNER_NUM\0011\2TAGS\1all\2"));
    m.m.sys_flag = BATCH_FLAGS;
    m.batch_messages = 1;
    assert_int_equal(store_put(f.s, &m, &r), PUT_OK);
    assert_int_equal(store_read_message(f.s, queue(), 0, &record, &v), READ_FOUND);
    assert_true(str_eqz(v.m.properties, "UNIQ_KEY\1id\2TAGS\1all\2"));
    buf_free(&entries);
    buf_free(&record);
}

/* Earlier versions did not check a batch. */
static void a_malformed_batch_is_one_message(void **state)
{
    put(STR_LIT("0"), BATCH_FLAGS, 7);
    put(STR_LIT("7"), 0, 0);
    expect((struct singles_request){queue(), 0, 32, 1 << 20}, 7);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(small_reads_unpack_a_batch_once, setup, teardown),
        cmocka_unit_test_setup_teardown(a_damaged_batch_gets_no_new_checksums, setup, teardown),
        cmocka_unit_test_setup_teardown(a_filter_sees_each_message, setup, teardown),
        cmocka_unit_test_setup_teardown(a_reader_that_unpacks_gets_the_log_itself, setup, teardown),
        cmocka_unit_test_setup_teardown(a_compressed_batch_stays_whole_only_from_its_beginning, setup, teardown),
        cmocka_unit_test_setup_teardown(each_message_has_a_lasting_id, setup, teardown),
        cmocka_unit_test_setup_teardown(a_property_of_the_batch_replaces_that_of_a_message, setup, teardown),
        cmocka_unit_test_setup_teardown(a_malformed_batch_is_one_message, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
