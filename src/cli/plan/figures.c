#include "cli/plan/figures.h"

#include <math.h>
#include <stdarg.h>
#include <stdio.h>

enum { DAY = 86400 };

static const double AVERAGE_LOAD = 1.0 / 3; /* average load as a part of the peak */
/* From the server CPU of unbatched sends, with three replicas and with one server (./dev bench --peers --all). */
static const double COPY_OF_SEND = 1.8;

const struct figure_row figure_rows[FIGURES] = {
    [MESSAGES] = {"messages", "N", "messagesPerSecond", "messages a second at the peak", AMOUNT_COUNT, 1, 1e12, -1, ""},
    [PER_DAY] = {"per-day", "N", "messagesPerDay", "messages a day", AMOUNT_COUNT, 1, 1e17, -1, ""},
    [SIZE] = {"size", "BYTES", "size", "body of a message", AMOUNT_BYTES, 1, 4 << 20, 1024, ""},
    [RETENTION] = {"retention", "TIME", "retentionSeconds", "how long messages are kept", AMOUNT_SECONDS, 3600,
                   3650.0 * DAY, 3 * DAY, "the broker's default, fileReservedTime"},
    [COPIES] = {"copies", "N", "copies", "copies of each message", AMOUNT_COUNT, 1, 16, 3, ""},
    [ZONES] = {"zones", "N", "zones", "zones, over which the copies are spread", AMOUNT_COUNT, 1, 64, 3, ""},
    [GROUPS] = {"groups", "N", "groups", "consumer groups that read each message", AMOUNT_COUNT, 0, 1000, 1, ""},
    [QUEUES] = {"queues", "N", "queues", "queues of all topics together", AMOUNT_COUNT, 1, 1e12, -1, ""},
    [MACHINES] = {"machines", "N", "machinesGiven", "machines", AMOUNT_COUNT, 1, 1e9, -1, ""},
    [HEADROOM] = {"headroom", "PERCENT", "headroom", "left free on each machine at the peak", AMOUNT_PART, 0, 0.95, 0.3,
                  ""},
    [CORES] = {"cores", "N", "cores", "processor cores of a machine", AMOUNT_COUNT, 0.01, 4096, 8, ""},
    [NETWORK] = {"network", "SPEED", "networkBitsPerSecond", "network card of a machine, each direction", AMOUNT_BITS,
                 1e6, 1e14, 10e9, ""},
    [DISK] = {"disk", "BYTES", "diskBytes", "disk of a machine", AMOUNT_BYTES, 1 << 30, 1e18, 4e12, ""},
    [DISK_SPEED] = {"disk-speed", "BYTES/S", "diskBytesPerSecond", "what a disk writes a second, all the time",
                    AMOUNT_BYTES, 1e5, 1e13, 400e6, "crocket bench disk measures it"},
    [SEND_COST] = {NULL, NULL, "sendMicroseconds", "processor time to accept a message", AMOUNT_MICROSECONDS, 0, 0, 6,
                   "crocket bench produce measures it"},
    [READ_COST] = {NULL, NULL, "readMicroseconds", "processor time to deliver a message", AMOUNT_MICROSECONDS, 0, 0, 2,
                   "crocket bench consume measures it"},
    [COPY_COST] = {NULL, NULL, "copyMicroseconds", "processor time to copy a message", AMOUNT_MICROSECONDS, 0, 0, -1,
                   ""},
    [LATENCY] = {NULL, NULL, "latencyMicroseconds", "latency of a send, p50", AMOUNT_MICROSECONDS, 0, 0, 1000,
                 "crocket bench produce with one connection measures it"},
    [STORED] = {NULL, NULL, "storedExtraBytes", "stored with each body: header, properties, index", AMOUNT_BYTES, 0, 0,
                300, "messages with a key, a tag and short names"},
    [SENT] = {NULL, NULL, "sentExtraBytes", "sent with each body by producers", AMOUNT_BYTES, 0, 0, 400,
              "a request of the Remoting protocol for each message"},
    [WRITTEN] = {NULL, NULL, "writtenPerStoredByte", "written to a disk for each stored byte", AMOUNT_COUNT, 0, 0, 1,
                 ""},
    [DISK_FULL] = {NULL, NULL, "diskUsed", "how full a disk gets", AMOUNT_PART, 0, 0, 0.75,
                   "the broker's default, diskMaxUsedSpaceRatio"},
    [ZONE_LOST_USE] = {NULL, NULL, "usedAfterLoss", "used at most while a zone is lost", AMOUNT_PART, 0, 0, 0.9,
                       "above that latency grows without limit"},
    [QUEUES_MOST] = {NULL, NULL, "queuesPerMachine", "queues on one machine", AMOUNT_COUNT, 0, 0, 1e6,
                     "the most that was measured"},
    [LOCK_TIME] = {NULL, NULL, "appendLockMicroseconds", "time under the append lock for a message",
                   AMOUNT_MICROSECONDS, 0, 0, 1, "crocket bench produce measures it"},
};

