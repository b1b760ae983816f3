/*
 * The sender of a request: a connection, an HTTP/2 stream, a console session, or code of this process. Functions that
 * serve the request use the struct during the call and copy what they need for longer.
 *
 * Ownership: belongs to the code that received the request, and is valid during the call. Any thread.
 */
#ifndef CROCKET_BROKER_ACCESS_CALLER_H
#define CROCKET_BROKER_ACCESS_CALLER_H

#include "broker/access/access.h"
#include "message/message.h"
#include "model/refusal.h"
#include "net/conn.h"

struct client_face; /* defined in client/client_face.h */

struct caller {
    struct net_ref conn;            /* connection of the sender; zero: code of this process */
    const struct net_address *peer; /* address of the sender; never NULL */
    const struct access_user *user; /* NULL: code of this process, which may do everything */
    /* Functions with which the broker can reach the client later; NULL: the client cannot be reached. */
    const struct client_face *face;
    /* Address of the client whose request another broker forwarded; NULL: not forwarded. */
    const struct msg_host *client;
    /* The sender may ask all brokers of the group for the same change, as tools of RocketMQ do: a change that was made
     * already is no error. */
    bool asks_each_broker;
    /* The client sends all its requests to one address, so the backend passes them to the replica group that they are for. */
    bool knows_no_routes;
    int32_t version; /* version of the client library, in RocketMQ's numbers */
    uint8_t language;
};

/* Checks a permission. Every function that serves a client's request begins with this call, so that no protocol can
 * bypass the check. permissions: one of them is sufficient. name null: all resources of the type, or this cluster. */
static inline bool caller_may(const struct caller *c, unsigned permissions, enum resource r, struct str name,
                              struct refusal *no)
{
    return c->user == NULL || access_may(c->user, c->peer, permissions, r, name, no);
}

/* Returns whether the caller has a permission, without refusing or logging anything. */
static inline bool caller_has(const struct caller *c, unsigned permissions, enum resource r, struct str name)
{
    struct refusal no;
    return c->user == NULL || access_lets(c->user, c->peer, permissions, r, name, &no);
}

#endif
