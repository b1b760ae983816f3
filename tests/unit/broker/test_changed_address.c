/* The address, name, cluster and name servers of a running broker are changed: clients are told at once. */
#include "unit/broker/broker_fixture.h"
#include "unit/open_port.h"

#include "unit/patience.h"
#include "wire/remoting/headers/headers_namesrv.h"
#include <pthread.h>
#include <stdatomic.h>

static struct {
    struct net_pool pool;
    struct rem_server *server;
    struct net_listener *listener;
    pthread_mutex_t lock;
    char registered[200], forgotten[200]; /* CLUSTER NAME ADDRESS */
    atomic_int since_forgotten;           /* registrations */
} ns = {.lock = PTHREAD_MUTEX_INITIALIZER};

static void note(char *at, struct str cluster, struct str name, struct str address)
{
    pthread_mutex_lock(&ns.lock);
    snprintf(at, sizeof ns.registered, "%.*s %.*s %.*s", STR_ARG(cluster), STR_ARG(name), STR_ARG(address));
    pthread_mutex_unlock(&ns.lock);
}

static void handle_register(struct rem_request *rq, const void *header)
{
    const struct register_broker_req *h = header;
    note(ns.registered, h->cluster_name, h->broker_name, h->broker_addr);
    atomic_fetch_add(&ns.since_forgotten, 1);
    rem_reply(rq, RESP_SUCCESS, NULL);
}

static void handle_unregister(struct rem_request *rq, const void *header)
{
    const struct broker_identity_req *h = header;
    note(ns.forgotten, h->cluster_name, h->broker_name, h->broker_addr);
    atomic_store(&ns.since_forgotten, 0);
    rem_reply(rq, RESP_SUCCESS, NULL);
}

static bool is(const char *at, const char *expected)
{
    pthread_mutex_lock(&ns.lock);
    bool same = strcmp(at, expected) == 0;
    pthread_mutex_unlock(&ns.lock);
    return same;
}

static void expect(const char *at, const char *expected)
{
    AWAIT(is(at, expected));
    assert_string_equal(at, expected);
}

static int setup(void **state)
{
    static const struct rem_op ops[] = {
        {REM_CODE(REGISTER_BROKER), .fn = handle_register},
        {REM_CODE(UNREGISTER_BROKER), .fn = handle_unregister},
    };
    const struct rem_server_conf conf = {.what = "double", .admit = admit_anyone};
    struct err err;
    assert_int_equal(net_pool_init(&ns.pool, 1, &err), 0);
    ns.server = rem_server_new(&conf, ops, sizeof ops / sizeof ops[0], &err);
    assert_non_null(ns.server);
    assert_int_equal(
        net_listen(&ns.listener, &ns.pool, STR_LIT("127.0.0.1"), 0, rem_server_protocol(ns.server), ns.server, &err),
        0);
    return net_pool_start(&ns.pool, &err);
}

static int teardown(void **state)
{
    net_listener_stop(ns.listener);
    net_pool_stop(&ns.pool);
    net_listener_free(ns.listener);
    rem_server_free(ns.server);
    net_pool_free(&ns.pool);
    return 0;
}

static void change(struct client *c, const char *line)
{
    assert_int_equal(ASK_BODY(c, REQ_UPDATE_BROKER_CONFIG, line, NULL), RESP_SUCCESS);
    assert_true(str_find(c->answer.remark, STR_LIT("in effect now")) >= 0);
}

static void changes_are_registered_at_once(void **state)
{
    static const char *const settings[] = {"brokerName", "old", "brokerClusterName", "red", NULL};
    struct fixture f;
    char line[100], expected[200];
    fixture_start(&f, settings);
    struct client *c = client_new(&f);
    snprintf(line, sizeof line, "namesrvAddr=127.0.0.1:%u\n", net_listener_port(ns.listener));
    change(c, line); /* there was none at the start */
    snprintf(expected, sizeof expected, "red old %s", broker_address(f.b));
    expect(ns.registered, expected);

    change(c, "brokerIP1=127.0.0.2\n");
    change(c, "listenPort=24199\n");
    expect(ns.registered, "red old 127.0.0.2:24199");
    /* Clients could not reach port 0, nor an empty address. */
    assert_int_equal(ASK_BODY(c, REQ_UPDATE_BROKER_CONFIG, "listenPort=0\nbrokerIP1=\n", NULL), RESP_SUCCESS);
    assert_true(str_find(c->answer.remark, STR_LIT("in effect now")) < 0);
    assert_string_equal(broker_address(f.b), "127.0.0.2:24199");

    change(c, "brokerName=new\n");
    expect(ns.registered, "red new 127.0.0.2:24199");
    expect(ns.forgotten, "red old 127.0.0.2:24199");
    change(c, "brokerClusterName=blue\n");
    expect(ns.registered, "blue new 127.0.0.2:24199");
    expect(ns.forgotten, "red new 127.0.0.2:24199");
    /* The name server may have removed the new registration with the old one. */
    AWAIT(atomic_load(&ns.since_forgotten) >= 2);
    assert_true(atomic_load(&ns.since_forgotten) >= 2);

    change(c, "brokerName=newer\nbrokerIP1=127.0.0.3\n");
    expect(ns.registered, "blue newer 127.0.0.3:24199");
    expect(ns.forgotten, "blue new 127.0.0.2:24199");
    client_free(c);
    fixture_stop(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(changes_are_registered_at_once, setup, teardown)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
