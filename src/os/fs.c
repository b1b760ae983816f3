/* File functions that work with any file system, real or simulated. */
#include "os/fs.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/array.h"
#include "base/str.h"
#include "os/folio.h"

enum { OFFSET_DIGITS = 20 };

int fs_path(char out[FS_PATH_SIZE], const char *fmt, ...)
{
    va_list ap;
    va_start(ap, fmt);
    int n = vsnprintf(out, FS_PATH_SIZE, fmt, ap);
    va_end(ap);
    return n < 0 || n >= FS_PATH_SIZE ? -ENAMETOOLONG : 0;
}

bool fs_offset_name(const char *name, int64_t *offset)
{
    return strlen(name) == OFFSET_DIGITS && strspn(name, "0123456789") == OFFSET_DIGITS &&
           str_to_i64(str_from(name), offset);
}

int fs_write_all(const struct fs *fs, int fd, const void *buf, size_t n, int64_t at)
{
    const char *p = buf;
    while (n > 0) {
        ssize_t put = fs->pwrite(fs, fd, p, n, at);
        if (put < 0)
            return (int)put;
        if (put == 0)
            return -ENOSPC;
        p += put;
        n -= (size_t)put;
        at += put;
    }
    return 0;
}

int fs_write_zeros(const struct fs *fs, int fd, int64_t at, int64_t n)
{
    static char zeros[64 * 1024]; /* not const: uses no space in the executable */
    int r = 0;
    while (r == 0 && n > 0) {
        size_t part = n < (int64_t)sizeof zeros ? (size_t)n : sizeof zeros;
        r = fs_write_all(fs, fd, zeros, part, at);
        at += (int64_t)part;
        n -= (int64_t)part;
    }
    return r;
}

int fs_read_all(const struct fs *fs, int fd, void *buf, size_t n, int64_t at)
{
    ssize_t got = fs->pread(fs, fd, buf, n, at);
    if (got < 0)
        return (int)got;
    return (size_t)got == n ? 0 : -ENODATA;
}

int64_t fs_block_size(void)
{
    return getpagesize();
}

ssize_t fs_read_until_bad(const struct fs *fs, int fd, void *buf, size_t n, int64_t at)
{
    ssize_t got = fs->pread(fs, fd, buf, n, at);
    if (got != -EIO)
        return got;
    /* The kernel fails all the pages that it has read ahead in one piece. Drop these, and ask for single blocks. */
    int64_t block = fs_block_size(), folio = folio_max(), from = at - at % folio, to = at + (int64_t)n + folio - 1;
    size_t done = 0;
    fs->dontneed(fs, fd, from, to - to % folio - from);
    fs->scattered(fs, fd, true);
    for (got = 1; got > 0 && done<n; done += got> 0 ? (size_t)got : 0) {
        size_t part = (size_t)(block - (at + (int64_t)done) % block);
        got = fs->pread(fs, fd, (char *)buf + done, part < n - done ? part : n - done, at + (int64_t)done);
    }
    fs->scattered(fs, fd, false);
    return done ? (ssize_t)done : got;
}

/* Searches [at, end) for bytes that are not zero. Returns the position of the first one or, with last=true, the end of
 * the last one; INT64_MIN if there is none. Other negative values are errors. */
static int64_t find_nonzero(const struct fs *fs, int fd, int64_t at, int64_t end, bool last)
{
    enum { CHUNK = 65536 };
    int64_t found = -1;
    char *buf = malloc(CHUNK);
    if (buf == NULL)
        return -ENOMEM;
    /* Pages of a hole count as data while they are in the page cache. So drop what was read ahead, and turn reading
     * ahead off. Reads end at a page's end: the rest of a page that was read would count as data. */
    fs->dontneed(fs, fd, at, end - at);
    fs->scattered(fs, fd, true);
    while ((at = fs->next_data(fs, fd, at)) >= 0 && at < end) {
        int64_t piece = CHUNK - at % CHUNK;
        ssize_t got = fs->pread(fs, fd, buf, (size_t)(end - at < piece ? end - at : piece), at);
        if (got <= 0) {
            at = got < 0 ? got : at;
            break;
        }
        /* If any byte is not zero, the first one is, or a byte differs from the one before it. */
        if (buf[0] != 0 || memcmp(buf, buf + 1, (size_t)got - 1) != 0) {
            ssize_t i = last ? got - 1 : 0;
            while (buf[i] == 0)
                i += last ? -1 : 1;
            found = at + i + last;
            if (!last)
                break;
        }
        at += got;
    }
    fs->scattered(fs, fd, false);
    free(buf);
    return at < 0 ? at : found < 0 ? INT64_MIN : found;
}

