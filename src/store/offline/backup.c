/*
 * Copying a store directory. A running broker changes its files meanwhile, so a copy looks like a disk after a crash,
 * and the next start recovers it as such. The copy has all messages stored before it began, because of the order of
 * copying:
 *
 *   1. The checkpoint. All data that it declares durable was on the disk before the other files are read.
 *   2. The files under config/, so that no consumer offset is ahead of the messages.
 *   3. The timer wheel, the index, the queues and the timer log.
 *   4. The offset at which the commit log begins now. What the cleaner has saved from older files is in 5 and 6.
 *   5. Compaction logs and retained messages.
 *   6. The commit log from that offset on. So the other files only refer to messages that the copy has.
 *
 * Changes during the copy:
 * - If the cleaner deletes a log file before it is copied, the messages that outlive it are in places that were read too
 *   early. Then all steps are repeated. The copy has the oldest log files by then, so it is ahead of the cleaner.
 * - Other files that are removed are left out. Each folder is read from its newest file on, so that leaves no gap.
 * - Some files belong together (a table and its journal, the files of a compacted queue). Their folder is copied again
 *   if one of them was replaced.
 * - The timer wheel and its checkpoint are written in place, so they are read until two reads agree.
 */
#include "store/offline/backup.h"

#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/minmax.h"
#include "base/need.h"
#include "base/str.h"
#include "store/checkpoint.h"
#include "store/log/files.h"
#include "store/log_ids.h"
#include "store/offline/new_dir.h"
#include "store/queue_ends.h"
#include "store/read/early.h"
#include "store/store_int.h"
#include "store/trash.h"

enum { BUFFER = 1 << 20, BLOCK = 4096, TRIES = 20, PASSES = 5, CHECKPOINT_MAX = 65536 };

enum how {
    LEFT_OUT,
    LOG_BEGIN,   /* not copied yet; only its first offset is noted */
    COPIED,      /* copied once; files that the broker deletes meanwhile are left out */
    COPIED_ALL,  /* copied again until no file was added, removed or replaced during the copy */
    COPIED_NEW,  /* likewise, but a file that is named after an offset never changes, and is copied only once */
    COPIED_SAME, /* copied again until no file was written during the copy */
};

/* A commit log that is being copied. */
struct log_copy {
    char from[FS_PATH_SIZE], to[FS_PATH_SIZE]; /* `from` may name several folders */
    struct checkpoint marks;                   /* at the start of this pass */
    int64_t begin;                             /* the first offset that the copy needs */
    int64_t copied;                            /* earlier passes have copied the closed files below this offset */
    bool is_overtaken;                         /* by the cleaner, in this pass */
};

struct backup {
    const struct fs *fs;
    const struct backup_options *o;
    struct backup_report *report;
    struct err *err;
    uint8_t *buf, *again; /* buffers of BUFFER bytes; `again` is for reading a range a second time */
    enum how how;         /* of the folder that is being copied */
};

static int fail(struct backup *b, int error, const char *path)
{
    return err_sys(b->err, -error, "cannot copy %s", path);
}

/* ---- copying one file ---- */

/* Reads a range of a file again and again until two reads agree, since a broker may be writing to it. */
static int read_steady(struct backup *b, int fd, size_t n, int64_t at)
{
    int e = fs_read_all(b->fs, fd, b->buf, n, at);
    for (int i = 0; e == 0 && i < TRIES; i++) {
        e = fs_read_all(b->fs, fd, b->again, n, at);
        if (e || memcmp(b->buf, b->again, n) == 0)
            return e;
        memcpy(b->buf, b->again, n);
    }
    return e ? e : -EBUSY;
}

/* Writes only blocks that are not all zero, so that the copy is as sparse as the original. */
static int write_blocks(struct backup *b, int fd, size_t n, int64_t at)
{
    static const uint8_t zeros[BLOCK];
    int e = 0;
    for (size_t i = 0, end; i < n && e == 0; i = end) {
        for (end = i; end < n && memcmp(b->buf + end, zeros, n - end < BLOCK ? n - end : BLOCK) != 0;)
            end += n - end < BLOCK ? n - end : BLOCK;
        if (end > i) {
            e = fs_write_all(b->fs, fd, b->buf + i, end - i, at + (int64_t)i);
            b->report->bytes += (int64_t)(end - i);
        } else {
            end += n - end < BLOCK ? n - end : BLOCK;
        }
    }
    return e;
}

