/*
 * Foresees which topic a disk refuses first (decision 33). A pile is what a topic keeps whatever the disk needs: its unread
 * messages, and all within a retention of its own. A pile is expected to grow for as long again as it has grown, and at most
 * to twice its size. So a forgotten group or a flood is reported halfway, and a pile that stands still never. Pure functions.
 */
#ifndef CROCKET_BROKER_COUNTS_PILE_FORECAST_H
#define CROCKET_BROKER_COUNTS_PILE_FORECAST_H

#include "base/str.h"

struct pile {
    struct str topic;
    struct str group; /* that holds most; null: none */
    int64_t bytes, unread, group_bytes;
    bool has_retention; /* of its own */
    bool unread_grows;  /* with the pile; otherwise only read messages pile up */
    double rate;        /* bytes in a millisecond, at present */
    int64_t expected;   /* bytes by which it grows */
};

/* Returns the bytes by which a pile is expected to grow that has grown at this rate for so long. */
int64_t pile_expected(int64_t bytes, double rate, int64_t ms);
/* Returns the pile whose topic is refused first, and the time until then at the present rates; NULL if no refusal is
 * expected. room: what is left beside all piles and other files; it may be negative. */
const struct pile *pile_refused_first(const struct pile *piles, size_t n, int64_t room, int64_t *ms);

#endif
