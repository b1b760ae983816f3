/* Messages that outlive their log file without a bucket, on the simulated disk. Topic L is long-lived, T is not. */
#include <errno.h>

#include "sim/simdisk/fs_sim.h"
#include "store/clean_disk.h"
#include "store/deletion.h"
#include "store/floor.h"
#include "store/offline/backup.h"
#include "store/replica.h"
#include "store/undelete.h"
#include "tier/retained_files.h"
#include "tier/retained_int.h"
#include "unit/tier/tier_fixture.h"

enum { HOUR = 3600 * 1000 };
static const int64_t START = 1700000000000;

struct kept {
    struct fixture f;
    struct fs_sim *disk;
    struct retained *r;
    int64_t keep_ms; /* of L; 0: it goes with the log */
    int64_t trashed; /* log offset of the deletion of L, while that is in the trash; 0: it is not */
    bool is_silent;
    struct kept *others[2]; /* the replicas that are asked for damaged messages */
    char problem[512];
};

static int64_t keep_ms(void *arg, struct str topic)
{
    return ((struct kept *)arg)->keep_ms;
}

static bool has_retention(void *arg, struct str topic)
{
    return topic.ptr[0] == 'L' && ((struct kept *)arg)->keep_ms > 0;
}

static bool always(void *arg, struct str topic)
{
    return true;
}

static void each_deleted(void *arg, retained_deleted_fn *fn, void *fn_arg)
{
    const struct kept *k = arg;
    if (k->trashed)
        fn(fn_arg, STR_LIT("L"), 0, k->trashed);
}

static bool is_internal(void *arg, struct str topic)
{
    return topic.ptr[0] != 'L';
}

static enum read_offsets each_claim(void *arg, tier_claim_fn *fn, void *fn_arg)
{
    const struct cq *q = store_queue(((struct kept *)arg)->f.s, STR_LIT("L"), 0, false);
    if (q)
        fn(fn_arg, q, cq_next(q), true);
    return OFFSETS_KNOWN;
}

static void fails(void *arg, const char *why)
{
    struct kept *k = arg;
    snprintf(k->problem, sizeof k->problem, "%s", why ? why : "");
}

static void on_fatal(void *arg, const char *text)
{
}

static void open_kept(struct kept *k)
{
    const struct retained_host host = {k,           keep_ms,      each_claim, always, always, has_retention,
                                       is_internal, each_deleted, fails};
    struct err err = {0};
    fixture_open(&k->f, false);
    k->r = retained_open(k->f.s, &k->f.conf, k->f.fs, &host, 1 << 20, &err);
    if (k->r == NULL || store_mark_running(k->f.s, &err))
        fail_msg("%s", err.text);
}

static void close_kept(struct kept *k)
{
    retained_close(k->r);
    fixture_close(&k->f);
    retained_free(k->r);
}

static void make(struct kept *k, uint64_t seed)
{
    *k = (struct kept){.disk = fs_sim_new(seed), .keep_ms = 100L * HOUR, .f.events.fatal = on_fatal};
    k->f.fs = fs_sim_fs(k->disk);
    log_set_fd(-1); /* the failures are meant */
    fs_sim_clock(k->disk, START);
    fs_sim_space(k->disk, 1 << 30);
    fs_mkdirs(k->f.fs, "/store");
    k->f.fs->sync_dir(k->f.fs, "/");
    fixture_conf(&k->f.conf, "/store");
    k->f.conf.fileReservedTime = 0;
    k->f.conf.deleteCommitLogFilesInterval = 0;
    k->f.conf.deleteGraceHours = 0;
    open_kept(k);
}

static void make_on_real_disk(struct kept *k)
{
    *k = (struct kept){.keep_ms = 100L * HOUR};
    fixture_make(&k->f);
    k->f.conf.fileReservedTime = 0;
    k->f.conf.deleteCommitLogFilesInterval = 0;
    k->f.conf.cleanFileForciblyEnable = false; /* however full this machine is */
    open_kept(k);
}

static void end(struct kept *k)
{
    close_kept(k);
    fs_sim_free(k->disk);
    conf_free(&store_conf_table, &k->f.conf);
}

static void put(struct kept *k, const char *topic, int64_t from, int64_t to)
{
    for (int64_t i = from; i < to; i++) {
        assert_int_equal(fixture_put(&k->f, topic, 0, i, NULL), PUT_OK);
        preparer_step(k->f.s);
    }
    flusher_step(k->f.s);
    checkpointer_step(k->f.s, true);
}

