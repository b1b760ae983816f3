/* Reads the messages in the trash: those of a cut end of the commit log, or of a compaction log. */
#include <errno.h>

#include "store/log/cursor.h"
#include "store/trash.h"

int trash_each_record(const struct fs *fs, const char *dir, int64_t from, trash_record_fn *fn, void *arg,
                      struct err *err)
{
    struct clog_files *files;
    struct clog_cursor c;
    int r = 0;
    if (clog_files_open(&files, fs, dir, err))
        return -1;
    clog_cursor_of_files(&c, files, from > clog_files_min(files) ? from : clog_files_min(files));
    for (bool more = true; r == 0 && more;) {
        struct msg_view v;
        int64_t offset;
        int error = 0;
        bool used = false;
        enum clog_step step = clog_cursor_next(&c, INT64_MAX, &v, &offset, &error);
        bool intact = step == CLOG_RECORD && msg_body_crc_ok(&v);
        if (step == CLOG_FAILED)
            r = err_sys(err, -error, "cannot read the messages in %s", dir);
        else if (intact)
            r = fn(arg, &v, c.buf + (offset - c.buf_at), err);
        more = step == CLOG_BAD ? clog_cursor_resync(&c, &used) : step == CLOG_RECORD;
        if (used || (step == CLOG_RECORD && !intact))
            r = fn(arg, NULL, NULL, err);
    }
    clog_cursor_free(&c);
    clog_files_close(files);
    return r < 0 ? -1 : 0;
}
