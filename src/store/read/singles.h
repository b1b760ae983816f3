/*
 * Reads a queue as single messages. A batch queue may hold a whole batch in one record; its messages are then returned as
 * ordinary records (message/inner_batch.h), so that no reader above the store has to know batches. Any thread.
 */
#ifndef CROCKET_STORE_READ_SINGLES_H
#define CROCKET_STORE_READ_SINGLES_H

#include "message/batches_taken.h"
#include "store/store.h"

struct singles_request {
    struct cq *q;
    int64_t offset;
    uint32_t max_count, max_bytes;
    store_filter_fn filter; /* sees single messages; may be NULL */
    void *filter_arg;
    bool filters_by_tag; /* the filter looks only at tags, so the tag of a batch decides for all its messages */
    enum batches_taken takes;
};

/* Like store_get, for a queue of either kind. Unpacked messages are in a range that has memory, but no file: its fd is -1. */
void store_get_singles(struct store *s, const struct singles_request *rq, bool may_block, struct get_result *out);
/* Replaces the records that a read without a filter has found in a batch queue by their messages. */
void store_unpack_result(struct store *s, const struct singles_request *rq, struct get_result *out);
/* Returns whether a record of the queue may hold several messages. Its entry then says nothing about their tags. */
bool store_may_hold_batches(const struct cq *q);

#endif
