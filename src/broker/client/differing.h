/*
 * Detection of different subscriptions within a group. Its members share the messages of a topic, so messages wait for
 * a member that wants them (member_filters.h). This is the most common mistake with groups, and is reported at once.
 * Call all functions with the lock of the consumer manager held.
 */
#ifndef CROCKET_BROKER_CLIENT_DIFFERING_H
#define CROCKET_BROKER_CLIENT_DIFFERING_H

#include "broker/client/consumer_manager_int.h"

/* Difference between the subscriptions of a group's members; zeroed at first. */
struct differing {
    char *text;      /* "topic T: 'a' by client X, 'b' by client Y"; owned */
    int64_t seen_ms; /* time of the last heartbeat with a difference */
};

/* Compares a subscription in the client's heartbeat with `there`, the group's subscription to the same topic. */
void differing_compare(struct differing *d, const struct client_group *g, const struct consumer_client *client,
                       struct subscription *there, const struct subscription_data *data);
/* Records that the client's heartbeat does not have the topic of the group's subscription `there`. */
void differing_left_out(struct differing *d, const struct client_group *g, const struct consumer_client *client,
                        const struct subscription *there);
/* Returns the description of the difference; NULL if the members have agreed for a while. */
const char *differing_text(const struct differing *d, int64_t now_ms);

#endif
