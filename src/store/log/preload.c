/*
 * Preloading: brings the pages ahead of the append position into the page cache, for asynchronous flush. Otherwise an
 * append has to allocate them while it holds the append lock, which takes longer than copying its records. The work
 * only moves to another thread, and grows a little, so it is done only while the log grows fast and appends wait for
 * each other.
 *
 * The pages are read, never written. Blocks that are only reserved read as zeros without the disk, the pages stay clean,
 * and a read does not take the file's lock. So appends need not know how far this has come, and a failure only makes
 * them slower. docs/adr/0013 has the measurements.
 */
#include <stdlib.h>

#include "store/log/commitlog_int.h"

enum { PRELOAD_READ = 256 << 10 };

void clog_note_wait(struct commitlog *log)
{
    atomic_fetch_add_explicit(&log->waits, 1, memory_order_relaxed);
}

void clog_want_preload(struct commitlog *log, const struct log_segment *seg, int64_t end)
{
    if (end - log->measured_end < PRELOAD_WINDOW / 2 || log->need_fn == NULL)
        return;
    int64_t now = log->fs->now_ms(log->fs), took = now - log->measured_ms, last = seg->base + seg->size;
    log->measured_end = end;
    log->measured_ms = now;
    if (atomic_exchange(&log->waits, 0) < PRELOAD_WAITS || took > PRELOAD_MS)
        return;
    atomic_store(&log->preload_to, end + PRELOAD_WINDOW < last ? end + PRELOAD_WINDOW : last);
    log->need_fn(log->need_arg);
}

/* Returns where to go on. Pages that the next append needs are left to it: it would wait for this thread. */
static int64_t next_read(const struct commitlog *log)
{
    int64_t clear = (clog_max(log) / PRELOAD_READ + 2) * PRELOAD_READ;
    return log->preloaded > clear ? log->preloaded : clear;
}

void clog_preload(struct commitlog *log)
{
    int64_t to = atomic_load(&log->preload_to);
    struct log_segment *seg = next_read(log) < to ? clog_pin(log, to - 1, false, NULL) : NULL;
    if (seg == NULL)
        return;
    /* Sequential reads get large pages from the kernel. The hint to read ahead gets small ones, which save little. */
    void *unused = malloc(PRELOAD_READ);
    for (int64_t at; unused && (at = next_read(log)) < to;) {
        if (log->fs->pread(log->fs, seg->fd, unused, PRELOAD_READ, at - seg->base) <= 0)
            break;
        log->preloaded = at + PRELOAD_READ;
    }
    free(unused);
    seg_release(seg);
}
