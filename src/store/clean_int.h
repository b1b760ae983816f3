/* The state of cleaning (clean_step.c). Members that are not atomic belong to the cleaner's thread. */
#ifndef CROCKET_STORE_CLEAN_INT_H
#define CROCKET_STORE_CLEAN_INT_H

#include <stdatomic.h>

#include "store/retention.h"

struct cleaner {
    struct retention_events events;            /* without `deleted` no broker is attached, and nobody is asked */
    const struct store_keeper *_Atomic keeper; /* NULL: no message outlives its log file on this disk */
    struct disk_member *member;                /* clean_disk.h */
    _Atomic int64_t question;                  /* store_retention_question */
    _Atomic int64_t answer;      /* store_retention_answer, plus 1; 0: there is none since the last round */
    _Atomic bool is_urgent;      /* for this store's own disk */
    _Atomic uint64_t needs;      /* counts how often a new log file on the disk has needed room */
    atomic_uint refused;         /* messages that were refused for the full disk since the last such need */
    _Atomic int64_t urged_until; /* store_retention_urge */
    _Atomic int64_t reserve_end; /* on a full disk, the broker's own records are accepted up to this log offset */
    int64_t prepared_in;         /* for the preparer: number of the last log file when it last prepared the next one */
    atomic_int clean_now;        /* remaining rounds of cleaning that may delete files at any hour (store_clean_now) */
    int64_t last_clean_ms, cleaned_log_min;
    int64_t kept_end;   /* end of the commit log file last reported as expired but not yet in tiered storage */
    int64_t cleared;    /* the highest answer since is_urgent was set */
    int64_t held_end;   /* end of the log file in which messages were waiting at the last answer */
    bool is_counted;    /* the disk is so full that a topic may have to be refused */
    bool is_watched;    /* that is likely enough to count every second, and not only in regular rounds */
    uint64_t needs_met; /* the value of `needs` when the disk last had room, or nothing was left to delete */
    int64_t no_space_usable,
        no_space_until;    /* the last copies did not fit into so much; monotonic time of the next try */
    int64_t missing_since; /* monotonic time since which the oldest log file has had no name; 0: it has one */
    int64_t trash_oldest;  /* no item of the trash is older than this wall clock time */
};

#endif
