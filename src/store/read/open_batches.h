/*
 * A cache of unpacked batches, so that many small reads of one batch check and decompress it only once. All stores of the
 * process share it, and it drops the batches that were not used for the longest time. Any thread.
 */
#ifndef CROCKET_STORE_READ_OPEN_BATCHES_H
#define CROCKET_STORE_READ_OPEN_BATCHES_H

#include "message/inner_batch.h"

struct store;

/* Returns the record's batch, which has no messages if the record is malformed. NULL: it cannot be unpacked now, and
 * *is_damaged tells whether that is because it does not match its CRC. */
const struct inner_batch *open_batch_get(const struct store *s, const struct msg_view *record, bool *is_damaged);
void open_batch_release(const struct inner_batch *b);

#endif
