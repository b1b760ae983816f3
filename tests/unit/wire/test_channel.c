/* Connections to a host name: its first look-up, and after it leads to another address. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "unit/open_port.h"
#include "unit/patience.h"
#include "unit/silent.h"
#include "wire/remoting/call.h"
#include "wire/remoting/server.h"

#include "os/thread.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <poll.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>

enum { AGAIN_MS = 20 };
#define OLD "127.0.0.77"

/* The resolver of this process: "broker" was at OLD when it was asked first. */
static atomic_int asked;
static atomic_bool moves, hangs, missing;

int getaddrinfo(const char *name, const char *service, const struct addrinfo *hints, struct addrinfo **list)
{
    struct answer {
        struct addrinfo info;
        struct sockaddr_in to;
    } *a = calloc(1, sizeof *a);
    a->to = (struct sockaddr_in){.sin_family = AF_INET, .sin_port = htons((uint16_t)atoi(service))};
    a->info = (struct addrinfo){
        .ai_family = AF_INET, .ai_addr = (struct sockaddr *)(void *)&a->to, .ai_addrlen = sizeof a->to};
    if (inet_pton(AF_INET, name, &a->to.sin_addr) != 1) {
        bool first = atomic_fetch_add(&asked, 1) == 0;
        while (atomic_load(&hangs))
            thread_sleep_ms(1);
        inet_pton(AF_INET, first && atomic_load(&moves) ? OLD : "127.0.0.1", &a->to.sin_addr);
        if (atomic_load(&missing)) {
            free(a);
            return EAI_NONAME;
        }
    }
    *list = &a->info;
    return 0;
}

void freeaddrinfo(struct addrinfo *list)
{
    free(list);
}

static struct {
    struct rem_channel *channel;
    struct net_loop *loop;
    struct net_timer again;
    struct net_task begin, end;
    atomic_int lost, answered;
    atomic_bool ended;
} asker;

static void handle(struct rem_request *rq, const void *header)
{
    rem_reply(rq, RESP_SUCCESS, NULL);
}

static void answered(void *arg, const struct rem_command *answer, enum rem_lost lost, const char *why)
{
    if (answer) {
        atomic_fetch_add(&asker.answered, 1);
        return;
    }
    atomic_fetch_add(&asker.lost, 1);
    if (asker.channel)
        net_timer_set(asker.loop, &asker.again, AGAIN_MS);
}

static void ask(struct net_loop *loop, struct net_timer *t)
{
    struct rem_call call;
    if (rem_channel_begin(asker.channel, &call, REQ_GET_BROKER_CONFIG, false))
        rem_call_send(&call, STR_NULL, PATIENCE_MS, answered, NULL);
    else
        answered(NULL, NULL, REM_CLOSED, "cannot connect");
}

static void begin(struct net_loop *loop, struct net_task *t)
{
    ask(loop, NULL);
}

static void end(struct net_loop *loop, struct net_task *t)
{
    struct rem_channel *ch = asker.channel;
    asker.channel = NULL;
    rem_channel_free(ch);
    atomic_store(&asker.ended, true);
}

static int listen_at_old(uint16_t port)
{
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_port = htons(port)};
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(inet_pton(AF_INET, OLD, &at.sin_addr), 1);
    assert_int_equal(bind(fd, (struct sockaddr *)&at, sizeof at) | listen(fd, 4), 0);
    return fd;
}

/* A machine takes the connection, and is lost. */
static int lose_machine(int listener)
{
    struct pollfd p = {.fd = listener, .events = POLLIN};
    assert_int_equal(poll(&p, 1, PATIENCE_MS), 1);
    int fd = accept(listener, NULL, NULL);
    fall_silent(fd);
    close(listener);
    return fd;
}

/* ---- a broker, and a channel to it by its name ---- */

static struct net_pool pool;
static struct net_listener *listener;
static struct rem_server *s;

