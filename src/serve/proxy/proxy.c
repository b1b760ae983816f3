/*
 * A proxy runs the same gRPC handlers as a broker. They access the cluster through the functions of struct
 * grpc_cluster, which here send requests to the brokers. As handlers on a loop must not block, the topic, group and
 * user of a call are fetched before it (ready, prepare). The handlers check permissions with the user's policies, as
 * at a broker; brokers check again, as they get each request with the user's signature and address.
 *
 * If the default port for Remoting clients is in use, the proxy starts without it and logs a warning.
 */
#include "serve/proxy/proxy_int.h"

#include "base/log.h"
#include "base/need.h"
#include "broker/access/access.h"
#include "broker/client/consumer_manager.h"
#include "broker/group/subscription_group.h"
#include "broker/topic/topic_manager.h"
#include "serve/grpc/face_int.h"
#include "wire/grpc/server.h"
#include "wire/remoting/headers/headers_client.h"
#include "wire/remoting/signature.h"

#include <stdlib.h>

/* ---- finding the topics, groups and users that a call needs ---- */

/* Returns the name of the user who signed the call; null if it is not signed, or if the cluster has no users. */
static struct str sender(const struct grpc_call *c)
{
    struct grpc_authorization from;
    return grpc_proxy_of(c)->cluster.access && grpc_authorization_read(c->metadata.authorization, &from) ? from.name
                                                                                                         : STR_NULL;
}

struct call_needs {
    struct cluster_metadata *metadata;
    const struct access_user *user; /* NULL: the cluster has no users */
    const struct net_address *from;
    unsigned of_topics; /* permissions, one of which the call needs for its topics */
};

static struct call_needs needs_of(const struct grpc_call *c, const void *request, const struct access_user *user)
{
    const struct pb_type *t = c->method->request;
    const struct pb_settings *s =
        t == &pb_telemetry_command_type ? ((const struct pb_telemetry_command *)request)->settings : NULL;
    bool publishes = (s && s->publishing) || t == &pb_send_message_request_type ||
                     t == &pb_end_transaction_request_type || t == &pb_recall_message_request_type;
    return (struct call_needs){grpc_proxy_of(c)->metadata, user, c->peer,
                               t == &pb_query_route_request_type ? MAY_PUB | MAY_SUB
                               : publishes                       ? MAY_PUB
                                                                 : MAY_SUB};
}

static bool is_allowed(void *needs, enum metadata_kind kind, struct str name)
{
    const struct call_needs *n = needs;
    struct refusal no;
    bool group = kind == METADATA_GROUP;
    return n->user == NULL || access_lets(n->user, n->from, group ? MAY_SUB : n->of_topics,
                                          group ? RESOURCE_GROUP : RESOURCE_TOPIC, name, &no);
}

static bool is_ready(void *needs, enum metadata_kind kind, struct str name)
{
    return metadata_ready(((const struct call_needs *)needs)->metadata, kind, name) && is_allowed(needs, kind, name);
}

/* A call that the cached policies would refuse is not ready, since the user may have just got the permission. */
static bool ready(struct grpc_call *c, const void *request)
{
    struct proxy *p = grpc_proxy_of(c);
    struct str name = sender(c);
    if (name.len && !metadata_ready(p->metadata, METADATA_USER, name))
        return false;
    struct call_needs n = needs_of(c, request, name.len ? access_find(p->cluster.access, name) : NULL);
    bool is = (p->cluster.access && n.user == NULL) || /* the login will refuse it */
              each_resource(c->method->request, request, c->arena, is_ready, &n);
    access_release(n.user);
    return is;
}

/* The proxy asks with its own keys, and a broker may create a group that it is asked for. So a group is fetched only for a
 * user who may use it. */
static bool renew(void *needs, enum metadata_kind kind, struct str name)
{
    if (kind != METADATA_GROUP || is_allowed(needs, kind, name))
        metadata_renew(((const struct call_needs *)needs)->metadata, kind, name);
    return true;
}

/* Calls `fn` for each topic and group of a call that has a valid signature. Returns false if `fn` does. */
static bool each_for_user(struct grpc_call *c, const void *request,
                          bool (*fn)(void *needs, enum metadata_kind kind, struct str name))
{
    struct refusal no;
    if (!grpc_authenticate(c, &no))
        return true;
    struct call_needs n = needs_of(c, request, c->sender);
    bool all = each_resource(c->method->request, request, c->arena, fn, &n);
    grpc_logout(c);
    return all;
}

static void prepare(struct grpc_call *c, const void *request)
{
    struct cluster_metadata *m = grpc_proxy_of(c)->metadata;
    struct str user = sender(c);
    if (user.len)
        metadata_renew(m, METADATA_USER, user);
    if (!each_for_user(c, request, is_allowed))
        metadata_fetch(m, METADATA_USER, user);
    (void)each_for_user(c, request, renew);
}

