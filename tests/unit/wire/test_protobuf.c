/* Messages by table: what is written is read again, and what others write is read as they meant it. */
#include "wire/grpc/admin_messages.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static struct str written(struct buf *out, const struct pb_type *t, const void *m)
{
    buf_clear(out);
    pb_write(t, m, out);
    assert_true(buf_ok(out));
    assert_int_equal(out->len, pb_size(t, m));
    return buf_str(out);
}

static void assert_text(struct str s, const char *text)
{
    assert_true(str_eqz(s, text));
}

static void test_message(void **state)
{
    struct arena a = {0};
    struct buf out = {0};
    const struct pb_resource topic = {.name = STR_LIT("orders")};
    const struct pb_pair pairs[] = {{STR_LIT("a"), STR_LIT("1")}, {STR_LIT("b"), STR_LIT("")}};
    const struct str keys[] = {STR_LIT("k1"), STR_LIT("k2"), STR_LIT("k3")};
    const struct pb_time born = pb_time_of_ms(-1500);
    const struct pb_system_properties p = {
        .tag = STR_LIT(""),
        .keys = {3, keys},
        .message_id = STR_LIT("id"),
        .message_type = PB_TYPE_DELAY,
        .born_timestamp = &born,
        .queue_id = -7,
        .queue_offset = {true, 0},
        .delivery_attempt = {true, 3},
    };
    const struct pb_message m = {&topic, {2, pairs}, &p, str_make("\0\xFF", 2)};
    struct pb_message got;
    assert_true(pb_read(&pb_message_type, written(&out, &pb_message_type, &m), &a, &got));
    assert_text(got.topic->name, "orders");
    assert_int_equal(got.user_properties.n, 2);
    assert_text(got.user_properties.at[1].key, "b");
    assert_int_equal(got.body.len, 2);
    assert_true(got.body.ptr > (char *)out.data && got.body.ptr < (char *)out.data + out.len); /* not copied */
    const struct pb_system_properties *q = got.system_properties;
    assert_true(q->tag.ptr && q->tag.len == 0); /* there, and empty */
    assert_null(q->message_group.ptr);
    assert_int_equal(q->keys.n, 3);
    assert_text(q->keys.at[2], "k3");
    assert_int_equal(q->queue_id, -7);
    assert_true(q->queue_offset.has && q->queue_offset.value == 0);
    assert_false(q->priority.has);
    assert_int_equal(pb_time_ms(q->born_timestamp), -1500);
    assert_int_equal(q->born_timestamp->nanos, 500000000);
    buf_free(&out);
    arena_free(&a);
}

/* Bytes as protoc's own library writes them: Status{code: 20000, message: "OK"}, unknown fields of each wire type around
 * it. */
static void strings_are_repaired_and_bytes_are_not(void **state)
{
    struct arena a = {0};
    struct buf out = {0};
    const struct str gbk = STR_LIT("a\xC9\xCF\xFF"), cut = STR_LIT("\xE4\xB8\x8A\xE6\xB5");
    const struct pb_pair pairs[] = {{gbk, cut}};
    const struct pb_system_properties p = {.tag = cut, .keys = {1, &gbk}, .message_id = STR_LIT("id")};
    const struct pb_message m = {NULL, {1, pairs}, &p, gbk};
    struct pb_message got;
    assert_true(pb_read(&pb_message_type, written(&out, &pb_message_type, &m), &a, &got));
    assert_text(got.user_properties.at[0].key, "a\uFFFD\uFFFD\uFFFD");
    assert_text(got.user_properties.at[0].value, "\u4E0A\uFFFD\uFFFD");
    assert_text(got.system_properties->tag, "\u4E0A\uFFFD\uFFFD");
    assert_text(got.system_properties->keys.at[0], "a\uFFFD\uFFFD\uFFFD");
    assert_true(str_eq(got.body, gbk));
    buf_free(&out);
    arena_free(&a);
}

