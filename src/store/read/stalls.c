#include "store/read/stalls.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "os/clock.h"
#include "store/read/read_int.h"

enum {
    RETRY_MS = 200,
    /* A read that is not repeated within this time has been abandoned. The slowest reader, the check of transactions,
     * comes every 30 or 60 s. */
    ABANDONED_MS = 70000,
};

void read_faults_init(struct read_faults *f)
{
    pthread_mutex_init(&f->lock, NULL);
}

void read_faults_free(struct read_faults *f)
{
    for (size_t i = 0; i < FAULT_RESTORED; i++)
        if (f->restored[i])
            seg_release(f->restored[i]);
    free(f->reindex);
    pthread_mutex_destroy(&f->lock);
}

static struct read_stall *find(struct read_faults *f, const struct cq *q, int64_t offset)
{
    for (size_t i = 0, n = f->n_stalls; i < n; i++)
        if (f->stalls[i].q == q && f->stalls[i].offset == offset)
            return &f->stalls[i];
    return NULL;
}

/* In a full table the newest stall gives way, so that the old ones become findings. */
static struct read_stall *add(struct read_faults *f)
{
    struct read_stall *newest = &f->stalls[0];
    if (f->n_stalls < FAULT_STALLS)
        return &f->stalls[f->n_stalls++];
    for (size_t i = 1; i < FAULT_STALLS; i++)
        if (f->stalls[i].first_ms > newest->first_ms)
            newest = &f->stalls[i];
    return newest;
}

enum read_verdict store_note_read(struct store *s, const struct cq *q, int64_t offset, enum read_verdict verdict)
{
    struct read_faults *f = &s->reads.faults;
    if (!read_must_wait(verdict) && atomic_load_explicit(&f->n_stalls, memory_order_relaxed) == 0)
        return verdict;
    int64_t now = clock_mono_ms();
    pthread_mutex_lock(&f->lock);
    struct read_stall *stall = find(f, q, offset);
    if (read_must_wait(verdict)) {
        int64_t first = stall && now - stall->last_ms < ABANDONED_MS ? stall->first_ms : now;
        cq_keep(q);
        *(stall ? stall : add(f)) = (struct read_stall){q, offset, first, now, verdict};
    } else if (stall) {
        *stall = f->stalls[--f->n_stalls];
    }
    pthread_mutex_unlock(&f->lock);
    return verdict;
}

bool store_has_just_failed(struct store *s, const struct cq *q, int64_t offset)
{
    struct read_faults *f = &s->reads.faults;
    if (atomic_load_explicit(&f->n_stalls, memory_order_relaxed) == 0)
        return false;
    pthread_mutex_lock(&f->lock);
    const struct read_stall *stall = find(f, q, offset);
    bool failed = stall && clock_mono_ms() - stall->last_ms < RETRY_MS;
    pthread_mutex_unlock(&f->lock);
    return failed;
}

static bool is_over(const struct store *s, const struct read_stall *stall, int64_t now)
{
    return now - stall->last_ms >= ABANDONED_MS ||
           (stall->verdict == READ_NOT_YET && stall->offset < store_visible_end(s));
}

bool store_is_stalled(struct store *s, enum read_verdict verdict, char out[STORE_STALL_TEXT])
{
    struct read_faults *f = &s->reads.faults;
    struct read_stall oldest = {.first_ms = INT64_MAX};
    int64_t now = clock_mono_ms();
    pthread_mutex_lock(&f->lock);
    for (size_t i = f->n_stalls; i-- > 0;) {
        struct read_stall *stall = &f->stalls[i];
        if (is_over(s, stall, now))
            *stall = f->stalls[--f->n_stalls];
        else if (stall->verdict == verdict && stall->last_ms - stall->first_ms >= STORE_STALL_MS &&
                 stall->first_ms < oldest.first_ms)
            oldest = *stall;
    }
    pthread_mutex_unlock(&f->lock);
    if (oldest.q)
        snprintf(out, STORE_STALL_TEXT, "topic %.*s, queue %d, offset %" PRId64, STR_ARG(cq_topic(oldest.q)),
                 cq_id(oldest.q), oldest.offset);
    else
        snprintf(out, STORE_STALL_TEXT, "log offset %" PRId64, oldest.offset);
    return oldest.first_ms != INT64_MAX;
}
