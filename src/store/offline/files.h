/*
 * Lists and reads the consume queues and index files of a store directory, for tools, without changing them. The caller
 * frees the results. Any thread; may block.
 */
#ifndef CROCKET_STORE_OFFLINE_FILES_H
#define CROCKET_STORE_OFFLINE_FILES_H

#include "base/err.h"
#include "os/fs.h"
#include "store/index/file.h"
#include "store/store.h"

struct queue_files {
    char *dir; /* path of the queue's folder, .../consumequeue/TOPIC/ID, or under batchconsumequeue */
    char *topic;
    int32_t id;
    int64_t *starts; /* byte offsets of the files, sorted */
    size_t n;
    int32_t entry_size; /* size of an entry in bytes */
    int64_t file_size;  /* size of every file; 0 if sizes differ or there is no file */
    /* Queue offsets of the entries that can be read, [first, end); they are in the last files, which have no gap
     * between them. */
    int64_t first, end;
    uint8_t *shared; /* entries of a queue in the shared files, whose folder is then `dir`; otherwise NULL */
    bool unreadable; /* the disk cannot read some of the entries; `end` may be too low */
};

/* Calls fn for each queue of a store directory, including those in shared files; batch queues come last. fn owns the
 * struct if it returns 0; another result ends the listing. Returns 0 also if there are no queues. */
int queue_files_each(const struct fs *fs, const char *store_dir, int (*fn)(void *arg, struct queue_files *q), void *arg,
                     struct err *err);
bool queue_files_batch(const struct queue_files *q); /* returns whether the files are those of a batch queue */
void queue_files_free(struct queue_files *q);
/* Reads up to n entries, beginning at this position, which must be in [first, end). Returns their number, or a negative
 * errno value. */
int queue_files_read(const struct fs *fs, const struct queue_files *q, int64_t offset, struct store_entry *out, int n);

/* Returns the position of the first entry of an ordinary queue whose message is at or behind log offset log_min.
 * Messages before it have expired. */
int64_t queue_files_from(const struct fs *fs, const struct queue_files *q, int64_t log_min);

struct index_info {
    char *path;
    int64_t size;
    struct index_header header; /* valid only for files that are large enough to have a header */
    bool unreadable;            /* the disk cannot read the header */
};

/* Lists the index files, oldest first. *out is malloc'd, see index_infos_free; count is 0 if there are none. */
int index_infos(const struct fs *fs, const char *dir, struct index_info **out, size_t *count, struct err *err);
void index_infos_free(struct index_info *infos, size_t count);

/* Returns whether any file of the commit log that begins at or behind this offset has messages. Markers alone
 * (MARKER_TOPIC) do not count. dirs: folders, separated by ','. */
bool store_log_used(const struct fs *fs, const char *dirs, int64_t from);
/* Returns the size of the commit log files, that of the first if sizes differ; 0: there are none. */
int64_t store_log_file_size(const struct fs *fs, const char *dirs);

#endif
