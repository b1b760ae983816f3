/* The search for the next record, with which the tools end, reads no holes and misses nothing behind them. */
#include "store/log/cursor.h"
#include "unit/store/store_fixture.h"

enum { SIZE = 256 << 20, FAR = 200 << 20 };

static int64_t bytes_read;

static ssize_t counted_pread(const struct fs *fs, int fd, void *buf, size_t n, int64_t at)
{
    bytes_read += (int64_t)n;
    return fs_real()->pread(fs, fd, buf, n, at);
}

/* Makes a log file of holes, with a record at the offset unless that is negative. */
static void make_file(const struct tmpdir *dir, int64_t base, int64_t offset)
{
    const struct fs *fs = fs_real();
    const struct msg m = {.topic = STR_LIT("T"), .body = STR_LIT("body"), .physical_offset = offset};
    char path[FS_PATH_SIZE];
    uint8_t record[256];
    assert_int_equal(fs_path(path, "%s/%020lld", dir->path, (long long)base), 0);
    int fd = fs->open(fs, path, FS_WRITE | FS_CREATE);
    assert_int_equal(fs->truncate(fs, fd, SIZE), 0);
    msg_encode(record, &m);
    if (offset >= 0)
        assert_int_equal(fs_write_all(fs, fd, record, msg_record_size(&m), offset - base), 0);
    fs->close(fs, fd);
}

static void a_record_is_found_behind_holes(void **state)
{
    /* The first bytes of a record are zeros, and may lie on the page before its first other byte. */
    for (int64_t offset = FAR - 4; offset <= FAR; offset++) {
        struct tmpdir dir;
        struct fs fs = *fs_real();
        struct clog_files *files;
        struct clog_cursor c;
        struct msg_view v;
        struct err err;
        int64_t at;
        int error;
        bool used;
        fs.pread = counted_pread;
        bytes_read = 0;
        tmpdir_make(&dir);
        make_file(&dir, 0, offset);
        make_file(&dir, SIZE, -1);
        assert_int_equal(clog_files_open(&files, &fs, dir.path, &err), 0);
        clog_cursor_of_files(&c, files, 0);
        assert_true(clog_cursor_resync(&c, &used));
        assert_int_equal(clog_cursor_next(&c, INT64_MAX, &v, &at, &error), CLOG_RECORD);
        assert_int_equal(at, offset);
        assert_false(clog_cursor_resync(&c, &used));
        assert_false(used);
        assert_in_range(bytes_read, 1, SIZE / 4);
        clog_cursor_free(&c);
        clog_files_close(files);
        tmpdir_remove(&dir);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_record_is_found_behind_holes)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
