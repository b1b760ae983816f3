/*
 * Building a part. Each added record is noted with its queue. When all records are known, the sizes of the queues
 * determine their positions in the object.
 *
 * If a topic was deleted and created again, its queue offsets begin at 0 again. Only the newer messages are then kept.
 * A damaged header looks the same, so callers check the records first (header_check.h, piece_check.h).
 */
#include "tier/part_build.h"

#include "base/array.h"
#include "base/map.h"
#include "message/multi_dispatch.h"
#include "store/index/index.h"

#include <assert.h>
#include <stdlib.h>

enum { NAME_MAX_SIZE = 255 + 4 };

struct built_record {
    uint32_t from, size; /* position in part_build.bytes, and size */
    uint32_t log;        /* log offset relative to the part's first one */
    uint32_t queue;
};

/* Position of a record in the object. */
struct placed {
    uint32_t at, from, size;
};

struct built_queue {
    struct part_queue row;
    struct part_mark *marks; /* where the pieces of the queue begin; `at` is relative to the queue's first record */
    size_t marks_cap;
    uint32_t since_mark; /* bytes of records in the piece being filled */
    uint32_t first_placed, placed;
    int64_t indexed_end; /* in a light index: the log offset behind the last record */
    bool dead;           /* the queue belongs to a deleted topic */
};

struct part_build {
    const uint8_t *bytes;
    struct part_footer footer;
    struct built_record *records;
    struct built_queue *queues;
    uint64_t *keys; /* hash of the key in the upper half, log offset in the lower one */
    size_t n, cap, n_queues, queues_cap, n_keys, keys_cap;
    struct map by_name; /* queue id and topic -> index + 1 */
    size_t last;        /* index of the last record's queue */
    uint64_t total;     /* size of all records */
    struct placed *placed;
    uint32_t n_placed;
    bool is_index;
    struct buf lists, end; /* lists: the part's lists of places and keys; end: its footer and tail */
};

struct part_build *part_build_new(const uint8_t *bytes, int64_t from, int64_t first_time)
{
    struct part_build *b = calloc(1, sizeof *b);
    if (b) {
        b->bytes = bytes;
        b->footer = (struct part_footer){.from = from, .first_time = first_time};
    }
    return b;
}

void part_build_free(struct part_build *b)
{
    if (b == NULL)
        return;
    for (size_t i = 0; i < b->n_queues; i++)
        free(b->queues[i].marks);
    map_free(&b->by_name, NULL);
    free(b->records);
    free(b->queues);
    free(b->keys);
    free(b->placed);
    part_footer_free(&b->footer);
    buf_free(&b->lists);
    buf_free(&b->end);
    free(b);
}

/* ---- adding records ---- */

struct offset_span part_offsets_of(const struct msg *m)
{
    int64_t from = m->queue_offset;
    int32_t messages = 1;
    if (m->sys_flag & MSG_FLAG_INNER_BATCH)
        (void)msg_inner_batch(m->properties, &from, &messages);
    if (from > INT64_MAX - messages) /* only after damage */
        from = INT64_MAX - messages;
    return (struct offset_span){from, from + messages};
}

/* Returns the queue for a record with this offset, or NULL when out of memory. */
static struct built_queue *queue_for(struct part_build *b, const struct msg *m, int64_t offset)
{
    char name[NAME_MAX_SIZE];
    struct built_queue *q = b->n_queues ? &b->queues[b->last] : NULL;
    if (q && q->row.id == m->queue_id && str_eq(q->row.topic, m->topic) && offset >= q->row.next)
        return q;
    put_be32(name, (uint32_t)m->queue_id);
    memcpy(name + 4, m->topic.ptr, m->topic.len);
    struct str key = str_make(name, 4 + m->topic.len);
    uintptr_t known = (uintptr_t)map_get(&b->by_name, key);
    q = known ? &b->queues[known - 1] : NULL;
    if (q && offset < q->row.next && !(b->is_index && q->indexed_end > m->physical_offset))
        q->dead = true;
    if (q == NULL || q->dead) {
        if (!ARRAY_ROOM(b->queues, &b->queues_cap, b->n_queues + 1) ||
            !map_put(&b->by_name, key, (void *)(uintptr_t)(b->n_queues + 1), NULL))
            return NULL;
        q = &b->queues[b->n_queues++];
        *q = (struct built_queue){.row = {.topic = m->topic, .id = m->queue_id, .first = offset}};
    }
    assert(b->queues != NULL);
    b->last = (size_t)(q - b->queues);
    return q;
}

static bool add_mark(struct built_queue *q, int64_t offset, int64_t time)
{
    if (q->row.n_marks && q->since_mark < PART_PIECE)
        return true;
    if (!ARRAY_ROOM(q->marks, &q->marks_cap, q->row.n_marks + 1))
        return false;
    q->marks[q->row.n_marks++] = (struct part_mark){offset, q->row.size, time};
    q->since_mark = 0;
    return true;
}

