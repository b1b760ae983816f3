/*
 * The cost of a message is the server's CPU time if bench measured it (--server-pid). Otherwise the machine is assumed
 * to be fully used at the measured rate. For other message sizes the cost is an upper bound: a larger message costs as
 * much per byte, a smaller one as much as the measured one.
 */
#include "cli/plan/figures.h"

#include "base/json/json.h"
#include "os/saved_text.h"

#include <inttypes.h>
#include <math.h>
#include <stdio.h>

enum { FEW = 4 /* number of parallel sends up to which they do not wait for each other */ };

struct measurement {
    const struct json *line;
    const char *path;
    double rate; /* messages per second */
    double size, cores;
};

static void note(struct figures *f, enum figure which, double value, const struct measurement *m)
{
    const struct json *j = m->line;
    struct str host = json_str(j, "host"), time = json_str(j, "time"), work = json_str(j, "work");
    char size[AMOUNT_TEXT], load[64] = "";
    if (json_i64(j, "connections", 0) && !str_eqz(work, "disk"))
        snprintf(load, sizeof load, " %" PRId64 " x %" PRId64, json_i64(j, "connections", 0),
                 json_i64(j, "inflight", 1));
    figure_set(f, which, value, FIGURE_MEASURED, "measured: %.*s%s, %s, on %.*s, %.*s, in %s", STR_ARG(work), load,
               amount_text(m->size, AMOUNT_BYTES, size), STR_ARG(host.len ? host : STR_LIT("an unnamed machine")),
               STR_ARG(time.len ? time : STR_LIT("at an unknown time")), m->path);
}

static void note_better(struct figures *f, enum figure which, double value, bool less, const struct measurement *m)
{
    enum figure_source known = f->all[which].source;
    if (known != FIGURE_GIVEN &&
        (known != FIGURE_MEASURED || (less ? value < f->all[which].value : value > f->all[which].value)))
        note(f, which, value, m);
}

static double for_planned_size(const struct figures *f, const struct measurement *m, double cost)
{
    return cost * fmax(1, f->all[SIZE].value / m->size);
}

static void read_cost(struct figures *f, const struct measurement *m, enum figure which)
{
    /* Seconds per million messages are microseconds per message. */
    double cpu = json_double(m->line, "server_cpu_s_per_million", 0);
    double cost = for_planned_size(f, m, cpu > 0 ? cpu : m->cores * 1e6 / m->rate);
    if (which == SEND_COST)
        note_better(f, CORES, m->cores, false, m);
    note_better(f, which, cost, true, m);
}

static void read_send(struct figures *f, const struct measurement *m)
{
    double p50 = json_double(json_get(m->line, "latency_us"), "p50", 0);
    double lock = json_double(m->line, "append_lock_s_per_million", 0);
    bool alone = json_i64(m->line, "connections", 1) * json_i64(m->line, "inflight", 1) <= FEW;
    if (p50 > 0 && alone)
        note_better(f, LATENCY, p50, true, m);
    if (lock > 0)
        note_better(f, LOCK_TIME, for_planned_size(f, m, lock), true, m);
    read_cost(f, m, SEND_COST);
}

static void read_read(struct figures *f, const struct measurement *m)
{
    read_cost(f, m, READ_COST);
}

static void read_disk(struct figures *f, const struct measurement *m)
{
    double space = json_double(m->line, "disk_bytes", 0);
    note_better(f, DISK_SPEED, m->rate * m->size, false, m);
    if (space > 0)
        note_better(f, DISK, space, false, m);
}

static const struct {
    const char *work;
    void (*read)(struct figures *f, const struct measurement *m);
} works[] = {{"produce", read_send}, {"consume", read_read}, {"disk", read_disk}};

static int read_one(struct figures *f, const struct json *line, const char *path, struct err *err)
{
    struct str work = json_str(line, "work");
    struct measurement m = {
        .line = line,
        .path = path,
        .rate = json_double(line, "messages_per_second", 0),
        .size = json_double(line, "size", 0),
        .cores = json_double(line, "cores", 0),
    };
    /* --size is the size of sent messages; calculate the size of consumed ones. */
    if (str_eqz(work, "consume") && m.rate > 0)
        m.size = json_double(line, "mib_per_second", 0) * 1048576 / m.rate;
    if (m.rate <= 0 || m.size <= 0)
        return err_set(err, 0, "%s has a measurement of \"%.*s\" without messages", path, STR_ARG(work));
    if (m.cores <= 0)
        m.cores = f->all[CORES].value;
    for (size_t i = 0; i < sizeof works / sizeof works[0]; i++)
        if (str_eqz(work, works[i].work))
            works[i].read(f, &m);
    return 0;
}

int measured_read(struct figures *f, struct str text, const char *path, struct err *err)
{
    struct arena arena = {0};
    struct str rest = text, line;
    /* the whole text can be a single measurement on several lines */
    const struct json *whole = json_parse(&arena, text, NULL);
    int failed = 0, found = json_str(whole, "work").len > 0;
    if (found)
        failed = read_one(f, whole, path, err);
    while (!failed && whole == NULL && str_split(&rest, '\n', &line)) {
        line = str_trim(line);
        const struct json *j = line.len && line.ptr[0] == '{' ? json_parse(&arena, line, NULL) : NULL;
        if (json_str(j, "work").len == 0)
            continue;
        found = true;
        failed = read_one(f, j, path, err);
    }
    arena_free(&arena);
    if (!failed && !found)
        return err_set(err, 0, "%s has no measurement; make it with crocket bench produce --json >FILE", path);
    return failed;
}

int measured_load(struct figures *f, const char *path, struct err *err)
{
    struct buf text = {0};
    int failed = saved_text_load(&text, path, err) || measured_read(f, buf_str(&text), path, err);
    buf_free(&text);
    return failed;
}
