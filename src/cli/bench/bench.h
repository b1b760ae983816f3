/*
 * The load generator: data and functions that all benchmarks (produce, consume, e2e, timer, disk) share. It works with
 * any RocketMQ server, and sends frames that are built in advance, from one or two threads, so that it needs much less
 * CPU time than the server. The data belongs to the main thread, and workers may use it until they are joined.
 */
#ifndef CROCKET_CLI_BENCH_BENCH_H
#define CROCKET_CLI_BENCH_BENCH_H

#include "base/conf/args.h"
#include "base/hist.h"
#include <pthread.h>
#include <stdatomic.h>
#include <sys/types.h>

enum {
    BENCH_MAX_BROKERS = 32,
    BENCH_MAX_THREADS = 16,
    BENCH_LATE_S = 3, /* send time-out of most clients */
};

struct bench_options {
    const char *namesrv;
    const char *broker; /* address to use instead of those in the topic's route; or NULL */
    const char *topic, *group;
    int64_t connections, inflight, size, batch, queues, threads;
    int64_t rate;  /* messages per second (open loop); 0: as fast as the server answers (closed loop) */
    int64_t count; /* number of messages; 0: until duration_ms is over */
    int64_t pull_batch, pull_bytes;
    int64_t duration_ms, warmup_ms;
    pid_t server_pid;       /* server whose CPU time is measured; 0: none */
    const char *properties; /* properties of each message, see send_frame_spec; or NULL */
    const char *sql;        /* SQL92 filter of consumers; or NULL */
    const char *dir;        /* directory on the disk to measure */
    int64_t delay_ms;       /* delay of the messages of "bench timer" */
    bool binary;            /* whether requests have binary headers */
    bool transaction;       /* sends half messages, and commits each one after its answer */
    bool orderly, pop, batch_ack;
    bool json; /* whether the result is printed as JSON */
};

/* Broker with queues of the benchmark's topic. */
struct bench_broker {
    char *name;
    char *address; /* address of the master */
    int read_queues, write_queues;
};
struct bench_route {
    struct bench_broker brokers[BENCH_MAX_BROKERS];
    size_t count;
};
/* Reads the route of the topic in the options. create: creates a missing topic; otherwise a missing topic is an
 * error. */
int bench_route_load(struct bench_route *r, const struct bench_options *o, bool create, struct err *err);
void bench_route_free(struct bench_route *r);
/* Returns how long the brokers of the route have held their append locks since they started. -1: one of them does not
 * say, as Java's brokers, or the user may not ask. */
int64_t bench_lock_ns(const struct bench_options *o, const struct bench_route *route);
struct rmq_client;
/* Sets *offset to the first offset of a queue or, if `max`, to its end offset. */
int bench_queue_offset(struct rmq_client *c, const struct bench_broker *b, const char *topic, int queue, bool max,
                       int64_t *offset, struct err *err);

/* Phases of a run. Workers wait until the phase is no longer BENCH_READY, then check it in each round of their loop. */
enum bench_phase { BENCH_READY, BENCH_WARMUP, BENCH_MEASURE, BENCH_STOP };

/* Counters of one worker. Aligned to avoid false sharing between workers. */
struct bench_counts {
    _Alignas(128) atomic_ullong messages, bytes, requests, errors;
    atomic_ullong matched; /* messages received; with a filter, `messages` also counts those that did not match */
    atomic_bool finished;  /* the worker has sent or read all its messages, or has failed */
};

struct bench_run {
    const struct bench_options *options;
    const struct bench_route *route;
    _Atomic enum bench_phase phase;
    _Atomic int64_t measure_from_ns; /* start of the measurement; set before `phase` becomes BENCH_MEASURE */
    struct bench_counts counts[BENCH_MAX_THREADS];
    pthread_mutex_t first_error_lock;
    char first_error[480]; /* first error: a refused request or a broken connection */
};

