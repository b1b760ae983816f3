/* "crocket delete group": of one group, of its claim on one topic, or of all idle groups whose names match a pattern. */
#include "admin/plain/plain.h"

#include "base/map.h"
#include "client/admin/group.h"
#include "client/admin/lanes.h"
#include "client/admin/offset.h"
#include "client/admin/overview.h"
#include "client/admin/topic.h"
#include "model/lane.h"

#include <errno.h>
#include <fnmatch.h>
#include <stdlib.h>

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

/* A group that is deleted, or whose deletion has failed halfway, may have left something. Offsets hold messages at a broker that
 * has missed the deletion, or was of an older release then. */
static bool has_remains(struct plain *p)
{
    struct rmq_client *c = &p->a->client;
    const struct str name = str_from(p->name);
    struct rmq_progress progress;
    for (size_t i = 0; i < p->masters.count; i++)
        if (rmq_progress_at(c, p->masters.items[i].address, name, STR_NULL, &progress, IGNORED) == 0 &&
            progress.count && (p->plan.with_offsets || !progress.is_deleted))
            return true;
    return plain_has_route(p, rmq_retry_topic(c, name)) || plain_has_route(p, rmq_dead_letter_topic(c, name));
}

/* On standard error, so that --dry-run shows it, too. Returns their number, or -1. */
static int64_t warn_of_unread(struct plain *p, struct str topic)
{
    int64_t unread = plan_unread_of_group(&p->plan, topic);
    if (unread < 0)
        admin_warn(PLAIN_TEXT(p->a, "it is not known how many unread messages group %s gives up", p->name));
    else if (unread > 0)
        admin_warn(PLAIN_TEXT(p->a, "group %s gives up %lld unread messages", p->name, (long long)unread));
    return unread;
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
        (void)warn_of_unread(&p, STR_NULL);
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

/* ---- its claim on one topic ---- */

/* A member that subscribes to the topic would begin again at its end, or at its beginning. */
static int check_unsubscribed(struct plain *p, struct str topic, struct err *err)
{
    for (const struct rmq_broker *b = p->masters.items; b < p->masters.items + p->masters.count; b++) {
        struct rmq_consumers members = {0};
        struct err why;
        if (rmq_consumers(&p->a->client, b->address, str_from(p->name), &members, &why) &&
            why.code != ERR_RESP(CONSUMER_NOT_ONLINE))
            return err_set(err, why.code, "it is not known whether the group has consumers: %s", why.text);
        for (size_t i = 0; members.clients.count && i < members.subscription_count; i++)
            if (str_eq(members.subscriptions[i].topic, topic))
                return err_set(err, EBUSY,
                               "running consumers of group %s subscribe to topic %.*s. End that subscription first. To "
                               "skip messages, use crocket reset group",
                               p->name, STR_ARG(topic));
    }
    return 0;
}

static int delete_from_topic(struct admin *a, struct err *err)
{
    struct rmq_client *c = &a->client;
    const struct str topic = admin_text(a, "topic");
    struct plain p;
    struct rmq_brokers brokers;
    struct rmq_tally t = {0};
    if (plain_find(&p, a, PLAN_GROUP, true, err))
        return -1;
    p.plan.with_offsets = true;
    if (p.plan.holders == 0 && !has_remains(&p))
        return plain_not_found(&p, err);
    if (rmq_topic_brokers(c, topic, &brokers, err) || check_unsubscribed(&p, topic, err))
        return -1;
    int64_t unread = warn_of_unread(&p, topic);
    /* To all masters, since one that the topic has left still has its messages. */
    for (const struct rmq_broker *b = p.masters.items; b < p.masters.items + p.masters.count; b++)
        rmq_tally(c, &t, b, rmq_delete_group_from_topic(c, b->address, str_from(p.name), topic, &t.why));
    if (rmq_tally_end(&t, err))
        return -1;
    if (a->out.json)
        jw_members(&a->out.w, JW("kind", p.kind), JW("name", p.name), JW("topic", topic), JW("result", "deleted"));
    output_text(&a->out, "deleted group %s from topic %.*s\n", p.name, STR_ARG(topic));
    if (unread >= 0)
        output_i64(&a->out, "messages that it had not consumed:", "lag", unread);
    return 0;
}

/* ---- idle groups ---- */

/* Adds the groups that have offsets but no configuration. A user who may not look at the cluster does not get those. */
static void add_unconfigured(struct plain *p, struct map *names)
{
    struct rmq_broker_progress all;
    for (size_t i = 0; i < p->masters.count; i++) {
        if (rmq_broker_backlog(&p->a->client, p->masters.items[i].address, &all, IGNORED))
            continue;
        for (size_t k = all.count; k < all.count + all.unconfigured_count; k++)
            if (!rmq_is_system_group(all.groups[k].group))
                need_ok(map_put(names, all.groups[k].group, p, NULL));
    }
}

/* Returns the sorted names that match p->name, and then NULL. */
static const char **list_matching(struct plain *p, struct err *err)
{
    struct map all = {0};
    struct str *configured;
    size_t n, found = 0;
    if (planner_list(&p->planner, PLAN_GROUP, &configured, &n, err))
        return NULL;
    for (size_t i = 0; i < n; i++)
        need_ok(map_put(&all, configured[i], p, NULL));
    add_unconfigured(p, &all);
    const char **names = need(arena_calloc(&p->a->client.arena, (all.count + 1) * sizeof *names));
    struct map_slot *sorted = all.count ? need(map_sorted(&all)) : NULL;
    for (size_t i = 0; i < all.count; i++) {
        const char *name = PLAIN_TEXT(p->a, "%.*s", STR_ARG(sorted[i].key));
        if (fnmatch(p->name, name, 0) == 0)
            names[found++] = name;
    }
    free(sorted);
    map_free(&all, NULL);
    return names;
}

/* Returns why the group stays; NULL if it is idle. If that is not known, plan_deletion refuses. */
static const char *why_not_idle(struct plain *p)
{
    struct rmq_group_overview g;
    if (p->plan.holders && SETTING(&plan_holder(&p->plan)->now, LANE_OF).len)
        return "it is a lane";
    (void)rmq_group_overview(&p->a->client, str_from(p->name), &g, IGNORED);
    if (g.consumers.clients.count)
        return "it has members";
    /* Consumers over HTTP are never connected. */
    return g.progress.tps > 0 ? "it has fetched messages in the last minute" : NULL;
}

static int delete_if_idle(struct plain *p, int64_t *deleted, int64_t *kept, struct err *err)
{
    if (plan_read(&p->plan, &p->planner, PLAN_GROUP, p->name, err))
        return -1;
    p->plan.with_offsets = args_has(&p->a->args, "with-offsets");
    if (p->plan.holders == 0 && !has_remains(p))
        return 0;
    const char *why = why_not_idle(p);
    if (why) {
        admin_warn(PLAIN_TEXT(p->a, "group %s stays: %s", p->name, why));
        ++*kept;
        return 0;
    }
    if (plan_deletion(&p->plan, err))
        return -1;
    (void)warn_of_unread(p, STR_NULL);
    if (plain_run(p, err))
        return -1;
    ++*deleted;
    return output_progress(&p->a->out, "deleted group %s", p->name);
}

static int delete_idle(struct admin *a, struct err *err)
{
    struct plain p;
    int64_t deleted = 0, kept = 0;
    const char **names = plain_begin(&p, a, err) ? NULL : list_matching(&p, err);
    if (names == NULL)
        return -1;
    const char *pattern = p.name;
    for (size_t i = 0; names[i]; i++) {
        p.name = names[i];
        if (delete_if_idle(&p, &deleted, &kept, err))
            return -1;
    }
    if (deleted + kept == 0)
        return err_set(err, ENOENT, "no group matches %s", pattern);
    output_i64(&a->out, "groups that are deleted:", "deleted", deleted);
    output_i64(&a->out, "groups that stay:", "kept", kept);
    return 0;
}

int plain_delete_group(struct admin *a, struct err *err)
{
    if (args_has(&a->args, "idle") && args_has(&a->args, "topic"))
        return err_set(err, ARGS_WRONG, "--topic is for one group, so it cannot be used with --idle");
    if (args_has(&a->args, "topic"))
        return delete_from_topic(a, err);
    return args_has(&a->args, "idle") ? delete_idle(a, err) : delete_one(a, err);
}
