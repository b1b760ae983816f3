/* A snapshot of the pops that are not acknowledged. Threads: any that may block. */
#ifndef CROCKET_BROKER_POP_POP_IN_FLIGHT_H
#define CROCKET_BROKER_POP_POP_IN_FLIGHT_H

#include "base/arena.h"
#include "broker/pop_records/open_checkpoints.h"

struct broker;

struct pop_in_flight {
    struct pop_checkpoint c;
    int64_t log_offset, *copies;
};
struct pops_in_flight {
    struct pop_in_flight *items; /* in the order of the log */
    size_t count, cap;
    struct arena arena;
};

/* Lists the wanted checkpoints, with all that were stored before the call. Returns false if that is not possible now. Call
 * pops_in_flight_free in any case. */
MUST_USE bool pops_in_flight_list(struct broker *b, bool (*wanted)(void *arg, const struct pop_key *k), void *arg,
                                  struct pops_in_flight *out);
void pops_in_flight_free(struct pops_in_flight *all);
/* Reads message i of a checkpoint into `record`. One that is acknowledged is READ_EXPIRED. */
MUST_USE enum read_verdict pop_in_flight_read(struct broker *b, const struct pop_in_flight *p, uint32_t i,
                                              struct buf *record, struct msg_view *v);

#endif
