/*
 * In a proxy: fetches the topics, groups and user of a call before its handler runs, as that must not block on a loop. The
 * handler checks permissions with the user's policies, as at a broker; brokers check again, as they get each request with
 * the user's signature and address.
 */
#include "serve/grpc/prefetch.h"

#include "serve/backend/needs.h"
#include "serve/grpc/face_int.h"

struct resource_visit {
    struct arena *arena;
    bool (*fn)(void *arg, enum metadata_kind kind, struct str name);
    void *arg;
};

static bool visit(const struct pb_type *t, const void *message, const struct resource_visit *v);

/* Calls the callback for each topic and group in one field of a message. */
static bool visit_field(const struct pb_field *f, const void *message, const struct resource_visit *v)
{
    if (f->type != &pb_resource_type)
        return visit(f->type, message, v);
    const struct pb_resource *r = message;
    return r->name.len == 0 || v->fn(v->arg, str_eqz(str_from(f->name), "group") ? METADATA_GROUP : METADATA_TOPIC,
                                     resource_name(v->arena, r));
}

static bool visit(const struct pb_type *t, const void *message, const struct resource_visit *v)
{
    for (size_t i = 0; i < t->count; i++) {
        const struct pb_field *f = &t->fields[i];
        const void *at = (const char *)message + f->offset;
        if (f->kind == PB_MSG) {
            const void *one = *(const void *const *)at;
            if (one && !visit_field(f, one, v))
                return false;
        } else if (f->kind == PB_MSGS) {
            const struct {
                size_t n;
                const char *at;
            } *all = at;
            for (size_t j = 0; j < all->n; j++)
                if (!visit_field(f, all->at + j * f->type->size, v))
                    return false;
        }
    }
    return true;
}

bool each_resource(const struct pb_type *t, const void *message, struct arena *a,
                   bool (*fn)(void *arg, enum metadata_kind kind, struct str name), void *arg)
{
    const struct resource_visit v = {a, fn, arg};
    return visit(t, message, &v);
}

/* ---- what a call needs ---- */

/* Returns the name of the user who signed the call; null if it is not signed, or if the cluster has no users. */
static struct str sender(const struct grpc_call *c)
{
    struct grpc_authorization from;
    return backend_of(c)->access && grpc_authorization_read(c->metadata.authorization, &from) ? from.name : STR_NULL;
}

static struct needs needs_of(const struct grpc_call *c, const void *request, const struct access_user *user)
{
    const struct pb_type *t = c->method->request;
    const struct pb_settings *s =
        t == &pb_telemetry_command_type ? ((const struct pb_telemetry_command *)request)->settings : NULL;
    bool publishes = (s && s->publishing) || t == &pb_send_message_request_type ||
                     t == &pb_end_transaction_request_type || t == &pb_recall_message_request_type;
    return (struct needs){backend_of(c), user, c->peer,
                          t == &pb_query_route_request_type ? MAY_PUB | MAY_SUB
                          : publishes                       ? MAY_PUB
                                                            : MAY_SUB};
}

bool prefetch_ready(struct grpc_call *c, const void *request)
{
    const struct backend *p = backend_of(c);
    struct str name = sender(c);
    if (name.len && !metadata_ready(p->metadata, METADATA_USER, name))
        return false;
    struct needs n = needs_of(c, request, name.len ? access_find(p->access, name) : NULL);
    bool is = (p->access && n.user == NULL) || /* the login will refuse it */
              each_resource(c->method->request, request, c->arena, needs_ready, &n);
    access_release(n.user);
    return is;
}

/* Calls `fn` for each topic and group of a call that has a valid signature. Returns false if `fn` does. */
static bool each_for_user(struct grpc_call *c, const void *request,
                          bool (*fn)(void *needs, enum metadata_kind kind, struct str name))
{
    struct refusal no;
    if (!grpc_authenticate(c, &no))
        return true;
    struct needs n = needs_of(c, request, c->sender);
    bool all = each_resource(c->method->request, request, c->arena, fn, &n);
    grpc_logout(c);
    return all;
}

void prefetch(struct grpc_call *c, const void *request)
{
    struct cluster_metadata *m = backend_of(c)->metadata;
    struct str user = sender(c);
    if (user.len)
        metadata_renew(m, METADATA_USER, user);
    if (!each_for_user(c, request, needs_allowed))
        metadata_fetch(m, METADATA_USER, user);
    (void)each_for_user(c, request, needs_renew);
}
