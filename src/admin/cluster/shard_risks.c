/* What leaves with a shard although no drain can wait for it. */
#include "admin/cluster/shard.h"

#include "base/map.h"
#include "base/need.h"
#include "client/admin/connection.h"
#include "client/admin/group.h"
#include "client/admin/offset.h"
#include "client/admin/topic.h"
#include "client/admin/trash.h"
#include "message/topic_names.h"

#include <errno.h>

static void add_name(struct buf *list, struct map *listed, struct str name)
{
    if (map_get(listed, name))
        return;
    need_ok(map_put(listed, name, listed, NULL));
    buf_printf(list, "%s%.*s", list->len ? ", " : "", STR_ARG(name));
}

/* ---- broadcasting groups ---- */

static int find_groups_with_offsets(struct rmq_client *c, struct map *out, struct err *err)
{
    struct rmq_brokers masters;
    if (rmq_masters(c, NULL, &masters, err))
        return -1;
    for (size_t i = 0; i < masters.count; i++) {
        struct rmq_broker_progress p;
        if (rmq_broker_progress(c, masters.items[i].address, false, &p, err))
            return -1;
        for (const struct rmq_progress *g = p.groups; g < p.groups + p.count; g++)
            if (g->count)
                need_ok(map_put(out, g->group, out, NULL));
    }
    return 0;
}

/* A broker creates a group's retry topic when a consumer connects. If that consumer has gone and has left no offset, it keeps
 * its offsets itself. */
static int list_broadcasters(struct rmq_client *c, const char *master, const struct map *with_offsets, struct buf *list,
                             struct map *listed, struct err *err)
{
    struct topic_config_wrapper all;
    struct group_config_wrapper groups;
    struct map topics = {0};
    int rc = 0;
    if (rmq_topic_configs(c, master, &all, err) || rmq_group_configs(c, master, &groups, err))
        return -1;
    for (size_t i = 0; i < all.topic_count; i++)
        need_ok(map_put(&topics, all.topics[i].name, &topics, NULL));
    for (size_t i = 0; rc == 0 && i < groups.group_count; i++) {
        const struct str group = groups.groups[i].name;
        struct rmq_consumers online;
        char name[RETRY_TOPIC_SIZE];
        if (rmq_is_system_group(group) || !map_get(&topics, retry_topic_name(name, group, STR_NULL, POP_NORMAL)))
            continue;
        bool is_online = rmq_consumers(c, master, group, &online, err) == 0;
        if (!is_online && err->code != ERR_RESP(CONSUMER_NOT_ONLINE))
            rc = -1;
        else if (is_online ? str_eqz(online.message_model, "BROADCASTING") : !map_get(with_offsets, group))
            add_name(list, listed, group);
    }
    map_free(&topics, NULL);
    return rc;
}

int shard_check_broadcasters(struct shard_change *s, struct err *err)
{
    struct rmq_client *c = &s->a->client;
    struct map with_offsets = {0}, listed = {0};
    struct buf list = {0};
    if (args_has(&s->a->args, "accept-risks"))
        return 0;
    int rc = find_groups_with_offsets(c, &with_offsets, err);
    for (const struct rmq_copies *g = s->groups; rc == 0 && g < s->groups + s->count; g++)
        rc = list_broadcasters(c, shard_text(s, g->master_address), &with_offsets, &list, &listed, err);
    if (rc == 0 && listed.count)
        rc = err_set(err, EBUSY,
                     "brokers do not know how far a broadcasting consumer has read. Add --accept-risks once the "
                     "consumers of these groups run and keep up, or delete unused groups: %.*s",
                     STR_ARG(need_text(&list)));
    map_free(&with_offsets, NULL);
    map_free(&listed, NULL);
    buf_free(&list);
    return rc;
}

/* ---- deleted topics ---- */

/* A move leaves an item in the trash too, but its topic still exists. */
int shard_warn_of_trash(struct shard_change *s, struct err *err)
{
    struct rmq_client *c = &s->a->client;
    struct map listed = {0};
    struct buf list = {0};
    struct str *topics;
    size_t count;
    int rc = rmq_user_topics(c, &topics, &count, err);
    for (const struct rmq_copies *g = s->groups; rc == 0 && g < s->groups + s->count; g++) {
        struct rmq_trash trash = {0};
        rc = rmq_trash(c, shard_text(s, g->master_address), STR_LIT(""), STR_LIT(""), &trash, err);
        for (const struct rmq_trash_item *t = trash.items; rc == 0 && t && t < trash.items + trash.count; t++)
            if (str_eqz(t->kind, "topic") && !topic_is_derived(t->topic) && !str_among(topics, count, t->topic))
                add_name(&list, &listed, t->topic);
    }
    if (rc == 0 && listed.count)
        admin_warn(need(arena_printf(&c->arena,
                                     "the trash of shard %.*s leaves with it, so these deleted topics can be restored "
                                     "whole only until then: %.*s",
                                     STR_ARG(s->entry.name), STR_ARG(need_text(&list)))));
    map_free(&listed, NULL);
    buf_free(&list);
    return rc;
}
