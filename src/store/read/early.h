/*
 * Interface to early copies (src/tier/early.h, docs/adr/0037): unread records of low-volume topics, side by side. They are a
 * cache. The consume queue says which records a reader gets, and the log has all of them.
 *
 * Ownership: struct store_early must exist until store_close has returned. Threads: any, unless a function says otherwise.
 */
#ifndef CROCKET_STORE_READ_EARLY_H
#define CROCKET_STORE_READ_EARLY_H

#include "store/store.h"

#define EARLY_FOLDER "earlycopies"

struct store_early {
    void *arg;
    /* Brings the copy of the entry's record into memory, with those that follow it. False: there is none. May block. */
    bool (*load)(void *arg, struct cq *q, const struct store_entry *e);
    /* Finds loaded copies of consecutive records from this queue offset on, which the caller releases. Does not block. */
    bool (*find)(void *arg, const struct cq *q, int64_t offset, struct store_range *out);
    /* Writes and deletes copies, on the cleaner's thread. Returns whether there is more to do at once. */
    bool (*step)(void *arg);
    /* Deletes all copies, and returns whether there were any. May block. */
    bool (*drop)(void *arg);
    _Atomic int64_t bytes; /* of its files */
};

/* ---- for the owner of the copies ---- */

void store_set_early(struct store *s, const struct store_early *early); /* call before store_start */
/* Returns for how long a range has to be complete before it is copied; less than 0: there are to be no copies. */
int64_t store_early_delay_ms(const struct store *s);
/* Returns the part of the log that consumers can see, and that memory is large enough to have. */
struct store_span store_early_span(const struct store *s);
/* Return whether the disk has room for the copies that it has, and for more of them. */
bool store_early_may_stay(struct store *s);
bool store_early_may_grow(struct store *s);
/* Returns whether n bytes of the log, from this position in the range on, can be read without the disk. */
bool store_range_is_in_memory(struct store *s, const struct store_range *log, size_t at, size_t n);
/* Decodes e->size bytes. Returns whether they are intact, and the record of this entry of an ordinary queue. */
MUST_USE bool store_is_record_of(const struct store *s, const struct cq *q, const struct store_entry *e,
                                 const uint8_t *record, struct msg_view *v);
/* Deletes the files and their folder. One that stays only takes space, since no later process reads it. */
void store_early_remove(const struct fs *fs, const char *root);

/* ---- for the store's reads ---- */

/* Continues a read that has ended with GET_COLD, if the copies of its next records are loaded. Does not block. */
void early_get(struct store *s, struct cq *q, uint32_t max_count, int64_t max_bytes, store_filter_fn filter,
               void *filter_arg, struct get_result *out);
/* Loads what early_get needs. False: the log has to be read. May block. */
bool early_warm(struct store *s, struct cq *q, int64_t offset);

#endif
