/* Queues that lack their older entries get them from the log: emptied ones, and those of a topic that comes back. */
#include "unit/store/compaction_fixture.h"

#include <errno.h>

#include "store/deletion.h"
#include "store/recover/rebuild.h"
#include "store/refill.h"
#include "store/replica.h"
#include "store/undelete.h"

enum { MESSAGES = 900 }; /* several files of the log and of the queue */

struct found {
    int queues;
    int64_t from, to;
};

static void note(void *arg, const struct refilled *r)
{
    struct found *found = arg;
    *found = (struct found){found->queues + 1, r->from, r->to};
}

static bool any_topic(void *arg, struct str topic)
{
    return true;
}

static struct found refill(struct fixture *f, const char *topic, bool dry_run)
{
    struct found found = {0};
    struct err err = {0};
    struct refill_order order = {str_from(topic), dry_run, &found, any_topic, note};
    if (store_refill(f->s, &order, &err))
        fail_msg("%s", err.text);
    return found;
}

static void put(struct fixture *f, const char *topic, int64_t from, int64_t to)
{
    for (int64_t n = from; n < to; n++)
        assert_int_equal(fixture_put(f, topic, 0, n, NULL), PUT_OK);
}

static struct cq *queue(struct fixture *f, const char *topic)
{
    return store_queue(f->s, str_from(topic), 0, true);
}

static void settle(struct fixture *f)
{
    flusher_step(f->s);
    checkpointer_step(f->s, true);
}

/* What a replayed deletion did: the queue is emptied without a record in the log. */
static void empty(struct fixture *f, const char *topic)
{
    cq_begin_again(queue(f, topic));
    settle(f);
}

static void reopen(struct fixture *f)
{
    fixture_close(f);
    fixture_open(f, false);
}

static void an_emptied_queue_gets_its_newest_incarnation(void **state)
{
    for (int shared = 0; shared < 2; shared++) {
        struct fixture f;
        fixture_make(&f);
        f.conf.sharedQueuesFrom = shared ? 0 : -1;
        fixture_open(&f, false);
        put(&f, "T", 5000, 5000 + 2 * MESSAGES);
        empty(&f, "T");
        put(&f, "T", 0, MESSAGES);
        put(&f, "whole", 0, 10);
        empty(&f, "T");
        reopen(&f);
        struct found found = refill(&f, "", true);
        assert_true(found.queues == 1 && found.from == 0 && found.to == MESSAGES);
        assert_int_equal(cq_max(queue(&f, "T")), 0);
        assert_int_equal(refill(&f, "T", false).queues, 1);
        put(&f, "T", MESSAGES, MESSAGES + 5);
        fixture_expect(&f, "T", 0, 0, MESSAGES + 5);
        assert_int_equal(refill(&f, "", false).queues, 0);
        reopen(&f);
        fixture_expect(&f, "T", 0, 0, MESSAGES + 5);
        fixture_free(&f);
    }
}

/* A replica goes on with the master's offsets. */
static void a_queue_that_went_on_gets_its_front(void **state)
{
    for (int shared = 0; shared < 2; shared++) {
        struct fixture f;
        fixture_make(&f);
        f.conf.sharedQueuesFrom = shared ? 0 : -1;
        fixture_open(&f, false);
        put(&f, "T", 0, MESSAGES + 7);
        empty(&f, "T");
        store_queue_begins(f.s, queue(&f, "T"), MESSAGES + 7);
        put(&f, "T", MESSAGES + 7, MESSAGES + 20);
        struct found found = refill(&f, "T", false);
        assert_true(found.queues == 1 && found.from == 0 && found.to == MESSAGES + 7);
        fixture_expect(&f, "T", 0, 0, MESSAGES + 20);
        reopen(&f);
        fixture_expect(&f, "T", 0, 0, MESSAGES + 20);
        fixture_free(&f);
    }
}

