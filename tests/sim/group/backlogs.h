/* Groups that fall behind, while the log expires and the disks are too small for it. */
#ifndef CROCKET_TESTS_GROUP_BACKLOGS_H
#define CROCKET_TESTS_GROUP_BACKLOGS_H

void backlogs_outlive_expiry_and_full_disks(void);

#endif
