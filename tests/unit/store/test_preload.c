/* Pages ahead of the log's end are brought into memory by reads alone. */
#include "store/log/commitlog_int.h"
#include "unit/store/store_fixture.h"

#include <errno.h>

enum { SEGMENT = (22 << 20) + 1000, LARGE = 60000 };

static struct tmpdir dir;
static struct fs fs;
static struct commitlog *the_log;
static struct {
    int64_t wakes, read_bytes, read_to, written, now_ms;
    bool reads_fail, has_one_appender;
} seen;

static ssize_t watched_pread(const struct fs *f, int fd, void *buf, size_t n, int64_t at)
{
    const struct log_segment *tail = clog_tail(the_log);
    assert_int_equal(fd, tail->fd);
    assert_true(tail->base + at > clog_max(the_log));
    if (seen.reads_fail)
        return -EIO;
    ssize_t got = fs_real()->pread(fs_real(), fd, buf, n, at);
    seen.read_bytes += got;
    seen.read_to = tail->base + at + got;
    return got;
}

static ssize_t watched_pwrite(const struct fs *f, int fd, const void *buf, size_t n, int64_t at)
{
    seen.written += (int64_t)n;
    return fs_real()->pwrite(fs_real(), fd, buf, n, at);
}

static int64_t test_time(const struct fs *f)
{
    return seen.now_ms;
}

static void wake(void *arg)
{
    seen.wakes++;
}

static int open_log(void **state)
{
    struct err err = {0};
    tmpdir_make(&dir);
    fs = *fs_real();
    if (clog_open(&the_log, &fs, dir.path, NULL, SEGMENT, 100, &err) || clog_set_end(the_log, 0, 0, false, &err))
        fail_msg("%s", err.text);
    fs.pread = watched_pread;
    fs.pwrite = watched_pwrite; /* appends use pwritev */
    fs.now_ms = test_time;
    memset(&seen, 0, sizeof seen);
    clog_on_need(the_log, wake, NULL);
    return clog_prepare(the_log);
}

static int close_log(void **state)
{
    clog_close(the_log);
    tmpdir_remove(&dir);
    return 0;
}

/* Appends, and lets the preparer work if the log has woken it. */
static void append(size_t n)
{
    static uint8_t bytes[LARGE] = {1};
    int64_t wakes = seen.wakes;
    if ((int64_t)n > clog_room(the_log))
        assert_int_equal(clog_append(the_log, NULL, 0, true), 0);
    if (!seen.has_one_appender)
        clog_note_wait(the_log);
    assert_int_equal(clog_append(the_log, bytes, n, false), 0);
    if (seen.wakes > wakes)
        assert_int_equal(clog_prepare(the_log), 0);
}

static void append_up_to(int64_t end, size_t each)
{
    while (clog_max(the_log) < end)
        append(each);
}

static void pages_are_read_ahead_of_a_fast_log_once(void **state)
{
    append_up_to(PRELOAD_WINDOW / 2, LARGE);
    while (clog_room(the_log) >= LARGE) {
        int64_t ahead = clog_max(the_log) + PRELOAD_WINDOW / 4;
        assert_in_range(seen.read_to, ahead < SEGMENT ? ahead : SEGMENT, SEGMENT);
        append(LARGE);
    }
    append_up_to(SEGMENT + PRELOAD_WINDOW, LARGE);
    assert_true(seen.read_to > clog_max(the_log));
    assert_in_range(seen.read_bytes, SEGMENT, seen.read_to);
    assert_in_range(seen.wakes, 2, 10);
    assert_int_equal(seen.written, 0);
}

static void small_appends_ask_for_nothing(void **state)
{
    append_up_to(PRELOAD_WINDOW, PRELOAD_APPEND - 1);
    assert_int_equal(clog_prepare(the_log), 0);
    assert_int_equal(seen.wakes + seen.read_bytes, 0);
}

static void a_slow_log_asks_for_nothing(void **state)
{
    for (; clog_max(the_log) < 2 * PRELOAD_WINDOW; seen.now_ms++) /* 60 MB/s */
        append(LARGE);
    assert_int_equal(clog_prepare(the_log), 0);
    assert_int_equal(seen.wakes + seen.read_bytes, 0);
}

static void appends_that_do_not_wait_ask_for_nothing(void **state)
{
    seen.has_one_appender = true;
    append_up_to(2 * PRELOAD_WINDOW, LARGE);
    assert_int_equal(clog_prepare(the_log), 0);
    assert_int_equal(seen.wakes + seen.read_bytes, 0);
}

static void a_failed_read_refuses_no_message(void **state)
{
    seen.reads_fail = true;
    append_up_to(PRELOAD_WINDOW * 3 / 4, LARGE);
    assert_int_equal(seen.wakes, 1);
    assert_null(clog_problem(the_log));
    assert_int_equal(clog_sync(the_log, clog_max(the_log)), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(pages_are_read_ahead_of_a_fast_log_once, open_log, close_log),
        cmocka_unit_test_setup_teardown(small_appends_ask_for_nothing, open_log, close_log),
        cmocka_unit_test_setup_teardown(a_slow_log_asks_for_nothing, open_log, close_log),
        cmocka_unit_test_setup_teardown(appends_that_do_not_wait_ask_for_nothing, open_log, close_log),
        cmocka_unit_test_setup_teardown(a_failed_read_refuses_no_message, open_log, close_log),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
