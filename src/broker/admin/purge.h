/* Purges of topics (docs/adr/0024). May block, and waits for replicas. */
#ifndef CROCKET_BROKER_ADMIN_PURGE_H
#define CROCKET_BROKER_ADMIN_PURGE_H

#include "broker/access/caller.h"
#include "model/topic_retention.h"

struct broker;

/* Hides the topic's messages from all groups. only_counts: changes nothing, and tells what it would do. */
bool topic_purge(struct broker *b, const struct caller *c, const struct purge_order *order, bool only_counts,
                 struct purge_counts *out, struct refusal *no);
/* Returns why a topic cannot be purged, or NULL. */
const char *purge_obstacle(struct broker *b, struct str topic, struct arena *a);

#endif
