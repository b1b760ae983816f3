/*
 * Legacy servers are those that cannot sign with a nonce: Java's, earlier releases, and machines that have no users yet.
 * With users, this process lets them in without that signature, and sends them RocketMQ's, which can be replayed, only if
 *
 *   - legacyServers lists them. If the key is set, nothing else counts;
 *   - one of its stores has run before without this rule, and the server has never used a nonce; or
 *   - the host has just signed a server's request in RocketMQ's way, so it has the secret: it went back to an earlier
 *     release.
 *
 * Each store has a file. A new store writes "strict" into it, and an upgraded one the servers that have used a nonce.
 *
 * Ownership: the state belongs to the process. Threads: begin, end and the functions for stores on the main thread or a
 * worker; the others on any, without blocking.
 */
#ifndef CROCKET_NET_LEGACY_SERVERS_H
#define CROCKET_NET_LEGACY_SERVERS_H

#include "net/conn.h"

enum { LEGACY_SERVERS_TEXT = 200 };

/* listed: value of legacyServers; NULL: not set. */
int legacy_servers_begin(const char *listed, struct err *err);
void legacy_servers_end(void); /* waits for the files, and forgets everything */

/* Adds a store with users, before it is opened. has_run: it has data already. */
int legacy_servers_add_store(const char *file, bool has_run, struct err *err);
/* Adds a store without users. If it has a file, it has had users: the file stays in force, as this start may be a mistake.
 * Otherwise like legacy_servers_add_open. */
int legacy_servers_add_open_store(const char *file, struct err *err);
/* Adds a part without a store, such as a proxy: it signs for every server that gives no nonce. */
void legacy_servers_add_open(void);
/* Returns the file of a store that has had users and runs without, until it is removed; NULL: none. May block. */
const char *legacy_servers_users_off(void);
/* Returns whether a store of this process ran before with an earlier release, or without users. */
bool legacy_servers_upgraded_store(void);

/* Record a valid signature from this address: with a nonce, or in RocketMQ's way on a request that only servers send. */
void legacy_servers_note_nonce(const struct net_address *from);
void legacy_servers_note_signature(const struct net_address *from);
/* Records that the server at this port has given a nonce. Another one on its host may not be upgraded yet. */
void legacy_servers_note_port(const struct net_address *to);
bool legacy_servers_gave_nonce(const struct net_address *to);

/* Returns whether this address is let in without a signature. is_member: an earlier release let it in. */
bool legacy_servers_let(const struct net_address *from, bool is_member);
/* Returns whether a server at this address has just signed in RocketMQ's way. */
bool legacy_servers_has_signed(const struct net_address *from);
/* Returns whether a server that gives no nonce gets RocketMQ's signature. */
bool legacy_servers_get_signature(const struct net_address *to);
/* Lists the hosts that were just treated as legacy servers without being listed. Returns false if there are none. */
bool legacy_servers_unlisted(char out[LEGACY_SERVERS_TEXT]);

#endif
