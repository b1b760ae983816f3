#include "tier/topic_records.h"

#include "tier/tier_int.h"

#include <errno.h>

struct record_walk {
    struct tier *t;
    int64_t from, to; /* range of the log that is still to be read */
    older_record_fn *fn;
    void *arg;
    struct buf piece;
};

static int pass_piece(const struct record_walk *w, const uint8_t *bytes, size_t size, struct err *err)
{
    struct msg_view v;
    int r = 0;
    for (size_t at = 0; r == 0 && at < size; at += v.size) {
        if (msg_decode(bytes + at, size - at, &v) != MSG_OK)
            return w->fn(w->arg, NULL, NULL, err);
        if (v.m.physical_offset >= w->from && v.m.physical_offset < w->to)
            r = msg_crc_ok(&v) ? w->fn(w->arg, &v, bytes + at, err) : w->fn(w->arg, NULL, NULL, err);
    }
    return r;
}

static int read_queue(struct record_walk *w, const struct part *p, const struct part_queue *q, struct err *err)
{
    char name[FS_PATH_SIZE];
    int r = 0;
    tier_name(w->t, TIER_PARTS, p->name, name);
    for (uint32_t i = 0; r == 0 && i < q->n_marks; i++) {
        size_t size = part_piece_end(q, i) - q->marks[i].at;
        buf_clear(&w->piece);
        uint8_t *bytes = buf_extend(&w->piece, size);
        if (bytes == NULL)
            return err_set(err, ENOMEM, "out of memory for the messages in %s", p->name);
        r = bucket_get(w->t->bucket, name, q->marks[i].at, bytes, size, err) ? -1 : pass_piece(w, bytes, size, err);
    }
    return r;
}

int tier_each_record(void *tier, struct str topic, int64_t from, int64_t to, older_record_fn *fn, void *arg,
                     struct err *err)
{
    struct record_walk w = {tier, from, to, fn, arg};
    struct part *p;
    int r = 0;
    if (!atomic_load(&w.t->knows_all))
        return err_set(err, EAGAIN, "the broker does not know all messages in front of its commit log yet");
    while (r == 0 && w.from < to && (p = catalogue_next_log(w.t->catalogue, w.from)) != NULL) {
        for (uint32_t i = 0; r == 0 && p->from < to && i < p->footer.n_queues; i++)
            if (str_eq(p->footer.queues[i].topic, topic))
                r = read_queue(&w, p, &p->footer.queues[i], err);
        w.from = p->to;
        part_release(p);
    }
    buf_free(&w.piece);
    return r < 0 ? -1 : 0;
}
