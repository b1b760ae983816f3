/* Tiered storage gives nothing up on weak evidence, keeps what is unused for the grace period, and restores every kind of queue. */
#include "unit/tier/tier_fixture.h"

#include "os/clock.h"
#include "store/compacted.h"
#include "store/deletion.h"
#include "store/queue/consumequeue.h"
#include "store/replica.h"
#include "store/undelete.h"
#include "tier/snapshots.h"
#include "unit/moving_clock.h"
#include "unit/store/compaction_fixture.h"

#include <errno.h>

enum { MESSAGES = 700, HOUR_MS = 3600000 };

#define OK(call)                                                                                                       \
    do {                                                                                                               \
        struct err err = {0};                                                                                          \
        if (call)                                                                                                      \
            fail_msg("%s", err.text);                                                                                  \
    } while (0)

static int setup(void **state)
{
    struct tiered *x = malloc(sizeof *x);
    tiered_make(x);
    *state = x;
    return 0;
}

static int teardown(void **state)
{
    tiered_free(*state);
    free(*state);
    return 0;
}

static struct cq *queue(struct tiered *x, const char *topic)
{
    return store_queue(x->f.s, str_from(topic), 0, true);
}

static void fill(struct tiered *x)
{
    tiered_put(x, 0, MESSAGES);
    tiered_save(x);
    assert_true(tiered_clean(x) > 3);
}

static void lose_disk(struct tiered *x)
{
    tiered_close(x);
    assert_int_equal(fs_remove_tree(x->f.fs, x->f.dir.path), 0);
    assert_int_equal(fs_mkdirs(x->f.fs, x->f.dir.path), 0);
    tiered_open(x);
}

static void oldest_path(struct tiered *x, char path[FS_PATH_SIZE])
{
    struct part *p = catalogue_newest(x->t->catalogue, catalogue_count(x->t->catalogue) - 1);
    assert_int_equal(fs_path(path, "%s/C/b/log/%s", x->place.path, p->name), 0);
    part_release(p);
}

static enum read_verdict read_first(struct tiered *x)
{
    struct buf record = {0};
    struct msg_view v;
    enum read_verdict verdict = store_read_message(x->f.s, queue(x, "T"), 0, &record, &v);
    buf_free(&record);
    return verdict;
}

/* A round of retention, as if it ran `ahead_ms` from now. */
static void expire(struct tiered *x, int64_t ahead_ms)
{
    struct err err = {0};
    int r;
    catalogue_refresh(x->t->catalogue, clock_wall_ms() + ahead_ms);
    x->t->expire_from = 0;
    while ((r = tier_expire(x->t, &err)) > 0)
        continue;
    if (r)
        fail_msg("%s", err.text);
    tier_grace_end_round(x->t);
}

static void a_missing_part_is_waited_for(void **state)
{
    struct tiered *x = *state;
    struct tier_stats st;
    char path[FS_PATH_SIZE], aside[FS_PATH_SIZE];
    fill(x);
    oldest_path(x, path);
    assert_int_equal(fs_path(aside, "%s/aside", x->place.path), 0);
    assert_int_equal(x->f.fs->rename(x->f.fs, path, aside), 0);
    tiered_save(x);
    tier_stats(x->t, &st);
    assert_true(st.failing_since > 0);
    assert_non_null(strstr(st.problem, "is missing"));
    assert_int_equal(cq_min(queue(x, "T")), 0);
    assert_int_equal(read_first(x), READ_UNREADABLE);
    assert_int_equal(x->f.fs->rename(x->f.fs, aside, path), 0);
    tiered_save(x);
    tiered_expect(x, 0, MESSAGES);
    tier_stats(x->t, &st);
    assert_int_equal(st.failing_since, 0);
}

static void a_missing_part_is_saved_again_from_the_log(void **state)
{
    struct tiered *x = *state;
    char path[FS_PATH_SIZE];
    tiered_put(x, 0, MESSAGES);
    tiered_save(x);
    oldest_path(x, path);
    assert_int_equal(x->f.fs->unlink(x->f.fs, path), 0);
    OK(tier_look(x->t, &err));
    assert_int_equal(tiered_clean(x), 0);
    tiered_save(x);
    assert_true(tiered_clean(x) > 3);
    lose_disk(x);
    tiered_expect(x, 0, MESSAGES);
}

