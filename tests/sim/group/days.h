/* A day of the group: a random one (trouble.c) or a certain one (cases.c), and what has to hold during it and after (judge.c). */
#ifndef CROCKET_TESTS_GROUP_DAYS_H
#define CROCKET_TESTS_GROUP_DAYS_H

#include "clients.h"

/* ---- trouble.c ---- */

void random_day(void);
void mend_lines(void);
void make_master(int64_t id); /* by an operator; the id of a broker */
void forget_broker(int64_t id);
void stop_all(int64_t ms); /* the clocks then say that so long has passed */
void trouble_ends(void);   /* all machines run, and reach each other */
void start_missing(void);  /* also those that have ended themselves since */

/* ---- disks.c ---- */

void second_cluster_found(void);           /* before the machines start */
void second_cluster_takes(uint64_t which); /* the addresses of these machines, one bit for each */
void second_cluster_leaves(void *unused);
/* Returns the log offset of a flushed and confirmed message, `back` places before the last one of its queue; -1: none. */
int64_t find_message(struct machine *m, int64_t back);
void flip_bit(struct machine *m, int64_t log_offset);

/* ---- judge.c ---- */

void controllers_forget(void); /* all get empty disks */
bool grants_locks(struct machine *m);
void watch_locks(void *unused); /* from now on: no two brokers grant locks at one time */
void group_serves_within(int64_t ms);
void everything_is_there(void); /* trouble ends, then everything is compared */

/* ---- cases.c ---- */

extern const struct group_case {
    const char *name;
    bool sync;         /* synchronous flush */
    int least_in_sync; /* minInSyncReplicas */
    void (*day)(void);
    bool takes_long; /* only with --case NAME */
    bool every_kind; /* the day calls kinds_start */
} group_cases[];
extern const size_t group_case_count;

#endif
