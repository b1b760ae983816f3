/*
 * A broker's advertised address is meant for clients: it may be translated, or closed to the cluster's own machines. Those
 * prefer its internal address. Callers always name the advertised one; sync_connect.c and call.c choose when they connect:
 *
 *   1. A broker whose two addresses differ registers both. Name servers pass them on to machines of the cluster.
 *   2. A connection to an internal address begins with GET_NONCE, which names the advertised address. The broker confirms
 *      that it is its own, and says whether it trusts the caller's. Certificates are checked for the advertised host.
 *   3. Unless all that succeeds, requests go to the advertised address. None has been sent until then.
 *
 * Ownership: the table of addresses belongs to the process. Thread-safe.
 */
#ifndef CROCKET_WIRE_REMOTING_INTERNAL_ADDRESS_H
#define CROCKET_WIRE_REMOTING_INTERNAL_ADDRESS_H

#include "net/conn.h"
#include "wire/remoting/command.h"

struct rem_request;
struct rem_server;
struct rem_signer;

#define INTERNAL_ADDRESS_FIELD "internalAddress" /* of a registration */

enum {
    INTERNAL_ADDRESS = 64,     /* size of one: it is numeric */
    INTERNAL_CONNECT_MS = 400, /* a firewall may drop the packets */
};

/* ---- for brokers ---- */

/* Sets this machine's host in --peers, before brokers start. */
void internal_set_peer_host(const char *host);
/* Writes a broker's internal address, or "". Returns whether it differs from the advertised one. May block. */
bool internal_choose(const char *ip1, const char *ip2, const char *listen_host, uint16_t port,
                     char out[INTERNAL_ADDRESS]);
/* Adds the addresses of this machine's brokers to a heartbeat: a controller may know no name server. */
void internal_write_own(struct rem_frame *f);

/* A broker's response to step 2. The numbers are sent. */
enum internal_identity { IDENTITY_OTHER, IDENTITY_DISTRUSTS, IDENTITY_TRUSTS };
typedef enum internal_identity internal_identify_fn(struct rem_request *rq, struct str advertised);
void rem_server_identify_by(struct rem_server *s, internal_identify_fn *fn);
#define INTERNAL_EXPECTED_FIELD "brokerAddr"
#define INTERNAL_USER_FIELD     "user"
#define INTERNAL_IDENTITY_FIELD "identity"

/* ---- for name servers ---- */

/* internal: null if the broker has none. */
void internal_register(struct str advertised, struct str internal, const struct net_address *from);
/* Adds the registered addresses to a response if it goes to a trusted machine, or one with a broker. */
void internal_write(struct rem_frame *f, const struct net_address *to, const struct trusted *trusted, bool is_broker);

/* ---- for callers ---- */

/* Without this call, as in libcrocket, a process uses only advertised addresses. */
void internal_enable(void);
void internal_learn(const struct rem_command *from); /* a name server's response, or a heartbeat */
/* Returns false if the advertised address is to be used. */
bool internal_find(struct str advertised, char out[INTERNAL_ADDRESS]);
/* Appends the frame of step 2. signer: that of the requests to come, or NULL. */
void internal_greet(struct buf *out, struct str advertised, const struct rem_signer *signer, int32_t opaque);
/* Returns whether the connection with this response may be used. */
bool internal_is_confirmed(struct str advertised, const struct rem_command *response);

enum advertised_outcome {
    ADVERTISED_FAILS,
    ADVERTISED_CONNECTS,
    ADVERTISED_IS_BETTER, /* it connects, and the internal address was silent or refused a request: avoids that for a while */
};
/* Returns whether to try the internal address again: it works, and the broker's distrust no longer counts. */
bool internal_note(struct str advertised, enum advertised_outcome outcome);

#endif
