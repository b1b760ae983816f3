/* What the gRPC port of a broker answers in single cases, by the same client and on the same simulated clock. */
#include "cases.h"

#include "client.h"

#include "broker/client/clients.h"
#include "broker/client/consumer_manager.h"
#include "broker/group/subscription_group.h"
#include "sim_os.h"

enum { QUEUES = 8 };

static void make_topic(struct server *s, const char *name, const char *type)
{
    const struct kv_pair attribute = {STR_LIT("message.type"), str_from(type)};
    struct topic_config t = TOPIC_CONFIG_DEFAULT(str_from(name));
    struct err err;
    t.attributes = &attribute;
    t.attribute_count = 1;
    t.read_queue_nums = t.write_queue_nums = QUEUES;
    CHECK(&s->w, topic_put(s->w.b->topics, &t, &err), "%s", err.text);
}

static int send_one(struct consumer *c, const struct pb_resource *topic, int32_t type, const char *lite_topic)
{
    const struct pb_time born = pb_time_of_ms(clock_wall_ms());
    const struct pb_system_properties p = {.message_id = STR_LIT("id"),
                                           .message_type = type,
                                           .born_timestamp = &born,
                                           .lite_topic = lite_topic ? str_from(lite_topic) : STR_NULL};
    const struct pb_message m = {.topic = topic, .system_properties = &p, .body = STR_LIT("body")};
    const struct pb_send_message_request rq = {.messages = {1, &m}};
    struct pb_send_message_response r;
    struct arena a = {0};
    size_t at = 0;
    struct call *call = consumer_call(c, "SendMessage", &pb_send_message_request_type, &rq, true);
    consumer_wait(c, call);
    CHECK(&c->s->w, call_next(call, &at, &pb_send_message_response_type, &a, &r), "a send has no answer");
    int code = r.status->code;
    arena_free(&a);
    consumer_forget(c);
    return code;
}

/* Returns how many messages came; topic_name: of the last one. */
static int receive_from(struct consumer *c, const char *space, const char *timeout, char topic_name[32])
{
    const struct pb_resource topic = {str_from(space), STR_LIT("T")}, group = {str_from(space), STR_LIT("G")};
    const struct pb_message_queue queue = {.topic = &topic, .id = -1};
    const struct pb_time invisible = pb_time_of_ms(30000);
    const struct pb_receive_message_request rq = {
        .group = &group, .message_queue = &queue, .batch_size = 32, .invisible_duration = &invisible};
    struct pb_receive_message_response r;
    struct arena a = {0};
    size_t at = 0;
    int n = 0;
    c->timeout = timeout;
    struct call *call = consumer_call(c, "ReceiveMessage", &pb_receive_message_request_type, &rq, true);
    c->timeout = NULL;
    for (int i = 0; !call->done && i < 1000; i++) {
        server_pass(c->s, 100);
        consumer_read(c);
    }
    while (call_next(call, &at, &pb_receive_message_response_type, &a, &r))
        if (r.message) {
            snprintf(topic_name, 32, "%.*s", STR_ARG(r.message->topic->name));
            n++;
        }
    arena_free(&a);
    consumer_forget(c);
    return n;
}

/* Teams that share a server: as with older clients, the namespace is a part of all names. */
static void namespaces_are_separate(struct server *s, struct consumer *c)
{
    const struct pb_resource red = {STR_LIT("red"), STR_LIT("T")}, unknown = {STR_LIT("green"), STR_LIT("T")};
    char name[32] = "";
    make_topic(s, "red%T", "NORMAL");
    make_topic(s, "blue%T", "NORMAL");
    CHECK(&s->w, receive_from(c, "red", "6S", name) == 0 && receive_from(c, "blue", "6S", name) == 0,
          "it is not empty");
    CHECK(&s->w, send_one(c, &red, PB_TYPE_NORMAL, NULL) == PB_OK, "a send in a namespace is refused");
    CHECK(&s->w, send_one(c, &unknown, PB_TYPE_NORMAL, NULL) != PB_OK, "a send to another namespace is taken");
    CHECK(&s->w, receive_from(c, "blue", "6S", name) == 0, "a message comes to another namespace");
    CHECK(&s->w, receive_from(c, "red", "6S", name) == 1, "a message does not come to its namespace");
    CHECK(&s->w, strcmp(name, "T") == 0, "the consumer of T is told of topic %s", name);
}

