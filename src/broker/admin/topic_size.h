/* Estimates the size of a topic from its queues, which include retained messages. Any thread that may block. */
#ifndef CROCKET_BROKER_ADMIN_TOPIC_SIZE_H
#define CROCKET_BROKER_ADMIN_TOPIC_SIZE_H

#include "broker/topic/topic_manager.h"

struct broker;
struct cq;
struct store;

struct topic_size {
    int64_t bytes, last_hour; /* stored, and of these in the last hour; both -1: unknown */
};

/* Estimates the size of the messages in [first, end). Returns -1 if no entry can be read. */
int64_t queue_size(struct store *s, struct cq *q, int64_t first, int64_t end);
struct topic_size topic_size(struct broker *b, struct topic *t);
/* Scales the last result to the present number of messages. may_read: renews one that is older than a minute. */
struct topic_size topic_size_cached(struct broker *b, struct topic *t, bool may_read);
/* Returns the cached sizes of all n topics; NULL: out of memory. Reads the disk only for a moment, and begins with another
 * topic each time, so that all have their turn. */
struct topic_size *topic_sizes(struct broker *b, struct arena *a, struct str **names, size_t *n);

#endif
