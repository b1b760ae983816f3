/*
 * Whether a record on which a consumer is about to rely is as safe as an acknowledged message: a group's first offset
 * (start_records.h), or a grant (grant/grant_log.h). Threads: any.
 */
#ifndef CROCKET_BROKER_LOOP_RECORD_SAFETY_H
#define CROCKET_BROKER_LOOP_RECORD_SAFETY_H

#include <stdbool.h>
#include <stdint.h>

struct broker;

enum record_safety {
    RECORD_DONE,        /* it is safe, or waiting for it is of no use */
    RECORD_AWAITED,     /* the disk or connected replicas have yet to confirm it */
    RECORD_NO_REPLICAS, /* replicas are missing, and controllers may elect one of them */
};

/* end: log offset behind a record that this broker has written as master. */
enum record_safety record_safety(const struct broker *b, int64_t end);
/* Returns whether this master has too few replicas to acknowledge a message. */
bool replicas_are_missing(const struct broker *b);

#endif
