/* Reading a backlog: how much one read brings, and how often records from the disk are checked. */
#include "unit/store/store_fixture.h"

#include <unistd.h>

#include "store/read/read_int.h"
#include "unit/moving_clock.h"
#include "unit/store_reads.h"

enum { ALL = 4096, PULL_BYTES = 256 << 10 };

static struct fixture f;
static struct fs disk;
static int64_t evicted_from, evicted_to; /* this part of the log is not in memory */
static int64_t read_ahead_at;
static struct cq *q;

static bool is_evicted(int64_t at, size_t n)
{
    return at < evicted_to && at + (int64_t)n > evicted_from;
}

static bool disk_resident(const struct fs *fs, const void *map, size_t at, size_t n)
{
    return !is_evicted((int64_t)at, n);
}

static ssize_t disk_pread(const struct fs *fs, int fd, void *buf, size_t n, int64_t at)
{
    if (is_evicted(at, n))
        evicted_to = 0;
    return fs_real()->pread(fs, fd, buf, n, at);
}

static void disk_readahead(const struct fs *fs, int fd, int64_t at, int64_t n)
{
    read_ahead_at = at;
}

static void evict(int64_t from, int64_t to)
{
    evicted_from = from;
    evicted_to = to;
    clock_forward(300); /* the store forgets what it has found in memory */
}

static int setup(void **state)
{
    disk = *fs_real();
    disk.map_resident = disk_resident;
    disk.readahead = disk_readahead;
    disk.pread = disk_pread;
    evicted_to = 0;
    fixture_make(&f);
    log_set_fd(-1); /* the reports of damage are meant */
    f.fs = &disk;
    f.conf.mappedFileSizeCommitLog = 16 << 20;
    f.conf.mappedFileSizeConsumeQueue = ALL * 20;
    fixture_open(&f, false);
    f.s->reads.memory_bytes = 0; /* all messages are old */
    q = store_queue(f.s, STR_LIT("T"), 0, true);
    clock_hold(true);
    return 0;
}

static int teardown(void **state)
{
    clock_hold(false);
    evicted_to = 0;
    fixture_free(&f);
    return 0;
}

static void put(const char *topic, size_t size)
{
    static const char zeros[100000];
    struct store_msg m = fixture_msg(f.s, topic, 0, str_make(zeros, size), STR_NULL);
    assert_int_equal(store_put(f.s, &m, NULL), PUT_OK);
}

/* Fills the queue. gap: size of another topic's message behind each; 0: there is none. */
static void fill(int count, size_t size, size_t gap)
{
    while (count-- > 0) {
        put("T", size);
        if (gap)
            put("Other", gap);
    }
}

static uint32_t count_from(int64_t offset, uint32_t max_count)
{
    struct get_result r;
    store_get(f.s, q, offset, max_count, INT32_MAX, NULL, NULL, false, &r);
    store_release(f.s, &r);
    return r.count;
}

static void only_the_request_and_the_size_limit_a_read(void **state)
{
    fill(1500, 200 - MSG_FIXED_V4 - 1 - MSG_RECORD_CRC_SIZE, 0);
    assert_int_equal(count_from(0, 1000), 1000);
    assert_int_equal(count_from(0, ALL), PULL_BYTES / 200);
    f.s->conf.maxTransferCountOnMessageInDisk = 8;
    assert_int_equal(count_from(0, ALL), 8);
    f.s->conf.maxTransferBytesOnMessageInDisk = 1000;
    assert_int_equal(count_from(0, ALL), 5);
}

static void scattered_records_come_in_large_pieces_if_they_are_near(void **state)
{
    fill(300, 100, 100);
    fill(100, 100, 100000);
    assert_int_equal(count_from(0, ALL), STORE_GET_RANGES);
    assert_int_equal(count_from(300, ALL), 64);
}

static enum filter_verdict refuse_all(void *arg, const struct store_entry *e, const struct msg_view *record)
{
    return FILTER_NO;
}

static void a_large_request_does_not_make_a_filter_search_further(void **state)
{
    struct get_result r;
    fill(1000, 10, 0);
    store_get(f.s, q, 0, ALL, PULL_BYTES, refuse_all, NULL, false, &r);
    assert_int_equal(r.next_offset, f.conf.maxFilterMessageSize / 20);
}

