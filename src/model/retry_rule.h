/*
 * What "crocket set group --retries" and "--retry-delays" have set beats the defaults of clients. Two attributes repeat these
 * values, and count only while the group still has them: mqadmin makes no bound, and only moves one. Thread-safe.
 */
#ifndef CROCKET_MODEL_RETRY_RULE_H
#define CROCKET_MODEL_RETRY_RULE_H

#include "base/str.h"

#define RETRY_BOUND_TIMES  "retry.bound.times"
#define RETRY_BOUND_DELAYS "retry.bound.delays" /* ms, separated by slashes */
/* Field of responses to pulls and pops: "TIMES/DELAY/DELAY...". TIMES -1, or no delays: those do not bind. */
#define RETRY_RULE_FIELD "retryRule"

/* The clients for Java and Go send their default as if the application had chosen it. */
enum { RETRIES_OF_CLIENTS = 16 };

/* Both return -1 if the rule, which may be null, does not bind that. attempt: the failed one, counted from 1. */
int32_t retry_rule_times(struct str rule);
int64_t retry_rule_delay_ms(struct str rule, int32_t attempt);

#endif
