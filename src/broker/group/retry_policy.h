/* A group's groupRetryPolicy: a list of delays, or delays that grow by a factor. Thread-safe. */
#ifndef CROCKET_BROKER_GROUP_RETRY_POLICY_H
#define CROCKET_BROKER_GROUP_RETRY_POLICY_H

#include "model/group_config.h"

enum { EXPONENTIAL_FIRST_MS = 5000, EXPONENTIAL_LAST_MS = 7200000 };

const struct json *retry_policy_of(struct arena *a, const struct group_config *g); /* NULL: it has none */
/* Returns whether the policy has delays of its own. Every group that Java's tools save has one without. */
bool retry_policy_is_explicit(const struct json *policy);
/* Returns the delay after a failed attempt, counted from 1. Without a policy these are RocketMQ's default delays, from
 * one second to two hours. */
int64_t retry_policy_delay_ms(const struct json *policy, int32_t attempt);
/* Returns why the policy cannot take effect as it is written; NULL: it can. */
const char *retry_policy_fault(const struct json *policy);

#endif
