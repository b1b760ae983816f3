/*
 * What producers can do, each kind of message against a real broker. What consumers have to see of it, Java's ConsumeAll checks.
 *
 * namesrv= case=NAME topic= group= routes=MS
 */
#include "clib.h"

#include <stdatomic.h>
#include <unistd.h>

static crocket_client *client;
static crocket_producer *producer;
static const char *topic;
static char **arguments;
static const crocket_error *err;

static bool send_number(long id, const char *property, const char *value)
{
    crocket_message *m = numbered_message(topic, id);
    if (property)
        crocket_message_set(m, property, value);
    bool ok = crocket_send(producer, m, &err);
    crocket_message_free(m);
    return ok;
}

/* The queues for some keys, to be compared with Java's SelectMessageQueueByHash. */
static void ordered(void)
{
    char key[32];
    for (int i = 0; i < 50; i++) {
        crocket_message *m = numbered_message(topic, i);
        snprintf(key, sizeof key, "order-%d", i * 7919);
        crocket_message_set(m, CROCKET_SHARDING_KEY, key);
        if (!crocket_send(producer, m, &err)) {
            report("a message with a sharding key", false, err);
            return;
        }
        printf("%s %s %d\n", key, crocket_queue_broker_name(crocket_message_queue(m)),
               crocket_queue_id(crocket_message_queue(m)));
        crocket_message_free(m);
    }
}

/* One message for each way to pack it. */
static void packed(void)
{
    static const char *const types[] = {"ZLIB", "LZ4", "ZSTD"};
    static const char line[] = "the same line again and again, ";
    char *text = malloc(1000 * sizeof line);
    size_t n = 0;
    for (int i = 0; i < 1000; i++, n += sizeof line - 1)
        memcpy(text + n, line, sizeof line);
    for (int i = 0; i < 3; i++) {
        crocket_set(client, "compressType", types[i], &err);
        crocket_producer *p = crocket_producer_new(client, NULL, &err);
        crocket_message *m = crocket_message_new(topic, text, n);
        report(types[i], crocket_send(p, m, &err), err);
        crocket_message_free(m);
        crocket_producer_free(p);
    }
    free(text);
}

/* Message 2 is left open; its work succeeded. */
static enum crocket_transaction check(void *arg, const crocket_message *m)
{
    atomic_fetch_add((atomic_int *)arg, 1);
    return strcmp(crocket_message_get(m, CROCKET_KEYS), "key2") == 0 ? CROCKET_COMMIT : CROCKET_ROLLBACK;
}

/* Consumers have to see 0 and 2. */
static void transactions(void)
{
    static const enum crocket_transaction how[] = {CROCKET_COMMIT, CROCKET_ROLLBACK, CROCKET_UNKNOWN};
    atomic_int checks = 0;
    crocket_message *none = numbered_message(topic, 9);
    report("a transaction needs a check", !crocket_send_half(producer, none, &err), NULL);
    crocket_message_free(none);
    report("a check is set", crocket_on_check(producer, check, &checks, &err), err);
    for (int i = 0; i < 3; i++) {
        crocket_message *m = numbered_message(topic, i);
        report("a half message is sent", crocket_send_half(producer, m, &err), err);
        report("a transaction ends", crocket_end_transaction(producer, m, how[i], &err), err);
        crocket_message_free(m);
    }
    for (int i = 0; i < 600 && checks == 0; i++)
        usleep(100000);
    report("the broker asks about the open one", checks > 0, NULL);
}

static enum crocket_transaction not_known(void *arg, const crocket_message *m)
{
    return CROCKET_UNKNOWN;
}

/* Leaves two transactions open, as a service that dies. */
static void abandons(void)
{
    crocket_on_check(producer, not_known, NULL, &err);
    for (int i = 0; i < 2; i++) {
        crocket_message *m = numbered_message(topic, i);
        report("a half message is sent", crocket_send_half(producer, m, &err), err);
        crocket_message_free(m);
    }
}

/* Notes each message as a bit, as Java's broker may ask twice about one. */
static enum crocket_transaction all_done(void *asked, const crocket_message *m)
{
    atomic_fetch_or((atomic_int *)asked, strcmp(crocket_message_get(m, CROCKET_KEYS), "key0") == 0 ? 1 : 2);
    return CROCKET_COMMIT;
}

/* The service after its restart, which sends nothing. It ends when it was asked about both, unless stays=true. */
static void answers(void)
{
    enum { BOTH = 3 };
    static atomic_int asked;
    bool stays = strcmp(argument(arguments, "stays", "false"), "true") == 0;
    crocket_on_check(producer, all_done, &asked, &err);
    for (int i = 0; i < 3000 && (stays || asked != BOTH); i++)
        usleep(100000);
    report("a producer that has sent nothing is asked", asked == BOTH, NULL);
}

/* Consumers have to see 1 alone. */
static void recalls(void)
{
    crocket_message *m = numbered_message(topic, 0);
    crocket_message_set_number(m, CROCKET_DELAY_MS, 8000);
    report("a delayed message is sent", crocket_send(producer, m, &err), err);
    const char *handle = crocket_message_recall_handle(m);
    report("it can be recalled", handle != NULL, NULL);
    report("it is recalled", crocket_recall(producer, topic, handle ? handle : "", &err), err);
    report("nonsense is not", !crocket_recall(producer, topic, "nonsense", &err), NULL);
    crocket_message_free(m);
    report("another one is sent", send_number(1, CROCKET_DELAY_MS, "2000"), err);
}

