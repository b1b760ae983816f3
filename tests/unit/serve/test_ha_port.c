/* The port that replicas copy the log from. */
#include "broker/ha/replicas.h"
#include "net/stream.h"
#include "net/tls/tls.h"
#include "os/thread.h"
#include "serve/ha/ha_replica.h"
#include "serve/ha/piece_size.h"
#include "store/replica.h"
#include "wire/ha/ha_frame.h"

#include "unit/service/bare_send.h"
#include "unit/thread_io.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <sys/socket.h>

enum { PIECE = 100000, PIECES = 20, A_SECOND = 1000000 };

/* What a replica gets within ms, if it wants the log from its beginning on. */
static size_t copied(int fd, int64_t ms)
{
    static char bytes[1 << 20];
    size_t sum = 0;
    for (int64_t until = clock_mono_ms() + ms; clock_mono_ms() < until; usleep(500)) {
        bare_turn();
        for (ssize_t n; (n = recv(fd, bytes, sizeof bytes, MSG_DONTWAIT)) > 0;)
            sum += (size_t)n;
    }
    return sum;
}

static struct ha_port *port;

/* Opens the port, and connects to it. */
static int connect_here(void)
{
    struct err err;
    if (ha_port_open(&port, bare.b, "127.0.0.1", &err))
        fail_msg("%s", err.text);
    struct sockaddr_in a = {
        .sin_family = AF_INET, .sin_port = htons(ha_port_number(port)), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(connect(fd, (struct sockaddr *)&a, sizeof a), 0);
    return fd;
}

static void stop(int fd)
{
    close(fd);
    ha_port_stop(port);
    bare_turn();
    broker_drain(bare.b);
    net_pool_stop(&bare.pool);
    ha_port_free(port);
    broker_free(bare.b);
    net_pool_free(&bare.pool);
    broker_settings_remove(&bare.dir, &bare.conf, &bare.store_conf);
}

static void replicas_get_no_more_a_second_than_they_may(void **state)
{
    static char body[PIECE + 1];
    const uint8_t from_the_beginning[HA_CLASSIC_REPORT] = {0};
    char limit[20];
    snprintf(limit, sizeof limit, "%d", A_SECOND);
    bare_start((const char *const[]){"haFlowControlEnable", "true", "maxHaTransferByteInSecond", limit, "haListenPort",
                                     "0", NULL});
    bare_topic("T");
    memset(body, 'x', PIECE);
    for (int i = 0; i < PIECES; i++)
        bare_send(body, "");
    int fd = connect_here();
    assert_int_equal(send(fd, from_the_beginning, sizeof from_the_beginning, 0), sizeof from_the_beginning);
    size_t first = copied(fd, 300);
    assert_in_range(first, A_SECOND / 2, A_SECOND + A_SECOND / 2); /* what may come at once, and 300 ms */
    for (int64_t until = clock_mono_ms() + PATIENCE_MS; first < PIECE * PIECES && clock_mono_ms() < until;)
        first += copied(fd, 100);
    assert_true(first >= PIECE * PIECES);
    stop(fd);
}

static void report(int fd, int64_t offset)
{
    uint8_t bytes[HA_CLASSIC_REPORT];
    put_be64(bytes, (uint64_t)offset);
    assert_int_equal(send(fd, bytes, sizeof bytes, MSG_NOSIGNAL), sizeof bytes);
}

static bool is_closed(int fd)
{
    char byte;
    (void)copied(fd, 100);
    return recv(fd, &byte, 1, MSG_DONTWAIT | MSG_PEEK) == 0;
}

/* As a replica does that has got the head of a long blank record at the end of a file. */
static void a_replica_may_report_what_is_not_sent_yet(void **state)
{
    static char body[PIECE + 1];
    bare_start((const char *const[]){"haFlowControlEnable", "true", "maxHaTransferByteInSecond", "100000",
                                     "haListenPort", "0", NULL});
    bare_topic("T");
    memset(body, 'x', PIECE);
    for (int i = 0; i < PIECES; i++)
        bare_send(body, "");
    int64_t end = store_log_end(bare.b->store);
    int fd = connect_here();
    report(fd, 0);
    assert_in_range(copied(fd, 50), 0, PIECE * PIECES / 2);
    report(fd, end);
    assert_false(is_closed(fd));
    assert_false(replicas_have_all(broker_replicas(bare.b))); /* only what was sent counts */
    report(fd, end + 1);
    for (int64_t until = clock_mono_ms() + PATIENCE_MS; !is_closed(fd);)
        assert_true(clock_mono_ms() < until);
    stop(fd);
}

static void receive(int fd, uint8_t *to, size_t n)
{
    for (size_t got = 0; got < n;) {
        ssize_t some = recv(fd, to + got, n - got, MSG_DONTWAIT);
        got += some > 0 ? (size_t)some : 0;
        if (got < n)
            bare_turn();
    }
}

/* Receives the log up to its end. Returns the length of the longest piece. */
static uint32_t receive_log(int fd)
{
    static uint8_t head[HA_CHUNK], log[1 << 20];
    uint32_t longest = 0;
    for (struct ha_chunk c = {0}; c.offset + c.len < store_log_end(bare.b->store);) {
        receive(fd, head, sizeof head);
        assert_true(ha_chunk_read(&c, head, true));
        receive(fd, log, c.len);
        longest = c.len > longest ? c.len : longest;
    }
    return longest;
}

/* A former master gets single packets, so that others wait for one at most; any other replica gets nothing for now. */
static void copying_leaves_room_on_slow_networks(void **state)
{
    enum { PACKET = 1500 };
    static char body[PIECE + 1];
    uint8_t bytes[HA_GREETING];
    int64_t ids[REPLICAS_MAX];
    bool changed;
    bare_start((const char *const[]){"enableControllerMode", "true", "haListenPort", "0", NULL});
    bare_topic("T");
    int fd = connect_here();
    struct replicas *rs = bare.b->replicas;
    ha_hello_write(bytes, &(struct ha_hello){.broker_id = 2});
    assert_int_equal(send(fd, bytes, HA_HELLO, 0), HA_HELLO);
    receive(fd, bytes, HA_GREETING);
    ha_report_write(bytes, true, 0);
    assert_int_equal(send(fd, bytes, HA_REPORT, 0), HA_REPORT);
    struct replica_progress progress[REPLICAS_MAX];
    TURN_UNTIL(replicas_progress(rs, progress));
    replicas_set_members(rs, 1, (const int64_t[]){1, 3}, 2);
    memset(body, 'x', PIECE);

    bare_send(body, "");
    assert_true(receive_log(fd) > PACKET);
    replicas_spare(rs, (const int64_t[]){2}, 1);
    replicas_expect(rs, 2);
    replicas_wish(rs, ids, &changed);
    bare_send(body, "");
    bare_send("x", "");
    assert_true(receive_log(fd) < PACKET);
    replicas_expect(rs, REPLICA_NO_ID);
    replicas_wish(rs, ids, &changed);
    bare_send(body, "");
    assert_int_equal(copied(fd, 50), 0);
    replicas_spare(rs, ids, 0);
    replicas_wish(rs, ids, &changed);
    assert_true(receive_log(fd) > PACKET);
    stop(fd);
}

/* Stores a message and receives it as a replica without a controller. Returns the length of the longest piece. */
static uint32_t copy_message(int fd, size_t size)
{
    static char body[PIECE + 1];
    static uint8_t head[HA_CLASSIC_CHUNK], log[1 << 20];
    uint32_t longest = 0;
    memset(body, 'x', size);
    body[size] = '\0';
    struct sender sent = bare_send(body, "");
    for (int64_t at = sent.log_offset; at < store_log_end(bare.b->store);) {
        struct ha_chunk c;
        receive(fd, head, sizeof head);
        assert_true(ha_chunk_read(&c, head, false));
        receive(fd, log, c.len);
        longest = c.len > longest ? c.len : longest;
        at = c.offset + c.len;
    }
    return longest;
}

static void pieces_grow_while_the_replica_keeps_up(void **state)
{
    bare_start((const char *const[]){"haListenPort", "0", NULL});
    bare_topic("T");
    int fd = connect_here();
    report(fd, 0);
    uint32_t longest = copy_message(fd, PIECE);
    assert_int_equal(longest, PIECE_LEAST);
    for (int i = 0; i < 200 && longest < PIECE; i++) {
        report(fd, store_log_end(bare.b->store));
        bare_turn();
        longest = copy_message(fd, PIECE);
    }
    assert_true(longest >= PIECE);
    clock_forward(10 * PIECE_MS); /* the last message took that long */
    report(fd, store_log_end(bare.b->store));
    TURN_UNTIL(replicas_have_all(broker_replicas(bare.b)));
    assert_int_equal(copy_message(fd, PIECE), PIECE_LEAST);
    stop(fd);
}

struct secure_replica {
    struct net_stream net;
    int64_t wanted, got; /* bytes */
    atomic_bool done;
};

static void copy_securely(void *arg)
{
    static uint8_t bytes[1 << 20];
    struct secure_replica *r = arg;
    struct err err;
    int64_t until = clock_mono_ms() + PATIENCE_MS;
    bool works = net_stream_secure(&r->net, "127.0.0.1:1", NET_STREAM_AS_CONFIGURED, until, &err) == 0 &&
                 net_stream_write(&r->net, (uint8_t[HA_CLASSIC_REPORT]){0}, HA_CLASSIC_REPORT, until) == 0;
    while (works && r->got < r->wanted && clock_mono_ms() < until) {
        ssize_t n = net_stream_wait(&r->net, 100) ? net_stream_receive(&r->net, bytes, sizeof bytes) : 0;
        r->got += n > 0 ? n : 0;
    }
    atomic_store(&r->done, true);
}

/* A piece that is read from the file needs a write of its own for the header. */
static void under_tls_pieces_leave_with_their_headers(void **state)
{
    static char body[PIECE + 1];
    struct tls_conf conf = {0};
    struct thread thread;
    struct err err;
    assert_int_equal(tls_conf_load(&conf, &err), 0);
    conf.enable = true;
    if (tls_use(&conf, &err))
        fail_msg("%s", err.text);
    bare_start((const char *const[]){"haListenPort", "0", NULL});
    bare_topic("T");
    bare_send(memset(body, 'x', PIECE), "");
    struct secure_replica r = {.net.fd = connect_here(), .wanted = store_log_end(bare.b->store)};
    assert_int_equal(fcntl(r.net.fd, F_SETFL, O_NONBLOCK), 0);
    int64_t before = thread_io("rchar");
    assert_int_equal(thread_start(&thread, "replica", copy_securely, &r), 0);
    TURN_UNTIL(atomic_load(&r.done));
    thread_join(&thread);
    assert_non_null(r.net.tls);
    assert_true(r.got >= r.wanted);
    assert_in_range(thread_io("rchar") - before, 0, PIECE / 2);
    net_stream_close(&r.net);
    stop(-1);
    tls_end();
    conf_free(&tls_conf_table, &conf);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(replicas_get_no_more_a_second_than_they_may),
        cmocka_unit_test(a_replica_may_report_what_is_not_sent_yet),
        cmocka_unit_test(copying_leaves_room_on_slow_networks),
        cmocka_unit_test(pieces_grow_while_the_replica_keeps_up),
        cmocka_unit_test(under_tls_pieces_leave_with_their_headers),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
