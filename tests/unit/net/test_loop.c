/* Loops and connections: tasks, timers, frames over real sockets, flow control, files in the output. */
#include "net/limits/put_off.h"

#include "net/loop_internal.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "os/clock.h"
#include "unit/moving_clock.h"
#include "unit/outcome.h"
#include "unit/patience.h"
#include <arpa/inet.h>
#include <linux/sockios.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

/* A protocol for tests: 4-byte length, then bytes, echoed; a length of 0xFFFFFFFF is malformed. */
static atomic_int opened_count, closed_count, released, data_count;

static void on_opened(struct net_conn *c)
{
    atomic_fetch_add(&opened_count, 1);
}

static ptrdiff_t on_data(struct net_conn *c, uint8_t *data, size_t len, size_t *want)
{
    size_t used = 0;
    atomic_fetch_add(&data_count, 1);
    while (len - used >= 4) {
        size_t n = get_be32(data + used);
        if (n == UINT32_MAX)
            return -1;
        if (len - used < n + 4) {
            *want = n + 4;
            break;
        }
        buf_add(net_conn_out(c), data + used, n + 4);
        net_conn_written(c);
        used += n + 4;
    }
    return (ptrdiff_t)used;
}

static void on_closed(struct net_conn *c, const char *why)
{
    atomic_fetch_add(&closed_count, 1);
}

static const struct net_protocol echo = {on_opened, on_data, on_closed, 0};

struct server {
    struct net_pool pool;
    struct net_listener *listener;
};

static void start(struct server *s, unsigned loops, const struct net_protocol *p)
{
    struct err err;
    assert_int_equal(net_pool_init(&s->pool, loops, &err), 0);
    assert_int_equal(net_listen(&s->listener, &s->pool, STR_LIT("127.0.0.1"), 0, p, s, &err), 0);
    assert_int_equal(net_pool_start(&s->pool, &err), 0);
}

static void stop(struct server *s)
{
    net_pool_stop(&s->pool);
    net_listener_free(s->listener);
    net_pool_free(&s->pool);
}

static int dial(const struct server *s)
{
    struct sockaddr_in a = {.sin_family = AF_INET,
                            .sin_port = htons(net_listener_port(s->listener)),
                            .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(connect(fd, (struct sockaddr *)&a, sizeof a), 0);
    return fd;
}

static void write_all(int fd, const void *data, size_t len)
{
    const char *p = data;
    while (len) {
        ssize_t n = write(fd, p, len);
        assert_true(n > 0);
        p += n;
        len -= (size_t)n;
    }
}

static void read_all(int fd, void *data, size_t len)
{
    char *p = data;
    while (len) {
        ssize_t n = read(fd, p, len);
        assert_true(n > 0);
        p += n;
        len -= (size_t)n;
    }
}

/* ---- rounds ---- */

/* A protocol whose requests have one byte and take 20 µs; those of a quiet client ('q') take none. */
static atomic_int handled, handled_before_quiet;
static atomic_bool quiet_has_sent;

static ptrdiff_t on_slow_data(struct net_conn *c, uint8_t *data, size_t len, size_t *want)
{
    for (size_t i = 0; i < len; i++) {
        if (i && net_turn_is_over(c))
            return (ptrdiff_t)i;
        if (data[i] == 'q')
            atomic_store(&handled_before_quiet, atomic_load(&handled));
        else if (atomic_fetch_add(&handled, 1) == 0)
            AWAIT(atomic_load(&quiet_has_sent));
        for (int64_t end = clock_mono_ns() + 20000; data[i] != 'q' && clock_mono_ns() < end;)
            ;
        buf_add(net_conn_out(c), &data[i], 1);
        net_conn_written(c);
    }
    return (ptrdiff_t)len;
}

static void many_requests_take_turns_with_others(void **state)
{
    enum { REQUESTS = 20000 };
    static const struct net_protocol slow = {on_opened, on_slow_data, on_closed, 0};
    static char sent[REQUESTS], back[REQUESTS], quiet = 'q';
    struct server s;
    start(&s, 1, &slow);
    int busy = dial(&s), other = dial(&s);
    for (int i = 0; i < REQUESTS; i++)
        sent[i] = (char)('A' + i % 26);
    write_all(busy, sent, REQUESTS);
    write_all(other, &quiet, 1);
    atomic_store(&quiet_has_sent, true);
    read_all(other, back, 1);
    assert_in_range(atomic_load(&handled_before_quiet), 0, REQUESTS / 10);
    read_all(busy, back, REQUESTS);
    assert_memory_equal(sent, back, REQUESTS);
    assert_true(net_loop_rounds(s.pool.loops[0])->sum > REQUESTS * 10);
    close(busy);
    close(other);
    stop(&s);
}

static void echoes_frames_in_any_pieces(void **state)
{
    struct server s;
    start(&s, 2, &echo);
    int fd = dial(&s);
    size_t sizes[] = {0, 1, 100, 70000, 5000000, 3};
    for (size_t i = 0; i < sizeof sizes / sizeof sizes[0]; i++) {
        size_t n = sizes[i];
        uint8_t *frame = malloc(n + 4), *back = malloc(n + 4);
        put_be32(frame, (uint32_t)n);
        for (size_t k = 0; k < n; k++)
            frame[4 + k] = (uint8_t)(k * 7 + i);
        write_all(fd, frame, 2);
        usleep(1000);
        write_all(fd, frame + 2, n + 2);
        read_all(fd, back, n + 4);
        assert_memory_equal(frame, back, n + 4);
        free(frame);
        free(back);
    }
    close(fd);
    stop(&s);
}

static atomic_llong burst_began_ms;
static atomic_bool waited_before_burst;

static ptrdiff_t on_burst(struct net_conn *c, uint8_t *data, size_t len, size_t *want)
{
    if (net_loop_reading_since(net_conn_loop(c)) < atomic_load(&burst_began_ms))
        atomic_store(&waited_before_burst, true);
    usleep(2000); /* so that some is left each time */
    atomic_fetch_add(&data_count, (int)len);
    return (ptrdiff_t)len;
}

/* Requests of a connection that was idle have not waited since its last one. */
static void a_burst_has_waited_since_it_came(void **state)
{
    static const struct net_protocol slow = {on_opened, on_burst, on_closed, 0};
    enum { BURST = 4 << 20 };
    struct server s;
    char *bytes = calloc(1, BURST);
    start(&s, 1, &slow);
    int fd = dial(&s);
    atomic_store(&data_count, 0);
    for (int i = 1; i <= 4; i++) { /* the kernel makes more room for each */
        atomic_store(&burst_began_ms, clock_mono_ms());
        write_all(fd, bytes, BURST);
        AWAIT(atomic_load(&data_count) == i * BURST);
        usleep(20000);
    }
    assert_false(atomic_load(&waited_before_burst));
    free(bytes);
    close(fd);
    stop(&s);
}

/* ---- connections that are put off, on a loop that the test drives ---- */

static char read_now[512]; /* in this round: 'A' or 'B' for a connection, 'a' if it lags */

/* Puts the connection off for 1 ms after "0", and for long after "6". */
static ptrdiff_t note(struct net_conn *c, uint8_t *data, size_t len, size_t *want)
{
    const char *name = net_conn_user(c);
    snprintf(read_now + strlen(read_now), 2, "%c", *name + (net_conn_lags(c) ? 'a' - 'A' : 0));
    if (data[0] != 'x')
        net_conn_put_off(c, data[0] == '0' ? 1 : 1000000);
    return (ptrdiff_t)len;
}

struct driven {
    struct net_loop *loop;
    int a, b; /* the clients' ends */
};

static int connect_with(struct net_loop *l, const char *name, const struct net_protocol *p)
{
    struct net_address peer = {.sa.ss_family = AF_UNIX};
    int fds[2];
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, fds), 0);
    atomic_fetch_add(&l->conn_count, 1);
    net_conn_adopt(l, fds[0], &peer, NULL, p, (void *)(uintptr_t)name);
    return fds[1];
}