static void messages_are_not_expired_before_the_parts_are_known(void **state)
{
    struct tiered *x = *state;
    char path[FS_PATH_SIZE];
    fill(x);
    tiered_close(x);
    assert_int_equal(fs_path(path, "%s/tier", x->f.dir.path), 0);
    assert_int_equal(fs_remove_tree(x->f.fs, path), 0);
    tiered_open(x);
    assert_int_equal(cq_min(queue(x, "T")), 0);
    assert_int_equal(read_first(x), READ_UNREADABLE);
    OK(tier_look(x->t, &err));
    tiered_expect(x, 0, MESSAGES);
}

static void expired_parts_stay_for_the_grace_period(void **state)
{
    struct tiered *x = *state;
    struct tier_stats st;
    x->keep_ms = x->orders_keep_ms = 1000;
    fill(x);
    assert_int_equal(fixture_put(&x->f, "Kept", 0, 0, NULL), PUT_OK);
    flusher_step(x->f.s);
    tiered_save(x);
    size_t parts = catalogue_count(x->t->catalogue);
    expire(x, HOUR_MS);
    assert_true(cq_min(queue(x, "T")) > 0);
    tier_stats(x->t, &st);
    assert_true(st.unused > 0);
    clock_forward(23 * INT64_C(1) * HOUR_MS);
    expire(x, 0);
    assert_int_equal(catalogue_count(x->t->catalogue), parts);

    /* The operator corrects the retention time, and later shortens it again: the period begins again. */
    x->keep_ms = x->orders_keep_ms = -1;
    expire(x, 0);
    tiered_expect(x, 0, MESSAGES);
    x->keep_ms = x->orders_keep_ms = 1000;
    expire(x, 0);
    clock_forward(23 * INT64_C(1) * HOUR_MS);
    tiered_close(x);
    tiered_open(x);
    expire(x, 0);
    assert_int_equal(catalogue_count(x->t->catalogue), parts);
    clock_forward(2 * INT64_C(1) * HOUR_MS);
    expire(x, 0);
    assert_int_equal(catalogue_count(x->t->catalogue), 1);
}

static void a_deletion_can_be_taken_back(void **state)
{
    struct tiered *x = *state;
    for (int64_t i = 0; i < 20; i++)
        assert_int_equal(fixture_put(&x->f, "Idle", 0, i, NULL), PUT_OK);
    fill(x);
    OK(store_delete(x->f.s, DELETION_TOPIC, &STR_LIT("Idle"), 1, &err));
    flusher_step(x->f.s);
    checkpointer_step(x->f.s, true);
    tiered_save(x); /* the bucket's list of deleted topics has it now */
    expire(x, 0);
    assert_int_equal(cq_max(queue(x, "Idle")), 0);
    OK(store_revoke_deletion(x->f.s, STR_LIT("Idle"), &err));
    x->f.s->older->comes_back(x->t, STR_LIT("Idle"));
    OK(tier_learn_deleted(x->t, &err));
    fixture_expect(&x->f, "Idle", 0, 0, 20);
    tiered_close(x);
    tiered_open(x);
    fixture_expect(&x->f, "Idle", 0, 0, 20);
}

/* The process is killed when the record is in the log, before tiered storage has saved that. */
static void a_start_repeats_a_revocation(void **state)
{
    struct tiered *x = *state;
    for (int64_t i = 0; i < 20; i++)
        assert_int_equal(fixture_put(&x->f, "Idle", 0, i, NULL), PUT_OK);
    fill(x);
    OK(store_delete(x->f.s, DELETION_TOPIC, &STR_LIT("Idle"), 1, &err));
    flusher_step(x->f.s);
    checkpointer_step(x->f.s, true);
    tiered_save(x);
    store_set_tier_hook(x->f.s, NULL);
    OK(store_revoke_deletion(x->f.s, STR_LIT("Idle"), &err));
    tiered_close(x);
    tiered_open(x);
    OK(tier_learn_deleted(x->t, &err));
    fixture_expect(&x->f, "Idle", 0, 0, 20);
}

static void an_old_revocation_leaves_a_later_deletion(void **state)
{
    struct tiered *x = *state;
    catalogue_forget(x->t->catalogue, STR_LIT("T"), 3000);
    x->f.s->older->forget(x->t, &(struct store_deletion){DELETION_REVOKED, STR_LIT("T"), .time = 2000});
    assert_int_equal(catalogue_deleted_at(x->t->catalogue, STR_LIT("T")), 3000);
}

