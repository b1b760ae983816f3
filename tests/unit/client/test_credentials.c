/* Files with keys, as people and their editors write them. */
#include "base/arena.h"
#include "client/credentials.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

static void keys_are_found_however_the_file_was_saved(void **state)
{
    static const struct {
        const char *bytes;
        size_t len;
    } files[] = {
#define BYTES(s) {s, sizeof(s) - 1}
        BYTES("accessKey: admin\nsecretKey: secret\n"),
        BYTES("\xEF\xBB\xBF"
              "accessKey: admin\r\nsecretKey: 'secret'\r\n"),
        BYTES("accessKey=admin\rsecretKey:\xC2\xA0'secret'"),
        BYTES("# f\xFCr mich\naccessKey: admin\nsecretKey: secret # \xC3\xDC\xC2\xEB\n"),
        BYTES("accessKey: admin # mine\nsecretKey: \"secret\"   # it's \"new\"\n"),
        BYTES("accessKey: old\nsecretKey: older\n#accessKey: none\naccessKey: admin\nsecretKey: secret\n"),
#undef BYTES
    };
    for (size_t i = 0; i < sizeof files / sizeof files[0]; i++) {
        char path[] = "/tmp/crocket-keys-XXXXXX";
        struct arena a = {0};
        struct str name, secret;
        int file = mkstemp(path);
        assert_int_equal(write(file, files[i].bytes, files[i].len), files[i].len);
        close(file);
        assert_int_equal(rmq_credentials_load(path, &a, &name, &secret, NULL), 0);
        if (!str_eqz(name, "admin") || !str_eqz(secret, "secret"))
            fail_msg("file %zu: \"%.*s\", \"%.*s\"", i, STR_ARG(name), STR_ARG(secret));
        arena_free(&a);
        unlink(path);
    }
}

/* What tools.yml and the broker's plain_acl.yml have in the same words is the same secret. */
static void a_number_sign_may_be_a_part_of_a_secret(void **state)
{
    static const char text[] = "accessKey: a#1\nsecretKey: '#2 #3'\n";
    char path[] = "/tmp/crocket-keys-XXXXXX";
    struct arena a = {0};
    struct str name, secret;
    int file = mkstemp(path);
    assert_int_equal(write(file, text, sizeof text - 1), sizeof text - 1);
    close(file);
    assert_int_equal(rmq_credentials_load(path, &a, &name, &secret, NULL), 0);
    assert_true(str_eqz(name, "a#1"));
    assert_true(str_eqz(secret, "#2 #3"));
    arena_free(&a);
    unlink(path);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(keys_are_found_however_the_file_was_saved),
        cmocka_unit_test(a_number_sign_may_be_a_part_of_a_secret),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
