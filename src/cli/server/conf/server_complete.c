/* Derives addresses, ports and files that were not set, and checks keys against each other. */
#include "base/log_output.h"
#include "cli/server/conf/saved_name.h"
#include "cli/server/conf/server_conf_int.h"
#include "cli/server/conf/strangers.h"
#include "controller/peers.h"
#include "os/fs.h"
#include "os/host.h"
#include "store/checkpoint.h"

#include <arpa/inet.h>
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

static bool is_wildcard(const char *host)
{
    return host[0] == '\0' || strcmp(host, "0.0.0.0") == 0 || strcmp(host, "::") == 0 || strcmp(host, "[::]") == 0 ||
           strcmp(host, "*") == 0;
}

/* Checks the name of the data directory. An empty name would mean the current directory, probably because a variable in
 * a script is not set. */
static int check_data(const char *dir, struct err *err)
{
    struct stat is;
    if (dir[0] == '\0')
        return err_set(err, EINVAL, "the data directory has an empty name: set it with --data DIR or storePathRootDir");
    if (stat(dir, &is) == 0 && !S_ISDIR(is.st_mode))
        return err_set(err, ENOTDIR, "the data directory %s is a file: choose another with --data DIR", dir);
    return 0;
}

static bool exists_any(struct str folders)
{
    struct str folder;
    char path[FS_PATH_SIZE];
    while (str_item(&folders, ',', &folder))
        if (fs_path(path, "%.*s", STR_ARG(folder)) == 0 && fs_exists(fs_real(), path))
            return true;
    return false;
}

bool server_conf_has_any(const char *folder, const char *names)
{
    char path[FS_PATH_SIZE];
    for (struct str rest = str_from(names), name; str_item(&rest, ',', &name);)
        if (fs_path(path, "%s/%.*s", folder, STR_ARG(name)) == 0 && fs_exists(fs_real(), path))
            return true;
    return false;
}

bool server_conf_store_has_run(const struct store_conf *s)
{
    return server_conf_has_any(s->storePathRootDir, STORE_TRACES);
}

/* Fails if there are consume queues but no commit log, because its disk is not mounted or the configuration file was
 * forgotten. The store would start empty and delete the queues, and groups would lose their offsets. */
int server_conf_check_log(const struct server_conf *c, struct err *err)
{
    const char *root = c->store.storePathRootDir, *set = c->store.storePathCommitLog;
    char own[FS_PATH_SIZE], queues[FS_PATH_SIZE], **topics;
    size_t n = 0;
    if (!(c->roles & SERVER_BROKER) || fs_path(own, "%s/commitlog", root) || fs_path(queues, "%s/consumequeue", root))
        return 0;
    const char *log = str_blank(str_from(set)) ? own : set;
    if (exists_any(str_from(log)) || exists_any(str_from(c->store.readOnlyCommitLogStorePaths)) ||
        fs_list_sorted(fs_real(), queues, true, &topics, &n))
        return 0;
    bool has_topic = n > 1 || (n == 1 && strcmp(topics[0], "lost+found") != 0);
    fs_names_free(topics, n);
    return has_topic ? err_set(err, ENOENT, "the commit log %s does not exist, but " CHECKPOINT_LOG_ADVICE, log, queues,
                               queues)
                     : 0;
}

/* Checks that the ports do not overlap. The broker also listens on its port - 2. */
static int check_ports(const struct server_conf *c, struct err *err)
{
    int32_t broker = c->broker.listenPort, namesrv = c->namesrv.listenPort;
    if (!(c->roles & SERVER_BROKER) || broker == 0)
        return 0;
    if (broker < 3)
        return err_set(err, EINVAL,
                       "the broker cannot have port %d, as it uses the port two below as well: choose 3 or "
                       "more",
                       broker);
    if ((c->roles & SERVER_NAMESRV) && (namesrv == broker || namesrv == broker - 2))
        return err_set(err, EINVAL,
                       "the name server and the broker would both use port %d: change --namesrv-port or "
                       "--broker-port (the broker also uses the port two below its own)",
                       namesrv);
    return 0;
}

static int full_path(char **at, struct err *err)
{
    char here[PATH_MAX], *joined;
    if (**at == '/')
        return 0;
    if (getcwd(here, sizeof here) == NULL)
        return err_sys(err, errno, "cannot determine the current directory");
    const char *rest = strncmp(*at, "./", 2) == 0 ? *at + 2 : *at;
    if (asprintf(&joined, "%s/%s", here, rest) < 0)
        return err_set(err, ENOMEM, "out of memory for the path %s", *at);
    free(*at);
    *at = joined;
    return 0;
}

static void default_path(struct server_conf *c, char **at, const char *key, const char *name)
{
    char *path;
    if (server_conf_was_set(c, key))
        return;
    if (asprintf(&path, "%s/%s", c->data, name) < 0) {
        c->no_memory = true;
        return;
    }
    free(*at);
    *at = path;
}

static bool is_empty(const char *text)
{
    return text == NULL || *text == '\0';
}

