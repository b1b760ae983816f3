/* Days that once ended badly, here or elsewhere: each is lived through with some seeds. */
#include "backlogs.h"
#include "days.h"
#include "elections.h"
#include "first_reads.h"
#include "health_cases.h"
#include "holders.h"
#include "late_offsets.h"
#include "losses.h"
#include "operators.h"
#include "requests.h"
#include "resets.h"
#include "roamer.h"
#include "steps.h"
#include "unsaved.h"

#include "os/clock.h"
#include "wire/ha/ha_frame.h"
#include <errno.h>
#include <poll.h>

static void die(void *arg)
{
    machine_lose_power(arg);
}

static void die_alone(void *arg)
{
    machine_kill(arg);
}

static void master_dies_soon(void)
{
    for (size_t i = CONTROLLERS; i < MACHINES; i++)
        if (leads(&world.machines[i]))
            sim_after((int64_t)sim_random(8) * MS, die, &world.machines[i]);
    world.changed = NULL;
}

/* ---- apache/rocketmq ---- */

/* #7689: both come back at once, and the master numbered new messages like some that it had not taken into its queues yet. */
static void leader_and_master_die_together(void)
{
    start_all();
    clients_start();
    pass(5000);
    for (int i = 0; i < 4; i++) {
        struct machine *c = leader(), *m = master();
        machine_kill(c);
        machine_kill(m);
        machine_start(c);
        machine_start(m);
        pass(3000);
    }
}

/* #6662: the old master showed consumers what only the replica on its side had. */
static void master_is_cut_off_with_a_replica(void)
{
    start_all();
    clients_start();
    pass(5000);
    struct machine *m = master();
    cut_off_two(m, other_broker(m, 1));
    pass(8000);
}

/* #6609: after a start queues went further than what the replicas had confirmed. */
static void master_starts_again_without_replicas(void)
{
    start_all();
    clients_start();
    pass(5000);
    struct machine *m = master();
    for (size_t i = 1; i < BROKERS; i++)
        world.cut[m->number][other_broker(m, i)->number] = true;
    pass(500);
    machine_kill(m);
    machine_start(m);
    pass(3000);
}

/* #6665: one that was master has to lose its end, and is a good replica then; also when that happens again and again. */
static void masters_change_under_load(void)
{
    start_all();
    clients_start();
    pass(5000);
    for (int i = 0; i < 5; i++) {
        struct machine *m = master();
        cut_off_two(m, m);
        pass(2500);
        mend_lines();
        pass(1500);
    }
}

/* #3015: whoever came to the replication port could say that it had everything, also what was still to be written. */
static bool thrown_out;

static void say_too_much(void *arg)
{
    const struct ha_hello hello = {.broker_id = sim_here()->conf.brokerId};
    char address[64];
    uint8_t bytes[65536];
    struct err err;
    machine_address(arg, address);
    int fd = net_dial(address, clock_mono_ms() + 3000, &err);
    CHECK(fd >= 0, "%s", err.text);
    ha_hello_write(bytes, &hello);
    send(fd, bytes, HA_HELLO, 0);
    fibre_wait_file(fd, POLLIN, NEVER); /* the greeting */
    ha_report_write(bytes, true, 0);
    send(fd, bytes, HA_REPORT, 0);
    ha_report_write(bytes, true, INT32_MAX);
    send(fd, bytes, HA_REPORT, 0);
    while (recv(fd, bytes, sizeof bytes, 0) != 0)
        fibre_wait_file(fd, POLLIN, NEVER);
    thrown_out = true;
}

static void stranger_says_it_has_everything(void)
{
    start_all();
    clients_start();
    pass(5000);
    struct machine *m = master(), *other = other_broker(m, 1);
    machine_kill(other);
    fibre_start(other, "stranger", say_too_much, m);
    pass(1000);
    CHECK(thrown_out, "a replica may say that it has what was never sent");
    machine_kill(m);
    pass(3000);
}

/* #10666: what a replica had cut off was there again after a loss of power, and valid. */
static void former_master_cuts_its_log_and_loses_its_power(void)
{
    start_all();
    clients_start();
    pass(5000);
    for (int i = 0; i < 4; i++) {
        struct machine *m = master();
        cut_off_two(m, m);
        pass(2500);
        mend_lines();
        pass((int64_t)sim_random(800));
        machine_lose_power(m);
        machine_start(m);
        pass(3000);
    }
}

