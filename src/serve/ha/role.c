/*
 * Makes a broker under a controller the master or a slave of its group.
 *
 * A planned change, in which no request fails:
 *  1. The controller elects another master. The former master accepts no more messages, and forwards all requests to
 *     the new master.
 *  2. The former master waits until the new master has its whole log, then ends the copying.
 *  3. The new master has waited for this end. It takes over the tables and the leases of the former master, and serves
 *     the waiting requests.
 *  4. The former master copies the new master, and forwards requests until its clients know the new master.
 *
 * A master that stops does the same: it ends its heartbeats, the controller elects another master, and the former
 * master stops once it copies the new one, which then has all messages.
 *
 * Failures:
 *  - The former master fails. The new master waits only while it receives data from the former one.
 *  - The new master does not get the whole log in time. The former master is opened again as a slave, because the end
 *    of its log may have to be removed.
 *  - The controller's answer is outdated, and another master has already written to the log. Then this broker does not
 *    become master.
 *  - A master is cut off, and hears of no election. It steps down when its lease is over.
 */
#include "base/log.h"
#include "broker/ha/copying.h"
#include "broker/ha/replicas.h"
#include "os/clock.h"
#include "serve/backend/backend.h"
#include "serve/ha/broker_server_int.h"
#include "serve/ha/copy_trouble.h"
#include "serve/ha/ha_control.h"
#include "serve/ha/ha_replica.h"
#include <assert.h>
#include <errno.h>
#include <inttypes.h>

enum {
    HAND_OVER_MS = 1000, /* how long a master that steps down waits until the new master has copied everything */
    TAKE_OVER_MS = 2000, /* how long the new master waits for the rest of the log; clients wait 3 s */
    LEAVE_MS = 3000,     /* how long a stopping master waits for the new master */
    GONE_MS = 200, /* how long a stopping master waits if the new master does not respond, and probably stops too */
    POLL_MS = 10,
    FAILURES_MAX = 4, /* so many failed requests to the master, 0.5 s apart, are more than a change of the master */
};

/* ---- slave to master ---- */

static int become_master(struct broker_server *s, const struct rmq_group_state *state, struct err *err)
{
    ha_replica_take_over(s->ha_replica, TAKE_OVER_MS);
    assert(!broker_is_following(s->broker)); /* the log must not get records from two sources */
    /* A master of a later epoch has already written to this log, so this broker must not append to it. */
    if (broker_epoch(s->broker) > state->master_epoch)
        return err_set(err, ESTALE,
                       "there has been a master in epoch %" PRId32 ", and this one is elected for %" PRId32,
                       broker_epoch(s->broker), state->master_epoch);
    if (membership_verify(&s->membership, err)) /* this log is the group's from now on */
        return -1;
    pthread_mutex_lock(&s->member.lock);
    replicas_expect(broker_replicas(s->broker), s->master);
    replicas_set_members(broker_replicas(s->broker), state->master_id, state->members, state->n_members);
    master_lease_begin(&s->member.lease, state->master_epoch, state->set_epoch);
    int r = broker_promote(s->broker, state->master_epoch, err);
    pthread_mutex_unlock(&s->member.lock);
    if (r)
        return -1;
    backend_follow(s->backend, NULL);
    LOG(LOG_INFO, "ha", "this broker is master of %s now, in epoch %" PRId32, s->options.conf->brokerName,
        state->master_epoch);
    broker_register_soon(s->broker);
    return 0;
}

static int stay_master(struct broker_server *s, const struct rmq_group_state *state, struct err *err)
{
    master_lease_begin(&s->member.lease, state->master_epoch, state->set_epoch);
    if (broker_begin_epoch(s->broker, state->master_epoch, err))
        return -1;
    LOG(LOG_INFO, "ha", "this broker is master of %s again, in epoch %" PRId32, s->options.conf->brokerName,
        state->master_epoch);
    broker_register_soon(s->broker);
    return 0;
}

