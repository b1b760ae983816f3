/*
 * Finds groups whose members have different filters for a topic. Java's broker lets them skip each other's messages, and
 * Crocket's makes their queues wait. Java's broker knows only the newest subscription, so each member is asked for its own.
 */
#include "cli/migrate/migrate.h"

#include "base/map.h"
#include "base/need.h"
#include "client/admin/connection.h"
#include "client/admin/group.h"
#include "os/clock.h"

#include <errno.h>

enum { ANSWER_MS = 2000, ASKING_MS = 15000 };

/* Returns whether b has each tag of a. */
static bool has_tags(struct str a, struct str b)
{
    for (struct str tag; str_item(&a, '|', &tag);) {
        bool found = false;
        for (struct str rest = b, other; !found && str_item(&rest, '|', &other);)
            found = str_eq(str_trim(tag), str_trim(other));
        if (!found && !str_blank(tag))
            return false;
    }
    return true;
}

static bool select_same(const struct json *a, const struct json *b)
{
    struct str x = json_str(a, "subString"), y = json_str(b, "subString");
    if (str_eqz(json_str(a, "expressionType"), "SQL92") || str_eqz(json_str(b, "expressionType"), "SQL92"))
        return str_eq(x, y);
    x = str_blank(x) ? STR_LIT("*") : x;
    y = str_blank(y) ? STR_LIT("*") : y;
    return has_tags(x, y) && has_tags(y, x);
}

bool subscriptions_add(struct map *by_topic, const struct json *running_info)
{
    bool agree = true;
    JSON_EACH(one, json_get(running_info, "subscriptionSet")) {
        struct str topic = json_str(one, "topic");
        const struct json *other = topic.len ? map_get(by_topic, topic) : one;
        if (other)
            agree &= select_same(one, other);
        else
            need_ok(map_put(by_topic, topic, (void *)(uintptr_t)one, NULL));
    }
    return agree;
}

enum agreement { AGREE, DIFFER, NOT_ASKED };

static enum agreement ask_members(struct rmq_client *c, const char *address, struct str group,
                                  const struct rmq_connections *members, int64_t until)
{
    enum agreement all = AGREE;
    struct map by_topic = {0};
    struct arena a = {0};
    for (size_t i = 0; i < members->count && all != DIFFER; i++) {
        struct rmq_consumer_info info;
        if (clock_mono_ms() >= until ||
            rmq_consumer_info(c, address, group, members->items[i].client_id, false, &info, IGNORED))
            all = NOT_ASKED;
        else if (!subscriptions_add(&by_topic, json_parse(&a, arena_str(&a, info.json), NULL)))
            all = DIFFER;
    }
    map_free(&by_topic, NULL);
    arena_free(&a);
    return all;
}

static enum agreement ask_group(struct rmq_client *c, const struct look *master, struct str group, int64_t until)
{
    struct rmq_consumers consumers;
    struct err why;
    if (clock_mono_ms() >= until)
        return NOT_ASKED;
    if (rmq_consumers(c, master->address, group, &consumers, &why))
        return why.code == ETIMEDOUT ? NOT_ASKED : AGREE;
    if (consumers.clients.count < 2 || str_eqz(consumers.message_model, "BROADCASTING"))
        return AGREE;
    if (!str_is_null(rmq_config_value(master->config, OWN_KEY)))
        return consumers.differing.len ? DIFFER : AGREE;
    return ask_members(c, master->address, group, &consumers.clients, until);
}

void find_subscriptions(struct migrate_findings *found, struct rmq_client *c, const struct fleet *f)
{
    int64_t usual = c->timeout_ms, until = clock_mono_ms() + ASKING_MS;
    struct shown_names groups[NOT_ASKED + 1] = {0};
    struct map asked = {0};
    c->timeout_ms = ANSWER_MS;
    for (const struct look *l = f->brokers.items; l < f->brokers.items + f->brokers.count; l++) {
        for (size_t i = 0; l->id == 0 && i < l->progress.count; i++) {
            struct str group = l->progress.groups[i].group;
            if (rmq_is_system_group(group) || map_get(&asked, group))
                continue;
            need_ok(map_put(&asked, group, &asked, NULL));
            shown_names_add(&groups[ask_group(c, l, group, until)], group);
        }
    }
    c->timeout_ms = usual;
    map_free(&asked, NULL);
    if (groups[DIFFER].count)
        finding(found, false, "Give all members of a group the same subscription: crocket help consumer-groups",
                "the members of these groups have different subscriptions. Java's broker skips messages that only "
                "another member wants, and Crocket's queues wait at them: %s",
                shown_names_end(&groups[DIFFER]));
    if (groups[NOT_ASKED].count && !f->back)
        finding(found, false, "Compare them yourself: crocket admin consumerStatus -g GROUP -i CLIENT",
                "not all members of these groups could be asked for their subscriptions: %s",
                shown_names_end(&groups[NOT_ASKED]));
}