static int copy_bytes(struct backup *b, int in, int out, int64_t size, bool steady)
{
    const struct fs *fs = b->fs;
    int e = fs->truncate(fs, out, size);
    for (int64_t at = fs->next_data(fs, in, 0); e == 0 && at >= 0 && at < size; at = fs->next_data(fs, in, at)) {
        at -= at % BLOCK;
        /* A file that is written in place is read in small pieces: a busy timer wheel changes large ones between any
         * two reads. */
        int64_t most = steady ? BLOCK : BUFFER;
        size_t n = (size_t)(size - at < most ? size - at : most);
        e = steady ? read_steady(b, in, n, at) : fs_read_all(fs, in, b->buf, n, at);
        if (e == 0)
            e = write_blocks(b, out, n, at);
        at += (int64_t)n;
    }
    return e;
}

/* Copies a file. Returns 0, -ENOENT if the file was removed, or (with err) another negative errno value. */
static int copy_file(struct backup *b, const char *from, const char *to, bool steady)
{
    const struct fs *fs = b->fs;
    struct fs_stat st;
    int in = fs->open(fs, from, FS_READ);
    if (in == -ENOENT)
        return in;
    int e = in < 0 ? in : fs->fstat(fs, in, &st);
    int out = e ? e : fs->open(fs, to, FS_WRITE | FS_CREATE | FS_TRUNCATE | FS_PRIVATE);
    e = out < 0 ? out : copy_bytes(b, in, out, st.size, steady);
    if (in >= 0)
        fs->close(fs, in);
    if (e) {
        if (out >= 0)
            fs->close(fs, out);
        fail(b, e, from);
        return e;
    }
    if ((e = new_dir_close_file(fs, out)) != 0) {
        err_sys(b->err, -e, "cannot write %s", to);
        return -EIO; /* never -ENOENT, which would pass for a removed original */
    }
    b->report->files++;
    return 0;
}

/* ---- copying folders ---- */

typedef int (*name_fn)(struct backup *b, const char *from, const char *to, const char *name, bool is_dir);

/* Calls fn for the files of a folder, the last one first, and then for its folders. The root of a file system has
 * lost+found, which only root can read. */
static int each_name(struct backup *b, const char *from, const char *to, name_fn fn)
{
    int r = 0;
    for (int dirs = 0; dirs < 2 && r == 0; dirs++) {
        char **names;
        size_t n;
        int e = fs_list_sorted(b->fs, from, dirs, &names, &n);
        if (e)
            return e == -ENOENT ? 0 : fail(b, e, from);
        for (size_t i = 0; i < n && r == 0; i++) {
            const char *name = names[dirs ? i : n - 1 - i];
            if (strcmp(name, "lost+found") != 0)
                r = fn(b, from, to, name, dirs);
        }
        fs_names_free(names, n);
    }
    return r;
}

static int copy_name(struct backup *b, const char *from, const char *to, const char *name, bool is_dir);

static int remove_if_gone(struct backup *b, const char *copy, const char *original, const char *name, bool is_dir)
{
    char path[FS_PATH_SIZE];
    struct fs_stat st;
    if (fs_path(path, "%s/%s", original, name) || b->fs->stat(b->fs, path, &st) != -ENOENT)
        return 0;
    int e = fs_path(path, "%s/%s", copy, name);
    if (e == 0)
        e = fs_remove_tree(b->fs, path);
    return e ? fail(b, e, path) : 0;
}

/* `to` may have an earlier copy of the folder. */
static int copy_folder(struct backup *b, const char *from, const char *to)
{
    int e = fs_exists(b->fs, from) ? fs_mkdirs(b->fs, to) : 0;
    if (e)
        return fail(b, e, from);
    return each_name(b, from, to, copy_name) || each_name(b, to, from, remove_if_gone) ? -1 : 0;
}

/* Returns whether a broker overwrites parts of the file. All other files only grow, or are replaced as a whole. */
static bool is_written_in_place(const char *name)
{
    return strcmp(name, "timerwheel") == 0 || strcmp(name, "timercheck") == 0;
}

static bool is_same_size(const struct fs *fs, const char *a, const char *b)
{
    struct fs_stat of_a, of_b;
    return fs->stat(fs, a, &of_a) == 0 && fs->stat(fs, b, &of_b) == 0 && of_a.size == of_b.size;
}

/* A part of retained messages has such a name while it is written. */
static bool is_unfinished(const char *name)
{
    return str_ends(str_from(name), STR_LIT(".unfinished"));
}

