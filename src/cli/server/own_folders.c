#include "cli/server/server_run_int.h"

#include "base/arena.h"
#include "base/log.h"
#include "os/fs.h"
#include "os/sandbox.h"

#include <stdio.h>
#include <stdlib.h>

struct folders {
    struct arena arena;
    const char *list[SANDBOX_FOLDERS];
    size_t count;
};

static void add_folder(struct folders *f, struct str path)
{
    path = str_trim(path);
    char *copy = path.len && f->count < SANDBOX_FOLDERS ? arena_strz(&f->arena, path) : NULL;
    if (copy)
        f->list[f->count++] = copy;
}

/* Adds the folder that contains a file. The server needs write permission for it, as it replaces the file with a new
 * one. */
static void add_folder_of(struct folders *f, const char *file)
{
    char folder[FS_PATH_SIZE];
    if (file && *file && fs_parent(file, folder, sizeof folder))
        add_folder(f, str_from(folder));
}

static void add_all(struct folders *f, const char *list)
{
    struct str rest = str_from(list), one;
    while (str_split(&rest, ',', &one))
        add_folder(f, one);
}

static void find_data(struct folders *f, const struct server_conf *c, const char *home)
{
    add_folder(f, str_from(c->data));
    add_folder(f, str_from(c->store.storePathRootDir));
    add_all(f, c->store.storePathCommitLog);
    add_all(f, c->store.readOnlyCommitLogStorePaths);
    add_folder_of(f, c->broker.storePathEpochFile);
    add_folder_of(f, c->broker.storePathBrokerIdentity);
    add_folder_of(f, c->broker.accessKeyFile);
    add_folder_of(f, c->namesrv.kvConfigPath);
    add_folder_of(f, c->namesrv.configStorePath);
    add_folder_of(f, c->controller.configStorePath);
    add_folder(f, str_from(c->controller.controllerStorePath));
    const char *tier = c->broker.tieredStoreFilePath;
    /* Do not create the folder of the tiered store, as it may be on a disk that is not mounted. */
    if (c->broker.tieredStoreEnable && tier && fs_exists(fs_real(), tier))
        add_folder(f, str_from(tier));
    const char *path = arena_printf(&f->arena, "%s/namesrv", home);
    add_folder(f, str_from(c->roles & SERVER_NAMESRV && c->namesrv.kvConfigPath == NULL ? path : NULL));
}

static void find_all(struct folders *f, const struct server_conf *c)
{
    const char *home = getenv("HOME") ? getenv("HOME") : ".";
    if (c->roles == SERVER_CONTAINER) /* operators may add brokers later whose folders are anywhere */
        add_folder(f, STR_LIT("/"));
    else if (c->roles != SERVER_PROXY) /* a proxy has no data */
        find_data(f, c, home);
    add_folder_of(f, c->file);
    if (c->console_secret_file && !fs_exists(fs_real(), c->console_secret_file)) /* the console creates it */
        add_folder_of(f, c->console_secret_file);
    const char *path = arena_printf(&f->arena, "%s/logs/rocketmqlogs", home);
    if (path && fs_exists(fs_real(), path)) /* servers that log to files have created the folder already */
        add_folder(f, str_from(path));
}

void give_up_the_rest(const struct server_conf *c)
{
    static struct folders f;
    const char *wish = getenv("CROCKET_SANDBOX");
    struct err err;
    if (!CROCKET_SANDBOX || (wish && str_ieq(str_from(wish), STR_LIT("off"))))
        return;
    find_all(&f, c);
    if (sandbox_enter(f.list, f.count, &err))
        LOG(LOG_INFO, "server", "%s", err.text);
    arena_free(&f.arena);
}
