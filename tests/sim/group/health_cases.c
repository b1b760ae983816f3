/* No machine dies here unless a case says so, and so each election is caused by a disk. */
#include "health_cases.h"

#include "disk_faults.h"
#include "operators.h"
#include "steps.h"

enum {
    QUICK_MS = 2,
    STEP_MS = 50,
    OUTAGE_MS = 10000,  /* longest time without an acknowledged send that is promised */
    NOTICED_MS = 20000, /* the cleaner looks at the disk every 10 s */
    RETURN_MS = 120000,
    FIRST_CLEANING_MS = 60000,
};

static void start_group(void)
{
    /* Otherwise a full disk deletes the oldest messages. */
    static const char *const settings[][2] = {{"cleanFileForciblyEnable", "false"}, {NULL}};
    world.settings = settings;
    lines_are_good();
    for (size_t i = 0; i < MACHINES; i++)
        machine_slow_down(&world.machines[i], QUICK_MS, 1);
    start_all();
    clients_rest(200);
    clients_start();
    pass(5000);
    all_are_in_sync();
    becomes_master(&world.machines[CONTROLLERS]);
    pass(1000 + (int64_t)sim_random(2000));
}

/* Returns the newest state that a controller has; the one that leads may hang. */
static const struct replica_set *group(void)
{
    const struct replica_set *newest = NULL;
    for (struct machine *m = world.machines; m < world.machines + CONTROLLERS; m++) {
        const struct replica_set *s = m->controller ? controller_look(m->controller, STR_LIT("broker-a")) : NULL;
        if (s && (newest == NULL || s->in_sync_epoch > newest->in_sync_epoch))
            newest = s;
    }
    CHECK(newest, "no controller knows the group");
    return newest;
}

static int64_t id_of(const struct machine *m)
{
    const struct replica_set *s = group();
    for (size_t i = 0; i < s->count; i++)
        if (machine_at(s->replicas[i].address) == m)
            return s->replicas[i].id;
    FAIL("the controllers do not know broker %zu", m->number);
}

static bool is_elected(const struct machine *m)
{
    return group()->master == id_of(m);
}

static bool is_in_sync(const struct machine *m)
{
    return id_set_has(&group()->in_sync, id_of(m));
}

static void set_all_disks(enum disk_fault fault)
{
    for (size_t i = CONTROLLERS; i < MACHINES; i++)
        disk_set_fault(&world.machines[i], fault);
}

/* Lets the time pass, and returns the longest part of it in which no send was acknowledged. Producers know the elected
 * master at once, so their timeouts do not count. */
static int64_t longest_outage_ms(int64_t ms)
{
    int64_t outage = 0, longest = 0;
    for (; ms > 0; ms -= STEP_MS) {
        size_t before = clients_acknowledged();
        if (group()->master != NO_BROKER)
            clients_route(machine_at(replica_address(group(), group()->master)));
        pass(STEP_MS);
        outage = clients_acknowledged() > before ? 0 : outage + STEP_MS;
        longest = outage > longest ? outage : longest;
    }
    return longest;
}

static void master_stays(int64_t ms)
{
    for (int32_t epoch = group()->master_epoch; ms > 0; ms -= STEP_MS) {
        pass(STEP_MS);
        CHECK(group()->master_epoch == epoch, "the master moves, though no replica in sync has a better disk");
        CHECK((int)group()->in_sync.count >= world.least_in_sync, "the in-sync set shrinks below minInSyncReplicas");
    }
}

/* A heartbeat that waits for the disk would make the broker look dead, and hide the cause. */
static void controllers_know_that_it_hangs(const struct machine *sick)
{
    int64_t id = id_of(sick);
    for (struct machine *m = world.machines; m < world.machines + CONTROLLERS; m++) {
        if (disk_fault_of(m) != DISK_WORKS)
            continue;
        struct machine *before = sim_as(m);
        const struct health_report *h = controller_health(m->controller, STR_LIT("broker-a"), id);
        sim_as(before);
        CHECK(h && h->verdict == HEALTH_DISK_HANGS, "controller %zu takes a broker whose disk hangs for %s", m->number,
              h ? health_name(h->verdict) : "dead");
    }
}

