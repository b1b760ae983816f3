/*
 * senders TOPIC SEED: three threads send bursts through one producer until the input ends. One has sharding keys, and one uses
 * crocket_try_send. Each body is "THREAD-NUMBER-KEY". For program/send_stress, it prints a line for each result:
 *
 *   BODY stored BROKER QUEUE OFFSET     SEND_OK
 *   BODY unsure                         another status, or an error after which the message may be stored
 *   BODY failed
 */
#include <crocket/crocket.h>

#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { PLAIN, TRIED, KEYED, THREADS, KEYS = 50, MOST = 50000, BURST = 150, PAUSE_US = 200000 };

static crocket_producer *producer;
static const char *topic;
static unsigned seed;
static atomic_bool ends;
static atomic_int open_sends;

static void print_result(void *arg, crocket_message *m, const crocket_error *err)
{
    const char *body = crocket_message_body(m, NULL);
    const crocket_queue *q = crocket_message_queue(m);
    if (err == NULL && crocket_message_status(m) == CROCKET_SEND_OK)
        printf("%s stored %s %d %lld\n", body, crocket_queue_broker_name(q), crocket_queue_id(q),
               (long long)crocket_message_offset(m));
    else
        printf("%s %s\n", body, err && !crocket_error_is_unsure(err) ? "failed" : "unsure");
    atomic_fetch_sub(&open_sends, 1);
}

static void print_stored(void *const *messages, size_t count)
{
    for (size_t i = 0; i < count; i++)
        print_result(NULL, messages[i], NULL);
}

static void send_one(int thread, int number, int key)
{
    char body[40];
    int size = snprintf(body, sizeof body, "%d-%d-%d", thread, number, key);
    crocket_message *m = crocket_message_new(topic, body, (size_t)size);
    if (key)
        crocket_message_set_number(m, CROCKET_SHARDING_KEY, key);
    atomic_fetch_add(&open_sends, 1);
    if (!(thread == TRIED ? crocket_try_send(producer, m, print_stored, print_result, m)
                          : crocket_send_async(producer, m, print_result, NULL, NULL))) {
        printf("%s failed\n", body);
        atomic_fetch_sub(&open_sends, 1);
    }
    crocket_message_free(m);
}

static void *send_bursts(void *arg)
{
    int thread = *(int *)arg;
    unsigned random = seed * THREADS + (unsigned)thread;
    for (int number = 0; number < MOST && !atomic_load(&ends); usleep((unsigned)(rand_r(&random) % PAUSE_US)))
        for (int n = 1 + rand_r(&random) % BURST; n > 0; n--)
            send_one(thread, number++, thread == KEYED ? 1 + rand_r(&random) % KEYS : 0);
    return NULL;
}

int main(int argc, char **argv)
{
    static int numbers[THREADS] = {PLAIN, TRIED, KEYED};
    pthread_t threads[THREADS];
    crocket_client *client = crocket_client_new();
    if (argc != 3 || client == NULL || (producer = crocket_producer_new(client, "senders", NULL)) == NULL)
        return 2;
    topic = argv[1];
    seed = (unsigned)strtoul(argv[2], NULL, 10);
    for (int i = 0; i < THREADS; i++)
        if (pthread_create(&threads[i], NULL, send_bursts, &numbers[i]))
            return 2;
    while (getchar() != EOF)
        ;
    atomic_store(&ends, true);
    for (int i = 0; i < THREADS; i++)
        pthread_join(threads[i], NULL);
    bool is_flushed = crocket_flush(producer, 120000, NULL);
    fprintf(stderr, "%s\n", crocket_stats(client));
    crocket_producer_free(producer);
    crocket_client_free(client);
    return is_flushed && atomic_load(&open_sends) == 0 ? 0 : 1;
}
