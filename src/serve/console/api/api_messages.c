/*
 * Finds messages by id, from an offset on, or the latest ones. A message is listed only if it has all terms of the search.
 *
 * The latest messages are searched backwards in each queue. Thousands of messages can share a millisecond, so a page ends
 * at queue offsets: "next" has one for each queue, and a request with it as ?at= lists what comes before them. A search
 * with a filter can take long, so a request stops after some seconds, and "next" continues it.
 *
 * The key index spares that search, but returns only the latest messages of a key. If a broker may have more, its queues
 * are searched from where the index ends.
 */
#include "base/minmax.h"
#include "client/message/pull.h"
#include "message/first_time.h"
#include "os/clock.h"
#include "serve/console/api/api.h"

#include <errno.h>
#include <stdlib.h>

enum { SHOWN = 50, SHOWN_MAX = 200, COPIES_MAX = 64, STEP = 1024, PATIENCE_MS = 3000 };
enum { INDEX_MAX = 64 }; /* the default of maxMsgsNumBatch, which limits the response of a broker's key index */
enum { NOT_KNOWN = -1 };

/* A queue that is searched. Its messages from `first` to before `end` are left for later pages. */
struct page_queue {
    const struct rmq_queue *queue;
    int64_t first, end; /* end NOT_KNOWN: none of it was searched */
    int64_t put_back;   /* the offset behind the newest message that was found, but does not fit on the page; 0: none */
    bool has_failed;
};

struct shown {
    int64_t time, offset;
    struct page_queue *source; /* NULL: no later page can list the message */
    struct buf json;
};

struct message_search {
    struct api *a;
    struct str topic;
    struct api_wish wish;
    struct str broker;      /* empty: any */
    int64_t queue, offset;  /* NOT_KNOWN: any */
    int64_t from_ms, to_ms; /* time range of the search; to_ms 0: until now */
    struct str at;          /* empty on the first page */
    int64_t until_ms;       /* monotonic time when the search of the current queue stops */
    int64_t complete_since; /* all matching messages stored since this time were found; 0: no queue took too long */
    struct page_queue *sources;
    size_t source_count;
    struct shown *all; /* newest first */
    size_t n, most;
    bool is_cut; /* a message was found that no page lists */
};

static bool is_in_place(const struct message_search *s, struct str broker, int32_t queue_id)
{
    return (s->broker.len == 0 || str_eq(broker, s->broker)) && (s->queue == NOT_KNOWN || queue_id == s->queue);
}

static bool is_match(const struct message_search *s, const struct msg *m, struct str broker)
{
    const int64_t time = msg_first_time(m); /* brokers search by it */
    return is_in_place(s, broker, m->queue_id) && m->queue_offset >= s->offset && time >= s->from_ms &&
           (s->to_ms == 0 || time < s->to_ms) && api_is_wanted(&s->wish, m);
}

/* ---- the page ---- */

static bool is_newer(const struct shown *x, const struct shown *y)
{
    if (x->time != y->time)
        return x->time > y->time;
    if (x->source && y->source && x->source != y->source)
        return x->source < y->source;
    return x->offset > y->offset;
}

static void put_back(struct message_search *s, struct shown *one)
{
    if (one->source)
        one->source->put_back = max_i64(one->source->put_back, one->offset + 1);
    else
        s->is_cut = true;
    buf_free(&one->json);
}

/* Puts the message on the page if it is among the newest. */
static void take(struct message_search *s, struct shown one, const struct msg *m, struct str broker)
{
    if (s->n == s->most && !is_newer(&one, &s->all[s->n - 1])) {
        put_back(s, &one);
        return;
    }
    if (s->n == s->most)
        put_back(s, &s->all[--s->n]);
    size_t at = s->n++;
    for (; at && is_newer(&one, &s->all[at - 1]); at--)
        s->all[at] = s->all[at - 1];
    s->all[at] = one;
    struct jw w = jw_to(&s->all[at].json);
    api_write_message(&w, m, broker, API_BODY);
}

static void write_shown(struct message_search *s)
{
    struct jw *w = &s->a->out;
    jw_karray(w, "items");
    for (size_t i = 0; i < s->n; i++) {
        if (buf_ok(&s->all[i].json))
            jw_raw(w, buf_str(&s->all[i].json));
        else
            s->is_cut = true;
        buf_free(&s->all[i].json);
    }
    jw_end_array(w);
    if (s->complete_since && s->n < s->most)
        jw_ki64(w, "searchedTo", s->complete_since);
    if (s->is_cut)
        jw_kbool(w, "incomplete", true);
}