static void open_all(void)
{
    static const struct rem_op ops[] = {{REM_CODE(GET_BROKER_CONFIG), .fn = handle}};
    const struct rem_server_conf conf = {.what = "test", .admit = admit_anyone};
    struct err err;
    char address[64];
    assert_int_equal(net_pool_init(&pool, 1, &err), 0);
    s = rem_server_new(&conf, ops, 1, &err);
    assert_non_null(s);
    assert_int_equal(net_listen(&listener, &pool, STR_LIT("127.0.0.1"), 0, rem_server_protocol(s), s, &err), 0);
    snprintf(address, sizeof address, "broker:%u", net_listener_port(listener));
    atomic_store(&asked, 0);
    memset(&asker, 0, sizeof asker);
    asker.loop = pool.loops[0];
    asker.channel = rem_channel_new(asker.loop, str_from(address), &rem_channel_protocol);
    asker.again.fn = ask;
    asker.begin.fn = begin;
    asker.end.fn = end;
    assert_int_equal(net_pool_start(&pool, &err), 0);
}

static void close_all(void)
{
    net_loop_post(asker.loop, &asker.end);
    AWAIT(atomic_load(&asker.ended));
    net_listener_stop(listener);
    net_pool_stop(&pool);
    net_listener_free(listener);
    rem_server_free(s);
    net_pool_free(&pool);
}

/* ---- tests ---- */

static void follow(bool has_machine)
{
    atomic_store(&moves, true);
    open_all();
    int old = has_machine ? listen_at_old(net_listener_port(listener)) : -1;
    net_loop_post(asker.loop, &asker.begin);
    if (has_machine)
        old = lose_machine(old);
    AWAIT(atomic_load(&asker.answered));
    assert_int_equal(atomic_load(&asker.answered), 1);
    assert_true(atomic_load(&asker.lost) > 0);
    close_all();
    atomic_store(&moves, false);
    if (has_machine)
        close(old);
}

static void a_name_that_leads_elsewhere_is_followed(void **state)
{
    follow(false);
}

static void and_when_the_machine_was_lost_without_a_word(void **state)
{
    follow(true);
}

static atomic_bool goes_on;

static void ask_three_times(struct net_loop *loop, struct net_task *t)
{
    for (int i = 0; i < 3; i++)
        ask(loop, NULL);
}

static void go_on(struct net_loop *loop, struct net_task *t)
{
    atomic_store(&goes_on, true);
}

static void requests_wait_for_a_resolver_that_hangs_and_the_loop_does_not(void **state)
{
    struct net_task three = {.fn = ask_three_times}, next = {.fn = go_on};
    atomic_store(&hangs, true);
    open_all();
    net_loop_post(asker.loop, &three);
    AWAIT(atomic_load(&asked));
    net_loop_post(asker.loop, &next);
    AWAIT(atomic_load(&goes_on));
    assert_true(atomic_load(&goes_on));
    assert_int_equal(atomic_load(&asker.answered) + atomic_load(&asker.lost), 0);
    atomic_store(&hangs, false);
    AWAIT(atomic_load(&asker.answered) == 3);
    assert_int_equal(atomic_load(&asker.answered), 3);
    assert_int_equal(atomic_load(&asker.lost), 0);
    assert_int_equal(atomic_load(&asked), 1);
    close_all();
}

static void a_channel_may_end_during_the_look_up(void **state)
{
    atomic_store(&hangs, true);
    open_all();
    net_loop_post(asker.loop, &asker.begin);
    AWAIT(atomic_load(&asked));
    close_all();
    atomic_store(&hangs, false);
}

static void a_name_that_nobody_knows_yet_is_looked_up_again(void **state)
{
    atomic_store(&missing, true);
    open_all();
    net_loop_post(asker.loop, &asker.begin);
    AWAIT(atomic_load(&asker.lost));
    atomic_store(&missing, false);
    AWAIT(atomic_load(&asker.answered));
    assert_int_equal(atomic_load(&asker.answered), 1);
    assert_in_range(atomic_load(&asked), 2, 3); /* and not for each request */
    close_all();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_name_that_leads_elsewhere_is_followed),
        cmocka_unit_test(and_when_the_machine_was_lost_without_a_word),
        cmocka_unit_test(requests_wait_for_a_resolver_that_hangs_and_the_loop_does_not),
        cmocka_unit_test(a_channel_may_end_during_the_look_up),
        cmocka_unit_test(a_name_that_nobody_knows_yet_is_looked_up_again),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
