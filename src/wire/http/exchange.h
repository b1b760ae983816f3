/*
 * An HTTP/1.x server whose requests are served on the event loop, and answered from there at any later time. Until then the
 * connection is still read, so that a client that leaves is noticed. It has one request at a time: if another one comes
 * early, the response closes the connection, and the client sends that request again.
 *
 * Threads: the connection's loop.
 */
#ifndef CROCKET_WIRE_HTTP_EXCHANGE_H
#define CROCKET_WIRE_HTTP_EXCHANGE_H

#include "wire/http/request.h"

/* A request that awaits its response. A plain value. */
struct http_exchange {
    struct net_ref conn;
    bool is_head, reads_to_end;
};

/* It has to be the `user` of the listener. */
struct http_service {
    size_t body_max;
    /* Both get the bytes as they have come, valid during the call, and lead to one http_respond. */
    void (*serve)(struct http_service *s, const struct http_exchange *x, const struct http_request *r,
                  struct str bytes);
    void (*refuse)(struct http_service *s, const struct http_exchange *x, int status, const char *why,
                   struct str bytes);
};

/* Returns the callbacks; the caller adds its limits. */
struct net_protocol http_exchange_protocol(void);
/* Returns the connection; NULL if the client has left, or the server stops. */
struct net_conn *http_client_of(const struct http_exchange *x);
/* headers: whole lines. Does nothing if the client has left. */
void http_respond(const struct http_exchange *x, int status, struct str headers, struct str body);

#endif