static struct topic *find_topic(const struct grpc_cluster *g, struct net_loop *loop, struct str name)
{
    return topic_find(g->topics, name);
}

static struct str reading(const struct grpc_cluster *g, struct str topic, struct str broker_name)
{
    return metadata_reading(proxy_of(g)->metadata, topic, broker_name);
}

static int route(const struct grpc_cluster *g, struct str topic, struct arena *a, struct topic_route *out,
                 struct err *err)
{
    return metadata_route(proxy_of(g)->metadata, topic, a, out, err);
}

static enum topic_messages messages(const struct grpc_cluster *g, struct str topic, const struct topic_route *r)
{
    const struct topic *t = topic_find(g->topics, topic);
    return t ? (enum topic_messages)atomic_load(&t->messages) : TOPIC_MIXED;
}

/* ---- starting and stopping ---- */

/* Creates the user table if the proxy has keys, that is, if the brokers have users. Then clients need credentials,
 * too. */
static int make_users(struct proxy *p, struct err *err)
{
    const struct access_conf conf = {.authentication = true, .authorization = true};
    return rem_own_signer() == NULL || (p->cluster.access = access_new(&conf, err)) ? 0 : -1;
}

static int make_parts(struct proxy *p, const struct proxy_options *o, struct err *err)
{
    p->cluster = (struct grpc_cluster){
        .proxy = p,
        .namesrv = o->namesrv,
        .pool = &p->pool,
        .topics = topic_manager_new(NULL, NULL),
        .groups = group_manager_new(NULL, NULL),
        .limits = o->limits,
        .conf = o->conf,
        .balancers = o->balancers,
        .topic = find_topic,
        .reading = reading,
        .send = proxy_send,
        .pop = proxy_pop,
        .ack = proxy_ack,
        .change_invisible = proxy_change_invisible,
        .heartbeat = proxy_heartbeat,
        .gone = proxy_gone,
        .lite_subscribe = proxy_lite_subscribe,
        .send_back = proxy_send_back,
        .recall = proxy_recall,
        .end_transaction = proxy_end_transaction,
        .route = route,
        .messages = messages,
        .ready = ready,
        .prepare = prepare,
    };
    p->producers = producer_manager_new();
    p->checks = proxy_checks_new(p);
    int r = make_users(p, err);
    p->metadata = metadata_new(o->namesrv, p->cluster.topics, p->cluster.groups, p->cluster.access);
    return r;
}

static int open_remoting(struct proxy *p, const struct proxy_options *o, struct err *err)
{
    if (o->remoting_port < 0 || remoting_port_open(&p->remoting_port, p->metadata, &p->pool, o->listen_host,
                                                   (uint16_t)o->remoting_port, o->host, err) == 0)
        return 0;
    if (o->needs_remoting)
        return -1;
    LOG(LOG_WARN, "proxy", "the port for Remoting clients cannot be opened: %s; set another one by remotingListenPort",
        err->text);
    return 0;
}

int proxy_open(struct proxy **out, const struct proxy_options *o, struct err *err)
{
    struct proxy *p = need(calloc(1, sizeof *p));
    if (net_pool_init(&p->pool, o->loops, err)) {
        free(p);
        return -1;
    }
    rem_schema_ready(&send_resp_schema);
    rem_schema_ready(&change_invisible_resp_schema);
    rem_schema_ready(&check_transaction_req_schema);
    rem_schema_ready(&unsubscribe_lite_req_schema);
    if (make_parts(p, o, err) == 0 &&
        (o->port < 0 || grpc_face_open(&p->face, &p->cluster, o->listen_host, (uint16_t)o->port, err) == 0) &&
        open_remoting(p, o, err) == 0) {
        proxy_checks_start(p->checks);
        if (net_pool_start(&p->pool, err) == 0) {
            *out = p;
            return 0;
        }
    }
    proxy_close(p);
    return -1;
}

uint16_t proxy_port(const struct proxy *p)
{
    return p->face ? grpc_face_port(p->face) : 0;
}

uint16_t proxy_remoting_port(const struct proxy *p)
{
    return p->remoting_port ? remoting_port_number(p->remoting_port) : 0;
}

void proxy_close(struct proxy *p)
{
    if (p == NULL)
        return;
    atomic_store(&p->closing, true);
    grpc_face_drain(p->face);
    remoting_port_drain(p->remoting_port);
    net_pool_stop(&p->pool);
    grpc_face_close(p->face);
    net_pool_run_posted(&p->pool);
    remoting_port_close(p->remoting_port);
    for (unsigned i = 0; i < p->pool.count; i++)
        rem_channels_free(&p->channels[i]);
    grpc_face_free(p->face);
    net_pool_free(&p->pool);
    proxy_checks_free(p->checks);
    producer_manager_free(p->producers);
    metadata_free(p->metadata);
    group_manager_free(p->cluster.groups);
    topic_manager_free(p->cluster.topics);
    access_free(p->cluster.access);
    free(p);
}
