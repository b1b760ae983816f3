/* Creates the configuration with which tools open and change the store of a stopped broker. */
#include "cli/store/store_tool.h"
#include "os/fs.h"
#include "store/offline/files.h"
#include "store/store_conf.h"

#include <errno.h>

/* Disables expiry, as the tool does not know the broker's configured retention time. */
static void keep_all(struct store_conf *c)
{
    c->fileReservedTime = INT32_MAX;
    c->cleanFileForciblyEnable = false;
}

int store_tool_conf(const struct args *a, const char *dir, struct store_conf *out, struct err *err)
{
    const struct conf_table *t = &store_conf_table;
    const char *log = args_get(a, "commitlog");
    char own[FS_PATH_SIZE];
    int64_t size = 0, queue = 0;
    if (fs_path(own, "%s/commitlog", dir))
        return err_set(err, ENAMETOOLONG, "the path %s is too long", dir);
    if (conf_defaults(t, out, err) || args_i64(a, "log-size", 4096, INT32_MAX, &size, err) ||
        args_i64(a, "queue-size", 20, INT32_MAX, &queue, err) ||
        conf_set(t, out, STR_LIT("storePathRootDir"), str_from(dir), err) ||
        (log && conf_set(t, out, STR_LIT("storePathCommitLog"), str_from(log), err)))
        return -1;
    int64_t found = store_log_file_size(fs_real(), log ? log : own);
    if (found > 0 && found <= INT32_MAX) /* an existing commit log continues with files of the same size */
        size = found;
    if (size)
        out->mappedFileSizeCommitLog = (int32_t)size;
    if (queue)
        out->mappedFileSizeConsumeQueue = (int32_t)queue;
    out->flushDiskType = FLUSH_ASYNC; /* a tool acknowledges nothing before store_close, which syncs */
    keep_all(out);
    return 0;
}
