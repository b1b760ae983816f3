/*
 * Tiered storage: the commit log is copied to a folder or a bucket, grouped by queue (part.h). Messages that the store
 * has deleted are read from there (store/read/tier_hook.h). docs/adr/0010 explains the design, docs/tiered-storage.md
 * the use.
 *
 *   tier_new       reads the settings, and the footers that are kept in STORE/tier
 *   tier_restore   before store_open of a master: a store that lost its disk gets its topics, groups, offsets and users
 *                  back, and its log continues behind the last part
 *   tier_attach    after store_open, before store_start
 *   tier_start     starts the thread that saves, and those that read ahead
 *   tier_stop      cancels calls in progress; pieces in memory can still be read
 *   tier_close     when no thread reads any more, before the store is closed
 *   tier_free      after that
 *
 * Ownership: the caller owns the tier. Call these functions in this order and on one thread; tier_stats is thread-safe.
 */
#ifndef CROCKET_TIER_TIER_H
#define CROCKET_TIER_TIER_H

#include "base/err.h"
#include "base/str.h"
#include "store/log_ids.h"
#include "store/retention.h"
#include "store/store_conf.h"

struct fs;
struct store;
struct tier;

/* Settings. Strings and pointers must be valid until tier_free. */
struct tier_conf {
    const char *cluster, *broker;
    const char *folder;                                               /* used if endpoint is not set */
    const char *endpoint, *bucket, *region, *access_key, *secret_key; /* S3 server, bucket and account */
    const char *session_token, *role, *role_endpoint;                 /* of temporary keys */
    const char *sts_endpoint, *proxy;
    const struct store_conf *store;
    const _Atomic int32_t *save_every_ms; /* interval between two saves; may change */
    int64_t memory;                       /* bytes for pieces in memory */
};

/* A claim on the messages of a queue from an offset on. One that holds nothing says that those below it were read. */
typedef void tier_claim_fn(void *arg, const struct cq *q, int64_t offset, bool holds);

/* Callbacks to the broker. Thread-safe. */
struct tier_host {
    void *arg;
    bool (*is_master)(void *arg);
    int64_t (*keep_ms)(void *arg, struct str topic);   /* how long its read messages are kept; -1: forever */
    bool (*is_compacted)(void *arg, struct str topic); /* NULL: no topic is */
    struct log_ids (*ids)(void *arg);                  /* not called before tier_start, nor for retained messages */
    enum read_offsets (*each_claim)(void *arg, tier_claim_fn *fn, void *fn_arg); /* may block */
    bool (*is_known)(void *arg, struct str topic); /* so a topic without claims has no groups */
    /* Returns whether the topic's messages go when their time is over, even if they are unread. */
    bool (*expires_unread)(void *arg, struct str topic);
};

struct tier *tier_new(const struct tier_conf *conf, const struct tier_host *host, const struct fs *fs, struct err *err);
/* Restores a store that lost its disk. is_empty: the log is known to have no messages, whatever files there are. */
int tier_restore(struct tier *t, bool is_empty, struct err *err);
/* Returns 1 if tiered storage has something that a broker with an empty log lacks, 0 if not, -1 with err. is_new: the
 * broker has no tables of its group either, so saved tables count even without messages. Thread-safe; blocks. */
int tier_can_restore(struct tier *t, bool is_new, struct err *err);
/* Returns how many bytes of the log only tiered storage has, for a broker that does not use it any more. log_min: where
 * the log of this store begins. */
int64_t tier_left_behind(const struct store_conf *conf, const struct fs *fs, int64_t log_min);
void tier_attach(struct tier *t, struct store *s); /* connects the tier to the opened store */
/* Announces that the store's queues are rebuilt (store_rebuilding). Call before the store accepts messages. */
void tier_rebuilt(struct tier *t);
/* Announces that the broker becomes master. Call before it accepts messages. */
void tier_promote(struct tier *t);
int tier_start(struct tier *t, struct err *err);
/* Makes the saving thread of a master delete everything that is in its grace period. Thread-safe. */
void tier_purge(struct tier *t);
/* Shows the messages again whose time has become longer. */
void tier_refresh(struct tier *t);
void tier_stop(struct tier *t);
/* Frees pieces in memory; call it after the loops have ended, before the store is closed. */
void tier_close(struct tier *t);
void tier_free(struct tier *t); /* accepts NULL */

struct tier_stats {
    int64_t parts;
    int64_t saved_end; /* the log is saved up to this offset; -1: nothing is saved */
    int64_t behind;    /* bytes of the log that are not saved yet, or are newer than the saved tables */
    int64_t unused;    /* bytes of expired and deleted messages that are kept for the grace period */
    int64_t put_bytes, got_bytes, put_failed, get_failed;
    int64_t failing_since; /* wall clock ms; 0: the last call succeeded */
    char problem[480];     /* text of the last failure */
};
void tier_stats(struct tier *t, struct tier_stats *out);

#endif
