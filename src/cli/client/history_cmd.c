/* "crocket history": shows the history of brokers in a terminal. */
#include "cli/client/history_cmd.h"
#include "admin/option_rules.h"
#include "admin/print/output.h"
#include "admin/print/time_text.h"
#include "cli/cmd.h"
#include "client/admin/history/history.h"
#include "client/tls_option.h"
#include "os/clock.h"

#include <stdio.h>

enum { TIMEOUT_MS = 2000, POINTS = 300, EVENTS_SHOWN = 10 };
#define DAY_MS INT64_C(86400000)

static const struct arg_option options[] = {
    {"n", "namesrvAddr", "ADDRS", false, "name servers (default $NAMESRV_ADDR, else 127.0.0.1:9876)"},
    {"t", "topic", "TOPIC", false, "messages of this topic"},
    {"g", "group", "GROUP", false, "lag, messages and dead letters of this consumer group"},
    {"b", "broker", "BROKER", false, "this broker, by its name, or one machine of it, by its address"},
    {NULL, "last", "TIME", false, "the last 90m, 12h or 7d (default 24h)"},
    {NULL, "from", "TIME", false, "begin 2h or 7d ago, at yyyy-MM-dd, yyyy-MM-dd#HH:mm:ss:SSS or ms"},
    {NULL, "to", "TIME", false, "end there (default now)"},
    {NULL, "events", NULL, false, "only the events, and all of them"},
    {NULL, "json", NULL, false, "print JSON"},
    TLS_OPTIONS,
};
enum { OPTIONS = sizeof options / sizeof options[0] };

/* Time series that the command shows for each option, and without these options (NULL). */
static const struct {
    const char *option, *series;
} views[] = {
    {"topic", "topic.in,topic.out"},
    {"group", "group.lag,group.out,group.dead,group.acked"},
    {"broker", "broker.in,broker.out,broker.refused,broker.latency,broker.disk,broker.copies"},
    {NULL, "broker.in,broker.out,broker.refused,broker.latency,broker.disk,group.lag"},
};

static int read_range(const struct args *a, struct rmq_history_asked *out, struct err *err)
{
    int64_t span = DAY_MS;
    out->to_ms = clock_wall_ms();
    if (args_has(a, "last") && args_has(a, "from"))
        return err_set(err, ARGS_WRONG, "--last and --from exclude each other");
    if ((args_has(a, "to") && time_parse(args_get(a, "to"), &out->to_ms, err)) ||
        (args_has(a, "last") && time_span(args_get(a, "last"), &span, err)))
        return -1;
    out->from_ms = out->to_ms - span;
    if (args_has(a, "from") && time_parse(args_get(a, "from"), &out->from_ms, err))
        return -1;
    return out->from_ms >= 0 && out->from_ms < out->to_ms
               ? 0
               : err_set(err, ARGS_WRONG, "the time must begin after 1970, and before it ends");
}

static int read_asked(const struct args *a, struct rmq_history_asked *out, struct err *err)
{
    size_t view = sizeof views / sizeof views[0] - 1, given = 0;
    for (size_t i = 0; views[i].option; i++)
        if (args_has(a, views[i].option)) {
            view = i;
            given++;
        }
    if (given > 1)
        return err_set(err, ARGS_WRONG, "only one of --topic, --group and --broker is possible");
    out->subject = given ? str_from(args_get(a, views[view].option)) : STR_LIT("");
    if (given && str_blank(out->subject))
        return err_set(err, ARGS_WRONG, "--%s needs a name", views[view].option);
    out->series = args_has(a, "events") ? STR_LIT("") : str_from(views[view].series);
    out->points = args_has(a, "json") ? POINTS : history_text_points();
    return read_range(a, out, err);
}

/* ---- events ---- */

static bool names(const struct rmq_event *e, struct str what)
{
    bool found = str_eq(e->broker, what);
    for (size_t i = 0; i < EVENT_WORDS; i++)
        found |= str_eq(e->words[i], what);
    return found;
}

/* With --broker, keeps the events of that broker. With --group, keeps those of the group and of all brokers, since
 * events of brokers affect all groups. */
static void choose_events(struct rmq_events *all, const struct args *a)
{
    const char *group = args_get(a, "group"), *broker = args_get(a, "broker");
    size_t n = 0;
    for (size_t i = 0; i < all->count; i++) {
        const struct rmq_event *e = &all->items[i];
        bool of_group = e->id == EVENT_GROUP_LEFT || e->id == EVENT_GROUP_BACK || e->id == EVENT_EXPIRED;
        if ((broker == NULL || names(e, str_from(broker))) &&
            (group == NULL || !of_group || str_eqz(e->words[0], group)))
            all->items[n++] = *e;
    }
    all->count = n;
}

/* ---- output ---- */

static void print_json(struct rmq_client *c, const struct history_data *d, bool values)
{
    struct output o;
    output_begin(&o, true);
    if (values)
        history_json(&o.w, &d->past);
    history_json_events(&o.w, c, "events", &d->events, SIZE_MAX);
    jw_karray(&o.w, "silent");
    for (size_t i = 0; i < d->silent_count; i++)
        jw_str(&o.w, d->silent[i]);
    jw_end_array(&o.w);
    output_finish(&o);
}

static void print_text(struct rmq_client *c, const struct history_data *d, bool values)
{
    if (values) {
        history_text_charts(&d->past);
        printf("\n");
    }
    if (d->no_events) {
        printf("No events: ");
        history_text_print(str_from(rmq_plain_error(d->no_events, (char[PLAIN_ERROR]){0})));
        printf("\n");
    } else {
        history_text_events(c, &d->events, values ? EVENTS_SHOWN : SIZE_MAX);
    }
    if (d->silent_count)
        printf("\nNo answer, or no history:");
    for (size_t i = 0; i < d->silent_count; i++) {
        printf(" ");
        history_text_print(d->silent[i]);
    }
    printf("%s", d->silent_count ? "\n" : "");
}

static const struct option_rule rules[] = {
    {"topic group broker", .once = true},
    {"topic", .not_with = "--events"},
    {0},
};

int cmd_history(int argc, char **argv)
{
    static struct args a;
    struct rmq_client client = {0};
    struct rmq_history_asked asked;
    struct history_data data = {0};
    struct err err;
    int code = cmd_options(
        &a, "crocket history [OPTIONS]",
        "Shows what has happened: messages in and out, refused ones, send latency, disk and lag,\n"
        "also of the groups that lag most; and the events of that time, newest first, each with what to do.\n"
        "A gap in a chart: no broker knows the value.",
        false, options, OPTIONS, argc, argv);
    if (code != CMD_GO_ON)
        return code;
    if (option_rules_check(&a, rules, &err) || read_asked(&a, &asked, &err) || tls_option_use(&a, &err) ||
        rmq_init(&client, args_get(&a, "namesrvAddr"), TIMEOUT_MS, &err))
        return cmd_fail(&err);
    int rc = history_data_ask(&data, &client, &asked, &err);
    if (rc == 0) {
        choose_events(&data.events, &a);
        (args_has(&a, "json") ? print_json : print_text)(&client, &data, asked.series.len > 0);
    }
    history_data_free(&data);
    rmq_free(&client);
    return rc ? cmd_fail(&err) : 0;
}
