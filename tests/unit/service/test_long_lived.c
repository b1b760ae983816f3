/* Which topics of a broker outlive its log, and what becomes of them when tiered storage is switched on. */
#include "broker/ha/long_lived.h"

#include <errno.h>

#include "broker/admin/replica_data.h"
#include "broker/admin/topic_admin.h"
#include "broker/admin/topic_deletion.h"
#include "broker/admin/trash_admin.h"
#include "broker/broker_int.h"
#include "broker/group/subscription_group.h"
#include "broker/ha/trash_copies.h"
#include "broker/offset/consumer_offset.h"
#include "store/deletion.h"
#include "store/queue/consumequeue.h"
#include "store/replica.h"
#include "store/undelete.h"
#include "tier/retained.h"
#include "tier/tier.h"

#include "unit/service/bare_broker.h"

enum { HOUR_MS = 3600 * 1000, MESSAGES = 5 };

static int setup(void **state)
{
    bare_start((const char *const[]){"fileReservedTime", "0", "deleteCommitLogFilesInterval", "0",
                                     "cleanFileForciblyEnable", "false", NULL});
    return 0;
}

static void restart(void)
{
    bare_close();
    bare_open();
}

/* applied NULL: an older release has set the attribute. */
static void make_topic(const char *name, const char *hours, const char *applied)
{
    struct kv_pair attributes[] = {{STR_LIT("reserve.time"), str_from(hours)},
                                   {STR_LIT("reserve.applied"), str_from(applied)}};
    struct topic_config c = {.name = str_from(name), .read_queue_nums = 1, .write_queue_nums = 1, .perm = 6};
    struct err err;
    c.attributes = attributes;
    c.attribute_count = applied ? 2 : 1;
    assert_true(topic_put_many(bare.b->topics, &c, 1, &err) >= 0);
}

static void put(const char *topic)
{
    for (int i = 0; i < MESSAGES; i++)
        bare_put(bare_topic(topic), topic, "");
}

static void read_to(const char *group, const char *topic, int64_t offset)
{
    assert_non_null(group_find(bare.b->groups, str_from(group)));
    offset_commit(bare.b->offsets, str_from(group), str_from(topic), 0, offset);
}

static void read_all(const char *group, const char *topic)
{
    read_to(group, topic, cq_next(store_queue(bare.b->store, str_from(topic), 0, true)));
}

/* Returns the log offset in front of which the messages so far are. */
static int64_t fill(void)
{
    static char body[300000];
    int64_t end = store_log_end(bare.b->store);
    memset(body, 'x', sizeof body - 1);
    for (int i = 0; i < 4; i++)
        bare_put(bare_topic("Filler"), body, "");
    read_all("reader", "Filler");
    return end;
}

static bool has_expired(int64_t end)
{
    store_clean_now(bare.b->store);
    usleep(20000);
    return store_log_begin(bare.b->store) >= end &&
           cq_log_min(store_queue(bare.b->store, STR_LIT("Filler"), 0, true)) > 0;
}

static void expire_log(void)
{
    int64_t end = fill();
    TURN_UNTIL(has_expired(end));
    assert_true(has_expired(end));
}

static bool is_answered(const char *topic, int64_t offset, struct get_result *r)
{
    struct store *s = bare.b->store;
    store_get(s, store_queue(s, str_from(topic), 0, true), offset, 32, 1 << 20, NULL, NULL, true, r);
    store_release(s, r);
    return r->status != GET_COLD;
}

/* Waits as a consumer does: after a start the floor has to be found first. */
static struct get_result read_at(const char *topic, int64_t offset)
{
    struct get_result r;
    TURN_UNTIL(is_answered(topic, offset, &r));
    return r;
}

static struct get_result first_of(const char *topic)
{
    return read_at(topic, 0);
}

static void only_an_applied_time_counts(void **state)
{
    make_topic("Audit", "100", "100");
    make_topic("Before", "100", NULL);
    put("Audit");
    put("Before");
    read_all("reader", "Audit");
    read_all("reader", "Before");
    put("%DLQ%shop");
    restart();
    expire_log();
    assert_int_equal(first_of("Audit").count, MESSAGES);
    assert_int_equal(first_of("%DLQ%shop").count, MESSAGES);
    assert_int_equal(first_of("Before").gap.why, READ_EXPIRED);
    assert_int_equal(long_lived_ms(bare.b, STR_LIT("Audit")), 100L * HOUR_MS);
}

