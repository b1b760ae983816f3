/*
 * Runs an administration command:
 *   1. Find the command, and parse its options and those that all commands have.
 *   2. Run it: once, repeatedly with --watch (watch.c), or with --dry-run without its changes (dry_run.h).
 *   3. Print text while the command runs, and JSON when it has ended.
 *
 * If a command fails, the reason follows its output on standard error. With --json, standard output has the reason,
 * too, but no incomplete document.
 */
#include "admin/admin.h"

#include "admin/admin_int.h"
#include "admin/preview/dry_run.h"
#include "admin/print/screen.h"
#include "client/tls_option.h"
#include "os/thread.h"

#include "admin/print/safe_text.h"
#include "base/need.h"
#include "base/time_read.h"
#include <errno.h>
#include <stdio.h>

enum { WATCH_S = 2 };

/* Options of all commands. */
static const struct arg_option common[] = {
    {"n", "namesrvAddr", "ADDRS", false,
     "name servers, host:port;host:port (default $NAMESRV_ADDR, else those of the context, else 127.0.0.1:9876)"},
    {NULL, "json", NULL, false, "print JSON"},
    {NULL, "dry-run", NULL, false, "show what would change, old -> new, without changing it"},
    {NULL, "watch", NULL, false, "repeat every 2 seconds, or with the given interval, and highlight changes"},
    {NULL, "context", "NAME", false, "use the servers of this context; see crocket context"},
    {NULL, "yes", NULL, false, "change a protected context without asking"},
    TLS_OPTIONS,
};
static const struct arg_option skip_missing = {NULL, "skip-missing", NULL, false,
                                               "succeed even if servers are away and miss the change"};
enum { COMMON = sizeof common / sizeof common[0], OPTIONS_MAX = 32 };

static const char exit_codes[] =
    "Exit code: 0 on success, 1 on failure, 2 for a wrong command line. The reason is on standard error, with --json\n"
    "also on standard output.\n";

static void print_all(void)
{
    struct buf out = {0};
    buf_add_lit(&out, "usage: crocket admin COMMAND [OPTIONS]\n\ncommands:\n");
    const struct admin_command *c;
    for (size_t i = 0; (c = admin_command_at(i)); i++)
        buf_printf(&out, "  %-24s %s\n", c->name, c->about);
    buf_printf(
        &out,
        "\n\"crocket admin help COMMAND\" shows the options of a command. --dry-run shows what a command would change,\n"
        "--watch repeats a read-only command.\n%s",
        exit_codes);
    terminal_print_lines(need_text(&out), 0);
    buf_free(&out);
}

static size_t all_options(const struct admin_command *c, struct arg_option out[OPTIONS_MAX])
{
    size_t n = c->option_count;
    if (n)
        memcpy(out, c->options, n * sizeof *out);
    for (size_t i = 0; i < COMMON; i++)
        if (c->operand == NULL || strcmp(common[i].name, "watch") != 0)
            out[n++] = common[i];
    out[n] = skip_missing;
    return n + (c->changes != CHANGES_NOTHING);
}

int admin_print_help(const struct admin_command *c)
{
    struct arg_option options[OPTIONS_MAX];
    struct buf out = {0};
    if (c->operand)
        buf_printf(&out, "usage: crocket %s %s", c->name, c->operand);
    else
        buf_printf(&out, "usage: crocket admin %s", c->name);
    buf_printf(&out, " [OPTIONS]\n\n%s\n\noptions:\n", c->about);
    args_help(&out, options, all_options(c, options));
    if (c->notes)
        buf_printf(&out, "\n%s", c->notes);
    buf_printf(&out, "\n%s", exit_codes);
    terminal_print_lines(need_text(&out), 0);
    buf_free(&out);
    return 0;
}

/* Reports the error and returns the exit code. Unless command is NULL, the text contains "command failed", which scripts
 * look for because Java's tool always exits with 0; plain commands use the user's words instead. secret: that of struct admin. */
