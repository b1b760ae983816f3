/* Background work on consume queues: writes their newest entries to the files, syncs these, and frees memory. */

#include "base/array.h"
#include "store/queue/consumequeue_int.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

enum {
    /* Bytes; a tail with fewer new entries is not written before the next sync, unless WAITING_MAX is exceeded. */
    LEAST_BYTES = 2 * 4096,
    SYNC_ALL_FROM = 64, /* if this many files are unsynced, one call syncs the whole file system */
    /* Number of unwritten entries of all queues that may stay in memory, plus WAITING_EACH per queue. */
    WAITING_MAX = 1000000,
    /* Rounds of background work without an append after which a queue's tail is removed from memory. */
    IDLE_ROUNDS = 4,
    /* Number of unwritten entries per queue that may stay in memory. Without it, a store with very many queues would
     * write a new block in the shared files for every entry or two. */
    WAITING_EACH = 4,
};

int cq_note_unsynced(struct cq *q, int64_t start, bool created)
{
    struct cq_set *set = q->set;
    if (q->unsynced == start && !created)
        return 0;
    if (!ARRAY_ROOM(set->unsynced, &set->cap_unsynced, set->n_unsynced + 1))
        return -ENOMEM;
    set->unsynced[set->n_unsynced++] = (struct cq_unsynced){q, start, created};
    q->unsynced = start;
    cq_retain(q);
    return 0;
}

/* If a queue begins in the middle of a file, fills the space before its first entry with blank entries, as Java
 * does. */
static int fill_blank(const struct cq_set *set, int fd, int64_t bytes)
{
    uint8_t block[204 * CQ_ENTRY_SIZE];
    for (size_t i = 0; i < sizeof block; i += CQ_ENTRY_SIZE)
        cq_put_entry(block + i, CQ_ENTRY_SIZE, &(struct store_entry){.size = CQ_BLANK_SIZE});
    for (int64_t at = 0; at < bytes; at += (int64_t)sizeof block) {
        size_t n = bytes - at < (int64_t)sizeof block ? (size_t)(bytes - at) : sizeof block;
        int r = fs_write_all(set->fs, fd, block, n, at);
        if (r)
            return r;
    }
    return 0;
}

int cq_write_entries(struct cq *q, int64_t offset, const uint8_t *data, int64_t n)
{
    struct cq_set *set = q->set;
    int64_t start = cq_file_of(set, offset), at = offset * set->entry_size - start;
    bool created = false;
    struct cq_file *file;
    int r = cq_file_acquire(q, start, true, true, &file, &created);
    if (r)
        return r;
    r = cq_note_unsynced(q, start, created);
    if (r == 0 && at > 0 && (created || q->first_file < 0))
        r = fill_blank(set, file->fd, at);
    if (r == 0)
        r = fs_write_all(set->fs, file->fd, data, (size_t)n * (size_t)set->entry_size, at);
    if (r == 0 && (q->first_file < 0 || q->first_file > start))
        q->first_file = start;
    cq_file_release(set, file);
    return r;
}

static int write_tail(struct cq *q, int64_t end)
{
    if (cq_shared_wants(q, end))
        return cq_shared_write(q, end);
    if (atomic_load_explicit(&q->shared, memory_order_relaxed) >= 0) {
        int r = cq_shared_leave(q);
        if (r)
            return r;
    }
    int64_t at = atomic_load_explicit(&q->persisted, memory_order_relaxed);
    int64_t per_file = q->set->file_size / q->set->entry_size;
    struct cq_chunk *c = cq_tail_find(q, at);
    while (c && at < end) {
        int64_t n = c->base + c->cap - at;
        if (n > end - at)
            n = end - at;
        if (n > per_file - at % per_file)
            n = per_file - at % per_file;
        int r = cq_write_entries(q, at, c->data + (at - c->base) * q->set->entry_size, n);
        if (r)
            return r;
        at += n;
        atomic_store_explicit(&q->persisted, at, memory_order_release);
        if (at == c->base + c->cap)
            c = atomic_load_explicit(&c->next, memory_order_acquire);
    }
    return 0;
}

