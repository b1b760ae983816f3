/*
 * A broker's configuration begins with the defaults. Its file overrides them, and then the container's file sets what
 * all brokers of the process share.
 *
 * As in Java's container, slaves copy from the port above listenPort. Unlike there, a broker has a port for gRPC only
 * if its file has grpcServerPort, as the default is the same for all.
 */
#include "cli/server/conf/contained.h"

#include "base/log.h"
#include "broker/metrics/metrics.h"
#include "cli/server/conf/default_data.h"
#include "cli/server/conf/server_conf_int.h"
#include "cli/server/conf/strangers.h"
#include "cli/server/container_conf.h"
#include "os/fs.h"
#include "os/saved_file.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

/* ---- what the brokers of a container share ---- */

/* Fails if the file has TLS settings of its own: they would be ignored, and connections perhaps not encrypted. */
static int check_tls(const struct server_conf *c, const struct server_conf *container, struct err *err)
{
    struct buf own = {0}, shared = {0};
    conf_print(&tls_conf_table, &c->tls, &own);
    conf_print(&tls_conf_table, &container->tls, &shared);
    bool same = str_eq(buf_str(&own), buf_str(&shared));
    bool whole = buf_ok(&own) && buf_ok(&shared);
    buf_free(&own);
    buf_free(&shared);
    if (!whole)
        return err_set(err, ENOMEM, "out of memory for the TLS settings");
    return same ? 0
                : err_set(err, EINVAL,
                          "all brokers of a container share its TLS settings, but this file has others: write them in "
                          "the container's file");
}

/* Fails if a feature needs a process with a single broker. */
static int check_alone(const struct server_conf *c, struct err *err)
{
    const char *what = c->broker.enableDLegerCommitLog ? "enableDLegerCommitLog=true, which needs a controller"
                       : c->broker.filterServerNums    ? "filterServerNums, which needs filter servers"
                                                       : NULL;
    return what ? err_set(err, ENOTSUP,
                          "%s in its process, and a container has none: start it with crocket broker -c %s", what,
                          c->file)
                : 0;
}

/* Protects a key from commands: their change would be lost at the next start. */
static void protect(struct server_conf *c, const char *key)
{
    struct buf list = {0};
    buf_printf(&list, "%s;%s", c->broker.configBlackList ? c->broker.configBlackList : "", key);
    server_conf_text(c, &c->broker.configBlackList, server_conf_ended(&list));
    buf_free(&list);
}

static void take_name_servers(struct server_conf *c, const struct server_conf *container)
{
    const struct broker_conf *shared = &container->broker;
    struct broker_conf *b = &c->broker;
    if (!str_blank(str_from(shared->namesrvAddr))) {
        server_conf_text(c, &b->namesrvAddr, shared->namesrvAddr);
        protect(c, "namesrvAddr");
    } else if (shared->fetchNamesrvAddrByAddressServer) {
        server_conf_text(c, &b->namesrvAddr, "");
        server_conf_text(c, &b->rmqAddressServerDomain, shared->rmqAddressServerDomain);
        server_conf_text(c, &b->rmqAddressServerSubGroup, shared->rmqAddressServerSubGroup);
        b->fetchNamesrvAddrByAddressServer = true;
        b->fetchNamesrvAddrInterval = shared->fetchNamesrvAddrInterval;
    }
}

static void take_text(struct server_conf *c, char **own, const char *shared, const char *key)
{
    if (!str_blank(str_from(*own)) || str_blank(str_from(shared)))
        return;
    server_conf_text(c, own, shared);
    protect(c, key);
}

/* Gives the container's users to a broker whose file says nothing about a login. A store that has run without users stays
 * open, as its clients do not sign. */
