/*
 * Journal of the changes that a JSON file does not have yet. Each change is a line at the end of FILE.changes. The
 * first line identifies the state of the file on which the changes are based. Saving the whole file empties the
 * journal.
 *
 * After a start the lines are read up to the version that the file has; the changes after that line are applied again.
 * If no line has that version, another program has written the file, and all changes are dropped. A last line without
 * its end, or with unwritten sectors, was being written when the machine failed, and is ignored. A damaged line
 * elsewhere costs only its own change: each line has a whole item.
 *
 * If a write or a sync fails, the journal accepts no more changes until the whole file has been saved.
 */
#include "broker/saved/saved_journal.h"

#include "base/codec/crc.h"
#include "base/log.h"
#include "broker/saved/saved_file.h"
#include "os/fs.h"
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    JOURNAL_MAX = 256 * 1024 * 1024,
    FILE_MAX = 1 << 30,
    WHOLE_MAX = 1024 * 1024 /* smaller files are always saved as a whole */
};

struct saved_journal {
    char *path, *file_path;
    int64_t crc; /* CRC-32 of the file on which the changes are based; -1: only the file's version is compared */
    int fd;      /* file descriptor of the journal; -1: not open yet */
    int64_t size;
    bool failed; /* a write or a sync has failed: the journal accepts no changes until it is cleared */
    bool named;  /* the journal's directory entry has been synced; used only by the thread that syncs */
    struct buf line;
};

struct saved_journal *saved_journal_new(const char *file_path)
{
    struct saved_journal *j = calloc(1, sizeof *j);
    if (j == NULL)
        return NULL;
    j->fd = -1;
    j->crc = -1;
    j->file_path = strdup(file_path);
    if (asprintf(&j->path, "%s.changes", file_path) < 0)
        j->path = NULL;
    if (j->file_path && j->path)
        return j;
    saved_journal_free(j);
    return NULL;
}

void saved_journal_free(struct saved_journal *j)
{
    if (j == NULL)
        return;
    if (j->fd >= 0)
        fs_real()->close(fs_real(), j->fd);
    buf_free(&j->line);
    free(j->path);
    free(j->file_path);
    free(j);
}

static void fail(struct saved_journal *j, int error)
{
    if (!j->failed)
        LOG(LOG_WARN, "broker", "cannot write changes to %s: %s; they will be saved with the whole file", j->path,
            strerror(error));
    j->failed = true;
}

static void begin_line(struct saved_journal *j, struct jw *w)
{
    jw_init(w, &j->line);
    jw_begin_object(w);
}

static void end_line(struct saved_journal *j, struct jw *w)
{
    jw_end_object(w);
    buf_add_byte(&j->line, '\n');
}

/* Opens the journal, and creates its folder if necessary. */
static int open_in_folder(const struct saved_journal *j)
{
    const struct fs *fs = fs_real();
    int fd = fs->open(fs, j->path, FS_WRITE | FS_CREATE);
    if (fd != -ENOENT)
        return fd;
    int r = saved_file_make_folder(j->path);
    return r < 0 ? r : fs->open(fs, j->path, FS_WRITE | FS_CREATE);
}

static bool open_file(struct saved_journal *j)
{
    if (j->fd >= 0)
        return true;
    int fd = open_in_folder(j);
    if (fd < 0) {
        fail(j, -fd);
        return false;
    }
    j->fd = fd;
    return true;
}

void saved_journal_begin(struct saved_journal *j, const struct data_version *before)
{
    struct jw w;
    buf_clear(&j->line);
    if (j->size > 0)
        return;
    begin_line(j, &w);
    jw_key(&w, STR_LIT("base"));
    data_version_write(&w, before);
    if (j->crc >= 0)
        jw_ki64(&w, "crc", j->crc);
    end_line(j, &w);
}

void saved_journal_put(struct saved_journal *j, const struct data_version *after,
                       void (*write)(struct jw *w, const void *item), const void *item, struct str deleted)
{
    struct jw w;
    begin_line(j, &w);
    jw_key(&w, STR_LIT("version"));
    data_version_write(&w, after);
    if (write) {
        jw_key(&w, STR_LIT("item"));
        write(&w, item);
    }
    jw_kstr(&w, "deleted", deleted);
    end_line(j, &w);
}

void saved_journal_commit(struct saved_journal *j)
{
    if (j->failed || !open_file(j))
        return;
    int r = buf_ok(&j->line) ? fs_write_all(fs_real(), j->fd, j->line.data, j->line.len, j->size) : -ENOMEM;
    if (r < 0)
        fail(j, -r);
    else
        j->size += (int64_t)j->line.len;
}

void saved_journal_add(struct saved_journal *j, const struct data_version *before, const struct data_version *after,
                       void (*write)(struct jw *w, const void *item), const void *item, struct str deleted)
{
    if (j->failed)
        return;
    saved_journal_begin(j, before);
    saved_journal_put(j, after, write, item, deleted);
    saved_journal_commit(j);
}

int saved_journal_handle(const struct saved_journal *j)
{
    return j->fd;
}

int saved_journal_sync(struct saved_journal *j, int handle)
{
    if (handle < 0)
        return 0;
    int r = fs_real()->datasync(fs_real(), handle);
    if (r == 0 && !j->named) {
        r = fs_sync_name(fs_real(), j->path);
        j->named = r == 0;
    }
    return r;
}

void saved_journal_broken(struct saved_journal *j, int error)
{
    fail(j, error);
}

bool saved_journal_failed(const struct saved_journal *j)
{
    return j->failed;
}

