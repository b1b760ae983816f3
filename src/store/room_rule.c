#include "store/room_rule.h"

#include <assert.h>
#include <stdlib.h>

#include "base/minmax.h"

enum {
    /* Percent of the disk. */
    SMALL_TOPIC = 3,
    ALL_SMALL_TOPICS = 5,
    WORTH_DELETING_PARTS = 200, /* to copy a whole log for less than one of so many parts of the disk makes no room */
    HARMLESS_PARTS = 500,       /* a topic with less than one of so many parts is refused only with all others */
    RETRY_PARTS = 4,            /* of what is left; several brokers share it, and the count lags */
    LEAST_RETRY_PARTS = 100000, /* of the disk: enough for the usual failures of a consumer that drains its backlog */
};

static int64_t stored_of(const struct holding *t)
{
    return holding_protected(t) + t->read;
}

static int smallest_first(const void *a, const void *b)
{
    int64_t x = stored_of(*(struct holding *const *)a), y = stored_of(*(struct holding *const *)b);
    return (x > y) - (x < y);
}

/* Returns the freeable bytes of the small topics. */
static int64_t mark_small(struct holding **topics, size_t n, int64_t percent)
{
    int64_t kept = 0, freeable = 0;
    if (n)
        qsort(topics, n, sizeof(struct holding *), smallest_first);
    for (size_t i = 0; i < n; i++) {
        struct holding *t = topics[i];
        kept += t->read;
        t->is_small = stored_of(t) < SMALL_TOPIC * percent && kept <= ALL_SMALL_TOPICS * percent;
        freeable += t->is_small ? t->freeable : 0;
    }
    return freeable;
}

/* It divides, because network file systems report sizes that cannot be multiplied. */
static bool takes_too_much(int64_t bytes, int64_t room)
{
    return (bytes + ROOM_FACTOR - 1) / ROOM_FACTOR > room;
}

static bool is_too_large(int64_t bytes, int64_t room, const struct room_disk *disk)
{
    return takes_too_much(bytes, room) && bytes > disk->size / HARMLESS_PARTS;
}

/* Retries may take half of the room that was left when their topic was refused. The rest is for the other topics. */
static int64_t retry_room_of(const struct holding *t, int64_t own_room, const struct room_disk *disk)
{
    int64_t left = (own_room - holding_owed(t) / ROOM_FACTOR / 2) / RETRY_PARTS;
    return min_i64(max_i64(left, disk->size / LEAST_RETRY_PARTS), disk->unused / RETRY_PARTS);
}

bool room_may_refuse(int64_t stored, int64_t capacity)
{
    return takes_too_much(stored, capacity - stored);
}

struct room_verdict room_judge(struct holding **topics, size_t n, const struct room_disk *disk)
{
    struct room_verdict v = {.room = disk->capacity};
    int64_t freeable = disk->spare, waiting = 0, owed = 0;
    for (size_t i = 0; i < n; i++) {
        assert(topics[i]->freeable <= topics[i]->read);
        v.room -= holding_protected(topics[i]);
        freeable += topics[i]->freeable;
        waiting += topics[i]->waiting;
        owed += holding_owed(topics[i]);
    }

    int64_t room = min_i64(v.room, disk->other_room);
    for (size_t i = 0; i < n; i++) {
        struct holding *t = topics[i];
        int64_t own_room = max_i64(room, 0) - t->waiting;
        int64_t of_others = room > 0 ? owed - holding_owed(t) : 0;
        t->is_refused = is_too_large(holding_owed(t), own_room, disk) ||
                        is_too_large(holding_protected(t), own_room + of_others, disk);
        t->retry_room = retry_room_of(t, own_room, disk);
        v.is_near |= takes_too_much(holding_protected(t), own_room / 2);
    }

    int64_t of_large = freeable - mark_small(topics, n, disk->size / 100);
    int64_t worth = max_i64(disk->size / WORTH_DELETING_PARTS, waiting / ROOM_ANEW_PER_FREED);
    v.is_exhausted = freeable <= worth;
    v.keeps_small = v.is_exhausted || of_large > worth;
    return v;
}
