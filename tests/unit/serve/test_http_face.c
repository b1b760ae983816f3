/* The HTTP ports of two brokers and a proxy, with a name server. */
#include "unit/broker/broker_fixture.h"
#include "unit/serve/ns_fixture.h"

#include "base/codec/base64.h"
#include "base/codec/hmac.h"
#include "serve/ha/broker_server.h"
#include "serve/proxy/proxy.h"

#include <poll.h>
#include <time.h>

#define JSON      "Content-Type: application/json\r\n"
#define XML       "x-mq-version: 2015-06-06\r\nDate: now\r\n"
#define TEXT(...) arena_printf(&t.arena, __VA_ARGS__)

enum { A, B, PROXY, ALONE /* it has users, and no name server */, SERVERS };

static struct {
    struct ns_fixture ns;
    struct fixture settings[SERVERS];
    struct broker_server *brokers[SERVERS];
    struct proxy *proxy;
    struct arena arena;
    /* The last response: */
    const char *head, *body;
    const struct json *json;
} t;

static void start_broker(int i, const char *const *settings)
{
    struct fixture *f = &t.settings[i];
    struct err err = {0};
    broker_settings_make(&f->dir, &f->conf, &f->store_conf, settings);
    f->conf.listenPort = f->conf.httpPort = f->store_conf.haListenPort = 0;
    f->conf.grpcServerPort = -1;
    const struct broker_options o = {.conf = &f->conf, .store_conf = &f->store_conf};
    const struct proxy_options p = {f->conf.namesrvAddr, "127.0.0.1",         -1,         -1,
                                    .serves_http = true, .host = "127.0.0.1", .loops = 1, .limits = &f->store_conf,
                                    .conf = &f->conf};
    if (i == PROXY ? proxy_open(&t.proxy, &p, &err) : broker_server_open(&t.brokers[i], &o, "127.0.0.1", 2, &err))
        fail_msg("%s", err.text);
}

static int start(void **state)
{
    log_set_level(LOG_ERROR);
    ns_start(&t.ns, NS_FIELDS("orderMessageEnable=true"));
    const char *namesrv = TEXT("127.0.0.1:%u", namesrv_face_port(t.ns.face));
    for (int i = A; i <= PROXY; i++)
        start_broker(i, (const char *const[]){"brokerName", i == A ? "a" : "b", "namesrvAddr", namesrv, "brokerIP1",
                                              "127.0.0.1", "popPollingSize", "4", NULL});
    start_broker(ALONE, (const char *const[]){"authenticationEnabled", "true", "initAuthenticationUser",
                                              "{\"username\":\"root\",\"password\":\"a-long-secret\"}", NULL});
    return 0;
}

static int stop(void **state)
{
    proxy_close(t.proxy);
    for (int i = 0; i < SERVERS; i++) {
        broker_server_close(t.brokers[i]);
        broker_settings_remove(&t.settings[i].dir, &t.settings[i].conf, &t.settings[i].store_conf);
    }
    ns_stop(&t.ns);
    arena_free(&t.arena);
    return 0;
}

/* ---- a client ---- */

static struct client *connect_to(int server)
{
    return client_new_to(server == PROXY ? proxy_http_port(t.proxy) : broker_server_http_port(t.brokers[server]));
}

static void put(struct client *c, const char *line, const char *headers, const char *body)
{
    struct buf out = {0};
    buf_printf(&out, "%s HTTP/1.1\r\n%sContent-Length: %zu\r\n\r\n%s", line, headers, strlen(body), body);
    client_write(c, &out);
    buf_free(&out);
}

static int get(struct client *c)
{
    char *head = arena_calloc(&t.arena, 1000);
    for (size_t n = 0; strstr(head, "\r\n\r\n") == NULL; n++)
        client_read(c, head + n, 1);
    const char *length = strstr(head, "Content-Length: ");
    size_t n = length ? strtoul(length + 16, NULL, 10) : 0;
    char *body = arena_calloc(&t.arena, n + 1);
    client_read(c, body, n);
    t.head = head;
    t.body = body;
    t.json = json_parse(&t.arena, str_make(body, n), NULL);
    return (int)strtol(head + 9, NULL, 10);
}

static void ask(int server, int status, const char *line, const char *headers, const char *body)
{
    struct client *c = connect_to(server);
    put(c, line, headers, body);
    if (get(c) != status)
        fail_msg("%s %.200s: %s%s", line, body, t.head, t.body);
    client_free(c);
}

static void expect_text(const char *part)
{
    if (strstr(t.body, part) == NULL)
        fail_msg("no %s in %.2000s", part, t.body);
}

static void send_json(int server, const char *topic, const char *body)
{
    ask(server, 201, TEXT("POST /topics/%s/messages", topic), JSON, body);
}

static const struct json *receive(int server, const char *topic, const char *query)
{
    ask(server, 200, TEXT("POST /topics/%s/messages/receive?consumer=%s", topic, query), "", "");
    return json_get(t.json, "messages")->first;
}

static const char *handles(const struct json *message)
{
    assert_non_null(message);
    return TEXT("{\"handles\":[\"%.*s\"]}", STR_ARG(json_str(message, "handle")));
}

/* ---- Remoting ---- */

static struct client *remoting(int broker)
{
    return client_new_to(broker_server_port(t.brokers[broker]));
}

/* Creates a topic at the brokers from `first` to B. */
static void create(const char *topic, int first, const char *queues)
{
    struct ns_reply reply = {0};
    int fd = ns_connect(&t.ns);
    for (int i = first; i <= B; i++) {
        struct client *c = remoting(i);
        make_topic(c, topic, queues);
        client_free(c);
        for (int tries = 0;
             ns_route(fd, &reply, topic) || str_find(reply.cmd.body, str_from(i == A ? ":\"a\"" : ":\"b\"")) < 0;
             tries++) {
            assert_true(tries < 2000);
            thread_sleep_ms(5);
        }
    }
    ns_reply_free(&reply);
    close(fd);
}

