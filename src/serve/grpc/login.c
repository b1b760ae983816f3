/*
 * Checks each gRPC call before its handler runs:
 *
 *   1. The call has a client id and, if users are configured, a valid signature of one of them.
 *   2. For calls that send, receive or acknowledge messages: the client is within its quota, and no consume queues are
 *      being rebuilt.
 *
 * If a check fails, the call is answered here with an error, and its handler does not run.
 */

#include "base/codec/base64.h"
#include "base/utf8.h"
#include "broker/access/access.h"
#include "broker/access/rebuilding.h"
#include "net/limits/limit_rates.h"
#include "serve/grpc/face_int.h"

static size_t signed_text(const void *request, bool others, struct str *parts, size_t most)
{
    parts[0] = ((const struct grpc_call *)request)->metadata.date_time;
    return 1;
}

bool grpc_needs_users(const struct grpc_call *c)
{
    const struct access *a = cluster_of(c)->access;
    return a && access_asks(a, false);
}

bool grpc_authenticate(struct grpc_call *c, struct refusal *no)
{
    struct access *a = cluster_of(c)->access;
    if (__builtin_expect(!grpc_needs_users(c), 1)) {
        c->sender = a ? access_guest(a) : NULL;
        return true;
    }
    struct grpc_authorization from;
    struct buf signature = {0};
    if (grpc_authorization_read(c->metadata.authorization, &from))
        base64_add(&signature, str_make(from.digest, sizeof from.digest));
    const struct access_proof proof = {
        .from = c->peer,
        .name = from.name,
        .signature = buf_str(&signature),
        .signed_text = signed_text,
        .request = c,
    };
    c->sender = access_login(a, &proof, no);
    buf_free(&signature);
    return c->sender != NULL;
}

static bool who(struct grpc_call *c)
{
    struct refusal no;
    if (str_blank(c->metadata.client_id)) {
        reply_status(c, PB_CLIENT_ID_REQUIRED, "client id cannot be empty");
        return false;
    }
    if (!is_utf8(c->metadata.client_id)) {
        reply_status(c, PB_BAD_REQUEST, "the client id is not UTF-8");
        return false;
    }
    if (grpc_authenticate(c, &no))
        return true;
    reply_status(c, PB_UNAUTHORIZED, "%s", no.text);
    return false;
}

/* Returns whether the client is within its quota. If not, its calls to send and receive messages are refused until its
 * rate has fallen below the limit. */
static bool within_quota(const struct grpc_call *c)
{
    struct net_conn *conn = c->method->worker ? NULL : net_ref_get(c->stream);
    struct err err;
    if (conn == NULL || c->sender == NULL)
        return true;
    quota_set_user(conn, access_user_name(c->sender));
    if (!c->method->waits || !quota_refuses(conn, &err))
        return true;
    reply_status(c, PB_TOO_MANY_REQUESTS, "%s", err.text);
    return false;
}

/* Checks the sender first, because an unknown sender must not even learn that queues are being rebuilt. */
bool grpc_login(struct grpc_call *c)
{
    struct refusal no;
    if (!who(c))
        return false;
    if (!within_quota(c)) {
        grpc_logout(c);
        return false;
    }
    struct broker *b = cluster_of(c)->broker;
    if (!c->method->waits || b == NULL || __builtin_expect(broker_whole_queues(b, &no), 1))
        return true;
    reply_refused(c, &no);
    grpc_logout(c);
    return false;
}

void grpc_logout(struct grpc_call *c)
{
    if (c->sender)
        access_release(c->sender);
    c->sender = NULL;
}
