/*
 * Floors hide the messages of a queue that were purged, or are older than their topic's retention (decision 24). store_get
 * reports them as a gap, and cq_min is behind them. A floor is not saved: each replica derives it from a rule.
 *
 * Threads: any.
 */
#ifndef CROCKET_STORE_FLOOR_H
#define CROCKET_STORE_FLOOR_H

#include "model/topic_retention.h"
#include "store/store.h"

struct floor_rule {
    uint32_t version; /* grows when the purge or the retention changes */
    struct topic_purge purge;
    int64_t expired_ms; /* messages that were stored before this time have expired; 0: none; -1: as they have so far */
    int64_t log_end; /* when the clock was read for expired_ms; later records may have been stored by another clock */
};

/* Says that the rule has a new version: until store_floor_update, readers wait at records before this log offset.
 * is_longer: what has expired so far may come back. Returns whether the queue had an older version. */
bool store_floor_doubt(struct cq *q, uint32_t version, int64_t log_offset, bool is_longer);
/* Brings the floor up to date. far: tiered storage may be asked. False: call again, as messages that cannot be read now
 * may belong below it. May block. */
bool store_floor_update(struct store *s, struct cq *q, const struct floor_rule *rule, bool far);
/* After store_floor_update, returns the store time of the first message that has not expired. INT64_MAX: the queue has
 * none; 0: it is not known; -1: the floor of the purge is not final. */
int64_t store_floor_oldest(struct cq *q);
/* Says that a queue has got older messages than it had, so the floors need an update. */
void store_floors_outdate(void);
uint64_t store_floors_outdated(void); /* counts those calls, for all stores of the process */
/* Finds the floor that a purge gives the queue. False: its messages cannot be read now. May block. */
MUST_USE bool store_floor_of_purge(struct store *s, struct cq *q, struct topic_purge purge, int64_t *floor);

/* store_get, without regard to the floor. */
void store_get_stored(struct store *s, struct cq *q, int64_t offset, uint32_t max_count, uint32_t max_bytes,
                      store_filter_fn filter, void *filter_arg, bool may_block, struct get_result *out);
/* store_read_message, likewise. (by_offset.c) */
MUST_USE enum read_verdict store_read_stored(struct store *s, struct cq *q, int64_t offset, struct buf *out,
                                             struct msg_view *view);

#endif
