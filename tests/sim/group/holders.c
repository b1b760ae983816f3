#include "holders.h"

#include "broker/grant/grant_log.h"
#include "broker/loop/record_safety.h"
#include "requests.h"
#include "steps.h"

enum {
    TRUST_MS = 30000, /* in a lock, as in Java's client */
    INVISIBLE_MS = 20000,
    WORK_MS = 6000,
    AGAIN_MS = 300,
    WATCH_MS = 20,
    KILLS = 6,
};

static struct contest {
    const char *name;   /* of topic and group */
    enum reader reader; /* READ_PULL: by the lock */
    struct member {
        struct contest *contest;
        int64_t holds_until_ms; /* 0: it holds nothing */
        bool is_recorded; /* its grant was as safe as an acknowledged message, and all masters since have kept it */
        int32_t epoch;
    } members[2];
    int64_t worked,
        acknowledged; /* offsets behind the last message that was finished, and whose acknowledgement succeeded */
    int grants;
} contests[] = {{"held-lock", READ_PULL}, {"held-ordered", READ_ORDERED}, {"held-lite", READ_LITE}};
enum { CONTESTS = sizeof contests / sizeof contests[0] };

static bool is_strict; /* only masters die, one at a time, so there are no excuses */
static bool stopped;

static int64_t true_ms(void)
{
    return (sim_now() + world.machines[CONTROLLERS].wall_ns) / MS;
}

static int number_of(const struct member *m)
{
    return (int)(m - m->contest->members);
}

static bool holds(const struct member *m)
{
    return true_ms() < m->holds_until_ms;
}

static void gets_queue(struct member *m, int64_t until_ms)
{
    struct contest *c = m->contest;
    const struct member *other = &c->members[1 - number_of(m)];
    /* A former master without replicas serves until its lease ends. */
    bool counts = is_strict || (other->is_recorded && !world.clocks_differ && requests_epoch() >= other->epoch);
    SAY("client: member %d of %s has the queue", number_of(m), c->name);
    CHECK(!holds(other) || !counts, "both members of %s are in its queue", c->name);
    if (!holds(m)) {
        /* A member that has unlocked at a new master may turn to the former one, which takes it for the owner. */
        m->is_recorded = requests_had_replicas() && requests_epoch() >= m->epoch;
        m->epoch = requests_epoch();
        c->grants++;
    }
    m->holds_until_ms = until_ms;
}

static void forget_records(void)
{
    for (size_t i = 0; i < CONTESTS; i++)
        contests[i].members[0].is_recorded = contests[i].members[1].is_recorded = false;
}

/* A master that cannot write leaves records that are not the last word. */
static void watch_records(void *unused)
{
    for (struct machine *m = world.machines + CONTROLLERS; m < world.machines + MACHINES; m++)
        if (leads(m) && atomic_load(&m->broker->grants->is_behind))
            forget_records();
    sim_after(WATCH_MS * MS, watch_records, NULL);
}

/* ---- locks ---- */

static bool locks(struct member *m)
{
    const char *id = number_of(m) ? "b" : "a";
    int64_t asked_ms = true_ms();
    bool granted = false, served = request_lock(m->contest->name, id, &granted);
    CHECK(!is_strict || !served || granted || !holds(m), "the owner of a lock cannot renew it");
    if (granted)
        gets_queue(m, asked_ms + TRUST_MS);
    return granted;
}

static void compete_for_lock(struct member *m)
{
    if (!locks(m))
        return;
    for (int64_t end = true_ms() + (int64_t)sim_random(2 * WORK_MS); true_ms() < end && !stopped; locks(m))
        pause_ms(1000);
    m->holds_until_ms = 0;
    if (request_unlock(m->contest->name, number_of(m) ? "b" : "a"))
        m->epoch = requests_epoch();
}

/* ---- pops ---- */

static bool takes_it(const struct msg *record, unsigned response)
{
    return true;
}

