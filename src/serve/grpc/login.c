/* Checks the client id and the signature of a gRPC call, for serve/backend/admission.c. */
#include "base/codec/base64.h"
#include "base/utf8.h"
#include "serve/grpc/face_int.h"

static size_t signed_text(const void *request, bool others, struct str *parts, size_t most)
{
    parts[0] = ((const struct grpc_call *)request)->metadata.date_time;
    return 1;
}

bool grpc_needs_users(const struct grpc_call *c)
{
    const struct access *a = backend_of(c)->access;
    return a && access_asks(a, false);
}

static const struct access_user *signer_of(const struct grpc_call *c, struct access *a, struct refusal *no)
{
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
    const struct access_user *user = access_login(a, &proof, no);
    buf_free(&signature);
    return user;
}

bool grpc_authenticate(struct grpc_call *c, struct refusal *no)
{
    return !grpc_needs_users(c) || (c->sender = signer_of(c, backend_of(c)->access, no));
}

static const struct access_user *login(struct admission *a, struct access *users, struct refusal *no)
{
    return signer_of(a->request, users, no);
}

static void find_sender(const struct admission *a, struct str *topic, struct str *user)
{
    const struct grpc_call *c = a->request;
    const struct pb_send_message_request *rq = c->request;
    struct grpc_authorization from;
    *topic = resource_name(c->arena, rq->messages.n ? rq->messages.at[0].topic : NULL);
    *user = grpc_authorization_read(c->metadata.authorization, &from) ? from.name : STR_NULL;
}

enum admitted grpc_admit(struct grpc_call *c, struct refusal *no)
{
    static const struct admission_ops ops = {login, find_sender};
    struct net_conn *conn = c->method->worker ? NULL : net_ref_get(c->stream);
    struct admission a = {&ops, c, c->method->name, c->method->operation, NULL, c->stream, conn, c->peer};
    enum admitted result = admit(backend_of(c), &a, no);
    c->sender = a.user;
    if (result != ADMITTED)
        grpc_logout(c);
    return result;
}

/* While users are being turned on, the master may need the sender before this replica does. */
static void identify_for_master(struct grpc_call *c)
{
    const struct backend *be = backend_of(c);
    struct refusal no;
    if (c->metadata.authorization.len == 0 || c->method->operation != OP_SEND || be->broker == NULL)
        return;
    if (grpc_needs_users(c) || access_checks_permissions(be->access))
        return;
    grpc_logout(c);
    c->sender = signer_of(c, be->access, &no); /* the guest, unless the signature is right */
}

bool grpc_login(struct grpc_call *c)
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
    enum admitted result = grpc_admit(c, &no);
    if (result == ADMIT_NO_LOGIN)
        reply_status(c, PB_UNAUTHORIZED, "%s", no.text);
    else if (result != ADMITTED)
        reply_refused(c, &no);
    else
        identify_for_master(c);
    return result == ADMITTED;
}

void grpc_logout(struct grpc_call *c)
{
    if (c->sender)
        access_release(c->sender);
    c->sender = NULL;
}
