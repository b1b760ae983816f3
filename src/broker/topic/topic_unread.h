/*
 * The mark of a topic that no consumer group has read yet (offset/group_start.h). A new topic gets it, so topics of older
 * releases and of Java's broker lack it. It is an attribute, which is saved and replicated with the topic, but is not
 * shown to clients: their tools would copy it to brokers that refuse it.
 *
 * Threads: any.
 */
#ifndef CROCKET_BROKER_TOPIC_TOPIC_UNREAD_H
#define CROCKET_BROKER_TOPIC_TOPIC_UNREAD_H

#include "broker/topic/topic_manager.h"

bool topic_may_be_unread(struct topic_manager *m, struct str name);
/* Adds the mark to the change that creates a topic, in the arena. */
void topic_unread_add(struct arena *a, struct topic_config *change);
/* Like topic_config_of, but with the mark. */
bool topic_config_with_unread(struct topic_manager *m, struct str name, struct arena *a, struct topic_config *out);

bool topic_is_unread(const struct topic *t); /* cheap */
/* Ends that at once, but only in memory. topics_take_read then returns the topic. */
void topic_note_read(struct topic_manager *m, const struct topic *t);
size_t topics_take_read(struct topic_manager *m, const struct topic **topics, size_t most);
/* Removes the mark of such a topic for good, or lets it count again. May block. */
void topic_unread_remove(struct topic_manager *m, const struct topic *t);
void topic_unread_restore(const struct topic *t);

#endif
