/*
 * How a producer learns that its message is at risk (broker/ha/unconfirmed.h). Crocket's own clients and servers get the
 * status with REM_AT_RISK, since released ones derive their results from it. The server that responds to any other client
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
/* Adds the fields for a message at risk. Returns whether its status can reach the application. */
bool at_risk_mark(struct rem_frame *response, const struct rem_token *t, struct producer_traits producer);
void at_risk_refuse(const struct rem_token *t);
/* Responds with the response of another server, to any request. */
void face_pass_response(const struct rem_token *t, struct producer_traits producer, const struct rem_command *response);

#endif
