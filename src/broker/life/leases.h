/*
 * Leases are what a master has granted to consumers and keeps in memory: queue locks, the messages in flight of ordered
 * and lite pops, and subscriptions to lite topics. In a planned change the next master copies them before it serves, so
 * receipt handles stay valid and no second consumer gets these messages.
 *
 * Otherwise it reads all but the subscriptions from the log (grants.h). The copy is better: older releases write no records,
 * nor does a master with a full disk, and it has the ages of the locks and the former master's clock.
 *
 * Threads: any that may block.
 */
#ifndef CROCKET_BROKER_LIFE_LEASES_H
#define CROCKET_BROKER_LIFE_LEASES_H

#include "base/buf.h"
#include "broker/access/caller.h"

struct broker;
struct leases;

struct leases *leases_new(void);
void leases_free(struct leases *l);

/* Appends a page of a former master's leases to `out`: lines of JSON. from: 0 takes a snapshot, otherwise the *next of
 * the page before. *next is 0 after the last page. A master refuses, since its leases still change. */
bool leases_read(struct broker *b, const struct caller *c, int64_t from, struct buf *out, int64_t *next,
                 struct refusal *no);
/* Takes over such a page. The first one replaces the leases of this broker. Call before broker_promote. */
int leases_take(struct broker *b, struct str page, bool first, struct err *err);
void leases_complete(struct broker *b); /* call after the last page */
/* Reads the grants from the log unless they were taken over, and forgets messages in flight that their group has
 * acknowledged at another broker. Call before this one serves as master. */
void leases_settle(struct broker *b);

#endif
