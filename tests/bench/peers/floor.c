/*
 * The floor for a replicated broker: a master and replicas that only forward, write and sync, and never look at a message.
 *
 *   floor port=PORT file=FILE                       a replica
 *   floor port=PORT file=FILE replicas=PORT,PORT    the master, which acknowledges what all have written
 *   floor port=PORT under=128 size=1024             a client, with the arguments of ../client/measure.h
 *
 * All are on 127.0.0.1. A server serves one connection, and syncs its file every 500 ms as Crocket does. An acknowledgment is the number of
 * bytes so far.
 */
#include "clib.h"
#include "measure.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <pthread.h>
#include <unistd.h>

enum { BUFFER = 1 << 20, MOST_REPLICAS = 4, SYNC_US = 500000, RESERVED = 64 << 20 };

static uint8_t buffer[BUFFER];
static int file, client = -1;
static off_t written, reserved;

static void die(const char *what)
{
    fprintf(stderr, "floor: %s: %s\n", what, strerror(errno));
    _exit(1);
}

/* ---- connections ---- */

static struct sockaddr_in loopback(const char *port)
{
    return (struct sockaddr_in){
        .sin_family = AF_INET, .sin_port = htons((uint16_t)atoi(port)), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
}

static int without_delay(int fd)
{
    if (setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int)))
        die("no connection");
    return fd;
}

static int connect_to(const char *port)
{
    struct sockaddr_in a = loopback(port);
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    if (connect(fd, (struct sockaddr *)&a, sizeof a))
        die("cannot connect");
    return without_delay(fd);
}

static int accept_one(const char *port)
{
    struct sockaddr_in a = loopback(port);
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
    if (bind(fd, (struct sockaddr *)&a, sizeof a) || listen(fd, 1))
        die("cannot listen");
    return without_delay(accept(fd, NULL, NULL));
}

/* The servers outlive their client, as a broker does: after each measurement the benchmark checks that none has ended. */
static void lose_connection(int fd, const char *what)
{
    while (fd == client)
        pause();
    die(what);
}

static void send_all(int fd, const void *bytes, size_t n)
{
    if (send(fd, bytes, n, MSG_NOSIGNAL) != (ssize_t)n)
        lose_connection(fd, "cannot send");
}

static size_t receive_some(int fd, void *to, size_t room)
{
    ssize_t n = recv(fd, to, room, 0);
    if (n == 0)
        errno = ENOTCONN;
    if (n <= 0)
        lose_connection(fd, "cannot receive");
    return (size_t)n;
}

/* The newest of those that have come. */
static int64_t receive_acknowledgment(int fd)
{
    int64_t all[64];
    size_t n = receive_some(fd, all, sizeof all);
    while (n % sizeof all[0])
        n += receive_some(fd, (char *)all + n, sizeof all - n);
    return all[n / sizeof all[0] - 1];
}

/* ---- servers ---- */

static void *sync_on(void *arg)
{
    while (usleep(SYNC_US) == 0)
        if (fdatasync(file))
            die("cannot sync");
    return NULL;
}

static void append(size_t n)
{
    if (written + (off_t)n > reserved) {
        if (fallocate(file, 0, reserved, RESERVED))
            die("cannot reserve blocks");
        reserved += RESERVED;
    }
    if (pwrite(file, buffer, n, written) != (ssize_t)n)
        die("cannot write");
    written += (off_t)n;
}

static void be_replica(const char *port)
{
    for (int master = accept_one(port);;) {
        append(receive_some(master, buffer, BUFFER));
        send_all(master, &(int64_t){written}, sizeof(int64_t));
    }
}

static void be_master(const char *port, const char *replicas)
{
    struct pollfd fds[1 + MOST_REPLICAS];
    int64_t has[1 + MOST_REPLICAS] = {0}, acknowledged = 0;
    nfds_t count = 1;
    for (const char *at = replicas; at && count <= MOST_REPLICAS; at = strchr(at, ','))
        fds[count++] = (struct pollfd){connect_to(at += *at == ','), POLLIN, 0};
    client = accept_one(port);
    fds[0] = (struct pollfd){client, POLLIN, 0};
    while (poll(fds, count, -1) > 0) {
        if (fds[0].revents) {
            size_t n = receive_some(fds[0].fd, buffer, BUFFER);
            for (nfds_t i = 1; i < count; i++)
                send_all(fds[i].fd, buffer, n);
            append(n);
        }
        int64_t all_have = written;
        for (nfds_t i = 1; i < count; i++) {
            if (fds[i].revents)
                has[i] = receive_acknowledgment(fds[i].fd);
            all_have = has[i] < all_have ? has[i] : all_have;
        }
        if (all_have > acknowledged)
            send_all(fds[0].fd, &all_have, sizeof all_have);
        acknowledged = all_have;
    }
}

/* ---- the client ---- */

static void *send_on(void *argv)
{
    int master = connect_to(argument(argv, "port", "0"));
    int64_t under = atol(argument(argv, "under", "128")), size = atol(argument(argv, "size", "1024"));
    int64_t *begun = calloc((size_t)under, sizeof *begun), sent = 0, done = 0;
    char *bodies = memset(malloc((size_t)(under * size)), 'x', (size_t)(under * size));
    for (;;) {
        int64_t room = done + under - sent, now = measure_now_ns();
        for (int64_t i = 0; i < room; i++)
            begun[sent++ % under] = now;
        if (room)
            send_all(master, bodies, (size_t)(room * size));
        int64_t stored = receive_acknowledgment(master) / size;
        measure_messages(stored - done);
        while (done < stored)
            measure_latency(begun[done++ % under]);
    }
    return NULL;
}

int main(int argc, char **argv)
{
    const char *path = argument(argv, "file", NULL), *replicas = argument(argv, "replicas", NULL);
    pthread_t thread;
    if (path == NULL) {
        pthread_create(&thread, NULL, send_on, argv);
        measure_and_print(argv);
        _exit(0);
    }
    file = open(path, O_WRONLY | O_CREAT | O_TRUNC, 0644);
    if (file < 0)
        die(path);
    pthread_create(&thread, NULL, sync_on, NULL);
    if (replicas)
        be_master(argument(argv, "port", "0"), replicas);
    else
        be_replica(argument(argv, "port", "0"));
    return 1;
}
