/*
 * Checks the headers in a range of the commit log before a part is built from them. Without __CRC32# no checksum covers a
 * record's topic, queue or queue offset, and a wrong one would hide the queue's earlier messages, in this part and in older
 * ones. A range of sealed records (store_is_sealed) needs no such check. Do not extend it: their CRC finds all damage.
 *
 * A record has to agree with its queue entry or, since a deleted topic has none, with its neighbours in the queue.
 * Otherwise it is restored from another copy. If there is none, only this record is left out.
 *
 * Thread-safe. headers_check may block; do not call it while the queues are rebuilt.
 */
#ifndef CROCKET_TIER_HEADER_CHECK_H
#define CROCKET_TIER_HEADER_CHECK_H

#include "store/store.h"

/* The records to leave out. Begins as zero; the caller frees `at`. */
struct misplaced {
    int64_t *at; /* log offsets, sorted */
    size_t n, cap;
};

/* Checks the range, which begins with a record at log offset `from`. Returns -1 with err; EAGAIN: a copy or an entry
 * cannot be read now. The caller asks os/mapping.h whether the range was readable. */
int headers_check(struct store *s, const struct store_range *range, int64_t from, struct misplaced *out,
                  struct err *err);
bool misplaced_has(const struct misplaced *m, int64_t log_offset);

#endif
