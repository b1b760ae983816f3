/* The queues of lite topics are freed when they are empty and unused, and their names can be used again. The stores here
 * have no threads: the tests take the steps of the checkpointer. */
#include "os/grace.h"
#include "store/deletion.h"
#include "store/digest.h"
#include "store/queue/consumequeue_int.h"
#include "store/replica.h"
#include "unit/patience.h"
#include "unit/store/store_fixture.h"

#include <sys/wait.h>

#define T STR_LIT("T")

enum { ENOUGH_STEPS = 10 };

static struct fixture a, b;
static struct err err;

static int setup(void **state)
{
    fixture_make(&a);
    fixture_make(&b);
    a.conf.enableLmq = a.conf.enableMultiDispatch = b.conf.enableLmq = b.conf.enableMultiDispatch = true;
    a.conf.sharedQueuesFrom = b.conf.sharedQueuesFrom = *state ? -1 : 0;
    fixture_open(&a, false);
    return 0;
}

static int teardown(void **state)
{
    fixture_free(&a);
    fixture_free(&b);
    grace_leave();
    return 0;
}

static struct str name_of(int n)
{
    static _Thread_local char text[40];
    return str_make(text, (size_t)snprintf(text, sizeof text, "%%LMQ%%$T$%d", n));
}

static struct cq *find(struct fixture *f, int n)
{
    return store_queue(f->s, name_of(n), 0, false);
}

static struct store_msg message(int n, const char *body)
{
    static _Thread_local char text[80];
    int len = snprintf(text, sizeof text, "INNER_MULTI_DISPATCH\x01%s\x02", name_of(n).ptr);
    return fixture_msg(a.s, "T", 0, str_from(body), str_make(text, (size_t)len));
}

static void put(int n, const char *body)
{
    struct store_msg m = message(n, body);
    assert_int_equal(store_put(a.s, &m, NULL), PUT_OK);
}

static void expect_only(struct fixture *f, int n, const char *body)
{
    struct get_result r;
    struct msg_view v;
    struct cq *q = find(f, n);
    assert_true(q && cq_max(q) == 1);
    store_get(f->s, q, 0, 1, 1 << 20, NULL, NULL, true, &r);
    assert_int_equal(r.status, GET_FOUND);
    assert_int_equal(msg_decode(r.ranges[0].map, r.ranges[0].len, &v), MSG_OK);
    assert_true(str_eqz(v.m.body, body));
    store_release(f->s, &r);
}

static void expire(int n)
{
    struct cq *q = find(&a, n);
    assert_true(store_delete_if_idle(a.s, q, cq_next(q)));
}

static size_t in_memory(struct fixture *f)
{
    size_t n = f->s->queues->lites.tables.count;
    for (const struct cq_lite *l = f->s->queues->lites.gone; l; l = l->next)
        n++;
    return n;
}

static void steps(struct fixture *f, int n)
{
    while (n-- > 0)
        checkpointer_step(f->s, true);
}

/* Returns how many queues stay once this thread has ended its round. */
static size_t reclaim(struct fixture *f)
{
    for (int i = 0; i < ENOUGH_STEPS; i++) {
        grace_leave();
        steps(f, 1);
    }
    grace_leave();
    return in_memory(f);
}

static void reopen(struct fixture *f)
{
    fixture_close(f);
    fixture_open(f, false);
}

static void copy_log(void)
{
    for (int64_t at; (at = store_log_end(b.s)) < store_log_end(a.s);) {
        struct store_range r;
        assert_int_equal(store_copy(a.s, at, FIXTURE_SEGMENT, true, &r), COPY_FOUND);
        assert_true(store_take(b.s, at, r.map, r.len, &err) > 0);
        store_range_release(&r);
    }
}

/* ---- what is freed ---- */

static void expired_and_deleted_queues_are_freed(void **state)
{
    for (int n = 0; n < 3; n++)
        put(n, "old");
    assert_int_equal(reclaim(&a), 3);
    expire(0);
    assert_int_equal(reclaim(&a), 2);
    expect_only(&a, 1, "old");
    assert_int_equal(store_delete(a.s, DELETION_LITE_PARENT, &T, 1, &err), 0);
    assert_int_equal(reclaim(&a), 0);
}

static void further_deletions_of_the_parent_delay_nothing(void **state)
{
    put(0, "old");
    for (int i = 0; i < ENOUGH_STEPS; i++) {
        assert_int_equal(store_delete(a.s, DELETION_LITE_PARENT, &T, 1, &err), 0);
        grace_leave();
        steps(&a, 1);
    }
    assert_int_equal(in_memory(&a), 0);
}

static void a_queue_without_messages_is_freed(void **state)
{
    struct cq *q = store_borrow_queue(a.s, name_of(0), 0);
    cq_retain(q);
    assert_int_equal(reclaim(&a), 1);
    cq_release(q);
    assert_non_null(store_borrow_queue(a.s, name_of(1), 0));
    assert_int_equal(reclaim(&a), 0);
}

