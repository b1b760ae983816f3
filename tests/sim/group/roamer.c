#include "roamer.h"

#include "broker/admin/group_admin.h"
#include "broker/offset/consumer_offset.h"
#include "broker/offset/offsets.h"

#define GROUP STR_LIT("roamer")
enum { PAUSE_MS = 6 };

static const struct net_address no_peer;
static const struct caller somebody = {.peer = &no_peer};
static const struct offset_place place = {.group = {"roamer", 6}, .topic = {TOPIC, sizeof TOPIC - 1}};

static struct machine *master;
static bool runs;
static int64_t last, last_there = -1; /* its position, and the one that the master was told */

static int64_t position_there(void)
{
    return offset_query(master->broker->offsets, GROUP, STR_LIT(TOPIC), 0);
}

/* It has consumed all that this broker shows. */
static void commit(void *arg)
{
    const struct machine *m = arg;
    struct cq *q = m->broker ? store_queue(m->broker->store, STR_LIT(TOPIC), 0, false) : NULL;
    struct refusal no;
    if (q == NULL || cq_max(q) <= last)
        return;
    if (!consumer_offset_update(m->broker, &somebody, &place, cq_max(q), &no))
        return; /* it does not know the group yet */
    last = cq_max(q);
    if (m == master)
        last_there = last;
    SAY("the consumer commits %" PRId64 " to broker %zu", last, m->number);
}

static void look(void *arg)
{
    int64_t now = position_there();
    CHECK(now >= last_there, "the consumer has committed %" PRId64 " to the master, and is at %" PRId64 " now",
          last_there, now);
}

static void go_on(void *arg)
{
    if (!runs)
        return;
    fibre_run(master, "look", look, NULL);
    struct machine *m = &world.machines[CONTROLLERS + sim_random(BROKERS)];
    fibre_run(m, "commit", commit, m);
    sim_after((1 + (int64_t)sim_random(PAUSE_MS)) * MS, go_on, NULL);
}

static void begin(void *arg)
{
    const struct group_config config = GROUP_CONFIG_DEFAULT(GROUP);
    struct refusal no;
    CHECK(groups_update(master->broker, &somebody, &config, 1, &no), "%s", no.text);
    commit(master);
    runs = true;
    sim_after(0, go_on, NULL);
}

void roamer_start(struct machine *m)
{
    master = m;
    fibre_run(m, "commit", begin, NULL);
}

void roamer_stop(void)
{
    runs = false;
}

static void look_again(void *arg)
{
    CHECK(position_there() == last, "the consumer has committed %" PRId64 ", and is at %" PRId64 " for the master",
          last, position_there());
}

void roamer_check(void)
{
    fibre_run(master, "look", look_again, NULL);
}
