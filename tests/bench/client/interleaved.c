/*
 * Writes or reads an exact number of messages of several topics with libcrocket. Nothing is timed: the caller counts what the disk does.
 *
 * kind=write   sends to each of topic=A,B,... in turn, with a key and a tag; a topic may be named many times
 *      read    receives them from the beginning, as one consumer of a new group
 * count= size=1024, and any setting of the library
 */
#include "clib.h"

#include <unistd.h>

enum { MOST_TOPICS = 1000, MOST_MESSAGES = 1024, PATIENCE_MS = 30000 };

static const char *topics[MOST_TOPICS];
static long n_topics;

static void expect_none(const crocket_error *err)
{
    if (err == NULL)
        return;
    fprintf(stderr, "%s\n", crocket_error_text(err));
    _exit(1);
}

static void sent(void *arg, crocket_message *m, const crocket_error *err)
{
    expect_none(err);
}

static void write_all(crocket_client *client, long count, size_t size)
{
    const crocket_error *err = NULL;
    char key[32], *body = memset(malloc(size), 'x', size);
    crocket_producer *producer = crocket_producer_new(client, "interleaved", &err);
    for (long i = 0; i < count && !err; i++) {
        crocket_message *m = crocket_message_new(topics[i % n_topics], body, size);
        snprintf(key, sizeof key, "order-%ld", i);
        crocket_message_set(m, CROCKET_KEYS, key);
        crocket_message_set(m, CROCKET_TAG, "books");
        crocket_send_async(producer, m, sent, NULL, &err);
        crocket_message_free(m);
    }
    expect_none(err);
    crocket_flush(producer, PATIENCE_MS, &err);
    expect_none(err);
    crocket_producer_free(producer);
    free(body);
}

static void read_all(crocket_client *client, long count)
{
    const crocket_error *err = NULL;
    crocket_message *messages[MOST_MESSAGES];
    char group[48];
    snprintf(group, sizeof group, "interleaved-%d", (int)getpid());
    crocket_consumer *consumer = crocket_consumer_new(client, group, &err);
    for (long i = 0; i < n_topics && !err; i++)
        crocket_subscribe(consumer, topics[i], "*", &err);
    expect_none(err);
    while (count > 0) {
        size_t n = crocket_poll(consumer, messages, MOST_MESSAGES, PATIENCE_MS, &err);
        expect_none(err);
        if (n == 0) {
            fprintf(stderr, "%ld messages do not come\n", count);
            _exit(1);
        }
        for (size_t i = 0; i < n; i++, count--)
            crocket_message_free(messages[i]);
    }
    crocket_consumer_free(consumer);
}

int main(int argc, char **argv)
{
    static const char *const own[] = {"kind", "topic", "count", "size", NULL};
    long count = atol(argument(argv, "count", "1"));
    crocket_client *client = crocket_client_new();
    crocket_set(client, "consumeFromWhere", "CONSUME_FROM_FIRST_OFFSET", NULL);
    if (!set_all(client, argv, own))
        return 1;
    for (char *list = strdup(argument(argv, "topic", "interleaved")); list && n_topics < MOST_TOPICS;)
        topics[n_topics++] = strsep(&list, ",");
    if (strcmp(argument(argv, "kind", "write"), "write") == 0)
        write_all(client, count, (size_t)atol(argument(argv, "size", "1024")));
    else
        read_all(client, count);
    crocket_client_free(client);
    return 0;
}
