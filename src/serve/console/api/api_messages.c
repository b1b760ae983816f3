/*
 * Finds messages by id, key or offset, or the latest ones, optionally before a given time.
 *
 * The latest messages are searched backwards from the end of each queue. With a filter this can take long, so a request
 * stops after some seconds. Its answer has the messages found so far, and "searchedTo": all matching messages stored
 * since that time are included. A request with this time as ?to= continues the search.
 */
#include "client/message/pull.h"
#include "message/first_time.h"
#include "os/clock.h"
#include "serve/console/api/api.h"

#include <errno.h>
#include <stdlib.h>

enum { SHOWN = 50, SHOWN_MAX = 200, COPIES_MAX = 64, STEP = 1024, PATIENCE_MS = 3000 };

/* ---- the latest messages found so far ---- */

struct shown {
    int64_t time;
    struct buf json;
};

struct message_search {
    struct api *a;
    struct api_wish wish;
    int64_t from_ms, to_ms; /* time range of the search; to_ms 0: until now */
    int64_t end;            /* monotonic time when the search of the current queue stops */
    int64_t complete_since; /* all matching messages stored since this time were found; 0: the search is finished */
    struct shown *all;
    size_t n, most;
    size_t here; /* number of messages found in the current queue */
};

static void take_message(struct message_search *s, const struct msg *m, struct str broker)
{
    const int64_t time = msg_first_time(m); /* brokers search by it */
    size_t at = s->n;
    s->here++;
    if (s->n == s->most) {
        if (time <= s->all[s->n - 1].time)
            return;
        buf_free(&s->all[s->n - 1].json);
        at = s->n - 1;
    } else {
        s->n++;
    }
    for (; at && s->all[at - 1].time < time; at--)
        s->all[at] = s->all[at - 1];
    s->all[at] = (struct shown){.time = time};
    struct jw w = jw_to(&s->all[at].json);
    api_write_message(&w, m, broker, API_BODY);
}

/* Writes the found messages, except those stored before s->complete_since: others of that time may be missing, so the
 * next page lists them all. */
static void write_shown(struct message_search *s)
{
    struct jw *w = &s->a->out;
    while (s->n && s->all[s->n - 1].time < s->complete_since)
        buf_free(&s->all[--s->n].json);
    jw_karray(w, "items");
    for (size_t i = 0; i < s->n; i++) {
        if (buf_ok(&s->all[i].json))
            jw_raw(w, buf_str(&s->all[i].json));
        buf_free(&s->all[i].json);
    }
    jw_end_array(w);
    if (s->complete_since && s->n < s->most)
        jw_ki64(w, "searchedTo", s->complete_since);
}

/* ---- searching all queues backwards ---- */

static bool on_message(void *arg, const struct rmq_walk *walk, const struct msg_view *v)
{
    struct message_search *s = arg;
    if (api_is_wanted(&s->wish, &v->m))
        take_message(s, &v->m, walk->queue->broker_name);
    return true;
}

/* Finds the first message that was stored at s->to_ms or later. A batch topic without one names its last batch. */
static int end_of(struct message_search *s, const struct rmq_queue *q, int64_t *to, struct err *err)
{
    struct rmq_pulled got;
    struct msg_view v;
    if (rmq_offset_at(s->a->client, q, s->to_ms, to, err))
        return -1;
    const struct rmq_pull p = {.offset = *to, .max_messages = 1};
    if (rmq_pull(s->a->client, q, &p, &got, IGNORED) == 0 && rmq_next_message(&got.body, &v) &&
        v.m.store_time < s->to_ms)
        *to = got.max_offset;
    return 0;
}

static int range_of(struct message_search *s, const struct rmq_queue *q, int64_t *from, int64_t *to, struct err *err)
{
    struct rmq_client *c = s->a->client;
    return (s->from_ms ? rmq_offset_at(c, q, s->from_ms, from, err) : rmq_min_offset(c, q, from, err)) ||
                   (s->to_ms ? end_of(s, q, to, err) : rmq_max_offset(c, q, to, err))
               ? -1
               : 0;
}

/* Records that a queue was not searched before `offset`. Other messages of the same millisecond may be missing, too. */
static void stop_at(struct message_search *s, const struct rmq_queue *q, int64_t offset)
{
    const struct rmq_pull p = {.offset = offset, .max_messages = 1};
    struct rmq_pulled got;
    struct msg_view v;
    if (rmq_pull(s->a->client, q, &p, &got, IGNORED) == 0 && rmq_next_message(&got.body, &v) &&
        msg_first_time(&v.m) >= s->complete_since)
        s->complete_since = msg_first_time(&v.m) + 1;
}

static int search_queue(struct message_search *s, const struct rmq_queue *q, struct err *err)
{
    bool filtered = s->wish.tag || s->wish.key.len || s->wish.text.len || s->wish.field.len;
    int64_t first, end, step = filtered ? STEP : (int64_t)s->most;
    if (range_of(s, q, &first, &end, err))
        return -1;
    for (s->here = 0; end > first && s->here < s->most;) {
        struct rmq_walk w = {.queue = q,
                             .from = end - step > first ? end - step : first,
                             .to = end,
                             .expression = s->wish.tag,
                             .fn = on_message,
                             .arg = s};
        if (rmq_walk(s->a->client, &w, err))
            return -1;
        end = w.from;
        if (end > first && clock_mono_ms() > s->end) {
            stop_at(s, q, end);
            return 0;
        }
    }
    return 0;
}

