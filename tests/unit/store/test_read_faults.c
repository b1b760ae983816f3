/* Reads that fail: what is a reason to wait, what is damage, and where a damaged record comes from. */
#include "unit/store/store_fixture.h"

#include <errno.h>
#include <sys/auxv.h>
#include <unistd.h>

#include "store/read/read_int.h"
#include "store/read/stalls.h"
#include "unit/moving_clock.h"
#include "unit/store_reads.h"

enum { MESSAGES = 200, HIT = 100, FDS = 4096 };

/* A disk with nothing in the page cache. As in the kernel, a read with read-ahead fails with the blocks near it. */
static struct {
    struct fs fs;
    bool is_log[FDS], scattered[FDS];
    int64_t bad_from, bad_to;
    int open_error;
    _Atomic int failed_blocks;     /* reads without read-ahead */
    _Atomic int64_t dropped;       /* bytes of the log, by the last call */
    uint8_t copy[FIXTURE_SEGMENT]; /* the log of another replica */
} disk;

static struct fixture f;
static struct cq *q;
static struct store_entry entries[MESSAGES];

static _Atomic int other_page_size;

int getpagesize(void)
{
    return other_page_size ? other_page_size : (int)getauxval(AT_PAGESZ);
}

static bool is_bad(int fd, int64_t from, int64_t to)
{
    return disk.is_log[fd] && disk.bad_to && from < disk.bad_to && to > disk.bad_from;
}

static int disk_open(const struct fs *fs, const char *path, int flags)
{
    int fd = disk.open_error ? disk.open_error : fs_real()->open(fs, path, flags);
    assert_true(fd < FDS);
    if (fd >= 0) {
        disk.is_log[fd] = strstr(path, "/commitlog/00000000000000000000") != NULL;
        disk.scattered[fd] = false;
    }
    return fd;
}

static ssize_t disk_pread(const struct fs *fs, int fd, void *buf, size_t n, int64_t at)
{
    int64_t ahead = disk.scattered[fd] ? 0 : 4 * fs_block_size();
    if (!is_bad(fd, at - ahead, at + (int64_t)n + ahead))
        return fs_real()->pread(fs, fd, buf, n, at);
    disk.failed_blocks += disk.scattered[fd];
    return -EIO;
}

static void disk_dontneed(const struct fs *fs, int fd, int64_t at, int64_t n)
{
    if (disk.is_log[fd])
        disk.dropped = n;
    fs_real()->dontneed(fs, fd, at, n);
}

static ssize_t disk_pwrite(const struct fs *fs, int fd, const void *buf, size_t n, int64_t at)
{
    return is_bad(fd, at, at + (int64_t)n) ? -EIO : fs_real()->pwrite(fs, fd, buf, n, at);
}

static void disk_scattered(const struct fs *fs, int fd, bool yes)
{
    disk.scattered[fd] = yes;
}

/* Only what has been read block by block counts as in memory while the disk has a bad block. */
static bool disk_resident(const struct fs *fs, const void *map, size_t at, size_t n)
{
    bool whole_disk = disk.bad_to - disk.bad_from >= FIXTURE_SEGMENT;
    return !whole_disk && n > 1 && !(disk.bad_to && (int64_t)at < disk.bad_to && (int64_t)(at + n) > disk.bad_from);
}

static enum read_verdict other_copy(void *arg, int64_t offset, uint8_t *out, size_t size)
{
    memcpy(out, disk.copy + offset, size);
    return READ_FOUND;
}

static void reopen(void)
{
    fixture_close(&f);
    fixture_open(&f, false);
    q = store_queue(f.s, STR_LIT("T"), 0, false);
}

