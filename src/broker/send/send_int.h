/* Internals of sending. Threads: the loop's own, except send_check_*, which are for any thread. */
#ifndef CROCKET_BROKER_SEND_SEND_INT_H
#define CROCKET_BROKER_SEND_SEND_INT_H

#include "broker/loop/broker_loop.h"
#include "broker/loop/put.h"
#include "broker/send/send.h"
#include "broker/topic/topic_manager.h"

/* Properties of a message that matter for sending it, as views into the properties. */
struct send_seen {
    struct str tags, keys, uniq_key, delay, priority, lite_topic;
    bool is_one_way; /* from the send's arguments */
    bool transaction, timer, drop, inner, sharding, dispatch;
};

void send_look(struct str properties, struct send_seen *s);
/* Returns the producer's message, for the given queue of the topic. */
static inline struct msg send_message(const struct broker *b, const struct caller *c, const struct send_args *a,
                                      const struct topic *t, int32_t queue_id)
{
    return (struct msg){
        .topic = t->name,
        .body = a->body,
        .properties = a->properties,
        .queue_id = queue_id,
        .flag = a->flag,
        .sys_flag = a->sys_flag,
        .reconsume_times = a->reconsume_times,
        .born_time = a->born_time,
        .born_host = caller_host(c),
        .store_host = b->store_host,
    };
}
/* Writes the properties with which a message is stored. given: those of the producer; stamp: those of the broker
 * (region, trace switch, cluster). */
void send_complete(struct buf *out, struct str stamp, struct str given, const struct send_seen *s);
/* Puts the properties into the loop's scratch buffer, in which they may be, without those that name light message queues.
 * Returns false if out of memory. */
bool send_drop_queues(struct broker_loop *bl, struct str properties);
bool send_lacks_memory(struct refusal *no); /* refuses the send; returns false */

/* Returns MSG_FLAG_MULTI_TAGS if messages of this topic may have several tags, otherwise 0. */
static inline int32_t send_multi_tags(const struct topic *t)
{
    return atomic_load_explicit(&t->multi_tag, memory_order_relaxed) ? MSG_FLAG_MULTI_TAGS : 0;
}

/* ---- send_check.c: checks ---- */

/* Checks that the broker takes messages. t: the topic, or NULL. */
bool send_check_broker(const struct broker *b, const struct topic *t, struct refusal *no);
/* Returns the topic of a message, and creates it if that is allowed. t: the existing topic, or NULL. Returns NULL if
 * refused. */
struct topic *send_check_topic(struct broker *b, struct topic *t, const struct send_args *a, struct refusal *no);
/* Checks the queue id; a negative one is replaced by a random queue of the topic. */
bool send_check_queue(const struct topic *t, const struct caller *c, uint32_t random, int32_t *queue_id,
                      struct refusal *no);
/* Sets *queue_id for a message with a priority: the priority is the queue id. Messages with a delay, a sharding key or
 * a transaction lose their priority. */
void send_by_priority(const struct topic *t, struct send_seen *s, int32_t *queue_id);
/* Checks the permission to send to a topic. */
bool send_may(const struct caller *c, struct str topic, struct refusal *no);
/* Checks the permission for the light message queues that the properties of a message to this topic name. */
bool send_may_dispatch(const struct broker *b, const struct caller *c, struct str topic, struct str properties,
                       struct refusal *no);
/* Checks that the name of a lite topic cannot be read as a list of queues. */
bool send_check_lite_topic(const struct topic *t, const struct send_seen *s, struct refusal *no);
/* Checks enableLmqQuota: whether the light message queues that the message would create are allowed. */
bool send_check_lmq_quota(struct broker *b, struct str topic, struct str properties, struct refusal *no);
/* Checks that a message for a compaction topic has a key. */
bool send_check_key(const struct topic *t, const struct send_seen *s, struct refusal *no);
bool send_check_delay_level(const struct topic *t, const struct send_seen *s, struct refusal *no);
/* Checks a message that a consumer itself sends to its retry topic. If it has reached the maximum number of retries, *t
 * is set to the dead-letter topic. */
bool send_check_retry(struct broker *b, const struct caller *c, const struct send_args *a, struct topic **t,
                      int32_t *queue_id, struct refusal *no);

/* ---- send_place.c: topics with queues on several brokers ---- */

/* Returns whether the topic has queues on several brokers. */
static inline bool send_has_places(const struct topic *t)
{
    return atomic_load_explicit(&t->mapping, memory_order_relaxed) ||
           atomic_load_explicit(&t->places, memory_order_relaxed);
}
/* Stores a message in the queue that op->at names. */
bool send_to_place(struct broker_loop *bl, const struct caller *c, const struct send_args *a, struct topic *t,
                   struct send_op *op, struct refusal *no);

/* ---- send.c: single messages ---- */

/* Stores the message in a queue of this broker. If queue_id is negative, any queue of the topic is used. */
bool send_to_queue(struct broker_loop *bl, const struct caller *c, const struct send_args *a, struct topic *t,
                   int32_t queue_id, struct send_op *op, struct refusal *no);

/* ---- send_redirect.c: messages that have to wait before they are delivered ---- */

/* Where a message is stored, and where it is delivered after it has waited. */
struct send_target {
    struct topic *topic;   /* topic in which the message is stored: its own, or a system topic in which it waits */
    struct topic *half_of; /* for a half message: topic in which it appears after the commit; otherwise NULL */
    /* for a message with a delivery time, which can be recalled: topic to which it is delivered at timed_ms; otherwise
     * NULL */
    struct topic *timed;
    int64_t timed_ms;
};

/* Changes m if it has to wait for a delay level, a delivery time or the end of its transaction: it then gets the topic,
 * queue and properties with which it is stored in a system topic. The new properties are stored in `changed`, which
 * must live as long as m. */
bool send_redirect(struct broker *b, struct topic *t, const struct send_seen *s, struct msg *m, struct buf *changed,
                   struct send_target *to, struct refusal *no);

/* ---- send_done.c: results ---- */

/* Prepares op before its message is added to the loop's batch. Returns false if too many sends are waiting for the
 * disk, or if there are not enough replicas. */
bool send_op_begin(struct broker_loop *bl, struct send_op *op, struct topic *t, int32_t queue_id,
                   const struct send_seen *s, struct refusal *no);

/* ---- send_batch.c: batches of messages ---- */

bool send_check_batch(const struct broker *b, const struct send_args *a, struct refusal *no);
/* Checks the number of messages and the decompressed size of a batch that is to be stored as one record. */
bool send_check_inner_batch(const struct broker *b, const struct msg *record, struct refusal *no);
bool send_batch(struct broker_loop *bl, const struct caller *c, const struct send_args *a, struct topic *t,
                int32_t queue_id, struct send_op *op, struct refusal *no);

#endif
