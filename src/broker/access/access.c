/*
 * Login and permission of a request:
 *   1. access_login finds the user by name and signature, or returns a user without a name if no login is required.
 *   2. The function that serves the request calls access_may. Super users may do everything; for others the rules of
 *      their policies decide (policies.c).
 *
 * A user is never changed in place: a change puts a new struct into the table, and requests in progress keep the old
 * one until they release it.
 *
 * A wrong name or signature is refused at once, unless authenticationWhitelist has the request's code. Without
 * authenticationEnabled, a request with a wrong name or signature, or with none, is that of a guest: a guest may do
 * everything, but may change the server itself from allowed addresses only.
 */
#include "broker/access/access_int.h"

#include "base/codec/base64.h"
#include "base/log.h"
#include "base/need.h"
#include "broker/saved/saved_file.h"
#include "message/multi_dispatch.h"
#include "net/legacy_servers.h"
#include "os/clock.h"
#include "os/fs.h"
#include <errno.h>
#include <openssl/crypto.h>
#include <stdlib.h>

enum { SIGNATURE_TEXT = 28 /* length of the base64 form of HMAC_SIZE bytes */ };

/* ---- creating and freeing ---- */

static int read_codes(struct code_list *out, const char *key, const char *text, struct err *err)
{
    struct str rest = str_from(text), one;
    if (text == NULL || str_blank(rest))
        return 0;
    out->codes = malloc((rest.len / 2 + 1) * sizeof *out->codes);
    if (out->codes == NULL)
        return err_set(err, ENOMEM, "out of memory for %s", key);
    while (str_item(&rest, ',', &one)) {
        if (str_starts(one, STR_LIT("apache.")))
            continue; /* skips names of gRPC requests, which have no codes */
        if (!str_to_i32(one, &out->codes[out->count++]))
            return err_set(err, EINVAL, "%s: '%.*s' is not a request code; write numbers separated by commas", key,
                           STR_ARG(one));
    }
    return 0;
}

static int read_conf(struct access *a, const struct access_conf *c, struct err *err)
{
    if (c->authorization && !c->authentication)
        return err_set(
            err, EINVAL,
            "authorizationEnabled=true needs authenticationEnabled=true: without it anyone can claim to be any user");
    a->authentication = c->authentication;
    a->authorization = c->authorization;
    a->from_anywhere = c->administered_from_anywhere;
    if (read_codes(&a->without_login, "authenticationWhitelist", c->authentication_whitelist, err) ||
        read_codes(&a->without_permission, "authorizationWhitelist", c->authorization_whitelist, err) ||
        trusted_read(&a->administration.trusted, "trustedAddresses", c->trusted, err))
        return -1;
    char path[FS_PATH_SIZE];
    int r =
        c->key_file ? fs_path(path, "%s", c->key_file) : fs_path(path, "%s/access.key", c->folder ? c->folder : ".");
    a->cluster = strdup(c->cluster ? c->cluster : "");
    a->plain_folder = c->plain_folder ? strdup(c->plain_folder) : NULL;
    a->key_file = r ? NULL : strdup(path);
    if (r)
        return err_sys(err, -r, "accessKeyFile");
    return a->cluster && a->key_file && (c->plain_folder == NULL || a->plain_folder)
               ? 0
               : err_set(err, ENOMEM, "out of memory for access control");
}

struct access *access_new(const struct access_conf *conf, struct err *err)
{
    struct access *a = need(calloc(1, sizeof *a));
    pthread_mutex_init(&a->changing, NULL);
    pthread_mutex_init(&a->signers_lock, NULL);
    for (int i = 0; i < USER_KINDS_OF_NO_ONE; i++)
        a->no_one[i] = (struct access_user){.access = a, .kind = (enum user_kind)i};
    saved_table_init(&a->file, &access_file, a, conf->folder, "access.json");
    if (read_conf(a, conf, err) == 0)
        return a;
    access_free(a);
    return NULL;
}

static void free_user(void *user)
{
    struct access_user *u = user;
    OPENSSL_cleanse((void *)(uintptr_t)u->info.password.ptr, u->info.password.len);
    for (size_t i = 0; i < u->info.old_count; i++) {
        OPENSSL_cleanse((void *)(uintptr_t)u->info.old[i].secret.ptr, u->info.old[i].secret.len);
        hmac_key_free(u->old_keys[i]);
    }
    hmac_key_free(u->key);
    arena_free(&u->arena);
    free(u);
}

