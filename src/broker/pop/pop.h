/*
 * Popping: the broker chooses the queues, manages the group's offsets and gives each message to one consumer, which
 * acknowledges the message (pop_ack.h) or gets it again later.
 *
 *   pop_start      takes messages, or waits for them as long as the consumer does
 *   pop_notify     waits until a pop would find messages, and takes none. With a backlog of 64 messages or more (key
 *                  maxMessageFilterNumForNotification) it does not check whether the filter expression selects any
 *   pop_peek       returns what a pop would get now, without taking it
 *   polling_info   returns the number of waiting pops
 *
 * Threads: pop_start and pop_notify on the consumer's event loop; pop_peek and polling_info on any thread. pop_peek may
 * block.
 */
#ifndef CROCKET_BROKER_POP_POP_H
#define CROCKET_BROKER_POP_POP_H

#include "base/err.h"
#include "base/str.h"
#include "broker/access/caller.h"
#include "broker/pop_records/pop_op.h"

/* Starts a pop. The caller sets op->face; all other members must be zero. Returns false if the pop is refused: op can
 * then be used again. */
bool pop_start(struct broker_loop *bl, const struct caller *c, const struct pop_args *a, struct pop_op *op,
               struct refusal *no);
bool pop_notify(struct broker_loop *bl, const struct caller *c, const struct pop_args *a, struct pop_op *op,
                struct refusal *no);

struct delivery_facts;
struct pop_order_counts;
struct pop_order_head;

struct pop_peeked {
    uint32_t count;
    int64_t rest;       /* number of messages that the group has not consumed, including those in `records` */
    struct buf records; /* freed by the caller */
};

/* Returns the messages that a pop would get, without taking them. Returns false if refused: there is then nothing to
 * free. */
bool pop_peek(struct broker *b, const struct caller *c, const struct pop_args *a, struct pop_peeked *out,
              struct refusal *no);

/* Counts the pops that wait for messages of one queue only or, with a negative queue_id, of any queue of the topic. */
bool polling_info(struct broker *b, const struct caller *c, struct str topic, struct str group, int32_t queue_id,
                  int *waiting, struct refusal *no);

/* Returns whether a further member of the group should pop the topic, and whether the last pops were ordered. Any thread. */
bool pop_is_way_of_group(struct broker *b, struct str topic, struct str group, bool *ordered);

struct broker;

/*
 * State shared by all pops of a broker. The messages in flight of ordered pops are saved in
 * config/consumerOrderInfo.json. Threads: pop_state_new before the loops run, pop_state_free after they have stopped;
 * pop_state_persist on any, one at a time.
 */
int pop_state_new(struct broker *b, struct err *err); /* sets b->pop */
void pop_state_free(struct broker *b);
/* Continues the revive log whose pops are not all acknowledged, else the one written last. Its name ends with that of a
 * cluster, which need not be this broker's: the cluster may have been renamed. A slave learns that only from what it
 * copies, so it calls this before it serves pops. May block. */
void pop_state_find_log(struct broker *b);
/* Runs all waiting pops, lite pops and notifications again, so that they notice a change of role. Any thread. */
void pops_wake_all(struct broker *b);
/* Forgets the messages in flight of ordered pops that are beyond the end of their queue. Messages can get lost in a
 * power failure or a change of master, and others may take their offsets. Call before the first pop. `end` returns the
 * end of a queue, or -1 if unknown. */
void pop_state_set_back(struct broker *b, int64_t (*end)(void *arg, struct str topic, int32_t queue_id));
/* Returns how many messages of the queue are in flight: popped by the group, not acknowledged, and not due again. Any
 * thread. */
int64_t pop_inflight(const struct broker *b, struct str topic, struct str group, int32_t queue_id);
/* Counts the messages that the group has received by ordered pops, beginning at the offset `from`. */
void pop_ordered_count(const struct broker *b, struct str topic, struct str group, int32_t queue_id, int64_t from,
                       struct pop_order_counts *out);
/* Looks for one message among them: pop_order_state. */
void pop_ordered_state(const struct broker *b, struct str topic, struct str group, int32_t queue_id, int64_t offset,
                       struct arena *a, struct delivery_facts *out);
struct pop_order_head pop_ordered_head(const struct broker *b, struct str topic, struct str group, int32_t queue_id,
                                       int64_t committed);
/* Calls fn for the other queues, also of retries, that have unacknowledged messages of the same response. is_earlier: they
 * came before those of this queue. */
typedef void pop_beside_fn(void *arg, struct str topic, int32_t queue_id, bool is_earlier);
void pop_ordered_beside(const struct broker *b, struct str topic, struct str group, int32_t queue_id, pop_beside_fn *fn,
                        void *arg);
/* Saves consumerOrderInfo.json if any ordered pop has changed it. Blocks. */
int pop_state_persist(struct broker *b, struct err *err);

#endif
