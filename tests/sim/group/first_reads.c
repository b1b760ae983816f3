#include "first_reads.h"

#include "broker/offset/consumer_offset.h"
#include "requests.h"
#include "steps.h"

static int received;

static bool count(const struct msg *m, unsigned response)
{
    received++;
    return true;
}

static struct reading reading_of(enum reader reader, const char *group)
{
    struct reading r = {reader, group, .invisible_ms = 60000, .is_default = true, .received = count};
    snprintf(r.topic, sizeof r.topic, "%s", group);
    return r;
}

static enum reader reader_of_seed(void)
{
    static const enum reader readers[] = {READ_POP, READ_ORDERED, READ_LITE, READ_PULL};
    return readers[world.seed % (sizeof readers / sizeof readers[0])];
}

/* Creates the topic and the group, and sends one message. */
static void prepare(const struct reading *r)
{
    bool lite = r->reader == READ_LITE;
    const struct topic_settings settings = {lite ? "+message.type" : NULL, "LITE"};
    struct sent sent;
    while (!request_topic(r->topic, &settings) || !request_group(r->group, lite) ||
           !request_send(r->topic, STR_LIT("m"), lite ? "__LITE_TOPIC\1" LITE_NAME "\2" : "", false, &sent))
        pause_ms(100);
}

static void reads_soon(const struct reading *r)
{
    received = 0;
    for (int i = 0; !request_read(r) || received == 0; i++, pause_ms(100))
        CHECK(i < 100, "group %s does not begin", r->group);
}

/* After a failover the group was new again, and began at a later end of the queue. */
static void begin_unheard(void *done)
{
    const struct reading r = reading_of(reader_of_seed(), "new");
    prepare(&r);
    pause_ms(1000);
    const struct machine *m = requests_master();
    for (size_t i = 1; i < BROKERS; i++)
        world.cut[m->number][other_broker(m, i)->number] = true;
    bool succeeds = request_read(&r);
    CHECK(received == 0, "a group reads before a replica has its first offset");
    CHECK(!succeeds || r.reader == READ_PULL, "a pop succeeds before a replica has its first offset");
    mend_lines();
    reads_soon(&r);
    *(bool *)done = true;
}

void group_begins_while_replicas_hear_nothing(void)
{
    run_client(begin_unheard);
}

static void kill_replicas(void)
{
    const struct machine *m = requests_master();
    for (size_t i = 1; i < BROKERS; i++)
        machine_kill(other_broker(m, i));
    pause_ms(3000);
}

static void begin_alone(void *done)
{
    const struct reading pop = reading_of(READ_POP, "new"), pull = reading_of(READ_PULL, "new");
    prepare(&pop);
    pause_ms(1000);
    kill_replicas();
    CHECK(!request_read(&pop) && received == 0, "a pop begins although no replica can get its first offset");
    CHECK(request_read(&pull) && received == 1, "a pull waits for replicas that are away");
    start_missing();
    pause_ms(8000);
    kill_replicas();
    CHECK(request_read(&pop), "a group waits although the replicas had its first offset");
    start_missing();
    *(bool *)done = true;
}

void group_begins_while_replicas_are_away(void)
{
    run_client(begin_alone);
}

/* No other client sends, so the record is the last one in the log: the replicas have it, and do not know that all have. */
static void begin_and_fail_over(void *done)
{
    const struct reading r = reading_of(reader_of_seed(), "new");
    const char *queue = r.reader == READ_LITE ? "%LMQ%$new$" LITE_NAME : "new";
    prepare(&r);
    clients_rest(60000);
    pause_ms(3000);
    reads_soon(&r);
    struct machine *former = requests_master(), *next;
    machine_kill(former);
    while ((next = requests_master()) == NULL)
        pause_ms(1);
    CHECK(offset_query(next->broker->offsets, STR_LIT("new"), str_from(queue), 0) >= 0,
          "the new master takes the group for a new one");
    start_missing();
    clients_rest(400);
    *(bool *)done = true;
}

void master_dies_after_a_group_has_begun(void)
{
    run_client(begin_and_fail_over);
}