static void release(void *user)
{
    struct access_user *u = user;
    if (u && u->kind == USER_KNOWN && atomic_fetch_sub_explicit(&u->refs, 1, memory_order_acq_rel) == 1)
        free_user(u);
}

const struct access_user *access_keep(const struct access_user *u)
{
    if (u && u->kind == USER_KNOWN)
        atomic_fetch_add_explicit(&((struct access_user *)(uintptr_t)u)->refs, 1, memory_order_relaxed);
    return u;
}

void access_release(const struct access_user *u)
{
    release((void *)(uintptr_t)u);
}

void access_free(struct access *a)
{
    if (a == NULL)
        return;
    saved_table_end(&a->file);
    map_free(&a->users, release);
    pthread_mutex_destroy(&a->changing);
    pthread_mutex_destroy(&a->signers_lock);
    access_free_founders(a);
    free(a->cluster);
    free(a->key_file);
    free(a->plain_folder);
    free(a->servers_user);
    arena_free(&a->plain);
    arena_free(&a->kept);
    administration_end(&a->administration);
    free(a->without_login.codes);
    free(a->without_permission.codes);
    OPENSSL_cleanse(a->key, sizeof a->key);
    free(a);
}

/* Returns whether a server has run with this folder. A first start that was killed leaves neither of these files. */
static bool has_run(const char *dir)
{
    static const char *const traces[] = {"topics.json", "delayOffset.json"};
    char path[FS_PATH_SIZE];
    for (size_t i = 0; i < sizeof traces / sizeof traces[0]; i++)
        if (fs_path(path, "%s/%s", dir, traces[i]) == 0 && saved_file_exists(path))
            return true;
    return false;
}

/* Checks the folder of access.json. If a server has run there without this file, it was of a release that had no users:
 * administrative requests are then accepted from any address, as before the upgrade. */
static int look_at_folder(struct access *a, struct err *err)
{
    const struct fs *fs = fs_real();
    char dir[FS_PATH_SIZE], path[FS_PATH_SIZE];
    if (!fs_parent(a->file.path, dir, sizeof dir) || fs_path(path, "%s/users/CURRENT", dir))
        return err_sys(err, ENAMETOOLONG, "%s", a->file.path);
    bool java = fs_exists(fs, path), known = saved_file_exists(a->file.path);
    if (java && !known && !a->authentication)
        return err_set(
            err, EPERM,
            "%s/users has the users of a Java broker, and without authenticationEnabled=true every client could do "
            "everything. Set it, and initAuthenticationUser, and take the others over from the running Java "
            "broker: crocket admin copyUser and copyAcl. Or remove that folder",
            dir);
    a->older = !known && has_run(dir);
    return 0;
}

/* ---- users ---- */

static bool copy_texts(struct arena *a, const struct str *in, size_t n, const struct str **out)
{
    struct str *list = arena_alloc(a, (n + 1) * sizeof *list);
    for (size_t i = 0; list && i < n; i++)
        list[i] = arena_str(a, in[i]);
    *out = list;
    return list != NULL;
}

static bool copy_entry(struct arena *a, const struct policy_entry *in, struct policy_entry *out)
{
    *out = *in;
    out->resource = arena_str(a, in->resource);
    out->decision = arena_str(a, in->decision);
    return copy_texts(a, in->actions, in->action_count, &out->actions) &&
           copy_texts(a, in->source_ips, in->source_ip_count, &out->source_ips);
}

bool access_copy_acl(struct arena *a, const struct acl_info *in, struct acl_info *out)
{
    struct policy *list = arena_calloc(a, (in->policy_count + 1) * sizeof *list);
    if (list == NULL)
        return false;
    *out = (struct acl_info){arena_str(a, in->subject), list, in->policy_count};
    for (size_t i = 0; i < in->policy_count; i++) {
        const struct policy *p = &in->policies[i];
        struct policy_entry *entries = arena_calloc(a, (p->entry_count + 1) * sizeof *entries);
        list[i] = (struct policy){arena_str(a, p->type), entries, p->entry_count};
        for (size_t j = 0; j < p->entry_count; j++)
            if (entries == NULL || !copy_entry(a, &p->entries[j], &entries[j]))
                return false;
    }
    return true;
}

