/*
 * State of this broker as a member of its group, for the controller's client (ha_control.h): the end of its log, the
 * replicas that should be in the in-sync set, and those that must have a message before it is acknowledged.
 *
 * The broker is sometimes closed and opened again. While it is closed, member_log returns the last known state of the
 * log, and the other functions do nothing.
 *
 * Ownership: embedded in struct broker_server. Threads: the functions may be called on any thread.
 */
#ifndef CROCKET_SERVE_HA_MEMBER_H
#define CROCKET_SERVE_HA_MEMBER_H

#include "broker/access/master_lease.h"
#include "broker/broker.h"
#include "client/controller.h"
#include <pthread.h>

struct member {
    pthread_mutex_t lock;      /* also held while the broker changes its role */
    struct broker *broker;     /* NULL while no broker is open */
    struct rmq_heartbeat last; /* last known state of the broker's log */
    /* A change of the role can hang with the disk, so the health has a lock of its own, which is never held for long.
     * `broker` changes only with both. */
    pthread_mutex_t health_lock;
    struct health_report health; /* the last one */
    atomic_bool
        lacks; /* after a power failure or damage the log may lack messages, also when the broker is opened again */
    /* Values of the last check that found new flushes of the log: number of flushes, their total time, and time of the
     * check. */
    int64_t flushes, flushed_us, flushed_ms;
    int32_t flush_mean_ms;
    struct store_conf *conf;
    /* Not guarded by the lock. */
    _Atomic int64_t stalled_ms;     /* monotonic time since which the open broker does not replicate; 0: it does */
    _Atomic int64_t unreachable_id; /* for struct replication_report */
    struct master_lease lease;
};

void member_init(struct member *m, struct store_conf *conf);
void member_free(struct member *m);
/* Notes whether a store that has just opened may have lost the end of its log. */
void member_check_store(struct member *m, const struct store *s);
/* Sets the broker after it was opened, or NULL before it is closed. After the call the previous broker is not used any
 * more. */
void member_set(struct member *m, struct broker *b);

/* Fills in the state of the log, and the time for flushes and copies, for a heartbeat. Does not wait for a change of
 * the role. */
void member_log(struct member *m, struct rmq_heartbeat *out);

/* Returns the broker's health. is_member: it is in the in-sync set, by the controllers' last response. Never waits. */
void member_health(struct member *m, bool is_member, bool is_cut_off, struct health_report *out);
/* The same for other readers than heartbeats, and also with fixed roles. */
void member_read_health(struct member *m, struct health_report *out);

/* Takes the number of brokers that the controllers have registered for the group, for the default of minInSyncReplicas. */
void member_group_size(struct member *m, int64_t count);

/* Notes whether the broker replicates from a master. */
void member_replicates(struct member *m, bool yes);

/* ---- for masters; on a slave these functions do nothing, and return 0 or false ---- */

/* Lists the ids of the brokers that should be in the in-sync set, and returns their number. *changed becomes true if
 * the current set is different. */
size_t member_wish(struct member *m, int64_t ids[RMQ_MEMBERS_MAX], bool *changed);
/* Takes the controllers' lists of slow and sick brokers: they leave the in-sync set as long as there are enough others. */
void member_spare(struct member *m, const struct rmq_heartbeat_response *told);
/* Returns whether the id is in one of the lists of such a response. */
bool member_is_listed(struct str list, int64_t id);
/* Sets the brokers that must have a message before it is acknowledged. The first `sure` of them are certainly in the
 * controller's in-sync set. */
void member_count(struct member *m, int64_t self, const int64_t *ids, size_t n, size_t sure);
/* Sets how many brokers the group has, this one included. */
void member_expects(struct member *m, int64_t count);
enum member_told { MEMBER_TOLD, MEMBER_BUSY /* with a change of its role */, MEMBER_CLOSED };
/* Reports as a trouble of the broker what makes it slow, by its own measurements; p NULL: the controllers do not call it
 * slow. */
void member_slow(struct member *m, const struct pace *p);
/* Reports as a trouble of the broker why the controllers do not answer, or refuse it; why NULL: they answer. */
enum member_told member_tell(struct member *m, const struct err *why);
/* Waits until these replicas have copied the log up to its current end. Returns false if that takes longer than
 * patience_ms. */
bool member_have(struct member *m, const int64_t *ids, size_t n, int64_t patience_ms);

#endif
