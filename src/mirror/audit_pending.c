/* The checks of the audit that are about pending messages and groups. */
#include "mirror/audit_int.h"

#include "client/admin/group.h"
#include "client/message/pull.h"

/* A running mirror reports by itself if it has not copied all older messages, so its audits need not read them again and again. */
static int count(struct audit_part *part, struct err *err)
{
    return mirror_pending_count(part->pair, part->audit->args.mends, err);
}

int audit_delayed(struct audit_part *part, struct err *err)
{
    const struct mirror_pair *p = part->pair;
    if (part->topic->to == NULL || p->to_java || !mirror_can_move(p->conf))
        return 0;
    if (count(part, err))
        return -1;
    if (p->pending.limit.code)
        audit_finds(part, CHECK_DELAYED, "delayed and timed messages are copied only when they are due: %s",
                    p->pending.limit.text);
    else
        part->lag.messages += part->topic->pending.lacked[AT_HOME];
    return 0;
}

/* Adds the messages that a former home took until it learned of a forced switch, and that are not passed on yet. */
static int count_tails(struct audit_part *part, struct err *err)
{
    for (size_t i = 0; part->placed && i < part->topic->count; i++) {
        if (mirror_tail_count(part->pair, part->topic->queues[i], &part->lag.waiting, err))
            return -1;
    }
    return mirror_surplus_count(part->pair, part->topic, &part->lag.waiting, err);
}

int audit_waiting(struct audit_part *part, struct err *err)
{
    struct mirror_pair *p = part->pair;
    const struct mirror_topic *t = part->topic;
    if (t->epoch == 0 || t->to == NULL)
        return 0;
    if (count(part, err) || mirror_late_count(p, t, &part->lag.waiting, err) || count_tails(part, err))
        return -1;
    part->lag.waiting += t->pending.lacked[AT_COPY];
    if (part->lag.waiting)
        audit_finds(part, CHECK_WAITING, "%lld messages wait in the former primary region, on broker %.*s",
                    (long long)part->lag.waiting, STR_ARG(p->to_side.broker));
    return 0;
}

/* Consumers of a readable copy may have settings of their own, so only those of a standby have to agree. */
int audit_groups(struct audit_part *part, struct err *err)
{
    struct mirror_pair *p = part->pair;
    JSON_EACH(one, part->topic->standby && part->topic->to && !p->to_java ? part->offsets : NULL) {
        struct str group = one->key->text, topic;
        if (!str_split(&group, '@', &topic) || !str_eq(topic, part->topic->name) || rmq_is_system_group(group))
            continue;
        int differs = mirror_group_differs(p, group, err);
        if (differs > 0)
            audit_finds(part, CHECK_GROUPS,
                        "consumer group %.*s has other settings on broker %.*s than in the primary region",
                        STR_ARG(group), STR_ARG(p->to_side.broker));
        if (differs)
            return differs < 0 ? -1 : 0;
    }
    return 0;
}
