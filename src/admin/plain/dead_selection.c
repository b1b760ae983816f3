/* crocket dead, resend and drop: they read a selection of dead letters from their options, and print the result. */
#include "admin/plain/plain.h"

#include "admin/group/dead_letter_command.h"
#include "admin/print/time_text.h"
#include "client/admin/overview.h"
#include "model/rate.h"

enum { REASONS_SHOWN = 20 };

/* Each command takes a part of this list. */
static const struct arg_option options[] = {
    {NULL, "rate", "RATE", false, "resend no faster than this: 50/s, 20/min or 5/h"},
    {NULL, "again", NULL, false, "also those that have been resent or dropped before"},
    {NULL, "id", "ID", false, "only those with this message id"},
    {NULL, "reason", "TEXT", false, "only those whose reason contains this text"},
    {NULL, "exact-reason", "TEXT", false, "only those with exactly this reason"},
    {NULL, "no-reason", NULL, false, "only those whose consumer gave no reason"},
    {NULL, "from", "TIME", false, "only those that died since: 2h (ago), 2026-01-31 or 2026-01-31T12:00"},
    {NULL, "to", "TIME", false, "only those that died before this time"},
    {NULL, "all", NULL, false, "all dead letters of the group; needed if no option selects some"},
};
enum { OF_RESEND = 2, OF_SELECTION = 6 };

static int read_reason(struct admin *a, struct dead_selection *s, struct err *err)
{
    const bool is_exact = args_has(&a->args, "exact-reason"), has_none = args_has(&a->args, "no-reason");
    if (args_has(&a->args, "reason") + is_exact + has_none > 1)
        return err_set(err, ARGS_WRONG, "name only one of --reason, --exact-reason and --no-reason");
    s->reason = str_from(args_get(&a->args, is_exact ? "exact-reason" : "reason"));
    s->is_whole_reason = is_exact || has_none;
    return 0;
}

static int read_selection(struct admin *a, struct dead_selection *s, struct err *err)
{
    const char *group = plain_operand(a, "group", err);
    if (group == NULL || read_reason(a, s, err) || admin_time(a, "from", &s->from_ms, err) ||
        admin_time(a, "to", &s->to_ms, err))
        return -1;
    if (args_has(&a->args, "to") && s->to_ms <= s->from_ms)
        return err_set(err, ARGS_WRONG, "--to must be later than --from, and than 1970");
    s->group = str_from(group);
    s->id = admin_text(a, "id");
    s->with_cleared = args_has(&a->args, "again");
    return 0;
}

static void print_reasons(struct output *o, const struct dead_result *r)
{
    static const struct column columns[] = {
        {"#Count", NULL, 8, AS_COUNT}, {"#First", NULL, -19}, {"#Last", NULL, -19}, {"#Reason", NULL, 0}};
    char first[TIME_TEXT], last[TIME_TEXT];
    int64_t others = r->count;
    if (o->json) {
        rmq_dead_write_reasons(&o->w, r, SIZE_MAX);
        return;
    }
    if (r->reason_count == 0)
        return;
    o->terminal = terminal_of_stdout();
    output_table(o, "reasons", columns, 4);
    for (const struct dead_reason *one = r->reasons;
         one < r->reasons + r->reason_count && one < r->reasons + REASONS_SHOWN; one++) {
        output_cells(o, CELL(one->count), CELL(time_text(one->first_ms, first)), CELL(time_text(one->last_ms, last)),
                     CELL(one->text.len ? one->text : STR_LIT("(no reason)")));
        others -= one->count;
    }
    output_table_end(o);
    if (others)
        output_text(o, "and %lld with other reasons, which --json lists\n", (long long)others);
}

/* A mistyped name must not look like a group without dead letters. */
static int check_exists(struct rmq_client *c, struct str group, struct err *err)
{
    struct rmq_brokers masters;
    return rmq_masters(c, NULL, &masters, err) || rmq_any_group(c, masters, group, err) == NULL ? -1 : 0;
}

