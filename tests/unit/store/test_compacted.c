/* Compaction logs between stores: export and import, readers that wait, and the repair of damage. */
#include "unit/store/compaction_fixture.h"

#include <errno.h>

#include "store/compacted.h"
#include "store/digest.h"
#include "store/replica.h"

enum { KEYS = 20, FILE_SIZE = FIXTURE_SEGMENT };

/* a has had all messages; b is a replica. */
struct test {
    struct fixture a, b;
    struct ctest_read r;
    int64_t n;
};

static struct cq *queue(struct fixture *f)
{
    return store_queue(f->s, STR_LIT("K"), 0, true);
}

static int setup(void **state)
{
    struct test *t = *state = calloc(1, sizeof *t);
    fixture_make(&t->a);
    fixture_make(&t->b);
    ctest_conf(&t->a.conf);
    ctest_conf(&t->b.conf);
    ctest_open(&t->a);
    log_set_fd(-1);
    return 0;
}

static int teardown(void **state)
{
    struct test *t = *state;
    log_set_fd(2);
    fixture_free(&t->a);
    fixture_free(&t->b);
    free(t);
    return 0;
}

static void settle(struct fixture *f)
{
    flusher_step(f->s);
    checkpointer_step(f->s, true);
}

static void put(struct test *t, const char *prefix, int count, bool empty)
{
    for (int i = 0; i < count; i++) {
        char key[24];
        snprintf(key, sizeof key, "%s%d", prefix, i % KEYS);
        assert_int_equal(ctest_put(t->a.s, key, t->n++, empty), PUT_OK);
    }
    settle(&t->a);
}

/* Deletes the log of a, with all messages of the queue. */
static void expire(struct test *t)
{
    int64_t end = store_log_end(t->a.s);
    for (int64_t i = 0; store_log_end(t->a.s) / FILE_SIZE == end / FILE_SIZE; i++)
        assert_int_equal(fixture_put(&t->a, "filler", 0, i, NULL), PUT_OK);
    settle(&t->a);
    while (clog_remove_first(t->a.s->log) > 0)
        continue;
    queues_truncate_front(t->a.s, store_log_begin(t->a.s));
}

static void follow(struct test *t)
{
    struct store_range r;
    struct err err;
    while (store_copy(t->a.s, store_log_end(t->b.s), FILE_SIZE, true, &r) == COPY_FOUND) {
        assert_true(store_take(t->b.s, store_log_end(t->b.s), r.map, r.len, &err) > 0);
        store_range_release(&r);
    }
    settle(&t->b);
}

/* Makes b a new replica, which knows where the queue continues. */
static void join(struct test *t)
{
    struct err err;
    struct queue_digest theirs;
    assert_int_equal(store_begin_at(&t->b.conf, t->b.fs, store_log_begin(t->a.s), &err), 0);
    ctest_open(&t->b);
    follow(t);
    const struct log_range range = {store_log_begin(t->a.s), store_log_end(t->a.s)};
    assert_int_equal(store_queue_digest(t->a.s, &range, STR_LIT("K"), 0, &theirs, &err), 0);
    (void)store_continue_queue(t->b.s, &theirs);
    settle(&t->b);
}

static struct compacted_import *add_all(struct fixture *from, struct fixture *to, struct compacted_state *state)
{
    struct err err;
    struct buf piece = {0};
    assert_true(store_compacted_state(queue(from), state));
    struct compacted_import *im = store_import_begin(queue(to), state->from, &err);
    assert_non_null(im);
    for (int64_t next = 0; next < state->end; buf_clear(&piece)) {
        assert_int_equal(store_compacted_export(queue(from), &next, 500, &piece, state, &err), 0);
        assert_int_equal(store_import_add(im, piece.data, piece.len, &err), 0);
    }
    buf_free(&piece);
    return im;
}

