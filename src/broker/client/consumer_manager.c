/*
 * Two tables: groups with their clients and subscriptions, and for each topic a circular list of the subscriptions to
 * it.
 *
 * A heartbeat adds or refreshes the client that sent it. The subscriptions in it replace those of the group: a later
 * version replaces an earlier one, and topics that the heartbeat does not name are dropped. If clients or topics of the
 * group have changed, its members are notified (member_notices.c). A group is removed with its last client.
 *
 * If a subscription is malformed, or memory runs out, the group keeps the earlier one.
 */
#include "base/log.h"
#include "broker/client/consumer_manager_int.h"
#include "broker/client/differing.h"
#include "broker/client/retry_watch.h"
#include "os/clock.h"
#include "os/thread.h"
#include <stdlib.h>

struct cgroup {
    struct client_group clients; /* first member: the connection index holds pointers to it */
    struct consumer_group_info info;
    struct map subs;     /* topic -> struct subscription */
    int32_t fingerprint; /* fingerprint of the subscriptions, from the last v2 heartbeat */
    bool has_fingerprint;
    struct differing differing;
    struct group_notice notice;
    struct buf ids;       /* the members' client ids, as consumer_ids_text has written them */
    uint64_t ids_version; /* clients.version when `ids` was written; 0: never */
};

struct consumer_manager {
    _Atomic int64_t drain_end_ms;
    pthread_mutex_t lock;
    struct map groups;  /* groups with connections: name -> struct cgroup */
    struct map topics;  /* topic -> one of the subscriptions to it, which form a circular list */
    struct list all;    /* all groups, in the order in which they are checked for silent clients */
    uint64_t heartbeat; /* number of the last heartbeat with subscriptions; each subscription in it gets this number */
    struct client_conns conns;
    struct member_notices notices;
    struct retry_watch retry_watch;
    struct net_loop *loop; /* sends the notices that were collected; NULL: consumer_tell_changes is called instead */
    struct net_task begin;
    struct net_timer next;
    bool begun; /* `begin` is posted or `next` is set */
    void (*on_gone)(void *arg, struct str group);
    void *on_gone_arg;
};

struct consumer_manager *consumer_manager_new(void)
{
    struct consumer_manager *m = calloc(1, sizeof *m);
    if (m == NULL)
        return NULL;
    mutex_init_adaptive(&m->lock);
    list_init(&m->all);
    member_notices_init(&m->notices);
    retry_watch_init(&m->retry_watch);
    return m;
}

struct retry_watch *consumer_retry_watch(struct consumer_manager *m)
{
    return &m->retry_watch;
}

static void release(void *value)
{
    subscription_release(value);
}

static void free_group(void *value)
{
    struct cgroup *g = value;
    map_free(&g->subs, release); /* the subscriptions are no longer in the lists of their topics */
    group_notice_end(&g->notice);
    client_group_free(&g->clients);
    buf_free(&g->ids);
    free(g->differing.text);
    free(g);
}

void consumer_manager_free(struct consumer_manager *m)
{
    if (m == NULL)
        return;
    map_free(&m->groups, free_group);
    map_free(&m->topics, NULL);
    client_conns_free(&m->conns);
    retry_watch_free(&m->retry_watch);
    pthread_mutex_destroy(&m->lock);
    free(m);
}

void consumer_on_change(struct consumer_manager *m,
                        void (*fn)(void *arg, struct str group, const struct consumer_client *member), void *arg)
{
    m->notices.arg = arg;
    m->notices.fn = fn;
}

int64_t consumer_tell_changes(struct consumer_manager *m)
{
    pthread_mutex_lock(&m->lock);
    int64_t ms = member_notices_step(&m->notices, clock_mono_ms());
    m->begun = ms >= 0;
    pthread_mutex_unlock(&m->lock);
    return ms;
}

static void next_notices(struct net_loop *l, struct net_timer *t)
{
    int64_t ms = consumer_tell_changes(LIST_ENTRY(t, struct consumer_manager, next));
    if (ms >= 0)
        net_timer_set(l, t, ms);
}

static void begin_notices(struct net_loop *l, struct net_task *t)
{
    next_notices(l, &LIST_ENTRY(t, struct consumer_manager, begin)->next);
}

void consumer_tell_on(struct consumer_manager *m, struct net_loop *loop)
{
    m->begin.fn = begin_notices;
    m->next.fn = next_notices;
    m->loop = loop;
}