int fs_all_zero(const struct fs *fs, int fd, int64_t at, int64_t end)
{
    int64_t r = find_nonzero(fs, fd, at, end, false);
    return r == INT64_MIN ? 1 : r < 0 ? (int)r : 0;
}

int64_t fs_nonzero_begin(const struct fs *fs, int fd, int64_t at, int64_t end)
{
    int64_t r = find_nonzero(fs, fd, at, end, false);
    return r == INT64_MIN ? end : r;
}

int64_t fs_nonzero_end(const struct fs *fs, int fd, int64_t at, int64_t end)
{
    int64_t r = find_nonzero(fs, fd, at, end, true);
    return r == INT64_MIN ? at : r;
}

int fs_mkdirs(const struct fs *fs, const char *path)
{
    char part[FS_PATH_SIZE];
    size_t len = strlen(path);
    if (len == 0 || len >= sizeof part)
        return -ENAMETOOLONG;
    memcpy(part, path, len + 1);
    for (size_t i = 1; i <= len; i++) {
        if (part[i] != '/' && part[i] != '\0')
            continue;
        char keep = part[i];
        part[i] = '\0';
        int r = fs->mkdir(fs, part);
        if (r && r != -EEXIST) {
            /* A parent that exists is enough, even if it cannot be written (-EROFS, -EACCES). */
            struct fs_stat st;
            if (fs->stat(fs, part, &st) || !st.is_dir)
                return r;
        }
        part[i] = keep;
    }
    struct fs_stat st;
    int r = fs->stat(fs, path, &st);
    if (r)
        return r;
    return st.is_dir ? 0 : -ENOTDIR;
}

bool fs_parent(const char *path, char *out, size_t size)
{
    const char *slash = strrchr(path, '/');
    size_t len = slash == NULL || slash == path ? 1 : (size_t)(slash - path);
    if (len >= size)
        return false;
    memcpy(out, slash ? path : ".", len);
    out[len] = '\0';
    return true;
}

int fs_make_parent(const struct fs *fs, const char *path)
{
    char dir[FS_PATH_SIZE];
    return fs_parent(path, dir, sizeof dir) ? fs_mkdirs(fs, dir) : -ENAMETOOLONG;
}

int fs_sync_name(const struct fs *fs, const char *path)
{
    char dir[FS_PATH_SIZE];
    if (!fs_parent(path, dir, sizeof dir))
        return -ENAMETOOLONG;
    return fs->sync_dir(fs, dir);
}

enum keep { KEEP_NOTHING, KEEP_OLD };

static int replace_file(const struct fs *fs, const char *path, const void *data, size_t n, int private, enum keep keep)
{
    char tmp[FS_PATH_SIZE], bak[FS_PATH_SIZE];
    if (fs_path(tmp, "%s.tmp", path) || fs_path(bak, "%s.bak", path))
        return -ENAMETOOLONG;
    if (private)
        fs->unlink(fs, tmp); /* an existing file would keep its mode */
    int fd = fs->open(fs, tmp, FS_WRITE | FS_CREATE | FS_TRUNCATE | private);
    if (fd < 0)
        return fd;
    int r = fs_write_all(fs, fd, data, n, 0);
    if (r == 0)
        r = fs->datasync(fs, fd);
    int closed = fs->close(fs, fd);
    if (r == 0)
        r = closed;
    if (r == 0 && keep == KEEP_OLD && (r = fs->rename(fs, path, bak)) == -ENOENT)
        r = 0;
    if (r == 0)
        r = fs->rename(fs, tmp, path);
    if (r == 0)
        return fs_sync_name(fs, path);
    fs->unlink(fs, tmp);
    return r;
}

int fs_replace(const struct fs *fs, const char *path, const void *data, size_t n)
{
    return replace_file(fs, path, data, n, 0, KEEP_NOTHING);
}

int fs_replace_private(const struct fs *fs, const char *path, const void *data, size_t n)
{
    return replace_file(fs, path, data, n, FS_PRIVATE, KEEP_NOTHING);
}

int fs_replace_keeping(const struct fs *fs, const char *path, const void *data, size_t n)
{
    return replace_file(fs, path, data, n, 0, KEEP_OLD);
}

int fs_load_kept(const struct fs *fs, const char *path, size_t max, char **data, size_t *n)
{
    char bak[FS_PATH_SIZE];
    int r = fs_load(fs, path, max, data, n);
    return r == -ENOENT && fs_path(bak, "%s.bak", path) == 0 ? fs_load(fs, bak, max, data, n) : r;
}