/* Returns how many messages a consumer gets until there is a hole or the end. */
static int64_t readable(const char *topic)
{
    int64_t n = 0;
    for (uint32_t more; (more = read_at(topic, n).count) > 0;)
        n += more;
    return n;
}

static void delete_topic(const char *topic)
{
    struct refusal no;
    const struct str name = str_from(topic);
    assert_true(topics_delete(bare.b, &name, 1, &no));
}

/* Returns that of the last deletion. */
static struct trash_item item_of(const char *topic)
{
    const struct trash trash = store_trash(bare.b->store);
    struct trash_item *items, found = {0};
    size_t n;
    assert_int_equal(trash_list(&trash, &items, &n), 0);
    for (size_t i = 0; i < n; i++)
        if (strcmp(items[i].label.topic, topic) == 0 && items[i].label.log_offset >= found.label.log_offset)
            found = items[i];
    free(items);
    return found;
}

static void restore(const char *topic, const char *as)
{
    struct refusal no;
    struct buf response = {0};
    struct jw w = jw_to(&response);
    const struct trash_item item = item_of(topic);
    if (!trash_restore_topic(bare.b, &bare_caller, str_from(item.id), str_from(as), &w, &no))
        fail_msg("%s", no.text);
    buf_free(&response);
}

static void read_retries_live_as_long_as_their_topic(void **state)
{
    static const char *const kept[] = {"%RETRY%pulls", "%RETRY%my_pops_Audit", "%RETRY%pops+Audit"};
    static const char *const gone[] = {"%RETRY%others", "%RETRY%pops_Plain"};
    make_topic("Audit", "100", "100");
    put("Audit");
    put("Plain");
    offset_commit(bare.b->offsets, STR_LIT("pulls"), STR_LIT("Audit"), 0, MESSAGES);
    offset_commit(bare.b->offsets, STR_LIT("others"), STR_LIT("Plain"), 0, MESSAGES);
    for (size_t i = 0; i < 3; i++)
        put(kept[i]);
    for (size_t i = 0; i < 2; i++)
        put(gone[i]);
    read_all("pulls", kept[0]);
    read_all("my_pops", kept[1]);
    read_all("pops", kept[2]);
    read_all("others", gone[0]);
    read_all("pops", gone[1]);
    expire_log();
    restart();
    for (size_t i = 0; i < 3; i++)
        assert_int_equal(readable(kept[i]), MESSAGES);
    for (size_t i = 0; i < 2; i++)
        assert_int_equal(first_of(gone[i]).gap.why, READ_EXPIRED);
}

static void set_time(const char *topic, const char *key, const char *value)
{
    struct refusal no;
    struct kv_pair attribute = {str_from(key), str_from(value)};
    const struct topic_config c = {str_from(topic), 1, 1, 6, .attributes = &attribute, .attribute_count = 1};
    assert_true(topics_update(bare.b, &bare_caller, &c, 1, &no));
}

static bool is_hidden(const char *topic)
{
    store_clean_now(bare.b->store);
    usleep(20000);
    return cq_stored_min(store_queue(bare.b->store, str_from(topic), 0, true)) == MESSAGES;
}

static void only_read_messages_expire_unless_the_topic_has_a_retention(void **state)
{
    put("Orders");
    put("Nobody");
    read_to("slow", "Orders", 2);
    read_all("quick", "Orders");
    expire_log();
    restart();
    assert_int_equal(first_of("Orders").gap.to, 2);
    assert_int_equal(read_at("Orders", 2).count, MESSAGES - 2);
    assert_int_equal(readable("Nobody"), MESSAGES);
    read_all("slow", "Orders");
    TURN_UNTIL(is_hidden("Orders"));
    assert_true(is_hidden("Orders"));
    set_time("Nobody", "+expire.after", "1");
    TURN_UNTIL(is_hidden("Nobody"));
    assert_true(is_hidden("Nobody"));
}

static void unread_messages_come_back_from_the_trash(void **state)
{
    put("Orders");
    read_to("slow", "Orders", 0);
    delete_topic("Orders");
    expire_log();
    restore("Orders", "");
    assert_int_equal(readable("Orders"), MESSAGES);
}

