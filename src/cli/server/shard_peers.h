/*
 * Makes the machines of all shards peers of a machine of --peers (docs/adr/0034): it serves the hosts that the name servers'
 * key-value table lists (MACHINES_NAMESPACE). Main thread only.
 */
#ifndef CROCKET_CLI_SERVER_SHARD_PEERS_H
#define CROCKET_CLI_SERVER_SHARD_PEERS_H

#include "cli/server/server_run_int.h"

/* Lets in the hosts that this machine has on its disk. Call it before a port opens. Sets s->shard_peers, even if it fails. */
int shard_peers_open(struct server_process *s, struct err *err);
int shard_peers_start(struct shard_peers *p, struct err *err); /* follows the table from now on */
/* These accept NULL. */
void shard_peers_end(struct shard_peers *p);  /* ends the thread without waiting */
void shard_peers_free(struct shard_peers *p); /* before the name server and the controller are freed */

#endif