int fs_load(const struct fs *fs, const char *path, size_t max, char **data, size_t *n)
{
    int fd = fs->open(fs, path, FS_READ);
    if (fd < 0)
        return fd;
    struct fs_stat st;
    int r = fs->fstat(fs, fd, &st);
    if (r == 0 && (uint64_t)st.size > max)
        r = -EFBIG;
    char *p = r ? NULL : malloc((size_t)st.size + 1);
    if (r == 0 && p == NULL)
        r = -ENOMEM;
    if (r == 0) {
        ssize_t got = fs->pread(fs, fd, p, (size_t)st.size, 0);
        if (got < 0) {
            r = (int)got;
            free(p);
        } else {
            p[got] = '\0';
            *data = p;
            *n = (size_t)got;
        }
    }
    fs->close(fs, fd);
    return r;
}

bool fs_exists(const struct fs *fs, const char *path)
{
    struct fs_stat st;
    int r = fs->stat(fs, path, &st);
    return r == 0 || r == -EIO || r == -ENOMEM || r == -ESTALE || r == -ETIMEDOUT || r == -EBADMSG || r == -EUCLEAN;
}

bool fs_is_lost(const struct fs *fs, int fd, const char *path)
{
    struct fs_stat named, open;
    int r = fs->stat(fs, path, &named);
    if (r)
        return r == -ENOENT || r == -ENOTDIR;
    return fs->fstat(fs, fd, &open) == 0 && (open.file != named.file || open.device != named.device);
}

struct name_list {
    char **names;
    size_t count, cap;
    bool dirs;
};

static int collect_name(void *arg, const char *name, bool is_dir)
{
    struct name_list *l = arg;
    if (is_dir != l->dirs)
        return 0;
    if (!ARRAY_ROOM(l->names, &l->cap, l->count + 1))
        return -ENOMEM;
    char *copy = strdup(name);
    if (copy == NULL)
        return -ENOMEM;
    l->names[l->count++] = copy;
    return 0;
}

static int by_name(const void *a, const void *b)
{
    return strcmp(*(char *const *)a, *(char *const *)b);
}

int fs_list_sorted(const struct fs *fs, const char *dir, bool dirs, char ***names, size_t *count)
{
    struct name_list l = {.dirs = dirs};
    int r = fs->list(fs, dir, collect_name, &l);
    if (r) {
        fs_names_free(l.names, l.count);
        return r;
    }
    if (l.count)
        qsort(l.names, l.count, sizeof *l.names, by_name);
    *names = l.names;
    *count = l.count;
    return 0;
}

void fs_names_free(char **names, size_t count)
{
    for (size_t i = 0; i < count; i++)
        free(names[i]);
    free(names);
}

static int remove_tree(const struct fs *fs, const char *path, const struct fs_stat *parent);

/* is_disk: NULL, or the folder lost+found stays, and *is_disk is set if there is one. */
static int remove_entries(const struct fs *fs, const char *path, const struct fs_stat *st, bool dirs, bool *is_disk)
{
    char **names;
    size_t count;
    int r = fs_list_sorted(fs, path, dirs, &names, &count);
    if (r)
        return r;
    for (size_t i = 0; i < count && r == 0; i++) {
        char sub[FS_PATH_SIZE];
        if (is_disk && strcmp(names[i], "lost+found") == 0) {
            *is_disk = true;
            continue;
        }
        r = fs_path(sub, "%s/%s", path, names[i]);
        if (r == 0)
            r = dirs ? remove_tree(fs, sub, st) : fs->unlink(fs, sub);
    }
    fs_names_free(names, count);
    return r;
}

static int remove_content(const struct fs *fs, const char *path, const struct fs_stat *st, bool *is_disk)
{
    int r = remove_entries(fs, path, st, true, is_disk);
    return r ? r : remove_entries(fs, path, st, false, NULL);
}

static int remove_tree(const struct fs *fs, const char *path, const struct fs_stat *parent)
{
    struct fs_stat st;
    int r = fs->stat(fs, path, &st);
    if (r)
        return r == -ENOENT ? 0 : r;
    if (!st.is_dir || st.is_link)
        return fs->unlink(fs, path);
    if (parent && st.device != parent->device)
        return -EXDEV;
    r = remove_content(fs, path, &st, NULL);
    return r ? r : fs->rmdir(fs, path);
}

int fs_remove_tree(const struct fs *fs, const char *path)
{
    return remove_tree(fs, path, NULL);
}

int fs_clear_tree(const struct fs *fs, const char *path)
{
    struct fs_stat st;
    int r = fs->stat(fs, path, &st);
    if (r)
        return r == -ENOENT ? 0 : r;
    if (!st.is_dir)
        return fs->unlink(fs, path);
    bool is_disk = false;
    r = remove_content(fs, path, &st, &is_disk);
    if (r || st.is_link || is_disk)
        return r;
    r = fs->rmdir(fs, path);
    return r == -EBUSY ? 0 : r; /* a mount point stays too, and is empty now */
}
