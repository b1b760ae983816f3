/* "crocket delete group": of one group, of its claim on one topic, or of all idle groups whose names match a pattern. */
#include "admin/plain/plain.h"

#include "client/admin/group.h"
#include "client/admin/lanes.h"
#include "client/admin/offset.h"
#include "client/admin/overview.h"
#include "client/admin/topic.h"
#include "model/lane.h"

#include <errno.h>
#include <fnmatch.h>

/* ---- one group ---- */

/* Returns the messages that a deleted lane has still to give to its base group; -1 if that is not known, or if a
 * master has the group. */
static int64_t count_waiting(struct plain *p)
{
    struct plain now;
    int64_t waiting = 0;
    if (plain_find(&now, p->a, PLAN_GROUP, true, IGNORED) || now.plan.holders)
        return -1;
    for (const struct rmq_broker *b = now.masters.items; b < now.masters.items + now.masters.count; b++) {
        struct lane_row *rows;
        size_t n;
        if (rmq_lanes(&p->a->client, b->address, str_from(p->name), &rows, &n, IGNORED))
            return -1;
        for (size_t i = 0; i < n; i++)
            waiting += str_eqz(rows[i].lane, p->name) ? rows[i].unfinished : 0;
    }
    return waiting;
}

/* A group that is deleted, or whose deletion has failed halfway, may have left something. */
static bool has_remains(struct plain *p)
{
    struct rmq_client *c = &p->a->client;
    const struct str name = str_from(p->name);
    struct rmq_progress progress;
    for (size_t i = 0; p->plan.with_offsets && i < p->masters.count; i++)
        if (rmq_progress_at(c, p->masters.items[i].address, name, STR_NULL, &progress, IGNORED) == 0 && progress.count)
            return true;
    return plain_has_route(p, rmq_retry_topic(c, name)) || plain_has_route(p, rmq_dead_letter_topic(c, name));
}

/* On standard error, so that --dry-run shows it, too. */
static void warn_of_unread(struct plain *p, struct str topic)
{
    int64_t unread = plan_unread_of_group(&p->plan, topic);
    if (unread < 0)
        admin_warn(PLAIN_TEXT(p->a, "it is not known how many unread messages group %s gives up", p->name));
    else if (unread > 0)
        admin_warn(PLAIN_TEXT(p->a, "group %s gives up %lld unread messages", p->name, (long long)unread));
}

static int delete_one(struct admin *a, struct err *err)
{
    bool with_offsets = args_has(&a->args, "with-offsets");
    struct plain p;
    struct rmq_progress progress;
    if (plain_find(&p, a, PLAN_GROUP, true, err))
        return -1;
    p.plan.with_offsets = with_offsets;
    if (p.plan.holders == 0 && !has_remains(&p))
        return plain_not_found(&p, err);
    if (plan_deletion(&p.plan, err))
        return -1;
    bool is_lane = p.plan.holders && SETTING(&plan_holder(&p.plan)->now, LANE_OF).len, has_trash = !p.plan.is_final;
    bool has_lag = rmq_group_lag(&a->client, str_from(p.name), STR_NULL, &progress, IGNORED) == 0;
    int64_t dead = rmq_count_dead_letters(&a->client, str_from(p.name), true);
    bool shares = rmq_check_retries_are_own(&a->client, p.cluster, str_from(p.name), IGNORED) != 0;
    if (!is_lane)
        warn_of_unread(&p, STR_NULL);
    int rc = plain_run(&p, err);
    /* Brokers delete a lane, but refuse to delete its retry topics until the base group has its messages. */
    int64_t waiting = rc && err->code == ERR_RESP(ILLEGAL_OPERATION) ? count_waiting(&p) : -1;
    if (rc && waiting < 0)
        return -1;
    plain_result(&p, "deleted");
    if (has_lag)
        output_i64(&a->out, "messages that it had not consumed:", "lag", rmq_progress_lag(&progress).messages);
    if (dead >= 0)
        output_i64(&a->out, "dead letters:", "deadLetters", dead);
    if (rc) {
        output_i64(&a->out, "messages that wait for its base group:", "waiting", waiting);
        return output_line(
            &a->out, "The base group gets them when it reads their topic. The lane's retry topics and offsets stay: "
                     "repeat this when crocket admin laneStatus shows no messages.");
    }
    return output_line(
        &a->out, "%s. Its offsets %s.",
        is_lane
            ? "Its base group gets what it has not finished. If no consumer of that group runs, look into its dead letters, too"
        : shares && has_trash ? "Its retries stay, and its dead letters go to the trash"
        : shares              ? "Its retries stay, and its dead letters are deleted"
        : has_trash           ? "Its retries and dead letters go to the trash"
                              : "Its retries and dead letters are deleted",
        with_offsets ? "are deleted" : "stay");
}

/* ---- idle groups ---- */

/* Returns why the group stays; NULL if it is idle. If that is not known, plan_deletion refuses. */
static const char *why_not_idle(struct plain *p)
{
    struct rmq_group_overview g;
    if (SETTING(&plan_holder(&p->plan)->now, LANE_OF).len)
        return "it is a lane";
    (void)rmq_group_overview(&p->a->client, str_from(p->name), &g, IGNORED);
    if (g.consumers.clients.count)
        return "it has members";
    /* Consumers over HTTP are never connected. */
    return g.progress.tps > 0 ? "it has fetched messages in the last minute" : NULL;
}

static int delete_if_idle(struct plain *p, bool *is_deleted, struct err *err)
{
    *is_deleted = false;
    if (plan_read(&p->plan, &p->planner, PLAN_GROUP, p->name, err))
        return -1;
    const char *why = p->plan.holders ? why_not_idle(p) : "it is deleted already";
    if (why) {
        admin_warn(PLAIN_TEXT(p->a, "group %s stays: %s", p->name, why));
        return 0;
    }
    p->plan.with_offsets = args_has(&p->a->args, "with-offsets");
    if (plan_deletion(&p->plan, err))
        return -1;
    warn_of_unread(p, STR_NULL);
    if (plain_run(p, err))
        return -1;
    *is_deleted = true;
    return 0;
}

static int delete_idle(struct admin *a, struct err *err)
{
    struct plain p;
    struct str *names;
    size_t n;
    int64_t matching = 0, deleted = 0;
    if (plain_begin(&p, a, err) || planner_list(&p.planner, PLAN_GROUP, &names, &n, err))
        return -1;
    const char *pattern = p.name;
    for (size_t i = 0; i < n; i++) {
        bool is_deleted;
        p.name = PLAIN_TEXT(a, "%.*s", STR_ARG(names[i]));
        if (fnmatch(pattern, p.name, 0))
            continue;
        matching++;
        if (delete_if_idle(&p, &is_deleted, err))
            return -1;
        deleted += is_deleted;
        if (is_deleted)
            output_progress(&a->out, "deleted group %s", p.name);
    }
    if (matching == 0)
        return err_set(err, ENOENT, "no group matches %s", pattern);
    output_i64(&a->out, "groups that are deleted:", "deleted", deleted);
    output_i64(&a->out, "groups that stay:", "kept", matching - deleted);
    return 0;
}

int plain_delete_group(struct admin *a, struct err *err)
{
    return args_has(&a->args, "idle") ? delete_idle(a, err) : delete_one(a, err);
}
