/* What befalls the machines of a random day. */
#include "days.h"
#include "disk_faults.h"
#include "every_kind.h"
#include "holders.h"
#include "operators.h"
#include "steps.h"

#include "controller/controller.h"
#include "serve/ha/closed_broker.h"
#include <errno.h>
#include <stdlib.h>

enum {
    DAY_MS = 20000,
    PAUSE_MS = 2500,
    FLUSH_MS = 3000,
    NEAR = 2000,
    LAST_MS = 6000,
    SICK_MS = 15000,
    SICK_LONG_MS = 150000,
    SERVES_MS = 30000,
    HOUR_MS = 3600000
};

static bool wanted;            /* otherwise all goes well */
static int64_t latest_wall_ns; /* of the clocks that have stepped */
static int64_t replaced_id;    /* of the broker whose disk is gone; 0: none */
static bool copy_is_lost;      /* by an empty, stale or damaged disk: only one a day */

static struct machine *any(void)
{
    return &world.machines[sim_random(MACHINES)];
}

void mend_lines(void)
{
    memset(world.cut, 0, sizeof world.cut);
    for (size_t i = 0; i < MACHINES; i++)
        world.machines[i].port_is_closed = false;
}

static void cut_off(const struct machine *m, bool in, bool out)
{
    SAY("machine %zu is cut off%s", m->number, in && out ? "" : in ? ": it hears nobody" : ": nobody hears it");
    for (size_t i = 0; i < MACHINES; i++) {
        world.cut[i][m->number] |= in && i != m->number;
        world.cut[m->number][i] |= out && i != m->number;
    }
}

static void part(struct machine *m)
{
    uint64_t side = sim_random(1 << MACHINES);
    SAY("the machines are parted: %02x", (unsigned)side);
    for (size_t i = 0; i < MACHINES; i++)
        for (size_t k = 0; k < MACHINES; k++)
            world.cut[i][k] = (side >> i & 1) != (side >> k & 1);
}

static void start_again(void *arg)
{
    struct machine *m = arg;
    if (!m->running)
        machine_start(m);
}

/* It reaches the others, and has what they have. */
static bool is_well(const struct machine *m)
{
    for (size_t i = 0; i < MACHINES; i++)
        if (world.machines[i].port_is_closed || world.cut[i][m->number] || world.cut[m->number][i])
            return false;
    const struct machine *other = &world.machines[CONTROLLERS + (m->number + 1) % BROKERS];
    return m->broker && other->broker &&
           llabs(store_log_end(broker_store(m->broker)) - store_log_end(broker_store(other->broker))) < NEAR;
}

static bool brokers_are_well(void)
{
    for (size_t i = CONTROLLERS; i < MACHINES; i++)
        if (!is_well(&world.machines[i]))
            return false;
    return true;
}

/* All machines run, and the controllers agree that all brokers are in sync. */
static const struct replica_set *healthy_group(void)
{
    const struct replica_set *s = NULL;
    for (struct machine *m = world.machines; m < world.machines + MACHINES; m++) {
        s = m->controller ? controller_look(m->controller, STR_LIT("broker-a")) : s;
        if (m->bad_disk || disk_fault_of(m) != DISK_WORKS || m->is_foreign)
            return NULL;
        if ((is_broker(m) ? !is_well(m) : !m->controller) || !s || s->in_sync.count < BROKERS)
            return NULL;
    }
    return s;
}

/* After a lost disk, only the controllers' record proves who has all messages, and it follows the replication. */
static bool lost_copy_is_not_replaced(void)
{
    return copy_is_lost && !healthy_group();
}

static void kill_one(struct machine *m)
{
    machine_kill(m);
}

/* Without synchronous flush a message is safe while others have it in memory: nothing else happens until this one has it again. */
static struct {
    const struct machine *machine;
    int64_t since;
} weak;

static bool all_are_spared(void)
{
    if (weak.machine && sim_now() - weak.since > FLUSH_MS * MS && is_well(weak.machine))
        weak.machine = NULL;
    return weak.machine != NULL;
}

static void fail_power(struct machine *m)
{
    if (is_broker(m) && !world.sync) {
        if (!brokers_are_well() || lost_copy_is_not_replaced())
            return;
        weak.machine = m;
        weak.since = sim_now();
    }
    machine_lose_power(m);
}