/* ---- where a page ends: "broker-a:0:12.7.0,broker-b:0:5" has each broker's first queue, and the offsets from there on ---- */

static int read_ends(struct message_search *s)
{
    for (struct str rest = s->at, run; str_item(&rest, ',', &run);) {
        struct str broker, text;
        int32_t first;
        if (!str_split(&run, ':', &broker) || !str_split(&run, ':', &text) || !str_to_i32(text, &first))
            return err_set(&s->a->err, EINVAL, "?at= must be the \"next\" of an earlier response");
        struct page_queue *one = s->sources, *const last = s->sources + s->source_count;
        while (one < last && !(str_eq(one->queue->broker_name, broker) && one->queue->id == first))
            one++;
        for (int64_t end; one < last && str_eq(one->queue->broker_name, broker) && str_split(&run, '.', &text); one++)
            one->end = str_to_i64(text, &end) && end >= 0 ? end : NOT_KNOWN;
    }
    return 0;
}

static int write_ends(struct message_search *s)
{
    struct buf text = {0};
    bool has_more = false;
    for (size_t i = 0; i < s->source_count; i++) {
        const struct page_queue *one = &s->sources[i];
        const struct rmq_queue *q = one->queue;
        const int64_t end = one->put_back ? max_i64(one->put_back, one->end) : one->end;
        has_more |= one->put_back || (!one->has_failed && (end == NOT_KNOWN || end > one->first));
        if (i && str_eq(one[-1].queue->broker_name, q->broker_name))
            buf_printf(&text, ".%lld", (long long)end);
        else
            buf_printf(&text, "%s%.*s:%d:%lld", i ? "," : "", STR_ARG(q->broker_name), q->id, (long long)end);
    }
    const bool is_written = buf_ok(&text);
    if (has_more && is_written)
        jw_kstr(&s->a->out, "next", buf_str(&text));
    buf_free(&text);
    return is_written ? 0 : err_set(&s->a->err, ENOMEM, "out of memory for a list of messages");
}

/* Finds the readable queues of the topic that the search names. */
static int find_sources(struct message_search *s)
{
    struct rmq_queue *queues;
    size_t n;
    if (api_queues(s->a, s->topic, &queues, &n))
        return -1;
    if ((s->sources = arena_calloc(&s->a->client->arena, (n + 1) * sizeof *s->sources)) == NULL)
        return err_set(&s->a->err, ENOMEM, "out of memory for a list of messages");
    bool has_broker = false;
    for (const struct rmq_queue *q = queues; q < queues + n; q++) {
        has_broker |= s->broker.len == 0 || str_eq(q->broker_name, s->broker);
        if (is_in_place(s, q->broker_name, q->id))
            s->sources[s->source_count++] = (struct page_queue){q, .end = NOT_KNOWN};
    }
    if (n == 0 || s->source_count)
        return 0;
    if (!has_broker)
        return err_set(&s->a->err, EINVAL, "topic %.*s has no readable queue on a broker named %.*s", STR_ARG(s->topic),
                       STR_ARG(s->broker));
    return err_set(&s->a->err, EINVAL, "topic %.*s has no readable queue %lld; its page lists its queues",
                   STR_ARG(s->topic), (long long)s->queue);
}

/* ---- searching a queue backwards, in steps that are read forwards ---- */

struct backward_scan {
    struct message_search *s;
    struct page_queue *source;
    size_t found;
    /* Copies from another region may have their times out of order. A page must still take a queue's messages in the order of
     * their offsets, so the times by which it sorts are kept between those of their neighbours. */
    int64_t latest_ms;   /* the time of the last match in this step */
    int64_t earliest_ms; /* that of the oldest match so far */
    int64_t limit_ms;    /* earliest_ms at the start of this step */
};

