/*
 * Calculates how many machines a load needs, and their utilization. Each machine is the master of one broker group, and
 * has replicas of other groups from other zones, according to the number of copies of each message. Thread-safe.
 */
#ifndef CROCKET_CLI_PLAN_SIZING_H
#define CROCKET_CLI_PLAN_SIZING_H

#include "cli/plan/figures.h"

enum machine_limit {
    BY_PROCESSOR,
    BY_NETWORK_IN,
    BY_NETWORK_OUT,
    BY_DISK_WRITES,
    BY_DISK_SPACE,
    BY_QUEUES,
    BY_APPEND_LOCK,
    LIMITS
};

struct sizing {
    double machines, per_zone;
    double shards;        /* lists of --peers, with one machine for each copy; 0: they cannot build this cluster */
    double messages;      /* messages per second at the peak */
    double machines_left; /* number of machines after the loss of the largest zone; 0: there is only one zone */
    int copies_left;      /* number of copies of each message that are left at least after the loss of a zone */
    enum machine_limit decides; /* resource that needs the most machines */
    struct limit_use {
        double limit;     /* capacity of one machine */
        double used;      /* load of one machine at the peak */
        double used_lost; /* load of one machine while a zone is lost */
        double machines;  /* machines that the load on this resource needs */
    } limits[LIMITS];
};

extern const struct limit_row {
    const char *name, *json;
    enum amount_kind kind;
} limit_rows[LIMITS];

/* Calculates the number of machines for the load. If the figure MACHINES is given and MESSAGES is not, calculates how
 * many messages the machines can handle, and sets MESSAGES. */
void sizing_make(struct sizing *s, struct figures *f);

#endif
