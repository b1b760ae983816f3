/*
 * The cache of pieces, which are parts of queues fetched from tiered storage. A piece is first entered as being
 * fetched, so that other threads that need it wait instead of fetching it, too. Then it is available, or it is removed
 * again because fetching failed.
 *
 * After a failure there is a pause of a second: calls that may wait sleep for a moment and report that the messages
 * cannot be reached, so that a server without answers does not block all threads.
 */
#include "tier/pieces.h"

#include "base/array.h"
#include "base/list.h"
#include "base/log.h"
#include "base/minmax.h"
#include "net/loop.h"
#include "os/clock.h"
#include "os/workers.h"
#include "store/log/commitlog.h"
#include "store/queue/consumequeue.h"
#include "tier/piece_check.h"
#include "tier/retained_int.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>

enum {
    BUCKETS = 4096,
    PIECES_MAX = 4096, /* each piece takes a descriptor and a mapping, of which a process gets about 65,000 */
    AHEAD = 2,         /* number of pieces fetched in advance */
    AHEAD_THREADS = 4,
    AHEAD_QUEUE = 256,
    REST_MS = 1000, /* pause after a failure */
    NAP_MS = 250,
    /* Number of freed pieces whose memory is kept for the next ones: new memory costs as much as receiving into it. */
    SPARES = 8,
    SPARE_STEP = 1 << 20,
    BUSY_MS = 2000, /* a piece used within this time is not freed for one that is fetched in advance */
};

struct piece {
    struct piece *same; /* next piece in the same bucket of the hash table */
    struct list node;   /* node in the list sorted by last use; only if the piece is available */
    struct part *part;
    const struct part_queue *queue;
    uint32_t number;
    bool there, touched;
    int refs;
    int64_t used_ms, bytes;
    struct log_segment *segment;
    struct store_entry *entries;
    uint32_t n;
};

struct pieces {
    struct tier *t;
    int64_t memory;
    struct workers *ahead;
    pthread_mutex_t lock;
    pthread_cond_t changed;
    struct piece *buckets[BUCKETS];
    struct list used;
    int64_t bytes;
    struct log_segment *spares[SPARES];
    int n_spares;
    _Atomic int64_t rest_until; /* monotonic time when the pause after a failure ends, in ms */
};

struct pieces *pieces_new(struct tier *t, int64_t memory)
{
    struct pieces *p = calloc(1, sizeof *p);
    if (p == NULL)
        return NULL;
    p->t = t;
    p->memory = memory;
    list_init(&p->used);
    pthread_mutex_init(&p->lock, NULL);
    pthread_cond_init(&p->changed, NULL);
    return p;
}

void pieces_failed(struct pieces *p)
{
    atomic_store(&p->rest_until, clock_mono_ms() + REST_MS);
}

bool pieces_may_ask(struct pieces *p, bool may_wait)
{
    if (clock_mono_ms() >= atomic_load(&p->rest_until))
        return !atomic_load(&p->t->given_up);
    if (may_wait)
        thread_sleep_ms(NAP_MS);
    return false;
}

/* ---- the table; under the lock ---- */

static struct piece **place_of(struct pieces *p, const struct part_queue *queue, uint32_t number)
{
    uint64_t h = (uint64_t)(uintptr_t)queue >> 4;
    h = (h * 31 + number) * 0x9E3779B97F4A7C15u;
    struct piece **at = &p->buckets[h >> 32 & (BUCKETS - 1)];
    while (*at && ((*at)->queue != queue || (*at)->number != number))
        at = &(*at)->same;
    return at;
}

/* Keeps the memory of a freed piece if no answer is being sent from it any more. */
static bool keep_spare(struct pieces *p, struct log_segment *seg)
{
    if (p->n_spares == SPARES || seg->size < PART_PIECE || atomic_load(&seg->refs) > 1)
        return false;
    p->spares[p->n_spares++] = seg;
    return true;
}

