/* Puts files into the trash. */
#include "store/trash.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/json/json.h"
#include "base/log.h"
#include "model/disk_limits.h"

enum { COPY_PIECE = 1 << 20, SAME_NAMES_MAX = 1000 };

/* The trash goes a little before retention deletes messages or refuses sends, also that of another broker on the disk. */
#define DISK_MARGIN 0.02

const char *trash_kind_name(enum trash_kind kind)
{
    static const char *const names[TRASH_KINDS + 1] = {"topic", "cut", "replica", "unknown"};
    return names[kind];
}

struct trash trash_of(const struct store_conf *conf, const struct fs *fs)
{
    double deletes = disk_limit_oldest(conf->diskSpaceCleanForciblyRatio);
    double refuses = disk_limit_refuses(conf->diskSpaceWarningLevelRatio);
    return (struct trash){.fs = fs,
                          .root = conf->storePathRootDir,
                          .grace_ms = (int64_t)conf->deleteGraceHours * 3600 * 1000,
                          .disk_max = (deletes < refuses ? deletes : refuses) - DISK_MARGIN};
}

bool trash_lacks_room(const struct trash *t, int64_t more)
{
    int64_t total, usable;
    return t->fs->space(t->fs, t->root, &total, &usable) == 0 &&
           (double)(total - usable + more) > (double)total * t->disk_max;
}

int trash_path(const struct trash *t, const char *id, const char *name, char out[FS_PATH_SIZE])
{
    return fs_path(out, "%s/" TRASH_FOLDER "/%s%s%s", t->root, id, name[0] ? "/" : "", name);
}

struct trash_label trash_label(const struct trash *t, enum trash_kind kind, struct str topic, int64_t log_offset)
{
    struct trash_label label = {.kind = kind, .log_offset = log_offset, .time_ms = t->fs->now_ms(t->fs)};
    snprintf(label.topic, sizeof label.topic, "%.*s", STR_ARG(topic));
    return label;
}

void trash_id(const struct trash_label *label, char out[TRASH_ID_SIZE])
{
    /* The name of a topic can be as long as that of a folder. A log can be cut at one offset more than once. */
    uint64_t tail[2] = {(uint64_t)label->time_ms};
    if (label->kind == TRASH_TOPIC)
        str_hash128(str_from(label->topic), 0, tail);
    snprintf(out, TRASH_ID_SIZE, "%s-%" PRId64 "-%" PRIx64, trash_kind_name(label->kind), label->log_offset, tail[0]);
}

static int write_file(const struct fs *fs, const char *path, struct str data)
{
    int fd = fs->open(fs, path, FS_WRITE | FS_CREATE | FS_TRUNCATE);
    if (fd < 0)
        return fd;
    int r = fs_write_all(fs, fd, data.ptr, data.len, 0);
    fs->close(fs, fd);
    return r;
}

static int write_label(const struct trash *t, const struct trash_label *label, const char *path, bool replaces)
{
    struct buf text = {0};
    struct jw w = jw_to(&text);
    jw_object(&w, JW("kind", trash_kind_name(label->kind)), JW("topic", str_from(label->topic)),
              JW("logOffset", label->log_offset), JW("time", label->time_ms), JW_BOOL("begunAgain", label->begun_again),
              JW_BOOL("cutOff", label->cut_off));
    int r = !buf_ok(&text) ? -ENOMEM
            : replaces     ? fs_replace(t->fs, path, text.data, text.len)
                           : write_file(t->fs, path, buf_str(&text));
    buf_free(&text);
    return r;
}

int trash_relabel(const struct trash *t, const struct trash_item *item)
{
    char path[FS_PATH_SIZE];
    int r = trash_path(t, item->id, "label", path);
    return r ? r : write_label(t, &item->label, path, true);
}

/* Creates the item unless it exists, and the folders of `name` in it. out: the path of `name`. */
static int prepare(const struct trash *t, const struct trash_label *label, const char *name, char out[FS_PATH_SIZE])
{
    char id[TRASH_ID_SIZE];
    trash_id(label, id);
    int r = trash_path(t, id, "label", out);
    if (r == 0 && !fs_exists(t->fs, out) && (r = fs_make_parent(t->fs, out)) == 0)
        r = write_label(t, label, out, false);
    if (r == 0)
        r = trash_path(t, id, name, out);
    return r ? r : fs_make_parent(t->fs, out);
}

static bool is_no_room(int error, const char *name)
{
    if (error != -ENOSPC && error != -EDQUOT)
        return false;
    LOG_LIMITED(LOG_WARN, "store", "there is no room in the trash for %s: it is deleted at once", name);
    return true;
}

static int sync_file(const struct fs *fs, const char *dir, const char *name)
{
    char path[FS_PATH_SIZE];
    int r = fs_path(path, "%s/%s", dir, name), fd = r ? r : fs->open(fs, path, FS_WRITE);
    if (fd < 0)
        return fd;
    r = fs->datasync(fs, fd);
    fs->close(fs, fd);
    return r;
}

