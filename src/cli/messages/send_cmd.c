/* "crocket send": sends lines, files or texts as messages. */
#include "admin/option_rules.h"
#include "base/array.h"
#include "base/need.h"
#include "cli/cmd.h"
#include "cli/messages/exported.h"
#include "cli/messages/send_exported.h"
#include "client/failure.h"
#include "client/tls_option.h"
#include "message/delay_level.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum { TIMEOUT_MS = 5000, PATIENCE_MS = 120000, READ_BYTES = 1 << 20 };

static const struct arg_option options[] = {
    {"n", "namesrvAddr", "ADDRS", false, "name servers (default $NAMESRV_ADDR, else 127.0.0.1:9876)"},
    {"m", "message", "TEXT", false, "send this text; may be repeated"},
    {NULL, "whole", NULL, false, "send each FILE as one message, not as one message per line"},
    {NULL, "key", "KEYS", false, "search keys, separated by spaces; --order chooses the queue"},
    {NULL, "tag", "TAG", false, "tag of the messages"},
    {NULL, "property", "NAME=VALUE", false, "user property; may be repeated"},
    {NULL, "order", "KEY", false, "messages with the same key go to the same queue, in order"},
    {NULL, "delay", "TIME", false,
     "deliver later: after 500ms, 30s, 5m, 2h or 1d; 1 to 18 without a unit is a delay level"},
    {NULL, "at", "TIME", false, "deliver at 2026-01-31T12:00:00 (with Z: UTC), or ms since 1970"},
    {NULL, "delay-level", "N", false, "deliver later: level 1 (1 s) to 18 (2 h)"},
    {NULL, "transaction", "RESULT", false, "send in a transaction; it ends with commit (default) or rollback",
     .bare = true},
    {"g", "group", "GROUP", false, "producer group (default crocket_send)"},
    {NULL, "address", "ADDR", false, "send to the broker at this address, without a name server"},
    {NULL, "broker", "NAME", false, "only to queues of this broker"},
    {NULL, "queue", "ID", false, "only to queues with this id"},
    {"q", "quiet", NULL, false, "print nothing for stored messages"},
    {NULL, "json", NULL, false, "print one line of JSON per message; read the output of tail --json as whole messages"},
    {NULL, "raw", NULL, false, "each line is a body, even one that tail --json wrote"},
    TLS_OPTIONS,
};
enum { OPTIONS = sizeof options / sizeof options[0] };

static const struct option_rule rules[] = {
    {"key", .once = true, .advice = "separate keys by spaces: --key 'A B'"},
    {"tag order delay at delay-level transaction broker queue address", .once = true},
    {"broker", .not_with = "--address"},
    {"quiet", .not_with = "--json"},
    {0},
};

struct send_input {
    const struct args *args;
    struct sender *sender;
    struct exported_sender exported;
    bool is_exported;   /* the current file has whole messages, and not bodies */
    bool may_be_edited; /* it has bodies, but --json would take whole messages, and nothing has warned of that */
};

/* A number alone is a delay level, as released scripts write --delay for --delay-level. Others expect seconds. */
static int take_delay_as_level(struct rmq_draft *d, struct err *err)
{
    int64_t level;
    if (!str_to_i64(d->set[RMQ_DELAY], &level) || level < 1 || level > DELAY_LEVELS)
        return 0;
    if (!str_is_null(d->set[RMQ_DELAY_LEVEL]))
        return err_set(err, ARGS_WRONG, "--delay and --delay-level cannot be combined");
    int seconds = (int)(delay_level_default_ms(level) / 1000), unit = seconds % 3600 == 0 ? 3600
                                                                      : seconds % 60      ? 1
                                                                                          : 60;
    fprintf(stderr, "crocket: --delay %d means delay level %d, by default %d%s; for seconds write --delay %ds\n",
            (int)level, (int)level, seconds / unit,
            unit == 1    ? "s"
            : unit == 60 ? "m"
                         : "h",
            (int)level);
    d->set[RMQ_DELAY_LEVEL] = d->set[RMQ_DELAY];
    d->set[RMQ_DELAY] = STR_NULL;
    return 0;
}

