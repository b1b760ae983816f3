/* --peers: who is who among the machines, and that nothing of one broker is shared with another. */
#include "base/need.h"
#include "cli/server/conf/cluster.h"
#include "cli/server/conf/server_conf_int.h"
#include "os/fs.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

/* All of these addresses are on this machine: the ports say which one a test means. */
#define PEERS "127.0.0.1:9301,127.0.0.2:9302,127.0.0.3:9303"

static char dir[64];
static struct server_conf conf;
static struct cluster *cluster;
static struct err err;

static int setup(void **state)
{
    snprintf(dir, sizeof dir, "/tmp/crocket-cluster-XXXXXX");
    return mkdtemp(dir) ? 0 : -1;
}

static int teardown(void **state)
{
    char line[96];
    cluster_free(cluster);
    cluster = NULL;
    server_conf_free(&conf);
    snprintf(line, sizeof line, "rm -rf %s", dir);
    return system(line);
}

/* The brokers of the machine with this name server port. setting: KEY=VALUE, the path of a file, or NULL. */
static int begin(const char *peers, const char *port, const char *setting)
{
    static struct args args;
    static char words[10][512];
    const char *line[] = {"server", "--data",         dir,  "--peers",
                          peers,    "--namesrv-port", port, setting && setting[0] == '/' ? "-c" : "--set",
                          setting};
    char *argv[10] = {0};
    int argc = setting ? 9 : 7;
    for (int i = 0; i < argc; i++) {
        snprintf(words[i], sizeof words[i], "%s", line[i]);
        argv[i] = words[i];
    }
    cluster_free(cluster);
    cluster = NULL;
    server_conf_free(&conf);
    if (args_parse(&args, server_options, server_option_count, argc, argv, &err) ||
        server_conf_load(&conf, &args, SERVER_NAMESRV | SERVER_BROKER, true, &err))
        return -1;
    if (cluster_number(&conf, &err) && err.code != MACHINE_MUST_WAIT) /* as in a new cluster, then */
        return -1;
    cluster = cluster_make(&conf, &err);
    return cluster ? 0 : -1;
}

static void write_file(const char *name, const char *text, size_t len)
{
    char path[512], folder[FS_PATH_SIZE];
    snprintf(path, sizeof path, "%s/%s", dir, name);
    assert_true(fs_parent(path, folder, sizeof folder));
    assert_int_equal(fs_mkdirs(fs_real(), folder), 0);
    assert_int_equal(fs_replace(fs_real(), path, text, len), 0);
}

/* ---- nothing is shared ---- */

static const char *value(const struct conf_table *t, const struct conf_key *k, const void *s)
{
    static char texts[2][2048];
    static int at;
    struct buf out = {0};
    conf_print_value(k, s, &out);
    at = !at;
    snprintf(texts[at], sizeof texts[at], "%.*s", STR_ARG(buf_str(&out)));
    buf_free(&out);
    return texts[at];
}

static bool is_place(const struct conf_key *k)
{
    static const char *const shared[] = {
        "accessKeyFile",            /* the accounts of all brokers */
        "httpPort",                 /* only one broker opens it */
        "tieredStoreFilePath",      /* has a folder for each broker */
        "storePathDLedgerCommitLog" /* not with --peers */
    };
    for (size_t i = 0; i < sizeof shared / sizeof shared[0]; i++)
        if (strcmp(k->name, shared[i]) == 0)
            return false;
    return k->when != CONF_NEVER && ((k->type == CONF_STR && (strstr(k->name, "Path") || strstr(k->name, "File"))) ||
                                     (k->type == CONF_I32 && strstr(k->name, "Port")));
}

static int check_places(const struct conf_table *t, bool of_store)
{
    int checked = 0;
    for (size_t i = 0; i < t->count; i++) {
        const struct conf_key *k = &t->keys[i];
        char setting[256];
        if (!is_place(k))
            continue;
        if (k->type == CONF_I32)
            snprintf(setting, sizeof setting, "%s=21000", k->name);
        else
            snprintf(setting, sizeof setting, "%s=%s%s", k->name, dir,
                     strcmp(k->name, "storePathRootDir") == 0 ? "" : "/own");
        if (begin(PEERS, "9301", setting))
            fail_msg("%s: %s", setting, err.text);
        for (size_t a = 0; a < cluster->count; a++)
            for (size_t b = 0; b < a; b++) {
                const struct cluster_broker *x = &cluster->brokers[a], *y = &cluster->brokers[b];
                if (strcmp(value(t, k, of_store ? (const void *)&x->store : &x->broker),
                           value(t, k, of_store ? (const void *)&y->store : &y->broker)) == 0)
                    fail_msg("two brokers share %s", k->name);
            }
        checked++;
    }
    return checked;
}

