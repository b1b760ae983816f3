/*
 * burst TOPIC COUNT SIZE KEYS: sends COUNT random bodies of SIZE bytes as fast as the producer takes them, with default
 * settings and so many sharding keys, which may be 0. Each body begins with its number, and the last message is sent
 * synchronously, behind all others. For program/slow_links, it
 * prints the client's statistics, and ends with 1 if a send has failed.
 */
#include <crocket/crocket.h>

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>

enum { NUMBER_BYTES = 10, SIZE_MOST = 4 << 20 };

static atomic_int failed;

static void note_result(void *arg, crocket_message *m, const crocket_error *err)
{
    if (err && atomic_fetch_add(&failed, 1) == 0)
        fprintf(stderr, "%s\n", crocket_error_text(err));
}

int main(int argc, char **argv)
{
    static char body[SIZE_MOST];
    if (argc != 5)
        return 2;
    int count = (int)strtol(argv[2], NULL, 10), keys = (int)strtol(argv[4], NULL, 10);
    size_t size = strtoul(argv[3], NULL, 10);
    crocket_client *client = crocket_client_new();
    crocket_producer *producer = client ? crocket_producer_new(client, "burst", NULL) : NULL;
    if (producer == NULL || size < NUMBER_BYTES || size > SIZE_MOST)
        return 2;
    for (size_t i = 0; i < size; i++)
        body[i] = (char)mrand48(); /* so that compression does not help */
    for (int i = 0; i < count; i++) {
        const crocket_error *err;
        snprintf(body, sizeof body, "%09d", i);
        crocket_message *m = crocket_message_new(argv[1], body, size);
        if (keys)
            crocket_message_set_number(m, CROCKET_SHARDING_KEY, i % keys);
        bool is_last = i == count - 1;
        if (is_last ? !crocket_send(producer, m, &err) : !crocket_send_async(producer, m, note_result, NULL, &err))
            note_result(NULL, m, err);
        crocket_message_free(m);
    }
    bool is_flushed = crocket_flush(producer, 300000, NULL);
    printf("%s\n", crocket_stats(client));
    crocket_producer_free(producer);
    crocket_client_free(client);
    return is_flushed && failed == 0 ? 0 : 1;
}