void saved_journal_follow(struct saved_journal *j, struct str text)
{
    j->crc = crc32_ieee(text.ptr, text.len);
}

bool saved_journal_is_shorter(const struct saved_journal *j, size_t bytes)
{
    return !j->failed && (size_t)j->size < bytes;
}

bool saved_journal_suffices(const struct saved_journal *j, size_t file_bytes)
{
    return file_bytes >= WHOLE_MAX && saved_journal_is_shorter(j, file_bytes / 2);
}

void saved_journal_clear(struct saved_journal *j)
{
    bool there = j->fd >= 0 || fs_exists(fs_real(), j->path);
    int r = there && open_file(j) ? fs_real()->truncate(fs_real(), j->fd, 0) : 0;
    j->failed = false;
    j->size = 0;
    if (r < 0)
        fail(j, -r);
}

/* ---- applying the changes after a start ---- */

struct replay {
    struct saved_journal *j;
    const struct data_version *have;
    saved_journal_fn fn;
    void *arg;
    struct arena arena;
    bool follows;             /* the line with the state of the file has been found */
    struct data_version last; /* version of the table so far */
    int64_t made, damaged;    /* numbers of lines */
};

/* Returns 1 if this line describes the state of the present file, so that the changes after it are missing there;
 * otherwise 0, or a negative errno value. */
static int is_base(const struct replay *r, const struct json *entry, const struct data_version *v)
{
    int64_t crc = json_int(json_get(entry, "crc"), -1);
    char *text = NULL;
    size_t len;
    bool base = json_get(entry, "base") != NULL, same = r->have ? data_version_eq(v, r->have) : base && v->counter == 0;
    if (!same || crc < 0)
        return same;
    int e = fs_load(fs_real(), r->j->file_path, FILE_MAX, &text, &len);
    same = e == 0 && crc32_ieee(text, len) == crc;
    free(text);
    return e && e != -ENOENT ? e : same;
}

/* Returns 0 or a negative errno value. */
static int replay_line(struct replay *r, struct str line)
{
    struct data_version v;
    struct err why = {0};
    const struct json *entry = json_parse(&r->arena, line, &why), *base = entry ? json_get(entry, "base") : NULL;
    if (entry == NULL && why.code == ENOMEM)
        return -ENOMEM;
    if (entry == NULL || !data_version_read(base ? base : json_get(entry, "version"), &v)) {
        r->damaged++;
        return 0;
    }
    /* The damaged line may be the one with the state of the file. */
    if (r->damaged && !base && v.counter == r->last.counter + 1 && v.timestamp >= r->last.timestamp)
        r->follows = true;
    if (!r->follows) {
        int is = is_base(r, entry, &v);
        r->follows = is > 0;
        return is < 0 ? is : 0;
    }
    if (r->damaged && (base || v.counter < r->last.counter))
        return 0; /* left over from before the journal was emptied */
    r->last = v;
    r->made++;
    return r->fn(r->arg, &r->arena, &v, json_get(entry, "item"), json_str(entry, "deleted")) ? 0 : -ENOMEM;
}

/* Keeps a copy of a journal with damaged lines, which the next save empties. */
static int keep_damaged(const struct replay *r)
{
    char kept[FS_PATH_SIZE];
    struct err err;
    if (saved_file_keep(r->j->path, kept, &err))
        return -err.code;
    LOG(LOG_ERROR, "broker",
        "%s has %lld damaged lines, whose changes are lost; %lld others are applied. The file is kept as %s: compare it "
        "with the table, and repeat what is missing",
        r->j->path, (long long)r->damaged, (long long)r->made, kept);
    return 0;
}

/* Writes the whole lines once more, and new changes follow them. If a sync of the last process has failed, they are
 * only in memory, where they count as written: no later sync would save them. */
static void continue_behind(struct saved_journal *j, const char *text, size_t size)
{
    j->size = (int64_t)size;
    int r = open_file(j) ? fs_write_all(fs_real(), j->fd, text, size, 0) : 0;
    if (r < 0)
        fail(j, -r);
}

/* Returns whether a line has sectors that were never written, which are read as zeros. */
static bool has_hole(struct str line)
{
    return line.len && (line.ptr[0] == '\0' || str_find(line, STR_LIT("\0\0")) >= 0);
}

int64_t saved_journal_replay(struct saved_journal *j, const struct data_version *have, saved_journal_fn fn, void *arg)
{
    struct replay r = {.j = j, .have = have, .fn = fn, .arg = arg, .last = have ? *have : (struct data_version){0}};
    char *text = NULL;
    size_t len = 0, whole = 0;
    bool is_torn = false;
    int e = fs_load(fs_real(), j->path, JOURNAL_MAX, &text, &len);
    if (e == -ENOENT)
        return 0;
    for (const char *end; e == 0 && (end = memchr(text + whole, '\n', len - whole)); whole = (size_t)(end + 1 - text)) {
        const struct str line = str_make(text + whole, (size_t)(end - text) - whole);
        is_torn = end + 1 == text + len && has_hole(line);
        e = is_torn ? 0 : replay_line(&r, line);
        arena_reset(&r.arena);
    }
    if (e == 0 && r.damaged)
        e = keep_damaged(&r);
    if (e == 0 && r.follows)
        continue_behind(j, text, whole);
    else if (e == 0)
        saved_journal_clear(j);
    /* The whole table is saved before the journal is used again. */
    j->failed |= (r.damaged || is_torn) && r.follows;
    arena_free(&r.arena);
    free(text);
    return e ? e : r.made;
}
