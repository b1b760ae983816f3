#include "client/admin/access.h"

#include "client/admin/pages.h"
#include "client/change.h"
#include "client/client_int.h"
#include "client/failover.h"
#include "wire/remoting/headers/headers_admin.h"

/* Returns whether a broker has refused with this remark, perhaps because it has got the same change before. */
static bool refuses_repetition(const struct rmq_client *c, const struct err *err, enum rmq_remark remark)
{
    return rmq_may_be_repeated(c, rmq_repetitions(c)) && rmq_has_remark(err, remark);
}

/* ---- users ---- */

static int put_user(struct rmq_client *c, const char *address, int32_t code, const struct user_info *u, struct err *err)
{
    struct buf body = {0};
    struct jw w = jw_to(&body);
    user_info_write(&w, u);
    const struct user_req header = {.username = u->username};
    const struct request rq = {code, &user_req_schema, &header, buf_str(&body)};
    int rc = buf_ok(&body) ? rmq_ask(c, address, &rq, NULL, err) : rmq_no_memory(err);
    buf_free(&body);
    return rc;
}

/* Brokers show secrets only to super users; for others the result is false. */
static bool is_created(struct rmq_client *c, const char *address, const struct user_info *u)
{
    struct user_info there;
    bool found;
    if (rmq_user(c, address, u->username, &there, &found, IGNORED) || !found)
        return false;
    return str_eq(there.password, u->password) && str_ieq(there.type, u->type.len ? u->type : STR_LIT("Normal")) &&
           str_ieq(there.status, u->status.len ? u->status : STR_LIT("enable"));
}

int rmq_create_user(struct rmq_client *c, const char *address, const struct user_info *u, struct err *err)
{
    int rc = put_user(c, address, REQ_AUTH_CREATE_USER, u, err);
    if (rc && refuses_repetition(c, err, REMARK_USER_EXISTS) && is_created(c, address, u))
        /* The first attempt may have failed to save it. */
        return rmq_update_user(
            c, address, &(struct user_info){u->username, .status = u->status.len ? u->status : STR_LIT("enable")}, err);
    return rc;
}

int rmq_update_user(struct rmq_client *c, const char *address, const struct user_info *u, struct err *err)
{
    return put_user(c, address, REQ_AUTH_UPDATE_USER, u, err);
}

int rmq_change_secret(struct rmq_client *c, const char *address, struct str user, struct str secret, int64_t keep_ms,
                      struct err *err)
{
    struct buf body = {0};
    struct jw w = jw_to(&body);
    jw_object(&w, JW("password", secret));
    const struct change_secret_req header = {.username = user, .keep_ms = keep_ms};
    const struct request rq = {REQ_AUTH_CHANGE_SECRET, &change_secret_req_schema, &header, buf_str(&body)};
    int rc = buf_ok(&body) ? rmq_ask(c, address, &rq, NULL, err) : rmq_no_memory(err);
    buf_free(&body);
    return rc;
}

int rmq_delete_user(struct rmq_client *c, const char *address, struct str name, struct err *err)
{
    return rmq_ask(c, address, REQUEST(REQ_AUTH_DELETE_USER, user_req, .username = name), NULL, err);
}

/* Sends a request. *json is the body of the answer, or NULL if the answer has none. */
static int ask_maybe(struct rmq_client *c, const char *address, const struct request *rq, const struct json **json,
                     struct err *err)
{
    struct rem_command answer;
    struct err why;
    *json = NULL;
    if (rmq_ask(c, address, rq, &answer, err))
        return -1;
    if (answer.body.len == 0)
        return 0;
    struct str copy = arena_str(&c->arena, answer.body);
    if (str_is_null(copy))
        return rmq_no_memory(err);
    *json = json_parse(&c->arena, copy, &why);
    return *json ? 0 : rmq_unreadable(err, address, "users");
}

int rmq_user(struct rmq_client *c, const char *address, struct str name, struct user_info *out, bool *found,
             struct err *err)
{
    const struct json *json;
    if (ask_maybe(c, address, REQUEST(REQ_AUTH_GET_USER, user_req, .username = name), &json, err))
        return -1;
    *found = json && user_info_read(json, out);
    return 0;
}

static struct str user_of_page(const struct json *item)
{
    return json_str(json_get(item, "user"), "username");
}

/* Gets all users in pages, each with its policies. Returns memory for one result of the given size per user, or NULL. */
static void *all_users(struct rmq_client *c, const char *address, size_t size, const struct json ***items, size_t *n)
{
    struct err why;
    if (rmq_all_pages(c, address, REQ_GET_USER_CHANGES, user_of_page, items, n, &why))
        return NULL;
    return arena_alloc(&c->arena, (*n + 1) * size);
}

