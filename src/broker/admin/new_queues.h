/*
 * Where existing groups begin in queues that a topic gets: with the first message. A group without running consumers would
 * otherwise begin at the end of these queues later, and miss the messages stored until then.
 *
 * Threads: any that may block.
 */
#ifndef CROCKET_BROKER_ADMIN_NEW_QUEUES_H
#define CROCKET_BROKER_ADMIN_NEW_QUEUES_H

#include "model/topic_config.h"

struct broker;

/* A topic that is new on this broker. */
struct new_topic {
    const struct topic_config *config;
    struct str *groups; /* that have offsets for it on other brokers */
    size_t group_count;
    bool
        is_scaled; /* `scale` sets the offsets of the groups that it finds: only brokers that do not run are asked, later */
};
/* Fills in the groups, in the arena, as far as the other brokers respond. For the rest it calls added_topics_begin later. */
typedef void topic_groups_fn(void *arg, struct arena *a, struct new_topic *topics, size_t n);
void new_queues_ask_with(struct broker *b, topic_groups_fn *fn, void *arg);

/* Both are called before the topics are changed, and return whether an offset was set, which then has to be saved. */

/* For the topics that this broker has: the groups are those with offsets here. */
bool new_queues_begin(struct broker *b, const struct topic_config *configs, size_t n);
/* For the topics that it does not have yet: the groups are those of the topic's other brokers. */
bool new_topics_begin(struct broker *b, const struct topic_config *configs, size_t n);

/* As new_topics_begin, for topics that were added before their other brokers could be asked. Saves the offsets. */
void added_topics_begin(struct broker *b, const struct str *names, size_t n);

#endif
