/*
 * Copying the log between replicas.
 *
 * The master returns ranges of its log as they are in the files (store_copy). The slave appends them byte for byte
 * (store_take): it splits them into records, checks each one, and appends all whole records of a file with one write.
 * Then it adds their queue entries and passes their keys to the indexer, as a send does; both were computed by the check.
 * So both logs have the same offsets.
 *
 * Possible failures:
 * - A record is damaged, or does not continue its queue: it is refused, and the records in front of it are kept. The
 *   slave requests it again.
 * - A record is not complete: it is left for the next call.
 * - Memory runs out between the write and the queue entries: the log is ahead of the queues, so the process stops. The
 *   next start adds the missing entries.
 * - The log has messages that the new master does not have: store_cut removes them before the store is opened. It first
 *   makes the store look crashed, so after an interrupted cut the next start still checks queues and index.
 */
#include "store/replica.h"

#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/log.h"
#include "message/message.h"
#include "message/topic_names.h"
#include "os/clock.h"
#include "store/deletion_int.h"
#include "store/queue_ends.h"
#include "store/read/early.h"
#include "store/trash.h"

enum {
    RUN_ENTRIES = 1024, /* once the checked records have this many queue entries, they are appended */
    /* Size of the hash table `newest`. One more record may add a light message queue for every 4 bytes of properties. */
    NEWEST = 16384,
    HEAD = 8, /* bytes of a record's size and magic */
    WARM_PIECE = 65536,
    LOG_NAME = 40,
};

/* ---- master ---- */

enum store_copy_status store_copy(struct store *s, int64_t offset, uint32_t max, bool warm, struct store_range *out)
{
    int64_t end = clog_max(s->log);
    bool closed;
    if (offset == end)
        return COPY_AT_END;
    if (offset > end || offset < clog_min(s->log))
        return COPY_GONE;
    if (!warm && !store_is_recent(s, offset))
        return COPY_COLD;
    struct log_segment *seg = clog_pin(s->log, offset, warm, &closed);
    if (seg == NULL)
        return closed ? COPY_COLD : COPY_GONE;
    int64_t len = (end < seg->base + seg->size ? end : seg->base + seg->size) - offset;
    assert(offset >= seg->base && len > 0);
    *out = (struct store_range){
        .segment = seg,
        .fd = seg->fd,
        .offset = offset - seg->base,
        .len = len < max ? (uint32_t)len : max,
        .map = seg->map + (offset - seg->base),
    };
    return COPY_FOUND;
}

void store_copy_warm(struct store *s, int64_t offset, uint32_t len)
{
    uint8_t page[WARM_PIECE];
    store_want(s, offset, len);
    for (int64_t at = offset; at < offset + len; at += WARM_PIECE)
        if (clog_read(s->log, at, page, WARM_PIECE) <= 0)
            return;
}

/* ---- slave ---- */

struct checked_entry {
    struct cq *q;
    struct store_entry e;
    size_t slot; /* of its queue in `newest` */
};

/* Records that are checked but not appended yet. The store keeps the memory for the next call. */
struct checked_run {
    struct checked_entry *entries;
    size_t n_entries, cap_entries;
    struct index_key_list keys;
    int64_t records, last_time;
    /* Hash table from queues to their newest entry. A slot is in use only if its entry exists and names that slot, so the
     * table never has to be cleared. */
    uint16_t newest[NEWEST];
};

struct replica_append {
    struct store *s;
    const uint8_t *data;
    size_t len, used; /* len: number of bytes received; used: how many of them are appended or skipped */
    int64_t at;       /* log offset of data[0] */
    struct checked_run *run;
    bool unlocked; /* the append lock was released since the run was checked */
};

void store_take_free(struct store *s)
{
    struct checked_run *run = s->append.checked;
    if (run == NULL)
        return;
    free(run->entries);
    index_key_list_free(&run->keys);
    free(run);
}

