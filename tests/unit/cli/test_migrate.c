/* What "crocket migrate" concludes from what running servers have told. */
#include "base/buf.h"
#include "cli/migrate/migrate.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

/* broker-a has a slave and a master with these configurations, and broker-b only a master. */
static struct look looks[] = {
    {.name = STR_LIT("broker-a"), .id = 1, .address = "192.0.2.1:2"},
    {.name = STR_LIT("broker-a"), .id = 0, .address = "192.0.2.2:1"},
    {.name = STR_LIT("broker-b"), .id = 0, .address = "192.0.2.3:1", .config = STR_LIT("a=b\n")}};
static struct fleet_server servers[] = {
    {.look = &looks[0]}, {.look = &looks[1], .is_master = true}, {.look = &looks[2], .is_master = true}};

static struct fleet fleet(const char *master, const char *slave, bool back)
{
    looks[0].config = str_from(slave);
    looks[1].config = str_from(master);
    return (struct fleet){.brokers = {.items = looks, .count = 3},
                          .servers = servers,
                          .count = 3,
                          .masters = takes_messages(&looks[1]) + takes_messages(&looks[2]),
                          .back = back};
}

static void begin(struct output *out)
{
    output_begin(out, true);
}

static const char *end(struct output *out, char said[6000])
{
    snprintf(said, 6000, "%.*s", STR_ARG(buf_str(&out->doc)));
    buf_free(&out->doc);
    buf_free(&out->row);
    return said;
}

/* Returns "stops/differ"; the text is in *said. That broker-b has no slave is not counted. */
static const char *found(const char *master, const char *slave, bool back, char said[6000])
{
    static const struct column columns[] = {{NULL, "kind", 0}, {NULL, "text", 0}, {NULL, "mend", 0}};
    static char counts[40];
    struct fleet all = fleet(master, slave, back);
    struct output out;
    struct migrate_findings f = {.out = &out};
    begin(&out);
    output_rows(&out, "differences", columns, 3);
    find_differences(&f, &all);
    output_table_end(&out);
    end(&out, said);
    snprintf(counts, sizeof counts, "%d/%d", f.stops, f.differ - 1);
    return counts;
}

static const char *next_step(const struct fleet *all, const struct fleet_server *s, char said[6000])
{
    struct output out;
    struct step step = {&out, all, "-n 'ns:9876'", "crocket migrate -n 'ns:9876' --servers 4"};
    begin(&out);
    step_tell(&step, s);
    return end(&out, said);
}

/* ---- differences ---- */

static void defaults_are_not_worth_a_word(void **state)
{
    char said[6000];
    const char *usual =
        "storeType=default\nlistenPort=10911\nsomethingNew=7\nmessageStorePlugIn=\n"
        "authenticationProvider=org.apache.rocketmq.auth.authentication.provider.DefaultAuthenticationProvider\n";
    const char *large = "sendMessageThreadPoolNums=4\npullMessageThreadPoolNums=80\nclientCallbackExecutorThreads=32\n";
    assert_string_equal(found(usual, usual, false, said), "0/0");
    assert_string_equal(found(large, large, false, said), "0/0");
}

static void asynchronous_flush_is_told_with_its_risk(void **state)
{
    char said[6000];
    assert_string_equal(found("flushDiskType=SYNC_FLUSH\n", "flushDiskType=SYNC_FLUSH\n", false, said), "0/0");
    assert_string_equal(found("flushDiskType=ASYNC_FLUSH\n", "flushDiskType=ASYNC_FLUSH\n", false, said), "0/1");
    assert_non_null(strstr(said, "a power failure can lose"));
}

static void a_server_without_users_needs_open_to(void **state)
{
    static const struct column columns[] = {{NULL, "kind", 0}, {NULL, "text", 0}, {NULL, "mend", 0}};
    static const struct {
        const char *config;
        bool stops;
    } lines[] = {{"bindAddress=0.0.0.0\nauthenticationEnabled=false\n", true},
                 {"openTo=\n", true},
                 {"bindAddress=127.0.0.1\n", false},
                 {"openTo=10.0.0.0/8\n", false},
                 {"authenticationEnabled=true\n", false},
                 {"aclEnable=true\n", false}};
    char said[6000];
    for (size_t i = 0; i < sizeof lines / sizeof lines[0]; i++) {
        struct fleet all = fleet(lines[i].config, "openTo=any\n", false);
        struct output out;
        struct migrate_findings f = {.out = &out};
        all.count = 2;
        begin(&out);
        output_rows(&out, "differences", columns, 3);
        find_strangers(&f, &all);
        find_untrusted(&f, &all);
        find_failed_checks(&f, &all, "test $HOST:$PORT != 192.0.2.1:2");
        output_table_end(&out);
        end(&out, said);
        assert_int_equal(f.stops, 1 + lines[i].stops);
        assert_int_equal(strstr(said, "which these lack: broker-a 0 (192.0.2.2:1)\"") != NULL, lines[i].stops);
        assert_non_null(strstr(said, "the command for 192.0.2.1:2 failed"));
        assert_non_null(strstr(said, "trustedAddresses"));

        begin(&out);
        step_tell(&(struct step){&out, &all, "", "", .open_to = "10.0.0.0/8"}, &servers[1]);
        const char *check = strstr(end(&out, said), "--check-config");
        assert_true(check && check < strstr(said, "mqshutdown"));
        assert_int_equal(strstr(said, "--open-to '10.0.0.0/8'") != NULL, lines[i].stops);
    }
    const struct look namesrv = {.config = STR_LIT("aclEnable=true\n")};
    assert_true(start_needs_open_to(&(struct fleet_server){.look = &namesrv, .is_namesrv = true}));
}

