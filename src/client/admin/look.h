/*
 * Queries all servers of a cluster in parallel, so that a silent machine costs one timeout, not one for each of its
 * servers. Each query is a "look". Ownership: looks_free releases what looks_add created.
 * Threads: all calls from one thread that may block; the looks run on threads of their own between looks_begin and
 * looks_end.
 */
#ifndef CROCKET_CLIENT_ADMIN_LOOK_H
#define CROCKET_CLIENT_ADMIN_LOOK_H

#include "client/admin/broker.h"
#include "client/admin/controller.h"
#include "client/admin/offset.h"
#include "model/gone_broker.h"
#include "os/thread.h"
#include <stdatomic.h>

#define CLOCK_UNKNOWN INT64_MIN

/* A query of one server, with its answer, which is allocated in `client`. */
struct look {
    struct rmq_client client;
    const char *address;
    struct str name;  /* broker name */
    int64_t id;       /* broker id; 0: master */
    struct err err;   /* code 0: the server answered */
    atomic_bool done; /* until this is set, only the query's thread may use the members below */

    struct cluster_info cluster;         /* from a name server: brokers */
    struct gone_brokers gone;            /* from a name server: brokers that ended without unregistering */
    struct kv_table state;               /* from a broker: runtime information */
    int64_t clock_ms;                    /* from a broker: how far its clock is ahead; CLOCK_UNKNOWN: it does not say */
    int64_t up_ms;                       /* from a broker: how long it has run; INT64_MAX: it does not say */
    struct str config;                   /* from a broker or controller; null view if only administrators may read it */
    struct rmq_ha_status ha;             /* from a master: state of its replicas */
    struct rmq_broker_progress progress; /* from a broker: progress of its consumer groups */
    struct rmq_controllers controllers;  /* from a controller: leader and members */
    int64_t expires_ms;                  /* when its certificate expires; INT64_MAX: it has none */
    bool connected;                      /* it has taken a connection */
    void *own;                           /* data of the caller's function (fn) */

    void (*fn)(struct look *l);
    struct thread thread;
};

struct looks {
    struct look *items;
    size_t count;
    int64_t begun_ms;
};

/* Functions for looks_begin that query one server: they send the requests with l->client and set l->err. */
void look_at_namesrv(struct look *l);
void look_at_broker(struct look *l);
void look_at_broker_health(struct look *l); /* the same, with the progress of rmq_broker_backlog */
void look_at_controller(struct look *l);

/* Adds a server to be queried. Call it before looks_begin. Earlier results may become invalid. Returns NULL if out of
 * memory. */
struct look *looks_add(struct looks *all, struct str address);
/* Adds all brokers of the cluster as servers to be queried; cluster NULL: of all clusters. Returns false if out of
 * memory. */
bool looks_add_brokers(struct looks *all, const struct cluster_info *info, const char *cluster);
/* Calls fn for all added servers in parallel, with the credentials of the client `as`. timeout_ms limits each
 * answer. */
void looks_begin(struct looks *all, const struct rmq_client *as, void (*fn)(struct look *l), int64_t timeout_ms);
/* Waits until all servers have answered, or until the missing answers take several times as long as the others. */
void looks_settle(struct looks *all);
/* Waits until each server has answered or its time limit is over. */
void looks_end(struct looks *all);
void looks_free(struct looks *all);
/* Returns the error if all servers refuse the user's requests; NULL if one answers, or fails for another reason. */
const struct err *looks_refused(const struct looks *all);

/* What a broker does as its disk fills up, according to its settings. Each level includes the ones before. */
enum look_disk {
    LOOK_DISK_HAS_ROOM,
    LOOK_DISK_EXPIRED, /* deletes expired messages at any hour */
    LOOK_DISK_OLDEST,  /* deletes messages before they expire, if configured */
    LOOK_DISK_REFUSES, /* refuses messages */
};
/* Returns what the broker does now because of its disk usage. *percent: usage of its fullest disk. */
enum look_disk look_disk(const struct look *broker, double *percent);

/* Returns whether fewer replicas are in sync than the master needs to accept messages. *needed and *in_sync include the
 * master. */
bool look_lacks_copies(const struct look *master, int64_t *needed, int64_t *in_sync);

#endif