static void dead_letters_are_in_the_namespace_of_their_group(struct server *s, struct consumer *c)
{
    const struct pb_resource topic = {STR_LIT("red"), STR_LIT("%DLQ%G")};
    const struct pb_query_route_request rq = {.topic = &topic};
    struct pb_query_route_response r;
    struct arena a = {0};
    size_t at = 0;
    make_topic(s, "%DLQ%red%G", "NORMAL");
    struct call *call = consumer_call(c, "QueryRoute", &pb_query_route_request_type, &rq, true);
    consumer_wait(c, call);
    CHECK(&s->w, call_next(call, &at, &pb_query_route_response_type, &a, &r) && r.status->code == PB_OK,
          "the dead letters of group G are not found");
    arena_free(&a);
    consumer_forget(c);
}

/* As the SDK for Rust does it: with the topic of the question. */
static int commit(struct consumer *c, const struct pb_recover_orphaned_transaction *question)
{
    const struct pb_end_transaction_request rq = {
        .topic = question->message->topic,
        .message_id = question->message->system_properties->message_id,
        .transaction_id = question->transaction_id,
        .resolution = PB_RESOLUTION_COMMIT,
        .source = PB_SOURCE_SERVER_CHECK,
    };
    struct pb_status_response r;
    struct arena a = {0};
    size_t at = 0;
    struct call *call = consumer_call(c, "EndTransaction", &pb_end_transaction_request_type, &rq, true);
    consumer_wait(c, call);
    CHECK(&c->s->w, call_next(call, &at, &pb_status_response_type, &a, &r), "the end of a transaction has no answer");
    int code = r.status->code;
    arena_free(&a);
    return code;
}

/* Its checker is asked about the topic that it sends to, not about the one with the namespace in front. */
static void a_transaction_is_checked_in_its_namespace(struct server *s, struct consumer *c)
{
    const struct pb_resource red = {STR_LIT("red"), STR_LIT("T")};
    const struct pb_publishing publishing = {.topics = {1, &red}};
    const struct pb_settings settings = {.client_type = {true, PB_PRODUCER}, .publishing = &publishing};
    struct pb_telemetry_command told;
    struct arena a = {0};
    size_t at = 0;
    bool asked = false;
    make_topic(s, "red%T", "TRANSACTION");
    struct call *telemetry = consumer_call(c, "Telemetry", &pb_telemetry_command_type,
                                           &(struct pb_telemetry_command){.settings = &settings}, false);
    server_turn(s);
    CHECK(&s->w, send_one(c, &red, PB_TYPE_TRANSACTION, NULL) == PB_OK, "a half message is refused");
    server_pass(s, 60000);
    consumer_read(c);
    while (call_next(telemetry, &at, &pb_telemetry_command_type, &a, &told)) {
        const struct pb_recover_orphaned_transaction *question = told.recover_orphaned_transaction_command;
        if (question == NULL)
            continue;
        CHECK(&s->w, str_eqz(question->message->topic->name, "T"), "the producer of T is asked about topic %.*s",
              STR_ARG(question->message->topic->name));
        CHECK(&s->w, commit(c, question) == PB_OK, "the decision is refused");
        asked = true;
    }
    CHECK(&s->w, asked, "nobody is asked about the transaction");
    arena_free(&a);
    consumer_forget(c);
}

/* SDKs refuse a route without types. */
static void a_topic_of_no_type_takes_all(struct server *s, struct consumer *c)
{
    const struct pb_resource topic = {.name = STR_LIT("unspecified")};
    const struct pb_query_route_request rq = {.topic = &topic};
    struct pb_query_route_response r;
    struct arena a = {0};
    size_t at = 0;
    make_topic(s, "unspecified", "UNSPECIFIED");
    struct call *call = consumer_call(c, "QueryRoute", &pb_query_route_request_type, &rq, true);
    consumer_wait(c, call);
    CHECK(&s->w, call_next(call, &at, &pb_query_route_response_type, &a, &r) && r.message_queues.n > 0, "no route");
    for (size_t i = 0; i < r.message_queues.at[0].accept_message_types.n; i++)
        CHECK(&s->w, r.message_queues.at[0].accept_message_types.at[i] != PB_TYPE_UNSPECIFIED, "a type is not named");
    CHECK(&s->w, r.message_queues.at[0].accept_message_types.n == 4, "not all types are accepted");
    CHECK(&s->w, send_one(c, &topic, PB_TYPE_NORMAL, NULL) == PB_OK, "a send is refused");
    arena_free(&a);
    consumer_forget(c);
}

