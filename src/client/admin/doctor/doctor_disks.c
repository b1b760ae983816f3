/*
 * The check by "crocket doctor" for disks to which brokers cannot write (model/health.h). A broker whose disk hangs may not
 * respond, so the verdict is also taken from the controllers and from the name server in its process. The brokers of a
 * machine share a disk, and are one finding. It comes first, as it explains much else.
 */
#include "client/admin/doctor/doctor_int.h"
#include "client/route.h"

enum {
    SLOW_MS = 200,   /* from which a disk is called slow ... */
    TIMES_SLOWER = 8 /* ... if it needs this many times longer than all others */
};

struct sick_disk {
    struct sick_disk *next;
    struct str host;
    enum health verdict; /* the worst of the machine's brokers */
    const char *folders;
};

static const enum trouble_id troubles[HEALTHS] = {
    [HEALTH_TABLES_UNSAVED] = TROUBLE_TABLES_UNSAVED,
    [HEALTH_DISK_FULL] = TROUBLE_DISK_FULL,
    [HEALTH_DISK_UNWRITABLE] = TROUBLE_DISK_UNWRITABLE,
    [HEALTH_DISK_HANGS] = TROUBLE_DISK_HANGS,
};

static struct str host_of(const struct look *l)
{
    return address_host(str_from(l->address));
}

static struct sick_disk *disk_at(const struct doctor *d, struct str host)
{
    struct sick_disk *disk = d->sick_disks;
    while (disk && !str_eq(disk->host, host))
        disk = disk->next;
    return disk;
}

bool doctor_disk_is_sick(const struct doctor *d, struct str address)
{
    return disk_at(d, address_host(address)) != NULL;
}

bool doctor_disk_hangs(const struct doctor *d, struct str address)
{
    const struct sick_disk *disk = disk_at(d, address_host(address));
    return disk && disk->verdict == HEALTH_DISK_HANGS;
}

/* Returns the list "a, b" with the item in it. */
static const char *with_item(struct doctor *d, const char *list, struct str item)
{
    if (item.len == 0 || str_has_item(str_from(list), ',', item))
        return list;
    const char *longer = arena_printf(&d->client.arena, "%s%s%.*s", list, *list ? ", " : "", STR_ARG(item));
    d->no_memory |= longer == NULL;
    return longer ? longer : list;
}

/* The brokers of --peers have folders with their names in one data directory, which then stands for all. */
static struct str data_directory(struct doctor *d, struct str folder, struct str group)
{
    const char *own = arena_printf(&d->client.arena, "/%.*s/", STR_ARG(group));
    ptrdiff_t at = own && folder.len ? str_find(folder, str_from(own)) : -1;
    return at > 0 ? str_make(folder.ptr, (size_t)at) : folder;
}

/* ---- collecting the verdicts ---- */

static void note(struct doctor *d, struct str host, enum health verdict, struct str folder)
{
    struct sick_disk **at = &d->sick_disks;
    if (health_can_write(verdict))
        return;
    while (*at && !str_eq((*at)->host, host))
        at = &(*at)->next;
    if (*at == NULL && (*at = arena_alloc(&d->client.arena, sizeof **at)))
        **at = (struct sick_disk){.host = host, .folders = ""};
    d->no_memory |= *at == NULL;
    if (*at == NULL)
        return;
    if (verdict > (*at)->verdict)
        (*at)->verdict = verdict;
    (*at)->folders = with_item(d, (*at)->folders, folder);
}

static struct str folder_of(struct doctor *d, const struct look *broker)
{
    struct str folder = kv_table_get(&broker->state, STR_LIT("healthDisk"));
    if (folder.len == 0)
        folder = rmq_config_value(broker->config, "storePathCommitLog");
    if (folder.len == 0)
        folder = rmq_config_value(broker->config, "storePathRootDir");
    return data_directory(d, folder, broker->name);
}

/* Java's brokers and older releases have no verdict, and ours measure their disks only every few seconds. */
static void note_broker(struct doctor *d, const struct look *l)
{
    double percent;
    note(d, host_of(l), health_by_name(kv_table_get(&l->state, STR_LIT("health"))), folder_of(d, l));
    if (look_disk(l, &percent) == LOOK_DISK_REFUSES)
        note(d, host_of(l), HEALTH_DISK_FULL, folder_of(d, l));
}

static bool has_broker_on(const struct doctor *d, struct str host)
{
    for (size_t i = 0; i < d->brokers.count; i++)
        if (str_eq(host_of(&d->brokers.items[i]), host))
            return true;
    return false;
}

/* The operator may name the name server otherwise than its brokers name their machine. Then its verdict counts only if
 * nobody else has one. */