static int connect_to(struct net_loop *l, const char *name)
{
    static const struct net_protocol p = {.data = note, .closed = on_closed};
    return connect_with(l, name, &p);
}

static struct driven drive(void)
{
    struct err err;
    struct net_loop *l = net_loop_new(0, &err);
    assert_non_null(l);
    return (struct driven){l, connect_to(l, "A"), connect_to(l, "B")};
}

static void end_driven(struct driven *d)
{
    net_loop_free(d->loop);
    close(d->a);
    close(d->b);
}

static const char *next_round(struct driven *d)
{
    read_now[0] = 0;
    net_loop_round(d->loop, false);
    return read_now;
}

static int hold_clock(void **state)
{
    clock_hold(true);
    return 0;
}

static int release_clock(void **state)
{
    clock_hold(false);
    return 0;
}

static void who_is_put_off_is_read_when_nothing_else_is_to_do(void **state)
{
    struct driven d = drive();
    write_all(d.a, "6", 1);
    assert_string_equal(next_round(&d), "A");
    for (int i = 0; i < 5; i++) {
        write_all(d.a, "x", 1);
        write_all(d.b, "x", 1);
        assert_string_equal(next_round(&d), "B");
    }
    assert_string_equal(next_round(&d), "");
    assert_string_equal(next_round(&d), "a");
    write_all(d.a, "x", 1);
    assert_string_equal(next_round(&d), "A");
    end_driven(&d);
}

static void who_is_put_off_is_read_after_that_time(void **state)
{
    struct driven d = drive();
    write_all(d.a, "0", 1);
    assert_string_equal(next_round(&d), "A");
    write_all(d.a, "0", 1);
    write_all(d.b, "x", 1);
    clock_forward(2);
    assert_string_equal(next_round(&d), "B");
    write_all(d.b, "x", 1);
    next_round(&d);
    assert_non_null(strchr(read_now, 'a'));
    /* It has caught up, and is not put off again. */
    write_all(d.a, "x", 1);
    write_all(d.b, "x", 1);
    next_round(&d);
    assert_non_null(strchr(read_now, 'A'));
    end_driven(&d);
}

/* Their clients wait for refusals, however many they are and however busy the loop is. */
static void all_that_are_put_off_are_read_before_clients_time_out(void **state)
{
    enum { MANY = 200, MOST_ROUNDS = 50 };
    struct driven d = drive();
    int fds[MANY], left = MANY;
    for (int i = 0; i < MANY; i++) {
        fds[i] = connect_to(d.loop, "C");
        write_all(fds[i], "6", 1);
    }
    for (int i = 0; i < 10; i++)
        next_round(&d);
    for (int i = 0; i < MANY; i++)
        write_all(fds[i], "6", 1);
    usleep(100000);
    for (int i = 0; i < MOST_ROUNDS && left; i++) {
        write_all(d.b, "x", 1); /* it always has something else to do */
        usleep(1000);
        next_round(&d);
        left = 0;
        for (int k = 0; k < MANY; k++) {
            int waiting = 0;
            ioctl(fds[k], SIOCOUTQ, &waiting);
            left += waiting > 0;
        }
    }
    assert_int_equal(left, 0);
    for (int i = 0; i < MANY; i++)
        close(fds[i]);
    end_driven(&d);
}

