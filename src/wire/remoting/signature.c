/*
 * Sender and receiver sign the same parts, from rem_signed_parts. If there is no memory for the signature, the request
 * is not sent: its buffer is marked as failed, which closes the connection.
 */
#include "wire/remoting/signature.h"

#include "base/codec/base64.h"
#include "base/codec/hmac.h"
#include <pthread.h>
#include <stdlib.h>

static struct rem_signer *own; /* signer with the keys in this process's configuration */

enum { KEEPS_UNIQUE_KEY_QUERY = 400 /* clients since this version also sign _UNIQUE_KEY_QUERY */ };

static bool is_signed(const struct rem_command *cmd, struct str key, bool others)
{
    return !str_eqz(key, "Signature") && !(others && str_eqz(key, REM_OTHER_SIGNATURES)) &&
           (cmd->version >= KEEPS_UNIQUE_KEY_QUERY || !str_eqz(key, "_UNIQUE_KEY_QUERY"));
}

static size_t signed_parts(const struct rem_command *cmd, bool others, struct str *parts, size_t most)
{
    const struct rem_field *sorted[REM_MAX_EXT];
    size_t n = 0;
    for (uint32_t i = 0; i < cmd->n_ext; i++) {
        const struct rem_field *f = &cmd->ext[i];
        size_t at = n;
        if (!is_signed(cmd, f->key, others))
            continue;
        for (; at > 0 && str_cmp(sorted[at - 1]->key, f->key) > 0; at--)
            sorted[at] = sorted[at - 1];
        sorted[at] = f;
        n++;
    }
    size_t used = 0;
    for (size_t i = 0; i < n && used < most; i++)
        parts[used++] = sorted[i]->value;
    if (used < most)
        parts[used++] = cmd->body;
    return used;
}

size_t rem_signed_parts(const struct rem_command *cmd, struct str *parts, size_t most)
{
    return signed_parts(cmd, false, parts, most);
}

size_t rem_other_signed_parts(const struct rem_command *cmd, struct str *parts, size_t most)
{
    return signed_parts(cmd, true, parts, most);
}

struct rem_signer *rem_signer_new(struct str access_key, struct str secret_key)
{
    struct rem_signer *s = calloc(1, sizeof *s);
    if (s == NULL)
        return NULL;
    char *copy = str_dupz(access_key);
    s->access_key = str_make(copy, access_key.len);
    s->key = hmac_key_new(secret_key);
    if (copy && s->key)
        return s;
    rem_signer_free(s);
    return NULL;
}

void rem_signer_free(struct rem_signer *s)
{
    if (s == NULL)
        return;
    free((void *)(uintptr_t)s->access_key.ptr);
    hmac_key_free(s->key);
    for (size_t i = 0; i < s->other_count; i++)
        hmac_key_free(s->others[i]);
    free(s);
}

bool rem_sign_as(struct str access_key, struct str secret_key)
{
    struct rem_signer *s = rem_signer_new(access_key, secret_key);
    if (s == NULL)
        return false;
    rem_signer_free(own);
    own = s;
    return true;
}

void rem_sign_with_nonces(void)
{
    if (own)
        own->with_nonce = true;
}

struct str rem_own_user(void)
{
    return own ? own->access_key : STR_NULL;
}

const struct rem_signer *rem_own_signer(void)
{
    return own;
}

static bool same_key(const struct hmac_key *x, const struct hmac_key *y)
{
    uint8_t of_x[HMAC_SIZE] = {0}, of_y[HMAC_SIZE] = {1};
    return hmac_sign(x, NULL, 0, of_x) && hmac_sign(y, NULL, 0, of_y) && memcmp(of_x, of_y, HMAC_SIZE) == 0;
}

bool rem_signs_with(struct str secret_key)
{
    struct hmac_key *key = hmac_key_new(secret_key);
    bool same = key && own && same_key(own->key, key);
    hmac_key_free(key);
    return same;
}

bool rem_signer_add(struct rem_signer *s, struct str secret_key)
{
    static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
    struct hmac_key *key = hmac_key_new(secret_key);
    if (key == NULL)
        return false;
    pthread_mutex_lock(&lock);
    size_t n = s->other_count;
    bool known = n == REM_OTHER_SECRETS || same_key(s->key, key);
    for (size_t i = 0; i < n; i++)
        known |= same_key(s->others[i], key);
    if (!known) {
        s->others[n] = key;
        atomic_store(&s->other_count, n + 1); /* last, since other threads sign meanwhile */
    }
    pthread_mutex_unlock(&lock);
    if (known)
        hmac_key_free(key);
    return true;
}

void rem_sign_also(struct str access_key, struct str secret_key)
{
    if (own && str_eq(own->access_key, access_key))
        rem_signer_add(own, secret_key);
}

bool rem_frame_read_back(const struct rem_frame *f, struct buf *room, struct rem_command *out)
{
    const char *why;
    size_t from = f->at + 8;
    if (!buf_ok(f->out))
        return false;
    buf_add(room, f->out->data + from, f->out->len - from);
    buf_add_lit(room, "},\"version\":479}");
    return buf_ok(room) && rem_decode_json_header((char *)room->data, room->len, out, &why);
}

/* Adds a field with signatures made with `keys`. */
static bool add_signatures(struct rem_frame *f, const char *field, struct hmac_key *const *keys, size_t n,
                           struct str body)
{
    struct rem_command cmd = {0};
    struct str parts[REM_MAX_EXT + 1];
    struct buf header = {0}, text = {0};
    uint8_t digest[HMAC_SIZE];
    bool done = rem_frame_read_back(f, &header, &cmd);
    cmd.body = body;
    size_t count = done ? rem_signed_parts(&cmd, parts, REM_MAX_EXT + 1) : 0;
    for (size_t i = 0; done && i < n; i++) {
        done = hmac_sign(keys[i], parts, count, digest);
        base64_add(&text, str_make(digest, sizeof digest));
    }
    if (done && buf_ok(&text))
        rem_frame_str(f, field, buf_str(&text));
    buf_free(&header);
    done = done && buf_ok(&text);
    buf_free(&text);
    return done;
}

void rem_frame_sign(struct rem_frame *f, const struct rem_signer *signer, struct str body)
{
    if (signer == NULL)
        return;
    size_t others = atomic_load(&signer->other_count), first = atomic_load(&signer->refused) % (others + 1);
    struct hmac_key *keys[REM_OTHER_SECRETS + 1] = {signer->key};
    memcpy(&keys[1], signer->others, others * sizeof *keys);
    keys[0] = keys[first];
    keys[first] = signer->key;
    rem_frame_str(f, "AccessKey", signer->access_key);
    if (!buf_ok(f->out) || (others && !add_signatures(f, REM_OTHER_SIGNATURES, &keys[1], others, body)) ||
        !add_signatures(f, "Signature", keys, 1, body))
        f->out->failed = true;
}

void rem_signature_refused(const struct rem_signer *s)
{
    if (s && s == own)
        atomic_fetch_add(&own->refused, 1);
}
