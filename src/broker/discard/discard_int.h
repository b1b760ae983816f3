/* The discard journal as its own files see it. */
#ifndef CROCKET_BROKER_DISCARD_DISCARD_INT_H
#define CROCKET_BROKER_DISCARD_DISCARD_INT_H

#include "broker/discard/discard_file.h"
#include "broker/discard/discard_set.h"
#include "broker/discard/discards.h"
#include "os/repeater.h"
#include <pthread.h>

struct discards {
    struct broker *b;
    uint64_t run; /* tells the numbers of changes from those of other processes */
    struct repeater thread;
    /* discard_expect_reset: hash of the group and the topic, and the monotonic time until which it counts; 0: none. */
    _Atomic uint64_t reset_of;
    _Atomic int64_t reset_until_ms;
    atomic_bool is_awaited; /* set by discards_hurry */

    pthread_mutex_t lock; /* guards the members below; never held during I/O */
    struct discard_set set;
    int64_t saved, confirmed; /* last change that is durable here; that is on the replicas, too */
    struct discard_exchange exchange;
    int64_t exchanged_ms; /* monotonic; 0: never */

    pthread_mutex_t saving; /* guards the next two; taken before `lock` */
    struct discard_file file;
    int64_t filed; /* last change that is saved outside the reserve */

    pthread_mutex_t ordering; /* guards `order`; taken before `lock` */
    struct discard_order {
        struct discard *ranges; /* of operators' orders that are being carried out */
        size_t count, cap;
        struct arena texts;
        int64_t added_ms; /* monotonic time of the last one */
    } order;

    /* The members below belong to the thread. */
    struct discard_replication replication;
    int64_t awaited, awaited_version; /* change that replicas are asked to copy, and the version of their tables then */
    int64_t progress_ms;              /* monotonic time when nothing was waiting, or something was confirmed */
    int64_t noted_ms;                 /* monotonic time of the last step */
    int64_t remembered;               /* last deletion plus last change when deletions were looked at */
    int64_t reported;                 /* change of which the findings are reported; -1: they are left to the master */
};

/* Makes the thread save and confirm all changes at once. */
void discards_hurry(struct discards *j);

/* discard.c */
/* Adds a record of the scope DISCARD_OF_ORDER. False: out of memory. */
bool discard_note_order(struct broker *b, const struct discard *d, struct str ranges, int64_t count);

/* discard_order.c; not on an event loop */
/* Adds a range to the order that is being carried out. */
void discard_order_add(struct broker *b, const struct discard *d);
/* Calls fn for the ranges of a group and a queue that are not recorded yet. */
void discard_order_each_in(struct broker *b, struct str topic, struct str group, int32_t queue_id,
                           void (*fn)(void *arg, const struct discard_record *r), void *arg);
/* Records the ranges. False: one was added in the last idle_ms, or memory has run out; they stay. */
bool discard_order_end(struct discards *j, int64_t idle_ms);
void discard_order_free(struct discard_order *o);

/* discard_cut_end.c */
void discards_check_cut_end(struct discards *j);

/* discard_findings.c */
void discards_report_findings(struct discards *j);

#endif
