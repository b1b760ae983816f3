#include "tier/topic_records.h"

#include "tier/piece_check.h"
#include "tier/tier_int.h"

#include <errno.h>

struct record_walk {
    struct tier *t;
    int64_t from, to; /* range of the log that is still to be read */
    older_record_fn *fn;
    void *arg;
    struct buf piece;
};

static int pass_piece(const struct record_walk *w, const struct piece_id *id, struct err *err)
{
    struct piece_cursor c = {id, w->piece.data};
    int r = 0;
    for (bool more = true; r == 0 && more; c.damaged = false) {
        more = piece_next(&c);
        if (c.damaged)
            r = w->fn(w->arg, NULL, NULL, err);
        if (r == 0 && more && c.v.m.physical_offset >= w->from && c.v.m.physical_offset < w->to)
            r = w->fn(w->arg, &c.v, c.bytes + c.at, err);
    }
    return r;
}

static int read_queue(struct record_walk *w, const struct part *p, const struct part_queue *q, struct err *err)
{
    int r = 0;
    for (uint32_t i = 0; r == 0 && i < q->n_marks; i++) {
        const struct piece_id id = {str_from(p->name), &p->footer, q, i, w->t->store};
        r = piece_read(w->t, &id, &w->piece, err) ? -1 : pass_piece(w, &id, err);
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
