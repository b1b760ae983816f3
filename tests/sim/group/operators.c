#include "operators.h"

#include "clients.h"

#include "broker/access/users.h"
#include "broker/admin/group_admin.h"
#include "broker/admin/offset_admin.h"
#include "broker/admin/topic_admin.h"
#include "broker/group/subscription_group.h"
#include "broker/offset/consumer_offset.h"
#include "broker/topic/topic_manager.h"
#include "serve/ha/ha_answers.h"

enum { THINGS = 7, STATES = 15, PAUSE_MS = 400, PATIENCE_MS = 4000, LOOK_MS = 2 };

/* What an operator changes. The state 0 means that there is none. */
struct sort {
    char letter;
    int64_t (*get)(struct broker *b, struct str name, struct arena *a);
    bool (*set)(struct broker *b, struct str name, int32_t state);
};

static struct thing {
    char name[8];
    const struct sort *sort;
    int32_t sure;            /* the last change that was answered with success */
    bool may_be[STATES + 1]; /* changes since then that were not: each may have been made or not */
    unsigned powerless;      /* brokers that have lost their power since then, by bits */
    struct machine *master;  /* as far as the operator knows */
    struct change *now;      /* NULL: none is under way */
    struct change *begun;    /* all that a broker has begun, the last one first */
} things[THINGS];
static bool stopped;
static unsigned successes;

struct change {
    struct thing *thing;
    struct machine *to;
    int32_t state;
    int64_t until;
    bool good;
    struct change *before; /* in thing->begun */
    unsigned boot;         /* of the process that has begun it */
    int64_t ended;         /* 0: not yet */
};

/* ---- at the broker ---- */

static const struct net_address no_peer;
static const struct caller admin = {.peer = &no_peer};

static int64_t get_topic(struct broker *b, struct str name, struct arena *a)
{
    struct topic_config c;
    return topic_config_of(b->topics, name, a, &c) ? c.read_queue_nums : 0;
}

static bool set_topic(struct broker *b, struct str name, int32_t queues)
{
    struct topic_config c = TOPIC_CONFIG_DEFAULT(name);
    struct refusal no;
    c.read_queue_nums = c.write_queue_nums = queues;
    return queues ? topics_update(b, &admin, &c, 1, &no) : topics_remove(b, &admin, &name, 1, &no);
}

static int64_t get_position(struct broker *b, struct str group, struct arena *a)
{
    int64_t offset = offset_query(b->offsets, group, STR_LIT(TOPIC), 0);
    return offset < 0 ? 0 : offset;
}

static bool set_position(struct broker *b, struct str group, int32_t offset)
{
    const struct group_config config = GROUP_CONFIG_DEFAULT(group);
    const struct reset_args args = {.group = group, .topic = STR_LIT(TOPIC), .offset = offset};
    struct arena a = {0};
    struct queue_offset *queues;
    struct refusal no;
    size_t n;
    bool done = groups_update(b, &admin, &config, 1, &no) && offsets_reset(b, &admin, &args, &a, &queues, &n, &no);
    arena_free(&a);
    CHECK(done || no.code == REFUSED_SYSTEM_ERROR, "no new position: %s", no.text);
    return done;
}

static int64_t get_group(struct broker *b, struct str name, struct arena *a)
{
    const struct group *g = group_known(b->groups, name);
    return g ? group_retries(g, -1) : 0;
}

static bool set_group(struct broker *b, struct str name, int32_t retries)
{
    struct group_config c = GROUP_CONFIG_DEFAULT(name);
    struct refusal no;
    c.retry_max_times = retries;
    return retries ? groups_update(b, &admin, &c, 1, &no) : groups_remove(b, &admin, &name, 1, true, &no);
}

/* The state of a user is the address 10.0.1.N from which it may send. */
static int64_t get_user(struct broker *b, struct str name, struct arena *a)
{
    struct acl_info *acl;
    struct refusal no;
    size_t n = 0;
    int64_t state = 0;
    if (access_acls(broker_access(b), &admin, name, STR_NULL, a, &acl, &n, &no) && n && acl->policy_count)
        CHECK(str_to_i64(str_skip(acl->policies->entries->source_ips[0], strlen("10.0.1.")), &state),
              "a policy has changed");
    return state;
}

static bool set_user(struct broker *b, struct str name, int32_t state)
{
    char subject[16], address[24];
    struct refusal no;
    if (state == 0)
        return access_delete_user(broker_access(b), &admin, name, &no);
    snprintf(subject, sizeof subject, "User:%.*s", STR_ARG(name));
    snprintf(address, sizeof address, "10.0.1.%d", state);
    const struct str action = STR_LIT("Pub"), from = str_from(address);
    const struct policy_entry entry = {STR_LIT("Topic:" TOPIC), &action, &from, 1, 1, STR_LIT("Allow")};
    const struct acl_info acl = {str_from(subject), &(struct policy){STR_LIT("Custom"), &entry, 1}, 1};
    access_create_user(broker_access(b), &admin, &(struct user_info){name, STR_LIT("a long secret")}, &no);
    return access_put_acl(broker_access(b), &admin, &acl, &no);
}

