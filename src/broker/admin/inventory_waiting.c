/* The part of the inventory that reads the broker's own queues: half messages, delayed messages and pops. */
#include "broker/admin/inventory.h"

#include "base/minmax.h"
#include "broker/broker_int.h"
#include "broker/offset/consumer_offset.h"
#include "broker/pop/pop_int.h"
#include "broker/pop_records/open_checkpoints.h"
#include "broker/schedule/schedule.h"
#include "broker/timer/timer.h"
#include "broker/topic/topic_manager.h"
#include "broker/transaction/transaction.h"
#include "message/delay_level.h"
#include "os/clock.h"
#include "os/thread.h"
#include "store/deletion.h"

enum { VISIBLE_MS = 2000, LOOK_MS = 2 };

/* A record can be read only once the disk and the replicas have it. */
static bool await_visible(const struct cq *q, int64_t end)
{
    for (const int64_t until_ms = clock_mono_ms() + VISIBLE_MS; cq_max(q) < end; thread_sleep_ms(LOOK_MS))
        if (clock_mono_ms() >= until_ms)
            return false;
    return true;
}

/* Calls fn for each message from an offset to the present end. It passes those that can never be read. */
static bool each_record(struct broker *b, struct cq *q, int64_t from, store_filter_fn fn, void *arg)
{
    const int64_t end = cq_next(q);
    if (from >= end)
        return true;
    if (!await_visible(q, end))
        return false;
    for (int64_t at = cq_within(q, from); at < end;) {
        struct get_result r;
        store_get(b->store, q, at, 1, 0, fn, arg, true, &r);
        store_release(b->store, &r);
        if (r.next_offset <= at)
            return false;
        at = r.next_offset;
    }
    return true;
}

/* ---- messages that name their topic ---- */

struct naming {
    struct inventory *c;
    int level; /* of delayed messages; otherwise 0 */
    struct remains_part found;
};

static void count_message(struct naming *n, const struct msg *m, int64_t due_ms)
{
    const struct inventory *c = n->c;
    const struct str real = msg_property(m->properties, STR_LIT(MSG_PROP_REAL_TOPIC));
    const struct str retried = msg_property(m->properties, STR_LIT(MSG_PROP_RETRY_TOPIC));
    if (c->topic.ptr && !str_eq(real, c->topic) && !str_eq(retried, c->topic))
        return;
    if (n->found.messages++ == 0)
        n->found.topic = arena_str(c->arena, retried.len ? retried : real);
    n->found.until_ms = max_i64(n->found.until_ms, due_ms);
}

static enum filter_verdict count_record(void *arg, const struct store_entry *e, const struct msg_view *v)
{
    struct naming *n = arg;
    if (v == NULL)
        return FILTER_NEED_RECORD;
    count_message(n, &v->m, n->level ? schedule_due_ms(n->c->b->schedule, n->level, e, v->m.store_time) : 0);
    return FILTER_NO;
}

bool inventory_queue(struct inventory *c, struct cq *q, int64_t from, struct remains_part *out)
{
    struct naming n = {c};
    const bool is_read = each_record(c->b, q, from, count_record, &n);
    *out = n.found;
    return is_read;
}

/* ---- transactions ---- */

static bool count_half(void *naming, const struct msg_view *half)
{
    count_message(naming, &half->m, 0);
    return true;
}

bool inventory_half(struct inventory *c)
{
    struct broker *b = c->b;
    const struct cq *half = store_queue(b->store, STR_LIT(TRANSACTION_HALF_TOPIC), 0, false);
    struct naming open = {c};
    struct remains_part given_up = {0};
    if (half && cq_next(half) > 0 && !transactions_each_open(b->transactions, count_half, &open))
        return false;
    remains_add(&c->remains, REMAINS_UNDECIDED, open.found);
    struct cq *q = store_queue(b->store, STR_LIT(TRANSACTION_DISCARD_TOPIC), 0, false);
    if (q && !inventory_queue(c, q, offset_query(b->offsets, STR_LIT(TRANSACTION_GROUP), cq_topic(q), 0), &given_up))
        return false;
    remains_add(&c->remains, REMAINS_GIVEN_UP, given_up);
    return true;
}

/* ---- delayed messages ---- */

