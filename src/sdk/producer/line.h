/*
 * Under load, messages with sharding keys wait in one line for each queue. A line has at most one request in flight, which
 * takes its oldest messages. A broker stores all of a request or nothing, so every key keeps its order, and no message
 * needs a send or a sequence of its own.
 *
 * When anything other than a timely success happens, the line is split: each message gets a send, and joins the sequence
 * of its key (order.h). Retries, time limits and stops exist only there. So a key's messages in a sequence are always
 * older than those in a line, which wait until that sequence has ended.
 *
 * Ownership: a line is the producer's, while it has messages. Threads: the event loop.
 */
#ifndef CROCKET_SDK_PRODUCER_LINE_H
#define CROCKET_SDK_PRODUCER_LINE_H

#include "base/map.h"
#include "sdk/core/routes.h"

struct send;
struct submission;

enum { LINE_MESSAGES_MAX = 1024, LINE_BYTES_MAX = 1 << 20 }; /* of one request */

/* The lines of a producer. */
struct lines {
    struct map topics;        /* struct topic_lines by the name of the topic */
    struct topic_lines *last; /* the one of them that was used last; or NULL */
    struct list all;
    struct list due;      /* those whose next request leaves at the end of the round */
    struct list blocked;  /* those that wait for a sequence to end */
    struct net_task task; /* runs at the end of the round */
    bool posted;
    struct net_timer next_round; /* runs while batches of stream topics are left in `due` */
};

void lines_init(struct lines *all);
void lines_free(struct lines *all, struct net_loop *loop);

/* Adds a submission to the line of its key. in_flight: messages of the producer. Returns false if it needs a send. */
bool line_take(crocket_producer *p, struct route *r, const struct submission *one, int64_t in_flight);
/* Splits the line that may have earlier messages with this send's key. */
void line_split_before(const struct send *s);
void lines_split(crocket_producer *p);
/* Has the blocked lines look again, since a sequence has ended or stopped. */
void lines_unblock(crocket_producer *p);

#endif
