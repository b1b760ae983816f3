#include "base/str.h"

#include <ctype.h>
#include <limits.h>
#include <stdlib.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

bool str_ieq(struct str a, struct str b)
{
    if (a.len != b.len)
        return false;
    for (size_t i = 0; i < a.len; i++)
        if (tolower((unsigned char)a.ptr[i]) != tolower((unsigned char)b.ptr[i]))
            return false;
    return true;
}

struct str str_trim(struct str s)
{
    while (s.len > 0 && isspace((unsigned char)s.ptr[0])) {
        s.ptr++;
        s.len--;
    }
    while (s.len > 0 && isspace((unsigned char)s.ptr[s.len - 1]))
        s.len--;
    return s;
}

static int hex_digit(char c)
{
    if (c >= '0' && c <= '9')
        return c - '0';
    c |= 0x20;
    return c >= 'a' && c <= 'f' ? c - 'a' + 10 : -1;
}

bool str_unhex(struct str s, uint8_t *out)
{
    for (size_t i = 0; i + 1 < s.len; i += 2) {
        int high = hex_digit(s.ptr[i]), low = hex_digit(s.ptr[i + 1]);
        if (high < 0 || low < 0)
            return false;
        out[i / 2] = (uint8_t)(high << 4 | low);
    }
    return s.len % 2 == 0;
}

bool str_blank(struct str s)
{
    return str_trim(s).len == 0;
}

static bool any_to_i64(struct str s, int64_t *out)
{
    size_t i = 0;
    bool negative = false;
    if (s.len > 0 && (s.ptr[0] == '-' || s.ptr[0] == '+')) {
        negative = s.ptr[0] == '-';
        i = 1;
    }
    if (i == s.len)
        return false;
    uint64_t limit = negative ? (uint64_t)INT64_MAX + 1 : (uint64_t)INT64_MAX;
    uint64_t v = 0;
    for (; i < s.len; i++) {
        unsigned digit = (unsigned char)s.ptr[i] - (unsigned)'0';
        if (digit > 9 || v > (limit - digit) / 10)
            return false;
        v = v * 10 + digit;
    }
    *out = negative ? (int64_t)(0 - v) : (int64_t)v;
    return true;
}

/* Most numbers have no sign, and 18 digits cannot overflow. */
static inline bool to_i64(struct str s, int64_t *out)
{
    int64_t v = 0;
    if (s.len == 0 || s.len > 18)
        return any_to_i64(s, out);
    for (size_t i = 0; i < s.len; i++) {
        unsigned digit = (unsigned char)s.ptr[i] - (unsigned)'0';
        if (digit > 9)
            return any_to_i64(s, out);
        v = v * 10 + digit;
    }
    *out = v;
    return true;
}

bool str_to_i64(struct str s, int64_t *out)
{
    return to_i64(s, out);
}

bool str_to_i32(struct str s, int32_t *out)
{
    int64_t v;
    if (!to_i64(s, &v) || v < INT32_MIN || v > INT32_MAX)
        return false;
    *out = (int32_t)v;
    return true;
}

int str_cmp(struct str a, struct str b)
{
    size_t n = a.len < b.len ? a.len : b.len;
    int c = n ? memcmp(a.ptr, b.ptr, n) : 0;
    if (c != 0)
        return c;
    return a.len < b.len ? -1 : a.len > b.len;
}

bool str_among(const struct str *all, size_t n, struct str s)
{
    for (size_t i = 0; i < n; i++)
        if (str_eq(all[i], s))
            return true;
    return false;
}

int str_order(const void *a, const void *b)
{
    return str_cmp(*(const struct str *)a, *(const struct str *)b);
}

int i64_order(const void *a, const void *b)
{
    int64_t x = *(const int64_t *)a, y = *(const int64_t *)b;
    return (x > y) - (x < y);
}

ptrdiff_t str_find(struct str s, struct str sub)
{
    if (sub.len == 0)
        return 0;
    if (s.len < sub.len)
        return -1;
    const char *at = memmem(s.ptr, s.len, sub.ptr, sub.len);
    return at ? at - s.ptr : -1;
}

