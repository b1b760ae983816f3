/*
 * Prewriting: fills blocks ahead of the append position with zeros, for synchronous flush. A sync that only writes data
 * takes half as long as one that also records newly used blocks, so writing zeros makes the file system record the
 * blocks in advance. The price is that the disk writes each byte twice, so there are no zeros while syncs are large, or
 * on a file system that takes new blocks for each write.
 */
#include <errno.h>

#include "store/log/commitlog_int.h"

void clog_prewrite(struct commitlog *log)
{
    log->prewrite = true;
}

/* Writes one chunk of zeros, 64 KiB at a time: larger writes make the page cache use larger pages, which slow down the
 * small appends that follow. -EAGAIN if an append has already reached the chunk. */
static int zero_chunk(struct commitlog *log, struct log_segment *seg, int64_t at, int64_t n)
{
    int r = 0;
    atomic_store(&log->zero_from, seg->base + at);
    if (atomic_load(&log->append_to) > seg->base + at)
        r = -EAGAIN;
    if (r == 0)
        r = fs_write_zeros(log->fs, seg->fd, at, n);
    atomic_store(&log->zero_from, 0);
    return r;
}

/* Writes some chunks of zeros and syncs them. If the flusher syncs at the same time, its sync has to write the zeros,
 * too, and senders wait longer. That is rare while each sync is for one small message. If syncs are larger
 * (PREWRITE_APART), each chunk is written to the disk at once, so that few zeros are left for the flusher's sync. */
static int prewrite_step(struct commitlog *log, struct log_segment *seg, int sync_fd, int64_t at, int64_t to)
{
    int64_t end = at + PREWRITE_STEP < to ? at + PREWRITE_STEP : to, begun = at;
    bool apart = atomic_load_explicit(&log->sync_bytes, memory_order_relaxed) > PREWRITE_APART;
    int r = 0, e = 0;
    while (r == 0 && e == 0 && at < end) {
        int64_t n = end - at < PREWRITE_CHUNK ? end - at : PREWRITE_CHUNK;
        r = zero_chunk(log, seg, at, n);
        if (r == 0 && apart)
            e = log->fs->sync_range(log->fs, sync_fd, at, n);
        if (r == 0)
            at += n;
    }
    if (at == begun)
        return r;
    if (e == 0)
        e = log->fs->datasync(log->fs, sync_fd);
    if (e)
        atomic_store_explicit(&log->sync_error, e, memory_order_release);
    atomic_store_explicit(&seg->zeroed, at, memory_order_release);
    return r ? r : e;
}

void clog_prewrite_segment(struct commitlog *log, struct log_segment *seg, int64_t used)
{
    int64_t to = used + PREWRITE_WINDOW < seg->size ? used + PREWRITE_WINDOW : seg->size;
    int64_t at = seg->zeroed;
    if (at < used)
        at = (used / PREWRITE_CHUNK + 2) * PREWRITE_CHUNK;
    if (at >= to || !clog_syncs_are_small(log))
        return;
    if (log->fs->copies_on_write(log->fs, seg->fd)) {
        seg->zeroed = seg->size; /* so that appends do not ask again */
        return;
    }
    int sync_fd = seg_open_for_sync(seg);
    if (sync_fd < 0)
        return;
    /* The loop ends early if appends have reached the range, or if there is no room for zeros in a file system that
     * does not preallocate. Appends are then slower, but correct. */
    while (at < to && clog_syncs_are_small(log) && prewrite_step(log, seg, sync_fd, at, to) == 0)
        at = seg->zeroed;
    log->fs->close(log->fs, sync_fd);
}