static void note_namesrvs(struct doctor *d)
{
    bool is_only_source = d->sick_disks == NULL;
    for (size_t i = 0; i < d->namesrvs.count; i++) {
        const struct look *l = &d->namesrvs.items[i];
        const struct health_report *report = doctor_machine_health(l);
        if (report && (is_only_source || has_broker_on(d, host_of(l))))
            note(d, host_of(l), report->verdict, disk_at(d, host_of(l)) ? STR_NULL : str_from(report->disk));
    }
}

static void collect(struct doctor *d)
{
    for (size_t i = 0; i < d->copies_count; i++)
        for (size_t k = 0; k < d->copies[i].count; k++) {
            const struct rmq_copy *r = &d->copies[i].items[k];
            note(d, address_host(r->address), r->health, data_directory(d, r->disk, r->broker_name));
        }
    for (size_t i = 0; i < d->brokers.count; i++)
        if (d->brokers.items[i].err.code == 0)
            note_broker(d, &d->brokers.items[i]);
    note_namesrvs(d);
}

/* ---- findings ---- */

/* A master that hangs cannot unregister, so the controllers know better than the name servers. */
static bool is_master(const struct doctor *d, const struct look *broker)
{
    for (size_t i = 0; i < d->copies_count; i++)
        if (str_eq(d->copies[i].broker_name, broker->name))
            return str_eqz(d->copies[i].master_address, broker->address);
    return broker->id == 0;
}

static void tell_disk(struct doctor *d, const struct sick_disk *disk)
{
    const struct look *master = NULL;
    const char *groups = "", *folders = *disk->folders ? disk->folders : "storePathRootDir";
    double percent = 0;
    for (const struct look *l = d->brokers.items; l < d->brokers.items + d->brokers.count; l++)
        if (str_eq(host_of(l), disk->host) && is_master(d, l)) {
            groups = with_item(d, groups, l->name);
            master = master ? master : l;
        }
    if (master && disk->verdict == HEALTH_DISK_FULL && look_disk(master, &percent) == LOOK_DISK_REFUSES) {
        doctor_finds(d, TROUBLE_DISK_REFUSES, OF(groups), OF(master->address), OF((int64_t)(percent + 0.5)),
                     OF(folders));
        return;
    }
    doctor_finds(d, troubles[disk->verdict], OF(disk->host), OF(folders));
    if (master && disk->verdict != HEALTH_TABLES_UNSAVED)
        doctor_finds(d, TROUBLE_MESSAGES_REFUSED, OF(groups), OF(master->address), OF(health_text(disk->verdict)));
}

static bool is_called_slow(const struct doctor *d, struct str host)
{
    for (size_t i = 0; i < d->copies_count; i++)
        for (size_t k = 0; k < d->copies[i].count; k++)
            if (!str_is_null(d->copies[i].items[k].slow) && str_eq(address_host(d->copies[i].items[k].address), host))
                return true;
    return false;
}

static int64_t wait_ms(const struct look *broker)
{
    return broker->err.code ? 0 : kv_table_i64(&broker->state, "diskWaitMillis");
}

/* With asynchronous flush no send waits for a slow disk, so the controllers leave it alone. Only brokers under controllers
 * sync while they are idle, so only they can be compared. A single long sync is no evidence: two brokers have to agree. */
static void check_slow(struct doctor *d)
{
    const struct look *slowest = d->brokers.items, *end = d->brokers.items + d->brokers.count;
    int64_t others_ms = -1, second_ms = 0;
    for (const struct look *l = d->brokers.items; l < end; l++)
        slowest = wait_ms(l) > wait_ms(slowest) ? l : slowest;
    for (const struct look *l = d->brokers.items; l < end; l++) {
        int64_t *most = str_eq(host_of(l), host_of(slowest)) ? &second_ms : &others_ms;
        if (l != slowest && l->err.code == 0 && wait_ms(l) > *most)
            *most = wait_ms(l);
    }
    if (others_ms < 0 || second_ms < SLOW_MS || second_ms < TIMES_SLOWER * others_ms)
        return;
    if (disk_at(d, host_of(slowest)) == NULL && !is_called_slow(d, host_of(slowest)))
        doctor_finds(d, TROUBLE_DISK_SYNCS_SLOWLY, OF(host_of(slowest)), OF(folder_of(d, slowest)),
                     OF(wait_ms(slowest)));
}

void doctor_checks_disks(struct doctor *d)
{
    collect(d);
    for (const struct sick_disk *disk = d->sick_disks; disk; disk = disk->next)
        tell_disk(d, disk);
    if (d->copies_count && d->brokers.count)
        check_slow(d);
}
