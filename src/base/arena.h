/*
 * Bump allocator for memory that is freed together, such as that of one request or of a parsed document. arena_reset
 * keeps one block, so a steady stream of requests allocates nothing. Only arena_reset and arena_free free memory. Not
 * thread-safe.
 */
#ifndef CROCKET_BASE_ARENA_H
#define CROCKET_BASE_ARENA_H

#include "base/str.h"

struct arena_block;

struct arena {
    struct arena_block *block;
    size_t used;
    bool failed;
};

/* Returns whether every allocation since the last arena_reset or arena_free has succeeded. This tells "not found" and
 * "empty" from "out of memory" after calls that return their results in the arena. */
static inline bool arena_ok(const struct arena *a)
{
    return !a->failed;
}

/* Returns 16-byte aligned memory, not zeroed; NULL when out of memory. */
void *arena_alloc(struct arena *a, size_t size);
void *arena_calloc(struct arena *a, size_t size);    /* returns zeroed memory; NULL when out of memory */
struct str arena_str(struct arena *a, struct str s); /* copies s and adds a NUL; the null string stays null */
char *arena_strz(struct arena *a, struct str s);
char *arena_printf(struct arena *a, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* Joins the items, with `between` between them, and adds a NUL. Returns the null string when out of memory. */
struct str arena_join(struct arena *a, const char *between, const struct str *items, size_t n);
/* Splits the list at `sep`, leaving out empty items and white space around items. Returns the number of items, which
 * are views of the list. *items is NULL when out of memory. */
size_t arena_items(struct arena *a, struct str list, char sep, struct str **items);
void arena_reset(struct arena *a);
void arena_free(struct arena *a);

#endif