/* Fills the last file of the log with other messages. */
static void fill(struct kept *k)
{
    struct cq *q = store_queue(k->f.s, STR_LIT("T"), 0, true);
    put(k, "T", cq_next(q), cq_next(q) + 300);
}

static void clean(struct kept *k)
{
    store_clean_now(k->f.s);
    clean_step(k->f.s);
    preparer_step(k->f.s);
}

static void retain(struct kept *k, int64_t from, int64_t to)
{
    put(k, "L", from, to);
    fill(k);
    clean(k);
    assert_int_equal(clog_segments(k->f.s->log), 1);
}

static struct cq *queue(struct kept *k, const char *topic)
{
    return store_queue(k->f.s, str_from(topic), 0, true);
}

static struct get_result get(struct kept *k, int64_t offset)
{
    struct get_result r;
    store_get(k->f.s, queue(k, "L"), offset, 32, 1 << 20, NULL, NULL, true, &r);
    store_release(k->f.s, &r);
    return r;
}

static void path_of_oldest(struct kept *k, char path[FS_PATH_SIZE])
{
    struct part *p = catalogue_newest(k->r->t->catalogue, catalogue_count(k->r->t->catalogue) - 1);
    assert_int_equal(fs_path(path, "%s/retained/log/%s", k->f.conf.storePathRootDir, p->name), 0);
    part_release(p);
}

static void only_long_lived_topics_stay(void **state)
{
    struct kept k;
    int64_t offset;
    make(&k, 1);
    retain(&k, 0, 500);
    for (int life = 0; life < 3; life++) {
        assert_int_equal(cq_log_min(queue(&k, "L")), 500);
        assert_int_equal(cq_min(queue(&k, "L")), 0);
        assert_int_equal(cq_max(queue(&k, "L")), 500);
        assert_true(cq_min(queue(&k, "T")) > 0);
        fixture_expect(&k.f, "L", 0, 0, 500);
        assert_int_equal(store_offset_by_time(k.f.s, queue(&k, "L"), START, false, &offset), READ_FOUND);
        assert_int_equal(offset, 0);
        close_kept(&k);
        if (life == 1) /* the queues are rebuilt, from a log without messages of L */
            assert_int_equal(fs_remove_tree(k.f.fs, "/store/consumequeue"), 0);
        open_kept(&k);
    }
    retain(&k, 500, 600);
    fixture_expect(&k.f, "L", 0, 0, 600);
    end(&k);
}

static void nothing_exists_until_it_is_needed(void **state)
{
    struct kept k;
    make(&k, 1);
    retain(&k, 0, 0);
    assert_true(clog_min(k.f.s->log) > 0);
    assert_false(fs_exists(k.f.fs, "/store/retained"));
    assert_null(k.f.s->older);
    end(&k);
}

static void the_power_fails_at_any_moment(void **state)
{
    bool was_off = true;
    for (uint64_t call = 1; was_off; call++)
        for (uint64_t seed = 0; seed < 2; seed++) {
            struct kept k;
            make(&k, call * 2 + seed);
            put(&k, "L", 0, 250);
            fill(&k);
            fs_sim_power_off_after(k.disk, call);
            clean(&k);
            was_off = fs_sim_is_off(k.disk);
            fs_sim_power_off(k.disk);
            close_kept(&k);
            (seed ? fs_sim_crash : fs_sim_die)(k.disk);
            open_kept(&k);
            fixture_expect(&k.f, "L", 0, 0, 250);
            clean(&k);
            assert_int_equal(cq_log_min(queue(&k, "L")), 250);
            fixture_expect(&k.f, "L", 0, 0, 250);
            assert_string_equal(k.problem, "");
            end(&k);
        }
}

static void the_log_file_stays_until_its_part_is_written(void **state)
{
    struct kept k;
    make(&k, 1);
    put(&k, "L", 0, 100);
    fill(&k);
    fs_sim_bad_folder(k.disk, "/store/retained", EIO);
    clean(&k);
    assert_int_equal(clog_min(k.f.s->log), 0);
    assert_non_null(strstr(k.problem, "/store/retained"));
    fs_sim_bad_folder(k.disk, NULL, 0);
    clean(&k);
    assert_int_equal(cq_log_min(queue(&k, "L")), 100);
    assert_string_equal(k.problem, "");
    fixture_expect(&k.f, "L", 0, 0, 100);
    end(&k);
}

static int fail_to_open(const struct fs *fs, const char *path, int flags)
{
    return -EIO;
}

