/* The first step of a plan that adds queues to a topic: consumers can read them before producers write them. */
#include "client/admin/new_queues.h"
#include "client/admin/plan/plan_topic_int.h"
#include "client/admin/topic.h"
#include "client/client_int.h"

#include <errno.h>

/* Queues that are readable already count too, since an interrupted command may have opened them a moment ago. */
static bool gains(const struct plan *p, const struct plan_master *m)
{
    const struct topic_config *now = m->stored;
    return m->has && now && topic_plan_config(p, m).write_queue_nums > now->write_queue_nums;
}

bool plan_adds_queues(const struct plan *p)
{
    if (p->kind != PLAN_TOPIC || p->action != PLAN_CHANGE)
        return false;
    PLAN_TARGETS(m, p)
        if (gains(p, m))
            return !rmq_topic_is_unused(p->planner->client, str_from(p->name));
    return false;
}

static struct topic_config opened(const struct plan *p, const struct plan_master *m)
{
    struct topic_config t = *(const struct topic_config *)m->stored;
    const int32_t wanted = topic_plan_config(p, m).read_queue_nums;
    if (gains(p, m) && t.read_queue_nums < wanted)
        t.read_queue_nums = wanted;
    return t;
}

int plan_open_queues(struct plan *p, struct err *err)
{
    PLAN_TARGETS(m, p)
        if (gains(p, m) &&
            rmq_update_topics(p->planner->client, m->broker.address, &(struct rmq_topic_change){opened(p, m)}, 1, err))
            return -1;
    return 0;
}

/* A plan sends only the attributes that it changes, so those do not matter. */
int plan_check_opened(struct plan *p, struct err *err)
{
    PLAN_TARGETS(m, p) {
        struct topic_config now;
        if (m->stored == NULL)
            continue;
        const struct topic_config before = opened(p, m);
        if (rmq_topic_config(p->planner->client, m->broker.address, str_from(p->name), &now, err))
            return -1;
        if (now.read_queue_nums != before.read_queue_nums || now.write_queue_nums != before.write_queue_nums ||
            now.perm != before.perm || now.order != before.order)
            return err_set(err, EAGAIN,
                           "topic %s has changed on %.*s during the wait, so its new queues get no messages yet. "
                           "Repeat the command",
                           p->name, STR_ARG(m->broker.name));
    }
    return 0;
}
