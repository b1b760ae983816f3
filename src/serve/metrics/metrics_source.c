/*
 * A thread holds the lock while it reads metrics, so metrics_source_close waits for it. All metrics pass through a sink
 * that adds the common labels: those of metricsLabel, and cluster, node_id and node_type. Metrics with the names of
 * apache/rocketmq-exporter get only those of metricsLabel; beside those of other brokers also `broker`, if they have no
 * label with the broker.
 */
#include "serve/metrics/metrics_source.h"

#include "base/arena.h"
#include "broker/broker.h"
#include "os/clock.h"
#include "os/thread.h"
#include "serve/backend/forward.h"
#include "wire/grpc/messages.h"
#include "wire/latency.h"
#include "wire/remoting/codes.h"

#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum { COMMON_MAX = 32, LABELS_MAX = COMMON_MAX + 16 };

struct metrics_source {
    pthread_rwlock_t lock; /* held for reading while the broker is in use */
    struct broker *broker; /* the open broker; NULL: none */
    struct latencies *latencies;
    atomic_bool closing;
    /* In a process without a broker: how to read the metrics of its role, for example a controller. `read` is NULL if
     * there are none. */
    const struct broker_conf *conf;
    const char *node_type;
    void (*read)(void *arg, const struct metric_sink *to);
    void *arg;
};

/* ---- labels that all metrics have ---- */

/* A sink that adds the common labels and forwards to another sink. */
struct labelled {
    const struct metric_sink *to;
    struct metric_label common[COMMON_MAX];
    size_t n;
    const char *broker; /* value of the label `broker` for series that do not name the broker; NULL: none */
};

static void add_common(struct labelled *l, const char *name, struct str value)
{
    if (name && l->n < COMMON_MAX)
        l->common[l->n++] = (struct metric_label){name, value};
}

/* Adds the labels of metricsLabel, "zone:a,team:b". */
static void add_own(struct labelled *l, const char *list, struct arena *a)
{
    struct str rest = str_from(list), one, name;
    while (str_split(&rest, ',', &one))
        if (str_split(&one, ':', &name) && !str_is_null(one) && !str_blank(name))
            add_common(l, arena_strz(a, str_trim(name)), str_trim(one));
}

static bool names_broker(const struct metric_label *labels, size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (strcmp(labels[i].name, "broker") == 0 || strcmp(labels[i].name, "brokerIP") == 0)
            return true;
    return false;
}

static size_t join(const struct labelled *l, const struct metric_label *labels, size_t n,
                   struct metric_label all[LABELS_MAX])
{
    n = n < LABELS_MAX - l->n ? n : LABELS_MAX - l->n;
    memcpy(all, l->common, l->n * sizeof *all);
    if (n)
        memcpy(all + l->n, labels, n * sizeof *all);
    n += l->n;
    if (l->broker && n < LABELS_MAX && !names_broker(all, n))
        all[n++] = (struct metric_label){"broker", str_from(l->broker)};
    return n;
}

static void begin_metric(void *arg, const char *name, enum metric_type type, const char *help)
{
    const struct metric_sink *to = ((const struct labelled *)arg)->to;
    to->begin(to->arg, name, type, help);
}

static void value(void *arg, const struct metric_label *labels, size_t n, double number)
{
    const struct labelled *l = arg;
    struct metric_label all[LABELS_MAX];
    n = join(l, labels, n, all);
    l->to->value(l->to->arg, all, n, number);
}

static void histogram(void *arg, const struct metric_label *labels, size_t n, const struct metric_buckets *b)
{
    const struct labelled *l = arg;
    struct metric_label all[LABELS_MAX];
    n = join(l, labels, n, all);
    l->to->histogram(l->to->arg, all, n, b);
}

/* ---- latency of requests ---- */

