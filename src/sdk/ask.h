/*
 * Blocking requests: to the master of a broker, to a server, or to the name servers. They are repeated until an answer
 * arrives or the timeout ends, so they must be safe to repeat.
 *
 * Threads: any but the event loop.
 */
#ifndef CROCKET_SDK_ASK_H
#define CROCKET_SDK_ASK_H

#include "base/arena.h"
#include "sdk/core/core.h"
#include "sdk/core/server.h"
#include "sdk/error.h"

struct ask {
    struct core *core;
    /* Destination of the request: `queue` or `address`; if both are NULL, the name servers. */
    const crocket_queue *queue; /* queue whose master gets the request */
    const char *address;
    const char *topic; /* for the name servers, as in names_ask */
    int64_t timeout_ms;
    /* Reads a successful answer, on the event loop. Returns false if the answer is not valid. May be NULL. */
    bool (*take)(void *arg, const struct rem_command *answer);
    void *arg;
};

/* Sends the request q, and waits for a valid answer. Returns false with err if there is none. */
bool ask_blocking(const struct ask *a, const struct question *q, const crocket_error **err);
bool ask_take_offset(void *offset, const struct rem_command *answer); /* a `take` for an int64_t */

struct master {
    struct str name;
    const char *address;
};

struct masters {
    struct arena arena; /* the caller frees it, also after a failure */
    struct master *items;
    size_t count;
};

/* Lists the masters that the name servers know. Returns false with err if there is none. */
bool ask_masters(struct core *c, int64_t timeout_ms, struct masters *out, const crocket_error **err);

/* ---- queues and offsets, on open connections ---- */

/* Do the same as crocket_queues and crocket_find_offset, but on the connections of core c: if the client's settings
 * have changed, new connections may lead to another cluster. */
size_t ask_topic_queues(struct core *c, int64_t timeout_ms, const char *topic, enum crocket_use use,
                        const crocket_queue **queues, size_t max, const crocket_error **err);
int64_t ask_offset(struct core *c, int64_t timeout_ms, const crocket_queue *queue, int64_t time_ms,
                   const crocket_error **err);

#endif
