#include "steps.h"

void start_all(void)
{
    for (size_t i = 0; i < MACHINES; i++)
        machine_start(&world.machines[i]);
}

void pass(int64_t ms)
{
    sim_run(ms * MS);
}

bool leads(const struct machine *m)
{
    return m->broker && m->store_conf.brokerRole != ROLE_SLAVE;
}

/* Otherwise replicas leave the in-sync set again and again, and a group that is never calm keeps its master. */
void lines_are_good(void)
{
    world.delay_ns = MS;
}

struct machine *master(void)
{
    for (int i = 0; i < 100; i++, pass(100))
        for (size_t k = CONTROLLERS; k < MACHINES; k++)
            if (leads(&world.machines[k]))
                return &world.machines[k];
    FAIL("there is no master");
}

struct machine *other_broker(const struct machine *m, size_t n)
{
    return &world.machines[CONTROLLERS + (m->number - CONTROLLERS + n) % BROKERS];
}

struct machine *leader_within(int64_t ms)
{
    for (; ms > 0; ms -= 100, pass(100))
        for (size_t k = 0; k < CONTROLLERS; k++) {
            struct machine *m = &world.machines[k], *before = sim_as(m);
            bool leads = m->controller && controller_leads(m->controller);
            sim_as(before);
            if (leads)
                return m;
        }
    FAIL("no controller leads");
}

struct machine *leader(void)
{
    return leader_within(10000);
}

bool is_waited_for(const struct machine *m)
{
    const struct replica_set *s = controller_look(leader()->controller, STR_LIT("broker-a"));
    return id_set_has(&s->in_sync, m->conf.brokerId ? m->conf.brokerId : s->master);
}

/* Only then can another one become master. */
void all_are_in_sync(void)
{
    for (size_t i = CONTROLLERS; i < MACHINES; i++)
        for (int n = 0; !is_waited_for(&world.machines[i]); n++, pass(100))
            CHECK(n < 3000, "a replica does not get in sync"); /* one that was called slow stays out for 30 s or more */
}

/* Of the others only those reach them that are on the same side. */
void cut_off_two(const struct machine *a, const struct machine *b)
{
    for (size_t i = 0; i < MACHINES; i++)
        for (size_t k = 0; k < MACHINES; k++) {
            bool one = i == a->number || i == b->number, other = k == a->number || k == b->number;
            world.cut[i][k] = one != other;
        }
}

void becomes_master(const struct machine *m)
{
    for (int i = 0; !leads(m); i++, pass(100))
        CHECK(i < 100, "broker %zu has all acknowledged messages, and does not become master", m->number);
}

void run_client(void (*client)(void *done))
{
    bool done = false;
    lines_are_good();
    start_all();
    clients_start();
    pass(5000);
    all_are_in_sync();
    fibre_start(NULL, "client", client, &done);
    for (int i = 0; i < 120 && !done; i++)
        pass(1000);
    CHECK(done, "the requests of a client do not succeed");
}
