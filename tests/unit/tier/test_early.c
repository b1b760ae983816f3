/* Early copies on the simulated disk. The topics R and S have few messages, between the large ones of F. */
#include <errno.h>

#include "sim/simdisk/fs_sim.h"
#include "store/clean_disk.h"
#include "store/replica.h"
#include "tier/early_int.h"
#include "unit/moving_clock.h"
#include "unit/store/store_fixture.h"

enum {
    FILE_SIZE = 1 << 20, /* which is also a range */
    DISK = 64 << 20,
    FILLER = 50000,
    ROUNDS = 70,   /* fill three files */
    COMPLETE = 60, /* so many rounds lie in those */
    DELAY_MS = 10000,
};

#define FOLDER     "/store/" EARLY_FOLDER
#define FIRST_PART FOLDER "/00000000000000000000"

struct copier {
    struct fixture f;
    struct fs_sim *disk;
    struct early *e;
    int64_t read_below; /* in all queues */
    enum read_offsets offsets;
    int shift; /* makes the bodies differ from those that the same offsets had before */
};

static struct fs cold_fs; /* the simulated disk, on which only the log leaves memory */
static bool is_cold;

static bool is_resident(const struct fs *fs, const void *map, size_t at, size_t n)
{
    return !is_cold;
}

struct claim_call {
    const struct copier *c;
    tier_claim_fn *fn;
    void *arg;
};

static void claim(void *arg, struct cq *q)
{
    const struct claim_call *call = arg;
    call->fn(call->arg, q, call->c->read_below, true);
}

static enum read_offsets each_claim(void *arg, tier_claim_fn *fn, void *fn_arg)
{
    const struct copier *c = arg;
    store_each_queue(c->f.s, claim, &(struct claim_call){c, fn, fn_arg});
    return c->offsets;
}

static bool is_known(void *arg, struct str topic)
{
    return true;
}

static bool is_batch_topic(void *arg, struct str topic)
{
    return str_eqz(topic, "B");
}

static void on_fatal(void *arg, const char *text)
{
}

static void open_copier(struct copier *c)
{
    struct err err;
    is_cold = false;
    fixture_open(&c->f, false);
    c->e = early_open(c->f.s, &c->f.conf, c->f.fs,
                      &(struct tier_host){c, .each_claim = each_claim, .is_known = is_known}, 1 << 20);
    assert_non_null(c->e);
    assert_int_equal(store_mark_running(c->f.s, &err), 0);
}

static void close_copier(struct copier *c)
{
    early_close(c->e);
    fixture_close(&c->f);
    early_free(c->e);
}

static void make_in(struct copier *c, struct fs_sim *disk, const char *root)
{
    *c = (struct copier){.disk = disk, .offsets = OFFSETS_KNOWN, .shift = 3000};
    c->f.events = (struct store_events){.fatal = on_fatal, .batch_topic = is_batch_topic};
    c->f.fs = &cold_fs;
    fs_mkdirs(c->f.fs, root);
    fixture_conf(&c->f.conf, root);
    c->f.conf.mappedFileSizeCommitLog = FILE_SIZE;
    c->f.conf.mapperFileSizeBatchConsumeQueue = 200 * 46;
    c->f.conf.deleteCommitLogFilesInterval = 0;
    open_copier(c);
}

static void make(struct copier *c)
{
    struct fs_sim *disk = fs_sim_new(1);
    log_set_fd(-1); /* the failures are meant */
    clock_hold(true);
    fs_sim_clock(disk, 1700000000000);
    fs_sim_space(disk, DISK);
    cold_fs = *fs_sim_fs(disk);
    cold_fs.map_resident = is_resident;
    make_in(c, disk, "/store");
}

static void end(struct copier *c)
{
    close_copier(c);
    fs_sim_free(c->disk);
    conf_free(&store_conf_table, &c->f.conf);
    clock_hold(false);
}

static struct cq *queue(struct copier *c, const char *topic)
{
    return store_queue(c->f.s, str_from(topic), 0, true);
}

