/*
 * Asks the other brokers of a topic which groups have offsets for it (broker/admin/new_queues.h). A server that does not
 * respond prevents no topic: adding one to a broker is how operators replace another broker that has failed. It is asked
 * again later (unasked_topics.c).
 */
#include "serve/backend/backend_int.h"

#include "base/javahash.h"
#include "base/log.h"
#include "base/need.h"
#include "client/admin/namesrv.h"
#include "client/admin/topic.h"
#include "client/message/pull.h"
#include "client/peers.h"
#include "client/route.h"
#include "wire/remoting/codes.h"
#include <errno.h>
#include <stdlib.h>

enum {
    RESPONSE_MS = 700, /* mqadmin waits 5 s for the topic */
    SILENT_MAX = 3,
};

struct inquiry {
    struct backend *backend;
    struct rmq_client *client;
    struct arena *arena;
    struct str silent[SILENT_MAX]; /* brokers that are not asked again */
    size_t silent_count;
    bool is_over; /* asking for further topics would take too long */
};

static int ask_broker(struct inquiry *in, struct new_topic *t, const struct queue_data *there, struct str address,
                      struct err *err)
{
    const struct rmq_queue q = {t->config->name, there->broker_name, need(arena_strz(in->arena, address)), 0};
    struct str *listed = NULL;
    size_t n = 0;
    if (rmq_add_topic_groups(in->client, q.address, q.topic, &listed, &n, err))
        return -1;
    struct str *all = need(arena_alloc(in->arena, (t->group_count + n + 1) * sizeof *all));
    for (size_t i = 0; i < t->group_count; i++)
        all[i] = t->groups[i];
    t->groups = all;
    /* A broker also lists groups that are only connected, such as those that broadcast. */
    for (size_t i = 0; i < n; i++) {
        bool has = false;
        if (!str_among(all, t->group_count, listed[i]) &&
            rmq_has_committed(in->client, listed[i], &q, there->read_queue_nums, &has, err))
            return -1;
        if (has)
            all[t->group_count++] = str_from(need(arena_strz(in->arena, listed[i])));
    }
    return 0;
}

static void set_unknown(struct new_topic *t, const struct err *why)
{
    LOG_LIMITED(
        LOG_WARN, "broker",
        "could not ask for the groups of topic %.*s: %s. Trying again; a group that starts before then may begin "
        "behind its first messages on this broker",
        STR_ARG(t->config->name), why->text);
    t->is_unknown = true;
}

static bool is_silent(const struct inquiry *in, struct str broker, struct err *err)
{
    if (!str_among(in->silent, in->silent_count, broker))
        return false;
    err_fill(err, ETIMEDOUT, "broker %.*s does not respond", STR_ARG(broker));
    return true;
}

/* Adds the groups of all brokers that respond, also if it fails for another one. Changes err only when it fails. */
static int ask_route(struct inquiry *in, struct new_topic *t, struct err *err)
{
    struct topic_route route;
    struct err why;
    int rc = 0;
    if (rmq_route(in->client, t->config->name, &route, &why)) {
        if (why.code == RESP_TOPIC_NOT_EXIST)
            return 0;
        in->is_over = true;
        *err = why;
        return -1;
    }
    for (size_t i = 0; i < route.queue_count && !in->is_over; i++) {
        const struct queue_data *q = &route.queues[i];
        const struct broker_data *b = broker_data_find(route.brokers, route.broker_count, q->broker_name);
        struct str address = b ? broker_data_select(b) : STR_NULL;
        if (str_is_null(address) || is_own_group(in->backend, q->broker_name))
            continue;
        if (!is_silent(in, q->broker_name, &why)) {
            if (ask_broker(in, t, q, address, &why) == 0)
                continue;
            if (rmq_is_lost(&why))
                in->silent[in->silent_count++] = str_from(need(arena_strz(in->arena, q->broker_name)));
        }
        in->is_over = in->silent_count == SILENT_MAX || atomic_load(&in->backend->closed);
        *err = why;
        rc = -1;
    }
    return rc;
}

static const struct gone_broker *missing_among(const struct backend *be, const struct cluster_info *running,
                                               const struct gone_broker *gone, size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (!is_own_group(be, gone[i].broker_name) && cluster_info_broker(running, gone[i].broker_name) == NULL)
            return &gone[i];
    return NULL;
}

/* Java's name servers do not remember brokers. */
static int check_all_run(const struct backend *be, struct rmq_client *c, struct err *err)
{
    struct gone_brokers gone;
    struct cluster_info running;
    if (rmq_gone_brokers(c, NULL, &gone, err))
        return rmq_is_lost(err) ? -1 : 0;
    if (gone.count + gone.restarting_count == 0)
        return 0;
    if (rmq_cluster(c, &running, err))
        return -1;
    const struct gone_broker *b = missing_among(be, &running, gone.items, gone.count);
    b = b ? b : missing_among(be, &running, gone.restarting, gone.restarting_count);
    return b ? err_set(err, ECONNREFUSED, "broker %.*s, which may have it, does not run", STR_ARG(b->broker_name)) : 0;
}

static struct peer *take_peer(struct backend *be, struct err *err)
{
    struct peer *peer = peers_take(be->peers, metadata_namesrv(be->metadata).ptr, err);
    if (peer)
        rmq_wait_for(&peer->client, RESPONSE_MS);
    return peer;
}

uint32_t neighbours_hash(struct backend *be)
{
    struct cluster_info all = {0};
    struct peer *peer = take_peer(be, IGNORED);
    uint32_t hash = 0;
    if (peer && rmq_cluster(&peer->client, &all, IGNORED) == 0)
        for (size_t i = 0; i < all.broker_count; i++)
            hash += (uint32_t)java_hash(broker_data_select(&all.brokers[i]));
    peers_give(be->peers, peer, PEER_ANSWERED);
    return hash;
}

void neighbour_topic_groups(void *backend, struct arena *a, struct new_topic *topics, size_t n)
{
    struct backend *be = backend;
    struct str *routed;
    size_t routed_count;
    struct err err;
    if (!has_name_servers(be))
        return;
    struct peer *peer = take_peer(be, &err);
    struct inquiry in = {be, peer ? &peer->client : NULL, a, .is_over = peer == NULL};
    bool all_run = peer && check_all_run(be, in.client, &err) == 0;
    bool is_listed =
        peer && n > FEW_TOPICS && rmq_topics(in.client, &routed, &routed_count, IGNORED) == 0 && routed_count;
    for (struct new_topic *t = topics; t < topics + n; t++) {
        bool has_route = !is_listed || bsearch(&t->config->name, routed, routed_count, sizeof *routed, str_order);
        if ((!t->is_scaled && has_route && (in.is_over || ask_route(&in, t, &err))) || !all_run)
            set_unknown(t, &err);
    }
    peers_give(be->peers, peer, PEER_ANSWERED);
}