static bool on_message(void *arg, const struct rmq_walk *walk, const struct msg_view *v)
{
    struct backward_scan *q = arg;
    if (v->m.queue_offset < walk->from || !is_match(q->s, &v->m, walk->queue->broker_name))
        return true;
    q->latest_ms = min_i64(max_i64(q->latest_ms, msg_first_time(&v->m)), q->limit_ms);
    q->earliest_ms = min_i64(q->earliest_ms, q->latest_ms);
    q->found++;
    take(q->s, (struct shown){q->latest_ms, v->m.queue_offset, q->source}, &v->m, walk->queue->broker_name);
    return true;
}

/* A batch topic without such a message names its last batch. */
int api_offset_since(struct api *a, const struct rmq_queue *q, int64_t time_ms, int64_t *out, struct err *err)
{
    struct rmq_pulled got;
    struct msg_view v;
    if (rmq_offset_at(a->client, q, time_ms, out, err))
        return -1;
    const struct rmq_pull p = {.offset = *out, .max_messages = 1};
    if (rmq_pull(a->client, q, &p, &got, IGNORED) == 0 && rmq_next_message(&got.body, &v) && v.m.store_time < time_ms)
        *out = got.max_offset;
    return 0;
}

static int find_range(struct message_search *s, struct page_queue *one, struct err *err)
{
    struct rmq_client *c = s->a->client;
    const struct rmq_queue *q = one->queue;
    int64_t end = one->end;
    if (s->from_ms ? rmq_offset_at(c, q, s->from_ms, &one->first, err) : rmq_min_offset(c, q, &one->first, err))
        return -1;
    if (end == NOT_KNOWN &&
        (s->to_ms ? api_offset_since(s->a, q, s->to_ms, &end, err) : rmq_max_offset(c, q, &end, err)))
        return -1;
    one->end = end;
    return 0;
}

/* Records that a queue was not searched before its `end`. Other messages of the same millisecond may be missing, too. */
static void note_stop(struct message_search *s, const struct page_queue *one)
{
    const struct rmq_pull p = {.offset = one->end, .max_messages = 1};
    struct rmq_pulled got;
    struct msg_view v;
    if (rmq_pull(s->a->client, one->queue, &p, &got, IGNORED) == 0 && rmq_next_message(&got.body, &v))
        s->complete_since = max_i64(s->complete_since, msg_first_time(&v.m) + 1);
}

static int search_queue(struct message_search *s, struct page_queue *one, struct err *err)
{
    const int64_t step = api_has_wish(&s->wish) ? STEP : (int64_t)s->most;
    struct backward_scan q = {s, one, .earliest_ms = INT64_MAX};
    if (one->end == 0)
        return 0;
    if (find_range(s, one, err))
        return -1;
    while (one->end > one->first && q.found < s->most && one->put_back == 0) {
        const struct rmq_walk w = {.queue = one->queue,
                                   .from = max_i64(one->end - step, one->first),
                                   .to = one->end,
                                   .expression = s->wish.tag,
                                   .fn = on_message,
                                   .arg = &q};
        q.latest_ms = 0;
        q.limit_ms = q.earliest_ms;
        if (rmq_walk(s->a->client, &w, err))
            return -1;
        one->end = w.from;
        if (one->end > one->first && clock_mono_ms() > s->until_ms) {
            note_stop(s, one);
            break;
        }
    }
    return 0;
}

/* If a queue cannot be read, adds an error and continues. */
static void search_queues(struct message_search *s)
{
    struct err err;
    bool is_forbidden = false;
    const int64_t begin = clock_mono_ms();
    jw_karray(&s->a->out, "errors");
    if (s->source_count == 0 && s->n == 0) /* dead-letter topics made by RocketMQ before 4.9.2 do not permit reading */
        jw_str(&s->a->out, STR_LIT("No queue of this topic can be read. Allow reading on the page of the topic."));
    for (size_t i = 0; i < s->source_count; i++) {
        s->until_ms = begin + PATIENCE_MS * (int64_t)(i + 1) / (int64_t)s->source_count;
        if (search_queue(s, &s->sources[i], &err) == 0)
            continue;
        s->sources[i].has_failed = true;
        jw_str(&s->a->out, api_error(s->a, &err));
        is_forbidden |= rmq_has_remark(&err, REMARK_LACKS_PERMISSION);
    }
    jw_end_array(&s->a->out);
    if (is_forbidden)
        jw_kbool(&s->a->out, "forbidden", true);
}

/* ---- the key index ---- */