void consumer_on_gone(struct consumer_manager *m, void (*fn)(void *arg, struct str group), void *arg)
{
    m->on_gone_arg = arg;
    m->on_gone = fn;
}

void consumer_on_left(struct consumer_manager *m, void (*fn)(void *arg, struct str group, struct net_ref conn),
                      void *arg)
{
    m->conns.arg = arg;
    m->conns.on_left = fn;
}

/* ---- the subscriptions of a topic ---- */

static bool join_topic(struct consumer_manager *m, struct subscription *s, struct str group)
{
    struct subscription *first = map_get(&m->topics, s->topic);
    s->group = group;
    list_init(&s->same_topic);
    if (first == NULL)
        return map_put(&m->topics, s->topic, s, NULL);
    list_add_tail(&first->same_topic, &s->same_topic);
    return true;
}

static void leave_topic(struct consumer_manager *m, struct subscription *s)
{
    if (list_empty(&s->same_topic))
        map_del(&m->topics, s->topic);
    else if (map_get(&m->topics, s->topic) == s) /* map_put then only replaces a value, which cannot fail */
        (void)map_put(&m->topics, s->topic, LIST_ENTRY(s->same_topic.next, struct subscription, same_topic), NULL);
    list_del(&s->same_topic);
}

/* ---- changes ---- */

/* Removes a group if it has no clients left, and counts it in *dropped. Only the first one is logged: a closed
 * connection can empty thousands of groups, and other clients wait for the lock meanwhile. */
static void drop_if_empty(struct consumer_manager *m, struct cgroup *g, size_t *dropped)
{
    if (g->clients.count)
        return;
    if (++*dropped == 1)
        LOG(LOG_INFO, "broker", "the last consumer of group %.*s has disconnected", STR_ARG(g->clients.name));
    if (m->on_gone)
        m->on_gone(m->on_gone_arg, g->clients.name);
    for (struct map_slot *s = NULL; (s = map_next(&g->subs, s));)
        leave_topic(m, s->value);
    map_del(&m->groups, g->clients.name);
    free_group(g);
}

static void log_dropped(size_t dropped, const char *why)
{
    if (dropped > 1)
        LOG(LOG_INFO, "broker", "and those of %zu other groups: %s", dropped - 1, why);
}

static void has_changed(struct consumer_manager *m, struct cgroup *g)
{
    if (g->info.model == MODEL_BROADCASTING || !member_notices_changed(&m->notices, &g->notice, clock_mono_ms()))
        return;
    if (m->loop && !m->begun) {
        m->begun = true;
        net_loop_post(m->loop, &m->begin);
    }
}

/* Returns whether the group keeps the subscription `old` although a member has sent `data`. Versions are times of the
 * members' clocks: a member whose clock is ahead must not decide for the group any more after it has left. */
static bool keeps(const struct cgroup *g, const struct subscription *old, const struct subscription_data *data)
{
    if (data->version > old->version)
        return false;
    return data->version == old->version || client_group_find(&g->clients, old->by) != NULL;
}

/* Changes the group's subscription to a topic; returns the one that is valid afterwards, NULL: none. Members are
 * notified of new and removed topics, but not of later versions of a subscription. */
static struct subscription *update_subscription(struct consumer_manager *m, struct cgroup *g,
                                                const struct consumer_client *client,
                                                const struct subscription_data *data)
{
    struct subscription *old = map_get(&g->subs, data->topic);
    if (old && g->info.model != MODEL_BROADCASTING) /* with broadcasting every member gets all messages anyway */
        differing_compare(&g->differing, &g->clients, client, old, data);
    if (old && keeps(g, old, data))
        return old;
    struct subscription *s = subscription_from_data(data);
    if (s == NULL) {
        LOG_LIMITED(LOG_WARN, "broker",
                    "ignoring an invalid subscription of group %.*s: topic '%.*s', expression '%.*s'",
                    STR_ARG(g->clients.name), STR_ARG(data->topic), STR_ARG(data->expression));
        return old;
    }
    bool joined = join_topic(m, s, g->clients.name);
    if (!joined || !map_put(&g->subs, s->topic, s, NULL)) {
        if (joined)
            leave_topic(m, s);
        subscription_release(s);
        return old;
    }
    s->by = client->conn;
    if (old) {
        s->heartbeat = old->heartbeat;
        leave_topic(m, old);
        subscription_release(old);
    }
    return s;
}

