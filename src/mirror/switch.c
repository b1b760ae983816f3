/*
 * A switch has these phases. The pairs of brokers go through each one side by side, and wait for each other at its end.
 *
 *   1. Audit, and leave out the topics with an obstacle.
 *   2. Copy until little is missing, so that the pause is short. The switch copies by itself, beside any mirror.
 *   3. DRAINING: the old home refuses consumers. Wait for their last positions, and hand them over. Producers go on.
 *   4. CLOSED: it takes no messages either. Copy the rest.
 *   5. HOME: the other region notes a new epoch and opens. From here on the switch is not undone.
 *   6. STANDBY: the old home sends clients there, and gets copies.
 *   7. It hands over its open transactions, and what has come since step 3. Then it is not needed any more.
 *
 * If a phase before 5 fails or is interrupted, the old home opens again. A forced switch leaves out what needs a broker that
 * does not answer; the mirror takes step 6 when it is back.
 */
#include "mirror/switch_int.h"

#include "base/need.h"
#include "os/clock.h"
#include <stdlib.h>

enum {
    INSISTING_MS = 10000, /* a phase that fails is repeated for so long, as a group needs seconds for a new master */
    AGAIN_MS = 500,
    STALE_AUDIT_MS = 3000, /* the audit is repeated if copying the backlog has taken longer */
};

/* Each list of steps ends with NULL. */
static switch_step *const beforehand[] = {step_look_again, step_copy_waiting, step_come_close, NULL};
static switch_step *const without_consumers[] = {step_drain, step_look_again, step_copy_waiting, step_come_close, NULL};
static switch_step *const in_pause[] = {step_close, step_copy_rest, step_copy_waiting, step_drain_closed,
                                        NULL}; /* few round trips! */
static switch_step *const opening[] = {step_promote, NULL};
static switch_step *const sending_on[] = {step_demote, NULL};
static switch_step *const afterwards[] = {step_finish_pending, NULL};
static switch_step *const undoing[] = {step_reopen, NULL};

/* ---- running a phase ---- */

struct phase_run {
    struct region_move *move;
    switch_step *const *steps;
    struct thread thread;
    struct err err;
    int rc;
};

static int take_steps(struct phase_run *r)
{
    for (switch_step *const *step = r->steps; *step; step++)
        if ((*step)(r->move, &r->err))
            return -1;
    return 0;
}

/* Takes the steps, and again with new addresses if one fails: a master may have changed. */
static void insist(void *run)
{
    struct phase_run *r = run;
    struct mirror_pair *p = &r->move->pair;
    int64_t until = 0;
    while ((r->rc = take_steps(r)) != 0) {
        until = until ? until : clock_mono_ms() + INSISTING_MS;
        if (clock_mono_ms() > until || r->err.code == ECANCELED || r->err.code == ESTALE)
            return;
        thread_sleep_ms(AGAIN_MS);
        for (size_t i = 0; r->steps != opening && r->steps != sending_on && i < p->count; i++)
            p->queues[i]->placed = false;
        mirror_pending_start_anew(p); /* a new master may use log offsets again */
        mirror_find_address(&p->target, r->move->to.broker, p->to, IGNORED);
        if (!p->alone)
            mirror_find_address(&p->source, r->move->from.broker, p->from, IGNORED);
    }
}

static int run_phase(struct switching *s, switch_step *const *steps)
{
    struct phase_run *runs = need(calloc(s->count + 1, sizeof *runs));
    int rc = 0;
    for (size_t i = 0; i < s->count; i++) {
        runs[i] = (struct phase_run){s->moves[i], steps};
        if (s->moves[i]->moving.count)
            need_ok(thread_start(&runs[i].thread, "mirror-switch", insist, &runs[i]) == 0);
    }
    for (size_t i = 0; i < s->count; i++) {
        thread_join(&runs[i].thread);
        if (runs[i].rc && rc == 0) {
            *s->err = runs[i].err;
            rc = -1;
        }
    }
    free(runs);
    return rc;
}

/* ---- the whole ---- */

/* Puts the state of the topics in front of the error. */
static int fail_with(struct switching *s, const char *state, const struct err why)
{
    return err_set(s->err, why.code, "%s: %s", state, why.text);
}

/* Leaves out the topics that cannot be copied. Returns whether there were any. */
static bool block_stuck(struct switching *s)
{
    size_t before = s->blocked.count;
    EACH_MOVE(m, s) {
        for (struct map_slot *one = NULL; (one = map_next(&m->stuck, one));)
            if (map_get(&s->blocked, one->key) == NULL)
                switch_block(s, one->key, "%s", (const char *)one->value);
        map_clear(&m->stuck, free);
    }
    return s->blocked.count > before;
}

