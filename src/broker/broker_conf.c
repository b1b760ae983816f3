#include "broker/broker_conf.h"

#include "broker/config/config_change.h"
#include "broker/group/request_mode.h"
#include "broker/metrics/metrics.h"

#include <errno.h>

static const char *const request_modes[] = {
    [REQUEST_MODE_PULL] = "PULL",
    [REQUEST_MODE_POP] = "POP",
    NULL,
};

static const char *const metric_exporters[] = {"DISABLE", "OTLP_GRPC", "PROM", "LOG", "0", "1", "2", "3", NULL};

static const char *const metric_names[] = {
    [METRIC_NAMES_BROKER] = "BROKER",
    [METRIC_NAMES_EXPORTER] = "EXPORTER",
    [METRIC_NAMES_BOTH] = "BOTH",
    NULL,
};

#define REMOVE "Remove the key to start without it"

static const struct conf_part rocksdb = {
    "reading RocksDB",
    "what a Java broker has stored there would be missing",
    "Remove the key if there is nothing yet, or switch the Java broker back to its default first",
};
static const struct conf_part plugins = {
    "a plug-in of the store",
    "messages that it has moved elsewhere would be missing, and new ones would stay on this disk only",
    REMOVE,
};

static const struct conf_key keys[] = {
#define CONF_KEYS   "broker/broker_conf.def"
#define CONF_STRUCT struct broker_conf
#include "base/conf/conf_rows.h"
#define CONF_KEYS   "broker/broker_conf_java.def"
#define CONF_STRUCT struct broker_conf
#include "base/conf/conf_rows.h"
};

const struct conf_table broker_conf_table = {"broker", keys, sizeof keys / sizeof keys[0]};

int broker_conf_check_deleted(struct str key, struct str value, struct err *err)
{
    if (!str_ieq(key, STR_LIT("proxyAdminRequireAuth")) || str_ieq(str_trim(value), STR_LIT("false")))
        return 0;
    return err_set(
        err, ENOTSUP,
        "the key proxyAdminRequireAuth no longer exists: write grpcAdminServerAuthEnable=true instead, which "
        "needs authenticationEnabled=true and authorizationEnabled=true");
}
