/* The grace period: what the trash keeps and when it goes, the clock guard, and retention's question to the broker. */
#include "unit/store/store_fixture.h"

#include <errno.h>

#include "store/replica.h"
#include "store/undelete.h"
#include "unit/moving_clock.h"

#define HOUR INT64_C(3600000)

static int64_t ahead_ms;
static int used_percent;

static int64_t wrong_now(const struct fs *fs)
{
    return fs_real()->now_ms(fs) + ahead_ms;
}

static bool trash_is_empty(const struct fs *fs, const char *root);

static const char *root;

/* The trash takes a tenth of the disk. */
static int space(const struct fs *fs, const char *path, int64_t *total, int64_t *usable)
{
    *total = INT64_C(100) << 30;
    *usable = (int64_t)(100 - used_percent - (trash_is_empty(fs, root) ? 0 : 10)) << 30;
    return 0;
}

static bool trash_is_empty(const struct fs *fs, const char *store)
{
    struct trash_item *items;
    size_t n;
    assert_int_equal(trash_list(&(struct trash){.fs = fs, .root = store}, &items, &n), 0);
    free(items);
    return n == 0;
}

struct test {
    struct fixture f;
    struct fs fs;
    int64_t next;
    int deleted[RETENTION_LOST + 1];
};

static void fill(struct test *t, size_t files)
{
    while (clog_segments(t->f.s->log) < files)
        assert_int_equal(fixture_put(&t->f, "T", 0, t->next++, NULL), PUT_OK);
    flusher_step(t->f.s);
    checkpointer_step(t->f.s, true);
}

static int setup(void **state)
{
    struct test *t = *state = calloc(1, sizeof *t);
    fixture_make(&t->f);
    t->fs = *fs_real();
    t->fs.now_ms = wrong_now;
    t->fs.space = space;
    t->f.fs = &t->fs;
    t->f.conf.deleteCommitLogFilesInterval = 0;
    ahead_ms = 0;
    used_percent = 20;
    root = t->f.dir.path;
    fixture_open(&t->f, false);
    fill(t, 4);
    return 0;
}

static int teardown(void **state)
{
    fixture_free(&((struct test *)*state)->f);
    free(*state);
    return 0;
}

static void clean(struct test *t)
{
    store_clean_now(t->f.s);
    clean_step(t->f.s);
}

static void restart(struct test *t)
{
    fixture_close(&t->f);
    fixture_open(&t->f, false);
}

static void delete_topic(struct test *t)
{
    assert_true(store_delete_topic(t->f.s, STR_LIT("T")));
    flusher_step(t->f.s);
    checkpointer_step(t->f.s, true);
}

static bool has_trash(struct test *t)
{
    return !trash_is_empty(&t->fs, root);
}

/* ---- the trash ---- */

static void a_deleted_topic_stays_for_the_grace_period(void **state)
{
    struct test *t = *state;
    delete_topic(t);
    restart(t);
    assert_null(store_queue(t->f.s, STR_LIT("T"), 0, false));
    clock_forward(23 * HOUR);
    clean(t);
    assert_true(has_trash(t));
    clock_forward(2 * HOUR);
    clean(t);
    assert_false(has_trash(t));
}

static void without_a_grace_period_nothing_is_kept(void **state)
{
    struct test *t = *state;
    struct err err;
    t->f.conf.deleteGraceHours = 0;
    restart(t);
    delete_topic(t);
    fixture_close(&t->f);
    assert_int_equal(store_cut(&t->f.conf, t->f.fs, FIXTURE_SEGMENT, &err), 0);
    assert_false(has_trash(t));
}

static void the_trash_goes_before_any_message(void **state)
{
    struct test *t = *state;
    delete_topic(t);
    assert_true(has_trash(t));
    used_percent = 78;
    clean(t);
    assert_false(has_trash(t));
    assert_int_equal(clog_min(t->f.s->log), 0);
}

static int expect_next(void *arg, const struct msg_view *v, const uint8_t *record, struct err *err)
{
    assert_non_null(v);
    assert_int_equal(v->m.queue_offset, (*(int64_t *)arg)++);
    return 0;
}

static void expect_kept(struct test *t, enum trash_kind kind, int64_t from)
{
    struct trash trash = trash_of(&t->f.conf, t->f.fs);
    struct trash_item *items;
    char dir[FS_PATH_SIZE];
    struct err err;
    size_t n;
    assert_int_equal(trash_list(&trash, &items, &n), 0);
    assert_true(n == 1 && items->label.kind == kind && trash_bytes(&trash, items->id) > FIXTURE_SEGMENT);
    assert_int_equal(trash_path(&trash, items->id, TRASH_LOG, dir), 0);
    assert_int_equal(trash_each_record(t->f.fs, dir, 0, expect_next, &from, &err), 0);
    assert_int_equal(from, t->next);
    free(items);
}

static void the_cut_end_of_a_log_is_kept(void **state)
{
    struct test *t = *state;
    struct err err;
    int64_t at = store_log_end(t->f.s), first = t->next;
    fill(t, 6);
    fixture_close(&t->f);
    assert_int_equal(store_cut(&t->f.conf, t->f.fs, at, &err), 0);
    expect_kept(t, TRASH_CUT, first);
    fixture_open(&t->f, false);
    assert_int_equal(store_log_end(t->f.s), at);
}

