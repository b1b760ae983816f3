#include "store/room_rule.h"

#include <assert.h>
#include <stdlib.h>

#include "base/minmax.h"

enum {
    /* Percent of the disk. */
    SMALL_TOPIC = 3,
    ALL_SMALL_TOPICS = 5,
    LARGE_TOPIC = 5,
    SAME_SIZE = 2,
    WORTH_DELETING_PARTS = 200, /* to copy a whole log for less than one of so many parts of the disk makes no room */
};

static int smallest_first(const void *a, const void *b)
{
    int64_t x = (*(struct holding *const *)a)->stored, y = (*(struct holding *const *)b)->stored;
    return (x > y) - (x < y);
}

/* Returns the read bytes of the small topics. */
static int64_t mark_small(struct holding **topics, size_t n, int64_t percent)
{
    int64_t kept = 0, read = 0;
    if (n)
        qsort(topics, n, sizeof(struct holding *), smallest_first);
    for (size_t i = 0; i < n; i++) {
        struct holding *t = topics[i];
        kept += t->stored - t->held;
        t->is_small = t->stored < SMALL_TOPIC * percent && kept <= ALL_SMALL_TOPICS * percent;
        read += t->is_small ? t->read : 0;
    }
    return read;
}

/* Topics of about the same size pay together. Otherwise a file of 100 equal topics would be copied to gain a hundredth. */
static void largest_pay(struct holding **topics, size_t n, bool by_backlog, int64_t percent)
{
    int64_t largest = 0;
    for (size_t i = 0; i < n; i++)
        largest = max_i64(largest, by_backlog ? topics[i]->backlog : topics[i]->held);
    int64_t least = largest - min_i64(largest / 2, SAME_SIZE * percent);
    for (size_t i = 0; i < n; i++)
        topics[i]->pays = (by_backlog ? topics[i]->backlog : topics[i]->held) >= least;
}

/* Returns the bytes for each ms of their mean age. The size alone would blame a slow topic with a long retention. */
static double pile_rate(const struct holding *t)
{
    return (double)t->held / (t->byte_ms / (double)t->held + 1);
}

struct room_verdict room_judge(struct holding **topics, size_t n, int64_t spare, int64_t disk_size)
{
    const int64_t percent = disk_size / 100, quarter = disk_size / ROOM_QUARTER;
    struct room_verdict v = {0};
    struct holding *flood = NULL, *fastest = NULL; /* both only among the large topics */
    int64_t read = spare, held = 0, backlog = 0, waiting = 0;
    for (size_t i = 0; i < n; i++) {
        struct holding *t = topics[i];
        assert(t->backlog + t->waiting <= t->held && t->held + t->read <= t->stored);
        t->pays = false;
        held += t->held;
        waiting += t->waiting;
        read += t->read;
        backlog += t->backlog;
        if (t->held <= LARGE_TOPIC * percent)
            continue;
        if (4 * t->newest >= 3 * (disk_size / ROOM_NEWEST_PARTS))
            flood = t;
        if (fastest == NULL || pile_rate(t) > pile_rate(fastest))
            fastest = t;
    }
    int64_t read_of_large = read - mark_small(topics, n, percent);
    int64_t worth = max_i64(disk_size / WORTH_DELETING_PARTS, waiting / ROOM_ANEW_PER_FREED);

    if (flood && flood->held > quarter)
        flood->pays = v.flood_pays = true;
    else if (backlog > quarter)
        largest_pay(topics, n, true, percent);
    else if (read <= worth && held <= quarter && flood)
        flood->pays = true;
    else if (read <= worth && held > quarter && fastest)
        fastest->pays = true;
    else if (read <= worth && held > quarter)
        largest_pay(topics, n, false, percent);

    for (size_t i = 0; i < n; i++) {
        struct holding *t = topics[i];
        /* A decided transaction is in the log twice, so up to half of the bytes only seem to wait. */
        t->loses_waiting = t->pays && 3 * t->waiting > 2 * t->stored;
        v.kept_backlog += t->pays ? 0 : t->backlog;
        v.someone_pays |= t->pays;
        v.waiting_pays |= t->loses_waiting;
    }
    v.is_exhausted = !v.someone_pays && read <= worth;
    v.keeps_small = v.flood_pays || v.is_exhausted || (!v.someone_pays && read_of_large > worth);
    return v;
}
