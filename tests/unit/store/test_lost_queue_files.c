/* Files of a consume queue that are removed, emptied, shortened or zeroed are rebuilt from the log. */
#include "unit/store/store_fixture.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "os/thread.h"
#include "store/deletion.h"
#include "store/offline/repair.h"
#include "store/read/tier_hook.h"
#include "store/replica.h"

enum { PER_FILE = 100, FILES = 5, MESSAGES = 450 };
enum harm { REMOVED, EMPTIED, SHORTENED, ZEROED, HARMS };
enum moment { STOPPED, KILLED, RUNNING, MOMENTS };

static bool is_batch(void *batch, struct str topic)
{
    return batch && str_eqz(topic, "T");
}

static void make(struct fixture *f, bool batch)
{
    fixture_make(f);
    log_set_fd(-1); /* the reports are meant */
    f->conf.mappedFileSizeConsumeQueue = PER_FILE * CQ_ENTRY_SIZE;
    f->conf.mapperFileSizeBatchConsumeQueue = PER_FILE * CQ_BATCH_ENTRY_SIZE;
    f->events = (struct store_events){.arg = batch ? f : NULL, .batch_topic = is_batch};
    fixture_open(f, false);
    for (int64_t n = 0; n < MESSAGES; n++)
        assert_int_equal(fixture_put(f, "T", 0, n, NULL), PUT_OK);
    for (int64_t n = 0; n < 10; n++) /* so that the newest record says nothing about T */
        assert_int_equal(fixture_put(f, "Other", 0, n, NULL), PUT_OK);
    fixture_close(f);
}

static void harm(struct fixture *f, int file, enum harm how)
{
    static const uint8_t zeros[PER_FILE * CQ_BATCH_ENTRY_SIZE];
    char path[FS_PATH_SIZE];
    int size = PER_FILE * (f->events.arg ? CQ_BATCH_ENTRY_SIZE : CQ_ENTRY_SIZE);
    assert_int_equal(
        fs_path(path, "%s/%sconsumequeue/T/0/%020d", f->dir.path, f->events.arg ? "batch" : "", file * size), 0);
    int fd = open(path, O_WRONLY);
    assert_true(fd >= 0);
    if (how == REMOVED)
        thread_sleep_ms(12); /* file times are coarse */
    if (how == ZEROED)
        assert_int_equal(write(fd, zeros, (size_t)size), size);
    else
        assert_int_equal(how == REMOVED ? unlink(path) : ftruncate(fd, how == EMPTIED ? 0 : size / 4), 0);
    close(fd);
}

static void expect_all(struct fixture *f, int64_t end)
{
    struct cq *q = store_queue(f->s, STR_LIT("T"), 0, false);
    assert_int_equal(cq_min(q), 0);
    assert_int_equal(cq_max(q), end);
    fixture_expect(f, "T", 0, 0, end);
}

static void mark_killed(struct fixture *f)
{
    char path[FS_PATH_SIZE];
    assert_int_equal(fs_path(path, "%s/abort", f->dir.path), 0);
    assert_int_equal(fs_replace(f->fs, path, "1", 1), 0);
}

static void try_one(bool batch, int file, enum harm how, enum moment when)
{
    struct fixture f;
    print_message("batch %d, file %d, harm %d, moment %d\n", batch, file, how, when);
    make(&f, batch);
    if (when == RUNNING)
        fixture_open(&f, false);
    harm(&f, file, how);
    if (when == KILLED)
        mark_killed(&f);
    if (when != RUNNING)
        fixture_open(&f, false);
    expect_all(&f, MESSAGES);
    assert_int_equal(fixture_put(&f, "T", 0, MESSAGES, NULL), PUT_OK);
    fixture_close(&f);
    fixture_open(&f, false);
    expect_all(&f, MESSAGES + 1);
    assert_int_equal(f.s->stats.mended, 0); /* it was written to the disk */
    fixture_free(&f);
}

static void try_all(bool batch)
{
    for (int file = 0; file < FILES; file += 2)
        for (enum harm how = 0; how < HARMS; how++)
            for (enum moment when = 0; when < MOMENTS; when++)
                /* A crash leaves a last file of zeros, too, if its entries were not written yet. */
                if (!(file == FILES - 1 && how == ZEROED && when == KILLED))
                    try_one(batch, file, how, when);
}

static void first_middle_and_last_file(void **state)
{
    try_all(false);
}

static void files_of_a_batch_queue(void **state)
{
    try_all(true);
}