static bool add_key(struct part_build *b, int32_t hash, uint32_t log)
{
    if (!ARRAY_ROOM(b->keys, &b->keys_cap, b->n_keys + 1))
        return false;
    b->keys[b->n_keys++] = (uint64_t)(uint32_t)hash << 32 | log;
    return true;
}

/* Adds the keys of a message, the same ones as in the key index. */
static bool add_keys(struct part_build *b, const struct msg *m, uint32_t log)
{
    struct str unique = msg_property(m->properties, STR_LIT(MSG_PROP_UNIQ_KEY)),
               rest = msg_property(m->properties, STR_LIT(MSG_PROP_KEYS)),
               tags = msg_property(m->properties, STR_LIT(MSG_PROP_TAGS)), key;
    if (!str_is_null(unique) && !add_key(b, index_key_hash(m->topic, unique), log))
        return false;
    while (str_split(&rest, ' ', &key))
        if (key.len && !add_key(b, index_key_hash(m->topic, key), log))
            return false;
    return tags.len == 0 || add_key(b, index_tags_hash(m->topic, tags), log);
}

enum part_added part_build_add(struct part_build *b, const uint8_t *record, const struct msg_view *v)
{
    const struct offset_span own = part_offsets_of(&v->m);
    uint32_t log = (uint32_t)(v->m.physical_offset - b->footer.from);
    if ((b->n == PART_RECORDS && !b->is_index) || b->total + v->size > UINT32_MAX)
        return PART_FULL;
    struct built_queue *q = queue_for(b, &v->m, own.from);
    if (q == NULL || !add_mark(q, own.from, v->m.store_time) || !add_keys(b, &v->m, log) ||
        !ARRAY_ROOM(b->records, &b->cap, b->n + 1))
        return PART_NO_MEMORY;
    b->records[b->n++] = (struct built_record){(uint32_t)(record - b->bytes), v->size, log, (uint32_t)b->last};
    b->total += v->size;
    q->row.next = own.to;
    q->row.last_time = v->m.store_time;
    q->row.records++;
    q->row.size += v->size;
    q->since_mark += v->size;
    return PART_ADDED;
}

/* ---- completing the part ---- */

/* Assigns positions to the queues in the order of their first records; the rows of the footer are sorted afterwards. */
static bool place_queues(struct part_build *b)
{
    struct part_footer *f = &b->footer;
    f->queues = calloc(b->n_queues + 1, sizeof *f->queues);
    if (f->queues == NULL)
        return false;
    for (size_t i = 0; i < b->n_queues; i++) {
        struct built_queue *q = &b->queues[i];
        if (q->dead)
            continue;
        q->row.at = f->bytes;
        q->row.marks = q->marks;
        q->first_placed = b->n_placed;
        for (uint32_t k = 0; k < q->row.n_marks; k++)
            q->marks[k].at += q->row.at;
        f->bytes += q->row.size;
        b->n_placed += q->row.records;
        f->queues[f->n_queues++] = q->row;
    }
    qsort(f->queues, f->n_queues, sizeof *f->queues, part_row_order);
    return true;
}

static int by_number(const void *a, const void *b)
{
    uint64_t x, y;
    memcpy(&x, a, 8);
    memcpy(&y, b, 8);
    return (x > y) - (x < y);
}

/* Sorts the entries of a list (places or keys) and writes them. *fences: the first number of every PART_FENCE-th
 * entry. */
static bool write_list(struct buf *out, uint64_t *entries, uint32_t n, uint32_t **fences)
{
    *fences = malloc((part_fences(n) + 1) * sizeof **fences);
    uint8_t *at = *fences ? buf_extend(out, (size_t)n * PART_ENTRY) : NULL;
    if (at == NULL || n == 0)
        return n == 0 && *fences;
    qsort(entries, n, sizeof *entries, by_number);
    for (uint32_t i = 0; i < n; i++, at += PART_ENTRY) {
        put_be64(at, entries[i]);
        if (i % PART_FENCE == 0)
            (*fences)[i / PART_FENCE] = (uint32_t)(entries[i] >> 32);
    }
    return true;
}

static bool place_records(struct part_build *b)
{
    uint64_t *places = malloc((b->n_placed + 1) * sizeof *places);
    b->placed = calloc(b->n_placed + 1, sizeof *b->placed);
    if (places == NULL || b->placed == NULL) {
        free(places);
        return false;
    }
    uint32_t n = 0;
    for (size_t i = 0; i < b->n; i++) {
        const struct built_record *r = &b->records[i];
        struct built_queue *q = &b->queues[r->queue];
        if (q->dead)
            continue;
        uint32_t to = q->first_placed + q->placed;
        uint32_t at = q->placed ? b->placed[to - 1].at + b->placed[to - 1].size : q->row.at;
        assert(q->placed < q->row.records); /* or it would take the place of another queue's record */
        b->placed[to] = (struct placed){at, r->from, r->size};
        q->placed++;
        places[n++] = (uint64_t)r->log << 32 | at;
    }
    assert(n == b->n_placed); /* the part has every record that its footer promises */
    bool ok = write_list(&b->lists, places, n, &b->footer.place_fences);
    free(places);
    free(b->records);
    b->records = NULL;
    return ok;
}

