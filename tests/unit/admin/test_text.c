/* What tools print: times, messages, tables and JSON. */
#include "admin/print/message_text.h"
#include "admin/print/output.h"
#include "admin/print/time_text.h"
#include "base/codec/inflate.h"
#include "os/clock.h"
#include "unit/printed.h"

#include <time.h>

/* ---- times ---- */

static void times_are_read_in_every_form(void **state)
{
    int64_t ms;
    struct err err;
    assert_int_equal(time_parse("1700000000123", &ms, &err), 0);
    assert_int_equal(ms, 1700000000123);
    assert_int_equal(time_parse("2023-11-14#22:13:20:123", &ms, &err), 0);
    assert_int_equal(ms, 1700000000123);
    assert_int_equal(time_parse("2023-11-14 22:13:20", &ms, &err), 0);
    assert_int_equal(ms, 1700000000000);
    assert_int_equal(time_parse("2023-11-14 22:13", &ms, &err), 0);
    assert_int_equal(ms, 1699999980000);
    assert_int_equal(time_parse("2023-11-14", &ms, &err), 0);
    assert_int_equal(ms, 1699920000000);
    assert_int_equal(time_parse("2024-02-29T23:59:59", &ms, &err), 0);
    assert_int_equal(time_parse("now", &ms, &err), 0);
    assert_in_range(clock_wall_ms() - ms, 0, 60000);
    assert_int_equal(time_parse("2h", &ms, &err), 0);
    assert_in_range(clock_wall_ms() - ms, 7200000, 7260000);
    static const char *const wrong[] = {
        "",           "yesterday",           "2023-11-14#22:13:20:123x", "12:00",         "h", "-1h",
        "2026-13-45", "2026-02-29#00:00:00", "2026-01-01#25:61:61",      "2026-01-01#12:"};
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++)
        assert_int_equal(time_parse(wrong[i], &ms, &err), -1);
}

static void dates_and_seconds_are_not_read_as_milliseconds(void **state)
{
    static const struct {
        const char *text;
        int64_t ms;
    } cases[] = {{"20231114", 1699920000000},
                 {"202311142213", 1699999980000},
                 {"20231114221320", 1700000000000},
                 {"1700000000", 1700000000000},
                 {"20231314", 20231314},
                 {"9999999999", 9999999999},
                 {"2023111422132", 2023111422132},
                 {"0", 0},
                 {"-1", -1}};
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        int64_t ms;
        assert_int_equal(time_parse(cases[i].text, &ms, &(struct err){0}), 0);
        assert_int_equal(ms, cases[i].ms);
    }
}

static void times_are_written_as_java_does(void **state)
{
    char text[TIME_TEXT];
    assert_string_equal(time_text(1700000000123, text), "2023-11-14 22:13:20");
    assert_string_equal(time_text_ms(1700000000007, text), "2023-11-14 22:13:20,007");
}

/* ---- messages ---- */

static uint8_t record[4096];

static struct msg_view record_of(struct str body, int32_t sys_flag, const char *properties)
{
    struct msg m = {.topic = STR_LIT("T"),
                    .body = body,
                    .properties = str_from(properties),
                    .queue_id = 3,
                    .sys_flag = sys_flag,
                    .born_time = 1700000000001,
                    .born_host = {{10, 0, 0, 7}, 4, 4711},
                    .store_host = {{127, 0, 0, 1}, 4, 10911}};
    struct msg_view v;
    msg_encode(record, &m);
    msg_patch(record, 41, 5, 1700000000002);
    assert_int_equal(msg_decode(record, msg_record_size(&m), &v), MSG_OK);
    return v;
}

static void json_is(const struct msg_view *v, const char *expected)
{
    struct buf out = {0};
    struct jw w;
    jw_init(&w, &out);
    message_json(&w, v, STR_LIT("b"));
    buf_add_byte(&out, 0);
    if (strstr((char *)out.data, expected) == NULL)
        fail_msg("%s is not in %s", expected, (char *)out.data);
    buf_free(&out);
}

static void body_is(const struct msg_view *v, const char *expected)
{
    struct buf out = {0};
    message_body_text(&out, v);
    buf_add_byte(&out, 0);
    assert_string_equal((char *)out.data, expected);
    buf_free(&out);
}

static void a_message_has_its_clients_id_or_the_offset_id(void **state)
{
    char id[56];
    struct msg_view v = record_of(STR_LIT("x"), 0,
                                  "UNIQ_KEY\x01"
                                  "ABC\x02");
    assert_true(str_eqz(message_id(&v, id), "ABC"));
    v = record_of(STR_LIT("x"), 0, "");
    assert_true(str_eqz(message_id(&v, id), "7F00000100002A9F0000000000000005"));
}

