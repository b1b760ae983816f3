/* Cases about brokers whose disks hang, are full or are read-only (model/health.h). */
#ifndef CROCKET_TESTS_GROUP_HEALTH_CASES_H
#define CROCKET_TESTS_GROUP_HEALTH_CASES_H

void disk_of_the_master_hangs(void);
void syncs_of_the_master_hang(void);
void disk_of_an_idle_master_hangs(void);
void disk_of_the_master_is_full(void);
void disk_of_the_master_is_over_its_limit(void);
void disk_of_the_master_is_read_only(void);
void disk_of_a_replica_is_sick(void);
void two_disks_are_sick(void);
void master_is_sick_and_no_replica_is_in_sync(void);
void all_disks_hang(void);
void all_disks_fill_up(void);
void disks_of_controllers_hang_while_they_vote(void);
void disk_hangs_again_and_again(void);

#endif
