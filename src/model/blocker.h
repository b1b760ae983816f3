/* The message at the head of a queue that its consumer does not get past. Brokers find it
 * (broker/admin/blocked_queue.h); "crocket doctor", "crocket skip" and the console judge it. */
#ifndef CROCKET_MODEL_BLOCKER_H
#define CROCKET_MODEL_BLOCKER_H

#include "base/str.h"

enum {
    BLOCKER_LEAST_MS = 5000, /* clients commit this often, so less says nothing */
    BLOCKED_MS = 60000,      /* from then on the queue counts as blocked, not as slow */
};

struct blocker {
    int64_t ms; /* how long the queue has stood still; 0: there is no such message */
    int64_t offset;
    struct str id;
    struct str consumer; /* client id. A pop names no client, so there it lists those that may have the message */
    bool is_repeated;    /* no consumer stays with it: they fetch it again and again */
    /* The consumer's filter rejects the message, and these members' filters accept it. Empty: it has another cause. */
    struct str wanted_by;
};

#endif
