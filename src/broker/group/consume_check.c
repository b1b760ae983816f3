#include "broker/group/consume_check.h"

#include "broker/broker_int.h"
#include "broker/group/subscription_group.h"
#include "message/topic_names.h"

/* Returns the topic whose permission counts if the group reads `topic`. For a retry topic of its pops,
 * %RETRY%GROUP+TOPIC or %RETRY%GROUP_TOPIC, that is TOPIC. The second name may as well be that of another group's retry
 * topic, so it counts only if there is such a topic. */
static struct str topic_behind(struct broker *b, struct str topic, struct str group)
{
    struct str popped = pop_normal_topic(topic, group);
    bool ambiguous = popped.len < topic.len && pop_kind_of(topic) == POP_RETRY_V1;
    return !ambiguous || (b && topic_find(b->topics, popped)) ? popped : topic;
}

bool consume_may(struct broker *b, const struct caller *c, unsigned permissions, struct str topic, struct str group,
                 struct refusal *no)
{
    if (c->user == NULL)
        return true;
    return (retry_topic_is_of_pulls(topic, group) ||
            caller_may(c, permissions, RESOURCE_TOPIC, topic_behind(b, topic, group), no)) &&
           caller_may(c, permissions, RESOURCE_GROUP, group, no);
}

bool consume_check_topic(const struct topic *t, struct str name, struct refusal *no)
{
    return t || refuse(no, REFUSED_TOPIC_NOT_EXIST, "topic[%.*s] not exist, apply first please! " FAQ, STR_ARG(name));
}

bool consume_check_queue(const struct topic *t, int32_t queue_id, enum refusal_code code, struct refusal *no)
{
    int queues = atomic_load_explicit(&t->read_queues, memory_order_relaxed);
    return (queue_id >= 0 && queue_id < queues) ||
           refuse(no, code, "queueId[%d] is illegal, topic:[%s] topicConfig.readQueueNums:[%d]", queue_id, t->name.ptr,
                  queues);
}

struct group *consume_check_group(struct broker *b, struct str name, struct refusal *no)
{
    struct group *g = group_find(b->groups, name);
    if (g == NULL) {
        refuse(no, REFUSED_SUBSCRIPTION_GROUP_NOT_EXIST, "subscription group [%.*s] does not exist, " FAQ,
               STR_ARG(name));
        return NULL;
    }
    if (!atomic_load_explicit(&g->consume_enable, memory_order_relaxed)) {
        refuse(no, REFUSED_NO_PERMISSION, "subscription group no permission, %.*s", STR_ARG(name));
        return NULL;
    }
    return g;
}

uint32_t consume_rights(const struct broker *b)
{
    uint32_t closed = !(b->conf->brokerPermission & PERM_READ);
    return closed + 2 * (groups_withdrawn(b->groups) + topics_withdrawn(b->topics) + access_changes(b->access));
}