static void put_sized(struct copier *c, const char *topic, int32_t id, size_t size)
{
    static char body[FILLER];
    struct store_msg m = fixture_msg(c->f.s, topic, id, str_make(body, size), STR_LIT(""));
    assert_int_equal(store_put(c->f.s, &m, NULL), PUT_OK);
    preparer_step(c->f.s);
}

/* Each round has a message for each letter of `topics`, and one of F. */
static void put_rounds(struct copier *c, const char *topics, int rounds)
{
    for (int i = 0; i < rounds; i++) {
        for (const char *t = topics; *t; t++) {
            const char name[] = {*t, 0};
            assert_int_equal(fixture_put(&c->f, name, 0, cq_next(queue(c, name)) + c->shift, NULL), PUT_OK);
        }
        put_sized(c, "F", 0, FILLER);
    }
    flusher_step(c->f.s);
    checkpointer_step(c->f.s, true);
}

/* Both clocks move, or the store would take it for a jump, and let nothing expire. */
static void pass_time(struct copier *c, int64_t ms)
{
    clock_forward(ms);
    fs_sim_clock(c->disk, c->f.fs->now_ms(c->f.fs) + ms);
}

static void step(struct copier *c)
{
    while (c->e->hook.step(c->e))
        continue;
}

static void step_after(struct copier *c, int64_t ms)
{
    step(c);
    pass_time(c, ms);
    step(c);
}

static void make_with_copies(struct copier *c)
{
    make(c);
    put_rounds(c, "RS", ROUNDS);
    step_after(c, DELAY_MS);
    assert_int_equal(c->e->n, 3);
}

static size_t files_in(const char *folder)
{
    char **names;
    size_t n;
    if (fs_list_sorted(&cold_fs, folder, false, &names, &n))
        return 0;
    fs_names_free(names, n);
    return n;
}

static void chill(struct copier *c)
{
    is_cold = true;
    c->f.s->reads.resident_from = INT64_MAX;
    pass_time(c, 1000); /* the store forgets what it has found in memory */
}

/* Reads as a pull does. The log stays cold, so it is read with may_block where the copies do not help. */
static void pull(struct copier *c, struct cq *q, int64_t offset, uint32_t count, store_filter_fn filter,
                 struct get_result *r)
{
    store_get(c->f.s, q, offset, count, 1 << 20, filter, NULL, false, r);
    if (r->status != GET_COLD)
        return;
    (void)store_warm(c->f.s, q, r->next_offset, count, 1 << 20, filter, NULL);
    store_get(c->f.s, q, offset, count, 1 << 20, filter, NULL, false, r);
    if (r->status == GET_COLD)
        store_get(c->f.s, q, offset, 1, 1 << 20, filter, NULL, true, r);
}

/* Compares a record with the log, and its body with what was sent. */
static void expect_record(struct copier *c, const char *topic, int64_t offset, const uint8_t *record, uint32_t *size)
{
    struct msg_view v;
    char body[512];
    uint8_t in_log[1024];
    assert_int_equal(msg_decode(record, get_be32(record), &v), MSG_OK);
    assert_int_equal(v.m.queue_offset, offset);
    assert_true(str_eq(v.m.body, fixture_body(body, topic, offset + c->shift)));
    assert_int_equal(clog_read(c->f.s->log, v.m.physical_offset, in_log, v.size), v.size);
    assert_memory_equal(record, in_log, v.size);
    *size = v.size;
}

/* Reads a topic from the offset to its end. Returns how many messages have come from copies. */
static int read_cold(struct copier *c, const char *topic, int64_t offset)
{
    struct cq *q = queue(c, topic);
    struct get_result r;
    int copied = 0;
    chill(c);
    while (offset < cq_max(q)) {
        pull(c, q, offset, 7, NULL, &r);
        assert_int_equal(r.status, GET_FOUND);
        assert_in_range(r.count, 1, 7);
        assert_int_equal(r.first_store_time, store_time_in(r.ranges[0].map));
        for (const struct store_range *g = r.ranges; g < r.ranges + r.n_ranges; g++)
            for (uint32_t at = 0, size; at < g->len; at += size) {
                expect_record(c, topic, offset++, g->map + at, &size);
                copied += g->segment->in_memory;
            }
        assert_int_equal(offset, r.next_offset);
        store_release(c->f.s, &r);
    }
    is_cold = false;
    return copied;
}

