/* The part of the table of groups that a broker needs together with a topic. Threads: any. */
#ifndef CROCKET_BROKER_GROUP_GROUP_SELECTION_H
#define CROCKET_BROKER_GROUP_GROUP_SELECTION_H

#include "broker/group/subscription_group.h"

struct group_selection {
    struct str topic;
    struct str *names;
    size_t count;
};

/* Like group_snapshot, but only with the named groups, and with all pauses of the topic. */
bool group_select(struct group_manager *m, const struct group_selection *s, struct arena *a,
                  struct group_config_wrapper *out);

#endif
