/*
 * --recover-cluster: most machines of --peers are lost for good, and this one founds a new cluster with what it has.
 *
 *   1. The command prints what the machine has and may lack. With --accept-loss it leaves the file `recover`.
 *   2. The server finds that at its next start. So the command also works in the container of a running server. The file names
 *      the end of the controller's log, and is void if the cluster has gone on since.
 *
 * The new cluster gets a new id, so that it and the lost machines refuse each other if those come back.
 */
#include "cli/server/server_cmd.h"

#include "base/arena.h"
#include "base/log.h"
#include "broker/ha/epochs.h"
#include "cli/server/conf/cluster.h"
#include "controller/survivor.h"
#include "controller/takeover.h"
#include "net/tls/tls.h"
#include "os/host.h"
#include "serve/ha/membership.h"
#include "store/checkpoint.h"
#include "store/replica.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define REQUEST_FILE "%s/recover"
#define NEXT_LOG     "%s.recovered"

enum { REQUEST_MAX = 32 };

struct cluster_recovery {
    struct server_conf *conf;
    struct cluster *cluster;
    struct arena arena;
    char dir[FS_PATH_SIZE]; /* of the controller's log */
    char request_path[FS_PATH_SIZE], request[REQUEST_MAX];
    struct replica_sets former, state;
    const char *identities[MACHINES_MAX];
    const struct store_conf *stores[MACHINES_MAX]; /* of the same brokers */
    size_t identity_count;
};

static int read_epoch(const struct cluster_broker *g, int32_t *epoch, struct err *err)
{
    char path[FS_PATH_SIZE];
    const char *set = g->broker.storePathEpochFile;
    if (set ? fs_path(path, "%s", set) : fs_path(path, "%s/epochFileCheckpoint", g->store.storePathRootDir))
        return err_set(err, ENAMETOOLONG, "the path %s is too long", g->store.storePathRootDir);
    struct epochs *all = epochs_open(path, err);
    if (all == NULL)
        return -1;
    *epoch = epochs_last(all).number;
    epochs_free(all);
    return 0;
}

static void print_group(const struct cluster_broker *g, bool was_complete)
{
    char path[FS_PATH_SIZE], when[64] = "an unknown time";
    struct checkpoint saved;
    struct tm parts;
    if (fs_path(path, "%s/checkpoint", g->store.storePathRootDir) == 0 &&
        checkpoint_read(&saved, fs_real(), path, &(struct err){0}) == 0 && saved.log_time > 0)
        strftime(when, sizeof when, "%F %T %Z", localtime_r(&(time_t){saved.log_time / 1000}, &parts));
    printf("  %s: has the messages up to %s; %s\n", g->broker.brokerName, when,
           was_complete ? "was in sync when this machine last heard of the others"
                        : "was NOT IN SYNC, so later messages are probably missing");
}

static int add_group(struct cluster_recovery *r, const struct cluster_broker *g, struct err *err)
{
    struct identity_file file;
    char path[FS_PATH_SIZE];
    int rc = identity_file_path(path, g->broker.storePathBrokerIdentity, g->store.storePathRootDir);
    if (rc == 0)
        rc = identity_file_read(&r->arena, path, &file);
    if (rc == -ENOENT) {
        printf("  %s: this machine has never joined the group, so ALL ITS MESSAGES may be missing\n",
               g->broker.brokerName);
        return 0;
    }
    if (rc)
        return err_sys(err, -rc, "cannot read the identity file of %s", g->broker.brokerName);
    struct surviving_broker b = {file.cluster, file.name, file.id, 0};
    if (read_epoch(g, &b.epoch, err))
        return -1;
    print_group(g, survivor_was_complete(&r->former, &b));
    r->stores[r->identity_count] = &g->store;
    r->identities[r->identity_count] = arena_strz(&r->arena, str_from(path));
    if (r->identities[r->identity_count++] == NULL || !survivor_add(&r->state, &r->former, &b))
        return err_set(err, ENOMEM, "out of memory for the state of the controllers");
    return 0;
}

static int report(struct cluster_recovery *r, struct err *err)
{
    printf("What this machine has:\n");
    for (size_t i = 0; i < r->cluster->count; i++)
        if (add_group(r, &r->cluster->brokers[i], err))
            return -1;
    printf("\nIt cannot know what the others did without it. If it was stopped or cut off before they were lost,\n"
           "all messages, offsets and settings since then are missing, also in groups that were in sync.\n"
           "Resend what was sent after the times above. If a lost machine can still be started, do that instead.\n\n");
    fflush(stdout);
    return 0;
}

static int take_next_log(const char *next, const char *dir, struct err *err)
{
    int rc = fs_real()->rename(fs_real(), next, dir);
    if (rc || (rc = fs_sync_name(fs_real(), dir)))
        return err_sys(err, -rc, "cannot rename %s to %s", next, dir);
    return 0;
}