static void an_unreadable_part_may_have_lite_messages(void **state)
{
    struct kept k;
    struct err err;
    make(&k, 1);
    put(&k, "L", 0, 100);
    fill(&k);
    clean(&k);
    assert_int_equal(retained_files_have_light(k.f.fs, "/store", &err), 0);
    struct fs failing = *k.f.fs;
    failing.open = fail_to_open;
    assert_int_equal(retained_files_have_light(&failing, "/store", &err), -1);
    assert_non_null(strstr(err.text, "cannot read /store/retained/"));
    end(&k);
}

static void readers_wait_for_a_missing_part(void **state)
{
    struct kept k;
    char path[FS_PATH_SIZE];
    make(&k, 1);
    retain(&k, 0, 100);
    path_of_oldest(&k, path);
    close_kept(&k);
    assert_int_equal(k.f.fs->rename(k.f.fs, path, "/store/away"), 0);
    open_kept(&k);
    clean(&k);
    assert_non_null(strstr(k.problem, "is missing"));
    assert_int_equal(get(&k, 0).status, GET_COLD);
    assert_int_equal(k.f.fs->rename(k.f.fs, "/store/away", path), 0);
    clean(&k);
    assert_string_equal(k.problem, "");
    fixture_expect(&k.f, "L", 0, 0, 100);
    end(&k);
}

static void parts_expire_and_holes_are_no_damage(void **state)
{
    struct kept k;
    char path[FS_PATH_SIZE];
    make(&k, 1);
    k.f.conf.deleteGraceHours = 1;
    retain(&k, 0, 100);
    path_of_oldest(&k, path);
    k.keep_ms = 0;
    fs_sim_clock(k.disk, START + 1000);
    retain(&k, 100, 200);
    assert_int_equal(cq_min(queue(&k, "L")), 200);
    k.keep_ms = HOUR; /* within the grace period */
    retain(&k, 200, 300);
    fixture_expect(&k.f, "L", 0, 0, 100);
    assert_int_equal(get(&k, 100).gap.why, READ_EXPIRED);
    assert_int_equal(get(&k, 100).gap.to, 200);
    fixture_expect(&k.f, "L", 0, 200, 300);
    k.keep_ms = 1;
    k.f.conf.deleteGraceHours = 0;
    fs_sim_clock(k.disk, START + 2000);
    clean(&k);
    assert_int_equal(cq_min(queue(&k, "L")), 300);
    assert_int_equal(retained_bytes(k.r), 0);
    assert_false(fs_exists(k.f.fs, path));
    end(&k);
}

static void deletions_apply_to_parts(void **state)
{
    struct kept k;
    struct err err;
    make(&k, 1);
    k.f.conf.deleteGraceHours = 1;
    retain(&k, 0, 100);
    assert_true(store_delete_topic(k.f.s, STR_LIT("L")));
    assert_false(store_topic_holds_messages(k.f.s, STR_LIT("L")));
    clean(&k);
    assert_int_equal(store_revoke_deletion(k.f.s, STR_LIT("L"), &err), 0);
    assert_int_equal(store_bring_back(k.f.s, STR_LIT("L"), NULL, 0, &err), 0);
    retain(&k, 100, 110);
    fixture_expect(&k.f, "L", 0, 0, 110);
    /* The new topic of that name has only its own messages, which have other bodies than those at these offsets. */
    assert_true(store_delete_topic(k.f.s, STR_LIT("L")));
    k.keep_ms = 0;
    retain(&k, 1000, 1050);
    k.keep_ms = HOUR;
    close_kept(&k);
    open_kept(&k);
    clean(&k);
    assert_int_equal(cq_min(queue(&k, "L")), 50);
    assert_int_equal(cq_max(queue(&k, "L")), 50);
    end(&k);
}

static void raise_floor(struct kept *k, struct floor_rule rule)
{
    assert_true(store_floor_update(k->f.s, queue(k, "L"), &rule, true));
}

static void floors_apply_to_parts(void **state)
{
    struct kept k;
    make(&k, 1);
    retain(&k, 0, 100);
    fs_sim_clock(k.disk, START + 1000);
    retain(&k, 100, 200);
    raise_floor(&k, (struct floor_rule){1, .expired_ms = START + 1, .log_end = INT64_MAX});
    assert_int_equal(get(&k, 0).gap.to, 100);
    fixture_expect(&k.f, "L", 0, 100, 200);
    /* A purge takes what is in parts, and what it has taken of the log is not saved. After a restart the search for
     * the floor meets that hole. */
    put(&k, "L", 200, 300);
    const struct floor_rule purge = {2, {store_log_end(k.f.s), START + 1000}};
    raise_floor(&k, purge);
    retain(&k, 300, 310);
    for (int life = 0; life < 2; life++) {
        struct row r;
        for (int64_t offset = 0; offset < 300; offset++)
            assert_int_equal(get(&k, offset).gap.why, READ_EXPIRED);
        fixture_expect(&k.f, "L", 0, 300, 310);
        assert_true(catalogue_find(k.r->t->catalogue, STR_LIT("L"), 0, 200, &r));
        assert_int_equal(r.queue->first, 300);
        part_release(r.part);
        close_kept(&k);
        open_kept(&k);
        raise_floor(&k, purge);
    }
    end(&k);
}

