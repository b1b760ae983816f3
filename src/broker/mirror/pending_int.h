/* Internals of pending messages. Threads: any that may block. */
#ifndef CROCKET_BROKER_MIRROR_PENDING_INT_H
#define CROCKET_BROKER_MIRROR_PENDING_INT_H

#include "base/map.h"
#include "broker/broker_int.h"
#include "broker/mirror/pending.h"
#include "broker/topic/topic_mirrored.h"
#include "message/topic_names.h"
#include "os/repeater.h"

_Static_assert((int)PENDING_DUE_QUEUE == (int)MIRROR_DUE_QUEUE, "both name one queue");

struct due_queues {
    struct broker *b;
    struct repeater repeater;
    struct map topics;       /* names of the topics that have a due queue; used by the thread only */
    bool listed;             /* the queues that the store had at the start are in `topics` */
    int64_t next_standby_ms; /* monotonic time at which standbys are looked at again */
    pthread_mutex_t storing; /* held by pending_store, so that two mirrors do not store the same message */
};

/* ---- pending_read.c ---- */

/* Checks that the caller may be a mirror, and that this broker is the master. */
bool mirror_check_caller(const struct broker *b, const struct caller *c, struct refusal *no);
/* Also checks that this broker can keep pending messages of another region. */
bool pending_check(const struct broker *b, const struct caller *c, struct refusal *no);
/* Puts the topics of a list that exist into the map, as name -> struct topic *. */
bool pending_topics(struct broker *b, const struct caller *c, struct str list, struct map *topics, struct refusal *no);

/* ---- pending_search.c: does this broker have a message? ---- */

enum pending_place {
    PLACE_DELIVERED = 1, /* the queues of its topic */
    PLACE_RECALLED = 2,  /* a recall names it */
    PLACE_WAITING = 4,   /* the timers, the delay levels or the due queue */
};

struct pending_search {
    struct broker *b;
    int64_t known;    /* log offset below which all records can be found */
    struct map added; /* messages that the caller is about to store */
    struct buf record;
    struct msg_view found; /* after READ_FOUND; its topic is null if it is one of `added` */
};

/* Waits until all that is stored can be found. Returns false if that takes too long. Call pending_search_end in any case. */
bool pending_search_begin(struct pending_search *s, struct broker *b);
void pending_search_end(struct pending_search *s);
/* Looks for a message in the form of message/pending.h. places: enum pending_place. Returns READ_FOUND, READ_EXPIRED if it is in
 * none of them, or READ_UNREADABLE if that cannot be told now. */
MUST_USE enum read_verdict pending_find(struct pending_search *s, const struct msg_view *v, unsigned places);
/* Makes later searches find a message that is not stored yet. Returns false when out of memory. */
MUST_USE bool pending_search_add(struct pending_search *s, const struct msg_view *v);
bool pending_search_has_added(const struct pending_search *s, const struct msg_view *v);

#endif
