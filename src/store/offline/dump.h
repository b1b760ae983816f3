/*
 * Reads the messages of a store directory in log order, for a person or a script. Read-only; damage is skipped and
 * reported. Messages that exist only in a compaction log come first, with their offset there. One thread; may block.
 */
#ifndef CROCKET_STORE_OFFLINE_DUMP_H
#define CROCKET_STORE_OFFLINE_DUMP_H

#include "base/err.h"
#include "message/message.h"
#include "os/fs.h"

struct store_dump_filter {
    const char *topic;    /* topic of the messages; NULL: any but MARKER_TOPIC */
    int64_t queue_id;     /* -1: any */
    const char *key;      /* one of the KEYS, or the unique key; NULL: any */
    int64_t from, to;     /* log offsets [from, to); from need not be the start of a message */
    int64_t since, until; /* store times in ms, [since, until); INT64_MIN and INT64_MAX: any */
    int64_t count;        /* maximum number of messages; -1: no limit */
};

struct store_dump_sink {
    void *arg;
    /* Called for each message; `v` is valid during the call. */
    void (*message)(void *arg, const struct msg_view *v, int64_t offset);
    void (*damage)(void *arg, const char *file, int64_t offset, int64_t bytes);
    /* Called with the bytes of the log read so far; may be NULL. */
    void (*progress)(void *arg, int64_t done, int64_t total);
    /* Passes on the messages in front of the log that the store does not keep itself (tier/retained_files.h); may be
     * NULL. Returns their number, or -1 with err. */
    int64_t (*older)(const struct fs *fs, const char *dir, int64_t log_min, const struct store_dump_filter *filter,
                     const struct store_dump_sink *sink, struct err *err);
    bool takes_batches; /* a batch is passed on as the one record that it is */
};

/* Passes the messages of a record to the sink, at most `most` (-1: all). Applies all of the filter but the log offsets and the
 * count. A batch gives its single messages, unless it is damaged. Returns their number, or -1 with err. */
int64_t store_dump_record(const struct store_dump_filter *f, const struct msg_view *v, int64_t offset, int64_t most,
                          const struct store_dump_sink *sink, struct err *err);

/* Passes the messages that match the filter to the sink. commitlog: folders of the commit log, separated by ','; NULL:
 * the folder commitlog in dir. Returns the number of messages, -1 with err. */
int64_t store_dump_messages(const struct fs *fs, const char *dir, const char *commitlog,
                            const struct store_dump_filter *filter, const struct store_dump_sink *sink,
                            struct err *err);

/* Finds the offset after the last record of a log, which may be growing. INT64_MAX: its end cannot be read. */
int store_dump_end(const struct fs *fs, const char *dir, const char *commitlog, int64_t *end, struct err *err);

#endif
