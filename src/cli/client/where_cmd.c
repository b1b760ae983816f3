/* "crocket where": shows where a message is, and what each consumer group has done with it. */
#include "admin/print/output.h"
#include "admin/print/safe_text.h"
#include "admin/print/time_text.h"
#include "cli/cmd.h"
#include "client/admin/where.h"
#include "client/admin/where_discards.h"
#include "client/tls_option.h"

#include <errno.h>
#include <stdio.h>

enum { TIMEOUT_MS = 10000, STATE_TEXT = 256 };

static const struct arg_option options[] = {
    {"t", "topic", "TOPIC", false, "topic of the message (default: search all topics)"},
    {"n", "namesrvAddr", "ADDRS", false, "name servers (default $NAMESRV_ADDR, else 127.0.0.1:9876)"},
    {NULL, "json", NULL, false, "print JSON"},
    TLS_OPTIONS,
};
enum { OPTIONS = sizeof options / sizeof options[0] };

static const char *state_text(const struct rmq_where_group *g, char out[STATE_TEXT])
{
    char time[TIME_TEXT], when[TIME_TEXT + 8] = "", who[160] = "", soon[48] = "", attempt[48];
    if (g->time_ms)
        snprintf(when, sizeof when, " at %s", time_text(g->time_ms, time));
    if (g->client.len)
        snprintf(who, sizeof who, " by %.*s", STR_ARG(g->client));
    if (g->tps >= 0.1)
        snprintf(soon, sizeof soon, ", about %.0f s", (double)g->before / g->tps);
    switch (g->state) {
    case STATE_UNREAD:
        snprintf(attempt, sizeof attempt, "failed; attempt %d is ", g->attempts);
        snprintf(out, STATE_TEXT, "%snot read yet: %lld messages are in front of it%s", g->attempts > 1 ? attempt : "",
                 (long long)g->before, soon);
        break;
    case STATE_NOT_READ:
        snprintf(out, STATE_TEXT, "in a queue that consumers do not read: crocket admin updateTopic -r");
        break;
    case STATE_IN_WORK:
        snprintf(out, STATE_TEXT, "in work: a consumer has it (attempt %d)", g->attempts);
        break;
    case STATE_CONSUMED:
        snprintf(out, STATE_TEXT, "consumed%s%s%s", when, who, g->attempts > 1 ? ", after more than one attempt" : "");
        break;
    case STATE_SKIPPED:
        snprintf(out, STATE_TEXT, "skipped: the group's tags exclude it");
        break;
    case STATE_DISCARDED:
        snprintf(out, STATE_TEXT, "not delivered: %s%s", discard_reason_text(g->discard->what.reason), when);
        break;
    case STATE_WAITS:
        snprintf(out, STATE_TEXT, "failed; attempt %d comes%s", g->attempts, when);
        break;
    case STATE_DEAD:
        snprintf(out, STATE_TEXT, "a dead letter%s; attempts: %d", when, g->attempts);
        break;
    case STATE_BROADCAST:
        snprintf(out, STATE_TEXT, "unknown: each consumer gets all messages, and keeps its own position");
        break;
    default:
        snprintf(out, STATE_TEXT, "unknown: %s",
                 g->discard ? "the group has passed it, and has missed messages of which only a total is left"
                            : "the group has no position in its queue");
    }
    return out;
}

static void print_groups(struct output *o, const struct rmq_where *w)
{
    static const struct column columns[] = {{"#Group", "group", -32}, {"#State", "state", -40}};
    if (w->found.waits == WAITS_NOT)
        output_text(o, w->group_count ? "\n" : "  no consumer group has read its topic yet\n");
    if (w->group_count == 0)
        return;
    output_table(o, "groups", columns, 2);
    for (size_t i = 0; i < w->group_count; i++) {
        char text[STATE_TEXT];
        output_cells(o, CELL(w->groups[i].group), CELL(state_text(&w->groups[i], text)));
    }
    output_table_end(o);
}

