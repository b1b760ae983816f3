/*
 * The same functions write metrics as protocol buffers and as JSON: a field has a number in protocol buffers, and a
 * name in JSON.
 *
 * In protocol buffers, a nested message starts with its length. Four bytes are reserved for it and filled in at the
 * end; such padded numbers are valid.
 */
#include "serve/metrics/otlp_message.h"

#include "base/json/json.h"
#include "base/utf8.h"

enum { LENGTH_BYTES = 4, DEPTH = 8 };

/* What a value counts: everything since the start, or what came since the last request. */
enum { DELTA = 1, CUMULATIVE = 2 };

/* Wire types of protocol buffers. */
enum { VARINT = 0, FIXED64 = 1, BYTES = 2 };

struct otlp_writer {
    struct buf out; /* message part that is being written */
    size_t max;     /* size at which a part of the message ends, after the current value */
    struct jw json;
    bool is_json;
    size_t open[DEPTH]; /* protocol buffers: position after the length field of each open message */
    int depth;
    const struct metrics_source *source;
    bool has_part, has_metric; /* a part, or a metric in it, has been begun and not ended */
    uint64_t since_ns, now_ns;
    struct otlp_totals *totals;
    struct buf series; /* name and labels of a series, to recognise it in the next round */
    const char *name, *help;
    enum metric_type type;
    bool (*part)(void *arg, struct str part);
    void *arg;
};

/* ---- writing fields ---- */

static void add_varint(struct buf *out, uint64_t v)
{
    for (; v >= 0x80; v >>= 7)
        buf_add_byte(out, (uint8_t)(v | 0x80));
    buf_add_byte(out, (uint8_t)v);
}

static void add_key(struct otlp_writer *w, unsigned number, unsigned type, const char *name)
{
    if (w->is_json)
        jw_key(&w->json, str_from(name));
    else
        add_varint(&w->out, number << 3 | type);
}

static void add_text(struct otlp_writer *w, unsigned number, const char *name, struct str text)
{
    if (w->is_json) {
        jw_kstr(&w->json, name, text);
        return;
    }
    struct buf valid = {0};
    if (!is_utf8(text)) { /* protocol buffers allow nothing else */
        utf8_add_valid(&valid, text);
        w->out.failed |= valid.failed;
        text = buf_str(&valid);
    }
    add_key(w, number, BYTES, name);
    add_varint(&w->out, text.len);
    buf_add_str(&w->out, text);
    buf_free(&valid);
}

/* Adds a 64-bit number, which OpenTelemetry's JSON format writes as a string. */
static void add_fixed(struct otlp_writer *w, uint64_t v)
{
    char digits[24];
    if (w->is_json)
        jw_str(&w->json, str_make(digits, fmt_i64(digits, (int64_t)v)));
    else
        for (int i = 0; i < 8; i++)
            buf_add_byte(&w->out, (uint8_t)(v >> 8 * i));
}

static void add_double(struct otlp_writer *w, double v)
{
    uint64_t bits;
    memcpy(&bits, &v, sizeof bits);
    if (w->is_json)
        jw_double(&w->json, v);
    else
        add_fixed(w, bits);
}

/* Begins a nested message. name: NULL for an element of a list. */
static void open_message(struct otlp_writer *w, unsigned number, const char *name)
{
    static const uint8_t room[LENGTH_BYTES];
    if (name && w->is_json) {
        jw_kobject(&w->json, name);
    } else if (w->is_json) {
        jw_begin_object(&w->json);
    } else {
        add_key(w, number, BYTES, name);
        buf_add(&w->out, room, sizeof room);
        w->open[w->depth++] = w->out.len;
    }
}

static void close_message(struct otlp_writer *w)
{
    if (w->is_json) {
        jw_end_object(&w->json);
        return;
    }
    size_t begin = w->open[--w->depth], n = w->out.len - begin;
    for (int i = 0; buf_ok(&w->out) && i < LENGTH_BYTES; i++)
        w->out.data[begin - LENGTH_BYTES + (size_t)i] =
            (uint8_t)((n >> 7 * i & 0x7f) | (i < LENGTH_BYTES - 1 ? 0x80 : 0));
}

/* Begins a list. Protocol buffers have no lists: each element has the list's number. */
static void open_list(struct otlp_writer *w, const char *name)
{
    if (w->is_json)
        jw_karray(&w->json, name);
}

static void open_numbers(struct otlp_writer *w, unsigned number, const char *name, int n)
{
    open_list(w, name);
    if (!w->is_json) {
        add_key(w, number, BYTES, name);
        add_varint(&w->out, 8 * (uint64_t)n);
    }
}

