/* The state of one message in one consumer group: the rules for "crocket where", the console and queryMsgById. Memory and
 * threads as in client.h. */
#ifndef CROCKET_CLIENT_ADMIN_WHERE_STATE_H
#define CROCKET_CLIENT_ADMIN_WHERE_STATE_H

#include "client/message/query.h"
#include "model/blocker.h"
#include "model/discard.h"
#include "model/hold.h"

enum rmq_state {
    STATE_UNREAD,       /* not consumed yet; `before` other messages come first */
    STATE_NOT_READ,     /* in a queue that consumers do not read: the topic has more write queues than read queues */
    STATE_IN_WORK,      /* in flight; a popped message comes again at time_ms unless it is acknowledged */
    STATE_CONSUMED,     /* time_ms and client are known only if there are traces */
    STATE_SKIPPED,      /* the group's filter excludes the message */
    STATE_BEFORE_START, /* the group began to read the queue behind it */
    STATE_DISCARDED,    /* the group has passed it without consuming it */
    STATE_WAITS,        /* waits for the next attempt, at time_ms */
    STATE_DEAD,         /* a dead letter since time_ms */
    STATE_BROADCAST,    /* the group consumes by broadcast: each consumer has its own offset */
    STATE_OTHER_LANE,   /* the group `lane` gets it instead: a lane, or the base group of this one */
    STATE_UNKNOWN,
};

struct rmq_where_group {
    struct str group;
    enum rmq_state state;
    /* With STATE_UNKNOWN: why. With STATE_CONSUMED and STATE_SKIPPED it means that the state is only probable: the group's
     * offset is past the message, and this says what is unknown. Otherwise NULL. */
    const char *doubt;
    int32_t attempts; /* number of attempts so far; for STATE_WAITS and STATE_UNREAD the number of the next one */
    bool may_be_more; /* an ordered consumer has it, whose own attempts no broker sees */
    int64_t time_ms;  /* when the message was consumed, became a dead letter, or is retried; 0: unknown */
    struct str client;
    struct str failure;          /* the last reason that a consumer has given for failing on it */
    struct str lane;             /* for STATE_OTHER_LANE */
    struct str lane_base, lanes; /* as in struct delivery_facts */
    int64_t before;
    enum hold_reason held_by;             /* for STATE_UNREAD */
    double tps;                           /* messages a second that the group consumes */
    const struct discard_record *discard; /* for STATE_DISCARDED */
    bool was_fetched;                     /* for STATE_DISCARDED: a consumer had got it before */
    struct blocker blocker;               /* the message that holds up its queue: itself, or one in front of it */
    bool is_blocker;
    bool has_lost_retries; /* as in struct delivery_facts */
};

/* Returns the state in the message's queue, whatever has become of its retries. f->address must be set. */
struct rmq_where_group rmq_state_in_queue(struct rmq_client *c, const struct rmq_found *f, struct str group);
/* Returns the state of the message's latest attempt. read: the message, with the topic, queue and offset under which the
 * group reads it; those of a light message queue are not its own. */
struct rmq_where_group rmq_state_in_group(struct rmq_client *c, const struct rmq_found *f, const struct rmq_found *read,
                                          struct str group);
struct rmq_where_group rmq_state_of_dead_letter(const struct rmq_found *dead, struct str group);
/* Adds when and by whom the message was consumed, as the consumers' traces report it. */
void rmq_state_add_traces(struct rmq_where_group *g, const struct rmq_trace_event *events, size_t n);

#endif
