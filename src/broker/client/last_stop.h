/*
 * After a restart, heartbeats take up to 30 s to come. For that time a clean stop saves two facts, which can skip no message
 * if they are outdated: which groups had no filter, and their members. Threads: any.
 */
#ifndef CROCKET_BROKER_CLIENT_LAST_STOP_H
#define CROCKET_BROKER_CLIENT_LAST_STOP_H

#include "base/str.h"

struct broker;

void last_stop_note(struct broker *b); /* call while clients are connected; may block */
bool last_stop_was_unfiltered(struct broker *b, struct str topic, struct str group);
/* Returns whether only some of the members are back: with such a list they would take the queues of the others. Also call
 * when a member joins, as the wait ends for good once the group is complete. */
bool last_stop_awaits_members(struct broker *b, struct str group);

#endif
