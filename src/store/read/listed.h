/*
 * Whether what lies at a log offset is a record of the log. The body of a message can look like one, with any topic and
 * properties, and with a size that reaches into the records behind it. Only a queue's entry tells them apart. Any thread.
 */
#ifndef CROCKET_STORE_READ_LISTED_H
#define CROCKET_STORE_READ_LISTED_H

#include "store/store.h"

/* m: what was read at that offset. READ_FOUND: its queue has it there. READ_DAMAGED: it does not. May block. */
MUST_USE enum read_verdict store_lists(struct store *s, int64_t physical_offset, const struct msg *m);
/* The same without blocking: false also if the entry is not in memory. */
bool store_lists_now(struct store *s, int64_t physical_offset, const struct msg *m);
/* Like store_read, for an offset that a client has named: a wrong CRC counts as damage only if a queue has the record. */
MUST_USE enum read_verdict store_read_named(struct store *s, int64_t physical_offset, struct buf *out,
                                            struct msg_view *view);
/* Like store_read, for the record of an entry from store_entries. No checksum covers a header, so a record that names
 * another topic, queue or offset than the entry is damaged, and is restored. Also tries that for an entry that is marked
 * as damaged, and corrects a wrong entry: *e is then the new one. Empties `out` first. */
MUST_USE enum read_verdict store_read_entry(struct store *s, struct cq *q, struct store_entry *e, struct buf *out,
                                            struct msg_view *view);

#endif
