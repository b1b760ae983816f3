/*
 * Finds topics that suffer while a master is replaced: those that only one master has, and ordered ones, whose order is
 * lost because producers then choose other queues. A topic is ordered if its configuration says so, or if a connected
 * consumer reads its queues in order.
 */
#include "cli/migrate/migrate.h"

#include "base/map.h"
#include "base/need.h"
#include "client/admin/connection.h"
#include "client/admin/group.h"
#include "client/admin/pinned.h"
#include "client/admin/topic.h"
#include "os/clock.h"

#include <stdio.h>
#include <stdlib.h>

/* Limits on requests about consumers, which a broker forwards to the clients, as some clients do not answer. */
enum { GROUPS_MAX = 200, NAMED_MAX = 5, ANSWER_MS = 2000, ASKING_MS = 10000 };

struct fleet_topic {
    struct str broker; /* first broker that has the topic */
    int masters;
    bool ordered;
};

static struct fleet_topic *seen(struct map *topics, struct str name)
{
    struct fleet_topic *s = map_get(topics, name);
    if (s == NULL) {
        s = need(calloc(1, sizeof *s));
        need_ok(map_put(topics, name, s, NULL));
    }
    return s;
}

static void add_topics(struct map *topics, struct rmq_client *c, const struct look *master)
{
    struct topic_config_wrapper all;
    if (rmq_user_topic_configs(c, master->address, false, &all, IGNORED))
        return;
    for (size_t i = 0; i < all.topic_count; i++) {
        struct fleet_topic *s = seen(topics, all.topics[i].name);
        if (!(all.topics[i].perm & TOPIC_PERM_WRITE))
            continue;
        s->broker = s->masters++ ? s->broker : master->name;
        s->ordered |= all.topics[i].order;
    }
}

static bool reads_in_order(struct rmq_client *c, const char *address, struct str group)
{
    struct rmq_consumers consumers;
    struct rmq_consumer_info info;
    return rmq_consumers(c, address, group, &consumers, IGNORED) == 0 && consumers.clients.count &&
           rmq_consumer_info(c, address, group, consumers.clients.items[0].client_id, false, &info, IGNORED) == 0 &&
           str_find(info.json, STR_LIT("\"PROP_CONSUMEORDERLY\":\"true\"")) >= 0;
}

/* Marks topics that consumers read in order. Returns false if there was no time to ask about all groups. */
static bool add_readers(struct map *topics, struct rmq_client *c, const struct look *master, int64_t until)
{
    struct map asked = {0};
    size_t i = 0;
    for (; i < master->progress.count && asked.count < GROUPS_MAX && clock_mono_ms() < until; i++) {
        const struct rmq_progress *p = &master->progress.groups[i];
        struct fleet_topic *s = p->count ? map_get(topics, p->queues[0].queue.topic) : NULL;
        if (s == NULL || s->ordered || rmq_is_system_group(p->group))
            continue;
        if (map_get(&asked, p->group) == NULL)
            need_ok(map_put(&asked, p->group, reads_in_order(c, master->address, p->group) ? topics : &asked, NULL));
        s->ordered = map_get(&asked, p->group) == topics;
    }
    map_free(&asked, NULL);
    return i == master->progress.count;
}

/* Returns whether the order configuration of the name servers fixes the topic's queues. Producers get it only with
 * orderMessageEnable=true. */
static bool is_fixed(struct rmq_client *c, const struct fleet *f, struct str topic)
{
    struct str conf = STR_NULL;
    for (size_t i = 0; i < f->namesrvs.count; i++)
        if (!str_eqz(rmq_config_value(f->namesrvs.items[i].config, "orderMessageEnable"), "true"))
            return false;
    return rmq_order_conf(c, topic, &conf, IGNORED) == 0 && !str_blank(conf);
}

void shown_names_add(struct shown_names *n, struct str name)
{
    size_t len = strlen(n->text);
    if (n->count++ < NAMED_MAX)
        snprintf(n->text + len, sizeof n->text - len, "%s%.*s", len ? ", " : "", (int)(name.len > 100 ? 100 : name.len),
                 name.ptr);
}

const char *shown_names_end(struct shown_names *n)
{
    size_t len = strlen(n->text);
    if (n->count > NAMED_MAX)
        snprintf(n->text + len, sizeof n->text - len, " and %zu others", n->count - NAMED_MAX);
    return n->text;
}

static bool ask_masters(struct map *topics, struct rmq_client *c, const struct fleet *f)
{
    int64_t usual = c->timeout_ms, until = clock_mono_ms() + ASKING_MS;
    bool all = true;
    for (size_t i = 0; i < f->brokers.count; i++)
        if (takes_messages(&f->brokers.items[i]))
            add_topics(topics, c, &f->brokers.items[i]);
    c->timeout_ms = ANSWER_MS;
    for (size_t i = 0; i < f->brokers.count; i++)
        if (takes_messages(&f->brokers.items[i]))
            all &= add_readers(topics, c, &f->brokers.items[i], until);
    c->timeout_ms = usual;
    return all;
}

void find_topics(struct migrate_findings *found, struct rmq_client *c, const struct fleet *f)
{
    struct map topics = {0};
    struct shown_names loose = {0}, alone = {0};
    if (!ask_masters(&topics, c, f))
        finding(found, false, "See crocket help migration, Before you begin, if some do",
                "not all consumer groups could be asked whether they read in order");
    struct map_slot *sorted = map_sorted(&topics);
    for (size_t i = 0; sorted && i < topics.count; i++) {
        const struct fleet_topic *s = sorted[i].value;
        if (s->ordered && f->masters > 1 && !is_fixed(c, f, sorted[i].key))
            shown_names_add(&loose, sorted[i].key);
        if (s->masters == 1 && f->masters > 1)
            shown_names_add(&alone, sorted[i].key);
    }
    if (loose.count)
        finding(found, false, "Fix them: crocket help migration, Before you begin",
                "ordered, but producers choose other queues while a master is away: %s", shown_names_end(&loose));
    if (alone.count)
        finding(
            found, false,
            "Create them on the others if sends must not fail: crocket admin updateTopic -c CLUSTER -t TOPIC",
            "only one master has these topics, and sends to them fail from 35 s before it stops until it is back: %s",
            shown_names_end(&alone));
    free(sorted);
    map_free(&topics, free);
}
