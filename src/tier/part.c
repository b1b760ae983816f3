/* The footer of a part: reading, writing, and searching with its help. */
#include "tier/part.h"

#include "base/array.h"
#include "base/bytes_reader.h"
#include "base/codec/crc.h"

#include <errno.h>
#include <stdlib.h>

enum { VERSION = 1, HEAD = 64, QUEUE_FIXED = 44, MARK = 20 };

static const char magic[8] = {'C', 'r', 'o', 'c', 'k', 'e', 't', 'P'};

uint32_t part_tail_read(const uint8_t tail[PART_TAIL])
{
    uint32_t size = get_be32(tail);
    return memcmp(tail + 8, magic, sizeof magic) == 0 && size >= HEAD && size <= PART_FOOTER_MAX ? size : 0;
}

/* ---- writing ---- */

static void write_queue(struct buf *out, const struct part_queue *q)
{
    buf_add_byte(out, (uint8_t)q->topic.len);
    buf_add_str(out, q->topic);
    buf_add_be32(out, (uint32_t)q->id);
    buf_add_be64(out, (uint64_t)q->first);
    buf_add_be64(out, (uint64_t)q->next);
    buf_add_be32(out, q->at);
    buf_add_be32(out, q->size);
    buf_add_be32(out, q->records);
    buf_add_be64(out, (uint64_t)q->last_time);
    buf_add_be32(out, q->n_marks);
    for (uint32_t i = 0; i < q->n_marks; i++) {
        buf_add_be64(out, (uint64_t)q->marks[i].offset);
        buf_add_be32(out, q->marks[i].at);
        buf_add_be64(out, (uint64_t)q->marks[i].time);
    }
}

void part_footer_write(struct buf *out, const struct part_footer *f)
{
    size_t begin = out->len;
    buf_add_be32(out, VERSION);
    buf_add_be64(out, (uint64_t)f->from);
    buf_add_be64(out, (uint64_t)f->to);
    buf_add_be32(out, f->records);
    buf_add_be32(out, f->keys);
    buf_add_be32(out, f->bytes);
    buf_add_be64(out, (uint64_t)f->first_time);
    buf_add_be64(out, (uint64_t)f->last.at);
    buf_add_be64(out, (uint64_t)f->last.time);
    buf_add_be32(out, f->last.crc);
    buf_add_be32(out, f->n_queues);
    for (uint32_t i = 0; i < f->n_queues; i++)
        write_queue(out, &f->queues[i]);
    for (uint32_t i = 0; i < part_fences(f->records); i++)
        buf_add_be32(out, f->place_fences[i]);
    for (uint32_t i = 0; i < part_fences(f->keys); i++)
        buf_add_be32(out, f->key_fences[i]);
    if (!buf_ok(out))
        return;
    uint32_t size = (uint32_t)(out->len - begin), crc = crc32_ieee(out->data + begin, size);
    buf_add_be32(out, size);
    buf_add_be32(out, crc);
    buf_add(out, magic, sizeof magic);
}

/* ---- reading ---- */

static int64_t read_i64(struct bytes_reader *r)
{
    return (int64_t)read_u64(r);
}

/* Reads a queue. Its topic and its marks are stored at *topics and *marks, which have room for the whole footer. */
static bool read_queue(struct bytes_reader *r, const struct part_footer *f, struct part_queue *q,
                       struct part_mark **marks, char **topics)
{
    struct str topic = read_bytes(r, read_u8(r));
    if (r->bad)
        return false;
    q->topic = str_put(topics, topic);
    q->id = (int32_t)read_u32(r);
    q->first = read_i64(r);
    q->next = read_i64(r);
    q->at = read_u32(r);
    q->size = read_u32(r);
    q->records = read_u32(r);
    q->last_time = read_i64(r);
    q->n_marks = read_u32(r);
    q->marks = *marks;
    if (r->bad || q->n_marks == 0 || q->n_marks > r->left.len / MARK || topic.len == 0 || q->first < 0 ||
        q->next <= q->first || q->at > f->bytes || q->size > f->bytes - q->at || q->size == 0)
        return false;
    for (uint32_t i = 0; i < q->n_marks; i++, (*marks)++) {
        struct part_mark *m = *marks;
        m->offset = read_i64(r);
        m->at = read_u32(r);
        m->time = read_i64(r);
        bool ascends = i == 0 ? m->offset == q->first && m->at == q->at : m->offset > m[-1].offset && m->at > m[-1].at;
        if (!ascends || m->offset >= q->next || m->at - q->at >= q->size)
            return false;
    }
    return true;
}

