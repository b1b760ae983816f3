#include "cli/plan/report.h"

#include "base/json/json.h"
#include "base/need.h"

#include <inttypes.h>
#include <math.h>
#include <stdio.h>

static const char *text(double value, enum amount_kind kind)
{
    static char out[8][AMOUNT_TEXT];
    static unsigned next;
    return amount_text(value, kind, out[next++ % 8]);
}

static const char *plural(double n)
{
    return n == 1 ? "" : "s";
}

static double value(const struct figures *f, enum figure which)
{
    return f->all[which].value;
}

/* Returns whether there are enough machines for the load and the requested headroom, even if a zone is lost. */
static bool is_enough(const struct sizing *s)
{
    return s->limits[s->decides].machines <= s->machines;
}

static bool carries_all_without_a_zone(const struct sizing *s)
{
    for (enum machine_limit l = 0; l < LIMITS; l++)
        if (s->limits[l].used_lost > s->limits[l].limit * 1.000001)
            return false;
    return true;
}

/* ---- effects of a lost zone ---- */

static const char *copies_after_loss(const struct figures *f, const struct sizing *s)
{
    if (value(f, ZONES) == 1)
        return "everything stops, as there is only one.";
    if (value(f, COPIES) == 1)
        return "Messages there cannot be read until it is back: there is no other copy. Sends use the other zones.";
    if (s->copies_left == 0)
        return "Some messages cannot be read until it is back, as all their copies are there: use more zones, or fewer copies "
               "in each.";
    if (s->copies_left == 1)
        return "Some groups are left with one copy. They accept messages only with minInSyncReplicas=1.";
    return "All messages can be read, and sends continue with at least two copies.";
}

static void print_loss(const struct figures *f, const struct sizing *s)
{
    printf("\nA lost zone: ");
    if (s->machines_left > 0)
        printf("%s of %s machines are left, and %s all new messages. ", text(s->machines_left, AMOUNT_COUNT),
               text(s->machines, AMOUNT_COUNT), carries_all_without_a_zone(s) ? "carry" : "CANNOT CARRY");
    printf("%s\n", copies_after_loss(f, s));
    if (value(f, ZONES) == 2)
        printf(
            "With two zones, one has the majority of the controllers. If that one is lost, no master is replaced.\n");
}

/* ---- text output ---- */

static void print_result(const struct figures *f, const struct sizing *s)
{
    printf("%s machine%s", text(s->machines, AMOUNT_COUNT), plural(s->machines));
    if (value(f, ZONES) > 1)
        printf(", %s in each of %s zones,", text(s->per_zone, AMOUNT_COUNT), text(value(f, ZONES), AMOUNT_COUNT));
    printf(" for %s messages/s of %s\n", text(s->messages, AMOUNT_COUNT), text(value(f, SIZE), AMOUNT_BYTES));
    if (s->shards > 1)
        printf("These are %s shards of %s machines: start one with --peers, and add each other with addShard.\n",
               text(s->shards, AMOUNT_COUNT), text(value(f, COPIES), AMOUNT_COUNT));
    else if (s->shards == 0 && s->machines > value(f, COPIES))
        printf("A shard has 3 or 5 machines, one for each copy, so this layout needs replica groups made by hand.\n");
    if (!is_enough(s))
        printf("THAT IS NOT ENOUGH: it takes %s machines.\n", text(s->limits[s->decides].machines, AMOUNT_COUNT));
}

static void print_limits(const struct figures *f, const struct sizing *s)
{
    printf("\n%-22s %12s %12s %6s %12s %16s\n", "on each machine", "limit", "at the peak", "", "a zone lost",
           "needs machines");
    for (enum machine_limit l = 0; l < LIMITS; l++) {
        const struct limit_use *u = &s->limits[l];
        enum amount_kind kind = limit_rows[l].kind;
        if (l == BY_QUEUES && f->all[QUEUES].source == FIGURE_ABSENT)
            continue;
        printf("%-22s %12s %12s %6s", limit_rows[l].name, text(u->limit, kind), text(u->used, kind),
               text(u->used / u->limit, AMOUNT_PART));
        printf(" %12s %16s\n", s->machines_left > 0 ? text(u->used_lost / u->limit, AMOUNT_PART) : "-",
               text(u->machines, AMOUNT_COUNT));
    }
}

static void print_costs(const struct figures *f, const struct sizing *s, const struct prices *p, const char *path)
{
    double sum = 0;
    printf("\n%-22s %14s %14s %14s\n", "costs a month", "amount", "price", *p->currency ? p->currency : "cost");
    for (int i = 0; i < PRICES; i++) {
        double n = prices_amount((enum price)i, f, s);
        if (!p->known[i])
            continue;
        sum += n * p->price[i];
        printf("%-22s %14s %14.2f %14s\n", price_rows[i].of, text(round(n), AMOUNT_COUNT), p->price[i],
               text(round(n * p->price[i]), AMOUNT_COUNT));
    }
    printf("%-22s %14s %14s %14s\nPrices: %s\n", "together", "", "", text(round(sum), AMOUNT_COUNT), path);
}

static void print_figures(const struct figures *f)
{
    printf("\nWhere the figures come from\n");
    for (int i = 0; i < FIGURES; i++)
        if (f->all[i].source != FIGURE_ABSENT)
            printf("  %-52s %18s  %s\n", figure_rows[i].title, text(f->all[i].value, figure_rows[i].kind),
                   f->all[i].from);
}

