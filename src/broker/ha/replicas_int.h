/* Internals of the list of replicas. Call the functions with its lock held. */
#ifndef CROCKET_BROKER_HA_REPLICAS_INT_H
#define CROCKET_BROKER_HA_REPLICAS_INT_H

#include "broker/ha/replicas.h"
#include "broker/ha/stalls.h"
#include <pthread.h>
#include <stdatomic.h>

enum { FIRST_TABLES = 2 /* version of the tables at the start */ };

/* Replicas that the leading controller has named in its last response to a heartbeat. */
struct named_replicas {
    int64_t ids[REPLICAS_MAX];
    size_t count;
    int64_t named_ms; /* monotonic time of that response */
};

struct replicas {
    struct broker *b;
    struct spread *times; /* histogram of the µs that replicas took to copy new messages */
    pthread_mutex_t lock;
    pthread_cond_t counted; /* signalled when broker.copied has changed */
    struct replica *first;
    atomic_uint count;
    atomic_uint in_sync;    /* number of replicas in sync, including this broker */
    _Atomic int64_t tables; /* current version of the topics, groups and users that slaves copy (replicas_tables) */
    int64_t self;           /* this broker's own id in the group */
    int64_t former;         /* id of the master before this one, or REPLICA_NO_ID */
    int64_t members[REPLICAS_MAX];
    size_t n_members; /* 0: no controller */
    /* Number of `members` that are certain to be in the controller's in-sync set, too. */
    size_t sure;
    _Atomic int64_t known;           /* result of replicas_known */
    _Atomic int64_t usual;           /* of replicas_set_usual */
    _Atomic int64_t expect_until_ms; /* monotonic time until which missing replicas are expected to reconnect */
    /* Monotonic time until which a new replica is expected to join in place of one that leaves. */
    _Atomic int64_t join_until_ms;
    struct named_replicas slow, sick; /* given to replicas_spare, and to replicas_shed */
    _Atomic int64_t status_end;       /* result of unconfirmed_status_end */
    atomic_bool whole_again;
    struct stalls stalls;
    struct digest_state *digest; /* has its own locks (digest.c) */
};

/* ---- replicas.c ---- */

struct replica *replica_find(struct replicas *rs, int64_t id);
/* Returns whether sends wait for the replica: not if it is far behind. */
bool replica_keeps_up(const struct replicas *rs, const struct replica *r);
/* Notes that the replica has reported now, and has the log up to this offset. */
void replica_note_report(struct replicas *rs, struct replica *r, int64_t offset, int64_t now);
void replicas_count_locked(struct replicas *rs);

/* ---- replicas_tables.c ---- */

/* Returns whether the replica has not copied all tables yet since it connected. */
bool replica_has_no_tables(const struct replica *r);

/* ---- replicas_members.c ---- */

bool replica_is_among(const int64_t *ids, size_t n, int64_t id);
bool replicas_is_member(const struct replicas *rs, int64_t id);

#endif
