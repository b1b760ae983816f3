/*
 * Delays the answers to administrators' changes until the in-sync replicas have copied the changed tables. So a change
 * that was answered with success survives the failure of the master.
 *
 * Ownership: call ha_answers_free after the port's workers have stopped. Threads: call start, stop and free on the main
 * thread; a separate thread sends the answers.
 */
#ifndef CROCKET_SERVE_HA_HA_ANSWERS_H
#define CROCKET_SERVE_HA_HA_ANSWERS_H

#include "broker/broker.h"

struct ha_answers;
struct rem_held;
struct rem_request;

/* A change to topics, groups or other tables of this master. */
struct ha_change {
    int64_t version; /* table version that includes the change; 0: no replica has to copy it */
    int32_t epoch;
    int64_t marker_end; /* log offset behind its marker, once the replicas have the change; 0: none */
};
/* State of a change. HA_KEPT: all in-sync replicas have it, and its marker. HA_UNSURE: another broker has become master,
 * and may not have it. */
enum ha_fate { HA_WAITS, HA_KEPT, HA_UNSURE };
struct ha_change ha_change_made(struct broker *b);
/* Appends the change's marker when that is due. Call until the result is not HA_WAITS; not on an event loop. */
enum ha_fate ha_change_fate(struct broker *b, struct ha_change *c);

int ha_answers_start(struct ha_answers **out, struct broker *b, struct err *err);
/* Delays the answer to a request that has changed a table. Returns false if the answer can be sent at once. */
bool ha_answers_hold(void *answers, struct rem_request *rq, struct rem_held *h);
/* Tells that this broker copies the tables of a master although no controller has given it that role. Thread-safe. */
void ha_answers_follow(struct ha_answers *a);
void ha_answers_stop(struct ha_answers *a); /* sends all delayed answers; the event loops must still run */
void ha_answers_free(struct ha_answers *a);

#endif
