/*
 * A heartbeat adds its connection to the group, and the group to the list of that connection, so that a closed
 * connection finds its groups without a search. That list also has the index of the connection in the group, since a
 * group of ten thousand clients gets a thousand heartbeats a second, and each would have to search it.
 *
 * A client without heartbeats for a group is removed from the group. If that was its last group, its connection is
 * closed, on the connection's own loop. The groups take turns: after a check a group goes to the end of the manager's
 * list, so each slice continues where the last one ended.
 */
#include "base/array.h"
#include "base/log.h"
#include "base/map_value.h"
#include "broker/client/consumer_manager_int.h"
#include <stdlib.h>

/* Limits for the work done at once while other threads wait for the lock: EXPIRY_SLICE groups are checked. A removed
 * client counts as EXPIRY_CLIENT groups, because of its log line and its notices. */
enum { EXPIRY_SLICE = 4096, EXPIRY_CLIENT = 128 };

/* A group with at most this many clients is searched for a connection directly; for a larger one the connection's list
 * of groups is searched. */
enum { FEW_CLIENTS = 64 };

static struct str conn_key(const struct net_ref *conn)
{
    _Static_assert(sizeof *conn == sizeof(void *) + 2 * sizeof(uint32_t) + 2 * sizeof(uint64_t),
                   "a key has no padding");
    return str_make(conn, sizeof *conn);
}

/* ---- connections ---- */

static bool conns_add(struct client_conns *c, struct net_ref conn, struct client_group *g)
{
    struct conn_groups *list = map_value(&c->map, conn_key(&conn), sizeof *list);
    if (list == NULL)
        return false;
    if (!ARRAY_ROOM(list->groups, &list->cap, list->count + 1))
        return false;
    list->groups[list->count++] = (struct conn_group){g, g->count};
    return true;
}

static void free_list(void *value)
{
    struct conn_groups *list = value;
    free(list->groups);
    free(list);
}

static void conns_remove(struct client_conns *c, struct net_ref conn, const struct client_group *g)
{
    struct conn_groups *list = map_get(&c->map, conn_key(&conn));
    for (size_t i = 0; list && i < list->count; i++)
        if (list->groups[i].group == g) {
            list->groups[i] = list->groups[--list->count];
            break;
        }
    if (list && list->count == 0)
        free_list(map_del(&c->map, conn_key(&conn)));
}

struct client_group *client_conns_first(const struct client_conns *c, struct net_ref conn)
{
    const struct conn_groups *list = map_get(&c->map, conn_key(&conn));
    return list && list->count ? list->groups[0].group : NULL;
}

static bool has_other_groups(const struct client_conns *c, struct net_ref conn)
{
    const struct conn_groups *list = map_get(&c->map, conn_key(&conn));
    return list && list->count > 1;
}

void client_conns_free(struct client_conns *c)
{
    map_free(&c->map, free_list);
}

/* ---- groups ---- */

void *client_group_get(struct map *groups, struct str name, size_t size, struct list *all, struct client_conns *conns)
{
    struct client_group *g = map_get(groups, name);
    if (g || (g = map_named_value(groups, name, size)) == NULL)
        return g;
    g->conns = conns;
    list_add_tail(all, &g->node);
    return g;
}

static void free_text(struct str s)
{
    free((void *)(uintptr_t)s.ptr);
}

static void free_client(const struct consumer_client *c)
{
    free_text(c->client_id);
    free_text(c->properties);
    free_text(c->user);
}

void client_group_free(struct client_group *g)
{
    list_del(&g->node);
    for (size_t i = 0; i < g->count; i++)
        free_client(&g->clients[i]);
    free(g->clients);
}

static struct conn_group *place_of(const struct client_group *g, struct net_ref conn)
{
    const struct conn_groups *list = map_get(&g->conns->map, conn_key(&conn));
    for (size_t i = 0; list && i < list->count; i++)
        if (list->groups[i].group == g)
            return &list->groups[i];
    return NULL;
}

struct consumer_client *client_group_find(const struct client_group *g, struct net_ref conn)
{
    if (g->count > FEW_CLIENTS) {
        const struct conn_group *there = place_of(g, conn);
        return there ? &g->clients[there->at] : NULL;
    }
    for (size_t i = 0; i < g->count; i++)
        if (net_ref_eq(g->clients[i].conn, conn))
            return &g->clients[i];
    return NULL;
}

/* Returns the null string for the null string, or if out of memory. */
static struct str copy_text(struct str s)
{
    const char *copy = str_is_null(s) ? NULL : str_dupz(s);
    return copy ? str_make(copy, s.len) : STR_NULL;
}

/* Returns false if out of memory. */
static bool set_user(struct consumer_client *there, struct str user)
{
    if (str_is_null(there->user) == str_is_null(user) && str_eq(there->user, user))
        return true;
    struct str copy = copy_text(user);
    if (str_is_null(copy) && !str_is_null(user))
        return false;
    free_text(there->user);
    there->user = copy;
    return true;
}

static int refresh(struct client_group *g, struct consumer_client *there, const struct consumer_client *client)
{
    if (!set_user(there, client->user))
        return -1;
    there->last_update_ms = client->last_update_ms;
    there->version = client->version;
    there->relayed = client->relayed;
    there->language = client->language;
    if (!str_eq(there->properties, client->properties)) {
        free_text(there->properties);
        there->properties = copy_text(client->properties);
    }
    if (str_eq(there->client_id, client->client_id))
        return 0;
    char *id = str_dupz(client->client_id);
    if (id == NULL)
        return -1;
    LOG(LOG_WARN, "broker", "a connection of group %.*s changed its client id from %.*s to %.*s", STR_ARG(g->name),
        STR_ARG(there->client_id), STR_ARG(client->client_id));
    free_text(there->client_id);
    there->client_id = str_make(id, client->client_id.len);
    g->version++;
    return 0;
}

