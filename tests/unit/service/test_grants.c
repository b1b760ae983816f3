/* Locks and ordered pops through a crash of the broker: what their records bring back, and what they must not. */
#include "broker/grant/grant_log.h"
#include "broker/grant/queue_locks.h"
#include "broker/life/grants.h"
#include "broker/offset/consumer_offset.h"
#include "broker/pop/pop.h"
#include "broker/pop/pop_ack.h"
#include "os/fs.h"
#include "store/deletion.h"
#include "store/replica.h"

#include "unit/service/bare_hand_over.h"

#define G STR_LIT("G")
#define T STR_LIT("T")

enum { LOCK_MS = 60000, INVISIBLE_MS = 3600000 };

static int setup(void **state)
{
    bare_start((const char *const[]){"slaveTimeout", "50", NULL});
    for (int i = 0; i < 5; i++)
        bare_put(bare_topic("T"), "m", "");
    return 0;
}

/* ---- the broker's end ---- */

static const char *in_store(const char *name)
{
    static char path[FS_PATH_SIZE];
    assert_int_equal(fs_path(path, "%s/%s", bare.dir.path, name), 0);
    return path;
}

/* Stops as a release does that writes no records. */
static void stop_without_record(void)
{
    pthread_mutex_lock(&bare.b->grants->lock);
    atomic_store(&bare.b->grants->is_on, false);
    pthread_mutex_unlock(&bare.b->grants->lock);
}

/* Starts again with the log, and with this offset of the group as the last one saved; -1: none. */
static void crash(int64_t saved)
{
    stop_without_record();
    if (saved < 0)
        offset_delete_group(bare.b->offsets, G);
    else
        offset_commit(bare.b->offsets, G, T, 0, saved);
    bare_close();
    unlink(in_store("config/consumerOrderInfo.json"));
    unlink(in_store("config/consumerOrderInfo.json.bak"));
    assert_int_equal(fs_replace(fs_real(), in_store("abort"), "", 0), 0);
    bare_open();
    grants_step(bare.b);
}

static int64_t log_end(void)
{
    grants_step(bare.b);
    return store_log_end(bare.b->store);
}

/* ---- requests ---- */

static bool locks(const char *client, int32_t id)
{
    struct message_queue q = {.topic = T, .broker_name = STR_LIT("broker-a"), .id = id};
    struct lock_request rq = {G, str_from(client), &q, 1};
    struct refusal no;
    assert_int_equal(queues_lock(bare.b, NULL, &bare_caller, &rq, &no), LOCKING_DONE);
    return rq.n == 1;
}

static void unlock_first_queue(struct broker_loop *bl, void *client)
{
    struct message_queue q = {.topic = T, .broker_name = STR_LIT("broker-a")};
    struct refusal no;
    assert_true(queues_unlock(bare.b, bl, &bare_caller, &(struct lock_request){G, str_from(client), &q, 1}, &no));
}

struct request {
    struct pop_op pop;
    struct pop_ack_op ack;
    struct popped_message m; /* offset -1: the pop has got none */
    int64_t invisible_ms;    /* not 0: it is changed to this */
    int32_t consumed;
    enum refusal_code refused;
    bool done;
};

static void popped(struct broker_loop *bl, struct pop_op *op, const struct pop_result *result)
{
    struct request *r = LIST_ENTRY(op, struct request, pop);
    r->done = true;
    r->refused = result->refusal ? result->refusal->code : REFUSED_NOT;
    if (result->refusal)
        return;
    const struct pop_found *f = result->found;
    r->m = (struct popped_message){{T, G, STR_LIT("broker-a"), 0, f->start_offset, result->pop_time},
                                   result->revive_queue,
                                   result->invisible_ms,
                                   f->offset[0]};
    r->consumed = f->consumed[0];
}

static bool alive(struct pop_op *op)
{
    return true;
}

static void start_pop(struct broker_loop *bl, void *request)
{
    static const struct pop_face face = {popped, alive};
    const struct pop_args a = {T, G, -1, .order = true, .max_count = 1, .invisible_ms = INVISIBLE_MS};
    struct request *r = request;
    struct refusal no;
    r->pop.face = &face;
    assert_true(pop_start(bl, &bare_caller, &a, &r->pop, &no));
}

static void acked(struct broker_loop *bl, struct pop_ack_op *op, const struct pop_ack_result *result)
{
    struct request *r = LIST_ENTRY(op, struct request, ack);
    r->done = true;
    r->refused = result->refusal ? result->refusal->code : REFUSED_NOT;
}

static void start_ack(struct broker_loop *bl, void *request)
{
    struct request *r = request;
    struct refusal no;
    r->ack.done = acked;
    assert_true(r->invisible_ms ? pop_change_invisible(bl, &bare_caller, &r->m, r->invisible_ms, false, &r->ack, &no)
                                : pop_ack(bl, &bare_caller, &r->m, &r->ack, &no));
}

