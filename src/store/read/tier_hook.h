/*
 * Interface to tiered storage (src/tier), which has messages that the commit log no longer has. For all messages before
 * the oldest one that a queue has in the log, the store calls these functions.
 *
 * Ownership: struct store_tier_hook and the objects it refers to must exist until store_close has returned. Threads:
 * any; the functions block only if they may wait.
 */
#ifndef CROCKET_STORE_TIER_HOOK_H
#define CROCKET_STORE_TIER_HOOK_H

#include "store/index/index.h"
#include "store/store.h"

/* Consecutive messages of a queue, fetched from tiered storage into memory. */
struct store_piece {
    struct log_segment *segment;       /* memory allocated by store_memory */
    const struct store_entry *entries; /* with store times; physical_offset is the position in `segment` */
    uint32_t n;                        /* number of entries, at least 1 */
    void *owner;
    int64_t expired_below; /* messages that are missing in front of this queue offset have expired: none was damaged */
    const struct store_tier_hook *lender; /* for a hook that passes reads on to another one */
};

enum older_found {
    OLDER_FOUND,
    /* The messages are not in memory: call again with may_wait. If may_wait was set, tiered storage cannot be reached
     * at the moment. */
    OLDER_FAR,
    OLDER_NONE,
    /* From find: messages from that offset on were saved, but none is intact. From find_record: the record was saved,
     * but cannot be used. */
    OLDER_DAMAGED,
};

/* Gets an intact record; both are NULL for something damaged. Returns 0; 1 to stop; or -1 with err. */
typedef int older_record_fn(void *arg, const struct msg_view *v, const uint8_t *record, struct err *err);

struct store_tier_hook {
    void *arg;
    /* Finds the message at the queue offset or, if there is none, the next one. *out: consecutive messages that include
     * it. */
    enum older_found (*find)(void *arg, struct cq *q, int64_t offset, bool may_wait, struct store_piece *out);
    /* Finds the message at this log offset. *out: consecutive messages that include it; *index: its entry. May wait. */
    enum older_found (*find_record)(void *arg, int64_t physical_offset, struct store_piece *out, uint32_t *index);
    void (*release)(void *arg, struct store_piece *p);
    /* Returns the queue offset of the first message stored at this time or later (above: later); -1: there is none. May
     * wait. */
    int64_t (*by_time)(void *arg, struct cq *q, int64_t time, bool above);
    /* Returns an estimated store time for the message at this queue offset; -1: unknown. Does not wait. */
    int64_t (*time_near)(void *arg, struct cq *q, int64_t offset);
    int64_t (*earliest_time)(void *arg); /* returns the store time of the oldest message in tiered storage; -1: none */
    /* Searches the index like index_query, for messages before log_min. May wait. */
    size_t (*query)(void *arg, const struct index_asked *asked, int64_t log_min, int64_t *offsets, size_t max);
    /* Returns the log offset below which all messages are in tiered storage, so that the commit log may be deleted. */
    int64_t (*safe_end)(void *arg);
    /* Deletes the messages of a topic that lie in front of its deletion from tiered storage, or takes that back
     * (DELETION_REVOKED). */
    void (*forget)(void *arg, const struct store_deletion *d);
    /* Lets the queues of a topic whose deletion was taken back continue behind their messages in tiered storage. Call
     * after they have got back what the log has, and before the topic takes messages. May block. */
    void (*comes_back)(void *arg, struct str topic);
    /* Returns the queue offset from which tiered storage has the keys of a compaction topic's queue; INT64_MAX: it has
     * none. Does not wait. May be NULL. */
    int64_t (*keys_from)(void *arg, const struct cq *q);
    /* Calls fn for a topic's records in the log range [from, to), also for deleted and expired ones; those of one queue
     * in their order. Returns 0, or -1 with err. May block. May be NULL. */
    int (*each_record)(void *arg, struct str topic, int64_t from, int64_t to, older_record_fn *fn, void *fn_arg,
                       struct err *err);
};

/* Sets the functions with which the store reads tiered storage, or without that another replica. Any thread; they
 * cannot be replaced by others. */
void store_set_tier_hook(struct store *s, const struct store_tier_hook *older);
/* Sets the offset from which on the queue has messages in tiered storage; INT64_MAX: none. */
void store_set_older_min(struct cq *q, int64_t offset);
/* Says whether tiered storage may have messages of which it has not told the store yet. Readers then ask it for all
 * messages in front of the log. */
void store_set_older_unknown(struct store *s, bool unknown);
/* Makes a queue without messages in the log continue at this offset. Call while no messages are appended. */
void store_queue_begins(struct store *s, struct cq *q, int64_t offset);

/* Allocates memory for messages that can be sent to clients like a part of the log, with sendfile. Fill it before other
 * threads use it; seg_release (log/commitlog.h) frees it. NULL: out of memory. */
struct log_segment *store_memory(struct store *s, size_t size, uint8_t **at);
void store_free_memory(struct store *s); /* makes a background thread free the memory that seg_release has released */
/* Computes the entry that the record must have in queue q. False: the record belongs to another queue. */
bool store_entry_of(const struct store *s, const struct cq *q, const struct msg_view *v, struct store_entry *e);
/* Returns whether a record with these flags gets a queue offset and a queue entry. Half messages and rollbacks do
 * not. */
static inline bool store_is_queued(int32_t sys_flag)
{
    int32_t kind = sys_flag & MSG_FLAG_TRANSACTION_MASK;
    return kind == 0 || kind == MSG_FLAG_TRANSACTION_COMMIT;
}

#endif
