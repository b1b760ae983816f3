/*
 * Connects a broker to its controllers. One thread asks the leading controller, and one thread for each controller
 * sends heartbeats.
 *
 *  1. The broker reads its id from the identity file or gets one, and registers. Then it starts to send heartbeats. A
 *     member of a DLedger group also gets the group's name.
 *  2. If the group has no master, the broker asks to be elected.
 *  3. The broker asks for the state of its group periodically (syncBrokerMetadataPeriod), and at once when a controller
 *     announces a change. New controllers get heartbeats from then on.
 *  4. A master compares the in-sync set with the offsets of its replicas, and asks the controller to change the set
 *     when they differ.
 *
 * Heartbeats also report how fast and how healthy this broker is (model/pace.h, model/health.h), and the leading
 * controller responds with the ids of those that are slow or cannot write.
 *
 * If no controller answers, the broker tries again; a master then needs its replicas to keep its lease. If the answer to
 * a change of the in-sync set is lost, it is unknown whether the controller made the change: until the next answer,
 * messages need the acknowledgement of the members of both sets.
 */
#include "serve/ha/ha_control.h"

#include "base/log.h"
#include "client/peers.h"
#include "os/clock.h"
#include "os/host.h"
#include "os/repeater.h"
#include "serve/ha/answer_time.h"
#include "serve/ha/closed_broker.h"
#include "serve/ha/member.h"
#include "serve/ha/membership.h"
#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

enum {
    CONTROLLERS_MAX = 16,
    AGAIN_MS = 500,
    OUT_OF_SYNC_MS =
        1000,   /* how often a replica that is not in sync asks whether it is now; its health depends on that */
    RANKS = 16, /* broker priorities below this are ranks: a broker waits rank * RANK_MS before it asks to be elected */
    RANK_MS = 2000,
    /* Time that a broker without messages waits for other brokers of a new group, which may have messages. */
    EMPTY_MS = 1000,
    JOIN_MS = 500,    /* time limit for a new in-sync replica to copy what it lacks; producers wait meanwhile */
    MEMBERS_MS = 100, /* how often a master checks whether the in-sync set has to change */
    FOUNDER_MS = 5000,
    COMPLAIN_MS = 5000,
    CUT_OFF_MS = 5000, /* longer than an election */
    LEAVING_MS = 20,   /* how often a stopping master checks whether a replica has taken over */
};

/* Time after which the controller's word that this broker is slow is outdated. */
#define SLOW_OLD_NS ((int64_t)10000000000)

/* Heartbeats to one controller. Each controller has its own thread, so that one that hangs does not delay the
 * others. */
struct beat {
    struct ha_control *control;
    char address[128];
    struct peer *peer; /* connection used only for heartbeats, as controllers identify a broker by its connection */
    struct repeater thread;
    atomic_bool heard;
    _Atomic int64_t answered_ms; /* monotonic time of the last answer */
    struct answer_time times;
};

struct ha_control {
    const struct broker_conf *conf;
    struct member *broker;
    struct waker *news;
    struct membership *membership;
    char address[96];
    char *name; /* brokerName that the controllers use for the group */
    struct rmq_self self;
    struct peers *peers;
    struct peer *peer;
    struct repeater thread;
    atomic_bool leaving, asked; /* asked: ha_control_look has requested the state of the group */
    atomic_bool registers;      /* the broker has to register again (ha_control_register) */
    bool entered, leads; /* whether this broker was registered, and whether it was the master, at the last check */
    struct beat beats[CONTROLLERS_MAX];
    /* Number of used entries in `beats`; only the control thread changes it, and it never shrinks. */
    _Atomic size_t n_beats;
    /* Monotonic times of the last response of a leader to a heartbeat, and to a request. Java's respond only to those. */
    _Atomic int64_t led_beat_ms, led_request_ms;
    _Atomic int64_t slow_ns; /* monotonic time when the leading controller last said that this broker is slow */
    pthread_mutex_t lock;    /* guards the members below, which other threads read and only the control thread writes */
    int64_t id;
    struct rmq_group_state now; /* last known state; its strings are in `master` */
    char master[HA_ADDRESS];
    int64_t epoch_ms; /* monotonic time when this broker learned of now.master_epoch */
    bool has_home, told_founder;
    bool unanswered; /* the answer to a change of the in-sync set was lost */
    int64_t next_look_ms, entered_ms;
    int64_t asked_ms;   /* monotonic time before the requests of this round */
    int64_t failing_ms; /* time since when no controller answers; 0: a controller answers */
    bool complained;
    bool told;       /* the broker's own troubles say that the controllers do not answer */
    int64_t told_ms; /* when the name servers were told (closed_broker.h) */
};

