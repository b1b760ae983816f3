/* Repairing: what a start refuses it takes again, what was whole is still there, what was taken out is kept. */
#include "store/offline/check.h"
#include "store/offline/dump.h"
#include "store/offline/repair.h"
#include "unit/os/bad_block_fs.h"
#include "unit/store/store_fixture.h"
#include "unit/store_reads.h"

#include <errno.h>
#include <unistd.h>

enum { MESSAGES = 150 };

struct told {
    int steps;
    char last[300];
};

static void take_step(void *arg, const struct repair_step *s)
{
    struct told *t = arg;
    t->steps++;
    snprintf(t->last, sizeof t->last, "%s", s->text);
}

static int setup(void **state)
{
    struct fixture *f = calloc(1, sizeof *f);
    fixture_make(f);
    f->conf.mappedFileSizeCommitLog = 16 * 1024;
    fixture_open(f, true);
    for (int64_t n = 0; n < MESSAGES; n++)
        assert_int_equal(fixture_put(f, "T", 0, n, NULL), PUT_OK);
    fixture_close(f);
    *state = f;
    return 0;
}

static int teardown(void **state)
{
    fixture_free(*state);
    free(*state);
    return 0;
}

/* Where message n stands in the log, and its size. */
static int64_t place_of(struct fixture *f, int64_t n, int32_t *size)
{
    struct store_entry e;
    fixture_open(f, false);
    assert_int_equal(read_entries(f->s, store_queue(f->s, str_from("T"), 0, false), n, &e, 1), 1);
    fixture_close(f);
    *size = e.size;
    return e.physical_offset;
}

static void patch(struct fixture *f, int64_t offset, const void *bytes, size_t n)
{
    char path[600];
    snprintf(path, sizeof path, "%s/commitlog/%020lld", f->dir.path, (long long)(offset - offset % 16384));
    file_patch(path, (long)(offset % 16384), bytes, n);
}

static struct repair_report repair(struct fixture *f, enum repair_choice choice, bool dry, struct told *told)
{
    struct repair_report r;
    struct err err = {0};
    memset(told, 0, sizeof *told);
    struct repair_options o = {.dir = f->dir.path, .choice = choice, .dry_run = dry, .arg = told, .step = take_step};
    if (store_repair(fs_real(), &o, &r, &err))
        fail_msg("%s", err.text);
    return r;
}

static void ignore(void *arg, const struct store_finding *x)
{
    if (x->problem)
        print_message("%s %s %lld: %s\n", x->part, x->where, (long long)x->offset, x->text);
}

static int64_t problems(struct fixture *f)
{
    struct store_report r;
    struct err err = {0};
    struct store_check_options o = {.dir = f->dir.path,
                                    .index_slots = f->conf.maxHashSlotNum,
                                    .index_entries = f->conf.maxIndexNum,
                                    .finding = ignore};
    assert_int_equal(store_check(fs_real(), &o, &r, &err), 0);
    return r.problems;
}

static bool has(struct fixture *f, const char *name)
{
    char path[600];
    snprintf(path, sizeof path, "%s/%s", f->dir.path, name);
    return fs_exists(fs_real(), path);
}

/* Messages [from, to) cannot be read and are passed over. */
static void expect_gap(struct fixture *f, int64_t from, int64_t to)
{
    struct get_result r;
    struct cq *q = store_queue(f->s, str_from("T"), 0, false);
    assert_int_equal(cq_max(q), MESSAGES);
    for (int64_t at = from; at < to; at = r.next_offset) {
        store_get(f->s, q, at, (uint32_t)(to - at), 1 << 20, NULL, NULL, true, &r);
        for (uint32_t i = 0; i < r.n_ranges; i++)
            assert_true((int64_t)get_be64(r.ranges[i].map + MSG_POS_QUEUE_OFFSET) >= to);
        assert_true(r.next_offset > at);
        store_release(f->s, &r);
    }
}

