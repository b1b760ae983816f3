/*
 * A thread that verifies that this broker has the same data as the other members of its group (docs/adr/0023): a replica
 * compares itself with the master, and the master with each replica, when one joins and then every minute.
 *
 * Ownership: ha_verify_stop before the broker is freed, ha_verify_free afterwards. Both accept NULL. Threads: one.
 */
#ifndef CROCKET_SERVE_HA_HA_VERIFY_H
#define CROCKET_SERVE_HA_HA_VERIFY_H

#include "broker/broker.h"

struct ha_verify;

/* Call before the event loops run. *out is set even if it fails. */
int ha_verify_start(struct ha_verify **out, struct broker *b, struct err *err);
void ha_verify_soon(struct ha_verify *v); /* any thread, until ha_verify_free */
void ha_verify_end(struct ha_verify *v);  /* tells the thread to stop, without waiting for it */
void ha_verify_stop(struct ha_verify *v);
void ha_verify_free(struct ha_verify *v);

#endif