static void store(int broker, const char *topic, const char *flags, const char *properties, struct str body)
{
    struct client *c = remoting(broker);
    assert_int_equal(client_ask(c, REQ_SEND_MESSAGE_V2, body,
                                (const char *const[]){"a", "PG", "b", topic, "c", "TBW102", "d", "4", "e", "0", "f",
                                                      flags, "g", "1", "h", "0", "i", properties, NULL}),
                     RESP_SUCCESS);
    client_free(c);
}

static int64_t stored(int broker, const char *topic)
{
    struct client *c = remoting(broker);
    int64_t n = -1;
    assert_int_equal(ASK(c, REQ_GET_MAX_OFFSET, "topic", topic, "queueId", "0"), RESP_SUCCESS);
    assert_true(str_to_i64(rem_ext(&c->answer, "offset"), &n));
    client_free(c);
    return n;
}

/* ---- the tests ---- */

static void a_message_keeps_its_fields(void **state)
{
    send_json(A, "New",
              "{\"bodyBase64\":\"/wA=\",\"tag\":\"t\",\"keys\":[\"k\",\"l\"],\"properties\":{\"p\":\"中\"},"
              "\"shardingKey\":\"s\"}");
    struct str id = json_str(t.json, "id");
    assert_null(receive(A, "New", "other&tag=u+%7C%7C+v"));
    assert_true(str_eq(json_str(receive(A, "New", "g&tag=t||u"), "id"), id));
    expect_text(
        "\"bodyBase64\":\"/wA=\",\"tag\":\"t\",\"shardingKey\":\"s\",\"keys\":[\"k\",\"l\"],\"properties\":{\"p\":\"中\"}");
    assert_null(receive(A, "New", "g"));
}

static void sends_are_spread_and_keys_are_not(void **state)
{
    create("Spread", A, "1");
    create("Keyed", A, "1");
    for (int i = 0; i < 40; i++) {
        send_json(A, "Spread", "{\"body\":\"x\"}");
        send_json(i % 3, "Keyed", TEXT("{\"body\":\"%d\",\"shardingKey\":\"k\"}", i));
    }
    assert_true(stored(A, "Spread") > 0 && stored(B, "Spread") > 0);
    assert_true(stored(A, "Keyed") == 40 || stored(B, "Keyed") == 40);
    /* Each is received at one server, and acknowledged at another. Until then the next one has to wait. */
    for (int i = 0; i < 6; i++) {
        const struct json *m = receive(i % 3, "Keyed", "g&order=true&wait=10");
        assert_int_equal(json_i64(m, "body", -1), i);
        assert_null(receive((i + 1) % 3, "Keyed", "g&order=true"));
        ask((i + 2) % 3, 400, "DELETE /topics/Keyed/messages?consumer=h", JSON, handles(m));
        ask((i + 2) % 3, 204, "DELETE /topics/Keyed/messages?consumer=g", JSON, handles(m));
    }
}

static void a_receive_takes_no_more_than_it_returns(void **state)
{
    create("Both", A, "1");
    struct client *c = connect_to(A), *gone = connect_to(A);
    put(gone, "POST /topics/Both/messages/receive?consumer=g&wait=20", "", "");
    put(c, "POST /topics/Both/messages/receive?consumer=g&wait=20", "", "");
    thread_sleep_ms(100);
    client_free(gone);
    thread_sleep_ms(100);
    store(B, "Both", "0", "", STR_LIT("b"));
    store(A, "Both", "0", "", STR_LIT("a"));
    assert_int_equal(get(c), 200);
    assert_int_equal(json_get(t.json, "messages")->count, 1);
    assert_int_equal(json_i64(receive(PROXY, "Both", "g&wait=10"), "attempt", 0), 1);
    client_free(c);
}

/* Far more than popPollingSize, at a broker that lacks the topic. */
static void each_waiting_receive_gets_one_message(void **state)
{
    enum { N = 100 };
    struct client *all[N];
    bool seen[N] = {0};
    create("Many", B, "4");
    for (int i = 0; i < N; i++)
        put(all[i] = connect_to(i % 3), "POST /topics/Many/messages/receive?consumer=g&wait=20", "", "");
    assert_int_equal(poll(&(struct pollfd){all[N - 1]->fd, POLLIN}, 1, 100), 0);
    for (int i = 0; i < N; i++)
        send_json(A, "Many", TEXT("{\"body\":\"%d\"}", i));
    for (int i = 0; i < N; i++) {
        assert_int_equal(get(all[i]), 200);
        int64_t number = json_i64(json_get(t.json, "messages")->first, "body", -1);
        assert_true(number >= 0 && !seen[number]);
        seen[number] = true;
        client_free(all[i]);
    }
}

static void the_last_attempt_leads_to_a_dead_letter(void **state)
{
    create("Dead", B, "1");
    struct client *c = remoting(B); /* the others have to ask it for the settings */
    struct str group = STR_LIT("{\"groupName\":\"cafe\",\"retryMaxTimes\":1,\"consumeMessageOrderly\":true}");
    assert_int_equal(client_ask(c, REQ_UPDATE_AND_CREATE_SUBSCRIPTIONGROUP, group, NULL), RESP_SUCCESS);
    client_free(c);
    create("%DLQ%cafe", B, "1");
    send_json(A, "Dead", "[{\"body\":\"first\"},{\"body\":\"second\"}]");
    static const struct {
        int attempt;
        const char *suspend;
    } rows[] = {{1, "true"}, {1, "false"}, {2, "false"}};
    for (int i = 0; i < 3; i++) {
        const struct json *m = receive(i, "Dead", "cafe&wait=10");
        expect_text("first");
        assert_int_equal(json_i64(m, "attempt", 0), rows[i].attempt);
        ask(A, 200, TEXT("PATCH /topics/Dead/messages?consumer=cafe&invisible=0&suspend=%s", rows[i].suspend), JSON,
            handles(m));
    }
    ask(A, 410, "DELETE /topics/Dead/messages?consumer=cafe", JSON, handles(json_get(t.json, "results")->first));
    assert_true(str_eqz(json_str(receive(A, "Dead", "cafe&wait=10"), "body"), "second"));
    assert_true(str_eqz(json_str(receive(A, "%DLQ%cafe", "g&wait=10"), "body"), "first"));
    assert_true(str_eqz(json_str(receive(A, "%25DLQ%25cafe", "h"), "body"), "first"));
}

