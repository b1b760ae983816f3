/* Every request of RocketMQ is served, or refused with a reason: tests/harness/data/request-codes.tsv says which. */
#include "client/sync_client.h"
#include "sources.h"
#include "unit/cli/own_server.h"
#include "wire/remoting/codes.h"

#include <fcntl.h>

enum { COLUMNS = 4, TIMEOUT_MS = PATIENCE_MS };

/* ---- a container without brokers, beside the server ---- */

static char container[32];
static pid_t container_process;

static int both_setup(void **state)
{
    char path[128], out[128], setting[32];
    int port = free_block();
    if (server_setup(state))
        return -1;
    snprintf(container, sizeof container, "127.0.0.1:%d", port);
    snprintf(setting, sizeof setting, "listenPort=%d", port);
    snprintf(path, sizeof path, "%s/container.conf", dir);
    snprintf(out, sizeof out, "%s/container", dir);
    close(open(path, O_CREAT | O_WRONLY, 0600));
    container_process = fork();
    if (container_process == 0) {
        char words[][16] = {"container", "-c", "--set", "--listen", "127.0.0.1"};
        if (freopen(out, "w", stdout) == NULL)
            _exit(99);
        exit(cmd_server(7, (char *[]){words[0], words[1], path, words[2], setting, words[3], words[4]}));
    }
    AWAIT(strstr(file_text("container"), "\nready\n"));
    return 0;
}

static int both_teardown(void **state)
{
    kill(container_process, SIGKILL);
    waitpid(container_process, NULL, 0);
    return server_teardown(state);
}

/* ---- the table ---- */

struct row {
    int32_t code;
    struct str name, asked_of, expected;
};

static struct row row_of(struct str line)
{
    struct str columns[COLUMNS];
    struct row r;
    for (size_t i = 0; i < COLUMNS; i++)
        if (!str_split(&line, '\t', &columns[i]))
            fail_msg("a row has %zu columns", i);
    assert_true(str_to_i32(columns[0], &r.code));
    r.name = columns[1];
    r.asked_of = columns[2];
    r.expected = columns[3];
    return r;
}

/* What is wrong with the answer is printed. */
static bool check(const struct row *r, struct sync_client *c)
{
    const struct str refused = STR_LIT("refused: ");
    const char *address = str_eqz(r->asked_of, "broker")      ? broker
                          : str_eqz(r->asked_of, "container") ? container
                                                              : namesrv;
    struct rem_command answer;
    struct rem_frame f;
    struct err err;
    sync_begin(c, &f, r->code);
    if (sync_call(c, address, &f, STR_NULL, &answer, &err)) {
        printf("%d %.*s: %s\n", r->code, STR_ARG(r->name), err.text);
        return false;
    }
    bool is_refused = answer.code == RESP_REQUEST_CODE_NOT_SUPPORTED;
    if (str_starts(r->expected, refused)
            ? is_refused && str_find(answer.remark, str_skip(r->expected, refused.len)) >= 0
            : str_eqz(r->expected, "served") && !is_refused)
        return true;
    printf("%d %.*s: the table says \"%.*s\", the answer is %d \"%.*s\"\n", r->code, STR_ARG(r->name),
           STR_ARG(r->expected), answer.code, STR_ARG(answer.remark));
    return false;
}

static void every_request_is_answered_as_the_table_says(void **state)
{
    static char table[65536];
    FILE *f = fopen(source_file("tests/harness/data/request-codes.tsv"), "r");
    assert_non_null(f);
    struct str rest = str_make(table, fread(table, 1, sizeof table, f)), line;
    fclose(f);
    struct sync_client *c = sync_client_new(TIMEOUT_MS);
    int32_t last = 0;
    int rows = 0, wrong = 0;
    while (str_split(&rest, '\n', &line)) {
        if (line.len == 0 || line.ptr[0] == '#')
            continue;
        struct row r = row_of(line);
        assert_true(r.code > last); /* each once, in order */
        last = r.code;
        rows++;
        wrong += !check(&r, c);
    }
    sync_client_free(c);
    assert_true(rows > 0);
    assert_int_equal(wrong, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(every_request_is_answered_as_the_table_says)};
    return cmocka_run_group_tests(tests, both_setup, both_teardown);
}
