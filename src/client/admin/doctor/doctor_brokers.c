/* The checks of brokers by "crocket doctor". */
#include "client/admin/doctor/doctor_int.h"
#include "client/admin/versions.h"
#include "client/route.h"
#include <assert.h>

enum {
    WRITE = 2,                 /* bit of brokerPermission: the broker accepts messages */
    QUEUES_BEHIND = 268435456, /* bytes of the log without queue entries, as in the alert RocketMQQueuesBehindLog */
};

void doctor_asks_brokers(struct doctor *d)
{
    d->no_memory |= !looks_add_brokers(&d->brokers, d->info, NULL);
    looks_begin(&d->brokers, &d->client, look_at_broker_health, DOCTOR_ANSWER_MS);
    looks_settle(&d->brokers);
}

static void check_disk(struct doctor *d, const struct look *l)
{
    static const enum trouble_id troubles[] = {
        [LOOK_DISK_EXPIRED] = TROUBLE_DISK_DELETES_EXPIRED,
        [LOOK_DISK_OLDEST] = TROUBLE_DISK_DELETES_EARLY,
    };
    double percent, behind = kv_table_double(&l->state, "dispatchBehindBytes");
    enum look_disk disk = look_disk(l, &percent);
    if (doctor_disk_is_sick(d, str_from(l->address)))
        return;
    assert(disk != LOOK_DISK_REFUSES || d->no_memory);
    if (disk == LOOK_DISK_EXPIRED || disk == LOOK_DISK_OLDEST)
        doctor_finds(d, troubles[disk], OF(l->name), OF(l->address), OF((int64_t)(percent + 0.5)));
    if (behind > QUEUES_BEHIND && str_is_null(kv_table_get(&l->state, STR_LIT("consumeQueueRebuild"))))
        doctor_finds(d, TROUBLE_QUEUES_BEHIND, OF(l->name), OF(l->address), OF((int64_t)(behind / 1e6)));
}

static void check_tier(struct doctor *d, const struct look *l)
{
    struct str why = kv_table_get(&l->state, STR_LIT("tieredStoreProblem"));
    double left = kv_table_double(&l->state, "tieredStoreLeftBytes");
    if (left > 0)
        doctor_finds(d, TROUBLE_TIER_OFF, OF((int64_t)(left / 1e6 + 1)), OF(l->name), OF(l->address));
    if (why.len)
        doctor_finds(d, TROUBLE_TIER_FAILS, OF(l->name), OF(l->address), OF(why));
}

/* Returns whether the group has a master that answers the doctor. */
static bool has_master(const struct doctor *d, struct str name)
{
    for (size_t i = 0; i < d->brokers.count; i++)
        if (d->brokers.items[i].id == 0 && d->brokers.items[i].err.code == 0 && str_eq(d->brokers.items[i].name, name))
            return true;
    return false;
}

static bool has_leader(const struct doctor *d)
{
    for (size_t i = 0; i < d->controllers.count; i++)
        if (d->controllers.items[i].err.code == 0 && !str_blank(d->controllers.items[i].controllers.leader_address))
            return true;
    return false;
}

/* Returns whether the broker, or the master that it replicates from, cannot write. */
static bool suffers_from_disk(const struct doctor *d, const struct look *l)
{
    const struct broker_data *group = cluster_info_broker(d->info, l->name);
    struct str master = group ? broker_data_master(group) : STR_NULL;
    return doctor_disk_is_sick(d, str_from(l->address)) || (master.len && doctor_disk_hangs(d, master));
}

/* Returns whether another finding is the cause of what the broker reports. */
static bool is_told(const struct doctor *d, const struct look *l, enum trouble_id trouble)
{
    int64_t needed, in_sync;
    switch (trouble) {
    case TROUBLE_CONTROLLERS_AWAY:
        return !has_leader(d) || doctor_disk_hangs(d, str_from(l->address));
    case TROUBLE_DISK_SLOW:
    case TROUBLE_COPIES_SLOW:
    case TROUBLE_BROKER_SLOW:
        return true; /* by the controllers, with what is usual */
    case TROUBLE_MASTER_UNREACHED:
        return !has_master(d, l->name) || suffers_from_disk(d, l);
    case TROUBLE_MESSAGES_REFUSED:
        return look_lacks_copies(l, &needed, &in_sync) || doctor_disk_is_sick(d, str_from(l->address));
    default:
        return trouble_follows_from_disk(trouble) && suffers_from_disk(d, l);
    }
}

