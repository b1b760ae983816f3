/* Disks that hang, fill up or become read-only for a time. */
#ifndef CROCKET_TESTS_GROUP_DISK_FAULTS_H
#define CROCKET_TESTS_GROUP_DISK_FAULTS_H

#include "machine.h"

enum disk_fault {
    DISK_WORKS,
    DISK_SYNCS_HANG,
    DISK_HANGS,       /* all calls that change something */
    DISK_NEARLY_FULL, /* just below diskSpaceWarningLevelRatio */
    DISK_OVER_LIMIT,  /* above it; writes still succeed */
    DISK_FULL,        /* files cannot grow */
    DISK_READ_ONLY,   /* what was written before can still be synced */
    DISK_BROKEN,      /* read-only after an error: syncs fail too, and lose data */
    DISK_FAULTS
};

void disk_faults_attach(struct machine *m); /* to its new disk, which works */
/* Lasts until the next call, also across restarts. Calls that hang go on then. */
void disk_set_fault(struct machine *m, enum disk_fault fault);
/* The same for a broker and the controller that shares its disk, as in "crocket server --peers". */
void shared_disk_set_fault(struct machine *broker, enum disk_fault fault);
enum disk_fault disk_fault_of(const struct machine *m);

#endif
