/*
 * Signatures of requests, as RocketMQ's clients with an access key make them: HMAC-SHA1 over the values of all header
 * fields, in the order of their names, and the body. Thread-safe.
 */
#ifndef CROCKET_WIRE_REMOTING_SIGNATURE_H
#define CROCKET_WIRE_REMOTING_SIGNATURE_H

#include "wire/remoting/command.h"
#include <stdatomic.h>

/* Lists the signed parts, as views. Returns their number. Parts that do not fit are left out, so that the signature
 * does not match. */
size_t rem_signed_parts(const struct rem_command *cmd, struct str *parts, size_t most);
/* The same for the signatures in REM_OTHER_SIGNATURES, which do not cover that field. */
size_t rem_other_signed_parts(const struct rem_command *cmd, struct str *parts, size_t most);

struct hmac_key;

/* Field with the signatures made with a signer's other secrets, one after the other. */
#define REM_OTHER_SIGNATURES "OtherSignatures"
enum { REM_OTHER_SECRETS = 4 };

struct rem_signer {
    struct str access_key;
    struct hmac_key *key;
    struct hmac_key *others[REM_OTHER_SECRETS];
    atomic_size_t other_count;
    atomic_size_t refused; /* how often a server has refused a signature */
    bool with_nonce;       /* it is that of a server (nonce.h) */
};
/* Copies the keys; returns NULL when out of memory. */
struct rem_signer *rem_signer_new(struct str access_key, struct str secret_key);
void rem_signer_free(struct rem_signer *s); /* accepts NULL */
/* Signs with this secret, too, unless it does so already. Returns false when out of memory. */
bool rem_signer_add(struct rem_signer *s, struct str secret_key);

/* Signs all requests that this process sends from now on. Call it before other threads start. Returns false when out of
 * memory. */
bool rem_sign_as(struct str access_key, struct str secret_key);
/* Makes the signer of this process that of a server. Call it before other threads start. */
void rem_sign_with_nonces(void);
const struct rem_signer *rem_own_signer(void); /* returns NULL if requests are not signed */
struct str rem_own_user(void);                 /* its name; null then */
bool rem_signs_with(struct str secret_key);    /* whether that is its secret; false when out of memory */
/* Signs all requests of this process with this secret, too: while a secret changes, some servers know only the old one.
 * Does nothing for another access key, or for a secret that it signs with already. */
void rem_sign_also(struct str access_key, struct str secret_key);
/* Call it when a server has refused the signature of a request. An older release, or Java's, looks only at the field
 * Signature, so that field is made with another of the secrets from now on. */
void rem_signature_refused(const struct rem_signer *s);
/* Adds the signature after the last header field. signer NULL: unsigned. */
void rem_frame_sign(struct rem_frame *f, const struct rem_signer *signer, struct str body);
/* Decodes the frame written so far, to get its values without their escapes. *out points into `room`. */
bool rem_frame_read_back(const struct rem_frame *f, struct buf *room, struct rem_command *out);

#endif