static int paged_users(struct rmq_client *c, const char *address, struct str filter, struct user_info **out,
                       size_t *count)
{
    const struct json **items;
    size_t n;
    if ((*out = all_users(c, address, sizeof **out, &items, &n)) == NULL)
        return -1;
    for (size_t i = 0; i < n; i++)
        if (str_blank(filter) || str_find(user_of_page(items[i]), filter) >= 0)
            *count += user_info_read(json_get(items[i], "user"), &(*out)[*count]);
    return 0;
}

int rmq_users(struct rmq_client *c, const char *address, struct str filter, struct user_info **out, size_t *count,
              struct err *err)
{
    const struct json *json;
    *count = 0;
    if (ask_maybe(c, address, REQUEST(REQ_AUTH_LIST_USER, list_user_req, .filter = filter), &json, err))
        return rmq_may_be_too_large(err) ? paged_users(c, address, filter, out, count) : -1;
    if ((*out = rmq_array(c, json, sizeof **out, err)) == NULL)
        return -1;
    JSON_EACH(item, json)
        *count += user_info_read(item, &(*out)[*count]);
    return 0;
}

/* ---- policies ---- */

int rmq_put_acl(struct rmq_client *c, const char *address, const struct acl_info *acl, bool is_new, struct err *err)
{
    struct buf body = {0};
    struct jw w = jw_to(&body);
    acl_info_write(&w, acl);
    const struct acl_req header = {.subject = acl->subject};
    const struct request rq = {is_new ? REQ_AUTH_CREATE_ACL : REQ_AUTH_UPDATE_ACL, &acl_req_schema, &header,
                               buf_str(&body)};
    int rc = buf_ok(&body) ? rmq_ask(c, address, &rq, NULL, err) : rmq_no_memory(err);
    buf_free(&body);
    return rc;
}

int rmq_delete_acl(struct rmq_client *c, const char *address, struct str subject, struct str resource, struct err *err)
{
    int rc = rmq_ask(c, address, REQUEST(REQ_AUTH_DELETE_ACL, delete_acl_req, .subject = subject, .resource = resource),
                     NULL, err);
    return rc && refuses_repetition(c, err, REMARK_NO_POLICY) ? 0 : rc;
}

int rmq_acl(struct rmq_client *c, const char *address, struct str subject, struct acl_info *out, bool *found,
            struct err *err)
{
    const struct json *json;
    if (ask_maybe(c, address, REQUEST(REQ_AUTH_GET_ACL, acl_req, .subject = subject), &json, err))
        return -1;
    *found = json != NULL;
    return json == NULL || acl_info_read(&c->arena, json, out) ? 0 : rmq_no_memory(err);
}

static int paged_acls(struct rmq_client *c, const char *address, struct str subject_filter, struct str resource_filter,
                      struct acl_info **out, size_t *count)
{
    const struct json **items;
    size_t n;
    if ((*out = all_users(c, address, sizeof **out, &items, &n)) == NULL)
        return -1;
    for (size_t i = 0; i < n; i++) {
        struct acl_info *acl = &(*out)[*count];
        const char *subject = arena_printf(&c->arena, "User:%.*s", STR_ARG(user_of_page(items[i])));
        if (subject == NULL || !acl_info_read(&c->arena, items[i], acl))
            return -1;
        acl->subject = str_from(subject);
        acl_keep_resources(acl, resource_filter);
        *count += acl->policy_count > 0 && (str_blank(subject_filter) || str_find(acl->subject, subject_filter) >= 0);
    }
    return 0;
}

int rmq_acls(struct rmq_client *c, const char *address, struct str subject_filter, struct str resource_filter,
             struct acl_info **out, size_t *count, struct err *err)
{
    const struct json *json;
    *count = 0;
    if (ask_maybe(c, address,
                  REQUEST(REQ_AUTH_LIST_ACL, list_acl_req, .subject_filter = subject_filter,
                          .resource_filter = resource_filter),
                  &json, err))
        return rmq_may_be_too_large(err) ? paged_acls(c, address, subject_filter, resource_filter, out, count) : -1;
    if ((*out = rmq_array(c, json, sizeof **out, err)) == NULL)
        return -1;
    JSON_EACH(item, json)
        if (!acl_info_read(&c->arena, item, &(*out)[(*count)++]))
            return rmq_no_memory(err);
    return 0;
}

int rmq_check_permission(struct rmq_client *c, const char *address, const char *action, const char *type,
                         const struct str *names, size_t n, struct err *err)
{
    struct buf body = {0};
    struct jw w = jw_to(&body);
    jw_begin_array(&w);
    for (size_t i = 0; i < n; i++)
        jw_object(&w, JW("action", action), JW("type", type), JW("name", names[i]));
    jw_end_array(&w);
    int rc = buf_ok(&body) ? rmq_ask(c, address, REQUEST_BODY(REQ_CHECK_PERMISSIONS, buf_str(&body)), NULL, err)
                           : rmq_no_memory(err);
    buf_free(&body);
    return rc;
}
