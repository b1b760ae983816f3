/* Counts the requests and bytes that a backlog costs a disk, by how its records lie among those of other topics. */
#include "unit/store/store_fixture.h"

#include "base/minmax.h"
#include "store/read/read_int.h"
#include "unit/moving_clock.h"

enum { PAGE = 4096, LOG = 48 << 20, HINT_MAX = 128 << 10, QUEUES = 8, PULL = 32, PULL_BYTES = 256 << 10, FDS = 1024 };

/* A disk that cuts hints short as Linux does, and serves its requests in turn, but only when a reader waits. */
static struct {
    struct fs fs;
    atomic_bool is_log[FDS];
    int request_of[LOG / PAGE]; /* 0: the page was not requested */
    int requests, done;
    int64_t bytes_until[LOG / PAGE + 1]; /* of all requests up to this one */
    int64_t most_bytes, most_requests;   /* in flight */
    int unplanned;                       /* requests without a hint */
} disk;
static _Thread_local bool is_cold; /* the store's own threads do not count */
static struct fixture f;

static void request(int64_t at, int64_t n)
{
    bool continues = false;
    for (int64_t page = at / PAGE; page * PAGE < at + n; page++) {
        bool is_missing = disk.request_of[page] == 0;
        if (is_missing && !continues) {
            disk.requests++;
            disk.bytes_until[disk.requests] = disk.bytes_until[disk.requests - 1];
        }
        if (is_missing) {
            disk.request_of[page] = disk.requests;
            disk.bytes_until[disk.requests] += PAGE;
        }
        continues = is_missing;
    }
    disk.most_bytes = max_i64(disk.most_bytes, disk.bytes_until[disk.requests] - disk.bytes_until[disk.done]);
    disk.most_requests = max_i64(disk.most_requests, disk.requests - disk.done);
}

static int disk_open(const struct fs *fs, const char *path, int flags)
{
    int fd = fs_real()->open(fs, path, flags);
    if (fd >= 0 && fd < FDS)
        disk.is_log[fd] = strstr(path, "/commitlog/") != NULL;
    return fd;
}

static bool disk_resident(const struct fs *fs, const void *map, size_t at, size_t n)
{
    for (size_t page = at / PAGE; is_cold && page * PAGE < at + n; page++)
        if (disk.request_of[page] == 0 || disk.request_of[page] > disk.done)
            return false;
    return true;
}

static ssize_t disk_pread(const struct fs *fs, int fd, void *buf, size_t n, int64_t at)
{
    if (is_cold && disk.is_log[fd]) {
        int before = disk.requests;
        request(at, (int64_t)n);
        disk.unplanned += disk.requests - before;
        for (int64_t page = at / PAGE; page * PAGE < at + (int64_t)n; page++)
            disk.done = (int)max_i64(disk.done, disk.request_of[page]);
    }
    return fs_real()->pread(fs, fd, buf, n, at);
}

static void disk_readahead(const struct fs *fs, int fd, int64_t at, int64_t n)
{
    if (is_cold)
        request(at, min_i64(n, HINT_MAX));
}

static int setup(void **state)
{
    memset(&disk, 0, sizeof disk);
    disk.fs = *fs_real();
    disk.fs.open = disk_open;
    disk.fs.map_resident = disk_resident;
    disk.fs.readahead = disk_readahead;
    disk.fs.pread = disk_pread;
    fixture_make(&f);
    f.fs = &disk.fs;
    f.conf.mappedFileSizeCommitLog = LOG;
    f.conf.mappedFileSizeConsumeQueue = 4096 * 20;
    fixture_open(&f, false);
    return 0;
}

static int teardown(void **state)
{
    clock_hold(false);
    is_cold = false;
    fixture_free(&f);
    return 0;
}

static void put(const char *topic, int queue, size_t size)
{
    static const char zeros[100000];
    struct store_msg m = fixture_msg(f.s, topic, queue, str_make(zeros, size), STR_NULL);
    assert_int_equal(store_put(f.s, &m, NULL), PUT_OK);
}

/* gap: size of another topic's message behind each. */
static void fill(int queues, int each, size_t gap)
{
    for (int i = 0; i < queues * each; i++) {
        put("T", i % queues, 1000);
        put("Other", 0, gap);
    }
}

static void evict(void)
{
    f.s->reads.resident_from = clog_max(f.s->log);
    clock_hold(true);
    clock_forward(300); /* the store forgets what it has found in memory */
    is_cold = true;
}

static void restart(void)
{
    fixture_close(&f);
    fixture_open(&f, false);
    evict();
}

static struct cq *queue(int id)
{
    return store_queue(f.s, STR_LIT("T"), id, false);
}

