/*
 * Creates a directory that gets its name only when it is complete: it is built as NAME.unfinished, then synced and
 * renamed. One thread; may block.
 */
#ifndef CROCKET_STORE_OFFLINE_NEW_DIR_H
#define CROCKET_STORE_OFFLINE_NEW_DIR_H

#include "base/err.h"
#include "os/fs.h"

/* Creates NAME.unfinished; out: its path. -1 with err: that failed, or NAME or NAME.unfinished exists. */
int new_dir_begin(const struct fs *fs, const char *name, char out[FS_PATH_SIZE], struct err *err);
/* Syncs and closes a file of the directory. A file system for a bucket uploads it only then, and new_dir_end would not
 * learn of a failure. Returns 0 or the first error. */
int new_dir_close_file(const struct fs *fs, int fd);
/* Makes the directory durable with all its files, and renames it to NAME. */
int new_dir_end(const struct fs *fs, const char *name, struct err *err);

#endif
