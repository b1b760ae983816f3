#include "base/codec/hmac.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <stdlib.h>

enum { BLOCK = 64 };

/* Hash states after the first block of both HMAC rounds, which depends on the secret only. */
struct hmac_key {
    EVP_MD_CTX *inner, *outer;
};

static EVP_MD_CTX *hash_first_block(const uint8_t secret[BLOCK], uint8_t mask)
{
    uint8_t block[BLOCK];
    EVP_MD_CTX *c = EVP_MD_CTX_new();
    for (int i = 0; i < BLOCK; i++)
        block[i] = secret[i] ^ mask;
    bool ok = c && EVP_DigestInit_ex(c, EVP_sha1(), NULL) && EVP_DigestUpdate(c, block, BLOCK);
    OPENSSL_cleanse(block, sizeof block);
    if (ok)
        return c;
    EVP_MD_CTX_free(c);
    return NULL;
}

struct hmac_key *hmac_key_new(struct str secret)
{
    uint8_t block[BLOCK] = {0};
    struct hmac_key *k = calloc(1, sizeof *k);
    bool ok = k != NULL;
    if (secret.len <= BLOCK)
        memcpy(block, secret.len ? secret.ptr : "", secret.len);
    else
        ok = ok && EVP_Digest(secret.ptr, secret.len, block, NULL, EVP_sha1(), NULL);
    if (ok) {
        k->inner = hash_first_block(block, 0x36);
        k->outer = hash_first_block(block, 0x5C);
    }
    OPENSSL_cleanse(block, sizeof block);
    if (ok && k->inner && k->outer)
        return k;
    hmac_key_free(k);
    return NULL;
}

void hmac_key_free(struct hmac_key *k)
{
    if (k == NULL)
        return;
    EVP_MD_CTX_free(k->inner);
    EVP_MD_CTX_free(k->outer);
    free(k);
}

bool hmac_sign(const struct hmac_key *k, const struct str *parts, size_t count, uint8_t out[HMAC_SIZE])
{
    uint8_t digest[HMAC_SIZE];
    EVP_MD_CTX *c = EVP_MD_CTX_new();
    bool ok = c && EVP_MD_CTX_copy_ex(c, k->inner);
    for (size_t i = 0; ok && i < count; i++)
        ok = parts[i].len == 0 || EVP_DigestUpdate(c, parts[i].ptr, parts[i].len);
    ok = ok && EVP_DigestFinal_ex(c, digest, NULL) && EVP_MD_CTX_copy_ex(c, k->outer) &&
         EVP_DigestUpdate(c, digest, sizeof digest) && EVP_DigestFinal_ex(c, out, NULL);
    EVP_MD_CTX_free(c);
    return ok;
}

bool hmac_sign_twice(const struct hmac_key *k, const struct str *parts, size_t count, uint8_t out[HMAC_SIZE])
{
    uint8_t once[HMAC_SIZE];
    const struct str part = str_make(once, sizeof once);
    return hmac_sign(k, parts, count, once) && hmac_sign(k, &part, 1, out);
}