static void a_deletion_is_not_saved_before_replicas_have_it(void **state)
{
    struct tiered *x = *state;
    fill(x);
    store_confirm(x->f.s, store_log_end(x->f.s));
    OK(store_delete(x->f.s, DELETION_TOPIC, &STR_LIT("T"), 1, &err));
    x->t->tables_ms = 0;
    OK(tier_save(x->t, &err));
    lose_disk(x);
    tiered_expect(x, 0, MESSAGES);
}

static void write_offsets(struct tiered *x, const char *text)
{
    char path[FS_PATH_SIZE];
    assert_int_equal(fs_path(path, "%s/config/consumerOffset.json", x->f.dir.path), 0);
    assert_int_equal(fs_make_parent(x->f.fs, path), 0);
    assert_int_equal(fs_replace(x->f.fs, path, text, strlen(text)), 0);
}

/* Loses the disk, and checks the offsets and the end of the messages that come back. */
static void expect_restored(struct tiered *x, const char *offsets, int64_t end)
{
    char path[FS_PATH_SIZE], *text;
    size_t n;
    lose_disk(x);
    assert_int_equal(fs_path(path, "%s/config/consumerOffset.json", x->f.dir.path), 0);
    assert_int_equal(fs_load(x->f.fs, path, 100, &text, &n), 0);
    assert_string_equal(text, offsets);
    free(text);
    assert_int_equal(cq_max(queue(x, "T")), end);
    if (end)
        tiered_expect(x, 0, end);
}

/* Moves the offsets because of records that no replica has yet. The tables are due, the log is not. */
static void advance_unconfirmed(struct tiered *x)
{
    write_offsets(x, "old");
    fill(x);
    x->every_ms = HOUR_MS;
    store_confirm(x->f.s, store_log_end(x->f.s));
    tiered_put(x, MESSAGES, MESSAGES + 1);
    write_offsets(x, "new");
    x->t->tables_ms = 0;
    OK(tier_save(x->t, &err) < 0);
}

static void offsets_are_not_saved_before_the_records_that_they_rely_on(void **state)
{
    advance_unconfirmed(*state);
    expect_restored(*state, "old", MESSAGES);
}

static void waiting_offsets_are_saved_with_their_records(void **state)
{
    struct tiered *x = *state;
    advance_unconfirmed(x);
    store_confirm(x->f.s, store_log_end(x->f.s));
    tiered_put(x, MESSAGES + 1, MESSAGES + 2);
    write_offsets(x, "too new");
    for (int i = 0; i < 2; i++) /* the records may be in two files */
        OK(tier_save(x->t, &err) < 0);
    expect_restored(x, "new", MESSAGES + 1);
}

static void messages_count_as_behind_until_newer_tables_are_saved(void **state)
{
    struct tiered *x = *state;
    struct tier_stats st;
    fill(x);
    x->every_ms = HOUR_MS;
    tiered_put(x, MESSAGES, MESSAGES + 1);
    for (int tables = 0; tables < 2; tables++) {
        for (int file = 0; file < 2; file++) {
            *(tables ? &x->t->tables_ms : &x->t->saved_ms) = -HOUR_MS;
            OK(tier_save(x->t, &err) < 0);
        }
        tier_stats(x->t, &st);
        assert_int_equal(st.saved_end, store_log_end(x->f.s));
        assert_int_equal(st.behind == 0, tables);
    }
}

static void a_broker_without_messages_gets_its_tables_back(void **state)
{
    struct tiered *x = *state;
    write_offsets(x, "no messages");
    tiered_save(x);
    flusher_step(x->f.s);
    tiered_save(x);
    expect_restored(x, "no messages", 0);
}

/* Saves the tables before the first record is durable, so that the bucket has no part. */
static void save_only_tables(struct tiered *x, const char *offsets)
{
    write_offsets(x, offsets);
    tiered_save(x);
    assert_int_equal(catalogue_count(x->t->catalogue), 0);
}

static void tables_without_parts_are_restored_and_not_overwritten(void **state)
{
    struct tiered *x = *state;
    save_only_tables(x, "only tables");
    expect_restored(x, "only tables", 0);
    tiered_save(x);
    expect_restored(x, "only tables", 0);
    fill(x);
    expect_restored(x, "only tables", MESSAGES);
}

