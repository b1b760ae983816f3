/* Opens, starts and closes the store; returns its state and statistics. */
#include "store/store.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "os/clock.h"
#include "os/host.h"
#include "os/limits.h"
#include "os/mapping.h"
#include "store/clean_disk.h"
#include "store/deletion_int.h"
#include "store/page_cache.h"
#include "store/read/early.h"
#include "store/replica.h"
#include "store/store_int.h"

#define ABORT_TEXT_SHARED "stopped cleanly; consume queues are in sharedqueues"

enum { CLOSE_INDEX_MS = 1000 };

/* ---- flags ---- */

void store_flag_set(struct store *s, enum store_flag bit)
{
    atomic_fetch_or(&s->flags, bit);
}

void store_flag_clear(struct store *s, enum store_flag bit)
{
    atomic_fetch_and(&s->flags, ~(uint32_t)bit);
}

const char *store_not_writable(const struct store *s)
{
    uint32_t flags = atomic_load(&s->flags);
    if (flags == 0)
        return clog_problem(s->log);
    if (atomic_load(&s->dead))
        return "a disk error stopped the store";
    if (flags & STORE_DISK_FULL)
        return "the disk is full";
    if (flags & STORE_REBUILDING)
        return "the consume queues are being rebuilt from the commit log";
    if (flags & STORE_QUEUE_ERROR)
        return "consume queues cannot be written";
    if (flags & STORE_INDEX_ERROR)
        return "the key index cannot be written";
    return flags & STORE_FENCED ? "this broker is a slave: messages go to its master" : "the store is stopping";
}

bool store_rebuilding(const struct store *s)
{
    return atomic_load(&s->flags) & STORE_REBUILDING;
}

/* ---- opening ---- */

static char *path_of(const char *dir, const char *name)
{
    char *path = NULL;
    return asprintf(&path, "%s/%s", dir, name) < 0 ? NULL : path;
}

static int take_lock(struct store *s, struct err *err)
{
    const char *root = s->conf.storePathRootDir;
    int r = fs_mkdirs(s->fs, root);
    if (r)
        return err_sys(err, -r, "cannot create the store folder %s", root);
    s->lock_fd = s->fs->open(s->fs, s->lock_path, FS_WRITE | FS_CREATE);
    if (s->lock_fd < 0)
        return err_sys(err, -s->lock_fd, "cannot open the lock file %s", s->lock_path);
    r = s->fs->lock(s->fs, s->lock_fd);
    /* The folder is locked, too, since operators sometimes remove the lock file to "free" the lock. Not every file
     * system supports that. */
    s->folder_fd = s->fs->open(s->fs, root, FS_READ);
    if (r == 0 && s->folder_fd >= 0 && s->fs->lock(s->fs, s->folder_fd) == -EAGAIN)
        r = -EAGAIN;
    if (r == -EAGAIN)
        return err_set(
            err, EAGAIN,
            "another broker is running on %s; stop it, or choose another directory (--data, storePathRootDir)", root);
    if (r)
        return err_sys(err, -r, "cannot lock %s", s->lock_path);
    return 0;
}

static int open_index(struct store *s, struct err *err)
{
    if (!s->conf.messageIndexEnable)
        return 0;
    char *dir = path_of(s->conf.storePathRootDir, "index");
    int r = 0;
    bool no_log = clog_segments(s->log) == 0;
    if (dir && no_log)
        r = fs_clear_tree(s->fs, dir);
    s->index_lost = dir && r == 0 && (no_log || !fs_exists(s->fs, dir));
    if (dir && s->index_lost)
        r = fs_mkdirs(s->fs, dir);
    if (dir && r == 0)
        s->index = index_new(s->fs, dir, s->conf.maxHashSlotNum, s->conf.maxIndexNum);
    free(dir);
    dir = s->conf.indexSummaryFrom >= 0 ? path_of(s->conf.storePathRootDir, "indexsummary") : NULL;
    if (s->index && dir)
        r = index_summarize_from(s->index, dir, (size_t)s->conf.indexSummaryFrom);
    free(dir);
    if (r)
        return err_sys(err, -r, "cannot prepare the index folder in %s", s->conf.storePathRootDir);
    if (s->index == NULL)
        return err_sys(err, ENOMEM, "cannot open the store");
    if (s->index_lost && (s->ckpt.index_mark > 0 || s->ckpt.index_time > 0)) {
        /* Reset the index offset and time in the checkpoint before new index files are created: the old values would
         * declare these durable. */
        s->ckpt.index_mark = s->ckpt.index_time = 0;
        if (checkpoint_write(&s->ckpt, s->fs, s->checkpoint_path, err))
            return -1;
    }
    enum index_end end = !s->after_crash ? INDEX_CLEAN : s->ckpt.have_marks ? INDEX_OWN_CRASH : INDEX_CRASH;
    return index_load(s->index, end, s->ckpt.index_time, err);
}

