/* Copies of a store directory, most of them made while somebody writes to it. */
#include "store/log/files.h"
#include "store/offline/backup.h"
#include "store/offline/check.h"
#include "unit/store/store_fixture.h"

#include <errno.h>
#include <pthread.h>

enum { QUEUES = 40, ROUNDS = 4, MESSAGES = 600, PUTS_MAX = 300 };

struct test {
    struct fixture f, copy;
    char to[300];
    _Atomic int64_t sent[QUEUES]; /* acknowledged messages of each topic */
    atomic_bool stop;
    int cleanings; /* that are still to overtake a backup */
};

static int setup(void **state)
{
    struct test *t = calloc(1, sizeof *t);
    fixture_make(&t->f);
    t->f.conf.sharedQueuesFrom = QUEUES / 2;
    t->f.conf.flushIntervalConsumeQueue = 5;
    t->f.conf.flushConsumeQueueThoroughInterval = 50;
    snprintf(t->to, sizeof t->to, "%s-copy", t->f.dir.path);
    *state = t;
    return 0;
}

static int teardown(void **state)
{
    struct test *t = *state;
    fixture_free(&t->f);
    assert_int_equal(fs_remove_tree(fs_real(), t->to), 0);
    free(t);
    return 0;
}

/* A message that a busy store refuses is sent with the next round. Runs on the writer's thread, too, where cmocka's assertions do not work. */
static void put_round(struct test *t)
{
    char topic[16];
    for (int q = 0; q < QUEUES; q++) {
        snprintf(topic, sizeof topic, "T%d", q);
        enum put_status status = fixture_put(&t->f, topic, 0, atomic_load(&t->sent[q]), NULL);
        if (status == PUT_OK)
            atomic_fetch_add(&t->sent[q], 1);
        else
            print_error("%s refused: %d\n", topic, status);
    }
}

/* As the timer does: in place, again and again. */
static void write_timercheck(struct test *t, uint8_t n)
{
    char path[400];
    uint8_t page[4096];
    snprintf(path, sizeof path, "%s/config/timercheck", t->f.dir.path);
    memset(page, n, sizeof page);
    int fd = t->f.fs->open(t->f.fs, path, FS_WRITE | FS_CREATE);
    if (fd < 0 || fs_write_all(t->f.fs, fd, page, sizeof page, 0))
        print_error("cannot write %s\n", path);
    t->f.fs->close(t->f.fs, fd);
}

static void *write_all_the_time(void *arg)
{
    struct test *t = arg;
    for (uint8_t n = 0; !atomic_load(&t->stop); n++) {
        if (atomic_load(&t->sent[0]) < PUTS_MAX)
            put_round(t);
        write_timercheck(t, n);
        thread_sleep_ms(1);
    }
    return NULL;
}

static void back_up(struct test *t, struct backup_report *r)
{
    struct err err = {0};
    const struct backup_options o = {.from = t->f.dir.path, .to = t->to};
    if (store_backup(fs_real(), &o, r, &err))
        fail_msg("%s", err.text);
}

static void print_problem(void *arg, const struct store_finding *f)
{
    if (f->problem)
        print_error("%s %s at %" PRId64 ": %s\n", f->part, f->where, f->offset, f->text);
}

static void expect_sound(const char *dir)
{
    struct err err = {0};
    struct store_report r;
    const struct store_check_options o = {
        .dir = dir, .index_slots = 1000, .index_entries = 4000, .finding = print_problem};
    assert_int_equal(store_check(fs_real(), &o, &r, &err), 0);
    assert_int_equal(r.problems, 0);
}

/* Opens the copy and reads what was acknowledged before it was made. */
static void expect_in_copy(struct test *t, const int64_t *sent)
{
    char topic[16];
    fixture_make(&t->copy);
    free(t->copy.conf.storePathRootDir);
    t->copy.conf.storePathRootDir = strdup(t->to);
    fixture_open(&t->copy, true);
    assert_false(store_lost_power(t->copy.s));
    for (int q = 0; q < QUEUES; q++) {
        snprintf(topic, sizeof topic, "T%d", q);
        fixture_expect(&t->copy, topic, 0, 0, sent[q]);
    }
    fixture_free(&t->copy);
    expect_sound(t->to);
}

