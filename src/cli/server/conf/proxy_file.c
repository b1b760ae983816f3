/*
 * Finds and reads rmq-proxy.json, which is one JSON object. A table maps the keys of Java's proxy to Crocket's. Keys without an
 * effect are listed in one line of the log; those about access or TLS get a warning each.
 *
 * The start fails if the file is not a JSON object, if a key refuses its value, or if enableACL requires accounts of
 * RocketMQ 4, which only a broker can check.
 */
#include "cli/server/conf/server_conf_int.h"

#include "base/file_text.h"
#include "base/json/json.h"
#include "base/log.h"
#include "base/log_output.h"
#include "os/fs.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/auxv.h>
#include <unistd.h>

enum { FILE_MAX = 1 << 20 };

/* Keys of Java's proxy, and the corresponding ones of Crocket. A broker keeps its own address, metrics and limit. */
static const struct {
    const char *theirs, *ours;
    unsigned role;
} keys[] = {
    {"localServeAddr", "brokerIP1", SERVER_PROXY}, /* address in the routes for Remoting clients */
    {"remotingAccessAddr", "brokerIP1", SERVER_PROXY},
    {"maxMessageSize", "maxMessageSize", SERVER_PROXY},
    {"metricsExporterType", "metricsExporterType", SERVER_PROXY},
    {"metricsPromExporterHost", "metricsPromExporterHost", SERVER_PROXY},
    {"metricsPromExporterPort", "metricsPromExporterPort", SERVER_PROXY},
    {"metricsLabel", "metricsLabel", SERVER_PROXY},
    {"metricsGrpcExporterTarget", "metricsGrpcExporterTarget", SERVER_PROXY},
    {"metricsGrpcExporterHeader", "metricsGrpcExporterHeader", SERVER_PROXY},
    {"initAuthenticationUser", "initAuthenticationUser", SERVER_BROKER},
};

/* Keys of Java's proxy that Crocket has, too. */
static const char *const same[] = {
    "namesrvAddr",
    "grpcServerPort",
    "httpPort",
    "remotingListenPort",
    "innerClientAuthenticationCredentials",
    "legacyServers",
    "openTo",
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
};

/* Limits of Java's proxy that mean "none" at 0 or below, and the values that stand for that here. */
static const char *const no_limit[][2] = {
    {"maxMessageSize", "16711680"}, /* what a frame has room for */
    {"maxMessageGroupSize", "2147483647"},
    {"maxDelayTimeMills", "0"},
    {"maxTransactionRecoverySecond", "2147483647"},
    {"maxInvisibleTimeMills", "2147483647000"},
};

/* Keys that are read by the functions below. */
static const char understood[] = "rocketMQClusterName,proxyMode,brokerConfigPath,enableACL,authenticationEnabled,"
                                 "authorizationEnabled,tlsTestModeEnable,tlsCertPath,tlsKeyPath,tlsKeyPassword";

/* ---- finding the files ---- */

static const char *kept(struct proxy_file *f, const char *text)
{
    f->no_memory |= text == NULL;
    return text ? text : "";
}

/* Without a variable, RocketMQ's scripts take the folder above their own. */
static struct str find_home(struct proxy_file *f)
{
    const struct str named[] = {str_from(getenv("RMQ_PROXY_HOME")), java_option("RMQ_PROXY_HOME"),
                                java_option("rocketmq.home.dir"), str_from(getenv("ROCKETMQ_HOME"))};
    for (size_t i = 0; i < sizeof named / sizeof named[0]; i++)
        if (named[i].len)
            return named[i];
    const char *program = (const char *)getauxval(AT_EXECFN), *name = program ? strrchr(program, '/') : NULL;
    bool is_script = name && str_starts(str_from(name), STR_LIT("/mq"));
    return str_from(is_script ? kept(f, arena_printf(&f->arena, "%.*s/..", (int)(name - program), program)) : NULL);
}

static bool may_exist(const char *path)
{
    return access(path, F_OK) == 0 || (errno != ENOENT && errno != ENOTDIR);
}

