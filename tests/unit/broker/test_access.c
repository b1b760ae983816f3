/* Users over restarts, and who may change the server while there are none. */
#include "unit/broker/broker_fixture.h"

#include "broker/access/access_int.h"
#include "broker/access/configured.h"
#include "broker/access/users.h"
#include "net/legacy_servers.h"

static const struct caller own;
static const struct user_info inner = {STR_LIT("inner"), STR_LIT("a secret"), STR_LIT("Super")};
static struct refusal no;

static void make_user(struct fixture *f, const char *name, const char *type)
{
    const struct user_info u = {str_from(name), STR_LIT("a secret"), str_from(type), STR_NULL};
    if (!access_create_user(f->b->access, &own, &u, &no))
        fail_msg("%s", no.text);
}

static void test_users_are_there_after_a_restart(void **state)
{
    struct fixture f;
    struct arena a = {0};
    struct user_info *users;
    struct str path, text;
    char *data;
    size_t n;
    fixture_start(&f, NULL);
    make_user(&f, "alice", "Normal");
    make_user(&f, "bob", "Super");
    assert_true(access_delete_user(f.b->access, &own, STR_LIT("alice"), &no));
    make_user(&f, "carol", NULL);
    fixture_end(&f);
    fixture_run(&f);
    assert_true(access_users(f.b->access, &own, STR_NULL, false, &a, &users, &n, &no));
    assert_int_equal(n, 2);
    assert_true(str_eqz(users[0].username, "bob") && str_eqz(users[0].type, "Super"));
    assert_true(str_eqz(users[1].username, "carol") && str_eqz(users[1].type, "Normal"));
    assert_true(str_eqz(users[1].password, "a secret"));
    /* The secret itself is in no file. */
    path = str_from(arena_printf(&a, "%s/config/access.json", f.dir.path));
    assert_int_equal(fs_load(fs_real(), path.ptr, 1 << 20, &data, &n), 0);
    text = str_make(data, n);
    assert_true(str_find(text, STR_LIT("a secret")) < 0);
    free(data);
    arena_free(&a);
    fixture_stop(&f);
}

/* holder "": a sender without a signature. */
static bool gets_questions(const char *holder, const char *without_login, const char *without_permission)
{
    const struct access_conf conf = {.authentication = true,
                                     .authorization = true,
                                     .authentication_whitelist = without_login,
                                     .authorization_whitelist = without_permission};
    struct net_address from;
    struct err err;
    struct access *a = access_new(&conf, &err);
    assert_int_equal(net_address_parse(&from, STR_LIT("192.0.2.7:1"), &err), 0);
    assert_true(access_learn(a, &(struct user_info){STR_LIT("shop"), STR_LIT("a secret")}, &(struct acl_info){0}));
    bool gets = access_holder_may(a, str_from(holder), &from, MAY_PUB, RESOURCE_TOPIC, STR_LIT("orders"));
    access_free(a);
    return gets;
}

static void test_whoever_may_send_by_a_whitelist_is_asked_about_transactions(void **state)
{
    assert_false(gets_questions("shop", NULL, "11,37"));
    assert_true(gets_questions("shop", NULL, "310,37"));
    assert_false(gets_questions("", "34", "310,37"));
    assert_false(gets_questions("deleted", NULL, "310,37"));
    assert_true(gets_questions("", "34,310,37", "310,37"));
}

static bool told;

static void note(enum log_level level, const char *text)
{
    told |= strstr(text, "has the users of Java's broker") != NULL;
}

static bool tells_of_javas_users(struct fixture *f)
{
    told = false;
    fixture_end(f);
    log_set_level(LOG_WARN);
    log_set_sink(note);
    fixture_run(f);
    log_set_sink(NULL);
    log_set_level(LOG_ERROR);
    return told;
}

/* They are in RocksDB: applications would be refused, and nobody would know why. */
static void test_users_of_a_java_broker_are_missed(void **state)
{
    struct fixture f;
    char path[400];
    fixture_start(&f, (const char *const[]){"authenticationEnabled", "true", "initAuthenticationUser",
                                            "{\"username\":\"root\",\"password\":\"a secret\"}", NULL});
    assert_false(tells_of_javas_users(&f));
    snprintf(path, sizeof path, "%s/config/users", f.dir.path);
    assert_int_equal(fs_mkdirs(fs_real(), path), 0);
    snprintf(path, sizeof path, "%s/config/users/CURRENT", f.dir.path);
    assert_int_equal(fs_replace(fs_real(), path, "x", 1), 0);
    assert_true(tells_of_javas_users(&f));
    make_user(&f, "alice", "Normal");
    assert_false(tells_of_javas_users(&f));
    fixture_stop(&f);
}