static int fail(const char *command, bool json, const char *secret, const struct err *err)
{
    struct buf out = {0};
    char plain[PLAIN_ERROR];
    if (json) {
        struct jw w = jw_to(&out);
        jw_begin_object(&w);
        jw_members(&w, JW("error", err->text));
        if (*secret)
            jw_members(&w, JW("secret", secret));
        jw_end_object(&w);
        printf("%.*s\n", STR_ARG(buf_str(&out)));
        buf_free(&out);
    } else if (*secret) {
        printf("secret: %s\n", secret);
    }
    fflush(stdout);
    fputs("crocket: ", stderr);
    if (command)
        fprintf(stderr, "%.100s command failed: ", command);
    safe_print_lines(stderr, str_from(command ? err->text : rmq_plain_error(err->text, plain)));
    fputc('\n', stderr);
    if (*secret)
        fputs("crocket: brokers may have the generated secret already; name it with --secret when you go on\n", stderr);
    return err->code == ARGS_WRONG ? 2 : 1;
}

static int unknown(const char *name)
{
    struct err err;
    admin_no_command(name, &err);
    return fail(name, false, "", &err);
}

/* Returns whether the value is one of the words in a text such as "put, get or delete". */
static bool is_allowed(struct str words, struct str value)
{
    struct str word;
    while (!str_is_null(word = str_word(&words)))
        if (str_starts(word, value) && (word.len == value.len || word.ptr[value.len] == ','))
            return !str_eqz(value, "or");
    return false;
}

/* Refuses a value that the option's help text does not list. Java would take such a value of a flag for false. */
static int check_words(const struct args *a, struct err *err)
{
    for (size_t i = 0; i < a->given_count; i++) {
        const struct arg_option *o = a->given[i].option;
        struct str value = str_trim(str_from(a->given[i].value));
        if (o->value && strcmp(o->value, "BOOL") == 0 && !str_ieq(value, STR_LIT("true")) &&
            !str_ieq(value, STR_LIT("false")))
            return err_set(err, ARGS_WRONG, "option --%s cannot be \"%.*s\"; it must be true or false", o->name,
                           STR_ARG(value));
        if (o->words && !is_allowed(str_from(o->words), value))
            return err_set(err, ARGS_WRONG, "-%s cannot be \"%.*s\"; it must be %s", o->brief, STR_ARG(value),
                           o->words);
    }
    return 0;
}

/* Runs the command once, or every -i SECONDS. */
static int repeat(struct admin *a, const struct admin_command *c, struct err *err)
{
    int32_t interval = 0;
    if (admin_i32(a, "interval", 1, 86400, &interval, err))
        return -1;
    if (interval && a->out.json)
        return err_set(err, ARGS_WRONG, "--json and -i cannot be combined");
    while (admin_run(a, err) == 0) {
        if (interval == 0)
            return 0;
        fflush(stdout);
        thread_sleep_ms(interval * INT64_C(1000));
        rmq_forget(&a->client);
    }
    return -1;
}

static int run_command(struct admin *a, const struct admin_command *c, struct dry_run *dry, struct err *err)
{
    if (tls_option_use(&a->args, err) || admin_init_client(a, &a->client, err))
        return -1;
    output_begin(&a->out, args_has(&a->args, "json"));
    int rc = dry && strcmp(c->name, "rollingRestart") == 0 ? restart_preview(a, dry, err)
             : c->repeats                                  ? repeat(a, c, err)
                                                           : admin_run(a, err);
    /* Print no incomplete JSON document after an error. */
    if (rc)
        a->out.json = false;
    output_finish(&a->out);
    rmq_free(&a->client);
    return rc;
}

/* Runs a command with --dry-run. If it tried to change something, its own output would say that the change was made, so
 * that is quoted. It is left out if it would have made-up results, which the plain commands take care not to print. */
