#include "elections.h"

#include "broker/access/rebuilding.h"
#include "broker/ha/record_head.h"
#include "disk_faults.h"
#include "operators.h"
#include "steps.h"
#include "store/replica.h"

static struct machine *healthy_master(void)
{
    lines_are_good();
    for (size_t i = 0; i < MACHINES; i++)
        machine_slow_down(&world.machines[i], 2, 1);
    start_all();
    clients_rest(400);
    clients_start();
    pass(5000);
    all_are_in_sync();
    pass(3000);
    return master();
}

static const struct replica_set *group_state(void)
{
    return controller_look(leader()->controller, STR_LIT("broker-a"));
}

static void sends_succeed_within(int64_t ms)
{
    for (size_t enough = clients_acknowledged() + 10; clients_acknowledged() < enough; ms -= 100, pass(100))
        CHECK(ms > 0, "the group acknowledges no messages");
}

/* ---- identity ---- */

void broker_has_the_disk_of_another_cluster(void)
{
    second_cluster_found();
    struct machine *m = other_broker(healthy_master(), 1);
    second_cluster_takes(UINT64_C(1) << m->number);
    pass(5000);
    CHECK(m->is_foreign && m->for_servers == NULL, "the controllers accept a broker of another cluster");
}

/* It has a leader there, and a master. */
void addresses_go_to_another_cluster(void)
{
    second_cluster_found();
    struct machine *m = healthy_master();
    second_cluster_takes(UINT64_C(1) << m->number | UINT64_C(1) << other_broker(m, 1)->number | 3);
    pass(15000);
    CHECK(m->is_foreign && m->for_servers, "the second cluster does not run");
}

/* As after a backup and a restore by a release without ids. */
void broker_has_a_file_of_another_cluster(void)
{
    static const char path[] = "/store/brokerIdentity-cluster", other[] = "{\"clusterId\":42,\"acknowledged\":0}";
    struct machine *m = other_broker(healthy_master(), 1);
    machine_kill(m);
    CHECK(fs_replace(fs_sim_fs(m->disk), path, other, sizeof other - 1) == 0, "cannot write %s", path);
}

/* ---- stale and damaged disks ---- */

static void all_crash(void)
{
    for (size_t i = 0; i < MACHINES; i++)
        machine_kill(&world.machines[i]);
}

static void starts_first(struct machine *m)
{
    for (size_t i = 0; i < CONTROLLERS; i++)
        machine_start(&world.machines[i]);
    machine_start(m);
    pass(15000);
    CHECK(m->broker && !leads(m), "a broker is elected whose log nobody has checked");
}

void all_crash_and_one_has_a_stale_disk(void)
{
    struct machine *m = healthy_master();
    struct fs_sim *snapshot = fs_sim_clone(m->disk);
    pass(2000);
    all_crash();
    machine_swap_disk(m, snapshot);
    starts_first(m);
}

static void user_is_set(struct machine *m, int32_t state)
{
    unsigned before = operators_successes();
    operators_set_user(m, state);
    for (int i = 0; operators_successes() == before; i++, pass(1))
        CHECK(i < 2000, "a change is not confirmed");
}

/* No message is sent after the snapshot, so only the marker tells the logs apart. All crash at the moment of the
 * response. The judge then looks for the user. */
void stale_disk_lacks_only_a_change(void)
{
    struct machine *m = healthy_master();
    clients_pause(true);
    user_is_set(m, 1);
    pass(7000); /* until the offsets are saved */
    struct fs_sim *snapshot = fs_sim_clone(m->disk);
    user_is_set(m, 0);
    all_crash();
    machine_swap_disk(m, snapshot);
    starts_first(m);
    clients_pause(false);
}

static void set_disks_of_brokers(enum disk_fault fault)
{
    for (size_t i = CONTROLLERS; i < MACHINES; i++)
        disk_set_fault(&world.machines[i], fault);
}

void change_is_confirmed_on_full_disks(void)
{
    /* Otherwise a full disk deletes the oldest messages. */
    static const char *const settings[][2] = {{"cleanFileForciblyEnable", "false"}, {NULL}};
    world.settings = settings;
    healthy_master();
    set_disks_of_brokers(DISK_OVER_LIMIT);
    for (int i = 0; store_not_writable(broker_store(master()->broker)) == NULL; i++, pass(1000))
        CHECK(i < 120, "a full disk is not noticed");
    int64_t end = store_log_end(broker_store(master()->broker));
    user_is_set(master(), 1);
    CHECK(store_log_end(broker_store(master()->broker)) == end, "a marker is written to a full disk");
    set_disks_of_brokers(DISK_WORKS);
}

