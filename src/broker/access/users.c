/* Changes of users and policies by administrators, and queries. */
#include "broker/access/users.h"

#include "base/list.h"
#include "base/log.h"
#include "broker/access/access_int.h"
#include "broker/access/configured.h"
#include "os/clock.h"

#include <stdlib.h>

static bool no_memory(struct refusal *no)
{
    return refuse(no, REFUSED_SYSTEM_ERROR, "out of memory");
}

/* ---- changing; under a->changing ---- */

/* Waits until a change is on the disk, before it is confirmed to the administrator. */
static bool make_durable(struct access *a, struct refusal *no)
{
    struct err err;
    saved_table_save_soon(&a->file);
    return access_sync(a, &err) == 0 || refuse(no, REFUSED_SYSTEM_ERROR, "%s", err.text);
}

/* Finds a user without taking file.lock: a->changing is held, so the table does not change. */
static const struct access_user *find_user(struct access *a, struct str name)
{
    return map_get(&a->users, name);
}

static void write_acl(struct jw *w, const void *acl)
{
    jw_begin_object(w);
    acl_policies_write(w, acl);
    jw_end_object(w);
}

bool access_same_user(const struct user_info *x, const struct user_info *y)
{
    bool same = str_eq(x->password, y->password) && str_ieq(x->type, y->type) && str_ieq(x->status, y->status) &&
                x->old_count == y->old_count;
    for (size_t i = 0; same && i < x->old_count; i++)
        same = str_eq(x->old[i].secret, y->old[i].secret) && x->old[i].until == y->old[i].until;
    return same;
}

bool access_set_user(struct access *a, const struct user_info *info, const struct acl_info *acl, struct refusal *no)
{
    static const struct white_list nowhere;
    const struct access_user *old = find_user(a, info->username);
    if (old && access_same_user(&old->info, info) && jw_same(write_acl, &old->acl, acl))
        return true;
    if (old && old->plain)
        return refuse(no, REFUSED_NO_PERMISSION,
                      "User:%.*s is an account of plain_acl.yml or of a file in conf/acl: change it there",
                      STR_ARG(info->username));
    struct access_user *u = access_make_user(a, info, acl, old ? &old->white : &nowhere);
    if (u == NULL)
        return no_memory(no);
    pthread_rwlock_wrlock(&a->file.lock);
    bool done = access_put(a, u);
    if (done)
        saved_table_changed(&a->file, access_write_user, u, STR_NULL);
    pthread_rwlock_unlock(&a->file.lock);
    if (done)
        return true;
    access_release(u);
    return no_memory(no);
}

static bool replace_user(struct access *a, const struct user_info *info, const struct acl_info *acl, struct refusal *no)
{
    return access_set_user(a, info, acl, no) && make_durable(a, no);
}

static bool check_user(const struct caller *c, const struct user_info *user, const char *what, struct refusal *no)
{
    if (str_blank(user->username))
        return refuse(no, REFUSED_INVALID_PARAMETER, "The username is blank");
    return !str_ieq(user->type, STR_LIT("Super")) || access_manages_supers(c->user) ||
           refuse(no, REFUSED_SYSTEM_ERROR, "The super user can only be %s by super user", what);
}

/* Returns whether the user is as createUser would make it. */
static bool is_made(const struct access_user *there, const struct user_info *user)
{
    struct user_info made = *user;
    made.type = str_ieq(user->type, STR_LIT("Super")) ? user->type : STR_LIT("Normal");
    made.status = str_ieq(user->status, STR_LIT("disable")) ? user->status : STR_LIT("enable");
    made.old_count = there->info.old_count;
    memcpy(made.old, there->info.old, sizeof made.old);
    return access_same_user(&there->info, &made);
}

static bool create(struct access *a, const struct caller *c, const struct user_info *user, struct refusal *no)
{
    static const struct acl_info none;
    const struct access_user *there = find_user(a, user->username);
    if (there && c->asks_each_broker && is_made(there, user))
        return true;
    struct user_info made = *user;
    made.old_count = 0;
    return there ? refuse(no, REFUSED_NO_PERMISSION, "The user is existed") : replace_user(a, &made, &none, no);
}

bool access_create_user(struct access *a, const struct caller *c, const struct user_info *user, struct refusal *no)
{
    if (!caller_may(c, MAY_UPDATE, RESOURCE_SERVER, STR_NULL, no) || !check_user(c, user, "create", no))
        return false;
    if (str_blank(user->password))
        return refuse(no, REFUSED_NO_PERMISSION, "password can not be blank");
    pthread_mutex_lock(&a->changing);
    bool done = create(a, c, user, no);
    pthread_mutex_unlock(&a->changing);
    return done;
}

