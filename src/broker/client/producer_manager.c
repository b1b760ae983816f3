/*
 * Producer groups, managed like those in consumer_manager.c, but without subscriptions. A second table finds the
 * connection of a client by the client id. If several connections have the same id, it has the last one that
 * registered, unless that is another user's, who must not get the replies of the first. An entry is removed when its
 * connection leaves its last group.
 */
#include "base/map_value.h"
#include "broker/access/access.h"
#include "broker/client/consumer_manager_int.h"
#include "os/thread.h"
#include <stdlib.h>

struct producer_manager {
    pthread_mutex_t lock;
    struct map groups;  /* groups with connections: name -> struct client_group */
    struct list all;    /* all groups, in the order in which they are checked for silent clients */
    struct map clients; /* client id -> struct client_ref of the connection that registered it last */
    struct client_conns conns;
    uint32_t next; /* counter for picking the clients of a group in turn */
};

struct producer_manager *producer_manager_new(void)
{
    struct producer_manager *m = calloc(1, sizeof *m);
    if (m == NULL)
        return NULL;
    mutex_init_adaptive(&m->lock);
    list_init(&m->all);
    return m;
}

static void free_group(void *value)
{
    client_group_free(value);
    free(value);
}

void producer_manager_free(struct producer_manager *m)
{
    if (m == NULL)
        return;
    map_free(&m->groups, free_group);
    map_free(&m->clients, free);
    client_conns_free(&m->conns);
    pthread_mutex_destroy(&m->lock);
    free(m);
}

static void drop_if_empty(struct producer_manager *m, struct client_group *g)
{
    if (g->count == 0) {
        map_del(&m->groups, g->name);
        free_group(g);
    }
}

/* Returns the producer that has the id; NULL: none. */
static const struct consumer_client *client_with_id(const struct producer_manager *m, struct str client_id)
{
    const struct client_ref *ref = map_get(&m->clients, client_id);
    const struct client_group *g = ref ? client_conns_first(&m->conns, ref->conn) : NULL;
    return g ? client_group_find(g, ref->conn) : NULL;
}

static void remember_client(struct producer_manager *m, const struct consumer_client *client)
{
    const struct consumer_client *first = client_with_id(m, client->client_id);
    if (first && first->user.len && !str_is_null(client->user) && !str_eq(first->user, client->user))
        return;
    struct client_ref *ref = map_value(&m->clients, client->client_id, sizeof *ref);
    if (ref)
        *ref = (struct client_ref){client->conn, client->face};
}

static void forget_client(struct producer_manager *m, struct str client_id, struct net_ref conn)
{
    const struct client_ref *ref = map_get(&m->clients, client_id);
    if (ref && net_ref_eq(ref->conn, conn))
        free(map_del(&m->clients, client_id));
}

void producer_register(struct producer_manager *m, struct str group, const struct consumer_client *client)
{
    pthread_mutex_lock(&m->lock);
    struct client_group *g = client_group_get(&m->groups, group, sizeof *g, &m->all, &m->conns);
    if (g) {
        if (client_group_put(g, client) >= 0)
            remember_client(m, client);
        drop_if_empty(m, g);
    }
    pthread_mutex_unlock(&m->lock);
}

/* Removes the client from the group. If it is in no other group, its client id is removed, too. Call with the lock
 * held. */
static void leave(struct producer_manager *m, struct client_group *g, struct net_ref conn)
{
    struct consumer_client *c = client_group_find(g, conn);
    if (c == NULL)
        return;
    struct str id = c->client_id;
    /* Keeps the client id, which is still used below, from being freed with the group's entry. */
    c->client_id = STR_NULL;
    client_group_remove(g, conn);
    if (client_conns_first(&m->conns, conn) == NULL)
        forget_client(m, id, conn);
    free((void *)(uintptr_t)id.ptr);
    drop_if_empty(m, g);
}

