/* The list of topics, and a topic with its routes, queues and groups. */
#include "client/admin/broker.h"
#include "client/admin/overview.h"
#include "message/topic_names.h"
#include "model/retention.h"
#include "serve/console/api/api.h"

#include <errno.h>
#include <stdlib.h>

/* ---- retention ---- */

/* Reads the defaults of the first master. Returns NULL if it does not tell them to this user. */
static const struct retention_defaults *read_defaults(struct api *a, struct retention_defaults *out)
{
    struct rmq_brokers masters;
    struct str config;
    int32_t hours, tier_hours = 0;
    if (rmq_masters(a->client, NULL, &masters, IGNORED) ||
        rmq_broker_config(a->client, masters.items[0].address, &config, IGNORED) ||
        !str_to_i32(rmq_config_value(config, "fileReservedTime"), &hours))
        return NULL;
    bool is_tiered = str_eqz(rmq_config_value(config, "tieredStoreEnable"), "true") &&
                     str_to_i32(rmq_config_value(config, "tieredStoreFileReservedTime"), &tier_hours);
    *out = (struct retention_defaults){hours * INT64_C(3600000), is_tiered, tier_hours};
    return out;
}

/* Compaction and lite topics have no such default, nor have retries and dead letters. */
static void write_retention(struct jw *w, const struct topic_config *c, const struct retention_defaults *defaults)
{
    struct retention_terms terms = retention_terms_of(c);
    if (terms.own_ms >= 0)
        jw_ki64(w, "retention", terms.own_ms);
    terms.own_ms = -1;
    if (defaults && !topic_floor_obstacle(c) && !topic_is_derived(c->name))
        jw_ki64(w, "defaultRetention", retention_kept_ms(terms, defaults));
}

/* ---- list of topics ---- */

/* Adds up the queues of each topic on all brokers, as rmq_topic_summary counts them, with one request to each. */
static void add_queues(struct api *a, struct api_item *items, size_t n)
{
    struct rmq_brokers masters;
    struct topic_config_wrapper topics;
    if (rmq_masters(a->client, NULL, &masters, IGNORED))
        return;
    for (size_t i = 0; i < masters.count; i++) {
        if (rmq_topic_configs(a->client, masters.items[i].address, &topics, IGNORED))
            continue; /* queues on the other brokers are still counted */
        for (size_t j = 0; j < topics.topic_count; j++) {
            struct api_item *item = bsearch(&topics.topics[j].name, items, n, sizeof *items, str_order);
            const struct queue_places places = rmq_topic_places(a->client, &topics.topics[j]);
            if (item)
                item->by = places.count ? (int64_t)places.count : item->by + topics.topics[j].read_queue_nums;
        }
    }
}

/* Sets the values of a column that only the statistics of each topic have, if the list is sorted by one. */
static void add_stats(struct api *a, struct api_item *items, size_t n)
{
    static const char *const columns[] = {"messages", "bytes", "bytesLastHour", "in", "updated"};
    struct rmq_brokers brokers;
    struct rmq_topic_stats s;
    for (size_t k = 0; k < sizeof columns / sizeof columns[0]; k++)
        for (size_t i = 0; i < n && api_sorted_by(a, columns[k]); i++)
            if (rmq_topic_brokers(a->client, items[i].name, &brokers, IGNORED) == 0 &&
                rmq_topic_stats(a->client, &brokers, items[i].name, &s, IGNORED) == 0)
                items[i].by =
                    (int64_t[]){s.stored, s.bytes, s.last_hour_bytes, api_rate_order(s.put_tps), s.updated_ms}[k];
}

static void write_size(struct jw *w, const struct rmq_topic_stats *s)
{
    if (s->bytes >= 0)
        jw_ki64(w, "bytes", s->bytes);
    if (s->last_hour_bytes >= 0)
        jw_ki64(w, "bytesLastHour", s->last_hour_bytes);
}

static void write_topic(struct api *a, const struct api_item *item)
{
    struct jw *w = &a->out;
    struct rmq_topic_summary t;
    const struct topic_config *config = &t.settings.config;
    struct err err;
    jw_begin_object(w);
    jw_kstr(w, "name", item->name);
    if (rmq_topic_summary(a->client, item->name, &t, &err)) {
        jw_kstr(w, "error", api_error(a, &err));
    } else {
        jw_members(w, JW("queues", t.queues), JW("messages", t.stats.stored), JW_DOUBLE("in", t.stats.put_tps),
                   JW("updated", t.stats.updated_ms));
        write_size(w, &t.stats);
    }
    if (t.has_settings) {
        jw_members(w, JW("perm", t.settings.perm), JW("type", topic_attribute_get(config, STR_LIT("message.type"))),
                   JW_BOOL("paused", t.settings.paused), JW_BOOL("ordered", t.settings.ordered));
        write_retention(w, config, item->shared);
    }
    jw_end_object(w);
}

