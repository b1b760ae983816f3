/* A message that waits for its delivery time, as brokers list it for operators. Thread-safe. */
#ifndef CROCKET_MODEL_DELAYED_H
#define CROCKET_MODEL_DELAYED_H

#include "base/json/json.h"

enum delayed_state {
    DELAYED_WAITS,
    DELAYED_CANCELLED, /* it is never delivered */
    DELAYED_TOO_LATE,
    DELAYED_NOT_CANCELLABLE,
    DELAYED_UNKNOWN, /* a cancellation has failed, so it may be delivered or not */
    DELAYED_STATES
};

struct delayed_message {
    struct str broker; /* set by the client */
    int64_t offset;    /* in the broker's timer topic; -1: it waits elsewhere */
    struct str id, keys, tag;
    int64_t due_ms;
    enum delayed_state state;
    struct str why; /* it is not cancellable, or its state is unknown */
};

/* A message has to fit all members that are set. */
struct delayed_query {
    struct str topic, key, id;
    int32_t max;
};

enum { DELAYED_LIST_MAX = 10000, DELAYED_CANCEL_MAX = 64 }; /* messages in one request */

/* Compares for a list, which may be cut: first come the messages that can be cancelled, and last those that are. */
int delayed_state_order(enum delayed_state a, enum delayed_state b);
const char *delayed_state_name(enum delayed_state state);                              /* for JSON */
const char *delayed_state_text(enum delayed_state state);                              /* for people */
void delayed_write_all(struct jw *w, const struct delayed_message *all, size_t count); /* as the member "messages" */
/* Strings are views of the JSON. Without a state that this release knows, the message has DELAYED_UNKNOWN. */
struct delayed_message delayed_read(const struct json *json);

#endif
