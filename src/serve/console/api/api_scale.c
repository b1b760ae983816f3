/*
 * Shows and changes which brokers carry which topics (client/admin/scale/scale.h). A page can let consumers find the
 * new queues first: "step":"open" only creates them, and the same call with "step":"switch", "wait" seconds later, sends
 * messages there. Without a step both happen at once, unless a group broadcasts. Calls can be repeated: when nothing is
 * left to change, they delete topics from brokers that have no messages left.
 */
#include "client/admin/scale/scale.h"

#include "client/admin/new_queues.h"
#include "client/admin/scale/waiting.h"
#include "serve/console/api/api_plan.h"

#include <errno.h>
#include <stdio.h>

/* ---- brokers that have a topic ---- */

static void write_broker(struct jw *w, const struct rmq_scale *s, const struct rmq_carrier *b, bool planned)
{
    jw_begin_object(w);
    jw_members(w, JW("broker", b->name), JW("queues", b->queues), JW_DOUBLE("part", rmq_scale_part(s, b, false)));
    if (planned)
        jw_members(w, JW("next", b->next), JW_DOUBLE("nextPart", rmq_scale_part(s, b, true)));
    jw_members(w, JW("stored", b->stored), JW("left", b->left + b->waiting), JW("updated", b->updated_ms),
               JW_BOOL("leaving", planned ? rmq_scale_goes(s, b) : rmq_scale_is_leaving(s, b)));
    jw_end_object(w);
}

static void write_carriers(struct jw *w, const struct rmq_scale *s, bool planned)
{
    jw_members(w, JW("topic", s->topic), JW_BOOL("ordered", s->ordered), JW_BOOL("static", s->is_static));
    jw_karray(w, "brokers");
    for (size_t i = 0; i < s->count; i++)
        write_broker(w, s, &s->brokers[i], planned);
    jw_end_array(w);
}

int api_carriers(struct api *a)
{
    struct str topic = api_needed(a, "topic");
    struct rmq_scale s;
    if (str_is_null(topic) || rmq_scale_look(a->client, topic, &s, &a->err))
        return -1;
    write_carriers(&a->out, &s, false);
    return 0;
}

static void write_item(struct api *a, const struct api_item *item)
{
    struct rmq_scale s;
    struct err err;
    jw_begin_object(&a->out);
    if (rmq_scale_look(a->client, item->name, &s, &err)) {
        jw_members(&a->out, JW("topic", item->name), JW("error", api_error(a, &err)));
    } else
        write_carriers(&a->out, &s, false);
    jw_end_object(&a->out);
}

int api_all_carriers(struct api *a)
{
    struct str *names;
    size_t n;
    if (rmq_scale_topics(a->client, &names, &n, &a->err))
        return -1;
    struct api_item *topics = api_items(a, names, n);
    if (topics == NULL)
        return -1;
    api_list(a, topics, n, write_item);
    return 0;
}

/* ---- changing the brokers of a topic ---- */

typedef int plan_fn(struct api *a, struct rmq_scale *s);

struct planned {
    struct rmq_scale s;
    struct err err;
    bool failed;
};

static void write_changes(struct api *a, const struct planned *p)
{
    const struct rmq_scale *s = &p->s;
    char what[300]; /* names of topics have at most 255 bytes */
    snprintf(what, sizeof what, "queues of %.*s", STR_ARG(s->topic));
    for (size_t i = 0; i < s->count; i++)
        if (s->brokers[i].queues != s->brokers[i].next)
            api_change(a, s->brokers[i].name, what, api_text(a, s->brokers[i].queues), api_text(a, s->brokers[i].next),
                       p->failed ? &p->err : NULL);
}

/* Returns whether the answer lists the topic: its queues change, at once or when their messages are consumed, or it is
 * a static topic of the broker, which cannot move. */
static bool concerns(const struct rmq_scale *s, struct str broker)
{
    const struct rmq_carrier *b = rmq_scale_broker(s, broker);
    if (s->is_static)
        return b && b->queues > 0;
    bool some = rmq_scale_changes(s);
    for (size_t i = 0; i < s->count; i++)
        some |= rmq_scale_goes(s, &s->brokers[i]);
    return some;
}

/* Writes the topics that the change affects, and returns their number. */
static size_t write_topics(struct api *a, const struct planned *all, size_t n)
{
    struct jw *w = &a->out;
    size_t shown = 0;
    jw_karray(w, "topics");
    for (size_t i = 0; i < n; i++) {
        if (!all[i].failed && !concerns(&all[i].s, str_trim(json_str(a->given, "broker"))))
            continue;
        jw_begin_object(w);
        write_carriers(w, &all[i].s, true);
        jw_kbool(w, "changes", !all[i].s.is_static && rmq_scale_changes(&all[i].s));
        if (all[i].failed)
            jw_kstr(w, "error", api_error(a, &all[i].err));
        jw_end_object(w);
        shown++;
    }
    jw_end_array(w);
    return shown;
}

static bool gains_queues(const struct rmq_scale *s)
{
    for (size_t i = 0; !s->is_static && i < s->count; i++)
        if (s->brokers[i].next > s->brokers[i].queues)
            return true;
    return false;
}

/* Writes how long the caller has to wait between the steps. */
static void write_wait(struct api *a, const struct planned *all, size_t n)
{
    int32_t seconds = 0;
    for (size_t i = 0; i < n && seconds < NEW_QUEUES_BROADCAST_S; i++)
        if (gains_queues(&all[i].s))
            seconds = rmq_new_queues_wait(a->client, all[i].s.topic).seconds;
    jw_ki64(&a->out, "wait", seconds);
}