static int setup(void **state)
{
    memset(&disk, 0, sizeof disk);
    disk.fs = *fs_real();
    disk.fs.open = disk_open;
    disk.fs.pread = disk_pread;
    disk.fs.pwrite = disk_pwrite;
    disk.fs.dontneed = disk_dontneed;
    disk.fs.scattered = disk_scattered;
    disk.fs.map_resident = disk_resident;
    fixture_make(&f);
    log_set_fd(-1); /* the reports are meant */
    f.fs = &disk.fs;
    fixture_open(&f, false);
    for (int64_t n = 0; n < MESSAGES; n++)
        assert_int_equal(fixture_put(&f, "T", 0, n, NULL), PUT_OK);
    q = store_queue(f.s, STR_LIT("T"), 0, false);
    assert_int_equal(read_entries(f.s, q, 0, entries, MESSAGES), MESSAGES);
    assert_int_equal(clog_read(f.s->log, 0, disk.copy, sizeof disk.copy), clog_max(f.s->log));
    return 0;
}

static int teardown(void **state)
{
    disk.bad_to = disk.open_error = 0;
    other_page_size = 0;
    fixture_free(&f);
    return 0;
}

static void forget_that_it_is_recent(void)
{
    f.s->reads.memory_bytes = 0;
}

/* Makes the block of message HIT bad. [*first, *end): the messages that touch it. */
static void break_block(int64_t *first, int64_t *end)
{
    disk.bad_from = entries[HIT].physical_offset / fs_block_size() * fs_block_size();
    disk.bad_to = disk.bad_from + fs_block_size();
    for (*first = 0; entries[*first].physical_offset + entries[*first].size <= disk.bad_from;)
        ++*first;
    for (*end = HIT; entries[*end].physical_offset < disk.bad_to;)
        ++*end;
}

/* Reads as an event loop does, until the end or until it has to wait. Returns that offset; *passed: messages in gaps. */
static int64_t consume(int64_t offset, int64_t *passed)
{
    struct get_result r;
    for (int cold = 0; offset < MESSAGES; offset = r.next_offset) {
        store_get(f.s, q, offset, 32, 1 << 20, NULL, NULL, false, &r);
        assert_int_equal(r.next_offset - offset, r.count + r.gap.to - r.gap.from); /* nothing is passed silently */
        for (uint32_t i = 0; i < r.n_ranges; i++)
            assert_memory_equal(r.ranges[i].map, disk.copy + r.ranges[i].segment->base + r.ranges[i].offset,
                                r.ranges[i].len);
        store_release(f.s, &r);
        if (r.unreadable)
            break;
        assert_int_not_equal(r.gap.why, READ_EXPIRED);
        *passed += r.gap.to - r.gap.from;
        cold = r.status == GET_COLD ? cold + 1 : 0;
        assert_true(cold < 4);
        if (cold)
            store_warm(f.s, q, offset, 32, 1 << 20, NULL, NULL);
    }
    return offset;
}

static enum read_verdict read_one(int64_t offset)
{
    struct buf out = {0};
    struct msg_view v;
    enum read_verdict verdict = store_read(f.s, entries[offset].physical_offset, &out, &v);
    buf_free(&out);
    return verdict;
}

static void pass_bad_block(void)
{
    int64_t first, end, passed = 0;
    break_block(&first, &end);
    assert_int_equal(consume(0, &passed), first);
    clock_forward(STORE_BAD_BLOCK_MS / 2);
    assert_int_equal(consume(first, &passed), first);
    assert_int_equal(read_one(HIT), READ_UNREADABLE);
    assert_int_equal(passed, 0);
    clock_forward(STORE_BAD_BLOCK_MS);
    assert_int_equal(consume(first, &passed), MESSAGES);
    assert_int_equal(passed, end - first);
    assert_int_equal(read_one(HIT), READ_DAMAGED);
    assert_int_equal(read_one(end), READ_FOUND);
    /* When the disk gives the block again, nothing is remembered. */
    disk.bad_to = passed = 0;
    clock_forward(6000);
    assert_int_equal(consume(0, &passed), MESSAGES);
    assert_int_equal(passed, 0);
}

static void a_bad_block_costs_only_its_messages(void **state)
{
    reopen();
    pass_bad_block();
}