/* The third broker is the only other candidate, and starts last. */
void stale_broker_meets_one_that_has_left_the_set(void)
{
    struct machine *m = healthy_master(), *left = other_broker(m, 1);
    struct fs_sim *snapshot = fs_sim_clone(m->disk);
    pass(2000);
    machine_kill(left);
    pass(1000);
    machine_kill(other_broker(m, 2));
    machine_swap_disk(m, snapshot);
    machine_start(left);
    machine_start(m);
    pass(5000);
    CHECK(!leads(m), "a broker is elected at once beside one with a longer log");
}

static struct {
    struct machine *stale, *complete;
    int64_t log_end;
} catching_up;

static void kill_master_when_log_is_copied(void *unused)
{
    struct broker *b = catching_up.stale->broker;
    if (b == NULL || store_log_end(broker_store(b)) < catching_up.log_end)
        sim_after(MS / 10, kill_master_when_log_is_copied, NULL);
    else
        machine_kill(catching_up.complete);
}

/* Its log then passes every check, so it has to have what operators have changed, too. */
void master_dies_while_a_stale_broker_catches_up(void)
{
    struct machine *m = healthy_master(), *left = other_broker(m, 1), *complete = other_broker(m, 2);
    operators_start();
    machine_kill(left);
    pass(2000);
    struct fs_sim *snapshot = fs_sim_clone(m->disk);
    pass(2000);
    operators_stop();
    pass(7000); /* until the offsets are saved */
    catching_up.stale = m;
    catching_up.complete = complete;
    catching_up.log_end = store_log_end(broker_store(complete->broker));
    machine_swap_disk(m, snapshot);
    becomes_master(complete);
    machine_start(m);
    kill_master_when_log_is_copied(NULL);
    for (int i = 0; complete->running; i++, pass(100))
        CHECK(i < 300, "a broker with a stale disk does not copy the log");
    machine_start(left);
    becomes_master(m);
    sends_succeed_within(30000);
}

void operator_chooses_a_stale_broker(void)
{
    struct machine *m = healthy_master(), *complete = other_broker(m, 1);
    struct fs_sim *snapshot = fs_sim_clone(m->disk);
    pass(2000);
    all_crash();
    machine_swap_disk(m, snapshot);
    starts_first(m);
    complete->port_is_closed = true;
    machine_start(complete);
    becomes_master(complete);
    make_master(m->conf.brokerId);
    pass(3000);
    CHECK(!leads(m), "a broker is elected although a living one has more");
}

void all_crash_and_one_has_a_damaged_end(void)
{
    struct machine *m = healthy_master();
    flip_bit(m, find_message(m, 3) + MSG_POS_BODY_CRC);
    all_crash();
    starts_first(m);
}

void broker_with_a_damaged_end_restarts_twice(void)
{
    struct machine *m = healthy_master(), *behind = other_broker(m, 1);
    machine_kill(behind);
    pass(8000);
    flip_bit(m, find_message(m, 3) + MSG_POS_BODY_CRC);
    all_crash();
    machine_start(behind);
    starts_first(m);
    machine_kill(m);
    machine_start(m);
    pass(5000);
    CHECK(!leads(m), "a restart makes a broker forget that it lacks messages");
}

void master_has_a_damaged_record_head(void)
{
    struct machine *m = healthy_master(), *replica = other_broker(m, 1);
    struct record_head last;
    struct err err;
    CHECK(record_head_before(broker_store(replica->broker), store_log_end(broker_store(replica->broker)), &last,
                             &err) == 0,
          "%s", err.text);
    machine_kill(replica);
    pass(15000);
    bool is_in_time = world.seed % 2 == 0;
    int64_t at = last.offset + (is_in_time ? MSG_POS_STORE_TIME_V4 + 7 : MSG_POS_MAGIC);
    flip_bit(m, at);
    machine_start(replica);
    pass(5000);
    CHECK(is_waited_for(replica), "a flipped bit on the master keeps a replica out");
    if (is_in_time) /* the master does not check a record that it has in memory (docs/durability.md), but the judge does */
        flip_bit(m, at);
}

/* Controllers that have lost their state do not know which replica was out of sync. */
void replica_that_was_away_founds_the_group_again(void)
{
    struct machine *away = healthy_master();
    machine_kill(away);
    sends_succeed_within(15000);
    all_crash();
    pass(1000);
    controllers_forget();
    for (struct machine *m = world.machines + CONTROLLERS; m < world.machines + MACHINES; m++)
        CHECK(fs_sim_fs(m->disk)->unlink(fs_sim_fs(m->disk), "/store/brokerIdentity") == 0,
              "cannot remove an identity");
    starts_first(away);
}

static void cut_log(void *offset)
{
    struct err err;
    CHECK(store_cut(&sim_here()->store_conf, fs_real(), *(int64_t *)offset, &err) == 0, "%s", err.text);
}

