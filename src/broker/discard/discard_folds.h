/*
 * Which records a full discard journal adds to totals, and its memory of that (discard_set.h).
 *
 * Room is made among the names that take most of it. A record's name is "TOPIC GROUP", and permissions divide names by
 * their beginnings. So the choice follows the beginning with the most bytes, letter by letter: a flood displaces records
 * of its own tenant, and there of its own topic.
 *
 * Zeroed folds are empty. Not thread-safe.
 */
#ifndef CROCKET_BROKER_DISCARD_DISCARD_FOLDS_H
#define CROCKET_BROKER_DISCARD_DISCARD_FOLDS_H

#include "model/discard.h"

struct discard_entry;

enum {
    /* Ranges and orders, then totals of topics; each as others and as findings. The largest class has to make room, so a
     * flood of expired ranges does not displace findings. */
    DISCARD_CLASSES = 4,
    DISCARD_BATCH = 64, /* records changed at once: event loops do that, or wait for it */
    DISCARD_PREFIX_MAX = 63,
    DISCARD_FOLDS_MAX = 128,
    DISCARD_FOLD_BYTES = DISCARD_PREFIX_MAX + 64, /* of the JSON of one, at most */
};

/* The records of a class up to a version, as far as their names begin with the prefix. */
struct discard_fold {
    char prefix[DISCARD_PREFIX_MAX + 1];
    size_t class_id;
    int64_t version;
    int64_t change; /* as in struct discard_entry */
};

struct discard_folds {
    int64_t of_all[DISCARD_CLASSES]; /* versions for the empty prefix; release 0.2.0 knows only these */
    /* When there are too many, the oldest is dropped. A replica that has missed it then brings its records back, and they
     * count twice. */
    struct discard_fold items[DISCARD_FOLDS_MAX];
    size_t count;
};

/* Chooses what to fold next among sorted entries. The version is negative if nothing can be folded. */
struct discard_fold discard_fold_choose(struct discard_entry *const *entries, size_t count);
bool discard_fold_takes(const struct discard_fold *f, const struct discard_record *r);

/* Remembers a fold. Returns whether that has changed anything. */
bool discard_folds_add(struct discard_folds *all, const struct discard_fold *f, int64_t change);
bool discard_folds_have(const struct discard_folds *all, const struct discard_fold *f);
bool discard_folds_took(const struct discard_folds *all, const struct discard_record *r);
/* Returns whether totals of the broker may include messages of this topic and group. */
bool discard_folds_forgot(const struct discard_folds *all, struct str topic, struct str group);

/* Appends members of a JSON object, with the folds that have changed after the change `since`. */
void discard_folds_write(const struct discard_folds *all, int64_t since, struct buf *out);
/* Calls fn for each fold in such an object, ranges before totals, until it returns false. */
bool discard_folds_read(const struct json *journal, bool (*fn)(void *arg, const struct discard_fold *f), void *arg);

#endif
