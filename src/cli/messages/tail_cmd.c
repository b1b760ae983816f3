/* "crocket tail": prints what the reader delivers. */
#include "admin/option_rules.h"
#include "admin/print/message_text.h"
#include "admin/print/time_text.h"
#include "cli/cmd.h"
#include "cli/messages/range_options.h"
#include "cli/messages/tail_format.h"
#include "client/tls_option.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>

static const struct arg_option options[] = {
    {"n", "namesrvAddr", "ADDRS", false, "name servers (default $NAMESRV_ADDR, else 127.0.0.1:9876)"},
    RANGE_OPTIONS,
    {NULL, "last", "N", false, "start N messages before the end of each queue"},
    {NULL, "end", NULL, false, "stop after the last message stored so far"},
    {NULL, "complete", NULL, false, "as --end, for an export: fail if messages may be missing, instead of warning"},
    {NULL, "tag", "EXPRESSION", false, "only messages with these tags: \"TagA || TagB\""},
    {NULL, "sql", "EXPRESSION", false, "only messages with matching properties: \"colour = 'red' AND weight > 3\""},
    {"g", "group", "GROUP", false, "consumer group to pull as (default TOOLS_CONSUMER); its offsets do not change"},
    {NULL, "count", "N", false, "stop after this many messages"},
    {NULL, "raw", NULL, false, "print only the bodies, unchanged, each followed by a new line"},
    {NULL, "format", "FORMAT", false, "print in this format: \"%t %q %o %k %s\\n\""},
    {NULL, "json", NULL, false, "print one line of JSON per message, which send --json reads"},
    TLS_OPTIONS,
};
enum { OPTIONS = sizeof options / sizeof options[0] };

static const char tail_about[] = "Prints the messages of a topic as they arrive, from all its queues.\n\n"
                                 "In the FORMAT of --format:\n" TAIL_FORMAT_HELP;

static const struct option_rule rules[] = {
    RANGE_RULES,
    {"raw", .not_with = "--json"},
    {"sql", .once = true},
    {"tag", .once = true, .advice = "write --tag 'A || B'"},
    {0},
};

struct tail_printer {
    const struct args *args;
    int64_t left; /* number of messages still to print; negative: no limit */
    struct buf out;
};

static void print_line(struct buf *out, const struct msg_view *v, struct str broker_name)
{
    char time[TIME_TEXT];
    buf_printf(out, "%s  %.*s:%d:%" PRId64, time_text_ms(v->m.store_time, time), STR_ARG(broker_name), v->m.queue_id,
               v->m.queue_offset);
    message_brief_text(out, v);
    buf_add_lit(out, "\n");
}

static void print_message(struct tail_printer *f, const struct msg_view *v, struct str broker_name)
{
    const char *format = args_has(f->args, "raw") ? "%s\\n" : args_get(f->args, "format");
    if (args_has(f->args, "json")) {
        struct jw w = jw_to(&f->out);
        message_json(&w, v, broker_name);
        buf_add_lit(&f->out, "\n");
    } else if (format) {
        tail_format(&f->out, format, v, broker_name);
    } else {
        print_line(&f->out, v, broker_name);
    }
}

static int print_messages(void *arg, const struct reader_part *p, const struct msg_view *all, size_t n, size_t *taken,
                          struct err *err)
{
    struct tail_printer *f = arg;
    for (; *taken < n && f->left != 0; ++*taken) {
        print_message(f, &all[*taken], p->queue.broker_name);
        f->left -= f->left > 0;
    }
    bool ok = f->out.len == 0 || (fwrite(f->out.data, 1, f->out.len, stdout) == f->out.len && fflush(stdout) == 0);
    ok &= buf_ok(&f->out);
    buf_clear(&f->out);
    return ok ? f->left == 0 : err_sys(err, errno, "cannot write the messages");
}

static int read_options(struct tail_printer *f, struct topic_reader *r, struct err *err)
{
    const struct args *a = f->args;
    const char *from = args_get(a, "from"), *format = args_get(a, "format");
    if (cmd_check_name(r->topic, err))
        return -1;
    if (args_has(a, "sql") && args_has(a, "tag"))
        return err_set(err, ARGS_WRONG, "tail takes --tag or --sql, not both: in SQL the tag is the property TAGS");
    if (args_has(a, "last") && (args_has(a, "from-beginning") || from))
        return err_set(err, ARGS_WRONG, "tail takes one of --from-beginning, --from and --last");
    if (format && (args_has(a, "raw") || args_has(a, "json")))
        return err_set(err, ARGS_WRONG, "tail takes one of --raw, --json and --format");
    return option_rules_check(a, rules, err) || (format && tail_format_check(format, err)) ||
           args_i64(a, "last", 1, INT64_MAX / 2, &r->last, err) || args_i64(a, "count", 1, INT64_MAX, &f->left, err) ||
           range_options_read(a, r, err);
}

int cmd_tail(int argc, char **argv)
{
    static struct args args;
    struct tail_printer f = {.args = &args, .left = -1};
    struct err err;
    int code = cmd_options(&args, "crocket tail TOPIC [OPTIONS]", tail_about, true, options, OPTIONS, argc, argv);
    if (code != CMD_GO_ON)
        return code;
    if (args.plain_count != 1)
        return cmd_wrongf("tail needs one topic: crocket tail TOPIC");
    struct topic_reader r = {.topic = str_from(args.plain[0]),
                             .group = args_get(&args, "group"),
                             .tags = args_get(&args, "tag"),
                             .sql = args_get(&args, "sql"),
                             .ends = args_has(&args, "end") || args_has(&args, "complete"),
                             .verifies = args_has(&args, "complete"),
                             .take = print_messages,
                             .arg = &f};
    int rc = read_options(&f, &r, &err) || tls_option_use(&args, &err) ||
             reader_open(&r, args_get(&args, "namesrvAddr"), &err) || reader_run(&r, &err);
    bool needs_all = r.verifies || (r.end_is_unknown && f.left != 0);
    if (rc == 0 && needs_all && r.gap_count)
        rc = err_set(&err, EIO, "the output may be incomplete: %.*s", STR_ARG(r.gaps[0]));
    buf_free(&f.out);
    reader_free(&r);
    return rc ? cmd_fail(&err) : 0;
}