/* Finds a user that the caller may change. */
static const struct access_user *changeable(struct access *a, const struct caller *c, struct str name,
                                            struct refusal *no)
{
    const struct access_user *old = find_user(a, name);
    if (old == NULL)
        refuse(no, REFUSED_NO_PERMISSION, "The user is not exist");
    else if (old->super && !access_manages_supers(c->user))
        refuse(no, REFUSED_NO_PERMISSION, "The super user can only be update by super user");
    else
        return old;
    return NULL;
}

/* Changes the secret in `u`. keep_ms: how long the present one and older ones still count. */
static void set_secret(struct user_info *u, struct str secret, int64_t keep_ms)
{
    struct user_info before = *u;
    u->password = secret;
    u->old_count = 0;
    if (keep_ms && !str_eq(before.password, secret))
        u->old[u->old_count++] = (struct old_secret){before.password, clock_wall_ms() + keep_ms};
    for (size_t i = 0; keep_ms && i < before.old_count && u->old_count < OLD_SECRETS_MAX; i++)
        if (!str_eq(before.old[i].secret, secret))
            u->old[u->old_count++] = before.old[i];
}

bool access_change_secret(struct access *a, const struct caller *c, struct str name, struct str secret, int64_t keep_ms,
                          struct refusal *no)
{
    if (!caller_may(c, MAY_UPDATE, RESOURCE_SERVER, STR_NULL, no))
        return false;
    pthread_mutex_lock(&a->changing);
    const struct access_user *old = changeable(a, c, name, no);
    bool done = old != NULL;
    if (done) {
        struct user_info changed = old->info;
        set_secret(&changed, str_blank(secret) ? changed.password : secret, keep_ms);
        done = replace_user(a, &changed, &old->acl, no);
    }
    pthread_mutex_unlock(&a->changing);
    return done;
}

static bool update(struct access *a, const struct caller *c, const struct user_info *user, struct refusal *no)
{
    const struct access_user *old = changeable(a, c, user->username, no);
    if (old == NULL)
        return false;
    struct user_info changed = old->info;
    /* Servers sign with the old secret until their files have the new one. */
    bool of_servers = a->servers_user && str_eqz(user->username, a->servers_user);
    /* The present secret again must not end the old ones, which running programs may still have. */
    if (!str_blank(user->password) && !str_eq(user->password, changed.password))
        set_secret(&changed, user->password, of_servers ? SECRET_OVERLAP_MS : 0);
    if (str_ieq(user->type, STR_LIT("Super")) || str_ieq(user->type, STR_LIT("Normal")))
        changed.type = user->type;
    if (str_ieq(user->status, STR_LIT("enable")) || str_ieq(user->status, STR_LIT("disable")))
        changed.status = user->status;
    return replace_user(a, &changed, &old->acl, no);
}

bool access_update_user(struct access *a, const struct caller *c, const struct user_info *user, struct refusal *no)
{
    if (!caller_may(c, MAY_UPDATE, RESOURCE_SERVER, STR_NULL, no) || !check_user(c, user, "update", no))
        return false;
    pthread_mutex_lock(&a->changing);
    bool done = update(a, c, user, no);
    pthread_mutex_unlock(&a->changing);
    return done;
}

void access_unset_user(struct access *a, struct str name)
{
    pthread_rwlock_wrlock(&a->file.lock);
    /* Called first, since `name` can be a view into the user that is removed. */
    saved_table_changed(&a->file, NULL, NULL, name);
    access_drop(a, name);
    pthread_rwlock_unlock(&a->file.lock);
}

static bool remove_user(struct access *a, const struct caller *c, struct str name, struct refusal *no)
{
    const struct access_user *old = find_user(a, name);
    if (old == NULL) /* an earlier request may have removed it, and failed to save that */
        return make_durable(a, no);
    if (old->plain)
        return refuse(no, REFUSED_NO_PERMISSION,
                      "User:%.*s is an account of plain_acl.yml or of a file in conf/acl: delete it there",
                      STR_ARG(name));
    if (old->super && !access_manages_supers(c->user))
        return refuse(no, REFUSED_NO_PERMISSION, "The super user can only be update by super user");
    access_unset_user(a, name);
    return make_durable(a, no);
}

