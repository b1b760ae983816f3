/* The table of requests: as RocketMQ names them, and as the servers answer them. */
#include "sources.h"
#include "unit/open_port.h"
#include "wire/remoting/server.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

static void names_and_effects_are_those_of_the_served_requests(void **state)
{
    char line[1024], name[100], asked[20], expected[500];
    int code, rows = 0;
    FILE *table = fopen(source_file("tests/harness/data/request-codes.tsv"), "r");
    assert_non_null(table);
    while (fgets(line, sizeof line, table)) {
        if (sscanf(line, "%d\t%99[^\t]\t%19[^\t]\t%499[^\n]", &code, name, asked, expected) != 4)
            continue;
        const struct rem_request_info *info = rem_request_info(code);
        if (info == NULL || strcmp(info->name, name) != 0)
            fail_msg("%d %s is missing in requests.def, or has another name there", code, name);
        if (strcmp(expected, "served") == 0 && info->effect == REM_UNSERVED)
            fail_msg("%d %s is served, but UNSERVED in requests.def", code, name);
        rows++;
    }
    fclose(table);
    assert_true(rows > 150);
}

static void handle(struct rem_request *rq, const void *header)
{
    rem_reply(rq, RESP_SUCCESS, NULL);
}

static void a_server_refuses_rows_that_the_table_lacks(void **state)
{
    static const struct rem_op unknown[] = {{.code = 987654, .name = "NOBODY_KNOWS_IT", .fn = handle}};
    const struct rem_server_conf conf = {.what = "test", .admit = admit_anyone};
    struct err err;
    assert_null(rem_server_new(&conf, unknown, 1, &err));
    assert_non_null(strstr(err.text, "987654"));
}

static void a_server_needs_an_admission_function(void **state)
{
    struct err err;
    assert_null(rem_server_new(&(struct rem_server_conf){.what = "test"}, NULL, 0, &err));
    assert_non_null(strstr(err.text, "no admission function"));
}

/* The column of a row must not let in more, or fewer, than the table with which a running broker is tested. */
static void permissions_agree_with_those_of_the_broker(void **state)
{
    char line[1024], name[100], needs[200];
    int code, rows = 0;
    FILE *table = fopen(source_file("tests/harness/data/permissions.tsv"), "r");
    assert_non_null(table);
    while (fgets(line, sizeof line, table)) {
        if (sscanf(line, "%d\t%99[^\t]\t%199[^\t\n]", &code, name, needs) != 3)
            continue;
        enum rem_permission p = rem_request_info(code)->permission;
        if ((p == REM_FOR_ANYONE) != (strcmp(needs, "nothing") == 0) ||
            (p == REM_FOR_CLUSTER_GET && !strstr(needs, "Cluster:DefaultCluster=Get")) ||
            (p == REM_FOR_CLUSTER_UPDATE && !strstr(needs, "Cluster:DefaultCluster=Update")))
            fail_msg("%s needs %s, but requests.def has another permission", name, needs);
        rows++;
    }
    fclose(table);
    assert_true(rows > 130);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(names_and_effects_are_those_of_the_served_requests),
        cmocka_unit_test(a_server_refuses_rows_that_the_table_lacks),
        cmocka_unit_test(a_server_needs_an_admission_function),
        cmocka_unit_test(permissions_agree_with_those_of_the_broker),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
