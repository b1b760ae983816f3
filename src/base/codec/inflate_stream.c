/* ZSTD and LZ4, as Java's clients write them: streams that may lack the size of their content. */
#include "base/codec/inflate.h"

enum { FIRST_TIMES = 4, FIRST_MORE = 4096, STATED_MAX = 1 << 20 };

/* Doubles the room in out. Returns false, with the reason in *why, when out of memory or at the limit `max`. */
__attribute__((unused)) static bool more_room(struct buf *out, struct str packed, size_t max, enum inflate_result *why)
{
    size_t more = out->len ? out->len : packed.len * FIRST_TIMES + FIRST_MORE;
    more = more < max - out->len ? more : max - out->len;
    *why = more ? INFLATE_NO_MEMORY : INFLATE_TOO_LARGE;
    return more && buf_reserve(out, more);
}

#if CROCKET_ZSTD
#include <zstd.h>

static enum inflate_result unpack_zstd(ZSTD_DStream *d, struct str packed, size_t max, struct buf *out)
{
    ZSTD_inBuffer in = {packed.ptr, packed.len, 0};
    enum inflate_result why;
    /* With room for all of it, zstd needs no window of its own, and copies nothing. The size is only the sender's claim. */
    const unsigned long long stated = ZSTD_getFrameContentSize(packed.ptr, packed.len);
    if (stated <= max && stated <= STATED_MAX && !buf_reserve(out, (size_t)stated))
        return INFLATE_NO_MEMORY;
    while (more_room(out, packed, max, &why)) {
        ZSTD_outBuffer to = {out->data + out->len, out->cap - out->len, 0};
        to.size = to.size < max - out->len ? to.size : max - out->len;
        size_t left = ZSTD_decompressStream(d, &to, &in);
        out->len += to.pos;
        if (left == 0 && in.pos == in.size)
            return INFLATE_OK;
        if (ZSTD_isError(left) || (in.pos == in.size && to.pos < to.size))
            return INFLATE_DAMAGED;
    }
    return why;
}

enum inflate_result inflate_zstd(struct str packed, size_t max, struct buf *out)
{
    buf_clear(out);
    ZSTD_DStream *d = ZSTD_createDStream();
    enum inflate_result r = d ? unpack_zstd(d, packed, max, out) : INFLATE_NO_MEMORY;
    ZSTD_freeDStream(d);
    if (r != INFLATE_OK)
        buf_clear(out);
    return r;
}
#else
enum inflate_result inflate_zstd(struct str packed, size_t max, struct buf *out)
{
    buf_clear(out);
    return INFLATE_NOT_BUILT;
}
#endif

#if CROCKET_LZ4
#include <lz4frame.h>

static enum inflate_result unpack_lz4(LZ4F_dctx *d, struct str packed, size_t max, struct buf *out)
{
    enum inflate_result why;
    while (more_room(out, packed, max, &why)) {
        size_t made = out->cap - out->len, taken = packed.len;
        made = made < max - out->len ? made : max - out->len;
        size_t room = made, left = LZ4F_decompress(d, out->data + out->len, &made, packed.ptr, &taken, NULL);
        out->len += made;
        packed = str_skip(packed, taken);
        if (left == 0 && packed.len == 0)
            return INFLATE_OK;
        if (LZ4F_isError(left) || (packed.len == 0 && made < room))
            return INFLATE_DAMAGED;
    }
    return why;
}

enum inflate_result inflate_lz4(struct str packed, size_t max, struct buf *out)
{
    LZ4F_dctx *d = NULL;
    buf_clear(out);
    enum inflate_result r = LZ4F_isError(LZ4F_createDecompressionContext(&d, LZ4F_VERSION))
                                ? INFLATE_NO_MEMORY
                                : unpack_lz4(d, packed, max, out);
    LZ4F_freeDecompressionContext(d);
    if (r != INFLATE_OK)
        buf_clear(out);
    return r;
}
#else
enum inflate_result inflate_lz4(struct str packed, size_t max, struct buf *out)
{
    buf_clear(out);
    return INFLATE_NOT_BUILT;
}
#endif