static void test_skip(void **state)
{
    struct fixture *f = *state;
    struct told told;
    int32_t size, size_42;
    int64_t at_10 = place_of(f, 10, &size), at_42 = place_of(f, 42, &size_42);
    patch(f, at_10 + size - 40, "x", 1); /* a property: nobody can tell without the CRC of the whole */
    patch(f, at_10 + 90, "\x01", 1);
    patch(f, at_42, "\0\0\0\0\0\0\0\0", 8); /* size and magic code */
    struct repair_report r = repair(f, REPAIR_SKIP, true, &told);
    assert_int_equal(r.damages, 2);
    assert_int_equal(r.messages, MESSAGES - 2);
    assert_int_equal(r.damaged_bytes, size + size_42);
    assert_false(has(f, "abort"));
    assert_false(has(f, "repaired"));
    r = repair(f, REPAIR_SKIP, false, &told);
    assert_int_equal(r.damages, 2);
    assert_true(has(f, "abort"));
    assert_true(has(f, "repaired"));
    fixture_open(f, true);
    fixture_expect(f, "T", 0, 0, 10);
    expect_gap(f, 10, 11);
    fixture_expect(f, "T", 0, 11, 42);
    expect_gap(f, 42, 43);
    fixture_expect(f, "T", 0, 43, MESSAGES);
    fixture_close(f);
    assert_int_equal(repair(f, REPAIR_REBUILD, true, &told).damages, 0);
    assert_int_equal(problems(f), 0);
    fixture_open(f, true);
    expect_gap(f, 10, 11);
}

static void test_skip_to_the_end_of_a_file(void **state)
{
    struct fixture *f = *state;
    struct told told;
    char junk[3000];
    memset(junk, 'j', sizeof junk);
    patch(f, 16384 - (int64_t)sizeof junk, junk, sizeof junk);
    struct repair_report r = repair(f, REPAIR_SKIP, false, &told);
    assert_int_equal(r.damages, 1);
    fixture_open(f, true);
    int64_t first = 0;
    struct cq *q = store_queue(f->s, str_from("T"), 0, false);
    while (first < MESSAGES && read_time_of(f->s, q, first) > 0)
        first++;
    int64_t behind = MESSAGES;
    while (behind > first && read_time_of(f->s, q, behind - 1) > 0)
        behind--;
    assert_int_equal(r.messages, first + MESSAGES - behind);
    fixture_expect(f, "T", 0, 0, first);
    expect_gap(f, first, behind);
    fixture_expect(f, "T", 0, behind, MESSAGES);
    fixture_close(f);
    assert_int_equal(problems(f), 0);
}

static void test_cut(void **state)
{
    struct fixture *f = *state;
    struct told told;
    int32_t size;
    int64_t at = place_of(f, 20, &size);
    patch(f, at + 4, "\0", 1);
    struct repair_report r = repair(f, REPAIR_CUT, true, &told);
    assert_int_equal(r.damages, 1);
    assert_true(r.cut_bytes > 16384);
    r = repair(f, REPAIR_CUT, false, &told);
    assert_int_equal(r.messages, 20);
    assert_true(has(f, "repaired/00000000000000016384"));
    fixture_open(f, true);
    fixture_expect(f, "T", 0, 0, 20);
    assert_int_equal(cq_max(store_queue(f->s, str_from("T"), 0, false)), 20);
    assert_int_equal(fixture_put(f, "T", 0, 20, NULL), PUT_OK);
    fixture_expect(f, "T", 0, 0, 21);
    fixture_close(f);
    assert_int_equal(problems(f), 0);
}

static void test_rebuild(void **state)
{
    struct fixture *f = *state;
    struct told told;
    char path[600];
    snprintf(path, sizeof path, "%s/consumequeue/T/0/00000000000000000000", f->dir.path);
    assert_int_equal(truncate(path, 37), 0); /* a start fills that again by itself */
    fixture_open(f, true);
    fixture_expect(f, "T", 0, 0, MESSAGES);
    fixture_close(f);
    assert_int_equal(truncate(path, f->conf.mappedFileSizeConsumeQueue + 37), 0);
    struct err err;
    assert_int_equal(store_open(&f->s, &f->conf, f->fs, NULL, &err), -1);
    repair(f, REPAIR_REBUILD, false, &told);
    assert_true(has(f, "repaired"));
    fixture_open(f, true);
    fixture_expect(f, "T", 0, 0, MESSAGES);
    fixture_close(f);
    assert_int_equal(problems(f), 0);
}

/* A queue whose first messages are damaged begins behind them, in the start that builds it and in every later one. */
static void test_minimum_stays(void **state)
{
    struct fixture *f = *state;
    struct told told;
    char junk[3000];
    memset(junk, 'j', sizeof junk);
    patch(f, 0, junk, sizeof junk);
    assert_int_equal(repair(f, REPAIR_SKIP, false, &told).damages, 1);
    fixture_open(f, true);
    int64_t min = cq_min(store_queue(f->s, str_from("T"), 0, false));
    assert_true(min > 0);
    fixture_expect(f, "T", 0, min, MESSAGES);
    for (int i = 0; i < 2; i++) {
        fixture_close(f);
        fixture_open(f, true);
        assert_int_equal(cq_min(store_queue(f->s, str_from("T"), 0, false)), min);
        fixture_expect(f, "T", 0, min, MESSAGES);
    }
}

