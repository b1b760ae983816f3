/*
 * Holds each packet of netfilter's queue 0 for a time. The kernel may have no netem. Unlike a line between taps (tests/server/cluster/far_line.c),
 * this copies no packet, and can be put between servers that are running on loopback, so that their JVMs stay warm.
 *
 * usage: delay MICROSECONDS     prints a line when it is ready
 */
#include <arpa/inet.h>
#include <errno.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nfnetlink_queue.h>
#include <linux/netlink.h>
#include <poll.h>
#include <sched.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

enum { MOST_HELD = 1 << 16, NOTICE_BYTES = 512, AT_A_TIME = 64 };

/* What requests and notices begin with. The first attribute of a notice begins with the id of its packet. */
struct queue_message {
    struct nlmsghdr head;
    struct nfgenmsg queue;
    struct nlattr attribute;
    uint32_t value[2];
};

static int kernel;
static size_t n_taken, n_released;
static struct {
    int64_t due_us;
    uint32_t last_id;
} held[MOST_HELD];

static void die(const char *what)
{
    perror(what);
    exit(1);
}

static int64_t now_us(void)
{
    struct timespec t;
    clock_gettime(CLOCK_MONOTONIC, &t);
    return t.tv_sec * INT64_C(1000000) + t.tv_nsec / 1000;
}

static void request(uint16_t type, uint16_t attribute, const void *value, size_t size)
{
    struct queue_message m = {.head = {.nlmsg_type = NFNL_SUBSYS_QUEUE << 8 | type, .nlmsg_flags = NLM_F_REQUEST},
                              .attribute = {(uint16_t)(NLA_HDRLEN + size), attribute}};
    m.head.nlmsg_len = (uint32_t)(sizeof m - sizeof m.value + NLA_ALIGN(size));
    memcpy(m.value, value, size);
    if (send(kernel, &m, m.head.nlmsg_len, 0) < 0)
        die("a request to netfilter");
}

/* Otherwise the kernel would cut large packets into segments, and copy them. */
static void keep_packets_whole(void)
{
    const struct {
        struct nlmsghdr head;
        struct nfgenmsg queue;
        struct {
            struct nlattr attribute;
            uint32_t value;
        } flags, mask;
    } m = {.head = {sizeof m, NFNL_SUBSYS_QUEUE << 8 | NFQNL_MSG_CONFIG, NLM_F_REQUEST, 0, 0},
           .flags = {{sizeof m.flags, NFQA_CFG_FLAGS}, htonl(NFQA_CFG_F_GSO)},
           .mask = {{sizeof m.mask, NFQA_CFG_MASK}, htonl(NFQA_CFG_F_GSO)}};
    if (send(kernel, &m, sizeof m, 0) < 0)
        die("a request to netfilter");
}

static void open_queue(void)
{
    struct nfqnl_msg_config_cmd bind = {.command = NFQNL_CFG_CMD_BIND};
    struct nfqnl_msg_config_params no_payload = {.copy_mode = NFQNL_COPY_META};
    uint32_t length = htonl(MOST_HELD);
    int room = MOST_HELD * NOTICE_BYTES;
    kernel = socket(AF_NETLINK, SOCK_RAW, NETLINK_NETFILTER);
    if (kernel < 0 || setsockopt(kernel, SOL_SOCKET, SO_RCVBUFFORCE, &room, sizeof room))
        die("a socket for netfilter");
    request(NFQNL_MSG_CONFIG, NFQA_CFG_CMD, &bind, sizeof bind);
    request(NFQNL_MSG_CONFIG, NFQA_CFG_PARAMS, &no_payload, sizeof no_payload);
    request(NFQNL_MSG_CONFIG, NFQA_CFG_QUEUE_MAXLEN, &length, sizeof length);
    keep_packets_whole();
}

static void take_packets(int64_t due_us)
{
    struct queue_message m;
    int n = 0;
    for (; n < AT_A_TIME && recv(kernel, &m, sizeof m, MSG_DONTWAIT) > 0; n++) {
        if (m.head.nlmsg_type == NLMSG_ERROR || m.attribute.nla_type != NFQA_PACKET_HDR) {
            fputs("netfilter has refused a request\n", stderr);
            exit(1);
        }
        held[n_taken % MOST_HELD].due_us = due_us;
        held[n_taken % MOST_HELD].last_id = m.value[0];
    }
    if (n < AT_A_TIME && errno != EAGAIN)
        die("packets are lost");
    n_taken += n > 0;
}

static void release_due(int64_t now)
{
    struct nfqnl_msg_verdict_hdr all_up_to = {.verdict = htonl(NF_ACCEPT)};
    size_t before = n_released;
    while (n_released < n_taken && held[n_released % MOST_HELD].due_us <= now)
        all_up_to.id = held[n_released++ % MOST_HELD].last_id;
    if (n_released > before)
        request(NFQNL_MSG_VERDICT_BATCH, NFQA_VERDICT_HDR, &all_up_to, sizeof all_up_to);
}

int main(int argc, char **argv)
{
    if (argc != 2) {
        fputs("usage: delay MICROSECONDS\n", stderr);
        return 2;
    }
    int64_t delay_us = atol(argv[1]);
    /* Or a broker that keeps the cores busy would also get a slower network. */
    if (sched_setscheduler(0, SCHED_FIFO, &(struct sched_param){.sched_priority = 1}))
        die("real-time priority");
    open_queue();
    puts("ready");
    fflush(stdout);
    for (;;) {
        int64_t us = n_released < n_taken ? held[n_released % MOST_HELD].due_us - now_us() : 1000000;
        us = us > 0 ? us : 0;
        if (ppoll(&(struct pollfd){kernel, POLLIN, 0}, 1, &(struct timespec){us / 1000000, us % 1000000 * 1000}, NULL) >
            0)
            take_packets(now_us() + delay_us);
        release_due(now_us());
    }
}
