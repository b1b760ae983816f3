/*
 * Which topics a new shard gets a part of. Up to SHARDS_OF_NEW_TOPIC shards, those that use all other shards. In a larger
 * cluster only the busiest topics move, so that the others stay narrow.
 */
#include "admin/cluster/moves.h"
#include "admin/cluster/shard.h"
#include "base/minmax.h"
#include "base/need.h"
#include "client/admin/topic.h"
#include "client/message/pull.h"
#include "client/scratch.h"

#include <stdlib.h>

enum {
    BUSIEST_PERCENT = 80, /* of the last hour's bytes */
    SAMPLE = 16,          /* the last messages of each queue that are searched for sharding keys */
    NAMED_MAX = 20,
};

struct shard_topic {
    struct str topic;
    struct rmq_topic_stats stats;
    struct rmq_brokers carriers;
    bool is_ordered;
};

/* ---- sharding keys ---- */

static bool note_key(void *has_keys, const struct rmq_walk *w, const struct msg_view *v)
{
    *(bool *)has_keys = msg_property(v->m.properties, STR_LIT(MSG_PROP_SHARDING_KEY)).len > 0;
    return !*(bool *)has_keys;
}

static const char *address_of(const struct rmq_brokers *all, struct str name)
{
    for (size_t i = 0; i < all->count; i++)
        if (str_eq(all->items[i].name, name))
            return all->items[i].address;
    return NULL;
}

/* An ordered topic keeps its number of queues, so its keys stay. */
static int moves_keys(struct rmq_client *c, const struct shard_topic *t, bool *out, struct err *err)
{
    *out = false;
    for (size_t i = 0; !t->is_ordered && !*out && i < t->stats.count; i++) {
        const struct rmq_queue_range *r = &t->stats.queues[i];
        const struct rmq_queue q = {t->topic, r->queue.broker_name, address_of(&t->carriers, r->queue.broker_name),
                                    r->queue.id};
        const int64_t from = max_i64(r->min_offset, r->max_offset - SAMPLE);
        const struct rmq_walk walk = {true, &q, .from = from, .to = r->max_offset, .fn = note_key, .arg = out};
        if (q.address && from < r->max_offset && rmq_walk(c, &walk, err))
            return -1;
    }
    return 0;
}

/* ---- candidates ---- */

/* The keys of a compaction topic must stay in their queues, and lite topics would overtake their unread messages. */
static bool can_widen(const struct rmq_scale *s)
{
    size_t carriers = 0;
    for (const struct rmq_carrier *b = s->brokers; b < s->brokers + s->count; b++) {
        if (b->has_topic && str_eqz(topic_attribute_get(&b->config, STR_LIT("message.type")), "LITE"))
            return false;
        carriers += b->queues > 0;
    }
    return carriers > 1 && !s->compacted && !s->paused && !s->is_static;
}

static bool uses(const struct rmq_scale *s, const struct rmq_shards *all, struct str shard)
{
    for (const struct rmq_carrier *b = s->brokers; b < s->brokers + s->count; b++)
        if (b->queues && str_eq(rmq_shard_of(all, b->name)->name, shard))
            return true;
    return false;
}

static bool uses_all_others(const struct rmq_scale *s, const struct rmq_shards *all, struct str new_shard)
{
    for (const struct shard_entry *e = all->items; e < all->items + all->count; e++)
        if (e->state == SHARD_ACTIVE && !str_eq(e->name, new_shard) && !uses(s, all, e->name))
            return false;
    return uses(s, all, STR_LIT(FIRST_SHARD));
}

static int describe(struct rmq_client *c, const struct rmq_scale *s, struct shard_topic *out, struct err *err)
{
    *out = (struct shard_topic){s->topic, .is_ordered = s->ordered};
    out->carriers.items = need(arena_calloc(&c->arena, (s->count + 1) * sizeof *out->carriers.items));
    for (const struct rmq_carrier *b = s->brokers; b < s->brokers + s->count; b++)
        if (b->has_topic)
            out->carriers.items[out->carriers.count++] = (struct rmq_broker){b->address, b->name};
    return rmq_topic_stats(c, &out->carriers, s->topic, &out->stats, err);
}

/* Returns 1 for a topic that was deleted meanwhile. */
static int look(struct rmq_client *c, struct str topic, struct rmq_scale *out, struct err *err)
{
    if (rmq_scale_look(c, topic, out, err) == 0)
        return 0;
    return err->code == ERR_RESP(TOPIC_NOT_EXIST) ? 1 : -1;
}

static int by_bytes(const void *x, const void *y)
{
    const struct shard_topic *a = x, *b = y;
    const int order = i64_order(&b->stats.last_hour_bytes, &a->stats.last_hour_bytes);
    return order ? order : str_cmp(a->topic, b->topic);
}

/* Sorts the topics, and returns how many of the first ones have most of the bytes. */
static size_t count_busiest(struct shard_topic *all, size_t n)
{
    int64_t total = 0, taken = 0;
    size_t count = 0;
    qsort(all, n, sizeof *all, by_bytes);
    for (size_t i = 0; i < n; i++)
        total += max_i64(all[i].stats.last_hour_bytes, 0);
    for (; count < n && taken * 100 < total * BUSIEST_PERCENT; count++)
        taken += all[count].stats.last_hour_bytes;
    return count;
}

