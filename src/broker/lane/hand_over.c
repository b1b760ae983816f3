/*
 * Stores what a closed lane has left in a retry topic of its base group, without counting an attempt. The lane's offset follows
 * when the copies are confirmed, so it always says where to go on: after a crash, and on the next master.
 */
#include "broker/lane/lanes_int.h"

#include "broker/client/consumer_manager.h"
#include "broker/discard/discard_consumers.h"
#include "broker/pop/pop_int.h"
#include "broker/pop/retry_copy.h"
#include "broker/saved/confirmed.h"
#include "store/deletion.h"

#include <assert.h>

enum { BATCH_MAX = 1024, BATCH_BYTES = 4 << 20 };

struct lane_rest {
    struct lanes *l;
    struct lane_reader *lane;
    struct str base;
    int64_t until; /* log offset; LANE_OPEN: a retry or dead-letter topic, all of whose messages are the lane's */
    bool may_copy;
    int64_t next_to_go; /* in a retry queue of pulls: offset of a message that can go, behind some that have to wait */
    struct put_batch *batch;
    size_t bytes;
    struct str popped; /* a topic of the batch that the base group pops */
    struct buf record;
};

static bool waits(struct lane_rest *h, const char *why)
{
    atomic_store(&h->lane->why, why);
    return false;
}

/* Returns the topic to which a message was sent. */
static struct str origin_of(const struct lane_rest *h, const struct msg *m)
{
    struct str popped = pop_normal_topic(m->topic, h->lane->group);
    if (lane_divides(popped))
        return popped;
    /* The dead letter of a pop may name the retry topic from which it came last. */
    return pop_normal_topic(msg_property(m->properties, STR_LIT(MSG_PROP_RETRY_TOPIC)), h->lane->group);
}

/* origin: the topic that a retry of pulls names; may be empty. */
static bool add_copy(struct lane_rest *h, const struct msg *m, struct str origin, struct cq *to)
{
    assert(h->may_copy);
    return retry_copy_add(h->l->b, h->batch, m, origin, to) == PUT_OK || waits(h, "the log does not take its messages");
}

static bool is_retry_of_pulls(const struct lane_rest *h, const struct msg *m)
{
    return !lane_divides(pop_normal_topic(m->topic, h->lane->group));
}

/* Returns how the base group reads the topic of a message. */
static struct lane_habits habits_for(struct lane_rest *h, const struct msg *m)
{
    struct broker *b = h->l->b;
    struct str topic = origin_of(h, m);
    const struct topic *t = topic_find(b->topics, topic);
    struct lane_habits habits = t ? lane_base_habits(h->l, h->base, t) : (struct lane_habits){0};
    char name[RETRY_TOPIC_SIZE];
    /* The retries of pulls are of any topic, even of one that this broker lacks, and must not hold up each other. */
    if (!habits.has_read && is_retry_of_pulls(h, m))
        habits.takes_retries =
            consumer_subscribes(b->consumers, h->base, retry_topic_name(name, h->base, topic, POP_NORMAL));
    return habits;
}

/* Returns the offset of a message behind `at` that can go; -1 if none is found. Each step looks at another part of a long queue. */
static int64_t find_next_to_go(struct lane_rest *h, struct cq *q, int64_t at)
{
    struct buf record = {0};
    struct msg_view v;
    int64_t end = cq_next(q), parts = (end - at - 1) / BATCH_MAX + 1, found = -1;
    at += 1 + (int64_t)(atomic_load(&h->l->steps) % (uint64_t)parts) * BATCH_MAX;
    for (int n = 0; found < 0 && at < end && n < BATCH_MAX; n++, at++) {
        buf_clear(&record);
        if (store_read_message(h->l->b->store, q, at, &record, &v) != READ_FOUND)
            continue;
        if (habits_for(h, &v.m).takes_retries)
            found = at;
    }
    buf_free(&record);
    return found;
}

/* A retry of pulls that has to wait moves to the end of its queue, but only to let another one pass. Returns whether it does. */
static bool make_way(struct lane_rest *h, struct cq *q, int64_t at, const struct msg_view *v)
{
    if (!is_retry_of_pulls(h, &v->m))
        return false;
    if (h->next_to_go <= at && (h->next_to_go = find_next_to_go(h, q, at)) < 0)
        return false;
    h->bytes += v->size;
    return add_copy(h, &v->m, origin_of(h, &v->m), q);
}

static bool is_dead_letter(const struct msg *m)
{
    return topic_is_dead_letter(m->topic);
}

/* Returns the message as the base group gets it. The failures of a lane must not leave that group without an attempt. */
static struct msg for_base(const struct lane_rest *h, const struct msg *m)
{
    const struct group *base = group_known(h->l->b->groups, h->base);
    struct msg copy = *m;
    if (is_dead_letter(m) || (base && m->reconsume_times > group_retries(base, -1)))
        copy.reconsume_times = 0;
    return copy;
}

/* A dead letter does not wait for a topic that is gone, nor does it hold up the deletion of its lane. */
static bool must_stay_dead(const struct lane_rest *h, const struct msg *m)
{
    struct broker *b = h->l->b;
    return is_dead_letter(m) &&
           (topic_find(b->topics, origin_of(h, m)) == NULL || group_known(b->groups, h->lane->group) == NULL);
}

