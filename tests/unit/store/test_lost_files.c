/* Another program removes or moves files of an open store: nothing is accepted that the next start would not find. */
#include "unit/store/store_fixture.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>

static char fatal[2 * FS_PATH_SIZE];

static void note_fatal(void *arg, const char *text)
{
    snprintf(fatal, sizeof fatal, "%s", text);
}

static void ignore(enum log_level level, const char *text)
{
}

static void make(struct fixture *f, int flush)
{
    struct err err;
    fixture_make(f);
    log_set_sink(ignore);
    fatal[0] = '\0';
    f->events.fatal = note_fatal;
    f->conf.flushDiskType = flush;
    fixture_open(f, false); /* the tests call the steps of the threads */
    assert_int_equal(store_mark_running(f->s, &err), 0);
}

static const char *in(const struct fixture *f, const char *name)
{
    static char path[2][FS_PATH_SIZE];
    static int next;
    char *out = path[next++ % 2];
    assert_int_equal(fs_path(out, "%s/%s", f->dir.path, name), 0);
    return out;
}

static void puts_one(struct fixture *f, int64_t n, enum put_status want)
{
    assert_int_equal(fixture_put(f, "T", 0, n, NULL), want);
}

static void stopped_because_of(struct fixture *f, const char *name)
{
    assert_non_null(strstr(fatal, in(f, name)));
    assert_non_null(strstr(fatal, "was removed, moved or replaced"));
    assert_non_null(store_not_writable(f->s));
    puts_one(f, 100, PUT_SERVICE_NOT_AVAILABLE);
}

#define FIRST  "commitlog/00000000000000000000"
#define SECOND "commitlog/00000000000000065536"

static void a_message_in_a_file_without_a_name_is_not_acknowledged(void **state)
{
    struct fixture f;
    make(&f, FLUSH_SYNC);
    puts_one(&f, 0, PUT_OK);
    assert_int_equal(f.fs->unlink(f.fs, in(&f, FIRST)), 0);
    puts_one(&f, 1, PUT_FLUSH_DISK_TIMEOUT);
    stopped_because_of(&f, FIRST);
    fixture_free(&f);
}

static void an_idle_log_is_watched(void **state)
{
    struct fixture f;
    make(&f, FLUSH_ASYNC);
    preparer_step(f.s);
    assert_string_equal(fatal, "");
    assert_int_equal(f.fs->unlink(f.fs, in(&f, FIRST)), 0);
    preparer_step(f.s);
    stopped_because_of(&f, FIRST);
    fixture_free(&f);
}

/* A Java broker that is started by mistake does that. */
static void the_next_file_is_made_again(void **state)
{
    struct fixture f;
    int64_t n = 0;
    make(&f, FLUSH_ASYNC);
    preparer_step(f.s);
    assert_int_equal(f.fs->unlink(f.fs, in(&f, SECOND)), 0);
    preparer_step(f.s);
    assert_true(fs_exists(f.fs, in(&f, SECOND)));
    while (clog_segments(f.s->log) < 3)
        puts_one(&f, n++, PUT_OK);
    flusher_step(f.s);
    assert_string_equal(fatal, "");
    fixture_close(&f);
    fixture_open(&f, false);
    fixture_expect(&f, "T", 0, 0, n);
    fixture_free(&f);
}

static void a_moved_folder_is_noticed(void **state)
{
    struct fixture f;
    make(&f, FLUSH_ASYNC);
    puts_one(&f, 0, PUT_OK);
    assert_int_equal(f.fs->rename(f.fs, in(&f, "commitlog"), in(&f, "old")), 0);
    assert_int_equal(f.fs->mkdir(f.fs, in(&f, "commitlog")), 0);
    preparer_step(f.s);
    stopped_because_of(&f, FIRST);
    fixture_free(&f);
}

/* The cleaner removes files, too. */
static void expired_files_are_no_loss(void **state)
{
    struct fixture f;
    make(&f, FLUSH_ASYNC);
    for (int64_t n = 0; clog_segments(f.s->log) < 4; n++)
        puts_one(&f, n, PUT_OK);
    checkpointer_step(f.s, true);
    assert_int_equal(clog_remove_first(f.s->log), 1);
    flusher_step(f.s);
    assert_int_equal(clog_remove_first(f.s->log), 1);
    queues_truncate_front(f.s, clog_min(f.s->log));
    preparer_step(f.s);
    checkpointer_step(f.s, true);
    assert_string_equal(fatal, "");
    fixture_free(&f);
}