/* "7" takes a millisecond. */
static ptrdiff_t note_slowly(struct net_conn *c, uint8_t *data, size_t len, size_t *want)
{
    clock_forward(data[0] == '7');
    return note(c, data, len, want);
}

/* A limit on processor time stops the process again and again, and that is no time of which they get a share. */
static void those_that_are_put_off_get_a_quarter_of_the_time_that_the_loop_runs(void **state)
{
    enum { MANY = 50, ROUNDS = 80, STOPPED_MS = 8 };
    static const struct net_protocol slow = {.data = note_slowly, .closed = on_closed};
    struct driven d = drive();
    int fds[MANY];
    size_t late = 0;
    for (int i = 0; i < MANY; i++) {
        fds[i] = connect_with(d.loop, "C", &slow);
        write_all(fds[i], "6", 1);
    }
    next_round(&d);
    for (int i = 0; i < MANY; i++)
        write_all(fds[i], "7", 1);
    clock_forward(100);
    for (int i = 0; i < ROUNDS; i++) {
        write_all(d.b, "x", 1); /* it always has something else to do */
        clock_forward(STOPPED_MS);
        const char *first = strchr(next_round(&d), 'C');
        assert_ptr_equal(first, strrchr(read_now, 'C')); /* one fills a round */
        late += first != NULL;
    }
    assert_in_range(late, ROUNDS / 8, ROUNDS / 3);
    for (int i = 0; i < MANY; i++)
        close(fds[i]);
    end_driven(&d);
}

/* ---- one event that concerns many connections ---- */

enum { TOLD = 150, TOLD_BYTES = 150000 };
static struct net_conn *told[TOLD];
static int told_count;

static void remember(struct net_conn *c)
{
    told[told_count++] = c;
}

static void tell_all(struct net_loop *l, struct net_task *t)
{
    static const uint8_t bytes[TOLD_BYTES];
    for (int i = 0; i < TOLD; i++) {
        buf_add(net_conn_out(told[i]), bytes, sizeof bytes);
        net_conn_written(told[i]);
    }
}

static int how_many_have_heard(const int *fds)
{
    int heard = 0;
    for (int i = 0; i < TOLD; i++) {
        int bytes = 0;
        ioctl(fds[i], FIONREAD, &bytes);
        heard += bytes > 0;
    }
    return heard;
}

/* Sending 22 MB takes longer than a round may, on any machine. */
static void news_for_many_go_out_in_several_rounds(void **state)
{
    static const struct net_protocol p = {.opened = remember, .data = note, .closed = on_closed};
    struct net_task task = {.fn = tell_all};
    struct driven d = drive();
    int fds[TOLD], rounds = 0;
    for (int i = 0; i < TOLD; i++)
        fds[i] = connect_with(d.loop, "C", &p);
    assert_int_equal(told_count, TOLD);
    net_loop_post(d.loop, &task);
    next_round(&d);
    assert_in_range(how_many_have_heard(fds), 1, TOLD - 1);
    while (how_many_have_heard(fds) < TOLD && rounds++ < TOLD)
        next_round(&d);
    assert_int_equal(how_many_have_heard(fds), TOLD);
    for (int i = 0; i < TOLD; i++)
        close(fds[i]);
    end_driven(&d);
}

/* More than the loop reads at once. */
static void fill(int fd)
{
    static char bytes[1 << 16];
    int room = 1 << 20;
    memset(bytes, '6', sizeof bytes);
    assert_int_equal(setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &room, sizeof room), 0);
    while (write(fd, bytes, sizeof bytes) > 0) {
    }
}

static void those_with_much_are_read_in_turns(void **state)
{
    struct driven d = drive();
    int busy = connect_to(d.loop, "C");
    write_all(d.a, "6", 1);
    assert_string_equal(next_round(&d), "A");
    write_all(d.b, "6", 1);
    assert_string_equal(next_round(&d), "B");
    fill(d.a);
    fill(d.b);
    clock_forward(100);
    write_all(busy, "x", 1);
    next_round(&d);
    assert_memory_equal(read_now, "ABAB", 4);
    assert_non_null(strchr(read_now, 'C'));
    close(busy);
    end_driven(&d);
}

static void many_frames_in_one_write_keep_their_order(void **state)
{
    struct server s;
    start(&s, 1, &echo);
    int fd = dial(&s);
    struct buf b = {0};
    for (uint32_t i = 0; i < 20000; i++) {
        buf_add_be32(&b, 4);
        buf_add_be32(&b, i);
    }
    write_all(fd, b.data, b.len);
    for (uint32_t i = 0; i < 20000; i++) {
        uint8_t back[8];
        read_all(fd, back, 8);
        assert_int_equal(get_be32(back + 4), i);
    }
    buf_free(&b);
    close(fd);
    stop(&s);
}

/* Once a frame came in two pieces, what follows in one piece must still be read in large ones. */
static void a_split_frame_does_not_bind_a_read_to_each_frame(void **state)
{
    struct server s;
    start(&s, 1, &echo);
    int fd = dial(&s);
    enum { SIZE = 1366, FRAMES = 200 };
    static uint8_t sent[FRAMES * SIZE], got[FRAMES * SIZE];
    for (size_t i = 0; i < FRAMES; i++) {
        put_be32(sent + i * SIZE, SIZE - 4);
        memset(sent + i * SIZE + 4, (int)i, SIZE - 4);
    }
    write_all(fd, sent, SIZE + SIZE / 2);
    read_all(fd, got, SIZE);
    atomic_store(&data_count, 0);
    /* Leaves a piece of a frame behind again and again, so that the state is kept up. */
    size_t at = SIZE + SIZE / 2, back = SIZE;
    while (at < sizeof sent) {
        size_t n = 20 * SIZE < sizeof sent - at ? 20 * SIZE : sizeof sent - at;
        write_all(fd, sent + at, n);
        at += n;
        size_t whole = at / SIZE * SIZE;
        read_all(fd, got + back, whole - back);
        back = whole;
    }
    assert_memory_equal(got, sent, sizeof sent);
    assert_true(atomic_load(&data_count) < FRAMES / 2);
    close(fd);
    stop(&s);
}