static void copy_of_a_busy_store_has_what_was_acknowledged(void **state)
{
    struct test *t = *state;
    struct backup_report r;
    int64_t sent[QUEUES];
    pthread_t writer;
    char config[400];
    snprintf(config, sizeof config, "%s/config", t->f.dir.path);
    assert_int_equal(fs_mkdirs(fs_real(), config), 0);
    fixture_open(&t->f, true);
    assert_int_equal(pthread_create(&writer, NULL, write_all_the_time, t), 0);
    for (int i = 0; i < ROUNDS; i++) {
        thread_sleep_ms(30);
        for (int q = 0; q < QUEUES; q++)
            sent[q] = atomic_load(&t->sent[q]);
        back_up(t, &r);
        assert_true(r.live);
        expect_sound(t->to);
        expect_in_copy(t, sent);
        assert_int_equal(fs_remove_tree(fs_real(), t->to), 0);
    }
    atomic_store(&t->stop, true);
    pthread_join(writer, NULL);
}

static void fill_and_stop(struct test *t)
{
    fixture_open(&t->f, true);
    for (int i = 0; i < MESSAGES / QUEUES; i++)
        put_round(t);
    fixture_close(&t->f);
}

static void copy_of_a_stopped_store_starts_without_recovery(void **state)
{
    struct test *t = *state;
    struct backup_report r;
    char path[400];
    int64_t sent[QUEUES];
    t->f.conf.sharedQueuesFrom = -1;
    fill_and_stop(t);
    back_up(t, &r);
    assert_false(r.live);
    snprintf(path, sizeof path, "%s/abort", t->to);
    assert_false(fs_exists(fs_real(), path));
    for (int q = 0; q < QUEUES; q++)
        sent[q] = atomic_load(&t->sent[q]);
    expect_in_copy(t, sent);
}

static void a_queue_that_the_copy_has_lost_is_rebuilt(void **state)
{
    struct test *t = *state;
    struct backup_report r;
    char path[FS_PATH_SIZE];
    int64_t sent[QUEUES];
    t->f.conf.sharedQueuesFrom = -1;
    fill_and_stop(t);
    back_up(t, &r);
    assert_int_equal(fs_path(path, "%s/consumequeue/T0", t->to), 0);
    assert_int_equal(fs_remove_tree(fs_real(), path), 0);
    for (int q = 0; q < QUEUES; q++)
        sent[q] = atomic_load(&t->sent[q]);
    expect_in_copy(t, sent);
}

static void write_file(struct test *t, const char *name, const char *text)
{
    char path[400], parent[FS_PATH_SIZE];
    snprintf(path, sizeof path, "%s/%s", t->f.dir.path, name);
    assert_true(fs_parent(path, parent, sizeof parent));
    assert_int_equal(fs_mkdirs(fs_real(), parent), 0);
    assert_int_equal(fs_replace(fs_real(), path, text, strlen(text)), 0);
}

static bool copied(struct test *t, const char *name, const char *text)
{
    char path[400], *found;
    size_t n;
    snprintf(path, sizeof path, "%s/%s", t->to, name);
    if (fs_load(fs_real(), path, 1000, &found, &n))
        return text == NULL;
    bool same = text && strcmp(found, text) == 0;
    free(found);
    return same;
}

static struct clog_files *log_of(const char *store)
{
    struct clog_files *files;
    struct err err;
    char path[400];
    snprintf(path, sizeof path, "%s/commitlog", store);
    assert_int_equal(clog_files_open(&files, fs_real(), path, &err), 0);
    return files;
}

