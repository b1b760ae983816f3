/* Disks with wrong contents: those of a second cluster with the same names and addresses, and flipped bits. */
#include "steps.h"

#include "store/queue/consumequeue.h"
#include "store/replica.h"

/* ---- a second cluster ---- */

static struct fs_sim *other_disk[MACHINES]; /* of the machine that does not have the address now */

static void swap(struct machine *m)
{
    other_disk[m->number] = machine_swap_disk(m, other_disk[m->number]);
    m->is_foreign = !m->is_foreign;
}

/* A server without an id joins whichever cluster it meets first. */
static bool all_have_an_id(void)
{
    for (const struct machine *m = world.machines; m < world.machines + MACHINES; m++) {
        if (is_broker(m) ? m->for_servers == NULL || *broker_cluster_id(m->for_servers) == 0
                         : m->controller == NULL || controller_cluster_id(m->controller) == 0)
            return false;
    }
    return true;
}

void second_cluster_found(void)
{
    for (size_t i = 0; i < MACHINES; i++)
        world.machines[i].is_foreign = true;
    start_all();
    while (!all_have_an_id()) {
        CHECK(sim_now() < 60000 * MS, "the second cluster does not start");
        pass(100);
    }
    /* Its epochs and its log may get ahead of those of the first one. */
    for (int i = 0; i < 24; i++, pass(200)) {
        clients_send_foreign(&world.machines[CONTROLLERS + i % BROKERS]);
        if (sim_random(4) == 0)
            make_master(1 + (int64_t)sim_random(BROKERS));
    }
    for (size_t i = 0; i < MACHINES; i++)
        swap(&world.machines[i]);
    pass(10000); /* until nothing is in flight */
}

void second_cluster_takes(uint64_t which)
{
    if (other_disk[0] == NULL || !all_have_an_id())
        return;
    for (struct machine *m = world.machines; m < world.machines + MACHINES; m++) {
        if (m->is_foreign || (which >> m->number & 1) == 0)
            continue;
        SAY("the address of machine %zu goes to the second cluster", m->number);
        swap(m);
        machine_start(m);
    }
}

void second_cluster_leaves(void *unused)
{
    for (struct machine *m = world.machines; m < world.machines + MACHINES; m++) {
        if (!m->is_foreign)
            continue;
        /* Its own producer uses only queue 0. */
        struct cq *q = m->for_servers ? store_queue(broker_store(m->for_servers), STR_LIT(TOPIC), 1, false) : NULL;
        CHECK(q == NULL || cq_max(q) == 0, "the second cluster has messages of the first");
        SAY("machine %zu has its address again", m->number);
        swap(m);
    }
}

/* ---- flipped bits ---- */

struct search {
    int64_t back, found;
};

static void search_queue(void *arg)
{
    struct search *search = arg;
    struct store *s = sim_here()->broker ? broker_store(sim_here()->broker) : NULL;
    struct cq *q = s ? store_queue(s, STR_LIT(TOPIC), 0, false) : NULL;
    struct get_result r;
    struct msg_view v;
    if (q == NULL || cq_max(q) <= search->back)
        return;
    store_get(s, q, cq_max(q) - 1 - search->back, 1, 1 << 20, NULL, NULL, true, &r);
    if (r.status == GET_FOUND && msg_decode(r.ranges[0].map, r.ranges[0].len, &v) == MSG_OK &&
        v.m.physical_offset + v.size <= store_flushed(s))
        search->found = v.m.physical_offset;
    store_release(s, &r);
}

int64_t find_message(struct machine *m, int64_t back)
{
    static struct search search;
    search = (struct search){back, -1};
    fibre_run(m, "search", search_queue, &search);
    pass(1);
    return search.found;
}

void flip_bit(struct machine *m, int64_t log_offset)
{
    char path[64];
    int64_t position = log_offset % m->store_conf.mappedFileSizeCommitLog;
    SAY("a bit flips at log offset %" PRId64 " of machine %zu", log_offset, m->number);
    snprintf(path, sizeof path, "/store/commitlog/%020" PRId64, log_offset - position);
    fs_sim_flip(m->disk, path, position, (unsigned)(log_offset % 7));
    world.logs_have_holes = true;
}