static void all_files(void **state)
{
    struct fixture f;
    make(&f, false);
    for (int file = 0; file < FILES; file++)
        harm(&f, file, REMOVED);
    fixture_open(&f, false);
    expect_all(&f, MESSAGES);
    fixture_free(&f);
}

static void zero_the_end(struct fixture *f, const char *folder)
{
    enum { LOST = 10 };
    const int size = f->events.arg ? CQ_BATCH_ENTRY_SIZE : CQ_ENTRY_SIZE, last = (FILES - 1) * PER_FILE;
    char path[FS_PATH_SIZE];
    assert_int_equal(fs_path(path, "%s/%020d", folder, last * size), 0);
    int fd = f->fs->open(f->fs, path, FS_WRITE);
    assert_int_equal(fs_write_zeros(f->fs, fd, (MESSAGES - LOST - last) * size, LOST * size), 0);
    f->fs->close(f->fs, fd);
}

static void remove_the_folder(struct fixture *f, const char *folder)
{
    assert_int_equal(fs_remove_tree(f->fs, folder), 0);
    assert_false(fs_exists(f->fs, folder));
}

static void lose_without_trace(struct fixture *f, bool whole_folder)
{
    char folder[FS_PATH_SIZE];
    assert_int_equal(fs_path(folder, "%s/%sconsumequeue/T/0", f->dir.path, f->events.arg ? "batch" : ""), 0);
    (whole_folder ? remove_the_folder : zero_the_end)(f, folder);
}

static void losses_that_leave_no_trace(void **state)
{
    for (int i = 0; i < 8; i++) {
        const bool batch = i & 1, whole_folder = i & 2, killed = i & 4;
        struct fixture f;
        make(&f, batch);
        fixture_open(&f, false); /* a run without messages must not forget the ends */
        fixture_close(&f);
        if (killed)
            mark_killed(&f);
        lose_without_trace(&f, whole_folder);
        fixture_open(&f, false);
        expect_all(&f, MESSAGES);
        assert_int_equal(fixture_put(&f, "T", 0, MESSAGES, NULL), PUT_OK);
        expect_all(&f, MESSAGES + 1);
        fixture_free(&f);
    }
}

static void move_t_out_of_the_log(struct fixture *f)
{
    fixture_open(f, false);
    const int64_t t_ends = cq_last_end(store_queue(f->s, STR_LIT("T"), 0, false));
    for (int64_t n = 10; clog_max(f->s->log) < t_ends + 2 * clog_segment_size(f->s->log); n++)
        assert_int_equal(fixture_put(f, "Other", 0, n, NULL), PUT_OK);
    flusher_step(f->s);
    checkpointer_step(f->s, true);
    while (clog_min(f->s->log) < t_ends)
        assert_int_equal(clog_remove_first(f->s->log), 1);
    fixture_close(f);
}

/* Consumers and the retained copies know these offsets, although the log does not. */
static void offsets_of_messages_that_left_the_log_are_not_used_again(void **state)
{
    for (int i = 0; i < 8; i++) {
        const bool batch = i & 1, whole_folder = i & 2, killed = i & 4;
        struct fixture f;
        make(&f, batch);
        move_t_out_of_the_log(&f);
        if (killed)
            mark_killed(&f);
        lose_without_trace(&f, whole_folder);
        for (int64_t end = MESSAGES; end < MESSAGES + 2; end++) {
            fixture_open(&f, false);
            store_queue_begins(f.s, store_queue(f.s, STR_LIT("T"), 0, false), end); /* as the retained copies do */
            fixture_close(&f);
            fixture_open(&f, false);
            struct cq *q = store_queue(f.s, STR_LIT("T"), 0, false);
            assert_int_equal(cq_min(q), MESSAGES);
            assert_true(cq_has_files(q));
            assert_int_equal(cq_max(q), end);
            assert_int_equal(fixture_put(&f, "T", 0, end, NULL), PUT_OK);
            fixture_expect(&f, "T", 0, MESSAGES, end + 1);
            fixture_close(&f);
        }
        fixture_free(&f);
    }
}

/* The checkpoint of a running store vouches for no entry of a message that is not synced yet. */
static void a_queue_in_use_loses_its_folder_in_a_crash(void **state)
{
    struct fixture f;
    make(&f, false);
    f.conf.flushDiskType = FLUSH_ASYNC;
    fixture_open(&f, false);
    assert_int_equal(fixture_put(&f, "T", 0, MESSAGES, NULL), PUT_OK);
    checkpointer_step(f.s, true);
    assert_true(f.s->ckpt.log_mark < clog_max(f.s->log));
    store_die(f.s, "a crash", EIO);
    fixture_close(&f);
    lose_without_trace(&f, true);
    fixture_open(&f, false);
    expect_all(&f, MESSAGES + 1);
    fixture_free(&f);
}

