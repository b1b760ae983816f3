/* What controllers say of themselves, and what they hear of brokers; what brokers ask is declared in client/controller.h. */
#ifndef CROCKET_TESTS_GROUP_CALLS_H
#define CROCKET_TESTS_GROUP_CALLS_H

#include "machine.h"

/* For struct controller_link; arg: the machine. */
void calls_send(void *arg, size_t peer, struct str message);
void calls_role_changed(void *arg, struct str broker_address, const struct replica_set *set);
/* The connections of this broker are closed. */
void calls_heartbeats_end(const struct machine *broker); /* it stops, and closes their connections first */
void calls_process_ended(const struct machine *broker);

#endif
