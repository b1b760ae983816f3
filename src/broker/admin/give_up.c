#include "broker/admin/give_up.h"

#include "broker/admin/topic_admin.h"
#include "broker/broker_int.h"
#include "broker/discard/discard.h"
#include "broker/discard/discard_consumers.h"
#include "broker/discard/discard_set.h"
#include "broker/ha/long_lived.h"
#include "broker/topic/topic_manager.h"
#include "model/retention.h"
#include "store/queue/consumequeue.h"

#include <stdio.h>

static const char *const details[] = {
    [GIVEN_UP_WITH_TOPIC] = DISCARD_TOPIC_DELETED,
    [GIVEN_UP_WITH_BROKER] = "given up with the drained broker, before the end of their retention",
    [GIVEN_UP_OUTSIDE_LOG] = "given up to go back to Apache RocketMQ, before the end of their retention",
};

bool topic_has_promise(struct broker *b, struct str topic)
{
    const struct retention_defaults defaults = long_lived_defaults(b);
    struct arena a = {0};
    struct topic_config config;
    bool has = topic_config_of(b->topics, topic, &a, &config)
                   ? retention_promised_ms(retention_terms_of(&config), &defaults) > 0
                   : !arena_ok(&a);
    arena_free(&a);
    return has;
}

struct giving_up {
    struct broker *b;
    enum given_up what;
};

static void note_queue(void *arg, struct cq *q)
{
    const struct giving_up *g = arg;
    const struct discard d = {.reason = DISCARD_DELETED,
                              .topic = cq_topic(q),
                              .queue_id = cq_id(q),
                              .from = cq_min(q),
                              .to = g->what == GIVEN_UP_OUTSIDE_LOG ? cq_log_min(q) : cq_max(q),
                              .detail = str_from(details[g->what])};
    if (d.from < d.to)
        discard_note(g->b, &d);
}

bool topic_give_up(struct broker *b, const struct caller *c, struct str topic, enum given_up what, struct refusal *no)
{
    if (!caller_may(c, MAY_DELETE, RESOURCE_TOPIC, topic, no) || topic_require(b, topic, no) == NULL)
        return false;
    store_each_queue_of(b->store, topic, note_queue, &(struct giving_up){b, what});
    return discard_order_is_kept(b, no);
}

bool shard_give_up(struct broker *b, struct str shard, int64_t id, struct refusal *no)
{
    char detail[128];
    if (shard.len > 100 || id <= 0)
        return refuse(no, REFUSED_INVALID_PARAMETER, "that is not the name and the id of a shard");
    snprintf(detail, sizeof detail, DISCARD_LOST_SHARD "%.*s", STR_ARG(shard));
    discard_note(b, &(struct discard){.reason = DISCARD_DELETED,
                                      .log_offset = DISCARD_SHARD_OFFSETS + 2 * (id % INT32_MAX),
                                      .log_size = 1,
                                      .detail = str_from(detail)});
    return discard_order_is_kept(b, no);
}
