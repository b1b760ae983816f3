/*
 * The broker's configuration. broker_conf.def has its keys, broker_conf_java.def those keys of Java's broker that have
 * no effect here. base/conf/conf.h explains how configurations are read and changed.
 *
 * Ownership: strings belong to the struct (conf_free). Threads: config/config_change.h changes numbers while the broker
 * runs, any thread may read them; strings do not change.
 */
#ifndef CROCKET_BROKER_BROKER_CONF_H
#define CROCKET_BROKER_BROKER_CONF_H

#include "base/conf/conf.h"

struct broker_conf {
#define CONF_KEYS "broker/broker_conf.def"
#include "base/conf/conf_members.h"
#define CONF_KEYS "broker/broker_conf_java.def"
#include "base/conf/conf_members.h"
};

extern const struct conf_table broker_conf_table;

/* Returns the port of the Admin service; 0 or less: there is none. */
static inline int32_t broker_admin_port(const struct broker_conf *c)
{
    return c->grpcAdminServerEnable ? c->grpcAdminServerPort : 0;
}

/* Returns -1 with ENOTSUP if the line asks for a protection whose key no longer exists. Other unknown keys are ignored in
 * files, but a server must not start with less protection than its file asks for. */
int broker_conf_check_deleted(struct str key, struct str value, struct err *err);

#endif
