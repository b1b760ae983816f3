/* Accounts of RocketMQ 4: files as people have them, and what their users may do then. */
#include "unit/broker/broker_fixture.h"

#include "broker/access/access_int.h"
#include "broker/access/users.h"
#include "broker/offset/queue_offset.h"
#include <sys/stat.h>
#include <unistd.h>

static const struct caller own;
static struct refusal no;
static char home[300], conf[330];

static void write_file(const char *name, const char *text)
{
    char path[400];
    snprintf(path, sizeof path, "%s/%s", conf, name);
    assert_int_equal(fs_replace(fs_real(), path, text, strlen(text)), 0);
}

static int setup(void **state)
{
    char path[400];
    snprintf(home, sizeof home, "/tmp/crocket-acl-XXXXXX");
    assert_non_null(mkdtemp(home));
    snprintf(conf, sizeof conf, "%s/conf", home);
    snprintf(path, sizeof path, "%s/acl/more", conf);
    assert_int_equal(fs_mkdirs(fs_real(), path), 0);
    return 0;
}

static int teardown(void **state)
{
    return fs_remove_tree(fs_real(), home);
}

static const char shop[] = "\xEF\xBB\xBF# as shipped, with a byte order mark\r\n"
                           "globalWhiteRemoteAddresses:\r\n"
                           "  - 10.10.103.*\r\n"
                           "accounts:\r\n"
                           "  - accessKey: RocketMQ\r\n"
                           "    secretKey: 12345678\r\n"
                           "    whiteRemoteAddress:\r\n"
                           "    admin: false\r\n"
                           "    defaultTopicPerm: DENY\r\n"
                           "    defaultGroupPerm: SUB\r\n"
                           "    topicPerms:\r\n"
                           "      - topicA=DENY\r\n"
                           "      - topicB=PUB|SUB\r\n"
                           "      - topicC=SUB\r\n"
                           "    groupPerms:\r\n"
                           "      - groupA=DENY\r\n"
                           "      - groupC=SUB\r\n"
                           "  - accessKey: rocketmq2\r\n"
                           "    secretKey: \"12345678\"\r\n"
                           "    whiteRemoteAddress: 192.168.1.{4,5},192.168.2.7-8\r\n"
                           "    admin: true\r\n";

static const struct access_user *user(struct fixture *f, const char *name)
{
    const struct access_user *u = map_get(&f->b->access->users, str_from(name));
    if (u == NULL)
        fail_msg("there is no user %s", name);
    return u;
}

static bool may(struct fixture *f, const char *name, unsigned permission, enum resource type, const char *what)
{
    struct net_address from;
    assert_int_equal(net_address_parse(&from, STR_LIT("192.0.2.1:1"), NULL), 0);
    return access_may(user(f, name), &from, permission, type, str_from(what), &no);
}

