#include "late_offsets.h"

#include "broker/access/master_lease.h"
#include "broker/admin/group_admin.h"
#include "broker/offset/consumer_offset.h"
#include "broker/offset/offsets.h"
#include "steps.h"

enum { STEP_MS = 250 };

static const struct net_address no_peer;
static const struct caller somebody = {.peer = &no_peer};
static const struct offset_place place = {.group = {"late", 4}, .topic = {TOPIC, sizeof TOPIC - 1}};

static int64_t wanted, confirmed = -1;

static int64_t offset_at(const struct machine *m)
{
    return offset_query(m->broker->offsets, place.group, place.topic, 0);
}

static const struct cq *queue_at(const struct machine *m)
{
    return store_queue(m->broker->store, place.topic, 0, false);
}

static void create_group(void *arg)
{
    const struct machine *m = arg;
    const struct group_config config = GROUP_CONFIG_DEFAULT(place.group);
    struct refusal no;
    CHECK(groups_update(m->broker, &somebody, &config, 1, &no), "%s", no.text);
}

static void commit_wanted(void *arg)
{
    const struct machine *m = arg;
    struct refusal no;
    if (m->broker && consumer_offset_update(m->broker, &somebody, &place, wanted, &no))
        confirmed = wanted;
}

static void commit(struct machine *m, int64_t offset)
{
    wanted = offset;
    fibre_run(m, "commit", commit_wanted, m);
    pass(STEP_MS);
}

static struct machine *master_with_group(void)
{
    lines_are_good();
    start_all();
    clients_start();
    pass(5000);
    all_are_in_sync();
    fibre_run(master(), "group", create_group, master());
    pass(2000);
    return master();
}

/* It waited 5 s for the log, dropped the page, and asked for a newer one. So it never took any offset. */
void replica_is_seconds_behind(void)
{
    enum { LAG_MS = 7000, COPY_MS = 1500, STEPS = 140, STEPS_BACK = (LAG_MS + COPY_MS) / STEP_MS };
    struct machine *m = master_with_group(), *replica = other_broker(m, 1);
    int64_t commits[STEPS];
    for (int i = 0; i < STEPS; i++) {
        if (replica->log_lag_ns < LAG_MS * MS) /* gradually, or the master would seem silent */
            replica->log_lag_ns += STEP_MS * MS / 2;
        commit(m, cq_max(queue_at(m)));
        commits[i] = confirmed;
        CHECK(offset_at(replica) <= cq_next(queue_at(replica)), "a replica has an offset beyond its log");
        CHECK(i < STEPS / 2 || offset_at(replica) >= commits[i - STEPS_BACK],
              "the offsets of a replica are older than its log");
    }
    CHECK(leads(m) && offset_at(replica) < confirmed, "the replica is not behind");
    replica->log_lag_ns = 0;
}

/* The commits were confirmed, and replaced by the new master's older offset when the broker joined again. The seed decides
 * whether it is back before it has stepped down, and whether the last commit repeats one that it took as master. */
void consumer_commits_to_a_former_master(void)
{
    struct machine *m = master_with_group();
    bool steps_down = world.seed % 3 != 0, repeats = world.seed % 3 == 1;
    commit(m, 1);
    pass(2000);
    CHECK(cq_max(queue_at(m)) >= 4, "there are too few messages");
    cut_off_two(m, m);
    commit(m, 2);
    confirmed = 1; /* a failover may lose the last commits of a master */
    pass(master_lease_ms(m->broker->lease) + 3000);
    commit(m, 3);
    if (steps_down) {
        for (int i = 0; leads(m); i++, pass(100))
            CHECK(i < 200, "a master that is cut off keeps its role");
        pass(2000);
        commit(m, repeats ? offset_at(m) : 4);
        CHECK(confirmed == wanted, "a former master takes no commits");
    }
    mend_lines();
    pass(5000);
    for (int i = 0; offset_at(master()) < confirmed; i++, pass(100))
        CHECK(i < 200, "the commit of %" PRId64 " was confirmed, and the group is at %" PRId64, confirmed,
              offset_at(master()));
}
