/*
 * Reads and writes files with configuration keys that commands changed. Older releases wrote all keys into these files,
 * as Java's servers do, but never read them, so their values may be outdated. Such an old file is recognized by keys that
 * no command can change. It is ignored, and renamed when the server starts.
 */
#include "cli/server/conf/server_conf_int.h"

#include "base/conf/properties.h"
#include "base/log.h"
#include "os/fs.h"
#include "os/saved_file.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

/* Returns whether the path is the configuration file, possibly by another name: a relative path or a symbolic link. */
static bool is_configuration(const struct server_conf *c, const char *path)
{
    struct stat file, other;
    return c->file && stat(c->file, &file) == 0 && stat(path, &other) == 0 && file.st_dev == other.st_dev &&
           file.st_ino == other.st_ino;
}

static bool is_record(const char *path)
{
    struct arena arena = {0};
    struct properties p;
    char *text = NULL;
    size_t len = 0;
    struct err ignored; /* ignored, as config_file_read reports errors in the file */
    bool found = fs_load(fs_real(), path, SAVED_FILE_MAX, &text, &len) == 0 &&
                 properties_parse(&arena, str_make(text, len), &p, &ignored) == 0 &&
                 (!str_is_null(properties_get(&p, STR_LIT("configStorePath"))) ||
                  !str_is_null(properties_get(&p, STR_LIT("rocketmqHome"))));
    free(text);
    arena_free(&arena);
    return found;
}

bool saved_changes_in_file(const struct server_conf *c)
{
    unsigned roles = c->roles | (c->namesrv.enableControllerInNamesrv ? SERVER_CONTROLLER : 0);
    /* A name server and a controller in one process cannot write to the same file. */
    return c->file && (roles == SERVER_NAMESRV || roles == SERVER_CONTROLLER) &&
           !server_conf_was_set(c, "configStorePath");
}

static int set_namesrv(void *arg, struct str key, struct str value, struct err *err)
{
    struct server_conf *c = arg;
    if (conf_set(&namesrv_conf_table, &c->namesrv, key, value, err))
        return -1;
    if (str_eqz(key, "bindAddress")) {
        server_conf_text(c, &c->listen, c->namesrv.bindAddress);
        c->listen_set = true;
    }
    c->namesrv_port_set |= str_eqz(key, "listenPort");
    return 0;
}

static int set_controller(void *arg, struct str key, struct str value, struct err *err)
{
    struct server_conf *c = arg;
    return conf_set(&controller_conf_table, &c->controller, key, value, err);
}

static int set_broker(void *arg, struct str key, struct str value, struct err *err)
{
    struct server_conf *c = arg;
    bool of_store = conf_find(&store_conf_table, key) != NULL;
    const struct conf_table *t = of_store ? &store_conf_table : &broker_conf_table;
    const struct conf_key *k = conf_find(t, key);
    if (broker_conf_check_deleted(key, value, err) ||
        conf_set(t, of_store ? (void *)&c->store : &c->broker, key, value, err))
        return -1;
    if (k)
        server_conf_note(c, k->name);
    c->broker_port_set |= str_eqz(key, "listenPort");
    c->grpc_port_set |= str_eqz(key, "grpcServerPort");
    return 0;
}

/* Reads a file with changed keys. set: value of configStorePath, the path of the file; if it is empty, the file is
 * `name` in the data directory. */
static int read_one(struct server_conf *c, const char *set, const char *name, config_set *fn, struct err *err)
{
    char path[FS_PATH_SIZE];
    unsigned skipped = 0;
    bool has_own = !str_blank(str_from(set));
    if ((has_own ? fs_path(path, "%s", set) : fs_path(path, "%s/%s", c->store.storePathRootDir, name)) ||
        is_configuration(c, path) || !fs_exists(fs_real(), path) || is_record(path))
        return 0;
    return config_file_read(path, fn, c, &skipped, err);
}

int saved_changes_read(struct server_conf *c, struct err *err)
{
    if (!(c->roles & (SERVER_NAMESRV | SERVER_CONTROLLER)) || saved_changes_in_file(c))
        return 0;
    return read_one(c, c->namesrv.configStorePath, NAMESRV_CHANGES, set_namesrv, err) ||
                   read_one(c, c->controller.configStorePath, CONTROLLER_CHANGES, set_controller, err)
               ? -1
               : 0;
}

int saved_changes_of_broker(struct server_conf *c, struct err *err)
{
    return c->file || !(c->roles & SERVER_BROKER) ? 0 : read_one(c, NULL, BROKER_CHANGES, set_broker, err);
}

static void make_room(const struct server_conf *c, const char *path)
{
    char old[FS_PATH_SIZE];
    if (is_configuration(c, path) || !is_record(path) || fs_path(old, "%s.old", path))
        return;
    if (rename(path, old))
        LOG(LOG_WARN, "server",
            "%s has all keys, as an older release wrote it: changes are not kept until it is removed", path);
}

void saved_changes_begin(const struct server_conf *c)
{
    if (c->roles & SERVER_BROKER)
        make_room(c, c->broker_changes);
    if (c->roles & SERVER_NAMESRV)
        make_room(c, c->namesrv.configStorePath);
    if (c->roles & SERVER_CONTROLLER)
        make_room(c, c->controller.configStorePath);
}
