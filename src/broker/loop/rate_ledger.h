/*
 * The claims of all brokers on a group's consume.rate, at the broker that divides it (consume_rate.h). Each broker gets
 * its fair part, but only what the others have left, so the shares add up to at most 1.
 *
 * A broker is named "NAME/ID". Its claim is overdue if it has not renewed it lately: it is idle, away, an older release,
 * or reports to another broker. The caller then asks it. A group for which nobody reports any more is forgotten.
 *
 * Threads: any. Out of memory, no share is given out, so each broker keeps the one that it has.
 */
#ifndef CROCKET_BROKER_LOOP_RATE_LEDGER_H
#define CROCKET_BROKER_LOOP_RATE_LEDGER_H

#include "base/json/json.h"

/* Parts of a group's whole rate, from 0 to 1. */
struct rate_claim {
    double wants, has;
};

/* Reads {"wants":0.5,"has":0.4}, and limits both to their range. */
struct rate_claim rate_claim_read(const struct json *json);
void rate_claim_write(struct jw *w, struct str group, struct rate_claim claim);

struct rate_ledger *rate_ledger_new(void);
void rate_ledger_free(struct rate_ledger *l);

/* Renews a broker's claim. Returns its share; 0 until rate_ledger_open was called for the group. */
double rate_ledger_report(struct rate_ledger *l, struct str group, struct str broker, struct rate_claim claim);

struct ledger_group {
    struct str name;
    bool is_open;
};
/* Lists the groups, and forgets those that nobody reports. Results are in the arena, which the caller checks. */
size_t rate_ledger_groups(struct rate_ledger *l, struct arena *a, struct ledger_group **out);
size_t rate_ledger_overdue(struct rate_ledger *l, struct str group, struct arena *a, struct str **brokers);
/* Notes what a broker has answered, unless its own report is fresh. claim NULL: it has none. False: out of memory. */
bool rate_ledger_note(struct rate_ledger *l, struct str group, struct str broker, const struct rate_claim *claim);
/* Call when all brokers of the group were asked: they may have got shares from another broker. */
void rate_ledger_open(struct rate_ledger *l, struct str group);

#endif
