#include "broker/admin/balance.h"

#include "base/arena.h"
#include "base/minmax.h"
#include "broker/broker_int.h"
#include "broker/client/consumer_manager.h"
#include "broker/discard/discard_consumers.h"
#include "broker/lane/lanes.h"
#include "broker/lite/lite_info.h"
#include "broker/loop/read_hold.h"
#include "broker/offset/consumer_offset.h"
#include "broker/pop/pop.h"
#include "broker/pop_records/pop_order.h"
#include "broker/schedule/schedule.h"
#include "broker/timer/timer.h"
#include "broker/topic/topic_manager.h"
#include "message/multi_dispatch.h"
#include "message/topic_names.h"

/* Returns up to where the group's consumers have pulled. What those had that are gone is unread again. */
static int64_t given_to(struct broker *b, struct str group, struct str topic, int32_t id)
{
    return consumer_group_live(b->consumers, group, NULL) ? offset_query_pull(b->offsets, group, topic, id) : -1;
}

/* Adds the messages of one queue. Offsets are read before the queue's end, which only grows, so that no group seems to
 * be beyond it. */
static void add_queue(struct broker *b, struct str group, struct str topic, int32_t id, bool read, struct balance *out)
{
    int64_t done = offset_query(b->offsets, group, topic, id), given = given_to(b, group, topic, id),
            popped = pop_inflight(b, topic, group, id);
    struct cq *q = store_queue(b->store, topic, id, false);
    struct pop_order_counts ordered;
    struct str parent, name;
    int64_t min = q ? max_i64(cq_min(q), 0) : 0, end = q ? max_i64(cq_max(q), min) : 0;
    if (done < 0)
        done = given = min;
    given = min_i64(max_i64(given, done), max_i64(end, done));
    popped = min_i64(popped, done);
    if (msg_lite_parse(topic, &parent, &name))
        lite_popped_count(b, group, topic, max_i64(given, min), &ordered);
    else
        pop_ordered_count(b, topic, group, id, max_i64(given, min), &ordered);
    const struct missed_messages missed = discard_missed(b, group, topic, id, given),
                                 passed = given > done ? discard_missed(b, group, topic, id, done) : missed;
    int64_t not_consumed = passed.expired + passed.discarded;
    int64_t foreign = lane_count_foreign(b, group, q, &(int64_t){max_i64(given, min)}, end);
    out->stored += end;
    out->consumed += done - popped + ordered.acked - not_consumed + foreign;
    out->in_work += popped + ordered.in_work + given - done - (missed.expired + missed.discarded - not_consumed);
    out->discarded += missed.discarded;
    out->retries += ordered.again;
    out->expired += max_i64(min_i64(min, end) - given, 0) + missed.expired;
    *(read ? &out->unread : &out->not_read) +=
        max_i64(end - max_i64(given, min), 0) - ordered.acked - ordered.in_work - ordered.again - foreign;
    out->ahead += max_i64(done - end, 0);
}

static void add_topic(struct broker *b, struct str group, struct str topic, struct balance *out)
{
    const struct topic *t = topic_settings(b->topics, topic);
    int32_t read = t ? atomic_load(&t->read_queues) : 0, all = t ? atomic_load(&t->write_queues) : 0;
    for (int32_t id = 0; id < read || id < all || store_queue(b->store, topic, id, false); id++)
        add_queue(b, group, topic, id, id < read, out);
    out->is_incomplete |= t && discard_missed_is_incomplete(b, group, topic);
}

/* Adds a retry topic. Its messages are subtracted from the consumed ones, since the group's offset in the original
 * topic is already beyond them. */
static void add_retries(struct broker *b, struct str group, struct str topic, struct balance *out)
{
    struct balance r = {0};
    add_topic(b, group, topic, &r);
    r.retries += r.unread + r.not_read + timed_messages(b, topic);
    r.discarded += topic_find(b->topics, topic) ? discard_missed_waiting(b, topic) : 0;
    out->is_incomplete |= r.is_incomplete;
    out->in_work += r.in_work;
    out->retries += r.retries;
    out->expired += r.expired;
    out->discarded += r.discarded;
    out->consumed -= r.in_work + r.retries + r.expired + r.discarded;
}

static void add_lanes(struct broker *b, struct str group, struct str topic, struct balance *out)
{
    int64_t held = lanes_hold(b, group, topic);
    out->in_lanes += topic.len ? held : 0;
    *(topic.len ? &out->in_work : &out->retries) += held;
    out->consumed -= held;
}

static void add_pop_retries(struct broker *b, struct str group, struct str topic, struct balance *out)
{
    char name[RETRY_TOPIC_SIZE];
    for (enum pop_kind kind = POP_RETRY_V1; kind <= POP_RETRY_V2; kind++)
        add_retries(b, group, retry_topic_name(name, group, topic, kind), out);
}

static void add_with_retries(struct broker *b, struct str group, struct str topic, struct balance *out)
{
    add_topic(b, group, topic, out);
    add_lanes(b, group, topic, out);
    add_pop_retries(b, group, topic, out);
}

static void add_dead_letters(struct broker *b, struct str topic, struct balance *out)
{
    const struct cq *q = store_queue(b->store, topic, 0, false);
    int64_t dead = q ? max_i64(cq_max(q), 0) : 0;
    out->dead += dead;
    out->consumed -= dead;
}

static bool add_all(struct broker *b, struct str group, struct arena *a, struct balance *out)
{
    struct str *topics;
    size_t n;
    char name[RETRY_TOPIC_SIZE];
    offset_topics_of(b->offsets, group, a, &topics, &n);
    for (size_t i = 0; i < n; i++)
        if (!topic_is_retry(topics[i]))
            add_with_retries(b, group, topics[i], out);
    add_retries(b, group, retry_topic_name(name, group, STR_NULL, POP_NORMAL), out);
    add_lanes(b, group, STR_NULL, out);
    add_dead_letters(b, dead_letter_topic_name(name, group), out);
    return arena_ok(a);
}

bool group_balance(struct broker *b, const struct caller *c, struct str group, struct str topic, struct balance *out,
                   struct refusal *no)
{
    struct arena a = {0};
    bool all = str_is_null(topic), ok = true;
    *out = (struct balance){0};
    if (!caller_may(c, MAY_GET, RESOURCE_GROUP, group, no) ||
        (!all && !caller_may(c, MAY_GET, RESOURCE_TOPIC, topic, no)))
        return false;
    if (all)
        ok = add_all(b, group, &a, out) ||
             refuse(no, REFUSED_SYSTEM_ERROR, "out of memory for the balance of group %.*s", STR_ARG(group));
    else
        add_with_retries(b, group, topic, out);
    arena_free(&a);
    out->held_by = group_held_by(b, group);
    out->held = out->held_by ? out->unread : 0;
    out->consumed = max_i64(out->consumed, 0); /* negative if an operator has reset the group to an earlier offset */
    return ok;
}

int64_t group_open_retries(struct broker *b, struct str group, struct str topic)
{
    struct balance sum = {0};
    char name[RETRY_TOPIC_SIZE];
    add_pop_retries(b, group, topic, &sum);
    add_retries(b, group, retry_topic_name(name, group, STR_NULL, POP_NORMAL), &sum);
    return sum.retries;
}

int64_t timed_messages(const struct broker *b, struct str topic)
{
    return schedule_waiting(b->schedule, topic) + (b->timer ? timer_waiting(b->timer, topic) : 0);
}
