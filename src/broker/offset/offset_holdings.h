/*
 * What the table of offsets says about claims (ha/claims.h): copies of its entries, and *marks*.
 *
 * A mark is a number that is stored like an offset, under a name that is no group's. So it is saved and replicated with the
 * offsets, and no release lists it as a group. A lost mark only lets more messages count as unread.
 *
 * Threads: any.
 */
#ifndef CROCKET_BROKER_OFFSET_OFFSET_HOLDINGS_H
#define CROCKET_BROKER_OFFSET_OFFSET_HOLDINGS_H

#include "base/arena.h"
#include "broker/offset/consumer_offset.h"

struct group_manager;

/* ---- copies of entries ---- */

struct held_queue {
    int32_t queue_id;
    bool has_moved;    /* its offset may be one that a consumer has committed */
    int64_t committed; /* -1: none */
    int64_t lowest;    /* likewise, but a pending reset counts */
    int64_t pulled;    /* -1: unknown */
    int64_t moved_ms;  /* monotonic time when the offset last changed, or a pull first went beyond it */
};

/* The offsets of a group in a topic, or marks. */
struct offset_holding {
    struct offset_holding *next;
    struct str topic, group;
    int64_t start_ms;  /* offset_start_time */
    int64_t pulled_ms; /* monotonic time of the last pull; 0: there was none */
    int64_t sum;       /* of the committed offsets */
    bool by_operator;
    size_t count;
    struct held_queue queues[]; /* sorted by id */
};

/* Returns the holdings of a topic, or of all if that is null. One that changes meanwhile may come twice. They are complete
 * if arena_ok(a). Not on an event loop. */
struct offset_holding *offset_holdings(struct offset_manager *m, struct str topic, struct arena *a);
const struct held_queue *holding_queue(const struct offset_holding *h, int32_t queue_id); /* NULL: it has none */

/* ---- marks ---- */

enum offset_mark {
    MARK_NONE,   /* the name is a group's */
    MARK_RESENT, /* send/resent.h */
    /* For each queue: how far it was fetched by consumers that do not commit, or given up by a deleted group. */
    MARK_FETCHED,
    /* For a topic and group: holding.sum when the group lost its claim. Any commit that moves an offset outdates the mark. */
    MARK_LAPSED,
    MARK_UNCOMMITTED,
    /* For a group: when it was deleted without its offsets. It is outdated when the group exists again. */
    MARK_DELETED,
    /* For a group and a topic, both in its name (client/filter_marks.c): a hash of the filter of its running members. */
    MARK_FILTER,
    /* For the broker: the lapsed groups of an earlier release have been found. */
    MARK_JUDGED,
};

/* A consumer that is so far ahead of its offset has not merely filled its cache. */
enum { UNCOMMITTED_MESSAGES = 10000 };

enum offset_mark offset_mark_of(struct str name, struct str *group);
/* Reads the name of a MARK_RESENT. */
bool offset_run_begin(struct str name, int32_t *queue_id, int64_t *from);
/* For the marks from MARK_LAPSED on. Topic and group are null where the mark has none. offset_mark returns -1 for none. */
int64_t offset_mark(struct offset_manager *m, enum offset_mark mark, struct str topic, struct str group);
void offset_set_mark(struct offset_manager *m, enum offset_mark mark, struct str topic, struct str group,
                     int64_t value);
void offset_delete_mark(struct offset_manager *m, enum offset_mark mark, struct str topic, struct str group);
/* Raises MARK_FETCHED. */
void offset_note_fetched(struct offset_manager *m, struct str topic, int32_t queue_id, int64_t offset);

/* That the table lacks a group is no proof: it may be lost or not copied yet, or the group has only read elsewhere. */
bool offset_group_is_deleted(struct offset_manager *m, struct group_manager *groups, struct str group);

#endif