int api_topics(struct api *a)
{
    struct str *names;
    size_t n;
    if (api_own_topics(a, &names, &n))
        return -1;
    struct api_item *topics = api_items(a, names, n);
    if (topics == NULL)
        return -1;
    const struct retention_defaults *defaults = read_defaults(a, &(struct retention_defaults){0});
    for (size_t i = 0; i < n; i++)
        topics[i].shared = defaults;
    if (api_sorted_by(a, "queues"))
        add_queues(a, topics, n);
    add_stats(a, topics, n);
    api_list(a, topics, n, write_topic);
    return 0;
}

/* ---- one topic ---- */

static void write_queues(struct jw *w, const struct rmq_topic_stats *s)
{
    for (size_t i = 0; i < s->count; i++) {
        const struct rmq_queue_range *q = &s->queues[i];
        jw_object(w, JW("broker", q->queue.broker_name), JW("id", q->queue.id), JW("begin", q->min_offset),
                  JW("end", q->max_offset), JW("updated", q->updated_ms));
    }
}

/* Writes the routes that clients get: each broker with its addresses, queues and permission. */
static void write_routes(struct api *a, const struct topic_route *route, const struct err *failed)
{
    struct jw *w = &a->out;
    jw_karray(w, "routes");
    for (size_t i = 0; i < route->queue_count; i++) {
        const struct queue_data *q = &route->queues[i];
        const struct broker_data *b = broker_data_find(route->brokers, route->broker_count, q->broker_name);
        jw_begin_object(w);
        jw_members(w, JW("broker", q->broker_name), JW("writeQueues", q->write_queue_nums),
                   JW("readQueues", q->read_queue_nums), JW("perm", q->perm));
        jw_karray(w, "addresses");
        for (size_t j = 0; b && j < b->addr_count; j++)
            jw_str(w, b->addrs[j].addr);
        jw_end_array(w);
        if (failed[i].text[0])
            jw_kstr(w, "error", api_error(a, &failed[i]));
        jw_end_object(w);
    }
    jw_end_array(w);
}

/* Writes the queues of a topic on each broker. If a broker does not answer, only its queues are missing. */
static int write_brokers(struct api *a, struct str topic, const struct topic_route *route, struct rmq_brokers *answered)
{
    *answered =
        (struct rmq_brokers){arena_calloc(&a->client->arena, (route->queue_count + 1) * sizeof *answered->items)};
    struct err *failed = arena_calloc(&a->client->arena, (route->queue_count + 1) * sizeof *failed);
    struct rmq_topic_stats sum = {0};
    if (failed == NULL || answered->items == NULL)
        return err_set(&a->err, ENOMEM, "out of memory");
    (void)rmq_cluster(a->client, &(struct cluster_info){0}, IGNORED); /* probes the brokers */
    jw_karray(&a->out, "queues");
    for (size_t i = 0; i < route->queue_count; i++) {
        struct str name = route->queues[i].broker_name;
        const struct broker_data *b = broker_data_find(route->brokers, route->broker_count, name);
        struct str address = b ? broker_data_select(b) : STR_NULL;
        struct rmq_broker one = {str_is_null(address) ? NULL : arena_strz(&a->client->arena, address), name};
        struct rmq_topic_stats s;
        if (one.address == NULL)
            err_set(&failed[i], ENOENT, "no replica of %.*s is running", STR_ARG(name));
        else if (rmq_topic_stats(a->client, &(struct rmq_brokers){&one, 1}, topic, &s, &failed[i]) == 0) {
            write_queues(&a->out, &s);
            sum.put_tps += s.put_tps;
            rmq_add_bytes(&sum.bytes, s.bytes);
            rmq_add_bytes(&sum.last_hour_bytes, s.last_hour_bytes);
            answered->items[answered->count++] = one;
        }
    }
    jw_end_array(&a->out);
    jw_kdouble(&a->out, "in", sum.put_tps);
    if (answered->count == route->queue_count)
        write_size(&a->out, &sum);
    write_routes(a, route, failed);
    return 0;
}

int api_topic(struct api *a)
{
    struct str topic = api_needed(a, "name"), *groups;
    struct topic_route route;
    struct rmq_brokers answered;
    struct rmq_topic_overview t;
    size_t n;
    if (str_is_null(topic) || rmq_route(a->client, topic, &route, &a->err))
        return -1;
    jw_kstr(&a->out, "name", topic);
    if (write_brokers(a, topic, &route, &answered))
        return -1;
    if (rmq_topic_overview(a->client, &answered, topic, &t, IGNORED) == 0) {
        jw_members(&a->out, JW_BOOL("paused", t.paused), JW_BOOL("ordered", t.ordered));
        api_write_attributes(a, t.config.attributes, t.config.attribute_count);
        write_retention(&a->out, &t.config, read_defaults(a, &(struct retention_defaults){0}));
    }
    if (rmq_topic_groups(a->client, topic, &groups, &n, IGNORED))
        n = 0;
    body_write_texts(&a->out, "groups", groups, n);
    return 0;
}
