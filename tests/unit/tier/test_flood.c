/* A flood fills a simulated disk, which two stores share. Topics whose names begin with L are long-lived, and those
 * that begin with A are read as they come. Those with N have no group, and the groups of the others have stopped. */
#include <errno.h>

#include "message/topic_names.h"
#include "sim/simdisk/fs_sim.h"
#include "store/clean.h"
#include "store/deletion.h"
#include "store/floor.h"
#include "store/replica.h"
#include "tier/retained_int.h"
#include "unit/moving_clock.h"
#include "unit/tier/tier_fixture.h"

enum { HOUR = 3600 * 1000, FILES = 50, PER_FILE = 16, BODY = FIXTURE_SEGMENT / PER_FILE - 200 };

struct member {
    struct fixture f;
    struct retained *r;
    int64_t read; /* offset up to which the topic Read is consumed */
    enum read_offsets offsets;
    char refused[64]; /* a letter for each topic: the last one of its name */
    bool resets;      /* the group of Read goes back to 0 as soon as there are copies */
};

static struct fs_sim *disk;
static struct member a, b;
static int64_t now_ms, pause_ms;

static bool is_promised(void *arg, struct str topic)
{
    return topic.ptr[0] == 'L';
}

static bool is_known(void *arg, struct str topic)
{
    return true;
}

static int64_t keep_ms(void *arg, struct str topic)
{
    return (int64_t)HOUR * (is_promised(arg, topic) ? 1000 : 72);
}

static void each_deleted(void *arg, retained_deleted_fn *fn, void *fn_arg)
{
}

static void note_refusals(void *arg, const struct refused_topic *topics, size_t n)
{
    struct member *m = arg;
    memset(m->refused, 0, sizeof m->refused);
    for (size_t i = 0; i < n && i + 1 < sizeof m->refused; i++)
        m->refused[i] = topics[i].name.ptr[topics[i].name.len - 1];
}

static void fails(void *arg, const char *why)
{
}

static bool is_internal(void *arg, struct str topic)
{
    return false;
}

static struct cq *queue(struct member *m, const char *topic)
{
    return store_queue(m->f.s, str_from(topic), 0, true);
}

struct reading {
    const struct member *m;
    tier_claim_fn *fn;
    void *arg;
};

static void claim(void *arg, struct cq *q)
{
    const struct reading *r = arg;
    if (cq_topic(q).ptr[0] == 'A' || str_eqz(cq_topic(q), "LA"))
        r->fn(r->arg, q, cq_max(q), true);
    else if (str_eqz(cq_topic(q), "Read"))
        r->fn(r->arg, q, r->m->read, true);
    else if (cq_topic(q).ptr[0] != 'N' && !str_eqz(cq_topic(q), "P"))
        r->fn(r->arg, q, 0, true);
}

static enum read_offsets each_claim(void *arg, tier_claim_fn *fn, void *fn_arg)
{
    struct member *m = arg;
    if (m->resets && catalogue_count(m->r->t->catalogue))
        m->read = 0;
    store_each_queue(m->f.s, claim, &(struct reading){m, fn, fn_arg});
    return m->offsets;
}

static void open_member(struct member *m)
{
    const struct retained_host host = {m,           keep_ms,     each_claim,   is_known, is_promised,
                                       is_promised, is_internal, each_deleted, fails};
    struct err err = {0};
    fixture_open(&m->f, false);
    m->r = retained_open(m->f.s, &m->f.conf, m->f.fs, &host, 1 << 20, &err);
    if (m->r == NULL || store_mark_running(m->f.s, &err))
        fail_msg("%s", err.text);
    store_retention_attach(m->f.s, &(struct retention_events){m, .refuses = note_refusals});
}

static void close_member(struct member *m)
{
    retained_close(m->r);
    fixture_close(&m->f);
    retained_free(m->r);
}

static void make_member(struct member *m, const char *folder)
{
    *m = (struct member){.f.fs = fs_sim_fs(disk), .offsets = OFFSETS_KNOWN};
    fixture_conf(&m->f.conf, folder);
    m->f.conf.messageIndexEnable = false;
    m->f.conf.enableLmq = m->f.conf.enableMultiDispatch = true;
    m->f.conf.deleteCommitLogFilesInterval = 0;
    open_member(m);
    preparer_step(m->f.s);
}

static int setup(void **state)
{
    log_set_fd(-1); /* the full disk is meant */
    disk = fs_sim_new(1);
    pause_ms = 1;
    fs_sim_clock(disk, now_ms = 1700000000000);
    fs_sim_space(disk, (int64_t)FILES * FIXTURE_SEGMENT);
    make_member(&a, "/a");
    make_member(&b, "/b");
    return 0;
}

