#include "broker/send/resent.h"

#include "base/minmax.h"
#include "broker/broker_int.h"
#include "broker/discard/discard_consumers.h"
#include "broker/ha/kept.h"
#include "broker/offset/offset_holdings.h"
#include "broker/offset/queue_offset.h"
#include "message/topic_names.h"
#include <stdlib.h>

static pthread_mutex_t marking = PTHREAD_MUTEX_INITIALIZER; /* keeps runs from overlapping */

static bool lacks_memory(struct str group, struct refusal *no)
{
    return refuse(no, REFUSED_SYSTEM_ERROR, "out of memory for the dead letters of group %.*s", STR_ARG(group));
}

static int by_place(const void *x, const void *y)
{
    const struct resent_run *a = x, *b = y;
    if (a->queue_id != b->queue_id)
        return a->queue_id < b->queue_id ? -1 : 1;
    return i64_order(&a->from, &b->from);
}

struct resent_run *resent_runs_of(struct broker *b, struct str topic, struct arena *a, size_t *n)
{
    struct str *names;
    size_t name_count;
    offset_runs_of(b->offsets, topic, a, &names, &name_count);
    struct resent_run *runs = names ? arena_calloc(a, (name_count + 1) * sizeof *runs) : NULL;
    *n = 0;
    if (runs == NULL)
        return NULL;
    for (size_t i = 0; i < name_count; i++) {
        struct resent_run r = {names[i]};
        if (!offset_run_begin(r.name, &r.queue_id, &r.from)) /* another kind of mark */
            continue;
        r.from = max_i64(r.from, queue_min_offset(b, topic, r.queue_id));
        r.to = offset_query(b->offsets, r.name, topic, r.queue_id);
        runs[(*n)++] = r;
    }
    qsort(runs, *n, sizeof *runs, by_place);
    return runs;
}

bool resent_runs(struct broker *b, const struct caller *c, struct str group, struct arena *a, struct resent_run **runs,
                 size_t *n, struct refusal *no)
{
    char name[RETRY_TOPIC_SIZE];
    return caller_may(c, MAY_SUB | MAY_GET, RESOURCE_GROUP, group, no) &&
           ((*runs = resent_runs_of(b, dead_letter_topic_name(name, group), a, n)) || lacks_memory(group, no));
}

/* ---- marking ---- */

/* The runs of one queue, in order, and among them one without a name for each letter that is to be marked. */
struct marked_queue {
    struct broker *b;
    struct str topic;
    struct resent_run *runs;
    size_t count;
};

static bool check_letters(struct broker *b, struct str topic, const struct dead_letters *which, struct refusal *no)
{
    const int64_t end = queue_max_offset(b, topic, which->queue_id);
    for (size_t i = 0; i < which->count; i++) {
        const int64_t offset = which->offsets[i];
        if (!broker_is_master(b) || offset < 0 || offset >= end)
            return refuse(no, REFUSED_SYSTEM_ERROR,
                          "this broker is no master with a dead letter of group %.*s at offset %lld",
                          STR_ARG(which->group), (long long)offset);
        if (i > 0 && offset <= which->offsets[i - 1])
            return refuse(no, REFUSED_INVALID_PARAMETER, "the offsets of the dead letters must ascend");
    }
    return true;
}

/* Leaves out the letters that have a mark, and deletes the runs that have become empty. */
static bool read_queue(struct marked_queue *q, const struct dead_letters *which, struct arena *a)
{
    size_t n, next = 0;
    const struct resent_run *all = resent_runs_of(q->b, q->topic, a, &n);
    if (all == NULL || (q->runs = arena_calloc(a, (n + which->count) * sizeof *q->runs)) == NULL)
        return false;
    int64_t marked_to = 0;
    for (size_t i = 0; i <= which->count; i++) {
        const int64_t offset = i < which->count ? which->offsets[i] : INT64_MAX;
        for (; next < n && by_place(&all[next], &(struct resent_run){.queue_id = which->queue_id, offset}) <= 0;
             next++) {
            const struct resent_run *r = &all[next];
            if (r->from >= r->to) {
                offset_delete(q->b->offsets, r->name, q->topic);
            } else if (r->queue_id == which->queue_id) {
                q->runs[q->count++] = *r;
                marked_to = max_i64(marked_to, r->to);
            }
        }
        if (i < which->count && offset >= marked_to)
            q->runs[q->count++] = (struct resent_run){STR_NULL, which->queue_id, offset, offset + 1};
    }
    return true;
}