/* Removes the n subscriptions that the last heartbeat did not contain. */
static void drop_left_out(struct consumer_manager *m, struct cgroup *g, const struct consumer_client *client, size_t n)
{
    struct subscription **gone = malloc(n * sizeof(struct subscription *));
    size_t found = 0;
    if (gone == NULL)
        return; /* out of memory: the next heartbeat tries again */
    for (struct map_slot *s = NULL; found < n && (s = map_next(&g->subs, s));) {
        struct subscription *sub = s->value;
        if (sub->heartbeat != m->heartbeat)
            gone[found++] = sub;
    }
    if (found)
        LOG(LOG_INFO, "broker", "group %.*s no longer subscribes to topic %.*s%s", STR_ARG(g->clients.name),
            STR_ARG(gone[0]->topic), found > 1 ? ", nor to others it had" : "");
    for (size_t i = 0; i < found; i++) {
        if (g->info.model != MODEL_BROADCASTING)
            differing_left_out(&g->differing, &g->clients, client, gone[i]);
        leave_topic(m, gone[i]);
        map_del(&g->subs, gone[i]->topic);
        subscription_release(gone[i]);
    }
    free(gone);
}

static bool update_subscriptions(struct consumer_manager *m, struct cgroup *g, const struct consumer_client *client,
                                 const struct subscription_data *subs, size_t n)
{
    size_t before = g->subs.count, named = 0;
    m->heartbeat++;
    for (size_t i = 0; i < n; i++) {
        struct subscription *s = update_subscription(m, g, client, &subs[i]);
        named += s && s->heartbeat != m->heartbeat;
        if (s)
            s->heartbeat = m->heartbeat;
    }
    bool more = g->subs.count > before, fewer = g->subs.count > named;
    if (fewer)
        drop_left_out(m, g, client, g->subs.count - named);
    return more || fewer;
}

static struct str static_from_where(struct str text)
{
    static const char *const names[] = {
        "CONSUME_FROM_LAST_OFFSET",  "CONSUME_FROM_LAST_OFFSET_AND_FROM_MIN_WHEN_BOOT_FIRST",
        "CONSUME_FROM_MIN_OFFSET",   "CONSUME_FROM_MAX_OFFSET",
        "CONSUME_FROM_FIRST_OFFSET", "CONSUME_FROM_TIMESTAMP",
    };
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++)
        if (str_eqz(text, names[i]))
            return str_from(names[i]);
    return str_from(names[0]);
}

static struct cgroup *get_group(struct consumer_manager *m, struct str name)
{
    struct cgroup *g = client_group_get(&m->groups, name, sizeof *g, &m->all, &m->conns);
    if (g && g->notice.group == NULL)
        group_notice_init(&g->notice, &g->clients);
    return g;
}

bool consumer_register(struct consumer_manager *m, struct str group, const struct consumer_client *client,
                       const struct consumer_group_info *info, const struct subscription_data *subs, size_t n,
                       bool with_subs)
{
    pthread_mutex_lock(&m->lock);
    retry_watch_note(&m->retry_watch, group, REQUEST_MODE_PULL);
    struct cgroup *g = get_group(m, group);
    int put = g ? client_group_put(&g->clients, client) : -1;
    size_t dropped = 0;
    if (put < 0) {
        if (g)
            drop_if_empty(m, g, &dropped);
        pthread_mutex_unlock(&m->lock);
        LOG_LIMITED(LOG_ERROR, "broker", "out of memory for a consumer of group %.*s", STR_ARG(group));
        return false;
    }
    g->info = *info;
    g->info.from_where = static_from_where(info->from_where);
    bool changed = put > 0;
    if (with_subs)
        changed |= update_subscriptions(m, g, client, subs, n);
    if (changed)
        has_changed(m, g);
    pthread_mutex_unlock(&m->lock);
    return changed;
}

bool consumer_fingerprint(struct consumer_manager *m, struct str group, int32_t fingerprint, bool without_subs)
{
    pthread_mutex_lock(&m->lock);
    struct cgroup *g = map_get(&m->groups, group);
    bool again = false;
    if (g) {
        again = (g->has_fingerprint && g->fingerprint != fingerprint) || (without_subs && g->subs.count == 0);
        g->has_fingerprint = true;
        g->fingerprint = fingerprint;
    }
    pthread_mutex_unlock(&m->lock);
    return again;
}

