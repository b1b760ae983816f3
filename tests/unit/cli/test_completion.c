/* What shells are offered, and what contexts take from a command line. */
#include "admin/admin.h"
#include "cli/cmd.h"
#include "cli/completion/completion.h"
#include "cli/context/context.h"
#include "unit/canned_server.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/stat.h>

#include <cmocka.h>

static const struct subcommand subcommands[] = {
    {"server", cmd_server, "run"},
    {"admin", admin_main, "administer", .is_client = true},
    {"send", cmd_send, "send", .is_client = true},
    {"tail", cmd_tail, "print", .is_client = true},
};
enum { SUBCOMMANDS = sizeof subcommands / sizeof subcommands[0] };

static char folder[] = "/tmp/crocket-contexts-XXXXXX";
static char offered[65536];

/* The words of a line; a space at its end begins a new one. */
static const char *complete(const char *line)
{
    char copy[256], *words[32], *save, nothing[] = "";
    struct buf out = {0};
    int n = 0;
    snprintf(copy, sizeof copy, "%s", line);
    for (char *word = strtok_r(copy, " ", &save); word; word = strtok_r(NULL, " ", &save))
        words[n++] = word;
    if (line[strlen(line) - 1] == ' ')
        words[n++] = nothing;
    completion_words(subcommands, SUBCOMMANDS, n, words, &out);
    snprintf(offered, sizeof offered, "%.*s", STR_ARG(buf_str(&out)));
    buf_free(&out);
    return offered;
}

static void subcommands_commands_and_options_are_offered(void **state)
{
    assert_string_equal(complete("crocket se"), "server\trun\nsend\tsend\n");
    assert_string_equal(complete("crocket admin topicSt"), "topicStatus\tshow the offsets of a topic's queues\n");
    assert_string_equal(complete("mqadmin topicSt"), "topicStatus\tshow the offsets of a topic's queues\n");
    assert_string_equal(complete("crocket help ta"), "tail\tprint\ntask-queues\tpage of the manual\n");
    assert_string_equal(complete("crocket help glo"), "glossary\tpage of the manual\n");
    assert_string_equal(complete("crocket glo"), "");
    assert_string_equal(complete("crocket tail T --from-b"), "--from-beginning\tstart with the oldest message\n");
    assert_string_equal(complete("crocket admin updateTopic -o t"), "true\n");
    assert_string_equal(complete("crocket send T "), COMPLETE_FILES);
    assert_string_equal(complete("crocket nothing "), "");
}

/* Whoever may create a topic must not get a word into the shell of those who press the tab key. */
static void names_that_a_shell_would_run_are_not_offered(void **state)
{
    static const struct canned_answer answers[] = {
        {REQ_GET_ALL_TOPIC_LIST_FROM_NAMESERVER,
         .body = "{'topicList':['orders','$(reboot)','a;b','a b','%RETRY%G','\x1b[2J','`x`','a|b']}"}};
    struct canned_server server;
    canned_start(&server, answers, 1);
    setenv("NAMESRV_ADDR", server.address, 1);
    for (int i = 0; i < 100 && *complete("crocket tail ") == '\0'; i++) /* it does not wait long for a server */
        continue;
    canned_stop(&server);
    buf_free(&server.asked);
    unsetenv("NAMESRV_ADDR");
    assert_string_equal(offered, "orders\n");
}

/* ---- contexts ---- */

static void write_contexts(const char *text)
{
    char path[128];
    snprintf(path, sizeof path, "%s/crocket", folder);
    mkdir(path, 0700);
    snprintf(path, sizeof path, "%s/crocket/contexts.json", folder);
    FILE *f = fopen(path, "w");
    assert_non_null(f);
    fputs(text, f);
    fclose(f);
}

/* Enters with these words of "crocket send", which are changed. */
static int enter(int *argc, char **argv, struct err *err)
{
    unsetenv("NAMESRV_ADDR");
    return context_enter(&subcommands[2], argc, argv, err);
}

static void a_context_is_taken_out_of_the_words(void **state)
{
    char words[][16] = {"send", "T", "--context", "prod", "-m", "--yes"};
    char *argv[] = {words[0], words[1], words[2], words[3], words[4], words[5], NULL};
    int argc = 6;
    struct err err;
    write_contexts("{'contexts':{'prod':{'namesrvAddr':'a:1;b:2'}}}");
    assert_int_equal(enter(&argc, argv, &err), 0);
    assert_string_equal(getenv("NAMESRV_ADDR"), "a:1;b:2");
    assert_int_equal(argc, 4);
    assert_string_equal(argv[3], "--yes"); /* the text of the message */
    assert_null(argv[4]);
}

static void servers_on_the_command_line_need_no_context(void **state)
{
    char words[][16] = {"send", "T", "-n", "c:3"};
    char *argv[] = {words[0], words[1], words[2], words[3], NULL};
    int argc = 4;
    struct err err;
    write_contexts("{'current':'prod','contexts':{'prod':{'namesrvAddr':'a:1','credentials':'/nowhere'}}}");
    assert_int_equal(enter(&argc, argv, &err), 0);
    assert_null(getenv("NAMESRV_ADDR"));
    argc = 2;
    assert_int_equal(enter(&argc, argv, &err), -1);
    assert_non_null(strstr(err.text, "/nowhere"));
}

static void a_file_that_cannot_be_read_is_told(void **state)
{
    char word[] = "send", *argv[] = {word, NULL};
    int argc = 1;
    struct err err;
    write_contexts("{'contexts':");
    assert_int_equal(enter(&argc, argv, &err), -1);
    assert_non_null(strstr(err.text, "contexts.json"));
}

static int setup(void **state)
{
    unsetenv("NAMESRV_ADDR");
    unsetenv("CROCKET_CONTEXT");
    return mkdtemp(folder) ? setenv("XDG_CONFIG_HOME", folder, 1) : -1;
}

static int teardown(void **state)
{
    char line[64];
    snprintf(line, sizeof line, "rm -rf %s", folder);
    return system(line);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(subcommands_commands_and_options_are_offered),
        cmocka_unit_test(names_that_a_shell_would_run_are_not_offered),
        cmocka_unit_test(a_context_is_taken_out_of_the_words),
        cmocka_unit_test(servers_on_the_command_line_need_no_context),
        cmocka_unit_test(a_file_that_cannot_be_read_is_told),
    };
    return cmocka_run_group_tests(tests, setup, teardown);
}
