/* How the options of a server become its configuration. */
#include "cli/server/conf/server_conf.h"
#include "os/fs.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

static struct args args;
static struct server_conf conf;
static struct err err;
static char file[] = "/tmp/crocket-conf-XXXXXX";

#define FILE_NAME "crocket-conf-" /* part of it */
#define BOTH      (SERVER_NAMESRV | SERVER_BROKER)

/* The options are the words of a line; a word FILE is the file's name, EMPTY an empty word. */
static int load(unsigned roles, bool all, const char *line)
{
    static char copy[512], empty[] = "";
    static char *argv[32];
    int argc = 1;
    strcpy(copy, line);
    argv[0] = copy;
    for (char *save, *word = strtok_r(copy, " ", &save); word; word = strtok_r(NULL, " ", &save))
        argv[argc++] = strcmp(word, "FILE") == 0 ? file : strcmp(word, "EMPTY") == 0 ? empty : word;
    assert_int_equal(args_parse(&args, server_options, server_option_count, argc, argv, &err), 0);
    return server_conf_load(&conf, &args, roles, all, &err);
}

static int teardown(void **state)
{
    server_conf_free(&conf);
    return 0;
}

static void write_file(const char *text)
{
    FILE *f = fopen(file, "w");
    assert_non_null(f);
    fputs(text, f);
    fclose(f);
}

static void expect_port(const char *line, int32_t port)
{
    assert_int_equal(load(SERVER_BROKER, false, line), 0);
    assert_int_equal(conf.broker.listenPort, port);
    server_conf_free(&conf);
}

/* What updateBrokerConfig saved without a configuration file overrides the options. */
static void changed_keys_of_a_broker_are_read_again(void **state)
{
    char dir[] = "/tmp/crocket-conf-XXXXXX", path[100], line[200];
    assert_non_null(mkdtemp(dir));
    snprintf(path, sizeof path, "%s/config", dir);
    assert_int_equal(fs_mkdirs(fs_real(), path), 0);
    snprintf(path, sizeof path, "%s/config/broker.properties", dir);
    static const char changes[] = "listenPort=12345\nregionId=far\n";
    assert_int_equal(fs_replace(fs_real(), path, changes, sizeof changes - 1), 0);
    snprintf(line, sizeof line, "--data %s --broker-port 11111", dir);
    expect_port(line, 12345);
    write_file("regionId=near\n");
    snprintf(line, sizeof line, "--data %s --broker-port 11111 -c FILE", dir);
    expect_port(line, 11111);
    /* Java's broker writes all its keys there, and never reads them. */
    static const char record[] = "listenPort=12345\nrocketmqHome=/opt/rocketmq\n";
    assert_int_equal(fs_replace(fs_real(), path, record, sizeof record - 1), 0);
    snprintf(line, sizeof line, "--data %s --broker-port 11111", dir);
    expect_port(line, 11111);
    assert_int_equal(fs_remove_tree(fs_real(), dir), 0);
}

/* An unmounted disk, or a forgotten configuration file: the queues would be removed. */
static void a_commit_log_that_is_gone_stops_the_start(void **state)
{
    char dir[] = "/tmp/crocket-conf-XXXXXX", path[100], line[200];
    assert_non_null(mkdtemp(dir));
    snprintf(path, sizeof path, "%s/consumequeue/T/0", dir);
    assert_int_equal(fs_mkdirs(fs_real(), path), 0);
    snprintf(line, sizeof line, "--data %s", dir);
    assert_int_equal(load(SERVER_BROKER, false, line), -1);
    assert_non_null(strstr(err.text, "/commitlog does not exist, but "));
    server_conf_free(&conf);
    snprintf(line, sizeof line, "--data %s --set storePathCommitLog=%s/a,%s/b", dir, dir, dir);
    assert_int_equal(load(SERVER_BROKER, false, line), -1);
    assert_non_null(strstr(err.text, "/a,"));
    server_conf_free(&conf);
    snprintf(path, sizeof path, "%s/b", dir);
    assert_int_equal(fs_mkdirs(fs_real(), path), 0);
    assert_int_equal(load(SERVER_BROKER, false, line), 0);
    assert_int_equal(fs_remove_tree(fs_real(), dir), 0);
}

static void all_in_one_keeps_to_the_loopback(void **state)
{
    assert_int_equal(load(BOTH, true, "--data /tmp/crocket-absent"), 0);
    assert_string_equal(conf.listen, "127.0.0.1");
    assert_string_equal(conf.broker.brokerIP1, "127.0.0.1");
    server_conf_namesrv_listens(&conf, 4711);
    assert_string_equal(conf.broker.namesrvAddr, "127.0.0.1:4711");
    assert_int_equal(conf.broker.listenPort, 10911);
    assert_int_equal(conf.store.haListenPort, 10912);
    assert_string_equal(conf.store.storePathRootDir, "/tmp/crocket-absent");
    assert_string_equal(conf.namesrv.kvConfigPath, "/tmp/crocket-absent/namesrv/kvConfig.json");
}

