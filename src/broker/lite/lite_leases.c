#include "broker/lite/lite_leases.h"

#include "broker/grant/grant_log.h"
#include "broker/lite/lite_int.h"
#include "broker/offset/consumer_offset.h"
#include "message/multi_dispatch.h"
#include "os/clock.h"

/* Clients wait during the hand-over. Subscriptions beyond this size come back when their clients renew them. */
enum { SUBSCRIPTION_BYTES = 8 << 20 };

/* ---- writing ---- */

static int64_t offset_of(const struct broker *b, const struct lite_flight *f)
{
    return offset_query(b->offsets, f->group, f->topic->queue, MSG_LMQ_QUEUE_ID);
}

static void write_entry(struct broker *b, const struct lite_flight *f, int64_t committed, struct buf *out)
{
    struct jw w = jw_to(out);
    jw_begin_object(&w);
    jw_members(&w, JW("flight", f->topic->queue), JW("group", f->group));
    pop_order_end_entry(&f->order, atomic_fetch_add(&b->grants->next_version, 1), f->log_end, committed, &w);
}

void lite_flight_changed(struct broker_loop *bl, const struct lite_flight *f)
{
    struct buf *entries = grant_entries(bl);
    if (entries)
        write_entry(bl->broker, f, offset_of(bl->broker, f), entries);
}

void lite_flights_write(struct lite *l, struct buf *out)
{
    if (l == NULL)
        return;
    pthread_mutex_lock(&l->lock);
    LIST_EACH(f, &l->flights, struct lite_flight, of_all) {
        int64_t committed = offset_of(l->b, f);
        pop_order_fit_to_clock(&f->order, clock_wall_ms());
        if (pop_order_is_pending(&f->order, committed) && !lite_flight_is_outdated(l, f))
            write_entry(l->b, f, committed, out);
    }
    pthread_mutex_unlock(&l->lock);
}

static void write_subscriber(const struct lite_client *c, struct buf *out, size_t most)
{
    struct jw w = jw_to(out);
    jw_begin_object(&w);
    jw_members(&w, JW("subscriber", c->id), JW("group", c->group), JW("parent", c->parent));
    jw_karray(&w, "queues");
    LIST_EACH(k, &c->links, struct lite_link, of_client)
        if (out->len < most)
            jw_str(&w, k->topic->queue);
    jw_end_array(&w);
    /* A client that counts as subscribed to all would not get the rest when it renews. */
    jw_kbool(&w, "all", c->wildcard && out->len < most);
    jw_end_object(&w);
    buf_add_byte(out, '\n');
}

void lite_subscribers_write(struct lite *l, struct buf *out)
{
    if (l == NULL)
        return;
    pthread_mutex_lock(&l->lock);
    size_t most = out->len + SUBSCRIPTION_BYTES;
    LIST_EACH(c, &l->renewals, struct lite_client, renewal)
        if (out->len < most)
            write_subscriber(c, out, most);
    pthread_mutex_unlock(&l->lock);
}

/* ---- taking over ---- */

bool lite_flight_take(struct lite *l, const struct json *line, int64_t ahead_ms)
{
    int64_t log_end, due = INT64_MAX;
    if (l == NULL)
        return true;
    pthread_mutex_lock(&l->lock);
    struct lite_topic *t = lite_topic_get(l, json_str(line, "flight"));
    struct lite_flight *f = t ? lite_flight_get(l, t, json_str(line, "group")) : NULL;
    bool read = f && pop_order_read(&f->order, json_get(line, "order"), &log_end) && f->order.count;
    if (read) {
        pop_order_shift(&f->order, ahead_ms);
        if (pop_order_blocked(&f->order, STR_NULL, f->order.invisible_ms, clock_wall_ms(), &due))
            lite_flight_due(l, f, due);
    } else if (t) {
        if (f)
            lite_flight_end(l, f);
        lite_topic_settle(l, t);
    }
    pthread_mutex_unlock(&l->lock);
    return read || json_get(line, "order") == NULL;
}

static bool take_queues(struct lite *l, struct lite_client *c, const struct json *queues)
{
    JSON_EACH(queue, queues) {
        struct lite_link *k = lite_link_get(l, c, json_text(queue));
        if (k == NULL)
            return false;
        const struct cq *q = store_queue(l->b->store, k->topic->queue, MSG_LMQ_QUEUE_ID, false);
        if (q && cq_max(q) > 0 && list_empty(&k->ready))
            list_add_tail(&c->ready, &k->ready);
    }
    return true;
}

bool lite_subscriber_take(struct lite *l, const struct json *line)
{
    if (l == NULL)
        return true;
    pthread_mutex_lock(&l->lock);
    struct lite_client *c =
        lite_client_get(l, json_str(line, "group"), json_str(line, "subscriber"), json_str(line, "parent"));
    bool taken = c && take_queues(l, c, json_get(line, "queues"));
    if (taken && json_bool(line, "all", false))
        lite_client_want_all(l, c);
    if (c) {
        lite_client_renewed(l, c, clock_wall_ms());
        lite_wake(l, c);
        lite_client_settle(l, c);
    }
    pthread_mutex_unlock(&l->lock);
    return taken;
}

/* ---- forgetting ---- */

void lite_leases_drop(struct lite *l, bool all)
{
    if (l == NULL)
        return;
    pthread_mutex_lock(&l->lock);
    while (all && !list_empty(&l->renewals))
        lite_client_leave(l, LIST_ENTRY(l->renewals.next, struct lite_client, renewal));
    LIST_EACH_SAFE(f, &l->flights, struct lite_flight, of_all) {
        struct lite_topic *t = f->topic;
        if (!all && pop_order_is_pending(&f->order, offset_of(l->b, f)))
            continue;
        lite_flight_end(l, f);
        lite_topic_settle(l, t);
    }
    pthread_mutex_unlock(&l->lock);
}
