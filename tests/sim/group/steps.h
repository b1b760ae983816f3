/* What the cases are made of. Those that wait let the simulation run, and fail if it takes too long. */
#ifndef CROCKET_TESTS_GROUP_STEPS_H
#define CROCKET_TESTS_GROUP_STEPS_H

#include "days.h"

void start_all(void);
void pass(int64_t ms);
bool leads(const struct machine *m);
void lines_are_good(void);
struct machine *master(void);
struct machine *other_broker(const struct machine *m, size_t n);
struct machine *leader_within(int64_t ms);
struct machine *leader(void);
bool is_waited_for(const struct machine *m);
void all_are_in_sync(void);
void cut_off_two(const struct machine *a, const struct machine *b);
void becomes_master(const struct machine *m);
void run_client(void (*client)(void *done)); /* beside a healthy group; it sets the bool when it has finished */

#endif