/* As the cleaner does: it stores messages in new log files and in a part, and deletes the old files. */
static void overtake(void *arg, int64_t done, int64_t total)
{
    struct test *t = arg;
    if (done == total || t->cleanings == 0)
        return;
    t->cleanings--;
    struct clog_files *old = log_of(t->f.dir.path);
    /* A pass over a log of two files is never overtaken, since the newest file stays. One filling may leave only two. */
    fill_and_stop(t);
    fill_and_stop(t);
    write_file(t, "retained/log/1", "saved");
    write_file(t, "compaction/saved", "saved");
    write_file(t, "config/delayOffset.json", "{}");
    for (size_t i = 0; i + 1 < clog_files_count(old); i++)
        assert_int_equal(fs_real()->unlink(fs_real(), clog_files_at(old, i)->path), 0);
    clog_files_close(old);
}

static int back_up_overtaken(struct test *t, int cleanings, struct err *err)
{
    const struct backup_options o = {.from = t->f.dir.path, .to = t->to, .arg = t, .progress = overtake};
    fill_and_stop(t);
    t->cleanings = cleanings;
    return store_backup(fs_real(), &o, &(struct backup_report){0}, err);
}

static void overtaken_copy_has_what_the_cleaner_has_moved(void **state)
{
    struct test *t = *state;
    struct err err = {0};
    assert_int_equal(back_up_overtaken(t, 1, &err), 0);
    struct clog_files *original = log_of(t->f.dir.path), *copy = log_of(t->to);
    assert_true(clog_files_min(original) > FIXTURE_SEGMENT);
    assert_int_equal(clog_files_min(copy), clog_files_min(original));
    assert_int_equal(clog_files_count(copy), clog_files_count(original));
    clog_files_close(original);
    clog_files_close(copy);
    assert_true(copied(t, "retained/log/1", "saved"));
    assert_true(copied(t, "compaction/saved", "saved"));
    assert_true(copied(t, "config/delayOffset.json", "{}"));
    expect_sound(t->to);
}

static void copy_that_never_catches_up_fails(void **state)
{
    struct test *t = *state;
    struct err err = {0};
    assert_int_equal(back_up_overtaken(t, 100, &err), -1);
    assert_non_null(strstr(err.text, "faster than it can be copied"));
    assert_false(fs_exists(fs_real(), t->to));
}

/* Changes the store once, just before a file whose path has `at` in it is opened. */
struct changing_fs {
    struct fs fs;
    struct test *t;
    const char *at;
    void (*change)(struct test *t);
};

static int open_while_changing(const struct fs *fs, const char *path, int flags)
{
    struct changing_fs *c = (struct changing_fs *)(uintptr_t)fs;
    if (c->at && strstr(path, c->at) && flags == FS_READ) {
        c->at = NULL;
        c->change(c->t);
    }
    return fs_real()->open(fs_real(), path, flags);
}

static void back_up_with_change(struct test *t, const char *at, void (*change)(struct test *t))
{
    struct err err = {0};
    struct changing_fs c = {*fs_real(), t, at, change};
    c.fs.open = open_while_changing;
    write_file(t, "commitlog/00000000000000000000", "x");
    if (store_backup(&c.fs, &(struct backup_options){.from = t->f.dir.path, .to = t->to}, &(struct backup_report){0},
                     &err))
        fail_msg("%s", err.text);
    assert_null(c.at);
}

static void remove_file(struct test *t, const char *name)
{
    char path[400];
    snprintf(path, sizeof path, "%s/%s", t->f.dir.path, name);
    assert_int_equal(fs_real()->unlink(fs_real(), path), 0);
}

static void evict_and_rewrite(struct test *t)
{
    remove_file(t, "retained/1-0");
    remove_file(t, "retained/log/1-0");
    write_file(t, "retained/log/2-1", "less");
    remove_file(t, "retained/log/2-0");
}

