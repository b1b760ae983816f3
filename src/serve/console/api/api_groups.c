/* Consumer groups with their clients and lag. */
#include "client/admin/group.h"
#include "client/admin/overview.h"
#include "client/message/pull.h"
#include "message/topic_names.h"
#include "model/client_library.h"
#include "model/lane.h"
#include "os/clock.h"
#include "serve/console/api/api.h"

#include <stdlib.h>
#include <string.h>

enum {
    QUEUES_ASKED = 64, /* most queues of a group whose oldest unread message is looked up */
    GROUPS_ASKED = 200 /* most groups whose dead letters are counted */
};

static void write_dead_letters(struct api *a, struct str group)
{
    int64_t n = rmq_count_dead_letters(a->client, group, false);
    jw_ki64(&a->out, "dead", n < 0 ? 0 : n);
    if (n < 0)
        jw_kbool(&a->out, "deadUnknown", true);
}

/* Adds the lag that one broker reports for each group. Groups without offsets on this broker have no lag there. */
static void add_lag(struct api_item *items, size_t n, const struct rmq_broker_progress *p)
{
    for (size_t i = 0; i < p->count + p->unconfigured_count; i++) {
        struct api_item *item = bsearch(&p->groups[i].group, items, n, sizeof *items, str_order);
        if (item)
            item->by += rmq_progress_lag(&p->groups[i]).messages;
    }
}

/* Adds the number of dead letters to each group. Asks brokers only about groups that have a dead-letter topic, which
 * are few. */
static void add_dead(struct api *a, struct api_item *items, size_t n)
{
    struct str *topics;
    size_t count;
    if (rmq_topics(a->client, &topics, &count, IGNORED))
        return;
    for (size_t i = 0, asked = 0; i < count && asked < GROUPS_ASKED; i++) {
        struct str group = dead_letter_group(topics[i]);
        struct api_item *item = group.len ? bsearch(&group, items, n, sizeof *items, str_order) : NULL;
        if (item) {
            item->by = rmq_count_dead_letters(a->client, group, false);
            asked++;
        }
    }
}

/* One request to each broker is enough, unless the user may not look at the cluster. */
static void add_lags(struct api *a, const struct rmq_brokers *masters, struct api_item *items, size_t n)
{
    struct rmq_broker_progress all;
    struct rmq_progress one;
    struct err err = {0};
    for (size_t i = 0; i < masters->count; i++)
        if (rmq_broker_progress(a->client, masters->items[i].address, false, &all, &err) == 0)
            add_lag(items, n, &all);
    for (size_t i = 0; err.code == ERR_RESP(NO_PERMISSION) && i < n; i++)
        if (rmq_group_lag(a->client, items[i].name, STR_NULL, &one, IGNORED) == 0)
            items[i].by = rmq_progress_lag(&one).messages;
}

/* Sets the values of a column that only each group itself has, if the list is sorted by one. */
static void add_details(struct api *a, struct api_item *items, size_t n)
{
    static const char *const columns[] = {"out", "acked", "clients"};
    struct rmq_group_overview g;
    for (size_t k = 0; k < sizeof columns / sizeof columns[0]; k++)
        for (size_t i = 0; i < n && api_sorted_by(a, columns[k]); i++) {
            (void)rmq_group_overview(a->client, items[i].name, &g, IGNORED); /* a part may be known */
            items[i].by = (int64_t[]){api_rate_order(g.progress.tps), api_rate_order(g.progress.trend.ack_tps),
                                      (int64_t)g.consumers.clients.count}[k];
        }
}

static int all_groups(struct api *a, struct api_item **out, size_t *n)
{
    struct rmq_brokers masters;
    struct str *names;
    if (rmq_masters(a->client, NULL, &masters, &a->err) || api_own_groups(a, &names, n))
        return -1;
    if ((*out = api_items(a, names, *n)) == NULL)
        return -1;
    if (api_sorted_by(a, "lag"))
        add_lags(a, &masters, *out, *n);
    if (api_sorted_by(a, "dead"))
        add_dead(a, *out, *n);
    add_details(a, *out, *n);
    return 0;
}