/* Removes the entries of an idle queue from memory, since its files have them. Takes the append lock for that. */
static void drop_idle_tail(struct cq *q, int64_t next)
{
    struct cq_set *set = q->set;
    if (set->append_lock)
        set->append_lock(set->append_arg);
    if (atomic_load_explicit(&q->next, memory_order_relaxed) == next) {
        assert(atomic_load(&q->persisted) >= next); /* entries leave memory only when the files have them */
        cq_tail_drop(q, TAIL_DROP_ALL);
    }
    if (set->append_unlock)
        set->append_unlock(set->append_arg);
}

static bool watch_queue(struct cq *q)
{
    struct cq_set *set = q->set;
    if (!ARRAY_ROOM(set->watched, &set->cap_watched, set->n_watched + 1))
        return false;
    set->watched[set->n_watched++] = q;
    q->watched = true;
    return true;
}

void cq_set_keeper(struct cq_set *set, void (*keep)(void *arg, const struct cq *q, const char *folder), void *arg)
{
    set->keep = keep;
    set->keep_arg = arg;
}

/* Removes the files of a deleted queue, and its topic's folder with the last of them. */
static int remove_deleted(struct cq *q)
{
    char path[FS_PATH_SIZE];
    if (atomic_load_explicit(&q->shared, memory_order_relaxed) >= 0) {
        int r = cq_shared_remove(q);
        if (r)
            return r;
    }
    int64_t first_file = q->first_file;
    q->purge = false;
    if (first_file < 0)
        return 0;
    cq_file_forget(q, -1);
    if (q->set->keep && cq_path(q, -1, path) == 0)
        q->set->keep(q->set->keep_arg, q, path);
    int r = cq_files_remove(q);
    if (cq_error_is_temporary(r)) {
        /* The next queue of that name would write into these files, and a start would find their old entries. */
        q->first_file = first_file;
        q->purge = true;
        return r;
    }
    if (r == 0 && cq_path(q, -1, path) == 0) {
        *strrchr(path, '/') = '\0';
        (void)q->set->fs->rmdir(q->set->fs, path);
    }
    return 0;
}

/* Removes the files of a deleted queue. If queues no longer share files, gives the queue files of its own. */
static int tidy(struct cq *q)
{
    int r = q->purge ? remove_deleted(q) : 0;
    if (r == 0 && q->set->share_from < 0 && atomic_load_explicit(&q->shared, memory_order_relaxed) >= 0)
        r = cq_shared_leave(q);
    return r;
}

/* Stores the log offset of the queue's oldest record while its entry is in memory, so that cleaning need not read
 * it. */
static void note_begin(struct cq *q, int64_t next)
{
    int64_t min = atomic_load_explicit(&q->min, memory_order_relaxed);
    struct store_entry e;
    if (q->min_physical < 0 && min < next && cq_tail_read(q, min, &e, 1, false) == 1 && cq_entry_valid(&e) &&
        !cq_entry_blank(&e))
        q->min_physical = e.physical_offset;
}

struct round {
    int64_t least;   /* a queue's tail is written if it has at least this many new entries */
    int64_t waiting; /* number of new entries that were not written */
    /* Entries of all records that end at or before this log offset are written. Lowered whenever an entry is left for
     * later. */
    int64_t written_to;
    int error;
    struct cq *failed;
};

/* Does the background work for one queue. False: no more is needed until the next append. */
static bool visit_queue(struct cq *q, struct round *round)
{
    if (round->error == 0 && (round->error = tidy(q)) != 0)
        round->failed = q;
    int64_t next = atomic_load_explicit(&q->next, memory_order_acquire);
    int64_t from = atomic_load_explicit(&q->persisted, memory_order_relaxed);
    bool moved = next > from;
    note_begin(q, next);
    if (moved && next - from >= round->least && round->error == 0) {
        round->error = write_tail(q, next);
        if (round->error)
            round->failed = q;
        from = atomic_load_explicit(&q->persisted, memory_order_relaxed);
    }
    if (from < next) {
        struct store_entry e;
        round->waiting += next - from;
        if (cq_tail_read(q, from, &e, 1, false) == 1 && e.physical_offset < round->written_to)
            round->written_to = e.physical_offset;
        q->idle_rounds = 0;
        return true;
    }
    cq_tail_drop(q, TAIL_KEEP_LAST);
    q->idle_rounds = moved ? 0 : (uint8_t)(q->idle_rounds + 1);
    if (q->idle_rounds < IDLE_ROUNDS)
        return true;
    if (atomic_load_explicit(&q->head, memory_order_relaxed))
        drop_idle_tail(q, next);
    return false;
}

