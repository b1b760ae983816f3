/* A store whose old log files are gone reads on from tiered storage, over restarts, without its disk, and after expiry. */
#include "unit/tier/tier_fixture.h"

#include "store/queue/consumequeue.h"
#include "store/replica.h"
#include "tier/snapshots.h"
#include "unit/patience.h"
#include "unit/store_reads.h"

#include <errno.h>

enum { MESSAGES = 700 };

static int setup(void **state)
{
    struct tiered *x = malloc(sizeof *x);
    tiered_make(x);
    x->f.conf.deleteGraceHours = 0; /* test_tier_loss.c has the grace period */
    *state = x;
    return 0;
}

static int teardown(void **state)
{
    tiered_free(*state);
    free(*state);
    return 0;
}

static struct cq *queue(struct tiered *x, const char *topic, int32_t id)
{
    struct cq *q = store_queue(x->f.s, str_from(topic), id, false);
    assert_non_null(q);
    return q;
}

/* Everything, with little of it left in the log. */
static void fill(struct tiered *x)
{
    tiered_put(x, 0, MESSAGES);
    tiered_save(x);
    assert_true(tiered_clean(x) > 3);
    assert_true(cq_log_min(queue(x, "T", 0)) > MESSAGES / 2);
}

static void old_messages_are_read_as_before(void **state)
{
    struct tiered *x = *state;
    fill(x);
    assert_int_equal(cq_min(queue(x, "T", 1)), 0);
    tiered_expect(x, 0, MESSAGES);
    tiered_put(x, MESSAGES, MESSAGES + 10);
    tiered_close(x);
    tiered_open(x);
    assert_int_equal(cq_min(queue(x, "T", 1)), 0);
    tiered_expect(x, 0, MESSAGES + 10);
}

static void nothing_goes_before_it_is_saved(void **state)
{
    struct tiered *x = *state;
    struct err err;
    tiered_put(x, 0, MESSAGES);
    assert_int_equal(tiered_clean(x), 0);
    assert_int_equal(tier_look(x->t, &err), 0);
    assert_int_equal(tiered_clean(x), 0);
    assert_int_equal(tier_save_log(x->t, &err), 1);
    assert_int_equal(tiered_clean(x), 0);
    assert_int_equal(tier_look(x->t, &err), 0);
    assert_int_equal(tiered_clean(x), 1);
}

/* Between the deletion of old files and the cleaning of queues, queues have entries that lead nowhere. */
static void nothing_is_skipped_while_the_log_is_cleaned(void **state)
{
    struct tiered *x = *state;
    struct get_result r;
    tiered_put(x, 0, MESSAGES);
    tiered_save(x);
    for (int i = 0; i < 4; i++)
        assert_int_equal(clog_remove_first(x->f.s->log), 1);
    struct cq *q = queue(x, "T", 0);
    assert_int_equal(cq_log_min(q), 0);
    store_get(x->f.s, q, 3, 10, 1 << 20, NULL, NULL, false, &r);
    assert_int_equal(r.status, GET_COLD);
    assert_true(r.far);
    assert_int_equal(r.next_offset, 3);
    store_warm(x->f.s, q, 3, 10, 1 << 20, NULL, NULL);
    store_get(x->f.s, q, 3, 10, 1 << 20, NULL, NULL, false, &r);
    assert_int_equal(r.status, GET_FOUND);
    store_release(x->f.s, &r);
    assert_true(read_time_of(x->f.s, q, 3) > 0);
    tiered_expect(x, 0, MESSAGES);
}

/* An event loop is told that messages are far, and finds them once they were fetched. */
static void loops_do_not_wait(void **state)
{
    struct tiered *x = *state;
    struct get_result r;
    fill(x);
    struct cq *q = queue(x, "T", 0);
    store_get(x->f.s, q, 5, 10, 1 << 20, NULL, NULL, false, &r);
    assert_int_equal(r.status, GET_COLD);
    assert_true(r.far);
    store_release(x->f.s, &r);
    store_warm(x->f.s, q, 5, 10, 1 << 20, NULL, NULL);
    store_get(x->f.s, q, 5, 10, 1 << 20, NULL, NULL, false, &r);
    assert_int_equal(r.status, GET_FOUND);
    assert_int_equal(r.count, 10);
    assert_int_equal(r.n_ranges, 1); /* they lie together */
    assert_int_equal(r.next_offset, 15);
    assert_int_equal(r.min_offset, 0);
    store_release(x->f.s, &r);
}

static enum filter_verdict is_third(void *arg, const struct store_entry *e, const struct msg_view *record)
{
    if (record == NULL)
        return e->tags_code == *(const int64_t *)arg ? FILTER_NEED_RECORD : FILTER_NO;
    return str_eqz(msg_property(record->m.properties, STR_LIT("TAGS")), "T2") ? FILTER_YES : FILTER_NO;
}

static void filters_work(void **state)
{
    struct tiered *x = *state;
    struct get_result r;
    int64_t code = msg_tags_code(STR_LIT("TAGS\001T2\002"));
    fill(x);
    store_get(x->f.s, queue(x, "T", 0), 0, 7, 1 << 20, is_third, &code, true, &r);
    assert_int_equal(r.count, 7);
    assert_int_equal(r.next_offset, 3 * 7);
    store_release(x->f.s, &r);
}

