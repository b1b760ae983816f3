/*
 * A server that sends a request for a client (a proxy, a console, a forwarding broker) keeps the client's signature, and
 * adds the member "relay" to the header:
 *
 *   ADDRESS                              of the client; or REM_RELAY_SECRET_ONLY
 *   ADDRESS NONCE SIGNATURES USER        the same, with the server's signatures of "ADDRESS NONCE", one for each secret
 *
 * The nonce is that of the connection (nonce.h). The member is not a header field, because RocketMQ's signature covers all
 * of those. Java's brokers and earlier releases ignore it. Thread-safe.
 */
#ifndef CROCKET_WIRE_REMOTING_RELAY_H
#define CROCKET_WIRE_REMOTING_RELAY_H

#include "net/conn.h"
#include "wire/remoting/command.h"

enum { REM_RELAY_ADDRESS = 64 }; /* size of the text that net_address_format writes */

/* In place of an address: only the signature may let this request in, no white list. */
#define REM_RELAY_SECRET_ONLY "-"

/* Returns whether this process signs such an address, so that the request has to wait for the nonce. */
bool rem_relay_is_signed(const char *client);
/* Adds the member to a header that has just been ended. client: its address; "": does nothing. nonce: "" if the
 * connection has none; the address is not signed then. */
void rem_frame_relay(struct rem_frame *f, const char *client, const char *nonce);

/* Removes the signature from the member unless it has this nonce, which may be NULL. */
void rem_relay_check_nonce(struct rem_command *request, const char *nonce);

struct rem_relay {
    struct net_address client;
    struct str signed_text, signatures, user; /* null if the address is not signed */
};
/* Reads the member. Returns false if it has no address. */
bool rem_relay_read(struct str text, struct rem_relay *out);

#endif