static bool is_from(const struct rmq_found *f, const struct page_queue *one)
{
    return f->waits == WAITS_NOT && f->v.m.queue_id == one->queue->id &&
           str_eq(f->broker_name, one->queue->broker_name);
}

static void take_found(struct message_search *s, const struct rmq_found *f, struct page_queue *source)
{
    if (is_match(s, &f->v.m, f->broker_name))
        take(s, (struct shown){msg_first_time(&f->v.m), f->v.m.queue_offset, source}, &f->v.m, f->broker_name);
}

/* Takes what the index has of a queue, and leaves the part to be searched that it may not cover. */
static void take_indexed(struct message_search *s, struct page_queue *one, const struct rmq_found *found, size_t n)
{
    const int64_t end = one->end == NOT_KNOWN ? INT64_MAX : one->end;
    int64_t oldest = end;
    size_t of_broker = 0;
    for (const struct rmq_found *f = found; f < found + n; f++) {
        of_broker += f->waits == WAITS_NOT && str_eq(f->broker_name, one->queue->broker_name);
        if (!is_from(f, one) || f->v.m.queue_offset >= end)
            continue;
        oldest = min_i64(oldest, f->v.m.queue_offset);
        take_found(s, f, one);
    }
    if (of_broker < INDEX_MAX)
        one->end = 0;
    else if (oldest < end)
        one->end = oldest;
}

static int search_index(struct message_search *s)
{
    struct str keys = s->wish.key;
    const struct rmq_key_query q = {.topic = s->topic,
                                    .key = str_word(&keys),
                                    .begin_ms = s->from_ms,
                                    .end_ms = s->to_ms ? s->to_ms : clock_wall_ms() + 60000,
                                    .max = INDEX_MAX};
    struct rmq_found *found;
    size_t n, waiting = 0;
    if (rmq_find_key(s->a->client, &q, &found, &n, &s->a->err))
        return -1;
    for (size_t i = 0; i < s->source_count; i++)
        take_indexed(s, &s->sources[i], found, n);
    /* Delayed messages, for example, are in none of these queues. Only the first page lists them. */
    for (size_t i = 0; i < n && s->at.len == 0; i++) {
        size_t k = 0;
        while (k < s->source_count && !is_from(&found[i], &s->sources[k]))
            k++;
        if (k == s->source_count)
            take_found(s, &found[i], NULL);
        waiting += found[i].waits != WAITS_NOT;
    }
    s->is_cut |= waiting >= INDEX_MAX;
    return 0;
}

static int latest(struct message_search *s)
{
    if (find_sources(s) || read_ends(s) || (s->wish.key.len && search_index(s)))
        return -1;
    if (s->n < s->most)
        search_queues(s);
    /* A program may continue with "searchedTo" as ?to=, and would then get the older ones twice. */
    while (s->at.len == 0 && s->wish.key.len == 0 && s->n && s->all[s->n - 1].time < s->complete_since)
        put_back(s, &s->all[--s->n]);
    write_shown(s);
    return write_ends(s);
}

/* ---- messages from an offset on, oldest first ---- */

static bool write_next(void *arg, const struct rmq_walk *walk, const struct msg_view *v)
{
    struct message_search *s = arg;
    if (v->m.queue_offset > s->offset && (s->n == s->most || clock_mono_ms() > s->until_ms)) {
        s->sources->put_back = v->m.queue_offset;
        return false;
    }
    if (is_match(s, &v->m, walk->queue->broker_name)) {
        const bool is_whole = s->most == 1 && api_number(s->a, "whole", 0, 0, 1);
        api_write_message(&s->a->out, &v->m, walk->queue->broker_name, is_whole ? API_BODY_WHOLE : API_BODY);
        s->n++;
    }
    return true;
}

static int from_offset(struct message_search *s)
{
    struct api *a = s->a;
    s->queue = max_i64(s->queue, 0);
    struct rmq_queue named = {.topic = s->topic, .broker_name = s->broker, .id = (int32_t)s->queue};
    struct page_queue one = {&named};
    const int rc = find_sources(s);
    if (rc && (a->err.code == EINVAL || s->broker.len == 0))
        return -1;
    if (s->source_count > 1 || (s->source_count == 0 && s->broker.len == 0))
        return err_set(&a->err, EINVAL, "an offset counts in one queue of one broker: name the broker, too");
    if (s->source_count) /* otherwise the topic has no route, as some of the broker's own */
        named = *s->sources->queue;
    else if ((named.address = rmq_broker_address(a->client, s->broker, &a->err)) == NULL)
        return -1;
    s->sources = &one;
    s->until_ms = clock_mono_ms() + PATIENCE_MS;
    jw_karray(&a->out, "items");
    const struct rmq_walk w = {.queue = &named, .from = s->offset, .to = INT64_MAX, .fn = write_next, .arg = s};
    const int walked = rmq_walk(a->client, &w, &a->err);
    jw_end_array(&a->out);
    if (one.put_back)
        jw_ki64(&a->out, "nextOffset", one.put_back);
    s->sources = NULL;
    return walked;
}