/* Consumers would wait for the part of such a footer. */
static void no_footer_is_left_without_its_part(void **state)
{
    struct test *t = *state;
    write_file(t, "retained/1-0", "footer");
    write_file(t, "retained/log/1-0", "part");
    write_file(t, "retained/log/2-0", "part");
    write_file(t, "retained/log/3-0.unfinished", "pa");
    back_up_with_change(t, "retained/log/", evict_and_rewrite);
    assert_true(copied(t, "retained/1-0", NULL));
    assert_true(copied(t, "retained/log/2-1", "less"));
    assert_true(copied(t, "retained/log/3-0.unfinished", NULL));
}

static void trim_queue(struct test *t)
{
    remove_file(t, "consumequeue/T/0/1");
    remove_file(t, "consumequeue/T/0/2");
}

static void queue_without_a_gap_if_files_go_meanwhile(void **state)
{
    struct test *t = *state;
    write_file(t, "consumequeue/T/0/1", "old");
    write_file(t, "consumequeue/T/0/2", "old");
    write_file(t, "consumequeue/T/0/3", "new");
    back_up_with_change(t, "consumequeue/T/0/2", trim_queue);
    assert_true(copied(t, "consumequeue/T/0/1", NULL));
    assert_true(copied(t, "consumequeue/T/0/3", "new"));
}

#define COMPACTED_QUEUE "compaction/compactionCq/T/0/00000000000000000000"
#define COMPACTED_LOG   "compaction/compactionLog/T/0/00000000000000000000"

/* Between the queue files and the log files, a compaction replaces both under the same names. */
static void compact(struct test *t)
{
    write_file(t, COMPACTED_QUEUE, "new queue");
    write_file(t, COMPACTED_LOG, "new log");
}

static void refuses_a_store_whose_log_is_elsewhere(void **state)
{
    struct test *t = *state;
    struct backup_report r;
    struct err err = {0};
    char log[400];
    fill_and_stop(t);
    write_file(t, "config/topics.json", "{}");
    snprintf(log, sizeof log, "%s/commitlog", t->f.dir.path);
    assert_int_equal(fs_remove_tree(fs_real(), log), 0);
    assert_int_equal(store_backup(fs_real(), &(struct backup_options){.from = t->f.dir.path, .to = t->to}, &r, &err),
                     -1);
    assert_non_null(strstr(err.text, "--commitlog"));
    assert_int_equal(fs_mkdirs(fs_real(), log), 0);
    assert_int_equal(store_backup(fs_real(), &(struct backup_options){.from = t->f.dir.path, .to = t->to}, &r, &err),
                     -1);
    assert_non_null(strstr(err.text, "--commitlog"));
}

static void files_of_a_compacted_queue_belong_together(void **state)
{
    struct test *t = *state;
    write_file(t, COMPACTED_QUEUE, "old");
    write_file(t, COMPACTED_LOG, "old");
    write_file(t, "compaction/compactionCq/T/0/00000000000000001000", "last");
    write_file(t, "compaction/compactionLog/T/0/00000000000000001000", "last");
    back_up_with_change(t, COMPACTED_LOG, compact);
    assert_true(copied(t, COMPACTED_QUEUE, "new queue"));
    assert_true(copied(t, COMPACTED_LOG, "new log"));
}

/* Between two reads of the timer wheel one of its slots changes, each time another one. */
struct timing_fs {
    struct fs fs;
    int wheel;
    int64_t slot;
};

enum { WHEEL_SIZE = 1 << 20, WHEEL_STEP = 65536 + 32 };

static int open_wheel(const struct fs *fs, const char *path, int flags)
{
    int fd = fs_real()->open(fs_real(), path, flags);
    if (strstr(path, "timerwheel") && flags == FS_READ)
        ((struct timing_fs *)(uintptr_t)fs)->wheel = fs_real()->open(fs_real(), path, FS_WRITE);
    return fd;
}