bool access_delete_user(struct access *a, const struct caller *c, struct str name, struct refusal *no)
{
    if (!caller_may(c, MAY_UPDATE, RESOURCE_SERVER, STR_NULL, no))
        return false;
    if (str_blank(name))
        return refuse(no, REFUSED_NO_PERMISSION, "username can not be blank");
    pthread_mutex_lock(&a->changing);
    bool done = remove_user(a, c, name, no);
    pthread_mutex_unlock(&a->changing);
    return done;
}

/* ---- policies; a subject is a user ---- */

static bool user_of(struct str subject, struct str *name, struct refusal *no)
{
    static const struct str user = STR_LIT("User:");
    if (subject.len <= user.len || !str_ieq(str_make(subject.ptr, user.len), user))
        return refuse(no, REFUSED_SYSTEM_ERROR, "'%.*s' is not a subject: write User:NAME", STR_ARG(subject));
    *name = str_skip(subject, user.len);
    return true;
}

static bool put_acl(struct access *a, struct arena *arena, struct str name, const struct acl_info *acl,
                    struct refusal *no)
{
    const struct access_user *u = find_user(a, name);
    struct acl_info normal, merged;
    if (!policies_normalize(arena, acl, &normal, no))
        return false;
    if (u == NULL)
        return refuse(no, REFUSED_NO_PERMISSION, "The subject of User:%.*s is not exist.", STR_ARG(name));
    return policies_merge(arena, &u->acl, &normal, &merged) ? replace_user(a, &u->info, &merged, no) : no_memory(no);
}

bool access_put_acl(struct access *a, const struct caller *c, const struct acl_info *acl, struct refusal *no)
{
    struct arena arena = {0};
    struct str name;
    if (!caller_may(c, MAY_UPDATE, RESOURCE_SERVER, STR_NULL, no))
        return false;
    if (acl->policy_count == 0)
        return refuse(no, REFUSED_SYSTEM_ERROR, "The body of acl is null");
    if (!user_of(acl->subject, &name, no))
        return false;
    pthread_mutex_lock(&a->changing);
    bool done = put_acl(a, &arena, name, acl, no);
    pthread_mutex_unlock(&a->changing);
    arena_free(&arena);
    return done;
}

static bool delete_acl(struct access *a, const struct caller *c, struct arena *arena, struct str name, struct str type,
                       struct str resource, struct refusal *no)
{
    const struct access_user *u = find_user(a, name);
    if (u == NULL)
        return refuse(no, REFUSED_NO_PERMISSION, "The subject is not exist.");
    if (u->acl.policy_count == 0)
        return c->asks_each_broker ? make_durable(a, no) : refuse(no, REFUSED_NO_PERMISSION, "The acl is not exist.");
    struct acl_info left = {.subject = u->acl.subject};
    if (!str_blank(resource) && !policies_without(arena, &u->acl, type, resource, &left))
        return no_memory(no);
    return replace_user(a, &u->info, &left, no);
}

bool access_delete_acl(struct access *a, const struct caller *c, struct str subject, struct str type,
                       struct str resource, struct refusal *no)
{
    struct arena arena = {0};
    struct str name;
    if (!caller_may(c, MAY_UPDATE, RESOURCE_SERVER, STR_NULL, no))
        return false;
    if (!user_of(subject, &name, no))
        return false;
    pthread_mutex_lock(&a->changing);
    bool done = delete_acl(a, c, &arena, name, type, resource, no);
    pthread_mutex_unlock(&a->changing);
    arena_free(&arena);
    return done;
}

/* ---- listing ---- */

static bool contains(struct str text, struct str filter)
{
    return str_blank(filter) || str_find(text, filter) >= 0;
}

static struct str view(struct arena *a, struct str s, bool *whole)
{
    struct str copy = arena_str(a, s);
    *whole &= !str_is_null(copy) || str_is_null(s);
    return copy;
}

/* Checks the permission to list users. A refusal is logged only if there are users: replicas repeat the request all the
 * time, and miss nothing if there are none. */
static bool may_read(struct access *a, const struct caller *c, struct refusal *no)
{
    char host[64];
    if (c->user == NULL || access_lets(c->user, c->peer, MAY_GET, RESOURCE_SERVER, STR_NULL, no))
        return true;
    pthread_rwlock_rdlock(&a->file.lock);
    bool any = a->users.count > 0;
    pthread_rwlock_unlock(&a->file.lock);
    if (any)
        LOG_LIMITED(
            LOG_WARN, "broker",
            "%.*s may not read the users and policies, so a replica there lacks them when it becomes master: %s",
            STR_ARG(net_address_host(c->peer, host)), no->text);
    return false;
}

