/*
 * Heartbeats to the controllers. They also report how fast and how healthy this broker is (model/pace.h, model/health.h),
 * and the leading controller responds with the ids of those that are slow or cannot write.
 */
#include "base/log.h"
#include "os/clock.h"
#include "serve/ha/ha_control_int.h"
#include "serve/ha/member.h"
#include <stdio.h>
#include <stdlib.h>

enum { CUT_OFF_MS = 5000 }; /* longer than an election */

/* Time after which the controller's word that this broker is slow is outdated. */
#define SLOW_OLD_NS ((int64_t)10000000000)

static int rising(const void *a, const void *b)
{
    int64_t x = *(const int64_t *)a, y = *(const int64_t *)b;
    return (x > y) - (x < y);
}

/* Returns the median of the controllers' answer delays in ms. Most controllers are close and fast, so a high median
 * means that this broker is slow. */
static int32_t answer_ms(struct ha_control *c)
{
    int64_t all[CONTROLLERS_MAX];
    for (size_t i = 0; i < c->n_beats; i++)
        all[i] = answer_time_late_us(&c->beats[i].times);
    qsort(all, c->n_beats, sizeof *all, rising);
    return c->n_beats ? (int32_t)(all[(c->n_beats - 1) / 2] / 1000) : 0;
}

static void end_beat(struct beat *b)
{
    peers_give(b->control->peers, b->peer, PEER_SILENT);
    b->peer = NULL;
}

static int32_t stalled_epoch(struct ha_control *c)
{
    int64_t stalled_ms = c->broker->stalled_ms, long_ago = clock_mono_ms() - REPLICATION_STALLED_MS;
    pthread_mutex_lock(&c->lock);
    int32_t epoch = stalled_ms && stalled_ms < long_ago && c->epoch_ms < long_ago ? c->now.master_epoch : 0;
    pthread_mutex_unlock(&c->lock);
    return epoch;
}

static bool is_in_sync(struct ha_control *c)
{
    pthread_mutex_lock(&c->lock);
    bool is_member = has_member(&c->now, c->id);
    pthread_mutex_unlock(&c->lock);
    return is_member;
}

static bool is_cut_off(const struct ha_control *c)
{
    int64_t long_ago = clock_mono_ms() - CUT_OFF_MS;
    return c->led_beat_ms + c->conf->brokerHeartbeatInterval < long_ago &&
           c->led_request_ms + c->conf->syncBrokerMetadataPeriod < long_ago;
}

static int64_t beat(void *arg)
{
    struct beat *b = arg;
    struct ha_control *c = b->control;
    struct rmq_heartbeat h = {.timeout_ms = c->conf->controllerHeartBeatTimeoutMills,
                              .priority = c->conf->brokerElectionPriority};
    struct rmq_heartbeat_response told = {.slow = STR_NULL, .sick = STR_NULL};
    struct err err;
    if (atomic_load(&c->leaving)) {
        end_beat(b); /* the controller notices that the connection is closed, and considers this broker dead */
        return INT32_MAX;
    }
    int64_t began = clock_mono_ns();
    bool is_slow = began - atomic_load(&c->slow_ns) < SLOW_OLD_NS;
    member_log(c->broker, &h);
    member_health(c->broker, is_in_sync(c), is_cut_off(c), &h.health);
    h.replication.stalled_epoch = stalled_epoch(c);
    h.pace.ms[PACE_ANSWER] = answer_ms(c);
    h.load = answer_time_load(&b->times, is_slow, began);
    bool heard = rmq_controller_heartbeat(&b->peer->client, b->address, &c->self, &h, &told, &err) == 0;
    if (told.master_epoch > 0)
        master_lease_confirm(&c->broker->lease, told.master_epoch, began / 1000000);
    int64_t rest =
        answer_time_record(&b->times, heard, h.load, began, clock_mono_ns(), c->conf->brokerHeartbeatInterval);
    bool called_slow = member_is_listed(told.slow, c->self.id);
    if (!str_is_null(told.slow) || !str_is_null(told.sick))
        c->led_beat_ms = clock_mono_ms();
    member_spare(c->broker, &told);
    if (!str_is_null(told.slow)) /* of a disk that hangs, the verdict says more */
        member_slow(c->broker, called_slow && health_can_write(h.health.verdict) ? &h.pace : NULL);
    if (called_slow)
        atomic_store(&c->slow_ns, clock_mono_ns());
    if (heard)
        atomic_store(&b->answered_ms, clock_mono_ms());
    if (heard && !atomic_exchange(&b->heard, true))
        repeater_wake(&c->thread);
    if (!heard)
        atomic_store(&b->heard, false);
    rmq_forget(&b->peer->client);
    return rest;
}

