/*
 * Writes wrong or lost queue entries anew from the log, while the store runs. The records of such a hole lie between
 * those of the intact entries on both sides. That part of the log can be long, so each call reads only some of it, and
 * whoever waits for a hole continues the search. One hole is worked on at a time.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "os/clock.h"
#include "store/deletion.h"
#include "store/queue/consumequeue_int.h"
#include "store/read/read_int.h"

enum {
    PAGE = 128,             /* entries read at once */
    ENTRIES_MAX = 1 << 18,  /* entries written at once */
    STEP_BYTES = 256 << 20, /* bytes of log read in one call */
    IO_ERRORS_MAX = 64,     /* with more unreadable pages than this, the disk has failed and not the file */
    KEEP_MS = 5000,         /* how long a finished search answers for the entries whose records it has not found */
};

struct queue_hole {
    int64_t lo, hi;   /* positions */
    int64_t from, to; /* the part of the log that has its records */
    /* In a batch queue: the queue offset behind the intact entry before the hole. -1 in any queue: there is no such entry. */
    int64_t before;
};

struct reindex {
    struct cq *q;
    struct queue_hole hole;
    int64_t log_end;
    int64_t lo, n; /* `found` is for the positions [lo, lo + n) of the hole */
    int64_t at;    /* log offset at which the search continues */
    /* Queue offsets of the first and the last record seen, and the number of all; first -1: none. */
    int64_t first, last, seen;
    bool damage_first;          /* the log is damaged before the first record seen */
    int64_t done_ms;            /* 0: not finished */
    struct store_entry found[]; /* size 0: not found */
};

/* ---- the extent of the hole ---- */

struct edge_search {
    struct store *s;
    struct cq *q;
    struct store_window w;
    int io_errors;
};

/* Reads n entries of one file; lost ones are zero. False: they cannot be read now. */
static bool read_page(struct edge_search *x, int64_t position, struct store_entry *page, int n)
{
    memset(page, 0, (size_t)n * sizeof *page);
    int r = cq_peek(x->q, position, page, n);
    return r > 0 || (cq_file_is_bad(r) && (r != -EIO || ++x->io_errors <= IO_ERRORS_MAX));
}

/* Returns 1 if the entry and its record agree, 0 if not, -1 if that cannot be known now. */
static int is_edge(struct edge_search *x, int64_t position, const struct store_entry *e)
{
    struct msg_view v;
    if (!cq_entry_valid(e) || cq_entry_blank(e) || e->physical_offset < clog_min(x->s->log))
        return 0;
    enum log_read r = store_fetch(x->s, e->physical_offset, e->size, &x->w, &v);
    return r == LOG_READ_FAILED ? -1 : r == LOG_READ_OK && store_entry_fits(x->s, x->q, position, e, &v);
}

/* Moves *position in steps of 1 or -1 to the next intact entry, at most to `end`. Returns as is_edge does. */
static int find_edge(struct edge_search *x, int64_t *position, int step, int64_t end, struct store_entry *e)
{
    struct store_entry page[PAGE];
    while ((end - *position) * step > 0) {
        int64_t left = (end - *position) * step, file_end = cq_next_file(x->q, *position);
        int64_t in_file =
            step > 0 ? file_end - *position : *position + 1 - (2 * file_end - cq_next_file(x->q, file_end));
        int n = (int)(left < in_file ? left < PAGE ? left : PAGE : in_file < PAGE ? in_file : PAGE);
        int64_t base = step > 0 ? *position : *position - n + 1;
        if (!read_page(x, base, page, n))
            return -1;
        for (; n > 0; n--, *position += step) {
            *e = page[*position - base];
            int r = is_edge(x, *position, e);
            if (r)
                return r;
        }
    }
    return 0;
}

/* Finds the hole that includes the position; it is empty if that entry is intact. False: entries cannot be read now. */
static bool find_hole(struct store *s, struct cq *q, int64_t position, int64_t log_end, struct queue_hole *h)
{
    struct edge_search x = {.s = s, .q = q};
    struct store_entry before, behind;
    int64_t from = store_deleted_at(s, cq_topic(q));
    *h = (struct queue_hole){.lo = position - 1,
                             .hi = position,
                             .from = from > clog_min(s->log) ? from : clog_min(s->log),
                             .to = log_end,
                             .before = -1};
    int upper = find_edge(&x, &h->hi, 1, cq_behind(q), &behind);
    int lower = upper < 0 ? -1 : find_edge(&x, &h->lo, -1, cq_first(q) - 1, &before);
    store_window_free(&x.w);
    h->lo++;
    if (upper > 0)
        h->to = behind.physical_offset;
    if (lower > 0) {
        h->from = before.physical_offset + before.size;
        h->before = before.queue_offset + before.messages;
    }
    return lower >= 0;
}

