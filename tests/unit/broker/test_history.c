/* Who has changed what, as the broker remembers it: by the requests of administrators. */
#include "unit/broker/broker_fixture.h"
#include "unit/patience.h"

static struct fixture f;
static struct client *c;

static int setup(void **state)
{
    fixture_start(&f, NULL);
    c = client_new(&f);
    return 0;
}

static int teardown(void **state)
{
    client_free(c);
    fixture_stop(&f);
    return 0;
}

/* A change is noted after its answer. */
static bool happened(const char *words)
{
    bool found = false;
    for (int64_t until = clock_mono_ms() + PATIENCE_MS; !found && clock_mono_ms() < until; usleep(500)) {
        assert_int_equal(ASK(c, REQ_GET_HISTORY_EVENTS, "from", "0", "to", "99999999999999"), RESP_SUCCESS);
        found = str_find(c->answer.body, str_from(words)) >= 0;
    }
    return found;
}

static void topics_and_groups_are_named(void **state)
{
    make_topic(c, "orders", "4");
    assert_true(happened("[\"127.0.0.1\",\"topic orders\",\"created, readQueueNums=4, writeQueueNums=4\"]"));
    assert_int_equal(ASK(c, REQ_DELETE_TOPIC_IN_BROKER, "topic", "orders"), RESP_SUCCESS);
    assert_true(happened("[\"127.0.0.1\",\"topic orders\",\"deleted\"]"));
    assert_int_equal(ASK_BODY(c, REQ_UPDATE_AND_CREATE_SUBSCRIPTIONGROUP,
                              "{\"groupName\":\"billing\",\"consumeEnable\":true,\"retryMaxTimes\":3}", NULL),
                     RESP_SUCCESS);
    assert_true(happened("[\"127.0.0.1\",\"group billing\",\"created, retryMaxTimes=3\"]"));
}

static void change_topic(const char *write_queues, const char *attributes)
{
    assert_int_equal(ASK(c, REQ_UPDATE_AND_CREATE_TOPIC, "topic", "stock", "readQueueNums", "4", "writeQueueNums",
                         write_queues, "perm", "6", "attributes", attributes),
                     RESP_SUCCESS);
}

static void change_group(const char *json)
{
    assert_int_equal(ASK_BODY(c, REQ_UPDATE_AND_CREATE_SUBSCRIPTIONGROUP, json, NULL), RESP_SUCCESS);
}

static void only_what_differs_is_named(void **state)
{
    change_topic("4", "");
    change_topic("2", "+reserve.time=48");
    assert_true(happened("\"topic stock\",\"writeQueueNums=2, reserve.time=48\"]"));
    change_topic("2", "-reserve.time");
    assert_true(happened("\"topic stock\",\"reserve.time removed\"]"));
    change_group("{\"groupName\":\"mail\"}");
    change_group(
        "{\"groupName\":\"mail\",\"consumeEnable\":false,\"attributes\":{\"+consume.rate\":\"5\"},\"token\":\"hush\"}");
    assert_true(happened("\"group mail\",\"consumeEnable=false, token, consume.rate=5\"]"));
}

static void a_repetition_is_no_event(void **state)
{
    make_topic(c, "twice", "1");
    make_topic(c, "twice", "1");
    make_topic(c, "afterwards", "1");
    assert_true(happened("topic afterwards"));
    ptrdiff_t first = str_find(c->answer.body, STR_LIT("topic twice"));
    assert_true(first >= 0);
    assert_true(str_find(str_skip(c->answer.body, (size_t)first + 1), STR_LIT("topic twice")) < 0);
}

static void settings_are_told_without_secrets(void **state)
{
    assert_int_equal(ASK_BODY(c, REQ_UPDATE_BROKER_CONFIG,
                              "fileReservedTime=48\nobjectStoreSecretKey=hush\nmetricsGrpcExporterHeader=token:hush\n"
                              "objectStoreAccessKey: hush\nobjectStoreSecretKey hu\\\nsh\n",
                              NULL),
                     RESP_SUCCESS);
    assert_true(happened("\"the configuration of broker-a\",\"fileReservedTime=48, objectStoreSecretKey=***, "
                         "metricsGrpcExporterHeader=***, objectStoreAccessKey=***, objectStoreSecretKey=***\""));
    assert_true(str_find(c->answer.body, STR_LIT("hu")) < 0);
}

/* Tools that ask each broker of a group repeat a change. */
static void users_are_named_when_they_change(void **state)
{
    static const char shop[] = "{\"password\":\"hush\"}";
    assert_int_equal(ASK(c, REQ_AUTH_DELETE_USER, "username", "nobody"), RESP_SUCCESS);
    assert_int_equal(ASK_BODY(c, REQ_AUTH_CREATE_USER, shop, "username", "shop"), RESP_SUCCESS);
    assert_true(happened("[\"127.0.0.1\",\"user shop\",\"created\"]"));
    assert_int_equal(ASK_BODY(c, REQ_AUTH_UPDATE_USER, shop, "username", "shop"), RESP_SUCCESS);
    assert_int_equal(ASK(c, REQ_AUTH_DELETE_USER, "username", "shop"), RESP_SUCCESS);
    assert_true(happened("[\"127.0.0.1\",\"user shop\",\"deleted\"]"));
    assert_true(str_find(c->answer.body, STR_LIT("nobody")) < 0);
    assert_true(str_find(c->answer.body, STR_LIT("user shop\",\"changed")) < 0);
}

static void refused_changes_are_none(void **state)
{
    assert_int_not_equal(ASK_BODY(c, REQ_UPDATE_BROKER_CONFIG, "brokerPermission=99\n", NULL), RESP_SUCCESS);
    make_topic(c, "later", "1");
    assert_true(happened("topic later"));
    assert_true(str_find(c->answer.body, STR_LIT("brokerPermission")) < 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(topics_and_groups_are_named),      cmocka_unit_test(only_what_differs_is_named),
        cmocka_unit_test(a_repetition_is_no_event),         cmocka_unit_test(settings_are_told_without_secrets),
        cmocka_unit_test(users_are_named_when_they_change), cmocka_unit_test(refused_changes_are_none),
    };
    return cmocka_run_group_tests(tests, setup, teardown);
}