/* Its own tables are newer than the saved ones. */
static void a_broker_that_has_run_does_not_restore_tables_without_parts(void **state)
{
    struct tiered *x = *state;
    struct err err;
    save_only_tables(x, "only tables");
    assert_int_equal(tier_can_restore(x->t, true, &err), 1);
    assert_int_equal(tier_can_restore(x->t, false, &err), 0);
}

static void count_name(void *arg, struct str name, int64_t size)
{
    ++*(int *)arg;
}

static int objects_in(struct tiered *x, const char *folder)
{
    int n = 0;
    OK(bucket_list(x->t->bucket, folder, count_name, &n, &err));
    return n;
}

static void a_start_without_tables_keeps_the_saved_ones(void **state)
{
    struct tiered *x = *state;
    char path[FS_PATH_SIZE];
    assert_int_equal(fs_path(path, "%s/config/topics.json", x->f.dir.path), 0);
    assert_int_equal(fs_make_parent(x->f.fs, path), 0);
    assert_int_equal(fs_replace(x->f.fs, path, "{many topics}", 13), 0);
    fill(x);
    for (int lost = 0; lost < 2; lost++) {
        tiered_close(x);
        if (lost)
            assert_int_equal(fs_replace(x->f.fs, path, "{}", 2), 0);
        tiered_open(x);
        tiered_save(x);
        assert_int_equal(objects_in(x, "C/b/kept"), lost);
    }
}

/* Sends values from..to; each of the first 50 has a key of its own, the others replace key 0. */
static void put_keys(struct tiered *x, int64_t from, int64_t to)
{
    char key[24];
    for (int64_t i = from; i < to; i++) {
        snprintf(key, sizeof key, "k%d", i < 50 ? (int)i : 0);
        assert_int_equal(ctest_put(x->f.s, key, i, false), PUT_OK);
    }
}

static void a_compaction_topic_is_restored_after_its_parts_expired(void **state)
{
    struct tiered *x = *state;
    static struct ctest_read got;
    x->f.conf.deleteGraceHours = 0;
    x->keep_ms = x->orders_keep_ms = 1000;
    assert_true(store_compact_topic(x->f.s, STR_LIT("K"), 1));
    put_keys(x, 0, 50);
    fill(x);
    OK(snapshots_save(x->t, &err));
    put_keys(x, 50, 60); /* only parts have these */
    tiered_put(x, MESSAGES, 2 * MESSAGES);
    assert_int_equal(fixture_put(&x->f, "Kept", 0, 0, NULL), PUT_OK);
    flusher_step(x->f.s);
    tiered_save(x);
    tiered_clean(x);
    expire(x, HOUR_MS);
    tiered_save(x);
    assert_true(catalogue_count(x->t->catalogue) <= 3);

    lose_disk(x);
    assert_true(store_compact_topic(x->f.s, STR_LIT("K"), 1));
    snapshots_await(x->t);
    store_compacted_await(queue(x, "K"), INT64_MAX); /* no replica has the keys either */
    assert_true(store_compacted_is_awaited(queue(x, "K")));
    OK(snapshots_save(x->t, &err)); /* must not replace the snapshot with an empty one */
    OK(snapshots_import(x->t, &err));
    assert_false(store_compacted_is_awaited(queue(x, "K")));
    ctest_read(x->f.s, 0, true, &got);
    assert_int_equal(got.n, 60);
    assert_int_equal(cq_max(queue(x, "K")), 60);
}

static void the_keys_of_a_deleted_topic_are_not_restored(void **state)
{
    struct tiered *x = *state;
    static struct ctest_read got;
    assert_true(store_compact_topic(x->f.s, STR_LIT("K"), 1));
    put_keys(x, 0, 50);
    fill(x);
    OK(snapshots_save(x->t, &err));
    OK(store_delete(x->f.s, DELETION_TOPIC, &STR_LIT("K"), 1, &err));
    assert_true(store_compact_topic(x->f.s, STR_LIT("K"), 1));
    put_keys(x, 0, 3);
    flusher_step(x->f.s);
    tiered_save(x);
    lose_disk(x);
    assert_true(store_compact_topic(x->f.s, STR_LIT("K"), 1));
    OK(snapshots_import(x->t, &err));
    ctest_read(x->f.s, 0, true, &got);
    assert_int_equal(got.n, 3);
}