static ssize_t read_while_timing(const struct fs *fs, int fd, void *buf, size_t n, int64_t offset)
{
    struct timing_fs *f = (struct timing_fs *)(uintptr_t)fs;
    if (f->wheel >= 0) {
        f->slot += WHEEL_STEP;
        assert_int_equal(fs_write_all(fs_real(), f->wheel, &f->slot, sizeof f->slot, f->slot % WHEEL_SIZE), 0);
    }
    return fs_real()->pread(fs_real(), fd, buf, n, offset);
}

static void wheel_of_a_busy_timer_is_copied(void **state)
{
    struct test *t = *state;
    struct backup_report r;
    struct err err = {0};
    struct timing_fs f = {*fs_real(), -1, 0};
    char *wheel = calloc(1, WHEEL_SIZE + 1);
    const struct backup_options o = {.from = t->f.dir.path, .to = t->to};
    f.fs.open = open_wheel;
    f.fs.pread = read_while_timing;
    memset(wheel, 'w', WHEEL_SIZE);
    write_file(t, "commitlog/00000000000000000000", "x");
    write_file(t, "timerwheel", wheel);
    free(wheel);
    if (store_backup(&f.fs, &o, &r, &err))
        fail_msg("%s", err.text);
    assert_true(f.slot > 0);
    fs_real()->close(fs_real(), f.wheel);
}

static void copy_of_a_machine_begins_a_new_cluster(void **state)
{
    struct test *t = *state;
    struct backup_report r;
    write_file(t, "broker-a/commitlog/00000000000000000000", "x");
    write_file(t, "broker-b/commitlog/00000000000000000000", "y");
    write_file(t, "broker-b/config/topics.json", "{}");
    write_file(t, "broker-b/brokerIdentity", "DefaultCluster#broker-b#2");
    write_file(t, "broker-b/epochFileCheckpoint", "1\n0\n7-0\n");
    write_file(t, "namesrv/kvConfig.json", "{}");
    write_file(t, "controller/n0/log", "z");
    back_up(t, &r);
    assert_int_equal(r.stores, 2);
    assert_true(copied(t, "broker-a/commitlog/00000000000000000000", "x"));
    assert_true(copied(t, "broker-b/commitlog/00000000000000000000", "y"));
    assert_true(copied(t, "broker-b/config/topics.json", "{}"));
    assert_true(copied(t, "broker-b/brokerIdentity", NULL));
    assert_true(copied(t, "broker-b/epochFileCheckpoint", "1\n0\n1-0\n"));
    assert_true(copied(t, "broker-a/epochFileCheckpoint", NULL));
    assert_true(copied(t, "namesrv/kvConfig.json", "{}"));
    assert_true(copied(t, "controller/n0/log", NULL));
}

static void the_home_of_a_former_single_server_gets_a_folder(void **state)
{
    struct test *t = *state;
    struct backup_report r;
    write_file(t, "commitlog/00000000000000000000", "a");
    write_file(t, "config/topics.json", "{}");
    write_file(t, "brokerIdentity", "DefaultCluster#broker-a#1");
    write_file(t, "namesrv/kvConfig.json", "{}");
    write_file(t, "broker-b/commitlog/00000000000000000000", "b");
    back_up(t, &r);
    assert_int_equal(r.stores, 2);
    assert_true(copied(t, "broker-a/commitlog/00000000000000000000", "a"));
    assert_true(copied(t, "broker-a/config/topics.json", "{}"));
    assert_true(copied(t, "broker-b/commitlog/00000000000000000000", "b"));
    assert_true(copied(t, "namesrv/kvConfig.json", "{}"));
    assert_true(copied(t, "commitlog/00000000000000000000", NULL));
}

