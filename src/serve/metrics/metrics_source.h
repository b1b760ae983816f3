/*
 * Reads the metrics of this process's broker, which may be closed and reopened at any time.
 *
 * Ownership: call metrics_source_free after all readers have ended. Threads: the functions may block, so do not call
 * them on an event loop.
 */
#ifndef CROCKET_SERVE_HTTP_METRICS_SOURCE_H
#define CROCKET_SERVE_HTTP_METRICS_SOURCE_H

#include "base/err.h"
#include "broker/metrics/metrics.h"

struct access;
struct broker_conf;
struct latencies;
struct metrics_source;

struct metrics_source *metrics_source_new(void); /* returns NULL if out of memory */
void metrics_source_free(struct metrics_source *s);
void metrics_source_open(struct metrics_source *s, struct broker *b, struct latencies *latencies);
/* Call it before the broker is closed; waits until no thread reads metrics. */
void metrics_source_close(struct metrics_source *s);

/* Sets the function that reads the metrics, in a process without a broker. Call it once; `conf` and `arg` must outlive
 * the source. */
void metrics_source_open_role(struct metrics_source *s, const struct broker_conf *conf, const char *node_type,
                              void (*read)(void *arg, const struct metric_sink *to), void *arg);

bool metrics_source_is_role(const struct metrics_source *s); /* whether that function is set */

/* Keeps the broker open until metrics_source_release. Returns false if none is open: there is nothing to release then. */
bool metrics_source_hold(struct metrics_source *s);
void metrics_source_release(struct metrics_source *s);
/* Returns the users of a source that is held; NULL in a process without a broker. */
struct access *metrics_source_access(const struct metrics_source *s);
/* Writes one part of the metrics of a source that is held, with the configured names and the common labels. r->once: the
 * sink gets those of other brokers, too, so every series has a label with the broker. */
enum { METRICS_PARTS = BROKER_METRICS + 1 + EXPORTER_METRICS };
void metrics_read_part(const struct metrics_source *s, size_t part, const struct metrics_reading *r,
                       const struct metric_sink *to);
/* Writes all metrics. Returns false if no broker is open. */
bool metrics_read(struct metrics_source *s, const struct metric_sink *to);
/* Returns what tells the source from others with the same labels: the address of the broker, or the name of the machine. Call
 * it while the metrics are read. */
enum { METRICS_INSTANCE = 256 };
struct str metrics_source_instance(const struct metrics_source *s, char out[METRICS_INSTANCE]);
/* Returns whether metrics_source_close waits for readers: they should wait for nobody then. */
bool metrics_source_closing(const struct metrics_source *s);

/* ---- metrics in the text format of Prometheus ---- */
struct http_answer;
struct net_address;

enum { METRICS_PAGE_MAX = 8 };

/* The brokers whose metrics a page has; none: there are no metrics. */
struct metrics_page {
    struct metrics_source *sources[METRICS_PAGE_MAX];
    size_t count;
};

/* Who asks for a page. */
struct metrics_reader {
    struct str name, secret; /* name null: one who may see everything */
    const struct net_address *from;
};

/* Handles GET /metrics. A user gets the series of the topics and groups that it has Get for, and the others with
 * Cluster=Get; status 401 if no broker knows its name and secret. */
void metrics_answer(const struct metrics_page *page, const struct metrics_reader *reader, struct http_answer *out);

/* Handles GET /targets at a broker. A user needs Cluster=Get. */
void metrics_targets_answer(struct metrics_source *source, const struct broker_conf *conf,
                            const struct metrics_reader *reader, struct http_answer *out);

/*
 * Opens the port for Prometheus (metricsExporterType=PROM). With users, only the own machine,
 * trustedAddresses and metricsAllowedAddresses are served without a user's name and secret.
 *
 * Ownership: call metrics_port_free after the loops have stopped, and before the source is freed. Threads: call the
 * functions on the main thread.
 */
struct metrics_port;
struct net_pool;

/* Opens the port. *out stays NULL if the configuration has none. */
int metrics_port_open(struct metrics_port **out, const struct broker_conf *conf, struct net_pool *pool,
                      struct metrics_source *source, const char *listen_host, struct err *err);
/* Stops accepting connections; accepts NULL, as metrics_port_free does. */
void metrics_port_stop(struct metrics_port *p);
void metrics_port_free(struct metrics_port *p);

/*
 * Sends the metrics to an OpenTelemetry collector at intervals (metricsExporterType=OTLP_GRPC), or writes them to the
 * log (LOG).
 *
 * Ownership: otlp_push_stop frees it; call it before the source is freed. Threads: call the functions on the main
 * thread; a separate thread sends the metrics.
 */
struct otlp_push;

/* Starts the thread that sends or logs the metrics. *out stays NULL if the configuration asks for neither. `conf` must
 * outlive the thread. */
int otlp_push_start(struct otlp_push **out, const struct broker_conf *conf, struct metrics_source *source,
                    struct err *err);
void otlp_push_stop(struct otlp_push *p); /* stops the thread and frees everything; accepts NULL */

struct controller_face;

/*
 * Metrics of a process without a broker: a controller or a proxy. metricsExporterType selects the destination, as for a
 * broker: a port for Prometheus, a collector, or the log.
 *
 * Ownership: *conf and the controller must outlive the metrics. Call role_metrics_free after the loops have stopped.
 * Threads: call the functions on the main thread.
 */
struct role_metrics;

/* Opens the configured destination of the metrics. controller: NULL in a proxy. *out stays NULL if the configuration
 * asks for no metrics. */
int role_metrics_open(struct role_metrics **out, const struct broker_conf *conf,
                      const struct controller_face *controller, struct net_pool *pool, const char *listen_host,
                      struct err *err);
/* Stops accepting connections; accepts NULL, as role_metrics_free does. */
void role_metrics_stop(struct role_metrics *m);
void role_metrics_free(struct role_metrics *m);

#endif
