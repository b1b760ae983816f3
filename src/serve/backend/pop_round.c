#include "serve/backend/pop_round.h"

#include "serve/backend/backend_int.h"
#include <stdlib.h>

enum { LATE_MS = 1000 };

struct round_request {
    struct pop_op op;
    struct round_requests *all;
    struct str broker;
    bool is_awaited;
};

/* Requests cannot be taken back, so these outlive their round. */
struct round_requests {
    struct pop_round *round; /* NULL: it has ended */
    struct net_loop *loop;
    struct map *late;
    struct net_timer timer;
    struct refusal conflict;
    size_t awaited, users; /* both count pop_round_start, too */
    struct round_request to[];
};

static void end_round(struct round_requests *all)
{
    struct pop_round *round = all->round;
    all->round = NULL;
    net_timer_cancel(all->loop, &all->timer);
    round->done(round, all->conflict.code == REFUSED_NOT ? NULL : &all->conflict);
}

static void release(struct round_requests *all, bool was_awaited)
{
    if (was_awaited && --all->awaited == 0 && all->round)
        end_round(all);
    if (--all->users == 0)
        free(all);
}

static void time_is_up(struct net_loop *loop, struct net_timer *t)
{
    struct round_requests *all = LIST_ENTRY(t, struct round_requests, timer);
    for (size_t i = 0; i < all->round->count; i++)
        if (all->to[i].is_awaited)
            (void)map_put(all->late, all->to[i].broker, all->late, NULL);
    all->users++;
    end_round(all);
    release(all, false);
}

static void responded(struct broker_loop *bl, struct pop_op *op, const struct pop_result *result)
{
    struct round_request *q = LIST_ENTRY(op, struct round_request, op);
    struct round_requests *all = q->all;
    const struct refusal *no = result ? result->refusal : NULL;
    bool is_empty = no && no->code == REFUSED_POLLING_TIMEOUT, is_fine = result && (no == NULL || is_empty);
    bool was_awaited = q->is_awaited;
    q->is_awaited = false;
    if (is_fine && net_loop_current())
        (void)map_del(all->late, q->broker);
    if (all->round && (was_awaited || is_fine))
        all->round->responses[q - all->to] = is_empty ? ROUND_EMPTY : ROUND_MAY_HAVE;
    if (all->round && no && no->code == REFUSED_ILLEGAL_OPERATION)
        all->conflict = *no;
    release(all, was_awaited);
}

static bool is_wanted(struct pop_op *op)
{
    return true;
}

void pop_round_start(struct pop_round *round, const struct pop_args *args, bool notifies)
{
    static const struct pop_face face = {responded, is_wanted};
    const struct recipient *to = round->to;
    struct round_requests *all = calloc(1, sizeof *all + round->count * sizeof *all->to);
    for (size_t i = 0; i < round->count; i++)
        round->responses[i] = all ? ROUND_SILENT : ROUND_MAY_HAVE;
    if (all == NULL) {
        round->done(round, NULL);
        return;
    }
    *all = (struct round_requests){round, to->loop, round->late, .timer.fn = time_is_up, .awaited = 1, .users = 1};
    net_timer_set(to->loop, &all->timer, LATE_MS);
    for (size_t i = 0; i < round->count; i++) {
        struct round_request *q = &all->to[i];
        struct refusal no;
        if (i == round->left_out || group_is_avoided(to->backend, round->brokers[i]))
            continue;
        *q = (struct round_request){{.face = &face}, all, round->brokers[i], !map_get(all->late, round->brokers[i])};
        all->awaited += q->is_awaited;
        all->users++;
        if (!(notifies ? backend_notify : backend_pop)(to->backend, to->loop, to->caller, q->broker, args, &q->op, &no))
            responded(NULL, &q->op, &(struct pop_result){.refusal = &no});
    }
    release(all, true);
}
