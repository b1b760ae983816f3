/* Why a broker holds messages back from a group that asks for them (broker/loop/read_hold.h). Thread-safe. */
#ifndef CROCKET_MODEL_HOLD_H
#define CROCKET_MODEL_HOLD_H

#include "base/str.h"

/* With the value "skip", a member passes messages that only other members' filters accept. */
#define FILTER_CONFLICT "consume.filter.conflict"

/* The rules apply in this order. If several hold a group back, the last one is reported. */
enum hold_reason { HOLD_NONE, HOLD_FILTERS, HOLD_HANDOVER, HOLD_WINDOW, HOLD_RATE, HOLD_REASONS };

/* Returns the name of the attribute that turns the rule on or off; null for HOLD_NONE. */
static inline struct str hold_name(enum hold_reason reason)
{
    static const char *const names[HOLD_REASONS] = {[HOLD_FILTERS] = FILTER_CONFLICT,
                                                    [HOLD_HANDOVER] = "handover",
                                                    [HOLD_WINDOW] = "consume.window",
                                                    [HOLD_RATE] = "consume.rate"};
    return names[reason] ? str_from(names[reason]) : STR_NULL;
}

static inline enum hold_reason hold_named(struct str name)
{
    enum hold_reason reason = HOLD_REASONS - 1;
    while (reason > HOLD_NONE && !str_eq(name, hold_name(reason)))
        reason--;
    return reason;
}

static inline enum hold_reason hold_of_both(enum hold_reason a, enum hold_reason b)
{
    return a > b ? a : b;
}

#endif
