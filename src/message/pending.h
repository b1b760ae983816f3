/*
 * Pending messages: those of a mirrored topic that are not in its queues. They wait for a time, a decision or an
 * acknowledgement, or lie in a retry or dead-letter topic. This is what brokers and the mirror agree on about them
 * (docs/adr/0017).
 *
 * They travel as records, whose topic and queue are those to which they are delivered, and whose store time is their
 * delivery time.
 *
 * Thread-safe. Results are views into the arguments.
 */
#ifndef CROCKET_MESSAGE_PENDING_H
#define CROCKET_MESSAGE_PENDING_H

#include "message/message.h"
#include "message/topic_names.h"

enum pending_kind {
    PENDING_TIMED = 1,   /* delayed and timed messages, their recalls, and what lies in MIRROR_DUE_QUEUE */
    PENDING_RETRY = 2,   /* retries that wait for their time */
    PENDING_POPPED = 4,  /* pops in flight, as the retries that they would become */
    PENDING_HALF = 8,    /* half messages of open transactions */
    PENDING_QUEUED = 16, /* messages of retry and dead-letter topics, as a pull returns them */
};

/* What a region that is offered a pending message answers; one byte for each record. */
enum pending_answer {
    PENDING_LACKED = 'l',
    PENDING_KNOWN = 'k',
    PENDING_CONSUMED = 'c', /* a retry that its group has consumed there */
    PENDING_REFUSED = 'r',  /* a waiting or half message that is too large to be stored as a copy */
};

enum { PENDING_DUE_QUEUE = 65535 }; /* MIRROR_DUE_QUEUE */
/* The mirror reads as this group, followed by the name of the cluster to which it copies. */
#define MIRROR_GROUP_PREFIX "CID_RMQ_SYS_MIRROR_TO_"
/* Its offsets say up to where MIRROR_DUE_QUEUE is dealt with. */
#define MIRROR_LATE_GROUP "CID_RMQ_SYS_MIRROR_LATE"

/* A copy of a timed message has REAL_QID=MIRROR_DUE_QUEUE. These properties keep its queue, and its light message queues. */
#define PENDING_PROP_QUEUE    "MIRRORED_QUEUE"
#define PENDING_PROP_DISPATCH "MIRRORED_DISPATCH"
/* "RETRIES:TIME:TOPIC" in a copy of a retry or dead letter. Later retries inherit it, but have another number. */
#define PENDING_PROP_RETRY "MIRRORED_RETRY"

/* Returns the queue to which a message that waits, or has waited, was sent; -1 if it does not say. */
int32_t pending_queue_of(const struct msg *m);
/* Returns whether the message has come from the other region. */
bool pending_is_copy(const struct msg *m);
/* Returns when a retry or dead letter got, or gets, into its topic in the region where it failed. */
int64_t pending_retry_time(const struct msg *m);
/* Returns the topic to which the message was first sent; empty if it does not say. group: that of a retry, or null. */
struct str pending_topic_of(const struct msg *m, struct str group);
/* Adds PENDING_PROP_RETRY. */
void pending_mark_retry(struct buf *properties, int32_t retries, int64_t time_ms, struct str topic);
/* Appends the properties of a waiting message without those by which it waits as a copy. */
void pending_unpack(struct buf *out, const struct msg *m);
/* Appends a record; sets records->failed when out of memory. */
void pending_add_record(struct buf *records, const struct msg *m);

#endif