static void take_users(struct server_conf *c, const struct server_conf *container)
{
    const struct broker_conf *shared = &container->broker;
    struct broker_conf *b = &c->broker;
    char file[FS_PATH_SIZE];
    if (!shared->authenticationEnabled || server_conf_was_set(c, "authenticationEnabled") || b->aclEnable)
        return;
    bool has_user = !str_blank(str_from(shared->initAuthenticationUser)) ||
                    !str_blank(str_from(shared->innerClientAuthenticationCredentials));
    bool had_users = fs_path(file, "%s/" BROKER_LEGACY_SERVERS, c->data) == 0 && fs_exists(fs_real(), file);
    if (!had_users && (!has_user || server_conf_store_has_run(&c->store))) {
        LOG(LOG_WARN, "server",
            "anyone may use the broker of %s, although its container requires a login, because %s: set authenticationEnabled in that file",
            c->file, has_user ? "its store has run without users" : "the container names no user");
        return;
    }
    b->authenticationEnabled = true;
    b->authorizationEnabled |= !server_conf_was_set(c, "authorizationEnabled");
    take_text(c, &b->initAuthenticationUser, shared->initAuthenticationUser, "initAuthenticationUser");
    take_text(c, &b->innerClientAuthenticationCredentials, shared->innerClientAuthenticationCredentials,
              "innerClientAuthenticationCredentials");
}

/* Fails if the file lists other legacy servers than the container, whose list applies to the whole process. */
static int check_legacy_servers(const struct server_conf *c, const struct server_conf *container, struct err *err)
{
    struct str own = str_trim(str_from(c->broker.legacyServers));
    return own.len && !str_eq(own, str_trim(str_from(container->broker.legacyServers)))
               ? err_set(err, EINVAL,
                         "all brokers of a container share its legacyServers: write them in the container's file")
               : 0;
}

/* The container's openTo applies to the whole process. Without it, each broker needs users. */
static int take_open_to(struct server_conf *c, const struct server_conf *container, struct err *err)
{
    struct str own = str_trim(str_from(c->broker.openTo));
    if (own.len && !str_eq(own, str_trim(str_from(container->broker.openTo))))
        return err_set(err, EINVAL, "all brokers of a container share its openTo: write it in the container's file");
    if (container->broker.openTo)
        server_conf_text(c, &c->broker.openTo, container->broker.openTo);
    return strangers_check(c, err);
}

/* ---- reading a broker's file ---- */

static int read_file(struct server_conf *c, const struct server_conf *container, const char *path, struct err *err)
{
    c->roles = SERVER_BROKER;
    c->explain = container->explain;
    if (server_conf_defaults(c, err) || conf_copy(&tls_conf_table, &c->tls, &container->tls, err) ||
        server_conf_file(c, NULL, path, err) || java_options_after(c, err) || check_tls(c, container, err) ||
        check_legacy_servers(c, container, err) || check_alone(c, err) || server_conf_check_parts(c, err) ||
        server_conf_check_number(c, err))
        return -1;
    take_name_servers(c, container);
    if (!c->listen_set)
        server_conf_text(c, &c->listen, container->listen);
    c->listen_set = true;
    if (!c->grpc_port_set)
        c->broker.grpcServerPort = -1;
    if (c->store.storePathRootDir == NULL)
        default_data(c, "mqbroker");
    if (server_conf_complete(c, err))
        return -1;
    take_users(c, container);
    c->store.haListenPort = c->broker.listenPort ? c->broker.listenPort + 1 : 0;
    protect(c, "haListenPort");
    return take_open_to(c, container, err) || dledger_complete(c, err) || server_conf_check_log(c, err) ||
                   (c->explain && full_check(c, err)) || server_conf_check_memory(c, err)
               ? -1
               : 0;
}

struct server_conf *contained_read(const struct server_conf *container, const char *path, struct err *err)
{
    struct server_conf *c = calloc(1, sizeof *c);
    if (c == NULL) {
        err_set(err, ENOMEM, "out of memory for the configuration");
        return NULL;
    }
    if (read_file(c, container, path, err) == 0) {
        c->broker.isInBrokerContainer = true;
        return c;
    }
    contained_free(c);
    return NULL;
}

void contained_free(struct server_conf *c)
{
    if (c)
        server_conf_free(c);
    free(c);
}

/* ---- brokers that exclude each other ---- */

static bool same_folder(struct str a, struct str b)
{
    char path[2][FS_PATH_SIZE];
    struct stat st[2];
    return str_eq(a, b) || (fs_path(path[0], "%.*s", STR_ARG(a)) == 0 && fs_path(path[1], "%.*s", STR_ARG(b)) == 0 &&
                            stat(path[0], &st[0]) == 0 && stat(path[1], &st[1]) == 0 && st[0].st_dev == st[1].st_dev &&
                            st[0].st_ino == st[1].st_ino);
}