static void a_missing_part_stops_the_change(void **state)
{
    char said[6000];
    assert_string_equal(found("storeType=defaultRocksDB\n", "storeType=default\n", false, said), "1/0");
    assert_non_null(strstr(said, "broker-a 0 (192.0.2.2:1)"));
    assert_string_equal(found("enableDLegerCommitLog=true\n", "storeType=default\n", false, said), "1/0");
}

static void a_setting_without_effect_is_told_once(void **state)
{
    char said[6000];
    assert_string_equal(found("updateNameServerAddrPeriod=9\n", "updateNameServerAddrPeriod=9\n", false, said), "0/1");
    assert_non_null(
        strstr(said, "updateNameServerAddrPeriod=9 of broker-a 1 (192.0.2.1:2) and 1 other has no effect here"));
    assert_string_equal(found("updateNameServerAddrPeriod=9\n", "updateNameServerAddrPeriod=8\n", false, said), "0/2");
}

static void java_does_not_know_our_own_keys(void **state)
{
    char said[6000];
    assert_string_equal(found("catchUpShare=20\nlistenPort=1\n", "catchUpShare=10\n", true, said), "0/1");
    assert_non_null(strstr(said, "catchUpShare=20"));
}

static void old_versions_stop_the_change(void **state)
{
    static struct kv_pair version = {STR_LIT("brokerVersionDesc"), STR_LIT("V5_1_4")};
    char said[6000];
    looks[1].state = (struct kv_table){.pairs = &version, .pair_count = 1};
    assert_string_equal(found("a=b\n", "a=b\n", false, said), "1/0");
    assert_non_null(strstr(said, "runs RocketMQ 5.1"));
    assert_string_equal(found("a=b\n", "a=b\n", true, said), "0/0");
    version.value = STR_LIT("V5_3_0");
    assert_string_equal(found("a=b\n", "a=b\n", false, said), "0/0");
    looks[1].state = (struct kv_table){0};
}

/* ---- rules ---- */

static void a_missing_server_stops_the_change(void **state)
{
    struct fleet all = fleet("a=b\n", "a=b\n", false);
    struct err err;
    assert_int_equal(fleet_is_whole(&all, 3, &err), 0);
    assert_int_equal(fleet_is_whole(&all, 4, &err), -1);
    assert_non_null(strstr(err.text, "only 3 of 4 servers"));
    assert_int_equal(fleet_is_whole(&all, 2, &err), -1);
}

static void sends_need_a_master_and_enough_copies(void **state)
{
    struct fleet all = fleet("brokerRole=ASYNC_MASTER\ninSyncReplicas=2\n", "a=b\n", false);
    assert_true(fleet_needs(&all, &servers[1]));
    assert_false(fleet_needs(&all, &servers[0]));
    all = fleet("brokerRole=SYNC_MASTER\ninSyncReplicas=2\n", "a=b\n", false);
    assert_true(fleet_needs(&all, &servers[0]));
    all = fleet("brokerRole=ASYNC_MASTER\nminInSyncReplicas=2\n", "a=b\n", false);
    assert_true(fleet_needs(&all, &servers[0]));
    all = fleet("brokerRole=SYNC_MASTER\n", "a=b\n", false);
    assert_false(fleet_needs(&all, &servers[0]));
}

static void a_drained_master_takes_no_messages(void **state)
{
    struct fleet all = fleet("brokerPermission=6\n", "a=b\n", false);
    assert_true(fleet_has_others(&all, &servers[2]) && fleet_has_others(&all, &servers[1]));
    all = fleet("brokerPermission=4\n", "a=b\n", false);
    assert_false(fleet_needs(&all, &servers[1]));
    assert_true(fleet_has_others(&all, &servers[1]));
    assert_false(fleet_has_others(&all, &servers[2]));
}