static void bodies_are_readable_whatever_they_hold(void **state)
{
    struct msg_view v = record_of(STR_LIT("Gr\xC3\xBC\xC3\x9F\x65\t\n\x01\xFF\xC3"), 0, "");
    body_is(&v, "Gr\xC3\xBC\xC3\x9F\x65\t\n\\x01\\xFF\\xC3");
    v = record_of(STR_LIT("\xC0\xAF\xED\xA0\x80"), 0, ""); /* overlong, surrogate: no text */
    body_is(&v, "\\xC0\\xAF\\xED\\xA0\\x80");
}

static void compressed_bodies_are_shown_plain(void **state)
{
    /* zlib stream of "hello hello hello hello" */
    static const uint8_t z[] = {0x78, 0x9c, 0xcb, 0x48, 0xcd, 0xc9, 0xc9, 0x57,
                                0xc8, 0x40, 0x27, 0x01, 0x68, 0x03, 0x08, 0xb1};
    struct msg_view v = record_of(str_make(z, sizeof z), MSG_FLAG_COMPRESSED | 0x300, "");
    body_is(&v, "hello hello hello hello");
    json_is(&v, "\"body\":\"hello hello hello hello\"");
    v = record_of(STR_LIT("not zlib"), MSG_FLAG_COMPRESSED, "");
    body_is(&v, "not zlib");
}

/* "hello hello hello hello hello", of unknown length. */
static const uint8_t zstd[] = {0x28, 0xb5, 0x2f, 0xfd, 0x04, 0x58, 0x65, 0x00, 0x00, 0x30, 0x68, 0x65, 0x6c,
                               0x6c, 0x6f, 0x20, 0x01, 0x00, 0xa9, 0x4b, 0x11, 0x87, 0x4e, 0x20, 0x0a};
static const uint8_t lz4[] = {0x04, 0x22, 0x4d, 0x18, 0x64, 0x40, 0xa7, 0x0f, 0x00, 0x00, 0x00, 0x6e,
                              0x68, 0x65, 0x6c, 0x6c, 0x6f, 0x20, 0x06, 0x00, 0x50, 0x68, 0x65, 0x6c,
                              0x6c, 0x6f, 0x00, 0x00, 0x00, 0x00, 0x79, 0xb1, 0xff, 0xf9};

/* A build without one of the libraries says so. */
static void zstd_and_lz4_are_unpacked_or_marked(void **state)
{
    static const struct {
        struct str packed;
        int32_t kind;
        const char *mark;
        enum inflate_result (*unpack)(struct str packed, size_t max, struct buf *out);
    } kinds[] = {{{(const char *)zstd, sizeof zstd}, 0x200, "packed with ZSTD", inflate_zstd},
                 {{(const char *)lz4, sizeof lz4}, 0x100, "packed with LZ4", inflate_lz4}};
    for (size_t i = 0; i < 2; i++) {
        struct buf out = {0};
        struct msg_view v = record_of(kinds[i].packed, MSG_FLAG_COMPRESSED | kinds[i].kind, "");
        if (kinds[i].unpack(kinds[i].packed, 100, &out) == INFLATE_NOT_BUILT) {
            message_body_text(&out, &v);
            buf_add_byte(&out, 0);
            assert_non_null(strstr((char *)out.data, kinds[i].mark));
            buf_free(&out);
            continue;
        }
        body_is(&v, "hello hello hello hello hello");
        json_is(&v, "\"body\":\"hello hello hello hello hello\"");
        assert_int_equal(kinds[i].unpack(kinds[i].packed, 29, &out), INFLATE_OK);
        assert_int_equal(kinds[i].unpack(kinds[i].packed, 28, &out), INFLATE_TOO_LARGE);
        assert_int_equal(kinds[i].unpack(str_make(kinds[i].packed.ptr, 12), 100, &out), INFLATE_DAMAGED);
        assert_int_equal(kinds[i].unpack(STR_LIT("\xFFno frame"), 100, &out), INFLATE_DAMAGED);
        v = record_of(STR_LIT("\xFFno frame"), MSG_FLAG_COMPRESSED | kinds[i].kind, "");
        json_is(&v, kinds[i].kind == 0x200 ? "\"packed\":\"ZSTD\",\"bodyBase64\":" : "\"packed\":\"LZ4\"");
        buf_free(&out);
    }
}

