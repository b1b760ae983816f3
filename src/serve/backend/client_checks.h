/*
 * Checks of what clients name and send, which Remoting's clients make themselves. The rules and texts are those of
 * RocketMQ's proxy. A check that fails returns false with REFUSED_INVALID_PARAMETER, and an enum fault as the detail.
 *
 * Thread-safe.
 */
#ifndef CROCKET_SERVE_BACKEND_CLIENT_CHECKS_H
#define CROCKET_SERVE_BACKEND_CLIENT_CHECKS_H

#include "serve/backend/backend.h"

enum fault {
    FAULT_TOPIC = 1,
    FAULT_GROUP,
    FAULT_INVISIBLE_TIME,
    FAULT_BODY_EMPTY,
    FAULT_BODY_SIZE,
    FAULT_PROPERTY,
    FAULT_PROPERTIES_SIZE,
    FAULT_TAG,
    FAULT_KEY,
    FAULT_DELIVERY_TIME,
    FAULT_MESSAGE_GROUP,
};

/* Returns "NAMESPACE%NAME" as in Remoting, allocated in the arena; the name itself if there is no namespace. */
struct str name_in_space(struct arena *a, struct str space, struct str name);
bool check_topic_name(const struct backend *be, struct str space, struct str name, struct refusal *no);
bool check_group_name(struct str space, struct str name, struct refusal *no);
bool check_invisible_ms(const struct backend *be, int64_t ms, int64_t min_ms, struct refusal *no);
bool check_body(const struct backend *be, struct str body, struct refusal *no);

/* Appends the properties of a message in their stored form. Call the functions in this order. */
struct draft {
    const struct backend *backend;
    struct buf *out;
    size_t count, bytes; /* of what the user has chosen so far */
};
bool draft_property(struct draft *d, struct str name, struct str value, struct refusal *no);
bool draft_tag_and_keys(struct draft *d, struct str tag, const struct str *keys, size_t n, struct refusal *no);
bool draft_delivery_time(struct draft *d, int64_t at_ms, struct refusal *no);
bool draft_message_group(struct draft *d, struct str group, struct refusal *no);

#endif
