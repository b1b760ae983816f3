/*
 * Sends count messages, as Java's Produce does, so that Java's ConsumeAll can check each byte.
 *
 * namesrv= topic= count= first=0 kind=async (or sync, oneway, batch, delayed, tags), and any setting of the library
 *
 * kind=tags is async, but sends all messages of one tag before those of the next.
 *
 * With kind=keep it goes on for `seconds` while servers come and go, as Java's KeepSending, and writes the numbers of the messages that
 * were acknowledged to the file `acked`. It sends at most `rate` messages a second, if that is given, and also ends with SIGTERM.
 */
#include "clib.h"

#include <signal.h>
#include <stdatomic.h>
#include <time.h>
#include <unistd.h>

static atomic_long stored, failed;
static atomic_bool stopped;

static void done(void *arg, crocket_message *m, const crocket_error *err)
{
    if (err && atomic_fetch_add(&failed, 1) == 0)
        printf("message %s was not stored: %s\n", crocket_message_id(m), crocket_error_text(err));
    atomic_fetch_add(&stored, err == NULL);
}

static void send_one(crocket_producer *p, const char *kind, crocket_message *m)
{
    const crocket_error *err;
    bool ok;
    if (strcmp(kind, "delayed") == 0)
        crocket_message_set(m, CROCKET_DELAY_MS, "2000");
    if (strcmp(kind, "async") == 0) {
        if (!crocket_send_async(p, m, done, NULL, &err))
            done(NULL, m, err);
        return;
    }
    ok = strcmp(kind, "oneway") == 0 ? crocket_send_oneway(p, m, &err) : crocket_send(p, m, &err);
    done(NULL, m, ok ? NULL : err);
}

/* Ten at a time. */
static void send_batches(crocket_producer *p, const char *topic, long first, long count)
{
    const crocket_error *err = NULL;
    for (long id = first; id < first + count;) {
        crocket_message *m[10], *batch;
        size_t n = 0;
        while (n < 10 && id < first + count)
            m[n++] = numbered_message(topic, id++);
        batch = crocket_batch_new(m, n, &err);
        if (batch && crocket_send(p, batch, &err))
            atomic_fetch_add(&stored, (long)n);
        else
            printf("a batch was not stored: %s\n", crocket_error_text(err));
        crocket_message_free(batch);
        while (n)
            crocket_message_free(m[--n]);
    }
}

static void send_by_tags(crocket_producer *p, const char *topic, long first, long count)
{
    enum { TAGS = 3 };
    for (long tag = 0; tag < TAGS; tag++)
        for (long id = first + tag; id < first + count; id += TAGS) {
            crocket_message *m = numbered_message(topic, id);
            send_one(p, "async", m);
            crocket_message_free(m);
        }
}

static void stop(int signal)
{
    stopped = true;
}

static void wait_for_turn(struct timespec *turn, long rate)
{
    long ns = turn->tv_nsec + 1000000000 / rate;
    *turn = (struct timespec){turn->tv_sec + ns / 1000000000, ns % 1000000000};
    clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, turn, NULL);
}

static int keep_sending(crocket_producer *p, const char *topic, long seconds, long rate, const char *acked)
{
    struct timespec turn;
    const crocket_error *err;
    FILE *f = fopen(acked, "w");
    time_t end = time(NULL) + seconds, last = 0;
    clock_gettime(CLOCK_MONOTONIC, &turn);
    signal(SIGTERM, stop);
    for (long id = 0; f && !stopped && time(NULL) < end; id++) {
        if (rate)
            wait_for_turn(&turn, rate);
        crocket_message *m = numbered_message(topic, id);
        if (!crocket_send(p, m, &err)) {
            printf("message %ld: %s\n", id, crocket_error_text(err));
            usleep(10000);
        } else if (crocket_message_status(m) == CROCKET_SEND_OK) {
            fprintf(f, "%ld\n", id);
            last = time(NULL);
            stored++;
        }
        crocket_message_free(m);
    }
    printf("acknowledged %ld\n", stored);
    return f && fclose(f) == 0 && (stopped || end - last < 5) ? 0 : 1;
}

int main(int argc, char **argv)
{
    static const char *const own[] = {"topic", "count", "first", "kind", "seconds", "rate", "acked", NULL};
    const char *topic = argument(argv, "topic", "clib"), *kind = argument(argv, "kind", "async");
    long count = atol(argument(argv, "count", "1000")), first = atol(argument(argv, "first", "0"));
    const crocket_error *err = NULL;
    crocket_client *client = crocket_client_new();
    if (!set_all(client, argv, own))
        return 2;
    crocket_producer *p = crocket_producer_new(client, "clib_produce", &err);
    if (p == NULL) {
        printf("%s\n", crocket_error_text(err));
        return 1;
    }
    if (strcmp(kind, "keep") == 0) {
        int status = keep_sending(p, topic, atol(argument(argv, "seconds", "1")), atol(argument(argv, "rate", "0")), argument(argv, "acked", "-"));
        crocket_producer_free(p);
        crocket_client_free(client);
        return status;
    }
    if (strcmp(kind, "batch") == 0) {
        send_batches(p, topic, first, count);
    } else if (strcmp(kind, "tags") == 0) {
        send_by_tags(p, topic, first, count);
    } else {
        for (long id = first; id < first + count; id++) {
            crocket_message *m = numbered_message(topic, id);
            send_one(p, kind, m);
            crocket_message_free(m);
        }
    }
    crocket_flush(p, 60000, NULL);
    printf("%s\nstored %ld of %ld\n", crocket_stats(client), atomic_load(&stored), count);
    crocket_producer_free(p);
    crocket_client_free(client);
    return atomic_load(&stored) == count ? 0 : 1;
}