static int copy_name(struct backup *b, const char *from, const char *to, const char *name, bool is_dir)
{
    char in[FS_PATH_SIZE], out[FS_PATH_SIZE];
    int e = fs_path(in, "%s/%s", from, name);
    if (e == 0)
        e = fs_path(out, "%s/%s", to, name);
    if (e)
        return fail(b, e, from);
    if (is_dir)
        return copy_folder(b, in, out);
    if (b->how == COPIED_NEW && (is_unfinished(name) || (isdigit((uint8_t)*name) && is_same_size(b->fs, in, out))))
        return 0;
    e = copy_file(b, in, out, is_written_in_place(name));
    return e == 0 || e == -ENOENT ? 0 : -1;
}

/* Returns a number that changes when a file of the folder is added, removed or replaced. times: also when one is
 * written. Without `times` the last file of each folder is ignored, since only that one is still written to. */
static uint64_t state_of(const struct fs *fs, const char *dir, bool times)
{
    char **names, path[FS_PATH_SIZE];
    uint64_t state = 1469598103934665603u;
    for (int dirs = 0; dirs < 2; dirs++) {
        size_t n;
        if (fs_list_sorted(fs, dir, dirs, &names, &n))
            continue;
        for (size_t i = 0; i < n; i++) {
            struct fs_stat st = {0};
            struct str name = str_from(names[i]);
            bool ignored = times ? str_ends(name, STR_LIT(".changes")) || is_written_in_place(names[i]) : i + 1 == n;
            if (is_unfinished(names[i]))
                continue;
            for (size_t k = 0; k <= name.len; k++)
                state = (state ^ (uint8_t)names[i][k]) * 1099511628211u;
            if (fs_path(path, "%s/%s", dir, names[i]))
                continue;
            if (dirs)
                state = (state ^ state_of(fs, path, times)) * 1099511628211u;
            else if (!ignored && fs->stat(fs, path, &st) == 0)
                state = (state ^ (uint64_t)(st.mtime_ms + st.size)) * 1099511628211u;
        }
        fs_names_free(names, n);
    }
    return state;
}

/* Copies a folder, again and again until it has not changed during the copy. */
static int copy_together(struct backup *b, const char *from, const char *to)
{
    for (int i = 0; i < TRIES; i++) {
        uint64_t before = state_of(b->fs, from, b->how == COPIED_SAME);
        if (copy_folder(b, from, to))
            return -1;
        if (state_of(b->fs, from, b->how == COPIED_SAME) == before)
            return 0;
    }
    return err_set(b->err, EBUSY, "%s changes faster than it can be copied: try again when less is going on", from);
}

/* ---- the commit log ---- */

/* Notes where the log begins, and removes older files from the copy. */
static int note_log_begin(struct backup *b, struct log_copy *log)
{
    struct clog_files *files;
    if (clog_files_open(&files, b->fs, log->from, b->err))
        return -1;
    /* The queues of the copy need the records behind their mark. */
    log->is_overtaken = log->marks.have_marks && clog_files_min(files) > max_i64(log->marks.queues_mark, log->begin);
    log->begin = clog_files_min(files);
    clog_files_close(files);
    if (clog_files_open(&files, b->fs, log->to, b->err))
        return -1;
    int e = 0;
    for (size_t i = 0; e == 0 && i < clog_files_count(files) && clog_files_at(files, i)->base < log->begin; i++)
        e = b->fs->unlink(b->fs, clog_files_at(files, i)->path);
    clog_files_close(files);
    return e ? fail(b, e, log->to) : 0;
}

/* Copies the commit log files from several folders into one. It goes on when it is overtaken, for the next pass. */
static int copy_log_files(struct backup *b, const struct clog_files *files, struct log_copy *log)
{
    char path[FS_PATH_SIZE];
    int64_t total = clog_files_end(files) - clog_files_min(files), next = max_i64(log->begin, log->copied);
    int e = fs_mkdirs(b->fs, log->to);
    if (e)
        return fail(b, e, log->to);
    for (size_t i = 0; i < clog_files_count(files); i++) {
        const struct clog_file *f = clog_files_at(files, i);
        if (f->base < log->copied)
            continue;
        e = fs_path(path, "%s/%020" PRId64, log->to, f->base);
        if (e)
            return fail(b, e, log->to);
        e = copy_file(b, f->path, path, false);
        if (e && e != -ENOENT)
            return -1;
        log->is_overtaken |= e || f->base > next;
        next = f->base + f->size;
        if (log->marks.have_marks && next <= log->marks.log_mark)
            log->copied = next;
        if (b->o->progress)
            b->o->progress(b->o->arg, next - clog_files_min(files), total);
    }
    return 0;
}