/* ---- what is copied ---- */

static void a_backlog_is_read_from_copies(void **state)
{
    struct copier c;
    make_with_copies(&c);
    assert_int_equal(files_in(FOLDER), 3);
    assert_in_range(read_cold(&c, "R", 0), COMPLETE, COMPLETE + 1);
    assert_in_range(read_cold(&c, "S", 5), COMPLETE - 5, COMPLETE - 4);
    assert_int_equal(c.e->parts[0]->footer.n_queues, 2);
    assert_true(c.e->loaded > 0);
    step_after(&c, DELAY_MS);
    assert_int_equal(c.e->loaded, 0);
    end(&c);
}

static void without_a_backlog_nothing_is_written(void **state)
{
    struct copier c;
    make(&c);
    put_rounds(&c, "RS", ROUNDS);
    int64_t used = fs_sim_used(c.disk);
    step_after(&c, DELAY_MS - 1);
    c.read_below = ROUNDS; /* the consumers commit */
    step_after(&c, 10 * DELAY_MS);
    assert_false(fs_exists(c.f.fs, FOLDER));
    assert_int_equal(fs_sim_used(c.disk), used);
    end(&c);
}

static void copies_wait_for_the_offsets_and_begin_there(void **state)
{
    struct copier c;
    make(&c);
    put_rounds(&c, "R", ROUNDS);
    c.offsets = OFFSETS_ASSUMED;
    step_after(&c, DELAY_MS);
    assert_false(fs_exists(c.f.fs, FOLDER));
    c.offsets = OFFSETS_KNOWN;
    c.read_below = 30;
    step_after(&c, DELAY_MS);
    assert_int_equal(c.e->n, 2);
    assert_in_range(read_cold(&c, "R", 0), COMPLETE - 30, COMPLETE - 29);
    end(&c);
}

static void hidden_messages_are_not_copied(void **state)
{
    struct copier c;
    make(&c);
    store_confirm(c.f.s, 0);
    put_rounds(&c, "R", ROUNDS);
    store_confirm(c.f.s, FILE_SIZE + FILE_SIZE / 2);
    step_after(&c, DELAY_MS);
    assert_int_equal(c.e->n, 1);
    end(&c);
}

static void the_smallest_topics_get_a_tenth(void **state)
{
    struct copier c;
    make(&c);
    for (int i = 0; i < 30; i++) {
        put_sized(&c, "Middle", 0, 4000);
        put_sized(&c, "Large", i % 2, 4500); /* each of its queues is smaller than that of Middle */
        put_rounds(&c, "R", 1);
    }
    step_after(&c, DELAY_MS);
    const struct part_footer *f = &c.e->parts[0]->footer;
    assert_int_equal(f->n_queues, 2);
    assert_true(str_eqz(f->queues[0].topic, "Middle") && str_eqz(f->queues[1].topic, "R"));
    assert_true(f->bytes <= FILE_SIZE / 10);
    end(&c);
}

static void neighbours_and_batch_queues_are_left_to_the_log(void **state)
{
    struct copier c;
    make(&c);
    for (int i = 0; i < 30; i++)
        put_sized(&c, "Burst", 0, 100);
    put_rounds(&c, "RB", ROUNDS);
    step_after(&c, DELAY_MS);
    assert_int_equal(c.e->parts[0]->footer.n_queues, 1);
    assert_true(cq_is_batch(queue(&c, "B")));
    assert_int_equal(read_cold(&c, "B", 0), 0);
    end(&c);
}

