#include "serve/remoting/server_login.h"

#include "base/log.h"
#include "broker/access/founders.h"
#include "broker/access/local_users.h"
#include "broker/access/users.h"
#include "namesrv/kv_config.h"
#include "net/legacy_servers.h"
#include "net/trusted.h"
#include "serve/remoting/answer.h"
#include "wire/remoting/signature.h"

/* ---- name servers, controllers and containers ---- */

static bool user_may(struct access *a, void *proof)
{
    const struct access_proof *p = proof;
    const struct rem_request *rq = p->request;
    const struct access_user *u = access_signer(a, p);
    struct refusal no;
    bool may = u && (rq->info->permission == REM_FOR_SERVER
                         ? access_is_super(u)
                         : access_lets(u, p->from, MAY_UPDATE, RESOURCE_SERVER, STR_NULL, &no));
    access_release(u);
    return may;
}

/* Returns whether the request is signed with an old secret of this process. Until a broker is open, nothing else knows it,
 * and brokers open only when the controllers have a majority. */
static bool has_old_secret(const struct access_proof *p)
{
    const struct rem_signer *own = rem_own_signer();
    if (own == NULL || !str_eq(p->name, own->access_key) || local_users_exist())
        return false;
    for (size_t i = 0; i < atomic_load(&own->other_count); i++)
        if (access_has_signed(own->others[i], p))
            return true;
    return false;
}

/* Returns whether only a server can have sent the request. Tools unregister brokers, too. */
static bool is_of_server(const struct rem_request *rq, struct str user)
{
    const struct rem_signer *own = rem_own_signer();
    return rq->info->permission == REM_FOR_SERVER && rq->cmd->code != REQ_UNREGISTER_BROKER && own &&
           str_eq(user, own->access_key);
}

bool server_login(struct rem_request *rq, const struct founders *f, bool with_brokers)
{
    struct access_proof p = face_proof(rq);
    if (!founders_have_signed(f, &p) && !(with_brokers && (local_users_any(user_may, &p) || has_old_secret(&p))))
        return false;
    if (p.with_nonce)
        legacy_servers_note_nonce(rq->peer);
    else if (is_of_server(rq, p.name))
        legacy_servers_note_signature(rq->peer);
    return true;
}

static bool may_change_topic(const struct access_user *u, const struct rem_request *rq)
{
    static const struct {
        int32_t code;
        unsigned permissions;
        bool is_pinned_list;
    } rows[] = {{REQ_PUT_KV_CONFIG, MAY_CREATE, true},
                {REQ_DELETE_KV_CONFIG, MAY_CREATE | MAY_DELETE, true},
                {REQ_REGISTER_TOPIC_IN_NAMESRV, MAY_CREATE},
                {REQ_DELETE_TOPIC_IN_NAMESRV, MAY_DELETE}};
    struct refusal no;
    if (rq->cmd->code == REQ_CHECK_PERMISSIONS)
        return access_lets_all(u, rq->peer, json_parse_request(rq->arena, rq->cmd->body, NULL), &no);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct str topic = rem_ext(rq->cmd, rows[i].is_pinned_list ? "key" : "topic");
        if (rows[i].code == rq->cmd->code)
            return topic.len &&
                   (!rows[i].is_pinned_list || str_eq(rem_ext(rq->cmd, "namespace"), KV_NAMESPACE_ORDER)) &&
                   access_lets(u, rq->peer, rows[i].permissions, RESOURCE_TOPIC, topic, &no);
    }
    return false;
}

static bool owner_may(struct access *a, void *proof)
{
    const struct access_proof *p = proof;
    const struct access_user *u = access_signer(a, p);
    bool may = u && may_change_topic(u, p->request);
    access_release(u);
    return may;
}

bool topic_owner_login(struct rem_request *rq)
{
    struct access_proof p = face_proof(rq);
    return local_users_any(owner_may, &p);
}

static bool turn_away(struct rem_request *rq, const struct refusal *no)
{
    char host[64];
    LOG_LIMITED(LOG_WARN, "audit", "%.*s refused: %s: %s", STR_ARG(net_address_host(rq->peer, host)), rq->op->name,
                no->text);
    face_refuse(rq, no);
    return false;
}

bool server_login_refuse(struct rem_request *rq, const char *also)
{
    char host[64];
    struct refusal no;
    refuse(&no, REFUSED_NO_PERMISSION,
           "this server can be changed %s, or with requests signed by the user in initAuthenticationUser or "
           "innerClientAuthenticationCredentials of its configuration; this request comes from %.*s",
           also, STR_ARG(net_address_host(rq->peer, host)));
    return turn_away(rq, &no);
}

/* ---- filter servers ---- */

struct filter_login {
    struct rem_request *rq;
    struct refusal no;
};

static bool client_may(struct access *a, void *login)
{
    struct filter_login *l = login;
    const struct rem_request *rq = l->rq;
    const struct access_proof p = face_proof(rq);
    struct str topic = rem_ext(rq->cmd, "topic"), group = rem_ext(rq->cmd, "consumerGroup");
    if (rq->info->permission == REM_FOR_OBJECT && (str_is_null(topic) || str_is_null(group)))
        return refuse(&l->no, REFUSED_NO_PERMISSION, "the request names no topic or no group");
    const struct access_user *u = access_login(a, &p, &l->no);
    bool may = u && (rq->info->permission == REM_FOR_CLUSTER_GET
                         ? access_lets(u, p.from, MAY_GET, RESOURCE_CLUSTER, STR_NULL, &l->no)
                         : access_lets(u, p.from, MAY_SUB, RESOURCE_TOPIC, topic, &l->no) &&
                               access_lets(u, p.from, MAY_SUB, RESOURCE_GROUP, group, &l->no));
    access_release(u);
    return may;
}

bool filter_server_login(struct rem_request *rq)
{
    struct filter_login l = {rq};
    refuse(&l.no, REFUSED_SYSTEM_ERROR, "the broker of this filter server is not open: try again");
    return local_users_any(client_may, &l) || turn_away(rq, &l.no);
}

bool filter_server_without_users(struct rem_request *rq)
{
    return true;
}
