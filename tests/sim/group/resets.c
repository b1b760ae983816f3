#include "resets.h"

#include "requests.h"
#include "steps.h"

#define NAME "replayed"

enum { SETTLE_MS = 4000 }; /* for which the consumer goes on, so that all replicas get its offset */

/* Bodies are numbers, which rise. */
static int64_t sent, wanted, position;
static bool loses_response;

static bool received(const struct msg *m, unsigned response)
{
    int64_t number;
    CHECK(str_to_i64(m->body, &number), "a message has another body");
    if (loses_response)
        return true;
    CHECK(number <= wanted, "the consumer skips message %" PRId64 ", and gets %" PRId64, wanted, number);
    wanted += number == wanted;
    return true;
}

static void send_some(int count)
{
    char body[24];
    struct sent where;
    for (; count > 0; count--) {
        snprintf(body, sizeof body, "%" PRId64, sent++);
        while (!request_send(NAME, str_from(body), "", false, &where))
            pause_ms(100);
    }
}

/* At any broker, as with an old route. Returns whether the consumer has gone back. */
static bool pull_once(void)
{
    const struct reading r = {READ_ALL,
                              NAME,
                              NAME,
                              .is_default = true,
                              .at = &world.machines[CONTROLLERS + sim_random(BROKERS)],
                              .received = received};
    const int64_t before = position;
    int64_t next = position;
    loses_response = sim_random(3) == 0;
    if (request_pull_from(&r, &next) && !loses_response)
        position = next;
    return position < before;
}

/* Returns how often the consumer has gone back. */
static int consume_all(int64_t then_ms)
{
    int rewinds = 0;
    for (int i = 0; wanted < sent; i++, pause_ms(10)) {
        CHECK(i < 3000, "the consumer does not get message %" PRId64, wanted);
        rewinds += pull_once();
    }
    for (; then_ms > 0; then_ms -= 50, pause_ms(50))
        rewinds += pull_once();
    return rewinds;
}

static struct machine *await_master(void)
{
    while (requests_master() == NULL)
        pause_ms(10);
    return requests_master();
}

static void begin(void)
{
    while (!request_topic(NAME, &(struct topic_settings){0}) || !request_group(NAME, false))
        pause_ms(100);
    send_some(20);
    consume_all(SETTLE_MS);
}

static void kill_master(void)
{
    machine_kill(await_master());
    await_master();
    start_missing();
}

static void kill_all(void)
{
    for (size_t i = CONTROLLERS; i < MACHINES; i++)
        machine_kill(&world.machines[i]);
    start_missing();
}

static void move_master(void)
{
    make_master(other_broker(await_master(), 1)->conf.brokerId);
}

static void change_master(void)
{
    static void (*const ways[])(void) = {kill_master, kill_all, move_master};
    ways[sim_random(sizeof ways / sizeof ways[0])]();
    pause_ms(8000);
}

static void reset_and_fail_over(void *done)
{
    begin();
    wanted = (int64_t)sim_random(15);
    while (!request_reset(NAME, NAME, wanted))
        pause_ms(100);
    change_master();
    send_some(5);
    CHECK(consume_all(SETTLE_MS) == 1, "the reset does not move the consumer exactly once");
    change_master();
    send_some(5);
    CHECK(consume_all(SETTLE_MS) == 0, "the reset acts again after a failover");
    *(bool *)done = true;
}

void confirmed_reset_acts_once(void)
{
    run_client(reset_and_fail_over);
}

static void lose_power_and_go_on(void *done)
{
    clients_pause(true); /* they would miss their last messages */
    begin();
    send_some(30);
    consume_all(0);
    for (size_t i = 0; i < MACHINES; i++)
        machine_lose_power(&world.machines[i]);
    start_missing();
    send_some(50);
    pause_ms(SETTLE_MS);
    if (sim_random(2))
        change_master();
    consume_all(0);
    clients_pause(false);
    *(bool *)done = true;
}

void consumer_outlives_the_end_of_the_log(void)
{
    run_client(lose_power_and_go_on);
}