int trash_sync(const struct trash *t, const struct trash_label *label)
{
    char id[TRASH_ID_SIZE], dir[FS_PATH_SIZE], **names = NULL;
    size_t n = 0;
    trash_id(label, id);
    int r = trash_path(t, id, "", dir);
    if (r == 0)
        r = fs_list_sorted(t->fs, dir, false, &names, &n);
    for (size_t i = 0; r == 0 && i < n; i++)
        r = sync_file(t->fs, dir, names[i]);
    fs_names_free(names, n);
    for (int up = 0; r == 0 && up < 3; up++) { /* the item, the trash, the store */
        r = t->fs->sync_dir(t->fs, dir);
        if (up < 2)
            *strrchr(dir, '/') = '\0';
    }
    return r == -ENOENT ? 0 : r;
}

int trash_write(const struct trash *t, const struct trash_label *label, struct str data, const char *name)
{
    char path[FS_PATH_SIZE];
    if (t->grace_ms == 0)
        return 0;
    int r = prepare(t, label, name, path);
    if (r == 0)
        r = write_file(t->fs, path, data);
    return is_no_room(r, name) ? 0 : r;
}

/* Copies [from, to), which only zeros follow up to `end`. */
static int copy_bytes(const struct fs *fs, int fd, int64_t from, int64_t to, int64_t end, int out)
{
    uint8_t *piece = malloc(COPY_PIECE);
    int r = piece ? 0 : -ENOMEM;
    for (int64_t at = from; r == 0 && at < to; at += COPY_PIECE) {
        size_t n = to - at < COPY_PIECE ? (size_t)(to - at) : COPY_PIECE;
        r = fs_read_all(fs, fd, piece, n, at);
        if (r == 0)
            r = fs_write_all(fs, out, piece, n, at - from);
    }
    free(piece);
    if (r == 0)
        r = fs->truncate(fs, out, end - from);
    return r ? r : fs->datasync(fs, out);
}

int trash_copy(const struct trash *t, const struct trash_label *label, int fd, int64_t from, int64_t to,
               const char *name)
{
    char path[FS_PATH_SIZE];
    int64_t used = t->grace_ms > 0 ? fs_nonzero_end(t->fs, fd, from, to) : from;
    if (used <= from)
        return used < 0 ? (int)used : 0;
    int r = trash_lacks_room(t, used - from) ? -ENOSPC : prepare(t, label, name, path);
    int out = r ? r : t->fs->open(t->fs, path, FS_WRITE | FS_CREATE | FS_TRUNCATE);
    r = out < 0 ? out : copy_bytes(t->fs, fd, from, used, to, out);
    if (out >= 0)
        t->fs->close(t->fs, out);
    if (r == 0 && (r = fs_sync_name(t->fs, path)) == 0)
        return trash_sync(t, label);
    if (out >= 0)
        (void)t->fs->unlink(t->fs, path);
    return is_no_room(r, name) ? 0 : r;
}

/* Copies a file or folder that lies on another file system than the trash. */
static int copy_tree(const struct trash *t, const struct trash_label *label, const char *path, const char *name)
{
    struct fs_stat st;
    int r = t->fs->stat(t->fs, path, &st);
    if (r == 0 && !st.is_dir) {
        int fd = t->fs->open(t->fs, path, FS_READ);
        if (fd < 0)
            return fd;
        r = trash_copy(t, label, fd, 0, st.size, name);
        t->fs->close(t->fs, fd);
        return r;
    }
    for (int dirs = 0; r == 0 && dirs < 2; dirs++) {
        char **names = NULL, from[FS_PATH_SIZE], to[FS_PATH_SIZE];
        size_t n = 0;
        r = fs_list_sorted(t->fs, path, dirs, &names, &n);
        for (size_t i = 0; r == 0 && i < n; i++)
            r = fs_path(from, "%s/%s", path, names[i]) || fs_path(to, "%s/%s", name, names[i])
                    ? -ENAMETOOLONG
                    : copy_tree(t, label, from, to);
        fs_names_free(names, n);
    }
    return r;
}

/* Renames a file or folder. What the item has under that name already stays, with a number behind its name. */
static int move_in(const struct fs *fs, const char *path, const char *to)
{
    char aside[FS_PATH_SIZE];
    int r = 0;
    for (int i = 1; r == 0 && i < SAME_NAMES_MAX && fs_exists(fs, to); i++)
        if ((r = fs_path(aside, "%s.%d", to, i)) == 0 && !fs_exists(fs, aside))
            r = fs->rename(fs, to, aside);
    return r ? r : fs->rename(fs, path, to);
}

int trash_move(const struct trash *t, const struct trash_label *label, const char *path, const char *name)
{
    char to[FS_PATH_SIZE];
    struct fs_stat st;
    int r = t->fs->stat(t->fs, path, &st);
    if (r)
        return r == -ENOENT ? 0 : r;
    if (t->grace_ms > 0 && (r = prepare(t, label, name, to)) == 0 && (r = move_in(t->fs, path, to)) == 0)
        return 0;
    if (r == -EXDEV)
        r = copy_tree(t, label, path, name);
    return r == 0 || is_no_room(r, name) ? fs_remove_tree(t->fs, path) : r;
}
