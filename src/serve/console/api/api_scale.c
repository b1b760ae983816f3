/*
 * Shows and changes which brokers carry which topics (client/admin/scale/scale.h). A page can let consumers find the
 * new queues first: "step":"open" only creates them, and the same call with "step":"switch", "wait" seconds later, sends
 * messages there. Without a step both happen at once, unless a group broadcasts. Calls can be repeated: when nothing is
 * left to change, they delete topics from brokers where nothing holds them, and close a drained broker. "discardRead",
 * "discardRetained" and "acceptRisks" are the options of the commands.
 */
#include "client/admin/scale/scale.h"

#include "client/admin/new_queues.h"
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
    if (b->remains) {
        jw_kobject(w, "remains");
        remains_write(w, b->remains);
        jw_end_object(w);
    }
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
    bool moves_keys; /* of a drain */
};

static struct remains_consent consent_of(const struct api *a)
{
    return (struct remains_consent){json_bool(a->given, "discardRead", false),
                                    json_bool(a->given, "discardRetained", false),
                                    json_bool(a->given, "acceptRisks", false)};
}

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

/* Then the move of an ordered topic needs a further change before it can end. */
static bool forwards(const struct rmq_scale *s)
{
    for (size_t i = 0; i < s->count; i++)
        if (s->brokers[i].out && rmq_scale_forwards(s, &s->brokers[i]))
            return true;
    return false;
}

/* Writes the topics that the change affects, and returns their number. */
static size_t write_topics(struct api *a, const struct planned *all, size_t n)
{
    struct jw *w = &a->out;
    struct err why;
    size_t shown = 0;
    jw_karray(w, "topics");
    for (size_t i = 0; i < n; i++) {
        if (!all[i].failed && !concerns(&all[i].s, str_trim(json_str(a->given, "broker"))))
            continue;
        jw_begin_object(w);
        write_carriers(w, &all[i].s, true);
        jw_kbool(w, "changes", !all[i].s.is_static && rmq_scale_changes(&all[i].s));
        if (all[i].moves_keys)
            jw_kbool(w, "movesKeys", true);
        if (!forwards(&all[i].s) && rmq_scale_check_stays(&all[i].s, &why))
            jw_kstr(w, "stays", str_from(why.text));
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

static int apply(struct api *a, struct planned *p)
{
    struct rmq_scale *s = &p->s;
    const bool only_opens = str_eqz(str_trim(json_str(a->given, "step")), "open");
    size_t removed;
    if (s->is_static)
        return 0;
    if (gains_queues(s) && api_check_steps(a, s->topic, &p->err))
        return -1;
    if (p->moves_keys && !s->consent.risks)
        return err_set(&p->err, EBUSY,
                       "topic %.*s is not ordered, so its sharding keys would move to other queues: that needs "
                       "\"acceptRisks\"",
                       STR_ARG(s->topic));
    if (!rmq_scale_changes(s))
        return only_opens ? 0 : rmq_scale_clean(a->client, s, &removed, &p->err);
    if (rmq_scale_revive(a->client, s, 1, &p->err) || rmq_scale_open(a->client, s, &p->err))
        return -1;
    return only_opens ? 0 : rmq_scale_switch(a->client, s, &p->err);
}

static plan_fn without_broker;

static int make_plan(struct api *a, struct str topic, plan_fn *plan, struct planned *p)
{
    if (rmq_scale_look(a->client, topic, &p->s, &a->err) || plan(a, &p->s) ||
        rmq_scale_count(a->client, &p->s, consent_of(a), &a->err))
        return -1;
    return plan == without_broker ? rmq_scale_moves_keys(a->client, &p->s, &p->moves_keys, &a->err) : 0;
}

static int change(struct api *a, const struct str *topics, size_t n, plan_fn *plan, size_t *shown)
{
    struct planned *all = arena_calloc(&a->client->arena, (n + 1) * sizeof *all);
    if (all == NULL)
        return err_set(&a->err, ENOMEM, "out of memory for a list of topics");
    for (size_t i = 0; i < n; i++)
        if (make_plan(a, topics[i], plan, &all[i]))
            return -1;
    for (size_t i = 0; i < n && !api_is_preview(a); i++)
        all[i].failed = apply(a, &all[i]) != 0;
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
    return s->is_static ? 0 : rmq_scale_without(a->client, s, api_given(a, "broker"), &a->err);
}

/* Writes how many messages hold the broker. Unless this is a preview, it closes the broker if nothing does. */
static int end_drain(struct api *a)
{
    const struct rmq_broker master = {api_broker(a, api_given(a, "broker"), 0), api_given(a, "broker")};
    struct rmq_remains r;
    struct err why;
    int64_t rest = 0;
    if (master.address == NULL)
        return -1;
    if (rmq_remains(a->client, &master, STR_NULL, &r, &why)) {
        jw_kstr(&a->out, "stays", api_error(a, &why));
        return 0;
    }
    for (enum remains_kind kind = 0; kind < REMAINS_KINDS; kind++)
        rest += remains_hold(&r.counts, kind, consent_of(a)) ? r.counts.of[kind].messages : 0;
    jw_ki64(&a->out, "rest", rest);
    if (api_is_preview(a))
        return 0;
    if (rmq_retire_broker(a->client, &master, consent_of(a), &why))
        jw_kstr(&a->out, "stays", api_error(a, &why));
    else
        jw_kbool(&a->out, "closed", true);
    return 0;
}

int api_drain(struct api *a)
{
    bool left;
    if (change_all(a, without_broker, &left))
        return -1;
    return left || !str_blank(json_str(a->given, "topic")) ? 0 : end_drain(a);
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