/* Writes both SEND_MESSAGE and SendMessage as send_message. */
static void lower(char *to, size_t room, const char *from)
{
    size_t n = 0;
    for (const char *c = from; *c && n + 2 < room; c++) {
        bool is_upper = *c >= 'A' && *c <= 'Z';
        if (is_upper && c > from && c[-1] >= 'a' && c[-1] <= 'z')
            to[n++] = '_';
        to[n++] = (char)(is_upper ? *c - 'A' + 'a' : *c);
    }
    to[n] = '\0';
}

/* Returns RocketMQ's name of a response code. */
static const char *answer_name(int32_t code)
{
    static const struct {
        int32_t code;
        const char *name;
    } others[] = {{RESP_SUCCESS, "SUCCESS"},
                  {RESP_PULL_NOT_FOUND, "PULL_NOT_FOUND"},
                  {RESP_PULL_RETRY_IMMEDIATELY, "PULL_RETRY_IMMEDIATELY"},
                  {RESP_PULL_OFFSET_MOVED, "PULL_OFFSET_MOVED"}};
    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++)
        if (others[i].code == code)
            return others[i].name;
    return refusal_name(refusal_of_code(code));
}

/* The outcomes that alerts and dashboards select by have the same name in both protocols. */
static const char *status_name(int32_t code)
{
    static const struct {
        int32_t status, response;
    } same[] = {{PB_OK, RESP_SUCCESS},
                {PB_MESSAGE_NOT_FOUND, RESP_PULL_NOT_FOUND},
                {PB_TOO_MANY_REQUESTS, RESP_SYSTEM_BUSY},
                {PB_UNAUTHORIZED, RESP_NO_PERMISSION}};
    for (size_t i = 0; i < sizeof same / sizeof same[0]; i++)
        if (same[i].status == code)
            return answer_name(same[i].response);
    return code > PB_OK ? pb_code_name(code).ptr : "GRPC_ERROR";
}

static void put_latency(const struct metric_sink *to, const struct latency *l)
{
    char request[64], answer[64];
    struct metric_buckets b = {.limits_n = LATENCY_BUCKETS - 1, .sum = (double)l->sum_ms};
    lower(request, sizeof request, l->key.request);
    lower(answer, sizeof answer, l->key.is_grpc ? status_name(l->key.answer) : answer_name(l->key.answer));
    const struct metric_label labels[] = {
        {"is_long_polling", l->key.held ? STR_LIT("true") : STR_LIT("false")},
        {"protocol_type", str_from(l->key.is_grpc   ? "grpc"
                                   : l->key.is_http ? "http"
                                                    : "remoting")},
        {"request_code", str_from(request)},
        {"response_code", str_from(answer)},
        {"result", l->key.oneway ? STR_LIT("oneway") : STR_LIT("success")},
    };
    for (int i = 0; i < LATENCY_BUCKETS; i++) {
        b.count += b.counts[i] = l->counts[i];
        if (i < LATENCY_BUCKETS - 1)
            b.limits[i] = latency_limits_ms[i];
    }
    to->histogram(to->arg, labels, sizeof labels / sizeof labels[0], &b);
}

static void put_latencies(struct latencies *latencies, const struct metric_sink *to)
{
    struct arena a = {0};
    size_t n;
    const struct latency *all = latencies_read(latencies, &a, &n);
    to->begin(to->arg, "rocketmq_rpc_latency_milliseconds", METRIC_HISTOGRAM, "How long requests took");
    for (size_t i = 0; all && i < n; i++)
        put_latency(to, &all[i]);
    arena_free(&a);
}

/* ---- reading all metrics ---- */