static void check_rights(struct fixture *f)
{
    struct net_address from;
    assert_int_equal(net_address_parse(&from, STR_LIT("192.0.2.1:1"), NULL), 0);
    const struct caller c = {.peer = &from, .user = user(f, "RocketMQ")};
    assert_true(queue_may_ask(&c, STR_LIT("topicA"), true, &no)); /* where a queue ends everybody may ask */
    static const struct {
        unsigned permission;
        enum resource type;
        const char *name;
        bool allowed;
    } rows[] = {
        {MAY_PUB, RESOURCE_TOPIC, "topicA", false},
        {MAY_SUB, RESOURCE_TOPIC, "topicA", false},
        {MAY_PUB, RESOURCE_TOPIC, "topicB", true},
        {MAY_SUB, RESOURCE_TOPIC, "topicB", true},
        {MAY_PUB, RESOURCE_TOPIC, "topicC", false},
        {MAY_SUB, RESOURCE_TOPIC, "topicC", true},
        {MAY_PUB, RESOURCE_TOPIC, "another", false},
        {MAY_GET, RESOURCE_TOPIC, "another", true},
        {MAY_SUB, RESOURCE_GROUP, "groupA", false},
        {MAY_SUB, RESOURCE_GROUP, "another", true},
        {MAY_CREATE, RESOURCE_TOPIC, "new", false},
        {MAY_PUB, RESOURCE_TOPIC, "RMQ_SYS_TRACE_TOPIC", true},
        {MAY_UPDATE, RESOURCE_SERVER, NULL, false},
        /* One of several is enough, even where the account's line leaves out the other. */
        {MAY_PUB | MAY_SUB, RESOURCE_TOPIC, "topicC", true},
        {MAY_PUB | MAY_SUB, RESOURCE_TOPIC, "topicA", false},
        {MAY_PUB, RESOURCE_TOPIC, "%RETRY%groupC", true},
        {MAY_PUB, RESOURCE_TOPIC, "%RETRY%groupA", false},
        {MAY_SUB | MAY_GET, RESOURCE_TOPIC, "topicA", false},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        if (may(f, "RocketMQ", rows[i].permission, rows[i].type, rows[i].name) != rows[i].allowed)
            fail_msg("row %zu, %s", i, rows[i].name ? rows[i].name : "the server");
    assert_true(may(f, "rocketmq2", MAY_UPDATE, RESOURCE_SERVER, NULL));
}

/* Without a signature: by his address alone. */
static bool comes_in(struct fixture *f, const char *address, const char *name)
{
    struct net_address from;
    assert_int_equal(net_address_parse(&from, str_from(address), NULL), 0);
    const struct access_proof proof = {.code = 10, .from = &from, .name = str_from(name), .signature = STR_LIT("x")};
    const struct access_user *u = access_login(f->b->access, &proof, &no);
    access_release(u);
    return u != NULL;
}

static void check_addresses(struct fixture *f)
{
    assert_true(comes_in(f, "10.10.103.200:1", NULL));
    assert_false(comes_in(f, "10.10.104.200:1", NULL));
    assert_true(comes_in(f, "192.168.1.5:1", "rocketmq2"));
    assert_true(comes_in(f, "192.168.2.8:1", "rocketmq2"));
    assert_false(comes_in(f, "192.168.1.6:1", "rocketmq2"));
    assert_false(comes_in(f, "192.168.1.5:1", "RocketMQ"));
    assert_false(comes_in(f, "192.168.1.5:1", NULL));
}

static void test_accounts_are_users(void **state)
{
    struct fixture f;
    write_file("plain_acl.yml", shop);
    fixture_start(&f, (const char *const[]){"aclEnable", "true", "rocketmqHome", home, NULL});
    check_rights(&f);
    check_addresses(&f);
    assert_false(access_delete_user(f.b->access, &own, STR_LIT("RocketMQ"), &no));
    assert_non_null(strstr(no.text, "delete it there"));
    /* A file more, and a mistake in it that keeps what was read before. */
    write_file("acl/more/third.yaml", "accounts:\n- {accessKey: third, secretKey: s, defaultTopicPerm: PUB}\n");
    access_refresh(f.b->access);
    assert_true(may(&f, "third", MAY_PUB, RESOURCE_TOPIC, "x"));
    write_file("acl/more/third.yaml", "accounts:\n- {accessKey: third, secretKey: s, defaultTopicPerm: MAYBE}\n");
    access_refresh(f.b->access);
    assert_true(may(&f, "third", MAY_PUB, RESOURCE_TOPIC, "x"));
    fixture_stop(&f);
}

/* The brokers of --peers have one configuration file, and each saves its changes in another one. */
static void test_accounts_lie_beside_the_common_file(void **state)
{
    struct fixture f;
    struct err err = {0};
    char common[400];
    write_file("plain_acl.yml", shop);
    snprintf(common, sizeof common, "%s/broker.conf", conf);
    fixture_start(&f, NULL);
    fixture_end(&f);
    f.conf.aclEnable = true;
    const struct broker_options o = {
        .conf = &f.conf, .store_conf = &f.store_conf, .config_path = f.config_file, .accounts_beside = common};
    assert_int_equal(net_pool_init(&f.pool, 1, &err), 0);
    if (broker_create(&f.b, &o, &f.pool, &err))
        fail_msg("%s", err.text);
    assert_true(may(&f, "RocketMQ", MAY_PUB, RESOURCE_TOPIC, "topicB"));
    broker_free(f.b);
    net_pool_free(&f.pool);
    broker_settings_remove(&f.dir, &f.conf, &f.store_conf);
}

static void test_accounts_become_users(void **state)
{
    struct fixture f;
    write_file("plain_acl.yml", shop);
    const char *const settings[] = {"migrateAuthFromV1Enabled",
                                    "true",
                                    "authenticationEnabled",
                                    "true",
                                    "authorizationEnabled",
                                    "true",
                                    "rocketmqHome",
                                    home,
                                    NULL};
    fixture_start(&f, settings);
    check_rights(&f);
    check_addresses(&f);
    fixture_end(&f);
    assert_int_equal(fs_remove_tree(fs_real(), conf), 0);
    free(f.conf.migrateAuthFromV1Enabled);
    f.conf.migrateAuthFromV1Enabled = NULL;
    fixture_run(&f);
    check_rights(&f);
    check_addresses(&f);
    fixture_stop(&f);
}

/* What is left of the shipped file once "mqadmin updateAclConfig" has changed it. */
static void test_a_file_that_java_has_changed(void **state)
{
    struct fixture f;
    write_file("plain_acl.yml", "accounts:\n"
                                "- accessKey: RocketMQ\n"
                                "  secretKey: 12345678\n"
                                "  whiteRemoteAddress: null\n"
                                "  admin: false\n"
                                "  defaultTopicPerm: null\n"
                                "  defaultGroupPerm: SUB\n"
                                "  topicPerms: [topicB=PUB|SUB]\n"
                                "  groupPerms: null\n"
                                "- {accessKey: 'null', secretKey: 'null', whiteRemoteAddress: ~}\n"
                                "globalWhiteRemoteAddresses: null\n"
                                "dataVersion:\n"
                                "- {counter: 1, timestamp: 1700000000000}\n");
    fixture_start(&f, (const char *const[]){"aclEnable", "true", "rocketmqHome", home, NULL});
    assert_true(may(&f, "RocketMQ", MAY_PUB, RESOURCE_TOPIC, "topicB"));
    assert_false(may(&f, "RocketMQ", MAY_PUB, RESOURCE_TOPIC, "another"));
    assert_true(may(&f, "RocketMQ", MAY_SUB, RESOURCE_GROUP, "another"));
    assert_false(comes_in(&f, "192.168.1.5:1", "RocketMQ"));
    assert_false(may(&f, "null", MAY_PUB, RESOURCE_TOPIC, "topicB"));
    fixture_stop(&f);
}

static void test_files_as_editors_save_them(void **state)
{
    static const char *const texts[] = {
        "\xEF\xBB\xBF# f\xC3\xBCr alle\naccounts:\n- {accessKey: a, secretKey: b}\n",
        "accounts:\r\n- accessKey: a \r\n  secretKey: 'b'\t\r\n",
        "accounts:\n- accessKey: a\n  secretKey: old\n  secretKey: b\n", /* the last one counts */
    };
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        struct arena a = {0};
        struct plain_acl acl;
        struct err err;
        write_file("plain_acl.yml", texts[i]);
        if (plain_acl_read(&a, conf, &acl, &err))
            fail_msg("file %zu: %s", i, err.text);
        assert_int_equal(acl.count, 1);
        assert_true(str_eqz(acl.accounts[0].user.username, "a"));
        assert_true(str_eqz(acl.accounts[0].user.password, "b"));
        arena_free(&a);
    }
}