static void entries_that_were_not_visible_at_the_stop(void **state)
{
    enum { UNCONFIRMED = 10 };
    struct fixture f;
    make(&f, false);
    fixture_open(&f, false);
    store_confirm(f.s, clog_max(f.s->log)); /* as on a replica, which learns later what the others have */
    for (int64_t n = MESSAGES; n < MESSAGES + UNCONFIRMED; n++)
        assert_int_equal(fixture_put(&f, "T", 0, n, NULL), PUT_OK);
    assert_int_equal(fixture_put(&f, "Other", 0, 10, NULL), PUT_OK);
    flusher_step(f.s);
    assert_int_equal(cq_max(store_queue(f.s, STR_LIT("T"), 0, false)), MESSAGES);
    fixture_close(&f);
    char path[FS_PATH_SIZE];
    assert_int_equal(fs_path(path, "%s/consumequeue/T/0/%020d", f.dir.path, (FILES - 1) * PER_FILE * CQ_ENTRY_SIZE), 0);
    int fd = f.fs->open(f.fs, path, FS_WRITE);
    assert_int_equal(fs_write_zeros(f.fs, fd, MESSAGES % PER_FILE * CQ_ENTRY_SIZE, UNCONFIRMED * CQ_ENTRY_SIZE), 0);
    f.fs->close(f.fs, fd);
    fixture_open(&f, false);
    expect_all(&f, MESSAGES + UNCONFIRMED);
    fixture_free(&f);
}

static void a_rebuild_on_request_keeps_the_saved_ends(void **state)
{
    struct fixture f;
    struct err err;
    make(&f, false);
    move_t_out_of_the_log(&f);
    lose_without_trace(&f, false);
    assert_int_equal(store_rebuild_at_start(f.fs, f.dir.path, &err), 0);
    fixture_open(&f, false);
    assert_int_equal(cq_max(store_queue(f.s, STR_LIT("T"), 0, false)), MESSAGES);
    fixture_free(&f);
}

/* Java deletes a topic by removing its folder, and changes the times in the checkpoint. */
static void a_topic_that_java_has_deleted_stays_deleted(void **state)
{
    struct fixture f;
    struct checkpoint c;
    struct err err;
    char path[FS_PATH_SIZE];
    make(&f, false);
    lose_without_trace(&f, true);
    assert_int_equal(fs_path(path, "%s/checkpoint", f.dir.path), 0);
    assert_int_equal(checkpoint_read(&c, f.fs, path, &err), 0);
    c.have_marks = false;
    assert_int_equal(checkpoint_write(&c, f.fs, path, &err), 0);
    for (int start = 0; start < 2; start++) {
        fixture_open(&f, false);
        assert_null(store_queue(f.s, STR_LIT("T"), 0, false));
        fixture_close(&f);
    }
    fixture_free(&f);
}

static void a_deleted_queue_is_not_a_lost_one(void **state)
{
    struct fixture f;
    struct err err;
    make(&f, false);
    move_t_out_of_the_log(&f);
    fixture_open(&f, false);
    f.s->checkpointer.ends_due_ms = INT64_MAX; /* as with many queues: the saved ends still have T */
    assert_int_equal(store_delete(f.s, DELETION_TOPIC, &STR_LIT("T"), 1, &err), 0);
    flusher_step(f.s);
    checkpointer_step(f.s, true);
    store_die(f.s, "a crash", EIO);
    fixture_close(&f);
    fixture_open(&f, false);
    assert_null(store_queue(f.s, STR_LIT("T"), 0, false));
    fixture_free(&f);
}

static void damage_to_one_queue_hides_no_other_loss(void **state)
{
    char path[FS_PATH_SIZE];
    struct fixture f;
    make(&f, false);
    assert_int_equal(fs_path(path, "%s/consumequeue/T/0", f.dir.path), 0);
    zero_the_end(&f, path);
    assert_int_equal(fs_path(path, "%s/consumequeue/Other/0/%020d", f.dir.path, 0), 0);
    assert_int_equal(truncate(path, 5 * CQ_ENTRY_SIZE), 0);
    fixture_open(&f, false);
    expect_all(&f, MESSAGES);
    fixture_expect(&f, "Other", 0, 0, 10);
    fixture_free(&f);
}