static void commit_logs_elsewhere_are_copied_too(void **state)
{
    struct test *t = *state;
    struct backup_report r;
    struct err err = {0};
    char logs[600];
    const char *root = t->f.dir.path;
    write_file(t, "broker-a/checkpoint", "");
    write_file(t, "broker-a/config/topics.json", "{}");
    write_file(t, "controller/one/broker-a/00000000000000000000", "x");
    write_file(t, "controller/two/broker-a/00000000000000000001", "y");
    snprintf(logs, sizeof logs, "%s/controller/one, %s/controller/two", root, root);
    const struct backup_options o = {.from = root, .to = t->to, .commitlog = logs};
    assert_int_equal(store_backup(fs_real(), &o, &r, &err), 0);
    assert_int_equal(r.stores, 1);
    assert_true(copied(t, "broker-a/commitlog/00000000000000000000", "x"));
    assert_true(copied(t, "broker-a/commitlog/00000000000000000001", "y"));
}

static void refuses_what_is_not_a_store(void **state)
{
    struct test *t = *state;
    struct backup_report r;
    struct err err = {0};
    const struct backup_options o = {.from = t->f.dir.path, .to = t->to},
                                again = {.from = t->f.dir.path, .to = t->f.dir.path};
    assert_int_equal(store_backup(fs_real(), &o, &r, &err), -1);
    assert_non_null(strstr(err.text, "there is no commit log in"));
    assert_false(fs_exists(fs_real(), t->to));
    assert_int_equal(store_backup(fs_real(), &again, &r, &err), -1);
    assert_int_equal(err.code, EEXIST);
}

/* A mounted bucket, which reports a failed upload of the first log file in only one of the two calls. */
static struct {
    int fd, sync_error, close_error;
} bucket;

static int bucket_open(const struct fs *fs, const char *path, int flags)
{
    int fd = fs_real()->open(fs, path, flags);
    if (strstr(path, ".unfinished/commitlog/00000000000000000000"))
        bucket.fd = fd;
    return fd;
}

static int bucket_sync(const struct fs *fs, int fd)
{
    return fd == bucket.fd ? bucket.sync_error : fs_real()->datasync(fs, fd);
}

static int bucket_close(const struct fs *fs, int fd)
{
    int r = fs_real()->close(fs, fd);
    if (fd != bucket.fd)
        return r;
    bucket.fd = -1;
    return bucket.close_error;
}

static void a_failed_upload_fails_the_backup(void **state)
{
    static const int errors[][2] = {{-EIO, 0}, {0, -EIO}, {0, -ENOENT}};
    struct test *t = *state;
    const struct backup_options o = {.from = t->f.dir.path, .to = t->to};
    struct fs fs = *fs_real();
    fs.open = bucket_open;
    fs.datasync = bucket_sync;
    fs.close = bucket_close;
    fixture_open(&t->f, false);
    assert_int_equal(fixture_put(&t->f, "T", 0, 0, NULL), PUT_OK);
    for (size_t i = 0; i < sizeof errors / sizeof errors[0]; i++) {
        struct backup_report r;
        struct err err = {0};
        bucket.fd = -1;
        bucket.sync_error = errors[i][0];
        bucket.close_error = errors[i][1];
        assert_int_equal(store_backup(&fs, &o, &r, &err), -1);
        assert_non_null(strstr(err.text, "cannot write"));
        assert_false(fs_exists(fs_real(), t->to));
    }
}

int main(void)
{
#define T(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
    const struct CMUnitTest tests[] = {
        T(copy_of_a_busy_store_has_what_was_acknowledged),
        T(copy_of_a_stopped_store_starts_without_recovery),
        T(a_queue_that_the_copy_has_lost_is_rebuilt),
        T(overtaken_copy_has_what_the_cleaner_has_moved),
        T(copy_that_never_catches_up_fails),
        T(no_footer_is_left_without_its_part),
        T(queue_without_a_gap_if_files_go_meanwhile),
        T(copy_of_a_machine_begins_a_new_cluster),
        T(the_home_of_a_former_single_server_gets_a_folder),
        T(commit_logs_elsewhere_are_copied_too),
        T(a_failed_upload_fails_the_backup),
        T(refuses_what_is_not_a_store),
        T(refuses_a_store_whose_log_is_elsewhere),
        T(files_of_a_compacted_queue_belong_together),
        T(wheel_of_a_busy_timer_is_copied),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
