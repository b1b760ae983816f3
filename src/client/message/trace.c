/*
 * Clients send traces as messages; the keys of a trace message are the ids of the messages that it describes. All trace
 * messages with the key are fetched and split into records. Records about this id become events, sorted by time.
 * Records of an unknown kind or with too few fields are skipped.
 */
#include "client/message/query.h"

#include "client/client_int.h"
#include "message/topic_names.h"

#include <stdlib.h>

enum { FIELDS = 16 };

struct trace_record {
    struct str f[FIELDS];
    size_t n;
};

struct events {
    const struct rmq_found *found; /* trace messages */
    size_t found_count;
    struct rmq_trace_event *all;
    size_t n;
};

/* Parses the next record. Records end with 0x02, fields with 0x01. */
static bool next_record(struct str *rest, struct trace_record *r)
{
    struct str text;
    r->n = 0;
    if (!str_split(rest, '\x02', &text))
        return false;
    while (r->n < FIELDS && str_split(&text, '\x01', &r->f[r->n]))
        r->n++;
    return true;
}

static int64_t number(struct str text)
{
    int64_t n;
    return str_to_i64(text, &n) ? n : -1;
}

static struct str outcome(struct str text)
{
    return str_eqz(text, "true") ? STR_LIT("success") : STR_LIT("failed");
}

/* Creates an event from a consumer's two records: one from before and one from after consuming, often in two messages.
 * Both have the same request id. */
static struct rmq_trace_event consumed(const struct trace_record *before, const struct events *in)
{
    struct rmq_trace_event e = {
        .what = "consumed", .group = before->f[3], .time_ms = number(before->f[1]), .took_ms = -1};
    for (size_t i = 0; i < in->found_count; i++) {
        struct str rest = in->found[i].v.m.body;
        for (struct trace_record r; next_record(&rest, &r);)
            if (r.n >= 5 && str_eqz(r.f[0], "SubAfter") && str_eq(r.f[1], before->f[4]) &&
                str_eq(r.f[2], before->f[5])) {
                e.took_ms = number(r.f[3]);
                e.result = outcome(r.f[4]);
            }
    }
    return e;
}

static bool read_event(const struct trace_record *r, struct str id, const struct events *in,
                       struct rmq_trace_event *out)
{
    if (r->n < 6 || !str_eq(r->f[5], id))
        return false;
    if (r->n >= 14 && str_eqz(r->f[0], "Pub"))
        *out = (struct rmq_trace_event){.what = "sent",
                                        .group = r->f[3],
                                        .result = outcome(r->f[13]),
                                        .time_ms = number(r->f[1]),
                                        .took_ms = number(r->f[10])};
    else if (r->n >= 12 && str_eqz(r->f[0], "EndTransaction"))
        *out = (struct rmq_trace_event){
            .what = "ended", .group = r->f[3], .result = r->f[11], .time_ms = number(r->f[1]), .took_ms = -1};
    else if (r->n >= 8 && str_eqz(r->f[0], "SubBefore"))
        *out = consumed(r, in);
    else
        return false;
    return true;
}

static int add_events(struct rmq_client *c, const struct rmq_found *m, struct str id, struct events *e, struct err *err)
{
    struct str rest = m->v.m.body;
    char host[64];
    size_t records = 0;
    for (size_t i = 0; i < rest.len; i++)
        records += rest.ptr[i] == '\x02';
    e->all = rmq_grow(c, e->all, e->n, records + 1, sizeof *e->all, err);
    if (e->all == NULL)
        return -1;
    struct str client = arena_str(&c->arena, str_make(host, msg_host_format(&m->v.m.born_host, host)));
    for (struct trace_record r; next_record(&rest, &r);)
        if (read_event(&r, id, e, &e->all[e->n]))
            e->all[e->n++].client = client;
    return 0;
}

static int compare_times(const void *x, const void *y)
{
    int64_t a = ((const struct rmq_trace_event *)x)->time_ms, b = ((const struct rmq_trace_event *)y)->time_ms;
    return (a > b) - (a < b);
}

int rmq_trace(struct rmq_client *c, const struct rmq_key_query *q, struct rmq_trace_event **out, size_t *count,
              struct err *err)
{
    struct rmq_key_query all = *q;
    struct rmq_found *found;
    size_t n;
    all.topic = str_blank(q->topic) ? STR_LIT(TRACE_TOPIC) : q->topic;
    if (rmq_find_key(c, &all, &found, &n, err))
        return -1;
    struct events e = {.found = found, .found_count = n};
    for (size_t i = 0; i < n; i++)
        if (add_events(c, &found[i], q->key, &e, err))
            return -1;
    if (e.n)
        qsort(e.all, e.n, sizeof *e.all, compare_times);
    *out = e.all;
    *count = e.n;
    return 0;
}
