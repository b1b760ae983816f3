/* Those who read the log in order restore damaged records, too. */
#include <errno.h>

#include "store/deletion.h"
#include "store/digest.h"
#include "store/refill.h"
#include "store/replica.h"
#include "store/undelete.h"
#include "unit/store/store_fixture.h"

enum { MESSAGES = 400, VICTIM = 7, BODY = 90, ALL = 2 * FIXTURE_SEGMENT };

static struct fixture f;
static struct fs fs;
static uint8_t other[ALL]; /* the log of another replica */
static int64_t offsets[MESSAGES];
static int asked;
static bool is_away;
static atomic_bool stop;
static struct err err;

static enum read_verdict give(void *arg, int64_t offset, uint8_t *out, size_t size)
{
    asked++;
    memcpy(out, other + offset, size);
    return is_away ? READ_UNREADABLE : READ_FOUND;
}

static void flip(int n, int where)
{
    int64_t at = offsets[n] + where;
    uint8_t byte = other[at] ^ 1;
    struct log_segment *seg = clog_pin(f.s->log, at, true, NULL);
    assert_int_equal(fs_write_all(f.fs, seg->fd, &byte, 1, at - seg->base), 0);
    seg_release(seg);
}

/* Returns whether a replica would get the right bytes. */
static bool is_intact(void)
{
    struct store_range r;
    bool same = true;
    for (int64_t at = 0; at < offsets[MESSAGES - 1];) {
        uint32_t max = 100;
        if (!store_copy_restored(f.s, at, &max, &r))
            assert_int_equal(store_copy(f.s, at, max, true, &r), COPY_FOUND);
        same &= memcmp(r.map, other + at, r.len) == 0;
        at += r.len;
        store_range_release(&r);
    }
    return same;
}

static void nobody_is_asked_for_an_intact_log(void **state)
{
    store_copy_repair(f.s, 0, ALL, true, &stop);
    store_copy_repair(f.s, BODY, ALL, false, &stop);
    assert_int_equal(asked, 0);
}

static void what_a_replica_refuses_is_restored(void **state)
{
    static const int places[] = {1, MSG_POS_MAGIC, MSG_POS_QUEUE_OFFSET + 7, MSG_POS_PHYSICAL_OFFSET, BODY};
    for (size_t i = 0; i < sizeof places / sizeof places[0]; i++) {
        flip(VICTIM, places[i]);
        flip(MESSAGES - 2, BODY); /* in the next file */
        store_copy_repair(f.s, offsets[VICTIM], ALL, true, &stop);
        assert_true(is_intact());
    }
}

static ssize_t refuse_write(const struct fs *self, int fd, const void *data, size_t n, int64_t at)
{
    return -EIO;
}

static void a_record_that_cannot_be_written_is_sent_from_memory(void **state)
{
    flip(VICTIM, BODY);
    fs.pwrite = refuse_write;
    store_copy_repair(f.s, 0, ALL, false, &stop);
    fs = *fs_real();
    assert_true(is_intact());
}

static void without_a_queue_only_the_same_message_is_taken(void **state)
{
    uint8_t *born = other + offsets[VICTIM] + MSG_POS_SYS_FLAG + 8;
    assert_true(store_delete_topic(f.s, STR_LIT("T")));
    flip(VICTIM, MSG_POS_MAGIC);
    *born ^= 1;
    store_copy_repair(f.s, 0, ALL, false, &stop);
    assert_int_equal(f.s->stats.mended, 0);
    *born ^= 1;
    store_copy_repair(f.s, 0, ALL, false, &stop);
    assert_true(is_intact());
}

static void a_refill_restores(void **state)
{
    flip(VICTIM, MSG_POS_MAGIC);
    cq_begin_again(store_queue(f.s, STR_LIT("T"), 0, false));
    assert_int_equal(store_refill(f.s, &(struct refill_order){.topic = STR_LIT("T")}, &err), 0);
    fixture_expect(&f, "T", 0, 0, MESSAGES);
}

