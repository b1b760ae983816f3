/*
 * What a mirror asks about the pending messages of its topics (message/pending.h). Storing is idempotent: the key index tells
 * what this broker has already, so a mirror may offer a message any number of times, and in either direction.
 *
 * Threads: any that may block. Lists of topics are separated by commas.
 */
#ifndef CROCKET_BROKER_MIRROR_PENDING_H
#define CROCKET_BROKER_MIRROR_PENDING_H

#include "broker/access/caller.h"
#include "message/pending.h"

struct broker;

struct pending_read {
    int32_t kinds; /* PENDING_TIMED and PENDING_RETRY, alone or together; PENDING_POPPED; PENDING_HALF */
    bool own;      /* without copies from the other region */
    struct str topics;
    int64_t from;     /* log offset to go on from; 0: the beginning; -1: by since_ms */
    int64_t since_ms; /* store time; only for what waits for a time */
};
struct pending_page {
    int64_t next; /* `from` of the next call */
    bool more;    /* otherwise all that was stored before the call is read */
    int64_t now_ms;
};
/* Appends some records, in the order of the log. Messages that are delivered are left out; recalls never are. Without topics
 * it only tells where the log ends. */
bool pending_read(struct broker *b, const struct caller *c, const struct pending_read *args, struct buf *records,
                  struct pending_page *page, struct refusal *no);

struct pending_store {
    int32_t kind;     /* PENDING_TIMED for all that waits for a time; PENDING_HALF; PENDING_QUEUED */
    struct str group; /* for PENDING_QUEUED */
    /* Stores nothing. The records need no bodies: prepared_transaction_offset has the body's CRC. */
    bool dry_run;
    struct str records;
    bool resent; /* they are dead letters of the group: those that this broker has are marked as resent */
};
/* Stores the messages that this broker lacks, and waits for its replicas. Appends an enum pending_answer for each. */
bool pending_store(struct broker *b, const struct caller *c, const struct pending_store *args, struct buf *answers,
                   struct refusal *no);

/* Ends the checks of half messages that the home has taken over. halves: "LOG_OFFSET:EPOCH,...". Refused unless their
 * topics are standbys in these epochs. */
bool pending_release(struct broker *b, const struct caller *c, struct str halves, struct refusal *no);

#endif
