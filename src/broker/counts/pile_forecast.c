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

/* Bytes that grow, or room that shrinks. */
struct trend {
    int64_t bytes, expected;
    double rate;
};

static struct trend unread_of(const struct pile *p)
{
    return p->unread_grows ? (struct trend){p->unread, p->expected, p->rate} : (struct trend){p->unread};
}

/* Returns -1 if the bytes are not expected to take too much of the room. */
static int64_t ms_until_too_large(struct trend own, struct trend room)
{
    if ((own.bytes + own.expected) / ROOM_FACTOR <= room.bytes - room.expected)
        return -1;
    double gap = ROOM_FACTOR * (double)room.bytes - (double)own.bytes, closing = ROOM_FACTOR * room.rate + own.rate;
    if (gap <= 0)
        return 0;
    return closing > 0 ? (int64_t)(gap / closing) : -1;
}

/* Returns -1 if the topic is not expected to be refused. unread: of all piles. */
static int64_t ms_until_refused(const struct pile *p, struct trend room, struct trend unread)
{
    const struct trend own = unread_of(p);
    /* Waiting messages take their topic's room a second time. They are taken to keep their share of the pile. */
    double share = p->waiting ? (double)p->waiting / (double)p->bytes : 0;
    room.bytes -= p->waiting;
    room.rate += share * p->rate;
    room.expected += (int64_t)(share * (double)p->expected);
    if (!p->has_retention)
        return own.bytes + own.expected ? ms_until_too_large(own, room) : -1;
    int64_t for_unread = ms_until_too_large(own, room);
    room.bytes += unread.bytes - own.bytes;
    room.rate -= unread.rate - own.rate;
    room.expected -= unread.expected - own.expected;
    int64_t for_all = ms_until_too_large((struct trend){p->bytes, p->expected, p->rate}, room);
    return for_unread < 0 || for_all < 0 ? max_i64(for_unread, for_all) : min_i64(for_unread, for_all);
}

const struct pile *pile_refused_first(const struct pile *piles, size_t n, int64_t room, int64_t *ms)
{
    const struct pile *first = NULL;
    struct trend left = {room}, unread = {0};
    for (size_t i = 0; i < n; i++) {
        const struct trend own = unread_of(&piles[i]);
        left.expected += piles[i].expected;
        left.rate += piles[i].rate;
        unread = (struct trend){unread.bytes + own.bytes, unread.expected + own.expected, unread.rate + own.rate};
    }
    for (size_t i = 0; left.expected > 0 && left.rate > 0 && i < n; i++) {
        int64_t until = ms_until_refused(&piles[i], left, unread);
        if (until >= 0 && (first == NULL || until < *ms || (until == *ms && piles[i].bytes > first->bytes))) {
            first = &piles[i];
            *ms = until;
        }
    }
    return first;
}