static void a_bad_frame_closes_only_its_connection(void **state)
{
    struct server s;
    start(&s, 2, &echo);
    atomic_store(&closed_count, 0);
    int good = dial(&s), bad = dial(&s);
    char byte, frame[8];
    write_all(bad, "\xff\xff\xff\xff", 4);
    assert_int_equal(read(bad, &byte, 1), 0);
    write_all(good, "\0\0\0\4abcd", 8);
    read_all(good, frame, 8);
    assert_memory_equal(frame, "\0\0\0\4abcd", 8);
    assert_int_equal(atomic_load(&closed_count), 1);
    close(good);
    close(bad);
    stop(&s);
}

/* A peer that does not read is not read from either; nothing is lost when it goes on. */
static void a_peer_that_does_not_read_is_held_back(void **state)
{
    struct server s;
    start(&s, 1, &echo);
    int fd = dial(&s);
    enum { FRAME = 100000, COUNT = 1000 }; /* more than all buffers on the way can hold */
    uint8_t *frame = calloc(1, FRAME + 4), *back = malloc(FRAME + 4);
    put_be32(frame, FRAME);
    size_t sent = 0, total = (size_t)COUNT * (FRAME + 4);
    struct buf all = {0};
    for (int i = 0; i < COUNT; i++) {
        frame[4] = (uint8_t)i;
        buf_add(&all, frame, FRAME + 4);
    }
    /* Without reading, the writes must stall before everything is through. */
    while (sent < total) {
        ssize_t n = send(fd, all.data + sent, total - sent, MSG_DONTWAIT);
        if (n < 0) {
            usleep(50000);
            n = send(fd, all.data + sent, total - sent, MSG_DONTWAIT);
            if (n < 0)
                break;
        }
        sent += (size_t)n;
    }
    assert_true(sent < total);
    for (int i = 0; i < COUNT; i++) {
        size_t need = (size_t)(i + 1) * (FRAME + 4);
        while (sent < need)
            sent += (size_t)write(fd, all.data + sent, need - sent);
        read_all(fd, back, FRAME + 4);
        assert_int_equal(back[4], (uint8_t)i);
    }
    buf_free(&all);
    free(frame);
    free(back);
    close(fd);
    stop(&s);
}

/* ---- large frames under way ---- */

static struct net_frame_limit budget;
static const struct net_protocol budgeted = {on_opened, on_data, on_closed, 0, &budget};

enum { LARGE = 1 << 20 };

static void begin_large(int fd, uint32_t announced, size_t n)
{
    uint8_t head[4];
    static const uint8_t zeros[LARGE];
    put_be32(head, announced);
    write_all(fd, head, 4);
    write_all(fd, zeros, n);
}

static void expect_large_echo(int fd)
{
    static uint8_t back[LARGE + 4];
    read_all(fd, back, sizeof back);
    assert_int_equal(get_be32(back), LARGE);
}

static void what_is_only_announced_does_not_count(void **state)
{
    struct server s;
    int stuck[40];
    budget = (struct net_frame_limit){0};
    start(&s, 1, &budgeted);
    for (int i = 0; i < 40; i++)
        begin_large(stuck[i] = dial(&s), 16000000, 300000);
    int fd = dial(&s);
    begin_large(fd, LARGE, LARGE);
    expect_large_echo(fd);
    AWAIT(atomic_load(&budget.used) <= 40 * 300004); /* the answer left before the request was forgotten */
    assert_in_range(atomic_load(&budget.used), 1, 40 * 300004);
    for (int i = 0; i < 40; i++)
        close(stuck[i]);
    close(fd);
    AWAIT(atomic_load(&budget.used) == 0);
    stop(&s);
    assert_int_equal(atomic_load(&budget.used), 0);
}

/* The budget is used up: one frame after the other goes on. */
static void used_up_budget_lets_one_go_on(void **state)
{
    struct server s;
    char byte;
    budget = (struct net_frame_limit){.used = INT64_C(1) << 40};
    start(&s, 1, &budgeted);
    int half = dial(&s), whole = dial(&s);
    begin_large(half, LARGE, LARGE / 2);
    AWAIT(atomic_load(&budget.first) != NULL);
    begin_large(whole, LARGE, LARGE);
    usleep(50000);
    assert_int_equal(recv(whole, &byte, 1, MSG_DONTWAIT), -1);
    close(half);
    expect_large_echo(whole);
    AWAIT(atomic_load(&budget.first) == NULL);
    assert_null(atomic_load(&budget.first));
    close(whole);
    stop(&s);
}

/* Also when others wait for the memory. */
static void who_goes_on_is_not_closed(void **state)
{
    struct server s;
    static const uint8_t rest[LARGE / 2];
    budget = (struct net_frame_limit){.used = INT64_C(1) << 40, .stall_ms = 10000};
    start(&s, 1, &budgeted);
    int fd = dial(&s);
    begin_large(fd, LARGE, LARGE / 2);
    usleep(1100000); /* the first look is after a tenth of stall_ms */
    write_all(fd, rest, sizeof rest);
    expect_large_echo(fd);
    close(fd);
    stop(&s);
}

