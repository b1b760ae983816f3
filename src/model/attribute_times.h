/*
 * Attributes that are lengths of time. Users may write them with a unit ("7d"); they are stored as plain numbers, which
 * Java's brokers and older releases understand, too. Thread-safe.
 */
#ifndef CROCKET_MODEL_ATTRIBUTE_TIMES_H
#define CROCKET_MODEL_ATTRIBUTE_TIMES_H

#include "base/arena.h"

/* name may begin with "+". Returns the unit of the plain number, such as "hours"; NULL: the attribute is no time. */
const char *attribute_time_unit(struct str name);
/* Returns the value as a plain number if it is a time with a unit, and that number is whole; otherwise unchanged. */
struct str attribute_time_plain(struct arena *a, struct str name, struct str value);

#endif
