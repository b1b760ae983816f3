/*
 * Decides whether a value applies that is not in the plain form (base/conf/conf_line.h). Java's servers and older releases ran
 * with the default for it, or with false, so an upgrade could expire messages, move a port or change the size of files.
 *
 * A data directory therefore lists the keys whose lines have been in effect there. For another key such a value applies only if
 * the directory is new, or if the value is known to be harmless.
 */
#include "cli/server/conf/default_data.h"
#include "cli/server/conf/server_conf_int.h"
#include "os/fs.h"
#include "os/saved_file.h"
#include "settings/settings.h"

#include <errno.h>
#include <stdlib.h>

/* A higher value of these keys, or true, neither loses a message nor refuses a client. */
static const char harmless_if_raised[] =
    "fileReservedTime,tieredStoreFileReservedTime,deleteGraceHours,diskMaxUsedSpaceRatio,diskSpaceWarningLevelRatio,"
    "syncFlushTimeout,maxMessageSize,timerMaxDelaySec,transactionCheckMax,waitTimeMillsInSendQueue,"
    "osPageCacheBusyTimeOutMills,defaultTopicQueueNums,workerThreads,autoCreateTopicEnable,autoCreateSubscriptionGroup,"
    "clusterTopicEnable,brokerTopicEnable,longPollingEnable,litePullMessageEnable,slaveReadEnable,enablePropertyFilter,"
    "filterSupportRetry,recallMessageEnable,messageIndexEnable,timerWheelEnable,traceOn,traceTopicEnable,historyEnable";

/* Returns false for a process that has nothing on its disk to tell whether it has run. */
static bool list_path(const struct server_conf *c, const char *root, char path[FS_PATH_SIZE])
{
    return root && (c->roles & (SERVER_BROKER | SERVER_NAMESRV)) &&
           fs_path(path, "%s/%s/understoodKeys", root, c->roles & SERVER_BROKER ? "config" : "namesrv") == 0;
}

static bool list_has(const char *path, const char *key)
{
    char *text = NULL;
    size_t len = 0;
    bool has = fs_load(fs_real(), path, SAVED_FILE_MAX, &text, &len) == 0 &&
               str_has_item(str_make(text, len), '\n', str_from(key));
    free(text);
    return has;
}

static bool has_run(const struct server_conf *c, const char *root)
{
    const char *traces =
        c->roles & SERVER_BROKER ? STORE_TRACES ",commitlog,broker-a,broker-b,broker-c" : "namesrv,controller";
    return server_conf_has_any(root, traces);
}

/* Returns the data directory that the start will use, although the options have not been read yet. */
static const char *find_root(struct server_conf *c, const struct args *args)
{
    const char *root = args ? args_or(args, "data", server_options_set(args, "storePathRootDir")) : NULL;
    if (root == NULL && c->store.storePathRootDir == NULL)
        default_data(c, args ? args->command : "mqbroker");
    return root ? root : c->store.storePathRootDir;
}

enum understood understood_judge(struct server_conf *c, const struct args *args, const struct conf_key *k,
                                 int64_t number)
{
    char path[FS_PATH_SIZE];
    int64_t before = k->type == CONF_BOOL ? false : k->def;
    if (k->when == CONF_NEVER || number == before ||
        (number > before && str_has_item(STR_LIT(harmless_if_raised), ',', str_from(k->name))))
        return UNDERSTOOD_APPLIES;
    const char *root = find_root(c, args);
    if (!list_path(c, root, path))
        return UNDERSTOOD_UNAPPLIED;
    if (list_has(path, k->name))
        return UNDERSTOOD_APPLIES;
    if (has_run(c, root))
        return UNDERSTOOD_UNAPPLIED;
    /* An empty disk may replace one in an upgraded cluster. As a master it would expire the messages of all replicas. */
    bool is_shared = settings_key_spreads(k) && !k->guards && !str_starts(str_from(k->name), STR_LIT("tls.")) &&
                     strcmp(k->name, "useTLS") != 0;
    if (is_shared && args && args_has(args, "peers"))
        return UNDERSTOOD_AS_PEERS;
    bool is_replica = c->store.brokerRole == ROLE_SLAVE || c->broker.enableControllerMode ||
                      c->broker.enableDLegerCommitLog || (args && server_options_set(args, "enableControllerMode"));
    if (is_shared && is_replica)
        return UNDERSTOOD_UNAPPLIED;
    c->needs_understood = true;
    return UNDERSTOOD_APPLIES;
}

int understood_save(struct server_conf *c, struct err *err)
{
    char path[FS_PATH_SIZE], *old = NULL;
    struct buf list = {0};
    size_t len = 0;
    /* A name server does not create a data directory without need: brokers would take it for theirs. */
    if (!(c->needs_understood || (c->roles & SERVER_BROKER)) || !list_path(c, c->data, path))
        return 0;
    int rc = fs_load(fs_real(), path, SAVED_FILE_MAX, &old, &len);
    if (rc == -ENOENT)
        rc = 0;
    buf_add_str(&list, str_make(old, len));
    for (struct str rest = buf_str(&c->understood), key; str_item(&rest, '\n', &key);)
        if (!str_has_item(str_make(old, len), '\n', key))
            buf_printf(&list, "\n%.*s", STR_ARG(key));
    if (rc == 0 && list.len > len)
        rc = buf_ok(&list) && buf_ok(&c->understood) ? saved_file_keeping(path, &list) : -ENOMEM;
    free(old);
    buf_free(&list);
    /* Without the list the next start would drop values that this one gives to a new store. */
    return rc && c->needs_understood && (c->roles & SERVER_BROKER) ? err_sys(err, -rc, "cannot write %s", path) : 0;
}