static int teardown(void **state)
{
    close_member(&a);
    close_member(&b);
    fs_sim_free(disk);
    conf_free(&store_conf_table, &a.f.conf);
    conf_free(&store_conf_table, &b.f.conf);
    return 0;
}

static int usage(void)
{
    return (int)(clean_disk_ratio(fs_sim_fs(disk), "/") * 100 + 0.01);
}

static void clean_member(struct member *m)
{
    flusher_step(m->f.s);
    m->r->read_until_ms = 0;
    store_clean_now(m->f.s);
    clean_step(m->f.s);
    preparer_step(m->f.s);
}

static void clean(void)
{
    for (int i = 0; i < 6; i++) {
        clean_member(&a);
        clean_member(&b);
    }
}

static enum put_status put(struct member *m, const char *topic, bool accepted)
{
    static const char body[BODY];
    struct store_msg msg = fixture_msg(m->f.s, topic, 0, str_make(body, BODY), STR_LIT(""));
    msg.accepted = accepted;
    fs_sim_clock(disk, now_ms += pause_ms);
    enum put_status status = store_put(m->f.s, &msg, NULL);
    preparer_step(m->f.s);
    return status;
}

/* beside: gets the first message of each file; may be NULL. */
static void fill(struct member *m, const char *topic, int files, const char *beside)
{
    for (int i = 0; i < files * PER_FILE; i++) {
        assert_int_equal(put(m, beside && i % PER_FILE == 0 ? beside : topic, false), PUT_OK);
        if (usage() > 85 && i % PER_FILE == 0)
            clean();
    }
}

/* Sends to a topic, as a broker lets it, until that is refused. Returns the files that it has filled. */
static int flood(struct member *m, const char *topic, const char *beside)
{
    int files = 0;
    for (; strchr(m->refused, topic[strlen(topic) - 1]) == NULL; files++) {
        assert_true(files < FILES);
        fill(m, topic, 1, beside);
        if (usage() > 70)
            clean();
    }
    return files;
}

/* Reads the queue from its first message to its end, and returns where it begins. */
static int64_t begin_of(struct member *m, const char *topic)
{
    struct cq *q = queue(m, topic);
    struct get_result r = {.next_offset = cq_min(q)};
    while (r.next_offset < cq_max(q)) {
        store_get(m->f.s, q, r.next_offset, 32, 1 << 20, NULL, NULL, true, &r);
        store_release(m->f.s, &r);
        assert_int_equal(r.status, GET_FOUND);
    }
    return cq_min(q);
}

static void the_oldest_file_of_any_store_goes_and_no_more(void **state)
{
    fill(&b, "A", 6, NULL);
    while (clog_min(b.f.s->log) < 5L * FIXTURE_SEGMENT) {
        assert_int_equal(clog_min(a.f.s->log), 0);
        fill(&a, "A", 1, NULL);
    }
    for (int i = 0; i < 40; i++) {
        fill(i % 2 ? &a : &b, "A", 1, NULL);
        assert_in_range(usage(), 83, 85);
    }
    assert_in_range(clog_segments(a.f.s->log), clog_segments(b.f.s->log) - 2, clog_segments(b.f.s->log) + 2);
    assert_string_equal(a.refused, "");
}

static int (*really_unlink)(const struct fs *fs, const char *path);

static int unlink_into_snapshot(const struct fs *fs, const char *path)
{
    char kept[FS_PATH_SIZE];
    if (strstr(path, "/commitlog/") == NULL)
        return really_unlink(fs, path);
    assert_int_equal(fs_path(kept, "/snapshot%s", strrchr(path, '/')), 0);
    return fs->rename(fs, path, kept);
}

/* While there is one, deleted log files keep their space. */
static void snapshot(bool exists)
{
    struct fs *fs = (struct fs *)(uintptr_t)fs_sim_fs(disk);
    if (exists)
        really_unlink = fs->unlink;
    fs->unlink = exists ? unlink_into_snapshot : really_unlink;
    assert_int_equal(exists ? fs_mkdirs(fs, "/snapshot") : fs_remove_tree(fs, "/snapshot"), 0);
}

static void space_that_is_released_late_is_not_freed_twice(void **state)
{
    snapshot(true);
    while (clog_min(a.f.s->log) == 0)
        fill(&a, "A", 1, NULL);
    snapshot(false);
    assert_in_range(usage(), 84, 85);
}