static bool pops(struct member *m, struct popped_message *held)
{
    struct contest *c = m->contest;
    struct reading r = {c->reader, c->name, .invisible_ms = INVISIBLE_MS, .held = held, .received = takes_it};
    int64_t asked_ms = true_ms();
    snprintf(r.topic, sizeof r.topic, "%s", c->name);
    *held = (struct popped_message){0};
    if (!request_read(&r) || held->key.topic.len == 0)
        return false;
    gets_queue(m, asked_ms + INVISIBLE_MS);
    CHECK(!is_strict || held->offset <= c->worked, "message %" PRId64 " of %s overtakes another", held->offset,
          c->name);
    CHECK(!is_strict || held->offset >= c->acknowledged, "message %" PRId64 " of %s comes after its acknowledgement",
          held->offset, c->name);
    return true;
}

static bool sends(const struct contest *c)
{
    struct sent sent;
    return request_send(c->name, STR_LIT("m"), c->reader == READ_LITE ? "__LITE_TOPIC\1" LITE_NAME "\2" : "", false,
                        &sent);
}

static void compete_for_messages(struct member *m)
{
    struct contest *c = m->contest;
    struct popped_message held;
    if (!pops(m, &held))
        return;
    sends(c);
    pause_ms((int64_t)sim_random(WORK_MS));
    m->holds_until_ms = 0;
    c->worked = held.offset + 1;
    while (!request_ack(&held))
        if (pause_ms(AGAIN_MS), !is_strict || stopped)
            return;
    c->acknowledged = held.offset + 1 > c->acknowledged ? held.offset + 1 : c->acknowledged;
}

/* ---- the clients ---- */

static void prepare(const struct contest *c)
{
    const struct topic_settings lite = {"+message.type", "LITE"}, plain = {0};
    while (!stopped && !(request_topic(c->name, c->reader == READ_LITE ? &lite : &plain) &&
                         request_group(c->name, c->reader == READ_LITE) && sends(c) && sends(c) && sends(c)))
        pause_ms(AGAIN_MS);
}

static void run_member(void *arg)
{
    struct member *m = arg;
    for (; !stopped; pause_ms(1 + (int64_t)sim_random(2 * AGAIN_MS)))
        (m->contest->reader == READ_PULL ? compete_for_lock : compete_for_messages)(m);
}

static void run_contest(void *arg)
{
    struct contest *c = arg;
    prepare(c);
    c->members[0].contest = c->members[1].contest = c;
    fibre_start(NULL, "member", run_member, &c->members[1]);
    run_member(&c->members[0]);
}

void holders_start(void)
{
    watch_records(NULL);
    for (struct contest *c = contests; c < contests + CONTESTS; c++)
        fibre_start(NULL, "member", run_contest, c);
}

void holders_stop(void)
{
    stopped = true;
}

/* ---- cases ---- */

void masters_die_while_consumers_hold_queues(void)
{
    is_strict = true;
    lines_are_good();
    start_all();
    clients_start();
    pass(5000);
    all_are_in_sync();
    holders_start();
    for (int i = 0; i < KILLS; i++) {
        pass(8000 + (int64_t)sim_random(1000));
        all_are_in_sync();
        machine_kill(master());
        pass(i % 2 ? 3000 : 0); /* if it is back at once, the next master asks it for its leases */
        start_missing();
    }
    for (struct contest *c = contests; c < contests + CONTESTS; c++)
        CHECK(c->grants > 1, "the members of %s do not get on", c->name);
}

static bool is_granted(struct member *m)
{
    struct popped_message held;
    return m->contest->reader == READ_PULL ? locks(m) : pops(m, &held);
}

static void ask_unheard(void *done)
{
    struct contest *c = &contests[world.seed % 3];
    struct member *m = &c->members[0];
    struct popped_message held;
    m->contest = c;
    prepare(c);
    while (c->reader != READ_PULL && !(pops(m, &held) && request_ack(&held))) /* the group has its first offset */
        pause_ms(AGAIN_MS);
    const struct machine *leading = requests_master();
    for (size_t i = 1; i < BROKERS; i++)
        world.cut[leading->number][other_broker(leading, i)->number] = true;
    CHECK(!is_granted(m) || !requests_had_replicas(), "%s is granted before a replica has its record", c->name);
    mend_lines();
    while (!is_granted(m))
        pause_ms(AGAIN_MS);
    *(bool *)done = true;
}

void grant_is_asked_for_while_replicas_hear_nothing(void)
{
    run_client(ask_unheard);
}
