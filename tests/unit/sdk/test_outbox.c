/* What one thread hands to the event loop runs in the order of its calls, whatever other threads send meanwhile. */
#include "sdk/producer/producer.h"

#include "unit/sdk/two_brokers.h"

enum { THREADS = 4, TASKS = 40000 };

static struct poster {
    pthread_t thread;
    struct numbered_task {
        struct net_task task;
        struct poster *poster;
    } tasks[TASKS];
    atomic_int done, overtaken;
} posters[THREADS];

static void note_turn(struct net_loop *l, struct net_task *t)
{
    const struct numbered_task *one = LIST_ENTRY(t, struct numbered_task, task);
    struct poster *poster = one->poster;
    if (one - poster->tasks != poster->done)
        poster->overtaken++;
    poster->done++;
}

/* The tasks stand for messages with a sharding key. The messages between them open sheets. */
static void *post_all(void *arg)
{
    struct poster *poster = arg;
    for (int i = 0; i < TASKS; i++) {
        poster->tasks[i] = (struct numbered_task){{.fn = note_turn}, poster};
        outbox_post(producer, &poster->tasks[i].task, i % 16 != 0);
        if (i % 8)
            continue;
        crocket_message *m = crocket_message_new("T", "hello", 5);
        crocket_send_async(producer, m, NULL, NULL, NULL);
        crocket_message_free(m);
    }
    return NULL;
}

static void each_thread_keeps_its_order(void **state)
{
    stores(at_a);
    stores(at_b);
    at_a[1] = at_b[1] = (struct canned_answer){REQ_SEND_BATCH_MESSAGE, .fields = PLACE};
    begin(b.address);
    make_producer();
    for (int i = 0; i < THREADS; i++)
        assert_int_equal(pthread_create(&posters[i].thread, NULL, post_all, &posters[i]), 0);
    for (int i = 0; i < THREADS; i++) {
        assert_int_equal(pthread_join(posters[i].thread, NULL), 0);
        AWAIT(posters[i].done == TASKS);
    }
    for (int i = 0; i < THREADS; i++)
        assert_int_equal(posters[i].overtaken, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test_setup_teardown(each_thread_keeps_its_order, prepare, end)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
