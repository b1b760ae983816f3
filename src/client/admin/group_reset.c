#include "client/admin/group_reset.h"

#include "base/minmax.h"
#include "client/client_int.h"
#include "client/message/pull.h"

#include <stdlib.h>

static int by_queue(const void *a, const void *b)
{
    return message_queue_order(&((const struct offset_move *)a)->queue, &((const struct offset_move *)b)->queue);
}

static const struct rmq_queue *find_queue(const struct rmq_queue *queues, size_t n, const struct message_queue *wanted)
{
    for (size_t i = 0; i < n; i++)
        if (queues[i].id == wanted->id && str_eq(queues[i].broker_name, wanted->broker_name))
            return &queues[i];
    return NULL;
}

/* Has no queues if the offsets cannot be read. Popped messages count in the lag until they are acknowledged, but the offset
 * that a reset moves has passed them, and they come again in any case. */
static struct rmq_progress progress_of(struct rmq_client *c, const struct rmq_reset *r)
{
    struct rmq_progress p;
    struct rmq_queue *queues;
    size_t n;
    if (rmq_group_progress(c, r->group, r->topic, &p, IGNORED) ||
        rmq_queues(c, r->topic, TOPIC_PERM_READ, &queues, &n, IGNORED))
        return (struct rmq_progress){0};
    for (size_t i = 0; i < p.count; i++) {
        struct rmq_queue_progress *at = &p.queues[i];
        const struct rmq_queue *q = at->lag.in_flight ? find_queue(queues, n, &at->queue) : NULL;
        int64_t committed;
        if (q && rmq_committed(c, r->group, q, &committed, IGNORED) == 0)
            at->consumer_offset = max_i64(at->consumer_offset, committed);
    }
    return p;
}

static int compare(struct rmq_client *c, const struct rmq_progress *before, const struct rmq_queue_offsets *after,
                   struct group_reset *out, struct err *err)
{
    *out = (struct group_reset){arena_alloc(&c->arena, (after->count + 1) * sizeof *out->moves), after->count,
                                before->count > 0};
    if (out->moves == NULL)
        return rmq_no_memory(err);
    for (size_t i = 0; i < after->count; i++)
        out->moves[i] = (struct offset_move){after->items[i].queue, -1, after->items[i].offset};
    qsort(out->moves, out->count, sizeof *out->moves, by_queue);
    for (size_t i = 0; i < before->count; i++) {
        const struct rmq_queue_progress *q = &before->queues[i];
        struct offset_move *m = bsearch(&(struct offset_move){q->queue}, out->moves, out->count, sizeof *m, by_queue);
        if (m == NULL || q->consumer_offset < 0)
            continue;
        m->from = q->consumer_offset;
        out->again += max_i64(m->from - m->to, 0);
        out->skipped += max_i64(m->to - m->from, 0);
    }
    return 0;
}

int rmq_reset_group(struct rmq_client *c, const struct rmq_reset *r, bool is_preview, struct group_reset *out,
                    struct err *err)
{
    const struct rmq_progress before = progress_of(c, r);
    struct rmq_queue_offsets after;
    if (rmq_reset_offsets(c, r, &after, err) || (is_preview && rmq_reset_targets(c, r, &after, err)))
        return -1;
    return compare(c, &before, &after, out, err);
}

static int move_queue(struct rmq_client *c, const struct rmq_reset *r, const struct rmq_queue *queues, size_t n,
                      const struct offset_move *m, struct err *err)
{
    const struct rmq_queue *q = find_queue(queues, n, &m->queue);
    if (q == NULL)
        return err_set(err, EHOSTDOWN, "topic %.*s has no readable queue %d on %.*s any more: make a new preview",
                       STR_ARG(r->topic), m->queue.id, STR_ARG(m->queue.broker_name));
    if (rmq_reset_queue(c, r, q, m->to, err) == 0)
        return 0;
    return err->code == ERR_RESP(CONSUMER_NOT_ONLINE) ? rmq_commit(c, r->group, q, m->to, err) : -1;
}

int rmq_skip_group_to(struct rmq_client *c, const struct rmq_reset *r, const struct rmq_queue_offsets *ends,
                      struct group_reset *out, struct err *err)
{
    const struct rmq_progress before = progress_of(c, r);
    struct rmq_queue *queues;
    size_t n;
    if (rmq_queues(c, r->topic, TOPIC_PERM_READ, &queues, &n, err) || compare(c, &before, ends, out, err))
        return -1;
    out->again = 0;
    for (struct offset_move *m = out->moves; m < out->moves + out->count; m++) {
        if (m->from >= m->to) /* the group may have read on meanwhile */
            m->to = m->from;
        else if (move_queue(c, r, queues, n, m, err))
            return -1;
    }
    return 0;
}