/* Visits the queues with appends since the last round, and those still watched. An append that sees CQ_DIRTY just
 * before it is cleared here does not list the queue again. The next round finds its entry anyway, since the queue stays
 * watched for some rounds. */
static void visit_dirty(struct cq_set *set, struct round *round)
{
    struct cq *q = atomic_exchange_explicit(&set->dirty, NULL, memory_order_acquire);
    while (q) {
        struct cq *next = q->dirty_next;
        atomic_fetch_and(&q->flags, ~(uint32_t)CQ_DIRTY);
        q->idle_rounds = 0;
        if (!q->watched && !watch_queue(q)) {
            round->error = -ENOMEM;
            round->written_to = -1;
            cq_mark_dirty(q);
        }
        q = next;
    }
    size_t kept = 0;
    for (size_t i = 0; i < set->n_watched; i++) {
        q = set->watched[i];
        pthread_mutex_lock(&set->io);
        q->watched = visit_queue(q, round);
        pthread_mutex_unlock(&set->io);
        if (q->watched)
            set->watched[kept++] = q;
        else
            cq_digest_note(q);
    }
    set->n_watched = kept;
    if (kept == 0 && set->cap_watched > 65536) {
        free(set->watched);
        set->watched = NULL;
        set->cap_watched = 0;
    }
}

static int sync_folder(const struct cq_set *set, char *path)
{
    /* ENOENT: the queue was deleted and its folder removed */
    int r = set->fs->sync_dir(set->fs, path);
    return r == -ENOENT ? 0 : r;
}

/* Makes the name of a new file durable: syncs its folder and the topic's. */
static int sync_names(const struct cq *q)
{
    char path[FS_PATH_SIZE];
    int r = cq_path(q, -1, path);
    if (r == 0)
        r = sync_folder(q->set, path);
    if (r)
        return r;
    *strrchr(path, '/') = '\0';
    return sync_folder(q->set, path);
}

enum { SYNC_LATER = 1 }; /* a file cannot be opened now; no sync has failed */

static int sync_each(struct cq_set *set, const struct cq_unsynced *list, size_t n, struct cq **failed)
{
    bool created = false;
    for (size_t i = 0; i < n; i++) {
        const struct cq_unsynced *u = &list[i];
        struct cq_file *file;
        *failed = u->q;
        int r = cq_file_acquire(u->q, u->start, true, false, &file, NULL);
        if (r == -ENOENT)
            continue; /* the file was deleted with its queue */
        if (r)
            return cq_error_is_temporary(r) ? SYNC_LATER : r;
        r = set->fs->datasync(set->fs, file->fd);
        cq_file_release(set, file);
        if (r == 0 && u->created) {
            created = true;
            r = sync_names(u->q);
        }
        if (r)
            return r;
    }
    return created ? sync_folder(set, set->dir) : 0;
}

/* Syncs the whole file system: one journal commit, whereas syncing each new file would wait for a commit of its own. */
static int sync_many(struct cq_set *set, const struct cq_unsynced *list, size_t n, struct cq **failed)
{
    for (size_t i = 0; i < n && set->anchor_fd < 0; i++) {
        char path[FS_PATH_SIZE];
        *failed = list[i].q;
        int r = cq_path(list[i].q, list[i].start, path);
        if (r)
            return r;
        set->anchor_fd = set->fs->open(set->fs, path, FS_READ);
        if (set->anchor_fd < 0 && set->anchor_fd != -ENOENT)
            return set->anchor_fd;
    }
    return set->anchor_fd < 0 ? 0 : set->fs->sync_all(set->fs, set->anchor_fd);
}

