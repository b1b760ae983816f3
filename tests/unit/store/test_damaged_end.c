/* Damage behind the checkpoint is not the end of the log. */
#include <errno.h>
#include <fcntl.h>

#include "sim/simdisk/fs_sim.h"
#include "store/deletion_int.h"
#include "store/offline/repair.h"
#include "store/recover/rebuild.h"
#include "store/replica.h"
#include "store/undelete.h"
#include "unit/store/store_fixture.h"

#define ABORT "/store/abort"

enum { MESSAGES = 400, VICTIM = 20, HEAD = 0, BODY = 90 }; /* the messages fill more than one file */

static struct fs_sim *disk;
static struct fixture f;
static int64_t offsets[MESSAGES + 1];
static struct err err;

static void start(void)
{
    fixture_open(&f, false);
    assert_int_equal(store_mark_running(f.s, &err), 0);
}

static void put(int from, int to)
{
    for (int n = from; n < to; n++) {
        struct put_result r;
        assert_int_equal(fixture_put(&f, "T", 0, n, &r), PUT_OK);
        offsets[n] = r.end_offset - r.bytes;
        offsets[n + 1] = r.end_offset;
    }
}

static void kill_store(void)
{
    fs_sim_power_off(disk);
    fixture_close(&f);
    fs_sim_die(disk);
}

static void run_and_kill(int synced)
{
    start();
    checkpointer_step(f.s, true);
    put(0, synced);
    flusher_step(f.s);
    put(synced, MESSAGES);
    kill_store();
}

static int open_file(int64_t offset)
{
    char path[FS_PATH_SIZE];
    assert_int_equal(fs_path(path, "/store/commitlog/%020" PRId64, offset - offset % FIXTURE_SEGMENT), 0);
    return f.fs->open(f.fs, path, FS_WRITE);
}

static void damage(int n, int where)
{
    int fd = open_file(offsets[n]);
    assert_int_equal(fs_write_zeros(f.fs, fd, offsets[n] % FIXTURE_SEGMENT + where, 8), 0);
    f.fs->close(f.fs, fd);
}

static void expect_refusal(const char *text)
{
    assert_int_equal(store_open(&f.s, &f.conf, f.fs, &f.events, &err), -1);
    assert_non_null(strstr(err.text, text));
}

static void ignore_step(void *arg, const struct repair_step *s)
{
}

static void repair(enum repair_choice choice)
{
    struct repair_report report;
    const struct repair_options o = {.dir = "/store", .choice = choice, .step = ignore_step};
    assert_int_equal(store_repair(f.fs, &o, &report, &err), 0);
}

static int count_intact(void *arg, const struct msg_view *v, const uint8_t *record, struct err *e)
{
    *(int *)arg += v != NULL;
    return 0;
}

static int in_trash(void)
{
    struct trash t = store_trash(f.s);
    struct trash_item *items;
    char dir[FS_PATH_SIZE];
    size_t n;
    int count = 0;
    assert_int_equal(trash_list(&t, &items, &n), 0);
    for (size_t i = 0; i < n; i++) {
        assert_int_equal(trash_path(&t, items[i].id, TRASH_LOG, dir), 0);
        assert_int_equal(trash_each_record(f.fs, dir, 0, count_intact, &count, &err), 0);
    }
    free(items);
    return count;
}

static void expect_cut(int from, bool kept)
{
    const struct cut_end *cut = store_cut_end(f.s);
    assert_non_null(cut);
    assert_int_equal(cut->from, offsets[from]);
    assert_int_equal(cut->to, offsets[MESSAGES]);
    assert_int_equal(cut->in_trash, kept);
    assert_int_equal(store_log_end(f.s), offsets[from]);
}

static void records_behind_synced_damage_are_kept(void **state)
{
    run_and_kill(VICTIM + 1);
    start(); /* the proof outlasts a run without a sync */
    kill_store();
    damage(VICTIM, BODY);
    expect_refusal("crocket store repair --skip");
    damage(VICTIM, HEAD);
    expect_refusal("crocket store repair --skip");
    repair(REPAIR_SKIP);
    start();
    fixture_expect(&f, "T", 0, VICTIM + 1, MESSAGES);
}

/* It may cut what is synced, as the others have it. */
static void be_a_replica(void)
{
    f.conf.brokerRole = ROLE_SLAVE;
    f.conf.allAckInSyncStateSet = true;
    f.conf.minInSyncReplicas = 2;
}

