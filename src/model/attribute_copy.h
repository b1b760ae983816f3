/*
 * Which attributes of a topic or group go to another broker when a tool or server copies it there.
 *
 * Thread-safe.
 */
#ifndef CROCKET_MODEL_ATTRIBUTE_COPY_H
#define CROCKET_MODEL_ATTRIBUTE_COPY_H

#include "base/buf.h"
#include "model/topic_list.h"

/* Begins the names of attributes that a broker sets for its own log. Only its replicas get them; requests cannot change
 * them, except that they can remove LOCAL_UNASKED. */
#define ATTRIBUTE_LOCAL "local."
#define LOCAL_UNASKED   "local.unasked" /* set by older releases: broker/topic/topic_unasked.h */
#define LOCAL_UNREAD    "local.unread"  /* broker/topic/topic_unread.h */

/* Returns whether an attribute of a topic describes one broker, and so is never copied. Groups have none such. */
bool attribute_is_local(struct str name);
/* Returns whether it is the same on all brokers of the topic: neither local, nor set by the mirror for a pair of brokers. */
bool attribute_is_shared(struct str name);
/* Returns whether an attribute is a setting that Java's brokers and older releases refuse. */
bool attribute_is_extension(struct str name);

/* Appends the changes that give a new topic these attributes, but for local ones: "+a=1,+b=2". */
void attributes_write_copy(struct buf *out, const struct kv_pair *pairs, size_t n);
/* Returns whether brokers refuse a topic with both attributes. */
bool topic_attributes_conflict(struct kv_pair a, struct kv_pair b);

#endif