static void close_list(struct otlp_writer *w)
{
    if (w->is_json)
        jw_end_array(&w->json);
}

/* ---- writing metrics ---- */

/* Returns the metric name without its unit. Prometheus has the unit in the name; OpenTelemetry has a separate field,
 * and collectors add it to the name again. */
static struct str name_of(struct str name, struct str *unit)
{
    static const struct {
        const char *ending, *unit;
    } units[] = {{"_milliseconds", "milliseconds"}, {"_seconds", "seconds"}, {"_size_bytes", "bytes"}};
    *unit = STR_NULL;
    for (size_t i = 0; i < sizeof units / sizeof units[0]; i++) {
        struct str ending = str_from(units[i].ending);
        if (name.len <= ending.len || !str_eq(str_skip(name, name.len - ending.len), ending))
            continue;
        *unit = str_from(units[i].unit);
        return str_make(name.ptr, name.len - unit->len - 1);
    }
    return name;
}

static void open_metric(struct otlp_writer *w)
{
    static const struct {
        unsigned number;
        const char *name;
    } data[] = {[METRIC_GAUGE] = {5, "gauge"}, [METRIC_COUNTER] = {7, "sum"}, [METRIC_HISTOGRAM] = {9, "histogram"}};
    struct str unit, name = name_of(str_from(w->name), &unit);
    open_message(w, 2, NULL);
    add_text(w, 1, "name", name);
    add_text(w, 2, "description", str_from(w->help));
    if (unit.len)
        add_text(w, 3, "unit", unit);
    open_message(w, data[w->type].number, data[w->type].name);
    open_list(w, "dataPoints");
    w->has_metric = true;
}

static void close_metric(struct otlp_writer *w)
{
    const uint8_t temporality = w->totals->in_delta ? DELTA : CUMULATIVE;
    const uint8_t fields[] = {2 << 3 | VARINT, temporality, 3 << 3 | VARINT, true};
    if (!w->has_metric)
        return;
    w->has_metric = false;
    close_list(w);
    if (!w->is_json)
        buf_add(&w->out, fields, w->type == METRIC_COUNTER ? 4 : w->type == METRIC_HISTOGRAM ? 2 : 0);
    else if (w->type != METRIC_GAUGE)
        jw_ki64(&w->json, "aggregationTemporality", temporality);
    if (w->is_json && w->type == METRIC_COUNTER)
        jw_kbool(&w->json, "isMonotonic", true);
    close_message(w);
    close_message(w);
}

static void add_attribute(struct otlp_writer *w, unsigned number, const char *name, struct str value)
{
    open_message(w, number, NULL);
    add_text(w, 1, "key", str_from(name));
    open_message(w, 2, "value");
    add_text(w, 1, "stringValue", value);
    close_message(w);
    close_message(w);
}

static void open_part(struct otlp_writer *w)
{
    static const uint8_t header[OTLP_FRAME_HEADER];
    char host[METRICS_INSTANCE];
    w->has_part = true;
    buf_clear(&w->out);
    w->json = jw_to(&w->out);
    if (!w->is_json)
        buf_add(&w->out, header, sizeof header);
    open_message(w, 1, NULL);
    /* A master and its replicas send series with the same labels. Collectors make the label "instance" of this. */
    open_message(w, 1, "resource");
    open_list(w, "attributes");
    add_attribute(w, 1, "service.instance.id", metrics_source_instance(w->source, host));
    close_list(w);
    close_message(w);
    open_list(w, "scopeMetrics");
    open_message(w, 2, NULL);
    open_message(w, 1, "scope");
    add_text(w, 1, "name", STR_LIT("broker-meter")); /* the same name as in Java's broker */
    close_message(w);
    open_list(w, "metrics");
}

static void close_part(struct otlp_writer *w)
{
    close_metric(w);
    if (!w->has_part)
        return;
    w->has_part = false;
    for (int i = 0; i < 2; i++) {
        close_list(w);
        close_message(w);
    }
    if (!w->is_json && buf_ok(&w->out))
        put_be32(w->out.data + 1, (uint32_t)(w->out.len - OTLP_FRAME_HEADER));
    otlp_totals_end_part(w->totals, buf_ok(&w->out) && w->part(w->arg, buf_str(&w->out)));
}

static void close_full_part(struct otlp_writer *w)
{
    if (w->has_part && w->out.len > w->max)
        close_part(w);
}

