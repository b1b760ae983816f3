/*
 * Opening access control when a broker starts:
 *   1. Refuse a replicated group without credentials for its own requests.
 *   2. Load users and policies. aclEnable adds the RocketMQ 4 accounts, migrateAuthFromV1Enabled converts them to
 *      users.
 *   3. Create the super users named in the configuration, and take over changes of their secrets (configured.c).
 *
 * An error in any step ends the start.
 */
#include "broker/access/open.h"

#include "base/log.h"
#include "broker/access/configured.h"
#include "broker/access/plain_acl.h"
#include "broker/access/users.h"
#include "broker/broker_int.h"
#include "os/fs.h"
#include <errno.h>
#include <stdlib.h>

/* Reads the user in a value like {"username":"NAME","password":"SECRET"} into the arena. For a blank value the name is
 * null. a: the stored users, or NULL. */
static int read_user(const struct access *a, struct arena *arena, const char *key, const char *text, const char *name,
                     const char *secret, struct user_info *out, struct err *err)
{
    struct err why;
    *out = (struct user_info){.type = STR_LIT("Super")};
    if (str_blank(str_from(text)))
        return 0;
    const struct json *json = json_parse(arena, arena_str(arena, str_from(text)), &why);
    out->username = json_str(json, name);
    out->password = json_str(json, secret);
    const struct str written = json_str(json, CONFIGURED_AS_WRITTEN);
    if (a && written.len && access_was_configured(a, out->username, written))
        out->password = written;
    return str_blank(out->username) || str_blank(out->password)
               ? err_set(err, EINVAL, "%s must look like this: {\"%s\":\"NAME\",\"%s\":\"SECRET\"}", key, name, secret)
               : 0;
}

#define FIRST_USER "initAuthenticationUser", c->initAuthenticationUser, "username", "password"
#define SERVERS_USER                                                                                                   \
    "innerClientAuthenticationCredentials", c->innerClientAuthenticationCredentials, "accessKey", "secretKey"

/* Creates the super user named in a setting, or notes that its secret has changed. */
static int make_user(struct access *a, const char *key, const char *text, const char *name, const char *secret,
                     enum configured_user which, struct err *err)
{
    struct arena arena = {0};
    struct user_info u;
    struct refusal no = {.text = "out of memory"};
    int r = read_user(a, &arena, key, text, name, secret, &u, err);
    if (r == 0 && !str_is_null(u.username) && !access_configure(a, &u, which, &no))
        r = err_set(err, EIO, "%s: %s", key, no.text);
    arena_free(&arena);
    return r;
}

/* Finds the conf folder with the RocketMQ 4 accounts. */
static int find_conf(const struct broker_conf *c, const char *config_path, char out[FS_PATH_SIZE], struct err *err)
{
    const char *env = getenv("ROCKETMQ_HOME");
    const char *home = c->rocketmqHome ? c->rocketmqHome : env && *env ? env : NULL;
    if (home)
        return fs_path(out, "%s/conf", home) ? err_set(err, ENAMETOOLONG, "rocketmqHome is too long") : 0;
    if (config_path && fs_parent(config_path, out, FS_PATH_SIZE))
        return 0;
    return err_set(err, ENOENT,
                   "aclEnable and migrateAuthFromV1Enabled need the folder of plain_acl.yml: set rocketmqHome, or "
                   "ROCKETMQ_HOME in the environment");
}

/* Returns whether Java's broker has left its users in the folder, and the only users here are those from the
 * configuration. */
static bool lacks_javas_users(const struct broker_conf *c, const char *folder, size_t users)
{
    char path[FS_PATH_SIZE];
    size_t made = !str_blank(str_from(c->initAuthenticationUser)) +
                  (size_t)!str_blank(str_from(c->innerClientAuthenticationCredentials));
    return users <= made && fs_path(path, "%s/users/CURRENT", folder) == 0 && fs_exists(fs_real(), path);
}

/* Logs how to create users if a login is required but there are none; otherwise it is hard to see why all requests are
 * refused. */
