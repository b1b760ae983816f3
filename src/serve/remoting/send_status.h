/*
 * How a producer learns that its message is at risk (broker/ha/unconfirmed.h). Crocket's own clients and servers get the
 * status with REM_AT_RISK, since they need the message's place, for example to roll a transaction back. The server that responds to any other client
 * turns that into an error.
 */
#ifndef CROCKET_SERVE_REMOTING_SEND_STATUS_H
#define CROCKET_SERVE_REMOTING_SEND_STATUS_H

#include "wire/remoting/server.h"

struct producer_traits {
    bool gets_error; /* from this server */
    int32_t flags;   /* wire/remoting/send_flags.h, for the next one */
};

struct producer_traits producer_traits_of(const struct rem_command *request); /* zero unless it is a send */
/* Adds the field that says what the status of an unconfirmed send means. Returns whether it can reach the application. */
bool status_mark(struct rem_frame *response, bool is_at_risk, struct producer_traits producer);
void at_risk_refuse(const struct rem_token *t);
/* Responds with the response of another server, to any request. */
void face_pass_response(const struct rem_token *t, struct producer_traits producer, const struct rem_command *response);

#endif
