/*
 * Linear probing: a search begins at the slot that the hash selects, and ends at the first empty one. At most three
 * quarters of the slots are used, and a deletion moves entries back into the gap, so that searches stay short. If
 * memory runs out, map_put leaves all entries unchanged.
 *
 * A full map gets a table of twice the size. Moving a million entries at once would hold up an event loop for a tenth
 * of a second, so a large map grows in steps: each new entry moves those of the next STEP slots. They are moved in the
 * order of the old table, and a step ends behind an empty slot. So the entries that belong to the slots before that
 * place are all in the new table, and the others all in the old one: a search looks at one table only.
 */
#include "base/map.h"

#include "base/pages.h"

#include <stdlib.h>

enum {
    LARGE = 8192, /* number of slots from which on a table is moved in steps, and its memory comes from pages.h */
    STEP = 16,
    RETURNED = 2048, /* number of slots after which the memory of moved entries is returned */
};

struct map_rest {
    struct map_slot *slots;
    size_t cap;
    size_t first; /* slot at which the moving began; the one before it was empty */
    size_t moved; /* number of slots that were moved */
};

static uint64_t hash_of(struct str key)
{
    uint64_t h = str_hash(key);
    return h ? h : 1;
}

/* ---- one table ---- */

static struct map_slot *slots_new(size_t cap)
{
    return cap < LARGE ? calloc(cap, sizeof(struct map_slot)) : pages_new(cap * sizeof(struct map_slot));
}

static void slots_free(struct map_slot *slots, size_t cap)
{
    if (cap < LARGE)
        free(slots);
    else
        pages_free(slots, cap * sizeof *slots);
}

static void put_slot(struct map_slot *slots, size_t cap, struct map_slot slot)
{
    size_t i = slot.hash & (cap - 1);
    while (slots[i].hash)
        i = (i + 1) & (cap - 1);
    slots[i] = slot;
}

static void empty_slot(struct map_slot *slots, size_t cap, size_t hole)
{
    size_t mask = cap - 1;
    for (size_t i = (hole + 1) & mask; slots[i].hash; i = (i + 1) & mask) {
        size_t home = slots[i].hash & mask;
        if (((i - home) & mask) >= ((i - hole) & mask)) {
            slots[hole] = slots[i];
            hole = i;
        }
    }
    slots[hole].hash = 0;
}

/* ---- growing ---- */

/* Returns whether an entry with this hash belongs in the old table. */
static bool is_left(const struct map_rest *old, uint64_t hash)
{
    return ((hash - old->first) & (old->cap - 1)) >= old->moved;
}

static void end_growth(struct map *m)
{
    slots_free(m->old->slots, m->old->cap);
    free(m->old);
    m->old = NULL;
}

/* Moves the entries of at least n slots, up to the next empty one. */
static void move_some(struct map *m, size_t n)
{
    struct map_rest *old = m->old;
    size_t mask = old->cap - 1;
    for (bool was_empty = false; n > 0 || !was_empty; n -= n > 0) {
        struct map_slot *s = &old->slots[(old->first + old->moved++) & mask];
        was_empty = s->hash == 0;
        if (!was_empty) {
            put_slot(m->slots, m->cap, *s);
            s->hash = 0;
        }
        size_t end = old->first + old->moved;
        if (end % RETURNED == 0 && end >= old->first + RETURNED && end <= old->cap)
            pages_drop(&old->slots[end - RETURNED], RETURNED * sizeof *s);
        if (was_empty && old->moved >= old->cap) {
            end_growth(m);
            return;
        }
    }
}

static bool begin_growth(struct map *m, struct map_slot *bigger)
{
    struct map_rest *old = malloc(sizeof *old);
    if (old == NULL)
        return false;
    *old = (struct map_rest){m->slots, m->cap, 1, 0};
    while (old->slots[old->first - 1].hash)
        old->first++;
    m->old = old;
    m->slots = bigger;
    m->cap *= 2;
    return true;
}

static bool make_room(struct map *m)
{
    size_t cap = m->cap ? m->cap * 2 : 16;
    struct map_slot *bigger = slots_new(cap);
    if (bigger == NULL)
        return false;
    if (m->cap >= LARGE) {
        if (begin_growth(m, bigger))
            return true;
        slots_free(bigger, cap);
        return false;
    }
    for (size_t i = 0; i < m->cap; i++)
        if (m->slots[i].hash)
            put_slot(bigger, cap, m->slots[i]);
    slots_free(m->slots, m->cap);
    m->slots = bigger;
    m->cap = cap;
    return true;
}

