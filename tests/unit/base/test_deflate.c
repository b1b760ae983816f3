/* Compressors are kept between calls, so no call may see a trace of an earlier one. */
#include "base/codec/deflate.h"
#include "base/codec/inflate.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static enum inflate_result (*const inflaters[DEFLATE_FORMATS])(struct str, size_t, struct buf *) = {
    [DEFLATE_ZLIB] = inflate_zlib,
    [DEFLATE_LZ4] = inflate_lz4,
    [DEFLATE_ZSTD] = inflate_zstd,
};

static void expect_round_trip(enum deflate_format format, int level, size_t size)
{
    struct buf plain = {0}, packed = {0}, unpacked = {0};
    for (size_t i = 0; plain.len < size; i++)
        buf_printf(&plain, "{\"order\": %zu, \"level\": %d}\n", i * size, level);
    assert_true(deflate_as(format, level, buf_str(&plain), &packed));
    assert_true(packed.len < plain.len);
    assert_int_equal(inflaters[format](buf_str(&packed), 2 * plain.len, &unpacked), INFLATE_OK);
    assert_true(str_eq(buf_str(&unpacked), buf_str(&plain)));
    buf_free(&plain);
    buf_free(&packed);
    buf_free(&unpacked);
}

static void bodies_of_changing_size_and_level_come_back(void **state)
{
    for (enum deflate_format format = DEFLATE_ZLIB; format < DEFLATE_FORMATS; format++) {
        if (!deflate_can(format))
            continue;
        expect_round_trip(format, 1, 8 << 10);
        expect_round_trip(format, 5, 4 << 10);
        expect_round_trip(format, 12, 512 << 10); /* this compressor of ZSTD is too large to keep */
        expect_round_trip(format, 1, 64 << 10);
        expect_round_trip(format, 1, 8 << 10);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(bodies_of_changing_size_and_level_come_back),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