static void import(struct fixture *from, struct fixture *to)
{
    struct compacted_state state;
    struct err err;
    struct compacted_import *im = add_all(from, to, &state);
    assert_int_equal(store_import_commit(im, state.end, &err), 0);
    store_import_free(im);
}

/* Returns how many keys with this first letter have a value for a consumer that reads everything. */
static int keys_of(struct test *t, struct fixture *f, char letter)
{
    bool has[KEYS] = {0};
    int n = 0;
    ctest_read(f->s, 0, true, &t->r);
    for (size_t i = 0; i < t->r.n; i++)
        if (t->r.key[i][0] == letter)
            has[atoi(t->r.key[i] + 1)] = !t->r.empty[i];
    for (int i = 0; i < KEYS; i++)
        n += has[i];
    return n;
}

static struct compacted_state state_of(struct fixture *f)
{
    struct compacted_state state;
    assert_true(store_compacted_state(queue(f), &state));
    return state;
}

static void reopen(struct fixture *f)
{
    fixture_close(f);
    ctest_open(f);
}

static struct get_result get(struct fixture *f, int64_t offset)
{
    struct get_result r;
    store_get(f->s, queue(f), offset, 5, 1 << 20, NULL, NULL, true, &r);
    store_release(f->s, &r);
    return r;
}

/* ---- export and import ---- */

static void a_new_replica_gets_the_expired_keys(void **state)
{
    struct test *t = *state;
    put(t, "a", 3 * KEYS, false);
    compaction_run(t->a.s->compaction, true);
    expire(t);
    join(t);
    assert_int_equal(state_of(&t->b).from, t->n);
    import(&t->a, &t->b);
    for (int round = 0; round < 3; round++) {
        assert_int_equal(keys_of(t, &t->b, 'a'), KEYS);
        assert_int_equal(state_of(&t->b).from, 0);
        assert_int_equal(cq_max(queue(&t->b)), t->n);
        reopen(&t->b);
        put(t, "b", KEYS, false);
        follow(t);
        compaction_run(t->b.s->compaction, true);
        assert_int_equal(keys_of(t, &t->b, 'b'), KEYS);
    }
}

static void an_import_keeps_what_arrives_meanwhile(void **state)
{
    struct test *t = *state;
    struct compacted_state source;
    struct err err;
    put(t, "a", KEYS, false);
    expire(t);
    put(t, "b", KEYS, false);
    join(t);
    struct compacted_import *im = add_all(&t->a, &t->b, &source);
    put(t, "c", KEYS, false);
    follow(t);
    assert_int_equal(store_import_commit(im, source.end, &err), 0);
    store_import_free(im);
    reopen(&t->b);
    assert_int_equal(keys_of(t, &t->b, 'a') + keys_of(t, &t->b, 'b') + keys_of(t, &t->b, 'c'), 3 * KEYS);
    assert_int_equal(t->r.n, 3 * KEYS);
}

static void a_deleted_key_does_not_come_back(void **state)
{
    struct test *t = *state;
    put(t, "a", KEYS, false);
    expire(t);
    put(t, "a", 5, true);
    put(t, "b", 2 * KEYS, false);
    join(t);
    compaction_run(t->b.s->compaction, true); /* drops the deletions, which a still has */
    import(&t->a, &t->b);
    assert_int_equal(keys_of(t, &t->b, 'a'), KEYS - 5);
    put(t, "b", 2 * KEYS, false);
    follow(t);
    compaction_run(t->b.s->compaction, true);
    assert_int_equal(keys_of(t, &t->b, 'a'), KEYS - 5);
}