static void fail_all_power(struct machine *m)
{
    for (size_t i = 0; i < MACHINES; i++)
        if (sim_random(4) && (world.sync || !is_broker(&world.machines[i])))
            machine_lose_power(&world.machines[i]);
}

static void fail_disk(struct machine *m)
{
    /* As after a power failure, recovery distrusts what was in memory, which may be the only other copy. */
    if (is_broker(m) && !world.sync && lost_copy_is_not_replaced())
        return;
    SAY("the disk of machine %zu fails", m->number);
    m->bad_disk = world.logs_have_holes = true;
    fs_sim_fail(m->disk, sim_random(2) ? FS_SIM_WRITE : FS_SIM_SYNC, 1 + sim_random(20), sim_random(2) ? EIO : ENOSPC);
}

static void make_room(void *disk)
{
    fs_sim_bad_folder(disk, NULL, 0);
}

static void fill_disk(struct machine *m)
{
    int64_t ms = (int64_t)sim_random(LAST_MS / 2);
    SAY("the disk of machine %zu is full for %" PRId64 " ms", m->number, ms);
    m->bad_disk = true;
    fs_sim_bad_folder(m->disk, "/store", ENOSPC);
    sim_after(ms * MS, make_room, m->disk);
}

static void cut_off_one(struct machine *m)
{
    cut_off(m, sim_random(3) > 0, true);
}

static void deafen(struct machine *m)
{
    cut_off(m, true, false);
}

static void part_two(struct machine *m)
{
    const struct machine *other = any();
    SAY("machines %zu and %zu do not reach each other", m->number, other->number);
    world.cut[m->number][other->number] = world.cut[other->number][m->number] = m != other;
}

static void close_port(struct machine *m)
{
    SAY("the replication port of machine %zu is closed", m->number);
    m->port_is_closed = is_broker(m);
}

static void stand_still(struct machine *m)
{
    int64_t ms = (int64_t)sim_random(5000);
    SAY("machine %zu stands still for %" PRId64 " ms", m->number, ms);
    fibres_freeze(m, ms * MS);
}

static void step_clock(struct machine *m)
{
    if (!world.clocks_differ)
        return;
    int64_t ms = (int64_t)sim_random(2 * HOUR_MS) - HOUR_MS;
    SAY("the clock of machine %zu steps by %" PRId64 " ms", m->number, ms);
    latest_wall_ns = m->wall_ns > latest_wall_ns ? m->wall_ns : latest_wall_ns;
    m->wall_ns += ms * MS;
}

/* By an operator, on the controller that leads. */
struct wish_job {
    struct job job;
    struct controller_request rq;
    char ids[24];
};

static void wish(struct machine *m, struct job *job)
{
    struct wish_job *w = LIST_ENTRY(job, struct wish_job, job);
    w->rq.ids_text = str_from(w->ids);
    if (controller_leads(m->controller))
        controller_ask(m->controller, &w->rq, NULL, NULL);
    free(w);
}

static void ask_leader(struct controller_request rq, int64_t id)
{
    for (size_t i = 0; i < CONTROLLERS; i++) {
        struct wish_job *w = world.machines[i].running ? calloc(1, sizeof *w) : NULL;
        if (w == NULL)
            continue;
        rq.name = STR_LIT("broker-a");
        w->rq = rq;
        snprintf(w->ids, sizeof w->ids, "%" PRId64, id);
        w->job.fn = wish;
        controller_do(&world.machines[i], &w->job);
    }
}

void make_master(int64_t id)
{
    SAY("broker %" PRId64 " is to be master", id);
    ask_leader((struct controller_request){.wish = WISH_ELECT, .id = id, .designated = true}, id);
}

void forget_broker(int64_t id)
{
    SAY("broker %" PRId64 " is to be forgotten", id);
    ask_leader((struct controller_request){.wish = WISH_CLEAN}, id);
}

static bool waits_for_election(void)
{
    for (struct machine *m = world.machines; m < world.machines + CONTROLLERS; m++) {
        const struct replica_set *s = m->controller ? controller_look(m->controller, STR_LIT("broker-a")) : NULL;
        if (s && s->master == NO_BROKER)
            return true;
    }
    return false;
}

/* "electMaster" overrides the wait for a replica that has not lost unflushed messages, and the controllers warn of that. */
static void change_master(struct machine *m)
{
    int64_t id = 1 + (int64_t)sim_random(BROKERS + (replaced_id > 0));
    if (world.sync || !world.logs_have_holes || !waits_for_election())
        make_master(id);
}