/* ---- master to slave ---- */

static bool hand_over(struct broker_server *s, int64_t next, const char *master, struct err *err)
{
    if (!replicas_these_have(broker_replicas(s->broker), &next, 1, 0))
        return err_set(err, ENOTCONN, "the next master does not copy its log") == 0;
    backend_follow(s->backend, master);
    pthread_mutex_lock(&s->member.lock);
    bool whole = broker_demote(s->broker, next, HAND_OVER_MS, err);
    ha_replica_free(s->ha_replica); /* copied the log before this broker became master */
    s->ha_replica = NULL;
    whole = whole && life_follow(s, err) == 0;
    pthread_mutex_unlock(&s->member.lock);
    return whole;
}

/* A master that knows no successor may be elected again, so it keeps the end of its log. It stays open, because only then
 * are the messages there hidden from consumers. */
static void resign(struct broker_server *s)
{
    struct err lacks_successor;
    pthread_mutex_lock(&s->member.lock);
    (void)broker_demote(s->broker, NOTHING, HAND_OVER_MS, &lacks_successor);
    pthread_mutex_unlock(&s->member.lock);
    s->has_resigned = true;
    broker_register_soon(s->broker);
}

static void step_down(struct broker_server *s, int64_t next, const char *master)
{
    struct err err;
    s->epoch = NOTHING;
    if (next < 0) {
        resign(s);
        return;
    }
    if (hand_over(s, next, master, &err))
        return;
    LOG(LOG_WARN, "ha", "opening the broker again as a slave: %s", err.text);
    if (!life_is_slave(s))
        own_positions_forget(s->broker);
    broker_depose(s->broker);
    s->deposed = true;
    life_again(s);
}

int64_t role_check_lease(struct broker_server *s)
{
    int64_t left_ms = master_lease_left_ms(&s->member.lease);
    if (left_ms > 0)
        return left_ms;
    LOG(LOG_WARN, "ha",
        "this broker is not master of %s any more: neither the controllers nor all in-sync replicas confirm it. Check "
        "that they run, and the network",
        s->options.conf->brokerName);
    s->resigned_epoch = s->epoch;
    ha_control_register(s->control);
    step_down(s, NOTHING, "");
    return 0;
}

/* ---- following another master ---- */

static bool follow(struct broker_server *s, const char *master)
{
    char ha[128];
    struct err err;
    backend_follow(s->backend, master);
    if (!find_ha_address(s->peers, master, ha, &err)) {
        const struct broker_conf *c = s->options.conf;
        if (c->brokerIP2 && strcmp(c->brokerIP1, c->brokerIP2) != 0)
            broker_register_soon(s->broker); /* the response has the master's internal address */
        if (++s->failures >= FAILURES_MAX)
            copy_fails(s->broker, COPIED_SETTINGS, &err);
        return false;
    }
    if (s->failures >= FAILURES_MAX)
        copy_works(s->broker, COPIED_SETTINGS);
    s->failures = 0;
    ha_replica_master(s->ha_replica, str_from(ha), str_from(master));
    return true;
}

/* ---- taking the role that the controller has decided ---- */

/* Gets the messages of a group back from tiered storage if all its members have lost their disks. Returns false if the
 * broker was opened again, or cannot become master yet. */
static bool restore(struct broker_server *s)
{
    struct err err;
    int lost = broker_lacks_log(s->broker, &err);
    if (lost < 0)
        LOG_LIMITED(LOG_ERROR, "ha",
                    "this broker has no messages, and tiered storage, which may have them, cannot be read: %s",
                    err.text);
    if (lost <= 0)
        return lost == 0;
    LOG(LOG_INFO, "ha", "the group has lost its messages: getting them back from tiered storage");
    s->options.restores = true;
    life_again(s);
    s->options.restores = false;
    return false;
}

