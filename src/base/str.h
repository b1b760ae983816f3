/*
 * String views: a pointer and a length, not NUL-terminated. A view does not own its memory and is valid only as long as
 * that memory. Thread-safe.
 */
#ifndef CROCKET_BASE_STR_H
#define CROCKET_BASE_STR_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

struct str {
    const char *ptr;
    size_t len;
};

#define STR_LIT(s) ((struct str){(s), sizeof(s) - 1})
#define STR_NULL   ((struct str){NULL, 0})
/* Arguments for the printf format "%.*s". */
#define STR_ARG(s) (int)(s).len, (s).ptr ? (s).ptr : ""

static inline struct str str_make(const void *ptr, size_t len)
{
    return (struct str){(const char *)ptr, len};
}

static inline struct str str_from(const char *z)
{
    return (struct str){z, z ? strlen(z) : 0};
}

static inline bool str_eq(struct str a, struct str b)
{
    return a.len == b.len && (a.len == 0 || memcmp(a.ptr, b.ptr, a.len) == 0);
}

static inline bool str_eqz(struct str a, const char *z)
{
    return str_eq(a, str_from(z));
}

static inline bool str_starts(struct str s, struct str prefix)
{
    return s.len >= prefix.len && (prefix.len == 0 || memcmp(s.ptr, prefix.ptr, prefix.len) == 0);
}

static inline bool str_ends(struct str s, struct str end)
{
    return s.len >= end.len && (end.len == 0 || memcmp(s.ptr + s.len - end.len, end.ptr, end.len) == 0);
}

/* Returns whether the string is absent, as a missing header field is; an empty string is not null. */
static inline bool str_is_null(struct str s)
{
    return s.ptr == NULL;
}

static inline struct str str_skip(struct str s, size_t n)
{
    return n >= s.len ? (struct str){s.ptr + s.len, 0} : (struct str){s.ptr + n, s.len - n};
}

static inline bool char_is_digit(char c)
{
    return c >= '0' && c <= '9';
}

bool str_ieq(struct str a, struct str b);    /* compares without regard to ASCII case */
struct str str_trim(struct str s);           /* returns s without leading and trailing ASCII white space */
bool str_to_i64(struct str s, int64_t *out); /* returns false unless the whole text is a decimal int64 */
bool str_to_i32(struct str s, int32_t *out);
/* Decodes pairs of hex digits, upper or lower case. Returns false if s has anything else. */
bool str_unhex(struct str s, uint8_t *out);
bool str_blank(struct str s); /* returns whether s is null, empty or only white space */
bool str_among(const struct str *all, size_t n, struct str s);
int str_cmp(struct str a, struct str b); /* compares bytes; a prefix comes before the longer string */
/* Compare two items for qsort: str_order by the struct str with which they begin, i64_order by the int64_t. */
int str_order(const void *a, const void *b);
int i64_order(const void *a, const void *b);
ptrdiff_t str_find(struct str s, struct str sub); /* returns the index of the first occurrence, or -1 */
/* Returns the index of the first byte that is not UTF-8, or -1. Defined in utf8.c. */
ptrdiff_t str_not_utf8(struct str s);
/* writes a code point as UTF-8, up to 4 bytes; returns the end of what it wrote */
char *str_put_utf8(char *out, uint32_t cp);
/* Takes the next piece from the front of *rest, up to sep (not included). Returns false when nothing is left. Empty
 * pieces are returned. */
bool str_split(struct str *rest, char sep, struct str *piece);
/* Takes the next item from the front of a list that people write: white space around items is removed, and empty items
 * are skipped. */
bool str_item(struct str *rest, char sep, struct str *item);
bool str_has_item(struct str list, char sep, struct str item);
size_t str_item_count(struct str list, char sep);
/* The first item follows the last, so any turn has one. Returns the null string for a list without items. */
struct str str_item_in_turn(struct str list, char sep, size_t turn);
/* Takes the next word from the front of *rest; white space separates words. Returns the null string after the last
 * word. */
struct str str_word(struct str *rest);
/* Copies s to *at and moves *at past the copy. Returns the copy; a null string stays null. */
struct str str_put(char **at, struct str s);
/* Writes a, the character `between` and b to out, such as "a@b". Returns the null string if out is too small. */
struct str str_pair(char *out, size_t size, struct str a, char between, struct str b);
char *str_dupz(struct str s); /* copies s to malloc'd memory and adds a NUL; returns NULL when out of memory */
uint64_t str_hash(struct str s);
void str_hash128(struct str s, uint64_t seed, uint64_t out[2]);

/* Writes v as decimal text, returns its length (at most 20). No NUL. */
size_t fmt_i64(char *out, int64_t v);

#endif