static int open_log(struct store *s, struct err *err)
{
    const char *set = s->conf.storePathCommitLog;
    char *dir = set ? NULL : path_of(s->conf.storePathRootDir, "commitlog");
    if (set == NULL && dir == NULL)
        return err_sys(err, ENOMEM, "cannot open the store");
    int r = clog_open(&s->log, s->fs, set ? set : dir, s->conf.readOnlyCommitLogStorePaths,
                      s->conf.mappedFileSizeCommitLog, (size_t)s->conf.commitLogFilesKeptOpen, err);
    free(dir);
    if (r == 0 && clog_segments(s->log) == 0)
        r = checkpoint_check_no_log(&s->ckpt, s->fs, s->conf.storePathRootDir, clog_dirs_text(s->log), err);
    /* A new store gets a checkpoint before its first message, so a missing one has been lost. */
    if (r == 0 && clog_segments(s->log) == 0 && s->ckpt.lost)
        r = checkpoint_write(&s->ckpt, s->fs, s->checkpoint_path, err);
    return r;
}

/* Returns the log offset up to which the keys of all records are in the index. */
static int64_t indexed_up_to(const struct store *s)
{
    if (s->index == NULL)
        return clog_max(s->log);
    int64_t at = index_end_offset(s->index);
    /* The index offset in the checkpoint is not valid if the index folder was lost or removed. */
    if (!s->after_crash && s->ckpt.have_marks && s->ckpt.index_mark > at && !s->index_lost)
        at = s->ckpt.index_mark;
    if (at > clog_max(s->log))
        at = clog_max(s->log);
    if (at < clog_min(s->log))
        return clog_min(s->log);
    /* The log may have been cut and extended since it was indexed, so check that a record begins at this offset. */
    uint8_t head[MSG_POS_SYS_FLAG];
    if (at == clog_max(s->log) || (clog_read(s->log, at, head, sizeof head) == sizeof head &&
                                   (int64_t)get_be64(head + MSG_POS_PHYSICAL_OFFSET) == at))
        return at;
    return at - (at - clog_min(s->log)) % clog_segment_size(s->log);
}

/* loaded: the result of reading the file. */
static enum store_abort abort_file_of(int loaded, struct str text)
{
    return loaded == -ENOENT ? ABORT_ABSENT : str_eqz(text, ABORT_TEXT_SHARED) ? ABORT_SHARED : ABORT_NOT_CLEAN;
}

enum store_abort store_abort_file(const struct fs *fs, const char *path)
{
    char *text = NULL;
    size_t n;
    int r = fs_load(fs, path, STORE_ABORT_MAX, &text, &n);
    enum store_abort found = abort_file_of(r, r == 0 ? str_make(text, n) : STR_NULL);
    free(text);
    return found;
}

void store_abort_text(char out[STORE_ABORT_TEXT])
{
    char boot[40];
    host_boot_id(boot);
    snprintf(out, STORE_ABORT_TEXT, "%" PRId32 " %s", host_pid(), boot);
}

/* Detects a power failure: the abort file then has the boot id of an earlier boot, or has lost its text. */
static bool shows_power_failure(enum store_abort file, struct str text)
{
    char boot[40];
    host_boot_id(boot);
    return file == ABORT_NOT_CLEAN && !str_eqz(text, STORE_ABORT_COPY) && str_find(text, str_from(boot)) < 0;
}

/* The sign of a power failure stays: it says the same about consumers, and more. */
int store_mark_as_copy(const struct store_conf *conf, const struct fs *fs, struct err *err)
{
    char path[FS_PATH_SIZE], *text = NULL;
    size_t n = 0;
    if (fs_path(path, "%s/abort", conf->storePathRootDir))
        return err_set(err, ENAMETOOLONG, "the path %s is too long", conf->storePathRootDir);
    int r = fs_load(fs, path, STORE_ABORT_MAX, &text, &n);
    struct str found = r == 0 ? str_make(text, n) : STR_NULL;
    bool stays = shows_power_failure(abort_file_of(r, found), found);
    free(text);
    r = stays ? 0 : fs_replace(fs, path, STORE_ABORT_COPY, strlen(STORE_ABORT_COPY));
    return r ? err_sys(err, -r, "cannot write %s", path) : 0;
}