static bool lead(struct broker_server *s, const struct rmq_group_state *state)
{
    assert(state->master_id == s->id);
    struct err err;
    if (life_is_slave(s) && !restore(s))
        return false;
    int r = life_is_slave(s)                  ? become_master(s, state, &err)
            : s->epoch != state->master_epoch ? stay_master(s, state, &err)
                                              : 0;
    if (r) {
        LOG(LOG_ERROR, "ha", "cannot become master: %s; opening the broker again", err.text);
        if (err.code == ESTALE)
            ha_control_register(s->control);
        life_again(s);
    }
    return r == 0;
}

/* Follows the group's new master. While there is none, requests that should be forwarded to it wait. */
static bool follow_elected(struct broker_server *s, const struct rmq_group_state *state, const char *master)
{
    if (s->epoch == state->master_epoch)
        return true;
    if (state->master_id >= 0)
        return follow(s, master);
    backend_follow(s->backend, NULL);
    return true;
}

bool role_take(struct broker_server *s)
{
    struct rmq_group_state state;
    char master[HA_ADDRESS];
    assert(repeater_stopping(&s->thread) || thread_is_current(&s->thread.thread));
    ha_control_state(s->control, &state, master);
    if (state.master_id == s->id && state.master_epoch <= s->resigned_epoch)
        state.master_id = NOTHING;
    if (state.master_id != s->id && !life_is_slave(s)) {
        LOG(LOG_INFO, "ha", "this broker is not master of %s any more", s->options.conf->brokerName);
        step_down(s, state.master_id, master);
        repeater_wake(&s->thread);
        return false;
    }
    if (s->has_resigned && state.master_id >= 0) {
        s->deposed = state.master_id != s->id;
        life_again(s);
        repeater_wake(&s->thread);
        return false;
    }
    bool taken = state.master_id == s->id ? lead(s, &state) : follow_elected(s, &state, master);
    if (taken && state.master_id == s->id && state.home_id)
        repeater_wake(&s->upkeep);
    if (taken) {
        s->epoch = state.master_epoch;
        s->master = state.master_id;
    }
    return taken;
}

/* ---- stopping ---- */

static bool has_successor(struct broker_server *s, const struct rmq_group_state *state)
{
    bool found = false;
    for (size_t i = 0; i < state->n_members && !found; i++)
        found = state->members[i] != s->id && replicas_these_have(broker_replicas(s->broker), &state->members[i], 1, 0);
    return found;
}

/* Returns whether another broker can take over: a new master, or before the election an in-sync replica. That broker
 * may be stopped at the same time as this one. */
static bool next_is_there(struct broker_server *s, const struct rmq_group_state *state)
{
    if (life_is_slave(s)) /* it has the group's epoch once the new master has told it where to copy the log */
        return s->epoch == state->master_epoch && !ha_replica_is_refused(s->ha_replica);
    return (state->master_id >= 0 && state->master_id != s->id) || has_successor(s, state);
}

void role_leave(struct broker_server *s)
{
    struct rmq_group_state state;
    char master[HA_ADDRESS];
    int64_t until = clock_mono_ms() + LEAVE_MS, seen = clock_mono_ms();
    if (s->control == NULL || s->broker == NULL || life_is_slave(s))
        return;
    ha_control_state(s->control, &state, master);
    if (state.master_id != s->id || !has_successor(s, &state))
        return;
    LOG(LOG_INFO, "ha", "this master of %s stops: another broker takes over first", s->options.conf->brokerName);
    ha_control_leave(s->control);
    while (s->broker && !(life_is_slave(s) && broker_is_following(s->broker)) && clock_mono_ms() < until &&
           clock_mono_ms() - seen < GONE_MS) {
        ha_control_state(s->control, &state, master);
        if (state.master_id >= 0)
            role_take(s);
        if (s->broker && next_is_there(s, &state))
            seen = clock_mono_ms();
        waker_wait(&s->thread.wake, POLL_MS);
    }
}