static bool is_batch(void *arg, struct str topic)
{
    return str_eqz(topic, "Batches");
}

static void a_batch_topic_is_restored(void **state)
{
    struct tiered *x = *state;
    struct put_result put;
    struct get_result r;
    x->f.events.batch_topic = is_batch;
    lose_disk(x);
    for (int i = 0; i < 4; i++) {
        struct store_msg m = fixture_msg(x->f.s, "Batches", 0, STR_LIT("four"), STR_LIT("INNER_NUM\0014\002"));
        m.m.sys_flag = MSG_FLAG_INNER_BATCH;
        m.batch_messages = 4;
        assert_int_equal(store_put(x->f.s, &m, &put), PUT_OK);
        assert_int_equal(put.queue_offset, 4 * i);
        flusher_step(x->f.s);
        tiered_save(x);
        lose_disk(x);
    }
    store_get(x->f.s, queue(x, "Batches"), 0, 32, 1 << 20, NULL, NULL, true, &r);
    assert_int_equal(r.count, 16);
    store_release(x->f.s, &r);
}

/* ---- damaged headers in the log ---- */

enum { SAVED = 200 /* of each queue, before the damage */, IN_TOPIC = -1, IN_PROPERTIES = -2 };

/* One flipped bit in the record of T/0 with this queue offset. */
struct flip {
    int64_t offset;
    int at;
    uint8_t mask;
};

static const struct flip flips[] = {
    {300, MSG_POS_QUEUE_OFFSET + 6, 8},                                     /* behind the end of the queue */
    {300, MSG_POS_QUEUE_OFFSET + 7, 1},                                     /* that of the next message */
    {301, MSG_POS_QUEUE_OFFSET + 7, 1},                                     /* that of the one before */
    {256, MSG_POS_QUEUE_OFFSET + 6, 1},                                     /* 0, as in a new topic */
    {SAVED, MSG_POS_QUEUE_OFFSET + 7, 8}, {300, MSG_POS_QUEUE_OFFSET, 128}, /* negative */
    {300, MSG_POS_QUEUE_ID + 3, 1},                                         /* it continues T/1 */
    {300, MSG_POS_QUEUE_ID + 3, 4},       {300, IN_TOPIC, 1},
};
enum { FLIPS = sizeof flips / sizeof flips[0] };

/* Has the intact record. */
struct replica {
    struct buf record;
    int64_t at;
    bool is_away;
    struct store *master;
};

static enum read_verdict copy_of_replica(void *arg, int64_t offset, uint8_t *out, size_t size)
{
    const struct replica *r = arg;
    if (r->is_away)
        return READ_UNREADABLE;
    if (offset != r->at)
        return clog_read(r->master->log, offset, out, size) == (ssize_t)size ? READ_FOUND : READ_DAMAGED;
    memcpy(out, r->record.data, size);
    return READ_FOUND;
}

static struct replica flip_in_log(struct tiered *x, const char *topic, struct flip flip)
{
    struct replica r = {.master = x->f.s};
    struct msg_view v;
    char path[FS_PATH_SIZE];
    assert_int_equal(store_read_message(x->f.s, queue(x, topic), flip.offset, &r.record, &v), READ_FOUND);
    r.at = v.m.physical_offset;
    const char *text = flip.at == IN_TOPIC ? v.m.topic.ptr : v.m.properties.ptr;
    long at = flip.at < 0 ? (const uint8_t *)text - r.record.data : flip.at;
    uint8_t flipped = r.record.data[at] ^ flip.mask;
    clog_file_path(x->f.s->log, r.at, path, sizeof path);
    file_patch(path, r.at % FIXTURE_SEGMENT + at, &flipped, 1);
    return r;
}

static void set_sealing(struct tiered *x, bool seals)
{
    tiered_close(x);
    x->f.conf.enabledAppendPropCRC = seals;
    tiered_open(x);
}

static struct replica make_damaged(struct tiered *x, struct flip flip, bool is_deleted, bool seals)
{
    tiered_make(x);
    if (seals)
        set_sealing(x, true);
    tiered_put(x, 0, SAVED);
    tiered_save(x);
    tiered_put(x, SAVED, MESSAGES);
    struct replica r = flip_in_log(x, "T", flip);
    if (is_deleted)
        OK(store_delete(x->f.s, DELETION_TOPIC, &STR_LIT("T"), 1, &err));
    return r;
}