/* The first read after the change may have to wait, but is not told that the messages have expired. */
static void a_longer_time_acts_at_once(void **state)
{
    set_time("Audit", "+reserve.time", "100");
    put("Audit");
    put("%RETRY%pops_Audit");
    read_all("pops", "%RETRY%pops_Audit");
    expire_log();
    put("Audit");
    set_time("Audit", "+expire.after", "1");
    TURN_UNTIL(cq_floor(store_queue(bare.b->store, STR_LIT("Audit"), 0, true)) == 2 * MESSAGES);
    TURN_UNTIL(is_hidden("Audit") && is_hidden("%RETRY%pops_Audit"));
    assert_true(is_hidden("Audit") && is_hidden("%RETRY%pops_Audit"));
    set_time("Audit", "-expire.after", "");
    assert_int_equal(readable("%RETRY%pops_Audit"), MESSAGES);
    assert_int_equal(readable("Audit"), 2 * MESSAGES);
}

static void the_log_expires_and_the_trash_loses_nothing(void **state)
{
    static const char *const all[] = {"Audit", "%DLQ%shop", "%RETRY%pops_Audit", "%RETRY%pulls"};
    make_topic("Audit", "100", "100");
    for (size_t i = 0; i < 4; i++)
        put(all[i]);
    offset_commit(bare.b->offsets, STR_LIT("pulls"), STR_LIT("Audit"), 0, MESSAGES);
    offset_commit(bare.b->offsets, STR_LIT("pops"), STR_LIT("Audit"), 0, MESSAGES);
    fill();
    put("Audit");
    delete_topic("Audit");
    restart();
    delete_topic("%DLQ%shop");
    expire_log();
    restart();
    assert_int_equal(readable("Audit") + readable("%DLQ%shop"), 0);
    restore("%DLQ%shop", "Copy");
    assert_int_equal(readable("Copy"), MESSAGES);
    restore("%DLQ%shop", "");
    restore("Audit", "");
    restart();
    for (size_t i = 0; i < 4; i++)
        assert_int_equal(readable(all[i]), i ? MESSAGES : 2 * MESSAGES);
}

static void nothing_is_saved_for_an_emptied_trash(void **state)
{
    const struct trash trash = store_trash(bare.b->store);
    put("%DLQ%shop");
    delete_topic("%DLQ%shop");
    const struct trash_item item = item_of("%DLQ%shop");
    assert_int_equal(trash_remove(&trash, item.id), 0);
    expire_log();
    assert_int_equal(retained_bytes(bare.b->retained), 0);
}

static void a_name_that_is_used_again_has_both_topics(void **state)
{
    put("%DLQ%shop");
    delete_topic("%DLQ%shop");
    fill();
    put("%DLQ%shop");
    put("%DLQ%shop");
    expire_log();
    restore("%DLQ%shop", "Copy");
    assert_int_equal(readable("Copy"), MESSAGES);
    assert_int_equal(readable("%DLQ%shop"), 2 * MESSAGES);
}

static void a_file_with_both_topics_waits_for_the_trash(void **state)
{
    const struct trash trash = store_trash(bare.b->store);
    put("%DLQ%shop");
    delete_topic("%DLQ%shop");
    put("%DLQ%shop");
    int64_t end = fill();
    for (int64_t until = clock_mono_ms() + 2500; clock_mono_ms() < until;)
        assert_false(has_expired(end));
    const struct trash_item item = item_of("%DLQ%shop");
    assert_int_equal(trash_remove(&trash, item.id), 0);
    TURN_UNTIL(has_expired(end));
    assert_true(has_expired(end));
}

/* What a replica has sent to a new one. */
static struct former {
    struct buf list, files[8];
    char names[8][FS_PATH_SIZE];
    size_t n;
    int64_t digest;
} former;

static void clear_former(void)
{
    buf_free(&former.list);
    for (size_t i = 0; i < former.n; i++)
        buf_free(&former.files[i]);
    former = (struct former){0};
}

static void export(struct str name, struct buf *out)
{
    struct refusal no;
    if (!replica_retained(bare.b, &bare_caller, name, 0, out, &no))
        fail_msg("%s", no.text);
}

static void export_file(struct str name)
{
    assert_int_equal(fs_path(former.names[former.n], "%.*s", STR_ARG(name)), 0);
    export(name, &former.files[former.n++]);
}

