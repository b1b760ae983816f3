/* Describes changes of users and policies in a dry run. */
#include "admin/preview/changes_int.h"
#include "client/admin/access.h"
#include "wire/remoting/headers/headers_admin.h"

#include <errno.h>
#include <stdio.h>

static struct str kept(struct str after, struct str before)
{
    return str_blank(after) ? before : after;
}

/* Returns the value of a word that is true for this type or status, and is otherwise left out. */
static struct str true_if(struct str value, const char *text)
{
    return str_ieq(value, str_from(text)) ? STR_LIT("true") : STR_NULL;
}

static void tell_password(struct held *h, struct change *c, struct str password, struct str before)
{
    if (str_blank(password))
        return;
    change_field(h, c, STR_LIT("password"), before, STR_LIT("the new one"));
    change_word(h->d, c, STR_LIT("secret"), before, STR_LIT("the new one"));
}

int tell_user(struct held *h, struct err *err)
{
    const struct json *body = held_body(h, err);
    struct user_info before = {0}, after;
    bool found, is_new = h->request->code == REQ_AUTH_CREATE_USER;
    if (body == NULL || !user_info_read(body, &after) ||
        rmq_user(h->client, h->address, after.username, &before, &found, err))
        return -1;
    if (found == is_new)
        return err_set(err, is_new ? EEXIST : ENOENT, "%s has %s user %.*s", h->address, is_new ? "already a" : "no",
                       STR_ARG(after.username));
    struct change *c = change_add(h, is_new ? "create" : "change", "user", after.username);
    tell_password(h, c, after.password, is_new ? STR_NULL : STR_LIT("the old one"));
    change_word(h->d, c, STR_LIT("super"), true_if(before.type, "Super"),
                true_if(kept(after.type, before.type), "Super"));
    change_word(h->d, c, STR_LIT("paused"), true_if(before.status, "disable"),
                true_if(kept(after.status, before.status), "disable"));
    change_field(h, c, STR_LIT("userType"), before.type, kept(after.type, is_new ? STR_LIT("Normal") : before.type));
    change_field(h, c, STR_LIT("userStatus"), before.status,
                 kept(after.status, is_new ? STR_LIT("enable") : before.status));
    return 0;
}

int tell_secret(struct held *h, struct err *err)
{
    struct change_secret_req rq;
    const struct json *body = held_body(h, err);
    char hours[32];
    if (body == NULL || held_header(h, &change_secret_req_schema, &rq, err))
        return -1;
    snprintf(hours, sizeof hours, "%lld hours", (long long)(rq.keep_ms / 3600000));
    struct change *c = change_add(h, "change", "user", rq.username);
    tell_password(h, c, json_str(body, "password"), STR_LIT("the old one"));
    change_word(h->d, c, STR_LIT("keep-old"), STR_NULL, str_from(hours));
    change_field(h, c, STR_LIT("old passwords count for"), STR_NULL, str_from(hours));
    return 0;
}

int tell_delete_user(struct held *h, struct err *err)
{
    struct user_req rq;
    struct user_info user;
    bool found;
    if (held_header(h, &user_req_schema, &rq, err) || rmq_user(h->client, h->address, rq.username, &user, &found, err))
        return -1;
    if (!found)
        return 0;
    struct change *c = change_add(h, "delete", "user", rq.username);
    change_field(h, c, STR_LIT("userType"), user.type, STR_NULL);
    change_word(h->d, c, STR_LIT("super"), true_if(user.type, "Super"), STR_NULL);
    return 0;
}

/* ---- policies ---- */

/* Returns a policy as "Allow Pub, Sub from 10.0.0.0/8". */
static struct str entry_text(struct held *h, const struct policy_entry *e)
{
    struct arena *a = &h->client->arena;
    return e == NULL ? STR_NULL
                     : str_from(arena_printf(a, "%.*s%s%.*s%s%.*s", STR_ARG(e->decision), e->action_count ? " " : "",
                                             STR_ARG(arena_join(a, ", ", e->actions, e->action_count)),
                                             e->source_ip_count ? " from " : "",
                                             STR_ARG(arena_join(a, ", ", e->source_ips, e->source_ip_count))));
}

static const struct policy_entry *find_entry(const struct acl_info *acl, struct str resource)
{
    for (size_t i = 0; i < acl->policy_count; i++)
        for (size_t k = 0; k < acl->policies[i].entry_count; k++)
            if (str_eq(acl->policies[i].entries[k].resource, resource))
                return &acl->policies[i].entries[k];
    return NULL;
}

/* Brokers do not know a user that the same command would create. */
static bool is_created_here(const struct held *h, struct str subject)
{
    for (const struct change *c = h->d->first; c; c = c->next)
        if (str_eqz(c->verb, "create") && str_eqz(c->kind, "user") &&
            str_eq(c->name, str_skip(subject, strlen("User:"))))
            return true;
    return false;
}

int tell_acl(struct held *h, struct err *err)
{
    struct acl_req rq;
    struct acl_info before = {0}, after;
    bool found = false;
    const struct json *body = held_body(h, err);
    if (body == NULL || held_header(h, &acl_req_schema, &rq, err) ||
        (!is_created_here(h, rq.subject) && rmq_acl(h->client, h->address, rq.subject, &before, &found, err)))
        return -1;
    if (!acl_info_read(&h->client->arena, body, &after))
        return err_set(err, EINVAL, "the policies cannot be read");
    struct change *c = change_add(h, "change", "policies of", rq.subject);
    for (size_t i = 0; i < after.policy_count; i++)
        for (size_t k = 0; k < after.policies[i].entry_count; k++) {
            const struct policy_entry *e = &after.policies[i].entries[k];
            change_field(h, c, e->resource, entry_text(h, found ? find_entry(&before, e->resource) : NULL),
                         entry_text(h, e));
        }
    return 0;
}

int tell_delete_acl(struct held *h, struct err *err)
{
    struct delete_acl_req rq;
    struct acl_info before;
    bool found;
    if (held_header(h, &delete_acl_req_schema, &rq, err) ||
        rmq_acl(h->client, h->address, rq.subject, &before, &found, err))
        return -1;
    struct change *c = found ? change_add(h, "change", "policies of", rq.subject) : NULL;
    for (size_t i = 0; found && i < before.policy_count; i++)
        for (size_t k = 0; k < before.policies[i].entry_count; k++) {
            const struct policy_entry *e = &before.policies[i].entries[k];
            if (str_blank(rq.resource) || str_eq(e->resource, rq.resource))
                change_field(h, c, e->resource, entry_text(h, e), STR_NULL);
        }
    return 0;
}
