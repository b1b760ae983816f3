/* XML of two levels. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "wire/http/xml.h"

static void reads_what_sdks_write(void **state)
{
    static const char *const rows[][2] = {
        {"<M><B>a</B></M>", "a"},
        {"<?xml version=\"1.0\" standalone=\"no\"?>\n<M xmlns=\"a/>\" b='>'>\n <B> a </B>\n</M>\n", " a "},
        {"<M><B/></M>", ""},
        {"<M><B>&amp;&lt;&gt;&quot;&apos;&#13;&#x4E2d;</B></M>", "&<>\"'\r中"},
        {"<M><B>&#128512;&#55357;&#56832;</B></M>", "😀😀"},
        {"<M><B><![CDATA[<&]]]]><![CDATA[>\r\n\1]]></B></M>", "<&]]>\r\n\1"},
    };
    struct arena a = {0};
    struct xml_element e[2];
    size_t n;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        if (xml_read(&a, str_from(rows[i][0]), "M", e, 2, &n) || n != 1 || !str_eqz(e[0].text, rows[i][1]))
            fail_msg("%s", rows[i][0]);
    arena_free(&a);
}

static void refuses_the_rest(void **state)
{
    static const char *const rows[] = {
        "",
        "<N><B>a</B></N>",
        "<M><B>a</B>",
        "<M><B>a</C></M>",
        "<M><B>a</B></M>x",
        "<M>x<B>a</B></M>",
        "<M><B><C>a</C></B></M>",
        "<M><B/><B/><B/></M>",
        "<M><B><![CDATA[a</B></M>",
        "<M><B>&e;</B></M>",
        "<M><B>&#;</B></M>",
        "<M><B>&#1114112;</B></M>",
        "<M><B>&#55357;</B></M>",
        "<!DOCTYPE M [<!ENTITY e \"x\">]><M><B>a</B></M>",
    };
    struct arena a = {0};
    struct xml_element e[2];
    size_t n;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        if (xml_read(&a, str_from(rows[i]), "M", e, 2, &n) == NULL)
            fail_msg("%s", rows[i]);
    arena_free(&a);
}

static void writes_only_what_parsers_keep(void **state)
{
    struct buf out = {0};
    xml_add(&out, "B", STR_LIT("a<&>\r\n中\1\xFFz"));
    assert_true(str_eqz(buf_str(&out), "<B>a&lt;&amp;&gt;&#13;\n中\xEF\xBF\xBD\xEF\xBF\xBDz</B>"));
    buf_free(&out);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(reads_what_sdks_write), cmocka_unit_test(refuses_the_rest),
                                       cmocka_unit_test(writes_only_what_parsers_keep)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