/* A message at offset 0 would leave no place for the earlier ones. */
static void a_topic_takes_nothing_while_its_restore_waits_for_a_replica(void **state)
{
    assert_true(store_delete_topic(f.s, STR_LIT("T")));
    assert_int_equal(store_revoke_deletion(f.s, STR_LIT("T"), &err), 0);
    flip(VICTIM, MSG_POS_MAGIC);
    is_away = true;
    assert_int_equal(store_bring_back(f.s, STR_LIT("T"), NULL, 0, &err), -1);
    assert_int_equal(fixture_put(&f, "T", 0, 0, NULL), PUT_SERVICE_NOT_AVAILABLE);
    is_away = false;
    assert_int_equal(store_bring_back(f.s, STR_LIT("T"), NULL, 0, &err), 0);
    fixture_expect(&f, "T", 0, 0, MESSAGES);
}

static void a_refill_keeps_the_messages_around_a_wrong_queue_id(void **state)
{
    int next_file = 0;
    while (offsets[next_file] < FIXTURE_SEGMENT)
        next_file++;
    flip(VICTIM, MSG_POS_QUEUE_ID + 3);
    flip(next_file, MSG_POS_QUEUE_ID + 3);
    struct cq *q = store_queue(f.s, STR_LIT("T"), 0, false);
    cq_begin_again(q);
    assert_int_equal(store_refill(f.s, &(struct refill_order){.topic = STR_LIT("T")}, &err), 0);
    for (int n = 0; n < MESSAGES; n++) {
        struct buf record = {0};
        struct msg_view v;
        assert_int_equal(store_read_message(f.s, q, n, &record, &v),
                         n == VICTIM || n == next_file ? READ_DAMAGED : READ_FOUND);
        buf_free(&record);
    }
}

static void a_refill_passes_over_a_wrong_queue_offset(void **state)
{
    const int lower = 65, higher = 130; /* flipping a bit makes them 64 and 386 */
    flip(lower, MSG_POS_QUEUE_OFFSET + 7);
    flip(higher, MSG_POS_QUEUE_OFFSET + 6);
    cq_begin_again(store_queue(f.s, STR_LIT("T"), 0, false));
    assert_int_equal(store_refill(f.s, &(struct refill_order){.topic = STR_LIT("T")}, &err), 0);
    fixture_expect(&f, "T", 0, 0, lower);
    fixture_expect(&f, "T", 0, lower + 1, higher);
    fixture_expect(&f, "T", 0, higher + 1, MESSAGES);
}

/* What a new replica applies while it reads its log for an earlier restore. */
static bool restore_again(void *done)
{
    if (!*(bool *)done) {
        *(bool *)done = true;
        store_queue_begins(f.s, store_queue(f.s, STR_LIT("T"), 0, false), MESSAGES);
        assert_int_equal(fixture_put(&f, "T", 0, MESSAGES, NULL), PUT_OK);
        assert_true(store_delete_topic(f.s, STR_LIT("T")));
        assert_int_equal(store_revoke_deletion(f.s, STR_LIT("T"), &err), 0);
    }
    return true;
}

static void a_refill_sees_a_deletion_that_was_revoked_meanwhile(void **state)
{
    bool done = false;
    cq_begin_again(store_queue(f.s, STR_LIT("T"), 0, false));
    const struct refill_order order = {.topic = STR_LIT("T"), .arg = &done, .go_on = restore_again};
    assert_int_equal(store_refill(f.s, &order, &err), 0);
    assert_int_equal(store_bring_back(f.s, STR_LIT("T"), NULL, 0, &err), 0);
    fixture_expect(&f, "T", 0, 0, MESSAGES + 1);
}

static void the_first_read_of_a_message_restores(void **state)
{
    struct buf record = {0};
    struct msg_view v;
    flip(VICTIM, BODY);
    assert_int_equal(store_read_message(f.s, store_queue(f.s, STR_LIT("T"), 0, false), VICTIM, &record, &v),
                     READ_FOUND);
    assert_true(is_intact());
    buf_free(&record);
}

static int count_intact(void *arg, const struct msg_view *v, const uint8_t *record, struct err *e)
{
    *(int *)arg += v != NULL;
    return 0;
}

static void reading_a_deleted_topic_restores(void **state)
{
    int count = 0;
    assert_true(store_delete_topic(f.s, STR_LIT("T")));
    struct trash_item item = {.label = {TRASH_TOPIC, "T", store_deleted_at(f.s, STR_LIT("T"))}};
    trash_id(&item.label, item.id);
    flip(VICTIM, MSG_POS_MAGIC);
    flip(VICTIM + 1, BODY);
    assert_int_equal(store_each_deleted(f.s, &item, count_intact, &count, &err), 0);
    assert_int_equal(count, MESSAGES);
}