static struct log_segment *take_spare(struct pieces *p, int64_t size)
{
    struct log_segment *seg = NULL;
    pthread_mutex_lock(&p->lock);
    for (int i = 0; i < p->n_spares && size >= PART_PIECE; i++)
        if (p->spares[i]->size >= size) {
            seg = p->spares[i];
            p->spares[i] = p->spares[--p->n_spares];
            break;
        }
    pthread_mutex_unlock(&p->lock);
    return seg;
}

static void free_piece(struct pieces *p, struct piece *x)
{
    if (x->segment && !keep_spare(p, x->segment))
        seg_release(x->segment);
    part_release(x->part);
    free(x->entries);
    free(x);
}

static void remove_piece(struct pieces *p, struct piece *x)
{
    struct piece **at = place_of(p, x->queue, x->number);
    *at = x->same;
    if (x->there) {
        list_del(&x->node);
        p->bytes -= x->bytes;
    }
    free_piece(p, x);
}

/* Frees pieces that are not being read until `more` bytes fit. idle_ms: only those that were not used for this time. */
static bool make_room(struct pieces *p, int64_t more, int64_t idle_ms)
{
    int64_t now = clock_mono_ms();
    bool any = false;
    LIST_EACH_SAFE(x, &p->used, struct piece, node) {
        if (p->bytes + more <= p->memory)
            break;
        if (x->refs > 0)
            continue;
        if (now - x->used_ms < idle_ms)
            break;
        remove_piece(p, x);
        any = true;
    }
    if (any)
        store_free_memory(p->t->store);
    return p->bytes + more <= p->memory;
}

/* ---- fetching ---- */

static bool add_entry(struct piece *x, size_t *cap, const struct store_entry *e)
{
    if (!ARRAY_ROOM(x->entries, cap, x->n + 1))
        return false;
    x->entries[x->n++] = *e;
    return true;
}

/* Creates the entries of the records in a piece. Damaged records are left out, as in the log. Returns -EILSEQ if
 * any are. */
static int note_entries(const struct tier *t, struct piece *x, struct cq *q, const struct piece_id *id)
{
    struct piece_cursor c = {id, x->segment->map};
    size_t cap = 0;
    x->n = 0;
    while (piece_next(&c)) {
        struct store_entry e;
        if (!store_entry_of(t->store, q, &c.v, &e))
            continue;
        e.physical_offset = (int64_t)c.at;
        e.store_time = c.v.m.store_time;
        if (!add_entry(x, &cap, &e))
            return -ENOMEM;
    }
    return c.damaged ? -EILSEQ : 0;
}

/* Gets a range of the part. Returns 0 or a negative errno value. */
static int get(struct tier *t, const struct piece *x, int64_t from, uint8_t *at, size_t size)
{
    char name[FS_PATH_SIZE];
    struct err err;
    tier_name(t, TIER_PARTS, x->part->name, name);
    if (bucket_get(t->bucket, name, from, at, size, &err) == 0) {
        tier_count(t, false, (int64_t)size, NULL);
        return 0;
    }
    tier_count(t, false, 0, &err);
    if (!atomic_load(&t->given_up))
        LOG_LIMITED(LOG_WARN, "tier", "cannot read old messages: %s", err.text);
    return err.code == ENOENT ? -ENOENT : -EIO;
}

static int report_damage(const struct piece *x)
{
    const struct part_queue *row = x->queue;
    LOG_LIMITED(LOG_ERROR, "tier", "messages of queue %.*s/%" PRId32 " in %s are damaged; they are not served",
                STR_ARG(row->topic), row->id, x->part->name);
    return 0;
}

/* Returns as piece_restore does; with -EILSEQ the piece has the messages that are intact on any replica. */
static int restore_from_replicas(struct tier *t, struct piece *x, struct cq *q, const struct piece_id *id, uint8_t *at)
{
    int r = piece_restore(t, id, at);
    if (r == 0)
        LOG_LIMITED(LOG_WARN, "tier",
                    "retained messages in %s are damaged, and are read from another replica: replace this disk",
                    x->part->name);
    return r == 0 || r == -EILSEQ ? note_entries(t, x, q, id) : r;
}

