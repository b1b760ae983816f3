/*
 * A long line between two taps: each packet arrives later, in order, and some are lost. The kernel may have no netem, and the tools of
 * VDE lose a seventh of the packets at 20 MB/s.
 *
 * usage: far_line TAP TAP DELAY_MS JITTER_MS LOSS_PERCENT
 */
#include "os/clock.h"
#include <fcntl.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <poll.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <unistd.h>

enum { PACKETS = 1 << 14, PACKET_BYTES = 1536, AT_A_TIME = 64 };

struct delayed_packet {
    int64_t due_ms;
    size_t size;
    char bytes[PACKET_BYTES];
};

/* The packets that are under way in one direction: a ring. */
struct line_way {
    int from, to;
    size_t sent, taken;
    struct delayed_packet packets[PACKETS];
};

static int open_tap(const char *name)
{
    struct ifreq tap = {.ifr_flags = IFF_TAP | IFF_NO_PI};
    int fd = open("/dev/net/tun", O_RDWR | O_NONBLOCK);
    snprintf(tap.ifr_name, sizeof tap.ifr_name, "%s", name);
    if (fd < 0 || ioctl(fd, TUNSETIFF, &tap)) {
        perror(name);
        exit(1);
    }
    return fd;
}

static void take_packets(struct line_way *w, int64_t due_ms, double loss)
{
    for (int i = 0; i < AT_A_TIME && w->taken - w->sent < PACKETS; i++) {
        struct delayed_packet *p = &w->packets[w->taken % PACKETS];
        ssize_t n = read(w->from, p->bytes, sizeof p->bytes);
        if (n <= 0)
            return;
        p->due_ms = due_ms;
        p->size = (size_t)n;
        w->taken += drand48() >= loss;
    }
}

static void send_due(struct line_way *w, int64_t now)
{
    for (; w->sent < w->taken && w->packets[w->sent % PACKETS].due_ms <= now; w->sent++) {
        const struct delayed_packet *p = &w->packets[w->sent % PACKETS];
        if (write(w->to, p->bytes, p->size) < 0)
            perror("far_line");
    }
}

int main(int argc, char **argv)
{
    static struct line_way ways[2];
    if (argc != 6) {
        fputs("usage: far_line TAP TAP DELAY_MS JITTER_MS LOSS_PERCENT\n", stderr);
        return 2;
    }
    int64_t delay_ms = strtol(argv[3], NULL, 10), jitter_ms = strtol(argv[4], NULL, 10);
    double loss = strtod(argv[5], NULL) / 100;
    ways[0].from = ways[1].to = open_tap(argv[1]);
    ways[1].from = ways[0].to = open_tap(argv[2]);
    for (;;) {
        struct pollfd taps[] = {{ways[0].from, POLLIN, 0}, {ways[1].from, POLLIN, 0}};
        poll(taps, 2, ways[0].sent < ways[0].taken || ways[1].sent < ways[1].taken ? 1 : -1);
        for (int i = 0; i < 2; i++) {
            if (taps[i].revents)
                take_packets(&ways[i], clock_mono_ms() + delay_ms - jitter_ms + lrand48() % (2 * jitter_ms + 1), loss);
            send_due(&ways[i], clock_mono_ms());
        }
    }
}
