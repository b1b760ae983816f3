/*
 * A message that a consumer could not process and sends back is stored again in the group's retry topic, with a growing
 * delay, or after too many retries in its dead-letter topic. Threads: one that may block, since the message is read
 * from the log.
 */
#ifndef CROCKET_BROKER_SEND_SEND_BACK_H
#define CROCKET_BROKER_SEND_SEND_BACK_H

#include "broker/access/caller.h"

struct broker;
struct msg;

struct send_back_args {
    struct str group;
    int64_t physical_offset; /* log offset of the message */
    /* Topic and id of the message, which are compared with those of the record at physical_offset; null: not given. */
    struct str stored_in, id;
    /* delay level; 0: it grows with the number of retries; negative: make the message a dead letter at once */
    int32_t delay_level;
    int32_t max_reconsume_times; /* maximum number of retries; negative: the group's setting */
    bool unit_mode;
    struct str reason; /* why the consumer has failed (message/failure_reason.h); may be null */
};

bool send_back(struct broker *b, const struct caller *c, const struct send_back_args *a, struct refusal *no);
/* Stores a dead letter, as safely as an acknowledged send. The caller has checked the permission. */
bool send_dead_letter(struct broker *b, struct str group, const struct msg *m, struct str reason, struct refusal *no);

#endif
