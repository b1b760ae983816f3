/*
 * Checks a store directory, written by Crocket or Java: every record of the commit log, consume queues against the log
 * in both directions, index entries against the messages' keys, the checkpoint. Read-only. A live store can be checked;
 * what its broker writes meanwhile is ignored.
 *
 * Faults that the next start repairs by itself after a crash (missing queue entries, a torn last record) are notes, all
 * others are problems. One thread; blocks for as long as it takes to read the store.
 */
#ifndef CROCKET_STORE_OFFLINE_CHECK_H
#define CROCKET_STORE_OFFLINE_CHECK_H

#include "base/err.h"
#include "os/fs.h"

#include <stdbool.h>
#include <stdint.h>

struct store_finding {
    bool problem;      /* false: only a note, since the next start repairs the fault */
    const char *part;  /* "commit log", "consume queue", "compaction log", "index", "checkpoint", "store" */
    const char *where; /* file, or topic and queue id */
    int64_t offset;    /* log offset, queue offset or entry number of the fault; -1: none */
    const char *text;  /* description of the fault */
};

struct store_check_options {
    const char *dir;
    const char *commitlog;              /* folders of the commit log, separated by ','; NULL: commitlog in dir */
    int32_t index_slots, index_entries; /* maxHashSlotNum and maxIndexNum of the store; 0: RocketMQ's defaults */
    void *arg;
    void (*finding)(void *arg, const struct store_finding *f); /* called for each fault; `f` is valid during the call */
    /* Called with the bytes of the log checked so far; may be NULL. */
    void (*progress)(void *arg, int64_t done, int64_t total);
};

struct store_report {
    bool live;        /* a broker is running on the store */
    bool after_crash; /* the abort file exists: the last broker did not stop cleanly */
    int64_t log_files, log_min, log_end, messages;
    int64_t queues, queue_entries;                /* queue_entries: entries compared with their messages */
    int64_t not_queued_yet;                       /* number of new messages whose queue entries are not in files yet */
    int64_t compacted_queues, compacted_messages; /* queues and messages checked in compaction logs */
    int64_t retained_messages;                    /* for retained_check (tier/retained_files.h) */
    int64_t index_files, index_entries;
    int64_t not_indexed; /* number of messages with keys that are not in the index files */
    int64_t problems, notes;
};

/* Checks the store. 0: done, see report->problems. -1: the check itself failed. */
int store_check(const struct fs *fs, const struct store_check_options *options, struct store_report *report,
                struct err *err);

#endif