static struct repair_options options_of(struct fixture *f, enum repair_choice choice, struct told *told)
{
    return (struct repair_options){.dir = f->dir.path, .choice = choice, .arg = told, .step = take_step};
}

static void break_block(struct fixture *f, const char *file, int64_t at)
{
    char path[600];
    snprintf(path, sizeof path, "%s/%s", f->dir.path, file);
    f->fs = bad_block_fs(path, at);
}

#define SECOND_FILE "commitlog/00000000000000016384"

/* Gets the messages [*from, *to) that have a byte in the block at this log offset. */
static void messages_in_block(struct fixture *f, int64_t block, int64_t *from, int64_t *to)
{
    struct store_entry e[MESSAGES];
    fixture_open(f, false);
    assert_int_equal(read_entries(f->s, store_queue(f->s, str_from("T"), 0, false), 0, e, MESSAGES), MESSAGES);
    fixture_close(f);
    for (*from = 0; e[*from].physical_offset + e[*from].size <= block; ++*from)
        ;
    for (*to = *from; *to < MESSAGES && e[*to].physical_offset < block + BAD_BLOCK; ++*to)
        ;
}

static void count_message(void *arg, const struct msg_view *v, int64_t offset)
{
    ((int64_t *)arg)[0]++;
}

static void count_damage(void *arg, const char *file, int64_t offset, int64_t bytes)
{
    ((int64_t *)arg)[1]++;
}

static void find_unreadable(void *arg, const struct store_finding *x)
{
    if (x->problem && strstr(x->text, "the disk cannot read"))
        *(int64_t *)arg = x->offset;
}

static struct store_report check_unreadable(struct fixture *f, int64_t *offset)
{
    struct store_report r;
    struct err err = {0};
    struct store_check_options o = {.dir = f->dir.path,
                                    .index_slots = f->conf.maxHashSlotNum,
                                    .index_entries = f->conf.maxIndexNum,
                                    .arg = offset,
                                    .finding = find_unreadable};
    if (store_check(f->fs, &o, &r, &err))
        fail_msg("%s", err.text);
    return r;
}

static void test_an_unreadable_block_costs_only_its_messages(void **state)
{
    struct fixture *f = *state;
    struct told told = {0};
    struct repair_report r;
    struct err err = {0};
    int64_t from, to, counts[2] = {0}, found = -1;
    int32_t size;
    messages_in_block(f, 16384 + BAD_BLOCK, &from, &to);
    int64_t first = place_of(f, from, &size);
    break_block(f, SECOND_FILE, BAD_BLOCK);

    assert_int_equal(check_unreadable(f, &found).messages, MESSAGES - (to - from));
    assert_int_equal(found, first);

    const struct store_dump_filter all = {.queue_id = -1, .to = INT64_MAX, .until = INT64_MAX, .count = -1};
    const struct store_dump_sink sink = {counts, count_message, count_damage, NULL};
    assert_int_equal(store_dump_messages(f->fs, f->dir.path, NULL, &all, &sink, &err), MESSAGES - (to - from));
    assert_int_equal(counts[1], 1);

    struct repair_options o = options_of(f, REPAIR_SKIP, &told);
    if (store_repair(f->fs, &o, &r, &err))
        fail_msg("%s", err.text);
    fixture_open(f, true);
    fixture_expect(f, "T", 0, 0, from);
    expect_gap(f, from, to);
    fixture_expect(f, "T", 0, to, MESSAGES);
    fixture_close(f);
    assert_int_equal(problems(f), 0);
}

static void test_cut_at_an_unreadable_block(void **state)
{
    struct fixture *f = *state;
    struct told told = {0};
    struct repair_report r;
    struct err err = {0};
    int64_t from, to;
    messages_in_block(f, 16384 + BAD_BLOCK, &from, &to);
    break_block(f, SECOND_FILE, BAD_BLOCK);
    struct repair_options o = options_of(f, REPAIR_CUT, &told);
    assert_int_equal(store_repair(f->fs, &o, &r, &err), 0);
    fixture_open(f, true);
    assert_int_equal(cq_max(store_queue(f->s, str_from("T"), 0, false)), from);
    fixture_expect(f, "T", 0, 0, from);
}

static void expect_all(struct fixture *f)
{
    fixture_open(f, true);
    fixture_expect(f, "T", 0, 0, MESSAGES);
    fixture_close(f);
}

