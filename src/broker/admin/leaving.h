/*
 * A topic leaves a broker, or a broker its cluster, in three steps: it is closed to all sends, its messages are counted
 * (inventory.h), and model/remains.h decides. The broker does that itself, so that no tool can get it wrong. Not on an event loop.
 */
#ifndef CROCKET_BROKER_ADMIN_LEAVING_H
#define CROCKET_BROKER_ADMIN_LEAVING_H

#include "broker/access/caller.h"
#include "broker/admin/inventory.h"

/* Takes the inventory for a caller, and closes nothing. */
bool remains_count(struct inventory *inventory, const struct caller *c, struct refusal *no);
/* Deletes a topic that has moved to other brokers, if nothing holds it here. Otherwise it is open again afterwards. step: that of
 * the move, as the caller has seen it. The discard journal records what the consent gives up. */
bool topic_leave(struct broker *b, const struct caller *c, struct str name, struct str step,
                 struct remains_consent consent, struct refusal *no);
/* Confirms that a broker which refuses all sends has nothing that holds it, and records what the consent gives up. Deletes
 * nothing. *given_up: the messages that were given up here, now or with topics. */
bool broker_leave(struct broker *b, const struct caller *c, struct remains_consent consent, int64_t *given_up,
                  struct refusal *no);

#endif
