/*
 * Adding a lite topic links the client to it, moves the group's offset if the request asks for that, and notifies the
 * client if the lite topic has messages. A complete list increases lite_client.round: subscriptions to the listed lite
 * topics get the new number, and those that still have an old one end. In an exclusive group a lite topic that one
 * client adds is taken from the others. Who missed the notice still has it in its complete list, and is notified again.
 *
 * If there is no memory for a subscription, the lite topic is skipped until the client repeats its list.
 */
#include "broker/lite/lite_subscription.h"

#include "broker/group/consume_check.h"
#include "broker/group/subscription_group.h"
#include "broker/lite/lite_int.h"
#include "broker/offset/consumer_offset.h"
#include "message/multi_dispatch.h"
#include "os/clock.h"

enum {
    STEP = 256, /* lite topics added or removed while the lock is held */
    /* Memory of the machine for each subscription allowed: four times what one and its messages need. */
    MEMORY_EACH = 4096,
};

/* A change of a client's subscriptions, while it is made. */
struct lite_change {
    struct lite *l;
    const struct lite_subscription *s;
    const struct group *group;
    struct lite_client *client; /* NULL: it has left while the lock was released */
    struct buf queue;           /* buffer for the name of a queue */
};

/* ---- where to begin ---- */

static void reset(struct lite_change *g, struct lite_topic *t, enum lite_begin begin, int64_t value)
{
    struct offset_manager *offsets = g->l->b->offsets;
    struct str group = g->client->group;
    int64_t now = offset_query(offsets, group, t->queue, MSG_LMQ_QUEUE_ID), to = -1;
    const struct cq *q = store_queue(g->l->b->store, t->queue, MSG_LMQ_QUEUE_ID, false);
    if (begin == LITE_FROM_MIN)
        to = 0;
    else if (begin == LITE_FROM_MAX)
        to = q ? cq_max(q) : 0;
    else if (begin == LITE_FROM_OFFSET)
        to = value;
    else if (begin == LITE_BACK && now >= 0)
        to = now > value ? now - value : 0;
    if (to < 0 || to == now)
        return;
    offset_reset(offsets, group, t->queue, MSG_LMQ_QUEUE_ID, to);
    struct lite_flight *f = lite_flight_of(g->l, t, group);
    if (f)
        lite_flight_end(g->l, f);
}

/* ---- joining and leaving ---- */

/* Releases the lock after each STEP lite topics, as event loops need it. Returns false if the client has left
 * meanwhile. */
static bool go_on(struct lite_change *g, size_t done)
{
    if (done % STEP)
        return true;
    lite_let_others(g->l);
    g->client = lite_client_find(g->l, g->s->group, g->s->client_id);
    return g->client != NULL;
}

/* Notifies a client that another one of its exclusive group has the lite topic. */
static void tell_excluded(const struct lite_client *c, const struct lite_topic *t)
{
    struct str parent, name;
    msg_lite_parse(t->queue, &parent, &name);
    if (c->to.face && c->to.face->unsubscribe_lite)
        c->to.face->unsubscribe_lite(c->to.conn, c->id, c->group, name);
}

/* Takes the lite topic from the other clients of the group, and notifies them. */
static void exclude_others(struct lite_change *g, struct lite_topic *t)
{
    LIST_EACH_SAFE(k, &t->links, struct lite_link, of_topic) {
        struct lite_client *other = k->client;
        if (other == g->client || !str_eq(other->group, g->client->group))
            continue;
        tell_excluded(other, t);
        lite_link_end(g->l, k);
        lite_client_settle(g->l, other);
        if (atomic_load(&g->group->lite_reset_exclusive))
            reset(g, t, LITE_FROM_MIN, 0);
    }
}

static void add_lite_topic(struct lite_change *g, bool complete)
{
    struct lite_link *k = lite_link_get(g->l, g->client, buf_str(&g->queue));
    if (k == NULL)
        return; /* out of memory: the client repeats its list */
    k->round = g->client->round;
    if (!complete && atomic_load(&g->group->lite_exclusive))
        exclude_others(g, k->topic);
    if (!complete)
        reset(g, k->topic, g->s->begin, g->s->value);
    const struct cq *q = store_queue(g->l->b->store, k->topic->queue, MSG_LMQ_QUEUE_ID, false);
    if (q && cq_max(q) > 0 && list_empty(&k->ready))
        list_add_tail(&g->client->ready, &k->ready);
}

static void remove_one(struct lite_change *g)
{
    struct lite_topic *t = map_get(&g->l->topics, buf_str(&g->queue));
    struct lite_link *k = t ? lite_link_find(t, g->client) : NULL;
    if (k == NULL)
        return;
    if (atomic_load(&g->group->lite_reset_unsubscribe))
        reset(g, t, LITE_FROM_MIN, 0);
    lite_link_end(g->l, k);
}

static void drop_missing(struct lite_change *g)
{
    LIST_EACH_SAFE(k, &g->client->links, struct lite_link, of_client)
        if (k->round != g->client->round)
            lite_link_end(g->l, k);
}

/* ---- groups that want all ---- */