/* ---- heartbeats ---- */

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

/* Returns whether the id is in a list such as "1;3;". */
static bool lists_id(struct str list, int64_t id)
{
    struct str one;
    int64_t found = -1;
    while (found != id && str_split(&list, ';', &one))
        found = str_to_i64(one, &found) ? found : -1;
    return found == id;
}

static int32_t stalled_epoch(struct ha_control *c)
{
    int64_t stalled_ms = c->broker->stalled_ms, long_ago = clock_mono_ms() - REPLICATION_STALLED_MS;
    pthread_mutex_lock(&c->lock);
    int32_t epoch = stalled_ms && stalled_ms < long_ago && c->epoch_ms < long_ago ? c->now.master_epoch : 0;
    pthread_mutex_unlock(&c->lock);
    return epoch;
}

static bool has_member(const struct rmq_group_state *s, int64_t id)
{
    for (size_t i = 0; i < s->n_members; i++)
        if (s->members[i] == id)
            return true;
    return false;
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
    else if (told.master_epoch < 0 && !str_is_null(told.slow)) /* an older controller leads */
        c->broker->lease.applies = false;
    int64_t rest =
        answer_time_record(&b->times, heard, h.load, began, clock_mono_ns(), c->conf->brokerHeartbeatInterval);
    bool called_slow = lists_id(told.slow, c->self.id);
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
static int start_beats(struct ha_control *c, struct err *err)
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
static int meet_all(struct ha_control *c, struct str leader, struct str members, struct err *err)
{
    struct str one;
    bool reachable = rmq_lists_controller(members, leader);
    while (reachable && rmq_next_controller(&members, &one))
        if (meet(c, one, err))
            return -1;
    return meet(c, leader, err);
}

/* ---- the in-sync set ---- */

static void count(struct ha_control *c, const int64_t *ids, size_t n, size_t sure)
{
    member_count(c->broker, c->self.id, ids, n, sure);
}

static bool is_same_state(const struct rmq_group_state *a, const struct rmq_group_state *b)
{
    if (a->master_epoch != b->master_epoch || a->set_epoch != b->set_epoch || a->master_id != b->master_id)
        return false;
    return str_eq(a->master_address, b->master_address);
}

/* A broker with a full disk goes on without the id, and saves it with a later response. */
static void join_cluster(struct ha_control *c, const struct rmq_group_state *s)
{
    struct err err;
    c->broker->lease.applies = s->cluster_id && s->replicas > 1;
    if (membership_join(c->membership, s->cluster_id, &err))
        LOG_LIMITED(LOG_WARN, "ha", "%s; trying again", err.text);
}

static void take_state(struct ha_control *c, const struct rmq_group_state *s)
{
    assert(thread_is_current(&c->thread.thread));
    c->led_request_ms = clock_mono_ms();
    join_cluster(c, s);
    if (s->master_id == c->self.id && s->replicas)
        member_expects(c->broker, s->replicas);
    if (s->master_epoch < c->now.master_epoch)
        return;
    if (s->master_id == c->self.id) {
        master_lease_confirm(&c->broker->lease, s->master_epoch, c->asked_ms);
        c->broker->lease.set_epoch = s->set_epoch;
    }
    bool same = is_same_state(s, &c->now);
    pthread_mutex_lock(&c->lock);
    if (s->master_epoch > c->now.master_epoch)
        c->epoch_ms = clock_mono_ms();
    if (s->master_address.ptr != c->master)
        snprintf(c->master, sizeof c->master, "%.*s", STR_ARG(s->master_address));
    c->now = *s;
    c->now.master_address = str_from(c->master);
    pthread_mutex_unlock(&c->lock);
    if (same)
        return;
    waker_wake(c->news);
    if (c->now.master_id == c->self.id)
        count(c, c->now.members, c->now.n_members, c->now.n_members);
}

/* Returns whether the in-sync set has to change. Compares with the set in the controller's last answer, because earlier
 * requests may have been refused, or their answers lost. */
static bool wants_change(struct ha_control *c, int64_t wish[RMQ_MEMBERS_MAX], size_t *n)
{
    bool changed = false;
    *n = member_wish(c->broker, wish, &changed);
    changed |= *n && (c->unanswered || *n != c->now.n_members);
    for (size_t i = 0; i < *n; i++)
        changed |= !has_member(&c->now, wish[i]);
    return changed;
}

/* Asks the controller to change the in-sync set. The controller may elect a new in-sync replica even before this broker
 * gets the answer. So from now on messages need its acknowledgement, and the request is sent only when it has all
 * earlier messages. */
static int alter(struct ha_control *c, const char *leader, const int64_t *wish, size_t n, struct err *err)
{
    struct rmq_group_state both = c->now, altered = c->now;
    size_t common = 0;
    for (size_t i = 0; i < n; i++) {
        if (has_member(&c->now, wish[i]))
            common++;
        else if (both.n_members < RMQ_MEMBERS_MAX)
            both.members[both.n_members++] = wish[i];
    }
    count(c, both.members, both.n_members, common);
    c->unanswered = false;
    if (common == n && n == c->now.n_members)
        return 0; /* the replica to be added has disconnected */
    /* Replicas that are to be removed may not answer, so only the remaining ones have to be up to date. */
    if (common < n && !member_have(c->broker, wish, n, JOIN_MS)) {
        count(c, c->now.members, c->now.n_members, c->now.n_members);
        return 0; /* the in-sync set stays for now; the next check tries to change it again */
    }
    c->unanswered = true;
    if (rmq_alter_members(&c->peer->client, leader, &c->self, wish, n, &altered, err))
        return -1;
    c->unanswered = false;
    take_state(c, &altered);
    return 0;
}

static bool heard_by(const struct ha_control *c, struct str controller)
{
    const struct beat *b = beat_to(c, controller);
    return b == NULL || atomic_load(&b->heard);
}

/* Returns whether this broker may ask to become the first master of a new group. The broker with the smallest priority
 * comes first, if it starts in time. In a cluster made with --peers, this is the machine that may have messages from
 * the time when it ran alone; another broker asks only if it has messages itself. In other groups, a broker without
 * messages waits a moment for others that start at the same time. */
static bool is_my_turn(struct ha_control *c, const struct rmq_group_state *s)
{
    int64_t rank = c->conf->brokerElectionPriority < RANKS ? c->conf->brokerElectionPriority : 0;
    struct rmq_heartbeat h = {0};
    if (s->master_epoch > 0 || (rank == 0 && c->has_home))
        return true;
    member_log(c->broker, &h);
    int64_t wait = rank * RANK_MS + (h.log_end > 0 ? 0 : EMPTY_MS);
    return (h.log_end > 0 || !c->has_home) && clock_mono_ms() - c->entered_ms >= wait;
}

/* Logs that the group has no master because its first machine is missing. Other groups work without that machine, so an
 * operator could miss the problem. */
static void tell_founder_missing(struct ha_control *c)
{
    if (c->told_founder || clock_mono_ms() - c->entered_ms < FOUNDER_MS)
        return;
    c->told_founder = true;
    LOG(LOG_WARN, "ha",
        "%s has no master yet: it begins with the machine that is its first choice, which may have messages from the time "
        "when it ran alone. Start that machine. If it is gone for good: crocket admin switchMaster -b %s tells how to begin without it",
        c->conf->brokerName, c->conf->brokerName);
}

/* Finds the leading controller. First asks the one that answered a heartbeat last, because a controller that hangs
 * would cost a second each time. */
static int find_leader(struct ha_control *c, struct str *leader, struct str *members, struct err *err)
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
    return *heard && rmq_controller_leader(&c->peer->client, heard, leader, members, err) == 0
               ? 0
               : rmq_controller_leader(&c->peer->client, c->conf->controllerAddr, leader, members, err);
}