static void nothing_comes_back_from_an_older_incarnation(void **state)
{
    struct fixture f;
    fixture_make(&f);
    fixture_open(&f, false);
    put(&f, "deleted", 0, 50);
    assert_true(store_delete_topic(f.s, STR_LIT("deleted")));
    put(&f, "again", 100, 150);
    empty(&f, "again");
    put(&f, "again", 0, 3);
    assert_int_equal(refill(&f, "", false).queues, 0);
    assert_int_equal(cq_max(queue(&f, "deleted")), 0);
    assert_int_equal(cq_max(queue(&f, "again")), 3);
    fixture_free(&f);
}

static bool is_batch_topic(void *arg, struct str topic)
{
    return str_eqz(topic, "B");
}

static void put_batches(struct fixture *f, int64_t from, int64_t to)
{
    for (int64_t n = from; n < to; n++) {
        char body[512];
        struct put_result r;
        struct store_msg m = fixture_msg(f->s, "B", 0, fixture_body(body, "B", n),
                                         STR_LIT("INNER_NUM\x01"
                                                 "3\x02"));
        m.m.sys_flag = MSG_FLAG_INNER_BATCH | MSG_FLAG_NEED_UNWRAP;
        m.batch_messages = 3;
        assert_int_equal(store_put(f->s, &m, &r), PUT_OK);
        assert_int_equal(r.queue_offset, 3 * n);
    }
}

static void expect_batches(struct fixture *f, int64_t count)
{
    assert_int_equal(cq_min(queue(f, "B")), 0);
    assert_int_equal(cq_max(queue(f, "B")), 3 * count);
    for (int64_t n = 0; n < count; n++) {
        struct buf record = {0};
        struct msg_view v;
        char body[512];
        assert_int_equal(store_read_message(f->s, queue(f, "B"), 3 * n + 1, &record, &v), READ_FOUND);
        assert_true(str_eq(v.m.body, fixture_body(body, "B", n)));
        buf_free(&record);
    }
}

static void copy_log(struct store *from, struct store *to)
{
    while (store_log_end(to) < store_log_end(from)) {
        struct store_range r;
        struct err err;
        assert_int_equal(store_copy(from, store_log_end(to), FIXTURE_SEGMENT, true, &r), COPY_FOUND);
        assert_true(store_take(to, store_log_end(to), r.map, r.len, &err) > 0);
        store_range_release(&r);
    }
}

static void bring_back(struct fixture *f, const char *topic, int32_t batch_queues)
{
    struct trash t = store_trash(f->s);
    struct trash_item *items;
    struct err err = {0};
    size_t n;
    assert_int_equal(trash_list(&t, &items, &n), 0);
    if (store_bring_back(f->s, str_from(topic), items, batch_queues, &err))
        fail_msg("%s", err.text);
    free(items);
}

static void revoke_deletion(struct fixture *f, const char *topic)
{
    struct err err;
    assert_int_equal(store_revoke_deletion(f->s, str_from(topic), &err), 0);
}

/* The replica gets deletion, revocation and new messages before it has brought back anything. */
static void a_deleted_topic_comes_back_on_master_and_replica(void **state)
{
    struct fixture both[2], *master = &both[0], *replica = &both[1];
    for (int i = 0; i < 2; i++) {
        fixture_make(&both[i]);
        both[i].events.batch_topic = is_batch_topic;
        both[i].conf.mapperFileSizeBatchConsumeQueue = 50 * CQ_BATCH_ENTRY_SIZE;
        both[i].conf.brokerRole = i ? ROLE_SLAVE : ROLE_ASYNC_MASTER;
        fixture_open(&both[i], false);
    }
    put(master, "T", 0, MESSAGES);
    put_batches(master, 0, 333);
    copy_log(master->s, replica->s);
    settle(replica);
    assert_true(store_delete_topic(master->s, STR_LIT("T")) && store_delete_topic(master->s, STR_LIT("B")));
    settle(master);
    reopen(master);
    revoke_deletion(master, "T");
    revoke_deletion(master, "B");
    flusher_step(master->s);
    bring_back(master, "T", 0);
    bring_back(master, "B", 1);
    put(master, "T", MESSAGES, MESSAGES + 9);
    put_batches(master, 333, 340);
    copy_log(master->s, replica->s);
    flusher_step(replica->s);
    bring_back(replica, "T", 0);
    bring_back(replica, "B", 1);
    for (int round = 0; round < 4; round++) {
        fixture_expect(&both[round % 2], "T", 0, 0, MESSAGES + 9);
        expect_batches(&both[round % 2], 340);
        reopen(&both[round % 2]);
    }
    fixture_free(master);
    fixture_free(replica);
}