static void mend(struct machine *m)
{
    SAY("the lines are well");
    mend_lines();
}

static void stop_one(struct machine *m)
{
    machine_stop(m);
}

/* When they start again, all that was waiting is overdue. */
void stop_all(int64_t ms)
{
    SAY("all machines stop for %" PRId64 " ms", ms);
    wanted = false;
    for (size_t i = CONTROLLERS; i < MACHINES; i++, sim_run((int64_t)sim_random(100) * MS))
        machine_stop(&world.machines[i]);
    sim_run(3000 * MS);
    if (world.expires) {
        clients_expire();
        kinds_expire();
    }
    for (size_t i = 0; i < MACHINES; i++) {
        machine_kill(&world.machines[i]);
        world.machines[i].wall_ns += ms * MS;
        world.machines[i].mono_ns += ms * MS;
    }
    latest_wall_ns += ms * MS;
    wanted = true;
}

static void replace_one(struct machine *m)
{
    const struct replica_set *s = copy_is_lost ? NULL : healthy_group();
    if (s == NULL)
        return;
    replaced_id = m->conf.brokerId ? m->conf.brokerId : s->master;
    copy_is_lost = true;
    machine_replace(m);
}

/* A copy that only seems complete is noticed by the others, so nothing else happens until it is fixed. But any of the
 * machines may crash at the same time, and they start in any order. */
static void spoil_copy(const struct machine *m)
{
    copy_is_lost = true;
    weak.machine = m;
    weak.since = sim_now();
    for (size_t i = 0; i < MACHINES; i++)
        if (sim_random(3))
            machine_kill(&world.machines[i]);
}

static bool may_spoil_copy(void)
{
    return !copy_is_lost && world.least_in_sync > 1 && !all_are_spared() && healthy_group();
}

static void restore_snapshot(struct machine *m)
{
    if (!may_spoil_copy())
        return;
    struct fs_sim *snapshot = fs_sim_clone(m->disk);
    pass((int64_t)sim_random(PAUSE_MS));
    if (!may_spoil_copy())
        return;
    SAY("machine %zu gets an old copy of its disk", m->number);
    machine_swap_disk(m, snapshot);
    spoil_copy(m);
}

static struct {
    struct machine *machine;
    int64_t offset;
} damage;

/* A broker does not open if recovery meets damage before the last checkpoint. The operator reads that in "crocket doctor",
 * and restores the file. */
void closed_broker_tells(struct peers *peers, const struct broker_conf *conf, const char *address, const char *why,
                         int64_t *told_ms)
{
    if (sim_here() != damage.machine || strstr(why, "the commit log is damaged") == NULL)
        return;
    flip_bit(damage.machine, damage.offset);
    damage.machine = NULL;
}

/* The broker restarts, as it would otherwise read new messages from the page cache. */
static void damage_log(struct machine *m)
{
    int64_t offset = may_spoil_copy() && !world.expires ? find_message(m, (int64_t)sim_random(40)) : -1;
    if (offset < 0 || !may_spoil_copy())
        return;
    damage.machine = m;
    damage.offset = offset + MSG_POS_BODY_CRC + (int64_t)sim_random(4);
    machine_kill(m);
    flip_bit(m, damage.offset);
    spoil_copy(m);
}

static void reuse_addresses(struct machine *m)
{
    if (all_are_spared())
        return;
    second_cluster_takes(sim_random(2) ? sim_random(1 << MACHINES) : UINT64_C(1) << m->number);
    sim_after((int64_t)sim_random(LAST_MS) * MS, second_cluster_leaves, NULL);
}

static void fail_one(void *m)
{
    static void (*const ways[])(struct machine * m) = {kill_one, stand_still, cut_off_one};
    if (wanted && !all_are_spared())
        ways[sim_random(sizeof ways / sizeof ways[0])](m);
}

/* The second one may be elected before its heartbeat is overdue. */
static void fail_two(struct machine *m)
{
    fail_one(m);
    sim_after((int64_t)sim_random(1500) * MS, fail_one, is_broker(m) ? other_broker(m, 1 + sim_random(2)) : any());
}

