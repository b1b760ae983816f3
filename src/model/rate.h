/* Rates as users write them. Thread-safe. */
#ifndef CROCKET_MODEL_RATE_H
#define CROCKET_MODEL_RATE_H

#include "base/str.h"

/* The format of the error for a text that is no rate. */
#define RATE_REFUSAL                                                                                                   \
    "consume.rate cannot be '%.*s': it is a number of messages from 1 on, per second (100), minute "                   \
    "(20/min) or hour (5/h). To stop a group: crocket pause group"

/* Returns the messages per second of a text such as 100, 100/s, 20/min or 5/h; 0: it is no rate. */
double rate_per_second(struct str text);

#endif
