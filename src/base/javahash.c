#include "base/javahash.h"

#include <endian.h>

/* Hashes eight ASCII characters at once, the first one in the lowest byte: first pairs, then fours. No sum overflows
 * into its neighbour. */
static uint32_t hash_ascii_8(uint32_t h, uint64_t eight)
{
    const uint64_t bytes = UINT64_C(0x00FF00FF00FF00FF), pairs = UINT64_C(0x0000FFFF0000FFFF);
    uint64_t twos = (eight & bytes) * 31 + (eight >> 8 & bytes);
    uint64_t fours = (twos & pairs) * 961 + (twos >> 16 & pairs);
    return h * 2487512833u + (uint32_t)fours * 923521u + (uint32_t)(fours >> 32);
}

/* Continues a hash with a text of any characters. */
__attribute__((noinline)) static int32_t hash_utf8(uint32_t h, struct str s)
{
    for (size_t i = 0; i < s.len;) {
        unsigned char c = (unsigned char)s.ptr[i];
        if (c < 0x80) {
            h = 31 * h + c;
            i++;
            continue;
        }
        /* A malformed sequence hashes as U+FFFD, the character Java's decoder puts in its place. */
        int more = c >= 0xF0 && c < 0xF8 ? 3 : c >= 0xE0 && c < 0xF0 ? 2 : c >= 0xC0 && c < 0xE0 ? 1 : -1;
        uint32_t cp = more == 3 ? c & 7u : more == 2 ? c & 15u : c & 31u;
        bool good = more > 0 && i + (size_t)more < s.len;
        for (int k = 1; good && k <= more; k++) {
            unsigned char d = (unsigned char)s.ptr[i + (size_t)k];
            good = (d & 0xC0) == 0x80;
            cp = cp << 6 | (d & 0x3Fu);
        }
        if (!good) {
            h = 31 * h + 0xFFFD;
            i++;
            continue;
        }
        i += (size_t)more + 1;
        if (cp >= 0x10000) {
            h = 31 * h + (0xD800 + ((cp - 0x10000) >> 10));
            h = 31 * h + (0xDC00 + ((cp - 0x10000) & 0x3FF));
        } else {
            h = 31 * h + cp;
        }
    }
    return (int32_t)h;
}

int32_t java_hash_more(int32_t start, struct str s)
{
    uint32_t h = (uint32_t)start;
    size_t i = 0;
    for (uint64_t eight; s.len - i >= sizeof eight; i += sizeof eight) {
        memcpy(&eight, s.ptr + i, sizeof eight);
        if (eight & UINT64_C(0x8080808080808080))
            break;
        h = hash_ascii_8(h, le64toh(eight));
    }
    for (; i < s.len && (unsigned char)s.ptr[i] < 0x80; i++)
        h = 31 * h + (unsigned char)s.ptr[i];
    return i == s.len ? (int32_t)h : hash_utf8(h, str_skip(s, i));
}

int32_t java_hash(struct str s)
{
    return java_hash_more(0, s);
}

int32_t java_consistent_hash(int64_t input, int32_t buckets)
{
    uint64_t state = (uint64_t)input;
    int32_t candidate = 0;
    for (;;) {
        state = 2862933555777941757u * state + 1;
        double random = ((double)(int32_t)(state >> 33) + 1) / 0x1.0p31;
        double next = (candidate + 1) / random;
        if (next >= buckets)
            return candidate;
        candidate = (int32_t)next;
    }
}
