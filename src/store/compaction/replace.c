/*
 * Replacing files of a compaction queue by their compacted version.
 *
 * The new files are written to the folder crocket-compacting inside the queue's two folders, numbered from the start of
 * the log, and synced. Then the file crocket-compacting/manifest is written and synced, two lines of text:
 *   files N               number of new files
 *   replace up to OFFSET  the last of the old files
 * The manifest is the commit point: once it exists, every start finishes the replacement. Without a manifest a start
 * only removes the folder.
 *
 * Java's brokers use a folder named compacting and have no commit point. A replacement that they left unfinished is
 * finished or undone, whichever is still possible.
 */
#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/log.h"
#include "store/compaction/compaction_int.h"

#define JAVA_DIR     "compacting"
#define JAVA_DELETED ".delete"

#define FILES "files "
#define UP_TO "replace up to "

enum { MANIFEST_MAX = 256, FILES_MAX = 1 << 20, NAME_DIGITS = 20 };

static int manifest_path(const struct compaction_queue *q, char out[FS_PATH_SIZE])
{
    char dir[FS_PATH_SIZE];
    int r = cfile_path(q, CPART_LOG, COMPACTING_DIR, -1, dir);
    return r ? r : fs_path(out, "%s/manifest", dir);
}

/* Arguments of each_name and of the functions that it calls for the files of a folder. */
struct cfile_walk {
    const struct compaction_queue *q;
    enum cpart part;
    int64_t up_to;
    size_t n;
};
typedef int (*each_fn)(struct cfile_walk *e, const char *dir, const char *name);

static int each_name(struct cfile_walk *e, const char *sub, each_fn fn)
{
    char dir[FS_PATH_SIZE], **names;
    size_t n;
    cfile_path(e->q, e->part, sub, -1, dir);
    int r = fs_list_sorted(e->q->c->fs, dir, false, &names, &n);
    if (r)
        return r == -ENOENT ? 0 : r;
    for (size_t i = 0; i < n && r == 0; i++)
        r = fn(e, dir, names[i]);
    fs_names_free(names, n);
    return r;
}

static int remove_name(const struct compaction_queue *q, const char *dir, const char *name)
{
    char path[FS_PATH_SIZE];
    int r = fs_path(path, "%s/%s", dir, name);
    return r ? r : q->c->fs->unlink(q->c->fs, path);
}

static int move_name(const struct compaction_queue *q, const char *from_dir, const char *from, const char *to_dir,
                     struct str to)
{
    char a[FS_PATH_SIZE], b[FS_PATH_SIZE];
    int r = fs_path(a, "%s/%s", from_dir, from);
    if (r == 0)
        r = fs_path(b, "%s/%.*s", to_dir, STR_ARG(to));
    return r ? r : q->c->fs->rename(q->c->fs, a, b);
}

static int sync_folder(const struct compaction_queue *q, enum cpart part, const char *sub)
{
    char dir[FS_PATH_SIZE];
    cfile_path(q, part, sub, -1, dir);
    return q->c->fs->sync_dir(q->c->fs, dir);
}

static int remove_sub(const struct compaction_queue *q, const char *sub)
{
    int r = 0;
    for (int part = 0; part < CPARTS && r == 0; part++) {
        char dir[FS_PATH_SIZE];
        cfile_path(q, (enum cpart)part, sub, -1, dir);
        r = fs_exists(q->c->fs, dir) ? fs_remove_tree(q->c->fs, dir) : 0;
    }
    return r;
}

/* Removes the files of a compaction that was not finished. */
static int discard_unfinished(struct compaction_queue *q)
{
    return remove_sub(q, COMPACTING_DIR);
}

/* ---- replacement by Crocket ---- */

static int drop_replaced(struct cfile_walk *e, const char *dir, const char *name)
{
    int64_t base;
    if (!fs_offset_name(name, &base) || base > e->up_to || base < (int64_t)e->n * e->q->c->log_size)
        return 0;
    return remove_name(e->q, dir, name);
}

static int move_up(struct cfile_walk *e, const char *dir, const char *name)
{
    int64_t base;
    char parent[FS_PATH_SIZE];
    if (!fs_offset_name(name, &base))
        return 0;
    cfile_path(e->q, e->part, NULL, -1, parent);
    return move_name(e->q, dir, name, parent, str_from(name));
}

