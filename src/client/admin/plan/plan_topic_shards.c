/*
 * Chooses the shards of a new topic. Each client connects to every broker of its topics, and an outage touches every topic
 * on the broker, so a topic uses at most SHARDS_OF_NEW_TOPIC shards unless its creator names more.
 */
#include "base/codec/crc.h"
#include "base/map.h"
#include "client/admin/broker.h"
#include "client/admin/plan/plan_topic_int.h"
#include "client/client_int.h"

#include <errno.h>
#include <stdlib.h>

/* A cluster without such broker names has no shards, and may have name servers that know nothing of them. */
static int read_shards(struct planner *r, struct err *err)
{
    bool may_have = false;
    for (size_t i = 0; i < r->masters.count; i++)
        may_have |= shard_of_broker(r->masters.items[i].name).len > 0;
    if (may_have && !r->knows_shards && rmq_shards(r->client, &r->shards, err))
        return -1;
    r->knows_shards = true;
    return 0;
}

static const struct shard_entry *shard_of(const struct plan *p, const struct plan_master *m)
{
    return rmq_shard_of(&p->planner->shards, m->broker.name);
}

/* ---- by their free space ---- */

struct shard_room {
    const struct shard_entry *shard;
    const char *master;
    int64_t free_bytes;
};

static int by_room(const void *x, const void *y)
{
    const struct shard_room *a = x, *b = y;
    return a->free_bytes != b->free_bytes ? i64_order(&b->free_bytes, &a->free_bytes) : str_order(a->shard, b->shard);
}

static bool is_among(const struct shard_room *all, size_t n, const struct shard_entry *shard)
{
    for (size_t i = 0; i < n; i++)
        if (all[i].shard == shard)
            return true;
    return false;
}

/* A user who may create topics need not be allowed to read a broker's state. The shards then have an order that depends on
 * the topic's name, so that such topics still spread. */
static int64_t room_of(struct plan *p, const struct shard_room *c)
{
    struct kv_table state;
    if (rmq_runtime_info(p->planner->client, c->master, &state, IGNORED) == 0)
        return kv_table_i64(&state, "commitLogDiskFreeBytes");
    const char *pair = arena_printf(PLAN_ARENA(p), "%s/%.*s", p->name, STR_ARG(c->shard->name));
    return -(int64_t)crc32_message(pair, pair ? strlen(pair) : 0);
}

static int keep_roomiest(struct plan *p, struct err *err)
{
    struct shard_room *all = arena_calloc(PLAN_ARENA(p), (p->planner->shards.count + 1) * sizeof *all);
    size_t n = 0;
    if (all == NULL)
        return rmq_no_memory(err);
    PLAN_TARGETS(m, p)
        if (!is_among(all, n, shard_of(p, m)))
            all[n++] = (struct shard_room){shard_of(p, m), m->broker.address};
    if (n <= SHARDS_OF_NEW_TOPIC)
        return 0;
    for (size_t i = 0; i < n; i++)
        all[i].free_bytes = room_of(p, &all[i]);
    qsort(all, n, sizeof *all, by_room);
    PLAN_TARGETS(m, p)
        m->is_target = is_among(all, SHARDS_OF_NEW_TOPIC, shard_of(p, m));
    return 0;
}

/* ---- by their names ---- */

static int check_named(struct plan *p, struct str name, struct err *err)
{
    PLAN_TARGETS(m, p)
        if (str_eq(shard_of(p, m)->name, name))
            return 0;
    return err_set(err, ENOENT,
                   "the cluster has no shard %.*s that takes new topics; crocket admin shardList lists the shards",
                   STR_ARG(name));
}

static int keep_named(struct plan *p, struct str names, struct err *err)
{
    for (struct str rest = names, name; str_item(&rest, ',', &name);)
        if (check_named(p, name, err))
            return -1;
    PLAN_TARGETS(m, p)
        m->is_target = str_has_item(names, ',', shard_of(p, m)->name);
    return 0;
}

/* It would refuse the topic's messages, and its server may stop at any time. */
static bool is_drained(struct plan *p, const struct plan_master *m)
{
    return p->planner->masters.count > 1 &&
           str_eqz(planner_config(p->planner, (size_t)(m - p->masters), RMQ_CLOSED_KEY), RMQ_CLOSED_VALUE);
}

/* ---- for the planner ---- */

int topic_plan_choose_shards(struct plan *p, struct err *err)
{
    if (p->planner->is_literal || p->holders)
        return 0;
    if (read_shards(p->planner, err))
        return -1;
    PLAN_TARGETS(m, p)
        m->is_target = shard_of(p, m)->state == SHARD_ACTIVE && !is_drained(p, m);
    /* The keys of a compaction topic cannot move, so it would keep any other shard in the cluster for good. */
    if (str_eqz(SETTING(&p->wanted, "cleanup.policy"), "COMPACTION") && p->planner->shards.count) {
        if (p->shards.len && !str_eqz(p->shards, FIRST_SHARD))
            return err_set(err, EINVAL, "a compaction topic stays on the first machines: leave out --shards");
        return keep_named(p, STR_LIT(FIRST_SHARD), err);
    }
    if (p->shards.len == 0)
        return keep_roomiest(p, err);
    return str_eqz(p->shards, "all") ? 0 : keep_named(p, p->shards, err);
}

static bool has_master(const struct plan *p, struct str shard)
{
    PLAN_EACH(m, p)
        if (str_eq(shard_of(p, m)->name, shard))
            return true;
    return false;
}

static bool has_topic(const struct plan *p, struct str shard)
{
    PLAN_EACH(m, p)
        if (m->has && str_eq(shard_of(p, m)->name, shard))
            return true;
    return false;
}

int plan_check_shards(struct plan *p, struct err *err)
{
    const bool is_all = str_eqz(p->shards, "all");
    if (p->shards.len == 0)
        return 0;
    if (read_shards(p->planner, err))
        return -1;
    for (struct str rest = p->shards, name; !is_all && str_item(&rest, ',', &name);)
        if (!has_master(p, name))
            return err_set(err, ENOENT, "the cluster has no shard %.*s; crocket admin shardList lists the shards",
                           STR_ARG(name));
    PLAN_EACH(m, p) {
        const struct shard_entry *shard = shard_of(p, m);
        const bool has = has_topic(p, shard->name);
        if (is_all ? !has && shard->state == SHARD_ACTIVE : has != str_has_item(p->shards, ',', shard->name))
            return err_set(err, EEXIST, "topic %s exists, and is %son shard %.*s. To move it: crocket admin scale %s",
                           p->name, has ? "" : "not ", STR_ARG(shard->name), p->name);
    }
    return 0;
}

size_t plan_topic_masters(struct plan *p)
{
    struct map used = {0};
    size_t count = 0;
    if (read_shards(p->planner, IGNORED))
        return p->planner->masters.count;
    PLAN_EACH(m, p)
        if (m->has)
            (void)map_put(&used, shard_of(p, m)->name, m, NULL);
    PLAN_EACH(m, p)
        count += map_get(&used, shard_of(p, m)->name) != NULL;
    map_free(&used, NULL);
    return count;
}
