/*
 * Subscription of a consumer to a topic. Ownership: from subscription_new to subscription_free. Used only on the event
 * loop once it is in the consumer's list.
 */
#ifndef CROCKET_SDK_CONSUMER_SUBSCRIPTION_H
#define CROCKET_SDK_CONSUMER_SUBSCRIPTION_H

#include "model/subscription.h"
#include "sdk/core/routes.h"

struct consumer_subscription {
    struct list node;
    crocket_consumer *k;
    struct arena texts;
    struct subscription_data data;
    bool is_retry; /* this is the subscription to the group's retry topic */

    /* Members for balance.c: */
    struct route_wait wait;
    struct route *route; /* route of the topic while queues are being assigned; otherwise NULL */
    struct list calls;
    /* busy: queues are being assigned; again: something changed meanwhile, so they have to be assigned once more. */
    bool busy, again;
    /* Queues have been assigned before, so a queue that appears now is new, or was unavailable when the consumer
     * started. */
    bool looked;
    int missing; /* successive answers of brokers that did not know this consumer */
    int in_vain; /* successive failures to assign queues */
};

/* Creates a subscription. expression: "*", "a || b" or, with sql, a condition. NULL with err. */
struct consumer_subscription *subscription_new(struct str topic, const char *expression, bool sql,
                                               const crocket_error **err);
/* Warns if s probably skips messages by mistake. old: the subscription that it replaces, or NULL. */
void subscription_warn(const struct consumer_subscription *s, const struct consumer_subscription *old);
void subscription_free(struct consumer_subscription *s);
/* Returns whether a message with these properties matches the subscription. For tags, brokers compare only hash codes,
 * so the client has to check again. */
bool subscription_wants(const struct consumer_subscription *s, struct str properties);

#endif
