#include "store/read/prefetch.h"

#include "base/minmax.h"
#include "store/read/read_int.h"

static void wait_for_oldest(struct prefetch *p)
{
    char last;
    struct store_span request = p->requests[p->ended++ % PREFETCH_REQUESTS];
    /* Usually the last page comes last, and nothing more has to be copied. */
    p->failed =
        p->failed || clog_read(p->s->log, request.to - 1, &last, 1) != 1 || !store_load(p->s, request.from, request.to);
}

static void request_piece(struct prefetch *p, const struct log_segment *seg, struct store_span piece)
{
    struct store *s = p->s;
    int64_t at = piece.from - seg->base, n = piece.to - piece.from;
    if (store_is_resident(s, seg, at, (size_t)n))
        return;
    if (p->begun - p->ended == PREFETCH_REQUESTS)
        wait_for_oldest(p);
    p->requests[p->begun++ % PREFETCH_REQUESTS] = piece;
    store_note_disk_read(s, piece.from, piece.to);
    s->fs->readahead(s->fs, seg->fd, at, n);
}

static void request_open(struct prefetch *p)
{
    struct commitlog *log = p->s->log;
    int64_t from = max_i64(p->open.from, clog_min(log)), end = min_i64(p->open.to, clog_max(log));
    while (from < end && !p->failed) {
        struct log_segment *seg = clog_pin(log, from, true, NULL);
        p->failed = seg == NULL;
        if (p->failed)
            return;
        int64_t to = min_i64(end, seg->base + seg->size);
        if (to - from > PREFETCH_PIECE / 2)
            to = min_i64(to, (from / PREFETCH_PIECE + 1) * PREFETCH_PIECE);
        request_piece(p, seg, (struct store_span){from, to});
        seg_release(seg);
        from = to;
    }
}

void prefetch_add(struct prefetch *p, int64_t from, int64_t to)
{
    int64_t gap = store_may_read_ahead(p->s) ? PREFETCH_REQUEST_COST : 0;
    if (p->ranges == 0 || from < p->open.from || from - p->open.to > gap) {
        request_open(p);
        p->open = (struct store_span){from, from};
        p->ranges++;
    }
    int64_t more = max_i64(to - p->open.to, 0);
    p->open.to += more;
    p->bytes += more;
}

bool prefetch_finish(struct prefetch *p)
{
    request_open(p);
    while (p->ended < p->begun)
        wait_for_oldest(p);
    return !p->failed;
}
