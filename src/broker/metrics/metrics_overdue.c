/* Metrics of what groups hold beyond fileReservedTime. */
#include "broker/admin/backlogs.h"
#include "broker/metrics/metrics_int.h"

void metrics_overdue(struct metrics *m)
{
    size_t n;
    const struct overdue *all = backlogs_overdue(m->b, STR_NULL, &m->arena, &n);
    if (all == NULL)
        return;
    metric_begin(m, "crocket_consumer_overdue_bytes", METRIC_GAUGE,
                 "Estimated size of the messages older than fileReservedTime that the group has not read");
    for (size_t i = 0; i < n; i++)
        if (all[i].kind == OVERDUE_UNREAD)
            metric_put(m, all[i].bytes, {"consumer_group", all[i].group}, {"topic", all[i].topic});
    metric_begin(m, "crocket_dead_letters_overdue_bytes", METRIC_GAUGE,
                 "Estimated size of the dead letters older than fileReservedTime that have not been resent");
    for (size_t i = 0; i < n; i++)
        if (all[i].kind == OVERDUE_DEAD_LETTERS)
            metric_put(m, all[i].bytes, {"consumer_group", all[i].group});
}