/* ESC [ 31 m colours a terminal, in a tag as in a body. */
static void control_characters_do_not_reach_a_terminal(void **state)
{
    struct buf out = {0};
    struct msg_view v = record_of(STR_LIT("x"), 0,
                                  "TAGS\x01\x1b[31m\x02"
                                  "KEYS\x01\xC2\x9B\nk\x02");
    message_print(&out, &v);
    message_line_text(&out, &v, STR_LIT("b"));
    buf_add_byte(&out, 0);
    assert_null(strchr((char *)out.data, '\x1b'));
    assert_null(strchr((char *)out.data, '\xC2'));
    assert_non_null(strstr((char *)out.data, "[\\x1B[31m]"));
    assert_non_null(strstr((char *)out.data, "KEYS=\\xC2\\x9B\\x0Ak}"));
    buf_free(&out);
}

static void messages_become_json(void **state)
{
    struct msg_view v = record_of(STR_LIT("say \"hi\""), 0,
                                  "TAGS\x01"
                                  "a\x02"
                                  "KEYS\x01"
                                  "k1 k2\x02");
    json_is(&v, "\"brokerName\":\"b\",\"queueId\":3,\"queueOffset\":41");
    json_is(&v, "\"properties\":{\"TAGS\":\"a\",\"KEYS\":\"k1 k2\"}");
    json_is(&v, "\"bornHost\":\"10.0.0.7:4711\"");
    json_is(&v, "\"body\":\"say \\\"hi\\\"\"");
    v = record_of(STR_LIT("\xFF\x00\x01\x02"), 0, "");
    json_is(&v, "\"bodyBase64\":\"/wABAg==\"");
    v = record_of(STR_LIT("\xFF\x00\x01"), 0, "");
    json_is(&v, "\"bodyBase64\":\"/wAB\"");
}

/* ---- tables ---- */

static const char *printed;

/* What fn prints to stdout. */
static void capture(void (*fn)(struct output *o), bool json)
{
    struct output o;
    const struct printed p = printed_begin(false);
    output_begin(&o, json);
    fn(&o);
    output_finish(&o);
    printed = printed_end(&p);
}

static void print_all(struct output *o)
{
    static const struct column columns[] = {{"#Name", "name", -8}, {"#Count", "count", 7}, {"#Rate", "rate", -6}};
    output_line(o, "did %d things", 2);
    output_table(o, "rows", columns, 3);
    output_cells(o, CELL(STR_LIT("a")));
    output_cells(o, CELL(12));
    output_cells(o, CELL_DOUBLE(2, 0.5));
    output_cells(o, CELL(STR_LIT("a long name")));
    output_cells(o, CELL(-1));
    output_cells(o, CELL(STR_LIT("")));
    output_table_end(o);
    output_text(o, "\n");
    output_i64(o, "Total:", "total", 2);
    output_raw(o, "raw", STR_LIT("{\"x\":1}"));
}

static void people_get_tables(void **state)
{
    capture(print_all, false);
    assert_string_equal(printed, "did 2 things\n"
                                 "#Name      #Count  #Rate\n"
                                 "a              12  0.50\n"
                                 "a long name       -1  \n"
                                 "\n"
                                 "Total: 2\n"
                                 "{\"x\":1}\n");
}

static void programs_get_one_json_object(void **state)
{
    capture(print_all, true);
    assert_string_equal(printed, "{\"rows\":[{\"name\":\"a\",\"count\":12,\"rate\":0.5},"
                                 "{\"name\":\"a long name\",\"count\":-1,\"rate\":\"\"}],"
                                 "\"total\":2,\"raw\":{\"x\":1},\"messages\":[\"did 2 things\"]}\n");
}

int main(void)
{
    setenv("TZ", "UTC", 1);
    tzset();
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(times_are_read_in_every_form),
        cmocka_unit_test(dates_and_seconds_are_not_read_as_milliseconds),
        cmocka_unit_test(times_are_written_as_java_does),
        cmocka_unit_test(a_message_has_its_clients_id_or_the_offset_id),
        cmocka_unit_test(bodies_are_readable_whatever_they_hold),
        cmocka_unit_test(compressed_bodies_are_shown_plain),
        cmocka_unit_test(zstd_and_lz4_are_unpacked_or_marked),
        cmocka_unit_test(control_characters_do_not_reach_a_terminal),
        cmocka_unit_test(messages_become_json),
        cmocka_unit_test(people_get_tables),
        cmocka_unit_test(programs_get_one_json_object),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