static int read_message(struct sender *s, const struct args *a, struct err *err)
{
    static const char *const names[RMQ_SETTINGS] = {[RMQ_KEYS] = "--key",
                                                    [RMQ_TAG] = "--tag",
                                                    [RMQ_ORDER] = "--order",
                                                    [RMQ_DELAY_LEVEL] = "--delay-level",
                                                    [RMQ_DELAY] = "--delay",
                                                    [RMQ_AT] = "--at",
                                                    [RMQ_TRANSACTION] = "--transaction"};
    const char *text;
    int64_t level;
    s->draft.names = names;
    s->draft.group = args_or(a, "group", "crocket_send");
    for (int i = 0; i < RMQ_SETTINGS; i++)
        s->draft.set[i] = str_from(args_get(a, names[i] + 2));
    if (take_delay_as_level(&s->draft, err) || args_i64(a, "delay-level", 1, DELAY_LEVELS, &level, err))
        return -1;
    int rc = 0;
    for (size_t at = 0; rc == 0 && (text = args_next(a, "property", &at));) {
        const char *equals = strchr(text, '=');
        if (equals == NULL || equals == text || equals[1] == '\0')
            return err_set(err, ARGS_WRONG, "--property %s is not NAME=VALUE", text);
        rc = rmq_draft_property(&s->draft, str_make(text, (size_t)(equals - text)), str_from(equals + 1), err);
    }
    if (rc == 0 && rmq_draft_finish(&s->draft, err) == 0)
        return 0;
    err->code = ARGS_WRONG;
    return -1;
}

static struct str first_line(struct str text)
{
    const char *end = memchr(text.ptr, '\n', text.len);
    return end ? str_make(text.ptr, (size_t)(end - text.ptr) + 1) : text;
}

/* Warns of bytes that editors hide, such as a byte order mark, as consumers would receive them. */
static void warn_of_encoding(struct str line, const char *name)
{
    const char *what = str_starts(line, STR_LIT("\xFF\xFE")) || str_starts(line, STR_LIT("\xFE\xFF"))
                           ? "is UTF-16, so its lines are not split correctly; convert it: iconv -f UTF-16 -t UTF-8"
                       : str_starts(line, STR_LIT("\xEF\xBB\xBF"))
                           ? "starts with a byte order mark, which becomes part of the first message"
                       : line.len > 1 && line.ptr[line.len - 2] == '\r' && line.ptr[line.len - 1] == '\n'
                           ? "has CR LF line endings, so each message ends with a CR; remove them: tr -d '\\r'"
                           : NULL;
    if (what)
        fprintf(stderr, "crocket: %s %s\n", strcmp(name, "-") == 0 ? "the input" : name, what);
}

static int send_text(struct sender *s, struct str text, struct err *err)
{
    return sender_send(s, &text, 1, err);
}

/* Returns an option that describes the messages, which whole messages have no use for; NULL: there is none. */
static const char *message_option(const struct args *a)
{
    static const char *const names[] = {"key", "tag", "property", "order", "delay", "at", "delay-level", "transaction"};
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++)
        if (args_has(a, names[i]))
            return names[i];
    return NULL;
}

/* Warns if the input begins with JSON that goes on in the next line. */
static void warn_of_document(struct str text)
{
    if (str_starts(text, STR_LIT("\xEF\xBB\xBF")))
        text = str_skip(text, 3);
    text = str_trim(text);
    if (text.len == 0 || (text.ptr[0] != '{' && text.ptr[0] != '['))
        return;
    const struct str line = str_trim(first_line(text));
    const char last = line.ptr[line.len - 1];
    if (last == '{' || last == '[' || last == ',')
        fputs("crocket: warning: each line of this JSON becomes a message; --whole sends the document as one\n",
              stderr);
}