static void group_works_without(const struct machine *sick)
{
    unsigned changes = operators_successes();
    int32_t epoch = group()->master_epoch;
    for (int i = 0; i < 10; i++) {
        CHECK(!is_elected(sick), "a broker that cannot write is master");
        CHECK(!is_in_sync(sick), "a broker that cannot write is in the in-sync set");
        CHECK(longest_outage_ms(1000) < 1000, "sends wait for a broker that cannot write");
    }
    CHECK(group()->master_epoch == epoch, "the master moves between healthy brokers");
    CHECK(operators_successes() > changes + 10, "changes wait for a broker that cannot write");
    if (disk_fault_of(sick) == DISK_HANGS || disk_fault_of(sick) == DISK_SYNCS_HANG)
        controllers_know_that_it_hangs(sick);
}

static void recovers(struct machine *m)
{
    shared_disk_set_fault(m, DISK_WORKS);
    for (int64_t ms = 0; !is_in_sync(m) || !leads(&world.machines[CONTROLLERS]); ms += 500, pass(500)) {
        CHECK(ms < RETURN_MS, "%s",
              is_in_sync(m) ? "the master does not go back to a disk that works again"
                            : "a broker whose disk works again stays out of the in-sync set");
        start_missing();
    }
}

/* ---- one disk ---- */

/* With odd seeds the leading controller has the same fault, which is the worst that a shared disk can bring. */
static void master_steps_aside(enum disk_fault fault, int64_t idle_ms)
{
    struct machine *home = master(), *controller = world.seed % 2 ? leader() : world.machines;
    disk_set_fault(home, fault);
    disk_set_fault(controller, world.seed % 2 ? fault : DISK_WORKS);
    pass(idle_ms);
    clients_pause(false);
    operators_start();
    int64_t outage_ms = longest_outage_ms(NOTICED_MS);
    SAY("sends have failed for %" PRId64 " ms", outage_ms);
    CHECK(outage_ms <= OUTAGE_MS, "sends fail for %" PRId64 " ms", outage_ms);
    CHECK(idle_ms < OUTAGE_MS || outage_ms < 1000, "only sends show that a disk hangs");
    group_works_without(home);
    operators_stop();
    disk_set_fault(controller, DISK_WORKS);
    recovers(home);
}

void disk_of_the_master_hangs(void)
{
    start_group();
    master_steps_aside(DISK_HANGS, 0);
}

void syncs_of_the_master_hang(void)
{
    start_group();
    master_steps_aside(DISK_SYNCS_HANG, 0);
}

void disk_of_an_idle_master_hangs(void)
{
    start_group();
    clients_pause(true);
    pass(3000);
    master_steps_aside(DISK_HANGS, world.seed / 2 % 2 ? (int64_t)sim_random(3000) : 15000);
}

void disk_of_the_master_is_full(void)
{
    start_group();
    master_steps_aside(DISK_FULL, 0);
}

void disk_of_the_master_is_over_its_limit(void)
{
    start_group();
    pass(FIRST_CLEANING_MS);
    master_steps_aside(DISK_OVER_LIMIT, 0);
}

void disk_of_the_master_is_read_only(void)
{
    start_group();
    master_steps_aside(DISK_READ_ONLY, 0);
}

/* Neither an operator's changes nor the next election may count on it. */
void disk_of_a_replica_is_sick(void)
{
    static const enum disk_fault faults[] = {DISK_READ_ONLY, DISK_FULL, DISK_SYNCS_HANG, DISK_HANGS};
    start_group();
    operators_start();
    struct machine *replica = other_broker(master(), 1);
    disk_set_fault(replica, faults[world.seed % 4]);
    CHECK(longest_outage_ms(OUTAGE_MS) < OUTAGE_MS / 2, "sends wait for a replica that cannot write");
    group_works_without(replica);
    operators_stop();
    recovers(replica);
}