static void export_all(const char *topic)
{
    const struct trash_item item = item_of(topic);
    clear_former();
    former.digest = trash_copies_digest(bare.b);
    export(STR_NULL, &former.list);
    for (struct str rest = buf_str(&former.list), line, word; str_split(&rest, '\n', &line) && line.len;)
        if (str_split(&line, ' ', &word) && str_split(&line, ' ', &word))
            export_file(line);
    if (item.id[0])
        export_file(str_from(item.id));
}

static int read_former(void *arg, struct str name, int64_t at, void *to, size_t n, struct err *err)
{
    for (size_t i = 0; i < former.n; i++)
        if (str_eqz(name, former.names[i]) && (size_t)at + n <= former.files[i].len) {
            memcpy(to, former.files[i].data + at, n);
            return 0;
        }
    return err_set(err, ENOENT, "there is no %.*s", STR_ARG(name));
}

static void fetch_all(void)
{
    struct err err;
    if (trash_copies_fetch(bare.b, buf_str(&former.list), read_former, NULL, &err) < 0)
        fail_msg("%s", err.text);
}

/* Leaves the log and the tables, which is all that replication brings. */
static void become_new_replica(void)
{
    static const char *const lost[] = {TRASH_FOLDER, RETAINED_FOLDER, "config/deletions", "consumequeue"};
    char path[FS_PATH_SIZE];
    bare_close();
    for (size_t i = 0; i < sizeof lost / sizeof lost[0]; i++)
        assert_true(fs_path(path, "%s/%s", bare.dir.path, lost[i]) == 0 && fs_remove_tree(fs_real(), path) == 0);
    bare_open();
}

static int forget_former(void **state)
{
    clear_former();
    return bare_teardown(state);
}

static void fill_audit(void)
{
    make_topic("Audit", "100", "100");
    put("Audit");
    offset_commit(bare.b->offsets, STR_LIT("pulls"), STR_LIT("Audit"), 0, 2);
}

static void expect_audit_comes_back(void)
{
    assert_int_equal(readable("Audit"), 0);
    restore("Audit", "");
    assert_int_equal(readable("Audit"), MESSAGES);
    assert_int_equal(long_lived_ms(bare.b, STR_LIT("Audit")), 100L * HOUR_MS);
    assert_int_equal(offset_query(bare.b->offsets, STR_LIT("pulls"), STR_LIT("Audit"), 0), 2);
}

static void a_new_replica_gets_a_deleted_topic_whose_record_has_expired(void **state)
{
    fill_audit();
    delete_topic("Audit");
    expire_log();
    for (int machine = 0; machine < 2; machine++) {
        export_all("Audit");
        become_new_replica();
        assert_int_not_equal(trash_copies_digest(bare.b), former.digest);
        fetch_all();
        restart();
        assert_int_equal(trash_copies_digest(bare.b), former.digest);
    }
    expect_audit_comes_back();
    fetch_all(); /* from a replica that is behind */
    restart();
    assert_int_equal(readable("Audit"), MESSAGES);
}

/* As a replica reads it: when the table no longer has the topic. */
static void a_new_replica_completes_the_item_of_a_record(void **state)
{
    fill_audit();
    expire_log();
    delete_topic("Audit");
    const struct trash_item item = item_of("Audit");
    export_all("Audit");
    become_new_replica();
    const struct trash trash = store_trash(bare.b->store);
    assert_int_equal(trash_write(&trash, &item.label, STR_LIT("{}"), "topic.json"), 0);
    fetch_all();
    expect_audit_comes_back();
}

static void a_copied_item_leaves_a_new_topic_of_its_name_alone(void **state)
{
    fill_audit();
    delete_topic("Audit");
    fill();
    fill_audit();
    put("Audit");
    expire_log();
    export_all("Audit");
    become_new_replica();
    offset_commit(bare.b->offsets, STR_LIT("pulls"), STR_LIT("Audit"), 0, 2); /* as from the master */
    fetch_all();
    assert_int_equal(offset_query(bare.b->offsets, STR_LIT("pulls"), STR_LIT("Audit"), 0), 2);
    restart();
    assert_int_equal(readable("Audit"), 2 * MESSAGES);
    assert_int_equal(offset_query(bare.b->offsets, STR_LIT("pulls"), STR_LIT("Audit"), 0), 2);
    restore("Audit", "Copy");
    assert_int_equal(readable("Copy"), MESSAGES);
}

