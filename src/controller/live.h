/*
 * Live brokers, known by their heartbeats and the connections of these. Every controller has a table of its
 * own, since brokers send heartbeats to all of them. The table is not replicated.
 *
 * Ownership: the table copies its arguments. The caller gives the time (monotonic ms). Not thread-safe.
 */
#ifndef CROCKET_CONTROLLER_LIVE_H
#define CROCKET_CONTROLLER_LIVE_H

#include "base/map.h"
#include "controller/replicas.h"
#include "model/health.h"
#include "model/pace.h"
#include "model/replication_report.h"
#include "net/conn.h"

/* Timeout of brokers that have not sent a heartbeat yet. Each heartbeat says how long it is valid. */
enum { HEARTBEAT_TIMEOUT_MS = 10000 };

struct live_broker {
    int64_t timeout_ms;
    int64_t max_offset, confirmed, priority;
    int32_t epoch;
    bool lost_power; /* the broker has lost power, so its log may lack messages that other brokers have */
    /* Sends wait for all members of the in-sync set (allAckInSyncStateSet), and the broker has caught up since its
     * start. */
    bool has_acknowledged;
    bool has_less; /* by its digest, another replica has data that this one lacks */
    bool silent;   /* the broker has started, and has not reported the state of its log yet */
    bool measures; /* pace is valid; Java's brokers and older releases do not send it */
    bool slow;     /* the broker counts as slow: see aside.h */
    struct pace pace;
    struct health_report health;
    struct replication_report replication;
    int64_t process;        /* number of the broker's process; 0 if it has none */
    struct net_ref conn;    /* connection of the last heartbeat or request */
    int64_t sick_since_ms;  /* since when it cannot write; 0: it can */
    int64_t lacks_since_ms; /* since when it has not been in sync; 0: it is */
    int64_t heard_ms;
    int64_t opened_ms; /* when it first reported the end of its log after a start */
    bool gone;
    char cluster[128]; /* its brokerClusterName; empty: unknown */
};

struct live {
    struct map brokers;
    int64_t since_ms; /* time when the table was created */
};

enum live_state {
    LIVE_GONE,
    LIVE_HERE,
    LIVE_UNKNOWN, /* the broker has not sent a heartbeat yet, but may still do so, as the table is new */
};

void live_free(struct live *l);
/* Returns whether a message comes from an earlier process of the broker, whose log may have lost its end since then. */
bool live_is_late(const struct live *l, struct str name, int64_t id, int64_t process, struct net_ref conn);
/* Stores a heartbeat; heard_ms, opened_ms and gone of b are ignored. Returns false when out of memory. */
bool live_heard(struct live *l, struct str name, int64_t id, const struct live_broker *b, int64_t now_ms);
/* Notes that a broker has started: the state of its log is unknown until the next heartbeat. */
void live_started(struct live *l, struct str name, int64_t id, int64_t process, struct net_ref conn, int64_t now_ms);
/* Notes a request other than a heartbeat: the broker is alive, and the known state of its log does not change. */
void live_asked(struct live *l, struct str name, int64_t id, struct net_ref conn, int64_t now_ms);
enum live_state live_state(const struct live *l, struct str name, int64_t id, int64_t now_ms);
/* Returns NULL if the broker has never sent a heartbeat. */
const struct live_broker *live_get(const struct live *l, struct str name, int64_t id);

/* Marks brokers as gone: those of this connection or, with conn NULL, those silent for too long. Returns how many. */
size_t live_lost(struct live *l, const struct net_ref *conn, int64_t now_ms);
/* Extends all timeouts by a time in which this process could not receive heartbeats. */
void live_slept(struct live *l, int64_t ms);
/* Returns when the next broker will have been silent for too long; INT64_MAX if there is none. */
int64_t live_next_end(const struct live *l);

/* Returns for how many ms the brokers of a name have had the same master and in-sync set, counted from the first call
 * for this name. The caller owns the map, by broker name; its values are freed with free. */
int64_t calm_ms(struct map *sets, const struct replica_set *s, int64_t now_ms);

#endif