void consumer_unregister(struct consumer_manager *m, struct str group, struct str client_id, struct net_ref conn)
{
    size_t dropped = 0;
    pthread_mutex_lock(&m->lock);
    struct cgroup *g = map_get(&m->groups, group);
    if (g) {
        if (client_group_remove(&g->clients, conn))
            LOG(LOG_INFO, "broker", "consumer %.*s left group %.*s", STR_ARG(client_id), STR_ARG(group));
        has_changed(m, g);
        drop_if_empty(m, g, &dropped);
    }
    pthread_mutex_unlock(&m->lock);
}

void consumer_conn_closed(struct consumer_manager *m, struct net_ref conn)
{
    struct client_group *first;
    size_t dropped = 0;
    pthread_mutex_lock(&m->lock);
    while ((first = client_conns_first(&m->conns, conn)) != NULL) {
        struct cgroup *g = (struct cgroup *)(void *)first;
        client_group_remove(first, conn);
        has_changed(m, g);
        drop_if_empty(m, g, &dropped);
    }
    pthread_mutex_unlock(&m->lock);
    log_dropped(dropped, "they shared a connection");
}

/* Removes silent clients. As in Java, the other members are not notified. */
void consumer_expire(struct consumer_manager *m, int64_t now_ms, int64_t timeout_ms)
{
    struct client_expiry e = {.since_ms = now_ms - timeout_ms, .left = SIZE_MAX};
    size_t dropped = 0;
    while (e.left) {
        struct client_group *g;
        pthread_mutex_lock(&m->lock);
        e.left = e.left < m->groups.count ? e.left : m->groups.count;
        client_expiry_begin(&e);
        while ((g = client_expiry_next(&e, &m->all)) != NULL)
            drop_if_empty(m, (struct cgroup *)(void *)g, &dropped);
        pthread_mutex_unlock(&m->lock);
        if (e.left)
            thread_sleep_ms(1);
    }
    log_dropped(dropped, "they stopped sending heartbeats");
}

/* ---- questions ---- */

bool consumer_group_live(struct consumer_manager *m, struct str group, struct consumer_group_info *info)
{
    pthread_mutex_lock(&m->lock);
    const struct cgroup *g = map_get(&m->groups, group);
    if (g && info)
        *info = g->info;
    pthread_mutex_unlock(&m->lock);
    return g != NULL;
}

struct subscription *consumer_subscription(struct consumer_manager *m, struct str group, struct str topic,
                                           bool *group_known)
{
    pthread_mutex_lock(&m->lock);
    const struct cgroup *g = map_get(&m->groups, group);
    struct subscription *s = g ? map_get(&g->subs, topic) : NULL;
    if (s)
        subscription_retain(s);
    pthread_mutex_unlock(&m->lock);
    if (group_known)
        *group_known = g != NULL;
    return s;
}

size_t consumer_count(struct consumer_manager *m, struct str group)
{
    pthread_mutex_lock(&m->lock);
    const struct cgroup *g = map_get(&m->groups, group);
    size_t n = g ? client_group_count(&g->clients) : 0;
    pthread_mutex_unlock(&m->lock);
    return n;
}

void consumer_clients(struct consumer_manager *m, struct str group, struct arena *a, struct consumer_client **clients,
                      size_t *n)
{
    *clients = NULL;
    *n = 0;
    pthread_mutex_lock(&m->lock);
    const struct cgroup *g = map_get(&m->groups, group);
    if (g)
        client_group_copy(&g->clients, a, clients, n);
    pthread_mutex_unlock(&m->lock);
}

struct str consumer_ids_text(struct consumer_manager *m, struct str group, struct arena *a, consumer_ids_writer write)
{
    struct str text = STR_NULL;
    pthread_mutex_lock(&m->lock);
    struct cgroup *g = map_get(&m->groups, group);
    if (g && g->ids_version != g->clients.version) {
        buf_clear(&g->ids);
        write(&g->ids, g->clients.clients, g->clients.count);
        g->ids_version = buf_ok(&g->ids) ? g->clients.version : 0;
    }
    if (g && g->ids_version)
        text = arena_str(a, buf_str(&g->ids));
    pthread_mutex_unlock(&m->lock);
    return text;
}

