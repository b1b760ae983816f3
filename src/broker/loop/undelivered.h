/* Entries of the discard journal for messages that wait: for a delay level, a decision or an acknowledgement. */
#ifndef CROCKET_BROKER_LOOP_UNDELIVERED_H
#define CROCKET_BROKER_LOOP_UNDELIVERED_H

#include "broker/discard/discard.h"
#include "store/store.h"
#include <assert.h>

enum { DISCARD_AGAIN_MS = 10 /* pause before discard_pass is called again */ };

/* Names the messages [from, to) of a queue. The caller adds the reason. */
static inline struct discard undelivered_range(enum discard_kind kind, const struct cq *q, int64_t from, int64_t to)
{
    return (struct discard){.kind = kind, .topic = cq_topic(q), .queue_id = cq_id(q), .from = from, .to = to};
}

/* Sets the reason for messages that could not be read. Retention keeps what waits (waiting.h), so one that is no
 * longer in the log was deleted before its time. */
static inline void undelivered_unread(struct discard *d, enum read_verdict verdict)
{
    assert(verdict == READ_EXPIRED || verdict == READ_DAMAGED);
    d->reason = verdict == READ_DAMAGED ? DISCARD_DAMAGED : DISCARD_FORCED;
    if (verdict == READ_EXPIRED)
        d->detail = STR_LIT("the commit log file was deleted while they waited");
}

/* Adds what the record of a single message says. The entry then refers to the record's memory. Set the reason first: the
 * messages of a flood get no id, so that neighbours share an entry. */
static inline void undelivered_describe(struct discard *d, const struct msg_view *v)
{
    d->real_topic = msg_property(v->m.properties, STR_LIT(MSG_PROP_REAL_TOPIC));
    d->message_id = d->reason == DISCARD_FORCED ? STR_NULL : msg_property(v->m.properties, STR_LIT(MSG_PROP_UNIQ_KEY));
    d->log_offset = v->m.physical_offset;
    d->log_size = v->size;
}

/* Returns the log offset of the first message of a queue from this offset on, for waiting_oldest_fn. */
int64_t undelivered_oldest(struct store *s, struct cq *q, int64_t offset);

#endif
