/*
 * Each change has a number, and an array maps numbers to items. An item that changes moves to the end, and its former
 * place stays empty. A deletion gets a place, too.
 *
 * The array would grow with each change. So while more than half of it is empty, each change also clears the two oldest
 * places: an item there moves to the end, a deletion is forgotten. That costs the same at any size, and readers see some
 * items again that have not changed. A reader that does not know a forgotten deletion has to begin from the start.
 *
 * The array consists of chunks, as a single one would have to be copied to grow.
 *
 * A replica that follows a master notes which of the master's numbers belong to which of its own. If it becomes master,
 * the former master and replicas that are at one of these numbers continue there, without a copy of everything.
 */
#include "broker/saved/change_order.h"

#include "os/host.h"
#include <stdlib.h>

enum {
    CHUNK = 1024,
    SPARE = 4096, /* small tables have this many empty places and deletions more than items */
    CLEARED = 2,  /* places cleared by each change */
    COPIES = 1 << 15,
    TWINS = 256, /* moments that are kept: some seconds, even if administrators change very much */
};

struct deletion {
    struct change_mark mark;
    size_t len;
    char name[];
};

void change_order_init(struct change_order *o)
{
    *o = (struct change_order){.first = 1, .next = 1, .known = 1};
    host_random(&o->life, sizeof o->life);
}

static struct change_mark **place(const struct change_order *o, uint64_t number)
{
    return &o->chunks[number / CHUNK - o->first / CHUNK][number % CHUNK];
}

void change_order_free(struct change_order *o)
{
    for (uint64_t n = o->first; n < o->next; n++) {
        struct change_mark *m = *place(o, n);
        if (m && m->is_deletion)
            free(m);
    }
    for (size_t i = 0; i < o->chunk_count; i++)
        free(o->chunks[i]);
    free(o->chunks);
    free(o->twins);
    o->twins = NULL;
    o->chunks = NULL;
    o->chunk_count = 0;
}

/* Makes sure that the next number has a place. Returns false if out of memory. */
static bool make_room(struct change_order *o)
{
    if (o->next / CHUNK - o->first / CHUNK < o->chunk_count)
        return true;
    if (o->chunk_count == o->chunk_cap) {
        size_t cap = o->chunk_cap ? 2 * o->chunk_cap : 4;
        struct change_mark ***more = realloc(o->chunks, cap * sizeof *more);
        if (more == NULL)
            return false;
        o->chunks = more;
        o->chunk_cap = cap;
    }
    struct change_mark **chunk = malloc(CHUNK * sizeof *chunk);
    if (chunk)
        o->chunks[o->chunk_count++] = chunk;
    return chunk != NULL;
}

/* Gives an item or a deletion the last place. */
static bool append(struct change_order *o, struct change_mark *m)
{
    if (!make_room(o))
        return false;
    if (m->number)
        *place(o, m->number) = NULL;
    m->number = o->next;
    *place(o, o->next++) = m;
    return true;
}

/* Removes the oldest place. */
static void drop_first(struct change_order *o)
{
    if (++o->first % CHUNK)
        return;
    free(o->chunks[0]);
    memmove(o->chunks, o->chunks + 1, --o->chunk_count * sizeof *o->chunks);
}

static void shorten(struct change_order *o)
{
    for (int i = 0; i < CLEARED && o->next - o->first > 2 * o->items + SPARE; i++) {
        struct change_mark *m = *place(o, o->first);
        if (m && m->is_deletion) {
            o->known = o->first + 1;
            free(m);
        } else if (m && !append(o, m)) {
            return;
        }
        drop_first(o);
    }
}

bool change_order_add(struct change_order *o, struct change_mark *item)
{
    bool is_new = item->number == 0;
    if (!append(o, item))
        return false;
    o->items += is_new;
    shorten(o);
    return true;
}

void change_order_remove(struct change_order *o, struct change_mark *item)
{
    if (item->number == 0)
        return;
    *place(o, item->number) = NULL;
    item->number = 0;
    o->items--;
}

void change_order_delete(struct change_order *o, struct change_mark *item, struct str name)
{
    struct deletion *d = malloc(sizeof *d + name.len);
    if (d) {
        d->mark = (struct change_mark){.is_deletion = true};
        d->len = name.len;
        memcpy(d->name, name.ptr, name.len);
    }
    if (item)
        change_order_remove(o, item);
    if (d && append(o, &d->mark)) {
        shorten(o);
        return;
    }
    free(d);
    o->life++; /* out of memory: all readers have to begin from the start */
}

struct change_mark *change_order_next(const struct change_order *o, uint64_t *at, size_t *looks)
{
    struct change_mark *m = NULL;
    *at = *at < o->first ? o->first : *at;
    for (; m == NULL && *at < o->next && *looks; ++*at, --*looks)
        m = *place(o, *at);
    return m;
}

struct str change_deleted(const struct change_mark *m)
{
    const struct deletion *d = (const struct deletion *)(const void *)m;
    return m->is_deletion ? str_make(d->name, d->len) : STR_NULL;
}

void change_order_begin_copy(struct change_order *o)
{
    o->copy = (uint16_t)(o->copy % (COPIES - 1) + 1);
}

void change_order_copied(const struct change_order *o, struct change_mark *item)
{
    item->copy = o->copy & (COPIES - 1);
}

bool change_order_lacks(const struct change_order *o, const struct change_mark *item)
{
    return !item->is_deletion && item->copy != o->copy;
}

void change_order_follow(struct change_order *o, const struct change_place *theirs, uint64_t own)
{
    const struct change_twin *last = o->twin_count ? &o->twins[(o->twin_count - 1) % TWINS] : NULL;
    bool known = last && last->theirs.life == theirs->life && last->theirs.next == theirs->next;
    if (o->twins == NULL)
        o->twins = calloc(TWINS, sizeof *o->twins);
    if (o->twins && !known)
        o->twins[o->twin_count++ % TWINS] = (struct change_twin){*theirs, own};
    o->followed = o->next;
}

bool change_order_strayed(const struct change_order *o)
{
    return o->followed && o->followed != o->next;
}

bool change_order_translate(const struct change_order *o, struct change_place *at)
{
    for (size_t i = o->twin_count; i > 0 && i + TWINS > o->twin_count; i--) {
        const struct change_twin *t = &o->twins[(i - 1) % TWINS];
        if (t->theirs.life == at->life && t->theirs.next == at->next) {
            *at = (struct change_place){o->life, t->own};
            return true;
        }
    }
    return false;
}
