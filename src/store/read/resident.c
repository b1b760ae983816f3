/* Tells whether a part of the log is in memory, so that it can be read without waiting for the disk. */
#include "os/clock.h"
#include "os/mapping.h"
#include "store/read/read_int.h"

enum {
    RECENT_MAX = 256 << 20, /* bytes; the newest part of the log, up to this size, is assumed to be in memory */
    /* The part of the log assumed to be in memory is also limited to 1/RECENT_SHARE of the machine's memory. */
    RECENT_SHARE = 16,
    CHUNK = 256 << 10, /* bytes of log checked with one call */
    /* How many ms a part of the log found in memory is assumed to stay there; can be up to twice as long. */
    KNOWN_MS = 100,
};

/* After a read has failed, a page that this process wrote may be out of memory and unreadable. So the kernel is asked
 * about everything written until then. */
static void note_faults(struct store *s)
{
    uint32_t changes = atomic_load_explicit(&mapping_changes, memory_order_relaxed);
    if (__builtin_expect(changes == atomic_load_explicit(&s->reads.faults_seen, memory_order_acquire), 1))
        return;
    int64_t from = atomic_load(&s->reads.resident_from), end = clog_max(s->log);
    while (from < end && !atomic_compare_exchange_weak(&s->reads.resident_from, &from, end))
        ;
    for (size_t i = 0; i < STORE_RESIDENT_SLOTS; i++)
        atomic_store_explicit(&s->reads.resident[i], 0, memory_order_relaxed);
    atomic_store_explicit(&s->reads.faults_seen, changes, memory_order_release);
}

bool store_is_recent(struct store *s, int64_t offset)
{
    note_faults(s);
    int64_t recent =
        s->reads.memory_bytes / RECENT_SHARE < RECENT_MAX ? s->reads.memory_bytes / RECENT_SHARE : RECENT_MAX;
    return offset >= atomic_load_explicit(&s->reads.resident_from, memory_order_relaxed) &&
           !store_is_reread(s, offset) && clog_max(s->log) - offset <= recent;
}

/* Returns whether [from, to) of the log is in memory. The range must not cross the end of a chunk. */
static bool chunk_is_resident(struct store *s, const struct log_segment *seg, int64_t from, int64_t to)
{
    int64_t chunk = from / CHUNK, begin = chunk * CHUNK, end = begin + CHUNK;
    uint64_t now = (uint64_t)(clock_mono_ms() / KNOWN_MS) & 0xffffff, key = (uint64_t)chunk << 24;
    _Atomic uint64_t *slot = &s->reads.resident[chunk % STORE_RESIDENT_SLOTS];
    uint64_t known = atomic_load_explicit(slot, memory_order_relaxed);
    if (known == (key | now) || known == (key | ((now - 1) & 0xffffff)))
        return true;
    if (begin < seg->base)
        begin = seg->base;
    if (end > seg->base + seg->size)
        end = seg->base + seg->size;
    if (!s->fs->map_resident(s->fs, seg->map, (size_t)(begin - seg->base), (size_t)(end - begin)))
        return s->fs->map_resident(s->fs, seg->map, (size_t)(from - seg->base), (size_t)(to - from));
    atomic_store_explicit(slot, key | now, memory_order_relaxed);
    return true;
}

bool store_is_resident(struct store *s, const struct log_segment *seg, int64_t at, size_t n)
{
    return store_is_recent(s, seg->base + at) || store_is_cached(s, seg, seg->base + at, seg->base + at + (int64_t)n);
}

bool store_is_cached(struct store *s, const struct log_segment *seg, int64_t from, int64_t to)
{
    while (from < to) {
        int64_t end = (from / CHUNK + 1) * CHUNK;
        if (end > to)
            end = to;
        if (!chunk_is_resident(s, seg, from, end))
            return false;
        from = end;
    }
    return true;
}