static void test_without_its_key_it_does_not_start(void **state)
{
    struct fixture f;
    struct err err;
    char path[400];
    fixture_start(&f, NULL);
    make_user(&f, "alice", NULL);
    fixture_end(&f);
    snprintf(path, sizeof path, "%s/config/access.key", f.dir.path);
    assert_int_equal(unlink(path), 0);
    struct broker_options o = {.conf = &f.conf, .store_conf = &f.store_conf};
    assert_int_equal(net_pool_init(&f.pool, 1, &err), 0);
    assert_int_equal(broker_create(&f.b, &o, &f.pool, &err), -1);
    assert_non_null(strstr(err.text, "access.key is missing"));
    net_pool_free(&f.pool);
    broker_settings_remove(&f.dir, &f.conf, &f.store_conf);
}

/* ---- without users ---- */

static bool may_change_from(struct fixture *f, const char *address, enum resource r)
{
    struct net_address from;
    assert_int_equal(net_address_parse(&from, str_from(address), NULL), 0);
    return access_may(access_guest(f->b->access), &from, MAY_UPDATE, r, STR_NULL, &no);
}

static void test_its_own_machine_changes_the_server(void **state)
{
    struct fixture f;
    fixture_start(&f, (const char *const[]){"trustedAddresses", "192.0.2.7, 198.51.100.0/24", NULL});
    assert_true(may_change_from(&f, "127.0.0.1:5", RESOURCE_SERVER));
    assert_true(may_change_from(&f, "[::1]:5", RESOURCE_SERVER));
    assert_true(may_change_from(&f, "192.0.2.7:5", RESOURCE_SERVER));
    assert_true(may_change_from(&f, "198.51.100.9:5", RESOURCE_SERVER));
    assert_false(may_change_from(&f, "192.0.2.8:5", RESOURCE_SERVER));
    assert_non_null(strstr(no.text, "this comes from 192.0.2.8"));
    assert_true(may_change_from(&f, "192.0.2.8:5", RESOURCE_CLUSTER));
    assert_true(may_change_from(&f, "192.0.2.8:5", RESOURCE_TOPIC));
    fixture_stop(&f);
}

/* ---- replicas ---- */

static int follow(struct fixture *f, const char *users, const char *acls)
{
    struct arena a = {0};
    struct err err;
    access_begin_copy(f->b->access);
    bool failed = access_follow_users(f->b->access, json_parse(&a, arena_str(&a, str_from(users)), &err), &err);
    if (!failed)
        access_end_copy(f->b->access);
    failed = failed || access_follow_acls(f->b->access, &a, json_parse(&a, arena_str(&a, str_from(acls)), &err), &err);
    arena_free(&a);
    return failed ? -1 : 0;
}

static void test_a_slave_has_its_masters_users(void **state)
{
    static const char users[] =
        "[{\"username\":\"alice\",\"password\":\"x\",\"userType\":\"Normal\",\"userStatus\":\"enable\"},"
        "{\"username\":\"root\",\"password\":\"r\",\"userType\":\"Super\",\"userStatus\":\"enable\"}]";
    static const char acls[] = "[{\"subject\":\"User:alice\",\"policies\":[{\"policyType\":\"Custom\",\"entries\":"
                               "[{\"resource\":\"Topic:t\",\"actions\":[\"Pub\"],\"decision\":\"Allow\"}]}]}]";
    struct fixture f;
    struct arena a = {0};
    struct user_info *list;
    struct acl_info acl;
    size_t n;
    bool found;
    fixture_start(&f, NULL);
    make_user(&f, "gone", NULL);
    make_user(&f, "alice", "Super");
    assert_int_equal(follow(&f, users, acls), 0);
    uint64_t changes = atomic_load(&f.b->access->file.changes);
    assert_int_equal(follow(&f, users, acls), 0);
    assert_int_equal(atomic_load(&f.b->access->file.changes), changes); /* nothing new: nothing is written */
    assert_true(access_users(f.b->access, &own, STR_NULL, false, &a, &list, &n, &no));
    assert_int_equal(n, 2);
    assert_true(str_eqz(list[0].username, "alice") && str_eqz(list[0].type, "Normal") &&
                str_eqz(list[0].password, "x"));
    assert_true(access_acl(f.b->access, &own, STR_LIT("User:alice"), &a, &acl, &found, &no) && found);
    assert_int_equal(follow(&f, users, "[]"), 0);
    assert_true(access_acl(f.b->access, &own, STR_LIT("User:alice"), &a, &acl, &found, &no) && !found);
    assert_int_equal(follow(&f, "[]", "[]"), 0); /* where nobody has to sign, the last one can be deleted */
    assert_true(access_users(f.b->access, &own, STR_NULL, false, &a, &list, &n, &no));
    assert_int_equal(n, 0);
    arena_free(&a);
    fixture_stop(&f);
}

