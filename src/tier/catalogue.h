/*
 * The catalogue of tiered storage: which parts exist, and which messages of each queue they have. Footers of parts are
 * kept in a folder of the store, so a start needs no network. A part saved by another broker of the group is added when
 * its name is found in the bucket.
 *
 * A part is named FROM-TO-GENERATION-CRC, with the CRC of its footer, so that brokers with the same name do not
 * overwrite each other's parts. Of two parts that overlap, the one that ends later is valid; if both end together, the
 * longer one; if they also begin together, the one with the higher generation, or the one known first. So a merged part
 * replaces its components. And parts saved by a former master that does not know its successor yet have no effect.
 *
 * A queue consists of rows, one for each part. Rows that have expired or belong to a deleted topic are ignored. If the
 * offsets of a queue begin again, its topic was deleted and created again, and earlier rows are ignored, too.
 *
 * Ownership: the catalogue owns parts; a row returned by a search keeps its part until part_release. Thread-safe. No
 * function uses the network, but catalogue_add, _write, _drop, _save_deleted and _load write files.
 */
#ifndef CROCKET_TIER_CATALOGUE_H
#define CROCKET_TIER_CATALOGUE_H

#include "base/err.h"
#include "os/fs.h"
#include "tier/part.h"

#include <stdatomic.h>

enum { PART_NAME = 64, CATALOGUE_DELETED_MAX = 64 << 20 };

struct part {
    atomic_int refs;
    char name[PART_NAME];
    int64_t from, to;
    int32_t generation;
    int64_t last_time;      /* store time of the last message */
    atomic_bool is_written; /* the footer has been saved in the folder */
    struct part_footer footer;
    struct part_footer light; /* of its light index, whose rows of light message queues count like the others */
    bool light_is_unknown;    /* the file was missing when the part was added */
};

/* The messages of one queue in one part. */
struct row {
    struct part *part;
    const struct part_queue *queue;
};

struct catalogue_rules {
    void *arg;
    /* Returns how long messages of the topic are kept, in ms. */
    int64_t (*keep_ms)(void *arg, struct str topic);
    /* Returns the queue offset from which messages are kept whatever their age; INT64_MAX: none are. May be NULL. */
    int64_t (*needed_from)(void *arg, struct str topic, int32_t id);
    /* Returns the time of the oldest data outside of parts to which a deletion may apply. May be NULL. */
    int64_t (*oldest_other)(void *arg);
    /* Called when the first offset of a queue in tiered storage has changed; INT64_MAX: there are no messages any
     * more. */
    void (*begins)(void *arg, struct str topic, int32_t id, int64_t offset);
    /* Returns the queue offset below which messages are not wanted, whatever their age. May be NULL. */
    int64_t (*unwanted_below)(void *arg, struct str topic, int32_t id);
    /* Reads p->light before the part is added. Returns -1 with err. May be NULL. */
    int (*load_light)(void *arg, struct part *p, size_t footer_size, struct err *err);
};

struct catalogue;

/* Creates an empty catalogue. Returns NULL when out of memory. */
struct catalogue *catalogue_new(const struct fs *fs, const char *dir, const struct catalogue_rules *rules);
void catalogue_free(struct catalogue *c); /* accepts NULL */
/* Loads the footers in the folder. Returns 1 if some could not be loaded: the bucket has them, too. */
int catalogue_load(struct catalogue *c, struct err *err);

bool part_name_read(struct str name, int64_t *from, int64_t *to, int32_t *generation);
void part_name_write(char out[PART_NAME], int64_t from, int64_t to, int32_t generation, struct str footer);
void part_release(struct part *p);

/* Adds a part. footer: as at the end of the object. Returns 1 if another part replaces this one, which is therefore not
 * needed. */
int catalogue_add(struct catalogue *c, struct str name, struct str footer, struct err *err);
/* Saves footers that could not be written when their parts were added. */
void catalogue_write(struct catalogue *c);
void catalogue_drop(struct catalogue *c, struct str name);
bool catalogue_has(struct catalogue *c, struct str name);
/* Returns the part of that name, or NULL. The caller releases it with part_release. */
struct part *catalogue_get(struct catalogue *c, struct str name);
/* Returns whether another part replaces the named one. */
bool catalogue_replaces(struct catalogue *c, struct str name);

/* Records that the topic was deleted at this time (ms); later messages belong to a new topic of that name. */
void catalogue_forget(struct catalogue *c, struct str topic, int64_t time);
/* Writes the file CATALOGUE_DELETED if the deletions have changed. */
void catalogue_save_deleted(struct catalogue *c);
/* Takes back the last deletion of the topic, unless that came after the time of the revocation: a new replica reads old
 * revocations when it knows later deletions from the bucket. */
void catalogue_revoke(struct catalogue *c, struct str topic, int64_t revoked_at);
/* Returns the time of the topic's last deletion; -1: none is known. */
int64_t catalogue_deleted_at(struct catalogue *c, struct str topic);
/* Records all deletions of topics in the text of another broker's CATALOGUE_DELETED file. */
void catalogue_forget_all(struct catalogue *c, struct str deleted);
/* File name. The file has a line "TIME TOPIC" for each deletion, and "-TIME TOPIC" for one that was taken back. */
#define CATALOGUE_DELETED "deleted"
/* Hides messages whose retention time is over at `now`. */
void catalogue_refresh(struct catalogue *c, int64_t now);

/* Returns the log offset where the last part ends, or -1 without parts. */
int64_t catalogue_end(struct catalogue *c);
/* Returns the store time of the oldest message, or -1 without messages. */
int64_t catalogue_first_time(struct catalogue *c);
size_t catalogue_count(struct catalogue *c);
/* Returns a part; number 0 is the newest one. Returns NULL if there are no more. The caller releases it with
 * part_release. */
struct part *catalogue_newest(struct catalogue *c, size_t number);
/* Returns the size of the part's records that have neither expired nor been deleted. */
uint64_t catalogue_live_bytes(struct catalogue *c, const struct part *p);
bool catalogue_is_live(struct catalogue *c, const struct row *r);

/* Finds the row with the first message at or behind the offset. The caller releases the row's part with
 * part_release. */
bool catalogue_find(struct catalogue *c, struct str topic, int32_t id, int64_t offset, struct row *out);
/* Finds the row with the first message stored at this time or later; with `above`, only later. The message itself can
 * only be found by reading the row: it may even be the last one of a piece. */
bool catalogue_find_time(struct catalogue *c, struct str topic, int32_t id, int64_t time, bool above, struct row *out);
/* Returns the part that covers this log offset, or NULL. The caller releases it with part_release. */
struct part *catalogue_find_log(struct catalogue *c, int64_t offset);
/* Likewise, but the next part if none covers the offset. */
struct part *catalogue_next_log(struct catalogue *c, int64_t offset);

/* Calls fn with the end of each queue whose last part ends at or before this log offset, even if its messages have
 * expired. Queues of deleted topics are skipped. */
void catalogue_ends(struct catalogue *c, int64_t log_offset,
                    void (*fn)(void *arg, struct str topic, int32_t id, int64_t end), void *arg);

#endif