static void what_has_left_memory_is_not_copied(void **state)
{
    struct copier c;
    make(&c);
    put_rounds(&c, "R", ROUNDS);
    chill(&c);
    step_after(&c, DELAY_MS);
    assert_false(fs_exists(c.f.fs, FOLDER));
    end(&c);
}

static enum filter_verdict every_sixth_below_50(void *arg, const struct store_entry *e, const struct msg_view *record)
{
    if (e->queue_offset >= 50)
        return FILTER_LATER;
    if (e->tags_code != msg_tags_code(STR_LIT("TAGS\x01T0\x02")))
        return FILTER_NO;
    if (record == NULL)
        return FILTER_NEED_RECORD;
    assert_int_equal(record->m.physical_offset, e->physical_offset);
    return record->m.queue_offset % 2 ? FILTER_NO : FILTER_YES;
}

static void filters_see_what_they_see_in_the_log(void **state)
{
    struct copier c;
    struct get_result r;
    int64_t offset = 0, wanted = 0;
    make_with_copies(&c);
    chill(&c);
    for (int pulls = 0; pulls < 20; pulls++) {
        pull(&c, queue(&c, "R"), offset, 2, every_sixth_below_50, &r);
        assert_int_equal(r.status, r.count ? GET_FOUND : GET_NO_MATCHED_MESSAGE);
        assert_int_equal(r.n_ranges, r.count);
        for (uint32_t i = 0, size; i < r.n_ranges; i++, wanted += 6) {
            assert_true(r.ranges[i].segment->in_memory);
            expect_record(&c, "R", wanted, r.ranges[i].map, &size);
        }
        offset = r.next_offset;
        store_release(c.f.s, &r);
    }
    assert_int_equal(offset, 50);
    assert_int_equal(wanted, 54);
    end(&c);
}

/* ---- doubts ---- */

static void any_damaged_byte_makes_the_log_be_read(void **state)
{
    /* These lie in the size, the born time, the body and the properties of the first record. No CRC of its own has the second or the last. */
    const int64_t places[] = {3, 45, 90, 100};
    for (size_t i = 0; i < sizeof places / sizeof places[0]; i++) {
        struct copier c;
        make_with_copies(&c);
        int64_t in_first = c.e->parts[0]->footer.queues[0].records;
        fs_sim_flip(c.disk, FIRST_PART, places[i], 1);
        assert_in_range(read_cold(&c, "R", 0) + in_first, COMPLETE, COMPLETE + 1);
        step(&c);
        assert_false(fs_exists(c.f.fs, FIRST_PART));
        assert_int_equal(files_in(FOLDER), 2);
        end(&c);
    }
}

static void lost_and_unwritable_files_only_make_reads_slow(void **state)
{
    struct copier c;
    make_with_copies(&c);
    assert_int_equal(fs_remove_tree(c.f.fs, FOLDER), 0);
    assert_int_equal(read_cold(&c, "R", 0), 0);
    put_rounds(&c, "R", 20);
    fs_sim_fail(c.disk, FS_SIM_WRITE, 1, ENOSPC);
    step_after(&c, DELAY_MS);
    assert_int_equal(files_in(FOLDER), 0);
    assert_int_equal(c.e->hook.bytes, 0);
    put_rounds(&c, "R", 20);
    step_after(&c, DELAY_MS);
    assert_in_range(read_cold(&c, "R", 0), 19, 21);
    end(&c);
}

static void a_copy_counts_only_with_its_entry(void **state)
{
    struct copier c;
    struct store_entry e;
    make_with_copies(&c);
    struct cq *q = queue(&c, "R");
    assert_int_equal(cq_read(q, 5, &e, 1, true), 1);
    /* The file and its CRC stay right, but the part takes the records for those of other offsets. */
    struct part_queue *row = &c.e->parts[0]->footer.queues[0];
    ((struct part_mark *)c.e->parts[0]->footer.memory)->offset = ++row->first;
    assert_false(early_load(c.e, q, &e));
    assert_true(c.e->parts[0]->is_doubted);
    assert_true(read_cold(&c, "R", 0) < COMPLETE);
    end(&c);
}