/* Returns a folder that is in both lists, or the null string. */
static struct str common_folder(const char *own, const char *others)
{
    struct str rest = str_from(own), a, b;
    while (str_item(&rest, ',', &a))
        for (struct str all = str_from(others); str_item(&all, ',', &b);)
            if (same_folder(a, b))
                return a;
    return STR_NULL;
}

static int check_folders(const struct server_conf *c, const struct server_conf *other, struct err *err)
{
    const struct store_conf *a = &c->store, *b = &other->store;
    char logs[2][FS_PATH_SIZE]; /* the default of storePathCommitLog */
    struct str root = common_folder(a->storePathRootDir, b->storePathRootDir);
    if (root.len)
        return err_set(err, EBUSY, "%s of this container already uses the store in %.*s: set another storePathRootDir",
                       other->broker.brokerName, STR_ARG(root));
    if (fs_path(logs[0], "%s/commitlog", a->storePathRootDir) || fs_path(logs[1], "%s/commitlog", b->storePathRootDir))
        return err_set(err, ENAMETOOLONG, "the path %s is too long", a->storePathRootDir);
    struct str log = common_folder(str_blank(str_from(a->storePathCommitLog)) ? logs[0] : a->storePathCommitLog,
                                   str_blank(str_from(b->storePathCommitLog)) ? logs[1] : b->storePathCommitLog);
    return log.len ? err_set(err, EBUSY,
                             "%s of this container already has its messages in %.*s: set another storePathCommitLog",
                             other->broker.brokerName, STR_ARG(log))
                   : 0;
}

enum { PORTS = 7 };

struct own_port {
    int32_t number;  /* 0 or less: none */
    const char *key; /* what to change */
};

static void list_ports(const struct server_conf *c, struct own_port out[PORTS])
{
    const struct broker_conf *b = &c->broker;
    bool metrics = b->metricsExporterType == METRICS_PROM;
    out[0] = (struct own_port){b->listenPort, "listenPort"};
    out[1] = (struct own_port){b->listenPort - 2, "listenPort. A broker also uses the port two below"};
    out[2] = (struct own_port){c->store.haListenPort, "listenPort. A broker also uses the port above"};
    out[3] = (struct own_port){b->grpcServerPort, "grpcServerPort"};
    out[4] = (struct own_port){metrics ? b->metricsPromExporterPort : 0, "metricsPromExporterPort"};
    out[5] = (struct own_port){b->grpcServerPort >= 0 ? broker_admin_port(b) : 0, "grpcAdminServerPort"};
    out[6] = (struct own_port){b->httpPort, "httpPort"};
}

static int check_ports(const struct server_conf *c, const struct server_conf *other, struct err *err)
{
    struct own_port own[PORTS], others[PORTS];
    list_ports(c, own);
    list_ports(other, others);
    for (int i = 0; i < PORTS; i++)
        for (int j = 0; j < PORTS; j++)
            if (own[i].number > 0 && own[i].number == others[j].number)
                return err_set(err, EADDRINUSE, "%s of this container already uses port %d: set another %s",
                               other->broker.brokerName, own[i].number, own[i].key);
    return 0;
}

int contained_check(const struct server_conf *c, const struct server_conf *other, struct err *err)
{
    const struct broker_conf *a = &c->broker, *b = &other->broker;
    bool same_name = strcmp(a->brokerName, b->brokerName) == 0 &&
                     strcmp(a->brokerClusterName, b->brokerClusterName) == 0 && a->brokerId == b->brokerId;
    if (strcmp(c->file, other->file) == 0 || (same_name && !a->enableControllerMode))
        return err_set(err, EEXIST, "%s_%s_%lld has already been added to current broker container",
                       b->brokerClusterName, b->brokerName, (long long)b->brokerId);
    return check_folders(c, other, err) || check_ports(c, other, err) ? -1 : 0;
}

