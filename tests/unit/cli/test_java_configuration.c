/*
 * The configurations that people write for Java's broker have the same effect here, or are refused with the reason.
 * tests/harness/data/java-configuration holds them and what Java's broker makes of each.
 */
#include "base/conf/properties.h"
#include "cli/server/conf/server_conf.h"
#include "os/fs.h"
#include "sources.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

static struct server_conf conf;
static struct err err;
static struct arena arena;

/* Adds the text of a file there. */
static void add_file(struct buf *out, const char *name, const char *kind)
{
    char path[512], *text;
    size_t len;
    snprintf(path, sizeof path, "tests/harness/data/java-configuration/%s%s", name, kind);
    if (fs_load(fs_real(), source_file(path), 1 << 20, &text, &len))
        fail_msg("cannot read %s", path);
    buf_add(out, text, len);
    free(text);
}

static struct properties parse(struct buf *text)
{
    struct properties p;
    assert_int_equal(properties_parse(&arena, buf_str(text), &p, &err), 0);
    buf_free(text);
    return p;
}

static int load(const char *name, unsigned role)
{
    char path[] = "/tmp/crocket-java-XXXXXX";
    struct buf text = {0};
    struct args args;
    int fd = mkstemp(path);
    char *argv[] = {(char[]){"broker"}, (char[]){"-c"}, path};
    assert_true(fd >= 0);
    add_file(&text, "frame", "");
    add_file(&text, name, ".properties");
    assert_int_equal(write(fd, text.data, text.len), text.len);
    close(fd);
    buf_free(&text);
    assert_int_equal(args_parse(&args, server_options, server_option_count, 3, argv, &err), 0);
    int rc = server_conf_load(&conf, &args, role, false, &err);
    unlink(path);
    return rc;
}

/* By default only the request and 256 KiB limit a pull here. None of the files sets these keys. */
static bool is_limit_of_pulls(struct str key)
{
    return str_starts(key, STR_LIT("maxTransferCountOnMessage")) || str_eqz(key, "maxTransferBytesOnMessageInDisk");
}

/* By default no transaction is given up here. None of the files sets this key. */
static bool is_limit_of_checks(struct str key)
{
    return str_eqz(key, "transactionCheckMax");
}

/* By default the checksum covers the whole message here. None of the files sets this key. */
static bool is_checksum(struct str key)
{
    return str_eqz(key, "enabledAppendPropCRC");
}

/* Each key that Java's server shows has the same value; other_here: those that differ, and why. */
static void compare(const char *name, const struct properties *java, const char *const (*other_here)[2])
{
    struct buf text = {0};
    server_conf_print(&conf, &text);
    const struct properties here = parse(&text);
    for (size_t i = 0; i < java->count; i++) {
        struct str key = java->items[i].key, value = properties_get(&here, key);
        const char *const(*other)[2] = other_here;
        while ((*other)[0] && !str_eqz(key, (*other)[0]))
            other++;
        if ((*other)[0] == NULL && !is_limit_of_pulls(key) && !is_limit_of_checks(key) && !is_checksum(key) &&
            !str_eq(value, properties_get(java, key)))
            fail_msg("%s: %.*s is \"%.*s\" here and \"%.*s\" in Java", name, STR_ARG(key), STR_ARG(value),
                     STR_ARG(properties_get(java, key)));
    }
}

static const char *const broker_differs[][2] = {
    {"flushDiskType", "an acknowledged message is on the disk"},
    {"rocketmqHome", "nothing is installed there"},
    {"timerMaxDelaySec", "40 days, as the clouds allow"},
    {"maxLiteSubscriptionCount", "very many sessions have more; here the limit follows the memory"},
    {"enableRetryTopicV2", "groups must not share a retry topic"},
    {"haTransferBatchSize", "larger pieces of the log need fewer system calls"},
    {NULL, NULL},
};
static const char *const controlled_differs[][2] = {
    {"flushDiskType", "an acknowledged message is on the disk"},
    {"allAckInSyncStateSet", "a failover keeps every acknowledged message"},
    {"rocketmqHome", "nothing is installed there"},
    {"timerMaxDelaySec", "40 days, as the clouds allow"},
    {"maxLiteSubscriptionCount", "very many sessions have more; here the limit follows the memory"},
    {"enableRetryTopicV2", "groups must not share a retry topic"},
    {"haTransferBatchSize", "larger pieces of the log need fewer system calls"},
    {"brokerRole", "Java's broker had been made master when it was asked"},
    {NULL, NULL},
};