static void one_role_listens_everywhere(void **state)
{
    unsetenv("NAMESRV_ADDR");
    assert_int_equal(load(SERVER_BROKER, false, "--broker-port 20000"), 0);
    assert_string_equal(conf.listen, "0.0.0.0");
    assert_string_not_equal(conf.broker.brokerIP1, "0.0.0.0");
    assert_int_equal(conf.store.haListenPort, 20001);
    assert_true(conf.broker.namesrvAddr == NULL || conf.broker.namesrvAddr[0] == '\0');
    assert_int_equal(conf.store.storePathRootDir[0], '/'); /* the default folder, made absolute */
}

static void a_broker_takes_name_servers_from_the_environment_unless_told(void **state)
{
    setenv("NAMESRV_ADDR", "env:1", 1);
    assert_int_equal(load(SERVER_BROKER, false, "--data /tmp/crocket-absent"), 0);
    assert_string_equal(conf.broker.namesrvAddr, "env:1");
    server_conf_free(&conf);
    assert_int_equal(load(SERVER_BROKER, false, "-n told:1;told:2"), 0);
    server_conf_namesrv_listens(&conf, 4711);
    assert_string_equal(conf.broker.namesrvAddr, "told:1;told:2");
    unsetenv("NAMESRV_ADDR");
}

static void a_java_file_is_read_unchanged_and_options_win(void **state)
{
    write_file(
        "# a broker\nbrokerName = broker-b\nbrokerId=1\nlistenPort=12000\nstorePathRootDir=/srv/store\n"
        "sendMessageThreadPoolNums=16\nuseEpollNativeSelector=true\nflushDiskType=SYNC_FLUSH\nbindAddress=10.1.1.1\n"
        "defaultThreadPoolNums=3\n");
    assert_int_equal(load(BOTH, true, "-c FILE --set brokerId=2 --broker-port 13000"), 0);
    assert_string_equal(conf.broker.brokerName, "broker-b");
    assert_int_equal(conf.broker.brokerId, 0); /* a master's, whatever is set */
    assert_int_equal(conf.broker.listenPort, 13000);
    assert_int_equal(conf.namesrv.listenPort, 9876); /* a broker's file: its port is not the name server's */
    assert_string_equal(conf.data, "/srv/store");
    assert_int_equal(conf.store.flushDiskType, FLUSH_SYNC);
    assert_string_equal(conf.listen, "10.1.1.1");
    assert_string_equal(conf.broker.brokerIP1, "10.1.1.1");
    assert_int_equal(conf.unknown_keys, 0);
}

static void a_name_server_file_is_the_name_servers(void **state)
{
    write_file("listenPort=9999\norderMessageEnable=true\nkvConfigPath=/etc/kv.json\n");
    assert_int_equal(load(SERVER_NAMESRV, false, "-c FILE"), 0);
    assert_int_equal(conf.namesrv.listenPort, 9999);
    assert_true(conf.namesrv.orderMessageEnable);
    assert_string_equal(conf.namesrv.kvConfigPath, "/etc/kv.json");
    assert_string_equal(conf.namesrv.configStorePath, file); /* changes are saved there */
}

static void a_proxy_takes_the_file_of_rocketmqs(void **state)
{
    static const char *const good[] = {
        "{\"rocketMQClusterName\":\"a\",\"namesrvAddr\":\"told:1\",\"grpcServerPort\":9999,\"tlsTestModeEnable\":true}",
        "\xEF\xBB\xBF{\r\n  \"namesrvAddr\": \"told:1\",\r\n  \"grpcServerPort\": \"9999\",\r\n}\r\n",
    };
    static const struct {
        const char *text, *error;
    } bad[] = {
        {"{\"enableACL\": \"true\"}", "accounts of RocketMQ 4"},
        {"{\"grpcServerPort\": 70000}", "65535"},
        {"[]", "no JSON object"},
        {"{", FILE_NAME},
        {"", FILE_NAME},
    };
    for (size_t i = 0; i < sizeof good / sizeof good[0]; i++) {
        write_file(good[i]);
        if (load(SERVER_PROXY, false, "-pc FILE"))
            fail_msg("%s", err.text);
        assert_string_equal(conf.broker.namesrvAddr, "told:1");
        assert_int_equal(conf.broker.grpcServerPort, 9999);
        server_conf_free(&conf);
    }
    static const char *const guarded[] = {"{\"authenticationEnabled\": true}", "{\"AuthorizationEnabled\": \"TRUE\"}"};
    for (size_t i = 0; i < sizeof guarded / sizeof guarded[0]; i++) {
        write_file(guarded[i]);
        assert_int_equal(load(SERVER_PROXY, false, "-pc FILE"), 0);
        assert_true(conf.broker.authenticationEnabled);
        server_conf_free(&conf);
    }
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        write_file(bad[i].text);
        assert_int_equal(load(SERVER_PROXY, false, "-pc FILE"), -1);
        if (strstr(err.text, bad[i].error) == NULL)
            fail_msg("%s: %s", bad[i].text, err.text);
        server_conf_free(&conf);
    }
}