static void a_damaged_queue_is_named(void **state)
{
    enum { ENTRY = 20, WRITTEN = 30 };
    uint8_t first[10 * ENTRY];
    start();
    put(0, VICTIM);
    flusher_step(f.s);
    checkpointer_step(f.s, true);
    put(VICTIM, WRITTEN);
    flusher_step(f.s);
    kill_store();
    /* The disk has written old entries to the wrong place. */
    int fd = f.fs->open(f.fs, "/store/consumequeue/T/0/00000000000000000000", FS_WRITE);
    assert_int_equal(fs_read_all(f.fs, fd, first, sizeof first, 0), 0);
    assert_int_equal(fs_write_all(f.fs, fd, first, sizeof first, VICTIM * ENTRY), 0);
    f.fs->close(f.fs, fd);
    assert_int_equal(f.fs->unlink(f.fs, "/store/queueends"), 0); /* with it, the second start would mend the queue */
    expect_refusal("consume queue T/0");
    be_a_replica(); /* fetching the messages again would not mend the queue */
    expect_refusal("consume queue T/0");
    f.conf.brokerRole = ROLE_ASYNC_MASTER;
    repair(REPAIR_REBUILD);
    start();
    fixture_expect(&f, "T", 0, 0, WRITTEN);
}

enum { BEFORE_CUT = MESSAGES - 10 };

static void delete_behind_damage(void)
{
    start();
    put(0, VICTIM);
    flusher_step(f.s);
    checkpointer_step(f.s, true);
    put(VICTIM, BEFORE_CUT);
    flusher_step(f.s);
    put(BEFORE_CUT, MESSAGES);
    assert_int_equal(store_delete(f.s, DELETION_TOPIC, &STR_LIT("T"), 1, &err), 0);
    assert_true(deletions_save(f.s));
    kill_store();
    damage(BEFORE_CUT, HEAD);
    be_a_replica();
}

static void expect_no_deletion(void)
{
    assert_non_null(store_cut_end(f.s));
    assert_int_equal(store_deleted_at(f.s, STR_LIT("T")), -1);
    fixture_expect(&f, "T", 0, 0, BEFORE_CUT);
}

static void a_deletion_behind_the_cut_is_undone(void **state)
{
    delete_behind_damage();
    start();
    expect_no_deletion();
}

static void on_rebuilt(void *arg)
{
}

static void rebuild(void)
{
    start();
    assert_true(store_rebuilding(f.s));
    while (store_rebuilding(f.s) && !atomic_load(&f.s->dead))
        rebuild_step(f.s);
}

static void a_rebuild_in_the_background_does_not_end_without_the_undeleted_queues(void **state)
{
    delete_behind_damage();
    assert_int_equal(fs_remove_tree(f.fs, "/store/consumequeue"), 0);
    f.events.rebuilt = on_rebuilt;
    f.conf.rebuildInBackgroundFrom = 1;
    rebuild();
    assert_true(store_rebuilding(f.s));
    fixture_close(&f);
    rebuild();
    expect_no_deletion();
}

static void without_proof_they_go_to_the_trash(void **state)
{
    enum { FIRST = MESSAGES - 10 };
    run_and_kill(FIRST);
    damage(FIRST, HEAD);
    damage(FIRST + 3, BODY);
    damage(FIRST + 5, HEAD);
    start();
    kill_store(); /* before the broker has heard of the cut */
    start();
    expect_cut(FIRST, true);
    assert_int_equal(in_trash(), 7);
}

static void a_cut_is_reported_without_a_trash(void **state)
{
    f.conf.deleteGraceHours = 0;
    run_and_kill(VICTIM);
    damage(VICTIM, BODY);
    start();
    expect_cut(VICTIM, false);
}

static void nothing_is_cut_while_the_trash_fails(void **state)
{
    run_and_kill(VICTIM);
    damage(VICTIM, BODY);
    fs_sim_bad_folder(disk, "/store/trash", EACCES);
    expect_refusal("deleteGraceHours=0");
    fs_sim_bad_folder(disk, NULL, 0);
    start();
    assert_int_equal(in_trash(), MESSAGES - VICTIM - 1);
}

static void a_torn_last_record_is_no_loss(void **state)
{
    run_and_kill(MESSAGES - 1);
    damage(MESSAGES - 1, BODY);
    start();
    assert_null(store_cut_end(f.s));
}

static void a_synced_last_record_is_a_loss(void **state)
{
    run_and_kill(MESSAGES);
    damage(MESSAGES - 1, BODY);
    start();
    expect_cut(MESSAGES - 1, false);
    assert_int_equal(sync_mark_read(f.fs, ABORT), 0);
}

static void a_cut_on_purpose_is_no_loss(void **state)
{
    run_and_kill(MESSAGES);
    assert_int_equal(store_cut(&f.conf, f.fs, offsets[2 * VICTIM], &err), 0);
    start();
    put(2 * VICTIM, MESSAGES);
    flusher_step(f.s);
    kill_store();
    damage(VICTIM, BODY);
    repair(REPAIR_CUT);
    start();
    assert_null(store_cut_end(f.s));
}

