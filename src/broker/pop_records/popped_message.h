#ifndef CROCKET_BROKER_POP_RECORDS_POPPED_MESSAGE_H
#define CROCKET_BROKER_POP_RECORDS_POPPED_MESSAGE_H

#include "broker/pop_records/pop_record.h"
#include "model/refusal.h"

/* A popped message as named by its receipt handle (message/pop_handle.h). */
struct popped_message {
    struct pop_key key; /* key.topic: the topic where the message is stored, which may be a retry topic */
    int32_t revive_queue;
    int64_t invisible_ms; /* invisible time of the pop */
    int64_t offset;
    /* Lite topic from which the message was popped; `offset` is then that in the lite topic's queue. Null: none. */
    struct str lite_topic;
    /* With a change of the invisible time: why the consumer has failed (message/failure_reason.h). May be null. */
    struct str reason;
    /* With the acknowledgement of an ordered or lite message: how long its consumer keeps the rest of the pop. 0: as before. */
    int64_t renew_ms;
};

struct pop_ack_result {
    const struct refusal *refusal; /* NULL: the acknowledgement or change succeeded */
    /* Set after a change of the invisible time, for the message's new receipt handle. All 0: the message is already
     * acknowledged. */
    int64_t pop_time, invisible_ms;
    int32_t revive_queue;
};

#endif
