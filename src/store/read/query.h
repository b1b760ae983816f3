/* Finding older messages by key, without waiting for the index of the newest ones. */
#ifndef CROCKET_STORE_READ_QUERY_H
#define CROCKET_STORE_READ_QUERY_H

#include "os/repeater.h"
#include "store/store.h"

/* Finds messages of the topic with the key, whenever they were stored, as store_query does. Those before the log offset
 * `known` are all found, later ones only if they are indexed. May block. */
size_t store_query_before(struct store *s, struct str topic, struct str key, int64_t known, int64_t *offsets,
                          size_t max);

/* Like store_query_before, among the messages that are indexed now. Sets *unreadable if a part of the index could not be
 * searched. */
size_t store_query_indexed(struct store *s, struct str topic, struct str key, int64_t *offsets, size_t max,
                           bool *unreadable);
/* Returns whether queries find the records below this log offset, or never will, as there is no index. Does not block. */
bool store_is_indexed(const struct store *s, int64_t end);
/* Waits a few seconds at most for store_is_indexed, and returns it. caller: the wait ends when that thread has to stop; may
 * be NULL. */
bool store_await_indexed(struct store *s, int64_t end, struct repeater *caller);

/* Returns the end of the log. Unlike with store_log_end, all records before it are in their queues. May block. */
int64_t store_queued_end(struct store *s);
/* Waits until the records that the log has now can be found and read. Returns the log offset behind them; -1 if that takes too
 * long, or there is no index. */
int64_t store_await_searchable(struct store *s, int64_t patience_ms);

#endif