/* Copies what is needed later out of the responses, which are far larger. */
static void keep(struct arena *a, struct shard_topic *t)
{
    struct rmq_broker *carriers = need(arena_calloc(a, (t->carriers.count + 1) * sizeof *carriers));
    struct rmq_queue_range *queues = need(arena_calloc(a, (t->stats.count + 1) * sizeof *queues));
    for (size_t i = 0; i < t->carriers.count; i++)
        carriers[i] = (struct rmq_broker){need(arena_strz(a, str_from(t->carriers.items[i].address))),
                                          need_str(arena_str(a, t->carriers.items[i].name))};
    for (size_t i = 0; i < t->stats.count; i++) {
        queues[i] = t->stats.queues[i];
        queues[i].queue.topic = t->topic;
        queues[i].queue.broker_name = need_str(arena_str(a, queues[i].queue.broker_name));
    }
    t->carriers.items = carriers;
    t->stats.queues = queues;
}

static int find_candidates(struct shard_change *s, const struct rmq_shards *all, struct shard_topic **out,
                           size_t *count, struct err *err)
{
    struct rmq_client *c = &s->a->client;
    struct str *topics;
    size_t n, shards = 2; /* the first machines, and the new shard */
    for (const struct shard_entry *e = all->items; e < all->items + all->count; e++)
        shards += e->state == SHARD_ACTIVE && !str_eq(e->name, s->entry.name);
    if (rmq_scale_topics(c, &topics, &n, err))
        return -1;
    *out = need(arena_calloc(&c->arena, (n + 1) * sizeof **out));
    *count = 0;
    for (size_t i = 0; i < n; i++) {
        struct arena kept = rmq_scratch_begin(c);
        struct rmq_scale t;
        int rc = look(c, topics[i], &t, err);
        if (rc == 0 && can_widen(&t) && (shards > SHARDS_OF_NEW_TOPIC || uses_all_others(&t, all, s->entry.name)) &&
            (rc = describe(c, &t, &(*out)[*count], err)) == 0)
            keep(&kept, &(*out)[(*count)++]);
        rmq_scratch_end(c, &kept);
        if (rc < 0)
            return -1;
    }
    if (shards > SHARDS_OF_NEW_TOPIC)
        *count = count_busiest(*out, *count);
    return 0;
}

/* ---- adding a shard ---- */

static int with_shard(struct admin *a, const struct moves *m, struct rmq_scale *s, struct err *err)
{
    struct buf all = {0};
    buf_add_str(&all, m->brokers);
    for (const struct rmq_carrier *b = s->brokers; b < s->brokers + s->count; b++)
        if (b->queues)
            buf_printf(&all, ",%.*s", STR_ARG(b->name));
    int rc = can_widen(s) ? rmq_scale_to(s, need_text(&all), err) : 0;
    for (size_t i = 0; i < s->count; i++)
        s->brokers[i].out = false; /* a drain that is under way keeps its own course */
    buf_free(&all);
    return rc;
}

static bool has_shard(const struct shard_topic *t, struct str shard)
{
    for (size_t i = 0; i < t->carriers.count; i++)
        if (str_eq(shard_of_broker(t->carriers.items[i].name), shard))
            return true;
    return false;
}

static const char *some_of(struct rmq_client *c, const struct str *topics, size_t n)
{
    const struct str named = need_str(arena_join(&c->arena, ", ", topics, n < NAMED_MAX ? n : NAMED_MAX));
    if (n <= NAMED_MAX)
        return need(arena_strz(&c->arena, named));
    return need(arena_printf(&c->arena, "%.*s and %zu more", STR_ARG(named), n - NAMED_MAX));
}

int shard_take_topics(struct shard_change *s, const struct rmq_shards *all, struct err *err)
{
    struct admin *a = s->a;
    struct shard_topic *found;
    size_t n, moving = 0, keyed = 0;
    if (find_candidates(s, all, &found, &n, err))
        return -1;
    struct str *names = need(arena_calloc(&a->client.arena, (2 * n + 1) * sizeof *names)), *with_keys = names + n;
    for (size_t i = 0; i < n; i++) {
        bool is_risky = false;
        /* A move that has begun is finished, since its keys may have moved already. */
        if (!has_shard(&found[i], s->entry.name) && moves_keys(&a->client, &found[i], &is_risky, err))
            return -1;
        if (is_risky)
            with_keys[keyed++] = found[i].topic;
        if (!is_risky || args_has(&a->args, "accept-risks"))
            names[moving++] = found[i].topic;
    }
    if (keyed)
        output_progress(&a->out,
                        "recent messages of these topics have sharding keys, which more queues would move: %s. %s",
                        some_of(&a->client, with_keys, keyed),
                        args_has(&a->args, "accept-risks")
                            ? "New messages can overtake unread ones of their key"
                            : "These topics stay where they are; repeat the command with --accept-risks to move them");
    if (moving == 0)
        return output_progress(&a->out, "no topic moves to shard %.*s; new topics can use it", STR_ARG(s->entry.name));
    output_progress(&a->out, "shard %.*s gets a part of: %s", STR_ARG(s->entry.name),
                    some_of(&a->client, names, moving));
    if (args_has(&a->args, "dry-run"))
        return 0;
    return moves_make(a, &(struct moves){names, moving, s->brokers, with_shard, .is_parallel = true}, err);
}