/* Refuses a slash, as the name becomes part of topic names and of their folders. */
static int check_cluster_name(const struct server_conf *c, struct err *err)
{
    const char *name = c->broker.brokerClusterName;
    return (c->roles & SERVER_BROKER) && name && strchr(name, '/')
               ? err_set(err, EINVAL, "brokerClusterName=%s: choose a name without a slash", name)
               : 0;
}

/* Names a broker as its store was named before, or else after the host. */
static int default_broker_name(struct server_conf *c, struct err *err)
{
    char host[256] = "";
    struct buf saved = {0};
    if (!is_empty(c->broker.brokerName))
        return 0;
    int r = c->roles & SERVER_BROKER ? saved_name_load(c->store.storePathRootDir, &saved, err) : 0;
    if (saved.len)
        snprintf(host, sizeof host, "%.*s", STR_ARG(buf_str(&saved)));
    else if (!is_empty(c->first_name))
        snprintf(host, sizeof host, "%s", c->first_name);
    else if (gethostname(host, sizeof host - 1) || host[0] == '\0')
        snprintf(host, sizeof host, "broker-a");
    server_conf_text(c, &c->broker.brokerName, host);
    buf_free(&saved);
    return r;
}

/* Fails if a configured feature is not part of this build. */
int server_conf_check_parts(const struct server_conf *c, struct err *err)
{
    struct buf notes = {0};
    struct str rest, line;
    int rc = 0;
    if (c->roles & SERVER_NAMESRV)
        rc = conf_check_parts(&namesrv_conf_table, &c->namesrv, &notes, err);
    if (rc == 0 && (c->roles & SERVER_BROKER))
        rc = conf_check_parts(&broker_conf_table, &c->broker, &notes, err) ||
                     conf_check_parts(&store_conf_table, &c->store, &notes, err)
                 ? -1
                 : 0;
    for (rest = buf_str(&notes); rc == 0 && str_split(&rest, '\n', &line) && line.len;)
        log_print(STDERR_FILENO, "crocket: %.*s\n", STR_ARG(line));
    buf_free(&notes);
    return rc;
}

/* Makes a failover keep every acknowledged message, unless the operator has chosen otherwise. --peers and DLedger know
 * their number of replicas, and have defaults of their own (cluster_group). */
static void acknowledge_safely(struct server_conf *c)
{
    if (c->machines.count || c->broker.enableDLegerCommitLog)
        return;
    if (!server_conf_was_set(c, "allAckInSyncStateSet"))
        c->store.allAckInSyncStateSet = true;
    c->store.follows_group_size = c->store.allAckInSyncStateSet && !server_conf_was_set(c, "minInSyncReplicas");
}

/* Checks brokerId: 0 for a master, above 0 for a slave; with controllers, they assign the id. */
int server_conf_check_number(struct server_conf *c, struct err *err)
{
    bool slave = c->store.brokerRole == ROLE_SLAVE;
    if (!(c->roles & SERVER_BROKER))
        return 0;
    if (c->broker.enableControllerMode) {
        c->broker.brokerId = 0;
        c->broker.enableSlaveActingMaster = false; /* the controllers make another broker the master */
        acknowledge_safely(c);
        return str_blank(str_from(c->broker.controllerAddr))
                   ? err_set(err, EINVAL,
                             "enableControllerMode=true needs controllerAddr: host:port of the controllers")
                   : 0;
    }
    if (slave && c->broker.brokerId == 0)
        return err_set(
            err, EINVAL,
            "brokerRole=SLAVE needs a brokerId of its own, 1 or more: 0 is the master with the same brokerName");
    if (!slave && c->broker.brokerId) {
        log_print(STDERR_FILENO, "crocket: brokerId=%lld is ignored: a master always has 0, as in Java's broker\n",
                  (long long)c->broker.brokerId);
        c->broker.brokerId = 0;
    }
    return 0;
}

static int use_jraft(struct server_conf *c, struct controller_conf *k, struct err *err)
{
    struct buf peers = {0}, self = {0};
    int rc = peers_from_jraft(k, &peers, &self, err);
    if (rc == 0) {
        server_conf_text(c, &k->controllerDLegerPeers, (char *)peers.data);
        server_conf_text(c, &k->controllerDLegerSelfId, (char *)self.data);
    }
    buf_free(&peers);
    buf_free(&self);
    return rc;
}

/* Completes the controller's configuration. Without controllerDLegerPeers, the controller runs alone. */
static int complete_controller(struct server_conf *c, struct err *err)
{
    struct controller_conf *k = &c->controller;
    char peers[512];
    default_path(c, &k->configStorePath, "configStorePath", CONTROLLER_CHANGES);
    if (is_empty(k->controllerStorePath))
        default_path(c, &k->controllerStorePath, "", "controller");
    if (is_empty(k->controllerDLegerPeers) && (c->roles & SERVER_CONTROLLER) && !is_empty(k->jRaftInitConf) &&
        use_jraft(c, k, err))
        return -1;
    if (is_empty(k->controllerDLegerPeers)) {
        snprintf(peers, sizeof peers, "n0-%s:%d", c->broker.brokerIP1, 9878 + c->port_offset);
        server_conf_text(c, &k->controllerDLegerPeers, peers);
    }
    server_conf_text(c, &k->bindAddress, c->listen);
    return server_conf_check_memory(c, err);
}