/* Brokers that share a disk have a share of it each. */
static void parts_count_towards_the_share_of_a_disk(void **state)
{
    for (int has_parts = 0; has_parts < 2; has_parts++) {
        struct kept k;
        make(&k, 1);
        k.keep_ms *= has_parts;
        retain(&k, 0, 1500);
        k.f.s->conf.fileReservedTime = 72;
        k.f.s->conf.replicasPerDiskPartition = 8;
        fill(&k);
        fill(&k);
        int64_t log_min = clog_min(k.f.s->log);
        fs_sim_space(k.disk, 8 * 2 * (clog_max(k.f.s->log) - log_min));
        clean(&k);
        assert_int_equal(clog_min(k.f.s->log) > log_min, has_parts);
        fixture_expect(&k.f, "L", 0, has_parts ? 0 : 1500, 1500);
        end(&k);
    }
}

static void a_full_disk_takes_the_log_first(void **state)
{
    struct kept k;
    make(&k, 1);
    retain(&k, 0, 600);
    k.f.s->conf.fileReservedTime = 72;
    put(&k, "L", 600, 610);
    fill(&k);
    fill(&k);
    clean(&k);
    while (clog_segments(k.f.s->log) > 1) {
        size_t files = clog_segments(k.f.s->log);
        fs_sim_space(k.disk, fs_sim_used(k.disk) * 100 / 92);
        clean(&k);
        assert_true(clog_segments(k.f.s->log) < files);
    }
    fixture_expect(&k.f, "L", 0, 0, 610);
    fs_sim_space(k.disk, fs_sim_used(k.disk) * 100 / 95);
    clean_disk_need_room(k.f.s);
    clean(&k);
    fixture_expect(&k.f, "L", 0, 0, 610);
    end(&k);
}

static void the_finding_ends_when_the_disk_has_room_again(void **state)
{
    struct kept k;
    make(&k, 1);
    k.f.s->conf.fileReservedTime = 72;
    put(&k, "L", 0, 100);
    fill(&k);
    clean(&k);
    fs_sim_space(k.disk, fs_sim_used(k.disk));
    clean(&k);
    assert_non_null(strstr(k.problem, "No space"));
    fs_sim_space(k.disk, 1 << 30);
    clean(&k);
    assert_int_equal(clog_min(k.f.s->log), 0);
    assert_string_equal(k.problem, "");
    end(&k);
}

/* ---- replicas and backups ---- */

static int read_other(void *arg, struct str name, int64_t at, void *to, size_t n, struct err *err)
{
    struct buf piece = {0};
    if (((struct kept *)arg)->is_silent)
        return err_set(err, ETIMEDOUT, "no response");
    int r = retained_export(((struct kept *)arg)->r, name, at, n, &piece, err);
    if (r == 0)
        memcpy(to, piece.data, n);
    buf_free(&piece);
    return r;
}

static int fetch(struct kept *k, struct kept *from)
{
    struct buf list = {0};
    struct err err;
    assert_int_equal(retained_export(from->r, STR_NULL, 0, 0, &list, &err), 0);
    int n = retained_fetch(k->r, buf_str(&list), read_other, from, &err);
    buf_free(&list);
    return n;
}