static int run_dry(struct admin *a, const struct admin_command *c, struct err *err)
{
    struct dry_run d;
    struct capture capture;
    struct buf own = {0}, text = {0};
    bool json = args_has(&a->args, "json");
    if (capture_begin(&capture, err))
        return -1;
    dry_run_begin(&d);
    d.in_words = c->operand != NULL;
    a->dry_run = &d;
    int rc = run_command(a, c, &d, err);
    a->dry_run = NULL;
    dry_run_end(&d);
    capture_end(&capture, &own);
    const bool has_summary = d.held && (c->operand || !d.lacks_result) && rc == 0;
    if (d.ended)
        rc = 0;
    if (has_summary)
        dry_run_write(&d, json, need_text(&own), &text);
    else if (own.len && !d.held)
        buf_add_str(&text, need_text(&own));
    else if (!(rc && (json || d.first == NULL)))
        dry_run_write(&d, json, STR_NULL, &text);
    fwrite(need_text(&text).ptr, 1, text.len, stdout);
    buf_free(&own);
    buf_free(&text);
    dry_run_free(&d);
    return rc;
}

struct watched {
    struct admin *a;
    const struct admin_command *c;
};

static int run_again(void *arg, struct err *err)
{
    struct watched *w = arg;
    return run_command(w->a, w->c, NULL, err);
}

static int run_watched(struct admin *a, const struct admin_command *c, struct err *err)
{
    struct watched w = {a, c};
    int64_t seconds = WATCH_S;
    if (args_has(&a->args, "dry-run") || args_has(&a->args, "interval"))
        return err_set(err, ARGS_WRONG, "--watch already repeats the command: leave out %s",
                       args_has(&a->args, "dry-run") ? "--dry-run" : "-i");
    const struct str every = str_from(a->args.plain_count ? a->args.plain[0] : NULL);
    bool is_read = str_is_null(every) || str_to_i64(every, &seconds) || span_read_as(every, 1000, &seconds);
    if (!is_read || seconds < 1 || seconds > 86400)
        return err_set(err, ARGS_WRONG,
                       "--watch cannot repeat every \"%s\" seconds; it must be a number from 1 to 86400",
                       a->args.plain[0]);
    return watch(seconds, c->name, run_again, &w, err);
}

static int run_as_asked(struct admin *a, const struct admin_command *c, struct err *err)
{
    if (args_has(&a->args, "watch"))
        return run_watched(a, c, err);
    return args_has(&a->args, "dry-run") ? run_dry(a, c, err) : run_command(a, c, NULL, err);
}

int admin_run_line(const struct admin_command *c, int argc, char **argv)
{
    static struct admin a;
    struct arg_option options[OPTIONS_MAX];
    struct err err;
    const char *failed = c->operand ? NULL : c->name;
    if (args_parse(&a.args, options, all_options(c, options), argc, argv, &err))
        return fail(failed, args_has(&a.args, "json"), "", &err);
    if (args_wants_help(&a.args))
        return admin_print_help(c);
    a.command = c;
    if (args_check(&a.args, &err) || check_words(&a.args, &err) || admin_check_ignored(&a, &err) ||
        run_as_asked(&a, c, &err))
        return fail(failed, args_has(&a.args, "json"), a.secret, &err);
    return a.exit_code;
}

int admin_main(int argc, char **argv)
{
    const char *name = argc > 1 ? argv[1] : "help";
    if (strcmp(name, "help") == 0 || strcmp(name, "--help") == 0 || strcmp(name, "-h") == 0) {
        const struct admin_command *c = argc > 2 ? admin_find_command(argv[2]) : NULL;
        if (argc > 2 && c == NULL)
            return unknown(argv[2]);
        if (c)
            return admin_print_help(c);
        print_all();
        return 0;
    }
    const struct admin_command *c = admin_find_command(name);
    return c ? admin_run_line(c, argc - 1, argv + 1) : unknown(name);
}
