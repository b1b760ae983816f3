#include "controller/takeover.h"

#include "controller/id_file.h"
#include "controller/peers.h"
#include "raft/journal.h"

#include <errno.h>

/* The state comes after the first entry of the log, which has the members of the group. So a controller whose folder was not
 * copied has a shorter log than the others, and gets the state from them. */
int takeover_write_one(const struct fs *fs, const char *dir, const struct replica_sets *state, struct err *err)
{
    struct journal j;
    struct buf text = {0};
    replica_sets_save(state, &text);
    int r = journal_open(&j, fs, dir, err);
    if (r == 0) {
        int e = buf_ok(&text) ? journal_set_snapshot(&j, RAFT_SEED_INDEX, RAFT_SEED_TERM, buf_str(&text), UINT64_MAX)
                              : -ENOMEM;
        r = e < 0 ? err_sys(err, -e, "cannot write the state of the controllers to %s", dir) : 0;
    }
    journal_close(&j);
    buf_free(&text);
    return r == 0 && state->cluster_id ? id_file_save(fs, dir, state->cluster_id, err) : r;
}

/* Checks all folders before the first one is written: otherwise a failed attempt would leave a folder that stops the
 * next one. */
static int check_free(const struct fs *fs, const char *dir, const struct controller_peers *peers, struct err *err)
{
    struct buf used = {0};
    char path[FS_PATH_SIZE];
    for (size_t i = 0; i < peers->count; i++)
        if (fs_path(path, "%s/%s", dir, peers->list[i].id) == 0 && fs_exists(fs, path))
            buf_printf(&used, " %s", path);
    int r = used.len ? err_set(err, EEXIST, "there are controllers with a state already: to start over, remove%.*s",
                               STR_ARG(buf_str(&used)))
                     : 0;
    buf_free(&used);
    return r;
}

int takeover_write(const struct fs *fs, const struct controller_conf *conf, const struct replica_sets *state,
                   struct err *err)
{
    struct controller_peers peers;
    char dir[FS_PATH_SIZE];
    int r = peers_read(&peers, conf, err) || check_free(fs, conf->controllerStorePath, &peers, err) ? -1 : 0;
    for (size_t i = 0; i < peers.count && r == 0; i++)
        r = fs_path(dir, "%s/%s", conf->controllerStorePath, peers.list[i].id)
                ? err_set(err, ENAMETOOLONG, "controllerStorePath is too long")
                : takeover_write_one(fs, dir, state, err);
    return r;
}
