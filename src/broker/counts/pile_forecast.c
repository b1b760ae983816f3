#include "broker/counts/pile_forecast.h"

#include "base/minmax.h"
#include "store/room_rule.h"

#define FURTHEST_MS (INT64_C(30) * 24 * 3600 * 1000)

void pile_add(struct pile *sum, const struct pile *more)
{
    sum->bytes += more->bytes;
    sum->unread += more->unread;
    sum->waiting += more->waiting;
    sum->rate += more->rate;
    sum->expected += more->expected;
    sum->has_retention |= more->has_retention;
    sum->unread_grows |= more->unread_grows;
    if (sum->cause == more->cause && str_eq(sum->group, more->group)) {
        sum->part_bytes += more->part_bytes;
    } else if (more->part_bytes > sum->part_bytes) {
        sum->cause = more->cause;
        sum->group = more->group;
        sum->part_bytes = more->part_bytes;
    }
}

int64_t pile_expected(int64_t bytes, double rate, int64_t ms)
{
    return max_i64(0, min_i64(bytes, (int64_t)(rate * (double)min_i64(ms, FURTHEST_MS))));
}

/* Returns -1 if the topic is not expected to be refused. rate, expected: the sums of all piles. */
static int64_t ms_until_refused(const struct pile *p, int64_t room, double rate, int64_t expected)
{
    /* Waiting messages take their topic's room a second time. They are taken to keep their share of the pile. */
    double share = p->waiting ? (double)p->waiting / (double)p->bytes : 0;
    room -= p->waiting;
    rate += share * p->rate;
    expected += (int64_t)(share * (double)p->expected);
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