void api_write_progress(struct jw *w, const struct rmq_progress *p)
{
    jw_members(w, JW("lag", rmq_progress_lag(p).messages), JW_DOUBLE("out", p->tps),
               JW_BOOL("growing", rmq_progress_keeps_growing(p)));
    if (!p->lacks_trend)
        jw_kdouble(w, "acked", p->trend.ack_tps);
    int64_t blocked = 0;
    for (size_t i = 0; i < p->count; i++)
        blocked += p->queues[i].blocker.ms >= BLOCKED_MS;
    jw_ki64(w, "blockedQueues", blocked);
    if (p->overdue_bytes)
        jw_ki64(w, "overdueBytes", p->overdue_bytes);
}

/* What the items of the list share. */
struct group_settings {
    struct group_config_wrapper all; /* of one master, sorted by name */
    bool nests_lanes;
};

static struct str attribute_of(const struct group_settings *s, struct str group, const char *name)
{
    const struct group_config *g = rmq_listed_group(&s->all, group);
    return g ? group_attribute(g, str_from(name)) : STR_NULL;
}

static void write_members(struct api *a, const struct group_settings *s, struct str name)
{
    struct jw *w = &a->out;
    const struct group_config *config = rmq_listed_group(&s->all, name);
    struct rmq_group_overview g;
    struct err err;
    bool begun = rmq_group_overview(a->client, name, &g, &err) == 0;
    jw_members(w, JW("name", name), JW("clients", (int64_t)g.consumers.clients.count));
    write_dead_letters(a, name);
    jw_members(w, JW("rateLimit", attribute_of(s, name, "consume.rate")), JW("laneOf", attribute_of(s, name, LANE_OF)));
    if (config)
        jw_members(w, JW_BOOL("paused", !config->consume_enable), JW_BOOL("ordered", config->consume_orderly));
    if (begun)
        api_write_progress(w, &g.progress);
    else
        jw_kstr(w, "note", api_error(a, &err));
    body_write_texts(w, "topics", g.topics, g.topic_count);
}

static void write_group(struct api *a, const struct api_item *item)
{
    const struct group_settings *s = item->shared;
    jw_begin_object(&a->out);
    write_members(a, s, item->name);
    if (s->nests_lanes && attribute_of(s, item->name, LANE_OF).len == 0) {
        jw_karray(&a->out, "lanes");
        for (size_t i = 0; i < s->all.group_count; i++) {
            if (!str_eq(group_attribute(&s->all.groups[i], STR_LIT(LANE_OF)), item->name))
                continue;
            jw_begin_object(&a->out);
            write_members(a, s, s->all.groups[i].name);
            jw_end_object(&a->out);
        }
        jw_end_array(&a->out);
    }
    jw_end_object(&a->out);
}

/* Returns the item under which a lane is listed; NULL: the group has its own. */
static struct api_item *base_of(const struct group_settings *s, struct api_item *items, size_t n, struct str group)
{
    struct str base = s->nests_lanes ? attribute_of(s, group, LANE_OF) : STR_NULL;
    return base.len && attribute_of(s, base, LANE_OF).len == 0 ? bsearch(&base, items, n, sizeof *items, str_order)
                                                               : NULL;
}

int api_groups(struct api *a)
{
    struct group_settings s = {.nests_lanes = str_eqz(api_param(a, "lanes"), "nested")};
    struct api_item *groups;
    size_t n, kept = 0;
    if (all_groups(a, &groups, &n))
        return -1;
    s.all = rmq_listed_groups(a->client);
    for (size_t i = 0; i < n; i++) {
        struct api_item *base = base_of(&s, groups, n, groups[i].name);
        if (base)
            base->by += groups[i].by;
        else
            groups[i].shared = &s;
    }
    for (size_t i = 0; i < n; i++)
        if (groups[i].shared)
            groups[kept++] = groups[i];
    api_list(a, groups, kept, write_group);
    return 0;
}

