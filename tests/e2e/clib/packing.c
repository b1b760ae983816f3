/*
 * Sends the same random messages to two topics of one queue, with and without packing, and compares what the broker has stored.
 *
 * namesrvAddr= topic= (with _alone and _packed behind it) seed=1 read=true (false: compares only which ones are refused)
 */
#include "clib.h"

#include <stdatomic.h>

enum { COUNT = 3000, LINE = 1024 };

static struct side {
    char topic[100];
    crocket_producer *producer;
    atomic_bool stored[COUNT];
    char lines[COUNT][LINE]; /* what a consumer gets */
} sides[2];

static const crocket_error *err;

static crocket_message *random_message(const char *topic, int number, uint64_t seed)
{
    static const char *const rare[][2] = {
        {"TIMER_DELAY_MS", "3600000"}, {"DELAY", "18"},          {"__STARTDELIVERTIME", "1"},
        {"INNER_MULTI_DISPATCH", "%LMQ%light"}, {"WAIT", "false"}, {"__of_a_later_version", "1"},
        {"KEYS", " "},
    };
    static char body[20000];
    seed += (uint64_t)number * 1000003;
    size_t size = 8 + next_int(&seed) % (next_int(&seed) % 8 ? 200 : sizeof body - 8);
    uint32_t variety = next_int(&seed) % 2 ? 256 : 2; /* the latter can be compressed */
    for (size_t i = 0; i < size; i++)
        body[i] = (char)(next_int(&seed) % variety);
    crocket_message *m = crocket_message_new(topic, body, size);
    crocket_message_set_number(m, "number", number);
    crocket_message_set(m, CROCKET_TAG, next_int(&seed) % 2 ? "books" : NULL);
    crocket_message_set(m, CROCKET_KEYS, next_int(&seed) % 10 ? "one two" : NULL);
    crocket_message_set(m, "größe", next_int(&seed) % 2 ? "grün" : NULL);
    if (number >= COUNT / 2)
        crocket_message_set_number(m, CROCKET_SHARDING_KEY, number / 100);
    size_t which = next_int(&seed) % 200;
    if (which < sizeof rare / sizeof rare[0])
        crocket_message_set(m, rare[which][0], rare[which][1]);
    return m;
}

static void note(void *stored, crocket_message *m, const crocket_error *why)
{
    *(atomic_bool *)stored = why == NULL;
}

static void send_all(crocket_client *client, struct side *s, uint64_t seed, int count)
{
    s->producer = crocket_producer_new(client, "clib_packing", &err);
    for (int i = 0; s->producer && i < count; i++) {
        crocket_message *m = random_message(s->topic, i, seed);
        crocket_send_async(s->producer, m, note, &s->stored[i], &err);
        crocket_message_free(m);
        if (i % 500 == 20) /* packing begins with the first response */
            crocket_flush(s->producer, 60000, &err);
    }
    crocket_flush(s->producer, 60000, &err);
}

static int by_text(const void *a, const void *b)
{
    return strcmp(a, b);
}

/* Ids and offsets differ between two topics in any case. */
static void describe(const crocket_message *m, char line[LINE])
{
    char properties[32][100];
    const char *name, *value;
    size_t n = 0, size;
    uint64_t hash = 0;
    const unsigned char *body = crocket_message_body(m, &size);
    for (size_t at = 0; n < 32 && crocket_message_next(m, &at, &name, &value);) {
        bool differs = strcmp(name, "UNIQ_KEY") == 0 || strstr(name, "_OFFSET");
        snprintf(properties[n++], sizeof properties[0], "%s=%s", name, differs ? "" : value);
    }
    qsort(properties, n, sizeof properties[0], by_text);
    for (size_t i = 0; i < size; i++)
        hash = hash * 31 + body[i];
    int len = snprintf(line, LINE, "%zu bytes %llx", size, (unsigned long long)hash);
    /* Java's brokers up to 5.3.3 add their properties to those of a batch's messages, which have them already. */
    for (size_t i = 0; i < n && len < LINE; i++)
        if (i == 0 || strcmp(properties[i], properties[i - 1]) != 0)
        len += snprintf(line + len, (size_t)(LINE - len), " %s", properties[i]);
}

static int read_all(crocket_client *client, struct side *s)
{
    const crocket_queue *queue;
    crocket_message *got[64];
    int count = 0;
    crocket_consumer *c = crocket_consumer_new(client, s->topic, &err);
    if (c == NULL || crocket_queues(client, s->topic, CROCKET_FOR_READING, &queue, 1, &err) != 1 ||
        !crocket_assign(c, &queue, 1, &err) || !crocket_seek(c, queue, CROCKET_BEGIN, &err))
        return 0;
    for (size_t n; (n = crocket_poll(c, got, 64, count < crocket_find_offset(client, queue, CROCKET_END, &err) ? 20000 : 500,
                                     &err));)
        for (size_t i = 0; i < n; i++, count++) {
            describe(got[i], s->lines[atoi(crocket_message_get(got[i], "number"))]);
            crocket_message_free(got[i]);
        }
    crocket_consumer_free(c);
    return count;
}

static long packed_messages(crocket_client *client)
{
    long n = 0;
    for (const char *at = crocket_stats(client); (at = strstr(at, "\"packed\":")); at++)
        n += atol(at + strlen("\"packed\":"));
    return n;
}

int main(int argc, char **argv)
{
    static const char *const own[] = {"topic", "seed", "read", NULL};
    uint64_t seed = (uint64_t)atol(argument(argv, "seed", "1"));
    bool read = strcmp(argument(argv, "read", "true"), "true") == 0;
    int count = read ? COUNT : COUNT / 2, different = 0, refused = 0;
    crocket_client *client = crocket_client_new();
    if (!set_all(client, argv, own))
        return 2;
    for (int i = 0; i < 2; i++) {
        snprintf(sides[i].topic, sizeof sides[i].topic, "%s_%s", argument(argv, "topic", "clib"), i ? "packed" : "alone");
        crocket_set(client, "autoBatch", i ? "true" : "false", &err);
        send_all(client, &sides[i], seed, count);
        printf("%ld messages were packed\n", packed_messages(client));
        report(i ? "many are packed" : "none is packed", i ? packed_messages(client) > count / 10 : packed_messages(client) == 0, err);
        if (read)
            report("most are in the queue", read_all(client, &sides[i]) > count * 9 / 10, err);
    }
    for (int i = 0; i < count; i++) {
        refused += !sides[0].stored[i];
        if (sides[0].stored[i] != sides[1].stored[i] || strcmp(sides[0].lines[i], sides[1].lines[i]) != 0)
            if (different++ < 3)
                printf("alone:  %d %s\npacked: %d %s\n", sides[0].stored[i], sides[0].lines[i], sides[1].stored[i], sides[1].lines[i]);
    }
    printf("%d are refused, %d differ\n", refused, different);
    report("the stores are the same", different == 0 && (read || refused > 0), NULL);
    crocket_producer_free(sides[0].producer);
    crocket_producer_free(sides[1].producer);
    crocket_client_free(client);
    return failures ? 1 : 0;
}