static void other_queues_stay(void **state)
{
    const struct str names[] = {STR_LIT("plain"), STR_LIT("%LMQ%plain"), name_of(0)};
    struct cq *queues[] = {store_borrow_queue(a.s, names[0], 0), store_borrow_queue(a.s, names[1], 0),
                           store_queue(a.s, names[2], 0, true)};
    assert_int_equal(store_delete(a.s, DELETION_TOPIC, names, 3, &err), 0);
    assert_int_equal(reclaim(&a), 1);
    for (size_t i = 0; i < 3; i++)
        assert_ptr_equal(store_borrow_queue(a.s, names[i], 0), queues[i]);
}

static void count(void *n, struct cq *q)
{
    ++*(size_t *)n;
}

/* The table is replaced by larger and smaller ones, and by one of the same size without its tombstones. */
static void the_table_keeps_the_used_queues(void **state)
{
    enum { ROUNDS = 30, USED = 5 };
    size_t others = store_queue_count(a.s);
    for (int round = 0, n = 0; round < ROUNDS; round++) {
        for (int i = 0; i < (round == 3 ? 1000 : 25); i++) {
            size_t seen = 0;
            struct cq *q = store_borrow_queue(a.s, name_of(n++), 0);
            if (n <= USED)
                cq_retain(q);
            store_each_queue(a.s, count, &seen);
            assert_int_equal(seen, store_queue_count(a.s));
        }
        assert_int_equal(reclaim(&a), USED);
        for (int i = 0; i < n; i++)
            assert_int_equal(find(&a, i) != NULL, i < USED);
    }
    assert_int_equal(store_queue_count(a.s), others + USED);
}

/* ---- holders ---- */

static void a_queue_lasts_until_the_end_of_the_round(void **state)
{
    put(0, "old");
    grace_leave();
    struct cq *q = find(&a, 0);
    expire(0);
    steps(&a, ENOUGH_STEPS);
    assert_ptr_equal(store_borrow_queue(a.s, name_of(0), 0), q);
}

/* After each number of steps: the queue is still used, or idle, or has left the table, or is freed. */
static void a_name_can_be_used_again_at_any_step(void **state)
{
    for (int n = 0; n < ENOUGH_STEPS; n++) {
        put(n, "old");
        expire(n);
        for (int i = 0; i < n; i++) {
            grace_leave();
            steps(&a, 1);
        }
        struct cq *q = store_borrow_queue(a.s, name_of(n), 0);
        steps(&a, ENOUGH_STEPS);
        assert_ptr_equal(find(&a, n), q);
        put(n, "new");
        assert_int_equal(reclaim(&a), n + 1);
        expect_only(&a, n, "new");
    }
}

static void expect_stored(void *arg, void *user, const struct put_result *r)
{
    assert_int_equal(r->status, PUT_OK);
}

static void a_batch_may_outlast_its_round(void **state)
{
    struct store_batch *batch = store_batch_new(a.s);
    put(0, "old");
    struct store_msg m = message(0, "new");
    assert_int_equal(store_batch_add(batch, &m, NULL), PUT_OK);
    expire(0);
    assert_int_equal(reclaim(&a), 1);
    store_batch_commit(batch, expect_stored, NULL);
    store_batch_free(batch);
    expect_only(&a, 0, "new");
    expire(0);
    assert_int_equal(reclaim(&a), 0);
}

static void a_queue_lasts_while_its_entries_wait_for_replicas(void **state)
{
    store_confirm(a.s, 0);
    put(0, "old");
    expire(0);
    assert_int_equal(reclaim(&a), 1);
    store_confirm(a.s, store_log_end(a.s));
    assert_int_equal(reclaim(&a), 0);
}

/* ---- restarts and replicas ---- */

static void use_a_name_again(void)
{
    for (int n = 0; n < 4; n++)
        put(n / 2, "old");
    reclaim(&a);
    expire(0);
    expire(1);
    assert_int_equal(reclaim(&a), 0);
    put(0, "new");
}

static void expect_only_the_new_message(struct fixture *f)
{
    assert_int_equal(reclaim(f), 1);
    expect_only(f, 0, "new");
    assert_null(find(f, 1));
}

static void a_restart_finds_only_the_new_message(void **state)
{
    char path[FS_PATH_SIZE];
    use_a_name_again();
    reopen(&a);
    expect_only_the_new_message(&a);
    fixture_close(&a);
    assert_int_equal(fs_path(path, "%s/consumequeue", a.dir.path), 0);
    assert_int_equal(fs_remove_tree(a.fs, path), 0);
    fixture_open(&a, false);
    expect_only_the_new_message(&a);
    expire(0);
    assert_int_equal(reclaim(&a), 0);
}

static void a_crash_leaves_only_the_new_message(void **state)
{
    int status;
    fixture_close(&a);
    pid_t child = fork();
    if (child == 0) {
        setenv("CMOCKA_TEST_ABORT", "1", 1);
        fixture_open(&a, false);
        use_a_name_again();
        _exit(0);
    }
    assert_true(waitpid(child, &status, 0) == child && status == 0);
    fixture_open(&a, false);
    expect_only_the_new_message(&a);
}