static uint32_t *read_fences(struct bytes_reader *r, uint32_t entries)
{
    uint32_t n = part_fences(entries), *out = r->left.len / 4 < n ? NULL : malloc((n + 1) * sizeof *out);
    for (uint32_t i = 0; out && i < n; i++) {
        out[i] = read_u32(r);
        if (i && out[i] < out[i - 1])
            r->bad = true;
    }
    return out;
}

static bool read_all(struct bytes_reader *r, struct part_footer *f)
{
    uint32_t version = read_u32(r);
    f->from = read_i64(r);
    f->to = read_i64(r);
    f->records = read_u32(r);
    f->keys = read_u32(r);
    f->bytes = read_u32(r);
    f->first_time = read_i64(r);
    f->last.at = read_i64(r);
    f->last.time = read_i64(r);
    f->last.crc = read_u32(r);
    f->n_queues = read_u32(r);
    if (version != VERSION || f->from < 0 || f->to < f->from || f->to - f->from > UINT32_MAX ||
        f->n_queues > r->left.len / QUEUE_FIXED)
        return false;
    /* A struct part_mark takes more bytes than a mark in the footer. */
    size_t marks_room = (r->left.len / MARK + 1) * sizeof(struct part_mark);
    f->queues = calloc(f->n_queues + 1, sizeof *f->queues);
    f->memory = malloc(marks_room + r->left.len);
    if (f->queues == NULL || f->memory == NULL)
        return false;
    struct part_mark *marks = f->memory;
    char *topics = (char *)f->memory + marks_room;
    for (uint32_t i = 0; i < f->n_queues; i++)
        if (!read_queue(r, f, &f->queues[i], &marks, &topics))
            return false;
    f->place_fences = read_fences(r, f->records);
    f->key_fences = f->place_fences ? read_fences(r, f->keys) : NULL;
    return f->key_fences && !r->bad && r->left.len == 0;
}

int part_footer_read(struct part_footer *f, struct str bytes, struct err *err)
{
    *f = (struct part_footer){0};
    const uint8_t *tail = (const uint8_t *)bytes.ptr + bytes.len - PART_TAIL;
    uint32_t size = bytes.len >= PART_TAIL ? part_tail_read(tail) : 0;
    if (size == 0 || size != bytes.len - PART_TAIL || crc32_ieee(bytes.ptr, size) != get_be32(tail + 4))
        return err_set(err, EILSEQ, "its footer is damaged");
    struct bytes_reader r = {.left = str_make(bytes.ptr, size)};
    if (read_all(&r, f))
        return 0;
    part_footer_free(f);
    return err_set(err, EILSEQ, "its footer cannot be used: it is of a later version, or memory ran out");
}

void part_footer_free(struct part_footer *f)
{
    free(f->queues);
    free(f->place_fences);
    free(f->key_fences);
    free(f->memory);
    *f = (struct part_footer){0};
}

/* ---- searching ---- */

int part_row_order(const void *a, const void *b)
{
    const struct part_queue *p = a, *q = b;
    int r = str_cmp(p->topic, q->topic);
    return r ? r : (p->id > q->id) - (p->id < q->id);
}

const struct part_queue *part_find_row(const struct part_footer *f, const struct part_queue *like)
{
    return f->n_queues ? bsearch(like, f->queues, f->n_queues, sizeof *like, part_row_order) : NULL;
}

uint32_t part_piece_of(const struct part_queue *q, int64_t offset)
{
    uint32_t next = 1;
    ARRAY_SEARCH(next, q->n_marks, i, q->marks[i].offset <= offset);
    return next - 1;
}

bool part_find_run(const uint32_t *fences, uint32_t entries, uint32_t wanted, uint32_t *from, uint32_t *to)
{
    uint32_t n = part_fences(entries), low = 0;
    /* Find the first fence (number of every PART_FENCE-th entry) >= wanted. Entries in front of it can have the wanted
     * number, too. */
    ARRAY_SEARCH(low, n, i, fences[i] < wanted);
    uint32_t end = low;
    while (end < n && fences[end] == wanted)
        end++;
    *from = (low ? low - 1 : 0) * PART_FENCE;
    *to = end < n ? end * PART_FENCE : entries;
    return *to > *from;
}