static int64_t pos(const struct replica_append *t, size_t n)
{
    return t->at + (int64_t)n;
}

/* Returns the newest entry of the queue in the run, or NULL. *slot: the queue's place in the hash table. */
static const struct store_entry *newest_of(const struct checked_run *run, const struct cq *q, size_t *slot)
{
    *slot = (size_t)((uintptr_t)q / sizeof(void *) * 0x9E3779B97F4A7C15u >> 32) % NEWEST;
    for (;; *slot = (*slot + 1) % NEWEST) {
        size_t i = run->newest[*slot];
        if (i >= run->n_entries || run->entries[i].slot != *slot)
            return NULL;
        if (run->entries[i].q == q)
            return &run->entries[i].e;
    }
}

/* Adds the entry to the run if it has the next offset of its queue. An offset of 0 is also right, because the topic can
 * have been deleted and created again. An empty queue may begin at any offset. */
static int check_entry(struct replica_append *t, struct cq *q, const struct store_entry *e, struct err *err)
{
    struct checked_run *run = t->run;
    size_t slot;
    const struct store_entry *last = newest_of(run, q, &slot);
    int64_t next = last ? last->queue_offset + last->messages : cq_end(q) > cq_first(q) ? cq_next(q) : -1;
    if (next >= 0 && e->queue_offset != next && e->queue_offset != 0 && !store_follows_batch(t->s, q, e->queue_offset))
        return err_set(err, EILSEQ,
                       "the message at offset %" PRId64 " has number %" PRId64
                       " in queue %.*s/%d, which continues with %" PRId64,
                       e->physical_offset, e->queue_offset, STR_ARG(cq_topic(q)), cq_id(q), next);
    if (run->n_entries + 1 == NEWEST)
        return err_set(err, EILSEQ, "the message at offset %" PRId64 " names too many queues", e->physical_offset);
    if (!ARRAY_ROOM(run->entries, &run->cap_entries, run->n_entries + 1))
        return err_set(err, ENOMEM, "out of memory for the master's log");
    run->newest[slot] = (uint16_t)run->n_entries;
    run->entries[run->n_entries++] = (struct checked_entry){q, *e, slot};
    return 0;
}

/* Empties a queue whose offsets begin at 0 again without the record of a deletion. Masters of Apache RocketMQ and of older
 * releases write none. A queue cannot have an offset twice, so the replica has no choice; its files go to the trash. */
static void begin_again(struct cq *q, const struct store_entry *e)
{
    LOG_LIMITED(LOG_WARN, "store",
                "queue %.*s/%d begins again at log offset %" PRId64 ", after %" PRId64
                " messages: the master has deleted its topic, or has lost the queue",
                STR_ARG(cq_topic(q)), cq_id(q), e->physical_offset, cq_next(q));
    cq_begin_again(q);
    if (cq_compacted(q))
        compaction_restart_queue(cq_compacted(q), e->physical_offset);
}

static int enter(struct replica_append *t, struct cq *q, const struct store_entry *e, struct err *err)
{
    struct store *s = t->s;
    /* The queue may have been deleted meanwhile: this brings it back. */
    if (t->unlocked)
        (void)cq_get(cq_is_batch(q) ? s->batches : s->queues, cq_topic(q), cq_id(q), true);
    if (e->queue_offset == 0 && cq_next(q) > 0) {
        pthread_mutex_unlock(&s->append.lock);
        begin_again(q, e);
        pthread_mutex_lock(&s->append.lock);
        t->unlocked = true;
    }
    int64_t end = e->physical_offset + e->size;
    if (!cq_enter(q, e) || (end > store_visible_end(s) && !pending_push(s, q, cq_end(q), end)))
        return err_set(err, ENOMEM, "out of memory for consume queue %.*s/%d", STR_ARG(cq_topic(q)), cq_id(q));
    uint64_t loops = end > store_visible_end(s) ? 0 : cq_publish(q, cq_end(q));
    if (loops && s->events.arrived)
        s->events.arrived(s->events.arg, q, loops);
    return 0;
}

