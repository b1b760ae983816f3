/* A sync fails, the broker is started again on the same machine, and later the power fails. */
#include <errno.h>

#include "sim/simdisk/fs_sim.h"
#include "store/trash.h"
#include "unit/store/store_fixture.h"

enum { BATCH = 40 };

static void on_fatal(void *arg, const char *text)
{
    *(bool *)arg = true;
}

static int64_t queue_end(struct fixture *f)
{
    return cq_max(store_queue(f->s, STR_LIT("T"), 0, true));
}

static void open_on(struct fixture *f)
{
    struct err err;
    fixture_open(f, false);
    assert_int_equal(store_mark_running(f->s, &err), 0);
}

/* Stores messages and syncs the log, then the queues. Returns the number of messages that are acknowledged. */
static int64_t produce(struct fixture *f)
{
    for (int64_t n = queue_end(f), to = n + BATCH; n < to; n++)
        assert_int_equal(fixture_put(f, "T", 0, n, NULL), PUT_OK);
    flusher_step(f->s);
    checkpointer_step(f->s, true);
    return queue_end(f);
}

static void kill_store(struct fixture *f, struct fs_sim *disk)
{
    fs_sim_power_off(disk);
    fixture_close(f);
}

/* Returns whether the n-th sync existed. */
static bool run(uint64_t seed, uint64_t n, bool removes_lock)
{
    struct fs_sim *disk = fs_sim_new(seed);
    bool dead = false;
    struct fixture f = {.fs = fs_sim_fs(disk), .events = {.arg = &dead, .fatal = on_fatal}};
    fixture_conf(&f.conf, "/store");
    f.conf.mappedFileSizeCommitLog = 1 << 20;
    f.conf.mappedFileSizeConsumeQueue = 1000 * 20;
    open_on(&f);
    produce(&f);
    fs_sim_fail(disk, FS_SIM_SYNC, n, EIO);
    produce(&f);
    bool failed = dead;
    kill_store(&f, disk);
    fs_sim_die(disk);
    if (removes_lock)
        assert_int_equal(f.fs->unlink(f.fs, "/store/lock"), 0);

    open_on(&f);
    assert_true(store_lost_power(f.s) || !failed || removes_lock);
    int64_t acknowledged = produce(&f);
    kill_store(&f, disk);
    fs_sim_crash(disk);

    open_on(&f);
    assert_int_equal(queue_end(&f), acknowledged);
    fixture_expect(&f, "T", 0, 0, acknowledged);
    assert_int_equal(f.s->stats.mended, 0);
    fixture_close(&f);
    conf_free(&store_conf_table, &f.conf);
    fs_sim_free(disk);
    return failed;
}

static void what_is_acknowledged_after_the_restart_survives(void **state)
{
    for (uint64_t seed = 1; seed <= 6; seed++) {
        uint64_t n = 1;
        while (run(seed, n, seed % 2))
            n++;
        assert_true(n > 3); /* log, queue and checkpoint */
    }
}

static void what_the_start_cuts_off_is_in_the_trash(void **state)
{
    struct fs_sim *disk = fs_sim_new(1);
    struct fixture f = {.fs = fs_sim_fs(disk)};
    struct put_result first;
    struct trash_item *items;
    size_t n;
    fixture_conf(&f.conf, "/store");
    open_on(&f);
    int64_t durable = produce(&f);
    assert_int_equal(fixture_put(&f, "T", 0, durable, &first), PUT_OK);
    assert_int_equal(fixture_put(&f, "T", 0, durable + 1, NULL), PUT_OK);
    assert_int_equal(fs_write_zeros(f.fs, f.fs->open(f.fs, "/store/commitlog/00000000000000000000", FS_WRITE),
                                    first.end_offset - first.bytes, 8),
                     0);
    store_note_failed_sync(f.s);
    kill_store(&f, disk);
    fs_sim_die(disk);
    open_on(&f);
    assert_int_equal(queue_end(&f), durable);
    const struct trash t = trash_of(&f.conf, f.fs);
    assert_int_equal(trash_list(&t, &items, &n), 0);
    assert_int_equal(n, 1);
    assert_int_equal(items[0].label.log_offset, first.end_offset - first.bytes);
    free(items);
    fixture_close(&f);
    conf_free(&store_conf_table, &f.conf);
    fs_sim_free(disk);
}

/* Linux reports an old write error to the first syncfs of each descriptor that was opened before anybody had seen it. At a
 * start, that is the lock file's. */
static struct {
    struct fs plain;
    int lock_fd;
    bool is_pending;
} old_error;

static int open_before_error(const struct fs *fs, const char *path, int flags)
{
    int fd = old_error.plain.open(fs, path, flags);
    if (strcmp(path, "/store/lock") == 0 && (flags & FS_CREATE))
        old_error.lock_fd = fd;
    return fd;
}

static int sync_all_with_old_error(const struct fs *fs, int fd)
{
    int r = old_error.plain.sync_all(fs, fd);
    if (fd != old_error.lock_fd || !old_error.is_pending)
        return r;
    old_error.is_pending = false;
    return -ENOSPC;
}