/* Decides by its first line whether a file has bodies or whole messages. */
static int begin_lines(struct send_input *input, struct str line, const char *name, struct err *err)
{
    struct sender *s = input->sender;
    bool has_messages = !args_has(input->args, "raw") && exported_is_message(line);
    const char *option = message_option(input->args);
    input->is_exported = has_messages && s->json && option == NULL;
    input->may_be_edited = !has_messages && s->json && option == NULL && !args_has(input->args, "raw");
    input->exported.line = 0;
    if (has_messages && option)
        fprintf(
            stderr,
            "crocket: warning: with --%s each line of JSON becomes a body; --json alone sends the messages that they "
            "describe\n",
            option);
    else if (has_messages && !s->json)
        fputs(
            "crocket: warning: each line of JSON becomes a body; add --json to send the messages that they describe\n",
            stderr);
    if (!input->is_exported) {
        warn_of_encoding(line, name);
        return 0;
    }
    s->by_key = true;
    return sender_find_queues(s, err);
}

/* An export may have got a title or an empty first line, lost a member, or been reformatted. */
static void warn_of_edited(struct send_input *input, struct str text)
{
    if (!input->may_be_edited ||
        (str_find(text, STR_LIT("\"storeHost\"")) < 0 && str_find(text, STR_LIT("\"queueOffset\"")) < 0))
        return;
    fputs(
        "crocket: warning: each line becomes a body: the input looks like the output of tail --json, but its first line "
        "is not a whole message. Correct that line, or add --raw for bodies\n",
        stderr);
    input->may_be_edited = false;
}

/* Sends the whole lines in the buffer, at the end of the input also the last one without its end. */
static int send_lines(struct send_input *input, struct buf *in, bool at_end, struct err *err)
{
    struct str *lines = NULL, line, rest = buf_str(in);
    size_t n = 0, cap = 0;
    while (!at_end && rest.len > 0 && rest.ptr[rest.len - 1] != '\n')
        rest.len--;
    size_t used = rest.len;
    if (used == 0)
        return 0;
    warn_of_edited(input, rest);
    rest.len -= rest.ptr[used - 1] == '\n';
    while (str_split(&rest, '\n', &line)) {
        need_ok(ARRAY_ROOM(lines, &cap, n + 1));
        lines[n++] = line;
    }
    int rc =
        input->is_exported ? exported_send(&input->exported, lines, n, err) : sender_send(input->sender, lines, n, err);
    free(lines);
    in->len -= used;
    memmove(in->data, in->data + used, in->len);
    return rc;
}

/* Sends what a file has, as lines or as one message. Lines leave as soon as they are there: a person may type them. */
static int send_from(struct send_input *input, int fd, const char *name, bool whole, struct err *err)
{
    struct buf in = {0};
    bool first = true;
    ssize_t n;
    int rc = 0;
    do {
        need_ok(buf_reserve(&in, READ_BYTES));
        n = read(fd, in.data + in.len, READ_BYTES);
        in.len += n > 0 ? (size_t)n : 0;
        if (n < 0)
            rc = err_sys(err, errno, "cannot read %s", name);
        if (whole || rc || (n > 0 && memchr(in.data + in.len - n, '\n', (size_t)n) == NULL))
            continue;
        if (first) {
            warn_of_document(buf_str(&in));
            rc = begin_lines(input, first_line(buf_str(&in)), name, err);
        }
        first = false;
        if (rc == 0)
            rc = send_lines(input, &in, n == 0, err);
    } while (n > 0 && rc == 0);
    if (whole && rc == 0)
        rc = send_text(input->sender, buf_str(&in), err);
    buf_free(&in);
    return rc;
}

static int send_file(struct send_input *input, const char *name, bool whole, struct err *err)
{
    bool is_stdin = strcmp(name, "-") == 0;
    int fd = is_stdin ? STDIN_FILENO : open(name, O_RDONLY | O_CLOEXEC);
    if (fd < 0 && errno == ENOENT)
        return err_set(err, ENOENT, "there is no file %s. To send a text: crocket send %s -m TEXT", name,
                       input->sender->topic);
    if (fd < 0)
        return err_sys(err, errno, "cannot open %s", name);
    if (!whole && isatty(fd))
        fputs("type messages, one per line; Ctrl-D ends\n", stderr);
    int rc = send_from(input, fd, name, whole, err);
    if (!is_stdin)
        close(fd);
    return rc;
}

