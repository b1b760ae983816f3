/* Which servers are let in, and get RocketMQ's signature, although they do not sign with a nonce. */
#include "net/legacy_servers.h"

#include "os/fs.h"
#include "unit/moving_clock.h"
#include "unit/store/tmpdir.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static struct tmpdir dir;
static char file[FS_PATH_SIZE];
static struct net_address member, other;
static struct err err;

static int setup(void **state)
{
    tmpdir_make(&dir);
    return fs_path(file, "%s/config/legacy-servers", dir.path) ||
           net_address_parse(&member, STR_LIT("192.0.2.7:1"), &err) ||
           net_address_parse(&other, STR_LIT("192.0.2.8:1"), &err);
}

static int teardown(void **state)
{
    legacy_servers_end();
    tmpdir_remove(&dir);
    return 0;
}

static void restart(const char *listed, bool has_run)
{
    legacy_servers_end();
    assert_int_equal(legacy_servers_begin(listed, &err), 0);
    assert_int_equal(legacy_servers_add_store(file, has_run, &err), 0);
}

static bool counts(const struct net_address *a)
{
    bool let = legacy_servers_let(a, true) || legacy_servers_has_signed(a);
    assert_int_equal(legacy_servers_get_signature(a), let);
    return let;
}

static void a_new_store_stays_strict(void **state)
{
    restart(NULL, false);
    assert_false(counts(&member));
    restart(NULL, true);
    assert_false(counts(&member));
}

static void a_member_counts_until_it_has_signed_with_a_nonce(void **state)
{
    char hosts[LEGACY_SERVERS_TEXT];
    restart(NULL, true);
    assert_false(legacy_servers_let(&member, false));
    assert_false(legacy_servers_unlisted(hosts));
    assert_true(counts(&member));
    assert_true(legacy_servers_unlisted(hosts));
    assert_string_equal(hosts, "192.0.2.7");
    legacy_servers_note_nonce(&member);
    assert_true(legacy_servers_get_signature(&member)); /* its host may have several servers */
    legacy_servers_note_port(&member);
    assert_false(counts(&member));
    restart(NULL, true);
    assert_false(counts(&member));
    assert_true(counts(&other));
}

static void a_member_that_went_back_counts_while_it_signs(void **state)
{
    restart(NULL, true);
    legacy_servers_note_nonce(&member);
    legacy_servers_note_port(&member);
    legacy_servers_note_signature(&member);
    assert_true(counts(&member));
    clock_forward(13000);
    assert_false(counts(&member));
}

static void the_list_replaces_all_other_reasons(void **state)
{
    char hosts[LEGACY_SERVERS_TEXT];
    restart("192.0.2.7", true);
    legacy_servers_add_open();
    legacy_servers_note_nonce(&member);
    legacy_servers_note_signature(&other);
    assert_true(counts(&member));
    assert_false(counts(&other));
    assert_false(legacy_servers_unlisted(hosts));
    restart("none", true);
    assert_false(counts(&member) || counts(&other));
}

static void restart_without_users(void)
{
    legacy_servers_end();
    assert_int_equal(legacy_servers_begin(NULL, &err), 0);
    assert_int_equal(legacy_servers_add_open_store(file, &err), 0);
}

static void a_start_without_users_keeps_a_store_strict(void **state)
{
    restart(NULL, false);
    assert_null(legacy_servers_users_off());
    restart_without_users();
    assert_string_equal(legacy_servers_users_off(), file);
    assert_false(counts(&member));
    restart(NULL, true);
    assert_false(counts(&member));
}

static void without_the_file_users_can_be_turned_on_as_at_first(void **state)
{
    restart(NULL, true);
    restart_without_users();
    assert_int_equal(remove(file), 0);
    assert_null(legacy_servers_users_off());
    legacy_servers_note_nonce(&member);
    restart_without_users();
    assert_null(legacy_servers_users_off());
    assert_true(legacy_servers_get_signature(&member));
    restart(NULL, true);
    assert_true(counts(&member));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_new_store_stays_strict, setup, teardown),
        cmocka_unit_test_setup_teardown(a_member_counts_until_it_has_signed_with_a_nonce, setup, teardown),
        cmocka_unit_test_setup_teardown(a_member_that_went_back_counts_while_it_signs, setup, teardown),
        cmocka_unit_test_setup_teardown(the_list_replaces_all_other_reasons, setup, teardown),
        cmocka_unit_test_setup_teardown(a_start_without_users_keeps_a_store_strict, setup, teardown),
        cmocka_unit_test_setup_teardown(without_the_file_users_can_be_turned_on_as_at_first, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
