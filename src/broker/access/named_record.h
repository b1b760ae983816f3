/*
 * Messages that a request names by a log offset. The permission is checked for the topic in the record, so the record has
 * to be one that the broker has written (store/read/listed.h). Any thread.
 */
#ifndef CROCKET_BROKER_ACCESS_NAMED_RECORD_H
#define CROCKET_BROKER_ACCESS_NAMED_RECORD_H

#include "broker/access/caller.h"
#include "store/read/listed.h"

/* Returns whether the caller's word counts that a record begins at an offset. Operators may also read records that no
 * queue has, such as those of a deleted topic. */
static inline bool named_record_is_believed(const struct caller *c)
{
    return caller_has(c, MAY_UPDATE, RESOURCE_CLUSTER, STR_NULL);
}

/* Like store_read. May block. */
MUST_USE static inline enum read_verdict named_record_read(struct store *s, const struct caller *c,
                                                           int64_t physical_offset, struct buf *out,
                                                           struct msg_view *view)
{
    size_t before = out->len;
    enum read_verdict found = store_read_named(s, physical_offset, out, view);
    if (found == READ_FOUND && !named_record_is_believed(c))
        found = store_lists(s, physical_offset, &view->m);
    if (found != READ_FOUND)
        out->len = before;
    return found;
}

#endif
