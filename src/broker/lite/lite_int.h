/*
 * Internals of lite topics. Everything is protected by lite.lock, which is taken before the locks of offsets and
 * queues, and never while the store appends.
 */
#ifndef CROCKET_BROKER_LITE_LITE_INT_H
#define CROCKET_BROKER_LITE_LITE_INT_H

#include "base/due_wheel.h"
#include "base/list.h"
#include "base/map.h"
#include "broker/client/client_face.h"
#include "broker/lite/lite.h"
#include "broker/lite/lite_pop.h"
#include "broker/loop/broker_loop.h"
#include "broker/pop_records/pop_order.h"
#include <pthread.h>

enum { LITE_LOOP = 0 }; /* event loop that hears of arrivals in lite topics, and of ended invisible times */

struct lite {
    struct broker *b;
    pthread_mutex_t lock;
    struct map clients;           /* GROUP@ID -> struct lite_client */
    struct map topics;            /* queue name -> struct lite_topic */
    struct list renewals;         /* clients with subscriptions, by the time when these were renewed */
    struct list flights;          /* all struct lite_flight */
    size_t flight_count;          /* and their number */
    int64_t memory;               /* of this machine, in bytes */
    size_t subscriptions;         /* number of subscriptions that name a lite topic; those to all are not counted */
    struct list wildcard_clients; /* clients that subscribe to all lite topics of their parent */
    atomic_int waiting;           /* number of waiting pops */
    struct buf key;               /* scratch buffer for keys */
    atomic_bool any_wildcards;    /* wildcard_clients is not empty; read without the lock */
    bool ended;
    /* Timer on the first event loop, set to the next time when an invisible time ends; the task `arm` sets it. */
    struct net_task arm;
    struct net_timer timer;
    bool arming;
    int64_t alarm;          /* wall clock time for which the timer is set; INT64_MAX: it is not set */
    struct due_wheel wheel; /* flights by the end of their invisible time */
    struct list over;       /* flights whose invisible time has ended */
    /* Monotonic times when expired subscriptions and expired lite topics are removed next. */
    int64_t next_renewals, next_expiry;
};

/* A lite topic with subscribers or with popped messages that are not acknowledged. */
struct lite_topic {
    struct str queue; /* NUL-terminated */
    struct list links, flights;
    struct cq *watched; /* retained, as a new queue of that name would not report its messages; may be NULL */
};

struct lite_client {
    struct str id, group, parent; /* allocated in one block with the struct */
    struct client_ref to;
    int64_t renewed_ms, asked_ms, popped_ms; /* wall clock */
    struct list renewal;                     /* node in lite.renewals; empty: it has no subscriptions */
    struct list links, ready, pops;
    struct list of_wildcards; /* node in lite.wildcard_clients */
    size_t count;             /* number of links */
    atomic_int waiting;       /* number of pops */
    uint32_t round;
    bool wildcard;
};

/* A client's subscription to a lite topic. */
struct lite_link {
    struct list of_topic, of_client;
    /* Node in lite_client.ready, the list of lite topics that may have messages for the client; empty: not in that
     * list. */
    struct list ready;
    struct lite_client *client;
    struct lite_topic *topic;
    uint32_t round; /* value of lite_client.round when the client last sent a complete list with this lite topic */
};

/* Messages of a lite topic that a group has popped and not acknowledged. */
struct lite_flight {
    struct list of_topic, of_all;
    struct due_node timed; /* in lite.wheel until all these messages are visible again, then in lite.over */
    struct lite_topic *topic;
    struct pop_order order;
    int64_t log_end; /* when it began */
    struct str group;
    char text[];
};

/* ---- lite.c ---- */
struct lite_client *lite_client_find(struct lite *l, struct str group, struct str id);
/* Finds or creates the client. Returns NULL if out of memory. */
struct lite_client *lite_client_get(struct lite *l, struct str group, struct str id, struct str parent);
/* Frees the client if it has no subscriptions and no waiting pops any more. */
void lite_client_settle(struct lite *l, struct lite_client *c);
struct lite_topic *lite_topic_get(struct lite *l, struct str queue);
void lite_topic_settle(struct lite *l, struct lite_topic *t);
struct lite_link *lite_link_find(const struct lite_topic *t, const struct lite_client *c);
/* Finds or creates the client's subscription to a lite topic. Returns NULL if out of memory. */
struct lite_link *lite_link_get(struct lite *l, struct lite_client *c, struct str queue);
/* Releases the lock for a moment, so that event loops get it. Call in walks over many entries. */
void lite_let_others(struct lite *l);
void lite_link_end(struct lite *l, struct lite_link *k); /* ends a subscription, and calls lite_topic_settle */
void lite_client_renewed(struct lite *l, struct lite_client *c, int64_t now);
void lite_client_want_all(struct lite *l, struct lite_client *c); /* subscribes it to future lite topics */
void lite_client_leave(struct lite *l, struct lite_client *c);

struct lite_queue {
    struct lite_queue *next;
    struct str name;
};
/* Lists the queues of the parent's lite topics that have had messages, copied to the arena. parent null: lite topics of
 * all parents. */
struct lite_queue *lite_queues(struct broker *b, struct str parent, struct arena *a);

/* ---- lite_ready.c ---- */
/* Notifies the group's subscribers that the lite topic may have messages for them. group null: all subscribers. */
void lite_mark_ready(struct lite *l, struct lite_topic *t, struct str group);
/* Makes the store call lite_arrived for the next message in the queue. */
void lite_watch(struct lite *l, struct lite_topic *t);
/* Wakes the waiting pops of the client if a lite topic may have messages for it. */
void lite_wake(struct lite *l, struct lite_client *c);

/* ---- lite_flight.c ---- */
/* Returns whether its group was deleted since it began. Its acknowledgements would make a new group skip messages, so the
 * next two functions never return it. */
bool lite_flight_is_outdated(const struct lite *l, const struct lite_flight *f);
struct lite_flight *lite_flight_of(const struct lite *l, const struct lite_topic *t, struct str group);
struct lite_flight *lite_flight_get(struct lite *l, struct lite_topic *t, struct str group);
void lite_flight_end(struct lite *l, struct lite_flight *f); /* frees f, but not its lite topic */
/* Sets when the messages are visible again. INT64_MAX: that time has passed. */
void lite_flight_due(struct lite *l, struct lite_flight *f, int64_t due);
void lite_flights_init(struct lite *l);

/* ---- lite_leases.c ---- */
/* Adds the state of f to the grants of this round (grant/grant_log.h). */
void lite_flight_changed(struct broker_loop *bl, const struct lite_flight *f);

#endif