static void a_block_goes_bad_while_the_store_runs(void **state)
{
    forget_that_it_is_recent();
    pass_bad_block();
}

/* A disk can take seconds for each read that fails. */
static void a_large_page_is_one_block(void **state)
{
    int64_t first, end;
    reopen();
    other_page_size = 16384;
    break_block(&first, &end);
    uint8_t byte;
    assert_int_equal(store_read_bytes(f.s, disk.bad_from, &byte, 1), LOG_READ_FAILED);
    assert_int_equal(disk.failed_blocks, 2); /* before and after the cache is dropped */
    assert_int_equal(disk.dropped, 32 << 20);
    clock_forward(STORE_BAD_BLOCK_MS);
    assert_int_equal(read_one(HIT), READ_DAMAGED);
    assert_int_equal(read_one(end), READ_FOUND);
}

static void the_messages_of_a_bad_block_come_from_a_replica(void **state)
{
    int64_t first, end, passed = 0;
    f.events.other_copy = other_copy;
    reopen();
    break_block(&first, &end);
    assert_int_equal(consume(0, &passed), first);
    clock_forward(STORE_BAD_BLOCK_MS + 1000);
    assert_int_equal(consume(first, &passed), MESSAGES);
    assert_int_equal(passed, 0);
    for (int64_t i = first; i < end; i++)
        assert_int_equal(read_one(i), READ_FOUND);
}

/* A replica with the same damage asks this one for the record. */
static enum read_verdict ask_back(void *arg, int64_t offset, uint8_t *out, size_t size)
{
    assert_int_equal(read_one(HIT), READ_UNREADABLE);
    return READ_DAMAGED;
}

static void damage_on_all_replicas_is_no_stall(void **state)
{
    char where[STORE_STALL_TEXT];
    struct log_segment *seg = clog_pin(f.s->log, 0, true, NULL);
    assert_int_equal(pwrite(seg->fd, "?", 1, entries[HIT].physical_offset + MSG_FIXED_V4), 1);
    seg_release(seg);
    f.events.other_copy = ask_back;
    reopen();
    for (int i = 0; i < 2; i++) {
        int64_t passed = 0;
        clock_forward(STORE_STALL_MS);
        assert_int_equal(consume(0, &passed), MESSAGES);
        assert_int_equal(passed, 1);
    }
    assert_false(store_is_stalled(f.s, READ_UNREADABLE, where));
}

static void a_disk_that_fails_as_a_whole_is_no_damage(void **state)
{
    char where[STORE_STALL_TEXT];
    int64_t passed = 0, offset;
    reopen();
    disk.bad_to = FIXTURE_SEGMENT;
    for (int i = 0; i < 6; i++) {
        assert_int_equal(store_is_stalled(f.s, READ_UNREADABLE, where), i == 5);
        assert_int_equal(consume(0, &passed), 0);
        clock_forward(3000);
    }
    assert_string_equal(where, "topic T, queue 0, offset 0");
    assert_int_equal(store_offset_by_time(f.s, q, 0, false, &offset), READ_UNREADABLE);
    disk.bad_to = 0;
    assert_int_equal(consume(0, &passed), MESSAGES);
    assert_int_equal(passed, 0);
    assert_false(store_is_stalled(f.s, READ_UNREADABLE, where));
}

static void a_failed_open_is_no_damage(void **state)
{
    static const int errors[] = {-EMFILE, -ENOMEM, -EACCES, -EIO};
    struct store_entry e;
    int64_t passed = 0, time;
    size_t n;
    for (size_t i = 0; i < sizeof errors / sizeof errors[0]; i++) {
        reopen();
        disk.open_error = errors[i];
        for (int again = 0; again < 2; again++) {
            assert_int_equal(consume(0, &passed), 0);
            assert_int_equal(store_entries(f.s, q, 0, &e, 1, &n), READ_UNREADABLE);
            assert_int_equal(store_time_of(f.s, q, 0, &time), READ_UNREADABLE);
            clock_forward(STORE_BAD_BLOCK_MS + 1000);
        }
        disk.open_error = 0;
        assert_int_equal(consume(0, &passed), MESSAGES);
        assert_int_equal(passed, 0);
    }
}

