/*
 * Queues whose consumers do not get past one message. They tell the broker nothing, so this is derived: the offset stands
 * still, and either the queue has a lock or an ordered pop, or consumers keep beginning there, as after a crash.
 * A queue also waits at a message that only another member accepts (client/member_filters.h).
 * The functions may block, unless they say otherwise.
 */
#ifndef CROCKET_BROKER_ADMIN_BLOCKED_QUEUE_H
#define CROCKET_BROKER_ADMIN_BLOCKED_QUEUE_H

#include "base/arena.h"
#include "broker/access/caller.h"
#include "model/blocker.h"

struct broker;
struct cq;

/* q may be NULL. The texts are in the arena. With an id it finds only that message, but also if its group is stopped: an
 * operator may know what the broker cannot. */
struct blocker queue_blocker(struct broker *b, struct str group, struct cq *q, struct str id, struct arena *a);
/* An offset_members_fn. Does not block. */
size_t blocker_count_members(void *broker, struct str group);

struct skip_args {
    struct str group, topic;
    int32_t queue_id;
    int64_t offset;
    struct str id;
};
/* Makes the message a dead letter if it is the queue's blocker, and then moves the group and its consumer behind it.
 * *skipped is false if the group had passed it already. */
bool blocker_skip(struct broker *b, const struct caller *c, const struct skip_args *args, struct arena *a,
                  bool *skipped, struct refusal *no);

#endif
