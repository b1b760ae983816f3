/* Shared by clean_disk.c and clean_judge.c. */
#ifndef CROCKET_STORE_CLEAN_DISK_INT_H
#define CROCKET_STORE_CLEAN_DISK_INT_H

#include <pthread.h>
#include <stdatomic.h>

#include "base/list.h"
#include "store/census.h"
#include "store/clean_disk.h"

enum { AHEAD_MS = 15000 }; /* the time in which waiting messages are stored anew, and the replicas learn of that */

struct shared_disk {
    struct list node;
    const struct fs *fs;
    uint64_t device;
    int users;               /* guarded by disks_lock */
    pthread_mutex_t judging; /* guards the census and the judged topics of the members, and is taken first */
    pthread_mutex_t lock;    /* guards the rest, and the members; `members` changes only under both */
    struct list members;
    uint64_t offers, deletions; /* they are counted */
    int64_t progress_ms;        /* when it began to lack room, or last got some */
    int64_t foreign;            /* as in struct clean_state, at the last measurement */
    /* What was deleted and is not free yet, what other files had without it, since when it is awaited, and for how long. */
    int64_t unreleased, other_bytes, unreleased_since, pause_ms;
};

struct disk_member {
    struct list node;
    struct shared_disk *disk;
    struct store *store;
    atomic_bool is_due;
    struct census census;
    struct map judged;    /* all topics of the disk, as in a census, with the results of its last verdict */
    _Atomic int64_t room; /* store_room */
    _Atomic int64_t replica_room, replica_room_until; /* store_note_replica_room; the time is monotonic */
    bool has_judged;                                  /* only for its own thread, like the next two */
    struct log_samples samples;
    int64_t seen_end;
    int64_t seen_ms;        /* 0: its cleaner has not started */
    _Atomic int64_t growth; /* of the log, in about AHEAD_MS */
    bool is_copying;        /* clean_disk_begin_copy */
    struct room_offer offer;
    uint64_t offered_at, changed_at, lacks_since; /* values of shared_disk.offers; lacks_since 0: it has room */
    int64_t turn_ms;                              /* since when others have waited for it; 0: they do not */
    double turn_ratio;
};

int64_t clean_disk_replica_room(const struct disk_member *m); /* ROOM_UNLIMITED: no replica has told it lately */

#endif
