/*
 * What a master does so that groups which nobody waits for hold no messages (ha/claims.h). It marks lapsed groups and
 * consumers that never commit, removes outdated marks (offset/offset_holdings.h), and deletes temporary groups. Replicas
 * get the results with the tables.
 *
 * Threads: one that may block.
 */
#ifndef CROCKET_BROKER_LIFE_CLAIM_UPKEEP_H
#define CROCKET_BROKER_LIFE_CLAIM_UPKEEP_H

#include "base/map.h"

struct broker;

enum { CLAIM_UPKEEP_MS = 60000 }; /* between two rounds; in that time the running consumers have found a new master */

struct claim_upkeep {
    int64_t master_since_ms; /* of the term to which the other members belong */
    int64_t next_ms;         /* monotonic time of the next round */
    struct map temporary;    /* group -> monotonic time when it was last in use */
};

void claim_upkeep_step(struct claim_upkeep *k, struct broker *b);
void claim_upkeep_end(struct claim_upkeep *k);

#endif
