/*
 * Restarts machines one after the other, each after its masters have moved away, for rollingRestart, addMachine and
 * removeMachine. Main thread only; the functions block.
 */
#ifndef CROCKET_ADMIN_MACHINES_H
#define CROCKET_ADMIN_MACHINES_H

#include "admin/admin_int.h"
#include "base/list.h"

struct machines_restart;
/* Check or step that is repeated until it returns 0. m->poll is a new client each time, as servers may have
 * restarted. */
typedef int machines_fn(struct machines_restart *m, struct str host, struct err *err);

/* State of a restart of several machines, and functions that the command provides. The command has this struct in one
 * of its own, which the functions get with LIST_ENTRY. */
struct machines_restart {
    struct admin *a;
    struct rmq_client poll;
    machines_fn *are_well; /* returns 0 if all machines except `host` are in sync; may update `groups` */
    machines_fn *needs_it; /* returns ROLLING_READY if the machine has to restart, or ROLLING_AGAIN to skip it */
    machines_fn *is_back;  /* returns 0 when the machine has restarted and is in sync */
    bool (*is_futile)(struct machines_restart *m, struct str host); /* ends the wait for clients; may be NULL */
    struct str *groups;      /* broker groups whose masters are moved away from a machine before it restarts */
    const struct str *hosts; /* machines to restart */
    size_t group_count, host_count, at;
    const char *peers; /* new list of machines for the option --peers; NULL: the list does not change */
    int32_t clients_s, back_s;
    int moved;          /* number of masters that were moved away from the machine that restarts next */
    struct str drained; /* the last machine that was taken out of the SDKs' lists */
    bool was_listed;
    int64_t routes_known_ms; /* monotonic time since which clients avoid it; 0: not yet */
};

/* Reads the options -w (time for clients to update their routes) and -t (time for a restart). */
int machines_begin(struct machines_restart *m, struct admin *a, struct err *err);
int machines_wait(struct machines_restart *m, int64_t seconds, machines_fn *ready, struct str host, struct err *err);
/* Waits like machines_wait until `ready` returns 0, but only as long as a cluster needs to elect new leaders after a
 * machine has failed. */
int machines_settle(struct machines_restart *m, machines_fn *ready, struct str host, struct err *err);
/* Takes a machine out of the SDKs' lists, and waits until clients know the new routes and have finished the messages that it
 * renews. Returns false if there was nothing to wait for. */
bool machines_await_clients(struct machines_restart *m, struct str host, bool has_moved_masters);
/* Moves all masters away from a machine, and waits until clients know the new routes. */
int machines_free(struct machines_restart *m, struct str host, struct err *err);
int machines_restart(struct machines_restart *m, struct err *err);
/* Runs an operator's shell command for a machine, for which {} stands. */
int machines_run(struct machines_restart *m, const char *command, struct str host, struct err *err);

/* ---- restart_checks.c ---- */

/* Fails if a server would not start again, or --check fails. brokers: all on these machines, "a:1;b:2". */
int restart_checks(struct machines_restart *m, struct str brokers, struct err *err);

/* ---- machine_drain.c ---- */

int machine_drain(struct admin *a, struct err *err); /* implements switchMaster -m */

/* ---- machine_gone.c: removes dead brokers from the tables of controllers and name servers ---- */

enum forget {
    FORGET_ALL,      /* entries of all brokers that are not running */
    FORGET_REPLACED, /* entries of brokers that run again with an empty directory, under a new id */
};

/* Removes brokers on a host (null string: on all hosts) from controllers. Refuses to remove a broker
 * if messages would be lost. */
int forget_brokers(struct admin *a, struct rmq_client *client, struct str host, enum forget which, size_t *forgotten,
                   struct err *err);
/* The same for these name servers, and also for all brokers of `group`, which may be null. */
int forget_at_namesrvs(struct admin *a, struct str namesrvs, struct str host, struct str group, size_t *forgotten,
                       struct err *err);

#endif
