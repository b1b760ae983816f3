/*
 * A pool of clients for servers that query other servers: take a client, send one or several requests, and return it.
 * Its connections stay open for the next caller. When one has to be reopened, the host name is resolved again.
 *
 * Ownership: peers_take and peers_take_broker lend a client until peers_give. Copy its results before that. Threads:
 * any that may block, each with its own client; never an event loop.
 */
#ifndef CROCKET_CLIENT_PEERS_H
#define CROCKET_CLIENT_PEERS_H

#include "client/brokers.h"
#include "client/client.h"

struct peers;

struct peer {
    struct rmq_client client;
    const struct known_broker *broker; /* broker that peers_take_broker has found, and its address; otherwise NULL */
    const struct place *at;
    const char *address; /* address of `at` as text */
    struct peer *next;
};

struct peers *peers_new(int64_t timeout_ms); /* timeout_ms limits each connect and each answer. NULL: out of memory */
/* The same, for callers whom a person waits for: the clients are impatient (client.h), and share what they find out. */
struct peers *peers_new_impatient(int64_t timeout_ms);
void peers_free(struct peers *p); /* all clients must have been returned before */
/* Makes servers of other clusters refuse the requests. Call before the first client is lent; *id may change later. */
void peers_keep_to_cluster(struct peers *p, const _Atomic int64_t *id);
struct brokers *peers_brokers(const struct peers *p); /* returns the table of brokers */

/* Lends a client for requests to any address. namesrv: name servers for requests without an address. Returns NULL with
 * err if out of memory. */
struct peer *peers_take(struct peers *p, const char *namesrv, struct err *err);
/* Lends a client for the master of one broker, which the name servers find. Returns NULL with err if the broker is
 * unknown, or did not answer a moment ago, so that callers do not wait for it again. */
struct peer *peers_take_broker(struct peers *p, const char *namesrv, struct str broker, struct err *err);
enum peer_end {
    PEER_SILENT, /* no answer: closes the connections, looks the broker up again, and avoids it for some seconds */
    PEER_ANSWERED,
    PEER_WRONG, /* wrong server, for example a former master: the next request looks for the address again */
};
/* Returns a client to the pool; peer may be NULL. */
void peers_give(struct peers *p, struct peer *peer, enum peer_end end);

/* For callers that name their servers themselves: avoids one for so long, so that they do not all wait for it again. */
void peers_note_silent(struct peers *p, struct str server, int64_t ms);
bool peers_is_silent(struct peers *p, struct str server);

#endif