static void trouble(void *arg)
{
    static void (*const all[])(struct machine * m) = {
        kill_one,      kill_one,    stop_one,   stop_one, stop_one,      fail_power,    fail_all_power,
        fail_disk,     cut_off_one, deafen,     part_two, part_two,      part,          stand_still,
        step_clock,    mend,        mend,       mend,     change_master, change_master, change_master,
        change_master, fill_disk,   close_port, fail_two};
    struct machine *m = arg ? arg : any();
    if (!wanted || all_are_spared())
        return;
    all[sim_random(sizeof all / sizeof all[0])](m);
}

/* Most mistakes show only when something happens just after a change, to the master most of all. */
static void trouble_soon(void)
{
    struct machine *m = NULL;
    for (size_t i = CONTROLLERS; i < MACHINES && sim_random(3); i++)
        if (world.machines[i].broker && world.machines[i].store_conf.brokerRole != ROLE_SLAVE)
            m = &world.machines[i];
    if (sim_random(5) == 0)
        sim_after((int64_t)sim_random(sim_random(2) ? 10 : 100) * MS, trouble, m);
}

/* ---- disks that hang, fill up or become read-only ---- */

struct sickness {
    uint64_t machines; /* one bit for each */
    enum disk_fault fault;
    int64_t ms;
};

static void set_disks(const struct sickness *s, enum disk_fault from, enum disk_fault to)
{
    for (struct machine *m = world.machines; m < world.machines + MACHINES; m++) {
        if ((s->machines >> m->number & 1) == 0 || disk_fault_of(m) != from)
            continue;
        disk_set_fault(m, to);
        if (m->broker && to == DISK_OVER_LIMIT) /* its own first round would come after a minute */
            store_clean_now(broker_store(m->broker));
    }
}

/* Disks fill up step by step. */
static void sickness_goes_on(void *arg)
{
    struct sickness *s = arg;
    bool fills = s->fault == DISK_NEARLY_FULL || (s->fault == DISK_OVER_LIMIT && sim_random(3));
    enum disk_fault next = fills && wanted ? s->fault + 1 : DISK_WORKS;
    set_disks(s, s->fault, next);
    s->fault = next;
    if (next == DISK_WORKS)
        free(s);
    else
        sim_after(s->ms * MS, sickness_goes_on, s);
}

/* One, two or all brokers, the master more often than others; half of the time with their machines' controllers. */
static uint64_t sick_machines(void)
{
    static const size_t counts[] = {1, 1, 1, 2, BROKERS};
    const struct machine *first = &world.machines[CONTROLLERS + sim_random(BROKERS)];
    uint64_t brokers = 0;
    for (size_t i = CONTROLLERS; i < MACHINES; i++)
        if (leads(&world.machines[i]) && sim_random(2))
            first = &world.machines[i];
    for (size_t n = counts[sim_random(sizeof counts / sizeof counts[0])]; n > 0; n--)
        brokers |= UINT64_C(1) << other_broker(first, n - 1)->number;
    return sim_random(2) ? brokers : brokers | brokers >> CONTROLLERS;
}

/* Returns for how long. */
static int64_t sicken_disks(int64_t most_ms)
{
    static const enum disk_fault faults[] = {DISK_SYNCS_HANG,  DISK_SYNCS_HANG, DISK_HANGS,     DISK_HANGS,
                                             DISK_NEARLY_FULL, DISK_FULL,       DISK_READ_ONLY, DISK_BROKEN};
    struct sickness *s = malloc(sizeof *s);
    int64_t ms = 1000 + (int64_t)sim_random((uint64_t)most_ms);
    *s = (struct sickness){sick_machines(), faults[sim_random(sizeof faults / sizeof faults[0])], ms};
    /* With asynchronous flush, failed syncs on several machines are like a loss of their power. */
    if (s->fault == DISK_BROKEN && !world.sync)
        s->fault = DISK_READ_ONLY;
    if (s->fault == DISK_NEARLY_FULL)
        s->ms /= 3;
    set_disks(s, DISK_WORKS, s->fault);
    sim_after(s->ms * MS, sickness_goes_on, s);
    return ms;
}

/* ---- a day ---- */

void start_missing(void)
{
    for (size_t i = 0; i < MACHINES; i++)
        start_again(&world.machines[i]);
}

static void mend_machines(void)
{
    wanted = false;
    second_cluster_leaves(NULL);
    for (size_t i = 0; i < MACHINES; i++) {
        fs_sim_fail(world.machines[i].disk, FS_SIM_WRITE, 0, 0);
        fs_sim_fail(world.machines[i].disk, FS_SIM_SYNC, 0, 0);
        make_room(world.machines[i].disk);
        disk_set_fault(&world.machines[i], DISK_WORKS);
        world.machines[i].bad_disk = false;
    }
}