static int ask_state(struct ha_control *c, const char *leader, struct rmq_group_state *out, struct err *err)
{
    int r = rmq_group_state(&c->peer->client, leader, &c->self, out, err);
    return r && err->code == RESP_CONTROLLER_BROKER_METADATA_NOT_EXIST
               ? err_set(
                     err, err->code,
                     "the controllers do not know the group. If they have lost their state: stop its brokers, remove %s and "
                     "the same file of the others, and start the master first",
                     c->membership->identity)
               : r;
}

/* Returns whether the master is another broker that has this one's id: a copy, started while this one hung. Then this one
 * is not the master any more, and has to register again, which the controller refuses while the other lives. */
static bool is_replaced(struct ha_control *c, const struct rmq_group_state *s, struct err *err)
{
    if (s->master_id != c->self.id || s->master_address.len == 0 || str_eqz(s->master_address, c->address))
        return false;
    struct rmq_group_state none = *s;
    err_set(err, EEXIST, "another broker has the number %" PRId64 " of %s: %.*s", c->self.id, c->name,
            STR_ARG(s->master_address));
    none.master_id = -1;
    none.master_address = STR_NULL;
    take_state(c, &none);
    atomic_store(&c->registers, true);
    return true;
}

/* Asks the controller for the state of the group, and to elect this broker if the group has no master. A master also
 * has the in-sync set changed if necessary. */