/* The others would cut their logs to fit it. */
static void operator_elects_stale(struct machine *m)
{
    starts_first(m);
    make_master(m->conf.brokerId);
    becomes_master(m);
    start_missing();
    sends_succeed_within(30000);
}

void master_has_a_stale_disk(void)
{
    struct machine *m = healthy_master();
    int64_t snapshot = store_log_end(broker_store(m->broker));
    pass(2000);
    for (size_t i = 0; i < CONTROLLERS; i++)
        machine_kill(&world.machines[i]);
    stop_all(0);
    fibre_start(m, "restore", cut_log, &snapshot);
    pass(500);
    operator_elects_stale(m);
}

/* What they have saved for a power failure is older than that disk. */
void master_has_a_stale_disk_and_the_others_were_killed(void)
{
    struct machine *m = healthy_master();
    struct fs_sim *snapshot = fs_sim_clone(m->disk);
    pass(2000);
    all_crash();
    machine_swap_disk(m, snapshot);
    operator_elects_stale(m);
}

/* ---- elections ---- */

static struct machine *master_is_left_alone(void)
{
    struct machine *m = healthy_master();
    machine_kill(other_broker(m, 1));
    machine_kill(other_broker(m, 2));
    pass(2000);
    CHECK(group_state()->in_sync.count == 1, "dead replicas stay in sync");
    return m;
}

void last_broker_in_sync_loses_its_disk(void)
{
    struct machine *m = master_is_left_alone();
    machine_replace(m);
    machine_start(other_broker(m, 1));
    machine_start(other_broker(m, 2));
    sends_succeed_within(15000);
}

void last_broker_in_sync_may_acknowledge_alone(void)
{
    struct machine *m = master_is_left_alone();
    m->store_conf.minInSyncReplicas = 1;
    pass(1000);
    machine_kill(m);
    machine_start(other_broker(m, 1));
    machine_start(other_broker(m, 2));
    pass(8000);
    CHECK(group_state()->master == NO_BROKER, "a broker is elected that may lack acknowledged messages");
}

void master_does_not_go_back_to_a_closed_port(void)
{
    struct machine *home = healthy_master();
    machine_kill(home);
    pass(2000);
    int32_t epoch = group_state()->master_epoch;
    home->port_is_closed = true;
    machine_start(home);
    pass(30000); /* it is due after 20 s in sync, and the controllers look every 5 s */
    CHECK(is_waited_for(home) && group_state()->master_epoch == epoch, "the master moves to a closed port");
    home->port_is_closed = false;
    pass(5000); /* until the master's next probe */
    becomes_master(home);
}

/* Only the third broker can be master. */
void master_is_moved_to_a_closed_port(void)
{
    struct machine *m = healthy_master(), *next = other_broker(m, 2);
    next->port_is_closed = true;
    make_master(next->conf.brokerId);
    becomes_master(next);
    m->port_is_closed = true;
    sends_succeed_within(30000);
}

/* ---- leases ---- */

void master_that_is_cut_off_steps_down(void)
{
    struct machine *m = healthy_master();
    struct refusal no;
    cut_off_two(m, m);
    pass(9000);
    int64_t end = store_log_end(broker_store(m->broker));
    pass(4000);
    CHECK(!leads(m), "a master that is cut off keeps its role");
    CHECK(m->broker && replicas_agree(m->broker, &no), "a former master cannot be read");
    CHECK(store_log_end(broker_store(m->broker)) >= end, "a master that knows no successor cuts its log");
    CHECK(grants_locks(master()), "its successor grants no locks");
}

void master_is_moved_and_does_not_hear_of_it(void)
{
    struct machine *m = healthy_master(), *next = other_broker(m, 1);
    for (size_t i = 0; i < CONTROLLERS; i++)
        world.cut[i][m->number] = true;
    make_master(next->conf.brokerId);
    becomes_master(next);
    pass(500);
    CHECK(!grants_locks(next), "the new master does not wait for the lease of the former one");
    pass(8000);
    CHECK(grants_locks(next), "the new master grants no locks");
}

void locks_are_granted_at_once_after_a_handover(void)
{
    struct machine *next = other_broker(healthy_master(), 1);
    make_master(next->conf.brokerId);
    becomes_master(next);
    CHECK(grants_locks(next), "a planned failover holds up locks");
}

void locks_are_granted_at_once_after_a_clean_stop(void)
{
    struct machine *m = healthy_master();
    machine_stop(m);
    while (leads(m))
        pass(10);
    CHECK(grants_locks(master()), "a clean stop holds up locks");
}

void all_controllers_are_lost(void)
{
    struct machine *m = healthy_master();
    for (size_t i = 0; i < CONTROLLERS; i++)
        machine_lose_power(&world.machines[i]);
    for (int i = 0; i < 150; i++, pass(100))
        CHECK(grants_locks(m), "a master that all replicas follow loses its lease");
    sends_succeed_within(3000);
}
