/* Structs and functions shared by the files of this folder, and used only on the event loop. */
#ifndef CROCKET_SDK_CORE_CORE_INT_H
#define CROCKET_SDK_CORE_CORE_INT_H

#include "base/map.h"
#include "os/thread.h"
#include "sdk/core/callbacks.h"
#include "sdk/core/core.h"
#include "sdk/core/routes.h"
#include "sdk/core/server.h"
#include <stdatomic.h>

enum { NAMES_MAX = 32 };

/* Connections to all brokers (all_brokers.c). */
struct all_brokers {
    size_t members; /* number of members that need them */
    struct net_timer timer;
    struct route_wait wait;
};

struct core {
    struct core_conf conf;
    struct net_loop *loop;
    struct thread thread;
    struct net_protocol protocol; /* protocol of the core's connections */
    struct callbacks callbacks;
    struct net_timer rest; /* makes the descriptor of core_fd readable if callbacks are left */
    atomic_int visitors;   /* number of threads in core_post and core_visit */
    atomic_int awaited;    /* see core_count_awaited */
    bool ending;           /* no more requests are sent */
    struct map servers;    /* struct server by address */
    struct map brokers;    /* struct core_broker by name */
    struct map topics;     /* struct core_topic by name; see routes.c */
    struct server *names[NAMES_MAX];
    size_t name_count, name_now; /* name_now: the name server that answered last */
    int64_t lost_ms;             /* time since which no name server has answered; 0: one answers */
    int64_t told_ms;             /* time when that was last logged; 0: it was not */
    struct list members;
    struct net_timer beat;
    struct net_timer soon; /* timer for one heartbeat of all members that have joined recently */
    char *reply_id;        /* client id that gets replies */
    bool wants_replies;
    struct all_brokers all_brokers;
};

/* ---- name servers (names.c) ---- */

int names_set(struct core *c, const char *list, struct err *err);

/* ---- brokers by name (routes.c) ---- */

struct core_broker *broker_named(struct core *c, struct str name); /* returns NULL when out of memory */

/* ---- static topics (static_topic.c) ---- */

/* Lists the queues of a static topic for sending and for reading, in the order of Java's clients. Returns -1 with
 * err. */
int static_topic_queues(struct core *c, struct arena *a, struct str topic, const struct topic_route *r,
                        struct route_place **out, size_t *count, struct err *err);

/* ---- heartbeats (members.c) ---- */

void members_start(struct core *c);
void members_stop(struct core *c);
/* Sends a heartbeat to all brokers soon. */
void members_changed(struct core *c);
void members_note_route(struct core *c, struct str topic);
/* Sends a heartbeat, the first request on a new connection. done NULL: the answer is ignored. */
void members_greet(struct server *s, rem_done_fn done);

/* ---- connections to all brokers (all_brokers.c) ---- */

void all_brokers_leave(struct core *c, const struct core_member *m); /* ends the effect of core_join_everywhere */

#endif
