/*
 * A group of brokers with a master elected by controllers, for commands that change the master. Main thread only; the
 * functions block.
 */
#ifndef CROCKET_ADMIN_REPLICA_GROUP_H
#define CROCKET_ADMIN_REPLICA_GROUP_H

#include "client/admin/controller.h"
#include "client/route.h"

struct replica_group {
    struct str name, cluster;
    struct str controllers, namesrvs; /* "host:port;host:port", from the configuration of the brokers */
    const char *controller;           /* address of a controller that has answered */
    struct rmq_copies set;
};

/* Finds a broker group by name, and its controllers. If the controllers have no leader, prints a message and waits some
 * seconds. */
int replica_group_find(struct rmq_client *c, struct str name, struct replica_group *out, struct err *err);
/* Returns -1 if the group has no master, or if a replica is not running, not in sync or less healthy than the master. Ignores replicas on the host
 * `but`, unless it is a null string. */
int replica_group_check(const struct replica_group *g, struct str but, struct err *err);
const struct rmq_copy *replica_group_by_id(const struct replica_group *g, int64_t id); /* NULL: there is none */
/*
 * Returns the healthiest running in-sync broker, and of equals that with the best election priority; never one whose disk is
 * worse than the master's. Ignores brokers with the address or host `but`,
 * unless it is a null string. Returns NULL if there is none.
 */
const struct rmq_copy *replica_group_best(struct rmq_client *c, const struct replica_group *g, struct str but);
/* *ms: how long ago its machine was last drained; -1: it is not. */
int replica_drained_ms(struct rmq_client *c, struct str address, int64_t *ms, struct err *err);
/* Makes the best broker master, if possible an undrained one. Returns NULL with err if there is none, or if the
 * election failed. */
const struct rmq_copy *replica_group_leave(struct rmq_client *c, const struct replica_group *g, struct str but,
                                           struct err *err);
/* Makes the broker with this id the master. Returns when the name servers list it as master and the other replicas are
 * in sync again. */
int replica_group_switch(struct rmq_client *c, const struct replica_group *g, int64_t id, struct err *err);

/* Returns -1 if a name server in the list "a:1;b:2" knows fewer brokers than another one, or than `least`. Clients ask
 * only one name server, and one that has just started does not know all brokers yet. Ignores name servers that do not
 * answer, as clients do. */
int namesrvs_know_all(struct rmq_client *c, struct str namesrvs, size_t least, struct err *err);

#endif