static int64_t ahead_ms;

static int64_t wrong_now(const struct fs *fs)
{
    return fs_real()->now_ms(fs) + ahead_ms;
}

static int half_full(const struct fs *fs, const char *path, int64_t *total, int64_t *usable)
{
    *total = INT64_C(1) << 40;
    *usable = *total / 2;
    return 0;
}

static void clean(struct fixture *f)
{
    f->s->cleaner.last_clean_ms = 1;
    clean_step(f->s);
}

/* A clock that is days ahead for some minutes does not take the whole log with it. */
static void a_clock_that_jumps_deletes_nothing(void **state)
{
    struct fixture f;
    struct fs fs = *fs_real();
    struct err err;
    fs.now_ms = wrong_now;
    fs.space = half_full;
    ahead_ms = 0;
    fixture_make(&f);
    f.fs = &fs;
    assert_int_equal(conf_set(&store_conf_table, &f.conf, STR_LIT("deleteWhen"),
                              STR_LIT("0;1;2;3;4;5;6;7;8;9;10;11;12;13;14;15;16;17;18;19;20;21;22;23"), &err),
                     0);
    f.conf.deleteCommitLogFilesInterval = 0;
    fixture_open(&f, false);
    for (int64_t n = 0; clog_segments(f.s->log) < 4; n++)
        puts_one(&f, n, PUT_OK);
    flusher_step(f.s);
    clean(&f);
    ahead_ms = 100 * INT64_C(24) * 3600 * 1000;
    clean(&f);
    assert_int_equal(clog_min(f.s->log), 0);
    store_age_resume(f.s); /* so it was right */
    clean(&f);
    assert_int_equal(clog_segments(f.s->log), 1);
    fixture_free(&f);
}

/* The clock was ahead when the first file was written: it goes with those behind it. */
static void a_file_from_the_future_expires(void **state)
{
    struct fixture f;
    const struct timespec old[2] = {{.tv_sec = 1}, {.tv_sec = 1}},
                          future[2] = {{.tv_sec = 1u << 31}, {.tv_sec = 1u << 31}};
    make(&f, FLUSH_ASYNC);
    for (int64_t n = 0; clog_segments(f.s->log) < 4; n++)
        puts_one(&f, n, PUT_OK);
    flusher_step(f.s);
    checkpointer_step(f.s, true);
    assert_int_equal(utimensat(AT_FDCWD, in(&f, FIRST), future, 0), 0);
    assert_int_equal(utimensat(AT_FDCWD, in(&f, SECOND), old, 0), 0);
    store_clean_now(f.s);
    clean(&f);
    assert_true(clog_min(f.s->log) >= 2 * FIXTURE_SEGMENT); /* more on a disk that is nearly full */
    fixture_free(&f);
}

/* Cleaning begins a minute after the start; an administrator who asks for it does not wait for that. */
static void a_request_deletes_expired_files_at_once(void **state)
{
    struct fixture f;
    const struct timespec old[2] = {{.tv_sec = 1}, {.tv_sec = 1}};
    make(&f, FLUSH_ASYNC);
    for (int64_t n = 0; clog_segments(f.s->log) < 3; n++)
        puts_one(&f, n, PUT_OK);
    flusher_step(f.s);
    checkpointer_step(f.s, true);
    assert_int_equal(utimensat(AT_FDCWD, in(&f, FIRST), old, 0), 0);
    clean_step(f.s);
    assert_int_equal(clog_min(f.s->log), 0);
    store_clean_now(f.s);
    clean_step(f.s);
    assert_true(clog_min(f.s->log) > 0);
    fixture_free(&f);
}