/* Leaves the files of *list for the next sync, and in *list what the caller has to free. False: out of memory. */
static bool put_back(struct cq_set *set, struct cq_unsynced **list, size_t n)
{
    bool done = true;
    pthread_mutex_lock(&set->io);
    if (set->unsynced == NULL) { /* as usual; this needs no memory */
        set->unsynced = *list;
        set->n_unsynced = set->cap_unsynced = n;
        *list = NULL;
    } else if ((done = ARRAY_ROOM(set->unsynced, &set->cap_unsynced, set->n_unsynced + n))) {
        memcpy(set->unsynced + set->n_unsynced, *list, n * sizeof **list);
        set->n_unsynced += n;
    }
    pthread_mutex_unlock(&set->io);
    return done;
}

/* Syncs all files on the list of unsynced ones. Entries written during the sync need the next one. */
static int sync_files(struct cq_set *set, struct cq **failed)
{
    pthread_mutex_lock(&set->io);
    struct cq_unsynced *list = set->unsynced;
    size_t n = set->n_unsynced;
    set->unsynced = NULL;
    set->n_unsynced = set->cap_unsynced = 0;
    for (size_t i = 0; i < n; i++)
        list[i].q->unsynced = -1;
    pthread_mutex_unlock(&set->io);
    int r = n >= SYNC_ALL_FROM ? sync_many(set, list, n, failed) : sync_each(set, list, n, failed);
    if (r == SYNC_LATER && !put_back(set, &list, n))
        r = -ENOMEM;
    for (size_t i = 0; r == 0 && i < n; i++) /* else they are put back, or no sync follows */
        cq_release(list[i].q);
    free(list);
    return r;
}

static enum persist_result sync_round(struct cq_set *set, struct err *err)
{
    struct cq *failed = NULL;
    /* After a failed sync no further one is tried: it could succeed only because the kernel has dropped the unwritten
     * pages. */
    int r = set->sync_failed ? -EIO : sync_files(set, &failed);
    if (r == SYNC_LATER) {
        err_set(err, EAGAIN, "no memory or file descriptor is free to sync the consume queues in %s; trying again",
                set->dir);
        return PERSIST_RETRY;
    }
    if (r == 0 && set->blocks) {
        int64_t end;
        pthread_mutex_lock(&set->io);
        int w = cq_shared_sync_begin(set, &end);
        pthread_mutex_unlock(&set->io);
        if (w) {
            err_sys(err, -w, "cannot write the shared files of small queues next to %s; trying again", set->dir);
            return PERSIST_RETRY;
        }
        r = cq_shared_sync(set, end);
    }
    if (r == 0)
        return PERSIST_OK;
    set->sync_failed = true;
    err_sys(err, -r, "cannot sync consume queue %s/%d in %s: data may be lost; check the disk",
            failed ? failed->topic : "?", failed ? failed->id : 0, set->dir);
    return PERSIST_FATAL;
}

enum persist_result cq_set_persist(struct cq_set *set, bool sync, int64_t log_end, int64_t *written_to, struct err *err)
{
    pthread_mutex_lock(&set->work);
    struct round round = {.least = sync ? 1 : LEAST_BYTES / set->entry_size, .written_to = log_end};
    visit_dirty(set, &round);
    int64_t may_wait = WAITING_MAX + (int64_t)cq_set_count(set) * WAITING_EACH;
    if (!sync && round.error == 0 && round.waiting > may_wait) {
        round = (struct round){.least = 1, .written_to = log_end};
        visit_dirty(set, &round);
    }
    pthread_mutex_lock(&set->io);
    cq_retired_free(set);
    pthread_mutex_unlock(&set->io);
    cq_table_go_on(set);
    enum persist_result result = PERSIST_OK;
    if (round.error) {
        err_sys(err, -round.error,
                "cannot write consume queue %s/%d in %s; its entries stay in memory until this works again",
                round.failed ? round.failed->topic : "?", round.failed ? round.failed->id : 0, set->dir);
        result = PERSIST_RETRY;
    } else if (sync) {
        result = sync_round(set, err);
    }
    *written_to = round.written_to;
    pthread_mutex_unlock(&set->work);
    return result;
}