static void old_messages_are_found_by_key_id_and_time(void **state)
{
    struct tiered *x = *state;
    int64_t found[8], time, offset;
    struct buf record = {0};
    struct msg_view v;
    fill(x);
    struct cq *q = queue(x, "T", 1);
    assert_int_equal(store_query(x->f.s, STR_LIT("T"), STR_LIT("T-17"), 0, INT64_MAX, found, 8, &time, &offset), 2);
    assert_true(found[0] > found[1]);
    assert_int_equal(store_read(x->f.s, found[0], &record, &v), READ_FOUND);
    assert_int_equal(v.m.queue_offset, 17);
    assert_int_equal(store_query(x->f.s, STR_LIT("T"), STR_LIT("T-17"), 0, 5, found, 8, &time, &offset), 0);
    for (int64_t i = 0; i < MESSAGES; i += 13) {
        int64_t at = read_time_of(x->f.s, q, i), first = read_offset_by_time(x->f.s, q, at, false),
                last = read_offset_by_time(x->f.s, q, at, true);
        assert_true(at > 0 && first <= i && last >= i);
        assert_int_equal(read_time_of(x->f.s, q, first), at);
        assert_int_equal(read_time_of(x->f.s, q, last), at);
        assert_true(first == 0 || read_time_of(x->f.s, q, first - 1) < at);
        assert_true(last == MESSAGES - 1 || read_time_of(x->f.s, q, last + 1) > at);
    }
    assert_int_equal(read_offset_by_time(x->f.s, q, 1, false), 0);
    struct store_entry e[4];
    assert_int_equal(read_entries(x->f.s, q, 3, e, 4), 4);
    buf_clear(&record);
    assert_int_equal(store_read(x->f.s, e[1].physical_offset, &record, &v), READ_FOUND);
    assert_int_equal(v.m.queue_offset, 4);
    buf_free(&record);
}

/* The last file is saved again and again, without many parts. */
static void parts_are_merged(void **state)
{
    struct tiered *x = *state;
    for (int64_t i = 0; i < 60; i++) {
        tiered_put(x, i * 10, i * 10 + 10);
        tiered_save(x);
        assert_int_equal(catalogue_end(x->t->catalogue), clog_max(x->f.s->log));
    }
    size_t files = clog_segments(x->f.s->log);
    assert_true(files > 5);
    assert_true(catalogue_count(x->t->catalogue) <= files + 6);
    assert_true(tiered_clean(x) > 4);
    tiered_expect(x, 0, 600);
}

static void what_only_tiered_storage_has_is_told_without_it(void **state)
{
    struct tiered *x = *state;
    struct store_stats st;
    fill(x);
    store_stats(x->f.s, &st);
    assert_true(st.log_min > 0);
    assert_int_equal(tier_left_behind(&x->f.conf, x->f.fs, st.log_min), st.log_min);
    assert_int_equal(tier_left_behind(&x->f.conf, x->f.fs, 0), 0);
}

static void a_store_without_its_disk_goes_on(void **state)
{
    struct tiered *x = *state;
    char path[FS_PATH_SIZE];
    fill(x);
    tiered_close(x);
    for (int again = 0; again < 2; again++) {
        assert_int_equal(fs_remove_tree(x->f.fs, x->f.dir.path), 0);
        assert_int_equal(fs_mkdirs(x->f.fs, x->f.dir.path), 0);
        tiered_open(x);
        assert_int_equal(cq_max(queue(x, "T", 0)), MESSAGES + 10 * again);
        tiered_expect(x, 0, MESSAGES + 10 * again);
        /* Also after a start in which nothing was written. */
        tiered_close(x);
        tiered_open(x);
        tiered_put(x, MESSAGES + 10 * again, MESSAGES + 10 * again + 10);
        tiered_expect(x, 0, MESSAGES + 10 * again + 10);
        tiered_save(x);
        tiered_close(x);
    }
    assert_int_equal(fs_path(path, "%s/tier/" TIER_ENDS, x->f.dir.path), 0);
    assert_true(fs_exists(x->f.fs, path));
    tiered_open(x);
}

/* The first tables in a bucket know of messages that were not in a part yet when the disk was lost. */
static void new_messages_are_not_skipped_after_a_lost_disk(void **state)
{
    struct tiered *x = *state;
    struct err err = {0};
    struct get_result r;
    fill(x);
    tiered_put(x, MESSAGES, MESSAGES + 5);
    x->t->tables_ms = 0;
    x->t->has_tables = false;
    assert_int_equal(tier_read_tables(x->t, &err), 0);
    assert_int_equal(tier_save_tables(x->t, &err), 0);
    tiered_close(x);
    assert_int_equal(fs_remove_tree(x->f.fs, x->f.dir.path), 0);
    assert_int_equal(fs_mkdirs(x->f.fs, x->f.dir.path), 0);
    tiered_open(x);
    struct cq *q = queue(x, "T", 0);
    assert_int_equal(cq_max(q), MESSAGES + 5);
    tiered_put(x, MESSAGES + 5, MESSAGES + 7);
    store_get(x->f.s, q, MESSAGES, 10, 1 << 20, NULL, NULL, true, &r);
    assert_int_equal(r.next_offset, MESSAGES + 5);
    store_release(x->f.s, &r);
}