static void a_lite_topic_has_one_queue(struct server *s, struct consumer *c)
{
    const struct pb_resource topic = {.name = STR_LIT("L")};
    int used = 0;
    make_topic(s, "L", "LITE");
    for (int i = 0; i < 2 * QUEUES; i++)
        CHECK(&s->w, send_one(c, &topic, PB_TYPE_LITE, "one") == PB_OK, "a lite message is refused");
    for (int i = 0; i < QUEUES; i++) {
        const struct cq *q = store_queue(s->w.b->store, topic.name, i, false);
        used += q && cq_max(q) > 0;
    }
    CHECK(&s->w, used == 1, "messages of one lite topic are in %d queues", used);
}

static void say_type(struct consumer *c, int32_t type, const struct pb_resource *group)
{
    const struct pb_subscription subscription = {.group = group};
    const struct pb_settings settings = {.client_type = {true, type}, .subscription = &subscription};
    (void)consumer_call(c, "Telemetry", &pb_telemetry_command_type,
                        &(struct pb_telemetry_command){.settings = &settings}, false);
    server_turn(c->s);
    consumer_read(c);
}

static void subscribe_lite(struct consumer *c, const struct pb_resource *topic, const struct pb_resource *group,
                           struct str name)
{
    const struct pb_sync_lite_subscription_request rq = {.topic = topic, .group = group, .lite_topic_set = {1, &name}};
    consumer_wait(c, consumer_call(c, "SyncLiteSubscription", &pb_sync_lite_subscription_request_type, &rq, true));
    consumer_forget(c);
}

/* Not all messages of the parent: neither as a simple consumer, nor before a server that was restarted knows what it is. */
static void a_lite_consumer_gets_only_its_lite_topics(struct server *s, struct consumer *c)
{
    static const int32_t types[] = {PB_CLIENT_UNSPECIFIED, PB_LITE_SIMPLE_CONSUMER, PB_LITE_PUSH_CONSUMER};
    const struct pb_resource topic = {.name = STR_LIT("T")}, group = {.name = STR_LIT("G")};
    const struct kv_pair bind = {STR_LIT("lite.bind.topic"), STR_LIT("T")};
    struct group_config g = GROUP_CONFIG_DEFAULT(STR_LIT("G"));
    struct err err;
    g.attributes = &bind;
    g.attribute_count = 1;
    make_topic(s, "T", "LITE");
    CHECK(&s->w, group_put(s->w.b->groups, &g, &err), "%s", err.text);
    for (size_t i = 0; i < sizeof types / sizeof types[0]; i++) {
        const char *wanted = (const char *const[]){"a", "b", "c"}[i];
        char name[32];
        if (types[i] != PB_CLIENT_UNSPECIFIED)
            say_type(c, types[i], &group);
        subscribe_lite(c, &topic, &group, str_from(wanted));
        CHECK(&s->w, receive_from(c, "", "6S", name) == 0, "it is not empty");
        CHECK(&s->w, send_one(c, &topic, PB_TYPE_LITE, "other") == PB_OK, "a lite message is refused");
        CHECK(&s->w, send_one(c, &topic, PB_TYPE_LITE, wanted) == PB_OK, "a lite message is refused");
        int n = receive_from(c, "", "6S", name);
        CHECK(&s->w, n == 1, "a client of type %d gets %d messages", types[i], n);
    }
}

/* A client that names no polling time waits until its deadline, and the answer has a way to go. */
static void an_idle_receive_ends_in_time(struct server *s, struct consumer *c)
{
    char name[32];
    int64_t begun = clock_mono_ms();
    make_topic(s, "T", "NORMAL");
    CHECK(&s->w, receive_from(c, "", "8S", name) == 0, "it is not empty");
    int64_t ms = clock_mono_ms() - begun;
    CHECK(&s->w, ms >= 5000 && ms <= 7000, "a receive with a deadline of 8 seconds is answered after %" PRId64 " ms",
          ms);
}

