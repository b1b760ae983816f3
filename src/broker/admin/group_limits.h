/* Checks of consume.rate and consume.window that need the state of the broker. Threads: any. */
#ifndef CROCKET_BROKER_ADMIN_GROUP_LIMITS_H
#define CROCKET_BROKER_ADMIN_GROUP_LIMITS_H

#include "model/group_config.h"
#include "model/refusal.h"

struct broker;

/* Refuses a limit that a request sets and that cannot take effect. */
bool group_limits_check(struct broker *b, const struct group_config *request, struct refusal *no);

#endif
