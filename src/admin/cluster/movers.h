/*
 * Runs one step of a move (moves.h) for several topics at a time, each on a thread with a client of its own. Topics are
 * independent of each other, and a step mostly waits for replicas and name servers. Call it from the main thread.
 */
#ifndef CROCKET_ADMIN_CLUSTER_MOVERS_H
#define CROCKET_ADMIN_CLUSTER_MOVERS_H

#include "admin/admin_int.h"
#include "client/admin/scale/scale.h"
#include "os/thread.h"

enum { MOVERS_MAX = 4 };

typedef int move_step_fn(struct rmq_client *c, struct rmq_scale *s, struct err *err);

struct mover {
    struct rmq_scale *topic; /* set by the caller */
    int rc;                  /* the result of the step, with err */
    struct err err;

    move_step_fn *step;
    struct rmq_client client; /* the topic keeps pointers into its arena */
    struct rmq_change change;
    struct thread thread;
};

/* Returns when all steps have ended. Signals are blocked meanwhile, as the queues of an ordered topic refuse messages
 * between the requests of a step. */
void movers_run(struct admin *a, struct mover *all, size_t count, move_step_fn *step);
/* Call it when their topics are no longer used. They can run again afterwards. */
void movers_free(struct mover all[MOVERS_MAX]);

#endif