/* Returns the named file, or else the one in conf if it exists. */
static const char *file_of(struct proxy_file *f, struct str named, const char *usual)
{
    if (!str_blank(named))
        return kept(f, arena_strz(&f->arena, named));
    const char *path = kept(f, arena_printf(&f->arena, "%.*s/conf/%s", STR_ARG(f->home), usual));
    return f->home.len && may_exist(path) ? path : NULL;
}

int proxy_file_open(struct proxy_file *f, const char *named, struct err *err)
{
    struct err why = {0};
    char *data = NULL;
    size_t n;
    f->home = find_home(f);
    f->path = file_of(f, named ? str_from(named) : java_option("com.rocketmq.proxy.configPath"), "rmq-proxy.json");
    if (f->path == NULL)
        return 0;
    int r = fs_load(fs_real(), f->path, FILE_MAX, &data, &n);
    if (r)
        return config_file_fail(f->path, -r, err);
    struct str text;
    r = file_text_of_rocketmq(str_make(data, n), f->path, &text, err);
    const struct json *doc = r ? NULL : json_parse(&f->arena, str_from(kept(f, arena_strz(&f->arena, text))), &why);
    free(data);
    if (r)
        return -1;
    if (doc == NULL || doc->kind != JSON_OBJECT)
        return err_set(err, EINVAL, "%s: %s", f->path, doc ? "this is no JSON object" : why.text);
    f->doc = doc;
    return 0;
}

/* Java's parser ignores the case of keys. */
static struct str value_of(const struct proxy_file *f, const char *key)
{
    struct str value = STR_NULL;
    if (f->doc)
        JSON_EACH(member, f->doc)
            value = str_ieq(json_text(member->key), str_from(key)) ? json_text(member) : value;
    return value;
}

bool proxy_file_is_local(const char *named)
{
    struct proxy_file f = {0};
    struct err later;
    bool is = proxy_file_open(&f, named, &later) == 0 && str_ieq(value_of(&f, "proxyMode"), STR_LIT("local"));
    arena_free(&f.arena);
    return is;
}

const char *proxy_file_of_broker(struct proxy_file *f)
{
    return file_of(f, value_of(f, "brokerConfigPath"), "broker.conf");
}

/* ---- setting keys ---- */

static int set(const struct proxy_file *f, struct server_conf *c, const char *key, struct str value, struct err *err)
{
    struct err why = {0};
    return str_blank(value) || server_conf_set(c, str_from(key), value, &why) == 0
               ? 0
               : err_set(err, why.code, "%s: %s", f->path, why.text);
}

static void warn(const struct proxy_file *f, struct str key, const char *text)
{
    log_print(STDERR_FILENO, "crocket: %s: %.*s %s\n", f->path, STR_ARG(key), text);
}

/* The file can only turn checks on: "false" says nothing about the broker's other ports. */
static int take_access(const struct proxy_file *f, struct server_conf *c, struct err *err)
{
    const struct {
        const char *theirs, *ours;
        bool is_on;
    } checks[] = {{"authenticationEnabled", "authenticationEnabled", c->broker.authenticationEnabled},
                  {"authorizationEnabled", "authenticationEnabled", true},
                  {"authorizationEnabled", "authorizationEnabled", c->broker.authorizationEnabled},
                  {"enableACL", "aclEnable", c->broker.aclEnable}};
    if (!(c->roles & SERVER_BROKER) && json_truth(value_of(f, "enableACL")) == 1)
        return err_set(
            err, ENOTSUP,
            "%s: enableACL=true: a proxy of Crocket does not know the accounts of RocketMQ 4. Let the SDKs connect "
            "to port 8081 of the brokers, which do, or use users of RocketMQ 5 and authenticationEnabled=true",
            f->path);
    for (size_t i = 0; i < sizeof checks / sizeof checks[0]; i++) {
        struct str key = str_from(checks[i].theirs), value = value_of(f, checks[i].theirs);
        if (value.len && json_truth(value) < 0)
            warn(f, key, "has no effect: write true or false");
        if (json_truth(value) != 1)
            continue;
        if ((c->roles & SERVER_BROKER) && !checks[i].is_on)
            warn(f, key, "applies to all ports of this broker, so its Remoting clients and tools need keys, too");
        if (set(f, c, checks[i].ours, STR_LIT("true"), err))
            return -1;
    }
    return 0;
}

