#include "broker/counts/pile_forecast.h"

#include "base/minmax.h"
#include "store/room_rule.h"

#define FURTHEST_MS (INT64_C(30) * 24 * 3600 * 1000)

int64_t pile_expected(int64_t bytes, double rate, int64_t ms)
{
    return max_i64(0, min_i64(bytes, (int64_t)(rate * (double)min_i64(ms, FURTHEST_MS))));
}

/* Returns -1 if the topic is not expected to be refused. rate, expected: the sums of all piles. */
static int64_t ms_until_refused(const struct pile *p, int64_t room, double rate, int64_t expected)
{
    int64_t unread_then = p->unread + (p->unread_grows ? p->expected : 0);
    if (unread_then / ROOM_FACTOR <= room - expected || (unread_then == 0 && !p->has_retention))
        return -1;
    double closing = ROOM_FACTOR * rate + (p->unread_grows ? p->rate : 0);
    return max_i64(0, (int64_t)((ROOM_FACTOR * (double)room - (double)p->unread) / closing));
}

const struct pile *pile_refused_first(const struct pile *piles, size_t n, int64_t room, int64_t *ms)
{
    const struct pile *first = NULL;
    int64_t expected = 0;
    double rate = 0;
    for (size_t i = 0; i < n; i++) {
        expected += piles[i].expected;
        rate += piles[i].rate;
    }
    for (size_t i = 0; expected > 0 && rate > 0 && i < n; i++) {
        int64_t until = ms_until_refused(&piles[i], room, rate, expected);
        if (until >= 0 && (first == NULL || until < *ms || (until == *ms && piles[i].bytes > first->bytes))) {
            first = &piles[i];
            *ms = until;
        }
    }
    return first;
}