/* Machines of a cluster get their users one after the other: the master may still be without them. */
static void test_users_of_the_configuration_stay(void **state)
{
    static const char without[] = "[{\"username\":\"shop\",\"password\":\"x\",\"userType\":\"Normal\"}]";
    struct fixture f;
    struct arena a = {0};
    struct user_info *list;
    size_t n;
    fixture_start(&f, NULL);
    make_user(&f, "inner", "Super");
    make_user(&f, "gone", NULL);
    assert_true(access_configure(f.b->access, &inner, CONFIGURED_FOR_SERVERS, &no));
    f.b->access->authentication = true;
    assert_int_equal(follow(&f, "[]", "[]"), 0); /* it has none at all: nothing is removed */
    assert_true(access_users(f.b->access, &own, STR_NULL, false, &a, &list, &n, &no));
    assert_int_equal(n, 2);
    assert_int_equal(follow(&f, without, "[]"), 0);
    assert_true(access_users(f.b->access, &own, STR_NULL, false, &a, &list, &n, &no));
    assert_int_equal(n, 2);
    assert_true(str_eqz(list[0].username, "inner") && str_eqz(list[1].username, "shop"));
    arena_free(&a);
    fixture_stop(&f);
}

static bool may_ask(struct fixture *f, const char *from)
{
    struct net_address address;
    struct err err;
    assert_int_equal(net_address_parse(&address, str_from(from), &err), 0);
    const struct access_proof p = {.from = &address};
    return access_replica(f->b->access, &p) != NULL;
}

/* Those that have none yet cannot sign, and have to copy all the same. */
static void test_replicas_sign_from_the_first_signature_on(void **state)
{
    struct fixture f;
    struct net_address machine;
    struct err err;
    fixture_start(&f, (const char *const[]){"trustedAddresses", "192.0.2.7,192.0.2.8", NULL});
    make_user(&f, "inner", "Super");
    make_user(&f, "admin", "Super");
    assert_true(access_configure(f.b->access, &inner, CONFIGURED_FOR_SERVERS, &no));
    f.b->access->authentication = true;
    assert_false(may_ask(&f, "192.0.2.7:1000"));
    char file[FS_PATH_SIZE];
    assert_int_equal(fs_path(file, "%s.legacy-servers", f.b->access->file.path), 0);
    assert_int_equal(legacy_servers_add_store(file, true, &err), 0);
    assert_true(may_ask(&f, "192.0.2.7:1000") && may_ask(&f, "192.0.2.8:1000"));
    assert_false(may_ask(&f, "192.0.2.9:1000") || may_ask(&f, "127.0.0.1:1000"));
    assert_int_equal(net_address_parse(&machine, STR_LIT("192.0.2.7:2000"), &err), 0);
    access_note_signer(f.b->access, map_get(&f.b->access->users, STR_LIT("admin")), &machine); /* a tool */
    assert_true(may_ask(&f, "192.0.2.7:1000"));
    access_note_signer(f.b->access, map_get(&f.b->access->users, STR_LIT("inner")), &machine);
    assert_false(may_ask(&f, "192.0.2.7:1000"));
    assert_true(may_ask(&f, "192.0.2.8:1000"));
    legacy_servers_end();
    fixture_stop(&f);
}

/* A machine that joins is in no list of the others yet. */
static void test_a_server_is_known_where_its_user_has_signed(void **state)
{
    struct fixture f;
    struct net_address machine, other;
    struct err err;
    fixture_start(&f, (const char *const[]){"trustedAddresses", "192.0.2.7", NULL});
    struct access *a = f.b->access;
    make_user(&f, "inner", "Super");
    make_user(&f, "admin", "Super");
    assert_true(access_configure(a, &inner, CONFIGURED_FOR_SERVERS, &no));
    a->authentication = true;
    assert_int_equal(net_address_parse(&machine, STR_LIT("192.0.2.9:1000"), &err), 0);
    assert_int_equal(net_address_parse(&other, STR_LIT("192.0.2.10:1000"), &err), 0);
    access_note_server(a, map_get(&a->users, STR_LIT("admin")),
                       &(struct access_proof){.from = &machine, .with_nonce = true}, true);
    assert_false(access_knows_server(a, &machine));
    access_note_signer(a, map_get(&a->users, STR_LIT("inner")), &machine); /* any request */
    assert_false(access_knows_server(a, &machine));
    access_note_server(a, map_get(&a->users, STR_LIT("inner")),
                       &(struct access_proof){.from = &machine, .with_nonce = true}, true);
    assert_true(access_knows_server(a, &machine));
    assert_false(access_knows_server(a, &other));
    fixture_stop(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_users_are_there_after_a_restart),
        cmocka_unit_test(test_whoever_may_send_by_a_whitelist_is_asked_about_transactions),
        cmocka_unit_test(test_users_of_a_java_broker_are_missed),
        cmocka_unit_test(test_without_its_key_it_does_not_start),
        cmocka_unit_test(test_its_own_machine_changes_the_server),
        cmocka_unit_test(test_a_slave_has_its_masters_users),
        cmocka_unit_test(test_users_of_the_configuration_stay),
        cmocka_unit_test(test_replicas_sign_from_the_first_signature_on),
        cmocka_unit_test(test_a_server_is_known_where_its_user_has_signed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
