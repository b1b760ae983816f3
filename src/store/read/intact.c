/*
 * Checks records that come from the disk again, once for all groups that read them. A record whose CRC is right gets a
 * mark, which ends when the store reads that part of the log from the disk once more. Other readers, such as a backup,
 * can do that unnoticed, so marks also expire after some seconds. A mark only saves the checksums: the record is still
 * decoded each time.
 *
 * The marks are a direct-mapped table. Each word stands for PIECE bytes of the log, and is complete in itself, so there
 * is no lock. It has a bit for each STEP bytes in which a record can begin, the second of its first mark, and which of
 * the pieces that share the word is meant. A lost mark only costs another check.
 */
#include <stdlib.h>

#include "os/clock.h"
#include "store/read/read_int.h"

enum {
    PIECE = 2048,
    STEP = 86,
    WORDS = 1 << 18, /* 2 MiB for 512 MiB of log */
    MARK_BITS = 24,
    TIME_BITS = 22,
    TIME_MASK = (1 << TIME_BITS) - 1,
    MARK_S = 5,
    LONG_RECORD = 2 * PIECE,
    MARGIN = (64 << 10) + LONG_RECORD, /* the largest page, and a record with one mark that ends in it */
};
_Static_assert((int)STEP <= (int)MSG_FIXED_V4 && (PIECE - 1) / STEP < MARK_BITS, "each record has a bit of its own");

/* Where a record's mark is, and what it would be now. */
struct intact_mark {
    _Atomic uint64_t *word; /* NULL: there is no table */
    uint64_t old;           /* the word's value */
    uint64_t bit, piece, now_s;
};

static struct intact_mark find_mark(struct store *s, int64_t offset, int64_t now_ms)
{
    _Atomic uint64_t *table = atomic_load_explicit(&s->reads.intact, memory_order_acquire);
    uint64_t piece = (uint64_t)offset / PIECE;
    if (table == NULL)
        return (struct intact_mark){0};
    return (struct intact_mark){.word = &table[piece % WORDS],
                                .old = atomic_load(&table[piece % WORDS]),
                                .bit = UINT64_C(1) << (uint64_t)offset % PIECE / STEP,
                                .piece = piece / WORDS << (MARK_BITS + TIME_BITS),
                                .now_s = (uint64_t)now_ms / 1000 & TIME_MASK};
}

/* Returns whether the word's marks are those of the record's piece, and have not expired. */
static bool is_current(const struct intact_mark *m)
{
    bool same_piece = (m->old ^ m->piece) >> (MARK_BITS + TIME_BITS) == 0;
    return same_piece && ((m->now_s - (m->old >> MARK_BITS)) & TIME_MASK) < MARK_S;
}

/* Does nothing if the word has changed since find_mark, so that removed marks do not come back. */
static void set_mark(struct intact_mark *m)
{
    uint64_t before = is_current(m) ? m->old : m->piece | m->now_s << MARK_BITS;
    if (m->word)
        atomic_compare_exchange_strong(m->word, &m->old, before | m->bit);
}

/* A long record has a second mark at its end, since its last page can be read from the disk with the next record. */
static int find_marks(struct store *s, const struct msg_view *v, int64_t now_ms, struct intact_mark out[2])
{
    out[0] = find_mark(s, v->m.physical_offset, now_ms);
    if (v->size <= LONG_RECORD)
        return 1;
    out[1] = find_mark(s, v->m.physical_offset + v->size - STEP, now_ms);
    return 2;
}

static bool is_marked(const struct intact_mark *m)
{
    return is_current(m) && (m->old & m->bit);
}

void store_note_intact(struct store *s, const struct msg_view *v)
{
    struct intact_mark marks[2];
    for (int n = find_marks(s, v, clock_mono_ms(), marks); n-- > 0;)
        set_mark(&marks[n]);
}

static bool decode(const uint8_t *record, size_t size, int64_t offset, struct msg_view *v)
{
    return msg_decode(record, size, v) == MSG_OK && v->m.physical_offset == offset;
}

static bool check_once(struct store *s, const struct msg_view *v, int64_t now_ms)
{
    struct intact_mark marks[2];
    int n = find_marks(s, v, now_ms, marks);
    if (is_marked(&marks[0]) && is_marked(&marks[n - 1]))
        return true;
    if (!store_record_intact(s, v))
        return false;
    while (n-- > 0)
        set_mark(&marks[n]);
    return true;
}

bool store_decode_intact(struct store *s, const uint8_t *record, size_t size, int64_t offset, struct msg_view *v)
{
    return decode(record, size, offset, v) && (!store_is_reread(s, offset) || check_once(s, v, clock_mono_ms()));
}

bool store_range_intact(struct store *s, const struct store_range *g)
{
    struct msg_view v;
    int64_t offset = g->segment->base + g->offset;
    if (!store_is_reread(s, offset))
        return true;
    int64_t now_ms = clock_mono_ms();
    for (uint32_t at = 0; at < g->len && store_is_reread(s, offset + at); at += v.size)
        if (!decode(g->map + at, g->len - at, offset + at, &v) || !check_once(s, &v, now_ms))
            return false;
    return true;
}

/* Returns NULL when out of memory: then records are checked each time. */
static _Atomic uint64_t *need_table(struct store *s)
{
    _Atomic uint64_t *table = atomic_load(&s->reads.intact), *fresh = table ? NULL : calloc(WORDS, sizeof *table);
    if (fresh && atomic_compare_exchange_strong(&s->reads.intact, &table, fresh))
        return fresh;
    free(fresh);
    return table;
}

void store_note_reread(struct store *s, int64_t from, int64_t to)
{
    _Atomic uint64_t *table = need_table(s);
    int64_t begin = from > MARGIN ? from - MARGIN : 0;
    for (int64_t piece = begin / PIECE; table && piece <= to / PIECE; piece++)
        if (atomic_load_explicit(&table[piece % WORDS], memory_order_relaxed))
            atomic_store(&table[piece % WORDS], 0);
    for (int64_t old = atomic_load(&s->reads.reread_end);
         old < to && !atomic_compare_exchange_weak(&s->reads.reread_end, &old, to);)
        continue;
}
