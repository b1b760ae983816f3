/* What counts as UTF-8, and what is shown in place of other bytes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/utf8.h"

static void only_the_shortest_form_of_a_character_counts(void **state)
{
    static const char *const wrong[] = {
        "\x80", "\xF6", "\xC0\x80", "\xE0\x9F\xBF", "\xED\xA0\x80", "\xF4\x90\x80\x80", "\xE4\xB8"};
    assert_int_equal(str_not_utf8(STR_LIT("0123456789abcde\xC3\xA9 and \xFF more text")), 22);
    assert_true(is_utf8(STR_LIT("a\0\xC2\x80\xE0\xA0\x80\xED\x9F\xBF\xF4\x8F\xBF\xBF")));
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++)
        assert_int_equal(str_not_utf8(str_from(wrong[i])), 0);
}

static void other_bytes_are_replaced_one_by_one(void **state)
{
    struct buf out = {0};
    utf8_add_valid(&out, STR_LIT("h\xF6st \xE4\xB8\xAD \xE4\xB8"));
    assert_true(str_eqz(buf_str(&out), "h" UTF8_REPLACEMENT "st \xE4\xB8\xAD " UTF8_REPLACEMENT UTF8_REPLACEMENT));
    buf_free(&out);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(only_the_shortest_form_of_a_character_counts),
                                       cmocka_unit_test(other_bytes_are_replaced_one_by_one)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