static int take_tls(struct proxy_file *f, struct server_conf *c, struct err *err)
{
    struct str named = value_of(f, "tlsCertPath");
    bool is_needed = json_truth(value_of(f, "tlsTestModeEnable")) == 0;
    const char *cert = file_of(f, named, "tls/rocketmq.crt"),
               *key = file_of(f, value_of(f, "tlsKeyPath"), "tls/rocketmq.key");
    if (!is_needed && str_blank(named))
        return 0;
    if ((c->roles & SERVER_BROKER) && c->tls.server.cert)
        warn(f, STR_LIT("tlsCertPath"), "has no effect: all ports of this broker use tls.server.certPath");
    else if (cert && (is_needed || may_exist(cert)))
        return set(f, c, "tls.server.certPath", str_from(cert), err) ||
                       set(f, c, "tls.server.keyPath", str_from(key), err) ||
                       set(f, c, "tls.server.keyPassword", value_of(f, "tlsKeyPassword"), err)
                   ? -1
                   : 0;
    else
        warn(f, STR_LIT("tlsCertPath"),
             "names no file: the certificate is tls.server.certPath, or else a self-signed one");
    return 0;
}

/* Returns Crocket's key for a key of Java's proxy, or NULL. */
static const char *our_key(const struct proxy_file *f, const struct server_conf *c, struct str theirs)
{
    if (str_eqz(theirs, "localServeAddr") && !str_blank(value_of(f, "remotingAccessAddr")))
        return NULL;
    /* The broker's own keys are those that its cluster knows. */
    if ((c->roles & SERVER_BROKER) && str_find(theirs, STR_LIT("Authentication")) > 0 && map_get(&c->chosen, theirs))
        return NULL;
    for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++)
        if (str_ieq(theirs, str_from(keys[i].theirs)) && (c->roles & keys[i].role))
            return keys[i].ours;
    for (size_t i = 0; i < sizeof same / sizeof same[0]; i++)
        if (str_ieq(theirs, str_from(same[i])))
            return same[i];
    return NULL;
}

static struct str our_value(const char *key, struct str theirs)
{
    int64_t number;
    for (size_t i = 0; i < sizeof no_limit / sizeof no_limit[0]; i++)
        if (strcmp(key, no_limit[i][0]) == 0 && str_to_i64(theirs, &number) && number <= 0)
            return str_from(no_limit[i][1]);
    return theirs;
}

int proxy_file_apply(struct proxy_file *f, struct server_conf *c, struct err *err)
{
    const char *idle = "";
    struct err why;
    if (f->doc == NULL)
        return 0;
    JSON_EACH(member, f->doc) {
        struct str key = json_text(member->key);
        const char *ours = our_key(f, c, key), *name = kept(f, arena_strz(&f->arena, key));
        bool is_read = ours && member->kind != JSON_OBJECT;
        for (struct str rest = str_from(understood), one; str_split(&rest, ',', &one);)
            is_read |= str_ieq(one, key);
        if (broker_conf_check_deleted(key, json_text(member), &why))
            return err_set(err, why.code, "%s: %s", f->path, why.text);
        if (ours && set(f, c, ours, our_value(ours, json_text(member)), err))
            return -1;
        if (!is_read && (strcasestr(name, "auth") || strcasestr(name, "acl") || strcasestr(name, "tls")))
            warn(f, key,
                 "has no effect here; \"crocket help access\" and \"crocket help security\" describe users and TLS");
        else if (!is_read)
            idle = kept(f, arena_printf(&f->arena, "%s%s%s", idle, *idle ? ", " : "", name));
    }
    if (*idle)
        LOG(LOG_INFO, "proxy", "%s: no effect here: %s", f->path, idle);
    return take_access(f, c, err) || take_tls(f, c, err) ? -1 : 0;
}