void bench_run_init(struct bench_run *run, const struct bench_options *o, const struct bench_route *route);
/* waits for the end of BENCH_READY; every worker calls this first */
void bench_wait_for_start(const struct bench_run *run);
void bench_note_error(struct bench_run *run, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

struct bench_result {
    const char *work;
    double seconds;
    uint64_t messages, matched, bytes, requests, errors;
    struct hist *latency;      /* latency in ns; NULL: not measured */
    const char *latency_means; /* what the latency covers, for example "send to answer" */
    struct hist *latency2;     /* latency of a second kind; NULL: not measured */
    const char *latency2_means;
    struct hist *refusals;     /* time from sends to their refusals; NULL: not measured */
    uint64_t late;             /* sends without an answer after BENCH_LATE_S; counted only with `refusals` */
    double server_cpu_seconds; /* CPU time of the server; negative: unknown */
    double own_cpu_seconds;
    bool asks_lock;      /* set by the caller: bench_watch measures lock_seconds */
    double lock_seconds; /* time for which the brokers held their append locks; 0: unknown */
};

/* Sleeps through warm-up and measurement while the workers run, then sets the seconds, counters and CPU times of the
 * result. */
void bench_watch(struct bench_run *run, unsigned workers, struct bench_result *result);
void bench_sleep_ms(int64_t ms);
double bench_process_cpu(pid_t pid); /* returns the CPU time that a process has used so far; negative: unknown */
void bench_print(const struct bench_options *o, const struct bench_run *run, const struct bench_result *r);

/* The functions below each run one benchmark and return the exit code. */
int bench_produce(const struct bench_options *o);
int bench_consume(const struct bench_options *o);
int bench_e2e(const struct bench_options *o);
int bench_timer(const struct bench_options *o);
int bench_disk(const struct bench_options *o);

/* ---- workers: the main thread creates and frees them; each runs on its own thread ---- */

/* Latencies in ns, from the send (open loop: from the time when it was due) to the answer. */
struct producer_times {
    struct hist stored, refused;
    uint64_t late; /* sends without an answer after BENCH_LATE_S */
};

/* A producing worker, which sends over its share of the connections. */
struct bench_producer;

/* Writes the time when a message was due into its body; may be NULL. */
typedef void (*producer_stamp_fn)(uint8_t *body, size_t size, int64_t intended_ns);
int producer_new(struct bench_producer **out, struct bench_run *run, unsigned index, unsigned workers,
                 producer_stamp_fn stamp, struct err *err);
void producer_run(void *producer); /* sends until the phase is BENCH_STOP and all requests in flight are answered */
const struct producer_times *producer_times(const struct bench_producer *p);
void producer_free(struct bench_producer *p); /* frees the producer; accepts NULL */

/* Consuming worker. Like the Java push consumer, it has one request in flight for each queue, and sends the next one as
 * soon as the answer arrives. */
struct consumer;

enum consumer_mode {
    CONSUME_TO_END, /* pulls from the first message to the last one stored when the run starts */
    CONSUME_LIVE,   /* new messages only, with long polling */
    /* The next two modes read from the first message to the last one stored when the run starts. */
    CONSUME_ORDERLY, /* locks queues, commits offsets with each pull, checks the order */
    CONSUME_POP,     /* pops messages; each one counts when its acknowledgement is answered */
};

/* Called for each message; now_ns: time of receipt. NULL: messages are only counted. */
typedef void (*consumer_message_fn)(void *arg, struct str body, int64_t now_ns);

int consumer_new(struct consumer **out, struct bench_run *run, unsigned index, unsigned workers,
                 enum consumer_mode mode, consumer_message_fn fn, void *arg, struct err *err);
void consumer_run(void *consumer); /* consumes until the phase is BENCH_STOP, or until all messages are read */
const struct hist *consumer_latency(const struct consumer *c); /* returns the latency of pulls that found messages */
void consumer_free(struct consumer *c);                        /* frees the consumer; accepts NULL */

#endif
