/*
 * A login:
 *
 *   1. The console sends a request to a broker, signed with the given name and secret.
 *   2. If the broker accepts the secret, the user's rights are read, so that pages can hide what is not allowed.
 *   3. The browser gets the token of a new session as a cookie.
 *
 * After too many wrong secrets an address has to wait. If no broker answers, the login fails, but that does not count
 * as a wrong secret.
 */
#include "serve/console/sessions.h"

#include "base/json/json.h"
#include "base/log.h"
#include "base/need.h"
#include "client/admin/access.h"
#include "client/admin/broker.h"
#include "client/peers.h"
#include "client/sync_client.h"
#include "net/trusted.h"
#include "wire/remoting/signature.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

struct login {
    struct peers *peers;
    char *const *namesrv;
    bool needed;
    struct sessions *sessions;
    char cookie[24];
};

struct login *login_new(struct peers *peers, char *const *namesrv, bool needed)
{
    struct login *l = need(calloc(1, sizeof *l));
    *l = (struct login){.peers = peers, .namesrv = namesrv, .needed = needed, .sessions = sessions_new()};
    return l;
}

void login_free(struct login *l)
{
    if (l)
        sessions_free(l->sessions);
    free(l);
}

void login_set_port(struct login *l, uint16_t port)
{
    snprintf(l->cookie, sizeof l->cookie, "crocket-%u", port);
}

bool login_admits(struct login *l, const struct http_request *r, struct arena *a, struct session_user *out,
                  struct http_answer *refused)
{
    *out = (struct session_user){.administrator = !l->needed, .changes = !l->needed};
    if (sessions_find(l->sessions, http_cookie(r, l->cookie), a, out) || !l->needed)
        return true;
    http_refuse(refused, 401, "log in first: this server has users");
    return false;
}

/* ---- checking name and secret ---- */

static bool may_change(const struct acl_info *acl)
{
    for (size_t i = 0; i < acl->policy_count; i++)
        for (size_t j = 0; j < acl->policies[i].entry_count; j++) {
            const struct policy_entry *e = &acl->policies[i].entries[j];
            for (size_t k = 0; str_ieq(e->decision, STR_LIT("Allow")) && k < e->action_count; k++)
                if (!str_ieq(e->actions[k], STR_LIT("Get")) && !str_ieq(e->actions[k], STR_LIT("List")) &&
                    !str_ieq(e->actions[k], STR_LIT("Sub")))
                    return true;
        }
    return false;
}

/* Reads the user's rights. Users who may not read their own permissions see all functions. */
static void read_rights(struct rmq_client *c, const char *broker, struct session_user *u)
{
    struct user_info user;
    struct acl_info acl;
    struct err no;
    bool found;
    u->administrator =
        rmq_user(c, broker, u->name, &user, &found, &no) == 0 && found && str_ieq(user.type, STR_LIT("Super"));
    u->changes =
        u->administrator ||
        rmq_acl(c, broker, str_from(arena_printf(&c->arena, "User:%.*s", STR_ARG(u->name))), &acl, &found, &no) ||
        (found && may_change(&acl));
}

/* Sends a broker a request signed with the user's secret. If the broker refuses it, is_user finds out why. */
static int ask(const struct login *l, struct session_user *u, struct err *err)
{
    struct rem_signer *signer = rem_signer_new(u->name, u->secret);
    struct rmq_brokers masters;
    struct kv_table state;
    struct peer *peer = signer ? peers_take(l->peers, *l->namesrv, err) : NULL;
    if (peer == NULL) {
        rem_signer_free(signer);
        return err_set(err, ENOMEM, "out of memory");
    }
    struct rmq_client *c = &peer->client;
    sync_client_sign_as(c->connections, signer);
    int rc = rmq_masters(c, NULL, &masters, err) || rmq_runtime_info(c, masters.items[0].address, &state, err) ? -1 : 0;
    if (rc == 0)
        read_rights(c, masters.items[0].address, u);
    peers_give(l->peers, peer, PEER_ANSWERED);
    rem_signer_free(signer);
    return rc;
}

/*
 * Finds out whether the secret is right. Brokers use one code for a wrong secret and for a missing permission, so a
 * second request with a certainly wrong secret shows the difference. Returns 1 if the secret is right, 0 if it is
 * wrong, -1 with err.
 */
static int is_user(const struct login *l, struct session_user *u, struct arena *a, struct err *err)
{
    struct session_user other = {u->name, str_from(arena_printf(a, "%.*s?", STR_ARG(u->secret))), false, false};
    struct err why;
    u->changes = true; /* pages show all functions if the broker does not return the rights of this user */
    if (ask(l, u, err) == 0)
        return 1;
    if (err->code != RESP_NO_PERMISSION)
        return -1;
    return ask(l, &other, &why) && strcmp(err->text, why.text) == 0 ? 0 : 1;
}

/* ---- HTTP handlers ---- */

static void write_user(struct http_answer *out, const struct login *l, const struct session_user *u)
{
    out->type = "application/json";
    struct jw w = jw_to(&out->body);
    jw_object(&w, JW("name", u->name), JW_BOOL("administrator", u->administrator), JW_BOOL("changes", u->changes),
              JW_BOOL("needed", l->needed));
}

void login_show(struct login *l, const struct http_request *r, struct http_answer *out)
{
    struct arena a = {0};
    struct session_user u;
    if (login_admits(l, r, &a, &u, out))
        write_user(out, l, &u);
    arena_free(&a);
}

static void try(struct login *l, const struct http_request *r, struct arena *a, struct http_answer *out)
{
    struct err err;
    char token[SESSION_TOKEN], host[64];
    const struct json *given = json_parse(a, r->body, &err);
    struct session_user u = {str_trim(json_str(given, "name")), json_str(given, "secret"), false, false};
    if (given == NULL || u.name.len == 0 || u.secret.len == 0) {
        http_refuse(out, 400, "a login needs \"name\" and \"secret\" of a user");
        return;
    }
    if (!sessions_may_try(l->sessions, &r->from)) {
        http_refuse(out, 429, "too many failed logins from this address: try again in a minute");
        return;
    }
    int known = is_user(l, &u, a, &err);
    if (known == 0)
        sessions_failed(l->sessions, &r->from);
    LOG(LOG_INFO, "audit", "%.*s from %.*s: login at the console: %s", STR_ARG(u.name),
        STR_ARG(net_address_host(&r->from, host)),
        known > 0    ? "done"
        : known == 0 ? "wrong name or secret"
                     : err.text);
    if (known < 0)
        http_refuse(out, 502, err.text);
    else if (known == 0)
        http_refuse(out, 401, "there is no user with this name and secret");
    else if (!sessions_add(l->sessions, &u, token))
        http_refuse(out, 503, "out of memory");
    else {
        snprintf(out->cookie, sizeof out->cookie, "%s=%s; Path=/; HttpOnly; SameSite=Strict%s", l->cookie, token,
                 r->encrypted ? "; Secure" : "");
        write_user(out, l, &u);
    }
}

void login_begin(struct login *l, const struct http_request *r, struct http_answer *out)
{
    struct arena a = {0};
    try(l, r, &a, out);
    arena_free(&a);
}

void login_end(struct login *l, const struct http_request *r, struct http_answer *out)
{
    sessions_remove(l->sessions, http_cookie(r, l->cookie));
    snprintf(out->cookie, sizeof out->cookie, "%s=; Path=/; Max-Age=0", l->cookie);
    write_user(out, l, &(struct session_user){.administrator = !l->needed, .changes = !l->needed});
}
