#include "controller/id_file.h"

#include "model/cluster_id.h"
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

enum { TEXT_MAX = 64 };

int id_file_load(const struct fs *fs, const char *dir, int64_t *id, struct err *err)
{
    char path[FS_PATH_SIZE], *text;
    size_t len;
    int r = fs_path(path, "%s/clusterId", dir);
    *id = 0;
    if (r == 0)
        r = fs_load(fs, path, TEXT_MAX, &text, &len);
    if (r)
        return r == -ENOENT ? 0 : err_sys(err, -r, "cannot read the cluster id in %s", dir);
    *id = cluster_id_read(str_make(text, len));
    free(text);
    return *id ? 0 : err_set(err, EILSEQ, "%s is damaged: copy the file from another controller, or remove it", path);
}

int id_file_save(const struct fs *fs, const char *dir, int64_t id, struct err *err)
{
    char path[FS_PATH_SIZE], text[TEXT_MAX];
    int len = snprintf(text, sizeof text, "%lld\n", (long long)id), r = fs_path(path, "%s/clusterId", dir);
    if (r == 0)
        r = fs_replace(fs, path, text, (size_t)len);
    return r ? err_sys(err, -r, "cannot save the cluster id in %s", dir) : 0;
}

void id_file_remove(const struct fs *fs, const char *dir)
{
    char path[FS_PATH_SIZE];
    if (fs_path(path, "%s/clusterId", dir) == 0)
        (void)fs->unlink(fs, path);
}
