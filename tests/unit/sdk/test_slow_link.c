/* A producer behind a link that carries far less than it has to send. */
#include "sdk/client.h"

#include "unit/sdk/two_brokers.h"

enum { MESSAGES = 48, SIZE = 512 * 1024, SLOW_BYTES = 3 * SIZE, PIECE = 16384 };

static int listener;
static atomic_int stored, failed;
static atomic_long allowed; /* bytes that the link may still carry to the broker */
static atomic_bool is_over;

static int connect_to_b(void)
{
    struct sockaddr_in to = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    to.sin_port = htons((uint16_t)strtol(strchr(b.address, ':') + 1, NULL, 10));
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    if (connect(fd, (struct sockaddr *)&to, sizeof to) == 0)
        return fd;
    close(fd);
    return -1;
}

/* Returns the number of bytes, or -1 at the end. */
static ssize_t carry(const struct pollfd *from, int to)
{
    char piece[PIECE];
    if (from->revents == 0)
        return 0;
    ssize_t n = read(from->fd, piece, sizeof piece);
    return n > 0 && send(to, piece, (size_t)n, MSG_NOSIGNAL) == n ? n : -1;
}

/* Responses pass at once. */
static void *run_link(void *unused)
{
    struct pollfd ends[2] = {{.fd = accept(listener, NULL, NULL)}, {.fd = connect_to_b(), .events = POLLIN}};
    while (!is_over) {
        ends[0].events = allowed > 0 ? POLLIN : 0;
        if (poll(ends, 2, 10) <= 0)
            continue;
        ssize_t up = carry(&ends[0], ends[1].fd);
        if (up < 0 || carry(&ends[1], ends[0].fd) < 0)
            break;
        allowed -= up;
    }
    is_over = true;
    close(ends[0].fd);
    close(ends[1].fd);
    return NULL;
}

static void note(void *arg, crocket_message *m, const crocket_error *why)
{
    atomic_fetch_add(why ? &failed : &stored, 1);
}

static void send_backlog(void)
{
    static char body[SIZE];
    for (int i = 0; i < MESSAGES; i++) {
        crocket_message *m = crocket_message_new("Far", body, SIZE);
        assert_true(crocket_send_async(producer, m, note, NULL, &err));
        crocket_message_free(m);
    }
}

/* The link carries nothing yet. */
static pthread_t begin_behind_link(const char *timeout_ms)
{
    static char far[300];
    char address[64];
    pthread_t link;
    stored = failed = 0;
    allowed = 0;
    is_over = false;
    listener = hang_at(address);
    snprintf(far, sizeof far,
             "{'brokerDatas':[{'brokerAddrs':{'0':'%s'},'brokerName':'b','cluster':'C'}],"
             "'queueDatas':[{'brokerName':'b','perm':6,'readQueueNums':1,'writeQueueNums':1}]}",
             address);
    at_a[0] = (struct canned_answer){REQ_GET_ROUTEINFO_BY_TOPIC, "topic=Far", .body = far};
    stores(at_b);
    begin(address);
    crocket_set(client, "sendMsgTimeout", timeout_ms, NULL);
    crocket_set(client, "sendElsewhereAfter", "0", NULL);
    crocket_set(client, "autoBatch", "false", NULL);
    crocket_set(client, "compressMsgBodyOverHowmuch", "100000000", NULL);
    make_producer();
    assert_int_equal(pthread_create(&link, NULL, run_link, NULL), 0);
    return link;
}

static void responses_are_read_beside_a_backlog(void **state)
{
    pthread_t link = begin_behind_link("120000");
    send_backlog();

    allowed = SLOW_BYTES;
    AWAIT(stored >= 2);
    int early = stored;
    allowed = 2L * MESSAGES * SIZE;
    bool is_flushed = crocket_flush(producer, PATIENCE_MS, &err);
    is_over = true;
    pthread_join(link, NULL);
    close(listener);
    assert_true(early >= 2);
    assert_true(is_flushed);
    assert_int_equal(stored, MESSAGES);
    assert_int_equal(failed, 0);
}

static void sends_that_time_out_before_they_leave_are_never_written(void **state)
{
    const long enough = 2L * MESSAGES * SIZE;
    pthread_t link = begin_behind_link("2000");
    send_backlog();
    AWAIT(failed == MESSAGES);

    allowed = enough;
    AWAIT(is_over);
    bool has_ended = atomic_exchange(&is_over, true);
    pthread_join(link, NULL);
    close(listener);
    assert_int_equal(failed, MESSAGES);
    assert_true(has_ended);
    assert_in_range(enough - allowed, 0, (MESSAGES - 1) * SIZE); /* only what the sockets had taken */
}

static void consumers_do_not_share_the_connections_of_sends(void **state)
{
    pthread_t link = begin_behind_link("2000");
    crocket_consumer *consumer = crocket_consumer_new(client, "readers", &err);
    const struct client_part *of_consumer = (const void *)consumer, *of_producer = (const void *)producer;
    bool is_shared = of_consumer->core == of_producer->core;
    crocket_consumer_free(consumer);
    is_over = true;
    shutdown(listener, SHUT_RDWR); /* ends the wait for a connection */
    pthread_join(link, NULL);
    close(listener);
    assert_false(is_shared);
}

int main(void)
{
    const struct CMUnitTest tests[] = {TEST(responses_are_read_beside_a_backlog),
                                       TEST(consumers_do_not_share_the_connections_of_sends),
                                       TEST(sends_that_time_out_before_they_leave_are_never_written)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
