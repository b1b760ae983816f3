/*
 * What retention (clean_step.c) needs from the broker: whether messages still wait in a log file, copies of those that
 * outlive it, and a record of what it deletes. The store does not wait for the broker. It keeps the file and leaves a
 * question, which the broker takes and answers. docs/adr/0033 has the rules for a full disk. Threads: any.
 */
#ifndef CROCKET_STORE_RETENTION_H
#define CROCKET_STORE_RETENTION_H

#include "base/str.h"

struct cq;
struct store;

enum retention_cause {
    RETENTION_EXPIRED,
    RETENTION_EARLY,  /* the disk is full. Nothing waited in the file, and the keeper has reported what is lost */
    RETENTION_FORCED, /* the disk is full, and it is not known what is lost */
    RETENTION_LOST,   /* another program has deleted the file */
};

/* Called on the cleaner's thread when the log file [from, to) is given up. Must not block. */
typedef void retention_deleted_fn(void *arg, int64_t from, int64_t to, enum retention_cause cause);

/* ---- who pays for a full disk (room_rule.h), as of the last time that it lacked room ---- */

/* Returns whether the topic would lose its oldest held messages if a new log file needed room. */
bool store_topic_pays(struct store *s, struct str topic);
bool store_has_payer(struct store *s); /* returns whether that is so for any topic */
bool store_topic_is_small(struct store *s, struct str topic);
/* Returns whether the topic is losing its oldest held messages now. */
bool store_loses_to_flood(struct store *s, struct str topic);
/* Returns whether the messages that wait for this topic are discarded now instead of being stored anew. */
bool store_floods_with_waiting(struct store *s, struct str topic);
/* Returns whether waiting messages have to go to make room. Discarding them is a loss on all replicas, so it begins only
 * with store_allow_discards, which counts for some seconds. */
bool store_wants_discards(struct store *s);
void store_allow_discards(struct store *s);
/* Returns 0 if cleaning can make up for a copy of this size without deleting other copies; -EBUSY if it has to make room
 * first; otherwise -ENOSPC. unread: the part that would add to the backlog. */
int store_room_for_copy(struct store *s, int64_t size, int64_t unread);

/* ---- the keeper ---- */

/* What is kept of a log file, besides long-lived topics. */
enum keep_flag {
    KEEP_TRASH = 1,     /* deleted long-lived topics that may come back */
    KEEP_HELD = 2,      /* and all losses are reported */
    KEEP_SMALL = 4,     /* the read messages of small topics */
    KEEP_ALL = 8,       /* whatever a client can still read */
    KEEP_NO_PAYER = 16, /* leave out the topics that pay */
};

/* What a message counts as on a full disk. Those from STORED_UNREAD on are held. */
enum stored_as {
    STORED_SPARE, /* no client can read it */
    STORED_READ,  /* it outlives its log file only if its topic is small */
    STORED_UNREAD,
    STORED_PROMISED, /* by its topic's retention, or as a dead letter */
    STORED_WAITING,
};

/* Whether it is known how far the groups have read. */
enum read_offsets {
    OFFSETS_UNKNOWN,
    OFFSETS_KNOWN,
    OFFSETS_ASSUMED, /* a replica that was away takes all messages for unread */
};

/* What a store can delete, in the order in which it goes. */
enum room_source {
    ROOM_EXPIRED_FILE,
    ROOM_READ_COPIES,
    ROOM_PAYER_COPIES,
    ROOM_LOG_FILE,
    ROOM_NONE,
};

/* time: the mean store time of the bytes. */
typedef void keeper_copies_fn(void *arg, struct str topic, enum stored_as state, int64_t bytes, int64_t time);

/* Keeps messages that outlive their log file on the same disk (tier/retained.h). Called on the cleaner's thread. `flags` are
 * bits of enum keep_flag. */
struct store_keeper {
    void *arg;
    /* Makes what it keeps of the log file [from, to) durable. Returns 0, or a negative errno value: the file stays.
     * -EBUSY: it waits for the trash. */
    int (*keep)(void *arg, int64_t from, int64_t to, unsigned flags);
    /* Called in each round of cleaning; now: an administrator has asked for that. */
    void (*tend)(void *arg, bool now);
    /* The functions below go by the offsets that this one has found. */
    enum read_offsets (*update_offsets)(void *arg);
    enum stored_as (*state_of)(void *arg, const struct cq *q, int64_t offset); /* for a message in the log */
    void (*each_copy)(void *arg, keeper_copies_fn *fn, void *fn_arg);
    /* Returns the store time of the oldest part with such copies; -1: there is none. */
    int64_t (*oldest_copies)(void *arg, enum room_source which, unsigned flags);
    bool (*evict)(void *arg, enum room_source which,
                  unsigned flags); /* deletes them from that part; false: it could not */
    _Atomic int64_t bytes;         /* of its copies */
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