static void an_empty_replica_copies_the_parts(void **state)
{
    struct kept k, replica;
    struct err err;
    char path[FS_PATH_SIZE];
    make(&k, 1);
    k.f.conf.deleteGraceHours = 1;
    put(&k, "Lost", 0, 10);
    retain(&k, 0, 400);
    assert_true(store_delete_topic(k.f.s, STR_LIT("Lost")));
    retain(&k, 0, 0);
    make(&replica, 2);
    assert_int_equal(fetch(&replica, &k), 0); /* it is going to get these files of the log */
    close_kept(&replica);
    assert_int_equal(store_begin_at(&replica.f.conf, replica.f.fs, clog_min(k.f.s->log), &err), 0);
    open_kept(&replica);
    store_queue_begins(replica.f.s, queue(&replica, "L"), 400);
    store_queue_begins(replica.f.s, queue(&replica, "Lost"), 20);
    assert_true(retained_digest(replica.r) != retained_digest(k.r));
    /* Readers do not skip what an interrupted copy has not brought yet, even after a restart. */
    k.is_silent = true;
    assert_int_equal(fetch(&replica, &k), -1);
    close_kept(&replica);
    open_kept(&replica);
    store_queue_begins(replica.f.s, queue(&replica, "L"), 400);
    store_queue_begins(replica.f.s, queue(&replica, "Lost"), 20);
    assert_int_equal(get(&replica, 0).status, GET_COLD);
    k.is_silent = false;
    assert_int_equal(fetch(&replica, &k), 2);
    assert_int_equal(fetch(&replica, &k), 0);
    assert_int_equal(retained_digest(replica.r), retained_digest(k.r));
    fixture_expect(&replica.f, "L", 0, 0, 400);
    assert_int_equal(cq_min(queue(&replica, "Lost")), 20);
    /* A part that is lost comes back from the other replica. */
    path_of_oldest(&k, path);
    assert_int_equal(k.f.fs->unlink(k.f.fs, path), 0);
    clean(&k);
    assert_true(retained_digest(replica.r) != retained_digest(k.r));
    assert_int_equal(fetch(&k, &replica), 1);
    clean(&k);
    assert_string_equal(k.problem, "");
    fixture_expect(&k.f, "L", 0, 0, 400);
    end(&replica);
    end(&k);
}

static void clean_meanwhile(void *arg, int64_t done, int64_t total)
{
    clean(arg);
}

static void a_backup_has_files_that_expire_meanwhile(void **state)
{
    struct kept k;
    struct backup_report report;
    struct err err = {0};
    char copy[FS_PATH_SIZE];
    struct tmpdir place;
    make_on_real_disk(&k);
    tmpdir_make(&place);
    assert_int_equal(fs_path(copy, "%s/copy", place.path), 0);
    retain(&k, 0, 100);
    put(&k, "L", 100, 800);
    fill(&k);
    if (store_backup(k.f.fs, &(struct backup_options){k.f.dir.path, copy, NULL, &k, clean_meanwhile}, &report, &err))
        fail_msg("%s", err.text);
    close_kept(&k);
    free(k.f.conf.storePathRootDir);
    k.f.conf.storePathRootDir = strdup(copy);
    open_kept(&k);
    assert_int_equal(cq_log_min(queue(&k, "L")), 800);
    fixture_expect(&k.f, "L", 0, 0, 800);
    close_kept(&k);
    fixture_free(&k.f);
    tmpdir_remove(&place);
}

static void parts_of_another_log_are_not_served(void **state)
{
    struct kept k;
    make(&k, 1);
    retain(&k, 0, 100);
    close_kept(&k);
    assert_int_equal(k.f.fs->rename(k.f.fs, "/store/retained", "/retained"), 0);
    assert_int_equal(fs_clear_tree(k.f.fs, "/store"), 0);
    assert_int_equal(fs_mkdirs(k.f.fs, "/store"), 0);
    assert_int_equal(k.f.fs->rename(k.f.fs, "/retained", "/store/retained"), 0);
    open_kept(&k);
    k.keep_ms = 0;
    retain(&k, 1000, 1050);
    assert_int_equal(cq_min(queue(&k, "L")), 50);
    end(&k);
}

/* ---- damage ---- */

enum { KEPT = 100 };

/* One flipped bit in the record with this queue offset. */
struct flip {
    int64_t offset;
    int at;
    uint8_t mask;
};

static const struct flip flips[] = {
    {10, MSG_POS_QUEUE_OFFSET + 6, 8},  /* behind the end of the queue */
    {10, MSG_POS_QUEUE_OFFSET + 7, 32}, /* that of a later message */
    {10, MSG_POS_QUEUE_OFFSET + 7, 1},  /* that of the next one */
    {11, MSG_POS_QUEUE_OFFSET + 7, 1},  /* that of the one before */
    {98, MSG_POS_QUEUE_OFFSET, 128},    /* negative */
    {10, MSG_POS_QUEUE_ID + 3, 1},
    {10, MSG_POS_MAGIC + 1, 2},
    {10, 2, 4},            /* the size */
    {10, MSG_FIXED_V4, 1}, /* the body */
};
enum { FLIPS = sizeof flips / sizeof flips[0] };