/* Makes the first message of each queue in the part's object unreadable. */
static void damage(struct tiered *x, const struct part *p)
{
    static const char rubbish[64];
    char name[FS_PATH_SIZE], path[FS_PATH_SIZE];
    tier_name(x->t, TIER_PARTS, p->name, name);
    assert_int_equal(fs_path(path, "%s/%s", x->place.path, name), 0);
    int fd = x->f.fs->open(x->f.fs, path, FS_WRITE);
    assert_true(fd >= 0);
    for (uint32_t i = 0; i < p->footer.n_queues; i++)
        assert_int_equal(fs_write_all(x->f.fs, fd, rubbish, sizeof rubbish, p->footer.queues[i].at), 0);
    x->f.fs->close(x->f.fs, fd);
}

static void a_damaged_record_of_the_log_comes_from_the_bucket(void **state)
{
    struct tiered *x = *state;
    struct store_entry e;
    struct buf record = {0};
    struct msg_view v;
    char path[FS_PATH_SIZE];
    tiered_put(x, 0, MESSAGES);
    tiered_save(x);
    assert_int_equal(read_entries(x->f.s, queue(x, "T", 0), 5, &e, 1), 1);
    assert_int_equal(fs_path(path, "%s/commitlog/%020d", x->f.dir.path, 0), 0);
    file_patch(path, (long)e.physical_offset + MSG_FIXED_V4, (const uint8_t *)"?", 1);
    assert_int_equal(store_read(x->f.s, e.physical_offset, &record, &v), READ_FOUND);
    assert_int_equal(x->f.s->stats.mended, 1);
    tiered_expect(x, 0, MESSAGES);
    buf_free(&record);
}

/* The part of a full file replaces those that were saved before the damage. */
static void a_new_part_keeps_a_record_that_was_damaged_since(void **state)
{
    struct tiered *x = *state;
    struct store_entry e;
    char path[FS_PATH_SIZE];
    tiered_put(x, 0, 10);
    tiered_save(x);
    assert_int_equal(read_entries(x->f.s, queue(x, "T", 0), 5, &e, 1), 1);
    assert_int_equal(fs_path(path, "%s/commitlog/%020d", x->f.dir.path, 0), 0);
    file_patch(path, (long)e.physical_offset + MSG_FIXED_V4, (const uint8_t *)"?", 1);
    tiered_put(x, 10, MESSAGES);
    tiered_save(x);
    assert_true(tiered_clean(x) > 0);
    tiered_expect(x, 0, MESSAGES);
}

static void saving_restores_a_damaged_header(void **state)
{
    struct tiered *x = *state;
    struct err err = {0};
    char path[FS_PATH_SIZE];
    tiered_put(x, 0, 10);
    tiered_save(x);
    assert_int_equal(fs_path(path, "%s/commitlog/%020d", x->f.dir.path, 0), 0);
    file_patch(path, MSG_POS_MAGIC, (const uint8_t *)"?", 1);
    tiered_put(x, 10, MESSAGES);
    x->t->saved_ms = 0;
    while (tier_save(x->t, &err) > 0)
        continue;
    tiered_save(x);
    assert_int_equal(x->f.s->stats.mended, 1);
    assert_true(tiered_clean(x) > 0);
    tiered_expect(x, 0, MESSAGES);
}

/* A size that leads beyond the end of the file: saving says so instead of waiting for the rest. */
static void damage_of_the_log_is_told(void **state)
{
    static const uint8_t size[4] = {0, 16, 0, 0};
    struct tiered *x = *state;
    struct store_entry e;
    struct err err = {0};
    char path[FS_PATH_SIZE];
    tiered_put(x, 0, MESSAGES);
    assert_int_equal(read_entries(x->f.s, queue(x, "T", 0), 5, &e, 1), 1);
    assert_int_equal(fs_path(path, "%s/commitlog/%020d", x->f.dir.path, 0), 0);
    file_patch(path, (long)e.physical_offset, size, sizeof size);
    assert_int_equal(tier_save_log(x->t, &err), -1);
    assert_int_equal(err.code, EILSEQ);
}

static void take_away(struct tiered *x, bool back)
{
    char place[FS_PATH_SIZE], aside[FS_PATH_SIZE];
    assert_int_equal(fs_path(place, "%s/C", x->place.path), 0);
    assert_int_equal(fs_path(aside, "%s/aside", x->place.path), 0);
    assert_int_equal(x->f.fs->rename(x->f.fs, back ? aside : place, back ? place : aside), 0);
}