static void a_reader_begins_in_the_middle_of_the_hole(void **state)
{
    struct fixture f;
    make(&f, false);
    harm(&f, 1, REMOVED);
    harm(&f, 2, REMOVED);
    fixture_open(&f, false);
    fixture_expect(&f, "T", 0, 250, MESSAGES);
    expect_all(&f, MESSAGES);
    fixture_free(&f);
}

/* The entries of this process have never been compared with their records. */
static void entries_of_this_run(void **state)
{
    struct fixture f;
    make(&f, false);
    fixture_open(&f, false);
    for (int64_t n = MESSAGES; n < 12000; n++)
        assert_int_equal(fixture_put(&f, "T", 0, n, NULL), PUT_OK);
    flusher_step(f.s);
    checkpointer_step(f.s, true);
    harm(&f, 6, EMPTIED);
    harm(&f, 8, ZEROED);
    expect_all(&f, 12000);
    assert_int_equal(f.s->stats.mended, 2 * PER_FILE);
    fixture_free(&f);
}

static void lost_entries_of_expired_messages_are_no_damage(void **state)
{
    struct fixture f;
    struct get_result r;
    make(&f, false);
    fixture_open(&f, false);
    assert_int_equal(clog_remove_first(f.s->log), 1);
    queues_truncate_front(f.s, clog_min(f.s->log));
    int64_t min = cq_min(store_queue(f.s, STR_LIT("T"), 0, false));
    assert_true(min % PER_FILE > 0);
    fixture_close(&f);
    harm(&f, (int)(min / PER_FILE), ZEROED);
    fixture_open(&f, false);
    struct cq *q = store_queue(f.s, STR_LIT("T"), 0, false);
    store_get(f.s, q, min - 1, 32, 1 << 20, NULL, NULL, true, &r);
    assert_int_equal(r.gap.why, READ_EXPIRED);
    assert_int_equal(r.gap.to, min);
    fixture_expect(&f, "T", 0, min, MESSAGES);
    assert_int_equal(f.s->stats.damaged, 0);
    fixture_free(&f);
}

/* No CRC covers the queue offset in a record. */
static void a_wrong_offset_in_the_log_costs_one_message(void **state)
{
    struct fixture f;
    struct store_entry e;
    struct get_result r;
    char path[FS_PATH_SIZE];
    size_t n;
    make(&f, false);
    f.conf.enabledAppendPropCRC = false; /* no checksum shows the damage of a header */
    fixture_open(&f, false);
    assert_int_equal(store_entries(f.s, store_queue(f.s, STR_LIT("T"), 0, false), 20, &e, 1, &n), READ_FOUND);
    clog_file_path(f.s->log, e.physical_offset, path, sizeof path);
    fixture_close(&f);
    int fd = open(path, O_WRONLY);
    assert_int_equal(pwrite(fd, "\1", 1, e.physical_offset + MSG_POS_QUEUE_OFFSET + 4), 1);
    close(fd);
    for (int file = 0; file < FILES; file++)
        harm(&f, file, REMOVED);
    fixture_open(&f, false);
    store_get(f.s, store_queue(f.s, STR_LIT("T"), 0, false), 20, 32, 1 << 20, NULL, NULL, true, &r);
    assert_int_equal(r.gap.why, READ_DAMAGED);
    assert_int_equal(r.gap.to, 21);
    fixture_expect(&f, "T", 0, 21, MESSAGES);
    store_get(f.s, store_queue(f.s, STR_LIT("T"), 0, false), 0, 32, 1 << 20, NULL, NULL, true, &r);
    assert_int_equal(r.count, 20);
    store_release(f.s, &r);
    fixture_free(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(first_middle_and_last_file),
        cmocka_unit_test(files_of_a_batch_queue),
        cmocka_unit_test(all_files),
        cmocka_unit_test(losses_that_leave_no_trace),
        cmocka_unit_test(offsets_of_messages_that_left_the_log_are_not_used_again),
        cmocka_unit_test(a_queue_in_use_loses_its_folder_in_a_crash),
        cmocka_unit_test(entries_that_were_not_visible_at_the_stop),
        cmocka_unit_test(a_rebuild_on_request_keeps_the_saved_ends),
        cmocka_unit_test(a_topic_that_java_has_deleted_stays_deleted),
        cmocka_unit_test(a_deleted_queue_is_not_a_lost_one),
        cmocka_unit_test(damage_to_one_queue_hides_no_other_loss),
        cmocka_unit_test(a_reader_begins_in_the_middle_of_the_hole),
        cmocka_unit_test(entries_of_this_run),
        cmocka_unit_test(lost_entries_of_expired_messages_are_no_damage),
        cmocka_unit_test(a_wrong_offset_in_the_log_costs_one_message),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