/* at: the position of the first record of L in the file. */
static void flip_in(struct kept *k, const char *path, size_t at, struct flip flip)
{
    char *bytes;
    size_t n;
    assert_int_equal(fs_load(k->f.fs, path, 1 << 20, &bytes, &n), 0);
    for (int64_t i = 0; i < flip.offset; i++)
        at += get_be32(bytes + at);
    at += (size_t)flip.at;
    bytes[at] = (char)(bytes[at] ^ flip.mask);
    int fd = k->f.fs->open(k->f.fs, path, FS_WRITE);
    assert_int_equal(fs_write_all(k->f.fs, fd, bytes + at, 1, (int64_t)at), 0);
    assert_int_equal(k->f.fs->datasync(k->f.fs, fd), 0);
    k->f.fs->close(k->f.fs, fd);
    free(bytes);
}

static void flip_in_part(struct kept *k, struct flip flip)
{
    char path[FS_PATH_SIZE];
    struct row r;
    path_of_oldest(k, path);
    assert_true(catalogue_find(k->r->t->catalogue, STR_LIT("L"), 0, 0, &r));
    flip_in(k, path, r.queue->at, flip);
    part_release(r.part);
}

static enum read_verdict ask_others(void *arg, const struct retained_range *range)
{
    struct kept *k = arg;
    enum read_verdict verdict = READ_DAMAGED;
    struct err err;
    for (int i = 0; i < 2 && k->others[i]; i++)
        if (read_other(k->others[i], range->name, range->at, range->copy, range->size, &err))
            verdict = READ_UNREADABLE;
        else if (range->take(range->arg, range->copy))
            return READ_FOUND;
    return verdict;
}

static void connect_to(struct kept *k, struct kept *first, struct kept *second)
{
    k->others[0] = first;
    k->others[1] = second;
    retained_on_damage(k->r, ask_others, k);
}

static void make_retaining(struct kept *k)
{
    make(k, 1);
    retain(k, 0, KEPT);
}

static void expect_damaged(struct kept *k, int64_t offset)
{
    struct read_gap gap = get(k, offset).gap;
    assert_int_equal(gap.why, READ_DAMAGED);
    assert_int_equal(gap.to, offset + 1);
}

static void expect_all_but(struct kept *k, int64_t offset)
{
    fixture_expect(&k->f, "L", 0, 0, offset);
    expect_damaged(k, offset);
    fixture_expect(&k->f, "L", 0, offset + 1, KEPT);
}

static void damage_in_a_part_costs_one_message(void **state)
{
    for (int i = 0; i < FLIPS; i++) {
        struct kept k;
        make_retaining(&k);
        flip_in_part(&k, flips[i]);
        expect_all_but(&k, flips[i].offset);
        end(&k);
    }
}

static void ignore_finding(void *arg, const struct store_finding *finding)
{
}

static void a_check_finds_damage_in_a_part(void **state)
{
    const struct store_check_options options = {.dir = "/store", .finding = ignore_finding};
    for (int i = 0; i < FLIPS; i++) {
        struct kept k;
        struct store_report report = {0};
        struct err err;
        make_retaining(&k);
        flip_in_part(&k, flips[i]);
        assert_int_equal(retained_check(k.f.fs, &options, &report, &err), KEPT - 1);
        assert_int_equal(report.problems, 1);
        end(&k);
    }
}

static void damage_at_the_ends_of_a_part_is_no_expiry(void **state)
{
    for (int has_later_part = 0; has_later_part < 2; has_later_part++) {
        struct kept k;
        make_retaining(&k);
        retain(&k, KEPT, KEPT + 10 * has_later_part);
        flip_in_part(&k, (struct flip){KEPT - 1, MSG_POS_MAGIC, 1});
        flip_in_part(&k, (struct flip){0, MSG_POS_MAGIC, 1});
        expect_damaged(&k, 0);
        expect_damaged(&k, KEPT - 1);
        end(&k);
    }
}

static void each_replica_gives_what_it_has_intact(void **state)
{
    for (int i = 0; i < FLIPS; i++) {
        struct kept k, a, b;
        make_retaining(&k);
        make_retaining(&a);
        make_retaining(&b);
        connect_to(&k, &a, &b);
        flip_in_part(&k, (struct flip){5, MSG_POS_MAGIC, 1});
        flip_in_part(&b, (struct flip){5, MSG_POS_MAGIC, 1});
        flip_in_part(&a, flips[i]);
        flip_in_part(&k, flips[i]);
        fixture_expect(&k.f, "L", 0, 0, KEPT);
        end(&b);
        end(&a);
        end(&k);
    }
}