/* The master's line to the machine comes and goes, until the master dies: it is behind most of the time. */
static void blink(void *arg)
{
    const struct machine *to = arg;
    struct machine *from = other_broker(to, BROKERS - 1);
    bool *cut = &world.cut[from->number][to->number];
    *cut = world.changed && !*cut;
    if (world.changed)
        sim_after((*cut ? 20 : 5) * MS, blink, arg);
}

/* #5663: the set grew, and the master went on without the new member until it heard of that. Then this one followed it. */
static void new_member_is_elected_at_once(void)
{
    start_all();
    clients_start();
    pass(5000);
    struct machine *m = master();
    machine_kill(other_broker(m, 1));
    machine_kill(other_broker(m, 2));
    pass(2000);
    world.changed = master_dies_soon;
    machine_start(other_broker(m, 1));
    blink(other_broker(m, 1));
    pass(6000);
}

/* #10875: a master that fell silent kept its place, since the controllers took it for a living one. Its replicas are well. */
static void master_falls_silent(void)
{
    start_all();
    clients_start();
    pass(5000);
    all_are_in_sync();
    struct machine *m = master();
    for (size_t i = 0; i < CONTROLLERS; i++)
        world.cut[i][m->number] = world.cut[m->number][i] = true;
    for (int i = 0; !leads(other_broker(m, 1)) && !leads(other_broker(m, 2)); i++, pass(100))
        CHECK(i < 100, "no other broker takes the place of a master that the controllers do not hear");
    pass(3000);
}

/* #3349: what a disk had refused to sync was acknowledged all the same, and gone with the power. */
static bool disks_refuse;

static void refuse_syncs(void *arg)
{
    for (size_t i = CONTROLLERS; i < MACHINES; i++)
        fs_sim_fail(world.machines[i].disk, FS_SIM_SYNC, 1, disks_refuse ? EIO : 0);
    if (disks_refuse)
        sim_after(MS / 10, refuse_syncs, NULL);
}

static void disks_refuse_to_sync_and_power_is_lost(void)
{
    start_all();
    clients_start();
    pass(5000);
    for (int i = 0; i < 3; i++, pass(6000)) {
        struct machine *m = master(), *replica = other_broker(m, 1), *third = other_broker(m, 2);
        machine_kill(third);
        pass(4000);
        disks_refuse = true;
        refuse_syncs(NULL);
        pass(20);
        disks_refuse = false;
        machine_lose_power(m);
        machine_lose_power(replica);
        refuse_syncs(NULL);
        machine_start(m);
        machine_start(replica);
        machine_start(third);
    }
}

/* ---- planned changes ---- */

static void master_goes_back_to_its_machine(void)
{
    struct machine *home = &world.machines[CONTROLLERS];
    lines_are_good();
    start_all();
    clients_start();
    pass(5000);
    CHECK(master() == home, "the master is not the one with the smallest priority");
    machine_kill(home);
    pass(2000);
    CHECK(master() != home, "nobody took over");
    machine_start(home);
    for (int i = 0; master() != home; i++, pass(1000))
        CHECK(i < 30, "the master does not go back");
}

/* Its machine was removed, or taken for lost, and comes back with its data. */
static void forgotten_broker_comes_back(void)
{
    start_all();
    clients_start();
    pass(5000);
    struct machine *other = other_broker(master(), 1);
    int64_t id = other->conf.brokerId;
    machine_kill(other);
    pass(15000);
    forget_broker(id);
    pass(2000);
    machine_start(other);
    pass(5000);
    CHECK(other->broker, "a broker that was forgotten does not join its group again");
    CHECK(other->conf.brokerId != id, "nobody forgot the broker");
}

/* Each waited for another one to take over, and that one was gone. */
static void all_brokers_stop_together(void)
{
    start_all();
    clients_start();
    for (int i = 0; i < 6; i++) {
        pass(5000);
        struct machine *m = master();
        for (size_t k = 0; k < BROKERS; k++, pass((int64_t)sim_random(30)))
            machine_stop(other_broker(m, k));
        pass(2600);
        for (size_t k = 0; k < BROKERS; k++)
            CHECK(!other_broker(m, k)->running, "broker %zu waits for others that have stopped",
                  other_broker(m, k)->number);
        for (size_t k = 0; k < BROKERS; k++)
            machine_start(other_broker(m, k));
    }
}

/* ---- loss of power, and what random days have found ---- */