static void want_all(struct lite_change *g)
{
    struct lite *l = g->l;
    struct arena a = {0};
    size_t n = 0;
    if (g->client->wildcard)
        return;
    lite_client_want_all(l, g->client);
    for (const struct lite_queue *q = lite_queues(l->b, g->client->parent, &a); q; q = q->next) {
        buf_clear(&g->queue);
        buf_add_str(&g->queue, q->name);
        add_lite_topic(g, true);
        if (!go_on(g, ++n))
            break;
    }
    arena_free(&a);
}

/* ---- the request ---- */

static void each_queue(struct lite_change *g, void (*fn)(struct lite_change *g))
{
    for (size_t i = 0; i < g->s->count; i++) {
        if (str_blank(g->s->lite_topics[i]))
            continue;
        buf_clear(&g->queue);
        msg_lite_queue(&g->queue, g->s->topic, g->s->lite_topics[i]);
        if (buf_ok(&g->queue))
            fn(g);
        if (!go_on(g, i + 1))
            return;
    }
}

static void add_one(struct lite_change *g)
{
    add_lite_topic(g, false);
}

/* Returns the lite topic if another client of the exclusive group has it, else NULL. */
static const struct lite_topic *taken(const struct lite_change *g)
{
    const struct lite_topic *t =
        atomic_load(&g->group->lite_exclusive) ? map_get(&g->l->topics, buf_str(&g->queue)) : NULL;
    if (t)
        LIST_EACH(k, &t->links, struct lite_link, of_topic)
            if (k->client != g->client && str_eq(k->client->group, g->client->group))
                return t;
    return NULL;
}

static void keep_one(struct lite_change *g)
{
    const struct lite_topic *t = taken(g);
    if (t)
        tell_excluded(g->client, t);
    else
        add_lite_topic(g, true);
}

static bool check_names(const struct lite_subscription *s, struct refusal *no)
{
    for (size_t i = 0; i < s->count; i++)
        if (!msg_lite_legal(s->topic, s->lite_topics[i]))
            return refuse(no, REFUSED_INVALID_PARAMETER, MSG_LITE_ILLEGAL, STR_ARG(s->lite_topics[i]),
                          STR_ARG(s->topic));
    return true;
}

static int64_t most_subscriptions(const struct lite *l)
{
    int64_t most = l->b->conf->maxLiteSubscriptionCount;
    return most < 0 ? l->memory / MEMORY_EACH : most;
}

static bool change(struct lite_change *g, const struct caller *c, struct refusal *no)
{
    const struct lite_subscription *s = g->s;
    struct lite *l = g->l;
    int64_t max = most_subscriptions(l);
    if (s->action == LITE_ADD && (int64_t)l->subscriptions >= max)
        return refuse(no, REFUSED_LITE_SUBSCRIPTION_QUOTA_EXCEEDED, "lite subscription quota exceeded %lld",
                      (long long)max);
    g->client = s->action == LITE_ADD || s->action == LITE_SET ? lite_client_get(l, s->group, s->client_id, s->topic)
                                                               : lite_client_find(l, s->group, s->client_id);
    if (g->client == NULL)
        return s->action == LITE_REMOVE || s->action == LITE_LEAVE ||
               refuse(no, REFUSED_SYSTEM_BUSY, "[OVERLOAD]system busy, out of memory for a subscription");
    lite_client_renewed(l, g->client, clock_wall_ms());
    if (s->action == LITE_LEAVE) {
        lite_client_leave(l, g->client);
        return true;
    }
    if (s->action != LITE_REMOVE)
        g->client->to = (struct client_ref){c->conn, c->face};
    if (s->action == LITE_ADD) {
        each_queue(g, add_one);
    } else if (s->action == LITE_REMOVE) {
        each_queue(g, remove_one);
    } else if (atomic_load(&g->group->lite_wildcard)) {
        want_all(g);
    } else {
        g->client->round++;
        each_queue(g, keep_one);
        if (g->client)
            drop_missing(g);
    }
    if (g->client == NULL)
        return true;
    lite_wake(l, g->client);
    lite_client_settle(l, g->client);
    return true;
}

bool lite_subscribe(struct broker *b, const struct caller *c, const struct lite_subscription *s, struct refusal *no)
{
    struct lite_change g = {.l = b->lite, .s = s};
    bool wants = s->action == LITE_ADD || s->action == LITE_SET;
    if (!consume_may(b, c, MAY_SUB, s->topic, s->group, no) || !lite_is_on(b, no) || !check_names(s, no))
        return false;
    g.group = wants ? group_find(b->groups, s->group) : group_known(b->groups, s->group);
    if (wants && (g.group == NULL || !atomic_load(&g.group->consume_enable)))
        return refuse(no, REFUSED_ILLEGAL_OPERATION, "Consumer group is not allowed to consume.");
    if (s->action == LITE_REMOVE && g.group == NULL)
        return true;
    if (s->action == LITE_ADD && atomic_load(&g.group->lite_wildcard))
        return refuse(no, REFUSED_ILLEGAL_OPERATION, "subscribe lite operation is not supported for this group");
    pthread_mutex_lock(&b->lite->lock);
    bool ok = change(&g, c, no);
    pthread_mutex_unlock(&b->lite->lock);
    buf_free(&g.queue);
    return ok;
}
