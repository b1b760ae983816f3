/*
 * Super users named in the configuration: initAuthenticationUser and innerClientAuthenticationCredentials.
 *
 * A server creates them when it starts. If a secret in the configuration has changed since it last reached the group, it
 * becomes the user's new one, and the old one counts for another SECRET_OVERLAP_MS, as the other machines of a cluster
 * get their new files and restarts one after the other. A secret that has not changed is left alone: updateUser may have
 * changed the user's since.
 *
 *   1. access_configure notes the secret and compares it with the last one that was settled, from access.json.
 *   2. A master changes its user (access_settle), at its start or when it is elected. A slave asks the master to do so
 *      (ha_tables.c), because its own table is a copy.
 *   3. When the group's user has the secret, it is settled (access_note_settled).
 */
#include "broker/access/configured.h"

#include "base/log.h"
#include "broker/access/access_int.h"
#include "broker/access/users.h"
#include "broker/saved/saved_file.h"
#include "os/clock.h"
#include "os/date.h"
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

static const struct caller own;

/* ---- entries ---- */

struct founder *access_founder(struct access *a, struct str name)
{
    struct founder *free_one = NULL;
    for (struct founder *f = a->founders; f < a->founders + FOUNDERS_MAX; f++) {
        if (f->name && str_eqz(name, f->name))
            return f;
        if (f->name == NULL && free_one == NULL)
            free_one = f;
    }
    if (free_one)
        free_one->name = str_dupz(name);
    return free_one;
}

bool access_is_founder(const struct access *a, struct str name)
{
    for (const struct founder *f = a->founders; f < a->founders + FOUNDERS_MAX; f++)
        if (f->secret && str_eqz(name, f->name))
            return true;
    return false;
}

void access_free_founders(struct access *a)
{
    for (struct founder *f = a->founders; f < a->founders + FOUNDERS_MAX; f++) {
        free(f->name);
        free(f->secret);
        free(f->settled);
    }
}

static bool is_settled(const struct founder *f)
{
    return f->secret == NULL || (f->settled && strcmp(f->settled, f->secret) == 0);
}

static bool has_secret(const struct user_info *u, const char *secret)
{
    bool has = str_eqz(u->password, secret);
    for (size_t i = 0; i < u->old_count; i++)
        has |= str_eqz(u->old[i].secret, secret);
    return has;
}

/* Returns false if out of memory. The secret is then settled at a later call. */
static bool settle(struct access *a, struct founder *f)
{
    char *secret = strdup(f->secret);
    if (secret == NULL)
        return false;
    pthread_rwlock_wrlock(&a->file.lock);
    free(f->settled);
    f->settled = secret;
    saved_table_changed(&a->file, NULL, NULL, STR_NULL);
    pthread_rwlock_unlock(&a->file.lock);
    return true;
}

void access_note_settled(struct access *a)
{
    bool any = false;
    struct err err;
    for (struct founder *f = a->founders; f < a->founders + FOUNDERS_MAX; f++) {
        const struct access_user *u = is_settled(f) ? NULL : map_get(&a->users, str_from(f->name));
        if (u && has_secret(&u->info, f->secret))
            any |= settle(a, f);
    }
    /* The journal has only changes of users. */
    if (any && saved_table_save(&a->file, &err))
        LOG(LOG_WARN, "broker", "%s", err.text);
}

/* ---- reading the configuration ---- */

bool access_was_configured(const struct access *a, struct str name, struct str secret)
{
    for (const struct founder *f = a->founders; f < a->founders + FOUNDERS_MAX; f++)
        if (f->settled && str_eqz(name, f->name))
            return str_eqz(secret, f->settled);
    return false;
}

bool access_configure(struct access *a, const struct user_info *user, enum configured_user which, struct refusal *no)
{
    struct founder *f = access_founder(a, user->username);
    const struct access_user *there = map_get(&a->users, user->username);
    bool differs = there && !str_eq(there->info.password, user->password);
    if (f == NULL || f->name == NULL || (there == NULL && !access_create_user(a, &own, user, no)))
        return false;
    pthread_rwlock_wrlock(&a->file.lock); /* the file may be being saved */
    free(f->secret);                      /* both settings may name the same user */
    f->secret = str_dupz(user->password);
    pthread_rwlock_unlock(&a->file.lock);
    if (f->secret == NULL || (which == CONFIGURED_FOR_SERVERS && (a->servers_user = str_dupz(user->username)) == NULL))
        return refuse(no, REFUSED_SYSTEM_ERROR, "out of memory");
    /* An older release has made the user, so it is not known which of the two secrets is newer. Administrators change
     * theirs with updateUser. Servers sign with the configured one, so theirs has to count. */
    if (f->settled == NULL && (!differs || which == CONFIGURED_FIRST) && !settle(a, f))
        return refuse(no, REFUSED_SYSTEM_ERROR, "out of memory");
    return true;
}