static void set_young_queues(bool value)
{
    t.settings[A].conf.initPopOffsetByCheckMsgInMem = t.settings[B].conf.initPopOffsetByCheckMsgInMem = value;
}

/* As in queues with a history, the group begins at the last message. So the first broker that is asked has one. */
static void a_new_group_begins_at_all_brokers(void **state)
{
    set_young_queues(false);
    create("Aged", A, "1");
    assert_null(receive(A, "Aged", "first"));
    for (int server = A; server <= PROXY; server++) {
        const char *group = TEXT("new%d&order=%s", server, server == B ? "true" : "false");
        for (int i = 0; i < 4; i++)
            store(i % 2, "Aged", "0", "", STR_LIT("0"));
        const struct json *m = receive(server, "Aged", group);
        int64_t got = 0;
        assert_int_equal(json_get(t.json, "messages")->count, 1);
        for (int i = 0; i < 6; i++)
            store(i % 2, "Aged", "0", "", str_from(TEXT("%d", server + 1)));
        for (; m; m = receive(server, "Aged", group)) {
            got += json_i64(m, "body", -1) == server + 1; /* in doubt, a group also gets slightly older messages */
            assert_int_equal(json_i64(m, "attempt", 0), 1);
            ask(server, 204, TEXT("DELETE /topics/Aged/messages?consumer=new%d", server), JSON, handles(m));
        }
        assert_int_equal(got, 6);
    }
    set_young_queues(true);
}

static int64_t committed(int broker, const char *topic, const char *group)
{
    struct client *c = remoting(broker);
    int64_t at = -1;
    if (ASK(c, REQ_QUERY_CONSUMER_OFFSET, "consumerGroup", group, "topic", topic, "queueId", "0", "setZeroIfNotFound",
            "false") == RESP_SUCCESS)
        assert_true(str_to_i64(rem_ext(&c->answer, "offset"), &at));
    client_free(c);
    return at;
}

static void an_idle_group_misses_nothing_at_an_added_broker(void **state)
{
    set_young_queues(false);
    create("Grown", B, "1");
    assert_null(receive(B, "Grown", "idle"));
    struct client *c = remoting(B);
    heartbeat(c, "c", "connected", "Grown");
    create("Grown", A, "1");
    for (int i = 0; i < 3; i++)
        store(A, "Grown", "0", "", STR_LIT("x"));
    assert_non_null(receive(A, "Grown", "idle&max=16"));
    assert_int_equal(json_get(t.json, "messages")->count, 3);
    assert_int_equal(committed(A, "Grown", "connected"), -1);
    client_free(c);
    set_young_queues(true);
}

static void a_list_of_topics_is_added_like_one(void **state)
{
    struct buf list = {0};
    create("Listed7", B, "1");
    assert_null(receive(B, "Listed7", "idle"));
    for (int i = 0; i < 40; i++)
        buf_printf(&list, "%s{\"topicName\":\"Listed%d\",\"readQueueNums\":1,\"writeQueueNums\":1,\"perm\":6}",
                   i ? "," : "{\"topicConfigList\":[", i);
    buf_add_lit(&list, "]}");
    struct client *c = remoting(A);
    assert_int_equal(client_ask(c, REQ_UPDATE_AND_CREATE_TOPIC_LIST, buf_str(&list), NULL), RESP_SUCCESS);
    assert_int_equal(committed(A, "Listed7", "idle"), 0);
    assert_int_equal(committed(A, "Listed8", "idle"), -1);
    client_free(c);
    buf_free(&list);
}

/* Also by its own group, which would store it again and again. */
static void a_dead_letter_can_be_read(void **state)
{
    create("%DLQ%tired", B, "1");
    struct client *c = remoting(B);
    assert_int_equal(client_ask(c, REQ_SEND_MESSAGE_V2, STR_LIT("letter"),
                                (const char *const[]){"a", "PG", "b", "%DLQ%tired", "c", "TBW102", "d", "4", "e", "0",
                                                      "f", "0", "g", "1", "h", "0", "j", "18", NULL}),
                     RESP_SUCCESS);
    client_free(c);
    assert_int_equal(json_i64(receive(A, "%25DLQ%25tired", "reader"), "attempt", 0), 19);
    assert_non_null(receive(B, "%25DLQ%25tired", "tired"));
    assert_int_equal(stored(B, "%DLQ%tired"), 1);
}

static void keys_stay_with_a_pinned_broker_that_is_down(void **state)
{
    struct ns_reply reply = {0};
    int fd = ns_connect(&t.ns);
    int64_t accepted = 0;
    create("Pinned", A, "1");
    assert_int_equal(ns_ask(fd, &reply, REQ_PUT_KV_CONFIG,
                            NS_FIELDS("namespace", "ORDER_TOPIC_CONFIG", "key", "Pinned", "value", "b:1;down:1")),
                     RESP_SUCCESS);
    ns_reply_free(&reply);
    close(fd);
    for (int i = 0; i < 30; i++) {
        struct client *c = connect_to(i % 3);
        put(c, "POST /topics/Pinned/messages", JSON, TEXT("{\"body\":\"x\",\"shardingKey\":\"%d\"}", i));
        int status = get(c);
        assert_true(status == 201 || status == 503);
        accepted += status == 201;
        client_free(c);
    }
    assert_true(accepted > 0 && accepted < 30);
    assert_int_equal(stored(B, "Pinned"), accepted);
    assert_int_equal(stored(A, "Pinned"), 0);
}