/* The retry topics of a topic's pops are deleted with it. */
static bool count_timed(struct inventory *c)
{
    struct str group;
    size_t most = 1;
    for (const struct topic *t = NULL; c->topic.ptr && (t = topic_next_retry(c->b->topics, c->topic, t, &group));)
        most++;
    struct str *topics = arena_alloc(c->arena, most * sizeof *topics);
    struct timer_query query = {topics, 0, await_visible};
    struct timer_counted timed;
    if (topics == NULL)
        return false;
    if (c->topic.ptr)
        topics[query.count++] = c->topic;
    for (const struct topic *t = NULL; c->topic.ptr && (t = topic_next_retry(c->b->topics, c->topic, t, &group));) {
        if (query.count == most)
            return false; /* one was created just now */
        topics[query.count++] = t->name;
    }
    if (!timer_count(c->b, &query, c->arena, &timed))
        return false;
    remains_add(&c->remains, REMAINS_DELAYED, (struct remains_part){timed.messages, timed.last_ms, timed.topic});
    return true;
}

bool inventory_delayed(struct inventory *c)
{
    for (int level = 1; level <= DELAY_LEVELS_MAX; level++) {
        struct cq *q = store_queue(c->b->store, STR_LIT(SCHEDULE_TOPIC), level - 1, false);
        struct naming n = {c, level};
        int64_t delivered, end;
        if (q == NULL)
            continue;
        (void)schedule_progress(c->b->schedule, level, &delivered, &end);
        if (!each_record(c->b, q, delivered, count_record, &n))
            return false;
        remains_add(&c->remains, REMAINS_DELAYED, n.found);
    }
    return count_timed(c);
}

/* ---- pops ---- */

struct pop_search {
    struct inventory *c;
    struct open_checkpoints open;
    struct arena scratch;
    bool failed;
};

static bool is_owed(const struct inventory *c, const struct pop_key *k, int64_t log_offset)
{
    const struct str popped = pop_normal_topic(k->topic, k->group);
    return (str_is_null(c->topic) || str_eq(popped, c->topic)) &&
           store_deleted_at(c->b->store, k->topic) <= log_offset &&
           store_subscription_deleted_at(c->b->store, k->group, popped) <= log_offset;
}

static enum filter_verdict follow_pop(void *arg, const struct store_entry *e, const struct msg_view *v)
{
    struct pop_search *s = arg;
    struct pop_record r;
    if (v == NULL)
        return FILTER_NEED_RECORD;
    arena_reset(&s->scratch);
    const enum pop_record_type type = pop_record_read(&v->m, &s->scratch, str_from(s->c->b->conf->brokerName), &r);
    s->failed |= type == POP_RECORD_NO_MEMORY;
    if (type == POP_RECORD_ACKS)
        open_checkpoints_ack(&s->open, &r.acks);
    else if (type == POP_RECORD_CHECKPOINT && is_owed(s->c, &r.checkpoint.key, v->m.physical_offset))
        s->failed |= !open_checkpoints_add(&s->open, &r.checkpoint, 0, &v->m);
    return FILTER_NO;
}

/* A pop counts until a later record of the same queue acknowledges it. The revive log is short, because checkpoints that stay
 * open for long are stored again at its end. */
bool inventory_popped(struct inventory *c)
{
    struct broker *b = c->b;
    const struct str revive = b->pop->revive_topic->name;
    struct pop_search s = {c};
    open_checkpoints_init(&s.open, clock_wall_ms());
    for (int32_t id = 0; id < REVIVE_QUEUES_MAX && !s.failed; id++) {
        struct cq *q = store_queue(b->store, revive, id, false);
        /* The offset is that of the last finished record, but also 0 while none is finished. */
        const int64_t done = q ? offset_query(b->offsets, STR_LIT(REVIVE_GROUP), revive, id) : 0;
        if (q && !each_record(b, q, done > 0 ? done + 1 : 0, follow_pop, &s))
            s.failed = true;
    }
    for (struct map_slot *slot = NULL; (slot = map_next(&s.open.by_key, slot));) {
        const struct open_checkpoint *o = slot->value;
        const struct pop_key *k = &o->c.key;
        const bool is_first = c->remains.of[REMAINS_POPPED].messages == 0;
        remains_add(
            &c->remains, REMAINS_POPPED,
            (struct remains_part){open_checkpoint_left(o), 0,
                                  is_first ? arena_str(c->arena, pop_normal_topic(k->topic, k->group)) : STR_NULL,
                                  is_first ? arena_str(c->arena, k->group) : STR_NULL});
    }
    open_checkpoints_free(&s.open);
    arena_free(&s.scratch);
    return !s.failed;
}