static void every_path_and_port_is_one_brokers(void **state)
{
    assert_true(check_places(&broker_conf_table, false) >= 6);
    assert_int_equal(begin(PEERS, "9301", "httpPort=21000"), 0);
    for (size_t i = 0; i < cluster->count; i++)
        assert_int_equal(cluster->brokers[i].broker.httpPort, cluster->brokers[i].is_home ? 21000 : -1);
    assert_true(check_places(&store_conf_table, true) >= 4);
}

static void what_the_configuration_says_counts(void **state)
{
    assert_int_equal(begin(PEERS, "9301", NULL), 0);
    assert_int_equal(cluster->brokers[1].store.minInSyncReplicas, 2);
    assert_int_equal(begin(PEERS, "9301", "minInSyncReplicas=1"), 0);
    assert_int_equal(cluster->brokers[1].store.minInSyncReplicas, 1);
    write_file("broker-b/config/broker.properties", "defaultQueryMaxNum=7\n", 21); /* by updateBrokerConfig */
    assert_int_equal(begin(PEERS, "9301", "defaultQueryMaxNum=5"), 0);
    assert_int_equal(cluster->brokers[0].store.defaultQueryMaxNum, 5);
    assert_int_equal(cluster->brokers[1].store.defaultQueryMaxNum, 7);
}

static void what_commands_changed_counts_after_a_restart(void **state)
{
    static const char changed[] = "enableTopicList=false\n", record[] = "enableTopicList=false\nconfigStorePath=/x\n";
    char path[FS_PATH_SIZE];
    write_file("namesrv/namesrv.properties", changed, sizeof changed - 1);
    write_file("controller/controller.properties", "masterReturnsAfter=7\n", 21);
    assert_int_equal(begin(PEERS, "9301", "enableTopicList=true"), 0);
    assert_false(conf.namesrv.enableTopicList);
    assert_int_equal(conf.controller.masterReturnsAfter, 7);
    assert_true(conf_is_protected(conf.namesrv.configBlackList, STR_LIT("listenPort"))); /* --peers says it */
    /* Of an older release. */
    write_file("namesrv/namesrv.properties", record, sizeof record - 1);
    assert_int_equal(begin(PEERS, "9301", "enableTopicList=true"), 0);
    assert_true(conf.namesrv.enableTopicList);
    saved_changes_begin(&conf);
    snprintf(path, sizeof path, "%s/namesrv/namesrv.properties", dir);
    assert_false(fs_exists(fs_real(), path));
}

/* It has configStorePath too, as a record of an older release does. */
static void the_configuration_file_stays_whatever_it_is_called(void **state)
{
    char file[96], link_name[96], text[160];
    snprintf(file, sizeof file, "%s/own.conf", dir);
    snprintf(link_name, sizeof link_name, "%s/link", dir);
    assert_int_equal(symlink(dir, link_name), 0);
    int n = snprintf(text, sizeof text, "configStorePath=%s/own.conf\n", link_name);
    write_file("own.conf", text, (size_t)n);
    assert_int_equal(begin(PEERS, "9301", file), 0);
    saved_changes_begin(&conf);
    assert_true(fs_exists(fs_real(), file));
}

/* With all defaults in a file, as "server -p" prints them, the cluster still keeps its copies. */
static void a_printed_file_does_not_lower_the_copies(void **state)
{
    char file[96];
    snprintf(file, sizeof file, "%s/printed.conf", dir);
    FILE *f = fopen(file, "w");
    assert_non_null(f);
    fputs("allAckInSyncStateSet=false\nminInSyncReplicas=1\n", f);
    fclose(f);
    assert_int_equal(begin(PEERS, "9301", file), 0);
    assert_true(cluster->brokers[1].store.allAckInSyncStateSet);
    assert_int_equal(cluster->brokers[1].store.minInSyncReplicas, 2);
}