/* ---- steps ---- */

static void a_step_names_what_the_server_has(void **state)
{
    const char *config = "storePathRootDir=/data/store\nnamesrvAddr=10.0.0.1:9876;10.0.0.2:9876\n";
    struct fleet all = fleet(config, config, false);
    char said[6000];
    next_step(&all, &servers[1], said);
    assert_non_null(strstr(said, "crocket migrate -n 'ns:9876' --leave 'broker-a'"));
    assert_non_null(strstr(said, "crocket mqshutdown 1\""));
    assert_non_null(strstr(said, "crocket mqbroker -c FILE --data '/data/store' -n '10.0.0.1:9876;10.0.0.2:9876'"));
    assert_non_null(strstr(said, "--servers 4"));
    assert_null(strstr(next_step(&all, &servers[0], said), "--leave"));
}

static void javas_broker_gets_its_own_queue_files(void **state)
{
    const char *config = "storePathRootDir=/data/store\nstorePathCommitLog=/log\nmappedFileSizeConsumeQueue=600000\n";
    struct fleet all = fleet(config, config, true);
    char said[6000];
    next_step(&all, &servers[0], said);
    assert_non_null(strstr(said, "crocket store unshare --commitlog '/log' --queue-size 600000 '/data/store'"));
    assert_non_null(strstr(said, "$ROCKETMQ_HOME/bin/mqbroker -c FILE"));

    config = "storePathRootDir=/data/store\nreadOnlyCommitLogStorePaths=/a,/b\n";
    all = fleet(config, config, true);
    next_step(&all, &servers[0], said);
    assert_non_null(strstr(said, "unshare --commitlog '/data/store/commitlog,/a,/b' '/data/store'"));
}

static void a_master_gets_the_users_of_its_slave(void **state)
{
    const char *config = "storePathRootDir=/data/store\nauthenticationEnabled=true\n";
    struct fleet all = fleet(config, config, false);
    char said[6000];
    servers[0].changed = true;
    next_step(&all, &servers[1], said);
    servers[0].changed = false;
    assert_non_null(strstr(said, "scp -p '192.0.2.1:/data/store/config/access.*' '/data/store/config/'"));
    assert_null(strstr(next_step(&all, &servers[0], said), "scp"));
    looks[2].config = str_from(config); /* it has no slave */
    next_step(&all, &servers[2], said);
    looks[2].config = STR_LIT("a=b\n");
    assert_non_null(strstr(said, "crocket admin copyUser -n 'ns:9876' -f 192.0.2.2:1 -t 192.0.2.3:1"));
}

#define MEMBER(topic, filter) STR_LIT("{\"subscriptionSet\":[{\"topic\":\"" topic "\",\"subString\":\"" filter "\"}]}")

static void members_are_compared_by_what_they_select(void **state)
{
    struct arena a = {0};
    struct map group = {0};
    assert_true(subscriptions_add(&group, json_parse(&a, MEMBER("T", "a || b"), NULL)));
    assert_true(subscriptions_add(&group, json_parse(&a, MEMBER("T", "b||a"), NULL)));
    assert_true(subscriptions_add(&group, json_parse(&a, MEMBER("U", "*"), NULL)));
    assert_true(subscriptions_add(&group, json_parse(&a, MEMBER("U", ""), NULL)));
    assert_false(subscriptions_add(&group, json_parse(&a, MEMBER("T", "a"), NULL)));
    assert_false(subscriptions_add(&group, json_parse(&a, MEMBER("U", "a"), NULL)));
    map_free(&group, NULL);
    arena_free(&a);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(members_are_compared_by_what_they_select),
        cmocka_unit_test(defaults_are_not_worth_a_word),
        cmocka_unit_test(asynchronous_flush_is_told_with_its_risk),
        cmocka_unit_test(a_missing_part_stops_the_change),
        cmocka_unit_test(a_server_without_users_needs_open_to),
        cmocka_unit_test(a_setting_without_effect_is_told_once),
        cmocka_unit_test(java_does_not_know_our_own_keys),
        cmocka_unit_test(old_versions_stop_the_change),
        cmocka_unit_test(a_missing_server_stops_the_change),
        cmocka_unit_test(sends_need_a_master_and_enough_copies),
        cmocka_unit_test(a_drained_master_takes_no_messages),
        cmocka_unit_test(a_step_names_what_the_server_has),
        cmocka_unit_test(javas_broker_gets_its_own_queue_files),
        cmocka_unit_test(a_master_gets_the_users_of_its_slave),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
