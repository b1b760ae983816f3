/*
 * Lists and cancels the delayed messages of a topic, for the commands and the console. A cancellation takes messages as a list has
 * named them, so it never touches one that was sent later. Memory, errors and threads as in client.h.
 */
#ifndef CROCKET_CLIENT_MESSAGE_DELAYED_H
#define CROCKET_CLIENT_MESSAGE_DELAYED_H

#include "client/client.h"
#include "model/delayed.h"

struct rmq_delayed {
    struct delayed_message *messages; /* by delayed_state_order, and then those that are due first */
    size_t count;
    int64_t total;      /* number of all that fit the query */
    int64_t cancelled;  /* of `total` */
    const char *missed; /* why there may be more than `total`; NULL: there are not */
};

/* A broker that is away or cannot tell makes the list incomplete, and is no error. */
int rmq_list_delayed(struct rmq_client *c, const struct delayed_query *query, struct rmq_delayed *out, struct err *err);
/* Cancels those with DELAYED_WAITS, and sets their states. Those of a broker that fails get DELAYED_UNKNOWN. */
int rmq_cancel_delayed(struct rmq_client *c, struct str topic, struct delayed_message *all, size_t count,
                       struct err *err);

#endif
