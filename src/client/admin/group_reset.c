#include "client/admin/group_reset.h"

#include "base/minmax.h"
#include "client/client_int.h"

#include <stdlib.h>

static int by_queue(const void *a, const void *b)
{
    return message_queue_order(&((const struct offset_move *)a)->queue, &((const struct offset_move *)b)->queue);
}

static void compare(const struct rmq_progress *before, struct group_reset *out)
{
    for (const struct rmq_queue_progress *q = before->queues; q < before->queues + before->count; q++) {
        struct offset_move *m = bsearch(&(struct offset_move){q->queue}, out->moves, out->count, sizeof *m, by_queue);
        if (m == NULL || q->consumer_offset < 0)
            continue;
        m->from = q->consumer_offset;
        out->again += max_i64(m->from - m->to, 0);
        out->skipped += max_i64(m->to - m->from, 0);
    }
}

int rmq_reset_group(struct rmq_client *c, const struct rmq_reset *r, bool is_preview, struct group_reset *out,
                    struct err *err)
{
    struct rmq_progress before;
    struct rmq_queue_offsets after;
    const bool knows_offsets = rmq_group_progress(c, r->group, r->topic, &before, IGNORED) == 0 && before.count;
    if (rmq_reset_offsets(c, r, &after, err) || (is_preview && rmq_reset_targets(c, r, &after, err)))
        return -1;
    *out = (struct group_reset){arena_alloc(&c->arena, (after.count + 1) * sizeof *out->moves), after.count,
                                knows_offsets};
    if (out->moves == NULL)
        return rmq_no_memory(err);
    for (size_t i = 0; i < after.count; i++)
        out->moves[i] = (struct offset_move){after.items[i].queue, -1, after.items[i].offset};
    qsort(out->moves, out->count, sizeof *out->moves, by_queue);
    if (knows_offsets)
        compare(&before, out);
    return 0;
}
