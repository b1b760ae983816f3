/* What scripts look for in the output is still printed: tests/harness/data/output-texts.tsv against a running server. */
#include "admin/admin.h"
#include "sources.h"
#include "unit/cli/own_server.h"
#include "unit/printed.h"

#include <fcntl.h>
#include <regex.h>
#include <sys/mman.h>
#include <unistd.h>

static const struct {
    const char *name;
    int (*run)(int argc, char **argv);
} tools[] = {{"admin", admin_main},  {"send", cmd_send},     {"tail", cmd_tail},       {"top", cmd_top},
             {"health", cmd_health}, {"doctor", cmd_doctor}, {"history", cmd_history}, {"mqshutdown", cmd_mqshutdown}};

/* Runs a command line; its output is the result. */
static const char *printed_by(const char *line)
{
    char words[512];
    char *argv[64];
    int argc = 0;
    snprintf(words, sizeof words, "%s", line);
    for (char *save, *word = strtok_r(words, " ", &save); word && argc < 64; word = strtok_r(NULL, " ", &save))
        argv[argc++] = strcmp(word, "BROKER") == 0 ? broker : word;
    const struct printed p = printed_begin(false);
    for (size_t i = 0; i < sizeof tools / sizeof tools[0]; i++)
        if (strcmp(tools[i].name, argv[0]) == 0)
            tools[i].run(argc, argv);
    return printed_end(&p);
}

static bool matches(const char *where, const char *expression)
{
    regex_t r;
    assert_int_equal(regcomp(&r, expression, REG_EXTENDED | REG_NEWLINE | REG_NOSUB), 0);
    bool found = regexec(&r, where, 0, NULL, 0) == 0;
    regfree(&r);
    return found;
}

/* This test is linked with the whole product, and has the texts only in a file. */
static bool is_in_the_program(const char *what)
{
    int fd = open("/proc/self/exe", O_RDONLY | O_CLOEXEC);
    assert_true(fd >= 0);
    size_t size = (size_t)lseek(fd, 0, SEEK_END);
    void *program = mmap(NULL, size, PROT_READ, MAP_PRIVATE, fd, 0);
    assert_true(program != MAP_FAILED);
    bool found = memmem(program, size, what, strlen(what)) != NULL;
    munmap(program, size);
    close(fd);
    return found;
}

static void texts_that_scripts_look_for_are_printed(void **state)
{
    char line[1024];
    int checked = 0, missing = 0;
    FILE *f = fopen(source_file("tests/harness/data/output-texts.tsv"), "r");
    assert_non_null(f);
    while (fgets(line, sizeof line, f)) {
        char *save, *by = strtok_r(line, "\t", &save), *what = strtok_r(NULL, "\t", &save);
        if (by[0] == '#')
            continue;
        assert_non_null(what);
        const char *where = strcmp(by, "program") == 0  ? NULL
                            : strcmp(by, "server") == 0 ? file_text("out")
                                                        : printed_by(by);
        bool found = where ? matches(where, what) : is_in_the_program(what);
        if (!found)
            print_error("%s: \"%s\" is not in:\n%s\n", by, what, where ? where : "the executable");
        checked++;
        missing += !found;
    }
    fclose(f);
    assert_true(checked > 30);
    assert_int_equal(missing, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(texts_that_scripts_look_for_are_printed)};
    return cmocka_run_group_tests(tests, server_setup, server_teardown);
}