/* By somebody who needs their room. */
static void the_oldest_files_may_be_deleted(void **state)
{
    struct fixture f;
    int64_t n = 0;
    make(&f, FLUSH_ASYNC);
    while (clog_segments(f.s->log) < 4)
        puts_one(&f, n++, PUT_OK);
    flusher_step(f.s);
    assert_int_equal(f.fs->unlink(f.fs, in(&f, FIRST)), 0);
    assert_int_equal(f.fs->unlink(f.fs, in(&f, SECOND)), 0);
    clean(&f);
    assert_int_equal(clog_min(f.s->log), 0); /* they may have been moved away for a moment */
    f.s->cleaner.missing_since -= 60000;
    clean(&f);
    assert_int_equal(clog_min(f.s->log), 2 * FIXTURE_SEGMENT);
    assert_string_equal(fatal, "");
    int64_t first = cq_min(store_queue(f.s, STR_LIT("T"), 0, false));
    assert_true(first > 0);
    fixture_expect(&f, "T", 0, first, n);
    fixture_free(&f);
}

static void lost_queues_are_rebuilt(void **state)
{
    static const char *const removed[] = {"consumequeue", "consumequeue/T"};
    for (int i = 0; i < 2; i++) {
        struct fixture f;
        make(&f, FLUSH_ASYNC);
        for (int64_t n = 0; n < 500; n++)
            puts_one(&f, n, PUT_OK);
        assert_int_equal(fixture_put(&f, "other", 0, 0, NULL), PUT_OK);
        flusher_step(f.s);
        checkpointer_step(f.s, true);
        puts_one(&f, 500, PUT_OK);
        checkpointer_step(f.s, true);
        assert_string_equal(fatal, "");
        assert_int_equal(fs_remove_tree(f.fs, in(&f, removed[i])), 0);
        checkpointer_step(f.s, true);
        assert_non_null(strstr(fatal, "the next start rebuilds"));
        fixture_close(&f);
        fixture_open(&f, false);
        fixture_expect(&f, "T", 0, 0, 501);
        fixture_expect(&f, "other", 0, 0, 1);
        fixture_free(&f);
    }
}

static void the_lock_holds_without_its_file(void **state)
{
    struct fixture f;
    struct store *second;
    struct err err;
    make(&f, FLUSH_ASYNC);
    for (int i = 0; i < 2; i++) {
        assert_int_equal(f.fs->unlink(f.fs, in(&f, "lock")), 0);
        assert_int_equal(store_open(&second, &f.conf, f.fs, &f.events, &err), -1);
        assert_int_equal(err.code, EAGAIN);
        if (i == 1) /* else it left a file that nobody has locked */
            assert_int_equal(f.fs->unlink(f.fs, in(&f, "lock")), 0);
        preparer_step(f.s);
        /* A Java broker looks at the file only. */
        int fd = f.fs->open(f.fs, in(&f, "lock"), FS_WRITE);
        assert_true(fd >= 0);
        assert_int_equal(f.fs->lock(f.fs, fd), -EAGAIN);
        f.fs->close(f.fs, fd);
    }
    assert_string_equal(fatal, "");
    /* It was started before the file was made again. */
    assert_int_equal(f.fs->unlink(f.fs, in(&f, "lock")), 0);
    int fd = f.fs->open(f.fs, in(&f, "lock"), FS_WRITE | FS_CREATE);
    assert_int_equal(f.fs->lock(f.fs, fd), 0);
    preparer_step(f.s);
    assert_non_null(strstr(fatal, "another broker was started"));
    f.fs->close(f.fs, fd);
    fixture_free(&f);
}

static void the_abort_file_is_made_again(void **state)
{
    struct fixture f;
    make(&f, FLUSH_ASYNC);
    assert_int_equal(f.fs->unlink(f.fs, in(&f, "abort")), 0);
    preparer_step(f.s);
    assert_true(fs_exists(f.fs, in(&f, "abort")));
    fixture_close(&f);
    assert_false(fs_exists(f.fs, in(&f, "abort")));
    fixture_free(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_message_in_a_file_without_a_name_is_not_acknowledged),
        cmocka_unit_test(an_idle_log_is_watched),
        cmocka_unit_test(the_next_file_is_made_again),
        cmocka_unit_test(a_moved_folder_is_noticed),
        cmocka_unit_test(expired_files_are_no_loss),
        cmocka_unit_test(a_clock_that_jumps_deletes_nothing),
        cmocka_unit_test(a_file_from_the_future_expires),
        cmocka_unit_test(a_request_deletes_expired_files_at_once),
        cmocka_unit_test(the_oldest_files_may_be_deleted),
        cmocka_unit_test(lost_queues_are_rebuilt),
        cmocka_unit_test(the_lock_holds_without_its_file),
        cmocka_unit_test(the_abort_file_is_made_again),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
