/*
 * Rules by which a group gets fewer messages than it asks for, or none for a while. queue_read applies those that are on
 * (group.holds), so they cover pulls, pops and lite pops. A read that is held back has the status GET_COLD, and
 * read_is_held is true. It is never refused: it waits with read_hold_wait, and ends like one that has found nothing.
 * The budget for unsent responses holds reads back in the same way, with the bit of HOLD_NONE.
 *
 * Threads: the loop's, except for the functions of a group.
 */
#ifndef CROCKET_BROKER_LOOP_READ_HOLD_H
#define CROCKET_BROKER_LOOP_READ_HOLD_H

#include "broker/group/subscription_group.h"
#include "broker/loop/queue_read.h"

struct hold_verdict {
    uint32_t count;    /* most messages to read; 0 holds the read back */
    int64_t again_ms;  /* when to ask the rules again */
    bool wants_commit; /* a pull ends then, because the next one brings the group's offset */
};

/* Lowers v->count if necessary. Also called at the end of a queue. */
typedef void hold_rule(struct queue_read *q, struct cq *from, int64_t offset, struct hold_verdict *v);
/* Tells a rule the result of a read that it has allowed. */
typedef void hold_result(struct queue_read *q, struct cq *from, int64_t offset, const struct get_result *r);

/* Lowers *count to what may be read. Returns false if that is nothing: *out is then the result of the read. */
bool read_hold_check(struct queue_read *q, struct cq *from, int64_t offset, uint32_t *count, struct get_result *out);
/* The same for q->max_bytes and the budget. */
bool read_hold_check_room(struct queue_read *q, struct cq *from, int64_t offset, struct get_result *out);
void read_hold_done(struct queue_read *q, struct cq *from, int64_t offset, const struct get_result *r);
/* Holds a pull back that has stopped at once, at a message for another member (client/member_filters.h). A pop goes on with
 * its other queues, and then waits as for any message that it cannot take. */
void read_hold_for_others(struct queue_read *q, struct cq *from, int64_t offset, struct get_result *r);

/* Returns the offset after the last message that a read has found. A filter may have passed later ones. */
int64_t read_end_of_messages(int64_t offset, const struct get_result *r);

static inline bool read_is_held(const struct queue_read *q)
{
    return q->hold.reasons != 0;
}

static inline bool read_lacks_room(const struct queue_read *q)
{
    return q->hold.reasons >> HOLD_NONE & 1;
}

/* Returns how long a request waits whose client has not asked for that. */
static inline int32_t read_hold_brief_ms(const struct queue_read *q)
{
    return read_lacks_room(q) ? 2000 : 200;
}

/* Lets a read that is held back wait in broker.held, and runs it again. Returns false if its client has no time left. */
bool read_hold_wait(struct queue_read *q, int64_t left_ms);

/* Returns the rule that has held the group back in the last seconds. */
enum hold_reason group_held_by(struct broker *b, struct str group);

#endif