static void make_standby(int broker, const char *topic)
{
    struct client *c = remoting(broker);
    assert_int_equal(ASK(c, REQ_UPDATE_AND_CREATE_TOPIC, "topic", topic, "defaultTopic", "TBW102", "readQueueNums", "1",
                         "writeQueueNums", "1", "perm", "6", "topicFilterType", "SINGLE_TAG", "order", "false",
                         "attributes", "+mirror.role=closed"),
                     RESP_SUCCESS);
    client_free(c);
}

static void a_standby_is_no_lack_of_permission(void **state)
{
    create("Region", B, "1");
    assert_null(receive(A, "Region", "g"));
    make_standby(A, "Region"); /* its route still has only the other broker, as that of a standby has */
    assert_null(receive(A, "Region", "g"));
    make_standby(B, "Region");
    for (int i = A; i <= B; i++)
        ask(i, 503, "POST /topics/Region/messages/receive?consumer=g", "", "");
}

/* Their topic is created with the first of them, so no group can begin before it. */
static void a_new_group_gets_all_dead_letters(void **state)
{
    set_young_queues(false);
    create("%DLQ%gone", B, "1");
    for (int i = 0; i < 3; i++)
        store(B, "%DLQ%gone", "0", "", STR_LIT("letter"));
    for (int server = A; server <= PROXY; server++) {
        assert_non_null(receive(server, "%25DLQ%25gone", TEXT("late%d&max=16", server)));
        assert_int_equal(json_get(t.json, "messages")->count, 3);
    }
    set_young_queues(true);
}

static void expect_conflict(const char *group)
{
    for (int i = A; i <= PROXY; i++) {
        ask(i, 409, TEXT("POST /topics/Pulled/messages/receive?consumer=%s&wait=30", group), "", "");
        expect_text("setConsumeMode");
    }
}

/* Its consumers begin at the offset that a receive moves. */
static void a_group_that_pulls_keeps_its_messages(void **state)
{
    struct client *c = remoting(B);
    create("Pulled", B, "1");
    send_json(B, "Pulled", "{\"body\":\"unread\"}");
    assert_int_equal(ASK(c, REQ_PULL_MESSAGE, "consumerGroup", "now", "topic", "Pulled", "queueId", "0", "queueOffset",
                         "0", "maxMsgNums", "1", "sysFlag", "5", "commitOffset", "0", "subscription", "*"),
                     RESP_SUCCESS);
    expect_conflict("now");
    assert_int_equal(ASK(c, REQ_QUERY_CONSUMER_OFFSET, "consumerGroup", "now", "topic", "Pulled", "queueId", "0"),
                     RESP_SUCCESS);
    assert_true(str_eqz(rem_ext(&c->answer, "offset"), "0"));

    /* What is left of a push consumer that has stopped. */
    create("%RETRY%before", B, "1");
    assert_int_equal(ASK(c, REQ_PULL_MESSAGE, "consumerGroup", "before", "topic", "Pulled", "queueId", "0",
                         "queueOffset", "0", "maxMsgNums", "1", "sysFlag", "5", "commitOffset", "0", "subscription",
                         "*"),
                     RESP_SUCCESS);
    assert_non_null(receive(B, "Pulled", "before"));

    struct str mode = STR_LIT("{\"topic\":\"Pulled\",\"consumerGroup\":\"now\",\"mode\":\"POP\"}");
    assert_int_equal(client_ask(c, REQ_SET_MESSAGE_REQUEST_MODE, mode, NULL), RESP_SUCCESS);
    assert_true(str_eqz(json_str(receive(A, "Pulled", "now"), "body"), "unread"));
    client_free(c);
}

static void xml_says_what_it_has_encoded(void **state)
{
    static const char packed[] = "\x78\x9c\x2b\x48\x4c\xce\x4e\x4d\x01\x00\x08\x86\x02\x69"; /* "packed" by zlib */
    create("Odd", B, "1");
    store(B, "Odd", "0", "url\1a|KEYS:5%\2", STR_LIT("one"));
    store(B, "Odd", "0", "", STR_LIT("\0\1"));
    store(B, "Odd", "1", "", STR_LIT(packed));
    store(B, "Odd", "1", "", STR_LIT("damaged"));
    ask(A, 201, "POST /topics/Odd/messages", XML,
        "<Message><MessageBody>&lt;\r</MessageBody><Properties>p:5%|KEYS:k</Properties></Message>");
    ask(A, 200, "GET /topics/Odd/messages?consumer=g&numOfMessages=16", XML, "");
    expect_text("<Properties>url:a%7CKEYS%3A5%25|__PERCENT_ENCODED:true|</Properties>");
    expect_text("<MessageBody>AAE=</MessageBody>");
    expect_text("<Properties>__BODY_ENCODING:base64|</Properties>");
    expect_text("<MessageBody>packed</MessageBody>");
    expect_text("<Properties>__BODY_ENCODING:base64|__COMPRESSED:true|</Properties>");
    expect_text("<MessageBody>&lt;&#13;</MessageBody>");
    expect_text("<Properties>p:5%|KEYS:k|</Properties>");
    const char *handle = strstr(t.body, "<ReceiptHandle>");
    ask(PROXY, 400, "DELETE /topics/Odd/messages?consumer=g", XML,
        TEXT("<ReceiptHandles>%.*s<ReceiptHandle>x</ReceiptHandle></ReceiptHandles>",
             (int)(strstr(handle, "<MessageBodyMD5>") - handle), handle));
    expect_text("v1\"><Error><ErrorCode>ReceiptHandleError</ErrorCode>");
    expect_text("<ReceiptHandle>x</ReceiptHandle></Error></Errors>");
    ask(A, 404, "GET /topics/Odd/messages?consumer=g", XML, "");
    expect_text("<Code>MessageNotExist</Code>");
}

