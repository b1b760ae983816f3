/* The pinned queues of an ordered topic, as name servers store them: "broker-a:4;broker-b:4". The order of the entries decides
 * which queue a key has. Results are in the arena, and null when out of memory. Thread-safe. */
#ifndef CROCKET_MODEL_PINNED_LIST_H
#define CROCKET_MODEL_PINNED_LIST_H

#include "base/arena.h"

/* Namespaces of a name server's table: the lists, and those that topics had at their last deletion, for a restore. */
#define ORDER_NAMESPACE         "ORDER_TOPIC_CONFIG"
#define DELETED_ORDER_NAMESPACE "DELETED_ORDER_TOPIC_CONFIG"

/* Returns the list in the order of `like` if that has the same brokers. Otherwise it is sorted by their names, as clients sort
 * a route without a list. */
struct str pinned_ordered(struct arena *a, struct str list, struct str like);

#endif
