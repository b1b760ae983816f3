/*
 * Reads the folder of retained messages (retained.h) as plain files: for the tools that work on a store directory, and
 * for moving it into a bucket. Read-only; may block.
 */
#ifndef CROCKET_TIER_RETAINED_FILES_H
#define CROCKET_TIER_RETAINED_FILES_H

#include "store/offline/check.h"
#include "store/offline/dump.h"
#include "tier/part.h"

struct retained_file {
    char path[FS_PATH_SIZE];
    int64_t from, to; /* range of the log */
    int32_t generation;
};

/* Lists the parts of a store, oldest first, without those that a later generation replaces. The caller frees *files. */
int retained_files_list(const struct fs *fs, const char *store, struct retained_file **files, size_t *n,
                        struct err *err);
/* Reads the footer and, unless `records` is NULL, footer->bytes of records, which the caller frees. Errors: EILSEQ for
 * damage, ENOENT if the file is gone. */
int retained_file_read(const struct fs *fs, const struct retained_file *f, struct part_footer *footer,
                       uint8_t **records, struct err *err);
/* Returns 1 if a part has messages of light message queues, such as lite topics, 0 if none has, or -1 with err. */
int retained_files_have_light(const struct fs *fs, const char *store, struct err *err);

/* For store_dump_sink.older. */
int64_t retained_dump(const struct fs *fs, const char *store, int64_t log_min, const struct store_dump_filter *filter,
                      const struct store_dump_sink *sink, struct err *err);
/* Adds the parts to a report of store_check. Returns the number of their intact messages, or -1 with err. */
int64_t retained_check(const struct fs *fs, const struct store_check_options *o, struct store_report *report,
                       struct err *err);

#endif
