/*
 * How fast one client of libcrocket sends or receives. The programs of ../peers do the same with other clients and brokers.
 *
 * topic=       with queues that exist
 * kind=sync    `under` threads, each of which waits for its responses; the default
 *      async   `under` messages in flight, in requests of `batch`; under=0: as many as the client allows
 *      receive what the topic has, from the beginning, as each of `groups` new groups
 *      pop     the same, but the broker hands out single messages, and each is acknowledged
 *      e2e     sends `rate` messages a second and receives them; the latency is from send to receipt
 * keys=1       each message has a key of its own, and a tag
 * shards=N     each has one of so many sharding keys
 * bodies=FILE  its lines are the bodies, in turn and again from the beginning; not with e2e
 * under=32 size=1024 batch=1 rate=5000 groups=1
 * and the arguments of measure.h, and any setting of the library
 */
#include "clib.h"
#include "measure.h"

#include <pthread.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <time.h>
#include <unistd.h>

enum { MOST_THREADS = 1000, MOST_GROUPS = 100, MOST_MESSAGES = 1024 };

struct line {
    char *text;
    size_t size;
};

static const char *topic;
static char *body;
static size_t size;
static struct line *lines;
static size_t line_count;
static long under, batch, rate, keys, shards;
static crocket_client *client;
static crocket_producer *producer;
static bool pops;
static atomic_bool ending;
/* How many more requests may be in flight; -1: the sender waits. A semaphore alone would enter the kernel for each result until the
 * sender runs, which took a fifth of the client's time. */
static atomic_long room;
static sem_t has_room;

static bool running(void)
{
    return !atomic_load_explicit(&ending, memory_order_relaxed);
}

/* ---- sending ---- */

static void ended(int64_t begun_ns, const crocket_error *err)
{
    if (err) {
        measure_failure(crocket_error_text(err));
        return;
    }
    measure_messages(batch);
    measure_latency(begun_ns);
}

static bool read_lines(const char *path)
{
    FILE *file = fopen(path, "r");
    char *text = NULL;
    size_t capacity = 0, most = 0;
    if (file == NULL)
        return false;
    for (ssize_t n; (n = getline(&text, &capacity, file)) > 0;) {
        if (line_count == most) {
            most = 2 * most + 1024;
            lines = realloc(lines, most * sizeof *lines);
        }
        lines[line_count++] = (struct line){strdup(text), (size_t)n - (text[n - 1] == '\n')};
    }
    free(text);
    fclose(file);
    return line_count > 0;
}

static struct line next_body(void)
{
    static _Thread_local size_t number;
    return lines ? lines[number++ % line_count] : (struct line){body, size};
}

static crocket_message *new_message(void)
{
    static _Thread_local long number;
    char key[32];
    struct line next = next_body();
    crocket_message *m = crocket_message_new(topic, next.text, next.size);
    if (keys)
        crocket_message_set(m, CROCKET_TAG, "books");
    if (keys || shards) {
        snprintf(key, sizeof key, "order-%ld", shards ? number % shards : number);
        crocket_message_set(m, shards ? CROCKET_SHARDING_KEY : CROCKET_KEYS, key);
        number++;
    }
    return m;
}

static crocket_message *new_request(void)
{
    crocket_message *messages[MOST_MESSAGES], *all;
    if (batch == 1)
        return new_message();
    for (long i = 0; i < batch; i++)
        messages[i] = new_message();
    all = crocket_batch_new(messages, (size_t)batch, NULL);
    for (long i = 0; i < batch; i++)
        crocket_message_free(messages[i]);
    return all;
}

static void *send_and_wait(void *arg)
{
    while (running()) {
        const crocket_error *err;
        int64_t begun = measure_now_ns();
        crocket_message *m = new_request();
        ended(begun, crocket_send(producer, m, &err) ? NULL : err);
        crocket_message_free(m);
    }
    return NULL;
}

static void send_request(void (*done)(void *, crocket_message *, const crocket_error *), int64_t begun)
{
    const crocket_error *err;
    crocket_message *m = new_request();
    if (!crocket_send_async(producer, m, done, (void *)(intptr_t)begun, &err))
        done((void *)(intptr_t)begun, m, err);
    crocket_message_free(m);
}

static void make_room(void *begun, crocket_message *m, const crocket_error *err)
{
    ended((int64_t)(intptr_t)begun, err);
    if (under && atomic_fetch_add(&room, 1) < 0)
        sem_post(&has_room);
}

static void *send_on(void *arg)
{
    while (running()) {
        if (under && atomic_fetch_sub(&room, 1) <= 0)
            sem_wait(&has_room);
        send_request(make_room, measure_now_ns());
    }
    return NULL;
}

static void count_failure(void *begun, crocket_message *m, const crocket_error *err)
{
    if (err)
        measure_failure(crocket_error_text(err));
}

