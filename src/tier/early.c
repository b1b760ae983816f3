/* Early copies: when a range is copied, and when its part goes. */
#include "tier/early_int.h"

#include "base/array.h"
#include "base/minmax.h"
#include "os/clock.h"

#include <stdlib.h>

enum {
    RANGE = 128 << 20,
    ROWS_MAX = 1 << 18, /* the footers stay in memory, with about 250 bytes for each row */
    IDLE_MS = 3000,     /* a piece that nobody has read for so long leaves memory */
    REVIEW_DELAYS = 6,  /* while the log stands still, read parts are searched for after so many times the delay */
};

/* ---- deleting parts ---- */

typedef bool part_test_fn(const struct early *e, const struct early_part *p);

static bool is_any(const struct early *e, const struct early_part *p)
{
    return true;
}

static bool is_useless(const struct early *e, const struct early_part *p)
{
    return p->is_doubted || p->footer.to <= store_log_begin(e->store);
}

static bool is_read(const struct early *e, const struct early_part *p)
{
    for (const struct part_queue *row = p->footer.queues; row < p->footer.queues + p->footer.n_queues; row++) {
        const struct cq *q = store_queue(e->store, row->topic, row->id, false);
        bool is_another = q && cq_begin_physical(q) >= p->footer.to; /* the topic was deleted and made again */
        if (!is_another && early_unread_from(e, q) < row->next)
            return false;
    }
    return true;
}

static void delete_parts(struct early *e, part_test_fn *goes)
{
    for (size_t i = e->n; i-- > 0;) {
        struct early_part *p = e->parts[i];
        if (!goes(e, p))
            continue;
        pthread_mutex_lock(&e->lock);
        memmove(&e->parts[i], &e->parts[i + 1], (--e->n - i) * sizeof(struct early_part *));
        pthread_mutex_unlock(&e->lock);
        e->rows -= p->footer.n_queues;
        early_delete(e, p);
    }
}

static bool drop(void *early)
{
    struct early *e = early;
    pthread_mutex_lock(&e->changing);
    bool had_any = e->n > 0;
    delete_parts(e, is_any);
    pthread_mutex_unlock(&e->changing);
    return had_any;
}

/* ---- adding parts ---- */

/* Returns the range with this log offset. A range lies in one log file. */
static struct log_range range_at(const struct early *e, int64_t offset)
{
    int64_t file = offset - offset % e->file_size, begin = offset - (offset - file) % RANGE;
    return (struct log_range){begin, min_i64(begin + RANGE, file + e->file_size)};
}

static bool is_due(const struct early *e)
{
    return range_at(e, e->next).end <= e->due;
}

/* Asks how far the queues are read, and deletes the parts that nobody needs. False: that is not known now. */
static bool review(struct early *e, int64_t now)
{
    e->reviewed_ms = now;
    map_free(&e->marks, free);
    if (read_marks_find(e->store, &e->host, &e->marks) != OFFSETS_KNOWN)
        return false;
    delete_parts(e, is_read);
    return true;
}

/* Consumers commit their offsets only every few seconds. So a message counts as a backlog if it is unread after the delay. */
static void await_ranges(struct early *e, int64_t log_end, int64_t delay_ms)
{
    int64_t now = clock_mono_ms();
    if (e->seen == 0 && range_at(e, e->next).end <= log_end) {
        e->seen = log_end;
        e->seen_ms = now;
    }
    if (e->seen && now - e->seen_ms >= delay_ms) {
        if (review(e, now)) {
            e->due = e->seen;
            e->seen = 0;
        }
        e->seen_ms = now;
    } else if (e->n && now - e->reviewed_ms >= REVIEW_DELAYS * delay_ms) {
        (void)review(e, now);
    }
}

static void copy_next(struct early *e)
{
    const struct log_range range = range_at(e, e->next);
    e->next = range.end;
    struct early_part *p = e->rows < ROWS_MAX && store_early_may_grow(e->store) ? early_write(e, &range) : NULL;
    if (p == NULL)
        return;
    pthread_mutex_lock(&e->lock);
    bool fits = ARRAY_ROOM(e->parts, &e->cap, e->n + 1);
    if (fits)
        e->parts[e->n++] = p;
    pthread_mutex_unlock(&e->lock);
    if (fits)
        e->rows += p->footer.n_queues;
    else
        early_delete(e, p);
}

static bool step_locked(struct early *e)
{
    int64_t delay_ms = store_early_delay_ms(e->store);
    const struct store_span log = store_early_span(e->store);
    early_unload(e, clock_mono_ms() - IDLE_MS);
    if (e->n)
        delete_parts(e, delay_ms >= 0 && store_early_may_stay(e->store) ? is_useless : is_any);
    if (delay_ms < 0)
        return false;
    e->next = max_i64(e->next, log.from);
    if (!is_due(e))
        await_ranges(e, log.to, delay_ms);
    if (is_due(e))
        copy_next(e);
    if (!is_due(e))
        map_free(&e->marks, free);
    return is_due(e);
}

static bool step(void *early)
{
    struct early *e = early;
    pthread_mutex_lock(&e->changing);
    bool more = !e->is_closed && step_locked(e);
    pthread_mutex_unlock(&e->changing);
    return more;
}

/* ---- opening and closing ---- */

struct early *early_open(struct store *s, const struct store_conf *conf, const struct fs *fs,
                         const struct tier_host *host, int64_t memory)
{
    struct early *e = calloc(1, sizeof *e);
    if (e == NULL || (e->root = strdup(conf->storePathRootDir)) == NULL) {
        free(e);
        return NULL;
    }
    e->hook = (struct store_early){e, early_load, early_find, step, drop};
    e->store = s;
    e->fs = fs;
    e->host = *host;
    e->file_size = conf->mappedFileSizeCommitLog;
    e->memory = memory;
    pthread_mutex_init(&e->changing, NULL);
    pthread_mutex_init(&e->lock, NULL);
    store_set_early(s, &e->hook);
    return e;
}

void early_close(struct early *e)
{
    if (e == NULL)
        return;
    pthread_mutex_lock(&e->changing);
    e->is_closed = true;
    delete_parts(e, is_any);
    early_unload(e, INT64_MAX);
    store_early_remove(e->fs, e->root);
    pthread_mutex_unlock(&e->changing);
}

void early_free(struct early *e)
{
    if (e == NULL)
        return;
    map_free(&e->marks, free);
    pthread_mutex_destroy(&e->changing);
    pthread_mutex_destroy(&e->lock);
    free(e->parts);
    free(e->root);
    free(e);
}