/* Returns the topic for which a delayed, timed or half message waits; null for other records. */
static struct str later_topic(const struct msg *m)
{
    return topic_holds_waiting(m->topic) ? msg_property(m->properties, STR_LIT(MSG_PROP_REAL_TOPIC)) : STR_NULL;
}

/* Adds the record's entries to the run: one for each queue that it belongs to. */
static int check_queues(struct replica_append *t, const struct msg_view *v, struct str tags, struct err *err)
{
    struct store *s = t->s;
    struct store_multi multi;
    struct store_entry e;
    if (!store_is_queued(v->m.sys_flag))
        return 0;
    struct cq *q = store_queue(s, v->m.topic, v->m.queue_id, false);
    if (q == NULL && s->events.known_topic && !is_deletion_record(v) &&
        !s->events.known_topic(s->events.arg, v->m.topic))
        return err_set(err, ENOENT, "topic %.*s is not known", STR_ARG(v->m.topic));
    if (q == NULL && (q = store_queue(s, v->m.topic, v->m.queue_id, true)) == NULL)
        return err_set(err, ENOMEM, "out of memory for consume queue %.*s/%d", STR_ARG(v->m.topic), v->m.queue_id);
    store_own_entry(s, q, v, tags, &e);
    int r = check_entry(t, q, &e, err);
    if (r == 0 && store_multi_begin(s, q, v, &multi))
        while (r == 0 && store_multi_next(s, &multi, &q))
            r = q ? check_entry(t, q, &multi.e, err) : err_set(err, ENOMEM, "out of memory for consume queues");
    return r;
}

/* Checks a record before it is appended: it can have been damaged on the master's disk or during the transfer. Adds it to
 * the run. After a failure the run has the records before it, and no further one may be added. */
static int check_record(struct replica_append *t, const struct msg_view *v, int64_t offset, struct err *err)
{
    if (v->m.physical_offset != offset || !store_topic_ok(v->m.topic) || v->m.queue_offset < 0 ||
        !store_record_ok(t->s, v))
        return err_set(err, EILSEQ, "the message at offset %" PRId64 " is damaged", offset);
    /* The master may have created that topic for this message. As next master this replica would deliver it to nobody. */
    const struct str later = t->s->events.known_topic ? later_topic(&v->m) : STR_NULL;
    if (later.len && !t->s->events.known_topic(t->s->events.arg, later))
        return err_set(err, ENOENT, "topic %.*s is not known", STR_ARG(later));
    struct checked_run *run = t->run;
    const struct msg_keys k = msg_keys_of(v->m.properties);
    size_t entries = run->n_entries;
    int r = check_queues(t, v, k.tags, err);
    if (r == 0 && !indexer_hash(t->s, &run->keys, &v->m, &k))
        r = err_set(err, ENOMEM, "out of memory for the master's log");
    if (r) {
        run->n_entries = entries;
        return -1;
    }
    run->records++;
    run->last_time = v->m.store_time;
    return 0;
}

