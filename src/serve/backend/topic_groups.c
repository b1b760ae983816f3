/*
 * Asks the other brokers of a topic which groups have offsets for it (broker/admin/new_queues.h). A server that does not
 * respond prevents no topic: adding one to a broker is how operators replace another broker that has failed.
 */
#include "serve/backend/backend_int.h"

#include "base/log.h"
#include "base/need.h"
#include "client/admin/topic.h"
#include "client/message/pull.h"
#include "client/peers.h"
#include "client/route.h"
#include "wire/remoting/codes.h"
#include <stdlib.h>

enum {
    RESPONSE_MS = 700, /* mqadmin waits 5 s for the topic */
    FEW_TOPICS = 16,   /* for more, the list of all topics is cheaper than the route of each */
    SILENT_MAX = 3,
};

struct inquiry {
    struct backend *backend;
    struct rmq_client *client;
    struct arena *arena;
    struct str silent[SILENT_MAX]; /* brokers that are not asked again */
    size_t silent_count;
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

static void warn(struct str topic, const struct err *err)
{
    LOG_LIMITED(LOG_WARN, "broker",
                "could not ask for the groups of topic %.*s: %s. Groups that do not run may begin behind its first "
                "messages on this broker: start them soon, or reset their offsets",
                STR_ARG(topic), err->text);
}

/* Returns false if asking for further topics would take too long. */
static bool ask_route(struct inquiry *in, struct new_topic *t)
{
    struct topic_route route;
    struct err err;
    if (rmq_route(in->client, t->config->name, &route, &err)) {
        if (err.code != RESP_TOPIC_NOT_EXIST)
            warn(t->config->name, &err);
        return err.code == RESP_TOPIC_NOT_EXIST;
    }
    for (size_t i = 0; i < route.queue_count; i++) {
        const struct queue_data *q = &route.queues[i];
        const struct broker_data *b = broker_data_find(route.brokers, route.broker_count, q->broker_name);
        struct str address = b ? broker_data_select(b) : STR_NULL;
        if (str_is_null(address) || is_own_group(in->backend, q->broker_name) ||
            str_among(in->silent, in->silent_count, q->broker_name) || ask_broker(in, t, q, address, &err) == 0)
            continue;
        warn(t->config->name, &err);
        if (rmq_is_lost(&err))
            in->silent[in->silent_count++] = str_from(need(arena_strz(in->arena, q->broker_name)));
        if (in->silent_count == SILENT_MAX)
            return false;
    }
    return true;
}

void neighbour_topic_groups(void *backend, struct arena *a, struct new_topic *topics, size_t n)
{
    struct backend *be = backend;
    struct err err;
    if (!has_name_servers(be))
        return;
    struct peer *peer = peers_take(be->peers, metadata_namesrv(be->metadata).ptr, &err);
    if (peer == NULL) {
        warn(topics->config->name, &err);
        return;
    }
    struct inquiry in = {be, &peer->client, a, .silent_count = 0};
    struct str *routed;
    size_t routed_count;
    rmq_wait_for(in.client, RESPONSE_MS);
    bool is_listed = n > FEW_TOPICS && rmq_topics(in.client, &routed, &routed_count, &err) == 0 && routed_count;
    for (struct new_topic *t = topics; t < topics + n; t++)
        if ((!is_listed || bsearch(&t->config->name, routed, routed_count, sizeof *routed, str_order)) &&
            !ask_route(&in, t))
            break;
    peers_give(be->peers, peer, PEER_ANSWERED);
}
