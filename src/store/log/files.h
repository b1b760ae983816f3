/*
 * The commit log's files for tools: read-only, tolerant of damage, independent of a running log (commitlog.h). A live
 * store may add and remove files meanwhile; removed files read as missing.
 *
 * Ownership: clog_files_close frees the list. One thread at a time; may block.
 */
#ifndef CROCKET_STORE_LOG_FILES_H
#define CROCKET_STORE_LOG_FILES_H

#include "base/err.h"
#include "message/message.h"
#include "os/fs.h"

struct clog_files;

struct clog_file {
    int64_t base, size;
    const char *path;
};

/* Lists the files. dirs: the folder, or several separated by ','. Without any files the count is 0. */
int clog_files_open(struct clog_files **out, const struct fs *fs, const char *dirs, struct err *err);
/* Returns the path of the first file that is neither a commit log file nor litter, or NULL. A broker does not start with it. */
const char *clog_files_unknown(const struct clog_files *l);
/* Returns whether a name is one that desktops and network file systems leave in any folder. Other unknown names, hidden
 * ones too, may be log files that were renamed, compressed or only partly copied. */
bool clog_name_is_litter(const char *name);
void clog_files_close(struct clog_files *l);
size_t clog_files_count(const struct clog_files *l);
/* Returns a file by its index; files are sorted by offset. */
const struct clog_file *clog_files_at(const struct clog_files *l, size_t i);
const struct clog_file *clog_files_find(const struct clog_files *l, int64_t offset);
int64_t clog_files_min(const struct clog_files *l);
/* Returns the log offset behind the last file, even if its end is unused. */
int64_t clog_files_end(const struct clog_files *l);
/* Reads up to n bytes, but not beyond the end of a file or into a block that cannot be read; 0: there is no file. */
ssize_t clog_files_read(struct clog_files *l, int64_t offset, void *buf, size_t n);
/* Returns the log offset of the file's first byte from `offset` on that is not zero, the end of the file if there is
 * none, or a negative errno value. Holes are not read. */
int64_t clog_files_skip_zeros(struct clog_files *l, const struct clog_file *f, int64_t offset);

#endif