static void write_clients(struct jw *w, const struct rmq_connections *all)
{
    char version[LIBRARY_VERSION_SIZE];
    jw_karray(w, "clients");
    for (size_t i = 0; i < all->count; i++) {
        library_version((int32_t)all->items[i].version, version);
        jw_begin_object(w);
        jw_members(w, JW("id", all->items[i].client_id), JW("address", all->items[i].address),
                   JW("language", all->items[i].language), JW("version", version));
        if (all->items[i].properties) {
            jw_key(w, STR_LIT("properties"));
            jw_node(w, all->items[i].properties);
        }
        jw_end_object(w);
    }
    jw_end_array(w);
}

static void write_subscriptions(struct jw *w, const struct rmq_consumers *c)
{
    jw_karray(w, "subscriptions");
    for (size_t i = 0; i < c->subscription_count; i++)
        jw_object(w, JW("topic", c->subscriptions[i].topic), JW("expression", c->subscriptions[i].expression),
                  JW("type", c->subscriptions[i].type));
    jw_end_array(w);
}

/* Returns the store time of the oldest message that the group has not consumed; 0: unknown. */
static int64_t oldest_unread(struct api *a, const struct rmq_queue_progress *p)
{
    if (p->queue.id < 0) /* the sum of lite topics */
        return p->waits_ms ? clock_wall_ms() - p->waits_ms : 0;
    const struct rmq_queue q = {p->queue.topic, p->queue.broker_name,
                                rmq_broker_address(a->client, p->queue.broker_name, &(struct err){0}), p->queue.id};
    const struct rmq_pull pull = {.offset = p->consumer_offset, .max_messages = 1};
    struct rmq_pulled pulled = {0};
    struct msg_view v;
    return q.address && rmq_pull(a->client, &q, &pull, &pulled, IGNORED) == 0 && pulled.code == RESP_SUCCESS &&
                   rmq_next_message(&pulled.body, &v)
               ? v.m.store_time
               : 0;
}

static void write_queues(struct api *a, const struct rmq_progress *p)
{
    struct jw *w = &a->out;
    size_t asked = 0;
    jw_karray(w, "queues");
    for (size_t i = 0; i < p->count; i++) {
        const struct rmq_queue_progress *q = &p->queues[i];
        jw_begin_object(w);
        jw_members(w, JW("topic", q->queue.topic), JW("broker", q->queue.broker_name), JW("id", q->queue.id),
                   JW("end", q->broker_offset), JW("consumed", q->consumer_offset), JW("lag", q->lag.messages));
        if (q->lag.messages && asked++ < QUEUES_ASKED)
            jw_ki64(w, "unreadSince", oldest_unread(a, q));
        if (q->blocker.ms >= BLOCKED_MS) {
            jw_key(w, STR_LIT("blocked"));
            jw_object(w, JW("id", q->blocker.id), JW("offset", q->blocker.offset), JW("consumer", q->blocker.consumer),
                      JW("ms", q->blocker.ms), JW("wantedBy", q->blocker.wanted_by));
        }
        jw_ki64(w, "consumedTime", q->consumed_ms);
        jw_end_object(w);
    }
    jw_end_array(w);
}

int api_group(struct api *a)
{
    struct str group = api_needed(a, "name");
    struct rmq_group_overview g;
    struct rmq_balance balance;
    struct err err;
    if (str_is_null(group))
        return -1;
    bool begun = rmq_group_overview(a->client, group, &g, &err) == 0;
    jw_kstr(&a->out, "name", group);
    write_dead_letters(a, group);
    if (begun)
        api_write_progress(&a->out, &g.progress);
    else
        jw_kstr(&a->out, "note", api_error(a, &err));
    write_clients(&a->out, &g.consumers.clients);
    write_subscriptions(&a->out, &g.consumers);
    api_choose_reader(a);
    write_queues(a, &g.progress);
    if (rmq_group_balance(a->client, group, STR_NULL, &balance, IGNORED) == 0) {
        jw_key(&a->out, STR_LIT("balance"));
        balance_write(&a->out, &balance.group);
    }
    return 0;
}