static void a_rewrite_does_not_trust_a_damaged_offset(void **state)
{
    struct kept k;
    make(&k, 1);
    put(&k, "L", 0, KEPT);
    put(&k, "Lost", 0, KEPT + 10);
    retain(&k, 0, 0);
    flip_in_part(&k, flips[0]);
    assert_true(store_delete_topic(k.f.s, STR_LIT("Lost")));
    clean(&k);
    expect_all_but(&k, flips[0].offset);
    end(&k);
}

static enum read_verdict record_of_other(void *arg, int64_t offset, uint8_t *out, size_t size)
{
    struct kept *other = arg;
    if (other->is_silent)
        return READ_UNREADABLE;
    return clog_read(other->f.s->log, offset, out, size) == (ssize_t)size ? READ_FOUND : READ_DAMAGED;
}

/* restarts: the entries are compared with their records before the file is saved. */
static void make_damaged_log(struct kept *k, struct flip flip, bool restarts)
{
    make(k, 1);
    put(k, "L", 0, KEPT);
    fill(k);
    if (restarts) {
        close_kept(k);
        open_kept(k);
    }
    flip_in(k, "/store/commitlog/00000000000000000000", 0, flip);
}

static void saving_restores_a_record_that_contradicts_its_entry(void **state)
{
    for (int i = 0; i < 2 * FLIPS; i++) {
        struct kept k, other;
        make_damaged_log(&k, flips[i / 2], i % 2);
        make_damaged_log(&other, (struct flip){0}, false);
        k.f.s->events.other_copy = record_of_other;
        k.f.s->events.arg = &other;
        other.is_silent = true;
        clean(&k);
        assert_int_equal(clog_min(k.f.s->log), 0);
        other.is_silent = false;
        clean(&k);
        assert_int_equal(cq_log_min(queue(&k, "L")), KEPT);
        fixture_expect(&k.f, "L", 0, 0, KEPT);
        end(&other);
        end(&k);
    }
}

static void saving_leaves_out_only_the_record_without_a_copy(void **state)
{
    for (int i = 0; i < 2 * FLIPS; i++) {
        struct kept k;
        make_damaged_log(&k, flips[i / 2], i % 2);
        clean(&k);
        assert_int_equal(cq_log_min(queue(&k, "L")), KEPT);
        expect_all_but(&k, flips[i / 2].offset);
        end(&k);
    }
}

static void make_damaged_trash(struct kept *k, struct flip flip, bool seals)
{
    make(k, 1);
    k->f.s->conf.enabledAppendPropCRC = k->f.conf.enabledAppendPropCRC = seals;
    k->f.s->conf.deleteGraceHours = k->f.conf.deleteGraceHours = 1;
    put(k, "L", 0, KEPT);
    assert_true(store_delete_topic(k->f.s, STR_LIT("L")));
    k->trashed = store_deleted_at(k->f.s, STR_LIT("L"));
    fill(k);
    flip_in(k, "/store/commitlog/00000000000000000000", 0, flip);
}

static void retain_and_bring_back(struct kept *k)
{
    struct err err;
    clean(k);
    assert_string_equal(k->problem, "");
    assert_true(clog_min(k->f.s->log) > k->trashed);
    assert_int_equal(store_revoke_deletion(k->f.s, STR_LIT("L"), &err), 0);
    assert_int_equal(store_bring_back(k->f.s, STR_LIT("L"), NULL, 0, &err), 0);
}

static void saving_restores_a_record_of_a_deleted_topic(void **state)
{
    for (int i = 0; i < 2 * FLIPS; i++) {
        struct kept k, other;
        make_damaged_trash(&k, flips[i / 2], i % 2);
        make_damaged_trash(&other, (struct flip){0}, i % 2);
        k.f.s->events.other_copy = record_of_other;
        k.f.s->events.arg = &other;
        other.is_silent = true;
        clean(&k);
        assert_int_equal(clog_min(k.f.s->log), 0);
        other.is_silent = false;
        retain_and_bring_back(&k);
        fixture_expect(&k.f, "L", 0, 0, KEPT);
        end(&other);
        end(&k);
    }
}

static void damage_in_a_deleted_topic_costs_one_message(void **state)
{
    for (int i = 0; i < 2 * FLIPS; i++) {
        struct kept k;
        make_damaged_trash(&k, flips[i / 2], i % 2);
        retain_and_bring_back(&k);
        expect_all_but(&k, flips[i / 2].offset);
        end(&k);
    }
}

