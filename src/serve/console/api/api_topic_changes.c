/* Creates, changes and deletes topics, on all brokers. */
#include "client/admin/new_queues.h"
#include "client/admin/purge.h"
#include "client/admin/topic.h"
#include "model/topic_retention.h"
#include "os/clock.h"
#include "serve/console/api/api_plan.h"

#include <errno.h>

enum { QUEUES_MAX = 1024, PERM_MAX = TOPIC_PERM_READ | TOPIC_PERM_WRITE | TOPIC_PERM_INHERIT };

static int want_number(struct api *a, const char *member, const char *key, int64_t least, int64_t most,
                       struct kv_table *wanted)
{
    const int64_t absent = INT64_MIN, n = json_i64(a->given, member, absent);
    if (n == absent)
        return 0;
    settings_put(&a->client->arena, wanted, str_from(key), api_text(a, n));
    return n >= least && n <= most
               ? 0
               : err_set(&a->err, EINVAL, "\"%s\" must be %lld to %lld", member, (long long)least, (long long)most);
}

/* Creates a topic; an existing one is an error and stays unchanged. The user need not be allowed to read topics. */
int api_create_topic(struct api *a)
{
    const char *name = api_given_name(a);
    struct kv_table wanted = {0};
    struct planner r;
    struct plan p;
    if (name == NULL || want_number(a, "queues", SET_QUEUES, 1, QUEUES_MAX, &wanted) ||
        api_want_bool(a, "ordered", SET_ORDER, &wanted))
        return -1;
    settings_put(&a->client->arena, &wanted, STR_LIT("message.type"), str_trim(json_str(a->given, "type")));
    if (rmq_route(a->client, str_from(name), &(struct topic_route){0}, IGNORED) == 0)
        return err_set(&a->err, EALREADY, "topic %s exists already", name);
    if (api_planner(a, STR_NULL, &r) || plan_begin(&p, &r, PLAN_TOPIC, name, &a->err) ||
        plan_change(&p, &wanted, REACH_LACKING, &a->err))
        return -1;
    jw_members(&a->out, JW("name", name));
    return api_run_to_end(a, &p);
}

/* ---- changing topics ---- */

/* Counts the messages that a new retention hides at once. -1: it is as before, or no broker can tell. */
static int64_t count_expiring(struct api *a, const struct plan *p)
{
    struct purge_counts counts;
    int64_t all = -1;
    PLAN_EACH(m, p) {
        int64_t kept_ms = plan_retention_ms(&m->then), before_ms = clock_wall_ms() - kept_ms;
        if (kept_ms >= 0 && kept_ms != plan_retention_ms(&m->now) && before_ms > 0 &&
            rmq_purge_at(a->client, m->broker.address, &(struct purge_order){str_from(p->name), before_ms}, true,
                         &counts, IGNORED) == 0)
            all = counts.purged + (all < 0 ? 0 : all);
    }
    return all;
}

/* A form also sends what nobody has changed. That must not pin queues again, nor make a reserve.time from before an upgrade
 * count. */
static void drop_unchanged(struct api *a, const struct plan *p, struct kv_table *wanted)
{
    static const char *const keys[] = {SET_ORDER, SET_PAUSED};
    for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++)
        if (plan_differs(p, wanted, str_from(keys[i])) == NULL)
            settings_drop(wanted, str_from(keys[i]));
    PLAN_EACH(m, p)
        if (m->has && !json_bool(a->given, "applyReserveTime", false) && topic_reserve_is_unapplied(m->stored) &&
            str_eq(topic_attribute_get(m->stored, STR_LIT(RESERVE_TIME)), SETTING(wanted, RESERVE_TIME)))
            settings_drop(wanted, STR_LIT(RESERVE_TIME));
}

void api_concerned_by_topic(struct api *a, struct str topic)
{
    struct str *groups;
    size_t n;
    if (rmq_topic_groups(a->client, topic, &groups, &n, IGNORED))
        n = 0;
    api_concerned(a, groups, n);
}

/* The step "open" makes the whole change if no consumer has to find new queues. */
static int run_change(struct api *a, struct plan *p)
{
    const struct str topic = str_from(p->name);
    if (api_is_preview(a) || !plan_adds_queues(p))
        return api_run_each(a, p);
    if (!api_is_step(a, "open"))
        return api_check_steps(a, topic, &a->err) ? -1 : api_run_each(a, p);
    if (plan_open_queues(p, &a->err))
        return -1;
    jw_ki64(&a->out, "wait", rmq_new_queues_wait(a->client, topic).seconds);
    return 0;
}

int api_change_topic(struct api *a)
{
    const char *name = api_given_name(a);
    struct kv_table wanted = {0};
    struct planner r;
    struct plan p;
    struct err why;
    if (name == NULL || api_want_attributes(a, &wanted) ||
        want_number(a, "readQueues", SET_READ_QUEUES, 1, QUEUES_MAX, &wanted) ||
        want_number(a, "writeQueues", SET_QUEUES, 1, QUEUES_MAX, &wanted) ||
        want_number(a, "perm", SET_PERM, 0, PERM_MAX, &wanted) || api_want_bool(a, "ordered", SET_ORDER, &wanted) ||
        api_want_bool(a, "paused", SET_PAUSED, &wanted) || api_planner(a, str_from(name), &r))
        return -1;
    if (plan_read(&p, &r, PLAN_TOPIC, name, &why)) {
        api_changes_begin(a);
        for (size_t i = 0; i < r.masters.count; i++)
            api_change(a, r.masters.items[i].name, "topic", STR_NULL, STR_NULL, &why);
        api_changes_end(a);
    } else {
        drop_unchanged(a, &p, &wanted);
        p.orders_as_new = true;
        if (p.holders == 0)
            return err_set(&a->err, ENOENT, "there is no topic %s", name);
        if (plan_change(&p, &wanted, REACH_HOLDERS, &a->err) || run_change(a, &p) || api_write_changes(a, &p))
            return -1;
        int64_t expiring = api_is_preview(a) ? count_expiring(a, &p) : -1;
        if (expiring >= 0)
            jw_ki64(&a->out, "messages", expiring);
    }
    api_concerned_by_topic(a, str_from(name));
    return 0;
}

/* ---- deleting topics ---- */

int api_delete_topic(struct api *a)
{
    struct str name = api_given(a, "name");
    struct rmq_brokers brokers;
    struct planner r;
    struct plan p;
    int64_t messages = 0;
    if (str_is_null(name) || rmq_topic_brokers(a->client, name, &brokers, &a->err) ||
        api_plan_existing(a, PLAN_TOPIC, &r, &p) || plan_deletion(&p, &a->err))
        return -1;
    api_write_warnings(a, &p);
    api_changes_begin(a);
    for (size_t i = 0; i < brokers.count; i++) {
        const struct rmq_brokers one = {&brokers.items[i], 1};
        struct rmq_topic_stats s = {0};
        struct err err;
        int failed = rmq_topic_stats(a->client, &one, name, &s, &err);
        messages += s.stored;
        api_change(a, brokers.items[i].name, "messages", failed ? STR_NULL : api_text(a, s.stored), STR_NULL,
                   failed ? &err : NULL);
    }
    api_changes_end(a);
    jw_members(&a->out, JW("messages", messages), JW_BOOL("final", p.is_final));
    api_concerned_by_topic(a, name);
    return plans_run(&p, 1, &a->err);
}
