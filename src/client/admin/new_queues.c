#include "client/admin/new_queues.h"

#include "client/admin/connection.h"
#include "client/admin/topic.h"
#include "client/client_int.h"

#include <errno.h>

/* Sets *found, unless no broadcasting consumer of the topic is connected to this broker. */
static int find_broadcaster(struct rmq_client *c, const char *address, struct str topic, struct str *found,
                            struct err *err)
{
    struct str *groups = NULL;
    size_t count = 0;
    if (rmq_add_topic_groups(c, address, topic, &groups, &count, err))
        return -1;
    for (size_t i = 0; i < count && found->len == 0; i++) {
        struct rmq_consumers online = {0};
        if (rmq_consumers(c, address, groups[i], &online, err) && err->code != ERR_RESP(CONSUMER_NOT_ONLINE))
            return -1;
        if (str_eqz(online.message_model, "BROADCASTING"))
            *found = groups[i];
    }
    return 0;
}

struct rmq_queues_wait rmq_new_queues_wait(struct rmq_client *c, struct str topic)
{
    struct rmq_queues_wait wait = {NEW_QUEUES_BROADCAST_S};
    struct rmq_brokers brokers;
    struct err why;
    bool is_known = true;
    if (rmq_topic_brokers(c, topic, &brokers, &why))
        return wait;
    for (size_t i = 0; i < brokers.count && wait.broadcaster.len == 0; i++)
        is_known &= find_broadcaster(c, brokers.items[i].address, topic, &wait.broadcaster, &why) == 0;
    if (is_known && wait.broadcaster.len == 0)
        wait.seconds = NEW_QUEUES_S;
    return wait;
}

int rmq_check_no_broadcaster(struct rmq_client *c, struct str topic, struct err *err)
{
    const struct str group = rmq_new_queues_wait(c, topic).broadcaster;
    if (group.len == 0)
        return 0;
    return err_set(err, EBUSY,
                   "group %.*s broadcasts, and misses the first messages of new queues of topic %.*s unless those are "
                   "readable for %d s first",
                   STR_ARG(group), STR_ARG(topic), NEW_QUEUES_BROADCAST_S);
}

bool rmq_topic_is_unused(struct rmq_client *c, struct str topic)
{
    struct rmq_brokers brokers;
    struct rmq_topic_stats stats;
    struct str *groups = NULL;
    size_t count = 0;
    if (rmq_topic_brokers(c, topic, &brokers, IGNORED) || rmq_topic_stats(c, &brokers, topic, &stats, IGNORED))
        return false;
    for (size_t i = 0; i < stats.count; i++)
        if (stats.queues[i].max_offset > 0)
            return false;
    for (size_t i = 0; i < brokers.count; i++)
        if (rmq_add_topic_groups(c, brokers.items[i].address, topic, &groups, &count, IGNORED))
            return false;
    return count == 0;
}
