/* "crocket where": shows where a message is, and what each consumer group has done with it. */
#include "admin/print/message_text.h"
#include "admin/print/output.h"
#include "admin/print/safe_text.h"
#include "admin/print/time_text.h"
#include "admin/print/where_text.h"
#include "base/need.h"
#include "base/wrap.h"
#include "cli/cmd.h"
#include "client/admin/where.h"
#include "client/admin/where_discards.h"
#include "client/tls_option.h"

#include <errno.h>
#include <stdio.h>

enum { TIMEOUT_MS = 10000, BODY_COLUMNS = 60, BODY_BYTES = 256 /* more than fit into those */ };

static const struct arg_option options[] = {
    {"t", "topic", "TOPIC", false, "topic of the message (default: search all topics)"},
    {"n", "namesrvAddr", "ADDRS", false, "name servers (default $NAMESRV_ADDR, else 127.0.0.1:9876)"},
    {NULL, "json", NULL, false, "print JSON"},
    TLS_OPTIONS,
};
enum { OPTIONS = sizeof options / sizeof options[0] };

static void print_groups(struct output *o, const struct rmq_where *w)
{
    bool has_failure = false;
    for (size_t i = 0; i < w->group_count; i++)
        has_failure |= w->groups[i].failure.len > 0;
    const struct column columns[] = {{"#Group", "group", -32},
                                     {"#State", "state", -40},
                                     {has_failure ? "#Last Failure" : NULL, NULL, -1, IS_RARE, "Last failure"}};
    char plain[PLAIN_ERROR];
    if (w->groups_unknown)
        output_text(o, "  it is unknown which groups read it: %s\n", rmq_plain_error(w->groups_unknown, plain));
    else if (w->place == PLACE_QUEUE && w->group_count == 0)
        output_text(o, "  no consumer group subscribes to its topic, or has an offset there\n");
    if (w->group_count == 0)
        return;
    output_text(o, "\n");
    output_table(o, "groups", columns, sizeof columns / sizeof columns[0]);
    for (size_t i = 0; i < w->group_count; i++) {
        char text[WHERE_TEXT];
        output_cells(o, CELL(w->groups[i].group), CELL(rmq_plain_error(where_state_text(&w->groups[i], text), plain)),
                     CELL(w->groups[i].failure));
    }
    output_table_end(o);
}

/* Tells apart the messages of one key, such as the steps of an order. */
static void print_content(struct output *o, const struct msg_view *v)
{
    const struct str tag = msg_property(v->m.properties, STR_LIT(MSG_PROP_TAGS));
    struct buf plain = {0}, safe = {0};
    const char *packed;
    struct str body = message_body(v, &plain, &packed);
    safe_text(&safe, str_make(body.ptr, body.len < BODY_BYTES ? body.len : BODY_BYTES), "");
    body = need_text(&safe);
    const struct str start = text_start(body, BODY_COLUMNS);
    output_text(o, "  %s%.*s%s", tag.len ? "tag " : "", STR_ARG(tag), tag.len ? ", " : "");
    if (packed)
        output_text(o, "body packed with %s\n", packed);
    else
        output_text(o, "body: %.*s%s\n", STR_ARG(start), start.len < body.len ? "..." : "");
    buf_free(&plain);
    buf_free(&safe);
}

static void print_message(struct output *o, const struct rmq_where *w)
{
    const struct rmq_found *f = &w->found;
    const struct msg *m = &f->v.m;
    char host[64], time[TIME_TEXT], text[WHERE_TEXT];
    struct buf id = {0};
    safe_text(&id, rmq_where_id(w), "");
    output_text(o, "%.*s in topic %.*s\n", STR_ARG(buf_str(&id)), STR_ARG(m->topic));
    buf_free(&id);
    output_text(o, "  sent by %.*s, stored %s on broker %.*s",
                STR_ARG(str_make(host, msg_host_format(&m->born_host, host))), time_text_ms(m->store_time, time),
                STR_ARG(f->broker_name));
    if (f->waits == WAITS_NOT)
        output_text(o, ", queue %d, offset %lld", m->queue_id, (long long)m->queue_offset);
    output_text(o, "\n");
    print_content(o, &f->v);
    if (w->place != PLACE_QUEUE)
        output_text(o, "  %s\n", where_place_text(w, text));
    if (w->copy_of.len)
        output_text(o, "  a dead letter of topic %.*s, where its original was not found\n", STR_ARG(w->copy_of));
}

static void print_member(struct output *o, const char *name,
                         void (*write)(struct jw *out, const struct rmq_wheres *all), const struct rmq_wheres *all)
{
    struct buf text = {0};
    struct jw w = jw_to(&text);
    write(&w, all);
    output_raw(o, name, buf_str(&text));
    buf_free(&text);
}

static void print_json(struct output *o, const struct rmq_wheres *all)
{
    print_member(o, "messages", rmq_where_write, all);
    if (all->count >= RMQ_WHERE_MAX)
        output_raw(o, "mayHaveMore", STR_LIT("true"));
    if (all->gap_count)
        print_member(o, "notSearched", rmq_where_write_gaps, all);
}

static void print_text(struct output *o, const struct rmq_wheres *all)
{
    for (size_t i = 0; i < all->count; i++) {
        output_lines(o, i ? STR_LIT("\n") : STR_NULL);
        print_message(o, &all->items[i]);
        print_groups(o, &all->items[i]);
    }
    if (all->count >= RMQ_WHERE_MAX)
        output_text(
            o,
            "\nMore messages may have this key: at most %d are shown of each broker and topic. Ask for one by its id.\n",
            RMQ_WHERE_MAX);
    output_lines(o, all->gap_count ? STR_LIT("\n") : STR_NULL);
    for (size_t i = 0; i < all->gap_count; i++) {
        char gap[PLAIN_ERROR], plain[PLAIN_ERROR];
        snprintf(gap, sizeof gap, "%.*s", STR_ARG(all->gaps[i]));
        output_text(o, "The result may be incomplete: %s\n", rmq_plain_error(gap, plain));
    }
}

static void print(const struct rmq_wheres *all, bool json)
{
    struct output out;
    output_begin_plain(&out, json);
    (json ? print_json : print_text)(&out, all);
    output_finish(&out);
}

static int explain_missing(struct rmq_client *client, struct str what, struct err *err)
{
    size_t findings;
    const struct discard_record *r = rmq_discard_by_id(client, what, &findings);
    if (r == NULL)
        return err_set(
            err, ENOENT,
            "no message has the key or id %.*s in the index of a running broker: it was never stored there, its topic was deleted, or it has expired%s. Only keys of --key can be found, not those of --order",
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
    struct rmq_wheres found;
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
    int rc = rmq_where(&client, str_from(args_get(&args, "topic")), what, &found, &err);
    if (rc == 0 && found.count == 0)
        rc = explain_missing(&client, what, &err);
    if (rc == 0)
        print(&found, args_has(&args, "json"));
    rmq_free(&client);
    return rc ? cmd_fail(&err) : 0;
}
