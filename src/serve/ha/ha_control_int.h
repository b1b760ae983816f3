/* What ha_control.c and ha_beats.c share. Not for other files. */
#ifndef CROCKET_SERVE_HA_HA_CONTROL_INT_H
#define CROCKET_SERVE_HA_HA_CONTROL_INT_H

#include "client/peers.h"
#include "os/repeater.h"
#include "serve/ha/answer_time.h"
#include "serve/ha/ha_control.h"

enum { CONTROLLERS_MAX = 16 };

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

static inline bool has_member(const struct rmq_group_state *s, int64_t id)
{
    for (size_t i = 0; i < s->n_members; i++)
        if (s->members[i] == id)
            return true;
    return false;
}

/* For the control thread. */
int beats_start(struct ha_control *c, struct err *err);
int beats_meet(struct ha_control *c, struct str leader, struct str members, struct err *err);
bool beats_heard_by(const struct ha_control *c, struct str controller);
const char *beats_last_heard(const struct ha_control *c); /* the controller that has responded last; "": none */
void beats_stop(struct ha_control *c);                    /* after that thread has ended */

#endif
