/* Refusals in the user's words. program/first_mistakes has those of a real server. */
#include "client/failure.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "client/sync_client.h"
#include "model/refusal.h"

static void remarks_become_advice(void **state)
{
    static const char *const rows[][2] = {
        {"User:shop has no permission to access Topic:pay from ::1, no matched policies. Needed: Pub",
         "user shop has no permission to send to topic pay from ::1. An administrator can allow it: crocket set user shop "
         "--produce pay (or --topic pay, if it also consumes)"},
        {"User:shop has no permission to access Topic:* from 10.0.0.1, no matched policies. Needed: Pub or Get",
         "user shop has no permission for Topic:* from 10.0.0.1. Ask an administrator. Needed: Pub or Get"},
        {"username cannot be null.",
         "this cluster requires a login. Sign in with ROCKETMQ_ACCESS_KEY and ROCKETMQ_SECRET_KEY"},
        {"topic[a] not exist, apply first please! " FAQ, "there is no topic a. To create it: crocket create topic a"},
        {"timer message illegal, the delay time should not be bigger than the max delay 90000ms; or if set del msg, the "
         "delay time should be bigger than the current time",
         "the delay is invalid, or longer than the maximum of 90 seconds (timerMaxDelaySec)"},
        {REM_AT_RISK_TEXT, REM_AT_RISK_TEXT ". It may be stored, so consumers may then get it twice"},
        {"something new" FAQ, "a:1 responds: something new"},
        {"User:", "a:1 responds: User:"},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct err err;
        char plain[PLAIN_ERROR];
        sync_refused("a:1", &(struct rem_command){.code = 16, .remark = str_from(rows[i][0])}, &err);
        assert_string_equal(rmq_plain_error(err.text, plain), rows[i][1]);
    }
}

static void the_words_around_a_refusal_stay(void **state)
{
    static const char *const rows[][2] = {
        {"nothing was changed: a:1 answered with code 16: check signature failed.; try again",
         "nothing was changed: the secret is wrong: check ROCKETMQ_SECRET_KEY, or the keys of your context; try again"},
        {"broker b refuses with code 16: subscription group no permission, shop",
         "broker b responds: group shop is paused"},
        {"cannot connect to a:1", "cannot connect to a:1"},
        {"a:1 answered with code 1", "a:1 answered with code 1"},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char plain[PLAIN_ERROR];
        assert_string_equal(rmq_plain_error(rows[i][0], plain), rows[i][1]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(remarks_become_advice),
                                       cmocka_unit_test(the_words_around_a_refusal_stay)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