bool access_copy_white(struct arena *a, const struct white_list *from, struct white_list *to)
{
    struct address_range *list = arena_alloc(a, (from->count + 1) * sizeof *list);
    if (list && from->count)
        memcpy(list, from->list, from->count * sizeof *list);
    *to = (struct white_list){list, list ? from->count : 0};
    return list != NULL;
}

bool access_copy_old(struct arena *a, const struct user_info *from, struct user_info *to)
{
    int64_t now = clock_wall_ms();
    to->old_count = 0;
    for (size_t i = 0; i < from->old_count; i++) {
        struct old_secret old = {arena_str(a, from->old[i].secret), from->old[i].until};
        if (str_is_null(old.secret))
            return false;
        if (old.until > now)
            to->old[to->old_count++] = old;
    }
    return true;
}

static bool make_keys(struct access_user *u)
{
    bool made = (u->key = hmac_key_new(u->info.password)) != NULL;
    for (size_t i = 0; i < u->info.old_count; i++)
        made &= (u->old_keys[i] = hmac_key_new(u->info.old[i].secret)) != NULL;
    return made;
}

struct access_user *access_make_user(struct access *a, const struct user_info *info, const struct acl_info *acl,
                                     const struct white_list *white)
{
    struct access_user *u = calloc(1, sizeof *u);
    if (u == NULL)
        return NULL;
    u->access = a;
    atomic_init(&u->refs, 1);
    u->super = str_ieq(info->type, STR_LIT("Super"));
    u->enabled = !str_ieq(info->status, STR_LIT("disable"));
    u->info = (struct user_info){arena_str(&u->arena, info->username), arena_str(&u->arena, info->password),
                                 u->super ? STR_LIT("Super") : STR_LIT("Normal"),
                                 u->enabled ? STR_LIT("enable") : STR_LIT("disable")};
    bool copied =
        !str_is_null(u->info.username) && !str_is_null(u->info.password) && access_copy_old(&u->arena, info, &u->info);
    if (copied && make_keys(u) && access_copy_white(&u->arena, white, &u->white) &&
        access_copy_acl(&u->arena, acl, &u->acl) &&
        (u->acl.subject = str_from(arena_printf(&u->arena, "User:%.*s", STR_ARG(info->username)))).ptr &&
        (u->rules = rules_make(&u->arena, &u->acl)))
        return u;
    free_user(u);
    return NULL;
}

uint32_t access_changes(const struct access *a)
{
    return atomic_load_explicit(&a->changes, memory_order_relaxed);
}

bool access_put(struct access *a, struct access_user *u)
{
    void *old = NULL;
    if (!change_order_add(&a->file.order, &u->mark))
        return false;
    if (!map_put(&a->users, u->info.username, u, &old)) {
        change_order_remove(&a->file.order, &u->mark);
        return false;
    }
    if (old)
        change_order_remove(&a->file.order, &((struct access_user *)old)->mark);
    atomic_fetch_add(&a->changes, 1);
    release(old);
    return true;
}

void access_drop(struct access *a, struct str name)
{
    struct access_user *u = map_get(&a->users, name);
    atomic_fetch_add(&a->changes, 1);
    if (u)
        change_order_delete(&a->file.order, &u->mark, name);
    release(map_del(&a->users, name));
}

bool access_learn(struct access *a, const struct user_info *info, const struct acl_info *acl)
{
    static const struct white_list nowhere;
    struct access_user *u = access_make_user(a, info, acl, &nowhere);
    pthread_rwlock_wrlock(&a->file.lock);
    bool put = u && access_put(a, u);
    pthread_rwlock_unlock(&a->file.lock);
    if (!put)
        release(u);
    return put;
}

void access_forget(struct access *a, struct str name)
{
    pthread_rwlock_wrlock(&a->file.lock);
    access_drop(a, name);
    pthread_rwlock_unlock(&a->file.lock);
}

/* ---- login ---- */

static bool has_code(const struct code_list *l, int32_t code)
{
    for (size_t i = 0; i < l->count; i++)
        if (l->codes[i] == code)
            return true;
    return false;
}

static struct access_user *take_user(struct access *a, struct str name)
{
    pthread_rwlock_rdlock(&a->file.lock);
    struct access_user *u = map_get(&a->users, name);
    if (u)
        atomic_fetch_add_explicit(&u->refs, 1, memory_order_relaxed);
    pthread_rwlock_unlock(&a->file.lock);
    return u;
}

