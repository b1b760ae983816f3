#include "store/offline/new_dir.h"

#include <errno.h>

static int path_of(const char *name, char out[FS_PATH_SIZE])
{
    return fs_path(out, "%s.unfinished", name);
}

int new_dir_begin(const struct fs *fs, const char *name, char out[FS_PATH_SIZE], struct err *err)
{
    if (fs_exists(fs, name))
        return err_set(err, EEXIST, "%s exists: name a directory that does not", name);
    int e = path_of(name, out);
    if (e == 0 && fs_exists(fs, out))
        return err_set(err, EEXIST, "%s is left over from an interrupted run: remove it first", out);
    if (e == 0)
        e = fs_mkdirs(fs, out);
    return e ? err_sys(err, -e, "cannot create %s", name) : 0;
}

int new_dir_close_file(const struct fs *fs, int fd)
{
    int synced = fs->datasync(fs, fd), closed = fs->close(fs, fd);
    return synced ? synced : closed;
}

int new_dir_end(const struct fs *fs, const char *name, struct err *err)
{
    char unfinished[FS_PATH_SIZE];
    int e = path_of(name, unfinished), fd = e ? e : fs->open(fs, unfinished, FS_READ);
    e = fd < 0 ? fd : fs->sync_all(fs, fd);
    if (fd >= 0)
        fs->close(fs, fd);
    if (e == 0)
        e = fs->rename(fs, unfinished, name);
    if (e == 0)
        e = fs_sync_name(fs, name);
    return e ? err_sys(err, -e, "cannot finish %s", name) : 0;
}