/* What cannot be reached is not gone: pops, delayed and timed messages wait for it. */
static void messages_that_cannot_be_reached_are_not_gone(void **state)
{
    struct tiered *x = *state;
    struct store_entry e;
    struct store_window w = {0};
    struct buf record = {0};
    struct msg_view v;
    fill(x);
    struct cq *q = queue(x, "T", 0);
    assert_int_equal(read_entries(x->f.s, q, 3, &e, 1), 1);
    tiered_close(x); /* forgets what it has read */
    tiered_open(x);
    q = queue(x, "T", 0);
    take_away(x, false);
    assert_int_equal(store_read(x->f.s, e.physical_offset, &record, &v), READ_UNREADABLE);
    assert_int_equal(store_read_message(x->f.s, q, 3, &record, &v), READ_UNREADABLE);
    assert_int_equal(store_offset_by_time(x->f.s, q, 1, false, &(int64_t){0}), READ_UNREADABLE);
    assert_int_equal(store_read_next(x->f.s, e.physical_offset, &w, &v), READ_UNREADABLE);
    take_away(x, true);
    thread_sleep_ms(1100); /* after a failure it rests */
    assert_int_equal(store_read(x->f.s, e.physical_offset, &record, &v), READ_FOUND);
    assert_int_equal(store_read_message(x->f.s, q, 3, &record, &v), READ_FOUND);
    assert_int_equal(store_read_next(x->f.s, e.physical_offset, &w, &v), READ_FOUND);
    assert_int_equal(v.m.queue_offset, 3);
    assert_int_equal(store_read(x->f.s, e.physical_offset + 1, &record, &v), READ_EXPIRED);
    buf_free(&record);
    store_window_free(&w);
}

/* They would stop a thread that answers others, or the metrics. */
static void queries_do_not_wait_for_each_part(void **state)
{
    struct tiered *x = *state;
    struct tier_stats st;
    int64_t found[8], time, offset;
    fill(x);
    struct cq *q = queue(x, "T", 0);
    int64_t first = read_time_of(x->f.s, q, 0);
    tiered_close(x);
    tiered_open(x);
    q = queue(x, "T", 0);
    take_away(x, false);
    assert_int_equal(read_time_near(x->f.s, q, 0), first);
    assert_true(read_time_near(x->f.s, q, 20) >= first);
    assert_true(read_time_near(x->f.s, q, 20) <= read_time_of(x->f.s, q, MESSAGES - 1));
    tier_stats(x->t, &st);
    assert_int_equal(st.get_failed, 0);
    assert_int_equal(store_query(x->f.s, STR_LIT("T"), STR_LIT("T-17"), 0, INT64_MAX, found, 8, &time, &offset), 0);
    tier_stats(x->t, &st);
    assert_int_equal(st.get_failed, 1);
    take_away(x, true);
}

/* While a broker stops, its event loops still answer. */
static void what_was_read_stays_while_others_read_it(void **state)
{
    struct tiered *x = *state;
    struct store_piece p;
    fill(x);
    const struct store_tier_hook *o = x->f.s->older;
    struct cq *q = queue(x, "T", 0);
    assert_int_equal(o->find(o->arg, q, 3, true, &p), OLDER_FOUND);
    tier_stop(x->t);
    o->release(o->arg, &p);
    assert_int_equal(o->find(o->arg, q, 3, false, &p), OLDER_FOUND);
    o->release(o->arg, &p);
}

static void on_rebuilt(void *arg)
{
    tier_rebuilt(((struct tiered *)arg)->t);
}

static void nothing_is_skipped_while_queues_are_rebuilt(void **state)
{
    struct tiered *x = *state;
    char path[FS_PATH_SIZE];
    struct get_result r;
    for (int64_t i = 0; i < 20; i++)
        assert_int_equal(fixture_put(&x->f, "Idle", 0, i, NULL), PUT_OK);
    fill(x);
    tiered_put(x, MESSAGES, 2 * MESSAGES);
    tiered_close(x);
    assert_int_equal(fs_path(path, "%s/consumequeue", x->f.dir.path), 0);
    assert_int_equal(fs_remove_tree(x->f.fs, path), 0);
    x->f.events = (struct store_events){.arg = x, .rebuilt = on_rebuilt};
    x->f.conf.rebuildInBackgroundFrom = 1;
    x->f.conf.rebuildMaxBytesPerSecond = 640 << 10; /* steps of 64 KiB */
    tiered_open(x);
    rebuild_step(x->f.s);
    assert_true(store_rebuilding(x->f.s));
    struct cq *q = queue(x, "T", 0);
    store_get(x->f.s, q, 3, 10, 1 << 20, NULL, NULL, true, &r);
    assert_int_equal(r.status, GET_OFFSET_OVERFLOW_ONE);
    assert_int_equal(r.next_offset, 3);
    store_release(x->f.s, &r);
    while (store_rebuilding(x->f.s))
        rebuild_step(x->f.s);
    tiered_expect(x, 0, 2 * MESSAGES);
    fixture_expect(&x->f, "Idle", 0, 0, 20);
    assert_int_equal(cq_max(queue(x, "Idle", 0)), 20);
}

/* A read stops before damaged messages and names them, as in the log. */
static void consumers_get_past_damaged_messages(void **state)
{
    struct tiered *x = *state;
    struct get_result r;
    fill(x);
    struct part *oldest = catalogue_newest(x->t->catalogue, catalogue_count(x->t->catalogue) - 1);
    damage(x, oldest);
    part_release(oldest);
    struct cq *q = queue(x, "T", 0);
    store_get(x->f.s, q, 0, 1, 1 << 20, NULL, NULL, true, &r);
    assert_int_equal(r.gap.why, READ_DAMAGED);
    assert_true(r.gap.from == 0 && r.gap.to == 1);
    store_get(x->f.s, q, r.gap.to, 1, 1 << 20, NULL, NULL, true, &r);
    assert_int_equal(r.status, GET_FOUND);
    store_release(x->f.s, &r);
}