static int look_at_set(struct ha_control *c, struct err *err)
{
    struct str leader, members = STR_NULL;
    struct rmq_group_state s;
    if (find_leader(c, &leader, &members, err) || meet_all(c, leader, members, err) ||
        ask_state(c, leader.ptr, &s, err) || is_replaced(c, &s, err))
        return -1;
    /* The controller elects only brokers that send it heartbeats. */
    bool wanted = s.master_id < 0 && !atomic_load(&c->leaving) && heard_by(c, leader),
         mine = wanted && is_my_turn(c, &s);
    if (mine && rmq_elect_me(&c->peer->client, leader.ptr, &c->self, &s, err))
        return -1;
    if (wanted && !mine && c->has_home)
        tell_founder_missing(c);
    take_state(c, &s);
    int64_t wish[RMQ_MEMBERS_MAX];
    size_t n;
    return c->now.master_id == c->self.id && wants_change(c, wish, &n) ? alter(c, leader.ptr, wish, n, err) : 0;
}

/* ---- registering with the controller ---- */

/* Gets the broker's id from the controller, and in a DLedger group also the broker name, which is used when the broker
 * is opened next (broker_server.c). */
static int get_identity(struct ha_control *c, const char *leader, struct err *err)
{
    struct rmq_self self = c->self;
    if (broker_identity_get(&c->peer->client, leader, c->membership, &self, err))
        return -1;
    if (!str_eqz(self.name, c->name)) {
        char *name = str_dupz(self.name);
        if (name == NULL)
            return err_set(err, ENOMEM, "out of memory for the name of the group");
        LOG(LOG_INFO, "ha",
            "this member belongs to the DLedger group %s. Clients see that name for all members, and brokerName=%s is "
            "not used",
            name, c->name);
        free(c->name);
        c->name = name;
    }
    c->self.id = self.id;
    c->self.name = str_from(c->name);
    return 0;
}

/* Returns whether an operator has removed this broker from the controllers while its group still exists. Then it may
 * join the group again, and copies the messages that it lacks. If the group is unknown too, the controllers have lost
 * their state: another broker may have more messages, so an operator has to decide. */