/* ---- reading the log ---- */

/* Moves *at from bytes that are no record to the next place where one may begin. False: the log cannot be read now. */
static bool skip_bytes(struct store *s, struct store_window *w, int64_t *at, bool *damage)
{
    int64_t file = clog_segment_size(s->log), room = file - *at % file, written = clog_max(s->log) - *at;
    if (room < MSG_FIXED_V4 || written < MSG_FIXED_V4) {
        *at += room;
        return true;
    }
    enum log_read r = store_window_fill(s, w, *at, MSG_FIXED_V4);
    if (r == LOG_READ_FAILED)
        return false;
    const uint8_t *p = r == LOG_READ_OK ? w->data + (*at - w->at) : NULL;
    bool blank = p && get_be32(p + MSG_POS_MAGIC) == MSG_MAGIC_BLANK && get_be32(p) == room;
    *damage |= !blank;
    if (blank || p == NULL) {
        *at += blank ? room : fs_block_size() - *at % file % fs_block_size();
        return true;
    }
    size_t n = w->len - (size_t)(*at - w->at) - MSG_POS_MAGIC - 1;
    const uint8_t *magic = memchr(p + MSG_POS_MAGIC + 1, MSG_MAGIC_V1 >> 24, n);
    *at += magic ? magic - MSG_POS_MAGIC - p : (int64_t)n + 1;
    return true;
}

static void take(struct reindex *x, const struct store_entry *e)
{
    if (x->hole.before < 0 && x->first >= 0 && e->queue_offset == 0) { /* the topic was deleted and created again */
        memset(x->found, 0, (size_t)x->n * sizeof x->found[0]);
        x->seen = 0;
        x->damage_first = false;
    }
    if (x->seen == 0)
        x->first = e->queue_offset;
    int64_t i = cq_is_batch(x->q) ? x->seen : e->queue_offset - x->lo;
    if (i >= 0 && i < x->n && x->found[i].size == 0)
        x->found[i] = *e;
    x->last = i;
    x->seen++;
}

static bool is_complete(const struct reindex *x)
{
    return x->at >= x->hole.to || (x->hole.before >= 0 && x->last == x->n - 1);
}

/* Continues the search. Returns whether it is complete. */
static bool search(struct store *s, struct reindex *x)
{
    struct store_window w = {0};
    bool readable = true;
    int64_t stop = s->running ? x->at + STEP_BYTES : INT64_MAX; /* a start does not ask again */
    while (readable && !is_complete(x) && x->at < stop) {
        struct msg_view v;
        struct store_entry e;
        bool damage = false;
        if (x->at < clog_min(s->log))
            x->at = clog_min(s->log);
        enum log_read r = store_fetch(s, x->at, x->hole.to - x->at, &w, &v);
        if (r == LOG_READ_OK && store_place(s, x->q, &v, &e)) {
            damage = !store_record_intact(s, &v); /* then its entry may be right, and must stay */
            if (!damage)
                take(x, &e);
        }
        if (r == LOG_READ_OK)
            x->at += v.size;
        else
            readable = r != LOG_READ_FAILED && skip_bytes(s, &w, &x->at, &damage);
        x->damage_first |= damage && x->seen == 0;
    }
    store_window_free(&w);
    return is_complete(x);
}

/* ---- writing the entries ---- */

/* The records of a batch queue do not tell their positions. If some are missing, moves those behind the first jump in
 * the queue offsets to the end of the hole. Returns the index of the first record. */
static int64_t spread_batches(struct reindex *x)
{
    int64_t n = x->seen, missing = x->n - n, next = x->hole.before >= 0 ? x->hole.before : x->first, i = 0;
    if (missing <= 0)
        return 0;
    for (; i < n && x->found[i].queue_offset == next; i++)
        next += x->found[i].messages;
    if (i == n && x->hole.before < 0 && x->first != 0)
        i = 0;
    memmove(x->found + i + missing, x->found + i, (size_t)(n - i) * sizeof x->found[0]);
    memset(x->found + i, 0, (size_t)missing * sizeof x->found[0]);
    return i ? 0 : missing;
}

/* Returns the position before which the messages of the hole have expired. */
static int64_t expired_before(const struct store *s, const struct reindex *x, int64_t first)
{
    if (x->hole.before >= 0 || x->damage_first || clog_min(s->log) == 0)
        return 0;
    return x->seen && first < x->hole.hi ? first : x->hole.hi;
}