/* Saving must stop in front of the damage while the replica is away. */
static void wait_for_replica(struct tiered *x, struct replica *r)
{
    struct err err;
    x->f.s->events.other_copy = copy_of_replica;
    x->f.s->events.arg = r;
    r->is_away = true;
    while (tier_save_log(x->t, &err) > 0)
        continue;
    assert_true(catalogue_end(x->t->catalogue) <= r->at);
    r->is_away = false;
}

static void save_and_clean(struct tiered *x, bool is_deleted)
{
    tiered_save(x);
    assert_true(tiered_clean(x) > 3);
    if (!is_deleted)
        return;
    OK(store_revoke_deletion(x->f.s, STR_LIT("T"), &err));
    OK(store_bring_back(x->f.s, STR_LIT("T"), NULL, 0, &err));
}

static void expect_repaired(struct flip flip, bool is_deleted, bool seals)
{
    struct tiered x;
    struct replica r = make_damaged(&x, flip, is_deleted, seals);
    wait_for_replica(&x, &r);
    save_and_clean(&x, is_deleted);
    tiered_expect(&x, 0, MESSAGES);
    tiered_free(&x);
    buf_free(&r.record);
}

static void a_damaged_header_is_restored_before_it_is_saved(void **state)
{
    for (int i = 0; i < 4 * FLIPS; i++)
        expect_repaired(flips[i / 4], i & 1, i & 2);
}

static void any_damage_of_a_sealed_record_is_restored_before_it_is_saved(void **state)
{
    for (int is_deleted = 0; is_deleted < 2; is_deleted++) {
        expect_repaired((struct flip){300, IN_PROPERTIES, 8}, is_deleted, true);
        expect_repaired((struct flip){300, MSG_POS_SYS_FLAG + 3, MSG_FLAG_TRANSACTION_PREPARED}, is_deleted, true);
    }
}

static int readable(struct tiered *x, const char *topic, int32_t id)
{
    struct buf record = {0};
    struct msg_view v;
    int n = 0;
    for (int64_t i = 0; i < MESSAGES; i++, buf_clear(&record))
        n += store_read_message(x->f.s, store_queue(x->f.s, str_from(topic), id, true), i, &record, &v) == READ_FOUND;
    buf_free(&record);
    return n;
}

static void a_damaged_header_without_a_copy_costs_one_message(void **state)
{
    for (int i = 0; i < 4 * FLIPS; i++) {
        struct tiered x;
        struct replica r = make_damaged(&x, flips[i / 4], i & 1, i & 2);
        save_and_clean(&x, i & 1);
        assert_int_equal(readable(&x, "T", 0) + readable(&x, "T", 1), 2 * MESSAGES - 1);
        tiered_free(&x);
        buf_free(&r.record);
    }
}

/* With the key off the CRC is no evidence: Java's broker then copies it from another message. */
static void a_damaged_property_in_a_part_withholds_its_message(void **state)
{
    struct tiered *x = *state;
    char path[FS_PATH_SIZE];
    size_t size;
    set_sealing(x, true);
    fill(x);
    oldest_path(x, path);
    uint8_t *part = file_bytes(path, &size);
    const uint8_t *key = memmem(part, size, "\x01T-0\x02", 5);
    assert_non_null(key);
    file_patch(path, key + 3 - part, "8", 1);
    free(part);
    assert_int_equal(readable(x, "T", 0) + readable(x, "T", 1), 2 * MESSAGES - 1);
    set_sealing(x, false);
    tiered_save(x);
    assert_int_equal(readable(x, "T", 0) + readable(x, "T", 1), 2 * MESSAGES);
}

/* No neighbour in the part shows the damage, which would hide the earlier parts. */
static void the_only_record_of_a_queue_in_a_part_is_checked(void **state)
{
    struct tiered *x = *state;
    for (int64_t i = 0; i < 20; i++)
        assert_int_equal(fixture_put(&x->f, "Idle", 0, i, NULL), PUT_OK);
    fill(x);
    assert_int_equal(fixture_put(&x->f, "Idle", 0, 20, NULL), PUT_OK);
    tiered_put(x, MESSAGES, 2 * MESSAGES);
    struct replica r = flip_in_log(x, "Idle", (struct flip){20, MSG_POS_QUEUE_OFFSET + 7, 4});
    wait_for_replica(x, &r);
    save_and_clean(x, false);
    fixture_expect(&x->f, "Idle", 0, 0, 21);
    buf_free(&r.record);
}

