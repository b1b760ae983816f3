/*
 * Disk usage, from 0 to 1, above which a broker acts. As in Java, a setting outside of its range counts as the nearest
 * value in it. The store uses these functions, and tools explain the store's behaviour with them. Plain values.
 * Thread-safe.
 */
#ifndef CROCKET_MODEL_DISK_LIMITS_H
#define CROCKET_MODEL_DISK_LIMITS_H

#include "base/minmax.h"

#include <stdbool.h>

static inline double disk_limit(double percent, double low, double high)
{
    return (percent < low ? low : percent > high ? high : percent) / 100.0;
}

/* Returns the usage above which expired files are deleted at any hour (diskMaxUsedSpaceRatio). */
static inline double disk_limit_expired(int percent)
{
    return disk_limit(percent, 10, 95);
}

/* Returns the usage above which the oldest files are deleted, whatever their age (diskSpaceCleanForciblyRatio). */
static inline double disk_limit_oldest(int percent)
{
    return disk_limit(percent, 30, 85);
}

/* Returns the usage above which messages are refused (diskSpaceWarningLevelRatio). */
static inline double disk_limit_refuses(int percent)
{
    return disk_limit(percent, 35, 90);
}

static inline bool disk_is_above(int64_t total, int64_t usable, double limit)
{
    return (double)(total - usable) > limit * (double)total;
}

/* Returns the percentage of the disk that other files take, if they take more than the server's `own` bytes; otherwise 0. */
static inline int disk_other_files_percent(int64_t total, int64_t usable, int64_t own)
{
    int64_t others = total - usable - own;
    return others > own ? (int)(others * 100 / total) : 0;
}

/* Returns whether another log file leaves enough for tables, controllers, and the copies that making room needs. Nothing else
 * stops a replica that catches up. A disk of very few files has to do with less. */
static inline bool disk_fits_log_file(int64_t total, int64_t usable, int64_t size)
{
    return usable - size >= min_i64(total / 8, size / 2 * 3);
}

#endif
