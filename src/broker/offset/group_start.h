/*
 * Where a group begins in a queue in which it has no offset: not after the first message stored since it began to read the
 * topic, on whichever broker (decision 28). Each broker keeps that time with the group's offsets, and asks the others for
 * theirs when it needs it.
 *
 * The first group of an unread topic (topic/topic_unread.h) gets the earliest time, and so all messages. A broker gives
 * that time away once, when the topic ends to be unread there. A group that begins ends that state on all brokers before
 * it looks at their times, so they all come to the same result for it.
 *
 * Threads: any.
 */
#ifndef CROCKET_BROKER_OFFSET_GROUP_START_H
#define CROCKET_BROKER_OFFSET_GROUP_START_H

#include "base/arena.h"
#include "model/request_mode.h"
#include "model/topic_config.h"

struct broker;
struct cq;
struct topic;

/* ---- asking other brokers; times are by this broker's wall clock ---- */

enum { START_DOUBT_MS = 300000 }; /* a group that has begun on one broker reaches the others within this time */

struct group_start {
    struct group_start *next;
    struct str group;
    int64_t ms;
};

struct topic_starts {
    struct str name;
    /* Start time for the groups of Java's brokers and older releases, which store none; 0: they are left out. */
    int64_t assumed_ms;
    bool wants_config;
    /* Results: */
    struct group_start *starts;       /* a group is listed once for each broker */
    struct topic_config *config;      /* on another broker of this cluster; NULL: none has it */
    struct group_request_mode *modes; /* of the topic on that broker */
    size_t mode_count;
    struct str *brokers; /* that have responded, and have the topic */
    size_t broker_count;
    bool is_unread, is_read; /* on at least one of them */
};

/* What a group that begins means for a topic that is unread. */
enum first_claim {
    CLAIM_NONE,  /* the topic stays unread */
    CLAIM_FIRST, /* the group gets all its messages */
    CLAIM_LATER, /* no group does: this one has a start of its own, or the topic has been read elsewhere */
};

struct start_inquiry {
    struct topic_starts *topics; /* without any, only the name server is asked */
    size_t count;
    struct str group;       /* null: all groups */
    bool is_for_added;      /* the topics have just been added here: one of many brokers may respond for all */
    int64_t away_ms;        /* brokers that have been away for longer do not count */
    enum first_claim claim; /* of the group, which the brokers settle before they respond */
    /* Results: */
    int64_t gap_ms;   /* since when a server is missing; 0: none is */
    struct err gap;   /* which one, and why */
    bool has_failed;  /* a request has failed, and may succeed when repeated */
    uint32_t members; /* changes when brokers come or go; greater than 1 */
    /* Of a broker of this cluster that does not accept our credentials; code 0: none. That lasts, so it is no gap by itself. */
    struct err refusal;
};

struct group_starts *group_starts_new(void);
void group_starts_free(struct group_starts *s);
bool group_starts_may_ask(struct broker *b); /* returns whether there can be other brokers */
void group_starts_ask(struct broker *b, struct arena *a, struct start_inquiry *q);
/* Counts a broker that has refused the request as missing from now on. */
void group_starts_doubt_refusal(struct start_inquiry *q);
/* Returns for how long a missing broker counts: its groups get as long to start as they would have to read a message. */
int64_t group_starts_timeout_ms(const struct broker *b);

/* ---- the first group of a topic; these do not block ---- */

/* Call when a group reads or commits, and before asking for its first offset. Cheap unless the topic is unread. The first
 * call for a group counts. t may be NULL. */
void group_start_claim(struct broker *b, struct str group, const struct topic *t, enum first_claim claim);
/* Ends the unread state of the topic on this broker, unless it has ended. */
void group_start_settle(struct broker *b, struct str group, const struct topic *t, enum first_claim claim);
/* Returns whether the group is known to be owed all messages, as a first group or after a reset to the start. */
bool group_start_is_oldest(struct broker *b, struct str group, struct str topic);
/* Returns whether the group's consumers do not say where they would begin, and obey when their first pull is set back. */
bool group_start_is_unsaid(struct broker *b, struct str group, struct str topic);

/* ---- first offsets ---- */

/* Returns the offset of the first message stored since then; the oldest if the queue cannot be searched. May block. */
int64_t queue_offset_since(struct broker *b, struct str topic, int32_t queue_id, int64_t ms);

enum { START_PENDING = -1 };
#define START_ANYWHERE INT64_MAX

/* Returns the last offset at which the group may begin, or START_ANYWHERE if it is new. Blocks; on an event loop it
 * returns START_PENDING instead. */
int64_t group_start_offset(struct broker *b, struct str group, const struct cq *q);
/* The same for a pop of that time, which begins a new group. After START_PENDING a thread finds the result for a later
 * call. */
int64_t group_start_of_pop(struct broker *b, struct str group, const struct cq *q, int64_t pop_ms);
/* The same for a pull whose offset the consumer has chosen. Only a group that began before this broker became master is
 * owed messages. */
int64_t group_start_of_pull(struct broker *b, struct str group, const struct cq *q);
/* Finds one such result, and blocks. Returns false if no read waits. */
bool group_starts_step(struct broker *b);

#endif