static void tables_come_back(void **state)
{
    struct tiered *x = *state;
    char path[FS_PATH_SIZE], *text;
    size_t n;
    assert_int_equal(fs_path(path, "%s/config", x->f.dir.path), 0);
    assert_int_equal(fs_mkdirs(x->f.fs, path), 0);
    assert_int_equal(fs_path(path, "%s/config/topics.json", x->f.dir.path), 0);
    assert_int_equal(fs_replace(x->f.fs, path, "{topics}", 8), 0);
    fill(x);
    tiered_close(x);
    assert_int_equal(fs_remove_tree(x->f.fs, x->f.dir.path), 0);
    assert_int_equal(fs_mkdirs(x->f.fs, x->f.dir.path), 0);
    tiered_open(x);
    assert_int_equal(fs_load(x->f.fs, path, 100, &text, &n), 0);
    assert_string_equal(text, "{topics}");
    free(text);
}

static int64_t place_bytes(struct tiered *x)
{
    int64_t bytes = 0;
    struct part *p;
    for (size_t i = 0; (p = catalogue_newest(x->t->catalogue, i)) != NULL; i++) {
        bytes += p->footer.bytes;
        part_release(p);
    }
    return bytes;
}

static void expire(struct tiered *x)
{
    struct err err = {0};
    int r;
    x->t->expire_from = 0;
    while ((r = tier_expire(x->t, &err)) > 0)
        continue;
    if (r)
        fail_msg("%s", err.text);
}

static void a_damaged_part_does_not_hold_up_the_others(void **state)
{
    struct tiered *x = *state;
    struct err err = {0};
    int failed = 0, done = 0, r;
    fill(x);
    size_t parts = catalogue_count(x->t->catalogue);
    struct part *oldest = catalogue_newest(x->t->catalogue, parts - 1);
    damage(x, oldest);
    part_release(oldest);
    x->keep_ms = 1000;
    catalogue_refresh(x->t->catalogue, x->f.fs->now_ms(x->f.fs) + 3600000);
    while ((r = tier_expire(x->t, &err)) != 0)
        *(r < 0 ? &failed : &done) += 1;
    assert_int_equal(failed, 1);
    assert_int_equal(done, parts - 2); /* the newest stays */
}

/* As with a full disk, which only gets room when saving goes on. */
static void footers_can_be_written_later(void **state)
{
    struct tiered *x = *state;
    char dir[FS_PATH_SIZE], aside[FS_PATH_SIZE];
    assert_int_equal(fs_path(dir, "%s/tier", x->f.dir.path), 0);
    assert_int_equal(fs_path(aside, "%s/aside", x->f.dir.path), 0);
    assert_int_equal(x->f.fs->rename(x->f.fs, dir, aside), 0);
    fill(x);
    size_t parts = catalogue_count(x->t->catalogue);
    assert_int_equal(x->f.fs->rename(x->f.fs, aside, dir), 0);
    catalogue_write(x->t->catalogue);
    tiered_close(x);
    tiered_open(x);
    assert_int_equal(catalogue_count(x->t->catalogue), parts);
    tiered_expect(x, 0, MESSAGES);
}

static void topics_expire_at_their_own_times(void **state)
{
    struct tiered *x = *state;
    fill(x);
    int64_t before = place_bytes(x), log_min = cq_log_min(queue(x, "T", 0));
    x->keep_ms = 1000;
    catalogue_refresh(x->t->catalogue, x->f.fs->now_ms(x->f.fs) + 3600000);
    assert_int_equal(cq_min(queue(x, "T", 0)), log_min);
    assert_int_equal(cq_min(queue(x, "Orders", 0)), 0);
    expire(x);
    assert_true(place_bytes(x) < before / 2);
    fixture_expect(&x->f, "Orders", 0, 0, MESSAGES);
    fixture_expect(&x->f, "T", 0, log_min, MESSAGES);
    x->orders_keep_ms = 1000;
    catalogue_refresh(x->t->catalogue, x->f.fs->now_ms(x->f.fs) + 3600000);
    /* The clock may be wrong if even the newest part has expired. */
    size_t parts = catalogue_count(x->t->catalogue);
    expire(x);
    assert_int_equal(catalogue_count(x->t->catalogue), parts);
    assert_int_equal(fixture_put(&x->f, "Kept", 0, 0, NULL), PUT_OK);
    flusher_step(x->f.s);
    tiered_save(x);
    expire(x);
    assert_int_equal(catalogue_count(x->t->catalogue), 1);
    assert_true(cq_min(queue(x, "Orders", 0)) > 0);
    fixture_expect(&x->f, "Orders", 0, cq_min(queue(x, "Orders", 0)), MESSAGES);
}

