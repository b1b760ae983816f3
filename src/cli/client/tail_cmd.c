/* "crocket tail": follows all queues of a topic by long polling, with one request in flight for each queue. */
#include "admin/print/message_text.h"
#include "admin/print/safe_text.h"
#include "admin/print/time_text.h"
#include "base/need.h"
#include "broker/topic/topic_manager.h"
#include "cli/client/tail_format.h"
#include "cli/cmd.h"
#include "client/message/pull.h"
#include "client/tls_option.h"
#include "os/clock.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <time.h>

enum { TIMEOUT_MS = 30000, SUSPEND_MS = 15000, ROUTE_MS = 10000, ANSWER_MS = 1000, BATCH = 32 };

static const struct arg_option options[] = {
    {"n", "namesrvAddr", "ADDRS", false, "name servers (default $NAMESRV_ADDR, else 127.0.0.1:9876)"},
    {NULL, "from-beginning", NULL, false, "start with the oldest message"},
    {NULL, "from", "TIME", false,
     "start with messages stored since 90s, 15m, 2h or 7d ago, yyyy-MM-dd, yyyy-MM-dd#HH:mm:ss:SSS or ms"},
    {NULL, "last", "N", false, "start N messages before the end of each queue"},
    {NULL, "end", NULL, false, "stop after the last message stored so far"},
    {NULL, "tag", "EXPRESSION", false, "only messages with these tags: \"TagA || TagB\""},
    {NULL, "sql", "EXPRESSION", false, "only messages with matching properties: \"colour = 'red' AND weight > 3\""},
    {"g", "group", "GROUP", false, "consumer group to pull as (default TOOLS_CONSUMER); its offsets do not change"},
    {NULL, "count", "N", false, "stop after this many messages"},
    {NULL, "raw", NULL, false, "print only the bodies, unchanged, each followed by a new line"},
    {NULL, "format", "FORMAT", false, "print in this format: \"%t %q %o %k %s\\n\""},
    {NULL, "json", NULL, false, "print one line of JSON per message"},
    TLS_OPTIONS,
};
enum { OPTIONS = sizeof options / sizeof options[0] };

static const char tail_about[] = "Prints the messages of a topic as they arrive, from all its queues.\n\n"
                                 "In the FORMAT of --format:\n" TAIL_FORMAT_HELP;

struct followed {
    struct rmq_queue queue;
    int64_t offset, end; /* next offset, and the offset at which --end stops */
    int32_t ticket;      /* id of the request in flight; 0: none */
};

struct tail_follower {
    struct rmq_client client;
    struct arena kept; /* owns the queues and their names */
    const struct args *args;
    struct str topic;
    struct followed *queues;
    size_t queue_count;
    int64_t left;       /* number of messages still to print; negative: no limit */
    int64_t from, last; /* values of --from (in ms) and --last */
    struct buf out;
    bool found;  /* a route was found once, so later errors may be temporary */
    bool waited; /* the user was told that the topic does not exist yet */
};

static int start_offset(struct tail_follower *f, struct followed *q, bool is_new, struct err *err)
{
    int64_t least;
    if (rmq_max_offset(&f->client, &q->queue, &q->end, err))
        return -1;
    /* Read queues that were added to the topic later from their start. */
    if (is_new || args_has(f->args, "from-beginning"))
        return rmq_min_offset(&f->client, &q->queue, &q->offset, err);
    if (args_has(f->args, "from"))
        return rmq_offset_at(&f->client, &q->queue, f->from, &q->offset, err);
    q->offset = q->end - f->last;
    if (f->last == 0)
        return 0;
    if (rmq_min_offset(&f->client, &q->queue, &least, err))
        return -1;
    q->offset = q->offset > least ? q->offset : least;
    return 0;
}

static const struct followed *find_queue(const struct tail_follower *f, const struct rmq_queue *q)
{
    for (size_t i = 0; i < f->queue_count; i++)
        if (f->queues[i].queue.id == q->id && str_eq(f->queues[i].queue.broker_name, q->broker_name))
            return &f->queues[i];
    return NULL;
}

