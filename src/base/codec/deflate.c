/* Keeps a few compressors for later calls, as creating one allocates much memory. */
#include "base/codec/deflate.h"

#include <libdeflate.h>
#include <pthread.h>
#include <stdatomic.h>
#include <string.h>

#if CROCKET_ZSTD
#include <zstd.h>
#endif
#if CROCKET_LZ4
#include <lz4frame.h>
#endif

enum { KEPT = 4 };

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct kept_compressor {
    struct libdeflate_compressor *c;
    int level;
} kept[KEPT];

void deflate_after_fork(void)
{
    pthread_mutex_init(&lock, NULL);
    memset(kept, 0, sizeof kept);
}

static struct libdeflate_compressor *take_compressor(int level)
{
    struct libdeflate_compressor *c = NULL;
    pthread_mutex_lock(&lock);
    for (size_t i = 0; i < KEPT && c == NULL; i++)
        if (kept[i].c && kept[i].level == level) {
            c = kept[i].c;
            kept[i].c = NULL;
        }
    pthread_mutex_unlock(&lock);
    return c ? c : libdeflate_alloc_compressor(level);
}

static void give(struct libdeflate_compressor *c, int level)
{
    pthread_mutex_lock(&lock);
    for (size_t i = 0; i < KEPT && c; i++)
        if (kept[i].c == NULL) {
            kept[i] = (struct kept_compressor){c, level};
            c = NULL;
        }
    pthread_mutex_unlock(&lock);
    libdeflate_free_compressor(c);
}

/* Compress to `to`, which has room for the worst case. Return the compressed length, or 0 on failure. */

static size_t pack_zlib(int level, struct str bytes, void *to, size_t room)
{
    struct libdeflate_compressor *c = take_compressor(level);
    size_t n = c ? libdeflate_zlib_compress(c, bytes.ptr, bytes.len, to, room) : 0;
    give(c, level);
    return n;
}

static size_t bound_zlib(size_t len)
{
    return libdeflate_zlib_compress_bound(NULL, len);
}

#if CROCKET_ZSTD
static size_t pack_zstd(int level, struct str bytes, void *to, size_t room)
{
    enum { KEPT_BYTES = 2 << 20 }; /* high levels need far more for a large body */
    static _Atomic(ZSTD_CCtx *) spare;
    ZSTD_CCtx *c = atomic_exchange(&spare, NULL);
    if (c == NULL)
        c = ZSTD_createCCtx();
    if (c == NULL)
        return 0;
    size_t n = ZSTD_compressCCtx(c, to, room, bytes.ptr, bytes.len, level);
    if (ZSTD_sizeof_CCtx(c) <= KEPT_BYTES)
        c = atomic_exchange(&spare, c);
    ZSTD_freeCCtx(c);
    return ZSTD_isError(n) ? 0 : n;
}

static size_t bound_zstd(size_t len)
{
    return ZSTD_compressBound(len);
}
#endif

#if CROCKET_LZ4
static size_t pack_lz4(int level, struct str bytes, void *to, size_t room)
{
    const LZ4F_preferences_t how = {.compressionLevel = level};
    size_t n = LZ4F_compressFrame(to, room, bytes.ptr, bytes.len, &how);
    return LZ4F_isError(n) ? 0 : n;
}

static size_t bound_lz4(size_t len)
{
    return LZ4F_compressFrameBound(len, NULL);
}
#endif

struct way {
    size_t (*pack)(int level, struct str bytes, void *to, size_t room);
    size_t (*bound)(size_t len);
};

static const struct way formats[DEFLATE_FORMATS] = {
    [DEFLATE_ZLIB] = {pack_zlib, bound_zlib},
#if CROCKET_LZ4
    [DEFLATE_LZ4] = {pack_lz4, bound_lz4},
#endif
#if CROCKET_ZSTD
    [DEFLATE_ZSTD] = {pack_zstd, bound_zstd},
#endif
};

bool deflate_can(enum deflate_format format)
{
    return formats[format].pack != NULL;
}

static bool append(struct way way, int level, struct str bytes, struct buf *out)
{
    size_t before = out->len, room = way.bound(bytes.len);
    uint8_t *to = buf_extend(out, room);
    size_t n = to ? way.pack(level, bytes, to, room) : 0;
    out->len = before + n;
    return n > 0;
}

bool deflate_as(enum deflate_format format, int level, struct str bytes, struct buf *out)
{
    return deflate_can(format) && append(formats[format], level, bytes, out);
}

bool deflate_zlib(int level, struct str bytes, struct buf *out)
{
    return append((struct way){pack_zlib, bound_zlib}, level, bytes, out);
}