static void unread_messages_outlive_the_time_of_the_bucket(void **state)
{
    struct tiered *x = *state;
    int64_t owed_from = 0;
    x->owed_from = &owed_from;
    x->offsets = OFFSETS_KNOWN;
    fill(x);
    x->keep_ms = x->orders_keep_ms = 0;
    tier_age(x->t);
    expire(x);
    assert_true(cq_min(queue(x, "T", 0)) > 0);
    fixture_expect(&x->f, "Orders", 0, 0, MESSAGES);
    owed_from = MESSAGES;
    x->offsets = OFFSETS_ASSUMED;
    tier_age(x->t);
    assert_int_equal(cq_min(queue(x, "Orders", 0)), 0);
    x->offsets = OFFSETS_KNOWN;
    tier_age(x->t);
    assert_true(cq_min(queue(x, "Orders", 0)) > 0);
    x->owed_from = NULL;
}

static void a_deleted_topic_does_not_come_back(void **state)
{
    struct tiered *x = *state;
    fill(x);
    store_delete_topic(x->f.s, STR_LIT("T"));
    assert_int_equal(fixture_put(&x->f, "T", 0, 0, NULL), PUT_OK);
    for (int i = 0; i < 3; i++) {
        assert_int_equal(cq_min(queue(x, "T", 0)), 0);
        assert_int_equal(cq_max(queue(x, "T", 0)), 1);
        fixture_expect(&x->f, "T", 0, 0, 1);
        fixture_expect(&x->f, "Orders", 0, 0, MESSAGES);
        flusher_step(x->f.s);
        tiered_save(x);
        tiered_close(x);
        if (i == 1) {
            assert_int_equal(fs_remove_tree(x->f.fs, x->f.dir.path), 0);
            assert_int_equal(fs_mkdirs(x->f.fs, x->f.dir.path), 0);
        }
        tiered_open(x);
    }
}

/* Another broker of the same name has its own messages at the same offsets. */
static void brokers_do_not_mix_their_messages(void **state)
{
    struct tiered *x = *state, other;
    struct err err = {0};
    fill(x);
    tiered_close(x);
    memset(&other, 0, sizeof other);
    other.keep_ms = other.orders_keep_ms = -1;
    fixture_make(&other.f);
    fixture_open(&other.f, false);
    assert_int_equal(fixture_put(&other.f, "T", 0, 0, NULL), PUT_OK);
    fixture_close(&other.f);
    other.place = x->place;
    tiered_open(&other);
    assert_int_equal(tier_look(other.t, &err), -1);
    assert_non_null(strstr(err.text, "another broker"));
    assert_int_equal(cq_min(queue(&other, "T", 0)), 0);
    assert_int_equal(catalogue_count(other.t->catalogue), 0);
    tiered_close(&other);
    fixture_free(&other.f);
    tiered_open(x);
}

/* Copies the log of one store to another. */
static void copy_log(struct store *from, struct store *to)
{
    while (store_log_end(to) < store_log_end(from)) {
        struct store_range r;
        struct err err = {0};
        assert_int_equal(store_copy(from, store_log_end(to), 1 << 20, true, &r), COPY_FOUND);
        if (store_take(to, store_log_end(to), r.map, r.len, &err) <= 0)
            fail_msg("%s", err.text);
        store_range_release(&r);
    }
}

/* A queue without messages in its log goes on where the last master ended. */
static void a_slave_reads_too_and_can_become_master(void **state)
{
    struct tiered *x = *state, y;
    struct err err = {0};
    struct put_result r;
    for (int64_t i = 0; i < 20; i++)
        assert_int_equal(fixture_put(&x->f, "Idle", 0, i, NULL), PUT_OK);
    fill(x);
    memset(&y, 0, sizeof y);
    y.keep_ms = y.orders_keep_ms = -1;
    y.slave = true;
    y.place = x->place;
    fixture_make(&y.f);
    assert_int_equal(store_begin_at(&y.f.conf, y.f.fs, clog_min(x->f.s->log), &err), 0);
    tiered_open(&y);
    copy_log(x->f.s, y.f.s);
    if (tier_look(y.t, &err))
        fail_msg("%s", err.text);
    tiered_expect(&y, 0, MESSAGES);
    y.slave = false;
    tier_promote(y.t);
    fixture_expect(&y.f, "Idle", 0, 0, 20);
    assert_int_equal(fixture_put(&y.f, "Idle", 0, 20, &r), PUT_OK);
    assert_int_equal(r.queue_offset, 20);
    tiered_put(&y, MESSAGES, MESSAGES + 300);
    tiered_save(&y);
    assert_true(tiered_clean(&y) > 0);
    tiered_expect(&y, 0, MESSAGES + 300);
    fixture_expect(&y.f, "Idle", 0, 0, 21);
    tiered_close(&y);
    fixture_free(&y.f);
}

/* What only the last master had must not be replaced by what came later here, also if that reaches further. */
static void a_master_with_an_older_log_changes_nothing(void **state)
{
    struct tiered *x = *state, y;
    struct err err = {0};
    tiered_put(x, 0, 10);
    tiered_make_other(&y, x, true);
    copy_log(x->f.s, y.f.s);
    tiered_put(x, 10, 20);
    tiered_save(x);
    assert_int_equal(tier_look(y.t, &err), 0);
    y.slave = false;
    tier_promote(y.t);
    AWAIT(clock_wall_ms() >
          x->f.s->append.last_time); /* messages of both with the same text differ in their times only */
    for (int64_t i = 10; i < MESSAGES; i += 5) {
        tiered_put(&y, i, i + 5);
        y.t->saved_ms = 0;
        assert_true(tier_save_log(y.t, &err) <= 0);
        assert_int_equal(tier_look(y.t, &err), -1);
    }
    assert_int_equal(tier_save_log(y.t, &err), -1);
    assert_non_null(strstr(err.text, "another broker"));
    assert_int_equal(tiered_clean(&y), 0);
    tiered_free_other(&y);
    tiered_close(x);
    assert_int_equal(fs_remove_tree(x->f.fs, x->f.dir.path), 0);
    assert_int_equal(fs_mkdirs(x->f.fs, x->f.dir.path), 0);
    tiered_open(x);
    tiered_expect(x, 0, 20);
}

