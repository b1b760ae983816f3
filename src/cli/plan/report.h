/* Prints a plan as text or as JSON. Main thread only. */
#ifndef CROCKET_CLI_PLAN_REPORT_H
#define CROCKET_CLI_PLAN_REPORT_H

#include "cli/plan/prices.h"
#include "cli/plan/what_if.h"

struct capacity_plan {
    const struct figures *figures;
    const struct sizing *sizing;
    const struct prices *prices; /* monthly prices; NULL if not given */
    const char *prices_path;
    const struct what_if_result *what_if; /* results of the simulations, if there were any */
    size_t what_if_count;
    int64_t seed;
};

void plan_print(const struct capacity_plan *p);
void plan_print_json(const struct capacity_plan *p);

#endif
