/* With the default settings, a record's checksum covers the whole message. */
#include "unit/store/store_fixture.h"

static struct fixture f;
static struct buf record;

static int setup(void **state)
{
    fixture_make(&f);
    f.conf.mappedFileSizeCommitLog = 1 << 20;
    return 0;
}

static int teardown(void **state)
{
    buf_free(&record);
    fixture_free(&f);
    return 0;
}

static enum put_status put(struct str properties, struct put_result *r)
{
    struct store_msg m = fixture_msg(f.s, "T", 0, STR_LIT("body"), properties);
    return store_put(f.s, &m, r);
}

/* Stores a message, and returns its record as the log has it. */
static struct msg_view stored(struct str properties)
{
    struct put_result r;
    struct msg_view v;
    int64_t begin = store_log_end(f.s);
    assert_int_equal(put(properties, &r), PUT_OK);
    size_t size = (size_t)(r.end_offset - begin);
    buf_clear(&record);
    assert_int_equal(clog_read(f.s->log, begin, buf_extend(&record, size), size), size);
    assert_int_equal(msg_decode(record.data, size, &v), MSG_OK);
    assert_true(store_crc_ok(f.s, &v));
    return v;
}

static struct str properties_of_size(size_t size)
{
    static char text[MSG_PROPERTIES_MAX + 1];
    memset(text, 'x', size);
    text[1] = '\1';
    text[size - 1] = '\2';
    return str_make(text, size);
}

static void each_flipped_bit_is_found(void **state)
{
    fixture_open(&f, false);
    struct msg_view v = stored(STR_LIT("price\1low\2"));
    for (size_t bit = 0; bit < record.len * 8; bit++) {
        record.data[bit / 8] ^= (uint8_t)(1 << bit % 8);
        assert_true(msg_decode(record.data, record.len, &v) != MSG_OK || !store_crc_ok(f.s, &v));
        record.data[bit / 8] ^= (uint8_t)(1 << bit % 8);
    }
}

static void properties_that_leave_no_room_keep_the_checksum_of_the_body(void **state)
{
    fixture_open(&f, false);
    for (size_t size = MSG_PROPERTIES_MAX - MSG_RECORD_CRC_SIZE; size <= MSG_PROPERTIES_MAX; size++) {
        struct msg_view v = stored(properties_of_size(size));
        assert_int_equal(store_is_sealed(f.s, &v), size + MSG_RECORD_CRC_SIZE <= MSG_PROPERTIES_MAX);
        assert_true(str_eq(msg_properties_own(v.m.properties), properties_of_size(size)));
    }
    assert_int_equal(put(properties_of_size(MSG_PROPERTIES_MAX + 1), NULL), PUT_PROPERTIES_SIZE_EXCEEDED);
}

static void they_are_refused_where_each_record_must_have_it(void **state)
{
    f.conf.forceVerifyPropCRC = true;
    fixture_open(&f, false);
    assert_int_equal(put(properties_of_size(MSG_PROPERTIES_MAX), NULL), PUT_PROPERTIES_SIZE_EXCEEDED);
}

#define STALE MSG_PROP_CRC32 "\0011234567890\2"

/* A client or the broker has copied the properties of another record. */
static void no_checksum_of_another_record_is_stored(void **state)
{
    for (int seals = 0; seals < 2; seals++) {
        f.conf.enabledAppendPropCRC = seals;
        fixture_open(&f, false);
        struct msg_view v = stored(STR_LIT(STALE "k\1v\2" STALE STALE));
        assert_int_equal(msg_record_crc(&v), seals ? MSG_RECORD_CRC_OK : MSG_RECORD_CRC_NONE);
        assert_true(str_eq(msg_properties_own(v.m.properties), STR_LIT("k\1v\2")));
        fixture_close(&f);
    }
}

int main(void)
{
#define T(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        T(each_flipped_bit_is_found),
        T(properties_that_leave_no_room_keep_the_checksum_of_the_body),
        T(they_are_refused_where_each_record_must_have_it),
        T(no_checksum_of_another_record_is_stored),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