static int apply(struct api *a, struct rmq_scale *s, struct err *err)
{
    struct str step = str_trim(json_str(a->given, "step"));
    size_t removed;
    if (s->is_static)
        return 0;
    if (gains_queues(s) && api_check_steps(a, s->topic, err))
        return -1;
    if (rmq_scale_changes(s))
        return rmq_scale_open(a->client, s, err) || (!str_eqz(step, "open") && rmq_scale_switch(a->client, s, err)) ? -1
                                                                                                                    : 0;
    if (str_eqz(step, "open"))
        return 0;
    return rmq_scale_clean(a->client, s, &removed, err) ? -1 : rmq_scale_check_retained(s, err);
}

static int change(struct api *a, const struct str *topics, size_t n, plan_fn *plan, size_t *shown)
{
    struct planned *all = arena_calloc(&a->client->arena, (n + 1) * sizeof *all);
    if (all == NULL)
        return err_set(&a->err, ENOMEM, "out of memory for a list of topics");
    for (size_t i = 0; i < n; i++)
        if (rmq_scale_look(a->client, topics[i], &all[i].s, &a->err) || plan(a, &all[i].s))
            return -1;
    for (size_t i = 0; i < n && !api_is_preview(a); i++)
        all[i].failed = apply(a, &all[i].s, &all[i].err) != 0;
    api_changes_begin(a);
    for (size_t i = 0; i < n; i++)
        write_changes(a, &all[i]);
    api_changes_end(a);
    *shown = write_topics(a, all, n);
    if (api_is_step(a, "open"))
        write_wait(a, all, n);
    return 0;
}

/* Plans and makes the changes for one topic, or for all topics that can move ("size" limits their number). Sets *left
 * if more topics follow, or if some have to stay on the broker. */
static int change_all(struct api *a, plan_fn *plan, bool *left)
{
    struct str one = str_trim(json_str(a->given, "topic")), *topics = &one;
    size_t n = 1, shown;
    if (str_is_null(api_given(a, "broker")) || (str_blank(one) && rmq_scale_topics(a->client, &topics, &n, &a->err)))
        return -1;
    int64_t size = json_i64(a->given, "size", 0), page = json_i64(a->given, "page", 0);
    size_t first = size > 0 && page > 0 ? (size_t)page * (size_t)size : 0;
    first = first < n ? first : n;
    size_t end = size > 0 && (size_t)size < n - first ? first + (size_t)size : n;
    if (change(a, topics + first, end - first, plan, &shown))
        return -1;
    jw_ki64(&a->out, "total", (int64_t)n);
    *left = shown || end < n;
    return 0;
}

/* Reads "brokers":"broker-a,broker-b". An optional "queues":"8,4" sets the exact numbers of queues, for example to
 * revert a change. */
static int to_brokers(struct api *a, struct rmq_scale *s)
{
    struct str brokers = api_given(a, "brokers"), queues = str_trim(json_str(a->given, "queues")), name, number;
    size_t all = 0;
    int32_t n;
    if (rmq_scale_to(s, brokers, &a->err))
        return -1;
    if (str_blank(queues))
        return 0;
    while (str_split(&brokers, ',', &name)) {
        if (!str_split(&queues, ',', &number) || !str_to_i32(str_trim(number), &n) || n < 1)
            return err_set(&a->err, EINVAL, "\"queues\" needs a number for each of the brokers, like 8,4");
        rmq_scale_broker(s, str_trim(name))->next = n;
        all += (size_t)n;
    }
    if (s->ordered && all != s->places.count)
        return err_set(&a->err, EINVAL, "topic %.*s is ordered: it keeps its %zu queues, not %zu", STR_ARG(s->topic),
                       s->places.count, all);
    return 0;
}

int api_scale(struct api *a)
{
    struct str topic = api_given(a, "topic");
    size_t shown;
    return str_is_null(topic) || str_is_null(api_given(a, "brokers")) ? -1 : change(a, &topic, 1, to_brokers, &shown);
}

static int without_broker(struct api *a, struct rmq_scale *s)
{
    return s->is_static ? 0 : rmq_scale_without(s, api_given(a, "broker"), &a->err);
}

/* Writes how many messages the broker still has to deliver or to retain. At 0 its server can be stopped. */
static int write_rest(struct api *a)
{
    const char *address = api_broker(a, api_given(a, "broker"), 0);
    struct topic_config_wrapper topics;
    struct rmq_retained *retained;
    size_t count;
    int64_t rest;
    if (address == NULL || rmq_rest(a->client, address, &rest, &a->err) ||
        rmq_retained_at(a->client, address, 0, &topics, &retained, &count, &a->err))
        return -1;
    for (size_t i = 0; i < count; i++)
        rest += retained[i].messages;
    jw_ki64(&a->out, "rest", rest);
    return 0;
}

int api_drain(struct api *a)
{
    bool left;
    if (change_all(a, without_broker, &left))
        return -1;
    return left || !str_blank(json_str(a->given, "topic")) ? 0 : write_rest(a);
}

static int share_of(struct api *a, struct rmq_scale *s)
{
    bool alone = rmq_scale_has_all(s, api_given(a, "broker")) && str_blank(json_str(a->given, "topic"));
    return s->is_static || alone
               ? 0
               : rmq_scale_share(s, api_given(a, "broker"), json_double(a->given, "part", -1), &a->err);
}

int api_share(struct api *a)
{
    bool left;
    return change_all(a, share_of, &left);
}
