/* The thread that moves the floors of queues (store/floor.h), in every role. */
#ifndef CROCKET_BROKER_LIFE_FLOORS_H
#define CROCKET_BROKER_LIFE_FLOORS_H

#include "base/err.h"

struct broker;
struct floors;

struct floors *floors_new(struct broker *b);
int floors_start(struct floors *f, struct err *err);
void floors_stop(struct floors *f); /* f may be NULL */
/* Ends the delay of expiry after jumps of the clock. Call after store_age_resume. Any thread. */
void floors_resume(struct floors *f);
void floors_free(struct floors *f);
/* Limits purges to the end of the log, which may have been cut. Call before a master stores its first message. */
int floors_fit_to_log(struct broker *b, struct err *err);

#endif
