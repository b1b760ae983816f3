/* Rates as users write them. Thread-safe. */
#ifndef CROCKET_MODEL_RATE_H
#define CROCKET_MODEL_RATE_H

#include "base/str.h"

/* Returns the messages per second of a text such as 100, 100/s, 20/min or 5/h; 0: it is no rate. */
double rate_per_second(struct str text);

#endif
