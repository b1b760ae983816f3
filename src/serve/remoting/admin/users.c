/* Administration of users and their permissions. */
#include "broker/access/users.h"
#include "broker/access/configured.h"
#include "broker/ha/replicas.h"
#include "serve/remoting/broker_face_int.h"
#include "serve/remoting/relay.h"
#include "wire/remoting/headers/headers_admin.h"

static struct access *access_of(struct rem_request *rq)
{
    return broker_access(face_of(rq)->broker);
}

/* Returns the sender of a change. In a group, it may come from each broker in turn, as a slave forwards it. */
static struct caller changer(struct rem_request *rq)
{
    struct broker *b = face_of(rq)->broker;
    struct replica_progress replicas[REPLICAS_MAX];
    struct caller c = face_caller(rq);
    c.asks_each_broker = is_forwarded(rq) || broker_epochs(b) || replicas_progress(broker_replicas(b), replicas) > 0;
    return c;
}

/* Ends a change: with the same users as `before`, there is nothing to record in the history. */
static bool end(struct rem_request *rq, uint32_t before, bool done)
{
    rq->unchanged = access_changes(access_of(rq)) == before;
    return done;
}

/* ---- creating, changing and listing users ---- */

static bool put_user(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct user_req *h = header;
    const struct json *body = face_json(rq, no);
    struct user_info user;
    if (body == NULL)
        return false;
    user_info_read(body, &user);
    user.username = h->username;
    const struct caller c = changer(rq);
    struct access *a = access_of(rq);
    uint32_t before = access_changes(a);
    bool done = (rq->cmd->code == REQ_AUTH_CREATE_USER ? access_create_user : access_update_user)(a, &c, &user, no);
    return end(rq, before, done);
}

static bool delete_user(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct user_req *h = header;
    struct access *a = access_of(rq);
    uint32_t before = access_changes(a);
    bool done = access_delete_user(a, CALLER(rq), h->username, no);
    return end(rq, before, done);
}

static bool change_secret(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct change_secret_req *h = header;
    const struct json *body = face_json(rq, no);
    struct access *a = access_of(rq);
    if (body == NULL)
        return false;
    if (h->keep_ms < 0 || h->keep_ms > SECRET_OVERLAP_MS)
        return refuse(no, REFUSED_INVALID_PARAMETER, "an old secret may count for %d more days at most",
                      SECRET_OVERLAP_DAYS);
    uint32_t before = access_changes(a);
    bool done = access_change_secret(a, CALLER(rq), h->username, json_str(body, "password"), h->keep_ms, no);
    return end(rq, before, done);
}

static bool get_user(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct user_req *h = header;
    struct user_info *users;
    size_t n;
    if (str_blank(h->username))
        return refuse(no, REFUSED_INVALID_PARAMETER, "The username is blank");
    if (!access_users(access_of(rq), CALLER(rq), h->username, true, rq->arena, &users, &n, no))
        return false;
    if (n)
        user_info_write(w, users);
    return true;
}

/* Writes all users. As in Java, the answer has no body if there are none. */
static bool list_users(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct list_user_req *h = header;
    struct user_info *users;
    size_t n;
    if (!access_users(access_of(rq), CALLER(rq), h->filter, false, rq->arena, &users, &n, no))
        return false;
    if (n)
        jw_begin_array(w);
    for (size_t i = 0; i < n; i++)
        user_info_write(w, &users[i]);
    if (n)
        jw_end_array(w);
    return true;
}

/* ---- policies: what users may do ---- */

static bool put_acl(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct acl_req *h = header;
    const struct json *body = face_json(rq, no);
    struct acl_info acl;
    if (body == NULL)
        return false;
    if (!acl_info_read(rq->arena, body, &acl))
        return refuse(no, REFUSED_SYSTEM_ERROR, "the policies are not a JSON object, or out of memory");
    if (str_blank(acl.subject))
        acl.subject = h->subject;
    struct access *a = access_of(rq);
    uint32_t before = access_changes(a);
    bool done = access_put_acl(a, CALLER(rq), &acl, no);
    return end(rq, before, done);
}

static bool delete_acl(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct delete_acl_req *h = header;
    const struct caller c = changer(rq);
    struct access *a = access_of(rq);
    uint32_t before = access_changes(a);
    bool done = access_delete_acl(a, &c, h->subject, h->policy_type, h->resource, no);
    return end(rq, before, done);
}

static bool get_acl(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct acl_req *h = header;
    struct acl_info acl;
    bool found;
    if (!access_acl(access_of(rq), CALLER(rq), h->subject, rq->arena, &acl, &found, no))
        return false;
    if (found)
        acl_info_write(w, &acl);
    return true;
}

static bool list_acls(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct list_acl_req *h = header;
    struct acl_info *acls;
    size_t n;
    if (!access_acls(access_of(rq), CALLER(rq), h->subject_filter, h->resource_filter, rq->arena, &acls, &n, no))
        return false;
    if (n)
        jw_begin_array(w);
    for (size_t i = 0; i < n; i++)
        acl_info_write(w, &acls[i]);
    if (n)
        jw_end_array(w);
    return true;
}

static bool check_permissions(struct rem_request *rq, const void *header, struct jw *w, struct refusal *no)
{
    const struct json *body = face_json(rq, no);
    return body && (rq->sender == NULL || access_lets_all(rq->sender, rq->peer, body, no));
}

static const struct rem_op rows[] = {
    {REM_CODE(CHECK_PERMISSIONS), FACE_WRITE(check_permissions), .lane = REM_LANE_WORKER},
    {REM_CODE(AUTH_CREATE_USER), FACE_WRITE(put_user), .lane = REM_LANE_WORKER},
    {REM_CODE(AUTH_UPDATE_USER), FACE_WRITE(put_user), .lane = REM_LANE_WORKER},
    {REM_CODE(AUTH_DELETE_USER), FACE_WRITE(delete_user), .lane = REM_LANE_WORKER},
    {REM_CODE(AUTH_CHANGE_SECRET), FACE_WRITE(change_secret), .lane = REM_LANE_WORKER},
    {REM_CODE(AUTH_GET_USER), FACE_WRITE(get_user), .lane = REM_LANE_WORKER},
    {REM_CODE(AUTH_LIST_USER), FACE_WRITE(list_users), .lane = REM_LANE_WORKER},
    {REM_CODE(AUTH_CREATE_ACL), FACE_WRITE(put_acl), .lane = REM_LANE_WORKER},
    {REM_CODE(AUTH_UPDATE_ACL), FACE_WRITE(put_acl), .lane = REM_LANE_WORKER},
    {REM_CODE(AUTH_DELETE_ACL), FACE_WRITE(delete_acl), .lane = REM_LANE_WORKER},
    {REM_CODE(AUTH_GET_ACL), FACE_WRITE(get_acl), .lane = REM_LANE_WORKER},
    {REM_CODE(AUTH_LIST_ACL), FACE_WRITE(list_acls), .lane = REM_LANE_WORKER},
};
const struct face_rows user_rows = {rows, sizeof rows / sizeof rows[0]};