static atomic_int replies;

static void replied(void *arg, crocket_message *reply, const crocket_error *e)
{
    atomic_fetch_add(&replies, e == NULL && strcmp(crocket_message_body(reply, NULL), "pong") == 0);
}

/* Java's Replier answers "pong". */
static void requests(void)
{
    crocket_message *m = crocket_message_new(topic, "ping", 4);
    crocket_producer *other = crocket_producer_new(client, "clib_other", &err);
    report("another producer of this client sends", crocket_send(other, m, &err), err);
    crocket_producer_free(other);
    crocket_message *reply = crocket_request(producer, m, 30000, &err);
    report("a request gets its reply", reply && strcmp(crocket_message_body(reply, NULL), "pong") == 0, err);
    crocket_message_free(reply);
    crocket_message_free(m);
    for (int i = 0; i < 20; i++) {
        m = crocket_message_new(topic, "ping", 4);
        crocket_request_async(producer, m, 30000, replied, NULL, &err);
        crocket_message_free(m);
    }
    crocket_flush(producer, 60000, &err);
    report("so do twenty at once", replies == 20, err);
    m = crocket_message_new("nobody_replies", "ping", 4);
    report("without a consumer it ends in time", crocket_request(producer, m, 300, &err) == NULL, NULL);
    report("and the error is a time-out", crocket_error_cause(err) == CROCKET_TIMED_OUT, err);
    crocket_message_free(m);
}

static void topics(void)
{
    const crocket_queue *q[16];
    report("a topic is created", crocket_create_topic(client, topic, 3, NULL, &err), err);
    size_t n = 0;
    for (int i = 0; i < 100 && n != 3; i++) { /* until the name server knows it */
        n = crocket_queues(client, topic, CROCKET_FOR_SENDING, q, 16, &err);
        usleep(100000);
    }
    report("it has its queues", n == 3, err);
    crocket_message *m = numbered_message(topic, 1);
    crocket_message_set_queue(m, q[1]);
    report("a queue can be chosen", crocket_send(producer, m, &err) && crocket_message_queue(m) == q[1], err);
    crocket_message_free(m);
    report("the first offset", crocket_find_offset(client, q[1], CROCKET_BEGIN, &err) == 0, err);
    report("the last offset", crocket_find_offset(client, q[1], CROCKET_END, &err) == 1, err);
    report("the offset of a time", crocket_find_offset(client, q[1], 1, &err) == 0, err);
    report("a group is created", crocket_create_group(client, "clib_group", &err), err);
    report("a group is deleted", crocket_delete_group(client, "clib_group", &err), err);
    report("a topic is deleted", crocket_delete_topic(client, topic, &err), err);
}

static long memory_kib(void)
{
    char line[200];
    long kib = 0;
    FILE *f = fopen("/proc/self/status", "r");
    while (f && fgets(line, sizeof line, f))
        if (strncmp(line, "VmRSS:", 6) == 0)
            kib = atol(line + 6);
    if (f)
        fclose(f);
    return kib;
}

/* A thousand producers, each with a client and a group of its own, of which each has sent something. */
static void many(void)
{
    enum { MANY = 1000 };
    static crocket_client *clients[MANY];
    static crocket_producer *producers[MANY];
    char group[32];
    int sent = 0;
    for (int i = 0; i < MANY; i++) {
        clients[i] = crocket_client_new();
        crocket_set(clients[i], "namesrvAddr", getenv("CLIB_NAMESRV"), &err);
        snprintf(group, sizeof group, "clib_%d", i);
        producers[i] = crocket_producer_new(clients[i], group, &err);
        crocket_message *m = crocket_message_new(topic, "hello", 5);
        sent += producers[i] && crocket_send(producers[i], m, &err);
        crocket_message_free(m);
    }
    printf("memory of %d producers: %ld KiB\n", MANY, memory_kib());
    report("a thousand producers send", sent == MANY, err);
    report("they need less than 50 MiB", memory_kib() < 50 * 1024, NULL);
    for (int i = 0; i < MANY; i++) {
        crocket_producer_free(producers[i]);
        crocket_client_free(clients[i]);
    }
}

static const struct {
    const char *name;
    void (*run)(void);
} cases[] = {
    {"ordered", ordered}, {"packed", packed},     {"transactions", transactions},
    {"recalls", recalls}, {"requests", requests}, {"topics", topics},
    {"many", many}, {"abandons", abandons}, {"answers", answers},
};

int main(int argc, char **argv)
{
    const char *name = argument(argv, "case", "");
    arguments = argv;
    topic = argument(argv, "topic", "clib");
    setenv("CLIB_NAMESRV", argument(argv, "namesrv", "-"), 1);
    client = crocket_client_new();
    crocket_set(client, "namesrvAddr", argument(argv, "namesrv", "-"), &err);
    crocket_set(client, "sendMsgTimeout", "20000", &err);
    crocket_set(client, "mqClientApiTimeout", "20000", &err);
    crocket_set(client, "pollNameServerInterval", argument(argv, "routes", "30000"), &err);
    producer = crocket_producer_new(client, argument(argv, "group", "clib_cases"), &err);
    if (!report("a producer is made", producer != NULL, err))
        return 1;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++)
        if (strcmp(cases[i].name, name) == 0)
            cases[i].run();
    crocket_producer_free(producer);
    crocket_client_free(client);
    return failures ? 1 : 0;
}
