#include "losses.h"

#include "days.h"
#include "every_kind.h"
#include "requests.h"

#define EACH_BROKER(m) for (struct machine *m = world.machines + CONTROLLERS; m < world.machines + MACHINES; m++)

static struct machine *master(void)
{
    for (int i = 0; requests_master() == NULL; i++, sim_run(100 * MS))
        CHECK(i < 100, "there is no master");
    return requests_master();
}

/* Lets all machines work until messages of every kind wait. */
static struct machine *healthy_master(void)
{
    trouble_ends();
    sim_run(8000 * MS);
    return master();
}

static void start_clients(void)
{
    clients_start();
    kinds_start();
}

static void cut_off(const struct machine *m)
{
    for (size_t i = 0; i < MACHINES; i++)
        world.cut[i][m->number] = world.cut[m->number][i] = i != m->number;
}

/* Nothing is visible at the first master until a replica has confirmed it. That was taken for "no longer in the log". */
void all_start_when_messages_are_overdue(void)
{
    start_clients();
    struct machine *first = healthy_master();
    for (struct machine *m = world.machines; m < world.machines + MACHINES; m++) {
        machine_kill(m);
        m->wall_ns += 60000 * MS;
    }
    EACH_BROKER(m)
        world.cut[first->number][m->number] = world.cut[m->number][first->number] = m != first;
    start_missing();
    sim_run(8000 * MS);
}

/* It delivers without replicas, and cuts these deliveries off its log when it is deposed. It kept their progress. */
void deposed_master_is_elected_again(void)
{
    start_clients();
    struct machine *deposed = healthy_master();
    EACH_BROKER(m)
        if (m != deposed)
            machine_kill(m);
    sim_run(2 * KINDS_WAIT_MS * MS);
    cut_off(deposed);
    start_missing();
    for (int i = 0; requests_master() == deposed; i++, sim_run(MS))
        CHECK(i < 20000, "no other master is elected");
    const struct machine *next = requests_master();
    /* The next master must die at once, or it would deliver those messages itself. */
    EACH_BROKER(m)
        if (m != deposed)
            machine_kill(m);
    mend_lines();
    sim_run(8000 * MS);
    /* Without the next master, the deposed one has a chance to be elected. */
    EACH_BROKER(m)
        if (m != deposed && m != next)
            machine_start(m);
    sim_run(20000 * MS);
}

/* What it acknowledged meanwhile, such as a recall, was unknown to the next master. */
void clients_stay_with_a_master_that_is_cut_off(void)
{
    start_clients();
    for (int i = 0; i < 3; i++) {
        cut_off(healthy_master());
        sim_run(4000 * MS);
    }
}

/* The next master had asked it for offsets as a slave. When the response came, it gave it those of its own pops. */
void master_stands_still_while_its_offsets_are_copied(void)
{
    start_clients();
    for (int i = 0; i < 3; i++) {
        healthy_master()->freezes_ns = 2900 * MS;
        sim_run(4000 * MS);
    }
}

static void clean_for(int64_t ms)
{
    for (; ms > 0; ms -= 500, sim_run(500 * MS))
        EACH_BROKER(m)
            if (m->broker)
                store_clean_now(broker_store(m->broker));
}

/* The next master began before the progress for which the files were deleted, and reported their half messages as lost. */
void log_expires_while_replicas_lack_the_progress(void)
{
    world.expires = true;
    world.delay_ns = MS;
    start_clients();
    healthy_master();
    stop_all(7200000);
    healthy_master();
    EACH_BROKER(m)
        m->unheard = true;
    clean_for(12000);
    CHECK(store_log_begin(broker_store(master()->broker)) == 0, "a file expires for progress that no replica has");
    EACH_BROKER(m)
        m->unheard = false;
    clean_for(10000);
    CHECK(store_log_begin(broker_store(master()->broker)) > 0, "no file expires");
}