static void newest_path(struct tiered *x, char path[FS_PATH_SIZE])
{
    struct part *p = catalogue_newest(x->t->catalogue, 0);
    assert_non_null(p);
    assert_int_equal(fs_path(path, "%s/C/b/log/%s", x->place.path, p->name), 0);
    part_release(p);
}

/* x still runs when y takes its place, and was about to save something. */
static void a_broker_that_was_replaced_stops_saving(void **state)
{
    struct tiered *x = *state, y;
    struct err err = {0};
    char gap[FS_PATH_SIZE], hidden[FS_PATH_SIZE], late[FS_PATH_SIZE];
    fill(x);
    tiered_make_other(&y, x, false);
    newest_path(&y, gap);
    assert_int_equal(fs_path(hidden, "%s/hidden", x->place.path), 0);
    assert_int_equal(x->f.fs->rename(x->f.fs, gap, hidden), 0);
    tiered_put(x, MESSAGES, MESSAGES + 30);
    x->t->saved_ms = 0;
    assert_true(tier_save_log(x->t, &err) >= 0);
    newest_path(x, late);
    assert_int_equal(x->f.fs->rename(x->f.fs, hidden, gap), 0);

    tiered_put(x, MESSAGES + 30, 2 * MESSAGES);
    x->t->saved_ms = 0;
    assert_int_equal(tier_save_log(x->t, &err), -1);
    assert_int_equal(tiered_clean(x), 0);
    assert_true(fs_exists(x->f.fs, late));
    tiered_put(&y, MESSAGES, MESSAGES + 300);
    tiered_save(&y);
    assert_false(fs_exists(x->f.fs, late));
    assert_true(tiered_clean(&y) > 0);
    tiered_expect(&y, 0, MESSAGES + 300);
    assert_int_equal(tier_look(x->t, &err), -1);
    tiered_free_other(&y);

    tiered_make_other(&y, x, false);
    tiered_expect(&y, 0, MESSAGES + 300);
    tiered_free_other(&y);
}

/* y looked before x saved anything, and its first part comes late. */
static void brokers_do_not_replace_parts_of_others(void **state)
{
    struct tiered *x = *state, y;
    struct err err = {0};
    char place[FS_PATH_SIZE], hidden[FS_PATH_SIZE], late[FS_PATH_SIZE], to[FS_PATH_SIZE];
    tiered_make_other(&y, x, false);
    for (int64_t i = 0; i < MESSAGES; i++)
        assert_int_equal(fixture_put(&y.f, "Other", 0, i, NULL), PUT_OK);
    flusher_step(y.f.s);
    fill(x);
    assert_int_equal(fs_path(place, "%s/C", x->place.path), 0);
    assert_int_equal(fs_path(hidden, "%s/hidden", x->place.path), 0);
    assert_int_equal(x->f.fs->rename(x->f.fs, place, hidden), 0);
    assert_int_equal(tier_save_log(y.t, &err), 1);
    newest_path(&y, late);
    assert_int_equal(fs_path(to, "%s%s", hidden, late + strlen(place)), 0);
    assert_int_equal(x->f.fs->rename(x->f.fs, late, to), 0);
    assert_int_equal(fs_remove_tree(x->f.fs, place), 0);
    assert_int_equal(x->f.fs->rename(x->f.fs, hidden, place), 0);

    assert_int_equal(tier_look(y.t, &err), -1);
    assert_int_equal(tiered_clean(&y), 0);
    tiered_put(x, MESSAGES, MESSAGES + 10);
    tiered_save(x);
    tiered_expect(x, 0, MESSAGES + 10);
    tiered_free_other(&y);
}

static void a_folder_that_is_not_mounted_stays_empty(void **state)
{
    struct tiered *x = *state;
    struct err err = {0};
    const struct bucket_source nothing = {.existing = true};
    char away[FS_PATH_SIZE], inside[FS_PATH_SIZE];
    fill(x);
    assert_int_equal(fs_path(away, "%s.away", x->place.path), 0);
    assert_int_equal(fs_path(inside, "%s/C", x->place.path), 0);
    assert_int_equal(x->f.fs->rename(x->f.fs, x->place.path, away), 0);
    assert_int_equal(fs_mkdirs(x->f.fs, x->place.path), 0);
    tiered_put(x, MESSAGES, 2 * MESSAGES);
    x->t->saved_ms = 0;
    assert_int_equal(tier_save_log(x->t, &err), -1);
    assert_int_equal(bucket_put(x->t->bucket, "C/b/log/x", &nothing, &err), -1);
    assert_false(fs_exists(x->f.fs, inside));
    assert_int_equal(tiered_clean(x), 0);
    assert_int_equal(fs_remove_tree(x->f.fs, x->place.path), 0);
    assert_int_equal(x->f.fs->rename(x->f.fs, away, x->place.path), 0);
    tiered_save(x);
    assert_true(tiered_clean(x) > 0);
    tiered_expect(x, 0, 2 * MESSAGES);
}

