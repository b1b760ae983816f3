/*
 * Lets a client wait out a failover. It is for commands that change what a replica group shares: topics, groups, offsets
 * and users. For such a client the address of a broker stands for its replica group, if controllers elect its master:
 *
 * - rmq_cluster, and so rmq_masters, waits while a group has no master;
 * - a request that meets a change of master is sent again, to the new master, and so are the later ones for that group;
 * - a slow server gets the whole timeout, even if the client is `impatient`; a name server gets it only once.
 *
 * The client gives a group up after RMQ_FAILOVER_MS. From then on it waits for that one no more, and for others only
 * briefly. It does not wait at all for a group with fixed roles, or without a running replica. Memory, errors and threads
 * as in client.h.
 */
#ifndef CROCKET_CLIENT_FAILOVER_H
#define CROCKET_CLIENT_FAILOVER_H

#include "client/client.h"

enum { RMQ_FAILOVER_MS = 20000 };

/* Reports that the client waits for a replica group (master NULL), or has found its new master. */
typedef void rmq_failover_fn(struct str group, const char *master);

/* Makes the client wait out failovers, until rmq_ignore_failovers or rmq_free. notify may be NULL. */
int rmq_await_failovers(struct rmq_client *c, rmq_failover_fn *notify, struct err *err);
void rmq_ignore_failovers(struct rmq_client *c);

/* Returns whether the client has waited in vain for controllers to give this replica group a master. */
bool rmq_gave_up(const struct rmq_client *c, struct str group);
/* Returns how often the client has repeated a request. When this has grown, what it read before may be outdated, and a
 * new master may lack offsets that it committed before. */
size_t rmq_repetitions(const struct rmq_client *c);

#endif