int contained_check_port(const struct server_conf *c, const struct server_conf *container, struct err *err)
{
    struct own_port own[PORTS];
    int32_t port = container->broker.listenPort;
    list_ports(c, own);
    for (int i = 0; i < PORTS; i++)
        if (port > 0 && own[i].number == port)
            return err_set(err, EADDRINUSE, "port %d belongs to the container itself: set another %s", port,
                           own[i].key);
    return 0;
}

/* ---- all brokers of a container ---- */

void contained_read_all(struct server_conf *c)
{
    struct str rest = str_from(c->broker.brokerConfigPaths), path;
    while (str_item(&rest, ':', &path)) {
        struct contained *more = realloc(c->contained, (c->contained_count + 1) * sizeof *more);
        struct contained one = {.path = more ? str_dupz(path) : NULL};
        c->contained = more ? more : c->contained;
        c->no_memory |= one.path == NULL;
        if (one.path == NULL)
            return;
        one.conf = contained_read(c, one.path, &one.why);
        c->contained[c->contained_count++] = one;
    }
}

static int check_one(const struct server_conf *container, size_t at, struct err *err)
{
    const struct server_conf *c = container->contained[at].conf;
    for (size_t i = 0; c && i < at; i++)
        if (contained_check(c, container->contained[i].conf, err))
            return -1;
    *err = container->contained[at].why;
    return c ? contained_check_port(c, container, err) : -1;
}

int contained_check_all(const struct server_conf *c, struct err *err)
{
    struct err why;
    for (size_t i = 0; i < c->contained_count; i++)
        if (check_one(c, i, &why))
            return err_set(err, why.code, "%s: %s", c->contained[i].path, why.text);
    return 0;
}

/* ---- the container's file ---- */

int contained_save(const struct server_conf *container, const struct properties *changes, struct err *err)
{
    struct err why;
    return saved_file_change(container->file, changes, &why)
               ? err_set(err, why.code, "nothing has changed, because the user of the container cannot write %s: %s",
                         container->file, strerror(why.code))
               : 0;
}

static bool same_file(struct str listed, const char *path)
{
    char text[FS_PATH_SIZE];
    char *whole = fs_path(text, "%.*s", STR_ARG(listed)) ? NULL : realpath(text, NULL);
    bool same = whole ? strcmp(whole, path) == 0 : str_eqz(listed, path);
    free(whole);
    return same;
}

/* Adds `path` to the list that the file has now, or removes it. */
static int change_list(struct server_conf *container, const char *path, bool adds, struct err *err)
{
    struct arena arena = {0};
    struct buf list = {0};
    struct properties file;
    struct str rest, one;
    char *text = NULL;
    size_t len = 0;
    bool listed = false;
    int rc = fs_load(fs_real(), container->file, SAVED_FILE_MAX, &text, &len);
    if (rc)
        return config_file_fail(container->file, -rc, err);
    rc = properties_parse(&arena, str_make(text, len), &file, err);
    rest = rc ? STR_NULL : str_trim(properties_get(&file, STR_LIT("brokerConfigPaths")));
    while (str_item(&rest, ':', &one)) {
        bool same = same_file(one, path);
        listed |= same;
        if (adds || !same)
            buf_printf(&list, "%s%.*s", list.len ? ":" : "", STR_ARG(one));
    }
    if (adds && !listed)
        buf_printf(&list, "%s%s", list.len ? ":" : "", path);
    struct property item = {.key = STR_LIT("brokerConfigPaths"), .value = buf_str(&list)};
    if (rc == 0 && !buf_ok(&list))
        rc = err_set(err, ENOMEM, "out of memory for brokerConfigPaths");
    if (rc == 0 && listed != adds)
        rc = contained_save(container, &(struct properties){&item, 1}, err);
    if (rc == 0)
        rc = conf_set(&container_conf_table, &container->broker, item.key, item.value, err);
    free(text);
    buf_free(&list);
    arena_free(&arena);
    return rc;
}

int contained_list_add(struct server_conf *container, const char *path, struct err *err)
{
    return strchr(path, ':')
               ? err_set(err, EINVAL,
                         "brokerConfigPaths has colons between the files, so none can be in a name: rename %s", path)
               : change_list(container, path, true, err);
}

int contained_list_remove(struct server_conf *container, const char *path, struct err *err)
{
    return change_list(container, path, false, err);
}