static void who_stops_in_the_middle_is_closed(void **state)
{
    struct server s;
    char byte;
    budget = (struct net_frame_limit){.stall_ms = 100};
    start(&s, 1, &budgeted);
    int fd = dial(&s);
    begin_large(fd, LARGE, LARGE / 2);
    assert_true(recv(fd, &byte, 1, 0) <= 0);
    close(fd);
    stop(&s);
    assert_int_equal(atomic_load(&budget.used), 0);
}

static char path[64];
static int file_fd;

static void release(void *arg)
{
    atomic_fetch_add(&released, 1);
}

/* Any request: "head", the file, "tail". */
static ptrdiff_t file_data(struct net_conn *c, uint8_t *data, size_t len, size_t *want)
{
    buf_add_lit(net_conn_out(c), "head");
    net_conn_send_file(c, file_fd, 10, 1000000, release, NULL);
    buf_add_lit(net_conn_out(c), "tail");
    net_conn_send_file(c, file_fd, 0, 10, release, NULL);
    return (ptrdiff_t)len;
}

static const struct net_protocol file_protocol = {NULL, file_data, on_closed, 0};

static void files_stand_in_the_output_where_they_were_put(void **state)
{
    snprintf(path, sizeof path, "/tmp/crocket-test-%d", (int)getpid());
    uint8_t *content = malloc(1000010), *back = malloc(1000018);
    for (size_t i = 0; i < 1000010; i++)
        content[i] = (uint8_t)(i * 31 >> 3);
    FILE *f = fopen(path, "w+");
    assert_non_null(f);
    fwrite(content, 1, 1000010, f);
    fflush(f);
    file_fd = fileno(f);
    atomic_store(&released, 0);
    struct server s;
    start(&s, 1, &file_protocol);
    int fd = dial(&s);
    for (int round = 0; round < 3; round++) {
        write_all(fd, "x", 1);
        read_all(fd, back, 1000018);
        assert_memory_equal(back, "head", 4);
        assert_memory_equal(back + 4, content + 10, 1000000);
        assert_memory_equal(back + 1000004, "tail", 4);
        assert_memory_equal(back + 1000008, content, 10);
    }
    /* A connection that dies with files unsent releases them too. */
    write_all(fd, "x", 1);
    close(fd);
    stop(&s);
    assert_int_equal(atomic_load(&released), 8);
    fclose(f);
    unlink(path);
    free(content);
    free(back);
}

enum { BEFORE_FILE = 500000 };
static atomic_size_t unsent_before_file;

/* Any request: more zeros than the socket takes at once, the file, "tail". */
static ptrdiff_t late_file_data(struct net_conn *c, uint8_t *data, size_t len, size_t *want)
{
    net_conn_yield(c, true);
    memset(buf_extend(net_conn_out(c), BEFORE_FILE), 0, BEFORE_FILE);
    net_conn_written(c);
    atomic_store(&unsent_before_file, net_conn_unsent(c));
    net_conn_yield(c, false);
    net_conn_send_file(c, file_fd, 0, 4, release, NULL);
    buf_add_lit(net_conn_out(c), "tail");
    return (ptrdiff_t)len;
}

static void a_file_may_follow_bytes_that_are_partly_sent(void **state)
{
    static const struct net_protocol protocol = {NULL, late_file_data, on_closed, 0};
    uint8_t *back = malloc(BEFORE_FILE + 8);
    FILE *f = tmpfile();
    struct server s;
    assert_non_null(f);
    fputs("file", f);
    fflush(f);
    file_fd = fileno(f);
    start(&s, 1, &protocol);
    int fd = dial(&s);
    write_all(fd, "x", 1);
    AWAIT(atomic_load(&unsent_before_file));
    assert_in_range(atomic_load(&unsent_before_file), 1, BEFORE_FILE - 1);
    read_all(fd, back, BEFORE_FILE + 8);
    assert_memory_equal(back + BEFORE_FILE, "filetail", 8);
    close(fd);
    stop(&s);
    fclose(f);
    free(back);
}

struct counted {
    struct net_task task;
    atomic_int *count;
};

static void count_task(struct net_loop *l, struct net_task *t)
{
    atomic_fetch_add(LIST_ENTRY(t, struct counted, task)->count, 1);
    free(LIST_ENTRY(t, struct counted, task));
}

static void tasks_of_other_threads_all_run(void **state)
{
    struct server s;
    start(&s, 2, &echo);
    atomic_int count = 0;
    for (int i = 0; i < 100000; i++) {
        struct counted *c = malloc(sizeof *c);
        c->task.fn = count_task;
        c->count = &count;
        net_loop_post(s.pool.loops[i % 2], &c->task);
    }
    AWAIT(atomic_load(&count) == 100000);
    assert_int_equal(atomic_load(&count), 100000);
    stop(&s);
}

struct chain {
    struct net_task task;
    int links;
    atomic_bool end;
};

static void post_again(struct net_loop *l, struct net_task *t)
{
    struct chain *c = LIST_ENTRY(t, struct chain, task);
    if (--c->links)
        net_loop_post_near(l, t);
    else
        atomic_store(&c->end, true);
}

/* Also those that the last ones have posted, while the loop sleeps. */
static void near_tasks_of_near_tasks_run_soon(void **state)
{
    struct server s;
    start(&s, 1, &echo);
    for (int links = 1; links < 6; links++) {
        struct chain c = {.task.fn = post_again, .links = links};
        usleep(20000);
        net_loop_post_near(s.pool.loops[0], &c.task);
        AWAIT(atomic_load(&c.end));
        assert_true(atomic_load(&c.end));
    }
    stop(&s);
}

enum { TIMERS = 1000 };
static struct net_timer timers[TIMERS];
static int64_t fired_at[TIMERS];
static int fired;