/* With synchronous flush a replica has on its disk what it has said to have, also a slow one. The master comes back last. */
static void all_lose_their_power(void)
{
    start_all();
    clients_start();
    pass(5000);
    for (int i = 0; i < 3; i++, pass(4000)) {
        struct machine *m = master();
        machine_slow_down(m, 2, 1);
        for (size_t k = 1; k < BROKERS; k++)
            machine_slow_down(other_broker(m, k), 100, 1);
        pass(1000 + (int64_t)sim_random(500));
        for (size_t k = 0; k < MACHINES; k++)
            machine_lose_power(&world.machines[k]);
        for (size_t k = 0; k < MACHINES; k++)
            if (&world.machines[k] != m)
                machine_start(&world.machines[k]);
        pass(6000);
        machine_start(m);
    }
}

/* It was back before anybody missed it, and went on as master with what its disk had kept. */
static void master_loses_its_power_for_a_moment(void)
{
    start_all();
    clients_start();
    pass(5000);
    struct machine *m = master();
    machine_lose_power(m);
    machine_start(m);
    pass(3000);
}

/* Without synchronous flush it lacks what the others have, and it is back before them. */
static void master_without_power_is_back_first(void)
{
    start_all();
    clients_start();
    for (int i = 0; i < 3; i++) {
        pass(5000);
        struct machine *m = master();
        machine_lose_power(m);
        for (size_t k = 1; k < BROKERS; k++)
            machine_kill(other_broker(m, k));
        machine_start(m);
        pass(3000);
        for (size_t k = 1; k < BROKERS; k++)
            machine_start(other_broker(m, k));
    }
}

static struct machine *next_master(const struct machine *m)
{
    for (int i = 0; i < 3000; i++, pass(1))
        for (size_t k = 1; k < BROKERS; k++)
            if (leads(other_broker(m, k)))
                return other_broker(m, k);
    FAIL("nobody takes over");
}

/* Elected alone, it lost its power before another was in sync with it. The others had all of the time before. */
static void next_master_loses_its_power_at_once(void)
{
    start_all();
    clients_start();
    for (int i = 0; i < 3; i++) {
        pass(5000);
        all_are_in_sync();
        struct machine *m = master(), *next;
        machine_kill(m);
        next = next_master(m);
        machine_lose_power(next);
        machine_start(next);
        pass(1000);
        machine_start(m);
    }
}

/* The controllers still take the best replica for alive. Elected as the only one in sync, it never came back. */
static struct machine *best_replica_loses_its_disk(void)
{
    lines_are_good();
    start_all();
    clients_start();
    pass(5000);
    all_are_in_sync();
    pass(1000);
    struct machine *m = master();
    CHECK(m->number == CONTROLLERS, "the master is not the one with the smallest priority");
    machine_replace(other_broker(m, 1));
    return m;
}

static void master_stops_after_a_replica_lost_its_disk(void)
{
    struct machine *m = best_replica_loses_its_disk();
    machine_stop(m);
    becomes_master(other_broker(m, 2));
}

/* Returns the former master. */
static struct machine *others_die_after_a_disk_is_lost(void)
{
    struct machine *m = best_replica_loses_its_disk();
    machine_kill(other_broker(m, 2));
    pass(150); /* until the controllers know, or they would keep it in sync in the master's place */
    machine_kill(m);
    return m;
}

/* No other replica runs, so the messages are only on disks. */
static void all_die_after_a_replica_lost_its_disk(void)
{
    struct machine *m = others_die_after_a_disk_is_lost();
    pass(3000);
    machine_start(m);
    becomes_master(m);
}

/* It still counts as alive, and would be the only candidate from then on. */
static void operator_chooses_a_replica_that_lost_its_disk(void)
{
    struct machine *m = others_die_after_a_disk_is_lost();
    pass(20);
    make_master(other_broker(m, 1)->conf.brokerId);
    pass(3000);
    machine_start(m);
    becomes_master(m);
}

static void master_is_moved_to_a_replica_that_lost_its_disk(void)
{
    struct machine *m = best_replica_loses_its_disk();
    make_master(other_broker(m, 1)->conf.brokerId);
    pass(500);
    machine_kill(m);
    becomes_master(other_broker(m, 2));
}

/* What it had sent before was answered as if it needed no replicas, while it was about to become one. */
static void master_stands_still_and_is_replaced(void)
{
    start_all();
    clients_start();
    pass(5000);
    for (int i = 0; i < 4; i++) {
        fibres_freeze(master(), 3500 * MS);
        pass(6000);
    }
}

