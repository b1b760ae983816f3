/* The thread that moves the floors of queues (store/floor.h), in every role. It visits a topic when its limits change, when
 * its oldest message expires, and when a queue gets older messages. */
#ifndef CROCKET_BROKER_LIFE_FLOORS_H
#define CROCKET_BROKER_LIFE_FLOORS_H

#include "base/err.h"
#include "base/json/json.h"
#include "broker/access/caller.h"

struct broker;
struct floors;

struct floors *floors_new(struct broker *b);
int floors_start(struct floors *f, struct err *err);
void floors_stop(struct floors *f); /* f may be NULL */
void floors_free(struct floors *f);
/* Limits purges to the end of the log, which may have been cut. Call before a master stores its first message. */
int floors_fit_to_log(struct broker *b, struct err *err);
/* Ends the pause after a jump of the clock (store/age_clock.h), and the delay of expiry. Writes {"paused":b}: whether there
 * was a pause. */
bool retention_resume(struct broker *b, const struct caller *c, struct jw *w, struct refusal *no);

#endif