static const char *const comments_differs[][2] = {
    {"rocketmqHome", "nothing is installed there"},
    {"timerMaxDelaySec", "40 days, as the clouds allow"},
    {"maxLiteSubscriptionCount", "very many sessions have more; here the limit follows the memory"},
    {"enableRetryTopicV2", "groups must not share a retry topic"},
    {"haTransferBatchSize", "larger pieces of the log need fewer system calls"},
    {"fileReservedTime", "a comment may follow the value"},
    {"flushDiskType", "likewise"},
    {"autoCreateTopicEnable", "likewise"},
    {NULL, NULL},
};

static const char *const dledger_differs[][2] = {
    {"flushDiskType", "an acknowledged message is on the disk"},
    {"rocketmqHome", "nothing is installed there"},
    {"timerMaxDelaySec", "40 days, as the clouds allow"},
    {"maxLiteSubscriptionCount", "very many sessions have more; here the limit follows the memory"},
    {"enableRetryTopicV2", "groups must not share a retry topic"},
    {"haTransferBatchSize", "larger pieces of the log need fewer system calls"},
    {"brokerId", "Java shows -1; either gives clients 0 for the master"},
    {"enableControllerMode", "the members have controllers of their own"},
    {"controllerAddr", "likewise"},
    {"configBlackList", "that of the member's controller is printed behind the broker's"},
    {"brokerElectionPriority", "a member that has messages becomes the first master"},
    {"brokerHeartbeatInterval", "a dead master is replaced sooner"},
    {"controllerHeartBeatTimeoutMills", "likewise"},
    {"haSendHeartbeatInterval", "likewise"},
    {"haHousekeepingInterval", "likewise"},
    {"haMaxTimeSlaveNotCatchup", "likewise"},
    {"allAckInSyncStateSet", "what is acknowledged is on most members, as in Java"},
    {"minInSyncReplicas", "likewise"},
    {NULL, NULL},
};

static void brokers_have_the_configuration_of_java(void **state)
{
    static const struct {
        const char *name, *refused;
    } files[] = {
        {"defaults", NULL},    {"container", NULL},   {"two-masters", NULL},       {"async-master", NULL},
        {"async-slave", NULL}, {"sync-master", NULL}, {"sync-master-alone", NULL}, {"dledger", NULL},
        {"controller", NULL},  {"ratios", NULL},      {"comments", NULL},          {"filters", NULL},
        {"guarded", NULL},
    };
    for (size_t i = 0; i < sizeof files / sizeof files[0]; i++) {
        const char *name = files[i].name;
        struct buf text = {0};
        int rc = load(name, SERVER_BROKER);
        if (files[i].refused ? rc == 0 || strstr(err.text, files[i].refused) != err.text : rc != 0)
            fail_msg("%s: %s", name, rc ? err.text : "not refused");
        if (rc == 0) {
            add_file(&text, "defaults", ".expected");
            add_file(&text, name, ".expected"); /* what differs from them */
            const struct properties java = parse(&text);
            compare(name, &java,
                    conf.broker.enableDLegerCommitLog  ? dledger_differs
                    : conf.broker.enableControllerMode ? controlled_differs
                    : strcmp(name, "comments") == 0    ? comments_differs
                                                       : broker_differs);
        }
        server_conf_free(&conf);
    }
}

static void a_name_server_shows_what_java_s_does(void **state)
{
    static const char *const differs[][2] = {
        {"rocketmqHome", "nothing is installed there"},
        {NULL, NULL},
    };
    struct buf text = {0};
    add_file(&text, "namesrv", ".expected");
    const struct properties java = parse(&text);
    assert_true(java.count > 30);
    struct args args;
    char *argv[] = {(char[]){"namesrv"},
                    (char[]){"--set"},
                    (char[]){"listenPort=44300"},
                    (char[]){"--set"},
                    (char[]){"kvConfigPath=/tmp/crocket-java/kvConfig.json"},
                    (char[]){"--set"},
                    (char[]){"configStorePath=/tmp/crocket-java/namesrv.conf"}};
    assert_int_equal(args_parse(&args, server_options, server_option_count, 7, argv, &err), 0);
    if (server_conf_load(&conf, &args, SERVER_NAMESRV, false, &err))
        fail_msg("%s", err.text);
    compare("namesrv", &java, differs);
    server_conf_free(&conf);
}

int main(void)
{
    setenv("NAMESRV_ADDR", "127.0.0.1:44300;127.0.0.1:44301", 1);
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(brokers_have_the_configuration_of_java),
        cmocka_unit_test(a_name_server_shows_what_java_s_does),
    };
    int rc = cmocka_run_group_tests(tests, NULL, NULL);
    arena_free(&arena);
    return rc;
}
