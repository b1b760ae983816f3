/*
 * The rules that give the machines of --peers their numbers (decision 26). A machine with a controller's log keeps the number
 * of that log, at any address. One without a log takes the number that the others leave it, and waits while that is open.
 * The numbers of other machines are only a first guess, which controllers correct (controller/machine.h).
 *
 * No I/O.
 */
#ifndef CROCKET_CLI_SERVER_MACHINE_NUMBERS_H
#define CROCKET_CLI_SERVER_MACHINE_NUMBERS_H

#include "cli/server/machines.h"
#include "model/machine_state.h"

/* What another machine of the list has responded. */
struct machine_response {
    bool responds; /* false also for a machine of another cluster, and for this one */
    enum machine_phase phase;
    int number; /* its own; NO_NUMBER: it does not say */
    int64_t cluster_id;
    bool has_leader;
    struct machines table; /* the numbers of all machines, as it has them */
};

struct machine_evidence {
    int number;                                      /* of the controller's log on this disk, or NO_NUMBER */
    struct machines saved;                           /* the table of the last run */
    struct machine_response responses[MACHINES_MAX]; /* in the order of the list */
};

enum numbering {
    NUMBER_KEPT,
    NUMBER_GIVEN,
    NUMBER_GIVEN_BY_MINORITY, /* all others of the list respond, and most of them have no log */
    NUMBER_TAKEN, /* the cluster runs with another machine under this one's number, so it has been given another */
    NUMBER_WAITS_FOR_OTHERS,
    NUMBER_WAITS_FOR_MAJORITY, /* the cluster exists, but too few of its machines respond to know its whole state */
};

/* Sets the number of each machine in m, which is sorted by address. *cluster_id: of the machines that it goes by, or 0. */
enum numbering machines_assign(struct machines *m, const struct machine_evidence *e, int64_t *cluster_id);

#endif