/* A body begins with the time of its send. */
static void *send_paced(void *arg)
{
    for (int64_t due = measure_now_ns(); running(); due += 1000000000 / rate) {
        int64_t early = due - measure_now_ns();
        if (early > 0)
            usleep((useconds_t)(early / 1000));
        int64_t begun = measure_now_ns();
        memcpy(body, &begun, sizeof begun);
        send_request(count_failure, begun);
    }
    return NULL;
}

/* ---- receiving ---- */

static void *receive(void *consumer)
{
    crocket_message *messages[MOST_MESSAGES];
    while (running()) {
        const crocket_error *err = NULL;
        size_t n = crocket_poll(consumer, messages, MOST_MESSAGES, 100, &err), bytes;
        if (err)
            measure_failure(crocket_error_text(err));
        for (size_t i = 0; i < n; i++) {
            int64_t begun;
            if (producer) {
                memcpy(&begun, crocket_message_body(messages[i], &bytes), sizeof begun);
                measure_latency(begun);
            }
            if (pops)
                crocket_ack(consumer, messages[i]);
            crocket_message_free(messages[i]);
        }
        measure_messages((long)n);
    }
    return NULL;
}

static crocket_consumer *new_consumer(long number, const crocket_error **err)
{
    char group[48]; /* that of an earlier run has consumed the topic */
    snprintf(group, sizeof group, "rate-%d-%ld", (int)getpid(), number);
    crocket_consumer *made = crocket_consumer_new(client, group, err);
    return made && crocket_subscribe(made, topic, "*", err) ? made : NULL;
}

static const struct kind {
    const char *name;
    void *(*send)(void *);
    bool receives, pops;
} kinds[] = {
    {"sync", send_and_wait, false, false}, {"async", send_on, false, false},
    {"receive", NULL, true, false},        {"pop", NULL, true, true},
    {"e2e", send_paced, true, false},
};

static const struct kind *kind_of(const char *name)
{
    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++)
        if (strcmp(kinds[i].name, name) == 0)
            return &kinds[i];
    fprintf(stderr, "kind=%s is not sync, async, receive, pop or e2e\n", name);
    exit(1);
}

int main(int argc, char **argv)
{
    static const char *const own[] = {"topic",  "kind", "under",    "size",    "batch", "rate",   "groups", "keys",
                                      "shards", "warm", "patience", "seconds", "count", "server", "bodies", NULL};
    const crocket_error *err = NULL;
    pthread_t threads[MOST_THREADS + MOST_GROUPS];
    crocket_consumer *consumers[MOST_GROUPS];
    const struct kind *kind = kind_of(argument(argv, "kind", "sync"));
    long started = 0;
    under = atol(argument(argv, "under", "32"));
    long senders = kind->send != send_and_wait ? kind->send != NULL : under < MOST_THREADS ? under : MOST_THREADS;
    long groups = kind->receives ? atol(argument(argv, "groups", "1")) : 0;
    groups = groups < MOST_GROUPS ? groups : MOST_GROUPS;
    pops = kind->pops;
    topic = argument(argv, "topic", "rate");
    size = (size_t)atol(argument(argv, "size", "1024"));
    batch = atol(argument(argv, "batch", "1"));
    rate = atol(argument(argv, "rate", "5000"));
    keys = atol(argument(argv, "keys", "0"));
    shards = atol(argument(argv, "shards", "0"));
    body = malloc(size + sizeof(int64_t));
    memset(body, 'x', size);
    const char *bodies = argument(argv, "bodies", NULL);
    if (bodies && !read_lines(bodies)) {
        fprintf(stderr, "bodies=%s cannot be read, or is empty\n", bodies);
        return 1;
    }
    room = under > batch ? under / batch : 1;
    sem_init(&has_room, 0, 0);
    client = crocket_client_new();
    crocket_set(client, "consumeFromWhere", "CONSUME_FROM_FIRST_OFFSET", NULL);
    if (pops) {
        crocket_set(client, "popConsumer", "true", NULL);
        crocket_set(client, "explicitAck", "true", NULL);
    }
    if (!set_all(client, argv, own))
        return 1;
    for (long i = 0; i < groups && !err; i++)
        consumers[i] = new_consumer(i, &err);
    if (kind->send && !err)
        producer = crocket_producer_new(client, "rate", &err);
    if (err) {
        fprintf(stderr, "%s\n", crocket_error_text(err));
        return 1;
    }
    while (started < senders)
        pthread_create(&threads[started++], NULL, kind->send, NULL);
    for (long i = 0; i < groups; i++)
        pthread_create(&threads[started++], NULL, receive, consumers[i]);
    measure_and_print(argv);
    atomic_store(&ending, true);
    while (started > 0)
        pthread_join(threads[--started], NULL);
    for (long i = 0; i < groups; i++)
        crocket_consumer_free(consumers[i]);
    crocket_producer_free(producer);
    crocket_client_free(client);
    return 0;
}