/* Appends the run, which ends at data[to]. */
static int append(struct replica_append *t, size_t to, bool roll, struct err *err)
{
    struct store *s = t->s;
    const struct checked_run *run = t->run;
    int64_t at = clog_max(s->log);
    assert(at == pos(t, t->used)); /* each record gets the offset that it has in the master's log */
    assert(to >= t->used && to <= t->len);
    disk_timer_begin(&s->disk.append, clock_mono_ms());
    int r = roll ? clog_ensure_next(s->log) : 0;
    if (r == 0)
        r = clog_append(s->log, t->data + t->used, to - t->used, roll);
    disk_timer_end(&s->disk.append, clock_mono_ms());
    if (r)
        return err_sys(err, -r, "cannot append to the commit log in %s", clog_dirs_text(s->log));
    assert(roll ? clog_max(s->log) > pos(t, to) : clog_max(s->log) == pos(t, to));
    /* The entries of a refused record must have left the run. */
    assert(run->n_entries == 0 || run->entries[run->n_entries - 1].e.physical_offset < pos(t, to));
    indexer_feed(s, &(struct index_appended){at, clog_max(s->log), run->records, run->keys.items, run->keys.count});
    for (size_t i = 0; i < run->n_entries; i++)
        if (enter(t, run->entries[i].q, &run->entries[i].e, err)) {
            /* The queues now lack entries of records that are in the log. Only a restart repairs that. */
            store_die_of(s, err->text);
            return -1;
        }
    if (run->records)
        s->append.last_time = run->last_time;
    stat_add(&s->stats.puts, run->records);
    stat_add(&s->stats.put_bytes, (int64_t)(to - t->used));
    t->used = to;
    return 0;
}

/* Returns whether the record has to be in its queue before the next one can be checked: a deletion empties queues, and a
 * batch in an ordinary queue leaves a gap (store_follows_batch). */
static bool changes_numbering(struct store *s, const struct msg_view *v)
{
    if (is_deletion_record(v))
        return true;
    if (!(v->m.sys_flag & MSG_FLAG_INNER_BATCH))
        return false;
    const struct cq *q = store_queue(s, v->m.topic, v->m.queue_id, false);
    return q && !cq_is_batch(q);
}

/* Appends a run whose last record, v, changes the numbering. */
static int append_to_change(struct replica_append *t, size_t to, const struct msg_view *v, struct err *err)
{
    if (append(t, to, false, err))
        return -1;
    if (is_deletion_record(v)) {
        pthread_mutex_unlock(&t->s->append.lock);
        deletions_take(t->s, v);
        pthread_mutex_lock(&t->s->append.lock);
    }
    return 0;
}

/* Checks and appends records up to the end of a log file. Returns 0: the rest of the data is not a whole record; 1:
 * call again for the data that follows; -1: error. */
static int take_file(struct replica_append *t, struct err *err)
{
    struct store *s = t->s;
    int64_t size = clog_segment_size(s->log), base = pos(t, t->used) - (pos(t, t->used) - clog_min(s->log)) % size;
    t->run->n_entries = t->run->keys.count = 0;
    t->run->records = 0;
    t->unlocked = false;
    for (size_t n = t->used;;) {
        struct msg_view v;
        int64_t rest = base + size - pos(t, n);
        size_t have = t->len - n;
        enum msg_decode_status st = have < HEAD ? MSG_INCOMPLETE : msg_decode(t->data + n, have, &v);
        if (st == MSG_INCOMPLETE && (have < HEAD || v.size <= rest - CLOG_TAIL_RESERVE))
            return append(t, n, false, err);
        if (st == MSG_BLANK && v.size == rest)
            return append(t, n, true, err) ? -1 : 1;
        if (t->run->n_entries >= RUN_ENTRIES)
            return append(t, n, false, err) ? -1 : 1;
        int bad = st != MSG_OK || v.size > rest - CLOG_TAIL_RESERVE
                      ? err_set(err, EILSEQ, "there is no message at offset %" PRId64, pos(t, n))
                      : check_record(t, &v, pos(t, n), err);
        if (bad) {
            struct err other;
            (void)append(t, n, false, &other); /* append the valid records before the bad one */
            return -1;
        }
        n += v.size;
        if (changes_numbering(s, &v))
            return append_to_change(t, n, &v, err) ? -1 : 1;
    }
}

/* Skips received data that the slave's log has already: the unused end of a file, which its own blank record covers. */
static void skip(struct replica_append *t)
{
    int64_t behind = clog_max(t->s->log) - pos(t, t->used);
    size_t left = t->len - t->used;
    t->used += behind < (int64_t)left ? (size_t)behind : left;
}

