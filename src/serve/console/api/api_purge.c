/* Purges a topic. A preview says where its counts end, and a purge that repeats this leaves what has arrived since. */
#include "client/admin/purge.h"
#include "client/admin/topic.h"
#include "os/clock.h"
#include "serve/console/api/api_plan.h"

#include <errno.h>

static int make_room(struct api *a, size_t count, struct rmq_purge_limits *out)
{
    *out = (struct rmq_purge_limits){arena_calloc(&a->client->arena, (count + 1) * sizeof *out->items)};
    return out->items ? 0 : err_set(&a->err, ENOMEM, "out of memory for a request");
}

static int read_limits(struct api *a, const struct json *given, struct rmq_purge_limits *out)
{
    if (given->kind != JSON_ARRAY)
        return err_set(&a->err, EINVAL, "\"upTo\" must be the list that the preview has returned");
    if (make_room(a, given->count, out))
        return -1;
    JSON_EACH(one, given) {
        const struct rmq_purge_limit l = {json_str(one, "broker"), json_i64(one, "before", 0),
                                          json_i64(one, "logEnd", 0)};
        if (l.broker.len == 0 || l.before_ms <= 0) /* a mistake must not purge all */
            return err_set(&a->err, EINVAL, "each item of \"upTo\" needs the broker and before of the preview");
        out->items[out->count++] = l;
    }
    return 0;
}

static void write_limits(struct api *a, const struct rmq_purge_limits *all)
{
    jw_karray(&a->out, "upTo");
    for (const struct rmq_purge_limit *l = all->items; l < all->items + all->count; l++)
        jw_object(&a->out, JW("broker", l->broker), JW("before", l->before_ms), JW("logEnd", l->log_end));
    jw_end_array(&a->out);
}

static int warn_of_unread(struct api *a, struct str topic)
{
    const char *name = api_given_name(a);
    struct planner r;
    struct plan p;
    if (name == NULL || api_planner(a, topic, &r) || plan_begin(&p, &r, PLAN_TOPIC, name, &a->err))
        return -1;
    plan_warn_of_groups(&p);
    api_write_warnings(a, &p);
    return 0;
}

int api_purge_topic(struct api *a)
{
    const struct json *before = json_get(a->given, "before"), *up_to = json_get(a->given, "upTo");
    const struct purge_order order = {api_given(a, "name"), json_int(before, 0)};
    struct rmq_brokers brokers;
    struct purge_counts all = {0}, one;
    struct rmq_purge_limits given, counted;
    const struct rmq_purge_limits *limits = up_to ? &given : NULL;
    const int64_t own_before_ms = before ? order.before_ms : clock_wall_ms(); /* for brokers that do not tell theirs */
    if (str_is_null(order.topic) || rmq_topic_brokers(a->client, order.topic, &brokers, &a->err))
        return -1;
    if (before && order.before_ms <= 0) /* a mistake must not purge all */
        return err_set(&a->err, EINVAL, "\"before\" must be a time in ms since 1970");
    if ((up_to && read_limits(a, up_to, &given)) || make_room(a, brokers.count, &counted))
        return -1;
    api_changes_begin(a);
    for (size_t i = 0; i < brokers.count; i++) {
        const struct purge_order own = rmq_purge_order_for(&order, limits, brokers.items[i].name);
        if (rmq_purge_at(a->client, brokers.items[i].address, &own, true, &one, &a->err)) {
            if (!rmq_is_away(a->client, &brokers.items[i], &a->err))
                return -1;
            api_change(a, brokers.items[i].name, "messages", STR_NULL, STR_NULL, &a->err);
            continue;
        }
        api_change(a, brokers.items[i].name, "messages", api_text(a, one.purged + one.left), api_text(a, one.left),
                   NULL);
        counted.items[counted.count++] =
            (struct rmq_purge_limit){brokers.items[i].name, one.before_ms ? one.before_ms : own_before_ms, one.log_end};
        all = (struct purge_counts){all.purged + one.purged, 0, all.retries + one.retries, all.delayed + one.delayed};
    }
    api_changes_end(a);
    if (api_is_preview(a) && all.purged && warn_of_unread(a, order.topic))
        return -1;
    if (api_is_preview(a))
        write_limits(a, &counted);
    else if (rmq_purge_topic(a->client, &order, limits, &brokers, &all, &a->err))
        return -1;
    jw_members(&a->out, JW("messages", all.purged), JW("retries", all.retries), JW("delayed", all.delayed),
               JW_BOOL("final", true));
    api_concerned_by_topic(a, order.topic);
    return 0;
}
