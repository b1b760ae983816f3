/*
 * Shows new messages of a topic.
 *
 * The first answer has no messages, but "at", the end offsets of the queues. The page sends it back as ?at= and gets
 * the messages stored after these offsets. If there are too many, it gets only some, and the number of the others.
 *
 * A queue without a known offset, as in a new topic, is read from ?age= ms ago. That is no time of day, since the clocks of a
 * browser and a server may differ.
 */
#include "client/message/pull.h"
#include "os/clock.h"
#include "serve/console/api/api.h"

#include <errno.h>

enum { SHOWN = 100, READ_MAX = 2000 /* most messages read from each queue in one call */, BODY = 4 * 1024 };

struct tail {
    struct api *a;
    struct api_wish wish;
    int64_t since_ms; /* 0: a queue without an offset begins at its end */
    int64_t shown, skipped;
    int64_t unsearched; /* messages that were not read, so it is not known whether the filter takes them */
};

static bool on_message(void *arg, const struct rmq_walk *walk, const struct msg_view *v)
{
    struct tail *t = arg;
    if (v->m.queue_offset < walk->from || !api_is_wanted(&t->wish, &v->m))
        return true;
    if (t->shown < SHOWN) {
        api_write_message(&t->a->out, &v->m, walk->queue->broker_name, BODY);
        t->shown++;
    } else {
        t->skipped++;
    }
    return true;
}

/* Reads new messages of a queue from *at on, and sets *at to the end of the queue; -1 if the end is unknown. */
static int read_queue(struct tail *t, const struct rmq_queue *q, int64_t *at, struct err *err)
{
    int64_t end;
    if (rmq_max_offset(t->a->client, q, &end, err))
        return -1;
    struct rmq_walk w = {.queue = q, .from = *at, .to = end, .expression = t->wish.tag, .fn = on_message, .arg = t};
    if (*at < 0 || *at > end) { /* the first call, or the topic was recreated */
        w.from = end;
        if (t->since_ms && api_offset_since(t->a, q, t->since_ms, &w.from, err))
            return -1;
    }
    if (end - w.from > READ_MAX) {
        *(api_has_wish(&t->wish) ? &t->unsearched : &t->skipped) += end - READ_MAX - w.from;
        w.from = end - READ_MAX;
    }
    if (w.from < end && rmq_walk(t->a->client, &w, err))
        return -1;
    *at = end;
    return 0;
}

/* Parses "12,7,0", one offset for each queue. If the number of queues has changed, none of them is known. */
static void read_places(struct str text, int64_t *at, size_t n)
{
    struct str one;
    size_t given = 0;
    for (struct str rest = text; str_split(&rest, ',', &one);)
        given++;
    for (size_t i = 0; i < n; i++)
        if (given != n || !str_split(&text, ',', &one) || !str_to_i64(one, &at[i]))
            at[i] = -1;
}

static void write_places(struct jw *w, const int64_t *at, size_t n)
{
    struct buf text = {0};
    for (size_t i = 0; i < n; i++)
        buf_printf(&text, "%s%lld", i ? "," : "", (long long)at[i]);
    jw_kstr(w, "at", buf_str(&text));
    buf_free(&text);
}

int api_tail(struct api *a)
{
    struct str topic = api_needed(a, "topic"), *errors;
    const int64_t now = clock_wall_ms(), age = api_number(a, "age", 0, 0, now - 1);
    struct tail t = {a, api_wish(a), age ? now - age : 0};
    struct rmq_queue *queues;
    size_t n, failed = 0;
    bool is_forbidden = false;
    int64_t *at;
    if (str_is_null(topic) || api_queues(a, topic, &queues, &n))
        return -1;
    at = arena_alloc(&a->client->arena, (n + 1) * sizeof *at);
    errors = arena_alloc(&a->client->arena, (n + 1) * sizeof *errors);
    if (at == NULL || errors == NULL)
        return err_set(&a->err, ENOMEM, "out of memory");
    read_places(api_param(a, "at"), at, n);
    jw_karray(&a->out, "items");
    for (size_t i = 0; i < n; i++) {
        struct err err;
        if (read_queue(&t, &queues[i], &at[i], &err) == 0)
            continue;
        errors[failed++] = api_error(a, &err);
        is_forbidden |= rmq_has_remark(&err, REMARK_LACKS_PERMISSION);
    }
    jw_end_array(&a->out);
    body_write_texts(&a->out, "errors", errors, failed);
    if (is_forbidden)
        jw_kbool(&a->out, "forbidden", true);
    jw_members(&a->out, JW("skipped", t.skipped), JW("unsearched", t.unsearched));
    write_places(&a->out, at, n);
    return 0;
}
