/*
 * Which region is the home of a topic. Each switch begins an epoch, which the new home notes in the attribute mirror.epoch;
 * the other region gets a copy. The higher number counts. Before the first switch the home is the mirror's source.
 *
 *   "2/here/120:118/7:7"     number; whether this region is the home; for each queue two offsets that mean the same place:
 *                            that in the home, and that in the other region
 *
 * A mirror learns of a switch seconds later. So all that it writes names its epoch, and brokers refuse an older one.
 *
 * Thread-safe. Results are views into the arguments.
 */
#ifndef CROCKET_MIRROR_EPOCH_H
#define CROCKET_MIRROR_EPOCH_H

#include "model/mirrored.h"

struct mirror_epoch {
    int64_t number; /* 0: the topic has never moved */
    bool here;
    struct str starts; /* "120:118/7:7" */
};

/* Where an epoch begins in a queue: all messages below `other` in the other region are below `home` in the home. */
struct mirror_start {
    int64_t home, other;
};

/* Reads the epoch that a topic has together with this broker. c may be NULL. */
struct mirror_epoch mirror_epoch_of(const struct topic_config *c, struct str peer_cluster, struct str peer_broker);
/* Returns the newer of the epochs of two regions, as the first one would note it. */
struct mirror_epoch mirror_epoch_newer(struct mirror_epoch own, struct mirror_epoch other);
/* Takes the start of the next queue. Queues that were added later begin at 0. */
struct mirror_start mirror_start_next(struct str *starts);
/* Returns the start for another region whose queue ends at `end`. One that has lost its last messages goes on there. One
 * that was set up anew gets all messages. */
struct mirror_start mirror_start_within(struct mirror_start s, int64_t end, bool was_mirrored);
void mirror_starts_add(struct buf *starts, struct mirror_start s);
void mirror_epoch_write(struct buf *out, struct mirror_epoch e);

#endif
