#include "broker/pop/pop_leases.h"

#include "broker/offset/consumer_offset.h"
#include "broker/pop/pop_int.h"
#include "os/clock.h"

struct lease_walk {
    struct broker *b;
    struct buf *out;
    bool all;
};

static bool is_pending(struct broker *b, const struct pop_queue *q)
{
    return q->order.known &&
           pop_order_is_pending(&q->order, offset_query(b->offsets, q->group->group, q->group->topic, q->id));
}

static void write_lease(void *arg, struct pop_queue *q)
{
    const struct lease_walk *walk = arg;
    struct jw w = jw_to(walk->out);
    pthread_mutex_lock(&q->lock);
    if (is_pending(walk->b, q)) {
        pop_order_fit_to_clock(&q->order, clock_wall_ms());
        jw_begin_object(&w);
        jw_members(&w, JW("pop", q->group->topic), JW("group", q->group->group), JW("queue", q->id));
        jw_key(&w, STR_LIT("order"));
        pop_order_write(&q->order, q->taken_at, &w);
        jw_end_object(&w);
        buf_add_byte(walk->out, '\n');
    }
    pthread_mutex_unlock(&q->lock);
}

void pop_leases_write(struct broker *b, struct buf *out)
{
    pop_table_each(b->pop->table, write_lease, &(struct lease_walk){b, out});
}

bool pop_lease_take(struct broker *b, const struct json *line, int64_t ahead_ms)
{
    struct pop_group *g = pop_table_group(b->pop->table, json_str(line, "pop"), json_str(line, "group"), true);
    struct pop_queue *q = g ? pop_group_queue(g, (int32_t)json_i64(line, "queue", -1), true) : NULL;
    int64_t taken_at = 0;
    if (q == NULL)
        return false;
    pthread_mutex_lock(&q->lock);
    bool read = pop_order_read(&q->order, json_get(line, "order"), &taken_at);
    pop_order_shift(&q->order, ahead_ms);
    q->taken_at = taken_at;
    pthread_mutex_unlock(&q->lock);
    atomic_fetch_add(&b->pop->order_changes, 1);
    return read;
}

static void drop_lease(void *arg, struct pop_queue *q)
{
    const struct lease_walk *walk = arg;
    pthread_mutex_lock(&q->lock);
    if (q->order.known && (walk->all || !is_pending(walk->b, q))) {
        pop_order_clear(&q->order);
        atomic_fetch_add(&walk->b->pop->order_changes, 1);
    }
    pthread_mutex_unlock(&q->lock);
}

void pop_leases_drop(struct broker *b, bool all)
{
    pop_table_each(b->pop->table, drop_lease, &(struct lease_walk){b, .all = all});
}