/* Returns whether a store without log files cannot be a new one. A broker creates the folder of its log when it starts. */
static bool has_had_messages(const struct fs *fs, const char *store, const char *log_dirs)
{
    static const char *const queues[] = {"consumequeue", "batchconsumequeue", "sharedqueues"};
    bool has = !strchr(log_dirs, ',') && !fs_exists(fs, log_dirs);
    for (size_t i = 0; !has && i < sizeof queues / sizeof queues[0]; i++) {
        char path[FS_PATH_SIZE], **names;
        size_t n;
        if (fs_path(path, "%s/%s", store, queues[i]) || fs_list_sorted(fs, path, i < 2, &names, &n))
            continue;
        has = n > 0;
        fs_names_free(names, n);
    }
    return has;
}

static int copy_log(struct backup *b, const char *store, struct log_copy *log)
{
    struct clog_files *files;
    if (clog_files_open(&files, b->fs, log->from, b->err))
        return -1;
    int r =
        clog_files_count(files) == 0 && has_had_messages(b->fs, store, log->from)
            ? err_set(b->err, ENOENT,
                      "there is no commit log in %s. If storePathCommitLog is set, name its folders with --commitlog",
                      log->from)
            : copy_log_files(b, files, log);
    clog_files_close(files);
    return r;
}

/* ---- copying one store ---- */

/* Parts of a store directory in the order of copying. All other files are copied before them, the commit log after
 * them. */
static const struct backup_part {
    const char *name;
    enum how how;
} parts[] = {
    {QUEUE_ENDS_FILE, COPIED},
    {"config", COPIED_SAME},
    {"timerwheel", COPIED},
    {"index", COPIED},
    {"indexsummary", COPIED},
    {"consumequeue", COPIED},
    {"batchconsumequeue", COPIED},
    {"sharedqueues", COPIED_ALL},
    {"timerlog", COPIED},
    {"stranded", COPIED},
    {"commitlog", LOG_BEGIN},
    {"compaction", COPIED_ALL},
    {"retained", COPIED_NEW},
    {LOG_IDS_FILE, LEFT_OUT},
    {"checkpoint", LEFT_OUT},
    {"abort", LEFT_OUT},
    {"lock", LEFT_OUT},
    {"repaired", LEFT_OUT},
    {TRASH_FOLDER, LEFT_OUT},
    {"refill", LEFT_OUT},
    {EARLY_FOLDER, LEFT_OUT},
    {"controller", LEFT_OUT},
    {"brokerIdentity", LEFT_OUT},
    {"brokerIdentity-cluster", LEFT_OUT},
    {"brokerIdentity-temp", LEFT_OUT},
    {"epochFileCheckpoint", LEFT_OUT},
    {"epochFileCheckpoint.bak", LEFT_OUT},
};
enum { PARTS = sizeof parts / sizeof parts[0] };

/* Epoch file of the copy. The controllers of a new cluster count epochs from 1; without this file replicas would not
 * trust each other's logs. */
static const char first_epoch[] = "1\n0\n1-0\n";

static int copy_other(struct backup *b, const char *from, const char *to, const char *name, bool is_dir)
{
    for (size_t i = 0; i < PARTS; i++)
        if (strcmp(parts[i].name, name) == 0)
            return 0;
    return is_dir && machine_has_store(b->fs, from, name) ? 0 : copy_name(b, from, to, name, is_dir);
}

static int copy_part(struct backup *b, const char *from, const char *to, const struct backup_part *p)
{
    char in[FS_PATH_SIZE], out[FS_PATH_SIZE];
    struct fs_stat st;
    int e = fs_path(in, "%s/%s", from, p->name);
    if (e == 0)
        e = fs_path(out, "%s/%s", to, p->name);
    if (e)
        return fail(b, e, from);
    if (p->how == LEFT_OUT || b->fs->stat(b->fs, in, &st))
        return 0;
    b->how = p->how;
    int r = st.is_dir && p->how != COPIED ? copy_together(b, in, out) : copy_name(b, from, to, p->name, st.is_dir);
    b->how = COPIED;
    return r;
}

static bool is_running(const struct fs *fs, const char *dir)
{
    char path[FS_PATH_SIZE];
    int fd = fs_path(path, "%s/lock", dir) ? -1 : fs->open(fs, path, FS_WRITE);
    bool running = fd >= 0 && fs->lock(fs, fd) == -EAGAIN;
    if (fd >= 0)
        fs->close(fs, fd);
    return running;
}

