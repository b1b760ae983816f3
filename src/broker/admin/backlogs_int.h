/* One survey of backlogs.h. Used only by its thread. */
#ifndef CROCKET_BROKER_ADMIN_BACKLOGS_INT_H
#define CROCKET_BROKER_ADMIN_BACKLOGS_INT_H

#include "base/map.h"
#include "broker/admin/backlogs.h"

struct cq;

#define NO_CLAIM INT64_MAX

enum {
    LARGE_PARTS = 200,                  /* a topic is large from one in so many parts of the disk */
    SURVEY_PILES_MAX = 2 * LARGE_PARTS, /* sizes are estimates */
};

/* What the claims on a queue come to. */
struct queue_backlog {
    struct cq *q;
    int64_t held, fetched; /* the lowest offset that is held, or NO_CLAIM; the highest that was fetched, or -1 */
    int64_t young;         /* the held messages below this offset are overdue */
    int64_t bytes;         /* of the held messages */
    int64_t mean, mean_from, mean_to; /* the size of a message, and the offsets for which it was measured */
};

struct group_backlog {
    struct overdue overdue;
    int64_t bytes; /* of all unread messages */
};

struct survey {
    struct broker *b;
    struct arena arena; /* has all but the slots of the maps */
    int64_t now_ms, kept_ms;
    struct map queues; /* struct queue_backlog, by the address of the queue */
    struct map groups; /* struct group_backlog, by group, topic and kind */
    struct map marks;  /* backlogs_piles.c: how far each large topic was written and read */
    bool failed;

    /* The result. */
    struct overdue *overdue;
    struct pile *piles;
    size_t overdue_count, pile_count;
    int64_t small_bytes; /* kept outside of the piles */
};

static inline struct queue_backlog *survey_queue(const struct survey *s, const struct cq *q)
{
    return map_get(&s->queues, str_make((const char *)&q, sizeof(const struct cq *)));
}

/* Returns the first offset in [from, to) whose message is not known to be older than time_ms, or else `to`. */
int64_t survey_offset_at(const struct survey *s, struct cq *q, int64_t from, int64_t to, int64_t time_ms);
void survey_piles(struct survey *s, const struct survey *before); /* call it when the queues and groups are complete */
/* Returns the time over which the present rate of a pile of this age is measured. */
int64_t survey_rate_window(int64_t age_ms);
/* Adds the piles of delayed and timed messages, if they can take more than so many bytes. */
void survey_waiting_piles(struct survey *s, int64_t least_bytes);

#endif
