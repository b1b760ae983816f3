/*
 * Tells the target every few seconds what it lacks: operators see it there, also when the source is lost. The answer says
 * which topics still get copies, and whether messages have come due in a former home.
 */
#include "mirror/mirror_int.h"

#include "base/log.h"
#include "base/need.h"
#include "client/admin/mirror_lag.h"
#include "os/clock.h"
#include <stdlib.h>

static struct mirror_lag lag_of(const struct mirror_pair *p, struct mirror_topic *t, const struct err *failure)
{
    struct mirror_lag lag = {.topic = t->name};
    int64_t now = clock_mono_ms(), oldest_ms = now - p->collected_ms; /* the source has gone on during the copying */
    bool known = failure == NULL;
    for (size_t i = 0; i < t->count; i++) {
        const struct mirror_queue *q = t->queues[i];
        int64_t age_ms = clock_wall_ms() - q->taken_ms;
        if (q->failures && q->shared)
            continue;
        known = known && q->placed && q->failures == 0 && (q->taken_ms || q->source_end <= q->copied);
        if (q->failures && failure == NULL)
            failure = &t->trouble;
        if (q->source_end <= q->copied)
            continue;
        lag.messages += q->source_end - q->copied;
        oldest_ms = age_ms > oldest_ms ? age_ms : oldest_ms;
    }
    if (known)
        t->complete_ms = now - oldest_ms;
    lag.ms = now - t->complete_ms;
    lag.reason = failure && failure->text[0] ? str_from(failure->text) : str_from(mirror_pending_delay(p, t));
    return lag;
}

/* Looks after a topic of a former home. */
static int pass_late(struct mirror_pair *p, struct mirror_topic *t, const struct mirror_lag *there, struct err *err)
{
    /* Java's broker puts due messages into the topic's own queues. Ours may have stored a send that was under way. */
    bool may_have_tails = p->to_java || !t->looked_again;
    for (size_t i = 0; may_have_tails && i < t->count; i++)
        t->queues[i]->placed = false;
    if (may_have_tails && mirror_pass_surplus(p, t, err))
        return -1;
    if ((!t->looked_again && mirror_pass_due(p, t, true, err)) ||
        (there && there->due_end != t->due_end && mirror_pass_due(p, t, false, err)))
        return -1;
    t->looked_again = true;
    return 0;
}

static int take_answer(struct mirror_pair *p, const struct mirror_lag *lags, size_t n, struct err *err)
{
    EACH_TOPIC(t, p) {
        const struct mirror_lag *there = n ? bsearch(&t->name, lags, n, sizeof *lags, str_order) : NULL;
        if (there == NULL && !p->to_java) { /* it has become the home, or was deleted */
            mirror_pair_look_now(p);
        } else if (t->epoch && pass_late(p, t, there, err)) {
            if (rmq_is_lost(err))
                return -1;
            LOG_LIMITED(LOG_INFO, "mirror", "due messages of topic %.*s wait: %s", STR_ARG(t->name), err->text);
        }
    }
    return 0;
}

int mirror_report(struct mirror_pair *p, const struct err *failure, struct err *err)
{
    size_t n = 0;
    struct mirror_lag *lags = need(arena_alloc(&p->target.arena, (p->topics.count + 1) * sizeof *lags));
    if (!p->to_java) {
        EACH_TOPIC(t, p)
            lags[n++] = lag_of(p, t, failure);
        if (n && rmq_report_mirror(&p->target, p->to, p->from_side.broker, &lags, &n, err))
            return -1;
    }
    return failure ? 0 : take_answer(p, lags, n, err);
}
