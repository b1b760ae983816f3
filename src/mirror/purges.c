/* Repeats a purge of the home in the copy. Log offsets differ there, but copies know when their originals were stored. */
#include "mirror/mirror_int.h"

#include "base/log.h"
#include "client/admin/purge.h"
#include "client/message/pull.h"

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
        LOG_LIMITED(LOG_WARN, "mirror", "the copy of topic %.*s is not purged: %s", STR_ARG(t->name), why.text);
}