/* Of 50 files, 42.5 are the limit, and the two stores cannot free four. One topic may fill eight ninths of the rest. */
static void an_unread_flood_is_refused_and_loses_nothing(void **state)
{
    assert_in_range(flood(&a, "F", NULL), 34, 36);
    assert_string_equal(a.refused, "F");
    assert_string_equal(b.refused, "F");
    close_member(&a);
    a.refused[0] = '\0';
    open_member(&a);
    clean_step(a.f.s);
    assert_string_equal(a.refused, "F");
    fill(&a, "A", FILES, NULL);
    assert_string_equal(a.refused, "F");
    assert_true(cq_log_min(queue(&a, "F")) == cq_max(queue(&a, "F")) && begin_of(&a, "F") == 0);
}

static void sends_resume_as_the_backlog_drains(void **state)
{
    fill(&b, "Q", 2, NULL);
    flood(&a, "Read", "Q");
    assert_string_equal(a.refused, "d");
    a.read = 3 * PER_FILE;
    clean();
    assert_string_equal(a.refused, "");
    assert_in_range(flood(&a, "Read", "Q"), 1, 4);
    assert_true(begin_of(&a, "Read") <= a.read && begin_of(&a, "Q") + begin_of(&b, "Q") == 0);
}

static void read_messages_go_before_a_topic_is_refused(void **state)
{
    fill(&a, "A", FILES, NULL);
    assert_in_range(flood(&b, "F", NULL), 33, 36);
    assert_int_equal(begin_of(&b, "F"), 0);
}

static void a_flood_with_a_retention_leaves_room_too(void **state)
{
    assert_in_range(flood(&a, "LA", NULL), 33, 36);
    assert_int_equal(begin_of(&a, "LA"), 0);
}

static void the_room_of_a_replica_counts_for_some_seconds(void **state)
{
    fill(&a, "F", 9, "Q");
    clean();
    assert_true(store_room(a.f.s) == ROOM_UNLIMITED);
    store_note_replica_room(a.f.s, FIXTURE_SEGMENT / 2);
    store_note_replica_room(a.f.s, 10L * FIXTURE_SEGMENT);
    clean();
    assert_string_equal(a.refused, "F");
    assert_string_equal(b.refused, "");
    clock_forward(6000);
    clean();
    assert_string_equal(a.refused, "");
}

static void dead_letters_count_for_their_topic_also_as_copies(void **state)
{
    static const char body[BODY - 100];
    for (int i = 0; i < 37 * PER_FILE; i++) {
        struct store_msg msg =
            fixture_msg(a.f.s, "%DLQ%g", 0, str_make(body, sizeof body), STR_LIT("RETRY_TOPIC\1F\2"));
        assert_int_equal(store_put(a.f.s, &msg, NULL), PUT_OK);
        clean_member(&a);
    }
    assert_string_equal(a.refused, "F");
    fill(&a, "A", FILES, NULL);
    assert_int_equal(cq_log_min(queue(&a, "%DLQ%g")), cq_max(queue(&a, "%DLQ%g")));
    assert_string_equal(a.refused, "F");
}

static void hours_later(int hours)
{
    clock_forward((int64_t)hours * HOUR);
    fs_sim_clock(disk, now_ms += (int64_t)hours * HOUR);
    clean();
}

static void only_read_messages_expire(void **state)
{
    a.f.conf.deleteGraceHours = 0;
    a.read = 20;
    fill(&a, "Read", 2, "Q");
    fill(&a, "A", 2, NULL);
    hours_later(73);
    assert_true(cq_log_min(queue(&a, "Read")) == 30 && begin_of(&a, "A") > 0);
    assert_true(begin_of(&a, "Read") == 20 && begin_of(&a, "Q") == 0);
    a.read = 30;
    a.offsets = OFFSETS_ASSUMED;
    hours_later(500);
    close_member(&a);
    open_member(&a);
    assert_int_equal(begin_of(&a, "Read"), 20);
    a.offsets = OFFSETS_KNOWN;
    clean();
    assert_true(begin_of(&a, "Read") == 30 && begin_of(&a, "Q") == 0);
}

static void a_file_waits_until_it_is_known_what_is_read(void **state)
{
    fill(&a, "A", 3, NULL);
    a.offsets = OFFSETS_UNKNOWN;
    hours_later(73);
    a.offsets = OFFSETS_ASSUMED;
    clean();
    assert_int_equal(clog_min(a.f.s->log) + retained_bytes(a.r), 0);
    a.offsets = OFFSETS_KNOWN;
    clean();
    assert_true(clog_min(a.f.s->log) > 0 && retained_bytes(a.r) == 0);
}

