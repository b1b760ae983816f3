/*
 * Format of a part: the messages of a range of the commit log as one object, grouped by queue.
 *
 *   records   as in the log, byte for byte; those of one queue one after the other, in the order of their offsets
 *   places    for each record 8 bytes, sorted: u32 log offset - from, u32 position in the object
 *   keys      for each key 8 bytes, sorted: u32 hash (store/index/index.h), u32 log offset - from
 *   light     only in retained parts with messages of light message queues: an index, itself in this format. Its
 *             "records" are 8 bytes, u32 position and u32 size of the real one. It lists each in its own queue, too
 *   footer    below
 *   tail      u32 size of the footer, u32 its CRC, 8 bytes "CrocketP"
 *
 * The footer, all numbers big-endian:
 *    0  u32  version, 1
 *    4  i64  from, 12 i64 to: range of the log
 *   20  u32  records, 24 u32 keys: number of entries in the two lists
 *   28  u32  size of all records, which is the position of the places; the keys follow them
 *   32  i64  store time of the first record in the range
 *   40  i64  log offset of the last record, 48 i64 its store time, 56 u32 its body CRC: identifies the log
 *   60  u32  number of queues, then for each of them:
 *       u8 length of the topic, the topic, i32 queue id, i64 offset of the first message, i64 offset behind the last
 *       one, u32 position, u32 size, u32 number of records, i64 store time of the last one, u32 number of marks, then
 *       for each mark: i64 queue offset, u32 position, i64 store time. The range between two marks is a piece, the unit
 *       that is fetched at once. The first mark is the first message
 *   then the fences: the first u32 of every PART_FENCE-th entry of the places and of the keys
 *
 * Ownership: part_footer_read copies what it needs; free it with part_footer_free. Thread-safe.
 */
#ifndef CROCKET_TIER_PART_H
#define CROCKET_TIER_PART_H

#include "base/buf.h"
#include "base/err.h"

enum {
    PART_TAIL = 16,
    PART_ENTRY = 8,         /* size of an entry in the two lists of a part, places and keys */
    PART_FENCE = 1024,      /* for searching, the footer has the first number of every PART_FENCE-th entry (a fence) */
    PART_PIECE = 4 << 20,   /* approximate size of a piece */
    PART_RECORDS = 2 << 20, /* limit of records in a part, which bounds the memory needed to write it */
    PART_FOOTER_MAX = 1 << 30,
};

struct part_mark {
    int64_t offset;
    uint32_t at;
    int64_t time;
};

struct part_queue {
    struct str topic;
    int32_t id;
    int64_t first, next; /* queue offset of the first message, and the one behind the last message */
    uint32_t at, size;   /* range of the queue's records in the object */
    uint32_t records;
    int64_t last_time;
    uint32_t n_marks;
    const struct part_mark *marks;
};

/* A record of the log. */
struct part_record {
    int64_t at, time; /* log offset and store time */
    uint32_t crc;     /* CRC of the body */
};

struct part_footer {
    int64_t from, to;
    uint32_t records, keys, bytes;
    int64_t first_time;
    struct part_record last;
    uint32_t n_queues;
    struct part_queue *queues;
    uint32_t *place_fences, *key_fences; /* for searching the lists of places and keys, see PART_FENCE */
    void *memory;                        /* allocated memory with the topics and marks of all queues */
};

static inline uint32_t part_fences(uint32_t entries)
{
    return (entries + PART_FENCE - 1) / PART_FENCE;
}

/* Returns the size of the footer, read from the tail of an object, or 0 if the bytes are not the tail of a part. */
uint32_t part_tail_read(const uint8_t tail[PART_TAIL]);
/* Reads footer and tail. Returns -1 with err if they are damaged. */
int part_footer_read(struct part_footer *f, struct str bytes, struct err *err);
void part_footer_free(struct part_footer *f);
void part_footer_write(struct buf *out, const struct part_footer *f); /* writes footer and tail */

/* Returns the store time by which these messages expire: the last one may have been stored by a clock that was behind. */
static inline int64_t part_queue_expiry_time(const struct part_queue *q)
{
    return q->marks[0].time > q->last_time ? q->marks[0].time : q->last_time;
}

static inline int64_t part_light_at(const struct part_footer *f)
{
    return f->bytes + ((int64_t)f->records + f->keys) * PART_ENTRY;
}

int part_row_order(const void *a, const void *b);
const struct part_queue *part_find_row(const struct part_footer *f,
                                       const struct part_queue *like); /* of the same queue */
/* Returns the number of the piece with the first message at or behind the offset; offset < q->next. */
uint32_t part_piece_of(const struct part_queue *q, int64_t offset);
static inline uint32_t part_piece_end(const struct part_queue *q, uint32_t piece)
{
    return piece + 1 < q->n_marks ? q->marks[piece + 1].at : q->at + q->size;
}

/* Searches the fences of a list (PART_FENCE). All entries whose first number is `wanted` are in the range [*from, *to)
 * of the list. Returns false if there are none. */
bool part_find_run(const uint32_t *fences, uint32_t entries, uint32_t wanted, uint32_t *from, uint32_t *to);

#endif
