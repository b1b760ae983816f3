/*
 * The pinned list of an ordered topic, as name servers store it: "broker-a:4;broker-b:4". Producers number the queues in the
 * order of the list, and choose one by the hash of a key. A change of the brokers, their order or their queues therefore
 * moves keys.
 *
 * pinned_next is the only parser of the list, and pinned_apply computes every change. Thread-safe.
 */
#ifndef CROCKET_MODEL_PINNED_LIST_H
#define CROCKET_MODEL_PINNED_LIST_H

#include "base/arena.h"

/* Namespaces of a name server's table: the lists, and those that topics had at their last deletion, for a restore. */
#define ORDER_NAMESPACE         "ORDER_TOPIC_CONFIG"
#define DELETED_ORDER_NAMESPACE "DELETED_ORDER_TOPIC_CONFIG"

struct pinned_entry {
    struct str broker;
    int32_t queues;  /* 0 also if the entry has no valid number, since producers then ignore it */
    struct str text; /* the whole entry */
};

/* Takes the next entry from *rest. Returns false at the end. */
bool pinned_next(struct str *rest, struct pinned_entry *out);
size_t pinned_count(struct str list);                         /* of its entries */
int32_t pinned_queues_of(struct str list, struct str broker); /* 0: the broker is not in the list */

enum pinned_event_kind {
    PINNED_SET,    /* `list` replaces the list; an empty one removes it */
    PINNED_UPDATE, /* the same, but the old order stays if the brokers are the same; otherwise they are sorted */
    PINNED_SORT,   /* by name, as clients sort a route without a list */
    PINNED_RESIZE, /* `broker` has `queues` now, if it is in the list */
    PINNED_ADD,    /* the same, and a broker that the list lacks is inserted by its name */
    PINNED_APPEND, /* `broker` with `queues` becomes the last entry */
    PINNED_REMOVE, /* `broker` leaves the list */
    PINNED_GATHER, /* after `scale`, `broker` accepts all `queues` and forwards them, so each key keeps its number */
};

struct pinned_event {
    enum pinned_event_kind kind;
    struct str broker;
    int32_t queues;
    struct str list;
};
#define PINNED_EVENT(...) (&(struct pinned_event){__VA_ARGS__})

struct pinned_change {
    struct str list; /* in the arena, with a zero byte at its end; null if memory has run out */
    bool moves_keys; /* some key gets another queue than with the old list. The first list of a topic moves none */
};

struct pinned_change pinned_apply(struct arena *a, struct str old, const struct pinned_event *e);

/* The warning for moves_keys. Its arguments are the topic, the old list and the new one. */
#define PINNED_MOVES_KEYS                                                                                              \
    "the pinned list of topic %.*s changes from \"%.*s\" to \"%.*s\", so keys move to other queues"

#endif
