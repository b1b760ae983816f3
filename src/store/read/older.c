/* Reads messages from tiered storage as if they were still in the log. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/array.h"
#include "store/floor.h"
#include "store/read/older_int.h"
#include "store/read/read_int.h"

void store_set_tier_hook(struct store *s, const struct store_tier_hook *older)
{
    s->older = older;
}

void store_set_older_min(struct cq *q, int64_t offset)
{
    int64_t before = cq_stored_min(q);
    cq_set_older_min(q, offset);
    if (offset < before)
        store_floors_outdate();
}

void store_queue_begins(struct store *s, struct cq *q, int64_t offset)
{
    pthread_mutex_lock(&s->append.lock);
    (void)cq_begin_at(q, offset);
    pthread_mutex_unlock(&s->append.lock);
}

bool store_entry_of(const struct store *s, const struct cq *q, const struct msg_view *v, struct store_entry *e)
{
    return store_place(s, q, v, e);
}

/* ---- memory for messages ---- */

/* Creates memory with a file descriptor, so that sendfile can send it without a copy. Returns the descriptor, or a
 * negative errno value. */
static int memory_file(const char *name, size_t size, void **map)
{
    int fd = memfd_create(name, MFD_CLOEXEC);
    if (fd < 0)
        return -errno;
    *map = ftruncate(fd, (off_t)size) ? MAP_FAILED
                                      : mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_POPULATE, fd, 0);
    if (*map != MAP_FAILED)
        return fd;
    int error = errno;
    close(fd);
    return -error;
}

struct log_segment *store_memory(struct store *s, size_t size, uint8_t **at)
{
    struct log_segment *seg = calloc(1, sizeof *seg);
    void *map = NULL;
    int fd = seg ? memory_file("crocket-older", size, &map) : -1;
    if (fd < 0) {
        free(seg);
        return NULL;
    }
    /* When nobody uses the segment any more, it is unmapped and closed like those of the commit log. */
    *seg =
        (struct log_segment){.log = s->log, .size = (int64_t)size, .fd = fd, .map = map, .refs = 1, .in_memory = true};
    *at = map;
    return seg;
}

void store_free_memory(struct store *s)
{
    repeater_wake(&s->threads[STORE_PREPARER]);
}

/* ---- pulls ---- */

/* Returns why tiered storage lacks a message, although it has later ones. */
static enum read_verdict why_missing(const struct cq *q, const struct store_piece *later, int64_t offset)
{
    return offset < cq_older_min(q) || offset < later->expired_below ? READ_EXPIRED : READ_DAMAGED;
}

struct older_reader {
    struct store *s;
    const struct cq *q;
    struct get_result *out;
    uint32_t max_count;
    int64_t max_bytes;
    store_filter_fn filter;
    void *arg;
    int64_t offset; /* the requested queue offset */
    int64_t end;    /* queue offset from which on the log has the messages */
    int64_t left;   /* number of entries that this read may still examine */
};

/* Adds an entry's record to the result. False: the result has no room for another range. */
static bool add_record(struct get_result *out, const struct store_piece *p, const struct store_entry *e)
{
    if (!store_add_range(out, p->segment, e->physical_offset, (uint32_t)e->size))
        return false;
    if (out->count == 0)
        out->first_store_time = e->store_time;
    out->count += (uint32_t)e->messages;
    return true;
}

static enum filter_verdict judge(const struct older_reader *r, const struct store_piece *p, const struct store_entry *e)
{
    struct msg_view v;
    enum filter_verdict wanted = r->filter ? r->filter(r->arg, e, NULL) : FILTER_YES;
    if (wanted != FILTER_NEED_RECORD)
        return wanted;
    return msg_decode(p->segment->map + e->physical_offset, (size_t)e->size, &v) == MSG_OK ? r->filter(r->arg, e, &v)
                                                                                           : FILTER_NO;
}

/* Returns the index of the first entry with a message at or behind the queue offset; p->n: there is none. */
static uint32_t first_entry(const struct store_piece *p, int64_t offset)
{
    uint32_t at = 0;
    ARRAY_SEARCH(at, p->n, i, p->entries[i].queue_offset + p->entries[i].messages <= offset);
    return at;
}

/* Ends the read before missing messages; the piece goes on at `next`. The gap has one reason, and leaves what the log
 * has to the log. */
static void stop_at_gap(const struct older_reader *r, const struct store_piece *p, int64_t next)
{
    int64_t from = r->out->next_offset, to = next < r->end ? next : r->end;
    if (from < p->expired_below && p->expired_below < to)
        to = p->expired_below;
    store_name_gap(r->out, r->offset, why_missing(r->q, p, from), to, -1);
}

/* Adds messages to the result from a piece, which is a part of the queue that was fetched from tiered storage. False:
 * the read is complete. */
static bool walk(struct older_reader *r, const struct store_piece *p)
{
    struct get_result *out = r->out;
    for (uint32_t i = first_entry(p, out->next_offset); i < p->n; i++) {
        const struct store_entry *e = &p->entries[i];
        if (e->queue_offset > out->next_offset) {
            stop_at_gap(r, p, e->queue_offset);
            return false;
        }
        /* The fetched messages are in memory, so Java's higher limit for messages in memory applies. */
        if (r->left-- <= 0 ||
            store_pull_is_full(r->s, out, r->max_count, r->max_bytes, e->size, (uint32_t)e->messages, 0))
            return false;
        enum filter_verdict wanted = judge(r, p, e);
        if (wanted == FILTER_LATER || (wanted == FILTER_YES && !add_record(out, p, e)))
            return false;
        out->next_offset = e->queue_offset + e->messages;
    }
    return true;
}