/* Reports what only the broker itself can know. */
static void check_own(struct doctor *d, const struct look *l)
{
    for (size_t i = 0; i < l->state.pair_count; i++) {
        const struct kv_pair *p = &l->state.pairs[i];
        bool is = str_starts(p->key, STR_LIT(TROUBLE_KEY));
        enum trouble_id trouble = is ? trouble_named(str_skip(p->key, sizeof TROUBLE_KEY - 1)) : TROUBLES;
        if (trouble == TROUBLE_VALUE_IGNORED)
            doctor_finds_ignored(d, l->name, l->address, p->value);
        else if (trouble != TROUBLES && !is_told(d, l, trouble))
            doctor_finds(d, trouble, OF(l->name), OF(l->address), OF(p->value));
    }
}

bool doctor_has_own_trouble(const struct look *l)
{
    bool found = false;
    for (size_t i = 0; i < l->state.pair_count; i++)
        found |= str_starts(l->state.pairs[i].key, STR_LIT(TROUBLE_KEY)) &&
                 !str_eqz(l->state.pairs[i].key, TROUBLE_KEY "secret-old") && /* these explain nothing else */
                 !str_eqz(l->state.pairs[i].key, TROUBLE_KEY "legacy-server") &&
                 !str_eqz(l->state.pairs[i].key, TROUBLE_KEY "brokers-refuse") &&
                 !str_eqz(l->state.pairs[i].key, TROUBLE_KEY "reserve-time-old") &&
                 !str_eqz(l->state.pairs[i].key, TROUBLE_KEY "messages-hidden") &&
                 !str_eqz(l->state.pairs[i].key, TROUBLE_KEY "users-off") &&
                 !str_eqz(l->state.pairs[i].key, TROUBLE_KEY "disk-will-fill") &&
                 !str_eqz(l->state.pairs[i].key, TROUBLE_KEY "topic-will-be-refused") &&
                 !str_eqz(l->state.pairs[i].key, TROUBLE_KEY "disk-other-files") &&
                 !str_eqz(l->state.pairs[i].key, TROUBLE_KEY "disk-large-topics") &&
                 !str_eqz(l->state.pairs[i].key, TROUBLE_KEY "value-ignored") &&
                 !str_eqz(l->state.pairs[i].key, TROUBLE_KEY "clock-jumped") &&
                 !str_eqz(l->state.pairs[i].key, TROUBLE_KEY "queues-emptied") &&
                 !str_starts(l->state.pairs[i].key, STR_LIT(TROUBLE_KEY "mirror-"));
    return found;
}

/* Returns how many brokers of this name run. */
static int64_t running(const struct doctor *d, struct str name)
{
    int64_t n = 0;
    for (size_t i = 0; i < d->brokers.count; i++)
        n += d->brokers.items[i].err.code == 0 && str_eq(d->brokers.items[i].name, name);
    return n;
}

static void check_queues(struct doctor *d, const struct look *l)
{
    for (size_t i = 0; i < l->progress.unread_count; i++) {
        const struct rmq_unread_queues *q = &l->progress.unread[i];
        doctor_finds(d, TROUBLE_QUEUES_UNREAD, OF(q->topic), OF(q->messages), OF(q->first), OF(q->last), OF(l->name));
    }
}

static void check_master(struct doctor *d, const struct look *l)
{
    int64_t needed, in_sync, permission = WRITE;
    const char *namesrv;
    if (l->id != 0)
        return;
    check_queues(d, l);
    if (look_lacks_copies(l, &needed, &in_sync))
        doctor_finds(d, running(d, l->name) < needed ? TROUBLE_COPIES_MISSING : TROUBLE_COPIES_STUCK, OF(l->name),
                     OF(l->address), OF(in_sync), OF(needed));
    str_to_i64(rmq_config_value(l->config, "brokerPermission"), &permission);
    if (!(permission & WRITE))
        doctor_finds(d, TROUBLE_ONLY_DELIVERS, OF(l->name), OF(l->address), OF(permission));
    else if ((namesrv = doctor_wiped_at(d, l->name)))
        doctor_finds(d, TROUBLE_WRITES_WIPED, OF(l->name), OF(namesrv));
}