ssize_t store_take(struct store *s, int64_t offset, const uint8_t *data, size_t len, struct err *err)
{
    if (s->append.checked == NULL && (s->append.checked = calloc(1, sizeof *s->append.checked)) == NULL)
        return err_set(err, ENOMEM, "out of memory for the master's log");
    struct replica_append t = {.s = s, .data = data, .len = len, .at = offset, .run = s->append.checked};
    int r = 1;
    pthread_mutex_lock(&s->append.lock);
    if (offset > clog_max(s->log) || offset < clog_max(s->log) - clog_segment_size(s->log))
        r = err_set(err, EINVAL, "the log ends at offset %" PRId64 ", not at %" PRId64, clog_max(s->log), offset);
    atomic_store(&s->deletions->taking, clog_max(s->log) + 1);
    while (r == 1) {
        skip(&t);
        r = t.used < len ? take_file(&t, err) : 0;
    }
    assert(t.used == 0 || pos(&t, t.used) <= clog_max(s->log)); /* the caller drops the bytes that count as used */
    atomic_store(&s->deletions->taking, 0);
    pthread_mutex_unlock(&s->append.lock);
    if (s->sync_flush)
        store_want_flush(s);
    if (s->index)
        repeater_wake(&s->threads[STORE_INDEXER]);
    return r < 0 ? -1 : (ssize_t)t.used;
}

void store_take_sends(struct store *s)
{
    store_flag_clear(s, STORE_FENCED);
}

void store_refuse_sends(struct store *s)
{
    pthread_mutex_lock(&s->append.lock);
    store_flag_set(s, STORE_FENCED);
    pthread_mutex_unlock(&s->append.lock);
}

/* ---- hiding messages until they are replicated ---- */

int64_t store_confirmed(const struct store *s)
{
    return atomic_load(&s->confirmed);
}

int64_t store_confirmed_before_kill(const struct store *s)
{
    int64_t confirmed = s->lost_power ? 0 : s->confirmed_before_crash, end = store_log_end(s);
    return confirmed < end ? confirmed : end;
}

void store_confirm(struct store *s, int64_t offset)
{
    int64_t before = atomic_load_explicit(&s->confirmed, memory_order_relaxed);
    while (before == INT64_MAX || before < offset)
        if (atomic_compare_exchange_strong_explicit(&s->confirmed, &before, offset, memory_order_acq_rel,
                                                    memory_order_relaxed)) {
            store_publish(s);
            return;
        }
}

/* ---- before the store is opened ---- */

int store_claim(const struct store_conf *conf, const struct fs *fs, struct err *err)
{
    char path[FS_PATH_SIZE];
    int r = fs_mkdirs(fs, conf->storePathRootDir);
    if (r == 0)
        r = fs_path(path, "%s/lock", conf->storePathRootDir);
    int fd = r ? r : fs->open(fs, path, FS_WRITE | FS_CREATE);
    r = fd < 0 ? fd : fs->lock(fs, fd);
    if (r && fd >= 0)
        fs->close(fs, fd);
    if (r == -EAGAIN)
        return err_set(
            err, EAGAIN,
            "another broker is running on %s; stop it, or choose another directory (--data, storePathRootDir)",
            conf->storePathRootDir);
    return r ? err_sys(err, -r, "cannot lock the store in %s", conf->storePathRootDir) : fd;
}

static int open_log(struct commitlog **log, const struct store_conf *conf, const struct fs *fs, struct err *err)
{
    char path[FS_PATH_SIZE];
    int r = fs_path(path, "%s/commitlog", conf->storePathRootDir);
    if (r)
        return err_sys(err, -r, "cannot open the commit log in %s", conf->storePathRootDir);
    return clog_open(log, fs, conf->storePathCommitLog ? conf->storePathCommitLog : path,
                     conf->readOnlyCommitLogStorePaths, conf->mappedFileSizeCommitLog, 1, err);
}

