/*
 * Signatures between Crocket's servers. RocketMQ's signature covers only the values of a request, so whoever has seen one
 * can send it again, even with another request code. A server therefore first asks for the nonce of its connection
 * (GET_NONCE), and then signs the nonce, a sequence number, the code and all other parts of each request. The receiver
 * accepts each sequence number once. No clock is involved.
 *
 * A server that gives no nonce gets RocketMQ's signature if it is a legacy server (net/legacy_servers.h), or else none.
 *
 * A struct rem_nonce belongs to its connection; the functions are thread-safe otherwise.
 */
#ifndef CROCKET_WIRE_REMOTING_NONCE_H
#define CROCKET_WIRE_REMOTING_NONCE_H

#include "wire/remoting/signature.h"

struct net_address;

/* Field with the signatures, one for each secret of the signer. It is in place of "Signature". */
#define REM_SERVER_SIGNATURES "ServerSignatures"
#define REM_SEQUENCE          "SignatureSequence"

enum {
    REM_NONCE_TEXT = 32,
    REM_NONCE_MS = 3000,      /* how long requests wait for the nonce; some of Java's servers ignore unknown requests */
    REM_NONCE_DUE_MS = 30000, /* how much longer they wait if rem_nonce_is_due */
};

struct rem_nonce {
    char text[REM_NONCE_TEXT + 1]; /* "": none */
    int64_t sequence;              /* number of the last request */
};

/* ---- for the sender ---- */

/* Returns the signer for a request. Servers do not sign what anyone may send: it may go to any address. */
const struct rem_signer *rem_signer_for(const struct rem_signer *s, int32_t code);
void rem_nonce_ask(struct buf *out, int32_t opaque); /* appends the frame of GET_NONCE */
/* Returns whether a peer that has not answered within REM_NONCE_MS is only slow. It would refuse a request without the nonce,
 * which callers do not repeat. code: of the first request that waits. */
bool rem_nonce_is_due(const struct net_address *to, int32_t code);
/* Takes the nonce from the answer to GET_NONCE, if it has one. */
void rem_nonce_take(struct rem_nonce *n, const struct rem_command *answer);

/* The parts of a request that follow its header fields. */
struct rem_rest {
    int32_t flag;
    struct str remark, body;
};
/* Adds the signature of a signer with `with_nonce` after the last header field. */
void rem_frame_sign_for(struct rem_frame *f, const struct rem_signer *s, struct rem_nonce *n,
                        const struct net_address *to, const struct rem_rest *rest);

/* ---- for the receiver ---- */

void rem_nonce_make(struct rem_nonce *n);
/* Returns whether the request has a sequence number that was not used yet, and uses it up. */
bool rem_nonce_is_next(struct rem_nonce *n, const struct rem_command *request);
/* Writes what the signature covers before the body. Sign both with hmac_sign_twice. */
void rem_nonce_signed_head(const struct rem_command *request, struct str nonce, struct buf *out);
/* Removes the signature from a request that is to be sent over another connection. */
void rem_nonce_unsign(struct rem_command *request);

#endif
