/* Wakes clients when a lite topic may have messages for them: a message arrived, the group acknowledged the previous
 * messages, their invisible time ended (lite_flight.c), or an operator reset the offset. */
#include "broker/lite/lite_int.h"

#include "message/multi_dispatch.h"
#include "os/clock.h"
#include <assert.h>

static void wake_pops(struct lite_client *c)
{
    while (!list_empty(&c->pops)) {
        struct queue_read *q = LIST_ENTRY(c->pops.next, struct queue_read, waiter.node);
        pop_leave(q);
        queue_read_post(q);
    }
}

void lite_wake(struct lite *l, struct lite_client *c)
{
    if (!list_empty(&c->ready))
        wake_pops(c);
}

void lite_wake_all(struct lite *l)
{
    if (l == NULL)
        return;
    pthread_mutex_lock(&l->lock);
    for (struct map_slot *s = NULL; (s = map_next(&l->clients, s));) {
        struct lite_client *c = s->value;
        /* A pop that is woken may end without looking at its client, which then has to expire. */
        if (list_empty(&c->renewal))
            lite_client_renewed(l, c, clock_wall_ms());
        wake_pops(c);
    }
    pthread_mutex_unlock(&l->lock);
}

void lite_mark_ready(struct lite *l, struct lite_topic *t, struct str group)
{
    LIST_EACH(k, &t->links, struct lite_link, of_topic) {
        if (!str_is_null(group) && !str_eq(group, k->client->group))
            continue;
        if (list_empty(&k->ready))
            list_add_tail(&k->client->ready, &k->ready);
        lite_wake(l, k->client);
    }
}

/* ---- arrivals ---- */

void lite_watch(struct lite *l, struct lite_topic *t)
{
    struct cq *q = store_borrow_queue(l->b->store, t->queue, MSG_LMQ_QUEUE_ID);
    if (q == NULL)
        return;
    if (t->watched == NULL)
        cq_retain(t->watched = q);
    assert(t->watched == q);
    store_queue_wait(q, LITE_LOOP);
}

/* Subscribes the clients that want all lite topics of the parent to a new lite topic. */
static void join_wildcards(struct lite *l, struct str parent, struct str queue)
{
    LIST_EACH(c, &l->wildcard_clients, struct lite_client, of_wildcards)
        if (str_eq(c->parent, parent))
            lite_link_get(l, c, queue);
}

void lite_arrived(struct lite *l, struct cq *q)
{
    struct str parent, name;
    if (l == NULL || !msg_lite_parse(cq_topic(q), &parent, &name))
        return;
    pthread_mutex_lock(&l->lock);
    if (!l->ended) {
        join_wildcards(l, parent, cq_topic(q));
        struct lite_topic *t = map_get(&l->topics, cq_topic(q));
        /* Ask the store to report the next message before announcing this one, so that no arrival is missed. */
        if (t && !list_empty(&t->links)) {
            store_queue_wait(q, LITE_LOOP);
            lite_mark_ready(l, t, STR_NULL);
        }
    }
    pthread_mutex_unlock(&l->lock);
}

void lite_sending(struct lite *l, struct str queue)
{
    struct str parent, name;
    if (l == NULL || !atomic_load_explicit(&l->any_wildcards, memory_order_relaxed) ||
        !msg_lite_parse(queue, &parent, &name))
        return;
    pthread_mutex_lock(&l->lock);
    join_wildcards(l, parent, queue);
    pthread_mutex_unlock(&l->lock);
}