static void misspelt_keys_are_told(void **state)
{
    write_file("brokerNmae=x\n");
    assert_int_equal(freopen("/dev/null", "w", stderr) != NULL, 1);
    assert_int_equal(load(BOTH, true, "-c FILE"), 0);
    assert_int_equal(conf.unknown_keys, 1);
    server_conf_free(&conf);
    assert_int_equal(load(BOTH, true, "--set brokerNmae=x"), -1);
    assert_non_null(strstr(err.text, "did you mean brokerName?"));
}

static void ports_for_some_clients_can_be_left_out(void **state)
{
    assert_int_equal(load(BOTH, true, "--grpc-port -1 --console-port -1"), 0);
    assert_int_equal(conf.broker.grpcServerPort, -1);
    assert_int_equal(conf.console_port, -1);
    server_conf_free(&conf);
}

static void every_mistake_is_an_error_that_names_it(void **state)
{
    static const struct {
        const char *line, *text;
    } mistakes[] = {
        {"--set flushDiskType=MAYBE", "ASYNC_FLUSH"},
        {"--set brokerId", "key=value"},
        {"--broker-port 70000", "65535"},
        {"--grpc-port x", "grpc-port"},
        {"--roles broker,proxy", "without a proxy"},
        {"--roles cook", "unknown role"},
        {"--roles EMPTY", "unknown role"},
        {"--log-level loud", "debug"},
        {"-c /nonexistent/broker.conf", "/nonexistent/broker.conf"},
        {"--set brokerRole=SLAVE", "needs a brokerId"},
        {"--set enableControllerMode=true", "needs controllerAddr"},
        {"--set clusterTest=true", "clusterTest=true"},
        {"--data EMPTY", "empty name"},
        {"--data FILE", "is a file"},
        {"--broker-port 2", "two below"},
        {"--broker-port 4000 --namesrv-port 4000", "both use port 4000"},
        {"--broker-port 4002 --namesrv-port 4000", "both use port 4000"},
    };
    for (size_t i = 0; i < sizeof mistakes / sizeof mistakes[0]; i++) {
        assert_int_equal(load(BOTH, true, mistakes[i].line), -1);
        if (strstr(err.text, mistakes[i].text) == NULL)
            fail_msg("%s: %s", mistakes[i].line, err.text);
        server_conf_free(&conf);
    }
}

static void what_is_printed_can_be_read_again(void **state)
{
    struct buf out = {0};
    assert_int_equal(load(SERVER_BROKER, false,
                          "--set brokerClusterName=C7 --data /tmp/crocket-absent --set enableDLegerCommitLog=true "
                          "--set dLegerPeers=n0-127.0.0.1:40911 --set dLegerSelfId=n0"),
                     0);
    server_conf_print(&conf, &out);
    buf_add_byte(&out, 0);
    assert_non_null(strstr((char *)out.data, "brokerClusterName=C7\n"));
    write_file((char *)out.data);
    server_conf_free(&conf);
    assert_int_equal(load(SERVER_BROKER, false, "-c FILE"), 0);
    assert_string_equal(conf.broker.brokerClusterName, "C7");
    assert_string_equal(conf.data, "/tmp/crocket-absent");
    assert_int_equal(conf.unknown_keys, 0);
    buf_free(&out);
}

#define MEMBERS "n0-127.0.0.1:40911;n1-127.0.0.1:40912;n2-127.0.0.1:40913"
#define GROUP   "--set enableDLegerCommitLog=true --set dLegerGroup=RaftNode00 --set dLegerPeers=" MEMBERS

/* Each member is a broker of the group, and one of its controllers. */
static void a_dledger_group_chooses_its_master_itself(void **state)
{
    assert_int_equal(load(SERVER_BROKER, false, GROUP " --set dLegerSelfId=n1 --data /tmp/crocket-absent"), 0);
    assert_int_equal(conf.roles, SERVER_BROKER | SERVER_CONTROLLER);
    assert_string_equal(conf.broker.brokerName, "RaftNode00");
    assert_true(conf.broker.enableControllerMode);
    assert_string_equal(conf.broker.controllerAddr, "127.0.0.1:40911;127.0.0.1:40912;127.0.0.1:40913");
    assert_string_equal(conf.controller.controllerDLegerPeers, MEMBERS);
    assert_non_null(strstr(conf.broker.trustedAddresses, "127.0.0.1"));
    assert_string_equal(conf.controller.controllerDLegerSelfId, "n1");
    assert_true(conf.store.allAckInSyncStateSet);
    assert_int_equal(conf.store.minInSyncReplicas, 2);
    server_conf_free(&conf);
    /* Clients know the group by brokerName when there is one. */
    assert_int_equal(load(SERVER_BROKER, false, GROUP " --set dLegerSelfId=n0 --set brokerName=shop"), 0);
    assert_string_equal(conf.broker.brokerName, "shop");
}

