/* Groups that read a queue for the first time while replication fails. Their rows are in cases.c. */
#ifndef CROCKET_TESTS_GROUP_FIRST_READS_H
#define CROCKET_TESTS_GROUP_FIRST_READS_H

void group_begins_while_replicas_hear_nothing(void);
void group_begins_while_replicas_are_away(void);
void master_dies_after_a_group_has_begun(void);

#endif