static int read_abort(struct store *s, struct err *err)
{
    char *text = NULL;
    size_t n = 0;
    int r = fs_load(s->fs, s->abort_path, STORE_ABORT_MAX, &text, &n);
    if (r == -ENOMEM || r == -EMFILE || r == -ENFILE)
        return err_sys(err, -r, "cannot read %s", s->abort_path);
    struct str found = r == 0 ? str_make(text, n) : STR_NULL;
    s->abort_file = abort_file_of(r, found);
    s->sync_mark.offset = sync_mark_parse(found);
    s->is_copy = str_eqz(found, STORE_ABORT_COPY);
    s->lost_power = shows_power_failure(s->abort_file, found);
    s->confirmed_before_crash = sync_mark_parse_confirmed(found);
    free(text);
    return 0;
}

/* Writes the abort file. In place, since on a full disk a truncated file would stay empty, and look like a power
 * failure. */
static int write_abort(struct store *s, const char *text, bool durable)
{
    int fd = s->fs->open(s->fs, s->abort_path, FS_WRITE | FS_CREATE);
    int r = fd < 0 ? fd : 0;
    if (r == 0) {
        size_t len = strlen(text);
        r = s->fs->truncate(s->fs, fd, fs_write_all(s->fs, fd, text, len, 0) ? 0 : (int64_t)len);
        if (r == 0 && durable)
            r = s->fs->datasync(s->fs, fd);
        s->fs->close(s->fs, fd);
    }
    return r;
}

/* Fails if a Java broker keeps queues, topics, groups or offsets of this store in RocksDB. Without them the store would
 * seem empty. */
static int check_format(const struct store *s, struct err *err)
{
    static const char *const folders[] = {"consumequeue", "config/topics", "config/subscriptionGroups",
                                          "config/consumerOffsets", "config/rdb"};
    const char *root = s->conf.storePathRootDir;
    char path[FS_PATH_SIZE];
    for (size_t i = 0; i < sizeof folders / sizeof folders[0]; i++)
        if (fs_path(path, "%s/%s/CURRENT", root, folders[i]) == 0 && fs_exists(s->fs, path))
            return err_set(err, EINVAL,
                           "%s/%s is a RocksDB database, which only Java's broker reads (storeType=defaultRocksDB). "
                           "crocket help migration, \"A store with RocksDB\", says how it becomes readable",
                           root, folders[i]);
    return 0;
}

static int load_files(struct store *s, struct err *err)
{
    if (check_format(s, err) || read_abort(s, err) || page_cache_check(s, err))
        return -1;
    if (s->events.opening && s->events.opening(s->events.arg, err))
        return -1;
    s->begun_by_file = -1;
    if (checkpoint_read(&s->ckpt, s->fs, s->checkpoint_path, err) || cut_end_load(s, err))
        return -1;
    age_clock_load(s);
    /* Without Crocket's offsets in the checkpoint, the files shared by small queues are invalid, and these queues are
     * rebuilt from the log. */
    s->after_crash = s->abort_file == ABORT_NOT_CLEAN || (s->abort_file == ABORT_SHARED && !s->ckpt.have_marks);
    s->reads.faults_seen = mapping_mark();
    if (open_log(s, err) || queues_open(s, err) || open_index(s, err) || deletions_open(s, err) ||
        store_recover(s, err))
        return -1;
    if (store_rebuilding(s))
        return 0;
    if (s->conf.enableCompaction) {
        struct compaction *c;
        if (compaction_open(&c, s, err))
            return -1;
        s->compaction = c;
    }
    if (deletions_recovered(s, err))
        return -1;
    store_recovered(s);
    store_rebuild_lost_fronts(s);
    return 0;
}

static int load(struct store *s, struct err *err)
{
    const char *root = s->conf.storePathRootDir;
    s->checkpoint_path = path_of(root, "checkpoint");
    s->abort_path = path_of(root, "abort");
    s->lock_path = path_of(root, "lock");
    if (s->checkpoint_path == NULL || s->abort_path == NULL || s->lock_path == NULL)
        return err_sys(err, ENOMEM, "cannot open the store");
    if (delay_levels_parse(&s->delays, str_from(s->conf.messageDelayLevel), err) || take_lock(s, err))
        return -1;
    store_early_remove(s->fs, root);
    if (load_files(s, err) == 0)
        return 0;
    page_cache_note_failed_start(s, err->code);
    return -1;
}

