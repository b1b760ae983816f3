#include "controller/complete.h"

#include <assert.h>

enum { COMPARE_MS = 2500 }; /* brokers measure their disks every second, and then send a heartbeat */

/* Returns 0 if it is unknown. */
static size_t min_in_sync(const struct controller_view *v, const struct replica_set *s, int64_t id)
{
    const struct live_broker *b = live_get(v->live, s->name, id);
    return b && b->replication.min_in_sync > 0 ? (size_t)b->replication.min_in_sync : 0;
}

const struct id_set *candidates(const struct controller_view *v, const struct replica_set *s)
{
    if (s->complete_is_proven && !complete_is_outdated(v, s))
        return &s->complete;
    /* A broker reports a power failure only if it acknowledges nothing alone. */
    const struct live_broker *alone = s->in_sync.count == 1 ? live_get(v->live, s->name, s->in_sync.ids[0]) : NULL;
    return alone && alone->lost_power && s->complete.count ? &s->complete : &s->in_sync;
}

static void add_all(struct id_set *to, const struct id_set *ids)
{
    for (size_t i = 0; i < ids->count && to->count < EVENT_IDS_MAX; i++)
        if (!id_set_has(to, ids->ids[i]))
            to->ids[to->count++] = ids->ids[i];
}

void complete_propose(const struct controller_view *v, const struct replica_set *s, int64_t master,
                      struct decision *out)
{
    const struct id_set *before = candidates(v, s);
    size_t least = min_in_sync(v, s, master);
    if (least <= 1)
        return;
    out->event.complete = (struct id_set){out->complete, 0};
    add_all(&out->event.complete, &out->event.ids);
    /* After an unclean election the others have another log than the master. */
    if (out->event.complete.count < least && id_set_has(before, master))
        add_all(&out->event.complete, before);
    assert(id_set_has(&out->event.complete, master) || out->event.ids.count > EVENT_IDS_MAX);
}

bool complete_needs_heartbeat(const struct controller_view *v, const struct replica_set *s, int64_t master)
{
    const struct live_broker *b = live_get(v->live, s->name, master);
    return s->complete_is_proven && (b == NULL || b->silent);
}

bool complete_is_outdated(const struct controller_view *v, const struct replica_set *s)
{
    if (!s->complete_is_proven || complete_needs_heartbeat(v, s, s->master))
        return false;
    return s->complete.count > s->in_sync.count && s->in_sync.count >= min_in_sync(v, s, s->master);
}

bool is_unverified(const struct live_broker *b)
{
    return b->replication.min_in_sync > 1 && !b->has_acknowledged;
}

bool has_longer_log(const struct live_broker *a, const struct live_broker *b)
{
    return a->max_offset > 0 && a->max_offset > b->max_offset && a->replication.log_epoch >= b->replication.log_epoch;
}

bool has_less_than_another(const struct controller_view *v, const struct replica_set *s, int64_t id)
{
    const struct live_broker *b = live_get(v->live, s->name, id);
    const struct id_set *complete = candidates(v, s);
    for (size_t i = 0; b && id != s->master && is_unverified(b) && i < complete->count; i++) {
        const struct live_broker *other = live_get(v->live, s->name, complete->ids[i]);
        if (live_state(v->live, s->name, complete->ids[i], v->now_ms) != LIVE_HERE)
            continue;
        /* While a group serves, a shorter log may only be an older heartbeat. */
        if (has_longer_log(other, b) && (is_unverified(other) || (b->lost_power && b->max_offset >= 0)))
            return true;
    }
    return false;
}

/* A longer log outside the complete set usually ends with unacknowledged messages, but the candidate may also have an old
 * disk. So the other candidates get some time to start. */
static bool can_follow(const struct controller_view *v, const struct live_broker *b,
                       const struct live_broker *candidate)
{
    return b->max_offset >= 0 &&
           (!has_longer_log(b, candidate) || v->now_ms - candidate->opened_ms > HEARTBEAT_TIMEOUT_MS);
}

/* Only another candidate can show that a log lacks messages. An unverified broker needs a second one to serve anyway. */
bool election_waits(const struct controller_view *v, const struct replica_set *s, int64_t id)
{
    const struct live_broker *b = live_get(v->live, s->name, id);
    const struct id_set *complete = candidates(v, s);
    size_t open = 0, opening = 0, unknown = 0, others = 0; /* the other candidates, and living brokers that are none */
    if (b == NULL || id == s->master)
        return false;
    if (b->silent || complete->count <= 1)
        return b->silent;
    for (size_t i = 0; i < s->count; i++) {
        int64_t other = s->replicas[i].id;
        enum live_state state = other == id ? LIVE_GONE : live_state(v->live, s->name, other, v->now_ms);
        const struct live_broker *report = live_get(v->live, s->name, other);
        if (!id_set_has(complete, other))
            others += state == LIVE_HERE && can_follow(v, report, b);
        else if (state != LIVE_HERE)
            unknown += state == LIVE_UNKNOWN;
        else if (report->max_offset < 0)
            opening++;
        else
            open++;
    }
    if (b->lost_power) /* so have all that are open, and each may have lost another part */
        return open == 0 || (opening + unknown > 0 && is_unverified(b));
    return is_unverified(b) && open == 0 && (opening + unknown > 0 || others == 0);
}

/* A disk has waited for seconds before it counts as hanging. */
bool has_to_yield(const struct controller_view *v, const struct live_broker *master)
{
    if (master == NULL || health_can_write(master->health.verdict))
        return false;
    return master->health.verdict == HEALTH_DISK_HANGS || v->now_ms - master->sick_since_ms >= COMPARE_MS;
}

static bool can_succeed(const struct live_broker *b, const struct live_broker *master)
{
    if (b->replication.min_in_sync <= 1 || b->max_offset < 0 || b->max_offset < master->confirmed)
        return false;
    if (!health_can_write(b->health.verdict)) /* that is why it does not replicate */
        return false;
    return !b->lost_power || (is_unverified(master) && b->max_offset > master->max_offset);
}

/* Brokers take turns in the order of their ids, so that one is found from which the others can replicate. */
int64_t successor_of_stalled(const struct controller_view *v, const struct replica_set *s)
{
    size_t living = 0, stalled = 0, least = min_in_sync(v, s, s->master);
    const struct live_broker *master = live_get(v->live, s->name, s->master);
    int64_t next = NO_BROKER;
    /* Its disk may keep the replicas from joining a set that is too small for sends, and for stepping aside. */
    bool is_stuck = has_to_yield(v, master) && s->in_sync.count < least, is_better = false;
    for (size_t i = 0; master && i < s->count; i++) {
        int64_t id = s->replicas[i].id;
        const struct live_broker *b = live_get(v->live, s->name, id);
        if (live_state(v->live, s->name, id, v->now_ms) != LIVE_HERE)
            continue;
        living++;
        if (id == s->master)
            continue;
        stalled += b->replication.stalled_epoch == s->master_epoch;
        if (!can_succeed(b, master) || !id_set_has(candidates(v, s), id))
            continue;
        is_better |= is_stuck && !health_shares_stall(&master->health, &b->health);
        if (next == NO_BROKER || (next < s->master && id > s->master))
            next = id;
    }
    return living >= least && (living - stalled < least || is_better) ? next : NO_BROKER;
}