void producer_unregister(struct producer_manager *m, struct str group, struct str client_id, struct net_ref conn)
{
    pthread_mutex_lock(&m->lock);
    struct client_group *g = map_get(&m->groups, group);
    if (g)
        leave(m, g, conn);
    pthread_mutex_unlock(&m->lock);
}

void producer_conn_closed(struct producer_manager *m, struct net_ref conn)
{
    struct client_group *g;
    pthread_mutex_lock(&m->lock);
    while ((g = client_conns_first(&m->conns, conn)) != NULL)
        leave(m, g, conn);
    pthread_mutex_unlock(&m->lock);
}

static void forget_silent(void *manager, const struct consumer_client *c)
{
    forget_client(manager, c->client_id, c->conn);
}

void producer_expire(struct producer_manager *m, int64_t now_ms, int64_t timeout_ms)
{
    struct client_expiry e = {.since_ms = now_ms - timeout_ms, .left = SIZE_MAX, .silent = forget_silent, .arg = m};
    while (e.left) {
        struct client_group *g;
        pthread_mutex_lock(&m->lock);
        e.left = e.left < m->groups.count ? e.left : m->groups.count;
        client_expiry_begin(&e);
        while ((g = client_expiry_next(&e, &m->all)) != NULL)
            drop_if_empty(m, g);
        pthread_mutex_unlock(&m->lock);
        if (e.left)
            thread_sleep_ms(1);
    }
}

static bool has_needed(const struct consumer_client *c, const struct producer_need *need)
{
    return need == NULL ||
           access_holder_may(need->access, c->user, &c->peer, need->permissions, RESOURCE_TOPIC, need->topic);
}

bool producer_of_client(struct producer_manager *m, struct str client_id, const struct producer_need *need,
                        struct client_ref *out)
{
    pthread_mutex_lock(&m->lock);
    const struct consumer_client *c = client_with_id(m, client_id);
    bool found = c && has_needed(c, need);
    if (found)
        *out = (struct client_ref){c->conn, c->face};
    pthread_mutex_unlock(&m->lock);
    return found;
}

/* Returns the client's last connection, if it can stand for c. A gRPC client has two after a failover. Java's can block a
 * thread on each of them while it responds to a check, and on two cores no thread is then left to wake them. */
static const struct consumer_client *last_connection(const struct producer_manager *m, const struct client_group *g,
                                                     const struct consumer_client *c, const struct producer_need *need)
{
    const struct client_ref *ref = map_get(&m->clients, c->client_id);
    const struct consumer_client *last = ref ? client_group_find(g, ref->conn) : NULL;
    return last && has_needed(last, need) ? last : c;
}

bool producer_pick(struct producer_manager *m, struct str group, const struct producer_need *need,
                   struct client_ref *out)
{
    bool found = false;
    pthread_mutex_lock(&m->lock);
    const struct client_group *g = map_get(&m->groups, group);
    size_t first = g ? m->next++ : 0;
    for (size_t i = 0; g && !found && i < g->count; i++) {
        const struct consumer_client *c = &g->clients[(first + i) % g->count];
        found = has_needed(c, need);
        if (found) {
            c = last_connection(m, g, c, need);
            *out = (struct client_ref){c->conn, c->face};
        }
    }
    pthread_mutex_unlock(&m->lock);
    return found;
}

void producer_clients(struct producer_manager *m, struct str group, struct arena *a, struct consumer_client **clients,
                      size_t *n)
{
    *clients = NULL;
    *n = 0;
    pthread_mutex_lock(&m->lock);
    const struct client_group *g = map_get(&m->groups, group);
    if (g)
        client_group_copy(g, a, clients, n);
    pthread_mutex_unlock(&m->lock);
}

void producer_groups(struct producer_manager *m, struct arena *a, struct str **names, size_t *n)
{
    *n = 0;
    pthread_mutex_lock(&m->lock);
    *names = arena_alloc(a, (m->groups.count + 1) * sizeof **names);
    for (struct map_slot *s = NULL; *names && (s = map_next(&m->groups, s));)
        (*names)[(*n)++] = arena_str(a, s->key);
    pthread_mutex_unlock(&m->lock);
}