/* ---- messages by id ---- */

int api_find_message(struct api *a, struct str topic, struct str id, struct rmq_found *out)
{
    const struct rmq_key_query q = {.topic = topic, .key = id, .unique = true, .end_ms = INT64_MAX, .max = COPIES_MAX};
    struct rmq_found *found;
    bool there;
    size_t n;
    struct err unknown;
    bool known = rmq_find_offset_id(a->client, topic, id, out, &there, &unknown) == 0;
    if (known && there)
        return 0;
    if (rmq_find_key(a->client, &q, &found, &n, &a->err))
        return -1;
    if (n == 0 && !known)
        return err_set(&a->err, unknown.code, "%s", unknown.text);
    if (n == 0)
        return err_set(&a->err, ENOENT, "topic %.*s has no message %.*s", STR_ARG(topic), STR_ARG(id));
    *out = found[0];
    for (size_t i = 1; i < n; i++)
        if (found[i].v.m.store_time > out->v.m.store_time)
            *out = found[i];
    return 0;
}

/* Writes all messages with this id, or a single one with its whole body. */
static int by_id(struct message_search *s, struct str id)
{
    const struct rmq_key_query q = {
        .topic = s->topic, .key = id, .unique = true, .end_ms = INT64_MAX, .max = COPIES_MAX};
    struct rmq_found *found, one;
    size_t n = 0;
    if (api_number(s->a, "whole", 0, 0, 1) || rmq_find_key(s->a->client, &q, &found, &n, IGNORED))
        n = 0;
    for (size_t i = 0; i < n; i++)
        take_found(s, &found[i], NULL);
    if (n == 0 && api_find_message(s->a, s->topic, id, &one)) {
        if (s->a->err.code != ENOENT)
            return -1;
    } else if (n == 0 && is_match(s, &one.v.m, one.broker_name)) {
        struct jw w = jw_to(&s->all[s->n++].json);
        api_write_message(&w, &one.v.m, one.broker_name, API_BODY_WHOLE);
    }
    write_shown(s);
    return 0;
}

/* A term that cannot be read must not be taken for an absent one. */
static int check_numbers(struct api *a)
{
    static const char *const names[] = {"queue", "offset", "from", "to"};
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        const struct str text = api_param(a, names[i]);
        if (text.len && !str_to_i64(text, &(int64_t){0}))
            return err_set(&a->err, EINVAL, "\"%s\" must be a whole number, and not %.*s", names[i], STR_ARG(text));
    }
    return 0;
}

int api_messages(struct api *a)
{
    const struct str id = str_trim(api_param(a, "id"));
    struct message_search s = {.a = a,
                               .topic = api_needed(a, "topic"),
                               .wish = api_wish(a),
                               .broker = str_trim(api_param(a, "broker")),
                               .queue = api_number(a, "queue", NOT_KNOWN, 0, INT32_MAX),
                               .offset = api_number(a, "offset", NOT_KNOWN, 0, INT64_MAX),
                               .from_ms = api_number(a, "from", 0, 0, INT64_MAX),
                               .to_ms = api_number(a, "to", 0, 0, INT64_MAX),
                               .at = api_param(a, "at"),
                               .most = (size_t)api_number(a, "size", SHOWN, 1, SHOWN_MAX)};
    if (str_is_null(s.topic) || check_numbers(a))
        return -1;
    if ((s.all = arena_calloc(&a->client->arena, s.most * sizeof *s.all)) == NULL)
        return err_set(&a->err, ENOMEM, "out of memory for a list of messages");
    if (id.len)
        return by_id(&s, id);
    return s.offset == NOT_KNOWN ? latest(&s) : from_offset(&s);
}