static void a_topic_that_is_made_again_does_not_get_the_old_copies(void **state)
{
    struct copier c;
    make_with_copies(&c);
    assert_true(read_cold(&c, "R", 0) > 0); /* so its pieces are in memory */
    assert_true(store_delete_topic(c.f.s, STR_LIT("R")));
    assert_true(store_delete_topic(c.f.s, STR_LIT("S")));
    c.shift += 300; /* the records even have the same sizes */
    put_rounds(&c, "R", ROUNDS);
    assert_int_equal(cq_max(queue(&c, "R")), ROUNDS);
    assert_int_equal(read_cold(&c, "R", 0), 0);
    step_after(&c, DELAY_MS);
    assert_false(fs_exists(c.f.fs, FIRST_PART));
    assert_true(read_cold(&c, "R", 0) >= 40);
    end(&c);
}

/* ---- when they go ---- */

/* Ends the process without a stop, so that the files stay. */
static void die(struct copier *c)
{
    fs_sim_power_off(c->disk);
    close_copier(c);
    fs_sim_die(c->disk);
    assert_int_equal(files_in(FOLDER), 3);
}

static void a_start_and_a_stop_delete_them(void **state)
{
    struct copier c;
    make_with_copies(&c);
    die(&c);
    open_copier(&c);
    assert_false(fs_exists(c.f.fs, FOLDER));
    assert_int_equal(read_cold(&c, "R", 0), 0);
    close_copier(&c);

    open_copier(&c); /* no entry has been compared with the log yet */
    step_after(&c, DELAY_MS);
    assert_true(read_cold(&c, "R", 0) >= COMPLETE);
    assert_int_equal(fs_replace(c.f.fs, FOLDER "/notes", "mine", 4), 0);
    close_copier(&c);
    assert_int_equal(files_in(FOLDER), 1);
    assert_true(fs_exists(c.f.fs, FOLDER "/notes"));
    open_copier(&c);
    end(&c);
}

static void a_cut_deletes_them_and_a_stale_one_is_never_read(void **state)
{
    struct copier c;
    struct err err;
    char *stale;
    size_t size;
    make_with_copies(&c);
    assert_int_equal(fs_load(c.f.fs, FIRST_PART, FILE_SIZE, &stale, &size), 0);
    die(&c);
    assert_int_equal(store_cut(&c.f.conf, c.f.fs, 0, &err), 0);
    assert_false(fs_exists(c.f.fs, FOLDER));

    open_copier(&c);
    c.shift += 300; /* the new log has other messages with the same offsets and sizes */
    put_rounds(&c, "RS", ROUNDS);
    assert_int_equal(fs_mkdirs(c.f.fs, FOLDER), 0);
    assert_int_equal(fs_replace(c.f.fs, FIRST_PART, stale, size), 0);
    assert_int_equal(read_cold(&c, "R", 0), 0);
    step_after(&c, DELAY_MS);
    assert_int_equal(fs_replace(c.f.fs, FIRST_PART, stale, size), 0);
    assert_in_range(read_cold(&c, "R", 0), 1, COMPLETE - 19);
    free(stale);
    end(&c);
}

static void a_part_goes_when_it_is_read_or_has_expired(void **state)
{
    struct copier c;
    make_with_copies(&c);
    c.read_below = 30;
    step_after(&c, 6 * DELAY_MS);
    assert_false(fs_exists(c.f.fs, FIRST_PART));
    assert_int_equal(files_in(FOLDER), 2);
    c.f.s->conf.fileReservedTime = 0;
    store_clean_now(c.f.s);
    clean_step(c.f.s);
    assert_int_equal(clog_segments(c.f.s->log), 1);
    step(&c);
    assert_int_equal(files_in(FOLDER), 0);
    assert_int_equal(c.e->hook.bytes, 0);
    end(&c);
}