/* Without its CRC the only record of the last incarnation would pass for a damaged one of the incarnation before. */
static void a_sealed_record_needs_no_neighbour(void **state)
{
    struct fixture f;
    fixture_make(&f);
    f.conf.enabledAppendPropCRC = true;
    fixture_open(&f, false);
    put(&f, "T", 5000, 5050);
    empty(&f, "T");
    put(&f, "T", 0, 1);
    assert_true(store_delete_topic(f.s, STR_LIT("T")));
    revoke_deletion(&f, "T");
    flusher_step(f.s);
    bring_back(&f, "T", 0);
    assert_int_equal(cq_max(queue(&f, "T")), 1);
    fixture_expect(&f, "T", 0, 0, 1);
    fixture_free(&f);
}

/* After a restart the replica knows nothing of the queue, and no later message tells it where the last record is. */
static void a_restarted_replica_knows_where_a_restored_queue_ends(void **state)
{
    struct fixture both[2], *master = &both[0], *replica = &both[1];
    for (int i = 0; i < 2; i++) {
        fixture_make(&both[i]);
        both[i].conf.brokerRole = i ? ROLE_SLAVE : ROLE_ASYNC_MASTER;
        fixture_open(&both[i], false);
    }
    put(master, "T", 0, MESSAGES);
    int64_t end = cq_last_end(queue(master, "T"));
    assert_true(store_delete_topic(master->s, STR_LIT("T")));
    copy_log(master->s, replica->s);
    settle(replica);
    reopen(replica);
    revoke_deletion(master, "T");
    flusher_step(master->s);
    copy_log(master->s, replica->s);
    flusher_step(replica->s);
    bring_back(replica, "T", 0);
    fixture_expect(replica, "T", 0, 0, MESSAGES);
    assert_int_equal(cq_last_end(queue(replica, "T")), end); /* else the first expiry empties the queue */
    fixture_free(master);
    fixture_free(replica);
}

static int rename_not_from_refill(const struct fs *fs, const char *from, const char *to)
{
    return strstr(from, "/refill/") ? -EIO : fs_real()->rename(fs_real(), from, to);
}

static void a_batch_queue_that_loses_its_folder_is_rebuilt(void **state)
{
    struct fixture f;
    struct fs failing = *fs_real();
    struct err err;
    failing.rename = rename_not_from_refill;
    fixture_make(&f);
    f.fs = &failing;
    f.events.batch_topic = is_batch_topic;
    fixture_open(&f, false);
    put_batches(&f, 0, 40);
    empty(&f, "B");
    store_queue_begins(f.s, queue(&f, "B"), 3 * 40);
    put_batches(&f, 40, 45);
    settle(&f);
    log_set_fd(-1);
    assert_int_equal(store_refill(f.s, &(struct refill_order){STR_LIT("B"), false, NULL, any_topic}, &err), -1);
    log_set_fd(2);
    assert_true(atomic_load(&f.s->dead));
    f.fs = fs_real();
    reopen(&f);
    while (store_rebuilding(f.s))
        rebuild_step(f.s);
    settle(&f);
    expect_batches(&f, 45);
    fixture_free(&f);
}

