/* Tells net/legacy_servers.h which stores this process has, and whether they have run before. */
#include "cli/server/server_run_int.h"

#include "controller/peers.h"
#include "net/legacy_servers.h"
#include "os/fs.h"
#include "wire/remoting/signature.h"

#include <errno.h>

static int add_store(const char *file, bool has_users, bool has_run, struct err *err)
{
    return has_users ? legacy_servers_add_store(file, has_run, err) : legacy_servers_add_open_store(file, err);
}

int legacy_broker_store(const struct broker_conf *b, const struct store_conf *s, struct err *err)
{
    char file[FS_PATH_SIZE];
    if (fs_path(file, "%s/" BROKER_LEGACY_SERVERS, s->storePathRootDir))
        return err_set(err, ENAMETOOLONG, "the path %s is too long", s->storePathRootDir);
    return add_store(file, b->authenticationEnabled || b->aclEnable, server_conf_store_has_run(s), err);
}

int legacy_controller_store(const struct server_conf *c, struct err *err)
{
    struct controller_peers p;
    char dir[FS_PATH_SIZE], file[FS_PATH_SIZE];
    bool has_users = c->broker.authenticationEnabled;
    if (peers_read(&p, &c->controller, err))
        return -1;
    if (fs_path(dir, "%s/%s", c->controller.controllerStorePath, p.list[p.self].id) ||
        fs_path(file, "%s.legacy-servers", dir))
        return err_set(err, ENAMETOOLONG, "controllerStorePath is too long");
    if (add_store(file, has_users, fs_exists(fs_real(), dir), err))
        return -1;
    if (has_users && p.count > 1 && rem_own_signer() == NULL && !legacy_servers_upgraded_store() &&
        str_blank(str_from(c->broker.legacyServers)))
        return err_set(err, EINVAL,
                       "authenticationEnabled=true needs innerClientAuthenticationCredentials in a replicated group: "
                       "without them the controllers refuse each other's messages");
    return 0;
}
