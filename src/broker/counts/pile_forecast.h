/*
 * Foresees which topic a disk refuses first (decision 33). A pile is what a topic keeps whatever the disk needs: its unread
 * and waiting messages, their retries and dead letters, and all within a retention of its own. A pile is expected to grow for
 * as long again as it has grown, and at most to twice its size. So a forgotten group or a flood is reported halfway, and a
 * pile that stands still never. Pure functions.
 */
#ifndef CROCKET_BROKER_COUNTS_PILE_FORECAST_H
#define CROCKET_BROKER_COUNTS_PILE_FORECAST_H

#include "base/str.h"

enum pile_cause { PILE_UNREAD, PILE_WAITING, PILE_RETRIES, PILE_DEAD_LETTERS };

struct pile {
    struct str topic;
    /* Its largest part: what that is, whose it is, and its size. The group is null if it is none's. */
    enum pile_cause cause;
    struct str group;
    int64_t part_bytes;
    int64_t bytes, unread, waiting; /* as in store/room_rule.h, the unread ones include all that are owed */
    bool has_retention;             /* of its own */
    bool unread_grows;              /* with the pile; otherwise only read messages pile up */
    double rate;                    /* bytes in a millisecond, at present */
    int64_t expected;               /* bytes by which it grows */
};

/* Adds another pile of the same topic to `sum`, whose group may then point into it. */
void pile_add(struct pile *sum, const struct pile *more);
/* Returns the bytes by which a pile is expected to grow that has grown at this rate for so long. */
int64_t pile_expected(int64_t bytes, double rate, int64_t ms);
/* Returns the pile whose topic is refused first, and the time until then at the present rates; NULL if no refusal is
 * expected. room: what is left beside all piles and other files; it may be negative. */
const struct pile *pile_refused_first(const struct pile *piles, size_t n, int64_t room, int64_t *ms);

#endif