/* ---- checks ---- */

static int64_t place_of(int64_t offset)
{
    return store_place_of(f.s, q, offset);
}

static void read_from_disk(int64_t offset)
{
    evict(place_of(offset), place_of(offset) + 1);
    store_warm(f.s, q, offset, 1, 1, NULL, NULL);
    assert_int_equal(evicted_to, 0);
}

/* Changes a body in the page cache. Only a check of its CRC shows that. */
static void damage(int64_t offset)
{
    struct log_segment *seg = clog_pin(f.s->log, 0, true, NULL);
    assert_int_equal(pwrite(seg->fd, "?", 1, place_of(offset) + MSG_FIXED_V4), 1);
    seg_release(seg);
}

static void a_record_is_checked_once_for_each_read_from_the_disk(void **state)
{
    fill(100, 1000, 0);
    read_from_disk(0);
    assert_int_equal(count_from(0, ALL), 100);
    damage(50);
    assert_int_equal(count_from(7, ALL), 93);
    read_from_disk(0);
    assert_int_equal(count_from(0, ALL), 0);
    store_warm(f.s, q, 0, ALL, PULL_BYTES, NULL, NULL);
    assert_int_equal(count_from(0, 32), 32);
    assert_int_equal(count_from(50, 1), 0);
}

static void a_check_does_not_count_for_the_next_record(void **state)
{
    fill(100, 4, 0);
    damage(50);
    read_from_disk(0);
    assert_int_equal(count_from(0, 50), 50);
    assert_int_equal(count_from(51, 49), 49);
    assert_int_equal(count_from(50, 1), 0);
}

static void a_check_ends_when_the_next_record_comes_from_the_disk(void **state)
{
    static const size_t sizes[] = {100, 100000};
    for (int64_t i = 0; i < 2; i++) {
        fill(2, sizes[i], 0);
        read_from_disk(2 * i);
        assert_int_equal(count_from(2 * i, 1), 1);
        damage(2 * i);
        read_from_disk(2 * i + 1); /* the two share a page */
        assert_int_equal(count_from(2 * i, 1), 0);
    }
}

/* The kernel reads ahead of a consumer for as long as that goes on, so no read has to wait for the disk again. */
static void what_the_kernel_reads_ahead_is_checked(void **state)
{
    fill(120, 100000, 0);
    read_from_disk(0);
    f.s->reads.memory_bytes = INT64_C(1) << 40; /* even in the newest part of the log */
    evict(place_of(100), clog_max(f.s->log));
    assert_int_equal(count_from(50, 1), 1);
    damage(110);
    evict(0, 0);
    assert_int_equal(count_from(109, 1), 1);
    assert_int_equal(count_from(110, 1), 0);
}

static void the_disk_stays_ahead_of_a_backlog(void **state)
{
    fill(120, 100000, 0);
    read_from_disk(0);
    evict(8 << 20, clog_max(f.s->log));
    assert_int_equal(count_from(0, 1), 1); /* a single message is no backlog */
    assert_int_equal(count_from(0, ALL), 0);
    store_read_ahead(f.s, store_warm(f.s, q, 0, ALL, PULL_BYTES, NULL, NULL));
    assert_true(read_ahead_at >= 8 << 20);
    assert_int_equal(count_from(0, ALL), 2);
    assert_int_equal(count_from(2, ALL), 2);
}

/* Another program may have read it from the disk. */
static void a_check_expires(void **state)
{
    fill(100, 1000, 0);
    read_from_disk(0);
    assert_int_equal(count_from(0, ALL), 100);
    damage(50);
    clock_forward(5000);
    assert_int_equal(count_from(0, ALL), 0);
}

#define T(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(only_the_request_and_the_size_limit_a_read),
        T(scattered_records_come_in_large_pieces_if_they_are_near),
        T(a_large_request_does_not_make_a_filter_search_further),
        T(a_record_is_checked_once_for_each_read_from_the_disk),
        T(a_check_does_not_count_for_the_next_record),
        T(a_check_ends_when_the_next_record_comes_from_the_disk),
        T(what_the_kernel_reads_ahead_is_checked),
        T(the_disk_stays_ahead_of_a_backlog),
        T(a_check_expires),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
