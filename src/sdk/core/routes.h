/*
 * Routes: where the queues of topics are. A route is requested when a topic is first used, renewed while it is used,
 * and requested at once after a failure.
 *
 * Ownership: a route does not change; route_keep and route_drop count its users. Brokers belong to the core. Threads:
 * the event loop.
 */
#ifndef CROCKET_SDK_CORE_ROUTES_H
#define CROCKET_SDK_CORE_ROUTES_H

#include "model/route.h"
#include "net/loop.h"
#include "sdk/error.h"
#include "sdk/queue.h"

struct core;
struct server;
struct core_topic;

/* The broker group with one broker name: a master and its slaves. */
struct core_broker {
    char *name;
    char *cluster; /* NULL until a route has named it */
    int routes;    /* number of routes that have this broker */
    struct broker_place {
        int64_t id; /* broker id; 0 is the master */
        struct server *server;
    } * at;
    size_t count;
    bool master_is_replaced; /* a former slave has id 0, and the former master is not back */
};
/* Returns the broker's server with that id; NULL if there is none now. */
struct server *broker_server(const struct core_broker *b, int64_t id);
/* Returns the broker that the server belongs to, or NULL. */
const struct core_broker *broker_of(const struct server *s);
/* Returns the broker group with this name, or NULL if no route has contained it so far. */
const struct core_broker *broker_find(struct core *c, struct str name);

/* Returns the broker that has the queue now; NULL if unknown. */
const struct core_broker *broker_with(struct core *c, const crocket_queue *queue);

struct route_place {
    const crocket_queue *queue;
    const struct core_broker *broker;
};
struct route {
    int users;
    struct core_topic *topic;
    struct route_place *to, *from; /* queues for sending and for reading, in the order of Java's clients */
    struct route_place *by_key;    /* `to`, and the queues of brokers that have no master at the moment */
    size_t to_count, from_count, by_key_count;
    struct core_broker **brokers; /* all brokers in the route, also those without a queue */
    size_t broker_count;
    bool is_new; /* the topic does not exist: the first send creates it */
    bool is_stream;
};

/* Returns the topic's route; NULL if it is not known yet. It is valid until the caller returns to the event loop, or
 * longer with route_keep. */
struct route *route_now(struct core *c, struct str topic);

bool route_has_broker(const struct route *r, const struct core_broker *b);
/* Returns the route by which sharding keys choose: r, or an earlier one with brokers that are absent (absence.h). */
struct route *route_for_keys(struct route *r);

/* The sustained load of a topic: see producer/runs.h. */
struct route_runs {
    int64_t crowded_us; /* when many messages were in flight last; 0: there is no such load */
    int64_t sent, most_in_flight;
    int64_t given; /* messages of the current run */
};
/* What the producers of a core share about a topic. */
struct route_sending {
    uint32_t turn;         /* number of the next queue, round-robin */
    unsigned stored_alone; /* the kinds of messages that were stored since the route has changed: see producer/pack.c */
    struct route_runs runs;
    int64_t keys_apart_until_us; /* until then, different sharding keys do not share a request */
    bool is_stream;              /* as in the newest route: see producer/stream.h */
    int64_t plain_until_us;      /* until then, a stream topic gets no batches */
};
/* The result is valid until the core ends. */
struct route_sending *route_sending(const struct route *r);

/* A caller that waits for a route. Has to be zeroed before the first use. */
struct route_wait {
    struct list node;
    struct core_topic *topic; /* topic whose route the caller waits for; NULL: none */
    struct net_timer limit;
    /* End of the wait (monotonic). Until then, requests that fail are repeated. */
    int64_t until_ms;
    /* Receives the route; r is NULL if there is none, with the reason in why. */
    void (*fn)(struct route_wait *w, struct route *r, const crocket_error *why);
};
/* Calls w->fn when the route is known, or when w->until_ms has passed; perhaps before this returns. */
void route_wait(struct core *c, struct str topic, struct route_wait *w);
void route_wait_no_more(struct route_wait *w);
/* Requests a topic's route again, because one of its brokers did not answer or refused. As long as the route does not
 * change, repeated calls have an effect less and less often. Accepts NULL. */
void route_doubt(struct route *r);

struct route *route_keep(struct route *r);
void route_drop(struct route *r); /* accepts NULL */

void topic_free(void *topic);
void core_broker_free(void *broker);

#endif
