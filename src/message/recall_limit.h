/*
 * Several messages can have one id, and a producer's recall takes all of them that are due in its slot. An operator's recall also
 * names the latest born time of the messages that were selected, so that it spares one that is sent afterwards.
 */
#ifndef CROCKET_MESSAGE_RECALL_LIMIT_H
#define CROCKET_MESSAGE_RECALL_LIMIT_H

#include "message/message.h"

#define RECALL_PROP_BORN_UNTIL "TIMER_DEL_BORN_UNTIL"

/* Returns the latest born time of a message that this recall takes. */
static inline int64_t recall_born_until(const struct msg *recall)
{
    int64_t ms;
    return str_to_i64(msg_property(recall->properties, STR_LIT(RECALL_PROP_BORN_UNTIL)), &ms) ? ms : INT64_MAX;
}

#endif