static void large_bodies_pass_the_workers(void **state)
{
    create("Large", B, "1");
    send_json(A, "Large", TEXT("{\"body\":\"%*s\"}", 200000, "end"));
    assert_int_equal(json_str(receive(PROXY, "Large", "g"), "body").len, 200000);
    ask(A, 413, "POST /topics/Large/messages", JSON, TEXT("{\"body\":\"%*s\"}", 5 << 20, "end"));
    ask(A, 413, "POST /topics/Large/messages", XML, TEXT("%*s", 13 << 20, "end"));
    expect_text("<Code>TooLarge</Code>");
}

static void bad_requests_and_web_pages_change_nothing(void **state)
{
#define HALF    "0123456789abcdef0123456789abcdef"
#define SEND    "POST /topics/Bad/messages"
#define RECEIVE "POST /topics/Bad/messages/receive?consumer=g"
    static const struct {
        int status;
        const char *line, *headers, *body, *cause;
    } rows[] = {
        {403, SEND, JSON "Origin: http://localhost:8082\r\n", "{\"body\":\"x\"}", "browser"},
        {403, RECEIVE, "Origin: null\r\n", "", "browser"},
        {403, "GET /topics/Bad/messages?consumer=g", "x-mq-version: 1\r\n", "", "Date"},
        {405, "GET /topics/Bad/messages/receive?consumer=g", "", "", "POST"},
        {405, "OPTIONS /topics/Bad/messages", "", "", "POST"},
        {415, SEND, "Content-Type: text/plain\r\n", "{\"body\":\"x\"}", "application/json"},
        {404, "POST /topics/Bad/more/messages", JSON, "", "NotFound"},
        {404, "POST /topics/None/messages/receive?consumer=g", "", "", "TopicNotExist"},
        {400, "POST /topics/a.b/messages", JSON, "{\"body\":\"x\"}", "illegal characters"},
        {400, "POST /topics/rmq_sys_wheel_timer/messages", JSON, "{\"body\":\"x\"}", "system topic"},
        {400, SEND, JSON, "{", "not JSON"},
        {400, SEND, JSON, "[]", "1 to 256"},
        {400, SEND, JSON, "[{\"body\":\"x\"},{}]", "empty"},
        {400, SEND, JSON, "{\"body\":\"x\",\"tags\":\"t\"}", "no 'tags'"},
        {400, SEND, JSON, "{\"body\":null}", "empty"},
        {400, SEND, JSON, "{\"body\":{\"a\":}}", "not JSON"},
        {400, SEND, JSON, "{\"bodyBase64\":\"eA==eA==\"}", "not base64"},
        {400, SEND, JSON, "{\"body\":\"x\",\"tag\":\"a\",\"tag\":\"b\"}", "'tag' is given twice"},
        {400, SEND, JSON, "{\"body\":\"x\",\"properties\":{\"p\":\"a\",\"p\":\"b\"}}", "'p' is given twice"},
        {400, SEND, JSON, "[{\"body\":\"x\",\"keys\":{\"$ref\":\"$[0].keys\"}}]", "$ref"},
        {400, SEND, JSON, "[{\"body\":\"x\"},{\"body\":\"x\",\"keys\":{\"$ref\":\"$[0].keys\"}}]", "$ref"},
        {400, SEND, XML, "<Message><MessageBody>x</MessageBody><Properties>p:a|p:b</Properties></Message>", "twice"},
        {400, SEND, XML,
         "<Message><MessageBody>x</MessageBody><Properties>__SHARDINGKEY:a|__SHARDINGKEY:b</Properties></Message>",
         "twice"},
        {400, SEND, XML,
         "<Message><MessageBody>x</MessageBody><Properties>__STARTDELIVERTIME:1|__STARTDELIVERTIME:2</Properties></Message>",
         "one time"},
        {400, SEND, JSON "Content-Type: text/xml\r\n", "{\"body\":\"x\"}", "Content-Type twice"},
        {400, SEND "?ns=a&ns=b", JSON, "{\"body\":\"x\"}", "'ns' is given twice"},
        {400, SEND "/plain?tag=a&tag=b", "", "x", "'tag' is given twice"},
        {400, SEND "/plain?delay=1&deliverAt=5", "", "x", "either delay"},
        {400, SEND "/plain?shardingKey=" HALF HALF, "", "x", "shardingKey is a text of at most 63 bytes"},
        {403, SEND "/plain", "Origin: null\r\n", "x", "browser"},
        {415, SEND "/plain", "Content-Encoding: gzip\r\n", "\x1F\x8B", "compressed"},
        {415, SEND, JSON "Content-Encoding: gzip\r\n", "\x1F\x8B", "compressed"},
        {400, RECEIVE "&consumer=h", "", "", "'consumer' is given twice"},
        {400, RECEIVE "&tag=a%7Cb", "", "", "tag=a&tag=b"},
        {400, RECEIVE "&tag=a|||b", "", "", "tag=a&tag=b"},
        {400, "DELETE /topics/Bad/messages?consumer=g", JSON, "", "/messages/ack"},
        {400, SEND "/ack?consumer=g", JSON, "{\"handles\":[\"x\"],\"handles\":[\"y\"]}", "has to be"},
        {400, SEND "/ack?consumer=g", JSON, "{\"handles\":[\"x\"],\"reason\":\"y\"}", "has to be"},
        {400, SEND, JSON, "{\"body\":\"\xFF\"}", "UTF-8"},
        {400, SEND, JSON, "{\"body\":\"x\",\"keys\":[\"a b\"]}", "space"},
        {400, SEND, JSON, "{\"body\":\"x\",\"properties\":{\"DELAY\":\"1\"}}", "used by system"},
        {400, SEND, JSON, "{\"body\":\"x\",\"properties\":{\"a\":\"\\u0002DELAY\"}}", "control character"},
        {400, SEND, JSON, "{\"body\":\"x\",\"delay\":99999999999}", "too large"},
        {400, SEND, JSON "Content-MD5: AAAA\r\n", "{\"body\":\"x\"}", "Content-MD5"},
        {400, SEND, XML, "<Message><MessageBody>x</MessageBody><Properties>__TransCheckT:9</Properties></Message>",
         "transactions"},
        {400, "DELETE /topics/Bad/messages?consumer=g&trans=commit", XML, "", "transactions"},
        {400, "POST /topics/Bad/messages/receive", "", "", "consumer="},
        {400, SEND, JSON, "{\"body\":\"x\",\"deliverAt\":1798348000}", "in ms"},
        {400, RECEIVE, JSON, "{\"invisible\":600}", "in the URL"},
        {200, "POST /topics/Bad/messages/receive?consumer=h", JSON, "{}", "only"},
        {400, RECEIVE "&max=17", "", "", "1 to 16"},
        {400, RECEIVE "&invisible=50000", "", "", "too large"},
        {400, RECEIVE "&waitseconds=1", "", "", "unknown parameter"},
        {400, RECEIVE "&tag=||", "", "", "subscription"},
        {400, "PATCH /topics/Bad/messages?consumer=g", JSON, "{\"handles\":[\"x\"]}", "invisible="},
    };
    create("Bad", B, "1");
    send_json(B, "Bad", "{\"body\":\"only\",\"properties\":[]}");
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        ask(B, rows[i].status, rows[i].line, rows[i].headers, rows[i].body);
        expect_text(rows[i].cause);
    }
    assert_int_equal(stored(B, "Bad"), 1);
    assert_non_null(receive(B, "Bad", "g"));
}