/* However many reads fail before the disk recovers, no message is replaced. */
static void test_a_passing_read_error_changes_nothing(void **state)
{
    struct fixture *f = *state;
    struct told told = {0};
    struct repair_report r;
    struct err err;
    struct repair_options o = options_of(f, REPAIR_SKIP, &told);
    o.dry_run = true;
    break_block(f, SECOND_FILE, BAD_BLOCK);
    assert_int_equal(store_repair(f->fs, &o, &r, &err), 0);
    o.dry_run = false;
    for (int64_t n = bad_block.failures; n > 0; n--) {
        break_block(f, SECOND_FILE, BAD_BLOCK);
        bad_block.recovers_after = n;
        assert_true(store_repair(f->fs, &o, &r, &err) < 0 || r.damages == 0);
        expect_all(f);
    }
}

static void test_a_failed_repair_leaves_a_store_that_starts(void **state)
{
    struct fixture *f = *state;
    struct told told = {0};
    struct repair_report r;
    struct err err;
    for (enum repair_choice choice = REPAIR_SKIP; choice <= REPAIR_CUT; choice++) {
        break_block(f, SECOND_FILE, BAD_BLOCK);
        bad_block.refuses_writes = true;
        struct repair_options o = options_of(f, choice, &told);
        assert_int_equal(store_repair(f->fs, &o, &r, &err), -1);
        fixture_open(f, true);
        fixture_close(f);
        f->fs = fs_real();
        expect_all(f);
    }
}

static void test_rebuild_does_not_lose_what_follows_damage(void **state)
{
    struct fixture *f = *state;
    struct told told;
    int32_t size;
    patch(f, place_of(f, 10, &size) + 90, "\x01", 1);
    assert_false(repair(f, REPAIR_REBUILD, false, &told).changed);
    fixture_open(f, true);
    fixture_expect(f, "T", 0, 11, MESSAGES);
}

static void test_an_unreadable_queue_is_rebuilt(void **state)
{
    struct fixture *f = *state;
    struct told told = {0};
    struct repair_report r;
    struct err err;
    int64_t found = 0;
    break_block(f, "consumequeue/T/0/00000000000000000000", 0);
    assert_int_equal(check_unreadable(f, &found).problems, 1);
    struct repair_options o = options_of(f, REPAIR_REBUILD, &told);
    assert_int_equal(store_repair(f->fs, &o, &r, &err), 0);
    expect_all(f);
}

/* Without a checkpoint nothing shows that the messages behind the damage were not durable. */
static void test_a_lost_checkpoint_does_not_cut_the_log(void **state)
{
    struct fixture *f = *state;
    struct told told;
    struct err err;
    char path[600];
    int32_t size;
    patch(f, place_of(f, 10, &size) + 90, "\x01", 1);
    snprintf(path, sizeof path, "%s/checkpoint", f->dir.path);
    assert_int_equal(unlink(path), 0);
    snprintf(path, sizeof path, "%s/abort", f->dir.path);
    assert_int_equal(fs_replace(fs_real(), path, "", 0), 0);
    for (int start = 0; start < 2; start++) {
        assert_int_equal(store_open(&f->s, &f->conf, f->fs, NULL, &err), -1);
        assert_int_equal(err.code, EILSEQ);
    }
    repair(f, REPAIR_SKIP, false, &told);
    fixture_open(f, true);
    fixture_expect(f, "T", 0, 11, MESSAGES);
}

static void test_running(void **state)
{
    struct fixture *f = *state;
    struct told told = {0};
    struct repair_report r;
    struct err err;
    fixture_open(f, false);
    struct repair_options o = {.dir = f->dir.path, .choice = REPAIR_CUT, .arg = &told, .step = take_step};
    assert_int_equal(store_repair(fs_real(), &o, &r, &err), -1);
    assert_int_equal(err.code, EAGAIN);
    assert_int_equal(told.steps, 0);
}

int main(void)
{
#define T(name) cmocka_unit_test_setup_teardown(test_##name, setup, teardown)
    const struct CMUnitTest tests[] = {T(skip),
                                       T(skip_to_the_end_of_a_file),
                                       T(cut),
                                       T(rebuild),
                                       T(minimum_stays),
                                       T(an_unreadable_block_costs_only_its_messages),
                                       T(cut_at_an_unreadable_block),
                                       T(a_passing_read_error_changes_nothing),
                                       T(a_failed_repair_leaves_a_store_that_starts),
                                       T(rebuild_does_not_lose_what_follows_damage),
                                       T(an_unreadable_queue_is_rebuilt),
                                       T(a_lost_checkpoint_does_not_cut_the_log),
                                       T(running)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
