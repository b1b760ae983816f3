/* Which requests change something: what the client holds back is what a server wants a right to change for. */
#include "client/client.h"
#include "sources.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

static bool needs(const char *rights, const char *action)
{
    const char *at = strstr(rights, action);
    return at && at > rights && strchr("=|", at[-1]);
}

static void no_request_that_needs_a_right_to_change_passes_as_reading(void **state)
{
    static const char *const changing[] = {"Create", "Update", "Delete", "Pub"};
    char line[4096], rights[256];
    int code, rows = 0;
    FILE *table = fopen(source_file("tests/harness/data/permissions.tsv"), "r");
    assert_non_null(table);
    while (fgets(line, sizeof line, table)) {
        if (sscanf(line, "%d\t%*[^\t]\t%255[^\t\n]", &code, rights) != 2)
            continue;
        rows++;
        for (size_t i = 0; i < sizeof changing / sizeof changing[0]; i++)
            if (needs(rights, changing[i]) && rmq_only_reads(code))
                fail_msg("request %d needs %s, but is taken for one that only reads", code, rights);
    }
    fclose(table);
    assert_true(rows > 80);
}

static void unknown_requests_are_held_back(void **state)
{
    assert_false(rmq_only_reads(987654));
    assert_true(rmq_only_reads(REQ_GET_ROUTEINFO_BY_TOPIC));
    assert_false(rmq_only_reads(REQ_HEART_BEAT));
    assert_false(rmq_only_reads(REQ_PUT_KV_CONFIG));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(no_request_that_needs_a_right_to_change_passes_as_reading),
        cmocka_unit_test(unknown_requests_are_held_back),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
