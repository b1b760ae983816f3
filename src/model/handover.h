/* What a broker knows of the hand-over of queues in a consumer group (broker/loop/handover.h), for other brokers and
 * for tools. */
#ifndef CROCKET_MODEL_HANDOVER_H
#define CROCKET_MODEL_HANDOVER_H

#include "base/json/json.h"

/* Time for which a group may have only retired members. Then they get messages again. */
enum { HANDOVER_ALL_RETIRED_MS = 30000 };

/* Most groups in one request: the response has all their members. */
enum { HANDOVERS_AT_ONCE = 256 };

/* The end of the one obstacle that passes by itself, with a failover. */
#define HANDOVER_NO_MASTER "does not respond as a master"

enum handover_phase { HANDOVER_STEADY, HANDOVER_DRAINING, HANDOVER_SETTLING, HANDOVER_PHASES };

struct handover_member {
    struct str id, address;
    bool connected, retired;
    bool listed;        /* it is in the list by which the members divide the queues */
    bool has_asked;     /* for the present list, since the notice */
    int64_t unfinished; /* messages that it may not have committed when it was taken out of the list */
};

/* What a broker has last found when it asked all others. Those rely on it instead of asking each other. */
struct handover_survey {
    bool agree;          /* all want the same next list as this broker */
    bool same_list;      /* all show the same list as this broker */
    struct str obstacle; /* also that of another broker */
};

struct handover_state {
    enum handover_phase phase;
    bool drained;        /* all that this broker has given to connected members is committed */
    struct str obstacle; /* why handover=calm has no effect; empty: it has */
    struct handover_member *members;
    size_t count;
    struct handover_survey all;
    bool awaits_pulls; /* a new master has not seen pulls of a queue whose messages members may have got elsewhere */
};

/* Returns whether the member belongs in the next list. */
static inline bool handover_wants(const struct handover_member *m)
{
    return m->connected && !m->retired;
}

void handover_write(struct jw *w, const struct handover_state *s); /* writes the members of a JSON object */
/* Texts are views into the JSON. Returns false if out of memory. */
bool handover_read(struct arena *a, const struct json *json, struct handover_state *out);

#endif
