/*
 * A shard that was restored from a backup has the topics of that time. Before clients see it again, it gets:
 *
 *   1. The queues that ordered topics expect on it. Their keys cannot go anywhere else.
 *   2. The present settings of its topics.
 *   3. The deletions that the trash of another broker proves. Without that proof a topic stays, and is named.
 *
 * Other new topics work without the shard, and reach it as they reach a new shard.
 */
#include "admin/cluster/shard.h"

#include "base/minmax.h"
#include "base/need.h"
#include "client/admin/copy.h"
#include "client/admin/pinned.h"
#include "client/admin/settings/with_topic.h"
#include "client/admin/trash.h"
#include "client/members.h"
#include "message/topic_names.h"
#include "model/queue_places.h"

#include <errno.h>

enum { SAME_DELETION_MS = 60000 }; /* one command deletes a topic from all brokers within this time */

struct restored_shard {
    struct shard_change *shard;
    struct rmq_client *client;
    struct rmq_settings *others; /* the topics of the masters outside of the shard */
    size_t other_count;
    bool knows_all;             /* no other replica group is away */
    struct rmq_settings newest; /* for each topic, the item of the broker that has seen its last move */
    struct map sources;         /* topic -> that broker, among `others` */
    struct map deletions;       /* topic -> its last struct rmq_trash_item that a user has caused */
    struct kv_table pinned;
};

static bool is_of_user(struct str topic)
{
    return !topic_is_derived(topic) && !str_starts(topic, STR_LIT(SYSTEM_TOPIC_PREFIX));
}

/* ---- what the rest of the cluster has ---- */

static int64_t step_of(const struct setting_item *topic)
{
    struct str step = topic_attribute_get(topic->whole, STR_LIT(MOVE_STEP)), number;
    int64_t n;
    return str_split(&step, '<', &number) && str_to_i64(number, &n) ? n : 0;
}

static int read_deletions(struct rmq_client *c, const char *address, struct map *out, struct err *err)
{
    struct rmq_trash trash;
    if (rmq_trash(c, address, STR_LIT(""), STR_LIT(""), &trash, err))
        return rmq_is_unsupported(err) ? 0 : -1;
    for (struct rmq_trash_item *t = trash.items; t < trash.items + trash.count; t++) {
        const struct rmq_trash_item *known = map_get(out, t->topic);
        if (t->is_deleted_by_user && (known == NULL || known->time_ms < t->time_ms))
            need_ok(map_put(out, t->topic, t, NULL));
    }
    return 0;
}

static int read_other(struct restored_shard *u, struct rmq_settings *other, struct err *err)
{
    if (rmq_settings_read(u->client, other, SETTING_TOPICS, err))
        return -1;
    for (struct map_slot *one = NULL; (one = map_next(&other->items[SETTING_TOPICS], one));) {
        const struct setting_item *known = map_get(&u->newest.items[SETTING_TOPICS], one->key);
        if (is_of_user(one->key) && (known == NULL || step_of(known) < step_of(one->value)))
            need_ok(map_put(&u->newest.items[SETTING_TOPICS], one->key, one->value, NULL) &&
                    map_put(&u->sources, one->key, other, NULL));
    }
    return read_deletions(u->client, other->address, &u->deletions, err);
}

static int read_cluster(struct restored_shard *u, struct err *err)
{
    struct rmq_members all;
    if (rmq_members(u->client, NULL, &all, err) || rmq_all_pinned(u->client, NULL, &u->pinned, err))
        return -1;
    u->others = need(arena_calloc(&u->client->arena, (all.count + 1) * sizeof *u->others));
    u->knows_all = u->newest.known[SETTING_TOPICS] = true;
    for (const struct rmq_member_group *g = all.groups; g < all.groups + all.count; g++) {
        if (str_eq(shard_of_broker(g->name), u->shard->entry.name))
            continue;
        u->knows_all &= g->master != NULL;
        if (g->master == NULL)
            continue;
        u->others[u->other_count].address = g->master;
        if (read_other(u, &u->others[u->other_count++], err))
            return -1;
    }
    return 0;
}

/* ---- the queues of ordered topics ---- */

/* Returns how many queues the broker needs for its places. */
static int32_t placed_queues(const struct queue_places *p, struct str broker)
{
    int32_t n = 0;
    for (const struct placed_queue *q = p->queues; p->count && q < p->queues + p->count; q++)
        for (size_t i = 0; i < q->count; i++)
            if (str_eq(q->items[i].broker, broker) && q->items[i].queue_id >= n)
                n = q->items[i].queue_id + 1;
    return n;
}