/* Adds a queue by copying the list, which is short. */
static void add_queue(struct tail_follower *f, const struct followed *q)
{
    struct followed *all = need(arena_alloc(&f->kept, (f->queue_count + 1) * sizeof *all));
    struct rmq_queue kept = {.topic = f->topic,
                             .broker_name = need_str(arena_str(&f->kept, q->queue.broker_name)),
                             .address = need(arena_strz(&f->kept, str_from(q->queue.address))),
                             .id = q->queue.id};
    if (f->queue_count)
        memcpy(all, f->queues, f->queue_count * sizeof *all);
    all[f->queue_count++] = (struct followed){.queue = kept, .offset = q->offset, .end = q->end};
    f->queues = all;
}

/* Adds queues that are not followed yet. */
static int look_for_queues(struct tail_follower *f, struct err *err)
{
    struct rmq_queue *all;
    size_t n;
    bool first = f->queue_count == 0 && !f->waited;
    if (rmq_queues(&f->client, f->topic, TOPIC_PERM_READ, &all, &n, err)) {
        if (err->code != RESP_TOPIC_NOT_EXIST || args_has(f->args, "end"))
            return -1;
        f->found = true;
        if (!f->waited)
            fprintf(stderr, "crocket: topic %.*s does not exist yet; waiting for it\n", STR_ARG(f->topic));
        f->waited = true;
        return 0;
    }
    for (size_t i = 0; i < n; i++) {
        if (find_queue(f, &all[i]))
            continue;
        struct followed found = {.queue = all[i]};
        if (start_offset(f, &found, !first, err))
            return -1;
        add_queue(f, &found);
    }
    f->found = true;
    rmq_forget(&f->client); /* drop the cached route, which is requested every 10 s */
    return 0;
}

static void print_line(struct buf *out, const struct msg_view *v, struct str broker_name)
{
    char time[TIME_TEXT];
    buf_printf(out, "%s  %.*s:%d:%" PRId64, time_text_ms(v->m.store_time, time), STR_ARG(broker_name), v->m.queue_id,
               v->m.queue_offset);
    message_brief_text(out, v);
    buf_add_lit(out, "\n");
}

static void print_message(struct tail_follower *f, const struct msg_view *v, struct str broker_name)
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

static int print_messages(struct tail_follower *f, struct followed *q, struct rmq_pulled *p, struct err *err)
{
    struct msg_view v;
    q->offset = p->next_offset;
    while (p->code == RESP_SUCCESS && f->left != 0 && rmq_next_message(&p->body, &v)) {
        if (args_has(f->args, "end") && v.m.queue_offset >= q->end)
            break;
        if (!msg_tag_wanted(str_from(args_get(f->args, "tag")), v.m.properties))
            continue;
        print_message(f, &v, q->queue.broker_name);
        f->left -= f->left > 0;
    }
    bool ok = buf_ok(&f->out) && fwrite(f->out.data, 1, f->out.len, stdout) == f->out.len && fflush(stdout) == 0;
    buf_clear(&f->out);
    return ok ? 0 : err_sys(err, errno, "cannot write the messages");
}

static bool is_done(const struct tail_follower *f, const struct followed *q)
{
    return args_has(f->args, "end") && q->offset >= q->end;
}

static bool all_done(const struct tail_follower *f)
{
    bool done = f->queue_count > 0;
    for (size_t i = 0; i < f->queue_count; i++)
        done &= is_done(f, &f->queues[i]);
    return done || f->left == 0;
}

static int ask_queues(struct tail_follower *f, struct err *err)
{
    const char *sql = args_get(f->args, "sql");
    const struct rmq_pull base = {.group = args_get(f->args, "group"),
                                  .expression = sql ? sql : args_get(f->args, "tag"),
                                  .type = sql ? "SQL92" : NULL,
                                  .suspend_ms = SUSPEND_MS,
                                  .max_messages = BATCH};
    for (size_t i = 0; i < f->queue_count; i++) {
        struct followed *q = &f->queues[i];
        struct rmq_pull p = base;
        p.offset = q->offset;
        if (q->ticket == 0 && !is_done(f, q) && rmq_pull_begin(&f->client, &q->queue, &p, &q->ticket, err))
            return -1;
    }
    return 0;
}

/* Marks the requests in flight to a broker as lost, so that they are sent again. address NULL: those to all brokers. */
static void forget_requests(struct tail_follower *f, const char *address)
{
    for (size_t i = 0; i < f->queue_count; i++)
        if (address == NULL || strcmp(f->queues[i].queue.address, address) == 0)
            f->queues[i].ticket = 0;
}

