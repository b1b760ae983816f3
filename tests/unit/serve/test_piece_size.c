/* How large the pieces of the log become on links of different speeds. */
#include "serve/ha/piece_size.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

enum { KIB = 1024, MOST = 256 * KIB, FAST = 100000, SLOW = 100 /* bytes in a millisecond */ };

static struct piece_size size;
static struct store_conf conf;
static int64_t now_ms;

static int setup(void **state)
{
    size = (struct piece_size){0};
    conf = (struct store_conf){.haTransferBatchSize = MOST};
    now_ms = 5000;
    return 0;
}

/* Sends pieces one after the other. Returns the size of the next one. */
static int64_t copy(int pieces, int64_t speed)
{
    for (int i = 0; i < pieces; i++) {
        int64_t bytes = piece_size_max(&size, &conf);
        piece_size_sent(&size, size.has, now_ms);
        now_ms += bytes / speed;
        piece_size_reported(&size, size.has + bytes, now_ms);
    }
    return piece_size_max(&size, &conf);
}

static void pieces_follow_the_link(void **state)
{
    assert_int_equal(copy(0, FAST), PIECE_LEAST);
    assert_int_equal(copy(10, SLOW), PIECE_LEAST);
    assert_int_equal(copy(5, FAST), MOST);
    assert_in_range(copy(1, 1000), 90 * KIB, 100 * KIB);
    assert_int_equal(copy(1, SLOW), PIECE_LEAST);
}

static void a_pause_is_no_slow_link(void **state)
{
    copy(5, FAST);
    now_ms += 60000;
    piece_size_reported(&size, size.has, now_ms); /* a heartbeat */
    assert_int_equal(copy(1, FAST), MOST);
}

static void more_pieces_on_the_way_do_not_hide_a_slow_link(void **state)
{
    copy(5, FAST);
    piece_size_sent(&size, size.has, now_ms);
    now_ms += MOST / SLOW;
    piece_size_sent(&size, size.has + MOST, now_ms);
    piece_size_reported(&size, size.has + MOST, now_ms);
    assert_int_equal(piece_size_max(&size, &conf), PIECE_LEAST);
}

static void one_early_report_is_no_fast_link(void **state)
{
    copy(10, SLOW);
    assert_in_range(copy(1, FAST), PIECE_LEAST, 2 * PIECE_LEAST);
}

static void the_settings_hold(void **state)
{
    conf.haTransferBatchSize = 1000;
    assert_int_equal(copy(20, FAST), 1000);
    conf.haTransferBatchSize = 4 * MOST;
    assert_int_equal(copy(20, FAST), 4 * MOST);
    conf.haFlowControlEnable = true;
    conf.maxHaTransferByteInSecond = 500000;
    assert_int_equal(copy(20, FAST), 50000);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(pieces_follow_the_link, setup),
        cmocka_unit_test_setup(a_pause_is_no_slow_link, setup),
        cmocka_unit_test_setup(more_pieces_on_the_way_do_not_hide_a_slow_link, setup),
        cmocka_unit_test_setup(one_early_report_is_no_fast_link, setup),
        cmocka_unit_test_setup(the_settings_hold, setup),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
