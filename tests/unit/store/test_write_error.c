/* Linux reports a write error once for each open file. The flusher gets it, whichever thread's sync has met it first. */
#include "sim/simdisk/fs_sim.h"
#include "store/log/commitlog.h"
#include "unit/store/store_fixture.h"

#include <errno.h>

enum { SEGMENT = 2 << 20 };

static struct fs_sim *disk;
static struct fs racing_fs;
static struct commitlog *the_log;
static bool races;
static uint8_t data[256 << 10];

/* The preparer runs when the flusher is about to enter the kernel, and the disk refuses the writes of its sync. */
static int racing_datasync(const struct fs *fs, int fd)
{
    if (races) {
        races = false;
        fs_sim_fail(disk, FS_SIM_SYNC, 1, EIO);
        (void)clog_prepare(the_log);
        assert_true(clog_sync_failed(the_log));
    }
    return fs_sim_fs(disk)->datasync(fs, fd);
}

static int setup(void **state)
{
    struct err err = {0};
    disk = fs_sim_new(1);
    racing_fs = *fs_sim_fs(disk);
    racing_fs.datasync = racing_datasync;
    memset(data, 'x', sizeof data);
    if (clog_open(&the_log, &racing_fs, "/log", NULL, SEGMENT, 100, &err) || clog_set_end(the_log, 0, 0, false, &err))
        fail_msg("%s", err.text);
    return clog_prepare(the_log);
}

static int teardown(void **state)
{
    clog_close(the_log);
    fs_sim_free(disk);
    return 0;
}

static void the_disk_tells_each_open_file_once(void **state)
{
    const struct fs *fs = fs_sim_fs(disk);
    int first = fs->open(fs, "/file", FS_WRITE | FS_CREATE), second = fs->open(fs, "/file", FS_WRITE);
    assert_int_equal(fs_write_all(fs, first, data, sizeof data, 0), 0);
    fs_sim_fail(disk, FS_SIM_SYNC, 1, EIO);
    assert_int_equal(fs->datasync(fs, first), -EIO);
    assert_int_equal(fs->datasync(fs, first), 0);
    assert_int_equal(fs->datasync(fs, fs->open(fs, "/file", FS_WRITE)), 0);
    assert_int_equal(fs->sync_range(fs, second, sizeof data, 4096), -EIO);
    assert_int_equal(fs->datasync(fs, second), 0);
}

static void expect_the_flusher_to_fail(void)
{
    races = true;
    assert_int_equal(clog_sync(the_log, clog_max(the_log)), -EIO);
    assert_int_equal(clog_flushed(the_log), 0);
}

static void zeros_do_not_take_the_error(void **state)
{
    clog_prewrite(the_log);
    assert_int_equal(clog_append(the_log, data, sizeof data, false), 0);
    expect_the_flusher_to_fail();
}

static void wiping_a_torn_append_does_not_take_the_error(void **state)
{
    assert_int_equal(clog_append(the_log, data, sizeof data, false), 0);
    fs_sim_fail(disk, FS_SIM_WRITE, 1, EIO);
    assert_int_equal(clog_append(the_log, data, 100, false), -EIO);
    expect_the_flusher_to_fail();
}

int main(void)
{
#define T(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
    const struct CMUnitTest tests[] = {
        T(the_disk_tells_each_open_file_once),
        T(zeros_do_not_take_the_error),
        T(wiping_a_torn_append_does_not_take_the_error),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
