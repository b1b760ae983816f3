/*
 * Internals of the simulated file system, shared by fs_sim*.c only: fs_sim.c is what tests call (power, faults, clock),
 * fs_sim_names.c handles names and folders, fs_sim_files.c the contents of files.
 */
#ifndef CROCKET_SIMDISK_FS_SIM_INT_H
#define CROCKET_SIMDISK_FS_SIM_INT_H

#include "sim/simdisk/fs_sim.h"

enum {
    FILE_MAX = 64 << 20, /* address space of each image that is not on the heap */
    HEAP_MAX = 64 << 10, /* the largest image on the heap */
    SECTOR = 512,
    PAGE = 4096,
    FDS = 4096,
};

struct node {
    char *path; /* current path; of a removed file its last one */
    bool is_dir, locked;
    uint8_t *data, *durable;       /* contents of the page cache and of the disk */
    int64_t data_cap, durable_cap; /* their lengths: whole sectors, at least the largest size the file had */
    int64_t dirty_from, dirty_to;  /* outside of this range the two are equal */
    int64_t written_end;           /* from there on both have only zeros */
    /* For each sector: a failed sync did not write it, and it counts as clean all the same. NULL: there is none. */
    bool *forgotten;
    uint64_t write_errors; /* failed syncs that have left sectors of this file unwritten */
    int64_t size, durable_size, allocated, mtime;
    struct node *next; /* all nodes ever, newest first */
};

/* An entry of a name table. */
struct name {
    char *path;
    struct node *node;
    uint64_t hash; /* of the path */
};

struct names {
    struct name *items;
    size_t count, cap;
};

/* A name change that is not durable yet: path now refers to node, or to nothing (NULL). */
struct change {
    char *path;
    struct node *node;
    bool with_next; /* becomes durable together with the next one */
};

struct fs_sim {
    struct fs fs;
    uint64_t random;
    struct names live, durable;
    struct change *changes;
    size_t n_changes, cap_changes;
    struct node *nodes;
    struct node *fds[FDS];
    uint64_t reported[FDS]; /* the file's write_errors when the descriptor was opened or last synced */
    int64_t space, now;
    uint64_t count, off_at;
    bool off;
    unsigned cold;
    uint64_t write_back, sync_every, syncs;
    void (*sync_fn)(void *arg);
    void *sync_arg;
    bool in_sync_fn;
    char *bad_path;
    int bad_error;
    struct {
        uint64_t at, seen;
        int error;
    } faults[FS_SIM_CALLS];
};

static inline struct fs_sim *fs_sim_of(const struct fs *fs)
{
    return fs->ctx;
}

/* fs_sim.c */
void *fs_sim_must(void *p);
/* Counts a changing call; -EIO if the power is off or fails now. */
int fs_sim_step(struct fs_sim *sim);
/* 0, or the error that this call was told to fail with. */
int fs_sim_fault(struct fs_sim *sim, enum fs_sim_call call);

/* Error of the broken or full folder that holds the path; 0 elsewhere. */
int fs_sim_bad(const struct fs_sim *sim, const char *path, bool needs_room);
/* Runs what happens during a sync. -EIO if the power failed meanwhile, else 0. */
int fs_sim_sync_takes_time(struct fs_sim *sim);

/* fs_sim_names.c */
struct node *fs_sim_lookup(const struct fs_sim *sim, const char *path);
bool fs_sim_parent_exists(const struct fs_sim *sim, const char *path);
struct node *fs_sim_make_node(struct fs_sim *sim, const char *path, bool is_dir);
/* Makes the first n pending name changes durable. */
void fs_sim_commit_names(struct fs_sim *sim, size_t n);
void fs_sim_names_free(struct names *t);
void fs_sim_names_copy(struct names *to, const struct names *from);
void fs_sim_names_into(struct fs *table);

/* fs_sim_files.c */
struct node *fs_sim_node_of(struct fs_sim *sim, int fd);
/* Makes both images at least that long, which may move those of a file that is not mapped. */
void fs_sim_reserve(struct node *n, int64_t end);
void fs_sim_free_images(struct node *n);
/* To be called when [from, to) of one image has changed. */
void fs_sim_touch(struct node *n, int64_t from, int64_t to);
void fs_sim_clear(struct node *n, uint8_t *image, int64_t from, int64_t to);
void fs_sim_copy(uint8_t *to, const uint8_t *from, int64_t begin, int64_t end);
/* Makes the two images equal up to end; to is the one that changes. */
void fs_sim_equalize(struct node *n, uint8_t *to, int64_t end);
/* Each changed page reaches the disk whole, not at all, or torn. */
void fs_sim_settle(struct fs_sim *sim, struct node *n);
void fs_sim_files_into(struct fs *table);

#endif
