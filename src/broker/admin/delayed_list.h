/* Lists the messages of a topic that wait for their delivery time, in the timer or for a delay level. May block. */
#ifndef CROCKET_BROKER_ADMIN_DELAYED_LIST_H
#define CROCKET_BROKER_ADMIN_DELAYED_LIST_H

#include "base/arena.h"
#include "broker/access/caller.h"
#include "model/delayed.h"

struct broker;

struct delayed_list {
    struct delayed_message *messages; /* by delayed_state_order and then by time, in the arena */
    size_t count;
    int64_t total;     /* number of all that fit the query */
    int64_t cancelled; /* of `total` */
    bool is_cut;       /* too many wait to read them all, so `total` is too low */
};

/* Cancelled and recalled messages are listed only for a query with a key or an id. */
bool delayed_list(struct broker *b, const struct caller *c, const struct delayed_query *query, struct arena *a,
                  struct delayed_list *out, struct refusal *no);

#endif