static void a_damaged_mark_proves_nothing(void **state)
{
    char *text;
    size_t n;
    run_and_kill(MESSAGES);
    assert_int_equal(fs_load(f.fs, ABORT, STORE_ABORT_MAX, &text, &n), 0);
    assert_int_equal(sync_mark_parse(str_make(text, n)), offsets[MESSAGES]);
    for (size_t i = (size_t)str_find(str_make(text, n), STR_LIT("\n")); i < n; i++) {
        assert_int_equal(sync_mark_parse(str_make(text, i)), 0);
        text[i] ^= 1;
        assert_int_equal(sync_mark_parse(str_make(text, n)), 0);
        text[i] ^= 1;
    }
    free(text);
}

/* The replicas report after the last sync. */
static void confirm_and_kill(void)
{
    start();
    store_confirm(f.s, 0);
    put(0, MESSAGES);
    flusher_step(f.s);
    store_confirm(f.s, offsets[VICTIM]);
    flusher_step(f.s);
    kill_store();
}

static void the_confirmed_offset_survives_a_kill(void **state)
{
    confirm_and_kill();
    start();
    assert_int_equal(store_confirmed_before_kill(f.s), offsets[VICTIM]);
}

static void the_confirmed_offset_of_another_boot_does_not_count(void **state)
{
    static const char other_boot[] = "........................";
    confirm_and_kill();
    int fd = f.fs->open(f.fs, ABORT, FS_WRITE);
    assert_int_equal(fs_write_all(f.fs, fd, other_boot, sizeof other_boot - 1, 0), 0);
    f.fs->close(f.fs, fd);
    start();
    assert_true(store_lost_power(f.s));
    assert_int_equal(store_confirmed_before_kill(f.s), 0);
}

static void a_start_on_a_full_disk_does_not_look_like_a_power_failure(void **state)
{
    run_and_kill(MESSAGES);
    fixture_open(&f, false);
    fs_sim_space(disk, 1);
    assert_int_equal(store_mark_running(f.s, &err), 0);
    kill_store();
    fs_sim_space(disk, INT64_MAX);
    start();
    assert_false(store_lost_power(f.s));
}

static void a_first_line_that_a_full_disk_refused_is_written_later(void **state)
{
    fixture_open(&f, false);
    fs_sim_space(disk, 1);
    assert_int_equal(store_mark_running(f.s, &err), 0);
    fs_sim_space(disk, INT64_MAX);
    put(0, 1);
    flusher_step(f.s);
    kill_store();
    start();
    assert_false(store_lost_power(f.s));
}

/* The simulated disk would close one of its own files with that number. */
static void memory_for_records_is_not_closed_through_the_disk(void **state)
{
    uint8_t *at;
    start();
    struct log_segment *seg = store_memory(f.s, 1, &at);
    int fd = seg->fd;
    seg_release(seg);
    fixture_close(&f);
    assert_int_equal(fcntl(fd, F_GETFD), -1);
}

static int setup(void **state)
{
    log_set_level(LOG_ERROR);
    disk = fs_sim_new(1);
    f = (struct fixture){.fs = fs_sim_fs(disk)};
    fixture_conf(&f.conf, "/store");
    return 0;
}

static int teardown(void **state)
{
    if (f.s)
        fixture_close(&f);
    conf_free(&store_conf_table, &f.conf);
    fs_sim_free(disk);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(records_behind_synced_damage_are_kept, setup, teardown),
        cmocka_unit_test_setup_teardown(a_damaged_queue_is_named, setup, teardown),
        cmocka_unit_test_setup_teardown(without_proof_they_go_to_the_trash, setup, teardown),
        cmocka_unit_test_setup_teardown(a_deletion_behind_the_cut_is_undone, setup, teardown),
        cmocka_unit_test_setup_teardown(a_rebuild_in_the_background_does_not_end_without_the_undeleted_queues, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(a_cut_is_reported_without_a_trash, setup, teardown),
        cmocka_unit_test_setup_teardown(nothing_is_cut_while_the_trash_fails, setup, teardown),
        cmocka_unit_test_setup_teardown(a_torn_last_record_is_no_loss, setup, teardown),
        cmocka_unit_test_setup_teardown(a_synced_last_record_is_a_loss, setup, teardown),
        cmocka_unit_test_setup_teardown(a_cut_on_purpose_is_no_loss, setup, teardown),
        cmocka_unit_test_setup_teardown(a_damaged_mark_proves_nothing, setup, teardown),
        cmocka_unit_test_setup_teardown(the_confirmed_offset_survives_a_kill, setup, teardown),
        cmocka_unit_test_setup_teardown(the_confirmed_offset_of_another_boot_does_not_count, setup, teardown),
        cmocka_unit_test_setup_teardown(a_start_on_a_full_disk_does_not_look_like_a_power_failure, setup, teardown),
        cmocka_unit_test_setup_teardown(a_first_line_that_a_full_disk_refused_is_written_later, setup, teardown),
        cmocka_unit_test_setup_teardown(memory_for_records_is_not_closed_through_the_disk, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