/* Finds the latest messages of all queues. If a queue cannot be read, adds an error and continues. */
static int newest_of(struct message_search *s, struct str topic)
{
    struct rmq_queue *queues;
    struct err err;
    size_t n;
    bool is_forbidden = false;
    int64_t begin = clock_mono_ms();
    if (api_queues(s->a, topic, &queues, &n))
        return -1;
    jw_karray(&s->a->out, "errors");
    if (n == 0) /* dead-letter topics made by RocketMQ before 4.9.2 do not permit reading */
        jw_str(&s->a->out, STR_LIT("No queue of this topic can be read. Allow reading on the page of the topic."));
    for (size_t i = 0; i < n; i++) {
        s->end = begin + PATIENCE_MS * (int64_t)(i + 1) / (int64_t)n;
        if (search_queue(s, &queues[i], &err) == 0)
            continue;
        jw_str(&s->a->out, api_error(s->a, &err));
        is_forbidden |= rmq_has_remark(&err, REMARK_LACKS_PERMISSION);
    }
    jw_end_array(&s->a->out);
    if (is_forbidden)
        jw_kbool(&s->a->out, "forbidden", true);
    return 0;
}

/* ---- messages from an offset on ---- */

static bool write_next(void *arg, const struct rmq_walk *walk, const struct msg_view *v)
{
    struct message_search *s = arg;
    api_write_message(&s->a->out, &v->m, walk->queue->broker_name, API_BODY);
    return ++s->n < s->most;
}

/* Writes the messages of a queue from `offset` on, oldest first. */
static int from_offset(struct api *a, struct str topic, int64_t offset, int64_t most)
{
    struct rmq_queue q = {
        .topic = topic, .broker_name = api_needed(a, "broker"), .id = (int32_t)api_number(a, "queue", 0, 0, INT32_MAX)};
    struct message_search s = {.a = a, .most = (size_t)most};
    struct rmq_walk w = {.queue = &q, .from = offset, .to = INT64_MAX, .fn = write_next, .arg = &s};
    if (str_is_null(q.broker_name) || (q.address = rmq_broker_address(a->client, q.broker_name, &a->err)) == NULL)
        return -1;
    api_choose_reader(a);
    jw_karray(&a->out, "items");
    int r = rmq_walk(a->client, &w, &a->err);
    jw_end_array(&a->out);
    return r;
}

/* ---- messages by id or key ---- */

static int by_key(struct message_search *s, const struct rmq_key_query *q)
{
    struct rmq_found *found;
    size_t n;
    if (rmq_find_key(s->a->client, q, &found, &n, &s->a->err))
        return -1;
    for (size_t i = 0; i < n; i++)
        if (api_is_wanted(&s->wish, &found[i].v.m))
            take_message(s, &found[i].v.m, found[i].broker_name);
    return 0;
}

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
static int by_id(struct message_search *s, struct str topic, struct str id)
{
    const struct rmq_key_query q = {.topic = topic, .key = id, .unique = true, .end_ms = INT64_MAX, .max = COPIES_MAX};
    struct rmq_found one;
    if (api_number(s->a, "whole", 0, 0, 1) == 0 && by_key(s, &q) == 0 && s->n)
        return 0;
    if (api_find_message(s->a, topic, id, &one))
        return s->a->err.code == ENOENT ? 0 : -1;
    s->n = 1;
    s->all[0] = (struct shown){.time = one.v.m.store_time};
    struct jw w = jw_to(&s->all[0].json);
    api_write_message(&w, &one.v.m, one.broker_name, API_BODY_WHOLE);
    return 0;
}

int api_messages(struct api *a)
{
    struct str topic = api_needed(a, "topic"), id = str_trim(api_param(a, "id"));
    int64_t most = api_number(a, "size", SHOWN, 1, SHOWN_MAX), offset = api_number(a, "offset", -1, 0, INT64_MAX);
    struct message_search s = {.a = a,
                               .wish = api_wish(a),
                               .from_ms = api_number(a, "from", 0, 0, INT64_MAX),
                               .to_ms = api_number(a, "to", 0, 0, INT64_MAX),
                               .most = (size_t)most};
    if (str_is_null(topic))
        return -1;
    if (offset >= 0)
        return from_offset(a, topic, offset, most);
    s.all = arena_calloc(&a->client->arena, s.most * sizeof *s.all);
    if (s.all == NULL)
        return err_set(&a->err, ENOMEM, "out of memory");
    const struct rmq_key_query q = {.topic = topic,
                                    .key = s.wish.key,
                                    .begin_ms = s.from_ms,
                                    .end_ms = s.to_ms ? s.to_ms : clock_wall_ms() + 60000,
                                    .max = (int32_t)most};
    int r = id.len ? by_id(&s, topic, id) : s.wish.key.len ? by_key(&s, &q) : newest_of(&s, topic);
    write_shown(&s);
    return r;
}
