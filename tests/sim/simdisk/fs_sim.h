/*
 * A file system in memory on a bad day: it can lose whatever was not synced (by page, by sector, by name), lose power
 * at any operation, run out of space and fail single calls. The same seed gives the same day.
 *
 * The model is harsher than real file systems: a data sync makes a file's bytes and size durable but not its name.
 * Names become durable by sync_dir; a crash keeps any prefix of the name changes that were not synced. As in Linux, what a
 * failed sync has not written stays readable, and no later sync writes it unless it is written again. Each descriptor
 * that had the file open then gets the error once, in its next sync of any range.
 *
 * Whoever made it frees it; maps stay readable until fs_sim_free or the next crash. One thread at a time.
 */
#ifndef CROCKET_SIMDISK_FS_SIM_H
#define CROCKET_SIMDISK_FS_SIM_H

#include "os/fs.h"

struct fs_sim;

struct fs_sim *fs_sim_new(uint64_t seed); /* NULL when out of memory */
/* Returns a new disk with all that was written to this one, as a snapshot. */
struct fs_sim *fs_sim_clone(struct fs_sim *sim);
/* Flips a bit of a file, in memory and on the disk. */
void fs_sim_flip(struct fs_sim *sim, const char *path, int64_t position, unsigned bit);
void fs_sim_free(struct fs_sim *sim);
const struct fs *fs_sim_fs(struct fs_sim *sim);

/* The power fails in the n-th changing call from now (1 = the next): that call and all later ones return -EIO and do
 * nothing. */
void fs_sim_power_off_after(struct fs_sim *sim, uint64_t n);
/* Power off: every call returns -EIO. For discarding whatever used the files without letting it write. */
void fs_sim_power_off(struct fs_sim *sim);
bool fs_sim_is_off(const struct fs_sim *sim);
/* Power is back after a machine crash: what was not synced is kept or lost at random. All descriptors are gone. */
void fs_sim_crash(struct fs_sim *sim);
/* Power is back after only the process died: everything written is there. All descriptors are gone. */
void fs_sim_die(struct fs_sim *sim);

/* From now on the kernel writes back some page in about every n-th changing call, so a crash may find an intermediate
 * state of that page. 0: only at the crash (the default). */
void fs_sim_write_back(struct fs_sim *sim, uint64_t n);
/* Called in every n-th sync of any kind, after it is decided what that sync makes durable and before it returns:
 * simulates other threads that run during a slow sync. NULL: nothing (the default). fn is not called recursively. */
void fs_sim_during_sync(struct fs_sim *sim, uint64_t n, void (*fn)(void *arg), void *arg);
/* The disk of a folder is broken or full: whatever writes, creates or syncs below the path returns this error
 * (positive errno value). With ENOSPC only calls that need room fail, and fs->space reports it. path NULL: the disk
 * works again. */
void fs_sim_bad_folder(struct fs_sim *sim, const char *path, int error);

enum fs_sim_call { FS_SIM_WRITE, FS_SIM_SHORT_WRITE, FS_SIM_SYNC, FS_SIM_ALLOCATE, FS_SIM_CALLS };
/* The n-th such call from now fails with the error (positive errno value); a failed write may have written a part. A
 * short write does not fail but writes only a part. error 0 cancels it. */
void fs_sim_fail(struct fs_sim *sim, enum fs_sim_call call, uint64_t n, int error);
void fs_sim_space(struct fs_sim *sim, int64_t bytes); /* size of the disk; unlimited at first */
int64_t fs_sim_used(const struct fs_sim *sim);
/* Percentage of reads that find nothing in memory. */
void fs_sim_cold(struct fs_sim *sim, unsigned percent);
void fs_sim_clock(struct fs_sim *sim, int64_t now_ms); /* the clock does not move by itself */
/* Random numbers from the same seed, for the test's own decisions. */
uint64_t fs_sim_random(struct fs_sim *sim, uint64_t below);

#endif