static int write_text(struct backup *b, const char *dir, const char *name, const char *text)
{
    char path[FS_PATH_SIZE];
    int e = fs_path(path, "%s/%s", dir, name);
    if (e == 0)
        e = fs_replace(b->fs, path, text, strlen(text));
    return e ? fail(b, e, path) : 0;
}

static bool has(const struct fs *fs, const char *dir, const char *name)
{
    char path[FS_PATH_SIZE];
    return fs_path(path, "%s/%s", dir, name) == 0 && fs_exists(fs, path);
}

/* Reads the checkpoint into malloc'd memory; *n 0: there is none. */
static int load_checkpoint(struct backup *b, const char *dir, char **data, size_t *n)
{
    char path[FS_PATH_SIZE];
    int e = fs_path(path, "%s/checkpoint", dir);
    *data = NULL;
    *n = 0;
    if (e == 0)
        e = fs_load(b->fs, path, CHECKPOINT_MAX, data, n);
    return e && e != -ENOENT ? fail(b, e, path) : 0;
}

/* Gives the copy the log id as its origin, so that a clone is not taken for the original. */
static int mark_as_copy(struct backup *b, const char *from, const char *to)
{
    struct log_ids ids = {0};
    int e = log_ids_load(b->fs, from, &ids);
    if (e == 0)
        e = log_ids_save(b->fs, to, (struct log_ids){.origin = ids.log ? ids.log : ids.origin, .cluster = ids.cluster});
    return e && e != -ENOENT && e != -EILSEQ ? err_sys(b->err, -e, "cannot copy %s/" LOG_IDS_FILE, from) : 0;
}

/* Completes the copy of a store. then: checkpoint before the copy; if it has changed since, a broker was running. */
static int end_store(struct backup *b, const char *from, const char *to, bool running, struct str then)
{
    char path[FS_PATH_SIZE], *text;
    size_t n;
    if (load_checkpoint(b, from, &text, &n))
        return -1;
    running = running || is_running(b->fs, from) || !str_eq(then, str_make(text, n));
    b->report->live |= running;
    free(text);
    int e = fs_path(path, "%s/checkpoint", to);
    if (e == 0 && then.len)
        e = fs_replace(b->fs, path, then.ptr, then.len);
    if (e)
        return fail(b, e, path);
    if (has(b->fs, from, "epochFileCheckpoint") && write_text(b, to, "epochFileCheckpoint", first_epoch))
        return -1;
    if (mark_as_copy(b, from, to))
        return -1;
    if (running)
        return write_text(b, to, "abort", STORE_ABORT_COPY);
    return has(b->fs, from, "abort") ? copy_name(b, from, to, "abort", false) : 0;
}

static int copy_once(struct backup *b, const char *from, const char *to, struct log_copy *log)
{
    char path[FS_PATH_SIZE], *text;
    size_t n;
    bool running = is_running(b->fs, from);
    (void)fs_path(path, "%s/checkpoint", from); /* load_checkpoint reports that */
    if (load_checkpoint(b, from, &text, &n))
        return -1;
    int r = checkpoint_read(&log->marks, b->fs, path, b->err) || each_name(b, from, to, copy_other);
    for (size_t i = 0; i < PARTS && r == 0; i++)
        r = parts[i].how == LOG_BEGIN ? note_log_begin(b, log) : copy_part(b, from, to, &parts[i]);
    r = r || copy_log(b, from, log) || (!log->is_overtaken && end_store(b, from, to, running, str_make(text, n)));
    free(text);
    return r ? -1 : 0;
}

/* Copies the store called `name`; ".": the store in the directory itself. */
static int copy_store(struct backup *b, const char *from, const char *to, const char *name)
{
    struct log_copy log = {0};
    int e;
    if (b->o->commitlog == NULL)
        e = fs_path(log.from, "%s/commitlog", from);
    else if (strcmp(name, ".") == 0)
        e = fs_path(log.from, "%s", b->o->commitlog);
    else
        e = machine_log(b->o->commitlog, name, log.from);
    if (e == 0)
        e = fs_path(log.to, "%s/commitlog", to);
    if (e)
        return fail(b, e, from);
    b->report->stores++;
    for (int i = 0; i < PASSES; i++) {
        if (copy_once(b, from, to, &log))
            return -1;
        if (!log.is_overtaken)
            return 0;
    }
    return err_set(b->err, EBUSY,
                   "the broker deletes the commit log in %s faster than it can be copied: back up to a faster disk, "
                   "or when fewer messages arrive",
                   log.from);
}