/* A replica had messages of a master whose followers never had any: it was taken for one of another group. */
static void first_master_is_lost_with_its_messages(void)
{
    start_all();
    pass(5000);
    struct machine *m = master();
    cut_off_two(m, other_broker(m, 1));
    clients_start();
    pass(8000);
}

/* It stood still while another was master, and went on without having heard of that one, whose messages nobody had copied. */
static void master_misses_another_one(void)
{
    start_all();
    pass(5000);
    struct machine *m = master(), *next = other_broker(m, 1);
    fibres_freeze(m, 2900 * MS);
    make_master(next->conf.brokerId);
    pass(2000);
    cut_off_two(next, next);
    clients_start();
    pass(850);
    machine_kill(leader());
    pass(3000);
    machine_kill(next);
    machine_start(next);
    pass(1000);
}

/* The thread that takes in a new member was stopped for a moment. What operators changed meanwhile only the others had, and they died as soon as
 * the controllers knew of the new one. */
static struct machine *newcomer;

static void others_die(void)
{
    world.changed = NULL;
    operators_stop();
    for (size_t i = 1; i < BROKERS; i++)
        sim_after(0, die_alone, other_broker(newcomer, i));
}

static void changes_come_first(void)
{
    unsigned enough = operators_successes() + 10;
    world.joins = NULL;
    newcomer->unheard = true;
    while (operators_successes() < enough)
        fibre_wait(NULL, sim_now() + MS);
    world.changed = others_die;
}

void __real_replicas_await_members(struct replicas *rs, int64_t self, const int64_t *ids, size_t n, size_t sure);

void __wrap_replicas_await_members(struct replicas *rs, int64_t self, const int64_t *ids, size_t n, size_t sure)
{
    if (sure < n && world.joins)
        world.joins();
    __real_replicas_await_members(rs, self, ids, n, sure);
}

static void new_member_lacks_changes(void)
{
    lines_are_good();
    start_all();
    clients_start();
    operators_start();
    pass(5000);
    all_are_in_sync();
    newcomer = other_broker(master(), 1);
    machine_kill(newcomer);
    pass(2000);
    world.joins = changes_come_first;
    machine_start(newcomer);
    for (int i = 0; world.joins; i++, pass(100))
        CHECK(i < 300, "a replica does not get in sync");
    pass(10000);
    world.changed = NULL;
    newcomer->unheard = false;
}

/* It had copied positions, could not save them, and gave them to the next master for consumers' own. There an operator had set them
 * back meanwhile. */
static void replica_cannot_save_positions(void)
{
    start_all();
    clients_start();
    operators_start();
    for (int i = 0; i < 3; i++) {
        pass(5000);
        struct machine *m = master(), *next = other_broker(m, 1), *replica = other_broker(m, 2);
        fs_sim_bad_folder(replica->disk, "/store/config", EIO);
        pass(1000);
        cut_off_two(replica, replica);
        make_master(next->conf.brokerId);
        pass(5000);
        fs_sim_bad_folder(replica->disk, NULL, 0);
        mend_lines();
    }
}

/* What it had committed to a replica reached the master late, and set the group back there. Each change of an operator has the tables copied. */
static void consumer_commits_to_any_broker(void)
{
    lines_are_good();
    start_all();
    clients_start();
    operators_start();
    pass(5000);
    all_are_in_sync();
    roamer_start(master());
    pass(4000);
    operators_stop();
    pass(5000);
    roamer_stop();
    pass(2500);
    roamer_check();
}

/* Replicas had what an operator was told of, but not the master's disk, and it was back before anybody missed it. */
static void master_cannot_save_changes(void)
{
    start_all();
    clients_start();
    operators_start();
    pass(5000);
    struct machine *m = master();
    fs_sim_bad_folder(m->disk, "/store/config", EIO);
    unsaved_changes(m);
    pass(2000);
    operators_stop();
    pass(100);
    machine_kill(m);
    fs_sim_bad_folder(m->disk, NULL, 0);
    machine_start(m);
    pass(3000);
}

/* The retry topic was created after the deletion had looked for it, and the next topic of that name delivered the message. */
static bool never_acknowledge(const struct msg *m, unsigned response)
{
    CHECK(m->reconsume_times == 0, "a popped message of a deleted topic comes again in the new one");
    return false;
}

