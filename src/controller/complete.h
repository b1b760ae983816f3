/*
 * Which brokers have all acknowledged messages, and so can be elected (replica_set.complete; decision 26).
 *
 * No clock, no thread, no I/O. Not thread-safe.
 */
#ifndef CROCKET_CONTROLLER_COMPLETE_H
#define CROCKET_CONTROLLER_COMPLETE_H

#include "controller/decide.h"

const struct id_set *candidates(const struct controller_view *v, const struct replica_set *s);
/* Adds the complete set to an event that gives this master a new in-sync set. */
void complete_propose(const struct controller_view *v, const struct replica_set *s, int64_t master,
                      struct decision *out);
/* Returns whether a change under this master would forget complete replicas, as its minInSyncReplicas is not known yet. */
bool complete_needs_heartbeat(const struct controller_view *v, const struct replica_set *s, int64_t master);
/* Returns whether the master may now acknowledge messages without some brokers of the complete set. */
bool complete_is_outdated(const struct controller_view *v, const struct replica_set *s);
/* Returns whether a broker acknowledges nothing alone, and has not caught up with its group since it opened its store. Its
 * disk may be an old copy. */
bool is_unverified(const struct live_broker *b);
/* Returns whether a candidate may have lost messages that another living one has. */
bool has_less_than_another(const struct controller_view *v, const struct replica_set *s, int64_t id);
/* Returns whether the election of the best living candidate has to wait for a heartbeat of this or another broker. */
bool election_waits(const struct controller_view *v, const struct replica_set *s, int64_t id);
/* Returns whether the log of `a` continues that of `b`, by their reports. */
bool has_longer_log(const struct live_broker *a, const struct live_broker *b);
/* Returns whether a master cannot write, for so long that the other brokers would have reported the same of their disks. */
bool has_to_yield(const struct controller_view *v, const struct live_broker *master);
/* Returns a broker to take over from a living master that acknowledges nothing, because too few of the living brokers can
 * replicate from it, or it cannot write and is nearly alone in its set. Otherwise NO_BROKER. */
int64_t successor_of_stalled(const struct controller_view *v, const struct replica_set *s);

#endif