static void the_indexer_restores(void **state)
{
    char path[FS_PATH_SIZE];
    fixture_close(&f);
    assert_int_equal(fs_path(path, "%s/index", f.dir.path), 0);
    assert_int_equal(fs_remove_tree(f.fs, path), 0);
    fixture_open(&f, false);
    flip(VICTIM, MSG_POS_MAGIC);
    while (indexer_step(f.s))
        continue;
    assert_int_equal(f.s->indexer.pos, store_log_end(f.s));
}

static uint64_t contents(void)
{
    struct log_contents c;
    assert_int_equal(store_digest_contents(f.s, &(struct log_range){0, store_log_end(f.s)}, &c), READ_FOUND);
    assert_int_equal(c.end, store_log_end(f.s));
    return c.sum;
}

static void the_digest_covers_records_as_they_are_served(void **state)
{
    uint64_t before = contents();
    flip(0, FIXTURE_SEGMENT - 1); /* unused */
    flip(VICTIM, BODY);
    fs.pwrite = refuse_write;
    assert_int_equal(contents(), before);
    fs = *fs_real();
    flip(MESSAGES - 1, MSG_POS_BORN_TIME);
    assert_int_not_equal(contents(), before);
}

static void the_digest_reads_a_bounded_piece(void **state)
{
    struct log_contents c;
    for (int n = MESSAGES; store_log_end(f.s) < DIGEST_CONTENTS_BYTES + ALL; n++)
        assert_int_equal(fixture_put(&f, "T", 0, n, NULL), PUT_OK);
    assert_int_equal(store_digest_contents(f.s, &(struct log_range){0, INT64_MAX}, &c), READ_FOUND);
    assert_int_equal(c.end, DIGEST_CONTENTS_BYTES);
    assert_int_equal(store_digest_contents(f.s, &(struct log_range){c.end, INT64_MAX}, &c), READ_NOT_YET);
    assert_int_equal(store_digest_contents(f.s, &(struct log_range){-1, INT64_MAX}, &c), READ_EXPIRED);
}

static int setup(void **state)
{
    fixture_make(&f);
    fs = *fs_real();
    f.fs = &fs;
    f.events.other_copy = give;
    fixture_open(&f, false);
    for (int n = 0; n < MESSAGES; n++) {
        struct put_result r;
        assert_int_equal(fixture_put(&f, "T", 0, n, &r), PUT_OK);
        offsets[n] = r.end_offset - r.bytes;
    }
    assert_in_range(store_log_end(f.s), FIXTURE_SEGMENT, ALL);
    for (int64_t at = 0; at < ALL; at += FIXTURE_SEGMENT)
        assert_true(clog_read(f.s->log, at, other + at, FIXTURE_SEGMENT) > 0);
    asked = 0;
    is_away = false;
    return 0;
}

static int teardown(void **state)
{
    fixture_free(&f);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(nobody_is_asked_for_an_intact_log, setup, teardown),
        cmocka_unit_test_setup_teardown(what_a_replica_refuses_is_restored, setup, teardown),
        cmocka_unit_test_setup_teardown(a_record_that_cannot_be_written_is_sent_from_memory, setup, teardown),
        cmocka_unit_test_setup_teardown(without_a_queue_only_the_same_message_is_taken, setup, teardown),
        cmocka_unit_test_setup_teardown(a_refill_restores, setup, teardown),
        cmocka_unit_test_setup_teardown(a_refill_passes_over_a_wrong_queue_offset, setup, teardown),
        cmocka_unit_test_setup_teardown(a_refill_sees_a_deletion_that_was_revoked_meanwhile, setup, teardown),
        cmocka_unit_test_setup_teardown(a_topic_takes_nothing_while_its_restore_waits_for_a_replica, setup, teardown),
        cmocka_unit_test_setup_teardown(a_refill_keeps_the_messages_around_a_wrong_queue_id, setup, teardown),
        cmocka_unit_test_setup_teardown(the_first_read_of_a_message_restores, setup, teardown),
        cmocka_unit_test_setup_teardown(reading_a_deleted_topic_restores, setup, teardown),
        cmocka_unit_test_setup_teardown(the_indexer_restores, setup, teardown),
        cmocka_unit_test_setup_teardown(the_digest_covers_records_as_they_are_served, setup, teardown),
        cmocka_unit_test_setup_teardown(the_digest_reads_a_bounded_piece, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
