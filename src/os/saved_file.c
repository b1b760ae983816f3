#include "os/saved_file.h"

#include "base/conf/properties_edit.h"
#include "base/log.h"
#include "os/fs.h"
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

int saved_file_make_folder(const char *path)
{
    const struct fs *fs = fs_real();
    char dir[FS_PATH_SIZE];
    if (!fs_parent(path, dir, sizeof dir))
        return -ENAMETOOLONG;
    int r = fs_mkdirs(fs, dir);
    return r ? r : fs_sync_name(fs, dir);
}

static int not_saved(const char *path, int rc, struct err *err)
{
    LOG(LOG_ERROR, "server", "cannot save %s: %s", path, strerror(-rc));
    return err_set(err, -rc, "the change is in effect, but it could not be saved to %s: %s%s", path, strerror(-rc),
                   rc == -EACCES || rc == -EPERM ? ". Let the user of the server write there" : "");
}

int saved_file_keeping(const char *path, const struct buf *text)
{
    int r = buf_ok(text) ? fs_replace_keeping(fs_real(), path, text->data, text->len) : -ENOMEM;
    if (r == -ENOENT && (r = saved_file_make_folder(path)) == 0)
        r = fs_replace_keeping(fs_real(), path, text->data, text->len);
    return r;
}

int saved_file_write(const char *path, const struct buf *content, struct err *err)
{
    int rc = saved_file_keeping(path, content);
    return rc ? not_saved(path, rc, err) : 0;
}

/* Writes into a file that cannot be replaced, because it is mounted alone into a container, or its folder belongs to
 * another user. why: the error of replacing it, returned if writing fails too. */
static int overwrite(const struct fs *fs, const char *path, const struct buf *text, int why)
{
    int fd = fs->open(fs, path, FS_WRITE);
    if (fd < 0)
        return why;
    int rc = fs_write_all(fs, fd, text->data, text->len, 0);
    if (rc == 0)
        rc = fs->truncate(fs, fd, (int64_t)text->len);
    if (rc == 0)
        rc = fs->datasync(fs, fd);
    fs->close(fs, fd);
    return rc;
}

/* The file may have passwords, so the new one gets the owner, group and mode of the old one. If this process cannot set
 * the group, its own group gets no more rights than all other users. */
int saved_file_replace(const char *path, const struct buf *text)
{
    struct stat old;
    bool replaces = stat(path, &old) == 0;
    int rc = fs_replace_private(fs_real(), path, text->data, text->len);
    if (replaces && (rc == -EBUSY || rc == -EACCES || rc == -EPERM || rc == -EROFS))
        return overwrite(fs_real(), path, text, rc);
    if (rc || !replaces)
        return rc;
    mode_t mode = old.st_mode & 0777;
    /* Links are not followed, since root may do this in a folder that belongs to another user. */
    int fd = open(path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
    if (fd >= 0 && fchown(fd, old.st_uid, old.st_gid) && fchown(fd, (uid_t)-1, old.st_gid))
        mode = (mode & ~(mode_t)070) | (mode & 07) << 3;
    if (fd < 0 || fchmod(fd, mode))
        LOG(LOG_WARN, "server", "only the owner can read %s now: its mode could not be kept: %s", path,
            strerror(errno));
    if (fd >= 0)
        close(fd);
    return 0;
}

/* Uses a lock, so that changes by several threads do not overwrite each other. */
int saved_file_change(const char *path, const struct properties *changes, struct err *err)
{
    static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
    const struct fs *fs = fs_real();
    struct arena arena = {0};
    struct buf edited = {0};
    char *text = NULL;
    size_t len = 0;
    pthread_mutex_lock(&lock);
    int rc = saved_file_make_folder(path);
    if (rc == 0 && (rc = fs_load(fs, path, SAVED_FILE_MAX, &text, &len)) == -ENOENT)
        rc = 0;
    if (rc == 0) {
        properties_edit(&arena, str_make(text ? text : "", len), changes, &edited);
        rc = buf_ok(&edited) ? saved_file_replace(path, &edited) : -ENOMEM;
    }
    pthread_mutex_unlock(&lock);
    free(text);
    buf_free(&edited);
    arena_free(&arena);
    return rc ? not_saved(path, rc, err) : 0;
}
