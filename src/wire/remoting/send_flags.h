/* Crocket's flags in the header of a send. They tell a server what the producer understands. */
#ifndef CROCKET_WIRE_REMOTING_SEND_FLAGS_H
#define CROCKET_WIRE_REMOTING_SEND_FLAGS_H

#include "wire/remoting/codes.h"
#include "wire/remoting/command.h"
#include <stdbool.h>
#include <stdint.h>

static inline bool rem_is_send(int32_t code)
{
    return code == REQ_SEND_MESSAGE || code == REQ_SEND_MESSAGE_V2 || code == REQ_SEND_BATCH_MESSAGE;
}

enum {
    SEND_FAILS_AT_RISK = 1 << 10, /* the client, or the server that forwards it, turns REM_AT_RISK into an error */
    /* Never reuse 1 << 11: the clients and servers of 0.5.0 and 0.6.0 set it in their sends, for a short timeout. */
    SEND_PROGRESS = 1 << 12, /* a server that forwards the send may report progress (progress.h) */
};

/* Header field in a proxy's error: the broker has let the send time out, so that wait was not for a link. */
#define SEND_WAS_UNANSWERED "wasUnanswered"

/* Header field in a response with a status: failUnconfirmedSends is false, so the application gets that status. */
#define SEND_KEEPS_STATUS "keepsStatus"

/* Returns whether a response says that the message is stored, and yet the send has to fail. That includes the statuses of
 * RocketMQ's broker. */
static inline bool rem_is_unconfirmed(const struct rem_command *response)
{
    return rem_send_status(response->code) > 0 && rem_ext(response, SEND_KEEPS_STATUS).len == 0;
}

#endif
