/* Operators change topics and positions of consumers. What was answered with success has to be there in the end. */
#ifndef CROCKET_TESTS_GROUP_OPERATORS_H
#define CROCKET_TESTS_GROUP_OPERATORS_H

#include "machine.h"

void operators_start(void);
void operators_stop(void);
/* Instead of operators_start: sends one change of a user to this broker. The state 0 deletes the user. */
void operators_set_user(struct machine *m, int32_t state);
unsigned operators_successes(void);                 /* how many changes were answered with success */
void operators_power_lost(const struct machine *m); /* what was not on its disk yet is gone */
void operators_check(struct machine *m);            /* on one of its threads; its replica has all by now */

#endif