static void copy_folder(const char *from, const char *to)
{
    char command[4 * FS_PATH_SIZE];
    snprintf(command, sizeof command, "rm -rf %s && cp -a %s %s", to, from, to);
    assert_int_equal(system(command), 0);
}

/* The replica is away from before the restores until their records have expired. */
static void miss_restores(int times, bool ends_deleted)
{
    static const char *const stale[] = {TRASH_FOLDER, RETAINED_FOLDER, "config/deletions"};
    char own[FS_PATH_SIZE], kept[FS_PATH_SIZE];
    struct tmpdir away;
    struct err err;
    tmpdir_make(&away);
    fill_audit();
    delete_topic("Audit");
    expire_log();
    restart();
    for (int back = 0; back < 2; back++) {
        bare_close();
        for (size_t i = 0; i < sizeof stale / sizeof stale[0]; i++) {
            assert_true(fs_path(own, "%s/%s", bare.dir.path, stale[i]) == 0 &&
                        fs_path(kept, "%s/%zu", away.path, i) == 0);
            copy_folder(back ? kept : own, back ? own : kept);
        }
        if (back)
            break;
        bare_open();
        restore("Audit", "");
        for (int i = 1; i < times; i++) {
            usleep(2000); /* deletions differ by their times */
            delete_topic("Audit");
            restore("Audit", "");
        }
        usleep(2000);
        if (ends_deleted)
            delete_topic("Audit");
        expire_log();
        export_all("Audit");
    }
    assert_true(fs_path(own, "%s/consumequeue/Audit", bare.dir.path) == 0 && fs_remove_tree(fs_real(), own) == 0);
    tmpdir_remove(&away);
    bare_open();
    assert_true(store_deleted_at(bare.b->store, STR_LIT("Audit")) >= 0);
    assert_int_equal(trash_copies_fetch(bare.b, buf_str(&former.list), read_former, NULL, &err), -1);
    assert_int_equal(err.code, EAGAIN); /* so its queues are compared again before it counts as complete */
    fetch_all();
    if (ends_deleted)
        restore("Audit", "");
    TURN_UNTIL(item_of("Audit").id[0] == 0);
    assert_string_equal(item_of("Audit").id, "");
    assert_int_equal(readable("Audit"), MESSAGES);
    delete_topic("Audit");
    restore("Audit", "");
    restart();
    assert_int_equal(readable("Audit"), MESSAGES);
}

static void a_replica_learns_of_a_restore_that_it_has_missed(void **state)
{
    miss_restores(1, false);
}

static void a_replica_learns_of_two_restores_that_it_has_missed(void **state)
{
    miss_restores(2, false);
}

static void a_replica_learns_of_restores_before_a_later_deletion(void **state)
{
    miss_restores(2, true);
}

static void delete_audit_twice(void)
{
    fill_audit();
    delete_topic("Audit");
    fill();
    make_topic("Audit", "-1", "-1");
    put("Audit");
    delete_topic("Audit");
    expire_log();
}

static void a_restore_leaves_an_earlier_deletion_in_effect(void **state)
{
    delete_audit_twice();
    restore("Audit", "");
    assert_int_equal(readable("Audit"), MESSAGES);
    restart();
    assert_int_equal(readable("Audit"), MESSAGES);
    restore("Audit", "Copy");
    assert_int_equal(readable("Copy"), MESSAGES);
}

static void an_earlier_deletion_of_a_name_is_not_copied(void **state)
{
    delete_audit_twice();
    export_all("Audit");
    become_new_replica();
    fetch_all();
    restore("Audit", "");
    assert_int_equal(readable("Audit"), MESSAGES);
    assert_int_equal(long_lived_ms(bare.b, STR_LIT("Audit")), 0);
    assert_string_equal(item_of("Audit").id, "");
}

static void a_revoked_or_emptied_item_is_not_copied(void **state)
{
    const struct trash trash = store_trash(bare.b->store);
    fill_audit();
    delete_topic("Audit");
    expire_log();
    export_all("Audit");
    const struct trash_item item = item_of("Audit");
    assert_int_equal(trash_remove(&trash, item.id), 0);
    fetch_all();
    assert_string_equal(item_of("Audit").id, "");
    struct err err;
    assert_int_equal(store_revoke_deletion(bare.b->store, STR_LIT("Audit"), &err), 0);
    become_new_replica();
    fetch_all();
    assert_string_equal(item_of("Audit").id, "");
    assert_int_equal(store_deleted_at(bare.b->store, STR_LIT("Audit")), -1);
}

