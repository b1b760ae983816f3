/*
 * What administrators have decided about each group since this process started, here or on a master that it has copied.
 * After a removal the table looks as if the setting had never come, and other brokers have it until the command reaches
 * them. So a new broker asks here before it takes their settings (serve/backend/new_broker.c).
 *
 * Threads: any that may block.
 */
#ifndef CROCKET_BROKER_GROUP_GROUP_DECISIONS_H
#define CROCKET_BROKER_GROUP_GROUP_DECISIONS_H

#include "base/str.h"

struct group_manager;

enum group_decision { DECIDED_CONFIG = 1, DECIDED_PAUSES = 2, DECIDED_MODES = 4, DECIDED_ALL = 7 };

/* Call before the change. The group need not exist. Returns false if out of memory. */
bool group_decide(struct group_manager *m, struct str name, enum group_decision what);
bool group_is_decided(struct group_manager *m, struct str name, enum group_decision what);
/* Between these two, group_decide waits. */
void group_decisions_hold(struct group_manager *m);
void group_decisions_release(struct group_manager *m);

#endif
