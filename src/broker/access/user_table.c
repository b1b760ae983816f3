/*
 * The table of users. A user is never changed in place: a change puts a new struct into the table, and requests in progress
 * keep the old one until they release it.
 */
#include "broker/access/access_int.h"

#include "os/clock.h"
#include <openssl/crypto.h>
#include <stdlib.h>

/* ---- one user ---- */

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

/* ---- the table ---- */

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

const struct access_user *access_find(struct access *a, struct str name)
{
    pthread_rwlock_rdlock(&a->file.lock);
    struct access_user *u = map_get(&a->users, name);
    if (u)
        atomic_fetch_add_explicit(&u->refs, 1, memory_order_relaxed);
    pthread_rwlock_unlock(&a->file.lock);
    return u;
}

void access_free_users(struct access *a)
{
    map_free(&a->users, release);
}