static void the_setting_turns_them_off(void **state)
{
    struct copier c;
    struct err err;
    make_with_copies(&c);
    assert_int_equal(store_update_conf(c.f.s, STR_LIT("earlyCopyDelaySeconds"), STR_LIT("-1"), &err), 0);
    put_rounds(&c, "R", ROUNDS);
    step_after(&c, DELAY_MS);
    assert_int_equal(files_in(FOLDER), 0);
    end(&c);
}

static void fill_disk_to(struct copier *c, double usage)
{
    fs_sim_space(c->disk, (int64_t)((double)fs_sim_used(c->disk) / usage));
}

static void they_stop_growing_and_go_before_any_limit(void **state)
{
    struct copier c;
    make_with_copies(&c);
    put_rounds(&c, "R", 2 * ROUNDS);
    fill_disk_to(&c, 0.67);
    step_after(&c, DELAY_MS);
    assert_int_equal(files_in(FOLDER), 3);
    fill_disk_to(&c, 0.71);
    step(&c);
    assert_int_equal(files_in(FOLDER), 0);
    end(&c);
}

static void those_of_another_store_are_no_reason_to_delete_or_refuse(void **state)
{
    struct copier c, other;
    struct clean_state before = {0}, with_copies = {0};
    const struct clean_rules rules = {.max_used_percent = 75, .forcibly_percent = 85, .warning_percent = 90};
    make(&c);
    make_in(&other, c.disk, "/other");
    put_rounds(&other, "R", ROUNDS);
    for (int i = 0; i < 10 * ROUNDS; i++) {
        put_sized(&c, "Middle", 0, 4000);
        put_rounds(&c, "", 1);
    }
    fs_sim_space(c.disk, 4 * DISK);
    clean_disk_measure(other.f.s, &rules, &before);
    step_after(&c, DELAY_MS);
    pass_time(&c, DELAY_MS);
    clean_disk_measure(other.f.s, &rules, &with_copies);
    assert_true(before.usable - with_copies.usable > 2 * FILE_SIZE);
    assert_true(with_copies.foreign - before.foreign < FILE_SIZE / 4); /* files take whole blocks */

    fill_disk_to(&c, 0.755); /* above this limit the other store's files would go, as they have expired */
    other.f.s->conf.fileReservedTime = 0;
    other.f.s->conf.deleteWhen[0] = 0;
    clean_step(other.f.s);
    pass_time(&c, 120000);
    clean_step(other.f.s);
    assert_int_equal(files_in(FOLDER), 0);
    assert_int_equal(clog_min(other.f.s->log), 0);
    assert_null(store_not_writable(other.f.s));
    close_copier(&other);
    conf_free(&store_conf_table, &other.f.conf);
    end(&c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_backlog_is_read_from_copies),
        cmocka_unit_test(without_a_backlog_nothing_is_written),
        cmocka_unit_test(copies_wait_for_the_offsets_and_begin_there),
        cmocka_unit_test(hidden_messages_are_not_copied),
        cmocka_unit_test(the_smallest_topics_get_a_tenth),
        cmocka_unit_test(neighbours_and_batch_queues_are_left_to_the_log),
        cmocka_unit_test(what_has_left_memory_is_not_copied),
        cmocka_unit_test(filters_see_what_they_see_in_the_log),
        cmocka_unit_test(any_damaged_byte_makes_the_log_be_read),
        cmocka_unit_test(lost_and_unwritable_files_only_make_reads_slow),
        cmocka_unit_test(a_copy_counts_only_with_its_entry),
        cmocka_unit_test(a_topic_that_is_made_again_does_not_get_the_old_copies),
        cmocka_unit_test(a_start_and_a_stop_delete_them),
        cmocka_unit_test(a_cut_deletes_them_and_a_stale_one_is_never_read),
        cmocka_unit_test(a_part_goes_when_it_is_read_or_has_expired),
        cmocka_unit_test(the_setting_turns_them_off),
        cmocka_unit_test(they_stop_growing_and_go_before_any_limit),
        cmocka_unit_test(those_of_another_store_are_no_reason_to_delete_or_refuse),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
