/*
 * Runs the benchmarks with only producers or only consumers:
 *
 * produce  closed loop (every connection keeps --inflight requests in flight) or open loop (--rate: requests are sent
 *          at fixed times, whether or not earlier ones were answered, and the latency counts from these times)
 * consume  reads all messages of a topic as fast as possible: by pulls, in order, or by pops
 */
#include "cli/bench/bench.h"
#include "cli/cmd.h"
#include "os/thread.h"

static struct flow {
    struct bench_run run;
    struct bench_route route;
    struct hist latency, refusals;
    struct thread threads[BENCH_MAX_THREADS];
    /* workers of "bench produce"; those of "bench consume" are in the next member */
    struct bench_producer *producers[BENCH_MAX_THREADS];
    struct consumer *consumers[BENCH_MAX_THREADS];
} f;

static void take_times(const struct producer_times *t, struct bench_result *r)
{
    hist_add(&f.latency, &t->stored);
    hist_add(&f.refusals, &t->refused);
    r->late += t->late;
}

/* Runs the benchmark "produce" or "consume" and returns the exit code. */
static int run(const struct bench_options *o, bool produces, struct bench_result *r)
{
    const enum consumer_mode mode = o->pop ? CONSUME_POP : o->orderly ? CONSUME_ORDERLY : CONSUME_TO_END;
    struct bench_options options = *o;
    struct err err;
    memset(&f, 0, sizeof f);
    unsigned n = (unsigned)(o->threads < o->connections ? o->threads : o->connections);
    if (bench_route_load(&f.route, o, produces, &err))
        return cmd_fail(&err);
    if (!produces) {
        options.warmup_ms = 0; /* no warm-up: messages read during it would be missing afterwards */
        options.count = (o->count + n - 1) / n;
    }
    bench_run_init(&f.run, &options, &f.route);
    r->latency = &f.latency;
    int rc = 0;
    for (unsigned i = 0; rc == 0 && i < n; i++)
        rc = produces ? producer_new(&f.producers[i], &f.run, i, n, NULL, &err)
                      : consumer_new(&f.consumers[i], &f.run, i, n, mode, NULL, NULL, &err);
    for (unsigned i = 0; rc == 0 && i < n; i++)
        rc = produces ? thread_start(&f.threads[i], "produce", producer_run, f.producers[i])
                      : thread_start(&f.threads[i], "consume", consumer_run, f.consumers[i]);
    if (rc == 0)
        bench_watch(&f.run, n, r);
    atomic_store(&f.run.phase, BENCH_STOP);
    for (unsigned i = 0; i < n; i++) {
        thread_join(&f.threads[i]);
        if (rc == 0 && produces)
            take_times(producer_times(f.producers[i]), r);
        else if (rc == 0)
            hist_add(&f.latency, consumer_latency(f.consumers[i]));
        producer_free(f.producers[i]);
        consumer_free(f.consumers[i]);
    }
    if (rc == 0)
        bench_print(&options, &f.run, r);
    else
        cmd_fail(&err);
    bench_route_free(&f.route);
    return rc || r->errors || r->messages == 0;
}

int bench_produce(const struct bench_options *o)
{
    struct bench_result result = {.work = "produce",
                                  .latency_means = o->rate ? "intended send to answer" : "send to answer",
                                  .refusals = &f.refusals,
                                  .asks_lock = true};
    return run(o, true, &result);
}

int bench_consume(const struct bench_options *o)
{
    struct bench_result result = {.work = "consume", .latency_means = "request to its messages"};
    int rc = run(o, false, &result);
    if (result.seconds > 0 && result.messages == 0 && result.errors == 0)
        cmd_failf("none received: topic %s has no messages%s", o->topic, o->pop ? " left for this group" : "");
    return rc;
}
