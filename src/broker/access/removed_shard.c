#include "broker/access/removed_shard.h"

#include "base/log.h"
#include "broker/broker_int.h"
#include "os/fs.h"

#include <errno.h>

#define REMOVED_FILE "%s/shardRemoved"

/* A clone of the data that runs without --shard is a cluster of its own. */
void removed_shard_load(struct broker *b)
{
    char path[FS_PATH_SIZE];
    struct fs_stat st;
    atomic_store(&b->is_removed, !str_blank(str_from(b->conf->shardName)) &&
                                     fs_path(path, REMOVED_FILE, b->config_dir) == 0 &&
                                     fs_real()->stat(fs_real(), path, &st) == 0);
}

static int save(const struct broker *b, bool is_removed)
{
    const struct fs *fs = fs_real();
    char path[FS_PATH_SIZE];
    int e = fs_path(path, REMOVED_FILE, b->config_dir);
    if (e)
        return e;
    if (is_removed)
        return fs_replace(fs, path, "", 0);
    e = fs->unlink(fs, path);
    return e && e != -ENOENT ? e : fs->sync_dir(fs, b->config_dir);
}

void removed_shard_set(struct broker *b, bool is_removed)
{
    if (str_blank(str_from(b->conf->shardName)) || atomic_exchange(&b->is_removed, is_removed) == is_removed)
        return;
    const int e = save(b, is_removed);
    if (is_removed)
        LOG(LOG_WARN, "broker", "%s refuses all sends, as its shard has left the cluster: stop this machine",
            b->conf->brokerName);
    else
        LOG(LOG_INFO, "broker", "%s accepts sends again, as its shard is back in the cluster", b->conf->brokerName);
    if (e)
        LOG(LOG_ERROR, "broker", "cannot save that in %s: %s. After a restart the name servers have to tell it again",
            b->config_dir, strerror(-e));
}

bool removed_shard_check(const struct broker *b, struct refusal *no)
{
    return !atomic_load_explicit(&b->is_removed, memory_order_relaxed) ||
           refuse(no, REFUSED_SERVICE_NOT_AVAILABLE,
                  "broker unable to service: shard %s has left the cluster, so send to another broker",
                  b->conf->shardName);
}