static void test_a_code_page_is_named(void **state)
{
    struct arena a = {0};
    struct plain_acl acl;
    struct err err;
    write_file("plain_acl.yml", "# f\xFCr alle\naccounts:\n- {accessKey: a, secretKey: b}\n");
    assert_int_equal(plain_acl_read(&a, conf, &acl, &err), -1);
    assert_non_null(strstr(err.text, "plain_acl.yml is no UTF-8 text"));
    arena_free(&a);
}

static void test_a_file_may_become_readable(void **state)
{
    char path[400];
    bool root = geteuid() == 0;
    write_file("plain_acl.yml", shop);
    snprintf(path, sizeof path, "%s/plain_acl.yml", conf);
    assert_int_equal(chmod(path, 0), 0);
    assert_int_equal(chmod(home, 0755), 0);
    assert_int_equal(root ? seteuid(1234) : 0, 0);
    uint64_t before = plain_acl_state(conf);
    assert_int_equal(root ? seteuid(0) : 0, 0);
    assert_int_equal(chmod(path, 0644), 0);
    assert_int_equal(root ? seteuid(1234) : 0, 0);
    uint64_t after = plain_acl_state(conf);
    assert_int_equal(root ? seteuid(0) : 0, 0);
    assert_true(before != after);
}

static void test_mistakes_name_file_and_line(void **state)
{
    static const struct {
        const char *text, *why;
    } rows[] = {
        {"accounts:\n- accessKey: a\n", "plain_acl.yml, line 2: an account needs accessKey and secretKey"},
        {"accounts:\n- {accessKey: a, secretKey: b,\n   topicPerms: [x]}\n",
         "line 3: this is not NAME=PERMISSION: 'x'"},
        {"accounts:\n- {accessKey: a, secretKey: b, topicPerms: [x=ALL]}\n", "not 'ALL'"},
        {"accounts:\n\t- accessKey: a\n", "line 2: there is a tab"},
        {"globalWhiteRemoteAddresses: [10.0.0]\n", "line 1: not an address for a white list: '10.0.0'"},
        {"globalWhiteRemoteAddresses: [10.*.0.1]\n", "not an address"},
        {"globalWhiteRemoteAddresses: [10.0.0.300]\n", "not an address"},
    };
    struct arena a = {0};
    struct plain_acl acl;
    struct err err;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        write_file("plain_acl.yml", rows[i].text);
        assert_int_equal(plain_acl_read(&a, conf, &acl, &err), -1);
        if (strstr(err.text, rows[i].why) == NULL)
            fail_msg("%s lacks %s", err.text, rows[i].why);
    }
    arena_free(&a);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_accounts_are_users, setup, teardown),
        cmocka_unit_test_setup_teardown(test_accounts_lie_beside_the_common_file, setup, teardown),
        cmocka_unit_test_setup_teardown(test_accounts_become_users, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_file_that_java_has_changed, setup, teardown),
        cmocka_unit_test_setup_teardown(test_files_as_editors_save_them, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_code_page_is_named, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_file_may_become_readable, setup, teardown),
        cmocka_unit_test_setup_teardown(test_mistakes_name_file_and_line, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
