/*
 * What retention (clean_step.c) needs from the broker: whether messages still wait in a log file, copies of those that
 * outlive it, and a record of what it deletes. The store does not wait for the broker. It keeps the file and leaves a
 * question, which the broker takes and answers. docs/adr/0033 has the rules for a full disk. Threads: any.
 */
#ifndef CROCKET_STORE_RETENTION_H
#define CROCKET_STORE_RETENTION_H

#include "base/str.h"
#include "store/room_rule.h"

struct cq;
struct store;

enum retention_cause {
    RETENTION_EXPIRED,
    RETENTION_EARLY, /* the disk is full */
    RETENTION_LOST,  /* another program has deleted the file */
};

struct refused_topic {
    struct str name;
    const struct holding *has;
};

/* Called on the cleaner's thread. */
struct retention_events {
    void *arg;
    /* The log file [from, to) is given up. Must not block. */
    void (*deleted)(void *arg, int64_t from, int64_t to, enum retention_cause cause);
    /* Sends to these topics, and to no others, have to be refused from now on (room_rule.h). May be NULL. */
    void (*refuses)(void *arg, const struct refused_topic *topics, size_t n);
};

/* ---- room, as of the last census ---- */

/* Returns the bytes that are left for protected messages, which may be less than 0. ROOM_UNLIMITED: no topic is near
 * its refusal, or it is not known what is read. */
int64_t store_room(struct store *s);
/* Takes the store_room of a replica in sync. The least one counts for some seconds. */
void store_note_replica_room(struct store *s, int64_t room);
bool store_topic_is_small(struct store *s, struct str topic);
/* Returns 0 if cleaning can make up for a copy of this size without deleting other copies; -EBUSY if it has to make room
 * first; otherwise -ENOSPC. */
int store_room_for_copy(struct store *s, int64_t size);

/* ---- the keeper ---- */

/* What is kept of a log file, besides the protected messages. */
enum keep_flag {
    KEEP_TRASH = 1,     /* deleted topics that may come back */
    KEEP_UNCLAIMED = 2, /* messages that nobody has read and no group is owed */
    KEEP_EARLY = 4,     /* those too: the file has not expired, so they are protected */
    KEEP_SMALL = 8,     /* the read messages of small topics */
    KEEP_ALL = 16,      /* whatever a client can still read */
};

/* What a message counts as on a full disk. Those from STORED_PROMISED on are protected. */
enum stored_as {
    STORED_SPARE,    /* no client can read it, or its time is over and no group is owed it */
    STORED_READ,     /* it outlives a log file that goes early only if its topic is small */
    STORED_PROMISED, /* read, but within its topic's retention */
    STORED_UNREAD,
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
    ROOM_LOG_FILE,
    ROOM_NONE,
};

/* The copies of a queue in one part. */
struct kept_copies {
    struct str topic;
    int32_t queue_id;
    int64_t from, to; /* queue offsets */
    int64_t bytes;
    enum stored_as state;
};

typedef void keeper_copies_fn(void *arg, const struct kept_copies *copies);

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
    /* For a message in the log, with its store time. */
    enum stored_as (*state_of)(void *arg, const struct cq *q, int64_t offset, int64_t time);
    void (*each_copy)(void *arg, keeper_copies_fn *fn, void *fn_arg);
    /* Returns the store time of the oldest part with copies that are not protected; -1: there is none. */
    int64_t (*oldest_copies)(void *arg, unsigned flags);
    bool (*evict)(void *arg, unsigned flags); /* deletes them from that part; false: it could not */
    _Atomic int64_t bytes;                    /* of its copies */
};

/* Call before store_start. The keeper must exist until store_close has returned. */
void store_set_keeper(struct store *s, const struct store_keeper *keeper);

/* ---- waiting messages ---- */

/* From now on a file is deleted only after store_retention_answer. Call before store_start. */
void store_retention_attach(struct store *s, const struct retention_events *events);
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
