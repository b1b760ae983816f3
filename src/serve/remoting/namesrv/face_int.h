/* State and functions shared by the source files of the name server's Remoting port. */
#ifndef CROCKET_SERVE_REMOTING_NAMESRV_FACE_INT_H
#define CROCKET_SERVE_REMOTING_NAMESRV_FACE_INT_H

#include "namesrv/namesrv.h"
#include "namesrv/routes.h"
#include "serve/remoting/answer.h"

struct namesrv_port {
    struct namesrv_face *face;
    struct rem_server *server;
    struct net_listener *listener;
    char *broker_host; /* replaces the host of all brokers in responses; NULL: as registered */
    struct route_form fastjson, strict_json;
};

struct namesrv_face {
    struct namesrv *ns;
    struct namesrv_port main, external; /* the second is open only with externalListenPort */
    struct notices *notices;
    struct away *away;
    struct early_requests *early;
};

static inline const struct namesrv_port *namesrv_port_of(const struct rem_request *rq)
{
    return rem_role(rq);
}

static inline struct namesrv_face *namesrv_face_of(const struct rem_request *rq)
{
    return namesrv_port_of(rq)->face;
}

void namesrv_port_set_forms(struct namesrv_port *p);
/* Sends a response that names brokers, with their internal addresses for those who use them. schema: NULL without a header. */
void namesrv_reply_brokers(struct rem_request *rq, const struct rem_schema *schema, const void *header,
                           struct str body);

/* Returns the name server that handles a request. */
static inline struct namesrv *namesrv_of(const struct rem_request *rq)
{
    return namesrv_face_of(rq)->ns;
}

extern const struct rem_op namesrv_route_rows[], namesrv_broker_rows[], namesrv_admin_rows[];
extern const size_t namesrv_route_row_count, namesrv_broker_row_count, namesrv_admin_row_count;

/*
 * NOTIFY_MIN_BROKER_ID_CHANGE: the name server tells brokers, over connections of its own, that the smallest broker id
 * of their group has changed. There is no answer and no retry.
 *
 * Threads: notices_send may be called on any thread, notices_free after the event loop has stopped.
 */
struct notices;

struct notices *notices_new(struct net_loop *loop);
/* Sends a notice to each broker in the list. The arguments are copied. */
void notices_send(struct notices *n, const struct routes_notice *list);
void notices_free(struct notices *n);

/* Routes of topics whose home is another region. Threads: as for notices. */
struct away *away_new(struct net_loop *loop, struct routes *routes);
/* Answers the request later if the other region has to be asked. Returns false if this region's route is the answer. */
bool away_takes(struct away *a, struct rem_request *rq, struct str topic, const struct route_form *form);
void away_free(struct away *a);

/* Requests for routes that come before the brokers have registered. Threads: as for notices. */
struct early_requests *early_requests_new(struct net_loop *loop, struct routes *routes);
/* Returns false if the request can be answered now. */
bool early_requests_take(struct early_requests *all, struct rem_request *rq, struct str topic, struct str zone,
                         const struct route_form *form);
void early_requests_free(struct early_requests *all);

#endif
