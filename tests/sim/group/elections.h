/* Cases about who belongs to the group, and who may be its master. */
#ifndef CROCKET_TESTS_GROUP_ELECTIONS_H
#define CROCKET_TESTS_GROUP_ELECTIONS_H

void broker_has_the_disk_of_another_cluster(void);
void addresses_go_to_another_cluster(void);
void broker_has_a_file_of_another_cluster(void);
void all_crash_and_one_has_a_stale_disk(void);
void stale_disk_lacks_only_a_change(void);
void change_is_confirmed_on_full_disks(void);
void all_crash_and_one_has_a_damaged_end(void);
void master_has_a_damaged_record_head(void);
void replica_that_was_away_founds_the_group_again(void);
void locks_are_granted_at_once_after_a_clean_stop(void);
void stale_broker_meets_one_that_has_left_the_set(void);
void master_dies_while_a_stale_broker_catches_up(void);
void operator_chooses_a_stale_broker(void);
void broker_with_a_damaged_end_restarts_twice(void);
void master_has_a_stale_disk(void);
void master_has_a_stale_disk_and_the_others_were_killed(void);
void last_broker_in_sync_loses_its_disk(void);
void last_broker_in_sync_may_acknowledge_alone(void);
void master_does_not_go_back_to_a_closed_port(void);
void master_is_moved_to_a_closed_port(void);
void master_that_is_cut_off_steps_down(void);
void master_is_moved_and_does_not_hear_of_it(void);
void locks_are_granted_at_once_after_a_handover(void);
void all_controllers_are_lost(void);

#endif
