/*
 * HMAC-SHA1 with a prepared key, for signing many texts with one secret.
 *
 * Ownership: hmac_key_free frees the key. Thread-safe; several may sign with one key at the same time.
 */
#ifndef CROCKET_BASE_HMAC_H
#define CROCKET_BASE_HMAC_H

#include "base/str.h"

enum { HMAC_SIZE = 20 };

struct hmac_key;

struct hmac_key *hmac_key_new(struct str secret); /* returns NULL when out of memory */
void hmac_key_free(struct hmac_key *k);           /* accepts NULL */
/* Signs the concatenation of the parts. Returns false when out of memory. */
bool hmac_sign(const struct hmac_key *k, const struct str *parts, size_t count, uint8_t out[HMAC_SIZE]);
/* Signs the result of hmac_sign again. RocketMQ's signature is hmac_sign over a text without structure, so each result of
 * hmac_sign is the signature of some request. A result of this function is not. */
bool hmac_sign_twice(const struct hmac_key *k, const struct str *parts, size_t count, uint8_t out[HMAC_SIZE]);

#endif
