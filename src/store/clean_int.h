/* The state of cleaning (clean_step.c). Members that are not atomic belong to the checkpointer's thread. */
#ifndef CROCKET_STORE_CLEAN_INT_H
#define CROCKET_STORE_CLEAN_INT_H

#include "store/retention.h"

struct cleaner {
    retention_deleted_fn *deleted; /* NULL: no broker is attached, and nobody is asked */
    void *arg;
    const struct store_keeper *keeper; /* NULL: no message outlives its log file on this disk */
    int keep_error;                    /* why it has not kept the oldest file in this round; a negative errno value */
    _Atomic int64_t question;          /* store_retention_question */
    _Atomic int64_t answer;            /* store_retention_answer, plus 1; 0: there is none since the last round */
    int64_t held_end;                  /* end of the log file in which messages were waiting at the last answer */
    int64_t missing_since; /* monotonic time since which the oldest log file has had no name; 0: it has one */
    int64_t trash_oldest;  /* no item of the trash is older than this wall clock time */
};

#endif