static void an_import_that_does_not_fit_changes_nothing(void **state)
{
    struct test *t = *state;
    struct compacted_state source;
    struct err err;
    put(t, "a", KEYS, false);
    expire(t);
    join(t);
    put(t, "b", KEYS, false);
    struct compacted_import *im = add_all(&t->a, &t->b, &source);
    assert_null(store_import_begin(queue(&t->b), 0, &err));
    assert_int_equal(err.code, EBUSY);
    assert_int_equal(store_import_commit(im, source.end, &err), -1);
    assert_int_equal(err.code, EAGAIN);
    assert_int_equal(store_import_commit(im, 3, &err), -1);
    assert_int_equal(err.code, ESTALE);
    assert_int_equal(store_import_add(im, (const uint8_t *)"no record", 9, &err), -1);
    store_import_free(im);
    reopen(&t->b);
    assert_int_equal(keys_of(t, &t->b, 'a'), 0);
    assert_int_equal(state_of(&t->b).from, KEYS);
}

static void readers_wait_for_a_replica_that_has_more(void **state)
{
    struct test *t = *state;
    put(t, "a", KEYS, false);
    expire(t);
    put(t, "b", KEYS, false);
    join(t);
    store_compacted_await(queue(&t->b), 0);
    reopen(&t->b);
    assert_int_equal(cq_min(queue(&t->b)), 0);
    assert_int_equal(get(&t->b, 0).status, GET_COLD);
    assert_int_equal(get(&t->b, 0).next_offset, 0);
    assert_int_equal(get(&t->b, KEYS).status, GET_FOUND);
    import(&t->a, &t->b);
    assert_false(store_compacted_is_awaited(queue(&t->b)));
    assert_int_equal(keys_of(t, &t->b, 'a'), KEYS);
}

/* ---- damage ---- */

static void overwrite(struct fixture *f, const char *folder, int64_t at, const void *bytes, size_t n)
{
    char path[FS_PATH_SIZE];
    assert_int_equal(fs_path(path, "%s/compaction/%s/K/0/%020d", f->dir.path, folder, 0), 0);
    int fd = f->fs->open(f->fs, path, FS_WRITE);
    assert_int_equal(fs_write_all(f->fs, fd, bytes, n, at), 0);
    f->fs->close(f->fs, fd);
}

static void damage_first_record(struct fixture *f)
{
    overwrite(f, "compactionLog", 90, "!", 1);
}

/* other NULL: the replica is away. */
static enum read_verdict read_other(void *other, const struct cq *q, int64_t offset, struct buf *out)
{
    struct compacted_state state;
    struct err err;
    return other && store_compacted_export(queue(other), &offset, 1, out, &state, &err) == 0 ? READ_FOUND
                                                                                             : READ_UNREADABLE;
}

static void a_damaged_record_comes_from_a_replica(void **state)
{
    struct test *t = *state;
    const struct compacted_source source = {&t->b, read_other}, away = {NULL, read_other};
    put(t, "a", KEYS, false);
    expire(t);
    join(t);
    import(&t->a, &t->b);
    damage_first_record(&t->a);
    store_set_compacted_source(t->a.s, &away);
    assert_int_equal(get(&t->a, 0).status, GET_COLD);
    store_set_compacted_source(t->a.s, &source);
    assert_int_equal(keys_of(t, &t->a, 'a'), KEYS);
    reopen(&t->a);
    assert_int_equal(keys_of(t, &t->a, 'a'), KEYS);
}

static void a_lost_record_is_a_gap_also_after_a_compaction(void **state)
{
    struct test *t = *state;
    put(t, "a", KEYS, false);
    put(t, "b", 2 * KEYS, false);
    expire(t);
    damage_first_record(&t->a);
    for (int round = 0; round < 2; round++) {
        struct read_gap gap = get(&t->a, 0).gap;
        assert_int_equal(gap.why, READ_DAMAGED);
        assert_int_equal(gap.from, 0);
        assert_int_equal(gap.to, 1);
        assert_int_equal(keys_of(t, &t->a, 'a'), KEYS - 1);
        compaction_run(t->a.s->compaction, true);
        assert_true(state_of(&t->a).compacted > 0);
        reopen(&t->a);
    }
}