static void read_part(const struct metrics_source *s, size_t part, const struct metrics_reading *r,
                      const struct metric_sink *to)
{
    const struct broker_conf *conf = broker_configuration(s->broker);
    bool of_exporter = part > BROKER_METRICS;
    struct arena a = {0};
    struct labelled l = {.to = to};
    const struct metric_sink with_labels = {begin_metric, value, histogram, &l};
    if (conf->metricsExporterNames == (of_exporter ? METRIC_NAMES_BROKER : METRIC_NAMES_EXPORTER))
        return;
    add_own(&l, conf->metricsLabel, &a);
    if (of_exporter) {
        l.broker = r->once ? conf->brokerName : NULL;
        exporter_metrics(s->broker, part - BROKER_METRICS - 1, r, &with_labels);
    } else {
        add_common(&l, "cluster", str_from(conf->brokerClusterName));
        add_common(&l, "node_id", str_from(conf->brokerName));
        add_common(&l, "node_type", STR_LIT("broker"));
        if (part < BROKER_METRICS)
            broker_metrics(s->broker, part, r, &with_labels);
        else
            put_latencies(s->latencies, &with_labels);
    }
    arena_free(&a);
}

static void read_role(const struct metrics_source *s, const struct metric_sink *to)
{
    char host[HOST_NAME_MAX + 1] = "";
    struct arena a = {0};
    struct labelled l = {.to = to};
    gethostname(host, sizeof host - 1);
    add_own(&l, s->conf->metricsLabel, &a);
    add_common(&l, "cluster", str_from(s->conf->brokerClusterName));
    add_common(&l, "node_id", str_from(host));
    add_common(&l, "node_type", str_from(s->node_type));
    s->read(s->arg, &(const struct metric_sink){begin_metric, value, histogram, &l});
    arena_free(&a);
}

struct str metrics_source_instance(const struct metrics_source *s, char out[METRICS_INSTANCE])
{
    out[0] = '\0';
    if (s->broker)
        snprintf(out, METRICS_INSTANCE, "%s", broker_address(s->broker));
    else
        gethostname(out, METRICS_INSTANCE - 1);
    return str_from(out);
}

bool metrics_source_hold(struct metrics_source *s)
{
    pthread_rwlock_rdlock(&s->lock);
    bool open = s->read || s->broker;
    if (!open)
        pthread_rwlock_unlock(&s->lock);
    return open;
}

void metrics_source_release(struct metrics_source *s)
{
    pthread_rwlock_unlock(&s->lock);
}

struct access *metrics_source_access(const struct metrics_source *s)
{
    return s->broker ? broker_access(s->broker) : NULL;
}

void metrics_read_part(const struct metrics_source *s, size_t part, const struct metrics_reading *r,
                       const struct metric_sink *to)
{
    if (s->read == NULL)
        read_part(s, part, r, to);
    else if (part == 0)
        read_role(s, to);
}

bool metrics_read(struct metrics_source *s, const struct metric_sink *to)
{
    const struct metrics_reading r = {.since_ns = clock_mono_ns()};
    if (!metrics_source_hold(s))
        return false;
    for (size_t part = 0; part < METRICS_PARTS; part++)
        metrics_read_part(s, part, &r, to);
    metrics_source_release(s);
    return true;
}

bool metrics_source_closing(const struct metrics_source *s)
{
    return atomic_load(&s->closing);
}

struct metrics_source *metrics_source_new(void)
{
    struct metrics_source *s = calloc(1, sizeof *s);
    if (s == NULL)
        return NULL;
    rwlock_init(&s->lock);
    return s;
}

void metrics_source_free(struct metrics_source *s)
{
    if (s)
        pthread_rwlock_destroy(&s->lock);
    free(s);
}

void metrics_source_open(struct metrics_source *s, struct broker *b, struct latencies *latencies)
{
    pthread_rwlock_wrlock(&s->lock);
    s->broker = b;
    s->latencies = latencies;
    pthread_rwlock_unlock(&s->lock);
}

void metrics_source_open_role(struct metrics_source *s, const struct broker_conf *conf, const char *node_type,
                              void (*read)(void *arg, const struct metric_sink *to), void *arg)
{
    s->conf = conf;
    s->node_type = node_type;
    s->read = read;
    s->arg = arg;
}

bool metrics_source_is_role(const struct metrics_source *s)
{
    return s->read != NULL;
}

void metrics_source_close(struct metrics_source *s)
{
    atomic_store(&s->closing, true);
    metrics_source_open(s, NULL, NULL);
    atomic_store(&s->closing, false);
}
