/*
 * Reads rmq-proxy.json, which is one JSON object. A table maps the keys of Java's proxy to Crocket's. Keys without an
 * effect in Crocket are listed in one line of the log.
 *
 * The start fails if the file is not a JSON object, if a key refuses its value, or if enableACL requires accounts of
 * RocketMQ 4, which the proxy cannot check.
 */
#include "cli/server/conf/server_conf_int.h"

#include "base/json/json.h"
#include "base/log.h"
#include "os/fs.h"

#include <errno.h>
#include <stdlib.h>

enum { FILE_MAX = 1 << 20 };

/* Keys of Java's proxy, and the corresponding ones of Crocket. */
static const struct {
    const char *theirs, *ours;
} keys[] = {
    {"namesrvAddr", "namesrvAddr"},
    {"grpcServerPort", "grpcServerPort"},
    {"httpPort", "httpPort"},
    {"maxMessageSize", "maxMessageSize"},
    {"tlsCertPath", "tls.server.certPath"},
    {"tlsKeyPath", "tls.server.keyPath"},
    {"remotingListenPort", "remotingListenPort"},
    {"innerClientAuthenticationCredentials", "innerClientAuthenticationCredentials"},
    {"legacyServers", "legacyServers"},
    {"localServeAddr", "brokerIP1"}, /* address in the routes for Remoting clients */
    {"remotingAccessAddr", "brokerIP1"},
    {"metricsExporterType", "metricsExporterType"},
    {"metricsPromExporterHost", "metricsPromExporterHost"},
    {"metricsPromExporterPort", "metricsPromExporterPort"},
    {"metricsLabel", "metricsLabel"},
    {"metricsGrpcExporterTarget", "metricsGrpcExporterTarget"},
    {"metricsGrpcExporterHeader", "metricsGrpcExporterHeader"},
};

/* Keys of Java's proxy that Crocket has, too. */
static const char *const same[] = {
    "enableTopicMessageTypeCheck",
    "enableMessageBodyEmptyCheck",
    "maxUserPropertySize",
    "userPropertyMaxNum",
    "maxMessageGroupSize",
    "maxDelayTimeMills",
    "maxTransactionRecoverySecond",
    "minInvisibleTimeMillsForRecv",
    "maxInvisibleTimeMills",
    "grpcClientConsumerMinLongPollingTimeoutMillis",
    "grpcClientConsumerMaxLongPollingTimeoutMillis",
    "grpcClientProducerMaxAttempts",
    "grpcClientProducerBackoffInitialMillis",
    "grpcClientProducerBackoffMaxMillis",
    "grpcClientProducerBackoffMultiplier",
    "grpcAdminServerEnable",
    "grpcAdminServerPort",
    "grpcAdminServerAuthEnable",
    "grpcAdminServerRequestTimeoutMillis",
    "adminGrpcPort",
    "proxyAdminEnabled",
    "proxyAdminRequireAuth",
};

/* Returns whether a key of the file turns on authentication or authorization, so that the proxy must check its
 * clients. */
static bool wants_users(struct str key, const struct json *value)
{
    return (str_ieq(key, STR_LIT("authenticationEnabled")) || str_ieq(key, STR_LIT("authorizationEnabled"))) &&
           json_truth(json_text(value)) == 1;
}

/* Refuses enableACL: brokers do not give out the secrets of RocketMQ 4 accounts. */
static int check_value(const char *path, struct str key, const struct json *value, struct err *err)
{
    if (!str_ieq(key, STR_LIT("enableACL")) || json_truth(json_text(value)) != 1)
        return 0;
    return err_set(
        err, ENOTSUP,
        "%s: enableACL=true: a proxy of Crocket does not know the accounts of RocketMQ 4. Let the SDKs connect "
        "to port 8081 of the brokers, which do, or use users of RocketMQ 5 and authenticationEnabled=true",
        path);
}

/* Returns whether another key in the file overrides this one: Java's proxy prefers remotingAccessAddr to
 * localServeAddr. */
static bool is_outweighed(struct str key, const struct json *doc)
{
    return str_eqz(key, "localServeAddr") && !str_blank(json_str(doc, "remotingAccessAddr"));
}

/* Returns Crocket's key for a key of Java's proxy, or NULL. */
static const char *our_key(struct str theirs)
{
    for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++)
        if (str_eqz(theirs, keys[i].theirs))
            return keys[i].ours;
    for (size_t i = 0; i < sizeof same / sizeof same[0]; i++)
        if (str_eqz(theirs, same[i]))
            return same[i];
    return NULL;
}

static int set_member(struct str key, const struct json *doc, const struct json *member, config_set *set, void *arg,
                      struct err *err)
{
    struct str value = json_text(member);
    return str_is_null(value) || is_outweighed(key, doc) ? 0 : set(arg, str_from(our_key(key)), value, err);
}

/* Returns whether Crocket supports the key although it has no corresponding one, so that it is not reported as
 * ignored. */
static bool is_understood(struct str key)
{
    static const char *const names[] = {"rocketMQClusterName", "proxyMode", "enableACL", "authenticationEnabled",
                                        "authorizationEnabled"};
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++)
        if (str_ieq(key, str_from(names[i])))
            return true;
    return false;
}

static int take_document(const char *path, const struct json *doc, config_set *set, void *arg, struct err *err)
{
    struct buf idle = {0};
    int r = 0;
    JSON_EACH(member, doc) {
        struct str key = json_text(member->key);
        struct err why = {0};
        if (r == 0 && (check_value(path, key, member, err) ||
                       (wants_users(key, member) && set(arg, STR_LIT("authenticationEnabled"), STR_LIT("true"), err))))
            r = -1;
        if (r == 0 && our_key(key) && set_member(key, doc, member, set, arg, &why))
            r = err_set(err, why.code, "%s: %s", path, why.text);
        if (our_key(key) == NULL && !is_understood(key))
            buf_printf(&idle, "%s%.*s", idle.len ? ", " : "", STR_ARG(key));
    }
    if (r == 0 && idle.len)
        LOG(LOG_INFO, "proxy", "%s: no effect here: %.*s", path, STR_ARG(buf_str(&idle)));
    buf_free(&idle);
    return r;
}

int proxy_file_read(const char *path, config_set *set, void *arg, struct err *err)
{
    struct arena a = {0};
    struct err why = {0};
    char *data = NULL;
    size_t n;
    int r = fs_load(fs_real(), path, FILE_MAX, &data, &n);
    if (r)
        return config_file_fail(path, -r, err);
    struct str text = str_make(data, n);
    if (str_starts(text, STR_LIT("\xEF\xBB\xBF")))
        text = str_skip(text, 3);
    const struct json *doc = json_parse(&a, text, &why);
    if (memchr(data, '\0', n))
        r = err_set(err, EINVAL, "%s is not UTF-8 text: save it as UTF-8", path);
    else if (doc == NULL || doc->kind != JSON_OBJECT)
        r = err_set(err, EINVAL, "%s: %s", path, doc ? "this is no JSON object" : why.text);
    else
        r = take_document(path, doc, set, arg, err);
    free(data);
    arena_free(&a);
    return r;
}
