/* Creates, changes, deletes and resets consumer groups. */
#include "client/admin/group_reset.h"
#include "model/lane.h"
#include "model/rate.h"
#include "os/clock.h"
#include "serve/console/api/api_plan.h"

#include <errno.h>

enum { RETRIES = 16, RETRIES_MAX = 1000 };

/* Masters may have the group from an earlier call that has missed the others. */
int api_create_group(struct api *a)
{
    const char *name = api_given_name(a);
    int64_t retries = json_i64(a->given, "retries", RETRIES);
    struct kv_pair pairs[] = {
        {STR_LIT(SET_RETRIES), api_text(a, retries)},
        {STR_LIT(SET_ORDERLY), str_from(json_bool(a->given, "ordered", false) ? "true" : "false")}};
    const struct kv_table wanted = {pairs, 2};
    struct planner r;
    struct plan p;
    if (name == NULL || api_planner(a, STR_NULL, &r))
        return -1;
    r.only_warns = true;
    if (retries < 0 || retries > RETRIES_MAX)
        return err_set(&a->err, EINVAL, "\"retries\" must be 0 to %d", RETRIES_MAX);
    if (plan_read(&p, &r, PLAN_GROUP, name, &a->err))
        return -1;
    if (p.holders == r.masters.count || plan_differs(&p, &wanted, pairs[0].key) ||
        plan_differs(&p, &wanted, pairs[1].key))
        return err_set(&a->err, EALREADY, "group %s exists already", name);
    jw_members(&a->out, JW("name", name));
    return plan_change(&p, &wanted, REACH_LACKING, &a->err) ? -1 : api_run_to_end(a, &p);
}

/* Changes a group on all masters. Only a lane may be new. */
int api_change_group(struct api *a)
{
    const char *name = api_given_name(a);
    const struct json *policy = json_get(a->given, "retryPolicy");
    struct kv_table wanted = {0};
    struct planner r;
    struct plan p;
    if (name == NULL || api_want_attributes(a, &wanted) || api_want_bool(a, "paused", SET_PAUSED, &wanted) ||
        api_planner(a, STR_NULL, &r))
        return -1;
    const struct str rate = SETTING(&wanted, "consume.rate");
    if (api_is_preview(a) && rate.len && rate_per_second(rate) <= 0) /* no broker sees a preview */
        return err_set(&a->err, EINVAL, RATE_REFUSAL, STR_ARG(rate));
    r.finds_by_name = true;
    if (plan_read(&p, &r, PLAN_GROUP, name, &a->err))
        return -1;
    bool is_lane = SETTING(&wanted, LANE_OF).len;
    if (p.holders == 0 && !is_lane)
        return err_set(&a->err, ENOENT, "there is no group %s", name);
    if (policy && policy->kind != JSON_OBJECT)
        return err_set(&a->err, EINVAL, "\"retryPolicy\" must be an object, as groupRetryPolicy of RocketMQ");
    if (policy)
        settings_put(&a->client->arena, &wanted, STR_LIT(SET_POLICY), policy->text);
    if (plan_change(&p, &wanted, REACH_ALL, &a->err) || api_run_each(a, &p) || api_write_changes(a, &p))
        return -1;
    if (is_lane && plan_any_has(&p, LANE_OF, ""))
        jw_kbool(&a->out, "becomesLane", true);
    api_concerned(a, &(struct str){name, strlen(name)}, 1);
    return 0;
}

