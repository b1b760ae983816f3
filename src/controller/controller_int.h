/* What the files of the controller share. Not for other modules. */
#ifndef CROCKET_CONTROLLER_CONTROLLER_INT_H
#define CROCKET_CONTROLLER_CONTROLLER_INT_H

#include "base/list.h"
#include "controller/controller.h"
#include "controller/machine.h"
#include "net/trusted.h"
#include "os/fs.h"
#include "raft/group.h"

struct request_queue {
    struct waiting_request *open; /* the request whose change waits for its commit */
    struct list waiting;          /* the requests behind it */
    struct list deferred;         /* those that wait for a heartbeat (decision.awaits_heartbeat) */
};

struct machine_part {
    bool is_set; /* the controller runs with --peers */
    struct controller_machine user;
    int64_t heard_ms[RAFT_GROUP_MAX]; /* last message of each controller from its present address; 0: none */
    bool is_saved;                    /* MEMBERS_FILE has the present addresses */
    int64_t next_ms;
    int64_t all_follow_ms; /* since when this controller leads, and all others follow it; 0: they do not */
};

struct controller {
    struct controller_conf conf;
    struct administration administration;
    struct controller_peers peers;
    struct controller_link link;
    struct raft_group *group;
    char dir[FS_PATH_SIZE]; /* of its log */
    _Atomic int64_t cluster_id;
    bool id_is_unsaved;
    struct replica_sets replicas;
    struct live live;
    struct map calm;   /* for calm_ms: since when each broker name has had the same master and in-sync set */
    struct map asides; /* latencies of the brokers in each group: struct aside by broker name */
    bool leads, stopping;
    int64_t next_scan_ms;
    struct request_queue queue;
    struct machine_part machine;
};

struct controller_view controller_view(const struct controller *c);
/* Takes a committed id, that of an event or of another member, unless it has one. */
void adopt_cluster_id(struct controller *c, int64_t id);

/* ---- machine.c ---- */

void machine_upkeep(struct controller *c); /* call after each tick and message */

/* ---- request_queue.c ---- */

void queue_init(struct controller *c);
/* Decides the request now, or after those before it. Returns false when out of memory; `answer` is not called then. */
bool queue_add(struct controller *c, const struct controller_request *rq, controller_answer answer, void *arg);
/* Decides the deferred requests again. name, id: the broker that has just sent a heartbeat, if any. */
void queue_resume(struct controller *c, struct str name, int64_t id);
void queue_committed(struct controller *c);    /* call when an event has been applied */
void queue_role_changed(struct controller *c); /* call when this controller begins or ends to lead */
void queue_end(struct controller *c);          /* refuses all requests */

#endif