/* Returns the number of entries written, or a negative errno value. */
static int64_t write_found(struct reindex *x)
{
    int64_t written = 0;
    cq_suspect(x->q, x->lo, x->lo + x->n);
    for (int64_t i = 0, end; i < x->n; i = end + 1) {
        for (end = i; end < x->n && x->found[end].size;)
            end++;
        int r = end > i ? cq_mend(x->q, x->lo + i, x->found + i, end - i) : 0;
        if (r)
            return r;
        written += end - i;
    }
    return written;
}

/* False: the entries cannot be written now. */
static bool finish(struct store *s, struct reindex *x)
{
    char place[FS_PATH_SIZE + 40];
    struct queue_hole now;
    /* The topic may have been deleted and created again during the search. */
    if (!find_hole(s, x->q, x->lo, x->log_end, &now) || now.hi != x->hole.hi || now.to != x->hole.to)
        return false;
    int64_t first = cq_is_batch(x->q) ? x->lo + spread_batches(x) : x->first, written = write_found(x);
    cq_entry_place(x->q, x->lo, place, sizeof place);
    if (written < 0) {
        LOG_LIMITED(LOG_ERROR, "store", "cannot correct the consume queue entries in %s: %s; their readers wait", place,
                    strerror((int)-written));
        return false;
    }
    if (written)
        LOG_LIMITED(LOG_WARN, "store",
                    "%" PRId64 " damaged entries of topic %.*s, queue %d, from %s on: corrected from the commit log",
                    written, STR_ARG(cq_topic(x->q)), cq_id(x->q), place);
    stat_add(&s->stats.mended, written);
    cq_expire_before(x->q, expired_before(s, x, first));
    x->done_ms = clock_mono_ms();
    return true;
}

/* ---- one hole after the other ---- */

static bool covers(const struct reindex *x, const struct cq *q, int64_t position)
{
    return x->q == q && position >= x->lo && position < x->lo + x->n;
}

static struct reindex *reindex_new(struct cq *q, int64_t position, const struct queue_hole *h, int64_t log_end)
{
    int64_t lo = cq_is_batch(q) || position - h->lo < ENTRIES_MAX ? h->lo : position;
    int64_t n = cq_is_batch(q) || h->hi - lo < ENTRIES_MAX ? h->hi - lo : ENTRIES_MAX;
    cq_keep(q);
    struct reindex *x = calloc(1, sizeof *x + (size_t)n * sizeof x->found[0]);
    if (x)
        *x = (struct reindex){
            .q = q, .hole = *h, .log_end = log_end, .lo = lo, .n = n, .at = h->from, .first = -1, .last = -1};
    return x;
}

static void drop(struct reindex **x)
{
    free(*x);
    *x = NULL;
}

static enum read_verdict work(struct store *s, struct reindex **current, struct cq *q, int64_t position,
                              int64_t log_end)
{
    struct reindex *x = *current;
    struct queue_hole h;
    if (position < cq_first(q))
        return READ_EXPIRED;
    if (x && x->done_ms) {
        if (covers(x, q, position) && x->found[position - x->lo].size == 0 && clock_mono_ms() - x->done_ms < KEEP_MS)
            return READ_DAMAGED;
        drop(current);
    }
    if (*current == NULL) {
        if (!find_hole(s, q, position, log_end, &h))
            return READ_UNREADABLE;
        if (h.hi <= position)
            return READ_FOUND; /* another thread has corrected it */
        *current = reindex_new(q, position, &h, log_end);
    }
    x = *current;
    int64_t began = x ? x->at : 0;
    if (x && search(s, x) && finish(s, x))
        return position < cq_first(q)            ? READ_EXPIRED
               : !covers(x, q, position)         ? READ_UNREADABLE
               : x->found[position - x->lo].size ? READ_FOUND
                                                 : READ_DAMAGED;
    /* A search that is stuck must not hold up those of other queues. */
    if (x && (is_complete(x) || (x->at == began && x->q != q)))
        drop(current);
    return READ_UNREADABLE;
}

enum read_verdict store_reindex(struct store *s, struct cq *q, int64_t position, int64_t log_end)
{
    struct read_faults *f = &s->reads.faults;
    if (atomic_exchange(&f->reindexing, true))
        return READ_UNREADABLE;
    enum read_verdict verdict = work(s, &f->reindex, q, position, log_end);
    atomic_store(&f->reindexing, false);
    return verdict;
}
