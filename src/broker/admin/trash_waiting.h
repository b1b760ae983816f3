/*
 * Messages that came due while their topic was deleted: delayed, timed and half messages, and pops that were not
 * acknowledged. They were passed, and the discard journal says where they are. Threads: any; the function blocks.
 */
#ifndef CROCKET_BROKER_ADMIN_TRASH_WAITING_H
#define CROCKET_BROKER_ADMIN_TRASH_WAITING_H

#include "store/trash.h"

struct broker;

/* Stores them anew, on the master, when the topic of this label has come back. Returns how many of them could not be read
 * or stored, and so remain discarded. */
int64_t trash_restore_waiting(struct broker *b, const struct trash_label *label);

#endif