static void a_reset_during_the_copy_keeps_its_messages(void **state)
{
    fill(&a, "Read", 2, "Q");
    a.read = cq_max(queue(&a, "Read"));
    a.resets = true;
    hours_later(73);
    assert_true(clog_min(a.f.s->log) > 0 && begin_of(&a, "Read") == 0);
}

static void messages_without_a_group_stay_while_there_is_room(void **state)
{
    fill(&a, "N", 5, NULL);
    fill(&a, "A", FILES, NULL);
    assert_int_equal(begin_of(&a, "N"), 0);
    hours_later(500);
    assert_int_equal(begin_of(&a, "N"), 0);
    fill(&a, "A", 36, NULL);
    assert_true(begin_of(&a, "N") > 0 && cq_log_min(queue(&a, "A")) <= FILES * PER_FILE);
}

/* A file of another program brings the disk to that usage; 0: it is emptied. */
static void other_file(int percent)
{
    const struct fs *fs = fs_sim_fs(disk);
    int64_t total, usable;
    (void)fs->unlink(fs, "/other");
    int fd = fs->open(fs, "/other", FS_WRITE | FS_CREATE);
    assert_int_equal(fs->space(fs, "/", &total, &usable), 0);
    if (percent)
        assert_int_equal(fs->allocate(fs, fd, (usable - total * (100 - percent) / 100) / 4096 * 4096 - 4096), 0);
    fs->close(fs, fd);
    assert_true(percent == 0 || usage() == percent);
}

static void keep_sending(struct member *m, const char *topic)
{
    for (int i = 0; i < 100 && put(m, topic, false) != PUT_OK; i++)
        clean();
}

static void read_copies_go_when_room_is_lacking(void **state)
{
    a.read = 20;
    fill(&a, "Read", 6, NULL);
    fill(&a, "A", FILES, NULL);
    assert_int_equal(begin_of(&a, "Read"), 20);
    a.read = 3 * PER_FILE + 1;
    clean();
    assert_int_equal(begin_of(&a, "Read"), 20);
    a.offsets = OFFSETS_UNKNOWN;
    fill(&a, "A", 1, NULL);
    assert_int_equal(begin_of(&a, "Read"), 20);
    a.offsets = OFFSETS_KNOWN;
    fill(&a, "A", 3, NULL);
    assert_int_equal(begin_of(&a, "Read"), 3 * PER_FILE);
}

static void a_store_without_offsets_deletes_nothing(void **state)
{
    b.offsets = OFFSETS_ASSUMED;
    fill(&a, "B", 10, NULL);
    fill(&b, "A1", 8, NULL);
    fill(&a, "A2", 2 * FILES, NULL);
    assert_int_equal(begin_of(&a, "B") + begin_of(&b, "A1"), 0);
    assert_true(a.refused[0] == '\0' && store_room(b.f.s) == ROOM_UNLIMITED);
}

static void small_topics_keep_their_read_messages_longest(void **state)
{
    fill(&a, "A-small", 1, NULL);
    fill(&a, "A-large", 2 * FILES, NULL);
    assert_true(begin_of(&a, "A-small") == 0 && cq_log_min(queue(&a, "A-small")) == PER_FILE);
    fill(&a, "F", 39, NULL);
    assert_int_equal(begin_of(&a, "A-small"), PER_FILE);
}

static void thousands_of_small_topics_are_not_all_copied(void **state)
{
    static const char body[400];
    char name[16];
    for (int i = 0; clog_min(a.f.s->log) < 5L * FIXTURE_SEGMENT; i++) {
        snprintf(name, sizeof name, "A%d", i % 1500);
        struct store_msg msg = fixture_msg(a.f.s, name, 0, str_make(body, sizeof body), STR_LIT(""));
        assert_int_equal(store_put(a.f.s, &msg, NULL), PUT_OK);
        preparer_step(a.f.s);
        if (i % 64 == 0 && usage() > 85)
            clean();
    }
    assert_true(retained_bytes(a.r) < FIXTURE_SEGMENT);
}

static void a_longer_life_of_the_log_does_not_give_up_promised_messages(void **state)
{
    fill(&a, "LA", 5, NULL);
    a.f.conf.fileReservedTime = 1000;
    fill(&a, "A", FILES, "LA");
    assert_int_equal(begin_of(&a, "LA"), 0);
}

