/*
 * The tables of lite topics: clients, lite topics, and links between a client and a lite topic, which are the
 * subscriptions. An entry is created on first use. lite_client_settle and lite_topic_settle free entries that are not
 * needed any more: a client without subscriptions and waiting pops, a lite topic without subscribers and without
 * messages in flight. If memory runs out, the functions return NULL and leave the tables unchanged.
 */
#include "broker/lite/lite_int.h"

#include "base/map_value.h"
#include "message/multi_dispatch.h"
#include "os/limits.h"
#include "os/thread.h"
#include <stdlib.h>

struct lite *lite_new(struct broker *b)
{
    struct lite *l = calloc(1, sizeof *l);
    if (l == NULL)
        return NULL;
    l->b = b;
    l->memory = host_memory();
    pthread_mutex_init(&l->lock, NULL);
    list_init(&l->wildcard_clients);
    list_init(&l->renewals);
    lite_flights_init(l);
    return l;
}

bool lite_is_on(const struct broker *b, struct refusal *no)
{
    if (b->lite == NULL)
        return refuse(no, REFUSED_SYSTEM_ERROR,
                      "this broker has no lite topics: they need enableLmq=true and enableMultiDispatch=true");
    return broker_leads(b) ||
           refuse(no, REFUSED_SERVICE_NOT_AVAILABLE, "this broker is a slave: its master serves lite topics");
}

void lite_let_others(struct lite *l)
{
    pthread_mutex_unlock(&l->lock);
    thread_sleep_ms(1);
    pthread_mutex_lock(&l->lock);
}

/* ---- clients ---- */

/* Builds the key GROUP@ID. It is unique, since group names have no @. */
static struct str key_of(struct lite *l, struct str group, struct str id)
{
    buf_clear(&l->key);
    buf_add_str(&l->key, group);
    buf_add_byte(&l->key, '@');
    buf_add_str(&l->key, id);
    return buf_str(&l->key);
}

struct lite_client *lite_client_find(struct lite *l, struct str group, struct str id)
{
    return map_get(&l->clients, key_of(l, group, id));
}

struct lite_client *lite_client_get(struct lite *l, struct str group, struct str id, struct str parent)
{
    struct lite_client *c = lite_client_find(l, group, id);
    if (c)
        return c;
    c = calloc(1, sizeof *c + group.len + id.len + parent.len);
    if (c == NULL || !buf_ok(&l->key) || !map_put(&l->clients, buf_str(&l->key), c, NULL)) {
        free(c);
        return NULL;
    }
    char *at = (char *)(c + 1);
    c->id = str_put(&at, id);
    c->group = str_put(&at, group);
    c->parent = str_put(&at, parent);
    list_init(&c->links);
    list_init(&c->ready);
    list_init(&c->pops);
    list_init(&c->of_wildcards);
    list_init(&c->renewal);
    return c;
}

void lite_client_settle(struct lite *l, struct lite_client *c)
{
    if (c->wildcard || !list_empty(&c->links) || !list_empty(&c->pops))
        return;
    map_del(&l->clients, key_of(l, c->group, c->id));
    list_del(&c->renewal);
    free(c);
}

void lite_client_renewed(struct lite *l, struct lite_client *c, int64_t now)
{
    c->renewed_ms = now;
    list_del(&c->renewal);
    list_add_tail(&l->renewals, &c->renewal);
}

void lite_client_want_all(struct lite *l, struct lite_client *c)
{
    if (c->wildcard)
        return;
    l->subscriptions -= c->count;
    c->wildcard = true;
    list_add_tail(&l->wildcard_clients, &c->of_wildcards);
    atomic_store(&l->any_wildcards, true);
}

void lite_client_leave(struct lite *l, struct lite_client *c)
{
    while (!list_empty(&c->links))
        lite_link_end(l, LIST_ENTRY(c->links.next, struct lite_link, of_client));
    list_del(&c->of_wildcards);
    atomic_store(&l->any_wildcards, !list_empty(&l->wildcard_clients));
    list_del(&c->renewal);
    c->wildcard = false;
    lite_client_settle(l, c);
}