/* Returns the number that producers give the broker's first queue. */
static int32_t first_pinned(struct str list, struct str broker)
{
    int32_t first = 0;
    for (struct pinned_entry e; pinned_next(&list, &e); first += e.queues)
        if (str_eq(e.broker, broker))
            return first;
    return 0;
}

/* Returns the change of attributes that gives a broker these places, without a leading comma; empty if there are none. */
static struct str places_change(struct arena *a, const struct queue_places *places)
{
    struct buf text = {0};
    if (places->count == 0)
        return STR_LIT("");
    buf_add_lit(&text, "+" QUEUE_PLACES "=");
    queue_places_write(&text, places);
    const struct str change = need_str(arena_str(a, need_text(&text)));
    buf_free(&text);
    return change;
}

static int create_topic(struct restored_shard *u, const char *address, struct rmq_topic_change *t,
                        const struct topic_config *like, struct err *err)
{
    const struct rmq_settings *source = map_get(&u->sources, like->name);
    if (rmq_perm_is_local(like))
        t->config.perm = TOPIC_PERM_READ | TOPIC_PERM_WRITE;
    t->attributes = need_str(rmq_attributes_like(&u->client->arena, like, t->attributes));
    if (rmq_copy_for_topic(u->client, source->address, address, like->name, COPIED_BEFORE_TOPIC, err) ||
        rmq_copy_topic(u->client, address, t, err))
        return -1;
    return rmq_copy_for_topic(u->client, source->address, address, like->name, COPIED_AFTER_TOPIC, err);
}

/* now: the topic on the shard's broker, or NULL. */
static int give_queues(struct restored_shard *u, const struct rmq_broker *b, const struct topic_config *like,
                       const struct topic_config *now, struct err *err)
{
    struct arena *a = &u->client->arena;
    const struct str list = kv_table_get(&u->pinned, like->name),
                     text = topic_attribute_get(like, STR_LIT(QUEUE_PLACES));
    struct queue_places places = {0}, own = {0};
    if (text.len && !queue_places_read(a, text, &places))
        return err_set(err, EINVAL, "topic %.*s has a wrong attribute " QUEUE_PLACES, STR_ARG(like->name));
    struct rmq_topic_change t = {now ? *now : *like};
    if (now == NULL)
        t.config.read_queue_nums = t.config.write_queue_nums = 0;
    else if (!queue_places_read(a, topic_attribute_get(now, STR_LIT(QUEUE_PLACES)), &own))
        own = (struct queue_places){0};
    if (list.len)
        t.config.write_queue_nums = pinned_queues_of(list, b->name);
    const int32_t needed = (int32_t)max_i64(t.config.write_queue_nums, placed_queues(&places, b->name));
    t.config.read_queue_nums = (int32_t)max_i64(t.config.read_queue_nums, needed);
    places.first = list.len ? first_pinned(list, b->name) : own.first;
    t.attributes = places_change(a, &places);
    if (now == NULL)
        return needed ? create_topic(u, b->address, &t, like, err) : 0;
    const bool is_same = t.config.write_queue_nums == now->write_queue_nums &&
                         t.config.read_queue_nums == now->read_queue_nums &&
                         (places.count == 0 || str_eq(t.attributes, places_change(a, &own)));
    return is_same ? 0 : rmq_copy_topic(u->client, b->address, &t, err);
}

static int give_all_queues(struct restored_shard *u, const struct rmq_broker *b, struct err *err)
{
    struct rmq_settings own = {b->address};
    int rc = rmq_settings_read(u->client, &own, SETTING_TOPICS, err);
    for (struct map_slot *one = NULL; rc == 0 && (one = map_next(&u->newest.items[SETTING_TOPICS], one));) {
        const struct setting_item *like = one->value, *now = map_get(&own.items[SETTING_TOPICS], one->key);
        rc = give_queues(u, b, like->whole, now ? now->whole : NULL, err);
    }
    rmq_settings_free(&own);
    return rc;
}

/* ---- settings ---- */

struct settings_copy {
    struct rmq_client *client;
    struct err *err;
    int rc;
};

static void give_setting(void *arg, const struct setting_difference *d)
{
    struct settings_copy *c = arg;
    if (c->rc == 0)
        c->rc = setting_kinds[d->kind].write(c->client, d->servers[1]->address, d->items[0], d->items[1], c->err);
}

/* ---- topics that only the shard has ---- */

