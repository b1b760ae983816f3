/*
 * Decisions of the leading controller: a request becomes an event for the replicated log, or a refusal. The checks have
 * the order of Java's controller, since brokers and tools see which refusal comes first. Once an event is applied, the
 * answer to its request is in the new state.
 *
 * No clock, no thread, no I/O. Not thread-safe.
 */
#ifndef CROCKET_CONTROLLER_DECIDE_H
#define CROCKET_CONTROLLER_DECIDE_H

#include "controller/live.h"
#include "controller/replicas.h"
#include "model/refusal.h"

enum controller_wish {
    WISH_LOOK,     /* reads the state of a broker name */
    WISH_KNOWN,    /* reads the state; refused if the broker name is unknown */
    WISH_APPLY_ID, /* cluster, name, id, check_code: a broker applies for this id */
    WISH_REGISTER, /* cluster, name, id, address: a broker starts. May take several events, one for each decision */
    /* Name, id: elects a master. id is the broker that asks or that an operator designates; NO_BROKER: the controller
     * itself asks. */
    WISH_ELECT,
    WISH_RETURN,     /* name: makes the broker master again that master_home returns */
    WISH_ASIDE,      /* name: replaces a master that is slow, or cannot write */
    WISH_IN_SYNC,    /* name, id, master_epoch, ids, in_sync_epoch: the master reports a changed in-sync set */
    WISH_CLEAN,      /* name, and ids_text ("1;2") or living: removes brokers */
    WISH_UNSTALL,    /* name: replaces a master from which too few brokers replicate */
    WISH_COMPLETE,   /* name: updates the complete set after the master has changed minInSyncReplicas */
    WISH_CLUSTER_ID, /* id: gives the cluster this id */
};

struct controller_request {
    enum controller_wish wish;
    struct str cluster, name, address, check_code, ids_text;
    int64_t id;
    int32_t master_epoch, in_sync_epoch;
    struct id_set ids;
    bool joins;      /* WISH_LOOK, WISH_APPLY_ID: the broker is a member of a DLedger group */
    bool designated; /* WISH_ELECT: an operator has chosen `id` as the new master */
    bool has_heard;  /* WISH_ELECT: a heartbeat of the designated broker has come since the request */
    bool living;     /* WISH_CLEAN: removes all brokers, also living ones */
    struct net_ref conn;
    int64_t process; /* WISH_REGISTER: random number of the broker's process */
};

struct controller_view {
    const struct replica_sets *replicas;
    const struct live *live;
    int64_t now_ms;
    bool unclean; /* value of enableElectUncleanMaster */
};

enum { EVENT_IDS_MAX = 64 };

struct decision {
    bool changes;
    bool awaits_heartbeat; /* of the designated broker; the request is to be decided again then, or when that is gone */
    struct replica_event event; /* its strings point into the request and the state */
    struct refusal no; /* refusal; together with an event if no master could be elected, which the log has to record */
    int64_t ids[EVENT_IDS_MAX], complete[EVENT_IDS_MAX]; /* memory for the ids of the event */
};

void decide(const struct controller_view *v, const struct controller_request *rq, struct decision *out);

/* Returns whether the master is gone and a living broker could take its place. */
bool needs_master(const struct controller_view *v, const struct replica_set *s);

/* Returns the broker that should be master instead of the current one: it is in sync, no worse off, not slow, and has a
 * smaller election priority. NO_BROKER if there is none, or if an operator chose the master. */
int64_t master_home(const struct controller_view *v, const struct replica_set *s);
/* Returns the in-sync replica that should take over because the master is slow or cannot write; NO_BROKER: none. */
int64_t relief_of_master(const struct controller_view *v, const struct replica_set *s);
/* Returns whether a planned change may choose this broker now: it has caught up, and the master could replicate from it. */
bool can_take_over(const struct controller_view *v, const struct replica_set *s, int64_t id);

#endif
