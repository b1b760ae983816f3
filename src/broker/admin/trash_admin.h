/* The trash (store/trash.h), for operators. Threads: any; the functions block. */
#ifndef CROCKET_BROKER_ADMIN_TRASH_ADMIN_H
#define CROCKET_BROKER_ADMIN_TRASH_ADMIN_H

#include "base/json/json.h"
#include "broker/access/caller.h"

struct broker;

/* These two act on the items with this id and of this topic; an empty one stands for all. */

/* Writes {"items":[..],"omitted":n,"tieredBytes":n}, without the oldest items if there are very many. One that cannot be
 * restored as it is says why, in "obstacle". */
bool trash_show(struct broker *b, const struct caller *c, struct str id, struct str topic, struct jw *w,
                struct refusal *no);
/* Writes {"items":n,"bytes":n}. Everything includes what tiered storage keeps for the grace period. */
bool trash_empty(struct broker *b, const struct caller *c, struct str id, struct str topic, struct jw *w,
                 struct refusal *no);

/* Brings back the topic of an item, on all replicas. With a name in `as`, copies its messages to a new topic of that name
 * instead. Writes {"messages":n}. Only on a master. */
bool trash_restore_topic(struct broker *b, const struct caller *c, struct str id, struct str as, struct jw *w,
                         struct refusal *no);

/* A cut end of the log is in the trash of a replica, and its messages have to go to the master. The first function
 * appends some of the records from a log offset on to `out`; none if there are no more. The second one stores them as
 * new messages, and writes {"messages":n,"skipped":n}. cut_at: the offset at which the log was cut. */
bool trash_read_cut(struct broker *b, const struct caller *c, struct str id, int64_t from, struct buf *out,
                    struct refusal *no);
bool trash_store_cut(struct broker *b, const struct caller *c, int64_t cut_at, struct str records, struct jw *w,
                     struct refusal *no);

#endif