/* As master after a restart, such a replica reported the timed messages of the deleted files as lost. */
void log_expires_while_a_timer_wheel_is_behind(void)
{
    world.expires = true;
    world.delay_ns = MS;
    start_clients();
    healthy_master();
    stop_all(7200000);
    /* Not the first broker, to which the master goes back. */
    struct machine *m = &world.machines[MACHINES - 1];
    m -= m == healthy_master();
    m->store_conf.timerStopEnqueue = true;
    sim_run(2000 * MS);
    clean_for(8000);
    CHECK(store_log_begin(broker_store(m->broker)) == 0, "a file expires before the wheel has passed it");
    m->store_conf.timerStopEnqueue = false;
    clean_for(7000);
    CHECK(store_log_begin(broker_store(m->broker)) > 0, "no file expires");
}

/* Retention took the messages that still waited, and the new machine did not get the keys that only compaction logs had. */
void machine_is_replaced_after_the_log_has_expired(void)
{
    world.expires = true;
    start_clients();
    healthy_master();
    stop_all(7200000);
    trouble_ends();
    clean_for(7000);
    machine_replace(&world.machines[CONTROLLERS + (master()->number - CONTROLLERS + 1) % BROKERS]);
}

/* ---- a queue whose messages have all left the log ---- */

enum { IDLE_MESSAGES = 3 };

static void fill_idle_queue(void *unused)
{
    struct sent sent = {.queue_offset = -1};
    while (!request_topic("idle", &(struct topic_settings){"+reserve.time", "1"}))
        fibre_wait(NULL, sim_now() + 100 * MS);
    while (sent.queue_offset < IDLE_MESSAGES - 1)
        if (!request_send("idle", STR_LIT("old"), "", false, &sent))
            fibre_wait(NULL, sim_now() + 100 * MS);
}

static void expect_idle_end(struct machine *m, const char *when)
{
    const struct cq *q = store_queue(broker_store(m->broker), STR_LIT("idle"), 0, false);
    CHECK(q && cq_next(q) >= IDLE_MESSAGES, "%s, broker %zu would begin a queue at offset 0 again", when, m->number);
}

static bool has_later_log(const struct machine *m)
{
    const struct store *s = m->broker ? broker_store(m->broker) : NULL;
    return s && store_log_begin(s) > 0 && store_log_end(s) > store_log_begin(s);
}

/* It was elected before its first comparison, and consumers skipped as many new messages as such a queue had had. */
void new_replica_fails_when_it_has_the_log(void)
{
    world.lacks_trash = true; /* it keeps a log file in which the operator has deleted a topic and used it again */
    world.expires = true;
    start_clients();
    fibre_run(NULL, "idle", fill_idle_queue, NULL);
    healthy_master();
    sim_run(10000 * MS); /* so that their log file gets full */
    stop_all(7200000);
    healthy_master();
    clean_for(10000);
    const struct cq *q = store_queue(broker_store(master()->broker), STR_LIT("idle"), 0, false);
    CHECK(q && cq_min(q) >= IDLE_MESSAGES, "the idle queue does not expire");
    CHECK(has_later_log(master()), "the master's log does not expire");
    struct machine *m = &world.machines[CONTROLLERS + (master()->number - CONTROLLERS + 1) % BROKERS];
    machine_replace(m);
    m->store_conf.sharedQueuesFrom = (int32_t)(world.seed % 2);
    for (int ms = 0; !has_later_log(m); ms++, sim_run(MS)) {
        CHECK(ms < 60000, "the new replica does not copy the log");
        start_missing();
    }
    expect_idle_end(m, "with the first records");
    machine_lose_power(m);
    EACH_BROKER(other)
        world.cut[other->number][m->number] = world.cut[m->number][other->number] = other != m;
    for (int ms = 0; m->broker == NULL; ms += 100, sim_run(100 * MS)) {
        CHECK(ms < 60000, "the new replica does not start");
        start_missing();
    }
    expect_idle_end(m, "after a power failure");
}