/* Fetches a piece. Returns 0 or a negative errno value, which is -ENOENT if the part has been deleted. */
static int fetch(struct pieces *p, struct piece *x)
{
    struct tier *t = p->t;
    const struct part_queue *row = x->queue;
    const struct piece_id id = {str_from(x->part->name), &x->part->footer, row, x->number, t->store};
    uint32_t from = piece_begin(&id), size = piece_size(&id);
    uint8_t *at;
    struct cq *q = store_queue(t->store, row->topic, row->id, true);
    /* A larger size is damage: the last message of a piece is not longer than a commit log file. */
    if (size > PART_PIECE + (int64_t)t->conf.store->mappedFileSizeCommitLog)
        return report_damage(x);
    x->segment = q ? take_spare(p, size) : NULL;
    if (q && x->segment == NULL)
        x->segment =
            store_memory(t->store, size < PART_PIECE ? size : (size / SPARE_STEP + 1) * (size_t)SPARE_STEP, &at);
    if (x->segment == NULL)
        return -ENOMEM;
    at = (uint8_t *)(uintptr_t)x->segment->map;
    x->bytes = x->segment->size > p->memory / PIECES_MAX ? x->segment->size : p->memory / PIECES_MAX;
    int r = get(t, x, from, at, size);
    /* The data may have been damaged only during the transfer: try again. */
    if (r == 0 && (r = note_entries(t, x, q, &id)) == -EILSEQ) {
        r = get(t, x, from, at, size);
        if (r == 0)
            r = note_entries(t, x, q, &id);
    }
    if (r == -EILSEQ)
        r = restore_from_replicas(t, x, q, &id, at);
    return r == -EILSEQ ? report_damage(x) : r;
}

/* A record that a light index leads to. */
struct light_record {
    const struct store *store;
    const struct cq *q;
    int64_t next, end; /* its queue offset must be in this range */
    struct retained_range range;
    struct store_entry e;
};

static bool is_intact(void *arg, const uint8_t *bytes)
{
    struct light_record *l = arg;
    struct msg_view v;
    if (msg_decode(bytes, l->range.size, &v) != MSG_OK || !store_crc_ok(l->store, &v) ||
        !store_entry_of(l->store, l->q, &v, &l->e))
        return false;
    l->e.store_time = v.m.store_time;
    return l->e.queue_offset >= l->next && l->e.queue_offset < l->end;
}

/* Reads the records one by one, since a piece of their parent may have those of thousands of lite topics. */
static int gather(struct tier *t, struct piece *x, const uint8_t *list, uint32_t list_size)
{
    const struct retained *kept = t->retained;
    struct light_record l = {t->store, store_borrow_queue(t->store, x->queue->topic, x->queue->id), x->queue->first,
                             x->queue->next};
    size_t size = 1, cap = 0;
    uint8_t *to;
    for (uint32_t i = 0; i < list_size; i += PART_ENTRY) {
        if ((uint64_t)get_be32(list + i) + get_be32(list + i + 4) > x->part->footer.bytes)
            return report_damage(x);
        size += get_be32(list + i + 4);
    }
    if (l.q == NULL || (x->segment = store_memory(t->store, size, &to)) == NULL)
        return -ENOMEM;
    for (uint32_t i = 0; i < list_size; i += PART_ENTRY, to += l.range.size) {
        l.range = (struct retained_range){
            str_from(x->part->name), get_be32(list + i), get_be32(list + i + 4), to, is_intact, &l};
        int r = get(t, x, l.range.at, to, l.range.size);
        if (r)
            return r;
        enum read_verdict verdict = is_intact(&l, to) ? READ_FOUND : READ_DAMAGED;
        if (verdict == READ_DAMAGED && kept->other_copy)
            verdict = kept->other_copy(kept->copy_arg, &l.range);
        if (read_must_wait(verdict))
            return -EAGAIN;
        if (verdict != READ_FOUND) {
            report_damage(x);
            continue;
        }
        l.next = l.e.queue_offset + 1;
        l.e.physical_offset = to - x->segment->map;
        if (!add_entry(x, &cap, &l.e))
            return -ENOMEM;
    }
    return 0;
}

