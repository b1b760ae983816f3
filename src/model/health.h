/*
 * The verdict on a broker's health. The broker computes it (broker/counts/health.h), and its heartbeats carry it to the
 * controllers. Elections, the in-sync set, "crocket doctor", metrics and the readiness check all go by it.
 *
 * Plain values. Thread-safe.
 */
#ifndef CROCKET_MODEL_HEALTH_H
#define CROCKET_MODEL_HEALTH_H

#include "base/str.h"
#include <stdint.h>

/* From better to worse; a broker reports the worst that applies. Only the names are sent. */
enum health {
    HEALTH_UNKNOWN, /* Java's brokers do not say */
    HEALTH_OK,
    HEALTH_CATCHING_UP, /* it opens its store or rebuilds queues, or is a replica that is not in sync */
    HEALTH_CUT_OFF,     /* it reaches no majority of the controllers */
    /* With the following ones it cannot write. */
    HEALTH_TABLES_UNSAVED,  /* topics, groups, users or offsets cannot be saved */
    HEALTH_DISK_FULL,       /* or as full as diskSpaceWarningLevelRatio allows */
    HEALTH_DISK_UNWRITABLE, /* the disk is read-only, or writes fail */
    HEALTH_DISK_HANGS,      /* an append or a sync is overdue, or was a moment ago */
    HEALTHS
};

enum { HEALTH_DISK_TEXT = 200 };

/* The verdict, and what is needed to compare the broker's disk with those of the other replicas. */
struct health_report {
    enum health verdict;
    int32_t disk_wait_ms; /* longest append or sync that is running, or has ended lately */
    bool disk_is_nearly_full;
    char disk[HEALTH_DISK_TEXT]; /* folders that the verdict is about; empty if the broker can write */
};

const char *health_name(enum health h);      /* such as "disk-hangs"; names never change */
enum health health_by_name(struct str name); /* HEALTH_UNKNOWN for a name of a later release */
const char *health_text(enum health h);      /* for people, such as "its disk hangs" */

static inline bool health_can_write(enum health h)
{
    return h < HEALTH_TABLES_UNSAVED;
}

/* Returns whether `next` is healthy, and not about to get the trouble of `sick`. Disks that fill up or slow down
 * together reach their limits one after the other, and moving masters between them helps nobody. */
bool health_can_replace(const struct health_report *next, const struct health_report *sick);
/* Returns whether a replica should leave the in-sync set of this master: it cannot write, and the master can. */
bool health_is_burden(const struct health_report *replica, const struct health_report *master);
/* Returns whether a broker waits long for its disk, and the other one's is not clearly quicker. */
bool health_shares_stall(const struct health_report *own, const struct health_report *other);
/* Returns whether a master that moved from `present` to `next` would be worse off. */
bool health_is_worse(const struct health_report *next, const struct health_report *present);

#endif
