/*
 * The seed chooses a sequence of sends, reads, resets, new and deleted groups, failovers, absent and new replicas, and jumps of two
 * hours. Throughout, no group may be moved past a message, and in the end each one gets all that were acknowledged.
 */
#include "backlogs.h"

#include "base/minmax.h"
#include "requests.h"
#include "steps.h"
#include "store/queue/consumequeue.h"

#define KEPT   "kept"
#define PASSES "passes" /* its group keeps up, so its messages are what cleaning can free */

enum { GROUPS = 3, STEPS = 45, BODY = 3000, FILE_BYTES = 65536, DISK_BYTES = 80 * FILE_BYTES, BURST = 250 };
enum { PATIENCE = 600, HOUR_MS = 3600000 };

static struct consumer {
    const char *group, *topic;
    bool exists;
    int64_t wanted;   /* the first offset that it has not got since its last reset */
    int64_t position; /* of its next pull */
} consumers[GROUPS + 1] = {{"first", KEPT}, {"second", KEPT}, {"third", KEPT}, {"quick", PASSES}};

static struct consumer *const quick = &consumers[GROUPS], *reading;
static int64_t kept_end, passes_end; /* behind the last acknowledged messages */
static int64_t gone_below;           /* the highest offset at which a replica's queue has begun */
static struct machine *away;

