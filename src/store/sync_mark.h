/*
 * The sync mark: the log offset up to which the last sync has made the log durable. The checkpoint's log mark can be a
 * minute old, and records do not say when they were synced; without this mark, damage behind the checkpoint would look
 * like a torn end.
 *
 * It is the second line of the abort file, written after each sync of the log and not synced with it. So it may be too
 * low or missing, but is never too high. Brokers that do not know it replace or remove that file.
 *
 * Under a controller a third line has store_confirmed, which is written in each round of the flusher in which it has grown.
 *
 * Functions return 0 or a negative errno value, and may block. Threads: any.
 */
#ifndef CROCKET_STORE_SYNC_MARK_H
#define CROCKET_STORE_SYNC_MARK_H

#include <pthread.h>
#include <stdatomic.h>

#include "base/str.h"
#include "os/fs.h"

enum { STORE_ABORT_MAX = 4096 }; /* longest abort file that is read */
enum { STORE_ABORT_TEXT = 64 };  /* size of its first line */

struct sync_mark {
    pthread_mutex_t lock; /* guards the file: the preparer creates a lost one again while the flusher writes */
    int fd;               /* the abort file; -1: not open */
    char first_line[STORE_ABORT_TEXT];
    _Atomic int64_t offset;    /* 0: unknown */
    _Atomic int64_t confirmed; /* as last written; 0: none */
};

void sync_mark_init(struct sync_mark *m);
void sync_mark_free(struct sync_mark *m, const struct fs *fs);
/* Keeps the mark in this abort file from now on, behind its first line. */
int sync_mark_open(struct sync_mark *m, const struct fs *fs, const char *path, const char *first_line);
void sync_mark_set(struct sync_mark *m, const struct fs *fs, int64_t offset, int64_t confirmed);
/* Writes the file again and syncs it, to find out whether the disk works. Not together with sync_mark_open. */
int sync_mark_probe(struct sync_mark *m, const struct fs *fs);

/* Both return the mark of an abort file; 0: it has no valid one. */
int64_t sync_mark_parse(struct str text);
int64_t sync_mark_read(const struct fs *fs, const char *path);
int64_t sync_mark_parse_confirmed(struct str text); /* the same for the third line */
/* Removes the mark from an abort file, durably. Call before the log is cut below it. */
int sync_mark_remove(const struct fs *fs, const char *path);

#endif
