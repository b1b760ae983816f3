/*
 * The checkpoint file: how far log, queues and index are durable. A mark is the log offset up to which data is durable;
 * it may be too low, never too high. Plain values; one thread at a time.
 */
#ifndef CROCKET_STORE_CHECKPOINT_H
#define CROCKET_STORE_CHECKPOINT_H

#include "base/err.h"
#include "os/fs.h"

/* Queue folders that existed when the checkpoint was written. If one of them is missing now, its queues are lost,
 * unless there were no queues (FOLDERS_EMPTY). */
enum checkpoint_folder { FOLDER_QUEUES = 1, FOLDER_BATCH_QUEUES = 2, FOLDERS_EMPTY = 4 };

struct checkpoint {
    int64_t log_time;    /* physicMsgTimestamp: the log is durable up to this store time */
    int64_t queues_time; /* logicsMsgTimestamp: consume queues are durable up to this store time */
    int64_t index_time;  /* indexMsgTimestamp: the key index is durable up to this store time */
    int64_t master_flushed;
    int64_t confirm;
    /* Whether the offsets log_mark to shared_mark are valid. They are more exact than the times, and become invalid
     * when a Java broker changes the times. */
    bool have_marks;
    int64_t log_mark;    /* the log is complete and durable below this offset */
    int64_t queues_mark; /* queue entries of all records below this offset are durable */
    int64_t index_mark;  /* keys of all records below this offset are durable in index files */
    int64_t shared_mark; /* the shared files of small queues are durable below this position; -1: there are none */
    uint32_t folders;    /* checkpoint_folder bits: queue folders that existed when the checkpoint was written */
    bool lost;           /* the file is missing, cut short or damaged: nothing is known about what was durable */
};

/* Reads the checkpoint file. If there is none, `lost` is set and all other members are zero. */
int checkpoint_read(struct checkpoint *c, const struct fs *fs, const char *path, struct err *err);
/* Replaces the checkpoint file. The new one is durable when the function returns 0. */
int checkpoint_write(const struct checkpoint *c, const struct fs *fs, const char *path, struct err *err);
/* Returns Java's estimate of the store time up to which messages and queue entries are durable. */
int64_t checkpoint_min_time(const struct checkpoint *c);

/* Advice in the error message for a missing commit log. Both %s stand for the folder of the consume queues. */
#define CHECKPOINT_LOG_ADVICE                                                                                          \
    "%s has the queues of its messages: mount its disk, or set storePathCommitLog to where it is. To begin without "   \
    "these messages remove %s"
/* Checks a store that has no commit log files. -1 with err: the store had messages, and their queues still exist.
 * Perhaps the disk of the log is just not mounted, so the caller must neither remove the queues nor begin a new log. */
int checkpoint_check_no_log(const struct checkpoint *c, const struct fs *fs, const char *root, const char *log_dirs,
                            struct err *err);

#endif
