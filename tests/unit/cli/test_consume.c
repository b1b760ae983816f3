/* Consuming without a program, and the lists of topics and groups that show its effect, with a server. */
#include "admin/admin.h"
#include "unit/cli/own_server.h"
#include "unit/cli/typed.h"

static void send_to(const char *topic, const char *messages)
{
    char line[256];
    snprintf(line, sizeof line, "send %s %s", topic, messages);
    run(cmd_send, line);
    assert_int_equal(exit_code, 0);
}

/* The lag of a group as "crocket groups" has it; -1: unknown. */
static int lag_of(const char *group)
{
    char wanted[128];
    int lag = -1;
    snprintf(wanted, sizeof wanted, "\"group\":\"%s\"", group);
    const char *at = strstr(run(cmd_groups, "groups --json"), wanted);
    assert_int_equal(exit_code, 0);
    at = at ? strstr(at, "\"lag\":") : NULL;
    if (at)
        sscanf(at, "\"lag\":%d", &lag);
    return lag;
}

static void messages_are_printed_and_acknowledged(void **state)
{
    send_to("orders", "-m one --tag T --key k1_k2 --queue 2");
    const char *out = run(cmd_consume, "consume orders -g shop --count 1 --timeout 60s");
    assert_int_equal(exit_code, 0);
    assert_string_equal(out, "orders  b1:2:0  attempt 1  tag=T  keys=k1 k2  one\n");
    assert_int_equal(lag_of("shop"), 0);
    send_to("orders", "-m two -m three -m four --queue 1");
    assert_int_equal(lag_of("shop"), 3);
    out = run(cmd_consume, "consume -t orders -g shop --count 2 --timeout 60s --json");
    assert_int_equal(count(out, "\n"), 2);
    has(out, "\"body\":\"two\"");
    has(out, "\"queueOffset\":1,");
    assert_int_equal(lag_of("shop"), 1); /* the last one was fetched too, and stays with the group */
    has(run(cmd_consume, "consume orders -g shop --count 1 --timeout 60s"), "four\n");
    assert_string_equal(run(cmd_consume, "consume orders -g shop --timeout 1s"), "");
    assert_int_equal(exit_code, 0);
    out = run(cmd_consume, "consume orders -g shop --count 1 --timeout 1s");
    assert_int_equal(exit_code, 1);
    has(out, "only 0 of 1 messages came within --timeout 1s");
}

static void what_fails_comes_again_and_becomes_a_dead_letter(void **state)
{
    send_to("parcels", "-m broken");
    const char *out = run(cmd_consume, "consume parcels -g post --fail --delay-level 1 --count 1 --timeout 60s");
    has(out, "  attempt 1, given back  broken\n");
    out = run(cmd_consume, "consume parcels -g post --fail --max-attempts 2 --count 1 --timeout 60s");
    has(out, "parcels  ");
    has(out, "  attempt 2, now a dead letter  broken\n");
    has(run(cmd_tail, "tail %DLQ%post --from-beginning --count 1"), "broken");
    assert_int_equal(exit_code, 0);
}

static void pops_share_out_single_messages(void **state)
{
    send_to("letters", "-m one -m two --queue 0");
    has(run(cmd_consume, "consume letters -g readers --pop --count 1 --timeout 60s"), "attempt 1  one\n");
    has(run(cmd_consume, "consume letters -g readers --pop --count 1 --timeout 60s"), "  two\n");
    has(run(cmd_consume, "consume letters -g openers --pop --fail --max-attempts 1 --count 1 --timeout 60s"),
        "attempt 1, now a dead letter  one\n");
    has(run(cmd_tail, "tail %DLQ%openers --from-beginning --count 1"), "one");
}

static void lists_have_no_internal_names(void **state)
{
    send_to("listed", "-m one -m two");
    const char *out = run(cmd_topics, "topics --json");
    has(out, "{\"topic\":\"listed\",\"queueCount\":4,\"messageCount\":2,\"putMessages24Hours\":2,");
    assert_int_equal(count(out, "TBW102") + count(out, "SCHEDULE_TOPIC") + count(out, "%RETRY%"), 0);
    run(cmd_consume, "consume listed -g lister --count 2 --timeout 60s");
    out = run(cmd_groups, "groups --json");
    has(out, "{\"group\":\"lister\",\"clientCount\":0,\"lag\":0,\"topics\":[\"listed\"],");
    assert_int_equal(count(out, "TOOLS_CONSUMER") + count(out, "CID_"), 0);
    has(run(cmd_topics, "topics"), "\nlisted ");
    has(run(cmd_groups, "groups"), "\nlister ");
}

static void mistakes_say_what_to_do(void **state)
{
    static const struct {
        const char *line, *says;
        int code;
    } mistakes[] = {
        {"consume", "needs one topic", 2},
        {"consume a b -g G", "needs one topic", 2},
        {"consume orders", "crocket consume orders -g GROUP", 2},
        {"consume orders -g a_b", "invalid name \"a b\"", 2},
        {"consume orders -g G --max-attempts 2", "add --fail", 2},
        {"consume orders -g G --timeout soon", "not a length of time", 2},
        {"consume orders -g G -n 127.0.0.1:1", "127.0.0.1:1", 1},
        {"consume orders -g nobody", "create it: crocket create group nobody", 1},
    };
    char line[160];
    snprintf(line, sizeof line, "admin updateBrokerConfig -b %s -k autoCreateSubscriptionGroup -v false", broker);
    run(admin_main, line);
    assert_int_equal(exit_code, 0);
    for (size_t i = 0; i < sizeof mistakes / sizeof mistakes[0]; i++) {
        const char *out = run(cmd_consume, mistakes[i].line);
        has(out, mistakes[i].says);
        assert_int_equal(exit_code, mistakes[i].code);
        assert_int_equal(count(out, "\n"), 1);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(messages_are_printed_and_acknowledged),
        cmocka_unit_test(what_fails_comes_again_and_becomes_a_dead_letter),
        cmocka_unit_test(pops_share_out_single_messages),
        cmocka_unit_test(lists_have_no_internal_names),
        cmocka_unit_test(mistakes_say_what_to_do), /* the last one: the broker creates no groups afterwards */
    };
    return cmocka_run_group_tests(tests, server_setup, server_teardown);
}