/* Returns the heartbeats to a controller, or NULL if it gets none. */
static const struct beat *beat_to(const struct ha_control *c, struct str controller)
{
    for (size_t i = 0; i < c->n_beats; i++)
        if (str_eqz(controller, c->beats[i].address))
            return &c->beats[i];
    return NULL;
}

/* Prepares heartbeats to a controller, without starting their thread. */
static int add_beat(struct ha_control *c, struct str controller, struct err *err)
{
    struct beat *b = &c->beats[c->n_beats];
    snprintf(b->address, sizeof b->address, "%.*s", STR_ARG(controller));
    b->control = c;
    repeater_init(&b->thread);
    b->peer = peers_take(c->peers, "-", err);
    c->n_beats++;
    return b->peer ? 0 : -1;
}

static int start_beat(struct beat *b, struct err *err)
{
    return repeater_start(&b->thread, "ha-beat", beat, b, err);
}

/* Prepares the heartbeats to all controllers before starting the first thread, because each thread reads the answer
 * delays of all controllers. */
int beats_start(struct ha_control *c, struct err *err)
{
    struct str rest = str_from(c->conf->controllerAddr), one;
    while (c->n_beats < CONTROLLERS_MAX && str_item(&rest, ';', &one))
        if (!beat_to(c, one) && add_beat(c, one, err))
            return -1;
    for (size_t i = 0; i < c->n_beats; i++)
        if (start_beat(&c->beats[i], err))
            return -1;
    return 0;
}

static int meet(struct ha_control *c, struct str controller, struct err *err)
{
    if (beat_to(c, controller) || c->n_beats == CONTROLLERS_MAX)
        return 0;
    LOG(LOG_INFO, "ha",
        "sending heartbeats to the controller %.*s too: it has joined the others, and is not in controllerAddr",
        STR_ARG(controller));
    return add_beat(c, controller, err) || start_beat(&c->beats[c->n_beats - 1], err) ? -1 : 0;
}

/* Starts heartbeats to controllers that were added while this broker runs. Each may become the leader, and a leader
 * considers brokers dead that have never sent it a heartbeat. Java's JRaft lists the ports of another protocol; then
 * the leader's address is not in the list, and only the leader is added. */
int beats_meet(struct ha_control *c, struct str leader, struct str members, struct err *err)
{
    struct str one;
    bool reachable = rmq_lists_controller(members, leader);
    while (reachable && rmq_next_controller(&members, &one))
        if (meet(c, one, err))
            return -1;
    return meet(c, leader, err);
}

bool beats_heard_by(const struct ha_control *c, struct str controller)
{
    const struct beat *b = beat_to(c, controller);
    return b == NULL || atomic_load(&b->heard);
}

const char *beats_last_heard(const struct ha_control *c)
{
    const char *heard = "";
    int64_t last_ms = 0;
    for (size_t i = 0; i < c->n_beats; i++) {
        int64_t answered_ms = atomic_load(&c->beats[i].answered_ms);
        if (answered_ms > last_ms) {
            last_ms = answered_ms;
            heard = c->beats[i].address;
        }
    }
    return heard;
}

void beats_stop(struct ha_control *c)
{
    for (size_t i = 0; i < c->n_beats; i++)
        repeater_end(&c->beats[i].thread);
    for (size_t i = 0; i < c->n_beats; i++) {
        repeater_stop(&c->beats[i].thread);
        end_beat(&c->beats[i]);
    }
}