static void a_body_is_text_json_or_plain(void **state)
{
    static const char *const rows[][2] = {
        {"{\"body\": {\"$ref\": \"#/a\\n\", \"n\":[1e999]} }", "{\"$ref\": \"#/a\\n\", \"n\":[1e999]}"},
        {"{\"body\":17}", "17"},
        {"{\"body\":false}", "false"},
        {"{\"body\":null,\"bodyBase64\":\"cGFp\\r\\nZA==\\n\"}", "paid"},
        {"{/* as fastjson reads it */ body:'a\\tb',, 'tag':\"t\" \"tag\":'t',}", "a\tb"},
    };
    create("Forms", B, "1");
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        send_json(B, "Forms", rows[i][0]);
        assert_string_equal(arena_strz(&t.arena, json_str(receive(B, "Forms", "g"), "body")), rows[i][1]);
    }
    ask(PROXY, 201, "POST /topics/Forms/messages/plain/?tag=a+b&key=k&key=l&shardingKey=s", "", "\xFF{");
    const struct json *m = receive(B, "Forms", "g&max=2&max=2&order=False");
    expect_text("\"bodyBase64\":\"/3s=\",\"tag\":\"a b\",\"shardingKey\":\"s\",\"keys\":[\"k\",\"l\"]");
    ask(A, 204, "POST /topics/Forms/messages/ack?consumer=g", JSON, handles(m));
    send_json(B, "Forms",
              "[{\"body\":{\"order\":17}},{\"body\":{\"$ref\":\"$[0].body\"}}]"); /* fastjson: one object twice */
    for (int i = 0; i < 2; i++)
        assert_true(str_eqz(json_str(receive(B, "Forms", "g"), "body"), "{\"order\":17}"));
    send_json(B, "Forms", "{\"body\":\"x\",\"properties\":{\"p\":\"\"}}");
    expect_text("\"warning\":\"consumers do not get properties with an empty value\"");
}

static void repeated_keys_and_properties_are_joined(void **state)
{
    static const char joined[] = "\"keys\":[\"k\",\"l\"],\"properties\":{\"p\":\"1\",\"q\":\"2\"}";
    static const char *const bodies[] = {
        "{\"body\":\"x\",\"keys\":[\"k\"],\"properties\":{\"p\":\"1\"},\"keys\":[\"l\"],\"properties\":{\"p\":\"1\",\"q\":\"2\"}}",
        "[{\"body\":\"x\",\"keys\":[\"k\",\"l\"],\"properties\":{\"p\":\"1\",\"q\":\"2\"}},{\"$ref\":\"$[0]\"},"
        "{\"body\":\"x\",\"keys\":{\"$ref\":\"$[0].keys\"},\"properties\":{\"$ref\":\"$[0].properties\"}}]"};
    create("Twice", B, "1");
    send_json(B, "Twice", bodies[0]);
    send_json(B, "Twice", bodies[1]);
    ask(B, 201, "POST /topics/Twice/messages", XML,
        "<Message><MessageBody>x</MessageBody><Properties>KEYS:k|p:1|KEYS:l|p:1|q:2</Properties></Message>");
    for (int i = 0; i < 5; i++) {
        assert_non_null(receive(B, "Twice", "g"));
        expect_text(joined);
    }
}

