/*
 * How often a group has tried a message that is now its dead letter. Thread-safe.
 *
 * As in RocketMQ, a dead letter has the reconsume times of its last copy, plus one. That is the number of attempts if a
 * consumer has failed on that copy. But a pop notices only at the next copy that the attempts are used up, and an ordered
 * pop makes no copies. Such a dead letter has the number in a property.
 */
#ifndef CROCKET_MESSAGE_ATTEMPTS_H
#define CROCKET_MESSAGE_ATTEMPTS_H

#include "message/message.h"

#define MSG_PROP_ATTEMPTS "__ATTEMPTS"

/* The delay level with which a pop sends back a copy that no consumer has tried. Every broker makes a dead letter for any
 * negative level. */
enum { DELAY_LEVEL_UNTRIED = -2 };

static inline int32_t dead_letter_attempts(const struct msg *dead)
{
    int32_t stated;
    return str_to_i32(msg_property(dead->properties, STR_LIT(MSG_PROP_ATTEMPTS)), &stated) ? stated
                                                                                           : dead->reconsume_times;
}

#endif