/* ---- copying all stores of a machine ---- */

static int copy_below(struct backup *b, const char *from, const char *to, const char *name, bool is_dir)
{
    char in[FS_PATH_SIZE], out[FS_PATH_SIZE];
    if (!is_dir || !machine_has_store(b->fs, from, name))
        return 0;
    int e = fs_path(in, "%s/%s", from, name);
    if (e == 0)
        e = fs_path(out, "%s/%s", to, name);
    if (e == 0)
        e = fs_mkdirs(b->fs, out);
    return e ? fail(b, e, from) : copy_store(b, in, out, name);
}

/* Sets `out` to the name that the store's group has on other machines: broker-a, from brokerIdentity
 * (CLUSTER#broker-a#ID). False: the store does not belong to a group, or the directory already has a folder of that
 * name. */
static bool find_group(struct backup *b, const char *dir, char out[16])
{
    char path[FS_PATH_SIZE], *text = NULL;
    struct str rest, name = STR_NULL;
    size_t n = 0;
    if (fs_path(path, "%s/brokerIdentity", dir) || fs_load(b->fs, path, CHECKPOINT_MAX, &text, &n))
        return false;
    rest = str_make(text, n);
    bool has_cluster = str_split(&rest, '#', &name);
    bool found = has_cluster && str_split(&rest, '#', &name) && name.len == strlen("broker-a") &&
                 str_starts(name, STR_LIT("broker-")) && name.ptr[7] >= 'a' && name.ptr[7] <= 'z';
    if (found)
        snprintf(out, 16, "%.*s", STR_ARG(name));
    free(text);
    return found && !machine_has_store(b->fs, dir, out);
}

/* Copies the store in the directory itself. If a cluster began as a single server, one machine keeps its group's
 * messages there. The copy has them in a folder named after the group, because machines started from the copy can
 * belong to other groups. */
static int copy_own(struct backup *b, const char *from, const char *to)
{
    char name[16], out[FS_PATH_SIZE];
    if (b->report->stores == 0 || !find_group(b, from, name))
        return copy_store(b, from, to, ".");
    int e = fs_path(out, "%s/%s", to, name);
    if (e == 0)
        e = fs_mkdirs(b->fs, out);
    if (e)
        return fail(b, e, from);
    return copy_store(b, from, out, ".") || each_name(b, from, to, copy_other) ? -1 : 0;
}

static int copy_machine(struct backup *b, const char *to)
{
    const char *from = b->o->from;
    if (each_name(b, from, to, copy_below))
        return -1;
    if (machine_has_store(b->fs, from, "."))
        return copy_own(b, from, to);
    if (b->report->stores == 0)
        return err_set(b->err, ENOENT,
                       "there is no commit log in %s, nor in a directory below it: name storePathRootDir", from);
    return each_name(b, from, to, copy_other);
}

int store_backup(const struct fs *fs, const struct backup_options *options, struct backup_report *out, struct err *err)
{
    struct backup b = {.fs = fs, .o = options, .report = out, .err = err, .buf = need(malloc(2 * BUFFER))};
    char to[FS_PATH_SIZE];
    *out = (struct backup_report){0};
    b.again = b.buf + BUFFER;
    int r = new_dir_begin(fs, options->to, to, err);
    if (r == 0) {
        r = copy_machine(&b, to) ? -1 : new_dir_end(fs, options->to, err);
        if (r)
            (void)fs_remove_tree(fs, to);
    }
    free(b.buf);
    return r;
}

bool machine_has_store(const struct fs *fs, const char *dir, const char *name)
{
    char store[FS_PATH_SIZE];
    /* If storePathCommitLog is elsewhere, a store has no folder commitlog. */
    return fs_path(store, "%s/%s", dir, name) == 0 &&
           (has(fs, store, "commitlog") || (has(fs, store, "checkpoint") && has(fs, store, "config")));
}

int machine_log(const char *dirs, const char *name, char out[FS_PATH_SIZE])
{
    struct str rest = str_from(dirs), dir;
    char before[FS_PATH_SIZE];
    int r = fs_path(out, "%s", "");
    while (r == 0 && str_split(&rest, ',', &dir)) {
        snprintf(before, sizeof before, "%s%s", out, *out ? "," : "");
        r = fs_path(out, "%s%.*s/%s", before, STR_ARG(str_trim(dir)), name);
    }
    return r;
}
