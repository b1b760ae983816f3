/* Whom a broker without users takes changes of its configuration from, by what its folder `config` had at the start. */
#include "unit/broker/broker_settings.h"

#include "broker/access/access.h"
#include "os/fs.h"

static void put(const char *folder, const char *name, const char *text)
{
    char path[FS_PATH_SIZE];
    assert_int_equal(fs_path(path, "%s/%s", folder, name), 0);
    assert_int_equal(fs_replace(fs_real(), path, text, strlen(text)), 0);
}

static bool a_stranger_may_change(const char *folder)
{
    const struct access_conf conf = {.folder = folder};
    struct net_address from;
    struct refusal no;
    struct err err;
    struct access *a = access_new(&conf, &err);
    if (a == NULL || access_load(a, &err))
        fail_msg("%s", err.text);
    assert_int_equal(net_address_parse(&from, STR_LIT("192.0.2.1:1"), &err), 0);
    bool may = access_lets(access_guest(a), &from, MAY_UPDATE, RESOURCE_SERVER, STR_NULL, &no);
    access_free(a);
    return may;
}

static void test_a_killed_first_start_leaves_it_closed(void **state)
{
    /* in the order in which a start makes them */
    static const char *const left[] = {"access.key.tmp", "access.json.changes", "access.json.tmp", "broker.conf"};
    static const size_t count = sizeof left / sizeof left[0];
    for (size_t n = 0; n <= count; n++) {
        struct tmpdir dir;
        tmpdir_make(&dir);
        for (size_t i = 0; i < n; i++)
            put(dir.path, left[i], "");
        assert_false(a_stranger_may_change(dir.path));
        assert_false(a_stranger_may_change(dir.path));
        tmpdir_remove(&dir);
    }
}

/* A save that is killed between its two renames leaves access.json.bak alone. */
static void test_a_killed_change_of_users_leaves_it_closed(void **state)
{
    struct tmpdir dir;
    char path[FS_PATH_SIZE], bak[FS_PATH_SIZE];
    tmpdir_make(&dir);
    put(dir.path, "topics.json.tmp", "");
    assert_false(a_stranger_may_change(dir.path));
    put(dir.path, "topics.json", "{}");
    assert_int_equal(fs_path(path, "%s/access.json", dir.path) | fs_path(bak, "%s.bak", path), 0);
    assert_int_equal(fs_real()->rename(fs_real(), path, bak), 0);
    assert_false(a_stranger_may_change(dir.path));
    tmpdir_remove(&dir);
}

static void test_a_folder_from_rocketmq_is_closed(void **state)
{
    static const char *const left[] = {"topics.json", "topics.json.bak", "delayOffset.json"};
    for (size_t i = 0; i < sizeof left / sizeof left[0]; i++) {
        struct tmpdir dir;
        tmpdir_make(&dir);
        put(dir.path, left[i], "{}");
        assert_false(a_stranger_may_change(dir.path));
        assert_false(a_stranger_may_change(dir.path));
        tmpdir_remove(&dir);
    }
}

/* Earlier releases noted in the file that a folder from RocketMQ was open. */
static void test_a_folder_that_was_open_is_closed(void **state)
{
    struct tmpdir dir;
    tmpdir_make(&dir);
    assert_false(a_stranger_may_change(dir.path));
    put(dir.path, "access.json", "{\"openAsBefore\":true,\"userTable\":{}}");
    assert_false(a_stranger_may_change(dir.path));
    tmpdir_remove(&dir);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_killed_first_start_leaves_it_closed),
        cmocka_unit_test(test_a_killed_change_of_users_leaves_it_closed),
        cmocka_unit_test(test_a_folder_from_rocketmq_is_closed),
        cmocka_unit_test(test_a_folder_that_was_open_is_closed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