/* Replaces all files up to position up_to by n new files. Can be repeated after a crash at any point. */
static int replace_files(struct compaction_queue *q, size_t n, int64_t up_to)
{
    int r = 0;
    for (int part = 0; part < CPARTS && r == 0; part++) {
        struct cfile_walk e = {q, (enum cpart)part, up_to, n};
        r = each_name(&e, NULL, drop_replaced);
        if (r == 0)
            r = each_name(&e, COMPACTING_DIR, move_up);
        if (r == 0)
            r = sync_folder(q, (enum cpart)part, NULL);
    }
    char path[FS_PATH_SIZE];
    manifest_path(q, path);
    if (r == 0)
        r = q->c->fs->unlink(q->c->fs, path);
    if (r == 0)
        r = sync_folder(q, CPART_LOG, COMPACTING_DIR);
    return r ? r : discard_unfinished(q);
}

static int write_manifest(struct compaction_queue *q, size_t n, int64_t up_to)
{
    char path[FS_PATH_SIZE], text[MANIFEST_MAX];
    int r = 0, len = snprintf(text, sizeof text, FILES "%zu\n" UP_TO "%" PRId64 "\n", n, up_to);
    for (int part = 0; part < CPARTS && r == 0 && n; part++) {
        r = sync_folder(q, (enum cpart)part, COMPACTING_DIR);
        if (r == 0)
            r = sync_folder(q, (enum cpart)part, NULL);
    }
    manifest_path(q, path);
    if (r == 0 && n == 0) {
        char dir[FS_PATH_SIZE];
        cfile_path(q, CPART_LOG, COMPACTING_DIR, -1, dir);
        r = fs_mkdirs(q->c->fs, dir);
        if (r == 0)
            r = sync_folder(q, CPART_LOG, NULL);
    }
    return r ? r : fs_replace(q->c->fs, path, text, (size_t)len);
}

int compaction_replace(struct compaction_queue *q, size_t n, struct cfile_list *by)
{
    assert(mutex_is_locked(&q->c->disk_lock));
    assert(n <= q->files.n);
    size_t made = by->n;
    int64_t up_to = n ? q->files.at[n - 1]->base : 0;
    pthread_mutex_lock(&q->lock);
    int r = ARRAY_ROOM(q->files.at, &q->files.cap, q->files.n + made + 1) ? 0 : -ENOMEM;
    pthread_mutex_unlock(&q->lock);
    if (r)
        return r;
    q->unsettled = true;
    r = write_manifest(q, made, up_to);
    if (r) {
        /* The manifest may have its name although its folder could not be synced. */
        char path[FS_PATH_SIZE];
        manifest_path(q, path);
        (void)q->c->fs->unlink(q->c->fs, path);
        return r;
    }
    /* From here on readers get the new files; old ones stay open until their last reader has released them. */
    pthread_mutex_lock(&q->lock);
    for (size_t i = 0; i < n; i++)
        cfile_release(q->files.at[i]);
    memmove(q->files.at + by->n, q->files.at + n, (q->files.n - n) * sizeof q->files.at[0]);
    for (size_t i = 0; i < by->n; i++)
        q->files.at[i] = by->at[i];
    q->files.n = q->files.n - n + by->n;
    by->n = 0;
    pthread_mutex_unlock(&q->lock);
    r = replace_files(q, made, up_to);
    q->unsettled = r != 0;
    return r;
}

static bool read_manifest(struct str text, int64_t *n, int64_t *up_to)
{
    struct str files, upto;
    return str_split(&text, '\n', &files) && str_split(&text, '\n', &upto) && str_starts(files, STR_LIT(FILES)) &&
           str_starts(upto, STR_LIT(UP_TO)) && str_to_i64(str_skip(files, strlen(FILES)), n) &&
           str_to_i64(str_skip(upto, strlen(UP_TO)), up_to) && *n >= 0 && *n < FILES_MAX && *up_to >= 0;
}

