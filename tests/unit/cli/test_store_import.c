/* "crocket store import" of what "crocket store export" wrote, and the other tools on what is no store. */
#include "cli/cmd.h"
#include "cli/store/store_tool.h"
#include "store/clean.h"
#include "store/store_conf.h"
#include "unit/printed.h"
#include "unit/store/tmpdir.h"

#include <string.h>
#include <unistd.h>

static struct tmpdir dir;
static const char *out;
static char log_dirs[900]; /* --commitlog; "": in the store */

static const char *path(const char *name)
{
    static char text[4][400];
    static int at;
    at = (at + 1) % 4;
    snprintf(text[at], sizeof text[at], "%s/%s", dir.path, name);
    return text[at];
}

/* crocket store TOOL OPTIONS DIR with this standard input; its output is in out. */
static int tool(const char *name, const char *store, const char *input)
{
    char words[8][40] = {"store", "--log-size", "1048576", "--queue-size", "20000", "--json", "--commitlog"}, which[20],
         where[400];
    FILE *f = fopen(path("in"), "w");
    fputs(input, f);
    fclose(f);
    snprintf(which, sizeof which, "%s", name);
    snprintf(where, sizeof where, "%s", path(store));
    char *argv[10] = {words[0], which, where};
    const bool imports = strcmp(name, "import") == 0, unshares = strcmp(name, "unshare") == 0;
    int given = 3;
    for (int i = imports ? 1 : 3; i <= 4 && (imports || unshares); i++)
        argv[given++] = words[i];
    if (!unshares)
        argv[given++] = words[5];
    if (*log_dirs) {
        argv[given++] = words[6];
        argv[given++] = log_dirs;
    }
    assert_non_null(freopen(path("in"), "r", stdin));
    const struct printed p = printed_begin(true);
    int code = cmd_store(given, argv);
    out = printed_end(&p);
    return code;
}

static void has(const char *part)
{
    if (strstr(out, part) == NULL)
        fail_msg("'%s' is not in: %s", part, out);
}

#define HOSTS "\"bornHost\":\"10.0.0.7:4711\",\"storeHost\":\"[::1]:10911\""

static void an_export_comes_back(void **state)
{
    static const char lines[] =
        "{\"topic\":\"T\",\"queueId\":2,\"bornTimestamp\":5,\"flag\":3,\"sysFlag\":8,\"reconsumeTimes\":1," HOSTS
        ",\"properties\":{\"TAGS\":\"red\",\"KEYS\":\"k\"},\"body\":\"say \\\"hi\\\"\"}\n"
        "\n"
        "{\"topic\":\"T\",\"queueId\":0," HOSTS ",\"properties\":{},\"bodyHex\":\"ff0001\"}\n"
        "{\"topic\":\"SCHEDULE_TOPIC_XXXX\",\"queueId\":0," HOSTS ",\"properties\":{},\"body\":\"later\"}\n"
        "{\"topic\":\"%RETRY%g\",\"queueId\":0," HOSTS ",\"properties\":{},\"body\":\"again\"}\n";
    assert_int_equal(tool("import", "new", lines), 0);
    has("{\"imported\":2,\"leftOut\":2}");
    assert_int_equal(access(path("new/config/access.json"), F_OK), 0); /* not taken for that of an older release */
    assert_int_equal(tool("check", "new", ""), 0);
    has("\"messages\":2");
    assert_int_equal(tool("export", "new", ""), 0);
    has("\"topic\":\"T\",\"queueId\":2,\"queueOffset\":0");
    has("\"bornHost\":\"10.0.0.7:4711\",\"storeHost\":\"[::1]:10911\",\"flag\":3,");
    has("\"bornTimestamp\":5,");
    has("\"reconsumeTimes\":1,");
    has("\"properties\":{\"TAGS\":\"red\",\"KEYS\":\"k\"},\"body\":\"say \\\"hi\\\"\"}");
    has("\"bodyHex\":\"ff0001\"");

    /* All of it once more, behind what is there. */
    char *exported = strdup(out);
    assert_int_equal(tool("import", "new", exported), 0);
    has("{\"imported\":2,\"leftOut\":0}");
    free(exported);
    assert_int_equal(tool("export", "new", ""), 0);
    has("\"topic\":\"T\",\"queueId\":2,\"queueOffset\":1");
}

static void a_bad_line_is_named(void **state)
{
    assert_int_equal(
        tool("import", "bad", "{\"topic\":\"T\",\"queueId\":0," HOSTS ",\"properties\":{},\"body\":\"\"}\nhello\n"), 1);
    has("\"imported\":1");
    has("line 2 is not a message");
    assert_int_equal(
        tool("import", "bad", "{\"topic\":\"T\",\"queueId\":0,\"bornHost\":\"[:5\",\"properties\":{},\"body\":\"\"}\n"),
        1);
    has("line 1 is not a message");
}

