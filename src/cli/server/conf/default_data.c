#include "cli/server/conf/default_data.h"

#include "os/fs.h"

#include <errno.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static const char here[] = "crocket-data";

const char *home_dir(void)
{
    const char *home = getenv("HOME");
    if (home && *home)
        return home;
    const struct passwd *user = getpwuid(getuid());
    return user && user->pw_dir ? user->pw_dir : "";
}

static bool is_in(const char *dir, const char *name)
{
    char path[4096];
    return (size_t)snprintf(path, sizeof path, "%s/%s", dir, name) < sizeof path && access(path, F_OK) == 0;
}

bool default_data_is_store(const char *dir)
{
    return is_in(dir, "commitlog") || is_in(dir, "config");
}

static void set(struct server_conf *c, const char *dir, const char *name, const char *why)
{
    char *path;
    if (asprintf(&path, "%s%s%s", dir, *dir && *name ? "/" : "", name) < 0) {
        c->no_memory = true;
        return;
    }
    free(c->store.storePathRootDir);
    c->store.storePathRootDir = path;
    c->data_why = why;
}

void default_data_explain(const char *dir, struct err *err)
{
    char at[FS_PATH_SIZE], above[FS_PATH_SIZE];
    struct err why = *err;
    bool there = fs_path(at, "%s", dir) == 0;
    while (there && access(at, F_OK) && (there = fs_parent(at, above, sizeof above)))
        memcpy(at, above, sizeof at);
    if (there && access(at, W_OK))
        err_set(err, why.code,
                "%s. This user may not write to %s: change its owner, or choose another folder with --data", why.text,
                at);
    else if (why.code == EACCES && strstr(why.text, dir))
        err_set(err, why.code,
                "%s. If another user, such as root, has run a server here, take the files back: chown -R %u %s",
                why.text, (unsigned)geteuid(), dir);
}

void default_data(struct server_conf *c, const char *command)
{
    bool as_java = strncmp(command, "mq", 2) == 0, broker = c->roles & SERVER_BROKER;
    const char *home = home_dir();
    char store[4096];
    snprintf(store, sizeof store, "%s/store", home);
    if (access(here, F_OK) == 0 || *home == '\0')
        set(c, "", here, "");
    else if (as_java && !broker) /* Java's name server stores its data in $HOME/namesrv/kvConfig.json */
        set(c, home, "", "the same place as RocketMQ's mqnamesrv");
    else if (broker && !c->all_in_one && default_data_is_store(store))
        set(c, home, "store", "the store of RocketMQ's broker; there is no ./crocket-data");
    else if (as_java)
        set(c, home, "store", "the same place as RocketMQ's mqbroker");
    else if (access(".", W_OK))
        set(c, home, here, "the current directory cannot be written");
    else
        set(c, "", here, "");
}
