#include "store/compacted_refill.h"

#include <errno.h>
#include <inttypes.h>

#include "store/store_int.h"

/* Reads the log itself: after its start a replica hides all messages until its master has confirmed them. */
static int read_record(struct store *s, struct cq *q, int64_t offset, struct buf *record)
{
    struct store_entry e;
    buf_clear(record);
    if (cq_read(q, offset, &e, 1, true) != 1)
        return -EIO;
    if (!cq_entry_valid(&e) || e.size > clog_segment_size(s->log))
        return 0;
    uint8_t *at = buf_extend(record, (size_t)e.size);
    ssize_t n = at ? clog_read(s->log, e.physical_offset, at, (size_t)e.size) : -ENOMEM;
    return n == e.size ? 0 : n < 0 ? (int)n : -ENODATA;
}

int compaction_import_rest(struct store *s, struct compacted_import *im, struct cq *q, int64_t from, struct err *err)
{
    struct compacted_state state = {0};
    struct buf record = {0};
    int64_t at = from > cq_log_min(q) ? from : cq_log_min(q);
    int r = 0;
    (void)store_compacted_state(q, &state); /* without one, the commit fails */
    for (; r == 0 && at < state.end; at++) {
        struct msg_view v;
        int error = read_record(s, q, at, &record);
        if (error)
            r = err_sys(err, -error, "cannot read message %" PRId64 " of %.*s/%d for its compaction log", at,
                        STR_ARG(cq_topic(q)), cq_id(q));
        else if (record.len && msg_decode(record.data, record.len, &v) == MSG_OK && store_crc_ok(s, &v))
            r = store_import_add(im, record.data, record.len, err);
        else
            store_import_doubt(im);
    }
    buf_free(&record);
    return r ? r : store_import_commit(im, at, err);
}

int compaction_import_front(struct store *s, struct cq *q, struct err *err)
{
    struct compacted_state state;
    int64_t first = cq_log_min(q);
    if (!store_compacted_state(q, &state) || state.from <= first)
        return 0;
    struct compacted_import *im = store_import_begin(q, first, err);
    int r = im ? compaction_import_rest(s, im, q, first, err) : -1;
    store_import_free(im);
    return r;
}
