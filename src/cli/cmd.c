#include "cli/cmd.h"

#include "admin/plain/words.h"
#include "admin/print/safe_text.h"
#include "admin/print/terminal.h"
#include "base/need.h"
#include "client/failure.h"
#include "message/topic_names.h"

#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

void cmd_help(const char *usage, const char *text, const struct arg_option *options, size_t count)
{
    struct buf out = {0};
    buf_printf(&out, "usage: %s\n\n%s\n", usage, text);
    if (count) {
        buf_add_lit(&out, "\noptions:\n");
        args_help(&out, options, count);
    }
    terminal_print_lines(need_text(&out), 0);
    buf_free(&out);
}

void cmd_print(struct buf *out)
{
    if (need_text(out).len)
        fwrite(out->data, 1, out->len, stdout);
    buf_free(out);
}

int cmd_options(struct args *a, const char *usage, const char *text, bool words, const struct arg_option *options,
                size_t count, int argc, char **argv)
{
    struct err err;
    if (args_parse(a, options, count, argc, argv, &err))
        return cmd_fail(&err);
    if (args_wants_help(a)) {
        cmd_help(usage, text, options, count);
        return 0;
    }
    return a->plain_count && !words
               ? cmd_wrongf("unexpected argument \"%s\"; crocket %s --help lists the options", a->plain[0], argv[0])
               : CMD_GO_ON;
}

int cmd_check_name(struct str name, struct err *err)
{
    if (name.len == 0 || name.len > DERIVED_NAME_MAX)
        return err_set(err, ARGS_WRONG, "the name of a topic or group is %s", name.len ? "too long" : "empty");
    return words_check_name(name, err);
}

static void complain(const char *fmt, va_list ap) __attribute__((format(printf, 1, 0)));
static void complain(const char *fmt, va_list ap)
{
    char *text, plain[PLAIN_ERROR];
    need_ok(vasprintf(&text, fmt, ap) >= 0);
    fflush(stdout);
    fputs("crocket: ", stderr);
    safe_print_lines(stderr, str_from(rmq_plain_error(text, plain)));
    free(text);
    fputc('\n', stderr);
}

int cmd_fail(const struct err *err)
{
    if (err->code == ARGS_WRONG)
        return cmd_wrongf("%s", err->text);
    if (err->code == ERR_RESP(TOPIC_NOT_EXIST))
        return cmd_failf("%s; \"crocket topics\" lists the topics", err->text);
    return cmd_failf("%s", err->text);
}

int cmd_failf(const char *fmt, ...)
{
    va_list ap;
    va_start(ap, fmt);
    complain(fmt, ap);
    va_end(ap);
    return 1;
}

int cmd_wrongf(const char *fmt, ...)
{
    va_list ap;
    va_start(ap, fmt);
    complain(fmt, ap);
    va_end(ap);
    return 2;
}

void cmd_begin(void)
{
    int fd;
    do
        fd = open("/dev/null", O_RDONLY); /* read-only, so that writing fails as it does on a closed file */
    while (fd >= 0 && fd <= STDERR_FILENO);
    if (fd >= 0)
        close(fd);
}

int cmd_end(int exit_code)
{
    errno = 0;
    bool whole = fflush(stdout) == 0 && !ferror(stdout);
    if (whole || exit_code)
        return exit_code;
    return cmd_failf("the output is incomplete: it could not be written%s%s", errno ? ": " : "",
                     errno ? strerror(errno) : "");
}
