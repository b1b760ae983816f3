/*
 * Finds the user of a request by name and signature, or returns a user without a name if no login is required.
 *
 * A wrong name or signature is refused at once, unless authenticationWhitelist has the request's code. Without
 * authenticationEnabled, a request with a wrong name or signature, or with none, is that of a guest.
 */
#include "broker/access/access_int.h"

#include "base/codec/base64.h"
#include "broker/access/users.h"
#include "os/clock.h"
#include <openssl/crypto.h>
#include <stdarg.h>
#include <stdio.h>

enum { SIGNATURE_TEXT = 28 /* length of the base64 form of HMAC_SIZE bytes */ };

bool access_has_code(const struct code_list *l, int32_t code)
{
    for (size_t i = 0; i < l->count; i++)
        if (l->codes[i] == code)
            return true;
    return false;
}

static bool is_secret(struct str secret, struct str given)
{
    return secret.len == given.len && CRYPTO_memcmp(secret.ptr, given.ptr, secret.len) == 0;
}

const struct access_user *access_login_with_secret(struct access *a, struct str name, struct str secret)
{
    const struct access_user *u = access_find(a, name);
    bool right = u && is_secret(u->info.password, secret);
    for (size_t i = 0; u && i < u->info.old_count; i++)
        right |= clock_wall_ms() < u->info.old[i].until && is_secret(u->info.old[i].secret, secret);
    if (right && u->enabled)
        return u;
    access_release(u);
    return NULL;
}

/* Returns whether one of the signatures, which follow each other, is made with the key. */
static bool has_made(const struct hmac_key *key, const struct access_proof *p, struct str signatures, bool others)
{
    struct str parts[ACCESS_PARTS];
    uint8_t digest[HMAC_SIZE];
    struct buf text = {0};
    bool same = false;
    if (signatures.len < SIGNATURE_TEXT ||
        !(p->with_nonce ? hmac_sign_twice : hmac_sign)(key, parts,
                                                       p->signed_text(p->request, others, parts, ACCESS_PARTS), digest))
        return false;
    base64_add(&text, str_make(digest, sizeof digest));
    for (; text.len == SIGNATURE_TEXT && signatures.len >= SIGNATURE_TEXT;
         signatures = str_skip(signatures, SIGNATURE_TEXT))
        same |= CRYPTO_memcmp(text.data, signatures.ptr, SIGNATURE_TEXT) == 0;
    buf_free(&text);
    return same;
}

bool access_has_signed(const struct hmac_key *key, const struct access_proof *p)
{
    return (p->signature.len == SIGNATURE_TEXT && has_made(key, p, p->signature, false)) ||
           has_made(key, p, p->others, true);
}

static bool has_signed(const struct access_user *u, const struct access_proof *p)
{
    bool has = access_has_signed(u->key, p);
    for (size_t i = 0; !has && i < u->info.old_count; i++)
        has = clock_wall_ms() < u->info.old[i].until && access_has_signed(u->old_keys[i], p);
    return has;
}

static bool is_on_list(const struct white_list *white, const struct access_proof *p)
{
    return !p->secret_only && address_ranges_have(white->list, white->count, p->from) &&
           (p->relayed_for == NULL || address_ranges_have(white->list, white->count, p->relayed_for));
}

void access_await_copy(struct access *a, bool awaits)
{
    a->awaits_copy = awaits;
}

void access_refuse_login(const struct access *a, struct refusal *no, const char *fmt, ...)
{
    char why[sizeof no->text];
    va_list ap;
    va_start(ap, fmt);
    vsnprintf(why, sizeof why, fmt, ap);
    va_end(ap);
    if (a->awaits_copy)
        refuse(no, REFUSED_SERVICE_NOT_AVAILABLE,
               "this replica has not copied the users from its master yet: try again, or use another broker");
    else
        refuse(no, REFUSED_NO_PERMISSION, "%s", why);
}

static const struct access_user *known(struct access *a, const struct access_proof *p, struct refusal *no)
{
    if (str_blank(p->name)) {
        refuse(no, REFUSED_NO_PERMISSION, "username cannot be null.");
        return NULL;
    }
    const struct access_user *u = access_find(a, p->name);
    if (u == NULL)
        access_refuse_login(a, no, "User:%.*s is not found.", STR_ARG(p->name));
    else if (!u->enabled)
        access_refuse_login(a, no, "User:%.*s is disabled.", STR_ARG(p->name));
    else if (!is_on_list(&u->white, p) && !has_signed(u, p))
        access_refuse_login(a, no, "check signature failed.");
    else
        return u;
    access_release(u);
    return NULL;
}

const struct access_user *access_signer(struct access *a, const struct access_proof *p)
{
    const struct access_user *u = str_blank(p->name) ? NULL : access_find(a, p->name);
    if (u && u->enabled && has_signed(u, p))
        return u;
    access_release(u);
    return NULL;
}

bool access_checks_permissions(const struct access *a)
{
    return a->authorization;
}

bool access_asks(const struct access *a, bool changes_server)
{
    return a->authentication || changes_server;
}

const struct access_user *access_guest(const struct access *a)
{
    return &a->no_one[USER_GUEST];
}

const struct access_user *access_nobody(const struct access *a)
{
    return &a->no_one[USER_NOBODY];
}

static bool is_white(struct access *a, const struct access_proof *p)
{
    pthread_rwlock_rdlock(&a->file.lock);
    bool white = is_on_list(&a->white, p) || is_on_list(&a->kept_white, p);
    pthread_rwlock_unlock(&a->file.lock);
    return white;
}

bool access_believes_relay(struct access *a, const struct access_proof *of_server)
{
    if (!a->authentication)
        return false;
    const struct access_user *u = access_signer(a, of_server);
    bool is_super = u && access_is_super(u);
    access_release(u);
    return is_super || is_white(a, of_server);
}

const struct access_user *access_login(struct access *a, const struct access_proof *p, struct refusal *no)
{
    if (a->authentication && is_white(a, p))
        return &a->no_one[USER_UNASKED];
    if (!a->authentication && str_is_null(p->name))
        return access_guest(a);
    const struct access_user *u = known(a, p, no);
    if (!a->authentication)
        return u ? u : access_guest(a);
    if (u == NULL && (p->secret_only || !access_has_code(&a->without_login, p->code)))
        return NULL;
    if (u && p->relayed_for == NULL)
        access_note_signer(a, u, p->from);
    bool free = a->authorization && access_has_code(&a->without_permission, p->code);
    if (u && !free)
        return u;
    access_release(u);
    return &a->no_one[free || !a->authorization ? USER_UNASKED : USER_NOBODY];
}
