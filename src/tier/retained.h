/*
 * Retained messages: those that outlive their commit log file on a broker without tiered storage (docs/adr/0010). Just
 * before a file is deleted, each replica writes the records that have to stay as parts (part.h) to STORE/retained/log.
 * They are read like those in a bucket. Those are the unread messages, and those within their topic's own retention
 * (docs/adr/0033).
 *
 * There is no thread: the store's cleaning does the work (struct store_keeper). Until the first part there is no folder
 * either, and the store's readers know nothing of this.
 *
 * Ownership: retained_open before store_start, retained_close when nobody reads any more, retained_free after
 * store_close. The other functions are thread-safe, and may block.
 */
#ifndef CROCKET_TIER_RETAINED_H
#define CROCKET_TIER_RETAINED_H

#include "base/buf.h"
#include "store/read/tier_hook.h"
#include "tier/tier.h"

#define RETAINED_FOLDER "retained"

struct retained;

typedef void retained_deleted_fn(void *arg, struct str topic, int64_t from, int64_t to);

/* Callbacks to the broker. Thread-safe. */
struct retained_host {
    void *arg;
    /* These four are as in struct tier_host. */
    int64_t (*keep_ms)(void *arg, struct str topic);
    enum read_offsets (*each_claim)(void *arg, tier_claim_fn *fn, void *fn_arg);
    bool (*is_known)(void *arg, struct str topic);
    bool (*expires_unread)(void *arg, struct str topic);
    bool (*is_promised)(void *arg, struct str topic); /* its read messages are protected for keep_ms, too */
    bool (*is_internal)(void *arg, struct str topic); /* no client reads it */
    /* Calls fn for each deleted topic that outlives the log and may still come back, with the log range of its messages. */
    void (*each_deleted)(void *arg, retained_deleted_fn *fn, void *fn_arg);
    void (*fails)(void *arg, const char *why); /* NULL: all is well */
};

/* memory: bytes for messages that are being read. Returns NULL with err. */
struct retained *retained_open(struct store *s, const struct store_conf *conf, const struct fs *fs,
                               const struct retained_host *host, int64_t memory, struct err *err);
void retained_rebuilt(struct retained *r); /* as tier_rebuilt */
void retained_close(struct retained *r);   /* these two accept NULL */
void retained_free(struct retained *r);
int64_t retained_bytes(const struct retained *r); /* does not block */
void retained_purge(struct retained *r);          /* as tier_purge, in the next round of cleaning */
void retained_refresh(struct retained *r);        /* as tier_refresh */
/* Returns the bytes of expired, purged and deleted messages, which go when their room is needed. */
int64_t retained_unwanted_bytes(struct retained *r);

/* ---- messages that only another replica's log has (serve/ha/peer_log.h) ---- */

/* Passes reads in front of a queue's parts on to this hook; NULL: no longer. unlisted: it is not known yet what it has. */
void retained_set_replica(struct retained *r, const struct store_tier_hook *hook, bool unlisted);
/* Sets the offset from which on that replica has messages of the queue; INT64_MAX: none. */
void retained_set_replica_min(struct retained *r, struct cq *q, int64_t offset);

/* ---- copying parts between replicas ---- */

/* Returns a number that is the same on replicas that retain the same messages; 0: there has never been a part. */
int64_t retained_digest(struct retained *r);
/* Appends up to max bytes of a part from `at` on. With a null name, appends the list for retained_fetch: a line
 * "BYTES SIZE NAME" for each part, an empty line, and the file CATALOGUE_DELETED. BYTES leaves out what is kept only
 * because its log file went early: older releases replace their part by any that has more. */
int retained_export(struct retained *r, struct str name, int64_t at, size_t max, struct buf *out, struct err *err);

/* A range of a part that is damaged here. */
struct retained_range {
    struct str name;
    int64_t at;
    size_t size;
    uint8_t *copy;                                /* room for a replica's bytes */
    bool (*take)(void *arg, const uint8_t *copy); /* uses them; false: some damage is left */
    void *arg;
};

/* Reads the range from one replica after the other, until no damage is left. The verdict is that of
 * store_events.other_copy. */
typedef enum read_verdict retained_copy_fn(void *arg, const struct retained_range *range);
void retained_on_damage(struct retained *r, retained_copy_fn *fn, void *arg); /* call before store_start */

/* Reads exactly n bytes of another replica's part. */
typedef int retained_read_fn(void *arg, struct str name, int64_t at, void *to, size_t n, struct err *err);
/* Copies the listed parts that this store lacks and can no longer write itself. Returns their number, or -1 with err;
 * ENOSPC: the disk is too full for them, and they are read; EDQUOT: it is too full for unread ones, which stay awaited. */
int retained_fetch(struct retained *r, struct str list, retained_read_fn *read, void *arg, struct err *err);
/* From the start of a copy to its end, also over restarts, readers in front of the log wait instead of skipping. */
bool retained_is_awaited(const struct retained *r);
void retained_end_wait(struct retained *r); /* no replica that has more is left */

#endif
