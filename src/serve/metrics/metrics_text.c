/*
 * Metrics leave while they are read, as there can be hundreds of megabytes. So labels are escaped eight bytes at a time,
 * and once for all lines of a histogram. Without a broker the answer is 503.
 *
 * The format wants all lines of a metric together. Those of several brokers are therefore read part by part, and each
 * metric of a part is collected in a buffer of its own.
 */

#include "base/array.h"
#include "base/utf8.h"
#include "broker/access/access.h"
#include "os/clock.h"
#include "serve/metrics/metrics_source.h"
#include "wire/http/server.h"

#include <stdio.h>
#include <stdlib.h>

enum { PART = 64 << 10 }; /* bytes sent at once */

/* A metric of several brokers. */
struct collected_metric {
    char name[100];
    struct buf lines;
};

struct metrics_writer {
    struct http_answer *answer;
    struct buf *out;
    const char *name;
    struct buf labels;              /* labels of the current value; a histogram repeats them on each line */
    bool collects;                  /* there are several brokers; `out` belongs to an entry of `metrics` */
    bool lost;                      /* the client has gone */
    const struct access_user *user; /* the reader at the broker that is being read; NULL: may see everything */
    const struct net_address *from;
    struct collected_metric *metrics;
    size_t count, room;
};

static void add_text(struct buf *out, const char *text)
{
    buf_add_str(out, str_from(text));
}

/* Returns whether any of eight bytes must be escaped in a label, or is not ASCII. */
static bool has_special(const char *at)
{
    const uint64_t ones = 0x0101010101010101u, highs = 0x8080808080808080u;
    uint64_t word;
    memcpy(&word, at, sizeof word);
    uint64_t quote = word ^ ones * '"', slash = word ^ ones * '\\', line = word ^ ones * '\n';
    return (word | ((quote - ones) & ~quote) | ((slash - ones) & ~slash) | ((line - ones) & ~line)) & highs;
}

/* Adds a label value, escaped, as it may come from users. Prometheus refuses a whole page for one byte that is not UTF-8. */
static void add_value(struct buf *out, struct str value)
{
    size_t from = 0;
    bool ascii = true;
    for (size_t i = 0; i < value.len; i++) {
        while (i + 8 <= value.len && !has_special(value.ptr + i))
            i += 8;
        char c = i < value.len ? value.ptr[i] : ' ';
        ascii &= (unsigned char)c < 0x80;
        if (c != '\\' && c != '"' && c != '\n')
            continue;
        utf8_add_valid(out, str_make(value.ptr + from, i - from));
        buf_add_byte(out, '\\');
        buf_add_byte(out, (uint8_t)(c == '\n' ? 'n' : c));
        from = i + 1;
    }
    if (ascii)
        buf_add(out, value.ptr + from, value.len - from);
    else
        utf8_add_valid(out, str_skip(value, from));
}

static void add_label(struct buf *out, const char *name, struct str value)
{
    if (out->len)
        buf_add_byte(out, ',');
    add_text(out, name);
    buf_add_lit(out, "=\"");
    add_value(out, value);
    buf_add_byte(out, '"');
}

static void add_limit(struct buf *out, double limit)
{
    if (isinf(limit)) {
        buf_add_lit(out, "+Inf");
    } else if (metric_is_whole(limit)) {
        buf_add_i64(out, (int64_t)limit);
        buf_add_lit(out, ".0");
    } else {
        buf_printf(out, "%g", limit);
    }
}

/* Lets the next lines go to the metric of this name. Returns whether it already has lines of another broker. */
static bool collect(struct metrics_writer *w, const char *name)
{
    for (size_t i = 0; i < w->count; i++)
        if (strcmp(w->metrics[i].name, name) == 0) {
            w->out = &w->metrics[i].lines;
            return true;
        }
    if (!ARRAY_ROOM(w->metrics, &w->room, w->count + 1)) {
        w->out = &w->answer->body;
        w->out->failed = true;
        return true;
    }
    struct collected_metric *m = &w->metrics[w->count++];
    *m = (struct collected_metric){0};
    snprintf(m->name, sizeof m->name, "%s", name);
    w->out = &m->lines;
    return false;
}

/* Sends the lines written so far if there are many. */
static void send_some(struct metrics_writer *w)
{
    if (w->answer->body.len >= PART)
        w->lost = !http_send_part(w->answer);
}

/* Adds the metrics of one part of all brokers to the answer. */
static void join_metrics(struct metrics_writer *w)
{
    struct buf *out = &w->answer->body;
    for (size_t i = 0; i < w->count; i++) {
        struct str rest = buf_str(&w->metrics[i].lines);
        for (size_t n; rest.len && !w->lost; rest = str_skip(rest, n)) {
            n = rest.len < PART ? rest.len : PART;
            buf_add(out, rest.ptr, n);
            send_some(w);
        }
        out->failed |= w->metrics[i].lines.failed;
        buf_free(&w->metrics[i].lines);
    }
    w->count = 0;
}

static void begin_text(void *arg, const char *name, enum metric_type type, const char *help)
{
    static const char *const types[] = {
        [METRIC_GAUGE] = "gauge", [METRIC_COUNTER] = "counter", [METRIC_HISTOGRAM] = "histogram"};
    struct metrics_writer *w = arg;
    w->name = name;
    if (w->collects && collect(w, name))
        return;
    buf_printf(w->out, "# HELP %s %s\n# TYPE %s %s\n", name, help, name, types[type]);
}