static void print_message(struct output *o, const struct rmq_where *w)
{
    const struct rmq_found *f = &w->found;
    const struct msg *m = &f->v.m;
    char host[64], time[TIME_TEXT];
    struct buf id = {0};
    safe_text(&id, rmq_where_id(w), "");
    output_text(o, "%.*s in topic %.*s\n", STR_ARG(buf_str(&id)), STR_ARG(m->topic));
    buf_free(&id);
    output_text(o, "  sent by %.*s, stored %s on broker %.*s",
                STR_ARG(str_make(host, msg_host_format(&m->born_host, host))), time_text_ms(m->store_time, time),
                STR_ARG(f->broker_name));
    if (f->waits == WAITS_NOT)
        output_text(o, ", queue %d, offset %lld\n", m->queue_id, (long long)m->queue_offset);
    else if (w->discard)
        output_text(o, "\n  not delivered: %s, at %s\n", discard_reason_text(w->discard->what.reason),
                    time_text(w->discard->last_ms, time));
    else if (f->waits == WAITS_FOR_TIME)
        output_text(o, "\n  waits for its delivery, at about %s\n", time_text(f->due_ms, time));
    else
        output_text(o, "\n  waits for its producer to commit it, or was rolled back\n");
}

static void print(const struct rmq_where *found, size_t n, bool json)
{
    struct output out;
    output_begin(&out, json);
    if (json) {
        struct buf text = {0};
        struct jw w = jw_to(&text);
        rmq_where_write(&w, found, n);
        output_raw(&out, "messages", buf_str(&text));
        buf_free(&text);
    }
    for (size_t i = 0; i < n && !json; i++) {
        output_lines(&out, i ? STR_LIT("\n") : STR_NULL);
        print_message(&out, &found[i]);
        print_groups(&out, &found[i]);
    }
    if (n >= RMQ_WHERE_MAX && json)
        output_raw(&out, "mayHaveMore", STR_LIT("true"));
    else if (n >= RMQ_WHERE_MAX)
        output_text(&out,
                    "\nMore messages may have this key: at most %d are shown of each broker. Ask for one by its id.\n",
                    RMQ_WHERE_MAX);
    output_finish(&out);
}

static int explain_missing(struct rmq_client *client, struct str what, struct err *err)
{
    size_t findings;
    const struct discard_record *r = rmq_discard_by_id(client, what, &findings);
    if (r == NULL)
        return err_set(
            err, ENOENT,
            "no message has the key or id %.*s: it was never stored, its topic was deleted, or it has expired%s",
            STR_ARG(what), findings ? ". Or it was lost: crocket admin listDiscards --findings" : "");
    struct buf record = {0}, safe = {0};
    discard_record_describe(r, &record);
    safe_text(&safe, buf_str(&record), "");
    err_set(err, ENOENT, "the message %.*s is gone, and the discard journal has its record: %.*s", STR_ARG(what),
            STR_ARG(buf_str(&safe)));
    buf_free(&record);
    buf_free(&safe);
    return -1;
}

int cmd_where(int argc, char **argv)
{
    static struct args args;
    struct rmq_client client;
    struct rmq_where *found;
    size_t n;
    struct err err;
    int code = cmd_options(&args, "crocket where KEY|ID [OPTIONS]",
                           "Shows where a message is, and what each consumer group has done with it.\n"
                           "KEY is one of the keys it was sent with, ID its message id or offset id.",
                           true, options, OPTIONS, argc, argv);
    if (code != CMD_GO_ON)
        return code;
    if (args.plain_count != 1)
        return cmd_wrongf("where needs a key or an id: crocket where KEY");
    if (tls_option_use(&args, &err) || rmq_init_tool(&client, args_get(&args, "namesrvAddr"), TIMEOUT_MS, &err))
        return cmd_fail(&err);
    struct str what = str_from(args.plain[0]);
    int rc = rmq_where(&client, str_from(args_get(&args, "topic")), what, &found, &n, &err);
    if (rc == 0 && n == 0)
        rc = explain_missing(&client, what, &err);
    if (rc == 0)
        print(found, n, args_has(&args, "json"));
    rmq_free(&client);
    return rc ? cmd_fail(&err) : 0;
}