static void two_servers_do_not_share_a_directory(void **state)
{
    assert_int_equal(begin(PEERS, "9301", NULL), 0);
    assert_null(cluster_make(&conf, &err));
    assert_non_null(strstr(err.text, "another server uses the data directory"));
}

/* As 14847ec left them: no broker can go on with what the others wrote. */
static void a_log_that_brokers_shared_is_refused(void **state)
{
    char log[1024], setting[128];
    memset(log, 1, sizeof log);
    snprintf(setting, sizeof setting, "storePathCommitLog=%s/log", dir);
    write_file("log/00000000000000000000", log, sizeof log);
    assert_int_equal(begin(PEERS, "9301", setting), 0); /* of a single server */
    assert_string_equal(cluster->brokers[0].store.storePathRootDir, dir);
    write_file("broker-b/checkpoint", log, sizeof log);
    assert_int_equal(begin(PEERS, "9301", setting), -1);
    assert_non_null(strstr(err.text, "broker-b has no folder of its own"));
    write_file("log/broker-b/00000000000000000000", "", 0);
    assert_int_equal(begin(PEERS, "9301", setting), 0);
}

/* ---- who is who ---- */

#define NUMBERED "n0-127.0.0.1:9303;n1-127.0.0.2:9304;n2-127.0.0.3:9305"

static void the_order_of_the_list_does_not_matter(void **state)
{
    static const char *const lists[] = {PEERS, "127.0.0.2:9302,127.0.0.1:9301,127.0.0.3:9303",
                                        "127.0.0.3:9303, 127.0.0.2:9302, 127.0.0.1:9301"};
    for (size_t i = 0; i < 3; i++) {
        assert_int_equal(begin(lists[i], "9302", NULL), 0);
        assert_string_equal(conf.controller.controllerDLegerSelfId, "n1");
        assert_string_equal(conf.controller.controllerDLegerPeers, NUMBERED);
        assert_true(cluster->brokers[1].is_home);
        teardown(state);
        setup(state);
    }
}

/* Before the file `members`, the place in the list was the number. */
static void a_machine_keeps_the_number_that_it_had(void **state)
{
    const char *list = "127.0.0.3:9303,127.0.0.1:9301,127.0.0.2:9302";
    write_file("controller/n2/log", "x", 1);
    assert_int_equal(begin(list, "9302", NULL), 0);
    assert_string_equal(conf.controller.controllerDLegerSelfId, "n2");
    assert_string_equal(conf.controller.controllerDLegerPeers, "n0-127.0.0.3:9305;n1-127.0.0.1:9303;n2-127.0.0.2:9304");
    assert_int_equal(begin(PEERS, "9302", NULL), 0);
    assert_string_equal(conf.controller.controllerDLegerSelfId, "n2");
}

/* As its controller leaves it. */
static void has_joined(const char *log, const char *members)
{
    write_file(log, "x", 1);
    write_file("controller/members", members, strlen(members));
}

static bool has_file(const char *name)
{
    char path[FS_PATH_SIZE];
    return fs_path(path, "%s/%s", dir, name) == 0 && fs_exists(fs_real(), path);
}

static void a_new_machine_waits_and_saves_nothing(void **state)
{
    write_file("controller/members", NUMBERED, strlen(NUMBERED)); /* a guess of 0.3.0 */
    write_file("controller/n1/log", "", 0);
    assert_int_equal(begin(PEERS, "9302", NULL), 0);
    assert_int_equal(cluster_number(&conf, &err), -1);
    assert_int_equal(err.code, MACHINE_MUST_WAIT);
    assert_non_null(strstr(err.text, "No response from 127.0.0.1:9303, 127.0.0.3:9305"));
}

/* As 0.3.0 left a former single server after a change of its address. */
static void of_two_logs_that_of_the_brokers_counts(void **state)
{
    static const char identity[] = "DefaultCluster#broker-a#1#77";
    char log[1024];
    memset(log, 1, sizeof log);
    write_file("commitlog/00000000000000000000", log, sizeof log);
    write_file("brokerIdentity", identity, sizeof identity - 1);
    has_joined("controller/n0/log", NUMBERED);
    write_file("controller/n0/clusterId", "77", 2);
    has_joined("controller/n2/log", NUMBERED);
    write_file("controller/n2/clusterId", "88", 2);
    assert_int_equal(begin(PEERS, "9303", NULL), 0);
    assert_string_equal(conf.controller.controllerDLegerSelfId, "n0");
    assert_true(has_file("controller/n0/log") && !has_file("controller/n2"));
}