#define UNTIL(done)                                                                                                    \
    for (int tries = 0; !(done); tries++, pause_ms(100))                                                               \
    CHECK(tries < PATIENCE, "this does not succeed: " #done)

/* ---- clients ---- */

static bool received(const struct msg *m, unsigned response)
{
    CHECK(m->queue_offset <= reading->wanted, "group %s misses the messages from %" PRId64 " to %" PRId64,
          reading->group, reading->wanted, m->queue_offset);
    reading->wanted += m->queue_offset == reading->wanted;
    return true;
}

/* Each pull commits the offset at which it begins. */
static bool pull_to(struct consumer *c, int64_t end)
{
    struct reading r = {READ_ALL, c->group, .is_default = true, .received = received};
    snprintf(r.topic, sizeof r.topic, "%s", c->topic);
    reading = c;
    for (bool moves = true; moves && c->wanted < end;) {
        int64_t before = c->position;
        moves = request_pull_from(&r, &c->position) && c->position != before;
        CHECK(c->position <= c->wanted || c->position == before, "group %s is moved from %" PRId64 " to %" PRId64,
              c->group, c->wanted, c->position);
    }
    return c->wanted >= end;
}

static void send_burst(const char *topic, int64_t *end)
{
    static char body[BODY];
    struct sent sent;
    memset(body, 'x', sizeof body);
    for (int n = (int)sim_random(BURST); n > 0 && request_send(topic, str_make(body, BODY), "", false, &sent); n--)
        *end = max_i64(*end, sent.queue_offset + 1);
}

static void send_kept(void)
{
    send_burst(KEPT, &kept_end);
}

static void send_passing(void)
{
    send_burst(PASSES, &passes_end);
    (void)pull_to(quick, passes_end);
}

static void read_some(void)
{
    struct consumer *c = &consumers[sim_random(GROUPS)];
    if (c->exists)
        (void)pull_to(c, min_i64(c->wanted + (int64_t)sim_random(4 * BURST), kept_end));
}

/* ---- operators ---- */

static void note_what_is_gone(void)
{
    for (const struct machine *m = world.machines + CONTROLLERS; m < world.machines + MACHINES; m++) {
        const struct cq *q = m->broker ? store_queue(broker_store(m->broker), STR_LIT(KEPT), 0, false) : NULL;
        gone_below = max_i64(gone_below, q ? cq_min(q) : 0);
    }
}

/* Read messages may go until the reset is confirmed. From then on the group is owed those that are left. */
static void reset_or_create(void)
{
    struct consumer *c = &consumers[sim_random(GROUPS)];
    note_what_is_gone();
    int64_t from = min_i64(gone_below, c->exists ? c->wanted : kept_end);
    int64_t offset = from + (int64_t)sim_random((uint64_t)((c->exists ? c->wanted : kept_end) - from + 1));
    if (offset < gone_below)
        return;
    SAY("operator: group %s goes to %" PRId64, c->group, offset);
    UNTIL(request_group(c->group, false) && request_reset(c->group, KEPT, offset));
    note_what_is_gone();
    c->wanted = c->exists ? min_i64(c->wanted, max_i64(offset, gone_below)) : max_i64(offset, gone_below);
    c->position = c->exists ? c->position : offset;
    c->exists = true;
}

static void delete_group(void)
{
    struct consumer *c = &consumers[sim_random(GROUPS)];
    SAY("operator: group %s is deleted", c->group);
    UNTIL(!c->exists || request_delete_group(c->group));
    c->exists = false;
}

static void begin(void)
{
    UNTIL(request_topic(KEPT, &(struct topic_settings){0}) && request_topic(PASSES, &(struct topic_settings){0}));
    for (struct consumer *c = consumers; c <= quick; c++) {
        UNTIL(request_group(c->group, false) && request_reset(c->group, c->topic, 0));
        c->exists = true;
    }
}

static void read_everything(void)
{
    for (struct consumer *c = consumers; c <= quick; c++)
        UNTIL(!c->exists || pull_to(c, c == quick ? passes_end : kept_end));
}

/* ---- machines ---- */

static void come_back(void)
{
    away = NULL;
    mend_lines();
    start_missing();
    pass(3000);
    /* One that was cut off counts as slow, for longer each time, and may have to make room first. */
    for (size_t i = CONTROLLERS; i < MACHINES; i++)
        for (int tries = 0; !is_waited_for(&world.machines[i]); tries++, pass(1000))
            CHECK(tries < PATIENCE, "broker %zu does not get in sync", i);
}

static void fail_over(void)
{
    come_back();
    if (sim_random(2)) {
        machine_kill(master());
        master();
        start_missing();
    } else {
        make_master(other_broker(master(), 1 + sim_random(2))->conf.brokerId);
    }
    pass(3000);
}

/* One that is cut off goes on cleaning, by offsets that get old. */
static void go_away(void)
{
    come_back();
    away = other_broker(master(), 1 + sim_random(2));
    if (sim_random(2))
        machine_kill(away);
    else
        cut_off_two(away, away);
    pass(5000);
}

static void replace_machine(void)
{
    come_back();
    struct machine *m = other_broker(master(), sim_random(BROKERS));
    machine_replace(m);
    fs_sim_space(m->disk, DISK_BYTES);
    pass(5000);
    come_back();
}

static void let_hours_pass(void)
{
    note_what_is_gone();
    stop_all(2 * HOUR_MS);
    come_back();
}

static void clean_for(int64_t ms)
{
    for (; ms > 0; ms -= 500, pass(500))
        for (struct machine *m = world.machines + CONTROLLERS; m < world.machines + MACHINES; m++)
            if (m->broker)
                store_clean_now(broker_store(m->broker));
    note_what_is_gone();
}

/* ---- the day ---- */

static struct {
    void (*fn)(void);
    bool is_done;
} action;

static void run_action(void *unused)
{
    action.fn();
    action.is_done = true;
}

static void as_client(void (*fn)(void))
{
    action.fn = fn;
    action.is_done = false;
    fibre_start(NULL, "client", run_action, NULL);
    while (!action.is_done)
        pass(100);
}

static void set_disks(int64_t bytes)
{
    for (size_t i = CONTROLLERS; i < MACHINES; i++)
        fs_sim_space(world.machines[i].disk, bytes);
}

void backlogs_outlive_expiry_and_full_disks(void)
{
    static void (*const of_clients[])(void) = {send_kept, send_kept, send_kept,       send_passing, send_passing,
                                               read_some, read_some, reset_or_create, delete_group, reset_or_create};
    static void (*const of_machines[])(void) = {fail_over, go_away, come_back, replace_machine, let_hours_pass};
    static const char *const settings[][2] = {
        {"flushConsumerOffsetInterval", "2000"}, {"deleteGraceHours", "0"}, {NULL}};
    world.settings = settings;
    world.expires = true;
    world.log_file_bytes = FILE_BYTES;
    set_disks(DISK_BYTES);
    lines_are_good();
    start_all();
    clients_pause(true);
    clients_start();
    pass(5000);
    all_are_in_sync();
    as_client(begin);
    for (int step = 0; step < STEPS; step++) {
        if (sim_random(4) == 0)
            of_machines[sim_random(sizeof of_machines / sizeof of_machines[0])]();
        as_client(of_clients[sim_random(sizeof of_clients / sizeof of_clients[0])]);
        clean_for((int64_t)sim_random(2500));
    }
    let_hours_pass();
    clean_for(10000);
    CHECK(store_log_begin(broker_store(master()->broker)) > 0, "no log file was deleted");
    fail_over();
    as_client(read_everything);
    set_disks(INT64_MAX / 2);
    clients_pause(false);
}
