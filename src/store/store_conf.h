/*
 * The store's configuration; the keys are in store_conf.def; base/conf/conf.h describes how they are read and changed.
 * Ownership: strings belong to the struct (conf_free); store_open takes a copy. Threads: any thread may read numbers.
 * To change a key at run time, call store_update_conf.
 */
#ifndef CROCKET_STORE_STORE_CONF_H
#define CROCKET_STORE_STORE_CONF_H

#include "base/conf/conf.h"

enum store_flush_type { FLUSH_ASYNC, FLUSH_SYNC };
enum store_role { ROLE_ASYNC_MASTER, ROLE_SYNC_MASTER, ROLE_SLAVE };

struct store_conf {
#define CONF_KEYS "store/store_conf.def"
#include "base/conf/conf_members.h"
    /* Under controllers, and nobody has set minInSyncReplicas: it follows the number of the group's replicas. */
    conf_bool follows_group_size;
};

extern const struct conf_table store_conf_table;

#endif
