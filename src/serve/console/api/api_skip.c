/* Makes the message that blocks a queue a dead letter. */
#include "client/admin/offset.h"
#include "serve/console/api/api.h"

#include <errno.h>

int api_skip(struct api *a)
{
    struct str group = api_given(a, "group"), id = api_given(a, "id");
    struct rmq_progress p;
    bool skipped = true;
    if (str_is_null(group) || str_is_null(id))
        return -1;
    int incomplete = rmq_group_lag(a->client, group, STR_NULL, &p, &a->err);
    for (const struct rmq_queue_progress *q = p.queues; q < p.queues + p.count; q++) {
        if (q->blocker.ms == 0 || !str_eq(q->blocker.id, id) || q->blocker.offset != json_i64(a->given, "offset", -1))
            continue;
        if (!api_is_preview(a) && rmq_skip(a->client, group, q, &skipped, &a->err))
            return -1;
        if (!skipped)
            return err_set(&a->err, ENOENT, "nothing was skipped: the group has got past the message meanwhile");
        api_changes_begin(a);
        api_change(a, q->queue.broker_name, "deadLetter", STR_NULL, id, NULL);
        api_change(a, q->queue.broker_name, "offset", api_text(a, q->blocker.offset),
                   api_text(a, q->blocker.offset + 1), NULL);
        api_changes_end(a);
        api_concerned(a, &group, 1);
        return 0;
    }
    return incomplete
               ? -1
               : err_set(&a->err, ENOENT, "nothing was skipped: message %.*s does not block group %.*s at this offset",
                         STR_ARG(id), STR_ARG(group));
}