static void expect_same_digests(void)
{
    struct store_digest kept = {.range = {0, store_log_end(b.s)}}, fresh = kept;
    assert_int_equal(store_digest(b.s, false, &kept, &err), 0);
    assert_int_equal(store_digest(a.s, true, &fresh, &err), 0);
    assert_memory_equal(kept.sums, fresh.sums, sizeof kept.sums);
}

static void a_replica_frees_them_and_keeps_its_digest(void **state)
{
    enum { NAMES = 40 };
    fixture_open(&b, false);
    for (int n = 0; n < NAMES; n++)
        put(n, "old");
    copy_log();
    expect_same_digests();
    for (int n = 0; n < NAMES; n += 2)
        expire(n);
    copy_log();
    assert_int_equal(reclaim(&b), NAMES / 2);
    put(0, "new");
    copy_log();
    expect_only(&b, 0, "new");
    expect_same_digests();
    assert_int_equal(store_delete(a.s, DELETION_LITE_PARENT, &T, 1, &err), 0);
    copy_log();
    assert_int_equal(reclaim(&b), 0);
    expect_same_digests();
}

/* ---- all at once ---- */

enum { THREADS = 3, NAMES_EACH = 8, FREED_AT_LEAST = 150 };

static atomic_bool stops, fails;

static void read_first(void *arg, struct cq *q)
{
    struct store_entry e;
    (void)cq_read(q, 0, &e, 1, false);
}

/* Each thread alone changes its names, so it knows what they must have. */
static void use_names(void *arg)
{
    int64_t ends[NAMES_EACH] = {0};
    for (unsigned seed = (unsigned)(intptr_t)arg; !stops; grace_leave(), usleep(200)) {
        int i = rand_r(&seed) % NAMES_EACH, n = (int)(intptr_t)arg * NAMES_EACH + i, what = rand_r(&seed) % 8;
        struct cq *q = find(&a, n);
        if ((q ? cq_max(q) : 0) != ends[i])
            fails = true;
        if (what == 0) {
            struct store_msg m = message(n, "x");
            ends[i] += store_put(a.s, &m, NULL) == PUT_OK;
        } else if (what == 1) {
            store_each_queue_ever(a.s, read_first, NULL);
        } else if (what == 2) {
            (void)store_borrow_queue(a.s, name_of(n), 0);
        } else if (ends[i] && store_delete_if_idle(a.s, q, ends[i])) {
            ends[i] = 0;
        }
    }
}

static void threads_use_names_while_they_are_freed(void **state)
{
    struct thread threads[THREADS];
    struct cq_set *set = a.s->queues;
    int64_t to;
    for (intptr_t i = 0; i < THREADS; i++)
        assert_int_equal(thread_start(&threads[i], "test", use_names, (void *)i), 0);
    for (int64_t until = clock_mono_ms() + PATIENCE_MS; clock_mono_ms() < until; grace_leave(), usleep(200)) {
        if (set->created >= cq_set_count(set) + FREED_AT_LEAST)
            break;
        if (cq_set_persist(set, false, 0, &to, &err) != PERSIST_OK)
            fails = true;
        queues_reclaim(a.s);
    }
    stops = true;
    for (int i = 0; i < THREADS; i++)
        thread_join(&threads[i]);
    assert_false(fails);
    assert_true(set->created >= cq_set_count(set) + FREED_AT_LEAST);
    assert_int_equal(store_delete(a.s, DELETION_LITE_PARENT, &T, 1, &err), 0);
    assert_int_equal(reclaim(&a), 0);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
#define WITH_OWN_FILES(f)                                                                                              \
    {                                                                                                                  \
#f "_with_own_files", f, setup, teardown, &a                                                                   \
    }

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(expired_and_deleted_queues_are_freed),
        WITH_OWN_FILES(expired_and_deleted_queues_are_freed),
        TEST(a_queue_without_messages_is_freed),
        TEST(further_deletions_of_the_parent_delay_nothing),
        TEST(other_queues_stay),
        TEST(the_table_keeps_the_used_queues),
        TEST(a_queue_lasts_until_the_end_of_the_round),
        TEST(a_name_can_be_used_again_at_any_step),
        WITH_OWN_FILES(a_name_can_be_used_again_at_any_step),
        TEST(a_batch_may_outlast_its_round),
        TEST(a_queue_lasts_while_its_entries_wait_for_replicas),
        TEST(a_restart_finds_only_the_new_message),
        WITH_OWN_FILES(a_restart_finds_only_the_new_message),
        TEST(a_crash_leaves_only_the_new_message),
        WITH_OWN_FILES(a_crash_leaves_only_the_new_message),
        TEST(a_replica_frees_them_and_keeps_its_digest),
        TEST(threads_use_names_while_they_are_freed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
