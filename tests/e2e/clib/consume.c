/*
 * A member of a group. Prints a line for each message before it counts as consumed: its own name, queue id, offset, message
 * number. One that differs from what was sent does not get such a line. Ends with SIGTERM, or after `seconds` without a message.
 *
 * topic= group= tags=* (or sql=) way=handler (or poll, pending) pause=0 (ms a message takes) slow=0 (ms that every 199th takes
 * in addition) fail=0 (every so many-th fails at the first attempt) level=0 (its delay level) popped=0 (1: messages that were not popped
 * do not count) name=- seconds=3600 expected=0 (it waits two minutes for one more until so many different ones have come), and
 * any setting of the library
 */
#include "clib.h"

#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <time.h>
#include <unistd.h>

static crocket_consumer *consumer;
static atomic_long last;
static atomic_long come; /* different ones */
static atomic_bool seen[100000], stopped;
static long pause_ms, slow_ms, fail_each;
static const char *name, *level;
static bool pending, popped;

static long now(void)
{
    struct timespec t;
    clock_gettime(CLOCK_MONOTONIC, &t);
    return t.tv_sec * 1000 + t.tv_nsec / 1000000;
}

static enum crocket_result note(crocket_message *m)
{
    long id = atol(crocket_message_body(m, NULL));
    last = now();
    if (popped && crocket_message_get(m, "POP_CK") == NULL) {
        printf("not popped\n");
        return CROCKET_RECONSUME_LATER;
    }
    if (!is_as_sent(m)) {
        printf("message %ld is not as it was sent\n", id);
        return CROCKET_CONSUME_SUCCESS;
    }
    if (fail_each && id % fail_each == 0 && crocket_message_reconsume_times(m) == 0) {
        crocket_message_set(m, CROCKET_DELAY_LEVEL, level);
        printf("failed %ld\n", id);
        return CROCKET_RECONSUME_LATER;
    }
    printf("%s %d %lld %ld\n", name, crocket_queue_id(crocket_message_queue(m)), (long long)crocket_message_offset(m),
           id);
    fflush(stdout);
    if (id >= 0 && id < (long)(sizeof seen / sizeof *seen) && !atomic_exchange(&seen[id], true))
        come++;
    if (pause_ms)
        usleep((useconds_t)pause_ms * 1000);
    if (slow_ms && id % 199 == 0)
        usleep((useconds_t)slow_ms * 1000);
    return CROCKET_CONSUME_SUCCESS;
}

static void *finish_later(void *message)
{
    crocket_consumed(consumer, message, note(message));
    crocket_message_free(message);
    return NULL;
}

static enum crocket_result handler(void *arg, crocket_message *m)
{
    pthread_t thread;
    if (!pending)
        return note(m);
    if (pthread_create(&thread, NULL, finish_later, crocket_message_keep(m))) {
        crocket_message_free(m); /* too many threads */
        return note(m);
    }
    pthread_detach(thread);
    return CROCKET_CONSUME_PENDING;
}

static void stop(int signal)
{
    stopped = true;
}

static void poll_messages(void)
{
    crocket_message *m[32];
    const crocket_error *err;
    size_t n = crocket_poll(consumer, m, 32, 100, &err);
    if (err)
        printf("%s\n", crocket_error_text(err));
    for (size_t i = 0; i < n; i++) {
        note(m[i]);
        crocket_message_free(m[i]);
    }
}

int main(int argc, char **argv)
{
    const char *way = argument(argv, "way", "handler"), *topic = argument(argv, "topic", "clib"),
               *sql = argument(argv, "sql", NULL);
    long seconds = atol(argument(argv, "seconds", "3600")), expected = atol(argument(argv, "expected", "0"));
    const crocket_error *err;
    crocket_client *client = crocket_client_new();
    pause_ms = atol(argument(argv, "pause", "0"));
    slow_ms = atol(argument(argv, "slow", "0"));
    fail_each = atol(argument(argv, "fail", "0"));
    level = argument(argv, "level", "0");
    popped = atol(argument(argv, "popped", "0"));
    name = argument(argv, "name", "-");
    pending = strcmp(way, "pending") == 0;
    if (!set_all(client, argv,
                 (const char *const[]){"topic", "group", "tags", "sql", "way", "pause", "slow", "fail", "level", "popped",
                                       "name", "seconds", "expected", NULL}))
        return 2;
    signal(SIGTERM, stop);
    last = now();
    consumer = crocket_consumer_new(client, argument(argv, "group", "clib"), &err);
    bool ok = consumer && (sql ? crocket_subscribe_sql(consumer, topic, sql, &err)
                               : crocket_subscribe(consumer, topic, argument(argv, "tags", "*"), &err));
    if (ok && strcmp(way, "poll") != 0)
        ok = crocket_consume(consumer, handler, NULL, &err);
    if (!ok)
        printf("%s\n", crocket_error_text(err));
    while (ok && !stopped && now() - last < (come < expected ? 120 : seconds) * 1000)
        if (strcmp(way, "poll") == 0)
            poll_messages();
        else
            usleep(10000);
    fprintf(stderr, "%s\n", crocket_stats(client));
    crocket_consumer_free(consumer);
    crocket_client_free(client);
    return ok ? 0 : 1;
}