/* The pauses between returns are 30 s, 5 minutes and longer. */
void disk_hangs_again_and_again(void)
{
    start_group();
    clients_rest(1000);
    struct machine *home = master();
    int32_t before = group()->master_epoch;
    for (int i = 0; i < 5; i++) {
        disk_set_fault(home, DISK_HANGS);
        pass(8000);
        CHECK(!is_elected(home), "a master whose disk hangs stays");
        disk_set_fault(home, DISK_WORKS);
        pass(55000);
    }
    int32_t changes = group()->master_epoch - before;
    CHECK(changes <= 3, "the master moves in circles: %d changes in 5 minutes", changes);
}

/* ---- several disks ---- */

/* Both replicas have disks over their limit, then the master and one replica. */
void two_disks_are_sick(void)
{
    start_group();
    pass(FIRST_CLEANING_MS);
    struct machine *home = master(), *second = other_broker(home, 1), *third = other_broker(home, 2);
    disk_set_fault(second, DISK_OVER_LIMIT);
    disk_set_fault(third, DISK_OVER_LIMIT);
    master_stays(NOTICED_MS);
    CHECK((int)group()->in_sync.count == world.least_in_sync, "both replicas that cannot write stay in sync");
    disk_set_fault(home, DISK_OVER_LIMIT);
    master_stays(NOTICED_MS);
    disk_set_fault(third, DISK_WORKS);
    pass(NOTICED_MS);
    CHECK(is_elected(third), "the only broker that can write is not master");
    master_stays(5000);
}

void master_is_sick_and_no_replica_is_in_sync(void)
{
    start_group();
    struct machine *home = master(), *behind = other_broker(home, 1), *sick = other_broker(home, 2);
    world.cut[home->number][behind->number] = world.cut[behind->number][home->number] = true;
    pass(6000);
    CHECK(!is_in_sync(behind), "a replica that copies nothing is in sync");
    disk_set_fault(sick, DISK_SYNCS_HANG);
    disk_set_fault(home, DISK_SYNCS_HANG);
    master_stays(15000);
}

static void nothing_moves_and_reads_go_on(int64_t ms)
{
    int32_t epoch = group()->master_epoch;
    for (; ms > 0; ms -= 5000) {
        size_t reads = clients_reads();
        for (int i = 0; i < 5000 / STEP_MS; i++, pass(STEP_MS))
            CHECK(group()->master_epoch == epoch, "the master moves, though all disks have the same fault");
        CHECK(clients_reads() > reads, "consumers get nothing while no disk can be written");
    }
}

void all_disks_hang(void)
{
    start_group();
    set_all_disks(world.seed % 2 ? DISK_HANGS : DISK_SYNCS_HANG);
    nothing_moves_and_reads_go_on(5000 * (1 + (int64_t)sim_random(5)));
    set_all_disks(DISK_WORKS);
    nothing_moves_and_reads_go_on(30000);
}

/* They reach the limit one after the other, the master's first. */
void all_disks_fill_up(void)
{
    start_group();
    pass(FIRST_CLEANING_MS);
    set_all_disks(DISK_NEARLY_FULL);
    nothing_moves_and_reads_go_on(5000);
    disk_set_fault(master(), DISK_OVER_LIMIT);
    nothing_moves_and_reads_go_on(15000);
    set_all_disks(DISK_OVER_LIMIT);
    nothing_moves_and_reads_go_on(10000);
    set_all_disks(DISK_FULL);
    nothing_moves_and_reads_go_on(10000);
}

/* Two have voted for themselves, and then waited four times as long as the stall before they tried again. */
void disks_of_controllers_hang_while_they_vote(void)
{
    start_group();
    struct machine *former = leader();
    for (struct machine *m = world.machines; m < world.machines + CONTROLLERS; m++)
        disk_set_fault(m, m == former ? DISK_WORKS : DISK_SYNCS_HANG);
    cut_off_two(former, former);
    pass(5000);
    disk_set_fault(former, DISK_SYNCS_HANG);
    mend_lines();
    pass(20000);
    for (struct machine *m = world.machines; m < world.machines + CONTROLLERS; m++)
        disk_set_fault(m, DISK_WORKS);
    cut_off_two(former, former);
    pass(1000);
    leader_within(15000);
}
