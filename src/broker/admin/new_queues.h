/*
 * Gives existing groups offsets in the queues that a topic gets, so that the lag of a stopped group shows there, and a topic
 * that this broker gets the attributes that it has on the others. For that a master asks the other brokers when it gets a
 * topic, and when it starts. Until all have responded the topic is "unsure" (topic.unsure_ms), and it asks again when
 * brokers come or go.
 *
 * Threads: any that may block.
 */
#ifndef CROCKET_BROKER_ADMIN_NEW_QUEUES_H
#define CROCKET_BROKER_ADMIN_NEW_QUEUES_H

#include "broker/offset/group_start.h"

struct topic;

struct new_topics *new_topics_new(void);
void new_topics_free(struct new_topics *all);

/* Both are called before the topics are changed, and set *begun if an offset was set, which then has to be saved. They
 * return false if out of memory. */

/* For the topics that this broker has: the groups are those with offsets here. */
bool new_queues_begin(struct broker *b, const struct topic_config *changes, size_t n, bool *begun);
/* For those that it does not have yet. Adds attributes to the changes, in the arena. Pass *q to new_topics_added after the
 * change. */
bool new_topics_begin(struct broker *b, struct arena *a, struct topic_config *changes, size_t n,
                      struct start_inquiry *q, bool *begun);
void new_topics_added(struct broker *b, const struct start_inquiry *q);
/* Call after a request has changed the topic. */
void new_topic_changed(struct topic *t, const struct topic_config *change);

/* For topic_manager_on_created. Does not block. */
void new_topic_created(void *broker, struct topic *t);
/* Makes all topics unsure: groups may have begun while this broker was not the master. */
void new_topics_ask_all(struct broker *b);
/* Asks for some unsure topics, or saves that some have been read. Returns the ms until the next call. One thread. */
int64_t new_topics_step(struct broker *b);

#endif