static void no_way_to_list_tags_skips_one(void **state)
{
    static const char *const rows[][2] = {{"tag=a&tag=b", "12"}, {"tag=a||b&tag=c", "124"}, {"tag=a%2C+b", "12"},
                                          {"tag=a,b", "123"},    {"tag=*&tag=a", "1234"},   {"tag=&tag=c", "4"}};
    create("Tags", B, "1");
    send_json(
        B, "Tags",
        "[{\"body\":1,\"tag\":\"a\"},{\"body\":2,\"tag\":\"b\"},{\"body\":3,\"tag\":\"a,b\"},{\"body\":4,\"tag\":\"c\"}]");
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const char *got = "";
        for (const struct json *m = receive(B, "Tags", TEXT("g%zu&max=16&%s", i, rows[i][0])); m; m = m->next)
            got = TEXT("%s%.*s", got, STR_ARG(json_str(m, "body")));
        assert_string_equal(got, rows[i][1]);
    }
}

static void names_are_found_escaped_or_not(void **state)
{
    static const char *const rows[][3] = {
        {"a|b%T", "T/messages?ns=a%7Cb", "mq-php-sdk/1.0.0"},
        {"a|b%T", "T/messages?ns=a|b", "mq-python-sdk/1.0.3"},
        {"a|b%T", "a%7cb%T/messages", "mq-nodejs-sdk/1.0.4"},
        {"a|b%T", "a%7Cb%25T/messages", "curl"},
        {"n%41b", "n%41b/messages", "curl"},
        {"n%25th", "n%25th/messages", "mq-python-sdk/1.0.3"},
        {"%DLQ%25th", "%DLQ%25th/messages", "curl"},
        {"%DLQ%cafe1", "%25DLQ%cafe1/messages", "mq-php-sdk/1.0.0"},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        create(rows[i][0], B, "1");
        int64_t before = stored(B, rows[i][0]);
        ask(B, 201, TEXT("POST /topics/%s", rows[i][1]), TEXT(XML "User-Agent: %s\r\n", rows[i][2]),
            "<Message><MessageBody>x</MessageBody></Message>");
        assert_int_equal(stored(B, rows[i][0]), before + 1);
    }
    ask(B, 200, "GET /topics/T/messages?consumer=g%7Ch&numOfMessages=16&ns=a%7Cb", XML, "");
    assert_null(receive(B, "a|b%T", "a|b%g|h"));
}

static void put_chunk(struct buf *out, struct str data)
{
    buf_printf(out, "%zx\r\n%.*s\r\n", data.len, STR_ARG(data));
}

/* Beyond the size from which a connection collects a request in place, and counts its memory. */
static void a_body_may_come_in_chunks(void **state)
{
    static const size_t sizes[][2] = {{5, 1}, {70000, 1}, {600000, 4000}, {600000, 500000}};
    struct client *c = connect_to(PROXY);
    create("Chunks", B, "1");
    for (size_t i = 0; i < sizeof sizes / sizeof sizes[0]; i++) {
        const char *text = TEXT("%*s", (int)sizes[i][0], "end");
        struct str rest = str_from(TEXT("{\"body\":\"%s\"}", text));
        struct buf out = {0};
        buf_add_lit(&out, "POST /topics/Chunks/messages HTTP/1.1\r\n" JSON "Transfer-Encoding: chunked\r\n\r\n");
        for (size_t n; (n = rest.len < sizes[i][1] ? rest.len : sizes[i][1]); rest = str_skip(rest, n))
            put_chunk(&out, str_make(rest.ptr, n));
        put_chunk(&out, STR_LIT(""));
        client_write(c, &out);
        buf_free(&out);
        assert_int_equal(get(c), 201);
        assert_non_null(strstr(t.head, "Connection: keep-alive"));
        assert_true(str_eqz(json_str(receive(B, "Chunks", "g"), "body"), text));
    }
    client_free(c);
}

static void a_dead_letter_has_the_reason_of_its_failure(void **state)
{
    for (int order = 0; order < 2; order++) {
        const char *name = order ? "WhyOrdered" : "Why";
        struct client *c = remoting(B);
        struct str group = str_from(TEXT("{\"groupName\":\"%s\",\"retryMaxTimes\":0}", name));
        assert_int_equal(client_ask(c, REQ_UPDATE_AND_CREATE_SUBSCRIPTIONGROUP, group, NULL), RESP_SUCCESS);
        client_free(c);
        const char *letters = TEXT("%%DLQ%%%s", name), *query = TEXT("%s&order=%d", name, order);
        create(name, B, "1");
        create(letters, B, "1");
        send_json(B, name, "{\"body\":\"x\",\"properties\":{\"p\":\"5%\"}}");
        const struct json *m = receive(PROXY, name, query);
        assert_null(json_get(m, "failureReason"));
        ask(PROXY, 200, TEXT("PATCH /topics/%s/messages?consumer=%s&invisible=0", name, name), JSON,
            TEXT("{\"reason\":\"KeyError:\\n<card>%600s\",%s", "end", handles(m) + 1));
        for (int tries = 0; stored(B, letters) == 0; tries++) {
            assert_true(tries < 60);
            assert_null(receive(B, name, TEXT("%s&wait=1", query)));
        }
        struct str reason = json_str(receive(A, letters, "json&wait=10"), "failureReason");
        assert_true(str_starts(reason, STR_LIT("KeyError: <card> ")) && reason.len == 512);
        ask(A, 200, TEXT("GET /topics/%s/messages?consumer=xml&waitseconds=10", letters), XML, "");
        expect_text("p:5%|");
        expect_text("|__FAILURE_REASON:KeyError; &lt;card&gt; ");
    }
}

static void a_health_check_needs_no_user(void **state)
{
    for (int i = 0; i < SERVERS; i++) {
        ask(i, 200, "GET /health?any=thing", "", "");
        assert_string_equal(t.body, "{\"status\":\"ok\"}\n");
    }
}