/* Returns the name in the trash of a part of the log that begins at this offset. */
static const char *log_name(char out[LOG_NAME], int64_t offset)
{
    snprintf(out, LOG_NAME, TRASH_LOG "/%020" PRId64, offset);
    return out;
}

/* Moves all files that refer to offsets in the log to the trash, durably before the log goes. A store that has queues but no
 * log does not start, and a timer would report the messages of its old entries as lost. */
static int remove_derived(const struct trash *t, const struct trash_label *label, struct err *err)
{
    static const char *const names[] = {"checkpoint",   "consumequeue", "batchconsumequeue", "sharedqueues", "index",
                                        "indexsummary", "compaction",   "timerlog",          QUEUE_ENDS_FILE};
    char path[FS_PATH_SIZE];
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        int r = fs_path(path, "%s/%s", t->root, names[i]);
        if (r == 0)
            r = trash_move(t, label, path, names[i]);
        if (r)
            return err_sys(err, -r, "cannot move %s/%s to the trash", t->root, names[i]);
    }
    int r = t->fs->sync_dir(t->fs, t->root);
    return r ? err_sys(err, -r, "cannot sync %s", t->root) : 0;
}

/* Returns whether a file from this offset on has a record, or cannot be read. The last one may only have been prepared. */
static bool has_records_from(struct commitlog *log, int64_t offset)
{
    uint8_t head[HEAD], none[HEAD] = {0};
    for (int64_t at = clog_min(log); at < clog_max(log); at += clog_segment_size(log))
        if (at >= offset && (clog_read(log, at, head, HEAD) != HEAD || memcmp(head, none, HEAD) != 0))
            return true;
    return false;
}

/* Gives up the log if it is empty or ends before the offset; otherwise fails. */
static int remove_log(const struct store_conf *conf, const struct fs *fs, int64_t offset, struct err *err)
{
    struct commitlog *log;
    char path[FS_PATH_SIZE] = "", name[LOG_NAME];
    struct trash t = trash_of(conf, fs);
    int r = 0;
    if (open_log(&log, conf, fs, err))
        return -1;
    int64_t at = clog_min(log), end = clog_max(log);
    bool any = has_records_from(log, 0);
    if (trash_lacks_room(&t, clog_segment_size(log))) /* only an open store empties the trash, and it could not open */
        t.grace_ms = 0;
    struct trash_label label = trash_label(&t, TRASH_REPLICA, STR_NULL, at);
    if (has_records_from(log, offset))
        r = err_set(err, EEXIST, "the store in %s has messages", conf->storePathRootDir);
    else if (any || at > 0) /* an empty log may have the ends of queues */
        r = remove_derived(&t, &label, err);
    for (; r == 0 && at < end; at += clog_segment_size(log)) {
        clog_file_path(log, at, path, sizeof path);
        int e = any ? trash_move(&t, &label, path, log_name(name, at)) : fs->unlink(fs, path);
        r = e ? err_sys(err, -e, "cannot remove %s", path) : 0;
    }
    clog_close(log);
    return r;
}

int store_begin_at(const struct store_conf *conf, const struct fs *fs, int64_t offset, struct err *err)
{
    struct commitlog *log;
    assert(offset % conf->mappedFileSizeCommitLog == 0);
    int fd = store_claim(conf, fs, err), r = -1;
    if (fd < 0)
        return -1;
    store_early_remove(fs, conf->storePathRootDir);
    if (remove_log(conf, fs, offset, err) == 0 && open_log(&log, conf, fs, err) == 0) {
        r = clog_set_end(log, offset, offset, true, err);
        clog_close(log);
    }
    fs->close(fs, fd);
    return r;
}

static int64_t lower(int64_t mark, int64_t offset)
{
    return mark < offset ? mark : offset;
}

/* Makes the store look as if a power failure had removed the log behind the offset, so that the next start also cuts
 * queues, index and compaction logs. */