char *str_put_utf8(char *out, uint32_t cp)
{
    if (cp < 0x80) {
        *out++ = (char)cp;
    } else if (cp < 0x800) {
        *out++ = (char)(0xC0 | cp >> 6);
        *out++ = (char)(0x80 | (cp & 0x3F));
    } else if (cp < 0x10000) {
        *out++ = (char)(0xE0 | cp >> 12);
        *out++ = (char)(0x80 | (cp >> 6 & 0x3F));
        *out++ = (char)(0x80 | (cp & 0x3F));
    } else {
        *out++ = (char)(0xF0 | cp >> 18);
        *out++ = (char)(0x80 | (cp >> 12 & 0x3F));
        *out++ = (char)(0x80 | (cp >> 6 & 0x3F));
        *out++ = (char)(0x80 | (cp & 0x3F));
    }
    return out;
}

struct str str_word(struct str *rest)
{
    size_t n = 0;
    *rest = str_trim(*rest);
    while (n < rest->len && !isspace((unsigned char)rest->ptr[n]))
        n++;
    if (n == 0)
        return STR_NULL;
    struct str word = str_make(rest->ptr, n);
    *rest = str_skip(*rest, n);
    return word;
}

bool str_split(struct str *rest, char sep, struct str *piece)
{
    if (rest->ptr == NULL)
        return false;
    const char *at = rest->len ? memchr(rest->ptr, sep, rest->len) : NULL;
    if (at == NULL) {
        *piece = *rest;
        *rest = STR_NULL;
        return true;
    }
    *piece = str_make(rest->ptr, (size_t)(at - rest->ptr));
    *rest = str_make(at + 1, rest->len - piece->len - 1);
    return true;
}

bool str_item(struct str *rest, char sep, struct str *item)
{
    while (str_split(rest, sep, item)) {
        *item = str_trim(*item);
        if (item->len)
            return true;
    }
    return false;
}

bool str_has_item(struct str list, char sep, struct str item)
{
    struct str one;
    while (str_item(&list, sep, &one))
        if (str_eq(one, item))
            return true;
    return false;
}

size_t str_item_count(struct str list, char sep)
{
    size_t count = 0;
    for (struct str one; str_item(&list, sep, &one);)
        count++;
    return count;
}

struct str str_item_in_turn(struct str list, char sep, size_t turn)
{
    struct str one = STR_NULL;
    size_t count = str_item_count(list, sep);
    for (size_t i = 0; count && i <= turn % count; i++)
        str_item(&list, sep, &one);
    return one;
}

struct str str_put(char **at, struct str s)
{
    struct str copy = str_is_null(s) ? s : str_make(*at, s.len);
    if (s.len)
        memcpy(*at, s.ptr, s.len);
    *at += s.len;
    return copy;
}

struct str str_pair(char *out, size_t size, struct str a, char between, struct str b)
{
    char *at = out;
    if (a.len + b.len + 1 > size)
        return STR_NULL;
    str_put(&at, a);
    *at++ = between;
    str_put(&at, b);
    return str_make(out, (size_t)(at - out));
}

char *str_dupz(struct str s)
{
    char *z = malloc(s.len + 1);
    if (z == NULL)
        return NULL;
    if (s.len)
        memcpy(z, s.ptr, s.len);
    z[s.len] = '\0';
    return z;
}

uint64_t str_hash(struct str s)
{
    return XXH3_64bits(s.ptr ? s.ptr : "", s.len);
}

void str_hash128(struct str s, uint64_t seed, uint64_t out[2])
{
    XXH128_hash_t h = XXH3_128bits_withSeed(s.ptr ? s.ptr : "", s.len, seed);
    out[0] = h.low64;
    out[1] = h.high64;
}

static size_t count_digits(uint64_t u)
{
    size_t n = 1;
    for (; u >= 10000; u /= 10000)
        n += 4;
    return n + (u >= 10) + (u >= 100) + (u >= 1000);
}

size_t fmt_i64(char *out, int64_t v)
{
    static const char pairs[] = "00010203040506070809101112131415161718192021222324252627282930313233343536373839"
                                "40414243444546474849505152535455565758596061626364656667686970717273747576777879"
                                "8081828384858687888990919293949596979899";
    uint64_t u = v < 0 ? 0 - (uint64_t)v : (uint64_t)v;
    size_t len = (v < 0) + count_digits(u);
    char *at = out + len;
    for (; u >= 100; u /= 100)
        memcpy(at -= 2, pairs + u % 100 * 2, 2);
    if (u >= 10)
        memcpy(at - 2, pairs + u * 2, 2);
    else
        at[-1] = (char)('0' + u);
    if (v < 0)
        out[0] = '-';
    return len;
}