void access_forget_unconfigured(struct access *a)
{
    pthread_rwlock_wrlock(&a->file.lock);
    for (struct founder *f = a->founders; f < a->founders + FOUNDERS_MAX; f++) {
        if (f->secret)
            continue;
        free(f->name);
        free(f->settled);
        *f = (struct founder){0};
    }
    pthread_rwlock_unlock(&a->file.lock);
}

bool access_settle(struct access *a, struct refusal *no)
{
    for (struct founder *f = a->founders; f < a->founders + FOUNDERS_MAX; f++) {
        if (is_settled(f))
            continue;
        LOG(LOG_INFO, "broker",
            "user %s gets the new secret of the configuration; the old one counts for another %d days, unless "
            "\"crocket set user %s --keep-old 0\" ends it",
            f->name, SECRET_OVERLAP_DAYS, f->name);
        if (!access_change_secret(a, &own, str_from(f->name), str_from(f->secret), SECRET_OVERLAP_MS, no))
            return false;
    }
    pthread_mutex_lock(&a->changing);
    access_note_settled(a);
    pthread_mutex_unlock(&a->changing);
    return true;
}

/* ---- for slaves, and for signing ---- */

bool access_unsettled(struct access *a, size_t *from, struct arena *arena, struct user_info *out)
{
    bool found = false;
    pthread_rwlock_rdlock(&a->file.lock);
    while (!found && *from < FOUNDERS_MAX) {
        const struct founder *f = &a->founders[(*from)++];
        if (is_settled(f))
            continue;
        *out = (struct user_info){arena_str(arena, str_from(f->name)), arena_str(arena, str_from(f->secret))};
        found = !str_is_null(out->username) && !str_is_null(out->password);
    }
    pthread_rwlock_unlock(&a->file.lock);
    return found;
}

bool access_signs_with_old(struct access *a, char about[SIGNS_TEXT])
{
    int64_t until = 0;
    pthread_rwlock_rdlock(&a->file.lock);
    const struct founder *f = a->servers_user ? access_founder(a, str_from(a->servers_user)) : NULL;
    const struct access_user *u = f ? map_get(&a->users, str_from(f->name)) : NULL;
    for (size_t i = 0; u && !str_eqz(u->info.password, f->secret) && i < u->info.old_count; i++)
        if (str_eqz(u->info.old[i].secret, f->secret))
            until = u->info.old[i].until;
    if (f && until > clock_wall_ms()) {
        char date[DATE_TEXT];
        snprintf(about, SIGNS_TEXT, "%s, until %s", f->name, date_text(date, until));
    }
    pthread_rwlock_unlock(&a->file.lock);
    return until > clock_wall_ms();
}

size_t access_servers_secrets(struct access *a, struct arena *arena, struct str *name,
                              struct str out[SERVERS_SECRETS_MAX])
{
    size_t n = 0;
    pthread_rwlock_rdlock(&a->file.lock);
    const struct access_user *u = a->servers_user ? map_get(&a->users, str_from(a->servers_user)) : NULL;
    *name = u ? arena_str(arena, u->info.username) : STR_NULL;
    if (u)
        out[n++] = arena_str(arena, u->info.password);
    for (size_t i = 0; u && i < u->info.old_count; i++)
        out[n++] = arena_str(arena, u->info.old[i].secret);
    pthread_rwlock_unlock(&a->file.lock);
    return n;
}

size_t access_saved_secrets(const char *folder, const char *key_file, struct str name, struct arena *arena,
                            struct str out[SERVERS_SECRETS_MAX])
{
    const struct access_conf conf = {.folder = folder, .key_file = key_file, .authentication = true};
    struct err err;
    size_t n = 0;
    struct access *a = access_new(&conf, &err);
    if (a && saved_file_exists(a->file.path) && access_load(a, &err) == 0) {
        a->servers_user = str_dupz(name);
        n = access_servers_secrets(a, arena, &name, out);
    }
    access_free(a);
    return n;
}