static void delete_when_due(void *done)
{
    static const struct topic_settings plain;
    const struct reading pop = {READ_POP, "D", "doomed", .invisible_ms = 1000, .received = never_acknowledge};
    struct sent sent;
    machine_slow_down(requests_master(), 50, 1);
    for (int i = 0; i < 6; i++) {
        while (!request_topic(pop.topic, &plain))
            pause_ms(100);
        request_send(pop.topic, STR_LIT("popped"), "", false, &sent);
        request_read(&pop);
        int64_t revived = sim_now() + (pop.invisible_ms + 1000) * MS; /* late acknowledgements get a second */
        request_send(pop.topic, STR_LIT("unread"), "", false, &sent); /* the deletion waits for its discard record */
        fibre_wait(NULL, revived + (int64_t)sim_random(100) * MS);
        while (!request_delete_topic(pop.topic))
            pause_ms(100);
    }
    *(bool *)done = true;
}

static void topic_is_deleted_while_a_pop_is_revived(void)
{
    run_client(delete_when_due);
}

/* The former master acknowledged it once the next one had it, though a third broker in sync lacked it. */
static void hand_over_to(void *next)
{
    make_master(((struct machine *)next)->conf.brokerId);
}

static void recall_during_a_handover(void *done)
{
    static const struct topic_settings plain;
    struct machine *m = requests_master(), *next = other_broker(m, 1), *third = other_broker(m, 2);
    struct sent sent;
    while (!request_topic("R", &plain) || !request_send("R", STR_LIT("recalled"),
                                                        "TIMER_DELAY_MS\1"
                                                        "60000\2",
                                                        false, &sent))
        pause_ms(100);
    world.cut[m->number][third->number] = world.cut[next->number][third->number] = true;
    sim_after(50 * MS, hand_over_to, next);
    CHECK(!request_recall("R", &sent) || !is_waited_for(third), "a recall is acknowledged that a broker in sync lacks");
    *(bool *)done = true;
}

static void master_changes_while_a_recall_waits(void)
{
    run_client(recall_during_a_handover);
}

/* Its checkpoint waited for the replicas. Then it committed its offset, which skipped the new topic's first message. */
static int popped;

static bool count_popped(const struct msg *m, unsigned response)
{
    popped += str_eqz(m->body, "new");
    return true;
}

static const struct reading late_pop = {READ_POP, "D", "doomed", .invisible_ms = 60000, .received = count_popped};

static void pop_late(void *arg)
{
    request_read(&late_pop);
}

static void lines_are_back(void *arg)
{
    mend_lines();
}

static void delete_behind_a_pop(void *done)
{
    static const struct topic_settings plain;
    struct sent sent;
    while (!request_topic(late_pop.topic, &plain) || !request_send(late_pop.topic, STR_LIT("old"), "", false, &sent))
        pause_ms(100);
    const struct machine *m = requests_master();
    for (size_t i = 1; i < BROKERS; i++)
        world.cut[m->number][other_broker(m, i)->number] = true;
    sim_after(1000 * MS, lines_are_back, NULL);
    fibre_start(NULL, "consumer", pop_late, NULL);
    pause_ms(100);
    request_delete_topic(late_pop.topic); /* not repeated if the replicas are late: that would remove the offset */
    while (!request_topic(late_pop.topic, &plain) || !request_send(late_pop.topic, STR_LIT("new"), "", false, &sent))
        pause_ms(100);
    for (int i = 0; popped == 0; i++, pause_ms(100)) {
        CHECK(i < 50, "the first message of a new topic is skipped");
        request_read(&late_pop);
    }
    *(bool *)done = true;
}

static void topic_is_deleted_while_a_pop_waits(void)
{
    run_client(delete_behind_a_pop);
}

/* To write down a vote took longer than an election: nobody could win. */
static void controllers_have_slow_disks(void)
{
    for (size_t i = 0; i < CONTROLLERS; i++)
        machine_slow_down(&world.machines[i], 2400, 1);
    start_all();
    leader_within(60000);
    for (size_t i = 0; i < CONTROLLERS; i++)
        machine_slow_down(&world.machines[i], 2, 1);
    clients_start();
}

/* The long election timeout stayed when the disks had recovered, and the next election took as long. */
static void controllers_had_slow_disks(void)
{
    lines_are_good();
    controllers_have_slow_disks();
    pass(5000);
    machine_kill(other_broker(master(), 1)); /* so that they write an entry */
    pass(5000);
    machine_kill(leader_within(1000));
    leader_within(6000);
}

