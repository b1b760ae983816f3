/*
 * Latencies that a broker measures continuously and reports to the controllers in its heartbeats. Each one is a delay
 * that sends have at present, 0 if there is none. A plain value. Thread-safe.
 */
#ifndef CROCKET_MODEL_PACE_H
#define CROCKET_MODEL_PACE_H

#include <stdint.h>

/* The controllers send these numbers to tools. */
enum pace_part {
    PACE_FLUSH, /* time to append to the log, or to sync it if sends wait for that */
    PACE_COPY,  /* on a master: time until the quickest replica has a new message */
    /* Time until controllers answer a heartbeat, from when it was due: longer with a slow network or processor. */
    PACE_ANSWER,
    PACE_PARTS
};

enum { PACE_UNKNOWN = -1 }; /* latency from brokers that do not measure, as Java's */

/* What a slow broker takes long for, in the texts of the controllers. */
#define PACE_FLUSH_TEXT  "to flush"
#define PACE_COPY_TEXT   "to copy messages to its quickest replica"
#define PACE_ANSWER_TEXT "to get an answer from the controllers"

struct pace {
    int32_t ms[PACE_PARTS];
};

#endif