static bool was_forgotten(struct ha_control *c, const char *leader, const struct err *why)
{
    struct rmq_group_state s;
    struct err ignored;
    return why->code == RESP_CONTROLLER_BROKER_NEED_TO_BE_REGISTERED && c->id < 0 &&
           rmq_group_state(&c->peer->client, leader, &c->self, &s, &ignored) == 0 && s.master_epoch > 0;
}

static int enter(struct ha_control *c, struct err *err)
{
    struct str leader;
    struct rmq_group_state s;
    if (find_leader(c, &leader, NULL, err) || get_identity(c, leader.ptr, err))
        return -1;
    if (rmq_controller_register(&c->peer->client, leader.ptr, &c->self, &s, err)) {
        if (was_forgotten(c, leader.ptr, err)) {
            LOG(LOG_INFO, "ha", "the controllers have forgotten broker %" PRId64 " of %s: it gets a new number",
                c->self.id, c->name);
            broker_identity_remove(c->membership->identity);
        }
        return -1;
    }
    LOG(LOG_INFO, "ha", "controller %s knows this broker as number %" PRId64 " of %s", leader.ptr, c->self.id, c->name);
    join_cluster(c, &s);
    c->entered_ms = c->led_request_ms = clock_mono_ms();
    pthread_mutex_lock(&c->lock);
    c->id = c->self.id;
    pthread_mutex_unlock(&c->lock);
    waker_wake(c->news);
    if (s.master_id >= 0)
        take_state(c, &s);
    return c->n_beats ? 0 : start_beats(c, err);
}

/* Tells "crocket doctor" that the controllers do not answer or refuse this broker, or that this is over (why NULL). */
static void tell_operators(struct ha_control *c, const struct err *why, int64_t now)
{
    if (why == NULL) {
        c->told = c->told && member_tell(c->broker, NULL) != MEMBER_TOLD;
        return;
    }
    if (now - c->failing_ms < COMPLAIN_MS)
        return;
    enum member_told told = member_tell(c->broker, why);
    c->told |= told == MEMBER_TOLD;
    if (told == MEMBER_CLOSED)
        closed_broker_tells(c->peers, c->conf, c->address, why->text, &c->told_ms);
}

/* Logs once that no controller answers, if this lasts. Short failures are normal when controllers elect a leader, or
 * when two brokers apply for the same id. */
static void complain(struct ha_control *c, const struct err *why)
{
    int64_t now = clock_mono_ms();
    if (why == NULL || c->failing_ms == 0)
        c->complained = false;
    c->failing_ms = why == NULL ? 0 : c->failing_ms ? c->failing_ms : now;
    tell_operators(c, why, now);
    if (c->failing_ms == 0 || c->complained || now - c->failing_ms < COMPLAIN_MS)
        return;
    c->complained = true;
    LOG(LOG_WARN, "ha", "no answer about the master of %s: %s; trying again", c->conf->brokerName, why->text);
}

/* Returns whether a master need not ask the controller yet: the in-sync set does not have to change, and the interval
 * between two requests has not passed. */
static bool is_idle(struct ha_control *c)
{
    int64_t ids[RMQ_MEMBERS_MAX];
    size_t n;
    return !wants_change(c, ids, &n) && !atomic_load(&c->leaving) && clock_mono_ms() < c->next_look_ms;
}

/* settled: the controllers have responded, and the group has a master. */
static int64_t until_next_look(struct ha_control *c, bool settled)
{
    int64_t usual = c->conf->syncBrokerMetadataPeriod;
    if (atomic_load(&c->leaving))
        return LEAVING_MS;
    if (!settled)
        return AGAIN_MS;
    return has_member(&c->now, c->self.id) || usual < OUT_OF_SYNC_MS ? usual : OUT_OF_SYNC_MS;
}

