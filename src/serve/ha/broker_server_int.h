/*
 * Parts of a broker server: broker_server.c starts and stops it, role.c makes it master or slave, and life.c opens and
 * closes the broker. Each of these files calls only functions of the following ones.
 *
 * Threads: after the start, only the role thread uses the members that are not atomic.
 */
#ifndef CROCKET_SERVE_HA_BROKER_SERVER_INT_H
#define CROCKET_SERVE_HA_BROKER_SERVER_INT_H

#include "broker/replication.h"
#include "client/peers.h"
#include "os/repeater.h"
#include "serve/ha/broker_server.h"
#include "serve/ha/member.h"
#include "serve/ha/membership.h"
#include "store/compacted.h"
#include "tier/retained.h"
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { NOTHING = -1, ASK_MS = 1000 /* ASK_MS: timeout for a request to another server */ };

struct broker_server {
    struct broker_options options;
    const char *listen_host;
    unsigned loops;
    char address[96];
    uint16_t port;
    struct metrics_source *metrics_source;
    struct otlp_push *push; /* sends metrics to a collector; NULL: there is none */
    struct peers *peers;
    struct compacted_source compacted_source;
    struct broker_replication replication;

    struct repeater thread; /* the role thread, which makes this broker master or slave */

    int64_t told_ms; /* when the name servers were told why the broker is closed (closed_broker.h) */

    /* ---- members that exist while the broker is open ---- */
    struct net_pool pool;
    struct broker *broker;
    struct backend *backend;
    struct broker_face *face;
    struct grpc_face *grpc;       /* NULL if the port is not configured, or is in use */
    struct http_face *http;       /* NULL: off */
    struct metrics_port *metrics; /* NULL if metrics are not configured */
    struct ha_port *ha_port;
    struct ha_answers *answers;
    struct ha_replica *ha_replica;
    struct ha_verify *verify;
    bool has_resigned; /* it can only be read, and is opened again when the group has a master */
    bool deposed;      /* the broker is closing because another one has become master */
    /* Offsets where the log has to begin and end when the broker is opened again; NOTHING: no change. */
    _Atomic int64_t begin_at, cut_at;

    bool may_act; /* for a dead master; constant while the broker is open */
    /* Smallest id of the brokers of this group that are alive; NOTHING: not known (acting.c). */
    _Atomic int64_t smallest;
    _Atomic int64_t back_until_ms; /* until then the master is considered alive, as it has said that it is back */

    /* ---- members that are used only under a controller ---- */
    struct ha_control *control;
    struct member member;
    struct membership membership;
    _Atomic int64_t acknowledged_before_kill; /* guards the log also while a full disk keeps it out of `membership` */
    struct repeater upkeep;                   /* runs while the broker is open (upkeep.c) */
    int64_t acknowledged;                     /* offset that it saves next */
    int64_t save_ms;                          /* monotonic time for that */
    int64_t id;                               /* id of this broker; NOTHING while it is unknown */
    int32_t epoch;                            /* master epoch for which this broker has its role */
    int32_t resigned_epoch;                   /* in which its lease has ended, so that it needs a new election */
    int64_t master;                           /* id of the master in that epoch; NOTHING: there was none yet */
    int failures;   /* how often in a row the master has not said where its replication port is */
    int claim;      /* file descriptor that locks the store until the broker is opened (store_claim); -1: none */
    char *own_name; /* configured brokerName, if the controllers use another name for the DLedger group */
};

/* ---- opening and closing the broker ---- */

bool life_is_slave(const struct broker_server *s);
/* Signs with the secrets in the store, too, before it is open: the controllers may not know the configured one yet. */
void life_sign_with_saved_secrets(const struct broker_server *s);
int life_begin(struct broker_server *s, struct err *err);
void life_end(struct broker_server *s);
/* Closes the broker, changes the begin or end of its log as requested, and opens it again. Repeats this until it
 * succeeds. */
void life_again(struct broker_server *s);
int life_follow(struct broker_server *s, struct err *err); /* starts to copy the log of the master */

/* ---- under a controller, while the broker is open ---- */

/* Implements ha_replica_events.may_follow (follow_check.c). */
bool follow_check(void *server, const char *master, int64_t common_end, struct err *err);
/* Call before the log is cut at this offset. may_be_acknowledged: by the broker's settings; the function itself finds
 * sends that did not wait, or got a status. */
void journal_cut(struct broker_server *s, int64_t offset, bool may_be_acknowledged);
/* Returns the offset up to which all in-sync replicas are known to have had this log; 0 if one copy is enough. */
int64_t acknowledged_end(const struct broker *b);
/* Finds the replication port of a broker in its configuration. Java brokers return it as well. Blocks. */
bool find_ha_address(struct peers *peers, const char *broker, char out[128], struct err *err);
int upkeep_start(struct broker_server *s, struct err *err);
void upkeep_stop(struct broker_server *s);

/* ---- acting for a dead master, with fixed roles: acting.c ---- */

void acting_open(struct broker_server *s); /* call when the broker is open, before it registers */
/* For struct broker_replication. */
void acting_group_is(void *arg, int64_t smallest);
void acting_master_returns(void *arg);
/* Begins or ends to act. Returns after how many ms to call it again. On the role thread. */
int64_t acting_take(struct broker_server *s);
/* Lets a master continue where a slave has come to that acted for it. Call between broker_create and broker_start, when the
 * loops are running. Blocks. */
void acting_take_back(struct broker_server *s);

/* ---- master or slave ---- */

/* Makes this broker master or slave, as the controller has decided. Returns false if this has to be tried again
 * soon. */
bool role_take(struct broker_server *s);
/* Lets a master step down whose lease is over. Returns after how many ms to call role_take again. */
int64_t role_check_lease(struct broker_server *s);
/* Lets another broker of the group become master before this process ends. */
void role_leave(struct broker_server *s);

/* fetch_record.c: for store_events.other_copy. */
enum read_verdict fetch_record(void *server, int64_t offset, uint8_t *out, size_t size);
/* For compacted_source.read. */
enum read_verdict fetch_compacted(void *server, const struct cq *q, int64_t offset, struct buf *out);
retained_copy_fn fetch_retained;

#endif