static void flags_that_hide_a_message_are_restored(void **state)
{
    struct tiered *x = *state;
    tiered_put(x, 0, MESSAGES);
    struct replica r = flip_in_log(x, "T", (struct flip){300, MSG_POS_SYS_FLAG + 3, MSG_FLAG_TRANSACTION_PREPARED});
    wait_for_replica(x, &r);
    save_and_clean(x, false);
    tiered_expect(x, 0, MESSAGES);
    buf_free(&r.record);
}

/* No gap shows that it is missing. */
static void the_last_record_of_a_deleted_queue_is_restored(void **state)
{
    struct tiered *x = *state;
    for (int64_t i = 0; i < 20; i++)
        assert_int_equal(fixture_put(&x->f, "Idle", 0, i, NULL), PUT_OK);
    struct replica r = flip_in_log(x, "Idle", (struct flip){19, IN_TOPIC, 1});
    OK(store_delete(x->f.s, DELETION_TOPIC, &STR_LIT("Idle"), 1, &err));
    tiered_put(x, 0, MESSAGES);
    wait_for_replica(x, &r);
    save_and_clean(x, false);
    OK(store_revoke_deletion(x->f.s, STR_LIT("Idle"), &err));
    OK(store_bring_back(x->f.s, STR_LIT("Idle"), NULL, 0, &err));
    fixture_expect(&x->f, "Idle", 0, 0, 20);
    buf_free(&r.record);
}

/* Their queues are empty, but that is no sign of damage. */
static void messages_are_saved_while_their_topic_comes_back(void **state)
{
    struct tiered *x = *state;
    struct replica away = {.is_away = true};
    assert_int_equal(fixture_put(&x->f, "T", 2, 0, NULL), PUT_OK);
    tiered_put(x, 0, MESSAGES);
    OK(store_delete(x->f.s, DELETION_TOPIC, &STR_LIT("T"), 1, &err));
    OK(store_revoke_deletion(x->f.s, STR_LIT("T"), &err));
    x->f.s->events.other_copy = copy_of_replica;
    x->f.s->events.arg = &away;
    save_and_clean(x, false);
    OK(store_bring_back(x->f.s, STR_LIT("T"), NULL, 0, &err));
    tiered_expect(x, 0, MESSAGES);
    fixture_expect(&x->f, "T", 2, 0, 1);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(a_missing_part_is_waited_for),
        TEST(a_missing_part_is_saved_again_from_the_log),
        TEST(messages_are_not_expired_before_the_parts_are_known),
        TEST(a_deletion_can_be_taken_back),
        TEST(a_start_repeats_a_revocation),
        TEST(an_old_revocation_leaves_a_later_deletion),
        TEST(a_deletion_is_not_saved_before_replicas_have_it),
        TEST(offsets_are_not_saved_before_the_records_that_they_rely_on),
        TEST(waiting_offsets_are_saved_with_their_records),
        TEST(messages_count_as_behind_until_newer_tables_are_saved),
        TEST(a_broker_without_messages_gets_its_tables_back),
        TEST(tables_without_parts_are_restored_and_not_overwritten),
        TEST(a_broker_that_has_run_does_not_restore_tables_without_parts),
        TEST(a_start_without_tables_keeps_the_saved_ones),
        TEST(a_compaction_topic_is_restored_after_its_parts_expired),
        TEST(the_keys_of_a_deleted_topic_are_not_restored),
        TEST(a_batch_topic_is_restored),
        cmocka_unit_test(a_damaged_header_is_restored_before_it_is_saved),
        cmocka_unit_test(a_damaged_header_without_a_copy_costs_one_message),
        cmocka_unit_test(any_damage_of_a_sealed_record_is_restored_before_it_is_saved),
        TEST(a_damaged_property_in_a_part_withholds_its_message),
        TEST(the_only_record_of_a_queue_in_a_part_is_checked),
        TEST(flags_that_hide_a_message_are_restored),
        TEST(the_last_record_of_a_deleted_queue_is_restored),
        TEST(messages_are_saved_while_their_topic_comes_back),
        TEST(expired_parts_stay_for_the_grace_period),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