static bool add_dead_letter(struct lane_rest *h, const struct msg_view *v)
{
    struct broker *b = h->l->b;
    char name[RETRY_TOPIC_SIZE];
    struct topic *t =
        topic_ensure(b->topics, dead_letter_topic_name(name, h->base), 1, PERM_READ | PERM_WRITE, 0, &(struct err){0});
    struct cq *to = t ? topic_queue(b->topics, t, 0) : NULL;
    h->bytes += v->size;
    return to ? add_copy(h, &v->m, origin_of(h, &v->m), to)
              : waits(h, "the dead-letter topic of its base group cannot be created");
}

/* Returns whether the offset may pass the message, which is at `at` of q. */
static bool give(struct lane_rest *h, struct cq *q, int64_t at, const struct msg_view *v)
{
    struct lanes *l = h->l;
    struct str topic = origin_of(h, &v->m);
    if (!h->may_copy)
        return false;
    const struct lane_habits habits = habits_for(h, &v->m);
    if (!habits.takes_retries && must_stay_dead(h, &v->m))
        return add_dead_letter(h, v);
    if (!habits.takes_retries) {
        waits(h, "its base group has no push consumer or gRPC consumer that reads the topic");
        return make_way(h, q, at, v);
    }
    const struct lane_reader *base = habits.has_read ? lane_reader(l, h->base, topic) : NULL;
    pthread_mutex_lock(&l->readers_lock);
    /* Pops apply their subscription to retries, pulls do not. */
    bool wanted = base == NULL || habits.pops || lane_selects(&base->filter, v);
    pthread_mutex_unlock(&l->readers_lock);
    atomic_store(&h->lane->handing_over, true);
    h->bytes += v->size;
    h->popped = base && habits.pops ? base->topic : h->popped;
    if (!wanted)
        return true;
    struct cq *to = retry_queue_of(l->b, h->base, topic, habits.pops);
    const struct msg copy = for_base(h, &v->m);
    return to ? add_copy(h, &copy, habits.pops ? STR_NULL : topic, to)
              : waits(h, "the retry topic of its base group cannot be created");
}

enum rest_step { STEP_MORE, STEP_DONE, STEP_LATER };

static enum rest_step take_message(struct lane_rest *h, struct cq *q, int64_t *at)
{
    struct broker *b = h->l->b;
    struct msg_view v;
    buf_clear(&h->record);
    int64_t first = *at < cq_purged(q) ? cq_purged(q) : cq_min(q);
    enum read_verdict found = *at < first ? READ_EXPIRED : store_read_message(b->store, q, *at, &h->record, &v);
    if (read_must_wait(found))
        return STEP_LATER;
    if (found != READ_FOUND) {
        const struct read_gap gap = {found, *at, first > *at ? first : *at + 1, -1};
        if (!discard_pass_gap(b, h->lane->group, q, &gap))
            return STEP_LATER;
        *at = gap.to;
        return STEP_MORE;
    }
    if (v.m.physical_offset >= h->until)
        return STEP_DONE;
    const struct lane_range *r = lane_of_message(h->l, h->base, &v);
    if ((h->until == LANE_OPEN || (r && !r->finished && str_eq(r->lane, h->lane->group))) && !give(h, q, *at, &v))
        return STEP_LATER;
    ++*at;
    return STEP_MORE;
}

static bool hand_over_queue(struct lane_rest *h, struct cq *q)
{
    struct broker *b = h->l->b;
    struct str lane = h->lane->group, topic = cq_topic(q);
    int64_t deleted = store_deleted_at(b->store, topic), end = cq_next(q);
    enum rest_step step = STEP_MORE;
    h->next_to_go = -1;
    for (int64_t at = lane_offset(b, lane, q); step == STEP_MORE && at < end;) {
        h->bytes = 0;
        for (int n = 0; step == STEP_MORE && at < end && n < BATCH_MAX && h->bytes < BATCH_BYTES; n++)
            step = take_message(h, q, &at);
        struct put_outcome put = broker_put_batch(h->batch);
        if (put.stored && h->popped.len)
            pop_wake_group(b, h->popped, h->base);
        if (put.failed_at != SIZE_MAX)
            return waits(h, "the log does not take its messages");
        h->l->copied_end = put.stored ? put.end : h->l->copied_end;
        if (!progress_await(b, put.end, LANE_CONFIRM_MS) || store_deleted_at(b->store, topic) != deleted)
            return false;
        /* A master that knows no lanes may have made it an ordinary group, which still has to get these messages. */
        if (group_is_lane(b->groups, lane) && at > offset_query(b->offsets, lane, topic, cq_id(q)))
            offset_commit(b->offsets, lane, topic, cq_id(q), at);
        if (repeater_stopping(&h->l->repeater) || atomic_load(&h->l->resets_waiting))
            return false;
    }
    return step != STEP_LATER;
}

static bool hand_over_topic(struct lane_rest h, struct str topic)
{
    struct arena a = {0};
    struct cq **q = lane_queues(h.l->b, topic, &a);
    bool done = q && (h.batch = put_batch_new(h.l->b));
    for (; h.batch && *q; q++)
        done &= hand_over_queue(&h, *q);
    if (h.batch)
        put_batch_free(h.batch);
    buf_free(&h.record);
    arena_free(&a);
    return done;
}

bool lane_hand_over(struct lanes *l, struct lane_reader *lane, struct str base, int64_t until, bool may_copy)
{
    return hand_over_topic((struct lane_rest){l, lane, base, until, may_copy}, lane->topic);
}

bool lane_hand_over_retries(struct lanes *l, struct lane_reader *lane, struct str base, struct str retry_topic)
{
    return topic_find(l->b->topics, retry_topic) == NULL ||
           hand_over_topic((struct lane_rest){l, lane, base, LANE_OPEN, true}, retry_topic);
}