/* As the broker does for a pull or a pop. Returns the next offset. */
static int64_t pull(int id, int64_t offset, store_filter_fn filter)
{
    struct get_result r;
    for (int tries = 0; tries < 3; tries++) {
        store_get(f.s, queue(id), offset, PULL, PULL_BYTES, filter, NULL, false, &r);
        store_release(f.s, &r);
        if (r.status != GET_COLD)
            break;
        store_read_ahead(f.s, store_warm(f.s, queue(id), r.next_offset, PULL, PULL_BYTES, filter, NULL));
    }
    assert_int_not_equal(r.status, GET_COLD);
    return r.next_offset;
}

/* Each reader has a queue of its own, as far as there are enough. */
static void consume(int readers, int queues, store_filter_fn filter)
{
    int64_t offsets[QUEUES] = {0};
    for (bool more = true; more;) {
        more = false;
        for (int i = 0; i < readers; i++) {
            offsets[i] = pull(i % queues, offsets[i], filter);
            more |= offsets[i] < cq_max(queue(i % queues));
        }
    }
}

static void assert_read_whole(int extra_requests)
{
    assert_in_range(disk.requests, 1, clog_max(f.s->log) / HINT_MAX + 1 + extra_requests);
    assert_in_range(disk.most_bytes, HINT_MAX, 4 * HINT_MAX);
}

static void assert_read_exactly(int records)
{
    assert_in_range(disk.requests, 1, records);
    assert_in_range(disk.bytes_until[disk.requests], 1, records * 2 * PAGE);
    assert_int_equal(disk.unplanned, 0);
}

static void near_records_are_read_in_large_pieces_before_their_check(void **state)
{
    fill(1, 1500, 10000);
    restart();
    consume(1, 1, NULL);
    assert_read_whole(1);
    assert_int_equal(disk.unplanned, 0);
}

static void far_records_are_read_exactly_and_together(void **state)
{
    fill(2, 100, 100000);
    restart();
    consume(2, 2, NULL);
    assert_read_exactly(200);
    assert_int_equal(disk.most_requests, 4);
}

static void a_read_waits_for_the_disk_only_so_often(void **state)
{
    fill(1, 100, 100000);
    evict();
    store_warm(f.s, queue(0), 0, 4096, PULL_BYTES, NULL, NULL);
    assert_int_equal(disk.requests, STORE_GET_FEW);
}

static void queues_that_are_consumed_together_count_together(void **state)
{
    fill(QUEUES, 300, 15000);
    evict();
    consume(QUEUES, QUEUES, NULL);
    assert_read_whole(QUEUES * PULL); /* the first pulls do not know of the others */
}

static void groups_on_one_queue_count_once(void **state)
{
    fill(1, 200, 100000);
    evict();
    consume(QUEUES, 1, NULL);
    assert_read_exactly(200);
}

static void a_reader_that_has_left_does_not_count(void **state)
{
    fill(2, 300, 30000);
    evict();
    pull(1, 0, NULL);
    clock_forward(3000);
    consume(1, 1, NULL);
    assert_read_exactly(300 + PULL);
}

static void a_burst_is_no_reason_to_read_ahead(void **state)
{
    fill(1, 300, 1);
    fill(1, 150, 100000);
    evict();
    pull(0, 0, NULL);
    assert_in_range(disk.bytes_until[disk.requests], 1, PULL * 1400);
}

static enum filter_verdict one_in_20(void *arg, const struct store_entry *e, const struct msg_view *record)
{
    return e->queue_offset % 20 == 0 ? FILTER_YES : FILTER_NO;
}

static void what_a_filter_refuses_is_not_read(void **state)
{
    fill(1, 1000, 10000);
    evict();
    consume(1, 1, one_in_20);
    assert_read_exactly(50);
}

static void synchronous_flush_does_not_slow_down_reads(void **state)
{
    fill(1, 100, 100000);
    f.conf.flushDiskType = FLUSH_SYNC;
    restart();
    consume(1, 1, NULL);
    assert_int_equal(disk.most_requests, 4);
}

/* Timers, transactions and tiered storage read like this. */
static void entries_are_checked_by_plan_too(void **state)
{
    struct store_entry entries[100];
    size_t n;
    fill(1, 100, 100000);
    restart();
    assert_int_equal(store_entries(f.s, queue(0), 0, entries, 100, &n), READ_FOUND);
    assert_int_equal(n, 100);
    assert_read_exactly(100);
}

#define T(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(near_records_are_read_in_large_pieces_before_their_check),
        T(far_records_are_read_exactly_and_together),
        T(a_read_waits_for_the_disk_only_so_often),
        T(queues_that_are_consumed_together_count_together),
        T(groups_on_one_queue_count_once),
        T(a_reader_that_has_left_does_not_count),
        T(a_burst_is_no_reason_to_read_ahead),
        T(what_a_filter_refuses_is_not_read),
        T(synchronous_flush_does_not_slow_down_reads),
        T(entries_are_checked_by_plan_too),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