/* Puts an IPv6 address in brackets, as a port will follow it. A host of --peers stays as it is written there, because the
 * machines compare it with their lists. */
static void add_brackets(struct server_conf *c, char **host)
{
    char text[INET6_ADDRSTRLEN + 2];
    if (*host == NULL || inet_pton(AF_INET6, *host, &(struct in6_addr){0}) != 1 ||
        (c->machines.count && strcmp(*host, c->machines.list[c->machines.self].host) == 0))
        return;
    snprintf(text, sizeof text, "[%s]", *host);
    server_conf_text(c, host, text);
}

static void complete_addresses(struct server_conf *c)
{
    const char *names = getenv("NAMESRV_ADDR");
    if (is_empty(c->broker.namesrvAddr) && !(c->roles & SERVER_NAMESRV) && !is_empty(names))
        server_conf_text(c, &c->broker.namesrvAddr, names);
    if (!c->listen_set)
        server_conf_text(c, &c->listen, c->all_in_one && !c->expects_others ? "127.0.0.1" : "0.0.0.0");
    if (c->no_memory)
        return;
    if (strcmp(c->listen, "auto") == 0)
        server_conf_text(c, &c->listen, strangers_listen_host(c));
    if (is_wildcard(c->listen))
        server_conf_text(c, &c->listen, "0.0.0.0");
    add_brackets(c, &c->listen);
    if (c->no_memory)
        return;
    server_conf_text(c, &c->broker.bindAddress, c->listen);
    if (is_empty(c->broker.brokerIP1)) {
        char ip[HOST_ADDRESS];
        host_address(ip);
        server_conf_text(c, &c->broker.brokerIP1, is_wildcard(c->listen) ? ip : c->listen);
    }
    add_brackets(c, &c->broker.brokerIP1);
    add_brackets(c, &c->broker.brokerIP2);
    if (is_empty(c->broker.brokerIP2))
        server_conf_text(c, &c->broker.brokerIP2, c->broker.brokerIP1);
}

/* Sets rocketmqHome, which monitoring tools read. */
static void complete_home(struct server_conf *c)
{
    const char *home = getenv("ROCKETMQ_HOME");
    if (is_empty(c->namesrv.rocketmqHome))
        server_conf_text(c, &c->namesrv.rocketmqHome, is_empty(home) ? c->data : home);
    if (is_empty(c->broker.rocketmqHome) && !is_empty(home))
        server_conf_text(c, &c->broker.rocketmqHome, home);
}

static void complete_files(struct server_conf *c)
{
    complete_home(c);
    if (saved_changes_in_file(c)) {
        server_conf_text(c, &c->namesrv.configStorePath, c->file);
        server_conf_text(c, &c->controller.configStorePath, c->file);
        server_conf_note(c, "configStorePath");
    }
    default_path(c, &c->broker_changes, "", BROKER_CHANGES);
    default_path(c, &c->namesrv.kvConfigPath, "kvConfigPath", "namesrv/kvConfig.json");
    default_path(c, &c->namesrv.configStorePath, "configStorePath", NAMESRV_CHANGES);
}

int server_conf_complete(struct server_conf *c, struct err *err)
{
    if ((c->roles & SERVER_NAMESRV) && c->namesrv.enableControllerInNamesrv) {
        c->roles |= SERVER_CONTROLLER;
        if (c->controller_error.code)
            return err_set(err, c->controller_error.code, "%s", c->controller_error.text);
    }
    complete_addresses(c);
    if (server_conf_check_memory(c, err) || check_ports(c, err) || check_cluster_name(c, err) ||
        check_data(c->store.storePathRootDir, err) || full_path(&c->store.storePathRootDir, err))
        return -1;
    server_conf_text(c, &c->data, c->store.storePathRootDir);
    if (server_conf_check_memory(c, err))
        return -1;
    complete_files(c);
    if (default_broker_name(c, err))
        return -1;
    if (!server_conf_was_set(c, "haListenPort"))
        c->store.haListenPort = c->broker.listenPort > 0 && c->broker.listenPort < 65535 ? c->broker.listenPort + 1 : 0;
    return complete_controller(c, err);
}

void server_conf_namesrv_listens(struct server_conf *c, uint16_t port)
{
    char text[512];
    c->namesrv.listenPort = port;
    if (!is_empty(c->broker.namesrvAddr))
        return;
    snprintf(text, sizeof text, "%s:%u", is_wildcard(c->listen) ? "127.0.0.1" : c->listen, port);
    server_conf_text(c, &c->broker.namesrvAddr, text);
}