const struct access_user *access_find(struct access *a, struct str name)
{
    return take_user(a, name);
}

static bool is_secret(struct str secret, struct str given)
{
    return secret.len == given.len && CRYPTO_memcmp(secret.ptr, given.ptr, secret.len) == 0;
}

const struct access_user *access_login_with_secret(struct access *a, struct str name, struct str secret)
{
    struct access_user *u = take_user(a, name);
    bool right = u && is_secret(u->info.password, secret);
    for (size_t i = 0; u && i < u->info.old_count; i++)
        right |= clock_wall_ms() < u->info.old[i].until && is_secret(u->info.old[i].secret, secret);
    if (right && u->enabled)
        return u;
    release(u);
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

static struct access_user *known(struct access *a, const struct access_proof *p, struct refusal *no)
{
    if (str_blank(p->name)) {
        refuse(no, REFUSED_NO_PERMISSION, "username cannot be null.");
        return NULL;
    }
    struct access_user *u = take_user(a, p->name);
    if (u == NULL)
        refuse(no, REFUSED_NO_PERMISSION, "User:%.*s is not found.", STR_ARG(p->name));
    else if (!u->enabled)
        refuse(no, REFUSED_NO_PERMISSION, "User:%.*s is disabled.", STR_ARG(p->name));
    else if (!is_on_list(&u->white, p) && !has_signed(u, p))
        refuse(no, REFUSED_NO_PERMISSION, "check signature failed.");
    else
        return u;
    release(u);
    return NULL;
}

const struct access_user *access_signer(struct access *a, const struct access_proof *p)
{
    struct access_user *u = str_blank(p->name) ? NULL : take_user(a, p->name);
    if (u && u->enabled && has_signed(u, p))
        return u;
    release(u);
    return NULL;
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

bool access_is_other_trusted(const struct access *a, const struct net_address *from)
{
    static const struct trusted own_machine;
    return trusted_lists(&a->administration.trusted, from) && !trusted_has(&own_machine, from);
}

static bool has_host(char list[][64], size_t count, struct str host)
{
    for (size_t i = 0; i < count; i++)
        if (str_eqz(host, list[i]))
            return true;
    return false;
}

/* Returns whether a server outside of trustedAddresses has signed a request from this address. add: remembers the
 * address. */
static bool has_server(struct access *a, const struct net_address *from, bool add)
{
    char text[64];
    struct str host = net_address_host(from, text);
    pthread_mutex_lock(&a->signers_lock);
    size_t most = a->server_count < SIGNERS_MAX ? a->server_count : SIGNERS_MAX;
    bool found = has_host(a->servers, most, host);
    if (!found && add)
        snprintf(a->servers[a->server_count++ % SIGNERS_MAX], sizeof a->servers[0], "%.*s", STR_ARG(host));
    pthread_mutex_unlock(&a->signers_lock);
    return found;
}

/* Returns whether a server has signed a request from this address; true for all addresses once `signers` is full. add:
 * remembers the address. */
static bool has_signer(struct access *a, const struct net_address *from, bool add)
{
    char text[64];
    struct str host = net_address_host(from, text);
    pthread_mutex_lock(&a->signers_lock);
    bool found = a->signer_count == SIGNERS_MAX || has_host(a->signers, a->signer_count, host);
    if (!found && add)
        snprintf(a->signers[a->signer_count++], sizeof a->signers[0], "%.*s", STR_ARG(host));
    pthread_mutex_unlock(&a->signers_lock);
    return found;
}

static bool is_of_servers(const struct access *a, const struct access_user *u)
{
    return u->kind == USER_KNOWN && u->super && a->servers_user && str_eqz(u->info.username, a->servers_user);
}

/* Records an address from which a server has signed a request. Signatures of command-line tools do not count: such a
 * tool can sign on a machine whose servers have no user yet. */
void access_note_signer(struct access *a, const struct access_user *u, const struct net_address *from)
{
    if (is_of_servers(a, u) && !trusted_is_empty(&a->administration.trusted) && !has_signer(a, from, false) &&
        access_is_other_trusted(a, from))
        (void)has_signer(a, from, true);
}

void access_note_server(struct access *a, const struct access_user *u, const struct access_proof *p, bool only_replicas)
{
    if (is_of_servers(a, u) && !trusted_has(&a->administration.trusted, p->from))
        (void)has_server(a, p->from, true);
    if (p->with_nonce) {
        if (access_is_super(u))
            legacy_servers_note_nonce(p->from);
        return;
    }
    /* An earlier release let in more replicas than can be told from tools and from clients on a white list. */
    bool as_before = is_of_servers(a, u) || (only_replicas && (u->kind == USER_UNASKED || access_is_super(u)));
    if ((only_replicas && is_of_servers(a, u)) || (as_before && legacy_servers_upgraded_store()))
        legacy_servers_note_signature(p->from);
}

const struct access_user *access_login(struct access *a, const struct access_proof *p, struct refusal *no)
{
    if (a->authentication && is_white(a, p))
        return &a->no_one[USER_UNASKED];
    if (!a->authentication && str_is_null(p->name))
        return access_guest(a);
    struct access_user *u = known(a, p, no);
    if (!a->authentication)
        return u ? u : access_guest(a);
    if (u == NULL && (p->secret_only || !has_code(&a->without_login, p->code)))
        return NULL;
    if (u && p->relayed_for == NULL)
        access_note_signer(a, u, p->from);
    bool free = a->authorization && has_code(&a->without_permission, p->code);
    if (u && !free)
        return u;
    release(u);
    return &a->no_one[free || !a->authorization ? USER_UNASKED : USER_NOBODY];
}

const struct access_user *access_replica(struct access *a, const struct access_proof *p)
{
    bool may = str_is_null(p->name) &&
               legacy_servers_let(p->from, access_is_other_trusted(a, p->from) && !has_signer(a, p->from, false));
    return may ? &a->no_one[USER_UNASKED] : NULL;
}

bool access_knows_server(const struct access *a, const struct net_address *from)
{
    return !a->authentication || trusted_has(&a->administration.trusted, from) ||
           has_server((struct access *)(uintptr_t)a, from, false);
}

/* ---- permissions ---- */

struct str access_user_name(const struct access_user *u)
{
    return u->kind == USER_KNOWN ? u->info.username : STR_NULL;
}

struct hmac_key *access_user_key(const struct access_user *u)
{
    return u->kind == USER_KNOWN ? u->key : NULL;
}

bool access_is_super(const struct access_user *u)
{
    return u->kind == USER_KNOWN && u->super;
}

static bool guest_may(const struct access *a, const struct net_address *from, enum resource type, struct refusal *no)
{
    struct err err;
    return type != RESOURCE_SERVER || administration_check(&a->administration, from, &err) == 0 ||
           refuse(no, REFUSED_NO_PERMISSION, "%s, or use users: authenticationEnabled=true", err.text);
}

static bool rules_let(const struct access_user *u, const struct net_address *from, unsigned permissions,
                      enum resource type, struct str name, struct refusal *no)
{
    enum verdict v = rules_judge(u->rules, type, name, permissions, from);
    char host[64], needed[PERMISSION_NAMES];
    /* The refusal has the text of Java's broker, followed by the permission needed. */
    return v == VERDICT_ALLOW ||
           refuse(no, REFUSED_NO_PERMISSION, "User:%.*s has no permission to access %s:%.*s from %.*s, %s Needed: %s",
                  STR_ARG(u->info.username), resource_type_name(type), STR_ARG(str_is_null(name) ? STR_LIT("*") : name),
                  STR_ARG(net_address_host(from, host)),
                  v == VERDICT_DENY ? "the decision is deny." : "no matched policies.",
                  permission_names(permissions, needed));
}

/* Topics whose names derive from others have the permissions of those. */
static bool user_may(const struct access_user *u, const struct net_address *from, unsigned permissions,
                     enum resource type, struct str name, struct refusal *no)
{
    static const struct str retry = STR_LIT("%RETRY%");
    struct str owner, rest;
    if (type == RESOURCE_SERVER || type == RESOURCE_CLUSTER)
        return rules_let(u, from, permissions, RESOURCE_CLUSTER,
                         str_is_null(name) ? str_from(u->access->cluster) : name, no);
    if (type != RESOURCE_TOPIC || name.len == 0 || name.ptr[0] != '%')
        return rules_let(u, from, permissions, type, name, no);
    if (!str_starts(name, retry))
        return rules_let(u, from, permissions, type, msg_lite_parse(name, &owner, &rest) ? owner : name, no);
    /* A permission for a group includes the group's retry topic. That of pops, GROUP+TOPIC, needs both. */
    rest = str_skip(name, retry.len);
    permissions |= permissions & MAY_PUB ? MAY_SUB : 0;
    const char *plus = rest.len ? memchr(rest.ptr, '+', rest.len) : NULL;
    owner = plus ? str_make(rest.ptr, (size_t)(plus - rest.ptr)) : rest;
    return rules_let(u, from, permissions, RESOURCE_GROUP, owner, no) &&
           (plus == NULL || rules_let(u, from, permissions, RESOURCE_TOPIC, str_skip(rest, owner.len + 1), no));
}

bool access_lets(const struct access_user *u, const struct net_address *from, unsigned permissions, enum resource type,
                 struct str name, struct refusal *no)
{
    if (u->kind == USER_GUEST)
        return guest_may(u->access, from, type, no);
    if (u->kind == USER_UNASKED || (u->kind == USER_KNOWN && (u->super || !u->access->authorization)))
        return true;
    if (u->kind == USER_NOBODY)
        return refuse(no, REFUSED_NO_PERMISSION,
                      "Authorization failed. Please verify your access rights and try again.");
    return user_may(u, from, permissions, type, name, no);
}

bool access_may(const struct access_user *u, const struct net_address *from, unsigned permissions, enum resource type,
                struct str name, struct refusal *no)
{
    if (access_lets(u, from, permissions, type, name, no))
        return true;
    LOG_LIMITED(LOG_WARN, "broker", "refused: %s", no->text);
    return false;
}

struct str access_holder(const struct access_user *u)
{
    return u == NULL ? STR_NULL : u->kind == USER_NOBODY ? STR_LIT("") : access_user_name(u);
}

bool access_holder_may(struct access *a, struct str holder, const struct net_address *from, unsigned permissions,
                       enum resource type, struct str name)
{
    struct refusal no;
    if (str_is_null(holder) || !a->authorization)
        return true;
    struct access_user *u = take_user(a, holder);
    bool may = u && u->enabled && access_lets(u, from, permissions, type, name, &no);
    release(u);
    return may;
}

static int load_accounts(struct access *a, struct err *err)
{
    struct err why;
    return a->plain_folder && access_read_plain(a, &why) ? err_set(err, why.code, "aclEnable=true: %s", why.text) : 0;
}

int access_save(struct access *a, struct err *err)
{
    return saved_table_save(&a->file, err);
}

int access_sync(struct access *a, struct err *err)
{
    return saved_table_sync(&a->file, err);
}

/* Writes access.json to a new folder, durably with the folder itself: it shows later starts that the server was never
 * open to others. */
static int begin_folder(struct access *a, struct err *err)
{
    char dir[FS_PATH_SIZE];
    pthread_rwlock_wrlock(&a->file.lock);
    saved_table_changed(&a->file, NULL, NULL, STR_NULL);
    pthread_rwlock_unlock(&a->file.lock);
    if (saved_table_save(&a->file, err))
        return -1;
    int r = fs_parent(a->file.path, dir, sizeof dir) ? fs_sync_name(fs_real(), dir) : -ENAMETOOLONG;
    return r ? err_sys(err, -r, "cannot make the folder %s durable", dir) : 0;
}

int access_prepare(const char *folder, struct err *err)
{
    const struct access_conf conf = {.folder = folder};
    char path[FS_PATH_SIZE];
    if (has_run(folder) || (fs_path(path, "%s/access.json", folder) == 0 && saved_file_exists(path)))
        return 0;
    struct access *a = access_new(&conf, err);
    int r = a ? access_load(a, err) : -1;
    access_free(a);
    return r;
}

int access_load(struct access *a, struct err *err)
{
    if (look_at_folder(a, err) || secret_key_load(a->key_file, !saved_file_exists(a->file.path), a->key, err) ||
        saved_table_load(&a->file, err) || load_accounts(a, err))
        return -1;
    struct administration *open = &a->administration;
    open->open = a->from_anywhere || (a->older && trusted_is_empty(&open->trusted));
    if (open->open && !a->from_anywhere && !a->authentication)
        LOG(LOG_WARN, "broker",
            "anyone who can reach the port may change the configuration of this server, because its data comes from an older release; trustedAddresses=127.0.0.1 in its configuration limits that to its own machine");
    return a->older || saved_file_exists(a->file.path) ? 0 : begin_folder(a, err);
}
