/* "crocket top": shows brokers and the busiest topics and groups, with live updates. */
#include "admin/option_rules.h"
#include "admin/print/output.h"
#include "admin/print/screen.h"
#include "admin/print/time_text.h"
#include "base/need.h"
#include "cli/client/top_data.h"
#include "cli/cmd.h"
#include "client/tls_option.h"
#include "os/clock.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

enum { TIMEOUT_MS = 2000, SECONDS = 2, LINES_BETWEEN = 6, ONCE = 20, LIVE_COPIES = 3 };

static const struct arg_option options[] = {
    {"n", "namesrvAddr", "ADDRS", false, "name servers (default $NAMESRV_ADDR, else 127.0.0.1:9876)"},
    {"i", "interval", "SECONDS", false, "seconds between updates (default 2)"},
    {"s", "sort", "BY", false, "rate (default), lag or name"},
    {NULL, "once", NULL, false, "print it once, as text"},
    {NULL, "json", NULL, false, "print once, as JSON with all topics and groups"},
    TLS_OPTIONS,
};
enum { OPTIONS = sizeof options / sizeof options[0] };

/* ---- sort orders ---- */

static const struct order {
    char key;
    const char *name;
    int (*compare)(const void *x, const void *y);
} orders[] = {{'r', "rate", rmq_by_rate}, {'l', "lag", rmq_by_lag}, {'n', "name", str_order}};
enum { ORDERS = sizeof orders / sizeof orders[0] };

/* ---- tables ---- */

static void print_brokers(struct output *o, const struct top_data *d)
{
    static const struct column columns[] = {{"#Broker", "brokerName", -24},
                                            {"#BID", "brokerId", 4, 0, "Id"},
                                            {"#Addr", "brokerAddr", -22, 0, "Address"},
                                            {"#In/s", "inTps", 10},
                                            {"#Out/s", "outTps", 10},
                                            {"#Disk %", "diskPercent", 7},
                                            {"#Behind (bytes)", "behindBytes", 15, AS_BYTES, "Behind"},
                                            {"#State", "state", -8, IS_BAD}};
    output_table(o, "brokers", columns, sizeof columns / sizeof columns[0]);
    for (size_t i = 0; i < d->broker_count; i++) {
        const struct top_broker *b = &d->brokers[i];
        output_cells(o, CELL(b->name), CELL(b->id), CELL(b->address), CELL_DOUBLE(1, b->in), CELL_DOUBLE(1, b->out),
                     CELL_DOUBLE(0, b->disk * 100));
        if (b->behind < 0)
            output_cells(o, CELL_JSON(o->json ? STR_LIT("null") : STR_LIT("-")));
        else
            output_cells(o, CELL(b->behind));
        output_cells(o, CELL(b->answers ? STR_LIT("up") : STR_LIT("away")));
    }
    output_table_end(o);
}

/* Prints topics or groups in the given order. at_most: limit on the number of rows; 0: none. */
static void print_items(struct output *o, struct top_data *d, const char *json, const struct column *columns,
                        const struct rmq_overview *items, size_t n, const struct order *order, size_t at_most)
{
    /* Sort a copy, as `items` must stay sorted by name. */
    struct rmq_overview *sorted = arena_alloc(&d->arena, (n + 1) * sizeof *sorted);
    size_t shown = sorted == NULL ? 0 : at_most && at_most < n ? at_most : n;
    if (sorted && n) {
        memcpy(sorted, items, n * sizeof *sorted);
        qsort(sorted, n, sizeof *sorted, order->compare);
    }
    /* Hide topics and groups without messages and lag. */
    while (at_most && d->lag_known && order->compare != str_order && shown && sorted[shown - 1].rate <= 0 &&
           sorted[shown - 1].lag == 0)
        shown--;
    output_text(o, "\n");
    output_table(o, json, columns, 3);
    for (size_t i = 0; i < shown; i++)
        output_cells(o, CELL(sorted[i].name), CELL_DOUBLE(1, sorted[i].rate),
                     d->lag_known ? CELL(sorted[i].lag) : CELL_UNKNOWN(o));
    output_table_end(o);
    if (shown < n)
        output_text(o, "... and %zu more, %s\n", n - shown, shown < at_most ? "idle" : "less busy");
}

static int by_age(const void *x, const void *y)
{
    const struct mirror_lag *a = x, *b = y;
    return a->ms != b->ms ? (a->ms < b->ms) - (a->ms > b->ms) : str_cmp(a->topic, b->topic);
}

/* Prints the topics that are in two regions, those that are furthest behind first. at_most: as for print_items. */
static void print_copies(struct output *o, struct top_data *d, size_t at_most)
{
    static const struct column columns[] = {{"#Mirrored", "topic", -48},
                                            {"#Seconds behind", "secondsBehind", 15},
                                            {"#Messages behind", "messagesBehind", 16, AS_COUNT},
                                            {"#Here", "here", -5},
                                            {"#Audit", "audit", -7},
                                            {"#Problem", "trouble", -1, IS_RARE | IS_BAD}};
    if (d->copy_count == 0)
        return;
    qsort(d->copies, d->copy_count, sizeof *d->copies, by_age);
    output_text(o, "\n");
    output_table(o, "mirrored", columns, sizeof columns / sizeof columns[0]);
    for (const struct mirror_lag *l = d->copies;
         l < d->copies + d->copy_count && (at_most == 0 || l < d->copies + at_most); l++)
        output_cells(o, CELL(l->topic), mirror_lag_has_age(l) ? CELL_DOUBLE(1, (double)l->ms / 1000) : CELL_UNKNOWN(o),
                     mirror_lag_is_counted(l) ? CELL(l->messages) : CELL_UNKNOWN(o), CELL(l->home ? "home" : "copy"),
                     CELL(mirror_lag_verdict(l)), CELL(l->reason));
    output_table_end(o);
}