int client_group_put(struct client_group *g, const struct consumer_client *client)
{
    struct consumer_client *there = client_group_find(g, client->conn);
    if (there)
        return refresh(g, there, client);
    if (!ARRAY_ROOM(g->clients, &g->cap, g->count + 1))
        return -1;
    char *id = str_dupz(client->client_id);
    there = &g->clients[g->count];
    *there = *client;
    there->user = STR_NULL;
    if (id == NULL || !set_user(there, client->user) || !conns_add(g->conns, client->conn, g)) {
        free_text(there->user);
        free(id);
        return -1;
    }
    g->count++;
    there->client_id = str_make(id, client->client_id.len);
    there->properties = copy_text(client->properties);
    there->joined_ms = client->last_update_ms;
    g->version++;
    return 1;
}

static void remove_client(struct client_group *g, struct consumer_client *c)
{
    struct net_ref conn = c->conn;
    free_client(c);
    *c = g->clients[--g->count];
    g->version++;
    conns_remove(g->conns, conn, g);
    if (g->conns->on_left)
        g->conns->on_left(g->conns->arg, g->name, conn);
    if (c < g->clients + g->count)
        place_of(g, c->conn)->at = (size_t)(c - g->clients);
}

bool client_group_remove(struct client_group *g, struct net_ref conn)
{
    struct consumer_client *there = client_group_find(g, conn);
    if (there)
        remove_client(g, there);
    return there != NULL;
}

static void spend(struct client_expiry *e, size_t cost)
{
    e->budget -= cost < e->budget ? cost : e->budget;
}

/* Removes the clients without recent heartbeats from a group. Returns false if the limit EXPIRY_SLICE was reached
 * before all clients were checked. */
static bool expire_clients(struct client_expiry *e, struct client_group *g)
{
    for (size_t i = g->count; i-- > 0;) {
        struct consumer_client *c = &g->clients[i];
        if (c->last_update_ms >= e->since_ms)
            continue;
        if (e->budget == 0)
            return false;
        bool lives = has_other_groups(g->conns, c->conn);
        LOG(LOG_WARN, "broker", "client %.*s stopped sending heartbeats for group %.*s%s", STR_ARG(c->client_id),
            STR_ARG(g->name), lives ? "" : "; closing its connection");
        if (!lives) {
            if (e->silent)
                e->silent(e->arg, c);
            if (c->face && c->face->end_stream)
                c->face->end_stream(c->conn);
            else
                net_close_soon(c->conn, "no heartbeat");
        }
        remove_client(g, c);
        spend(e, EXPIRY_CLIENT);
    }
    return true;
}

void client_expiry_begin(struct client_expiry *e)
{
    e->budget = EXPIRY_SLICE;
}

struct client_group *client_expiry_next(struct client_expiry *e, struct list *all)
{
    if (list_empty(all))
        e->left = 0;
    while (e->left && e->budget) {
        struct client_group *g = LIST_ENTRY(all->next, struct client_group, node);
        size_t before = g->count;
        spend(e, 1 + before / 64);
        if (expire_clients(e, g)) {
            list_del(&g->node);
            list_add_tail(all, &g->node);
            e->left--;
        }
        if (g->count < before)
            return g;
    }
    return NULL;
}

bool client_copy(struct arena *a, const struct consumer_client *from, struct consumer_client *to)
{
    *to = *from;
    to->client_id = arena_str(a, from->client_id);
    to->properties = str_is_null(from->properties) ? STR_NULL : arena_str(a, from->properties);
    to->user = str_is_null(from->user) ? STR_NULL : arena_str(a, from->user);
    return to->client_id.ptr != NULL && str_is_null(to->user) == str_is_null(from->user);
}

size_t client_address_format(const struct consumer_client *c, char out[64])
{
    return c->relayed.port ? msg_host_format(&c->relayed, out) : net_address_format(&c->peer, out);
}

/* An SDK is known through several replicas while its route changes. Returns its entry in `seen`; NULL: it is new. */
static struct consumer_client *same_sdk(struct map *seen, struct consumer_client *c)
{
    if (c->face == NULL || c->face->consumer_ids_changed)
        return NULL;
    struct consumer_client *same = map_get(seen, c->client_id);
    if (same == NULL)
        (void)map_put(seen, c->client_id, c, NULL);
    return same && str_eq(same->user, c->user) ? same : NULL;
}

size_t client_group_count(const struct client_group *g)
{
    struct map sdks = {0};
    size_t n = 0;
    for (size_t i = 0; i < g->count; i++)
        n += same_sdk(&sdks, &g->clients[i]) == NULL;
    map_free(&sdks, NULL);
    return n;
}

/* An SDK is listed once, by its latest heartbeat. */
void client_group_copy(const struct client_group *g, struct arena *a, struct consumer_client **clients, size_t *n)
{
    struct map sdks = {0};
    *n = 0;
    *clients = arena_alloc(a, (g->count + 1) * sizeof **clients);
    for (size_t i = 0; *clients && i < g->count; i++) {
        struct consumer_client *c = &(*clients)[*n];
        if (!client_copy(a, &g->clients[i], c))
            continue;
        struct consumer_client *same = same_sdk(&sdks, c);
        if (same == NULL)
            ++*n;
        else if (c->last_update_ms > same->last_update_ms)
            *same = *c;
    }
    map_free(&sdks, NULL);
}