static void a_check_of_nothing_fails(void **state)
{
    mkdir(path("empty"), 0777);
    assert_int_equal(tool("check", "empty", ""), 1);
    has("there are no commit log files in");
}

#define LINE "{\"topic\":\"T\",\"queueId\":0," HOSTS ",\"properties\":{},\"body\":\"x\"}\n"

static _Atomic int syncs;

int fdatasync(int fd)
{
    syncs++;
    return fsync(fd);
}

static void messages_are_synced_together(void **state)
{
    enum { MESSAGES = 1000, SIZE = sizeof LINE - 1 };
    static char lines[MESSAGES * SIZE + 1];
    for (size_t i = 0; i < MESSAGES; i++)
        memcpy(lines + i * SIZE, LINE, SIZE);
    syncs = 0;
    assert_int_equal(tool("import", "many", lines), 0);
    has("\"imported\":1000,");
    assert_in_range(syncs, 1, MESSAGES / 10);
}

static void a_member_of_a_group_refuses_an_import(void **state)
{
    mkdir(path("member"), 0777);
    fclose(fopen(path("member/brokerIdentity"), "w"));
    assert_int_equal(tool("import", "member", LINE), 1);
    has("crocket store import --namesrvAddr");
    assert_int_not_equal(access(path("member/commitlog"), F_OK), 0);
}

static void tools_take_the_directory_of_a_machine(void **state)
{
    mkdir(path("machine"), 0777);
    assert_int_equal(tool("import", "machine/broker-a", LINE), 0);
    assert_int_equal(tool("import", "machine/broker-b", LINE LINE), 0);
    assert_int_equal(tool("check", "machine", ""), 0);
    has("\"messages\":1,");
    has("\"messages\":2,");
    assert_int_equal(tool("export", "machine", ""), 0);
    has("\"queueOffset\":1");

    /* A single broker's directory that became a part of a cluster. */
    assert_int_equal(tool("import", "machine", LINE LINE LINE), 0);
    assert_int_equal(tool("check", "machine", ""), 0);
    has("\"messages\":3,");
    has("\"messages\":2,");

    /* One bad store is enough. */
    assert_int_equal(truncate(path("machine/broker-b/commitlog/00000000000000000000"), 100), 0);
    assert_int_equal(tool("check", "machine", ""), 2);
    has("\"messages\":3,");
}

static void a_log_in_several_folders_is_found(void **state)
{
    static char lines[3 << 20];
    char *at = lines;
    for (int i = 0; i < 30; i++) /* for three files */
        at += sprintf(at, "{\"topic\":\"T\",\"queueId\":0," HOSTS ",\"properties\":{},\"body\":\"%080000d\"}\n", i);
    snprintf(log_dirs, sizeof log_dirs, "%s,%s", path("a"), path("b"));
    assert_int_equal(tool("import", "parted", lines), 0);
    assert_int_equal(tool("unshare", "parted", ""), 0);
    assert_int_equal(tool("check", "parted", ""), 0);
    has("\"messages\":30,");
    snprintf(log_dirs, sizeof log_dirs, "%s", path("nowhere"));
    assert_int_equal(tool("unshare", "parted", ""), 1);
    has("what storePathCommitLog says");
    log_dirs[0] = '\0';
}

/* A year of messages on a disk that is nearly full, at the hour when brokers delete. */
static void tools_delete_no_messages(void **state)
{
    static const struct args none;
    struct store_conf c = {0};
    assert_int_equal(store_tool_conf(&none, path("old"), &c, NULL), 0);
    const struct clean_rules rules = {c.deleteWhen,
                                      c.fileReservedTime,
                                      c.diskMaxUsedSpaceRatio,
                                      c.diskSpaceCleanForciblyRatio,
                                      c.diskSpaceWarningLevelRatio,
                                      c.cleanFileForciblyEnable,
                                      c.deleteFileBatchMax,
                                      0};
    const struct clean_state state_now = {
        .now_ms = INT64_C(1800000000000), .hour = 4, .log_ratio = 0.89, .no_room = true};
    assert_false(rules.may_force || clean_is_expired(&rules, &state_now, state_now.now_ms - INT64_C(31536000000)));
    conf_free(&store_conf_table, &c);
}

static int start(void **state)
{
    tmpdir_make(&dir);
    return 0;
}

static int finish(void **state)
{
    tmpdir_remove(&dir);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_export_comes_back),
        cmocka_unit_test(a_bad_line_is_named),
        cmocka_unit_test(messages_are_synced_together),
        cmocka_unit_test(a_check_of_nothing_fails),
        cmocka_unit_test(a_member_of_a_group_refuses_an_import),
        cmocka_unit_test(tools_take_the_directory_of_a_machine),
        cmocka_unit_test(a_log_in_several_folders_is_found),
        cmocka_unit_test(tools_delete_no_messages),
    };
    return cmocka_run_group_tests(tests, start, finish);
}
