/* Lists the producers and consumers of a topic. Producers are found through its latest messages. */
#include "client/admin/connection.h"
#include "client/admin/offset.h"
#include "client/admin/topic.h"
#include "client/message/pull.h"
#include "serve/console/api/api.h"

#include <errno.h>

enum {
    MESSAGES = 8 /* latest messages that are read from each queue */,
    QUEUES_MAX = 64,
    SENDERS_MAX = 50,
    GROUPS_MAX = 50
};

struct senders {
    struct arena *arena;
    struct str at[SENDERS_MAX]; /* addresses of producers, "1.2.3.4:5678" */
    size_t n;
};

static bool note_sender(void *arg, const struct rmq_walk *walk, const struct msg_view *v)
{
    struct senders *s = arg;
    char text[64];
    struct str host = str_make(text, msg_host_format(&v->m.born_host, text));
    if (!str_among(s->at, s->n, host))
        s->at[s->n++] = arena_str(s->arena, host);
    return s->n < SENDERS_MAX;
}

static void find_senders(struct api *a, struct str topic, struct senders *s)
{
    struct rmq_queue *queues;
    size_t n;
    if (api_queues(a, topic, &queues, &n))
        return;
    for (size_t i = 0; i < n && i < QUEUES_MAX && s->n < SENDERS_MAX; i++) {
        struct rmq_walk w = {.queue = &queues[i], .fn = note_sender, .arg = s};
        if (rmq_max_offset(a->client, &queues[i], &w.to, IGNORED) || w.to == 0)
            continue;
        w.from = w.to > MESSAGES ? w.to - MESSAGES : 0;
        (void)rmq_walk(a->client, &w, IGNORED); /* queues that cannot be read are skipped */
    }
}

/* Finds the connection of a producer, which has its group name; NULL if it is no longer connected. Java's clients have
 * an internal producer on the same connection. */
static const struct rmq_connection *connection_at(const struct rmq_connections *all, struct str host)
{
    const struct rmq_connection *found = NULL;
    for (size_t i = 0; i < all->count; i++) {
        struct str at = all->items[i].address;
        if (str_eq(str_starts(at, STR_LIT("/")) ? str_skip(at, 1) : at, host) &&
            (found == NULL || str_eqz(found->group, "CLIENT_INNER_PRODUCER")))
            found = &all->items[i];
    }
    return found;
}

static void write_senders(struct api *a, const struct rmq_brokers *brokers, const struct senders *s)
{
    struct rmq_connections *all = arena_calloc(&a->client->arena, (brokers->count + 1) * sizeof *all);
    for (size_t i = 0; all && i < brokers->count; i++)
        if (rmq_all_producers(a->client, brokers->items[i].address, &all[i], IGNORED))
            all[i].count = 0;
    jw_karray(&a->out, "producers");
    for (size_t i = 0; i < s->n; i++) {
        const struct rmq_connection *c = NULL;
        for (size_t j = 0; all && c == NULL && j < brokers->count; j++)
            c = connection_at(&all[j], s->at[i]);
        jw_begin_object(&a->out);
        jw_kstr(&a->out, "address", s->at[i]);
        if (c)
            jw_members(&a->out, JW("group", c->group), JW("client", c->client_id));
        jw_end_object(&a->out);
    }
    jw_end_array(&a->out);
}

static void write_groups(struct api *a, struct str topic)
{
    struct str *groups;
    struct err err;
    size_t n;
    if (rmq_topic_groups(a->client, topic, &groups, &n, &err))
        n = 0;
    jw_karray(&a->out, "groups");
    for (size_t i = 0; i < n && i < GROUPS_MAX; i++) {
        struct rmq_progress p;
        int rc = rmq_group_lag(a->client, groups[i], topic, &p, &err);
        if (rc && rmq_failure_of(&err) == RMQ_FORBIDDEN)
            continue;
        jw_begin_object(&a->out);
        jw_kstr(&a->out, "name", groups[i]);
        if (rc) {
            jw_kstr(&a->out, "error", api_error(a, &err));
        } else {
            api_write_progress(&a->out, &p);
        }
        jw_end_object(&a->out);
    }
    jw_end_array(&a->out);
}

int api_flow(struct api *a)
{
    struct str topic = api_needed(a, "topic");
    struct senders senders = {.arena = &a->client->arena};
    struct rmq_brokers brokers;
    struct rmq_topic_stats s;
    if (str_is_null(topic) || rmq_topic_brokers(a->client, topic, &brokers, &a->err))
        return -1;
    find_senders(a, topic, &senders);
    write_senders(a, &brokers, &senders);
    jw_kdouble(&a->out, "in", rmq_topic_stats(a->client, &brokers, topic, &s, &a->err) ? 0 : s.put_tps);
    write_groups(a, topic);
    return 0;
}