static void other_files_cost_no_held_message_of_a_small_store(void **state)
{
    fill(&a, "B", 3, "Q");
    fill(&a, "LS", 2, "Q");
    fill(&a, "B", 1, "Q");
    other_file(93);
    clean();
    keep_sending(&a, "B");
    assert_int_equal(put(&a, "B", false), PUT_SERVICE_NOT_AVAILABLE);
    other_file(89);
    clean();
    assert_int_equal(put(&a, "B", false), PUT_OK);
    assert_int_equal(begin_of(&a, "B") + begin_of(&a, "Q") + begin_of(&a, "LS"), 0);
}

static void a_tiny_topic_is_not_given_up_for_nothing(void **state)
{
    fill(&a, "B", 1, NULL);
    fill(&a, "LS", 1, "A-tiny");
    fill(&a, "Q", 1, NULL);
    other_file(96);
    clean();
    keep_sending(&a, "Q");
    assert_int_equal(begin_of(&a, "A-tiny"), 0);
}

static void unread_messages_stay_when_everybody_is_refused(void **state)
{
    fill(&a, "F", 20, "Q");
    other_file(93);
    keep_sending(&a, "F");
    clean();
    keep_sending(&a, "F");
    assert_int_equal(put(&a, "A", false), PUT_SERVICE_NOT_AVAILABLE);
    assert_int_equal(begin_of(&a, "F") + begin_of(&a, "Q"), 0);
}

static void a_flood_is_refused_within_the_share_of_its_store(void **state)
{
    a.f.s->conf.replicasPerDiskPartition = 2;
    while (a.refused[0] == '\0') {
        fill(&a, "F", 1, "Q");
        clean();
    }
    assert_string_equal(a.refused, "F");
    assert_true(usage() < 50 && begin_of(&a, "F") + begin_of(&a, "Q") == 0);
}

static void a_small_disk_is_cleaned_while_a_copy_still_fits(void **state)
{
    fs_sim_space(disk, 12L * FIXTURE_SEGMENT - FIXTURE_SEGMENT / 16);
    for (int i = 0; i < 20 * PER_FILE; i++) {
        assert_int_equal(put(&a, i < 2 * PER_FILE ? "Q" : "A", false), PUT_OK);
        clean();
    }
    assert_true(begin_of(&a, "Q") == 0 && retained_bytes(a.r) > FIXTURE_SEGMENT && a.refused[0] == '\0');
}

static void fill_without_force(void)
{
    a.f.conf.cleanFileForciblyEnable = a.f.s->conf.cleanFileForciblyEnable = false;
    b.f.conf.cleanFileForciblyEnable = b.f.s->conf.cleanFileForciblyEnable = false;
    while (put(&a, "F", false) == PUT_OK)
        if (usage() > 85)
            clean();
    assert_in_range(usage(), 91, 93);
    assert_int_equal(clog_min(a.f.s->log), 0);
}

static void without_force_a_purge_makes_room(void **state)
{
    fill(&a, "Read", 15, "Q");
    a.read = cq_max(queue(&a, "Read"));
    fill_without_force();
    const struct floor_rule purge = {1, {store_log_end(a.f.s), now_ms}};
    assert_true(store_floor_update(a.f.s, queue(&a, "F"), &purge, true));
    clean();
    fill(&a, "Q", 5, NULL);
    assert_int_equal(begin_of(&a, "Read") + begin_of(&a, "Q"), 0);
}

static void ignore_deletion(void *arg, int64_t from, int64_t to, enum retention_cause cause)
{
}

static void use_reserve(void)
{
    do
        clean();
    while (put(&a, "Q", true) == PUT_OK);
    assert_int_equal(put(&a, "Q", false), PUT_SERVICE_NOT_AVAILABLE);
}

static void own_records_use_the_reserve_but_not_all_of_it(void **state)
{
    store_retention_attach(a.f.s, &(struct retention_events){.deleted = ignore_deletion});
    fill(&a, "A", 20, NULL);
    fill_without_force();
    use_reserve();
    assert_in_range(usage(), 93, 94);
    a.f.conf.fileReservedTime = a.f.s->conf.fileReservedTime = 0;
    use_reserve();
    assert_in_range(usage(), 96, 97);
    store_retention_answer(a.f.s, INT64_MAX);
    clean();
    assert_int_equal(put(&a, "Q", false), PUT_OK);
}

