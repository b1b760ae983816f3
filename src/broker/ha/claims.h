/*
 * Finds who is owed the messages of each queue, in every role. A message stays until no claim holds it (decision 33), so in
 * doubt a claim begins earlier. These hold messages:
 *
 *  - A group, a lane or the mirror, from its offset. In a queue without one, a group holds what was stored since its start.
 *  - A pop in flight. It moves the offset at once, so its messages are unread until the revive log is finished with them.
 *  - The group of a retry topic, even without an offset, and that of dead letters until they are resent.
 *
 * System groups, deleted groups and consumers that never commit hold nothing, and system topics count as read. A replica
 * knows the claims only while it hears from its master (claim_sources.h).
 *
 * Threads: any that may block.
 */
#ifndef CROCKET_BROKER_HA_CLAIMS_H
#define CROCKET_BROKER_HA_CLAIMS_H

#include "store/retention.h"

struct broker;
struct offset_holding;

enum claim_kind {
    CLAIM_HOLDS,   /* the messages from the offset on stay */
    CLAIM_FETCHED, /* it holds nothing; where no claim holds, the messages below the offset count as read */
    CLAIM_LAPSED,  /* it holds nothing, because its group has fallen behind messages that have expired */
};

struct claim {
    const struct cq *q;
    struct str group; /* valid during the call; null for a claim that is no group's */
    int64_t offset;
    enum claim_kind kind;
};

/* A group can have several claims in one queue, of which the lowest counts. */
typedef void claim_fn(void *arg, const struct claim *c);

/* Calls fn for the claims on a topic, or on all topics if that is null. Unless the result is OFFSETS_KNOWN, claims may be
 * missing, and every message counts as unread. */
enum read_offsets claims_each(struct broker *b, struct str topic, claim_fn *fn, void *arg);

/* The same without the claims of pops, which last longer than the pops themselves. */
enum read_offsets claims_of_offsets(struct broker *b, struct str topic, claim_fn *fn, void *arg);
/* Returns whether nobody is ever owed the topic's messages: it is a system topic, or that of traces. */
bool claims_count_as_read(const struct broker *b, struct str topic);

/* Returns whether a group has a consumer for the topic, or has pulled it since this broker's start. */
bool claims_group_reads(struct broker *b, const struct offset_holding *h);

/* The detail of the discard journal's record for a group that has lapsed. */
#define CLAIM_LAPSED_DETAIL "the group holds no messages until it reads again"

#endif
