/* Crocket's flags in the header of a send. They tell a master that the producer cannot take a late status for a success. */
#ifndef CROCKET_WIRE_REMOTING_SEND_FLAGS_H
#define CROCKET_WIRE_REMOTING_SEND_FLAGS_H

#include "wire/remoting/codes.h"
#include <stdbool.h>
#include <stdint.h>

static inline bool rem_is_send(int32_t code)
{
    return code == REQ_SEND_MESSAGE || code == REQ_SEND_MESSAGE_V2 || code == REQ_SEND_BATCH_MESSAGE;
}

enum {
    SEND_FAILS_AT_RISK = 1 << 10, /* the server that forwards it turns REM_AT_RISK into an error */
    SEND_SHORT_TIMEOUT = 1 << 11, /* the producer waits for SEND_SHORT_TIMEOUT_MS at most */
    SEND_SHORT_TIMEOUT_MS = 3000,
};

/* Header field beside REM_AT_RISK: that time is over. The producer reports a timeout, even if its own timer is later. */
#define SEND_TIMED_OUT "timedOut"

#endif
