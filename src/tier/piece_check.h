/*
 * Which records of a piece (part.h) are intact. The header of a record may have no checksum, so it must agree with its
 * place: the footer gives topic, queue and the range of offsets, and the neighbours give the order.
 *
 * Thread-safe. The functions that take a tier may block.
 */
#ifndef CROCKET_TIER_PIECE_CHECK_H
#define CROCKET_TIER_PIECE_CHECK_H

#include "message/message.h"
#include "tier/part.h"

struct store;
struct tier;

/* A piece of a part. */
struct piece_id {
    struct str part; /* the name by which other replicas know it */
    const struct part_footer *footer;
    const struct part_queue *row;
    uint32_t number;
    const struct store *store; /* for store_crc_ok; NULL in tools that open none */
};

static inline uint32_t piece_begin(const struct piece_id *id)
{
    return id->row->marks[id->number].at;
}

static inline uint32_t piece_size(const struct piece_id *id)
{
    return part_piece_end(id->row, id->number) - piece_begin(id);
}

/* Iterator over the intact records of a piece. Set the first two members, and the others to zero. */
struct piece_cursor {
    const struct piece_id *id;
    const uint8_t *bytes;
    struct msg_view v; /* the current record */
    size_t at;         /* its position */
    size_t end;        /* the position behind it */
    int64_t next;      /* the queue offset behind it */
    bool damaged;      /* bytes were passed over */
};

bool piece_next(struct piece_cursor *c); /* false: there are no more */
bool piece_is_intact(const struct piece_id *id, const uint8_t *bytes);

/* Replaces the damaged records of a piece by those of other replicas, in memory. Returns 0 if it is intact now, -EILSEQ
 * if no replica has some of them, -EAGAIN while one that may have them is away, or -ENOMEM. */
int piece_restore(struct tier *t, const struct piece_id *id, uint8_t *bytes);
/* Puts a piece of a part of the catalogue into `out`, with what other replicas can restore. Returns -1 with err; not for
 * damage that no replica can repair. */
int piece_read(struct tier *t, const struct piece_id *id, struct buf *out, struct err *err);

#endif