void store_recovered(struct store *s)
{
    if (s->begun_by_file >= 0)
        checkpointer_note_recovered(s);
    s->checkpointer.last_sync_end = clog_min(s->log) - 1;
    atomic_store_explicit(&s->reads.resident_from, clog_max(s->log), memory_order_relaxed);
    if (s->index)
        index_cut(s->index, clog_max(s->log));
    int64_t indexed = indexed_up_to(s);
    atomic_store_explicit(&s->indexer.pos, indexed, memory_order_relaxed);
    /* Index files may have been deleted. After a stop that cannot write the new ones, the next start would trust the mark. */
    pthread_mutex_lock(&s->ckpt_lock);
    if (s->ckpt.index_mark > indexed)
        s->ckpt.index_mark = indexed;
    pthread_mutex_unlock(&s->ckpt_lock);
    s->indexer.flushed_ms = clock_mono_ms();
}

static void destroy(struct store *s)
{
    open_batches_forget(s);
    clean_disk_leave(s);
    rebuild_free(s);
    compaction_close(s->compaction);
    deletions_free(s->deletions);
    if (s->index)
        index_free(s->index);
    if (!s->leaves_queues)
        queues_free(s);
    read_faults_free(&s->reads.faults);
    free(s->reads.intact);
    pthread_mutex_destroy(&s->reads.demand.lock);
    if (s->log)
        clog_close(s->log);
    sync_mark_free(&s->sync_mark, s->fs);
    if (s->lock_fd >= 0)
        s->fs->close(s->fs, s->lock_fd);
    if (s->folder_fd >= 0)
        s->fs->close(s->fs, s->folder_fd);
    store_batch_free(s->append.put_batch);
    free(s->append.pending);
    store_take_free(s);
    index_key_list_free(&s->append.feed.keys);
    index_key_list_free(&s->indexer.taken.keys);
    free(s->checkpoint_path);
    free(s->abort_path);
    free(s->lock_path);
    conf_free(&store_conf_table, &s->conf);
    pthread_mutex_destroy(&s->append.lock);
    pthread_mutex_destroy(&s->conf_lock);
    pthread_mutex_destroy(&s->append.put_lock);
    pthread_mutex_destroy(&s->flusher.lock);
    pthread_mutex_destroy(&s->ckpt_lock);
    pthread_mutex_destroy(&s->age.lock);
    pthread_mutex_destroy(&s->refill.lock);
    pthread_cond_destroy(&s->flusher.done);
    for (int i = 0; i < STORE_THREADS; i++)
        repeater_free(&s->threads[i]);
    waker_free(&s->indexer.asked);
    free(s);
}

static void init_locks(struct store *s)
{
    pthread_condattr_t attr;
    pthread_condattr_init(&attr);
    pthread_condattr_setclock(&attr, CLOCK_MONOTONIC);
    pthread_cond_init(&s->flusher.done, &attr);
    pthread_condattr_destroy(&attr);
    mutex_init_adaptive(&s->append.lock);
    pthread_mutex_init(&s->conf_lock, NULL);
    sync_mark_init(&s->sync_mark);
    read_faults_init(&s->reads.faults);
    pthread_mutex_init(&s->reads.demand.lock, NULL);
    pthread_mutex_init(&s->append.put_lock, NULL);
    pthread_mutex_init(&s->flusher.lock, NULL);
    pthread_mutex_init(&s->ckpt_lock, NULL);
    pthread_mutex_init(&s->age.lock, NULL);
    pthread_mutex_init(&s->refill.lock, NULL);
    for (int i = 0; i < STORE_THREADS; i++)
        repeater_init(&s->threads[i]);
    waker_init(&s->indexer.asked);
}

static const struct spread_limits flush_limits = SPREAD_OF_WAITS_US;

