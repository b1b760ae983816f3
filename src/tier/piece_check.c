/* Checks the records of a piece against their places, and restores damaged ones from other replicas. */
#include "tier/piece_check.h"

#include "tier/part_build.h"
#include "tier/retained_int.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

/* ---- checking ---- */

static struct offset_span span_of_piece(const struct piece_id *id)
{
    const struct part_mark *mark = &id->row->marks[id->number];
    return (struct offset_span){mark->offset, id->number + 1 < id->row->n_marks ? mark[1].offset : id->row->next};
}

/* Finds the offsets of a record. False: they are not all in `room`. */
static bool lies_in(const struct msg_view *v, struct offset_span room, struct offset_span *own)
{
    *own = part_offsets_of(&v->m);
    return own->from >= room.from && own->to <= room.to;
}

static bool is_of_row(const struct piece_id *id, const struct msg *m)
{
    bool in_range = m->physical_offset >= id->footer->from && m->physical_offset < id->footer->to;
    return in_range && store_is_queued(m->sys_flag) && m->queue_id == id->row->id && str_eq(m->topic, id->row->topic);
}

static bool decode_at(const struct piece_cursor *c, size_t at, struct msg_view *v)
{
    return msg_decode(c->bytes + at, piece_size(c->id) - at, v) == MSG_OK;
}

/* Returns whether the current record is intact. Offsets may jump, since a part lacks what was damaged in the log. But
 * a record that jumps must not overtake its successor: that would hide the intact records in between. */
static bool fits(const struct piece_cursor *c, struct offset_span *own)
{
    struct offset_span room = span_of_piece(c->id), successor;
    struct msg_view behind;
    if (c->next > room.from)
        room.from = c->next;
    if (!is_of_row(c->id, &c->v.m) || !lies_in(&c->v, room, own))
        return false;
    if (!(c->id->store ? store_crc_ok(c->id->store, &c->v) : msg_crc_ok(&c->v)))
        return false;
    if (own->from == room.from)
        return true;
    bool has_successor = decode_at(c, c->at + c->v.size, &behind) && lies_in(&behind, room, &successor);
    return !has_successor || own->to <= successor.from;
}

bool piece_next(struct piece_cursor *c)
{
    struct offset_span own;
    bool in_step = true; /* a record is known to begin here; what a search finds may be a part of a body */
    for (c->at = c->end; c->at < piece_size(c->id);) {
        bool decoded = decode_at(c, c->at, &c->v);
        if (decoded && fits(c, &own)) {
            c->end = c->at + c->v.size;
            c->next = own.to;
            return true;
        }
        c->damaged = true;
        in_step = in_step && decoded;
        c->at += in_step ? c->v.size : 1;
    }
    return false;
}

bool piece_is_intact(const struct piece_id *id, const uint8_t *bytes)
{
    struct piece_cursor c = {id, bytes};
    while (piece_next(&c))
        continue;
    return !c.damaged;
}

/* ---- restoring ---- */

struct piece_merge {
    const struct piece_id *id;
    uint8_t *bytes;
};

/* Takes single records, because each replica may have other damage in the same piece. */
static bool merge_copy(void *arg, const uint8_t *copy)
{
    const struct piece_merge *m = arg;
    for (struct piece_cursor c = {m->id, copy}; piece_next(&c);)
        memcpy(m->bytes + c.at, copy + c.at, c.v.size);
    return piece_is_intact(m->id, m->bytes);
}

int piece_restore(struct tier *t, const struct piece_id *id, uint8_t *bytes)
{
    const struct retained *r = t->retained;
    if (r == NULL || r->other_copy == NULL)
        return -EILSEQ;
    struct piece_merge merge = {id, bytes};
    struct retained_range range = {id->part,   piece_begin(id), piece_size(id), malloc(piece_size(id)),
                                   merge_copy, &merge};
    if (range.copy == NULL)
        return -ENOMEM;
    enum read_verdict verdict = r->other_copy(r->copy_arg, &range);
    free(range.copy);
    return verdict == READ_FOUND ? 0 : read_must_wait(verdict) ? -EAGAIN : -EILSEQ;
}

int piece_read(struct tier *t, const struct piece_id *id, struct buf *out, struct err *err)
{
    char path[FS_PATH_SIZE], name[PART_NAME];
    snprintf(name, sizeof name, "%.*s", STR_ARG(id->part));
    tier_name(t, TIER_PARTS, name, path);
    buf_clear(out);
    uint8_t *bytes = buf_extend(out, piece_size(id));
    if (bytes && bucket_get(t->bucket, path, piece_begin(id), bytes, piece_size(id), err))
        return -1;
    int r = bytes == NULL ? -ENOMEM : piece_is_intact(id, bytes) ? 0 : piece_restore(t, id, bytes);
    if (r == -EAGAIN)
        return err_set(err, EAGAIN, "messages in %s are damaged, and a replica that may have them is away", name);
    return r == -ENOMEM ? err_set(err, ENOMEM, "out of memory for the messages in %s", name) : 0;
}