/* The topic was deleted before the slave came. */
static void a_new_slave_knows_deleted_topics(void **state)
{
    struct tiered *x = *state, y;
    struct err err = {0};
    fill(x);
    store_delete_topic(x->f.s, STR_LIT("T"));
    assert_int_equal(fixture_put(&x->f, "T", 0, 0, NULL), PUT_OK);
    flusher_step(x->f.s);
    tiered_save(x);
    tiered_make_other(&y, x, true);
    assert_int_equal(tier_look(y.t, &err), 0);
    struct row r;
    assert_true(catalogue_find(y.t->catalogue, STR_LIT("T"), 1, 0, &r));
    part_release(r.part);
    assert_int_equal(tier_learn_deleted(y.t, &err), 0);
    assert_false(catalogue_find(y.t->catalogue, STR_LIT("T"), 1, 0, &r));
    assert_true(catalogue_find(y.t->catalogue, STR_LIT("Orders"), 0, 0, &r));
    part_release(r.part);
    tiered_free_other(&y);
}

static void expect_deleted(struct tiered *x, const char *expected)
{
    char path[FS_PATH_SIZE], *text;
    size_t n;
    assert_true(tier_save_deleted(x->t));
    assert_int_equal(fs_path(path, "%s/tier/" CATALOGUE_DELETED, x->f.dir.path), 0);
    assert_int_equal(fs_load(x->f.fs, path, 1000, &text, &n), 0);
    assert_string_equal(text, expected);
    free(text);
}

/* Light queues are not copied, and a deletion matters only as long as there are older messages. */
static void only_deletions_that_matter_are_kept(void **state)
{
    struct tiered *x = *state;
    fill(x);
    assert_int_equal(snapshots_list(x->t, &(struct err){0}), 0);
    catalogue_forget(x->t->catalogue, STR_LIT("Later"), INT64_MAX);
    store_delete_topic(x->f.s, STR_LIT("%LMQ%light"));
    expect_deleted(x, "9223372036854775807 Later\n");
    catalogue_forget(x->t->catalogue, STR_LIT("Early"), 1);
    expect_deleted(x, "9223372036854775807 Later\n");
}

/* The clock was years behind for the last message of a queue in each part, and for all of the newest part. */
static void a_wrong_clock_deletes_nothing(void **state)
{
    struct tiered *x = *state;
    x->keep_ms = 3600000;
    fill(x);
    struct part *p;
    for (size_t n = 0; (p = catalogue_newest(x->t->catalogue, n)); n++) {
        for (uint32_t i = 0; i < p->footer.n_queues; i++) {
            p->footer.queues[i].last_time = 1000;
            if (n == 0)
                ((struct part_mark *)(uintptr_t)p->footer.queues[i].marks)->time = 1000;
        }
        part_release(p);
    }
    tier_age(x->t);
    assert_true(x->t->aged_ms > 0);
    assert_int_equal(cq_min(queue(x, "T", 0)), 0);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(old_messages_are_read_as_before),
        TEST(nothing_goes_before_it_is_saved),
        TEST(nothing_is_skipped_while_the_log_is_cleaned),
        TEST(loops_do_not_wait),
        TEST(filters_work),
        TEST(old_messages_are_found_by_key_id_and_time),
        TEST(parts_are_merged),
        TEST(a_store_without_its_disk_goes_on),
        TEST(what_only_tiered_storage_has_is_told_without_it),
        TEST(new_messages_are_not_skipped_after_a_lost_disk),
        TEST(messages_that_cannot_be_reached_are_not_gone),
        TEST(queries_do_not_wait_for_each_part),
        TEST(what_was_read_stays_while_others_read_it),
        TEST(nothing_is_skipped_while_queues_are_rebuilt),
        TEST(consumers_get_past_damaged_messages),
        TEST(a_damaged_record_of_the_log_comes_from_the_bucket),
        TEST(a_new_part_keeps_a_record_that_was_damaged_since),
        TEST(saving_restores_a_damaged_header),
        TEST(damage_of_the_log_is_told),
        TEST(tables_come_back),
        TEST(a_damaged_part_does_not_hold_up_the_others),
        TEST(footers_can_be_written_later),
        TEST(topics_expire_at_their_own_times),
        TEST(unread_messages_outlive_the_time_of_the_bucket),
        TEST(a_deleted_topic_does_not_come_back),
        TEST(brokers_do_not_mix_their_messages),
        TEST(a_slave_reads_too_and_can_become_master),
        TEST(a_master_with_an_older_log_changes_nothing),
        TEST(a_broker_that_was_replaced_stops_saving),
        TEST(brokers_do_not_replace_parts_of_others),
        TEST(a_folder_that_is_not_mounted_stays_empty),
        TEST(a_new_slave_knows_deleted_topics),
        TEST(only_deletions_that_matter_are_kept),
        TEST(a_wrong_clock_deletes_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
