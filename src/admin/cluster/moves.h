/*
 * Moves topics between brokers while clients use them (client/admin/scale/scale.h), for the commands scale, drain and share,
 * and for those that add and remove a shard:
 *
 *   1. Print the plan: the queues of each broker before and after. --dry-run ends here.
 *   2. Make the new queues of all topics readable, and give clients some seconds to find them.
 *   3. Send new messages to the new queues. Brokers that a topic leaves only deliver their remaining messages.
 *   4. Delete the topic from these brokers when nothing holds it there (model/remains.h). A move that `finishes` waits for that;
 *      otherwise, the user runs the same command later. It fails rather than wait for a long retention.
 *
 * An interrupted move can be repeated, and one with the former brokers reverts the change. The options --wait, --dry-run and those
 * of moves_consent of the running command apply. Main thread only; the functions block.
 */
#ifndef CROCKET_ADMIN_CLUSTER_MOVES_H
#define CROCKET_ADMIN_CLUSTER_MOVES_H

#include "admin/cluster/movers.h"

struct moves;
/* Plans on which brokers the queues of a topic will be. */
typedef int moves_plan_fn(struct admin *a, const struct moves *m, struct rmq_scale *s, struct err *err);

/* The caller sets the members up to `is_parallel`. */
struct moves {
    const struct str *topics;
    size_t count;
    struct str brokers; /* for the plan */
    moves_plan_fn *plan;
    moves_plan_fn *later; /* for repetitions while the move waits; NULL: the same as `plan` */
    bool finishes;
    bool is_parallel; /* it changes several topics at a time */

    struct rmq_client client; /* client whose arena owns the memory of `all` */
    struct mover movers[MOVERS_MAX];
    struct rmq_scale *all; /* state of each topic when the brokers were last asked, and its plan */
    struct str *masters;   /* brokers that had a master at the start; NULL before that */
    size_t master_count;
    int64_t changed_ms; /* time when queues were last moved; 0: never */
    /* pause between requests for the state of the topics; it is long, as brokers read all delayed messages to answer */
    int64_t pause_ms, look_ms;    /* look_ms: how long they took the last time */
    bool *stuck;                  /* for each topic, whether a step failed, so that the topic is skipped */
    size_t stuck_count, failures; /* failures: those of the skipped topics for which a step has failed */
    struct err why;               /* first error of a skipped topic */
};

int moves_of_all_topics(struct admin *a, struct moves *m, struct err *err); /* sets `topics` and `count` */
moves_plan_fn moves_without_brokers;                                        /* takes the topic from `brokers` */

#define OPT_DISCARD_READ                                                                                               \
    NULL, DISCARD_READ, NULL, false, "give up the read messages that are within their retention where topics leave"
#define OPT_DISCARD_RETAINED                                                                                           \
    NULL, DISCARD_RETAINED, NULL, false,                                                                               \
        "also give up dead letters, given-up transactions, and what a topic's own retention keeps there"
/* Reads these two options, and --accept-risks. */
struct remains_consent moves_consent(const struct admin *a);
/* Prints the messages of a broker that only the user can give up, and what becomes of them. */
void moves_say_kept(struct admin *a, struct str broker, const struct remains *r);
/* After moves_look: fails without --accept-risks if the plan moves sharding keys. A removal calls it first. */
int moves_check_keys(struct admin *a, struct moves *m, struct err *err);

/* Plans the moves and carries them out. */
int moves_make(struct admin *a, struct moves *m, struct err *err);

/* The same in steps, for commands that look at the plan first. */
int moves_look(struct admin *a, struct moves *m, struct err *err);
int moves_print(struct admin *a, const struct moves *m);
int moves_run(struct admin *a, struct moves *m, struct err *err);
void moves_free(struct moves *m);

#endif
