/*
 * The log of a DLedger member with any content: reading it never crashes or loops, and what is converted is a commit log
 * with all of its messages. Input: the bytes of two files of the log.
 */
#include "base/log.h"
#include "sim/simdisk/fs_sim.h"
#include "store/offline/convert.h"
#include "store/offline/dledger.h"
#include "unit/fuzz/must.h"

enum { FILE_SIZE = 1024 };

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void write_file(const struct fs *fs, const char *path, const uint8_t *data, size_t n)
{
    int fd = fs->open(fs, path, FS_WRITE | FS_CREATE);
    must(fd >= 0 && fs->truncate(fs, fd, FILE_SIZE) == 0 && fs_write_all(fs, fd, data, n, 0) == 0);
    fs->close(fs, fd);
}

static int64_t count_messages(const struct fs *fs)
{
    struct clog_files *files;
    struct clog_cursor scan;
    struct msg_view v;
    struct err err;
    int64_t n = 0, offset;
    int error;
    must(clog_files_open(&files, fs, "/new/commitlog", &err) == 0);
    clog_cursor_of_files(&scan, files, clog_files_min(files));
    while (clog_cursor_next(&scan, INT64_MAX, &v, &offset, &error) == CLOG_RECORD) {
        must(v.m.physical_offset == offset);
        n++;
    }
    clog_cursor_free(&scan);
    clog_files_close(files);
    return n;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct fs_sim *sim = fs_sim_new(1);
    const struct fs *fs = fs_sim_fs(sim);
    size_t first = size < FILE_SIZE ? size : FILE_SIZE, second = size - first < FILE_SIZE ? size - first : FILE_SIZE;
    char entries[FS_PATH_SIZE];
    struct convert_report report;
    struct err err;
    log_set_fd(-1);
    must(fs_mkdirs(fs, "/old/dledger-n0/data") == 0);
    write_file(fs, "/old/dledger-n0/data/00000000000000000000", data, first);
    write_file(fs, "/old/dledger-n0/data/00000000000000001024", data + first, second);
    if (dledger_find(fs, "/old", NULL, entries)) {
        const struct convert_options o = {.from = "/old", .entries = entries, .to = "/new"};
        if (store_convert(fs, &o, &report, &err) == 0)
            must(count_messages(fs) == report.messages);
    }
    fs_sim_free(sim);
    return 0;
}
