/*
 * What the controller of a --peers machine does beyond others. There each machine has one controller and one replica of
 * each group, and its disk may come back at any address of the list. Threads as in controller.h.
 */
#ifndef CROCKET_CONTROLLER_MACHINE_H
#define CROCKET_CONTROLLER_MACHINE_H

#include "controller/controller.h"
#include "model/machine_state.h"

#define MEMBERS_FILE "members" /* in controllerStorePath: the last known addresses, as in controllerDLegerPeers */

struct controller_machine {
    int64_t cluster_id; /* of the cluster that a new machine joins, so that no other can win it over; or 0 */
    void *arg;
    /* Called about once a second for each group whose replicas are all in sync. Must not block. */
    void (*group_is_whole)(void *arg, const struct replica_set *set);
};

/* Call it before the controller's loop runs. */
void controller_set_machine(struct controller *c, const struct controller_machine *m);
enum machine_phase controller_phase(const struct controller *c);

/* What a message between controllers says beside its body. Older releases send none of it. */
struct controller_envelope {
    struct str from, to; /* ids of controllers */
    struct str address;  /* the sender's own */
    struct str members;  /* of a leader with more than two followers, which do not hear each other: its MEMBERS_FILE */
};
/* members: memory for that field */
struct controller_envelope controller_envelope(const struct controller *c, size_t to, struct buf *members);
/* Learns the addresses that a message names. Returns whether it may be received. */
bool controller_check_envelope(struct controller *c, const struct controller_envelope *e);

/* Returns a replica that an empty disk has replaced, and whose id can be forgotten; or NO_BROKER. machines: their number;
 * all of them must be running. No I/O. */
int64_t replaced_replica(const struct controller_view *v, const struct replica_set *s, size_t machines);

#endif