static int open_once(struct store **out, const struct store_conf *conf, const struct fs *fs,
                     const struct store_events *events, struct err *err)
{
    if (conf->storePathRootDir == NULL)
        return err_set(err, EINVAL, "storePathRootDir is not set: name the folder of the store");
    struct store *s = calloc(1, sizeof *s);
    if (s == NULL || conf_copy(&store_conf_table, &s->conf, conf, err)) {
        free(s);
        return err_sys(err, ENOMEM, "cannot open the store");
    }
    s->fs = fs;
    s->lock_fd = s->folder_fd = -1;
    s->confirmed = INT64_MAX;
    s->flusher.held_at = INT64_MAX;
    s->flusher.times.limits = &flush_limits;
    if (events)
        s->events = *events;
    s->sync_flush = conf->flushDiskType == FLUSH_SYNC;
    s->hide_unflushed = s->sync_flush && !conf->readUnCommitted;
    s->opens_as_slave = conf->brokerRole == ROLE_SLAVE;
    s->stats.boot_time = fs->now_ms(fs);
    s->reads.memory_bytes = host_memory();
    init_locks(s);
    if (load(s, err) || clean_disk_join(s, err)) {
        destroy(s);
        return -1;
    }
    if (s->opens_as_slave)
        store_flag_set(s, STORE_FENCED);
    *out = s;
    return 0;
}

/* Recovery leaves out the messages of deleted topics, and only then finds where the log ends. If it has cut a deletion off,
 * their queues lack entries. A second start knows that beforehand, as after a crash at this point, and rebuilds them. */
int store_open(struct store **out, const struct store_conf *conf, const struct fs *fs,
               const struct store_events *events, struct err *err)
{
    struct store *s;
    if (open_once(&s, conf, fs, events, err))
        return -1;
    if (store_rebuilding(s) || !s->deletions->cut_by_recovery) {
        *out = s;
        return 0;
    }
    destroy(s);
    return open_once(out, conf, fs, events, err);
}

/* ---- starting and closing ---- */

int store_mark_running(struct store *s, struct err *err)
{
    char text[STORE_ABORT_TEXT];
    store_abort_text(text);
    /* A directory that was just restored or copied may be only in memory, and new messages are lost with it. */
    int r = clog_max(s->log) > 0 ? s->fs->sync_all(s->fs, s->lock_fd) : 0;
    if (r) {
        page_cache_note_failed_start(s, -r);
        return err_sys(err, -r, "cannot sync the file system of %s", s->conf.storePathRootDir);
    }
    /* A clean stop has left a text in the abort file. It must be replaced durably. */
    r = write_abort(s, text, s->abort_file == ABORT_SHARED);
    if (r == 0)
        r = sync_mark_open(&s->sync_mark, s->fs, s->abort_path, text);
    if (r == 0)
        r = s->fs->sync_dir(s->fs, s->conf.storePathRootDir);
    if (r)
        return err_sys(err, -r, "cannot write the abort file %s", s->abort_path);
    page_cache_note_recovered(s);
    return 0;
}

int store_start(struct store *s, struct err *err)
{
    if (store_mark_running(s, err))
        return -1;
    if (!store_rebuilding(s))
        return store_start_threads(s, err);
    int r = rebuild_start(s);
    return r ? err_sys(err, -r, "cannot start the thread that rebuilds the consume queues") : 0;
}

void store_stop_rebuild(struct store *s)
{
    atomic_store(&s->refill.stop, true);
    rebuild_stop(s);
}

void store_leave_queues(struct store *s)
{
    s->leaves_queues = true;
}

void store_close(struct store *s)
{
    rebuild_stop(s);
    store_flag_set(s, STORE_NOT_WRITABLE);
    if (s->running)
        store_stop_threads(s);
    if (store_rebuilding(s)) { /* stop early: the next start continues the rebuild of the queues */
        rebuild_keep(s, true);
        destroy(s);
        return;
    }
    flusher_step(s);
    if (s->index) {
        /* Index for a limited time: the next start continues where the indexer stops here. */
        int64_t until = clock_mono_ms() + CLOSE_INDEX_MS;
        while (indexer_step(s) && clock_mono_ms() < until)
            ;
    }
    bool index_is_durable = s->index == NULL || indexer_flush(s);
    s->checkpointer.ends_due_ms = 0;
    checkpointer_step(s, true);
    age_clock_save(s, true);
    /* Remove the abort file only if all steps of the clean stop succeeded, since the next start then trusts the
     * files. */
    bool clean = clog_wipe_torn(s->log) == 0 && !atomic_load(&s->dead) && clog_flushed(s->log) == clog_max(s->log) &&
                 s->ckpt.have_marks && s->ckpt.queues_mark >= clog_max(s->log) && index_is_durable;
    if (clean && !cq_set_shares(s->queues))
        s->fs->unlink(s->fs, s->abort_path);
    else if (clean)
        (void)write_abort(s, ABORT_TEXT_SHARED, true); /* a failure only makes the next start read more of the log */
    destroy(s);
}

