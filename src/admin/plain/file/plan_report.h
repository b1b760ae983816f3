/* How "crocket apply" shows its plans. Memory is that of the arena. Main thread only. */
#ifndef CROCKET_ADMIN_PLAIN_FILE_PLAN_REPORT_H
#define CROCKET_ADMIN_PLAIN_FILE_PLAN_REPORT_H

#include "client/admin/plan/plan.h"

struct plan_report {
    struct str text, json;
    struct str changes; /* the text without the warnings, whose numbers of messages change all the time */
    size_t count;
    enum plan_risk risk;
};

/* Describes the plans that change something. All plans lose their warnings. */
struct plan_report plans_report(struct arena *a, struct plan *plans, size_t n);

#endif