static double percent(const struct what_if_sends *s)
{
    return 100.0 * (double)s->stored / (double)(s->stored + s->failed);
}

static void print_what_if(const struct capacity_plan *p)
{
    printf("\nWhat trouble does to sends, in a simulation of %zu machines with seed %" PRId64 "\n",
           what_if_machines(p->figures, p->sizing), p->seed);
    printf("  %-44s %27s %23s\n", "", "in the first 5 s", "after 10 s");
    printf("  %-44s %9s %8s %8s %13s %9s %9s\n", "", "succeed", "p50", "p99", "succeed", "p99", "moved");
    for (size_t i = 0; i < p->what_if_count; i++) {
        const struct what_if_result *w = &p->what_if[i];
        printf("  %-44s %7.2f %% %5.0f ms %5.0f ms %11.2f %% %6.0f ms %9s\n", w->what, percent(&w->first),
               w->first.p50_ms, w->first.p99_ms, percent(&w->later), w->later.p99_ms,
               text((double)w->moves, AMOUNT_COUNT));
    }
    printf("  moved: masters, to other machines\n");
}

void plan_print(const struct capacity_plan *p)
{
    const struct figures *f = p->figures;
    print_result(f, p->sizing);
    print_limits(f, p->sizing);
    print_loss(f, p->sizing);
    if (p->prices)
        print_costs(f, p->sizing, p->prices, p->prices_path);
    if (p->what_if_count)
        print_what_if(p);
    print_figures(f);
    if (f->all[SEND_COST].source != FIGURE_MEASURED)
        printf(
            "\nNothing was measured, so this is a rough idea. \"crocket plan --help\" says how to measure a machine.\n");
}

/* ---- JSON output ---- */

static void write_limits(struct jw *w, const struct figures *f, const struct sizing *s)
{
    jw_karray(w, "limits");
    for (enum machine_limit l = 0; l < LIMITS; l++) {
        const struct limit_use *u = &s->limits[l];
        if (l == BY_QUEUES && f->all[QUEUES].source == FIGURE_ABSENT)
            continue;
        jw_object(w, JW("name", limit_rows[l].json), JW_DOUBLE("limit", u->limit), JW_DOUBLE("used", u->used),
                  JW_DOUBLE("usedZoneLost", u->used_lost), JW("needsMachines", u->machines));
    }
    jw_end_array(w);
}

static void write_figures(struct jw *w, const struct figures *f)
{
    static const char *const sources[] = {
        [FIGURE_ASSUMED] = "assumed",
        [FIGURE_GIVEN] = "given",
        [FIGURE_MEASURED] = "measured",
        [FIGURE_COMPUTED] = "computed",
    };
    jw_karray(w, "figures");
    for (int i = 0; i < FIGURES; i++) {
        if (f->all[i].source == FIGURE_ABSENT)
            continue;
        jw_object(w, JW("name", figure_rows[i].json), JW_DOUBLE("value", f->all[i].value),
                  JW("source", sources[f->all[i].source]), JW("from", f->all[i].from));
    }
    jw_end_array(w);
}

static void write_costs(struct jw *w, const struct figures *f, const struct sizing *s, const struct prices *p,
                        const char *path)
{
    double sum = 0;
    jw_kobject(w, "costs");
    jw_members(w, JW("file", path), JW("currency", p->currency));
    for (int i = 0; i < PRICES; i++)
        if (p->known[i]) {
            double cost = prices_amount((enum price)i, f, s) * p->price[i];
            jw_kdouble(w, price_rows[i].name, cost);
            sum += cost;
        }
    jw_kdouble(w, "sum", sum);
    jw_end_object(w);
}

static void write_sends(struct jw *w, const char *name, const struct what_if_sends *s)
{
    jw_kobject(w, name);
    jw_members(w, JW("stored", s->stored), JW("failed", s->failed), JW_DOUBLE("p50Millis", s->p50_ms),
               JW_DOUBLE("p99Millis", s->p99_ms));
    jw_end_object(w);
}

static void write_what_if(struct jw *w, const struct capacity_plan *p)
{
    jw_karray(w, "whatIf");
    for (size_t i = 0; i < p->what_if_count; i++) {
        const struct what_if_result *r = &p->what_if[i];
        jw_begin_object(w);
        jw_members(w, JW("name", r->name), JW("seed", p->seed));
        write_sends(w, "first", &r->first);
        write_sends(w, "later", &r->later);
        jw_ki64(w, "mastersMoved", (int64_t)r->moves);
        jw_end_object(w);
    }
    jw_end_array(w);
}

void plan_print_json(const struct capacity_plan *p)
{
    struct buf out = {0};
    struct jw w = jw_to(&out);
    const struct sizing *s = p->sizing;
    jw_begin_object(&w);
    jw_members(&w, JW("machines", s->machines), JW("machinesPerZone", s->per_zone), JW("shards", s->shards),
               JW("machinesLeft", s->machines_left), JW("copiesLeft", s->copies_left),
               JW_DOUBLE("messagesPerSecond", s->messages), JW_BOOL("enough", is_enough(s)),
               JW("decidedBy", limit_rows[s->decides].json));
    write_limits(&w, p->figures, s);
    if (p->prices)
        write_costs(&w, p->figures, s, p->prices, p->prices_path);
    if (p->what_if_count)
        write_what_if(&w, p);
    write_figures(&w, p->figures);
    jw_end_object(&w);
    printf("%.*s\n", STR_ARG(need_text(&out)));
    buf_free(&out);
}
