/* Days on which earlier releases lost acknowledged messages. Their rows are in cases.c. */
#ifndef CROCKET_TESTS_GROUP_LOSSES_H
#define CROCKET_TESTS_GROUP_LOSSES_H

void all_start_when_messages_are_overdue(void);
void deposed_master_is_elected_again(void);
void clients_stay_with_a_master_that_is_cut_off(void);
void master_stands_still_while_its_offsets_are_copied(void);
void log_expires_while_a_timer_wheel_is_behind(void);
void log_expires_while_replicas_lack_the_progress(void);
void new_replica_fails_when_it_has_the_log(void);
void machine_is_replaced_after_the_log_has_expired(void);

#endif
