/*
 * Sends stored messages again, as new ones: for "crocket replay", "send --json" and "store import". Body, tag, keys, user
 * properties and message id stay. Main thread only.
 */
#ifndef CROCKET_CLI_MESSAGES_RESENDER_H
#define CROCKET_CLI_MESSAGES_RESENDER_H

#include "cli/messages/sender.h"
#include "message/message.h"

#include <signal.h>

struct resender {
    struct sender *sender;       /* topic, client and counts; its queues must have been found with by_key */
    int64_t patience_ms;         /* how long a request is repeated */
    volatile sig_atomic_t *stop; /* no request is repeated once this is set; may be NULL */
    bool ignores_keys;           /* the lane alone chooses a message's queue */
    uint64_t duplicates;         /* messages that may be stored twice */
    /* private */
    struct rmq_queue *queues;
    size_t queue_count;
    struct arena kept, scratch;
};

struct resent {
    struct msg m;
    size_t lane; /* messages of one lane without a sharding key go to one queue */
};

/* Sends the messages. *stored: how many of them, from the first on, are stored; n unless it fails. */
int resender_send(struct resender *r, const struct resent *all, size_t n, size_t *stored, struct err *err);
void resender_free(struct resender *r);

#endif
