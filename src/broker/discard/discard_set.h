/*
 * The records of the discard journal in memory: sorted, without overlaps, and of a bounded size.
 *
 * Sets can be merged in any order and any number of times: ranges are united, and of two states the newer one counts.
 * So replicas, and the files of one broker, need no agreement on which of them is ahead.
 *
 * A set that is too large makes room among the names that take most of it (discard_folds.h). It adds their oldest ranges
 * to totals of their topic and group, and the oldest of those to totals of their reason. It remembers up to which version
 * it has done so. Other sets then take its totals in place of these records.
 *
 * A zeroed set is empty. Not thread-safe. Functions that return bool return false when memory runs out; the call can be
 * repeated.
 */
#ifndef CROCKET_BROKER_DISCARD_DISCARD_SET_H
#define CROCKET_BROKER_DISCARD_DISCARD_SET_H

#include "broker/discard/discard_folds.h"

enum {
    /* Limits for the JSON of all records: before one is added, and at any time. Between them a replica leaves it to its
     * master to make room. */
    DISCARD_SET_BYTES = 1000 * 1024,
    DISCARD_SET_BYTES_MAX = 1023 * 1024,
    DISCARD_TEXT_MAX = DISCARD_SET_BYTES_MAX + 256, /* what discard_set_write then appends at most */
    DISCARD_RANGES_BYTES = 128 * 1024,              /* an order with more ranges takes several records */
};

/* The details of records that restoreTrash takes back. */
#define DISCARD_TOPIC_DELETED "the topic was deleted"
#define DISCARD_TOPIC_LEFT    "given up when the topic left this broker, before the end of their retention"

/* A record with its strings, in one allocation. */
struct discard_entry {
    struct discard_record record;
    struct str json;
    int64_t change;    /* number of the last change of this entry, counted by this set alone */
    int64_t wanted_ms; /* monotonic time when a cursor last waited for it; 0: never */
    bool unlogged;     /* made or changed on this broker, and not in its log file yet */
};

struct discard_set {
    struct discard_entry **entries;
    size_t count, cap;
    size_t bytes; /* of the entries */
    struct discard_folds folds;
    int64_t version; /* highest version seen */
    int64_t changes; /* number of the last change */
};

void discard_set_free(struct discard_set *s);

/* Adds the messages of a range that the set does not have yet, or has as recovered. Sets count and version itself. */
bool discard_set_add(struct discard_set *s, const struct discard_record *r);
/* Adds an order. Sets its version and its identity. */
bool discard_set_add_order(struct discard_set *s, const struct discard_record *r);
/* Returns the number of the change since which the set has all messages of the range; 0: it lacks some. Unless that
 * change is `confirmed` or older, marks their entries as wanted at now_ms. */
int64_t discard_set_has(struct discard_set *s, const struct discard_record *r, int64_t confirmed, int64_t now_ms);
/* Returns whether trimming to DISCARD_SET_BYTES would fold an entry that was wanted at since_ms or later. */
bool discard_set_is_crowded(const struct discard_set *s, int64_t since_ms);
/* Folds records into totals until the set has at most this size. */
bool discard_set_trim(struct discard_set *s, size_t bytes, int64_t now_ms);

/* Marks those messages of the range as recovered that the set has. */
bool discard_set_recover(struct discard_set *s, const struct discard_record *r);
/* Marks the ranges that the last deletion of a topic has left as recovered. */
bool discard_set_undelete(struct discard_set *s, struct str topic, int64_t now_ms);
/* Acknowledges findings up to a version, of one topic or (empty) of all, but only a few with each call. *count grows by
 * their number. */
bool discard_set_acknowledge(struct discard_set *s, int64_t version, struct str topic, int64_t now_ms, int64_t *count);

/* Returns the incarnation of a topic as far as the set knows it; -1: the topic was never deleted. */
int64_t discard_set_incarnation(const struct discard_set *s, struct str topic);
/* Makes the set remember a later incarnation, as a total without messages. */
bool discard_set_incarnate(struct discard_set *s, struct str topic, int64_t incarnation, int64_t now_ms);

/* Returns the index of the first entry of a topic, or of what follows it. Entries are sorted by topic, then by group,
 * then by queue; totals and orders have queue 0. */
size_t discard_set_seek(const struct discard_set *s, struct str topic, struct str group, int32_t queue_id);

/* Appends a JSON object with the records that have changed after the change `since`. */
void discard_set_write(const struct discard_set *s, int64_t since, struct buf *out);
/* Merging what another set has written takes two steps: first what it has folded, then each record. */
bool discard_set_merge_folded(struct discard_set *s, const struct json *journal, int64_t now_ms);
bool discard_set_merge(struct discard_set *s, const struct discard_record *r);

#endif