void older_get(struct store *s, struct cq *q, int64_t offset, uint32_t max_count, int64_t max_bytes,
               store_filter_fn filter, void *filter_arg, bool may_block, int64_t end, struct get_result *out)
{
    const struct store_tier_hook *o = s->older;
    struct older_reader r = {s,      q,          out,    max_count, max_bytes,
                             filter, filter_arg, offset, end,       store_pull_entries(s, q, max_count, filter)};
    struct store_piece p;
    int64_t min = cq_older_min(q);
    out->next_offset = offset;
    if (offset < min) {
        out->status = GET_OFFSET_TOO_SMALL;
        out->next_offset = (atomic_load(&s->flags) & STORE_FENCED) && !s->conf.offsetCheckInSlave ? offset : min;
        return;
    }
    out->status = GET_NO_MATCHED_MESSAGE;
    for (bool more = true; more && out->next_offset < end && out->count < max_count;) {
        enum older_found found = o->find(o->arg, q, out->next_offset, may_block, &p);
        if (found == OLDER_FOUND) {
            more = walk(&r, &p);
            o->release(o->arg, &p);
            continue;
        }
        if (out->count == 0 && found == OLDER_FAR) {
            out->status = GET_COLD;
            out->far = true;
        } else if (found == OLDER_NONE) { /* the messages have expired meanwhile */
            store_name_gap(out, offset, READ_EXPIRED, end, -1);
        } else if (found == OLDER_DAMAGED) {
            store_name_gap(out, offset, READ_DAMAGED, end, -1);
        }
        break;
    }
    if (out->count)
        out->status = GET_FOUND;
}

bool older_has_now(struct store *s, struct cq *q, int64_t offset)
{
    struct store_entry e;
    if (s->older == NULL || q == NULL || cq_compacted(q) || offset < cq_older_min(q))
        return false;
    if (offset < cq_log_min(q))
        return true;
    int64_t position = offset < cq_max(q) ? cq_locate(q, offset, true) : -1;
    return position >= 0 && cq_read(q, position, &e, 1, true) == 1 && cq_entry_valid(&e) && !cq_entry_blank(&e) &&
           e.physical_offset < clog_min(s->log);
}

static enum read_verdict verdict_of(enum older_found found)
{
    static const enum read_verdict verdicts[] = {[OLDER_FOUND] = READ_FOUND,
                                                 [OLDER_FAR] = READ_UNREADABLE,
                                                 [OLDER_NONE] = READ_EXPIRED,
                                                 [OLDER_DAMAGED] = READ_DAMAGED};
    return verdicts[found];
}

enum read_verdict older_warm(const struct store *s, struct cq *q, int64_t offset)
{
    const struct store_tier_hook *o = s->older;
    struct store_piece p;
    enum older_found found = o->find(o->arg, q, offset, true, &p);
    if (found == OLDER_FOUND)
        o->release(o->arg, &p);
    return verdict_of(found);
}

/* ---- single messages and times ---- */

bool older_by_time(const struct store *s, struct cq *q, int64_t time, bool upper, int64_t *found)
{
    const struct store_tier_hook *o = s->older;
    int64_t first = o->by_time(o->arg, q, time, upper), min = cq_older_min(q);
    if (first < 0)
        return false;
    *found = upper && first > min ? first - 1 : first;
    return true;
}

enum read_verdict older_read(const struct store *s, int64_t physical_offset, struct buf *out, struct msg_view *view)
{
    const struct store_tier_hook *o = s->older;
    struct store_piece p;
    uint32_t i;
    size_t before = out->len;
    enum older_found found = o ? o->find_record(o->arg, physical_offset, &p, &i) : OLDER_NONE;
    if (found != OLDER_FOUND)
        return verdict_of(found);
    const struct store_entry *e = &p.entries[i];
    uint8_t *copy = buf_extend(out, (size_t)e->size);
    if (copy)
        memcpy(copy, p.segment->map + e->physical_offset, (size_t)e->size);
    bool ok = copy && msg_decode(copy, (size_t)e->size, view) == MSG_OK;
    o->release(o->arg, &p);
    if (!ok)
        out->len = before;
    return ok ? READ_FOUND : copy ? READ_DAMAGED : READ_UNREADABLE;
}

enum read_verdict older_entries(const struct store *s, struct cq *q, int64_t offset, struct store_entry *out, size_t n,
                                size_t *count)
{
    const struct store_tier_hook *o = s->older;
    struct store_piece p;
    enum read_verdict verdict = verdict_of(o->find(o->arg, q, offset, true, &p));
    *count = 0;
    if (verdict != READ_FOUND)
        return verdict;
    uint32_t i = first_entry(&p, offset);
    /* Callers count offsets from the one they asked for, so a later message must not stand in for a missing one. */
    if (i == p.n || p.entries[i].queue_offset > offset)
        verdict = why_missing(q, &p, offset);
    for (; verdict == READ_FOUND && i < p.n && *count < n && p.entries[i].queue_offset <= offset; i++) {
        const uint8_t *record = p.segment->map + p.entries[i].physical_offset;
        offset = p.entries[i].queue_offset + p.entries[i].messages;
        out[*count] = p.entries[i];
        out[(*count)++].physical_offset = (int64_t)get_be64(record + MSG_POS_PHYSICAL_OFFSET);
    }
    o->release(o->arg, &p);
    return verdict;
}