static bool may_see(const struct metrics_writer *w, const struct metric_label *labels, size_t n)
{
    struct refusal no;
    bool has_owner = false;
    for (size_t i = 0; w->user && i < n; i++) {
        bool topic = strcmp(labels[i].name, "topic") == 0;
        if (!topic && strcmp(labels[i].name, "consumer_group") != 0 && strcmp(labels[i].name, "group") != 0)
            continue;
        has_owner = true;
        if (!access_lets(w->user, w->from, MAY_GET, topic ? RESOURCE_TOPIC : RESOURCE_GROUP, labels[i].value, &no))
            return false;
    }
    return w->user == NULL || has_owner || access_lets(w->user, w->from, MAY_GET, RESOURCE_CLUSTER, STR_NULL, &no);
}

static void read_labels(struct metrics_writer *w, const struct metric_label *labels, size_t n)
{
    buf_clear(&w->labels);
    for (size_t i = 0; i < n; i++)
        add_label(&w->labels, labels[i].name, labels[i].value);
}

/* Writes one line of the answer. limit: upper limit of a histogram's bucket, or NAN for other values. */
static void put_line(const struct metrics_writer *w, const char *part, double limit, double value)
{
    struct buf *out = w->out;
    add_text(out, w->name);
    add_text(out, part);
    buf_add_byte(out, '{');
    buf_add_str(out, buf_str(&w->labels));
    if (!isnan(limit)) {
        add_text(out, w->labels.len ? ",le=\"" : "le=\"");
        add_limit(out, limit);
        buf_add_byte(out, '"');
    }
    buf_add_lit(out, "} ");
    if (metric_is_whole(value))
        buf_add_i64(out, (int64_t)value);
    else
        buf_printf(out, "%.17g", value);
    buf_add_byte(out, '\n');
}

static void put_value(void *arg, const struct metric_label *labels, size_t n, double value)
{
    struct metrics_writer *w = arg;
    if (w->lost || !may_see(w, labels, n))
        return;
    read_labels(w, labels, n);
    put_line(w, "", NAN, value);
    if (!w->collects)
        send_some(w);
}

/* Writes a histogram. In this format each bucket includes the values of the previous ones. */
static void put_histogram(void *arg, const struct metric_label *labels, size_t n, const struct metric_buckets *b)
{
    struct metrics_writer *w = arg;
    int64_t sum = 0;
    if (w->lost || !may_see(w, labels, n))
        return;
    read_labels(w, labels, n);
    for (int i = 0; i <= b->limits_n; i++)
        put_line(w, "_bucket", i < b->limits_n ? b->limits[i] : INFINITY, (double)(sum += b->counts[i]));
    put_line(w, "_sum", NAN, b->sum);
    put_line(w, "_count", NAN, (double)b->count);
    if (!w->collects)
        send_some(w);
}

static bool any_closes(const void *shown)
{
    const struct metrics_page *page = shown;
    for (size_t i = 0; i < page->count; i++)
        if (metrics_source_closing(page->sources[i]))
            return true;
    return false;
}

static void write_parts(struct metrics_writer *w, struct metrics_source *const *sources,
                        const struct access_user *const *users, size_t n)
{
    const struct metric_sink to = {begin_text, put_value, put_histogram, w};
    const struct metrics_reading r = {.once = w->collects, .since_ns = clock_mono_ns()};
    for (size_t part = 0; part < METRICS_PARTS && !w->lost; part++) {
        for (size_t i = 0; i < n; i++) {
            w->user = users[i];
            metrics_read_part(sources[i], part, &r, &to);
        }
        join_metrics(w);
    }
    free(w->metrics);
}

void metrics_answer(const struct metrics_page *page, const struct metrics_reader *reader, struct http_answer *out)
{
    struct metrics_writer w = {.answer = out, .out = &out->body, .collects = page->count > 1, .from = reader->from};
    struct metrics_source *open[METRICS_PAGE_MAX];
    const struct access_user *users[METRICS_PAGE_MAX];
    size_t n = 0;
    bool refused = false;
    out->hurries = any_closes;
    out->hurries_arg = page;
    out->type = "text/plain; version=0.0.4; charset=utf-8";
    for (size_t i = 0; i < page->count; i++) {
        if (!metrics_source_hold(open[n] = page->sources[i]))
            continue;
        struct access *a = str_is_null(reader->name) ? NULL : metrics_source_access(open[n]);
        users[n] = a ? access_login_with_secret(a, reader->name, reader->secret) : NULL;
        if (users[n] || str_is_null(reader->name)) {
            n++;
        } else {
            metrics_source_release(open[n]);
            refused = true;
        }
    }
    write_parts(&w, open, users, n);
    for (size_t i = 0; i < n; i++) {
        access_release(users[i]);
        metrics_source_release(open[i]);
    }
    if (!buf_ok(&w.labels))
        out->body.failed = true;
    buf_free(&w.labels);
    if (n)
        return;
    out->status = refused ? 401 : 503;
    add_text(&out->body, refused ? "There is no user with this name and secret.\n"
                                 : "There are no metrics: this process has no broker, or it is being opened.\n");
}