/* The controller's folder changes last, so that the next start repeats this after a failure. */
static int found_cluster(struct cluster_recovery *r, struct err *err)
{
    const struct fs *fs = fs_real();
    char next[FS_PATH_SIZE];
    r->state.cluster_id = host_random_id();
    if (fs_path(next, NEXT_LOG, r->dir))
        return err_set(err, ENAMETOOLONG, "controllerStorePath is too long");
    (void)fs_remove_tree(fs, next);
    if (takeover_write_one(fs, next, &r->state, err))
        return -1;
    /* Consumers that are beyond the ends of these logs have to be set back, or they skip as many new messages. */
    for (size_t i = 0; i < r->identity_count; i++)
        if (store_mark_as_copy(r->stores[i], fs, err) ||
            identity_file_set_cluster(r->identities[i], r->state.cluster_id, err))
            return -1;
    if (machines_set_log_aside(r->dir, err) || take_next_log(next, r->dir, err))
        return -1;
    LOG(LOG_WARN, "server",
        "this machine is now the first of a new cluster, with the id %lld: start the others with empty data directories",
        (long long)r->state.cluster_id);
    return 0;
}

static int check_owner(const char *data, struct err *err)
{
    struct stat st;
    if (stat(data, &st))
        return err_sys(err, errno, "cannot use the data directory %s", data);
    if (st.st_uid != geteuid() && geteuid() == 0)
        return err_set(err, EPERM, "run this as the owner of %s, or the server cannot read the new files", data);
    return 0;
}

static int examine(struct cluster_recovery *r, struct err *err)
{
    struct server_conf *c = r->conf;
    uint64_t last = 0;
    if (machines_find_survivor(&c->machines, c->controller.controllerStorePath, cluster_id_of_brokers(c), r->dir,
                               err) ||
        (r->cluster = cluster_look(c, err)) == NULL || survivor_read(r->dir, &r->former, &last, err))
        return -1;
    snprintf(r->request, sizeof r->request, "%llu\n", (unsigned long long)last);
    return 0;
}

static void end(struct cluster_recovery *r)
{
    replica_sets_free(&r->former);
    replica_sets_free(&r->state);
    cluster_free(r->cluster);
    arena_free(&r->arena);
}

static int request(struct cluster_recovery *r, bool accepts_loss, struct err *err)
{
    struct server_conf *c = r->conf;
    if (c->machines.count == 0)
        return err_set(err, ARGS_WRONG, "--recover-cluster needs the options of the server, with its --peers list");
    if (check_owner(c->data, err) || tls_use(&c->tls, err) || examine(r, err) || report(r, err))
        return -1;
    if (!accepts_loss)
        return err_set(err, ECANCELED, "nothing was changed. To go on with these messages only, add --accept-loss");
    int rc = fs_path(r->request_path, REQUEST_FILE, c->controller.controllerStorePath);
    if (rc || (rc = fs_replace(fs_real(), r->request_path, r->request, strlen(r->request))))
        return err_sys(err, -rc, "cannot write " REQUEST_FILE, c->controller.controllerStorePath);
    printf(
        "At its next start this machine founds a new cluster. Stop the consumers, which may have read further than it.\n"
        "Restart it with the new --peers list and without these two options. Then start the other machines with empty\n"
        "data directories, and the consumers.\n");
    return 0;
}

int cluster_request_recovery(struct server_conf *c, bool accepts_loss, struct err *err)
{
    struct cluster_recovery r = {.conf = c};
    int rc = request(&r, accepts_loss, err);
    end(&r);
    tls_end();
    return rc;
}

/* Returns whether the last start has ended between setting the former log aside and taking the next one. */
static bool find_interrupted(struct cluster_recovery *r, char next[FS_PATH_SIZE])
{
    for (int number = 0; number < MACHINES_MAX; number++)
        if (fs_path(r->dir, "%s/n%d", r->conf->controller.controllerStorePath, number) == 0 &&
            fs_path(next, NEXT_LOG, r->dir) == 0 && fs_exists(fs_real(), next) && !fs_exists(fs_real(), r->dir))
            return true;
    return false;
}

static int recover(struct cluster_recovery *r, struct str requested, struct err *err)
{
    char next[FS_PATH_SIZE];
    if (cluster_check(r->conf, err))
        return -1;
    if (find_interrupted(r, next))
        return take_next_log(next, r->dir, err);
    int rc = examine(r, err);
    if (rc && err->code != EALREADY)
        return -1;
    if (rc || !str_eqz(requested, r->request))
        LOG(LOG_WARN, "server",
            "not founding a new cluster: this one has had a majority again since --recover-cluster");
    else if (report(r, err) || found_cluster(r, err))
        return -1;
    return 0;
}

static int remove_request(const struct cluster_recovery *r, struct err *err)
{
    int rc = fs_real()->unlink(fs_real(), r->request_path);
    if (rc || (rc = fs_sync_name(fs_real(), r->request_path)))
        return err_sys(err, -rc, "cannot remove %s", r->request_path);
    return 0;
}

int cluster_recover_if_requested(struct server_conf *c, struct err *err)
{
    struct cluster_recovery r = {.conf = c};
    const struct machines listed = c->machines;
    char *text;
    size_t len;
    if (c->machines.count == 0 || fs_path(r.request_path, REQUEST_FILE, c->controller.controllerStorePath))
        return 0;
    int rc = fs_load(fs_real(), r.request_path, REQUEST_MAX, &text, &len);
    if (rc)
        return rc == -ENOENT ? 0 : err_sys(err, -rc, "cannot read %s", r.request_path);
    rc = recover(&r, str_make(text, len), err) ? -1 : remove_request(&r, err);
    c->machines = listed;
    free(text);
    end(&r);
    return rc;
}
