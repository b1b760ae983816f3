/*
 * Inputs of a plan. Each figure has a value and a source: given on the command line, measured by "crocket bench", or
 * assumed. Thread-safe.
 */
#ifndef CROCKET_CLI_PLAN_FIGURES_H
#define CROCKET_CLI_PLAN_FIGURES_H

#include "admin/print/amount.h"
#include "base/conf/args.h"

enum figure {
    MESSAGES, /* messages per second at the peak */
    PER_DAY,
    SIZE,
    RETENTION,
    COPIES,
    ZONES,
    GROUPS, /* consumer groups that read each message */
    QUEUES,
    MACHINES, /* number of machines; not given: as many as needed */
    HEADROOM,
    CORES,
    NETWORK,
    DISK,
    DISK_SPEED,
    /* The following figures have no option on the command line. */
    SEND_COST, /* CPU time for one message on its master */
    READ_COST,
    COPY_COST, /* CPU time for one copy of a message, on master and replica together */
    LATENCY,   /* latency of a send to an idle broker */
    STORED,    /* bytes added to the body on the disk, and on the way to replicas and consumers */
    SENT,      /* bytes added to the body in a producer's request */
    WRITTEN,   /* bytes that a disk writes for each stored byte */
    DISK_FULL,
    ZONE_LOST_USE,
    QUEUES_MOST, /* maximum number of queues on one machine */
    LOCK_TIME,   /* time for which a message holds the append lock of its master */
    FIGURES
};

enum figure_source { FIGURE_ABSENT, FIGURE_ASSUMED, FIGURE_GIVEN, FIGURE_MEASURED, FIGURE_COMPUTED };

struct figures {
    struct {
        double value;
        enum figure_source source;
        char from[240]; /* where the value comes from: "assumed: ..." */
    } all[FIGURES];
};

struct figure_row {
    /* name of the option and of its value in the help, "size" and "BYTES"; NULL: the figure has no option */
    const char *option, *value;
    const char *json, *title;
    enum amount_kind kind;
    double least, most;
    double assumed; /* default value; negative: none */
    const char *reason;
};
extern const struct figure_row figure_rows[FIGURES];

/* Sets all figures to their default values. */
void figures_begin(struct figures *f);
/* Reads figures from the command line. */
int figures_read(struct figures *f, const struct args *a, struct err *err);
void figure_set(struct figures *f, enum figure which, double value, enum figure_source source, const char *fmt, ...)
    __attribute__((format(printf, 5, 6)));
/* Calculates figures that depend on others. Call after all others are set. */
void figures_end(struct figures *f);

/* ---- measured.c: reads figures from the output of "crocket bench ... --json" ---- */

/* Reads measurements, one per line, and skips other lines. If there are several of the same kind, the best one counts,
 * as it is the closest to what the machine can do. Does not change figures given on the command line. Call it after
 * figures_read, as CPU costs depend on the message size. */
int measured_load(struct figures *f, const char *path, struct err *err);
int measured_read(struct figures *f, struct str text, const char *path, struct err *err);

#endif
