#include "broker/pop/pop_leases.h"

#include "broker/grant/grant_log.h"
#include "broker/offset/consumer_offset.h"
#include "broker/pop/pop_int.h"
#include "os/clock.h"

struct lease_walk {
    struct broker *b;
    struct buf *out;
    bool all;
};

static int64_t offset_of(struct broker *b, const struct pop_queue *q)
{
    return offset_query(b->offsets, q->group->group, q->group->topic, q->id);
}

/* Call with the queue's lock held. */
static void write_entry(struct broker *b, struct pop_queue *q, int64_t committed, struct buf *out)
{
    struct jw w = jw_to(out);
    jw_begin_object(&w);
    jw_members(&w, JW("pop", q->group->topic), JW("group", q->group->group), JW("queue", q->id));
    pop_order_end_entry(&q->order, atomic_fetch_add(&b->grants->next_version, 1), q->taken_at, committed, &w);
}

void pop_lease_changed(struct broker_loop *bl, struct pop_queue *q)
{
    struct buf *entries = grant_entries(bl);
    atomic_fetch_add(&bl->broker->pop->order_changes, 1);
    if (entries == NULL)
        return;
    pthread_mutex_lock(&q->lock);
    write_entry(bl->broker, q, offset_of(bl->broker, q), entries);
    pthread_mutex_unlock(&q->lock);
}

static void write_lease(void *arg, struct pop_queue *q)
{
    const struct lease_walk *walk = arg;
    pthread_mutex_lock(&q->lock);
    int64_t committed = q->order.known ? offset_of(walk->b, q) : INT64_MAX;
    if (pop_order_is_pending(&q->order, committed) && !pop_is_outdated(walk->b, q)) {
        pop_order_fit_to_clock(&q->order, clock_wall_ms());
        write_entry(walk->b, q, committed, walk->out);
    }
    pthread_mutex_unlock(&q->lock);
}

void pop_leases_write(struct broker *b, struct buf *out)
{
    pop_table_each(b->pop->table, write_lease, &(struct lease_walk){b, out});
}

static struct pop_queue *queue_of(struct broker *b, const struct json *line)
{
    struct pop_group *g = pop_table_group(b->pop->table, json_str(line, "pop"), json_str(line, "group"), true);
    return g ? pop_group_queue(g, (int32_t)json_i64(line, "queue", -1), true) : NULL;
}

bool pop_lease_take(struct broker *b, const struct json *line, int64_t ahead_ms)
{
    struct pop_queue *q = queue_of(b, line);
    const struct json *order = json_get(line, "order");
    int64_t taken_at = 0;
    if (q == NULL)
        return false;
    pthread_mutex_lock(&q->lock);
    bool read = pop_order_read(&q->order, order, &taken_at);
    pop_order_shift(&q->order, ahead_ms);
    q->taken_at = taken_at;
    pthread_mutex_unlock(&q->lock);
    atomic_fetch_add(&b->pop->order_changes, 1);
    return read || order == NULL;
}

/* consumerOrderInfo.json is newer if the disk was full, or a power failure has taken the end of the log. */
bool pop_lease_restore(struct broker *b, const struct json *line, int64_t log_offset)
{
    struct pop_queue *q = queue_of(b, line);
    if (q == NULL)
        return false;
    pthread_mutex_lock(&q->lock);
    bool has_newer = q->order.known && q->taken_at > log_offset;
    pthread_mutex_unlock(&q->lock);
    return has_newer || pop_lease_take(b, line, 0);
}

static void drop_lease(void *arg, struct pop_queue *q)
{
    const struct lease_walk *walk = arg;
    pthread_mutex_lock(&q->lock);
    if (q->order.known && (walk->all || !pop_order_is_pending(&q->order, offset_of(walk->b, q)))) {
        pop_order_clear(&q->order);
        atomic_fetch_add(&walk->b->pop->order_changes, 1);
    }
    pthread_mutex_unlock(&q->lock);
}

void pop_leases_drop(struct broker *b, bool all)
{
    pop_table_each(b->pop->table, drop_lease, &(struct lease_walk){b, .all = all});
}
