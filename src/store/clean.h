/*
 * Retention: when commit log files are deleted. The limits are Java's. Files older than fileReservedTime are deleted at the
 * hours of deleteWhen, and at any hour if the disk is fuller than diskMaxUsedSpaceRatio or an administrator asks for it.
 * Above diskSpaceCleanForciblyRatio, or with less than two files free, the disk lacks room. Above diskSpaceWarningLevelRatio messages are refused.
 *
 * With replicasPerDiskPartition each broker has an equal share of the disk, and lacks room when its own log fills that.
 *
 * This module only decides; clean_disk.c measures, and clean_step.c deletes.
 */
#ifndef CROCKET_STORE_CLEAN_H
#define CROCKET_STORE_CLEAN_H

#include "os/fs.h"

struct clean_rules {
    const char *delete_when; /* hours of the day at which expired files are deleted, separated by ';' */
    int64_t reserved_hours;
    int max_used_percent, forcibly_percent, warning_percent;
    bool may_force;        /* cleanFileForciblyEnable: read messages may be deleted before they expire */
    int files_max;         /* maximum number of files deleted in one round of cleaning */
    int pause_ms;          /* pause in ms between two removals */
    double share_forcibly; /* used part of the broker's share, 0 to 1, above which it lacks room */
};

/* Ratios: used part of the partition, 0 to 1; -1: unknown. */
struct clean_state {
    int64_t now_ms;  /* the time from which ages are computed */
    bool age_paused; /* the clock has jumped: no file counts as expired */
    int hour;        /* hour of the local time, 0 ... 23 */
    bool manual;     /* an administrator requested cleaning, whatever the hour */
    bool was_full;
    double log_ratio, queue_ratio;
    double share_ratio;    /* the log as a part of the broker's share of the disk; 0: it has no share */
    int64_t total, usable; /* bytes of the log's disk */
    int64_t file_size;     /* of a log file */
    int64_t size;          /* of the disks of all its folders */
    int64_t foreign;       /* used on those disks, but not by log files or copies */
    int64_t stored;        /* by the messages of all stores on the disk */
    int64_t stores;        /* on the disk */
    int64_t share;         /* the broker's share of `size`; 0: it has none */
    int64_t other_bytes;   /* used on the log's disk, but not by log files or copies */
    int64_t unreleased;    /* bytes that were deleted, and that the disk does not show as free */
    int64_t coming;        /* bytes that its logs will take in the next seconds */
    bool no_room;          /* the next commit log file could not be created */
    bool is_futile;        /* so much is unreleased that deleting frees no space */
    bool is_tight;        /* after one more file, the copies of another one might not fit; or it lacks clean_headroom */
    bool replica_is_full; /* a replica of a store on the disk has told its room */
    bool is_exact;        /* the ratios show a deletion at once */
};

/* These return the used part of a partition, rounded up to a whole percent as in Java. -1: unknown. */
double clean_ratio(int64_t total, int64_t usable);
double clean_disk_ratio(const struct fs *fs, const char *path);
bool clean_is_hour(const char *delete_when, int hour);
/* Returns whether a file that was last written at this time has expired, and it is time to delete it. */
bool clean_is_expired(const struct clean_rules *rules, const struct clean_state *state, int64_t mtime);
bool clean_disk_lacks_room(const struct clean_rules *rules, const struct clean_state *state);
bool clean_lacks_room(const struct clean_rules *rules, const struct clean_state *state); /* the disk, or the share */
/* Returns whether the disk, or the share, is so full that small topics give up their read messages for a new log file. */
bool clean_may_force(const struct clean_rules *rules, const struct clean_state *state);
/* Returns the bytes that have to be free so that all stores can begin a new file at once, and no send is refused. Their logs grow
 * alike, so they do. That matters only on disks of a few dozen files. */
int64_t clean_headroom(const struct clean_rules *rules, const struct clean_state *state);
/* These return the bytes that protected messages may take of the disk, and of the broker's share (room_rule.h). */
int64_t clean_capacity(const struct clean_rules *rules, const struct clean_state *state);
int64_t clean_share_capacity(const struct clean_rules *rules, const struct clean_state *state);
/* Returns the bytes that can be written before a new log file might get all sends refused; less than 0 if one would. */
int64_t clean_unused(const struct clean_rules *rules, const struct clean_state *state);
/* Returns whether so much is stored that a topic may have to be refused in the next seconds. all_wait: even if that takes a
 * log full of waiting messages. */
bool clean_may_refuse(const struct clean_rules *rules, const struct clean_state *state, bool all_wait);
/* Returns how many bytes have to be freed in the next seconds, as the logs grow. */
int64_t clean_soon_needed(const struct clean_rules *rules, const struct clean_state *state);
/* Returns whether messages have to be refused. makes_room: cleaning is about to free some space. */
bool clean_is_full(const struct clean_rules *rules, const struct clean_state *state, bool makes_room);
/* Returns how many bytes the broker's own records may still take of a full disk. for_room: a file waits for them. */
int64_t clean_reserve(const struct clean_state *state, bool for_room);

#endif