/* As on a replica, which takes all that its master sends. */
static void the_log_never_takes_the_last_of_the_disk(void **state)
{
    fill(&a, "Q", 2, NULL);
    while (put(&a, "A", false) == PUT_OK)
        continue;
    assert_in_range(usage(), 96, 97);
    clean();
    assert_int_equal(put(&a, "A", false), PUT_OK);
    assert_int_equal(begin_of(&a, "Q"), 0);
}

/* Otherwise nothing could go until the backlog is read. */
static void a_small_disk_keeps_the_space_to_copy_a_file_of_unread_messages(void **state)
{
    fs_sim_space(disk, 20L * FIXTURE_SEGMENT);
    fill(&a, "Q", 2, NULL);
    while (put(&a, "A", false) == PUT_OK)
        continue;
    clean();
    assert_int_equal(put(&a, "A", false), PUT_OK);
    assert_int_equal(begin_of(&a, "Q"), 0);
}

static void without_space_for_its_copies_a_file_stays(void **state)
{
    fill(&a, "Q", 2, NULL);
    fill(&a, "A", 30, NULL);
    fs_sim_space(disk, fs_sim_used(disk) + FIXTURE_SEGMENT / 2);
    clean();
    clock_forward(11000);
    keep_sending(&a, "A");
    assert_int_equal(clog_min(a.f.s->log), 0);
    fs_sim_space(disk, fs_sim_used(disk) + 2L * FIXTURE_SEGMENT);
    keep_sending(&a, "A");
    assert_true(begin_of(&a, "Q") == 0 && usage() <= 89);
}

static void the_broker_is_asked_before_room_is_lacking(void **state)
{
    store_retention_attach(a.f.s, &(struct retention_events){.deleted = ignore_deletion});
    fill(&a, "A", 36, NULL);
    clean();
    assert_true(usage() <= 85 && store_retention_question(a.f.s) > FIXTURE_SEGMENT);
    store_retention_answer(a.f.s, 20L * FIXTURE_SEGMENT);
    fill(&a, "A", 15, NULL);
    assert_in_range(usage(), 83, 85);
}

static void storing_anew_is_no_reason_to_store_more_anew(void **state)
{
    static const char body[BODY - 100];
    char properties[100];
    snprintf(properties, sizeof properties, "REAL_TOPIC\1F\2TIMER_OUT_MS\1%lld\2", (long long)now_ms + HOUR);
    store_retention_attach(a.f.s, &(struct retention_events){.deleted = ignore_deletion});
    while (usage() < 80) {
        struct store_msg msg = fixture_msg(a.f.s, TIMER_TOPIC, 0, str_make(body, sizeof body), str_from(properties));
        assert_int_equal(store_put(a.f.s, &msg, NULL), PUT_OK);
        preparer_step(a.f.s);
    }
    store_retention_answer(a.f.s, 6L * FIXTURE_SEGMENT);
    clean();
    assert_true(store_retention_is_urgent(a.f.s));
    assert_int_equal(store_retention_question(a.f.s), 0);
}

/* ---- replicas ---- */

static int read_other(void *arg, struct str name, int64_t at, void *to, size_t n, struct err *err)
{
    struct buf piece = {0};
    int r = retained_export(((struct member *)arg)->r, name, at, n, &piece, err);
    if (r == 0)
        memcpy(to, piece.data, n);
    buf_free(&piece);
    return r;
}

static int fetch(struct member *m, struct member *from)
{
    struct buf list = {0};
    struct err err;
    assert_int_equal(retained_export(from->r, STR_NULL, 0, 0, &list, &err), 0);
    int n = retained_fetch(m->r, buf_str(&list), read_other, from, &err);
    buf_free(&list);
    return n;
}

static void a_part_is_replaced_only_by_one_with_all_its_held_messages(void **state)
{
    struct buf list = {0};
    struct err err;
    fill(&a, "B", 1, "Read");
    fill(&b, "B", 1, "Read");
    /* So a's part is the smaller one, and has a message that b's lacks. */
    const struct floor_rule hides = {1, .expired_ms = now_ms, .log_end = INT64_MAX};
    assert_true(store_floor_update(a.f.s, queue(&a, "B"), &hides, true));
    assert_true(store_floor_update(b.f.s, queue(&b, "Read"), &hides, true));
    for (int i = 0; i < FILES; i++)
        fill(i % 2 ? &a : &b, "A", 1, NULL);
    assert_int_equal(fetch(&a, &b) + fetch(&b, &a), 0);
    assert_int_equal(begin_of(&a, "Read") + begin_of(&b, "B"), 0);
    a.read = 1;
    clean();
    assert_int_equal(fetch(&a, &b), 1); /* although the disk is at its limit */
    assert_int_equal(fetch(&a, &b), 0);
    /* An older release goes by this number. */
    assert_int_equal(retained_export(b.r, STR_NULL, 0, 0, &list, &err), 0);
    assert_true(str_starts(buf_str(&list), STR_LIT("0 ")));
    buf_free(&list);
}