static void a_single_store_stays_with_its_group(void **state)
{
    static const char identity[] = "DefaultCluster#broker-a#1#77";
    char log[1024];
    memset(log, 1, sizeof log);
    write_file("commitlog/00000000000000000000", log, sizeof log);
    has_joined("controller/n2/log", NUMBERED);
    assert_int_equal(begin(PEERS, "9303", NULL), 0);
    assert_string_equal(cluster->brokers[2].store.storePathRootDir, dir);
    write_file("brokerIdentity", identity, sizeof identity - 1);
    assert_int_equal(begin(PEERS, "9303", NULL), 0);
    assert_string_equal(cluster->brokers[0].store.storePathRootDir, dir);
    assert_string_not_equal(cluster->brokers[2].store.storePathRootDir, dir);
}

static void groups_without_a_home_are_still_read(void **state)
{
    const char *five = PEERS ",127.0.0.4:9306,127.0.0.5:9307", *left = "127.0.0.5:9307,127.0.0.3:9303,127.0.0.1:9301";
    char log[1024];
    memset(log, 1, sizeof log);
    assert_int_equal(begin(five, "9303", NULL), 0);
    assert_int_equal(cluster->count, 5);
    has_joined("controller/n2/log", conf.controller.controllerDLegerPeers);
    write_file("broker-b/commitlog/00000000000000000000", log, sizeof log);
    assert_int_equal(begin(left, "9303", NULL), 0);
    assert_string_equal(conf.controller.controllerDLegerPeers, "n0-127.0.0.1:9303;n2-127.0.0.3:9305;n4-127.0.0.5:9309");
    assert_int_equal(cluster->count, 4);
    for (size_t i = 0; i < cluster->count; i++) {
        bool is_b = strcmp(cluster->brokers[i].broker.brokerName, "broker-b") == 0;
        assert_int_equal(cluster->brokers[i].is_leftover, is_b);
        assert_int_equal(cluster->brokers[i].broker.brokerPermission, is_b ? 4 : 6);
    }
    write_file("disk2/broker-d/00000000000000000000", log, sizeof log);
    char setting[128];
    snprintf(setting, sizeof setting, "storePathCommitLog=%s/disk2", dir);
    assert_int_equal(begin(left, "9303", setting), 0);
    assert_string_equal(cluster->brokers[2].broker.brokerName, "broker-d");
    assert_true(cluster->brokers[2].is_leftover);
    /* A new machine takes the number of the one that it replaces. */
    has_joined("controller/n2/log", conf.controller.controllerDLegerPeers);
    assert_int_equal(begin("127.0.0.5:9307,127.0.0.3:9303,127.0.0.9:9301", "9303", NULL), 0);
    assert_string_equal(conf.controller.controllerDLegerPeers, "n0-127.0.0.9:9303;n2-127.0.0.3:9305;n4-127.0.0.5:9309");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(every_path_and_port_is_one_brokers, setup, teardown),
        cmocka_unit_test_setup_teardown(what_the_configuration_says_counts, setup, teardown),
        cmocka_unit_test_setup_teardown(what_commands_changed_counts_after_a_restart, setup, teardown),
        cmocka_unit_test_setup_teardown(the_configuration_file_stays_whatever_it_is_called, setup, teardown),
        cmocka_unit_test_setup_teardown(a_printed_file_does_not_lower_the_copies, setup, teardown),
        cmocka_unit_test_setup_teardown(two_servers_do_not_share_a_directory, setup, teardown),
        cmocka_unit_test_setup_teardown(a_log_that_brokers_shared_is_refused, setup, teardown),
        cmocka_unit_test_setup_teardown(the_order_of_the_list_does_not_matter, setup, teardown),
        cmocka_unit_test_setup_teardown(a_machine_keeps_the_number_that_it_had, setup, teardown),
        cmocka_unit_test_setup_teardown(a_new_machine_waits_and_saves_nothing, setup, teardown),
        cmocka_unit_test_setup_teardown(of_two_logs_that_of_the_brokers_counts, setup, teardown),
        cmocka_unit_test_setup_teardown(a_single_store_stays_with_its_group, setup, teardown),
        cmocka_unit_test_setup_teardown(groups_without_a_home_are_still_read, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