static int adopt(struct tiered *x, struct err *err)
{
    int r;
    while ((r = tier_adopt_retained(x->t, true, err)) > 0)
        continue;
    return r;
}

/* The replicas delete their intact files as soon as the bucket has the part. */
static void a_damaged_part_is_not_moved_to_a_bucket(void **state)
{
    for (int i = 0; i < FLIPS; i++) {
        struct kept k;
        struct err err;
        char path[FS_PATH_SIZE];
        make_on_real_disk(&k);
        retain(&k, 0, KEPT);
        path_of_oldest(&k, path);
        flip_in_part(&k, flips[i]);
        close_kept(&k);
        struct tiered x = {.f = k.f, .keep_ms = -1};
        tmpdir_make(&x.place);
        tiered_open(&x);
        tiered_put(&x, 0, 1);
        tiered_save(&x);
        assert_int_equal(adopt(&x, &err), -1);
        assert_int_equal(err.code, EILSEQ);
        flip_in(&k, path, 0, flips[i]); /* the operator restores the file */
        assert_int_equal(adopt(&x, &err), 0);
        assert_false(fs_exists(x.f.fs, path));
        fixture_expect(&x.f, "L", 0, 0, KEPT);
        tiered_free(&x);
    }
}

static void make_replacement(struct kept *k, struct kept *master, struct kept *third)
{
    struct err err;
    make(k, 2);
    close_kept(k);
    assert_int_equal(store_begin_at(&k->f.conf, k->f.fs, clog_min(master->f.s->log), &err), 0);
    open_kept(k);
    store_queue_begins(k->f.s, queue(k, "L"), KEPT);
    connect_to(k, master, third);
}

static void a_copy_does_not_inherit_damage(void **state)
{
    for (int i = 0; i < FLIPS; i++) {
        struct kept k, master, third;
        make_retaining(&master);
        make_retaining(&third);
        flip_in_part(&master, flips[i]);
        make_replacement(&k, &master, &third);
        third.is_silent = true;
        assert_int_equal(fetch(&k, &master), -1);
        assert_int_equal(get(&k, 0).status, GET_COLD);
        third.is_silent = false;
        assert_int_equal(fetch(&k, &master), 1);
        connect_to(&k, NULL, NULL);
        fixture_expect(&k.f, "L", 0, 0, KEPT);
        end(&k);
        make_replacement(&k, &master, NULL); /* no intact copy is left */
        assert_int_equal(fetch(&k, &master), 1);
        expect_all_but(&k, flips[i].offset);
        end(&k);
        end(&third);
        end(&master);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_long_lived_topics_stay),
        cmocka_unit_test(nothing_exists_until_it_is_needed),
        cmocka_unit_test(the_power_fails_at_any_moment),
        cmocka_unit_test(the_log_file_stays_until_its_part_is_written),
        cmocka_unit_test(an_unreadable_part_may_have_lite_messages),
        cmocka_unit_test(readers_wait_for_a_missing_part),
        cmocka_unit_test(parts_expire_and_holes_are_no_damage),
        cmocka_unit_test(deletions_apply_to_parts),
        cmocka_unit_test(floors_apply_to_parts),
        cmocka_unit_test(parts_count_towards_the_share_of_a_disk),
        cmocka_unit_test(a_full_disk_takes_the_log_first),
        cmocka_unit_test(the_finding_ends_when_the_disk_has_room_again),
        cmocka_unit_test(an_empty_replica_copies_the_parts),
        cmocka_unit_test(damage_in_a_part_costs_one_message),
        cmocka_unit_test(a_check_finds_damage_in_a_part),
        cmocka_unit_test(damage_at_the_ends_of_a_part_is_no_expiry),
        cmocka_unit_test(each_replica_gives_what_it_has_intact),
        cmocka_unit_test(a_rewrite_does_not_trust_a_damaged_offset),
        cmocka_unit_test(saving_restores_a_record_that_contradicts_its_entry),
        cmocka_unit_test(saving_leaves_out_only_the_record_without_a_copy),
        cmocka_unit_test(saving_restores_a_record_of_a_deleted_topic),
        cmocka_unit_test(damage_in_a_deleted_topic_costs_one_message),
        cmocka_unit_test(a_damaged_part_is_not_moved_to_a_bucket),
        cmocka_unit_test(a_copy_does_not_inherit_damage),
        cmocka_unit_test(a_backup_has_files_that_expire_meanwhile),
        cmocka_unit_test(parts_of_another_log_are_not_served),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