static void on_timer(struct net_loop *l, struct net_timer *t)
{
    fired_at[t - timers] = clock_mono_ms();
    if (++fired == TIMERS / 2)
        net_loop_stop(l);
}

/* A task that goes to and fro between two loops, each time for the one that sleeps: whose round it runs in, and that a
 * timer set there fires although the loop slept towards a later one. */
struct ball {
    struct net_task task;
    struct net_timer timer;
    struct net_loop *to[2];
    unsigned left;
    atomic_int wrong, timers, done;
};

static void ball_timer(struct net_loop *l, struct net_timer *t)
{
    struct ball *b = LIST_ENTRY(t, struct ball, timer);
    atomic_fetch_add(&b->timers, 1);
    b->wrong += net_loop_current() != l;
    atomic_store(&b->done, 1);
}

static void ball_arrives(struct net_loop *l, struct net_task *t)
{
    struct ball *b = LIST_ENTRY(t, struct ball, task);
    if (net_loop_current() != l || l != b->to[b->left % 2])
        atomic_fetch_add(&b->wrong, 1);
    if (b->left == 0) {
        b->timer.fn = ball_timer;
        net_timer_set(l, &b->timer, 10);
        return;
    }
    b->left--;
    net_loop_post_near(b->to[b->left % 2], &b->task);
}

static void near_tasks_run_in_the_loop_they_are_for(void **state)
{
    struct server s;
    start(&s, 2, &echo);
    int fd = dial(&s); /* its idle timer is none, so the loops sleep without end */
    for (int from = 0; from < 2; from++) {
        struct ball b = {.to = {s.pool.loops[from], s.pool.loops[1 - from]}, .left = 10001};
        b.task.fn = ball_arrives;
        net_loop_post_near(b.to[1], &b.task); /* from a thread that is no loop's */
        AWAIT(atomic_load(&b.done));
        assert_int_equal(atomic_load(&b.done), 1);
        assert_int_equal(atomic_load(&b.wrong), 0);
        assert_int_equal(atomic_load(&b.timers), 1);
    }
    /* Connections of both loops are served as before. */
    uint8_t frame[8] = {0, 0, 0, 4, 1, 2, 3, 4}, back[8];
    write_all(fd, frame, sizeof frame);
    read_all(fd, back, sizeof back);
    assert_memory_equal(frame, back, sizeof frame);
    close(fd);
    stop(&s);
}

static void timers_fire_in_time_and_not_when_cancelled(void **state)
{
    struct err err;
    struct net_loop *l = net_loop_new(0, &err);
    assert_non_null(l);
    int64_t due[TIMERS];
    unsigned seed = 7;
    fired = 0;
    for (int i = 0; i < TIMERS; i++) {
        int delay = rand_r(&seed) % 200;
        timers[i] = (struct net_timer){.fn = on_timer};
        due[i] = clock_mono_ms() + delay;
        net_timer_set(l, &timers[i], delay);
    }
    for (int i = 0; i < TIMERS; i += 2)
        net_timer_cancel(l, &timers[i]);
    net_loop_run(l);
    for (int i = 0; i < TIMERS; i++) {
        assert_int_equal(fired_at[i] != 0, i % 2);
        if (i % 2)
            assert_true(fired_at[i] >= due[i]);
    }
    net_loop_free(l);
}

/* At the end of a broker, one module frees its timer while it is set, and then another one cancels its own. */
static void timers_of_a_stopped_pool_may_be_freed_in_any_order(void **state)
{
    static struct net_pool pool;
    struct err err;
    struct net_timer cancelled = {.fn = on_timer}, freed[2] = {{.fn = on_timer}, {.fn = on_timer}}, reused[2];
    assert_int_equal(net_pool_init(&pool, 1, &err), 0);
    net_timer_set(pool.loops[0], &cancelled, 1000000);
    net_timer_set(pool.loops[0], &freed[0], 2000000);
    assert_int_equal(net_pool_start(&pool, &err), 0);
    net_pool_stop(&pool);
    net_timer_set(pool.loops[0], &cancelled, 1000000);
    net_timer_set(pool.loops[0], &freed[1], 3000000);
    memset(freed, 0x55, sizeof freed);
    memset(reused, 0x55, sizeof reused);
    net_timer_cancel(pool.loops[0], &cancelled);
    net_pool_free(&pool);
    assert_memory_equal(freed, reused, sizeof freed);
}

static void a_port_in_use_is_said(void **state)
{
    struct server s;
    struct net_listener *second;
    struct err err = {0};
    start(&s, 1, &echo);
    assert_int_equal(
        net_listen(&second, &s.pool, STR_LIT("127.0.0.1"), net_listener_port(s.listener), &echo, NULL, &err), -1);
    assert_non_null(strstr(err.text, "is in use"));
    stop(&s);
}

static void addresses_are_read_and_written(void **state)
{
    struct net_address a;
    struct err err = {0};
    char text[64];
    assert_int_equal(net_address_parse(&a, STR_LIT(" 127.0.0.1:9876 "), &err), 0);
    net_address_format(&a, text);
    assert_string_equal(text, "127.0.0.1:9876");
    assert_int_equal(net_address_parse(&a, STR_LIT("[::1]:80"), &err), 0);
    net_address_format(&a, text);
    assert_string_equal(text, "[::1]:80");
    static const char *const bad[] = {"127.0.0.1:1,127.0.0.1:2", "", "localhost", "1.2.3.4:", "1.2.3.4:99999", ":x"};
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        assert_int_equal(net_address_parse(&a, str_from(bad[i]), &err), -1);
        assert_int_equal(strstr(err.text, "semicolon") != NULL, i == 0);
    }
}

