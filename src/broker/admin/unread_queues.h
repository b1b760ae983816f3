/*
 * Queues with unread messages that consumers do not read, because their topic has, or had, a higher writeQueueNums than
 * readQueueNums. Lag and progress do not show these messages.
 */
#ifndef CROCKET_BROKER_ADMIN_UNREAD_QUEUES_H
#define CROCKET_BROKER_ADMIN_UNREAD_QUEUES_H

#include "base/arena.h"

struct broker;

struct unread_queues {
    struct str topic;
    int32_t first, last; /* ids of the first and the last queue with unread messages */
    int64_t messages;
};
enum { UNREAD_TOPICS_MAX = 100 };
/* Lists the topics with unread messages in queues that consumers do not read, at most UNREAD_TOPICS_MAX, in the arena.
 * Visits all queues of the store: for operators only. Any thread. Returns false if out of memory. */
bool unread_queues(struct broker *b, struct arena *a, struct unread_queues **out, size_t *n);
/* Returns one more than the highest id of such a queue of the topic that has any messages; 0: it has none. */
int32_t unread_queues_end(struct broker *b, struct str topic);

#endif
