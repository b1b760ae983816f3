/*
 * consume.rate: the messages per second that a group gets from all brokers together. Each broker has a share of it. Twice
 * a second, a broker that serves such a group asks all others for their claims: how much of the rate each wants, and how
 * much it has. It takes its fair part, but only what the others have left. So the shares add up to at most 1, whichever
 * brokers have the group's topics, and whether masters or slaves serve it.
 *
 * Threads: any, except where there is a queue_read.
 */
#ifndef CROCKET_BROKER_LOOP_CONSUME_RATE_H
#define CROCKET_BROKER_LOOP_CONSUME_RATE_H

#include "base/json/json.h"
#include "broker/access/caller.h"
#include "broker/loop/read_hold.h"

struct consume_rates *consume_rates_new(void);
void consume_rates_free(struct consume_rates *all);

hold_rule consume_rate_check;
hold_result consume_rate_done;
/* Keeps the turn of a request that ends for the next one that reads its queue. */
void consume_rate_leave(struct queue_read *q);

/* Sets the function that is called when a group begins to need a share. Without one this broker has the whole rate. */
void consume_rates_on_use(struct broker *b, void (*fn)(void *arg), void *arg);
/* Writes the members "id":N, "groups":{"GROUP":{"wants":0.5,"has":0.4}} */
bool consume_rates_claims(struct broker *b, const struct caller *c, struct jw *w, struct refusal *no);
/* Sets the shares. claims: those of all brokers, with or without this one; NULL for one that does not answer, and may
 * want everything. Returns false if no group needs a share any more. */
bool consume_rates_divide(struct broker *b, const struct json *const *claims, size_t n);

#endif
