/*
 * Forwards a client's Remoting request as it is, with its signature, to the broker that the backend names, and passes the
 * response back. Clients ask for routes only every 30 s, so they keep sending to a former master, or to the former broker
 * of a queue.
 *
 * Threads: that of the request's handler. If a function returns true, the request is answered, now or later.
 */
#ifndef CROCKET_SERVE_REMOTING_RELAY_H
#define CROCKET_SERVE_REMOTING_RELAY_H

#include "serve/backend/forward.h"
#include "wire/remoting/server.h"

struct broker;

/* Returns false if this broker has to serve the request. */
bool relay_to_master(struct backend *be, struct rem_request *rq);
/* Forwards a pull or a request for the members, if the group's hand-overs need that (handover_is_masters). topic: of a pull
 * whose subscription only this broker may know; otherwise null. */
bool relay_for_handover(struct backend *be, struct broker *b, struct rem_request *rq, struct str group,
                        struct str topic);
/* Forwards a request that a service has refused with OWNER_BROKER; returns false for other refusals. One that was already
 * forwarded is refused with the name of the owner. type, expression: as in struct forward_note. */
bool relay_to_owner(struct backend *be, struct rem_request *rq, const struct refusal *no, struct str type,
                    struct str expression);

static inline bool is_forwarded(const struct rem_request *rq)
{
    return rq->cmd->flag & FORWARDED_FLAG;
}

/* Returns the address of the client whose request another broker has forwarded; NULL if there is none. */
const struct msg_host *forwarded_client(struct rem_request *rq, const struct access *a);

#endif
