/*
 * Who may copy the log. The replication protocol has no signatures, so a replica asks for a ticket over its signed
 * connection to the broker's port, and begins with it at the replication port. A ticket opens that port once.
 *
 * Threads: any.
 */
#ifndef CROCKET_BROKER_ACCESS_TICKETS_H
#define CROCKET_BROKER_ACCESS_TICKETS_H

#include "broker/access/access.h"

enum { TICKET_SIZE = 16 };

/* Makes a ticket for a super user who has signed with a nonce. */
bool ticket_give(struct access *a, const struct access_proof *p, uint8_t out[TICKET_SIZE], struct refusal *no);
/* Checks whether a replica may copy the log: with users it needs a ticket, unless it is a legacy server. ticket: NULL if
 * it has none. Returns -1 if refused, with the reason in err. */
int ticket_check(struct access *a, const struct net_address *from, const uint8_t *ticket, struct err *err);

#endif
