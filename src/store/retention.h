/*
 * What retention (clean_step.c) needs from the broker: whether messages still wait in a log file, copies of those that
 * outlive it, and a record of what it deletes. The store does not wait for the broker. It keeps the file and leaves a
 * question, which the broker takes and answers. docs/adr/0033 has the rules for a full disk. Threads: any.
 */
#ifndef CROCKET_STORE_RETENTION_H
#define CROCKET_STORE_RETENTION_H

#include "base/str.h"

struct store;

enum retention_cause {
    RETENTION_EXPIRED,
    RETENTION_EARLY,  /* the disk is full. Nothing waited in the file, and the keeper has reported what is lost */
    RETENTION_FORCED, /* the disk is full, and it is not known what is lost */
    RETENTION_LOST,   /* another program has deleted the file */
};

/* Called on the cleaner's thread when the log file [from, to) is given up. Must not block. */
typedef void retention_deleted_fn(void *arg, int64_t from, int64_t to, enum retention_cause cause);

/* ---- floods ---- */

/* The order in which topics lose their copies on a full disk. */
enum eviction_rank {
    RANK_FLOOD,     /* has most of the recent growth of the disk's logs, and has had it for a while */
    RANK_TOO_LARGE, /* would not fit into the quota */
    RANK_GROWING,   /* has most of the latest growth */
    RANK_OTHER,
    RANK_LONG_LIVED, /* only from the keeper: outlives the log by its retention */
    RANK_NONE,
};

/* Returns a topic's rank as of the last time that the disk lacked room. copies: its bytes outside of the log. */
enum eviction_rank store_eviction_rank(struct store *s, struct str topic, int64_t copies);
/* Returns whether the topic floods, and is about to lose its oldest messages for that. */
bool store_loses_to_flood(struct store *s, struct str topic);
/* Returns whether the messages that wait for this topic fill the disk now, so that storing them anew makes no room. */
bool store_floods_with_waiting(struct store *s, struct str topic);
/* Returns 0 if cleaning can make up for a copy of this size without deleting other copies; -EBUSY if it has to make room
 * first; otherwise -ENOSPC. unread: the part that counts towards the quota. */
int store_room_for_copy(struct store *s, int64_t size, int64_t unread);

/* ---- the keeper ---- */

/* What is kept of a log file, besides long-lived topics. */
enum keep_flag {
    KEEP_TRASH = 1, /* deleted long-lived topics that may come back */
    KEEP_UNREAD = 2,
    KEEP_ALL = 4,      /* whatever a client can still read */
    KEEP_NO_FLOOD = 8, /* leave out topics of RANK_FLOOD, and report all losses */
};

/* The copies that go next. */
struct eviction {
    enum eviction_rank rank;
    int64_t bytes; /* of the largest topic of that rank */
};

/* Keeps messages that outlive their log file on the same disk (tier/retained.h). Called on the cleaner's thread. */
struct store_keeper {
    void *arg;
    /* Makes what it keeps of the log file [from, to) durable. Returns 0, or a negative errno value: the file stays.
     * -EBUSY: it waits for the trash. */
    int (*keep)(void *arg, int64_t from, int64_t to, unsigned flags);
    /* Called in each round of cleaning; now: an administrator has asked for that. */
    void (*tend)(void *arg, bool now);
    /* for_quota: only unread copies and those of floods count. */
    struct eviction (*next_eviction)(void *arg, bool for_quota);
    bool (*evict)(void *arg, bool for_quota); /* deletes the oldest part of those; false: it could not */
    /* The size of its copies, and of those that it has only because they are unread. */
    _Atomic int64_t bytes, unread_bytes;
};

/* Call before store_start. The keeper must exist until store_close has returned. */
void store_set_keeper(struct store *s, const struct store_keeper *keeper);

/* ---- waiting messages ---- */

/* From now on a file is deleted only after store_retention_answer. Call before store_start. */
void store_retention_attach(struct store *s, retention_deleted_fn *deleted, void *arg);
/* Takes the question: returns the end of the files that are kept until there is an answer; 0: there is none. */
int64_t store_retention_question(struct store *s);
/* Returns whether the disk lacks room, or will in some seconds. An answer counts for as long as that lasts; otherwise for
 * one round of cleaning. */
bool store_retention_is_urgent(struct store *s);
void store_retention_urge(struct store *s, int64_t ms); /* makes that true for so long, as a replica lacks room */
/* Puts a question back, to be taken again. */
void store_retention_postpone(struct store *s, int64_t question);
/* Answers: nothing waits below this log offset. */
void store_retention_answer(struct store *s, int64_t needed_from);

#endif
