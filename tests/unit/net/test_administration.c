/* Who may change a server while there are no users: no folder opens it to others. */
#include "net/trusted.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "os/fs.h"
#include "unit/store/tmpdir.h"

#include <pthread.h>

static bool a_stranger_may_change(const char *folder)
{
    const struct administration_conf conf = {.folder = folder};
    struct administration a = {0};
    struct net_address from;
    struct err err;
    assert_int_equal(net_address_parse(&from, STR_LIT("192.0.2.1:1"), &err), 0);
    if (administration_begin(&a, &conf, &err))
        fail_msg("%s", err.text);
    bool may = administration_check(&a, &from, &err) == 0;
    administration_end(&a);
    return may;
}

static void test_a_folder_without_files_is_new(void **state)
{
    struct tmpdir dir;
    char path[FS_PATH_SIZE];
    tmpdir_make(&dir);
    assert_false(a_stranger_may_change(dir.path)); /* it is there, as one that a package has made */
    snprintf(path, sizeof path, "%s/not/yet", dir.path);
    assert_false(a_stranger_may_change(path));
    assert_int_equal(fs_replace(fs_real(), strcat(path, "/file"), "x", 1), 0);
    assert_false(a_stranger_may_change(dir.path));
    tmpdir_remove(&dir);
}

static void test_a_folder_from_rocketmq_is_closed(void **state)
{
    struct tmpdir dir;
    char path[FS_PATH_SIZE];
    tmpdir_make(&dir);
    snprintf(path, sizeof path, "%s/kvConfig.json", dir.path);
    assert_int_equal(fs_replace(fs_real(), path, "{}", 2), 0);
    assert_false(a_stranger_may_change(dir.path));
    tmpdir_remove(&dir);
}

enum { SERVERS = 8, STARTS = 50 };

static pthread_barrier_t all_are_there;

static void *start_server(void *folder)
{
    const struct administration_conf conf = {.folder = folder};
    struct administration a = {0};
    struct err err;
    pthread_barrier_wait(&all_are_there);
    int r = administration_begin(&a, &conf, &err);
    administration_end(&a);
    return r ? folder : NULL;
}

/* As controllers that have one controllerStorePath. */
static void test_servers_with_one_folder_start_together(void **state)
{
    pthread_barrier_init(&all_are_there, NULL, SERVERS);
    for (int i = 0; i < STARTS; i++) {
        struct tmpdir dir;
        pthread_t servers[SERVERS];
        tmpdir_make(&dir);
        for (int k = 0; k < SERVERS; k++)
            assert_int_equal(pthread_create(&servers[k], NULL, start_server, dir.path), 0);
        for (int k = 0; k < SERVERS; k++) {
            void *failed;
            pthread_join(servers[k], &failed);
            assert_null(failed);
        }
        tmpdir_remove(&dir);
    }
    pthread_barrier_destroy(&all_are_there);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_folder_without_files_is_new),
        cmocka_unit_test(test_a_folder_from_rocketmq_is_closed),
        cmocka_unit_test(test_servers_with_one_folder_start_together),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
