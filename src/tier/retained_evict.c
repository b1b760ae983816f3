/* Deletes copies that are not protected when room is lacking, from the oldest part on, so that each queue loses its oldest messages. */
#include "tier/retained_int.h"

#include "base/log.h"
#include "os/clock.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>

enum { AFTER_FAILURE_MS = 10000 };

static bool goes(struct retained *r, struct part *p, const struct part_queue *row, unsigned flags)
{
    if (!catalogue_is_live(r->t->catalogue, &(struct row){p, row})) /* expiry leaves such rows while they are few */
        return r->t->purging;
    enum stored_as state = retained_state_of_row(r, row);
    if (state == STORED_READ)
        return !(flags & KEEP_SMALL && store_topic_is_small(r->t->store, row->topic));
    return state == STORED_SPARE;
}

/* Returns the oldest part with copies that go, or NULL. A part whose log file still exists would only be written again. */
static struct part *oldest_part(struct retained *r, unsigned flags)
{
    if (clock_mono_ms() < r->evict_from_ms)
        return NULL;
    struct part *p;
    for (int64_t from = 0; (p = catalogue_next_log(r->t->catalogue, from)) != NULL; part_release(p)) {
        for (uint32_t i = 0; p->to <= store_log_begin(r->t->store) && i < p->footer.n_queues; i++)
            if (goes(r, p, &p->footer.queues[i], flags))
                return p;
        from = p->to;
    }
    return NULL;
}

int64_t retained_oldest_copies(struct retained *r, unsigned flags)
{
    struct part *p = oldest_part(r, flags);
    if (p == NULL)
        return -1;
    int64_t time = p->last_time;
    part_release(p);
    return time;
}

bool retained_evict(struct retained *r, unsigned flags)
{
    assert(mutex_is_locked(&r->changing)); /* the read marks must not change between judging and deleting */
    struct err err;
    (void)retained_new_marks(r);
    tier_refresh(r->t); /* a hidden row may be owed again */
    struct part *p = oldest_part(r, flags);
    if (p == NULL)
        return false;
    assert(p->to <= store_log_begin(r->t->store));
    bool *is_gone = calloc(p->footer.n_queues, sizeof *is_gone);
    for (uint32_t i = 0; is_gone && i < p->footer.n_queues; i++)
        is_gone[i] = goes(r, p, &p->footer.queues[i], flags);
    int failed = is_gone ? tier_shrink_part(r->t, p, is_gone, &err) : err_set(&err, ENOMEM, "out of memory");
    if (failed) {
        LOG(LOG_ERROR, "tier", "cannot make room in %s: %s", r->t->dir, err.text);
        r->evict_from_ms = clock_mono_ms() + AFTER_FAILURE_MS;
    }
    free(is_gone);
    part_release(p);
    return !failed;
}
