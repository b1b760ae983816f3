/*
 * File system as a table of functions. fs_real() is the kernel's file system; tests/sim/simdisk has a simulated one that
 * can crash, tear writes, run out of space and fail. Code above this layer must not call open, write or mmap itself.
 *
 * Every function returns a negative errno value on failure (-ENOENT, -EIO, -ENOSPC ...) and does not retry: the caller
 * decides what a failure means. The caller closes the descriptors it opened. With fs_real they are the kernel's own
 * (sendfile works). Thread-safe; calls on one descriptor may run in parallel.
 */
#ifndef CROCKET_OS_FS_H
#define CROCKET_OS_FS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>
#include <sys/uio.h>

enum { FS_PATH_SIZE = 4096 }; /* room for any path */

struct fs_stat {
    int64_t size;
    int64_t blocks_bytes; /* bytes allocated on the device */
    int64_t mtime_ms;
    uint64_t device, file; /* device and inode: together they identify the file, whatever its name */
    bool is_dir;
    bool is_link; /* the path is a symbolic link; the other members describe its target */
};

enum fs_open {
    FS_READ = 0,
    FS_WRITE = 1,     /* open for reading and writing */
    FS_CREATE = 2,    /* create the file if it does not exist */
    FS_EXCLUSIVE = 4, /* fail with -EEXIST if it exists (with FS_CREATE) */
    FS_TRUNCATE = 8,
    FS_PRIVATE = 16, /* a new file that only its owner may read */
};

/* Called for each directory entry except "." and "..". A result other than 0 ends the listing and is returned by it. */
typedef int (*fs_list_fn)(void *arg, const char *name, bool is_dir);

struct fs {
    void *ctx; /* data of the implementation */

    int (*open)(const struct fs *fs, const char *path, int flags); /* returns a descriptor */
    /* Frees the descriptor even if it fails. A file system for a network or a bucket may report a write error only here. */
    int (*close)(const struct fs *fs, int fd);

    /* Reads n bytes. The result is short only at the end of the file. */
    ssize_t (*pread)(const struct fs *fs, int fd, void *buf, size_t n, int64_t at);
    /* Reads only what is in the page cache. Returns -EAGAIN if nothing is; the result may be short. */
    ssize_t (*pread_nowait)(const struct fs *fs, int fd, void *buf, size_t n, int64_t at);
    /* May write less than asked when the device is full or fails; the next write returns the error. */
    ssize_t (*pwrite)(const struct fs *fs, int fd, const void *buf, size_t n, int64_t at);
    ssize_t (*pwritev)(const struct fs *fs, int fd, const struct iovec *iov, int n_iov, int64_t at);

    /* Never retry after a failure: the kernel may have dropped the dirty pages. It reports a write error once for each
     * `open`, to the first sync of any range, so threads that depend on the result must not share a descriptor. */
    int (*datasync)(const struct fs *fs, int fd);
    /* Writes the range to the disk, as far as its blocks were allocated before. A later datasync or sync_dir flushes
     * the disk's own cache. The cost depends on the range only, however much of the file is dirty. */
    int (*sync_range)(const struct fs *fs, int fd, int64_t at, int64_t n);
    /* Makes all writes and names on the descriptor's file system durable, for many files at once. Reports any write
     * error since the descriptor was opened, whichever file had it. */
    int (*sync_all)(const struct fs *fs, int fd);
    /* Allocates blocks for [0, size), reading as zero, and sets the file size. */
    int (*allocate)(const struct fs *fs, int fd, int64_t size);
    int (*truncate)(const struct fs *fs, int fd, int64_t size);
    /* Makes the range read as zero; the file size does not change. */
    int (*zero)(const struct fs *fs, int fd, int64_t at, int64_t n);
    /* Returns the first position >= `at` that may hold something other than zero, or the file size if there is none. */
    int64_t (*next_data)(const struct fs *fs, int fd, int64_t at);
    /* Returns whether each write takes new blocks, even where the file has been written before. False if unknown. */
    bool (*copies_on_write)(const struct fs *fs, int fd);
    /* Hint: start reading the range into memory. */
    void (*readahead)(const struct fs *fs, int fd, int64_t at, int64_t n);
    /* Hint: this descriptor is read at random; do not read ahead. */
    void (*scattered)(const struct fs *fs, int fd, bool yes);
    /* Drops the pages of the range from memory, except those that are dirty or mapped. Pages that a failed sync has not
     * written count as clean, so afterwards a read shows what the disk has. */
    void (*dontneed)(const struct fs *fs, int fd, int64_t at, int64_t n);

    /* Read-only mapping of [0, len), coherent with pread and pwrite. os/mapping.h says how to notice read errors. */
    int (*map)(const struct fs *fs, int fd, size_t len, void **out);
    void (*unmap)(const struct fs *fs, void *map, size_t len);
    /* Returns whether all pages of map[at, at + n) are in memory. */
    bool (*map_resident)(const struct fs *fs, const void *map, size_t at, size_t n);

