/* Secrets that change in the configuration of one machine after the other: old and new ones count. */
#include "unit/broker/broker_fixture.h"

#include "base/codec/base64.h"
#include "base/codec/hmac.h"
#include "broker/access/access_int.h"
#include "broker/access/configured.h"
#include "broker/access/users.h"
#include "unit/moving_clock.h"

static const struct caller own;
static struct refusal no;
static struct fixture f;

static const char *const settings[] = {"authenticationEnabled",
                                       "true",
                                       "initAuthenticationUser",
                                       "{\"username\":\"admin\",\"password\":\"one\"}",
                                       "innerClientAuthenticationCredentials",
                                       "{\"accessKey\":\"inner\",\"secretKey\":\"one\"}",
                                       NULL};

static int setup(void **state)
{
    fixture_start(&f, settings);
    return 0;
}

static int teardown(void **state)
{
    fixture_stop(&f);
    return 0;
}

/* Starts the broker again, with this secret for both users in its configuration. */
static void restart_with(const char *secret)
{
    char text[200];
    struct err err;
    fixture_end(&f);
    snprintf(text, sizeof text, "{\"username\":\"admin\",\"password\":\"%s\"}", secret);
    assert_int_equal(conf_set(&broker_conf_table, &f.conf, STR_LIT("initAuthenticationUser"), str_from(text), &err), 0);
    snprintf(text, sizeof text, "{\"accessKey\":\"inner\",\"secretKey\":\"%s\"}", secret);
    assert_int_equal(
        conf_set(&broker_conf_table, &f.conf, STR_LIT("innerClientAuthenticationCredentials"), str_from(text), &err),
        0);
    fixture_run(&f);
}

static size_t signed_text(const void *request, bool others, struct str *parts, size_t most)
{
    parts[0] = STR_LIT("a request");
    return 1;
}

static bool counts(const char *name, const char *secret)
{
    static const struct net_address from;
    struct buf signature = {0};
    uint8_t digest[HMAC_SIZE];
    const struct str text = STR_LIT("a request");
    struct hmac_key *key = hmac_key_new(str_from(secret));
    assert_true(hmac_sign(key, &text, 1, digest));
    base64_add(&signature, str_make(digest, sizeof digest));
    const struct access_proof p = {
        .from = &from, .name = str_from(name), .signature = buf_str(&signature), .signed_text = signed_text};
    const struct access_user *u = access_login(f.b->access, &p, &no);
    access_release(u);
    hmac_key_free(key);
    buf_free(&signature);
    return u != NULL;
}

static bool change(const char *name, const char *secret, int64_t keep_ms)
{
    return access_change_secret(f.b->access, &own, str_from(name), str_from(secret), keep_ms, &no);
}

static void a_new_secret_in_the_file_counts_beside_the_old_one(void **state)
{
    restart_with("two");
    assert_true(counts("inner", "two") && counts("inner", "one"));
    assert_true(counts("admin", "two") && counts("admin", "one"));
    restart_with("two");
    assert_true(counts("inner", "two") && counts("inner", "one"));
    restart_with("typo");
    restart_with("three"); /* the other machines still have the first one */
    assert_true(counts("inner", "three") && counts("inner", "two") && counts("inner", "one"));
    assert_false(counts("inner", "four"));
    clock_forward(SECRET_OVERLAP_MS);
    assert_true(counts("inner", "three"));
    assert_false(counts("inner", "two") || counts("inner", "one") || counts("admin", "one"));
}

/* Somebody may have changed it for a reason. */
static void an_unchanged_file_brings_no_old_secret_back(void **state)
{
    const struct user_info admin = {STR_LIT("admin"), STR_LIT("mine")};
    assert_true(access_update_user(f.b->access, &own, &admin, &no));
    assert_false(counts("admin", "one")); /* as with Java's broker */
    restart_with("one");
    assert_true(counts("admin", "mine"));
    assert_false(counts("admin", "one"));
    /* Servers sign with what is in their files. */
    const struct user_info inner = {STR_LIT("inner"), STR_LIT("theirs")};
    assert_true(access_update_user(f.b->access, &own, &inner, &no));
    assert_true(counts("inner", "theirs") && counts("inner", "one"));
    assert_true(change("inner", "", 0));
    assert_false(counts("inner", "one"));
    restart_with("one");
    assert_false(counts("inner", "one"));
}