static struct request served(void (*start)(struct broker_loop *bl, void *request), struct request r)
{
    on_loop(start, &r);
    TURN_UNTIL(r.done);
    assert_true(r.done);
    return r;
}

static struct request pop(void)
{
    return served(start_pop, (struct request){.m.offset = -1});
}

static enum refusal_code ack(struct request of)
{
    return served(start_ack, (struct request){.m = of.m}).refused;
}

static void consume(int n)
{
    while (n-- > 0)
        assert_int_equal(ack(pop()), REFUSED_NOT);
}

/* ---- locks ---- */

static void a_lock_stays_with_its_owner(void **state)
{
    assert_true(locks("a\n\",\"v\":", 0) && locks("a", 1));
    stop_without_record(); /* or the background thread may record that the locks are overdue */
    clock_forward(LOCK_MS / 2);
    crash(-1);
    clock_forward(LOCK_MS / 2 + 1); /* it may have been renewed just before the crash */
    assert_false(locks("b", 0) || locks("b", 1));
    assert_true(locks("a\n\",\"v\":", 0));
    clock_forward(LOCK_MS / 2);
    assert_true(locks("b", 1));
    crash(-1);
    assert_false(locks("a", 1));
}

static void a_part_of_the_leases_does_not_replace_the_log(void **state)
{
    struct err err;
    crash(-1); /* without controllers the records count only then */
    assert_true(locks("a", 0));
    assert_int_equal(pop().m.offset, 0);
    bare_step_down();
    assert_int_equal(leases_take(bare.b, STR_LIT("{}\n"), true, &err), 0);
    bare_lead();
    assert_false(locks("b", 0));
    assert_int_equal(pop().m.offset, -1);
}

static void released_and_expired_locks_stay_free(void **state)
{
    assert_true(locks("a", 1));
    clock_forward(LOCK_MS + 1);
    assert_true(locks("a", 0));
    on_loop(unlock_first_queue, (char[]){"a"});
    grants_step(bare.b);
    crash(-1);
    assert_true(locks("b", 0) && locks("b", 1));
}

static void a_crash_does_not_prolong_the_lock_of_an_owner_that_is_gone(void **state)
{
    assert_true(locks("gone", 0) && locks("slow", 1));
    clock_forward(LOCK_MS * 2 / 3);
    grants_step(bare.b);
    assert_true(locks("slow", 1));
    crash(-1);
    clock_forward(LOCK_MS / 3 + 1000);
    assert_true(locks("b", 0));
    assert_false(locks("b", 1));
}

static void renewals_and_idle_time_write_nothing(void **state)
{
    int64_t unused = store_log_end(bare.b->store);
    bare_close();
    bare_open();
    assert_int_equal(log_end(), unused);
    assert_true(locks("a", 0));
    pop();
    int64_t end = log_end();
    for (int i = 0; i < 10; i++) {
        clock_forward(LOCK_MS / 10);
        assert_true(locks("a", 0) && !locks("b", 0) && pop().m.offset == -1);
        assert_int_equal(log_end(), end);
    }
}

static void locks_age_during_a_clean_stop(void **state)
{
    assert_true(locks("a", 0));
    clock_forward(LOCK_MS / 2);
    assert_true(locks("a", 1));
    grants_step(bare.b);
    bare_close();
    clock_forward(LOCK_MS / 2 + 1);
    bare_open();
    assert_true(locks("b", 0));
    assert_false(locks("b", 1));
}

static void records_from_before_another_kind_of_master_do_not_count(void **state)
{
    assert_true(locks("a", 0));
    stop_without_record();
    bare_close();
    bare_open();
    grants_step(bare.b);
    crash(-1);
    assert_true(locks("b", 0));
}

static void each_log_file_has_the_grants(void **state)
{
    static char body[100000];
    struct cq *q = store_queue(bare.b->store, STR_LIT(GRANT_TOPIC), 0, true);
    memset(body, 'x', sizeof body - 1);
    assert_true(locks("a", 0));
    pop();
    for (int file = 1; file <= 3; file++) {
        clock_forward(bare.conf.flushConsumerOffsetInterval * 2);
        while (store_log_end(bare.b->store) < (int64_t)file * bare.store_conf.mappedFileSizeCommitLog)
            bare_put(bare_topic("other"), body, "");
        assert_true(locks("a", 0));
        grants_step(bare.b);
    }
    assert_true(store_place_of(bare.b->store, q, bare.b->grants->from) > bare.store_conf.mappedFileSizeCommitLog);
    crash(0);
    assert_false(locks("b", 0));
    assert_int_equal(pop().m.offset, -1);
}

/* ---- ordered pops ---- */

static void the_holder_of_a_message_goes_on(void **state)
{
    consume(2);
    struct request held = pop();
    crash(-1);
    assert_int_equal(pop().m.offset, -1);
    assert_int_equal(ack(held), REFUSED_NOT);
    crash(1);
    assert_int_equal(pop().m.offset, 3);
}

