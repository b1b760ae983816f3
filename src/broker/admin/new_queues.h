/*
 * Where existing groups begin in queues that a topic gets: with the first message. A group without running consumers would
 * otherwise begin at the end of these queues later, and miss the messages stored until then.
 *
 * Threads: any that may block.
 */
#ifndef CROCKET_BROKER_ADMIN_NEW_QUEUES_H
#define CROCKET_BROKER_ADMIN_NEW_QUEUES_H

#include "base/arena.h"
#include "model/topic_config.h"

struct broker;

/* A topic that is new on this broker. */
struct new_topic {
    const struct topic_config *config;
    struct str *groups; /* that have offsets for it on other brokers */
    size_t group_count;
    bool is_scaled;  /* `scale` sets the offsets of the groups on the brokers that run */
    bool is_unknown; /* a broker that may have further groups was not asked */
};
struct new_topics {
    struct arena arena;
    struct new_topic *items;
    size_t count;
};

/* Fills in the groups, in the arena, as far as the other brokers respond. */
typedef void topic_groups_fn(void *arg, struct arena *a, struct new_topic *topics, size_t n);
/* later: arranges for added_topics_begin to be called for the topic. */
void new_queues_ask_with(struct broker *b, topic_groups_fn *fn, void (*later)(void *arg, struct str topic), void *arg);

/* Both are called before the topics are changed, and return whether an offset was set, which then has to be saved. */

/* For the topics that this broker has: the groups are those with offsets here. */
bool new_queues_begin(struct broker *b, const struct topic_config *configs, size_t n);
/* For the topics that it does not have yet: the groups are those of the topic's other brokers. */
bool new_topics_begin(struct broker *b, const struct topic_config *configs, size_t n, struct new_topics *out);

/* Called after the change, as a topic that does not exist would count as deleted: has the brokers that did not respond asked
 * again later. Frees the topics. */
void new_topics_end(struct broker *b, struct new_topics *topics);
/* As new_topics_begin, for topics that were added before their other brokers could be asked. Saves the offsets. */
void added_topics_begin(struct broker *b, const struct str *names, size_t n);

#endif