/* Deletes the group with its offsets, retry topic and dead letters. */
int api_delete_group(struct api *a)
{
    const struct str group = str_from(api_given_name(a));
    struct rmq_progress p;
    struct planner r;
    struct plan plan;
    if (str_is_null(group) || api_planner(a, STR_NULL, &r) || plan_read(&plan, &r, PLAN_GROUP, group.ptr, &a->err))
        return -1;
    if (plan.holders == 0)
        return err_set(&a->err, ENOENT, "there is no group %s", group.ptr);
    plan.with_offsets = true;
    if (plan_deletion(&plan, &a->err))
        return -1;
    api_changes_begin(a);
    for (size_t i = 0; i < r.masters.count; i++)
        api_change(a, r.masters.items[i].name, "group", group, STR_NULL, NULL);
    if (rmq_group_progress(a->client, group, STR_NULL, &p, IGNORED) == 0)
        for (size_t i = 0; i < p.count; i++) {
            const struct rmq_queue_progress *q = &p.queues[i];
            const char *where = arena_printf(&a->client->arena, "%.*s, %.*s %d", STR_ARG(q->queue.topic),
                                             STR_ARG(q->queue.broker_name), q->queue.id);
            api_change(a, str_from(where), "offset", api_text(a, q->consumer_offset), STR_NULL, NULL);
        }
    api_changes_end(a);
    api_concerned(a, &group, 1);
    int64_t unread = plan_unread_of_group(&plan, STR_NULL);
    if (unread >= 0)
        jw_ki64(&a->out, "unread", unread);
    int rc = plans_run(&plan, 1, &a->err);
    api_write_warnings(a, &plan);
    return rc;
}

static void write_ends(struct api *a, const struct group_reset *preview, int64_t before_ms)
{
    jw_karray(&a->out, "upTo");
    for (const struct offset_move *m = preview->moves; m < preview->moves + preview->count; m++)
        jw_object(&a->out, JW("broker", m->queue.broker_name), JW("queue", m->queue.id), JW("offset", m->to),
                  JW("before", before_ms));
    jw_end_array(&a->out);
}

static int skip_to_ends(struct api *a, struct rmq_reset r, const struct json *given, struct group_reset *out)
{
    if (given->kind != JSON_ARRAY)
        return err_set(&a->err, EINVAL, "\"upTo\" must be the list that the preview has returned");
    struct rmq_queue_offsets ends = {arena_alloc(&a->client->arena, (given->count + 1) * sizeof *ends.items)};
    if (ends.items == NULL)
        return err_set(&a->err, ENOMEM, "out of memory for a request");
    JSON_EACH(one, given) {
        const int64_t id = json_i64(one, "queue", -1), offset = json_i64(one, "offset", -1);
        r.time_ms = json_i64(one, "before", -1);
        if (id < 0 || id > INT32_MAX || offset < 0 || r.time_ms < 0) /* a mistake must not skip all */
            return err_set(&a->err, EINVAL,
                           "each item of \"upTo\" needs the broker, queue, offset and before of the preview");
        ends.items[ends.count++] = (struct queue_offset){{r.topic, json_str(one, "broker"), (int32_t)id}, offset};
    }
    return rmq_skip_group_to(a->client, &r, &ends, out, &a->err);
}

/* Resets a group's offsets to a given time. "time": -1 means the end of each queue. */
int api_reset_group(struct api *a)
{
    const struct rmq_reset r = {.group = api_given(a, "group"),
                                .topic = api_given(a, "topic"),
                                .time_ms = json_i64(a->given, "time", -2),
                                .force = true};
    const struct json *up_to = json_get(a->given, "upTo");
    const int64_t now_ms = clock_wall_ms();
    struct group_reset done;
    if (str_is_null(r.group) || str_is_null(r.topic))
        return -1;
    if (r.time_ms < -1)
        return err_set(&a->err, EINVAL, "%.*s needs \"time\", in ms since 1970, or -1 for the end",
                       STR_ARG(a->request->path));
    if (up_to && !api_is_preview(a) ? skip_to_ends(a, r, up_to, &done)
                                    : rmq_reset_group(a->client, &r, api_is_preview(a), &done, &a->err))
        return -1;
    if (api_is_preview(a) && (r.time_ms < 0 || r.time_ms > now_ms)) /* messages that are yet to come would be skipped */
        write_ends(a, &done, now_ms);
    api_changes_begin(a);
    for (const struct offset_move *m = done.moves; m < done.moves + done.count; m++) {
        const char *where = arena_printf(&a->client->arena, "%.*s %d", STR_ARG(m->queue.broker_name), m->queue.id);
        api_change(a, str_from(where), "offset", m->from < 0 ? STR_NULL : api_text(a, m->from), api_text(a, m->to),
                   NULL);
    }
    api_changes_end(a);
    jw_members(&a->out, JW("again", done.again), JW("skipped", done.skipped), JW("queues", done.count));
    api_concerned(a, &r.group, 1);
    return 0;
}