/* ---- slow machines: nobody dies, so each election is a planned change ---- */

enum { QUICK_MS = 2, SLOW_MS = 400 };

static void start_quick(void)
{
    lines_are_good();
    for (size_t i = 0; i < MACHINES; i++)
        machine_slow_down(&world.machines[i], QUICK_MS, 1);
    start_all();
    clients_start();
    pass(5000);
}

static int32_t elections(void)
{
    return controller_look(leader()->controller, STR_LIT("broker-a"))->master_epoch;
}

static void slow_master_steps_aside(void)
{
    start_quick();
    struct machine *home = master();
    machine_slow_down(home, SLOW_MS, 1);
    for (int i = 0; leads(home) || is_waited_for(home); i++, pass(100))
        CHECK(i < 100, "%s", leads(home) ? "a master with a slow disk stays" : "the others wait for a slow disk");
    machine_slow_down(home, QUICK_MS, 1);
    for (int i = 0; !leads(home); i++, pass(1000))
        CHECK(i < 60, "the master does not go back to a disk that is well again");
    for (int i = 0; !is_waited_for(other_broker(home, 1)) || !is_waited_for(other_broker(home, 2)); i++, pass(1000))
        CHECK(i < 60, "a replica is left out");
}

/* It is the load, not the machine: whoever is master is slow. */
static void slowness_follows_the_master(void)
{
    start_quick();
    int32_t before = elections();
    for (int i = 0; i < 180; i++, pass(1000))
        for (size_t k = CONTROLLERS; k < MACHINES; k++)
            machine_slow_down(&world.machines[k], leads(&world.machines[k]) ? SLOW_MS : QUICK_MS, 1);
    CHECK(elections() > before, "a slow master stays");
    CHECK(elections() <= before + 4, "the master moves in circles: %d changes in 3 minutes", elections() - before);
}

/* Some disks are slow for a moment, some for minutes. */
static void an_hour_of_slow_disks(void)
{
    clients_rest(1500);
    start_quick();
    int32_t before = elections();
    for (int64_t end = sim_now() + 3600000 * MS; sim_now() < end;) {
        struct machine *m = &world.machines[sim_random(MACHINES)];
        machine_slow_down(m, sim_random(2) ? QUICK_MS : 1 + sim_random(2 * SLOW_MS), 1 + sim_random(3));
        pass((int64_t)sim_random(sim_random(2) ? 3000 : 60000));
    }
    CHECK(elections() <= before + 8, "the master moves in circles: %d changes in an hour", elections() - before);
    SAY("%d changes of the master in an hour", elections() - before);
}

