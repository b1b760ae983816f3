/* Makes a copy keep what its home keeps: it follows a longer retention, and repeats a purge. */
#include "mirror/mirror_int.h"

#include "base/log.h"
#include "base/need.h"
#include "client/admin/broker.h"
#include "client/admin/purge.h"
#include "client/message/pull.h"
#include <errno.h>

enum { HOUR_MS = 3600 * 1000 };

/* ---- retention ---- */

static int64_t hours_in_ms(struct str text)
{
    int64_t hours;
    return !str_to_i64(text, &hours) || hours < 0 ? 0 : (hours < INT32_MAX ? hours : INT32_MAX) * HOUR_MS;
}

/* Returns for how long the target keeps the messages of a topic, at most; -1: it is not known. */
static int64_t kept_in_target(struct mirror_pair *p, const struct topic_config *c)
{
    struct err ignored;
    int64_t own = topic_retention_ms(c);
    if (own >= 0)
        return own;
    if (str_is_null(p->to_config) && rmq_broker_config(&p->target, p->to, &p->to_config, &ignored))
        return -1;
    int64_t log = hours_in_ms(rmq_config_value(p->to_config, "fileReservedTime"));
    if (!str_eqz(rmq_config_value(p->to_config, "tieredStoreEnable"), "true"))
        return log;
    int64_t tier =
        hours_in_ms(topic_reserve_is_unapplied(c) ? topic_attribute_get(c, STR_LIT(RESERVE_TIME))
                                                  : rmq_config_value(p->to_config, "tieredStoreFileReservedTime"));
    return tier > log ? tier : log;
}

bool mirror_follow_retention(struct mirror_pair *p, const struct topic_config *from, const struct topic_config *to,
                             struct str *changes)
{
    static const char *const names[] = {RESERVE_TIME, RESERVE_APPLIED, EXPIRE_AFTER};
    if (topic_retention_ms(from) == topic_retention_ms(to) || topic_floor_obstacle(to))
        return false;
    int64_t wanted = kept_in_target(p, from), kept = kept_in_target(p, to);
    if (kept < 0 || wanted < kept)
        return false;
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        struct str name = str_from(names[i]), value = topic_attribute_get(from, name);
        if (value.len || topic_attribute_get(to, name).len)
            *changes =
                str_from(need(arena_printf(&p->target.arena, "%.*s,%c%s%s%.*s", STR_ARG(*changes),
                                           value.len ? '+' : '-', names[i], value.len ? "=" : "", STR_ARG(value))));
    }
    return true;
}

/* ---- purges ---- */

/* Fails until the home has what a former home took on its own: whoever purged the home has not seen these messages. */
static int check_tails(struct mirror_pair *p, const struct mirror_topic *t, struct err *err)
{
    int64_t left = 0;
    bool is_known = t->looked_again;
    for (size_t i = 0; is_known && i < t->count; i++) {
        is_known = t->queues[i]->placed;
        if (is_known && mirror_tail_count(p, t->queues[i], &left, err))
            return -1;
    }
    return is_known && left == 0 ? 0 : err_set(err, EAGAIN, "it may have messages that the primary region still lacks");
}

/* Log offsets differ in the copy, but copies know when their originals were stored. */
static int purge_copy(struct mirror_pair *p, struct mirror_topic *t, struct err *err)
{
    struct purge_order order = {t->name, topic_purge_of(t->from).time_ms + 1};
    struct purge_counts counts;
    for (size_t i = 0; i < t->count; i++) {
        int64_t first_ms;
        /* After a failover, a master whose clock is behind gives new messages a time before the purge. */
        if (rmq_begin_time(&p->source, &t->queues[i]->from, &first_ms, err))
            return -1;
        if (first_ms > 0 && first_ms < order.before_ms)
            order.before_ms = first_ms;
    }
    if (order.before_ms <= topic_purge_of(t->to).time_ms + 1)
        return 0;
    if (t->epoch && check_tails(p, t, err))
        return -1;
    for (size_t i = 0; i < t->count; i++) /* drops purged messages that are pulled, but not copied yet */
        t->queues[i]->placed = false;
    return rmq_purge_at(&p->target, p->to, &order, false, &counts, err);
}

bool mirror_lacks_purge(const struct topic_config *from, const struct topic_config *to)
{
    return topic_purge_of(from).time_ms > topic_purge_of(to).time_ms;
}

void mirror_follow_purge(struct mirror_pair *p, struct mirror_topic *t)
{
    struct err why;
    if (t->to && mirror_can_move(p->conf) && mirror_lacks_purge(t->from, t->to) && purge_copy(p, t, &why))
        LOG_LIMITED(why.code == EAGAIN ? LOG_INFO : LOG_WARN, "mirror", "the copy of topic %.*s is not purged: %s",
                    STR_ARG(t->name), why.text);
}