/* ---- entries ---- */

/* Selects the table in which an entry with this hash is, or belongs. */
static struct map_slot *table_of(const struct map *m, uint64_t hash, size_t *cap)
{
    bool left = m->old && is_left(m->old, hash);
    *cap = left ? m->old->cap : m->cap;
    return left ? m->old->slots : m->slots;
}

static struct map_slot *find_slot(const struct map *m, uint64_t hash, struct str key)
{
    size_t cap;
    struct map_slot *slots = table_of(m, hash, &cap);
    if (cap == 0)
        return NULL;
    for (size_t i = hash & (cap - 1);; i = (i + 1) & (cap - 1)) {
        struct map_slot *s = &slots[i];
        if (s->hash == 0)
            return NULL;
        if (s->hash == hash && str_eq(s->key, key))
            return s;
    }
}

void *map_get(const struct map *m, struct str key)
{
    struct map_slot *s = m->cap ? find_slot(m, hash_of(key), key) : NULL;
    return s ? s->value : NULL;
}

bool map_put(struct map *m, struct str key, void *value, void **old)
{
    uint64_t hash = hash_of(key);
    struct map_slot *s = find_slot(m, hash, key);
    if (old)
        *old = s ? s->value : NULL;
    if (s) {
        s->value = value;
        return true;
    }
    if (m->old)
        move_some(m, STEP);
    else if ((m->count + 1) * 4 > m->cap * 3 && !make_room(m))
        return false;
    char *copy = str_dupz(key);
    if (copy == NULL)
        return false;
    size_t cap;
    struct map_slot *slots = table_of(m, hash, &cap);
    put_slot(slots, cap, (struct map_slot){hash, str_make(copy, key.len), value});
    m->count++;
    return true;
}

static void free_key(struct map_slot *s)
{
    free((void *)(uintptr_t)s->key.ptr);
}

void *map_del(struct map *m, struct str key)
{
    uint64_t hash = hash_of(key);
    struct map_slot *s = find_slot(m, hash, key);
    if (s == NULL)
        return NULL;
    void *value = s->value;
    size_t cap;
    struct map_slot *slots = table_of(m, hash, &cap);
    free_key(s);
    empty_slot(slots, cap, (size_t)(s - slots));
    m->count--;
    return value;
}

void map_clear(struct map *m, void (*free_value)(void *))
{
    for (struct map_slot *s = NULL; (s = map_next(m, s));) {
        free_key(s);
        if (free_value)
            free_value(s->value);
        s->hash = 0;
    }
    if (m->old)
        end_growth(m);
    m->count = 0;
}

void map_free(struct map *m, void (*free_value)(void *))
{
    map_clear(m, free_value);
    slots_free(m->slots, m->cap);
    *m = (struct map){0};
}

static struct map_slot *next_used(struct map_slot *slots, size_t cap, size_t i)
{
    for (; i < cap; i++)
        if (slots[i].hash)
            return &slots[i];
    return NULL;
}

struct map_slot *map_next(const struct map *m, struct map_slot *after)
{
    const struct map_rest *old = m->old;
    bool in_old = old && after && after >= old->slots && after < old->slots + old->cap;
    struct map_slot *s = NULL;
    if (!in_old)
        s = next_used(m->slots, m->cap, after ? (size_t)(after - m->slots) + 1 : 0);
    if (s || old == NULL)
        return s;
    return next_used(old->slots, old->cap, in_old ? (size_t)(after - old->slots) + 1 : 0);
}

static int by_key(const void *a, const void *b)
{
    return str_cmp(((const struct map_slot *)a)->key, ((const struct map_slot *)b)->key);
}

struct map_slot *map_sorted(const struct map *m)
{
    struct map_slot *all = m->count ? malloc(m->count * sizeof *all) : NULL;
    if (all == NULL)
        return NULL;
    size_t n = 0;
    for (struct map_slot *s = NULL; (s = map_next(m, s));)
        all[n++] = *s;
    qsort(all, n, sizeof *all, by_key);
    return all;
}