static int dial_at(int family, uint16_t port)
{
    char at[64];
    struct net_address a;
    struct err err;
    snprintf(at, sizeof at, family == AF_INET6 ? "[::1]:%u" : "127.0.0.1:%u", port);
    assert_int_equal(net_address_parse(&a, str_from(at), &err), 0);
    int fd = socket(family, SOCK_STREAM, 0);
    if (fd < 0 || connect(fd, (struct sockaddr *)&a.sa, a.len)) {
        close(fd);
        return -1;
    }
    return fd;
}

static bool have_ipv6(void)
{
    struct net_address a;
    struct err err;
    int fd = socket(AF_INET6, SOCK_STREAM, 0);
    bool ok = net_address_parse(&a, STR_LIT("[::1]:0"), &err) == 0 && fd >= 0 &&
              bind(fd, (struct sockaddr *)&a.sa, a.len) == 0;
    close(fd);
    return ok;
}

static void a_wildcard_listens_on_both_families(void **state)
{
    static const char *const wildcards[] = {"", "0.0.0.0", "::", "*"};
    if (!have_ipv6())
        skip_because("no IPv6");
    for (size_t i = 0; i < sizeof wildcards / sizeof wildcards[0]; i++) {
        struct server s;
        struct err err;
        uint8_t frame[5] = {0, 0, 0, 1, 'x'}, back[5];
        assert_int_equal(net_pool_init(&s.pool, 2, &err), 0);
        assert_int_equal(net_listen(&s.listener, &s.pool, str_from(wildcards[i]), 0, &echo, &s, &err), 0);
        assert_int_equal(net_pool_start(&s.pool, &err), 0);
        for (int family = 0; family < 2; family++) {
            int fd = dial_at(family ? AF_INET6 : AF_INET, net_listener_port(s.listener));
            assert_true(fd >= 0);
            write_all(fd, frame, sizeof frame);
            read_all(fd, back, sizeof back);
            close(fd);
        }
        stop(&s);
    }
}

/* Who listened on IPv4 alone before goes on, whatever runs on IPv6 beside him. */
static void a_taken_ipv6_port_is_given_up(void **state)
{
    struct net_address at = {.len = sizeof at.sa};
    struct server s;
    struct err err;
    int one = 1, other = socket(AF_INET6, SOCK_STREAM, 0);
    if (!have_ipv6())
        skip_because("no IPv6");
    assert_int_equal(net_address_parse(&at, STR_LIT("[::]:0"), &err), 0);
    setsockopt(other, IPPROTO_IPV6, IPV6_V6ONLY, &one, sizeof one);
    assert_int_equal(bind(other, (struct sockaddr *)&at.sa, at.len), 0);
    assert_int_equal(listen(other, 1), 0);
    at.len = sizeof at.sa;
    assert_int_equal(getsockname(other, (struct sockaddr *)&at.sa, &at.len), 0);
    assert_int_equal(net_pool_init(&s.pool, 1, &err), 0);
    if (net_listen(&s.listener, &s.pool, STR_LIT("0.0.0.0"), net_address_port(&at), &echo, &s, &err))
        fail_msg("%s", err.text);
    assert_int_equal(net_pool_start(&s.pool, &err), 0);
    int fd = dial_at(AF_INET, net_address_port(&at));
    assert_true(fd >= 0);
    close(fd);
    close(other);
    stop(&s);
}

static atomic_int connected, not_connected;

static void dialled_opened(struct net_conn *c)
{
    atomic_fetch_add(&connected, 1);
}

static void dialled_closed(struct net_conn *c, const char *why)
{
    atomic_fetch_add(&not_connected, 1);
}

static const struct net_protocol dialler = {dialled_opened, on_data, dialled_closed, 0};

struct dialling {
    struct net_task task;
    struct net_addresses to;
};

static void dial_task(struct net_loop *l, struct net_task *t)
{
    struct err err;
    assert_non_null(net_connect(l, &LIST_ENTRY(t, struct dialling, task)->to, &dialler, NULL, &err));
}

/* Nobody listens at the first address of the "name". */
static void all_addresses_are_tried(void **state)
{
    struct server s;
    struct err err;
    start(&s, 1, &echo);
    struct dialling d = {.task = {NULL, dial_task}, .to = {.count = 2}};
    assert_int_equal(net_address_parse(&d.to.list[0], STR_LIT("127.0.0.2:1"), &err), 0);
    assert_int_equal(net_address_parse(&d.to.list[1], STR_LIT("127.0.0.1:1"), &err), 0);
    net_address_set_port(&d.to.list[0], net_listener_port(s.listener));
    net_address_set_port(&d.to.list[1], net_listener_port(s.listener));
    net_loop_post(s.pool.loops[0], &d.task);
    AWAIT(connected);
    assert_int_equal(connected, 1);
    assert_int_equal(not_connected, 0);
    stop(&s);
}

/* Processor time of this process, ms. */
static int64_t cpu_ms(void)
{
    struct timespec t;
    clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &t);
    return t.tv_sec * 1000 + t.tv_nsec / 1000000;
}

static void without_descriptors_the_listener_rests(void **state)
{
    struct server s;
    struct rlimit before, none;
    start(&s, 1, &echo);
    int fd = socket(AF_INET, SOCK_STREAM, 0), opened_before = opened_count;
    struct sockaddr_in a = {.sin_family = AF_INET,
                            .sin_port = htons(net_listener_port(s.listener)),
                            .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    getrlimit(RLIMIT_NOFILE, &before);
    none = (struct rlimit){1, before.rlim_max};
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &none), 0);
    assert_int_equal(connect(fd, (struct sockaddr *)&a, sizeof a), 0); /* the kernel takes it */
    int64_t began = cpu_ms();
    usleep(500000);
    int64_t used = cpu_ms() - began;
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &before), 0);
    assert_true(used < 250);
    AWAIT(opened_count > opened_before);
    assert_int_equal(opened_count, opened_before + 1); /* served as soon as there is a descriptor */
    close(fd);
    stop(&s);
}

