/*
 * The handle of a popped message: the consumer returns it to acknowledge the message. Clients build it from the answer
 * to a pop; in messages of retry topics, which are delivered under the name of the requested topic, the broker writes
 * it (property POP_CK).
 *
 *   START_OFFSET POP_TIME INVISIBLE_MS REVIVE_QUEUE KIND BROKER_NAME QUEUE OFFSET
 *
 * Thread-safe.
 */
#ifndef CROCKET_MESSAGE_POP_HANDLE_H
#define CROCKET_MESSAGE_POP_HANDLE_H

#include "message/topic_names.h"

enum { POP_ORDER_QUEUE = 999 }; /* "revive queue" of ordered pops, which have no checkpoints */

struct pop_handle {
    int64_t start_offset, pop_time, invisible_ms;
    int32_t revive_queue;
    struct str broker_name;
    enum pop_kind kind;
    int32_t queue_id; /* -1 if the handle ends before QUEUE and OFFSET */
    int64_t offset;
};

/* Reads a handle, and ignores further fields behind it. Returns false if the text is not a handle. */
bool pop_handle_parse(struct str text, struct pop_handle *out);
void pop_handle_write(struct buf *out, const struct pop_handle *h);

/* Reads "KIND QUEUE REST", an entry of the fields startOffsetInfo and msgOffsetInfo in the answer to a pop. Semicolons
 * separate the entries. */
bool pop_part_read(struct str text, enum pop_kind *kind, int32_t *queue_id, struct str *rest);
/* Gets the offset at which the pop began in the given queue, from startOffsetInfo. */
bool pop_start_of(struct str starts, enum pop_kind kind, int32_t queue_id, int64_t *out);

#endif
