#include "broker/admin/give_up.h"

#include "base/javahash.h"
#include "broker/admin/topic_admin.h"
#include "broker/broker_int.h"
#include "broker/discard/discard.h"
#include "broker/discard/discard_consumers.h"
#include "broker/discard/discard_set.h"
#include "store/queue/consumequeue.h"

#include <stdio.h>

static const char *const details[] = {
    [GIVEN_UP_WITH_TOPIC] = DISCARD_TOPIC_LEFT,
    [GIVEN_UP_WITH_BROKER] = "given up with the drained broker, before the end of their retention",
    [GIVEN_UP_OUTSIDE_LOG] = "given up to go back to Apache RocketMQ, before the end of their retention",
};

struct giving_up {
    struct broker *b;
    enum given_up what;
};

void queue_give_up(struct broker *b, const struct cq *q, int64_t from, enum given_up what)
{
    const struct discard d = {.reason = DISCARD_DELETED,
                              .topic = cq_topic(q),
                              .queue_id = cq_id(q),
                              .from = from,
                              .to = what == GIVEN_UP_OUTSIDE_LOG ? cq_log_min(q) : cq_max(q),
                              .detail = str_from(details[what])};
    if (d.from < d.to)
        discard_note(b, &d);
}

static void note_queue(void *arg, struct cq *q)
{
    const struct giving_up *g = arg;
    queue_give_up(g->b, q, cq_min(q), g->what);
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

static void add_given_up(void *sum, const struct discard_record *r)
{
    const struct discard *d = &r->what;
    if (d->reason == DISCARD_DELETED && r->state != DISCARD_RECOVERED && r->scope != DISCARD_OF_ORDER &&
        d->kind == DISCARD_PLAIN && d->topic.len && d->group.len == 0)
        *(int64_t *)sum += r->count;
}

int64_t given_up_here(struct broker *b)
{
    int64_t sum = 0;
    discard_scan(b, add_given_up, &sum);
    return sum;
}

bool given_up_elsewhere(struct broker *b, struct str broker, int64_t messages, struct refusal *no)
{
    char detail[256];
    if (broker.len == 0 || broker.len > 127 || messages <= 0)
        return refuse(no, REFUSED_INVALID_PARAMETER, "that is not the name of a broker and a number of messages");
    snprintf(detail, sizeof detail, "%lld read or retained messages given up with %.*s", (long long)messages,
             STR_ARG(broker));
    /* A repetition has the same text, and so finds its record. */
    discard_note(
        b, &(struct discard){.reason = DISCARD_DELETED,
                             .log_offset = DISCARD_SHARD_OFFSETS + 2 * (int64_t)(uint32_t)java_hash(str_from(detail)),
                             .log_size = 1,
                             .detail = str_from(detail)});
    return discard_order_is_kept(b, no);
}