static void a_damaged_entry_costs_no_message(void **state)
{
    static const uint8_t zeros[CQ_BATCH_ENTRY_SIZE];
    struct test *t = *state;
    put(t, "a", KEYS, false);
    expire(t);
    overwrite(&t->a, "compactionCq", 4 * CQ_BATCH_ENTRY_SIZE, zeros, sizeof zeros);
    assert_int_equal(keys_of(t, &t->a, 'a'), KEYS);
}

/* ---- reads that fail ---- */

static bool reads_fail;

static ssize_t failing_pread(const struct fs *fs, int fd, void *to, size_t n, int64_t at)
{
    return reads_fail ? -EIO : fs_real()->pread(fs_real(), fd, to, n, at);
}

static void open_failing(struct test *t)
{
    static struct fs failing;
    failing = *fs_real();
    failing.pread = failing_pread;
    t->a.fs = &failing;
    fixture_close(&t->a);
    fixture_open(&t->a, false);
}

static void a_read_error_skips_nothing(void **state)
{
    struct test *t = *state;
    put(t, "a", KEYS, false);
    expire(t);
    open_failing(t);
    assert_true(store_compact_topic(t->a.s, STR_LIT("K"), 1));
    reads_fail = true;
    struct get_result r = get(&t->a, 0);
    reads_fail = false;
    assert_int_equal(r.status, GET_COLD);
    assert_int_equal(r.next_offset, 0);
    assert_int_equal(keys_of(t, &t->a, 'a'), KEYS);
}

static void a_read_error_is_no_cut_of_the_log(void **state)
{
    struct test *t = *state;
    char path[FS_PATH_SIZE];
    put(t, "a", KEYS, false);
    expire(t);
    fixture_close(&t->a);
    assert_int_equal(fs_path(path, "%s/consumequeue/K", t->a.dir.path), 0);
    assert_int_equal(fs_remove_tree(t->a.fs, path), 0);
    assert_int_equal(fs_path(path, "%s/queueends", t->a.dir.path), 0);
    assert_int_equal(t->a.fs->unlink(t->a.fs, path), 0); /* so only the compaction log knows where the queue ends */
    fixture_open(&t->a, false);
    open_failing(t);
    reads_fail = true;
    bool added = store_compact_topic(t->a.s, STR_LIT("K"), 1);
    reads_fail = false;
    assert_false(added);
    reopen(&t->a);
    assert_int_equal(keys_of(t, &t->a, 'a'), KEYS);
}

static void a_read_error_lets_no_log_file_go(void **state)
{
    struct test *t = *state;
    fixture_close(&t->a);
    fixture_open(&t->a, false);
    put(t, "a", KEYS, false); /* not copied: the store does not know that this is a compaction topic */
    open_failing(t);
    assert_true(store_compact_topic(t->a.s, STR_LIT("K"), 1));
    reads_fail = true;
    compaction_copy(t->a.s->compaction, true);
    int64_t deletable = ctest_deletable(t->a.s);
    reads_fail = false;
    assert_int_equal(deletable, 0);
    expire(t);
    assert_int_equal(keys_of(t, &t->a, 'a'), KEYS);
}

int main(void)
{
#define T(fn) cmocka_unit_test_setup_teardown(fn, setup, teardown)
    const struct CMUnitTest tests[] = {
        T(a_new_replica_gets_the_expired_keys),
        T(an_import_keeps_what_arrives_meanwhile),
        T(a_deleted_key_does_not_come_back),
        T(an_import_that_does_not_fit_changes_nothing),
        T(readers_wait_for_a_replica_that_has_more),
        T(a_damaged_record_comes_from_a_replica),
        T(a_lost_record_is_a_gap_also_after_a_compaction),
        T(a_damaged_entry_costs_no_message),
        T(a_read_error_skips_nothing),
        T(a_read_error_is_no_cut_of_the_log),
        T(a_read_error_lets_no_log_file_go),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
