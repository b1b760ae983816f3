/*
 * The check by "crocket doctor" for brokers that ended without unregistering. Routes no longer contain them, so a
 * cluster that lost a broker with its messages would look healthy. A broker that any name server still lists is not
 * gone. Replica groups are left to the controllers, which know the missing replicas.
 */
#include "client/admin/doctor/doctor_int.h"
#include "client/route.h"

/* Returns whether any broker with the same broker name is running. *back: the broker itself is back, or another one has
 * its id. */
static bool has_group(const struct doctor *d, const struct gone_broker *g, bool *back)
{
    bool found = false;
    *back = false;
    for (size_t i = 0; i < d->namesrvs.count; i++) {
        const struct cluster_info *info = &d->namesrvs.items[i].cluster;
        const struct broker_data *b = cluster_info_broker(info, g->broker_name);
        found |= b != NULL;
        *back |= b && !str_is_null(broker_data_addr(b, g->id));
        for (size_t k = 0; b && k < b->addr_count; k++)
            *back |= str_eq(b->addrs[k].addr, g->addr);
    }
    return found;
}

static bool was_told(const struct doctor *d, const struct gone_broker *g)
{
    int64_t needed, in_sync;
    for (size_t i = 0; i < d->copies_count; i++)
        if (str_eq(d->copies[i].broker_name, g->broker_name))
            return true;
    for (size_t i = 0; i < d->brokers.count; i++)
        if (str_eq(d->brokers.items[i].name, g->broker_name) &&
            look_lacks_copies(&d->brokers.items[i], &needed, &in_sync))
            return true;
    return false;
}

/* Returns whether this name server was the last one to lose the broker. Only that one's record is reported, so that the
 * broker appears once. */
static bool is_latest(const struct doctor *d, size_t namesrv, const struct gone_broker *g)
{
    for (size_t i = 0; i < d->namesrvs.count; i++)
        for (size_t k = 0; i != namesrv && k < d->namesrvs.items[i].gone.count; k++) {
            const struct gone_broker *other = &d->namesrvs.items[i].gone.items[k];
            bool same = str_eq(other->addr, g->addr) && str_eq(other->broker_name, g->broker_name);
            if (same && (other->for_ms < g->for_ms || (other->for_ms == g->for_ms && i < namesrv)))
                return false;
        }
    return true;
}

bool doctor_is_closed(const struct doctor *d, struct str address)
{
    for (size_t i = 0; i < d->namesrvs.count; i++)
        for (size_t k = 0; k < d->namesrvs.items[i].gone.count; k++)
            if (d->namesrvs.items[i].gone.items[k].trouble.len &&
                str_eq(d->namesrvs.items[i].gone.items[k].addr, address))
                return true;
    return false;
}

bool doctor_restarts(const struct doctor *d, struct str address)
{
    for (size_t i = 0; i < d->namesrvs.count; i++)
        for (size_t k = 0; k < d->namesrvs.items[i].gone.restarting_count; k++)
            if (str_eq(address_host(d->namesrvs.items[i].gone.restarting[k].addr), address_host(address)))
                return true;
    return false;
}

static bool was_found(const struct doctor *d, enum trouble_id trouble, struct str name)
{
    for (size_t i = 0; i < d->found.count; i++)
        if (d->found.items[i].trouble == trouble && str_eq(d->found.items[i].words[0], name))
            return true;
    return false;
}

/* Reports a broker that runs, but cannot open its ports. If the controllers do not know it, they know no broker of its
 * group. */
static void tell_closed(struct doctor *d, const struct gone_broker *g)
{
    if (str_find(g->trouble, STR_LIT(UNKNOWN_BROKER_TEXT)) < 0)
        doctor_finds(d, TROUBLE_BROKER_CLOSED, OF(g->broker_name), OF(g->addr), OF(g->trouble));
    else if (!was_found(d, TROUBLE_GROUP_UNKNOWN, g->broker_name))
        doctor_finds(d, TROUBLE_GROUP_UNKNOWN, OF(g->broker_name));
}

/* One finding stands for all brokers of a shard that is down. */
static void check_shards(struct doctor *d)
{
    const struct rmq_shards *all = &d->shards;
    for (size_t i = 0; i < all->count; i++)
        if (shard_is_admitted(&all->items[i]) && !rmq_shard_runs(&all->items[i], d->info))
            doctor_finds(d, TROUBLE_SHARD_DOWN, OF(all->items[i].name));
}

static bool is_down_with_shard(const struct doctor *d, const struct gone_broker *g)
{
    return was_found(d, TROUBLE_SHARD_DOWN, shard_of_broker(g->broker_name));
}

static bool check_gone(struct doctor *d, const struct gone_broker *g)
{
    char age[DOCTOR_AGE];
    bool back, has_others = has_group(d, g, &back);
    if (!back && g->trouble.len) {
        tell_closed(d, g);
        return true;
    }
    if (back || was_told(d, g) || is_down_with_shard(d, g))
        return false;
    doctor_finds(d, has_others ? TROUBLE_BROKER_GONE : TROUBLE_LAST_BROKER_GONE, OF(g->broker_name), OF(g->addr),
                 OF(doctor_age(age, g->for_ms)));
    return true;
}

static void check_stopped(struct doctor *d, const struct gone_broker *g)
{
    char age[DOCTOR_AGE];
    bool back;
    if (g->for_ms < GONE_RESTART_MS || has_group(d, g, &back) || is_down_with_shard(d, g))
        return;
    if (!was_found(d, TROUBLE_LAST_BROKER_GONE, g->broker_name) &&
        !was_found(d, TROUBLE_BROKER_STOPPED, g->broker_name))
        doctor_finds(d, TROUBLE_BROKER_STOPPED, OF(g->broker_name), OF(doctor_age(age, g->for_ms)));
}

/* A restart must raise no alarm, but nobody should read "healthy" meanwhile. */
static void note_restarting(struct doctor *d, const struct gone_broker *g)
{
    const struct look *broker = doctor_look_at(&d->brokers, g->addr);
    const struct str host = address_host(g->addr), others = d->found.stopped;
    if ((broker && broker->err.code == 0) || str_has_item(others, ',', host))
        return;
    d->found.stopped =
        others.len ? arena_join(d->arena, ", ", (struct str[]){others, host}, 2) : arena_str(d->arena, host);
    d->no_memory |= str_is_null(d->found.stopped);
}

void doctor_checks_gone(struct doctor *d)
{
    bool told = false;
    check_shards(d);
    for (size_t i = 0; i < d->namesrvs.count; i++) {
        const struct gone_brokers *gone = &d->namesrvs.items[i].gone;
        for (size_t k = 0; k < gone->count; k++)
            if (is_latest(d, i, &gone->items[k]))
                told |= check_gone(d, &gone->items[k]);
        for (size_t k = 0; k < gone->restarting_count; k++)
            note_restarting(d, &gone->restarting[k]);
    }
    for (size_t i = 0; d->info->broker_count && i < d->namesrvs.count; i++)
        for (size_t k = 0; k < d->namesrvs.items[i].gone.stopped_count; k++)
            check_stopped(d, &d->namesrvs.items[i].gone.stopped[k]);
    if (d->info->broker_count == 0 && !told)
        doctor_reports(d, TROUBLE_NO_BROKERS, NULL, 0);
}
