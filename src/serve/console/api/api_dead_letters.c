/*
 * Counts, resends and drops a selection of dead letters. A preview names the ranges of offsets that it has counted, and the
 * change is made only within these. It works for a short time and returns the ranges that remain, with which the page calls again.
 */
#include "base/minmax.h"
#include "client/admin/dead_selection.h"
#include "client/admin/group.h"
#include "os/clock.h"
#include "serve/console/api/api.h"

#include <errno.h>

enum { COUNT_MS = 20000, STEP_MS = 2000, REASONS_MAX = 100 };

/* A mistake must not select all. */
static int read_number(struct api *a, const char *name, struct str text, int64_t *out)
{
    if (str_is_null(text) || (str_to_i64(text, out) && *out > 0))
        return 0;
    return err_set(&a->err, EINVAL, "\"%s\" must be a whole number above 0", name);
}

static int read_selection(struct api *a, struct dead_order *o)
{
    struct dead_selection *s = &o->selection;
    int64_t rate = 0;
    s->group = api_given(a, "group");
    s->reason = json_str(a->given, "reason");
    s->is_whole_reason = json_bool(a->given, "exact", false);
    if (str_is_null(s->group) || read_number(a, "from", json_str(a->given, "from"), &s->from_ms) ||
        read_number(a, "to", json_str(a->given, "to"), &s->to_ms) ||
        read_number(a, "rate", json_str(a->given, "rate"), &rate))
        return -1;
    o->per_second = (double)rate;
    return 0;
}

static int read_ranges(struct api *a, struct dead_order *o)
{
    const struct json *given = json_get(a->given, "ranges");
    const struct str topic = rmq_dead_letter_topic(a->client, o->selection.group);
    if (given == NULL || given->kind != JSON_ARRAY)
        return err_set(&a->err, EINVAL, "%.*s needs the \"ranges\" of its preview", STR_ARG(a->request->path));
    if ((o->ranges = arena_calloc(&a->client->arena, (given->count + 1) * sizeof *o->ranges)) == NULL)
        return err_set(&a->err, ENOMEM, "out of memory for a request");
    JSON_EACH(one, given) {
        struct dead_range r = {{topic, json_str(one, "broker")}, json_i64(one, "from", -1), json_i64(one, "to", -1)};
        if (r.queue.broker_name.len == 0 || !str_to_i32(json_str(one, "queue"), &r.queue.id) || r.from < 0 || r.to < 0)
            return err_set(&a->err, EINVAL, "each of the \"ranges\" needs broker, queue, from and to");
        if ((r.queue.address = api_broker(a, r.queue.broker_name, 0)) == NULL)
            return -1;
        o->ranges[o->range_count++] = r;
    }
    return 0;
}

static void write_result(struct api *a, const struct dead_order *o, const struct dead_result *r)
{
    jw_members(&a->out, JW("count", r->count), JW("cleared", r->cleared), JW_BOOL("lacksMarks", r->lacks_marks));
    rmq_dead_write_reasons(&a->out, r, REASONS_MAX);
    jw_karray(&a->out, "ranges");
    for (const struct dead_range *one = o->ranges; one && one < o->ranges + o->range_count; one++)
        if (one->from < one->to)
            jw_object(&a->out, JW("broker", one->queue.broker_name), JW("queue", one->queue.id), JW("from", one->from),
                      JW("to", one->to));
    jw_end_array(&a->out);
}

/* Changes nothing. Its ranges are those that it has counted, which are fewer than all if that takes too long. */
static int survey(struct api *a, struct dead_order *o)
{
    struct dead_result r;
    bool is_cut = false;
    int64_t newest_ms = 0;
    o->until_ms = clock_mono_ms() + COUNT_MS;
    api_choose_reader(a);
    if (rmq_dead_prepare(a->client, o, &a->err))
        return -1;
    int64_t *begins = arena_calloc(&a->client->arena, (o->range_count + 1) * sizeof *begins);
    if (begins == NULL)
        return err_set(&a->err, ENOMEM, "out of memory for a request");
    for (size_t i = 0; i < o->range_count; i++)
        begins[i] = o->ranges[i].from;
    if (rmq_dead_run(a->client, o, &r, &a->err))
        return -1;
    for (size_t i = 0; i < o->range_count; i++) {
        is_cut |= o->ranges[i].from < o->ranges[i].to;
        o->ranges[i].to = o->ranges[i].from;
        o->ranges[i].from = begins[i];
    }
    write_result(a, o, &r);
    if (is_cut && o->missed == NULL)
        o->missed = "there are too many to count here; choose a later start, or use crocket dead";
    /* As "to", this protects later letters even if the topic is made anew, and so uses its offsets again. */
    for (size_t i = 0; i < r.reason_count; i++)
        newest_ms = max_i64(newest_ms, r.reasons[i].last_ms);
    jw_members(&a->out, JW("before", newest_ms + 1), JW("incomplete", o->missed));
    return 0;
}

int api_dead_reasons(struct api *a)
{
    struct dead_order o = {.selection.group = api_needed(a, "group"), .action = DEAD_COUNT};
    return str_is_null(o.selection.group) ? -1 : survey(a, &o);
}

static int change(struct api *a, enum dead_action action)
{
    struct dead_order o = {.action = action, .is_preview = api_is_preview(a)};
    struct dead_result r;
    if (read_selection(a, &o))
        return -1;
    if (o.is_preview)
        return survey(a, &o);
    api_choose_reader(a);
    if (read_ranges(a, &o))
        return -1;
    o.until_ms = clock_mono_ms() + STEP_MS;
    if (rmq_dead_run(a->client, &o, &r, &a->err))
        return -1;
    write_result(a, &o, &r);
    return 0;
}

int api_resend_selected(struct api *a)
{
    return change(a, DEAD_RESEND);
}

int api_drop_selected(struct api *a)
{
    return change(a, DEAD_DROP);
}
