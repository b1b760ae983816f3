/* How long the event loops are busy with one round, during which all other connections wait, and the log lines that
 * were dropped so that they need not wait. */
#include "broker/metrics/metrics_int.h"
#include "net/rounds.h"
#include "os/log_queue.h"

void metrics_loops(struct metrics *m)
{
    struct metric_buckets all = {0}, one;
    metric_begin(m, "crocket_log_dropped_lines_total", METRIC_COUNTER,
                 "Log lines of this process that were dropped because its output was not read in time");
    m->to->value(m->to->arg, NULL, 0, (double)log_queue_dropped());
    for (unsigned i = 0; i < m->b->pool->count; i++) {
        metric_buckets_of(net_loop_rounds(m->b->pool->loops[i]), 1e6, &one);
        for (int k = 0; k <= one.limits_n; k++)
            one.counts[k] += all.counts[k];
        one.count += all.count;
        one.sum += all.sum;
        all = one;
    }
    if (all.limits_n == 0)
        return;
    metric_begin(m, "crocket_loop_round_seconds", METRIC_HISTOGRAM,
                 "Processor time of one round of an event loop; other clients of the loop wait meanwhile");
    m->to->histogram(m->to->arg, NULL, 0, &all);
}
