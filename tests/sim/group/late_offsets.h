/* Consumer offsets that reach another broker late. Their rows are in cases.c. */
#ifndef CROCKET_TESTS_GROUP_LATE_OFFSETS_H
#define CROCKET_TESTS_GROUP_LATE_OFFSETS_H

void replica_is_seconds_behind(void);
void consumer_commits_to_a_former_master(void);

#endif