/* Who does not speak gRPC would read "OK" in it. */
/* The call and its cancellation arrive together, so the broker pops the message for a consumer that has left. */
static void a_cancelled_receive_gives_its_message_back(struct server *s, struct consumer *c)
{
    const struct pb_resource topic = {.name = STR_LIT("T")}, group = {.name = STR_LIT("G")};
    const struct pb_message_queue queue = {.topic = &topic, .id = -1};
    const struct pb_time invisible = pb_time_of_ms(600000);
    const struct pb_receive_message_request rq = {
        .group = &group, .message_queue = &queue, .batch_size = 32, .invisible_duration = &invisible};
    char name[32];
    make_topic(s, "T", "NORMAL");
    CHECK(&s->w, receive_from(c, "", "6S", name) == 0, "it is not empty");
    CHECK(&s->w, send_one(c, &topic, PB_TYPE_NORMAL, NULL) == PB_OK, "a send is refused");
    c->timeout = "6S";
    struct call *call = consumer_call(c, "ReceiveMessage", &pb_receive_message_request_type, &rq, true);
    nghttp2_submit_rst_stream(c->h2, NGHTTP2_FLAG_NONE, call->stream, NGHTTP2_CANCEL);
    consumer_read(c);
    server_pass(s, 10000);
    CHECK(&s->w, receive_from(c, "", "20S", name) == 1,
          "the message does not come again before its invisible time ends");
}

static void plain_http_gets_no_grpc_status(struct server *s, struct consumer *c)
{
    const struct call *call = consumer_get(c, "/");
    consumer_wait(c, call);
    CHECK(&s->w, strcmp(call->status, "405") == 0, "the status is %s", call->status);
    CHECK(&s->w, call->grpc_status[0] == '\0', "grpc-status is %s", call->grpc_status);
}

static void a_server_that_stops_says_goodbye(struct server *s, struct consumer *c)
{
    const struct pb_resource topic = {.name = STR_LIT("unknown")};
    (void)send_one(c, &topic, PB_TYPE_NORMAL, NULL);
    CHECK(&s->w, nghttp2_session_check_request_allowed(c->h2), "no request is allowed at the beginning");
    grpc_face_drain(s->face);
    consumer_read(c);
    CHECK(&s->w, !nghttp2_session_check_request_allowed(c->h2), "the client is not told that the server stops");
}

/* Calls that have begun still get routes, whose ports are computed from this one. */
static void a_server_that_stops_knows_its_port(struct server *s, struct consumer *c)
{
    uint16_t port = grpc_face_port(s->face);
    grpc_face_drain(s->face);
    CHECK(&s->w, port > 0 && grpc_face_port(s->face) == port, "port %u becomes %u", port, grpc_face_port(s->face));
}

static void clients_stay_when_the_clock_is_set_ahead(struct server *s, struct consumer *c)
{
    static const struct net_address peer;
    const struct caller caller = {.peer = &peer};
    struct consumer_data g = {.group = STR_LIT("G")};
    const struct heartbeat h = {.client_id = STR_LIT("client"), .consumers = &g, .consumer_count = 1};
    struct refusal no;
    bool again;
    CHECK(&s->w, client_heartbeat(s->w.b, &caller, &h, &again, &no), "%s", no.text);
    sim_clock_set_back(-3600000);
    server_pass(s, 20000);
    CHECK(&s->w, consumer_group_live(s->w.b->consumers, g.group, NULL), "a consumer is gone after 20 seconds");
    server_pass(s, 200000);
    CHECK(&s->w, !consumer_group_live(s->w.b->consumers, g.group, NULL), "a consumer stays without a heartbeat");
}

void run_cases(void)
{
    static void (*const cases[])(struct server * s, struct consumer * c) = {
        namespaces_are_separate,
        dead_letters_are_in_the_namespace_of_their_group,
        a_transaction_is_checked_in_its_namespace,
        a_topic_of_no_type_takes_all,
        a_lite_topic_has_one_queue,
        a_lite_consumer_gets_only_its_lite_topics,
        an_idle_receive_ends_in_time,
        a_cancelled_receive_gives_its_message_back,
        plain_http_gets_no_grpc_status,
        a_server_that_stops_says_goodbye,
        a_server_that_stops_knows_its_port,
        clients_stay_when_the_clock_is_set_ahead,
    };
    /* The seed chooses the kind of flush. Only with the asynchronous one a response is sent from within a commit. */
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        bool done[2] = {false};
        for (uint64_t seed = i + 1; !done[false] || !done[true]; seed++) {
            static struct server s;
            struct consumer c;
            server_start(&s, seed, false);
            done[s.w.sync] = true;
            consumer_connect(&c, &s, "client");
            cases[i](&s, &c);
            consumer_disconnect(&c);
            server_stop(&s);
        }
    }
    printf("%zu cases are as they should be\n", sizeof cases / sizeof cases[0]);
}
