/* The unread messages that a plan can lose. */
#include "client/admin/offset.h"
#include "client/admin/overview.h"
#include "client/admin/plan/plan_int.h"
#include "client/admin/purge.h"
#include "client/admin/topic.h"
#include "client/client_int.h"
#include "os/clock.h"

enum { LATELY_MS = 5 * 60000 };

static const char *count_text(const struct plan *p, int64_t n)
{
    const char *text = n < 0 ? NULL : PLAN_TEXT(p, "%lld", (long long)n).ptr;
    return text ? text : "unknown";
}

/* Returns false if it is not known what the group has not read. */
static bool find_unread(const struct plan *p, struct str group, struct str topic, struct rmq_progress *out)
{
    struct err why;
    return rmq_group_unread(p->planner->client, group, topic, out, &why) == 0 || why.code == ERR_RESP(TOPIC_NOT_EXIST);
}

/* Returns -1 if it is not known. */
static int64_t count_unread(const struct plan *p, struct str group, struct str topic)
{
    struct rmq_progress progress;
    return find_unread(p, group, topic, &progress) ? rmq_progress_lag(&progress).messages : -1;
}

struct str plan_unread_by_groups(const struct plan *p)
{
    struct str *groups, unread = STR_LIT("");
    size_t n;
    if (rmq_topic_groups(p->planner->client, str_from(p->name), &groups, &n, IGNORED))
        return STR_LIT("unknown");
    for (size_t i = 0; i < n; i++) {
        const int64_t lag = count_unread(p, groups[i], str_from(p->name));
        if (lag)
            unread = PLAN_TEXT(p, "%.*s%s%.*s %s", STR_ARG(unread), unread.len ? ", " : "", STR_ARG(groups[i]),
                               count_text(p, lag));
    }
    return n ? unread : STR_NULL;
}

static bool has_unread_older_than(const struct plan *p, struct str group, int64_t age_ms)
{
    struct rmq_progress progress;
    if (!find_unread(p, group, str_from(p->name), &progress))
        return true;
    for (size_t i = 0; i < progress.count; i++)
        if (progress.queues[i].waits_ms > age_ms)
            return true;
    return false;
}

bool plan_has_unread_older_than(const struct plan *p, int64_t age_ms)
{
    struct str *groups;
    size_t n;
    if (rmq_topic_groups(p->planner->client, str_from(p->name), &groups, &n, IGNORED))
        return true;
    for (size_t i = 0; i < n; i++)
        if (has_unread_older_than(p, groups[i], age_ms))
            return true;
    return false;
}

void plan_warn_of_groups(struct plan *p)
{
    const struct str unread = plan_unread_by_groups(p);
    if (unread.len)
        plan_warn(p, RISK_NONE, "unread messages: %.*s", STR_ARG(unread));
}

/* No group counts these as unread, since they are not in the topic yet. Java's brokers do not count them. */
void plan_warn_of_delayed(struct plan *p)
{
    const struct rmq_brokers holders = plan_holders(p);
    const struct purge_order all = {.topic = str_from(p->name)};
    int64_t delayed = 0;
    for (size_t i = 0; i < holders.count; i++) {
        struct purge_counts counts;
        if (rmq_purge_at(p->planner->client, holders.items[i].address, &all, true, &counts, IGNORED) == 0)
            delayed += counts.delayed;
    }
    if (delayed)
        plan_warn(p, RISK_NONE, "delayed messages that will not be delivered: %lld", (long long)delayed);
}

/* Adds what plan_deletion leaves unsaid. */
static void warn_of_topic(struct plan *p)
{
    const struct str unread = plan_unread_by_groups(p);
    const struct rmq_brokers holders = plan_holders(p);
    struct rmq_topic_stats stats;
    int rc = rmq_topic_stats(p->planner->client, &holders, str_from(p->name), &stats, IGNORED);
    if (str_is_null(unread))
        plan_warn(p, RISK_NONE, "unread messages: %s, as no group reads the topic",
                  count_text(p, rc ? -1 : stats.stored));
    else if (unread.len == 0)
        plan_warn(p, RISK_NONE, "unread messages: 0");
    if (rc == 0 && stats.updated_ms > clock_wall_ms() - LATELY_MS)
        plan_warn(
            p, RISK_NONE,
            "it got messages in the last 5 minutes. Stop its producers first: they may create it again, without its settings");
}

int64_t plan_unread_of_group(const struct plan *p, struct str topic)
{
    return count_unread(p, str_from(p->name), topic);
}

void plan_warn_of_unread(struct plan *p)
{
    const struct str name = str_from(p->name);
    if (p->kind == PLAN_TOPIC)
        warn_of_topic(p);
    if (p->kind == PLAN_GROUP)
        plan_warn(p, RISK_NONE, "unread messages: %s; dead letters: %s", count_text(p, count_unread(p, name, STR_NULL)),
                  count_text(p, rmq_count_dead_letters(p->planner->client, name, true)));
}
