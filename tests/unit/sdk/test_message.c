/* Messages as values. */
#include "sdk/message.h"

#include "base/codec/deflate.h"
#include "unit/outcome.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>

#include <cmocka.h>

static void a_property_may_come_from_the_message_itself(void **state)
{
    crocket_message *m = crocket_message_new("T", "hello", 5);
    const char *name, *value;
    size_t at = 0;
    crocket_message_set(m, "first", "1");
    crocket_message_set(m, "second", "a long text, so that the memory has to grow for another one of the same size");
    assert_true(crocket_message_set(m, "first", crocket_message_get(m, "second")));
    assert_string_equal(crocket_message_get(m, "first"), crocket_message_get(m, "second"));
    assert_true(crocket_message_next(m, &at, &name, &value));
    assert_true(crocket_message_set(m, name, "2"));
    assert_string_equal(crocket_message_get(m, "second"), "2");
    crocket_message_set(m, "second", NULL);
    assert_null(crocket_message_get(m, "second"));
    crocket_message_free(m);
}

static void properties_have_kinds(void **state)
{
    assert_int_equal(crocket_property_kind("country"), CROCKET_CONTENT);
    assert_int_equal(crocket_property_kind(CROCKET_TAG), CROCKET_CONTENT);
    assert_int_equal(crocket_property_kind(CROCKET_SHARDING_KEY), CROCKET_CONTENT);
    assert_int_equal(crocket_property_kind(CROCKET_DELAY_MS), CROCKET_DELIVERY);
    assert_int_equal(crocket_property_kind("TRANSACTION_CHECK_TIMES"), CROCKET_DELIVERY);
    assert_int_equal(crocket_property_kind("UNIQ_KEY"), CROCKET_RESERVED);
}

/* All texts of up to seven of these bytes, placed so that they cross a word. */
static void odd_properties_are_read_as_the_broker_reads_them(void **state)
{
    static const char bytes[] = {0, 1, 2, 3, (char)0x81};
    const crocket_queue *queue = crocket_queue_of("T", "b", 0);
    char text[16] = "a\x01"
                    "bc\x02";
    for (size_t len = 0, texts = 1; len <= 7; len++, texts *= sizeof bytes) {
        for (size_t n = 0; n < texts; n++) {
            for (size_t i = 0, digits = n; i < len; i++, digits /= sizeof bytes)
                text[5 + i] = bytes[digits % sizeof bytes];
            const struct msg r = {.topic = STR_LIT("T"), .body = STR_LIT(""), .properties = str_make(text, 5 + len)};
            crocket_message *m = message_delivered(&r, queue, NULL, NULL);
            const char *got_name, *got_value;
            size_t at = 0;
            for (struct str rest = r.properties, name, value; msg_property_next(&rest, &name, &value);)
                if (!memchr(name.ptr, 0, name.len) && !memchr(value.ptr, 0, value.len))
                    assert_true(crocket_message_next(m, &at, &got_name, &got_value) && str_eqz(name, got_name) &&
                                str_eqz(value, got_value));
            assert_int_equal(at, m->properties.len);
            crocket_message_free(m);
        }
    }
}

static void a_received_message_knows_its_record(void **state)
{
    const struct msg r = {
        .topic = STR_LIT("T"),
        .body = STR_LIT("hello"),
        .properties = STR_LIT("a\x01"
                              "1\x02"),
        .prepared_transaction_offset = 7,
        .born_host = {.addr = {10, 0, 0, 1}, .addr_len = 4, .port = 5},
        .store_host = {.addr = {10, 0, 0, 2}, .addr_len = 4, .port = 6},
    };
    crocket_message *m = message_received(&r, STR_LIT("b"), NULL);
    assert_int_equal(m->stored_size, MSG_FIXED_V4 + 1 + 5 + 4);
    assert_int_equal(m->prepared_offset, 7);
    assert_memory_equal(&m->born_host, &r.born_host, sizeof r.born_host);
    crocket_message_free(m);
}

/* Who lacks the memory for a message may get it again, who cannot read it never will. */
static void a_body_that_does_not_fit_into_memory_is_not_damaged(void **state)
{
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
    skip_because("sanitizers end a process that lacks memory");
#else
    enum { SIZE = 32 << 20 };
    struct buf packed = {0};
    char *body = calloc(1, SIZE);
    struct rlimit before, none;
    bool damaged = true;
    assert_true(deflate_as(DEFLATE_ZLIB, 1, str_make(body, SIZE), &packed));
    struct msg r = {.topic = STR_LIT("T"), .body = buf_str(&packed), .sys_flag = MSG_FLAG_COMPRESSED};
    free(body);
    assert_int_equal(getrlimit(RLIMIT_AS, &before), 0);
    none = before;
    none.rlim_cur = 0;
    assert_int_equal(setrlimit(RLIMIT_AS, &none), 0);
    crocket_message *m = message_received(&r, STR_LIT("b"), &damaged);
    assert_int_equal(setrlimit(RLIMIT_AS, &before), 0);
    assert_null(m);
    assert_false(damaged);
    m = message_received(&r, STR_LIT("b"), &damaged);
    assert_non_null(m);
    crocket_message_free(m);
    r.body.len /= 2;
    assert_null(message_received(&r, STR_LIT("b"), &damaged));
    assert_true(damaged);
    buf_free(&packed);
#endif
}

static void properties_outgrow_the_message(void **state)
{
    crocket_message *m = crocket_message_new("T", NULL, 0);
    char name[16];
    assert_string_equal(crocket_message_body(m, NULL), "");
    assert_true(crocket_message_set(m, "p0", "the value that each property takes from the one before it"));
    for (int i = 1; i < 100; i++) {
        snprintf(name, sizeof name, "p%d", i - 1);
        const char *value = crocket_message_get(m, name);
        snprintf(name, sizeof name, "p%d", i);
        assert_true(crocket_message_set(m, name, value));
    }
    assert_string_equal(crocket_message_get(m, "p99"), crocket_message_get(m, "p0"));
    assert_string_equal(crocket_message_topic(m), "T");
    crocket_message_free(m);
}

static void expect_only_last(struct str properties)
{
    const struct msg r = {.topic = STR_LIT("T"), .body = STR_LIT("hello"), .properties = properties};
    crocket_message *m = message_delivered(&r, crocket_queue_of("T", "b", 1), NULL, NULL);
    const char *name, *value;
    size_t at = 0;
    assert_true(crocket_message_next(m, &at, &name, &value));
    assert_string_equal(name, "last");
    assert_string_equal(value, "z");
    assert_false(crocket_message_next(m, &at, &name, &value));
    crocket_message_free(m);
}

static void a_delivery_leaves_out_its_delay_and_what_has_a_nul(void **state)
{
    expect_only_last(STR_LIT("DELAY\0013\002bad\001a\000b\002last\001z"));
    expect_only_last(STR_LIT("DELAY\0013\002last\001z"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_property_may_come_from_the_message_itself),
        cmocka_unit_test(properties_have_kinds),
        cmocka_unit_test(properties_outgrow_the_message),
        cmocka_unit_test(a_delivery_leaves_out_its_delay_and_what_has_a_nul),
        cmocka_unit_test(odd_properties_are_read_as_the_broker_reads_them),
        cmocka_unit_test(a_received_message_knows_its_record),
        cmocka_unit_test(a_body_that_does_not_fit_into_memory_is_not_damaged),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