/* A later message or an own deletion shows that the topic was created again, on this shard alone. */
static int was_deleted(struct restored_shard *u, const struct rmq_brokers *masters, const struct map *own_deletions,
                       struct str topic, bool *out, struct err *err)
{
    const struct rmq_trash_item *there = map_get(&u->deletions, topic), *here = map_get(own_deletions, topic);
    *out = u->knows_all && there && (here == NULL || here->time_ms < there->time_ms - SAME_DELETION_MS);
    for (size_t i = 0; *out && i < masters->count; i++) {
        struct rmq_topic_stats stats;
        if (rmq_topic_stats(u->client, &(struct rmq_brokers){&masters->items[i], 1}, topic, &stats, err) == 0)
            *out = stats.updated_ms < there->time_ms;
        else if (err->code != ERR_RESP(TOPIC_NOT_EXIST))
            return -1;
    }
    return 0;
}

static void add_name(struct buf *list, struct str name)
{
    buf_printf(list, "%s%.*s", list->len ? ", " : "", STR_ARG(name));
}

static int delete_stale(struct restored_shard *u, const struct rmq_brokers *masters, const struct map *lone,
                        struct err *err)
{
    struct map own_deletions = {0};
    struct buf deleted = {0}, kept = {0};
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < masters->count; i++)
        rc = read_deletions(u->client, masters->items[i].address, &own_deletions, err);
    for (struct map_slot *one = NULL; rc == 0 && (one = map_next(lone, one));) {
        bool is_stale;
        rc = was_deleted(u, masters, &own_deletions, one->key, &is_stale, err);
        for (size_t i = 0; rc == 0 && is_stale && i < masters->count; i++)
            rc = rmq_delete_stale_topic(u->client, masters->items[i].address, one->key, err);
        if (rc == 0)
            add_name(is_stale ? &deleted : &kept, one->key);
    }
    if (deleted.len)
        output_progress(&u->shard->a->out,
                        "these topics were deleted after the backup, and go to the shard's trash: %.*s",
                        STR_ARG(need_text(&deleted)));
    if (rc == 0 && kept.len)
        output_progress(&u->shard->a->out, "only this shard has these topics; delete those that you had deleted: %.*s",
                        STR_ARG(need_text(&kept)));
    map_free(&own_deletions, NULL);
    buf_free(&deleted);
    buf_free(&kept);
    return rc;
}

/* ---- all steps ---- */

/* Adds the topics that no other broker has to `lone`. */
static int update_master(struct restored_shard *u, const struct rmq_broker *b, struct map *lone, struct err *err)
{
    struct rmq_settings own = {b->address};
    struct settings_copy copy = {u->client, err};
    if (give_all_queues(u, b, err) || rmq_settings_read(u->client, &own, SETTING_TOPICS, err))
        copy.rc = -1;
    else
        need_ok(rmq_settings_compare((struct rmq_settings[]){u->newest, own}, 2, SETTING_TOPICS, give_setting, &copy));
    for (struct map_slot *one = NULL; (one = map_next(&own.items[SETTING_TOPICS], one));)
        if (is_of_user(one->key) && map_get(&u->sources, one->key) == NULL)
            need_ok(map_put(lone, one->key, u, NULL));
    rmq_settings_free(&own);
    return copy.rc;
}

/* The settings of such a topic were only on the lost machines. */
static void warn_of_lost(const struct restored_shard *u, const struct map *lone)
{
    for (size_t i = 0; i < u->pinned.pair_count; i++) {
        const struct kv_pair *p = &u->pinned.pairs[i];
        if (map_get(&u->sources, p->key) == NULL && map_get(lone, p->key) == NULL &&
            pinned_queues_of(p->value, u->shard->groups->broker_name))
            admin_warn(need(
                arena_printf(&u->client->arena,
                             "no running broker has the ordered topic %.*s, whose queues are %.*s: create it again",
                             STR_ARG(p->key), STR_ARG(p->value))));
    }
}

int shard_catch_up(struct shard_change *s, struct err *err)
{
    struct restored_shard u = {s, &s->a->client};
    struct map lone = {0};
    int rc = shard_find_masters(s, err) || read_cluster(&u, err) ? -1 : 0;
    struct rmq_brokers masters = {need(arena_calloc(&u.client->arena, (s->count + 1) * sizeof *masters.items))};
    for (const struct rmq_copies *g = s->groups; rc == 0 && g < s->groups + s->count; g++) {
        masters.items[masters.count] = (struct rmq_broker){shard_text(s, g->master_address), g->broker_name};
        rc = update_master(&u, &masters.items[masters.count++], &lone, err);
    }
    if (rc == 0 && (rc = delete_stale(&u, &masters, &lone, err)) == 0)
        warn_of_lost(&u, &lone);
    for (size_t i = 0; i < u.other_count; i++)
        rmq_settings_free(&u.others[i]);
    rmq_settings_free(&u.newest);
    map_free(&u.sources, NULL);
    map_free(&u.deletions, NULL);
    map_free(&lone, NULL);
    return rc;
}