bool consumer_find(struct consumer_manager *m, struct str group, struct str client_id, struct consumer_client *out,
                   struct arena *a)
{
    bool found = false;
    pthread_mutex_lock(&m->lock);
    const struct cgroup *g = map_get(&m->groups, group);
    for (size_t i = 0; g && !found && i < g->clients.count; i++)
        if (str_eq(g->clients.clients[i].client_id, client_id))
            found = client_copy(a, &g->clients.clients[i], out);
    pthread_mutex_unlock(&m->lock);
    return found;
}

void consumer_subscriptions(struct consumer_manager *m, struct str group, struct arena *a,
                            struct subscription_data **subs, size_t *n)
{
    *n = 0;
    pthread_mutex_lock(&m->lock);
    const struct cgroup *g = map_get(&m->groups, group);
    *subs = arena_alloc(a, ((g ? g->subs.count : 0) + 1) * sizeof **subs);
    for (struct map_slot *s = NULL; g && *subs && (s = map_next(&g->subs, s));)
        *n += subscription_copy(s->value, a, &(*subs)[*n]);
    pthread_mutex_unlock(&m->lock);
}

struct str consumer_differing(struct consumer_manager *m, struct str group, int64_t now_ms, struct arena *a)
{
    pthread_mutex_lock(&m->lock);
    const struct cgroup *g = map_get(&m->groups, group);
    const char *text = g ? differing_text(&g->differing, now_ms) : NULL;
    struct str out = text ? arena_str(a, str_from(text)) : STR_NULL;
    pthread_mutex_unlock(&m->lock);
    return out;
}

/* Returns whether two members with the same client id are connected at the same time: the earlier one has sent a
 * heartbeat since the later one joined. The old connection of a client that has reconnected sends none. */
static bool live_together(const struct consumer_client *x, const struct consumer_client *y)
{
    return x->joined_ms <= y->joined_ms ? x->last_update_ms > y->joined_ms : y->last_update_ms > x->joined_ms;
}

struct str consumer_same_id(struct consumer_manager *m, struct str group, struct arena *a)
{
    struct str same = STR_NULL;
    struct map ids = {0};
    pthread_mutex_lock(&m->lock);
    const struct cgroup *g = map_get(&m->groups, group);
    size_t n = g && g->info.model == MODEL_CLUSTERING && g->info.type == CONSUME_PASSIVELY ? g->clients.count : 0;
    for (size_t i = 0; i < n && str_is_null(same); i++) {
        const struct consumer_client *c = &g->clients.clients[i], *other = map_get(&ids, c->client_id);
        /* SDKs do not divide queues, and are connected through two replicas while their route changes. */
        if (other && live_together(c, other) && (c->face == NULL || c->face->consumer_ids_changed))
            same = arena_str(a, c->client_id);
        else if (!map_put(&ids, c->client_id, (void *)(uintptr_t)c, NULL))
            break;
    }
    pthread_mutex_unlock(&m->lock);
    map_free(&ids, NULL);
    return same;
}

bool consumer_has_subscriptions(struct consumer_manager *m, struct str group)
{
    pthread_mutex_lock(&m->lock);
    const struct cgroup *g = map_get(&m->groups, group);
    bool any = g && g->subs.count > 0;
    pthread_mutex_unlock(&m->lock);
    return any;
}

bool consumer_subscribes(struct consumer_manager *m, struct str group, struct str topic)
{
    struct subscription *s = consumer_subscription(m, group, topic, NULL);
    subscription_release(s);
    return s != NULL;
}

void consumer_groups_of_topic(struct consumer_manager *m, struct str topic, struct arena *a, struct str **names,
                              size_t *n)
{
    size_t cap = 1;
    *n = 0;
    pthread_mutex_lock(&m->lock);
    struct subscription *first = map_get(&m->topics, topic);
    struct list *end = first ? &first->same_topic : NULL;
    for (struct list *l = end; l && l->next != end; l = l->next)
        cap++;
    *names = arena_alloc(a, cap * sizeof **names);
    for (struct list *l = end; l && *names && *n < cap; l = l->next)
        (*names)[(*n)++] = arena_str(a, LIST_ENTRY(l, struct subscription, same_topic)->group);
    pthread_mutex_unlock(&m->lock);
}

_Atomic int64_t *consumer_drain_end(struct consumer_manager *m)
{
    return &m->drain_end_ms;
}
