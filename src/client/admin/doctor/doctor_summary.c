/*
 * Sums up the findings of "crocket doctor" for each machine that is down. A machine is down if it has a controller, none of
 * its servers responds, and the other controllers do not hear its replicas either. Most controllers have to respond,
 * since otherwise the asker may be the one that is cut off. If the remaining machine says itself that it has lost the
 * majority, that one finding sums up the others.
 */
#include "client/admin/doctor/doctor_int.h"
#include "client/route.h"

/* What follows from a machine that is down. */
static const struct {
    enum trouble_id trouble;
    int names_it; /* the value that has its host; -1: it concerns the whole cluster */
} consequences[] = {
    {TROUBLE_NAMESRV_SILENT, 0},     {TROUBLE_CONTROLLER_SILENT, 0}, {TROUBLE_REPLICAS_GONE, 0},
    {TROUBLE_SERVER_HANGS, 1},       {TROUBLE_MACHINE_AWAY, 1},      {TROUBLE_MASTER_SILENT, 1},
    {TROUBLE_SLAVE_SILENT, 1},       {TROUBLE_BROKER_GONE, 1},       {TROUBLE_NO_REDUNDANCY, 0},
    {TROUBLE_NO_MASTER_ELECTED, -1}, {TROUBLE_NO_LEADER, -1},        {TROUBLE_COPIES_MISSING, -1},
    {TROUBLE_MASTER_UNREACHED, -1},  {TROUBLE_CONTROLLERS_AWAY, -1}, {TROUBLE_REPLICAS_JOINING, -1},
    {TROUBLE_SHARD_NO_LEADER, -1},
};

static bool is_on(const char *address, struct str host)
{
    return str_eq(address_host(str_from(address)), host);
}

static bool is_reached(const struct looks *all, struct str host)
{
    for (const struct look *l = all->items; l < all->items + all->count; l++)
        if (is_on(l->address, host) && (l->err.code == 0 || !rmq_is_unreached(&l->err)))
            return true;
    return false;
}

static bool is_down(const struct doctor *d, struct str controller)
{
    const struct str host = address_host(controller);
    size_t responding = 0;
    if (is_reached(&d->namesrvs, host) || is_reached(&d->brokers, host) || is_reached(&d->controllers, host) ||
        doctor_restarts(d, controller))
        return false;
    for (size_t i = 0; i < d->copies_count; i++)
        for (const struct rmq_copy *r = d->copies[i].items; r < d->copies[i].items + d->copies[i].count; r++)
            if (r->alive && r->in_sync && str_eq(address_host(r->address), host))
                return false;
    for (size_t i = 0; i < d->controllers.count; i++)
        responding += d->controllers.items[i].err.code == 0;
    return responding * 2 > d->controllers.count;
}

/* Returns whether a word of the text is the host, or an address on it. */
static bool names(struct str text, struct str host)
{
    for (struct str word; str_item(&text, ' ', &word);)
        if (str_starts(word, host) && (word.len == host.len || word.ptr[host.len] == ':' || word.ptr[host.len] == ','))
            return true;
    return false;
}

static bool follows_from(const struct finding *f, struct str host)
{
    for (size_t i = 0; i < sizeof consequences / sizeof consequences[0]; i++)
        if (consequences[i].trouble == f->trouble)
            return consequences[i].names_it < 0 || names(f->words[consequences[i].names_it], host);
    return false;
}

/* Returns TROUBLES if the findings leave open whether the cluster accepts messages. */
static enum trouble_id meaning(const struct doctor *d)
{
    enum trouble_id found = TROUBLE_MACHINE_DOWN_SPARE;
    bool may_refuse = false;
    for (const struct look *l = d->brokers.items; l < d->brokers.items + d->brokers.count; l++)
        if (l->id == ROUTE_MASTER_ID && l->err.code) /* the failover has not happened yet */
            return TROUBLE_MACHINE_DOWN_ERRORS;
    for (const struct finding *f = d->found.items; f < d->found.items + d->found.count; f++) {
        if (trouble_info[f->trouble].kind == FINDING_FAILURE)
            return TROUBLE_MACHINE_DOWN_ERRORS;
        if (f->trouble == TROUBLE_NO_REDUNDANCY || f->trouble == TROUBLE_NO_LEADER ||
            f->trouble == TROUBLE_SHARD_NO_LEADER)
            found = TROUBLE_MACHINE_DOWN;
        may_refuse |= f->trouble == TROUBLE_ONLY_DELIVERS || f->trouble == TROUBLE_WRITES_WIPED ||
                      f->trouble == TROUBLE_REPLICAS_JOINING;
    }
    return may_refuse ? TROUBLES : found;
}

static void sum_up(struct doctor *d, enum trouble_id trouble, struct str host)
{
    struct findings *all = &d->found;
    struct finding summary = doctor_finding(d, trouble, JW_LIST(OF(host)));
    bool has_any = false;
    summary.machine = summary.words[0];
    for (struct finding *f = all->items; f < all->items + all->count; f++)
        if (str_is_null(f->machine) && follows_from(f, host)) {
            f->machine = summary.machine;
            has_any = true;
        }
    if (has_any)
        all->machines[all->machine_count++] = summary;
}

/* The advice for single servers, such as to forget them, would be wrong while the majority is missing. */
static void sum_up_majority(struct doctor *d, struct finding *lost)
{
    struct findings *all = &d->found;
    struct str hosts = STR_NULL;
    for (const struct look *l = d->controllers.items; l < d->controllers.items + d->controllers.count; l++) {
        const struct str host = address_host(str_from(l->address));
        if (l->err.code)
            hosts = hosts.len ? arena_join(d->arena, ",", (struct str[]){hosts, host}, 2) : arena_str(d->arena, host);
    }
    if (hosts.len == 0)
        return;
    for (struct finding *f = all->items; f < all->items + all->count; f++) {
        bool follows = f == lost || f->trouble == TROUBLE_SETTINGS_BEHIND;
        for (struct str rest = hosts, host; str_item(&rest, ',', &host);)
            follows |= follows_from(f, host);
        if (follows)
            f->machine = hosts;
    }
    all->machines[all->machine_count++] = *lost;
}

void doctor_sums_up(struct doctor *d)
{
    const enum trouble_id trouble = meaning(d);
    d->found.machines = arena_calloc(d->arena, (d->controllers.count + 1) * sizeof *d->found.machines);
    d->no_memory |= d->found.machines == NULL;
    for (size_t i = 0; !d->no_memory && i < d->found.count; i++)
        if (d->found.items[i].trouble == TROUBLE_MAJORITY_AWAY) {
            sum_up_majority(d, &d->found.items[i]);
            return;
        }
    for (size_t i = 0; trouble != TROUBLES && !d->no_memory && i < d->controllers.count; i++)
        if (is_down(d, str_from(d->controllers.items[i].address)))
            sum_up(d, trouble, address_host(str_from(d->controllers.items[i].address)));
}
