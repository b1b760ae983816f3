/*
 * As Java's FailOver, for "CLIENT=c ./dev search failover": three producers that go on while servers come and go, each with one send
 * after another. The first chooses the queue, the others send to one queue of the group.
 *
 * namesrv= topic= group=. Prints a line for each acknowledged send: which producer, and the times (Unix, ms) before and after it; with
 * "failed" in front for each other one.
 */
#include "clib.h"

#include <pthread.h>
#include <time.h>
#include <unistd.h>

enum { PAUSE_US = 2000, FAILED_US = 10000 };

static const char *topic, *group;
static crocket_client *client;

static long long now_ms(void)
{
    struct timespec t;
    clock_gettime(CLOCK_REALTIME, &t);
    return t.tv_sec * 1000LL + t.tv_nsec / 1000000;
}

static void *run(void *number)
{
    const crocket_error *err;
    int lane = *(int *)number;
    crocket_producer *p = crocket_producer_new(client, "clib_fail_over", &err);
    for (long id = 0; p; id++) {
        crocket_message *m = numbered_message(topic, id);
        long long began = now_ms();
        if (lane > 0)
            crocket_message_set_queue(m, crocket_queue_of(topic, group, 0));
        bool ok = crocket_send(p, m, &err) && crocket_message_status(m) == CROCKET_SEND_OK;
        if (printf("%s%d %lld %lld\n", ok ? "" : "failed ", lane, began, now_ms()) < 0)
            exit(0);
        fflush(stdout);
        crocket_message_free(m);
        usleep(ok ? PAUSE_US : FAILED_US);
    }
    return NULL;
}

int main(int argc, char **argv)
{
    static int numbers[] = {0, 1, 2};
    pthread_t threads[3];
    const crocket_error *err;
    topic = argument(argv, "topic", "cluster");
    group = argument(argv, "group", "broker-a");
    client = crocket_client_new();
    crocket_set(client, "namesrvAddr", argument(argv, "namesrv", "-"), &err);
    for (int i = 0; i < 3; i++)
        pthread_create(&threads[i], NULL, run, &numbers[i]);
    for (int i = 0; i < 3; i++)
        pthread_join(threads[i], NULL);
    return 1;
}