void trouble_ends(void)
{
    mend_machines();
    mend_lines();
    start_missing();
}

/* An election waits for a broker that is opening its store, however long that takes: it may have the longest log. */
static void lose_broker(struct machine *m)
{
    static const enum disk_fault faults[] = {DISK_SYNCS_HANG, DISK_HANGS, DISK_FULL, DISK_READ_ONLY};
    if (m->broker == NULL || sim_random(3) == 0)
        cut_off(m, true, true);
    else
        disk_set_fault(m, faults[sim_random(sizeof faults / sizeof faults[0])]);
}

/* One controller stays away, and a broker or its disk too if the others must have a complete copy: each acknowledged message is on
 * two of the three. */
static void majority_recovers(void)
{
    bool has_two_copies = world.least_in_sync > 1 && clients_acknowledged() > 0 && !all_are_spared() && !copy_is_lost &&
                          (world.sync || !world.logs_have_holes);
    int64_t late_ms = world.lags ? LAST_MS : 0;
    mend_machines();
    mend_lines();
    world.lags = false;
    cut_off(&world.machines[sim_random(CONTROLLERS)], true, true);
    if (has_two_copies)
        lose_broker(&world.machines[CONTROLLERS + sim_random(BROKERS)]);
    start_missing();
    pass(late_ms); /* what is in flight arrives */
    group_serves_within(SERVES_MS);
}

/* As an operator's order: the first round of a broker's own would come after a minute. */
static void clean_logs(void *arg)
{
    struct machine *m = &world.machines[CONTROLLERS + sim_random(BROKERS)];
    if (m->broker)
        store_clean_now(broker_store(m->broker));
    sim_after((int64_t)sim_random(PAUSE_MS) * MS, clean_logs, NULL);
}

void random_day(void)
{
    static void (*const disk_faults[])(struct machine * m) = {replace_one, restore_snapshot, damage_log,
                                                              reuse_addresses};
    void (*disk_fault)(struct machine * m) = disk_faults[sim_random(sizeof disk_faults / sizeof disk_faults[0])];
    bool has_sick_disks = sim_random(3) > 0;
    if (disk_fault == reuse_addresses)
        second_cluster_found();
    for (size_t i = 0; i < MACHINES; i++) {
        fs_sim_cold(world.machines[i].disk, sim_random(4) ? 0 : 20);
        machine_start(&world.machines[i]);
    }
    clients_start();
    operators_start();
    kinds_start();
    holders_start();
    wanted = true;
    world.changed = trouble_soon;
    sim_run(5000 * MS);
    if (world.expires) {
        sim_run((3000 + (int64_t)sim_random(4000)) * MS);
        stop_all(2 * HOUR_MS);
        start_missing();
        clean_logs(NULL);
    }
    for (int64_t end = sim_now() + DAY_MS * MS; sim_now() < end;) {
        sim_run((int64_t)sim_random(PAUSE_MS) * MS);
        if (sim_random(4))
            disk_fault(&world.machines[CONTROLLERS + sim_random(BROKERS)]);
        if (sim_random(30) == 0 && !all_are_spared() && !world.expires)
            stop_all((int64_t)sim_random(sim_random(2) ? 120000 : 2 * HOUR_MS));
        if (has_sick_disks && sim_random(5) == 0 && !all_are_spared())
            sicken_disks(SICK_MS);
        trouble(NULL);
        for (size_t i = 0; i < MACHINES; i++)
            if (!world.machines[i].running)
                sim_after((int64_t)sim_random(4000) * MS, start_again, &world.machines[i]);
    }
    if (has_sick_disks && sim_random(20) == 0 && !all_are_spared()) {
        start_missing();
        clients_rest(200); /* refused sends use up their messages, too */
        pass(sicken_disks(SICK_LONG_MS));
    }
    /* Messages are due by the clock that was furthest ahead. */
    for (size_t i = 0; i < MACHINES; i++)
        latest_wall_ns = world.machines[i].wall_ns > latest_wall_ns ? world.machines[i].wall_ns : latest_wall_ns;
    for (size_t i = 0; i < MACHINES; i++)
        world.machines[i].wall_ns = latest_wall_ns;
    majority_recovers();
}