static bool is_light(const struct piece *x)
{
    return part_find_row(&x->part->light, x->queue) == x->queue;
}

static int fetch_light(struct pieces *p, struct piece *x)
{
    const struct piece_id id = {.row = x->queue, .number = x->number};
    uint8_t *list = malloc(piece_size(&id));
    int r = list ? get(p->t, x, part_light_at(&x->part->footer) + piece_begin(&id), list, piece_size(&id)) : -ENOMEM;
    if (r == 0)
        r = gather(p->t, x, list, piece_size(&id));
    x->bytes = max_i64(x->segment ? x->segment->size : 0, p->memory / PIECES_MAX);
    free(list);
    return r;
}

/* Adds a piece and fetches it. The caller holds the lock, which is released during the transfer. Returns NULL with *r
 * if fetching fails. */
static struct piece *fetch_new(struct pieces *p, const struct row *row, uint32_t number, int *r)
{
    struct piece *x = calloc(1, sizeof *x);
    *r = -ENOMEM;
    if (x == NULL)
        return NULL;
    *x = (struct piece){.part = row->part, .queue = row->queue, .number = number, .refs = 1};
    atomic_fetch_add(&x->part->refs, 1);
    *place_of(p, x->queue, number) = x;
    pthread_mutex_unlock(&p->lock);
    *r = is_light(x) ? fetch_light(p, x) : fetch(p, x);
    pthread_mutex_lock(&p->lock);
    pthread_cond_broadcast(&p->changed);
    if (*r) {
        if (*r != -ENOENT && *r != -EAGAIN) /* these say nothing about other pieces */
            pieces_failed(p);
        remove_piece(p, x);
        return NULL;
    }
    (void)make_room(p, x->bytes, 0);
    x->there = true;
    p->bytes += x->bytes;
    list_add_tail(&p->used, &x->node);
    return x;
}

/* ---- fetching in advance ---- */

struct ahead {
    struct work work;
    struct pieces *p;
    struct row row;
    uint32_t number;
};

static void fetch_ahead(struct work *w)
{
    struct ahead *a = (struct ahead *)w;
    struct pieces *p = a->p;
    int r;
    tier_step_back();
    pthread_mutex_lock(&p->lock);
    bool wanted =
        *place_of(p, a->row.queue, a->number) == NULL && pieces_may_ask(p, false) && make_room(p, PART_PIECE, BUSY_MS);
    struct piece *x = wanted ? fetch_new(p, &a->row, a->number, &r) : NULL;
    if (x) {
        x->used_ms = clock_mono_ms();
        x->refs--;
    }
    pthread_mutex_unlock(&p->lock);
    part_release(a->row.part);
    free(a);
}

/* Starts to fetch the next pieces of the queue, which may be in the next parts, up to the first message that the log
 * still has. */
static void want_next(struct pieces *p, const struct row *r, uint32_t number)
{
    struct row at = *r;
    const struct cq *q = store_queue(p->t->store, r->queue->topic, r->queue->id, false);
    int64_t end = q ? cq_log_min(q) : 0;
    atomic_fetch_add(&at.part->refs, 1);
    for (int i = 0; i < AHEAD && p->ahead; i++) {
        struct row next;
        if (++number == at.queue->n_marks) {
            bool more = catalogue_find(p->t->catalogue, at.queue->topic, at.queue->id, at.queue->next, &next);
            part_release(at.part);
            if (!more)
                return;
            at = next;
            number = 0;
        }
        struct ahead *a = at.queue->marks[number].offset < end ? malloc(sizeof *a) : NULL;
        if (a == NULL)
            break;
        *a = (struct ahead){{.run = fetch_ahead}, p, at, number};
        atomic_fetch_add(&at.part->refs, 1);
        if (!workers_add(p->ahead, &a->work)) {
            part_release(at.part);
            free(a);
            break;
        }
    }
    part_release(at.part);
}

