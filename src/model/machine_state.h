/* What a machine of --peers says about itself, in the body of its controller's response to GET_METADATA_INFO. Plain values. */
#ifndef CROCKET_MODEL_MACHINE_STATE_H
#define CROCKET_MODEL_MACHINE_STATE_H

#include "base/json/json.h"

enum { CONTROLLER_ABOVE = 2 }; /* port of a machine's controller minus that of its name server */

enum machine_phase {
    MACHINE_UNTOLD,   /* the controller does not run with --peers */
    MACHINE_WAITS,    /* it has no number yet, and runs no controller */
    MACHINE_JOINS,    /* it has a number, but no controller's log yet */
    MACHINE_MEMBER,   /* it has the log, and keeps its number */
    MACHINE_SURVIVOR, /* an operator has made its state that of a new cluster, which no other machine has joined yet */
};

struct machine_state {
    enum machine_phase phase;
    struct str id;      /* of its controller, "n0". MACHINE_WAITS: the one that it would have in a new cluster */
    int64_t cluster_id; /* 0: none yet */
    bool is_cut_off;    /* it has known no leader for longer than an election takes */
};

void machine_state_write(struct buf *out, const struct machine_state *s);
struct machine_state machine_state_read(struct arena *arena, struct str body); /* the arena owns the id */

#endif
