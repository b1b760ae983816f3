/* Reads the files of a commit log without opening it as a store. */
#include "store/log/files.h"

#include "base/array.h"
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "store/log/commitlog.h"

struct clog_files {
    const struct fs *fs;
    struct clog_file *files;
    size_t n, cap;
    size_t open; /* index of the file that is open as fd */
    int fd;
    char unknown[FS_PATH_SIZE];
};

/* ---- listing the files ---- */

bool clog_name_is_litter(const char *name)
{
    static const char *const beginnings[] = {".DS_Store", "._", ".nfs", ".fuse_hidden", "Thumbs.db", "desktop.ini"};
    for (size_t i = 0; i < sizeof beginnings / sizeof beginnings[0]; i++)
        if (str_starts(str_from(name), str_from(beginnings[i])))
            return true;
    return false;
}

const char *clog_files_unknown(const struct clog_files *l)
{
    return *l->unknown ? l->unknown : NULL;
}

static int add_file(struct clog_files *l, const char *dir, const char *name)
{
    char path[FS_PATH_SIZE];
    int64_t base;
    struct fs_stat st;
    if (!fs_offset_name(name, &base))
        return *l->unknown || clog_name_is_litter(name) ? 0 : fs_path(l->unknown, "%s/%s", dir, name);
    int r = fs_path(path, "%s/%s", dir, name);
    if (r == 0)
        r = l->fs->stat(l->fs, path, &st);
    if (r)
        return r == -ENOENT ? 0 : r;
    if (st.size == 0)
        return 0; /* an empty file: a broker is just creating it */
    if (!ARRAY_ROOM(l->files, &l->cap, l->n + 1))
        return -ENOMEM;
    char *own = strdup(path);
    if (own == NULL)
        return -ENOMEM;
    l->files[l->n++] = (struct clog_file){base, st.size, own};
    return 0;
}

static int add_dir(struct clog_files *l, const char *dir)
{
    char **names;
    size_t n;
    int r = fs_list_sorted(l->fs, dir, false, &names, &n);
    if (r)
        return r == -ENOENT ? 0 : r;
    for (size_t i = 0; i < n && r == 0; i++)
        r = add_file(l, dir, names[i]);
    fs_names_free(names, n);
    return r;
}

int clog_files_open(struct clog_files **out, const struct fs *fs, const char *dirs, struct err *err)
{
    struct clog_files *l = calloc(1, sizeof *l);
    if (l == NULL)
        return err_set(err, ENOMEM, "out of memory while listing the commit log in %s", dirs);
    l->fs = fs;
    l->fd = -1;
    struct str rest = str_from(dirs), dir;
    int r = 0;
    while (r == 0 && str_split(&rest, ',', &dir)) {
        char *z = str_dupz(str_trim(dir));
        r = z ? add_dir(l, z) : -ENOMEM;
        free(z);
    }
    if (r) {
        clog_files_close(l);
        return err_sys(err, -r, "cannot list the commit log folder %s", dirs);
    }
    if (l->n)
        qsort(l->files, l->n, sizeof l->files[0], i64_order);
    *out = l;
    return 0;
}

void clog_files_close(struct clog_files *l)
{
    if (l == NULL)
        return;
    if (l->fd >= 0)
        l->fs->close(l->fs, l->fd);
    for (size_t i = 0; i < l->n; i++)
        free((char *)(uintptr_t)l->files[i].path);
    free(l->files);
    free(l);
}

size_t clog_files_count(const struct clog_files *l)
{
    return l->n;
}

const struct clog_file *clog_files_at(const struct clog_files *l, size_t i)
{
    return &l->files[i];
}

int64_t clog_files_min(const struct clog_files *l)
{
    return l->n ? l->files[0].base : 0;
}

int64_t clog_files_end(const struct clog_files *l)
{
    return l->n ? l->files[l->n - 1].base + l->files[l->n - 1].size : 0;
}

/* Returns the index of the file that holds the offset, or of the next one; n: there is none. */
static size_t find_file(const struct clog_files *l, int64_t offset)
{
    size_t at = 0;
    ARRAY_SEARCH(at, l->n, i, l->files[i].base + l->files[i].size <= offset);
    return at;
}

const struct clog_file *clog_files_find(const struct clog_files *l, int64_t offset)
{
    size_t i = find_file(l, offset);
    return i < l->n && l->files[i].base <= offset ? &l->files[i] : NULL;
}

/* Makes file number i the open one. Returns 0 or a negative errno value. */
static int open_file(struct clog_files *l, size_t i)
{
    if (l->fd >= 0 && l->open == i)
        return 0;
    if (l->fd >= 0)
        l->fs->close(l->fs, l->fd);
    l->open = i;
    l->fd = l->fs->open(l->fs, l->files[i].path, FS_READ);
    return l->fd < 0 ? l->fd : 0;
}

int64_t clog_files_skip_zeros(struct clog_files *l, const struct clog_file *f, int64_t offset)
{
    int r = open_file(l, (size_t)(f - l->files));
    int64_t at = r ? r : fs_nonzero_begin(l->fs, l->fd, offset - f->base, f->size);
    return at < 0 ? at : f->base + at;
}

ssize_t clog_files_read(struct clog_files *l, int64_t offset, void *buf, size_t n)
{
    size_t i = find_file(l, offset);
    if (i == l->n || l->files[i].base > offset)
        return 0;
    const struct clog_file *f = &l->files[i];
    int r = open_file(l, i);
    if (r)
        return r;
    int64_t rest = f->base + f->size - offset;
    return fs_read_until_bad(l->fs, l->fd, buf, (int64_t)n < rest ? n : (size_t)rest, offset - f->base);
}
