/*
 * Compression in the formats of Java's clients: zlib streams, ZSTD and LZ4 frames. The caller owns the output buffer.
 * Thread-safe.
 */
#ifndef CROCKET_BASE_DEFLATE_H
#define CROCKET_BASE_DEFLATE_H

#include "base/buf.h"

enum deflate_format { DEFLATE_ZLIB, DEFLATE_LZ4, DEFLATE_ZSTD, DEFLATE_FORMATS };

/* Returns whether this program was built with the library of that format. */
bool deflate_can(enum deflate_format format);
/* Resets the lock and the kept compressors in a forked child, as a thread of the parent may have held the lock. */
void deflate_after_fork(void);
/* Appends the compressed bytes. level: from 1 (fast) to 12 (small). Returns false when out of memory, or if the format
 * was not built in. */
bool deflate_as(enum deflate_format format, int level, struct str bytes, struct buf *out);
/* Compresses as deflate_as does, but only to zlib. Programs that need no other format are half a megabyte smaller with
 * it. */
bool deflate_zlib(int level, struct str bytes, struct buf *out);

#endif