static void print_all(struct output *o, struct top_data *d, const struct order *order, size_t topics, size_t groups)
{
    static const struct column topic_columns[] = {
        {"#Topic", "topic", -48}, {"#In/s", "inTps", 12}, {"#Lag", "lag", 14, AS_COUNT}};
    static const struct column group_columns[] = {
        {"#Group", "group", -48}, {"#Out/s", "outTps", 12}, {"#Lag", "lag", 14, AS_COUNT}};
    print_brokers(o, d);
    print_copies(o, d, topics < LIVE_COPIES || topics == ONCE ? topics : LIVE_COPIES);
    print_items(o, d, "topics", topic_columns, d->topics, d->topic_count, order, topics);
    print_items(o, d, "groups", group_columns, d->groups, d->group_count, order, groups);
}

static void print_once(struct top_data *d, const struct order *order, bool json)
{
    struct output o;
    output_begin_plain(&o, json);
    print_all(&o, d, order, json ? 0 : ONCE, json ? 0 : ONCE);
    output_finish(&o);
}

/* ---- live updates ---- */

static void draw(struct top_data *d, const struct order *order, const char *trouble)
{
    struct capture capture;
    struct output o;
    struct buf page = {0}, marked = {0};
    char time[TIME_TEXT];
    double in = 0, out = 0;
    int room = screen_rows() - (int)d->broker_count - LINES_BETWEEN - 2 - (d->copy_count ? LIVE_COPIES + 2 : 0);
    size_t each = room > 4 ? (size_t)room / 2 : 2;
    output_begin_plain(&o, false);  /* while standard output is still the terminal */
    o.terminal.has_colours = false; /* watch_mark would escape them */
    if (o.terminal.width > 1)
        o.terminal.width--; /* screen_draw erases the rest of each line, which includes a last column that is filled */
    if (capture_begin(&capture, IGNORED))
        return;
    for (size_t i = 0; i < d->broker_count; i++) {
        in += d->brokers[i].in;
        out += d->brokers[i].out;
    }
    printf("%s  in %.1f/s  out %.1f/s  by %s: r rate, l lag, n name, q quits  %s\n\n", time_text(clock_wall_ms(), time),
           in, out, order->name, trouble);
    print_all(&o, d, order, each, each);
    output_finish(&o);
    capture_end(&capture, &page);
    watch_mark(&marked, STR_LIT(""), buf_str(&page)); /* no highlighting, as nearly all numbers change */
    screen_draw(buf_str(&marked));
    buf_free(&page);
    buf_free(&marked);
}

/* Handles keys until the next update is due. Returns false if q was pressed. */
static bool wait_for_keys(struct top_data *d, const struct order **order, const char *trouble, int64_t seconds)
{
    int64_t until = clock_mono_ms() + seconds * 1000, left;
    while ((left = until - clock_mono_ms()) > 0) {
        int key = screen_key(left);
        if (key == 'q')
            return false;
        for (size_t i = 0; i < ORDERS; i++)
            if (orders[i].key == key) {
                *order = &orders[i];
                draw(d, *order, trouble);
            }
    }
    return true;
}

static void live(struct rmq_client *c, struct top_data looks[2], const struct order *order, int64_t seconds)
{
    const char *trouble = "";
    int at = 0;
    do {
        struct err why;
        draw(&looks[at], order, trouble);
        if (!wait_for_keys(&looks[at], &order, trouble, seconds))
            break;
        trouble = "";
        if (top_look(&looks[!at], c, &looks[at], &why) == 0)
            at = !at;
        else
            trouble = "NO ANSWER";
    } while (true);
}

static int run_top(const struct args *a, struct rmq_client *c, struct top_data looks[2], struct err *err)
{
    const char *by = args_or(a, "sort", "rate");
    const struct order *order = NULL;
    int64_t seconds = SECONDS;
    bool json = args_has(a, "json"), once = json || args_has(a, "once");
    for (size_t i = 0; i < ORDERS; i++)
        if (strcmp(by, orders[i].name) == 0)
            order = &orders[i];
    if (order == NULL)
        return err_set(err, ARGS_WRONG, "--sort cannot be \"%s\"; it must be rate, lag or name", by);
    if (args_i64(a, "interval", 1, 3600, &seconds, err) || top_look(&looks[0], c, NULL, err))
        return -1;
    if (once) {
        print_once(&looks[0], order, json);
        return 0;
    }
    if (!screen_open())
        return err_set(err, ENOTTY, "top needs a terminal; --once or --json prints it once");
    live(c, looks, order, seconds);
    screen_close();
    return 0;
}

static const struct option_rule rules[] = {
    {"interval", .not_with = "--once --json"},
    {0},
};

int cmd_top(int argc, char **argv)
{
    static struct args a;
    struct rmq_client client = {0};
    struct top_data looks[2] = {{{0}}};
    struct err err;
    int code = cmd_options(
        &a, "crocket top [OPTIONS]",
        "Shows brokers, the topics that get the most messages, and the groups that consume the most or lag the most.\n"
        "Rates are those of the last minute. Keys: r sorts by rate, l by lag, n by name, q quits.",
        false, options, OPTIONS, argc, argv);
    if (code != CMD_GO_ON)
        return code;
    int rc = option_rules_check(&a, rules, &err) || tls_option_use(&a, &err) ||
             rmq_init_tool(&client, args_get(&a, "namesrvAddr"), TIMEOUT_MS, &err) || run_top(&a, &client, looks, &err);
    rmq_free(&client);
    arena_free(&looks[0].arena);
    arena_free(&looks[1].arena);
    return rc ? cmd_fail(&err) : 0;
}