static int send_all(struct send_input *input, struct err *err)
{
    const struct args *a = input->args;
    const char *text;
    bool any = false;
    for (size_t at = 0; (text = args_next(a, "message", &at)); any = true)
        if (send_text(input->sender, str_from(text), err))
            return -1;
    for (size_t i = 1; i < a->plain_count; i++, any = true)
        if (send_file(input, a->plain[i], args_has(a, "whole"), err))
            return -1;
    return any ? 0 : send_file(input, "-", args_has(a, "whole"), err);
}

/* In Kafka, the key chooses the partition. */
static void warn_of_key(const struct send_input *input)
{
    const struct sender *s = input->sender;
    if (args_has(input->args, "key") && str_is_null(s->draft.set[RMQ_ORDER]) && sender_waiting_text(s) == NULL &&
        s->sent > 1 && s->queue_count > 1)
        fputs(
            "crocket: warning: --key is only for searches, so these messages went to different queues; --order KEY keeps "
            "them in order\n",
            stderr);
}

/* Prints a summary and returns the exit code. */
static int judge(const struct send_input *input)
{
    const struct sender *s = input->sender;
    int code = sender_judge(s);
    if (input->exported.left_out)
        return cmd_failf("%" PRId64
                         " messages were left out: retries, damaged ones, and others that are not for consumers",
                         input->exported.left_out);
    if (s->sent)
        return code;
    fputs("crocket: nothing was sent: brokers refuse empty messages, and the input has no others\n", stderr);
    return args_has(input->args, "message");
}

int cmd_send(int argc, char **argv)
{
    static struct args args;
    struct sender s = {0};
    struct send_input input = {&args, &s, .exported.resender = {.sender = &s, .patience_ms = PATIENCE_MS}};
    struct err err;
    int code = cmd_options(
        &args, "crocket send TOPIC [FILE...] [OPTIONS]",
        "Sends each line of the files, or of standard input, as a message; with -m, the given texts.\n"
        "Prints id, status and broker:queue:offset of each message. The exit code is 0 when all were stored as safely\n"
        "as the broker is configured for, otherwise 1.\n"
        "A delayed or transactional message gets its offset later: in a pipe, its line has the place where it waits.\n"
        "With --json, input that tail --json or store export wrote is sent with its bodies, tags, keys and properties.",
        true, options, OPTIONS, argc, argv);
    if (code != CMD_GO_ON)
        return code;
    if (args.plain_count == 0)
        return cmd_wrongf("send needs a topic: crocket send TOPIC -m \"text\"");
    s.quiet = args_has(&args, "quiet");
    s.json = args_has(&args, "json");
    s.is_terminal = isatty(STDOUT_FILENO);
    s.topic = args.plain[0];
    s.address = args_get(&args, "address");
    s.broker = args_get(&args, "broker");
    s.queue = -1;
    int rc = option_rules_check(&args, rules, &err) || tls_option_use(&args, &err) ||
             rmq_init_tool(&s.client, args_get(&args, "namesrvAddr"), TIMEOUT_MS, &err) ||
             read_message(&s, &args, &err) || args_i64(&args, "queue", 0, INT32_MAX, &s.queue, &err) ||
             sender_find_queues(&s, &err) || send_all(&input, &err);
    /* The broker's refusal does not say what is wrong with the name. */
    const bool is_refused = rc && (rmq_failure_of(&err) == RMQ_REFUSED || rmq_failure_of(&err) == RMQ_FORBIDDEN);
    if (is_refused)
        (void)cmd_check_name(str_from(s.topic), &err);
    if (rc)
        rc = cmd_fail(&err);
    if (rc && s.sent)
        fprintf(stderr, "crocket: %" PRIu64 " %s sent before the error\n", s.sent,
                s.sent == 1 ? "message was" : "messages were");
    if (input.exported.resender.duplicates)
        fprintf(stderr, "crocket: up to %" PRIu64 " messages %s stored twice, with the same message id\n",
                input.exported.resender.duplicates, rc ? "after that line are stored already, or" : "are");
    if (rc == 0) {
        warn_of_key(&input);
        rc = judge(&input);
        if (s.sent && s.address == NULL)
            sender_wait_for_route(&s);
    }
    exported_sender_free(&input.exported);
    sender_free(&s);
    return rc;
}
