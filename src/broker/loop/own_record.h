/* Records that the broker appends for itself, such as markers and grants. */
#ifndef CROCKET_BROKER_LOOP_OWN_RECORD_H
#define CROCKET_BROKER_LOOP_OWN_RECORD_H

#include "broker/broker_int.h"

/* Adds one for queue 0 of the topic. user: as in store_batch_add. */
static inline bool own_record_add(struct broker *b, struct store_batch *batch, struct str topic, struct str body,
                                  void *user)
{
    const struct store_msg put = {.m = {.topic = topic,
                                        .body = body,
                                        .born_time = clock_wall_ms(),
                                        .born_host = b->store_host,
                                        .store_host = b->store_host},
                                  .queue = store_queue(b->store, topic, 0, true),
                                  .accepted = true};
    return put.queue && store_batch_add(batch, &put, user) == PUT_OK;
}

#endif