static int64_t follow_group(void *arg)
{
    struct ha_control *c = arg;
    struct err err;
    if (c->leads && !atomic_exchange(&c->asked, false) && is_idle(c))
        return MEMBERS_MS;
    c->entered = c->entered && !atomic_exchange(&c->registers, false);
    c->asked_ms = clock_mono_ms();
    int r = c->entered ? look_at_set(c, &err) : enter(c, &err);
    c->entered |= r == 0;
    complain(c, r ? &err : NULL);
    rmq_forget(&c->peer->client);
    bool settled = r == 0 && c->now.master_id >= 0;
    int64_t rest = until_next_look(c, settled);
    c->leads = settled && c->now.master_id == c->self.id;
    c->next_look_ms = clock_mono_ms() + rest;
    return c->leads && rest > MEMBERS_MS ? MEMBERS_MS : rest;
}

/* ---- functions for other threads ---- */

void ha_control_register(struct ha_control *c)
{
    atomic_store(&c->registers, true);
    ha_control_look(c);
}

void ha_control_leave(struct ha_control *c)
{
    atomic_store(&c->leaving, true);
    for (size_t i = 0; i < c->n_beats; i++)
        repeater_wake(&c->beats[i].thread);
    ha_control_look(c);
}

void ha_control_look(struct ha_control *c)
{
    atomic_store(&c->asked, true);
    repeater_wake(&c->thread);
}

int64_t ha_control_id(struct ha_control *c)
{
    pthread_mutex_lock(&c->lock);
    int64_t id = c->id;
    pthread_mutex_unlock(&c->lock);
    return id;
}

const char *ha_control_name(const struct ha_control *c)
{
    return c->name;
}

void ha_control_state(struct ha_control *c, struct rmq_group_state *out, char master[HA_ADDRESS])
{
    pthread_mutex_lock(&c->lock);
    memcpy(master, c->master, sizeof c->master);
    *out = c->now;
    pthread_mutex_unlock(&c->lock);
    out->master_address = str_from(master);
}

int ha_control_start(struct ha_control **out, const struct broker_conf *conf, struct membership *membership,
                     bool has_home, const char *address, struct member *broker, struct peers *peers, struct waker *news,
                     struct err *err)
{
    if (conf->controllerAddr == NULL || conf->controllerAddr[0] == '\0')
        return err_set(err, EINVAL, "enableControllerMode=true needs controllerAddr: the addresses of the controllers");
    struct ha_control *c = calloc(1, sizeof *c);
    if (c == NULL || (c->name = strdup(conf->brokerName)) == NULL) {
        free(c);
        return err_set(err, ENOMEM, "out of memory for the connection to the controllers");
    }
    c->conf = conf;
    c->broker = broker;
    c->membership = membership;
    c->peers = peers;
    c->has_home = has_home;
    c->news = news;
    c->id = -1;
    pthread_mutex_init(&c->lock, NULL);
    snprintf(c->address, sizeof c->address, "%s", address);
    c->self = (struct rmq_self){str_from(conf->brokerClusterName), str_from(c->name), str_from(c->address), -1,
                                .joins = conf->enableDLegerCommitLog};
    c->self.process = host_random_id();
    c->now = (struct rmq_group_state){.master_id = -1, .master_epoch = -1, .set_epoch = -1};
    repeater_init(&c->thread);
    if ((c->peer = peers_take(peers, "-", err)) == NULL ||
        repeater_start(&c->thread, "ha-control", follow_group, c, err)) {
        ha_control_free(c);
        return -1;
    }
    *out = c;
    return 0;
}

void ha_control_stop(struct ha_control *c)
{
    if (c == NULL)
        return;
    repeater_stop(&c->thread);
    for (size_t i = 0; i < c->n_beats; i++)
        repeater_end(&c->beats[i].thread);
    for (size_t i = 0; i < c->n_beats; i++) {
        repeater_stop(&c->beats[i].thread);
        end_beat(&c->beats[i]);
    }
}

void ha_control_free(struct ha_control *c)
{
    if (c == NULL)
        return;
    ha_control_stop(c);
    for (size_t i = 0; i < c->n_beats; i++)
        repeater_free(&c->beats[i].thread);
    peers_give(c->peers, c->peer, PEER_SILENT);
    repeater_free(&c->thread);
    pthread_mutex_destroy(&c->lock);
    free(c->name);
    free(c);
}