void part_build_last(struct part_build *b, struct part_record last)
{
    b->footer.last = last;
}

bool part_build_end(struct part_build *b, int64_t to)
{
    struct part_footer *f = &b->footer;
    f->to = to;
    f->keys = (uint32_t)b->n_keys;
    if (!place_queues(b) || !place_records(b) || !write_list(&b->lists, b->keys, f->keys, &f->key_fences))
        return false;
    f->records = b->n_placed;
    part_footer_write(&b->end, f);
    free(b->keys);
    b->keys = NULL;
    return buf_ok(&b->end) && buf_ok(&b->lists);
}

/* ---- the light index ---- */

static bool index_record(struct part_build *index, const uint8_t *entry, struct msg_view v)
{
    uint32_t size = v.size;
    struct built_queue *q = queue_for(index, &v.m, v.m.queue_offset);
    if (q == NULL || q->indexed_end > v.m.physical_offset) /* a message may name a queue twice */
        return q != NULL;
    v.size = PART_ENTRY;
    v.m.properties = STR_LIT("");
    bool ok = part_build_add(index, entry, &v) == PART_ADDED;
    q->indexed_end = v.m.physical_offset + size;
    q->since_mark += size;
    return ok;
}

bool part_build_light(struct part_build *b)
{
    uint8_t *entries = calloc(b->n_placed + 1, PART_ENTRY);
    struct part_build *index = entries ? part_build_new(entries, b->footer.from, 0) : NULL;
    bool ok = index != NULL;
    for (size_t k = 0; ok && k < b->n_placed; k++) { /* the places are in the order of the log */
        uint32_t at = get_be32(b->lists.data + k * PART_ENTRY + 4), n = 0;
        uint8_t *entry = entries + k * PART_ENTRY;
        struct msg_multi names;
        struct msg_view v;
        ARRAY_SEARCH(n, b->n_placed, i, b->placed[i].at < at);
        ok = msg_decode(b->bytes + b->placed[n].from, b->placed[n].size, &v) == MSG_OK;
        if (!ok || !msg_multi_begin(&names, v.m.topic, v.m.properties))
            continue;
        put_be64(entry, (uint64_t)at << 32 | v.size);
        index->is_index = true;
        do {
            ok = index_record(index, entry, v);
            v.m.queue_id = MSG_LMQ_QUEUE_ID;
        } while (ok && msg_multi_queue(&names, &v.m.topic, &v.m.queue_offset));
    }
    if (ok && index->n) {
        uint8_t *to = part_build_end(index, b->footer.to) ? buf_extend(&b->lists, part_build_size(index)) : NULL;
        if ((ok = to != NULL))
            part_build_read(index, 0, to, part_build_size(index));
    }
    part_build_free(index);
    free(entries);
    return ok;
}

/* ---- reading the object ---- */

uint64_t part_build_size(const struct part_build *b)
{
    return (uint64_t)b->footer.bytes + b->lists.len + b->end.len;
}

struct str part_build_footer(const struct part_build *b)
{
    return buf_str(&b->end);
}

static size_t read_records(const struct part_build *b, uint64_t at, uint8_t *to, size_t n)
{
    size_t done = 0;
    uint32_t next = 1; /* index behind the record that contains position `at` */
    if (at >= b->footer.bytes)
        return 0;
    ARRAY_SEARCH(next, b->n_placed, i, b->placed[i].at <= at);
    for (uint32_t i = next - 1; done < n && i < b->n_placed; i++) {
        const struct placed *p = &b->placed[i];
        size_t skip = (size_t)(at + done - p->at), some = p->size - skip < n - done ? p->size - skip : n - done;
        memcpy(to + done, b->bytes + p->from + skip, some);
        done += some;
    }
    return done;
}

static size_t read_buffer(const struct buf *from, uint64_t begin, uint64_t at, uint8_t *to, size_t n)
{
    size_t skip = at > begin ? (size_t)(at - begin) : 0;
    size_t some = skip >= from->len ? 0 : from->len - skip < n ? from->len - skip : n;
    if (some)
        memcpy(to, from->data + skip, some);
    return some;
}

void part_build_read(const struct part_build *b, uint64_t at, void *to, size_t n)
{
    uint8_t *out = to;
    size_t done = read_records(b, at, out, n);
    done += read_buffer(&b->lists, b->footer.bytes, at + done, out + done, n - done);
    (void)read_buffer(&b->end, b->footer.bytes + b->lists.len, at + done, out + done, n - done);
}
