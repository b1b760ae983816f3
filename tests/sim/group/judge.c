/* What has to hold whatever happens, and in the end. */
#include "broker/access/master_lease.h"
#include "days.h"
#include "every_kind.h"
#include "holders.h"
#include "operators.h"
#include "raft/group.h"
#include "store/replica.h"

enum { EVENTS = 4096, CALM_MS = 1000, CALM_TURNS = 60 };

/* ---- what the controllers agree on ---- */

/* Asked whenever one of them is sure. */
static void controller_is_sure(void)
{
    struct machine *self = sim_here();
    for (size_t i = 0; i < CONTROLLERS; i++) {
        struct machine *m = &world.machines[i];
        if (m == self || m->controller == NULL || m->is_foreign != self->is_foreign)
            continue;
        sim_as(m);
        bool also = controller_leads(m->controller);
        sim_as(self);
        CHECK(!also, "controllers %zu and %zu are both sure to lead", self->number, i);
    }
}

bool __real_raft_group_is_sure(const struct raft_group *g, int64_t now_ms);

bool __wrap_raft_group_is_sure(const struct raft_group *g, int64_t now_ms)
{
    static bool asking;
    bool sure = __real_raft_group_is_sure(g, now_ms);
    if (sure && !asking) {
        asking = true;
        controller_is_sure();
        asking = false;
    }
    return sure;
}

static struct buf events[EVENTS];
static size_t event_count;

void controllers_forget(void)
{
    for (size_t i = 0; i < CONTROLLERS; i++)
        machine_replace(&world.machines[i]);
    while (event_count)
        buf_free(&events[--event_count]);
}

bool __real_replica_sets_apply(struct replica_sets *r, struct str event);

bool __wrap_replica_sets_apply(struct replica_sets *r, struct str event)
{
    struct machine *m = sim_here();
    if (m->is_foreign)
        return __real_replica_sets_apply(r, event);
    size_t at = m->applied++;
    CHECK(at < EVENTS, "the controllers change their minds too often");
    if (at == event_count) {
        buf_add_str(&events[event_count++], event);
        SAY("the controllers agree on %.*s", STR_ARG(event));
        if (world.changed)
            world.changed();
    }
    CHECK(at < event_count && str_eq(buf_str(&events[at]), event),
          "controller %zu applies \"%.*s\" as event %zu, not \"%.*s\"", m->number, STR_ARG(event), at,
          STR_ARG(buf_str(&events[at])));
    return __real_replica_sets_apply(r, event);
}

/* ---- locks ---- */

bool grants_locks(struct machine *m)
{
    struct refusal no;
    struct machine *before = sim_as(m);
    bool grants = m->broker && master_grants_locks(m->broker, &no);
    sim_as(before);
    return grants;
}

void watch_locks(void *unused)
{
    const struct machine *first = NULL;
    for (struct machine *m = world.machines + CONTROLLERS; m < world.machines + MACHINES; m++) {
        if (!grants_locks(m))
            continue;
        CHECK(first == NULL, "brokers %zu and %zu both grant locks", first->number, m->number);
        first = m;
    }
    sim_after(20 * MS, watch_locks, NULL);
}

/* ---- availability ---- */

void group_serves_within(int64_t ms)
{
    for (size_t enough = clients_acknowledged() + 10; clients_acknowledged() < enough; ms -= 100) {
        CHECK(ms > 0, "no message is acknowledged, though enough controllers and replicas reach each other");
        start_missing();
        sim_run(100 * MS);
    }
}

/* ---- the end ---- */

static bool checked;

static void check_broker(void *arg)
{
    clients_check(arg);
    operators_check(arg);
    checked = true;
    fibre_wake(&checked, true);
}

/* One master, and both others have all that it has. */
static bool is_whole(void)
{
    int64_t end = -1;
    int masters = 0;
    for (size_t i = CONTROLLERS; i < MACHINES; i++) {
        const struct machine *m = &world.machines[i];
        if (m->broker == NULL)
            return false;
        int64_t own = store_log_end(broker_store(m->broker));
        /* Replicas show messages once they have heard that these are safe. */
        if ((end >= 0 && own != end) || store_confirmed(broker_store(m->broker)) < own)
            return false;
        end = own;
        masters += m->store_conf.brokerRole != ROLE_SLAVE;
    }
    return masters == 1;
}

void everything_is_there(void)
{
    size_t before = clients_acknowledged();
    trouble_ends();
    for (int i = 0; clients_acknowledged() < before + 10; i++) {
        CHECK(i < CALM_TURNS, "no message is acknowledged any more, though all machines are well");
        start_missing();
        sim_run(CALM_MS * MS);
    }
    clients_stop();
    operators_stop();
    holders_stop();
    if (world.delivers)
        kinds_finish();
    sim_run(CALM_MS * MS);
    /* Some may not have heard yet of what has changed. Disks stay slow, and a slow replica that leaves the in-sync set gets
     * no log for a while (REPLICA_RESTS). That may happen to one after the other. */
    for (int i = 0, whole = 0; whole < 3; i++) {
        CHECK(i < BROKERS * CALM_TURNS, "the replicas do not become alike");
        start_missing();
        sim_run(CALM_MS * MS);
        whole = is_whole() ? whole + 1 : 0;
    }
    for (size_t i = CONTROLLERS; i < MACHINES; i++) {
        checked = false;
        fibre_start(&world.machines[i], "check", check_broker, &world.machines[i]);
        sim_run(CALM_MS * MS);
        CHECK(checked, "broker %zu cannot be read", i);
    }
    clients_check_all();
    if (world.delivers)
        kinds_check_replicas();
}