/* The disk of the trash has room, but the log is above its share. */
static void a_full_log_does_not_wait_for_the_trash(void **state)
{
    put("%DLQ%shop");
    delete_topic("%DLQ%shop");
    put("%DLQ%shop");
    int64_t end = fill();
    bare_close();
    bare.store_conf.replicasPerDiskPartition = INT32_MAX;
    bare.store_conf.cleanFileForciblyEnable = true;
    bare_open();
    TURN_UNTIL(has_expired(end));
    assert_true(has_expired(end));
}

static void tiered_storage_takes_the_parts_over(void **state)
{
    char folder[FS_PATH_SIZE], log_file[FS_PATH_SIZE], copy[FS_PATH_SIZE];
    struct tmpdir bucket;
    tmpdir_make(&bucket);
    make_topic("Audit", "100", "100");
    put("Audit");
    assert_int_equal(fs_path(log_file, "%s/commitlog/%020d", bare.dir.path, 0), 0);
    assert_int_equal(fs_path(copy, "%s/copy", bucket.path), 0);
    assert_int_equal(link(log_file, copy), 0);
    expire_log();
    bare_close();
    bare.conf.tieredStoreEnable = true;
    bare.conf.tieredStoreFilePath = strdup(bucket.path);
    bare.conf.tieredStoreGroupCommitTimeout = 10;
    bare_open();
    assert_int_equal(first_of("Audit").count, MESSAGES);
    assert_int_equal(fs_path(folder, "%s/retained", bare.dir.path), 0);
    TURN_UNTIL(!fs_exists(fs_real(), folder));
    assert_false(fs_exists(fs_real(), folder));
    assert_int_equal(first_of("Audit").count, MESSAGES);
    restart();
    assert_int_equal(first_of("Audit").count, MESSAGES);
    /* A replica that still has the log file takes the parts for those of its own log, and so may delete the file. */
    bare_close();
    assert_int_equal(rename(copy, log_file), 0);
    assert_int_equal(fs_path(folder, "%s/tier", bare.dir.path), 0);
    assert_int_equal(fs_remove_tree(fs_real(), folder), 0);
    bare_open();
    assert_int_equal(store_log_begin(bare.b->store), 0);
    TURN_UNTIL(has_expired(1));
    assert_true(has_expired(1));
    assert_int_equal(first_of("Audit").count, MESSAGES);
    bare_stop();
    tmpdir_remove(&bucket);
}

static void restart_with_bucket(bool enabled)
{
    bare_close();
    bare.conf.tieredStoreEnable = enabled;
    bare_open();
}

static bool is_saved(void)
{
    struct tier_stats st;
    tier_stats(bare.b->tier, &st);
    return st.saved_end == store_log_end(bare.b->store);
}

/* The bucket has the beginning of a log file, with all topics, and the folder has the long-lived ones of all of it. */
static void a_bucket_that_was_off_gets_what_it_lacks(void **state)
{
    char folder[FS_PATH_SIZE];
    struct tmpdir bucket;
    tmpdir_make(&bucket);
    bare.conf.tieredStoreFilePath = strdup(bucket.path);
    bare.conf.tieredStoreGroupCommitTimeout = 10;
    restart_with_bucket(true);
    make_topic("Audit", "100", "100");
    put("Audit");
    put("Plain");
    TURN_UNTIL(is_saved());
    restart_with_bucket(false);
    put("Audit");
    expire_log();
    restart_with_bucket(true);
    assert_int_equal(fs_path(folder, "%s/retained", bare.dir.path), 0);
    TURN_UNTIL(!fs_exists(fs_real(), folder));
    assert_false(fs_exists(fs_real(), folder));
    assert_int_equal(readable("Audit"), 2 * MESSAGES);
    assert_int_equal(readable("Plain"), MESSAGES);
    bare_stop();
    tmpdir_remove(&bucket);
}