static void begin_otlp(void *arg, const char *name, enum metric_type type, const char *help)
{
    struct otlp_writer *w = arg;
    (w->is_json ? close_part : close_metric)(w);
    w->name = name;
    w->type = type;
    w->help = help;
}

/* Begins a data point. attributes: field number of its labels. */
static void open_point(struct otlp_writer *w, const struct metric_label *labels, size_t n, unsigned attributes)
{
    close_full_part(w);
    if (!w->has_part)
        open_part(w);
    if (!w->has_metric)
        open_metric(w);
    open_message(w, 1, NULL);
    add_key(w, 2, FIXED64, "startTimeUnixNano");
    add_fixed(w, w->since_ns);
    add_key(w, 3, FIXED64, "timeUnixNano");
    add_fixed(w, w->now_ns);
    open_list(w, "attributes");
    for (size_t i = 0; i < n; i++)
        add_attribute(w, attributes, labels[i].name, labels[i].value);
    if (w->totals->in_delta)
        add_attribute(w, attributes, "aggregation", STR_LIT("delta")); /* as Java's broker does */
    close_list(w);
}

/* With metricsInDelta, changes the totals of a series to what was added. Returns false if there is nothing to send. */
static bool subtract(struct otlp_writer *w, const struct metric_label *labels, size_t n, double *numbers, size_t count)
{
    if (!w->totals->in_delta || w->type == METRIC_GAUGE)
        return true;
    buf_clear(&w->series);
    buf_add_str(&w->series, str_from(w->name));
    for (size_t i = 0; i < n; i++) {
        buf_add_byte(&w->series, '\0');
        buf_add_str(&w->series, str_from(labels[i].name));
        buf_add_byte(&w->series, '\0');
        buf_add_str(&w->series, labels[i].value);
    }
    close_full_part(w);
    return buf_ok(&w->series) && otlp_totals_subtract(w->totals, str_hash(buf_str(&w->series)), numbers, count);
}

static void put_value(void *arg, const struct metric_label *labels, size_t n, double value)
{
    struct otlp_writer *w = arg;
    if (!subtract(w, labels, n, &value, 1))
        return;
    open_point(w, labels, n, 7);
    if (w->is_json && metric_is_whole(value)) {
        jw_key(&w->json, STR_LIT("asInt"));
        add_fixed(w, (uint64_t)(int64_t)value);
    } else {
        add_key(w, 4, FIXED64, "asDouble");
        add_double(w, value);
    }
    close_message(w);
}

static void put_histogram(void *arg, const struct metric_label *labels, size_t n, const struct metric_buckets *b)
{
    struct otlp_writer *w = arg;
    double numbers[OTLP_SERIES_NUMBERS], count = 0;
    int buckets = b->limits_n + 1;
    for (int i = 0; i < buckets; i++)
        numbers[i] = (double)b->counts[i];
    numbers[buckets] = b->sum;
    if (!subtract(w, labels, n, numbers, (size_t)buckets + 1))
        return;
    for (int i = 0; i < buckets; i++)
        count += numbers[i];
    open_point(w, labels, n, 9);
    add_key(w, 4, FIXED64, "count");
    add_fixed(w, (uint64_t)count);
    add_key(w, 5, FIXED64, "sum");
    add_double(w, numbers[buckets]);
    open_numbers(w, 6, "bucketCounts", buckets);
    for (int i = 0; i < buckets; i++)
        add_fixed(w, (uint64_t)numbers[i]);
    close_list(w);
    open_numbers(w, 7, "explicitBounds", b->limits_n);
    for (int i = 0; i < b->limits_n; i++)
        add_double(w, b->limits[i]);
    close_list(w);
    close_message(w);
}

bool otlp_write(struct metrics_source *s, enum otlp_form form, struct otlp_totals *totals, int64_t now_ms,
                bool (*part)(void *arg, struct str part), void *arg)
{
    struct otlp_writer w = {
        .max = form == OTLP_LINES ? 15000 : 1 << 20,
        .is_json = form == OTLP_LINES,
        .since_ns = (uint64_t)totals->since_ms * 1000000,
        .now_ns = (uint64_t)now_ms * 1000000,
        .source = s,
        .totals = totals,
        .part = part,
        .arg = arg,
    };
    bool open = metrics_read(s, &(const struct metric_sink){begin_otlp, put_value, put_histogram, &w});
    close_part(&w);
    if (open && totals->in_delta)
        otlp_totals_end_round(totals, now_ms);
    buf_free(&w.out);
    buf_free(&w.series);
    return open;
}