static void test_bytes_of_others(void **state)
{
    static const char bytes[] = "\xA0\x06\x01"              /* 100: varint */
                                "\x08\xA0\x9C\x01"          /* code */
                                "\xA9\x06\1\2\3\4\5\6\7\x8" /* 101: fixed64 */
                                "\x12\x02OK"                /* message */
                                "\xB2\x06\x03"
                                "abc"               /* 102: bytes */
                                "\xBD\x06\1\2\3\4"; /* 103: fixed32 */
    struct arena a = {0};
    struct pb_status s;
    assert_true(pb_read(&pb_status_type, str_make(bytes, sizeof bytes - 1), &a, &s));
    assert_int_equal(s.code, PB_OK);
    assert_text(s.message, "OK");
    for (size_t n = 1; n < sizeof bytes - 1; n++)
        (void)pb_read(&pb_status_type, str_make(bytes, n), &a, &s); /* cut off anywhere: no harm */
    assert_false(pb_read(&pb_status_type, STR_LIT("\x12\x05OK"), &a, &s));
    assert_false(pb_read(&pb_status_type, STR_LIT("\x12\x01\xFF"), &a, &s)); /* no UTF-8 */
    assert_false(pb_read(&pb_status_type, STR_LIT("\x0B"), &a, &s));         /* a group */
    arena_free(&a);
}

/* Lists of numbers come packed or one by one. */
static void test_enums(void **state)
{
    struct arena a = {0};
    struct pb_message_queue q;
    assert_true(pb_read(&pb_message_queue_type, STR_LIT("\x2A\x02\x01\x02\x28\x03"), &a, &q));
    assert_int_equal(q.accept_message_types.n, 3);
    assert_int_equal(q.accept_message_types.at[0], 1);
    assert_int_equal(q.accept_message_types.at[2], 3);
    arena_free(&a);
}

static void numbers_may_have_fractions(void **state)
{
    struct arena a = {0};
    struct buf out = {0};
    const struct pb_consume_status s = {.consume_rt = 1.25, .consume_failed_msgs = 3}, none = {0};
    struct pb_consume_status got;
    struct str text = written(&out, &pb_consume_status_type, &s);
    assert_true(str_eq(text, str_make("\x19\0\0\0\0\0\0\xF4\x3F\x30\x03", 11)));
    assert_true(pb_read(&pb_consume_status_type, text, &a, &got));
    assert_true(got.consume_rt == 1.25 && got.consume_ok_tps == 0);
    assert_false(pb_read(&pb_consume_status_type, str_make(text.ptr, 8), &a, &got));
    assert_int_equal(written(&out, &pb_consume_status_type, &none).len, 0);
    arena_free(&a);
    buf_free(&out);
}

/* Lengths take one to three bytes, and the room for short messages ends within each field in turn. */
static void messages_of_every_length_are_read_back(void **state)
{
    static char body[17000];
    struct arena a = {0};
    struct buf out = {0};
    const struct pb_resource topic = {.name = STR_LIT("orders")};
    const struct pb_system_properties p = {.message_id = STR_LIT("id"), .queue_id = -7};
    struct pb_receive_message_response got;
    for (size_t i = 0; i < sizeof body; i++)
        body[i] = (char)(i % 251);
    for (size_t len = 0; len <= sizeof body; len++) {
        const struct pb_message m = {.topic = &topic, .system_properties = &p, .body = str_make(body, len)};
        const struct pb_receive_message_response response = {.message = &m};
        const struct pb_type *t = &pb_receive_message_response_type;
        assert_true(pb_read(t, written(&out, t, &response), &a, &got));
        assert_true(str_eq(got.message->body, m.body));
        assert_text(got.message->topic->name, "orders");
        assert_int_equal(got.message->system_properties->queue_id, -7);
        arena_reset(&a);
    }
    arena_free(&a);
    buf_free(&out);
}

static void test_codes(void **state)
{
    assert_text(pb_code_name(PB_MESSAGE_NOT_FOUND), "MESSAGE_NOT_FOUND");
    assert_text(pb_code_name(1), "CODE_UNSPECIFIED");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_message),
        cmocka_unit_test(strings_are_repaired_and_bytes_are_not),
        cmocka_unit_test(test_bytes_of_others),
        cmocka_unit_test(test_enums),
        cmocka_unit_test(numbers_may_have_fractions),
        cmocka_unit_test(test_codes),
        cmocka_unit_test(messages_of_every_length_are_read_back),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
