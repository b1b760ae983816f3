/*
 * An application of libcrocket. usage: client send|consume|poll TOPIC IN_FLIGHT [SETTING=VALUE...]
 * For each number on its standard input it sends or consumes so many messages, and then writes a line.
 */
#include <crocket/crocket.h>
#include <poll.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { SIZE = 1024, MOST_POLLED = 1024, PATIENCE_MS = 60000 };

static const char *topic;
static long in_flight;
static crocket_client *client;
static atomic_long left; /* messages until `finished` is posted */
static sem_t finished;

static void check(const crocket_error *err)
{
    if (err) {
        fprintf(stderr, "client: %s\n", crocket_error_text(err));
        exit(1);
    }
}

static void count(const crocket_message *message)
{
    size_t size;
    if (crocket_message_body(message, &size) == NULL || size != SIZE) {
        fprintf(stderr, "client: a message has %zu bytes instead of %d\n", size, SIZE);
        exit(1);
    }
    if (--left == 0)
        sem_post(&finished);
}

static void await(long messages)
{
    if ((left += messages) > 0)
        sem_wait(&finished);
}

static void sent(void *arg, crocket_message *message, const crocket_error *err)
{
    check(err);
    count(message);
}

static void send_messages(long messages)
{
    static const char body[SIZE];
    static crocket_producer *producer;
    const crocket_error *err = NULL;
    if (producer == NULL)
        producer = crocket_producer_new(client, topic, &err);
    check(err);
    for (; messages > 0; messages -= in_flight) {
        for (long i = 0; i < in_flight; i++) {
            crocket_message *message = crocket_message_new(topic, body, SIZE);
            crocket_send_async(producer, message, sent, NULL, &err);
            check(err);
            crocket_message_free(message);
        }
        await(in_flight);
    }
}

static crocket_consumer *subscribe(void)
{
    const crocket_error *err;
    crocket_consumer *consumer = crocket_consumer_new(client, topic, &err);
    check(err);
    crocket_subscribe(consumer, topic, "*", &err);
    check(err);
    return consumer;
}

static enum crocket_result handle(void *arg, crocket_message *message)
{
    count(message);
    return CROCKET_CONSUME_SUCCESS;
}

static void consume_messages(long messages)
{
    static crocket_consumer *consumer;
    const crocket_error *err = NULL;
    if (consumer == NULL)
        crocket_consume(consumer = subscribe(), handle, NULL, &err);
    check(err);
    await(messages);
}

static void poll_messages(long messages)
{
    static crocket_consumer *consumer;
    crocket_message *got[MOST_POLLED];
    const crocket_error *err;
    if (consumer == NULL)
        consumer = subscribe();
    for (left = messages; left > 0;) {
        size_t n = crocket_poll(consumer, got, (size_t)in_flight, PATIENCE_MS, &err);
        check(err);
        for (size_t i = 0; i < n; i++) {
            count(got[i]);
            crocket_message_free(got[i]);
        }
    }
}

int main(int argc, char **argv)
{
    if (argc < 4 || (in_flight = atol(argv[3])) < 1 || in_flight > MOST_POLLED)
        return 2;
    void (*work)(long) = !strcmp(argv[1], "send")   ? send_messages
                         : !strcmp(argv[1], "poll") ? poll_messages
                                                    : consume_messages;
    topic = argv[2];
    client = crocket_client_new();
    sem_init(&finished, 0, 0);
    for (int i = 4; i < argc; i++) {
        const crocket_error *err;
        const char *name = strsep(&argv[i], "=");
        crocket_set(client, name, argv[i], &err);
        check(err);
    }
    char line[32];
    while (poll(&(struct pollfd){.fd = 0, .events = POLLIN}, 1, -1) == 1 && fgets(line, sizeof line, stdin)) {
        work(atol(line));
        puts("done");
        fflush(stdout);
    }
    return 0;
}