bool access_users(struct access *a, const struct caller *c, struct str filter, bool exactly, struct arena *arena,
                  struct user_info **out, size_t *count, struct refusal *no)
{
    /* Without authentication, everyone who may read the list could make himself a super user anyway; and replicas need
     * the secrets. */
    bool secrets = access_manages_supers(c->user);
    *count = 0;
    if (!may_read(a, c, no))
        return false;
    pthread_rwlock_rdlock(&a->file.lock);
    struct map_slot *sorted = map_sorted(&a->users);
    *out = arena_calloc(arena, (a->users.count + 1) * sizeof **out);
    bool whole = *out && (sorted || a->users.count == 0);
    for (size_t i = 0; whole && i < a->users.count; i++) {
        const struct access_user *u = sorted[i].value;
        struct user_info *to = &(*out)[*count];
        if (!(exactly ? str_eq(sorted[i].key, filter) : contains(sorted[i].key, filter)))
            continue;
        *to = (struct user_info){view(arena, u->info.username, &whole),
                                 secrets ? view(arena, u->info.password, &whole) : STR_NULL, u->info.type,
                                 u->info.status};
        whole = whole && (!secrets || access_copy_old(arena, &u->info, to));
        ++*count;
    }
    pthread_rwlock_unlock(&a->file.lock);
    free(sorted);
    return whole || no_memory(no);
}

bool access_acls(struct access *a, const struct caller *c, struct str subject_filter, struct str resource_filter,
                 struct arena *arena, struct acl_info **out, size_t *count, struct refusal *no)
{
    *count = 0;
    if (!may_read(a, c, no))
        return false;
    pthread_rwlock_rdlock(&a->file.lock);
    struct map_slot *sorted = map_sorted(&a->users);
    *out = arena_calloc(arena, (a->users.count + 1) * sizeof **out);
    bool whole = *out && (sorted || a->users.count == 0);
    for (size_t i = 0; whole && i < a->users.count; i++) {
        const struct access_user *u = sorted[i].value;
        struct acl_info *acl = &(*out)[*count];
        if (u->acl.policy_count == 0 || !contains(u->acl.subject, subject_filter))
            continue;
        whole = access_copy_acl(arena, &u->acl, acl);
        if (whole)
            acl_keep_resources(acl, resource_filter);
        *count += whole && acl->policy_count > 0;
    }
    pthread_rwlock_unlock(&a->file.lock);
    free(sorted);
    return whole || no_memory(no);
}

bool access_acl(struct access *a, const struct caller *c, struct str subject, struct arena *arena, struct acl_info *out,
                bool *found, struct refusal *no)
{
    struct str name;
    if (!may_read(a, c, no))
        return false;
    if (!user_of(subject, &name, no))
        return false;
    pthread_rwlock_rdlock(&a->file.lock);
    const struct access_user *u = find_user(a, name);
    *found = u && u->acl.policy_count > 0;
    bool whole = !*found || access_copy_acl(arena, &u->acl, out);
    pthread_rwlock_unlock(&a->file.lock);
    if (u == NULL)
        return refuse(no, REFUSED_NO_PERMISSION, "The subject is not exist.");
    return whole || no_memory(no);
}

/* ---- pages for replicas and tools ---- */

static void write_user(void *secrets, struct jw *w, const struct change_mark *mark)
{
    const struct access_user *u = LIST_ENTRY((uintptr_t)mark, const struct access_user, mark);
    struct user_info info = u->info;
    if (secrets == NULL) {
        info.password = STR_NULL;
        info.old_count = 0;
    }
    jw_begin_object(w);
    jw_key(w, STR_LIT("user"));
    user_info_write(w, &info);
    acl_policies_write(w, &u->acl);
    jw_end_object(w);
}

bool access_write_page(struct access *a, const struct caller *c, struct change_page *p, struct buf *out,
                       struct refusal *no)
{
    if (!may_read(a, c, no))
        return false;
    saved_table_write_page(&a->file, write_user, access_manages_supers(c->user) ? a : NULL, p, out);
    return true;
}

bool access_has_user(struct access *a, struct str name)
{
    pthread_rwlock_rdlock(&a->file.lock);
    bool has = map_get(&a->users, name) != NULL;
    pthread_rwlock_unlock(&a->file.lock);
    return has;
}

bool access_may_set_any_user(const struct caller *c, struct refusal *no)
{
    return access_manages_supers(c->user) ||
           refuse(no, REFUSED_NO_PERMISSION, "only a super user may add users of any type");
}