/* A delayed message comes due while the log is searched. With queue offset 0 it would begin a new incarnation. */
static void a_topic_takes_no_message_until_it_is_back(void **state)
{
    struct fixture f;
    fixture_make(&f);
    fixture_open(&f, false);
    put(&f, "T", 0, 50);
    assert_true(store_delete_topic(f.s, STR_LIT("T")));
    revoke_deletion(&f, "T");
    enum put_status early = fixture_put(&f, "T", 0, 50, NULL);
    put(&f, "other", 0, 1);
    flusher_step(f.s);
    bring_back(&f, "T", 0);
    fixture_expect(&f, "T", 0, 0, 50);
    assert_int_equal(early, PUT_SERVICE_NOT_AVAILABLE);
    put(&f, "T", 50, 51);
    fixture_expect(&f, "T", 0, 0, 51);
    struct err err;
    assert_int_equal(store_revoke_deletion(f.s, STR_LIT("T"), &err), -1);
    put(&f, "T", 51, 52);
    fixture_free(&f);
}

static void put_keys(struct fixture *f, int64_t from, int64_t to)
{
    for (int64_t n = from; n < to; n++) {
        char key[24];
        snprintf(key, sizeof key, "k%" PRId64, n);
        assert_int_equal(ctest_put(f->s, key, n, false), PUT_OK);
    }
    settle(f);
}

static void expect_keys(struct fixture *f, size_t count)
{
    struct ctest_read *r = calloc(1, sizeof *r);
    for (int round = 0; round < 2; round++) {
        ctest_read(f->s, 0, true, r);
        assert_int_equal(r->n, count);
        fixture_close(f);
        ctest_open(f);
    }
    free(r);
}

static void compaction_logs_come_back_from_the_trash(void **state)
{
    for (int in_log = 0; in_log <= 20; in_log += 20) {
        struct fixture f;
        fixture_make(&f);
        ctest_conf(&f.conf);
        ctest_open(&f);
        put_keys(&f, 0, 100);
        put(&f, "other", 0, MESSAGES);
        put_keys(&f, 100, 100 + in_log);
        assert_int_equal(clog_remove_first(f.s->log), 1);
        queues_truncate_front(f.s, clog_min(f.s->log));
        assert_true(store_delete_topic(f.s, STR_LIT("K")));
        settle(&f);
        reopen(&f);
        revoke_deletion(&f, "K");
        flusher_step(f.s);
        bring_back(&f, "K", 0);
        put_keys(&f, 100 + in_log, 130);
        expect_keys(&f, 130);
        fixture_free(&f);
    }
}

static void a_compaction_log_gets_the_front_of_its_queue(void **state)
{
    struct fixture f;
    fixture_make(&f);
    ctest_conf(&f.conf);
    ctest_open(&f);
    put_keys(&f, 0, 100);
    compaction_delete_topic(f.s->compaction, STR_LIT("K"), 0);
    empty(&f, "K");
    store_queue_begins(f.s, queue(&f, "K"), 100);
    assert_true(store_compact_topic(f.s, STR_LIT("K"), 1));
    put_keys(&f, 100, 110);
    assert_int_equal(refill(&f, "K", false).queues, 1);
    expect_keys(&f, 110);
    fixture_free(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_emptied_queue_gets_its_newest_incarnation),
        cmocka_unit_test(a_queue_that_went_on_gets_its_front),
        cmocka_unit_test(nothing_comes_back_from_an_older_incarnation),
        cmocka_unit_test(a_deleted_topic_comes_back_on_master_and_replica),
        cmocka_unit_test(a_sealed_record_needs_no_neighbour),
        cmocka_unit_test(a_restarted_replica_knows_where_a_restored_queue_ends),
        cmocka_unit_test(a_batch_queue_that_loses_its_folder_is_rebuilt),
        cmocka_unit_test(a_topic_takes_no_message_until_it_is_back),
        cmocka_unit_test(compaction_logs_come_back_from_the_trash),
        cmocka_unit_test(a_compaction_log_gets_the_front_of_its_queue),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