static const struct sort topics = {'t', get_topic, set_topic}, positions = {'g', get_position, set_position},
                         groups = {'s', get_group, set_group}, users = {'u', get_user, set_user};

/* Changes that were given up may still be made after the one that succeeded, if a broker stood still or its disk was slow. */
static void forget_others(struct thing *t, const struct change *good)
{
    int64_t sent = good->until - PATIENCE_MS * MS;
    memset(t->may_be, 0, sizeof t->may_be);
    for (const struct change *k = t->begun; k; k = k->before)
        if (k->ended ? k->ended >= sent : k->boot == k->to->boots)
            t->may_be[k->state] = true;
}

static void answered(void *arg)
{
    struct change *k = arg;
    struct thing *t = k->thing;
    if (t->now != k || sim_now() > k->until)
        return;
    t->now = NULL;
    if (k->good) {
        forget_others(t, k);
        t->sure = k->state;
        t->powerless = 0;
        successes++;
        SAY("operator: %s has %d, says broker %zu", t->name, k->state, k->to->number);
    } else {
        t->master = &world.machines[CONTROLLERS + sim_random(BROKERS)];
    }
}

/* The answer waits for the replicas. */
static void serve_now(struct change *k)
{
    struct broker *b = k->to->broker;
    bool master = b && b->store_conf->brokerRole != ROLE_SLAVE;
    k->boot = k->to->boots;
    k->before = k->thing->begun;
    k->thing->begun = k;
    bool made = master && k->thing->sort->set(b, str_from(k->thing->name), k->state);
    k->ended = sim_now();
    if (made) {
        struct ha_change change = ha_change_made(b);
        enum ha_fate fate = HA_WAITS;
        while (k->to->broker == b && sim_now() < k->until && (fate = ha_change_fate(b, &change)) == HA_WAITS)
            fibre_wait(NULL, sim_now() + LOOK_MS * MS);
        k->good = fate == HA_KEPT;
    }
}

/* As a worker of the face, which the broker waits for before it closes. */
static void serve(void *arg)
{
    struct change *k = arg;
    k->to->workers++;
    serve_now(k);
    if (--k->to->workers == 0)
        fibre_wake(&k->to->workers, true);
    network_send(k->to, &world.machines[0], answered, k);
}

/* ---- at the operator ---- */

static void arrive(void *arg)
{
    struct change *k = arg;
    if (k->to->running && k->to->broker && sim_now() < k->until)
        fibre_run(k->to, "operator", serve, k);
}

static void send_change(struct thing *t, int32_t state)
{
    struct change *k = calloc(1, sizeof *k);
    *k = (struct change){.thing = t, .to = t->master, .state = state, .until = sim_now() + PATIENCE_MS * MS};
    t->now = k;
    t->may_be[state] = true;
    sim_after(network_delay(), arrive, k);
}

static void change(void *arg)
{
    struct thing *t = arg;
    sim_after((1 + (int64_t)sim_random(PAUSE_MS)) * MS, change, t);
    if (t->now && sim_now() > t->now->until) {
        t->now = NULL;
        t->master = &world.machines[CONTROLLERS + sim_random(BROKERS)];
    }
    /* A position beyond the end of its queue would be set back to that end. */
    if (t->now || stopped || (t->sort == &positions && clients_acknowledged() < 4 * STATES))
        return;
    send_change(t, (int32_t)sim_random(STATES + 1));
}

void operators_set_user(struct machine *m, int32_t state)
{
    struct thing *t = things;
    strcpy(t->name, "u0");
    t->sort = &users;
    t->master = m;
    send_change(t, state);
}

void operators_start(void)
{
    static const struct sort *const sorts[THINGS] = {&topics, &positions, &topics, &positions,
                                                     &groups, &positions, &users};
    for (size_t i = 0; i < THINGS; i++) {
        struct thing *t = &things[i];
        t->sort = sorts[i];
        snprintf(t->name, sizeof t->name, "%c%zu", t->sort->letter, i);
        t->master = &world.machines[CONTROLLERS];
        sim_after((int64_t)sim_random(PAUSE_MS) * MS, change, t);
    }
}

void operators_power_lost(const struct machine *m)
{
    for (size_t i = 0; i < THINGS; i++)
        things[i].powerless |= 1u << m->number;
}

void operators_stop(void)
{
    stopped = true;
}

/* A loss of power may take the last seconds of positions. */
static bool may_be_old(const struct thing *t)
{
    return t->powerless && t->sort == &positions;
}

unsigned operators_successes(void)
{
    return successes;
}

void operators_check(struct machine *m)
{
    for (const struct thing *t = things; t < things + THINGS && t->sort; t++) {
        struct arena a = {0};
        int32_t state = (int32_t)t->sort->get(m->broker, str_from(t->name), &a);
        arena_free(&a);
        CHECK(state == t->sure || may_be_old(t) || (state >= 0 && state <= STATES && t->may_be[state]),
              "%s has %d at broker %zu, but %d was answered with success", t->name, state, m->number, t->sure);
    }
}
