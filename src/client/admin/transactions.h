/* Calls with which an operator sees and decides open transactions. Results are in the client's arena. */
#ifndef CROCKET_CLIENT_ADMIN_TRANSACTIONS_H
#define CROCKET_CLIENT_ADMIN_TRANSACTIONS_H

#include "client/client.h"
#include "message/transaction.h"

struct rmq_transactions {
    struct open_transaction *items;
    size_t count;
    bool more; /* the broker has more than it lists in one response */
};

/* Lists the open transactions of a master. topic, id: only those that have it; null: all. */
int rmq_open_transactions(struct rmq_client *c, const char *address, struct str topic, struct str id,
                          struct rmq_transactions *out, struct err *err);
/* Commits or rolls back a listed transaction, as the response to a check does. Success means that the decision is as safe
 * as a sent message. */
int rmq_decide_transaction(struct rmq_client *c, const char *address, const struct open_transaction *t, bool commits,
                           struct err *err);

#endif
