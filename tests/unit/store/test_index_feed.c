/* Appends hand their keys to the indexer. Whatever it gets or misses of them, each key is in the index once. */
#include "os/clock.h"
#include "store/index/index_int.h"
#include "store/read/query.h"
#include "store/replica.h"
#include "unit/store/store_fixture.h"

#include <errno.h>

enum { MESSAGES = 900, KEYS_EACH = 2, SLOT_PAGE = 4096 };

static struct fs watched;
static int log_reads;
static bool index_is_full;
static int64_t offsets[3 * MESSAGES];

/* The index reads no more than a page at a time. */
static ssize_t count_reads(const struct fs *fs, int fd, void *to, size_t n, int64_t at)
{
    log_reads += n > SLOT_PAGE;
    return fs_real()->pread(fs_real(), fd, to, n, at);
}

static int open_unless_full(const struct fs *fs, const char *path, int flags)
{
    return index_is_full && strstr(path, "/index/") ? -ENOSPC : fs_real()->open(fs_real(), path, flags);
}

static void begin(struct fixture *f)
{
    watched = *fs_real();
    watched.pread = count_reads;
    watched.open = open_unless_full;
    fixture_make(f);
    f->fs = &watched;
}

static void put(struct fixture *f, const char *topic, int from, int to)
{
    for (int i = from; i < to; i++) {
        struct put_result r;
        assert_int_equal(fixture_put(f, topic, 0, i, &r), PUT_OK);
        offsets[i] = r.end_offset - r.bytes;
    }
}

/* Returns how often the indexer has read the log. */
static int index_all(struct fixture *f)
{
    log_reads = 0;
    while (indexer_step(f->s))
        continue;
    return log_reads;
}

static int64_t keys_in(struct fixture *f)
{
    const struct index *ix = f->s->index;
    int64_t n = ix->n_waiting;
    for (size_t i = 0; i < ix->n; i++)
        n += ix->files[i]->header.count - 1;
    return n;
}

/* Returns the offset of the only message with the key, or -1. */
static int64_t find(struct fixture *f, const char *topic, const char *key)
{
    int64_t found[2], time, offset;
    size_t n = store_query(f->s, str_from(topic), str_from(key), 0, INT64_MAX, found, 2, &time, &offset);
    assert_true(n < 2);
    return n ? found[0] : -1;
}

static void expect_found(struct fixture *f, const char *topic, int from, int to)
{
    for (int i = from; i < to; i++) {
        char key[32];
        snprintf(key, sizeof key, "%s-%d", topic, i);
        assert_int_equal(find(f, topic, key), offsets[i]);
    }
    assert_int_equal(f->s->indexer.pos, store_log_end(f->s));
}

static void copy(struct store *from, struct store *to)
{
    struct store_range r;
    struct err err;
    while (store_copy(from, store_log_end(to), 5000, true, &r) == COPY_FOUND) {
        assert_true(store_take(to, store_log_end(to), r.map, r.len, &err) > 0);
        store_range_release(&r);
    }
}

static void neither_master_nor_replica_reads_its_log_again(void **state)
{
    struct fixture both[2];
    for (int i = 0; i < 2; i++) {
        begin(&both[i]);
        fixture_open(&both[i], false);
    }
    for (int n = 0; n < MESSAGES; n += 100) {
        put(&both[0], "T", n, n + 100);
        copy(both[0].s, both[1].s);
        assert_int_equal(index_all(&both[0]) + index_all(&both[1]), 0);
    }
    assert_true(store_log_end(both[0].s) > 3 * FIXTURE_SEGMENT);
    for (int i = 0; i < 2; i++) {
        expect_found(&both[i], "T", 0, MESSAGES);
        assert_int_equal(keys_in(&both[i]), MESSAGES * KEYS_EACH);
        fixture_free(&both[i]);
    }
}

static void ignore(void *arg, void *user, const struct put_result *r)
{
}

static void only_what_is_stored_of_a_batch_has_keys(void **state)
{
    struct fixture f;
    begin(&f);
    fixture_open(&f, false);
    struct store_batch *b = store_batch_new(f.s);
    struct store_msg first = fixture_msg(f.s, "T", 0, STR_LIT("x"), STR_LIT("KEYS\1a  b"));
    struct store_msg refused[] = {fixture_msg(f.s, "T", 0, STR_LIT("x"), STR_LIT("KEYS\1refused")),
                                  fixture_msg(f.s, "T", 0, STR_NULL, STR_NULL)};
    struct store_msg misplaced = fixture_msg(f.s, "T", 0, STR_LIT("x"), STR_LIT("KEYS\1misplaced"));
    struct store_msg rollback = fixture_msg(f.s, "T", 0, STR_LIT("x"), STR_LIT("KEYS\1rollback"));
    struct store_msg last = fixture_msg(f.s, "T", 0, STR_LIT("x"), STR_LIT("KEYS\1c"));
    rollback.m.sys_flag = MSG_FLAG_TRANSACTION_ROLLBACK;
    assert_int_equal(store_batch_add(b, &first, NULL), PUT_OK);
    assert_int_equal(store_batch_add_many(b, refused, 2, NULL), PUT_MESSAGE_ILLEGAL);
    assert_int_equal(store_batch_add_at(b, &misplaced, 1, 7, NULL), PUT_OK);
    assert_int_equal(store_batch_add(b, &rollback, NULL), PUT_OK);
    assert_int_equal(store_batch_add(b, &last, NULL), PUT_OK);
    store_batch_commit(b, ignore, NULL);
    store_batch_free(b);
    assert_int_equal(index_all(&f), 0);
    assert_int_equal(keys_in(&f), 3);
    assert_int_equal(find(&f, "T", "a"), 0);
    assert_int_equal(find(&f, "T", "b"), 0);
    assert_int_equal(find(&f, "T", "c"),
                     store_log_end(f.s) - (int64_t)(msg_record_size(&last.m) + msg_record_crc_room(last.m.properties)));
    fixture_free(&f);
}