static int settle_ours(struct compaction_queue *q, struct err *err)
{
    char path[FS_PATH_SIZE], *data;
    size_t len;
    int64_t n, up_to;
    manifest_path(q, path);
    int r = fs_load(q->c->fs, path, MANIFEST_MAX, &data, &len);
    if (r == -ENOENT) {
        r = discard_unfinished(q);
        return r ? err_sys(err, -r, "cannot remove an unfinished compaction of topic %s, queue %d in %s", q->topic,
                           q->id, q->c->dir)
                 : 0;
    }
    if (r)
        return err_sys(err, -r, "cannot read %s", path);
    bool ok = read_manifest(str_make(data, len), &n, &up_to);
    free(data);
    if (!ok)
        return err_set(err, EILSEQ,
                       "%s is damaged, so it is unknown which files of topic %s, queue %d were compacted; if "
                       "'crocket store check' finds all of them, remove the folder it is in",
                       path, q->topic, q->id);
    LOG(LOG_INFO, "store", "finishing an interrupted compaction of topic %s, queue %d", q->topic, q->id);
    r = replace_files(q, (size_t)n, up_to);
    return r ? err_sys(err, -r, "cannot move the compacted files of topic %s, queue %d in %s into place", q->topic,
                       q->id, q->c->dir)
             : 0;
}

/* ---- replacement by Java ---- */

static bool is_deleted(const char *name, struct str *plain)
{
    struct str s = str_from(name), end = STR_LIT(JAVA_DELETED);
    if (s.len != NAME_DIGITS + end.len || !str_eq(str_skip(s, NAME_DIGITS), end))
        return false;
    *plain = str_make(name, NAME_DIGITS);
    return true;
}

static int count_deleted(struct cfile_walk *e, const char *dir, const char *name)
{
    struct str plain;
    e->n += is_deleted(name, &plain);
    return 0;
}

static int count_all(struct cfile_walk *e, const char *dir, const char *name)
{
    e->n++;
    return 0;
}

static int bring_back(struct cfile_walk *e, const char *dir, const char *name)
{
    struct str plain;
    return is_deleted(name, &plain) ? move_name(e->q, dir, name, dir, plain) : 0;
}

static int drop_deleted(struct cfile_walk *e, const char *dir, const char *name)
{
    struct str plain;
    return is_deleted(name, &plain) ? remove_name(e->q, dir, name) : 0;
}

static int drop_without_queue(struct cfile_walk *e, const char *dir, const char *name)
{
    char path[FS_PATH_SIZE];
    int64_t base;
    if (!fs_offset_name(name, &base))
        return 0;
    cfile_path(e->q, CPART_QUEUE, NULL, base, path);
    return fs_exists(e->q->c->fs, path) ? 0 : remove_name(e->q, dir, name);
}

static int count(const struct compaction_queue *q, enum cpart part, const char *sub, each_fn fn, size_t *n)
{
    struct cfile_walk e = {.q = q, .part = part};
    int r = each_name(&e, sub, fn);
    *n = e.n;
    return r;
}

/* Finishes or undoes Java's replacement. Java renames the old log files, moves the new ones up and deletes the old
 * ones, then does the same with the queue files. While new log files are still in its folder, all old ones exist;
 * afterwards all new ones do. */
static int settle_java(struct compaction_queue *q)
{
    size_t log_deleted, queue_deleted, log_waiting, queue_waiting;
    int r = count(q, CPART_LOG, NULL, count_deleted, &log_deleted);
    if (r == 0)
        r = count(q, CPART_QUEUE, NULL, count_deleted, &queue_deleted);
    if (r == 0)
        r = count(q, CPART_LOG, JAVA_DIR, count_all, &log_waiting);
    if (r == 0)
        r = count(q, CPART_QUEUE, JAVA_DIR, count_all, &queue_waiting);
    if (r || log_deleted + queue_deleted + log_waiting + queue_waiting == 0)
        return r;
    bool back = log_waiting > 0;
    LOG(LOG_INFO, "store", "%s an unfinished compaction by a Java broker, topic %s, queue %d",
        back ? "undoing" : "finishing", q->topic, q->id);
    struct cfile_walk log = {.q = q, .part = CPART_LOG}, queue = {.q = q, .part = CPART_QUEUE};
    if (back) {
        r = each_name(&log, NULL, bring_back);
        if (r == 0 && log_deleted)
            r = each_name(&log, NULL, drop_without_queue);
    } else {
        r = each_name(&queue, JAVA_DIR, move_up);
        if (r == 0)
            r = each_name(&queue, NULL, drop_deleted);
        if (r == 0)
            r = each_name(&log, NULL, drop_deleted);
    }
    return r ? r : remove_sub(q, JAVA_DIR);
}

int compaction_settle(struct compaction_queue *q, struct err *err)
{
    int r = settle_java(q);
    if (r)
        return err_sys(err, -r, "cannot finish or undo a compaction of topic %s, queue %d in %s", q->topic, q->id,
                       q->c->dir);
    r = settle_ours(q, err);
    q->unsettled &= r != 0;
    return r;
}