/* After a crash the saver's thread writes the restored changes, perhaps before the configuration is read. */
static void an_early_save_brings_no_old_secret_back(void **state)
{
    struct err err;
    const struct user_info other = {STR_LIT("other"), STR_LIT("secret")};
    char *folder = strdup(f.b->access->file.path);
    *strrchr(folder, '/') = '\0';
    assert_true(change("inner", "theirs", 0));
    fixture_end(&f);
    struct access *a = access_new(&(struct access_conf){.folder = folder}, &err);
    assert_int_equal(access_load(a, &err), 0);
    assert_true(access_create_user(a, &own, &other, &no));
    assert_int_equal(access_save(a, &err), 0);
    access_free(a);
    free(folder);
    fixture_run(&f);
    assert_true(counts("inner", "theirs"));
    assert_false(counts("inner", "one"));
}

static void old_secrets_are_there_after_a_restart(void **state)
{
    assert_true(change("admin", "two", 60000) && change("admin", "three", 60000) && change("admin", "two", 60000));
    fixture_end(&f);
    fixture_run(&f);
    assert_true(counts("admin", "one") && counts("admin", "two") && counts("admin", "three"));
    clock_forward(60000);
    assert_true(counts("admin", "two"));
    assert_false(counts("admin", "one") || counts("admin", "three"));
    assert_false(change("nobody", "x", 0));
}

/* ---- a slave, whose users are those of its master ---- */

static void follow(const char *password, const char *old)
{
    struct arena a = {0};
    struct err err;
    const char *list = arena_printf(
        &a,
        "[{\"username\":\"inner\",\"password\":\"%s\",\"userType\":\"Super\",\"userStatus\":\"enable\",\"oldPasswords\":[%s]},"
        "{\"username\":\"admin\",\"password\":\"one\",\"userType\":\"Super\",\"userStatus\":\"enable\"}]",
        password, old);
    assert_int_equal(access_follow_users(f.b->access, json_parse(&a, arena_str(&a, str_from(list)), &err), &err), 0);
    arena_free(&a);
}

/* Returns how many secrets the slave has to tell its master. */
static size_t untold(void)
{
    struct arena a = {0};
    struct user_info u;
    size_t i = 0, n = 0;
    while (access_unsettled(f.b->access, &i, &a, &u)) {
        assert_true(str_eqz(u.password, "two"));
        n++;
    }
    arena_free(&a);
    return n;
}

static void a_slave_tells_its_master(void **state)
{
    f.store_conf.brokerRole = ROLE_SLAVE;
    restart_with("two");
    assert_int_equal(untold(), 2);
    follow("one", "");
    assert_int_equal(untold(), 2); /* also after a restart before the master knew it */
    restart_with("two");
    assert_int_equal(untold(), 2);
    follow("two", "{\"password\":\"one\",\"until\":99999999999999}");
    assert_int_equal(untold(), 1);
    assert_true(counts("inner", "two") && counts("inner", "one"));
    restart_with("two");
    assert_int_equal(untold(), 1);
    assert_true(access_settle(f.b->access, &no)); /* it becomes the master */
    assert_int_equal(untold(), 0);
    assert_true(counts("admin", "two") && counts("admin", "one"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_new_secret_in_the_file_counts_beside_the_old_one, setup, teardown),
        cmocka_unit_test_setup_teardown(an_unchanged_file_brings_no_old_secret_back, setup, teardown),
        cmocka_unit_test_setup_teardown(an_early_save_brings_no_old_secret_back, setup, teardown),
        cmocka_unit_test_setup_teardown(old_secrets_are_there_after_a_restart, setup, teardown),
        cmocka_unit_test_setup_teardown(a_slave_tells_its_master, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