/* ---- finding a piece ---- */

enum older_found pieces_find(struct pieces *p, const struct row *r, uint32_t number, bool may_wait,
                             struct store_piece *out)
{
    int error = 0;
    may_wait = may_wait && net_loop_current() == NULL;
    pthread_mutex_lock(&p->lock);
    struct piece *x;
    while ((x = *place_of(p, r->queue, number)) && !x->there && may_wait)
        pthread_cond_wait(&p->changed, &p->lock);
    if (x && !x->there)
        x = NULL;
    else if (x)
        x->refs++;
    if (x == NULL && may_wait) {
        pthread_mutex_unlock(&p->lock);
        bool try = pieces_may_ask(p, true);
        pthread_mutex_lock(&p->lock);
        /* Another thread may have begun to fetch the piece meanwhile: the caller tries again. */
        if (try && *place_of(p, r->queue, number) == NULL)
            x = fetch_new(p, r, number, &error);
    }
    bool first = x && !x->touched && !may_wait;
    if (x) {
        x->touched |= first;
        x->used_ms = clock_mono_ms();
        list_del(&x->node);
        list_add_tail(&p->used, &x->node);
        *out = (struct store_piece){x->segment, x->entries, x->n, x, p->t->retained ? r->queue->first : 0};
        if (is_light(x) && r->queue->records < r->queue->next - r->queue->first) /* not all parents were copied */
            out->expired_below = r->queue->next;
    }
    pthread_mutex_unlock(&p->lock);
    if (first)
        want_next(p, r, number);
    return x ? OLDER_FOUND : error == -ENOENT ? OLDER_NONE : OLDER_FAR;
}

static int64_t log_offset(const struct piece *x, uint32_t i)
{
    return (int64_t)get_be64(x->segment->map + x->entries[i].physical_offset + MSG_POS_PHYSICAL_OFFSET);
}

/* Returns whether the piece has the record. Binary search works because offsets in the log also increase within a
 * queue. */
static bool has_record(const struct piece *x, int64_t physical_offset, uint32_t *index)
{
    *index = 0;
    ARRAY_SEARCH(*index, x->n, i, log_offset(x, i) < physical_offset);
    return *index < x->n && log_offset(x, *index) == physical_offset;
}

bool pieces_find_record(struct pieces *p, const struct part *part, int64_t physical_offset, struct store_piece *out,
                        uint32_t *index)
{
    bool found = false;
    pthread_mutex_lock(&p->lock);
    LIST_EACH(x, &p->used, struct piece, node) {
        if (x->part != part || !has_record(x, physical_offset, index))
            continue;
        found = true;
        x->refs++;
        x->used_ms = clock_mono_ms();
        *out = (struct store_piece){x->segment, x->entries, x->n, x};
        break;
    }
    pthread_mutex_unlock(&p->lock);
    return found;
}

void pieces_release(struct pieces *p, struct store_piece *piece)
{
    struct piece *x = piece->owner;
    pthread_mutex_lock(&p->lock);
    x->refs--;
    pthread_mutex_unlock(&p->lock);
}

/* ---- starting and closing ---- */

int pieces_start(struct pieces *p, struct err *err)
{
    p->ahead = workers_new("tier-ahead", AHEAD_THREADS, AHEAD_QUEUE, err);
    return p->ahead ? 0 : -1;
}

void pieces_close(struct pieces *p)
{
    workers_free(p->ahead);
    p->ahead = NULL;
    pthread_mutex_lock(&p->lock);
    while (!list_empty(&p->used))
        remove_piece(p, LIST_ENTRY(p->used.next, struct piece, node));
    while (p->n_spares)
        seg_release(p->spares[--p->n_spares]);
    pthread_mutex_unlock(&p->lock);
}

void pieces_free(struct pieces *p)
{
    if (p == NULL)
        return;
    pthread_mutex_destroy(&p->lock);
    pthread_cond_destroy(&p->changed);
    free(p);
}