static void a_replica_without_room_for_unread_messages_does_not_skip_them(void **state)
{
    struct err err;
    fill(&a, "Q", 2, NULL);
    hours_later(73);
    close_member(&b);
    assert_int_equal(store_begin_at(&b.f.conf, b.f.fs, clog_min(a.f.s->log), &err), 0);
    open_member(&b);
    other_file(89);
    assert_true(fetch(&b, &a) < 0 && retained_is_awaited(b.r));
    other_file(0);
    assert_true(fetch(&b, &a) > 0 && !retained_is_awaited(b.r));
}

/* ---- light message queues ---- */

static void dispatch(const char *parent, const char *names, int n)
{
    char properties[100];
    snprintf(properties, sizeof properties, "INNER_MULTI_DISPATCH\1%s\2", names);
    struct store_msg msg = fixture_msg(a.f.s, parent, 0, STR_LIT("body"), str_from(properties));
    fs_sim_clock(disk, ++now_ms);
    while (n--)
        assert_int_equal(store_put(a.f.s, &msg, NULL), PUT_OK);
}

static void a_light_queue_keeps_the_copies_of_a_parent_that_is_read(void **state)
{
    a.read = 5;
    dispatch("Read", "%LMQ%x,%LMQ%y,%LMQ%x", 5);
    fill(&a, "Gone", 1, NULL);
    fill(&a, "A", FILES, NULL);
    assert_true(store_delete_topic(a.f.s, STR_LIT("Gone")));
    retained_purge(a.r);
    clean(); /* rewrites the part */
    assert_in_range(retained_bytes(a.r), 1, BODY);
    assert_int_equal(cq_log_min(queue(&a, "%LMQ%x")), 5);
    assert_int_equal(begin_of(&a, "%LMQ%x") + begin_of(&a, "%LMQ%y"), 0);
    assert_true(store_delete_topic(a.f.s, STR_LIT("%LMQ%x")) && store_delete_topic(a.f.s, STR_LIT("%LMQ%y")));
    fill(&a, "F", 39, NULL); /* so even small topics give up their read copies */
    assert_int_equal(cq_min(queue(&a, "Read")), 5);
    for (int hours = 0; hours <= 73; hours += 73) {
        clock_forward((int64_t)hours * HOUR);
        fs_sim_clock(disk, now_ms += (int64_t)hours * HOUR + 1);
        clean();
        assert_true(store_delete_topic(a.f.s, STR_LIT("Gone")));
        clean();
        assert_int_equal(catalogue_deleted_at(a.r->t->catalogue, STR_LIT("%LMQ%x")) < 0, hours > 0);
    }
}

static enum read_verdict copy_from(void *member, const struct retained_range *r)
{
    struct err err;
    assert_int_equal(read_other(member, r->name, r->at, r->copy, r->size, &err), 0);
    return r->take(r->arg, r->copy) ? READ_FOUND : READ_DAMAGED;
}

static void damage_first_record(struct member *m)
{
    char path[FS_PATH_SIZE];
    struct part *p = catalogue_next_log(m->r->t->catalogue, 0);
    assert_int_equal(fs_path(path, "%s/log/%s", m->r->t->dir, p->name), 0);
    int fd = m->f.fs->open(m->f.fs, path, FS_WRITE);
    assert_int_equal(fs_write_all(m->f.fs, fd, "?", 1, p->footer.queues[0].at + MSG_POS_MAGIC), 0);
    m->f.fs->close(m->f.fs, fd);
    part_release(p);
}

