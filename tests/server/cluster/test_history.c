/* The checker of histories has to notice each way in which a history can be wrong. */
#include "server/cluster/history.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include <stdlib.h>
#include <string.h>

static int check(const char *text, struct err *err)
{
    struct history_counts counts;
    FILE *f = fmemopen((void *)(uintptr_t)text, strlen(text), "r");
    assert_non_null(f);
    *err = (struct err){0};
    int r = history_check(f, &counts, err);
    fclose(f);
    return r;
}

static void assert_good(const char *text)
{
    struct err err;
    if (check(text, &err))
        fail_msg("%s", err.text);
}

static void assert_found(const char *text, const char *finding)
{
    struct err err;
    assert_int_equal(check(text, &err), -1);
    if (strstr(err.text, finding) == NULL)
        fail_msg("\"%s\" does not say \"%s\"", err.text, finding);
}

/* Two messages one after the other; both are acknowledged, the first was read. */
#define TWO                                                                                                            \
    "send 0 0 broker-a 1\nack 0 0 broker-a 1 0\nread 0 broker-a 1 0 0 0\nsend 0 1 broker-a 1\nack 0 1 broker-a 1 1\n"

static void takes_what_is_right(void **state)
{
    assert_good("");
    assert_good(TWO "stored 0 broker-a 1 0 0 0\nstored 0 broker-a 1 1 0 1\nend 0 broker-a 1 2\n"
                    "stored 1 broker-a 1 0 0 0\nstored 1 broker-a 1 1 0 1\nend 1 broker-a 1 2\n");
    /* Without an answer a message may be there or not. */
    assert_good("send 0 0 broker-a 1\nend 0 broker-a 1 0\n");
    assert_good("send 0 0 broker-a 1\nstored 0 broker-a 1 0 0 0\nend 0 broker-a 1 1\n");
    assert_good("pack 0 0\npack 0 1\nack 0 1 broker-a 1 0\nstored 0 broker-a 1 0 0 1\nend 0 broker-a 1 1\n");
    /* Two under way at once may change places. */
    assert_good("send 0 0 broker-a 1\nsend 1 0 broker-a 1\nack 0 0 broker-a 1 1\nack 1 0 broker-a 1 0\n"
                "stored 0 broker-a 1 0 1 0\nstored 0 broker-a 1 1 0 0\nend 0 broker-a 1 2\n");
}

static void notices_a_loss(void **state)
{
    assert_found("pack 0 0\nack 0 0 broker-a 1 0\nend 0 broker-a 1 0\n", "acknowledged and is LOST");
    assert_found("pack 0 0\nack 0 0 broker-a 1 0\nstored 0 broker-b 1 0 0 0\n", "nobody sent message 0:0 there");
    assert_found(TWO "stored 0 broker-a 1 0 0 0\nend 0 broker-a 1 1\n", "acknowledged and is LOST");
    assert_found("send 0 0 broker-a 1\nread 0 broker-a 1 0 0 0\nend 0 broker-a 1 0\n",
                 "given to a consumer and is LOST");
    assert_found(TWO "stored 0 broker-a 1 0 0 0\nstored 0 broker-a 1 1 0 1\nend 0 broker-a 1 2\n"
                     "stored 1 broker-a 1 0 0 0\nend 1 broker-a 1 1\n",
                 "replica 1 ends at 1");
    assert_found(TWO, "was not read at the end");
    assert_found(TWO "stored 0 broker-a 1 0 0 0\nend 0 broker-a 1 2\n", "only those below 1 can be read");
}

static void notices_a_change(void **state)
{
    assert_found("send 0 0 broker-a 1\nsend 1 0 broker-a 1\nack 0 0 broker-a 1 0\nstored 0 broker-a 1 0 1 0\n",
                 "CHANGED");
    assert_found("send 0 0 broker-a 1\nsend 1 0 broker-a 1\nread 0 broker-a 1 0 0 0\nread 1 broker-a 1 0 1 0\n",
                 "CHANGED");
    assert_found("send 0 0 broker-a 1\nsend 1 0 broker-a 1\nack 0 0 broker-a 1 0\nack 1 0 broker-a 1 0\n", "CHANGED");
    assert_found("stored 0 broker-a 1 0 -1 -1\n", "nobody sent");
    assert_found("send 0 0 broker-a 1\nstored 0 broker-a 2 0 0 0\n", "nobody sent");
    assert_found("send 0 0 broker-a 1\nstored 0 broker-b 1 0 0 0\n", "nobody sent");
}

static void notices_a_wrong_order(void **state)
{
    assert_found(TWO "stored 0 broker-a 1 1 0 1\n", "GAP");
    assert_found("send 0 0 broker-a 1\nread 0 broker-a 1 3 0 0\n", "GAP");
    assert_found("send 0 0 broker-a 1\nstored 0 broker-a 1 0 0 0\nstored 0 broker-a 1 1 0 0\n", "TWICE");
    assert_found("send 0 0 broker-a 1\nack 0 0 broker-a 1 1\nsend 1 0 broker-a 1\nack 1 0 broker-a 1 0\n", "BEFORE");
    assert_found("send 0 0 broker-a 1\nsend 0 1 broker-a 1\nread 0 broker-a 1 0 0 0\nread 0 broker-a 1 1 0 1\n"
                 "send 1 0 broker-a 1\nack 1 0 broker-a 1 1\n",
                 "CHANGED");
}

static void notices_a_consumer_sent_elsewhere(void **state)
{
    assert_found(TWO "moved 0 broker-a 1 0\n", "was at 1 and is SENT to 0");
}

static void notices_what_is_no_history(void **state)
{
    assert_found("sent 0 0 broker-a 1\n", "line 1 ");
    assert_found("send 0 0 broker-a 1\nack 0 0 brok", "line 2 ");
    assert_found("send 99 0 broker-a 1\n", "line 1 ");
    assert_found("ack 0 0 broker-a 1 -4\n", "line 1 ");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(takes_what_is_right),
        cmocka_unit_test(notices_a_loss),
        cmocka_unit_test(notices_a_change),
        cmocka_unit_test(notices_a_wrong_order),
        cmocka_unit_test(notices_a_consumer_sent_elsewhere),
        cmocka_unit_test(notices_what_is_no_history),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
