/* Reads the records of a topic from the parts, without its queues: a deleted topic has none. Thread-safe; blocks. */
#ifndef CROCKET_TIER_TOPIC_RECORDS_H
#define CROCKET_TIER_TOPIC_RECORDS_H

#include "store/read/tier_hook.h"

/* For store_tier_hook.each_record. */
int tier_each_record(void *tier, struct str topic, int64_t from, int64_t to, older_record_fn *fn, void *arg,
                     struct err *err);

#endif
