/*
 * The files of the discard journal. Changes are appended to config/discards.json.changes (saved/saved_journal.h), and
 * now and then the whole journal is saved as config/discards.json. If neither works, because the disk is full or the
 * process has no descriptor left, the changes are written into discards.reserve, which is allocated in advance and stays
 * open. The reserve has two halves that are written in turn, so a torn write leaves the other one.
 *
 * Not thread-safe; the functions block.
 */
#ifndef CROCKET_BROKER_DISCARD_DISCARD_FILE_H
#define CROCKET_BROKER_DISCARD_DISCARD_FILE_H

#include "base/json/json.h"

struct discard_file {
    char *path, *reserve_path;
    struct saved_journal *changes;
    int64_t lines;   /* in `changes` */
    size_t room;     /* bytes that may be appended before the whole journal is saved; 0 after a start or a failure */
    int reserve;     /* descriptor; negative: not open */
    bool allocated;  /* the reserve has its blocks */
    uint64_t writes; /* into the reserve, by all processes; selects the half */
};

/* Returns false if out of memory. Call discard_file_end in either case. */
bool discard_file_init(struct discard_file *f, const char *root, const char *config_dir);
void discard_file_end(struct discard_file *f);

/* Calls fn for each saved part of the journal; the caller merges them. Fails if one exists and cannot be read. A disk
 * without room for the reserve is no error: each save tries again. */
int discard_file_load(struct discard_file *f, int (*fn)(void *arg, const struct json *journal, struct err *err),
                      void *arg, struct err *err);
/* These make a text of discard_set_write durable. Appends the changes since the last append or replacement; false: the
 * whole journal has to be saved instead. */
bool discard_file_append(struct discard_file *f, const struct buf *changes);
int discard_file_replace(struct discard_file *f, const struct buf *whole, struct err *err);
/* For changes that the other two have refused. They replace those in the reserve. */
bool discard_file_reserve(struct discard_file *f, const struct buf *changes);

#endif
