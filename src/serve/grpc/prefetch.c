/*
 * Fetches the topics, groups and user of a call in a proxy, and what a broker needs to forward it, before
 * its handler runs, as that must not block on a loop. The
 * handler checks permissions with the user's policies, as at a broker; brokers check again, as they get each request with
 * the user's signature and address.
 */
#include "serve/grpc/prefetch.h"

#include "serve/backend/needs.h"
#include "serve/grpc/face_int.h"

struct resource_visit {
    resource_fn *fn;
    void *arg;
};

static bool visit(const struct pb_type *t, const void *message, const struct resource_visit *v);

/* Calls the callback for each topic and group in one field of a message. */
static bool visit_field(const struct pb_field *f, const void *message, const struct resource_visit *v)
{
    if (f->type != &pb_resource_type)
        return visit(f->type, message, v);
    const struct pb_resource *r = message;
    return r->name.len == 0 || v->fn(v->arg, str_eqz(str_from(f->name), "group") ? METADATA_GROUP : METADATA_TOPIC, r);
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

bool visit_resources(const struct pb_type *t, const void *message, resource_fn *fn, void *arg)
{
    return visit(t, message, &(struct resource_visit){fn, arg});
}

struct name_visit {
    struct arena *arena;
    bool (*fn)(void *arg, enum metadata_kind kind, struct str name);
    void *arg;
};

static bool visit_name(void *arg, enum metadata_kind kind, const struct pb_resource *r)
{
    const struct name_visit *v = arg;
    return v->fn(v->arg, kind, resource_name(v->arena, r));
}

bool each_resource(const struct pb_type *t, const void *message, struct arena *a,
                   bool (*fn)(void *arg, enum metadata_kind kind, struct str name), void *arg)
{
    return visit_resources(t, message, visit_name, &(struct name_visit){a, fn, arg});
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
    (void)namespace_complete(c, request);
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
    namespace_fetch(c, request);
    if (namespace_complete(c, request))
        (void)each_for_user(c, request, needs_renew);
}

/* ---- at a broker ---- */

/* A client may come here with a receipt handle, or behind a load balancer with a queue, of a broker that is not known yet. */
static bool lacks_brokers(const struct grpc_call *c)
{
    const struct pb_type *t = c->method->request;
    return !atomic_load(&face_of(c)->knows_brokers) && !str_blank(metadata_namesrv(backend_of(c)->metadata)) &&
           (t == &pb_ack_message_request_type || t == &pb_change_invisible_duration_request_type ||
            (t == &pb_receive_message_request_type && backend_is_balanced(backend_of(c))));
}

/* Behind a load balancer, consumers also ask for topics that this broker does not have. */
static bool reads_foreign_topic(const struct grpc_call *c, const void *request, struct request_needs *out)
{
    const struct pb_receive_message_request *rq = request;
    if (!backend_is_balanced(backend_of(c)) || c->method->request != &pb_receive_message_request_type ||
        rq->message_queue == NULL)
        return false;
    *out = (struct request_needs){needs_of(c, request, c->sender),
                                  .topic = resource_name(c->arena, rq->message_queue->topic),
                                  .group = resource_name(c->arena, rq->group)};
    return topic_find(backend_of(c)->topics, out->topic) == NULL;
}

bool prefetch_ready_at_broker(struct grpc_call *c, const void *request)
{
    struct request_needs n;
    if (!namespace_is_ready(c, request))
        return false;
    (void)namespace_complete(c, request);
    return !lacks_brokers(c) && (!reads_foreign_topic(c, request, &n) || request_is_ready(&n));
}

void prefetch_at_broker(struct grpc_call *c, const void *request)
{
    struct request_needs n;
    struct refusal no;
    struct err err;
    if (lacks_brokers(c)) {
        (void)metadata_find_brokers(backend_of(c)->metadata, &err);
        atomic_store(&face_of(c)->knows_brokers, true);
    }
    if (!grpc_authenticate(c, &no))
        return;
    namespace_fetch(c, request);
    (void)namespace_complete(c, request);
    if (reads_foreign_topic(c, request, &n))
        request_prepare(&n);
    grpc_logout(c);
}