/* ---- configuration and statistics ---- */

int store_update_conf(struct store *s, struct str name, struct str value, struct err *err)
{
    const struct conf_key *k = conf_find(&store_conf_table, name);
    if (k && k->when == CONF_AT_RESTART)
        return err_set(err, EINVAL,
                       "%s cannot be changed while the broker runs; set it in the configuration file and restart",
                       k->name);
    pthread_mutex_lock(&s->conf_lock);
    int r = conf_set(&store_conf_table, &s->conf, name, value, err);
    pthread_mutex_unlock(&s->conf_lock);
    return r;
}

/* Returns the used part of the partition of `path`, 0 to 1; -1: unknown. */
static double used_part(const struct fs *fs, const char *path, int64_t *total, int64_t *usable)
{
    return fs->space(fs, path, total, usable) || *total <= 0 ? -1 : 1.0 - (double)*usable / (double)*total;
}

/* Sets the disk usage of the commit log to that of its folder with the most free space, as cleaning does. */
static void disk_stats(struct store *s, struct store_stats *out)
{
    const struct clog_dirs *dirs = clog_dirs(s->log);
    int64_t total, usable;
    for (size_t i = 0; i < dirs->count; i++) {
        if (dirs->items[i].read_only)
            continue;
        double used = used_part(s->fs, dirs->items[i].path, &total, &usable);
        if (used < 0 || (out->disk_total && used >= out->disk_ratio))
            continue;
        out->disk_ratio = used;
        out->disk_total = total;
        out->disk_free = usable;
    }
    double queues = used_part(s->fs, s->conf.storePathRootDir, &total, &usable);
    out->queue_disk_ratio = queues < 0 ? out->disk_ratio : queues;
}

void store_stats(struct store *s, struct store_stats *out)
{
    memset(out, 0, sizeof *out);
    out->log_min = clog_min(s->log);
    out->log_max = clog_max(s->log);
    out->flushed = clog_flushed(s->log);
    out->dispatched = atomic_load_explicit(&s->indexer.pos, memory_order_relaxed);
    if (store_rebuilding(s)) {
        out->log_max = out->flushed = s->visible_to;
        out->dispatched = rebuild_pos(s);
    }
    out->puts = atomic_load_explicit(&s->stats.puts, memory_order_relaxed);
    out->put_bytes = atomic_load_explicit(&s->stats.put_bytes, memory_order_relaxed);
    out->put_failed = atomic_load_explicit(&s->stats.put_failed, memory_order_relaxed);
    out->put_lock_ns = atomic_load_explicit(&s->stats.put_lock_ns, memory_order_relaxed);
    out->gets_found = atomic_load_explicit(&s->stats.gets_found, memory_order_relaxed);
    out->gets_missed = atomic_load_explicit(&s->stats.gets_missed, memory_order_relaxed);
    out->got_messages = atomic_load_explicit(&s->stats.got_messages, memory_order_relaxed);
    out->damaged = atomic_load_explicit(&s->stats.damaged, memory_order_relaxed);
    out->mended = atomic_load_explicit(&s->stats.mended, memory_order_relaxed);
    out->boot_time = s->stats.boot_time;
    out->put_lock_held_ms = disk_timer_running_ms(&s->disk.append);
    out->not_writable_because = store_not_writable(s);
    out->writable = out->not_writable_because == NULL;
    disk_stats(s, out);
}

bool store_progress(struct store *s, enum store_work what, char out[PROGRESS_TEXT])
{
    if (what == STORE_REBUILDS_QUEUES)
        return rebuild_text(s, out);
    if (!atomic_load_explicit(&s->indexer.behind, memory_order_relaxed))
        return false;
    progress_text(&s->indexer.progress, out);
    return true;
}

const char *store_log_dir(struct store *s, size_t n, double *used)
{
    const struct clog_dirs *dirs = clog_dirs(s->log);
    for (size_t i = 0; i < dirs->count; i++) {
        const struct clog_dir *dir = &dirs->items[i];
        int64_t total, usable;
        if (dir->read_only || n--)
            continue;
        bool known = s->fs->space(s->fs, dir->path, &total, &usable) == 0 && total > 0;
        *used = known ? 1.0 - (double)usable / (double)total : -1;
        return dir->path;
    }
    return NULL;
}
