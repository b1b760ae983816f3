/* Stores objects as files of a folder, for example on a network file system. A file is first written as
 * NAME.unfinished. */
#include "tier/bucket.h"

#include <errno.h>
#include <stdlib.h>

enum { PIECE = 1 << 20 };

struct bucket_folder {
    struct bucket bucket;
    const struct fs *fs;
    char *path;
};

static int write_file(const struct fs *fs, const char *path, const struct bucket_source *from)
{
    uint8_t *piece = malloc(PIECE);
    int fd = piece ? fs->open(fs, path, FS_WRITE | FS_CREATE | FS_TRUNCATE | FS_PRIVATE) : -ENOMEM, r = fd < 0 ? fd : 0;
    for (uint64_t at = 0; r == 0 && at < from->size; at += PIECE) {
        size_t n = from->size - at < PIECE ? (size_t)(from->size - at) : PIECE;
        r = from->read(from->arg, at, piece, n) ? fs_write_all(fs, fd, piece, n, (int64_t)at) : -EIO;
    }
    if (r == 0)
        r = fs->datasync(fs, fd);
    if (fd >= 0)
        fs->close(fs, fd);
    free(piece);
    return r;
}

static int folder_put(struct bucket *b, const char *name, const struct bucket_source *from, struct err *err)
{
    const struct bucket_folder *f = (const struct bucket_folder *)b;
    char path[FS_PATH_SIZE], unfinished[FS_PATH_SIZE];
    int r = fs_path(path, "%s/%s", f->path, name);
    if (r == 0)
        r = fs_path(unfinished, "%s" BUCKET_UNFINISHED, path);
    if (r == 0 && !from->existing)
        r = fs_make_parent(f->fs, path);
    if (r == 0)
        r = write_file(f->fs, unfinished, from);
    if (r == 0)
        r = f->fs->rename(f->fs, unfinished, path);
    if (r == 0)
        r = fs_sync_name(f->fs, path);
    else
        (void)f->fs->unlink(f->fs, unfinished);
    return r ? err_sys(err, -r, "cannot write %s/%s", f->path, name) : 0;
}

static int get(struct bucket *b, const char *name, int64_t at, void *to, size_t n, struct err *err)
{
    const struct bucket_folder *f = (const struct bucket_folder *)b;
    char path[FS_PATH_SIZE];
    int r = fs_path(path, "%s/%s", f->path, name), fd = r ? r : f->fs->open(f->fs, path, FS_READ);
    r = fd < 0 ? fd : fs_read_all(f->fs, fd, to, n, at);
    if (fd >= 0)
        f->fs->close(f->fs, fd);
    return r ? err_sys(err, -r, "cannot read %s/%s", f->path, name) : 0;
}

/* A list, or without fn a removal of unfinished files. */
struct folder_listing {
    const struct bucket_folder *f;
    const char *folder;
    bucket_name_fn fn;
    void *arg;
};

static int list_below(const struct folder_listing *l, const char *folder);

static int list_name(void *arg, const char *name, bool is_dir)
{
    const struct folder_listing *l = arg;
    char path[FS_PATH_SIZE], below[FS_PATH_SIZE];
    struct fs_stat st;
    int r = fs_path(below, "%s/%s", l->folder, name);
    if (r == 0 && is_dir)
        return list_below(l, below);
    bool unfinished = str_ends(str_from(name), STR_LIT(BUCKET_UNFINISHED));
    if (r || unfinished != (l->fn == NULL))
        return r;
    r = fs_path(path, "%s/%s", l->f->path, below);
    if (r == 0 && unfinished)
        (void)l->f->fs->unlink(l->f->fs, path);
    else if (r == 0 && (r = l->f->fs->stat(l->f->fs, path, &st)) == 0)
        l->fn(l->arg, str_from(below), st.size);
    return r == -ENOENT ? 0 : r; /* it was removed meanwhile */
}

static int list_below(const struct folder_listing *l, const char *folder)
{
    struct folder_listing below = *l;
    char path[FS_PATH_SIZE];
    below.folder = folder;
    int r = fs_path(path, "%s/%s", l->f->path, folder);
    if (r == 0)
        r = l->f->fs->list(l->f->fs, path, list_name, &below);
    return r == -ENOENT ? 0 : r;
}

static int list(struct bucket *b, const char *folder, bucket_name_fn fn, void *arg, struct err *err)
{
    const struct bucket_folder *f = (const struct bucket_folder *)b;
    const struct folder_listing l = {f, folder, fn, arg};
    struct fs_stat st;
    /* A folder whose file system is not mounted must not look like one without objects. */
    int r = f->fs->stat(f->fs, f->path, &st);
    if (r == 0)
        r = list_below(&l, folder);
    return r ? err_sys(err, -r, "cannot list %s/%s", f->path, folder) : 0;
}

static int remove_one(struct bucket *b, const char *name, struct err *err)
{
    const struct bucket_folder *f = (const struct bucket_folder *)b;
    char path[FS_PATH_SIZE];
    int r = fs_path(path, "%s/%s", f->path, name);
    if (r == 0)
        r = f->fs->unlink(f->fs, path);
    return r && r != -ENOENT ? err_sys(err, -r, "cannot remove %s/%s", f->path, name) : 0;
}

static int tidy(struct bucket *b, const char *folder, struct err *err)
{
    return list(b, folder, NULL, NULL, err);
}

static void end(struct bucket *b)
{
    struct bucket_folder *f = (struct bucket_folder *)b;
    free(f->path);
    free(f);
}

static const struct bucket_kind kind = {folder_put, get, list, remove_one, tidy, end};

struct bucket *bucket_folder(const struct fs *fs, const char *path, struct err *err)
{
    struct bucket_folder *f = calloc(1, sizeof *f);
    struct fs_stat st;
    char *copy = f ? strdup(path) : NULL;
    int r = copy ? fs->stat(fs, path, &st) : -ENOMEM;
    if (r) {
        err_sys(err, -r, "cannot use the folder %s (tieredStoreFilePath); create or mount it", path);
        free(copy);
        free(f);
        return NULL;
    }
    *f = (struct bucket_folder){{&kind}, fs, copy};
    return &f->bucket;
}

void bucket_free(struct bucket *b)
{
    if (b)
        b->kind->free(b);
}