static void the_error_of_the_last_run_does_not_fail_the_start(void **state)
{
    struct fs_sim *disk = fs_sim_new(1);
    struct fs fs = old_error.plain = *fs_sim_fs(disk);
    struct fixture f = {.fs = &fs};
    fs.open = open_before_error;
    fs.sync_all = sync_all_with_old_error;
    fixture_conf(&f.conf, "/store");
    open_on(&f);
    int64_t acknowledged = produce(&f);
    store_note_failed_sync(f.s);
    kill_store(&f, disk);
    fs_sim_die(disk);
    old_error.is_pending = true;
    open_on(&f);
    assert_false(old_error.is_pending);
    fixture_expect(&f, "T", 0, 0, acknowledged);
    fixture_close(&f);
    conf_free(&store_conf_table, &f.conf);
    fs_sim_free(disk);
}

static int drops;

static void count_drop(const struct fs *fs, int fd, int64_t at, int64_t n)
{
    drops += at == 0;
}

/* Reading from the disk again would make the start slow. */
static void a_start_after_a_kill_keeps_the_page_cache(void **state)
{
    struct fs_sim *disk = fs_sim_new(1);
    struct fs fs = *fs_sim_fs(disk);
    struct fixture f = {.fs = &fs};
    fs.dontneed = count_drop;
    fixture_conf(&f.conf, "/store");
    open_on(&f);
    produce(&f);
    kill_store(&f, disk);
    fs_sim_die(disk);
    open_on(&f);
    assert_int_equal(drops, 0);
    assert_false(store_lost_power(f.s));
    fixture_close(&f);
    conf_free(&store_conf_table, &f.conf);
    fs_sim_free(disk);
}

/* Pages that could not be written are clean, so the next sync would succeed without them. */
static void a_start_whose_sync_has_failed_makes_the_next_read_the_disk(void **state)
{
    struct fs_sim *disk = fs_sim_new(1);
    struct fs fs = *fs_sim_fs(disk);
    struct fixture f = {.fs = &fs};
    struct err err;
    fs.dontneed = count_drop;
    fixture_conf(&f.conf, "/store");
    open_on(&f);
    produce(&f);
    fixture_close(&f);
    fixture_open(&f, false);
    fs_sim_fail(disk, FS_SIM_SYNC, 1, EIO);
    assert_int_equal(store_mark_running(f.s, &err), -1);
    kill_store(&f, disk);
    fs_sim_die(disk);
    drops = 0;
    open_on(&f);
    assert_true(drops > 0);
    fixture_close(&f);
    conf_free(&store_conf_table, &f.conf);
    fs_sim_free(disk);
}

/* As after a restore with cp: the directory is whole, but only in memory. */
static void a_start_syncs_what_was_copied_into_the_store(void **state)
{
    for (uint64_t seed = 1; seed <= 20; seed++) {
        struct fs_sim *disk = fs_sim_new(seed);
        const struct fs *fs = fs_sim_fs(disk);
        struct fixture f = {.fs = fs};
        struct fs_stat st;
        fixture_conf(&f.conf, "/store");
        open_on(&f);
        produce(&f);
        fixture_close(&f);
        int fd = fs->open(fs, "/store/copied", FS_WRITE | FS_CREATE);
        assert_int_equal(fs_write_all(fs, fd, "whole", 5, 0), 0);
        fs->close(fs, fd);
        open_on(&f);
        kill_store(&f, disk);
        fs_sim_crash(disk);
        assert_int_equal(fs->stat(fs, "/store/copied", &st), 0);
        assert_int_equal(st.size, 5);
        conf_free(&store_conf_table, &f.conf);
        fs_sim_free(disk);
    }
}

static void index_all(struct fixture *f)
{
    while (indexer_step(f->s))
        continue;
}

static void a_stop_with_a_failed_write_loses_no_key(void **state)
{
    for (uint64_t n = 1; n <= 12; n++) {
        struct fs_sim *disk = fs_sim_new(n);
        bool dead = false;
        struct fixture f = {.fs = fs_sim_fs(disk), .events = {.arg = &dead, .fatal = on_fatal}};
        fixture_conf(&f.conf, "/store");
        open_on(&f);
        produce(&f);
        fixture_close(&f);
        fs_sim_clock(disk, f.fs->now_ms(f.fs) + 1000);
        open_on(&f);
        int64_t count = produce(&f);
        index_all(&f);
        fs_sim_fail(disk, FS_SIM_WRITE, n, ENOSPC);
        fixture_close(&f);
        fs_sim_fail(disk, FS_SIM_WRITE, 0, 0);
        open_on(&f);
        index_all(&f);
        for (int64_t i = 0, offset, time, last; i < count; i++) {
            char key[32];
            snprintf(key, sizeof key, "T-%" PRId64, i);
            assert_int_equal(store_query(f.s, STR_LIT("T"), str_from(key), 0, INT64_MAX, &offset, 1, &time, &last), 1);
        }
        fixture_close(&f);
        conf_free(&store_conf_table, &f.conf);
        fs_sim_free(disk);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_is_acknowledged_after_the_restart_survives),
        cmocka_unit_test(what_the_start_cuts_off_is_in_the_trash),
        cmocka_unit_test(the_error_of_the_last_run_does_not_fail_the_start),
        cmocka_unit_test(a_start_after_a_kill_keeps_the_page_cache),
        cmocka_unit_test(a_start_whose_sync_has_failed_makes_the_next_read_the_disk),
        cmocka_unit_test(a_start_syncs_what_was_copied_into_the_store),
        cmocka_unit_test(a_stop_with_a_failed_write_loses_no_key),
    };
    log_set_fd(-1); /* the failures are meant */
    return cmocka_run_group_tests(tests, NULL, NULL);
}
