/*
 * Finds who is owed the messages of each queue, in every role. A message stays until no claim holds it (decision 33), so in
 * doubt a claim begins earlier. A group without an offset in a queue of its topic has read nothing there. A pop moves the
 * offset at once, so its messages are unread until the revive log is finished with them.
 *
 * Threads: any that may block.
 */
#ifndef CROCKET_BROKER_HA_CLAIMS_H
#define CROCKET_BROKER_HA_CLAIMS_H

#include "store/retention.h"

struct broker;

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

#endif
