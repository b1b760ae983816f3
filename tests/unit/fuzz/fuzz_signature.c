/* What clients send to prove who they are: the header of a gRPC call, and the fields of a Remoting request that were signed. */
#include "base/codec/hmac.h"
#include "unit/fuzz/must.h"
#include "wire/grpc/server.h"
#include "wire/remoting/signature.h"
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* Read, written and read again it is the same. */
static void check_authorization(struct str header)
{
    static const char digits[] = "0123456789abcdef";
    struct grpc_authorization a, again;
    struct buf text = {0};
    if (!grpc_authorization_read(header, &a))
        return;
    buf_add_lit(&text, "MQv2-HMAC-SHA1 Credential=");
    buf_add_str(&text, a.name);
    buf_add_lit(&text, "/, Signature=");
    for (size_t i = 0; i < sizeof a.digest; i++) {
        buf_add_byte(&text, (uint8_t)digits[a.digest[i] >> 4]);
        buf_add_byte(&text, (uint8_t)digits[a.digest[i] & 15]);
    }
    must(grpc_authorization_read(buf_str(&text), &again));
    must(str_eq(str_trim(a.name), str_trim(again.name)) && memcmp(a.digest, again.digest, sizeof a.digest) == 0);
    buf_free(&text);
}

static bool names_differ(const struct rem_command *c)
{
    for (uint32_t i = 0; i < c->n_ext; i++)
        for (uint32_t j = 0; j < i; j++)
            if (str_eq(c->ext[i].key, c->ext[j].key))
                return false;
    return true;
}

static void digest_of(const struct hmac_key *key, const struct rem_command *c, uint8_t *out)
{
    struct str parts[REM_MAX_EXT + 1];
    size_t n = rem_signed_parts(c, parts, REM_MAX_EXT + 1);
    must(n >= 1 && n <= c->n_ext + 1 && parts[n - 1].ptr == c->body.ptr);
    must(hmac_sign(key, parts, n, out));
}

/* The order of the fields in the header makes no difference. */
static void check_command(const struct hmac_key *key, struct rem_command *c)
{
    uint8_t one[HMAC_SIZE], other[HMAC_SIZE];
    digest_of(key, c, one);
    if (!names_differ(c))
        return;
    for (uint32_t i = 0; i < c->n_ext / 2; i++) {
        struct rem_field f = c->ext[i];
        c->ext[i] = c->ext[c->n_ext - 1 - i];
        c->ext[c->n_ext - 1 - i] = f;
    }
    digest_of(key, c, other);
    must(memcmp(one, other, sizeof one) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct hmac_key *key;
    struct rem_command c;
    const char *why;
    size_t total;
    if (key == NULL)
        key = hmac_key_new(STR_LIT("secret"));
    check_authorization(str_make(data, size));
    uint8_t *copy = malloc(size + 1); /* reading changes it */
    must(copy != NULL);
    memcpy(copy, data, size);
    if (rem_frame_peek(copy, size, &total) == REM_FRAME_OK && rem_decode(copy, total, &c, &why))
        check_command(key, &c);
    free(copy);
    return 0;
}
