/* The gRPC face of a broker: requests with several messages, and the end of the broker. */
#include "unit/broker/broker_fixture.h"
#include "unit/serve/grpc_client.h"

#include "broker/send/send_busy.h"
#include "serve/grpc/consume/renewal.h"

static atomic_bool overloaded;

static struct grpc_face *start(struct fixture *f)
{
    const struct broker_options o = {.conf = &f->conf, .store_conf = &f->store_conf};
    struct grpc_face *grpc = NULL;
    struct err err = {0};
    atomic_store(&overloaded, false);
    log_set_level(LOG_ERROR);
    broker_settings_make(&f->dir, &f->conf, &f->store_conf,
                         (const char *const[]){"listenPort", "0", "grpcServerPort", "0", NULL});
    assert_int_equal(net_pool_init(&f->pool, 2, &err), 0);
    if (broker_create(&f->b, &o, &f->pool, &err) ||
        broker_face_open(&f->face, f->backend = backend_of_broker(f->b), "127.0.0.1", &err))
        fail_msg("%s", err.text);
    if (grpc_face_open(&grpc, f->backend, NULL, "127.0.0.1", 0, &err) || net_pool_start(&f->pool, &err) ||
        broker_start(f->b, &err) || broker_face_register(f->face, &err))
        fail_msg("%s", err.text);
    return grpc;
}

static void stop(struct fixture *f, struct grpc_face *grpc)
{
    grpc_face_drain(grpc);
    broker_face_drain(f->face);
    broker_drain(f->b);
    net_pool_stop(&f->pool);
    backend_close(f->backend);
    grpc_face_close(grpc);
}

static void clean(struct fixture *f, struct grpc_face *grpc)
{
    broker_face_close(f->face);
    broker_free(f->b);
    grpc_face_free(grpc);
    broker_face_free(f->face);
    net_pool_free(&f->pool);
    backend_free(f->backend);
    broker_settings_remove(&f->dir, &f->conf, &f->store_conf);
}

/* The loops have stopped: nobody writes it down, and the message comes back after the next start. */
static void acknowledges_nothing_after_the_end(void **state)
{
    const struct receipt receipt = {
        .topic = STR_LIT("T"), .group = STR_LIT("G"), .pop = {.broker_name = STR_LIT("broker-a")}};
    struct fixture f = {0};
    struct grpc_face *grpc = start(&f);
    struct client *c = client_new(&f);
    make_topic(c, "T", "1");
    assert_int_equal(send_message(c, "T", "0", "", "body"), 0);
    client_free(c);
    stop(&f, grpc);
    acknowledge_silently(f.backend, f.pool.loops[0], NULL, &receipt);
    clean(&f, grpc);
}

/* ---- an overloaded broker ---- */

/* In the place of broker/send/send_busy.c: overloaded after the first question. */
bool send_may_be_refused(const struct broker_loop *bl)
{
    return true;
}

bool send_is_refused(struct broker_loop *bl, struct str topic, struct str user, struct net_ref conn)
{
    return str_eqz(topic, "T") && atomic_exchange(&overloaded, true);
}

/* Three messages in one request. */
static int32_t send_three(const struct grpc_face *grpc)
{
    const struct pb_message m = GRPC_MESSAGE("T", PB_TYPE_NORMAL), all[] = {m, m, m};
    struct arena a = {0};
    int32_t code = grpc_send(grpc_face_port(grpc), all, 3, &a)->status->code;
    arena_free(&a);
    return code;
}

/* The client sends all of them again after a refusal, and waits before that if the broker is busy. */
static void a_request_is_refused_as_a_whole(void **state)
{
    struct fixture f = {0};
    struct grpc_face *grpc = start(&f);
    struct client *c = client_new(&f);
    make_topic(c, "T", "1");
    client_free(c);
    assert_int_equal(send_three(grpc), PB_OK);
    assert_int_equal(send_three(grpc), PB_TOO_MANY_REQUESTS);
    assert_int_equal(cq_max(store_queue(f.b->store, STR_LIT("T"), 0, false)), 3);
    stop(&f, grpc);
    clean(&f, grpc);
}

/* ---- the endpoint in assignments ---- */

/* Returns the port that a consumer is sent to, whose configured endpoint has port 1. */
static int32_t assigned_port(const struct grpc_face *grpc, const char *topic, bool after_route)
{
    const struct pb_address address = {STR_LIT("configured.example"), 1};
    const struct pb_endpoints configured = {PB_SCHEME_DOMAIN_NAME, {1, &address}};
    const struct pb_resource name = {.name = str_from(topic)}, group = {.name = STR_LIT("G")};
    const struct pb_query_route_request route = {&name, &configured};
    const struct pb_query_assignment_request request = {&name, &group, &configured};
    struct arena a = {0};
    if (after_route)
        (void)GRPC_ASK(grpc_face_port(grpc), "QueryRoute", query_route, &route, &a);
    const struct pb_query_assignment_response *r =
        GRPC_ASK(grpc_face_port(grpc), "QueryAssignment", query_assignment, &request, &a);
    assert_int_equal(r->assignments.n, 1);
    int32_t port = r->assignments.at[0].message_queue->broker->endpoints->addresses.at[0].port;
    arena_free(&a);
    return port;
}

static void a_consumer_is_not_sent_back_to_the_other_region(void **state)
{
    struct fixture f = {0};
    struct grpc_face *grpc = start(&f);
    struct client *c = client_new(&f);
    make_topic(c, "Local", "1");
    assert_int_equal(ASK(c, REQ_UPDATE_AND_CREATE_TOPIC, "topic", "Mirrored", "defaultTopic", "TBW102", "readQueueNums",
                         "1", "writeQueueNums", "1", "perm", "6", "topicFilterType", "SINGLE_TAG", "order", "false",
                         "attributes", "+mirror.role=home"),
                     RESP_SUCCESS);
    client_free(c);
    assert_int_equal(assigned_port(grpc, "Local", false), 1);
    assert_int_equal(assigned_port(grpc, "Mirrored", false), grpc_face_port(grpc));
    assert_int_equal(assigned_port(grpc, "Mirrored", true), 1); /* as behind NAT */
    stop(&f, grpc);
    clean(&f, grpc);
}

/* ---- stored messages ---- */

static void user_properties_keep_their_order_among_the_others(void **state)
{
    const struct msg_view v = {
        .m = {.body = STR_LIT("x"),
              .properties = STR_LIT("a\0010\2TAGS\1t\2b\0011\2c\0012\2UNIQ_KEY\1K\2d\0013\2e\0014\2"),
              .born_host.addr_len = 4,
              .store_host.addr_len = 4}};
    struct arena a = {0};
    const struct pb_message *m = message_out(&a, &v, &(struct message_delivery){.topic = STR_LIT("T")});
    assert_true(str_eqz(m->system_properties->tag, "t") && str_eqz(m->system_properties->message_id, "K"));
    assert_int_equal(m->user_properties.n, 5);
    for (size_t i = 0; i < 5; i++) {
        assert_true(str_eq(m->user_properties.at[i].key, str_make(&"abcde"[i], 1)));
        assert_true(str_eq(m->user_properties.at[i].value, str_make(&"01234"[i], 1)));
    }
    arena_free(&a);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_request_is_refused_as_a_whole),
        cmocka_unit_test(a_consumer_is_not_sent_back_to_the_other_region),
        cmocka_unit_test(acknowledges_nothing_after_the_end),
        cmocka_unit_test(user_properties_keep_their_order_among_the_others),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
