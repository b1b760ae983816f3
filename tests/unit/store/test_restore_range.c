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

static void flip_bits(int n, int where, uint8_t bits)
{
    int64_t at = offsets[n] + where;
    uint8_t byte = other[at] ^ bits;
    struct log_segment *seg = clog_pin(f.s->log, at, true, NULL);
    assert_int_equal(fs_write_all(f.fs, seg->fd, &byte, 1, at - seg->base), 0);
    seg_release(seg);
}

static void flip(int n, int where)
{
    flip_bits(n, where, 1);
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

/* ---- damage that no checksum shows ---- */

enum { POS_TOPIC = -1 };

struct damage {
    int where;
    uint8_t bits;
};

static const struct damage damages[] = {
    {MSG_POS_QUEUE_OFFSET + 7, 1}, {MSG_POS_QUEUE_OFFSET + 7, 2}, {MSG_POS_QUEUE_OFFSET + 7, 64},
    {MSG_POS_QUEUE_OFFSET + 6, 1}, {MSG_POS_QUEUE_OFFSET + 6, 8}, {MSG_POS_QUEUE_OFFSET, 128},
    {MSG_POS_QUEUE_ID, 128},       {MSG_POS_QUEUE_ID + 3, 1},     {POS_TOPIC, 1},
};

static int position_of(int n, struct damage d)
{
    struct msg_view v;
    assert_int_equal(msg_decode(other + offsets[n], (size_t)(ALL - offsets[n]), &v), MSG_OK);
    return d.where == POS_TOPIC ? (int)((const uint8_t *)v.m.topic.ptr - other - offsets[n]) : d.where;
}

/* Calls fn with each kind of damage, at the ends of the queue and of the log's files, and in between. */
static void sweep(void (*fn)(int n, struct damage d))
{
    int next_file = 0;
    while (offsets[next_file] < FIXTURE_SEGMENT)
        next_file++;
    const int victims[] = {0, 1, 2, 64, next_file - 1, next_file, next_file + 1, MESSAGES - 2, MESSAGES - 1};
    for (size_t i = 0; i < sizeof victims / sizeof victims[0]; i++)
        for (size_t k = 0; k < sizeof damages / sizeof damages[0]; k++) {
            int where = position_of(victims[i], damages[k]);
            flip_bits(victims[i], where, damages[k].bits);
            fn(victims[i], damages[k]);
            flip_bits(victims[i], where, 0);
        }
}

static int delete_and_bring_back(void)
{
    assert_true(store_delete_topic(f.s, STR_LIT("T")));
    assert_int_equal(store_revoke_deletion(f.s, STR_LIT("T"), &err), 0);
    flusher_step(f.s);
    return store_bring_back(f.s, STR_LIT("T"), NULL, 0, &err);
}

static void expect_all_back(int n, struct damage d)
{
    assert_int_equal(delete_and_bring_back(), 0);
    struct cq *q = store_queue(f.s, STR_LIT("T"), 0, false);
    if (cq_min(q) != 0 || cq_next(q) != MESSAGES)
        fail_msg("message %d, byte %d, bits %d: [%" PRId64 ", %" PRId64 ")", n, d.where, d.bits, cq_min(q), cq_next(q));
    fixture_expect(&f, "T", 0, 0, MESSAGES);
}

static void a_topic_comes_back_whole_wherever_a_record_is_misplaced(void **state)
{
    sweep(expect_all_back);
}

static void expect_others_back(int n, struct damage d)
{
    assert_int_equal(delete_and_bring_back(), 0);
    struct cq *q = store_queue(f.s, STR_LIT("T"), 0, false);
    /* As the only record of another queue it looks intact. */
    bool ends_early = n == MESSAGES - 1 && d.where == MSG_POS_QUEUE_ID + 3;
    if (cq_min(q) > (n == 0) || cq_next(q) != MESSAGES - ends_early)
        fail_msg("message %d, byte %d, bits %d: [%" PRId64 ", %" PRId64 ")", n, d.where, d.bits, cq_min(q), cq_next(q));
    for (int i = 0; i < MESSAGES; i++) {
        struct buf record = {0};
        struct msg_view v;
        if (i != n && (store_read_message(f.s, q, i, &record, &v) != READ_FOUND || v.m.physical_offset != offsets[i]))
            fail_msg("message %d, byte %d, bits %d: %d is lost", n, d.where, d.bits, i);
        buf_free(&record);
    }
}

static void without_a_copy_a_misplaced_record_costs_no_other(void **state)
{
    f.s->events.other_copy = NULL;
    sweep(expect_others_back);
}

static void the_same_damage_on_the_replica_ends_the_restore(void **state)
{
    other[offsets[MESSAGES - 1] + MSG_POS_QUEUE_OFFSET + 6] ^= 8;
    flip_bits(MESSAGES - 1, MSG_POS_QUEUE_OFFSET + 6, 0);
    expect_others_back(MESSAGES - 1, (struct damage){MSG_POS_QUEUE_OFFSET + 6, 8});
    struct buf record = {0};
    struct msg_view v;
    struct cq *q = store_queue(f.s, STR_LIT("T"), 0, false);
    assert_int_equal(store_read_message(f.s, q, MESSAGES - 1, &record, &v), READ_DAMAGED);
    buf_free(&record);
}

static void only_a_restore_with_damage_waits_for_a_replica(void **state)
{
    is_away = true;
    assert_int_equal(delete_and_bring_back(), 0);
    assert_int_equal(asked, 0);
    flip(MESSAGES - 1, position_of(MESSAGES - 1, (struct damage){POS_TOPIC}));
    assert_int_equal(delete_and_bring_back(), -1);
    assert_int_equal(err.code, EAGAIN);
    is_away = false;
    assert_int_equal(store_bring_back(f.s, STR_LIT("T"), NULL, 0, &err), 0);
    fixture_expect(&f, "T", 0, 0, MESSAGES);
}

/* Appends a message, also to the other replica's log. It takes the place of message n in `offsets`. */
static void put_as(int n, const char *topic, int32_t queue, int64_t queue_offset)
{
    struct put_result r;
    assert_int_equal(fixture_put(&f, topic, queue, queue_offset, &r), PUT_OK);
    assert_true(r.end_offset <= ALL);
    offsets[n] = r.end_offset - r.bytes;
    assert_int_equal(clog_read(f.s->log, offsets[n], other + offsets[n], (size_t)r.bytes), r.bytes);
}

/* Queues that are written in turn have the same offsets, so a record of one continues another. */
static void a_record_goes_back_to_its_own_queue(void **state)
{
    enum { ROUNDS = 6, QUEUES = 4 };
    for (int n = 0; n < ROUNDS * QUEUES; n++)
        put_as(n, n % QUEUES < 2 ? "A" : "C", n % 2, n / QUEUES);
    for (int n = 0; n < ROUNDS * QUEUES; n++)
        for (int field = 0; field < 2; field++) {
            int where = field ? position_of(n, (struct damage){POS_TOPIC}) : MSG_POS_QUEUE_ID + 3;
            flip_bits(n, where, field ? 'A' ^ 'C' : 1);
            assert_true(store_delete_topic(f.s, STR_LIT("A")));
            assert_int_equal(store_revoke_deletion(f.s, STR_LIT("A"), &err), 0);
            flusher_step(f.s);
            assert_int_equal(store_bring_back(f.s, STR_LIT("A"), NULL, 0, &err), 0);
            for (int32_t id = 0; id < 2; id++) {
                assert_int_equal(cq_next(store_queue(f.s, STR_LIT("A"), id, false)), ROUNDS);
                fixture_expect(&f, "A", id, 0, ROUNDS);
            }
            flip_bits(n, where, 0);
        }
}

static void the_first_record_of_another_queue_begins_no_incarnation(void **state)
{
    put_as(0, "T", 1, 0);
    for (int copies = 1; copies >= 0; copies--) {
        f.s->events.other_copy = copies ? give : NULL;
        flip(0, MSG_POS_QUEUE_ID + 3);
        assert_int_equal(delete_and_bring_back(), 0);
        for (int n = 0; n < MESSAGES; n++) {
            struct buf record = {0};
            struct msg_view v;
            assert_int_equal(store_read_message(f.s, store_queue(f.s, STR_LIT("T"), 0, false), n, &record, &v),
                             READ_FOUND);
            buf_free(&record);
        }
        assert_int_equal(cq_next(store_queue(f.s, STR_LIT("T"), 1, true)), copies);
    }
}

struct tally {
    int intact, skipped;
};

static int add_to_tally(void *arg, const struct msg_view *v, const uint8_t *record, struct err *e)
{
    struct tally *t = arg;
    t->intact += v != NULL;
    t->skipped += v == NULL;
    return 0;
}

static void expect_copied_or_skipped(int n, struct damage d)
{
    struct tally t = {0};
    struct trash_item item = {.label = {TRASH_TOPIC, "T", store_deleted_at(f.s, STR_LIT("T"))}};
    trash_id(&item.label, item.id);
    assert_int_equal(store_each_deleted(f.s, &item, add_to_tally, &t, &err), 0);
    bool is_whole = t.intact == MESSAGES && t.skipped == 0;
    bool is_reported = t.intact >= MESSAGES - 1 && t.skipped == 1;
    if (!is_whole && (f.s->events.other_copy || !is_reported))
        fail_msg("message %d, byte %d, bits %d: %d copied, %d skipped", n, d.where, d.bits, t.intact, t.skipped);
}

static void a_copy_of_a_deleted_topic_omits_nothing_silently(void **state)
{
    assert_true(store_delete_topic(f.s, STR_LIT("T")));
    flusher_step(f.s);
    sweep(expect_copied_or_skipped);
    f.s->events.other_copy = NULL;
    sweep(expect_copied_or_skipped);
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
    f.conf.enabledAppendPropCRC = false; /* no checksum shows the damage of a header */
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
        cmocka_unit_test_setup_teardown(a_topic_comes_back_whole_wherever_a_record_is_misplaced, setup, teardown),
        cmocka_unit_test_setup_teardown(without_a_copy_a_misplaced_record_costs_no_other, setup, teardown),
        cmocka_unit_test_setup_teardown(the_same_damage_on_the_replica_ends_the_restore, setup, teardown),
        cmocka_unit_test_setup_teardown(only_a_restore_with_damage_waits_for_a_replica, setup, teardown),
        cmocka_unit_test_setup_teardown(a_copy_of_a_deleted_topic_omits_nothing_silently, setup, teardown),
        cmocka_unit_test_setup_teardown(a_record_goes_back_to_its_own_queue, setup, teardown),
        cmocka_unit_test_setup_teardown(the_first_record_of_another_queue_begins_no_incarnation, setup, teardown),
        cmocka_unit_test_setup_teardown(the_indexer_restores, setup, teardown),
        cmocka_unit_test_setup_teardown(the_digest_covers_records_as_they_are_served, setup, teardown),
        cmocka_unit_test_setup_teardown(the_digest_reads_a_bounded_piece, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