/* The cut deletes the index, so that the feed begins far behind it. */
static void after_a_cut_the_log_comes_before_the_feed(void **state)
{
    struct fixture f;
    struct err err;
    begin(&f);
    fixture_open(&f, false);
    put(&f, "T", 0, MESSAGES);
    fixture_close(&f);
    assert_int_equal(store_cut(&f.conf, f.fs, offsets[MESSAGES / 2], &err), 0);
    fixture_open(&f, false);
    put(&f, "New", MESSAGES, 2 * MESSAGES);
    assert_true(index_all(&f) > 0);
    expect_found(&f, "T", 0, MESSAGES / 2);
    expect_found(&f, "New", MESSAGES, 2 * MESSAGES);
    assert_int_equal(keys_in(&f), (MESSAGES / 2 + MESSAGES) * KEYS_EACH);
    fixture_free(&f);
}

static void what_a_full_feed_has_missed_is_read(void **state)
{
    enum { MANY = 10000, CROWDED = INDEX_FEED_MAX / MANY + 2 };
    struct fixture f;
    struct buf keys = {0};
    begin(&f);
    f.conf.maxIndexNum = 2 * INDEX_FEED_MAX;
    f.conf.maxHashSlotNum = 100000;
    fixture_open(&f, false);
    buf_add_lit(&keys, "KEYS\1");
    for (int i = 0; i < MANY; i++)
        buf_add_lit(&keys, "k ");
    struct store_msg m = fixture_msg(f.s, "Crowded", 0, STR_LIT("x"), buf_str(&keys));
    put(&f, "T", 0, 10);
    for (int i = 0; i < CROWDED; i++)
        assert_int_equal(store_put(f.s, &m, NULL), PUT_OK);
    put(&f, "T", 10, 20); /* they would fit */
    assert_true(f.s->append.feed.keys.count <= INDEX_FEED_MAX);
    assert_true(index_all(&f) > 0);
    put(&f, "T", 20, 30);
    assert_int_equal(index_all(&f), 0);
    expect_found(&f, "T", 0, 30);
    assert_int_equal(keys_in(&f), 30 * KEYS_EACH + CROWDED * MANY);
    assert_int_equal(indexer_step(f.s), 0);
    assert_true(f.s->append.feed.keys.cap + f.s->indexer.taken.keys.cap < MANY);
    buf_free(&keys);
    fixture_free(&f);
}

/* With an odd number of entries a file ends between the two keys of a message. */
static void a_failed_write_loses_no_key(void **state)
{
    for (int entries = 1000; entries < 1002; entries++) {
        struct fixture f;
        begin(&f);
        f.conf.maxIndexNum = entries;
        fixture_open(&f, false);
        put(&f, "T", 0, 100);
        index_all(&f);
        index_is_full = true;
        for (int n = 100; n < MESSAGES; n += 200) {
            put(&f, "T", n, n + 200);
            index_all(&f);
        }
        assert_true(f.s->indexer.pos < offsets[600]);
        index_is_full = false;
        put(&f, "T", MESSAGES, MESSAGES + 100);
        index_all(&f);
        expect_found(&f, "T", 0, MESSAGES + 100);
        assert_int_equal(keys_in(&f), (MESSAGES + 100) * KEYS_EACH);
        fixture_free(&f);
    }
}

/* A planned change of master stops the threads that may wait for the index, and has 2 s for that. */
static void a_stopped_caller_does_not_wait_for_the_index(void **state)
{
    struct fixture f;
    struct repeater caller;
    begin(&f);
    fixture_open(&f, true);
    repeater_stop(&f.s->threads[STORE_INDEXER]);
    put(&f, "T", 0, 1);
    repeater_init(&caller);
    repeater_end(&caller);
    int64_t began = clock_mono_ms();
    assert_false(store_await_indexed(f.s, store_log_end(f.s), &caller));
    assert_in_range(clock_mono_ms() - began, 0, 1500);
    repeater_free(&caller);
    fixture_free(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(neither_master_nor_replica_reads_its_log_again),
        cmocka_unit_test(only_what_is_stored_of_a_batch_has_keys),
        cmocka_unit_test(after_a_cut_the_log_comes_before_the_feed),
        cmocka_unit_test(what_a_full_feed_has_missed_is_read),
        cmocka_unit_test(a_failed_write_loses_no_key),
        cmocka_unit_test(a_stopped_caller_does_not_wait_for_the_index),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