void figure_set(struct figures *f, enum figure which, double value, enum figure_source source, const char *fmt, ...)
{
    va_list ap;
    va_start(ap, fmt);
    f->all[which].value = value;
    f->all[which].source = source;
    vsnprintf(f->all[which].from, sizeof f->all[which].from, fmt, ap);
    va_end(ap);
}

static void assume(struct figures *f, enum figure which, double value, const char *reason)
{
    const char *option = figure_rows[which].option;
    figure_set(f, which, value, FIGURE_ASSUMED, "assumed%s%s%s%s%s", *reason ? ": " : "", reason, option ? " (--" : "",
               option ? option : "", option ? ")" : "");
}

void figures_begin(struct figures *f)
{
    memset(f, 0, sizeof *f);
    for (int i = 0; i < FIGURES; i++)
        if (figure_rows[i].assumed >= 0)
            assume(f, (enum figure)i, figure_rows[i].assumed, figure_rows[i].reason);
}

static int read_one(struct figures *f, enum figure which, const char *text, struct err *err)
{
    const struct figure_row *row = &figure_rows[which];
    char least[AMOUNT_TEXT], most[AMOUNT_TEXT];
    double value;
    struct err why;
    if (amount_read(text, row->kind, &value, &why))
        return err_set(err, ARGS_WRONG, "option --%s: %s", row->option, why.text);
    if (row->kind == AMOUNT_COUNT && which != CORES && value != floor(value))
        return err_set(err, ARGS_WRONG, "option --%s cannot be \"%s\"; it must be a whole number", row->option, text);
    if (value < row->least || value > row->most)
        return err_set(err, ARGS_WRONG, "option --%s cannot be \"%s\"; it must be from %s to %s", row->option, text,
                       amount_text(row->least, row->kind, least), amount_text(row->most, row->kind, most));
    figure_set(f, which, value, FIGURE_GIVEN, "given: --%s", row->option);
    return 0;
}

int figures_read(struct figures *f, const struct args *a, struct err *err)
{
    for (int i = 0; i < FIGURES; i++) {
        const char *text = figure_rows[i].option ? args_get(a, figure_rows[i].option) : NULL;
        if (text && read_one(f, (enum figure)i, text, err))
            return -1;
    }
    return 0;
}

void figures_end(struct figures *f)
{
    double peak = f->all[MESSAGES].value, day = f->all[PER_DAY].value;
    if (f->all[MESSAGES].source == FIGURE_ABSENT && day > 0)
        assume(f, MESSAGES, day / DAY / AVERAGE_LOAD, "three times the average of the day");
    else if (f->all[PER_DAY].source == FIGURE_ABSENT && peak > 0)
        assume(f, PER_DAY, peak * DAY * AVERAGE_LOAD, "a third of the peak, all day");
    if (f->all[COPY_COST].source == FIGURE_ABSENT)
        assume(f, COPY_COST, f->all[SEND_COST].value * COPY_OF_SEND,
               "1.8 of a send, as measured with three replicas: crocket help performance");
}