static int count(struct admin *a, struct err *err)
{
    struct dead_order o = {.action = DEAD_COUNT};
    struct dead_result r;
    if (read_selection(a, &o.selection, err) || rmq_dead_prepare(&a->client, &o, err) ||
        rmq_dead_run(&a->client, &o, &r, err))
        return -1;
    if (o.range_count == 0 && o.missed == NULL && check_exists(&a->client, o.selection.group, err))
        return -1;
    if (a->out.json)
        jw_members(&a->out.w, JW("kind", "group"), JW("name", o.selection.group));
    output_i64(&a->out, PLAIN_TEXT(a, "dead letters of group %.*s:", STR_ARG(o.selection.group)), "count", r.count);
    print_reasons(&a->out, &r);
    if (r.cleared || a->out.json)
        output_i64(&a->out, "resent or dropped before, and not counted:", "cleared", r.cleared);
    return plain_end_list(a, o.missed);
}

static int resend(struct admin *a, struct err *err)
{
    struct dead_order o = {.action = DEAD_RESEND};
    struct dead_result r;
    struct plain p;
    if (read_selection(a, &o.selection, err))
        return -1;
    if (args_has(&a->args, "rate") && (o.per_second = rate_per_second(admin_text(a, "rate"))) <= 0)
        return err_set(err, ARGS_WRONG, "--rate cannot be \"%s\"; write 50/s, 20/min or 5/h", admin_option(a, "rate"));
    if (plain_begin(&p, a, err) || dead_letters_prepare(a, &o, err) || dead_letters_run(a, &o, &r, err))
        return -1;
    if (a->out.json)
        plain_result(&p, r.count ? "resent" : "unchanged");
    output_i64(&a->out, PLAIN_TEXT(a, "dead letters resent to group %s:", p.name), "resent", r.count);
    print_reasons(&a->out, &r);
    if (r.cleared || a->out.json)
        output_i64(&a->out, "resent or dropped before, and left out (--again sends them):", "resentBefore", r.cleared);
    return 0;
}

static int drop(struct admin *a, struct err *err)
{
    struct dead_order o = {.action = DEAD_DROP};
    struct dead_result r;
    struct plain p;
    bool selects = false;
    for (size_t i = OF_RESEND; i < OF_RESEND + OF_SELECTION; i++)
        selects |= args_has(&a->args, options[i].name);
    if (read_selection(a, &o.selection, err))
        return -1;
    if (selects == args_has(&a->args, "all"))
        return err_set(err, ARGS_WRONG, "either select dead letters, such as with --reason or --to, or name --all");
    if (plain_begin(&p, a, err) || dead_letters_prepare(a, &o, err) || dead_letters_run(a, &o, &r, err))
        return -1;
    if (a->out.json)
        plain_result(&p, r.count ? "dropped" : "unchanged");
    output_i64(&a->out, PLAIN_TEXT(a, "dead letters of group %s dropped:", p.name), "dropped", r.count);
    print_reasons(&a->out, &r);
    if (r.cleared || a->out.json)
        output_i64(&a->out, "resent or dropped before:", "cleared", r.cleared);
    return 0;
}

static const struct admin_command commands[] = {
    {"dead", "count the dead letters of a group by the reason of their failure", options + OF_RESEND, OF_SELECTION,
     count, .operand = "GROUP"},
    {"resend group", "send the dead letters of a group back to it, each once", options, OF_RESEND + OF_SELECTION,
     resend, .operand = "GROUP", .changes = CHANGES_MASTERS},
    {"drop group", "give up dead letters of a group; the discard journal records them", options + OF_RESEND,
     OF_SELECTION + 1, drop, .operand = "GROUP", .changes = CHANGES_GROUPS},
};
const struct admin_table plain_dead_selection_commands = ADMIN_TABLE(commands);
