#include "base/utf8.h"

size_t utf8_decode(struct str s, uint32_t *cp)
{
    static const uint32_t least[] = {0, 0, 0x80, 0x800, 0x10000};
    const unsigned char *p = (const unsigned char *)s.ptr;
    size_t n = p[0] < 0x80 ? 1 : p[0] < 0xC2 ? 0 : p[0] < 0xE0 ? 2 : p[0] < 0xF0 ? 3 : p[0] < 0xF5 ? 4 : 0;
    if (n == 0 || n > s.len)
        return 0;
    uint32_t v = n == 1 ? p[0] : p[0] & (0x7Fu >> n);
    for (size_t i = 1; i < n; i++) {
        if ((p[i] & 0xC0) != 0x80)
            return 0;
        v = v << 6 | (p[i] & 0x3Fu);
    }
    *cp = v;
    return v >= least[n] && v <= 0x10FFFF && (v < 0xD800 || v > 0xDFFF) ? n : 0;
}

/* Returns how many bytes at the beginning are ASCII, in steps of eight. */
static size_t ascii_words(struct str s)
{
    size_t i = 0;
    for (uint64_t word; s.len - i >= sizeof word; i += sizeof word) {
        memcpy(&word, s.ptr + i, sizeof word);
        if (word & 0x8080808080808080u)
            break;
    }
    return i;
}

ptrdiff_t str_not_utf8(struct str s)
{
    uint32_t cp;
    for (size_t i = ascii_words(s), n; i < s.len; i += n)
        if ((n = (unsigned char)s.ptr[i] < 0x80 ? 1 : utf8_decode(str_skip(s, i), &cp)) == 0)
            return (ptrdiff_t)i;
    return -1;
}

size_t utf8_repair(char *to, struct str s)
{
    size_t len = 0;
    while (s.len) {
        ptrdiff_t at = str_not_utf8(s);
        size_t valid = at < 0 ? s.len : (size_t)at;
        struct str piece = valid ? str_make(s.ptr, valid) : STR_LIT(UTF8_REPLACEMENT);
        if (to)
            memcpy(to + len, piece.ptr, piece.len);
        len += piece.len;
        s = str_skip(s, valid ? valid : 1);
    }
    return len;
}

void utf8_add_valid(struct buf *out, struct str s)
{
    uint8_t *to = s.len ? buf_extend(out, utf8_repair(NULL, s)) : NULL;
    if (to)
        utf8_repair((char *)to, s);
}
