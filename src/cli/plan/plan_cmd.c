/* "crocket plan": calculates the machines for a cluster. Options and help. */
#include "admin/option_rules.h"
#include "cli/cmd.h"
#include "cli/plan/figures.h"
#include "cli/plan/report.h"

static const struct arg_option options[] = {
    {NULL, "messages", "N", false, "messages a second at the peak, like 5M"},
    {NULL, "per-day", "N", false, "messages a day, like 1.4T; decides the disk space"},
    {NULL, "size", "BYTES", false, "body of a message, on average (default 1K)"},
    {NULL, "retention", "TIME", false, "how long read messages are kept (default 3d)"},
    {NULL, "copies", "N", false, "replicas of each message, including the master's (default 3)"},
    {NULL, "zones", "N", false, "zones that hold the replicas; one may fail (default 3)"},
    {NULL, "groups", "N", false, "consumer groups that read each message (default 1)"},
    {NULL, "queues", "N", false, "queues of all topics together, if there are very many"},
    {NULL, "machines", "N", false, "what so many machines carry, instead of how many it takes"},
    {NULL, "headroom", "PERCENT", false, "left free on each machine at the peak (default 30%)"},
    {NULL, "measured", "FILE", false, "output of crocket bench --json on such a machine; may be repeated"},
    {NULL, "cores", "N", false, "processor cores of a machine (default as measured)"},
    {NULL, "network", "SPEED", false, "its network card (default 10Gbit/s)"},
    {NULL, "disk", "BYTES", false, "its disk for messages (default as measured)"},
    {NULL, "disk-speed", "BYTES/S", false, "what that writes a second (default as measured)"},
    {NULL, "prices", "FILE", false, "prices, for what it costs a month"},
    {NULL, "what-if", "SCENARIO", false,
     "simulate hot-machines, full-cards, avalanche, patient-avalanche or lost-zone; without a value all of them",
     .bare = true},
    {NULL, "seed", "N", false, "of the simulation (default 1)"},
    {NULL, "json", NULL, false, "one line of JSON instead of the tables"},
};
enum { OPTIONS = sizeof options / sizeof options[0] };

static const char about[] =
    "Says how many machines a load needs, how busy each is, and what a lost zone leaves.\n\n"
    "  crocket plan --messages 5M --size 1K --retention 3d --copies 3 --zones 3 --measured machine.json\n\n"
    "Measure one machine of the kind that you will use, with a server on it whose process is PID:\n\n"
    "  crocket bench produce --connections 16 --inflight 32 --server-pid PID --json >machine.json\n"
    "  crocket bench consume --connections 4 --server-pid PID --json >>machine.json\n"
    "  crocket bench disk --size 1048576 --dir FOLDER --json >>machine.json\n\n"
    "A file of prices is a table with two columns, as spreadsheets save it: machine (one, a month), disk (1 TB, a month),\n"
    "traffic (1 TB between zones) and currency.";

/* Reads the files of --measured, which can be followed by several: --measured a.json b.json */
static int load_measured(struct figures *f, const struct args *a, struct err *err)
{
    const char *path;
    size_t at = 0;
    while ((path = args_next(a, "measured", &at)))
        if (measured_load(f, path, err))
            return -1;
    for (size_t i = 0; i < a->plain_count; i++)
        if (measured_load(f, a->plain[i], err))
            return -1;
    return 0;
}

static int read_plan(struct figures *f, const struct args *a, struct err *err)
{
    figures_begin(f);
    if (figures_read(f, a, err))
        return -1;
    if (a->plain_count && !args_has(a, "measured"))
        return err_set(err, ARGS_WRONG,
                       "\"%s\" needs an option before it: --messages for a load, --measured for a file of measurements",
                       a->plain[0]);
    if (!args_has(a, "messages") && !args_has(a, "per-day") && !args_has(a, "machines"))
        return err_set(err, ARGS_WRONG,
                       "a plan needs --messages (a second), --per-day or --machines; try crocket plan --messages 5M");
    return load_measured(f, a, err);
}

/* Runs the simulation `which`; "" runs all. */
static int run_what_if(struct capacity_plan *p, struct what_if_result *results, const char *which, struct err *err)
{
    int only = *which ? what_if_find(which, err) : 0;
    if (only < 0)
        return -1;
    for (int i = only; i < (*which ? only + 1 : WHAT_IFS); i++)
        what_if_run(i, p->figures, p->sizing, (uint64_t)p->seed, &results[p->what_if_count++]);
    return 0;
}

static const struct option_rule rules[] = {
    {"seed", .only = "--what-if"},
    {"prices what-if", .once = true},
    {0},
};

int cmd_plan(int argc, char **argv)
{
    static struct args args;
    static struct figures figures;
    struct sizing sizing;
    struct prices prices;
    struct what_if_result results[WHAT_IFS];
    struct capacity_plan plan = {.figures = &figures, .sizing = &sizing, .what_if = results, .seed = 1};
    struct err err;
    if (args_parse(&args, options, OPTIONS, argc, argv, &err))
        return cmd_fail(&err);
    if (args_wants_help(&args) || argc == 1) {
        cmd_help("crocket plan --messages N [OPTIONS]", about, options, OPTIONS);
        return 0;
    }
    plan.prices_path = args_get(&args, "prices");
    if (option_rules_check(&args, rules, &err) || args_i64(&args, "seed", 0, INT64_MAX / 4, &plan.seed, &err) ||
        read_plan(&figures, &args, &err) || (plan.prices_path && prices_load(&prices, plan.prices_path, &err)))
        return cmd_fail(&err);
    plan.prices = plan.prices_path ? &prices : NULL;
    figures_end(&figures);
    sizing_make(&sizing, &figures);
    if (args_has(&args, "what-if") && run_what_if(&plan, results, args_get(&args, "what-if"), &err))
        return cmd_fail(&err);
    (args_has(&args, "json") ? plan_print_json : plan_print)(&plan);
    return 0;
}