static void say_end(struct switching *s, int64_t open_ms)
{
    bool same_names = false, follows = true, held = true;
    int64_t closed_ms = open_ms, drained_ms = open_ms;
    EACH_MOVE(m, s) {
        if (m->moving.count == 0)
            continue;
        same_names |= cluster_info_broker(&s->cluster, m->from.broker) != NULL;
        follows &= !m->from_java;
        held &= m->drained; /* a home that was drained also holds and forwards sends */
        closed_ms = m->closed_ms < closed_ms ? m->closed_ms : closed_ms;
        drained_ms = m->drained_ms < drained_ms ? m->drained_ms : drained_ms;
    }
    switch_says(s, "%s is the primary region of %zu topic%s, after a pause of %.1f s", s->args->to, s->moving.count,
                s->moving.count == 1 ? "" : "s", (double)(open_ms - closed_ms) / 1000);
    if (same_names || !follows)
        switch_says(s, "clients do not follow by themselves%s: restart them with these name servers",
                    same_names ? ", as the brokers of both regions have the same names" : "");
    else if (held)
        switch_says(
            s,
            "sends were held during the pause, and are forwarded now. Consumers paused for %.1f s, and resume when "
            "they next ask for routes, within 30 s by default",
            (double)(open_ms - drained_ms) / 1000);
    else
        switch_says(s, "each client pauses until it next asks for routes, within 30 s by default");
}

static int check_interrupt(struct switching *s)
{
    return atomic_load(s->args->interrupted) ? err_set(s->err, ECANCELED, "interrupted") : 0;
}

static int move_all(struct switching *s, int64_t *open_ms)
{
    int64_t begin = clock_mono_ms();
    while (run_phase(s, beforehand))
        if (!block_stuck(s))
            return fail_with(s, "the topics stay where they are", *s->err);
    if (!s->args->force && clock_mono_ms() - begin > STALE_AUDIT_MS)
        switch_audit(s);
    if (check_interrupt(s) || run_phase(s, without_consumers) || check_interrupt(s) || run_phase(s, in_pause) ||
        check_interrupt(s)) {
        const struct err why = *s->err;
        return fail_with(s,
                         run_phase(s, undoing) == 0 ? "the topics stay where they are, and are open"
                                                    : "the topics are closed in both regions; switch again",
                         why);
    }
    if (run_phase(s, opening))
        return fail_with(s, "the switch is not complete, so run it again", *s->err);
    run_phase(s, sending_on); /* switch_tidy tries again, and tells if it fails */
    *open_ms = clock_mono_ms();
    return 0;
}

static int switch_all(struct switching *s)
{
    int64_t open_ms = 0;
    if (switch_plan(s) || move_all(s, &open_ms))
        return -1;
    EACH_MOVE(m, s)
        if (switch_tidy(m, s->err))
            return -1;
    if (run_phase(s, afterwards))
        return fail_with(
            s,
            "the topics have moved, but the former primary region still has waiting messages; keep it and the mirror "
            "running until --status shows 0 as \"Waiting\"",
            *s->err);
    if (s->moving.count == 0 && s->obstacle.code)
        return fail_with(s, "nothing was changed", s->obstacle);
    if (s->moving.count && s->unmirrored.len)
        switch_says(s, "not mirrored, and so only in the former primary region: %.*s",
                    STR_ARG(need_text(&s->unmirrored)));
    if (s->moving.count)
        say_end(s, open_ms);
    else
        switch_says(s, "%s is the primary region of these topics", s->args->to);
    return s->blocked.count ? err_set(s->err, EBUSY, "%zu topic%s not switched", s->blocked.count,
                                      s->blocked.count == 1 ? " was" : "s were")
                            : 0;
}

int mirror_switch(const struct mirror_switch *args, struct err *err)
{
    struct switching s = {.args = args, .err = err};
    int rc = switch_all(&s);
    EACH_MOVE(m, &s) {
        mirror_pair_free(&m->pair);
        map_free(&m->moving, NULL);
        map_free(&m->all, NULL);
        map_free(&m->stuck, free);
        map_free(&m->hidden, free);
        free(m);
    }
    free(s.moves);
    buf_free(&s.unmirrored);
    map_free(&s.moving, NULL);
    map_free(&s.blocked, NULL);
    map_free(&s.left_out, NULL);
    rmq_free(&s.client);
    return rc;
}
