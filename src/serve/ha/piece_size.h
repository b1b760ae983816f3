/*
 * The size of the pieces in which one replica gets the log. Large pieces need fewer system calls. But a replica stores
 * and reports nothing before a piece has ended, so on a slow link the first message in it would wait for the last. A
 * piece therefore has at most what the replica has recently taken in PIECE_MS.
 *
 * Ownership: the caller's struct, zeroed at first. Times are monotonic. Not thread-safe.
 */
#ifndef CROCKET_SERVE_HA_PIECE_SIZE_H
#define CROCKET_SERVE_HA_PIECE_SIZE_H

#include "store/store_conf.h"

enum {
    PIECE_MS = 100,
    PIECE_LEAST = 32 * 1024, /* the size on the slowest links, which is that of Java's masters */
};

struct piece_size {
    int64_t bytes;    /* what the link allows; may be less than PIECE_LEAST */
    int64_t has;      /* the replica has the log up to this offset */
    int64_t since_ms; /* since when the log behind `has` is on its way */
};

/* Notes that the log from this offset on is sent now. */
void piece_size_sent(struct piece_size *p, int64_t offset, int64_t now_ms);
/* Notes that the replica has the log up to this offset. */
void piece_size_reported(struct piece_size *p, int64_t offset, int64_t now_ms);
/* Returns the most bytes for the next piece: never more than haTransferBatchSize. */
int64_t piece_size_max(const struct piece_size *p, const struct store_conf *conf);

#endif
