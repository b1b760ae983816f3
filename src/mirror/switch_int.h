/* Internals of a switch. Each move has a thread of its own while a step runs; all else happens on the caller's. */
#ifndef CROCKET_MIRROR_SWITCH_INT_H
#define CROCKET_MIRROR_SWITCH_INT_H

#include "mirror/mirror_int.h"
#include "mirror/switch.h"

/* The topics that a broker of the new home has together with one of the old home. */
struct region_move {
    struct switching *switching;
    struct mirror_side from, to;
    struct map moving, all; /* name -> struct topic_config * in the new home; all: also those that are there already */
    struct mirror_pair pair;
    bool from_java;
    bool unrelated;                /* the old home has other messages at the offsets of the copies */
    bool closed;                   /* the old home may have another role than HOME */
    bool drained;                  /* it refuses consumers, and their positions are handed over */
    int64_t drained_ms, closed_ms; /* monotonic times since which it refuses consumers, and producers */
    struct map stuck;              /* name -> char *: why a topic cannot be copied */
    struct map hidden;             /* name -> char *: starts of the queues that the topic no longer has */
};

struct switching {
    const struct mirror_switch *args;
    struct mirror_conf conf;
    struct rmq_client client; /* for the new home; its arena has the configurations */
    struct cluster_info cluster;
    struct region_move **moves;
    size_t count, cap;
    struct map moving;     /* names of the topics that move, on any broker */
    struct map blocked;    /* names of those that stay because of an obstacle */
    struct map left_out;   /* these, and the copies of deleted topics */
    struct buf unmirrored; /* the first names of the old home's other topics */
    struct err obstacle;   /* the first one */
    struct err *err;
};

#define EACH_MOVE(m, s)                                                                                                \
    for (size_t at_ = 0; at_ < (s)->count; at_++)                                                                      \
        for (struct region_move *m = (s)->moves[at_]; m; m = NULL)

/* Returns whether the old home can be closed. */
static inline bool move_closes(const struct region_move *m)
{
    return !m->pair.alone && !m->from_java && m->pair.topics.count;
}

/* ---- switch_plan.c ---- */

void switch_says(const struct switching *s, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Finds the topics that move, audits them, and leaves out those with an obstacle. Changes only their copies. */
int switch_plan(struct switching *s);
/* Leaves out the topics with an obstacle. Returns whether a forced switch has findings to confirm. */
bool switch_audit(struct switching *s);
/* Leaves a topic out on all brokers, and says why. */
void switch_block(struct switching *s, struct str topic, const char *format, ...) __attribute__((format(printf, 3, 4)));

/* ---- switch_steps.c: each may be repeated after an error ---- */

typedef int switch_step(struct region_move *m, struct err *err);
switch_step step_come_close, step_drain, step_look_again, step_close, step_copy_rest, step_copy_waiting,
    step_finish_pending, step_drain_closed, step_promote, step_demote, step_reopen;
/* Completes what an earlier switch has left undone, on the caller's thread. */
int switch_tidy(struct region_move *m, struct err *err);

#endif
