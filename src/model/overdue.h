/* Messages that a broker keeps beyond fileReservedTime only because nobody has dealt with them. Plain values. */
#ifndef CROCKET_MODEL_OVERDUE_H
#define CROCKET_MODEL_OVERDUE_H

#include "base/str.h"

/* The numbers are sent to tools. */
enum overdue_kind {
    OVERDUE_UNREAD = 0,
    OVERDUE_DEAD_LETTERS = 1, /* of the group, neither resent nor purged */
    OVERDUE_LAPSED = 2,       /* nothing is kept, because the group has fallen behind messages that have expired */
};

struct overdue {
    struct str group, topic;
    enum overdue_kind kind;
    int64_t messages, bytes; /* the bytes are an estimate */
    int64_t oldest_ms;       /* store time */
    int64_t members;         /* consumers of the group that are connected to the broker */
};

#endif
