/*
 * Decides who may connect to this process, for all its ports. Once it is limited, it serves only its own machine and the
 * addresses that were added. Until then it serves everybody, as the listeners of commands and tests do.
 *
 * Ownership: the state belongs to the process. Threads: any. The functions that take a list look up its host names, so do
 * not call them on an event loop.
 */
#ifndef CROCKET_NET_OPEN_TO_H
#define CROCKET_NET_OPEN_TO_H

#include "net/conn.h"

void open_to_limit(void); /* call it before a port is opened */
void open_to_end(void);   /* forgets everything; call it when all ports are closed */

/* Adds addresses, ranges and host names, separated by commas; NULL: none. key: the setting that an error names. */
int open_to_add(const char *key, const char *list, struct err *err);
/* Replaces the list of the machines of other shards, which changes while the server runs. */
int open_to_set_shard_machines(const char *hosts, struct err *err);

/* Both return whether the address may connect, and do not block. The second is for a real connection: it logs a refusal with
 * the remedy, at a limited rate. */
bool open_to_allows(const struct net_address *from);
bool open_to_admits(const struct net_address *from);

#endif