static int pretend_crash(const struct store_conf *conf, const struct fs *fs, int64_t offset, struct err *err)
{
    char checkpoint[FS_PATH_SIZE], abort_file[FS_PATH_SIZE], text[STORE_ABORT_TEXT];
    struct checkpoint c;
    int r = fs_path(checkpoint, "%s/checkpoint", conf->storePathRootDir);
    if (r == 0)
        r = fs_path(abort_file, "%s/abort", conf->storePathRootDir);
    if (r)
        return err_sys(err, -r, "cannot cut the store in %s", conf->storePathRootDir);
    if (checkpoint_read(&c, fs, checkpoint, err))
        return -1;
    c.log_mark = lower(c.log_mark, offset);
    c.queues_mark = lower(c.queues_mark, offset);
    c.index_mark = lower(c.index_mark, offset);
    if (c.have_marks && checkpoint_write(&c, fs, checkpoint, err))
        return -1;
    store_abort_text(text);
    r = fs_replace(fs, abort_file, text, strlen(text));
    return r ? err_sys(err, -r, "cannot write %s", abort_file) : 0;
}

static bool record_begins(struct commitlog *log, int64_t offset)
{
    uint8_t head[MSG_POS_SYS_FLAG];
    if (offset == clog_max(log))
        return true;
    if (offset < clog_min(log) || offset > clog_max(log))
        return false;
    /* At the unused end of a file there may be only the size and magic of a blank record. */
    ssize_t n = clog_read(log, offset, head, sizeof head);
    if (n < HEAD)
        return false;
    uint32_t magic = get_be32(head + MSG_POS_MAGIC);
    return get_be64(head) == 0 || magic == MSG_MAGIC_BLANK ||
           (n == sizeof head && (magic == MSG_MAGIC_V1 || magic == MSG_MAGIC_V2) &&
            (int64_t)get_be64(head + MSG_POS_PHYSICAL_OFFSET) == offset);
}

int store_keep_log_end(struct commitlog *log, const struct trash *t, int64_t offset, struct err *err)
{
    struct trash_label label = trash_label(t, TRASH_CUT, STR_NULL, offset);
    char path[FS_PATH_SIZE], name[LOG_NAME];
    int64_t size = clog_segment_size(log);
    for (int64_t at = offset, in; t->grace_ms > 0 && at < clog_max(log); at += size - in) {
        in = (at - clog_min(log)) % size;
        clog_file_path(log, at, path, sizeof path);
        int fd = t->fs->open(t->fs, path, FS_READ);
        int r = fd < 0 ? fd : trash_copy(t, &label, fd, in, size, log_name(name, at));
        if (fd >= 0)
            t->fs->close(t->fs, fd);
        if (r)
            return err_sys(err, -r,
                           "cannot copy the end of %s to the trash (deleteGraceHours=0 cuts it without a copy)", path);
    }
    char id[TRASH_ID_SIZE];
    trash_id(&label, id);
    if (trash_bytes(t, id) == 0)
        return 0;
    LOG(LOG_INFO, "store", "the cut end of the commit log is in the trash, as %s", id);
    return 1;
}

int store_cut(const struct store_conf *conf, const struct fs *fs, int64_t offset, struct err *err)
{
    struct commitlog *log;
    struct trash t = trash_of(conf, fs);
    int fd = store_claim(conf, fs, err), r = -1;
    if (fd < 0)
        return -1;
    store_early_remove(fs, conf->storePathRootDir);
    if (open_log(&log, conf, fs, err) == 0) {
        if (!record_begins(log, offset))
            err_set(err, EINVAL, "cannot cut the commit log in %s at offset %" PRId64 ": no message begins there",
                    clog_dirs_text(log), offset);
        else if (store_keep_log_end(log, &t, offset, err) >= 0 && pretend_crash(conf, fs, offset, err) == 0)
            r = clog_set_end(log, offset, offset, false, err);
        clog_close(log);
    }
    fs->close(fs, fd);
    return r;
}
