/* crocket delayed: lists the delayed messages of a topic, and cancels them. */
#include "admin/plain/plain.h"

#include "admin/preview/dry_run.h"
#include "admin/print/time_text.h"
#include "client/message/delayed.h"

#include <errno.h>

enum { LISTED = 100 };

static const struct arg_option options[] = {
    {"k", "key", "KEY", false, "only those with this search key"},
    {NULL, "id", "ID", false, "only those with this message id"},
    {NULL, "max", "N", false,
     "at most so many, first the waiting ones that are due first (default 100, with --cancel 10000)"},
    {NULL, "cancel", NULL, false, "cancel them, so that they are never delivered"},
    {NULL, "all", NULL, false, "lets --cancel take all of the topic, without --key or --id"},
};

static void print_messages(struct output *o, const struct rmq_delayed *list)
{
    static const struct column columns[] = {{"#Due", NULL, -19},
                                            {"#Id", NULL, -34},
                                            {"#Keys", NULL, -16},
                                            {"#Tag", NULL, -8, IS_RARE},
                                            {"#State", NULL, 0}};
    char due[TIME_TEXT];
    struct buf state = {0};
    if (o->json)
        delayed_write_all(&o->w, list->messages, list->count);
    if (o->json || list->count == 0)
        return;
    o->terminal = terminal_of_stdout();
    output_table(o, "messages", columns, 5);
    for (const struct delayed_message *m = list->messages; m < list->messages + list->count; m++) {
        buf_clear(&state);
        buf_printf(&state, "%s", delayed_state_text(m->state));
        if (m->why.len)
            buf_printf(&state, ": %.*s", STR_ARG(m->why));
        output_cells(o, CELL(time_text(m->due_ms, due)), CELL(m->id.len ? m->id : STR_LIT("-")),
                     CELL(m->keys.len ? m->keys : STR_LIT("-")), CELL(m->tag.len ? m->tag : STR_LIT("-")),
                     CELL(need_text(&state)));
    }
    output_table_end(o);
    buf_free(&state);
}

static void preview(struct admin *a, struct str topic, struct rmq_delayed *list)
{
    for (size_t first = 0; first < list->count; first++) { /* broker by broker, so that each has one line */
        const struct str broker = list->messages[first].broker;
        const bool is_new = list->messages[first].state == DELAYED_WAITS;
        for (struct delayed_message *m = &list->messages[first]; is_new && m < list->messages + list->count; m++)
            if (m->state == DELAYED_WAITS && str_eq(m->broker, broker)) {
                dry_run_note(a->dry_run, need(arena_strz(&a->client.arena, broker)), "cancel", "message of topic",
                             topic);
                m->state = DELAYED_CANCELLED;
            }
    }
}

static int cancel(struct admin *a, const struct delayed_query *q, struct rmq_delayed *list, struct err *err)
{
    int64_t cancelled = list->cancelled; /* the list may lack some of those that were cancelled before */
    const bool is_full = list->count && list->messages[list->count - 1].state == DELAYED_WAITS;
    int64_t others = list->total - list->cancelled;
    if (list->total == 0 && list->missed == NULL)
        return err_set(err, ENOENT,
                       "nothing was cancelled: no such message of topic %.*s waits. If one was sent, "
                       "it has been delivered: crocket where tells",
                       STR_ARG(q->topic));
    for (size_t i = 0; i < list->count; i++) {
        cancelled -= list->messages[i].state == DELAYED_CANCELLED;
        others -= list->messages[i].state != DELAYED_CANCELLED;
    }
    if (a->dry_run)
        preview(a, q->topic, list);
    else if (rmq_cancel_delayed(&a->client, q->topic, list->messages, list->count, err))
        return -1;
    for (size_t i = 0; i < list->count; i++)
        cancelled += list->messages[i].state == DELAYED_CANCELLED;
    print_messages(&a->out, list);
    if (a->out.json)
        jw_members(&a->out.w, JW("cancelled", cancelled), JW("total", list->total));
    output_text(&a->out, "cancelled %lld of %lld delayed messages%s\n", (long long)cancelled, (long long)list->total,
                is_full && others > 0 ? "; repeat this for the others" : "");
    a->exit_code = cancelled < list->total;
    return 0;
}

static int run(struct admin *a, struct err *err)
{
    const bool cancels = args_has(&a->args, "cancel"), takes_all = args_has(&a->args, "all");
    struct delayed_query q = {str_from(plain_operand(a, "topic", err)), admin_text(a, "key"), admin_text(a, "id"),
                              cancels ? DELAYED_LIST_MAX : LISTED};
    struct rmq_delayed list;
    if (str_is_null(q.topic) || admin_i32(a, "max", 1, DELAYED_LIST_MAX, &q.max, err))
        return -1;
    if (cancels && takes_all == (q.key.len || q.id.len))
        return err_set(err, ARGS_WRONG, "--cancel needs either --key or --id, or --all for all of the topic");
    if (rmq_list_delayed(&a->client, &q, &list, err))
        return -1;
    if (a->out.json)
        jw_members(&a->out.w, JW("kind", "topic"), JW("name", q.topic));
    if (cancels)
        return cancel(a, &q, &list, err) ? -1 : plain_end_list(a, list.missed);
    output_i64(&a->out, PLAIN_TEXT(a, "delayed messages of topic %.*s:", STR_ARG(q.topic)), "total", list.total);
    print_messages(&a->out, &list);
    if (list.total > (int64_t)list.count)
        output_text(&a->out, "and %lld others; --max lists more\n", (long long)(list.total - (int64_t)list.count));
    return plain_end_list(a, list.missed);
}

static const struct admin_command commands[] = {
    {"delayed", "list the messages of a topic that wait for their delivery time, or cancel them", OPTIONS(options), run,
     .operand = "TOPIC", .changes = CHANGES_NAMED_GROUPS, .only_with = "cancel",
     .notes =
         "With --cancel, each message is cancelled, too late or not cancellable. The exit code is 0 only if all are\n"
         "cancelled.\n"},
};
const struct admin_table plain_delayed_commands = ADMIN_TABLE(commands);