const struct group_case group_cases[] = {
    {"leader_and_master_die_together", false, 2, leader_and_master_die_together},
    {"master_is_cut_off_with_a_replica", false, 2, master_is_cut_off_with_a_replica},
    {"master_starts_again_without_replicas", false, 2, master_starts_again_without_replicas},
    {"masters_change_under_load", false, 2, masters_change_under_load},
    {"stranger_says_it_has_everything", false, 2, stranger_says_it_has_everything},
    {"former_master_cuts_its_log_and_loses_its_power", true, 2, former_master_cuts_its_log_and_loses_its_power},
    {"new_member_is_elected_at_once", true, 1, new_member_is_elected_at_once},
    {"master_falls_silent", false, 2, master_falls_silent},
    {"disks_refuse_to_sync_and_power_is_lost", true, 2, disks_refuse_to_sync_and_power_is_lost},
    {"master_goes_back_to_its_machine", false, 2, master_goes_back_to_its_machine},
    {"forgotten_broker_comes_back", false, 2, forgotten_broker_comes_back},
    {"all_brokers_stop_together", false, 2, all_brokers_stop_together},
    {"all_lose_their_power", true, 2, all_lose_their_power},
    {"master_loses_its_power_for_a_moment", false, 2, master_loses_its_power_for_a_moment},
    {"master_without_power_is_back_first", false, 2, master_without_power_is_back_first},
    {"next_master_loses_its_power_at_once", false, 2, next_master_loses_its_power_at_once},
    {"master_stops_after_a_replica_lost_its_disk", false, 2, master_stops_after_a_replica_lost_its_disk},
    {"master_stops_after_a_replica_lost_its_disk_and_one_copy_is_enough", true, 1,
     master_stops_after_a_replica_lost_its_disk},
    {"all_die_after_a_replica_lost_its_disk", true, 1, all_die_after_a_replica_lost_its_disk},
    {"operator_chooses_a_replica_that_lost_its_disk", true, 1, operator_chooses_a_replica_that_lost_its_disk},
    {"master_is_moved_to_a_replica_that_lost_its_disk", false, 2, master_is_moved_to_a_replica_that_lost_its_disk},
    {"master_stands_still_and_is_replaced", false, 2, master_stands_still_and_is_replaced},
    {"first_master_is_lost_with_its_messages", false, 2, first_master_is_lost_with_its_messages},
    {"master_misses_another_one", false, 2, master_misses_another_one},
    {"new_member_lacks_changes", false, 2, new_member_lacks_changes},
    {"consumer_commits_to_any_broker", false, 2, consumer_commits_to_any_broker},
    {"replica_is_seconds_behind", false, 2, replica_is_seconds_behind},
    {"consumer_commits_to_a_former_master", false, 2, consumer_commits_to_a_former_master},
    {"replica_cannot_save_positions", false, 2, replica_cannot_save_positions},
    {"master_cannot_save_changes", false, 2, master_cannot_save_changes},
    {"topic_is_deleted_while_a_pop_is_revived", false, 2, topic_is_deleted_while_a_pop_is_revived, .every_kind = true},
    {"master_changes_while_a_recall_waits", false, 2, master_changes_while_a_recall_waits, .every_kind = true},
    {"topic_is_deleted_while_a_pop_waits", true, 2, topic_is_deleted_while_a_pop_waits, .every_kind = true},
    {"group_begins_while_replicas_hear_nothing", false, 2, group_begins_while_replicas_hear_nothing,
     .every_kind = true},
    {"confirmed_reset_acts_once", false, 2, confirmed_reset_acts_once, .every_kind = true},
    {"consumer_outlives_the_end_of_the_log", false, 2, consumer_outlives_the_end_of_the_log, .every_kind = true},
    {"group_begins_while_replicas_are_away", false, 2, group_begins_while_replicas_are_away, .every_kind = true},
    {"master_dies_after_a_group_has_begun", false, 2, master_dies_after_a_group_has_begun, .every_kind = true},
    {"masters_die_while_consumers_hold_queues", false, 2, masters_die_while_consumers_hold_queues, .every_kind = true},
    {"grant_is_asked_for_while_replicas_hear_nothing", false, 2, grant_is_asked_for_while_replicas_hear_nothing,
     .every_kind = true},
    {"controllers_have_slow_disks", false, 2, controllers_have_slow_disks},
    {"controllers_had_slow_disks", false, 2, controllers_had_slow_disks},
    {"slow_master_steps_aside", true, 2, slow_master_steps_aside},
    {"slowness_follows_the_master", true, 2, slowness_follows_the_master},
    {"all_start_when_messages_are_overdue", false, 2, all_start_when_messages_are_overdue, .every_kind = true},
    {"deposed_master_is_elected_again", false, 2, deposed_master_is_elected_again, .every_kind = true},
    {"clients_stay_with_a_master_that_is_cut_off", false, 2, clients_stay_with_a_master_that_is_cut_off,
     .every_kind = true},
    {"master_stands_still_while_its_offsets_are_copied", false, 2, master_stands_still_while_its_offsets_are_copied,
     .every_kind = true},
    {"log_expires_while_a_timer_wheel_is_behind", false, 2, log_expires_while_a_timer_wheel_is_behind,
     .every_kind = true},
    {"log_expires_while_replicas_lack_the_progress", false, 2, log_expires_while_replicas_lack_the_progress,
     .every_kind = true},
    {"backlogs_outlive_expiry_and_full_disks", true, 2, backlogs_outlive_expiry_and_full_disks, .every_kind = true},
    {"new_replica_fails_when_it_has_the_log", false, 2, new_replica_fails_when_it_has_the_log, .every_kind = true},
    {"machine_is_replaced_after_the_log_has_expired", false, 2, machine_is_replaced_after_the_log_has_expired,
     .every_kind = true},
    {"broker_has_the_disk_of_another_cluster", false, 2, broker_has_the_disk_of_another_cluster},
    {"addresses_go_to_another_cluster", false, 2, addresses_go_to_another_cluster},
    {"broker_has_a_file_of_another_cluster", false, 2, broker_has_a_file_of_another_cluster},
    {"all_crash_and_one_has_a_stale_disk", true, 2, all_crash_and_one_has_a_stale_disk},
    {"stale_disk_lacks_only_a_change", false, 2, stale_disk_lacks_only_a_change},
    {"change_is_confirmed_on_full_disks", false, 2, change_is_confirmed_on_full_disks},
    {"all_crash_and_one_has_a_damaged_end", true, 2, all_crash_and_one_has_a_damaged_end},
    {"master_has_a_damaged_record_head", false, 2, master_has_a_damaged_record_head},
    {"replica_that_was_away_founds_the_group_again", false, 2, replica_that_was_away_founds_the_group_again},
    {"locks_are_granted_at_once_after_a_clean_stop", false, 2, locks_are_granted_at_once_after_a_clean_stop},
    {"stale_broker_meets_one_that_has_left_the_set", true, 2, stale_broker_meets_one_that_has_left_the_set},
    {"master_dies_while_a_stale_broker_catches_up", true, 2, master_dies_while_a_stale_broker_catches_up},
    {"operator_chooses_a_stale_broker", true, 2, operator_chooses_a_stale_broker},
    {"broker_with_a_damaged_end_restarts_twice", true, 2, broker_with_a_damaged_end_restarts_twice},
    {"master_has_a_stale_disk", false, 2, master_has_a_stale_disk},
    {"master_has_a_stale_disk_and_the_others_were_killed", false, 2,
     master_has_a_stale_disk_and_the_others_were_killed},
    {"last_broker_in_sync_loses_its_disk", false, 2, last_broker_in_sync_loses_its_disk},
    {"last_broker_in_sync_may_acknowledge_alone", false, 2, last_broker_in_sync_may_acknowledge_alone},
    {"master_does_not_go_back_to_a_closed_port", false, 2, master_does_not_go_back_to_a_closed_port},
    {"master_is_moved_to_a_closed_port", false, 2, master_is_moved_to_a_closed_port},
    {"master_that_is_cut_off_steps_down", false, 2, master_that_is_cut_off_steps_down},
    {"master_is_moved_and_does_not_hear_of_it", false, 2, master_is_moved_and_does_not_hear_of_it},
    {"locks_are_granted_at_once_after_a_handover", false, 2, locks_are_granted_at_once_after_a_handover},
    {"all_controllers_are_lost", false, 2, all_controllers_are_lost},
    {"disk_of_the_master_hangs", false, 2, disk_of_the_master_hangs},
    {"disk_of_the_master_hangs_with_sync_flush", true, 2, disk_of_the_master_hangs},
    {"syncs_of_the_master_hang", false, 2, syncs_of_the_master_hang},
    {"syncs_of_the_master_hang_with_sync_flush", true, 2, syncs_of_the_master_hang},
    {"disk_of_an_idle_master_hangs", false, 2, disk_of_an_idle_master_hangs},
    {"disk_of_an_idle_master_hangs_with_sync_flush", true, 2, disk_of_an_idle_master_hangs},
    {"disk_of_the_master_is_full", false, 2, disk_of_the_master_is_full},
    {"disk_of_the_master_is_full_with_sync_flush", true, 2, disk_of_the_master_is_full},
    {"disk_of_the_master_is_over_its_limit", false, 2, disk_of_the_master_is_over_its_limit},
    {"disk_of_the_master_is_read_only", false, 2, disk_of_the_master_is_read_only},
    {"disk_of_the_master_is_read_only_with_sync_flush", true, 2, disk_of_the_master_is_read_only},
    {"disk_of_a_replica_is_sick", false, 2, disk_of_a_replica_is_sick},
    {"disk_of_a_replica_is_sick_with_sync_flush", true, 2, disk_of_a_replica_is_sick},
    {"two_disks_are_sick", false, 2, two_disks_are_sick},
    {"master_is_sick_and_no_replica_is_in_sync", false, 2, master_is_sick_and_no_replica_is_in_sync},
    {"all_disks_hang", false, 2, all_disks_hang},
    {"all_disks_hang_with_sync_flush", true, 2, all_disks_hang},
    {"all_disks_fill_up", false, 2, all_disks_fill_up},
    {"disk_hangs_again_and_again", false, 2, disk_hangs_again_and_again},
    {"disks_of_controllers_hang_while_they_vote", false, 2, disks_of_controllers_hang_while_they_vote},
    {"an_hour_of_slow_disks", true, 2, an_hour_of_slow_disks, .takes_long = true},
};
const size_t group_case_count = sizeof group_cases / sizeof group_cases[0];