static void tell_login(struct access *a, const struct broker_conf *c, const char *folder)
{
    const struct caller own = {0};
    struct arena arena = {0};
    struct user_info *users;
    struct refusal no;
    size_t n;
    bool known = access_users(a, &own, STR_NULL, false, &arena, &users, &n, &no), none = known && n == 0;
    LOG(none ? LOG_WARN : LOG_INFO, "broker", "authenticationEnabled=true: only signed requests are served%s",
        none ? ", and there are no users yet; initAuthenticationUser creates the first one" : "");
    if (known && lacks_javas_users(c, folder, n))
        LOG(LOG_WARN, "broker",
            "%s/users has the users of Java's broker, which are not read here: they are refused until they are copied, as "
            "crocket help access says (crocket admin copyUser, copyAcl)",
            folder);
    arena_free(&arena);
}

static bool migrates(const struct broker_conf *c)
{
    return str_ieq(str_from(c->migrateAuthFromV1Enabled), STR_LIT("true"));
}

/* Reads the access settings. plain: buffer for the path of the folder with the RocketMQ 4 accounts. */
static int read_settings(const struct broker_conf *c, bool replicated, const char *config_path,
                         char plain[FS_PATH_SIZE], struct access_conf *out, struct err *err)
{
    if (c->authenticationEnabled && replicated && str_blank(str_from(c->innerClientAuthenticationCredentials)))
        return err_set(
            err, EINVAL,
            "authenticationEnabled=true needs innerClientAuthenticationCredentials in a replicated group: without "
            "them no replica may copy topics, groups, offsets and users");
    if ((c->aclEnable || migrates(c)) && find_conf(c, config_path, plain, err))
        return -1;
    *out = (struct access_conf){
        .key_file = c->accessKeyFile,
        .cluster = c->brokerClusterName,
        .plain_folder = c->aclEnable ? plain : NULL,
        .authentication = c->authenticationEnabled || c->aclEnable,
        .authorization = c->authorizationEnabled || c->aclEnable,
        .administered_from_anywhere = c->administrationFromAnywhere,
        .trusted = c->trustedAddresses,
        .authentication_whitelist = c->authenticationWhitelist,
        .authorization_whitelist = c->authorizationWhitelist,
    };
    return 0;
}

int broker_check_access(const struct broker_conf *c, bool replicated, const char *config_path, struct err *err)
{
    char plain[FS_PATH_SIZE];
    struct arena arena = {0};
    struct access_conf conf;
    struct plain_acl accounts;
    struct user_info user;
    int r = read_settings(c, replicated, config_path, plain, &conf, err);
    struct access *a = r ? NULL : access_new(&conf, err);
    if (a == NULL || ((c->aclEnable || migrates(c)) && plain_acl_read(&arena, plain, &accounts, err)) ||
        read_user(NULL, &arena, FIRST_USER, &user, err) || read_user(NULL, &arena, SERVERS_USER, &user, err))
        r = -1;
    access_free(a);
    arena_free(&arena);
    return r;
}

int broker_open_access(struct broker *b, const char *folder, struct err *err)
{
    const struct broker_conf *c = b->conf;
    const bool replicated = broker_is_slave(b) || c->enableControllerMode;
    char plain[FS_PATH_SIZE];
    struct access_conf conf;
    struct refusal no;
    if (read_settings(c, replicated, b->accounts_beside, plain, &conf, err))
        return -1;
    conf.folder = folder;
    b->access = access_new(&conf, err);
    if (b->access == NULL || access_load(b->access, err) || (migrates(c) && access_migrate(b->access, plain, err)) ||
        make_user(b->access, FIRST_USER, CONFIGURED_FIRST, err) ||
        make_user(b->access, SERVERS_USER, CONFIGURED_FOR_SERVERS, err))
        return -1;
    access_forget_unconfigured(b->access);
    if (access_save(b->access, err))
        return -1;
    if (!c->enableControllerMode && broker_is_master(b) && !access_settle(b->access, &no))
        return err_set(err, EIO, "%s", no.text);
    if (c->authenticationEnabled)
        tell_login(b->access, c, folder);
    return 0;
}
