/* The checks of name servers by "crocket doctor". Brokers register with all of them, so all must have the same
 * brokers. */
#include "client/admin/doctor/doctor_int.h"
#include "client/admin/namesrv.h"
#include "client/readiness.h"
#include "client/route.h"
#include "client/shared_settings.h"
#include "message/topic_names.h"

/* The member `own` of the look at a name server. */
struct namesrv_facts {
    struct topic_route of_all; /* of a topic that every broker has and that is always writable */
    struct str settings_trouble, ignored_lines;
    struct readiness_report machine; /* HEALTH_UNKNOWN if it does not say */
};

/* Returns the cluster as the name server with the most brokers knows it; NULL if none has answered yet. */
static const struct cluster_info *fullest_answer(const struct doctor *d)
{
    const struct cluster_info *best = NULL;
    for (const struct look *l = d->namesrvs.items; l < d->namesrvs.items + d->namesrvs.count; l++)
        if (atomic_load(&l->done) && l->err.code == 0 &&
            (best == NULL || cluster_info_count(&l->cluster) > cluster_info_count(best)))
            best = &l->cluster;
    return best;
}

static void ask_facts(struct look *l, struct namesrv_facts *f)
{
    struct err ignored; /* Java's name servers do not support the request for dead brokers */
    if (rmq_readiness(&l->client, l->address, &f->machine, &ignored) == 0 &&
        f->machine.machine.report.verdict == HEALTH_DISK_HANGS)
        return; /* the other requests would wait for its worker */
    if (rmq_gone_brokers(&l->client, l->address, &l->gone, &ignored))
        l->gone.count = 0;
    if (rmq_route(&l->client, STR_LIT(SELF_TEST_TOPIC), &f->of_all, IGNORED))
        f->of_all.queue_count = 0;
    f->settings_trouble = rmq_settings_trouble(&l->client, l->address, &f->ignored_lines);
}

static void look_at_namesrv_and_gone(struct look *l)
{
    look_at_namesrv(l);
    l->own = l->err.code ? NULL : arena_calloc(&l->client.arena, sizeof(struct namesrv_facts));
    if (l->own)
        ask_facts(l, l->own);
}

const struct health_report *doctor_machine_health(const struct look *namesrv)
{
    const struct namesrv_facts *f = namesrv->own;
    return f ? &f->machine.machine.report : NULL;
}

const char *doctor_wiped_at(const struct doctor *d, struct str broker_name)
{
    for (size_t i = 0; i < d->namesrvs.count; i++) {
        const struct namesrv_facts *f = d->namesrvs.items[i].own;
        const struct topic_route *r = f ? &f->of_all : NULL;
        for (size_t k = 0; r && k < r->queue_count; k++)
            if (str_eq(r->queues[k].broker_name, broker_name) &&
                (r->queues[k].perm & (TOPIC_PERM_READ | TOPIC_PERM_WRITE)) == TOPIC_PERM_READ)
                return d->namesrvs.items[i].address;
    }
    return NULL;
}

void doctor_asks_namesrvs(struct doctor *d)
{
    struct str rest = str_from(d->client.namesrv);
    for (const char *address; (address = rmq_next_namesrv(&d->client, &rest));)
        d->no_memory |= looks_add(&d->namesrvs, str_from(address)) == NULL;
    looks_begin(&d->namesrvs, &d->client, look_at_namesrv_and_gone, DOCTOR_ANSWER_MS);
    looks_settle(&d->namesrvs);
    if ((d->info = fullest_answer(d)))
        return;
    looks_end(&d->namesrvs);
    d->info = fullest_answer(d);
}

static bool lists(struct str addresses, const char *wanted)
{
    struct str one;
    while (str_item(&addresses, ';', &one))
        if (str_eqz(one, wanted))
            return true;
    return false;
}

/* Returns whether the name server has a broker at this address; a new master has another id. */
static bool knows(const struct look *namesrv, const struct look *broker)
{
    const struct broker_data *group = cluster_info_broker(&namesrv->cluster, broker->name);
    for (size_t i = 0; group && i < group->addr_count; i++)
        if (str_eqz(group->addrs[i].addr, broker->address))
            return true;
    return false;
}

/* Returns a broker that the name server does not know, though the broker's configuration names it; NULL if there is
 * none. */
static const struct look *unregistered(const struct doctor *d, const struct look *namesrv)
{
    for (const struct look *b = d->brokers.items; b < d->brokers.items + d->brokers.count; b++) {
        if (b->err.code == 0 && !knows(namesrv, b) &&
            lists(rmq_config_value(b->config, "namesrvAddr"), namesrv->address))
            return b;
    }
    return NULL;
}

static void check_count(struct doctor *d, const struct look *namesrv, size_t most)
{
    size_t n = cluster_info_count(&namesrv->cluster);
    const struct look *broker = n < most ? unregistered(d, namesrv) : NULL;
    if (broker)
        doctor_finds(d, TROUBLE_NAMESRV_UNREACHED, OF(namesrv->address), OF(broker->name), OF(broker->address));
    else if (n < most)
        doctor_finds(d, TROUBLE_NAMESRVS_DIFFER, OF(namesrv->address), OF(n), OF(most));
}

/* Returns whether brokers have just ended or started: name servers do not notice that at the same moment. */
static bool brokers_move(const struct doctor *d)
{
    if (d->sick_disks) /* its brokers may be unable to register, and its name server to take registrations */
        return true;
    for (size_t i = 0; i < d->namesrvs.count; i++)
        if (d->namesrvs.items[i].gone.restarting_count)
            return true;
    for (size_t i = 0; i < d->brokers.count; i++)
        if (d->brokers.items[i].err.code == 0 && d->brokers.items[i].up_ms < DOCTOR_START_MS)
            return true;
    return false;
}

void doctor_checks_namesrvs(struct doctor *d)
{
    bool may_differ = brokers_move(d);
    size_t most = d->info ? cluster_info_count(d->info) : 0;
    for (size_t i = 0; i < d->namesrvs.count; i++) {
        const struct look *l = &d->namesrvs.items[i];
        d->namesrv_is_here |= doctor_is_here(l->address);
        const struct namesrv_facts *f = l->own;
        bool is_sick = doctor_disk_is_sick(d, str_from(l->address));
        if (f && f->settings_trouble.len && !is_sick)
            doctor_finds(d, TROUBLE_SETTINGS_BEHIND, OF(l->address), OF(f->settings_trouble));
        if (f)
            doctor_finds_ignored(d, STR_LIT("the name server"), l->address, f->ignored_lines);
        if (l->err.code) {
            if (!doctor_restarts(d, str_from(l->address)) &&
                !doctor_finds_silent(d, l, arena_printf(d->arena, "the name server %s", l->address)))
                doctor_finds(d, TROUBLE_NAMESRV_SILENT, OF(l->address), OF(l->err.text));
        } else if (!may_differ) {
            check_count(d, l, most);
        }
    }
}