/* A connection from that address of this machine, or -1 when it was refused. */
static int served_from(const struct server *s, in_addr_t from)
{
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(from)},
                       to = {.sin_family = AF_INET,
                             .sin_port = htons(net_listener_port(s->listener)),
                             .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    char frame[4] = {0};
    assert_int_equal(bind(fd, (struct sockaddr *)&at, sizeof at), 0);
    assert_int_equal(connect(fd, (struct sockaddr *)&to, sizeof to), 0);
    if (send(fd, frame, sizeof frame, MSG_NOSIGNAL) == sizeof frame && recv(fd, frame, sizeof frame, 0) == sizeof frame)
        return fd;
    close(fd);
    return -1;
}

static void the_last_descriptors_are_for_others(void **state)
{
    enum { FILES = 256, LEFT = FILES / 8 };
    struct server s;
    struct rlimit before, few;
    int first[FILES], second[FILES], spare[LEFT - 2], n = 0, m = 0;
    getrlimit(RLIMIT_NOFILE, &before);
    few = (struct rlimit){FILES, before.rlim_max};
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &few), 0);
    start(&s, 2, &echo);
    while ((first[n] = served_from(&s, INADDR_LOOPBACK)) >= 0)
        n++;
    while ((second[m] = served_from(&s, INADDR_LOOPBACK + 1)) >= 0)
        m++;
    assert_in_range(n, FILES / 4, FILES / 2); /* both ends are in this process */
    assert_in_range(m, 2, FILES / 16);
    for (size_t i = 0; i < LEFT - 2; i++) /* the store's */
        assert_true((spare[i] = dup(0)) >= 0);
    for (size_t i = 0; i < LEFT - 2; i++)
        close(spare[i]);
    int closed_before = closed_count;
    for (int i = 0; i < 10; i++)
        close(first[--n]);
    AWAIT(closed_count == closed_before + 10);
    assert_true((first[n] = served_from(&s, INADDR_LOOPBACK)) >= 0); /* there is room again */
    for (int i = 0; i <= n; i++)
        close(first[i]);
    for (int i = 0; i < m; i++)
        close(second[i]);
    stop(&s);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &before), 0);
}

/* A child process has copies of all descriptors until it runs another program. */
static void a_closed_connection_has_no_events_while_its_socket_has_a_copy(void **state)
{
    struct epoll_event event;
    struct err err;
    int ends[2];
    struct net_loop *l = net_loop_new(0, &err);
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends), 0);
    int copy = dup(ends[0]);
    net_conn_adopt(l, ends[0], &(struct net_address){0}, NULL, &echo, NULL);
    net_conn_close_all(l);
    write_all(ends[1], "x", 1);
    assert_int_equal(epoll_wait(l->epoll_fd, &event, 1, 0), 0);
    net_loop_free(l);
    close(copy);
    close(ends[1]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_wildcard_listens_on_both_families),
        cmocka_unit_test(a_taken_ipv6_port_is_given_up),
        cmocka_unit_test(all_addresses_are_tried),
        cmocka_unit_test(without_descriptors_the_listener_rests),
        cmocka_unit_test(the_last_descriptors_are_for_others),
        cmocka_unit_test(many_requests_take_turns_with_others),
        cmocka_unit_test(echoes_frames_in_any_pieces),
        cmocka_unit_test(many_frames_in_one_write_keep_their_order),
        cmocka_unit_test(a_split_frame_does_not_bind_a_read_to_each_frame),
        cmocka_unit_test(a_bad_frame_closes_only_its_connection),
        cmocka_unit_test(a_peer_that_does_not_read_is_held_back),
        cmocka_unit_test(what_is_only_announced_does_not_count),
        cmocka_unit_test(used_up_budget_lets_one_go_on),
        cmocka_unit_test(who_goes_on_is_not_closed),
        cmocka_unit_test(who_stops_in_the_middle_is_closed),
        cmocka_unit_test(files_stand_in_the_output_where_they_were_put),
        cmocka_unit_test(a_file_may_follow_bytes_that_are_partly_sent),
        cmocka_unit_test(tasks_of_other_threads_all_run),
        cmocka_unit_test(near_tasks_run_in_the_loop_they_are_for),
        cmocka_unit_test(near_tasks_of_near_tasks_run_soon),
        cmocka_unit_test(a_burst_has_waited_since_it_came),
        cmocka_unit_test_setup_teardown(who_is_put_off_is_read_when_nothing_else_is_to_do, hold_clock, release_clock),
        cmocka_unit_test_setup_teardown(who_is_put_off_is_read_after_that_time, hold_clock, release_clock),
        cmocka_unit_test(all_that_are_put_off_are_read_before_clients_time_out),
        cmocka_unit_test_setup_teardown(those_that_are_put_off_get_a_quarter_of_the_time_that_the_loop_runs, hold_clock,
                                        release_clock),
        cmocka_unit_test(news_for_many_go_out_in_several_rounds),
        cmocka_unit_test_setup_teardown(those_with_much_are_read_in_turns, hold_clock, release_clock),
        cmocka_unit_test(timers_fire_in_time_and_not_when_cancelled),
        cmocka_unit_test(a_closed_connection_has_no_events_while_its_socket_has_a_copy),
        cmocka_unit_test(timers_of_a_stopped_pool_may_be_freed_in_any_order),
        cmocka_unit_test(a_port_in_use_is_said),
        cmocka_unit_test(addresses_are_read_and_written),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