/* Who has messages is the first master, and of equal ones the preferred. */
static void members_of_a_dledger_group_have_an_order(void **state)
{
    char dir[] = "/tmp/crocket-order-XXXXXX", path[100], line[600];
    static const struct {
        const char *self, *preferred;
        int32_t empty, used;
    } rows[] = {{"n0", "", 1, 0}, {"n0", "n1;n0", 4, 1}, {"n1", "n1;n0", 3, 0}, {"n2", "n1;n0", 5, 2}};
    assert_non_null(mkdtemp(dir));
    snprintf(path, sizeof path, "%s/commitlog/%020d", dir, 0);
    for (int used = 0; used < 2; used++) {
        for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
            snprintf(line, sizeof line, "%s --set dLegerSelfId=%s --set preferredLeaderId=%s --data %s", GROUP,
                     rows[i].self, rows[i].preferred, dir);
            assert_int_equal(load(SERVER_BROKER, false, line), 0);
            assert_int_equal(conf.broker.brokerElectionPriority, used ? rows[i].used : rows[i].empty);
            server_conf_free(&conf);
        }
        snprintf(line, sizeof line, "%s/commitlog", dir);
        assert_int_equal(fs_mkdirs(fs_real(), line), 0);
        assert_int_equal(fs_replace(fs_real(), path, "a message", 9), 0);
    }
    assert_int_equal(fs_remove_tree(fs_real(), dir), 0);
}

static void what_makes_no_dledger_group_is_refused(void **state)
{
    static const struct {
        const char *line, *text;
    } mistakes[] = {
        {"--set enableDLegerCommitLog=true", "needs dLegerPeers=n0-HOST:PORT"},
        {GROUP " --set dLegerSelfId=n3", "dLegerSelfId \"n3\""},
        {GROUP " --set dLegerSelfId=n0 --set controllerAddr=127.0.0.1:9878", "exclude each other"},
        {GROUP " --set dLegerSelfId=n0 --set enableControllerInNamesrv=true", "only one"},
        {GROUP " --set dLegerSelfId=n0 --peers 127.0.0.1:1,127.0.0.1:2,127.0.0.1:3", "choose one"},
    };
    for (size_t i = 0; i < sizeof mistakes / sizeof mistakes[0]; i++) {
        assert_int_equal(load(BOTH, true, mistakes[i].line), -1);
        if (strstr(err.text, mistakes[i].text) == NULL)
            fail_msg("%s: %s", mistakes[i].line, err.text);
        server_conf_free(&conf);
    }
}

int main(void)
{
    int fd = mkstemp(file);
    if (fd < 0)
        return 1;
    close(fd);
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(a_commit_log_that_is_gone_stops_the_start, teardown),
        cmocka_unit_test_teardown(changed_keys_of_a_broker_are_read_again, teardown),
        cmocka_unit_test_teardown(all_in_one_keeps_to_the_loopback, teardown),
        cmocka_unit_test_teardown(one_role_listens_everywhere, teardown),
        cmocka_unit_test_teardown(a_broker_takes_name_servers_from_the_environment_unless_told, teardown),
        cmocka_unit_test_teardown(a_java_file_is_read_unchanged_and_options_win, teardown),
        cmocka_unit_test_teardown(a_name_server_file_is_the_name_servers, teardown),
        cmocka_unit_test_teardown(ports_for_some_clients_can_be_left_out, teardown),
        cmocka_unit_test_teardown(every_mistake_is_an_error_that_names_it, teardown),
        cmocka_unit_test_teardown(what_is_printed_can_be_read_again, teardown),
        cmocka_unit_test_teardown(a_proxy_takes_the_file_of_rocketmqs, teardown),
        cmocka_unit_test_teardown(misspelt_keys_are_told, teardown),
        cmocka_unit_test_teardown(a_dledger_group_chooses_its_master_itself, teardown),
        cmocka_unit_test_teardown(members_of_a_dledger_group_have_an_order, teardown),
        cmocka_unit_test_teardown(what_makes_no_dledger_group_is_refused, teardown),
    };
    int rc = cmocka_run_group_tests(tests, NULL, NULL);
    unlink(file);
    return rc;
}
