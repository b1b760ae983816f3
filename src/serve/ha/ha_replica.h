/*
 * The slave's side of replication: a thread that copies the master's log as it grows, and one that copies its topics,
 * groups, offsets and progress of deliveries.
 *
 * Ownership: call ha_replica_free after ha_replica_stop, before the broker is freed. Threads: call the functions on the
 * main thread, except those marked "thread-safe".
 */
#ifndef CROCKET_SERVE_HA_HA_REPLICA_H
#define CROCKET_SERVE_HA_HA_REPLICA_H

#include "broker/broker.h"

struct ha_replica;
struct peers;

struct ha_replica_events {
    void *arg;
    /* Called on the replica's thread, which ends afterwards, when the broker has to be opened again. begin_at: the log
     * has to begin at `offset`, because the master has deleted the messages before it. cut_at: the log has to end at
     * `offset`, because the master has other messages after it. */
    void (*begin_at)(void *arg, int64_t offset);
    void (*cut_at)(void *arg, int64_t offset);
    /* Under a controller: called before this replica joins or cuts its log. By their epochs both logs are the same up to
     * common_end. Returns false with err to keep the log as it is. */
    bool (*may_follow)(void *arg, const char *master, int64_t common_end, struct err *err);
    void (*copies)(void *arg); /* called when a master has accepted this replica; may be NULL */
    void (*lost)(void *arg);   /* called when the connection to the master has ended */
};

int ha_replica_start(struct ha_replica **out, struct broker *b, struct peers *peers,
                     const struct ha_replica_events *events, struct err *err);
/* Sets the master's addresses: of its replication port, and of its port for clients. Thread-safe. */
void ha_replica_master(struct ha_replica *r, struct str ha_address, struct str address);
/* Returns whether the master's machine refuses connections. Thread-safe. */
bool ha_replica_is_refused(const struct ha_replica *r);
/* Stops copying because this broker becomes the master. If the former master still runs, first waits until it has sent
 * its whole log, and copies its tables. */
void ha_replica_take_over(struct ha_replica *r, int64_t patience_ms);
void ha_replica_stop(struct ha_replica *r); /* stops copying the master's log and tables */
void ha_replica_free(struct ha_replica *r);

/*
 * Replication port of a master: sends the log to replicas as it grows, and learns from their reports which offset each
 * has reached.
 *
 * A replica's connection belongs to one of the broker's event loops: messages that this loop stores are sent to the
 * replica together with the answers to the producers. Old parts of the log are first read into memory by a separate
 * thread, so that a replica that was disconnected for long catches up without delaying producers.
 *
 * Ownership: call ha_port_free after the loops have stopped, before the broker is freed. Threads: call the functions on
 * the main thread.
 */
struct ha_port;

int ha_port_open(struct ha_port **out, struct broker *b, const char *listen_host, struct err *err);
uint16_t ha_port_number(const struct ha_port *p);
void ha_port_stop(struct ha_port *p); /* stops accepting connections; the event loops must still run */
void ha_port_free(struct ha_port *p);

#endif