/* ---- lite topics ---- */

struct lite_topic *lite_topic_get(struct lite *l, struct str queue)
{
    struct lite_topic *t = map_get(&l->topics, queue);
    if (t)
        return t;
    t = map_named_value(&l->topics, queue, sizeof *t);
    if (t == NULL)
        return NULL;
    list_init(&t->links);
    list_init(&t->flights);
    return t;
}

void lite_topic_settle(struct lite *l, struct lite_topic *t)
{
    if (!list_empty(&t->links) || !list_empty(&t->flights))
        return;
    if (t->watched && !l->ended) /* then the store may be closed */
        cq_release(t->watched);
    map_del(&l->topics, t->queue);
    free(t);
}

struct lite_search {
    struct arena *a;
    struct str parent;
    struct lite_queue *first;
};

static void find_queue(void *arg, struct cq *q)
{
    struct lite_search *f = arg;
    struct str parent, name;
    if (cq_max(q) <= 0 || !msg_lite_parse(cq_topic(q), &parent, &name) ||
        (!str_is_null(f->parent) && !str_eq(f->parent, parent)))
        return;
    struct lite_queue *one = arena_alloc(f->a, sizeof *one);
    if (one == NULL)
        return;
    *one = (struct lite_queue){f->first, arena_str(f->a, cq_topic(q))};
    if (!str_is_null(one->name))
        f->first = one;
}

struct lite_queue *lite_queues(struct broker *b, struct str parent, struct arena *a)
{
    struct lite_search f = {.a = a, .parent = parent};
    store_each_queue(b->store, find_queue, &f);
    return f.first;
}

/* ---- subscriptions ---- */

struct lite_link *lite_link_find(const struct lite_topic *t, const struct lite_client *c)
{
    LIST_EACH(k, &t->links, struct lite_link, of_topic)
        if (k->client == c)
            return k;
    return NULL;
}

struct lite_link *lite_link_get(struct lite *l, struct lite_client *c, struct str queue)
{
    struct lite_topic *t = lite_topic_get(l, queue);
    struct lite_link *k = t ? lite_link_find(t, c) : NULL;
    if (t == NULL || k)
        return k;
    k = calloc(1, sizeof *k);
    if (k == NULL) {
        lite_topic_settle(l, t);
        return NULL;
    }
    k->client = c;
    k->topic = t;
    list_init(&k->ready);
    list_add_tail(&t->links, &k->of_topic);
    list_add_tail(&c->links, &k->of_client);
    c->count++;
    l->subscriptions += !c->wildcard;
    lite_watch(l, t);
    return k;
}

void lite_link_end(struct lite *l, struct lite_link *k)
{
    struct lite_topic *t = k->topic;
    k->client->count--;
    l->subscriptions -= !k->client->wildcard;
    list_del(&k->of_topic);
    list_del(&k->of_client);
    list_del(&k->ready);
    free(k);
    lite_topic_settle(l, t);
}

/* ---- end ---- */

void lite_end(struct lite *l)
{
    if (l == NULL)
        return;
    pthread_mutex_lock(&l->lock);
    l->ended = true;
    pthread_mutex_unlock(&l->lock);
    for (struct map_slot *s = NULL; (s = map_next(&l->clients, s));)
        queue_reads_drop(&((struct lite_client *)s->value)->pops);
}

static void free_client(void *client)
{
    struct lite_client *c = client;
    LIST_POP_EACH(k, &c->links, struct lite_link, of_client)
    free(k);
    free(c);
}

void lite_free(struct lite *l)
{
    if (l == NULL)
        return;
    for (struct map_slot *s = NULL; (s = map_next(&l->topics, s));) {
        struct lite_topic *t = s->value;
        while (!list_empty(&t->flights))
            lite_flight_end(l, LIST_ENTRY(t->flights.next, struct lite_flight, of_topic));
    }
    map_free(&l->clients, free_client);
    map_free(&l->topics, free);
    buf_free(&l->key);
    pthread_mutex_destroy(&l->lock);
    free(l);
}