/* Makes one run of those that touch each other. The first grows before the others go, so that no mark is ever missing. */
static bool write_queue(const struct marked_queue *q, struct arena *a)
{
    const struct resent_run *end = q->runs + q->count;
    for (const struct resent_run *first = q->runs, *next; first < end; first = next) {
        int64_t to = first->to;
        for (next = first + 1; next < end && next->from <= to; next++)
            to = max_i64(to, next->to);
        struct str name = first->name;
        if (str_is_null(name))
            name = str_from(arena_printf(a, OFFSET_RUN_PREFIX "%d_%lld", first->queue_id, (long long)first->from));
        if (str_is_null(name))
            return false;
        if (str_is_null(first->name) || to > first->to)
            offset_commit(q->b->offsets, name, q->topic, first->queue_id, to);
        for (const struct resent_run *r = first + 1; r < next; r++)
            if (!str_is_null(r->name))
                offset_delete(q->b->offsets, r->name, q->topic);
    }
    return true;
}

bool resent_mark(struct broker *b, const struct caller *c, const struct dead_letters *which, struct arena *a,
                 struct refusal *no)
{
    char name[RETRY_TOPIC_SIZE];
    struct marked_queue q = {b, dead_letter_topic_name(name, which->group)};
    if (!caller_may(c, MAY_SUB | MAY_UPDATE, RESOURCE_GROUP, which->group, no) || !check_letters(b, q.topic, which, no))
        return false;
    pthread_mutex_lock(&marking);
    const bool is_marked = read_queue(&q, which, a) && write_queue(&q, a);
    pthread_mutex_unlock(&marking);
    return is_marked || lacks_memory(which->group, no);
}

bool resent_keep(struct broker *b, const struct caller *c, struct str group, struct refusal *no)
{
    return caller_may(c, MAY_SUB | MAY_UPDATE, RESOURCE_GROUP, group, no) && positions_are_kept(b, no);
}

/* ---- dropping ---- */

static bool record_drop(const struct marked_queue *q, struct str group, struct arena *a, struct refusal *no)
{
    struct discard *ranges = arena_calloc(a, (q->count + 1) * sizeof *ranges);
    size_t n = 0;
    if (ranges == NULL)
        return lacks_memory(group, no);
    for (const struct resent_run *r = q->runs; r < q->runs + q->count; r++) {
        if (!str_is_null(r->name))
            continue;
        if (n > 0 && ranges[n - 1].to == r->from)
            ranges[n - 1].to = r->to;
        else
            ranges[n++] = (struct discard){.reason = DISCARD_SKIPPED,
                                           .topic = q->topic,
                                           .queue_id = r->queue_id,
                                           .from = r->from,
                                           .to = r->to,
                                           .group = group,
                                           .detail = STR_LIT("dropped dead letters")};
    }
    return (discard_order_of(q->b, ranges, n) || lacks_memory(group, no)) && discard_order_is_kept(q->b, no);
}

bool dead_letters_drop(struct broker *b, const struct caller *c, const struct dead_letters *which, struct arena *a,
                       struct refusal *no)
{
    char name[RETRY_TOPIC_SIZE];
    struct marked_queue q = {b, dead_letter_topic_name(name, which->group)};
    if (!caller_may(c, MAY_DELETE, RESOURCE_GROUP, which->group, no) || !check_letters(b, q.topic, which, no))
        return false;
    pthread_mutex_lock(&marking);
    const bool is_dropped = (read_queue(&q, which, a) || lacks_memory(which->group, no)) &&
                            record_drop(&q, which->group, a, no) &&
                            (write_queue(&q, a) || lacks_memory(which->group, no));
    pthread_mutex_unlock(&marking);
    return is_dropped && positions_are_kept(b, no);
}
