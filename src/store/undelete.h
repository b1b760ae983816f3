/*
 * Brings back the messages of a topic whose deletion no longer counts: it was revoked, or cut off the log
 * (deletion.h). The queues come from the commit log, the compaction logs from the trash. Threads: as for store_refill.
 */
#ifndef CROCKET_STORE_UNDELETE_H
#define CROCKET_STORE_UNDELETE_H

#include "base/err.h"
#include "store/trash.h"

struct cq;
struct store;

/* Names in the item of a deleted topic. */
#define TRASH_COMPACTION_LOG "compactionLog" /* has a folder for each queue */
#define TRASH_COMPLETE       "complete"      /* empty; the compaction logs lacked no key */

struct trash store_trash(struct store *s);
/* item: the topic's item in the trash; NULL: it has none. batch_queues: how many queues of the topic are batch queues.
 * May be repeated, and leaves the item as it is. */
int store_bring_back(struct store *s, struct str topic, const struct trash_item *item, int32_t batch_queues,
                     struct err *err);
/* Calls fn for the messages that the topic of an item had when it was deleted, as far as the trash, tiered storage,
 * retained messages and the commit log have them; those of one queue in their order. Returns 0, or -1 with err. */
int store_each_deleted(struct store *s, const struct trash_item *item, trash_record_fn *fn, void *arg, struct err *err);
/* For the store itself: moves the folder of a deleted queue to the trash, if its topic was deleted. */
void store_keep_queue(void *store, const struct cq *q, const char *folder);

#endif
