/* "crocket send": sends lines, files or texts as messages. */
#include "base/array.h"
#include "base/need.h"
#include "cli/client/sender.h"
#include "cli/cmd.h"
#include "client/route.h"
#include "client/tls_option.h"
#include "os/clock.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum { DELAY_LEVELS = 18, TIMEOUT_MS = 5000, ROUTE_WAIT_MS = 1000, ROUTE_PAUSE_US = 10000, READ_BYTES = 1 << 20 };

static const struct arg_option options[] = {
    {"n", "namesrvAddr", "ADDRS", false, "name servers (default $NAMESRV_ADDR, else 127.0.0.1:9876)"},
    {"m", "message", "TEXT", false, "send this text; may be repeated"},
    {NULL, "whole", NULL, false, "send each FILE as one message, not as one message per line"},
    {NULL, "key", "KEYS", false, "keys for finding the messages, separated by spaces"},
    {NULL, "tag", "TAG", false, "tag of the messages"},
    {NULL, "property", "NAME=VALUE", false, "user property; may be repeated"},
    {NULL, "order", "KEY", false, "messages with the same key go to the same queue, in order"},
    {NULL, "delay", "TIME", false, "deliver later: after 500ms, 30s, 5m, 2h or 1d"},
    {NULL, "at", "TIME", false, "deliver at 2026-01-31T12:00:00 (with Z: UTC), or ms since 1970"},
    {NULL, "delay-level", "N", false, "deliver later: level 1 (1 s) to 18 (2 h)"},
    {NULL, "transaction", "RESULT", false, "send in a transaction; it ends with commit (default) or rollback",
     .bare = true},
    {"g", "group", "GROUP", false, "producer group (default crocket_send)"},
    {NULL, "address", "ADDR", false, "send to the broker at this address, without a name server"},
    {NULL, "broker", "NAME", false, "only to queues of this broker"},
    {NULL, "queue", "ID", false, "only to queues with this id"},
    {"q", "quiet", NULL, false, "print nothing for stored messages"},
    {NULL, "json", NULL, false, "print one line of JSON per message"},
    TLS_OPTIONS,
};
enum { OPTIONS = sizeof options / sizeof options[0] };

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
    /* A number alone is a delay level: scripts write --delay for --delay-level. */
    if (str_to_i64(s->draft.set[RMQ_DELAY], &level) && level >= 1 && level <= DELAY_LEVELS) {
        s->draft.set[RMQ_DELAY_LEVEL] = s->draft.set[RMQ_DELAY];
        s->draft.set[RMQ_DELAY] = STR_NULL;
    }
    if (args_i64(a, "delay-level", 1, DELAY_LEVELS, &level, err))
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

/* Sends the whole lines in the buffer, at the end of the input also the last one without its end. */
static int send_lines(struct sender *s, struct buf *in, bool at_end, struct err *err)
{
    struct str *lines = NULL, line, rest = buf_str(in);
    size_t n = 0, cap = 0;
    while (!at_end && rest.len > 0 && rest.ptr[rest.len - 1] != '\n')
        rest.len--;
    size_t used = rest.len;
    while (str_split(&rest, '\n', &line)) {
        need_ok(ARRAY_ROOM(lines, &cap, n + 1));
        lines[n++] = line;
    }
    int rc = sender_send(s, lines, n, err);
    free(lines);
    in->len -= used;
    memmove(in->data, in->data + used, in->len);
    return rc;
}

/* Sends what a file has, as lines or as one message. Lines leave as soon as they are there: a person may type them. */
static int send_from(struct sender *s, int fd, const char *name, bool whole, struct err *err)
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
        if (first)
            warn_of_encoding(first_line(buf_str(&in)), name);
        first = false;
        rc = send_lines(s, &in, n == 0, err);
    } while (n > 0 && rc == 0);
    if (whole && rc == 0)
        rc = send_text(s, buf_str(&in), err);
    buf_free(&in);
    return rc;
}

static int send_file(struct sender *s, const char *name, bool whole, struct err *err)
{
    bool is_stdin = strcmp(name, "-") == 0;
    int fd = is_stdin ? STDIN_FILENO : open(name, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return err_sys(err, errno, "cannot open %s", name);
    if (!whole && isatty(fd))
        fputs("type messages, one per line; Ctrl-D ends\n", stderr);
    int rc = send_from(s, fd, name, whole, err);
    if (!is_stdin)
        close(fd);
    return rc;
}

static int send_all(struct sender *s, const struct args *a, struct err *err)
{
    const char *text;
    bool any = false;
    for (size_t at = 0; (text = args_next(a, "message", &at)); any = true)
        if (send_text(s, str_from(text), err))
            return -1;
    for (size_t i = 1; i < a->plain_count; i++, any = true)
        if (send_file(s, a->plain[i], args_has(a, "whole"), err))
            return -1;
    return any ? 0 : send_file(s, "-", args_has(a, "whole"), err);
}

/* Waits until the name servers list a topic that the broker has just created, as the next command of a script may read
 * it at once. */
static void wait_for_route(struct sender *s)
{
    struct topic_route route;
    struct err err;
    int64_t until = clock_mono_ms() + ROUTE_WAIT_MS;
    while (rmq_route(&s->client, str_from(s->topic), &route, &err) && err.code == RESP_TOPIC_NOT_EXIST &&
           clock_mono_ms() < until)
        usleep(ROUTE_PAUSE_US);
}

/* Prints a summary and returns the exit code. */
static int judge(const struct sender *s, bool texts_given)
{
    if (s->sent == 0) {
        fputs("crocket: nothing was sent: brokers refuse empty messages\n", stderr);
        return texts_given;
    }
    if (s->unsafe)
        return cmd_failf("%" PRIu64 " of %" PRIu64
                         " messages are stored, but less safely than the broker is configured for: %s",
                         s->unsafe, s->sent, s->status);
    return 0;
}

int cmd_send(int argc, char **argv)
{
    static struct args args;
    struct sender s = {0};
    struct err err;
    int code = cmd_options(
        &args, "crocket send TOPIC [FILE...] [OPTIONS]",
        "Sends each line of the files, or of standard input, as a message; with -m, the given texts.\n"
        "Prints id, status and broker:queue:offset of each message. The exit code is 0 when all were stored as safely\n"
        "as the broker is configured for, otherwise 1.",
        true, options, OPTIONS, argc, argv);
    if (code != CMD_GO_ON)
        return code;
    if (args.plain_count == 0)
        return cmd_wrongf("send needs a topic: crocket send TOPIC -m \"text\"");
    s.quiet = args_has(&args, "quiet");
    s.json = args_has(&args, "json");
    s.topic = args.plain[0];
    s.address = args_get(&args, "address");
    s.broker = args_get(&args, "broker");
    s.queue = -1;
    int rc = tls_option_use(&args, &err) ||
             rmq_init_tool(&s.client, args_get(&args, "namesrvAddr"), TIMEOUT_MS, &err) ||
             read_message(&s, &args, &err) || args_i64(&args, "queue", 0, INT32_MAX, &s.queue, &err) ||
             sender_find_queues(&s, &err) || send_all(&s, &args, &err);
    if (rc)
        rc = cmd_fail(&err);
    if (rc && s.sent)
        fprintf(stderr, "crocket: %" PRIu64 " messages were sent before the error\n", s.sent);
    if (rc == 0) {
        rc = judge(&s, args_has(&args, "message"));
        if (s.sent && s.address == NULL)
            wait_for_route(&s);
    }
    map_free(&s.stamps, free);
    rmq_draft_free(&s.draft);
    rmq_free(&s.client);
    return rc;
}
