/* Shared by peer_log.c and peer_log_read.c. */
#ifndef CROCKET_SERVE_HA_PEER_LOG_INT_H
#define CROCKET_SERVE_HA_PEER_LOG_INT_H

#include <pthread.h>

#include "broker/broker.h"
#include "serve/ha/peer_log.h"
#include "store/deletion.h"
#include "store/read/tier_hook.h"
#include "tier/retained.h"

enum { PROMISES = 8, PIECES = 32 };

/* What a replica has said of its log. */
struct promise {
    char address[DIGEST_ADDRESS]; /* empty: the slot is free */
    int64_t begin;
    int64_t keep_ms; /* how long it keeps messages, by this machine's clock; 0: it promises nothing */
    int64_t heard_ms, heard_wall_ms;
};

struct peer_log {
    struct broker *broker;
    struct store *store;
    struct peers *peers;
    struct store_tier_hook hook;
    struct retained *retained; /* passes the reads on; NULL: the broker has tiered storage */
    struct promise promises[PROMISES];
    int64_t timed_begin, begin_time; /* a start of this log, and the store time of the record there */
    int64_t source_for;              /* start of this log when `source` was chosen */
    atomic_bool unlisted;
    pthread_mutex_t lock;           /* guards the members below */
    struct promise source;          /* the replica from which messages are read */
    struct fetched *pieces[PIECES]; /* the last ones that were fetched */
    size_t fetched;                 /* number of pieces so far */
    bool stopped;
};

struct store_tier_hook peer_log_hook(struct peer_log *l);
void peer_log_drop_pieces(struct peer_log *l);

#endif
