/* A running server process. Main thread only. */
#ifndef CROCKET_CLI_SERVER_SERVER_RUN_INT_H
#define CROCKET_CLI_SERVER_SERVER_RUN_INT_H

#include "cli/server/conf/cluster.h"
#include "net/loop.h"
#include <signal.h>

struct server_process {
    struct server_conf *conf;
    struct net_pool pool;
    struct founders *founders;
    struct namesrv *namesrv;
    struct namesrv_face *namesrv_face;
    struct controller_face *controller;
    struct broker_server *broker;
    struct proxy *proxy;
    struct console *console; /* NULL if the console is disabled or its port is in use */
    /* metrics of a process without a broker; NULL if disabled, or if the broker exports them */
    struct role_metrics *metrics;
    struct cluster *cluster;         /* broker groups of --peers; NULL: a single broker */
    struct settings_sync *settings;  /* NULL without --peers */
    struct shard_peers *shard_peers; /* NULL without --peers */
    struct readiness_watch *readiness;
    struct broker_server *others[MACHINES_MAX]; /* brokers of the groups whose home is another machine */
    struct container *container;                /* NULL: no container */
    struct filtersrv **filtersrvs;
    int filtersrv_count;
};

/* A part of the server process, such as the broker. The parts start in the order of server_roles. */
struct role {
    unsigned bit; /* roles of the process (SERVER_BROKER ...) that need this part */
    /* Opens the ports, before the event loops run; may be NULL. */
    int (*create)(struct server_process *s, struct err *err);
    /* Starts the part, while the event loops run. May be NULL. */
    int (*start)(struct server_process *s, struct err *err);
};

extern const struct role server_roles[];
extern const size_t server_role_count;
/* server_roles_drain stops all parts in reverse order. The event loops must still run, so that a broker can unregister.
 * server_roles_free frees the parts after the event loops have ended. */
void server_roles_drain(struct server_process *s);
void server_roles_free(struct server_process *s);
void server_process_stop(struct server_process *s); /* does both, and ends the event loops between them */
int server_console_open(struct server_process *s, struct err *err);

/* Starts a broker that has a configuration of its own. leaves_memory: see struct broker_options. */
int server_broker_open(struct broker_server **out, struct server_conf *c, bool leaves_memory, struct err *err);

/* Returns the host under which the process connects to its own servers. */
const char *server_own_host(const struct server_conf *c);
unsigned server_loops(const struct server_conf *c);
/* Describes from where clients can connect to a server. listen, advertised: hosts without port. */
const char *server_who_connects(const char *listen, const char *advertised);
/* Prints the roles with their addresses, and "ready". */
void server_screen(const struct server_process *s);
/* Prints the addresses of an ephemeral server instead, as one line of JSON. Returns -1 if nobody can read them. */
int server_screen_json(const struct server_process *s, struct err *err);

/* Finds the numbers of the machines of --peers, and waits for the others if this one is new. Fails with ECANCELED when one of
 * the blocked signals `ends` arrives (machine_wait.c). */
int machine_await_number(struct server_process *s, const sigset_t *ends, struct err *err);
/* Call it when the machine has its number, before its servers are created (understood_peers.c). */
int understood_follow_peers(struct server_conf *c, struct err *err);
/* Fails if ports that the server needs are in use, with all of them in the message (taken_ports.c). */
int taken_ports_check(const struct server_conf *c, struct err *err);
/* Closes files for other users of the machine that older releases and Java's servers left open to them
 * (older_files.c). */
void close_older_files(const struct server_conf *c);
/* Drops privileges that the server does not need, such as writing outside of the configured folders.
 * CROCKET_SANDBOX=off in the environment disables this. Call it before other threads start. */
void give_up_the_rest(const struct server_conf *c);
/* Fails if new controllers, which have no state yet, would be the majority of their group while an existing controller
 * does not have them in its list. They would then elect a leader without the group's state. */
int new_controller_check(const struct controller_conf *c, struct err *err);
/* Call them before a store is opened (legacy_stores.c). */
int legacy_broker_store(const struct broker_conf *b, const struct store_conf *s, struct err *err);
int legacy_controller_store(const struct server_conf *c, struct err *err);

#endif