static void a_new_replica_gets_lite_topics_but_not_deleted_ones(void **state)
{
    struct err err;
    dispatch("P", "%LMQ%$P$x", 3);
    dispatch("P", "%LMQ%$P$y,%LMQ%$P$z", 3);
    assert_true(store_delete_topic(a.f.s, STR_LIT("%LMQ%$P$y")) && store_delete_topic(a.f.s, STR_LIT("%LMQ%$P$z")));
    dispatch("P", "%LMQ%$P$z", 1);
    fill(&a, "A", FILES, NULL);
    fs_sim_space(disk, 1 << 30);
    close_member(&b);
    assert_int_equal(store_begin_at(&b.f.conf, b.f.fs, clog_min(a.f.s->log), &err), 0);
    open_member(&b);
    assert_int_equal(fetch(&b, &a), 1);
    close_member(&b);
    open_member(&b);
    assert_int_equal(retained_digest(a.r), retained_digest(b.r));
    assert_int_equal(cq_max(queue(&b, "%LMQ%$P$x")), 3);
    assert_int_equal(cq_max(queue(&b, "%LMQ%$P$y")), 0);
    assert_int_equal(cq_max(queue(&b, "%LMQ%$P$z")), 1);
    damage_first_record(&b);
    retained_on_damage(b.r, copy_from, &a);
    assert_int_equal(begin_of(&b, "%LMQ%$P$x") + begin_of(&b, "%LMQ%$P$z"), 0);
}

static void a_message_without_a_lite_topic_stays_unread(void **state)
{
    fill(&a, "A", 2, "P");
    fill(&a, "A", 1, NULL);
    dispatch("P", "%LMQ%$P$x", 1);
    fill(&a, "A", FILES, NULL);
    assert_true(store_delete_topic(a.f.s, STR_LIT("%LMQ%$P$x")));
    clean();
    assert_int_equal(begin_of(&a, "P"), 0);
}

static void a_lite_topic_waits_for_a_missing_part(void **state)
{
    char path[FS_PATH_SIZE];
    dispatch("P", "%LMQ%$P$x", 1);
    fill(&a, "A", FILES, NULL);
    struct part *p = catalogue_next_log(a.r->t->catalogue, 0);
    assert_int_equal(fs_path(path, "/a/retained/log/%s", p->name), 0);
    part_release(p);
    close_member(&a);
    assert_int_equal(a.f.fs->rename(a.f.fs, path, "/a/retained/log/aside"), 0);
    open_member(&a);
    clean();
    assert_int_equal(cq_min(queue(&a, "%LMQ%$P$x")), 0);
    assert_int_equal(a.f.fs->rename(a.f.fs, "/a/retained/log/aside", path), 0);
    clean();
    assert_int_equal(begin_of(&a, "%LMQ%$P$x"), 0);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(the_oldest_file_of_any_store_goes_and_no_more),
        TEST(space_that_is_released_late_is_not_freed_twice),
        TEST(an_unread_flood_is_refused_and_loses_nothing),
        TEST(sends_resume_as_the_backlog_drains),
        TEST(read_messages_go_before_a_topic_is_refused),
        TEST(a_flood_with_a_retention_leaves_room_too),
        TEST(the_room_of_a_replica_counts_for_some_seconds),
        TEST(dead_letters_count_for_their_topic_also_as_copies),
        TEST(only_read_messages_expire),
        TEST(a_file_waits_until_it_is_known_what_is_read),
        TEST(a_reset_during_the_copy_keeps_its_messages),
        TEST(messages_without_a_group_stay_while_there_is_room),
        TEST(read_copies_go_when_room_is_lacking),
        TEST(a_store_without_offsets_deletes_nothing),
        TEST(small_topics_keep_their_read_messages_longest),
        TEST(thousands_of_small_topics_are_not_all_copied),
        TEST(a_longer_life_of_the_log_does_not_give_up_promised_messages),
        TEST(other_files_cost_no_held_message_of_a_small_store),
        TEST(a_tiny_topic_is_not_given_up_for_nothing),
        TEST(unread_messages_stay_when_everybody_is_refused),
        TEST(a_flood_is_refused_within_the_share_of_its_store),
        TEST(a_small_disk_is_cleaned_while_a_copy_still_fits),
        TEST(without_force_a_purge_makes_room),
        TEST(own_records_use_the_reserve_but_not_all_of_it),
        TEST(the_log_never_takes_the_last_of_the_disk),
        TEST(a_small_disk_keeps_the_space_to_copy_a_file_of_unread_messages),
        TEST(without_space_for_its_copies_a_file_stays),
        TEST(the_broker_is_asked_before_room_is_lacking),
        TEST(storing_anew_is_no_reason_to_store_more_anew),
        TEST(a_part_is_replaced_only_by_one_with_all_its_held_messages),
        TEST(a_replica_without_room_for_unread_messages_does_not_skip_them),
        TEST(a_light_queue_keeps_the_copies_of_a_parent_that_is_read),
        TEST(a_new_replica_gets_lite_topics_but_not_deleted_ones),
        TEST(a_message_without_a_lite_topic_stays_unread),
        TEST(a_lite_topic_waits_for_a_missing_part),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