static void a_closed_log_file_without_descriptors_is_no_damage(void **state)
{
    struct get_result r;
    int64_t passed = 0;
    for (int64_t n = 0; n < 3000; n++)
        assert_int_equal(fixture_put(&f, "Other", 0, n, NULL), PUT_OK);
    f.conf.commitLogFilesKeptOpen = 2;
    reopen();
    for (int64_t n = 0; n < 3000; n += 100) /* makes the store close its oldest files */
        assert_true(read_time_of(f.s, store_queue(f.s, STR_LIT("Other"), 0, false), n) > 0);
    for (int i = 0; i < 3; i++)
        clog_reclaim(f.s->log);
    assert_int_equal(cq_read(q, 0, entries, 1, true), 1); /* the queue's file is open now */
    disk.open_error = -EMFILE;
    store_get(f.s, q, 0, 32, 1 << 20, NULL, NULL, true, &r);
    assert_true(r.unreadable && r.next_offset == 0);
    assert_int_equal(read_one(0), READ_UNREADABLE);
    disk.open_error = 0;
    clock_forward(1000);
    assert_int_equal(consume(0, &passed), MESSAGES);
    assert_int_equal(passed, 0);
}

static void every_reader_checks_the_crc(void **state)
{
    struct store_window w = {0};
    struct buf out = {0};
    struct msg_view v;
    struct log_segment *seg = clog_pin(f.s->log, 0, true, NULL);
    int64_t passed = 0, at = entries[HIT].physical_offset;
    assert_int_equal(pwrite(seg->fd, "?", 1, at + MSG_FIXED_V4), 1);
    seg_release(seg);
    assert_int_equal(read_one(HIT), READ_DAMAGED);
    assert_int_equal(store_read_next(f.s, at, &w, &v), READ_DAMAGED);
    /* A consumer gets records of this run unchecked only until the log has been read from the disk again. */
    forget_that_it_is_recent();
    disk.bad_from = entries[MESSAGES - 1].physical_offset;
    disk.bad_to = disk.bad_from + 1;
    store_warm(f.s, q, MESSAGES - 1, 1, 1, NULL, NULL);
    disk.bad_to = 0;
    clock_forward(1000);
    assert_int_equal(consume(0, &passed), MESSAGES);
    assert_int_equal(passed, 1);
    assert_int_equal(store_read_message(f.s, q, HIT, &out, &v), READ_DAMAGED);
    store_window_free(&w);
    buf_free(&out);
}

static void an_unconfirmed_record_is_not_gone(void **state)
{
    char where[STORE_STALL_TEXT];
    atomic_store(&f.s->confirmed, 0);
    assert_int_equal(read_one(HIT), READ_NOT_YET);
    clock_forward(STORE_STALL_MS);
    assert_int_equal(read_one(HIT), READ_NOT_YET);
    assert_true(store_is_stalled(f.s, READ_NOT_YET, where));
    atomic_store(&f.s->confirmed, INT64_MAX);
    assert_false(store_is_stalled(f.s, READ_NOT_YET, where));
    assert_int_equal(read_one(HIT), READ_FOUND);
}

#define T(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(a_bad_block_costs_only_its_messages), T(a_block_goes_bad_while_the_store_runs),
        T(a_large_page_is_one_block),           T(the_messages_of_a_bad_block_come_from_a_replica),
        T(damage_on_all_replicas_is_no_stall),  T(a_disk_that_fails_as_a_whole_is_no_damage),
        T(a_failed_open_is_no_damage),          T(a_closed_log_file_without_descriptors_is_no_damage),
        T(every_reader_checks_the_crc),         T(an_unconfirmed_record_is_not_gone),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
