/*
 * How fast a server answers, and whether it still does. A server is in doubt when an answer takes much longer than
 * usual, or when it refuses connections. Other servers are preferred then, and heartbeats show when it is back.
 *
 * Ownership: part of struct server. Threads: the event loop.
 */
#ifndef CROCKET_SDK_CORE_PACE_H
#define CROCKET_SDK_CORE_PACE_H

#include "base/list.h"
#include "net/loop.h"
#include <stdbool.h>

enum {
    PACE_MIN_MS = 50,     /* latencies below this are normal: disks and other processes cause them */
    PACE_SILENT_MS = 400, /* time without any data after which a server counts as silent */
    PACE_LOOK_MS = 100,   /* how often a slow server is checked again */
};

struct server_pace {
    int64_t usual_us, spread_us; /* latency and its deviation, smoothed; 0: not known */
    int64_t heard_us;            /* monotonic time of the last answer */
    int64_t near_until_us;       /* see pace_is_far */
    bool doubt;
    int probes; /* number of unanswered heartbeats */
    struct net_timer probe;
    /* Requests without an answer, oldest first. The timer `watch` has to run while there are some. */
    struct list unanswered;
    struct net_timer watch;
};

/* Records an answer and its latency. */
void pace_heard(struct server_pace *p, int64_t now_us, int64_t latency_us);
/* Returns whether the server counts as silent: it has sent nothing at all since the request sent at sent_us, for
 * PACE_SILENT_MS or longer. */
bool pace_is_silent(const struct server_pace *p, int64_t sent_us, int64_t now_us);
/* Returns whether even the fastest recent answer has taken a millisecond. The average would mostly show the load. */
bool pace_is_far(const struct server_pace *p);
/* Returns how long to wait for an answer before asking another server: `multiple` times the usual latency, within
 * limits. */
int64_t pace_patience_ms(const struct server_pace *p, int32_t multiple);
/* Returns the time until the next heartbeat to a server in doubt. */
int64_t pace_probe_ms(const struct server_pace *p);
/* Returns the pause before the next try: twice the previous one, which *pause_ms contains (0 at first). Returns 0 if
 * left_ms is too short for another try. */
int64_t pace_pause_ms(int64_t *pause_ms, int64_t left_ms);

#endif