    int (*rename)(const struct fs *fs, const char *from, const char *to);
    int (*unlink)(const struct fs *fs, const char *path);
    int (*mkdir)(const struct fs *fs, const char *path); /* creates one level only; -EEXIST if the folder exists */
    int (*rmdir)(const struct fs *fs, const char *path);
    /* Makes names created, renamed and removed in the directory durable. */
    int (*sync_dir)(const struct fs *fs, const char *path);
    /* Calls fn for each entry, in any order. */
    int (*list)(const struct fs *fs, const char *path, fs_list_fn fn, void *arg);
    int (*stat)(const struct fs *fs, const char *path, struct fs_stat *out);
    int (*fstat)(const struct fs *fs, int fd, struct fs_stat *out);
    /* Takes an exclusive lock on byte range [0, 1), as Java's FileChannel.tryLock(0, 1, false), until the descriptor is
     * closed. Returns -EAGAIN if another process has the lock. Folders can be locked too, but not on every file
     * system. */
    int (*lock)(const struct fs *fs, int fd);
    /* Gets the size of the partition that holds the path, and the bytes this process can still use. */
    int (*space)(const struct fs *fs, const char *path, int64_t *total, int64_t *usable);
    /* Wall clock in ms since 1970, as used for file times. */
    int64_t (*now_ms)(const struct fs *fs);
};

const struct fs *fs_real(void);

/* ---- helpers over any implementation ---- */

/* Writes the path as printf would. Returns 0 or -ENAMETOOLONG. */
int fs_path(char out[FS_PATH_SIZE], const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* Reads the offset from the name of a commit log or queue file: 20 digits, the offset of the file's first byte. Returns
 * false for any other name. */
bool fs_offset_name(const char *name, int64_t *offset);

/* Writes all n bytes, continuing after short writes. Returns 0 or the error. */
int fs_write_all(const struct fs *fs, int fd, const void *buf, size_t n, int64_t at);
/* Writes n zero bytes, 64 KiB at a time. Returns 0 or the error. */
int fs_write_zeros(const struct fs *fs, int fd, int64_t at, int64_t n);
/* Reads exactly n bytes. Returns -ENODATA if the file is shorter. */
int fs_read_all(const struct fs *fs, int fd, void *buf, size_t n, int64_t at);
/* Returns the size of the blocks in which a disk fails: a page of memory. */
int64_t fs_block_size(void);
/* Reads like fs->pread, but the result is also short in front of a block that the disk cannot read. Returns -EIO if that
 * is the first one. After an error it changes the descriptor's read-ahead for a moment. */
ssize_t fs_read_until_bad(const struct fs *fs, int fd, void *buf, size_t n, int64_t at);
/* Returns 1 if all bytes of [at, end) are zero, else 0. Skips holes and unwritten space without reading. */
int fs_all_zero(const struct fs *fs, int fd, int64_t at, int64_t end);
/* Returns the position of the first non-zero byte of [at, end), or `end` if all are zero. */
int64_t fs_nonzero_begin(const struct fs *fs, int fd, int64_t at, int64_t end);
/* Returns the position after the last non-zero byte of [at, end), or `at` if all are zero. */
int64_t fs_nonzero_end(const struct fs *fs, int fd, int64_t at, int64_t end);
/* Makes the directory and its parents. Returns 0 also if it exists. */
int fs_mkdirs(const struct fs *fs, const char *path);
/* Gets the parent directory: everything before the last slash, or "." if there is none. Returns false if out is too
 * small. */
bool fs_parent(const char *path, char *out, size_t size);
/* Makes the directory of a file, and its parents. */
int fs_make_parent(const struct fs *fs, const char *path);
/* Makes the name of an existing file durable. Returns 0 or a negative errno value. */
int fs_sync_name(const struct fs *fs, const char *path);
/* Replaces the file atomically: write under a temporary name, sync, rename, sync the directory. */
int fs_replace(const struct fs *fs, const char *path, const void *data, size_t n);
/* Replaces the file like fs_replace; only the owner may read the new file. */
int fs_replace_private(const struct fs *fs, const char *path, const void *data, size_t n);
/* Replaces the file and keeps its old content in NAME.bak, as Java's servers do. After a crash between the two renames
 * only NAME.bak exists. */
int fs_replace_keeping(const struct fs *fs, const char *path, const void *data, size_t n);
/* Loads the whole file into malloc'd memory and adds a NUL. Returns -EFBIG if it is larger than max. */
int fs_load(const struct fs *fs, const char *path, size_t max, char **data, size_t *n);
/* Loads the file like fs_load, or NAME.bak if it does not exist. */
int fs_load_kept(const struct fs *fs, const char *path, size_t max, char **data, size_t *n);
/* Returns whether the file exists. If the disk or the kernel fails, that is no proof of absence and the result is true:
 * the caller then gets the error when it uses the file. */
bool fs_exists(const struct fs *fs, const char *path);
/* Returns whether the path no longer leads to the open file, because the file was removed, moved or replaced. False if
 * this cannot be determined. */
bool fs_is_lost(const struct fs *fs, int fd, const char *path);
/* Lists the names of the plain files in a directory (dirs: of its sub-directories), sorted: a malloc'd array of
 * malloc'd strings. Returns -ENOENT if the directory does not exist. */
int fs_list_sorted(const struct fs *fs, const char *dir, bool dirs, char ***names, size_t *count);
void fs_names_free(char **names, size_t count);
/* Removes a file, or a directory with its content. Returns 0 also if it does not exist. Of a symbolic link only the link is
 * removed. Fails with -EXDEV at a sub-directory that is another file system. */
int fs_remove_tree(const struct fs *fs, const char *path);
/* The same, for a directory that will be used again. An operator may have linked it to another disk: then the link stays,
 * and its target is emptied. */
int fs_clear_tree(const struct fs *fs, const char *path);

#endif