/* Returns the queue that the answer belongs to, or NULL if its request was given up. */
static struct followed *queue_of(struct tail_follower *f, const char *address, int32_t ticket)
{
    for (size_t i = 0; i < f->queue_count; i++)
        if (f->queues[i].ticket == ticket && strcmp(f->queues[i].queue.address, address) == 0)
            return &f->queues[i];
    return NULL;
}

/* Copies the broker's error. If it refuses SQL92 filters, adds how to enable them. */
static int refused(const struct tail_follower *f, const struct err *why, struct err *err)
{
    bool sql = args_has(f->args, "sql") && strstr(why->text, "SQL92");
    return err_set(err, why->code, "%s%s", why->text,
                   sql ? "; allow it by enablePropertyFilter=true (crocket server --set, or crocket admin "
                         "updateBrokerConfig)"
                       : "");
}

/* Reports a connection error, but not again until the next answer arrives. */
static void tell_broken(bool *broken, const struct err *why)
{
    if (!*broken)
        safe_print(stderr, "crocket: %s; trying again\n", why->text);
    *broken = true;
}

static int follow(struct tail_follower *f, struct err *err)
{
    int64_t next_look = 0;
    bool broken = false;
    while (!all_done(f)) {
        struct rmq_pulled pulled;
        const char *address = NULL;
        int32_t ticket = 0;
        struct err why;
        int64_t now = clock_mono_ms();
        if (now >= next_look || f->queue_count == 0) {
            if (look_for_queues(f, err)) {
                if (!f->found || args_has(f->args, "end"))
                    return -1;
                tell_broken(&broken, err);
            }
            next_look = now + ROUTE_MS;
            if (all_done(f))
                return 0;
        }
        int rc = ask_queues(f, &why);
        if (rc == 0 && f->queue_count)
            rc = rmq_pull_next(&f->client, ANSWER_MS, &address, &ticket, &pulled, &why);
        else
            nanosleep(&(struct timespec){.tv_sec = 1}, NULL);
        if (ticket) {
            struct followed *q = queue_of(f, address, ticket);
            if (q == NULL)
                continue;
            q->ticket = 0;
            broken = false;
            if (rc)
                return refused(f, &why, err);
            if (print_messages(f, q, &pulled, err))
                return -1;
        } else if (rc && why.code != ETIMEDOUT) {
            tell_broken(&broken, &why);
            forget_requests(f, address);
        }
    }
    return 0;
}

static int read_options(struct tail_follower *f, struct err *err)
{
    const struct args *a = f->args;
    const char *from = args_get(a, "from"), *format = args_get(a, "format");
    const char *why = name_illegal(f->topic, 255);
    if (why)
        return err_set(err, ARGS_WRONG, "\"%.*s\" cannot be a topic: it %s", STR_ARG(f->topic), why);
    if (args_has(a, "sql") && args_has(a, "tag"))
        return err_set(err, ARGS_WRONG, "tail takes --tag or --sql, not both: in SQL the tag is the property TAGS");
    if (args_has(a, "last") && (args_has(a, "from-beginning") || from))
        return err_set(err, ARGS_WRONG, "tail takes one of --from-beginning, --from and --last");
    if (format && (args_has(a, "raw") || args_has(a, "json")))
        return err_set(err, ARGS_WRONG, "tail takes one of --raw, --json and --format");
    return (from && time_parse(from, &f->from, err)) || (format && tail_format_check(format, err)) ||
           args_i64(a, "last", 1, INT64_MAX / 2, &f->last, err) || args_i64(a, "count", 1, INT64_MAX, &f->left, err);
}

int cmd_tail(int argc, char **argv)
{
    static struct args args;
    struct tail_follower f = {.args = &args, .left = -1};
    struct err err;
    int code = cmd_options(&args, "crocket tail TOPIC [OPTIONS]", tail_about, true, options, OPTIONS, argc, argv);
    if (code != CMD_GO_ON)
        return code;
    if (args.plain_count != 1)
        return cmd_wrongf("tail needs one topic: crocket tail TOPIC");
    f.topic = str_from(args.plain[0]);
    int rc = read_options(&f, &err) || tls_option_use(&args, &err) ||
             rmq_init_tool(&f.client, args_get(&args, "namesrvAddr"), TIMEOUT_MS, &err) || follow(&f, &err);
    buf_free(&f.out);
    rmq_free(&f.client);
    arena_free(&f.kept);
    return rc ? cmd_fail(&err) : 0;
}
