/* What a broker knows of the hand-over of queues in a consumer group (broker/loop/handover.h), for other brokers and
 * for tools. */
#ifndef CROCKET_MODEL_HANDOVER_H
#define CROCKET_MODEL_HANDOVER_H

#include "base/json/json.h"

/* Time for which a group may have only retired members. Then they get messages again. */
enum { HANDOVER_ALL_RETIRED_MS = 30000 };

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

struct handover_state {
    enum handover_phase phase;
    bool drained;        /* all that this broker has given to connected members is committed */
    struct str obstacle; /* why handover=calm has no effect; empty: it has */
    struct handover_member *members;
    size_t count;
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