/* Neither an earlier nor a later topic of the same name belongs in the copy. */
static void expect_copy_of_all_messages(void)
{
    struct refusal no;
    struct buf response = {0};
    struct jw w = jw_to(&response);
    struct trash_item *items;
    size_t n;
    for (int i = 0; i < 2; i++) {
        make_topic("Audit", "100", "100");
        put("Audit");
        expire_log();
        put("Audit");
        assert_true(topics_delete(bare.b, &STR_LIT("Audit"), 1, &no));
        if (i == 0) /* a file with both topics would wait for the trash */
            fill();
    }
    make_topic("Audit", "100", "100");
    put("Audit");
    const struct trash trash = store_trash(bare.b->store);
    assert_int_equal(trash_list(&trash, &items, &n), 0);
    assert_int_equal(n, 2);
    assert_true(trash_restore_topic(bare.b, &bare_caller, str_from(items[1].id), STR_LIT("Copy"), &w, &no));
    assert_int_equal(readable("Copy"), 2 * MESSAGES);
    assert_int_equal(long_lived_ms(bare.b, STR_LIT("Copy")), 100L * HOUR_MS);
    free(items);
    buf_free(&response);
}

static void a_copy_from_the_trash_has_retained_messages(void **state)
{
    expect_copy_of_all_messages();
}

static void a_copy_from_the_trash_has_tiered_messages(void **state)
{
    struct tmpdir bucket;
    tmpdir_make(&bucket);
    bare.conf.tieredStoreFilePath = strdup(bucket.path);
    bare.conf.tieredStoreGroupCommitTimeout = 10;
    restart_with_bucket(true);
    expect_copy_of_all_messages();
    bare_stop();
    tmpdir_remove(&bucket);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(only_an_applied_time_counts, setup, bare_teardown),
        cmocka_unit_test_setup_teardown(read_retries_live_as_long_as_their_topic, setup, bare_teardown),
        cmocka_unit_test_setup_teardown(only_read_messages_expire_unless_the_topic_has_a_retention, setup,
                                        bare_teardown),
        cmocka_unit_test_setup_teardown(unread_messages_come_back_from_the_trash, setup, bare_teardown),
        cmocka_unit_test_setup_teardown(a_longer_time_acts_at_once, setup, bare_teardown),
        cmocka_unit_test_setup_teardown(the_log_expires_and_the_trash_loses_nothing, setup, bare_teardown),
        cmocka_unit_test_setup_teardown(nothing_is_saved_for_an_emptied_trash, setup, bare_teardown),
        cmocka_unit_test_setup_teardown(a_name_that_is_used_again_has_both_topics, setup, bare_teardown),
        cmocka_unit_test_setup_teardown(a_file_with_both_topics_waits_for_the_trash, setup, bare_teardown),
        cmocka_unit_test_setup_teardown(a_new_replica_gets_a_deleted_topic_whose_record_has_expired, setup,
                                        forget_former),
        cmocka_unit_test_setup_teardown(a_new_replica_completes_the_item_of_a_record, setup, forget_former),
        cmocka_unit_test_setup_teardown(a_copied_item_leaves_a_new_topic_of_its_name_alone, setup, forget_former),
        cmocka_unit_test_setup_teardown(a_restore_leaves_an_earlier_deletion_in_effect, setup, forget_former),
        cmocka_unit_test_setup_teardown(an_earlier_deletion_of_a_name_is_not_copied, setup, forget_former),
        cmocka_unit_test_setup_teardown(a_replica_learns_of_a_restore_that_it_has_missed, setup, forget_former),
        cmocka_unit_test_setup_teardown(a_replica_learns_of_two_restores_that_it_has_missed, setup, forget_former),
        cmocka_unit_test_setup_teardown(a_replica_learns_of_restores_before_a_later_deletion, setup, forget_former),
        cmocka_unit_test_setup_teardown(a_revoked_or_emptied_item_is_not_copied, setup, forget_former),
        cmocka_unit_test_setup_teardown(a_full_log_does_not_wait_for_the_trash, setup, bare_teardown),
        cmocka_unit_test_setup_teardown(a_copy_from_the_trash_has_retained_messages, setup, bare_teardown),
        cmocka_unit_test_setup(a_copy_from_the_trash_has_tiered_messages, setup),
        cmocka_unit_test_setup(tiered_storage_takes_the_parts_over, setup),
        cmocka_unit_test_setup(a_bucket_that_was_off_gets_what_it_lacks, setup),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