static void check_release(struct doctor *d, const struct look *l)
{
    const struct str release = rmq_too_old_release(&l->state);
    if (release.len)
        doctor_finds(d, TROUBLE_RELEASE_TOO_OLD, OF(l->name), OF(l->address), OF(release),
                     OF(STR_LIT(OLDEST_PEER_RELEASE)));
}

static void check_broker(struct doctor *d, const struct look *l)
{
    if (!d->namesrv_is_here && doctor_is_here(l->address)) {
        doctor_finds(d, TROUBLE_LOCAL_ADDRESS, OF(l->name), OF(l->address));
    } else if (l->err.code) {
        if (!doctor_finds_silent(d, l, arena_printf(d->arena, "the broker %.*s", STR_ARG(l->name))))
            doctor_finds(d, l->id == 0 ? TROUBLE_MASTER_SILENT : TROUBLE_SLAVE_SILENT, OF(l->name), OF(l->err.text));
    } else {
        check_release(d, l);
        check_disk(d, l);
        check_tier(d, l);
        check_own(d, l);
        check_master(d, l);
    }
}

/* Returns whether controllers elect the masters of this broker name. If none of its brokers answers, it is as the
 * others. */
static bool has_controllers(const struct doctor *d, struct str name)
{
    bool others = false;
    for (const struct look *l = d->brokers.items; l < d->brokers.items + d->brokers.count; l++) {
        bool elected = str_eqz(rmq_config_value(l->config, "enableControllerMode"), "true");
        if (l->err.code == 0 && str_eq(l->name, name))
            return elected;
        others |= elected;
    }
    return others;
}

static bool finds_unsafe(struct doctor *d, struct str group, const struct look *l, const char *key, const char *value)
{
    bool is_set = str_eqz(rmq_config_value(l->config, key), value);
    if (is_set)
        doctor_finds(d, TROUBLE_FAILOVER_UNSAFE, OF(group), OF(l->address), OF(key), OF(value));
    return is_set;
}

/* Reports the first such setting. Those of replicas count too, since each can become master. A broker that is alone cannot
 * wait for a second copy. */
static void check_failover(struct doctor *d, struct str group)
{
    for (const struct look *l = d->brokers.items; l < d->brokers.items + d->brokers.count; l++)
        if (str_eq(l->name, group) && (finds_unsafe(d, group, l, "allAckInSyncStateSet", "false") ||
                                       (running(d, group) > 1 && finds_unsafe(d, group, l, "minInSyncReplicas", "1"))))
            return;
    for (const struct look *l = d->controllers.items; l < d->controllers.items + d->controllers.count; l++)
        if (finds_unsafe(d, group, l, "enableElectUncleanMaster", "true"))
            return;
}

/* Reports only the first such broker, since all of them usually have the same settings. */
static void check_flush(struct doctor *d)
{
    for (const struct look *l = d->brokers.items; l < d->brokers.items + d->brokers.count; l++)
        if (str_eqz(rmq_config_value(l->config, "flushDiskType"), "ASYNC_FLUSH")) {
            doctor_finds(d, TROUBLE_FLUSH_UNSAFE, OF(l->address));
            return;
        }
}

void doctor_checks_brokers(struct doctor *d)
{
    for (size_t i = 0; i < d->info->broker_count; i++) {
        const struct broker_data *b = &d->info->brokers[i];
        bool is_elected = has_controllers(d, b->broker_name);
        if (str_is_null(broker_data_master(b)))
            doctor_finds(d, is_elected ? TROUBLE_NO_MASTER_ELECTED : TROUBLE_NO_MASTER, OF(b->broker_name));
        if (is_elected)
            check_failover(d, b->broker_name);
    }
    for (size_t i = 0; i < d->brokers.count; i++)
        check_broker(d, &d->brokers.items[i]);
    check_flush(d);
}