static void a_changed_invisible_time_holds(void **state)
{
    struct request longer = {.m = pop().m, .invisible_ms = 2 * INVISIBLE_MS};
    assert_int_equal(served(start_ack, longer).refused, REFUSED_NOT);
    crash(0);
    clock_forward(INVISIBLE_MS + 1);
    assert_int_equal(pop().m.offset, -1);
    clock_forward(INVISIBLE_MS);
    assert_int_equal(pop().consumed, 1);
}

static void an_offset_that_was_moved_back_stays_there(void **state)
{
    consume(4);
    offset_commit(bare.b->offsets, G, T, 0, 1);
    grants_step(bare.b);
    crash(1);
    assert_int_equal(pop().m.offset, 1);
}

static void delete_and_crash(enum deletion_kind kind, struct str name)
{
    struct err err;
    consume(2);
    pop();
    stop_without_record();
    assert_int_equal(store_delete(bare.b->store, kind, &name, 1, &err), 0);
    for (int i = 0; i < 5; i++)
        bare_put(bare_topic("T"), "m", "");
    crash(-1);
    assert_int_equal(pop().m.offset, 0);
}

static void a_new_group_has_nothing_of_the_deleted_one(void **state)
{
    delete_and_crash(DELETION_GROUP, G);
}

static void a_new_topic_has_nothing_of_the_deleted_one(void **state)
{
    delete_and_crash(DELETION_TOPIC, T);
}

/* ---- replicas and disks ---- */

static void nothing_is_given_that_the_replicas_lack(void **state)
{
    assert_true(locks("a", 0));
    atomic_store(&bare.b->copied, log_end());
    assert_true(locks("a", 0));
    assert_false(locks("a", 1) || locks("a", 1));
    assert_int_equal(pop().refused, REFUSED_SYSTEM_BUSY);
    atomic_store(&bare.b->copied, INT64_MAX);
    struct request held = pop();
    assert_true(held.m.offset == 0 && held.consumed == 0);
    atomic_store(&bare.b->copied, log_end());
    assert_int_equal(ack(held), REFUSED_SYSTEM_BUSY);
    atomic_store(&bare.b->copied, -1); /* none is connected */
    assert_int_equal(ack(held), REFUSED_NOT);
    assert_true(locks("a", 1) && pop().m.offset == 1);
}

static void grants_that_the_log_refuses_are_recorded_later(void **state)
{
    assert_true(locks("a", 0));
    store_refuse_sends(bare.b->store);
    on_loop(unlock_first_queue, (char[]){"a"});
    assert_true(locks("a", 1));
    consume(1);
    assert_int_equal(pop().m.offset, 1);
    store_take_sends(bare.b->store);
    grants_step(bare.b);
    crash(0);
    assert_true(locks("b", 0) && !locks("b", 1));
    assert_int_equal(pop().m.offset, -1);
}

static void append_lines(const char *lines)
{
    const struct grant_head head = grant_log_head(bare.b->grants);
    struct buf entries = {0};
    int64_t end;
    buf_add_str(&entries, str_from(lines));
    assert_true(grant_log_append(bare.b, &head, &entries, &end));
    buf_free(&entries);
}

static void the_highest_version_counts_and_damage_is_passed(void **state)
{
    grants_step(bare.b);
    append_lines("{\"lock\":\"0@T@broker-a\",\"group\":\"G\",\"v\":9,\"client\":\"new\"}\n");
    append_lines("{\"lock\":\"0@T@broker-a\",\"group\":\"G\",\"v\":8,\"client\":\"old\"}\n"
                 "\n,\"v\":\n{\"lock\":1,\"v\":3\n{\"pop\":7,\"group\":\"G\",\"v\":4}\n{\"later\":1,\"v\":5}\n"
                 "{\"pop\":\"T\",\"group\":\"G\",\"queue\":0,\"v\":6,\"logEnd\":1,\"offset\":99,\"order\":[]}\n");
    crash(0);
    assert_true(!locks("old", 0) && locks("new", 0));
    assert_int_equal(pop().m.offset, 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, bare_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_lock_stays_with_its_owner),
        TEST(a_part_of_the_leases_does_not_replace_the_log),
        TEST(released_and_expired_locks_stay_free),
        TEST(a_crash_does_not_prolong_the_lock_of_an_owner_that_is_gone),
        TEST(renewals_and_idle_time_write_nothing),
        TEST(locks_age_during_a_clean_stop),
        TEST(records_from_before_another_kind_of_master_do_not_count),
        TEST(each_log_file_has_the_grants),
        TEST(the_holder_of_a_message_goes_on),
        TEST(a_changed_invisible_time_holds),
        TEST(an_offset_that_was_moved_back_stays_there),
        TEST(a_new_group_has_nothing_of_the_deleted_one),
        TEST(a_new_topic_has_nothing_of_the_deleted_one),
        TEST(nothing_is_given_that_the_replicas_lack),
        TEST(grants_that_the_log_refuses_are_recorded_later),
        TEST(the_highest_version_counts_and_damage_is_passed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