static int to_other_disk(const struct fs *fs, const char *from, const char *to)
{
    return strstr(from, "/commitlog/") ? -EXDEV : fs_real()->rename(fs, from, to);
}

static void a_replica_that_starts_over_keeps_its_data(void **state)
{
    struct test *t = *state;
    struct err err;
    fixture_close(&t->f);
    t->fs.rename = to_other_disk;
    assert_int_equal(store_begin_at(&t->f.conf, t->f.fs, 10 * FIXTURE_SEGMENT, &err), 0);
    expect_kept(t, TRASH_REPLICA, 0);
    fixture_open(&t->f, false);
    assert_int_equal(store_log_begin(t->f.s), 10 * FIXTURE_SEGMENT);
}

static void a_replica_that_starts_over_on_a_full_disk_keeps_nothing(void **state)
{
    struct test *t = *state;
    struct err err;
    fixture_close(&t->f);
    used_percent = 99;
    assert_int_equal(store_begin_at(&t->f.conf, t->f.fs, 10L * FIXTURE_SEGMENT, &err), 0);
    fixture_open(&t->f, false);
    assert_false(has_trash(t));
}

/* ---- the clock ---- */

static void a_start_with_the_clock_ahead_deletes_nothing_for_a_day(void **state)
{
    struct test *t = *state;
    delete_topic(t);
    fixture_close(&t->f);
    ahead_ms = HOUR * 24 * 365;
    fixture_open(&t->f, false);
    assert_int_equal(fixture_put(&t->f, "new", 0, 0, NULL), PUT_OK);
    for (int i = 0; i < 2; i++) {
        clock_forward(11 * HOUR);
        fixture_close(&t->f);
        clock_forward(5 * HOUR); /* no running time */
        fixture_open(&t->f, false);
        clean(t);
        assert_true(clog_min(t->f.s->log) == 0 && has_trash(t));
    }
    assert_in_range(store_age_pause(t->f.s).left_ms, HOUR, 2 * HOUR);
    clock_forward(2 * HOUR);
    clean(t);
    assert_true(clog_segments(t->f.s->log) == 1 && !has_trash(t));
}

static void a_full_disk_does_not_wait_for_the_pause(void **state)
{
    struct test *t = *state;
    ahead_ms = 25 * HOUR;
    used_percent = 88;
    clean(t);
    assert_true(store_age_pause(t->f.s).left_ms > 0 && clog_min(t->f.s->log) > 0);
}

static void a_server_that_was_stopped_for_days_is_no_jump(void **state)
{
    struct test *t = *state;
    fixture_close(&t->f);
    clock_forward(100 * HOUR);
    fixture_open(&t->f, false);
    assert_int_equal(store_age_pause(t->f.s).left_ms, 0);
}

static void an_operator_ends_the_pause(void **state)
{
    struct test *t = *state;
    ahead_ms = 100 * HOUR;
    assert_true(store_age_pause(t->f.s).left_ms > 0);
    store_age_resume(t->f.s);
    restart(t);
    assert_int_equal(store_age_pause(t->f.s).left_ms, 0);
}

/* ---- who waits ---- */

static void count(void *arg, int64_t from, int64_t to, enum retention_cause cause)
{
    assert_int_equal(to - from, FIXTURE_SEGMENT);
    ((struct test *)arg)->deleted[cause]++;
}

static void a_file_stays_while_something_waits_in_it(void **state)
{
    struct test *t = *state;
    store_retention_attach(t->f.s, &(struct retention_events){t, count});
    clock_forward(100 * HOUR);
    clean(t);
    assert_int_equal(clog_min(t->f.s->log), 0);
    assert_int_equal(store_retention_question(t->f.s), FIXTURE_SEGMENT);
    store_retention_answer(t->f.s, FIXTURE_SEGMENT + 500);
    clean_step(t->f.s);
    assert_int_equal(clog_min(t->f.s->log), FIXTURE_SEGMENT);
    assert_int_equal(store_retention_question(t->f.s), 2 * FIXTURE_SEGMENT);
    assert_true(t->deleted[RETENTION_EXPIRED] == 1 && t->deleted[RETENTION_EARLY] == 0);
    used_percent = 88;
    clean(t);
    assert_int_equal(clog_min(t->f.s->log), FIXTURE_SEGMENT);
    store_retention_answer(t->f.s, INT64_MAX);
    clean_step(t->f.s);
    assert_true(clog_segments(t->f.s->log) == 1 && t->deleted[RETENTION_LOST] == 0);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(a_deleted_topic_stays_for_the_grace_period),
        TEST(without_a_grace_period_nothing_is_kept),
        TEST(the_trash_goes_before_any_message),
        TEST(the_cut_end_of_a_log_is_kept),
        TEST(a_replica_that_starts_over_keeps_its_data),
        TEST(a_replica_that_starts_over_on_a_full_disk_keeps_nothing),
        TEST(a_start_with_the_clock_ahead_deletes_nothing_for_a_day),
        TEST(a_full_disk_does_not_wait_for_the_pause),
        TEST(a_server_that_was_stopped_for_days_is_no_jump),
        TEST(an_operator_ends_the_pause),
        TEST(a_file_stays_while_something_waits_in_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