static void a_connection_has_one_request_at_a_time(void **state)
{
    struct client *c = connect_to(B);
    create("Turns", B, "1");
    for (int i = 0; i < 2; i++) {
        put(c, "POST /topics/Turns/messages/receive?consumer=g", "", "");
        assert_int_equal(get(c), 200);
        assert_non_null(strstr(t.head, "Connection: keep-alive"));
    }
    put(c, "POST /topics/Turns/messages/receive?consumer=g&wait=20", "", "");
    put(c, "POST /topics/Turns/messages", JSON, "{\"body\":\"early\"}");
    thread_sleep_ms(100);
    send_json(B, "Turns", "{\"body\":\"x\"}");
    assert_int_equal(get(c), 200);
    assert_non_null(strstr(t.head, "Connection: close"));
    assert_int_equal(stored(B, "Turns"), 1);
    client_free(c);
}

static const char *signed_headers(const char *secret, time_t at, const char *target)
{
    char date[64];
    uint8_t digest[HMAC_SIZE];
    struct buf text = {0};
    struct hmac_key *key = hmac_key_new(str_from(secret));
    strftime(date, sizeof date, "%a, %d %b %Y %H:%M:%S GMT", gmtime(&at));
    struct str all = str_from(TEXT("POST\n\ntext/xml\n%s\nx-mq-a:1\nx-mq-version:2015-06-06\n%s", date, target));
    assert_true(hmac_sign(key, &all, 1, digest));
    hmac_key_free(key);
    base64_add(&text, str_make(digest, sizeof digest));
    struct str signature = buf_keep(&text, &t.arena);
    return TEXT(
        "x-mq-version: 2015-06-06\r\nX-MQ-A: 1\r\nContent-Type: text/xml\r\nDate: %s\r\nAuthorization: MQ root:%.*s\r\n",
        date, STR_ARG(signature));
}

static void users_need_their_secret(void **state)
{
    const char *line = "POST /topics/T/messages?ns=n", *xml = "<Message><MessageBody>x</MessageBody></Message>";
    ask(ALONE, 401, line, JSON, "{\"body\":\"x\"}");
    ask(ALONE, 401, line, JSON "Authorization: Basic cm9vdDpvdGhlcg==\r\n", "{\"body\":\"x\"}");
    ask(ALONE, 401, line, signed_headers("other", time(NULL), line + 5), xml);
    ask(ALONE, 401, line, signed_headers("a-long-secret", time(NULL), "/topics/T/messages"), xml);
    ask(ALONE, 401, line, signed_headers("a-long-secret", time(NULL) - 1000, line + 5), xml);
    ask(ALONE, 201, line, signed_headers("a-long-secret", time(NULL), line + 5), xml);
    ask(ALONE, 200, "POST /topics/n%T/messages/receive?consumer=g&max=16",
        "Authorization: Basic cm9vdDphLWxvbmctc2VjcmV0\r\n", "");
    assert_int_equal(json_get(t.json, "messages")->count, 1);
    /* What PHP's SDK, that for Node.js and a client that escapes first sign; and another target. */
    static const char *const targets[] = {"/topics/t|u/messages?ns=a%7Cb", "/topics/t|u/messages?ns=a|b",
                                          "/topics/t%7Cu/messages?ns=a%7Cb", "/topics/t|u/messages?ns=a|c"};
    for (int i = 0; i < 4; i++)
        ask(ALONE, i < 3 ? 201 : 401, "POST /topics/t%7Cu/messages?ns=a%7Cb",
            signed_headers("a-long-secret", time(NULL), targets[i]), xml);
}

/* The receives still wait when their servers stop. */
static void servers_stop_with_waiting_receives(void **state)
{
    struct client *all[3];
    create("Last", A, "1");
    for (int i = A; i <= PROXY; i++)
        put(all[i] = connect_to(i), "POST /topics/Last/messages/receive?consumer=g&wait=30", "", "");
    thread_sleep_ms(100);
    proxy_close(t.proxy);
    t.proxy = NULL;
    for (int i = A; i <= PROXY; i++) {
        char byte;
        broker_server_close(t.brokers[i]);
        t.brokers[i] = NULL;
        assert_true(read(all[i]->fd, &byte, 1) >= 0);
        client_free(all[i]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_message_keeps_its_fields),
        cmocka_unit_test(sends_are_spread_and_keys_are_not),
        cmocka_unit_test(a_receive_takes_no_more_than_it_returns),
        cmocka_unit_test(each_waiting_receive_gets_one_message),
        cmocka_unit_test(the_last_attempt_leads_to_a_dead_letter),
        cmocka_unit_test(a_new_group_begins_at_all_brokers),
        cmocka_unit_test(an_idle_group_misses_nothing_at_an_added_broker),
        cmocka_unit_test(a_list_of_topics_is_added_like_one),
        cmocka_unit_test(a_dead_letter_can_be_read),
        cmocka_unit_test(a_new_group_gets_all_dead_letters),
        cmocka_unit_test(keys_stay_with_a_pinned_broker_that_is_down),
        cmocka_unit_test(a_standby_is_no_lack_of_permission),
        cmocka_unit_test(a_group_that_pulls_keeps_its_messages),
        cmocka_unit_test(xml_says_what_it_has_encoded),
        cmocka_unit_test(large_bodies_pass_the_workers),
        cmocka_unit_test(bad_requests_and_web_pages_change_nothing),
        cmocka_unit_test(a_body_is_text_json_or_plain),
        cmocka_unit_test(repeated_keys_and_properties_are_joined),
        cmocka_unit_test(no_way_to_list_tags_skips_one),
        cmocka_unit_test(names_are_found_escaped_or_not),
        cmocka_unit_test(a_body_may_come_in_chunks),
        cmocka_unit_test(a_dead_letter_has_the_reason_of_its_failure),
        cmocka_unit_test(a_health_check_needs_no_user),
        cmocka_unit_test(a_connection_has_one_request_at_a_time),
        cmocka_unit_test(users_need_their_secret),
        cmocka_unit_test(servers_stop_with_waiting_receives),
    };
    return cmocka_run_group_tests(tests, start, stop);
}
